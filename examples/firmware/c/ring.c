#include "ring.h"

#include <string.h>

/* It follows its record, and is written last. */
typedef struct seal {
    uint32_t number;
    uint32_t checksum;
} seal;

uint32_t ring_crc32(uint32_t crc, const void *bytes, size_t len) {
    for (size_t at = 0; at < len; at++) {
        crc ^= ((const uint8_t *)bytes)[at];
        for (int bit = 0; bit < 8; bit++) crc = (crc >> 1) ^ (crc & 1 ? 0xEDB88320 : 0);
    }
    return crc;
}

static uint32_t checksum(const ring *ring, uint32_t number, const void *record) {
    const uint32_t of_record = ring_crc32(UINT32_MAX, record, ring->record_len);
    return ~ring_crc32(of_record, &number, sizeof number);
}

static uint32_t slot_len(const ring *ring) { return ring->record_len + sizeof(seal); }

static uint32_t slots_per_sector(const ring *ring) { return FLASH_SECTOR / slot_len(ring); }

uint32_t ring_slots(const ring *ring) { return RING_LEN / FLASH_SECTOR * slots_per_sector(ring); }

static uint32_t offset_of(const ring *ring, uint32_t slot) {
    const uint32_t sector = slot / slots_per_sector(ring);
    const uint32_t place = slot % slots_per_sector(ring);
    return ring->start + sector * FLASH_SECTOR + place * slot_len(ring);
}

static uint32_t read_slot(const ring *ring, uint32_t slot, void *record) {
    const uint32_t offset = offset_of(ring, slot);
    seal seal;
    flash_read(offset + ring->record_len, &seal, sizeof seal);
    if (seal.number == UINT32_MAX) return 0;
    flash_read(offset, record, ring->record_len);
    return seal.checksum == checksum(ring, seal.number, record) ? seal.number : 0;
}

static bool is_erased(uint32_t offset, uint32_t len) {
    for (uint32_t at = 0; at < len; at += FLASH_WORD) {
        uint64_t word;
        flash_read(offset + at, &word, sizeof word);
        if (word != UINT64_MAX) return false;
    }
    return true;
}

/* Returns the offset of an erased slot. It passes those that a power cut has left half written. */
static uint32_t take_slot(ring *ring) {
    for (;;) {
        const uint32_t offset = offset_of(ring, ring->next_slot);
        ring->next_slot = (ring->next_slot + 1) % ring_slots(ring);
        if (offset % FLASH_SECTOR == 0) {
            flash_erase_sector(offset);
            return offset;
        }
        if (is_erased(offset, slot_len(ring))) return offset;
    }
}

bool ring_open(ring *ring, void *record) {
    ring->newest = 0;
    ring->next_slot = 0;
    for (uint32_t slot = 0; slot < ring_slots(ring); slot++) {
        const uint32_t number = read_slot(ring, slot, record);
        if (number <= ring->newest) continue;
        ring->newest = number;
        ring->next_slot = (slot + 1) % ring_slots(ring);
    }
    memset(record, 0, ring->record_len);
    if (ring->newest == 0) return false;
    return ring_read(ring, ring_slots(ring) - 1, record) != 0;
}

void ring_add(ring *ring, const void *record) {
    const uint32_t offset = take_slot(ring);
    ring->newest++;
    const seal seal = {ring->newest, checksum(ring, ring->newest, record)};
    flash_write(offset, record, ring->record_len);
    flash_write(offset + ring->record_len, &seal, sizeof seal);
}

uint32_t ring_read(const ring *ring, uint32_t index, void *record) {
    return read_slot(ring, (ring->next_slot + index) % ring_slots(ring), record);
}
