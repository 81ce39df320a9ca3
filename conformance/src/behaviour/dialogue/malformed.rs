//! Frames and contents that are cut off, or have false lengths and counts. Spec: conformance, "Dialogues".

use std::net::IpAddr;

use anyhow::Result;

use super::layout::Field::{self, Count, Prefixed, Varint};
use super::layout::{fixed, malformed};
use super::relays::RELAYS;
use super::sending::send_unproven;
use super::{ANN, ASKS, BYTES, Dialogue, ORIG, bytes, pad};
use crate::behaviour::{Case, SECOND, check};
use crate::craft::neighbour::YES;
use crate::craft::*;
use crate::profile::Profile;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "malformed", "sensor client member";
    link_frames_do_no_harm: "CON-7 DRP-4 LNK-4 LNK-7",
    envelopes_do_no_harm: "CON-7 DRP-4 LNK-13",
    request_gets_no_answer: "CON-5 LNK-7 LNK-29",
    content_gets_no_ack: "CNT-1 CON-7",
    ack_settles_nothing: "CON-5",
    envelope_is_not_delivered: "ENV-4 LNK-13",
    frames_beside_it_are_used: "LNK-3 LNK-4",
};

pub(super) const RING_CASES: &[Case<Dialogue>] = cases! { "malformed", "client member";
    ring_frames_do_no_harm: "CON-7 DRP-4 RNG-2",
};

/// No type of frame, so that the rest of a frame with a false length means nothing.
const FILLER: u8 = 0xEE;
const PUBLIC_IPV6: &str = "2a00:1::1";

fn frame_of(ftype: u8, body: Vec<Field>) -> Vec<Field> {
    vec![fixed(&[ftype]), Prefixed(2, body)]
}

fn joined<const N: usize>(parts: [Vec<Field>; N]) -> Vec<Field> {
    parts.into_iter().flatten().collect()
}

fn candidate_list(ips: &[&str]) -> Result<Vec<Field>> {
    let mut list = vec![Count(u8::try_from(ips.len())?)];
    for ip in ips {
        let (kind, octets) = match ip.parse()? {
            IpAddr::V4(ip) => (4, ip.octets().to_vec()),
            IpAddr::V6(ip) => (6, ip.octets().to_vec()),
        };
        let value = fixed(&cat![octets, UDP_PORT.to_le_bytes()]);
        list.extend([fixed(&[kind]), Prefixed(1, vec![value])]);
    }
    Ok(list)
}

fn locator(ips: &[&str]) -> Result<Vec<Field>> {
    let class_and_coordinates = fixed(&[3, 0, 0, 0, 0, 0, 0]);
    Ok(joined([vec![class_and_coordinates], candidate_list(ips)?]))
}

/// The body of a MEMBERS, from each member's key and addresses.
pub(super) fn members(entries: &[(Vec<u8>, Vec<&str>)]) -> Result<Vec<Field>> {
    let mut body = vec![Count(u8::try_from(entries.len())?)];
    for (key, ips) in entries {
        body.push(fixed(key));
        body.extend(locator(ips)?);
    }
    Ok(body)
}

/// Returns the neighbour that sends the frames.
fn start(d: &mut Dialogue) -> Result<usize> {
    if d.node.profile != Profile::Sensor {
        return d.start_in_open_network();
    }
    d.start_behind_relays()?;
    Ok(RELAYS[0])
}

/// Each goes in a datagram of its own, since a read beyond its end could otherwise find the next.
fn send(d: &mut Dialogue, neighbour: usize, datagram: &[u8]) -> Result<()> {
    let link = d.peers[neighbour].link;
    d.node
        .note(&format!("peer {neighbour} sends {}", hex(datagram)));
    d.node.feed(input::datagram(link, datagram))?;
    // Any quicker, and a budget of the link might drop it unread.
    d.wait(SECOND / 2)
}

