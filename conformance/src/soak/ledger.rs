//! Accounts for every message of a trial, from the steps of its nodes.

use std::collections::BTreeMap;

use serde_json::Value;

use super::Violation;
use super::step::Step;
use super::timeline::{drop_name, short, time};
use super::trial::{HOUR, MINUTE, SECOND};
use crate::craft::*;

/// Drops that only a node which breaks the book causes. Spec: drops.
const LIES: [u8; 10] = [
    TRUNCATED,
    BAD_LENGTH,
    NOT_CANONICAL,
    BAD_FLAGS,
    BAD_COUNT,
    BAD_HOP,
    BAD_DST,
    BAD_CONTENT,
    EXPIRY_TOO_FAR,
    BAD_PROOF,
];
/// Drops that also blame a node, since the network of a trial changes no byte.
const CORRUPT: [u8; 11] = [
    BAD_VERSION,
    BAD_KIND,
    TOO_BIG,
    WRONG_LINK,
    BAD_SEAL,
    BAD_COMMIT,
    UNKNOWN_KID,
    WEAK_KEY,
    UNKNOWN_CONTENT,
    RESP_MISMATCH,
    BAD_RESP,
];
/// Drops that blame a node unless one has restarted: the two ends may then disagree about a session.
const OUT_OF_STEP: [u8; 2] = [BAD_TAG, TOO_FAR_AHEAD];
/// The clock skew of a trial's nodes.
const SKEW: u64 = 300 * SECOND;
/// The lifetime of a message for which none is given.
const LONGEST_LIFETIME: u64 = 24 * HOUR - SKEW;
/// How far Expired may be from its time, since wall time has whole seconds.
const EXPIRY_TOLERANCE: u64 = 2 * SECOND;
/// A node with fewer unsettled messages has room: half of the smallest outbox. The rest is for its own.
const ALWAYS_ROOM: usize = 4;
/// Each proof may come so much later than the reference's, since the port chooses its timers.
const TUNING_SLACK: u64 = 2 * MINUTE;
/// How many later messages a node delivers before it may forget an id (DLV-20).
const REMEMBERED: usize = 64;
/// Hex digits of the id that both ends know.
const ID_DIGITS: usize = 16;

/// When a message has to be proven.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Due {
    /// At once, and in a session.
    InSession,
    /// Within so many milliseconds.
    Within(u64),
    /// Soon after the network has recovered.
    AfterRecovery,
    /// It cannot arrive, and has to expire.
    Never,
}

/// What the ledger has to know of a node.
pub(super) struct Party {
    pub(super) name: String,
    pub(super) pk: String,
    pub(super) is_durable: bool,
}

struct Account {
    party: Party,
    deliveries: usize,
    restarts: usize,
}

/// The recipient's counts when it delivered a message.
#[derive(Clone, Copy)]
struct Delivery {
    deliveries: usize,
    restarts: usize,
}

struct Message {
    id: String,
    from: usize,
    to: usize,
    payload: Value,
    sent: u64,
    expires: u64,
    due: Due,
    deadline: Option<u64>,
    /// The last state that its sender reported.
    state: String,
    delivery: Option<Delivery>,
    is_confirmed: bool,
    is_read: bool,
}

/// All messages of a trial.
#[derive(Default)]
pub(super) struct Ledger {
    accounts: Vec<Account>,
    messages: Vec<Message>,
    /// The place of each message, by its sender's key and its id.
    places: BTreeMap<(String, String), usize>,
    /// The places of the messages that are neither proven nor expired, nor lost in their sender's restart.
    unsettled: Vec<usize>,
}

impl Ledger {
    pub(super) fn add(&mut self, party: Party) {
        self.accounts.push(Account {
            party,
            deliveries: 0,
            restarts: 0,
        });
    }

    pub(super) fn name(&self, at: usize) -> &str {
        &self.accounts[at].party.name
    }

    pub(super) const fn len(&self) -> usize {
        self.messages.len()
    }

    pub(super) const fn is_settled(&self) -> bool {
        self.unsettled.is_empty()
    }

    /// Enters a step. A message that it accepts is `due`.
    pub(super) fn enter(&mut self, at: usize, step: &Step, due: Due) -> Result<(), Violation> {
        let Some(input) = &step.input else {
            self.restarted(at);
            return Ok(());
        };
        self.check_drops(at, step)?;
        let named = self.find(&input["from"], &input["message"]);
        match (input["is"].as_str(), named) {
            (Some("send"), _) => self.submitted(at, step, input, due)?,
            (Some("taken"), Some(place)) => self.messages[place].is_confirmed = true,
            (Some("read"), Some(place)) => self.messages[place].is_read = true,
            _ => {}
        }
        for event in &step.events {
            match event["is"].as_str() {
                Some("deliver") => self.delivered(at, step.now, event)?,
                Some("state") => self.changed(at, step.now, event)?,
                Some("close") => {
                    let got = format!("it closes link {}", event["link"]);
                    return Err(self.of_node(at, step.now, "DRP-4", "its links stay up", got));
                }
                Some(_) | None => {}
            }
        }
        Ok(())
    }

