// The requests about keys, handshakes and sealed envelopes, none of which needs a node.
#include "internal.h"
#include "port.h"

#include <stdlib.h>

// Returns the condition, and writes the refusal if it does not hold.
static bool allowed(bool condition) {
    if (!condition)
        put_bool("refused", true);
    return condition;
}

// Returns whether there is no drop, and writes it otherwise.
static bool passed(tom_drop drop) {
    return !drop || put_result(drop);
}

static tom_keypair get_keypair(json request) {
    tom_key seed = get_key(request, "seed");
    tom_keypair self;
    tom_keypair_from_seed(&self, &seed);
    return self;
}

static bool get_identity(tom_identity *id, json request, const char *name) {
    tom_key pk = get_key(request, name);
    return allowed(tom_identity_from_pk(id, &pk));
}

static bool get_envelope(tom_envelope *envelope, json request, const char *name, uint8_t kind) {
    return passed(tom_envelope_parse(envelope, get_bytes(request, name))) && allowed(envelope->kind == kind);
}

static uint64_t ref_of(tom_bytes envelope) {
    uint8_t id[TOM_ID_LEN];
    return tom_envelope_id(id, envelope);
}

static void put_identity(const tom_identity *id) {
    char address[TOM_ADDRESS_LEN + 1];
    tom_address_write(address, &id->pk);
    put_result(TOM_USED);
    put_bytes("pk", TOM_BYTES(id->pk.b));
    put_bytes("xPk", TOM_BYTES(id->x_pk.b));
    put_id("handle", id->handle, 8);
    put_text("address", address);
}

void inspect_identity(json request) {
    tom_keypair self = get_keypair(request);
    put_identity(&self.id);
}

void inspect_address(json request) {
    tom_identity id;
    if (allowed(tom_address_parse(&id, get_text(request, "text"))))
        put_identity(&id);
}

void inspect_key(json request) {
    tom_identity id;
    if (get_identity(&id, request, "pk"))
        put_identity(&id);
}

void inspect_commit(json request) {
    tom_key secret = get_key(request, "secret");
    put_result(TOM_USED);
    put_id("commit", tom_commit(get_int(request, "expiry"), get_id(request, "dst"), secret.b), 8);
}

void inspect_draw(json request) {
    tom_key seed = get_key(request, "seed");
    tom_key reseed = get_key(request, "reseed");
    tom_key stream;
    tom_entropy_start(&stream, &seed, get_text(request, "label"));
    put_result(TOM_USED);
    put_open("bytes", '[');
    json first = json_first(json_get(request, "sizes"));
    for (json size = first; size; size = json_next(size)) {
        tom_writer out = scratch(strtoul(size, NULL, 10));
        tom_entropy_draw(&stream, out.at, out.capacity);
        put_bytes(NULL, (tom_bytes){out.at, out.capacity});
        if (size == first && json_get(request, "reseed"))
            tom_entropy_reseed(&stream, &reseed);
    }
    put_close(']');
}

void inspect_hedge(json request) {
    tom_key ephemeral = get_key(request, "random");
    tom_hedge(&ephemeral, get_bytes(request, "prologue"), get_bytes(request, "payload"));
    put_result(TOM_USED);
    put_bytes("ephemeral", TOM_BYTES(ephemeral.b));
}

static void put_sealed(tom_bytes envelope, const uint8_t secret[TOM_SECRET_LEN]) {
    uint8_t id[TOM_ID_LEN];
    tom_envelope_id(id, envelope);
    put_result(TOM_USED);
    put_bytes("bytes", envelope);
    put_bytes("ackSecret", (tom_bytes){secret, TOM_SECRET_LEN});
    put_bytes("msgId", TOM_BYTES(id));
}

// Message 1 up to its payload, from the request's `seed` and `ephemeral`.
static void begin_seal(tom_noise *noise, tom_writer *out, json request, const tom_envelope *seal,
                       const tom_identity *to) {
    uint8_t prologue[TOM_PROLOGUE_LEN];
    tom_keypair self = get_keypair(request);
    *noise = (tom_noise){.e = get_key(request, "ephemeral"), .rs = to->x_pk};
    tom_seal_prologue(&TOM_WRITER(prologue), seal, &to->pk);
    tom_noise_write_first(noise, out, &self, TOM_BYTES(prologue));
}

