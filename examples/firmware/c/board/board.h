/* What the sensor needs from its board. Here that is QEMU's mps2-an386, with FreeRTOS and lwIP. */
#ifndef BOARD_H
#define BOARD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define REGISTER(address) (*(volatile uint32_t *)(address))

/* Where the file from `tom provision` is flashed. */
extern const uint8_t board_page[];

uint64_t board_now_ms(void);
bool board_entropy(uint8_t bytes[32]);
/* The device draws it at its first start, and keeps it. */
bool board_secret(uint8_t bytes[32]);
const char *board_temperature(void);
void board_log(const char *what, const void *text, size_t len);
void board_fail(const char *why);

bool network_start(const uint8_t ip[4], uint16_t port, void (*on_packet)(uint8_t *packet, size_t len));
void network_send(void *context, const uint8_t *packet, size_t len);
/* Returns at `until_ms`, or after a frame if it `listens`. */
void network_wait(uint64_t until_ms, bool listens);

void sensor_task(void *unused);

#endif
