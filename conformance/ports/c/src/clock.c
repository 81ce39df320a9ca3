// The node's two clocks: the monotonic one, and wall time. Spec: conventions, "Time".
//
// A leaf on a microcontroller may trust the clock that it is given, and this one does (CON-15).
#include "internal.h"

enum { MIN_WITNESSES = 3, SLEW_DIVISOR = 16 };

// Begins every call. Wipes what has run out, so that no input meets it (ENV-27).
void tom_advance(tom_node *node, uint64_t now) {
    node->now = TOM_MAX(node->now, now); // DRV-5
    node->wake = TOM_NEVER;
    tom_expire_messages(node);
    tom_expire_sessions(node);
    tom_expire_probes(node);
    EACH(tom_opened, opened, opened)
        if (opened->kept_until && tom_due(node, opened->kept_until)) // SES-7
            TOM_WIPE(*opened);
}

bool tom_due(tom_node *node, uint64_t at) {
    return tom_timer(&node->wake, node->now, at);
}

int64_t tom_unix_time(const tom_node *node) {
    return ((int64_t)node->now + node->clock_offset) / (int64_t)TOM_SECOND;
}

// The first moment at which wall time is past expiry + SKEW. Needs wall time.
uint64_t tom_end_of(const tom_node *node, uint32_t expiry) {
    int64_t end = ((int64_t)expiry + node->config.skew_s + 1) * (int64_t)TOM_SECOND - node->clock_offset;
    return TOM_MAX(end, 1);
}

static void set_offset(tom_node *node, int64_t offset) {
    // SES-7: a clock that goes back would let a 0-RTT message be replayed after it is forgotten.
    EACH(tom_opened, opened, opened)
        if (opened->kept_until && node->has_time && offset < node->clock_offset)
            opened->kept_until += node->clock_offset - offset;
    node->clock_offset = offset;
    node->has_time = true;
}

static int64_t offset_of(const tom_node *node, uint32_t unix_time) {
    return (int64_t)(unix_time * TOM_SECOND) - (int64_t)node->now;
}

void tom_node_clock(tom_node *node, uint64_t now, uint32_t unix_time) {
    tom_advance(node, now);
    set_offset(node, offset_of(node, unix_time));
    node->has_own_clock = true;
}

// Each neighbour counts once, by its oldest link that has reported a time.
static bool is_witness(tom_node *node, const tom_link *link) {
    EACH(tom_link, other, links)
        if (other->has_time && other->serial < link->serial && tom_compare(&other->info.peer, &link->info.peer) == 0)
            return false;
    return link->has_time;
}

// A neighbour's HELLO has reported a time (CON-12, CON-14, CON-18, CON-19).
void tom_clock_report(tom_node *node, tom_link *link, uint32_t unix_time) {
    if (node->has_own_clock)
        return;
    link->has_time = true;
    link->clock_offset = offset_of(node, unix_time);
    if (!node->has_time)
        set_offset(node, link->clock_offset);

    int64_t sorted[TOM_LINKS];
    size_t count = 0;
    EACH(tom_link, witness, links) {
        if (!is_witness(node, witness))
            continue;
        size_t at = count++;
        for (; at > 0 && sorted[at - 1] > witness->clock_offset; at--)
            sorted[at] = sorted[at - 1];
        sorted[at] = witness->clock_offset;
    }
    if (count < MIN_WITNESSES)
        return;
    if (!node->has_median)
        node->first_median_at = node->now;
    node->has_median = true;
    int64_t step = sorted[(count - 1) / 2] - node->clock_offset;
    int64_t most = (node->now - node->last_median_at) / SLEW_DIVISOR;
    if (node->now >= node->first_median_at + 10 * TOM_MINUTE)
        step = TOM_MAX(-most, TOM_MIN(step, most));
    node->last_median_at = node->now;
    set_offset(node, node->clock_offset + step);
}
