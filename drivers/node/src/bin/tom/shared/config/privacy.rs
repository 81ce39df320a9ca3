//! The options that protect privacy have one rule: a command obeys one and keeps it for later starts, or refuses it.
//! Only an edit of the file, or `--proxy none`, ends it. Those that can cost mail are kept only by `tom node`.

use std::path::Path;

use anyhow::{Context, bail, ensure};
use serde_json::json;
use tom::flavour::ROUTER;

use super::file::{ConfigFile, Entry};
use super::{COMMAND_LINE, FILE, Setting, node_command, of_last_node, of_this_command};
use crate::shared::output::say;
use crate::shared::{Common, WrongInput, failed};

const SWITCHES: [&str; 9] = [
    "closed",
    "contacts-only",
    "hybrid-only",
    "ipv6-only",
    "no-lan",
    "no-port-mapping",
    "no-relay",
    "no-store",
    "strict",
];

const CAN_COST_MAIL: [&str; 3] = ["closed", "ipv6-only", "no-store"];

pub(super) fn protects(option: &str, value: &[String]) -> bool {
    match option {
        "advertise" => value == ["none"],
        "proxy" => value != ["none"],
        _ => SWITCHES.contains(&option) && value == ["true"],
    }
}

impl Setting {
    pub(super) fn protects(&self) -> bool {
        protects(&self.option, &self.value)
    }

    pub(super) fn can_cost_mail(&self) -> bool {
        CAN_COST_MAIL.contains(&&*self.option)
    }
}

fn entries_of(file: &ConfigFile) -> anyhow::Result<Vec<Entry>> {
    let mut entries = file.entries(&node_command())?;
    entries.retain(|entry| protects(&entry.key, &entry.values));
    Ok(entries)
}

/// For a command that starts no node: keeps the flags that it was given all the same.
pub(crate) fn keep_given(common: &Common) -> anyhow::Result<()> {
    let given = common.given.subcommand().filter(|_| !ROUTER);
    let mut settings = given.into_iter().flat_map(|it| of_this_command(it.1, &[]));
    if settings.any(|it| it.source == COMMAND_LINE && it.protects()) {
        super::record_own_node(common)?;
    }
    Ok(())
}

/// For a command that uses the running node: refuses those of its flags that this node goes without.
pub(crate) fn ensure_in_force(common: &Common) -> anyhow::Result<()> {
    let Some((_, given)) = common.given.subcommand().filter(|_| !ROUTER) else {
        return Ok(());
    };
    let dir = common.dir()?;
    for wanted in of_this_command(given, &[]) {
        if wanted.source != COMMAND_LINE || !wanted.protects() || wanted.can_cost_mail() {
            continue;
        }
        let Setting { option, value, .. } = &wanted;
        let running = of_last_node(&dir).unwrap_or_default();
        ensure!(
            running
                .iter()
                .any(|it| it.option == *option && it.value == *value),
            WrongInput(format!(
                "a node runs with the files in {}, and without this --{option}; leave it out, or end that node with \
                 `tom stop`",
                dir.display()
            ))
        );
    }
    Ok(())
}

/// If the file is missing or empty, writes a new one with those that the last node had.
pub(crate) fn put_back(common: &Common) -> anyhow::Result<()> {
    let Ok(dir) = common.dir() else {
        return Ok(());
    };
    let path = dir.join(FILE);
    if std::fs::metadata(&path).is_ok_and(|about| about.len() > 0) {
        return Ok(());
    }
    let was_saved = |it: &Setting| it.source == COMMAND_LINE || it.source.starts_with(FILE);
    let mut lost = of_last_node(&dir).unwrap_or_default();
    lost.retain(|setting| setting.protects() && was_saved(setting));
    if lost.is_empty() {
        return Ok(());
    }
    let command = node_command();
    let _turn = tom::folder::take_turn(&path).map_err(failed("write", &path))?;
    // Another command may have written it meanwhile.
    let mut file = ConfigFile::read(&dir)?;
    let mut flags = Vec::new();
    for Setting { option, value, .. } in &lost {
        file.set(&command, option, value);
        flags.push(format!("--{option}"));
    }
    let (path, flags) = (path.display().to_string(), flags.join(", "));
    file.save(&command)
        .with_context(|| format!("{path} is missing, and cannot be written again with {flags}"))?;
    let text = format!("{path} was missing, and has {flags} again; to end one, remove its line");
    say::note(json!({ "config": path }), &text);
    Ok(())
}

/// Before a restore: removes a file that sets nothing, and refuses one that would end an option of the backup.
pub(crate) fn make_way_for(dir: &Path, in_backup: &[u8]) -> anyhow::Result<()> {
    let path = dir.join(FILE);
    if !path.exists() {
        return Ok(());
    }
    let _turn = tom::folder::take_turn(&path).map_err(failed("write", &path))?;
    let here = ConfigFile::read(dir)?.entries(&node_command())?;
    if here.is_empty() {
        return std::fs::remove_file(&path)
            .with_context(|| format!("cannot replace {}", path.display()));
    }
    let backup = ConfigFile::parse(Path::new("the backup"), in_backup)?;
    for Entry { key, values, .. } in entries_of(&backup)? {
        if !here.iter().any(|it| it.key == key && it.values == values) {
            bail!(
                "the backup sets `{key}`, and {} would end that; move this file away, and restore again",
                path.display()
            );
        }
    }
    Ok(())
}
