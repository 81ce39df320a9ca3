//! Lasting options: the file `config.toml` gives the defaults of the command line.
//!
//! | file | subject |
//! |---|---|
//! | `mod.rs` | what is in force, and `tom config` |
//! | `file.rs` | reading and writing the file |
//! | `meet.rs` | the choice to meet through the DHT |
//! | `privacy.rs` | the options that must not end unnoticed |

mod file;
pub(crate) mod meet;
pub(crate) mod privacy;

use std::path::Path;

use anyhow::Context;
use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Args, Command};
use serde::{Deserialize, Serialize};
use serde_json::json;
use tom::flavour::ROUTER;

use crate::shared::options::node_args::NodeArgs;
use crate::shared::output::say;
use crate::shared::{Common, DONE};
use file::{ConfigFile, Entry, Set};

pub(crate) const FILE: &str = "config.toml";
/// The options of the node that runs, or ran last.
const RUNNING: &str = "options.json";
const COMMAND_LINE: &str = "command line";
/// A flag that is not saved, and so is not put back either.
const THIS_COMMAND: &str = "command line, for this run";
const DEFAULT: &str = "default";

/// An option that has a value.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Setting {
    option: String,
    value: Vec<String>,
    source: String,
}

/// The options of this command.
#[derive(Debug, Default)]
pub(crate) struct InForce(Vec<Setting>);

fn long(arg: &Arg) -> &str {
    arg.get_long().unwrap_or_default()
}

/// `tom node` with the options that the file takes.
fn node_command() -> Command {
    let global = Common::augment_args(Command::new("tom"));
    let log = global.get_arguments().filter(|arg| long(arg) == "log");
    NodeArgs::augment_args(Command::new("node")).args(log.cloned())
}

pub(crate) fn is_given(matches: &ArgMatches, arg: &Arg) -> bool {
    let source = matches.value_source(arg.get_id().as_str());
    source.is_some_and(|source| source != ValueSource::DefaultValue)
}

/// Reads the command line again, with the file's values as its defaults.
/// `is_served` says whether a node runs that the command will use.
pub(crate) fn apply(
    common: &Common,
    is_served: fn(&Path) -> bool,
) -> anyhow::Result<(ArgMatches, InForce)> {
    let given = &common.given;
    let (name, own) = given.subcommand().context("there is no command")?;
    let joins = |command: &Command| command.get_arguments().any(|arg| long(arg) == "seed");
    let may_run_node =
        (common.grammar)().find_subcommand(name).is_some_and(joins) && common.api_file.is_none();
    // A command that only talks to a running node has no use for the file.
    let dir = match common.dir() {
        Ok(dir) if name == "node" || name == "config" => dir,
        Ok(dir) if may_run_node && !is_served(&dir) => dir,
        _ => return Ok((given.clone(), InForce::default())),
    };
    let mut entries = ConfigFile::read(&dir)?.entries(&node_command())?;
    let mut root = (common.grammar)();
    // `tom config` shows what a plain `tom node` would get.
    let is_shown = name == "config";
    let name = if is_shown { "node" } else { name };
    let command = root.find_subcommand(name).cloned().unwrap_or_default();
    if !is_shown {
        entries.retain(|entry| applies(entry, &command, own));
    }
    for entry in &entries {
        // Defaults have to live as long as the program.
        let values = entry.values.iter().map(|value| &*value.clone().leak());
        let default = |arg: Arg| {
            if long(&arg) == entry.key {
                arg.default_values(values.clone())
            } else {
                arg
            }
        };
        root = root
            .mut_args(default)
            .mut_subcommand(name, |command| command.mut_args(default));
    }
    let matches = if is_shown {
        root.try_get_matches_from(["tom", "node"])?
    } else {
        root.try_get_matches()?
    };
    let in_force = match matches.subcommand() {
        Some(("node", own)) => InForce(of_this_command(own, &entries)),
        _ => InForce::default(),
    };
    if is_shown {
        return Ok((given.clone(), in_force));
    }
    Ok((matches, in_force))
}

/// Whether an entry applies to a command. A flag that contradicts it wins, and that is said.
fn applies(entry: &Entry, command: &Command, given: &ArgMatches) -> bool {
    let Some(arg) = command.get_arguments().find(|arg| long(arg) == entry.key) else {
        if ["carrier", "radio"].contains(&&*entry.key) {
            let text = format!(
                "only `tom node` opens the {} in line {} of {FILE}; start that first",
                entry.key, entry.line
            );
            say::note(json!({ "ignored": entry.key }), &text);
        }
        return entry.key == "log";
    };
    let excludes = |one: &Arg, other: &Arg| command.get_arg_conflicts_with(one).contains(&other);
    let mut flags = command.get_arguments().filter(|flag| is_given(given, flag));
    let Some(flag) = flags.find(|flag| excludes(arg, flag) || excludes(flag, arg)) else {
        return true;
    };
    let text = format!(
        "--{} overrides `{}` in line {} of {FILE}",
        long(flag),
        entry.key,
        entry.line
    );
    say::note(json!({ "overridden": entry.key }), &text);
    false
}

/// The options of `tom node` that have a value, in this or any other command.
fn of_this_command(matches: &ArgMatches, entries: &[Entry]) -> Vec<Setting> {
    file::options(&node_command())
        .filter_map(|arg| setting(arg, matches, entries))
        .collect()
}

