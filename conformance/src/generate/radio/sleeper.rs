//! A sleeper's own side: when it listens, how it gets the time, and its airtime.

use anyhow::Result;
use serde_json::json;

use super::gateways::{CALL, beacon, join};
use super::play::*;
use super::sleep::{AWAKE, MAIL, STRANGER, Sensor};
use crate::craft::*;
use crate::generate::sheet::Sheet;

const SECTION: &str = "conformance-addons.md#sleeper";
const REJOIN: u8 = 0x44;
const HOUR: u64 = 60 * MINUTE;
/// At SF7. Spec: radio, "Time".
const ROUND_TRIP: u64 = 5_388;
const REPLY_TIME: u64 = 188;
const SLOT: u64 = 26;
/// Less than a round trip, whether that counts from the start of a packet or from its end.
const NEARLY: u64 = ROUND_TRIP - 500;

/// The steps that cases share. `A` is the next hop to the gateway.
struct Life {
    sensor: Sensor,
    /// As `air` shows it.
    rejoin: Vec<u8>,
    unpinned: Play,
    /// A pinned sleeper whose first REJOIN has just left.
    asking: Play,
    /// The same, a minute after its TIME.
    joined: Play,
}

/// The GOT and the TIME for the latest REJOIN. `damage` changes each byte of the `mac`.
fn hears_time(play: &Play, unix: u32, is_guest: bool, damage: u8) -> Play {
    let time = cat![
        [0x46, 0, 0],
        unix.to_le_bytes(),
        [is_guest.into()],
        [damage; 8]
    ];
    play.hears(A, play.name, &[&[0x0A, 0, 0], &time])
        .and(json!({ "answers": true }))
}

fn takes_time(play: &Play, unix: u32, is_guest: bool) -> Play {
    hears_time(play, unix, is_guest, 0).tells(json!({ "is": "clock", "unix": unix }))
}

impl Life {
    fn new(sheet: &mut Sheet) -> Result<Self> {
        let sensor = Sensor {
            peer: sheet.peer()?,
            gateway: sheet.peer()?,
        };
        let rejoin = patched(&sensor.rejoin(0)?, 48, &[0; 16]);
        let unpinned = Play::new(sensor.peer.clone()).set(json!({
            "relay": false, "join": true, "unix": null, "sleeps": true, "guestKey": hex(&sensor.key()?),
        }));
        let started = unpinned
            .set(json!({ "pinned": sensor.gateway.pk }))
            .waits(MINUTE);
        let asking = started
            .says(ALL, &rejoin, 1)
            .says(ALL, &sensor.mark(AWAKE), 1)
            .at_once();
        let joined = takes_time(&asking, UNIX, true);
        Ok(Self {
            sensor,
            rejoin,
            unpinned,
            asking,
            joined,
        })
    }

    /// Readings of different numbers are different envelopes.
    fn reading(&self, number: usize) -> Result<Vec<u8>> {
        data(&self.sensor.gateway.handle, 17 + number)
    }

    /// An envelope leaves without a REJOIN.
    fn reports(&self, play: &Play, envelope: &[u8]) -> Play {
        let sent = play.sends(envelope).says(A, &short(envelope), 1);
        sent.says(A, &self.sensor.mark(AWAKE), 1).at_once()
    }

    /// A reading, and its proof with these marks.
    fn proven(&self, play: &Play, reading: &[u8], marks: &[&[u8]]) -> Result<Play> {
        let answer = reply(0x24, reading, &SECRET)?;
        let records = [&[answer.as_slice()], marks].concat();
        let heard = self.reports(play, reading).hears(A, play.name, &records);
        Ok(heard.gives(&ack(expiry(reading)?, &reference_of(reading)?, &SECRET)))
    }

    /// A REJOIN leaves in the last step, whatever else does.
    fn rejoins(&self, play: Play, to: Name) -> Play {
        play.watching(&[REJOIN]).says(to, &self.rejoin, 1).at_once()
    }

    /// The next hop confirms a reading, but no proof follows.
    fn unproven(&self, reading: &[u8]) -> Result<Play> {
        let taken = json!({ "is": "taken", "refs": [hex(&reference_of(reading)?)] });
        Ok(self
            .reports(&self.joined, reading)
            .gets(A, &got(reading))
            .tells(taken))
    }
}

pub(in crate::generate) fn cases(sheet: &mut Sheet) -> Result<()> {
    let life = Life::new(sheet)?;
    sheet.group("mesh");
    time(sheet, &life)?;
    listening(sheet, &life)?;
    rejoining(sheet, &life)?;
    beacons(sheet, &life)?;
    retries(sheet, &life)?;
    channel(sheet, &life)?;
    duty(sheet, &life)
}

