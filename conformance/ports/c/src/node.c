// The node's main loop: datagrams are taken apart and handed to the file that each frame concerns, and a poll runs
// whatever is due. Spec: link, driver.
#include "internal.h"

void tom_node_init(tom_node *node, const tom_key *seed, const tom_config *config) {
    TOM_WIPE(*node);
    node->config = *config;
    tom_keypair_from_seed(&node->self, seed);
}

uint32_t tom_draw_u32(tom_node *node) {
    uint8_t bytes[4];
    node->config.draw(node->config.context, bytes, sizeof bytes);
    return tom_load(bytes, sizeof bytes);
}

// Copies of messages are made one at a time, and only when the queue is empty, so they need no room of their own.
bool tom_node_poll(tom_node *node, uint64_t now, tom_output *output) {
    while (!tom_next_output(node, output)) {
        tom_advance(node, now);
        if (!tom_serve_held(node) && !tom_serve_outbox(node))
            return tom_next_output(node, output);
    }
    return true;
}

// Counts the outcome of a frame, a pair or a reference, and returns whether it was used.
static bool count(tom_node *node, tom_drop drop) {
    if (drop)
        node->drops[drop]++;
    return !drop;
}

// ENV-23, ENV-24. The expiry of an ACK says nothing (ENV-25).
static tom_drop check_life(const tom_node *node, const tom_envelope *envelope) {
    if (!node->has_time || envelope->kind == TOM_ACK)
        return TOM_USED;
    if (envelope->expiry > tom_unix_time(node) + (int64_t)(TOM_LIFE / TOM_SECOND) + node->config.skew_s)
        return TOM_EXPIRY_TOO_FAR;
    return node->now >= tom_end_of(node, envelope->expiry) ? TOM_EXPIRED : TOM_USED;
}

static bool on_envelope(tom_node *node, tom_link *link, tom_bytes bytes) {
    tom_envelope envelope;
    if (!count(node, tom_envelope_parse(&envelope, bytes)) || !count(node, check_life(node, &envelope)))
        return false;
    if (envelope.kind == TOM_RESP)
        return count(node, tom_on_resp(node, &envelope));
    if (envelope.kind == TOM_NACK)
        return count(node, tom_on_nack(node, link, &envelope));
    if (envelope.kind != TOM_ACK)
        return count(node, tom_on_addressed(node, link, &envelope, bytes));
    bool used = false;
    for (const uint8_t *pair = envelope.body.at; pair < envelope.body.at + envelope.body.len; pair += TOM_PAIR_LEN) {
        if (!tom_has_room(node)) {
            count(node, TOM_BACKPRESSURE);
            break;
        }
        used |= count(node, tom_on_proof(node, link, tom_load(pair, TOM_REF_LEN), pair + TOM_REF_LEN));
    }
    return used;
}

// LNK-29. A leaf sends no PING of its own, so it ignores every answer (LNK-30).
static tom_drop on_ping(tom_node *node, tom_link *link, const tom_frame *ping) {
    if (ping->reply)
        return TOM_USED;
    if (!tom_spend(&link->pings, node->now, TOM_MINUTE / TOM_PER_MINUTE, TOM_PER_MINUTE))
        return TOM_RATE_LIMITED;
    tom_transmit(node, link, &(tom_frame){TOM_PING, .nonce = ping->nonce, .reply = true});
    return TOM_USED;
}

// LNK-24, RTE-54
static tom_drop on_reach_ask(tom_node *node, tom_link *link, const tom_frame *ask) {
    if (!tom_spend(&link->probes_answered, node->now, TOM_MINUTE / TOM_PER_MINUTE, TOM_PER_MINUTE))
        return TOM_RATE_LIMITED;
    uint8_t hops = ask->handle == node->self.id.handle ? 0 : TOM_UNKNOWN_DISTANCE;
    tom_transmit(node, link, &(tom_frame){TOM_REACH_ANSWER, .handle = ask->handle, .nonce = ask->nonce, .hops = hops});
    return TOM_USED;
}

static bool on_frame(tom_node *node, tom_link *link, const tom_frame *frame) {
    bool used = false;
    switch (frame->type) {
    case TOM_HELLO:
        tom_on_hello(node, link, frame);
        return true;
    case TOM_ENVELOPE:
        return on_envelope(node, link, frame->body);
    case TOM_REACH_ASK:
        return count(node, on_reach_ask(node, link, frame));
    case TOM_REACH_ANSWER:
        return count(node, tom_on_reach_answer(node, link, frame));
    case TOM_CANDIDATES:
        tom_on_sighting(node, link, frame->body);
        return true;
    case TOM_PING:
        return count(node, on_ping(node, link, frame));
    default: // TAKEN and PASSED
        for (size_t at = 0; at < frame->body.len; at += TOM_REF_LEN)
            used |= count(node, tom_on_receipt(node, link, frame->type, tom_load(frame->body.at + at, TOM_REF_LEN)));
        return used;
    }
}

bool tom_node_datagram(tom_node *node, uint64_t now, uint32_t link_id, tom_bytes datagram) {
    tom_advance(node, now);
    tom_link *link = tom_find_link(node, link_id);
    if (!link)
        return count(node, TOM_UNKNOWN_LINK);
    tom_reader in = {.rest = datagram};
    bool used = datagram.len == 0;
    while (in.rest.len > 0 && !in.error && link->serial) { // LNK-3
        tom_frame frame;
        if (!count(node, tom_has_room(node) ? TOM_USED : TOM_BACKPRESSURE)) // DRV-1
            break;
        tom_drop drop = tom_frame_parse(&frame, &in);
        if (count(node, drop))
            used |= on_frame(node, link, &frame);
        else if (drop == TOM_BAD_VERSION)
            tom_close_link(node, link); // LNK-10
    }
    // SES-41: only now is it known that the initiator's first DATA did not follow its SEAL.
    EACH(tom_session, session, sessions) {
        if (session->resp_due && !session->confirmed && link->serial)
            tom_transmit(node, link, &(tom_frame){TOM_ENVELOPE, .body = TOM_BYTES(session->resp)});
        session->resp_due = false;
    }
    return used;
}
