//! Ends a port or a node together with all that it has started, as a script, `go run` or `npm start` does.

use std::io;
use std::process::{Child, Command};

/// A child that ends with this value. On Unix its whole process group does, also if this process is killed.
#[derive(Debug)]
pub(crate) struct Group {
    pub(crate) leader: Child,
    #[cfg(unix)]
    _guard: unix::Guard,
}

impl Group {
    #[cfg(unix)]
    pub(crate) fn spawn(command: &mut Command) -> io::Result<Self> {
        let mut guard = unix::Guard::start()?;
        let leader = guard.spawn(command)?;
        Ok(Self {
            leader,
            _guard: guard,
        })
    }

    #[cfg(not(unix))]
    pub(crate) fn spawn(command: &mut Command) -> io::Result<Self> {
        command.spawn().map(|leader| Self { leader })
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        let _gone = self.leader.kill();
        let _status = self.leader.wait();
    }
}

#[cfg(unix)]
mod unix {
    use std::io::{self, Write as _};
    use std::os::unix::process::CommandExt as _;
    use std::process::{Child, Command, Stdio};

    /// Reads the id of a group, and kills that group at the end of its input.
    const SCRIPT: &str = r#"read -r group || exit; read -r end; kill -s KILL -- "-$group""#;

    /// A shell that outlives this process just long enough to kill a group.
    ///
    /// Ctrl-C does not reach another group, and no signal handler sees SIGKILL. But a process always closes its pipes when it ends.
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

        /// Starts the leader of the group to guard.
        pub(super) fn spawn(&mut self, command: &mut Command) -> io::Result<Child> {
            let input = self.0.stdin.as_mut().ok_or(io::ErrorKind::BrokenPipe)?;
            let leader = command.process_group(0).spawn()?;
            writeln!(input, "{}", leader.id())?;
            Ok(leader)
        }
    }

    impl Drop for Guard {
        fn drop(&mut self) {
            // This closes its input first.
            let _status = self.0.wait();
        }
    }
}
