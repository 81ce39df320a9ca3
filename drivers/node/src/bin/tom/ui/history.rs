//! The entries of all conversations. Their file has one JSON object per line, and a later line replaces an earlier
//! one of the same entry.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};
use serde::{Deserialize, Serialize};
use serde_json::Value;

const MAX_BYTES: usize = 8_000_000;
const MAX_BYTES_OF_STRANGERS: usize = 1_000_000;
/// What an entry counts for besides its text, and each of its proofs.
const OVERHEAD: usize = 500;
const PROOF: usize = 100;

/// A message, a post or a file.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Entry {
    /// The other person's address, or a group's id.
    pub(super) chat: String,
    /// Empty in this node's own.
    pub(super) author: String,
    pub(super) id: String,
    /// In Unix seconds.
    pub(super) time: i64,
    /// What a post is sorted by.
    pub(super) order: String,
    pub(super) text: String,
    pub(super) unread: bool,
    pub(super) late: bool,
    /// Of an own message: the node's word for it, or `unknown`.
    pub(super) state: String,
    pub(super) holders: u64,
    /// Of an own post: each member, and whether they have proven it.
    pub(super) proofs: Vec<(String, bool)>,
    /// The rest is as the local API gives it.
    pub(super) path: Value,
    pub(super) file: Value,
}

/// Its conversation, its author and its id.
pub(super) type Key = [String; 3];

impl Entry {
    pub(super) fn key(&self) -> Key {
        [&self.chat, &self.author, &self.id].map(String::clone)
    }

    pub(super) fn is(&self, [chat, author, id]: &Key) -> bool {
        self.id == *id && self.author == *author && self.chat == *chat
    }

    pub(super) fn is_own(&self) -> bool {
        self.author.is_empty()
    }

    fn weight(&self) -> usize {
        OVERHEAD + self.text.len() + PROOF * self.proofs.len()
    }

    /// A contact's unread message is nowhere else. The node still has a post.
    fn must_stay(&self, strangers: &BTreeSet<String>) -> bool {
        self.unread && self.author == self.chat && !strangers.contains(&self.chat)
    }

    pub(super) fn is_under_way(&self) -> bool {
        ["pending", "sent", "relayed", "passed"].contains(&self.state.as_str())
    }
}

pub(super) struct History {
    path: PathBuf,
    /// `None` while no history is kept.
    file: Option<File>,
    _lock: File,
    entries: Vec<Entry>,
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
        let bytes = match fs::read(&self.path) {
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
        Ok(())
    }

    fn rewrite(&mut self) -> anyhow::Result<()> {
        self.file = None;
        let text: String = self.entries.iter().map(line).collect();
        tom_host::replace(&self.path, &text)?;
        tom_host::sync_dir(&self.path)?;
        self.file = Some(File::options().append(true).open(&self.path)?);
        (self.needs_rewrite, self.appended) = (false, 0);
        Ok(())
    }

