/* A sleeper that fetches an image from its owner into the bootloader's second slot. ../update_server.py is the owner.
 *
 * A message starts with a head: a letter, and two little-endian numbers of 32 bits.
 *
 *   from the owner   'O' job, size, and the SHA-256    offers an image
 *                    'P' job, offset, and the bytes    a piece
 *   from the device  a `status`, job, offset           at each start, change and interval
 *
 * A bootloader changes the slot between two starts. So READY is never stored, and only follows a hash of the slot. */
#include <string.h>

#include "device.h"
#include "mbedtls/sha256.h"
#include "ring.h"

#define PIECE_LEN 960
#define HASH_LEN 32
#define IMAGE (FLASH_SLOT + FLASH_IMAGE_OFFSET)
/* MCUboot keeps its trailer in the slot's last sector. */
#define MAX_IMAGE (FLASH_SLOT_LEN - FLASH_IMAGE_OFFSET - FLASH_SECTOR)
_Static_assert(FLASH_IMAGE_OFFSET % FLASH_SECTOR == 0, "an image starts at a sector");
#define LIFETIME_S 3600

enum { OFFER = 'O', PIECE = 'P' };
enum status { IDLE = 'I', FETCHING = 'F', READY = 'R', WRONG_HASH = 'H', TOO_LARGE = 'L' };

typedef struct __attribute__((packed)) head {
    uint8_t kind;
    uint32_t job;
    uint32_t number;
} head;

static struct __attribute__((aligned(FLASH_WORD))) {
    uint32_t id;
    uint32_t status;
    uint32_t size;
    /* The start of the sector that is being filled. A power cut may tear that, so it is erased and fetched again. */
    uint32_t resume_at;
    /* Of the bytes before that. It shows whether the slot still has them. */
    uint32_t resume_crc;
    uint8_t hash[HASH_LEN];
} job;
static ring jobs = {.start = 0, .record_len = sizeof job};

static tom_device_page page = {.size = sizeof page};
static uint8_t buffer[PIECE_LEN];
static uint32_t offset;
/* Of the bytes before `offset`. */
static uint32_t crc;
/* The slot has not been read since the last start or offer. */
static bool must_look;
static uint64_t report_at;

static void set_status(enum status status) {
    job.status = status == READY ? IDLE : status;
    ring_add(&jobs, &job);
    job.status = status;
    report_at = 0;
}

static size_t piece_len(uint32_t at, uint32_t end) { return end - at < PIECE_LEN ? end - at : PIECE_LEN; }

static void forget_progress(void) {
    job.resume_at = 0;
    job.resume_crc = UINT32_MAX;
}

/* An offer of the same image goes on where it was, so neither a repeat nor a restart of the server costs anything. */
static void take_offer(uint32_t id, uint32_t size, const uint8_t *hash) {
    const bool is_same = size == job.size && memcmp(hash, job.hash, HASH_LEN) == 0;
    if (!is_same || job.status != FETCHING) forget_progress();
    job.id = id;
    job.size = size;
    memcpy(job.hash, hash, HASH_LEN);
    offset = 0;
    must_look = true;
    set_status(size > MAX_IMAGE ? TOO_LARGE : FETCHING);
}

static void take_piece(const uint8_t *bytes, size_t len) {
    const uint32_t last_sector = (offset + len - 1) / FLASH_SECTOR * FLASH_SECTOR;
    const size_t padded_len = (len + FLASH_WORD - 1) / FLASH_WORD * FLASH_WORD;
    memset(buffer, 0xFF, sizeof buffer);
    memcpy(buffer, bytes, len);
    if (last_sector >= offset) flash_erase_sector(IMAGE + last_sector);
    flash_write(IMAGE + offset, buffer, padded_len);
    if (last_sector > job.resume_at) {
        job.resume_at = last_sector;
        job.resume_crc = ring_crc32(crc, bytes, last_sector - offset);
        ring_add(&jobs, &job);
    }
    board_log_number("piece", offset);
    crc = ring_crc32(crc, bytes, len);
    offset += len;
    report_at = 0;
}

