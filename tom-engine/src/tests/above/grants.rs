//! Spec: services, "Grants", "Revoking".

use tom_core::identity::{Keys, SoftKeys};

use super::*;
use crate::guard::Door;
use crate::streams::Reason;
use crate::wire::grant::{Grant, Terms};
use crate::wire::{hash, name};

fn grant(holder: u8) -> request::Grant {
    request::Grant::new(address(holder), "echo".into())
}

impl Net {
    fn sign(&mut self, signer: u8, grant: request::Grant) -> Hex {
        reply_of!(Granted, self.call(signer, grant)).grant
    }
}

/// Node 3 has given node 1 a grant, which has passed it on to node 4.
fn passed_on() -> (Net, Hex, Hex) {
    let mut net = star([1, 3, 4]);
    net.serve(&[], false);
    let first = net.sign(3, grant(1).rights(Some(3)).depth(1).life_s(Some(3_600)));
    let second = net.sign(1, grant(4).rights(Some(1)).parent(Some(first.clone())));
    (net, first, second)
}

// Covers: SRV-7
#[test]
fn a_grant_gives_its_holder_its_rights_until_it_expires() {
    let (mut net, first, second) = passed_on();
    net.refuses(4, connect().grant(Some(first)), "not open to this address");
    let stream = reply_of!(
        Connected,
        net.call(4, connect().grant(Some(second.clone())))
    )
    .stream;
    assert_eq!(net.accept().rights, 1);
    let reading = net.begin(4, request::StreamRead::new(stream));
    net.run(3_590);
    assert!(!net.has_reply(4, reading));
    net.run(20);
    assert!(net.has_reply(4, reading));
    net.refuses(4, connect().grant(Some(second)), "expired");
}

// Covers: SRV-7
#[test]
fn no_widened_foreign_or_overlong_grant_passes() {
    let (mut net, Hex(first), _) = passed_on();
    let parent = Grant::parse(&first).unwrap();
    let narrow = Terms {
        holder: key(4),
        depth: 0,
        ..parent.last().terms
    };
    // Signed as an honest node never would.
    let link = |terms: Terms| {
        let terms = [
            &terms.holder.as_bytes()[..],
            &terms.service,
            &terms.rights.to_le_bytes(),
            &terms.expiry.to_le_bytes(),
            &[terms.depth],
        ]
        .concat();
        let id = hash(&[b"ToM1-grant", &parent.last().id, &terms]);
        [
            &first[..],
            &terms,
            &SoftKeys::from_seed([1; 32])
                .sign(&[&b"ToM1-grant"[..], &id].concat())
                .0,
        ]
        .concat()
    };
    let issued = |issuer, terms| {
        Grant::sign(&SoftKeys::from_seed([issuer; 32]), None, terms)
            .unwrap()
            .as_bytes()
            .to_vec()
    };
    let mut admit = |grant: Vec<u8>| {
        let (id, grant) = (name::service("echo"), &grant[..]);
        let engine = &net.host(3).engine;
        let guard = crate::guard::Guard::new(
            &engine.messenger,
            &engine.rooms.ports,
            &engine.rooms.services,
        );
        guard.ask(&key(4), Door::Service { id, grant }).err()
    };
    assert_eq!([link(narrow), issued(3, narrow)].map(&mut admit), [None; 2]);
    let wrong = [
        link(Terms {
            rights: 7,
            ..narrow
        }),
        link(Terms {
            expiry: narrow.expiry + 1,
            ..narrow
        }),
        link(Terms { depth: 1, ..narrow }),
        issued(1, narrow),
        issued(
            3,
            Terms {
                service: [0; 8],
                ..narrow
            },
        ),
        issued(
            3,
            Terms {
                expiry: narrow.expiry + 31 * 86_400,
                ..narrow
            },
        ),
    ];
    assert_eq!(wrong.map(&mut admit), [Some(Reason::NotAllowed); 6]);
}

