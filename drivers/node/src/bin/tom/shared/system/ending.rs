//! The ways in which a process is asked to end.

use std::io::Read;

use futures_util::future::{BoxFuture, FutureExt, select_all};
use tokio::sync::Notify;

static INTERRUPTED: Notify = Notify::const_new();

/// Acts as Ctrl-C does, for a terminal that sends no signal.
pub(crate) fn interrupt() {
    INTERRUPTED.notify_one();
}

/// Waits for a request to end, which counts from this call on. With `with_stdin`, the end of stdin is one.
pub(crate) fn requested(with_stdin: bool) -> impl Future<Output = ()> + Unpin {
    let mut ways = signals();
    ways.push(INTERRUPTED.notified().boxed());
    if with_stdin {
        let runtime = tokio::runtime::Handle::current();
        // A thread of its own, since reading stdin cannot be cancelled.
        std::thread::spawn(move || {
            follow_parent(&runtime);
            interrupt();
        });
    }
    select_all(ways).map(drop)
}

/// The byte on stdin with which the demo suspends a node where there is no signal for that. The next one resumes it.
pub(crate) const SUSPEND: u8 = 0x13;

/// Returns when stdin ends.
fn follow_parent(runtime: &tokio::runtime::Handle) {
    let mut suspended = None;
    for byte in std::io::stdin().lock().bytes().map_while(Result::ok) {
        if cfg!(not(unix)) && suspended.take().is_none() && byte == SUSPEND {
            let (hold, resumed) = std::sync::mpsc::channel::<()>();
            // This blocks the node's only thread until `hold` is dropped.
            runtime.spawn(async move { resumed.recv() });
            suspended = Some(hold);
        }
    }
}

#[cfg(unix)]
fn signals() -> Vec<BoxFuture<'static, ()>> {
    use tokio::signal::unix::{SignalKind, signal};
    let hangup = (!ignores_hangup()).then(SignalKind::hangup);
    let kinds = [
        SignalKind::interrupt(),
        SignalKind::terminate(),
        SignalKind::quit(),
    ];
    let signals = kinds
        .into_iter()
        .chain(hangup)
        .filter_map(|kind| signal(kind).ok());
    let wait = |mut signal: tokio::signal::unix::Signal| async move { _ = signal.recv().await };
    signals.map(|signal| wait(signal).boxed()).collect()
}

/// A handler would undo `nohup`. Only Linux tells what is ignored; `nohup` also takes stdout off the terminal.
#[cfg(unix)]
fn ignores_hangup() -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    match status.lines().find_map(|line| line.strip_prefix("SigIgn:")) {
        // The lowest bit of the mask is signal 1, SIGHUP.
        Some(mask) => u128::from_str_radix(mask.trim(), 16).is_ok_and(|mask| mask & 1 != 0),
        None => !std::io::IsTerminal::is_terminal(&std::io::stdout()),
    }
}

#[cfg(windows)]
fn signals() -> Vec<BoxFuture<'static, ()>> {
    use tokio::signal::windows;
    // Each has a type of its own.
    macro_rules! all {
        ($($event:ident),*) => {
            [$(windows::$event().map(|mut event| async move { _ = event.recv().await }.boxed())),*]
        };
    }
    let all = all!(ctrl_c, ctrl_break, ctrl_close, ctrl_shutdown);
    all.into_iter().flatten().collect()
}

/// Makes the system kill this process when its parent exits, even if it is suspended.
pub(crate) fn die_with_parent() {
    #[cfg(any(target_os = "linux", target_os = "android"))]
    {
        let kill = rustix::process::Signal::KILL;
        let _ = rustix::process::set_parent_process_death_signal(Some(kill));
    }
}
