//! What a key does.

use ratatui::crossterm::event::{Event, KeyCode, KeyModifiers};
use tui_input::Input;
use tui_input::backend::crossterm::EventHandler;

use super::model::Model;
use super::paths;

/// The rows that PgUp and PgDn move, which is less than the pane of a small window has.
const PAGE: usize = 12;

impl Model<'_> {
    pub(super) async fn take(&mut self, event: &Event) {
        if let Event::Paste(text) = event {
            self.view.invite = None;
            self.paste_or_drop(text);
        }
        let Some(key) = event.as_key_event().filter(|key| !key.is_release()) else {
            return;
        };
        self.notice = None;
        let closes_invite = self.view.invite.take().is_some();
        if closes_invite && matches!(key.code, KeyCode::Enter | KeyCode::Esc) {
            return;
        }
        match (key.code, key.modifiers.contains(KeyModifiers::CONTROL)) {
            (KeyCode::Char('c'), true) => self.has_ended = true,
            (KeyCode::Char('f'), true) if self.draft().value().is_empty() => self.paste("/search "),
            (KeyCode::Char('p'), true) => {
                if self.view.selected.is_none() {
                    self.select(-1);
                }
                self.view.shows_path = !self.view.shows_path;
                self.view.reveal = true;
            }
            (KeyCode::F(1), _) => self.open(String::new()),
            (KeyCode::Esc, _) => self.open(self.view.open.clone()),
            (KeyCode::Tab, _) => self.open_next(1),
            (KeyCode::BackTab, _) => self.open_next(-1),
            (KeyCode::Up, _) => self.select(-1),
            (KeyCode::Down, _) => self.select(1),
            (KeyCode::PageUp, _) => self.view.scroll += PAGE,
            (KeyCode::PageDown, _) => self.view.scroll = self.view.scroll.saturating_sub(PAGE),
            // Most terminals report Shift-Enter as Enter, but all have Ctrl-J.
            (KeyCode::Char('j'), true) => self.paste("\n"),
            (KeyCode::Enter, _) if !key.modifiers.is_empty() => self.paste("\n"),
            (KeyCode::Enter, _) => self.enter().await,
            // A command, such as /block, must show no interest.
            (KeyCode::Char(first), false) if first != '/' && self.draft().value().is_empty() => {
                self.draft().handle_event(event);
                self.prepare().await;
            }
            _ => drop(self.draft().handle_event(event)),
        }
    }

    /// A file that is dropped on an empty line gets the command that offers it.
    fn paste_or_drop(&mut self, text: &str) {
        let typed = self.draft().value().trim().to_owned();
        // Several files may come on a line each.
        let dropped = text.replace(['\r', '\n'], " ");
        if matches!(typed.as_str(), "" | "/file" | "/accept") && paths::is_dropped(&dropped) {
            let command = if typed.is_empty() { "/file" } else { &typed };
            *self.draft() = Input::new(format!("{command} {dropped}"));
        } else {
            self.paste(text);
        }
    }

    /// Pasted lines stay together, and only Enter sends them.
    fn paste(&mut self, text: &str) {
        let text = text.replace("\r\n", "\n").replace('\r', "\n");
        let draft = self.draft();
        let old = draft.value().chars();
        let cursor = draft.cursor();
        let new = old
            .clone()
            .take(cursor)
            .chain(text.chars())
            .chain(old.skip(cursor));
        *draft = Input::new(new.collect()).with_cursor(cursor + text.chars().count());
    }

    fn open_next(&mut self, step: isize) {
        let mut chats: Vec<_> = self.chats().into_iter().map(|chat| chat.id).collect();
        if step < 0 {
            chats.reverse();
        }
        let place = chats.iter().position(|id| *id == self.view.open);
        if let Some(next) = chats.iter().cycle().nth(place.map_or(0, |at| at + 1)) {
            self.open(next.clone());
        }
    }

    /// Below the last entry, nothing is selected.
    fn select(&mut self, step: isize) {
        let shown = self.shown();
        let selected = self.view.selected.as_ref();
        let place = selected.and_then(|key| shown.iter().position(|entry| entry.is(key)));
        let place = place.unwrap_or(shown.len()).saturating_add_signed(step);
        self.view.selected = shown.get(place).map(|entry| entry.key());
        self.view.reveal = true;
    }

    async fn enter(&mut self) {
        let chat = self.view.open.clone();
        let line = self.draft().value().to_owned();
        if paths::is_dropped(&line) {
            // Some terminals type a dropped path. It may also be meant as text, so nothing leaves yet.
            *self.draft() = Input::new(format!("/file {}", line.replace('\n', " ")));
            let notice = "Enter offers this file; to send its path as text, put a word before it";
            self.report(Ok(notice.into()));
        } else if !line.trim().is_empty() {
            let outcome = self.carry_out(&line).await;
            // A line that has failed stays, so that it can be corrected.
            if outcome.is_ok() {
                self.drafts.remove(&chat);
            }
            self.report(outcome);
        } else if self.view.search.is_some()
            && let Some(found) = self.view.selected.clone()
        {
            self.open(found.chat.clone());
            self.view.selected = Some(found);
            self.view.reveal = true;
        }
    }
}
