//! What the window knows, and what its user has chosen.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::future::LocalBoxFuture;
use futures_util::stream::FuturesUnordered;
use ratatui::layout::Size;
use tokio::time::Instant;
use tom::api::GroupState;
use tom::api::reply::{Group, KnownPeer, Transfer};
use tom::local_api::status::Status;
use tui_input::Input;

use super::attention::Unread;
use super::history::{History, InHistory};
use super::room::{Kind, Room};
use crate::conversations::conversation::{Entry, Key, is_person};
use crate::shared::Common;
use crate::shared::control::{Answer, Call, patience};
use crate::shared::host::Host;
use crate::shared::output::text::harmless;
use crate::shared::people::who;
use crate::shared::waiting::Announcer;

/// The most rows for the newest requests, for older ones that are unread, and for others who are present.
const MAX_STRANGERS: usize = 100;
/// The most rows for contacts who have neither a name nor a conversation.
const MAX_SILENT_CONTACTS: usize = 200;
/// How often a request that takes long looks whether the disk is the cause.
const LOOK_AT_DISK: Duration = Duration::from_secs(2);
/// The last characters of an address stand for somebody without a name.
const ADDRESS_END: usize = 12;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Section {
    People,
    Groups,
    Requests,
    Present,
}

/// A row of the list at the side.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Chat {
    pub(super) section: Section,
    pub(super) name: String,
    pub(super) id: String,
    pub(super) unread: usize,
}

/// An invite to this node, which fills the window until the next key.
pub(super) struct ShownInvite {
    pub(super) link: String,
    pub(super) warnings: Vec<String>,
    /// The terminal's size when its rows were last joined.
    pub(super) joined_at: Option<Size>,
}

/// What the large pane shows.
#[derive(Default)]
pub(super) struct View {
    /// A conversation. Empty for the help.
    pub(super) open: String,
    /// In lower case.
    pub(super) search: Option<String>,
    pub(super) selected: Option<Key>,
    pub(super) shows_path: bool,
    /// The rows below the pane.
    pub(super) scroll: usize,
    /// The next drawing scrolls to the selected entry.
    pub(super) reveal: bool,
    pub(super) invite: Option<ShownInvite>,
}

pub(super) struct Model<'a> {
    pub(super) common: &'a Common,
    pub(super) host: &'a Host,
    pub(super) history: History,
    pub(super) people: who::Directory,
    pub(super) status: Status,
    pub(super) is_on_bus: bool,
    /// Why the window has no connection to its node.
    pub(super) node_problem: Option<String>,
    pub(super) peers: Vec<KnownPeer>,
    /// The addresses of the node's contacts, without those that are blocked.
    pub(super) contacts: BTreeSet<String>,
    pub(super) blocked: BTreeSet<String>,
    /// The retired addresses. `None` until the node has been asked.
    pub(super) retired: Option<BTreeSet<String>>,
    pub(super) announcer: Announcer,
    pub(super) groups: Vec<Group>,
    pub(super) transfers: Vec<Answer<Transfer>>,
    /// For each group, the place of the last post that the history has taken.
    pub(super) places: BTreeMap<String, u64>,
    pub(super) view: View,
    /// One for each conversation, so that a line cannot go to the wrong one.
    pub(super) drafts: BTreeMap<String, Input>,
    /// The line at the bottom, and whether it reports a problem.
    pub(super) notice: Option<(String, bool)>,
    /// Requests that take long. Each ends with a notice.
    pub(super) jobs: FuturesUnordered<LocalBoxFuture<'static, anyhow::Result<String>>>,
    /// A post waits in the node until the user has read others.
    pub(super) has_waiting_posts: bool,
    pub(super) has_ended: bool,
}

