//! The PADs of the exchange. Spec: hybrid, "The exchange".

use crate::crypto::kem::{CIPHERTEXT_LEN, KEY_LEN};
use crate::time::Span;

const QUESTION: &[u8] = b"kem?";
const INSISTENT_QUESTION: &[u8] = b"kem!";
const KEY: &[u8; 4] = b"kem>";
const CIPHERTEXT: &[u8; 4] = b"kem<";
/// The lifetime of each PAD, and of a key for the exchange.
pub(crate) const LIFE: Span = Span::from_secs(60);

const SECOND: u8 = 1;
const KEEPS: u8 = 2;
const READS_MARK: u8 = 4;

pub(super) const HALF_KEY: usize = KEY_LEN / 2;
pub(super) const HALF_CIPHERTEXT: usize = CIPHERTEXT_LEN / 2;
const HEAD: usize = 4 + 8 + 1;

/// What two halves have in common.
pub(super) type Id = [u8; 8];
/// So much of a ciphertext's id is that of its key.
const OF_KEY: usize = 4;
pub(super) type Body = heapless::Vec<u8, { HEAD + HALF_KEY }>;

/// What one end of an exchange says of itself.
#[derive(Clone, Copy, Debug)]
pub(super) struct Terms {
    /// It promises to store the pair key.
    pub(super) keeps: bool,
    /// It knows the mark of a message that had a classical copy. Spec HYB-26.
    pub(super) reads_mark: bool,
}

impl Terms {
    pub(super) const fn own(keeps: bool) -> Self {
        Self {
            keeps,
            reads_mark: true,
        }
    }

    pub(super) const fn from_flags(flags: u8) -> Self {
        Self {
            keeps: flags & KEEPS != 0,
            reads_mark: flags & READS_MARK != 0,
        }
    }

    pub(super) const fn flags(self) -> u8 {
        let keeps = if self.keeps { KEEPS } else { 0 };
        keeps | if self.reads_mark { READS_MARK } else { 0 }
    }
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Half<'a> {
    pub(super) id: Id,
    pub(super) is_second: bool,
    pub(super) terms: Terms,
    pub(super) bytes: &'a [u8],
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Pad<'a> {
    Question {
        /// Its sender will send nothing classical. Spec HYB-19.
        insists: bool,
    },
    Key(Half<'a>),
    Ciphertext(Half<'a>),
}

impl<'a> Pad<'a> {
    /// `None`: it is an ordinary PAD. Spec HYB-3.
    pub(crate) fn parse(body: &'a [u8]) -> Option<Self> {
        let insists = body == INSISTENT_QUESTION;
        if insists || body == QUESTION {
            return Some(Self::Question { insists });
        }
        let (label, rest) = body.split_first_chunk::<4>()?;
        let (id, rest) = rest.split_first_chunk()?;
        let (flags, bytes) = rest.split_first()?;
        let half = Half {
            id: *id,
            is_second: flags & SECOND != 0,
            terms: Terms::from_flags(*flags),
            bytes,
        };
        match (label, bytes.len()) {
            (KEY, HALF_KEY) => Some(Self::Key(half)),
            (CIPHERTEXT, HALF_CIPHERTEXT) => Some(Self::Ciphertext(half)),
            _ => None,
        }
    }
}

pub(crate) const fn question(insists: bool) -> &'static [u8] {
    if insists {
        INSISTENT_QUESTION
    } else {
        QUESTION
    }
}

pub(super) fn key_id(key_hash: &[u8; 32]) -> Id {
    key_hash.first_chunk().copied().unwrap_or_default()
}

pub(super) fn ciphertext_id(key_hash: &[u8; 32], ciphertext_hash: &[u8; 32]) -> Id {
    let [a, b, c, d, ..] = *key_hash;
    let [e, f, g, h, ..] = *ciphertext_hash;
    [a, b, c, d, e, f, g, h]
}

impl Half<'_> {
    /// Whether this half of a ciphertext was made for that key.
    pub(super) fn answers(&self, key_hash: &[u8; 32]) -> bool {
        self.id.first_chunk::<OF_KEY>() == key_hash.first_chunk()
    }
}

pub(super) fn key_pads(id: Id, keeps: bool, key: &[u8; KEY_LEN]) -> [Body; 2] {
    pads(*KEY, id, keeps, key)
}

pub(super) fn ciphertext_pads(id: Id, keeps: bool, ciphertext: &[u8; CIPHERTEXT_LEN]) -> [Body; 2] {
    pads(*CIPHERTEXT, id, keeps, ciphertext)
}

fn pads(label: [u8; 4], id: Id, keeps: bool, whole: &[u8]) -> [Body; 2] {
    let flags = Terms::own(keeps).flags();
    let (first, second) = whole.split_at(whole.len() / 2);
    [(flags, first), (flags | SECOND, second)].map(|(flags, half)| {
        let mut body = Body::new();
        for part in [&label[..], &id, &[flags], half] {
            let _always_fits = body.extend_from_slice(part);
        }
        body
    })
}

/// Joins two halves, which come in any order.
#[derive(Clone, Debug)]
pub(super) struct Halves<const WHOLE: usize> {
    /// The id of the half that is here, and whether that is the second.
    waiting: Option<(Id, bool)>,
    bytes: [u8; WHOLE],
}

impl<const WHOLE: usize> Halves<WHOLE> {
    pub(super) const fn new() -> Self {
        Self {
            waiting: None,
            bytes: [0; WHOLE],
        }
    }

    /// Whether it would replace the half of another whole.
    pub(super) fn would_replace(&self, half: Half<'_>) -> bool {
        self.waiting.is_some_and(|(id, _)| id != half.id)
    }

    /// Returns the whole once both are here. A half with another id replaces the one that waits.
    pub(super) fn add(&mut self, half: Half<'_>) -> Option<[u8; WHOLE]> {
        let at = usize::from(half.is_second) * WHOLE / 2;
        let place = self.bytes.get_mut(at..at + half.bytes.len())?;
        place.copy_from_slice(half.bytes);
        let is_whole = self.waiting == Some((half.id, !half.is_second));
        self.waiting = (!is_whole).then_some((half.id, half.is_second));
        is_whole.then_some(self.bytes)
    }
}
