//! Claimed names: how they are shown, and how lookalikes are detected.

use super::Names;
use super::unicode::{is_allowed, nfkc, skeleton};
use crate::Address;

/// Characters of a claimed name that are shown.
const SHOWN: usize = 32;

/// A name nobody vouches for, as it is shown: `nick·k7q2`, with 20 bits of the key's hash as four
/// characters of z-base-32.
///
/// The mark tells two people with the same name apart. It proves nothing, since a key with a given mark can be found
/// in a second. Control characters, direction marks and symbols are removed from the name.
#[must_use]
pub fn claimed(name: &str, address: &Address) -> String {
    let shown = |c: &char| *c == ' ' || is_allowed(*c) && !matches!(c, ':' | '·');
    let name: String = nfkc(name).chars().filter(shown).take(SHOWN).collect();
    let name = match name.trim() {
        "" => "somebody",
        name => name,
    };
    let mark = tom_engine::people::mark(address);
    format!("{name}·{mark}")
}

/// Whether `text` is this name as [`claimed`] shows it. Any symbol may replace the middle dot, as in `nick.k7q2`.
#[must_use]
pub fn is_claimed(text: &str, name: &str, address: &Address) -> bool {
    let sign = |c: char| !c.is_alphanumeric();
    let plain = |text: &str| -> Option<(String, String)> {
        let text = nfkc(text.trim()).to_lowercase();
        let (name, mark) = text.rsplit_once(sign)?;
        Some((name.trim_end_matches(sign).into(), mark.into()))
    };
    plain(text).is_some_and(|text| Some(text) == plain(&claimed(name, address)))
}

impl Names {
    /// The petname of somebody else that `name`, claimed by `address`, could be mistaken for.
    /// Warn when there is one.
    #[must_use]
    pub fn mistaken_for(&self, name: &str, address: &Address) -> Option<&str> {
        let looks = looks(name);
        self.iter()
            .filter(|(_, other)| *other != address)
            .map(|(petname, _)| petname)
            .find(|petname| self::looks(petname).iter().any(|look| looks.contains(look)))
    }
}

/// What a reader sees, by Unicode's table of confusable characters (UTS 39): once as it is written
/// and once in small letters, since `I` looks like `l` and `i` does not.
fn looks(name: &str) -> [String; 2] {
    let plain: String = nfkc(name).chars().filter(|c| c.is_alphanumeric()).collect();
    let small = plain.to_lowercase();
    [
        skeleton(&plain).to_lowercase(),
        skeleton(&small).to_lowercase(),
    ]
}
