//! The file `config.toml`. Its keys are the options of `tom node`, which also checks its values.

use std::io;
use std::io::ErrorKind::{NotADirectory, NotFound};
use std::path::{Path, PathBuf};

use clap::{Arg, ArgAction, Command};
use toml::de::{DeTable, DeValue};

use super::{FILE, long};
use crate::shared::{WrongInput, failed};

const HEAD: &str = "# The options of `tom node`. Remove the # before one to set it, and restart the node.\n\
                    # Flags override this file, and `tom config` shows what is in force.\n";
/// An unknown key that is this similar to an option, by Jaro-Winkler, is taken for a typing error.
const TYPO_LIKENESS: f64 = 0.75;
/// The width of the comments in a new file.
const COMMENT_COLUMNS: usize = 100;

/// A key with its values, as the command line would give them.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Entry {
    pub(super) key: String,
    pub(super) values: Vec<String>,
    pub(super) line: usize,
}

/// What has become of an option that was to be set.
pub(super) enum Set {
    Now,
    Already,
    Contradicted,
}

#[derive(Debug)]
pub(super) struct ConfigFile {
    path: PathBuf,
    /// `None` if there is no file.
    text: Option<String>,
    changed: bool,
}

/// `No_LAN` and `--no-lan` are both `no-lan`.
fn plain_key(key: &str) -> String {
    key.trim()
        .trim_start_matches('-')
        .replace('_', "-")
        .to_lowercase()
}

fn has_key(line: &str, key: &str) -> bool {
    let name = line
        .split_once('=')
        .map(|(name, _)| name.trim().trim_matches(['"', '\'']));
    name.is_some_and(|name| plain_key(name) == key)
}

pub(super) fn options(command: &Command) -> impl Iterator<Item = &Arg> {
    command.get_arguments().filter(|arg| !arg.is_hide_set())
}

fn is_switch(arg: &Arg) -> bool {
    !arg.get_action().takes_values()
}

/// TOML has only `true` and `false` in small letters. The length of the line stays.
fn with_small_booleans(line: &str) -> String {
    let Some((key, rest)) = line.split_once('=') else {
        return line.into();
    };
    let value = rest
        .split('#')
        .next()
        .unwrap_or_default()
        .trim()
        .to_ascii_lowercase();
    match &*value {
        "true" | "false" => format!("{key}={}", rest.to_ascii_lowercase()),
        _ => line.into(),
    }
}

impl ConfigFile {
    fn missing(dir: &Path) -> Self {
        Self {
            path: dir.join(FILE),
            text: None,
            changed: false,
        }
    }

    /// An empty file counts as a missing one.
    pub(super) fn parse(dir: &Path, bytes: &[u8]) -> Result<Self, WrongInput> {
        let mut file = Self::missing(dir);
        let text = tom_host::text::decode(bytes)
            .map_err(|error| file.wrong(error.line, "save it as UTF-8"))?;
        file.text = Some(text).filter(|text| !text.is_empty());
        Ok(file)
    }

    pub(super) fn read(dir: &Path) -> anyhow::Result<Self> {
        let file = Self::missing(dir);
        match tom::folder::read(&file.path) {
            Ok(bytes) => Ok(Self::parse(dir, &bytes)?),
            Err(error) if matches!(error.kind(), NotFound | NotADirectory) => Ok(file),
            Err(error) => Err(failed("read", &file.path)(error)),
        }
    }

    fn wrong(&self, line: usize, what: impl std::fmt::Display) -> WrongInput {
        WrongInput(crate::shared::output::say::printable(&format!(
            "{}, line {line}: {what}",
            self.path.display()
        )))
    }

    /// The entries in the order of their lines, if `command` accepts them together.
    pub(super) fn entries(&self, command: &Command) -> Result<Vec<Entry>, WrongInput> {
        let lines = self
            .text
            .as_deref()
            .unwrap_or_default()
            .split_inclusive('\n');
        let text: String = lines.map(with_small_booleans).collect();
        let line_of = |at: usize| tom_host::text::line_at(text.as_bytes(), at);
        let table = DeTable::parse(&text).map_err(|error| {
            let line = line_of(error.span().map_or(0, |span| span.start));
            self.wrong(
                line,
                format!(
                    "{}; write KEY = \"text\", a number, true or false",
                    error.message()
                ),
            )
        })?;
        let mut pairs: Vec<_> = table.get_ref().iter().collect();
        pairs.sort_by_key(|(key, _)| key.span().start);
        let mut entries = Vec::<Entry>::new();
        let mut words = vec!["node".to_owned()];
        for (key, value) in pairs {
            let line = line_of(key.span().start);
            let key = plain_key(key.get_ref());
            let wrong = |what: String| self.wrong(line, what);
            let arg = find(command, &key).map_err(wrong)?;
            if let Some(first) = entries.iter().find(|entry| entry.key == key) {
                return Err(wrong(format!(
                    "`{key}` is set in line {} already",
                    first.line
                )));
            }
            let values = values(arg, value, &text).map_err(wrong)?;
            for value in &values {
                if !is_switch(arg) {
                    words.push(format!("--{key}={value}"));
                } else if value == "true" {
                    words.push(format!("--{key}"));
                }
            }
            // The flags so far are parsed after each line, so that an error names the line that causes it.
            // What an option requires may come in a later line, or as a flag.
            if let Err(error) = command.clone().try_get_matches_from(&words)
                && error.kind() != clap::error::ErrorKind::MissingRequiredArgument
            {
                let error = error.to_string();
                let what = error
                    .split("\n\n")
                    .next()
                    .unwrap_or_default()
                    .trim_start_matches("error: ");
                return Err(wrong(what.split_whitespace().collect::<Vec<_>>().join(" ")));
            }
            if !values.is_empty() {
                entries.push(Entry { key, values, line });
            }
        }
        Ok(entries)
    }

