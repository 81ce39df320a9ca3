//! For each request, what another node must then see, or never see again, and by when. Spec: recovery, "Effects".

use tom_engine::api::Request;

use super::probes::{self, Probe};

/// When an effect is due.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::play) enum Due {
    /// From the reply on.
    AtOnce,
    /// Within a minute, if both ends have settled and stay so.
    Settled,
    /// As soon, or else once both ends have been online together for six minutes, whatever has happened before.
    Met,
    /// The same, unless either end stops. The request or its effect is not stored.
    MetInRun,
}

#[derive(Clone, Copy)]
pub(in crate::play) struct Effect {
    pub(in crate::play) seen: &'static str,
    pub(in crate::play) due: Due,
    /// `None`: the application that makes the request judges it.
    pub(in crate::play) probe: Option<Probe>,
    /// After one of these, about the same subject, the probe could show something else.
    pub(in crate::play) undone_by: &'static [&'static str],
}

/// The request changes nothing, or nothing that another node could notice.
const NONE: Option<Effect> = None;

const fn judged(due: Due, seen: &'static str) -> Option<Effect> {
    Some(Effect {
        seen,
        due,
        probe: None,
        undone_by: &[],
    })
}

const fn probed(
    due: Due,
    seen: &'static str,
    probe: Probe,
    undone_by: &'static [&'static str],
) -> Option<Effect> {
    Some(Effect {
        seen,
        due,
        probe: Some(probe),
        undone_by,
    })
}

const LEAVING: &[&str] = &["decline_invitation", "remove_member", "leave_group"];
const JOINING: &[&str] = &["invite_member", "accept_invitation"];
const CLOSING: &[&str] = &["stream_close", "reply", "unserve"];

/// In the order of [`Request::NAMES`]. A new request does not compile until it has its row here.
#[rustfmt::skip]
pub(in crate::play) const EFFECTS: [(&str, Option<Effect>); Request::NAMES.len()] = {
    use Due::{AtOnce, Met, MetInRun, Settled};
    [
        ("submit", judged(Settled, "its recipient has the message, after the earlier ones")),
        ("read", probed(MetInRun, "its sender sees the message as read", probes::READ, &[])),
        ("outbox", NONE),
        ("outcomes", NONE),
        ("recall", judged(Settled, "no holder keeps the message, and it never arrives")),
        ("path", NONE),
        ("encryption", NONE),
        ("prepare", probed(Settled, "the peer has a pair key", probes::PREPARE, &["unpin"])),
        ("deposit", probed(AtOnce, "another node has each message, if the reply says so", probes::DEPOSIT, &[])),
        ("unpin", judged(AtOnce, "until then a pinned peer gets nothing classical")),
        ("broadcast", probed(Settled, "the others hear it", probes::BROADCAST, &[])),
        ("status", NONE),
        ("peers", NONE),
        ("look_up", NONE),
        ("invite", NONE),
        ("invites", NONE),
        // The hunt names only invites without a secret, which are refused.
        ("cancel_invite", NONE),
        ("join", probed(MetInRun, "the inviter has a link to this node", probes::LINK, &[])),
        ("keep", probed(MetInRun, "the peer has a link to this node", probes::LINK, &[])),
        ("dial", probed(AtOnce, "the peer has a link to this node, if the reply says so", probes::DIAL, &[])),
        ("anchor", NONE),
        ("set_anchor", probed(Met, "the others read the new state", probes::ANCHOR, &["set_anchor"])),
        ("open_port", judged(Settled, "the messages of those that it allows arrive")),
        ("close_port", judged(AtOnce, "no message arrives on the port")),
        ("ports", NONE),
        ("block", judged(AtOnce, "no message of that peer arrives")),
        ("unblock", judged(Settled, "that peer's messages arrive again")),
        ("blocked", NONE),
        ("slow_strangers", judged(AtOnce, "no stranger is slowed while it is off, also after a restart")),
        ("contacts", NONE),
        ("people", NONE),
        ("set_name", judged(AtOnce, "a pinned peer gets nothing classical after a restore either")),
        ("remove_name", NONE),
        ("set_verified", judged(AtOnce, "a pinned peer gets nothing classical after a restore either")),
        ("safety_number", NONE),
        ("sign_retirement", NONE),
        // Here it retires a key that no node has. The module `theft_test` judges a real one.
        ("retire", NONE),
        ("retirements", NONE),
        ("serve", judged(Settled, "callers find the service in the directory")),
        ("unserve", probed(Met, "calls are refused", probes::UNSERVE, &["serve"])),
        ("services", NONE),
        ("accept", NONE),
        ("reply", judged(Settled, "the caller has the answer")),
        ("connect", probed(Settled, "the provider can accept the stream", probes::CONNECT, CLOSING)),
        ("call", judged(Settled, "the service runs it, and only once")),
        ("stream_read", NONE),
        ("stream_write", probed(MetInRun, "the other end can read the bytes, or learns that a fault has ended the stream", probes::WRITE, CLOSING)),
        ("stream_wait", NONE),
        ("stream_close", probed(MetInRun, "the other end comes to the stream's end", probes::CLOSE, &[])),
        ("find", NONE),
        ("grant", judged(Settled, "its holder's calls run, with no more than its rights")),
        ("grants", NONE),
        ("revoke", judged(Met, "no call runs and no publication is read with the grant, also after a restore")),
        ("confirm_grants", judged(Settled, "the holders' calls run again")),
        ("send_file", judged(Settled, "its recipient has the offer")),
        ("get_file", judged(Settled, "its sender sees the transfer done, and the file is whole")),
        ("cancel_transfer", probed(Met, "the other end no longer offers or awaits the file", probes::CANCEL, &[])),
        ("transfers", NONE),
        ("transfer_status", NONE),
        ("offers", NONE),
        ("create_group", NONE),
        ("groups", NONE),
        ("members", NONE),
        ("invite_member", probed(Met, "the invited node learns of the group", probes::INVITE, &[])),
        ("accept_invitation", probed(Met, "the inviter adds this node, or says that it cannot", probes::ACCEPT, &["accept_invitation"])),
        ("decline_invitation", probed(Met, "the inviter no longer lists the invitation", probes::DECLINE, JOINING)),
        ("remove_member", probed(Met, "the removed node knows that it is no member", probes::REMOVE, JOINING)),
        ("set_admin", probed(Met, "the member knows that it is an admin", probes::ADMIN, LEAVING)),
        ("leave_group", probed(Met, "the others no longer list this node", probes::LEAVE, JOINING)),
        ("post", judged(Settled, "each member proves the post, and no other node reads it")),
        ("posts", NONE),
        ("proofs", NONE),
        ("post_file", judged(Settled, "members can fetch the file")),
        ("fetch_file", judged(Settled, "a source hands the whole file over")),
        ("subscribe", judged(Settled, "the others' publications reach this node")),
        ("unsubscribe", probed(Met, "no subscriber counts this node as a peer", probes::UNSUBSCRIBE, &["subscribe"])),
        ("subscriptions", NONE),
        ("publish", judged(Settled, "each subscriber reads it, and only once")),
        ("publications", NONE),
    ]
};

const _: () = {
    let mut index = 0;
    while index < EFFECTS.len() {
        let is_in_place = EFFECTS[index].0.eq_ignore_ascii_case(Request::NAMES[index]);
        assert!(is_in_place, "`EFFECTS` is out of order");
        index += 1;
    }
};
