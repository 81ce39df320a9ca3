//! A UDP proxy on loopback between one dialler and one listener. It records, drops and holds back packets.
#![allow(dead_code, reason = "the tests of two crates each use a part")]

use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use tokio::net::UdpSocket;
use tokio::task::JoinHandle;

/// What the proxy does, and what it has seen.
#[derive(Default)]
pub(crate) struct Path {
    /// Drops everything.
    pub(crate) cut: bool,
    /// Drops one packet in so many; 0 drops none.
    pub(crate) lose_every: usize,
    /// Holds back the listener's packets, so that the dialler never gets past its first flight.
    pub(crate) hold: bool,
    /// Forwards from another port, like a NAT with a new mapping. The old port is dead.
    pub(crate) remapped: bool,
    /// Forwards to this listener instead.
    pub(crate) listener: Option<SocketAddr>,
    /// The dialler's packets, dropped or not.
    pub(crate) recorded: Vec<Vec<u8>>,
    /// The listener's packets that are held back.
    pub(crate) held: Vec<Vec<u8>>,
    count: usize,
}

impl Path {
    fn passes(&mut self) -> bool {
        self.count += 1;
        !self.cut && !self.count.is_multiple_of(self.lose_every)
    }
}

pub(crate) struct Proxy {
    pub(crate) addr: SocketAddr,
    path: Arc<Mutex<Path>>,
    task: JoinHandle<()>,
}

impl Proxy {
    pub(crate) async fn to(listener: SocketAddr) -> Self {
        let sockets = [bind().await, bind().await, bind().await];
        let addr = sockets[0].local_addr().unwrap();
        let path = Arc::<Mutex<Path>>::default();
        let task = tokio::spawn(forward(sockets, listener, path.clone()));
        Self { addr, path, task }
    }

    pub(crate) fn path(&self) -> MutexGuard<'_, Path> {
        self.path.lock().unwrap()
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn bind() -> UdpSocket {
    UdpSocket::bind("127.0.0.1:0").await.unwrap()
}

async fn forward(sockets: [UdpSocket; 3], listener: SocketAddr, path: Arc<Mutex<Path>>) {
    let [front, old, new] = &sockets;
    let back = || {
        if path.lock().unwrap().remapped {
            new
        } else {
            old
        }
    };
    let (mut there, mut here, mut dialler) = ([0; 2_048], [0; 2_048], None);
    loop {
        tokio::select! {
                    Ok((len, from)) = front.recv_from(&mut there) => {
                        path.lock().unwrap().recorded.push(there[..len].to_vec());
                        dialler = Some(from);
                        if path.lock().unwrap().passes() {
        let listener = path.lock().unwrap().listener.unwrap_or(listener);
                            let _ = back().send_to(&there[..len], listener).await;
                        }
                    }
                    Ok(len) = back().recv(&mut here) => {
                        let mut path = path.lock().unwrap();
                        if path.passes() {
                            path.held.push(here[..len].to_vec());
                        }
                    }
                    () = tokio::time::sleep(Duration::from_millis(10)) => {}
                }
        if let Some(dialler) = dialler.filter(|_| !path.lock().unwrap().hold) {
            let held = std::mem::take(&mut path.lock().unwrap().held);
            for packet in held {
                let _ = front.send_to(&packet, dialler).await;
            }
        }
    }
}

/// Sends recorded packets from a new port.
pub(crate) async fn replay(packets: &[Vec<u8>], listener: SocketAddr) -> UdpSocket {
    let socket = bind().await;
    for packet in packets {
        socket.send_to(packet, listener).await.unwrap();
    }
    socket
}

/// Waits for a condition, for a minute at most.
pub(crate) async fn eventually(what: &str, mut holds: impl AsyncFnMut() -> bool) {
    let wait = async {
        while !holds().await {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    let waited = tokio::time::timeout(Duration::from_secs(60), wait).await;
    assert!(waited.is_ok(), "never happened: {what}");
}
