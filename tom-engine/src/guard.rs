//! The one place that decides who is let in, by contacts, ports, blocks and grants. Spec: ports, "Who may".
//!
//! It only reads: the contacts, the ports with the blocked addresses, and the services with their grants. What the
//! rooms above it know comes with the [`Door`].

use tom_core::identity::PublicKey;
use tom_core::time::UnixTime;

use crate::contacts::ContactList;
use crate::context::Context;
use crate::directory::Name;
use crate::ports::Ports;
use crate::services::Services;
use crate::streams::Reason;
use crate::wire::grant::{Grant, PUBLISH, Scope};
use crate::wire::name::ServiceId;
use crate::{HAS_STREAMS, Port};

/// What another node can ask of this one.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Door<'a> {
    /// A session. Whoever has one can also use the directory, and be a peer in a topic.
    Handshake,
    /// A message for an application.
    Message(Port),
    /// The offer of a file. It is expected if this node has asked that member of a group for it.
    Offer { is_expected: bool },
    /// A stream for a file. It is offered if this node has any for that peer.
    Pull { is_offered: bool },
    /// An invitation to a group.
    Invitation,
    /// A post by this author. Its group checks that this is a member.
    Post,
    /// A data channel between two tabs.
    Channel,
    /// A stream or a call.
    Service { id: ServiceId, grant: &'a [u8] },
    /// A publication by this publisher.
    Publication { topic: Name, grant: &'a [u8] },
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
}

impl<'a> Guard<'a> {
    pub(crate) fn new(cx: &'a dyn Context, ports: &'a Ports, services: &'a Services) -> Self {
        Self {
            own: cx.address(),
            time: cx.time(),
            contacts: cx.contacts(),
            ports,
            services,
        }
    }

    /// Spec PRT-12.
    pub(crate) fn ask(&self, who: &PublicKey, door: Door<'_>) -> Result<Pass, Reason> {
        if self.ports.is_blocked(who) {
            return Err(Reason::NotAllowed);
        }
        match door {
            Door::Handshake | Door::Post => Ok(Pass::STRANGER),
            Door::Message(port) => self.at_port(who, port),
            Door::Offer { is_expected: true } => Ok(Pass::STRANGER),
            Door::Offer { .. } | Door::Invitation | Door::Channel => self.at_open_door(who),
            Door::Pull { is_offered: true } => Ok(Pass::KNOWN),
            Door::Pull { is_offered: false } => Err(Reason::NotAllowed),
            // So that the linker drops these from a router's build.
            Door::Service { .. } | Door::Publication { .. } if !HAS_STREAMS => {
                Err(Reason::NotAllowed)
            }
            Door::Service { id, grant } => self.at_service(who, id, grant),
            Door::Publication { topic, grant } => self.at_topic(who, topic, grant),
        }
    }

    pub(crate) fn lets_in(&self, who: &PublicKey, door: Door<'_>) -> bool {
        self.ask(who, door).is_ok()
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
        let (name, access) = self.services.access(id).ok_or(Reason::NotAllowed)?;
        if *who == self.own || access.listed.contains(who) {
            return Ok(Pass::KNOWN);
        }
        let grant = self.services.check_grant(grant, name, who, self.time);
        match grant.and_then(|grant| self.by_grant(grant)) {
            Err(_) if access.public => Ok(Pass::STRANGER),
            result => result,
        }
    }

    /// Spec TOP-6.
    fn at_topic(&self, who: &PublicKey, topic: Name, grant: &[u8]) -> Result<Pass, Reason> {
        if topic.owner.is_none_or(|owner| owner == *who) {
            let has_none = grant.is_empty();
            return has_none.then_some(Pass::STRANGER).ok_or(Reason::NotAllowed);
        }
        let grant = grant_to_publish(who, topic, grant).ok_or(Reason::NotAllowed)?;
        // A publisher's own node is no door: each subscriber judges for itself.
        if *who != self.own && self.services.is_in_doubt(&grant) {
            return Err(Reason::Revoked);
        }
        self.by_grant(grant)
    }

    /// Whether only the doubt about its grant keeps a publisher out. Spec SRV-18.
    pub(crate) fn is_shut_out(&self, who: &PublicKey, topic: Name, grant: &[u8]) -> bool {
        let in_doubt =
            grant_to_publish(who, topic, grant).filter(|it| self.services.is_in_doubt(it));
        !self.ports.is_blocked(who) && in_doubt.is_some_and(|grant| self.by_grant(grant).is_ok())
    }

    fn by_grant(&self, grant: Grant) -> Result<Pass, Reason> {
        self.services
            .check_still_holds(&grant, self.ports, self.time)?;
        Ok(Pass::granted(grant))
    }
}

/// The grant, if it is the owner's for this publisher and topic.
fn grant_to_publish(who: &PublicKey, topic: Name, grant: &[u8]) -> Option<Grant> {
    let grant = Grant::parse(grant)?;
    let terms = grant.last().terms;
    let is_for_this = Some(grant.issuer()) == topic.owner
        && grant.scope() != Some(Scope::Service)
        && terms.holder == *who
        && terms.service == topic.service
        && terms.rights & PUBLISH != 0;
    is_for_this.then_some(grant)
}
