//! When the pump runs: in its own task, or for a lone message in its sender's.
//!
//! The task does not ask why it was woken. It takes what every source has, and runs one round.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::{Arc, Mutex, Weak};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::sync::mpsc;
use tokio::time::{Instant as Moment, Sleep};
use tom_host::clock;

use super::{Command, Inputs, Pump, SendRequest};
use crate::media::QuicEvents;

/// The most transport events of one round.
const EVENTS: usize = 128;
/// The most commands of one round, and the most messages.
const COMMANDS: usize = 256;
const SECOND: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_secs(60);

/// What comes into a pump.
pub(crate) struct Intake {
    pub(crate) events: QuicEvents,
    pub(crate) sends: mpsc::Receiver<SendRequest>,
    pub(crate) commands: mpsc::Receiver<Command>,
}

/// Lets a sender run the pump itself. Only the task keeps the pump alive.
#[derive(Debug)]
pub(crate) struct Shortcut(Weak<Mutex<Option<Box<Task>>>>);

struct Task {
    pump: Pump,
    intake: Intake,
    inputs: Inputs,
    alarm: Pin<Box<Sleep>>,
    next_second: Moment,
    next_minute: Moment,
    waker: Waker,
    runtime: Handle,
}

impl Pump {
    /// Runs it until every handle of the node is gone, or one asks for the end.
    pub(crate) fn spawn(self, intake: Intake) -> Shortcut {
        let task = Box::new(Task {
            pump: self,
            intake,
            inputs: Inputs::default(),
            alarm: Box::pin(tokio::time::sleep(SECOND)),
            next_second: Moment::now(),
            next_minute: Moment::now(),
            waker: Waker::noop().clone(),
            runtime: Handle::current(),
        });
        let shared = Arc::new(Mutex::new(Some(task)));
        let shortcut = Shortcut(Arc::downgrade(&shared));
        crate::spawn(async move {
            let ended = poll_fn(|cx| {
                // After a panic in a sender's task, the node ends as it would after one here.
                let Ok(mut task) = shared.lock() else {
                    return Poll::Ready(None);
                };
                if task.as_mut().is_some_and(|task| task.poll(cx).is_pending()) {
                    return Poll::Pending;
                }
                Poll::Ready(task.take())
            });
            if let Some(task) = ended.await {
                task.pump.stop().await;
            }
        });
        shortcut
    }
}

impl Shortcut {
    /// Takes a message through the engine and to its link or the store, without waking the pump's task. Returns the
    /// request if it has to take the channel: messages that come in bursts gain more from sharing a round.
    pub(crate) fn send_if_alone(&self, request: SendRequest) -> Option<SendRequest> {
        if let Some(shared) = self.0.upgrade()
            && let Ok(mut task) = shared.try_lock()
            && let Some(task) = task.as_mut()
            // It must not overtake one in the channel.
            && task.intake.sends.is_empty()
            && task.pump.expects_lone_message()
        {
            task.send(request);
            return None;
        }
        Some(request)
    }
}

impl Task {
    /// Runs one round. Ready: the node ends.
    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        self.waker.clone_from(cx.waker());
        self.pump.carriers.wake_with(cx.waker());
        self.pump.inbox.pump.register(cx.waker());
        let is_open = self.take_inputs(cx);
        self.run_periodic_work();
        self.pump.round(&mut self.inputs);
        if !is_open || self.pump.shutdown.is_some() {
            return Poll::Ready(());
        }
        self.plan_next_round();
        Poll::Pending
    }

    fn send(&mut self, request: SendRequest) {
        // The sender may run on another runtime, or on none.
        let runtime = self.runtime.clone();
        let _entered = runtime.enter();
        self.pump.begin_round();
        self.pump.tick_if_due();
        self.pump.send(request);
        self.pump.finish_round(&mut self.inputs.events);
        self.plan_next_round();
    }

    /// Returns false if the transport has ended, or the last client has gone.
    fn take_inputs(&mut self, cx: &mut Context<'_>) -> bool {
        let Self { intake, inputs, .. } = self;
        let mut is_open = intake.events.take_and_watch(cx, &mut inputs.events, EVENTS);
        // A store that is behind wakes the task with its next commit.
        if !self.pump.is_behind() {
            is_open &= take_and_watch(cx, &mut intake.sends, &mut inputs.sends);
        }
        is_open &= take_and_watch(cx, &mut intake.commands, &mut inputs.commands);
        is_open
    }

    fn run_periodic_work(&mut self) {
        let now = Moment::now();
        if now >= self.next_second {
            self.next_second = now + SECOND;
            self.pump.every_second();
        }
        if now >= self.next_minute {
            self.next_minute = now + MINUTE;
            self.pump.every_minute();
        }
    }

    /// Watches the sources that a round can change: the deadline, a socket that is full now, a new search.
    fn plan_next_round(&mut self) {
        let cx = &mut Context::from_waker(&self.waker);
        let pump = &mut self.pump;
        let due = (Moment::now() + pump.time_to_deadline().min(SECOND)).min(self.next_second);
        // An alarm that is early is left: setting it costs more than waking for nothing now and then.
        if self.alarm.is_elapsed() || self.alarm.deadline() > due {
            self.alarm.as_mut().reset(due);
        }
        let mut has_work = self.alarm.as_mut().poll(cx).is_ready();
        has_work |= pump.media.poll_ready(cx).is_ready();
        has_work |= pump
            .air
            .as_mut()
            .is_some_and(|air| air.poll_ready(cx).is_ready());
        if let Poll::Ready(peer) = pump.bootstrap.poll_nearby(cx) {
            pump.engine.found_nearby(clock::now(), peer);
            has_work = true;
        }
        if has_work {
            self.waker.wake_by_ref();
        }
    }
}

/// Takes what fits into a round, and has the task woken when there is more. Returns false if the channel has ended.
fn take_and_watch<T>(
    cx: &mut Context<'_>,
    from: &mut mpsc::Receiver<T>,
    into: &mut Vec<T>,
) -> bool {
    while into.len() < COMMANDS {
        match from.poll_recv_many(cx, into, COMMANDS - into.len()) {
            Poll::Ready(0) => return false,
            Poll::Ready(_) => {}
            Poll::Pending => return true,
        }
    }
    cx.waker().wake_by_ref();
    true
}
