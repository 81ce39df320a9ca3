/* A switch that always listens. Its owner sends `on`, `off`, `toggle`, `reboot`, or a page that moves it. */
#include <string.h>

#include "device.h"
#include "ring.h"

/* Time for the proof of `reboot` to leave. */
#define REBOOT_DELAY_MS 2000
#define MAX_REPORTS 16

/* One record, so that a command's effect and its id are stored together or not at all. */
static struct {
    _Alignas(FLASH_WORD) uint8_t page[TOM_DEVICE_LONG_PAGE_LEN];
    uint8_t last_command[TOM_DEVICE_COMMAND_ID_LEN];
    bool is_on;
} state;
static ring states = {.start = 0, .record_len = sizeof state};

/* The library's records follow the ring. With them it knows its last command after a reset, and declines older ones. */
#define RECORDS_START RING_LEN
#define RECORDS_LEN (FLASH_SLOT - RECORDS_START)

static bool read_records(void *context, uint32_t offset, uint8_t *bytes, size_t len) {
    flash_read(RECORDS_START + offset, bytes, len);
    return true;
}

static bool write_records(void *context, uint32_t offset, const uint8_t *bytes, size_t len) {
    flash_write(RECORDS_START + offset, bytes, len);
    return true;
}

static bool erase_records(void *context, uint32_t offset, size_t len) {
    for (size_t at = 0; at < len; at += FLASH_SECTOR) flash_erase_sector(RECORDS_START + offset + at);
    return true;
}

static const tom_device_flash records = {
    .size = sizeof records, .len = RECORDS_LEN, .write_len = FLASH_WORD, .erase_len = FLASH_SECTOR,
    .read = read_records, .write = write_records, .erase = erase_records,
};

static tom_device_pages pages;
static tom_device_page page = {.size = sizeof page};
static uint64_t reboot_at = UINT64_MAX;
/* A reboot would forget a page that is on trial, so it waits for the verdict. */
static bool is_moving;

/* Reports wait here, since the library holds only two, and a callback must not call it. */
static const char *reports[MAX_REPORTS];
static size_t report_count;

static void drop_oldest_report(void) {
    report_count--;
    memmove(reports, reports + 1, report_count * sizeof *reports);
}

static void report(const char *text) {
    if (report_count == MAX_REPORTS) drop_oldest_report();
    reports[report_count++] = text;
}

static void report_state(void) { report(state.is_on ? "on" : "off"); }

/* Returns whether the library has taken one. It refuses while it is full, or lacks the time. */
static bool send_report(uint64_t now) {
    if (report_count == 0) return false;
    const char *text = reports[0];
    if (tom_device_send(device, now, page.recipient, (const uint8_t *)text, strlen(text), 0, NULL) != TOM_DEVICE_OK) return false;
    drop_oldest_report();
    return true;
}

static void store_command(const tom_device_command *command) {
    memcpy(state.last_command, command->id, sizeof state.last_command);
    ring_add(&states, &state);
}

static void switch_to(bool is_on, const tom_device_command *command) {
    state.is_on = is_on;
    store_command(command);
    board_set_relay(is_on);
    report_state();
}

static void on_command(void *context, const tom_device_command *command) {
    if (tom_device_pages_offer(&pages, command)) {
        is_moving = true;
        /* The recovery key has written. A thief's `reboot` would keep the device at the thief's gateway. */
        if (memcmp(command->from, page.recipient, sizeof page.recipient) != 0) reboot_at = UINT64_MAX;
        return;
    }
    /* After a reset in this handler, the command comes again, and `toggle` would undo itself.
     * The owner sends one command at a time, so the last id is enough. */
    if (memcmp(command->id, state.last_command, sizeof state.last_command) == 0) {
        board_log("repeated", command->payload, command->len);
    } else if (is_command(command, "on")) {
        switch_to(true, command);
    } else if (is_command(command, "off")) {
        switch_to(false, command);
    } else if (is_command(command, "toggle")) {
        switch_to(!state.is_on, command);
    } else if (is_command(command, "reboot")) {
        store_command(command);
        reboot_at = board_now_ms() + REBOOT_DELAY_MS;
    } else {
        report("unknown command");
    }
}

/* After a day without its owner, the report that has expired may have been the last. */
static void on_outcome(void *context, const uint8_t *id, bool is_proven) {
    if (!is_proven && report_count == 0) report_state();
}

static void follow_page(void) {
    expect_ok(tom_device_pages_current(&pages, &page, NULL), "no page");
    network_follow(&page);
}

static void on_page_change(int32_t change) {
    if (change != TOM_DEVICE_UNCHANGED && change != TOM_DEVICE_MOVED) is_moving = false;
    switch (change) {
    case TOM_DEVICE_MOVED:
        follow_page();
        board_log("moved", NULL, 0);
        break;
    case TOM_DEVICE_KEPT:
        expect_ok(tom_device_pages_current(&pages, NULL, state.page), "no page");
        ring_add(&states, &state);
        report("page kept");
        break;
    case TOM_DEVICE_REVERTED:
        follow_page();
        report("page reverted");
        break;
    case TOM_DEVICE_REFUSED:
        report("page refused");
        break;
    }
}

static void start(void) {
    const tom_device_config config = {
        .page = state.page, .flash = &records, .only_owner = true, .on_command = on_command, .on_outcome = on_outcome,
    };
    if (!ring_open(&states, &state)) memcpy(state.page, board_page(), sizeof state.page);
    board_set_relay(state.is_on);
    expect_ok(tom_device_pages_start(&pages, state.page, sizeof state.page), "no page");
    expect_ok(tom_device_pages_current(&pages, &page, NULL), "no page");
    device_start(config, &page);
    /* It also tells the owner's node to send commands one at a time. */
    report(state.is_on ? "started on" : "started off");
}

void program_main(void) {
    tom_device_sleep sleep = {.size = sizeof sleep};
    int32_t change;
    start();
    for (;;) {
        const uint64_t now = board_now_ms();
        expect_ok(tom_device_pages_run(&pages, device, now, &sleep, &change), "the device does not run");
        if (is_moving && reboot_at != UINT64_MAX) reboot_at = now + REBOOT_DELAY_MS;
        on_page_change(change);
        if (reboot_at <= now) board_reboot();
        if (send_report(now)) continue;
        network_wait(earlier(sleep.wake_at_ms, reboot_at), sleep.listens);
    }
}
