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
            asked(|lab, envelope, peer| {
                lab.tell(
                    NEAR,
                    &forger::nack(forger::reference(envelope), NackCode::NoKey),
                );
                lab.wait(10);
                let (_, second) = lab.send_sealed(peer.public(), b"second");
                lab.tell(
                    NEAR,
                    &forger::nack(forger::reference(&second), NackCode::NoKey),
                );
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
