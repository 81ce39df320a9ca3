//! Uses what the library `tom` of 0.6 added. It exits with 0 only if all holds.

use std::time::Duration;

use tom::{Carrier, Client, Identity};

type Outcome<T = ()> = Result<T, Box<dyn std::error::Error>>;

/// `tom` re-exports the types of `tom-tokio`.
async fn start() -> Outcome<tom_tokio::Client> {
    let builder = Client::builder()
        .identity(Identity::generate()?)
        .listen(([127, 0, 0, 1], 0).into())
        .lan_when_alone(false)
        .meet(true)
        .dht_router("127.0.0.1:9")
        .patience(Duration::from_secs(120));
    Ok(builder.start().await?)
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Outcome {
    let ann = start().await?;
    let ben = start().await?;
    let (hers, his) = tokio::io::duplex(256);
    let _hers = ann.attach(Carrier::bytes(), hers).await?;
    let _his = ben.attach(Carrier::bytes(), his).await?;
    let mut messages = ben.messages();
    let (proof, heard) = tokio::join!(ann.deliver(ben.address(), b"over a line"), messages.next());
    proof?;
    assert!(heard.is_some_and(|it| it.text() == "over a line"));
    Ok(())
}
