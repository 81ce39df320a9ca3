//! `--set key=a,b,c`: values that replace those of a scenario's file.
//!
//! They are put into the parsed TOML, so that they are read and checked like any other, and errors keep their lines.

use std::collections::BTreeSet;
use std::fmt;

use toml::Spanned;
use toml::de::{DeArray, DeTable, DeValue};

use super::error::{Bad, did_you_mean};
use super::format::{read::scalar, tree::Item};
use super::units::read_share;

const MAX_VARIANTS: usize = 10_000;
/// The tables that a file may have several of.
const LISTS: [&str; 11] = [
    "profile",
    "sessions",
    "churn",
    "fault",
    "traffic",
    "adversary",
    "event",
    "node",
    "path",
    "carrier",
    "assert",
];
/// The variants that the tables of `[topology]` have by default: each table, its tag, and the variant.
const DEFAULT_VARIANTS: [(&str, &str, &str); 4] = [
    ("shape", "kind", "regular"),
    ("latency", "model", "uniform"),
    ("jitter", "model", "lognormal"),
    ("loss", "model", "bernoulli"),
];
const WITH: &str = " with ";
const AND: &str = " and ";

/// One value for one key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Setting<'a> {
    pub(crate) key: &'a str,
    pub(crate) value: &'a str,
}

impl fmt::Display for Setting<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}", self.key, self.value)
    }
}

/// A scenario's name with its settings, such as `small with topology.loss=5% and topology.nodes=20`.
pub(crate) fn label(name: &str, settings: &[Setting<'_>]) -> String {
    if settings.is_empty() {
        return name.to_owned();
    }
    let settings: Vec<String> = settings.iter().map(ToString::to_string).collect();
    format!("{name}{WITH}{}", settings.join(AND))
}

/// The inverse of [`label`].
pub(crate) fn unlabel(label: &str) -> (&str, Vec<Setting<'_>>) {
    let Some((name, settings)) = label.rsplit_once(WITH) else {
        return (label, Vec::new());
    };
    let settings: Option<Vec<_>> = settings.split(AND).map(Setting::parse).collect();
    settings.map_or((label, Vec::new()), |settings| (name, settings))
}

/// Every combination of the values of some `key=a,b,c`. The last key changes fastest.
pub(crate) fn combinations(sets: &[String]) -> Result<Vec<Vec<Setting<'_>>>, Bad> {
    let mut all: Vec<Vec<Setting<'_>>> = vec![Vec::new()];
    let mut keys = BTreeSet::new();
    for set in sets {
        let choices = choices(set)?;
        if !keys.insert(steps(choices[0].key)) {
            let problem = format!("`{}` is set twice", choices[0].key);
            return Err(Bad::new(problem, "list its values once, as key=a,b,c"));
        }
        if all.len().saturating_mul(choices.len()) > MAX_VARIANTS {
            let problem = format!("these are more than {MAX_VARIANTS} combinations");
            return Err(Bad::new(problem, "vary less at once"));
        }
        let mut longer = Vec::new();
        for earlier in &all {
            for choice in &choices {
                longer.push([earlier.as_slice(), &[*choice]].concat());
            }
        }
        all = longer;
    }
    Ok(all)
}

/// The settings of one `key=a,b,c`. There is at least one.
fn choices(set: &str) -> Result<Vec<Setting<'_>>, Bad> {
    let wrong = |problem: &str| {
        let remedy = "write it as topology.loss=1%,5%";
        Bad::new(format!("`{set}` {problem}"), remedy)
    };
    let Setting { key, value: list } = Setting::parse(set).ok_or_else(|| wrong("is no setting"))?;
    if steps(key).len() < 2 && !list.starts_with(['{', '[']) {
        return Err(wrong("does not name the key's table"));
    }
    let mut choices = Vec::new();
    for value in split_list(list) {
        let choice = Setting { key, value };
        if value.is_empty() {
            return Err(wrong("lacks a value"));
        }
        if choices.contains(&choice) {
            return Err(wrong("has a value twice"));
        }
        choices.push(choice);
    }
    Ok(choices)
}

/// Splits at the commas outside of brackets and quotes.
fn split_list(list: &str) -> Vec<&str> {
    let mut depth = 0_usize;
    let mut is_quoted = false;
    let parts = list.split(|c| {
        match c {
            '"' => is_quoted = !is_quoted,
            '(' | '[' | '{' if !is_quoted => depth += 1,
            ')' | ']' | '}' if !is_quoted => depth = depth.saturating_sub(1),
            _ => {}
        }
        c == ',' && depth == 0 && !is_quoted
    });
    parts.map(str::trim).collect()
}

/// `profile[0].share` and `profile.0.share` are the same.
fn steps(key: &str) -> Vec<&str> {
    key.split(['.', '[', ']'])
        .filter(|step| !step.is_empty())
        .collect()
}

impl<'a> Setting<'a> {
    fn parse(text: &'a str) -> Option<Self> {
        let (key, value) = text.split_once('=')?;
        (!steps(key).is_empty()).then(|| Self {
            key: key.trim(),
            value: value.trim(),
        })
    }

    /// Text needs no quotes.
    fn toml_value(self) -> DeValue<'a> {
        DeValue::parse(self.value).map_or(DeValue::String(self.value.into()), Spanned::into_inner)
    }
}

