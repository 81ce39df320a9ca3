//! Where two concerns meet.
//!
//! Each input goes to its concern, and what that concern finds out is told to the others from here.
//! The steps are `inline(never)`: as one function, each would need the stack of the deepest.

mod answer;
mod device;
mod door;
mod flow;
mod frames;
mod handshakes;
mod introduce;
mod launch;
mod link;
#[cfg(feature = "open")]
mod open;
mod poll;
mod ports;
mod post;
mod receive;
mod records;
mod renewal;
mod report;
mod send;
mod session_request;
mod tick;

use core::marker::PhantomData;

use crate::api::ports::Admission;
use crate::api::{Command, Input, SendResult, Verdict};
use crate::concern::{Concern, Inputs};
use crate::context::{Context, Fault, HOUSEKEEPING, Step};
use crate::crypto::Suite;
use crate::egress::{LocalJob, Speed};
use crate::entropy::Drbg;
use crate::error::{Misuse, Refusal};
use crate::flow::IfHeap;
use crate::identity::Keys;
use crate::open::{Concerns, Network};
use crate::session::{self, Me, session_key};
use crate::{delivery, routing};
use door::{Door, Hybrid, NOT_OPEN, Traversal};

/// Calls a method of [`Concern`] on every concern.
macro_rules! each_concern {
    ($world:ident.$method:ident($($argument:expr),*)) => {
        $world.session.$method($($argument),*);
        $world.delivery.$method($($argument),*);
        $world.routing.$method($($argument),*);
        $world.open.$method($($argument),*);
    };
}
use each_concern;

/// The pair keys of a `World`, for decrypting a SEAL. A macro, since the other fields have to stay free.
macro_rules! pair_keys {
    ($world:ident) => {
        core::cfg_select! {
            feature = "hybrid" => $world.open.hybrid(),
            _ => (),
        }
    };
}
use pair_keys;

/// Everything that one input may touch, borrowed from the node.
pub(crate) struct World<'a, K, C> {
    pub(crate) cx: Context<'a>,
    pub(crate) me: Me<'a, K>,
    pub(crate) session: session::Sessions<'a>,
    pub(crate) delivery: delivery::Messages<'a>,
    pub(crate) routing: routing::Router<'a>,
    pub(crate) open: Network<'a>,
    pub(crate) admission: IfHeap<Option<&'a dyn Admission>>,
    pub(crate) suite: PhantomData<C>,
}

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// Passes an input to its concern.
    pub(crate) fn input(&mut self, input: Input<'_>) -> Verdict {
        let aged = self.has_ageing();
        #[cfg(feature = "open")]
        if aged {
            self.doubt_commands_if_halted();
        }
        let step = match input {
            Input::Tick => self.tick(),
            Input::Link(event) => self.link_event(event),
            Input::Datagram { link, bytes } => self.datagram(link, bytes),
            Input::Command(command) => self.command(command),
            Input::Sent { ticket, result } => match result {
                SendResult::Sent => Ok(None),
                SendResult::Failed => {
                    // Without this the retry would wait for its timer. Spec DRV-10.
                    let cause = delivery::RetryCause::Refused;
                    self.delivery.retry_sent_over(&self.cx, ticket.link, cause);
                    Ok(None)
                }
            },
            Input::Clock { unix, error: _ } => {
                #[cfg(feature = "open")]
                self.doubt_commands_if_set_ahead(unix);
                self.cx.clock.set(self.cx.now, unix);
                Concerns::on_clock_fed(self);
                self.clock_moved();
                Ok(None)
            }
            Input::Taken(id) => {
                let step =
                    (self.delivery).confirm(&mut self.cx, &mut self.session, &self.routing, id);
                flow::resume_sender(self);
                step
            }
            Input::Restored(_) if cfg!(not(feature = "records")) => {
                Err(Refusal::Misuse(Misuse::BadRecord).into())
            }
            Input::Restored(record) => self.restored(record),
            Input::Persisted { .. } if cfg!(not(feature = "records")) => Ok(None),
            Input::Persisted { key, version, ok } => self.persisted(key, version, ok),
            Input::Check(check) => self.on_check(check),
            Input::Moved { link, observed } => self.on_moved(link, observed),
            Input::Speed {
                link,
                bytes_per_second,
                round_trip,
            } => {
                let speed = Speed::new(bytes_per_second, round_trip);
                self.delivery.on_link_speed(&mut self.cx, link, speed)
            }
            Input::Reseed(seed) => {
                self.streams(|rng| rng.reseed(&seed));
                Ok(None)
            }
        };
        while let Some(sid) = self.session.state.dropped.pop() {
            if self.cx.config.keeps_records() {
                self.cx.out.push_local(LocalJob::Forget(session_key(sid)));
            }
        }
        if !aged && self.has_ageing() {
            self.cx.own.housekeeping = self.cx.now.plus(HOUSEKEEPING);
        }
        match step {
            Ok(id) => Verdict::Accepted(id),
            Err(Fault::Refused(refusal)) => Verdict::Refused(refusal),
            Err(Fault::Dropped(reason)) => Verdict::Dropped(reason),
        }
    }

    #[inline(never)]
    fn command(&mut self, command: Command<'_>) -> Step {
        match command {
            Command::Send(send) => self.send(send).map(Some),
            Command::Read { from, id } => send::send_read(self, from, id.reference),
            Command::Candidates(list) => self.set_candidates(list),

            Command::Recall(id) => self.recall(id),
            #[cfg(feature = "open")]
            Command::Spare(spare) if crate::egress::HAS_SPARE_LINKS => {
                crate::open::spare::describe(&mut self.cx, spare)
            }
            Command::Spare(_) => NOT_OPEN,
            #[cfg(feature = "heap")]
            Command::Distrust(peer) => {
                self.delivery.forget_unproven_to(peer.handle());
                Ok(None)
            }
            #[cfg(not(feature = "heap"))]
            Command::Distrust(_) => NOT_OPEN,
            Command::Unpin(peer) => self.set_pin(&peer, false),
            Command::Pin(peer) => self.set_pin(&peer, true),
            Command::LookUp(_)
            | Command::Near(..)
            | Command::Prepare(_)
            | Command::Unprepare(_)
            | Command::Pause(..)
            | Command::ReportSkip(..)
            | Command::Deposit
            | Command::Resume(..)
            | Command::ExpectPauses(_)
            | Command::Dialling(_)
            | Command::MayShareClock(_)
            | Command::Gossip(_)
            | Command::SetAnchor(_)
            | Command::ReadAnchor(_)
            | Command::ReportGap { .. } => Concerns::command(self, &command).unwrap_or(NOT_OPEN),
        }
    }

    /// Visits every random stream of the node.
    pub(crate) fn streams(&mut self, mut visit: impl FnMut(&mut Drbg)) {
        each_concern!(self.streams(&mut visit));
    }
}