void inspect_seal(json request) {
    tom_identity to;
    if (!get_identity(&to, request, "to"))
        return;
    tom_keypair self = get_keypair(request);
    tom_envelope seal = get_header(request, TOM_SEAL);
    tom_writer message = scratch(ROOM);
    tom_writer out = scratch(ROOM);
    tom_noise noise;
    uint8_t secret[TOM_SECRET_LEN];
    begin_seal(&noise, &message, request, &seal, &to);
    tom_noise_write_payload(&noise, &message,
                            encode_payload(json_get(request, "fields"), TOM_SEAL, tom_sign_bit(&self.id)));
    tom_seal_secret(secret, &noise);
    seal.dst = to.handle;
    seal.commit = tom_commit(seal.expiry, seal.dst, secret);
    seal.body = TOM_WRITTEN(message);
    tom_envelope_write(&out, &seal);
    put_sealed(TOM_WRITTEN(out), secret);
}

typedef struct {
    tom_envelope seal;
    tom_noise noise;
    tom_identity sender;
    tom_payload payload;
} opened_seal;

static bool open_seal(opened_seal *opened, json request) {
    tom_keypair self = get_keypair(request);
    tom_writer plaintext = scratch(ROOM);
    return get_envelope(&opened->seal, request, "bytes", TOM_SEAL) &&
           passed(tom_seal_open(&opened->noise, &plaintext, &opened->sender, &self, &opened->seal)) &&
           passed(tom_payload_parse(&opened->payload, TOM_SEAL, TOM_WRITTEN(plaintext)));
}

void inspect_open(json request) {
    opened_seal opened;
    uint8_t secret[TOM_SECRET_LEN];
    if (!open_seal(&opened, request))
        return;
    tom_seal_secret(secret, &opened.noise);
    put_result(TOM_USED);
    put_bytes("from", TOM_BYTES(opened.sender.pk.b));
    put_bytes("ackSecret", TOM_BYTES(secret));
    put_open("payload", '{');
    put_payload(&opened.payload, TOM_SEAL);
    put_close('}');
}

void inspect_binding_ids(json request) {
    opened_seal opened;
    if (!open_seal(&opened, request))
        return;
    put_result(TOM_USED);
    for (uint8_t role = TOM_INITIATOR; role <= TOM_RESPONDER; role++) {
        uint32_t ids[TOM_BINDING_IDS];
        tom_binding_ids(ids, &opened.noise, role);
        put_open(role == TOM_INITIATOR ? "initiator" : "responder", '[');
        for (size_t i = 0; i < TOM_BINDING_IDS; i++)
            put_id(NULL, ids[i], 4);
        put_close(']');
    }
}

static void put_session_keys(const tom_noise *noise) {
    tom_key i2r, r2i, ack_root;
    tom_noise_split(noise, TOM_INITIATOR, &i2r, &r2i);
    tom_ack_root(&ack_root, noise);
    put_result(TOM_USED);
    put_bytes("kI2r", TOM_BYTES(i2r.b));
    put_bytes("kR2i", TOM_BYTES(r2i.b));
    put_bytes("ackRoot", TOM_BYTES(ack_root.b));
    put_bytes("hash", TOM_BYTES(noise->h.b));
}

void inspect_answer(json request) {
    opened_seal opened;
    if (!open_seal(&opened, request) || !allowed(opened.payload.has_sid))
        return;
    tom_envelope resp = {TOM_RESP, .hop = TOM_MAX_HOP, .expiry = opened.seal.expiry, .sid = opened.payload.sid};
    tom_writer out = scratch(TOM_RESP_LEN);
    resp.ref = ref_of(get_bytes(request, "bytes"));
    opened.noise.e = get_key(request, "ephemeral");
    tom_envelope_write(&out, &resp);
    tom_noise_write_second(&opened.noise, &out, encode_payload(json_get(request, "fields"), TOM_RESP, false));
    put_session_keys(&opened.noise);
    put_bytes("bytes", TOM_WRITTEN(out));
}

