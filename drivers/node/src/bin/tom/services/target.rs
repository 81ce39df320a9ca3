//! How a service is named: `WHO/SERVICE` at one provider, or `SERVICE[@OWNER]` through the directory.

use clap::Args;
use serde_json::json;
use tom::api::{Hex, request};

use super::call::request_hex;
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

impl TargetArgs {
    /// The request that connects to the service. It names no provider if the directory is to choose.
    pub(crate) async fn resolve(&self, common: &Common) -> anyhow::Result<request::Connect> {
        // An invite has slashes too, and a service has none.
        let (provider, name) = match self.target.rsplit_once('/') {
            Some((provider, name)) => (Some(provider), name),
            None => (None, &*self.target),
        };
        let service = who::service(common, name).await?;
        let mut to = Vec::new();
        match provider {
            Some(provider) => to.push(reach(common, provider).await?.into()),
            None => note_if_open(&service),
        }
        Ok(request::Connect::new(service)
            .to(to)
            .tags(self.tags.clone())
            .grant(self.grant.clone()))
    }

    /// The same for a call.
    pub(crate) async fn call(
        self,
        common: &Common,
        body: Vec<u8>,
    ) -> anyhow::Result<request::Call> {
        let target = self.resolve(common).await?;
        let call = request::Call::new(target.service, request_hex(body)?);
        Ok(call.to(target.to).tags(target.tags).grant(target.grant))
    }
}

/// Resolves a person, and has the node dial them if they are given with a place.
pub(crate) async fn reach(common: &Common, text: &str) -> anyhow::Result<tom::Address> {
    let who = who::find(common, text).await?;
    let mut node = Connection::running(common).await?;
    who.introduce(&mut node).await?;
    Ok(who.address)
}

pub(crate) fn note_if_open(service: &str) {
    if !service.contains('@') {
        let text = format!(
            "anybody can offer `{service}`; to choose who answers, write WHO/{service} or {service}@OWNER"
        );
        say::note(json!({ "open_name": service }), &text);
    }
}
