//! How a group is named: by its id, or by a name that no other group of this node has.

use anyhow::bail;
use clap::Args;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tom::api::{Hex, Request, request};

use crate::control::{Conversation, text};
use crate::{Common, WrongInput, say};

#[derive(Debug, Args)]
pub(crate) struct GroupArg {
    /// The group's name or id, from `tom group list`
    group: String,
}

impl GroupArg {
    pub(super) async fn open(&self, common: &Common) -> anyhow::Result<Group> {
        Group::open(common, &self.group).await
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
        let mut node = Conversation::running(common).await?;
        let all = all(&mut node).await?;
        let found = meant(&all, given);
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