// Rebuilds the initiator's state from its SEAL, whose payload it decrypts to learn the sid.
static bool resume_seal(opened_seal *sent, json request) {
    tom_identity to;
    tom_writer head = scratch(ROOM);
    tom_writer plaintext = scratch(ROOM);
    if (!get_identity(&to, request, "to") || !get_envelope(&sent->seal, request, "seal", TOM_SEAL))
        return false;
    begin_seal(&sent->noise, &head, request, &sent->seal, &to);
    tom_bytes sealed = {sent->seal.body.at + head.len, sent->seal.body.len - head.len};
    if (!allowed(tom_decrypt(&plaintext, &sent->noise.k, 0, TOM_BYTES(sent->noise.h.b), sealed)))
        return false;
    tom_noise_write_payload(&sent->noise, &head, TOM_WRITTEN(plaintext));
    return allowed(!tom_payload_parse(&sent->payload, TOM_SEAL, TOM_WRITTEN(plaintext)));
}

void inspect_answered(json request) {
    opened_seal sent;
    tom_envelope resp;
    tom_payload payload;
    tom_keypair self = get_keypair(request);
    tom_writer plaintext = scratch(ROOM);
    if (!resume_seal(&sent, request) || !get_envelope(&resp, request, "bytes", TOM_RESP))
        return;
    bool is_pending = sent.payload.has_sid && resp.ref == ref_of(get_bytes(request, "seal"));
    bool matches = resp.sid == sent.payload.sid && resp.expiry == sent.seal.expiry;
    if (!passed(is_pending ? TOM_USED : TOM_RESP_UNKNOWN) || !passed(matches ? TOM_USED : TOM_RESP_MISMATCH) ||
        !passed(tom_noise_read_second(&sent.noise, &plaintext, &self, resp.body)) ||
        !passed(tom_payload_parse(&payload, TOM_RESP, TOM_WRITTEN(plaintext))))
        return;
    put_session_keys(&sent.noise);
    put_open("payload", '{');
    put_payload(&payload, TOM_RESP);
    put_close('}');
}

static tom_key get_epoch_key(json request, uint32_t n) {
    tom_key key = get_key(request, "key");
    for (uint32_t epoch = 0; epoch < n / TOM_EPOCH_LEN; epoch++)
        tom_rekey(&key);
    return key;
}

void inspect_data(json request) {
    tom_identity to;
    if (!get_identity(&to, request, "to"))
        return;
    uint32_t n = get_int(request, "n");
    tom_key key = get_epoch_key(request, n);
    tom_key ack_root = get_key(request, "ackRoot");
    tom_data_keys keys = {&key, &ack_root, &to, get_int(request, "dir"), n, get_bool(request, "bound")};
    tom_envelope data = get_header(request, TOM_DATA);
    tom_writer out = scratch(ROOM);
    uint8_t secret[TOM_SECRET_LEN];
    data.dst = to.handle;
    tom_data_seal(&out, secret, &keys, data, get_bytes(request, "content"));
    put_sealed(TOM_WRITTEN(out), secret);
}

void inspect_open_data(json request) {
    tom_identity to;
    tom_envelope data;
    if (!get_identity(&to, request, "to") || !get_envelope(&data, request, "bytes", TOM_DATA))
        return;
    uint32_t top = get_int(request, "top");
    uint32_t n = tom_rebuild_counter(top, data.n16);
    if (!passed(n / TOM_EPOCH_LEN > top / TOM_EPOCH_LEN + TOM_EPOCHS_AHEAD ? TOM_TOO_FAR_AHEAD : TOM_USED))
        return;
    tom_key key = get_epoch_key(request, n);
    tom_key ack_root = get_key(request, "ackRoot");
    tom_data_keys keys = {&key, &ack_root, &to, get_int(request, "dir"), n, get_bool(request, "bound")};
    tom_writer content = scratch(ROOM);
    uint8_t secret[TOM_SECRET_LEN];
    tom_data_secret(secret, &keys, data.body);
    bool commit_differs = data.has_commit && data.commit != tom_commit(data.expiry, to.handle, secret);
    if (!passed(tom_data_decrypt(&content, &keys, &data) ? TOM_USED : TOM_BAD_TAG) ||
        !put_result(commit_differs ? TOM_BAD_COMMIT : TOM_USED))
        return;
    put_int("n", n);
    put_bytes("content", TOM_WRITTEN(content));
    put_bytes("ackSecret", TOM_BYTES(secret));
}
