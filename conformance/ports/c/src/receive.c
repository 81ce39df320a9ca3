// A SEAL or DATA arrives: it is checked, decrypted and receipted, or answered as a duplicate. Spec: session, delivery.
#include "internal.h"

// SES-9, MEM-3: two key agreements each, so 8 a second from one link, and twice as many from all.
enum { SEAL_INTERVAL = 125, SEAL_BURST = 128, NO_KEY_BURST = 8 };

static void send_taken(tom_node *node, const tom_link *link, uint64_t ref) {
    uint8_t bytes[TOM_REF_LEN];
    tom_put_int(&TOM_WRITER(bytes), ref, TOM_REF_LEN);
    tom_transmit(node, link, &(tom_frame){TOM_TAKEN, .body = TOM_BYTES(bytes)});
}

// Answers with a NACK, and returns `drop`. NO_KEY has a limit (SES-31); FULL has none (RTE-41).
static tom_drop refuse(tom_node *node, tom_link *link, const tom_receipt *receipt, uint8_t code, tom_drop drop) {
    tom_envelope nack = {TOM_NACK, .hop = TOM_MAX_HOP, .expiry = receipt->expiry, .ref = receipt->ref, .code = code};
    if (code == TOM_NACK_FULL || tom_spend(&link->no_keys, node->now, TOM_SECOND, NO_KEY_BURST))
        tom_answer(node, link, &nack);
    return drop;
}

static tom_drop on_seal_again(tom_node *node, const tom_link *link, const tom_opened *opened, tom_receipt *receipt) {
    memcpy(receipt->secret, opened->secret, TOM_SECRET_LEN);
    if (!tom_still_unconfirmed(node, link, receipt->ref) && opened->acknowledged) // DLV-39, DLV-40
        tom_acknowledge(node, link, receipt);
    send_taken(node, link, receipt->ref);
    return TOM_ALREADY_OPENED;
}

// Steps 5 to 8 of SES-6, for a SEAL that has authenticated. `opened` is a free entry.
static tom_drop use_seal(tom_node *node, tom_link *link, tom_receipt *receipt, tom_opened *opened, tom_noise *noise,
                         const tom_identity *sender, tom_bytes plaintext) {
    tom_contact *peer = tom_use_contact(node, sender, false);
    if (!peer)
        return TOM_CONTACTS_FULL;
    tom_seal_secret(receipt->secret, noise);
    tom_payload payload;
    tom_drop drop = tom_payload_parse(&payload, TOM_SEAL, plaintext);
    tom_envelope resp = {TOM_RESP, .hop = TOM_MAX_HOP, .expiry = receipt->expiry, .ref = receipt->ref};
    resp.sid = payload.sid;
    if (!drop && payload.has_sid && !tom_session_from(node, receipt->ref)) // SES-14
        tom_answer_seal(node, link, peer, noise, &payload, &resp);

    size_t from_sender = 0;
    EACH(tom_opened, other, opened)
        from_sender += other->kept_until && other->sender == sender->handle;
    if (from_sender >= TOM_OPENED / 4) // SES-37
        return refuse(node, link, receipt, TOM_NACK_FULL, TOM_OPENED_FULL);
    if (!drop)
        drop = tom_on_content(node, peer, receipt, payload.content, false);
    *opened = (tom_opened){.sender = sender->handle, .ref = receipt->ref, .acknowledged = receipt->asks_ack}; // CNT-3
    memcpy(opened->secret, receipt->secret, TOM_SECRET_LEN);
    opened->kept_until = node->has_time ? tom_end_of(node, receipt->expiry) // SES-7
                                        : node->now + TOM_LIFE + node->config.skew_s * TOM_SECOND;
    return drop;
}

// SES-6
static tom_drop on_seal(tom_node *node, tom_link *link, const tom_envelope *seal, tom_receipt *receipt,
                        tom_writer *plaintext) {
    tom_session *answered = tom_session_from(node, receipt->ref);
    if (answered)
        answered->resp_due = true; // SES-41, also for a SEAL that was over its sender's quota
    tom_opened *free_entry = NULL;
    EACH(tom_opened, opened, opened) {
        if (!opened->kept_until)
            free_entry = opened;
        else if (opened->ref == receipt->ref)
            return on_seal_again(node, link, opened, receipt);
    }
    if (!tom_free_inbox_entry(node))
        return refuse(node, link, receipt, TOM_NACK_FULL, TOM_INBOX_FULL);
    if (!free_entry)
        return refuse(node, link, receipt, TOM_NACK_FULL, TOM_OPENED_FULL); // SES-8
    if (!tom_spend(&link->seals, node->now, SEAL_INTERVAL, SEAL_BURST) ||
        !tom_spend(&node->seals, node->now, SEAL_INTERVAL / 2, SEAL_BURST * 2))
        return TOM_SEAL_BUDGET;
    if (seal->kid != 0)
        return refuse(node, link, receipt, TOM_NACK_NO_KEY, TOM_UNKNOWN_KID); // ENV-10
    tom_noise noise;
    tom_identity sender;
    tom_drop drop = tom_seal_open(&noise, plaintext, &sender, &node->self, seal);
    if (!drop)
        drop = use_seal(node, link, receipt, free_entry, &noise, &sender, TOM_WRITTEN(*plaintext));
    TOM_WIPE(noise); // SES-17
    return drop;
}

