//! A thief has the keys of the owner and of the gateway, and the recovery key takes the device back.
//! Spec: devices, "Recovery".

use tom_core::wire::MessageId;
use tom_device::{Change, Page, Pages, Recovery};

use super::episodes::model;
use super::firmware::Model;
use super::story::{INTERVAL, NOWHERE, Story};
use super::world::{OWNER, STRANGERS, World};
use crate::common::{EPOCH, HOUR, MINUTE, address};

const RECOVERY: usize = STRANGERS.end;
/// The owner that the recovery key names.
const HEIR: usize = RECOVERY + 1;
/// Further keys of the thief. With the stolen one, they fill the device's contacts and sessions.
const ALIASES: [usize; 2] = [HEIR + 1, HEIR + 2];
const THIEVES: [usize; 3] = [OWNER, ALIASES[0], ALIASES[1]];
/// Within what the other nodes tolerate.
const CLOCK_LEAD_S: u64 = 250;

impl World {
    fn send_page(&mut self, from: usize, page: &Page) -> MessageId {
        self.send(from, page.write(&mut [0; _]), None)
    }

    /// As `tom provision --recovery` writes it now.
    fn dated(&self, key: Option<usize>) -> Recovery {
        Recovery::new(key.map(address).as_ref(), 1_000 * EPOCH + self.now)
    }

    fn await_proof(&mut self, from: usize, id: MessageId) {
        let is_proven = |world: &Self| world.computers[from].proven.contains_key(&id);
        assert!(self.run_until(3 * HOUR, is_proven), "{from} is not heard");
    }

    /// Returns the first change that is no move.
    fn verdict_on(&mut self, from: usize, payload: &[u8]) -> Change {
        let id = self.send(from, payload, None);
        let has_run = |world: &Self| {
            let mut runs = world.firmware.witness().runs.iter();
            runs.any(|run| run.id == id.reference())
        };
        let mut known = 0;
        let end = self.now + 3 * HOUR;
        while !has_run(self) {
            assert!(self.now < end, "{from} is not heard");
            known = self.firmware.witness().changes.len();
            self.run_until(end - self.now, |it| {
                has_run(it) || it.firmware.witness().changes.len() > known
            });
        }
        let verdict = |world: &Self| {
            let new = &world.firmware.witness().changes[known..];
            new.iter().find(|change| **change != Change::Moved).copied()
        };
        assert!(self.run_until(2 * HOUR, |it| verdict(it).is_some()));
        let change = verdict(self).unwrap();
        self.await_proof(from, id);
        change
    }

    fn verdict_on_page(&mut self, from: usize, page: &Page) -> Change {
        self.verdict_on(from, page.write(&mut [0; _]))
    }

    fn is_owned_by(&self, number: usize) -> bool {
        self.firmware.stored_page.recipient == address(number)
    }

    fn has_left_heir(&self) -> bool {
        self.firmware.page().recipient != address(HEIR)
    }

    fn thief(&self) -> Option<usize> {
        THIEVES.into_iter().find(|number| self.is_owned_by(*number))
    }
}

impl Story {
    /// The end of a story, since the judge knows only one owner.
    pub(super) fn theft(&mut self) {
        self.name_recovery_key();
        let mut older = self.world.firmware.stored_page;
        older.recovery = Some(self.world.dated(Some(RECOVERY)));
        self.thief_digs_in();
        let page = self.page_for_heir();
        self.recover(&page);
        self.thief_tries_again(&older);
        self.check_theft(&page);
    }

    fn name_recovery_key(&mut self) {
        let mut page = self.world.page(self.gateway_in_use(), None);
        page.recovery = Some(self.world.dated(Some(RECOVERY)));
        assert_eq!(self.world.verdict_on_page(OWNER, &page), Change::Kept);
        self.world.start(HEIR);
        self.world.run(MINUTE);
    }

    fn page_for_heir(&self) -> Page {
        let mut page = self.world.page(self.other_gateway(), None);
        page.recipient = address(HEIR);
        page.recovery = Some(self.world.dated(Some(RECOVERY)));
        page
    }

