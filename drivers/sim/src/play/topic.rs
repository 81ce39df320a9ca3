//! One topic, whose subscribers read every publication.

use std::collections::{BTreeMap, BTreeSet};

use tom_engine::api::{Hex, reply, request};

use super::recovery::Subject;
use super::samples::{Samples, for_ever};
use super::scene::{Scene, scene};
use super::tasks::{OwnTask, spread};
use super::{Asked, Task};
use crate::check::Invariant;
use crate::play::{Done, Player};
use crate::time::{Span, Time};

pub(super) const NAME: &str = "topic";

struct Publication {
    publisher: u32,
    at: Time,
    /// Its publisher's subscription.
    subscription: usize,
    /// When each subscriber of that time has read it.
    read: BTreeMap<u32, Option<Time>>,
}

/// What a node has read since it has subscribed.
#[derive(Default)]
struct Reading {
    /// It differs for each subscription of any node.
    subscription: usize,
    /// The newest publication of each publisher.
    newest: BTreeMap<u32, usize>,
    skipped: u64,
    reported_missed: u64,
}

#[derive(Default)]
pub(super) struct Topic {
    id: Vec<u8>,
    readings: BTreeMap<u32, Reading>,
    subscriptions: usize,
    subscribers: BTreeSet<u32>,
    publications: Vec<Publication>,
}

impl Topic {
    pub(super) const fn is_unused(&self) -> bool {
        self.id.is_empty()
    }

    /// Nothing is due to a node that has stopped.
    pub(super) fn end_subscription(&mut self, node: u32) {
        self.subscribers.remove(&node);
    }

    /// The time, the publisher and the reader of each publication that was read.
    pub(super) fn readings(&self) -> impl Iterator<Item = (Time, u32, u32)> {
        self.publications.iter().flat_map(|it| {
            let readers = it.read.iter().filter(|(_, read)| read.is_some());
            readers.map(|(reader, _)| (it.at, it.publisher, *reader))
        })
    }

    /// Nothing older follows without a mark, and what is skipped is reported. Spec TOP-15, TOP-16.
    fn check_order(
        &mut self,
        node: u32,
        number: usize,
        got: &reply::Publication,
    ) -> Result<(), String> {
        let made = self.publications.get(number);
        let (Some(made), Some(reading)) = (made, self.readings.get_mut(&node)) else {
            return Ok(());
        };
        reading.reported_missed += got.missed;
        if got.late {
            return Ok(());
        }
        let Some(newest) = reading.newest.insert(made.publisher, number) else {
            return Ok(());
        };
        let Some([earlier, between @ ..]) = self.publications.get(newest..number) else {
            return Err(format!(
                "publication {number} follows {newest}, and is not called late"
            ));
        };
        if earlier.subscription == made.subscription {
            let skipped = between.iter().filter(|it| it.publisher == made.publisher);
            reading.skipped += skipped.count() as u64;
        }
        if reading.skipped > reading.reported_missed {
            return Err(format!(
                "a loss before publication {number} is not reported"
            ));
        }
        Ok(())
    }

    pub(super) fn has_read(&self, number: usize, node: u32) -> bool {
        self.publications[number].read[&node].is_some()
    }
}

impl Player {
    pub(super) fn subscribe_all(&mut self, people: u32, over: Span) {
        for node in 0..people {
            let wait = spread(over, node, people);
            self.later(wait, node, Task::Own(OwnTask::Subscribe));
        }
    }

    pub(super) fn subscribe(&mut self, node: u32) -> Done {
        if self.topic.subscribers.contains(&node) {
            return Ok(());
        }
        let name = match self.publishers.owner {
            Some(owner) => format!("{NAME}@{}", self.address(owner)),
            None => NAME.to_owned(),
        };
        let subscription = self.query(node, request::Subscribe::new(name))?;
        self.topic.id = subscription.topic.0;
        self.topic.subscribers.insert(node);
        self.topic.subscriptions += 1;
        let reading = Reading {
            subscription: self.topic.subscriptions,
            ..Reading::default()
        };
        self.topic.readings.insert(node, reading);
        self.faults.note_change(self.sim.now(), node);
        self.on_publications(node, &[])
    }

