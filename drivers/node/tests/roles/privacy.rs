//! Reads everything that a relay and holder leaves on its disk. Spec ACC-9, PRS-12.

use tom::store::Store;
use tom::{Address, Client, Outgoing};
use tom_core::api::RecordKind;
use tom_core::time::Span;
use tom_host::clock;

use super::{PATIENCE, durable, join, read, set, start, until};
use crate::common::{Dir, SOMEBODY};

const TEXT: &[u8] = b"meet me at the harbour";

fn holds(bytes: &[u8], part: &[u8]) -> bool {
    bytes.windows(part.len()).any(|it| it == part)
}

/// Whether the bytes hold somebody's key or handle, raw or as text.
fn names(bytes: &[u8], who: Address) -> bool {
    let (address, handle) = (who.to_string(), who.handle().to_string());
    let forms: [&[u8]; 4] = [
        &who.as_bytes()[..8],
        &who.handle().0,
        address.as_bytes(),
        handle.as_bytes(),
    ];
    forms.iter().any(|it| holds(bytes, it))
}

/// Stops a node an hour from now, when it has stored its accounts.
async fn stop_in_an_hour(node: Client) {
    let hour = Span::from_secs(3_600);
    clock::PAUSED.set(Some((
        clock::now().plus(hour),
        clock::unix_ms() + hour.as_millis(),
    )));
    node.report().await.unwrap();
    node.shutdown().await;
    clock::PAUSED.set(None);
}

/// The decrypted records, each with its key in front.
async fn records(dir: &Dir, owner: Address) -> Vec<(RecordKind, Vec<u8>)> {
    let mut opened = None;
    until("the store's lock", async || {
        opened = Store::open(&dir.path().join("store"), owner, || {}).ok();
        opened.is_some()
    })
    .await;
    let all = opened.unwrap().1.into_iter();
    all.map(|(key, it)| (key.kind, [&key.id[..], &it.bytes].concat()))
        .collect()
}

/// `people` are the sender, a bystander, the recipient that is present and the one that is away.
fn check_records(records: &[(RecordKind, Vec<u8>)], people: [Address; 4]) {
    let named = |bytes| people.map(|who| names(bytes, who));
    for (kind, bytes) in records {
        assert!(!holds(bytes, TEXT));
        let [sender, _, present, away] = named(bytes);
        if *kind == RecordKind::Accounts {
            // Each neighbour has one row of totals, whether or not it was written to. So has the node itself.
            assert_eq!(named(bytes), [true, true, true, false]);
            assert_eq!(bytes.len(), 16 + 7 + 4 * 13);
        } else {
            assert!(
                !(sender && (present || away || *kind == RecordKind::Custody)),
                "{kind:?}"
            );
        }
    }
    for (kind, who) in [
        (RecordKind::Accounts, people[0]),
        (RecordKind::Presence, people[0]),
        (RecordKind::Custody, people[3]),
    ] {
        let found = records.iter().any(|it| it.0 == kind && names(&it.1, who));
        assert!(found, "no record of {kind:?} was checked");
    }
}

fn check_files(dir: &Dir, people: [Address; 4]) {
    for file in std::fs::read_dir(dir.path()).unwrap().map(Result::unwrap) {
        let bytes = std::fs::read(file.path()).unwrap();
        assert!(
            !holds(&bytes, TEXT) && !names(&bytes, people[3]),
            "{file:?}"
        );
        let named = |bytes| people.iter().filter(|who| names(bytes, **who)).count();
        if file.file_name() == "peers" {
            // It lists neighbours one by one, and marks none as a contact.
            assert!(bytes.split(|it| *it == b'\n').all(|line| named(line) <= 1));
            assert_eq!(
                named(&bytes[..bytes.iter().rposition(|it| *it == b'#').unwrap_or(0)]),
                0
            );
        } else {
            assert_eq!(named(&bytes), 0, "{file:?}");
        }
    }
}

#[tokio::test]
async fn a_relay_and_holder_stores_nothing_that_pairs_a_sender_with_a_recipient() {
    let [dir, others @ ..] = ["relay", "sender", "bystander", "recipient"].map(Dir::new);
    let relay = start(durable(&dir)).await;
    let (sender, bystander, recipient) = tokio::join!(
        join(&others[0], &relay),
        join(&others[1], &relay),
        join(&others[2], &relay)
    );
    let (owner, away) = (relay.address(), SOMEBODY.parse().unwrap());
    let people = [
        sender.address(),
        bystander.address(),
        recipient.address(),
        away,
    ];
    sender.submit(Outgoing::new(away, TEXT)).await.unwrap();
    let kept = async |node: &Client| node.report().await.unwrap().vitals.kept > 0;
    until("custody", async || kept(&relay).await).await;
    sender
        .submit(Outgoing::new(recipient.address(), TEXT))
        .await
        .unwrap();
    let mut inbox = recipient.messages();
    let message = tokio::time::timeout(PATIENCE, inbox.next()).await.unwrap();
    assert_eq!(message.unwrap().neighbour, owner);
    set(&sender, [1; 32]).await;
    read(&recipient, sender.address(), 1).await;
    until("the peer cache", async || dir.path().join("peers").exists()).await;
    stop_in_an_hour(relay).await;
    tokio::join!(
        sender.shutdown(),
        bystander.shutdown(),
        recipient.shutdown()
    );
    check_files(&dir, people);
    check_records(&records(&dir, owner).await, people);

    let relay = start(durable(&dir)).await;
    assert!(kept(&relay).await);
    assert!(
        relay.score().await.unwrap().given > 0,
        "its totals are restored"
    );
    relay.shutdown().await;
    check_files(&dir, people);
    check_records(&records(&dir, owner).await, people);
}
