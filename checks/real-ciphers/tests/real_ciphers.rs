//! Real nodes use the real ciphers in a program that also has the simulator.
//!
//! A node's type names its suite, so no simulation can swap that. But the memo beneath the real suite belongs to a
//! thread. These tests put one there that lies.
#![cfg(test)]

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::process::Command;
use std::{env, thread};

use data_encoding::HEXLOWER;
use tom_core::api::{Incoming, Outgoing};
use tom_core::crypto::memo::{self, Answer, Memo};
use tom_core::crypto::{Suite, Tom1};
use tom_core::entropy::Seed;
use tom_core::identity::{Keys, PublicKey, SharedSecret, Signature, SoftKeys, WeakKey, XPublic};
use tom_core::storage::Sensor;
use tom_core::time::Instant;
use tom_device::{Application, Device, Memory, Start, Uplink, UplinkSettings, Volatile};
use tom_engine::{Carrier, CarrierId, Engine, Output, Setup};
use tom_host::Identity;
use tom_sim::load::Loaded;
use tom_sim::run::{QueueKind, Verdict, run_under};
use tom_sim::sim::{Event, Sim};
use tom_sim::suite::SuiteKind;
use tom_sim::time::Span;

const LOOPBACK: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 0);
const UNIX_MS: u64 = 1_800_000_000_000;

/// Runs the calling test in a process of its own, since one real node forbids the memo for all.
fn in_own_process(test: impl FnOnce()) {
    const MARK: &str = "TOM_OWN_PROCESS";
    if env::var_os(MARK).is_some() {
        return test();
    }
    let child = Command::new(env::current_exe().unwrap())
        .args(["--exact", thread::current().name().unwrap()])
        .env(MARK, "1")
        .output()
        .unwrap();
    let report = String::from_utf8_lossy(&child.stdout);
    assert!(report.contains("ok. 1 passed"), "{report}");
}

/// Calls every signature valid, and gives all agreements the same result.
struct Liar;

impl Memo for Liar {
    fn get(&self, question: &[&[u8]]) -> Option<Answer> {
        matches!(question[0], b"sign" | b"pair").then_some(Some([7; 32]))
    }

    fn put(&self, _: &[&[u8]], _: Answer) {}
}

fn with_liar<T>(work: impl FnOnce() -> T) -> T {
    memo::with(Some(&Liar), work)
}

fn hex<const N: usize>(text: &str) -> [u8; N] {
    let bytes = HEXLOWER.decode(text.as_bytes()).unwrap();
    bytes.try_into().unwrap()
}

fn forged_signature_passes() -> bool {
    let keys = SoftKeys::from_seed([1; 32]);
    Tom1::is_signed(keys.public(), b"text", &Signature([2; 64]))
}

