//! One topic, whose subscribers read every publication.

use std::collections::{BTreeMap, BTreeSet};

use tom_engine::api::{Hex, Reply, reply, request};

use super::{Asked, Task};
use crate::check::Invariant;
use crate::hosts::Hosts;
use crate::time::{Span, Time};

struct Publication {
    publisher: u32,
    at: Time,
    /// When each subscriber of that time has read it.
    read: BTreeMap<u32, Option<Time>>,
}

#[derive(Default)]
pub(super) struct Topic {
    id: Vec<u8>,
    subscribers: BTreeSet<u32>,
    publications: Vec<Publication>,
}

impl Hosts<'_> {
    pub(super) fn subscribe_all(&mut self, people: u32, over: Span) {
        (0..people).for_each(|node| {
            self.later(
                Span(over.0 / u64::from(people) * u64::from(node)),
                node,
                Task::Subscribe,
            )
        });
    }

    pub(super) fn subscribe(&mut self, node: u32) -> Result<(), String> {
        if let Reply::Subscription(subscription) =
            self.query(node, request::Subscribe::new("topic".into()))?
        {
            self.apps.topic.id = subscription.topic.0;
        }
        self.apps.topic.subscribers.insert(node);
        self.on_publications(node, &[])
    }

    /// Nothing is due to a node that has stopped.
    pub(in crate::hosts) fn end_subscription(&mut self, node: u32) {
        self.apps.topic.subscribers.remove(&node);
    }

    pub(super) fn publish(&mut self, from: Option<u32>, size: u32) -> Result<(), String> {
        let drawn = self.draw(self.apps.topic.subscribers.len() as u64) as usize;
        let topic = &mut self.apps.topic;
        let publisher = from
            .or(topic.subscribers.iter().nth(drawn).copied())
            .ok_or("nobody has subscribed")?;
        let mut body = topic.publications.len().to_le_bytes().to_vec();
        body.resize(body.len().max(size as usize), 0);
        let publish = request::Publish::new(Hex(topic.id.clone()), Hex(body));
        self.query(publisher, publish)?;
        let read = self
            .apps
            .topic
            .subscribers
            .iter()
            .filter(|node| **node != publisher)
            .map(|node| (*node, None))
            .collect();
        self.apps.topic.publications.push(Publication {
            publisher,
            at: self.now,
            read,
        });
        Ok(())
    }

    pub(super) fn on_publications(
        &mut self,
        node: u32,
        page: &[reply::Publication],
    ) -> Result<(), String> {
        for got in page {
            let number = got
                .hex
                .0
                .first_chunk()
                .map_or(usize::MAX, |head| usize::from_le_bytes(*head));
            let publisher = self
                .apps
                .topic
                .publications
                .get(number)
                .map(|made| self.address(made.publisher));
            if publisher != Some(got.publisher) {
                self.check(
                    node,
                    Err((
                        Invariant::NothingForged,
                        "it reads a publication that nobody made".into(),
                    )),
                );
            } else if self.apps.topic.publications[number]
                .read
                .get_mut(&node)
                .is_some_and(|read| read.replace(self.now).is_some())
            {
                self.check(
                    node,
                    Err((
                        Invariant::NoDuplicateDelivery,
                        format!("publication {number} comes twice"),
                    )),
                );
            }
        }
        let next = request::Publications::new(Hex(self.apps.topic.id.clone()))
            .after(page.last().map_or(0, |last| last.place));
        self.ask(node, next.wait(true), Asked::Surely)
    }

    pub(in crate::hosts) fn sample_topic(&mut self) {
        let (for_ever, topic, samples) =
            (self.for_ever(), &self.apps.topic, &mut self.apps.samples);
        for Publication { at, read, .. } in &topic.publications {
            let due = read
                .iter()
                .filter(|(node, _)| topic.subscribers.contains(node));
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
        for node in self.apps.topic.subscribers.clone() {
            if let Ok(Reply::Subscriptions(all)) = self.query(node, request::Subscriptions::new()) {
                all.iter()
                    .filter(|topic| topic.received > 0)
                    .for_each(|topic| {
                        _ = self.apps.samples.begin(
                            "publication_copies",
                            Time::ZERO,
                            topic.copies as f64 / topic.received as f64,
                        )
                    });
            }
        }
    }
}
