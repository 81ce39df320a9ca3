//! Packets and items, built from the book, and the steps of a request `mesh`.

use anyhow::Result;
use serde_json::{Value, json};
use tom_core::crypto::{Suite, Tom1};

use crate::cases::Expected::{Invalid, Valid};
use crate::craft::*;
use crate::generate::sheet::Sheet;

/// A short name.
pub(super) type Name = [u8; 2];
pub(super) const ALL: Name = [0xFF; 2];
pub(super) const A: Name = [0xAA; 2];
pub(super) const B: Name = [0xBB; 2];
pub(super) const C: Name = [0xCC; 2];
/// The handle of a node that is no neighbour.
pub(super) const FAR: [u8; 8] = [0xDD; 8];
/// The secret and the expiry of every envelope, unless a case changes them.
pub(super) const SECRET: [u8; 16] = [0x55; 16];
pub(super) const EXPIRY: u32 = UNIX + 7_200;
pub(super) const MINUTE: u64 = 60_000;

/// A DATA with a commitment. A mesh cannot tell that `sealed` is made up.
pub(super) fn data_until(dst: &[u8], sealed: usize, flags: u8, expiry: u32) -> Result<Vec<u8>> {
    let (head, commit) = (
        header(DATA, flags | P, 8, expiry, dst),
        commitment(expiry, dst, &SECRET)?,
    );
    Ok(cat![
        head,
        b"sid!",
        [1, 0],
        commit,
        Vec::from_iter((0..sealed).map(|it| it as u8))
    ])
}

pub(super) fn data(dst: &[u8], sealed: usize) -> Result<Vec<u8>> {
    data_until(dst, sealed, 0x20, EXPIRY)
}

pub(super) fn hop(item: &[u8], hop: u8) -> Vec<u8> {
    patched(item, 2, &[item[2] & 0xF0 | hop])
}

pub(super) fn short(envelope: &[u8]) -> Vec<u8> {
    cat![[envelope[0] + 0x10], envelope[1..7], envelope[15..]]
}

pub(super) fn id(item: &[u8]) -> Vec<u8> {
    let routed = matches!(item[0], 0x11 | 0x13 | 0x41..=0x44);
    let item = if routed { hop(item, 0) } else { item.to_vec() };
    Tom1::sha256(&[b"tom-item", &item])[..2].to_vec()
}

pub(super) fn got(item: &[u8]) -> Vec<u8> {
    cat![[0x0A], id(item)]
}

/// An answer on the air.
pub(super) fn reply(tag: u8, envelope: &[u8], rest: &[u8]) -> Result<Vec<u8>> {
    Ok(cat![[tag], reference_of(envelope)?[..2], rest])
}

/// The proof of an envelope, as a node has it.
pub(super) fn proof(envelope: &[u8]) -> Result<Vec<u8>> {
    Ok(ack(EXPIRY, &reference_of(envelope)?, &SECRET))
}

pub(super) fn packet(from: Name, to: Name, records: &[&[u8]]) -> Vec<u8> {
    let records = records.iter().map(|it| cat![[it.len() as u8], it]);
    cat![[166], from, to, Vec::from_iter(records).concat()]
}

/// A case under construction. Inputs start a step, and all else describes the last step.
#[derive(Clone)]
pub(super) struct Play {
    pub(super) me: Peer,
    pub(super) name: Name,
    ask: Value,
    steps: Vec<(Value, Value)>,
}

impl Play {
    /// A relay with wall time.
    pub(super) fn new(me: Peer) -> Self {
        let ask = json!({
            "seed": me.seed, "medium": { "sf": 7 }, "packet": 222, "unix": UNIX, "relay": true,
        });
        let (name, steps) = ([me.handle[0], me.handle[1]], Vec::new());
        Self {
            me,
            name,
            ask,
            steps,
        }
    }

    pub(super) fn set(&self, settings: Value) -> Self {
        let mut next = self.clone();
        next.ask = with(next.ask, settings);
        next
    }

    /// A step that lasts a minute.
    pub(super) fn step(&self, input: Value) -> Self {
        let mut next = self.clone();
        let seen = json!({ "drop": null, "node": [], "air": [] });
        next.steps
            .push((with(json!({ "ms": MINUTE }), input), seen));
        next
    }