fn time(sheet: &mut Sheet, life: &Life) -> Result<()> {
    sheet.at(SECTION, &["SLP-2", "SLP-3", "SLP-4", "SLP-6"]);
    life.joined.waits(48 * HOUR).add(
        sheet,
        "a pinned sleeper asks for the time, and is silent then",
    )?;
    sheet.at(SECTION, &["SLP-6"]);
    let forged = hears_time(&life.asking, UNIX + 999, true, 1)
        .drops(BAD_TAG)
        .ms(0);
    takes_time(&forged, UNIX, true)
        .add(sheet, "a TIME with a wrong mac, and then the right one")?;
    let waited = |ms| life.asking.waits(ms).watching(&[]);
    takes_time(&waited(ROUND_TRIP + NEARLY), UNIX, true)
        .add(sheet, "a TIME within two round trips")?;
    let late = hears_time(&waited(2 * ROUND_TRIP), UNIX, true, 0).drops(RESP_UNKNOWN);
    late.ms(0).add(sheet, "a TIME after two round trips")?;
    let wrong_clock = life.asking.set(json!({ "unix": UNIX + 86_400 }));
    let corrected = takes_time(&wrong_clock, UNIX, true);
    life.proven(&corrected, &life.reading(0)?, &[])?
        .add(sheet, "a TIME corrects a clock that is a day ahead")
}

fn listening(sheet: &mut Sheet, life: &Life) -> Result<()> {
    sheet.at(SECTION, &["SLP-1"]);
    let reading = life.reading(0)?;
    life.asking
        .waits(NEARLY)
        .watching(&[])
        .listens(true)
        .add(sheet, "it listens after a REJOIN")?;
    let proven = life.proven(&life.joined, &reading, &[])?;
    proven
        .listens(false)
        .add(sheet, "it sleeps after a proof")?;

    let command = data(&life.sensor.peer.handle, 17)?;
    let long = data(&life.sensor.peer.handle, 271)?;
    let part = cat![
        [0x09],
        id(&long),
        300_u16.to_le_bytes(),
        [0, 2],
        long[..150]
    ];
    let mail = life
        .proven(&life.joined, &reading, &[&life.sensor.mark(MAIL)])?
        .ms(NEARLY);
    for (cause, play) in [
        ("an envelope without a proof", life.unproven(&reading)?),
        (
            "an envelope for it",
            mail.gets(A, &command).gives(&command).confirms(&command),
        ),
        ("a part of an envelope", mail.gets(A, &part).watching(&[])),
        ("a MAIL", mail),
    ] {
        let later = play.ms(NEARLY).listens(true).waits(MINUTE).watching(&[]);
        later
            .listens(false)
            .add(sheet, &format!("it listens for a round trip after {cause}"))?;
    }
    Ok(())
}

fn rejoining(sheet: &mut Sheet, life: &Life) -> Result<()> {
    sheet.at(SECTION, &["SLP-4"]);
    let (first, second) = (life.reading(0)?, life.reading(1)?);
    let until =
        |hours: u32| data_until(&life.sensor.gateway.handle, 17, 0x20, UNIX + hours * 3_600);
    let early = life.proven(&life.joined.waits(12 * HOUR - 5 * MINUTE), &until(13)?, &[])?;
    let due = early.waits(24 * HOUR + 5 * MINUTE).sends(&until(37)?);
    life.rejoins(due, A)
        .add(sheet, "a REJOIN after 12 to 36 h")?;
    let no_guest = takes_time(&life.asking, UNIX, false).sends(&first);
    life.rejoins(no_guest, A)
        .add(sheet, "a REJOIN after a TIME for no guest")?;
    let in_trouble = life.unproven(&first)?.ms(31 * MINUTE).sends(&second);
    life.rejoins(in_trouble, A)
        .add(sheet, "a REJOIN after an envelope without a proof")?;

    sheet.at(SECTION, &["SLP-12"]);
    let stranger = life.sensor.mark(STRANGER);
    let rested = life.joined.waits(HOUR);
    let told = life.rejoins(life.proven(&rested, &first, &[&stranger])?, A);
    let again = life.proven(
        &takes_time(&told, UNIX + 3_660, true),
        &second,
        &[&stranger],
    )?;
    again.add(
        sheet,
        "STRANGER brings a REJOIN, but not again a minute later",
    )?;
    let other = life.proven(&rested, &first, &[&flipped(&stranger, 1, 1)])?;
    other.add(sheet, "STRANGER with another name")
}

