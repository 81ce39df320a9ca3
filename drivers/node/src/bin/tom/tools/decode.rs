//! `tom decode`: any bytes of the wire, field by field, up to the first bad one.

use std::ops::Range;

use clap::{Args, ValueEnum};
use serde_json::{Value as Json, json};
use tom_core::wire::{
    Value, describe_check, describe_content, describe_datagram, describe_envelope,
};

use crate::shared::output::say;
use crate::shared::system::input;
use crate::shared::{COULD_NOT, Common, DONE, WrongInput};

#[derive(Debug, Args)]
pub(crate) struct DecodeArgs {
    /// The bytes in hexadecimal; `-` reads them from stdin
    hex: String,
    /// What they are
    #[arg(long = "as", value_enum, default_value_t = Form::Guess)]
    form: Form,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Form {
    /// Frames, an envelope or a connectivity check, by the first bytes
    Guess,
    /// A link datagram: a sequence of frames
    Frames,
    /// An envelope
    Envelope,
    /// The plaintext of a SEAL or DATA envelope
    Content,
}

/// One line of the answer.
#[derive(Debug)]
struct Field {
    depth: usize,
    name: &'static str,
    range: Range<usize>,
    text: String,
    json: Json,
    bad: bool,
}

pub(crate) fn run(common: &Common, args: &DecodeArgs) -> anyhow::Result<u8> {
    let hex = if args.hex == "-" {
        let text = input::text(std::io::stdin().lock());
        text.map_err(|why| WrongInput(format!("cannot read stdin: {why}")))?
    } else {
        args.hex.clone()
    };
    let bytes = say::unhex(&hex).map_err(WrongInput)?;
    if bytes.is_empty() {
        return Err(
            WrongInput("there are no bytes to decode; give them in hexadecimal".into()).into(),
        );
    }
    let fields = walk(args.form, &bytes);
    let bad = fields.iter().any(|field| field.bad);
    if common.json {
        let fields: Vec<Json> = fields.iter().map(to_json).collect();
        say::line(json!({ "bytes": bytes.len(), "ok": !bad, "fields": fields }));
    } else {
        for field in &fields {
            say::line(to_line(field));
        }
    }
    Ok(if bad { COULD_NOT } else { DONE })
}

fn walk(form: Form, bytes: &[u8]) -> Vec<Field> {
    let mut fields = Vec::new();
    let mut parts: Vec<Range<usize>> = Vec::new();
    let mut visit = |name: &'static str, range: Range<usize>, value: Value<'_>| {
        // A part contains the following fields that lie within its range.
        while parts
            .last()
            .is_some_and(|part| range.start < part.start || range.end > part.end || part.is_empty())
        {
            parts.pop();
        }
        let mut field = Field {
            depth: parts.len(),
            name,
            range: range.clone(),
            text: String::new(),
            json: Json::Null,
            bad: false,
        };
        match value {
            Value::Part => parts.push(range),
            Value::Int(number) => {
                field.text = match meaning(name, number) {
                    Some(word) => format!("{number} ({word})"),
                    None => number.to_string(),
                };
                field.json = json!(number);
            }
            Value::Bytes(bytes) => {
                field.text = say::hex(bytes);
                field.json = json!(field.text);
            }
            Value::Bad(drop) => {
                field.text = format!("drop {} {}", drop.code(), drop.name());
                field.json = json!({ "number": drop.code(), "reason": drop.name() });
                field.bad = true;
            }
        }
        fields.push(field);
    };
    match form {
        Form::Guess if describe_check(bytes, &mut visit) => {}
        // Frame types are small numbers; an envelope begins with its version in the high nibble.
        Form::Guess if matches!(bytes, [0..16, ..]) => describe_datagram(bytes, &mut visit),
        Form::Frames => describe_datagram(bytes, &mut visit),
        Form::Content => describe_content(bytes, &mut visit),
        Form::Envelope | Form::Guess => describe_envelope(bytes, &mut visit),
    }
    fields
}

/// What a number stands for.
fn meaning(name: &str, number: u64) -> Option<&'static str> {
    match (name, number) {
        ("kind", 1) => Some("SEAL"),
        ("kind", 2) => Some("RESP"),
        ("kind", 3) => Some("DATA"),
        ("kind", 4) => Some("ACK"),
        ("kind", 5) => Some("NACK"),
        ("code", 1) => Some("NO_KEY"),
        ("code", 2) => Some("TOO_BIG"),
        ("code", 3) => Some("FULL"),
        ("code", 4) => Some("NO_ROUTE"),
        _ => None,
    }
}

fn to_json(field: &Field) -> Json {
    let key = if field.bad { "drop" } else { "value" };
    json!({
        "name": field.name,
        "from": field.range.start,
        "to": field.range.end,
        "depth": field.depth,
        key: field.json,
    })
}

fn to_line(field: &Field) -> String {
    let label = "  ".repeat(field.depth) + field.name;
    let line = format!("{:>5}  {label:<24} {}", field.range.start, field.text);
    if !field.bad {
        line.trim_end().to_owned()
    } else if field.range.is_empty() {
        format!("{line}: bytes are missing here")
    } else {
        format!("{line}: first bad byte")
    }
}
