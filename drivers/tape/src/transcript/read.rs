//! From the files of the suite to inputs.

use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

use serde::Deserialize;
use tom_core::api::{DeliveryId, LinkId};
use tom_core::entropy::Named;
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::tape::OwnedInput;
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::{Class, Reference};

/// What happened to a new node with one neighbour.
#[derive(Clone, Debug)]
pub struct Story {
    /// The file's name.
    pub name: String,
    /// The secret of the node's identity.
    pub identity: [u8; 32],
    /// The secret of the neighbour's identity.
    pub neighbour: [u8; 32],
    /// When the story began, on the monotonic clock.
    pub started: Instant,
    /// The wall time at which the story began.
    pub unix: UnixTime,
    /// The node's inputs: one link that comes up, datagrams, messages sent and confirmed, and the passing of time.
    pub steps: Vec<Step>,
}

impl Story {
    /// Wall time at a moment, in milliseconds.
    #[must_use]
    pub const fn unix_ms(&self, now: Instant) -> u64 {
        self.unix.as_secs() * 1_000 + now.since(self.started).as_millis()
    }
}

/// An input, its time, and the random values the node draws for it.
#[derive(Clone, Debug)]
#[expect(missing_docs, reason = "the sentence above says each")]
pub struct Step {
    pub now: Instant,
    pub draws: Named,
    pub input: OwnedInput,
}

#[derive(Deserialize)]
struct File {
    reset: Reset,
    steps: Vec<Line>,
}

#[derive(Deserialize)]
struct Reset {
    seed: String,
    now: u64,
    unix: u64,
}

#[derive(Deserialize)]
struct Line {
    now: u64,
    entropy: Entropy,
    #[serde(rename = "in")]
    input: In,
}

#[derive(Deserialize)]
struct Entropy {
    e: Vec<String>,
    sid: Vec<String>,
    id: Vec<String>,
    nonce: Vec<String>,
}

#[derive(Deserialize)]
#[serde(tag = "is", rename_all = "camelCase", rename_all_fields = "camelCase")]
enum In {
    Tick,
    Up {
        link: u32,
        pk: String,
        mtu: u32,
        max_frame: u32,
        dialed: bool,
    },
    Datagram {
        link: u32,
        bytes: String,
    },
    Send {
        to: String,
        payload: String,
        lifetime: Option<u64>,
        class: u8,
    },
    Taken {
        from: String,
        message: String,
    },
}

/// Reads every transcript in a directory that has the form of a [`Story`].
///
/// # Errors
/// A file cannot be read.
pub fn stories(dir: &Path) -> io::Result<Vec<Story>> {
    let mut stories = Vec::new();
    let mut secrets = BTreeMap::new();
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        let text = fs::read_to_string(entry.path())?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if let Some((story, peer)) = story(name, &text) {
            secrets.insert(
                *SoftKeys::from_seed(story.identity).public(),
                story.identity,
            );
            stories.push((story, peer));
        }
    }
    let known = stories.into_iter().filter_map(|(story, peer)| {
        let neighbour = *secrets.get(&peer)?;
        Some(Story { neighbour, ..story })
    });
    Ok(known.collect())
}

/// A story, its neighbour's secret still to be found.
fn story(name: String, text: &str) -> Option<(Story, PublicKey)> {
    let File { reset, steps } = serde_json::from_str(text).ok()?;
    let steps = steps.into_iter().map(|line| {
        Some(Step {
            now: Instant::from_millis(line.now),
            draws: draws(&line.entropy)?,
            input: input(line.input)?,
        })
    });
    let steps: Vec<Step> = steps.collect::<Option<_>>()?;
    let mut peers = steps.iter().filter_map(|step| {
        if let OwnedInput::Up { peer, .. } = step.input {
            Some(peer)
        } else {
            None
        }
    });
    let (Some(peer), None) = (peers.next(), peers.next()) else {
        return None;
    };
    let story = Story {
        name,
        identity: array(&reset.seed)?,
        neighbour: [0; 32],
        started: Instant::from_millis(reset.now),
        unix: UnixTime::from_secs(reset.unix),
        steps,
    };
    Some((story, peer))
}

fn input(input: In) -> Option<OwnedInput> {
    Some(match input {
        In::Tick => OwnedInput::Tick,
        In::Up {
            link,
            pk,
            mtu,
            max_frame,
            dialed,
        } => OwnedInput::Up {
            link: LinkId(link),
            peer: key(&pk)?,
            mtu,
            max_frame,
            dialed,
            observed: Vec::new(),
        },
        In::Datagram { link, bytes } => OwnedInput::Datagram(LinkId(link), bytes_of(&bytes)?),
        In::Send {
            to,
            payload,
            lifetime,
            class,
        } => OwnedInput::Send {
            to: key(&to)?,
            payload: bytes_of(&payload)?,
            lifetime: lifetime.map(Span::from_millis),
            class: *[
                Class::Control,
                Class::Interactive,
                Class::Normal,
                Class::Bulk,
            ]
            .get(usize::from(class))?,
            trace: false,
        },
        In::Taken { from, message } => OwnedInput::Taken(DeliveryId {
            sender: key(&from)?.handle(),
            reference: Reference(array(&message)?),
        }),
    })
}

fn draws(entropy: &Entropy) -> Option<Named> {
    fn all<T: FromIterator<[u8; N]>, const N: usize>(list: &[String]) -> Option<T> {
        list.iter().map(|hex| array(hex)).collect()
    }
    let mut named = Named::default();
    named.e = all(&entropy.e)?;
    named.sid = all(&entropy.sid)?;
    named.id = all(&entropy.id)?;
    named.nonce = all(&entropy.nonce)?;
    Some(named)
}

fn key(hex: &str) -> Option<PublicKey> {
    PublicKey::from_bytes(array(hex)?).ok()
}

fn array<const N: usize>(hex: &str) -> Option<[u8; N]> {
    bytes_of(hex)?.try_into().ok()
}

fn bytes_of(hex: &str) -> Option<Vec<u8>> {
    let pairs = hex.as_bytes().chunks(2);
    let byte = |pair| u8::from_str_radix(std::str::from_utf8(pair).ok()?, 16).ok();
    pairs.map(byte).collect()
}
