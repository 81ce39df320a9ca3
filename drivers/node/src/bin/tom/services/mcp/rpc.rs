//! What both ends of the bridge know of JSON-RPC: its lines, ids and errors.

use std::io;
use std::time::Duration;

use serde_json::Value;
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, BufReader};

use super::json::Container;

/// The longest line of a caller that is looked into.
pub(super) const MAX_REQUEST: usize = 4 << 20;
/// The same for a line of the server, which may hold pictures.
pub(super) const MAX_ANSWER: usize = 16 << 20;
/// How long a refusal waits for a request.
const REFUSAL_PATIENCE: Duration = Duration::from_secs(3);

pub(super) const PARSE_ERROR: i32 = -32700;
pub(super) const INVALID_REQUEST: i32 = -32600;
pub(super) const NO_METHOD: i32 = -32601;
pub(super) const INVALID_PARAMS: i32 = -32602;
pub(super) const INTERNAL_ERROR: i32 = -32603;
/// JSON-RPC and MCP reserve the codes from -32768 to -32000.
pub(super) const NOT_CONNECTED: i32 = -31000;

/// Reads lines as bytes, each with its line break. One that is too long comes in pieces.
pub(super) struct Lines<R> {
    input: BufReader<R>,
    unfinished: Vec<u8>,
    limit: usize,
}

impl<R: AsyncRead + Unpin> Lines<R> {
    pub(super) fn new(input: R, limit: usize) -> Self {
        Self {
            input: BufReader::new(input),
            unfinished: Vec::new(),
            limit,
        }
    }

    /// Safe to cancel.
    pub(super) async fn next(&mut self) -> io::Result<Option<Vec<u8>>> {
        let room = self.limit - self.unfinished.len();
        let mut input = (&mut self.input).take(room as u64);
        input.read_until(b'\n', &mut self.unfinished).await?;
        let line = std::mem::take(&mut self.unfinished);
        Ok(Some(line).filter(|line| !line.is_empty()))
    }
}

/// Whether [`Lines`] has had to cut this from a longer line.
pub(super) fn is_cut(line: &[u8], limit: usize) -> bool {
    line.len() >= limit && !line.ends_with(b"\n")
}

/// A message's id as it was written, if it is a string or a number.
pub(super) fn id<'a>(message: &'a Container<'_>) -> Option<&'a str> {
    let id = str::from_utf8(message.get("id")?).ok()?;
    let is_id = id.starts_with(|c: char| c == '"' || c == '-' || c.is_ascii_digit());
    is_id.then_some(id)
}

/// The id of a message that expects an answer.
pub(super) fn request_id<'a>(message: &'a Container<'_>) -> Option<&'a str> {
    message.get("method").and(id(message))
}

/// The id of a message that is an answer.
pub(super) fn answer_id<'a>(message: &'a Container<'_>) -> Option<&'a str> {
    id(message).filter(|_| message.get("method").is_none())
}

/// The line of an error. MCP has an unknown id left out.
pub(super) fn error(id: Option<&str>, code: i32, why: &str) -> Vec<u8> {
    let id = id.map(|id| format!(r#""id":{id},"#)).unwrap_or_default();
    let why = Value::from(why);
    let mut line = format!(r#"{{"jsonrpc":"2.0",{id}"error":{{"code":{code},"message":{why}}}}}"#);
    line.push('\n');
    line.into_bytes()
}

/// Answers a client's opening with an error. Its user would otherwise see only a closed connection.
pub(super) async fn refuse_opening(
    requests: &mut Lines<impl AsyncRead + Unpin>,
    why: &str,
    mut answer: impl AsyncFnMut(Vec<u8>) -> anyhow::Result<()>,
) {
    let answering = async {
        while let Some(line) = requests.next().await? {
            let request = Container::readable_part(&line);
            let Some(id) = request_id(&request) else {
                continue;
            };
            answer(error(Some(id), NOT_CONNECTED, why)).await?;
            // After this one, a client tries `initialize`.
            if request.text("method").as_deref() != Some("server/discover") {
                break;
            }
        }
        anyhow::Ok(())
    };
    let _or_nobody_asks = tokio::time::timeout(REFUSAL_PATIENCE, answering).await;
}
