//! The door Rust: `door PATIENCE_MS FOLDER LISTEN SECRET`.

use std::path::Path;
use std::time::Duration;

use serde_json::{Value, from_value, json};
use tokio::io::{AsyncBufReadExt, BufReader};
use tom::api::{Hex, Request};
use tom::{Client, Held, Identity, Service};

type Fallible<T> = Result<T, Box<dyn std::error::Error>>;

struct Door {
    node: Client,
    /// A service ends when it is dropped.
    services: Vec<Service>,
}

impl Door {
    async fn start() -> Fallible<Self> {
        let words: Vec<String> = std::env::args().collect();
        let [_, patience_ms, folder, listen, secret] = &words[..] else {
            return Err("usage: door PATIENCE_MS FOLDER LISTEN SECRET".into());
        };
        let mut builder = Client::builder()
            .data(folder)
            .store(Path::new(folder).join("store"))
            .lan(false)
            .patience(Duration::from_millis(patience_ms.parse()?));
        if !listen.is_empty() {
            builder = builder.listen(listen.parse()?);
        }
        if !secret.is_empty() {
            let Hex(secret) = from_value(json!(secret))?;
            builder = builder.identity(Identity::from_seed(secret[..].try_into()?));
        }
        Ok(Self {
            node: builder.start().await?,
            services: Vec::new(),
        })
    }

    async fn hold(&self) -> Result<Held, tom::Error> {
        let held = self.node.messages().next_held().await;
        held.ok_or(tom::Error::Stopped)
    }

    async fn obey(&mut self, order: Value) -> Fallible<Value> {
        let field = |name: &str| order[name].as_str().unwrap_or_default();
        match field("do") {
            "send" => {
                let delivery = self.node.deliver(field("to"), field("text")).await?;
                return Ok(json!({ "id": delivery.id.to_string() }));
            }
            "take" => return Ok(json!(self.hold().await?.take().text())),
            "take_id" => return Ok(json!(self.hold().await?.take().id.to_string())),
            "fail" => drop(self.hold().await?),
            "fail_in_loop" => drop(self.node.messages().next().await),
            "take_and_stop" => {
                let text = json!(self.hold().await?.take().text());
                self.node.clone().shutdown().await;
                return Ok(text);
            }
            "stop" => self.node.clone().shutdown().await,
            _ => return Ok(self.request(&order).await?),
        }
        Ok(Value::Null)
    }

    async fn request(&mut self, order: &Value) -> Result<Value, tom::Error> {
        let request = Request::parse(order.to_string().as_bytes())?;
        if let Request::Serve(serve) = request {
            self.services.push(self.node.serve(serve).await?);
            Ok(Value::Null)
        } else if let Request::Call(call) = request {
            Ok(json!(self.node.call_service(call).await?))
        } else {
            Ok(json!(self.node.call(request).await?))
        }
    }
}

/// An error that is not the library's ends the program.
fn say(answer: Fallible<Value>) -> Fallible<()> {
    let answer = match answer {
        Ok(answer) => answer,
        Err(error) => {
            let error = error.downcast::<tom::Error>()?;
            let code = error.code();
            json!({ "error": error.to_string(), "code": code, "retry": code.may_retry() })
        }
    };
    println!("{answer}");
    Ok(())
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Fallible<()> {
    let mut door = match Door::start().await {
        Ok(door) => door,
        Err(error) => return say(Err(error)),
    };
    say(Ok(Value::Null))?;
    let mut lines = BufReader::new(tokio::io::stdin()).lines();
    while let Some(line) = lines.next_line().await? {
        say(door.obey(serde_json::from_str(&line)?).await)?;
    }
    Ok(())
}
