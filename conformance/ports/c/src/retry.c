// When each copy of a message leaves. Spec: delivery, "Retry schedule".
//
//   READY ─► a link is chosen ─► QUEUED ─► the link is not blocked ─► IN_FLIGHT ─► the wait ends ─► READY
//     └─► AWAITS_PROBE or AWAITS_LINK ─► READY
#include "internal.h"

enum { TAKEN_WAIT = 300, PROOF_WAIT = 700, LAST_ATTEMPT = 15, MAX_DOUBLINGS = 16 };

// The link of the newest copy, if it is still up.
tom_link *tom_out_link(tom_node *node, const tom_message *message) {
    EACH(tom_link, link, links)
        if (link->serial && link->serial == message->link)
            return link;
    return NULL;
}

void tom_measure(tom_round_trip *round_trip, uint64_t sample) {
    round_trip->ms = round_trip->measured ? (3 * (uint64_t)round_trip->ms + sample) / 4 : sample;
    round_trip->measured = true;
}

// DLV-8, DLV-9, DLV-31
static void start_wait(tom_node *node, tom_message *message, uint64_t shortest, tom_round_trip round_trip) {
    uint64_t wait = TOM_MAX(shortest, 3 * (uint64_t)round_trip.ms) << message->doublings;
    message->due_at = node->now + TOM_MIN(wait, TOM_HOUR);
}

void tom_on_taken(tom_node *node, tom_message *message, tom_link *link) {
    if (message->taken || message->phase != TOM_IN_FLIGHT)
        return;
    message->taken = true;
    tom_measure(&link->round_trip, node->now - message->left_at);
    start_wait(node, message, PROOF_WAIT, tom_route_over(node, message->peer, link)->round_trip);
}

// Brings the next copy forward, but to no sooner than a second after the last one (DLV-13, DLV-28, DLV-43).
void tom_hurry(tom_node *node, tom_message *message) {
    uint64_t soonest = message->copies > 0 ? TOM_MAX(node->now, message->left_at + TOM_SECOND) : node->now;
    if (message->phase == TOM_IN_FLIGHT) {
        message->hurry_at = TOM_MIN(message->hurry_at, soonest);
    } else if (message->phase == TOM_AWAITS_LINK || message->phase == TOM_AWAITS_PROBE) {
        message->due_at = message->phase == TOM_AWAITS_LINK ? soonest : node->now;
        message->may_probe = message->phase == TOM_AWAITS_LINK;
        message->doubles = false; // DLV-32
        message->phase = TOM_READY;
    }
}

// DLV-12
void tom_on_new_route(tom_node *node, const tom_contact *peer) {
    EACH(tom_message, message, outbox)
        if (message->peer == peer)
            tom_hurry(node, message);
}

static void on_copy_lost(tom_node *node, tom_message *message) {
    if (message->copies == 1)
        message->hurry_at = node->now; // the exception of DLV-13
    tom_hurry(node, message);
}

// DLV-11, DLV-28, DLV-42
void tom_on_links_changed(tom_node *node) {
    EACH(tom_message, message, outbox) {
        const tom_link *link = tom_out_link(node, message);
        bool leads_on = link && (link->forwards || tom_compare(&link->info.peer, &message->peer->id.pk) == 0);
        if (message->phase == TOM_QUEUED && !leads_on) {
            message->phase = TOM_READY;
            message->due_at = node->now;
        } else if (message->phase == TOM_IN_FLIGHT && !link) {
            on_copy_lost(node, message);
        } else if (message->phase == TOM_AWAITS_LINK || (message->phase == TOM_IN_FLIGHT && !leads_on)) {
            tom_hurry(node, message);
        }
    }
}

void tom_node_not_sent(tom_node *node, uint64_t now, uint32_t ticket) {
    tom_advance(node, now);
    EACH(tom_message, message, outbox)
        if (message->phase == TOM_IN_FLIGHT && message->ticket == ticket && !message->taken)
            on_copy_lost(node, message); // DLV-11
}

