//! CALL, BEACON and JOIN.

use anyhow::{Result, anyhow};
use serde_json::json;
use tom_core::crypto::{Suite, Tom1};
use tom_core::identity::{Keys, SoftKeys};

use super::play::*;
use crate::craft::*;
use crate::generate::sheet::Sheet;

/// As a reply shows it: without its random bytes.
pub(super) const CALL: [u8; 7] = [0x41, 0, 8, 0, 0, 0, 0];

pub(super) fn beacon(gateway: &Peer, unix: u32, run: u8) -> Result<Vec<u8>> {
    Ok(cat![
        [0x42, 0, 8],
        unix.to_le_bytes(),
        [run; 4],
        gateway.key()?
    ])
}

pub(super) fn agreed(guest: &Peer, gateway: &Peer) -> Result<[u8; 32]> {
    let keys = |of: &Peer| -> Result<_> {
        Ok(SoftKeys::from_seed(
            unhex(&json!(of.seed))?.as_slice().try_into()?,
        ))
    };
    let secret = keys(guest)?.agree(&keys(gateway)?.public().to_x());
    Ok(*secret.map_err(|_| anyhow!("a weak key"))?.as_bytes())
}

pub(super) fn join(guest: &Peer, gateway: &Peer, unix: u32) -> Result<Vec<u8>> {
    let unix = unix.to_le_bytes();
    let mac = Tom1::hmac(
        &agreed(guest, gateway)?,
        &[b"tom-join", &guest.key()?, &gateway.key()?, &unix],
    );
    Ok(cat![
        [0x43, 0, 8],
        unix,
        gateway.handle,
        guest.key()?,
        mac[..8]
    ])
}

pub(super) fn cases(sheet: &mut Sheet, mesh: &Play) -> Result<()> {
    let other = sheet.peer()?;
    joining(sheet, mesh, &other)?;
    sheet.at("radio.md#gateways", &["RAD-40"]);
    let (gateway, own) = (
        mesh.set(json!({ "gateway": true, "relay": false })),
        beacon(&mesh.me, 0, 0)?,
    );
    let started = gateway.waits(MINUTE).says(ALL, &own, 3);
    let called = started.hears(A, ALL, &[&CALL]).says(ALL, &own, 3);
    called.add(sheet, "a BEACON after the start and after a CALL")?;
    let clockless = gateway.set(json!({ "unix": null })).hears(A, ALL, &[&CALL]);
    clockless.add(sheet, "a gateway without wall time")?;
    sheet.at("radio.md#the-nodes-side", &["RAD-31"]);
    let far = data(&FAR, 17)?;
    let out = started
        .set(json!({ "relay": true }))
        .gets(A, &far)
        .gives(&far)
        .confirms(&far);
    out.add(sheet, "a gateway gives its node what has no next hop")?;
    guests(sheet, &started, &other)
}

