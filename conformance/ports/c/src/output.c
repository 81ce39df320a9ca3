// The queue of outputs. Each entry is a tom_output, followed by its bytes.
#include "internal.h"

// MEM-6: asked before each frame or command, whose outputs then fit into the rest of the queue.
bool tom_has_room(const tom_node *node) {
    return node->queued <= TOM_BACKLOG;
}

void tom_emit(tom_node *node, const tom_output *output) {
    tom_writer out = {node->queue, sizeof node->queue, node->queued};
    if (sizeof *output + output->bytes.len > out.capacity - out.len)
        return;
    tom_put(&out, output, sizeof *output);
    tom_put(&out, output->bytes.at, output->bytes.len);
    node->queued = out.len;
}

// Copies the entry at this offset, and returns its length.
static size_t peek(const tom_node *node, size_t at, tom_output *output) {
    memcpy(output, node->queue + at, sizeof *output);
    return sizeof *output + output->bytes.len;
}

// Adds a frame to the newest output, if that is a datagram for the same link and has room. So a RESP is not lost
// while the ACK beside it arrives, after which nothing would ask for it again.
static bool join_newest(tom_node *node, const tom_link *link, tom_bytes frame, tom_output *newest) {
    size_t at = 0;
    for (size_t next = 0; next < node->queued; next += peek(node, at, newest))
        at = next;
    tom_writer out = {node->queue, sizeof node->queue, node->queued};
    if (node->queued == 0 || newest->kind != TOM_TRANSMIT || newest->link != link->info.id)
        return false;
    if (newest->bytes.len + frame.len > TOM_MAX_ENVELOPE || frame.len > out.capacity - out.len)
        return false;
    newest->bytes.len += frame.len;
    memcpy(node->queue + at, newest, sizeof *newest);
    tom_put(&out, frame.at, frame.len);
    node->queued = out.len;
    return true;
}

// Sends a frame, and returns the ticket of its datagram. Without a link it is lost (RTE-14).
uint32_t tom_transmit(tom_node *node, const tom_link *link, const tom_frame *frame) {
    // What waits for a blocked link must not take the room of the next input (DRV-2).
    if (!link || (link->blocked && node->queued > TOM_BACKLOG / 2))
        return 0;
    uint8_t datagram[TOM_MAX_FRAME];
    tom_writer out = TOM_WRITER(datagram);
    tom_frame_write(&out, frame);
    tom_output newest;
    if (join_newest(node, link, TOM_WRITTEN(out), &newest))
        return newest.ticket;
    uint32_t ticket = (uint32_t)++node->serial;
    tom_emit(node, &(tom_output){TOM_TRANSMIT, .link = link->info.id, .ticket = ticket, .bytes = TOM_WRITTEN(out)});
    return ticket;
}

// Sends an ACK of one pair, or a NACK.
void tom_answer(tom_node *node, const tom_link *link, const tom_envelope *answer) {
    uint8_t envelope[TOM_RESP_LEN];
    tom_writer out = TOM_WRITER(envelope);
    tom_envelope_write(&out, answer);
    tom_transmit(node, link, &(tom_frame){TOM_ENVELOPE, .body = TOM_WRITTEN(out)});
}

static void cut(tom_node *node, size_t at, size_t len) {
    node->queued -= len;
    memmove(node->queue + at, node->queue + at + len, node->queued - at);
    sodium_memzero(node->queue + node->queued, len); // MEM-5
}

void tom_discard_transmits(tom_node *node, uint32_t link) {
    tom_output output;
    for (size_t at = 0; at < node->queued;) {
        size_t len = peek(node, at, &output);
        if (output.kind == TOM_TRANSMIT && output.link == link)
            cut(node, at, len);
        else
            at += len;
    }
}

// Takes the oldest output that does not wait for a blocked link (RTE-38).
bool tom_next_output(tom_node *node, tom_output *output) {
    TOM_WIPE(node->polled);
    for (size_t at = 0, len; at < node->queued; at += len) {
        len = peek(node, at, output);
        if (output->kind == TOM_TRANSMIT && tom_find_link(node, output->link)->blocked)
            continue;
        memcpy(node->polled, node->queue + at + sizeof *output, output->bytes.len);
        output->bytes.at = node->polled;
        cut(node, at, len);
        return true;
    }
    return false;
}
