//! The layout of the window.

use ratatui::Frame;
use ratatui::layout::Constraint::{Fill, Length};
use ratatui::layout::{Layout, Rect};
use ratatui::style::{Style, Stylize};
use ratatui::text::Line;
use ratatui::widgets::{Block, Borders, List, ListState, Padding, Paragraph};
use textwrap::core::display_width;
use tom::api::from_json::Named;
use tom::api::{GroupState, TransferState};

use super::model::{Chat, Model, ShownInvite};
use super::rows;
use crate::conversations::conversation::{Key, is_person};
use crate::shared::output::text::harmless;

/// The columns of the list at the side, and those of them that its border and its padding take.
const SIDE: u16 = 22;
const SIDE_FRAME: u16 = 2;
/// A narrower window has no list at the side.
const NARROW: u16 = 50;
const MAX_TRANSFERS: usize = 3;
const MAX_NOTICE_ROWS: usize = 4;
const PROMPT: &str = "> ";
const HINT: &str = "Tab conversation · ↑↓ select · Ctrl-P path · Ctrl-F search · F1 help";
const HELP: &str = "\
Tab, Shift-Tab   next and previous conversation
↑ ↓, PgUp PgDn   select a message, scroll; Esc ends that
Ctrl-P           its path, or who has proven it
Alt-Enter        a line break, and so is Ctrl-J
Ctrl-C, /quit    end
/open WHO        a name, a group, an address or an invite
/invite          make an invite that brings somebody in
/meet            reach other homes by the BitTorrent DHT
/group NAME      make a group
/invite WHO      invite somebody to the open group
/file PATH       offer a file or a folder, or drop it in
/accept [FOLDER] take a file, or join a group
/decline         refuse either, or end a transfer
/recall          take back a message that has no proof
/search WORDS    in all conversations; Enter goes there
/read            mark the rest as read, without receipts
/name NAME       give this person a name
/block           shut them out, delete their messages
/retire TEXT     take a statement that a key is retired
/history off|on  delete the history, or keep one";
/// The row in which an invite begins.
pub(super) const INVITE_ROW: u16 = 2;

/// Returns the entries that are on the screen.
pub(super) fn window(frame: &mut Frame<'_>, model: &mut Model<'_>) -> Vec<Key> {
    let area = frame.area();
    if let Some(shown) = &model.view.invite {
        invite(frame, shown);
        return Vec::new();
    }
    let foot = foot(model, area.width);
    let heights = [Length(1), Fill(1), Length(foot.len() as u16)];
    let [top, middle, bottom] = area.layout(&Layout::vertical(heights));
    let side = if area.width < NARROW { 0 } else { SIDE };
    let [left, right] = middle.layout(&Layout::horizontal([Length(side), Fill(1)]).spacing(1));
    frame.render_widget(Paragraph::new(status(model)).reversed(), top);
    frame.render_widget(Paragraph::new(foot), bottom);
    sidebar(frame, model, left);

    let title = rows::wrap("", &title(model), right.width);
    let heights = [Length(title.len() as u16 + 1), Fill(1), Length(2)];
    let [head, pane, input] = right.layout(&Layout::vertical(heights));
    let rule = |side| Block::new().borders(side).border_style(Style::new().dim());
    frame.render_widget(Paragraph::new(title).block(rule(Borders::BOTTOM)), head);
    frame.render_widget(rule(Borders::TOP), input);
    draft(frame, model, rule(Borders::TOP).inner(input));
    if model.view.open.is_empty() && model.view.search.is_none() {
        frame.render_widget(Paragraph::new(HELP), pane);
        return Vec::new();
    }
    entries(frame, model, pane)
}

