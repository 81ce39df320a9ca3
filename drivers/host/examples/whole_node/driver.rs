//! The driver. The numbers in its comments are those of the duties in the documentation of `tom-engine`.

use std::error::Error;
use std::net::{SocketAddr, UdpSocket};
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread;
use std::time::Duration;

use tom_core::api::SocketId;
use tom_core::time::{Instant, Span};
use tom_engine::api::{Event, Reply, Request, RequestError};
use tom_engine::{Engine, Message, Output, Setup};
use tom_host::{Identity, clock};

use super::folder::Folder;

/// Beyond this many waiting inputs, the socket drops packets and the application waits.
const MAX_WAITING_INPUTS: usize = 1_024;
const MAX_PACKET: usize = 65_535;
const CLOCK_INTERVAL: Span = Span::from_secs(60);
/// How soon the thread that reads the socket notices that the driver has gone.
const READ_TIMEOUT: Duration = Duration::from_millis(100);

pub(crate) enum Input {
    Request(Request),
    Packet(SocketAddr, Vec<u8>),
    Stop,
}

/// What the application hears.
pub(crate) enum News {
    Reply(Result<Reply, RequestError>),
    Event(Event),
    /// It is confirmed once the application has returned.
    Message(Message),
}

pub(crate) struct Driver {
    engine: Engine<Identity>,
    socket: Arc<UdpSocket>,
    folder: Folder,
    sender: SyncSender<Input>,
    inputs: Receiver<Input>,
    clock_due: Instant,
}

impl Driver {
    pub(crate) fn start(
        identity: Identity,
        records: &Path,
        socket: UdpSocket,
    ) -> Result<Self, Box<dyn Error>> {
        let mut setup = Setup::durable();
        setup.config.files = true;

        // 1. Start.
        let now = clock::now();
        let mut engine = setup.start(identity, &tom_host::seed()?, now, clock::unix_ms())?;
        let folder = Folder::open(records)?;
        for (key, record) in folder.load(clock::unix())? {
            let restored = engine.restore(now, key, record.version, &record.bytes, Span::ZERO);
            if let Err(refusal) = restored {
                eprintln!("a record is left out: {refusal}");
            }
        }
        engine.advertise(now, &[socket.local_addr()?]);

        let (sender, inputs) = sync_channel(MAX_WAITING_INPUTS);
        socket.set_read_timeout(Some(READ_TIMEOUT))?;
        let socket = Arc::new(socket);
        read_packets(&socket, sender.clone());
        Ok(Self {
            engine,
            socket,
            folder,
            sender,
            inputs,
            clock_due: now.plus(CLOCK_INTERVAL),
        })
    }

    pub(crate) fn inputs(&self) -> SyncSender<Input> {
        self.sender.clone()
    }

    /// Runs the node until [`Input::Stop`].
    pub(crate) fn run(mut self, mut application: impl FnMut(News)) {
        loop {
            self.drain(&mut application);
            let deadline = self.engine.deadline().unwrap_or(self.clock_due);
            let wait = deadline.min(self.clock_due).since(clock::now());
            let input = self
                .inputs
                .recv_timeout(Duration::from_millis(wait.as_millis()));
            let now = clock::now();
            match input {
                Ok(Input::Request(request)) => {
                    if let Err(refusal) = self.engine.request(now, request) {
                        application(News::Reply(Err(refusal.into())));
                    }
                }
                Ok(Input::Packet(from, mut bytes)) => {
                    let socket = SocketId::LISTENER;
                    let _is_sent_again = self.engine.packet(now, socket, from.into(), &mut bytes);
                }
                Ok(Input::Stop) => break,
                Err(_timeout) => {}
            }
            self.keep_time(now);
        }
        self.engine.announce_stop(clock::now());
        self.drain(&mut application);
    }

    /// 4. Time.
    fn keep_time(&mut self, now: Instant) {
        let unix_ms = clock::unix_ms();
        if self.clock_due <= now || self.engine.clock_has_jumped(now, unix_ms) {
            self.engine.clock(now, unix_ms);
            self.clock_due = now.plus(CLOCK_INTERVAL);
        }
        if self.engine.deadline().is_some_and(|due| due <= now) {
            self.engine.tick(now);
        }
    }

    fn drain(&mut self, application: &mut impl FnMut(News)) {
        loop {
            // 2. Poll.
            while let Some(output) = self.engine.poll() {
                self.carry_out(output, application);
            }
            // 3. Send. That may unblock a link, so there may be more to poll.
            let Some(batch) = self.engine.packets() else {
                return;
            };
            for packet in batch.packets() {
                let _counts_as_loss = self.socket.send_to(packet, batch.path.remote);
            }
            self.engine.packets_sent();
        }
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the others are for what this driver has not switched on"
    )]
    fn carry_out(&mut self, output: Output, application: &mut impl FnMut(News)) {
        match output {
            Output::Reply { result, .. } => application(News::Reply(result)),
            Output::Event(event) => application(News::Event(event)),
            Output::Check { remote, bytes, .. } => {
                let _counts_as_loss = self.socket.send_to(&bytes, remote);
            }
            // 5. Store.
            Output::Store {
                key,
                version,
                expires,
                bytes,
                ..
            } => {
                let ok = self.folder.write(key, version, expires, &bytes).is_ok();
                let _restoring_has_ended = self.engine.stored(clock::now(), key, version, ok);
            }
            Output::Forget(key) => self.folder.remove(key),
            // 6. Confirm.
            Output::Message(message) => {
                let id = message.id;
                application(News::Message(message));
                let _may_have_expired = self.engine.confirm(clock::now(), id);
            }
            // 7. Answer. A node with much to do would give this to another thread.
            Output::File(job) => {
                let answer = tom_host::take_file_steps(job.steps);
                self.engine.file_job_done(clock::now(), job.ticket, answer);
            }
            _ => {}
        }
    }
}

/// Passes on the socket's packets for as long as the driver has it.
fn read_packets(socket: &Arc<UdpSocket>, inputs: SyncSender<Input>) {
    let socket = Arc::downgrade(socket);
    thread::spawn(move || {
        let mut buffer = vec![0; MAX_PACKET];
        while let Some(socket) = socket.upgrade() {
            if let Ok((len, from)) = socket.recv_from(&mut buffer) {
                let _driver_has_gone = inputs.send(Input::Packet(from, buffer[..len].to_vec()));
            }
        }
    });
}