// Covers: SRV-8, SRV-9
#[test]
fn a_revocation_by_any_signer_ends_streams_and_outlasts_a_restart() {
    for signer in [3, 1] {
        let (mut net, first, second) = passed_on();
        let (stream, _) = net.stream(4, connect().grant(Some(second.clone())));
        net.ok(
            signer,
            request::Revoke::new(if signer == 3 {
                first.clone()
            } else {
                second.clone()
            }),
        );
        net.refuses(4, request::StreamRead::new(stream), "revoked");
        net.start_end(3);
        net.serve(&[], false);
        net.refuses(4, connect().grant(Some(second)), "revoked");
        assert_eq!(
            net.call(1, connect().grant(Some(first))).is_ok(),
            signer == 1
        );
    }
}

/// For each grant that node 1 lists, the providers that it is still telling.
fn revoking_at(net: &mut Net) -> Vec<Vec<Address>> {
    let listed = reply_of!(Grants, net.call(1, request::Grants::new().revoking(true)));
    listed.into_iter().map(|grant| grant.revoking_at).collect()
}

// Covers: SRV-24
#[test]
fn a_revocation_is_listed_and_repeated_until_its_provider_has_proven_it() {
    for is_restored in [false, true] {
        let mut net = star([1, 3, 4]);
        let life = Some(7 * 86_400);
        let first = net.sign(3, grant(1).depth(1).life_s(life));
        let passed = grant(4).life_s(Some(6 * 86_400)).parent(Some(first));
        let second = net.sign(1, passed);
        net.stop(3);
        net.stop(4);
        net.ok(1, request::Revoke::new(second.clone()));
        net.run(10);
        if is_restored {
            net.host(1).disk.retain(|key, _| key.is_decision());
        }
        net.start_end(1);
        net.run(10);
        assert_eq!(net.host(1).engine.outbox().len(), 1);
        net.run(90_000);
        assert_eq!(revoking_at(&mut net), [[address(3)]]);

        net.start_end(3);
        net.start_end(4);
        net.serve(&[], false);
        // This relay holds no mail, so the notice waits for its next try.
        net.run(5_400);
        net.refuses(4, connect().grant(Some(second)), "revoked");
        net.start_end(1);
        assert!(revoking_at(&mut net).is_empty());
    }
}

// Covers: SRV-24
#[test]
fn the_notices_that_wait_have_a_limit_until_their_grants_expire() {
    let mut net = star([1]);
    net.stop(RELAY);
    let providers: Vec<_> = (10..138).map(address).collect();
    let revoke = |net: &mut Net, rights| {
        let signed = net.sign(1, grant(4).rights(Some(rights)).life_s(Some(60)));
        net.call(1, request::Revoke::new(signed).providers(providers.clone()))
    };
    for rights in 0..32 {
        revoke(&mut net, rights).unwrap();
    }
    let refusal = revoke(&mut net, 32).unwrap_err().to_string();
    assert!(refusal.contains("revoked only at this node"), "{refusal}");
    net.run(61);
    revoke(&mut net, 33).unwrap();
    assert_eq!(revoking_at(&mut net).len(), 1);
}

// Covers: SRV-8, SRV-9
#[test]
fn a_holder_cannot_revoke_the_link_above_its_own() {
    let (mut net, first, _) = passed_on();
    crate::testing::context(&mut net.host(4).engine)
        .send_notice(key(3), crate::Port::REVOCATIONS, &first.0)
        .unwrap();
    net.run(30);
    net.ok(1, connect().grant(Some(first)));
}

// Covers: SRV-8, SRV-9
#[test]
fn a_block_ends_the_streams_of_its_key() {
    let (mut net, first, _) = passed_on();
    let (_, stream) = net.stream(1, connect().grant(Some(first)));
    net.ok(3, request::Block::new(address(1)));
    net.refuses(3, request::StreamRead::new(stream), "reset");
}

#[test]
fn issued_grants_have_a_limit_until_they_expire() {
    let mut net = star([3]);
    (0..1_024).for_each(|rights| net.ok(3, grant(1).rights(Some(rights)).life_s(Some(60))));
    net.start_end(3);
    net.refuses(3, grant(4), "revoke some");
    net.run(60);
    net.ok(3, grant(4));
}
