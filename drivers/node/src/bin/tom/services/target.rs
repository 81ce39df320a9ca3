//! How a service is named: `WHO/SERVICE` at one provider, or `SERVICE[@OWNER]` through the directory.

use clap::Args;
use serde_json::json;
use tom::api::{Address, Hex, request};

use crate::shared::Common;
use crate::shared::control::Connection;
use crate::shared::output::say;
use crate::shared::people::who;

pub(super) const PROVIDER_IS_SILENT: &str =
    "waiting for a provider of the service to answer; they may be offline";

#[derive(Debug, Args)]
pub(crate) struct TargetArgs {
    /// WHO/SERVICE, or SERVICE@OWNER for a provider that OWNER has approved, or SERVICE, which anybody can offer
    pub(crate) target: String,
    /// A grant that `tom grant` has made for you
    #[arg(long)]
    pub(crate) grant: Option<Hex>,
    /// Take only a provider with this tag from the directory. Can be repeated
    #[arg(long = "tag", value_name = "TAG")]
    pub(crate) tags: Vec<String>,
}

/// A service, and where to look for it.
#[derive(Debug)]
pub(crate) struct Target {
    service: String,
    /// Empty if the directory is to choose.
    to: Vec<Address>,
    tags: Vec<String>,
    grant: Option<Hex>,
}

impl TargetArgs {
    pub(crate) async fn resolve(&self, common: &Common) -> anyhow::Result<Target> {
        // An invite has slashes too, and a service has none.
        let (provider, name) = match self.target.rsplit_once('/') {
            Some((provider, name)) => (Some(provider), name),
            None => (None, &*self.target),
        };
        let service = who::service(common, name).await?;
        let mut to = Vec::new();
        match provider {
            Some(provider) => to.push(reach(common, provider).await?.into()),
            None => note_if_open(common, &service),
        }
        Ok(Target {
            service,
            to,
            tags: self.tags.clone(),
            grant: self.grant.clone(),
        })
    }
}

impl Target {
    pub(crate) fn connect(&self) -> request::Connect {
        request::Connect::new(self.service.clone())
            .to(self.to.clone())
            .tags(self.tags.clone())
            .grant(self.grant.clone())
    }

    pub(crate) fn call(self, hex: Hex) -> request::Call {
        request::Call::new(self.service, hex)
            .to(self.to)
            .tags(self.tags)
            .grant(self.grant)
    }
}

/// Resolves a person, and has the node dial them if they are given with a place.
pub(crate) async fn reach(common: &Common, text: &str) -> anyhow::Result<tom::Address> {
    let who = who::find(common, text).await?;
    let mut node = Connection::running(common).await?;
    who.introduce(common.json, &mut node).await?;
    Ok(who.address)
}

pub(crate) fn note_if_open(common: &Common, service: &str) {
    if !service.contains('@') {
        let text = format!(
            "anybody can offer `{service}`; to choose who answers, write WHO/{service} or {service}@OWNER"
        );
        say::note(common.json, json!({ "open_name": service }), &text);
    }
}
