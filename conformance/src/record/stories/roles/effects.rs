//! What floods, debts, vital signs and conversations make a node do. Spec: accounts.

use super::super::ring::found;
use super::*;

pub(in crate::record) const STORIES: &[Story] = &[
    ("roles-many-blocks", Full, many_blocks),
    ("roles-overload", Full, overload),
    ("roles-debtor-holds-mail", Full, debtor_holds_mail),
    ("roles-delay-of-neighbours", Full, delay_of_neighbours),
    ("roles-subnet", Full, subnet),
];

impl Script {
    /// The neighbours get through their probation.
    fn day_passes(&mut self) -> Result<()> {
        (0..25).try_for_each(|_| self.pause(HOUR + 1_000, &[]))
    }

    /// Whether the node answers a new copy from this link with TAKEN.
    fn acknowledges(&mut self, link: u32, to: &Peer) -> Result<bool> {
        let copy = self.foreign(to, 64)?;
        let arrival = input::datagram(link, &framed(&copy.bytes));
        self.pause_after(arrival, 100, json!({ "watch": [ENVELOPE, TAKEN] }))?;
        Ok(!self.out.taken.is_empty())
    }
}

/// An old neighbour's load is above that of any one block, but below that of all twelve.
fn many_blocks(script: &mut Script) -> Result<()> {
    script.cites("accounts.md#when-room-is-short", &["ACC-24"]);
    script.take_part(ONE, &[ENVELOPE])?;
    script.lean = true;
    script.set("/config/limits", json!({ "forwards": 16 }))?;
    script.clients(1)?;
    script.day_passes()?;
    let mut destinations = Vec::new();
    for link in 21..=29 {
        destinations.push(script.blocked_peer(link)?);
    }
    let mut destinations = destinations.iter().cycle();
    let mut copy_from = |script: &mut Script, link, len| {
        script.copy_arrives(link, destinations.next().context("no destination")?, len)
    };
    for link in 2..=13 {
        let stranger = script.peer()?;
        script.calls(link, &stranger, CLIENT, &format!("2001:db8:{link:x}000::1"))?;
        copy_from(script, link, 64)?;
    }
    let second = copy_from(script, 13, 64)?;
    for _ in 0..4 {
        ensure!(script.drops.is_empty());
        copy_from(script, 1, 640)?;
    }
    ensure!(script.sent(13, NACK) == [second.nack(NACK_FULL)]);
    script.wait(100)
}

/// An overloaded relay spends no answers on a flooder, until the flood is over.
fn overload(script: &mut Script) -> Result<()> {
    script.cites("accounts.md#when-room-is-short", &["ACC-23"]);
    script.take_part(ONE, &[])?;
    script.lean = true;
    script.set("/config/limits", json!({ "forwards": 8 }))?;
    script.clients(3)?;
    let blocked = script.blocked_peer(8)?;
    let free = script.connect(9)?;
    ensure!(script.acknowledges(1, &free)?);
    for _ in 0..20 {
        let mut flood = Vec::new();
        for _ in 0..16 {
            flood.extend(framed(&script.foreign(&blocked, 48)?.bytes));
        }
        script.repeat(input::datagram(1, &flood), 1, 30)?;
    }
    ensure!(!script.acknowledges(1, &free)?);
    ensure!(script.acknowledges(3, &free)?);
    script.pause(2_500, &[])?;
    ensure!(script.acknowledges(1, &free)?);
    Ok(())
}

