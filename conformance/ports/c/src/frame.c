// The link frames of types 1 to 8, and candidate lists. Spec: link.
#include "wire.h"

enum { HEADER_LEN = 3, VERSION = 1, MAX_TTL = 2, VARINT_MORE = 0x80, MAX_VARINT_LEN = 5 };
enum { TRAILER_TRACE = 1, TRAILER_STAMP = 2, TRACE_ENTRY_LEN = 6, MAX_TRACE_ENTRIES = 8, STAMP_LEN = 8 };

// Sets `padded` if the varint is longer than it needs to be. LNK-7 reports that only after the last field.
static uint32_t take_varint(tom_reader *in, bool *padded) {
    uint64_t value = 0;
    uint8_t byte = VARINT_MORE;
    for (size_t i = 0; i < MAX_VARINT_LEN && (byte & VARINT_MORE); i++) {
        byte = tom_take_int(in, 1);
        value |= (uint64_t)(byte & ~VARINT_MORE) << 7 * i;
        *padded |= i > 0 && byte == 0;
    }
    tom_require(in, !(byte & VARINT_MORE) && value <= UINT32_MAX, TOM_NOT_CANONICAL);
    return value;
}

static void put_varint(tom_writer *out, uint32_t value) {
    for (; value >= VARINT_MORE; value >>= 7)
        tom_put_int(out, value | VARINT_MORE, 1);
    tom_put_int(out, value, 1);
}

static bool take_bool(tom_reader *in) {
    uint8_t byte = tom_take_int(in, 1);
    tom_require(in, byte <= 1, TOM_NOT_CANONICAL);
    return byte == 1;
}

// LNK-13, LNK-14
static void skip_trailers(tom_reader *in) {
    int previous_tag = -1;
    while (in->rest.len > 0 && !in->error) {
        uint8_t tag = tom_take_int(in, 1);
        size_t len = tom_take_int(in, 1);
        tom_require(in, tag > previous_tag, TOM_NOT_CANONICAL);
        previous_tag = tag;
        tom_take(in, len, TOM_BAD_LENGTH);
        if (tag == TRAILER_TRACE) {
            tom_require(in, len % TRACE_ENTRY_LEN == 0, TOM_BAD_LENGTH);
            tom_require(in, len > 0 && len / TRACE_ENTRY_LEN <= MAX_TRACE_ENTRIES, TOM_BAD_COUNT);
        } else if (tag == TRAILER_STAMP) {
            tom_require(in, len == STAMP_LEN, TOM_BAD_LENGTH);
        }
    }
}

static tom_drop parse_body(tom_frame *frame, tom_reader *in) {
    tom_candidates list;
    bool padded = false;
    if (frame->type == TOM_HELLO) {
        frame->version = tom_take_int(in, 1);
        tom_require(in, frame->version == VERSION, TOM_BAD_VERSION); // LNK-11
        frame->profile = tom_take_int(in, 1);
        frame->max_frame = take_varint(in, &padded);
        frame->has_time = take_bool(in);
        frame->unix_time = frame->has_time ? take_varint(in, &padded) : 0;
        frame->features = take_varint(in, &padded);
    } else if (frame->type == TOM_ENVELOPE) {
        size_t len = tom_take_int(in, 2);
        frame->body = tom_take(in, len, TOM_BAD_LENGTH);
        skip_trailers(in);
    } else if (frame->type == TOM_TAKEN) {
        size_t count = tom_take_int(in, 1);
        tom_require(in, count > 0, TOM_BAD_COUNT); // LNK-22
        frame->body = tom_take(in, count * TOM_REF_LEN, TOM_BAD_LENGTH);
    } else if (frame->type == TOM_PASSED) {
        frame->body = tom_take(in, TOM_REF_LEN, TOM_TRUNCATED);
    } else if (frame->type == TOM_REACH_ASK || frame->type == TOM_REACH_ANSWER) {
        frame->handle = tom_take_int(in, 8);
        frame->nonce = take_varint(in, &padded);
        frame->hops = tom_take_int(in, 1);
    } else if (frame->type == TOM_CANDIDATES) {
        frame->body = tom_take_rest(in);
        return tom_candidates_parse(&list, frame->body);
    } else if (frame->type == TOM_PING) {
        frame->nonce = take_varint(in, &padded);
        frame->reply = take_bool(in);
    } else {
        return TOM_UNKNOWN_FRAME; // LNK-5
    }
    tom_require(in, !padded, TOM_NOT_CANONICAL);
    tom_finish(in);
    tom_require(in, frame->type != TOM_REACH_ASK || frame->hops <= MAX_TTL, TOM_BAD_HOP); // LNK-23
    return in->error;
}

