//! Who validates, short visits, the score and health. Spec: merit.

use super::presence::entry;
use super::*;

pub(in crate::record) const STORIES: &[Story] = &[
    (
        "merit-orders-pass-newcomers-by",
        Full,
        orders_pass_newcomers_by,
    ),
    ("merit-short-visit", Full, short_visit),
    ("merit-owner-is-no-witness", Full, owner_is_no_witness),
    ("merit-standing-falls", Full, standing_falls),
    ("merit-standing-at-the-relay", Full, standing_at_the_relay),
    ("merit-health", Full, health),
];

impl Script {
    fn take_part_with_merit(&mut self, settings: &str, watch: &[u8]) -> Result<()> {
        let usual = input::reset(Full, "")["config"].take();
        self.set("/config", with(usual, json!({ "merit": true })))?;
        self.take_part(settings, watch)
    }

    /// Five members in ring order from this node. The third is in its leaf set only while the others are away.
    fn five_peers(&mut self) -> Result<[Peer; 5]> {
        let mut peers = self.peers::<5>(0)?;
        peers.sort_by_key(|it| (it.handle < self.me.handle, it.handle.clone()));
        Ok(peers)
    }

    fn member_enters(&mut self, link: u32, peer: &Peer) -> Result<()> {
        self.calls(link, peer, MEMBER, "")?;
        self.attaches(link, MEMBER, "")
    }
}

/// One member has been there for a day, and four are new.
fn orders_pass_newcomers_by(script: &mut Script) -> Result<()> {
    script.cites("merit.md#who-validates", &["MRT-1", "MRT-2", "MRT-10"]);
    script.take_part_with_merit(SERVING, &[ROUTE, AUDIT])?;
    let [a, b, old, c, d] = script.five_peers()?;
    script.member_enters(3, &old)?;
    for _ in 0..25 {
        script.pause(HOUR, &[])?;
    }
    for (link, peer) in [(1, &a), (2, &b), (4, &c), (5, &d)] {
        script.member_enters(link, peer)?;
    }
    script.pause(1_000, &[])?;
    for (nearest, link) in [(&old, Some(3)), (&a, None)] {
        let (order, _) = script.order(&d, 7, 0)?;
        let target = (position(nearest, "")? ^ 1).to_be_bytes();
        let route = frame(ROUTE, &cat![script.bytes(4), [9], target, order]);
        script.datagram(4, &route)?;
        ensure!((1..=5).find(|link| !script.frames(*link, ROUTE).is_empty()) == link);
    }
    let verdicts = json!({ &a.pk: true, &b.pk: true, &c.pk: true, &d.pk: true });
    let fields = json!({ "watch": [], "verdicts": verdicts, "orderLinks": true });
    script.pause_after(input::tick(), 7 * EPOCH, fields)?;
    let orders = &script.out.events;
    ensure!(orders.len() == 4 && orders.iter().all(|order| order["link"] == 3));
    script.scores(json!({ "passed": 4, "failed": 0 }))
}

/// The first claim leaves within 30 s, and is repeated until the home shows it.
fn short_visit(script: &mut Script) -> Result<()> {
    script.cites("merit.md#short-visits", &["MRT-3"]);
    let both = &[PRESENCE_ASK, PRESENCE];
    script.take_part_with_merit(ONE, both)?;
    let home = script.peer()?;
    script.calls(1, &home, MEMBER, "")?;
    let attach = cat![frame(NEIGHBOUR, &[NEED]), links(MEMBER, [0, 1], "", &[])?];
    script.pause_after(input::datagram(1, &attach), 31_000, json!({}))?;
    script.claimed((TODAY, 0, 0))?;
    script.pause(70_000, both)?;
    script.claimed((TODAY, 0, 0))?;
    let held = entry(&script.me, [TODAY, 1], &[(TODAY, 0, 0)])?;
    script.datagram(1, &frame(PRESENCE, &held))?;
    script.pause(400_000, both)?;
    ensure!(script.quiet());
    Ok(())
}

/// The owner is one of three observers, so both others have to hold its anchor.
fn owner_is_no_witness(script: &mut Script) -> Result<()> {
    script.cites("merit.md#short-visits", &["MRT-5"]);
    script.take_part_with_merit(ONE, &[])?;
    let owner = script.enters(1, MEMBER, "")?;
    script.members(2..=3)?;
    let held = entry(&owner, [TODAY, 1], &[(TODAY, 1, 7)])?;
    let empty = entry(&owner, [0; 2], &[])?;
    for (last, confirmed) in [(&empty, false), (&held, true)] {
        let read = json!({ "is": "readAnchor", "pk": owner.pk });
        script.pause_after(read, 2_200, json!({}))?;
        for link in [1, 2] {
            script.datagram(link, &frame(PRESENCE, &held))?;
        }
        script.shows(3, last)?;
        script.reports(
            "anchorRead",
            json!({ "answered": 3, "confirmed": confirmed }),
        )?;
    }
    Ok(())
}

/// The last copy takes the sender's standing to 75 %.
fn standing_falls(script: &mut Script) -> Result<()> {
    script.cites("merit.md#the-score", &["MRT-7"]);
    script.take_part_with_merit(ONE, &[VITALS])?;
    script.clients(1)?;
    let to = script.enters(3, CLIENT, "")?;
    // The first VITALS of an epoch would blur the picture.
    script.pause(60_000, &[])?;
    for _ in 0..71 {
        script.copy_arrives(1, &to, 18 * 64 + 1)?;
    }
    script.pause(2_100, &[VITALS])?;
    ensure!(script.standings() == [128 | 75], "{:?}", script.standings());
    Ok(())
}

/// Two idle neighbours outvote the one that carries the node's messages.
fn standing_at_the_relay(script: &mut Script) -> Result<()> {
    script.cites("merit.md#the-score", &["MRT-8"]);
    script.take_part_with_merit(ONE, &[])?;
    script.clients(3)?;
    script.home(4)?;
    for (link, standing) in [(1, 100), (3, 100), (4, 2)] {
        script.datagram(link, &frame(VITALS, &[standing, 0, 255, 255, 255]))?;
    }
    script.scores(json!({ "standing": 100, "relayStanding": null }))?;
    let to = script.peer()?;
    let send = input::send(&to.pk, b"over the relay", None);
    script.pause_after(send, 100, json!({ "watch": [ENVELOPE] }))?;
    let seal = script.sent_seal(4, &to)?;
    script.arrives(4, &seal.ack())?;
    script.scores(json!({ "standing": 100, "relayStanding": 2 }))
}

/// One neighbour passes its probe, and then another loses four.
fn health(script: &mut Script) -> Result<()> {
    script.cites("merit.md#health", &["MRT-10"]);
    script.take_part_with_merit(SERVING, &[])?;
    let peers = script.five_peers()?;
    for (link, peer) in (1..).zip(&peers) {
        script.member_enters(link, peer)?;
    }
    script.pause(1_000, &[])?;
    script.scores(json!({ "delivered": null }))?;
    let [recipient, ..] = &peers;
    for (link, prover, percent) in [(6, Some(&recipient.seed), 100), (7, None, 20)] {
        let relay = script.peer()?;
        script.calls(link, &relay, MEMBER, "")?;
        let slot = cat![[0, 5], position(recipient, "")?.to_be_bytes()];
        let attach = cat![
            frame(NEIGHBOUR, &[NEED]),
            links(MEMBER, [0, 1], "", &[slot])?
        ];
        let fields = json!({ "recipient": prover });
        script.pause_after(input::datagram(link, &attach), 30_000, fields)?;
        script.scores(json!({ "delivered": percent }))?;
    }
    Ok(())
}