fn beacons(sheet: &mut Sheet, life: &Life) -> Result<()> {
    sheet.at(SECTION, &["SLP-4"]);
    let Sensor { peer, gateway } = &life.sensor;
    let (first, second) = (life.reading(0)?, life.reading(1)?);
    let wrong_time = beacon(gateway, UNIX + 3_600, 2)?;
    let pinned = life.joined.hears(A, ALL, &[&wrong_time]);
    life.proven(&pinned, &first, &[])?
        .add(sheet, "a pinned sleeper ignores a BEACON")?;

    let calling = life
        .unpinned
        .waits(MINUTE)
        .says(ALL, &CALL, 1)
        .at_once()
        .listens(true);
    let heard = calling.hears(A, ALL, &[&beacon(gateway, UNIX, 1)?]);
    let join = join(peer, gateway, UNIX)?;
    let greeted = heard
        .tells(json!({ "is": "hello", "profile": 2 }))
        .watching(&join[..1]);
    let joined = greeted
        .says(A, &join, 1)
        .at_once()
        .gets(A, &got(&join))
        .watching(&[REJOIN]);
    let asked = life.rejoins(joined.sends(&first), A);
    asked
        .clone()
        .add(sheet, "a REJOIN follows a JOIN, with the first envelope")?;

    let told = takes_time(&asked, UNIX + 60, true).ms(1_000).watching(&[]);
    let proven = told
        .gets(A, &reply(0x24, &first, &SECRET)?)
        .gives(&proof(&first)?);
    let doubting = proven.hears(A, ALL, &[&wrong_time]).watching(&[REJOIN]);
    life.rejoins(doubting.sends(&second), A)
        .add(sheet, "a REJOIN after a BEACON with another time")
}

fn retries(sheet: &mut Sheet, life: &Life) -> Result<()> {
    sheet.at(SECTION, &["SLP-14"]);
    life.reports(&life.joined, &data(&FAR, 17)?)
        .add(sheet, "a first copy goes towards the gateway")?;
    let reading = life.reading(0)?;
    let retry = |play: &Play, number| {
        play.sends(&attempt(&reading, number))
            .watching(&[0x13, 0x23])
    };
    let mut play = life.unproven(&reading)?.ms(3 * ROUND_TRIP);
    // Each pause is probed at three quarters of its length, and at one and a half times.
    for (number, pause) in [
        (1, 8 * ROUND_TRIP),
        (3, 32 * ROUND_TRIP),
        (5, 128 * ROUND_TRIP),
    ] {
        let flooded = retry(&play, number)
            .says(ALL, &attempt(&reading, number), 3)
            .ms(pause * 3 / 4);
        play = retry(&flooded, number + 1).ms(pause * 3 / 4);
    }
    play.add(sheet, "retries are ignored four times as long each time")
}

fn channel(sheet: &mut Sheet, life: &Life) -> Result<()> {
    let reading = life.reading(0)?;
    let leaves = |play: Play| {
        play.watching(&[0x23])
            .says(A, &short(&reading), 1)
            .at_once()
    };
    let busy = |play: Play, ms| play.and(json!({ "busy": true })).ms(ms);
    sheet.at(SECTION, &["RAD-12"]);
    let held = busy(life.joined.sends(&reading), MINUTE);
    leaves(held.waits(MINUTE)).add(sheet, "nothing leaves while the channel is busy")?;
    sheet.at(SECTION, &["RAD-13", "RAD-14"]);
    let queued = life.joined.sends(&reading).ms(0);
    let waited = queued
        .hears(B, C, &[&data(&FAR, 17)?])
        .ms(REPLY_TIME + SLOT);
    leaves(waited.waits(3 * SLOT + 1)).add(
        sheet,
        "after a packet, an envelope waits a reply time and one to four slots",
    )?;

    sheet.at(SECTION, &["SLP-16"]);
    let command = data(&life.sensor.peer.handle, 17)?;
    let mail = life
        .proven(&life.joined, &reading, &[&life.sensor.mark(MAIL)])?
        .ms(0);
    let given = mail.gets(A, &command).gives(&command).ms(0);
    let answered = given.sends(&proof(&command)?);
    let soon = busy(answered.clone(), ROUND_TRIP / 4).waits(MINUTE);
    soon.says(A, &reply(0x24, &command, &SECRET)?, 1)
        .add(sheet, "a proof waits for the air")?;
    for (what, play) in [("a proof", answered), ("a GOT", given)] {
        let late = busy(play, 2 * ROUND_TRIP).waits(MINUTE);
        late.add(
            sheet,
            &format!("{what} that has waited a round trip is dropped"),
        )?;
    }
    Ok(())
}

/// At one thousandth, an hour has 3,600 ms. The readings and their repeats would take several times that.
fn duty(sheet: &mut Sheet, life: &Life) -> Result<()> {
    let fresh = life
        .joined
        .set(json!({ "duty": 1 }))
        .shows("heldBack", 100, false);
    let mut awake = fresh.clone();
    let mut forgetful = fresh;
    for number in 0..20 {
        let reading = life.reading(50 + number)?;
        awake = awake.sends(&reading).watching(&[]);
        forgetful = forgetful
            .sends(&reading)
            .watching(&[])
            .step(json!({ "slept": MINUTE, "ms": 0 }));
    }
    let spent = |play: Play, most| {
        play.shows("within", most, true)
            .waits(0)
            .shows("within", 1_000, false)
    };
    sheet.at(SECTION, &["RAD-10", "RAD-11"]);
    spent(awake, 2_880)
        .shows("heldBack", 100, true)
        .add(sheet, "envelopes take four fifths of the duty cycle")?;
    sheet.at(SECTION, &["SLP-15"]);
    spent(forgetful, 3_600).add(sheet, "the duty cycle outlasts the RAM")
}
