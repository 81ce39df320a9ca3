// The table of contacts: the identities that this node exchanges messages with. Spec: memory, "Tables".
#include "internal.h"

tom_contact *tom_find_contact(tom_node *node, const tom_key *pk) {
    EACH(tom_contact, contact, contacts)
        if (contact->last_use && tom_compare(&contact->id.pk, pk) == 0)
            return contact;
    return NULL;
}

static bool has_messages(tom_node *node, const tom_contact *contact) {
    EACH(tom_message, message, outbox)
        if (message->peer == contact)
            return true;
    return false;
}

// A free entry, or else the one that was used longest ago and has nothing under way.
static tom_contact *least_needed(tom_node *node, bool is_friend) {
    tom_contact *oldest = NULL;
    EACH(tom_contact, contact, contacts)
        if (contact->is_friend == is_friend && (!oldest || contact->last_use < oldest->last_use) &&
            !has_messages(node, contact))
            oldest = contact;
    return oldest;
}

// Finds or creates a contact. Only for a message that this node sends may it replace a friend.
tom_contact *tom_use_contact(tom_node *node, const tom_identity *id, bool to_send) {
    tom_contact *contact = tom_find_contact(node, &id->pk);
    if (!contact) {
        contact = least_needed(node, false);
        if (!contact && to_send)
            contact = least_needed(node, true);
        if (!contact)
            return NULL;
        EACH(tom_session, session, sessions)
            if (session->peer == contact)
                tom_end_session(session);
        TOM_WIPE(*contact);
        contact->id = *id;
    }
    contact->last_use = ++node->serial;
    return contact;
}
