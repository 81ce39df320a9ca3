// The requests about layouts: the library's parsed values as the runner's fields, and back.
#include "port.h"

#include <arpa/inet.h>

static const char *const KINDS[] = {"", "SEAL", "RESP", "DATA", "ACK", "NACK"};
static const uint32_t MAX_ENVELOPES[] = {1200, 4096, 16384, 65535};

tom_candidate get_candidate(json fields) {
    tom_candidate candidate = {.port = get_int(fields, "port")};
    if (inet_pton(AF_INET, get_text(fields, "ip"), candidate.ip) == 1)
        candidate.kind = TOM_IPV4;
    else if (inet_pton(AF_INET6, get_text(fields, "ip"), candidate.ip) == 1)
        candidate.kind = TOM_IPV6;
    return candidate;
}

tom_candidates get_candidates(json fields) {
    tom_candidates list = {0};
    json entry = json_first(json_get(fields, "candidates"));
    for (; entry && list.count < TOM_MAX_CANDIDATES; entry = json_next(entry))
        list.entries[list.count++] = get_candidate(entry);
    return list;
}

void put_candidates(tom_bytes bytes) {
    tom_candidates list;
    char ip[INET6_ADDRSTRLEN];
    tom_candidates_parse(&list, bytes);
    put_open("candidates", '[');
    for (const tom_candidate *entry = list.entries; entry < list.entries + list.count; entry++) {
        put_open(NULL, '{');
        put_text("ip", inet_ntop(entry->kind == TOM_IPV4 ? AF_INET : AF_INET6, entry->ip, ip, sizeof ip));
        put_int("port", entry->port);
        put_close('}');
    }
    put_close(']');
}

static void put_refs(tom_bytes refs) {
    put_open("refs", '[');
    for (size_t at = 0; at < refs.len; at += TOM_REF_LEN)
        put_bytes(NULL, (tom_bytes){refs.at + at, TOM_REF_LEN});
    put_close(']');
}

static void append(tom_writer *out, tom_bytes bytes) {
    tom_put(out, bytes.at, bytes.len);
}

// Whichever of the fields that hold the body of an envelope, a content or a frame are present.
static tom_bytes get_body(json fields) {
    tom_writer out = scratch(ROOM);
    append(&out, get_bytes(fields, "noise"));
    append(&out, get_bytes(fields, "sealed"));
    append(&out, get_bytes(fields, "bytes"));
    append(&out, get_bytes(fields, "envelope"));
    for (json ref = json_first(json_get(fields, "refs")); ref; ref = json_next(ref))
        append(&out, json_bytes(ref));
    for (json pair = json_first(json_get(fields, "proofs")); pair; pair = json_next(pair)) {
        append(&out, get_bytes(pair, "ref"));
        append(&out, get_bytes(pair, "secret"));
    }
    tom_candidates list = get_candidates(fields);
    if (json_get(fields, "candidates"))
        tom_candidates_write(&out, &list);
    return TOM_WRITTEN(out);
}

tom_envelope get_header(json fields, uint8_t kind) {
    return (tom_envelope){
        .kind = kind,
        .traffic_class = get_int(fields, "class"),
        .attempt = get_int(fields, "attempt"),
        .hop = get_int(fields, "hop"),
        .trace = get_bool(fields, "trace"),
        .has_commit = json_get(fields, "commit") || get_bool(fields, "prove"),
        .expiry = get_int(fields, "expiry"),
        .dst = get_id(fields, "dst"),
        .kid = get_int(fields, "kid"),
        .commit = get_id(fields, "commit"),
        .sid = get_id(fields, "sid"),
        .n16 = get_int(fields, "n16"),
        .ref = get_id(fields, "ref"),
        .code = get_int(fields, "code"),
        .arg = get_int(fields, "arg"),
    };
}

