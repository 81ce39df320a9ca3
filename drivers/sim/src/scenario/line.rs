//! The text form of external events, such as `12.345 s  crash 17`. `.repro` files use it.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use strum::VariantNames;

use super::Behaviour;
use super::deed::{Deed, External};
use super::error::{Bad, ScenarioError};
use super::model::{Loss, Priority};
use super::units::{read_share, read_span, show_chance, show_span};
use crate::draw::Chance;
use crate::time::Time;

/// Why a line is not a valid external event.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct LineError(pub String);

impl From<Bad> for LineError {
    fn from(bad: Bad) -> Self {
        Self(bad.to_string())
    }
}

impl Deed {
    /// The word that begins this event's line.
    #[must_use]
    pub fn word(&self) -> &'static str {
        self.into()
    }
}

impl fmt::Display for Deed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.word())?;
        match self {
            Self::Send {
                number,
                from,
                to,
                len,
                lifetime,
                priority,
                traffic,
            } => {
                write!(
                    f,
                    " {number} from {from} to {to} {len}B {priority} traffic {traffic}"
                )?;
                match lifetime {
                    Some(life) => write!(f, " life {}", show_span(*life)),
                    None => Ok(()),
                }
            }
            Self::Crash { node } => write!(f, " {node}"),
            Self::Start { node, forget } => {
                write!(f, " {node}{}", if *forget { " forget" } else { "" })
            }
            Self::Cut { cut, side, one_way } => {
                write!(f, " {cut}{} side", if *one_way { " one-way" } else { "" })?;
                ranges(f, side)
            }
            Self::Mend { cut } => write!(f, " {cut}"),
            Self::Break { a, b, one_way } => {
                write!(f, " {a} {b}{}", if *one_way { " one-way" } else { "" })
            }
            Self::Repair { a, b } | Self::Meet { a, b } | Self::Part { a, b } => {
                write!(f, " {a} {b}")
            }
            Self::Weather(None) => f.write_str(" usual"),
            Self::Weather(Some(Loss::Bernoulli(chance))) => {
                write!(f, " loss {}", show_chance(*chance))
            }
            Self::Weather(Some(Loss::Burst {
                good,
                bad,
                good_for,
                bad_for,
            })) => {
                let (good, bad) = (show_chance(*good), show_chance(*bad));
                let (long, short) = (show_span(*good_for), show_span(*bad_for));
                write!(f, " burst {good} {bad} {long} {short}")
            }
            Self::ClockStep { node, by_ms } => write!(f, " {node} {by_ms}ms"),
            Self::Suspend { node, lasts: span } => {
                write!(f, " {node} {}", show_span(*span))
            }
            Self::Mtu(mtu) => write!(f, " {mtu}B"),
            Self::Disk { node, fails } => {
                write!(f, " {node} {}", if *fails { "fails" } else { "works" })
            }
            Self::Turn { node, into } => {
                write!(f, " {node} ")?;
                adversary(f, *into)
            }
            Self::Calm => Ok(()),
        }
    }
}

fn adversary(f: &mut fmt::Formatter<'_>, behaviour: Option<Behaviour>) -> fmt::Result {
    f.write_str(behaviour.map_or("honest", Into::into))?;
    match behaviour {
        None
        | Some(Behaviour::BlackHole | Behaviour::Lie | Behaviour::Selective | Behaviour::Forge) => {
            Ok(())
        }
        Some(Behaviour::Delay(by)) => write!(f, " {}", show_span(by)),
        Some(Behaviour::Replay(chance) | Behaviour::Corrupt(chance)) => {
            write!(f, " {}", show_chance(chance))
        }
        Some(Behaviour::Spam(rate)) => write!(f, " {rate}"),
    }
}

/// Sorted numbers as ranges: ` 0-24 26 30-49`.
fn ranges(f: &mut fmt::Formatter<'_>, nodes: &[u32]) -> fmt::Result {
    let mut runs = nodes.chunk_by(|a, b| a.checked_add(1) == Some(*b));
    runs.try_for_each(|run| match run {
        [first, .., last] => write!(f, " {first}-{last}"),
        _ => write!(f, " {}", run[0]),
    })
}

