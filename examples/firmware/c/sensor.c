/* A thermometer that sleeps between its readings, and takes commands from their recipient. */
#include <string.h>

#include "device.h"

#define LIFETIME_S 3600

static tom_device_page page = {.size = sizeof page};

static void on_command(void *context, const tom_device_command *command) {
    board_log("command", command->payload, command->len);
}

static void on_outcome(void *context, const uint8_t *id, bool is_proven) {
    board_log(is_proven ? "proven" : "expired", NULL, 0);
}

static void send_reading(uint64_t now) {
    const char *text = board_temperature();
    const int32_t code = tom_device_send(device, now, page.recipient, (const uint8_t *)text, strlen(text), LIFETIME_S, NULL);
    board_log_text(code == TOM_DEVICE_OK ? "reading" : "skipped", text);
}

void program_main(void) {
    const tom_device_config config = {
        .sleeps = true, .page = board_page(), .only_owner = true, .on_command = on_command, .on_outcome = on_outcome,
    };
    tom_device_sleep sleep = {.size = sizeof sleep};
    uint64_t next_reading = 0, unix_time;
    expect_ok(tom_device_read_page(config.page, &page), "no page");
    device_start(config, &page);
    for (;;) {
        const uint64_t now = board_now_ms();
        if (next_reading <= now && tom_device_time(device, now, &unix_time) == TOM_DEVICE_OK) {
            send_reading(now);
            next_reading = now + 1000ULL * page.interval_s;
        }
        expect_ok(tom_device_run(device, now, &sleep), "the device does not run");
        if (now < next_reading) sleep.wake_at_ms = earlier(sleep.wake_at_ms, next_reading);
        network_wait(sleep.wake_at_ms, sleep.listens);
    }
}