fn setting(arg: &Arg, matches: &ArgMatches, entries: &[Entry]) -> Option<Setting> {
    let id = arg.get_id().as_str();
    let has_value = matches.ids().any(|other| other == id);
    let source = has_value.then(|| matches.value_source(id)).flatten();
    let raw = || {
        let values = matches.get_raw(id).into_iter().flatten();
        values.map(|value| value.display().to_string()).collect()
    };
    let entry = entries.iter().find(|entry| entry.key == long(arg));
    let (source, value) = match (source, entry) {
        (Some(ValueSource::CommandLine), _) => (COMMAND_LINE.into(), raw()),
        (Some(ValueSource::EnvVariable), _) => (arg.get_env()?.display().to_string(), raw()),
        (_, Some(entry)) => (format!("{FILE}, line {}", entry.line), entry.values.clone()),
        (Some(_), None) => (DEFAULT.into(), raw()),
        (None, None) => return None,
    };
    let option = long(arg).into();
    Some(Setting {
        option,
        value,
        source,
    })
}

/// For `tom node`, once it has started: keeps its name and its privacy, and says what it has from earlier.
pub(crate) fn record(common: &Common, InForce(settings): &InForce) -> anyhow::Result<()> {
    let dir = common.dir()?;
    let path = dir.join(FILE).display().to_string();
    let earlier = settings
        .iter()
        .filter(|it| it.protects() && it.source.starts_with(FILE));
    let flags: Vec<_> = earlier.map(|it| format!("--{}", it.option)).collect();
    if !flags.is_empty() {
        let note = format!("{path} sets {}", flags.join(", "));
        say::note(json!({ "config": path }), &note);
    }
    let lasts =
        |it: &Setting| it.protects() || ["name", "no-slow-strangers"].contains(&&*it.option);
    save_flags(common, settings, lasts)?;
    meet::save_if_given(common)?;
    write_template_if_missing(&dir)
}

/// The template lists all options.
fn write_template_if_missing(dir: &Path) -> anyhow::Result<()> {
    if let Ok(_turn) = tom::folder::take_turn(&dir.join(FILE)) {
        let _may_be_read_only = ConfigFile::read(dir)?.save(&node_command());
    }
    Ok(())
}

/// For any other command that runs a node: keeps its privacy, as far as that costs no later mail.
pub(crate) fn record_own_node(common: &Common) -> anyhow::Result<()> {
    let Some((name, given)) = common.given.subcommand().filter(|_| !ROUTER) else {
        return Ok(());
    };
    let command = (common.grammar)()
        .find_subcommand(name)
        .cloned()
        .unwrap_or_default();
    let takes = |key: &str| command.get_arguments().any(|arg| long(arg) == key);
    let mut entries = ConfigFile::read(&common.dir()?)?.entries(&node_command())?;
    entries.retain(|entry| takes(&entry.key) || privacy::protects(&entry.key, &entry.values));
    let mut settings = of_this_command(given, &entries);
    for setting in &mut settings {
        if setting.source == COMMAND_LINE && setting.can_cost_mail() {
            setting.source = THIS_COMMAND.into();
        }
    }
    save_flags(common, &settings, Setting::protects)?;
    meet::save_if_given(common)
}

/// Writes the flags that last into the file, and all settings beside it.
fn save_flags(
    common: &Common,
    settings: &[Setting],
    lasts: fn(&Setting) -> bool,
) -> anyhow::Result<()> {
    let dir = common.dir()?;
    let path = dir.join(FILE).display().to_string();
    let note = |text: String| say::note(json!({ "config": path }), &text);
    let command = node_command();
    let _turn =
        tom::folder::take_turn(&dir.join(FILE)).with_context(|| format!("cannot change {path}"))?;
    let mut file = ConfigFile::read(&dir)?;
    let mut saved = Vec::new();
    for setting in settings.iter().filter(|it| it.source == COMMAND_LINE) {
        let Setting { option, value, .. } = setting;
        if lasts(setting) {
            match file.set(&command, option, value) {
                Set::Now => saved.push(format!("--{option}")),
                Set::Already => {}
                Set::Contradicted => note(format!(
                    "give --{option} again at the next start: {path} contradicts it"
                )),
            }
        } else if option == "proxy" && file.unset(option) {
            note(match file.save(&command) {
                Ok(()) => {
                    format!("removed the proxy from {path}: others now see this machine's address")
                }
                Err(error) => {
                    format!("the proxy is back at the next start: cannot write {path}: {error}")
                }
            });
        }
    }
    if !saved.is_empty() {
        let flags = saved.join(", ");
        note(match file.save(&command) {
            Ok(()) => format!("saved for later starts in {path}: {flags}"),
            Err(error) => {
                format!("give {flags} again at the next start: cannot write {path}: {error}")
            }
        });
    }
    if of_last_node(&dir).as_deref() != Some(settings) {
        let _only_a_second_copy =
            tom::folder::replace(&dir.join(RUNNING), &serde_json::to_string(settings)?);
    }
    Ok(())
}

/// `None` if it has not recorded its options.
fn of_last_node(dir: &Path) -> Option<Vec<Setting>> {
    let text = tom::folder::read(&dir.join(RUNNING)).ok()?;
    serde_json::from_slice(&text).ok()
}

/// `tom config`
pub(crate) fn show(common: &Common, InForce(next): InForce) -> anyhow::Result<u8> {
    let dir = common.dir()?;
    let (whose, settings) = match of_last_node(&dir).filter(|_| tom::local_api::is_served(&dir)) {
        Some(settings) => ("the running node", settings),
        None => ("the next `tom node`", next),
    };
    write_template_if_missing(&dir)?;
    for setting in settings {
        if common.json {
            say::line(json!(setting));
        } else if setting.source != DEFAULT || setting.value != ["false"] {
            let value = say::printable(&setting.value.join(", "));
            say::line(format_args!(
                "{:16} {value:24} {}",
                setting.option, setting.source
            ));
        }
    }
    if !common.json {
        let path = dir.join(FILE);
        say::aside(format_args!(
            "tom: these are the options of {whose}; {} lists all",
            path.display()
        ));
    }
    Ok(DONE)
}
