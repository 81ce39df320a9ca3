//! The vectors of `spec/rendezvous.py`.

use proptest::prelude::*;
use serde_json::{Value, json};
use tom_core::identity::SoftKeys;
use tom_core::wire::punch::Mapping;

use super::*;
use crate::Invite;
use crate::api::Hex;

fn vectors(kind: &str) -> Vec<Value> {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../spec/rendezvous.json");
    let all: Value = serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
    let vectors = all[kind].as_array().unwrap().clone();
    assert!(!vectors.is_empty());
    vectors
}

fn bytes(value: &Value) -> Vec<u8> {
    value.as_str().unwrap().parse::<Hex>().unwrap().0
}

fn array<const N: usize>(value: &Value) -> [u8; N] {
    bytes(value).try_into().unwrap()
}

fn key(value: &Value) -> PublicKey {
    PublicKey::from_bytes(array(value)).unwrap()
}

fn time(vector: &Value) -> UnixTime {
    UnixTime::from_secs(vector["unix"].as_u64().unwrap())
}

fn card(vector: &Value) -> Card {
    let mut signal = Signal::default();
    signal.token = array(&vector["token"]);
    signal.search = vector["search"] == true;
    signal.low = vector["low"] == true;
    signal.outside = vector["outside"].as_str().map(|at| at.parse().unwrap());
    if vector["stable"] == true {
        signal.mapping = Mapping::Stable;
    } else if vector["varying"] == true {
        signal.mapping = Mapping::Varying;
    }
    let addresses = vector["addresses"].as_array().unwrap().iter();
    let addresses = addresses.map(|at| at.as_str().unwrap().parse().unwrap());
    Card {
        saw: array(&vector["saw"]),
        signal,
        addresses: addresses.collect(),
    }
}

#[test]
fn a_card_has_the_bytes_of_its_vector() {
    for vector in vectors("cards") {
        let writer = SoftKeys::from_seed(array(&vector["writer_seed"]));
        let reader = SoftKeys::from_seed(array(&vector["reader_seed"]));
        let secret = Secret::of_pair(&reader, writer.public()).unwrap();
        let slot = secret.slot(writer.public(), time(&vector));
        assert_eq!(slot.0, array(&vector["slot"]));
        assert_eq!(
            secret.check_token(time(&vector)),
            array(&vector["check_token"])
        );
        let record = bytes(&vector["record"]);
        assert_eq!(card(&vector).seal(&slot), record);
        assert_eq!(Card::open(&slot, &record), Some(card(&vector)));
    }
}

#[test]
fn a_knock_has_the_bytes_of_its_vector() {
    for vector in vectors("knocks") {
        let secret = Secret::of_ticket(&key(&vector["ticket"]));
        let slot = secret.slot(&key(&vector["maker"]), time(&vector));
        let knock = Knock {
            writer: key(&vector["writer"]),
            nonce: array(&vector["nonce"]),
        };
        let record = bytes(&vector["record"]);
        assert_eq!(knock.seal(&slot), record);
        assert_eq!(Knock::open(&slot, &record), Some(knock));
    }
}

// Covers: RDV-2
#[test]
fn a_false_record_is_ignored() {
    for vector in vectors("ignored") {
        let slot = Slot(array(&vector["slot"]));
        let record = bytes(&vector["record"]);
        if vector["kind"] == "card" {
            assert_eq!(Card::open(&slot, &record), None, "{vector}");
        } else {
            assert_eq!(Knock::open(&slot, &record), None, "{vector}");
        }
    }
}

// Covers: RDV-14
#[test]
fn a_slot_has_the_key_of_its_vector() {
    for vector in vectors("items") {
        let keys = SoftKeys::from_seed(Slot(array(&vector["slot"])).signing_seed());
        assert_eq!(*keys.public(), key(&vector["key"]));
    }
}

// Covers: INV-1, INV-2
#[test]
fn an_invite_reads_as_its_vector_says() {
    for vector in vectors("invites") {
        let invite = vector["text"].as_str().unwrap().parse::<Invite>();
        assert_eq!(vector["valid"], invite.is_ok(), "{vector}");
        let Ok(Invite { peer, name }) = invite else {
            continue;
        };
        let relays: Vec<_> = peer.relays().map(|relay| relay.to_string()).collect();
        let ticket = peer.ticket().map(|ticket| ticket.to_string());
        assert_eq!(vector["address"], peer.address.to_string());
        assert_eq!(vector["places"], json!(peer.places().collect::<Vec<_>>()));
        assert_eq!(vector["relays"], json!(relays));
        assert_eq!(vector["ticket"], json!(ticket));
        assert_eq!(vector["name"], json!(name));
    }
}

proptest! {
    #[test]
    fn any_contents_come_back_unless_a_byte_of_their_record_has_changed(contents: Vec<u8>, at: prop::sample::Index) {
        let slot = Slot([7; 32]);
        let mut record = slot.seal(&mut contents.clone());
        prop_assert_eq!(slot.open(&record), Some(contents));
        let _never_panics = (Card::open(&slot, &record), Knock::open(&slot, &record));
        *at.get_mut(&mut record) ^= 1;
        prop_assert_eq!(slot.open(&record), None);
    }
}