impl<'a> Model<'a> {
    pub(super) fn new(
        common: &'a Common,
        host: &'a Host,
        history: History,
    ) -> anyhow::Result<Self> {
        Ok(Self {
            common,
            host,
            history,
            people: who::Directory::open(&common.dir()?, Vec::new())?,
            status: Answer::empty()?.typed,
            is_on_bus: false,
            node_problem: None,
            peers: Vec::new(),
            contacts: BTreeSet::new(),
            blocked: BTreeSet::new(),
            retired: None,
            announcer: Announcer::new(Instant::now()),
            groups: Vec::new(),
            transfers: Vec::new(),
            places: BTreeMap::new(),
            view: View::default(),
            drafts: BTreeMap::new(),
            notice: None,
            jobs: FuturesUnordered::new(),
            has_waiting_posts: false,
            has_ended: false,
        })
    }

    /// The window stands still meanwhile, so this waits neither for a lost node nor for a full disk.
    pub(super) async fn ask<R: Call>(&self, request: R) -> anyhow::Result<Answer<R::Reply>> {
        if let Some(problem) = &self.node_problem {
            anyhow::bail!("{problem}");
        }
        tokio::select! {
            biased;
            answer = self.host.ask(request) => answer,
            () = self.until_disk_is_full() => {
                anyhow::bail!("the node cannot write to its disk, and may still do this once there is room")
            }
        }
    }

    async fn until_disk_is_full(&self) {
        loop {
            tokio::time::sleep(LOOK_AT_DISK).await;
            if self
                .host
                .status()
                .await
                .is_ok_and(|status| status.store_fails())
            {
                return;
            }
        }
    }

    /// What holds up everything now, if anything does.
    pub(super) fn obstacle(&self) -> Option<&str> {
        let disk = self.status.store_fails().then_some(patience::DISK_FULL);
        self.node_problem.as_deref().or(disk)
    }

    pub(super) fn transfers(&self) -> impl Iterator<Item = &Transfer> {
        self.transfers.iter().map(|transfer| &transfer.typed)
    }

    pub(super) fn is_contact(&self, address: &str) -> bool {
        self.contacts.contains(address) || self.people.petname(address).is_some()
    }

    pub(super) fn kind(&self, chat: &str) -> Kind {
        if !is_person(chat) {
            Kind::Group
        } else if self.is_contact(chat) || self.history.is_answered(chat) {
            Kind::Contact
        } else {
            Kind::Stranger
        }
    }

    pub(super) fn room(&self) -> Room {
        let mut room = Room::new(self.history.is_kept());
        let mut kinds = BTreeMap::new();
        for entry in self.history.entries().iter().filter(|it| it.must_stay()) {
            let kind = kinds.entry(&entry.chat);
            room.count(entry, *kind.or_insert_with(|| self.kind(&entry.chat)));
        }
        room
    }

    /// Whether the window takes one more entry of this conversation. After `/block`, the rest of a flood stays away.
    pub(super) fn admits(&self, room: &Room, chat: &str) -> bool {
        !self.blocked.contains(chat) && room.admits(chat, self.kind(chat))
    }

    pub(super) fn unread(&self) -> Unread {
        let strangers = self.strangers();
        let mut unread = Unread::default();
        let mut count = |is_of_stranger: bool| {
            if is_of_stranger {
                unread.of_strangers += 1;
            } else {
                unread.of_contacts += 1;
            }
        };
        for entry in self.history.entries().iter().filter(|entry| entry.unread) {
            count(strangers.contains(&entry.chat));
        }
        for group in &self.groups {
            if group.state == GroupState::Invited {
                let inviter = group.inviter.unwrap_or(group.owner);
                count(!self.is_contact(&inviter.to_string()));
            }
        }
        unread
    }

    pub(super) fn complain(&mut self, problem: impl ToString) {
        self.notice = Some((problem.to_string(), true));
    }

    pub(super) fn report(&mut self, outcome: anyhow::Result<String>) {
        match outcome {
            Ok(notice) => self.notice = (!notice.is_empty()).then_some((notice, false)),
            Err(error) => self.complain(tom::local_api::Failure::of(&error)),
        }
    }

