/* The parts that neither board really has. Files in the working folder stand for what outlives a power cut. */
#include <string.h>

#include "board.h"
#include "host.h"

#define ERASED 0xFF

void board_entropy(uint8_t bytes[32]) {
    if (!host_read("/dev/urandom", 0, bytes, 32)) board_fail("no entropy");
}

void board_secret(uint8_t bytes[32]) {
    if (host_read("secret.bin", 0, bytes, 32)) return;
    board_entropy(bytes);
    if (!host_write("secret.bin", 0, bytes, 32)) board_fail("the secret cannot be stored");
}

uint32_t board_calendar(void) {
    uint32_t lead;
    if (!host_read("calendar.bin", 0, &lead, sizeof lead)) return 0;
    return host_seconds() + lead;
}

void board_set_calendar(uint32_t unix_time) {
    const uint32_t lead = unix_time - host_seconds();
    if (!host_write("calendar.bin", 0, &lead, sizeof lead)) board_fail("the calendar cannot be set");
}

/* The emulated room gets a tenth of a degree warmer with each reading. */
const char *board_temperature(void) {
    static unsigned tenths = 200;
    static char text[] = "00.0";
    text[0] = '0' + tenths / 100 % 10;
    text[1] = '0' + tenths / 10 % 10;
    text[3] = '0' + tenths % 10;
    tenths++;
    return text;
}

void board_set_relay(bool is_on) { board_log_text("relay", is_on ? "on" : "off"); }

void board_log(const char *what, const void *text, size_t len) {
    const uint8_t *bytes = text;
    char line[96] = "";
    strncat(line, what, 16);
    size_t end = strlen(line);
    if (len > 0) line[end++] = ' ';
    for (size_t at = 0; at < len && end < sizeof line - 2; at++) {
        line[end++] = bytes[at] >= ' ' && bytes[at] <= '~' ? bytes[at] : '?';
    }
    line[end] = '\n';
    host_print(line);
}

void board_log_text(const char *what, const char *text) { board_log(what, text, strlen(text)); }

void board_log_number(const char *what, uint32_t number) {
    char digits[10];
    size_t first = sizeof digits;
    do {
        digits[--first] = '0' + number % 10;
        number /= 10;
    } while (number > 0);
    board_log(what, digits + first, sizeof digits - first);
}

void board_fail(const char *why) {
    board_log_text("error:", why);
    host_fail();
}

void tom_device_panic(void) { board_fail("a bug in the library"); }

void flash_read(uint32_t offset, void *bytes, size_t len) {
    if (!host_read("flash.bin", offset, bytes, len)) board_fail("flash.bin is missing or too short");
}

/* It is as strict as flash with error correction, so that a test notices what would damage that. */
void flash_write(uint32_t offset, const void *bytes, size_t len) {
    if (offset % FLASH_WORD != 0 || len % FLASH_WORD != 0) board_fail("a write to flash is not aligned");
    for (size_t at = 0; at < len; at += FLASH_WORD) {
        uint64_t word;
        flash_read(offset + at, &word, sizeof word);
        if (word != UINT64_MAX) board_fail("a write to flash that is not erased");
    }
    if (!host_write_flash("flash.bin", offset, bytes, len)) board_fail("the flash cannot be written");
}

void flash_erase_sector(uint32_t offset) {
    uint8_t erased[FLASH_SECTOR / 8];
    memset(erased, ERASED, sizeof erased);
    if (offset % FLASH_SECTOR != 0) board_fail("an erasure is not aligned");
    for (size_t at = 0; at < FLASH_SECTOR; at += sizeof erased) {
        if (!host_write_flash("flash.bin", offset + at, erased, sizeof erased)) board_fail("the flash cannot be erased");
    }
}
