//! How an entry looks. Only its first row begins at the margin, so nobody's text can pass for one.

use indicatif::DecimalBytes;
use jiff::Timestamp;
use ratatui::style::Stylize;
use ratatui::text::{Line, Span};
use tom::MessageState;
use tom::api::TransferState;
use tom::api::from_json::Named;

use super::model::Model;
use crate::conversations::conversation::{
    Attachment, DeliveryState, Entry, POST_LIFE_SECS, Route, is_person,
};
use crate::shared::output::say;
use crate::shared::output::text::{clock, harmless_line};
use crate::tools::trace;

/// The cells of a progress bar.
const BAR: u64 = 20;
/// A margin and a wide character fit in this many columns.
const NARROWEST: u16 = 4;

/// Makes a text harmless, and wraps it behind a margin of two columns.
pub(super) fn wrap(margin: &str, text: &str, width: u16) -> Vec<Line<'static>> {
    let options = textwrap::Options::new(width.max(NARROWEST).into())
        .initial_indent(margin)
        .subsequent_indent(margin);
    let rows = |line: &str| {
        let line = harmless_line(&line.replace('\t', "    "));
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

    let author = if entry.is_own() {
        "you".magenta()
    } else {
        model.name(&entry.author).cyan()
    };
    let mut head = Line::from(vec![
        clock(entry.written()).dim(),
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
    let mut notes = Vec::new();
    if let Some(attachment) = entry.attachment() {
        notes.push(file(&attachment, entry.is_own()));
    }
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
        let proven = format!(
            "proven by {} of {}",
            entry.proven_count(),
            entry.proofs.len()
        );
        return if entry.is_delivered() {
            format!("✓ {proven}").green()
        } else if entry.time + POST_LIFE_SECS <= Timestamp::now().as_second() {
            format!("✗ expired, {proven}").red()
        } else {
            format!("… {proven}").yellow()
        };
    }
    match entry.state {
        DeliveryState::None => Span::default(),
        DeliveryState::Unknown => "? the node no longer knows".yellow(),
        DeliveryState::Known(MessageState::Delivered) => "✓ delivered".green(),
        DeliveryState::Known(MessageState::Read) => "✓✓ read".green(),
        DeliveryState::Known(MessageState::Expired) if entry.recalled => "✗ recalled".red(),
        DeliveryState::Known(MessageState::Expired) => "✗ expired without a proof".red(),
        DeliveryState::Known(_) if entry.holders > 0 => {
            format!("… no proof yet{}", say::kept(entry.holders)).yellow()
        }
        DeliveryState::Known(state) => format!("… {}, no proof yet", state.name()).yellow(),
    }
}

pub(super) fn percent(done: u64, size: u64) -> u64 {
    (done.saturating_mul(100) / size.max(1)).min(100)
}

fn bar(percent: u64) -> String {
    let full = percent * BAR / 100;
    let cell = |at| if at < full { '█' } else { '░' };
    let cells: String = (0..BAR).map(cell).collect();
    format!("{cells} {percent} %")
}

fn file(file: &Attachment, is_own: bool) -> String {
    let state = match file.state {
        None if is_own => "members fetch it if they want".into(),
        Some(TransferState::Offered) if is_own => "it moves once they accept".into(),
        None | Some(TransferState::Offered) => "/accept [FOLDER] fetches it".into(),
        Some(TransferState::Moving) => bar(percent(file.done, file.size)),
        Some(TransferState::Done) if is_own => "✓ delivered and verified".into(),
        Some(TransferState::Done) => {
            format!("✓ saved as {:?}", file.path.as_deref().unwrap_or_default())
        }
        Some(TransferState::Failed) => format!("stopped: {}", file.error.replace('\n', " ")),
        Some(TransferState::Cancelled) if file.declined => "declined".into(),
        Some(TransferState::Cancelled) if !file.error.is_empty() => {
            format!("ended: {}", file.error)
        }
        Some(state) => state.name().to_owned(),
    };
    format!("file, {}: {state}", DecimalBytes(file.size))
}

/// What Ctrl-P shows: who has proven a post, or the way that a message has taken.
fn path(model: &Model<'_>, entry: &Entry) -> Vec<String> {
    let mut rows = Vec::new();
    for (member, is_proven) in &entry.proofs {
        let state = if *is_proven { "proven" } else { "not yet" };
        rows.push(format!("{}: {state}", model.name(member)));
    }
    if let Some(known) = entry.route() {
        rows.extend(route(model, &known, &entry.author));
    }
    rows.extend(entry.state.meaning().map(String::from));
    if rows.is_empty() {
        rows.push("no path is known".into());
    }
    rows
}

fn route(model: &Model<'_>, route: &Route, author: &str) -> Vec<String> {
    // A relay gives only the start of its handle.
    let name = |handle: &str| {
        let peer = model
            .peers
            .iter()
            .find(|peer| peer.handle.starts_with(handle));
        peer.map_or(handle.to_owned(), |peer| {
            model.name(&peer.address.to_string())
        })
    };
    let mut rows = Vec::new();
    for attempt in &route.attempts {
        let fate = trace::fate(attempt);
        if attempt.direct {
            rows.push(format!("sent directly: {fate}"));
        } else {
            rows.push(format!("sent over {}: {fate}", name(&attempt.neighbour)));
        }
    }
    for hop in &route.declared {
        let relay = name(&hop.relay.to_string());
        rows.push(format!(
            "relay {relay} says it held it for {} ms",
            hop.held_ms
        ));
    }
    match &route.neighbour {
        Some(last) if last == author => rows.push("it came directly".into()),
        Some(last) => rows.push(format!("{} handed it over", model.name(last))),
        None => {}
    }
    if let Some(protection) = &route.protection {
        rows.push(format!("encryption: {protection}"));
    }
    rows
}
