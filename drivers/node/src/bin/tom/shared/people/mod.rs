//! Whom a name means.

pub(crate) mod invited;
pub(crate) mod invitees;
pub(crate) mod who;