    fn thief_digs_in(&mut self) {
        self.note("a theft");
        let mut page = self.world.firmware.stored_page;
        match self.below(4) {
            0 => page.recovery = None,
            1 => page.recovery = Some(self.world.dated(None)),
            2 => page.recovery = Some(self.world.dated(Some(ALIASES[0]))),
            _ => page.recipient = address(RECOVERY),
        }
        assert_eq!(self.world.verdict_on_page(OWNER, &page), Change::Refused);
        let count = self.below(3) as usize;
        self.thief_takes_other_keys(count);
    }

    fn thief_takes_other_keys(&mut self, count: usize) {
        let own = self.world.firmware.stored_page;
        for alias in ALIASES.into_iter().take(count) {
            self.note("the thief takes another key, and dates its page far ahead");
            self.world.start(alias);
            self.world.run(MINUTE);
            let mut page = own;
            page.recipient = address(alias);
            page.recovery = Some(Recovery::new(Some(&address(RECOVERY)), u64::MAX));
            let thief = self.world.thief().unwrap();
            assert_eq!(self.world.verdict_on_page(thief, &page), Change::Kept);
        }
    }

    /// Each page leads to an owner that does not exist, so one is nearly always on trial.
    fn thief_keeps_busy(&mut self, thief: usize, own: &Page, has_pages: bool) {
        let mut page = *own;
        page.recipient = address(NOWHERE);
        for _ in 0..8 {
            self.world.send(thief, b"open", Some(HOUR));
            if has_pages {
                self.world.send_page(thief, &page);
            }
        }
    }

    /// As the manual says, the page is sent again until the new owner has the device, and then by that owner.
    fn recover(&mut self, page: &Page) {
        let (thief, own) = (self.world.thief().unwrap(), self.world.firmware.stored_page);
        let earlier_cuts = self.world.firmware.witness().cuts;
        let (has_pages, has_cuts) = (self.below(2) == 0, self.below(2) == 0);
        self.note(&format!("recovery; pages: {has_pages}, cuts: {has_cuts}"));
        self.world.start(RECOVERY);
        self.world.run(MINUTE);
        self.thief_keeps_busy(thief, &own, has_pages);
        self.wait_a_while();
        for tries in 0.. {
            let cuts = self.world.firmware.witness().cuts;
            let after = (has_cuts && tries < 2).then(|| self.below(40));
            self.world.firmware.plan_failure(after);
            let id = self.world.send_page(RECOVERY, page);
            self.world.await_proof(RECOVERY, id);
            if self.world.run_until(MINUTE, |it| it.is_owned_by(HEIR)) {
                break;
            }
            let was_cut = self.world.firmware.witness().cuts > cuts;
            assert!(was_cut, "the device has heard, and stays the thief's");
        }
        let heard = self.world.firmware.witness().runs.len();
        self.thief_keeps_busy(thief, &own, has_pages);
        if has_cuts {
            self.wait_a_while();
            self.world.firmware.plan_failure(None);
            self.world.firmware.cut_power(self.world.now);
        }
        assert!(!self.world.run_until(HOUR, World::has_left_heir));
        // A stranger's page is a command like any other, and its last byte may reset this firmware.
        let was_cut = self.world.firmware.witness().cuts > earlier_cuts;
        if was_cut && self.world.firmware.stored_page != *page {
            assert_eq!(self.world.verdict_on_page(HEIR, page), Change::Kept);
        }
        let runs = &self.world.firmware.witness().runs[heard..];
        let has_got_in = runs.iter().any(|run| run.from == address(thief));
        assert!(!has_got_in || !self.world.firmware.model.only_owner);
    }

