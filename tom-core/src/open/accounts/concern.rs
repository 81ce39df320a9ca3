//! How accounts plug into the node.

use super::record::KEY;
use super::{Accounts, HOUR, Store};
use crate::api::{Record, RecordKey, RecordKind, Role};
use crate::concern::{Concern, Inputs, Lend, NewCopy};
use crate::context::{BAD, Context, Step};
use crate::egress::{AccountsJob, Encoded, LinkRef};
use crate::entropy::Drbg;
use crate::error::{DropReason, Refusal};
use crate::routing;
use crate::timer::{Deadlines, Timer};
use crate::wire::open::{RoleFrame, RoleFrameType};

/// The tables of the accounts, and those that they borrow.
pub(crate) type Borrowed<'t, 'a> = (
    Accounts<'t>,
    &'t mut Context<'a>,
    &'t mut routing::Router<'a>,
);

/// The node around the accounts.
pub(crate) trait Host<'a>: Lend<'a, Store> {
    fn accounts(&mut self) -> Option<Borrowed<'_, 'a>>;
}

impl Concern for Accounts<'_> {
    #[inline]
    fn deadlines(&mut self, next: &mut Deadlines) {
        let (role, step) = (self.state.roles.due, self.state.step);
        let due = role.map_or(step, |role| role.min(step));
        next.add(Timer::Accounts, Some(due));
        next.add(Timer::Accounts, self.state.review.due);
    }

    fn streams(&mut self, visit: &mut impl FnMut(&mut Drbg)) {
        visit(&mut self.state.rng);
    }

    fn on_link_down(&mut self, cx: &mut Context<'_>, at: LinkRef) {
        if let Some(account) = cx.out.link(at).and_then(|link| self.node_mut(link.handle)) {
            account.linked = false;
        }
    }

    /// Opens an account for each new neighbour, and sends it VITALS. The call does not say who is new.
    fn on_neighbours(&mut self, cx: &mut Context<'_>) {
        let mut next = cx.out.links.oldest();
        while let Some(idx) = next {
            next = cx.out.links.after(idx);
            let Some(link) = cx.out.links.get_mut(idx) else {
                continue;
            };
            if !link.is_active() {
                link.open.accounts.seniority = None;
                continue;
            }
            if link.open.accounts.seniority.is_some() {
                continue;
            }
            self.open_account(link.handle);
            link.open.accounts.seniority = Some(super::Seniority {
                is_past_probation: self.established(link.handle).is_some(),
            });
            let at = LinkRef { idx, id: link.id };
            if link.has_roles() {
                cx.out.push_control(at, AccountsJob);
            }
            self.acted_as(cx, Role::Client);
        }
    }

    fn write_record(&mut self, key: RecordKey, buf: &mut [u8]) -> Option<(u32, usize)> {
        let len = (key == KEY).then(|| self.write(buf))?.ok()?;
        Some((self.state.stored.0, len))
    }
}

impl<'a, H: Host<'a>> Inputs<H> for Store {
    const FRAMES: &'static [u8] = &[RoleFrameType::Vitals.code()];

    fn frame(host: &mut H, at: LinkRef, _: u8, body: &[u8]) -> Step {
        let (mut accounts, cx, _) = host.accounts().ok_or(DropReason::UnknownFrame)?;
        if let RoleFrame::Vitals(vitals) = RoleFrame::parse(RoleFrameType::Vitals, body)?
            && let Some(link) = cx.out.link(at).filter(|link| link.is_active())
            && let Some(account) = accounts.node_mut(link.handle)
        {
            account.said = Some(vitals);
        }
        Ok(None)
    }

    #[inline]
    fn on_datagram(host: &mut H, at: LinkRef) {
        if let (Some(store), cx) = host.lend() {
            store.view().review_muted(cx, at);
        }
    }

    #[inline]
    fn on_copy(host: &mut H, copy: NewCopy) {
        if let Some((mut accounts, cx, routing)) = host.accounts() {
            accounts.charge_copy(cx, routing, copy);
        }
    }

    fn tick(host: &mut H) {
        if let (Some(store), cx) = host.lend()
            && cx.out.has_room()
        {
            store.view().tick(cx);
        }
    }

    fn restored(host: &mut H, record: Record<'_>) -> Option<Step> {
        (record.key.kind == RecordKind::Accounts).then(|| {
            let (store, cx) = host.lend();
            let hour = cx.unix().ok_or(Refusal::NoClock)? / HOUR.as_secs();
            store
                .map_or(Some(()), |store| store.view().restore(record, hour))
                .ok_or(BAD)?;
            Ok(None)
        })
    }
}

impl Accounts<'_> {
    pub(crate) fn encode(
        &mut self,
        cx: &mut Context<'_>,
        at: LinkRef,
        _: AccountsJob,
        space: &mut [u8],
    ) -> Encoded {
        let Some(link) = cx.out.link(at) else {
            return Encoded::Gone;
        };
        let vitals = self.vitals_for(link);
        if let Some(account) = self.node_mut(link.handle) {
            account.told_standing = vitals.standing;
        }
        RoleFrame::Vitals(vitals)
            .emit(space)
            .map_or(Encoded::NoRoom, Encoded::Done)
    }

    fn tick(&mut self, cx: &mut Context<'_>) {
        if self.state.roles.due.is_some_and(|due| due <= cx.now) {
            self.review_role(cx);
        }
        self.review_if_due(cx);
        if cx.now < self.state.step {
            return;
        }
        let hours = 1 + cx.now.since(self.state.step).as_secs() / HOUR.as_secs();
        self.state.step = self.state.step.plus(HOUR.times(hours));
        let worth_storing = !self.nodes.is_empty();
        self.pass_hours(cx, hours);
        self.state.signs.age(hours);
        cx.out.links.for_each_mut(|link| {
            if let Some(seniority) = &mut link.open.accounts.seniority {
                seniority.is_past_probation = self.established(link.handle).is_some();
            }
        });
        if worth_storing {
            self.store(cx);
        }
    }
}
