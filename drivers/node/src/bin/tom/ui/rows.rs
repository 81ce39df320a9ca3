//! How an entry looks. Only its first row begins at the margin, so nobody's text can pass for one.

use indicatif::DecimalBytes;
use jiff::Timestamp;
use ratatui::style::Stylize;
use ratatui::text::{Line, Span};
use serde_json::Value;
use tom::MessageState;

use super::history::Entry;
use super::model::{Model, is_person};
use crate::chat::text::{clock, harmless};
use crate::control::{list, text};
use crate::{say, trace};

const BAR: u64 = 20;

/// Makes a text harmless, and wraps it behind a margin of two columns.
pub(super) fn wrap(margin: &str, text: &str, width: u16) -> Vec<Line<'static>> {
    let options = textwrap::Options::new(width.max(4).into())
        .initial_indent(margin)
        .subsequent_indent(margin);
    let rows = |line: &str| {
        let line: String = line.replace('\t', "    ").chars().map(harmless).collect();
        let rows = textwrap::wrap(&line, &options).into_iter();
        rows.map(|row| Line::from(row.into_owned()))
            .collect::<Vec<_>>()
    };
    text.lines().flat_map(rows).collect()
}

pub(super) fn entry(model: &Model<'_>, entry: &Entry, width: u16) -> Vec<Line<'static>> {
    let is_selected = model
        .view
        .selected
        .as_ref()
        .is_some_and(|key| entry.is(key));
    let time = Timestamp::from_second(entry.time).map(clock);
    let author = if entry.is_own() {
        "you".magenta()
    } else {
        model.name(&entry.author).cyan()
    };
    let mut head = Line::from(vec![
        time.unwrap_or_default().dim(),
        " ".into(),
        author.bold(),
    ]);
    if model.view.search.is_some() && entry.chat != entry.author {
        head.push_span(format!(" → {}", model.name(&entry.chat)));
    }
    head.push_span(if entry.late { " (late) " } else { "  " });
    head.push_span(state(entry));
    let mut rows = vec![if is_selected { head.reversed() } else { head }];
    rows.extend(wrap("  ", &entry.text, width));
    let mut notes = Vec::from_iter(entry.file.is_object().then(|| file(entry)));
    if is_selected && model.view.shows_path {
        notes.extend(path(model, entry));
    }
    rows.extend(
        wrap("│ ", &notes.join("\n"), width)
            .into_iter()
            .map(Stylize::dim),
    );
    rows
}

/// What a relay or a holder says is no proof, and the words have to show that.
fn state(entry: &Entry) -> Span<'static> {
    if entry.is_own() && !is_person(&entry.chat) {
        let (proven, all) = (
            entry.proofs.iter().filter(|it| it.1).count(),
            entry.proofs.len(),
        );
        return match proven == all && all > 0 {
            true => format!("✓ proven by {proven} of {all}").green(),
            false => format!("… proven by {proven} of {all}").yellow(),
        };
    }
    match entry.state.as_str() {
        "" => Span::default(),
        "delivered" => "✓ delivered".green(),
        "read" => "✓✓ read".green(),
        "expired" => "✗ expired without a proof".red(),
        "unknown" => "? the node no longer knows".yellow(),
        _ if entry.holders > 0 => format!("… no proof yet{}", say::kept(entry.holders)).yellow(),
        state => format!("… {state}, no proof yet").yellow(),
    }
}

pub(super) fn percent(transfer: &Value) -> u64 {
    let [done, size] = ["done", "size"].map(|field| transfer[field].as_u64().unwrap_or(0));
    (done.saturating_mul(100) / size.max(1)).min(100)
}

fn file(entry: &Entry) -> String {
    let (file, percent) = (&entry.file, percent(&entry.file));
    let state = match (text(file, "state"), entry.is_own()) {
        ("", true) => "members fetch it if they want".into(),
        ("" | "offered", false) => "/accept [FOLDER] fetches it".into(),
        ("offered", true) => "it moves once they accept".into(),
        ("moving", _) => {
            let cell = |at| {
                if at < percent * BAR / 100 {
                    '█'
                } else {
                    '░'
                }
            };
            format!("{} {percent} %", (0..BAR).map(cell).collect::<String>())
        }
        ("done", true) => "✓ delivered and verified".into(),
        ("done", false) => format!("✓ saved as {:?}", text(file, "path")),
        ("failed", _) => format!("stopped: {}", text(file, "error").replace('\n', " ")),
        (state, _) => state.to_owned(),
    };
    format!(
        "file, {}: {state}",
        DecimalBytes(file["size"].as_u64().unwrap_or(0))
    )
}

fn path(model: &Model<'_>, entry: &Entry) -> Vec<String> {
    let name = |handle: &str| {
        let peer = list(&model.peers)
            .iter()
            .find(|it| text(it, "handle").starts_with(handle));
        peer.map_or(handle.to_owned(), |peer| model.name(text(peer, "address")))
    };
    let proof = |(member, is_proven): &(String, bool)| {
        let state = if *is_proven { "proven" } else { "not yet" };
        format!("{}: {state}", model.name(member))
    };
    let attempt = |attempt: &Value| match attempt["direct"] == true {
        true => format!("sent directly: {}", trace::fate(attempt)),
        false => format!(
            "sent over {}: {}",
            name(text(attempt, "neighbour")),
            trace::fate(attempt)
        ),
    };
    let relay = |it: &Value| {
        format!(
            "relay {} says it held it for {} ms",
            name(text(it, "relay")),
            it["held_ms"]
        )
    };
    let mut rows: Vec<String> = entry.proofs.iter().map(proof).collect();
    rows.extend(list(&entry.path["attempts"]).iter().map(attempt));
    rows.extend(list(&entry.path["declared"]).iter().map(relay));
    rows.extend(
        entry.path["neighbour"]
            .as_str()
            .map(|last| match last == entry.author {
                true => "it came directly".into(),
                false => format!("{} handed it over", model.name(last)),
            }),
    );
    rows.extend(MessageState::from_name(&entry.state).map(|state| say::meaning(state).into()));
    if rows.is_empty() {
        rows.push("no path is known".into());
    }
    rows
}