    pub(super) fn publish(&mut self, from: Option<u32>, size: u32) -> Done {
        let drawn = self.draw(self.topic.subscribers.len() as u64) as usize;
        let topic = &mut self.topic;
        let publisher = from
            .or(topic.subscribers.iter().nth(drawn).copied())
            .ok_or("nobody has subscribed")?;
        let mut body = topic.publications.len().to_le_bytes().to_vec();
        body.resize(body.len().max(size as usize), 0);
        let publish = request::Publish::new(Hex(topic.id.clone()), Hex(body));
        self.query(
            publisher,
            publish.grant(self.publishers.grant_of(publisher)),
        )?;
        let read: BTreeMap<_, _> = self
            .topic
            .subscribers
            .iter()
            .filter(|node| **node != publisher)
            .map(|node| (*node, None))
            .collect();
        let subject = Subject::Publication(self.topic.publications.len());
        for subscriber in read.keys() {
            if self.publishers.was_told(*subscriber, publisher, self.now()) {
                scene!(self).count_effect("revoke");
            } else if self.sim.runs(*subscriber) && !self.publishers.is_revoked(publisher) {
                self.expect(subject, publisher, *subscriber);
            }
        }
        let reading = self.topic.readings.get(&publisher);
        self.topic.publications.push(Publication {
            subscription: reading.map_or(0, |it| it.subscription),
            publisher,
            at: self.sim.now(),
            read,
        });
        Ok(())
    }

    pub(super) fn on_publications(&mut self, node: u32, page: &[reply::Publication]) -> Done {
        for got in page {
            let number = got
                .hex
                .0
                .first_chunk()
                .map_or(usize::MAX, |head| usize::from_le_bytes(*head));
            let order = self.topic.check_order(node, number, got);
            scene!(self).check(node, order.map_err(|what| (Invariant::Converges, what)));
            let publisher = self
                .topic
                .publications
                .get(number)
                .map(|made| self.address(made.publisher));
            if publisher != Some(got.publisher) {
                scene!(self).check(
                    node,
                    Err((
                        Invariant::NothingForged,
                        "it reads a publication that nobody made".into(),
                    )),
                );
            } else if let Publication { publisher, at, .. } = self.topic.publications[number]
                && self.publishers.was_told(node, publisher, at)
            {
                scene!(self).miss_effect("revoke", (publisher, node), at);
            } else if let Some(read) = self.topic.publications[number].read.get_mut(&node)
                && read.replace(self.sim.now()) > Some(self.state(node).started_at)
            {
                scene!(self).check(
                    node,
                    Err((
                        Invariant::NoDuplicateDelivery,
                        format!("publication {number} comes twice"),
                    )),
                );
            }
        }
        let next = request::Publications::new(Hex(self.topic.id.clone()))
            .after(page.last().map_or(0, |last| last.place));
        self.ask(node, next.wait(true), Asked::Surely)
    }
}

impl Topic {
    pub(super) fn sample(&self, scene: &mut Scene<'_>, samples: &mut Samples) {
        let for_ever = for_ever(scene.scenario());
        for Publication { at, read, .. } in &self.publications {
            let due = read
                .iter()
                .filter(|(node, _)| self.subscribers.contains(node));
            let times: Vec<_> = due
                .map(|(_, read)| read.map_or(for_ever, |read| read.since(*at).0 as f64 / 1e9))
                .collect();
            times
                .iter()
                .for_each(|time| _ = samples.begin("publication_time", *at, *time));
            samples.begin(
                "publication_time_to_all",
                *at,
                times.into_iter().fold(0.0, f64::max),
            );
        }
        for node in self.subscribers.clone() {
            if let Ok(all) = scene.query(node, request::Subscriptions::new()) {
                all.iter()
                    .filter(|topic| topic.received > 0)
                    .for_each(|topic| {
                        _ = samples.begin(
                            "publication_copies",
                            Time::ZERO,
                            topic.copies as f64 / topic.received as f64,
                        )
                    });
            }
        }
    }
}
