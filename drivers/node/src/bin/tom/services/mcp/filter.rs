//! What passes the bridge for a caller that has only some tools. All that need not change keeps its bytes.

use std::cell::RefCell;
use std::collections::VecDeque;

use super::access::Tools;
use super::json::{self, Container};
use super::rpc::{self, INTERNAL_ERROR, INVALID_PARAMS, INVALID_REQUEST, NO_METHOD, PARSE_ERROR};

/// What the caller may send, besides calls of its tools and requests about its tasks.
const METHODS: [&str; 8] = [
    "initialize",
    "server/discover",
    "ping",
    "tools/list",
    "notifications/initialized",
    "notifications/cancelled",
    "notifications/progress",
    "notifications/roots/list_changed",
];
const TASK_METHODS: [&str; 4] = ["tasks/get", "tasks/result", "tasks/update", "tasks/cancel"];
/// The notifications that it gets. Logs and news of resources may be about the rest of the server.
const NOTIFICATIONS: [&str; 3] = [
    "notifications/cancelled",
    "notifications/progress",
    "notifications/tools/list_changed",
];

/// Some parsers take `Method` for `method`, so only the fields that were checked go on.
const MESSAGE_FIELDS: [&str; 6] = ["jsonrpc", "id", "method", "params", "result", "error"];
const CALL_FIELDS: [&str; 5] = [
    "name",
    "arguments",
    "_meta",
    "inputResponses",
    "requestState",
];
const TASK_FIELDS: [&str; 3] = ["taskId", "_meta", "inputResponses"];
const TASKS_EXTENSION: &str = "io.modelcontextprotocol/tasks";
/// The latest tasks that a caller can ask about.
const MAX_TASKS: usize = 1_024;

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    /// These bytes go on.
    Pass(Vec<u8>),
    /// The line is not for the other side, and nobody waits for it.
    Withhold,
    /// The line does not go on. The caller gets this error, if it waits for an answer.
    Refuse(Option<Vec<u8>>),
}

/// The guard of one connection.
#[derive(Debug)]
pub(super) struct Filter {
    tools: Tools,
    /// The ids of the tasks that the server has given this caller, oldest first.
    tasks: RefCell<VecDeque<String>>,
}

impl Filter {
    pub(super) fn new(tools: Tools) -> Self {
        Self {
            tools,
            tasks: RefCell::default(),
        }
    }

    /// Judges a line of the caller.
    pub(super) fn inward(&self, line: &[u8]) -> Verdict {
        if json::is_blank(line) {
            return Verdict::Withhold;
        }
        let is_text = str::from_utf8(line).is_ok();
        let Some(mut message) = Container::object(line).filter(|_| is_text) else {
            let readable = Container::readable_part(line);
            let id = rpc::request_id(&readable);
            let error = if is_text && json::is_valid(line) {
                rpc::error(id, INVALID_REQUEST, "send one message in a line")
            } else {
                rpc::error(id, PARSE_ERROR, "this is not JSON")
            };
            return Verdict::Refuse(Some(error));
        };
        message.keep(&MESSAGE_FIELDS);
        match self.check(&mut message) {
            Ok(()) => Verdict::Pass(as_one_line(message.to_bytes())),
            Err((code, why)) => {
                let id = rpc::id(&message);
                Verdict::Refuse(id.map(|id| rpc::error(Some(id), code, why)))
            }
        }
    }

    /// An error has its code and its text.
    fn check(&self, message: &mut Container<'_>) -> Result<(), (i32, &'static str)> {
        // It answers a request of the server.
        if message.get("method").is_none() {
            return Ok(());
        }
        let method = message.text("method").unwrap_or_default();
        if METHODS.contains(&&*method) {
            return Ok(());
        }
        let params = message.get("params").and_then(Container::object);
        let params = params.unwrap_or_default();
        let fields = if method == "tools/call" {
            if !params
                .text("name")
                .is_some_and(|name| self.tools.contains(&name))
            {
                return Err((INVALID_PARAMS, "you may not use this tool"));
            }
            CALL_FIELDS.as_slice()
        } else if TASK_METHODS.contains(&&*method) {
            let task = params.text("taskId");
            if !task.is_some_and(|task| self.tasks.borrow().contains(&task)) {
                return Err((INVALID_PARAMS, "this connection has started no such task"));
            }
            TASK_FIELDS.as_slice()
        } else {
            return Err((NO_METHOD, "you may use only tools here"));
        };
        message.edit_object("params", |params| params.keep(fields));
        Ok(())
    }

