/* A thermometer that sleeps between its readings, and takes commands from their recipient. */
#include <string.h>

#include "board.h"
#include "tom_device.h"

#define LIFETIME_S 3600

static uint64_t device[TOM_DEVICE_UDP_MEMORY / 8];
static tom_device_page page = {.size = sizeof page};

static void on_message(void *context, const uint8_t *from, const uint8_t *payload, size_t len) {
    if (memcmp(from, page.recipient, TOM_DEVICE_KEY_LEN) == 0) board_log("command", payload, len);
}

static void on_outcome(void *context, const uint8_t *id, bool is_proven) {
    board_log(is_proven ? "proven" : "expired", NULL, 0);
}

static void on_packet(uint8_t *packet, size_t len) { tom_device_receive(device, board_now_ms(), packet, len, 0); }

static bool start(void) {
    uint8_t secret[32], entropy[32];
    char address[TOM_DEVICE_ADDRESS_LEN];
    const tom_device_config config = {
        .size = sizeof config, .sleeps = true, .secret = secret, .entropy = entropy, .page = board_page,
        .transmit = network_send, .on_message = on_message, .on_outcome = on_outcome,
    };
    if (!board_secret(secret) || !board_entropy(entropy)) return false;
    if (tom_device_read_page(board_page, &page) != TOM_DEVICE_OK) return false;
    if (tom_device_start_udp(device, sizeof device, &config, board_now_ms()) != TOM_DEVICE_OK) return false;
    tom_device_address(device, address);
    board_log("address", address, strlen(address));
    return network_start(page.gateway_ip, page.gateway_port, on_packet);
}

void sensor_task(void *unused) {
    tom_device_sleep sleep = {.size = sizeof sleep};
    uint64_t next_reading = 0, unix_time;
    if (!start()) board_fail("no entropy, or no page with an address");
    for (;;) {
        const uint64_t now = board_now_ms();
        if (next_reading <= now && tom_device_time(device, now, &unix_time) == TOM_DEVICE_OK) {
            const char *text = board_temperature();
            int32_t code = tom_device_send(device, now, page.recipient, (const uint8_t *)text, strlen(text), LIFETIME_S, NULL);
            board_log(code == TOM_DEVICE_OK ? "reading" : "skipped", text, strlen(text));
            next_reading = now + 1000ULL * page.interval_s;
        }
        tom_device_run(device, now, &sleep);
        if (now < next_reading && next_reading < sleep.wake_at_ms) sleep.wake_at_ms = next_reading;
        network_wait(sleep.wake_at_ms, sleep.listens);
    }
}
