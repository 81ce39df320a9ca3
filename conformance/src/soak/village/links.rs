//! Links, delay and loss.

use anyhow::{Context, Result};
use serde_json::Value;

use super::{DELAY, Village};
use crate::craft::*;

/// Maps sender, receiver and datagram to a delay, or to `None` if the datagram is lost.
pub(super) type Weather = Box<dyn FnMut(usize, usize, &[u8]) -> Option<u64>>;

/// The longest frame of each link, in bytes.
const LONGEST_FRAME: u32 = 65_538;

pub(super) fn calm() -> Weather {
    Box::new(|_, _, _| Some(DELAY))
}

/// One end of a link.
#[derive(Clone, Copy, Debug)]
pub(super) struct Link {
    pub(super) id: u32,
    pub(super) peer: usize,
    /// Its number at the other end.
    pub(super) there: u32,
}

impl Village {
    /// Connects two nodes. `a` is the one that dialled.
    pub(crate) fn join(&mut self, a: usize, b: usize) -> Result<()> {
        let (at_a, at_b) = (self.houses[a].next_link, self.houses[b].next_link);
        self.houses[a].next_link += 1;
        self.houses[b].next_link += 1;
        let link = |id, peer, there| Link { id, peer, there };
        self.houses[a].links.push(link(at_a, b, at_b));
        self.houses[b].links.push(link(at_b, a, at_a));
        for (here, there, link, dialed) in [(a, b, at_a, true), (b, a, at_b, false)] {
            let up = input::up(link, self.pk(there), LONGEST_FRAME, dialed);
            self.input(here, up)?;
        }
        Ok(())
    }

    /// Takes down all links between two nodes.
    pub(crate) fn part(&mut self, a: usize, b: usize) -> Result<()> {
        for (here, there) in [(a, b), (b, a)] {
            let links = &mut self.houses[here].links;
            for link in Vec::from_iter(links.extract_if(.., |it| it.peer == there)) {
                self.input(here, input::link(link.id, "down"))?;
            }
        }
        Ok(())
    }

    /// Makes `a`'s end of a link `blocked` or `writable`.
    pub(crate) fn flow(&mut self, a: usize, b: usize, is: &str) -> Result<()> {
        let links = &self.houses[a].links;
        let link = links.iter().find(|it| it.peer == b).context("no link")?.id;
        self.input(a, input::link(link, is))?;
        Ok(())
    }

    /// From here on every datagram arrives twice.
    pub(crate) const fn twice(&mut self) {
        self.copies = 2;
    }

    /// From here on every datagram arrives once.
    pub(crate) const fn once(&mut self) {
        self.copies = 1;
    }

    /// From here on datagrams take as long as this says, or are lost.
    pub(crate) fn weather(
        &mut self,
        rule: impl FnMut(usize, usize, &[u8]) -> Option<u64> + 'static,
    ) {
        self.weather = Box::new(rule);
    }

    /// From here on datagrams are lost by this rule.
    pub(crate) fn lose(&mut self, mut rule: impl FnMut(usize, usize, &[u8]) -> bool + 'static) {
        self.weather(move |from, to, bytes| (!rule(from, to, bytes)).then_some(DELAY));
    }

    /// Nothing is lost any more.
    pub(crate) fn lose_nothing(&mut self) {
        self.weather = calm();
    }

    pub(super) fn transmit(&mut self, at: usize, output: &Value) -> Result<()> {
        let id = output["link"].as_u64().context("no link")?;
        let links = &self.houses[at].links;
        let known = links.iter().find(|it| u64::from(it.id) == id).copied();
        let Some(link) = known else {
            return Ok(());
        };
        let raw = unhex(&output["bytes"])?;
        if let Some(delay) = (self.weather)(at, link.peer, &raw) {
            let datagram = input::datagram(link.there, &raw);
            for copy in 0..self.copies {
                self.later(delay + 7 * copy, link.peer, datagram.clone());
            }
        }
        Ok(())
    }

    /// A node closed a link: its other end hears of it.
    pub(super) fn closed(&mut self, at: usize, output: &Value) -> Result<()> {
        let id = output["link"].as_u64().context("no link")?;
        let links = &mut self.houses[at].links;
        let place = links.iter().position(|it| u64::from(it.id) == id);
        if let Some(place) = place {
            let link = links.remove(place);
            let gone = input::link(link.there, "down");
            self.later(DELAY, link.peer, gone);
        }
        Ok(())
    }

    /// Feeds a scheduled input, unless its link has gone down.
    pub(super) fn happen(&mut self, at: usize, input: Value) -> Result<()> {
        let up = |link: &Value| self.houses[at].links.iter().any(|it| *link == it.id);
        match input["is"].as_str() {
            Some("datagram") if !up(&input["link"]) => Ok(()),
            Some("down") => {
                let links = &mut self.houses[at].links;
                links.retain(|it| input["link"] != it.id);
                self.input(at, input)
            }
            Some(_) | None => self.input(at, input),
        }
    }
}
