// The first hop of this node's messages: ranks, reachability probes and the walk. Spec: routing.
#include "internal.h"

enum { FAILED_RANK = 128, ANSWER_RANK = 224, RANK_PER_HOP = 32, PROVEN_RANK = 1024, PROOF_BONUS = 256 }; // RTE-40
enum { MAX_RANK = 8192, ROUTES_PER_PEER = 4, PROBE_TTL = 2, PROBE_WAIT = 400 };

tom_route *tom_route_over(tom_node *node, tom_contact *peer, const tom_link *link) {
    return &peer->routes[link - node->links];
}

// RTE-58
static bool ranks_higher(const tom_route *a, const tom_route *b) {
    if (a->proven != b->proven)
        return a->proven;
    return a->rank != b->rank ? a->rank > b->rank : a->learned > b->learned;
}

// The route for an answer or a proof. A new one may take the place of the worst (RTE-59).
static tom_route *learn(tom_node *node, tom_contact *peer, const tom_link *link) {
    tom_route *route = tom_route_over(node, peer, link);
    route->refreshed = ++node->serial;
    if (route->rank > 0)
        return route;
    tom_route *worst = NULL;
    size_t count = 0;
    for (tom_route *other = peer->routes; other < peer->routes + TOM_LINKS; other++) {
        if (other->rank == 0)
            continue;
        count++;
        bool tied = worst && other->proven == worst->proven && other->rank == worst->rank;
        if (!worst || (tied ? other->refreshed < worst->refreshed : ranks_higher(worst, other)))
            worst = other;
    }
    if (count == ROUTES_PER_PEER)
        *worst = (tom_route){.awaited = worst->awaited};
    route->learned = route->refreshed;
    return route;
}

// RTE-21, RTE-23
void tom_route_proven(tom_node *node, tom_contact *peer, const tom_link *link) {
    tom_route *route = learn(node, peer, link);
    route->rank = route->rank == 0 ? PROVEN_RANK : TOM_MIN(TOM_MAX(route->rank, PROVEN_RANK) + PROOF_BONUS, MAX_RANK);
    route->proven = true;
}

// RTE-22, RTE-55, RTE-56
void tom_route_failed(tom_node *node, tom_contact *peer, const tom_link *link, bool was_taken) {
    tom_route *route = tom_route_over(node, peer, link);
    if (route->rank > 0)
        route->rank = was_taken ? TOM_MAX(1, TOM_MIN(route->rank / 2, FAILED_RANK)) : 1;
    route->proven = false;
}

// Starts a probe or joins the one under way (RTE-15, RTE-19). Returns whether there are answers to wait for.
static bool probe(tom_node *node, tom_contact *peer) {
    if (peer->probing || node->now < peer->next_probe_at) // RTE-53
        return peer->probing;
    EACH(tom_link, link, links) {
        bool asked = link->forwards && !link->blocked && // RTE-52
                     tom_spend(&link->probes_sent, node->now, TOM_MINUTE / TOM_PER_MINUTE, TOM_PER_MINUTE);
        tom_route_over(node, peer, link)->awaited = asked;
        if (!asked)
            continue;
        if (!peer->probing)
            peer->probe_nonce = tom_draw_u32(node);
        peer->probing = true;
        tom_frame ask = {TOM_REACH_ASK, .handle = peer->id.handle, .nonce = peer->probe_nonce, .hops = PROBE_TTL};
        tom_transmit(node, link, &ask);
    }
    peer->probe_ends_at = node->now + PROBE_WAIT;
    return peer->probing;
}

static void end_probe(tom_node *node, tom_contact *peer) {
    bool found = tom_direct_link(node, &peer->id.pk) != NULL;
    for (const tom_route *route = peer->routes; route < peer->routes + TOM_LINKS; route++)
        found |= route->rank > 0;                                  // also one that has failed since
    peer->next_probe_at = found ? 0 : node->now + 30 * TOM_SECOND; // RTE-53
    peer->probing = false;
}

void tom_expire_probes(tom_node *node) {
    EACH(tom_contact, peer, contacts)
        if (peer->probing && tom_due(node, peer->probe_ends_at))
            end_probe(node, peer);
}

// LNK-25
tom_drop tom_on_reach_answer(tom_node *node, const tom_link *link, const tom_frame *answer) {
    tom_contact *peer = NULL;
    EACH(tom_contact, contact, contacts)
        if (contact->probing && contact->id.handle == answer->handle && contact->probe_nonce == answer->nonce)
            peer = contact;
    if (!peer || !tom_route_over(node, peer, link)->awaited)
        return TOM_REACH_UNKNOWN;
    tom_route_over(node, peer, link)->awaited = false;
    if (answer->hops != TOM_UNKNOWN_DISTANCE) {
        tom_route *route = learn(node, peer, link);
        int offered = TOM_MAX(ANSWER_RANK - RANK_PER_HOP * answer->hops, FAILED_RANK + 1);
        bool has_failed = route->rank > 0 && route->rank <= FAILED_RANK;
        route->rank = has_failed ? FAILED_RANK + 1 : TOM_MAX(route->rank, offered); // RTE-20
        tom_on_new_route(node, peer);
    }
    bool expects_more = false;
    for (const tom_route *route = peer->routes; route < peer->routes + TOM_LINKS; route++)
        expects_more |= route->awaited;
    if (!expects_more)
        end_probe(node, peer);
    return TOM_USED;
}

// The neighbour that forwards and has this number, in the order in which their links came up (RTE-3).
static tom_link *relay_number(tom_node *node, size_t number) {
    EACH(tom_link, link, links) {
        size_t older = 0;
        EACH(tom_link, other, links)
            older += other->forwards && other->serial < link->serial;
        if (link->forwards && older == number)
            return link;
    }
    return NULL;
}

// The steps of RTE-1. `previous` comes last (RTE-42). Returns NULL if the copy has to wait for a probe or a link.
tom_link *tom_choose_link(tom_node *node, tom_contact *peer, unsigned attempt, const tom_link *previous,
                          bool may_probe) {
    tom_link *direct = tom_direct_link(node, &peer->id.pk);
    if (direct && (attempt <= 1 || direct != previous)) // RTE-43
        return direct;
    tom_link *best = NULL;
    size_t relays = 0;
    EACH(tom_link, link, links) {
        const tom_route *route = tom_route_over(node, peer, link);
        relays += link->forwards;
        if (!link->forwards || link == previous || route->rank <= (attempt <= 1 ? 0 : FAILED_RANK)) // RTE-44
            continue;
        if (!best || ranks_higher(route, tom_route_over(node, peer, best)))
            best = link;
    }
    if (best)
        return best;
    if (relays == 0)
        return direct;
    if (relays > 1 && may_probe && probe(node, peer))
        return NULL;
    tom_link *next = relay_number(node, attempt % relays);
    return next == previous ? relay_number(node, (attempt + 1) % relays) : next;
}