    /// The network works again, so each message that waited for that gets a deadline.
    pub(super) fn recovered(&mut self, now: u64) {
        for place in &self.unsettled {
            let message = &mut self.messages[*place];
            if message.due == Due::AfterRecovery {
                // Waits double up to an hour (DLV-9), and a handshake may have to wait a minute (SES-40).
                let waits = (8 * (now - message.sent)).min(HOUR) + 5 * MINUTE;
                message.deadline = Some(now + waits);
            }
        }
    }

    /// Finds a message that is overdue.
    pub(super) fn check_deadlines(&self, now: u64) -> Result<(), Violation> {
        for place in &self.unsettled {
            let message = &self.messages[*place];
            self.check_deadline(*place, now)?;
            if now > message.expires + EXPIRY_TOLERANCE {
                let expected = format!("expired at {}", time(message.expires));
                let got = format!("still {} at {}", message.state, time(now));
                return Err(self.of_message(*place, "DLV-3", &expected, got));
            }
        }
        Ok(())
    }

    /// Finds a message that was read, and whose sender has not said so.
    pub(super) fn check_read_receipts(&self) -> Result<(), Violation> {
        let is_missing = |message: &Message| message.is_read && message.state != "read";
        let Some(place) = self.messages.iter().position(is_missing) else {
            return Ok(());
        };
        let got = &self.messages[place].state;
        Err(self.of_message(place, "CNT-8", "the state read", got))
    }

    fn check_deadline(&self, place: usize, now: u64) -> Result<(), Violation> {
        let message = &self.messages[place];
        let deadline = message.deadline.map(|it| it + TUNING_SLACK);
        let Some(deadline) = deadline.filter(|deadline| now > *deadline) else {
            return Ok(());
        };
        let arrival = if message.delivery.is_some() {
            "has arrived"
        } else {
            "has not arrived"
        };
        let got = format!("still {} at {}, and it {arrival}", message.state, time(now));
        Err(self.of_message(
            place,
            "DLV-1",
            &format!("a proof by {}", time(deadline)),
            got,
        ))
    }

    fn find(&self, from: &Value, id: &Value) -> Option<usize> {
        self.places.get(&key(from.as_str()?, id.as_str()?)).copied()
    }

    fn restarted(&mut self, at: usize) {
        self.accounts[at].restarts += 1;
        if !self.accounts[at].party.is_durable {
            self.unsettled
                .retain(|place| self.messages[*place].from != at);
        }
    }

    fn check_drops(&self, at: usize, step: &Step) -> Result<(), Violation> {
        for number in &step.drops {
            let has_restarts = self.accounts.iter().any(|account| account.restarts > 0);
            let is_out_of_step = OUT_OF_STEP.contains(number) && !has_restarts;
            if is_out_of_step || LIES.contains(number) || CORRUPT.contains(number) {
                let expected = "no drop that only a faulty node causes";
                return Err(self.of_node(at, step.now, "DRP-1", expected, drop_name(*number)));
            }
        }
        Ok(())
    }

    fn submitted(
        &mut self,
        at: usize,
        step: &Step,
        input: &Value,
        due: Due,
    ) -> Result<(), Violation> {
        let Some(id) = &step.accepted else {
            return self.refused(at, step.now, input);
        };
        let to = self
            .accounts
            .iter()
            .position(|account| input["to"] == account.party.pk);
        let lifetime = input["lifetime"].as_u64().unwrap_or(LONGEST_LIFETIME);
        let place = self.messages.len();
        self.messages.push(Message {
            id: id.to_owned(),
            from: at,
            to: to.unwrap_or(at),
            payload: input["payload"].clone(),
            sent: step.now,
            expires: step.now + lifetime + SKEW,
            due,
            deadline: match due {
                Due::InSession => Some(step.now + SECOND / 4),
                Due::Within(ms) => Some(step.now + ms),
                Due::AfterRecovery | Due::Never => None,
            },
            state: "pending".to_owned(),
            delivery: None,
            is_confirmed: false,
            is_read: false,
        });
        self.unsettled.push(place);
        match self
            .places
            .insert(key(&self.accounts[at].party.pk, id), place)
        {
            Some(earlier) => Err(self.of_message(
                place,
                "CNT-6",
                "a new id",
                format!("the id of message {earlier}"),
            )),
            None => Ok(()),
        }
    }

    fn refused(&self, at: usize, now: u64, input: &Value) -> Result<(), Violation> {
        let own = self
            .unsettled
            .iter()
            .filter(|place| self.messages[**place].from == at);
        let unsettled = own.count();
        if unsettled >= ALWAYS_ROOM {
            return Ok(());
        }
        let expected = format!(
            "it accepts a message of {} bytes",
            payload_len(&input["payload"])
        );
        let got = format!("a refusal, with {unsettled} unsettled messages");
        Err(self.of_node(at, now, "DLV-27", &expected, got))
    }

