// A sensor on the firmware library: sensor CASE FOLDER [ARGUMENT...]. It exits with 0 only if the case holds.
// FOLDER has what outlasts a power cut: page.bin, flash.bin and memo.bin. It prints what it hears, a line each.
#define _DEFAULT_SOURCE
#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <tom_device.h>
#include <unistd.h>

#define MUST(holds) ((holds) ? (void)0 : (fprintf(stderr, "line %d: %s\n", __LINE__, #holds), exit(1)))
#define OK(call) MUST((call) == TOM_DEVICE_OK)

// The header's sizes hold only for 32 bits.
static _Alignas(8) uint8_t device[1 << 18];
static uint8_t secret[TOM_DEVICE_KEY_LEN] = {1};
static uint8_t entropy[TOM_DEVICE_KEY_LEN];
static uint8_t page_bytes[TOM_DEVICE_PAGE_LEN];
static uint8_t memo[TOM_DEVICE_MEMO_LEN];
static uint8_t cells[16384];
static tom_device_page page = {.size = sizeof page};
static tom_device_sleep rest = {.size = sizeof rest};
static int line = -1;
static bool is_radio;
static uint8_t last_id[TOM_DEVICE_ID_LEN];
static bool is_last_proven;

static uint64_t now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (uint64_t)time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

static bool load(const char *name, void *bytes, size_t len) {
    FILE *file = fopen(name, "rb");
    if (!file) return false;
    MUST(fread(bytes, 1, len, file) == len);
    fclose(file);
    return true;
}

static void store(const char *name, const void *bytes, size_t len) {
    FILE *file = fopen(name, "wb");
    MUST(file);
    MUST(fwrite(bytes, 1, len, file) == len);
    MUST(!fclose(file));
}

// The flash

static bool flash_read(void *context, uint32_t offset, uint8_t *bytes, size_t len) {
    MUST(context == cells && offset + len <= sizeof cells);
    memcpy(bytes, cells + offset, len);
    return true;
}

static bool flash_write(void *context, uint32_t offset, const uint8_t *bytes, size_t len) {
    MUST(context == cells && offset + len <= sizeof cells && len % 8 == 0);
    // NOR flash can only clear bits.
    for (size_t at = 0; at < len; at++) cells[offset + at] &= bytes[at];
    return true;
}

static bool flash_erase(void *context, uint32_t offset, size_t len) {
    MUST(context == cells && offset + len <= sizeof cells && len % 4096 == 0);
    memset(cells + offset, 0xFF, len);
    return true;
}

static const tom_device_flash flash = {
    .size = sizeof flash,
    .len = sizeof cells,
    .context = cells,
    .read = flash_read,
    .write = flash_write,
    .erase = flash_erase,
};

// The radio is an RNode, which speaks KISS and adds the lead byte itself.

enum { END = 0xC0, ESCAPE = 0xDB, ESCAPED_END = 0xDC, ESCAPED_ESCAPE = 0xDD };
enum { DATA, FREQUENCY, BANDWIDTH, POWER, SPREADING, CODING, STATE };

static void tell_modem(uint8_t command, const uint8_t *body, size_t len) {
    uint8_t frame[2 * TOM_DEVICE_MAX_PACKET + 3] = {END, command};
    size_t end = 2;
    for (size_t at = 0; at < len; at++) {
        if (body[at] == END || body[at] == ESCAPE) {
            frame[end++] = ESCAPE;
            frame[end++] = body[at] == END ? ESCAPED_END : ESCAPED_ESCAPE;
        } else {
            frame[end++] = body[at];
        }
    }
    frame[end++] = END;
    MUST(write(line, frame, end) == (ssize_t)end);
}

static void open_modem(const char *path) {
    line = open(path, O_RDWR | O_NOCTTY | O_NONBLOCK);
    MUST(line >= 0);
    // A sleeper has missed what came while it was off.
    uint8_t missed[256];
    while (read(line, missed, sizeof missed) > 0) {}
    uint32_t frequency = htonl(page.frequency_hz);
    uint32_t bandwidth = htonl(page.bandwidth_hz);
    tell_modem(FREQUENCY, (uint8_t *)&frequency, sizeof frequency);
    tell_modem(BANDWIDTH, (uint8_t *)&bandwidth, sizeof bandwidth);
    tell_modem(POWER, &page.power_dbm, 1);
    tell_modem(SPREADING, &page.spreading, 1);
    tell_modem(CODING, &page.coding, 1);
    tell_modem(STATE, &(uint8_t){1}, 1);
}

static void take_from_modem(uint8_t byte) {
    static uint8_t frame[TOM_DEVICE_MAX_PACKET];
    static size_t len;
    static bool is_escaped;
    if (byte == END) {
        if (len > 1 && frame[0] == DATA && rest.listens) OK(tom_device_receive(device, now(), frame + 1, len - 1, 0));
        len = 0;
    } else if (byte != ESCAPE) {
        MUST(len < sizeof frame);
        if (is_escaped) byte = byte == ESCAPED_END ? END : ESCAPE;
        frame[len++] = byte;
    }
    is_escaped = byte == ESCAPE && !is_escaped;
}

static void open_socket(void) {
    struct sockaddr_in gateway = {.sin_family = AF_INET, .sin_port = htons(page.gateway_port)};
    memcpy(&gateway.sin_addr, page.gateway_ip, sizeof page.gateway_ip);
    line = socket(AF_INET, SOCK_DGRAM, 0);
    MUST(!connect(line, (struct sockaddr *)&gateway, sizeof gateway));
}

