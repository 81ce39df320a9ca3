//! Gives each request to the part that carries it out. A request without an arm here does not compile.
//!
//! The order of the arms matters: two guards in the match refuse all that follows them, on a node without ports and in a
//! router's build.

use alloc::boxed::Box;

use tom_core::api::Command;
use tom_core::error::Refusal;
use tom_core::identity::Keys;
use tom_core::time::Instant;

use super::Engine;
use super::declines::Declines;
use crate::HAS_STREAMS;
use crate::api::{Code, Reply, Request, RequestError, RequestId, reply};
use crate::base::Ending;
use crate::files::Start;
use crate::kinds::Promise;
use crate::messenger::{Submission, submitted};
use crate::rooms::relied_on;
use crate::safety_number;

/// What a request has come to by the time that it is started.
enum Handled {
    Now(Reply),
    /// Its reply comes later, from the part that has it.
    Later,
}

impl Handled {
    const OK: Self = Self::Now(Reply::OK);

    fn transfer(transfer: Option<reply::Transfer>) -> Self {
        match transfer {
            Some(transfer) => Self::Now(Reply::Transfer(Box::new(transfer))),
            None => Self::Later,
        }
    }
}

impl<K: Keys> Engine<K> {
    /// Starts a request. Exactly one [`Output::Reply`](crate::Output::Reply) with the id follows, unless it is [cancelled](Self::cancel).
    ///
    /// # Errors
    /// [`Refusal::Backpressure`]: poll and call again.
    pub fn request(&mut self, now: Instant, request: Request) -> Result<RequestId, Refusal> {
        self.accept(now, Ok(request))
    }

    /// Starts a request that is given as JSON, like [`request`](Self::request). Text that is not a valid request gets
    /// an error as its reply.
    ///
    /// # Errors
    /// [`Refusal::Backpressure`]: poll and call again.
    pub fn request_json(&mut self, now: Instant, json: &[u8]) -> Result<RequestId, Refusal> {
        self.accept(now, Request::parse(json))
    }

    /// Stops waiting for a request's reply, which frees the request's slot. Work that the request has started
    /// continues, and a reply may still come.
    pub fn cancel(&mut self, id: RequestId) {
        self.messenger.cancel(id);
        if HAS_STREAMS {
            self.rooms.cancel(&mut self.messenger, id);
        }
    }

    fn accept(
        &mut self,
        now: Instant,
        request: Result<Request, RequestError>,
    ) -> Result<RequestId, Refusal> {
        self.start(now);
        if matches!(request, Ok(Request::Submit(_))) {
            watched!(self.watch => admit_message()?);
        }
        let outputs = &mut self.messenger.base.outputs;
        outputs.check_room()?;
        let id = RequestId(self.last_request + 1);
        if let Some(change) = request.as_ref().ok().and_then(Request::change) {
            outputs.check_room_for_reply(change)?;
            outputs.hold_reply(id, change);
        }
        self.last_request = id.0;
        let result = match request.and_then(|request| self.handle(id, request)) {
            Ok(Handled::Later) => return Ok(id),
            Ok(Handled::Now(reply)) => Ok(reply),
            Err(error) => Err(error),
        };
        self.messenger.base.outputs.reply(id, result);
        Ok(id)
    }

