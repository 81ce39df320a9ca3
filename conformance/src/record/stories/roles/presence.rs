//! Observers, owners and readers, in a small ring. Spec: presence.

use super::*;

pub(in crate::record) const STORIES: &[Story] = &[
    ("roles-presence-entry", Full, presence_entry),
    ("roles-evidence", Full, evidence),
    ("roles-votes", Full, votes),
    ("roles-own-claim", Full, own_claim),
    ("roles-set-anchor", Full, set_anchor),
    ("roles-read-anchor", Full, read_anchor),
];

const BOTH: &[u8] = &[PRESENCE_ASK, PRESENCE];

/// A claim: its day, its version, and the byte that fills its state.
type Claim = (u16, u32, u8);

/// The body of a PRESENCE!. `seen` has `first` and `days`.
pub(super) fn entry(owner: &Peer, seen: [u16; 2], claims: &[Claim]) -> Result<Vec<u8>> {
    let seen = seen.map(u16::to_le_bytes).concat();
    let mut body = cat![owner.key()?, seen, [claims.len() as u8]];
    for (day, version, state) in claims {
        body.extend(owner.claim(*day, *version, *state)?);
    }
    Ok(body)
}

impl Script {
    /// Makes the node a member, with clients on links 1 and 2. Returns the first.
    fn observer(&mut self) -> Result<Peer> {
        self.take_part(SERVING, &[PRESENCE])?;
        let owner = self.enters(1, CLIENT, "")?;
        self.enters(2, CLIENT, "")?;
        self.pause(1_000, &[]).map(|()| owner)
    }

    pub(super) fn members(&mut self, links: std::ops::RangeInclusive<u32>) -> Result<()> {
        for link in links {
            self.enters(link, MEMBER, "")?;
        }
        self.pause(1_000, &[])
    }

    fn claims(&mut self, link: u32, owner: &Peer, claims: &[Claim]) -> Result<()> {
        self.datagram(link, &frame(PRESENCE, &entry(owner, [0; 2], claims)?))
    }

    /// An entry arrives, and the node has 4 s to act on it.
    pub(super) fn shows(&mut self, link: u32, entry: &[u8]) -> Result<()> {
        let input = input::datagram(link, &frame(PRESENCE, entry));
        self.pause_after(input, 4_000, json!({}))
    }

    /// Fails unless the node answers PRESENCE? with this entry.
    fn holds(&mut self, owner: &Peer, seen: [u16; 2], claims: &[Claim]) -> Result<()> {
        self.datagram(2, &frame(PRESENCE_ASK, &owner.key()?))?;
        let expected = entry(owner, seen, claims)?;
        ensure!(
            self.frames(2, PRESENCE) == [expected],
            "{seen:?} {claims:?}"
        );
        Ok(())
    }

    /// Fails unless the node has sent this claim to its home, and asked for it back.
    pub(super) fn claimed(&self, claim: Claim) -> Result<()> {
        ensure!(self.frames(1, PRESENCE) == [entry(&self.me, [0; 2], &[claim])?]);
        ensure!(self.frames(1, PRESENCE_ASK) == [self.me.key()?]);
        Ok(())
    }

    /// Sets the wall clock so many days after the start.
    fn days_later(&mut self, days: u32) -> Result<()> {
        self.then(json!({ "is": "clock", "unix": unix_at(self.now) + days * 86_400 }))
    }
}

/// Only the owner starts an entry. Each day counts once, and the entry ends after 40 days.
fn presence_entry(script: &mut Script) -> Result<()> {
    script.cites(
        "presence.md#observers",
        &["PRS-2", "PRS-3", "PRS-8", "PRS-12"],
    );
    let owner = script.observer()?;
    let [today, later] = [(TODAY, 0, 0), (TODAY + 2, 0, 0)];
    script.claims(2, &owner, &[today])?;
    script.claims(1, &owner, &[(TODAY - 41, 0, 0)])?;
    script.claims(1, &owner, &[today, (TODAY + 1, 0, 0)])?;
    ensure!(script.drops == [STALE_BEAT]);
    let forged = flipped(&entry(&owner, [0; 2], &[today, today])?, 141, 1);
    script.datagram(1, &frame(PRESENCE, &forged))?;
    ensure!(script.drops == [BAD_BEAT]);
    script.holds(&owner, [0; 2], &[])?;
    script.claims(1, &owner, &[today])?;
    script.holds(&owner, [TODAY, 1], &[today])?;
    script.days_later(2)?;
    for link in [2, 1] {
        script.claims(link, &owner, &[later])?;
        script.holds(&owner, [TODAY, 2], &[later])?;
    }
    for (days, seen, claims) in [(41, [TODAY, 2], &[later][..]), (43, [0; 2], &[])] {
        script.days_later(days)?;
        script.pause(HOUR + 7_000, &[])?;
        script.holds(&owner, seen, claims)?;
    }
    Ok(())
}

/// The first two states of one version stay as evidence, whatever comes later.
fn evidence(script: &mut Script) -> Result<()> {
    script.cites("presence.md#observers", &["PRS-9"]);
    let owner = script.observer()?;
    let [old, a, b, new] =
        [(1, 1), (2, 2), (2, 3), (3, 4)].map(|(version, state)| (TODAY, version, state));
    for (claim, held) in [
        (old, &[old][..]),
        (a, &[a]),
        (old, &[a]),
        ((TODAY - 41, 2, 9), &[a]),
        (b, &[a, a, b]),
        (new, &[new, a, b]),
        ((TODAY, 3, 5), &[new, a, b]),
    ] {
        script.claims(1, &owner, &[claim])?;
        script.holds(&owner, [TODAY, 1], held)?;
    }
    Ok(())
}

