//! An observer's orders and a validator's work. Spec: audits.

use super::*;

pub(in crate::record) const STORIES: &[Story] = &[
    ("roles-audits-ordered", Full, ordered),
    ("roles-bad-orders", Full, bad_orders),
    ("roles-audit-passed", Full, |it| validates(it, true)),
    ("roles-audit-failed", Full, |it| validates(it, false)),
];

/// The address of the audited member. A private one leaves its position to its handle.
const IP: &str = "10.0.0.9";

impl Script {
    /// Draws six members, in ring order from this node. All but the third become its neighbours, so
    /// the ring is not small. The third is neither a leaf nor a home.
    fn six_members(&mut self) -> Result<[Peer; 6]> {
        self.take_part(SERVING, &[REPLY])?;
        let mut peers = self.peers::<6>(0)?;
        peers.sort_by_key(|it| (it.handle < self.me.handle, it.handle.clone()));
        for (link, peer) in (1..).zip(&peers).filter(|(link, _)| *link != 3) {
            self.calls(link, peer, MEMBER, "")?;
            self.attaches(link, MEMBER, "")?;
        }
        self.pause(1_000, &[]).map(|()| peers)
    }

    /// A stranger's order, signed `age` seconds ago, and its point.
    pub(super) fn order(
        &mut self,
        member: &Peer,
        back: u64,
        age: i32,
    ) -> Result<(Vec<u8>, Vec<u8>)> {
        let time = unix_at(self.now).wrapping_add_signed(-age).to_le_bytes();
        let rest = cat![time, back.to_be_bytes(), member.key()?, locator(IP)?];
        let body = self.peer()?.order(&rest)?;
        let point = unhex(&inspect("order", &of(&body))?["point"])?;
        Ok((frame(AUDIT, &body), point))
    }

    /// The way of a frame ends here. Returns whether the node then dials the member.
    fn dials_after(&mut self, inner: &[u8], target: &[u8], member: &Peer) -> Result<bool> {
        let route = frame(ROUTE, &cat![self.bytes(4), [0], target, inner]);
        self.pause_after(
            input::datagram(1, &route),
            1_000,
            json!({ "dial": member.pk }),
        )?;
        Ok(self.has("dial"))
    }

    /// Whether the node names a member in MEMBERS.
    fn names_member(&mut self, member: &Peer) -> Result<bool> {
        let route = frame(ROUTE, &cat![self.bytes(4), [0], [7; 8], frame(NEAR, &[])]);
        let fields = json!({ "watch": [], "named": member.pk });
        self.pause_after(input::datagram(4, &route), 0, fields)?;
        Ok(self.has("named"))
    }
}

/// Each leaf is audited. One that keeps failing is not named until it passes.
fn ordered(script: &mut Script) -> Result<()> {
    script.cites("audits.md#orders", &["AUD-2", "AUD-3", "AUD-5"]);
    let [bad, a, _, _, b, c] = script.six_members()?;
    let back = hex(&(position(&script.me, "")? ^ 1).to_be_bytes());
    let audit = |script: &mut Script, ms, passed: bool, leaves: &[&Peer]| {
        let verdicts = json!({ &bad.pk: passed, &a.pk: true, &b.pk: true, &c.pk: true });
        script.pause_after(input::tick(), ms, json!({ "verdicts": verdicts }))?;
        let order = |it: &Peer| json!({ "is": "order", "pk": it.pk, "back": back, "valid": true });
        let events = &script.out.events;
        ensure!(events.len() == leaves.len(), "{ms} {passed}");
        ensure!(leaves.iter().all(|it| events.contains(&order(it))));
        Ok(())
    };
    audit(script, 2 * EPOCH - 5_000, false, &[])?;
    audit(script, 5 * EPOCH, false, &[&bad, &a, &b, &c])?;
    audit(script, 9 * EPOCH, false, &[&bad])?;
    ensure!(!script.names_member(&bad)? && script.names_member(&a)?);
    audit(script, 9 * EPOCH, true, &[&bad])?;
    ensure!(script.names_member(&bad)?);
    Ok(())
}

fn bad_orders(script: &mut Script) -> Result<()> {
    script.cites(
        "audits.md#validators",
        &["AUD-1", "AUD-4", "AUD-7", "AUD-8"],
    );
    let [linked, _, member, ..] = script.six_members()?;
    let (good, point) = script.order(&member, 7, 330)?;
    let verdict = frame(AUDITED, &cat![point, [0]]);
    script.datagram(1, &cat![good, verdict])?;
    ensure!(script.drops == [WRONG_LINK; 2]);
    for ((inner, target), drops) in [
        (script.order(&member, 7, 362)?, &[STALE_BEAT][..]),
        (script.order(&member, 7, -364)?, &[STALE_BEAT]),
        ((good.clone(), flipped(&point, 7, 1)), &[WRONG_LINK]),
        ((flipped(&good, 105, 1), point.clone()), &[BAD_BEAT]),
        ((verdict, point.clone()), &[REACH_UNKNOWN]),
        (script.order(&linked, 7, 0)?, &[]),
        (script.order(&script.me.clone(), 7, 0)?, &[]),
    ] {
        ensure!(!script.dials_after(&inner, &target, &member)? && script.drops == drops);
    }
    script.scores(json!({ "role": "observer" }))?;
    ensure!(script.dials_after(&good, &point, &member)?);
    let other = script.peer()?;
    let (second, point) = script.order(&other, 7, 0)?;
    ensure!(!script.dials_after(&second, &point, &other)? && script.drops == [RATE_LIMITED]);
    // The member never answers, and that gives no verdict.
    script.pause(70_000, &[])?;
    ensure!(script.quiet());
    script.scores(json!({ "role": "validator" }))
}

/// The validator insists on a link, probes over it, and tells the observer.
fn validates(script: &mut Script, passed: bool) -> Result<()> {
    script.cites("audits.md#validators", &["AUD-9", "AUD-10", "RNG-27"]);
    let [observer, recipient, member, ..] = script.six_members()?;
    let back = position(&observer, "")? ^ 1;
    let (order, point) = script.order(&member, back, 0)?;
    ensure!(script.dials_after(&order, &point, &member)?);
    script.link(3, &member, true)?;
    let greeting = cat![roles_hello(MEMBER), links(1, [0, 0], IP, &[])?];
    for (bytes, asks) in [(greeting, ASK), (frame(NEIGHBOUR, &[NO]), NEED)] {
        let watch = json!({ "watch": [NEIGHBOUR] });
        script.pause_after(input::datagram(3, &bytes), 1_000, watch)?;
        ensure!(script.frames(3, NEIGHBOUR) == [[asks]]);
    }
    let slot = cat![[0, 5], position(&recipient, "")?.to_be_bytes()];
    let yes = cat![
        frame(NEIGHBOUR, &[YES]),
        links(MEMBER, [0, 1], IP, &[slot])?
    ];
    let fields = json!({ "recipient": passed.then_some(&recipient.seed) });
    script.pause_after(input::datagram(3, &yes), 40_000, fields)?;
    let back = hex(&back.to_be_bytes());
    script.reports(
        "verdict",
        json!({ "back": back, "point": hex(&point), "passed": passed }),
    )
}
