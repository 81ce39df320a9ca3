//! What this node declines, by the [table of kinds](crate::kinds). Spec DRV-46.

use alloc::vec::Vec;

use tom_core::config::Profile;
use tom_core::identity::Keys;

use crate::api::{RequestError, reply};
use crate::kinds::{Cell, Kind, Promise};
use crate::messenger::Messenger;
use crate::{HAS_BUS, TransportKind};

const NO_HOLDER: &str =
    "none of its peers is in the open network, so it has to be online together with the other end";
const NO_GATEWAY: &str =
    "no gateway holds its mail, so it has to be online together with the other end";
const NOT_VOUCHED_FOR: &str = "it has no gateway that holds its mail and announces it, so it may have to be online \
                               together with the other end, and only nearby nodes may find it";
const NO_DIRECTORY: &str = "it has no gateway that searches the open network, so it finds only the subscribers that \
                            its own peers know of";
const LEFT_IN_STORE: &str = "stored messages have found no room in this run's tables; `outbox` does not list them, and \
                             later ones overtake them";

/// The kinds that a node is of at the moment, as far as it can tell and they decline anything.
pub(super) struct Declines {
    kinds: [Option<Kind>; 4],
    stores_decisions: bool,
    has_only_closed_peers: bool,
    has_left_messages: bool,
    /// It is a guest, and no peer says that it leads to the open network.
    lacks_gateway: bool,
    /// It is a guest, and its gateway does not do that for it.
    lacks_holder: bool,
    lacks_directory: bool,
}

impl Declines {
    pub(super) fn of<K: Keys>(messenger: &mut Messenger<K>) -> Self {
        let guest = guest_kind(messenger);
        let has_only_closed_peers = messenger.base.node.has_only_closed_peers();
        let gateway = guest.and_then(|_| messenger.base.gateway());
        let settings = messenger.base.node.settings();
        Self {
            kinds: [
                (!settings.durable).then_some(Kind::WithoutStore),
                settings.open.is_none().then_some(Kind::Closed),
                (settings.profile == Profile::Leaf).then_some(Kind::Leaf),
                guest,
            ],
            stores_decisions: messenger.base.outputs.stores_decisions(),
            has_only_closed_peers,
            lacks_gateway: guest.is_some() && gateway.is_none_or(|it| it.depth == 0),
            lacks_holder: guest.is_some() && gateway.is_none_or(|it| !it.holds_mail),
            lacks_directory: guest.is_some() && gateway.is_none_or(|it| !it.locates),
            has_left_messages: messenger.outbox.has_left_messages(),
        }
    }

    fn cell(&self, promise: Promise) -> Cell {
        // The command stores decisions even without a store for mail.
        let has_store = promise == Promise::Blocks && self.stores_decisions;
        let kinds = self.kinds.into_iter().flatten();
        let mut cells = kinds
            .filter(|kind| !(has_store && *kind == Kind::WithoutStore))
            .map(|kind| kind.cell(promise));
        let declined = cells.find(|cell| *cell != Cell::Kept);
        declined.unwrap_or_else(|| self.cell_of_this_run(promise))
    }

    /// What its kind keeps, but only with the right peers and enough room.
    const fn cell_of_this_run(&self, promise: Promise) -> Cell {
        match promise {
            Promise::MailForIt | Promise::MailFromIt | Promise::Healing
                if self.has_only_closed_peers =>
            {
                Cell::GivenUp(NO_HOLDER)
            }
            // A closed gateway cannot tell whether its peers announce its guests.
            Promise::MailForIt if self.lacks_gateway || self.lacks_holder => {
                Cell::GivenUp(NOT_VOUCHED_FOR)
            }
            Promise::MailFromIt if self.lacks_holder => Cell::GivenUp(NO_GATEWAY),
            Promise::Topics if self.lacks_directory => Cell::GivenUp(NO_DIRECTORY),
            Promise::Order if self.has_left_messages => Cell::GivenUp(LEFT_IN_STORE),
            Promise::MailForIt
            | Promise::MailFromIt
            | Promise::Order
            | Promise::Recall
            | Promise::Blocks
            | Promise::Healing
            | Promise::Calls
            | Promise::Files
            | Promise::Groups
            | Promise::Topics => Cell::Kept,
        }
    }

    /// What the reply to a request for this promise has to say. An error: the request is refused.
    pub(super) fn check(&self, promise: Promise) -> Result<Option<&'static str>, RequestError> {
        match self.cell(promise) {
            Cell::Kept => Ok(None),
            Cell::GivenUp(what) => Ok(Some(what)),
            Cell::Refused(code, why) => Err(RequestError::coded(code, why)),
        }
    }

    pub(super) fn list(&self) -> Vec<reply::Declined> {
        let declined = |promise: Promise| {
            Some(reply::Declined {
                promise: promise.name().into(),
                reason: self.cell(promise).reason()?.into(),
            })
        };
        Promise::ALL.into_iter().filter_map(declined).collect()
    }
}

/// A node cannot tell whether its gateway is a guest too.
fn guest_kind<K: Keys>(messenger: &mut Messenger<K>) -> Option<Kind> {
    if !crate::HAS_CARRIERS {
        return None;
    }
    let network = &mut messenger.network;
    let has_bus = HAS_BUS && network.carriers.mesh().is_some();
    let mut links = network.links();
    if links.any(|(_, link)| link.transport != TransportKind::Carrier) {
        None
    } else if network.links().any(|(id, _)| !network.is_metered(id)) {
        Some(Kind::GuestOnLine)
    } else if has_bus {
        Some(Kind::GuestOnBus)
    } else {
        network.links().next().map(|_| Kind::MeteredGuest)
    }
}
