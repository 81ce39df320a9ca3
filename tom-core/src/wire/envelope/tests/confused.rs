//! Tests of emitting with a [`Head`] that contradicts the function or the body.

use super::*;

const KINDS: [Kind; 5] = [Kind::Seal, Kind::Resp, Kind::Data, Kind::Ack, Kind::Nack];
const COMMIT: Commit = Commit([0xCC; 8]);

/// Heads of every kind with every set of flags, all with a destination and a path.
fn heads() -> impl Iterator<Item = Head> {
    let flags = [(false, false), (false, true), (true, false), (true, true)];
    KINDS.into_iter().flat_map(move |kind| {
        flags.into_iter().map(move |(commit, trace)| Head {
            flags: Flags::new(Class::Bulk)
                .with_commit(commit)
                .with_trace(trace),
            attempt: 3,
            hop: 5,
            dst: DST,
            ..Head::answer(kind, 1_800_000_000)
        })
    })
}

/// The header that should be written. An answer keeps only attempt, hops and expiry. Other kinds
/// keep everything except the commit flag, which follows from the body.
fn expected(head: Head, kind: Kind, commit: Option<Commit>) -> Head {
    let (flags, dst) = if kind.is_answer() {
        (Flags::NONE, Handle::NONE)
    } else {
        (head.flags.with_commit(commit.is_some()), head.dst)
    };
    Head {
        kind,
        flags,
        dst,
        ..head
    }
}

fn bodies(acks: Acks<'_>) -> [Body<'_>; 7] {
    let seal = |commit| Body::Seal {
        kid: 9,
        commit,
        noise: &[0xAA; 98],
    };
    let data = |commit| Body::Data {
        sid: SID,
        n16: 0x1234,
        commit,
        sealed: &[0xBB; 17],
    };
    [
        seal(None),
        seal(Some(COMMIT)),
        Body::Resp {
            reference: REF,
            sid: SID,
            noise: &[0xDD; NOISE2_LEN],
        },
        data(None),
        data(Some(COMMIT)),
        Body::Ack(acks),
        Body::Nack {
            reference: REF,
            code: NackCode::NoRoute,
            arg: 7,
        },
    ]
}

#[test]
fn the_body_decides_what_is_written() {
    let bytes = ack(3);
    let Body::Ack(acks) = Envelope::parse(&bytes).unwrap().body else {
        panic!("not an ACK");
    };
    for head in heads() {
        for body in bodies(acks) {
            let bytes = written(|out| Envelope { head, body }.emit(out));
            let view = Envelope::parse(&bytes).unwrap();
            assert_eq!(view.body, body);
            let commit = body.commit();
            assert_eq!(view.head, expected(head, body.kind(), commit));
        }
    }
}

#[test]
fn the_function_decides_what_is_begun() {
    for head in heads() {
        let begun = |kind, commit, len, bytes: &[u8]| {
            let (read, rest) = Head::parse(bytes).unwrap();
            assert_eq!(read, expected(head, kind, commit));
            assert_eq!(bytes.len(), len);
            rest.to_vec()
        };
        // A SEAL's commit is known later: its flag says whether there is room for one.
        let commit = head.flags.has_commit().then_some(COMMIT);
        let bytes = written(|out| emit_seal_head(out, &head, 200));
        let rest = begun(Kind::Seal, commit, seal_noise_at(head.flags), &bytes);
        assert_eq!(rest[0], 200);
        assert!(rest[1..].iter().all(|byte| *byte == 0));

        let bytes = written(|out| emit_resp_head(out, &head, REF, SID));
        let rest = begun(Kind::Resp, None, RESP_NOISE_AT, &bytes);
        assert_eq!(rest, [&REF.0[..], &SID.0].concat());

        for commit in [None, Some(COMMIT)] {
            let bytes = written(|out| emit_data_head(out, &head, SID, 0x1234, commit));
            let flags = head.flags.with_commit(commit.is_some());
            let rest = begun(Kind::Data, commit, data_sealed_at(flags), &bytes);
            let end = commit.map_or(&[][..], |commit| &[0xCC; 8][..commit.0.len()]);
            assert_eq!(rest, [&SID.0[..], &[0x34, 0x12], end].concat());
        }

        let bytes = written(|out| {
            let ack = AckWriter::start(out, &head, proof(4))?;
            Ok(ack.finish())
        });
        let rest = begun(Kind::Ack, None, 40, &bytes);
        assert_eq!(rest[0], 1);
    }
}

/// An exhausted view has no proofs to write.
#[test]
fn what_is_left_of_an_acks_view_is_written() {
    let bytes = ack(3);
    let Envelope { head, body } = Envelope::parse(&bytes).unwrap();
    let Body::Ack(mut acks) = body else {
        panic!("not an ACK");
    };
    for (left, len) in [(3, 88), (2, 64), (1, 40)] {
        assert_eq!(acks.len(), left);
        let body = Body::Ack(acks);
        let view = Envelope { head, body };
        fits_exactly(len, |out| view.emit(out));
        let again = written(|out| view.emit(out));
        assert_eq!(Envelope::parse(&again), Ok(view));
        assert_eq!(acks.next(), Some(proof(3 - left as u8)));
    }
    let body = Body::Ack(acks);
    let empty = Envelope { head, body };
    assert_eq!(empty.emit(&mut [0; 200]), Err(TooShort));
    assert_eq!((acks.next(), acks.size_hint()), (None, (0, Some(0))));
}

/// ENV-17: codes are one to four.
#[test]
fn every_nack_code_is_known_or_refused() {
    for code in 0..=255 {
        let known = NackCode::from_code(code);
        assert_eq!(
            known.map(NackCode::code),
            (1..=4).contains(&code).then_some(code)
        );
        let mut bytes = extremes().pop().unwrap();
        bytes[23] = code;
        let expected = known.is_none().then_some(DropReason::BadNack);
        assert_eq!(drop_of(&bytes), expected, "{code}");
    }
}
