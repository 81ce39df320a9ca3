//! Expiry to the second, and the two clocks.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::partner::{Partner, Terms};
use super::{DAY, HOUR, LIFE, MINUTE, PAD_WITH_ACK, SECOND, SKEW, moment, retried_after};
use crate::craft::*;
use crate::profile::Profile::Leaf;
use crate::record::script::Script;
use crate::record::stories::Story;

pub(super) const STORIES: &[Story] = &[
    ("expires-to-the-second", Leaf, |script| {
        expires(script, SKEW)
    }),
    ("expires-with-a-wide-skew", Leaf, |script| {
        expires(script, 3_600)
    }),
    ("received-to-the-second", Leaf, |script| {
        received(script, SKEW)
    }),
    ("received-with-a-wide-skew", Leaf, |script| {
        received(script, 3_600)
    }),
    ("expired-for-another-node", Leaf, for_another),
    ("seal-is-known-for-a-day", Leaf, known_for_a_day),
    ("receives-without-wall-time", Leaf, no_wall_time),
    ("clock-is-set-while-idle", Leaf, clock_set),
    ("median-of-the-neighbours", Leaf, median),
    ("clocks-pass-32-bits", Leaf, large_times),
    ("seal-is-known-after-the-clock-went-back", Leaf, clock_back),
];

/// A message is retried until expiry + `SKEW`. Its proof counts for another day.
fn expires(script: &mut Script, skew: u32) -> Result<()> {
    script.cites("delivery.md#states", &["DLV-3", "DLV-4", "DLV-9"]);
    script.set("/config/skew", skew.into())?;
    let mut partner = Partner::connect(script, Terms::INITIATOR)?;
    script.run(700)?;
    script.then(input::send(
        &partner.peer.pk,
        b"in flight",
        Some(10 * SECOND),
    ))?;
    let data = partner.sent(script)?;
    let end = moment(data.expiry + skew + 1);
    let later = script.run(2 * HOUR)?;
    let last = later.last().filter(|(_, out)| out.event("state").is_some());
    ensure!(last.is_some_and(|(at, _)| *at == end), "{last:?}");

    // One that never had a link expires too, and does not leave afterwards.
    script.link_is(1, "down")?;
    script.then(input::send(&partner.peer.pk, b"waiting", Some(MINUTE)))?;
    ensure!(script.run(2 * HOUR)?.len() == 1);
    script.up(2, &partner.peer)?;
    script.run_until(moment(data.expiry) + DAY - MINUTE)?;
    partner.link = 2;
    partner.prove(script, &data)
}

/// The last second of an envelope, and the latest expiry that it may have.
fn received(script: &mut Script, skew: u32) -> Result<()> {
    script.cites("envelope.md#life", &["ENV-23", "ENV-24"]);
    script.set("/config/skew", skew.into())?;
    let partner = Partner::connect(script, Terms::RESPONDER)?;
    let now = UNIX + 2 * 3_600;
    script.run_until(moment(now) + 900)?;
    let edges: [(u32, &[u8]); 4] = [
        (now - skew, &[]),
        (now - skew - 1, &[EXPIRED]),
        (now + LIFE + skew, &[]),
        (now + LIFE + skew + 1, &[EXPIRY_TOO_FAR]),
    ];
    for (n, (expiry, drops)) in (1..).zip(edges) {
        let expiry = json!({ "expiry": expiry });
        let data = with(
            partner.data(script, n, PAD_WITH_ACK)?.fields,
            expiry.clone(),
        );
        let seal = with(
            script.seal(&partner.peer, PAD_WITH_ACK, None)?.fields,
            expiry,
        );
        for envelope in [Sealed::make("data", data)?, Sealed::make("seal", seal)?] {
            script.arrives(1, &envelope.bytes)?;
            ensure!(script.drops == drops && script.proves(1, &envelope) == drops.is_empty());
        }
    }
    Ok(())
}

/// A leaf checks the expiry of another node's envelope first, and without `SKEW`.
fn for_another(script: &mut Script) -> Result<()> {
    script.cites("envelope.md#life", &["ENV-26", "RTE-8"]);
    let [sender, other] = script.peers(2)?;
    let ask = script.ask_seal(&sender, &other, PAD_WITH_ACK, 60);
    let seal = Sealed::make("seal", ask)?;
    let data = patched(
        &script.foreign(&other, 46)?.bytes,
        3,
        &seal.expiry.to_le_bytes(),
    );
    script.run_until(moment(seal.expiry + 1) - 2)?;
    for drop in [NO_ROUTE, EXPIRED] {
        for envelope in [&seal.bytes, &data] {
            script.arrives(1, envelope)?;
            ensure!(script.drops == [drop] && script.out.frames.is_empty());
        }
    }
    Ok(())
}

/// A SEAL with the latest expiry is a duplicate until its last second.
fn known_for_a_day(script: &mut Script) -> Result<()> {
    script.cites("session.md#opening", &["SES-7", "MEM-7", "DLV-39"]);
    let peer = script.connect(1)?;
    let ask = peer.seal(
        &script.me.clone(),
        &script.hex(32),
        UNIX + LIFE + SKEW,
        PAD_WITH_ACK,
    );
    let seal = Sealed::make("seal", ask)?;
    script.arrives(1, &seal.bytes)?;
    script.run_until(moment(seal.expiry + SKEW + 1) - 1)?;
    for drop in [ALREADY_OPENED, EXPIRED] {
        script.arrives(1, &attempt(&seal.bytes, 1))?;
        ensure!(script.drops == [drop]);
    }
    Ok(())
}

