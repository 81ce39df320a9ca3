//! The settings that the command has saved in a data directory, as far as they protect its user.
//!
//! Only the command has a TOML parser. This finds a key however the command lets it be written, and takes a value that
//! it cannot read for the safer one.

use alloc::borrow::ToOwned;
use alloc::string::String;
use alloc::vec::Vec;

/// The file that has them.
pub const CONFIG_FILE: &str = "config.toml";

/// Each key with its value, without quotes and brackets.
#[derive(Debug, Default)]
pub struct Saved {
    entries: Vec<(String, String)>,
    /// The file is gone, and these are the options of the last node.
    pub is_lost: bool,
}

impl Saved {
    /// Reads the file.
    #[must_use]
    pub fn parse(bytes: &[u8]) -> Self {
        // Without the other bytes, UTF-16 and a byte-order mark read like ASCII.
        let ascii = bytes.iter().filter(|byte| byte.is_ascii() && **byte != 0);
        let text: String = ascii.copied().map(char::from).collect();
        let mut lines = text.lines().filter_map(|line| line.split('#').next());
        let mut saved = Self::default();
        while let Some(line) = lines.next() {
            let Some((key, value)) = line.split_once('=') else {
                continue;
            };
            let mut value = value.trim().to_owned();
            while value.starts_with('[')
                && !value.contains(']')
                && let Some(more) = lines.next()
            {
                value.push_str(more);
            }
            let key = bare(key).trim_start_matches('-').replace('_', "-");
            saved
                .entries
                .push((key.to_ascii_lowercase(), bare(&value).into()));
        }
        saved
    }

    /// The text is a list of `{"option":"strict","value":["true"],"source":"command line"}`.
    #[must_use]
    pub fn of_last_node(json: &str) -> Self {
        let mut entries = Vec::new();
        for setting in json.split(r#"{"option":""#) {
            if let Some((key, rest)) = setting.split_once(r#"","value":"#)
                && let Some((value, source)) = rest.split_once(r#","source":""#)
                && (source.starts_with("command line\"") || source.starts_with(CONFIG_FILE))
            {
                entries.push((key.into(), bare(value).into()));
            }
        }
        Self {
            entries,
            is_lost: true,
        }
    }

    /// The value of a key.
    #[must_use]
    pub fn get(&self, key: &str) -> Option<&str> {
        let entry = self.entries.iter().find(|(other, _)| other == key);
        entry.map(|(_, value)| value.as_str())
    }

    /// The values of a key that may have several.
    pub fn list(&self, key: &str) -> impl Iterator<Item = &str> {
        let values = self.get(key).unwrap_or_default().split(',').map(bare);
        values.filter(|value| !value.is_empty())
    }

    /// Whether a switch is set to anything but `false`.
    #[must_use]
    pub fn is_on(&self, switch: &str) -> bool {
        let value = self.get(switch);
        value.is_some_and(|value| !value.eq_ignore_ascii_case("false"))
    }

    /// Whether a key has the value `none`.
    #[must_use]
    pub fn is_none(&self, key: &str) -> bool {
        let value = self.get(key);
        value.is_some_and(|value| value.eq_ignore_ascii_case("none"))
    }

    /// An option that restricts the node's links or its store. A driver that cannot obey those must not start.
    #[must_use]
    pub fn restriction_of_driver(&self) -> Option<&'static str> {
        if self.get("proxy").is_some() && !self.is_none("proxy") {
            return Some("proxy");
        }
        if self.is_none("advertise") {
            return Some("advertise");
        }
        let switches = ["closed", "ipv6-only", "no-relay", "no-store", "strict"];
        switches.into_iter().find(|switch| self.is_on(switch))
    }
}

fn bare(text: &str) -> &str {
    text.trim_matches(|c: char| c.is_whitespace() || "\"'[],".contains(c))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_option_is_found_however_it_is_written() {
        for text in [
            "hybrid-only = true\nadvertise = \"none\"",
            "\u{feff}--Hybrid_Only='TRUE' # always\r\n\"advertise\" = [\r\n  \"None\", # hidden\r\n]\r\n",
        ] {
            let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
            for saved in [Saved::parse(text.as_bytes()), Saved::parse(&utf16)] {
                assert!(saved.is_on("hybrid-only"), "{saved:?}");
                assert!(saved.is_none("advertise"), "{saved:?}");
            }
        }
        let off = Saved::parse(b"#strict = true\nclosed = false\nname = \"strict\"");
        assert!(!off.is_on("strict") && !off.is_on("closed"));
    }

    #[test]
    fn without_the_file_only_what_the_last_node_had_saved_counts() {
        let saved = Saved::of_last_node(
            r#"[{"option":"strict","value":["true"],"source":"config.toml, line 3"},
                {"option":"hybrid-only","value":["true"],"source":"command line"},
                {"option":"no-store","value":["true"],"source":"command line, for this run"},
                {"option":"closed","value":["false"],"source":"default"}]"#,
        );
        let switches = ["strict", "hybrid-only", "no-store", "closed"];
        let are_on = switches.map(|switch| saved.is_on(switch));
        assert_eq!(are_on, [true, true, false, false]);
    }
}
