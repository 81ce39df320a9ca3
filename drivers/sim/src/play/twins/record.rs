//! What the users of one play have seen.

use std::collections::BTreeSet;

use tom_engine::api::request;
use tom_engine::kinds::Kind;

use crate::play::Player;
use crate::sim::Sim;
use crate::time::Time;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum What {
    Refusal,
    Message,
    Disorder,
    Post,
    Publication,
    Reply,
    File,
    Block,
    Contact,
}

impl What {
    pub(super) const fn text(self) -> &'static str {
        match self {
            Self::Refusal => "a message is refused",
            Self::Message => "a message is read",
            Self::Disorder => "a message is overtaken and not called late",
            Self::Post => "a post is read",
            Self::Publication => "a publication is read",
            Self::Reply => "a call has its reply",
            Self::File => "a file is done",
            Self::Block => "a node is listed as blocked",
            Self::Contact => "a node is listed as a contact",
        }
    }
}

/// Numbers and ids differ between plays, so a fact is known by its act: who did it for whom, and when.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Fact {
    /// For an entry of a list, the end of the play.
    pub(super) begun: Time,
    pub(super) from: u32,
    pub(super) to: u32,
    pub(super) what: What,
}

#[derive(Default)]
pub(super) struct Record {
    pub(super) facts: BTreeSet<Fact>,
    /// By node, at the end.
    pub(super) kinds: Vec<Vec<Kind>>,
}

impl Record {
    /// Call it at the end of a play.
    pub(super) fn of(player: &mut Player) -> Self {
        let mut record = Self::default();
        record.add_messages(&player.sim);
        record.add(What::Post, player.group.readings());
        record.add(What::Publication, player.topic.readings());
        record.add(What::Reply, player.calls.replies());
        record.add(What::File, player.files.arrivals());
        for node in 0..player.sim.node_count() {
            record.add_lists(&mut player.sim, node);
            record.kinds.push(player.sim.host(node).machine.kinds());
        }
        record
    }

    fn add(&mut self, what: What, acts: impl IntoIterator<Item = (Time, u32, u32)>) {
        let facts = acts.into_iter().map(|(begun, from, to)| Fact {
            begun,
            from,
            to,
            what,
        });
        self.facts.extend(facts);
    }

    fn add_messages(&mut self, sim: &Sim) {
        for (at, _, draft) in &sim.ledger.refusals {
            self.add(What::Refusal, draft.to.map(|to| (*at, draft.from, to)));
        }
        for (told, entry) in sim.ledger.all() {
            let act = (told.accepted, told.from, told.to);
            self.add(What::Message, told.delivered.map(|_| act));
            self.add(What::Disorder, entry.is_out_of_order.then_some(act));
        }
    }

    /// A node that is down lists nothing.
    fn add_lists(&mut self, sim: &mut Sim, node: u32) {
        let blocked = sim.ask_at_once(node, request::Blocked::new());
        let contacts = sim.ask_at_once(node, request::Contacts::new());
        let entry = |address| Some((sim.now(), node, sim.node_at(address)?));
        self.add(What::Block, blocked.into_iter().flatten().filter_map(entry));
        let contacts = contacts.into_iter().flatten().map(|it| it.address);
        self.add(What::Contact, contacts.filter_map(entry));
    }
}
