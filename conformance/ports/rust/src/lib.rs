//! The reference implementation as a port for the conformance suite. Spec: conformance.
//!
//! | module | subject |
//! |---|---|
//! | `ask` | the fields of a request |
//! | `fields` | wire structures as JSON |
//! | `encode` | JSON as wire structures |
//! | `inspect` | requests that need no node |
//! | `node` | a sensor, a client or a bare core, step by step |
//! | `radio` | a mesh, for the add-on of that name |
//! | `traversal` | the add-on for NAT traversal |
//! | `whole` | a member, which is an engine, step by step |

mod ask;
mod encode;
mod fields;
mod inspect;
mod node;
mod radio;
mod traversal;
mod whole;

use serde_json::{Value, json};
use tom_core::config::Profile;

use ask::Ask;
use node::{Seat, setup};
use whole::Whole;

/// Why a request got no ordinary answer.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Not {
    /// The bytes are dropped for this reason.
    Drop(tom_core::error::DropReason),
    /// The book says "refused", without a number.
    Refused,
    /// This port cannot do it.
    Unsupported(&'static str),
    /// The request is malformed.
    Unclear(String),
}

impl From<tom_core::error::DropReason> for Not {
    fn from(drop: tom_core::error::DropReason) -> Self {
        Self::Drop(drop)
    }
}

/// A reply without its id.
type Answer = Result<Value, Not>;

/// The profiles and add-ons that it claims.
const PROFILES: [&str; 10] = [
    "sensor",
    "client",
    "member",
    "stream",
    "traversal",
    "radio",
    "sleep",
    "sleeper",
    "encounters-codec",
    "groups-codec",
];

/// What the last `reset` has started.
#[derive(Debug)]
enum Running {
    Core(Box<Seat>),
    Whole(Box<Whole>),
}

/// Answers the requests of the suite.
#[derive(Debug, Default)]
pub struct Port {
    bare: Option<Profile>,
    node: Option<Running>,
    station: Option<radio::Station>,
}

impl Port {
    /// A port whose `reset` starts a core outside the open network, and reads only `durable` of its `config`.
    /// Such nodes are the peers in soak tests.
    #[must_use]
    pub fn bare_core(profile: Profile) -> Self {
        Self {
            bare: Some(profile),
            ..Self::default()
        }
    }

    /// The answer to one line.
    #[must_use]
    pub fn answer(&mut self, line: &str) -> Value {
        match serde_json::from_str(line) {
            Ok(asked) => self.reply(&asked),
            Err(error) => json!({ "id": null, "error": error.to_string() }),
        }
    }

    /// The reply to a request.
    #[must_use]
    pub fn reply(&mut self, asked: &Value) -> Value {
        let mut answer = match self.carry_out(Ask::new(asked)) {
            Ok(answer) => answer,
            Err(Not::Drop(drop)) => json!({ "drop": drop.code() }),
            Err(Not::Refused) => json!({ "refused": true }),
            Err(Not::Unsupported(why)) => json!({ "unsupported": why }),
            Err(Not::Unclear(error)) => json!({ "error": error }),
        };
        if let Some(answer) = answer.as_object_mut() {
            answer.insert("id".to_owned(), asked["id"].clone());
        }
        answer
    }

    fn reset(&mut self, ask: Ask<'_>) -> Answer {
        let settings = match (self.bare, ask.text("profile")?) {
            (Some(profile), _) => {
                setup::core(profile).durable(ask.object("config")?.is_set("durable")?)
            }
            (None, "sensor") => setup::core(Profile::Leaf),
            (None, "client") => setup::client(),
            (None, "member") => {
                let whole = Box::new(Whole::reset(ask)?);
                let reply = whole.public();
                self.node = Some(Running::Whole(whole));
                return Ok(reply);
            }
            (None, _) => return Err(ask::unclear("profile", "is none")),
        };
        let seat = Box::new(Seat::reset(ask, settings)?);
        let reply = seat.public();
        self.node = Some(Running::Core(seat));
        Ok(reply)
    }

    fn carry_out(&mut self, ask: Ask<'_>) -> Answer {
        match (ask.text("do")?, &mut self.node) {
            ("hello", _) => Ok(json!({
                "name": "tom-core",
                "version": env!("CARGO_PKG_VERSION"),
                "language": "Rust",
                "spec": "0.3",
                "profiles": PROFILES,
            })),
            ("inspect", _) => Ok(json!({ "is": inspect::inspect(&ask)? })),
            ("reset", _) => self.reset(ask),
            ("step", Some(Running::Core(seat))) => seat.step(ask),
            ("step", Some(Running::Whole(whole))) => whole.step(ask),
            ("snapshot", Some(Running::Core(seat))) => Ok(seat.snapshot()),
            ("snapshot", Some(Running::Whole(whole))) => Ok(whole.snapshot()),
            ("restore", Some(Running::Core(seat))) => seat.restore(ask),
            ("restore", Some(Running::Whole(whole))) => whole.restore(ask),
            ("step" | "snapshot" | "restore", None) => {
                Err(Not::Unclear("there was no reset".to_owned()))
            }
            ("air", _) => {
                if ask.maybe("mesh").is_some() {
                    self.station = Some(radio::Station::new(ask.object("mesh")?)?);
                }
                let missing = || Not::Unclear("there is no mesh".to_owned());
                self.station.as_mut().ok_or_else(missing)?.air(ask)
            }
            (other, _) => Err(Not::Unclear(format!("there is no `{other}`"))),
        }
    }
}

/// The name of the field that contains byte `at` of an envelope or datagram. `None` if the bytes
/// are neither, or are too short.
#[must_use]
pub fn field_at(bytes: &[u8], at: usize) -> Option<&'static str> {
    use tom_core::wire::{Envelope, Frames, Visit, describe_datagram, describe_envelope};
    let describe: fn(&[u8], &mut Visit<'_>) = if Envelope::parse(bytes).is_ok() {
        describe_envelope
    } else if Frames::new(bytes).all(|frame| frame.is_ok()) {
        describe_datagram
    } else {
        return None;
    };
    let mut field = None;
    describe(bytes, &mut |name, range, _| {
        // Later fields are nested in earlier ones.
        if range.contains(&at) {
            field = Some(name);
        }
    });
    field
}
