//! Files that are sent to one node, or posted to the group. Their recipients accept every offer.

use std::collections::{BTreeMap, BTreeSet};

use tom_engine::api::{Hex, TransferState, reply, request};

use super::recovery::Subject;
use super::samples::{Sample, Samples, for_ever};
use super::scene::{Scene, scene};
use super::served::{self, SMALL_FILE};
use super::{Asked, Done, Player};
use crate::check::Invariant;
use crate::sim::{Sim, file_number};
use crate::time::Time;

pub(super) const INBOX: &str = "/in";

struct Sent {
    sender: u32,
    recipient: u32,
    size: u64,
    offered: Time,
    is_done: bool,
    time: Sample,
    speed: Sample,
}

struct Posted {
    file: usize,
    author: u32,
    at: Time,
    /// `None` while the file is hashed.
    id: Option<Hex>,
    /// The members that have asked for it.
    asked: BTreeSet<u32>,
}

#[derive(Default)]
pub(super) struct Files {
    /// By their numbers in the simulator.
    sent: BTreeMap<usize, Sent>,
    last_posted: Option<Posted>,
    /// By node and file: the node has told its user that their own transfers leave no room for it.
    pub(super) refused: BTreeSet<(u32, usize)>,
}

impl Files {
    pub(super) fn is_done(&self, number: usize) -> bool {
        self.sent[&number].is_done
    }

    /// The time of the offer, the sender and the recipient of each file that is done.
    pub(super) fn arrivals(&self) -> impl Iterator<Item = (Time, u32, u32)> {
        let done = self.sent.values().filter(|file| file.is_done);
        done.map(|file| (file.offered, file.sender, file.recipient))
    }

    pub(super) fn last_author(&self) -> Option<u32> {
        Some(self.last_posted.as_ref()?.author)
    }

    pub(super) fn was_refused(&self, number: usize) -> bool {
        self.refused.iter().any(|(_, file)| *file == number)
    }

    pub(super) fn has_open_between(&self, one: u32, other: u32) -> bool {
        let mut open = self.sent.values().filter(|file| !file.is_done);
        open.any(|file| [(one, other), (other, one)].contains(&(file.sender, file.recipient)))
    }
}

impl Player {
    pub(super) fn send_file(&mut self, from: u32, to: u32, size: u32) -> Done {
        self.ensure_runs(from)?;
        let (number, path) = create_file(&mut self.sim, from, size)?;
        if size <= SMALL_FILE {
            self.promise(served::Subject::File(number), from, to);
        }
        self.expect(Subject::File(number), from, to);
        let now = self.now();
        let sent = Sent {
            sender: from,
            recipient: to,
            size: size.into(),
            offered: now,
            is_done: false,
            time: self
                .samples
                .begin("file_time", now, for_ever(&self.run.setup.scenario)),
            speed: self.samples.begin("file_speed", now, 0.0),
        };
        self.files.sent.insert(number, sent);
        let send = request::SendFile::new(self.address(to), path);
        self.ask(from, send, Asked::Transfer(number))
    }

    /// An offer may have been stored just before a stop.
    pub(super) fn look_for_offers(&mut self, node: u32) -> Done {
        if self.files.sent.values().any(|file| file.recipient == node) {
            self.ask(node, request::Transfers::new(), Asked::Surely)?;
        }
        Ok(())
    }

    /// One that has failed does not keep the others from their turn.
    pub(super) fn on_transfers(&mut self, node: u32, transfers: Vec<reply::Transfer>) {
        for transfer in transfers {
            if let Err(why) = self.on_transfer(node, transfer) {
                self.fail("request", Some(node), why.as_ref());
            }
        }
    }

    fn on_transfer(&mut self, node: u32, transfer: reply::Transfer) -> Done {
        let number = file_number(&transfer.name).ok_or("a file is offered that nobody sent")?;
        let Some(file) = self.files.sent.get_mut(&number) else {
            return Ok(());
        };
        if transfer.state == TransferState::Offered && !transfer.outgoing {
            let accept = request::GetFile::new(transfer.id, INBOX.into());
            return self.ask(node, accept, Asked::Transfer(number));
        }
        if transfer.state == TransferState::Done {
            if transfer.outgoing && !std::mem::replace(&mut file.is_done, true) {
                let seconds = self.samples.stop(file.time, self.sim.now());
                *self.samples.value(file.speed) = 8.0 * file.size as f64 / seconds;
            }
            let recipient = file.recipient;
            check_done(scene!(self), node, number, recipient);
        }
        transfer.error.map_or(Ok(()), |error| Err(error.into()))
    }

