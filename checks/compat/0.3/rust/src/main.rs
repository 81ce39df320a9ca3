//! Uses what is new in 0.3: `uses-0-3 CASE`. It exits with 0 only if the case holds.

mod client;
mod engine;

fn main() {
    let args: Vec<_> = std::env::args().collect();
    match args[1].as_str() {
        "engine" => engine::run(),
        "client" => client::run(),
        other => panic!("no case {other}"),
    }
}
