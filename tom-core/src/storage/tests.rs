// Covers: MEM-9

use core::fmt::Write;
use std::string::String;
use std::{env, format, fs, println};

use super::fixed::{LEAF_BUDGET, RELAY_MCU_BUDGET};
use super::{Capacities, Leaf, RelayMcu, Storage};
use crate::bounded::{Block, Bucket, Cell, Slot, TimerCell};
use crate::delivery::{Alias, DecryptedEntry, DeliveredEntry, InboxEntry, Message, Proof};
use crate::egress::{Job, Link};
use crate::routing::{Forward, Probe, Return, Route};
use crate::session::{Contact, Offered, Session};

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../spec/src/memory.md");
const BEGIN: &str = "<!-- generated: memory-table begin -->\n";
const END: &str = "<!-- generated: memory-table end -->";

/// Bytes of one entry of each table, all its bookkeeping included, and how many there are.
fn tables(limits: &Capacities) -> [(&'static str, usize, u32); 15] {
    const fn entry<T>() -> usize {
        size_of::<Slot<T>>() + size_of::<Bucket>()
    }
    const TIMER: usize = size_of::<TimerCell>();
    const ALIAS: usize = entry::<Alias>();
    [
        ("Links", entry::<Link>(), limits.links),
        (
            "Contacts",
            entry::<Contact>() + size_of::<crate::flow::LiveWindow>(),
            limits.contacts,
        ),
        ("Sessions", entry::<Session>(), limits.sessions),
        ("Pending", entry::<Offered>(), limits.pending),
        ("Outbox", entry::<Message>() + TIMER + ALIAS, limits.outbox),
        ("Proofs", entry::<Proof>() + ALIAS, limits.proofs),
        ("Inbox", entry::<InboxEntry>(), limits.inbox),
        ("Opened", entry::<DecryptedEntry>(), limits.opened),
        ("Delivered", entry::<DeliveredEntry>(), limits.delivered),
        ("Forwards", entry::<Forward>() + TIMER, limits.forwards),
        ("Returns", entry::<Return>(), limits.returns),
        ("Routes", entry::<Route>(), limits.routes),
        ("Asks", entry::<Probe>() + TIMER, limits.asks),
        ("Jobs", size_of::<Cell<Job>>(), limits.jobs),
        ("Blocks", size_of::<Block>(), limits.blocks),
    ]
}

fn page_table() -> String {
    let sizes = [
        ("leaf", Leaf::new().capacities()),
        ("relay-mcu", RelayMcu::new().capacities()),
        ("sim-light", Capacities::sim_light()),
        ("sim-full", Capacities::sim_full()),
        ("phone", Capacities::phone()),
        ("router", Capacities::router()),
        ("desktop", Capacities::desktop()),
        ("server", Capacities::server()),
    ];
    let mut text = String::from(
        "Entries per named size, and bytes per entry with all bookkeeping, on a 64-bit machine with \
         feature `alloc`:\n\n| table | bytes |",
    );
    let mut line = String::from("\n|---|---:|");
    for (name, _) in &sizes {
        let _ = write!(text, " {name} |");
        line.push_str("---:|");
    }
    text.push_str(&line);
    for (at, (name, bytes, _)) in tables(&Capacities::desktop()).iter().enumerate() {
        let _ = write!(text, "\n| {name} | {bytes} |");
        for (_, limits) in &sizes {
            let _ = write!(text, " {} |", tables(limits)[at].2);
        }
    }
    text.push_str("\n| scratch buffer | 1 |");
    for (_, limits) in &sizes {
        let _ = write!(text, " {} |", limits.scratch);
    }
    text.push_str("\n| **all, kB** | |");
    for (_, limits) in &sizes {
        let entries = |(_, bytes, count): &(&str, usize, u32)| bytes * *count as usize;
        let sum: usize = tables(limits).iter().map(entries).sum();
        let _ = write!(
            text,
            " {} |",
            (sum + limits.scratch as usize).div_ceil(1_000)
        );
    }
    let _ = write!(
        text,
        "\n\nWithout an allocator entries are smaller (16-bit slot numbers, fewer parked epochs and \
         next hops, the latest transmission only). There a whole node with its keys takes at most \
         {LEAF_BUDGET} B as `leaf` and {RELAY_MCU_BUDGET} B as `relay-mcu`; a build that takes more \
         does not compile.\n",
    );
    text
}

/// `TOM_BLESS=1 cargo test -p tom-core the_memory_page` writes the table anew.
#[test]
#[cfg(target_pointer_width = "64")]
fn the_memory_page_says_what_the_tables_take() {
    let page = fs::read_to_string(PAGE).expect("the page");
    let (before, rest) = page.split_once(BEGIN).expect("the table's begin");
    let (table, after) = rest.split_once(END).expect("the table's end");
    let wanted = page_table();
    if env::var_os("TOM_BLESS").is_some() {
        fs::write(PAGE, format!("{before}{BEGIN}{wanted}{END}{after}")).expect("to write the page");
        println!("wrote {PAGE}");
        return;
    }
    assert_eq!(
        table, wanted,
        "run again with TOM_BLESS=1 and look at the difference"
    );
}
