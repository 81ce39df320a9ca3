/* The start that all four programs share. */
#ifndef DEVICE_H
#define DEVICE_H

#include "board.h"

/* The library's memory. */
extern uint64_t device[];

/* Adds the board's secret, entropy and network to `config`, and starts the device. `page` has the fields of its page. */
void device_start(tom_device_config config, const tom_device_page *page);

/* Ends in board_fail() unless a call of the library has succeeded. */
void expect_ok(int32_t code, const char *why);

bool is_command(const tom_device_command *command, const char *text);

static inline uint64_t earlier(uint64_t one_ms, uint64_t other_ms) { return one_ms < other_ms ? one_ms : other_ms; }

#endif
