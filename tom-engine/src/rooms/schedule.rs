//! Who runs when, and why.
//!
//! The rooms run in *rounds*. A round is due when something has arrived, a request has come, a timer has run out, or a
//! room has [asked](crate::context::Context) for one. The order lets one round carry a cause to its last effect: first
//! what has arrived is taken, then each room runs after those whose results it needs, and last the streams send what
//! all of them have written. A room that is idle is skipped.

use tom_core::time::Instant;

use super::Rooms;
use crate::context::Context;

impl Rooms {
    pub(crate) fn run_round(&mut self, cx: &mut dyn Context) {
        if core::mem::take(&mut cx.news().has_restored_retirement) {
            self.shut_out_retired(cx);
        }

        // 1. What has happened. A proof makes room for more frames, so it comes before anybody sends.
        self.take_arrived(cx);
        self.streams.take_settled(cx);
        cx.expire_loose();
        for (tag, member) in core::mem::take(&mut cx.news().members) {
            self.directory.note_member(tag, member);
        }
        // Also without a call under way: a token must not outlive a step of the clock.
        self.streams.tokens.note_clock(cx.now(), cx.unix_ms());
        self.pass_on_return(cx);

        // 2. The directory, since calls and topics wait for the providers that it finds.
        if !self.directory.is_idle() {
            for finding in self.directory.run(cx) {
                self.services.take_providers(cx.now(), &finding);
                self.topics.take_subscribers(cx.now(), finding);
            }
        }

        // 3. Services, since they connect the streams over which files are pulled.
        if !self.services.is_idle() {
            let Self {
                streams, directory, ..
            } = self;
            for connection in self.services.run_attempts(cx, streams, directory) {
                self.transfers.take_connection(connection);
            }
            self.services.run_visits(cx, &self.ports, &mut self.streams);
        }
        if !self.services.revoking.is_idle() {
            self.services.revoking.run(cx, &self.ports);
        }

        // 4. Files, before the groups whose posts and fetches wait for them.
        if !self.transfers.is_idle() {
            self.transfers
                .run(cx, &mut self.streams, &mut self.services);
        }

        // 5. Groups before topics. They share the room for loose frames, and a post has to be proven.
        self.groups.note_links_and_room(cx);
        if !self.groups.is_idle() {
            let (groups, mut below) = self.groups_room();
            groups.run(cx, &mut below);
        }
        if !self.topics.is_idle() {
            let (topics, mut below) = self.topics_room();
            topics.run(cx, &mut below);
        }

        // 6. Streams send what all of those have written.
        if !self.streams.is_idle() {
            self.streams.flush(cx);
        }
    }

    /// What was listed or looked for during an outage has reached only a part of the network.
    fn pass_on_return(&mut self, cx: &mut dyn Context) {
        let now = cx.now();
        let news = cx.news();
        if news.returns.take_due(now) {
            self.directory.on_return(now);
            self.transfers.on_return();
            self.groups.on_return();
            self.topics.on_return(now);
        }
        let is_idle = self.directory.is_idle()
            && self.transfers.is_idle()
            && self.groups.is_idle()
            && self.topics.is_idle();
        if !is_idle && let Some(at) = news.returns.deadline() {
            news.note_due_at(at);
        }
    }

    /// When the next round is due if nothing happens.
    pub(crate) fn deadline(&self) -> Option<Instant> {
        let deadlines = [
            self.streams.deadline(),
            self.directory.deadline(),
            self.services.deadline(),
            self.transfers.deadline(),
            self.groups.deadline(),
            self.topics.deadline(),
        ];
        deadlines.into_iter().flatten().min()
    }
}
