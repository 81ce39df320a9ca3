//! What can happen at a fixed time.

use serde::{Deserialize, Serialize};

use super::format::values;
use super::model::Priority;
use super::{Behaviour, defaults};
use crate::draw::Chance;
use crate::time::Span;

/// What happens in an [`Event`](super::Event).
#[derive(Clone, Copy, Debug, PartialEq, Deserialize, Serialize, strum::IntoStaticStr)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[strum(serialize_all = "kebab-case")]
#[non_exhaustive]
pub enum Action {
    /// A node that is down starts.
    #[non_exhaustive]
    Start {
        /// The node.
        node: u32,
        /// It has a new IP address.
        #[serde(default)]
        moves: bool,
        /// Its disk is empty. It keeps its identity.
        #[serde(default)]
        forget: bool,
    },
    /// A node finishes its writes and stops.
    #[non_exhaustive]
    Stop {
        /// The node.
        node: u32,
    },
    /// A node stops and loses the writes that are under way.
    #[non_exhaustive]
    Crash {
        /// The node.
        node: u32,
    },
    /// A node stops, and starts again at once.
    #[non_exhaustive]
    Restart {
        /// The node.
        node: u32,
        /// It has a new IP address.
        #[serde(default)]
        moves: bool,
    },
    /// A node uses the invite that another made when it last started.
    #[non_exhaustive]
    Join {
        /// The node that joins.
        node: u32,
        /// The maker of the invite, which may be down.
        inviter: u32,
    },
    /// An application sends a message.
    #[non_exhaustive]
    Send {
        /// The sender.
        from: u32,
        /// The recipient.
        to: u32,
        /// Bytes of payload. A shorter one grows to 16.
        #[serde(default = "defaults::int::<200>", with = "values::bytes")]
        size: u32,
        /// How long it may live; `None`: the longest.
        lifetime: Option<Span>,
        /// Its priority.
        #[serde(default)]
        priority: Priority,
        /// The number of the recipient's port, if not the default.
        port: Option<u32>,
    },
    /// Every node but the first joins an earlier one, which the seed chooses.
    #[non_exhaustive]
    JoinAll {
        /// The time that this is spread over.
        over: Span,
    },
    /// From now on no packet passes between two nodes, so they need a relay.
    #[non_exhaustive]
    Cut {
        /// One node.
        node: u32,
        /// The other node.
        peer: u32,
    },
    /// A node opens a port.
    #[non_exhaustive]
    OpenPort {
        /// The node.
        node: u32,
        /// Any number.
        port: u32,
        /// The one node that may write to it; by default all may.
        only: Option<u32>,
    },
    /// A node blocks another.
    #[non_exhaustive]
    Block {
        /// The node that blocks.
        node: u32,
        /// The other node.
        peer: u32,
    },
    /// It lifts that block.
    #[non_exhaustive]
    Unblock {
        /// The node that has blocked.
        node: u32,
        /// The other node.
        peer: u32,
    },
    /// A node offers a file, which its recipient accepts.
    #[non_exhaustive]
    SendFile {
        /// The sender.
        from: u32,
        /// The recipient.
        to: u32,
        /// Its bytes.
        #[serde(with = "values::bytes")]
        size: u32,
    },
    /// A node lists a service that echoes calls, and does so again whenever it starts.
    #[non_exhaustive]
    Serve {
        /// The provider.
        node: u32,
        /// Any number.
        service: u32,
        /// It needs no grant.
        #[serde(default)]
        public: bool,
        /// The time that it needs for a reply.
        takes: Option<Span>,
    },
    /// A node calls a service, with its last grant for that.
    #[non_exhaustive]
    Call {
        /// The caller.
        from: u32,
        /// The service.
        service: u32,
        /// The provider; by default those in the directory.
        to: Option<u32>,
        /// It may run more than once.
        #[serde(default)]
        idempotent: bool,
        /// It shows this node's grant instead.
        grant_of: Option<u32>,
    },
    /// A node gives a grant, or passes on its own. Its engine may refuse that.
    #[non_exhaustive]
    Grant {
        /// The signer.
        node: u32,
        /// Who gets it.
        holder: u32,
        /// The service.
        service: u32,
        /// A set of bits.
        rights: u32,
        /// How long it holds.
        life: Span,
    },
    /// A node revokes the last grant that another has got.
    #[non_exhaustive]
    Revoke {
        /// The signer.
        node: u32,
        /// Who has it.
        holder: u32,
        /// The service.
        service: u32,
    },
    /// Nodes that the seed chooses list new names in the directory.
    #[non_exhaustive]
    OfferNames {
        /// How many names.
        count: u32,
    },
    /// Nodes that the seed chooses look for those names.
    #[non_exhaustive]
    FindNames {
        /// How many searches.
        count: u32,
        /// The time that they are spread over.
        over: Span,
    },
    /// A node's disk is copied.
    #[non_exhaustive]
    BackUp {
        /// The node.
        node: u32,
    },
    /// It crashes, and starts from that copy.
    #[non_exhaustive]
    RollBack {
        /// The node.
        node: u32,
    },
    /// Node 0 makes the group, and invites. Whoever is invited accepts.
    #[non_exhaustive]
    Group {
        /// The nodes below this number take part.
        people: u32,
        /// How many of them it invites; by default all.
        invited: Option<u32>,
        /// The longest time until an invitation is accepted.
        hesitation: Option<Span>,
    },
    /// An admin invites.
    #[non_exhaustive]
    Invite {
        /// The admin.
        node: u32,
        /// Whom.
        member: u32,
    },
    /// An admin removes.
    #[non_exhaustive]
    Remove {
        /// The admin.
        node: u32,
        /// Whom.
        member: u32,
    },
    /// The owner names an admin, or ends that.
    #[non_exhaustive]
    Admin {
        /// The member.
        member: u32,
        /// Whether it is to be one.
        is: bool,
    },
    /// A member posts.
    #[non_exhaustive]
    Post {
        /// The author; by default the seed chooses one that runs.
        from: Option<u32>,
        /// Its bytes.
        #[serde(default = "defaults::int::<100>", with = "values::bytes")]
        size: u32,
    },
    /// A keeper of a member's next post crashes.
    #[non_exhaustive]
    CrashKeeper {
        /// That member.
        of: u32,
        /// 0 is the hub, 1 the shadow and 2 the candidate.
        place: u32,
    },
    /// From now on the group's people stop and start at random.
    #[non_exhaustive]
    ComeAndGo {
        /// The mean time that one runs.
        up: Span,
        /// The mean time that one is away.
        down: Span,
    },
    /// The seed chooses a deed in the group: a post, a change of the roster, a crash, a backup, or a lie.
    #[non_exhaustive]
    Stir {},
    /// The run fails unless the members that run agree on a roster without those removed, and have no expired post.
    #[non_exhaustive]
    ExpectGroup {},
    /// Nodes subscribe to the topic, one after the other.
    #[non_exhaustive]
    Subscribe {
        /// Those below this number.
        people: u32,
        /// The time that this is spread over.
        over: Span,
    },
    /// A subscriber publishes.
    #[non_exhaustive]
    Publish {
        /// The publisher; by default the seed chooses one.
        from: Option<u32>,
        /// Its bytes.
        #[serde(default = "defaults::int::<100>", with = "values::bytes")]
        size: u32,
    },
    /// The run fails unless each of two nodes has a link to the other.
    #[non_exhaustive]
    ExpectLink {
        /// One node.
        node: u32,
        /// The other node.
        peer: u32,
    },
    /// Durable nodes continue from older backups of their disks.
    #[non_exhaustive]
    Restore {
        /// The age of the backups.
        age: Span,
        /// The share of all nodes that is affected. The seed chooses them.
        fraction: Chance,
        /// It repeats at this interval with newly chosen nodes, until faults end.
        every: Option<Span>,
    },
    /// A node turns into an adversary, or back (`None`).
    #[non_exhaustive]
    Turn {
        /// The node.
        node: u32,
        /// What it does from now on.
        into: Option<Behaviour>,
    },
    /// Durable nodes are copied. Neither copy knows of the other, and they take turns on the node's links.
    #[non_exhaustive]
    Clone {
        /// The share of all nodes that is affected. The seed chooses them.
        fraction: Chance,
        /// The length of a turn. The last one begins before faults end.
        every: Span,
    },
}
