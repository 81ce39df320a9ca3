//! The open network's settings and reports of release 0.1.

use crate::config::{Name, NetworkSettings};
use crate::identity::PublicKey;
use crate::report;
use crate::time::Span;
use crate::wire::{CandidateList, open::MAX_NAME};

closed_struct! {
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    Open => config::NetworkSettings {
        wanted: u8,
        most: u8,
        peers: u32,
        heard: u32,
        custody: u32,
        prekeys: bool,
        epoch: Span,
        service: u8,
        name: Option<Name>,
    }
}

convert! {
    NetworkSettings => Open {
        wanted, most, peers, heard, custody, prekeys, epoch, service, name
    }
}

convert! {
    Open => NetworkSettings {
        wanted, most, peers, heard, custody, prekeys, epoch, service, name
    } ..Self::default()
}

impl Default for Open {
    fn default() -> Self {
        NetworkSettings::default().into()
    }
}

closed_struct! {
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    Vitals => report::NetworkStatus {
        neighbours: u32,
        peers: u32,
        serves: bool,
        size: u64,
        size_error: u8,
        look_ups: u32,
        kept: u32,
        kept_bytes: u64,
    }
}

convert! {
    report::NetworkStatus => Vitals {
        neighbours, peers, serves, size, size_error, look_ups, kept, kept_bytes
    }
}

closed_struct! {
    #[derive(Clone, Debug)]
    PeerView => report::PeerInfo {
        key: PublicKey,
        name: Option<heapless::String<MAX_NAME>>,
        time: u32,
        service: u8,
        serves: bool,
        near: bool,
        addresses: CandidateList,
    }
}

impl From<report::PeerInfo> for PeerView {
    fn from(new: report::PeerInfo) -> Self {
        Self {
            key: new.key,
            name: new.name.and_then(|name| name.as_str().try_into().ok()),
            time: new.time,
            service: new.service,
            serves: new.serves,
            near: new.near,
            addresses: new.addresses,
        }
    }
}
