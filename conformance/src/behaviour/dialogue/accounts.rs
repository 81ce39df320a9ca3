//! What a relay counts, and who then has to give way. Spec: accounts.

use anyhow::Result;
use serde_json::{Value, json};

use super::{Dialogue, MOMENT, bytes};
use crate::behaviour::{Case, HOUR, MINUTE, OrNote, SECOND, check, check_tuning, require};
use crate::craft::neighbour::NEED;
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "accounts", "member";
    duplicates_and_mail_count: "ACC-3 ACC-7 ACC-17",
    light_user_goes_first_and_keeps_its_room: "ACC-11 ACC-12 MEM-10",
    copies_without_room_count: "ACC-3 ACC-17",
    relaying_for_the_node_pays_a_debt: "ACC-4 ACC-17",
    backlog_gives_way_to_a_lone_copy: "ACC-11",
    turns_go_by_bytes: "ACC-12",
    account_outlives_a_restart_and_fades: "ACC-3 ACC-5 ACC-6 ACC-8 ACC-9 ACC-11 ACC-17 ACC-23 ACC-24",
    lone_copy_leaves_before_a_backlog: "ACC-12",
    holding_mail_may_raise_an_allowance: "ACC-28",
    flooding_block_gets_no_answers: "ACC-26",
    newcomer_gets_past_a_flood: "ACC-25",
    crowded_relay_answers_no_newcomer: "ACC-27",
    debt_of_a_block_fades: "ACC-5",
    many_blocks_lose_before_a_node: "ACC-24",
};

/// Those of the open network and of accounts.
const FEATURES: u32 = 0b1_0001;
const PROBATION: u8 = 0x80;
/// The peer for which all copies are.
const RECIPIENT: usize = 0;
/// Eight such copies halve the weight of a block, and 128 that of a node.
const LONG: usize = 32_768;
const SHORT: usize = 128;

fn start(d: &mut Dialogue, config: Value) -> Result<()> {
    let open = json!({ "wanted": 2, "most": 16, "custody": 1_024 });
    d.node
        .start(with(json!({ "durable": true, "open": open }), config))?;
    add_neighbour(d, "11.0.0.1").map(drop)
}

pub(super) fn add_neighbour(d: &mut Dialogue, ip: &str) -> Result<usize> {
    let peer = d.add_peer(ip, FEATURES)?;
    d.datagram(peer, &frame(NEIGHBOUR, &[NEED]))?;
    Ok(peer)
}

fn restart_after(d: &mut Dialogue, pause: u64) -> Result<()> {
    d.restart_after(pause)?;
    (0..d.peers.len()).try_for_each(|peer| d.datagram(peer, &frame(NEIGHBOUR, &[NEED])))
}

/// A SEAL or DATA of this length, whose last byte is the peer's number.
pub(super) fn envelope(d: &mut Dialogue, kind: u8, peer: usize, dst: &[u8], len: usize) -> Vec<u8> {
    let normal_class = 2 << 4;
    let head = header(kind, P | normal_class, 8, d.node.unix() + 600, dst);
    cat![head, d.node.rng.bytes(len - head.len() - 1), [peer as u8]]
}

/// A peer gives the node so many copies for the recipient.
fn forward(d: &mut Dialogue, peer: usize, count: usize, len: usize) -> Result<()> {
    d.node
        .note(&format!("peer {peer} gives {count} copies of {len} bytes"));
    let dst = d.peers[RECIPIENT].identity.handle.clone();
    for _ in 0..count {
        let copy = envelope(d, DATA, peer, &dst, len);
        d.datagram(peer, &framed(&copy))?;
    }
    Ok(())
}

/// Opens the recipient's link, and returns whose copies come, in their order.
fn drain(d: &mut Dialogue) -> Result<Vec<usize>> {
    d.peers[RECIPIENT].frames.clear();
    d.link_is(RECIPIENT, "writable")?;
    let copies = d.peers[RECIPIENT]
        .frames
        .iter()
        .filter(|(ftype, _)| *ftype == ENVELOPE);
    let givers =
        Vec::from_iter(copies.filter_map(|(_, copy)| copy.last().map(|peer| usize::from(*peer))));
    d.node
        .note(&format!("the copies come from the peers {givers:?}"));
    Ok(givers)
}