/// Seconds with at least three decimals, and as many as it takes.
pub(crate) fn seconds(at: Time) -> String {
    let (whole, part) = (at.0 / 1_000_000_000, at.0 % 1_000_000_000);
    let mut digits = format!("{part:09}");
    while digits.len() > 3 && digits.ends_with('0') {
        digits.pop();
    }
    format!("{whole}.{digits}")
}

impl fmt::Display for External {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} s  {}", seconds(self.at), self.deed)
    }
}

/// Parses external events, one per line. Empty lines and `#` comments are ignored.
///
/// # Errors
/// A line is invalid or out of order.
pub fn read_externals(text: &str, name: &str) -> Result<Vec<External>, ScenarioError> {
    let mut events: Vec<External> = Vec::new();
    for (at, line) in text.lines().enumerate() {
        let line = line.trim();
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        let event: External = line
            .parse()
            .map_err(|LineError(why)| Bad::from_message(&why).at(name, at + 1))?;
        if events.last().is_some_and(|last| last.at > event.at) {
            let bad = Bad::new(
                "this is before the line above",
                "put lines in order of time",
            );
            return Err(bad.at(name, at + 1));
        }
        events.push(event);
    }
    Ok(events)
}

/// Takes the words of a line one by one.
struct Words<'a> {
    rest: std::iter::Peekable<std::str::SplitWhitespace<'a>>,
}

impl<'a> Words<'a> {
    fn next(&mut self, what: &str) -> Result<&'a str, LineError> {
        self.rest
            .next()
            .ok_or_else(|| LineError(format!("the line ends before {what}; add it")))
    }

    fn number<T: FromStr>(&mut self, what: &str) -> Result<T, LineError> {
        let word = self.next(what)?;
        let digits = word.trim_end_matches("ms").trim_end_matches('B');
        digits
            .parse()
            .map_err(|_| LineError(format!("`{word}` is not {what}; write a whole number")))
    }

    fn expect(&mut self, word: &str) -> Result<(), LineError> {
        match self.next(word)? {
            found if found == word => Ok(()),
            found => Err(LineError(format!("found `{found}`; write `{word}`"))),
        }
    }

    /// Takes this word if it is the next.
    fn flag(&mut self, word: &str) -> bool {
        self.rest.next_if(|next| *next == word).is_some()
    }

    fn chance(&mut self) -> Result<Chance, LineError> {
        Ok(Chance::from_unit(read_share(self.next("a chance")?)?))
    }

    fn span(&mut self) -> Result<crate::time::Span, LineError> {
        Ok(read_span(self.next("a length of time")?)?)
    }

    fn pair(&mut self) -> Result<(u32, u32), LineError> {
        Ok((self.number("a node")?, self.number("a node")?))
    }

    fn nodes(&mut self) -> Result<Arc<[u32]>, LineError> {
        let mut nodes = Vec::new();
        for word in self.rest.by_ref() {
            let wrong = || LineError(format!("`{word}` is no node; write `3` or `3-7`"));
            let (from, to) = word.split_once('-').unwrap_or((word, word));
            let from: u32 = from.parse().map_err(|_| wrong())?;
            let to: u32 = to.parse().map_err(|_| wrong())?;
            if to < from || to - from > 10_000_000 {
                return Err(wrong());
            }
            nodes.extend(from..=to);
        }
        Ok(nodes.into())
    }
}

impl FromStr for External {
    type Err = LineError;

    fn from_str(line: &str) -> Result<Self, LineError> {
        let mut words = Words {
            rest: line.split_whitespace().peekable(),
        };
        let time = words.next("a time")?;
        let at = read_span(&format!("{time}s"))
            .map_err(|_| LineError(format!("`{time}` is no time; write it as `12.345 s`")))?;
        words.expect("s")?;
        let deed = deed(&mut words)?;
        if let Some(more) = words.rest.next() {
            return Err(LineError(format!("`{more}` is too much; take it away")));
        }
        Ok(Self {
            at: Time(at.0),
            deed,
        })
    }
}

