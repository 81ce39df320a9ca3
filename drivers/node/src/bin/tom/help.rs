//! The headings of `tom --help`, and what `-h` of a command leaves out.

use clap::{Arg, Command};

use crate::shared::Join;

/// The commands under each heading, in the order shown. Those that a build lacks or hides are skipped.
const GROUPS: &[(&str, &[&str])] = &[
    ("Start here", &["demo", "node", "invite", "send", "listen"]),
    (
        "Conversations",
        &["ui", "chat", "web", "group", "pub", "sub"],
    ),
    (
        "Messages and files",
        &["get", "outbox", "recall", "port", "bot"],
    ),
    (
        "People",
        &[
            "peers", "name", "names", "verify", "invites", "block", "unblock", "retired", "unpin",
            "anchor",
        ],
    ),
    (
        "Services",
        &[
            "expose", "connect", "call", "find", "grant", "grants", "revoke", "mcp",
        ],
    ),
    (
        "Your node",
        &[
            "id", "status", "stop", "config", "service", "attach", "backup", "restore", "lock",
            "retire",
        ],
    ),
    (
        "Tools",
        &[
            "trace",
            "stress",
            "provision",
            "decode",
            "completions",
            "help",
        ],
    ),
];

/// clap has only one heading for subcommands, so the groups take the place of `before-help`.
const TEMPLATE: &str = "\
{about-with-newline}
{usage-heading} {usage}

{before-help}Options:
{options}";

/// The commands whose job is to run a node, so that a node's options are their own.
const RUN_A_NODE: [&str; 2] = ["node", "service"];

/// Leaves the global options, and those of a node that a command may start, to its `--help`.
pub(crate) fn with_short_lists(root: Command) -> Command {
    let hidden = |arg: Arg| arg.hide_short_help(true);
    // clap gives a command no global option that it has already.
    let globals = root.get_arguments().filter(|arg| arg.is_global_set());
    let globals: Vec<Arg> = globals.cloned().map(hidden).collect();
    let of_node = Join::arguments();
    root.mut_subcommands(|command| {
        let command = if RUN_A_NODE.contains(&command.get_name()) {
            command
        } else {
            hide_in_short_help(command, &of_node)
        };
        command.args(&globals)
    })
}

fn hide_in_short_help(command: Command, options: &[Arg]) -> Command {
    // A command's own `--name` or `--listen` has no heading.
    let is_listed = |arg: &Arg| {
        let same = |option: &Arg| {
            option.get_id() == arg.get_id() && option.get_help_heading() == arg.get_help_heading()
        };
        options.iter().any(same)
    };
    command
        .mut_args(|arg| {
            let is_hidden = is_listed(&arg);
            arg.hide_short_help(is_hidden)
        })
        .mut_subcommands(|inner| hide_in_short_help(inner, options))
}

/// Makes the help of `root` list its commands in groups.
pub(crate) fn grouped(root: Command) -> Command {
    // Only a built command has the subcommand `help`.
    let mut built = root.clone();
    built.build();
    let sections: Vec<String> = GROUPS
        .iter()
        .filter_map(|(heading, names)| section(&built, heading, names))
        .collect();
    let commands = sections.join("\n\n");
    root.before_help(commands).help_template(TEMPLATE)
}

/// One group as clap lays it out, unless this build has none of its commands.
fn section(root: &Command, heading: &str, names: &[&str]) -> Option<String> {
    let members = names
        .iter()
        .filter_map(|name| root.find_subcommand(name))
        .enumerate()
        .map(|(place, command)| command.clone().display_order(place));
    let mut group = Command::new("group")
        .disable_help_subcommand(true)
        .help_template("{subcommands}")
        .subcommands(members);
    let list = group.render_help().to_string();
    let list = list.trim_end();
    (!list.is_empty()).then(|| format!("{heading}:\n{list}"))
}

