/* Numbered records of one length in two sectors of flash. A power cut loses at most the record that is being added.
 * When one sector is full, the other is erased, so at least a sector's worth of the newest records is always there. */
#ifndef RING_H
#define RING_H

#include "board.h"

#define RING_LEN (2 * FLASH_SECTOR)

typedef struct ring {
    uint32_t start;      /* in the flash, at a sector */
    uint32_t record_len; /* a multiple of FLASH_WORD */
    uint32_t newest;     /* the newest record's number. The first has 1 */
    uint32_t next_slot;
} ring;

/* Set `start` and `record_len` first. Reads the newest record, or returns false and gives zeros. */
bool ring_open(ring *ring, void *record);
void ring_add(ring *ring, const void *record);
uint32_t ring_slots(const ring *ring);
/* Reads a slot, counted from the oldest. Returns its record's number, or 0 if it has none. */
uint32_t ring_read(const ring *ring, uint32_t index, void *record);

/* The checksum of the records, for other uses too. Start with UINT32_MAX, and pass each result to the next call. */
uint32_t ring_crc32(uint32_t crc, const void *bytes, size_t len);

#endif
