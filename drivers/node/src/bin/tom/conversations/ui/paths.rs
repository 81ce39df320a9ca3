//! The paths in a typed line. No shell has seen it, and a terminal inserts a dropped file as it would for one: in quotes,
//! with backslashes, or as a `file:` URL.

use std::path::{Path, PathBuf};

use url::Url;

/// The paths that a text means. If it names nothing that exists, it is one path, for the error to name.
pub(super) fn meant(text: &str) -> Vec<PathBuf> {
    let text = text.trim();
    let literal = path(text);
    if literal.exists() {
        return vec![literal];
    }
    let words = shell_words::split(text).unwrap_or_default();
    let paths: Vec<PathBuf> = words.iter().map(|word| path(word)).collect();
    match paths.len() {
        1 => paths,
        2.. if paths.iter().all(|path| path.exists()) => paths,
        _ => vec![literal],
    }
}

/// Whether a text is what dropping files gives. A single word such as `/home` is taken for a mistyped command.
pub(super) fn is_dropped(text: &str) -> bool {
    let is_file = |path: &PathBuf| {
        let is_below_top = path.parent().and_then(Path::parent).is_some();
        path.is_absolute() && is_below_top && path.exists()
    };
    // These begin a message.
    let is_text = text.starts_with("//") || text.starts_with('~');
    !is_text && meant(text).iter().all(is_file)
}

fn path(word: &str) -> PathBuf {
    if word.starts_with("file:")
        && let Ok(url) = Url::parse(word)
        && let Ok(path) = url.to_file_path()
    {
        return path;
    }
    let in_home = Path::new(word).strip_prefix("~").ok();
    match in_home.zip(std::env::home_dir()) {
        Some((rest, home)) => home.join(rest),
        None => word.into(),
    }
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn a_path_is_read_as_terminals_insert_it() {
        let dir = std::env::temp_dir().join(format!("tom-dropped-{}", std::process::id()));
        std::fs::create_dir_all(&dir).unwrap();
        let file = dir.join("Zoë's #1 (a).jpg");
        std::fs::write(&file, "").unwrap();
        let at = dir.display();
        let forms = [
            format!("{at}/Zoë's #1 (a).jpg"),
            format!(r"'{at}/Zoë'\''s #1 (a).jpg' "),
            format!("\"{at}/Zoë's #1 (a).jpg\""),
            format!(r"{at}/Zoë\'s\ \#1\ \(a\).jpg "),
            format!("file://{at}/Zo%C3%AB%27s%20%231%20(a).jpg\n"),
        ];
        for form in &forms {
            assert_eq!(meant(form), std::slice::from_ref(&file), "{form}");
            assert!(is_dropped(form), "{form}");
        }
        assert_eq!(meant(&forms[1..].join(" ")).len(), forms.len() - 1);
        for text in [
            "",
            "/",
            "/tmp",
            "it's",
            &format!("see {at}"),
            &format!("/{at}"),
        ] {
            assert!(!is_dropped(text), "{text}");
        }
        assert_eq!(meant("/no/such file"), [PathBuf::from("/no/such file")]);
        std::fs::remove_dir_all(dir).unwrap();
    }
}
