//! What nodes inside and outside the open network drop or ignore.

use anyhow::Result;
use serde_json::json;

use super::{Draft, beat};
use crate::craft::*;
use crate::generate::sheet::Sheet;
use crate::profile::Addon;
use crate::profile::Profile::Relay;

/// Starts a story in which the node and its neighbour both take part in the open network.
fn taking_part(sheet: &mut Sheet) -> Result<()> {
    sheet.begin(Relay)?;
    sheet.story.reset["config"]["open"] = json!({ "wanted": 3, "most": 8 });
    sheet.story.steps[1]["in"] = input::datagram(1, &open_hello());
    Ok(())
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.start("node", "open nodes", Relay, Some(Addon::Open));
    let good = beat(sheet);
    let forged = frame(KEEP, &flipped(&good, good.len() - 10, 1));
    let mut draft = Draft::new(sheet);
    let mut case = |comment: &str, flag: &str, rule: &str, bytes: &[u8], drop| {
        sheet.at("overlay.md#frames", &[rule]);
        taking_part(sheet)?;
        sheet.datagram(bytes);
        sheet.ends_dropped(comment, flag, drop)
    };
    let comment = "a beat to keep that nobody signed";
    case(comment, "Changed", "OVL-6", &forged, BAD_BEAT)?;
    for (what, offset) in [("that is over", -1_600), ("from the future", 400)] {
        draft.time = UNIX.saturating_add_signed(offset);
        let bytes = frame(KEEP, &draft.signed());
        let comment = format!("a beat to keep {what}");
        case(&comment, "Stale", "OVL-7", &bytes, STALE_BEAT)?;
    }
    let found = frame(FOUND, &[7, 0, 0, 0, 0, 0]);
    let comment = "an answer to no question";
    case(comment, "Stray", "OVL-19", &found, REACH_UNKNOWN)?;
    let meet = frame(MEET, &cat![[9; 8], good]);
    let comment = "somebody to be met by another one";
    case(comment, "Stray", "OVL-12", &meet, WRONG_LINK)?;
    let word = frame(NEIGHBOUR, &[6]);
    let comment = "a word that nobody knows";
    case(comment, "BadFrame", "OVL-2", &word, BAD_FLAGS)?;

    sheet.at("overlay.md#peer-records", &["OVL-6"]);
    taking_part(sheet)?;
    sheet.datagram(&frame(KEEP, &good));
    sheet.datagram(&forged);
    let comment = "a forged beat that is no newer than the one known";
    sheet.ends_used(comment, "Edge", &[])?;

    sheet.at("overlay.md#frames", &["OVL-2", "LNK-5"]);
    sheet.begin(Relay)?;
    sheet.datagram(&frame(KEEP, &good));
    let comment = "a beat for a node that takes no part";
    sheet.ends_dropped(comment, "TakesNoPart", UNKNOWN_FRAME)
}
