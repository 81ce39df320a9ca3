//! The address book is one, whether a program, the command or an editor changes it.

use serde_json::json;

use super::{Api, start};
use crate::common::{Dir, SOMEBODY};

#[test]
fn requests_and_the_file_of_names_see_each_other() {
    let dir = Dir::new("people");
    let _node = start(&dir, &[]);
    let mut api = Api::unix(&dir);
    let file = dir.path().join("names");
    std::fs::write(
        &file,
        format!("Ann {SOMEBODY}\r\n# verified: {SOMEBODY}\r\n"),
    )
    .unwrap();
    let name = |name| json!({ "do": "set_name", "name": name, "address": SOMEBODY });
    let ann = api.ask(name("Zoe\u{308}"));
    assert_eq!(ann["names"], json!(["Ann", "Zoë"]));
    assert_eq!(ann["verified"], true);
    let shown = tom::names::claimed("Ann", &SOMEBODY.parse().unwrap());
    assert_eq!(ann["mark"].as_str(), shown.strip_prefix("Ann·"));

    api.ask(json!({ "do": "remove_name", "name": "Ann" }));
    api.ask(json!({ "do": "set_verified", "address": SOMEBODY, "verified": false }));
    assert_eq!(api.ask(name("two words"))["code"], "invalid");
    assert_eq!(dir.run(&["names"]).1, format!("Zoë {SOMEBODY}\n"));

    std::fs::write(&file, "half a line").unwrap();
    assert_eq!(api.ask(name("Ann"))["code"], "disk");
    assert_eq!(std::fs::read(&file).unwrap(), b"half a line");
}