pub(super) fn expect_pong(d: &mut Dialogue, neighbour: usize, after: &str) -> Result<()> {
    d.wait(10 * SECOND)?;
    d.bodies(neighbour, PING);
    d.datagram(neighbour, &ping(7))?;
    d.wait(SECOND)?;
    let is_alive =
        !d.peers[neighbour].was_closed && d.bodies(neighbour, PING).contains(&vec![7, 1]);
    let expected = format!("the link to stay up, and an answer to a PING after {after}");
    check("DRP-4", is_alive, &expected)
}

/// A few of the variants are valid, so only the node's survival is judged.
fn survives(d: &mut Dialogue, neighbour: usize, name: &str, frame: &[Field]) -> Result<()> {
    for datagram in malformed(frame) {
        send(d, neighbour, &datagram)?;
    }
    expect_pong(d, neighbour, &format!("each malformed {name}"))
}

fn link_frames_do_no_harm(d: &mut Dialogue) -> Result<()> {
    let neighbour = start(d)?;
    let (unix, features) = (d.node.unix(), d.peers[neighbour].features);
    let greeting = vec![
        fixed(&[1, 3]),
        Varint(MAX_FRAME),
        Count(1),
        Varint(unix),
        Varint(features),
    ];
    let reach = || vec![fixed(&[FILLER; 8]), Varint(300), Count(2)];
    for (name, ftype, body) in [
        ("HELLO", HELLO, greeting),
        ("TAKEN", TAKEN, vec![Count(2), fixed(&[FILLER; 16])]),
        ("REACH?", REACH_ASK, reach()),
        ("REACH!", REACH_ANSWER, reach()),
        ("PING", PING, vec![Varint(300), Count(0)]),
    ] {
        survives(d, neighbour, name, &frame_of(ftype, body))?;
    }
    for ftype in 0..=u8::MAX {
        // A HELLO that begins with another version closes the link.
        send(d, neighbour, &frame(ftype, &[1]))?;
    }
    send(d, neighbour, &frame(TAKEN, &[FILLER; 1_253]))?;
    expect_pong(d, neighbour, "a frame of each type, and a long one")
}

fn envelopes_do_no_harm(d: &mut Dialogue) -> Result<()> {
    const FLAGS_AT: usize = 1;
    let neighbour = start(d)?;
    d.shake_hands(ANN)?;
    let seal = d.peers[ANN].seal(&mut d.node, &pad(b""), None, false)?;
    let data = d.peers[ANN].data(&mut d.node, &pad(b""))?;
    let expiry = data.expiry;
    let without_commit = flipped(&data.bytes, FLAGS_AT, P);
    let proofs = vec![
        fixed(&answer(ACK, expiry, &[])),
        Count(2),
        fixed(&[FILLER; 48]),
    ];
    let refusal = vec![
        fixed(&answer(NACK, expiry, &[FILLER; 8])),
        Count(1),
        fixed(&[0; 4]),
    ];
    let trailer = |tag, len| vec![Count(tag), Prefixed(1, vec![fixed(&vec![FILLER; len])])];
    let trailers = joined([trailer(1, 12), trailer(2, 8)]);
    for (name, envelope, trailers) in [
        ("SEAL", vec![fixed(&seal.bytes)], vec![]),
        ("DATA", vec![fixed(&data.bytes)], vec![]),
        (
            "DATA without `commit`",
            vec![fixed(&without_commit)],
            vec![],
        ),
        (
            "RESP",
            vec![fixed(&answer(RESP, expiry, &[FILLER; 65]))],
            vec![],
        ),
        ("ACK", proofs, vec![]),
        ("NACK with trailers", refusal, trailers),
    ] {
        let body = joined([vec![Prefixed(2, envelope)], trailers]);
        survives(d, neighbour, name, &frame_of(ENVELOPE, body))?;
    }
    expect_message(d)
}

fn expect_message(d: &mut Dialogue) -> Result<()> {
    let sound = d.tell(ANN, &bytes(b"sound"))?;
    let has_arrived = d.is_proven(&sound) && d.node.payloads() == [b"sound"];
    check(
        "DRP-4",
        has_arrived,
        "a sound message to arrive, and no other",
    )
}

