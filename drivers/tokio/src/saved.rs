//! The settings that the command has saved in a data directory, as far as they protect its user.
//!
//! A file that cannot be read may name a proxy, so that is an error. A value that cannot be read counts as the safer one.

use std::fmt::Display;
use std::io::ErrorKind::{NotADirectory, NotFound};
use std::path::Path;

use serde_json::Value;
use toml::de::{DeTable, DeValue};

use crate::{Error, flavour, folder};

const CONFIG_FILE: &str = "config.toml";
/// The options of the command's last node.
const LAST_OPTIONS_FILE: &str = "options.json";

/// Each key with its values, in small letters.
#[derive(Debug, Default)]
pub(crate) struct Saved {
    entries: Vec<(String, Vec<String>)>,
    /// The file is gone, and these are the options of the last node.
    pub(crate) is_lost: bool,
}

pub(crate) fn read(dir: &Path) -> Result<Saved, Error> {
    let unreadable = |why: &dyn Display| unusable(dir, &format!("it may name a proxy, but {why}"));
    match folder::read(&dir.join(CONFIG_FILE)) {
        Ok(bytes) if !bytes.is_empty() => Saved::parse(&bytes).map_err(|why| unreadable(&why)),
        Err(error) if !matches!(error.kind(), NotFound | NotADirectory) => Err(unreadable(&error)),
        Ok(_) | Err(_) => read_last_options(dir),
    }
}

fn read_last_options(dir: &Path) -> Result<Saved, Error> {
    let why = match folder::read_to_string(&dir.join(LAST_OPTIONS_FILE)) {
        Ok(json) => match Saved::of_last_node(&json) {
            Some(saved) => return Ok(saved),
            None => "it is damaged".into(),
        },
        Err(error) if matches!(error.kind(), NotFound | NotADirectory) => {
            return Ok(Saved::default());
        }
        Err(error) => error.to_string(),
    };
    let why = format!(
        "it is missing, and {LAST_OPTIONS_FILE}, which may name a proxy, cannot be read ({why}); restore one of them, or \
         remove {LAST_OPTIONS_FILE} to go without the saved options"
    );
    Err(unusable(dir, &why))
}

pub(crate) fn unusable(dir: &Path, why: &str) -> Error {
    Error::Settings(format!("{}: {why}", dir.join(CONFIG_FILE).display()))
}

impl Saved {
    /// An error never repeats a value, which may hold a password.
    pub(crate) fn parse(bytes: &[u8]) -> Result<Self, String> {
        let mut text = tom_host::text::decode(bytes).map_err(|error| error.to_string())?;
        // The command takes keys, `true` and `none` in any case.
        text.make_ascii_lowercase();
        if flavour::ROUTER {
            return Ok(Self::only_proxy(&text));
        }
        let wrong = |at: usize, what: &str| {
            let line = tom_host::text::line_at(text.as_bytes(), at);
            format!("line {line} cannot be read: {what}")
        };
        let table = DeTable::parse(&text)
            .map_err(|error| wrong(error.span().map_or(0, |span| span.start), error.message()))?;
        let mut saved = Self::default();
        for (key, value) in table.get_ref() {
            let at = key.span().start;
            let key = key.get_ref().trim().trim_start_matches('-');
            let key = key.replace('_', "-").to_lowercase();
            if saved.get(&key).is_some() {
                return Err(wrong(at, "its option is set twice"));
            }
            let values = values(value.get_ref());
            let values = values.ok_or_else(|| wrong(at, "options stand in no table"))?;
            saved.entries.push((key, values));
        }
        Ok(saved)
    }

    /// A router obeys no file, and has no room for the 70 kB of a TOML parser. It only has to notice a proxy.
    fn only_proxy(text: &str) -> Self {
        // UTF-16 without a byte-order mark has zeros between its letters.
        let text = text.replace('\0', "");
        let mut saved = Self::default();
        for line in text.split(['\r', '\n']) {
            let line = line.split('#').next().unwrap_or_default();
            let (key, value) = line.split_once('=').unwrap_or((line, ""));
            let value = value.trim_matches([' ', '"', '\'']);
            if key.contains("proxy") && value != "none" {
                saved.entries.push(("proxy".into(), vec![value.into()]));
            }
        }
        saved
    }

    /// The text is a list of `{"option":"strict","value":["true"],"source":"command line"}`.
    fn of_last_node(json: &str) -> Option<Self> {
        let settings: Value = serde_json::from_str(json).ok()?;
        let mut entries = Vec::new();
        for setting in settings.as_array()? {
            let source = setting["source"].as_str()?;
            if source != "command line" && !source.starts_with(CONFIG_FILE) {
                continue;
            }
            let mut values = Vec::new();
            for value in setting["value"].as_array()? {
                values.push(value.as_str()?.to_ascii_lowercase());
            }
            entries.push((setting["option"].as_str()?.into(), values));
        }
        Some(Self {
            entries,
            is_lost: true,
        })
    }

