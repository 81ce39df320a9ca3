//! What the seed does to a group.

use tom_core::api::Outgoing;
use tom_core::wire::port::PortHeader;
use tom_engine::api::{MemberRole, request};
use tom_engine::wire::group::Frame;

use super::{Group, Task};
use crate::play::scene::{Scene, scene};
use crate::play::{Done, Player};
use crate::scenario::Action;
use crate::sim::Restore;
use crate::time::Span;

impl Player {
    /// One deed of a node, which may well be impossible.
    pub(super) fn stir(&mut self) -> Done {
        let [node, other] = [(); 2].map(|()| self.draw(self.group.people.into()) as u32);
        let roster = self.group.roster_at(scene!(self), node).unwrap_or_default();
        let admins: Vec<_> = roster
            .iter()
            .filter(|(_, role)| **role != MemberRole::Member)
            .map(|(admin, _)| *admin)
            .collect();
        let admin = admins
            .get(self.draw(admins.len() as u64) as usize)
            .copied()
            .unwrap_or(0);
        // Two plain members stay, so that some post has to arrive.
        let is_exposed = |node: u32| !matches!(node, 1 | 2);
        match self.draw(100) {
            ..45 => self.post(node, 100),
            45..63 => self.invite(admin, other),
            63..70 if is_exposed(other) => self.group.remove(scene!(self), admin, other),
            70..80 if is_exposed(other) => self.act(Action::Admin {
                member: other,
                is: !admins.contains(&other),
            }),
            80..82 if node > 0 && is_exposed(node) => {
                self.decide(node, request::LeaveGroup::new(self.group.id()).force(true))?;
                self.group.truth.person(node).departed = Some(self.sim.now());
                self.group.truth.distrust(node);
                self.group.truth.void_invitations_of(node);
                Ok(())
            }
            80..90 => {
                let (is_clean, back) = (self.draw(2) == 0, Span(self.draw(Span::from_secs(60).0)));
                self.stop(node, is_clean)?;
                self.later(back, node, Task::Act(Action::start(node)));
                Ok(())
            }
            90..94 => self.act(Action::BackUp { node: admin }),
            94..96 => self.act(Action::RollBack {
                node: admin,
                with: Restore::Image,
            }),
            _ => self.group.lie(scene!(self), node),
        }
    }

    /// Both times are exponential, so the first state is drawn with their shares.
    pub(in crate::play) fn come_or_go(
        &mut self,
        node: u32,
        up: Span,
        down: Span,
        is_first: bool,
    ) -> Done {
        let was_up = self.state(node).is_up;
        let is_up = if is_first {
            self.draw(up.0 + down.0) < up.0
        } else {
            !was_up
        };
        match (was_up, is_up) {
            (false, true) => self.start(node)?,
            (true, false) => self.stop(node, true)?,
            _ => {}
        }
        let chance = (self.draw(1 << 32) + 1) as f64 / (1_u64 << 32) as f64;
        self.later(
            Span((-libm::log(chance) * if is_up { up } else { down }.0 as f64) as u64),
            node,
            Task::ComeOrGo(up, down, false),
        );
        Ok(())
    }
}

impl Group {
    /// Tells the author of the last post that every member has it.
    fn lie(&self, scene: &mut Scene<'_>, node: u32) -> Done {
        let (id, number) = self
            .truth
            .numbers
            .iter()
            .max_by_key(|(_, number)| **number)
            .ok_or("there is no post")?;
        let receipt = |member: u16| {
            [&id[..], &member.to_le_bytes(), &[0; 8]]
                .concat()
                .try_into()
                .ok()
        };
        let receipts: Vec<_> = (0..self.people.min(56) as u16)
            .filter_map(receipt)
            .collect();
        let mut bytes = PortHeader::new(tom_engine::wire::name::port("tom.groups"), 0)
            .to_bytes()
            .to_vec();
        Frame::Receipts(&receipts).write(
            self.id.first_chunk().ok_or("there is no group")?,
            &mut bytes,
        );
        let mut message = Outgoing::new(scene.address(self.truth.posts[*number].author).0, &bytes);
        message.on_port = true;
        Ok(scene.sim.send_lie(node, message)?)
    }
}
