//! What produces each drop reason.

mod answers;
mod helpers;
mod ring;

use answers::{answers, hints};
use helpers::*;
use tom_core::api::{LinkId, Verdict};
use tom_core::error::DropReason;
use tom_core::stats::Stats;
use tom_core::wire::open::{BeatHead, BeatWriter, OpenFrame};
use tom_core::wire::{Frame, Handle, Kind, NackCode, Ping, ReachAnswer, Reference, Sid};

use super::lab::{FAR, Lab, NEAR, ask};
use crate::tape::OwnedInput;
use crate::tape::forger::{self, EXPIRY, Forger, Session, Shot, SidChoice, framed};
use crate::tape::world::{EPOCH, Options, keys, public};

/// Makes the node count the reason; the counters afterwards.
pub type Producer = fn() -> Stats;

/// A payload for the application that asks for an ACK.
const HELLO: &[u8] = b"\x81hello";

/// Every reason with its producer.
pub fn table() -> Vec<(DropReason, Producer)> {
    [
        parsing(),
        forwarding(),
        links(),
        decryption(),
        capacity(),
        zero_rtt(),
        answers(),
        hints(),
        ring::ring(),
        ring::roles(),
    ]
    .concat()
}

fn parsing() -> Vec<(DropReason, Producer)> {
    vec![
        (DropReason::Truncated, || told(&[2, 0])),
        (DropReason::BadLength, || told(&[2, 50, 0, 1])),
        (DropReason::UnknownFrame, || told(&[99, 0, 0])),
        (DropReason::NotCanonical, || told(&[8, 3, 0, 0x80, 0, 0])),
        (DropReason::BadVersion, || header(0, 0x23)),
        (DropReason::BadFlags, || header(1, 0x01)),
        (DropReason::BadKind, || header(0, 0x1F)),
        (DropReason::TooBig, || {
            let mut lab = near();
            let (seal, _) = Forger::new(2).seal(&public(3), Shot::new(&[0x81; 1_300]));
            lab.tell(NEAR, &framed(&seal));
            stats(&lab)
        }),
        (DropReason::BadCount, || told(&[3, 1, 0, 0])),
        (DropReason::BadHop, || header(2, 0x09)),
        (DropReason::BadDst, || {
            let mut lab = near();
            let (mut seal, _) = Forger::new(2).seal(lab.a.public(), Shot::new(HELLO));
            seal[7..15].fill(0);
            lab.tell(NEAR, &framed(&seal));
            stats(&lab)
        }),
        // A read receipt about half a message.
        (DropReason::BadContent, || shot(Shot::new(&[2, 1]))),
    ]
}

fn forwarding() -> Vec<(DropReason, Producer)> {
    vec![
        (DropReason::Expired, || {
            shot(Shot {
                expiry: EPOCH as u32 - 301,
                ..Shot::new(HELLO)
            })
        }),
        (DropReason::ExpiryTooFar, || {
            shot(Shot {
                expiry: EPOCH as u32 + 90_000,
                ..Shot::new(HELLO)
            })
        }),
        (DropReason::NoHops, || {
            passing(|envelope| envelope[2] = 0, 1)
        }),
        (DropReason::Duplicate, || passing(|_| {}, 2)),
        (DropReason::NoRoute, || {
            let mut lab = near();
            let (seal, _) = Forger::new(2).seal(&public(3), Shot::new(HELLO));
            lab.tell(NEAR, &framed(&seal));
            stats(&lab)
        }),
        (DropReason::ForwardFull, || {
            let mut lab = between();
            lab.block(FAR);
            let mut forger = Forger::new(2);
            for _ in 0..3 {
                let (seal, _) = forger.seal(&public(3), Shot::new(HELLO));
                lab.tell(NEAR, &framed(&seal));
            }
            stats(&lab)
        }),
        (DropReason::Backpressure, || {
            // Copies of an opened one-shot are acknowledged each; nothing is drained.
            let mut lab = between();
            let (seal, _) = Forger::new(2).seal(lab.a.public(), Shot::new(HELLO));
            lab.tell(NEAR, &framed(&seal));
            lab.lazy = true;
            for n in 0..200 {
                lab.tell(if n % 2 == 0 { NEAR } else { FAR }, &framed(&seal));
            }
            stats(&lab)
        }),
    ]
}

fn links() -> Vec<(DropReason, Producer)> {
    vec![
        (DropReason::UnknownLink, || {
            let mut lab = near();
            lab.tell(LinkId(99), &[8, 2, 0, 0, 0]);
            stats(&lab)
        }),
        (DropReason::WrongLink, || {
            let mut lab = between();
            let (seal, _) = Forger::new(2).seal(&public(3), Shot::new(HELLO));
            lab.tell(NEAR, &framed(&seal));
            let reference = forger::reference(&seal);
            lab.tell(
                NEAR,
                &forger::resp(reference, Sid([1; 4]), &[0; 53], EXPIRY),
            );
            stats(&lab)
        }),
        (DropReason::RateLimited, || {
            let mut lab = near();
            for nonce in 0..9 {
                lab.tell(
                    NEAR,
                    &frame(&Frame::Ping(Ping {
                        nonce,
                        reply: false,
                    })),
                );
            }
            stats(&lab)
        }),
    ]
}

