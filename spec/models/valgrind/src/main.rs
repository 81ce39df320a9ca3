//! A handshake, a DATA and their proofs, with every secret marked as undefined. Valgrind then reports each branch
//! and each index that depends on one. The argument `branch` or `index` plants such a fault.

use std::ffi::c_void;
use std::hint::black_box;

use tom_core::crypto::noise::{self, Initiator, Read1, Responder, Split};
use tom_core::crypto::{self, Suite, Tom1};
use tom_core::identity::{Handle, Keys, SoftKeys, XPublic};

const PROLOGUE: &[u8] = b"prologue";
const HEADER: &[u8] = b"header";
const CONTENT_LEN: usize = 300;

unsafe extern "C" {
    // These change only what valgrind knows of the memory.
    safe fn mark_secret(start: *mut c_void, len: usize);
    safe fn mark_public(start: *mut c_void, len: usize);
}

fn secret<T>(mut value: T) -> T {
    mark_secret((&raw mut value).cast(), size_of::<T>());
    value
}

/// For what goes on the wire.
fn public<T>(mut value: T) -> T {
    mark_public((&raw mut value).cast(), size_of::<T>());
    value
}

struct End {
    keys: SoftKeys,
    x: XPublic,
}

impl End {
    fn new(seed: u8) -> Self {
        let keys = SoftKeys::from_seed(secret([seed; 32]));
        let x = public(*keys.public()).to_x();
        Self { keys, x }
    }
}

fn seal(alice: &End, bob: &End) -> (Initiator, Responder) {
    let mut message = secret([0; noise::OVERHEAD1 + CONTENT_LEN]);
    let ephemeral = crypto::hedged_ephemeral::<Tom1>(&secret([3; 32]), PROLOGUE, &message);
    let ss = alice.keys.agree(&bob.x).expect("a strong key");
    let written = noise::write1::<Tom1>(&mut message, PROLOGUE, &ephemeral, &alice.x, &ss, &bob.x);
    let initiator = written.expect("a SEAL").initiator;

    let mut message = public(message);
    let read = Read1::start::<Tom1>(&bob.keys, &bob.x, PROLOGUE, &message).expect("its sender");
    let ss = bob.keys.agree(read.sender_x()).expect("a strong key");
    let responder = read.finish::<Tom1>(&ss, &mut message).expect("its content");
    (initiator, responder)
}

fn answer(alice: &End, initiator: &Initiator, responder: &Responder) -> (Split, Split) {
    let mut message = secret([0; noise::OVERHEAD2 + 5]);
    let at_bob = responder.write2::<Tom1>(&secret([4; 32]), &mut message);
    let at_alice = initiator.read2::<Tom1>(&alice.keys, &mut public(message));
    (at_alice.expect("a session"), at_bob.expect("a RESP"))
}

/// Sends a DATA of the second epoch, and a forgery of it.
fn send(at_alice: &Split, at_bob: &Split, n: u32) {
    let mut content = secret([0; CONTENT_LEN]);
    let key = at_alice.k_i2r.next::<Tom1>();
    let tag = public(Tom1::aead_seal(
        key.as_bytes(),
        n.into(),
        HEADER,
        &mut content,
    ));

    let key = at_bob.k_i2r.next::<Tom1>();
    let open = |tag| Tom1::aead_open(key.as_bytes(), n.into(), HEADER, &mut public(content), tag);
    assert!(public(open(&[0; crypto::TAG_LEN])).is_err());
    assert!(public(open(&tag)).is_ok());
}

fn prove(at_sender: &[u8; 16], at_recipient: &[u8; 16]) {
    let (expiry, recipient) = (1_800_000_000, Handle([5; 8]));
    let commitment = public(crypto::commit::<Tom1>(expiry, &recipient, at_sender));
    let is_valid = crypto::verify_proof::<Tom1>(&commitment, expiry, &recipient, at_recipient);
    assert!(public(is_valid));
}

/// The faults use the last secret, so they also show that the marks have reached it.
#[inline(never)]
fn plant(fault: &str, last_secret: &[u8; 16]) {
    match fault {
        "branch" if last_secret[0] < 128 => println!("the secret begins with a zero bit"),
        "index" => _ = black_box(black_box(&[0_u8; 256])[usize::from(last_secret[0])]),
        _ => {}
    }
}

fn main() {
    let (alice, bob) = (End::new(1), End::new(2));
    let (initiator, responder) = seal(&alice, &bob);
    prove(
        &crypto::ack_secret_seal::<Tom1>(initiator.ck()),
        &crypto::ack_secret_seal::<Tom1>(responder.ck()),
    );

    black_box(crypto::binding_sids::<Tom1>(initiator.ck(), 0));

    let (at_alice, at_bob) = answer(&alice, &initiator, &responder);
    let n = 65;
    send(&at_alice, &at_bob, n);
    let sealed = [6; CONTENT_LEN];
    let secret_of =
        |end: &Split| crypto::ack_secret_bound::<Tom1>(end.ack_root.as_bytes(), 0, n, &sealed);
    prove(&secret_of(&at_alice), &secret_of(&at_bob));

    if let Some(fault) = std::env::args().nth(1) {
        plant(&fault, &secret_of(&at_bob));
    }
}
