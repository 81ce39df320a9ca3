// Handshakes, the table of sessions, and sealing for a peer with or without one. Spec: session, hardening.
#include "internal.h"

enum { MAX_N = 1 << 20, NARROW_WINDOW = 128, WIDE_WINDOW = 1024, PER_PEER = 3, RESP_PAYLOAD_LEN = 5 };

tom_session *tom_find_session(tom_node *node, uint32_t sid) {
    EACH(tom_session, session, sessions)
        if (session->peer && session->local_sid == sid)
            return session;
    return NULL;
}

// The session with which this node answered a SEAL.
tom_session *tom_session_from(tom_node *node, uint64_t seal_ref) {
    EACH(tom_session, session, sessions)
        if (session->role == TOM_RESPONDER && session->seal_ref == seal_ref)
            return session;
    return NULL;
}

void tom_end_session(tom_session *session) {
    if (session->peer && session->peer->session == session)
        session->peer->session = NULL;
    TOM_WIPE(*session);
}

size_t tom_unsettled_in(tom_node *node, const tom_session *session) {
    size_t count = 0;
    EACH(tom_message, message, outbox)
        count += message->proof.in_session && message->proof.sid == session->local_sid;
    return count;
}

// SES-21
bool tom_window_is_full(tom_node *node, const tom_session *session) {
    return session->next_n - session->proven_n >= session->peer_window ||
           tom_unsettled_in(node, session) >= session->peer_window;
}

// SES-27
bool tom_may_send_in(tom_node *node, const tom_session *session) {
    return session && node->now < session->began_at + TOM_LIFE && session->next_n < MAX_N &&
           !tom_window_is_full(node, session);
}

// SES-12
static bool sid_is_taken(tom_node *node, uint32_t sid) {
    EACH(tom_contact, peer, contacts)
        if (peer->handshake.used && peer->handshake.sid == sid)
            return true;
    return tom_find_session(node, sid) != NULL;
}

// Chooses this end's sid (HRD-1).
static bool choose_sid(tom_node *node, uint32_t *sid, const tom_noise *noise, uint8_t role) {
    uint32_t binding_ids[TOM_BINDING_IDS];
    tom_binding_ids(binding_ids, noise, role);
    for (size_t i = 0; i < TOM_BINDING_IDS; i++) {
        *sid = binding_ids[i];
        if (*sid != 0 && !sid_is_taken(node, *sid))
            return true;
    }
    return false;
}

// HRD-2. `noise` is the state after message 1.
static bool is_binding_id(uint32_t peer_sid, const tom_noise *noise, uint8_t peer_role) {
    uint32_t binding_ids[TOM_BINDING_IDS];
    tom_binding_ids(binding_ids, noise, peer_role);
    for (size_t i = 0; i < TOM_BINDING_IDS; i++)
        if (binding_ids[i] == peer_sid)
            return true;
    return false;
}

// Writes a SEAL, which offers a sid unless a handshake with this peer is pending (SES-38). `seal` gives the header.
void tom_write_seal(tom_node *node, tom_writer *out, tom_proof *proof, tom_contact *peer, tom_envelope seal,
                    tom_bytes content) {
    uint8_t prologue[TOM_PROLOGUE_LEN], plaintext[TOM_MAX_ENVELOPE], id[TOM_ID_LEN];
    tom_payload payload = {tom_sign_bit(&node->self.id), .has_sid = !peer->handshake.used, .content = content};
    tom_noise noise = {.rs = peer->id.x_pk};
    tom_writer header = *out;
    tom_writer plain = TOM_WRITER(plaintext);
    seal.kind = TOM_SEAL;
    tom_seal_prologue(&TOM_WRITER(prologue), &seal, &peer->id.pk);
    node->config.draw(node->config.context, noise.e.b, TOM_KEY_LEN);
    tom_payload_write(&plain, TOM_SEAL, &payload);
    tom_hedge(&noise.e, TOM_BYTES(prologue), TOM_WRITTEN(plain));
    plain.len = 0;
    tom_envelope_write(out, &seal);
    tom_noise_write_first(&noise, out, &node->self, TOM_BYTES(prologue)); // no key that passed IDN-1 makes this fail
    payload.has_sid = payload.has_sid && choose_sid(node, &payload.sid, &noise, TOM_INITIATOR);
    tom_payload_write(&plain, TOM_SEAL, &payload);
    tom_noise_write_payload(&noise, out, TOM_WRITTEN(plain));
    tom_seal_secret(proof->secret, &noise);
    seal.commit = tom_commit(seal.expiry, seal.dst, proof->secret);
    tom_envelope_write(&header, &seal); // again, now that the commitment is known

    proof->ref = tom_envelope_id(id, TOM_WRITTEN(*out));
    proof->in_session = false;
    if (payload.has_sid) { // SES-11
        peer->handshake = (tom_handshake){
            .used = true, .sid = payload.sid, .expiry = seal.expiry, .ref = proof->ref, .offered_at = node->now};
        peer->handshake.noise = noise;
    }
    TOM_WIPE(noise);
    TOM_WIPE(plaintext);
}

