#include "device.h"

#include <string.h>

#ifdef WITH_RECORDS
#define RECORDS_MEMORY TOM_DEVICE_RECORDS_MEMORY
#else
#define RECORDS_MEMORY 0
#endif
#define MEMORY (TOM_DEVICE_UDP_MEMORY + RECORDS_MEMORY + (sizeof(void *) > 4 ? TOM_DEVICE_WIDE_MEMORY : 0))

uint64_t device[MEMORY / 8];

static void on_packet(uint8_t *packet, size_t len) { tom_device_receive(device, board_now_ms(), packet, len, 0); }

/* tom_device_read_page() gives no host name. */
static bool has_address(const tom_device_page *page) {
    return page->gateway_port != 0 && (page->gateway_ip[0] != 0 || page->gateway_host[0] != '\0');
}

void device_start(tom_device_config config, const tom_device_page *page) {
    uint8_t secret[32], entropy[32];
    char address[TOM_DEVICE_ADDRESS_LEN];
    if (!has_address(page)) board_fail("the page has no address that this program can use");
    board_secret(secret);
    board_entropy(entropy);
    config.size = sizeof config;
    config.secret = secret;
    config.entropy = entropy;
    config.transmit = network_send;
    expect_ok(tom_device_start_udp(device, sizeof device, &config, board_now_ms()), "the device does not start");
    expect_ok(tom_device_address(device, address), "the device has no address");
    board_log_text("address", address);
    network_start(address, on_packet);
    network_follow(page);
}

void expect_ok(int32_t code, const char *why) {
    if (code != TOM_DEVICE_OK) board_fail(why);
}

bool is_command(const tom_device_command *command, const char *text) {
    return command->len == strlen(text) && memcmp(command->payload, text, command->len) == 0;
}
