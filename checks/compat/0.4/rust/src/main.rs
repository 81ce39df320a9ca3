//! Uses what is new in 0.4: `uses-0-4 CASE FOLDER`. It exits with 0 only if the case holds.

mod client;
mod engine;

use std::path::Path;

type Outcome = Result<(), Box<dyn std::error::Error>>;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Outcome {
    let args: Vec<_> = std::env::args().collect();
    let folder = Path::new(&args[2]);
    match args[1].as_str() {
        "engine" => engine::run(),
        "client" => client::hybrid().await,
        "decisions" => client::decisions(folder).await,
        "proxy" => client::proxy(folder).await,
        other => panic!("no case {other}"),
    }
}