    /// Judges a line of the server.
    pub(super) fn outward(&self, line: &[u8]) -> Verdict {
        if json::is_blank(line) {
            return Verdict::Withhold;
        }
        if let Some(message) = Container::object(line) {
            return self.shown(message).map_or(Verdict::Withhold, Verdict::Pass);
        }
        if let Some(batch) = Container::array(line) {
            return self.shown_of_batch(batch);
        }
        let readable = Container::readable_part(line);
        let why = "the server's answer is not JSON";
        let id = rpc::answer_id(&readable);
        Verdict::Refuse(id.map(|id| rpc::error(Some(id), INTERNAL_ERROR, why)))
    }

    fn shown_of_batch(&self, mut batch: Container<'_>) -> Verdict {
        batch.items.retain_mut(|item| {
            let message = Container::object(&item.value);
            let Some(shown) = message.and_then(|message| self.shown(message)) else {
                return false;
            };
            item.value = shown.into();
            true
        });
        if batch.items.is_empty() {
            Verdict::Withhold
        } else {
            Verdict::Pass(batch.to_bytes())
        }
    }

    /// What the caller may see of a message.
    fn shown(&self, mut message: Container<'_>) -> Option<Vec<u8>> {
        let is_for_caller = match message.text("method") {
            _ if message.get("id").is_some() => true,
            Some(method) => NOTIFICATIONS.contains(&&*method),
            // The server could not read the request's id.
            None => message.get("jsonrpc").is_some() && message.get("error").is_some(),
        };
        if !is_for_caller {
            return None;
        }
        // Every result is filtered, since a caller could hide a request behind the id of another.
        message.edit_object("result", |result| {
            self.note_task(result);
            result.edit_array("tools", |tools| {
                tools.items.retain(|tool| self.is_allowed(&tool.value));
            });
            result.edit_object("capabilities", limit_capabilities);
        });
        Some(message.to_bytes())
    }

    fn is_allowed(&self, tool: &[u8]) -> bool {
        let tool = Container::readable_part(tool);
        let is_own = |name| json::text(name).is_some_and(|name| self.tools.contains(&name));
        tool.get("name").is_some() && tool.all("name").all(is_own)
    }

    fn note_task(&self, result: &Container<'_>) {
        let nested = || Container::object(result.get("task")?)?.text("taskId");
        let mut tasks = self.tasks.borrow_mut();
        if let Some(task) = result.text("taskId").or_else(nested)
            && !tasks.contains(&task)
        {
            if tasks.len() >= MAX_TASKS {
                tasks.pop_front();
            }
            tasks.push_back(task);
        }
    }
}

fn limit_capabilities(capabilities: &mut Container<'_>) {
    capabilities.keep(&["tools", "extensions"]);
    // Newer clients would subscribe to changes, which is not among their methods.
    capabilities.edit_object("tools", |tools| tools.keep(&[]));
    capabilities.edit_object("extensions", |all| all.keep(&[TASKS_EXTENSION]));
}

/// JSON takes a carriage return for white space, but many servers for the end of a line. What follows it would then be
/// a message that nobody has checked.
fn as_one_line(mut line: Vec<u8>) -> Vec<u8> {
    let len = line.trim_ascii_end().len();
    for byte in &mut line[..len] {
        if *byte == b'\r' {
            *byte = b' ';
        }
    }
    line
}

#[cfg(test)]
mod tests;
