//! Proven messages per CPU-second, through the Rust engine and through the C ABI: `cargo bench -p tom-c`.
//!
//! Two nodes share a Noise link in memory. The two interfaces take short turns, so that both see the same load.
//! Calls to C go through opaque pointers, so nothing is inlined across the border.
#![allow(
    unsafe_code,
    clippy::undocumented_unsafe_blocks,
    reason = "it calls the ABI as C would"
)]
#![allow(clippy::unwrap_used, reason = "a bench may fail loudly")]

use std::ffi::{CStr, CString};
use std::hint::black_box;
use std::ptr::{null, null_mut};

use tom_c::*;
use tom_core::api::{MessageState, Outgoing};
use tom_core::entropy::Seed;
use tom_core::time::Instant;
use tom_embed::tom_engine::Output;
use tom_embed::tom_engine::api::{Event, State};
use tom_embed::{Engine, Identity, Options};

const PAYLOAD: [u8; 200] = [7; 200];
const UNIX_MS: i64 = 1_800_000_000_000;
const PLACE: &str = "192.0.2.1:4433";
const TURNS: usize = 200;
const PER_TURN: usize = 512;

enum Polled {
    Proof,
    Other,
}

trait Pair {
    fn tick(&mut self, now: u32);
    fn send(&mut self, now: u32);
    /// Carries out one output of one node.
    fn poll(&mut self, now: u32, end: usize, buf: &mut [u8]) -> Option<Polled>;
}

struct Rust([Engine; 2]);

impl Rust {
    fn new() -> Self {
        let [mut a, b] = [1, 2].map(|n| {
            let (identity, seed) = (Identity::from_seed([n; 32]), Seed::new([n + 2; 32]));
            let mut engine = Engine::new(identity, Options::default(), &seed, at(0)).unwrap();
            engine.clock(at(0), UNIX_MS as u64).unwrap();
            engine
        });
        a.peer(at(0), &b.address(), &[PLACE.parse().unwrap()])
            .unwrap();
        Self([a, b])
    }
}

fn at(now: u32) -> Instant {
    Instant::from_millis(now.into())
}

impl Pair for Rust {
    fn tick(&mut self, now: u32) {
        self.0.iter_mut().for_each(|it| it.tick(at(now)).unwrap());
    }

    fn send(&mut self, now: u32) {
        let message = Outgoing::new(self.0[1].address(), &PAYLOAD);
        self.0[0].send(at(now), message).unwrap();
    }

    fn poll(&mut self, now: u32, end: usize, _: &mut [u8]) -> Option<Polled> {
        match self.0[end].poll()? {
            tom_embed::Polled::Packet(to, mut bytes) => {
                self.0[1 - end].packet(at(now), to, &mut bytes).unwrap();
            }
            tom_embed::Polled::Output(Output::Message(message)) => {
                let id = message.id.id_bytes();
                self.0[end].done(at(now), id).unwrap();
            }
            tom_embed::Polled::Output(Output::Event(Event::Message {
                state: State(MessageState::Delivered),
                ..
            })) => return Some(Polled::Proof),
            tom_embed::Polled::Output(_) => {}
        }
        Some(Polled::Other)
    }
}

/// Calls a function through an opaque pointer, and checks its result.
macro_rules! call {
    (@infer $arg:expr) => { _ };
    ($function:ident($($arg:expr),*)) => {{
        let function: unsafe extern "C" fn($(call!(@infer $arg)),*) -> _ = $function;
        let result = unsafe { black_box(function)($($arg),*) };
        assert!(result >= 0);
        result
    }};
}

struct C([*mut tom_node; 2], tom_output);

impl C {
    fn new() -> Self {
        let nodes = [(); 2].map(|()| {
            let mut node = null_mut();
            call!(tom_new(&raw mut node, 0, 0, null(), null()));
            call!(tom_clock(node, 0, UNIX_MS));
            node
        });
        let address = unsafe { CStr::from_ptr(tom_address(nodes[1])) };
        let peer = CString::new(format!("{}@{PLACE}", address.to_string_lossy())).unwrap();
        call!(tom_peer(nodes[0], 0, peer.as_ptr()));
        Self(nodes, tom_output::default())
    }
}

impl Pair for C {
    fn tick(&mut self, now: u32) {
        for node in self.0 {
            call!(tom_tick(node, now.into()));
        }
    }

    fn send(&mut self, now: u32) {
        let ([a, b], id) = (self.0, self.1.id.as_mut_ptr());
        let (data, len) = (PAYLOAD.as_ptr().cast(), PAYLOAD.len());
        call!(tom_send(a, now.into(), tom_address(b), data, len, 0, id));
    }

    fn poll(&mut self, now: u32, end: usize, buf: &mut [u8]) -> Option<Polled> {
        let (node, other, out) = (self.0[end], self.0[1 - end], &mut self.1);
        let (size, data) = (buf.len(), buf.as_mut_ptr().cast());
        match call!(tom_poll(node, out, data, size)) {
            0 => return None,
            TOM_OUT_PACKET => {
                let (from, from_len) = ((&raw const out.to).cast(), out.to_len as usize);
                call!(tom_packet(other, now.into(), data, out.len, from, from_len));
            }
            TOM_OUT_MESSAGE => _ = call!(tom_done(node, now.into(), out.id.as_ptr())),
            _ if (out.event, out.value) == (TOM_EVENT_STATE, TOM_STATE_DELIVERED) => {
                return Some(Polled::Proof);
            }
            _ => {}
        }
        Some(Polled::Other)
    }
}

/// The CPU-seconds for one turn, with `window` messages in flight.
fn turn(pair: &mut impl Pair, now: &mut u32, window: usize) -> f64 {
    let (mut buf, start) = (vec![0; TOM_LONG_BUFFER_SIZE], cpu_seconds());
    for _ in 0..PER_TURN / window {
        (0..window).for_each(|_| pair.send(*now));
        let (mut proven, limit) = (0, *now + 60_000);
        while proven < window {
            *now += 1;
            assert!(*now < limit, "a message was not proven");
            pair.tick(*now);
            for end in [0, 1, 0] {
                while let Some(polled) = pair.poll(*now, end, &mut buf) {
                    proven += usize::from(matches!(polled, Polled::Proof));
                }
            }
        }
    }
    cpu_seconds() - start
}

#[cfg(unix)]
fn cpu_seconds() -> f64 {
    let time = rustix::time::clock_gettime(rustix::time::ClockId::ThreadCPUTime);
    time.tv_sec as f64 + time.tv_nsec as f64 / 1e9
}

#[cfg(not(unix))]
fn cpu_seconds() -> f64 {
    tom_host::clock::now().as_millis() as f64 / 1e3
}

fn main() {
    let (mut rust, mut c, mut clocks) = (Rust::new(), C::new(), [0; 2]);
    let mut both = |window| {
        (
            turn(&mut rust, &mut clocks[0], window),
            turn(&mut c, &mut clocks[1], window),
        )
    };
    // The handshakes are not counted.
    both(1);
    println!("proven messages of 200 bytes per CPU-second");
    println!("in flight      Rust     C ABI    share");
    for window in [1, 32] {
        let (rust, c): (Vec<_>, Vec<_>) = (0..TURNS).map(|_| both(window)).unzip();
        let [rust, c] = [rust, c].map(|it| (TURNS * PER_TURN) as f64 / it.iter().sum::<f64>());
        println!("{window:9} {rust:9.0} {c:9.0} {:6.1} %", 100.0 * c / rust);
    }
}
