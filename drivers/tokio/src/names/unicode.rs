//! What names need from Unicode. A build for routers has no room for its tables, and shows only ASCII of a claimed name.

use unicode_normalization::UnicodeNormalization;
use unicode_security::GeneralSecurityProfile;

use crate::flavour::ROUTER;

/// The canonical composition.
pub(super) fn nfc(text: &str) -> String {
    if ROUTER || text.is_ascii() {
        text.into()
    } else {
        text.nfc().collect()
    }
}

/// The compatibility composition.
pub(super) fn nfkc(text: &str) -> String {
    if ROUTER {
        text.into()
    } else {
        text.nfkc().collect()
    }
}

/// Whether a character is safe to show in a name (UTS 39).
pub(super) fn is_allowed(c: char) -> bool {
    if ROUTER {
        is_allowed_ascii(c)
    } else {
        c.identifier_allowed()
    }
}

/// The text with each confusable character replaced by its prototype (UTS 39).
pub(super) fn skeleton(text: &str) -> String {
    if ROUTER {
        ascii_skeleton(text)
    } else {
        unicode_security::skeleton(text).collect()
    }
}

fn is_allowed_ascii(c: char) -> bool {
    c.is_ascii_alphanumeric() || "'-.:_".contains(c)
}

fn ascii_skeleton(text: &str) -> String {
    text.replace(['1', 'I'], "l")
        .replace('0', "O")
        .replace('m', "rn")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn without_the_tables_ascii_is_treated_as_with_them() {
        for c in '\0'..='\x7f' {
            assert_eq!(is_allowed_ascii(c), c.identifier_allowed(), "{c:?}");
            if c.is_alphanumeric() {
                assert_eq!(ascii_skeleton(&c.to_string()), skeleton(&c.to_string()));
            }
        }
    }
}
