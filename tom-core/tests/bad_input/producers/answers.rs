//! Producers for answers and hints that are wrong or unasked.

use super::*;

pub(super) fn answers() -> Vec<(DropReason, Producer)> {
    vec![
        (DropReason::RespUnknown, || {
            let mut lab = near();
            lab.tell(
                NEAR,
                &forger::resp(Reference([5; 8]), Sid([1; 4]), &[0; 53], EXPIRY),
            );
            stats(&lab)
        }),
        (DropReason::RespMismatch, || {
            asked(|lab, envelope, _| {
                let (reference, expiry) = (forger::reference(envelope), forger::expiry(envelope));
                lab.tell(
                    NEAR,
                    &forger::resp(reference, Sid([0; 4]), &[0; 53], expiry),
                );
            })
        }),
        (DropReason::BadResp, || {
            asked(|lab, envelope, peer| {
                let (reference, expiry) = (forger::reference(envelope), forger::expiry(envelope));
                let (sid, _) = peer.open(envelope);
                let sid = sid.expect("an offer");
                lab.tell(NEAR, &forger::resp(reference, sid, &[9; 53], expiry));
            })
        }),
        (DropReason::AckUnknown, || {
            let mut lab = near();
            lab.tell(NEAR, &forger::ack(Reference([5; 8]), [0; 16], EXPIRY));
            stats(&lab)
        }),
        (DropReason::BadProof, || {
            asked(|lab, envelope, _| {
                lab.tell(
                    NEAR,
                    &forger::ack(forger::reference(envelope), [0; 16], EXPIRY),
                );
            })
        }),
        (DropReason::AckRepeat, || {
            asked(|lab, envelope, peer| {
                let (_, responder) = peer.open(envelope);
                let secret =
                    tom_core::crypto::ack_secret_seal::<tom_core::crypto::Tom1>(responder.ck());
                for _ in 0..2 {
                    lab.tell(
                        NEAR,
                        &forger::ack(forger::reference(envelope), secret, EXPIRY),
                    );
                }
            })
        }),
    ]
}

pub(super) fn hints() -> Vec<(DropReason, Producer)> {
    vec![
        (DropReason::NackUnknown, || {
            let mut lab = near();
            lab.tell(NEAR, &forger::nack(Reference([5; 8]), NackCode::Full));
            stats(&lab)
        }),
        (DropReason::BadNack, || {
            asked(|lab, envelope, _| {
                lab.link(FAR, *Forger::new(3).public());
                lab.tell(
                    FAR,
                    &forger::nack(forger::reference(envelope), NackCode::Full),
                );
            })
        }),
        (DropReason::NackLimited, || {
            in_session(|lab, _| {
                let refuse_last_data = |lab: &mut Lab| {
                    let data = lab.caught(Kind::Data).pop().expect("a DATA leaves");
                    let nack = forger::nack(forger::reference(&data), NackCode::NoKey);
                    lab.tell(NEAR, &nack);
                };
                let mut peer = Forger::new(1);
                lab.send(peer.public(), b"text");
                refuse_last_data(lab);
                // An empty PAD makes the next session, and the message moves there.
                let request = Shot {
                    offer: Some(SidChoice::Binding),
                    ..Shot::new(&[0])
                };
                // Its first ephemeral key would give the first session's sid again.
                peer.seal(lab.a.public(), request);
                let (seal, _) = peer.seal(lab.a.public(), request);
                lab.tell(NEAR, &framed(&seal));
                lab.feed(OwnedInput::Tick);
                refuse_last_data(lab);
            })
        }),
        (DropReason::ReceiptUnknown, || {
            let mut lab = near();
            lab.tell(NEAR, &frame(&Frame::Passed(Reference([5; 8]))));
            stats(&lab)
        }),
        (DropReason::ReachUnknown, || {
            let mut lab = near();
            lab.tell(NEAR, &ask([1; 8], 1));
            let answer = ReachAnswer {
                handle: Handle([1; 8]),
                nonce: 7,
                distance: 1,
            };
            lab.tell(NEAR, &frame(&Frame::ReachAnswer(answer)));
            stats(&lab)
        }),
        (DropReason::BadBeat, || {
            beat(EPOCH, |bytes| {
                if let Some(last) = bytes.last_mut() {
                    *last ^= 1;
                }
            })
        }),
        (DropReason::StaleBeat, || beat(EPOCH - 1_501, |_| {})),
    ]
}
