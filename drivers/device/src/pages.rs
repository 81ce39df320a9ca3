//! The owner moves a device with a new page, and a device turns to its second gateway. Spec: devices, "Moving" and
//! "Recovery".

use tom_core::api::{Incoming, MessageState, Outgoing};
use tom_core::storage::Storage;
use tom_core::time::{Instant, Span};
use tom_core::wire::MessageId;

use crate::{Device, Link, Page, Records, Recovery, Sleep};

/// A new page is tried for so many of the link's patiences, which suffices for both of its gateways.
const TRIAL: u64 = 4;
/// The proof of the command leaves within this part of a patience.
const FAREWELL: u64 = 10;
const LONGEST_STAY: Span = Span::from_secs(3_600);

/// What [`Pages::review`] has done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Change {
    /// Send packets to the gateway of [`Pages::current`] from now on.
    Moved,
    /// A proof has come with the current page, or the recovery key has set its owner. Store it, for the next start.
    Kept,
    /// No proof has come with the new page. Send packets to the gateway of the current one again.
    Reverted,
    /// A page is damaged, this link cannot follow it, or its sender may not send it. Nothing has changed.
    Refused,
}

/// A page that is not followed yet.
#[derive(Clone, Copy, Debug)]
struct Offer {
    /// `None`: it is to be refused.
    page: Option<Page>,
    due: Option<Instant>,
    /// It is from the recovery key, and its owner has not taken over yet.
    is_recovery: bool,
}

impl Offer {
    const fn new(page: Option<Page>, is_recovery: bool) -> Self {
        Self {
            page,
            due: None,
            is_recovery,
        }
    }
}

#[derive(Clone, Copy, Debug)]
struct Trial {
    earlier: Page,
    ends: Instant,
    probe: Option<MessageId>,
}

/// The page that a device follows, and a new one while that is on trial. Only the firmware stores a page, and only one
/// that has worked. So a power cut during a trial brings the earlier page back. Only an owner that the recovery key
/// names is stored at once.
#[derive(Debug)]
pub struct Pages {
    current: Page,
    offer: Option<Offer>,
    trial: Option<Trial>,
    /// Since when the device has waited for its gateway without a proof.
    waits_since: Option<Instant>,
    /// Since the last proof.
    failovers: u8,
    /// Whether the gateway that stands by has answered in its last turn.
    is_spare_alive: bool,
    proofs: u64,
    /// How many messages it had sent at the last proof. If those still wait, the gateway is not to blame.
    sent_before_proof: Option<u64>,
    /// The owner has yet to learn that the device is back, or is somewhere else.
    owes_greeting: bool,
    /// The firmware has yet to store the owner that the recovery key has named.
    owes_store: bool,
}

impl Pages {
    /// `page` is the one with which the device has started.
    #[must_use]
    pub const fn new(page: Page) -> Self {
        Self {
            current: page,
            offer: None,
            trial: None,
            waits_since: None,
            failovers: 0,
            is_spare_alive: false,
            proofs: 0,
            sent_before_proof: None,
            owes_greeting: false,
            owes_store: false,
        }
    }

    /// The page to follow. Its first gateway is the one in use.
    #[must_use]
    pub const fn current(&self) -> &Page {
        &self.current
    }

    /// Give it each message that arrives. Returns whether that was a page or came from the recovery key, and so is no
    /// command.
    pub fn offer(&mut self, message: &Incoming<'_>) -> bool {
        self.offer_bytes(message.from.as_bytes(), message.payload)
    }

    #[doc(hidden)]
    pub fn offer_bytes(&mut self, from: &[u8; 32], payload: &[u8]) -> bool {
        if from == self.current.recipient.as_bytes() {
            return self.offer_from_owner(payload);
        }
        let Some(own) = self.current.recovery.filter(|it| it.names_bytes(from)) else {
            return false;
        };
        // Spec DEV-30.
        let latest = self.recovery_page().and_then(|page| page.recovery);
        let is_later = |new: Recovery| new.date() > latest.unwrap_or(own).date();
        match read_offered(payload).filter(|page| page.recovery.is_some_and(is_later)) {
            Some(page) => self.offer = Some(Offer::new(Some(page), true)),
            // A replay must not displace a page that waits.
            None => self.offer = self.offer.or(Some(Offer::new(None, false))),
        }
        true
    }

    fn offer_from_owner(&mut self, payload: &[u8]) -> bool {
        let is_page = Page::is_meant(payload);
        // One packet may bring the recovery key's page, and the thief's next message.
        if let Some(page) = self.recovery_page() {
            return is_page || page.recipient != self.current.recipient;
        }
        if is_page {
            let page = read_offered(payload).and_then(|page| self.with_own_recovery(page));
            self.offer = Some(Offer::new(page, false));
        }
        is_page
    }