/* Other pieces get no answer. Asking again after each repeat would double all that follows. */
static bool is_next_piece(const head *head, size_t len) {
    const bool is_awaited = job.status == FETCHING && !must_look && offset < job.size;
    return is_awaited && head->job == job.id && head->number == offset && len == piece_len(offset, job.size);
}

static void on_command(void *context, const tom_device_command *command) {
    head head;
    if (command->len < sizeof head) return;
    memcpy(&head, command->payload, sizeof head);
    const uint8_t *body = command->payload + sizeof head;
    const size_t len = command->len - sizeof head;
    if (head.kind == OFFER && len == HASH_LEN) take_offer(head.job, head.number, body);
    if (head.kind == PIECE && is_next_piece(&head, len)) take_piece(body, len);
}

/* It reads the slot back, so it also finds a fault of the flash. */
static bool slot_has_hash(void) {
    mbedtls_sha256_context sha256;
    uint8_t hash[HASH_LEN];
    mbedtls_sha256_init(&sha256);
    mbedtls_sha256_starts(&sha256, 0);
    for (uint32_t at = 0; at < job.size; at += PIECE_LEN) {
        flash_read(IMAGE + at, buffer, piece_len(at, job.size));
        mbedtls_sha256_update(&sha256, buffer, piece_len(at, job.size));
    }
    mbedtls_sha256_finish(&sha256, hash);
    mbedtls_sha256_free(&sha256);
    return memcmp(hash, job.hash, HASH_LEN) == 0;
}

static bool slot_has_progress(void) {
    uint32_t found = UINT32_MAX;
    for (uint32_t at = 0; at < job.resume_at; at += PIECE_LEN) {
        flash_read(IMAGE + at, buffer, piece_len(at, job.resume_at));
        found = ring_crc32(found, buffer, piece_len(at, job.resume_at));
    }
    return found == job.resume_crc;
}

/* A product now calls MCUboot's boot_set_pending(), and reboots when that suits it. */
static void become_ready(void) {
    /* A swap with an offset leaves the old image's header in the first sector. MCUboot refuses an update behind one. */
    if (FLASH_IMAGE_OFFSET > 0) flash_erase_sector(FLASH_SLOT);
    offset = job.size;
    set_status(READY);
}

/* Finds out how much of the image the slot has. */
static void look_at_slot(void) {
    must_look = false;
    if (slot_has_hash()) {
        become_ready();
        return;
    }
    if (!slot_has_progress()) {
        forget_progress();
        ring_add(&jobs, &job);
    }
    offset = job.resume_at;
    crc = job.resume_crc;
}

/* It reads the whole slot, which takes too long for a callback. */
static void advance_job(void) {
    if (job.status == FETCHING && must_look) look_at_slot();
    if (job.status != FETCHING || offset < job.size) return;
    if (slot_has_hash()) {
        become_ready();
    } else {
        set_status(WRONG_HASH);
    }
}

/* While it is FETCHING, the report is the request for the next piece. */
static void report(uint64_t now) {
    const head head = {.kind = job.status, .job = job.id, .number = offset};
    const int32_t code = tom_device_send(device, now, page.recipient, (const uint8_t *)&head, sizeof head, LIFETIME_S, NULL);
    if (code == TOM_DEVICE_OK) report_at = now + 1000ULL * page.interval_s;
}

static void start(void) {
    const tom_device_config config = {.sleeps = true, .page = board_page(), .only_owner = true, .on_command = on_command};
    if (!ring_open(&jobs, &job)) job.status = IDLE;
    must_look = true;
    expect_ok(tom_device_read_page(config.page, &page), "no page");
    device_start(config, &page);
}

void program_main(void) {
    tom_device_sleep sleep = {.size = sizeof sleep};
    start();
    for (;;) {
        const uint64_t now = board_now_ms();
        /* The callback runs here, and may call for a report. */
        expect_ok(tom_device_run(device, now, &sleep), "the device does not run");
        advance_job();
        if (report_at <= now) report(now);
        expect_ok(tom_device_run(device, now, &sleep), "the device does not run");
        if (now < report_at) sleep.wake_at_ms = earlier(sleep.wake_at_ms, report_at);
        network_wait(sleep.wake_at_ms, sleep.listens);
    }
}