// A DATA whose counter is spent, and whose commitment, if it has one, verifies (DLV-18).
static tom_drop on_replay(tom_node *node, tom_link *link, const tom_envelope *data, const tom_contact *sender,
                          const tom_receipt *receipt) {
    if (!tom_still_unconfirmed(node, link, receipt->ref)) {
        const tom_delivered *known = NULL;
        EACH(tom_delivered, entry, delivered)
            if (entry->ref == receipt->ref && entry->sender == sender->id.handle)
                known = entry;
        if (!known)
            return data->has_commit ? refuse(node, link, receipt, TOM_NACK_NO_KEY, TOM_REPLAY) : TOM_REPLAY; // DLV-38
        if (known->acknowledged && data->has_commit)
            tom_acknowledge(node, link, receipt);
    }
    send_taken(node, link, receipt->ref);
    return TOM_REPLAY;
}

// SES-26
static tom_drop on_data(tom_node *node, tom_link *link, const tom_envelope *data, tom_receipt *receipt,
                        tom_writer *plaintext) {
    tom_session *session = tom_find_session(node, data->sid);
    if (!session)
        return refuse(node, link, receipt, TOM_NACK_NO_KEY, TOM_UNKNOWN_SESSION); // SES-31
    uint32_t n = tom_rebuild_counter(session->window.top, data->n16);
    tom_data_keys keys = {NULL, &session->ack_root, &node->self.id, !session->role, n};
    tom_drop drop = tom_window_key(&session->window, n, &keys.key);
    if (drop == TOM_TOO_OLD || drop == TOM_TOO_FAR_AHEAD)
        return refuse(node, link, receipt, TOM_NACK_NO_KEY, drop); // SES-36
    tom_data_secret(receipt->secret, &keys, data->body);
    bool commit_differs = data->has_commit && data->commit != tom_commit(data->expiry, data->dst, receipt->secret);
    if (drop == TOM_REPLAY && commit_differs)
        return refuse(node, link, receipt, TOM_NACK_NO_KEY, TOM_UNKNOWN_SESSION); // SES-42
    if (drop == TOM_REPLAY)
        return on_replay(node, link, data, session->peer, receipt);
    if (!tom_free_inbox_entry(node))
        return refuse(node, link, receipt, TOM_NACK_FULL, TOM_INBOX_FULL);
    if (!tom_data_decrypt(plaintext, &keys, data))
        return refuse(node, link, receipt, TOM_NACK_NO_KEY, TOM_BAD_TAG); // HRD-4
    if (commit_differs)
        return TOM_BAD_COMMIT; // ENV-20

    tom_window_accept(&session->window, n, node->now);
    if (!session->confirmed && session->role == TOM_RESPONDER)
        tom_emit(node, &(tom_output){TOM_SESSION, .peer = session->peer->id.pk});
    session->confirmed = true;
    session->peer->last_use = ++node->serial;
    return tom_on_content(node, session->peer, receipt, TOM_WRITTEN(*plaintext), true);
}

tom_drop tom_on_addressed(tom_node *node, tom_link *link, const tom_envelope *envelope, tom_bytes bytes) {
    if (envelope->dst != node->self.id.handle) // RTE-8. For another handle, there is no allowance for skew (ENV-26).
        return node->has_time && tom_unix_time(node) > envelope->expiry ? TOM_EXPIRED : TOM_NO_ROUTE;
    if (bytes.len > TOM_MAX_ENVELOPE)
        return TOM_TOO_BIG;
    uint8_t plaintext[TOM_MAX_ENVELOPE], id[TOM_ID_LEN];
    tom_receipt receipt = {.ref = tom_envelope_id(id, bytes), .expiry = envelope->expiry, .link = link->info.id};
    tom_drop drop = envelope->kind == TOM_SEAL ? on_seal(node, link, envelope, &receipt, &TOM_WRITER(plaintext))
                                               : on_data(node, link, envelope, &receipt, &TOM_WRITER(plaintext));
    if (!drop || drop == TOM_ALREADY_DELIVERED) // LNK-17
        send_taken(node, link, receipt.ref);
    TOM_WIPE(plaintext);
    TOM_WIPE(receipt);
    return drop;
}
