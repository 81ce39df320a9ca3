//! Offering a service, and accepting its callers.

use clap::Args;
use futures_util::{TryStreamExt, stream};
use serde_json::json;
use tokio::sync::Mutex;
use tom::api::{Address, Hex, request};

use super::channel::Channels;
use super::stream::Stream;
use crate::shared::control::{Connection, own_address};
use crate::shared::host::restart;
use crate::shared::output::say;
use crate::shared::people::who;
use crate::shared::system::ending;
use crate::shared::{Common, DONE};

#[derive(Debug, Args)]
pub(crate) struct OfferArgs {
    /// Let everybody in the network use it
    #[arg(long)]
    pub(crate) anybody: bool,
    /// Enter it in the directory, where `tom find` shows it. This lets nobody in
    #[arg(long)]
    pub(super) list: bool,
    /// A tag for its entry in the directory. Can be repeated
    #[arg(long = "tag", value_name = "TAG", requires = "list")]
    tags: Vec<String>,
    /// To list SERVICE@OWNER: the owner's grant with right 31
    #[arg(long, requires = "list")]
    grant: Option<Hex>,
}

/// Somebody whom the node has let in.
#[derive(Debug)]
pub(crate) struct Caller {
    pub(crate) address: String,
    pub(crate) rights: u32,
}

/// A service, which ends with this.
#[derive(Debug)]
pub(crate) struct Offer<'a> {
    common: &'a Common,
    serve: request::Serve,
    channels: Channels<'a>,
    /// The service lasts as long as this connection.
    holder: Mutex<Connection>,
}

impl OfferArgs {
    /// Starts the service, and says so.
    pub(crate) async fn open<'a>(
        &self,
        common: &'a Common,
        name: &str,
        allow: &[Address],
    ) -> anyhow::Result<Offer<'a>> {
        let service = match name.split_once('@') {
            Some((name, owner)) => {
                let owner = who::entitled(common, owner, "to give grants for it")?;
                format!("{name}@{}", owner.address)
            }
            None => name.to_owned(),
        };
        let mut node = Connection::running(common).await?;
        let serve = request::Serve::new(service.clone())
            .allow(allow.to_vec())
            .public(self.anybody)
            .list(self.list)
            .tags(self.tags.clone())
            .grant(self.grant.clone())
            .deferred(true)
            .no_calls(true);
        node.call(serve.clone()).await?;
        let channels = Channels::shared(common).await?;
        let target = format!("{}/{service}", own_address(common).await?);
        let whom = if self.anybody {
            "everybody"
        } else if allow.is_empty() {
            "those with a grant from `tom grant`"
        } else {
            "those you have allowed or given a grant"
        };
        say::never_wait();
        let text = format!("serving {target} to {whom}; end with Ctrl-C");
        common.report(json!({ "serving": service, "target": target }), text);
        Ok(Offer {
            common,
            serve,
            channels,
            holder: Mutex::new(node),
        })
    }
}

impl Offer<'_> {
    /// Handles up to `limit` streams at a time until the command is asked to end. Further ones wait in the node.
    ///
    /// A stream that `handle` neither reads nor writes is refused, and its caller tries the next provider.
    pub(crate) async fn run(
        &self,
        limit: usize,
        handle: impl AsyncFn(&Caller, &mut Stream) -> anyhow::Result<()>,
    ) -> anyhow::Result<u8> {
        let ended = ending::requested(false);
        let callers = stream::try_unfold((), async |()| anyhow::Ok(Some((self.next().await?, ()))));
        let handle = &handle;
        let serving = callers.try_for_each_concurrent(limit, |(caller, mut stream)| async move {
            self.note(&caller, "has connected");
            if let Err(error) = handle(&caller, &mut stream).await {
                self.note(&caller, &format!("is cut off: {error:#}"));
            }
            stream.close(self.common).await;
            Ok(())
        });
        tokio::select! {
            result = serving => result.map(|()| DONE),
            () = ended => Ok(DONE),
        }
    }

    /// The next caller. If the node stops, the service is offered again once it is back.
    async fn next(&self) -> anyhow::Result<(Caller, Stream)> {
        loop {
            let error = match self.accept().await {
                Ok(accepted) => return Ok(accepted),
                Err(error) => error,
            };
            let mut holder = self.holder.lock().await;
            if !restart::has_stopped(self.common, &mut holder).await {
                return Err(error);
            }
            *holder = restart::ask_again(self.common, &self.serve).await?;
            let service = &self.serve.service;
            let text = format!("serving {service} again");
            say::note(json!({ "serving": service }), &text);
        }
    }

    async fn accept(&self) -> anyhow::Result<(Caller, Stream)> {
        let mut node = self.channels.open().await?;
        let accepted = node
            .call(request::Accept::new(self.serve.service.clone()))
            .await?;
        let stream = Stream::new(&self.channels, node, accepted.stream).await?;
        let caller = Caller {
            address: accepted.from.to_string(),
            rights: accepted.rights,
        };
        Ok((caller, stream))
    }

    pub(crate) fn note(&self, caller: &Caller, what: &str) {
        let people = self
            .common
            .dir()
            .and_then(|dir| who::Directory::open(&dir, Vec::new()));
        let name = people.map_or(caller.address.clone(), |people| {
            people.full_name(&caller.address)
        });
        let text = say::printable(&format!("{name} {what}"));
        say::note(json!({ "caller": caller.address }), &text);
    }
}