    /// The owner may name a recovery key, but changes neither that nor its date. Spec DEV-29.
    fn with_own_recovery(&self, page: Page) -> Option<Page> {
        let Some(own) = self.current.recovery.filter(|it| it.key().is_some()) else {
            return Some(page);
        };
        let recovery = Some(own);
        (page.recovery?.key() == own.key()).then_some(Page { recovery, ..page })
    }

    fn recovery_page(&self) -> Option<&Page> {
        let offer = self.offer.as_ref().filter(|offer| offer.is_recovery)?;
        offer.page.as_ref()
    }

    /// Call it after each [`Device::run`], with what that has returned. Follow the change, if there is one, and then
    /// the sleep that this returns.
    pub fn review<T: Storage, L: Link, R: Records>(
        &mut self,
        device: &mut Device<'_, T, L, R>,
        now: Instant,
        mut sleep: Sleep,
    ) -> (Sleep, Option<Change>) {
        let change = match self.trial {
            _ if self.recovery_page().is_some() => self.recover(device, now),
            _ if core::mem::take(&mut self.owes_store) => Some(Change::Kept),
            Some(_) => self.judge_trial(device, now),
            None => self.take_offer(device, now),
        };
        let change = change.or_else(|| self.watch_gateway(device, now));
        let recovery_key = self.current.recovery.and_then(|it| it.key());
        device
            .node
            .set_recovery_key(recovery_key.unwrap_or_default());
        let has_new_probe =
            change.is_none() && (self.send_probe(device, now).is_some() || self.greet(device, now));
        let move_due = match self.trial {
            _ if change.is_some() || has_new_probe => Some(now),
            Some(trial) => Some(trial.ends),
            None => self.offer.and_then(|offer| offer.due),
        };
        let failover_due = self.failover_due(device.link);
        let may_try_second = failover_due.is_some() && self.failovers == 0;
        sleep.may_power_off &= move_due.is_none() && !may_try_second;
        (
            sleep.at_most_until(move_due).at_most_until(failover_due),
            change,
        )
    }

    /// Takes over who commands the device. The page stays on offer, so that its way is tried. Spec DEV-30.
    fn recover<T: Storage, L: Link, R: Records>(
        &mut self,
        device: &mut Device<'_, T, L, R>,
        now: Instant,
    ) -> Option<Change> {
        let page = self.offer.take()?.page?;
        if !device.can_follow(&page) {
            return Some(Change::Refused);
        }
        let earlier = self.trial.take().map(|trial| trial.earlier.recipient);
        for former in [earlier, Some(self.current.recipient)].iter().flatten() {
            if *former != page.recipient {
                device.node.give_up_messages_to(former);
            }
        }
        if page.recipient != self.current.recipient {
            device.set_owner(&page.recipient);
            device.node.bar_sessions(now);
            device.node.forget_commands(now);
        }
        self.current.recipient = page.recipient;
        self.current.interval = page.interval;
        self.current.recovery = page.recovery;
        self.offer = Some(Offer::new(Some(page), false));
        self.failovers = 0;
        self.owes_store = true;
        Some(Change::Moved)
    }

    /// Spec DEV-13.
    fn take_offer<T: Storage, L: Link, R: Records>(
        &mut self,
        device: &mut Device<'_, T, L, R>,
        now: Instant,
    ) -> Option<Change> {
        let offer = self.offer.as_mut()?;
        let Some(page) = offer.page.filter(|page| device.can_follow(page)) else {
            self.offer = None;
            return Some(Change::Refused);
        };
        let patience = device.link.patience();
        let farewell = Span::from_millis(patience.as_millis() / FAREWELL);
        if now < *offer.due.get_or_insert(now.plus(farewell)) {
            return None;
        }
        self.offer = None;
        self.trial = Some(Trial {
            earlier: self.current,
            ends: now.plus(patience.times(TRIAL)),
            probe: None,
        });
        self.failovers = 0;
        self.move_to(device, now, &page);
        Some(Change::Moved)
    }

    /// Only the new recipient can prove it, and only through the new gateway. Spec DEV-13.
    fn send_probe<T: Storage, L: Link, R: Records>(
        &mut self,
        device: &mut Device<'_, T, L, R>,
        now: Instant,
    ) -> Option<MessageId> {
        let trial = self.trial.as_mut().filter(|trial| trial.probe.is_none())?;
        let lifetime = Some(trial.ends.since(now));
        let message = Outgoing::new(self.current.recipient, &[]).lifetime(lifetime);
        trial.probe = device.accept(now, message).ok();
        trial.probe
    }

