/* What emulated.c borrows from the computer on which a board runs. */
#ifndef HOST_H
#define HOST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

bool host_read(const char *path, uint32_t offset, void *bytes, size_t len);
/* It makes the file if there is none. */
bool host_write(const char *path, uint32_t offset, const void *bytes, size_t len);
/* Like host_write(), but a test can cut the power midway. */
bool host_write_flash(const char *path, uint32_t offset, const void *bytes, size_t len);
void host_print(const char *text);
/* Seconds that also pass while the board is off. */
uint32_t host_seconds(void);
_Noreturn void host_fail(void);

#endif
