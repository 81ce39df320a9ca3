//! Ends a port or a node together with all that it has started, as a script, `go run` or `npm start` does.

use std::io;
use std::process::{Child, Command};

/// A child that ends with this value. On Unix its whole process group does, also if this process is killed.
#[derive(Debug)]
pub(crate) struct Group {
    pub(crate) child: Child,
    #[cfg(unix)]
    _guard: unix::Guard,
}

impl Group {
    #[cfg(unix)]
    pub(crate) fn spawn(command: &mut Command) -> io::Result<Self> {
        let guard = unix::Guard::start()?;
        let child = guard.spawn(command)?;
        Ok(Self {
            child,
            _guard: guard,
        })
    }

    #[cfg(not(unix))]
    pub(crate) fn spawn(command: &mut Command) -> io::Result<Self> {
        command.spawn().map(|child| Self { child })
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        let _gone = self.child.kill();
        let _status = self.child.wait();
    }
}

#[cfg(unix)]
mod unix {
    use std::io;
    use std::os::unix::process::CommandExt as _;
    use std::process::{Child, Command, Stdio};

    /// Kills its own group at the end of its input.
    const SCRIPT: &str = "read -r end; kill -s KILL 0";

    /// A shell that leads a process group, and outlives this process just long enough to kill it.
    ///
    /// Ctrl-C does not reach another group, and no signal handler sees SIGKILL. But a process always closes its pipes when it ends.
    /// The group exists before its first member, so no member is ever unguarded.
    #[derive(Debug)]
    pub(super) struct Guard(Child);

    impl Guard {
        pub(super) fn start() -> io::Result<Self> {
            Command::new("/bin/sh")
                .args(["-c", SCRIPT])
                .stdin(Stdio::piped())
                .stdout(Stdio::null())
                .stderr(Stdio::null())
                .process_group(0)
                .spawn()
                .map(Self)
        }

        /// Starts a member of the group.
        pub(super) fn spawn(&self, command: &mut Command) -> io::Result<Child> {
            let group = self.0.id().cast_signed();
            command.process_group(group).spawn()
        }
    }

    impl Drop for Guard {
        fn drop(&mut self) {
            // This closes its input first.
            let _status = self.0.wait();
        }
    }
}
