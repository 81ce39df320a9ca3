//! A node calls for a gateway, takes the time from its beacon, and joins it. Spec: radio, "Gateways".

use subtle::ConstantTimeEq;

use super::gateway::Habit;
use super::packet::{Short, tag};
use super::queue::{Item, NEVER};
use super::receive::Step;
use super::rejoin::Rejoin;
use super::trail::Back;
use super::{HOUR, Mesh, MeshSettings};
use crate::crypto::{Suite, Tom1};
use crate::entropy::Drbg;
use crate::error::DropReason;
use crate::identity::{Keys, PublicKey};
use crate::policy::backoff;
use crate::time::{Instant, Span, UnixTime};
use crate::wire::{Handle, MAX_HOPS, Reference};

/// The calls of a node that has the time anyway. One without goes on.
const CALLS: u8 = 3;

/// A routed item that is no envelope.
#[derive(Clone, Copy, Debug)]
pub(super) enum Notice {
    Call,
    Beacon {
        unix: u32,
        run: [u8; 4],
        key: [u8; 32],
    },
    Join {
        unix: u32,
        dst: Handle,
        key: [u8; 32],
        mac: [u8; 8],
    },
    Rejoin(Rejoin),
}

impl Notice {
    pub(super) fn parse(item: &[u8]) -> Result<Self, DropReason> {
        fn read(item: &[u8]) -> Option<Notice> {
            let (&[first, 0, _, a, b, c, d], rest) = item.split_first_chunk()? else {
                return None;
            };
            let unix = u32::from_le_bytes([a, b, c, d]);
            match first {
                tag::CALL if rest.is_empty() => Some(Notice::Call),
                tag::BEACON => {
                    let (run, key) = rest.split_first_chunk()?;
                    Some(Notice::Beacon {
                        unix,
                        run: *run,
                        key: key.try_into().ok()?,
                    })
                }
                tag::JOIN => {
                    let (dst, rest) = rest.split_first_chunk()?;
                    let (key, mac) = rest.split_first_chunk()?;
                    Some(Notice::Join {
                        unix,
                        dst: Handle(*dst),
                        key: *key,
                        mac: mac.try_into().ok()?,
                    })
                }
                tag::REJOIN => Rejoin::parse(unix, rest).map(Notice::Rejoin),
                _ => None,
            }
        }
        read(item).ok_or(DropReason::BadLength)
    }

    pub(super) const fn dst(&self) -> Handle {
        match self {
            Self::Join { dst, .. } | Self::Rejoin(Rejoin { dst, .. }) => *dst,
            Self::Call | Self::Beacon { .. } => Handle::NONE,
        }
    }
}

#[derive(Clone, Debug)]
pub(super) struct Joining {
    pub(super) call_at: Instant,
    calls: u8,
    /// The runs of the gateways that this node has joined, the oldest first.
    joined: heapless::Vec<[u8; 4], 4>,
    /// Names this run of this gateway, so that guests notice a restart.
    run: [u8; 4],
    beacon_at: Instant,
    /// No beacon leaves before this.
    rested_at: Instant,
}

impl Joining {
    /// Devices that get their power back together must not all call at once.
    pub(super) fn new(settings: &MeshSettings, rng: &mut Drbg, now: Instant, spread: u64) -> Self {
        let soon = now.plus(Span::from_millis(rng.below(spread / 2)));
        Self {
            call_at: if settings.join { soon } else { NEVER },
            calls: 0,
            joined: heapless::Vec::new(),
            run: rng.array(),
            beacon_at: if settings.gateway { soon } else { NEVER },
            rested_at: now,
        }
    }
}

/// Spec RAD-41.
fn join_mac(
    keys: &impl Keys,
    peer: &PublicKey,
    [guest, gateway]: [&PublicKey; 2],
    unix: u32,
) -> Result<[u8; 8], DropReason> {
    let secret = keys.agree(&peer.to_x()).map_err(|_| DropReason::WeakKey)?;
    let input: [&[u8]; 4] = [
        b"tom-join",
        guest.as_bytes(),
        gateway.as_bytes(),
        &unix.to_le_bytes(),
    ];
    let [a, b, c, d, e, f, g, h, ..] = Tom1::hmac(secret.as_bytes(), &input);
    Ok([a, b, c, d, e, f, g, h])
}

impl<const N: usize, const BYTES: usize, const GUESTS: usize, C: Suite> Mesh<N, BYTES, GUESTS, C> {
    pub(super) fn joining_at(&self) -> Instant {
        self.joining.call_at.min(self.joining.beacon_at)
    }