    fn delivered(&mut self, at: usize, now: u64, event: &Value) -> Result<(), Violation> {
        let found = self.find(&event["from"], &event["message"]);
        let Some(place) = found.filter(|place| self.messages[*place].to == at) else {
            let got = format!("it delivers {} from {}", event["message"], event["from"]);
            return Err(self.of_node(
                at,
                now,
                "CNT-6",
                "the sender and id of a message to it",
                got,
            ));
        };
        let message = &self.messages[place];
        let account = &self.accounts[at];
        if event["payload"] != message.payload {
            let got = format!("{} other bytes", payload_len(&event["payload"]));
            return Err(self.of_message(place, "CNT-7", "its payload arrives unchanged", got));
        }
        // Only the reference says whether a message came in a session.
        if message.due == Due::InSession && event["session"] == false {
            return Err(self.of_message(
                place,
                "SES-5",
                "it travels in the session",
                "a 0-RTT message",
            ));
        }
        if message
            .delivery
            .is_some_and(|earlier| account.remembers(earlier))
        {
            let got = format!("delivered again at {}", time(now));
            return Err(self.of_message(place, "DLV-17", "it is delivered once", got));
        }
        self.messages[place].delivery = Some(Delivery {
            deliveries: account.deliveries,
            restarts: account.restarts,
        });
        self.accounts[at].deliveries += 1;
        Ok(())
    }

    fn changed(&mut self, at: usize, now: u64, event: &Value) -> Result<(), Violation> {
        let id = event["message"].as_str().unwrap_or_default();
        let Some(place) = self
            .places
            .get(&key(&self.accounts[at].party.pk, id))
            .copied()
        else {
            let got = format!("a state of {}", event["message"]);
            return Err(self.of_node(
                at,
                now,
                "DLV-1",
                "states only of messages that it accepted",
                got,
            ));
        };
        let state = event["state"].as_str().unwrap_or_default();
        let message = &self.messages[place];
        let got = format!(
            "{} at {}, after {}",
            event["state"],
            time(now),
            message.state
        );
        let is_stored = self.accounts[message.to].party.is_durable && message.delivery.is_some();
        // A durable sender may report a state again after a restart.
        let is_restored = self.accounts[at].restarts > 0 && self.accounts[at].party.is_durable;
        if progress(state) < progress(&message.state) && !is_restored {
            return Err(self.of_message(place, "DLV-1", "a state that never moves back", got));
        }
        match state {
            "delivered" | "read" if !message.is_confirmed && !is_stored => Err(self.of_message(
                place,
                "DLV-15",
                "no proof before its recipient has confirmed it",
                got,
            )),
            "read" if !message.is_read => {
                Err(self.of_message(place, "CNT-8", "nobody has read it", got))
            }
            "expired" if now.abs_diff(message.expires) > EXPIRY_TOLERANCE => {
                let expected = format!("it expires at {}", time(message.expires));
                Err(self.of_message(place, "DLV-3", &expected, got))
            }
            "expired" if message.due != Due::Never => {
                Err(self.of_message(place, "DLV-1", "a proof", got))
            }
            "delivered" | "read" | "expired" => self.settled(place, now, state),
            _ => {
                state.clone_into(&mut self.messages[place].state);
                Ok(())
            }
        }
    }

    fn settled(&mut self, place: usize, now: u64, state: &str) -> Result<(), Violation> {
        if let Some(index) = self.unsettled.iter().position(|other| *other == place) {
            self.check_deadline(place, now)?;
            self.unsettled.remove(index);
        }
        state.clone_into(&mut self.messages[place].state);
        Ok(())
    }

    fn of_node(
        &self,
        at: usize,
        now: u64,
        rule: &'static str,
        expected: &str,
        got: String,
    ) -> Violation {
        Violation {
            subject: format!("{} at {}", self.name(at), time(now)),
            expected: expected.to_owned(),
            got,
            rule,
            reference: None,
        }
    }

    fn of_message(
        &self,
        place: usize,
        rule: &'static str,
        expected: &str,
        got: impl ToString,
    ) -> Violation {
        let message = &self.messages[place];
        Violation {
            subject: format!(
                "message {place}, id {}: {} bytes from {} to {}, sent at {}",
                short(&message.id),
                payload_len(&message.payload),
                self.name(message.from),
                self.name(message.to),
                time(message.sent),
            ),
            expected: expected.to_owned(),
            got: got.to_string(),
            rule,
            reference: Some(message.id.clone()),
        }
    }
}

impl Account {
    /// Whether the node still has to know a message that it delivered then.
    const fn remembers(&self, earlier: Delivery) -> bool {
        earlier.restarts == self.restarts && self.deliveries - earlier.deliveries <= REMEMBERED
    }
}

/// A message's sender, and the part of its id that the recipient gets.
fn key(pk: &str, id: &str) -> (String, String) {
    (pk.to_owned(), id.get(..ID_DIGITS).unwrap_or(id).to_owned())
}

fn payload_len(payload: &Value) -> usize {
    payload.as_str().map_or(0, |hex| hex.len() / 2)
}

/// The place of a state in the order that a message goes through them.
fn progress(state: &str) -> Option<usize> {
    let states = [
        "pending",
        "sent",
        "relayed",
        "passed",
        "expired",
        "delivered",
        "read",
    ];
    states.iter().position(|known| *known == state)
}
