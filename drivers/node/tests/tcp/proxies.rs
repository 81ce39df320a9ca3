//! WebSocket through real reverse proxies that choose their site by name, set up as the README says.
#![cfg(target_os = "linux")]

use std::process::{Child, Command, Stdio};

use super::*;
use crate::common::fixed_address;

const MANUAL: &str = include_str!("../../../../spec/src/manual/relay.md");

struct Proxy(Child);

impl Drop for Proxy {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// `config` makes the proxy's file from its own port and the README's lines in that language.
fn reach_through(language: &str, command: &[&str], config: impl Fn(u16, &str) -> String) {
    let [dir, visitor] = ["proxied", "visitor"].map(Dir::new);
    let node = Node::start(&dir, &[&LOCAL[..], &["--tcp", "127.0.0.1:0"]].concat());
    let lines = MANUAL
        .split(&format!("```{language}\n"))
        .nth(1)
        .unwrap()
        .split("```")
        .next()
        .unwrap();
    let lines = lines.replace("127.0.0.1:4433", node.ready["tcp"][0].as_str().unwrap());
    let front = fixed_address();
    std::fs::write(dir.path().join("proxy"), config(front.port(), &lines)).unwrap();
    let mut proxy = Command::new(command[0]);
    proxy
        .args(&command[1..])
        .current_dir(dir.path())
        .stderr(Stdio::null());
    let homes = ["HOME", "XDG_DATA_HOME", "XDG_CONFIG_HOME"].map(|name| (name, dir.path()));
    let Ok(_proxy) = proxy.envs(homes).spawn().map(Proxy) else {
        crate::common::skip(&format!("needs {}", command[0]));
        return;
    };
    wait_for("the proxy listens", || {
        std::net::TcpStream::connect(front).is_ok()
    });
    let peer = format!("{}@localhost:{}", node.address(), front.port());
    let options = [
        "--peer",
        &peer,
        "--tcp-fallback",
        "any",
        "--advertise",
        "none",
    ];
    let _visitor = Node::start(&visitor, &[&LOCAL[..], &options].concat());
    let (code, _, err) = visitor.run(&["send", node.address(), "hi", "--wait", "90"]);
    assert_eq!(code, 0, "{err}");
}

#[test]
fn nginx_finds_the_node_by_name_beside_its_default_site() {
    reach_through(
        "nginx",
        &["nginx", "-p", ".", "-c", "proxy", "-e", "log"],
        |port, lines| {
            let folders = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
                .map(|it| format!("{it}_temp_path tmp;"));
            format!(
                "daemon off; master_process off; pid pid; events {{}} http {{ access_log off; {}
             server {{ listen 127.0.0.1:{port} default_server; return 404; }}
             server {{ listen 127.0.0.1:{port}; server_name localhost; {lines} }} }}",
                folders.concat()
            )
        },
    );
}

#[test]
fn caddy_finds_its_certificate_and_the_node_by_name() {
    reach_through(
        "caddy",
        &[
            "caddy",
            "run",
            "--adapter",
            "caddyfile",
            "--config",
            "proxy",
        ],
        |port, lines| {
            format!(
                "{{\nadmin off\nskip_install_trust\nauto_https disable_redirects\nservers {{\nprotocols h1 h2\n}}\n}}\n\
             localhost:{port} {{\nbind 127.0.0.1\ntls internal\n{lines}}}\n"
            )
        },
    );
}
