// Two nodes that talk over a relay exchange their addresses, and dial. Spec: routing, "Introduction".
#include "internal.h"

enum { LIST_LIFE_S = 60 };

static bool same_address(const tom_candidate *a, const tom_candidate *b) {
    return a->kind == b->kind && a->port == b->port && memcmp(a->ip, b->ip, sizeof a->ip) == 0;
}

// A neighbour says where it sees this node (LNK-28, LNK-32).
void tom_on_sighting(tom_node *node, const tom_link *link, tom_bytes bytes) {
    tom_candidates list;
    tom_candidates_parse(&list, bytes);
    if (list.count == 0)
        return;
    for (tom_sighting *seen = node->sightings; seen < node->sightings + TOM_SIGHTINGS; seen++) {
        if (same_address(&seen->address, &list.entries[0])) {
            seen->agreed |= tom_compare(&seen->witness, &link->info.peer) != 0;
            return;
        }
    }
    memmove(node->sightings, node->sightings + 1, (TOM_SIGHTINGS - 1) * sizeof(tom_sighting));
    node->sightings[TOM_SIGHTINGS - 1] = (tom_sighting){list.entries[0], link->info.peer, false};
}

// RTE-26
static void offer_candidates(tom_node *node, tom_contact *peer) {
    tom_candidates list = node->own_addresses;
    for (const tom_sighting *seen = node->sightings; seen < node->sightings + TOM_SIGHTINGS; seen++) {
        bool listed = false;
        for (size_t i = 0; i < list.count; i++)
            listed |= same_address(&list.entries[i], &seen->address);
        if (seen->agreed && !listed && list.count < TOM_MAX_CANDIDATES)
            list.entries[list.count++] = seen->address;
    }
    if (list.count == 0 || !node->has_time || node->now < peer->next_offer_at || !tom_fits_session(node, peer))
        return;
    uint8_t body[TOM_MAX_LIST_LEN];
    tom_writer out = TOM_WRITER(body);
    tom_candidates_write(&out, &list);
    tom_content content = {TOM_CONTENT_CANDIDATES, .body = TOM_WRITTEN(out)};
    if (tom_submit(node, peer, &content, TOM_CONTROL, tom_unix_time(node) + LIST_LIFE_S))
        peer->next_offer_at = node->now + TOM_MINUTE;
}

// A proof or a list has come from a peer (RTE-26, RTE-27).
void tom_introduce(tom_node *node, tom_contact *peer) {
    if (tom_direct_link(node, &peer->id.pk))
        return;
    offer_candidates(node, peer);
    if (peer->candidates.count == 0 || peer->dialling || node->now < peer->next_dial_at)
        return;
    uint8_t list[TOM_MAX_LIST_LEN];
    tom_writer out = TOM_WRITER(list);
    tom_candidates_write(&out, &peer->candidates);
    tom_emit(node, &(tom_output){TOM_DIAL, .peer = peer->id.pk, .bytes = TOM_WRITTEN(out)});
    peer->dialling = true;
}

// RTE-31
void tom_on_candidates(tom_node *node, tom_contact *peer, tom_bytes list) {
    if (node->now < peer->next_list_at)
        return;
    peer->next_list_at = node->now + TOM_MINUTE;
    tom_candidates_parse(&peer->candidates, list);
    tom_introduce(node, peer);
}

// RTE-28
void tom_node_dial_failed(tom_node *node, uint64_t now, const tom_key *pk) {
    tom_advance(node, now);
    tom_contact *peer = tom_find_contact(node, pk);
    if (!peer || !peer->dialling)
        return;
    peer->dialling = false;
    peer->dial_backoff = TOM_MIN(TOM_MAX(2 * peer->dial_backoff, 10 * TOM_SECOND), 10 * TOM_MINUTE);
    peer->next_dial_at = node->now + peer->dial_backoff;
}
