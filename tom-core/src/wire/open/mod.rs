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

pub use beat::{
    BEAT_HEAD_LEN, Beat, BeatHead, BeatWriter, MAX_ADDRESSES, MAX_BEAT, MAX_NAME, MAX_RELAYS,
    MAX_SERVICE, Prekey, is_fresh,
};
pub use contact::{Contact, Contacts, ContactsWriter, MAX_CONTACTS};
pub use custody::{
    CheckWriter, Checked, CustodyFrame, CustodyFrameType, MAX_CHECKED, STORED_ENVELOPE_AT,
    place_of, proof_of,
};
pub(crate) use custody::{confirmation, confirmed_age};
pub use encounters::{
    CARRIED_ENVELOPE_AT, EncounterFrame, EncounterFrameType, MAX_BUDGET, MAX_LEVEL, MAX_OFFERED,
    Offered, Offers,
};
pub use frame::{Attachment, Beats, FoundWriter, MAX_BEATS, OpenFrame, OpenFrameType, PeersWriter};
pub(crate) use gateway::{BEHIND, GATEWAY, Services, parse_behind};
#[cfg(not(target_family = "wasm"))]
pub(crate) use gateway::{MAX_BEHIND, emit_behind};
pub use gossip::{
    GossipFrame, GossipFrameType, GossipId, HaveWriter, Haves, MAX_GOSSIP, MAX_HAVES,
};
#[cfg(not(target_family = "wasm"))]
pub(crate) use guests::{GUEST, GuestFrame, UNLISTED};
pub(crate) use position::deciding_block;
pub use position::{address_block, position_of};
pub use ring::{
    LinksHead, Listed, Locator, MAX_LISTED, MAX_MEMBERS, Members, ROUTE_HEAD_LEN, ROUTE_HOPS,
    RingFrame, RingFrameType, Slots,
};
pub use roles::{
    Claim, MAX_CLAIMS, MAX_ROLE_FRAME, Order, Presence, RoleFrame, RoleFrameType, Vitals,
};
pub(crate) use slow::Slow;
pub(crate) use withdraw::Withdraw;