fn count(givers: &[usize], peer: usize) -> usize {
    givers.iter().filter(|giver| **giver == peer).count()
}

/// The field `account` in the VITALS that these peers get within the next network epoch.
fn accounts<const N: usize>(d: &mut Dialogue, peers: [usize; N]) -> Result<[u8; N]> {
    d.peers.iter_mut().for_each(|peer| peer.frames.clear());
    d.wait(13 * MINUTE)?;
    let mut accounts = [0; N];
    for (account, peer) in accounts.iter_mut().zip(peers) {
        let vitals = d.peers[peer]
            .frames
            .iter()
            .rfind(|(ftype, _)| *ftype == VITALS);
        *account = *require(
            "ACC-17",
            vitals.and_then(|(_, body)| body.first()),
            "VITALS in each network epoch",
        )?;
    }
    d.node.note(&format!(
        "the VITALS of the peers {peers:?} begin with {accounts:02x?}"
    ));
    Ok(accounts)
}

fn duplicates_and_mail_count(d: &mut Dialogue) -> Result<()> {
    start(d, Value::Null)?;
    let repeater = add_neighbour(d, "11.0.1.1")?;
    let depositor = add_neighbour(d, "11.0.2.1")?;
    let passer_by = d.add_peer("11.0.3.1", FEATURES)?;
    let next_door = add_neighbour(d, "11.0.3.2")?;
    let copy = envelope(
        d,
        DATA,
        repeater,
        &d.peers[RECIPIENT].identity.handle.clone(),
        LONG,
    );
    for _ in 0..8 {
        d.give(repeater, &copy)?;
        let mail = envelope(d, SEAL, depositor, &[7; 8], LONG);
        d.datagram(depositor, &frame(STORE, &cat![[0; 4], mail]))?;
    }
    forward(d, passer_by, 8, LONG)?;
    let [repeater, depositor, next_door, idle] =
        accounts(d, [repeater, depositor, next_door, RECIPIENT])?;
    check(
        "ACC-3",
        repeater == PROBATION | 50,
        "duplicates to halve a standing",
    )?;
    check(
        "ACC-3",
        depositor == PROBATION | 50,
        "STOREs to halve a standing",
    )?;
    check(
        "ACC-7",
        next_door == PROBATION | 50,
        "the newcomers of a block to share a standing",
    )?;
    check(
        "ACC-3",
        idle == PROBATION | 100,
        "nothing to count against the recipient",
    )
}

fn light_user_goes_first_and_keeps_its_room(d: &mut Dialogue) -> Result<()> {
    start(d, json!({ "limits": { "forwards": 128 } }))?;
    let heavy = add_neighbour(d, "11.0.1.1")?;
    let light = add_neighbour(d, "11.0.2.1")?;
    forward(d, heavy, 24, LONG)?;
    d.wait(MINUTE)?;
    d.link_is(RECIPIENT, "blocked")?;
    forward(d, heavy, 40, SHORT)?;
    forward(d, light, 40, SHORT)?;
    let givers = drain(d)?;
    check_tuning(
        "MEM-10",
        givers.len() == 32,
        "a quarter of the table for a blocked link",
    )
    .or_note(&mut d.node)?;
    let room = givers.len();
    check(
        "MEM-10",
        (1..=64).contains(&room),
        "some of the table for a blocked link, and at most half",
    )?;
    check_tuning(
        "MEM-10",
        room >= 15,
        "enough waiting copies to show the weights",
    )?;
    // The heavy user also gets the room for which the light one has no copies.
    let most = room.div_ceil(4).max(room.saturating_sub(40));
    check(
        "ACC-11",
        (room * 5 / 32..=most).contains(&count(&givers, heavy)),
        "room in proportion to the weights, 1 to 4",
    )?;
    check(
        "ACC-12",
        (2..=4).contains(&count(&givers[..15], heavy)),
        "turns in proportion to the weights, 1 to 4",
    )
}

fn copies_without_room_count(d: &mut Dialogue) -> Result<()> {
    start(d, json!({ "limits": { "forwards": 8 } }))?;
    let flooder = add_neighbour(d, "11.0.1.1")?;
    d.link_is(RECIPIENT, "blocked")?;
    forward(d, flooder, 8, LONG)?;
    d.link_is(RECIPIENT, "writable")?;
    check(
        "ACC-3",
        accounts(d, [flooder])? == [PROBATION | 50],
        "refused copies to halve a standing",
    )
}

