// The requests that need no node: keys, sealed envelopes and byte streams.
#include "internal.h"
#include "port.h"

static tom_keypair get_keypair(json request) {
    tom_key seed = get_key(request, "seed");
    tom_keypair self;
    tom_keypair_from_seed(&self, &seed);
    return self;
}

static bool get_identity(tom_identity *id, json request, const char *name) {
    tom_key pk = get_key(request, name);
    return tom_identity_from_pk(id, &pk);
}

static bool get_envelope(tom_envelope *envelope, json request, uint8_t kind) {
    return !tom_envelope_parse(envelope, get_bytes(request, "bytes")) && envelope->kind == kind;
}

static void put_identity(const tom_identity *id) {
    char address[TOM_ADDRESS_LEN + 1];
    tom_address_write(address, &id->pk);
    put_bytes("pk", TOM_BYTES(id->pk.b));
    put_bytes("xPk", TOM_BYTES(id->x_pk.b));
    put_id("handle", id->handle, 8);
    put_text("address", address);
}

void inspect_identity(json request) {
    tom_keypair self = get_keypair(request);
    put_result(true);
    put_identity(&self.id);
}

void inspect_address(json request) {
    tom_identity id;
    if (put_result(tom_address_parse(&id, get_text(request, "text"))))
        put_identity(&id);
}

void inspect_key(json request) {
    tom_identity id;
    if (put_result(get_identity(&id, request, "pk")))
        put_identity(&id);
}

void inspect_open(json request) {
    tom_keypair self = get_keypair(request);
    tom_writer plaintext = scratch(ROOM);
    tom_envelope seal;
    tom_noise noise;
    tom_identity sender;
    tom_payload payload;
    bool opens = get_envelope(&seal, request, TOM_SEAL) && !tom_seal_open(&noise, &plaintext, &sender, &self, &seal) &&
                 !tom_payload_parse(&payload, TOM_SEAL, TOM_WRITTEN(plaintext));
    if (!put_result(opens))
        return;
    uint8_t secret[TOM_SECRET_LEN];
    tom_seal_secret(secret, &noise);
    put_bytes("from", TOM_BYTES(sender.pk.b));
    put_bytes("ackSecret", TOM_BYTES(secret));
    put_open("payload", '{');
    put_id("sid", payload.sid, payload.has_sid ? 4 : 0);
    put_bytes("content", payload.content);
    put_close('}');
}

// Returns false for a DATA that a node would drop.
static bool open_data(json request, uint32_t *n, tom_writer *content, uint8_t secret[TOM_SECRET_LEN]) {
    tom_identity to;
    tom_envelope data;
    if (!get_identity(&to, request, "to") || !get_envelope(&data, request, TOM_DATA))
        return false;
    uint32_t top = get_int(request, "top");
    *n = tom_rebuild_counter(top, data.n16);
    if (*n / TOM_EPOCH_LEN > top / TOM_EPOCH_LEN + TOM_EPOCHS_AHEAD)
        return false;
    tom_key key = get_key(request, "key");
    for (uint32_t epoch = 0; epoch < *n / TOM_EPOCH_LEN; epoch++)
        tom_rekey(&key);
    tom_key ack_root = get_key(request, "ackRoot");
    tom_data_keys keys = {&key, &ack_root, &to, get_int(request, "dir"), *n};
    tom_data_secret(secret, &keys, data.body);
    bool commit_differs = data.has_commit && data.commit != tom_commit(data.expiry, to.handle, secret);
    return tom_data_decrypt(content, &keys, &data) && !commit_differs;
}

void inspect_open_data(json request) {
    uint32_t n = 0;
    tom_writer content = scratch(ROOM);
    uint8_t secret[TOM_SECRET_LEN];
    if (!put_result(open_data(request, &n, &content, secret)))
        return;
    put_int("n", n);
    put_bytes("content", TOM_WRITTEN(content));
    put_bytes("ackSecret", TOM_BYTES(secret));
}

void inspect_stream(json request) {
    tom_bytes stream = get_bytes(request, "bytes");
    put_result(true);
    put_open("packets", '[');
    for (size_t start = 0, end = 0; end < stream.len; end++) {
        if (stream.at[end] != 0)
            continue;
        tom_writer packet = scratch(end - start);
        if (tom_cobs_decode(&packet, (tom_bytes){stream.at + start, end - start}))
            put_bytes(NULL, TOM_WRITTEN(packet));
        start = end + 1;
    }
    put_close(']');
}

void inspect_encode(json request) {
    if (!json_is(json_get(request, "as"), "stream")) {
        put_text("unsupported", "only a stream can be encoded");
        return;
    }
    tom_writer out = scratch(ROOM);
    json packets = json_get(json_get(request, "fields"), "packets");
    for (json packet = json_first(packets); packet; packet = json_next(packet))
        tom_cobs_encode(&out, json_bytes(packet));
    put_result(true);
    put_bytes("bytes", TOM_WRITTEN(out));
}
