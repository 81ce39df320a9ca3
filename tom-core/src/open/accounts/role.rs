//! The role, which names the work that this node was lately given. Spec ACC-15, ACC-16.

use super::Accounts;
use crate::api::{Event, Role};
use crate::context::Context;
use crate::egress::LocalJob;
use crate::time::Instant;

#[derive(Clone, Debug, Default)]
pub(super) struct Roles {
    /// Until when each role holds, by its number.
    until: [Instant; Role::ALL.len()],
    member: bool,
    /// The role that the application was last told.
    told: Option<Role>,
    /// When that may end.
    pub(super) due: Option<Instant>,
}

impl Accounts<'_> {
    pub(crate) fn role(&self) -> Role {
        self.state.roles.told.unwrap_or(Role::Client)
    }

    /// The node has done the work of a role.
    pub(crate) fn acted_as(&mut self, cx: &mut Context<'_>, role: Role) {
        if let Some(until) = self.state.roles.until.get_mut(usize::from(role.code())) {
            *until = cx.now.plus(self.state.epoch);
        }
        if Some(role) > self.state.roles.told {
            self.review_role(cx);
        }
    }

    pub(crate) fn set_member(&mut self, cx: &mut Context<'_>, member: bool) {
        if core::mem::replace(&mut self.state.roles.member, member) != member {
            self.acted_as(cx, Role::Observer);
            self.review_role(cx);
        }
    }

    pub(super) fn review_role(&mut self, cx: &mut Context<'_>) {
        let roles = &mut self.state.roles;
        let mut all = Role::ALL.iter().copied().zip(roles.until).skip(1);
        let held = all.rfind(|(_, until)| cx.now < *until);
        let lasting = if roles.member {
            Role::Observer
        } else {
            Role::Client
        };
        let role = held.map_or(lasting, |(role, _)| role);
        roles.due = held.map(|(_, until)| until);
        if roles.told == Some(role) || cx.out.push_local(LocalJob::Notify(Event::Role { role })) {
            roles.told = Some(role);
        } else {
            roles.due = Some(cx.now);
        }
    }
}