#[cfg(all(test, feature = "cli"))]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::Cli;
    use crate::shared::options::headings::{GLOBAL, JOINING};

    const MOST_UNDER_A_HEADING: usize = 10;

    fn built() -> Command {
        let mut root = Cli::command();
        root.build();
        root
    }

    fn help_of(root: Command) -> String {
        grouped(root).term_width(0).render_help().to_string()
    }

    /// The commands that a help text lists, in its order.
    fn listed(help: &str) -> Vec<&str> {
        help.lines()
            .filter_map(|line| line.strip_prefix("  "))
            .filter(|line| line.starts_with(char::is_alphabetic))
            .filter_map(|line| line.split(' ').next())
            .collect()
    }

    #[test]
    fn every_command_is_in_exactly_one_group() {
        let root = built();
        let mut visible: Vec<_> = root
            .get_subcommands()
            .filter(|command| !command.is_hide_set())
            .map(Command::get_name)
            .collect();
        let mut in_groups: Vec<_> = GROUPS
            .iter()
            .flat_map(|(_, names)| *names)
            .copied()
            .collect();
        assert_eq!(listed(&help_of(Cli::command())), in_groups);
        visible.sort_unstable();
        in_groups.sort_unstable();
        assert_eq!(in_groups, visible, "GROUPS must name each command once");
    }

    #[test]
    fn the_commands_for_a_first_message_come_first() {
        let help = help_of(Cli::command());
        assert!(
            listed(&help).starts_with(&["demo", "node", "invite", "send", "listen"]),
            "{help}"
        );
    }

    #[test]
    fn a_smaller_build_shows_only_what_it_has() {
        let root = Command::new("tom")
            .subcommand(Command::new("node"))
            .subcommand(Command::new("chat").hide(true));
        let help = help_of(root);
        let headings: Vec<_> = help.lines().filter(|line| line.ends_with(':')).collect();
        assert_eq!(listed(&help), ["node", "help"]);
        assert_eq!(headings, ["Start here:", "Tools:", "Options:"]);
    }

    #[test]
    fn no_list_of_options_is_long() {
        let root = built();
        let mut commands = vec![&root];
        while let Some(command) = commands.pop() {
            commands.extend(command.get_subcommands());
            let headings: Vec<_> = command
                .get_arguments()
                .filter(|arg| !arg.is_positional() && !arg.is_hide_set())
                .map(clap::Arg::get_help_heading)
                .collect();
            for heading in &headings {
                let count = headings.iter().filter(|other| *other == heading).count();
                assert!(
                    count <= MOST_UNDER_A_HEADING,
                    "`{command}` has {count} options under {heading:?}"
                );
            }
        }
    }

    fn printed(words: &[&str]) -> String {
        let root = with_short_lists(Cli::command());
        let asked = root.try_get_matches_from([&["tom"], words].concat());
        asked.expect_err("help ends the parsing").to_string()
    }

    #[test]
    fn the_short_help_of_a_command_has_only_its_own_options() {
        let root = built();
        let commands = root.get_subcommands().filter(|it| it.get_name() != "help");
        for command in commands {
            let inner = command.get_subcommands().map(Command::get_name);
            let inner = inner.filter(|name| *name != "help").map(Some);
            for inner in inner.chain([None]) {
                let name = command.get_name();
                let words: Vec<&str> = [Some(name), inner, Some("-h")]
                    .into_iter()
                    .flatten()
                    .collect();
                let help = printed(&words);
                assert!(
                    !help.contains(GLOBAL) && help.contains("'--help'"),
                    "{help}"
                );
                assert!(
                    RUN_A_NODE.contains(&name) || !help.contains("--seed <"),
                    "{help}"
                );
            }
        }
        assert!(printed(&["send", "-h"]).contains("--wait"));
        assert!(printed(&["node", "-h"]).contains(JOINING));
        assert!(printed(&["-h"]).contains("--data"));
    }

    #[test]
    fn a_commands_own_options_come_first_and_the_global_ones_last() {
        let help = printed(&["send", "--help"]);
        let places = ["--wait", JOINING, GLOBAL, "--json"].map(|text| help.find(text).unwrap());
        assert!(places.is_sorted(), "{help}");
    }
}
