/* Valgrind's client requests are macros, which Rust cannot call. */
#include <stddef.h>
#include <valgrind/memcheck.h>

void mark_secret(void *start, size_t len) { VALGRIND_MAKE_MEM_UNDEFINED(start, len); }

void mark_public(void *start, size_t len) { VALGRIND_MAKE_MEM_DEFINED(start, len); }
