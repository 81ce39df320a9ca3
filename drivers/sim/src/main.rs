//! The command `tom-sim`.

use std::process::ExitCode;

/// Nodes change threads all the time, so most memory is freed by another thread than has allocated it.
#[cfg(unix)]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    tom_sim::cli::main()
}