/// Of two old neighbours, the one that has used the node is asked beside its home.
fn debtor_holds_mail(script: &mut Script) -> Result<()> {
    script.cites("accounts.md#when-room-is-short", &["ACC-13"]);
    let settings = r#"{ "wanted": 1, "most": 3, "class": 0, "custody": 64 }"#;
    script.take_part(settings, &[CHECK])?;
    let [debtor, other, away] = script.peers(0)?;
    for (link, peer, ip) in [(1, &debtor, "192.0.2.1"), (2, &other, "198.51.100.1")] {
        script.calls(link, peer, MEMBER, ip)?;
        script.attaches(link, CLIENT, "")?;
    }
    script.day_passes()?;
    let copy = script.foreign(&other, 1_200)?;
    script.repeat(input::datagram(1, &framed(&copy.bytes)), 400, 1)?;
    for (link, peer) in [(1, &debtor), (2, &other)] {
        let record = script.signed_beat(peer, json!({ "serves": false, "routes": true }))?;
        script.datagram(link, &frame(KEEP, &record))?;
    }
    script.pause(2 * EPOCH, &[])?;
    script.home(3)?;
    script.pause(6_000, &[])?;
    let send = input::send(&away.pk, b"until you are back", None);
    script.pause_after(send, 4_900, json!({ "watch": [CHECK] }))?;
    script.wait(200)?;
    let asked = [1, 2, 3].map(|link| script.frames(link, CHECK).len());
    ensure!(asked == [1, 0, 1], "{asked:?}");
    Ok(())
}

/// A node without samples of its own waits as long for a proof as its neighbour does.
fn delay_of_neighbours(script: &mut Script) -> Result<()> {
    const ALMOST_A_SECOND: u8 = 62;
    script.cites("accounts.md#vital-signs", &["ACC-19", "RNG-22"]);
    script.take_part(ONE, &[ENVELOPE])?;
    script.clients(1)?;
    script.datagram(1, &frame(VITALS, &[100, 0, 16, ALMOST_A_SECOND, 0]))?;
    script.pause(2 * EPOCH, &[])?;
    script.home(2)?;
    let to = script.peer()?;
    let seal = script.send_seal(2, &to, b"no hurry")?;
    script.taken(2, &seal)?;
    script.pause(1_800, &[ENVELOPE])?;
    ensure!(script.sent(2, SEAL).is_empty());
    script.pause(2_200, &[ENVELOPE])?;
    ensure!(!script.sent(2, SEAL).is_empty());
    Ok(())
}

/// In a ring that is not small, a conversation makes the node join the home of its partner.
fn subnet(script: &mut Script) -> Result<()> {
    script.cites("accounts.md#subnets", &["ACC-20", "RNG-6"]);
    script.take_part(ONE, &[ENVELOPE, NEIGHBOUR, ROUTE, FIND])?;
    script.home(1)?;
    let members = (1..=7).map(|slot| cat![[slot, 5], [32 * slot; 8]]);
    script.datagram(1, &links(MEMBER, [1, 2], "", &Vec::from_iter(members))?)?;
    script.pause(2_000, &[])?;
    let [relay, partner] = script.peers(0)?;
    let seal = script.send_seal(1, &partner, b"hello")?;
    let (resp, session) = partner.respond(script, &seal, 1_200)?;
    script.datagram(1, &cat![framed(&resp), framed(&seal.ack())])?;
    let exchange = |script: &mut Script, link| {
        script.send(&partner, b"and so on")?;
        let data = script.sent_data(link, &session, &partner)?;
        anyhow::Ok(input::datagram(link, &framed(&data.ack())))
    };
    for _ in 0..=2 {
        let proof = exchange(script, 1)?;
        script.then(proof)?;
    }
    let (nonce, _) = script.requested(&partner.handle)?;
    let relays = json!([{ "pk": relay.pk, "candidates": addresses("192.0.2.2") }]);
    let fields = json!({ "serves": false, "routes": true, "relays": relays });
    script.replies(1, &nonce, &found(&script.signed_beat(&partner, fields)?))?;
    ensure!(script.has("dial"));
    script.link(2, &relay, true)?;
    script.datagram(2, &roles_hello(MEMBER))?;
    for counter in 3..=8 {
        let proof = exchange(script, 2)?;
        script.pause_after(proof, 1_000, json!({ "watch": [NEIGHBOUR] }))?;
        let asks = script.frames(2, NEIGHBOUR) == [[ASK]];
        ensure!(asks == (counter == 8), "at {counter}");
    }
    Ok(())
}
