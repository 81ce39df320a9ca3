//! ToM, The Open Messaging, for programs on computers: a node in two lines.
//!
//! ```no_run
//! # async fn example(invite: &str) -> Result<(), tom::Error> {
//! let node = tom::Client::start().await?;
//! node.deliver(invite, b"hi").await?;
//! # Ok(()) }
//! ```
//!
//! A [`Client`] is a running node. It needs no server, and it encrypts everything end to end.
//!
//! | to | use | see |
//! |---|---|---|
//! | find the network | [`Builder`], [`Invite`] | [Joining](#joining) |
//! | link over a serial line, Bluetooth or any other I/O | [`Client::attach`], [`Carrier`] | [Your own I/O](#your-own-io) |
//! | write to one person, even while they are offline | [`Client::deliver`], [`Client::messages`] | [Messages](#messages) |
//! | share a node between applications | [`Port`] | [Ports](#ports) |
//! | ask and answer | [`Client::serve`], [`Client::call_service`] | [Services](#services) |
//! | carry bytes in both directions | [`Client::connect`], [`Stream`] | [Streams](#streams) |
//! | let somebody in, or shut them out | [`Grant`](api::request::Grant), [`Block`](api::request::Block) | [Grants and blocks](#grants-and-blocks) |
//! | send a file or a folder | [`SendFile`](api::request::SendFile) | [Files](#files) |
//! | write to chosen members, with a proof from each | [`Post`](api::request::Post) | [Groups](#groups) |
//! | write to whoever listens now | [`Publish`](api::request::Publish) | [Topics and broadcasts](#topics-and-broadcasts) |
//! | publish 32 bytes that outlast your being offline | [`Client::set_anchor`] | [Anchors](#anchors) |
//! | watch the node | [`Client::report`], [`Client::api_events`] | [Status and events](#status-and-events) |
//!
//! Whatever has no method of its own is a [request](api::request). [`Client::request`] makes one, and returns the type
//! of reply that it names.
//!
//! # Joining
//!
//! A new node needs a first contact. Give it a [`Builder::seed`], give it an [`Invite`] with [`Builder::join`], or
//! let it search the local network with `Builder::lan`. It remembers the peers it meets. The outbox and the inbox are
//! lost when the process ends, unless the node has a [`Builder::store`].
//!
//! ```no_run
//! # async fn example(invite: tom::Invite) -> Result<(), tom::Error> {
//! let node = tom::Client::builder().data("bot").store("bot/store").join(invite).start().await?;
//! let own = node.request(tom::api::request::Invite::new()).await?;
//! println!("others can join with {}", own.invite);
//! # Ok(()) }
//! ```
//!
//! # Your own I/O
//!
//! Anything that is `AsyncRead` and `AsyncWrite` can carry a link, however slow or noisy. Both ends describe it as a
//! [`Carrier`], and need no other first contact.
//!
//! ```no_run
//! # async fn example(node: tom::Client, port: tokio::io::DuplexStream) -> Result<(), tom::Error> {
//! let line = tom::Carrier::bytes().speed(960, tom::Span::from_millis(100)); // 9,600 baud
//! let mut attachment = node.attach(line, port).await?;
//! println!("the line is gone: {}", attachment.ended().await);
//! # Ok(()) }
//! ```
//!
//! # Messages
//!
//! The node seals a message for its recipient, finds a route (direct or over relays) and retries over other routes.
//! Only the recipient's proof counts as delivery. [`Client::deliver`] returns when the proof arrives, and fails
//! without one. [`Client::send`] instead reports how far the message got, as a [`MessageState`]. [`Client::submit`]
//! does not wait for the proof, and takes [options](Outgoing).
//!
//! The other side reads a stream:
//!
//! ```no_run
//! # async fn example() -> Result<(), tom::Error> {
//! let node = tom::Client::start().await?;
//! println!("I am {}", node.address());
//! let mut messages = node.messages();
//! while let Some(message) = messages.next().await {
//!     println!("{}: {}", message.from, message.text());
//!     message.read().await?; // a read receipt, if you like
//! }
//! # Ok(()) }
//! ```
//!
//! With a [store](Builder::store), a message stays until the loop asks for the next one, or the program calls
//! [`Client::shutdown`]. After an error or a crash it comes again.
//!
//! # Ports
//!
//! Applications that share a node each read their own [`Port`]. A named port takes messages only once it is open, and
//! only from those whom it allows.
//!
//! ```no_run
//! # async fn example(ann: tom::Client, ben: tom::Client) -> Result<(), Box<dyn std::error::Error>> {
//! use tom::api::request::OpenPort;
//!
//! let port = tom::Port::named("org.example.chess")?;
//! ben.request(OpenPort::new("org.example.chess".into()).allow(vec![ann.address().into()])).await?;
//! ann.submit(tom::Outgoing::new(ben.address(), "e2e4").port(port)).await?;
//! let first_move = ben.messages_on(port).next_held().await.map(tom::Held::take);
//! # Ok(()) }
//! ```
//!
//! # Services
//!
//! A [`Service`] takes calls while both nodes run. It is closed to everybody else until you allow them.
//!
//! ```no_run
//! # async fn example(node: tom::Client, friend: tom::Address) -> Result<(), tom::Error> {
//! use tom::api::request::Serve;
//!
//! let mut service = node.serve(Serve::new("upper".into()).allow(vec![friend.into()])).await?;
//! loop {
//!     let call = service.accept().await?;
//!     let reply = call.request.as_deref().unwrap_or_default().to_ascii_uppercase();
//!     let _caller_has_gone = call.reply(reply).await;
//! }
//! # }
//! ```
//!
//! A caller names the provider, or leaves that to the directory, in which a service can [list](api::request::Serve::list())
//! itself. A call without a reply is no error, so look at its [outcome](api::Outcome).
//!
//! ```no_run
//! # async fn example(node: tom::Client, provider: tom::Address) -> Result<(), tom::Error> {
//! use tom::api::{Hex, Outcome, request::Call};
//!
//! let call = Call::new("upper".into(), Hex("hi".into())).to(vec![provider.into()]);
//! let called = node.call_service(call).await?;
//! match called.outcome {
//!     Outcome::Replied => println!("{}", String::from_utf8_lossy(&called.hex.0)),
//!     Outcome::Refused => println!("it has not run"),
//!     Outcome::Unknown => println!("it may have run"),
//! }
//! # Ok(()) }
//! ```
//!
//! # Streams
//!
//! A service also takes [`Stream`]s, which are `AsyncRead` and `AsyncWrite`. It gets them as [`Incoming::stream`].
//!
//! ```no_run
//! # async fn example(node: tom::Client, provider: tom::Address) -> Result<(), Box<dyn std::error::Error>> {
//! use tokio::io::AsyncWriteExt;
//! use tom::api::request::Connect;
//!
//! let mut stream = node.connect(Connect::new("log".into()).to(vec![provider.into()])).await?;
//! stream.write_all(b"started\n").await?;
//! stream.finish().await?; // the other application has read it all
//! # Ok(()) }
//! ```
//!
//! # Grants and blocks
//!
//! A grant lets one address use a service for a time, and can be revoked. A block closes every port and service to an
//! address.
//!
//! ```no_run
//! # async fn example(node: tom::Client, caller: tom::Address) -> Result<(), tom::Error> {
//! use tom::api::request::{Block, Grant, Revoke};
//!
//! let granted = node.request(Grant::new(caller.into(), "upper".into()).life_s(Some(3_600))).await?;
//! println!("give this with each call: {}", granted.grant);
//! node.request(Revoke::new(granted.grant)).await?;
//! node.request(Block::new(caller.into())).await?;
//! # Ok(()) }
//! ```
//!
//! # Files
//!
//! The sender offers a file or a folder, and nothing moves until the recipient accepts it. The transfer resumes by
//! itself whenever both nodes run. Only the state [`Done`](api::TransferState::Done) proves that it has arrived.
//!
//! ```no_run
//! # async fn example(ann: tom::Client, ben: tom::Client) -> Result<(), tom::Error> {
//! use tom::api::TransferState;
//! use tom::api::request::{GetFile, Offers, SendFile, TransferStatus};
//!
//! // With `wait_ms`, it waits for room among the transfers under way.
//! let send = SendFile::new(ben.address().into(), "/home/ann/photos".into());
//! let sent = ann.request(send.wait_ms(60_000)).await?;
//!
//! for offer in ben.request(Offers::new().wait(true)).await? {
//!     if offer.peer.0 == ann.address() {
//!         ben.request(GetFile::new(offer.id, "/home/ben/downloads".into())).await?;
//!     }
//! }
//!
//! let ended = ann.request(TransferStatus::new(sent.id).wait(true)).await?;
//! assert_eq!(ended.state, TransferState::Done);
//! # Ok(()) }
//! ```
//!
//! # Groups
//!
//! A group has an owner, and members who have [accepted](api::request::AcceptInvitation) an invitation. Members pass
//! each post on for a day, so one who was offline catches up. A post is delivered to a member only once that member has
//! proven it. It then stays there until it is handled: asking for the posts `after` a place confirms those up to it.
//!
//! ```no_run
//! # async fn example(node: tom::Client, friend: tom::Address) -> Result<(), tom::Error> {
//! use tom::api::Hex;
//! use tom::api::request::{CreateGroup, InviteMember, Post, Posts, Proofs};
//!
//! let group = node.request(CreateGroup::new("hikers".into())).await?.group;
//! node.request(InviteMember::new(group.clone(), friend.into())).await?;
//!
//! // Once the friend has accepted:
//! let own = node.request(Post::new(group.clone(), Hex("Sunday?".into()))).await?;
//! let mut handled = 0;
//! loop {
//!     let page = node.request(Posts::new(group.clone()).after(handled)).await?;
//!     if page.is_empty() {
//!         break;
//!     }
//!     for post in page {
//!         println!("{}: {}", post.author, String::from_utf8_lossy(&post.hex.0));
//!         handled = post.place;
//!     }
//! }
//! for proof in node.request(Proofs::new(group, own.id)).await? {
//!     println!("{} has it: {}", proof.address, proof.proven);
//! }
//! # Ok(()) }
//! ```
//!
//! # Topics and broadcasts
//!
//! A publication goes to whoever subscribes to its topic at that moment, and nothing proves that it arrives. A
//! [broadcast](api::request::Broadcast) likewise goes to the whole open network; [`Client::broadcasts`] receives those.
//!
//! ```no_run
//! # async fn example(node: tom::Client) -> Result<(), tom::Error> {
//! use tom::api::Hex;
//! use tom::api::request::{Publications, Publish, Subscribe};
//!
//! let topic = node.request(Subscribe::new("weather".into())).await?.topic;
//! node.request(Publish::new(topic.clone(), Hex("rain".into()))).await?;
//! let mut after = 0;
//! loop {
//!     for news in node.request(Publications::new(topic.clone()).after(after).wait(true)).await? {
//!         println!("{}: {}", news.publisher, String::from_utf8_lossy(&news.hex.0));
//!         after = news.place;
//!     }
//! }
//! # }
//! ```
//!
//! # Anchors
//!
//! An identity can publish an anchor: 32 bytes with a version. Its observers hold it while the owner is offline.
//!
//! ```no_run
//! # async fn example(node: tom::Client, friend: tom::Address, hash: [u8; 32]) -> Result<(), tom::Error> {
//! println!("mine has version {}", node.set_anchor(hash).await?);
//! let theirs = node.anchor(friend).await?;
//! if theirs.answered > 0 && theirs.evidence.is_none() {
//!     println!("theirs has version {}: {:02x?}", theirs.version, theirs.state);
//! }
//! # Ok(()) }
//! ```
//!
//! # Status and events
//!
//! [`Client::report`] describes the node, and [`Client::outbox`] lists its messages that are under way. The request
//! [`Outcomes`](api::request::Outcomes) lists those that have ended unseen, also while the node was off. A node in the
//! open network also works for others: [`Client::role`] names that work, [`Client::score`] weighs it against what the
//! node takes, and [`Client::vital_signs`] shows the network's health.
//!
//! ```no_run
//! # async fn example(node: tom::Client) -> Result<(), tom::Error> {
//! let mut events = node.api_events();
//! println!("{} links", node.report().await?.links.len());
//! while let Some(event) = events.next().await {
//!     if let tom::api::Event::Unreachable { peer, reason, .. } = event {
//!         println!("no link to {peer}: {reason}");
//!     }
//! }
//! # Ok(()) }
//! ```
//!
//! # Below this crate
//!
//! This crate re-exports `tom-tokio`, which drives `tom-engine` on computers: it adds QUIC (`tom-quinn`), time,
//! randomness, the identity file and the store. The protocol is specified in the repository's folder `spec/`.
#![cfg_attr(docsrs, feature(doc_cfg))]

pub use tom_tokio::*;
