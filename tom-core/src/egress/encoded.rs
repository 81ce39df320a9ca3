//! What a job has become once the driver has given a buffer.

use core::net::SocketAddr;

use crate::api::{Check, DeliveryId, Event, Incoming, Output, Record, RecordKey, SocketId};
use crate::wire::Frame;
use crate::wire::punch::CHECK_LEN;

/// The result of encoding a link's job.
pub(crate) enum Encoded {
    /// A frame of this length. The job is done and is taken off its queue.
    Done(usize),
    /// A frame of this length. The queue is left alone: the job has more to send, or has removed itself.
    Part(usize),
    /// It does not fit behind what the datagram already holds.
    NoRoom,
    /// Its subject is gone.
    Gone,
}

pub(crate) fn emit(frame: &Frame<'_>, space: &mut [u8]) -> Encoded {
    frame.emit(space).map_or(Encoded::NoRoom, Encoded::Done)
}

/// What a local job made of the buffer.
pub(crate) enum Prepared {
    Notify(Event),
    Close(crate::api::LinkId),
    Forget(RecordKey),
    Dial(crate::identity::PublicKey, usize),
    Heard(crate::identity::PublicKey, usize),
    Deliver {
        id: DeliveryId,
        from: crate::identity::PublicKey,
        neighbour: crate::identity::PublicKey,
        len: usize,
        path: usize,
        in_session: bool,
        is_hybrid: crate::flow::IfHeap<bool>,
        class: crate::wire::Class,
        has_orig: bool,
        on_port: bool,
    },
    Persist(RecordKey, u32, usize),
    Check(SocketId, SocketAddr),
    Connect(crate::identity::PublicKey, SocketId, SocketAddr),
}

impl Prepared {
    /// The output, which borrows its bytes from the buffer.
    #[inline]
    pub(crate) fn present(self, buf: &[u8]) -> Option<Output<'_>> {
        Some(match self {
            Self::Notify(event) => Output::Notify(event),
            Self::Close(link) => Output::Close(link),
            Self::Forget(key) => Output::Forget(key),
            Self::Dial(peer, len) => Output::Dial {
                peer,
                candidates: buf.get(..len)?,
            },
            Self::Heard(neighbour, len) => Output::Heard {
                payload: buf.get(..len)?,
                neighbour,
            },
            Self::Deliver {
                id,
                from,
                neighbour,
                len,
                path,
                in_session,
                is_hybrid,
                class,
                has_orig,
                on_port,
            } => {
                let (payload, rest) = buf.split_at_checked(len)?;
                Output::Deliver(Incoming {
                    id,
                    from,
                    payload,
                    in_session,
                    protection: is_hybrid.protection(),
                    class,
                    neighbour,
                    declared_path: rest.get(..path)?,
                    has_orig,
                    on_port: cfg!(feature = "heap") && on_port,
                })
            }
            Self::Check(socket, remote) => Output::Check(Check {
                socket,
                remote,
                bytes: buf.get(..CHECK_LEN)?,
            }),
            Self::Connect(peer, socket, remote) => Output::Connect {
                peer,
                socket,
                remote,
            },
            Self::Persist(key, version, len) => Output::Persist(Record {
                key,
                version,
                bytes: buf.get(..len)?,
            }),
        })
    }
}
