//! Who may use which tools of a shared server.

use std::collections::{BTreeMap, BTreeSet};

use crate::services::ALL_RIGHTS;
use crate::services::offer::Caller;

/// The one right that stands for no tool: it lets a provider list itself.
const RIGHT_TO_LIST: u8 = 31;

pub(super) type Tools = BTreeSet<String>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Access {
    Whole,
    Only(Tools),
}

fn tools(text: &str) -> Option<Tools> {
    let is_name = |name: &str| {
        !name.is_empty()
            && name
                .bytes()
                .all(|byte| byte.is_ascii_alphanumeric() || b"_.-".contains(&byte))
    };
    text.split(',')
        .map(|name| is_name(name).then(|| name.to_owned()))
        .collect()
}

/// Splits `WHO[:TOOL,TOOL]`. `None`: what follows the colon is no list of tools, so it is not clear what is meant.
pub(super) fn person(text: &str) -> Option<(&str, Access)> {
    match text.rsplit_once(':') {
        Some((who, rest)) if !is_port(who, rest) => Some((who, Access::Only(tools(rest)?))),
        Some(_) | None => Some((text, Access::Whole)),
    }
}

/// Whether the colon between these is that of `HOST:PORT` in a peer or an invite, which may go on after the port.
fn is_port(before: &str, after: &str) -> bool {
    let field = before.rsplit(['?', '&']).next().unwrap_or(before);
    let is_in_place = before.contains('@') && !field.starts_with("name=");
    let is_number = after.parse::<u16>().is_ok();
    let begins_with_number = after.starts_with(|c: char| c.is_ascii_digit());
    is_in_place && (is_number || begins_with_number && tools(after).is_none())
}

/// Parses `N=TOOL,TOOL`.
pub(super) fn right(text: &str) -> Result<(u8, Tools), &'static str> {
    let parse = |(right, names): (&str, &str)| {
        Some((
            right.parse().ok().filter(|right| *right < RIGHT_TO_LIST)?,
            tools(names)?,
        ))
    };
    text.split_once('=')
        .and_then(parse)
        .ok_or("write N=TOOL,TOOL with N from 0 to 30")
}

#[derive(Debug)]
pub(super) struct Rules {
    pub(super) people: BTreeMap<String, Access>,
    pub(super) rights: Vec<(u8, Tools)>,
}

impl Rules {
    /// `None` for a grant whose rights stand for no tool.
    pub(super) fn access(&self, caller: &Caller) -> Option<Access> {
        // The node gives all rights to everybody who is listed, so the list comes first.
        if let Some(access) = self.people.get(&caller.address) {
            return Some(access.clone());
        }
        if caller.rights & ALL_RIGHTS == ALL_RIGHTS {
            return Some(Access::Whole);
        }
        let held = self
            .rights
            .iter()
            .filter(|(right, _)| caller.rights >> right & 1 == 1);
        let tools: Tools = held.flat_map(|(_, tools)| tools.clone()).collect();
        (!tools.is_empty()).then_some(Access::Only(tools))
    }
}

impl Access {
    pub(super) fn in_words(&self) -> String {
        match self {
            Self::Whole => "to use the whole server".into(),
            Self::Only(tools) => {
                let tools: Vec<&str> = tools.iter().map(String::as_str).collect();
                format!("to use only {}", tools.join(", "))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PEOPLE: [&str; 6] = [
        "Ben",
        "tom1ben",
        "tom1ben@[::1]:4433",
        "tom://tom1ben@host:4433",
        "tom://tom1ben@host:4433?name=Ben",
        "tom://tom1ben@host:4433?at=other:4433&name=Ben",
    ];

    #[test]
    fn only_a_person_without_a_list_gets_the_whole_server() {
        for who in PEOPLE {
            assert_eq!(person(who), Some((who, Access::Whole)));
            let only = Access::Only(["a".into(), "2b".into()].into());
            assert_eq!(person(&format!("{who}:2b,a")), Some((who, only)));
            for wrong in ["", " ", ",", "a,", ",a", "a,,b", "a b", "*"] {
                assert_eq!(person(&format!("{who}:{wrong}")), None, "{who}:{wrong}");
            }
        }
        for who in ["tom1ben", "tom://tom1ben@host:4433?name=Ben"] {
            let only = Access::Only(["1".into()].into());
            assert_eq!(person(&format!("{who}:1")), Some((who, only)));
        }
    }
}
