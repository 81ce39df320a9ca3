//! Prints results and errors. A closed pipe ends the program quietly.

use std::io::{ErrorKind, IsTerminal, Write};

use annotate_snippets::{AnnotationKind, Level, Renderer, Snippet};

use crate::scenario::ScenarioError;

/// A line on stdout.
pub(super) fn line(text: &str) {
    if let Err(error) = writeln!(std::io::stdout().lock(), "{text}") {
        let quiet = error.kind() == ErrorKind::BrokenPipe;
        std::process::exit(if quiet {
            0
        } else {
            i32::from(super::WRONG_INPUT)
        });
    }
}

/// A line on stderr.
pub(super) fn error(text: &str) {
    let _nobody_listens = writeln!(std::io::stderr().lock(), "tom-sim: {text}");
}

/// Says why a command failed. A terminal is shown the faulty line of a file; a pipe gets one line.
pub(super) fn failure(failure: &anyhow::Error) {
    let shown = failure
        .downcast_ref::<ScenarioError>()
        .filter(|it| std::io::stderr().is_terminal() && std::path::Path::new(&it.file).is_file())
        .and_then(|it| excerpt(it, &crate::load::read_text(it.file.as_ref()).ok()?));
    error(&shown.unwrap_or_else(|| format!("{failure:#}")));
}

/// The error with its line of `text`. The word that it quotes is underlined, or else the line.
fn excerpt(error: &ScenarioError, text: &str) -> Option<String> {
    let line = text.lines().nth(error.line.checked_sub(1)?)?;
    let quoted = error.problem.split('`').nth(1);
    let word = quoted.and_then(|word| line.find(word).map(|at| at..at + word.len()));
    let mark = AnnotationKind::Primary.span(word.unwrap_or(0..line.len()));
    let snippet = Snippet::source(line)
        .path(&error.file)
        .line_start(error.line)
        .annotation(mark.label(&error.remedy));
    let report = Level::ERROR.primary_title(&error.problem).element(snippet);
    Some(Renderer::plain().render(&[report]))
}

#[test]
fn an_excerpt_underlines_the_faulty_word() {
    let text = "[topology]\ntransport = \"quik\"\n";
    let error = crate::scenario::parse(text, "a.toml").unwrap_err();
    let shown = excerpt(&error, text).unwrap();
    assert!(shown.contains("a.toml:2:14"), "{shown}");
    assert!(shown.contains(" ^^^^ did you mean `quic`?"), "{shown}");
}
