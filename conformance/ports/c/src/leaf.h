// A node with one Noise link and its generator of random bytes: the one struct that firmware owns.
//
// Packets go through the calls below. The time, messages and confirmations go to `node`, by the calls of node.h.
#ifndef TOM_LEAF_H
#define TOM_LEAF_H

#include "link.h"
#include "node.h"

typedef struct {
    uint64_t wake; // when to poll again, as of the last poll that returned false
    tom_node node;
    tom_noise_link link;
    tom_key entropy;
    uint32_t link_number; // as the node knows it
    uint8_t buffer[TOM_MAX_PACKET];
} tom_leaf;

// Call sodium_init first. `entropy` is fresh at every start, and never stored (ENT-1).
void tom_leaf_init(tom_leaf *leaf, const tom_key *seed, const tom_key *entropy, const tom_identity *neighbour);
void tom_leaf_receive(tom_leaf *leaf, uint64_t now, tom_bytes packet);
// Gives TRANSMIT with a packet for the medium, DELIVER, STATE or SESSION. The bytes last until the next call.
bool tom_leaf_poll(tom_leaf *leaf, uint64_t now, tom_output *output);

#endif