    /// Any message brings the owner's commands, so an empty one is needed only if there is no other. Spec DEV-16.
    fn greet<T: Storage, L: Link, R: Records>(
        &mut self,
        device: &mut Device<'_, T, L, R>,
        now: Instant,
    ) -> bool {
        self.owes_greeting |= device.link.is_cut_off();
        if device.link.is_cut_off() || device.time(now).is_none() {
            return false;
        }
        let message = Outgoing::new(self.current.recipient, &[]).lifetime(Some(LONGEST_STAY));
        core::mem::take(&mut self.owes_greeting)
            && !device.node.has_unsettled()
            && device.accept(now, message).is_ok()
    }

    /// Spec DEV-14.
    fn judge_trial<T: Storage, L: Link, R: Records>(
        &mut self,
        device: &mut Device<'_, T, L, R>,
        now: Instant,
    ) -> Option<Change> {
        let is_proven = self.trial?.probe.is_some_and(|id| is_proven(device, id));
        let trial = self.trial.take_if(|trial| is_proven || trial.ends <= now)?;
        self.failovers = 0;
        if is_proven {
            return Some(Change::Kept);
        }
        // They would take the device's two places for up to a day.
        if self.current.recipient != trial.earlier.recipient {
            device.node.give_up_messages_to(&self.current.recipient);
        }
        self.move_to(device, now, &trial.earlier);
        Some(Change::Reverted)
    }

    /// Spec DEV-15.
    fn watch_gateway<T: Storage, L: Link, R: Records>(
        &mut self,
        device: &mut Device<'_, T, L, R>,
        now: Instant,
    ) -> Option<Change> {
        let (proofs, sent) = (device.node.stats().delivered, device.node.stats().sent);
        if core::mem::replace(&mut self.proofs, proofs) != proofs {
            self.waits_since = None;
            self.sent_before_proof = Some(sent);
            let has_failed_over = core::mem::take(&mut self.failovers) % 2 == 1;
            if has_failed_over && self.trial.is_none() {
                return Some(Change::Kept);
            }
        }
        let lacks_proof = device.node.has_unsettled() && self.sent_before_proof != Some(sent);
        let waits = lacks_proof || device.time(now).is_none() || device.link.is_cut_off();
        self.waits_since = waits.then(|| self.waits_since.unwrap_or(now));
        self.failover_due(device.link).filter(|due| *due <= now)?;
        // The count keeps its parity, which says whether the gateways have changed places.
        self.failovers = self.failovers.checked_add(1).unwrap_or(u8::MAX - 1);
        self.is_spare_alive = device.link.has_answered();
        let swapped = self.current.with_gateways_swapped();
        self.follow(device, now, &swapped);
        Some(Change::Moved)
    }

    /// Each round is twice as long as the last. But proofs may be missing only because the owner is away, so a silent
    /// gateway does not keep the device from one that answers.
    fn failover_due(&self, link: &impl Link) -> Option<Instant> {
        let since = self.waits_since.filter(|_| self.current.second.is_some())?;
        let is_worse = self.is_spare_alive && !link.has_answered();
        let rounds = if is_worse {
            0
        } else {
            (self.failovers / 2).min(16)
        };
        let patience = link.patience();
        Some(since.plus(patience.times(1 << rounds).min(LONGEST_STAY.max(patience))))
    }

    /// After a failover it stays the guest of both, since it cannot tell which has failed. Spec DEV-20.
    fn move_to<T: Storage, L: Link, R: Records>(
        &mut self,
        device: &mut Device<'_, T, L, R>,
        now: Instant,
        page: &Page,
    ) {
        if page.gateway != self.current.gateway {
            device.link.leave_gateway(now);
        }
        self.follow(device, now, page);
    }

    fn follow<T: Storage, L: Link, R: Records>(
        &mut self,
        device: &mut Device<'_, T, L, R>,
        now: Instant,
        page: &Page,
    ) {
        // A session from before has not asked for deadlines.
        if page.recipient != self.current.recipient {
            device.node.bar_sessions(now);
        }
        self.current = *page;
        self.waits_since = None;
        self.owes_greeting = true;
        device.follow(now, page);
    }
}

/// As the owner, the recovery key would be subject to the thief's counters and times. Spec DEV-13.
fn read_offered(payload: &[u8]) -> Option<Page> {
    Page::read(payload).filter(|page| !page.recovery.is_some_and(|it| it.names(&page.recipient)))
}

fn is_proven<T: Storage, L: Link, R: Records>(
    device: &mut Device<'_, T, L, R>,
    id: MessageId,
) -> bool {
    let path = device.node.message_path(id);
    path.is_some_and(|path| matches!(path.state, MessageState::Delivered | MessageState::Read))
}
