//! The user's choice whether to meet through the DHT lasts, together with the routers of that DHT.

use anyhow::Context;
use serde_json::json;

use super::file::ConfigFile;
use super::{COMMAND_LINE, FILE, Setting, node_command, of_last_node, of_this_command, privacy};
use crate::shared::Common;
use crate::shared::output::say;

const MEET: &str = "meet";
const ROUTER: &str = "dht-router";

fn given(common: &Common) -> Vec<Setting> {
    let matches = common.given.subcommand().into_iter();
    let all = matches.flat_map(|(_, matches)| of_this_command(matches, &[]));
    all.filter(|setting| setting.source == COMMAND_LINE)
        .collect()
}

/// Whoever hides their address has decided too.
pub(crate) fn is_decided(common: &Common) -> anyhow::Result<bool> {
    let decides = |key: &str, values: &[String]| {
        key == MEET || ["advertise", "proxy"].contains(&key) && privacy::protects(key, values)
    };
    let saved = ConfigFile::read(&common.dir()?)?.entries(&node_command())?;
    let is_saved = saved.iter().any(|it| decides(&it.key, &it.values));
    Ok(is_saved
        || given(common)
            .iter()
            .any(|it| decides(&it.option, &it.value)))
}

/// For a command whose node has started.
pub(super) fn save_if_given(common: &Common) -> anyhow::Result<()> {
    if given(common).iter().any(|setting| setting.option == MEET) {
        save(common, true)?;
    }
    Ok(())
}

pub(crate) fn save(common: &Common, is_on: bool) -> anyhow::Result<()> {
    let dir = common.dir()?;
    let path = dir.join(FILE).display().to_string();
    let command = node_command();
    tom::private_dir(&dir).with_context(|| format!("cannot make {}", dir.display()))?;
    let _turn =
        tom::folder::take_turn(&dir.join(FILE)).with_context(|| format!("cannot change {path}"))?;
    let mut file = ConfigFile::read(&dir)?;
    file.set(&command, MEET, &[is_on.to_string()]);
    // Otherwise a node that was meant for a private DHT would enter the public one at its next start.
    let running = of_last_node(&dir).filter(|_| tom::local_api::is_served(&dir));
    let mut settings = given(common).into_iter().chain(running.unwrap_or_default());
    if is_on && let Some(routers) = settings.find(|setting| setting.option == ROUTER) {
        file.set(&command, ROUTER, &routers.value);
    }
    if file.is_changed() {
        let text = match file.save(&command) {
            Ok(()) => format!("saved for later starts in {path}: {MEET} = {is_on}"),
            Err(error) => {
                format!("this choice holds only for this run: cannot write {path}: {error}")
            }
        };
        say::note(json!({ "config": path }), &text);
    }
    Ok(())
}