fn joining(sheet: &mut Sheet, mesh: &Play, gateway: &Peer) -> Result<()> {
    sheet.at(
        "radio.md#gateways",
        &["RAD-24", "RAD-39", "RAD-40", "RAD-41"],
    );
    let guest = mesh.set(json!({ "join": true, "relay": false }));
    let called = guest.waits(10 * MINUTE).says(ALL, &CALL, 9);
    called
        .waits(120 * MINUTE)
        .add(sheet, "three CALLs with wall time")?;
    let (first, second) = (
        join(&mesh.me, gateway, UNIX)?,
        join(&mesh.me, gateway, UNIX + 19)?,
    );
    let joined = called
        .hears(A, ALL, &[&beacon(gateway, UNIX, 1)?])
        .says(A, &first, 1)
        .at_once();
    let same = joined
        .gets(A, &got(&first))
        .hears(A, ALL, &[&beacon(gateway, UNIX + 9, 1)?]);
    let again = same
        .hears(B, ALL, &[&beacon(gateway, UNIX + 19, 2)?])
        .says(B, &second, 1);
    again.at_once().add(sheet, "one JOIN for each run")?;
    let clockless = guest.set(json!({ "unix": null }));
    let calls = clockless.waits(10 * MINUTE).says(ALL, &CALL, 15);
    let told = calls
        .hears(A, ALL, &[&beacon(gateway, UNIX, 1)?])
        .says(A, &first, 1)
        .at_once();
    let told = told.tells(json!({ "is": "hello", "profile": 2 }));
    told.gets(A, &got(&first))
        .ms(120 * MINUTE)
        .add(sheet, "CALLs without wall time, until a BEACON")?;
    let heard = mesh.hears(A, ALL, &[&beacon(gateway, UNIX, 1)?]);
    let heard = heard.says(ALL, &hop(&beacon(gateway, 0, 0)?, 7), 1);
    let strange = join(&sheet.peer()?, gateway, UNIX)?;
    heard
        .gets(B, &strange)
        .confirms(&strange)
        .says(A, &hop(&strange, 7), 1)
        .at_once()
        .add(sheet, "a relay passes a JOIN on")
}

fn guests(sheet: &mut Sheet, gateway: &Play, guest: &Peer) -> Result<()> {
    sheet.at("radio.md#gateways", &["RAD-42"]);
    let at = |unix| join(guest, &gateway.me, unix);
    let good = at(UNIX)?;
    for (comment, bad, drop) in [
        ("a JOIN with a wrong mac", flipped(&good, 54, 1), BAD_TAG),
        ("a JOIN with a changed time", flipped(&good, 3, 1), BAD_TAG),
        (
            "a JOIN with a weak key",
            patched(&good, 15, &[0; 32]),
            WEAK_KEY,
        ),
        (
            "a JOIN from over two hours ago",
            at(UNIX + 60 - 7_201)?,
            REPLAY,
        ),
        ("a JOIN from the future", at(UNIX + 8_000)?, REPLAY),
    ] {
        gateway
            .gets(A, &bad)
            .drops(drop)
            .confirms(&bad)
            .add(sheet, comment)?;
    }
    let joined = (gateway.gets(A, &good).confirms(&good))
        .tells(json!({ "is": "up", "guest": guest.pk, "pk": guest.pk }))
        .tells(json!({ "is": "speed", "guest": guest.pk, "roundTrip": 5_388 }))
        .tells(json!({ "is": "hello", "guest": guest.pk, "profile": 1 }));
    let (earlier, later) = (at(UNIX - 1)?, at(UNIX + 1)?);
    joined
        .gets(A, &later)
        .confirms(&later)
        .add(sheet, "a guest joins, and joins again")?;
    let replayed = joined.gets(A, &earlier).drops(REPLAY).confirms(&earlier);
    replayed.add(sheet, "a JOIN that is older than the last")?;
    sheet.at("radio.md#gateways", &["RAD-24", "RAD-32", "RAD-43"]);
    let mail = hop(&data(&guest.handle, 17)?, 7);
    let sent = joined
        .sends(&mail)
        .and(json!({ "guest": guest.pk }))
        .says(A, &short(&mail), 1);
    let proven = sent
        .clone()
        .at_once()
        .gets(A, &reply(0x24, &mail, &SECRET)?);
    let answer = json!({ "is": "envelope", "guest": guest.pk, "envelope": hex(&proof(&mail)?) });
    proven
        .tells(answer)
        .ms(25 * 60 * MINUTE)
        .add(sheet, "a guest proves its mail")?;
    let silent = sent
        .says(A, &short(&mail), 4)
        .says(ALL, &mail, 1)
        .ms(23 * 60 * MINUTE);
    let gone = silent
        .waits(120 * MINUTE)
        .tells(json!({ "is": "down", "guest": guest.pk }));
    gone.add(sheet, "a guest proves nothing for a day")
}
