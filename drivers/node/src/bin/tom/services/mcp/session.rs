//! What `tom mcp connect` remembers of a client's conversation: the requests that wait, and how it has begun.

use std::collections::VecDeque;

use super::json::{self, Container};
use super::rpc;

/// The latest requests that get an error if the connection breaks.
const MAX_UNANSWERED: usize = 1_024;
/// A request with a longer id is not remembered.
const MAX_ID: usize = 1_024;

#[derive(Debug, Default)]
pub(super) struct Session {
    /// Their ids, oldest first.
    unanswered: VecDeque<String>,
    initialize: Option<Vec<u8>>,
    initialized: Option<Vec<u8>>,
    pub(super) has_input_ended: bool,
}

/// The lines with which a client has begun.
#[derive(Debug)]
pub(super) struct Handshake {
    pub(super) initialize: Vec<u8>,
    pub(super) initialized: Vec<u8>,
}

impl Handshake {
    pub(super) fn is_answered_by(&self, line: &[u8]) -> bool {
        let request = Container::readable_part(&self.initialize);
        let answer = Container::readable_part(line);
        let ids = rpc::id(&request).zip(rpc::answer_id(&answer));
        ids.is_some_and(|(asked, answered)| is_same_id(asked, answered))
    }
}

impl Session {
    pub(super) fn note_from_client(&mut self, line: &[u8]) {
        let message = Container::readable_part(line);
        if let Some(id) = rpc::request_id(&message).filter(|id| id.len() <= MAX_ID) {
            if self.unanswered.len() >= MAX_UNANSWERED {
                self.unanswered.pop_front();
            }
            self.unanswered.push_back(id.to_owned());
        }
        match message.text("method").as_deref() {
            Some("initialize") => self.initialize = Some(line.into()),
            Some("notifications/initialized") => self.initialized = Some(line.into()),
            Some("notifications/cancelled") => {
                let params = Container::readable_part(message.get("params").unwrap_or_default());
                let id = params.get("requestId").unwrap_or_default();
                self.settle(&String::from_utf8_lossy(id));
            }
            _ => {}
        }
    }

    pub(super) fn note_from_server(&mut self, line: &[u8]) {
        if let Some(id) = rpc::answer_id(&Container::readable_part(line)) {
            self.settle(id);
        }
    }

    fn settle(&mut self, id: &str) {
        let place = self.unanswered.iter().position(|own| is_same_id(own, id));
        if let Some(place) = place {
            self.unanswered.remove(place);
        }
    }

    pub(super) fn has_unanswered(&self) -> bool {
        !self.unanswered.is_empty()
    }

    /// The lines of an error for each request that waits.
    pub(super) fn give_up(&mut self, why: &str) -> Vec<u8> {
        let error = |id: String| rpc::error(Some(&id), rpc::NOT_CONNECTED, why);
        self.unanswered.drain(..).flat_map(error).collect()
    }

    /// `None` if the client has not finished one. Newer clients need none.
    pub(super) fn handshake(&self) -> Option<Handshake> {
        Some(Handshake {
            initialize: self.initialize.clone()?,
            initialized: self.initialized.clone()?,
        })
    }
}

/// A server may write a string with other escapes than the client.
fn is_same_id(one: &str, other: &str) -> bool {
    let text = |id: &str| json::text(id.as_bytes());
    one == other || text(one).is_some_and(|one| Some(one) == text(other))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_latest_requests_that_still_wait_get_an_error() {
        let mut session = Session::default();
        for id in 0..=MAX_UNANSWERED {
            session.note_from_client(format!(r#"{{"id":"{id}","method":"ping"}}"#).as_bytes());
        }
        session.note_from_server(br#"{"result":{},"id":"\u0031"}"#);
        session.note_from_client(
            br#"{"method":"notifications/cancelled","params":{"requestId":"2"}}"#,
        );
        session.note_from_server(br#"{"id":"3","method":"roots/list"}"#);
        let errors = String::from_utf8(session.give_up("gone")).unwrap();
        assert!(errors.starts_with(r#"{"jsonrpc":"2.0","id":"3","error""#));
        assert_eq!(errors.lines().count(), MAX_UNANSWERED - 2);
    }
}
