//! The replies about groups and topics.

use alloc::string::String;
use alloc::vec::Vec;

use serde::Serialize;

use super::reply::replies;
use super::{Address, Hex};

/// This node's part in a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum GroupState {
    /// It has an invitation, which its user has not answered.
    Invited,
    /// It has accepted, and waits for its inviter to add it.
    Joining,
    /// It reads and posts.
    Member,
    /// It has left, or was removed.
    Left,
}

/// What somebody may do in a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum MemberRole {
    /// Also names admins.
    Owner,
    /// Also invites and removes.
    Admin,
    /// Reads and posts.
    Member,
    /// This node has invited them, and has no answer yet.
    Invited,
}

replies! {
    /// A group, or an invitation to one.
    Group {
        /// Its id.
        group: Hex,
        /// What its owner calls it.
        name: String,
        /// Who has made it.
        owner: Address,
        /// This node's part in it.
        state: GroupState,
        /// Who has invited this node.
        inviter: Option<Address>,
        /// How many it has, as far as this node knows.
        members: u32,
        /// The hub, the shadow and the candidate of this node's next post. A small group has none.
        keepers: Vec<Address>,
    }
    /// Somebody in a group.
    Member {
        /// Who it is.
        address: Address,
        /// What they may do.
        role: MemberRole,
    }
    /// A post. Each member keeps it for a day.
    Post {
        /// Its id.
        id: Hex,
        /// Who has written it.
        author: Address,
        /// Counts that author's posts, so a gap shows one that is late or has expired.
        number: u32,
        /// Rises in the order of arrival at this node. It is the `after` that gives the later ones.
        place: u64,
        /// Sorting by this gives every member the same order.
        order: Hex,
        /// In Unix seconds.
        expires: u32,
        /// Its bytes, or none if it has a file.
        hex: Hex,
        /// What `fetch_file` gets.
        file: Option<PostedFile>,
        /// Of this node's own post: how many members have not proven it yet.
        unproven: Option<u32>,
    }
    /// The file or the folder of a post.
    PostedFile {
        /// What its author calls it.
        name: String,
        /// The bytes of all its files.
        size: u64,
        /// Their number.
        files: u32,
    }
    /// What the author of a post knows of one member.
    Proof {
        /// The member.
        address: Address,
        /// Its node has stored the post, and has shown that with a receipt.
        proven: bool,
    }
    /// A topic that this node has subscribed to.
    Subscription {
        /// Its id.
        topic: Hex,
        /// The subscribers that it exchanges publications with. Without one, nobody gets them yet.
        peers: u32,
        /// How many publications it has had from them.
        received: u64,
        /// The same with duplicates.
        copies: u64,
    }
    /// A publication. Each subscriber keeps it for 90 s.
    Publication {
        /// Rises in the order of arrival at this node. It is the `after` that gives the later ones.
        place: u64,
        /// Who has signed it.
        publisher: Address,
        /// Its bytes.
        hex: Hex,
    }
}