    /// Makes all changes durable.
    pub(super) fn save(&mut self) -> anyhow::Result<()> {
        let unsaved = std::mem::take(&mut self.unsaved);
        self.appended += unsaved.len();
        let result = match &mut self.file {
            Some(_) if self.needs_rewrite || self.appended > MAX_BYTES => self.rewrite(),
            Some(file) if !unsaved.is_empty() => {
                let written = file.write_all(unsaved.as_bytes());
                written.and_then(|()| file.sync_data()).map_err(Into::into)
            }
            _ => Ok(()),
        };
        // Nothing may follow half a line.
        self.file.take_if(|_| result.is_err());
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

    /// Ignores a repeat.
    pub(super) fn add(&mut self, entry: Entry) {
        if self.get(&entry.key()).is_none() {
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
        for entry in self.entries.iter_mut().filter(|it| it.chat == chat) {
            entry.unread = false;
        }
        self.needs_rewrite = true;
    }

    pub(super) fn forget(&mut self, chat: &str) {
        self.entries.retain(|entry| entry.chat != chat);
        self.needs_rewrite = true;
    }

    /// Whether so much of contacts is unread that further messages should stay with the node.
    pub(super) fn is_crowded(&self, strangers: &BTreeSet<String>) -> bool {
        let kept = self.entries.iter().filter(|it| it.must_stay(strangers));
        kept.map(Entry::weight).sum::<usize>() >= MAX_BYTES / 2
    }

    /// Drops the oldest entries of the longest conversations, until strangers and all together are within their room.
    /// Returns how many of them were unread.
    pub(super) fn trim(&mut self, strangers: &BTreeSet<String>) -> usize {
        let is_of_stranger = |entry: &Entry| strangers.contains(&entry.chat);
        let staying = self.entries.iter().filter(|it| it.must_stay(strangers));
        let room = MAX_BYTES.saturating_sub(staying.map(Entry::weight).sum());
        self.shrink(MAX_BYTES_OF_STRANGERS, is_of_stranger)
            + self.shrink(room, |entry| !entry.must_stay(strangers))
    }

    fn shrink(&mut self, room: usize, counts: impl Fn(&Entry) -> bool) -> usize {
        let mut chats = BTreeMap::<&str, (usize, VecDeque<usize>)>::new();
        for (place, entry) in self.entries.iter().enumerate().filter(|it| counts(it.1)) {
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
            (total, *size) = (total - weight, *size - weight);
            dropped.insert(oldest);
        }
        let dropped = dropped.into_iter().rev();
        dropped
            .filter(|place| self.entries.remove(*place).unread)
            .count()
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
mod tests {
    use super::*;

    fn entry(chat: &str, id: usize, len: usize) -> Entry {
        Entry {
            chat: chat.into(),
            id: id.to_string(),
            text: "x".repeat(len),
            ..Entry::default()
        }
    }

    fn folder(name: &str) -> PathBuf {
        std::env::temp_dir().join(format!("tom-history-{}-{name}", std::process::id()))
    }

    #[test]
    fn a_crowd_of_strangers_and_a_busy_friend_push_out_only_their_own() {
        let dir = folder("full");
        let mut history = History::open(&dir, true).unwrap();
        let strangers: BTreeSet<_> = (0..300).map(|number| number.to_string()).collect();
        history.add(entry("ann", 0, 60_000));
        for (id, stranger) in strangers.iter().enumerate() {
            history.add(entry(stranger, id, 49_500));
            history.add(entry("ben", id, 49_500));
            history.trim(&strangers);
            history.save().unwrap();
        }
        let of = |chat: &'static str| history.entries().iter().filter(move |it| it.chat == chat);
        assert_eq!((of("ann").count(), of("ben").count()), (1, 138));
        assert_eq!(history.entries().len(), 1 + 138 + 20);
        assert_eq!(of("ben").next_back().unwrap().id, "299");
        assert!(fs::metadata(&history.path).unwrap().len() < 2 * MAX_BYTES as u64);
        fs::remove_dir_all(dir).unwrap();
    }

    #[test]
    fn unread_messages_of_contacts_stay_and_those_of_strangers_are_counted() {
        let dir = folder("unread");
        let mut history = History::open(&dir, false).unwrap();
        let strangers = BTreeSet::from(["eve".to_owned()]);
        for (chat, count) in [("eve", 30), ("ann", 200)] {
            assert!(!history.is_crowded(&strangers));
            for id in 0..count {
                let (author, unread) = (chat.into(), true);
                history.add(Entry {
                    author,
                    unread,
                    ..entry(chat, id, 49_500)
                });
            }
        }
        assert!(history.is_crowded(&strangers));
        assert_eq!(
            (history.trim(&strangers), history.entries().len()),
            (30, 200)
        );
        fs::remove_dir_all(dir).unwrap();
    }

    #[test]
    fn half_a_last_line_is_dropped_but_a_damaged_one_is_left_alone() {
        let (dir, first) = (folder("cut"), entry("ann", 0, 1));
        let mut history = History::open(&dir, true).unwrap();
        history.add(first.clone());
        history.change(&first.key(), |entry| entry.late = true);
        history.unsaved += r#"{"chat":"an"#;
        history.save().unwrap();
        drop(history);
        let history = History::open(&dir, true).unwrap();
        assert!(matches!(history.entries(), [Entry { late: true, .. }]));
        drop(history);
        fs::write(dir.join("history"), "damaged\n").unwrap();
        let error = History::open(&dir, true).err().unwrap();
        assert!(format!("{error:#}").contains("line 1"));
        assert_eq!(fs::read(dir.join("history")).unwrap(), b"damaged\n");
        fs::remove_dir_all(dir).unwrap();
    }
}
