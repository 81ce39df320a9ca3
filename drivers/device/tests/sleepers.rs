//! Spec: sleep. `--nocapture` prints the figures.

use crate::cell::{Cell, GATEWAY, Keeps, SENSOR};
use crate::common::{HOUR, MINUTE};

const DAY: i64 = 86_400;

/// One sensor of each kind, beside the gateway and behind a repeater.
fn each_cell() -> impl Iterator<Item = Cell> {
    let kinds = [Keeps::Ram, Keeps::MemoAndFlash, Keeps::Flash].into_iter();
    let ways = [(false, true), (true, true), (false, false), (true, false)];
    kinds.flat_map(move |keeps| {
        ways.into_iter().map(move |(has_repeater, is_pinned)| {
            println!("keeps {keeps:?}, repeater {has_repeater}, pinned {is_pinned}");
            let mut cell = Cell::new(1);
            cell.keeps = keeps;
            cell.has_repeater = has_repeater;
            cell.is_pinned = is_pinned;
            cell
        })
    })
}

/// SLP-1, SLP-15, SLP-18.
// Covers: SLP-1, SLP-18
#[test]
fn a_reading_takes_under_a_second_of_listening_and_a_third_of_an_erase() {
    for mut cell in each_cell() {
        assert_eq!(cell.proven_in(99), 99);
        let sensor = &cell.stations[SENSOR];
        let erases = sensor.chip.0.borrow().1;
        println!(
            "  100 readings: {} ms sent, {} ms listened, {erases} erases",
            sensor.airtime, sensor.listened
        );
        assert!(erases <= 30);
        if !cell.has_repeater && cell.keeps != Keeps::Flash {
            assert!(sensor.listened < 100_000);
        }
    }
}

/// SLP-2, SLP-7, SLP-8, SLP-10, SLP-12.
#[test]
fn commands_cost_no_airtime_until_the_next_wake_up_and_all_arrive_then() {
    for mut cell in each_cell() {
        cell.run(3 * HOUR);
        for day in 1..=3 {
            let airtime = cell.stations[GATEWAY].airtime;
            cell.command(SENSOR, b"first");
            cell.command(SENSOR, &[7; 300]);
            cell.run(MINUTE);
            assert_eq!(cell.stations[GATEWAY].airtime, airtime);
            cell.run(HOUR - MINUTE);
            assert_eq!(cell.stations[GATEWAY].log.proven.len(), 2 * day);
            cell.run(22 * HOUR);
            assert_eq!(cell.stations[SENSOR].log.messages.len(), 2 * day);
        }
    }
}

/// SLP-12.
#[test]
fn a_gateway_that_has_forgotten_a_sleeper_knows_it_after_one_reading() {
    for mut cell in each_cell() {
        cell.run(3 * HOUR);
        cell.restart_gateway(MINUTE);
        cell.run(HOUR);
        let id = cell.command(SENSOR, b"close");
        cell.run(HOUR);
        assert_eq!(cell.stations[GATEWAY].log.proven, [id]);
    }
}

/// SLP-4, SLP-5, SLP-6.
#[test]
fn the_third_reading_after_a_wrong_time_is_proven() {
    for error in [-DAY, 400 * DAY] {
        for mut cell in each_cell() {
            cell.clock_error = error;
            cell.run(2 * HOUR);
            cell.clock_error = 0;
            cell.restart_gateway(MINUTE);
            cell.run(2 * HOUR);
            assert_eq!(cell.proven_in(5), 5, "{error}");
        }
    }
}

/// SLP-14.
// Covers: SLP-14
#[test]
fn a_day_without_a_gateway_costs_a_sleeper_under_two_minutes_an_hour() {
    let mut cell = Cell::new(1);
    cell.run(2 * HOUR);
    cell.restart_gateway(24 * HOUR);
    cell.run(24 * HOUR);
    let sensor = &cell.stations[SENSOR];
    println!(
        "a day without a gateway: {} ms sent, {} ms listened",
        sensor.airtime, sensor.listened
    );
    assert!(sensor.listened < 24 * 2 * MINUTE);
    assert_eq!(cell.proven_in(3), 3);
}

/// SLP-15.
// Covers: SLP-15
#[test]
fn a_device_that_loses_its_ram_twice_a_minute_keeps_its_duty_cycle_and_goes_on() {
    let mut cell = Cell::new(1);
    cell.keeps = Keeps::MemoAndFlash;
    cell.interval = MINUTE / 2;
    let mut airtime = Vec::new();
    for _ in 0..36 {
        cell.run(10 * MINUTE);
        airtime.push(cell.stations[SENSOR].airtime);
    }
    assert!(airtime.windows(7).all(|hour| hour[6] - hour[0] <= 36_000));
    assert!(airtime[35] - airtime[23] > 30_000);
}

#[test]
fn readings_and_commands_cross_a_channel_that_loses_a_tenth() {
    let mut cell = Cell::new(10);
    cell.loss_percent = 10;
    cell.has_repeater = true;
    cell.run(3 * HOUR);
    for sensor in SENSOR..SENSOR + 10 {
        cell.command(sensor, b"close");
    }
    assert!(cell.proven_in(20) >= 198);
    assert_eq!(cell.stations[GATEWAY].log.proven.len(), 10);
}

/// DEV-11.
// Covers: DEV-11
#[test]
fn fifty_meters_that_wake_on_the_hour_spread_out_by_themselves() {
    let mut cell = Cell::new(50);
    cell.keeps = Keeps::MemoAndFlash;
    cell.are_hidden = true;
    cell.wake_together();
    cell.run(24 * HOUR);
    let proven = cell.proven_in(24);
    println!("{proven} of 1200 readings");
    assert!(100 * proven >= 95 * 1_200);
}

/// Switches all on within an hour, sends each a command, and restarts the gateway without its state.
fn recovers(sensors: usize, duty: u16, hours: u64) {
    let mut cell = Cell::new(sensors);
    cell.duty = duty;
    cell.run(hours * HOUR);
    for sensor in SENSOR..SENSOR + sensors {
        cell.command(sensor, b"close");
    }
    cell.run(HOUR + MINUTE);
    let commands = cell.stations[GATEWAY].log.proven.len();
    cell.restart_gateway(HOUR);
    cell.run(hours * HOUR);
    let proven = cell.proven_in(24);
    println!(
        "{sensors} sleepers: {commands} commands in an hour; {proven} of {} readings",
        24 * sensors
    );
    assert!(100 * proven >= 99 * 24 * sensors);
}

/// SLP-16, SLP-17.
// Covers: SLP-16, SLP-17
#[test]
fn a_hundred_and_twenty_sleepers_recover_at_a_duty_cycle_of_one_percent() {
    recovers(120, 10, 48);
}

#[test]
#[ignore = "takes a minute"]
fn five_hundred_sleepers_recover_at_a_duty_cycle_of_ten_percent() {
    recovers(500, 100, 4);
}
