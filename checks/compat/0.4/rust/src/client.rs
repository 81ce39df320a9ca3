//! The library `tom`: typed replies, hybrid encryption, a store of decisions alone, and a proxy.

use std::io::Read;
use std::net::TcpListener;
use std::path::Path;
use std::time::Duration;

use tom::api::request;
use tom::{Builder, Client, Identity, Outgoing, Protection, Proxy};

use crate::Outcome;

const PATIENCE: Duration = Duration::from_secs(120);
const ABSENT: &str = "tom1qzqnjacw4p73wh6k5d2xds6v0mxvhrv2jx6wudazthmq7ku0exeegt4u2s4";

fn builder(identity: Identity) -> Builder {
    Client::builder()
        .identity(identity)
        .listen(([127, 0, 0, 1], 0).into())
        .lan_when_alone(false)
}

pub async fn hybrid() -> Outcome {
    let ann = builder(Identity::generate()?).start().await?;
    let ben = builder(Identity::generate()?)
        .hybrid_only(true)
        .start()
        .await?;
    let places = vec![ben.local_addr().to_string()];
    let made = ben.request(request::Invite::new().at(places)).await?;
    ann.request(request::Join::new(made.invite)).await?;

    let mut messages = ben.messages();
    let outgoing = Outgoing::new(ben.address(), "hello").require_hybrid(true);
    let mut sending = ann.submit(outgoing).await?;
    let message = messages.next().await.ok_or("no message")?;
    assert_eq!(message.protection, Protection::Hybrid);
    assert!(sending.wait(PATIENCE).await.is_delivered());
    assert_eq!(sending.protection(), Some(Protection::Hybrid));

    let peer = ben.address().into();
    let contacts = ann.request(request::Contacts::new()).await?;
    assert_eq!(contacts[0].address, peer);
    let encryption = ann.request(request::Encryption::new(peer)).await?;
    assert!(!encryption.peer_is_classical);
    let number = ann.request(request::SafetyNumber::new(peer)).await?;
    assert_eq!(number.digits.len(), 60);
    ann.request(request::Unpin::new(peer)).await?;
    ann.request(request::ConfirmGrants::new()).await?;
    Ok(())
}

pub async fn decisions(folder: &Path) -> Outcome {
    let identity = Identity::generate()?;
    let store = folder.join("store");
    let start = || {
        builder(identity.clone())
            .store_only_decisions(&store)
            .start()
    };
    let blocked = ABSENT.parse()?;

    let before = start().await?;
    before.request(request::Block::new(blocked)).await?;
    before.shutdown().await;
    let after = start().await?;
    assert_eq!(after.request(request::Blocked::new()).await?, [blocked]);
    Ok(())
}

pub async fn proxy(folder: &Path) -> Outcome {
    let server = TcpListener::bind("127.0.0.1:0")?;
    let proxy: Proxy = format!("socks5h://{}", server.local_addr()?).parse()?;
    std::fs::write(folder.join("config.toml"), format!("proxy = \"{proxy}\"\n"))?;
    let saved = Proxy::saved_in(folder)?;
    assert_eq!(saved, Some(proxy));

    let node = Client::builder()
        .identity(Identity::generate()?)
        .proxy(saved)
        .start()
        .await?;
    let invite = format!("tom://{ABSENT}@relay.example:4433");
    node.request(request::Join::new(invite)).await?;
    let socks_version = tokio::task::spawn_blocking(move || first_byte(&server));
    assert_eq!(socks_version.await??, 5);
    Ok(())
}

fn first_byte(server: &TcpListener) -> std::io::Result<u8> {
    let (mut stream, _) = server.accept()?;
    let mut byte = [0];
    stream.read_exact(&mut byte)?;
    Ok(byte[0])
}

#[expect(dead_code, reason = "it only has to compile")]
async fn invite_of(node: &tom_smol::Client) -> Result<String, tom_smol::Error> {
    Ok(node.request(request::Invite::new()).await?.invite)
}
