// The cryptography of SEAL and DATA: ids, commitments, what is authenticated, and the secrets that prove delivery.
// Spec: envelope, session, hardening.
#include "crypto.h"

enum { AAD_LEN = 55, COMMITTED_LEN = 28 };

// Computes msg_id (ENV-19), and returns its first half, the reference.
uint64_t tom_envelope_id(uint8_t id[TOM_ID_LEN], tom_bytes envelope) {
    crypto_hash_sha256_state state;
    tom_key hash;
    crypto_hash_sha256_init(&state);
    crypto_hash_sha256_update(&state, (const uint8_t *)"tom-id", strlen("tom-id"));
    crypto_hash_sha256_update(&state, envelope.at, TOM_PATH_OFFSET);
    crypto_hash_sha256_update(&state, envelope.at + TOM_PATH_OFFSET + 1, envelope.len - TOM_PATH_OFFSET - 1);
    crypto_hash_sha256_final(&state, hash.b);
    memcpy(id, hash.b, TOM_ID_LEN);
    return tom_load(id, TOM_REF_LEN);
}

uint64_t tom_commit(uint32_t expiry, uint64_t handle, const uint8_t secret[TOM_SECRET_LEN]) {
    uint8_t committed[COMMITTED_LEN];
    tom_writer out = TOM_WRITER(committed);
    tom_key hash;
    tom_put_int(&out, expiry, 4);
    tom_put_int(&out, handle, 8);
    tom_put(&out, secret, TOM_SECRET_LEN);
    tom_hash(&hash, "tom-ackc", TOM_BYTES(committed));
    TOM_WIPE(committed);
    return tom_load(hash.b, 8);
}

void tom_seal_prologue(tom_writer *out, const tom_envelope *seal, const tom_key *recipient) {
    tom_put(out, "ToM1-seal", strlen("ToM1-seal"));
    tom_envelope_write_fixed(out, seal);
    tom_put_int(out, seal->expiry, 4);
    tom_put_int(out, seal->kid, 1);
    tom_put(out, recipient->b, TOM_KEY_LEN);
}

void tom_seal_secret(uint8_t secret[TOM_SECRET_LEN], const tom_noise *noise) {
    tom_key mac;
    tom_hmac(&mac, &noise->ck, "tom-ack", TOM_NO_BYTES);
    memcpy(secret, mac.b, TOM_SECRET_LEN);
    TOM_WIPE(mac);
}

// Steps 4 and 5 of SES-6: the handshake, the commitment (ENV-20) and the sender's key (SES-3).
tom_drop tom_seal_open(tom_noise *noise, tom_writer *payload, tom_identity *sender, const tom_keypair *self,
                       const tom_envelope *seal) {
    uint8_t prologue[TOM_PROLOGUE_LEN], secret[TOM_SECRET_LEN];
    tom_seal_prologue(&TOM_WRITER(prologue), seal, &self->id.pk);
    tom_drop drop = tom_noise_read_first(noise, payload, self, TOM_BYTES(prologue), seal->body);
    if (drop)
        return drop;
    tom_seal_secret(secret, noise);
    uint64_t commit = tom_commit(seal->expiry, self->id.handle, secret);
    TOM_WIPE(secret);
    if (seal->has_commit && seal->commit != commit)
        return TOM_BAD_COMMIT;
    bool sign = payload->at[0] & 1;
    return tom_identity_from_x(sender, &noise->rs, sign) ? TOM_USED : TOM_WEAK_KEY;
}

// The sids by which the end with this role shows that it binds its proofs. `noise` is the state after message 1.
void tom_binding_ids(uint32_t ids[TOM_BINDING_IDS], const tom_noise *noise, uint8_t role) {
    tom_key mac;
    tom_hmac(&mac, &noise->ck, "tom-sid", (tom_bytes){&role, 1});
    for (size_t i = 0; i < TOM_BINDING_IDS; i++)
        ids[i] = tom_load(mac.b + 4 * i, 4);
}

// HRD-5: turns the random bytes in `ephemeral` into a secret that also depends on the message.
void tom_hedge(tom_key *ephemeral, tom_bytes prologue, tom_bytes payload) {
    crypto_auth_hmacsha256_state state;
    crypto_auth_hmacsha256_init(&state, ephemeral->b, TOM_KEY_LEN);
    crypto_auth_hmacsha256_update(&state, prologue.at, prologue.len);
    crypto_auth_hmacsha256_update(&state, payload.at, payload.len);
    crypto_auth_hmacsha256_final(&state, ephemeral->b);
}

void tom_ack_root(tom_key *ack_root, const tom_noise *noise) {
    tom_hmac(ack_root, &noise->ck, "tom-ackroot", TOM_NO_BYTES);
}

// HRD-3
void tom_data_secret(uint8_t secret[TOM_SECRET_LEN], const tom_data_keys *keys, tom_bytes sealed) {
    uint8_t input[TOM_TAG_LEN];
    tom_writer out = TOM_WRITER(input);
    tom_key digest;
    tom_encrypt(&out, keys->ack_root, (uint64_t)keys->sender_role << 32 | keys->n, sealed, TOM_NO_BYTES);
    tom_hash(&digest, "tom-ackb", TOM_WRITTEN(out));
    memcpy(secret, digest.b, TOM_SECRET_LEN);
    TOM_WIPE(input);
    TOM_WIPE(digest);
}

static tom_bytes write_aad(tom_writer *out, const tom_data_keys *keys, const tom_envelope *data) {
    tom_put(out, "ToM1-data", strlen("ToM1-data"));
    tom_envelope_write_fixed(out, data);
    tom_put_int(out, data->expiry, 4);
    tom_put(out, keys->recipient->pk.b, TOM_KEY_LEN);
    tom_put_int(out, data->sid, 4);
    tom_put_int(out, keys->n, 4);
    return TOM_WRITTEN(*out);
}

// Writes a whole DATA into an empty writer. `data` gives the header and the sid.
void tom_data_seal(tom_writer *out, uint8_t secret[TOM_SECRET_LEN], const tom_data_keys *keys, tom_envelope data,
                   tom_bytes content) {
    uint8_t aad[AAD_LEN];
    tom_writer header = *out;
    data.n16 = (uint16_t)keys->n;
    tom_envelope_write(out, &data);
    size_t start = out->len;
    tom_encrypt(out, keys->key, keys->n, write_aad(&TOM_WRITER(aad), keys, &data), content); // SES-19
    tom_data_secret(secret, keys, (tom_bytes){out->at + start, out->len - start});
    data.commit = tom_commit(data.expiry, data.dst, secret);
    tom_envelope_write(&header, &data); // again, now that the commitment is known
}

bool tom_data_decrypt(tom_writer *content, const tom_data_keys *keys, const tom_envelope *data) {
    uint8_t aad[AAD_LEN];
    return tom_decrypt(content, keys->key, keys->n, write_aad(&TOM_WRITER(aad), keys, data), data->body);
}