void inspect_envelope(json request) {
    tom_bytes bytes = get_bytes(request, "bytes");
    tom_envelope envelope;
    uint8_t id[TOM_ID_LEN];
    if (!put_result(tom_envelope_parse(&envelope, bytes)))
        return;
    tom_envelope_id(id, bytes);
    put_text("kind", KINDS[envelope.kind]);
    put_int("class", envelope.traffic_class);
    put_bool("trace", envelope.trace);
    put_int("attempt", envelope.attempt);
    put_int("hop", envelope.hop);
    put_int("expiry", envelope.expiry);
    put_id("dst", envelope.dst, 8);
    put_bytes("msgId", TOM_BYTES(id));
    // The runner ignores the fields that belong to other kinds.
    put_int("kid", envelope.kid);
    put_id("commit", envelope.commit, envelope.has_commit ? 8 : 0);
    put_id("ref", envelope.ref, 8);
    put_id("sid", envelope.sid, 4);
    put_int("n16", envelope.n16);
    put_int("code", envelope.code);
    put_int("arg", envelope.arg);
    if (envelope.kind != TOM_ACK) {
        put_bytes(envelope.kind == TOM_DATA ? "sealed" : "noise", envelope.body);
        return;
    }
    put_open("proofs", '[');
    for (size_t at = 0; at < envelope.body.len; at += TOM_PAIR_LEN) {
        put_open(NULL, '{');
        put_bytes("ref", (tom_bytes){envelope.body.at + at, TOM_REF_LEN});
        put_bytes("secret", (tom_bytes){envelope.body.at + at + TOM_REF_LEN, TOM_SECRET_LEN});
        put_close('}');
    }
    put_close(']');
}

void inspect_content(json request) {
    tom_content content;
    if (!put_result(tom_content_parse(&content, get_bytes(request, "bytes"))))
        return;
    put_int("type", content.type);
    put_bool("asksAck", content.asks_ack);
    put_id("orig", content.orig, content.has_orig ? 8 : 0);
    if (content.type == TOM_CONTENT_READ)
        put_refs(content.body);
    else if (content.type == TOM_CONTENT_CANDIDATES)
        put_candidates(content.body);
    else
        put_bytes("bytes", content.body);
}

tom_bytes encode_payload(json fields, uint8_t kind, bool sign) {
    tom_payload payload = {sign, .has_sid = json_get(fields, "sid"), .sid = get_id(fields, "sid")};
    payload.persists = get_bool(fields, "persists");
    payload.wide_window = get_int(fields, "window") == 1024;
    payload.content = get_bytes(fields, "content");
    while (payload.max_env < 3 && MAX_ENVELOPES[payload.max_env] < get_int(fields, "maxEnvelope"))
        payload.max_env++;
    tom_writer out = scratch(ROOM);
    tom_payload_write(&out, kind, &payload);
    return TOM_WRITTEN(out);
}

void put_payload(const tom_payload *payload, uint8_t kind) {
    put_id("sid", payload->sid, payload->has_sid ? 4 : 0);
    put_bool("persists", payload->persists);
    put_int("window", payload->wide_window ? 1024 : 128);
    put_int("maxEnvelope", MAX_ENVELOPES[payload->max_env]);
    if (kind == TOM_SEAL) {
        put_bool("sign", payload->sign);
        put_bytes("content", payload->content);
    }
}

static void inspect_payload(json request, uint8_t kind) {
    tom_payload payload;
    if (put_result(tom_payload_parse(&payload, kind, get_bytes(request, "bytes"))))
        put_payload(&payload, kind);
}

void inspect_seal_payload(json request) {
    inspect_payload(request, TOM_SEAL);
}

void inspect_resp_payload(json request) {
    inspect_payload(request, TOM_RESP);
}

static void put_trailers(const tom_frame *frame) {
    put_id("stamp", tom_load(frame->stamp.at, frame->stamp.len), frame->stamp.len);
    if (frame->trace.len == 0) {
        put_null("trace");
        return;
    }
    put_open("trace", '[');
    for (tom_reader in = {.rest = frame->trace}; in.rest.len > 0;) {
        put_open(NULL, '{');
        put_id("handle", tom_take_int(&in, 4), 4);
        put_int("ms", tom_take_int(&in, 2));
        put_close('}');
    }
    put_close(']');
}

static void put_frame(const tom_frame *frame) {
    put_int("ftype", frame->type);
    if (frame->type == TOM_HELLO) {
        put_int("version", frame->version);
        put_int("profile", frame->profile);
        put_int("maxFrame", frame->max_frame);
        put_int("features", frame->features);
        if (frame->has_time)
            put_int("unix", frame->unix_time);
        else
            put_null("unix");
    } else if (frame->type == TOM_ENVELOPE) {
        put_bytes("envelope", frame->body);
        put_trailers(frame);
    } else if (frame->type == TOM_TAKEN) {
        put_refs(frame->body);
    } else if (frame->type == TOM_PASSED) {
        put_bytes("ref", frame->body);
    } else if (frame->type == TOM_CANDIDATES) {
        put_candidates(frame->body);
    } else if (frame->type == TOM_PING) {
        put_int("nonce", frame->nonce);
        put_bool("reply", frame->reply);
    } else {
        put_id("handle", frame->handle, 8);
        put_int("nonce", frame->nonce);
        put_int(frame->type == TOM_REACH_ASK ? "ttl" : "distance", frame->hops);
    }
}

