//! Moves packets between the sockets and the engine.

use tom_core::api::SocketId;
use tom_core::wire::punch::is_check;

use super::Driver;
use crate::endpoint::Path;
use crate::socket::Intake;

impl Driver {
    /// Reads the listener and one extra socket once; false when there was nothing.
    pub(super) fn read(&mut self) -> bool {
        let mut intake = std::mem::take(&mut self.intake);
        let some = self.socket.get_ref().receive(&mut intake);
        if some {
            self.feed(SocketId::LISTENER, &mut intake);
        }
        let extra = self
            .extras
            .read(|extra| extra.get_ref().receive(&mut intake).then_some(()));
        if let Some((socket, ())) = extra {
            self.feed(SocketId(socket), &mut intake);
        }
        self.intake = intake;
        some || extra.is_some()
    }

    fn feed(&mut self, socket: SocketId, intake: &mut Intake) {
        self.engine.hurry(intake.is_full());
        for (path, bytes) in intake.packets() {
            let Some(remote) = self.nat64.translator.inbound(path.remote) else {
                continue;
            };
            let check = is_check(bytes);
            if check || self.extras.routes.admit(socket.0, remote) {
                let fed = self
                    .engine
                    .packet(self.now, socket, Path { remote, ..path }, bytes);
                if check || fed.is_err() {
                    self.drain();
                }
            }
        }
    }

    /// Drains the engine, and writes its packets until the socket is full.
    pub(super) fn flush(&mut self) {
        self.stuck = false;
        self.drain();
        while !self.stuck && self.engine.packets().is_some() {
            while let Some(batch) = self.engine.packets() {
                let to = self.nat64.on_wire(batch.path.remote);
                if let Some(extra) = self.extras.towards(batch.path.remote) {
                    let _lost_if_full = extra.get_ref().send_to(to, batch);
                } else if !self.socket.get_ref().send_to(to, batch) {
                    self.stuck = true;
                    break;
                }
                self.engine.packets_sent();
            }
            self.engine.set_segments(self.socket.get_ref().segments());
            self.drain();
        }
    }
}
