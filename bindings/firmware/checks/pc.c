/* On a PC the line is the standard input and output. */
#include <stdio.h>
#include <stdlib.h>

#include "board.h"

void board_read(void *bytes, size_t len) {
    fflush(stdout);
    if (fread(bytes, 1, len, stdin) != len) exit(EXIT_FAILURE);
}

void board_write(const void *bytes, size_t len) {
    if (len > 0 && fwrite(bytes, 1, len, stdout) != len) exit(EXIT_FAILURE);
}
