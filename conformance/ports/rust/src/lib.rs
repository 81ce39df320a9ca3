//! The reference implementation as a port for the conformance suite. Spec: conformance.
//!
//! | module | subject |
//! |---|---|
//! | `ask` | the fields of a request |
//! | `fields` | wire structures as JSON |
//! | `encode` | JSON as wire structures |
//! | `inspect` | requests that need no node |
//! | `node` | a node, step by step |
//! | `parts` | the verdict on a partly used datagram |
//! | `radio` | a mesh, for the add-on of that name |
//! | `traversal` | the add-on for NAT traversal |
//! | `v2` | the nodes of version 0.2 |
//! | `whole` | an engine, step by step |

mod ask;
mod encode;
mod fields;
mod inspect;
mod node;
mod parts;
mod radio;
mod traversal;
mod v2;
#[cfg(feature = "engine")]
mod whole;

use serde_json::{Value, json};

use ask::Ask;
use node::Seat;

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

/// Answers the requests of the suite.
#[derive(Debug, Default)]
pub struct Port {
    seat: Option<Seat>,
    #[cfg(feature = "engine")]
    whole: Option<Box<whole::Whole>>,
    station: Option<radio::Station>,
}

impl Port {
    /// The answer to one line.
    #[must_use]
    pub fn answer(&mut self, line: &str) -> Value {
        let mut asked: Value = match serde_json::from_str(line) {
            Ok(asked) => asked,
            Err(error) => return json!({ "id": null, "error": error.to_string() }),
        };
        v2::spell_out(&mut asked);
        let mut answer = match self.reply(&Ask::new(&asked)) {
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

    fn seat(&mut self) -> Result<&mut Seat, Not> {
        let seat = self.seat.as_mut();
        seat.ok_or_else(|| Not::Unclear("there was no reset".to_owned()))
    }

    /// `None` unless the request is for a whole node.
    #[cfg(feature = "engine")]
    fn reply_as_whole(&mut self, ask: Ask<'_>) -> Result<Option<Value>, Not> {
        Ok(match (ask.text("do")?, &mut self.whole) {
            ("reset", place) if whole::Whole::is_asked_for(ask)? => {
                self.seat = None;
                Some(place.insert(Box::new(whole::Whole::reset(ask)?)).public())
            }
            ("reset", place) => {
                *place = None;
                None
            }
            ("step", Some(whole)) => Some(whole.step(ask)?),
            ("snapshot", Some(whole)) => Some(whole.snapshot()),
            ("restore", Some(whole)) => Some(whole.restore(ask)?),
            _ => None,
        })
    }

    fn reply(&mut self, ask: &Ask<'_>) -> Answer {
        #[cfg(feature = "engine")]
        if let Some(answer) = self.reply_as_whole(*ask)? {
            return Ok(answer);
        }
        match ask.text("do")? {
            "hello" => Ok(json!({
                "name": "tom-core",
                "version": env!("CARGO_PKG_VERSION"),
                "language": "Rust",
                "spec": "0.3",
                "profiles": profiles(),
            })),
            "inspect" if ask.text("what")? == "node" => Ok(json!({ "is": self.seat()?.tables() })),
            "inspect" => Ok(json!({ "is": inspect::inspect(ask)? })),
            "reset" => {
                let seat = Seat::reset(*ask)?;
                Ok(self.seat.insert(seat).public())
            }
            "step" => self.seat()?.step(*ask),
            "snapshot" => Ok(self.seat()?.snapshot()),
            "restore" => self.seat()?.restore(*ask),
            "air" => {
                if ask.maybe("mesh").is_some() {
                    self.station = Some(radio::Station::new(ask.object("mesh")?)?);
                }
                let missing = || Not::Unclear("there is no mesh".to_owned());
                self.station.as_mut().ok_or_else(missing)?.air(*ask)
            }
            other => Err(Not::Unclear(format!("there is no `{other}`"))),
        }
    }
}

/// The profiles and add-ons that it claims.
fn profiles() -> Vec<&'static str> {
    let of_core = "codec leaf relay full stream open custody traversal ring roles radio encounters hardening hybrid letters sleep sleeper merit sensor";
    let of_engine = cfg!(feature = "engine").then_some([
        "ports",
        "groups",
        "hybrid-node",
        "flow-node",
        "ports-node",
        "client",
        "member",
    ]);
    of_core
        .split(' ')
        .chain(of_engine.into_iter().flatten())
        .collect()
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