/// A peer record that names one relay. Its signature is wrong, as that of each variant would be.
fn peer_record(d: &Dialogue, owner: usize) -> Result<Vec<Field>> {
    let key = d.peers[owner].identity.key()?;
    let relays = joined([vec![Count(1), fixed(&key)], candidate_list(&["11.0.9.1"])?]);
    let fields = vec![
        fixed(&[4]),
        Prefixed(1, relays),
        fixed(&[5]),
        Prefixed(1, vec![]),
    ];
    let head = fixed(&cat![key, d.node.unix().to_le_bytes(), [0]]);
    Ok(vec![head, Prefixed(2, fields), fixed(&[FILLER; 64])])
}

fn ring_frames_do_no_harm(d: &mut Dialogue) -> Result<()> {
    let neighbour = start(d)?;
    let (own, sender) = (&d.node.identity.handle, &d.peers[neighbour]);
    let ip = sender.ip.clone();
    let routed = |ftype, body| {
        let head = vec![fixed(&[FILLER; 4]), Count(16), fixed(own)];
        joined([head, frame_of(ftype, body)])
    };
    let flags_since_and_version = fixed(&[3, 0, 0, 0, 0, 2, 0, 0, 0]);
    let links = joined([
        vec![flags_since_and_version],
        locator(&[&ip, PUBLIC_IPV6])?,
        vec![Count(1), fixed(&[0; 10])],
    ]);
    let find = vec![fixed(&[FILLER; 4]), fixed(own)];
    let found = joined([
        vec![fixed(&[FILLER; 4]), Count(1)],
        peer_record(d, neighbour)?,
        vec![Count(0)],
    ]);
    let entry = (sender.identity.key()?, vec![ip.as_str()]);
    for (name, ftype, body) in [
        ("NEIGHBOUR", NEIGHBOUR, vec![Count(YES)]),
        ("LINKS", LINKS, links),
        ("KEEP", KEEP, peer_record(d, neighbour)?),
        ("ROUTE with NEAR", ROUTE, routed(NEAR, vec![])),
        ("ROUTE with FIND", ROUTE, routed(FIND, find)),
        ("REPLY with FOUND", REPLY, routed(FOUND, found)),
        (
            "REPLY with MEMBERS",
            REPLY,
            routed(MEMBERS, members(&[entry])?),
        ),
    ] {
        survives(d, neighbour, name, &frame_of(ftype, body))?;
    }
    Ok(())
}

fn request_gets_no_answer(d: &mut Dialogue) -> Result<()> {
    let neighbour = start(d)?;
    let own = d.node.identity.handle.clone();
    let pings = malformed(&[Varint(300), Count(0)]);
    let mut probes = malformed(&[fixed(&own), Varint(300), fixed(&[2])]);
    probes.push(cat![own, [1, 3]]);
    for (ftype, answer, bodies) in [(PING, PING, pings), (REACH_ASK, REACH_ANSWER, probes)] {
        for body in bodies {
            send(d, neighbour, &frame(ftype, &body))?;
            let is_quiet = d.bodies(neighbour, answer).is_empty();
            check("LNK-7", is_quiet, "no answer to a malformed PING or REACH?")?;
        }
    }
    expect_pong(d, neighbour, "malformed requests")
}

fn content_gets_no_ack(d: &mut Dialogue) -> Result<()> {
    const READ: u8 = 2;
    const CANDIDATE_LIST: u8 = 3;
    d.start_behind_relays()?;
    d.shake_hands(ANN)?;
    let mut contents = Vec::new();
    for len in 0..8 {
        let part = vec![FILLER; len];
        contents.extend([ORIG, ORIG | BYTES, READ].map(|it| cat![[ASKS | it], part]));
        contents.push(cat![[ASKS | ORIG | READ], [FILLER; 8], part]);
        contents.push(cat![[ASKS | READ], [FILLER; 9], part[len.min(1)..]]);
    }
    let lists = malformed(&candidate_list(&["11.0.9.1", PUBLIC_IPV6])?);
    contents.extend(lists.iter().map(|it| cat![[ASKS | CANDIDATE_LIST], it]));
    for content in contents {
        for sealed in [d.tell(ANN, &content)?, d.seal(ANN, &content, None)?] {
            let is_dropped = !d.is_proven(&sealed) && d.node.payloads().is_empty();
            let expected = format!("no delivery and no ACK for the content {}", hex(&content));
            check("CNT-1", is_dropped, &expected)?;
        }
    }
    expect_pong(d, RELAYS[0], "each malformed content")?;
    expect_message(d)
}

