//! The nodes that this node's guests have named as their own guests. Spec GWY-11.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use crate::api::LinkId;
use crate::wire::Handle;

/// The names of all links together.
const CAPACITY: usize = 1_024;

/// Each with the link to the guest that has named it, sorted. A link has those of one BEHIND.
#[derive(Clone, Debug, Default)]
pub(crate) struct Named(Vec<(Handle, LinkId)>);

impl Named {
    pub(crate) fn all(&self) -> &[(Handle, LinkId)] {
        &self.0
    }

    /// The links whose peers have named a node.
    pub(crate) fn links_to(&self, node: Handle) -> impl Iterator<Item = LinkId> {
        let first = self.0.partition_point(|(handle, _)| handle.0 < node.0);
        let rest = self.0.iter().skip(first);
        rest.map_while(move |(handle, link)| (*handle == node).then_some(*link))
    }

    /// Replaces what a link's peer has named. Returns the nodes that it no longer names.
    pub(crate) fn replace(&mut self, link: LinkId, named: &[Handle]) -> Vec<Handle> {
        let earlier = self.0.extract_if(.., |(_, other)| *other == link);
        let gone = earlier.map(|it| it.0).filter(|it| !named.contains(it));
        let gone = gone.collect();
        for node in named {
            let key = |(handle, link): &(Handle, LinkId)| (handle.0, link.0);
            if let Err(at) = self.0.binary_search_by_key(&(node.0, link.0), key) {
                self.0.insert(at, (*node, link));
            }
        }
        if self.0.len() > CAPACITY {
            self.cut_to_shares();
        }
        gone
    }

    /// Max-min fairness: the link with the most names loses one, until all fit.
    fn cut_to_shares(&mut self) {
        let mut shares = BTreeMap::<LinkId, usize>::new();
        for (_, link) in &self.0 {
            *shares.entry(*link).or_default() += 1;
        }
        for _ in CAPACITY..self.0.len() {
            shares
                .values_mut()
                .max()
                .into_iter()
                .for_each(|it| *it -= 1);
        }
        self.0.retain(|(_, link)| {
            let left = shares.entry(*link).or_default();
            core::mem::replace(left, left.saturating_sub(1)) > 0
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_that_fill_the_table_leave_a_small_site_its_names() {
        let names = |link: u8, count| {
            Vec::from_iter((0..count).map(|it| Handle([link, it, 0, 0, 0, 0, 0, 1])))
        };
        let mut named = Named::default();
        named.replace(LinkId(0), &names(0, 5));
        for link in 1..100 {
            named.replace(LinkId(link.into()), &names(link, 64));
        }
        named.replace(LinkId(100), &names(100, 5));
        assert_eq!(named.all().len(), CAPACITY);
        for node in [names(0, 5), names(100, 5)].concat() {
            assert_eq!(named.links_to(node).count(), 1);
        }
    }
}