fn relaying_for_the_node_pays_a_debt(d: &mut Dialogue) -> Result<()> {
    start(d, Value::Null)?;
    let debtor = add_neighbour(d, "11.0.1.1")?;
    d.wait(25 * HOUR + MINUTE)?;
    forward(d, debtor, 128, LONG)?;
    d.link_is(RECIPIENT, "down")?;
    // From now on the link's envelopes are those of somebody behind it.
    d.peers[debtor].identity = d.node.rng.peer()?;
    d.shake_hands(debtor)?;
    let payload = vec![7; LONG];
    let mut standings = Vec::new();
    for is_own in [false, true, false] {
        for _ in 0..16 {
            if is_own {
                d.send(debtor, &payload)?;
            } else {
                d.tell(debtor, &bytes(&payload))?;
            }
        }
        standings.extend(accounts(d, [debtor])?);
    }
    check(
        "ACC-4",
        standings[0] == 50,
        "nothing for relaying a stranger's messages",
    )?;
    check(
        "ACC-4",
        standings[1] == 57,
        "credit for relaying the node's own messages",
    )?;
    check(
        "ACC-4",
        standings[2] == 63,
        "credit for relaying a friend's messages",
    )
}

/// A peer takes the envelope about which it was last asked, and proves that it holds it.
fn hold_mail(d: &mut Dialogue, holder: usize) -> Result<()> {
    let asked = d.bodies(holder, CHECK).pop().filter(|it| it.len() >= 13);
    let asked = require("CUS-4", asked, "a CHECK for its home")?;
    let (nonce, reference) = (&asked[..4], &asked[5..13]);
    d.datagram(holder, &frame(STORED, &cat![nonce, reference, [0; 8]]))?;
    d.wait(MOMENT)?;
    let store = d.bodies(holder, STORE).pop().filter(|it| it.len() > 6);
    let store = require("CUS-4", store, "a STORE for a home that lacks the mail")?;
    let envelope = hex(&patched(&store[4..], 2, &[0]));
    let ask = json!({ "nonce": u32::from_le_bytes(nonce.try_into()?), "bytes": envelope });
    let proof = unhex(&inspect("custodyProof", &ask)?["proof"])?;
    d.datagram(holder, &frame(STORED, &cat![nonce, reference, proof]))
}

fn holding_mail_may_raise_an_allowance(d: &mut Dialogue) -> Result<()> {
    start(d, Value::Null)?;
    // With no member in sight, its two neighbours stand in as homes.
    let holder = add_neighbour(d, "11.0.1.1")?;
    d.wait(25 * HOUR + MINUTE)?;
    let absent = d.node.rng.peer()?;
    d.node.send(&absent.pk, b"mail", Value::Null)?;
    d.wait_for(7 * SECOND, 35 * SECOND, |d| {
        d.peers[holder]
            .frames
            .iter()
            .any(|(ftype, _)| *ftype == CHECK)
    })?;
    hold_mail(d, holder)?;
    d.wait(HOUR)?;
    forward(d, holder, 160, LONG)?;
    check(
        "ACC-28",
        matches!(accounts(d, [holder])?, [45 | 62]),
        "the usual allowance after one hour of work, or twice that",
    )
}

fn backlog_gives_way_to_a_lone_copy(d: &mut Dialogue) -> Result<()> {
    start(d, json!({ "limits": { "forwards": 16 } }))?;
    let payer = add_neighbour(d, "11.0.1.1")?;
    for host in 1..=3 {
        let blocked = add_neighbour(d, &format!("11.1.{host}.1"))?;
        d.link_is(blocked, "blocked")?;
        let dst = d.peers[blocked].identity.handle.clone();
        for _ in 0..4 {
            let copy = envelope(d, DATA, payer, &dst, SHORT);
            d.datagram(payer, &framed(&copy))?;
        }
    }
    d.link_is(RECIPIENT, "blocked")?;
    forward(d, payer, 1, SHORT)?;
    check(
        "ACC-11",
        drain(d)? == [payer],
        "a payer to lose a copy where it has most",
    )
}

