//! Nothing waits in silence: neither what waits for the user, nor what the user waits for.

mod for_user;
mod reasons;

use std::fs::File;
use std::io::Write;
use std::process::{Child, Stdio};

use crate::common::{Dir, tom, wait_for};

/// A command whose stdin stays open, and whose output goes to files. It is killed with this.
struct Watched {
    process: Child,
    output: Dir,
}

impl Watched {
    fn start(dir: &Dir, args: &[&str]) -> Self {
        let output = Dir::new("output");
        std::fs::create_dir_all(output.path()).unwrap();
        let file = |name| File::create(output.path().join(name)).unwrap();
        let mut command = tom();
        command.args(["--data", dir.text()]).args(args);
        command.current_dir(output.path()).stdin(Stdio::piped());
        command.stdout(file("stdout")).stderr(file("stderr"));
        let process = command.spawn().unwrap();
        Self { process, output }
    }

    fn types(&self, line: &str) {
        let _it_may_have_ended = writeln!(self.process.stdin.as_ref().unwrap(), "{line}");
    }

    fn printed(&self, stream: &str) -> String {
        let bytes = std::fs::read(self.output.path().join(stream)).unwrap();
        String::from_utf8_lossy(&bytes).into_owned()
    }

    fn wait_for_note(&self, words: &str) {
        wait_for(words, || self.printed("stderr").contains(words));
    }

    fn has_ended(&mut self) -> bool {
        self.process.try_wait().unwrap().is_some()
    }
}

impl Drop for Watched {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
