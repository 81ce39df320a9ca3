//! Marks, REJOIN and TIME, and a gateway's mailbox.

use anyhow::Result;
use serde_json::json;
use tom_core::crypto::{Suite, Tom1};

use super::gateways::{agreed, beacon, join};
use super::play::*;
use crate::craft::*;
use crate::generate::sheet::Sheet;

pub(super) const AWAKE: u8 = 0x0C;
pub(super) const MAIL: u8 = 0x0D;
pub(super) const STRANGER: u8 = 0x0E;
/// The gateway's time after its first step.
const NOW: u32 = UNIX + 60;

pub(super) struct Sensor {
    pub(super) peer: Peer,
    pub(super) gateway: Peer,
}

impl Sensor {
    pub(super) fn mark(&self, tag: u8) -> Vec<u8> {
        cat![[tag], self.peer.handle[..2]]
    }

    /// K of SLP-3.
    pub(super) fn key(&self) -> Result<[u8; 32]> {
        let secret = agreed(&self.peer, &self.gateway)?;
        Ok(Tom1::hmac(
            &secret,
            &[b"tom-guest", &self.peer.key()?, &self.gateway.key()?],
        ))
    }

    fn mac(&self, tag: u8, unix: u32, flags: u8, nonce: &[u8]) -> Result<Vec<u8>> {
        let key = self.key()?;
        Ok(Tom1::hmac(&key, &[&[tag], &unix.to_le_bytes(), &[flags], nonce])[..8].to_vec())
    }

    pub(super) fn rejoin(&self, unix: u32) -> Result<Vec<u8>> {
        let (nonce, sleeps) = (b"a nonce!", 1);
        let mac = self.mac(0x44, unix, sleeps, nonce)?;
        Ok(cat![
            [0x44, 0, 8],
            unix.to_le_bytes(),
            self.gateway.handle,
            self.peer.key()?,
            [sleeps],
            nonce,
            mac
        ])
    }

    fn time(&self, rejoin: &[u8], is_guest: u8) -> Result<Vec<u8>> {
        let mac = self.mac(0x46, NOW, is_guest, &rejoin[56..])?;
        Ok(cat![[0x46], id(rejoin), NOW.to_le_bytes(), [is_guest], mac])
    }

    fn gets_a_link(&self, play: Play) -> Play {
        let pk = &self.peer.pk;
        play.tells(json!({ "is": "up", "guest": pk, "pk": pk }))
            .tells(json!({ "is": "speed", "guest": pk, "roundTrip": 5_388 }))
            .tells(json!({ "is": "hello", "guest": pk, "profile": 1 }))
    }

    /// A reading comes over `B`, and the gateway's node proves it at once.
    fn reports(&self, play: &Play, len: usize) -> Result<Play> {
        let reading = data(&self.gateway.handle, len)?;
        let heard = play
            .hears(B, play.name, &[&reading, &self.mark(AWAKE)])
            .gives(&reading)
            .ms(0);
        Ok(heard
            .sends(&proof(&reading)?)
            .says(B, &reply(0x24, &reading, &SECRET)?, 1))
    }
}

pub(in crate::generate) fn cases(sheet: &mut Sheet) -> Result<()> {
    let mesh = Play::new(sheet.peer()?);
    let sensor = Sensor {
        peer: sheet.peer()?,
        gateway: mesh.me.clone(),
    };
    sheet.group("mesh");
    let gateway =
        mesh.set(json!({ "gateway": true }))
            .waits(MINUTE)
            .says(ALL, &beacon(&mesh.me, 0, 0)?, 3);
    let joined = rejoins(sheet, &gateway, &sensor)?;
    mail(sheet, &gateway, &joined, &sensor)?;
    relays(sheet, &sensor)
}

fn rejoins(sheet: &mut Sheet, gateway: &Play, sensor: &Sensor) -> Result<Play> {
    sheet.at("sleep.md#the-time", &["SLP-3", "SLP-5"]);
    let asks = |rejoin: &[u8]| {
        gateway
            .hears(A, gateway.name, &[rejoin, &sensor.mark(AWAKE)])
            .confirms(rejoin)
    };
    let good = sensor.rejoin(NOW + 300)?;
    for (comment, bad, drop) in [
        ("a REJOIN with a wrong mac", flipped(&good, 63, 1), BAD_TAG),
        (
            "a REJOIN with changed flags",
            flipped(&good, 47, 1),
            BAD_TAG,
        ),
        (
            "a REJOIN with a weak key",
            patched(&good, 15, &[0; 32]),
            WEAK_KEY,
        ),
    ] {
        asks(&bad).drops(drop).add(sheet, comment)?;
    }
    gateway
        .gets(A, &good[..63])
        .drops(BAD_LENGTH)
        .add(sheet, "a REJOIN that is too short")?;
    for (comment, unix) in [
        ("no time", 0),
        ("a clock behind", NOW - 7_201),
        ("a clock ahead", NOW + 301),
    ] {
        let rejoin = sensor.rejoin(unix)?;
        let told = asks(&rejoin).says(A, &sensor.time(&rejoin, 0)?, 1);
        told.says(A, &sensor.mark(STRANGER), 1).add(
            sheet,
            &format!("a REJOIN with {comment} gets only the time"),
        )?;
    }
    let joined = sensor
        .gets_a_link(asks(&good))
        .says(A, &sensor.time(&good, 1)?, 1);
    joined.clone().add(sheet, "a REJOIN makes a guest")?;
    Ok(joined)
}