// QUEUED ─► IN_FLIGHT
static void leave(tom_node *node, tom_message *message, const tom_link *link) {
    message->envelope[TOM_PATH_OFFSET] = message->attempt << 4 | TOM_MAX_HOP; // DLV-7
    tom_frame frame = {TOM_ENVELOPE, .body = {message->envelope, message->envelope_len}};
    message->ticket = tom_transmit(node, link, &frame);
    message->phase = TOM_IN_FLIGHT;
    message->left_at = node->now;
    message->copies++;
    if (message->proof.state == TOM_IS_PENDING)
        tom_set_state(node, &message->proof, TOM_IS_SENT);
}

// READY ─► QUEUED, or one of the two waits
static void choose(tom_node *node, tom_message *message) {
    const tom_link *previous = message->attempt > 0 ? tom_out_link(node, message) : NULL;
    const tom_link *link = tom_choose_link(node, message->peer, message->attempt, previous, message->may_probe);
    if (!link) {
        message->phase = message->may_probe && message->peer->probing ? TOM_AWAITS_PROBE : TOM_AWAITS_LINK;
        message->due_at = TOM_NEVER;
        return;
    }
    if (message->doubles)
        message->doublings = TOM_MIN(message->doublings + 1, MAX_DOUBLINGS);
    message->undoubled = message->doubles || message->copies == 0 ? 0 : message->undoubled + 1;
    message->doubles = false;
    message->phase = TOM_QUEUED;
    message->link = link->serial;
    message->taken = false;
    message->hurry_at = TOM_NEVER;
    start_wait(node, message, TAKEN_WAIT, link->round_trip);
    if (!link->blocked)
        leave(node, message, link);
}

// DLV-29: the link is still blocked when the first wait ends.
static void move_queued(tom_node *node, tom_message *message, const tom_link *blocked) {
    const tom_link *link = tom_choose_link(node, message->peer, TOM_MAX(message->attempt, 2), blocked, false);
    message->due_at = node->now + TAKEN_WAIT;
    if (link && !link->blocked) {
        message->link = link->serial;
        start_wait(node, message, TAKEN_WAIT, link->round_trip);
        leave(node, message, link);
    }
}

// IN_FLIGHT ─► READY
static void retry(tom_node *node, tom_message *message) {
    const tom_link *link = tom_out_link(node, message);
    if (link)
        tom_route_failed(node, message->peer, link, message->taken); // RTE-22
    if (message->attempt == LAST_ATTEMPT) {
        tom_seal_message(node, message); // DLV-10
        return;
    }
    message->attempt++;
    message->phase = TOM_READY;
    message->may_probe = true;
    message->doubles = message->due_at <= node->now; // DLV-32, DLV-33
    message->due_at = node->now;
}

static uint64_t next_step_at(tom_node *node, const tom_message *message) {
    if (message->phase == TOM_HELD)
        return TOM_NEVER;
    if (message->phase == TOM_QUEUED && !tom_out_link(node, message)->blocked)
        return message->traffic_class == TOM_BULK ? node->now : 0; // RTE-38
    if (message->phase == TOM_AWAITS_PROBE && !message->peer->probing)
        return node->now;
    return message->phase == TOM_IN_FLIGHT ? TOM_MIN(message->due_at, message->hurry_at) : message->due_at;
}

// Takes one step for the message that became due first. Returns false if none is due.
bool tom_serve_outbox(tom_node *node) {
    tom_message *first = NULL;
    uint64_t first_at = TOM_NEVER;
    EACH(tom_message, message, outbox) {
        uint64_t at = next_step_at(node, message);
        if (tom_due(node, at) && (!first || at < first_at || (at == first_at && message->serial < first->serial))) {
            first = message;
            first_at = at;
        }
    }
    if (!first)
        return false;
    const tom_link *link = tom_out_link(node, first);
    if (first->phase == TOM_IN_FLIGHT) {
        retry(node, first);
    } else if (first->phase == TOM_QUEUED && link->blocked) {
        move_queued(node, first, link);
    } else if (first->phase == TOM_QUEUED) {
        leave(node, first, link);
    } else {
        first->may_probe &= first->phase != TOM_AWAITS_PROBE;
        choose(node, first);
    }
    return true;
}