    pub(super) fn is_retired(&self, address: &str) -> bool {
        self.retired
            .as_ref()
            .is_some_and(|all| all.contains(address))
    }

    pub(super) fn draft(&mut self) -> &mut Input {
        self.drafts.entry(self.view.open.clone()).or_default()
    }

    pub(super) fn open(&mut self, chat: String) {
        self.drafts.retain(|_, draft| !draft.value().is_empty());
        self.view = View::default();
        self.view.open = chat;
    }

    pub(super) fn group(&self, id: &str) -> Option<&Group> {
        self.groups
            .iter()
            .find(|group| group.group.to_string() == id)
    }

    /// A group has `#` before its name, which no person has.
    pub(super) fn name(&self, chat: &str) -> String {
        match self.group(chat) {
            Some(group) => format!("#{}", group.name).chars().map(harmless).collect(),
            None if is_person(chat) => match self.people.name(chat) {
                address if address.starts_with(chat) => {
                    format!("…{}", &address[chat.len() - ADDRESS_END..])
                }
                name => name,
            },
            None => format!("#{chat}"),
        }
    }

    /// Those who have written, but are no contacts and have no answer.
    pub(super) fn strangers(&self) -> BTreeSet<String> {
        let unanswered = self.history.unanswered();
        unanswered
            .filter(|chat| is_person(chat) && !self.is_contact(chat))
            .map(str::to_owned)
            .collect()
    }

    pub(super) fn chats(&self) -> Vec<Chat> {
        // The section and the unread count of each conversation. A later insertion overrides an earlier one.
        let mut rows = BTreeMap::<String, (Section, usize)>::new();
        let named = self.peers.iter().filter(|peer| !peer.name.is_empty());
        for peer in named.take(MAX_STRANGERS) {
            rows.insert(peer.address.to_string(), (Section::Present, 0));
        }
        for address in self.contacts.iter().take(MAX_SILENT_CONTACTS) {
            rows.insert(address.clone(), (Section::People, 0));
        }
        for address in self.people.named() {
            rows.insert(address.to_string(), (Section::People, 0));
        }
        for group in self
            .groups
            .iter()
            .filter(|group| group.state != GroupState::Left)
        {
            let is_invitation = group.state == GroupState::Invited;
            let row = if is_invitation {
                (Section::Requests, 1)
            } else {
                (Section::Groups, 0)
            };
            rows.insert(group.group.to_string(), row);
        }
        let strangers = self.strangers();
        let mut requests = BTreeSet::new();
        for Entry { chat, unread, .. } in self.history.entries().iter().rev() {
            // What is unread takes up room, so it has to be within reach.
            let most = MAX_STRANGERS * if *unread { 2 } else { 1 };
            let section = if !is_person(chat) {
                Section::Groups
            } else if !strangers.contains(chat) {
                Section::People
            } else if requests.len() < most || requests.contains(chat) {
                requests.insert(chat);
                Section::Requests
            } else {
                continue;
            };
            let row = rows.entry(chat.clone()).or_insert((section, 0));
            *row = (section, row.1 + usize::from(*unread));
        }
        if !self.view.open.is_empty() {
            rows.entry(self.view.open.clone())
                .or_insert((Section::People, 0));
        }
        let chat = |(id, (section, unread)): (String, _)| {
            let name = self.name(&id);
            Chat {
                section,
                name,
                id,
                unread,
            }
        };
        let mut chats: Vec<_> = rows.into_iter().map(chat).collect();
        chats.sort();
        chats
    }

    /// The entries of the large pane, from top to bottom.
    pub(super) fn shown(&self) -> Vec<&Entry> {
        let all = self.history.entries().iter();
        if let Some(words) = &self.view.search {
            return all
                .filter(|entry| entry.text.to_lowercase().contains(words))
                .collect();
        }
        let mut shown: Vec<_> = all.filter(|entry| entry.chat == self.view.open).collect();
        shown.sort_by_key(|entry| &entry.order);
        shown
    }
}
