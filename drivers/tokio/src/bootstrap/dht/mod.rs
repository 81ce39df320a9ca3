//! A read-only node of the BitTorrent DHT, on the listening socket. It sends nothing until it is asked for an item.
//!
//! | file | subject |
//! |---|---|
//! | `board.rs` | the slots of a rendezvous |
//! | `directory.rs` | the records of `--public` |
//! | `lookup.rs`, `search.rs` | finding an item's nodes, and whom to believe |
//! | `client.rs`, `krpc.rs` | queries and replies, and their bytes |
//! | `known.rs`, `upgrade.rs` | the ways in, and the file `dht` |

mod board;
mod client;
mod directory;
mod known;
mod krpc;
mod lookup;
mod search;
mod upgrade;

use std::net::SocketAddr;
use std::sync::Arc;

use tokio::sync::{mpsc::WeakSender, oneshot};
use tokio::task::JoinSet;
use tom_engine::{BoardAnswer, Slot};
use tom_host::{Identity, clock};

use super::{Bootstrap, Sources};
use crate::media::Engine;
use crate::pump::Command;
use board::Board;
use client::Client;
use directory::Directory;
use known::Known;

pub(crate) struct Dht {
    board: Arc<Board>,
    /// They end with the node.
    tasks: JoinSet<()>,
}

impl Dht {
    pub(crate) fn new(sources: &Sources, identity: &Identity, pump: WeakSender<Command>) -> Self {
        let file = sources.data.as_ref().map(|dir| dir.join("dht"));
        let known = Known::open(sources.dht_routers.clone(), file);
        let client = Arc::new(Client::new(pump, known));
        let mut tasks = JoinSet::new();
        if sources.public {
            let directory = Directory::new(client.clone(), identity.clone());
            tasks.spawn(async move { _ = directory.run().await });
        }
        let board = Arc::new(Board::new(client));
        Self { board, tasks }
    }
}

impl Bootstrap {
    pub(crate) fn take_dht_packet(&self, from: SocketAddr, packet: &[u8], engine: &mut Engine) {
        if let SocketAddr::V4(addr) = from
            && let Some(dht) = &self.dht
            && let Some(seen_at) = dht.board.client.take_packet(addr, packet)
        {
            engine.seen_by_board(from, seen_at);
        }
    }

    /// Writes this record, or without one reads the slot. The engine then gets its answer.
    pub(crate) fn use_slot(&mut self, slot: Slot, record: Option<Vec<u8>>) {
        let Some(dht) = &mut self.dht else { return };
        while dht.tasks.try_join_next().is_some() {}
        let board = dht.board.clone();
        dht.tasks.spawn(async move {
            let report = |answer: BoardAnswer| {
                (board.client)
                    .in_pump(move |pump| pump.engine.board_answered(clock::now(), slot, &answer))
            };
            if let Some(record) = record {
                report(board.write(slot, record).await).await;
            } else {
                let (asker, answer) = oneshot::channel();
                let reported = async { report(answer.await.ok()?).await };
                futures_util::future::join(board.read(slot, asker), reported).await;
            }
        });
    }

    /// This node's own addresses have changed.
    pub(crate) fn note_new_network(&self) {
        if let Some(dht) = &self.dht {
            dht.board.client.note_new_network();
        }
    }
}
