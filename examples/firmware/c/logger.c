/* A thermometer that keeps its readings in flash until their proof comes: at least 256, or ten days of hourly ones.
 * Its owner can send `read`, for one more. */
#include <string.h>

#include "device.h"
#include "ring.h"

#define BATCH 24
/* After that the device rests, until the next reading makes a new batch. */
#define LIFETIME_S 600

/* A message is a row of these, oldest first. If a proof is lost they come again, with the same times. */
typedef struct reading {
    uint32_t unix_time; /* little-endian */
    char celsius[4];
} reading;

static reading newest;
static ring readings = {.start = 0, .record_len = sizeof newest};
/* The number of the last reading that has its proof. Those up to it count as removed. */
static uint64_t proven;
static ring proofs = {.start = RING_LEN, .record_len = sizeof proven};

static tom_device_page page = {.size = sizeof page};
/* The number of the last reading in the one batch that is under way, or 0. */
static uint32_t under_way;
static bool wants_to_send = true;
static bool wants_reading;

static void on_command(void *context, const tom_device_command *command) {
    if (is_command(command, "read")) wants_reading = true;
}

static void on_outcome(void *context, const uint8_t *id, bool is_proven) {
    if (is_proven) {
        proven = under_way;
        ring_add(&proofs, &proven);
        board_log_number("proven", proven);
        wants_to_send = true;
    }
    under_way = 0;
}

/* After a power cut in an outage the library has no time, so the board's calendar dates the readings. */
static void adjust_calendar(uint64_t now) {
    uint64_t unix_time;
    if (tom_device_time(device, now, &unix_time) != TOM_DEVICE_OK) return;
    const int64_t error_s = (int64_t)unix_time - board_calendar();
    if (error_s < -1 || error_s > 1) board_set_calendar(unix_time);
}

/* Takes a reading if one is due. Returns when the next is. */
static uint64_t measure(uint64_t now) {
    const uint32_t unix_time = board_calendar();
    if (unix_time == 0) return UINT64_MAX;
    /* A calendar that was set back makes this large, and so a reading due. */
    const uint32_t age_s = unix_time - newest.unix_time;
    if (age_s < page.interval_s && !wants_reading) return now + 1000ULL * (page.interval_s - age_s);
    newest.unix_time = unix_time;
    memcpy(newest.celsius, board_temperature(), sizeof newest.celsius);
    ring_add(&readings, &newest);
    board_log_number("stored", readings.newest);
    wants_reading = false;
    wants_to_send = true;
    return now + 1000ULL * page.interval_s;
}

static void send_batch(uint64_t now) {
    static reading batch[BATCH];
    size_t count = 0;
    uint32_t last = 0;
    if (!wants_to_send || under_way != 0 || proven >= readings.newest) return;
    for (uint32_t index = 0; index < ring_slots(&readings) && count < BATCH; index++) {
        const uint32_t number = ring_read(&readings, index, &batch[count]);
        if (number <= proven) continue;
        last = number;
        count++;
    }
    const size_t len = count * sizeof *batch;
    if (tom_device_send(device, now, page.recipient, (const uint8_t *)batch, len, LIFETIME_S, NULL) != TOM_DEVICE_OK) return;
    under_way = last;
    wants_to_send = false;
}

static void start(void) {
    const tom_device_config config = {
        .sleeps = true, .page = board_page(), .only_owner = true, .on_command = on_command, .on_outcome = on_outcome,
    };
    ring_open(&readings, &newest);
    ring_open(&proofs, &proven);
    board_log_number("stored", readings.newest);
    expect_ok(tom_device_read_page(config.page, &page), "no page");
    device_start(config, &page);
}

void program_main(void) {
    tom_device_sleep sleep = {.size = sizeof sleep};
    start();
    for (;;) {
        const uint64_t now = board_now_ms();
        /* The callbacks run here, and may call for a reading or a batch. */
        expect_ok(tom_device_run(device, now, &sleep), "the device does not run");
        adjust_calendar(now);
        const uint64_t next_reading = measure(now);
        send_batch(now);
        /* Even a refused batch may have woken the link. */
        expect_ok(tom_device_run(device, now, &sleep), "the device does not run");
        network_wait(earlier(sleep.wake_at_ms, next_reading), sleep.listens);
    }
}