    pub(super) fn waits(&self, ms: u64) -> Self {
        self.step(json!({ "ms": ms }))
    }

    pub(super) fn hears(&self, from: Name, to: Name, records: &[&[u8]]) -> Self {
        self.step(json!({ "packet": hex(&packet(from, to, records)) }))
    }

    /// It hears one record that is addressed to it.
    pub(super) fn gets(&self, from: Name, record: &[u8]) -> Self {
        self.hears(from, self.name, &[record])
    }

    /// Its node transmits an envelope.
    pub(super) fn sends(&self, envelope: &[u8]) -> Self {
        self.step(json!({ "datagram": hex(&framed(envelope)) }))
    }

    fn last(mut self, change: impl FnOnce(&mut Value, &mut Value)) -> Self {
        if let Some((step, seen)) = self.steps.last_mut() {
            change(step, seen);
        }
        self
    }

    pub(super) fn and(self, fields: Value) -> Self {
        self.last(|step, _| *step = with(step.take(), fields))
    }

    pub(super) fn ms(self, ms: u64) -> Self {
        self.and(json!({ "ms": ms }))
    }

    /// The step ends as soon as the records that are expected so far have left.
    pub(super) fn at_once(self) -> Self {
        self.last(|step, seen| step["records"] = seen["air"].as_array().map(Vec::len).into())
    }

    /// Only records with these tags are shown.
    pub(super) fn watching(self, tags: &[u8]) -> Self {
        self.and(json!({ "watch": hex(tags) }))
    }

    /// The step asks a question, which has this answer at its end.
    pub(super) fn shows(self, name: &str, question: impl Into<Value>, answer: bool) -> Self {
        self.last(|step, seen| {
            step[name] = question.into();
            seen[name] = answer.into();
        })
    }

    pub(super) fn listens(self, is_on: bool) -> Self {
        self.shows("listens", true, is_on)
    }

    pub(super) fn drops(self, reason: u8) -> Self {
        self.last(|_, seen| seen["drop"] = reason.into())
    }

    /// The node is given this input.
    pub(super) fn tells(self, input: Value) -> Self {
        let input = with(json!({ "guest": null }), input);
        self.last(|_, seen| {
            seen["node"]
                .as_array_mut()
                .into_iter()
                .for_each(|all| all.push(input.clone()))
        })
    }

    pub(super) fn gives(self, envelope: &[u8]) -> Self {
        self.tells(json!({ "is": "envelope", "envelope": hex(envelope) }))
    }

    /// A record leaves so many times.
    pub(super) fn says(self, to: Name, record: &[u8], times: usize) -> Self {
        self.last(|_, seen| {
            if let Some(all) = seen["air"].as_array_mut() {
                all.extend(vec![json!(hex(&cat![to, record])); times]);
                all.sort_by_key(Value::to_string);
            }
        })
    }

    pub(super) fn confirms(self, item: &[u8]) -> Self {
        self.says(ALL, &got(item), 1)
    }

    /// An answer leaves, and nobody confirms it (RAD-19, RAD-20).
    pub(super) fn insists(self, to: Name, answer: &[u8]) -> Self {
        self.says(to, answer, 5).says(ALL, answer, 1)
    }

    /// Steps after which `B` is the next hop to `FAR`.
    pub(super) fn knows_the_way(&self) -> Result<Self> {
        let first = data(&FAR, 30)?;
        let answer = reply(0x24, &first, &SECRET)?;
        let flooded = self.sends(&first).says(ALL, &first, 1).at_once();
        Ok(flooded.gets(B, &answer).gives(&proof(&first)?))
    }

    pub(super) fn add(self, sheet: &mut Sheet, comment: &str) -> Result<()> {
        let (steps, seen): (Vec<_>, Vec<_>) = self.steps.into_iter().unzip();
        let drops = seen.iter().any(|it| !it["drop"].is_null());
        let (flag, result) = if drops {
            ("Dropped", Invalid)
        } else {
            ("Played", Valid)
        };
        let (ask, is) = (
            with(self.ask, json!({ "steps": steps })),
            json!({ "is": { "steps": seen } }),
        );
        sheet.add(comment, &[flag], result, ask, &[is])
    }
}
