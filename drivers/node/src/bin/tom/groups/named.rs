//! How a group is named: by its id, or by its name. Anybody can send an invitation with any name, so one never takes a
//! name away from a group that the user is in.

use anyhow::bail;
use clap::Args;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tom::api::{Hex, Request, request};
use tom::names::Names;

use crate::control::{Conversation, text};
use crate::{Common, WrongInput, say, who};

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

impl Purpose {
    /// Among the groups of one name, those of the lowest rank are meant.
    fn rank(self, group: &Value, names: &Names) -> u8 {
        let inviter = text(group, "inviter").parse().ok();
        let is_from_friend = inviter.is_some_and(|inviter| names.of(&inviter).is_some());
        match (self, text(group, "state")) {
            (Self::Use | Self::Accept, "member" | "joining") => 0,
            (Self::Use, "left") => 1,
            (Self::Accept | Self::Decline, "invited") => u8::from(!is_from_friend),
            _ => 2,
        }
    }
}

/// A group or an invitation, with a connection to the node that has it.
#[derive(Debug)]
pub(crate) struct Group {
    pub(crate) id: Hex,
    /// Its owner chose this.
    pub(crate) name: String,
    pub(crate) node: Conversation,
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
        let mut node = Conversation::running(common).await?;
        let all = all(&mut node).await?;
        let names = who::names(&common.dir()?)?;
        let mut found = meant(&all, given);
        let best = found.iter().map(|group| purpose.rank(group, &names)).min();
        let others: Vec<&Value> = found
            .extract_if(.., |group| Some(purpose.rank(group, &names)) != best)
            .collect();
        let Some(first) = found.first() else {
            bail!(WrongInput(format!(
                "`{given}` is no name or id in `tom group list`"
            )));
        };
        if found.iter().any(|other| other["group"] != first["group"]) {
            let ids: Vec<&str> = found.iter().map(|group| text(group, "group")).collect();
            bail!(WrongInput(format!(
                "several groups are called `{given}`; give the id of one: {}",
                ids.join(", ")
            )));
        }
        let is_passed_over =
            |other: &&Value| other["state"] == "invited" && other["group"] != first["group"];
        if purpose != Purpose::Use && others.iter().any(is_passed_over) {
            let text = format!(
                "a stranger's invitation is called `{given}` too; to answer that one, give its id"
            );
            say::note(common.json, json!({ "group": first["group"] }), &text);
        }
        Ok(Self {
            id: say::parse(text(first, "group"))?,
            name: say::printable(text(first, "name")),
            node,
        })
    }

    /// Makes the request that `make` gives for the group's id.
    pub(crate) async fn ask<T: DeserializeOwned, R: Into<Request>>(
        &mut self,
        make: impl FnOnce(Hex) -> R,
    ) -> anyhow::Result<T> {
        let request: Request = make(self.id.clone()).into();
        Ok(serde_json::from_value(self.node.ask(&request).await?)?)
    }
}

pub(crate) async fn all(node: &mut Conversation) -> anyhow::Result<Vec<Value>> {
    let groups = node.call(request::Groups::new()).await?;
    Ok(serde_json::from_value(groups)?)
}

/// An id comes first, since anybody can name a group after another's id.
pub(crate) fn meant<'a>(all: &'a [Value], given: &str) -> Vec<&'a Value> {
    let is_id = all.iter().any(|group| group["group"] == given);
    let field = if is_id { "group" } else { "name" };
    all.iter().filter(|group| group[field] == given).collect()
}
