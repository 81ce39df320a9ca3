// The table of links: they come up, exchange HELLO, block and go down. Spec: link.
#include "internal.h"

tom_link *tom_find_link(tom_node *node, uint32_t id) {
    EACH(tom_link, link, links)
        if (link->serial && link->info.id == id)
            return link;
    return NULL;
}

// Of several links to a peer, the one that the lower key dialled, and among those the newest (RTE-29, IDN-6).
tom_link *tom_direct_link(tom_node *node, const tom_key *peer) {
    bool is_lower = tom_compare(&node->self.id.pk, peer) < 0;
    tom_link *best = NULL;
    EACH(tom_link, link, links) {
        if (!link->serial || tom_compare(&link->info.peer, peer) != 0)
            continue;
        if (!best ||
            (link->info.dialled == best->info.dialled ? link->serial > best->serial : link->info.dialled == is_lower))
            best = link;
    }
    return best;
}

static void remove_link(tom_node *node, tom_link *link) {
    EACH(tom_contact, peer, contacts) {
        TOM_WIPE(*tom_route_over(node, peer, link)); // RTE-25
        peer->next_probe_at = 0;                     // RTE-53
    }
    tom_discard_transmits(node, link->info.id);
    TOM_WIPE(*link);
    tom_on_links_changed(node);
}

void tom_close_link(tom_node *node, tom_link *link) {
    tom_emit(node, &(tom_output){TOM_CLOSE, .link = link->info.id});
    remove_link(node, link);
}

// LNK-8
static void greet(tom_node *node, const tom_link *link) {
    tom_frame hello = {TOM_HELLO, .version = 1, .profile = TOM_LEAF, .max_frame = TOM_MAX_FRAME};
    hello.has_time = node->has_time;
    hello.unix_time = tom_unix_time(node);
    tom_transmit(node, link, &hello);
}

// LNK-31
static void report_observed(tom_node *node, const tom_link *link) {
    uint8_t list[TOM_MAX_LIST_LEN];
    tom_writer out = TOM_WRITER(list);
    tom_candidates_write(&out, &(tom_candidates){1, {link->info.observed}});
    tom_transmit(node, link, &(tom_frame){TOM_CANDIDATES, .body = TOM_WRITTEN(out)});
}

bool tom_node_link_up(tom_node *node, uint64_t now, const tom_link_info *info) {
    tom_advance(node, now);
    tom_link *link = NULL;
    EACH(tom_link, entry, links)
        if (!entry->serial)
            link = entry;
    if (!link || tom_find_link(node, info->id) || !tom_has_room(node))
        return false;
    *link = (tom_link){.serial = ++node->serial, .info = *info, .forwards = true}; // LNK-9
    greet(node, link);
    if (info->observed.kind)
        report_observed(node, link);

    const tom_link *kept = tom_direct_link(node, &info->peer);
    EACH(tom_link, other, links)
        if (other != kept && other->info.dialled && tom_compare(&other->info.peer, &info->peer) == 0)
            tom_close_link(node, other); // RTE-29
    tom_contact *peer = tom_find_contact(node, &info->peer);
    if (peer) {
        peer->dialling = false;
        peer->dial_backoff = 0;
        peer->next_probe_at = 0;      // the pause of RTE-53 is for a destination that nobody knows
        tom_on_new_route(node, peer); // RTE-32
    }
    tom_on_links_changed(node);
    return true;
}

void tom_node_link_down(tom_node *node, uint64_t now, uint32_t id) {
    tom_advance(node, now);
    tom_link *link = tom_find_link(node, id);
    if (link)
        remove_link(node, link);
}

void tom_node_link_blocked(tom_node *node, uint64_t now, uint32_t id, bool blocked) {
    tom_advance(node, now);
    tom_link *link = tom_find_link(node, id);
    if (link)
        link->blocked = blocked;
}

// Every neighbour takes a leaf's longest frame, whatever `max_frame` it announces (LNK-11).
void tom_on_hello(tom_node *node, tom_link *link, const tom_frame *hello) {
    link->forwards = hello->profile == TOM_RELAY || hello->profile == TOM_FULL;
    if (hello->has_time)
        tom_clock_report(node, link, hello->unix_time);
    tom_on_links_changed(node);
}