/// What holds up the node, and the notice; or else the hint.
fn foot(model: &Model<'_>, width: u16) -> Vec<Line<'static>> {
    let obstacle = rows::wrap("", model.obstacle().unwrap_or_default(), width);
    let mut foot: Vec<_> = obstacle.into_iter().map(Stylize::red).collect();
    if let Some((notice, is_problem)) = &model.notice {
        let style = if *is_problem {
            Style::new().red()
        } else {
            Style::new()
        };
        let rows = rows::wrap("", notice, width).into_iter();
        foot.extend(rows.take(MAX_NOTICE_ROWS).map(|row| row.style(style)));
    }
    if foot.is_empty() {
        foot.push(Line::from(HINT).dim());
    }
    foot
}

/// Nothing stands beside the link, so that it can be selected and copied.
fn invite(frame: &mut Frame<'_>, invite: &ShownInvite) {
    let area = frame.area();
    let mut rows = vec![Line::default(); INVITE_ROW.into()];
    rows[0] = Line::from("Your invite. Copy it, and press Esc.").bold();
    let link: Vec<char> = invite.link.chars().collect();
    for row in link.chunks(area.width.max(1).into()) {
        rows.push(Line::from(String::from_iter(row)));
    }
    rows.push(Line::default());
    let advice = "They join with /open LINK, or with `tom node --join LINK`. `tom invite` shows a QR code too.";
    rows.extend(rows::wrap("", advice, area.width));
    for warning in &invite.warnings {
        let warning = rows::wrap("", warning, area.width).into_iter();
        rows.extend(warning.map(Stylize::yellow));
    }
    frame.render_widget(Paragraph::new(rows), area);
}

fn status(model: &Model<'_>) -> String {
    let status = &model.status;
    let name = status
        .name
        .clone()
        .unwrap_or_else(|| model.name(&status.address));
    let links = match status.links.len() {
        _ if model.node_problem.is_some() => "no node".into(),
        0 if model.is_on_bus => "on a bus".into(),
        0 if status.driver.radio.is_some() => "on the air".into(),
        0 => "no link".into(),
        1 => "1 link".into(),
        count => format!("{count} links"),
    };
    let history = if model.history.is_kept() {
        ""
    } else {
        " · history off"
    };
    let disk = if status.store_fails() {
        " · disk full"
    } else {
        ""
    };
    format!(" {name} · role: {} · {links}{disk}{history}", status.role)
}

fn title(model: &Model<'_>) -> String {
    let open = &model.view.open;
    let name = model.name(&model.view.open);
    if let Some(words) = &model.view.search {
        return format!("Found {} with \"{words}\"", model.shown().len());
    }
    match model.group(open) {
        Some(group) if group.state == GroupState::Invited => {
            let inviter = group.inviter.map(|inviter| inviter.to_string());
            let inviter = model.people.full_name(&inviter.unwrap_or_default());
            format!("{name}: /accept or /decline\ninvited by {inviter}")
        }
        Some(group) if let Some(admin) = group.retired_admin => {
            let admin = model.people.name(&admin.to_string());
            format!("{name} · shut while the retired key of {admin} can add members")
        }
        Some(group) if group.state == GroupState::Member => {
            format!("{name} · members: {}", group.members)
        }
        Some(group) => format!("{name} · {}", group.state.name()),
        None if open.is_empty() => "Keys and commands".into(),
        None if model.is_retired(open) => {
            format!("{name} · key retired: ask for a new invite\n{open}")
        }
        None if model.strangers().contains(open) => {
            format!("{name} is a stranger: answer, /name or /block\n{open}")
        }
        None if is_person(open) && model.people.petname(open).is_none() => {
            format!("{name}\n{open}")
        }
        None if model.status.has_link(open) => {
            format!("{name} · direct link")
        }
        None => name,
    }
}

/// A name is cut, so that the mark of a claimed one and the number after it stay visible.
fn with_number(name: &str, number: &str) -> Line<'static> {
    let room = usize::from(SIDE - SIDE_FRAME).saturating_sub(display_width(number));
    let (name, mark) = name.split_at(name.rfind('·').unwrap_or(name.len()));
    let cut = |text: &str, room: usize| {
        let mut text: String = text.chars().map(harmless).take(room).collect();
        while display_width(&text) >= room && text.pop().is_some() {}
        text
    };
    let mark = cut(mark, room / 2);
    let name = cut(name, room - display_width(&mark)) + &mark;
    let gap = " ".repeat(room.saturating_sub(display_width(&name)));
    Line::from(format!("{name}{gap}{number}"))
}

