//! A read-only node of the BitTorrent DHT, on the listening socket. It sends nothing until it is asked for an item.
//!
//! | file | subject |
//! |---|---|
//! | `board.rs` | the slots of a rendezvous |
//! | `directory.rs` | the records of `--public` |
//! | `lookup.rs` | finding an item's nodes |
//! | `client.rs`, `krpc.rs` | queries and replies, and their bytes |
//! | `known.rs` | the ways in, and the file `dht` |

mod board;
mod client;
mod directory;
mod known;
mod krpc;
mod lookup;

use std::net::SocketAddr;
use std::sync::Arc;

use tokio::sync::mpsc::WeakSender;
use tokio::task::JoinSet;
use tom_engine::Slot;
use tom_host::{Identity, clock};

use super::{Bootstrap, Sources};
use crate::Error;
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
    pub(crate) fn new(
        sources: &Sources,
        identity: &Identity,
        pump: WeakSender<Command>,
    ) -> Result<Self, Error> {
        let file = sources.data.as_ref().map(|dir| dir.join("dht"));
        let known = Known::open(sources.dht_routers.clone(), file);
        let client = Arc::new(Client::new(tom_host::random()?, pump, known));
        let mut tasks = JoinSet::new();
        if sources.public {
            let directory = Directory::new(client.clone(), identity.clone());
            tasks.spawn(async move { _ = directory.run().await });
        }
        let board = Arc::new(Board::new(client));
        Ok(Self { board, tasks })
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
            let answer = match record {
                Some(record) => board.write(slot, record).await,
                None => board.read(slot).await,
            };
            let client = &board.client;
            client
                .in_pump(move |pump| pump.engine.board_answered(clock::now(), slot, &answer))
                .await;
        });
    }
}