fn deed(words: &mut Words<'_>) -> Result<Deed, LineError> {
    Ok(match words.next("what happens")? {
        "send" => send(words)?,
        "crash" => Deed::Crash {
            node: words.number("a node")?,
        },
        "start" => Deed::Start {
            node: words.number("a node")?,
            forget: words.flag("forget"),
        },
        "cut" => {
            let cut = words.number("the number of a cut")?;
            let one_way = words.flag("one-way");
            words.expect("side")?;
            let side = words.nodes()?;
            Deed::Cut { cut, side, one_way }
        }
        "mend" => Deed::Mend {
            cut: words.number("the number of a cut")?,
        },
        "break" => {
            let (a, b) = words.pair()?;
            let one_way = words.flag("one-way");
            Deed::Break { a, b, one_way }
        }
        "repair" => words.pair().map(|(a, b)| Deed::Repair { a, b })?,
        "meet" => words.pair().map(|(a, b)| Deed::Meet { a, b })?,
        "part" => words.pair().map(|(a, b)| Deed::Part { a, b })?,
        "weather" => Deed::Weather(weather(words)?),
        "clock-step" => Deed::ClockStep {
            node: words.number("a node")?,
            by_ms: words.number("milliseconds")?,
        },
        "suspend" => Deed::Suspend {
            node: words.number("a node")?,
            lasts: words.span()?,
        },
        "mtu" => Deed::Mtu(words.number("bytes")?),
        "disk" => Deed::Disk {
            node: words.number("a node")?,
            fails: match words.next("`fails` or `works`")? {
                "fails" => true,
                "works" => false,
                other => return Err(LineError(format!("found `{other}`; write fails or works"))),
            },
        },
        "turn" => Deed::Turn {
            node: words.number("a node")?,
            into: turn(words)?,
        },
        "calm" => Deed::Calm,
        other => return Err(Bad::unknown("event", other, Deed::VARIANTS).into()),
    })
}

fn send(words: &mut Words<'_>) -> Result<Deed, LineError> {
    let number = words.number("the number of a message")?;
    words.expect("from")?;
    let from = words.number("a node")?;
    words.expect("to")?;
    let to = words.number("a node")?;
    let len = words.number("bytes")?;
    let word = words.next("a priority")?;
    let unknown = |_| Bad::unknown("priority", word, Priority::VARIANTS);
    let priority = word.parse().map_err(unknown)?;
    words.expect("traffic")?;
    let traffic = words.number("an entry of traffic")?;
    let lifetime = match words.flag("life") {
        true => Some(words.span()?),
        false => None,
    };
    Ok(Deed::Send {
        number,
        from,
        to,
        len,
        lifetime,
        priority,
        traffic,
    })
}

fn weather(words: &mut Words<'_>) -> Result<Option<Loss>, LineError> {
    let known = ["usual", "loss", "burst"];
    Ok(match words.next("a kind of weather")? {
        "usual" => None,
        "loss" => Some(Loss::Bernoulli(words.chance()?)),
        "burst" => Some(Loss::Burst {
            good: words.chance()?,
            bad: words.chance()?,
            good_for: words.span()?,
            bad_for: words.span()?,
        }),
        other => return Err(Bad::unknown("weather", other, &known).into()),
    })
}

fn turn(words: &mut Words<'_>) -> Result<Option<Behaviour>, LineError> {
    let known = [&["honest"], Behaviour::VARIANTS].concat();
    Ok(Some(match words.next("what it turns into")? {
        "honest" => return Ok(None),
        "black-hole" => Behaviour::BlackHole,
        "delay" => Behaviour::Delay(words.span()?),
        "replay" => Behaviour::Replay(words.chance()?),
        "spam" => Behaviour::Spam(words.number("packets a second")?),
        "corrupt" => Behaviour::Corrupt(words.chance()?),
        "selective" => Behaviour::Selective,
        "forge" => Behaviour::Forge,
        "lie" => Behaviour::Lie,
        other => return Err(Bad::unknown("adversary", other, &known).into()),
    }))
}
