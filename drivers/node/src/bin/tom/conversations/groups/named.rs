//! How a group is named: by its id, or by its name. Anybody can send an invitation with any name, so one never takes a
//! name away from a group that the user is in.

use anyhow::bail;
use clap::Args;
use serde_json::json;
use tom::api::{GroupState, Hex, reply, request};
use tom::names::Names;

use crate::shared::control::{Answer, Call, Connection};
use crate::shared::output::say;
use crate::shared::people::who;
use crate::shared::{Common, WrongInput};

#[derive(Debug, Args)]
pub(crate) struct GroupArg {
    /// The group's name or id, from `tom group list`
    group: String,
}

impl GroupArg {
    pub(super) async fn open(&self, common: &Common) -> anyhow::Result<Group> {
        Group::open(common, &self.group).await
    }

    pub(super) async fn open_to(&self, purpose: Purpose, common: &Common) -> anyhow::Result<Group> {
        Group::open_to(purpose, common, &self.group).await
    }
}

/// What a command wants with a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    Use,
    Accept,
    Decline,
}

/// How well a group suits a purpose. Among the groups of one name, those that suit best are meant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Fit {
    Best,
    Second,
    Worst,
}

impl Purpose {
    fn fit(self, group: &reply::Group, names: &Names) -> Fit {
        let is_from_friend = group
            .inviter
            .is_some_and(|inviter| names.of(&inviter.0).is_some());
        match (self, group.state) {
            (Self::Use | Self::Accept, GroupState::Member | GroupState::Joining) => Fit::Best,
            (Self::Use, GroupState::Left) => Fit::Second,
            (Self::Accept | Self::Decline, GroupState::Invited) if is_from_friend => Fit::Best,
            (Self::Accept | Self::Decline, GroupState::Invited) => Fit::Second,
            _ => Fit::Worst,
        }
    }
}

/// A group or an invitation, with a connection to the node that has it.
#[derive(Debug)]
pub(crate) struct Group {
    pub(crate) id: Hex,
    /// Its owner chose this.
    pub(crate) name: String,
    pub(crate) node: Connection,
}

impl Group {
    pub(crate) async fn open(common: &Common, given: &str) -> anyhow::Result<Self> {
        Self::open_to(Purpose::Use, common, given).await
    }

    pub(crate) async fn open_to(
        purpose: Purpose,
        common: &Common,
        given: &str,
    ) -> anyhow::Result<Self> {
        let mut node = Connection::running(common).await?;
        let all = node.call(request::Groups::new()).await?;
        let names = who::names(&common.dir()?)?;
        let mut found = meant(&all, given);
        let best = found.iter().map(|group| purpose.fit(group, &names)).min();
        let others: Vec<&reply::Group> = found
            .extract_if(.., |group| Some(purpose.fit(group, &names)) != best)
            .collect();
        let Some(first) = found.first() else {
            let is_near = |group: &&reply::Group| group.name.to_lowercase() == given.to_lowercase();
            let near = all.iter().find(is_near);
            let hint = near.map(|group| format!("; did you mean {}?", say::printable(&group.name)));
            bail!(WrongInput(format!(
                "`{given}` is no name or id in `tom group list`{}",
                hint.unwrap_or_default()
            )));
        };
        if found.iter().any(|other| other.group != first.group) {
            let ids: Vec<String> = found.iter().map(|group| group.group.to_string()).collect();
            bail!(WrongInput(format!(
                "several groups are called `{given}`; give the id of one: {}",
                ids.join(", ")
            )));
        }
        if purpose == Purpose::Use && first.state == GroupState::Invited {
            let text = format!(
                "you are only invited; join with `tom group accept {}`",
                first.group
            );
            say::note(json!({ "group": first.group }), &text);
        }
        let is_passed_over = |other: &&reply::Group| {
            other.state == GroupState::Invited && other.group != first.group
        };
        if purpose != Purpose::Use && others.iter().any(is_passed_over) {
            let text = format!(
                "a stranger's invitation is called `{given}` too; to answer that one, give its id"
            );
            say::note(json!({ "group": first.group }), &text);
        }
        Ok(Self {
            id: first.group.clone(),
            name: say::printable(&first.name),
            node,
        })
    }

    /// Makes the request that `make` gives for the group's id.
    pub(crate) async fn ask<R: Call>(
        &mut self,
        make: impl FnOnce(Hex) -> R,
    ) -> anyhow::Result<Answer<R::Reply>> {
        self.node.call_with_json(make(self.id.clone())).await
    }
}

/// An id comes first, since anybody can name a group after another's id.
pub(crate) fn meant<'a>(all: &'a [reply::Group], given: &str) -> Vec<&'a reply::Group> {
    let with_id: Vec<_> = all
        .iter()
        .filter(|group| group.group.to_string() == given)
        .collect();
    if !with_id.is_empty() {
        return with_id;
    }
    all.iter().filter(|group| group.name == given).collect()
}
