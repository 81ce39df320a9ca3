// Noise_IK_25519_ChaChaPoly_SHA256, for sessions and for the link (SES-1). Spec: session, "Handshake".
//
// The caller puts a fresh secret into `e` before it writes a message (SES-2), and the initiator also sets `rs`.
#include "crypto.h"

static void mix_hash(tom_noise *noise, tom_bytes data) {
    crypto_hash_sha256_state state;
    crypto_hash_sha256_init(&state);
    crypto_hash_sha256_update(&state, noise->h.b, TOM_KEY_LEN);
    crypto_hash_sha256_update(&state, data.at, data.len);
    crypto_hash_sha256_final(&state, noise->h.b);
}

static void hkdf(tom_key *first, tom_key *second, const tom_key *ck, tom_bytes input) {
    tom_key extracted;
    uint8_t chained[TOM_KEY_LEN + 1] = {[TOM_KEY_LEN] = 2};
    tom_hmac(&extracted, ck, "", input);
    tom_hmac(first, &extracted, "\x01", TOM_NO_BYTES);
    memcpy(chained, first->b, TOM_KEY_LEN);
    tom_hmac(second, &extracted, "", TOM_BYTES(chained));
    TOM_WIPE(extracted);
    TOM_WIPE(chained);
}

// MixKey of a key agreement. libsodium refuses a result that is all zero (IDN-3, SES-4).
static bool mix_agreement(tom_noise *noise, const tom_key *secret, const tom_key *public_key) {
    tom_key shared;
    if (crypto_scalarmult_curve25519(shared.b, secret->b, public_key->b) != 0)
        return false;
    hkdf(&noise->ck, &noise->k, &noise->ck, TOM_BYTES(shared.b));
    TOM_WIPE(shared);
    return true;
}

static void begin(tom_noise *noise, tom_bytes prologue, const tom_key *responder) {
    memcpy(noise->h.b, "Noise_IK_25519_ChaChaPoly_SHA256", TOM_KEY_LEN);
    noise->ck = noise->h;
    mix_hash(noise, prologue);
    mix_hash(noise, TOM_BYTES(responder->b));
}

static void write_ephemeral(tom_noise *noise, tom_writer *out) {
    tom_key public_key;
    crypto_scalarmult_curve25519_base(public_key.b, noise->e.b);
    tom_put(out, public_key.b, TOM_KEY_LEN);
    mix_hash(noise, TOM_BYTES(public_key.b));
}

static void read_ephemeral(tom_noise *noise, tom_reader *in) {
    tom_bytes public_key = tom_take(in, TOM_KEY_LEN, TOM_TRUNCATED);
    memcpy(noise->re.b, public_key.at, public_key.len);
    mix_hash(noise, public_key);
}

void tom_noise_write_payload(tom_noise *noise, tom_writer *out, tom_bytes payload) {
    size_t start = out->len;
    tom_encrypt(out, &noise->k, 0, TOM_BYTES(noise->h.b), payload);
    mix_hash(noise, (tom_bytes){out->at + start, out->len - start});
}

static bool read_payload(tom_noise *noise, tom_writer *out, tom_bytes sealed) {
    bool authentic = tom_decrypt(out, &noise->k, 0, TOM_BYTES(noise->h.b), sealed);
    mix_hash(noise, sealed);
    return authentic;
}

// Writes message 1 up to its payload, which may depend on the chaining key (HRD-1): e, es, s, ss.
bool tom_noise_write_first(tom_noise *noise, tom_writer *out, const tom_keypair *self, tom_bytes prologue) {
    begin(noise, prologue, &noise->rs);
    write_ephemeral(noise, out);
    if (!mix_agreement(noise, &noise->e, &noise->rs))
        return false;
    tom_noise_write_payload(noise, out, TOM_BYTES(self->id.x_pk.b));
    return mix_agreement(noise, &self->x_sk, &noise->rs);
}

// Writes the payload to `out`, and the initiator's static key to `rs`.
tom_drop tom_noise_read_first(tom_noise *noise, tom_writer *out, const tom_keypair *self, tom_bytes prologue,
                              tom_bytes message) {
    tom_reader in = {.rest = message};
    begin(noise, prologue, &self->id.x_pk);
    read_ephemeral(noise, &in);
    if (!mix_agreement(noise, &self->x_sk, &noise->re))
        return TOM_WEAK_KEY;
    if (!read_payload(noise, &TOM_WRITER(noise->rs.b), tom_take(&in, TOM_KEY_LEN + TOM_TAG_LEN, TOM_TRUNCATED)))
        return TOM_BAD_SEAL;
    if (!mix_agreement(noise, &self->x_sk, &noise->rs))
        return TOM_WEAK_KEY;
    return read_payload(noise, out, in.rest) ? TOM_USED : TOM_BAD_SEAL;
}

// Message 2: e, ee, se, payload.
bool tom_noise_write_second(tom_noise *noise, tom_writer *out, tom_bytes payload) {
    write_ephemeral(noise, out);
    if (!mix_agreement(noise, &noise->e, &noise->re) || !mix_agreement(noise, &noise->e, &noise->rs))
        return false;
    tom_noise_write_payload(noise, out, payload);
    return true;
}

// A failure spoils the state, so the caller passes a copy (SES-16).
tom_drop tom_noise_read_second(tom_noise *noise, tom_writer *out, const tom_keypair *self, tom_bytes message) {
    tom_reader in = {.rest = message};
    read_ephemeral(noise, &in);
    if (!mix_agreement(noise, &noise->e, &noise->re) || !mix_agreement(noise, &self->x_sk, &noise->re))
        return TOM_WEAK_KEY;
    return read_payload(noise, out, in.rest) ? TOM_USED : TOM_BAD_RESP;
}

void tom_noise_split(const tom_noise *noise, uint8_t role, tom_key *send_key, tom_key *receive_key) {
    if (role == TOM_INITIATOR)
        hkdf(send_key, receive_key, &noise->ck, TOM_NO_BYTES);
    else
        hkdf(receive_key, send_key, &noise->ck, TOM_NO_BYTES);
}
