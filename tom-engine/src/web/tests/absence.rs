//! Tabs that lose their network or are frozen, and come back.

use super::*;

const PHONE: u8 = 2;
const FRIEND: u8 = 3;
const TEN_MINUTES: u64 = 600;
/// Shorter than a link's idle timeout, so both ends still think that their link is up.
const MOMENT: u64 = 15;

impl Web {
    /// The phone has talked to the native node and to another tab.
    fn with_phone(direct: bool) -> Self {
        let mut web = Self::with_tabs(PHONE..FRIEND + 1, direct);
        web.run(10);
        for other in [NATIVE, FRIEND] {
            web.proves(2, PHONE, other);
            web.proves(2, other, PHONE);
        }
        web.run(10);
        web
    }

    fn tell_phone(&mut self, event: PageEvent) {
        let phone = self.tabs.get_mut(&PHONE).unwrap();
        phone.page_event(self.now, event);
    }

    /// Nothing reaches the phone for so long, and nobody is told.
    fn lose_phone_for(&mut self, secs: u64) {
        let lost = self
            .wires
            .extract_if(.., |from, to| from.0 == PHONE || to.0 == PHONE);
        let ends: Vec<_> = lost.map(|(end, _)| end).collect();
        self.cut_off.push(PHONE);
        let idle_secs = crate::noise::IDLE_TIMEOUT.as_millis() / 1_000;
        self.run(secs.min(idle_secs));
        if secs > idle_secs {
            for (_, id) in ends.into_iter().filter(|end| end.0 == NATIVE) {
                self.time_out_at_native(id);
            }
            self.run(secs - idle_secs);
        }
        self.cut_off.clear();
    }

    /// Writes to the phone and from it. Returns each message with its sender.
    fn write_both_ways(&mut self) -> Vec<(u8, tom_core::wire::MessageId)> {
        let mut mail = Vec::new();
        for other in [NATIVE, FRIEND] {
            mail.push((PHONE, self.send(PHONE, other, b"from the phone")));
            mail.push((other, self.send(other, PHONE, b"to the phone")));
        }
        mail
    }

    #[track_caller]
    fn proves_within_three_seconds(
        &mut self,
        mail: &[(u8, tom_core::wire::MessageId)],
        case: &str,
    ) {
        self.run(3);
        let proven: Vec<_> = mail
            .iter()
            .map(|(from, id)| self.is_proven(*from, *id))
            .collect();
        assert!(!proven.contains(&false), "{case}: {proven:?}");
    }

    /// Those after the one by which the phone has joined. Chromium doubles its delay for each that has failed.
    fn redials_of_five_minutes(&self) -> usize {
        let opened = self.opened.iter();
        let dials = opened.filter(|(tab, _, url)| *tab == PHONE && url.starts_with("https"));
        let ages = dials.skip(1).map(|(_, at, _)| self.now.since(*at));
        ages.filter(|age| *age < Span::from_secs(300)).count()
    }
}

// Covers: WEB-12
#[test]
fn waiting_mail_moves_both_ways_within_three_seconds_of_the_networks_return() {
    for secs in [MOMENT, 100, TEN_MINUTES] {
        for (direct, browser_knows) in [(true, true), (true, false), (false, true)] {
            let case = format!("{secs} s, direct: {direct}, browser knows: {browser_knows}");
            let mut web = Web::with_phone(direct);
            if browser_knows {
                web.tell_phone(PageEvent::Offline);
            }
            let mail = web.write_both_ways();
            web.lose_phone_for(secs);
            assert!(web.redials_of_five_minutes() <= 7, "{case}");
            web.tell_phone(PageEvent::Online);
            web.proves_within_three_seconds(&mail, &case);
            assert_eq!(web.is_linked(PHONE, FRIEND), direct, "{case}");
        }
    }
}

// Covers: WEB-12
#[test]
fn waiting_mail_moves_both_ways_within_three_seconds_after_ten_minutes_frozen() {
    for direct in [true, false] {
        let mut web = Web::with_phone(direct);
        let mail = web.write_both_ways();
        let phone = web.tabs.remove(&PHONE).unwrap();
        web.lose_phone_for(TEN_MINUTES);
        web.tabs.insert(PHONE, phone);
        web.proves_within_three_seconds(&mail, &format!("direct: {direct}"));
        assert_eq!(web.is_linked(PHONE, FRIEND), direct);
    }
}

#[test]
fn a_sleep_that_only_the_wall_clock_shows_replaces_the_links() {
    let mut web = Web::with_tabs(PHONE..PHONE + 1, true);
    web.lose_phone_for(1);
    let phone = web.tabs.get_mut(&PHONE).unwrap();
    let woken_ms = phone.context().unix_ms() + 1_000 * TEN_MINUTES;
    phone.engine.clock(web.now, woken_ms);
    web.run_until(2, |web| {
        web.dialled(PHONE).len() == 2 && web.is_linked(PHONE, NATIVE)
    });
}

#[test]
fn a_dial_that_hangs_begins_anew_when_the_network_returns() {
    let mut web = Web::with_tabs(PHONE..PHONE + 1, true);
    web.dials_hang = true;
    web.cut(PHONE, None);
    web.run(3);
    web.dials_hang = false;
    web.tell_phone(PageEvent::Online);
    web.run_until(1, |web| web.is_linked(PHONE, NATIVE));
}

// Covers: WEB-12
#[test]
fn a_page_that_is_shown_often_keeps_good_links_and_finds_dead_ones() {
    let mut web = Web::with_phone(true);
    let opened = web.opened.len();
    for _ in 0..60 {
        web.tell_phone(PageEvent::Shown);
        web.run(1);
    }
    assert_eq!(web.opened.len(), opened);
    web.lose_phone_for(5);
    web.tell_phone(PageEvent::Shown);
    web.run_until(5, |web| web.dialled(PHONE).len() == 2);
}

// Covers: WEB-12
#[test]
fn no_number_of_returns_makes_a_storm_of_dials() {
    for (event, most) in [(PageEvent::Shown, 11), (PageEvent::Online, 15)] {
        let mut web = Web::with_tabs(PHONE..PHONE + 1, true);
        web.stop_native();
        for _ in 0..TEN_MINUTES {
            web.tell_phone(event);
            web.run(1);
            assert!(web.redials_of_five_minutes() <= most, "{event:?}");
        }
    }
}

// Covers: WEB-13
#[test]
fn a_browser_that_says_it_is_offline_still_dials_loopback_freely_and_others_once_a_minute() {
    let mut web = Web::new();
    web.open_tab(PHONE, true);
    web.tell_phone(PageEvent::Offline);
    web.call(
        PHONE,
        request::Join::new(format!("tom://{}@127.0.0.1:1", key(9))),
    );
    web.run(20);
    assert_eq!(web.dialled(PHONE).len(), 5);

    let mut web = Web::with_tabs(PHONE..PHONE + 1, true);
    web.tell_phone(PageEvent::Offline);
    web.stop_native();
    web.run(20);
    assert_eq!(web.dialled(PHONE).len(), 2);
    web.cut_off.clear();
    web.run_until(60, |web| web.is_linked(PHONE, NATIVE));
}
