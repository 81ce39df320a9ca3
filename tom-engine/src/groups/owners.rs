//! Who owns a group, and how it passes to another member. Spec: groups, "Handing over".

use tom_core::identity::PublicKey;

use super::group::Group;
use crate::api::{Code, RequestError};
use crate::context::Context;
use crate::wire::roster::{Change, FOUNDERS_LOG};

impl Group {
    pub(super) const fn founder(&self) -> PublicKey {
        self.roster.charter.owner
    }

    /// The place of the log that says who the owner is. Spec GRP-22.
    fn owners_log(&self) -> usize {
        let logs = &self.roster.logs;
        let precedence = |place: usize| (logs[place].generation, logs[place].root);
        let mut latest = FOUNDERS_LOG;
        for (place, log) in logs.iter().enumerate() {
            let is_in_force = !log.is_closed && self.is_member(&log.signer);
            if is_in_force && precedence(place) > precedence(latest) {
                latest = place;
            }
        }
        latest
    }

    pub(super) fn owner(&self) -> PublicKey {
        self.roster.logs[self.owners_log()].signer
    }

    /// Whether this node may begin and end logs.
    pub(super) fn check_owner(&self, own: &PublicKey) -> Result<(), RequestError> {
        if *own != self.owner() {
            return Err(RequestError::coded(
                Code::NotPermitted,
                "only the owner names admins, removes them and hands the group over",
            ));
        }
        Ok(())
    }

    /// Spec GRP-22.
    pub(super) fn hand_over(
        &mut self,
        cx: &mut dyn Context,
        heir: PublicKey,
    ) -> Result<(), RequestError> {
        if !self.is_member(&heir) {
            return Err(RequestError::input("only a member can be the owner"));
        }
        self.sign(cx, Change::Open(heir))?;
        // One is enough if the last entry has made it an admin.
        if self.owner() != heir {
            self.sign(cx, Change::Open(heir))?;
        }
        // It gets the entries as stored messages, since this node may be gone before it is online.
        self.duties.concerned.push(heir);
        Ok(())
    }

    /// The earliest other admin, or else the earliest other member.
    fn next_in_line(&self, own: &PublicKey) -> Option<PublicKey> {
        let mut earliest_member = None;
        for entry in &self.roster.entries {
            let (Change::Add { key, .. } | Change::Open(key)) = entry.change else {
                continue;
            };
            let Some(member) = self.current.get(&key).filter(|_| key != *own) else {
                continue;
            };
            if member.is_admin && entry.change == Change::Open(key) {
                return Some(key);
            }
            earliest_member = earliest_member.or(Some(key));
        }
        earliest_member
    }

    /// Sees to it that somebody can invite and remove once this node has left. Spec GRP-24.
    pub(super) fn provide_successor(
        &mut self,
        cx: &mut dyn Context,
        is_forced: bool,
    ) -> Result<(), RequestError> {
        let own = cx.address();
        if self.own_log(&own).is_none() {
            return Ok(());
        }
        let Some(heir) = self.next_in_line(&own) else {
            // Nobody stays, or only the founder.
            return Ok(());
        };
        if own == self.owner() && self.hand_over(cx, heir).is_ok() {
            return Ok(());
        }
        let mut others = self.current.keys_by_rank().filter(|key| *key != own);
        if is_forced || others.any(|key| self.log_of(&key).is_some()) {
            return Ok(());
        }
        Err(RequestError::coded(
            Code::NeedsForce,
            "nobody who stays could invite or remove; hand the group over if you own it, or leave by force",
        ))
    }
}
