//! Which ports to try, and from which sockets. A pure function of offer and answer. Spec: traversal,
//! "Port search".

use core::cmp::Ordering;
use core::net::{SocketAddr, SocketAddrV4};

use super::outside::is_public;
use super::{Path, dials};
use crate::api::SocketId;
use crate::wire::punch::{Mapping, Signal};

const FIRST_PORT: u32 = 1_024;
const PORTS: u32 = 65_536 - FIRST_PORT;
/// `PORTS` over the golden ratio, and coprime to it. A scan repeats no port and leaves no wide gap.
const STRIDE: u32 = 39_869;
const FIRST_LOW_PORT: u16 = *SocketId::LOW_PORTS.start();
const LOW_PORTS: u16 = *SocketId::LOW_PORTS.end() - FIRST_LOW_PORT + 1;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    /// For two NATs that count their ports up. The ends' strides differ, so one catches up with the other.
    Predict,
    /// For two NATs that draw ports at random, but map low ports to low ports.
    Low,
    /// Opens many ports in this end's NAT, for the other end's scan.
    Spread,
    Scan,
}

impl Step {
    const fn checks(self) -> u16 {
        match self {
            Self::Predict => 128,
            Self::Low => 2 * LOW_PORTS,
            Self::Spread => SocketId::FIRST_LOW - 1,
            Self::Scan => 1_024,
        }
    }
}

/// The socket and the destination of the check with this number, for a punch whose signals have come without a relay.
/// `None` once the search is over, or if these two do not search.
#[must_use]
pub fn search_check(ours: Signal, theirs: Signal, number: u16) -> Option<(SocketId, SocketAddr)> {
    let path = Search::plan(ours, theirs)?.path(number)?;
    Some((path.socket, path.remote))
}

/// One end's part of a search.
pub(super) struct Search {
    steps: [Option<Step>; 3],
    peer: SocketAddrV4,
    ours: Signal,
}

impl Search {
    /// `None`: these two do not search. Spec NAT-17, NAT-18.
    pub(super) fn plan(ours: Signal, theirs: Signal) -> Option<Self> {
        let outside = |signal: Signal| {
            signal
                .outside
                .filter(|at| signal.search && is_public(at.ip()))
        };
        let (here, peer) = (outside(ours)?, outside(theirs)?);
        let hard = ours.mapping.max(theirs.mapping) != Mapping::Stable;
        let scans = match (ours.mapping.cmp(&theirs.mapping), ours.mapping) {
            (Ordering::Equal, Mapping::Varying) => None,
            (Ordering::Equal, Mapping::Stable) if !ours.second => return None,
            (Ordering::Equal, _) => Some(dials(&ours)),
            (order, _) => Some(order.is_gt()),
        };
        let steps = [
            hard.then_some(Step::Predict),
            (hard && ours.low && theirs.low).then_some(Step::Low),
            scans.map(|scans| if scans { Step::Scan } else { Step::Spread }),
        ];
        (here.ip() != peer.ip()).then_some(Self { steps, peer, ours })
    }

    /// The path of the search's `i`-th check, until it is over.
    pub(super) fn path(&self, mut i: u16) -> Option<Path> {
        for step in self.steps.into_iter().flatten() {
            if i < step.checks() {
                let (socket, port) = self.aim(step, i);
                return Some(Path {
                    socket: SocketId(socket),
                    remote: (*self.peer.ip(), port).into(),
                });
            }
            i -= step.checks();
        }
        None
    }

    /// The socket and the port of a step's `i`-th check.
    fn aim(&self, step: Step, i: u16) -> (u16, u16) {
        match step {
            Step::Predict => {
                let stride = if dials(&self.ours) { 1 } else { 2 };
                let (port, wrapped) = self.peer.port().overflowing_add(stride * (i + 1));
                (0, port + if wrapped { FIRST_PORT as u16 } else { 0 })
            }
            Step::Low => (
                SocketId::FIRST_LOW + i / LOW_PORTS,
                FIRST_LOW_PORT + i % LOW_PORTS,
            ),
            Step::Spread => (1 + i, self.peer.port()),
            Step::Scan => {
                let [low, high, ..] = self.ours.token;
                let start = u32::from(u16::from_le_bytes([low, high]));
                (
                    0,
                    (FIRST_PORT + (start + STRIDE * u32::from(i)) % PORTS) as u16,
                )
            }
        }
    }
}
