//! Both cores behind one trait. The same code drives them.

pub type Key = [u8; 32];
/// Milliseconds since the start of the run.
pub type Time = u64;

/// Wall time at the start of the run.
const UNIX: u64 = 1_800_000_000;

/// An input of either core. Messages and broadcasts carry only their number.
pub enum In {
    /// Starts afresh, with the stored records and this candidate list.
    Start {
        entropy: Key,
        candidates: Vec<u8>,
    },
    Tick,
    Up {
        link: u32,
        peer: Key,
        dialed: bool,
        observed: Vec<u8>,
    },
    Down(u32),
    DialFailed(Key),
    Datagram(u32, Vec<u8>),
    Send(Key, usize),
    Broadcast(usize),
}

/// An output of either core.
pub enum Out {
    Transmit(u32, Vec<u8>),
    Dial(Key, Vec<u8>),
    Close(u32),
    Received(usize),
    Proven(usize),
}

/// A durable node with default settings.
pub trait Core {
    fn key(&self) -> Key;
    fn feed(&mut self, now: Time, input: In) -> Vec<Out>;
    fn deadline(&self) -> Option<Time>;
    fn is_neighbour(&mut self, key: Key) -> bool;
}

macro_rules! core {
    ($tom:ident) => {
        pub mod $tom {
            use std::collections::BTreeMap;

            use ::$tom::Settings;
            use ::$tom::api::{Event, Input, LinkEvent, LinkId, MessageState, Outgoing, Output};
            use ::$tom::api::{Record, RecordKey, SendResult, Verdict};
            use ::$tom::config::NetworkSettings;
            use ::$tom::entropy::Seed;
            use ::$tom::identity::{PublicKey, SoftKeys};
            use ::$tom::storage::{Capacities, Heap};
            use ::$tom::time::{Instant, UnixTime};
            use ::$tom::wire::MessageId;

            use super::{Core, In, Key, Out, Time, UNIX};
            use crate::suite::{Cheap, CheapKeys};

            type Node = ::$tom::Node<Heap, CheapKeys<SoftKeys>, Cheap>;

            pub struct Driver {
                node: Node,
                identity: Key,
                disk: BTreeMap<RecordKey, (u32, Vec<u8>)>,
                sent: BTreeMap<MessageId, usize>,
                buf: Vec<u8>,
            }

            fn boot(identity: Key, entropy: Key, now: Instant) -> Node {
                let settings = Settings::default()
                    .durable(true)
                    .open(Some(NetworkSettings::default()));
                let heap = Heap::on_demand(Capacities::desktop());
                let keys = CheapKeys(SoftKeys::from_seed(identity));
                Node::build(heap, keys, settings, Seed::new(entropy), now).expect("defaults")
            }

            fn public(key: Key) -> PublicKey {
                PublicKey::from_bytes(key).expect("a node's key")
            }

            fn received(payload: &[u8]) -> Out {
                Out::Received(usize::from_le_bytes(payload.try_into().expect("a number")))
            }

            impl Driver {
                pub fn new(identity: Key) -> Self {
                    let node = boot(identity, identity, Instant::from_millis(0));
                    let buf = vec![0; node.max_output()];
                    Self {
                        node,
                        identity,
                        disk: BTreeMap::new(),
                        sent: BTreeMap::new(),
                        buf,
                    }
                }

                fn start(&mut self, now: Instant, entropy: Key, candidates: &[u8]) {
                    self.node = boot(self.identity, entropy, now);
                    let unix = UnixTime::from_secs(UNIX + now.as_millis() / 1_000);
                    self.node.clock(now, unix);
                    for (&key, &(version, ref bytes)) in &self.disk {
                        let record = Record {
                            key,
                            version,
                            bytes,
                        };
                        self.node.handle_input(now, Input::Restored(record));
                    }
                    self.node.candidates(now, candidates).expect("a valid list");
                }

                fn drain(&mut self, now: Instant) -> Vec<Out> {
                    let mut out = Vec::new();
                    while let Some(output) = self.node.poll_output(&mut self.buf).expect("room") {
                        match output {
                            Output::Transmit(it) => {
                                out.push(Out::Transmit(it.link.0, it.bytes.to_vec()));
                                let (ticket, result) = (it.ticket, SendResult::Sent);
                                self.node.handle_input(now, Input::Sent { ticket, result });
                            }
                            Output::Dial { peer, candidates } => {
                                out.push(Out::Dial(*peer.as_bytes(), candidates.to_vec()));
                            }
                            Output::Close(link) => out.push(Out::Close(link.0)),
                            Output::Deliver(it) => {
                                out.push(received(it.payload));
                                self.node.handle_input(now, Input::Taken(it.id));
                            }
                            Output::Heard { payload, .. } => out.push(received(payload)),
                            Output::Persist(Record {
                                key,
                                version,
                                bytes,
                            }) => {
                                self.disk.insert(key, (version, bytes.to_vec()));
                                let ok = true;
                                self.node
                                    .handle_input(now, Input::Persisted { key, version, ok });
                            }
                            Output::Forget(key) => drop(self.disk.remove(&key)),
                            Output::Notify(Event::Message {
                                id,
                                state: MessageState::Delivered,
                                ..
                            }) => {
                                out.extend(self.sent.remove(&id).map(Out::Proven));
                            }
                            Output::Notify(Event::Bug(bug)) => panic!("{bug:?}"),
                            _ => {}
                        }
                    }
                    out
                }
            }

            impl Core for Driver {
                fn key(&self) -> Key {
                    *self.node.public().as_bytes()
                }

                fn feed(&mut self, now: Time, input: In) -> Vec<Out> {
                    let (now, node) = (Instant::from_millis(now), &mut self.node);
                    match input {
                        In::Start {
                            entropy,
                            candidates,
                        } => self.start(now, entropy, &candidates),
                        In::Tick => node.tick(now),
                        In::Up {
                            link,
                            peer,
                            dialed,
                            observed,
                        } => {
                            let up = LinkEvent::Up {
                                link: LinkId(link),
                                peer: public(peer),
                                mtu: 1_200,
                                max_frame: 65_538,
                                dialed,
                                observed: &observed,
                            };
                            if let Verdict::Refused(_) = node.handle_input(now, Input::Link(up)) {
                                return vec![Out::Close(link)];
                            }
                        }
                        In::Down(link) => {
                            node.handle_input(
                                now,
                                Input::Link(LinkEvent::Down { link: LinkId(link) }),
                            );
                        }
                        In::DialFailed(peer) => {
                            let peer = public(peer);
                            node.handle_input(now, Input::Link(LinkEvent::DialFailed { peer }));
                        }
                        In::Datagram(link, mut bytes) => {
                            node.datagram(now, LinkId(link), &mut bytes);
                        }
                        In::Send(to, number) => {
                            let payload = number.to_le_bytes();
                            let id = node.send_message(now, Outgoing::new(public(to), &payload));
                            self.sent.insert(id.expect("room"), number);
                        }
                        In::Broadcast(number) => {
                            node.gossip(now, &number.to_le_bytes()).expect("room");
                        }
                    }
                    self.drain(now)
                }

                fn is_neighbour(&mut self, key: Key) -> bool {
                    let peers = self.node.known_peers();
                    peers.iter().any(|it| it.near && *it.key.as_bytes() == key)
                }

                fn deadline(&self) -> Option<Time> {
                    self.node.next_deadline().map(|it| it.at.as_millis())
                }
            }
        }
    };
}

core!(old);
core!(new);