    /// The values of a key.
    pub(crate) fn get(&self, key: &str) -> Option<&[String]> {
        let entry = self.entries.iter().find(|(other, _)| other == key);
        entry.map(|(_, values)| &values[..])
    }

    /// Whether a key has this value, and no other.
    pub(crate) fn is(&self, key: &str, value: &str) -> bool {
        matches!(self.get(key), Some([only]) if only == value)
    }

    /// Whether a switch is set to anything but `false`.
    pub(crate) fn is_on(&self, switch: &str) -> bool {
        self.get(switch).is_some() && !self.is(switch, "false")
    }

    /// Whether a key has the value `none`.
    pub(crate) fn is_none(&self, key: &str) -> bool {
        self.is(key, "none")
    }
}

/// `None` for a table, which could hide an option. No number matters here, so each is an empty text.
fn values(value: &DeValue<'_>) -> Option<Vec<String>> {
    Some(match value {
        DeValue::String(text) => vec![text.to_string()],
        DeValue::Boolean(switch) => vec![switch.to_string()],
        DeValue::Integer(_) | DeValue::Float(_) | DeValue::Datetime(_) => vec![String::new()],
        DeValue::Array(items) => {
            let items = items.iter().map(|item| values(item.get_ref()));
            items.collect::<Option<Vec<_>>>()?.concat()
        }
        DeValue::Table(_) => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn utf16(text: &str) -> Vec<u8> {
        text.encode_utf16().flat_map(u16::to_le_bytes).collect()
    }

    #[test]
    fn an_option_is_found_however_it_is_written() {
        for text in [
            "\u{feff}hybrid-only = True\nadvertise = \"none\"",
            "\u{feff}--Hybrid_Only='TRUE' # always\r\n\"advertise\" = [\r\n  \"None\", # hidden\r\n]\r\n",
        ] {
            for bytes in [text.as_bytes(), &utf16(text)] {
                let saved = Saved::parse(bytes).unwrap();
                assert!(saved.is_on("hybrid-only"), "{saved:?}");
                assert!(saved.is_none("advertise"), "{saved:?}");
            }
        }
        let off = b"#strict = true\nclosed = false\nname = '''\nstrict = true'''";
        let off = Saved::parse(off).unwrap();
        assert!(!off.is_on("strict") && !off.is_on("closed"));
        assert!(Saved::parse(b"strict = 0").unwrap().is_on("strict"));
    }

    /// Files in which a proxy is easy to miss.
    fn odd_files() -> Vec<Vec<u8>> {
        vec![
            "name = 'Ann'\nproxy = socks5h://ann:secret@127.0.0.1:9050".into(),
            "name = 'Ann'\nproxy: 'socks5h://127.0.0.1:9050'".into(),
            "[node]\nproxy = 'socks5h://127.0.0.1:9050'".into(),
            "[[node]]\nproxy = 'socks5h://127.0.0.1:9050'".into(),
            "proxy = 'none'\n--proxy = 'socks5h://127.0.0.1:9050'".into(),
            "# Tor\rproxy = 'socks5h://127.0.0.1:9050'\r".into(),
            "proxy = [\n".into(),
            utf16("# Tor\nproxy = 'socks5h://127.0.0.1:9050'"),
        ]
    }

    #[test]
    fn an_odd_file_is_refused_with_its_line() {
        let damaged = [b"name = 'Zo\xeb'".into(), vec![0; 64]];
        for bytes in odd_files().into_iter().chain(damaged) {
            let why = Saved::parse(&bytes).unwrap_err();
            assert!(why.starts_with("line ") && !why.contains("secret"), "{why}");
        }
    }

    #[test]
    fn a_router_notices_a_proxy_even_in_an_odd_file() {
        for bytes in odd_files() {
            let text = String::from_utf8(bytes).unwrap();
            assert!(Saved::only_proxy(&text).get("proxy").is_some(), "{text}");
        }
        let without = "#proxy = \"url\"\nname = \"proxy\"\nproxy = \"none\" # direct\n";
        assert_eq!(Saved::only_proxy(without).get("proxy"), None);
    }

    #[test]
    fn without_the_file_only_what_the_last_node_had_saved_counts() {
        let json = r#"[{"option":"strict","value":["true"],"source":"config.toml, line 3"},
            {"source": "command line", "option": "hybrid-only", "value": ["true"]},
            {"option":"no-store","value":["true"],"source":"command line, for this run"},
            {"option":"closed","value":["false"],"source":"default"}]"#;
        let saved = Saved::of_last_node(json).unwrap();
        let switches = ["strict", "hybrid-only", "no-store", "closed"];
        let are_on = switches.map(|switch| saved.is_on(switch));
        assert_eq!(are_on, [true, true, false, false]);
        for damaged in [&json[..80], "", "{}", r#"[{"option":"proxy"}]"#] {
            assert!(Saved::of_last_node(damaged).is_none(), "{damaged}");
        }
    }
}
