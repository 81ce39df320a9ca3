//! A message that the program has handled needs no record. Any other waits for the disk. Spec DRV-48.

use tom_core::api::DeliveryId;

use super::batch::{Batch, is_of_inbox};
use super::*;
use crate::api::request;
use crate::{Setup, SpoolLimits};

const SENDER: u8 = 1;
const READER: u8 = 2;

fn setup() -> Setup {
    let mut setup = Setup::durable();
    setup.config.spool = Some(SpoolLimits::default());
    setup.config.files = true;
    setup
}

/// It reads and commits only when it is told to.
fn start_reader(net: &mut Net) {
    let setup = setup();
    net.start(READER, setup.settings, setup.config);
    let reader = net.host(READER);
    reader.unread.get_or_insert_default();
    reader.batch = Some(Batch::default());
    net.keep(READER, SENDER);
}

/// The two have a session, and the reader has just handled a message promptly.
fn pair() -> Net {
    let mut net = Net::new();
    net.capacities = Capacities::desktop().inbox(32);
    let setup = setup();
    net.start(SENDER, setup.settings, setup.config);
    start_reader(&mut net);
    for _ in 0..4 {
        net.send(SENDER, READER, b"warm");
        net.run_with_disk(1_000, |net| _ = net.handle());
    }
    net
}

impl Net {
    fn run_ms(&mut self, ms: u64) {
        self.run_while(Span::from_millis(ms), |_| true);
    }

    fn commit(&mut self) {
        let now = self.now;
        self.host(READER).commit(now);
    }

    fn run_with_disk(&mut self, ms: u64, each_ms: impl Fn(&mut Self)) {
        for _ in 0..ms {
            self.run_ms(1);
            each_ms(self);
            self.commit();
        }
    }

    fn next_unread(&mut self) -> Option<Message> {
        self.host(READER).unread.as_mut()?.pop_front()
    }

    fn handle(&mut self) -> Option<Message> {
        let (now, message) = (self.now, self.next_unread()?);
        let reader = self.host(READER);
        reader.engine.confirm_handled(now, message.id).unwrap();
        reader.drain(now);
        Some(message)
    }

    fn confirm(&mut self) -> Option<Message> {
        let (now, message) = (self.now, self.next_unread()?);
        let reader = self.host(READER);
        reader.engine.confirm(now, message.id).unwrap();
        reader.drain(now);
        Some(message)
    }

    /// Sends a message, and returns with its id once the reader has the record to write.
    fn arrive(&mut self) -> MessageId {
        let id = self.send(SENDER, READER, b"?");
        self.run_until(1, |net| !net.lingering().is_empty());
        id
    }

    fn lingering(&self) -> Vec<bool> {
        self.hosts[&READER].batch.as_ref().unwrap().lingering()
    }

    fn unsettled(&mut self) -> Vec<MessageId> {
        let outbox = self.host(SENDER).engine.outbox();
        outbox.iter().map(|message| message.id).collect()
    }

    fn has_proof(&mut self, id: MessageId) -> bool {
        !self.unsettled().contains(&id)
    }

    #[track_caller]
    fn assert_proof_waits_for_disk(&mut self, id: MessageId) {
        self.run(3);
        assert!(!self.has_proof(id), "it is proven without a record");
        self.run_with_disk(100, |_| {});
        assert!(self.has_proof(id));
    }
}

#[test]
fn a_handled_message_is_proven_at_once_and_never_written() {
    let mut net = pair();
    let id = net.arrive();
    assert_eq!(net.lingering(), [true]);
    net.handle().unwrap();
    net.run_ms(50);
    assert!(net.is_proven(SENDER, id));
    net.commit();
    assert!(!net.host(READER).disk.keys().copied().any(is_of_inbox));
}

#[test]
fn a_plain_confirmation_waits_for_the_disk_and_ends_the_lingering() {
    let mut net = pair();
    let id = net.arrive();
    net.confirm().unwrap();
    net.commit();
    let next = net.arrive();
    assert_eq!(net.lingering(), [false]);
    assert!(net.has_proof(id));
    net.confirm().unwrap();
    net.assert_proof_waits_for_disk(next);
}

/// The request makes the sender's engine write to the reader's, which confirms by itself.
#[track_caller]
fn assert_notice_waits_for_disk(net: &mut Net, request: impl Into<Request>) {
    net.call(SENDER, request).unwrap();
    net.run_until(5, |net| !net.lingering().is_empty());
    assert_eq!(net.lingering(), [false]);
    let [id] = net.unsettled()[..] else {
        panic!("not one notice");
    };
    net.assert_proof_waits_for_disk(id);
}

#[test]
fn an_invitation_to_a_group_waits_for_the_disk() {
    let mut net = pair();
    let Ok(Reply::Group(made)) = net.call(SENDER, request::CreateGroup::new("Crew".into())) else {
        panic!("no group");
    };
    let invite = request::InviteMember::new(made.group, key(READER).into());
    assert_notice_waits_for_disk(&mut net, invite);
}

#[test]
fn an_offer_of_a_file_waits_for_the_disk() {
    let mut net = pair();
    net.files.all.insert("/file".into(), Some(vec![1]));
    let offer = request::SendFile::new(key(READER).into(), "/file".into());
    assert_notice_waits_for_disk(&mut net, offer);
}