fn turns_go_by_bytes(d: &mut Dialogue) -> Result<()> {
    start(d, Value::Null)?;
    let long = add_neighbour(d, "11.0.1.1")?;
    let short = add_neighbour(d, "11.0.2.1")?;
    d.link_is(RECIPIENT, "blocked")?;
    forward(d, long, 8, 8 * SHORT)?;
    forward(d, short, 16, SHORT)?;
    let mut givers = drain(d)?;
    givers.truncate(16);
    check(
        "ACC-12",
        count(&givers, short) >= 13,
        "as many bytes for short copies as for long ones",
    )
}

/// A neighbour that has passed its probation sends beside 24 blocks.
fn withstand_a_flood(d: &mut Dialogue, elder: usize) -> Result<()> {
    let before = d.peers.len();
    d.link_is(RECIPIENT, "blocked")?;
    for block in 0..24 {
        let stranger = d.add_peer(&format!("11.1.{block}.1"), FEATURES)?;
        forward(d, stranger, 1, SHORT)?;
    }
    forward(d, elder, 24, SHORT)?;
    let mut givers = drain(d)?;
    givers.truncate(25);
    check(
        "ACC-24",
        (18..=22).contains(&count(&givers, elder)),
        "four turns in five for a node, beside all blocks",
    )?;
    d.link_is(RECIPIENT, "blocked")?;
    forward(d, before, 400, SHORT)?;
    forward(d, elder, 3, SHORT)?;
    d.wait(MOMENT)?;
    d.bodies(elder, TAKEN);
    forward(d, elder, 1, SHORT)?;
    check(
        "ACC-11",
        count(&drain(d)?, elder) == 4,
        "room for a node beside a flood",
    )?;
    d.wait(MOMENT)?;
    check(
        "ACC-23",
        !d.bodies(elder, TAKEN).is_empty(),
        "TAKEN for a node, also at an overloaded relay",
    )?;
    (before..d.peers.len()).try_for_each(|stranger| d.link_is(stranger, "down"))?;
    d.peers.truncate(before);
    Ok(())
}

fn account_outlives_a_restart_and_fades(d: &mut Dialogue) -> Result<()> {
    start(d, json!({ "limits": { "forwards": 256 } }))?;
    let elder = add_neighbour(d, "11.0.1.1")?;
    let passer_by = d.add_peer("11.0.2.1", FEATURES)?;
    d.wait(HOUR + MINUTE)?;
    let younger = add_neighbour(d, "11.0.1.2")?;
    d.wait(24 * HOUR)?;
    d.datagram(passer_by, &frame(NEIGHBOUR, &[NEED]))?;
    let expected = [100, PROBATION | 100, PROBATION | 100];
    check(
        "ACC-6",
        accounts(d, [elder, younger, passer_by])? == expected,
        "one neighbour of a block to pass probation in a day",
    )?;
    d.link_is(elder, "down")?;
    d.wait(2 * HOUR)?;
    d.link(elder)?;
    d.datagram(elder, &frame(NEIGHBOUR, &[NEED]))?;
    withstand_a_flood(d, elder)?;
    forward(d, elder, 160, LONG)?;
    let [own, of_block] = accounts(d, [elder, younger])?;
    check(
        "ACC-3",
        own < 50 && of_block < PROBATION | 10,
        "a copy to count against its node and its block",
    )?;
    d.wait(HOUR)?;
    restart_after(d, SECOND)?;
    check(
        "ACC-9",
        accounts(d, [elder])? == [50],
        "the account after a restart",
    )?;
    restart_after(d, 11 * HOUR)?;
    check(
        "ACC-5",
        (64..=70).contains(&accounts(d, [elder])?[0]),
        "half the debt after 11 hours without running",
    )?;
    restart_after(d, 61 * 24 * HOUR)?;
    check(
        "ACC-8",
        accounts(d, [elder])? == [PROBATION | 100],
        "a new probation after 60 days",
    )
}

fn start_blocked(d: &mut Dialogue) -> Result<()> {
    start(d, json!({ "limits": { "forwards": 256 } }))?;
    d.link_is(RECIPIENT, "blocked")
}

fn gets_an_answer(d: &mut Dialogue, peer: usize) -> Result<bool> {
    d.peers[peer].frames.clear();
    d.datagram(peer, &ping(1))?;
    d.wait(MOMENT)?;
    Ok(d.peers[peer].frames.iter().any(|(ftype, _)| *ftype == PING))
}