fn decryption() -> Vec<(DropReason, Producer)> {
    vec![
        (DropReason::BadSeal, || {
            let mut lab = near();
            let (mut seal, _) = Forger::new(2).seal(lab.a.public(), Shot::new(HELLO));
            *seal.last_mut().expect("a tag") ^= 1;
            lab.tell(NEAR, &framed(&seal));
            stats(&lab)
        }),
        (DropReason::BadCommit, || {
            shot(Shot {
                false_commit: true,
                ..Shot::new(HELLO)
            })
        }),
        (DropReason::BadTag, || {
            in_session(|lab, session| {
                lab.tell(NEAR, &framed(&session.data(0, HELLO, false)));
                let mut data = session.data(1, HELLO, false);
                *data.last_mut().expect("a tag") ^= 1;
                lab.tell(NEAR, &framed(&data));
            })
        }),
        (DropReason::UnknownSession, || {
            in_session(|lab, session| {
                let mut data = session.data(0, HELLO, false);
                data[15] ^= 1;
                lab.tell(NEAR, &framed(&data));
            })
        }),
        (DropReason::Replay, || {
            in_session(|lab, session| {
                for _ in 0..2 {
                    lab.tell(NEAR, &framed(&session.data(0, HELLO, false)));
                }
            })
        }),
        (DropReason::TooOld, || {
            in_session(|lab, session| {
                // More epochs with gaps than anybody keeps.
                for epoch in 0..24 {
                    lab.tell(NEAR, &framed(&session.data(64 * epoch, HELLO, false)));
                }
                lab.tell(NEAR, &framed(&session.data(1, HELLO, false)));
            })
        }),
        (DropReason::TooFarAhead, || {
            in_session(|lab, session| {
                lab.tell(NEAR, &framed(&session.data(64 * 17, HELLO, false)));
            })
        }),
    ]
}

fn capacity() -> Vec<(DropReason, Producer)> {
    vec![
        (DropReason::SealBudget, || {
            let mut lab = near();
            let mut forger = Forger::new(2);
            for _ in 0..=Options::starved(0).config().seal_opens_per_second {
                let (seal, _) = forger.seal(lab.a.public(), Shot::new(HELLO));
                lab.tell(NEAR, &framed(&seal));
            }
            stats(&lab)
        }),
        (DropReason::OpenedFull, || {
            // A sender's share is a quarter of the table.
            let mut lab = near();
            let mut forger = Forger::new(2);
            for _ in 0..17 {
                let (seal, _) = forger.seal(lab.a.public(), Shot::new(HELLO));
                lab.tell(NEAR, &framed(&seal));
                lab.wait(200);
            }
            stats(&lab)
        }),
        (DropReason::ContactsFull, || {
            let mut lab = Lab::with(|limits| {
                *limits = limits.outbox(16).proofs(32).jobs(128).blocks(64);
            });
            lab.link(NEAR, *Forger::new(1).public());
            for n in 0..16 {
                lab.send_somewhere(Forger::new(100 + n).public());
            }
            let (seal, _) = Forger::new(2).seal(lab.a.public(), Shot::new(HELLO));
            lab.tell(NEAR, &framed(&seal));
            stats(&lab)
        }),
        (DropReason::InboxFull, || {
            let mut lab = near();
            lab.takes = false;
            let mut forger = Forger::new(2);
            for _ in 0..9 {
                let (seal, _) = forger.seal(lab.a.public(), Shot::new(HELLO));
                lab.tell(NEAR, &framed(&seal));
            }
            stats(&lab)
        }),
    ]
}

fn zero_rtt() -> Vec<(DropReason, Producer)> {
    vec![
        (DropReason::UnknownKid, || {
            shot(Shot {
                kid: 1,
                ..Shot::new(HELLO)
            })
        }),
        (DropReason::WeakKey, || {
            let mut lab = near();
            let (mut seal, _) = Forger::new(2).seal(lab.a.public(), Shot::new(HELLO));
            // The ephemeral key, a point of small order.
            seal[24..56].fill(0);
            lab.tell(NEAR, &framed(&seal));
            stats(&lab)
        }),
        (DropReason::AlreadyOpened, || {
            let mut lab = near();
            let (seal, _) = Forger::new(2).seal(lab.a.public(), Shot::new(HELLO));
            for _ in 0..2 {
                lab.tell(NEAR, &framed(&seal));
            }
            stats(&lab)
        }),
        (DropReason::AlreadyDelivered, || {
            let mut lab = near();
            let mut forger = Forger::new(2);
            let (seal, _) = forger.seal(lab.a.public(), Shot::new(HELLO));
            lab.tell(NEAR, &framed(&seal));
            // The same message under another envelope names its first one.
            let mut content = vec![0xC1];
            content.extend(forger::reference(&seal).0);
            content.extend(b"hello");
            let (again, _) = forger.seal(lab.a.public(), Shot::new(&content));
            lab.tell(NEAR, &framed(&again));
            assert_eq!(lab.delivered, [b"hello"]);
            stats(&lab)
        }),
        (DropReason::UnknownContent, || {
            shot(Shot::new(&[0x80 | 0x3F, 1]))
        }),
    ]
}
