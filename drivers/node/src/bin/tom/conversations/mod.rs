//! The commands that talk with people, groups and topics.

pub(crate) mod chat;
#[cfg(feature = "cli")]
pub(crate) mod groups;
#[cfg(feature = "cli")]
pub(crate) mod ui;
#[cfg(feature = "cli")]
pub(crate) mod web;

pub(crate) use tom::conversation;

/// The entry of an incoming message. Showing it confirms it, so bytes that are no text follow in hexadecimal.
fn received(message: &tom::local_api::answers::Message) -> conversation::Entry {
    let mut entry = conversation::Entry::received(message);
    if message.text.is_none() {
        entry.text += &format!(" (hex) {}", message.hex);
    }
    entry
}
