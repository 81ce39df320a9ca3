use serde_json::json;

use super::*;
use crate::api::reply::{Path, Unsettled};

const ADDRESS: &str = "tom1qr7ck3lvyccfrec28fumavlw02jty0aljvntvel9vczfdt35xd2ev03dcgr";
const ID: &str = "f6b74ecf9681b73d5f0c9a41d27be386";

pub(super) trait Listed: Sized + 'static {
    const ALL: &[Self];
}

fn check_names<T: Listed + Named + FromJson + serde::Serialize>() {
    for value in T::ALL {
        let json = json!(value);
        assert_eq!(json, value.name());
        assert_eq!(T::from_json(&json).unwrap().name(), value.name());
    }
}

#[test]
fn enums_are_read_and_printed_by_the_names_that_their_json_has() {
    check_names::<Outcome>();
    check_names::<TransferState>();
    check_names::<GroupState>();
    check_names::<MemberRole>();
}

#[test]
fn an_event_that_is_read_has_the_same_json_again() {
    for json in [
        json!({ "event": "message", "id": ID, "state": "delivered" }),
        json!({ "event": "kept", "id": ID, "holders": 2 }),
        json!({ "event": "neighbour_up", "peer": ADDRESS }),
        json!({ "event": "neighbour_down", "peer": ADDRESS }),
        json!({ "event": "group", "group": "0a", "state": "left" }),
        json!({ "event": "post", "group": "0a", "id": "0b", "author": ADDRESS }),
        json!({ "event": "proven", "group": "0a", "id": "0b", "members": [ADDRESS] }),
        json!({ "event": "store_fails" }),
        json!({ "event": "missed", "count": 3 }),
    ] {
        assert_eq!(json!(event(&json).unwrap()), json);
    }
}

#[test]
fn what_a_later_release_adds_is_no_error_and_no_delivery() {
    assert_eq!(event(&json!({ "event": "new", "id": [1] })), Ok(None));
    let later = json!({ "id": ID, "to": ADDRESS, "state": "new", "colour": "red" });
    let message = Unsettled::from_json(&later).unwrap();
    assert_eq!(message.state, State(MessageState::Pending));
}

#[test]
fn what_an_earlier_release_lacks_is_empty() {
    let path = Path::from_json(&json!({ "id": ID, "state": "sent" })).unwrap();
    assert!(path.declared.is_empty());
    assert_eq!(path.sends, 0);
}

#[test]
fn a_value_of_the_wrong_type_is_refused_with_its_field() {
    let wrong = json!({ "id": ID, "attempts": [{ "taken_ms": "soon" }] });
    let error = Path::from_json(&wrong).unwrap_err();
    assert_eq!(error.field, Some("taken_ms"));
    let error = Unsettled::from_json(&json!({ "id": ID })).unwrap_err();
    assert_eq!(error.field, Some("to"));
}
