use super::*;

const NOW: Time = Time(5);
const ID: MessageId = MessageId([7; 16]);
const ANN: Handle = Handle([1; 8]);
const PAYLOAD: &[u8] = b"from node 0 to node 1";

fn draft() -> Draft {
    Draft::new((0, ANN), Some(1), PAYLOAD, Span::from_secs(60))
}

fn ledger() -> Ledger {
    let mut ledger = Ledger::default();
    ledger.accept(NOW, draft(), ID);
    ledger
}

fn violated<T>(result: Result<T, (Invariant, String)>) -> Option<Invariant> {
    result.err().map(|(invariant, _)| invariant)
}

fn report(ledger: &mut Ledger, state: MessageState, lost_at: Option<Time>) -> Option<Invariant> {
    violated(ledger.note_reported(NOW, (0, lost_at), ID.sent_by(ANN), state))
}

#[test]
fn a_proof_is_false_until_the_recipient_has_stored_the_message() {
    let is_false = Some(Invariant::NoFalseDelivered);
    let proof = MessageState::Delivered;
    assert_eq!(report(&mut Ledger::default(), proof, None), is_false);
    let mut ledger = ledger();
    for (holder, expected) in [(2, is_false), (1, None)] {
        ledger.note_stored(NOW, holder, ID.sent_by(ANN).to_bytes());
        assert_eq!(report(&mut ledger, proof, None), expected);
    }
}

#[test]
fn only_a_sender_that_has_lost_a_proof_may_call_its_message_expired() {
    let mut ledger = ledger();
    ledger.note_stored(NOW, 1, ID.sent_by(ANN).to_bytes());
    report(&mut ledger, MessageState::Delivered, None);
    let is_false = Some(Invariant::NoFalseExpired);
    for (lost_at, expected) in [
        (None, is_false),
        (Some(Time(1)), is_false),
        (Some(NOW), None),
    ] {
        assert_eq!(
            report(&mut ledger, MessageState::Expired, lost_at),
            expected
        );
    }
}

#[test]
fn a_message_with_another_recipient_sender_or_payload_is_forged() {
    let eve = Handle([2; 8]);
    for (node, sender, payload) in [(2, ANN, PAYLOAD), (1, eve, PAYLOAD), (1, ANN, b"")] {
        let id = ID.sent_by(sender);
        let found = violated(ledger().note_handed_over(NOW, (node, 1), id, payload, true));
        assert_eq!(found, Some(Invariant::NothingForged));
    }
}

#[test]
fn a_message_comes_once_in_each_start_even_if_its_sender_never_told_its_id() {
    let mut ledger = Ledger::default();
    ledger.drafts.insert(RequestId(1), draft());
    let id = ID.sent_by(ANN);
    let found = [1, 1, 2]
        .map(|start| violated(ledger.note_handed_over(NOW, (1, start), id, PAYLOAD, true)));
    assert_eq!(found, [None, Some(Invariant::NoDuplicateDelivery), None]);
}

#[test]
fn a_message_must_not_arrive_after_its_expiry_and_the_skew() {
    for (seconds, expected) in [(360, None), (370, Some(Invariant::Ttl))] {
        let at = NOW.plus(Span::from_secs(seconds));
        let result = ledger().note_admitted(at, 1, ID.sent_by(ANN));
        assert_eq!(violated(result), expected);
    }
}
