//! The nodes that this node's guests have named as their own guests. Spec GWY-11.

use alloc::vec::Vec;

use crate::api::LinkId;
use crate::egress::HAS_SPARE_LINKS;
use crate::wire::Handle;

/// Each with the link to the guest that has named it, sorted. A link has those of one BEHIND.
#[derive(Clone, Debug, Default)]
pub(crate) struct Behind(Vec<(Handle, LinkId)>);

impl Behind {
    #[inline]
    pub(crate) fn all(&self) -> &[(Handle, LinkId)] {
        if HAS_SPARE_LINKS { &self.0 } else { &[] }
    }

    /// The links whose peers have named a node.
    pub(crate) fn links_to(&self, node: Handle) -> impl Iterator<Item = LinkId> {
        let all = self.all();
        let first = all.partition_point(|(handle, _)| handle.0 < node.0);
        let rest = all.iter().skip(first);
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
        gone
    }
}
