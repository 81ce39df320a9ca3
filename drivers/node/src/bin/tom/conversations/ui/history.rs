//! The entries of all conversations. Their file has one JSON object per line, and a later line replaces an earlier
//! one of the same entry.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};
use jiff::Timestamp;

use crate::conversations::conversation::{Entry, Key};

/// The room for all entries, and the part of it that those of strangers may take once they are read.
const MAX_BYTES: usize = 8_000_000;
const MAX_BYTES_OF_STRANGERS: usize = 1_000_000;
/// What an entry counts for besides its text, and each of its proofs.
const OVERHEAD: usize = 500;
const PROOF: usize = 100;
const MAX_TRIMMED_POSTS: usize = 10_000;
/// The node gives a post again for a day.
const TRIMMED_POST_SECS: i64 = 2 * 24 * 3_600;

/// What an entry means for the room in the history.
pub(super) trait InHistory {
    fn shows_answer(&self) -> bool;
    fn weight(&self) -> usize;
    fn must_stay(&self) -> bool;
}

impl InHistory for Entry {
    fn shows_answer(&self) -> bool {
        self.is_own() || self.follows_own
    }

    fn weight(&self) -> usize {
        OVERHEAD + self.text.len() + PROOF * self.proofs.len()
    }

    /// An unread message or post does not come again. The offer of a file does.
    fn must_stay(&self) -> bool {
        let is_offer = self.author == self.chat && !self.file.is_null();
        self.unread && !is_offer
    }
}

pub(super) struct History {
    path: PathBuf,
    /// `None` while no history is kept.
    file: Option<File>,
    _lock: File,
    entries: Vec<Entry>,
    /// Without their contents, oldest first.
    trimmed_posts: VecDeque<Entry>,
    unsaved: String,
    /// The file has lines that must go, or too many that were replaced.
    needs_rewrite: bool,
    appended: usize,
}

impl History {
    pub(super) fn open(dir: &Path, is_wanted: bool) -> anyhow::Result<Self> {
        tom_host::private_dir(dir)?;
        let path = dir.join("history");
        let lock = File::create(path.with_extension("lock"))?;
        ensure!(
            !matches!(lock.try_lock(), Err(fs::TryLockError::WouldBlock)),
            "another `tom ui` runs with the files in {}",
            dir.display()
        );
        let mut history = Self {
            path,
            file: None,
            _lock: lock,
            entries: Vec::new(),
            trimmed_posts: VecDeque::new(),
            unsaved: String::new(),
            needs_rewrite: false,
            appended: 0,
        };
        if is_wanted && !history.path.with_extension("off").exists() {
            let result = history.read().and_then(|()| history.rewrite());
            result.with_context(|| history.problem())?;
        }
        Ok(history)
    }

    fn problem(&self) -> String {
        let path = self.path.display();
        format!("cannot use {path}; `tom ui --no-history` does without it")
    }

    fn read(&mut self) -> anyhow::Result<()> {
        let bytes = match tom::folder::read(&self.path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
            other => other?,
        };
        let mut places = BTreeMap::new();
        // A crash may have cut off the last line.
        let lines = bytes.split_inclusive(|byte| *byte == b'\n');
        for (number, line) in (1..).zip(lines.filter(|line| line.ends_with(b"\n"))) {
            let entry: Entry = serde_json::from_slice(line)
                .ok()
                .with_context(|| format!("line {number} is damaged; remove it"))?;
            let place = *places.entry(entry.key()).or_insert(self.entries.len());
            match self.entries.get_mut(place) {
                Some(earlier) => *earlier = entry,
                None => self.entries.push(entry),
            }
        }
        let trimmed: Vec<_> = self.entries.extract_if(.., |entry| entry.trimmed).collect();
        for entry in trimmed {
            self.remember_trimmed(entry);
        }
        Ok(())
    }

    fn rewrite(&mut self) -> anyhow::Result<()> {
        self.file = None;
        let text: String = self
            .trimmed_posts
            .iter()
            .chain(&self.entries)
            .map(line)
            .collect();
        tom::folder::replace(&self.path, &text)?;
        tom_host::sync_dir(&self.path)?;
        self.file = Some(File::options().append(true).open(&self.path)?);
        self.needs_rewrite = false;
        self.appended = 0;
        Ok(())
    }

    /// Makes all changes durable.
    pub(super) fn save(&mut self) -> anyhow::Result<()> {
        let unsaved = std::mem::take(&mut self.unsaved);
        self.appended += unsaved.len();
        let result = match &mut self.file {
            Some(_) if self.needs_rewrite || self.appended > MAX_BYTES => self.rewrite(),
            Some(file) if !unsaved.is_empty() => tom::folder::encode(&self.path, &unsaved)
                .and_then(|lines| file.write_all(lines.as_bytes()))
                .and_then(|()| tom_host::sync_data(file))
                .map_err(Into::into),
            _ => Ok(()),
        };
        if result.is_err() {
            // Nothing may follow half a line.
            self.file = None;
        }
        result.with_context(|| self.problem())
    }

    pub(super) const fn is_kept(&self) -> bool {
        self.file.is_some()
    }

    /// Deletes the file. Later starts keep none either.
    pub(super) fn switch_off(&mut self) -> anyhow::Result<()> {
        tom_host::replace(&self.path.with_extension("off"), "")?;
        self.file = None;
        remove(&self.path)
    }