    /// Spec RAD-39, RAD-40.
    pub(super) fn tick_joining(&mut self) {
        let (now, rest) = (self.now, Span::from_millis(3 * self.times.round_trip));
        if self.joining.call_at <= now {
            let calls = self.joining.calls.saturating_add(1);
            let again = calls < CALLS || self.wall.is_none();
            self.joining.call_at = if again {
                now.plus(self.scattered(backoff(rest.times(2), HOUR, calls.into())))
            } else {
                NEVER
            };
            self.joining.calls = calls;
            if !self.stay.is_pinned() {
                self.call();
            } else if self.stay.is_due_to_rejoin(now) || self.wall.is_none() {
                self.rejoin();
            }
        }
        if self.is_gateway() && self.joining.beacon_at <= now {
            (self.joining.beacon_at, self.joining.rested_at) = (NEVER, now.plus(rest));
            // A beacon that waited for airtime would tell an old time.
            if self.departure(usize::MAX, 43) > now.plus(rest) {
                self.joining.beacon_at = now.plus(rest.times(4));
            } else if let Some(unix) = self.unix() {
                let (run, own) = (self.joining.run, self.own);
                let is_thrifty = self.is_thrifty();
                let beacon = self.announce(
                    &[
                        &[tag::BEACON, 0, MAX_HOPS],
                        &unix.to_le_bytes(),
                        &run,
                        own.as_bytes(),
                    ],
                    now,
                    rest,
                );
                if let Some(beacon) = beacon {
                    beacon.insists = !is_thrifty;
                }
            }
        }
    }

    /// Hundreds of sleepers that start together, and cannot hear each other, would otherwise collide in every round.
    /// Spec SLP-4.
    fn scattered(&mut self, pause: Span) -> Span {
        if !self.settings.sleeps {
            return pause;
        }
        let millis = pause.as_millis();
        Span::from_millis(millis / 2 + self.rng.below(millis))
    }

    pub(super) fn call(&mut self) {
        let nonce: [u8; 4] = self.rng.array();
        self.announce(&[&[tag::CALL, 0, MAX_HOPS], &nonce], self.now, HOUR);
        self.stay.is_calling = true;
    }

    pub(super) fn announce(
        &mut self,
        pieces: &[&[u8]],
        due: Instant,
        life: Span,
    ) -> Option<&mut Item> {
        self.originate(
            pieces,
            Back::Node(self.channel.link),
            self.now.plus(life),
            due,
        )
    }

    pub(super) fn on_notice(
        &mut self,
        keys: &impl Keys,
        notice: &Notice,
        reference: Reference,
        from: Short,
    ) -> Step {
        let public = |key| PublicKey::from_bytes(key).map_err(|_| DropReason::WeakKey);
        match *notice {
            Notice::Call if self.is_gateway() => {
                self.joining.beacon_at = self
                    .joining
                    .beacon_at
                    .min(self.joining.rested_at.max(self.now))
            }
            Notice::Rejoin(rejoin) if self.is_gateway() && rejoin.dst == self.handle => {
                self.on_rejoin(keys, &rejoin, reference)?;
            }
            Notice::Call | Notice::Rejoin(_) => {}
            Notice::Beacon { unix, run, key } => {
                self.on_beacon(keys, unix, run, &public(key)?, from)?
            }
            Notice::Join {
                unix,
                dst,
                key,
                mac,
            } => {
                let guest = public(key)?;
                if dst == self.handle && self.is_gateway() {
                    if !bool::from(join_mac(keys, &guest, [&guest, &self.own], unix)?.ct_eq(&mac)) {
                        return Err(DropReason::BadTag);
                    }
                    self.admit(guest, unix, Habit::Listens)?;
                }
                self.learn(guest.handle(), from);
            }
        }
        Ok(())
    }

    fn on_beacon(
        &mut self,
        keys: &impl Keys,
        unix: u32,
        run: [u8; 4],
        gateway: &PublicKey,
        from: Short,
    ) -> Step {
        let dst = gateway.handle();
        self.learn(dst, from);
        let may_join = self.settings.join && !self.stay.is_pinned() && *gateway != self.own;
        if !may_join
            || self.joining.joined.contains(&run)
            || !self.meet_gateway(keys, gateway, unix)
        {
            return Ok(());
        }
        self.joining.call_at = NEVER;
        if self.wall.is_none() {
            self.wall = Some((UnixTime::from_secs(unix.into()), self.now));
            self.channel.greet_again();
        }
        let (own, due) = (
            self.own,
            self.rng.below(self.times.round_trip) + self.times.round_trip / 4,
        );
        let mac = join_mac(keys, gateway, [&own, gateway], unix)?;
        let pieces: [&[u8]; 5] = [
            &[tag::JOIN, 0, MAX_HOPS],
            &unix.to_le_bytes(),
            &dst.0,
            own.as_bytes(),
            &mac,
        ];
        self.announce(&pieces, self.after(due), HOUR)
            .ok_or(DropReason::ForwardFull)?;
        if self.joining.joined.is_full() {
            self.joining.joined.remove(0);
        }
        let _has_room = self.joining.joined.push(run);
        Ok(())
    }
}
