//! Finds the device: at one of its addresses, or by waiting until it dials.

use std::net::{SocketAddr, ToSocketAddrs, UdpSocket};
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use tom_core::identity::{PublicKey, XPublic};

use super::clock::{SECOND, now};
use super::handshake::{DeviceInit, INIT_LEN};
use super::probe::Probe;
use super::wire::{POLL, Wire};
use crate::craft::{Peer, hex};

/// What the user has chosen.
#[derive(Clone)]
pub(crate) struct Options {
    pub(crate) identity: Peer,
    /// The device may accept no other identity.
    pub(crate) is_only_peer: bool,
    pub(crate) patience: Duration,
    pub(crate) tcp_port: Option<u16>,
}

/// The device under test.
pub(crate) struct Target {
    pub(super) options: Options,
    /// Its seed is unknown.
    pub(super) device: Peer,
    pub(super) place: SocketAddr,
    /// The socket that the device has dialled. It may hear no other.
    pub(super) dialled: Option<UdpSocket>,
    /// Set if the tester has started the device.
    pub(crate) inviter: Option<Inviter>,
}

/// The maker of a device's invite, and its place.
pub(crate) struct Inviter {
    pub(crate) identity: Peer,
    pub(crate) socket: UdpSocket,
    /// The place of the relay that the invite names. It never answers.
    pub(crate) relay: UdpSocket,
}

impl Target {
    fn new(options: &Options, key: &PublicKey, place: SocketAddr) -> Self {
        let device = Peer {
            seed: String::new(),
            pk: hex(key.as_bytes()),
            handle: key.handle().0.to_vec(),
        };
        Self {
            options: options.clone(),
            device,
            place,
            dialled: None,
            inviter: None,
        }
    }

    /// The first of the device's own addresses that answers an INIT.
    pub(crate) fn dial(options: &Options, device: &tom_engine::Peer) -> Result<Self> {
        let mut failure = anyhow!("no host of it has an IP address");
        let resolved = device
            .hosts()
            .filter_map(|host| host.to_socket_addrs().ok());
        for place in resolved.flatten() {
            let target = Self::new(options, &device.address, place);
            match target.knock() {
                Ok(()) => return Ok(target),
                Err(error) => failure = error.context(place),
            }
        }
        Err(failure)
    }

    fn knock(&self) -> Result<()> {
        let mut probe = Probe::new(self, self.options.identity.clone(), self.wire()?);
        let answer = probe.resp_to(&probe.init()?.packet);
        // A device that is dialling this identity may answer with its own INIT. Spec NLK-20.
        match probe.inits().pop() {
            Some(init) => probe.accept(&init),
            None => answer.map(drop),
        }
    }

    /// The first device that dials this socket.
    pub(crate) fn await_dial(options: &Options, socket: UdpSocket) -> Result<Self> {
        let (packet, place) = first_init(options, &socket)?;
        let init = DeviceInit::read(&options.identity, &packet)?;
        let x_public = XPublic(init.x_public.as_slice().try_into()?);
        let key = PublicKey::from_x(&x_public, init.flags & 1 == 1).ok();
        let mut target = Self::new(options, &key.context("its key is weak")?, place);
        socket.connect(place)?;
        target.dialled = Some(socket);
        Probe::new(&target, options.identity.clone(), target.wire()?).accept(&packet)?;
        Ok(target)
    }

    pub(super) fn takes_strangers(&self) -> bool {
        !self.options.is_only_peer
    }

    /// The inviter's end of the way to the device, where the device's dials so far are waiting.
    pub(super) fn inviter(&self) -> Result<Option<(Peer, Wire)>> {
        let Some(Inviter {
            identity, socket, ..
        }) = &self.inviter
        else {
            return Ok(None);
        };
        socket.connect(self.place)?;
        socket.set_read_timeout(Some(POLL))?;
        Ok(Some((identity.clone(), Wire::Udp(socket.try_clone()?))))
    }

    pub(super) fn wire(&self) -> Result<Wire> {
        match &self.dialled {
            Some(socket) => Ok(Wire::Udp(socket.try_clone()?)),
            None => Wire::udp(self.place),
        }
    }
}

fn first_init(options: &Options, socket: &UdpSocket) -> Result<(Vec<u8>, SocketAddr)> {
    let until = now() + 60 * SECOND + options.patience;
    let mut buffer = [0; INIT_LEN + 1];
    socket.set_read_timeout(Some(POLL))?;
    while now() < until {
        if let Ok((len, place)) = socket.recv_from(&mut buffer)
            && DeviceInit::read(&options.identity, &buffer[..len]).is_ok()
        {
            return Ok((buffer[..len].to_vec(), place));
        }
    }
    bail!("no valid INIT for this identity came in a minute")
}
