//! Offers and answers that no node would send.

use super::*;
use crate::common::wire::{framed, kind};
use crate::tape::forger::{Forger, Session, Shot, SidChoice};
use crate::tape::ring::made;
use tom_core::api::LinkId;
use tom_core::wire::punch::Signal;
use tom_core::wire::{Body, ContentKind, Envelope, Kind};

/// Node A, and a scripted peer that has a session with it over a silent relay.
struct Scripted {
    village: Village,
    link: LinkId,
    peer: Forger,
    session: Session,
    counter: u32,
}

impl Scripted {
    fn new() -> Self {
        let mut village = Village::new(1);
        let [_, relay] = [(); 2].map(|()| village.add(punching()));
        let (link, _) = village.link(A, relay, Wire::default());
        village.wait(100);
        village.houses[relay].frozen = true;
        village.keep_sent = true;

        let mut peer = Forger::new(1);
        let shot = Shot {
            offer: Some(SidChoice::Binding),
            ..Shot::new(b"\x81hello")
        };
        let (seal, initiator) = peer.seal(&village.key(A), shot);
        village.inject(A, link, &framed(&seal));
        let mut sent = village.envelopes(A).into_iter();
        let (_, resp) = sent.find(|(_, it)| kind(it) == Kind::Resp).expect("a RESP");
        let Body::Resp { noise, .. } = Envelope::parse(&resp).expect("an envelope").body else {
            panic!("no RESP");
        };
        let session = peer.establish(&village.key(A), &initiator, noise);
        Self {
            village,
            link,
            peer,
            session,
            counter: 0,
        }
    }

    fn send_list(&mut self, list: &[u8]) {
        let content = [&[ContentKind::Candidates.code()][..], list].concat();
        let data = self.session.data(self.counter, &content, false);
        self.counter += 1;
        self.village.inject(A, self.link, &framed(&data));
    }

    fn send_signal(&mut self, signal: Signal) {
        self.send_list(&made(|out| signal.emit(&[addr(OUTSIDE_B).into()], out)));
    }

    fn time_until_check(&mut self) -> Option<Span> {
        let has_checked = |it: &Village| !it.houses[A].checks.is_empty();
        self.village.run_until(Span::from_secs(1), has_checked)
    }
}

// Covers: NAT-10
#[test]
fn checks_start_after_the_offers_wait_but_within_250_ms() {
    for (wait, start) in [(100, 100), (60_000, 250)] {
        let mut scripted = Scripted::new();
        let mut offer = Signal::default();
        offer.wait = wait;
        scripted.send_signal(offer);
        assert_eq!(scripted.time_until_check(), Some(Span::from_millis(start)));
    }
}

// Covers: NAT-6, NAT-8
#[test]
fn only_an_answer_with_the_offers_token_starts_checks() {
    let mut scripted = Scripted::new();
    scripted.send_list(&list(&[OUTSIDE_B]));
    let reply = &scripted.village.carried(A)[0];
    let content = scripted.session.read_first(scripted.peer.public(), reply);
    let mut answer = Signal::find(&content[1..]).expect("an offer");
    answer.answer = true;

    let mut other = answer;
    other.token[0] ^= 1;
    scripted.send_signal(other);
    assert_eq!(scripted.time_until_check(), None);
    scripted.send_signal(answer);
    assert_eq!(scripted.time_until_check(), Some(Span::ZERO));
}