    fn thief_tries_again(&mut self, older: &Page) {
        self.note("the thief replays an older page of the recovery key");
        assert_eq!(self.world.verdict_on_page(RECOVERY, older), Change::Refused);
        assert_eq!(self.world.verdict_on(RECOVERY, b"open"), Change::Refused);
        let mut page = *older;
        page.recovery = Some(self.world.dated(Some(RECOVERY)));
        self.world.send_page(OWNER, &page);
        self.world.run(2 * INTERVAL);
        self.world.firmware.cut_power(self.world.now);
    }

    fn check_theft(&mut self, page: &Page) {
        let loot = |world: &World| THIEVES.map(|it| world.computers[it].received.len());
        let (before, readings) = (loot(&self.world), self.world.computers[HEIR].received.len());
        let id = self.world.send(HEIR, b"from the heir", None);
        self.world.await_proof(HEIR, id);
        self.world.run(2 * INTERVAL);
        assert_eq!(self.world.firmware.stored_page, *page);
        assert!(self.world.computers[HEIR].received.len() > readings);
        assert_eq!(loot(&self.world), before, "the thief still gets readings");
        let runs = self.world.firmware.witness().runs.iter();
        let senders = Vec::from_iter(runs.filter(|run| run.is_command).map(|run| run.from));
        assert!(senders.contains(&address(HEIR)));
        assert!(!senders.contains(&address(RECOVERY)));
    }
}

/// Its page names the recovery key, which is running.
fn protected(model: Model) -> Story {
    let mut story = Story::begin(1, model);
    story.name_recovery_key();
    story.world.start(RECOVERY);
    story.world.run(MINUTE);
    story
}

/// DEV-29, DEV-30.
// Covers: DEV-29, DEV-30
#[test]
fn the_recovery_key_takes_a_device_from_a_thief_for_good() {
    let kinds = [(false, false), (false, true), (true, false), (true, true)];
    for (seed, (has_radio, sleeps)) in (1..).zip(kinds) {
        Story::begin(seed, model(has_radio, sleeps)).theft();
    }
}

/// DEV-30.
#[test]
fn a_recovery_page_that_leads_nowhere_falls_back_to_the_gateway_but_not_to_the_thief() {
    let mut story = protected(model(false, false));
    let mut page = story.page_for_heir();
    page.address = story.world.page(NOWHERE, None).address;
    let gateway = story.world.firmware.page().gateway;
    assert_eq!(story.world.verdict_on_page(RECOVERY, &page), Change::Kept);
    let has_reverted = |it: &World| it.firmware.witness().changes.contains(&Change::Reverted);
    assert!(story.world.run_until(HOUR, has_reverted));
    let current = story.world.firmware.page();
    assert_eq!(
        (current.gateway, current.recipient),
        (gateway, address(HEIR))
    );
    assert_eq!(*current, story.world.firmware.stored_page);
    let id = story.world.send(HEIR, b"from the heir", None);
    story.world.await_proof(HEIR, id);
}

/// DEV-30. A report for the thief and the test of its page take both of the device's places for messages.
// Covers: DEV-29, DEV-30
#[test]
fn the_recovery_key_ends_the_trial_of_a_thiefs_page() {
    let mut story = protected(model(false, false));
    let page = story.page_for_heir();
    let world = &mut story.world;
    let mut bait = world.firmware.stored_page;
    bait.recipient = address(NOWHERE);
    let id = world.send_page(OWNER, &bait);
    world.await_proof(OWNER, id);
    world.computers[OWNER].stop();
    world.firmware.request(world.now, b"report".to_vec());
    world.run(10_000);
    assert_eq!(*world.firmware.page(), bait);

    world.send_page(RECOVERY, &page);
    assert!(world.run_until(MINUTE, |it| it.firmware.stored_page == page));
    assert!(!world.run_until(INTERVAL, World::has_left_heir));
}

#[test]
fn a_sleeper_hears_the_recovery_key_at_its_next_wake_up() {
    for has_radio in [false, true] {
        let mut story = protected(model(has_radio, true));
        let page = story.page_for_heir();
        story.world.send_page(RECOVERY, &page);
        assert!(story.world.run_until(INTERVAL, |it| it.is_owned_by(HEIR)));
    }
}

