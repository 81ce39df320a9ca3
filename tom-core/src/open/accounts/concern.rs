//! How accounts plug into the node.

use super::record::KEY;
use super::{HOUR, Store, Tables};
use crate::api::{Record, RecordKey, RecordKind, Role};
use crate::concern::{Concern, Inputs, Lend};
use crate::context::{BAD, Context, Step};
use crate::egress::{AccountsJob, Encoded, LinkRef, LocalJob, Queue};
use crate::entropy::Drbg;
use crate::error::Refusal;
use crate::timer::{Deadlines, Timer};
use crate::wire::open::{RoleFrame, RoleFrameType};

impl Concern for Tables<'_> {
    type Job = AccountsJob;

    fn encode(
        &mut self,
        cx: &mut Context<'_>,
        at: LinkRef,
        _: AccountsJob,
        space: &mut [u8],
    ) -> Encoded {
        cx.out.link(at).map_or(Encoded::Gone, |link| {
            RoleFrame::Vitals(self.vitals_for(link))
                .emit(space)
                .map_or(Encoded::NoRoom, Encoded::Done)
        })
    }

    #[inline]
    fn deadlines(&mut self, next: &mut Deadlines) {
        next.add(
            Timer::Accounts,
            Some(
                self.state
                    .roles
                    .due
                    .map_or(self.state.step, |due| due.min(self.state.step)),
            ),
        );
    }

    fn streams(&mut self, visit: &mut impl FnMut(&mut Drbg)) {
        visit(&mut self.state.rng);
    }

    fn on_link_down(&mut self, cx: &mut Context<'_>, at: LinkRef) {
        if let Some(account) = cx.out.link(at).and_then(|link| self.node_mut(link.handle)) {
            account.linked = false;
        }
    }

    fn on_neighbours(&mut self, cx: &mut Context<'_>) {
        let mut next = cx.out.links.oldest();
        while let Some(idx) = next {
            next = cx.out.links.after(idx);
            let Some(link) = cx.out.links.get_mut(idx) else {
                continue;
            };
            if core::mem::replace(&mut link.open.has_account, link.open.active) || !link.open.active
            {
                continue;
            }
            self.open_account(link.handle);
            let at = LinkRef { idx, id: link.id };
            if link.open.has_roles {
                cx.out.push(at, Queue::Control, AccountsJob);
            }
            self.acted_as(cx, Role::Client);
        }
    }

    fn write_record(&mut self, key: RecordKey, buf: &mut [u8]) -> Option<(u32, usize)> {
        Some((
            self.state.stored.0,
            (key == KEY).then(|| self.write(buf))?.ok()?,
        ))
    }
}

impl<'a, H: Lend<'a, Store>> Inputs<H> for Store {
    fn frame(host: &mut H, at: LinkRef, ftype: u8, body: &[u8]) -> Option<Step> {
        let (store, cx) = host.lend();
        let mut accounts = store
            .filter(|_| ftype == RoleFrameType::Vitals.code())?
            .view();
        let frame = RoleFrame::parse(RoleFrameType::Vitals, body);
        if let Ok(RoleFrame::Vitals(vitals)) = frame
            && let Some(link) = cx.out.link(at).filter(|it| it.open.active)
            && let Some(account) = accounts.node_mut(link.handle)
        {
            account.said = Some(vitals);
        }
        Some(frame.map(|_| None).map_err(Into::into))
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
                .map_or(Some(()), |it| it.view().restore(record, hour))
                .ok_or(BAD)?;
            Ok(None)
        })
    }
}

impl Tables<'_> {
    fn tick(&mut self, cx: &mut Context<'_>) {
        if self.state.roles.due.is_some_and(|due| due <= cx.now) {
            self.review_role(cx);
        }
        if cx.now < self.state.step {
            return;
        }
        let hours = 1 + cx.now.since(self.state.step).as_secs() / HOUR.as_secs();
        self.state.step = self.state.step.plus(HOUR.times(hours));
        let worth_storing = !self.nodes.is_empty() && cx.config.keeps_records();
        self.pass_hours(cx, hours);
        self.state.signs.age(hours);
        if let Some(unix) = cx.unix().filter(|_| worth_storing) {
            self.state.stored = (
                self.state.stored.0.saturating_add(1),
                (unix / HOUR.as_secs()) as u32,
            );
            cx.out.push_local(LocalJob::Persist(KEY));
        }
    }
}
