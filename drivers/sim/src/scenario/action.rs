//! What can happen at a fixed time.

use serde::{Deserialize, Serialize};

use super::format::values;
use super::model::Priority;
use super::{Behaviour, RequestName, defaults};
use crate::draw::Chance;
use crate::sim::Restore;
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
        /// Whether the node gets a new IP address.
        #[serde(default)]
        moves: bool,
        /// Whether the node starts with an empty disk. It keeps its identity.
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
        /// Whether the node gets a new IP address.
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
        /// The payload's length in bytes. A payload shorter than 16 is padded to 16.
        #[serde(default = "defaults::int::<200>", with = "values::bytes")]
        size: u32,
        /// The message's lifetime. `None` means the longest possible.
        lifetime: Option<Span>,
        /// The message's priority.
        #[serde(default)]
        priority: Priority,
        /// The number of the recipient's port, if not the default.
        port: Option<u32>,
    },
    /// Every node but the first joins an earlier one, which the seed chooses.
    #[non_exhaustive]
    JoinAll {
        /// The period over which the nodes' turns are spread.
        over: Span,
    },
    /// No packet passes between two nodes, so they need a relay.
    #[non_exhaustive]
    Cut {
        /// One node.
        node: u32,
        /// The other node.
        peer: u32,
        /// How long that lasts. Default: to the end.
        lasts: Option<Span>,
    },
    /// A node opens a port.
    #[non_exhaustive]
    OpenPort {
        /// The node.
        node: u32,
        /// An arbitrary number that identifies the port.
        port: u32,
        /// The only node that may write to the port. By default all may.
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
    /// A node unblocks another.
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
        /// The file's size in bytes.
        #[serde(with = "values::bytes")]
        size: u32,
    },
    /// A node lists a service that echoes calls, and does so again whenever it starts.
    #[non_exhaustive]
    Serve {
        /// The provider.
        node: u32,
        /// An arbitrary number that identifies the service.
        service: u32,
        /// Whether callers need no grant.
        #[serde(default)]
        public: bool,
        /// How long the service takes to reply.
        takes: Option<Span>,
    },
    /// A node calls a service, with the last grant that it got for that service.
    #[non_exhaustive]
    Call {
        /// The caller.
        from: u32,
        /// The service.
        service: u32,
        /// The provider; by default those in the directory.
        to: Option<u32>,
        /// Whether the call may run more than once.
        #[serde(default)]
        idempotent: bool,
        /// The node whose grant the caller presents instead of its own.
        grant_of: Option<u32>,
    },
    /// A node gives a grant, or passes on its own. Its engine may refuse that.
    #[non_exhaustive]
    Grant {
        /// The signer.
        node: u32,
        /// The node that gets the grant.
        holder: u32,
        /// The service.
        service: u32,
        /// The granted rights, as a set of bits.
        rights: u32,
        /// How long the grant is valid.
        life: Span,
    },
    /// A node revokes the last grant that another node received.
    #[non_exhaustive]
    Revoke {
        /// The signer.
        node: u32,
        /// The node that holds the grant.
        holder: u32,
        /// The service.
        service: u32,
    },
    /// Nodes that the seed chooses list new names in the directory.
    #[non_exhaustive]
    OfferNames {
        /// The number of names to list.
        count: u32,
    },
    /// Nodes that the seed chooses search for the names of [`OfferNames`](Self::OfferNames).
    #[non_exhaustive]
    FindNames {
        /// The number of searches.
        count: u32,
        /// The period over which the searches are spread.
        over: Span,
    },
    /// A node's disk is copied.
    #[non_exhaustive]
    BackUp {
        /// The node.
        node: u32,
    },
    /// A node crashes, and restarts from the copy that [`BackUp`](Self::BackUp) made.
    #[non_exhaustive]
    RollBack {
        /// The node.
        node: u32,
        /// How the copy is put back.
        #[serde(default)]
        with: Restore,
    },
    /// Node 0 creates the group and invites members. Every invited node accepts.
    #[non_exhaustive]
    Group {
        /// The nodes below this number take part.
        people: u32,
        /// How many of the `people` are invited. By default all are.
        invited: Option<u32>,
        /// The longest time until an invitation is accepted.
        hesitation: Option<Span>,
    },
    /// An admin invites a node to the group.
    #[non_exhaustive]
    Invite {
        /// The admin.
        node: u32,
        /// The node to invite.
        member: u32,
    },
    /// An admin removes a member from the group.
    #[non_exhaustive]
    Remove {
        /// The admin.
        node: u32,
        /// The member to remove.
        member: u32,
    },
    /// The group's owner makes a member an admin, or takes that role away.
    #[non_exhaustive]
    Admin {
        /// The member.
        member: u32,
        /// Whether the member is to be an admin.
        is: bool,
    },
    /// A member posts.
    #[non_exhaustive]
    Post {
        /// The author; by default the seed chooses one that is up.
        from: Option<u32>,
        /// The post's size in bytes.
        #[serde(default = "defaults::int::<100>", with = "values::bytes")]
        size: u32,
    },
    /// One of the members that would distribute a member's next post crashes.
    #[non_exhaustive]
    CrashKeeper {
        /// The author of the post.
        of: u32,
        /// Which of the post's keepers crashes: 0 is the hub, 1 the shadow and 2 the candidate.
        place: u32,
    },
    /// From now on, the nodes that take part in the group stop and start at random.
    #[non_exhaustive]
    ComeAndGo {
        /// The mean time for which a node is up.
        up: Span,
        /// The mean time for which a node is down.
        down: Span,
    },
    /// The seed chooses something to happen in the group: a post, a change of the roster, a crash, a backup, or a lie.
    #[non_exhaustive]
    Stir {},
    /// The run fails unless the members that are up agree on a roster without the removed members, and hold no expired
    /// post.
    #[non_exhaustive]
    ExpectGroup {},
    /// Nodes subscribe to the topic, one after the other.
    #[non_exhaustive]
    Subscribe {
        /// The nodes below this number subscribe.
        people: u32,
        /// The period over which the nodes' turns are spread.
        over: Span,
    },
    /// A subscriber publishes.
    #[non_exhaustive]
    Publish {
        /// The publisher; by default the seed chooses one.
        from: Option<u32>,
        /// The publication's size in bytes.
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
        /// The restore repeats at this interval with newly chosen nodes, until faults end.
        every: Option<Span>,
    },
    /// A node turns into an adversary, or back (`None`).
    #[non_exhaustive]
    Turn {
        /// The node.
        node: u32,
        /// The node's behaviour from now on.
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
    /// No packet passes between two sides of the network.
    #[non_exhaustive]
    Partition {
        /// The nodes below this number are one side.
        below: u32,
        /// How long that lasts.
        lasts: Span,
    },
    /// All paths lose packets.
    #[non_exhaustive]
    Weather {
        /// The share that is lost.
        chance: Chance,
        /// How long that lasts.
        lasts: Span,
    },
    /// A node hears and does nothing, like a closed laptop.
    #[non_exhaustive]
    Suspend {
        /// The node.
        node: u32,
        /// How long that lasts.
        lasts: Span,
    },
    /// A node's disk is full.
    #[non_exhaustive]
    FullDisk {
        /// The node.
        node: u32,
        /// The bytes that the real store still finds free when it begins.
        #[serde(default, with = "values::bytes")]
        room: u32,
        /// How long that lasts.
        lasts: Span,
    },
    /// A node's wall clock is wrong, and is then set right.
    #[non_exhaustive]
    WrongClock {
        /// The node.
        node: u32,
        /// How far it is off.
        by: Span,
        /// Whether it is behind, and not ahead.
        #[serde(default)]
        behind: bool,
        /// How long that lasts.
        lasts: Span,
    },
    /// A node gets a new IP address without a restart.
    #[non_exhaustive]
    Move {
        /// The node.
        node: u32,
    },
    /// All nodes that are up stop, and start again later. Days pass at no cost that way.
    #[non_exhaustive]
    Pause {
        /// How long that lasts.
        lasts: Span,
    },
    /// A node restarts with hybrid encryption. Until then it is classical.
    #[non_exhaustive]
    Upgrade {
        /// The node.
        node: u32,
    },
    /// A member posts a file to the group.
    #[non_exhaustive]
    PostFile {
        /// The author.
        from: u32,
        /// The file's size in bytes.
        #[serde(with = "values::bytes")]
        size: u32,
    },
    /// Members fetch the file that was posted last.
    #[non_exhaustive]
    FetchFile {
        /// The one that does. By default all do that have its post.
        node: Option<u32>,
    },
    /// A node makes any request of the engine, with arguments from its earlier replies. The request may fail.
    #[non_exhaustive]
    Ask {
        /// The node.
        node: u32,
        /// The request's name in JSON.
        request: RequestName,
        /// The node that it is about. By default it has a new address and a new name each time.
        peer: Option<u32>,
    },
    /// A node starts with other settings, after a stop if it is up. They last until the next such event.
    #[non_exhaustive]
    StartWith {
        /// The node.
        node: u32,
        /// How it differs from its usual runs.
        settings: Settings,
    },
    /// A node's application takes no message. They wait in its inbox and its store.
    #[non_exhaustive]
    StayAway {
        /// The node.
        node: u32,
        /// How long that lasts.
        lasts: Span,
    },
    /// The topic gets an owner, and others need its grant to publish. This has to precede the first subscription.
    #[non_exhaustive]
    OwnTopic {
        /// The owner.
        node: u32,
    },
    /// The topic's owner lets a node publish.
    #[non_exhaustive]
    AdmitPublisher {
        /// The node that gets the grant.
        node: u32,
    },
    /// The topic's owner revokes that grant, and tells all other nodes.
    #[non_exhaustive]
    RevokePublisher {
        /// The node that holds the grant.
        node: u32,
    },
    /// A node's router gets a new IP address, of which the node is not told. A node without a NAT moves.
    #[non_exhaustive]
    Renumber {
        /// The node.
        node: u32,
    },
    /// A node detaches its carriers, and attaches them again later.
    #[non_exhaustive]
    Unplug {
        /// The node.
        node: u32,
        /// How long that lasts.
        lasts: Span,
    },
    /// In both plays of twins, a node runs as usual after some time. In the second it stops first if it is up, and
    /// spends that time in a brief run.
    #[non_exhaustive]
    Detour {
        /// The node.
        node: u32,
        /// How long the brief run lasts. By default there is none, and the node only restarts.
        #[serde(default)]
        lasts: Span,
        /// Whether the first stop is a crash.
        #[serde(default)]
        crash: bool,
        /// How the brief run differs from the usual ones.
        #[serde(default)]
        settings: Settings,
        /// How far the wall clock is off during the brief run.
        clock_off: Option<Span>,
        /// Whether it is behind, and not ahead.
        #[serde(default)]
        behind: bool,
    },
    /// Of each two friends in the traffic, one takes the other's invite, and each gives the other a name.
    #[non_exhaustive]
    MeetFriends {
        /// The period over which the meetings are spread.
        over: Span,
    },
    /// A node's disk soon fails all writes and syncs.
    #[non_exhaustive]
    FailingDisk {
        /// The node.
        node: u32,
        /// Whether the real store's reads fail too.
        #[serde(default)]
        reads: bool,
        /// How long that lasts.
        lasts: Span,
    },
    /// A bit that the seed chooses flips in the file of a running node's real store.
    #[non_exhaustive]
    FlipBit {
        /// The node.
        node: u32,
    },
    /// A node crashes with its machine. The real store's commit is torn, and the next start is in another boot.
    #[non_exhaustive]
    PowerCut {
        /// The node.
        node: u32,
    },
    /// A node's application takes its messages one after the other, and slowly.
    #[non_exhaustive]
    ReadSlowly {
        /// The node.
        node: u32,
        /// How long it takes for one.
        each: Span,
        /// How long that lasts.
        lasts: Span,
    },
    /// A node's application fails on a third of its messages, and does not confirm them. Then the node restarts.
    #[non_exhaustive]
    FailToRead {
        /// The node.
        node: u32,
        /// How long that lasts.
        lasts: Span,
    },
}

/// How a node's settings differ from those of its profile.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Settings {
    /// They do not.
    #[default]
    Usual,
    /// It stays out of the open network, and keeps the seed nodes as its peers, as with `--peer`.
    Closed,
    /// It stores only decisions, as with `--no-store`.
    NoStore,
    /// It saves battery and data, as with `--phone`.
    Phone,
    /// Its tables are about as small as they can be.
    Small,
    /// It is a program with a binding's durable `Engine`.
    Member,
    /// That, with the option `leaf`.
    Leaf,
    /// That, with the option `small`.
    SmallMember,
    /// A program with `tom-engine` and a `Setup` of its own: closed, classical, and for short messages.
    NoMember,
    /// That, with the option `leaf`.
    LeafNoMember,
}

impl Settings {
    /// Whether they replace all of a profile's, since they are not those of `tom node`.
    pub(crate) const fn are_a_programs(self) -> bool {
        match self {
            Self::Usual | Self::Closed | Self::NoStore | Self::Phone | Self::Small => false,
            Self::Member | Self::Leaf | Self::SmallMember | Self::NoMember | Self::LeafNoMember => {
                true
            }
        }
    }
}
