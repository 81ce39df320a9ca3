//! The limits and timeouts of the Noise link. Spec: link-noise, "Drops of the link".

use crate::time::Span;

/// The most DATA packets in one direction of a session. Spec NLK-17.
pub const LIFE_PACKETS: u32 = 1 << 20;
/// The maximum lifetime of a session. Spec NLK-17.
pub const LIFE: Span = Span::from_secs(24 * 3_600);
/// The number of DATA packets that are sent under one key. Spec NLK-14.
pub const KEY_PACKETS: u32 = 1 << 16;
/// The size of the replay window, in counters. Spec NLK-15.
pub const WINDOW: u32 = 64;

/// The age at which the initiator renews a session: three quarters of its lifetime. Spec NLK-18.
pub const RENEW: Span = Span::from_secs(18 * 3_600);
/// The packet count, in either direction, at which the initiator renews. Spec NLK-18.
pub const RENEW_PACKETS: u32 = LIFE_PACKETS / 4 * 3;
/// The age at which the responder renews if the initiator has not: seven eighths of the lifetime.
/// Spec NLK-18.
pub const RENEW_LATE: Span = Span::from_secs(21 * 3_600);
/// The packet count, in either direction, at which the responder renews. Spec NLK-18.
pub const RENEW_LATE_PACKETS: u32 = LIFE_PACKETS / 8 * 7;

/// The first wait for an answer to INIT; it doubles each time. Spec NLK-19.
pub const RETRY_FIRST: Span = Span::from_secs(1);
/// The longest wait for an answer to INIT. Spec NLK-19.
pub const RETRY_LAST: Span = Span::from_secs(32);
/// How many times an INIT is sent before a new handshake starts. Spec NLK-19.
pub const SENDS_PER_HANDSHAKE: u8 = 4;

/// How long an answered handshake waits for its first DATA. Spec NLK-12.
pub const ANSWERED_LIFE: Span = Span::from_secs(60);
/// Two sessions in opposite directions count as crossed if they began within this time of each other. Spec NLK-21.
pub const CROSSED: Span = Span::from_secs(10);
/// How long a replaced session still accepts packets after its last one. Spec NLK-21.
pub const PREVIOUS_LIFE: Span = Span::from_secs(30);

/// How long after receiving a datagram an otherwise silent end sends a keepalive. Spec NLK-22.
pub const KEEPALIVE: Span = Span::from_secs(10);
/// How long the initiator waits for any answer before it makes a new handshake. Spec NLK-22.
pub const SILENCE: Span = Span::from_secs(15);
/// How long the responder waits for any answer before it makes a new handshake. It waits longer than the initiator, so
/// that handshakes rarely cross. Spec NLK-22.
pub const SILENCE_LATE: Span = Span::from_secs(22);
/// How long a link may go without an answer before it is down. Spec NLK-22.
pub const DEAD: Span = Span::from_secs(60);

/// How long one cookie secret is used; the one before it is accepted too. Spec NLK-8.
pub const COOKIE_SECRET_LIFE: Span = Span::from_secs(120);
/// The highest difficulty of a stamp, in leading zero bits. Spec NLK-10.
pub const DIFFICULTY_MAX: u8 = 20;
/// How many bits a stamp may fall short of the current difficulty. Spec NLK-10.
pub const DIFFICULTY_SLACK: u8 = 4;
/// The most COOKIEs that one handshake accepts. Spec NLK-9.
pub const COOKIES_PER_HANDSHAKE: u8 = 2;
/// How many stamps one tick tries. This bounds the work per call.
pub const TRIES_PER_TICK: u32 = 1_024;
/// The pause between two ticks that look for a stamp.
pub const WORK_PAUSE: Span = Span::from_millis(1);

const _: () = assert!(LIFE_PACKETS.is_multiple_of(KEY_PACKETS));
const _: () = assert!(WINDOW == u64::BITS && WINDOW < KEY_PACKETS);
const _: () = assert!(RENEW_PACKETS < RENEW_LATE_PACKETS && RENEW_LATE_PACKETS < LIFE_PACKETS);
const _: () = assert!(RENEW.as_millis() < RENEW_LATE.as_millis());
const _: () = assert!(RENEW_LATE.as_millis() < LIFE.as_millis());
const _: () = assert!(SILENCE.as_millis() > KEEPALIVE.as_millis());
const _: () = assert!(DEAD.as_millis() > SILENCE_LATE.as_millis());