    /// Sets a switch, a text or a list, unless that contradicts another line.
    pub(super) fn set(&mut self, command: &Command, key: &str, values: &[String]) -> Set {
        let before = self.entries(command).unwrap_or_default();
        if before
            .iter()
            .any(|entry| entry.key == key && entry.values == values)
        {
            return Set::Already;
        }
        let new = match values {
            [value] if find(command, key).is_ok_and(is_switch) => format!("{key} = {value}"),
            [value] => format!("{key} = {}", serde_json::json!(value)),
            _ => format!("{key} = {}", serde_json::json!(values)),
        };
        let old = self.text.clone().unwrap_or_else(|| template(command));
        let mut lines: Vec<&str> = old.lines().collect();
        let set = lines.iter().position(|line| has_key(line, key));
        // The list of all options has each as a comment.
        let offered = || {
            lines
                .iter()
                .position(|line| has_key(line.trim_start_matches('#'), key))
        };
        match set.or_else(offered) {
            Some(at) => lines[at] = &new,
            None => lines.push(&new),
        }
        let end = if old.contains('\r') { "\r\n" } else { "\n" };
        let earlier = self.text.replace(lines.join(end) + end);
        if self.entries(command).is_err() {
            self.text = earlier;
            return Set::Contradicted;
        }
        self.changed = true;
        Set::Now
    }

    pub(super) const fn is_changed(&self) -> bool {
        self.changed
    }

    /// Turns the line of a key into a comment. Returns whether the file has changed.
    pub(super) fn unset(&mut self, key: &str) -> bool {
        let Some(old) = &self.text else {
            return false;
        };
        let mut new = String::new();
        for line in old.split_inclusive('\n') {
            if has_key(line, key) {
                new.push('#');
            }
            new.push_str(line);
        }
        let has_changed = new != *old;
        self.changed |= has_changed;
        self.text = Some(new);
        has_changed
    }

    /// Writes the changes, or the list of all options if there is no file yet.
    pub(super) fn save(&self, command: &Command) -> io::Result<()> {
        // Replace a symlink's target, not the symlink.
        let path = std::fs::canonicalize(&self.path).unwrap_or_else(|_| self.path.clone());
        match &self.text {
            Some(text) if self.changed => tom::folder::replace(&path, text),
            Some(_) => Ok(()),
            None => tom::folder::replace(&path, &template(command)),
        }
    }
}

fn find<'a>(command: &'a Command, key: &str) -> Result<&'a Arg, String> {
    options(command)
        .find(|arg| long(arg) == key)
        .ok_or_else(|| {
            let likeness = |arg: &Arg| strsim::jaro_winkler(key, long(arg));
            let nearest = options(command).max_by(|a, b| likeness(a).total_cmp(&likeness(b)));
            match nearest.filter(|arg| likeness(arg) >= TYPO_LIKENESS) {
                Some(arg) => format!("`{key}` is no option; did you mean `{}`?", long(arg)),
                None => format!("`{key}` is no option; `tom help node` lists them"),
            }
        })
}

fn values(
    arg: &Arg,
    value: &toml::Spanned<DeValue<'_>>,
    text: &str,
) -> Result<Vec<String>, String> {
    let key = long(arg);
    let items: Vec<_> = match value.get_ref().as_array() {
        Some(items) if !is_switch(arg) => items.iter().collect(),
        _ => vec![value],
    };
    let mut values = Vec::new();
    for item in items {
        let written = text.get(item.span()).unwrap_or_default();
        let value = match item.get_ref() {
            DeValue::String(text) => text.to_string(),
            DeValue::Integer(_) | DeValue::Float(_) => written.replace('_', ""),
            DeValue::Boolean(_) => written.into(),
            DeValue::Datetime(_) | DeValue::Array(_) | DeValue::Table(_) => {
                return Err(format!("`{key}` takes a text, a number or a list of them"));
            }
        };
        let small = value.to_lowercase();
        let is_choice = small == "none"
            || arg
                .get_possible_values()
                .iter()
                .any(|choice| choice.get_name() == small);
        match (&*small, is_switch(arg)) {
            ("true" | "false", true) => values.push(small),
            (_, true) => return Err(format!("`{key}` is true or false")),
            // `tcp` may stand alone on the command line.
            ("true", _) if key == "tcp" => values.push(crate::shared::options::tcp::AUTO.into()),
            ("false", _) if key == "tcp" => {}
            _ if is_choice && key != "name" => values.push(small),
            _ => values.push(value),
        }
    }
    Ok(values)
}

/// Every option with its help, as a comment.
fn template(command: &Command) -> String {
    let describe = |arg: &Arg| {
        let help = arg.get_help().map(ToString::to_string).unwrap_or_default();
        let wrapped = textwrap::Options::new(COMMENT_COLUMNS)
            .initial_indent("# ")
            .subsequent_indent("# ");
        let name = arg
            .get_value_names()
            .and_then(<[_]>::first)
            .map_or("", |name| name.as_str());
        let default = arg
            .get_default_values()
            .first()
            .and_then(|value| value.to_str());
        let example = match (arg.get_action(), default.unwrap_or(name)) {
            (ArgAction::SetTrue, _) => "true".into(),
            (ArgAction::Append, example) => format!("[\"{example}\"]"),
            (_, number) if number.parse::<u64>().is_ok() => number.into(),
            (_, example) => format!("\"{example}\""),
        };
        format!(
            "\n{}\n#{} = {example}\n",
            textwrap::fill(&help, wrapped),
            long(arg)
        )
    };
    HEAD.to_owned() + &options(command).map(describe).collect::<String>()
}
