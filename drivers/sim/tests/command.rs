//! Runs the command in a folder of its own.

use std::path::PathBuf;
use std::process::Command;

pub(crate) struct Folder(tempfile::TempDir);

impl Folder {
    /// The scenario is in `a.toml`.
    pub(crate) fn with(scenario: &str) -> Self {
        let folder = Self(tempfile::tempdir().expect("a directory"));
        folder.write("a.toml", scenario);
        folder
    }

    pub(crate) fn path(&self, file: &str) -> PathBuf {
        self.0.path().join(file)
    }

    pub(crate) fn write(&self, file: &str, text: &str) {
        std::fs::write(self.path(file), text).expect("room");
    }

    pub(crate) fn read(&self, file: &str) -> String {
        std::fs::read_to_string(self.path(file)).expect("a file")
    }

    /// Checks the exit code, and returns all that was printed.
    #[track_caller]
    pub(crate) fn expect(&self, code: i32, arguments: &str) -> String {
        let output = Command::new(env!("CARGO_BIN_EXE_tom-sim"))
            .args(arguments.split(' '))
            .current_dir(self.0.path())
            .output()
            .expect("the command runs");
        let said = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        assert_eq!(output.status.code(), Some(code), "{arguments}: {said}");
        said
    }
}
