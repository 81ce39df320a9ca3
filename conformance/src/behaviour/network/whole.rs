//! What real nodes need of the other end: an answer to their key exchange, order, and calls.

use anyhow::Result;
use serde_json::{Value, json};
use tom_engine::api::{self, Request, RequestId};
use tom_sim::draw::Chance;
use tom_sim::sim::{Event, Fault, Restore};

use super::custody::{leave, live_through_churn};
use super::{BEHIND_NAT, Network, PORT, with_custody};
use crate::behaviour::{Case, HOUR, MINUTE, OrNote, SECOND, check};
use crate::craft::{CHECK, Draw, hex, with};

pub(super) const LEAF_CASES: &[Case<Network>] = cases! { "network", "sensor";
    nobody_waits_for_a_leaf: "CNT-4 DLV-15",
};

pub(super) const CASES: &[Case<Network>] = cases! { "network", "member";
    mail_in_custody_is_hybrid: "HYB-9 HYB-16",
    mail_for_a_volatile_peer_is_classical: "HYB-16",
    letters_mend_a_lost_key: "LET-1 LET-3 LET-5",
    bursts_arrive_in_order: "FLW-7 FLW-15 ORD-1 ORD-3",
    calls_cross_lossy_relays: "SRV-2 SRV-3",
    whole_client_loses_nothing_in_churn: "CUS-9 DLV-15",
};

fn hybrid() -> Value {
    with(with_custody(), json!({ "hybrid": "prefer" }))
}

/// A real node first asks for a pair key, and waits 5 s unless that PAD is proven.
fn nobody_waits_for_a_leaf(n: &mut Network) -> Result<()> {
    n.add_port(Value::Null, BEHIND_NAT)?;
    n.grow(3, 0)?;
    n.inject(Fault::Start(PORT))?;
    for pause in [30 * SECOND, MINUTE, HOUR] {
        n.wait(pause)?;
        for peer in n.members.clone() {
            let burst = [n.send(peer, PORT)?, n.send(peer, PORT)?];
            n.expect_proof("CNT-4", &burst, super::mail::PROMPTLY)?;
            n.deliver("DLV-15", PORT, peer)?;
        }
    }
    check(
        "CNT-4",
        n.payloads(PORT).len() == 18,
        "only the applications' messages to be delivered",
    )
}

/// Starts a small network. Returns a node with which the port has a pair key.
fn start_with_friend(n: &mut Network, config: Value) -> Result<u32> {
    n.add_port(config, BEHIND_NAT)?;
    n.grow(10, 3)?;
    n.inject(Fault::Start(PORT))?;
    n.wait(MINUTE)?;
    let friend = n.stranger()?;
    n.deliver("HYB-9", PORT, friend)?;
    n.deliver("HYB-9", friend, PORT)?;
    n.wait(5 * SECOND)?;
    Ok(friend)
}

/// One goes after a while, and then the other comes.
fn take_turns(n: &mut Network, here: u32, away: u32) -> Result<()> {
    n.wait(2 * MINUTE)?;
    leave(n, here)?;
    n.inject(Fault::Start(away))
}

fn mail_in_custody_is_hybrid(n: &mut Network) -> Result<()> {
    let friend = start_with_friend(n, hybrid())?;
    leave(n, friend)?;
    for (here, away) in [(PORT, friend), (friend, PORT)] {
        let mail = [n.send(here, away)?];
        take_turns(n, here, away)?;
        n.expect_arrival("HYB-16", &mail, MINUTE)?;
        check("HYB-16", n.came_hybrid(&mail[0]), "hybrid mail")?;
    }
    let stranger = n.stranger()?;
    leave(n, stranger)?;
    n.node.send(
        &n.pk(stranger)?,
        b"secret",
        json!({ "requireHybrid": true }),
    )?;
    take_turns(n, PORT, stranger)?;
    n.wait(MINUTE)?;
    check(
        "HYB-16",
        n.payloads(stranger).is_empty(),
        "no classical mail under the policy `require`",
    )
}

fn mail_for_a_volatile_peer_is_classical(n: &mut Network) -> Result<()> {
    start_with_friend(n, hybrid())?;
    let peer = n
        .sim
        .add_node_with(tom_engine::Setup::volatile(), BEHIND_NAT)?;
    n.sim.join(peer, n.members[0])?;
    n.wait(30 * SECOND)?;
    n.deliver("HYB-9", PORT, peer)?;
    leave(n, peer)?;
    let mail = [n.send(PORT, peer)?];
    take_turns(n, PORT, peer)?;
    n.sim.join(peer, n.members[0])?;
    n.expect_arrival("HYB-16", &mail, MINUTE)
}