// Writes a DATA under the session's next counter (SES-18). `data` gives the header.
void tom_write_data(tom_writer *out, tom_proof *proof, tom_session *session, tom_envelope data, tom_bytes content) {
    uint8_t id[TOM_ID_LEN];
    uint32_t n = session->next_n++;
    tom_data_keys keys = {&session->send_key, &session->ack_root, &session->peer->id, session->role, n};
    data.kind = TOM_DATA;
    data.sid = session->remote_sid;
    tom_data_seal(out, proof->secret, &keys, data, content);
    if (session->next_n % TOM_EPOCH_LEN == 0)
        tom_rekey(&session->send_key); // SES-45
    proof->ref = tom_envelope_id(id, TOM_WRITTEN(*out));
    proof->in_session = true;
    proof->sid = session->local_sid;
    proof->n = n;
}

// The entry for a new session: the peer's oldest spare one if it has three (SES-29), or else a free entry, or else
// the oldest session that is spare or a stranger's.
static tom_session *place_for_session(tom_node *node, const tom_contact *peer) {
    size_t count = 0;
    EACH(tom_session, session, sessions)
        count += session->peer == peer;
    tom_session *oldest = NULL;
    EACH(tom_session, session, sessions) {
        bool spare = !session->peer || session->peer->session != session;
        bool may_go = count >= PER_PEER ? session->peer == peer && spare : spare || !session->peer->is_friend;
        if (may_go && (!oldest || session->serial < oldest->serial))
            oldest = session;
    }
    return oldest;
}

// Splits a finished handshake into a session, and decides which session is used for sending.
static void establish(tom_node *node, tom_session *session, tom_contact *peer, const tom_noise *noise, uint8_t role,
                      const tom_payload *from_peer) {
    tom_end_session(session);
    session->peer = peer;
    session->role = role;
    session->remote_sid = from_peer->sid;
    session->peer_window = from_peer->wide_window ? WIDE_WINDOW : NARROW_WINDOW;
    session->serial = ++node->serial;
    session->began_at = node->now;
    tom_noise_split(noise, role, &session->send_key, &session->window.keys[0]);
    tom_ack_root(&session->ack_root, noise);

    const tom_session *used = peer->renewing ? NULL : peer->session;
    bool crossed = used && used->role != role && node->now - used->began_at <= 2 * TOM_MINUTE; // SES-30
    bool is_lower = tom_compare(&node->self.id.pk, &peer->id.pk) < 0;
    if (!crossed || is_lower == (role == TOM_INITIATOR)) // SES-46
        peer->session = session;
    peer->renewing = false;
}

