//! What is printed when the window has closed: all that still waits for the user, or for this node.

use jiff::Timestamp;
use tom::api::TransferState;

use super::model::Model;
use crate::conversations::conversation::{Entry, POST_LIFE_SECS, is_person};
use crate::conversations::groups::post::some_of;
use crate::shared::output::{say, text};
use crate::shared::waiting::{Item, quoted};

const MAX_NAMES: usize = 5;

/// Without a history on disk, this is the last chance to see these.
pub(super) fn print_unread(model: &Model<'_>) {
    for entry in model.history.entries().iter().filter(|entry| entry.unread) {
        let head = format!("{}: ", model.people.full_name(&entry.author));
        say::line(text::message(&head, &entry.text, text::columns()));
    }
}

pub(super) fn print_unfinished(model: &Model<'_>) {
    let entries = model.history.entries().iter();
    let messages = entries.filter(|entry| entry.state.is_under_way()).count();
    let posts = own_live_posts(model);
    let is_unproven = |post: &&&Entry| post.proven_count() < post.proofs.len();
    let unproven_posts = posts.iter().filter(is_unproven).count();
    let files = unfinished_files(model);

    let afterwards = match model.node_problem {
        Some(_) => String::new(),
        None => format!("; {}", model.host.afterwards()),
    };
    if messages > 0 {
        say::line(format_args!(
            "not proven delivered yet: {messages}{afterwards}"
        ));
    }
    if unproven_posts > 0 {
        say::line(format_args!(
            "posts not proven by every member yet: {unproven_posts}{afterwards}"
        ));
    }
    if !files.is_empty() {
        say::line(format_args!(
            "not transferred yet: {}{afterwards}",
            list(&files)
        ));
    }
    let with_file = posts.iter().filter(|post| !post.file.is_null());
    let posted: Vec<&str> = with_file.map(|post| post.text.as_str()).collect();
    if !posted.is_empty() && model.host.own().is_some() {
        say::line(format_args!(
            "members can fetch {} from you only while `tom node` or `tom ui` runs",
            list(&posted)
        ));
    }
    if !model.jobs.is_empty() {
        say::line(format_args!(
            "files of groups that were still being posted or fetched: {}",
            model.jobs.len()
        ));
    }
    let unanswered = Item::all(model.transfers(), &model.groups).len();
    if unanswered > 0 {
        say::line(format_args!(
            "offers and invitations that lapse unless you answer within a day: {unanswered}"
        ));
    }
}

fn own_live_posts<'a>(model: &'a Model<'_>) -> Vec<&'a Entry> {
    let oldest = Timestamp::now().as_second() - POST_LIFE_SECS;
    let is_live_post =
        |entry: &&Entry| entry.is_own() && !is_person(&entry.chat) && entry.time > oldest;
    model
        .history
        .entries()
        .iter()
        .filter(is_live_post)
        .collect()
}

/// The names of the files that move only while this node runs.
fn unfinished_files<'a>(model: &'a Model<'_>) -> Vec<&'a str> {
    let mut names = Vec::new();
    for transfer in model.transfers() {
        let is_offered = matches!(
            transfer.state,
            TransferState::Hashing | TransferState::Offered
        );
        if transfer.state == TransferState::Moving || (transfer.outgoing && is_offered) {
            names.push(transfer.name.as_str());
        }
    }
    names
}

fn list(names: &[&str]) -> String {
    some_of(names, MAX_NAMES, |name| quoted(name))
}
