//! Stories of one node among scripted peers. Each shows a rule that nothing else in the suite shows.

mod custody;
mod delivery;
mod edges;
mod gossip;
mod hardening;
pub(super) mod last_reply;
mod link;
mod overlay;
mod radio;
mod relay;
mod ring;
mod roles;
mod routing;
mod session;
mod traversal;

use anyhow::{Result, ensure};

use super::script::Script;
use crate::profile::Profile;
use crate::transcript::{Outputs, Transcript};

/// The name, which also seeds the story, the node's profile, and what happens.
type Story = (&'static str, Profile, fn(&mut Script) -> Result<()>);

pub(super) fn all() -> Result<Vec<(String, Transcript)>> {
    let stories = [
        delivery::STORIES,
        link::STORIES,
        relay::STORIES,
        routing::STORIES,
        session::STORIES,
        custody::STORIES,
        gossip::STORIES,
        overlay::STORIES,
        ring::lists::STORIES,
        ring::requests::STORIES,
        ring::messages::STORIES,
        roles::accounts::STORIES,
        roles::effects::STORIES,
        roles::presence::STORIES,
        roles::audits::STORIES,
        roles::merit::STORIES,
        traversal::signals::STORIES,
        traversal::checks::STORIES,
        traversal::relays::STORIES,
        radio::STORIES,
        hardening::STORIES,
    ];
    let (mut all, mut failed) = (Vec::new(), Vec::new());
    let usual = stories.concat().into_iter().map(|story| (story, false));
    let lean = edges::STORIES
        .concat()
        .into_iter()
        .map(|story| (story, true));
    for ((name, profile, play), lean) in usual.chain(lean) {
        let mut script = Script::new(name, profile)?;
        script.lean = lean;
        if let Err(why) = play(&mut script) {
            let Script { out, drops, .. } = script;
            failed.push(format!("{name}: {why:#}, after {out:?} {drops:?}"));
            continue;
        }
        if script.watch.is_none() {
            // Records delayed outputs too, such as a proof that waits to be bundled.
            // The last tick stays even in a lean transcript: it shows that nothing else follows.
            script.lean = false;
            script.run(1_000)?;
        }
        all.push((format!("{name}.node"), script.transcript()?));
    }
    ensure!(failed.is_empty(), "{}", failed.join("\n"));
    Ok(all)
}

/// The time and bytes of the first envelope of this kind that left over a link.
fn first_sent(all: &[(u64, Outputs)], link: u32, kind: u8) -> Option<(u64, Vec<u8>)> {
    all.iter()
        .find_map(|(at, out)| Some((*at, out.envelopes(link, kind).into_iter().next()?)))
}
