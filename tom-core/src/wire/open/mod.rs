//! The frames and peer records of the open network. Spec: overlay.
//!
//! Their frame types start at 11. Those of the broadcast tree start at 17, those of custody
//! at 21, those of the ring at 24, those of accounts, presence and audits at 29, those of encounters at 34,
//! those of guests at 38, and those of gateways at 40.
//! A node outside the open network skips them like any unknown frame, so [`super::Frame`]
//! does not include them.

mod beat;
mod contact;
mod custody;
mod encounters;
mod frame;
mod gateway;
mod gossip;
#[cfg(not(target_family = "wasm"))]
mod guests;
mod position;
mod ring;
mod roles;
mod slow;
#[cfg(test)]
mod tests;
mod withdraw;

pub use beat::{Beat, BeatHead, BeatWriter, MAX_ADDRESSES, MAX_NAME, MAX_RELAYS, Prekey, is_fresh};
pub(crate) use beat::{MAX_BEAT, MAX_SERVICE};
pub use contact::{Contact, Contacts, ContactsWriter, MAX_CONTACTS};
pub use custody::{CheckWriter, Checked, CustodyFrame, CustodyFrameType, place_of, proof_of};
pub(crate) use custody::{MAX_CHECKED, STORED_ENVELOPE_AT, confirmation, confirmed_age};
pub(crate) use encounters::{CARRIED_ENVELOPE_AT, MAX_BUDGET};
pub use encounters::{EncounterFrame, EncounterFrameType, MAX_OFFERED, Offered, Offers};
pub(crate) use frame::MAX_BEATS;
pub use frame::{Attachment, Beats, FoundWriter, OpenFrame, OpenFrameType, PeersWriter};
pub(crate) use gateway::{BEHIND, GATEWAY, Services, parse_behind};
#[cfg(not(target_family = "wasm"))]
pub(crate) use gateway::{MAX_BEHIND, emit_behind};
pub(crate) use gossip::MAX_GOSSIP;
pub use gossip::{GossipFrame, GossipFrameType, GossipId, HaveWriter, Haves, MAX_HAVES};
#[cfg(not(target_family = "wasm"))]
pub(crate) use guests::{GUEST, GuestFrame, UNLISTED};
pub(crate) use position::deciding_block;
pub use position::{address_block, position_of};
pub(crate) use ring::ROUTE_HOPS;
pub use ring::{
    LinksHead, Listed, Locator, MAX_LISTED, MAX_MEMBERS, Members, ROUTE_HEAD_LEN, RingFrame,
    RingFrameType, Slots,
};
pub use roles::{
    Claim, MAX_CLAIMS, MAX_ROLE_FRAME, Order, Presence, RoleFrame, RoleFrameType, Vitals,
};
pub(crate) use slow::Slow;
pub(crate) use withdraw::Withdraw;
