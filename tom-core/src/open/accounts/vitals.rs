//! What this node measures, what its neighbours say, and what follows. Spec: accounts, "Score" and "Vital signs".

use super::Accounts;
use super::ledger::{Account, FULL_WEIGHT, PROBATION};
use crate::context::Context;
use crate::egress::{AccountsJob, Link};
use crate::open::neighbours::block_of;
use crate::open::ring::{self, Advice};
use crate::policy::median;
use crate::time::Span;
use crate::wire::open::{MAX_LISTED, Vitals};

/// A sign is told from the first number of samples on, and trusted from the second. Spec ACC-18, ACC-19.
const TOLD: usize = 4;
const TRUSTED: usize = 16;
/// The samples that are dropped each hour.
const STALE: u64 = 4;
const PROMPT: Span = Span::from_secs(5);
/// A proof that takes longer suggests that the recipient was away.
const AWAY: Span = Span::from_secs(60);
/// The unit of `delay`, in ms.
const DELAY_UNIT: u16 = 16;
/// A neighbour with less weight than this is in debt. Spec ACC-13.
const IN_DEBT: u32 = FULL_WEIGHT / 16 * 15;

/// What a node has done for others, and what they have done for it. Amounts are in units of 64 bytes, and halve every
/// 11 hours.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Score {
    /// How much the node has forwarded or held for others.
    pub given: u32,
    /// How much others have forwarded or held for the node.
    pub taken: u32,
    /// The node's balance, from -100 if it only takes to 100 if it only gives. Light use stays near 0.
    pub balance: i8,
    /// The share, in percent, that the node's neighbours give it when they are short of room. It is `None` until a
    /// neighbour has reported a share.
    pub standing: Option<u8>,
    /// That share at the neighbour that has carried most for the node. Heavy use lowers this one first.
    pub relay_standing: Option<u8>,
    /// Whether most neighbours still charge the node together with its address block, as they do for the first day.
    pub probation: bool,
}

/// The health of the open network, as this node or its neighbours measure it. A field is `None` if there are too few
/// samples.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct VitalSigns {
    /// What this node's own tests of relays show.
    pub health: ring::Health,
    /// The percentage of relayed messages that were proven within 5 s, among those proven within a minute.
    pub prompt: Option<u8>,
    /// The median time until a relayed 0-RTT message is proven.
    pub delay: Option<Span>,
    /// The percentage of neighbouring ring members that are lost per epoch.
    pub lost: Option<u8>,
    /// The median balance of the neighbours.
    pub balance: Option<i8>,
    /// The estimated number of ring members.
    pub size: u64,
    /// How many identities this node observes.
    pub observed: u32,
    /// How many of the observed identities have signed two different states for one version of their anchor.
    pub evidence: u32,
}

/// The latest samples of one sign.
#[derive(Clone, Debug, Default)]
struct Samples(heapless::Deque<u8, 32>);

impl Samples {
    fn add(&mut self, sample: u8) {
        if self.0.is_full() {
            self.0.pop_front();
        }
        let _room = self.0.push_back(sample);
    }

    fn sixteenths(&self, least: usize) -> Option<u8> {
        (self.0.len() >= least)
            .then(|| (usize::from(self.0.iter().sum::<u8>()) * 16 / self.0.len()) as u8)
    }