fn sidebar(frame: &mut Frame<'_>, model: &Model<'_>, area: Rect) {
    let block = Block::new()
        .borders(Borders::RIGHT)
        .padding(Padding::left(1));
    let transfers = model.transfers.iter();
    let mut moving = Vec::new();
    for transfer in transfers
        .filter(|transfer| transfer.state == TransferState::Moving)
        .take(MAX_TRANSFERS)
    {
        let percent = rows::percent(transfer.done, transfer.size);
        moving.push(with_number(&transfer.name, &format!("{percent} %")));
    }
    let heights = [Fill(1), Length(moving.len() as u16)];
    let [chats, files] = block.inner(area).layout(&Layout::vertical(heights));
    frame.render_widget(block.border_style(Style::new().dim()), area);
    frame.render_widget(Paragraph::new(moving), files);

    let mut items = Vec::new();
    let mut state = ListState::default();
    for section in model
        .chats()
        .chunk_by(|one, next| one.section == next.section)
    {
        items.push(
            Line::from(format!("{:?}", section[0].section))
                .dim()
                .underlined(),
        );
        for Chat {
            name, id, unread, ..
        } in section
        {
            if *id == model.view.open {
                state.select(Some(items.len()));
            }
            items.push(match unread {
                0 => with_number(name, ""),
                _ => with_number(name, &format!("({unread})")).bold(),
            });
        }
    }
    let items = List::new(items).highlight_style(Style::new().reversed());
    frame.render_stateful_widget(items.scroll_padding(1), chats, &mut state);
}

/// Builds the rows from the bottom, and only as many as are needed.
fn entries(frame: &mut Frame<'_>, model: &mut Model<'_>, area: Rect) -> Vec<Key> {
    let height = usize::from(area.height);
    let mut scroll = model.view.scroll;
    let mut sought = model.view.selected.as_ref().filter(|_| model.view.reveal);
    let mut rows = Vec::new();
    for entry in model.shown().into_iter().rev() {
        if rows.len() >= scroll + height && sought.is_none() {
            break;
        }
        let below = rows.len();
        let own = rows::entry(model, entry, area.width).into_iter();
        rows.extend(own.rev().map(|row| (entry, row)));
        // Scroll no further than it takes to have the selected entry in the pane.
        if sought.take_if(|key| entry.is(key)).is_some() {
            scroll = scroll.min(below).max(rows.len().saturating_sub(height));
        }
    }
    scroll = scroll.min(rows.len().saturating_sub(height));
    let visible = rows.into_iter().skip(scroll).take(height).rev();
    let (keys, rows): (Vec<_>, Vec<_>) = visible.map(|(entry, row)| (entry.key(), row)).unzip();
    frame.render_widget(Paragraph::new(rows), area);
    model.view.scroll = scroll;
    model.view.reveal = false;
    keys
}

/// One row, which scrolls so that the cursor stays in it.
fn draft(frame: &mut Frame<'_>, model: &mut Model<'_>, area: Rect) {
    let draft = model.draft();
    let width = usize::from(area.width);
    let shown = |c| match c {
        '\n' => '↵',
        '\t' => ' ',
        _ => harmless(c),
    };
    let chars = draft.value().chars().map(shown);
    let before = chars.clone().take(draft.cursor());
    let mut before: String = before.skip(draft.cursor().saturating_sub(width)).collect();
    // The cursor needs a column too.
    while PROMPT.len() + display_width(&before) >= width && !before.is_empty() {
        before.remove(0);
    }
    let after: String = chars.skip(draft.cursor()).take(width).collect();
    frame.render_widget(Line::from(format!("{PROMPT}{before}{after}")), area);
    let column = PROMPT.len() + display_width(&before);
    frame.set_cursor_position((area.x + column as u16, area.y));
}
