//! The model behind `tom chat` and `tom ui`: what a conversation holds, and how far each own message has come.
//!
//! It does no I/O and prints nothing. Both commands turn the node's answers into entries and its events into updates,
//! and differ in how they show them and how long they keep them. An own message counts as delivered only with the
//! recipient's proof, and an own post only with that of every other member.
//!
//! | file | subject |
//! |---|---|
//! | `entry` | a message, a post or a file in a conversation |
//! | `delivery` | the delivery state of an own message or post |
//! | `update` | what an event of the node means for conversations |
//! | `lines` | a chat's own lines, and how far they have come |
//!
//! It is public only for the command, which is hardly optimised, and may change in any release.

mod delivery;
mod entry;
mod lines;
mod update;

pub use delivery::{DeliveryState, Progress, is_proven_by_all, meaning};
pub use entry::{Attachment, Entry, Key, POST_LIFE_SECS, Route, is_person, short_id};
pub use lines::{Change, Line, Lines};
pub use update::Update;
