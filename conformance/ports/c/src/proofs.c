// What comes back for this node's messages, and the states that it leads to. Spec: delivery, "States".
#include "internal.h"

// A state belongs to the message, so the proofs of its earlier envelopes get it too.
void tom_set_state(tom_node *node, tom_proof *proof, tom_state state) {
    tom_output output = {TOM_STATE, .state = state};
    memcpy(output.message, proof->message, TOM_ID_LEN);
    if (proof->visible)
        tom_emit(node, &output);
    proof->state = state;
    EACH(tom_proof, other, proofs)
        if (other->kept_until && memcmp(other->message, proof->message, TOM_ID_LEN) == 0)
            other->state = state;
}

// Keeps the proof of the current envelope, in place of the oldest (DLV-4).
void tom_keep_proof(tom_node *node, const tom_message *message) {
    tom_proof *proof = &node->proofs[node->next_proof];
    node->next_proof = (node->next_proof + 1) % TOM_PROOFS;
    *proof = message->proof;
    proof->kept_until = message->ends_at + TOM_LIFE;
}

// DLV-3, DLV-5
static void settle(tom_node *node, tom_message *message, tom_state state) {
    tom_set_state(node, &message->proof, state);
    if (message->phase != TOM_HELD)
        tom_keep_proof(node, message);
    TOM_WIPE(*message);
}

void tom_expire_messages(tom_node *node) {
    EACH(tom_message, message, outbox)
        if (message->peer && tom_due(node, message->ends_at))
            settle(node, message, TOM_IS_EXPIRED);
    EACH(tom_proof, proof, proofs)
        if (proof->kept_until && tom_due(node, proof->kept_until))
            TOM_WIPE(*proof);
}

// The proof of an envelope that this node has sent, current or not.
static tom_proof *find_proof(tom_node *node, uint64_t ref) {
    tom_message *message = tom_find_message(node, ref);
    if (message)
        return &message->proof;
    EACH(tom_proof, proof, proofs)
        if (proof->kept_until && proof->ref == ref)
            return proof;
    return NULL;
}

// One pair of an ACK: the only thing that makes a message Delivered (DLV-1).
tom_drop tom_on_proof(tom_node *node, tom_link *link, uint64_t ref, const uint8_t secret[TOM_SECRET_LEN]) {
    tom_proof *proof = find_proof(node, ref);
    if (!proof)
        return TOM_ACK_UNKNOWN; // RTE-12
    if (sodium_memcmp(proof->secret, secret, TOM_SECRET_LEN) != 0)
        return TOM_BAD_PROOF; // ENV-21, CON-8
    if (proof->state == TOM_IS_DELIVERED || proof->state == TOM_IS_READ)
        return TOM_ACK_REPEAT;
    tom_session *session = proof->in_session ? tom_find_session(node, proof->sid) : NULL;
    if (session && proof->n < session->next_n)
        session->proven_n = TOM_MAX(session->proven_n, proof->n + 1); // SES-21
    tom_contact *peer = tom_find_contact(node, &proof->recipient);
    if (peer)
        tom_route_proven(node, peer, link);

    tom_message *message = NULL;
    EACH(tom_message, entry, outbox)
        if (entry->peer && memcmp(entry->proof.message, proof->message, TOM_ID_LEN) == 0)
            message = entry;
    tom_state state = proof->read ? TOM_IS_READ : TOM_IS_DELIVERED;
    if (message && message->copies == 1) // an ACK does not say which of several copies it answers
        tom_measure(&tom_route_over(node, peer, link)->round_trip, node->now - message->left_at);
    if (message)
        settle(node, message, state);
    else
        tom_set_state(node, proof, state);
    if (peer && tom_compare(&link->info.peer, &peer->id.pk) != 0)
        tom_introduce(node, peer);
    return TOM_USED;
}

static void note_read(tom_node *node, tom_proof *proof, const tom_contact *sender, uint64_t id) {
    if (tom_load(proof->message, TOM_REF_LEN) != id || tom_compare(&proof->recipient, &sender->id.pk) != 0) // CNT-8
        return;
    proof->read = true; // without an ACK, this is kept until one arrives
    if (proof->state == TOM_IS_DELIVERED)
        tom_set_state(node, proof, TOM_IS_READ);
}

void tom_on_read(tom_node *node, const tom_contact *sender, uint64_t id) {
    EACH(tom_message, message, outbox)
        note_read(node, &message->proof, sender, id);
    EACH(tom_proof, proof, proofs)
        note_read(node, proof, sender, id);
}

// One reference of a TAKEN or PASSED (LNK-21).
tom_drop tom_on_receipt(tom_node *node, tom_link *link, uint8_t type, uint64_t ref) {
    tom_message *message = tom_find_message(node, ref);
    if (!message)
        return type == TOM_TAKEN || find_proof(node, ref) ? TOM_USED : TOM_RECEIPT_UNKNOWN;
    if (tom_out_link(node, message) != link)
        return TOM_RECEIPT_UNKNOWN;
    tom_state state = type == TOM_TAKEN ? TOM_IS_RELAYED : TOM_IS_PASSED;
    bool from_recipient = tom_compare(&link->info.peer, &message->peer->id.pk) == 0;
    if (state > message->proof.state && !(type == TOM_TAKEN && from_recipient))
        tom_set_state(node, &message->proof, state);
    if (type == TOM_TAKEN)
        tom_on_taken(node, message, link);
    return TOM_USED;
}

// RTE-36, RTE-37
tom_drop tom_on_nack(tom_node *node, tom_link *link, const tom_envelope *nack) {
    tom_message *message = tom_find_message(node, nack->ref);
    if (!message || tom_out_link(node, message) != link)
        return find_proof(node, nack->ref) ? TOM_BAD_NACK : TOM_NACK_UNKNOWN;
    if (nack->code == TOM_NACK_NO_KEY)
        return tom_on_no_key(node, message);
    tom_route_failed(node, message->peer, link, nack->code != TOM_NACK_NO_ROUTE);
    size_t other_relays = 0;
    EACH(tom_link, other, links)
        other_relays += other != link && other->forwards;
    if (nack->code == TOM_NACK_FULL && !message->proof.in_session && tom_fits_session(node, message->peer))
        tom_seal_message(node, message);
    else if (message->undoubled < other_relays) // RTE-57
        tom_hurry(node, message);
    return TOM_USED;
}