    pub(super) fn post_file(&mut self, author: u32, size: u32) -> Done {
        let (file, path) = create_file(&mut self.sim, author, size)?;
        let post = request::PostFile::new(self.group.id(), path);
        self.ask(author, post, Asked::PostFile(file))?;
        self.files.last_posted = Some(Posted {
            file,
            author,
            at: self.now(),
            id: None,
            asked: BTreeSet::new(),
        });
        Ok(())
    }

    /// One member asks for the last posted file, or all do that have read its post.
    pub(super) fn fetch_file(&mut self, only: Option<u32>) -> Done {
        let posted = self.files.last_posted.as_mut();
        let posted = posted.ok_or("no file is posted")?;
        let id = posted.id.clone().ok_or("the file is not posted yet")?;
        let Posted {
            file, author, at, ..
        } = *posted;
        let mut members = self.group.readers_of_file(&id);
        members.retain(|node| *node != author && only.is_none_or(|only| only == *node));
        members.retain(|node| self.sim.runs(*node) && posted.asked.insert(*node));
        if members.is_empty() {
            return Err("nobody can ask for the file".into());
        }
        if members.len() > 1 {
            self.note_cause("crowd", Some(author));
        }
        for node in members {
            let fetch = request::FetchFile::new(self.group.id(), id.clone(), INBOX.into());
            let time =
                self.samples
                    .begin("fetch_time", self.now(), for_ever(&self.run.setup.scenario));
            self.ask(node, fetch, Asked::FetchFile(file, time))?;
            self.expect(Subject::Fetch(file, at), author, node);
        }
        Ok(())
    }
}

impl Files {
    pub(super) fn on_file_posted(&mut self, file: usize, id: Hex) {
        let last = self.last_posted.as_mut();
        if let Some(posted) = last.filter(|posted| posted.file == file) {
            posted.id = Some(id);
        }
    }

    pub(super) fn sample(&self, sim: &Sim, samples: &mut Samples) {
        for (number, file) in &self.sent {
            let copy = sim.files.copies.get(&(file.recipient, *number));
            let repeated = copy.map_or(0, |copy| copy.repeated) as f64;
            samples.begin("file_repeated", file.offered, repeated);
        }
    }

    /// For each file that was under way on a `[[path]]`: its bytes in a window, divided by those that could have passed.
    pub(super) fn shares(&self, sim: &Sim, (from, until): (Time, Time)) -> Vec<f64> {
        let share = |(number, file): (&usize, &Sent)| {
            let copy = sim.files.copies.get(&(file.recipient, *number));
            let last_write = copy.and_then(|copy| copy.progress.last());
            let whole = last_write.filter(|(_, len)| *len >= file.size);
            let from = from.max(file.offered);
            let until = until.min(whole.map_or(sim.now(), |(at, _)| *at));
            if from >= until {
                return None;
            }
            let lanes = &sim.network.lanes;
            let capacity = lanes.capacity(file.sender, file.recipient, (from, until))?;
            let bytes = copy.map_or(0, |copy| copy.reached(until) - copy.reached(from));
            (capacity > 0).then(|| bytes as f64 / capacity as f64)
        };
        self.sent.iter().filter_map(share).collect()
    }
}

/// A node has called a transfer done. Spec FIL-4.
pub(super) fn check_done(scene: &mut Scene<'_>, node: u32, file: usize, recipient: u32) {
    if !scene.sim.has_file(recipient, &file.to_string()) {
        let what = format!("file {file} is called done, and its recipient lacks it");
        scene.check(node, Err((Invariant::NoFalseDelivered, what)));
    }
}

fn create_file(sim: &mut Sim, node: u32, size: u32) -> Done<(usize, String)> {
    let path = sim.create_file(node, size.into())?;
    Ok((file_number(&path).ok_or("a file has no number")?, path))
}
