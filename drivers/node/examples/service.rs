//! A service and its client: `cargo run --example service`.

use tom::api::{Hex, Outcome, request};
use tom::{Builder, Client, Identity};

const SHOUT: &str = "org.example.shout";

/// A new node that only this machine can reach.
fn node() -> Result<Builder, tom::IdentityError> {
    let here = ([127, 0, 0, 1], 0).into();
    let identity = Identity::generate()?;
    Ok(Client::builder().identity(identity).listen(here))
}

#[tokio::main(flavor = "current_thread")]
pub(crate) async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let bob = node()?.start().await?;
    let at_bob = format!("{}@{}", bob.address(), bob.local_addr()).parse()?;
    let alice = node()?.peer(at_bob).start().await?;

    let shout = request::Serve::new(SHOUT.into()).allow(vec![alice.address().into()]);
    let mut service = bob.serve(shout).await?;
    tokio::spawn(async move {
        while let Ok(call) = service.accept().await {
            let loud = call.request.as_deref().map(<[u8]>::to_ascii_uppercase);
            // A caller that has given up must not end the service.
            let _ = call.reply(loud.unwrap_or_default()).await;
        }
    });

    let call = request::Call::new(SHOUT.into(), Hex(b"hello".into()));
    let call = call.to(vec![bob.address().into()]);
    let called = alice.call_service(call).await?;
    match called.outcome {
        Outcome::Replied => println!("{}", String::from_utf8_lossy(&called.hex.0)),
        Outcome::Refused => return Err("the call has not run".into()),
        Outcome::Unknown => return Err("the call may have run".into()),
    }
    Ok(())
}