    fn median(&self, least: usize) -> Option<u8> {
        median::<_, 32>(self.0.iter().copied()).filter(|_| self.0.len() >= least)
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Signs {
    prompt: Samples,
    delay: Samples,
    lost: Samples,
    /// The neighbouring members lost in this epoch.
    losses: u8,
}

impl Signs {
    pub(super) fn age(&mut self, hours: u64) {
        for samples in [&mut self.prompt, &mut self.delay, &mut self.lost] {
            for _ in 0..hours.min(8) * STALE {
                samples.0.pop_front();
            }
        }
    }

    /// The signs that have at least so many samples.
    fn measured(&self, least: usize) -> Vitals {
        Vitals {
            prompt: self.prompt.sixteenths(least),
            delay: self.delay.median(least),
            lost: self.lost.sixteenths(least),
            ..Vitals::default()
        }
    }
}

impl Accounts<'_> {
    /// A message was proven over a relay.
    pub(crate) fn note_proof(&mut self, took: Span, in_session: bool) {
        if took < AWAY {
            self.state.signs.prompt.add((took < PROMPT).into());
            if !in_session {
                self.state
                    .signs
                    .delay
                    .add((took.as_millis() / u64::from(DELAY_UNIT)).min(254) as u8);
            }
        }
    }

    pub(crate) fn note_lost_member(&mut self) {
        self.state.signs.losses = self.state.signs.losses.saturating_add(1);
    }

    /// What a neighbour is told. Spec ACC-17.
    pub(super) fn vitals_for(&self, link: &Link) -> Vitals {
        let (standing, probation) = self.standing(link);
        Vitals {
            standing,
            probation,
            balance: self.state.own.balance(),
            ..self.state.signs.measured(TOLD)
        }
    }

    /// The median of what the neighbours say, with one voice for each block.
    fn said<T: Ord + Copy>(
        &self,
        cx: &Context<'_>,
        field: impl Fn(Vitals) -> Option<T>,
    ) -> Option<T> {
        let mut voices = heapless::LinearMap::<[u8; 8], T, MAX_LISTED>::new();
        for link in cx.out.links.filter(|link| link.is_active()) {
            if let Some(value) = self.node(link.handle).and_then(|node| field(node.said?))
                && !voices.contains_key(&block_of(link))
            {
                let _room = voices.insert(block_of(link), value);
            }
        }
        median::<_, MAX_LISTED>(voices.values().copied())
    }

    /// The signs that this node goes by. Spec ACC-19.
    fn signs(&self, cx: &Context<'_>) -> Vitals {
        let own = self.state.signs.measured(TRUSTED);
        Vitals {
            prompt: own.prompt.or_else(|| self.said(cx, |vitals| vitals.prompt)),
            delay: own.delay.or_else(|| self.said(cx, |vitals| vitals.delay)),
            lost: own.lost.or_else(|| self.said(cx, |vitals| vitals.lost)),
            ..own
        }
    }

    /// Tells the neighbours, and acts on the signs. Spec ACC-13, ACC-17, ACC-19.
    pub(crate) fn end_epoch(&mut self, cx: &mut Context<'_>, ring: &mut ring::Ring<'_>) {
        let (mut least, mut debtor, mut stayed) = (IN_DEBT, None, 0);
        for at in ring.neighbours.links() {
            let Some((link, neighbour)) = cx.out.link(at).zip(ring.neighbours.get(at)) else {
                continue;
            };
            let weight = self
                .node(link.handle)
                .filter(|node| node.hours >= PROBATION)
                .map_or(FULL_WEIGHT, Account::weight);
            if weight < least && ring.peers.can_hold_mail(link.handle) {
                (least, debtor) = (weight, Some(link.handle));
            }
            stayed += u32::from(neighbour.position.is_some());
            if link.has_roles() {
                cx.out.push_control(at, AccountsJob);
            }
        }
        // The losses are spread among the others, so that a server's latest 32 samples are typical.
        let lost = u32::from(core::mem::take(&mut self.state.signs.losses));
        for n in 0..lost + stayed {
            self.state
                .signs
                .lost
                .add((n * lost % (lost + stayed) < lost).into());
        }
        let signs = self.signs(cx);
        cx.own.ring_rtt = signs.delay.map_or(ring::RING_RTT, |delay| {
            (u16::from(delay) * DELAY_UNIT).clamp(100, 1_000)
        });
        ring.advise(
            cx,
            Advice {
                strained: signs.prompt.is_some_and(|prompt| prompt < 15),
                more_holders: (signs.lost.unwrap_or(0) / 2).clamp(1, 4) - 1,
                debtor,
            },
        );
    }

    /// Spec MRT-8.
    fn relay_standing(&self, cx: &Context<'_>) -> Option<u8> {
        let neighbours = cx.out.links.filter(Link::is_active);
        let accounts = neighbours.filter_map(|link| self.node(link.handle));
        let relays = accounts.filter(|account| account.amounts.gave > 0);
        let busiest = relays.max_by_key(|account| account.amounts.gave)?;
        Some(busiest.said?.standing)
    }

    /// Spec ACC-14.
    pub(crate) fn score(&self, cx: &Context<'_>) -> Score {
        let own = self.state.own;
        Score {
            given: own.gave,
            taken: own.took,
            balance: own.balance(),
            standing: self.said(cx, |vitals| Some(vitals.standing)),
            relay_standing: self.relay_standing(cx),
            probation: self
                .said(cx, |vitals| Some(vitals.probation))
                .unwrap_or(false),
        }
    }

    /// All but what the overlay and presence add.
    pub(crate) fn vital_signs(&self, cx: &Context<'_>) -> VitalSigns {
        let signs = self.signs(cx);
        let percent = |sixteenths: u8| (u16::from(sixteenths) * 100 / 16) as u8;
        VitalSigns {
            prompt: signs.prompt.map(percent),
            delay: signs
                .delay
                .map(|delay| Span::from_millis((u16::from(delay) * DELAY_UNIT).into())),
            lost: signs.lost.map(percent),
            balance: self.said(cx, |vitals| Some(vitals.balance)),
            ..VitalSigns::default()
        }
    }
}
