// This node's messages: they are accepted, and sealed or held until there is a session. Spec: delivery, hardening.
#include "internal.h"

enum { MAX_CONTENT_LEN = 1 + TOM_REF_LEN + TOM_MAX_PAYLOAD, REQUEST_LIFE_S = 60 };

// The message whose current envelope has this reference.
tom_message *tom_find_message(tom_node *node, uint64_t ref) {
    EACH(tom_message, message, outbox)
        if (message->phase != TOM_HELD && message->proof.ref == ref)
            return message;
    return NULL;
}

static size_t free_entries(tom_node *node) {
    size_t count = 0;
    EACH(tom_message, message, outbox)
        count += !message->peer;
    return count;
}

// HRD-9. No message is held for its length (DLV-24): the SEAL of a leaf's longest payload has 1,200 bytes.
static bool must_hold(tom_node *node, const tom_contact *peer) {
    const tom_session *session = peer->session;
    return peer->renewing || (session && tom_window_is_full(node, session) && tom_unsettled_in(node, session) > 0);
}

bool tom_fits_session(tom_node *node, const tom_contact *peer) {
    return !peer->renewing && tom_may_send_in(node, peer->session);
}

// Gives the message a new envelope, which starts at attempt 0 (SES-5, SES-33), or else holds it.
void tom_seal_message(tom_node *node, tom_message *message) {
    tom_contact *peer = message->peer;
    if (message->phase != TOM_HELD) {
        tom_keep_proof(node, message); // SES-34
        message->proof.in_session = false;
    }
    // The only PAD that a leaf sends asks for a session, so it never travels in one.
    bool is_request = message->content_type == TOM_CONTENT_PAD;
    bool in_session = !is_request && tom_fits_session(node, peer);
    bool needs_session = message->content_type == TOM_CONTENT_CANDIDATES || must_hold(node, peer); // CNT-9
    message->wants_session = !is_request && !in_session && needs_session;
    message->phase = message->wants_session ? TOM_HELD : TOM_READY;
    if (message->wants_session)
        return;

    uint8_t plaintext[MAX_CONTENT_LEN];
    tom_writer content = TOM_WRITER(plaintext);
    tom_writer out = TOM_WRITER(message->envelope);
    uint64_t orig = tom_load(message->proof.message, TOM_REF_LEN); // CNT-5
    tom_bytes body = {message->body, message->body_len};
    tom_content_write(&content, &(tom_content){message->content_type, true, message->has_orig, orig, body});
    tom_envelope header = {.traffic_class = message->traffic_class, .hop = TOM_MAX_HOP, .has_commit = true};
    header.expiry = message->expiry;
    header.dst = peer->id.handle;
    if (in_session)
        tom_write_data(&out, &message->proof, peer->session, header, TOM_WRITTEN(content));
    else
        tom_write_seal(node, &out, &message->proof, peer, header, TOM_WRITTEN(content));
    TOM_WIPE(plaintext);
    message->envelope_len = out.len;
    message->attempt = 0;
    message->doubles = message->copies > 0; // DLV-10
    message->may_probe = true;
    message->due_at = node->now;
}

// Accepts a message if there is room for it, and for a request for a session if it has to be held (DLV-25).
tom_message *tom_submit(tom_node *node, tom_contact *peer, const tom_content *content, uint8_t traffic_class,
                        uint32_t expiry) {
    if (free_entries(node) < (content->type != TOM_CONTENT_PAD && must_hold(node, peer) ? 2 : 1))
        return NULL;
    tom_message *message = node->outbox;
    while (message->peer)
        message++;
    message->peer = peer;
    message->serial = ++node->serial;
    message->expiry = expiry;
    message->ends_at = tom_end_of(node, expiry);
    message->hurry_at = TOM_NEVER;
    message->traffic_class = traffic_class;
    message->content_type = content->type;
    message->body_len = content->body.len;
    tom_put(&TOM_WRITER(message->body), content->body.at, content->body.len);
    message->proof.recipient = peer->id.pk;
    message->proof.visible = content->type == TOM_CONTENT_BYTES;
    tom_seal_message(node, message);
    if (message->phase == TOM_HELD)
        node->config.draw(node->config.context, message->proof.message, TOM_ID_LEN); // DLV-24
    else
        tom_envelope_id(message->proof.message, (tom_bytes){message->envelope, message->envelope_len});
    message->has_orig = true;
    return message;
}