fn mail(sheet: &mut Sheet, gateway: &Play, joined: &Play, sensor: &Sensor) -> Result<()> {
    sheet.at(
        "sleep.md#mail",
        &["SLP-7", "SLP-8", "SLP-9", "SLP-10", "SLP-12"],
    );
    let command = data(&sensor.peer.handle, 17)?;
    let kept = joined.sends(&command);
    let woken = |play: &Play, attempt: u8, copies| -> Result<Play> {
        let copy = short(&patched(&command, 2, &[attempt << 4 | 8]));
        let proven = sensor.reports(play, 20 + usize::from(attempt))?;
        Ok(proven.says(B, &sensor.mark(MAIL), 1).says(B, &copy, copies))
    };
    let proven = woken(&kept, 0, 1)?
        .at_once()
        .gets(B, &reply(0x24, &command, &SECRET)?)
        .gives(&proof(&command)?);
    sensor
        .reports(&proven, 30)?
        .add(sheet, "mail waits for a reading, and ends with its proof")?;
    let mut ignored = kept.clone();
    for attempt in 0..4 {
        let handed = woken(&ignored, attempt, 1)?.at_once();
        let copy = patched(&command, 2, &[attempt << 4 | 8]);
        let taken = json!({ "is": "taken", "refs": [hex(&reference_of(&command)?)] });
        ignored = handed.gets(B, &got(&copy)).tells(taken);
    }
    sensor
        .reports(&ignored, 30)?
        .add(sheet, "four handovers without an answer")?;
    let brief = joined.sends(&data_until(&sensor.peer.handle, 17, 0x20, NOW + 100)?);
    sensor
        .reports(&brief, 30)?
        .add(sheet, "mail expires in the mailbox")?;
    sensor
        .reports(gateway, 30)?
        .says(B, &sensor.mark(STRANGER), 1)
        .add(sheet, "a reading from no guest")?;
    sheet.at("sleep.md#mail", &["SLP-7", "SLP-11"]);
    let join = join(&sensor.peer, &sensor.gateway, UNIX)?;
    let listens = sensor.gets_a_link(gateway.gets(A, &join).confirms(&join));
    let tried = sensor
        .reports(&listens, 30)?
        .sends(&command)
        .says(B, &short(&command), 1);
    woken(&tried, 1, 1)?
        .at_once()
        .add(sheet, "a guest that may sleep gets one copy unasked")
}

fn relays(sheet: &mut Sheet, sensor: &Sensor) -> Result<()> {
    sheet.at("sleep.md#listening", &["SLP-2", "SLP-12"]);
    let relay = Play::new(sheet.peer()?);
    let (awake, mail) = (sensor.mark(AWAKE), sensor.mark(MAIL));
    relay
        .gets(A, &awake)
        .drops(UNKNOWN_FRAME)
        .add(sheet, "a mark with nothing before it")?;
    let (reading, command) = (data(&FAR, 17)?, data(&sensor.peer.handle, 17)?);
    let heard = relay
        .knows_the_way()?
        .hears(A, relay.name, &[&reading, &awake])
        .confirms(&reading);
    let forwarded = heard
        .says(B, &short(&hop(&reading, 7)), 1)
        .says(B, &awake, 1)
        .at_once();
    let answer = reply(0x14, &reading, &SECRET)?;
    let proven = forwarded.hears(B, relay.name, &[&reply(0x24, &reading, &SECRET)?, &mail]);
    let passed = proven
        .says(A, &answer, 1)
        .says(A, &mail, 1)
        .at_once()
        .gets(A, &got(&answer))
        .ms(0);
    let handed = passed
        .gets(B, &command)
        .confirms(&command)
        .says(A, &short(&hop(&command, 7)), 1);
    handed
        .at_once()
        .add(sheet, "a relay passes marks on, and knows the way back")?;
    let rejoin = sensor.rejoin(NOW)?;
    let time = sensor.time(&rejoin, 1)?;
    let flooded = relay
        .hears(A, ALL, &[&rejoin])
        .says(ALL, &hop(&rejoin, 7), 1);
    flooded
        .gets(B, &time)
        .says(A, &time, 1)
        .add(sheet, "a relay passes a TIME back once")
}
