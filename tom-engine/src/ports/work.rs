//! Gives what arrives on the engine's own ports to streams, services, the directory and transfers, and lets them go on.

use tom_core::api::Input;
use tom_core::identity::Keys;
use tom_core::time::Instant;
use tom_core::wire::port::PortHeader;

use super::live::Arrived;
use super::{HAS_STREAMS, Port};
use crate::Engine;
use crate::engine::Kind;
use crate::services::Doubt;
use crate::wire::web::signal::Signal;

impl<K: Keys> Engine<K> {
    /// Returns false if there was nothing to do.
    pub(crate) fn work_above(&mut self) -> bool {
        if !HAS_STREAMS || self.records.is_restoring() || !core::mem::take(&mut self.live.is_due) {
            return false;
        }
        while let Some(notice) = self.notices.pop_front() {
            if notice.port == Port::FILES {
                self.on_file_notice(notice.from, &notice.payload);
            } else if notice.port == Port::GROUPS {
                self.on_group_frame(notice.from, &notice.payload, false);
            } else {
                self.on_revocation(&notice.payload);
            }
            let _known = self.confirm(self.now, notice.id);
        }
        while let Some(Arrived { from, id, payload }) = self.live.arrived.pop_front() {
            if let Some(id) = id {
                self.feed_or_drain(|| Input::Taken(id));
            }
            match PortHeader::split(&payload) {
                Some((header, frame)) if Port(header.port) == Port::STREAMS => {
                    _ = self.on_stream_frame(from, header, frame)
                }
                Some((header, frame)) if Port(header.port) == Port::GROUPS_LIVE => {
                    _ = self.on_group_frame(from, frame, true)
                }
                Some((header, frame)) if Port(header.port) == Port::TOPICS => {
                    _ = self.on_topic_frame(from, frame)
                }
                Some((header, frame)) if Port(header.port) == Port::CHANNELS => {
                    if let (Some(signals), Some(signal)) = (&mut self.signals, Signal::parse(frame))
                    {
                        signals.push_back((from, signal));
                    }
                }
                Some((_, frame)) => self.on_directory_frame(from, frame),
                None => {}
            }
        }
        while let Some((stream, unproven)) = self.live.settled.pop_front() {
            self.streams.note_settled(self.now, stream, unproven);
        }
        self.expire_loose();
        self.continue_lookups();
        self.continue_attempts();
        self.continue_guests();
        self.continue_transfers();
        self.continue_groups();
        self.continue_topics();
        self.flush_streams();
        self.answer_stream_requests();
        true
    }

    pub(crate) fn above_deadline(&self) -> Option<Instant> {
        if !HAS_STREAMS {
            return None;
        }
        let all = [
            self.live.deadline(),
            self.streams.deadline(),
            self.services.deadline(),
            self.directory.deadline(),
            self.transfers.deadline(),
            self.groups.deadline(),
            self.topics.deadline(),
        ];
        all.into_iter().flatten().min()
    }

    pub(crate) fn restore_above(&mut self, key: crate::StoreKey, record: &[u8]) -> Option<()> {
        let kind = Kind::of(key)?;
        self.live.is_due = true;
        match kind {
            Kind::Contact => self.contacts.restore(record),
            Kind::Blocked | Kind::Port => self.ports.restore(kind, record),
            Kind::Barrier => {
                self.unstore(key);
                Some(())
            }
            _ if !HAS_STREAMS => None,
            Kind::Jumps => self.restore_jumps(record),
            Kind::Transfer => self.transfers.restore(record),
            Kind::Revoked | Kind::Issued => self.services.grants.restore(kind, record),
            Kind::Doubt => {
                self.services.doubt = Doubt::from_record(record);
                Some(())
            }
            Kind::Group | Kind::Entry | Kind::Invitation => self.restore_group(kind, key, record),
            // They have no expiry, so one whose group is gone would stay for ever.
            Kind::Invited | Kind::Post | Kind::Owed => {
                self.restore_group(kind, key, record).or_else(|| {
                    self.unstore(key);
                    None
                })
            }
        }
    }
}