void inspect_datagram(json request) {
    put_result(TOM_USED);
    put_open("frames", '[');
    for (tom_reader in = {.rest = get_bytes(request, "bytes")}; in.rest.len > 0 && !in.error;) {
        tom_frame frame;
        tom_drop drop = tom_frame_parse(&frame, &in, SIZE_MAX);
        put_open(NULL, '{');
        if (drop)
            put_int("drop", drop);
        else
            put_frame(&frame);
        put_close('}');
    }
    put_close(']');
}

void inspect_stream(json request) {
    tom_bytes stream = get_bytes(request, "bytes");
    put_result(TOM_USED);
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

// A leaf writes no trailers, so they are added here, and the frame's length is corrected.
static void encode_trailers(tom_writer *out, size_t frame_start, json fields) {
    tom_writer trace = scratch(UINT8_MAX);
    for (json entry = json_first(json_get(fields, "trace")); entry; entry = json_next(entry)) {
        append(&trace, get_bytes(entry, "handle"));
        tom_put_int(&trace, get_int(entry, "ms"), 2);
    }
    const tom_bytes values[] = {TOM_WRITTEN(trace), get_bytes(fields, "stamp")};
    for (size_t tag = 1; tag <= 2; tag++) {
        if (values[tag - 1].len == 0)
            continue;
        tom_put_int(out, tag, 1);
        tom_put_int(out, values[tag - 1].len, 1);
        append(out, values[tag - 1]);
    }
    tom_put_int(&(tom_writer){out->at, out->capacity, frame_start + 1}, out->len - frame_start - 3, 2);
}

static void encode_frame(tom_writer *out, json fields) {
    tom_frame frame = {
        .type = get_int(fields, "ftype"),
        .version = get_int(fields, "version"),
        .profile = get_int(fields, "profile"),
        .has_time = json_get(fields, "unix"),
        .max_frame = get_int(fields, "maxFrame"),
        .unix_time = get_int(fields, "unix"),
        .features = get_int(fields, "features"),
        .handle = get_id(fields, "handle"),
        .hops = get_int(fields, json_get(fields, "ttl") ? "ttl" : "distance"),
        .nonce = get_int(fields, "nonce"),
        .reply = get_bool(fields, "reply"),
        .body = json_get(fields, "ref") ? get_bytes(fields, "ref") : get_body(fields),
    };
    size_t start = out->len;
    tom_frame_write(out, &frame);
    encode_trailers(out, start, fields);
}

void inspect_encode(json request) {
    json as = json_get(request, "as");
    json fields = json_get(request, "fields");
    tom_writer out = scratch(ROOM);
    if (json_is(as, "envelope")) {
        uint8_t kind = TOM_NACK;
        while (kind > TOM_SEAL && !json_is(json_get(fields, "kind"), KINDS[kind]))
            kind--;
        tom_envelope envelope = get_header(fields, kind);
        envelope.body = get_body(fields);
        tom_envelope_write(&out, &envelope);
    } else if (json_is(as, "content")) {
        tom_content_write(&out, &(tom_content){get_int(fields, "type"), get_bool(fields, "asksAck"),
                                               json_get(fields, "orig"), get_id(fields, "orig"), get_body(fields)});
    } else if (json_is(as, "sealPayload") || json_is(as, "respPayload")) {
        append(&out,
               encode_payload(fields, json_is(as, "sealPayload") ? TOM_SEAL : TOM_RESP, get_bool(fields, "sign")));
    } else if (json_is(as, "datagram")) {
        for (json frame = json_first(json_get(fields, "frames")); frame; frame = json_next(frame))
            encode_frame(&out, frame);
    } else if (json_is(as, "stream")) {
        for (json packet = json_first(json_get(fields, "packets")); packet; packet = json_next(packet))
            tom_cobs_encode(&out, json_bytes(packet));
    } else {
        put_text("unsupported", "a leaf has no use for this");
        return;
    }
    put_result(TOM_USED);
    put_bytes("bytes", TOM_WRITTEN(out));
}
