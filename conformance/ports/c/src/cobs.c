// Packets on a byte stream: each is one COBS frame and a zero byte (NLK-25).
#include "wire.h"

enum { MAX_RUN = 254 }; // a run of this length is not followed by a zero of the packet

// Writes the frame and the zero byte after it: at most len + len / 254 + 2 bytes.
void tom_cobs_encode(tom_writer *out, tom_bytes packet) {
    for (size_t at = 0; at <= packet.len;) {
        size_t run = 0;
        while (run < MAX_RUN && at + run < packet.len && packet.at[at + run] != 0)
            run++;
        tom_put_int(out, run + 1, 1);
        tom_put(out, packet.at + at, run);
        at += run;
        if (run < MAX_RUN || at == packet.len)
            at++; // past the zero, or past the end
    }
    tom_put_int(out, 0, 1);
}

// Decodes the bytes between two zeros, into room for as many. Returns false unless they are the frame of a packet.
bool tom_cobs_decode(tom_writer *out, tom_bytes frame) {
    tom_reader in = {.rest = frame};
    do {
        size_t count = tom_take_int(&in, 1);
        tom_bytes run = tom_take(&in, count - 1, TOM_TRUNCATED);
        tom_put(out, run.at, run.len);
        if (run.len < MAX_RUN && in.rest.len > 0)
            tom_put_int(out, 0, 1);
    } while (in.rest.len > 0 && !in.error);
    return !in.error && out->len > 0;
}
