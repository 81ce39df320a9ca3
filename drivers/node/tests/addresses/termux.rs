//! A node in the surroundings that Termux has on Android.

use std::process::{Child, Stdio};

use super::*;

/// Leaves a process no resolver, no `/etc/hosts`, no `/proc/net` and no `/tmp`. Its mounts end with it.
const ENTER: &str = r#"
    mount -t tmpfs none /mnt
    home=/mnt/data/data/com.termux/files/home
    mkdir -p $home
    mount --bind "$1" $home
    touch /mnt/tom
    mount --bind "$2" /mnt/tom
    shift 2
    cd $home
    for folder in /tmp /etc /proc/$$/net; do mount --no-mtab -t tmpfs -o ro none $folder; done
    exec env -i HOME=$home ./android /mnt/tom "$@"
"#;

struct Phone {
    machine: String,
    home: Dir,
    node: Option<Child>,
}

impl Phone {
    fn new(machine: String) -> Self {
        let home = Dir::new("termux");
        std::fs::create_dir(home.path()).unwrap();
        let mut compiler = Command::new("cc");
        compiler.arg(concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/tests/addresses/android.c"
        ));
        compiler.arg("-o").arg(home.path().join("android"));
        assert!(compiler.status().unwrap().success());
        Self {
            machine,
            home,
            node: None,
        }
    }

    fn command(&self, args: &[&str]) -> Command {
        let mut command = Command::new("ip");
        command.args(["netns", "exec", &self.machine, "sh", "-ec", ENTER, "sh"]);
        command.args([self.home.text(), env!("CARGO_BIN_EXE_tom")]);
        command.args(args).stdin(Stdio::null());
        command
    }

    /// What a command prints, if it succeeds.
    fn run(&self, args: &[&str]) -> Option<String> {
        let output = self
            .command(args)
            .stderr(Stdio::inherit())
            .output()
            .unwrap();
        let text = String::from_utf8(output.stdout).unwrap();
        output.status.success().then_some(text)
    }

    fn wait_for_invite_with(&self, host: &str) {
        wait_for(&format!("an invite names {host}"), || {
            self.run(&["invite"])
                .is_some_and(|invite| invite.contains(host))
        });
    }
}

impl Drop for Phone {
    fn drop(&mut self) {
        if let Some(node) = &mut self.node {
            let _ = node.kill();
            let _ = node.wait();
        }
    }
}

#[test]
fn a_node_without_dns_or_a_list_of_interfaces_joins_by_a_numeric_invite_and_notices_a_move() {
    let Some(lab) = Lab::new("termux", 2) else {
        return;
    };
    let friend = Host::start(&lab.machine(0), &[]);
    let invite = format!("tom://{}", friend.at(&["10.77.0.2"]));
    let mut phone = Phone::new(lab.machine(1));
    let log = phone.home.path().join("log");
    let mut node = phone.command(&["--log", "info", "node", "--join", &invite]);
    node.stdout(Stdio::null());
    node.stderr(std::fs::File::create(&log).unwrap());
    phone.node = Some(node.spawn().unwrap());
    phone.wait_for_invite_with("10.77.1.2");
    let address = phone.run(&["id"]).unwrap();
    let prove_both_ways = || {
        let sent = phone.run(&["send", friend.node.address(), "hi", "--wait", "60"]);
        assert!(sent.is_some());
        let (code, _, err) = friend
            .dir
            .run(&["send", address.trim(), "hi", "--wait", "60"]);
        assert_eq!(code, 0, "{err}");
    };
    prove_both_ways();

    lab.moves(1, 1);
    wait_for("the node notices the move", || {
        let said = std::fs::read_to_string(&log).unwrap();
        said.lines()
            .any(|line| line.contains("the network has changed") && line.contains("10.78.1.2"))
    });
    phone.wait_for_invite_with("10.78.1.2");
    prove_both_ways();
}
