//! The lookups that a node of the open network starts. Spec: overlay.

use anyhow::{Context, Result, ensure};

use super::Story;
use super::overlay::{ONE, TWO};
use crate::craft::*;
use crate::profile::Profile::Full;
use crate::record::script::Script;

pub(super) const STORIES: &[Story] = &[
    ("own-beat-is-kept", Full, is_kept),
    ("destination-looked-up", Full, looked_up),
    ("destination-nobody-knows", Full, nobody_knows),
];

impl Script {
    /// The nonce and handle of the FIND that left over a link.
    fn question(&self, link: u32) -> Result<(Vec<u8>, Vec<u8>)> {
        let body = self.frames(link, FIND).pop().context("no question")?;
        let (nonce, handle) = body.split_at_checked(4).context("a short question")?;
        Ok((nonce.to_vec(), handle.to_vec()))
    }
}

/// The node looks up its own handle, and sends its peer record to those that answer.
fn is_kept(script: &mut Script) -> Result<()> {
    script.cites("overlay.md#lookup", &["OVL-18", "OVL-21"]);
    script.take_part(ONE, &[FIND, KEEP])?;
    script.neighbour(1)?;
    let me = script.me.handle.clone();
    script.wait(4_900)?;
    ensure!(script.quiet());
    script.wait(1_200)?;
    let (nonce, handle) = script.question(1)?;
    ensure!(handle == me);
    script.datagram(1, &frame(FOUND, &cat![nonce, [0, 0]]))?;
    ensure!(script.frames(1, KEEP).len() == 1);
    script.datagram(1, &frame(FOUND, &cat![nonce, [0, 0]]))?;
    ensure!(script.drops == [REACH_UNKNOWN]);
    Ok(())
}

/// Each neighbour is asked once. Nearer nodes are dialled, and finally the destination itself.
fn looked_up(script: &mut Script) -> Result<()> {
    script.cites(
        "overlay.md#routes",
        &["OVL-17", "OVL-22", "OVL-23", "OVL-24"],
    );
    script.take_part(TWO, &[FIND])?;
    script.neighbour(1)?;
    script.neighbour(2)?;
    let to = script.peer()?;
    script.send(&to, b"wherever you are")?;
    let (nonce, handle) = script.question(1)?;
    ensure!(handle == to.handle && script.question(2)? == (nonce.clone(), handle));
    let near = script.peer()?;
    let pk = unhex(&near.pk.clone().into())?;
    let contact = cat![pk, [1, 4, 6, 192, 0, 2, 9, 0x67, 0x12]];
    let found = cat![nonce, [0, 1], contact];
    script.datagram(1, &frame(FOUND, &found))?;
    ensure!(script.has("dial"));
    script.link(3, &near, true)?;
    // The FIND does not wait for the peer's HELLO (OVL-1).
    ensure!(script.question(3)? == (nonce.clone(), to.handle.clone()));
    script.datagram(3, &open_hello())?;
    let beat = script.beat(&to, Some("192.0.2.8"))?;
    let found = cat![nonce, [1], beat, [0]];
    script.datagram(3, &frame(FOUND, &found))?;
    ensure!(script.has("dial"));
    script.datagram(2, &frame(FOUND, &cat![nonce, [0, 0]]))?;
    ensure!(script.drops == [REACH_UNKNOWN]);
    Ok(())
}

/// A failed lookup is repeated after ten seconds at the earliest, even for new messages.
fn nobody_knows(script: &mut Script) -> Result<()> {
    script.cites("overlay.md#routes", &["OVL-22", "OVL-24"]);
    script.take_part(TWO, &[FIND])?;
    script.neighbour(1)?;
    script.neighbour(2)?;
    let to = script.peer()?;
    script.send(&to, b"is anybody there?")?;
    let (nonce, _) = script.question(1)?;
    // The other neighbour says nothing.
    script.datagram(1, &frame(FOUND, &cat![nonce, [0, 0]]))?;
    ensure!(script.quiet());
    script.send(&to, b"hello?")?;
    ensure!(script.frames(1, FIND).is_empty());
    script.wait(9_900)?;
    // By then its own handle was looked up.
    let own = script.me.handle.clone();
    ensure!(script.frames(1, FIND).len() == 1 && script.question(1)?.1 == own);
    script.wait(15_000)?;
    ensure!(script.frames(1, FIND).len() == 1 && script.question(1)?.1 == to.handle);
    Ok(())
}
