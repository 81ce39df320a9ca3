//! What the retirement of a key means to each room. Spec: retirement.
//!
//! A retired key is blocked for good, and the messenger refuses to send to it. This file ends what has begun.

use alloc::{format, vec::Vec};

use tom_core::identity::PublicKey;
use tom_core::time::{Span, UnixTime};

use super::Rooms;
use crate::api::{Address, Code, Event, Request, RequestError, reply, request};
use crate::contacts::MAX_RETIRED;
use crate::context::Context;
use crate::directory::Name;
use crate::guard::Guard;
use crate::sorted::SortedSet;
use crate::store_key::{Kind, StoreKey};
use crate::wire::retirement::Statement;

/// A day, and the most that clocks differ by.
const MAIL_LIFE: Span = Span::from_secs(25 * 3_600);

impl Rooms {
    /// Whether a message is a statement that this node may keep. Spec RET-3.
    pub(super) fn takes_retirement(&self, guard: &Guard<'_>, bytes: &[u8]) -> bool {
        let Some(key) = Statement::claimed_key(bytes) else {
            return false;
        };
        let retired = guard.contacts.retired.len();
        let has_room = if guard.contacts.retired.contains_key(&key) {
            true
        } else if key == guard.own || guard.contacts.knows(&key) || self.has_chosen(&key) {
            retired < MAX_RETIRED
        } else {
            // Others can name any number of such keys.
            retired < MAX_RETIRED / 2 && self.has_heard_of(&key)
        };
        has_room && Statement::parse(bytes).is_some()
    }

    /// Whether the user has named a key in a block, a list, a grant, or the name of a service or a topic.
    fn has_chosen(&self, key: &PublicKey) -> bool {
        self.ports.names(key)
            || self.services.names(key)
            || self.topics.owners().any(|it| it == *key)
    }

    /// Spec RET-4.
    pub(super) fn on_retirement(&mut self, cx: &mut dyn Context, statement: Statement) {
        let key = statement.key();
        if cx.contacts().retired.contains_key(&key) {
            return;
        }
        // It is stored among the blocks, but under another key than a block of that address, which `unblock` removes.
        let record = statement.to_bytes();
        cx.store(Kind::Blocked.key(&record), record);
        cx.note_retired(statement);
        cx.emit(Event::Retired {
            address: key.into(),
        });
        if key != cx.address() {
            self.ports.note_blocked(key);
            self.shut_out_retired(cx);
            let admins = self.reachable(cx, self.groups.admins_beside(&key), &key);
            let revoking = &mut self.services.revoking;
            let _they_may_hear_from_others = revoking.add_retirement(cx, statement, &admins, false);
        }
    }

    /// It runs after a restart too, since a crash may have come in between. Spec RET-5, RET-6.
    pub(super) fn shut_out_retired(&mut self, cx: &mut dyn Context) {
        cx.recall_from_retired();
        let contacts = cx.contacts();
        self.streams.drop_peers(&|peer| contacts.is_retired(peer));
        self.services.revoke_from_retired(cx);
        self.transfers.on_retired();
        self.groups.on_retired(cx);
        cx.wake();
    }

    /// Those of `peers` who can be told of a key's retirement.
    fn reachable(
        &self,
        cx: &dyn Context,
        peers: impl IntoIterator<Item = PublicKey>,
        key: &PublicKey,
    ) -> SortedSet<PublicKey> {
        let is_other = |peer: &PublicKey| peer != key && *peer != cx.address();
        let others = peers.into_iter().filter(is_other);
        others.filter(|peer| !self.ports.is_blocked(peer)).collect()
    }

    /// Everybody who may trust this node's key.
    fn acquaintances(&self, cx: &dyn Context) -> SortedSet<PublicKey> {
        let mut all: Vec<PublicKey> = cx.contacts().known().copied().collect();
        all.extend(self.groups.fellow_members());
        all.extend(self.services.holders());
        self.reachable(cx, all, &cx.address())
    }

    pub(crate) fn sign_retirement(&self, cx: &dyn Context) -> reply::Retirement {
        let everybody = self.acquaintances(cx);
        reply::Retirement {
            address: cx.address().into(),
            statement: Statement::sign(cx.keys()).to_text(),
            untold: everybody.iter().copied().map(Into::into).collect(),
            declining: Vec::new(),
            outdated: Vec::new(),
            recalling_at: 0,
            given_up: None,
        }
    }