// Reads the next frame. If the datagram cannot be read any further, its reader keeps the error (LNK-4).
tom_drop tom_frame_parse(tom_frame *frame, tom_reader *datagram) {
    *frame = (tom_frame){.type = tom_take_int(datagram, 1)};
    size_t len = tom_take_int(datagram, 2);
    tom_reader body = {.rest = tom_take(datagram, len, TOM_BAD_LENGTH)};
    if (datagram->error)
        return datagram->error;
    return HEADER_LEN + len > TOM_MAX_FRAME ? TOM_TOO_BIG : parse_body(frame, &body); // LNK-6
}

void tom_frame_write(tom_writer *out, const tom_frame *frame) {
    tom_writer header = *out;
    tom_put_int(out, 0, HEADER_LEN); // filled in when the length is known
    if (frame->type == TOM_HELLO) {
        tom_put_int(out, frame->version, 1);
        tom_put_int(out, frame->profile, 1);
        put_varint(out, frame->max_frame);
        tom_put_int(out, frame->has_time, 1);
        if (frame->has_time)
            put_varint(out, frame->unix_time);
        put_varint(out, frame->features);
    } else if (frame->type == TOM_ENVELOPE) {
        tom_put_int(out, frame->body.len, 2);
    } else if (frame->type == TOM_TAKEN) {
        tom_put_int(out, frame->body.len / TOM_REF_LEN, 1);
    } else if (frame->type == TOM_REACH_ASK || frame->type == TOM_REACH_ANSWER) {
        tom_put_int(out, frame->handle, 8);
        put_varint(out, frame->nonce);
        tom_put_int(out, frame->hops, 1);
    } else if (frame->type == TOM_PING) {
        put_varint(out, frame->nonce);
        tom_put_int(out, frame->reply, 1);
    }
    tom_put(out, frame->body.at, frame->body.len);
    size_t len = out->len - header.len - HEADER_LEN;
    tom_put_int(&header, frame->type, 1);
    tom_put_int(&header, len, 2);
}

static size_t ip_len(uint8_t kind) {
    return kind == TOM_IPV4 ? 4 : 16;
}

// LNK-26, LNK-27
tom_drop tom_candidates_parse(tom_candidates *list, tom_bytes bytes) {
    tom_reader in = {.rest = bytes};
    *list = (tom_candidates){0};
    size_t count = tom_take_int(&in, 1);
    tom_require(&in, count <= TOM_MAX_CANDIDATES, TOM_BAD_COUNT);
    for (size_t i = 0; i < count && !in.error; i++) {
        uint8_t kind = tom_take_int(&in, 1);
        size_t len = tom_take_int(&in, 1);
        tom_bytes where = tom_take(&in, len, TOM_BAD_LENGTH);
        if (kind != TOM_IPV4 && kind != TOM_IPV6)
            continue;
        if (where.len != ip_len(kind) + 2)
            return in.error ? in.error : TOM_BAD_LENGTH;
        tom_candidate *entry = &list->entries[list->count++];
        entry->kind = kind;
        memcpy(entry->ip, where.at, ip_len(kind));
        entry->port = tom_load(where.at + ip_len(kind), 2);
    }
    return tom_finish(&in);
}

void tom_candidates_write(tom_writer *out, const tom_candidates *list) {
    tom_put_int(out, list->count, 1);
    for (const tom_candidate *entry = list->entries; entry < list->entries + list->count; entry++) {
        tom_put_int(out, entry->kind, 1);
        tom_put_int(out, ip_len(entry->kind) + 2, 1);
        tom_put(out, entry->ip, ip_len(entry->kind));
        tom_put_int(out, entry->port, 2);
    }
}