fn ack_settles_nothing(d: &mut Dialogue) -> Result<()> {
    const FLAGS_AT: usize = 1;
    d.start_behind_relays()?;
    let (id, heard) = send_unproven(d, ANN, b"text")?;
    let sealed = heard.sealed;
    // The true pair comes first, where a node that reads pair by pair finds it before the fault.
    let pairs = cat![sealed.reference, sealed.secret, [FILLER; 24]];
    let head = answer(ACK, sealed.expiry, &[]);
    let mut acks = malformed(&[fixed(&head), Count(2), fixed(&pairs)]);
    acks.extend([FLAGS_AT, DST.start].map(|at| flipped(&sealed.ack(), at, 0x20)));
    for ack in acks {
        send(d, RELAYS[0], &framed(&ack))?;
        check(
            "CON-5",
            !d.node.has_proof(&id),
            "no delivery on a malformed ACK",
        )?;
    }
    d.give(ANN, &sealed.ack())?;
    check("DLV-1", d.node.has_proof(&id), "the true proof to count")
}

fn envelope_is_not_delivered(d: &mut Dialogue) -> Result<()> {
    const PATH_AT: usize = 2;
    d.start_behind_relays()?;
    let sealed = d.peers[ANN].seal(&mut d.node, &bytes(b"text"), None, false)?;
    let length = u16::try_from(sealed.bytes.len())?.to_le_bytes();
    let with_trailers = |trailers: &[u8]| frame(ENVELOPE, &cat![length, sealed.bytes, trailers]);
    let trailer = |tag, len| cat![[tag, len], vec![FILLER; len.into()]];
    for (what, trailers) in [
        ("a tag twice", [100, 0, 100, 0].to_vec()),
        ("descending tags", [101, 0, 100, 0].to_vec()),
        ("a tag without a length", [100].to_vec()),
        ("a trailer that is cut off", [100, 2, 0].to_vec()),
        ("an empty TRACE", trailer(1, 0)),
        ("a TRACE of 7 bytes", trailer(1, 7)),
        ("a TRACE of nine entries", trailer(1, 54)),
        ("a STAMP of 7 bytes", trailer(2, 7)),
    ] {
        send(d, RELAYS[0], &with_trailers(&trailers))?;
        let expected = format!("no delivery of an envelope with {what}");
        check("LNK-13", d.node.payloads().is_empty(), &expected)?;
    }
    send(
        d,
        RELAYS[0],
        &framed(&patched(&sealed.bytes, PATH_AT, &[9])),
    )?;
    check(
        "ENV-4",
        d.node.payloads().is_empty(),
        "no delivery of an envelope with 9 hops",
    )?;
    send(
        d,
        RELAYS[0],
        &with_trailers(&cat![trailer(1, 48), trailer(2, 8)]),
    )?;
    check(
        "LNK-13",
        d.is_proven(&sealed),
        "a proof of the envelope with valid trailers",
    )
}

fn frames_beside_it_are_used(d: &mut Dialogue) -> Result<()> {
    let neighbour = start(d)?;
    let cut_off = [PING, 9, 0];
    let datagram = cat![
        ping(1),
        frame(PING, &[]),
        frame(ENVELOPE, &[FILLER]),
        ping(2),
        cut_off,
        ping(3)
    ];
    send(d, neighbour, &datagram)?;
    let mut pongs = d.bodies(neighbour, PING);
    pongs.retain(|it| it.last() == Some(&1));
    check(
        "LNK-3",
        pongs == [[1, 1], [2, 1]],
        "answers to the PINGs around a malformed frame, but not inside one that is cut off",
    )
}
