//! Lets a simulator compute once what many of its nodes compute alike.
//!
//! A memo holds secrets, and its answers are not checked. So a process that has a real node uses none: see
//! [`forbid_memo`](super::forbid_memo).

use core::cell::Cell;
use core::sync::atomic::{AtomicBool, Ordering};

use curve25519_dalek::scalar::{Scalar, clamp_integer};

use super::backend;

/// A cache of results. It may forget any of them.
pub trait Memo: Sync {
    /// What was [`put`](Self::put) under this question.
    fn get(&self, question: &[&[u8]]) -> Option<Answer>;

    /// Keeps an answer. A question is an operation's name and its inputs, of which only the last varies in length.
    fn put(&self, question: &[&[u8]], answer: Answer);
}

/// A key or a secret, or `None` if the operation has refused its input.
pub type Answer = Option<[u8; 32]>;

/// The answer for a signature that is valid.
pub(crate) const VALID: Answer = Some([0; 32]);

std::thread_local! {
    static CURRENT: Cell<Option<&'static dyn Memo>> = const { Cell::new(None) };
}

/// Never cleared. Relaxed order suffices, since it is set before a real node's keys exist.
static IS_FORBIDDEN: AtomicBool = AtomicBool::new(false);

pub(super) fn forbid() {
    IS_FORBIDDEN.store(true, Ordering::Relaxed);
}

fn current() -> Option<&'static dyn Memo> {
    let memo = CURRENT.get()?;
    (!IS_FORBIDDEN.load(Ordering::Relaxed)).then_some(memo)
}

/// Puts the earlier memo back, also after a panic.
struct Earlier(Option<&'static dyn Memo>);

impl Drop for Earlier {
    fn drop(&mut self) {
        CURRENT.set(self.0);
    }
}

/// Does `work` with a memo beneath this thread's curve arithmetic, unless memos are forbidden. That changes no result.
pub fn with<T>(memo: Option<&'static dyn Memo>, work: impl FnOnce() -> T) -> T {
    let _earlier = Earlier(CURRENT.replace(memo));
    work()
}

/// Returns `None` if this thread has no memo. `compute` runs without one, so it may call its own caller.
pub(crate) fn recall(question: &[&[u8]], compute: impl FnOnce() -> Answer) -> Option<Answer> {
    let memo = current()?;
    Some(memo.get(question).unwrap_or_else(|| {
        let answer = with(None, compute);
        memo.put(question, answer);
        answer
    }))
}

/// Keeps an answer that follows from another operation.
pub(crate) fn note(question: &[&[u8]], answer: Answer) {
    if let Some(memo) = current() {
        memo.put(question, answer);
    }
}

pub(super) fn x25519_base(secret: &[u8; 32]) -> Answer {
    let memo = current()?;
    recall(&[b"base", secret], || {
        let public = backend::x25519_base(secret);
        memo.put(&[b"priv", &public], Some(*secret));
        Some(public)
    })?
}

/// Both ends of an agreement ask the same question: that of their two public keys.
pub(super) fn x25519(secret: &[u8; 32], public: &[u8; 32]) -> Answer {
    let memo = current()?;
    let own = x25519_base(secret)?;
    let (low, high) = (public.min(&own), public.max(&own));
    recall(&[b"pair", low, high], || {
        let theirs = memo.get(&[b"priv", public]).flatten();
        Some(match theirs.and_then(|theirs| product(secret, &theirs)) {
            Some(product) => backend::x25519_base(&product),
            None => backend::x25519(secret, public),
        })
    })?
}

/// A secret whose public key is the agreement of these two. Tables make that several times faster to compute.
///
/// X25519 takes a secret as eight times a number from 2^251 to 2^252. The group's order is just above 2^252, and a
/// point shares its coordinate with its negation. So nearly always the product's eighth is such a number, or its
/// negation is.
fn product(one: &[u8; 32], other: &[u8; 32]) -> Option<[u8; 32]> {
    let eighth_of =
        |secret: &[u8; 32]| Scalar::from_bytes_mod_order(shifted_down(clamp_integer(*secret)));
    let eighth = eighth_of(one) * eighth_of(other) * Scalar::from(8_u8);
    let mut both = [eighth, -eighth]
        .into_iter()
        .map(|number| number.to_bytes());
    both.find(|[.., high]| high >> 3 == 1).map(shifted_up)
}

/// Divides a little-endian number by eight.
fn shifted_down(mut number: [u8; 32]) -> [u8; 32] {
    let mut carry = 0;
    for byte in number.iter_mut().rev() {
        (*byte, carry) = (*byte >> 3 | carry, *byte << 5);
    }
    number
}

/// Multiplies it by eight.
fn shifted_up(mut number: [u8; 32]) -> [u8; 32] {
    let mut carry = 0;
    for byte in &mut number {
        (*byte, carry) = (*byte << 3 | carry, *byte >> 5);
    }
    number
}

#[cfg(test)]
#[test]
fn the_product_of_two_secrets_gives_their_agreement() {
    for seed in 0..64_u8 {
        let [one, other] = [0, 1].map(|side| backend::sha256(&[&[seed, side]]));
        let agreed = backend::x25519(&one, &backend::x25519_base(&other));
        assert_eq!(
            product(&one, &other).map(|it| backend::x25519_base(&it)),
            Some(agreed)
        );
    }
}
