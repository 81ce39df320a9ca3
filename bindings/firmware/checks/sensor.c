/* A sensor whose settings, clock and packets come over a byte stream from run.py. It sends one reading.
 * A frame is its kind, its length in two bytes with the low one first, and its body. */
#include "board.h"
#include "tom_device.h"

enum { PACKET = 'P', ADDRESS = 'A', COMMAND = 'C', PROOF = 'O', FAILURE = 'F', TURN_ENDS = '.' };

/* Enough for each variant, also with pointers of 64 bits. */
static uint64_t device[2 * TOM_DEVICE_UDP_MEMORY / 8];
static tom_device_page page = {.size = sizeof page};

static void tell(uint8_t kind, const void *body, size_t len) {
    const uint8_t head[] = {kind, len & 0xFF, len >> 8};
    board_write(head, sizeof head);
    board_write(body, len);
}

static void expect_ok(int32_t code) {
    if (code != TOM_DEVICE_OK) tell(FAILURE, &code, sizeof code);
}

void tom_device_panic(void) { tell(FAILURE, NULL, 0); }

static void transmit(void *context, const uint8_t *packet, size_t len) { tell(PACKET, packet, len); }

static void on_message(void *context, const uint8_t *from, const uint8_t *payload, size_t len) {
    tell(COMMAND, payload, len);
}

static void on_outcome(void *context, const uint8_t *id, bool is_proven) { tell(PROOF, &is_proven, 1); }

static void start(void) {
    uint8_t secret[32], entropy[32], page_bytes[TOM_DEVICE_PAGE_LEN];
    char address[TOM_DEVICE_ADDRESS_LEN];
    const tom_device_config config = {
        .size = sizeof config, .secret = secret, .entropy = entropy, .page = page_bytes,
        .transmit = transmit, .on_message = on_message, .on_outcome = on_outcome,
    };
    board_read(secret, sizeof secret);
    board_read(entropy, sizeof entropy);
    board_read(page_bytes, sizeof page_bytes);
    expect_ok(tom_device_read_page(page_bytes, &page));
    expect_ok(tom_device_start_udp(device, sizeof device, &config, 0));
    expect_ok(tom_device_address(device, address));
    tell(ADDRESS, address, sizeof address - 1);
}

/* A turn begins with the time, and a packet that may be empty. Returns the time. */
static uint64_t receive(void) {
    static uint8_t packet[TOM_DEVICE_MAX_PACKET];
    uint64_t now;
    uint16_t len;
    board_read(&now, sizeof now);
    board_read(&len, sizeof len);
    board_read(packet, len);
    if (len > 0) expect_ok(tom_device_receive(device, now, packet, len, 0));
    return now;
}

int main(void) {
    static const uint8_t reading[] = {'2', '1', '.', '5'};
    tom_device_sleep sleep = {.size = sizeof sleep};
    bool has_sent = false;
    start();
    for (;;) {
        const uint64_t now = receive();
        uint64_t unix_time;
        if (!has_sent && tom_device_time(device, now, &unix_time) == TOM_DEVICE_OK) {
            expect_ok(tom_device_send(device, now, page.recipient, reading, sizeof reading, 0, NULL));
            has_sent = true;
        }
        expect_ok(tom_device_run(device, now, &sleep));
        tell(TURN_ENDS, NULL, 0);
    }
}
