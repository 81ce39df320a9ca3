//! The application's requests about groups. Its answers to an invitation are in [`invitations`](super::invitations).

use alloc::vec::Vec;

use super::Groups;
use super::replies::no_such_post;
use crate::api::{GroupState, RequestError, RequestId, reply, request, wrong_name};
use crate::context::Context;
use crate::files::Transfers;
use crate::wire::group::BYTES;
use crate::wire::roster::{Charter, MAX_NAME_LEN, ShortId};

/// A charter is an ADD of its owner with this stay. Spec GRP-3.
const OWNER_STAY: u32 = 1;

impl Groups {
    pub(crate) fn create(
        &mut self,
        cx: &mut dyn Context,
        request: request::CreateGroup,
    ) -> Result<reply::Group, RequestError> {
        let owner = cx.address();
        let charter = Charter {
            owner,
            nonce: self.rng.array(),
            class: cx.device_class(),
            name: request.name,
        };
        // Reading it back applies the very rules by which other nodes judge it.
        if Charter::parse(&charter.to_bytes()).is_none() {
            let why = wrong_name(&charter.name, MAX_NAME_LEN);
            return Err(RequestError::input(why));
        }
        self.table.enter(cx, charter, OWNER_STAY, owner)
    }

    /// The groups, and then the invitations.
    pub(crate) fn list(&mut self, cx: &mut dyn Context) -> Vec<reply::Group> {
        self.invitations.drop_expired(cx);
        let ids: Vec<ShortId> = self.table.all.keys().copied().collect();
        let mut list = Vec::new();
        for id in &ids {
            if let Some(group) = self.table.open(cx, id) {
                list.push(group.describe(cx));
            }
        }
        for invitation in self.invitations.iter() {
            let invited = invitation.describe();
            // It takes the place of any earlier line about its group, except that of a membership.
            list.retain(|known| known.group != invited.group || known.state == GroupState::Member);
            list.push(invited);
        }
        list
    }

    pub(crate) fn members(
        &mut self,
        cx: &mut dyn Context,
        request: &request::Members,
    ) -> Result<Vec<reply::Member>, RequestError> {
        let group = self.table.open_named(cx, &request.group)?;
        Ok(group.list_members())
    }

    pub(crate) fn invite_member(
        &mut self,
        cx: &mut dyn Context,
        request: &request::InviteMember,
    ) -> Result<(), RequestError> {
        let group = self.table.open_named(cx, &request.group)?;
        group.invite(cx, request.address.0)
    }

    pub(crate) fn remove_member(
        &mut self,
        cx: &mut dyn Context,
        request: &request::RemoveMember,
    ) -> Result<(), RequestError> {
        let group = self.table.open_named(cx, &request.group)?;
        group.remove_member(cx, request.address.0)
    }

    pub(crate) fn set_admin(
        &mut self,
        cx: &mut dyn Context,
        request: &request::SetAdmin,
    ) -> Result<(), RequestError> {
        let group = self.table.open_named(cx, &request.group)?;
        group.set_admin(cx, request)
    }

    /// Unless it is forced to, a node does not leave while a member may lack one of its posts.
    pub(crate) fn leave(
        &mut self,
        cx: &mut dyn Context,
        request: &request::LeaveGroup,
    ) -> Result<(), RequestError> {
        let group = self.table.open_named(cx, &request.group)?;
        let unproven = group.posts.count_unproven(&group.current);
        if unproven > 0 && !request.force {
            return Err(RequestError::UnprovenPosts(unproven as u32));
        }
        group.provide_successor(cx, request.force)?;
        group.leave(cx)
    }

    pub(crate) fn post(
        &mut self,
        cx: &mut dyn Context,
        request: &request::Post,
    ) -> Result<reply::Post, RequestError> {
        let group = self.table.open_named(cx, &request.group)?;
        let id = group.write_post(cx, BYTES, &request.hex.0)?;
        group.posts.describe(&id).ok_or_else(no_such_post)
    }

    /// Returns `None` if the request waits for a post, and is answered later.
    pub(crate) fn posts(
        &mut self,
        cx: &mut dyn Context,
        id: RequestId,
        request: &request::Posts,
    ) -> Result<Option<Vec<reply::Post>>, RequestError> {
        let group = self.table.open_named(cx, &request.group)?;
        let handled = request.handled.unwrap_or(request.after);
        group.posts.confirm(cx, &group.id, handled);
        let page = group.posts.page(request.after);
        if page.is_empty() && request.wait {
            group.readers.add(id, request.after)?;
            return Ok(None);
        }
        Ok(Some(page))
    }

    pub(crate) fn proofs(
        &mut self,
        cx: &mut dyn Context,
        request: &request::Proofs,
    ) -> Result<Vec<reply::Proof>, RequestError> {
        let group = self.table.open_named(cx, &request.group)?;
        let held = group.posts.named(&request.post)?;
        let (id, proofs) = (held.id(), held.proofs(cx)?);
        group.posts.settle_outcome(cx, &group.id, &id);
        Ok(proofs)
    }

    /// The reply comes once the file is hashed and posted.
    pub(crate) fn post_file(
        &mut self,
        cx: &mut dyn Context,
        transfers: &mut Transfers,
        id: RequestId,
        request: &request::PostFile,
    ) -> Result<(), RequestError> {
        let group = self.table.open_named(cx, &request.group)?;
        self.files.begin_posting(cx, transfers, group, id, request)
    }

    /// The reply comes once the file is here, or no member has offered it.
    pub(crate) fn fetch_file(
        &mut self,
        cx: &mut dyn Context,
        transfers: &Transfers,
        id: RequestId,
        request: &request::FetchFile,
    ) -> Result<(), RequestError> {
        let group = self.table.open_named(cx, &request.group)?;
        self.files
            .begin_fetch(cx.now(), &mut self.rng, transfers, group, id, request)
    }
}