/// Applies settings to a whole file.
pub(super) fn apply<'a>(root: &mut Item<'a>, settings: &[Setting<'a>]) -> Result<(), Bad> {
    let mut fixed_shares = BTreeSet::new();
    for setting in settings {
        let steps = steps(setting.key);
        if let ["profile", which @ .., "share"] = steps.as_slice()
            && let Some(profiles) = root.get_ref().get("profile")
            && let Some(profiles) = profiles.get_ref().as_array()
        {
            fixed_shares.extend(select(profiles, which.first().unwrap_or(&"share"))?.0);
        }
        add_default_table(root, &steps)?;
        put(root, &steps, &setting.toml_value())?;
    }
    if !fixed_shares.is_empty() {
        scale_other_shares(root, &fixed_shares)?;
    }
    Ok(())
}

/// Writes down the default that a key belongs to, if the file leaves it out.
fn add_default_table<'a>(root: &mut Item<'a>, steps: &[&'a str]) -> Result<(), Bad> {
    match *steps {
        ["topology", table, _] => {
            let topology = root.get_ref().get("topology");
            let is_written =
                topology.is_some_and(|topology| topology.get_ref().get(table).is_some());
            let default = DEFAULT_VARIANTS.iter().find(|(name, ..)| *name == table);
            if let Some(&(_, tag, variant)) = default.filter(|_| !is_written) {
                put(
                    root,
                    &["topology", table, tag],
                    &DeValue::String(variant.into()),
                )?;
            }
        }
        [list, _, ..] if LISTS.contains(&list) && root.get_ref().get(list).is_none() => {
            let only = Item::new(0..0, DeValue::Table(DeTable::new()));
            put(root, &[list], &DeValue::Array(DeArray::from_iter([only])))?;
        }
        _ => {}
    }
    Ok(())
}

fn put<'a>(item: &mut Item<'a>, steps: &[&'a str], value: &DeValue<'a>) -> Result<(), Bad> {
    let Some((step, rest)) = steps.split_first() else {
        *item.get_mut() = value.clone();
        return Ok(());
    };
    let span = item.span();
    if let DeValue::Table(table) = item.get_mut() {
        let empty = Item::new(span.clone(), DeValue::Table(DeTable::new()));
        let child = table.entry(Spanned::new(span, (*step).into()));
        put(child.or_insert(empty), rest, value)
    } else if let DeValue::Array(list) = item.get_mut() {
        let (chosen, is_named) = select(list, step)?;
        for index in chosen {
            let entries: &mut [Item<'a>] = list;
            let steps = if is_named { rest } else { steps };
            put(&mut entries[index], steps, value)?;
        }
        Ok(())
    } else {
        let problem = format!("the file has a single value where `{step}` would go");
        Err(Bad::new(problem, "set that value as a whole"))
    }
}

/// The entries of a list that a step names by number, class, kind or `*`, and whether it does name them.
/// The only entry of a list needs no name.
fn select(list: &[Item<'_>], step: &str) -> Result<(Vec<usize>, bool), Bad> {
    let numbered = step.parse::<usize>().ok();
    let is_chosen = |index: &usize| {
        step == "*" || numbered == Some(*index) || names(&list[*index]).contains(&step)
    };
    let chosen: Vec<usize> = (0..list.len()).filter(is_chosen).collect();
    if !chosen.is_empty() {
        return Ok((chosen, true));
    }
    if list.len() == 1 && numbered.is_none() {
        return Ok((vec![0], false));
    }
    let numbers: Vec<String> = (0..list.len()).map(|index| index.to_string()).collect();
    let mut known: Vec<&str> = list.iter().flat_map(names).collect();
    known.extend(numbers.iter().map(String::as_str));
    known.push("*");
    let remedy = match numbered {
        Some(_) => format!("it has {} entries, which count from 0", list.len()),
        None => format!("name an entry first: {}", did_you_mean(step, known)),
    };
    Err(Bad::new(format!("the list has no entry `{step}`"), remedy))
}

fn names<'a>(entry: &'a Item<'_>) -> Vec<&'a str> {
    let name = |key| entry.get_ref().get(key)?.get_ref().as_str();
    ["class", "kind", "metric"]
        .into_iter()
        .filter_map(name)
        .collect()
}

/// Gives what the fixed shares leave to the other profiles, in their old proportions.
fn scale_other_shares(root: &mut Item<'_>, fixed: &BTreeSet<usize>) -> Result<(), Bad> {
    let DeValue::Table(tables) = root.get_mut() else {
        return Ok(());
    };
    let Some(DeValue::Array(profiles)) = tables.get_mut("profile").map(Spanned::get_mut) else {
        return Ok(());
    };
    let mut left = 1.0;
    let mut others = Vec::new();
    for (index, profile) in profiles.iter().enumerate() {
        let share = profile.get_ref().get("share").and_then(scalar);
        let share = share.map_or(Ok(1.0), read_share)?;
        if fixed.contains(&index) {
            left -= share;
        } else {
            others.push((index, share));
        }
    }
    let before: f64 = others.iter().map(|(_, share)| share).sum();
    if before > 0.0 {
        let profiles: &mut [Item<'_>] = profiles;
        for (index, share) in others {
            let scaled = share / before * f64::max(left, 0.0);
            let scaled = DeValue::String(scaled.to_string().into());
            put(&mut profiles[index], &["share"], &scaled)?;
        }
    }
    Ok(())
}
