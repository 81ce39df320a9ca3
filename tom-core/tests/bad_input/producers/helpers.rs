//! The situations that several producers share.

use super::*;

pub(super) fn stats(lab: &Lab) -> Stats {
    crate::tape::check_tables(&lab.a);
    lab.a.stats().clone()
}

/// A node with one neighbour.
pub(super) fn near() -> Lab {
    let mut lab = Lab::with(|_| {});
    lab.link(NEAR, *Forger::new(1).public());
    lab
}

/// A node with one neighbour on each side, the far one being the node envelopes are for.
pub(super) fn between() -> Lab {
    let mut lab = near();
    lab.link(FAR, public(3));
    lab
}

pub(super) fn told(datagram: &[u8]) -> Stats {
    let mut lab = near();
    lab.tell(NEAR, datagram);
    stats(&lab)
}

/// A good one-shot with one byte of its header changed.
pub(super) fn header(at: usize, to: u8) -> Stats {
    let mut lab = near();
    let (mut seal, _) = Forger::new(2).seal(lab.a.public(), Shot::new(HELLO));
    seal[at] = to;
    lab.tell(NEAR, &framed(&seal));
    stats(&lab)
}

pub(super) fn shot(shot: Shot<'_>) -> Stats {
    let mut lab = near();
    let (seal, _) = Forger::new(2).seal(lab.a.public(), shot);
    lab.tell(NEAR, &framed(&seal));
    stats(&lab)
}

/// An envelope on its way through the node, changed, that many times.
pub(super) fn passing(change: impl Fn(&mut Vec<u8>), times: usize) -> Stats {
    let mut lab = between();
    let (mut seal, _) = Forger::new(2).seal(&public(3), Shot::new(HELLO));
    change(&mut seal);
    for _ in 0..times {
        lab.tell(NEAR, &framed(&seal));
    }
    stats(&lab)
}

/// The node and a hand-made peer with a session.
pub(super) fn in_session(then: impl Fn(&mut Lab, &Session)) -> Stats {
    let mut lab = Lab::with(|_| {});
    let mut peer = Forger::new(1);
    lab.link(NEAR, *peer.public());
    let to = *lab.a.public();
    let (seal, initiator) = peer.seal(
        &to,
        Shot {
            offer: Some(SidChoice::Binding),
            ..Shot::new(HELLO)
        },
    );
    lab.tell(NEAR, &framed(&seal));
    let resp = lab.caught(Kind::Resp).pop().expect("an answer");
    let session = peer.establish(&to, &initiator, &resp[27..]);
    then(&mut lab, &session);
    stats(&lab)
}

/// The node has sent a one-shot to a hand-made peer.
pub(super) fn asked(then: impl Fn(&mut Lab, &[u8], &Forger)) -> Stats {
    let mut lab = Lab::with(|_| {});
    let peer = Forger::new(1);
    lab.link(NEAR, *peer.public());
    let (_, envelope) = lab.send_sealed(peer.public(), b"first");
    then(&mut lab, &envelope, &peer);
    stats(&lab)
}

impl Lab {
    pub(super) fn send_somewhere(&mut self, to: &tom_core::identity::PublicKey) {
        let verdict = self.feed(OwnedInput::Send {
            to: *to,
            payload: vec![1],
            lifetime: None,
            class: tom_core::wire::Class::Normal,
            trace: false,
        });
        assert!(matches!(verdict, Verdict::Accepted(Some(_))), "{verdict:?}");
    }
}

/// An open node is told to keep a beat signed at `time`, with this change made to it.
pub(super) fn beat(time: u64, change: impl FnOnce(&mut Vec<u8>)) -> Stats {
    let mut lab = Lab::new(Options {
        open: true,
        ..Options::starved(9)
    });
    lab.link(NEAR, public(1));
    let head = BeatHead {
        time: time as u32,
        service: 3,
        serves: true,
    };
    let mut out = [0; 600];
    let beat = BeatWriter::start(&mut out, &public(2), head).expect("room");
    let len = beat.sign(&keys(2)).expect("room");
    let mut beat = out[..len].to_vec();
    change(&mut beat);
    let len = OpenFrame::keep(&mut out, &beat).expect("room");
    lab.tell(NEAR, &out[..len]);
    stats(&lab)
}

pub(super) fn frame(frame: &Frame<'_>) -> Vec<u8> {
    let mut out = [0; 64];
    let len = frame.emit(&mut out).expect("room");
    out[..len].to_vec()
}
