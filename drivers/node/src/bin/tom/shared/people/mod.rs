//! Whom a name means.

mod cached;
pub(crate) mod invited;
pub(crate) mod invitees;
pub(crate) mod who;
