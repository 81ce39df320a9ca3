//! What a typed line does.

use std::path::Path;

use anyhow::{Context, bail, ensure};
use tom::MessageState;
use tom::api::{GroupState, Hex, TransferState, request};

use super::model::{Model, ShownInvite};
use super::paths;
use crate::conversations::conversation::{Attachment, Entry, Progress, is_person};
use crate::conversations::groups::named;
use crate::messages::transfer;
use crate::shared::control::Call;
use crate::shared::meet;
use crate::shared::output::{say, text};
use crate::shared::people::who;

/// The files of groups that are being hashed or fetched.
const MAX_JOBS: usize = 8;
const MEET_HINT: &str = "between two homes, both type /meet. That uses the BitTorrent DHT, where contacts and \
                         invited people can look up your IP address";

impl Model<'_> {
    /// Returns a notice, which may be empty.
    pub(super) async fn carry_out(&mut self, line: &str) -> anyhow::Result<String> {
        let command = match line.strip_prefix('/') {
            Some(command) if !line.trim_end().contains('\n') || command.starts_with("retire ") => {
                command.trim_end()
            }
            _ => return self.send(line).await,
        };
        if command.starts_with('/') {
            return self.send(command).await;
        }
        let (name, rest) = command.split_once(' ').unwrap_or((command, ""));
        match (name, rest.trim()) {
            ("quit", "") => self.has_ended = true,
            ("help", "") => self.open(String::new()),
            ("open", name) if !name.is_empty() => return self.open_named(name).await,
            ("search", words) if !words.is_empty() => {
                self.open(self.view.open.clone());
                self.view.search = Some(words.to_lowercase());
            }
            ("name", name) if !name.is_empty() => return self.give_name(name).await,
            ("read", "") => self.history.mark_all_read(&self.view.open),
            ("block", "") => {
                let address = self.person()?;
                let mut node = self.host.talk().await?;
                let (_, about_invites) =
                    crate::shared::open_invites::block(&mut node, address).await?;
                self.history.forget(&self.view.open);
                self.blocked.insert(self.view.open.clone());
                self.open(String::new());
                return Ok(match about_invites {
                    Some(text) => format!("blocked; {text}"),
                    None => "blocked; `tom unblock` undoes that".into(),
                });
            }
            ("retire", text) if !text.is_empty() => {
                let retired = self.ask(request::Retire::new(text.into())).await?;
                self.open(retired.address.to_string());
            }
            ("invite", "") => self.make_invite().await?,
            ("invite", who) => return self.invite_member(who).await,
            ("meet", "") => {
                meet::turn_on(self.common, &mut self.host.talk().await?).await?;
                return Ok(
                    "meeting through the DHT; if you gave out an invite, make a new one".into(),
                );
            }
            ("group", name) if !name.is_empty() => return self.create_group(name).await,
            ("recall", "") => return self.recall().await,
            ("file", text) if !text.is_empty() => {
                for path in paths::meant(text) {
                    self.offer(&path).await?;
                }
            }
            ("accept", folder) => self.accept(folder).await?,
            ("decline", "") => self.decline().await?,
            ("history", "on") => self.history.switch_on()?,
            ("history", "off") => self.history.switch_off()?,
            _ => bail!("no such command; F1 lists them, and // sends a line that begins with /"),
        }
        Ok(String::new())
    }

    /// A person comes first, since anybody can invite to a group of any name. `#NAME` means only a group.
    async fn open_named(&mut self, name: &str) -> anyhow::Result<String> {
        let who = match who::find(self.common, name).await {
            Ok(who) => who,
            Err(error) => {
                let name = name.strip_prefix('#').unwrap_or(name);
                let mut groups = named::meant(&self.groups, name);
                groups.sort_by_key(|group| group.state != GroupState::Member);
                let group = groups.first().ok_or(error)?.group.to_string();
                self.open(group);
                return Ok(String::new());
            }
        };
        let mut notice = String::new();
        if let Some(invite) = who.invite {
            if invite.peer.ticket().is_some() && self.lacks_meet_for(&invite) {
                notice = MEET_HINT.into();
            }
            self.ask(request::Join::new(invite.to_string())).await?;
            crate::shared::people::invited::store_names(&self.common.dir()?, &[invite]);
        }
        self.open(who.address.to_string());
        Ok(notice)
    }

    fn lacks_meet_for(&self, invite: &tom::Invite) -> bool {
        meet::IS_BUILT && self.status.rendezvous.is_none() && meet::is_needed_for(invite)
    }

    async fn make_invite(&mut self) -> anyhow::Result<()> {
        let mut made = self.ask(request::Invite::new()).await?.typed;
        let invite: tom::Invite = made.invite.parse()?;
        if invite.peer.ticket().is_none() && self.lacks_meet_for(&invite) {
            made.warnings.push(MEET_HINT.into());
        }
        crate::shared::people::invitees::Invitees::expect(&self.common.dir()?);
        self.view.invite = Some(ShownInvite {
            link: made.invite,
            warnings: made.warnings,
            joined_at: None,
        });
        Ok(())
    }

    async fn create_group(&mut self, name: &str) -> anyhow::Result<String> {
        let group = self
            .ask(request::CreateGroup::new(name.into()))
            .await?
            .typed;
        self.open(group.group.to_string());
        self.groups.push(group);
        Ok("/invite WHO brings somebody in".into())
    }

    async fn invite_member(&mut self, who: &str) -> anyhow::Result<String> {
        let group = self.open_group();
        let group =
            group.context("first choose a group, with Tab, or make one with /group NAME")?;
        let who = who::entitled(self.common, who, "to join the group")?;
        if let Some(invite) = &who.invite {
            self.ask(request::Join::new(invite.to_string())).await?;
        }
        self.ask(request::InviteMember::new(group, who.address.into()))
            .await?;
        Ok(format!(
            "invited {}; they have a day to answer",
            who.in_full()
        ))
    }

    /// Takes back the selected message, or else the last one that has no proof.
    async fn recall(&mut self) -> anyhow::Result<String> {
        let is_meant = |entry: &&Entry| {
            let is_chosen = self.view.selected.as_ref().is_none_or(|key| entry.is(key));
            is_chosen && entry.state.is_under_way()
        };
        let key = self.shown().into_iter().rfind(is_meant).map(Entry::key);
        let key = key.context("only a message of yours that has no proof yet can be recalled")?;
        self.ask(request::Recall::new(say::parse(&key.id)?)).await?;
        self.history.change(&key, |entry| {
            entry.recalled = true;
            entry.advance(Progress::reached(MessageState::Expired));
        });
        Ok("recalled; it may have arrived all the same".into())
    }

    /// A stranger may suggest the name of a friend.
    async fn give_name(&mut self, name: &str) -> anyhow::Result<String> {
        let address = self.person()?;
        let mut names = who::names(&self.common.dir()?)?;
        let owner = names.get(name).filter(|owner| *owner != address);
        ensure!(
            owner.is_none() && names.mistaken_for(name, &address).is_none(),
            "somebody else has that name, or one like it; choose another, or use `tom name`"
        );
        names.set(name, address)?;
        self.people.reread_petnames()?;
        self.prepare().await;
        Ok(String::new())
    }

    /// Fetches the key of the person whose chat is open.
    pub(super) async fn prepare(&self) {
        if let Ok(address) = self.person() {
            crate::shared::encryption::prepare(self.common, address).await;
        }
    }

    fn person(&self) -> anyhow::Result<tom::Address> {
        let address = self.view.open.parse().ok();
        address.context("first choose a person, with Tab or /open")
    }

    fn open_group(&self) -> Option<Hex> {
        let open = &self.view.open;
        say::parse(open).ok().filter(|_| !open.is_empty())
    }

    async fn send(&mut self, line: &str) -> anyhow::Result<String> {
        ensure!(self.view.search.is_none(), "first end the search, with Esc");
        // The node would keep the line, and a second try would send it twice.
        ensure!(
            !self.status.store_fails(),
            "not sent: the node cannot write to its disk, which may be full"
        );
        let hex = Hex(line.into());
        if let Some(group) = self.open_group() {
            self.ask(request::Post::new(group, hex)).await?;
        } else {
            let submit = request::Submit::new(self.person()?.into(), hex).trace(true);
            let accepted = self.ask(submit).await?;
            let id = accepted.id.to_string();
            self.history
                .add(Entry::sent(&self.view.open, &id, line.into()));
        }
        self.open(self.view.open.clone());
        Ok(String::new())
    }

    async fn offer(&mut self, path: &Path) -> anyhow::Result<()> {
        let path = transfer::whole(path)?;
        if let Some(group) = self.open_group() {
            let post = request::PostFile::new(group, path);
            return self.begin(post, |_| String::new()).await;
        }
        let request = request::SendFile::new(self.person()?.into(), path);
        let transfer = self.ask(request).await?;
        let mut entry = Entry::new(&self.view.open, "", &transfer.id.to_string());
        entry.text = transfer.typed.name;
        entry.file = transfer.json;
        self.history.add(entry);
        Ok(())
    }

    /// Starts a request that answers only when it is done. `notice` makes the line that reports its reply.
    async fn begin<R: Call + 'static>(
        &mut self,
        request: R,
        notice: fn(R::Reply) -> String,
    ) -> anyhow::Result<()> {
        ensure!(self.jobs.len() < MAX_JOBS, "first let other files finish");
        let mut node = self.host.talk().await?;
        self.jobs.push(Box::pin(
            async move { node.call(request).await.map(notice) },
        ));
        Ok(())
    }

    fn invitation(&self) -> Option<Hex> {
        let group = self.group(&self.view.open)?;
        (group.state == GroupState::Invited).then(|| group.group.clone())
    }

    /// The selected file, or else the last one. It has to be one that `fits`, and that is neither done nor cancelled.
    fn file(&self, fits: impl Fn(&Entry) -> bool) -> anyhow::Result<(Hex, Attachment)> {
        for entry in self.shown().into_iter().rev() {
            let is_meant = self.view.selected.as_ref().is_none_or(|key| entry.is(key));
            if is_meant
                && entry.chat == self.view.open
                && fits(entry)
                && let Some(file) = entry.attachment()
                && !matches!(
                    file.state,
                    Some(TransferState::Done | TransferState::Cancelled)
                )
            {
                return Ok((say::parse(&entry.id)?, file));
            }
        }
        bail!("there is no such file or invitation here")
    }

    async fn accept(&mut self, folder: &str) -> anyhow::Result<()> {
        if let Some(group) = self.invitation() {
            return self
                .ask(request::AcceptInvitation::new(group))
                .await
                .map(drop);
        }
        let (id, file) = self.file(|entry| !entry.is_own())?;
        ensure!(
            self.view.selected.is_some() || !text::is_hidden(&file.name),
            "that file is hidden, and programs may run it unasked; if you expect it, select it with ↑"
        );
        let folder = match folder {
            "" => transfer::begun_in(file.path.as_deref(), file.done).unwrap_or("."),
            folder => folder,
        };
        let [into] = &paths::meant(folder)[..] else {
            bail!("name only one folder");
        };
        let into = transfer::whole(into)?;
        let Some(group) = self.open_group() else {
            let get = request::GetFile::new(id, into).rename(true);
            return self.ask(get).await.map(drop);
        };
        let fetch = request::FetchFile::new(group, id, into).rename(true);
        self.begin(fetch, |fetched| {
            fetched
                .path
                .map(|path| format!("saved as {path}"))
                .unwrap_or_default()
        })
        .await
    }

    async fn decline(&mut self) -> anyhow::Result<()> {
        if let Some(group) = self.invitation() {
            self.ask(request::DeclineInvitation::new(group)).await?;
            self.open(String::new());
            return Ok(());
        }
        let (id, _) = self.file(|entry| is_person(&entry.chat))?;
        self.ask(request::CancelTransfer::new(id)).await.map(drop)
    }
}
