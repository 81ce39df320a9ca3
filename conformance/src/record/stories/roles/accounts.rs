//! Accounts, and who gives way. Spec: accounts.

use super::*;

pub(in crate::record) const STORIES: &[Story] = &[
    ("roles-standing", Full, standing),
    ("roles-probation", Full, probation),
    ("roles-giving-way", Full, giving_way),
    ("roles-fair-order", Full, fair_order),
    ("roles-room-in-custody", Full, room_in_custody),
    ("roles-score", Full, score),
    ("roles-vital-signs", Full, vital_signs),
    ("roles-follow-the-work", Full, follow_the_work),
];

/// The bit of VITALS.
const PROBATION: u8 = 128;
/// The first two are in one block.
const IPS: [&str; 5] = [
    "192.0.2.1",
    "192.0.2.2",
    "198.51.100.1",
    "203.0.113.1",
    "2001:db8::1",
];

impl Script {
    /// Clients at the first addresses of [`IPS`] become neighbours, from link 1 on.
    pub(super) fn clients(&mut self, count: u32) -> Result<()> {
        (1..=count)
            .zip(IPS)
            .try_for_each(|(link, ip)| self.enters(link, CLIENT, ip).map(drop))
    }

    /// The first byte of each VITALS that left over links 1 to 4.
    pub(super) fn standings(&self) -> Vec<u8> {
        let all = (1..=4).flat_map(|link| self.frames(link, VITALS));
        all.map(|it| it[0]).collect()
    }

    /// The node forwards 152 units from link 1 to link 3. They leave a block the weight 246.
    fn carries(&mut self, to: &Peer) -> Result<()> {
        (0..8).try_for_each(|_| self.copy_arrives(1, to, 18 * 64 + 1).map(drop))
    }

    /// A destination whose link is blocked.
    pub(super) fn blocked_peer(&mut self, link: u32) -> Result<Peer> {
        let peer = self.connect(link)?;
        self.link_is(link, "blocked").map(|()| peer)
    }
}

/// A new identity inherits the standing of its block, which recovers by the hour.
fn standing(script: &mut Script) -> Result<()> {
    script.cites(
        "accounts.md#accounts",
        &["ACC-1", "ACC-3", "ACC-5", "ACC-7", "ACC-17"],
    );
    script.take_part(ONE, &[VITALS])?;
    script.clients(1)?;
    ensure!(script.frames(1, VITALS) == [[PROBATION | 100, 0, 255, 255, 255]]);
    let to = script.enters(3, CLIENT, IPS[2])?;
    script.carries(&to)?;
    script.enters(2, CLIENT, IPS[1])?;
    ensure!(script.standings() == [PROBATION | 97]);
    for (given, percent) in [
        (152, 97),
        (142, 97),
        (133, 97),
        (124, 97),
        (116, 97),
        (108, 98),
    ] {
        script.scores(json!({ "given": given }))?;
        script.pause(2 * EPOCH, &[VITALS])?;
        ensure!(script.standings() == [percent, percent, 100].map(|it| PROBATION | it));
        script.pause(HOUR - 2 * EPOCH + 7_000, &[])?;
    }
    script.joins(4, CLIENT, "")?;
    ensure!(script.standings().is_empty(), "it lacks the feature bit");
    Ok(())
}

/// Probation takes 24 hours, for one node of a block at a time. Then a node pays for itself.
fn probation(script: &mut Script) -> Result<()> {
    script.cites("accounts.md#accounts", &["ACC-6", "ACC-7"]);
    script.take_part(ONE, &[])?;
    script.clients(1)?;
    let to = script.enters(3, CLIENT, IPS[2])?;
    script.pause(HOUR + 7_000, &[])?;
    script.enters(2, CLIENT, IPS[1])?;
    for _ in 0..11 {
        script.pause(2 * HOUR, &[])?;
    }
    for expected in [[PROBATION | 100; 3], [100, PROBATION | 100, 100]] {
        script.pause(2 * EPOCH, &[VITALS])?;
        ensure!(script.standings() == expected);
        script.pause(HOUR - 2 * EPOCH, &[])?;
    }
    script.carries(&to)?;
    script.pause(2 * EPOCH, &[VITALS])?;
    ensure!(script.standings() == [100, PROBATION | 97, 100]);
    Ok(())
}

/// Two nodes of one block are one payer. The copies are spread out, so no link uses up its share.
fn giving_way(script: &mut Script) -> Result<()> {
    script.cites(
        "accounts.md#when-room-is-short",
        &["ACC-7", "ACC-10", "ACC-11"],
    );
    script.take_part(ONE, &[ENVELOPE])?;
    script.set("/config/limits", json!({ "forwards": 8 }))?;
    script.clients(4)?;
    let mut copies = Vec::new();
    for (out, link) in (11..).zip([1, 1, 2, 2, 3, 3, 3, 4, 4, 3, 1]) {
        let to = script.blocked_peer(out)?;
        copies.push((link, script.copy_arrives(link, &to, 64)?));
        let (link, lost) = match copies.len() {
            ..=8 => {
                ensure!(script.out.frames.is_empty() && script.drops.is_empty());
                continue;
            }
            9 => &copies[3],
            count => &copies[count - 1],
        };
        ensure!(script.sent(*link, NACK) == [lost.nack(3)] && script.drops == [FORWARD_FULL]);
    }
    for out in 11..=21 {
        script.link_is(out, "writable")?;
        ensure!(script.sent(out, DATA).is_empty() == [14, 20, 21].contains(&out));
    }
    script.wait(100)
}

