// Envelopes and what is sealed in them: handshake payloads and contents. Spec: envelope, content.
#include "wire.h"

enum { VERSION = 1, MAX_LEN = 65535, MAX_PAIRS = 49, MIN_SEAL_BODY = 98, MIN_DATA_BODY = 17, RESP_BODY = 53 };
enum { FLAG_COMMIT = 0x02, FLAG_TRACE = 0x04, FLAGS_RESERVED = 0xC9 };
enum { PFLAG_SIGN = 0x01, PFLAG_SID = 0x02, PFLAG_WINDOW = 0x08, PFLAGS_RESERVED = 0xC0 };
enum { CONTENT_ASKS = 0x80, CONTENT_ORIG = 0x40, CONTENT_TYPE = 0x3F };

static void parse_header(tom_envelope *envelope, tom_reader *in) {
    uint8_t version_and_kind = tom_take_int(in, 1);
    uint8_t flags = tom_take_int(in, 1);
    uint8_t path = tom_take_int(in, 1);
    envelope->expiry = tom_take_int(in, 4);
    envelope->dst = tom_take_int(in, 8);
    envelope->kind = version_and_kind & 0x0F;
    envelope->traffic_class = flags >> 4;
    envelope->trace = flags & FLAG_TRACE;
    envelope->has_commit = flags & FLAG_COMMIT;
    envelope->attempt = path >> 4;
    envelope->hop = path & 0x0F;

    bool addressed = envelope->kind == TOM_SEAL || envelope->kind == TOM_DATA;
    tom_require(in, version_and_kind >> 4 == VERSION, TOM_BAD_VERSION); // ENV-1
    tom_require(in, envelope->kind >= TOM_SEAL && envelope->kind <= TOM_NACK, TOM_BAD_KIND);
    tom_require(in, addressed ? !(flags & FLAGS_RESERVED) : flags == 0, TOM_BAD_FLAGS); // ENV-2
    tom_require(in, envelope->hop <= TOM_MAX_HOP, TOM_BAD_HOP);                         // ENV-4
    tom_require(in, addressed == (envelope->dst != 0), TOM_BAD_DST);                    // ENV-5
}

// The checks are in the order of ENV-9.
tom_drop tom_envelope_parse(tom_envelope *envelope, tom_bytes bytes) {
    tom_reader in = {.rest = bytes};
    *envelope = (tom_envelope){0};
    tom_require(&in, bytes.len <= MAX_LEN, TOM_TOO_BIG);
    parse_header(envelope, &in);
    if (envelope->kind == TOM_SEAL) {
        envelope->kid = tom_take_int(&in, 1);
        envelope->commit = tom_take_int(&in, envelope->has_commit ? 8 : 0);
        envelope->body = tom_take_rest(&in);
        tom_require(&in, envelope->body.len >= MIN_SEAL_BODY, TOM_TRUNCATED); // ENV-11
    } else if (envelope->kind == TOM_RESP) {
        envelope->ref = tom_take_int(&in, 8);
        envelope->sid = tom_take_int(&in, 4);
        envelope->body = tom_take(&in, RESP_BODY, TOM_TRUNCATED); // ENV-13
    } else if (envelope->kind == TOM_DATA) {
        envelope->sid = tom_take_int(&in, 4);
        envelope->n16 = tom_take_int(&in, 2);
        envelope->commit = tom_take_int(&in, envelope->has_commit ? 8 : 0);
        envelope->body = tom_take_rest(&in);
        tom_require(&in, envelope->body.len >= MIN_DATA_BODY, TOM_TRUNCATED); // ENV-14
    } else if (envelope->kind == TOM_ACK) {
        size_t count = tom_take_int(&in, 1);
        tom_require(&in, count >= 1 && count <= MAX_PAIRS, TOM_BAD_COUNT); // ENV-15
        envelope->body = tom_take(&in, count * TOM_PAIR_LEN, TOM_BAD_LENGTH);
    } else {
        envelope->ref = tom_take_int(&in, 8);
        envelope->code = tom_take_int(&in, 1);
        envelope->arg = tom_take_int(&in, 4);
        tom_finish(&in);
        tom_require(&in, envelope->code >= TOM_NACK_NO_KEY && envelope->code <= TOM_NACK_NO_ROUTE, TOM_BAD_NACK);
    }
    return tom_finish(&in);
}

