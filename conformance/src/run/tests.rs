use serde_json::json;

use super::*;

/// Whether a port that has answered only this transcript with `unsupported` counts as having declined.
fn declines(name: &str) -> bool {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("transcripts/{name}.json"));
    let transcript = transcript::read(&path).unwrap();
    let port =
        json!({ "name": "x", "version": "1", "language": "sh", "spec": "0.1", "profiles": [] });
    let case = json!({
        "case": name, "area": "", "comment": "", "specRef": "", "rules": [], "status": Status::Unsupported,
    });
    let results = json!({ "suite": "", "profile": "", "port": port, "tookMs": 0, "cases": [case] });
    let results = serde_json::from_value(results).unwrap();
    has_declined(&results, &[(path, transcript)])
}

#[test]
fn a_port_may_leave_out_a_capacity_but_not_the_open_network() {
    assert!(!declines("recipients-turn-over.node"));
    assert!(declines("kept-for-somebody-away.node"));
}
