//! What a node tells Prometheus.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use crate::common::{Dir, Node};

fn get(at: &str, path: &str) -> (String, String) {
    ask(at, "GET", path)
}

/// One request, whole: head and body.
fn ask(at: &str, method: &str, path: &str) -> (String, String) {
    ask_host(at, at, method, path)
}

fn ask_host(at: &str, host: &str, method: &str, path: &str) -> (String, String) {
    let mut stream = TcpStream::connect(at).unwrap();
    stream
        .set_read_timeout(Some(Duration::from_secs(60)))
        .unwrap();
    write!(stream, "{method} {path} HTTP/1.1\r\nHost: {host}\r\n\r\n").unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap();
    let (head, body) = answer.split_once("\r\n\r\n").unwrap();
    (head.into(), body.into())
}

#[test]
fn metrics_are_served_in_prometheus_text_format() {
    let dir = Dir::new("metrics");
    let args = ["--listen", "127.0.0.1:0", "--metrics", "127.0.0.1:0"];
    let node = Node::start(&dir, &args);
    let at = node.ready["metrics"].as_str().unwrap();
    let (head, body) = get(at, "/metrics");
    assert!(head.starts_with("HTTP/1.1 200 OK"), "{head}");
    assert!(head.contains("version=0.0.4"), "{head}");
    assert!(head.contains(&format!("Content-Length: {}", body.len())));
    for line in [
        "tom_links 0",
        "tom_role{role=\"client\"} 1",
        "tom_role{role=\"relay\"} 0",
        "tom_balance 0",
        "tom_observed 0",
        "tom_sent_total 0",
        "tom_drops_total{reason=\"Truncated\"} 0",
    ] {
        assert!(body.lines().any(|other| other == line), "{line}:\n{body}");
    }
    assert!(
        !body.contains("\ntom_prompt_percent"),
        "it is not measured yet"
    );
    // Every sample belongs to the family announced last, and is a name, labels and a number.
    let mut family = "";
    for line in body.lines() {
        if let Some(about) = line.strip_prefix("# TYPE ") {
            family = about.split(' ').next().unwrap();
        } else if !line.starts_with('#') {
            let (name, value) = line.rsplit_once(' ').unwrap();
            assert_eq!(name.split('{').next().unwrap(), family);
            value.parse::<u64>().unwrap();
        }
    }
    assert!(get(at, "/").0.contains("404"));
    assert!(get(at, "/metricsx").0.contains("404"));
    // Those who scrape may add parameters, or look before they fetch.
    let (head, same) = get(at, "/metrics?name=tom_links");
    assert!(head.starts_with("HTTP/1.1 200 OK") && same.contains("tom_links 0"));
    let (head, none) = ask(at, "HEAD", "/metrics");
    assert!(head.starts_with("HTTP/1.1 200 OK") && none.is_empty());
    assert!(!head.contains("Content-Length: 0"), "{head}");
}

#[test]
fn metrics_for_everybody_are_refused() {
    let dir = Dir::new("metrics-all");
    let (code, _, err) = dir.run(&["node", "--metrics", "0.0.0.0:9464"]);
    assert_eq!(code, 2);
    assert!(err.contains("on this machine alone"), "{err}");
}

#[test]
fn a_page_that_has_rebound_its_name_gets_no_metrics() {
    let dir = Dir::new("metrics-host");
    let args = ["--listen", "127.0.0.1:0", "--metrics", "127.0.0.1:0"];
    let node = Node::start(&dir, &args);
    let at = node.ready["metrics"].as_str().unwrap();
    let is_served = |host| {
        ask_host(at, host, "GET", "/metrics")
            .1
            .contains("tom_links")
    };
    for host in [
        "localhost",
        "LocalHost:9000",
        "127.0.0.1",
        "[::1]",
        "[::1]:9464",
    ] {
        assert!(is_served(host), "{host}");
    }
    for host in [
        "page.example:9464",
        "localhost.example",
        "127.0.0.1.example",
        "",
    ] {
        assert!(!is_served(host), "{host}");
    }
}
