//! Says why a name of a person or a group is refused. The wire counts bytes, which a user cannot see.

use alloc::format;
use alloc::string::String;

/// What to change in a name that is empty, has a forbidden character, or has more than `max_len` bytes.
#[must_use]
pub fn wrong_name(name: &str, max_len: usize) -> String {
    let is_too_long = name.len() > max_len;
    if !is_too_long {
        return "a name must not be empty, and has no control characters".into();
    }
    let fits = |(start, letter): &(usize, char)| start + letter.len_utf8() <= max_len;
    let fitting = name.char_indices().take_while(fits).count();
    let letters = name.chars().count();
    format!(
        "the name is too long: it has {letters} letters, and only the first {fitting} fit into {max_len} bytes; \
         choose a shorter one"
    )
}

#[cfg(test)]
mod tests {
    use super::wrong_name;

    #[test]
    fn the_limit_is_told_in_letters_of_the_names_own_script() {
        for (letter, fitting) in [("a", 32), ("ж", 16), ("漢", 10), ("𠮷", 8)] {
            let why = wrong_name(&letter.repeat(33), 32);
            let expected = alloc::format!("33 letters, and only the first {fitting} fit");
            assert!(why.contains(&expected), "{why}");
        }
        assert!(wrong_name("a\n", 32).contains("control characters"));
    }
}
