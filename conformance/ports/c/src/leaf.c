// Joins a node to its Noise link. Spec: driver, "What a driver owes".
#include "leaf.h"

enum { SKEW_S = 300 };

static void draw(void *stream, uint8_t *out, size_t len) {
    tom_entropy_draw(stream, out, len);
}

void tom_leaf_init(tom_leaf *leaf, const tom_key *seed, const tom_key *entropy, const tom_identity *neighbour) {
    TOM_WIPE(*leaf);
    tom_entropy_start(&leaf->entropy, entropy, "session");
    tom_node_init(&leaf->node, seed, &(tom_config){SKEW_S, draw, &leaf->entropy});
    tom_link_init(&leaf->link, &leaf->node.self, neighbour, entropy);
}

// DRV-11, DRV-23
static void report_link(tom_leaf *leaf, uint64_t now) {
    uint32_t number = leaf->link.number;
    if (number == leaf->link_number)
        return;
    tom_node_link_down(&leaf->node, now, leaf->link_number);
    tom_link_info info = {number, leaf->link.peer.pk, .dialled = leaf->link.current.role == TOM_INITIATOR};
    if (number == 0 || tom_node_link_up(&leaf->node, now, &info))
        leaf->link_number = number;
}

void tom_leaf_receive(tom_leaf *leaf, uint64_t now, tom_bytes packet) {
    tom_writer datagram = TOM_WRITER(leaf->buffer);
    tom_drop drop = tom_link_receive(&leaf->link, now, packet, &datagram);
    if (drop)
        leaf->node.drops[drop]++;
    report_link(leaf, now);
    if (datagram.len > 0)
        tom_node_datagram(&leaf->node, now, leaf->link.number, TOM_WRITTEN(datagram));
}

bool tom_leaf_poll(tom_leaf *leaf, uint64_t now, tom_output *output) {
    tom_writer packet = TOM_WRITER(leaf->buffer);
    uint64_t unix_ms = leaf->node.has_time ? now + leaf->node.clock_offset : 0;
    bool has_packet = tom_link_poll(&leaf->link, now, unix_ms, &packet);
    report_link(leaf, now);
    while (!has_packet && tom_node_poll(&leaf->node, now, output)) {
        if (output->kind == TOM_TRANSMIT)
            has_packet = tom_link_send(&leaf->link, now, output->bytes, &packet);
        else if (output->kind == TOM_DIAL)
            tom_node_dial_failed(&leaf->node, now, &output->peer); // DRV-24: there is no second link
        else if (output->kind == TOM_CLOSE) // another version (LNK-10); the link dials again when the session ends
            leaf->link.current.ends_at = TOM_MIN(leaf->link.current.ends_at, now + TOM_MINUTE);
        else
            return true;
    }
    *output = (tom_output){TOM_TRANSMIT, .bytes = TOM_WRITTEN(packet)};
    leaf->wake = TOM_MIN(leaf->node.wake, leaf->link.wake);
    return has_packet;
}
