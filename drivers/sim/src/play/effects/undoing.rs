//! Which later requests undo the effect of an earlier one.
#![expect(
    clippy::wildcard_enum_match_arm,
    reason = "the others are not about members"
)]

use tom_engine::api::{Address, Hex, Request};

use super::{Watch, effect_of};
use crate::play::scene::Scene;

/// The group that a request is about, and the member, unless that is the node itself.
pub(super) const fn subject_of(request: &Request) -> Option<(&Hex, Option<Address>)> {
    Some(match request {
        Request::InviteMember(it) => (&it.group, Some(it.address)),
        Request::RemoveMember(it) => (&it.group, Some(it.address)),
        Request::SetAdmin(it) => (&it.group, Some(it.address)),
        Request::AcceptInvitation(it) => (&it.group, None),
        Request::DeclineInvitation(it) => (&it.group, None),
        Request::LeaveGroup(it) => (&it.group, None),
        _ => return None,
    })
}

impl Watch {
    /// Whether a node's request does so if it succeeds.
    pub(super) fn is_undone_by(&self, scene: &Scene<'_>, node: u32, later: &Request) -> bool {
        let effect = effect_of(self.request.name());
        if !effect.is_some_and(|it| it.undone_by.contains(&later.name())) {
            return false;
        }
        match later {
            Request::Subscribe(_) => true,
            Request::SetAnchor(_) | Request::Serve(_) => node == self.node,
            _ => self
                .has_same_member(scene, node, later)
                .unwrap_or([self.node, self.peer].contains(&node)),
        }
    }

    /// `None`: they are not about groups. What an admin has done may be void once it is removed. Spec: groups.
    fn has_same_member(&self, scene: &Scene<'_>, node: u32, later: &Request) -> Option<bool> {
        let (group, member) = subject_of(&self.request)?;
        let (later_group, later_member) = subject_of(later)?;
        let own = scene.address(self.node);
        let later_member = later_member.unwrap_or(scene.address(node));
        let is_out = later_member == own && matches!(later, Request::RemoveMember(_));
        Some(group == later_group && (later_member == member.unwrap_or(own) || is_out))
    }
}
