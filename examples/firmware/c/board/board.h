/* What the programs need from a board: QEMU's mps2-an386 (board.c, network.c) or a PC (pc.c). Both use emulated.c. */
#ifndef BOARD_H
#define BOARD_H

#include "tom_device.h"

/* NOR flash for data. It is erased in sectors, and each 8 bytes can then be written once. */
#define FLASH_SECTOR 4096
#define FLASH_WORD 8
/* The first four sectors are the program's. The bootloader's second slot follows. */
#define FLASH_SLOT (4 * FLASH_SECTOR)
#define FLASH_SLOT_LEN (64 * FLASH_SECTOR)
/* Where in the slot an update starts: the second sector for MCUboot's "swap using offset", and 0 for its other modes. */
#ifndef FLASH_IMAGE_OFFSET
#define FLASH_IMAGE_OFFSET FLASH_SECTOR
#endif

/* The TOM_DEVICE_LONG_PAGE_LEN bytes where the file from `tom provision` is flashed. */
const uint8_t *board_page(void);

uint64_t board_now_ms(void);
/* A calendar clock with a battery of its own, in seconds since 1970. It gives 0 until it has been set. */
uint32_t board_calendar(void);
void board_set_calendar(uint32_t unix_time);

void board_entropy(uint8_t bytes[32]);
/* The device draws it at its first start, and keeps it. */
void board_secret(uint8_t bytes[32]);

/* Four characters, such as "21.5". */
const char *board_temperature(void);
void board_set_relay(bool is_on);

void board_log(const char *what, const void *text, size_t len);
void board_log_text(const char *what, const char *text);
void board_log_number(const char *what, uint32_t number);
_Noreturn void board_fail(const char *why);
_Noreturn void board_reboot(void);

/* A fault of the flash ends in board_fail(). */
void flash_read(uint32_t offset, void *bytes, size_t len);
void flash_write(uint32_t offset, const void *bytes, size_t len);
void flash_erase_sector(uint32_t offset);

/* `identity` is the device's address. It does not wait for the network. */
void network_start(const char *identity, void (*on_packet)(uint8_t *packet, size_t len));
/* Packets go to the page's gateway from now on. They are dropped while its address is unknown. */
void network_follow(const tom_device_page *page);
void network_send(void *context, const uint8_t *packet, size_t len);
/* Returns at `until_ms`, or after a packet if it `listens`. */
void network_wait(uint64_t until_ms, bool listens);

/* Each program defines it. */
_Noreturn void program_main(void);

#endif