    fn handle(&mut self, id: RequestId, mut request: Request) -> Result<Handled, RequestError> {
        use Handled::{Later, Now};
        let Self {
            messenger, rooms, ..
        } = self;
        // Any request may give a room work, except the one that comes by the thousand.
        if !matches!(request, Request::Submit(_)) {
            messenger.news.is_due = true;
        }
        if HAS_STREAMS && !messenger.contacts.retired.is_empty() {
            for key in relied_on(&request) {
                messenger.contacts.check_not_retired(&key)?;
            }
        }
        let is_automatic = matches!(&request, Request::Submit(message) if message.automatic);
        let own = messenger.base.address();
        let invites = request.invites().into_iter().flatten();
        for peer in invites.filter(|peer| peer.address != own) {
            if is_automatic {
                messenger.peering().reach(peer)?;
            } else {
                messenger.peering().join_and_store(peer)?;
            }
        }
        Ok(match request {
            // Messages.
            Request::Submit(request) => {
                let given_up = Declines::of(messenger).check(Promise::MailFromIt)?;
                let now = messenger.base.now;
                let (submission, message) =
                    Submission::from_request(id, &request, now, &rooms.ports, given_up)?;
                match messenger.send_or_wait(submission, message)? {
                    Some(message) => Now(submitted(message, given_up)),
                    None => Later,
                }
            }
            Request::Read(request) => {
                let from = request.from.0;
                let id = request.id.of_sender(from)?;
                messenger.command(Command::Read { from, id })?;
                Handled::OK
            }
            Request::Outbox(_) => Now(Reply::Outbox(messenger.outbox.list(
                &mut messenger.base,
                &messenger.spool,
                &messenger.network,
                &messenger.rendezvous,
            ))),
            Request::Outcomes(request) => {
                Now(Reply::Outcomes(messenger.base.list_outcomes(request.seen)))
            }
            Request::Recall(request) => {
                let id = request.id.of_sender(messenger.base.address())?;
                messenger.recall(id.reference, Ending::Recalled)?;
                Handled::OK
            }
            Request::Path(request) => {
                let id = request.id.of_sender(messenger.base.address())?;
                Now(Reply::Path(messenger.path(id.reference)))
            }
            Request::Encryption(request) => Now(Reply::Encryption(
                messenger.base.encryption(&request.address.0),
            )),
            Request::Prepare(request) => {
                // A question would show that this node is there. Spec PRT-14.
                if !rooms.ports.is_blocked(&request.address.0) {
                    messenger.command_if_hybrid(Command::Prepare(request.address.0));
                }
                Handled::OK
            }
            Request::Deposit(_) => {
                messenger.deposit_on_request(id)?;
                Later
            }
            Request::Unpin(request) => {
                messenger.unpin(request.address.0)?;
                Handled::OK
            }
            Request::Broadcast(request) => {
                // Gossip takes no spare link. Spec CAR-20.
                if messenger.base.gateway().is_some_and(|it| it.is_carried) {
                    return Err(RequestError::coded(
                        Code::Unsupported,
                        "a broadcast does not cross a carrier; publish on a topic",
                    ));
                }
                messenger.command(Command::Gossip(&request.hex.0))?;
                Handled::OK
            }

            // The node and its peers.
            Request::Status(_) => Now(Reply::Status(Box::new(self.status()))),
            Request::Peers(_) => Now(Reply::Peers(messenger.base.list_peers())),
            Request::LookUp(request) => {
                messenger.command(Command::LookUp(request.handle.to_handle()?))?;
                Handled::OK
            }
            Request::Invite(request) => {
                let (base, network) = (&mut messenger.base, &mut messenger.network);
                let mut invite = messenger.rendezvous.make_invite(base, network, request)?;
                if HAS_STREAMS && messenger.contacts.retired.contains_key(&own) {
                    let warning = "this node's key is retired; make a new identity";
                    invite.warnings.push(warning.into());
                }
                Now(Reply::Invite(invite))
            }
            Request::Invites(_) => Now(Reply::Invites(
                messenger.rendezvous.list_invites(messenger.base.time())?,
            )),
            Request::CancelInvite(request) => {
                messenger
                    .rendezvous
                    .cancel_invite(&mut messenger.base, &request)?;
                Handled::OK
            }
            Request::Join(request) => Now(Reply::Joining(
                messenger.peering().join_by_invite(&request)?,
            )),
            Request::Keep(request) => {
                messenger.peering().keep(id, &request)?;
                Later
            }
            Request::Dial(request) => {
                messenger.peering().dial(id, &request)?;
                Later
            }
            Request::Anchor(request) => {
                messenger.read_anchor(id, &request)?;
                Later
            }
            Request::SetAnchor(request) => {
                messenger.set_anchor(id, request)?;
                Later
            }

            // Ports.
            _ if !messenger.has_ports => {
                return Err(RequestError::coded(
                    Code::Unsupported,
                    "this node has no ports",
                ));
            }
            Request::OpenPort(request) => {
                let is_classical = messenger.base.node.settings().hybrid.is_none();
                if is_classical && request.require_hybrid == Some(true) {
                    return Err(RequestError::coded(
                        Code::Unsupported,
                        "this node runs without hybrid encryption",
                    ));
                }
                let port = rooms.ports.open(&mut messenger.base.outputs, &request)?;
                Now(Reply::OpenedPort(port))
            }
            Request::ClosePort(request) => {
                rooms
                    .ports
                    .close(&mut messenger.base.outputs, &request.port)?;
                Handled::OK
            }
            Request::Ports(_) => Now(Reply::Ports(rooms.ports.list())),
            Request::Block(request) => {
                let given_up = Declines::of(messenger).check(Promise::Blocks)?;
                let peer = request.address.0;
                let retired = messenger.contacts.retired.len();
                (rooms.ports).block(&mut messenger.base.outputs, peer, retired)?;
                messenger.on_blocked(peer);
                if HAS_STREAMS {
                    rooms.drop_peer(messenger, &peer);
                }
                let given_up = given_up.map(Into::into);
                Now(Reply::Done(reply::Done { ok: true, given_up }))
            }
            Request::Unblock(request) => {
                let peer = request.address.0;
                rooms.ports.unblock(&mut messenger.base.outputs, peer);
                messenger.network.seeker.set_blocked(peer, false);
                if HAS_STREAMS {
                    rooms.transfers.on_unblocked(messenger, &peer);
                }
                messenger.base.wake();
                Handled::OK
            }
            Request::Blocked(_) => {
                let mut blocked = rooms.ports.list_blocked();
                blocked.retain(|address| !messenger.contacts.is_retired(&address.0));
                Now(Reply::Blocked(blocked))
            }
            Request::SlowStrangers(request) => {
                let base = &mut messenger.base;
                messenger
                    .pacing
                    .configure(base.now, &mut base.outputs, &request);
                Handled::OK
            }

            // Streams. The compiler drops all from here on from a router's build.
            _ if !HAS_STREAMS => {
                return Err(RequestError::coded(
                    Code::Unsupported,
                    "a router's build has no streams",
                ));
            }
            Request::StreamRead(request) => {
                rooms.streams.read(id, request.stream)?;
                Later
            }
            Request::StreamWrite(request) => {
                rooms.streams.write(id, &request)?;
                Later
            }
            Request::StreamWait(request) => {
                rooms.streams.wait_until_done(id, request.stream)?;
                Later
            }
            Request::StreamClose(request) => {
                rooms.streams.close(messenger, request.stream)?;
                Handled::OK
            }
            Request::ReplyTo(request) => {
                rooms
                    .streams
                    .reply_to_call(messenger, request.stream, &request.hex.0)?;
                Handled::OK
            }

            // Contacts.
            Request::Contacts(_) => {
                let own = messenger.base.address();
                Now(Reply::Contacts(messenger.contacts.list(&own)))
            }
            Request::People(request) => {
                Now(Reply::People(messenger.contacts.people.list(&request.also)))
            }
            Request::SetName(request) => {
                let people = &mut messenger.contacts.people;
                let person = people.set_name(&mut messenger.base.outputs, request)?;
                messenger.peering().forgive_contacts();
                messenger
                    .contacts
                    .copy_pin(&mut messenger.base, person.address.0);
                Now(Reply::Person(person))
            }
            Request::RemoveName(request) => {
                let people = &mut messenger.contacts.people;
                let person = people.remove_name(&mut messenger.base.outputs, &request.name)?;
                Now(Reply::Person(person))
            }
            Request::SetVerified(request) => {
                let people = &mut messenger.contacts.people;
                let person = people.set_verified(&mut messenger.base.outputs, &request)?;
                messenger
                    .contacts
                    .copy_pin(&mut messenger.base, request.address.0);
                Now(Reply::Person(person))
            }
            Request::SafetyNumber(request) => {
                let own = messenger.base.address();
                let number = safety_number::between(&own, &request.address.0)?;
                Now(Reply::SafetyNumber(number))
            }

            // Retired keys.
            Request::SignRetirement(_) => Now(Reply::Retirement(rooms.sign_retirement(messenger))),
            Request::Retire(request) => {
                let given_up = Declines::of(messenger).check(Promise::Blocks)?;
                Now(Reply::Retirement(reply::Retirement {
                    given_up: given_up.map(Into::into),
                    ..rooms.retire(messenger, &request)?
                }))
            }
            Request::Retirements(_) => Now(Reply::Retirements(rooms.list_retirements(messenger))),

            // The directory and services.
            Request::Find(request) => {
                rooms.directory.find(messenger, id, &request)?;
                Later
            }
            Request::Serve(request) => {
                rooms
                    .services
                    .serve(messenger, &mut rooms.directory, request)?;
                Handled::OK
            }
            Request::Unserve(request) => {
                rooms
                    .services
                    .unserve(messenger, &mut rooms.directory, &request.service)?;
                Handled::OK
            }
            Request::Services(_) => Now(Reply::Services(rooms.services.list())),
            Request::Accept(request) => {
                rooms.services.accept(id, &request.service)?;
                Later
            }
            Request::Connect(request) => {
                rooms
                    .services
                    .connect(messenger, &mut rooms.directory, id, &request)?;
                Later
            }
            Request::Call(request) => {
                rooms
                    .services
                    .call(messenger, &mut rooms.directory, id, request)?;
                Later
            }
            Request::Grant(request) => {
                Now(Reply::Granted(rooms.services.grant(messenger, &request)?))
            }
            Request::Grants(request) => Now(Reply::Grants(
                rooms.services.list_grants(&request, messenger.base.time()),
            )),
            Request::Revoke(request) => {
                rooms.services.revoke(messenger, &request)?;
                Handled::OK
            }
            Request::ConfirmGrants(request) => {
                rooms.services.confirm_grants(messenger, &request)?;
                Handled::OK
            }

            // Files.
            Request::SendFile(request) => Handled::transfer(rooms.transfers.start_or_wait(
                messenger,
                id,
                Start::Send(request),
            )?),
            Request::GetFile(request) => Handled::transfer(rooms.transfers.start_or_wait(
                messenger,
                id,
                Start::Get(request),
            )?),
            Request::CancelTransfer(request) => {
                Handled::transfer(Some(rooms.transfers.cancel(&request.transfer)?))
            }
            Request::Transfers(_) => Now(Reply::Transfers(rooms.transfers.list())),
            Request::TransferStatus(request) => {
                Handled::transfer(rooms.transfers.status(id, &request)?)
            }
            Request::Offers(request) => match rooms.transfers.offers(id, &request)? {
                Some(offers) => Now(Reply::Transfers(offers)),
                None => Later,
            },

            // Groups.
            Request::CreateGroup(request) => {
                let group = rooms.groups.create(messenger, request)?;
                Now(Reply::Group(Box::new(group)))
            }
            Request::Groups(_) => Now(Reply::Groups(rooms.groups.list(messenger))),
            Request::Members(request) => {
                Now(Reply::Members(rooms.groups.members(messenger, &request)?))
            }
            Request::InviteMember(request) => {
                rooms.groups.invite_member(messenger, &request)?;
                Handled::OK
            }
            Request::AcceptInvitation(request) => {
                let group = rooms.groups.accept_invitation(messenger, &request)?;
                Now(Reply::Group(Box::new(group)))
            }
            Request::DeclineInvitation(request) => {
                rooms.groups.decline_invitation(messenger, &request)?;
                Handled::OK
            }
            Request::RemoveMember(request) => {
                rooms.groups.remove_member(messenger, &request)?;
                Handled::OK
            }
            Request::SetAdmin(request) => {
                rooms.groups.set_admin(messenger, &request)?;
                Handled::OK
            }
            Request::LeaveGroup(request) => {
                rooms.groups.leave(messenger, &request)?;
                Handled::OK
            }
            Request::Post(request) => Now(Reply::Post(Box::new(
                rooms.groups.post(messenger, &request)?,
            ))),
            Request::Posts(request) => match rooms.groups.posts(messenger, id, &request)? {
                Some(posts) => Now(Reply::Posts(posts)),
                None => Later,
            },
            Request::Proofs(request) => {
                Now(Reply::Proofs(rooms.groups.proofs(messenger, &request)?))
            }
            Request::PostFile(request) => {
                rooms
                    .groups
                    .post_file(messenger, &mut rooms.transfers, id, &request)?;
                Later
            }
            Request::FetchFile(request) => {
                rooms
                    .groups
                    .fetch_file(messenger, &rooms.transfers, id, &request)?;
                Later
            }

            // Topics.
            Request::Subscribe(request) => {
                let given_up = Declines::of(messenger).check(Promise::Topics)?;
                let topic = rooms
                    .topics
                    .subscribe(messenger, &mut rooms.directory, &request)?;
                Now(Reply::Subscription(reply::Subscription {
                    given_up: given_up.map(Into::into),
                    ..topic
                }))
            }
            Request::Unsubscribe(request) => {
                rooms
                    .topics
                    .unsubscribe(messenger, &mut rooms.directory, &request)?;
                Handled::OK
            }
            Request::Subscriptions(_) => Now(Reply::Subscriptions(rooms.topics.list())),
            Request::Publish(request) => {
                let given_up = Declines::of(messenger).check(Promise::Topics)?;
                let (topics, below) = rooms.topics_room();
                let topic = topics.publish(messenger, &below, &request)?;
                Now(Reply::Subscription(reply::Subscription {
                    given_up: given_up.map(Into::into),
                    ..topic
                }))
            }
            Request::Publications(request) => {
                match rooms.topics.publications(messenger, id, &request)? {
                    Some(publications) => Now(Reply::Publications(publications)),
                    None => Later,
                }
            }
        })
    }
}
