/* For the static MIPS builds. There, rustix looks up statx, syncfs and renameat2 with dlsym. musl's dlsym is assembly
 * that expects its own address in $t9, which only position-independent callers provide, so it would crash.
 * A static program has no symbols to look up anyway, and rustix then makes the system call itself. */

#include <stddef.h>

void *dlsym(void *handle, const char *name) {
  (void)handle;
  (void)name;
  return NULL;
}
