//! How much of other people's text fits one result. Clients pass about 25,000 tokens on to a model, and anybody can send
//! long messages.

use crate::shared::output::say;

/// The most bytes of such text in one result, as JSON has them. The longest post fits, even in hexadecimal.
const MAX_BYTES: usize = 32 << 10;
/// JSON writes a control character as `\u0000` at worst.
const ESCAPE_BYTES: usize = 6;

/// The beginning of a message, a post or a publication.
#[derive(Debug, Default)]
pub(super) struct Excerpt {
    pub(super) text: Option<String>,
    /// If it is not text.
    pub(super) hex: Option<String>,
    /// How many bytes are left out at its end, if any.
    pub(super) omitted_bytes: Option<usize>,
}

/// The room that is left in a result.
#[derive(Debug)]
pub(super) struct Budget(usize);

impl Budget {
    pub(super) const fn new() -> Self {
        Self(MAX_BYTES)
    }

    /// Takes as much as fits.
    pub(super) fn take(&mut self, bytes: &[u8]) -> Excerpt {
        let mut excerpt = Excerpt::default();
        let len = match str::from_utf8(bytes) {
            Ok(text) => excerpt.text.insert(self.take_text(text)).len(),
            Err(_) => {
                let len = bytes.len().min(self.0 / 2);
                self.0 -= 2 * len;
                excerpt.hex = Some(say::hex(&bytes[..len]));
                len
            }
        };
        excerpt.omitted_bytes = Some(bytes.len() - len).filter(|omitted| *omitted > 0);
        excerpt
    }

    fn take_text(&mut self, text: &str) -> String {
        let mut taken = String::new();
        for character in text.chars() {
            let size = match character {
                '"' | '\\' | '\n' | '\r' | '\t' => 2,
                '\0'..' ' => ESCAPE_BYTES,
                _ => character.len_utf8(),
            };
            let Some(left) = self.0.checked_sub(size) else {
                break;
            };
            self.0 = left;
            taken.push(character);
        }
        taken
    }
}

/// How many of these a result takes, if the others can wait for the next call: those that fit whole, and at least one.
pub(super) fn count_fitting<'a>(bodies: impl Iterator<Item = &'a [u8]>) -> usize {
    let mut budget = Budget::new();
    let whole = bodies.take_while(|body| budget.take(body).omitted_bytes.is_none());
    whole.count().max(1)
}
