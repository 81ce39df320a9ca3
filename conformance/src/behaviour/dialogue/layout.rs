//! Describes where a frame or content has its lengths and counts, and derives each way in which it can be malformed.

use crate::craft::{cat, varint};

pub(super) enum Field {
    Bytes(Vec<u8>),
    /// A byte that says how many entries follow, or of which kind.
    Count(u8),
    Varint(u32),
    /// Fields behind their length, which has so many bytes.
    Prefixed(usize, Vec<Self>),
}

pub(super) fn fixed(bytes: &[u8]) -> Field {
    Field::Bytes(bytes.to_vec())
}

pub(super) fn encoded(fields: &[Field]) -> Vec<u8> {
    fields.iter().flat_map(Field::encoded).collect()
}

/// The fields cut at every length, with one byte more, and with each fault of each field.
pub(super) fn malformed(fields: &[Field]) -> Vec<Vec<u8>> {
    let whole = encoded(fields);
    let mut all = Vec::from_iter((0..whole.len()).map(|len| whole[..len].to_vec()));
    all.push(cat![whole, [0xEE]]);
    for (at, field) in fields.iter().enumerate() {
        let (before, after) = (encoded(&fields[..at]), encoded(&fields[at + 1..]));
        all.extend(field.malformed().iter().map(|it| cat![before, it, after]));
    }
    all
}

impl Field {
    fn encoded(&self) -> Vec<u8> {
        match self {
            Self::Bytes(bytes) => bytes.clone(),
            Self::Count(count) => vec![*count],
            Self::Varint(number) => varint(*number),
            Self::Prefixed(width, fields) => prefixed(*width, &encoded(fields)),
        }
    }

    fn malformed(&self) -> Vec<Vec<u8>> {
        match self {
            Self::Bytes(_) => Vec::new(),
            Self::Count(count) => false_numbers(1, usize::from(*count)),
            Self::Varint(_) => {
                let not_shortest = vec![0x81, 0];
                let too_large = vec![0xFF, 0xFF, 0xFF, 0xFF, 0x1F];
                vec![not_shortest, too_large, cat![[0xFF; 11], [1]]]
            }
            Self::Prefixed(width, fields) => {
                let body = encoded(fields);
                let lengths = false_numbers(*width, body.len());
                let with_false_length = lengths.iter().map(|it| cat![it, body]);
                let bodies = malformed(fields);
                let with_true_length = bodies.iter().map(|it| prefixed(*width, it));
                with_false_length.chain(with_true_length).collect()
            }
        }
    }
}

fn prefixed(width: usize, body: &[u8]) -> Vec<u8> {
    cat![body.len().to_le_bytes()[..width], body]
}

/// Zero, the neighbours of the true number, and the extremes of a signed and an unsigned one.
fn false_numbers(width: usize, truth: usize) -> Vec<Vec<u8>> {
    let most = (1 << (8 * width)) - 1;
    let mut all = vec![0, truth.saturating_sub(1), truth + 1, most / 2 + 1, most];
    all.dedup();
    all.retain(|it| *it != truth);
    Vec::from_iter(all.iter().map(|it| it.to_le_bytes()[..width].to_vec()))
}