    pub(super) fn switch_on(&mut self) -> anyhow::Result<()> {
        ensure!(
            self.is_kept() || !self.path.exists(),
            "start without --no-history to go on with the history that you have"
        );
        self.rewrite()?;
        remove(&self.path.with_extension("off"))
    }

    /// In the order of arrival.
    pub(super) fn entries(&self) -> &[Entry] {
        &self.entries
    }

    pub(super) fn get(&self, key: &Key) -> Option<&Entry> {
        self.entries.iter().rfind(|entry| entry.is(key))
    }

    /// The conversations in which the user has never written.
    pub(super) fn unanswered(&self) -> impl Iterator<Item = &str> {
        let mut is_answered = BTreeMap::<&str, bool>::new();
        for entry in &self.entries {
            *is_answered.entry(&entry.chat).or_default() |= entry.shows_answer();
        }
        is_answered.retain(|_, is_answered| !*is_answered);
        is_answered.into_keys()
    }

    /// Whether the user has written in this conversation.
    pub(super) fn is_answered(&self, chat: &str) -> bool {
        let last = self.entries.iter().rfind(|entry| entry.chat == chat);
        last.is_some_and(Entry::shows_answer)
    }

    /// Whether it has this entry, or has had it.
    pub(super) fn knows(&self, key: &Key) -> bool {
        self.get(key).is_some() || self.trimmed_posts.iter().any(|post| post.is(key))
    }

    /// Ignores a repeat.
    pub(super) fn add(&mut self, mut entry: Entry) {
        if !self.knows(&entry.key()) {
            entry.follows_own = self.is_answered(&entry.chat);
            self.unsaved += &line(&entry);
            self.entries.push(entry);
        }
    }

    pub(super) fn change(&mut self, key: &Key, change: impl FnOnce(&mut Entry)) {
        if let Some(entry) = self.entries.iter_mut().rfind(|entry| entry.is(key)) {
            let before = entry.clone();
            change(entry);
            if *entry != before {
                self.unsaved += &line(entry);
            }
        }
    }

    pub(super) fn mark_all_read(&mut self, chat: &str) {
        for entry in self.entries.iter_mut().filter(|entry| entry.chat == chat) {
            entry.unread = false;
        }
        self.needs_rewrite = true;
    }

    pub(super) fn forget(&mut self, chat: &str) {
        self.entries.retain(|entry| entry.chat != chat);
        self.needs_rewrite = true;
    }

    /// Drops the oldest entries of the longest conversations, until strangers and all together are within their room.
    /// What must stay is bounded by the [`Room`](super::room::Room).
    pub(super) fn trim(&mut self, strangers: &BTreeSet<String>) {
        let staying = self.entries.iter().filter(|entry| entry.must_stay());
        let room = MAX_BYTES.saturating_sub(staying.map(Entry::weight).sum());
        self.shrink(MAX_BYTES_OF_STRANGERS, |entry| {
            !entry.must_stay() && strangers.contains(&entry.chat)
        });
        self.shrink(room, |entry| !entry.must_stay());
    }

    /// Trims the entries that `counts` chooses until they fit the room.
    fn shrink(&mut self, room: usize, counts: impl Fn(&Entry) -> bool) {
        let mut chats = BTreeMap::<&str, (usize, VecDeque<usize>)>::new();
        for (place, entry) in self
            .entries
            .iter()
            .enumerate()
            .filter(|(_, entry)| counts(entry))
        {
            let (size, places) = chats.entry(&entry.chat).or_default();
            *size += entry.weight();
            places.push_back(place);
        }
        let mut total: usize = chats.values().map(|(size, _)| size).sum();
        let mut dropped = BTreeSet::new();
        while total > room
            && let Some((size, places)) = chats.values_mut().max_by_key(|(size, _)| *size)
            && let Some(oldest) = places.pop_front()
        {
            let weight = self.entries[oldest].weight();
            total -= weight;
            *size -= weight;
            dropped.insert(oldest);
        }
        let mut places = 0..;
        let is_dropped =
            |_: &mut Entry| places.next().is_some_and(|place| dropped.contains(&place));
        let dropped: Vec<_> = self.entries.extract_if(.., is_dropped).collect();
        for entry in dropped {
            let rest = Entry {
                chat: entry.chat,
                author: entry.author,
                id: entry.id,
                time: entry.time,
                order: entry.order,
                trimmed: true,
                ..Entry::default()
            };
            self.unsaved += &line(&rest);
            self.remember_trimmed(rest);
        }
    }

    /// Keeps a trimmed post from being added again while the node still has it.
    fn remember_trimmed(&mut self, entry: Entry) {
        let is_recent = entry.time > Timestamp::now().as_second() - TRIMMED_POST_SECS;
        if is_recent && !entry.order.is_empty() {
            self.trimmed_posts.push_back(entry);
        }
        if self.trimmed_posts.len() > MAX_TRIMMED_POSTS {
            self.trimmed_posts.pop_front();
        }
    }
}

fn line(entry: &Entry) -> String {
    serde_json::to_string(entry).unwrap_or_default() + "\n"
}

fn remove(path: &Path) -> anyhow::Result<()> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(error.into()),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests;
