# Builds into $(BUILD): the library with its default tables, the UDP program, and the conformance port.
BUILD ?= ../../../target/c-leaf
CFLAGS ?= -O2
STRICT = -std=c99 -Wall -Wextra -Wpedantic -Wvla -Werror -Isrc
POSIX = -D_POSIX_C_SOURCE=200809L

LIBRARY = $(wildcard src/*.c)
PORT = $(filter-out host/udp.c,$(wildcard host/*.c))
HEADERS = $(wildcard src/*.h host/*.h)

all: $(BUILD)/libtomleaf.a $(BUILD)/leaf-udp $(BUILD)/port

$(BUILD)/%.o: src/%.c $(HEADERS)
	@mkdir -p $(BUILD)
	$(CC) $(STRICT) $(CFLAGS) -c $< -o $@

$(BUILD)/libtomleaf.a: $(LIBRARY:src/%.c=$(BUILD)/%.o)
	rm -f $@
	$(AR) rcs $@ $^

$(BUILD)/leaf-udp: host/udp.c $(BUILD)/libtomleaf.a
	$(CC) $(STRICT) $(POSIX) $(CFLAGS) $^ -lsodium -o $@

# The same sources, with large tables.
$(BUILD)/port: $(PORT) $(LIBRARY) $(HEADERS)
	@mkdir -p $(BUILD)
	$(CC) $(STRICT) $(POSIX) $(CFLAGS) -Ihost -DTOM_CAPACITIES='"capacities.h"' $(PORT) $(LIBRARY) -lsodium -o $@

$(BUILD)/test-%: tests/%.c tests/check.h $(BUILD)/libtomleaf.a
	$(CC) $(STRICT) $(CFLAGS) $< $(BUILD)/libtomleaf.a -lsodium -o $@

test: $(BUILD)/test-link $(BUILD)/test-session
	$(BUILD)/test-link
	$(BUILD)/test-session

.PHONY: all test