/// DEV-30.
// Covers: DEV-29, DEV-30
#[test]
fn the_thiefs_clock_costs_the_new_owner_no_command() {
    for has_clock in [false, true] {
        let mut story = protected(Model {
            has_clock,
            ..model(false, false)
        });
        let page = story.page_for_heir();
        let world = &mut story.world;
        world.computers[OWNER].stop();
        world.computers[OWNER].epoch += CLOCK_LEAD_S;
        world.start(OWNER);
        let id = world.send(OWNER, b"open", None);
        world.await_proof(OWNER, id);
        world.firmware.cut_power(world.now);
        let (began, id) = (world.now, world.send_page(RECOVERY, &page));
        world.await_proof(RECOVERY, id);
        assert!(world.run_until(MINUTE, |it| it.firmware.stored_page == page));
        world.firmware.cut_power(world.now);
        assert!(world.now - began < 1_000 * CLOCK_LEAD_S / 2);
        let id = world.send(HEIR, b"from the heir", None);
        world.await_proof(HEIR, id);
    }
}

/// DEV-29. The thief's keys hold the contacts and sessions, and its helpers' messages the room for SEALs.
// Covers: DEV-29, DEV-30
#[test]
fn full_tables_do_not_keep_the_recovery_key_out() {
    let mut story = protected(Model {
        only_owner: false,
        ..model(false, false)
    });
    story.thief_takes_other_keys(1);
    for number in STRANGERS {
        story.world.start(number);
        story.world.run(3_000);
        for _ in 0..4 {
            story.world.send(number, b"hello", None);
        }
    }
    story.world.run(INTERVAL);
    STRANGERS.for_each(|number| story.world.computers[number].stop());
    let mut page = story.world.firmware.stored_page;
    page.recipient = address(ALIASES[1]);
    story.world.start(ALIASES[1]);
    assert_eq!(story.world.verdict_on_page(ALIASES[0], &page), Change::Kept);

    let page = story.page_for_heir();
    story.world.send_page(RECOVERY, &page);
    assert!(story.world.run_until(MINUTE, |it| it.is_owned_by(HEIR)));
}

/// DEV-30.
#[test]
fn a_command_right_behind_the_recovery_keys_page_does_not_run() {
    let (thief, key) = (address(OWNER), address(RECOVERY));
    let mut page = Page::new(thief, address(NOWHERE));
    page.recovery = Some(Recovery::new(Some(&key), 1));
    let mut pages = Pages::new(page);
    assert!(!pages.offer_bytes(thief.as_bytes(), b"open"));
    page.recipient = address(HEIR);
    page.recovery = Some(Recovery::new(Some(&key), 2));
    assert!(pages.offer_bytes(key.as_bytes(), &page.to_bytes()));
    assert!(pages.offer_bytes(thief.as_bytes(), b"open"));
}

/// DEV-29.
// Covers: DEV-29, DEV-30
#[test]
fn only_the_recovery_key_replaces_or_removes_itself() {
    let mut story = protected(model(false, false));
    let (world, successor) = (&mut story.world, ALIASES[0]);
    world.start(successor);
    let mut page = world.firmware.stored_page;
    for (from, key) in [(RECOVERY, Some(successor)), (successor, None)] {
        page.recovery = None;
        assert_eq!(world.verdict_on_page(from, &page), Change::Refused);
        page.recovery = Some(world.dated(key));
        assert_eq!(world.verdict_on_page(OWNER, &page), Change::Refused);
        assert_eq!(world.verdict_on_page(from, &page), Change::Kept);
        world.run(MINUTE);

        let mut late = page;
        late.recovery = Some(world.dated(Some(from)));
        let id = world.send_page(from, &late);
        world.run(INTERVAL);
        assert!(!world.computers[from].proven.contains_key(&id));
        assert_eq!(world.firmware.stored_page, page);
    }
    page.recovery = None;
    assert_eq!(world.verdict_on_page(OWNER, &page), Change::Kept);
}
