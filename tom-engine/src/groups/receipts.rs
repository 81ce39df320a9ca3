//! A member's receipts, on their way to the author. Spec: groups, "Carrying".

use alloc::vec::Vec;

use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};

use super::Group;
use super::carry::RECEIPTS_IN_FRAME;
use super::held::Plan;
use super::posts::TURN;
use super::wanted::Wanted;
use crate::Engine;
use crate::api::{Event, Hex};
use crate::sorted::SortedMap;
use crate::wire::Reader;
use crate::wire::group::{Frame, Receipt, receipt};
use crate::wire::roster::ShortId;

/// A keeper collects receipts for so long: while it is the hub of a new post, and later.
const COLLECT: [Span; 2] = [Span::from_millis(200), Span::from_secs(2)];

/// Receipts that are still to be sent, by their recipient and whether they go live.
#[derive(Debug, Default)]
pub(super) struct Receipts {
    all: SortedMap<(PublicKey, bool), Vec<Receipt>>,
    /// When those go that are not live.
    report_at: Option<Instant>,
    wanted: Wanted,
}

impl Receipts {
    fn report_by(&mut self, at: Instant) {
        self.report_at = Some(self.report_at.map_or(at, |known| known.min(at)));
    }
}

impl<K: Keys> Engine<K> {
    /// Spec GRP-18.
    pub(super) fn prove(
        &mut self,
        group: &mut Group,
        id: &ShortId,
        to: PublicKey,
        is_live: bool,
    ) -> Option<()> {
        let held = group
            .posts
            .all
            .get_mut(id)
            .filter(|held| !held.is_own() && held.to.number_of(&to).is_some())?;
        if !held.is_durable && !planted!(proves_before_storing) {
            held.receipt_for.get_or_insert((to, is_live));
            return None;
        }
        let proof = receipt(
            self.node.keys(),
            &held.key(held.author),
            &held.hash,
            &self.address(),
        )?;
        let bytes = [&id[..], &(held.own as u16).to_le_bytes(), &proof].concat();
        group
            .outgoing
            .all
            .entry((to, is_live))
            .or_default()
            .push(bytes.try_into().ok()?);
        (!is_live).then(|| group.outgoing.report_by(self.now.plus(COLLECT[0])))
    }

    pub(super) fn on_receipts(
        &mut self,
        group: &mut Group,
        from: PublicKey,
        receipts: &[Receipt],
    ) -> Option<()> {
        let mut proven = SortedMap::<ShortId, Vec<_>>::new();
        for bytes in receipts {
            if let Some((id, member)) = self.on_receipt(group, from, bytes) {
                proven.entry(id).or_default().push(member.into());
            }
        }
        for (id, members) in proven {
            self.emit(Event::Proven {
                group: Hex(group.id.into()),
                id: Hex(id.into()),
                members,
            });
        }
        Some(())
    }

    /// Returns what it proves about one of the application's posts. Spec GRP-15, GRP-19.
    fn on_receipt(
        &mut self,
        group: &mut Group,
        from: PublicKey,
        bytes: &Receipt,
    ) -> Option<(ShortId, PublicKey)> {
        let (now, mut r) = (self.now, Reader(bytes));
        let (id, number, proof) = (
            r.array()?,
            usize::from(u16::from_le_bytes(r.array()?)),
            r.array()?,
        );
        let held = group
            .posts
            .all
            .get_mut(&id)
            .filter(|held| held.owed.has(number))?;
        let (member, is_hub) = (held.key(number), !held.standbys.is_empty());
        if held.is_own() {
            (receipt(self.node.keys(), &member, &held.hash, &member) == Some(proof)
                || planted!(trusts_the_hub))
            .then_some(())?;
        } else {
            (member == from).then_some(())?;
            group
                .outgoing
                .all
                .entry((held.key(held.author), false))
                .or_default()
                .push(*bytes);
        }
        held.owed.set(number, false);
        held.queue.set(number, false);
        if matches!(held.plan, Plan::HandOver { hub, .. } if hub == number) {
            held.plan = Plan::StandBy(now.plus(if planted!(author_stops) {
                super::DAY
            } else {
                TURN.times(3)
            }));
        }
        group.posts.unsaved.insert(id);
        group
            .outgoing
            .report_by(now.plus(COLLECT[usize::from(!is_hub)]));
        if let Some(peer) = group.peers.get_mut(&member) {
            peer.is_silent = false;
            if member == from && core::mem::take(&mut peer.is_owed_more) {
                peer.offer_by(now.plus(COLLECT[0]));
            }
        }
        (held.is_own() && held.post()?.kind != crate::wire::group::ENTRIES).then_some((id, member))
    }

    /// Spec GRP-11.
    pub(super) fn on_have(
        &mut self,
        group: &mut Group,
        from: PublicKey,
        prove: bool,
        ids: &[ShortId],
    ) -> Option<()> {
        let (now, mut lacking) = (self.now, Vec::new());
        let is_missing = |id: &ShortId| !group.posts.all.contains_key(id);
        group.outgoing.wanted.keep_only(now, is_missing);
        for id in ids {
            if group.posts.all.contains_key(id) {
                prove.then(|| self.prove(group, id, from, true));
            } else if group.outgoing.wanted.should_ask(now, *id, from) {
                lacking.push(*id);
            }
        }
        if !prove {
            group
                .catching_up
                .note_answer(now, from, !lacking.is_empty());
        }
        (!lacking.is_empty()).then(|| self.tell_live(&group.id, from, &Frame::Want(&lacking)))
    }

    pub(super) fn send_receipts(&mut self, group: &mut Group) {
        let reports = group.is_due(self.now, group.outgoing.report_at);
        for ((to, is_live), receipts) in group
            .outgoing
            .all
            .take_if(|(_, is_live), _| *is_live || reports)
        {
            for frame in receipts.chunks(RECEIPTS_IN_FRAME).map(Frame::Receipts) {
                if is_live {
                    self.tell_live(&group.id, to, &frame);
                } else {
                    let _its_author_asks_again = self.tell(&group.id, to, &frame);
                }
            }
        }
        if !reports {
            return;
        }
        group.outgoing.report_at = None;
        for id in core::mem::take(&mut group.posts.unsaved) {
            let Some(held) = group.posts.all.get(&id) else {
                continue;
            };
            self.store_owed(&group.id, held);
            for standby in held
                .standbys
                .iter()
                .filter(|standby| !held.owed.has(**standby))
            {
                self.tell_live(
                    &group.id,
                    held.key(*standby),
                    &Frame::Owed {
                        post: id,
                        bits: &held.owed.0,
                    },
                );
            }
        }
    }
}
