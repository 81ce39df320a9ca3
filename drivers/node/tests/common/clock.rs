//! Wall clocks that are wrong.

use std::path::PathBuf;
use std::process::Command;

use super::{Dir, skip};

/// A library that, loaded before others, moves the wall clock of a process: by `CLOCK_AHEAD` seconds, and by those in
/// the file `CLOCK`, eight bytes that may change while it runs. `None`, and a word about it, without a C compiler.
pub(crate) fn clock_shim(dir: &Dir) -> Option<PathBuf> {
    const SOURCE: &str = r#"
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
static const volatile int64_t *set;
__attribute__((constructor)) static void find(void) {
    const char *path = getenv("CLOCK");
    int file = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    void *at = file < 0 ? MAP_FAILED : mmap(0, sizeof *set, PROT_READ, MAP_SHARED, file, 0);
    if (at != MAP_FAILED) set = at;
}
int clock_gettime(clockid_t id, struct timespec *out) {
    static int (*real)(clockid_t, struct timespec *);
    if (!real) real = dlsym(RTLD_NEXT, "clock_gettime");
    int result = real(id, out);
    const char *ahead = getenv("CLOCK_AHEAD");
    if (id == CLOCK_REALTIME && ahead) out->tv_sec += atol(ahead);
    if (id == CLOCK_REALTIME && set) out->tv_sec += *set;
    return result;
}
"#;
    std::fs::create_dir_all(dir.path()).unwrap();
    let (source, library) = (dir.path().join("clock.c"), dir.path().join("clock.so"));
    std::fs::write(&source, SOURCE).unwrap();
    let args = ["-shared", "-fPIC", "-o"];
    let built = Command::new("cc")
        .args(args)
        .arg(&library)
        .arg(&source)
        .arg("-ldl")
        .status();
    let Ok(status) = built else {
        skip("needs a C compiler to set clocks wrong");
        return None;
    };
    assert!(status.success(), "the clock's library does not compile");
    Some(library)
}