// CON-11, ENV-22, DLV-27
static tom_message *submit_to(tom_node *node, const tom_send *send, uint8_t content_type) {
    uint64_t longest_s = TOM_LIFE / TOM_SECOND - node->config.skew_s;
    uint64_t lifetime_s = send->lifetime == TOM_NEVER ? longest_s : send->lifetime / TOM_SECOND;
    uint64_t expiry = tom_unix_time(node) + lifetime_s;
    if (!node->has_time || lifetime_s == 0 || lifetime_s > longest_s || expiry > UINT32_MAX)
        return NULL;
    if (send->payload.len > TOM_MAX_PAYLOAD || send->traffic_class > TOM_BULK)
        return NULL;
    if (free_entries(node) == 0 || !tom_has_room(node))
        return NULL;
    const tom_contact *known = tom_find_contact(node, &send->to);
    tom_identity id;
    if (known)
        id = known->id;
    else if (!tom_identity_from_pk(&id, &send->to))
        return NULL;
    tom_contact *peer = tom_compare(&id.pk, &node->self.id.pk) == 0 ? NULL : tom_use_contact(node, &id, true);
    tom_content content = {content_type, .body = send->payload};
    return peer ? tom_submit(node, peer, &content, send->traffic_class, expiry) : NULL;
}

bool tom_node_send(tom_node *node, uint64_t now, const tom_send *send, uint8_t id[TOM_ID_LEN]) {
    tom_advance(node, now);
    tom_message *message = submit_to(node, send, TOM_CONTENT_BYTES);
    if (!message)
        return false;
    message->peer->is_friend = true;
    memcpy(id, message->proof.message, TOM_ID_LEN);
    return true;
}

bool tom_node_mark_read(tom_node *node, uint64_t now, const tom_key *sender, uint64_t id) {
    uint8_t body[TOM_REF_LEN];
    tom_advance(node, now);
    tom_put_int(&TOM_WRITER(body), id, TOM_REF_LEN);
    return submit_to(node, &(tom_send){*sender, TOM_BYTES(body), TOM_NORMAL, TOM_NEVER}, TOM_CONTENT_READ) != NULL;
}

// HRD-13: a request that needs no room in the outbox.
static void request_once(tom_node *node, tom_contact *peer) {
    const uint8_t pad[] = {TOM_CONTENT_PAD};
    uint8_t envelope[TOM_MAX_ENVELOPE];
    tom_writer out = TOM_WRITER(envelope);
    tom_proof unused;
    tom_envelope header = {.traffic_class = TOM_CONTROL, .hop = TOM_MAX_HOP, .has_commit = true};
    header.expiry = tom_unix_time(node) + REQUEST_LIFE_S;
    header.dst = peer->id.handle;
    tom_write_seal(node, &out, &unused, peer, header, TOM_BYTES(pad));
    const tom_link *link = tom_choose_link(node, peer, 0, NULL, false);
    tom_transmit(node, link, &(tom_frame){TOM_ENVELOPE, .body = TOM_WRITTEN(out)});
    TOM_WIPE(unused);
}

// DLV-35, DLV-36, DLV-41
static void request_session(tom_node *node, tom_contact *peer, uint32_t expiry) {
    peer->next_request_at = node->now + TOM_MINUTE;
    if (peer->handshake.used) {
        tom_message *offer = tom_find_message(node, peer->handshake.ref);
        if (offer)
            tom_hurry(node, offer);
    } else if (!tom_submit(node, peer, &(tom_content){.type = TOM_CONTENT_PAD}, TOM_CONTROL, expiry)) {
        request_once(node, peer);
    }
}

// Seals the oldest message that has waited for a session and can go on, or requests a session. False if neither is due.
bool tom_serve_held(tom_node *node) {
    tom_message *oldest = NULL;
    EACH(tom_message, message, outbox) {
        if (!message->wants_session)
            continue;
        bool may_leave_sealed = message->phase == TOM_HELD && message->content_type != TOM_CONTENT_CANDIDATES &&
                                !must_hold(node, message->peer);
        if (tom_fits_session(node, message->peer) || may_leave_sealed) {
            if (!oldest || message->serial < oldest->serial)
                oldest = message;
        } else if (tom_unix_time(node) < message->expiry && tom_due(node, message->peer->next_request_at)) { // DLV-37
            request_session(node, message->peer, message->expiry);
            return true;
        }
    }
    if (oldest)
        tom_seal_message(node, oldest);
    return oldest != NULL;
}

// SES-32, SES-44, HRD-8
tom_drop tom_on_no_key(tom_node *node, tom_message *message) {
    tom_contact *peer = message->peer;
    if (!message->proof.in_session)
        return TOM_BAD_NACK; // without prekeys, every SEAL is to the identity key
    bool session_in_use = !peer->renewing && peer->session && peer->session->local_sid == message->proof.sid;
    bool superseded = !session_in_use && tom_fits_session(node, peer);
    if (node->now < peer->next_renewal_at) {
        if (session_in_use)
            return TOM_NACK_LIMITED;
    } else if (!superseded) {
        peer->renewing = true;
        peer->next_renewal_at = node->now + 10 * TOM_SECOND;
        peer->next_request_at = 0; // HRD-10
    }
    message->wants_session = true; // the envelope keeps its chance until then
    return TOM_USED;
}
