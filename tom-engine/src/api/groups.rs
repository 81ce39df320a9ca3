//! The replies about groups and topics.

use alloc::string::String;
use alloc::vec::Vec;

use serde::Serialize;

use super::reply::replies;
use super::{Address, Code, Hex};

/// The state of this node's membership in a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum GroupState {
    /// This node has an invitation that its user has not answered.
    Invited,
    /// This node has accepted an invitation, and waits for its inviter to add it.
    Joining,
    /// A member of a group, or somebody who is invited to it.
    Member,
    /// This node has left the group, or was removed.
    Left,
}

/// Somebody's role in a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum MemberRole {
    /// The owner may do all that an admin may, and appoints the admins.
    Owner,
    /// An admin may read and post, and may invite and remove members.
    Admin,
    /// A member may read and post.
    Member,
    /// This node has invited them, and they have not answered yet.
    Invited,
}

replies! {
    /// A group, or an invitation to one.
    Group {
        /// The group's id.
        group: Hex,
        /// The name that the owner gave the group.
        name: String,
        /// The address that owns the group. An invitation names the one that created it.
        owner: Address,
        /// The state of this node's membership.
        state: GroupState,
        /// The address that invited this node.
        inviter: Option<Address>,
        /// The number of members, as far as this node knows.
        members: u32,
        /// The members that will distribute this node's next post: the hub, its shadow and the candidate. A small group has none.
        keepers: Vec<Address>,
        /// A retired key that can still change the members. Meanwhile this node neither posts nor takes posts. If it is the owner's or the founder's, start a new group.
        #[serde(skip_serializing_if = "Option::is_none")]
        retired_admin: Option<Address>,
        /// How many of the others' posts no program has handled yet.
        unread: u32,
        /// The oldest 16 of this node's posts that have expired without every proof. Each is listed until `proofs` is asked about it.
        expired_posts: Vec<Hex>,
    }
    /// Somebody in a group.
    Member {
        /// The member's address.
        address: Address,
        /// The member's role in the group.
        role: MemberRole,
        /// Whether their node has dropped this node's invitation, because it holds too many. Invite them again later.
        dropped: bool,
    }
    /// A post in a group. Members pass it on for a day. One that has proven it keeps it until it is handled.
    Post {
        /// The post's id.
        id: Hex,
        /// The author's address.
        author: Address,
        /// The post's number among its author's posts. A gap means that a post is late or has expired.
        number: u32,
        /// The post's position in the order of arrival at this node. Give it as `after` to get the later posts.
        place: u64,
        /// A sort key that gives every member the same order of posts.
        order: Hex,
        /// When the post was written, in Unix seconds by its author's clock.
        written: u32,
        /// When the post expires, in Unix seconds.
        expires: u32,
        /// The post's bytes. They are empty if the post offers a file.
        hex: Hex,
        /// The file that the post offers, which the request `fetch_file` fetches.
        file: Option<PostedFile>,
        /// How many members have not proven the post yet. Only this node's own posts have this count.
        unproven: Option<u32>,
        /// Whether every other member has proven one of this node's own posts. A post for nobody is never delivered.
        delivered: Option<bool>,
    }
    /// The file or the folder that a post offers.
    PostedFile {
        /// The name that the post's author gave the file or folder.
        name: String,
        /// The total size of all its files, in bytes.
        size: u64,
        /// The number of files that the post offers.
        files: u32,
    }
    /// Whether one member of a group has proven that it has a post.
    Proof {
        /// The member's address.
        address: Address,
        /// Whether the member's node has stored the post, and has proven that with a receipt.
        proven: bool,
        /// Why there is no proof: `unproven` while the node goes on trying, `expired` after the post's day, or `retired`.
        code: Option<Code>,
    }
    /// A topic that this node has subscribed to.
    Subscription {
        /// The topic's id.
        topic: Hex,
        /// How many other subscribers this node exchanges publications with. While it is 0, no other node gets them.
        peers: u32,
        /// How many different publications this node has received from other subscribers.
        received: u64,
        /// How many publications this node has received, including duplicates.
        copies: u64,
        /// What this kind of node gives up in carrying out the request, if anything.
        #[serde(skip_serializing_if = "Option::is_none")]
        given_up: Option<String>,
    }
    /// A publication in a topic. Each subscriber keeps it for 90 s, or until newer ones need its room.
    Publication {
        /// The publication's position in the order of delivery at this node. Give it as `after` to get the later ones.
        place: u64,
        /// The address that signed the publication.
        publisher: Address,
        /// The publication's bytes.
        hex: Hex,
        /// How many milliseconds ago it was published. The time on its way is by its publisher's clock, in whole seconds.
        age_ms: u64,
        /// Whether a later publication of its publisher has come before it, or may have before the node's restart.
        late: bool,
        /// How many publications are known to be lost just before it: on their way, or because this reader was too slow.
        missed: u64,
        /// Whether the request's `cursor` shows that you have had it. Skip it then.
        repeat: bool,
        /// Only the last one of a reply has it. Give it to the next request.
        #[serde(skip_serializing_if = "Option::is_none")]
        cursor: Option<Hex>,
    }
}