// The callbacks

static void transmit(void *context, const uint8_t *packet, size_t len) {
    MUST(context == device && len <= TOM_DEVICE_MAX_PACKET);
    if (line < 0) return;
    if (is_radio) tell_modem(DATA, packet, len);
    else send(line, packet, len, 0);
}

// The modem listens before it talks.
static bool is_clear(void *context) { return context == device; }

static void on_command(void *context, const tom_device_command *command) {
    MUST(context == device && !memcmp(command->from, page.recipient, sizeof page.recipient));
    MUST(tom_device_run(device, now(), &rest) == TOM_DEVICE_BUSY);
    printf("command %.*s\n", (int)command->len, command->payload);
}

void tom_device_panic(void) { abort(); }

static void on_outcome(void *context, const uint8_t *id, bool is_proven) {
    MUST(context == device && is_proven);
    if (!memcmp(id, last_id, sizeof last_id)) is_last_proven = true;
}

static tom_device_config config = {
    .size = sizeof config,
    .sleeps = true,
    .context = device,
    .transmit = transmit,
    .is_clear = is_clear,
    .on_command = on_command,
    .on_outcome = on_outcome,
    .secret = secret,
    .entropy = entropy,
    .page = page_bytes,
};

// Running

static void start_radio(void) {
    is_radio = true;
    if (!load("flash.bin", cells, sizeof cells)) memset(cells, 0xFF, sizeof cells);
    if (load("memo.bin", memo, sizeof memo)) config.memo = memo;
    config.flash = &flash;
    OK(tom_device_start_radio(device, sizeof device, &config, now()));
}

static void step(void) {
    OK(tom_device_run(device, now(), &rest));
    uint64_t time = now();
    uint64_t wait = rest.wake_at_ms > time ? rest.wake_at_ms - time : 0;
    struct pollfd input = {.fd = line, .events = POLLIN};
    if (poll(&input, 1, wait < 200 ? (int)wait : 200) <= 0) return;
    uint8_t bytes[TOM_DEVICE_MAX_PACKET];
    ssize_t len = read(line, bytes, sizeof bytes);
    if (is_radio) {
        for (ssize_t at = 0; at < len; at++) take_from_modem(bytes[at]);
    } else if (len > 0) {
        OK(tom_device_receive(device, now(), bytes, len, 0));
    }
    OK(tom_device_run(device, now(), &rest));
}

static int32_t send_reading(const char *text) {
    return tom_device_send(device, now(), page.recipient, (const uint8_t *)text, strlen(text), 0, last_id);
}

// Returns once the reading is proven, and the device may lose its power.
static void report(const char *text) {
    int32_t result = send_reading(text);
    while (result == TOM_DEVICE_NO_TIME || result == TOM_DEVICE_FULL) {
        step();
        result = send_reading(text);
    }
    OK(result);
    while (!is_last_proven || !rest.may_power_off) step();
}

static void power_off(void) {
    OK(tom_device_memo(device, now(), memo));
    store("memo.bin", memo, sizeof memo);
    store("flash.bin", cells, sizeof cells);
}

// The cases

static void print_address(void) {
    char address[TOM_DEVICE_ADDRESS_LEN];
    OK(tom_device_start_udp(device, sizeof device, &config, now()));
    OK(tom_device_address(device, address));
    puts(address);
}

static void print_page(void) {
    const uint8_t *ip = page.gateway_ip;
    printf("every %u s, %u.%u.%u.%u:%u, ", page.interval_s, ip[0], ip[1], ip[2], ip[3], page.gateway_port);
    printf("%u Hz, %u Hz, SF%u, 4/%u, %u dBm\n", page.frequency_hz, page.bandwidth_hz, page.spreading, page.coding, page.power_dbm);
}

// With another key, so that it is not the guest on the air.
static void over_udp(const char *reading) {
    secret[0] = 2;
    open_socket();
    OK(tom_device_start_udp(device, sizeof device, &config, now()));
    report(reading);
}

static void wake_up(const char *modem, const char *reading) {
    open_modem(modem);
    start_radio();
    report(reading);
    power_off();
}

// It has no radio, so only the memo can have told it the time, and the reading stays in the flash.
static void unheard(const char *slept_ms, const char *reading) {
    config.slept_ms = atoi(slept_ms);
    start_radio();
    OK(send_reading(reading));
    power_off();
}

int main(int argc, char **argv) {
    MUST(argc >= 3 && !chdir(argv[2]));
    MUST(getrandom(entropy, sizeof entropy, 0) == sizeof entropy);
    MUST(load("page.bin", page_bytes, sizeof page_bytes));
    OK(tom_device_read_page(page_bytes, &page));
    const char *what = argv[1];
    if (!strcmp(what, "address")) print_address();
    else if (!strcmp(what, "page")) print_page();
    else if (!strcmp(what, "udp") && argc == 4) over_udp(argv[3]);
    else if (!strcmp(what, "radio") && argc == 5) wake_up(argv[3], argv[4]);
    else if (!strcmp(what, "unheard") && argc == 5) unheard(argv[3], argv[4]);
    else MUST(!"the cases are address, page, udp READING, radio MODEM READING and unheard SLEPT_MS READING");
}