/// A node that knows no time answers, delivers and proves, and remembers a SEAL for `LIFE` + `SKEW`.
fn no_wall_time(script: &mut Script) -> Result<()> {
    script.cites("conventions.md#time", &["CON-11", "SES-7"]);
    script.set("/unix", Value::Null)?;
    let partner = Partner::connect(script, Terms::RESPONDER)?;
    partner.is_accepted(script, 1)?;
    let seal = script.seal_arrives(1, &partner.peer, super::BYTES, None)?;
    script.confirm(&partner.peer, &seal.reference)?;
    script.send(&partner.peer, b"what time is it?")?;
    ensure!(script.has("refused"));
    script.run(DAY + u64::from(SKEW - 1) * SECOND)?;
    script.arrives(1, &attempt(&seal.bytes, 1))?;
    ensure!(script.drops == [ALREADY_OPENED] && script.proves(1, &seal));
    Ok(())
}

/// The node's time is read from the expiry of a message, which is then proven.
fn time_is(script: &mut Script, link: u32, peer: &Peer, unix: u32) -> Result<()> {
    script.then(input::send(&peer.pk, &[], Some(MINUTE)))?;
    let seal = script.sent_seal(link, peer)?;
    ensure!(
        seal.expiry == unix + 60,
        "off by {}",
        i64::from(seal.expiry - 60) - i64::from(unix)
    );
    script.arrives(link, &seal.ack())
}

/// The driver's clock replaces a neighbour's time, and each later Clock counts. No session ages by it.
fn clock_set(script: &mut Script) -> Result<()> {
    script.cites("conventions.md#time", &["CON-10", "CON-11", "ENV-22"]);
    script.set("/unix", Value::Null)?;
    let [peer, other] = script.peers(2)?;
    script.datagram(1, &hello(3, MAX_FRAME, Some(UNIX - 5_000), 0))?;
    script.link_is(1, "down")?;
    for unix in [UNIX, UNIX + 7_200, UNIX + 3_600] {
        script.then(json!({ "is": "clock", "unix": unix }))?;
        script.run(90 * SECOND)?;
        time_is(script, 2, &other, unix + 90)?;
    }
    let mut partner = Partner::meet(script, 2, &peer, Terms::RESPONDER)?;
    script.then(json!({ "is": "clock", "unix": UNIX + 3 * LIFE }))?;
    partner.exchange(script)
}

/// A neighbour reports a time that is `ahead` of the story's, at the start of the next second but one.
fn reports(script: &mut Script, link: u32, ahead: u32) -> Result<()> {
    let unix = unix_at(script.now) + 2;
    script.run_until(moment(unix))?;
    script.datagram(link, &hello(3, MAX_FRAME, Some(unix + ahead), 0))
}

/// The first report counts until there are three. After ten minutes, the median moves the time slowly.
fn median(script: &mut Script) -> Result<()> {
    script.cites(
        "conventions.md#time",
        &["CON-12", "CON-14", "CON-18", "CON-19"],
    );
    script.set("/unix", Value::Null)?;
    let [peer, _, _, _] = script.peers(4)?;
    script.run(HOUR)?;
    for (link, ahead, adopted) in [
        (1, 9_000, 9_000),
        (2, 0, 9_000),
        (3, 2_000, 2_000),
        (4, 1_000, 1_000),
    ] {
        reports(script, link, ahead)?;
        time_is(script, 1, &peer, unix_at(script.now) + adopted)?;
    }
    script.run(9 * MINUTE)?;
    reports(script, 4, 1_500)?;
    time_is(script, 1, &peer, unix_at(script.now) + 1_500)?;
    script.run(158 * SECOND)?;
    reports(script, 2, 9_000)?;
    time_is(script, 1, &peer, unix_at(script.now) + 1_500 + 160 / 16)
}

/// The monotonic clock passes 2^31 and 2^32 ms, and wall time 2^31 s, while messages are under way.
fn large_times(script: &mut Script) -> Result<()> {
    script.cites("conventions.md#time", &["CON-10", "DLV-8", "ENV-24"]);
    let peer = script.connect(1)?;
    for edge in [1 << 31, 1 << 32, moment(1 << 31)] {
        script.run_until(edge - 500)?;
        let mut partner = Partner::meet(script, 1, &peer, Terms::INITIATOR)?;
        let data = partner.send(script, b"across")?;
        for wait in [300, 600, 1_200] {
            retried_after(script, wait, 1)?;
        }
        partner.prove(script, &data)?;
        partner.is_accepted(script, 1)?;
        partner.exchange(script)?;
        script.datagram(1, &ping(7))?;
        ensure!(script.frames(1, PING).len() == 1);
    }
    Ok(())
}

/// By the monotonic clock the SEAL is over, but by wall time it could still be replayed.
fn clock_back(script: &mut Script) -> Result<()> {
    script.cites("session.md#opening", &["SES-7", "MEM-7"]);
    let (peer, node) = (script.connect(1)?, script.me.clone());
    let seal = Sealed::make("seal", script.ask_seal(&peer, &node, PAD_WITH_ACK, 60))?;
    script.arrives(1, &seal.bytes)?;
    script.then(json!({ "is": "clock", "unix": UNIX - 3_600 }))?;
    script.run(HOUR)?;
    script.arrives(1, &attempt(&seal.bytes, 1))?;
    ensure!(script.drops == [ALREADY_OPENED]);
    Ok(())
}