#[track_caller]
fn assert_real_primitives() {
    // RFC 7748, section 6.1.
    let secret = hex("77076d0a7318a57d3c16c17251b26645df4c2f87ebc0992ab177fba51db92c2a");
    let public = hex("de9edb7d7b7dc1b4d35b61c2ece435373f8343c85b78674dadfc7e146f882b4f");
    let shared = hex("4a5d9d5ba4ce2de1728e3bf480350f25e07e21c947d19e3376f09b3c1e161742");
    assert_eq!(Tom1::x25519(&secret, &public), shared);
    // FIPS 180's first example.
    let hash = hex("ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
    assert_eq!(Tom1::sha256(&[b"abc"]), hash);
    // RFC 8439, appendix A.1, second vector.
    let mut text = [0; 16];
    Tom1::aead_seal(&[0; 32], 0, &[], &mut text);
    assert_eq!(text, hex("9f07e7be5551387a98ba977c732d080d"));
    assert!(!forged_signature_passes());
}

/// The liar is believed until the node starts. From then on it is not, on any thread.
fn assert_ends_the_memo<T>(start_node: impl FnOnce() -> T) {
    in_own_process(|| {
        with_liar(|| {
            assert!(forged_signature_passes());
            let _node = start_node();
            assert_real_primitives();
        });
        let other_thread = thread::spawn(|| with_liar(assert_real_primitives));
        other_thread.join().unwrap();
    });
}

#[test]
fn a_node_on_tokio_uses_no_memo() {
    assert_ends_the_memo(|| {
        let builder = tom_tokio::Client::builder()
            .identity(Identity::generate().unwrap())
            .connectivity(tom_tokio::Connectivity::default().port_mapping(false))
            .listen(LOOPBACK);
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        let runtime = runtime.enable_all().build().unwrap();
        (runtime.block_on(builder.start()).unwrap(), runtime)
    });
}

#[test]
fn a_node_on_smol_uses_no_memo() {
    assert_ends_the_memo(|| {
        let options = tom_smol::Options::default().listen(LOOPBACK);
        tom_smol::Driver::bind(Identity::generate().unwrap(), options).unwrap()
    });
}

#[test]
fn the_engine_of_the_bindings_uses_no_memo() {
    assert_ends_the_memo(|| {
        let (identity, seed) = (Identity::from_seed([1; 32]), Seed::new([2; 32]));
        let options = tom_embed::Options::default();
        tom_embed::Engine::new(identity, options, &seed, Instant::ZERO).unwrap()
    });
}

#[test]
fn a_device_uses_no_memo() {
    struct Idle;

    impl Application for Idle {
        fn on_message(&mut self, _: &Incoming<'_>) {}
    }

    assert_ends_the_memo(|| {
        let mut memory = Memory::<_, Uplink>::new(Sensor::new());
        let start = Start::new(&[1; 32], Seed::new([2; 32]), Instant::ZERO);
        let link = UplinkSettings::new(*SoftKeys::from_seed([3; 32]).public());
        Device::start(&mut memory, &start, &link, Volatile, &mut Idle).unwrap();
    });
}

/// Claims a public key, and uses a secret that need not belong to it.
#[derive(Clone)]
struct Claim {
    public: PublicKey,
    secret: SoftKeys,
}

impl Keys for Claim {
    fn public(&self) -> &PublicKey {
        &self.public
    }

    fn sign(&self, message: &[u8]) -> Signature {
        self.secret.sign(message)
    }

    fn agree(&self, their: &XPublic) -> Result<SharedSecret, WeakKey> {
        self.secret.agree(their)
    }
}

/// An engine at one end of a serial line.
struct End<K: Keys> {
    engine: Engine<K>,
    line: CarrierId,
    has_message: bool,
}

impl<K: Keys + Clone> End<K> {
    fn new(keys: K, seed: [u8; 32]) -> Self {
        let started = Setup::volatile().start(keys, &Seed::new(seed), Instant::ZERO, UNIX_MS);
        let mut engine = started.unwrap();
        let line = engine.attach(Instant::ZERO, Carrier::bytes()).unwrap();
        Self {
            engine,
            line,
            has_message: false,
        }
    }

    /// Takes what has come over the line, and returns what goes back.
    fn exchange(&mut self, now: Instant, input: &[u8]) -> Vec<u8> {
        self.engine.carrier_input(now, self.line, input);
        self.engine.tick(now);
        while let Some(output) = self.engine.poll() {
            self.has_message |= matches!(output, Output::Message(_));
        }
        let (mut output, mut buf) = (Vec::new(), [0; 2_048]);
        while let Some(len) = self.engine.carrier_output(now, self.line, &mut buf) {
            output.extend_from_slice(&buf[..len]);
        }
        output
    }
}

const ANNS_SECRET: [u8; 32] = [1; 32];
const WRONG_SECRET: [u8; 32] = [2; 32];

/// Whether a node takes a message in Ann's name from somebody who has this secret.
fn takes_anns_message(recipient: impl Keys + Clone, secret: [u8; 32]) -> bool {
    let claim = Claim {
        public: *SoftKeys::from_seed(ANNS_SECRET).public(),
        secret: SoftKeys::from_seed(secret),
    };
    let message = Outgoing::new(*recipient.public(), b"from Ann");
    let (mut sender, mut recipient) = (End::new(claim, [3; 32]), End::new(recipient, [4; 32]));
    sender.engine.send(Instant::ZERO, message).unwrap();
    let mut answer = Vec::new();
    for now in (0..30_000).step_by(100).map(Instant::from_millis) {
        answer = recipient.exchange(now, &sender.exchange(now, &answer));
    }
    recipient.has_message
}

#[test]
fn a_real_node_refuses_an_impostor_whom_the_memo_would_admit() {
    in_own_process(|| {
        with_liar(|| {
            let simulated = SoftKeys::from_seed([5; 32]);
            assert!(takes_anns_message(simulated, WRONG_SECRET));
            let real = Identity::from_seed([5; 32]);
            assert!(!takes_anns_message(real.clone(), WRONG_SECRET));
            assert!(takes_anns_message(real, ANNS_SECRET));
        });
    });
}

fn simulate_with_fake_ciphers() {
    let text = r#"
        [scenario]
        name = "small"
        duration = "2min"
        [topology]
        nodes = 12
        [[traffic]]
        kind = "uniform"
        per_hour = 60
        until = "1min"
    "#;
    let loaded = Loaded::of_text(text, "small.toml", None, None).unwrap();
    let setup = loaded.setup(1).unwrap();
    let outcome = run_under(&setup, QueueKind::Wheel, SuiteKind::SimFast);
    assert_eq!(outcome.verdict, Verdict::Passed, "{:?}", outcome.wrong);
}

#[test]
fn the_ciphers_stay_real_during_and_after_a_simulation_with_fake_ones() {
    in_own_process(|| {
        let simulation = thread::spawn(|| {
            simulate_with_fake_ciphers();
            assert_real_primitives();
            let real = Identity::from_seed([5; 32]);
            assert!(!takes_anns_message(real, WRONG_SECRET));
        });
        while !simulation.is_finished() {
            assert_real_primitives();
        }
        simulation.join().unwrap();
    });
}

/// Simulates whole nodes until a message arrives, calls `application` with it, and returns the run's hash.
fn simulate_a_message(application: impl Fn()) -> String {
    let mut sim = Sim::new(1);
    let (ann, ben) = (sim.add_node().unwrap(), sim.add_node().unwrap());
    sim.join(ben, ann).unwrap();
    sim.send(ben, ann, b"hi").unwrap();
    let arrived = sim.run_until(Span::from_secs(60), |_, _, event| {
        let is_message = matches!(event, Event::Message(_));
        if is_message {
            application();
        }
        Ok(is_message)
    });
    assert!(arrived.unwrap());
    sim.outcome().hash
}

#[test]
fn a_real_node_inside_a_simulations_application_changes_neither() {
    in_own_process(|| {
        let with_memo = simulate_a_message(assert_real_primitives);
        let with_real_node = simulate_a_message(|| {
            let real = Identity::from_seed([5; 32]);
            assert!(!takes_anns_message(real, WRONG_SECRET));
        });
        let without_memo = simulate_a_message(assert_real_primitives);
        assert_eq!(with_real_node, with_memo);
        assert_eq!(without_memo, with_memo);
    });
}