// Writes the two bytes before `path`. Unlike that, they are part of the prologue and the AAD (ENV-3).
void tom_envelope_write_fixed(tom_writer *out, const tom_envelope *envelope) {
    uint8_t flags = (envelope->trace ? FLAG_TRACE : 0) | (envelope->has_commit ? FLAG_COMMIT : 0);
    tom_put_int(out, VERSION << 4 | envelope->kind, 1);
    tom_put_int(out, envelope->traffic_class << 4 | flags, 1);
}

void tom_envelope_write(tom_writer *out, const tom_envelope *envelope) {
    tom_envelope_write_fixed(out, envelope);
    tom_put_int(out, envelope->attempt << 4 | envelope->hop, 1);
    tom_put_int(out, envelope->expiry, 4);
    tom_put_int(out, envelope->dst, 8);
    if (envelope->kind == TOM_SEAL) {
        tom_put_int(out, envelope->kid, 1);
    } else if (envelope->kind == TOM_RESP) {
        tom_put_int(out, envelope->ref, 8);
        tom_put_int(out, envelope->sid, 4);
    } else if (envelope->kind == TOM_DATA) {
        tom_put_int(out, envelope->sid, 4);
        tom_put_int(out, envelope->n16, 2);
    } else if (envelope->kind == TOM_ACK) {
        tom_put_int(out, envelope->body.len / TOM_PAIR_LEN, 1);
    } else {
        tom_put_int(out, envelope->ref, 8);
        tom_put_int(out, envelope->code, 1);
        tom_put_int(out, envelope->arg, 4);
    }
    if (envelope->has_commit)
        tom_put_int(out, envelope->commit, 8);
    tom_put(out, envelope->body.at, envelope->body.len);
}

// ENV-12. `kind` is TOM_SEAL or TOM_RESP.
tom_drop tom_payload_parse(tom_payload *payload, uint8_t kind, tom_bytes bytes) {
    tom_reader in = {.rest = bytes};
    uint8_t flags = tom_take_int(&in, 1);
    uint8_t undefined = kind == TOM_SEAL ? PFLAGS_RESERVED : PFLAGS_RESERVED | PFLAG_SID | PFLAG_SIGN;
    payload->sign = flags & PFLAG_SIGN;
    payload->has_sid = kind == TOM_RESP || (flags & PFLAG_SID);
    payload->wide_window = flags & PFLAG_WINDOW;
    payload->sid = tom_take_int(&in, payload->has_sid ? 4 : 0);
    payload->content = tom_take_rest(&in);
    bool has_content = payload->content.len > 0;
    return in.error || (flags & undefined) || has_content != (kind == TOM_SEAL) ? TOM_BAD_CONTENT : TOM_USED;
}

void tom_payload_write(tom_writer *out, uint8_t kind, const tom_payload *payload) {
    uint8_t flags = 0; // a volatile node with the narrow window and the shortest envelopes
    if (kind == TOM_SEAL)
        flags |= (payload->has_sid ? PFLAG_SID : 0) | (payload->sign ? PFLAG_SIGN : 0);
    tom_put_int(out, flags, 1);
    if (payload->has_sid)
        tom_put_int(out, payload->sid, 4);
    tom_put(out, payload->content.at, payload->content.len);
}

// CNT-1, CNT-2
tom_drop tom_content_parse(tom_content *content, tom_bytes bytes) {
    tom_reader in = {.rest = bytes};
    tom_candidates list;
    uint8_t type = tom_take_int(&in, 1);
    content->type = type & CONTENT_TYPE;
    content->asks_ack = type & CONTENT_ASKS;
    content->has_orig = type & CONTENT_ORIG;
    content->orig = tom_take_int(&in, content->has_orig ? 8 : 0);
    content->body = tom_take_rest(&in);
    if (in.error)
        return TOM_BAD_CONTENT;
    if (content->type == TOM_CONTENT_READ && (content->body.len == 0 || content->body.len % TOM_REF_LEN != 0))
        return TOM_BAD_CONTENT;
    if (content->type == TOM_CONTENT_CANDIDATES && tom_candidates_parse(&list, content->body))
        return TOM_BAD_CONTENT;
    return content->type <= TOM_CONTENT_CANDIDATES ? TOM_USED : TOM_UNKNOWN_CONTENT;
}

void tom_content_write(tom_writer *out, const tom_content *content) {
    tom_put_int(out, (content->asks_ack ? CONTENT_ASKS : 0) | (content->has_orig ? CONTENT_ORIG : 0) | content->type,
                1);
    if (content->has_orig)
        tom_put_int(out, content->orig, 8);
    tom_put(out, content->body.at, content->body.len);
}
