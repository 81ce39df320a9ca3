//! Connects and disconnects the nodes of a village.

use super::*;

impl Village {
    pub(super) fn links_of(&self, house: usize) -> impl Iterator<Item = LinkId> {
        let range = self.ends.range((house, 0)..=(house, u32::MAX));
        range.map(|((_, link), _)| LinkId(*link))
    }

    /// The links from one house to another, as the first one names them.
    pub fn links(&self, from: usize, to: usize) -> Vec<LinkId> {
        let range = self.ends.range((from, 0)..=(from, u32::MAX));
        let to = range.filter(|(_, end)| end.house == to);
        to.map(|((_, link), _)| LinkId(*link)).collect()
    }

    /// Connects two houses; returns the links' numbers at each end.
    pub fn link(&mut self, a: usize, b: usize, wire: Wire) -> (LinkId, LinkId) {
        let (la, lb) = (LinkId(self.next_link), LinkId(self.next_link + 1));
        self.next_link += 2;
        let end = |house, link| End {
            house,
            link,
            wire,
            up: true,
            busy_until: 0,
        };
        self.ends.insert((a, la.0), end(b, lb));
        self.ends.insert((b, lb.0), end(a, la));
        let (ka, kb) = (self.key(a), self.key(b));
        self.input(a, up(la, kb, wire, true));
        self.input(b, up(lb, ka, wire, false));
        (la, lb)
    }

    /// Cuts a link; both ends learn of it.
    pub fn cut(&mut self, a: usize, link: LinkId) {
        let Some(end) = self.ends.remove(&(a, link.0)) else {
            return;
        };
        self.ends.remove(&(end.house, end.link.0));
        for (house, link) in [(a, link), (end.house, end.link)] {
            if !self.houses[house].frozen {
                self.input(house, Input::Link(LinkEvent::Down { link }));
            }
        }
    }

    /// Cuts every link between two houses.
    pub fn part(&mut self, a: usize, b: usize) {
        for link in self.links(a, b) {
            self.cut(a, link);
        }
    }

    /// Makes a link carry nothing (or again) without telling either end.
    pub fn deafen(&mut self, a: usize, link: LinkId, deaf: bool) {
        let Some(end) = self.ends.get_mut(&(a, link.0)) else {
            return;
        };
        end.up = !deaf;
        let other = (end.house, end.link.0);
        if let Some(end) = self.ends.get_mut(&other) {
            end.up = !deaf;
        }
    }

    /// Changes a link's character for what is sent from now on.
    pub fn rewire(&mut self, a: usize, link: LinkId, wire: Wire) {
        let end = self.ends.get_mut(&(a, link.0)).expect("a link");
        end.wire = wire;
        let other = (end.house, end.link.0);
        self.ends.get_mut(&other).expect("its other end").wire = wire;
    }
}

pub fn up(link: LinkId, peer: PublicKey, wire: Wire, dialed: bool) -> Input<'static> {
    Input::Link(LinkEvent::Up {
        link,
        peer,
        mtu: wire.mtu,
        max_frame: wire.max_frame,
        dialed,
        observed: &[],
    })
}
