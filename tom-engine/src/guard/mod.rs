//! The one place that decides who may. Spec: ports, "Who may".
//!
//! | file | subject |
//! |---|---|
//! | `mod.rs` | the doors, and whom each lets in |
//! | `contacts.rs` | who is a contact |
//! | `earlier.rs` | the contacts in a store that has no list of them |

mod contacts;
mod earlier;

use tom_core::identity::{Keys, PublicKey};
use tom_core::time::UnixTime;

use crate::directory::Topic;
use crate::files::{self, Transfers};
use crate::groups::Groups;
use crate::ports::{Port, Ports};
use crate::services::Services;
use crate::streams::Reason;
use crate::topics::Topics;
use crate::wire::grant::{Grant, Link, PUBLISH, Scope};
use crate::wire::name::{self, ServiceId};
pub(crate) use contacts::ContactList;

/// What another node can ask of this one.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Door<'a> {
    /// A session. Whoever has one can also use the directory, and be a peer in a topic.
    Handshake,
    /// A message for an application.
    Message(Port),
    /// The offer of a file.
    Offer { notice: &'a [u8] },
    /// An invitation to a group.
    Invitation,
    /// A post by this author. Its group checks that this is a member.
    Post,
    /// A data channel between two tabs.
    Channel,
    /// A stream or a call.
    Service { id: ServiceId, grant: &'a [u8] },
    /// A publication by this publisher.
    Publication { topic: Topic, grant: &'a [u8] },
}

/// What has let somebody in.
#[derive(Debug)]
pub(crate) struct Pass {
    /// Only that the door is open to everybody. Strangers get less room.
    pub(crate) is_stranger: bool,
    pub(crate) grant: Option<Grant>,
}

impl Pass {
    const KNOWN: Self = Self {
        is_stranger: false,
        grant: None,
    };
    const STRANGER: Self = Self {
        is_stranger: true,
        grant: None,
    };

    const fn granted(grant: Grant) -> Self {
        Self {
            is_stranger: false,
            grant: Some(grant),
        }
    }
}

/// All that the decision depends on.
pub(crate) struct Guard<'a> {
    pub(crate) own: PublicKey,
    pub(crate) time: UnixTime,
    pub(crate) contacts: &'a ContactList,
    pub(crate) ports: &'a Ports,
    pub(crate) services: &'a Services,
    pub(crate) transfers: &'a Transfers,
    pub(crate) groups: &'a Groups,
    pub(crate) topics: &'a Topics,
    pub(crate) takes_signals: bool,
}

/// An engine's guard. Unlike a method, this leaves the core free to be borrowed.
macro_rules! guard_of {
    ($engine:expr) => {
        $crate::guard::Guard {
            own: $engine.address(),
            time: $engine.time(),
            contacts: &$engine.contacts,
            ports: &$engine.ports,
            services: &$engine.services,
            transfers: &$engine.transfers,
            groups: &$engine.groups,
            topics: &$engine.topics,
            takes_signals: $engine.signals.is_some(),
        }
    };
}
pub(crate) use guard_of;

impl<K: Keys> crate::Engine<K> {
    pub(crate) fn guard(&self) -> Guard<'_> {
        guard_of!(self)
    }
}

impl Guard<'_> {
    /// Spec PRT-12.
    pub(crate) fn ask(&self, who: &PublicKey, door: Door<'_>) -> Result<Pass, Reason> {
        if self.ports.is_blocked(who) {
            return Err(Reason::NotAllowed);
        }
        match door {
            Door::Handshake | Door::Post => Ok(Pass::STRANGER),
            Door::Message(port) => self.at_port(who, port),
            Door::Offer { notice } if self.groups.expects_offer(who, notice) => Ok(Pass::STRANGER),
            Door::Offer { .. } | Door::Invitation | Door::Channel => self.at_open_door(who),
            // So that the linker drops these from a router's build.
            Door::Service { .. } | Door::Publication { .. } if !crate::ports::HAS_STREAMS => {
                Err(Reason::NotAllowed)
            }
            Door::Service { id, grant } => self.at_service(who, id, grant),
            Door::Publication { topic, grant } => self.at_topic(who, topic, grant),
        }
    }

    pub(crate) fn lets_in(&self, who: &PublicKey, door: Door<'_>) -> bool {
        self.ask(who, door).is_ok()
    }

    /// Why a grant that was valid does not hold any more. Spec SRV-8, SRV-17.
    pub(crate) fn lapse(&self, grant: &Grant) -> Option<Reason> {
        let is_blocked = |link: &Link| self.ports.is_blocked(&link.signer);
        if grant.links().iter().any(is_blocked) {
            return Some(Reason::NotAllowed);
        }
        self.services.grants.lapse(grant, self.time)
    }

    /// One that is open to everybody, unless the user takes only contacts.
    fn at_open_door(&self, who: &PublicKey) -> Result<Pass, Reason> {
        if self.contacts.has(who) {
            Ok(Pass::KNOWN)
        } else if self.contacts.is_exclusive() {
            Err(Reason::NotAllowed)
        } else {
            Ok(Pass::STRANGER)
        }
    }

    fn at_port(&self, who: &PublicKey, port: Port) -> Result<Pass, Reason> {
        if port == Port::default() {
            return self.at_open_door(who);
        }
        match self.ports.access(port) {
            Some(access) if access.listed.contains(who) => Ok(Pass::KNOWN),
            Some(access) if access.public => self.at_open_door(who),
            Some(_) | None => Err(Reason::NotAllowed),
        }
    }

    /// Spec SRV-1.
    fn at_service(&self, who: &PublicKey, id: ServiceId, grant: &[u8]) -> Result<Pass, Reason> {
        if id == name::service(files::SERVICE) {
            let is_offered = self.transfers.is_offered_to(who);
            return is_offered.then_some(Pass::KNOWN).ok_or(Reason::NotAllowed);
        }
        let (topic, access) = self.services.access(id).ok_or(Reason::NotAllowed)?;
        if *who == self.own || access.listed.contains(who) {
            return Ok(Pass::KNOWN);
        }
        let grant = self.services.check_grant(grant, topic, who, self.time);
        match grant.and_then(|grant| self.by_grant(grant)) {
            Err(_) if access.public => Ok(Pass::STRANGER),
            result => result,
        }
    }

    /// Spec TOP-6.
    fn at_topic(&self, who: &PublicKey, topic: Topic, grant: &[u8]) -> Result<Pass, Reason> {
        let Some(owner) = topic.owner.filter(|owner| owner != who) else {
            let has_none = grant.is_empty();
            return has_none.then_some(Pass::STRANGER).ok_or(Reason::NotAllowed);
        };
        let grant = Grant::parse(grant).ok_or(Reason::NotAllowed)?;
        let terms = grant.last().terms;
        let is_for_this = grant.issuer() == owner
            && grant.scope() != Some(Scope::Service)
            && terms.holder == *who
            && terms.service == topic.service
            && terms.rights & PUBLISH != 0;
        if !is_for_this {
            return Err(Reason::NotAllowed);
        }
        if self.services.is_shut(&grant) {
            return Err(Reason::Revoked);
        }
        self.by_grant(grant)
    }

    fn by_grant(&self, grant: Grant) -> Result<Pass, Reason> {
        match self.lapse(&grant) {
            Some(reason) => Err(reason),
            None => Ok(Pass::granted(grant)),
        }
    }
}
