/* What sensor.c needs of a PC, or of an emulated board. */
#include <stddef.h>
#include <stdint.h>

/* Both block until all bytes have passed the line to run.py. */
void board_read(void *bytes, size_t len);
void board_write(const void *bytes, size_t len);