fn flooding_block_gets_no_answers(d: &mut Dialogue) -> Result<()> {
    start_blocked(d)?;
    let flooder = add_neighbour(d, "11.0.1.1")?;
    let next_door = add_neighbour(d, "11.0.1.2")?;
    let bystander = add_neighbour(d, "11.0.2.1")?;
    forward(d, flooder, 1_600, SHORT)?;
    check(
        "ACC-26",
        !gets_an_answer(d, next_door)?,
        "no answer to a PING from the flooding block",
    )?;
    check(
        "ACC-26",
        gets_an_answer(d, bystander)?,
        "an answer for another block",
    )?;
    d.wait(3 * SECOND)?;
    check(
        "ACC-26",
        gets_an_answer(d, flooder)?,
        "an answer once the flood is over",
    )
}

fn newcomer_gets_past_a_flood(d: &mut Dialogue) -> Result<()> {
    start_blocked(d)?;
    let mut flooders = Vec::new();
    // Whatever the overload rate, no flooder may be a newcomer itself when the overload begins.
    for block in 1..=8 {
        let flooder = add_neighbour(d, &format!("11.0.{block}.1"))?;
        forward(d, flooder, 1, SHORT)?;
        flooders.push(flooder);
    }
    for flooder in flooders {
        forward(d, flooder, 200, SHORT)?;
    }
    let newcomer = add_neighbour(d, "11.1.0.1")?;
    forward(d, newcomer, 1, 4 * SHORT)?;
    let is_early = drain(d)?.iter().take(4).any(|giver| *giver == newcomer);
    check(
        "ACC-25",
        is_early,
        "the first copy of a block to have its turn at once",
    )
}

fn crowded_relay_answers_no_newcomer(d: &mut Dialogue) -> Result<()> {
    start_blocked(d)?;
    let bystander = add_neighbour(d, "11.1.0.1")?;
    for block in 1..=40 {
        let peer = d.add_peer(&format!("11.0.{block}.1"), FEATURES)?;
        forward(d, peer, 1, SHORT)?;
    }
    check(
        "ACC-27",
        !gets_an_answer(d, bystander)?,
        "no answer to a PING while the crowd is new",
    )?;
    d.wait(3 * SECOND)?;
    check(
        "ACC-27",
        gets_an_answer(d, bystander)?,
        "an answer after 2 s",
    )
}

fn lone_copy_leaves_before_a_backlog(d: &mut Dialogue) -> Result<()> {
    const LONE: usize = 9;
    start(d, Value::Null)?;
    let payer = add_neighbour(d, "11.0.1.1")?;
    d.link_is(RECIPIENT, "blocked")?;
    forward(d, payer, 8, SHORT)?;
    // The recipient is the only way to anybody else.
    let copy = envelope(d, DATA, LONE, &[7; 8], SHORT);
    d.datagram(payer, &framed(&copy))?;
    check(
        "ACC-12",
        drain(d)?.first() == Some(&LONE),
        "first the destination for which a payer has fewest",
    )
}

fn debt_of_a_block_fades(d: &mut Dialogue) -> Result<()> {
    start(d, Value::Null)?;
    let newcomer = add_neighbour(d, "11.0.1.1")?;
    forward(d, newcomer, 8, LONG)?;
    d.wait(11 * HOUR)?;
    let [account] = accounts(d, [newcomer])?;
    check(
        "ACC-5",
        (PROBATION | 64..=PROBATION | 70).contains(&account),
        "half of a block's debt after 11 hours",
    )
}

fn many_blocks_lose_before_a_node(d: &mut Dialogue) -> Result<()> {
    start(d, json!({ "limits": { "forwards": 256 } }))?;
    let elder = add_neighbour(d, "11.0.1.1")?;
    d.wait(25 * HOUR + MINUTE)?;
    d.link_is(RECIPIENT, "blocked")?;
    forward(d, elder, 128, SHORT)?;
    for block in 0..64 {
        let stranger = d.add_peer(&format!("11.1.{block}.1"), FEATURES)?;
        forward(d, stranger, 1, SHORT)?;
    }
    let givers = drain(d)?;
    check(
        "ACC-24",
        !givers.is_empty() && 3 * count(&givers, elder) >= 2 * givers.len(),
        "most of the room for a node, beside all blocks",
    )
}
