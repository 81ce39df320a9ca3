// Decrypted contents: a message is handed over once, and acknowledged when the application has confirmed it.
// Spec: delivery, "Receiving".
#include "internal.h"

// DLV-19, ENV-16
void tom_acknowledge(tom_node *node, const tom_link *link, const tom_receipt *receipt) {
    uint8_t pair[TOM_PAIR_LEN];
    tom_writer out = TOM_WRITER(pair);
    tom_put_int(&out, receipt->ref, TOM_REF_LEN);
    tom_put(&out, receipt->secret, TOM_SECRET_LEN);
    tom_answer(node, link,
               &(tom_envelope){TOM_ACK, .hop = TOM_MAX_HOP, .expiry = receipt->expiry, .body = TOM_BYTES(pair)});
}

// Remembers an envelope whose content is safe (DLV-20, DLV-30), and sends its first ACK (CNT-4, DLV-21).
static void complete(tom_node *node, const tom_key *sender, tom_delivered entry, const tom_receipt *receipt) {
    entry.ref = receipt->ref;
    entry.acknowledged = receipt->asks_ack;
    node->delivered[node->next_delivered] = entry;
    node->next_delivered = (node->next_delivered + 1) % TOM_DELIVERED;
    if (!receipt->asks_ack)
        return;
    const tom_link *in_link = tom_find_link(node, receipt->link);
    const tom_link *direct = tom_direct_link(node, sender);
    tom_acknowledge(node, in_link, receipt);
    if (direct != in_link)
        tom_acknowledge(node, direct, receipt);
}

tom_unconfirmed *tom_free_inbox_entry(tom_node *node) {
    EACH(tom_unconfirmed, entry, inbox)
        if (entry->envelopes == 0)
            return entry;
    return NULL;
}

static tom_unconfirmed *find_unconfirmed(tom_node *node, const tom_key *sender, uint64_t id) {
    EACH(tom_unconfirmed, entry, inbox)
        if (entry->envelopes > 0 && entry->id == id && tom_compare(&entry->sender, sender) == 0)
            return entry;
    return NULL;
}

// Whether the message of this envelope is not yet safe. If so, its ACK will take the link of this copy (DLV-21).
bool tom_still_unconfirmed(tom_node *node, const tom_link *link, uint64_t ref) {
    EACH(tom_unconfirmed, entry, inbox) {
        for (size_t i = 0; i < entry->envelopes; i++) {
            if (entry->receipts[i].ref == ref) {
                entry->receipts[i].link = link->info.id;
                return true;
            }
        }
    }
    return false;
}

static bool was_delivered(tom_node *node, uint64_t sender, uint64_t id) {
    EACH(tom_delivered, entry, delivered)
        if (entry->id == id && entry->has_id && entry->sender == sender)
            return true;
    return false;
}

// DLV-17. The caller has checked that the inbox has room.
static tom_drop on_bytes(tom_node *node, const tom_identity *sender, tom_receipt *receipt, const tom_content *content,
                         bool in_session) {
    uint64_t id = content->has_orig ? content->orig : receipt->ref; // CNT-6
    tom_unconfirmed *entry = find_unconfirmed(node, &sender->pk, id);
    if (entry && entry->envelopes == TOM_ENVELOPES_PER_MESSAGE) {
        receipt->asks_ack = false; // DLV-26
        return TOM_RATE_LIMITED;
    }
    if (entry) {
        entry->receipts[entry->envelopes++] = *receipt;
        return TOM_ALREADY_DELIVERED;
    }
    if (was_delivered(node, sender->handle, id)) {
        complete(node, &sender->pk, (tom_delivered){sender->handle, id, .has_id = true}, receipt); // DLV-39
        return TOM_ALREADY_DELIVERED;
    }
    *tom_free_inbox_entry(node) = (tom_unconfirmed){1, sender->pk, sender->handle, id, {*receipt}};
    tom_output deliver = {TOM_DELIVER, .peer = sender->pk, .id = id, .in_session = in_session, .bytes = content->body};
    deliver.direct = tom_compare(&tom_find_link(node, receipt->link)->info.peer, &sender->pk) == 0;
    tom_emit(node, &deliver);
    return TOM_USED;
}

// Sets `asks_ack` in the receipt if the envelope is acknowledged, now or later.
tom_drop tom_on_content(tom_node *node, tom_contact *sender, tom_receipt *receipt, tom_bytes bytes, bool in_session) {
    tom_content content;
    tom_drop drop = tom_content_parse(&content, bytes);
    if (drop)
        return drop;
    receipt->asks_ack = content.asks_ack;
    if (content.type == TOM_CONTENT_BYTES)
        return on_bytes(node, &sender->id, receipt, &content, in_session);
    complete(node, &sender->id.pk, (tom_delivered){.sender = sender->id.handle}, receipt);
    if (content.type == TOM_CONTENT_CANDIDATES && in_session) // RTE-31
        tom_on_candidates(node, sender, content.body);
    if (content.type == TOM_CONTENT_READ)
        for (size_t at = 0; at < content.body.len; at += TOM_REF_LEN)
            tom_on_read(node, sender, tom_load(content.body.at + at, TOM_REF_LEN));
    return TOM_USED;
}

// DLV-15
bool tom_node_confirm(tom_node *node, uint64_t now, const tom_key *sender, uint64_t id) {
    tom_advance(node, now);
    tom_unconfirmed *entry = find_unconfirmed(node, sender, id);
    if (!entry || !tom_has_room(node))
        return false;
    for (size_t i = 0; i < entry->envelopes; i++)
        complete(node, sender, (tom_delivered){entry->handle, id, .has_id = true}, &entry->receipts[i]);
    TOM_WIPE(*entry);
    return true;
}