// Accepts the session that a SEAL offers, if it may (SES-13, SES-40). `resp` gives the header and the reference.
void tom_answer_seal(tom_node *node, const tom_link *link, tom_contact *peer, tom_noise *noise,
                     const tom_payload *offer, const tom_envelope *resp) {
    if (!is_binding_id(offer->sid, noise, TOM_INITIATOR))
        return;
    const tom_session *used = peer->session;
    bool worn_out = used && TOM_MAX(used->next_n, used->window.top + 1) > MAX_N - WIDE_WINDOW;
    tom_content content;
    bool is_request = offer->content.len == 1 && // HRD-11
                      !tom_content_parse(&content, offer->content) && content.type == TOM_CONTENT_PAD;
    tom_session *session = place_for_session(node, peer);
    tom_payload own = {.has_sid = true};
    if (!session || (node->now < peer->next_resp_at && !worn_out && !is_request))
        return;
    if (!choose_sid(node, &own.sid, noise, TOM_RESPONDER))
        return;

    uint8_t payload[RESP_PAYLOAD_LEN], envelope[TOM_RESP_LEN];
    tom_writer out = TOM_WRITER(envelope);
    tom_payload_write(&TOM_WRITER(payload), TOM_RESP, &own);
    tom_envelope_write(&out, resp);
    node->config.draw(node->config.context, noise->e.b, TOM_KEY_LEN);
    if (!tom_noise_write_second(noise, &out, TOM_BYTES(payload)))
        return;
    establish(node, session, peer, noise, TOM_RESPONDER, offer);
    session->local_sid = own.sid;
    session->seal_ref = resp->ref;
    memcpy(session->resp, envelope, TOM_RESP_LEN); // SES-14
    peer->next_resp_at = node->now + TOM_MINUTE;
    tom_transmit(node, link, &(tom_frame){TOM_ENVELOPE, .body = TOM_BYTES(envelope)});
}

tom_drop tom_on_resp(tom_node *node, const tom_envelope *resp) {
    tom_expire_sessions(node); // an ACK earlier in the datagram may have ended the handshake (SES-39)
    tom_contact *peer = NULL;
    EACH(tom_contact, contact, contacts)
        if (contact->handshake.used && contact->handshake.ref == resp->ref)
            peer = contact;
    if (!peer)
        return TOM_RESP_UNKNOWN; // SES-15
    if (resp->sid != peer->handshake.sid || resp->expiry != peer->handshake.expiry)
        return TOM_RESP_MISMATCH;
    uint8_t plaintext[RESP_PAYLOAD_LEN];
    tom_payload payload;
    tom_noise noise = peer->handshake.noise; // SES-16
    tom_session *session = place_for_session(node, peer);
    tom_drop drop = tom_noise_read_second(&noise, &TOM_WRITER(plaintext), &node->self, resp->body);
    if (!drop)
        drop = tom_payload_parse(&payload, TOM_RESP, TOM_BYTES(plaintext));
    if (!drop && !is_binding_id(payload.sid, &peer->handshake.noise, TOM_RESPONDER))
        drop = TOM_BAD_RESP;
    if (!drop && !session)
        drop = TOM_CONTACTS_FULL;
    if (!drop) {
        establish(node, session, peer, &noise, TOM_INITIATOR, &payload);
        session->local_sid = resp->sid;
        TOM_WIPE(peer->handshake); // SES-17
        tom_emit(node, &(tom_output){TOM_SESSION, .peer = peer->id.pk});
    }
    TOM_WIPE(noise);
    return drop;
}

void tom_expire_sessions(tom_node *node) {
    EACH(tom_session, session, sessions) {
        if (session->peer && tom_due(node, session->began_at + 2 * TOM_LIFE)) // SES-28
            tom_end_session(session);
        for (tom_epoch *epoch = session->window.behind; epoch < session->window.behind + TOM_EPOCHS_BEHIND; epoch++)
            if (epoch->ends_at && tom_due(node, epoch->ends_at)) // SES-25
                TOM_WIPE(*epoch);
    }
    EACH(tom_contact, peer, contacts) {
        tom_handshake *handshake = &peer->handshake;
        if (!handshake->used)
            continue;
        bool abandoned = !tom_find_message(node, handshake->ref) && tom_due(node, handshake->offered_at + TOM_MINUTE);
        if (abandoned || tom_due(node, tom_end_of(node, handshake->expiry))) // SES-39, SES-11
            TOM_WIPE(*handshake);
    }
}
