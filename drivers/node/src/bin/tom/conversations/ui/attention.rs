//! The bell and the terminal's title, for a user who is looking elsewhere.

use std::io::{self, Write};
use std::time::Duration;

use ratatui::crossterm::execute;
use ratatui::crossterm::terminal::SetTitle;
use tokio::time::Instant;

const BELL: &[u8] = b"\x07";
/// A terminal without a stack of titles ignores these.
const SAVE_TITLE: &[u8] = b"\x1b[22;0t";
const RESTORE_TITLE: &[u8] = b"\x1b[23;0t";
/// The least time since the last ring, so that a burst rings once and a stranger's flood seldom.
const PAUSE_FOR_CONTACTS: Duration = Duration::from_secs(1);
const PAUSE_FOR_STRANGERS: Duration = Duration::from_secs(600);

/// How many entries and invitations are unread.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Unread {
    /// Groups count among them.
    pub(super) of_contacts: usize,
    pub(super) of_strangers: usize,
}

#[derive(Default)]
struct Bell {
    rang_for_contact: Option<Instant>,
    rang_for_stranger: Option<Instant>,
}

impl Bell {
    fn rings(&mut self, before: Unread, after: Unread, now: Instant) -> bool {
        let (last, pause) = if after.of_contacts > before.of_contacts {
            (&mut self.rang_for_contact, PAUSE_FOR_CONTACTS)
        } else if after.of_strangers > before.of_strangers {
            (&mut self.rang_for_stranger, PAUSE_FOR_STRANGERS)
        } else {
            return false;
        };
        let is_due = last.is_none_or(|last| now - last >= pause);
        if is_due {
            *last = Some(now);
        }
        is_due
    }
}

/// Gives the title back when it is dropped.
pub(super) struct Attention {
    unread: Unread,
    bell: Bell,
}

impl Attention {
    pub(super) fn open(unread: Unread) -> io::Result<Self> {
        write(SAVE_TITLE)?;
        set_title(unread)?;
        Ok(Self {
            unread,
            bell: Bell::default(),
        })
    }

    /// Call it before anything is marked as read: a message in the open conversation rings too.
    pub(super) fn ring_if_more(&mut self, unread: Unread) -> io::Result<()> {
        if self.bell.rings(self.unread, unread, Instant::now()) {
            write(BELL)?;
        }
        Ok(())
    }

    pub(super) fn show(&mut self, unread: Unread) -> io::Result<()> {
        if unread != self.unread {
            self.unread = unread;
            set_title(unread)?;
        }
        Ok(())
    }
}

impl Drop for Attention {
    fn drop(&mut self) {
        let _may_be_gone = execute!(io::stdout(), SetTitle(""));
        let _may_be_gone = write(RESTORE_TITLE);
    }
}

fn set_title(unread: Unread) -> io::Result<()> {
    let title = match unread.of_contacts + unread.of_strangers {
        0 => "tom".to_owned(),
        count => format!("({count}) tom"),
    };
    execute!(io::stdout(), SetTitle(title))
}

fn write(bytes: &[u8]) -> io::Result<()> {
    let mut out = io::stdout().lock();
    out.write_all(bytes)?;
    out.flush()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_strangers_flood_rings_once_and_a_contact_rings_during_it() {
        let start = Instant::now();
        let mut bell = Bell::default();
        let none = Unread::default();
        let stranger = Unread {
            of_strangers: 1,
            ..none
        };
        let mut rings_at = |second| bell.rings(none, stranger, start + Duration::from_secs(second));
        assert_eq!((0..600).filter(|second| rings_at(*second)).count(), 1);
        let both = Unread {
            of_contacts: 1,
            ..stranger
        };
        assert!(bell.rings(none, both, start + Duration::from_secs(599)));
    }
}