/// Two late copies overtake the backlog of another payer, which keeps its own order.
fn fair_order(script: &mut Script) -> Result<()> {
    script.cites("accounts.md#when-room-is-short", &["ACC-12"]);
    script.take_part(ONE, &[ENVELOPE])?;
    script.clients(3)?;
    let to = script.blocked_peer(9)?;
    let mut copies = Vec::new();
    for link in [1, 1, 1, 2, 2, 2, 3, 3] {
        copies.push(script.copy_arrives(link, &to, 64)?.bytes);
    }
    script.then(with(input::link(9, "writable"), json!({ "first": 5 })))?;
    let mut first = [0, 1, 2, 6, 7].map(|n| patched(&copies[n], 2, &[4]));
    first.sort();
    ensure!(script.sent(9, DATA) == first);
    script.wait(100)
}

/// One block may fill the room, and then loses its newest envelopes to another.
fn room_in_custody(script: &mut Script) -> Result<()> {
    script.cites("accounts.md#when-room-is-short", &["CUS-10", "CUS-17"]);
    let settings = r#"{ "wanted": 1, "most": 3, "class": 0, "custody": 64 }"#;
    script.take_part(settings, &[STORED])?;
    script.clients(3)?;
    let mut seals = Vec::new();
    for link in [1; 64].into_iter().chain([2, 3, 3]) {
        let to = script.peer()?;
        let seal = script.sealed(&to, 80_000)?.bytes;
        ensure!(script.store(link, &seal)? == (link != 2));
        seals.push(seal);
    }
    for (number, seal) in seals
        .iter()
        .enumerate()
        .filter(|(n, _)| !(1..60).contains(n))
    {
        ensure!(script.check(1, seal)? != (62..=64).contains(&number));
    }
    Ok(())
}

/// Each block has one voice, and only neighbours have any.
fn score(script: &mut Script) -> Result<()> {
    script.cites("accounts.md#score", &["ACC-14", "ACC-17"]);
    script.take_part(ONE, &[])?;
    script.clients(5)?;
    let stranger = script.peer()?;
    script.calls(6, &stranger, CLIENT, "")?;
    for (link, said, standing, probation) in [
        (6, 1, None, false),
        (1, PROBATION | 90, Some(90), true),
        (2, PROBATION | 90, Some(90), true),
        (3, 20, Some(20), false),
        (4, PROBATION | 50, Some(50), true),
        (5, 30, Some(30), false),
    ] {
        script.datagram(link, &frame(VITALS, &[said, 0, 255, 255, 255]))?;
        script.scores(json!({ "standing": standing, "probation": probation }))?;
    }
    Ok(())
}

/// Four proofs over a relay give the first signs.
fn vital_signs(script: &mut Script) -> Result<()> {
    script.cites("accounts.md#vital-signs", &["ACC-4", "ACC-14", "ACC-18"]);
    script.take_part(ONE, &[VITALS])?;
    script.home(1)?;
    let mut taken = 0;
    for (link, ms) in (2..).zip([165, 85, 245, 165]) {
        let to = script.peer()?;
        let send = input::send(&to.pk, b"how long", None);
        script.pause_after(send, ms, json!({ "watch": [ENVELOPE] }))?;
        let seal = script.sent_seal(1, &to)?;
        script.arrives(1, &seal.ack())?;
        taken += seal.bytes.len().div_ceil(64);
        script.enters(link, CLIENT, "")?;
        let signs = if link < 5 { [255; 3] } else { [16, 10, 255] };
        ensure!(script.frames(link, VITALS) == [cat![[PROBATION | 100, 0], signs]]);
    }
    script.scores(json!({ "given": 0, "taken": taken, "balance": 0 }))
}

/// A role lasts for an epoch after its work, and the higher one hides the lower.
fn follow_the_work(script: &mut Script) -> Result<()> {
    script.cites("accounts.md#roles", &["ACC-15"]);
    let settings = r#"{ "wanted": 1, "most": 3, "class": 0, "reportRoles": true }"#;
    script.take_part(settings, &[])?;
    let to = script.enters(1, CLIENT, "")?;
    script.reports("role", json!({ "role": "client" }))?;
    let newcomer = script.enters(2, CLIENT, "")?;
    script.copy_arrives(2, &to, 64)?;
    script.reports("role", json!({ "role": "relay" }))?;
    let fields = json!({ "serves": false, "addresses": addresses(IPS[0]), "routes": true });
    let record = script.signed_beat(&newcomer, fields)?;
    script.datagram(2, &frame(MEET, &cat![[0; 8], record]))?;
    script.reports("role", json!({ "role": "guardian" }))?;
    script.pause(EPOCH - 5_000, &[])?;
    ensure!(!script.has("role"));
    script.copy_arrives(2, &to, 64)?;
    for (ms, role) in [(10_000, "relay"), (EPOCH, "client")] {
        script.pause(ms, &[])?;
        script.reports("role", json!({ "role": role }))?;
    }
    Ok(())
}