/// A change goes to the leaves. A longer history needs two of them at first, and later three.
fn votes(script: &mut Script) -> Result<()> {
    script.cites("presence.md#observers", &["PRS-7", "PRS-10", "PRS-11"]);
    let owner = script.observer()?;
    script.members(3..=5)?;
    let since = |days: u16| entry(&owner, [TODAY + 1 - days, days], &[(TODAY, 0, 0)]);
    let vote = |script: &mut Script, link, days, adopted: Option<u16>| {
        script.shows(link, &since(days)?)?;
        for leaf in 3..=5 {
            let news = adopted.filter(|it| (leaf, *it) != (link, days));
            let news = Vec::from_iter(news.map(since).transpose()?);
            ensure!(script.frames(leaf, PRESENCE) == news, "{link} says {days}");
        }
        Ok(())
    };
    vote(script, 1, 90, Some(1))?;
    vote(script, 2, 90, None)?;
    vote(script, 3, 30, None)?;
    vote(script, 4, 10, Some(10))?;
    script.pause(HOUR, &[])?;
    // The node's own hourly claim could fall into a pause from here on.
    for (link, days, held) in [(4, 40, 10), (5, 20, 20), (5, 2, 20)] {
        let input = input::datagram(link, &frame(PRESENCE, &since(days)?));
        script.pause_after(input, 4_000, json!({ "watch": [] }))?;
        script.holds(&owner, [TODAY + 1 - held, held], &[(TODAY, 0, 0)])?;
    }
    Ok(())
}

/// The first claim leaves in the second epoch. A higher version of its own is adopted.
fn own_claim(script: &mut Script) -> Result<()> {
    script.cites("presence.md#owners", &["PRS-4", "PRS-5"]);
    script.take_part(ONE, BOTH)?;
    script.members(1..=1)?;
    script.pause(EPOCH - 5_000, BOTH)?;
    ensure!(script.quiet());
    script.pause(EPOCH + 10_000, BOTH)?;
    script.claimed((TODAY, 0, 0))?;
    let shown = frame(
        PRESENCE,
        &entry(&script.me, [TODAY, 1], &[(TODAY - 3, 5, 7)])?,
    );
    script.pause_after(input::datagram(1, &shown), 2 * HOUR, json!({}))?;
    script.claimed((TODAY, 5, 7))
}

/// Nothing is signed before an observer has answered. The claim is repeated until one holds it.
fn set_anchor(script: &mut Script) -> Result<()> {
    script.cites("presence.md#owners", &["PRS-4", "PRS-6"]);
    script.take_part(ONE, BOTH)?;
    script.members(1..=1)?;
    let (me, mut held) = (script.me.clone(), entry(&script.me, [0; 2], &[])?);
    for (version, state) in [(1, 7), (2, 8)] {
        let set = json!({ "is": "setAnchor", "state": hex(&[state; 32]) });
        script.pause_after(set, 2_200, json!({}))?;
        ensure!(script.frames(1, PRESENCE_ASK) == [me.key()?] && script.out.frames.len() == 1);
        script.shows(1, &held)?;
        script.reports("anchorSet", json!({ "version": version }))?;
        script.claimed((TODAY, version, state))?;
        script.pause(7_000, BOTH)?;
        script.claimed((TODAY, version, state))?;
        held = entry(&me, [TODAY, 1], &[(TODAY, version, state)])?;
        script.shows(1, &held)?;
        script.pause(60_000, BOTH)?;
        ensure!(script.quiet());
    }
    Ok(())
}

/// The reader merges what differs, hands out the evidence, and does not wait for ever.
fn read_anchor(script: &mut Script) -> Result<()> {
    script.cites("presence.md#reading", &["PRS-13", "PRS-14"]);
    script.take_part(ONE, &[PRESENCE])?;
    script.members(1..=4)?;
    let [owner, unknown] = script.peers(0)?;
    let read = |peer: &Peer| json!({ "is": "readAnchor", "pk": peer.pk });
    script.pause_after(read(&owner), 2_200, json!({ "watch": BOTH }))?;
    ensure!(script.out.frames.len() == 4 && script.frames(4, PRESENCE_ASK) == [owner.key()?]);
    let [old, a, b] = [(TODAY, 1, 1), (TODAY, 2, 2), (TODAY, 2, 3)];
    for (link, days, claim) in [(1, 90, old), (2, 5, a), (3, 7, b)] {
        let answer = entry(&owner, [TODAY - days, days], &[claim])?;
        script.datagram(link, &frame(PRESENCE, &answer))?;
    }
    script.shows(4, &entry(&owner, [0; 2], &[])?)?;
    let report = json!({
        "version": 2, "state": hex(&[2; 32]), "first": TODAY - 7, "days": 7,
        "answered": 4, "agree": 1, "evidence": true,
    });
    script.reports("anchorRead", report)?;
    ensure!(script.frames(1, PRESENCE) == [entry(&owner, [0; 2], &[a, a, b])?]);
    script.pause_after(read(&unknown), 31_000, json!({}))?;
    script.reports("anchorRead", json!({ "version": 0, "answered": 0 }))
}
