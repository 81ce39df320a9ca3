//! `tom service`: a systemd service that starts the node at boot and survives logout.
//!
//! It is a user service, so it needs no privileges and shares its files with the other commands.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use anyhow::{Context, anyhow, bail};
use clap::parser::ValueSource;
use clap::{ArgMatches, Args, Subcommand};
use serde_json::json;
use tom::flavour::ROUTER;

use crate::shared::options::node_args::{NodeArgs, builder};
use crate::shared::output::say;
use crate::shared::{Common, DONE, WrongInput, config, unlock};

const UNIT: &str = "tom.service";
const LOOK_AGAIN: Duration = Duration::from_millis(250);
/// A little longer than an unlock command may take.
const MAX_LOOKS: u32 = 600;
const STEADY_LOOKS: u32 = 12;

#[derive(Debug, Subcommand)]
pub(crate) enum ServiceArgs {
    /// Run `tom node` with these options from now on: after logout too, and whenever the machine starts
    Install(Box<InstallArgs>),
    /// Stop the node and remove the service; the data stays
    Uninstall,
    /// Show the service's status and latest log lines
    Status,
}

#[derive(Debug, Args)]
pub(crate) struct InstallArgs {
    /// Print the unit for systemd, and install nothing
    #[arg(long)]
    print: bool,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn run(common: &Common, args: &ServiceArgs) -> anyhow::Result<u8> {
    match args {
        ServiceArgs::Install(args) => {
            args.node.check()?;
            if args.node.uses_stdio() {
                let why = "a service has no stdin, so `--carrier stdio` would end it at once; use `tom attach` beside it";
                return Err(crate::shared::WrongInput(why.into()).into());
            }
            install(common, args)
        }
        ServiceArgs::Uninstall => uninstall(common),
        ServiceArgs::Status => {
            booted("ask the node itself with `tom status`")?;
            let code = systemctl(&["status", "--no-pager", UNIT]).status()?.code();
            Ok(code
                .and_then(|code| code.try_into().ok())
                .unwrap_or(crate::shared::COULD_NOT))
        }
    }
}

fn install(common: &Common, args: &InstallArgs) -> anyhow::Result<u8> {
    let given = common
        .given
        .subcommand_matches("service")
        .and_then(|service| service.subcommand_matches("install"))
        .context("the options are gone")?;
    let dir = std::path::absolute(common.dir()?)?;
    // A service's errors are easily missed, so its options are checked here.
    builder(&args.node, &dir)?.into_setup()?;
    let mut words = command(&dir, given)?;
    if let Some(command) = common.unlock_command.as_ref().filter(|_| !ROUTER) {
        try_unlock_command(common, &dir)?;
        words.push(format!("--unlock-command={command}"));
    } else if unlock::locked_identity(&dir)?.is_some() {
        let what = "the folder is locked, and a service cannot ask for its passphrase; give --unlock-command";
        return Err(WrongInput(what.into()).into());
    }
    let unit = unit(&words);
    if args.print {
        say::line(unit.trim_end());
        return Ok(DONE);
    }
    if cfg!(windows) {
        bail!(
            "Windows has no systemd; put a shortcut to `tom node` into your Startup folder (run `shell:startup`). \
             The Task Scheduler would end it after three days, and not start it on battery, unless you turn both off"
        );
    }
    let mut instead = "have what starts programs here run `tom node`".to_owned();
    if let Some(line) = cron(&words) {
        instead += &format!(": cron does with this line in `crontab -e`\n@reboot {line}");
    }
    booted(&instead)?;
    let file = file()?;
    std::fs::create_dir_all(file.parent().unwrap_or(Path::new("/")))
        .and_then(|()| std::fs::write(&file, unit))
        .with_context(|| format!("cannot write {}", file.display()))?;
    // This comes first, since it also starts the user's service manager if nobody is logged in.
    let lingers = enable_linger();
    done(&mut systemctl(&["daemon-reload"]))?;
    done(&mut systemctl(&["stop", UNIT]))?;
    if tom::local_api::is_served(&dir) {
        say::aside(
            "tom: the node that you started yourself goes on; end it, and the service takes over in 10 s",
        );
    }
    done(&mut systemctl(&["enable", "--now", UNIT]))?;
    tell(common, "installed", &file);
    wait_for_node(&dir)?;
    say::aside("tom: the node runs; `tom service status` shows what it says");
    lingers.context(
        "the node ends when you log out, until you run `sudo loginctl enable-linger $USER`",
    )?;
    Ok(DONE)
}

/// Without polkit only root may ask for that, even if it is on already.
fn enable_linger() -> anyhow::Result<()> {
    let is_on = r#"test "$(loginctl show-user --property=Linger --value "$(id -u)")" = yes"#;
    done(Command::new("loginctl").arg("enable-linger"))
        .or_else(|refusal| done(Command::new("sh").args(["-c", is_on])).map_err(|_| refusal))
}

/// Runs it in the home folder, as systemd and cron will. This process stays there.
fn try_unlock_command(common: &Common, dir: &Path) -> anyhow::Result<()> {
    let home = std::env::home_dir().filter(|home| home.is_dir());
    std::env::set_current_dir(home.unwrap_or_else(|| "/".into()))?;
    let as_service = Common {
        data: Some(dir.into()),
        ..common.clone()
    };
    unlock::identity_text(&as_service)
        .context("a service starts in your home folder, and could not unlock from there")?;
    Ok(())
}

/// systemd calls a service started even if its program cannot run.
fn wait_for_node(dir: &Path) -> anyhow::Result<()> {
    let mut seen = 0;
    for _ in 0..MAX_LOOKS {
        // A node has its socket before it opens its store and its port, which may still fail.
        if tom::local_api::is_served(dir) {
            seen += 1;
        } else if done(&mut systemctl(&["is-active", UNIT])).is_err() {
            break;
        }
        if seen == STEADY_LOOKS {
            return Ok(());
        }
        std::thread::sleep(LOOK_AGAIN);
    }
    let said = systemctl(&["status", "--no-pager", UNIT]).output()?.stdout;
    for line in String::from_utf8_lossy(&said).lines() {
        say::aside(say::printable(line));
    }
    bail!(
        "the service is installed, but its node does not run; `tom service status` shows what it says"
    )
}

fn uninstall(common: &Common) -> anyhow::Result<u8> {
    booted("take `tom node` out of what starts programs here")?;
    let file = file()?;
    if !file.exists() {
        let what = format!("no service is installed: there is no {}", file.display());
        return Err(WrongInput(what).into());
    }
    done(&mut systemctl(&["disable", "--now", UNIT]))?;
    std::fs::remove_file(&file).with_context(|| format!("cannot remove {}", file.display()))?;
    done(&mut systemctl(&["daemon-reload"]))?;
    tell(common, "removed", &file);
    Ok(DONE)
}

fn tell(common: &Common, what: &str, file: &Path) {
    let text = format!("{what} {}", file.display());
    common.report(json!({ "service": what, "file": file }), text);
}

/// The `tom node` command line with these options, independent of the working directory.
fn command(dir: &Path, given: &ArgMatches) -> anyhow::Result<Vec<String>> {
    let path = |path: &Path| -> anyhow::Result<String> {
        let path = std::path::absolute(path)?;
        let text = path.to_str().map(str::to_owned);
        text.ok_or_else(|| WrongInput(format!("{} is no UTF-8", path.display())).into())
    };
    let mut words = vec![
        path(&std::env::current_exe()?)?,
        format!("--data={}", path(dir)?),
    ];
    if given.value_source("log") == Some(ValueSource::CommandLine) {
        let level = given.get_raw("log").into_iter().flatten();
        words.extend(level.map(|level| format!("--log={}", level.display())));
    }
    words.push("node".into());
    for arg in NodeArgs::augment_args(clap::Command::new("node")).get_arguments() {
        let id = arg.get_id().as_str();
        let name = arg.get_long().unwrap_or_default();
        if !config::is_given(given, arg) {
            continue;
        }
        if !arg.get_action().takes_values() {
            if given.get_flag(id) {
                words.push(format!("--{name}"));
            }
            continue;
        }
        for value in given.get_raw(id).into_iter().flatten() {
            let value = match id {
                "tape" | "radio" => path(Path::new(value))?,
                _ => value.to_str().context("an option is no UTF-8")?.to_owned(),
            };
            words.push(format!("--{name}={value}"));
        }
    }
    Ok(words)
}

/// The unit's text. Exit code 2 prevents a restart, since that does not fix wrong options.
fn unit(words: &[String]) -> String {
    let quoted = |(at, word): (usize, &String)| {
        let word: String = word.chars().map(in_unit).collect();
        // Variables are replaced everywhere but in the program's path.
        match at {
            0 => format!("\"{word}\""),
            _ => format!("\"{}\"", word.replace('$', "$$")),
        }
    };
    let line: Vec<String> = words.iter().enumerate().map(quoted).collect();
    format!(
        "[Unit]\n\
         Description=ToM, The Open Messaging: a node\n\
         \n\
         [Service]\n\
         ExecStart={}\n\
         Restart=on-failure\n\
         RestartSec=10\n\
         RestartPreventExitStatus=2\n\
         \n\
         [Install]\n\
         WantedBy=default.target\n",
        line.join(" "),
    )
}

/// A character within double quotes. systemd ends a line at some control characters, and refuses a noncharacter.
fn in_unit(c: char) -> String {
    let is_noncharacter = u32::from(c) & 0xfffe == 0xfffe || matches!(c, '\u{fdd0}'..='\u{fdef}');
    match c {
        '\\' | '"' => format!("\\{c}"),
        '%' => "%%".into(),
        _ if c.is_control() || is_noncharacter => {
            let escaped = |byte: u8| format!("\\x{byte:02x}");
            c.to_string().bytes().map(escaped).collect()
        }
        _ => c.into(),
    }
}

/// The command quoted for cron, where `%` ends a line. `None` if it has a control character, for which cron has no escape.
fn cron(words: &[String]) -> Option<String> {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_./:=@,+".contains(c);
    let in_quotes = |c: char| match c {
        '\'' => r"'\''".to_owned(),
        '%' => r"\%".to_owned(),
        // The empty quotes keep cron from reading it as the escape of what follows.
        '\\' => r"\''".to_owned(),
        _ => c.into(),
    };
    let quoted = |word: &String| {
        if word.contains(char::is_control) {
            None
        } else if word.chars().all(is_plain) {
            Some(word.clone())
        } else {
            Some(format!(
                "'{}'",
                String::from_iter(word.chars().map(in_quotes))
            ))
        }
    };
    let words: Option<Vec<String>> = words.iter().map(quoted).collect();
    Some(words?.join(" "))
}

/// Where systemd looks for the units of a user.
fn file() -> anyhow::Result<PathBuf> {
    let home = std::env::home_dir().filter(|home| home.is_absolute());
    let home = home.context("your home directory is not known; set HOME")?;
    Ok(home.join(".config/systemd/user").join(UNIT))
}

/// Fails, and says what to do instead, where no systemd runs.
fn booted(instead: &str) -> anyhow::Result<()> {
    if Path::new("/run/systemd/system").is_dir() && done(&mut systemctl(&["--version"])).is_ok() {
        return Ok(());
    }
    Err(anyhow!("this system does not run systemd; {instead}"))
}

fn systemctl(args: &[&str]) -> Command {
    let mut command = Command::new("systemctl");
    command.arg("--user").args(args);
    #[cfg(unix)]
    if std::env::var_os("XDG_RUNTIME_DIR").is_none() {
        // After `su` only the variable is missing.
        let user = rustix::process::getuid().as_raw();
        command.env("XDG_RUNTIME_DIR", format!("/run/user/{user}"));
    }
    command
}

/// Runs a command. If it fails, its stderr becomes the error.
fn done(command: &mut Command) -> anyhow::Result<()> {
    let name = command.get_program().display().to_string();
    let output = command
        .stdin(Stdio::null())
        .output()
        .with_context(|| format!("cannot run {name}"))?;
    if !output.status.success() {
        bail!("{name}: {}", String::from_utf8_lossy(&output.stderr).trim());
    }
    Ok(())
}