    pub(crate) fn retire(
        &mut self,
        cx: &mut dyn Context,
        request: &request::Retire,
    ) -> Result<reply::Retirement, RequestError> {
        let statement = Statement::find(&request.statement).ok_or_else(|| {
            RequestError::input("that is no statement of retirement, or it is damaged or cut off")
        })?;
        let key = statement.key();
        let retired = &cx.contacts().retired;
        let is_new = !retired.contains_key(&key);
        if is_new && retired.len() >= MAX_RETIRED {
            return Err(RequestError::coded(
                Code::Limit,
                format!("{MAX_RETIRED} keys are retired here; block this one instead"),
            ));
        }
        self.on_retirement(cx, statement);
        let mut peers: Vec<PublicKey> = request.tell.iter().map(|peer| peer.0).collect();
        if request.stop_telling {
            self.services.revoking.stop_telling(cx, &key);
        } else if is_new && key == cx.address() && peers.is_empty() {
            // Only once: whoever has heard proves nothing more to this key.
            peers.extend(self.acquaintances(cx).iter());
        }
        let peers = self.reachable(cx, peers, &key);
        (self.services.revoking).add_retirement(cx, statement, &peers, true)?;
        Ok(self.describe_retirement(cx, &statement))
    }

    pub(crate) fn list_retirements(&self, cx: &mut dyn Context) -> Vec<reply::Retirement> {
        let all: Vec<Statement> = cx.contacts().retired.values().copied().collect();
        all.iter()
            .map(|it| self.describe_retirement(cx, it))
            .collect()
    }

    fn describe_retirement(
        &self,
        cx: &mut dyn Context,
        statement: &Statement,
    ) -> reply::Retirement {
        let (key, revoking) = (statement.key(), &self.services.revoking);
        let has_unknown_holder = key != cx.address() && self.may_have_forgotten_mail(cx);
        let untold_who = |is_chosen: &dyn Fn(&PublicKey) -> bool| {
            let chosen = revoking.untold(&key).filter(|peer| is_chosen(peer));
            chosen.copied().map(Into::into).collect()
        };
        reply::Retirement {
            address: key.into(),
            statement: statement.to_text(),
            untold: untold_who(&|_| true),
            declining: untold_who(&|peer| revoking.probes.declines(peer)),
            outdated: Vec::new(),
            recalling_at: (cx.unconfirmed_holders_for(&key)).max(has_unknown_holder.into()),
            given_up: None,
        }
    }

    /// Whether holders may have mail that this node has no record of, and so cannot recall. Spec RET-5.
    fn may_have_forgotten_mail(&self, cx: &mut dyn Context) -> bool {
        let earliest = UnixTime::from_secs(cx.time().as_secs().saturating_sub(MAIL_LIFE.as_secs()));
        let stores_mail = cx.outputs().is_stored(StoreKey::TIME_AS_SESSION);
        cx.uptime() < MAIL_LIFE
            && (!stores_mail || self.services.may_have_lost_records_since(earliest))
    }
}

/// The keys that a request would reach, trust or give a right. A message is refused on its way. Spec RET-5.
#[expect(clippy::wildcard_enum_match_arm, reason = "the others rely on nobody")]
pub(crate) fn relied_on(request: &Request) -> impl Iterator<Item = PublicKey> {
    use core::slice::from_ref;
    let (addresses, name): (&[Address], _) = match request {
        Request::Unblock(it) => (from_ref(&it.address), None),
        Request::Anchor(it) => (it.of.as_slice(), None),
        Request::SafetyNumber(it) => (from_ref(&it.address), None),
        Request::SetVerified(it) if it.verified => (from_ref(&it.address), None),
        Request::Grant(it) => (from_ref(&it.holder), None),
        Request::SendFile(it) => (from_ref(&it.to), None),
        Request::InviteMember(it) => (from_ref(&it.address), None),
        Request::SetAdmin(it) if it.admin => (from_ref(&it.address), None),
        Request::Connect(it) => (&it.to, Some(&it.service)),
        Request::Call(it) => (&it.to, Some(&it.service)),
        Request::Find(it) => (&[], Some(&it.service)),
        Request::Subscribe(it) => (&[], Some(&it.name)),
        _ => (&[], None),
    };
    let owner = name.and_then(|name| Name::parse(name).ok()?.owner);
    addresses.iter().map(|address| address.0).chain(owner)
}