#[test]
fn a_revocation_waits_for_the_disk() {
    let mut net = pair();
    let serve = request::Serve::new(format!("echo@{}", key(SENDER)));
    let now = net.now;
    net.host(READER).engine.request(now, serve.into()).unwrap();
    net.run_with_disk(100, |_| {});
    let grant = request::Grant::new(key(3).into(), "echo".into());
    let Ok(Reply::Granted(granted)) = net.call(SENDER, grant) else {
        panic!("no grant");
    };
    let revoke = request::Revoke::new(granted.grant).providers(vec![key(READER).into()]);
    assert_notice_waits_for_disk(&mut net, revoke);
}

#[test]
fn a_message_outside_a_session_waits_for_the_disk_although_it_is_handled() {
    let mut net = Net::new();
    // A sender that waits for a pair key would have a session first.
    net.start(SENDER, Settings::default(), Config::default());
    start_reader(&mut net);
    net.run_with_disk(1_000, |_| {});
    let id = net.arrive();
    assert!(!net.handle().unwrap().in_session);
    net.assert_proof_waits_for_disk(id);
}

#[test]
fn records_linger_only_while_their_reader_is_prompt() {
    let mut net = pair();
    for (handling_ms, lingers) in [(9, true), (10, true), (500, false), (0, false), (0, true)] {
        net.arrive();
        assert_eq!(net.lingering(), [lingers]);
        net.run_ms(handling_ms);
        net.handle().unwrap();
        net.run_with_disk(100, |_| {});
    }
}

/// What the two programs have seen, across all of the reader's runs.
#[derive(Default)]
struct Ledger {
    sent: Vec<MessageId>,
    handled: BTreeSet<[u8; 16]>,
    confirmed: BTreeSet<[u8; 16]>,
    /// Confirmed in this run, or before with a confirmation that is on disk.
    never_again: BTreeSet<[u8; 16]>,
    repeated: usize,
    proven_without_record: usize,
}

fn id_at_reader(id: MessageId) -> [u8; 16] {
    let (sender, reference) = (key(SENDER).handle(), id.reference());
    DeliveryId { sender, reference }.to_bytes()
}

impl Ledger {
    fn send(&mut self, net: &mut Net) {
        let payload = numbered(self.sent.len(), 8);
        self.sent.push(net.send(SENDER, READER, &payload));
    }

    /// Returns false if nothing is unread.
    fn read(&mut self, net: &mut Net, handles: bool) -> bool {
        let Some(message) = (if handles { net.handle() } else { net.confirm() }) else {
            return false;
        };
        let id = message.id.to_bytes();
        let number = usize::from_be_bytes(*message.payload.first_chunk().unwrap());
        assert_eq!(id, id_at_reader(self.sent[number]));
        assert!(self.never_again.insert(id), "{number} came again");
        self.repeated += usize::from(!self.confirmed.insert(id));
        self.handled.extend(handles.then_some(id));
        true
    }

    /// The proofs that have left still arrive.
    fn cut_power(&mut self, net: &mut Net) {
        net.drain();
        net.stop(READER);
        net.run_ms(50);
        let keys = || net.disks[&READER].keys().copied();
        let id_in = |StoreKey([_, id @ ..])| id;
        let on_disk: BTreeSet<_> = keys().map(id_in).collect();
        // A message that has moved to the spool has the record of a confirmation too.
        // The mark of an unconfirmed one has that key as well, and is a byte longer.
        let is_confirmation =
            |key: &StoreKey| key.0[0] == 0 && net.disks[&READER][key].2.len() == 12;
        let confirmations: BTreeSet<_> = keys().filter(is_confirmation).map(id_in).collect();
        let spooled = keys().filter(|key| key.is_spooled()).map(id_in).collect();
        self.never_again = &confirmations - &spooled;
        for event in core::mem::take(&mut net.host(SENDER).events) {
            if let Event::Message { id, state } = event
                && state == MessageState::Delivered.into()
                && !on_disk.contains(&id_at_reader(id))
            {
                let is_handled = self.handled.contains(&id_at_reader(id));
                assert!(is_handled, "proven, but neither handled nor stored");
                self.proven_without_record += 1;
            }
        }
        start_reader(net);
    }

    fn settle(&mut self, net: &mut Net) {
        for _ in 0..6_000 {
            net.commit();
            while self.read(net, true) {}
            if self.confirmed.len() == self.sent.len() && net.unsettled().is_empty() {
                return;
            }
            net.run_ms(10);
        }
        panic!("{} of {} came", self.confirmed.len(), self.sent.len());
    }
}

/// DLV-15, DLV-20, DLV-34.
// Covers: DRV-48
#[test]
fn through_200_power_cuts_every_proven_message_is_handled_or_stored() {
    let (mut net, mut ledger) = (pair(), Ledger::default());
    net.host(SENDER).events.clear();
    for cut in 0..200 {
        // The reader handles all, only confirms, does both, or is away so that messages move to the spool.
        let handled_percent = [Some(100), Some(0), Some(80), Some(100), None][cut % 5];
        for _ in 0..40 + net.rng.below(100) {
            if net.rng.below(3) == 0 {
                ledger.send(&mut net);
            }
            net.run_ms(1);
            if let Some(percent) = handled_percent {
                let handles = net.rng.below(100) < percent;
                ledger.read(&mut net, handles);
            }
            if net.rng.below(20) == 0 {
                net.commit();
            }
        }
        ledger.cut_power(&mut net);
        ledger.settle(&mut net);
    }
    // Otherwise the cuts have missed what they are for.
    let counts = [ledger.proven_without_record, ledger.repeated];
    assert!(counts.iter().all(|count| *count > 50), "{counts:?}");
}