fn letters_mend_a_lost_key(n: &mut Network) -> Result<()> {
    let friend = start_with_friend(n, hybrid())?;
    n.inject(Fault::BackUp(friend))?;
    // After a restore the friend makes the offer. After a wipe the port has to.
    for (rule, loss) in [
        ("LET-3", Fault::Restore(friend, Restore::Backup)),
        ("LET-5", Fault::Wipe(friend)),
    ] {
        leave(n, friend)?;
        n.inject(loss)?;
        let mail = [n.send(PORT, friend)?];
        for _ in 0..3 {
            take_turns(n, PORT, friend)?;
            n.sim.join(friend, n.members[0])?;
            take_turns(n, friend, PORT)?;
        }
        n.expect_proof(rule, &mail, 2 * MINUTE)?;
        check("LET-1", n.came_hybrid(&mail[0]), "hybrid mail")?;
        n.inject(Fault::Start(friend))?;
    }
    Ok(())
}

fn bursts_arrive_in_order(n: &mut Network) -> Result<()> {
    let friend = start_with_friend(n, hybrid())?;
    n.inject(Fault::Loss(Some(Chance::from_unit(0.02))))?;
    for (rule, from, to) in [("ORD-1", PORT, friend), ("ORD-3", friend, PORT)] {
        let mail: Vec<_> = (0..150)
            .map(|_| n.send_bytes(from, to, 900))
            .collect::<Result<_>>()?;
        n.expect_proof("FLW-7", &mail, MINUTE)?;
        let written = Vec::from_iter(mail.into_iter().map(|it| it.payload));
        check(
            rule,
            n.payloads(to).ends_with(&written),
            "each message once, in the order of writing",
        )?;
    }
    check(
        "FLW-15",
        n.wiretap.all(CHECK).next().is_none(),
        "no custody for a queue that moves",
    )
    .or_note(&mut n.node)
}

fn calls_cross_lossy_relays(n: &mut Network) -> Result<()> {
    let friend = start_with_friend(n, hybrid())?;
    n.inject(Fault::Loss(Some(Chance::from_unit(0.02))))?;
    for (caller, provider) in [(PORT, friend), (friend, PORT)] {
        request(
            n,
            provider,
            json!({ "do": "serve", "service": "echo", "public": true }),
        )?;
        for len in [0, 100_000] {
            let bytes = hex(&n.node.rng.bytes(len));
            let to = [n.sim.address(provider)?];
            let call = request(
                n,
                caller,
                json!({ "do": "call", "service": "echo", "to": to, "hex": bytes, "deadline_ms": 2 * MINUTE }),
            )?;
            let accept = request(n, provider, json!({ "do": "accept", "service": "echo" }))?;
            let accepted = wait_for_reply(n, provider, accept)?;
            check("SRV-2", accepted["request"] == bytes, "the whole request")?;
            request(
                n,
                provider,
                json!({ "do": "reply", "stream": accepted["stream"], "hex": bytes }),
            )?;
            let reply = wait_for_reply(n, caller, call)?;
            check(
                "SRV-3",
                reply["outcome"] == "replied" && reply["hex"] == bytes,
                "the whole reply",
            )?;
        }
    }
    Ok(())
}

fn request(n: &mut Network, node: u32, request: Value) -> Result<u64> {
    if node == PORT {
        return n.node.request(request);
    }
    let request: Request = serde_json::from_str(&request.to_string())?;
    Ok(n.sim.request(node, request)?.0)
}

fn reply(n: &Network, node: u32, number: u64) -> Value {
    if node == PORT {
        return n.node.reply(number);
    }
    for event in n.events_at(node) {
        if let Event::Reply(id, result) = event
            && *id == RequestId(number)
        {
            return serde_json::from_str(&api::to_json(result)).unwrap_or_default();
        }
    }
    Value::Null
}

fn wait_for_reply(n: &mut Network, node: u32, number: u64) -> Result<Value> {
    n.within(2 * MINUTE, |n| !reply(n, node, number).is_null())?;
    Ok(reply(n, node, number))
}

fn whole_client_loses_nothing_in_churn(n: &mut Network) -> Result<()> {
    n.start(hybrid(), BEHIND_NAT)?;
    live_through_churn(n)
}
