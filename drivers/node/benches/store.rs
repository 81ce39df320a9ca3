//! What durability costs: a record put, a record purged, a full store renewed, and a restart with it.
//!
//! The records are one-shots that were opened, the kind a busy node has most of. CPU time is that of the
//! whole process, the thread that writes included; the restart is wall time, from opening a file as a
//! killed process leaves it until the node runs and knows all of them.
//!
//! `cargo bench -p tom --bench store`, with `-- --quick` for fewer records.
#![expect(
    clippy::float_arithmetic,
    clippy::unwrap_used,
    clippy::print_stdout,
    reason = "a bench reports and may fail loudly"
)]

use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, channel};
use std::time::{Duration, SystemTime};

use tokio::time::Instant;
use tom::store::{Answer, Store};
use tom::{Address, Capacities, Client, Identity};
use tom_core::api::{Record, RecordKey, RecordKind};

/// Records put between two looks at the answers.
const BATCH: u32 = 1_024;
/// Records may go an hour after the expiry of what they are about.
const GRACE: u64 = 3_600;
/// Long enough to put all records before the first of them ends.
const SOON: u64 = 20;

/// User and system time of this process so far, in microseconds.
fn cpu() -> f64 {
    let time = rustix::time::clock_gettime(rustix::time::ClockId::ProcessCPUTime);
    time.tv_sec as f64 * 1e6 + time.tv_nsec as f64 / 1e3
}

#[expect(clippy::disallowed_methods, reason = "a bench reads the clock")]
fn unix() -> u64 {
    let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH);
    since.unwrap().as_secs()
}

fn owner() -> Identity {
    Identity::from_seed([1; 32])
}

fn open(path: &Path) -> (Store, usize, Receiver<()>) {
    let (wake, woken) = channel();
    let wake = move || {
        let _nobody_waits = wake.send(());
    };
    let address: Address = owner().address();
    let (store, left) = Store::open(path, address, wake).unwrap();
    (store, left.len(), woken)
}

/// Puts so many one-shots with this expiry and waits until all are durable.
fn fill(store: &mut Store, woken: &Receiver<()>, count: u32, expiry: u64) {
    let expiry = u32::try_from(expiry).unwrap().to_le_bytes();
    let mut answers = Vec::new();
    for n in 0..count {
        let name = (u64::from(n) + 1)
            .wrapping_mul(0x9E37_79B9_7F4A_7C15)
            .to_le_bytes();
        // Version, reference, id, sender, acknowledged, secret, expiry.
        let bytes = [&[1][..], &name, &name, &[7; 8], &[1], &[9; 16], &expiry].concat();
        let mut id = [0; 16];
        id[..8].copy_from_slice(&name);
        let kind = RecordKind::Opened;
        store.put(&Record {
            key: RecordKey { kind, id },
            version: 1,
            bytes: &bytes,
        });
        while (n + 1) % BATCH == 0 && answers.len() <= n as usize {
            woken.recv().unwrap();
            store.answers(&mut answers);
        }
    }
    let durable = |answer: &Answer| matches!(answer, Answer::Persisted { .. });
    assert!(answers.len() == count as usize && answers.iter().all(durable));
}

/// What `checks/beside/peers/src/bin/stores.rs` does with other stores.
fn outbox(path: &Path) {
    let written = || {
        let io = std::fs::read_to_string("/proc/self/io").unwrap_or_default();
        let bytes = io
            .lines()
            .find_map(|line| line.strip_prefix("write_bytes: "));
        bytes.map_or(f64::NAN, |bytes| bytes.parse().unwrap())
    };
    let key = |number: u32| RecordKey {
        kind: RecordKind::Outbox,
        id: u128::from(number).to_le_bytes(),
    };
    let ((mut store, _, woken), mut answers, mut next) = (open(path), Vec::new(), 1_000);
    for batch in [1, 64] {
        let (begin, before) = (cpu(), written());
        for _ in 0..1_000 {
            (next - batch..next).for_each(|number| store.forget(key(number)));
            (next..next + batch).for_each(|number| {
                store.put(&Record {
                    key: key(number),
                    version: 1,
                    bytes: &[7; 300],
                })
            });
            next += batch;
            while answers.len() < batch as usize {
                woken.recv().unwrap();
                store.answers(&mut answers);
            }
            assert!(
                answers
                    .drain(..)
                    .all(|answer| matches!(answer, Answer::Persisted { .. }))
            );
        }
        let count = f64::from(batch) * 1e3;
        println!(
            "log, {batch} to a commit: {:.1} us, {:.0} B",
            (cpu() - begin) / count,
            (written() - before) / count
        );
    }
}

fn main() {
    let quick = std::env::args().any(|arg| arg == "--quick");
    let records: u32 = if quick { 8_192 } else { 65_536 };
    let dir = std::env::temp_dir().join(format!("tom-bench-store-{}", std::process::id()));
    let file = |name: &str| -> PathBuf { dir.join(name) };

    outbox(&file("outbox"));
    if std::env::args().any(|arg| arg == "--outbox") {
        return std::fs::remove_dir_all(&dir).unwrap();
    }
    let (mut store, _, woken) = open(&file("long"));
    let before = cpu();
    fill(&mut store, &woken, records, unix() + 80_000);
    let put = (cpu() - before) / f64::from(records);
    println!("put    {put:.1} us of CPU time a record, {BATCH} records a commit");
    for end in ["", ".key"] {
        std::fs::copy(file(&format!("long{end}")), file(&format!("killed{end}"))).unwrap();
    }
    let begin = Instant::now();
    drop(store);
    let took = begin.elapsed().as_millis();
    println!("renew  {took} ms with {records} records: they are written again under a new key");

    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .unwrap();
    runtime.block_on(async {
        let begin = Instant::now();
        let node = Client::builder()
            .identity(owner())
            .store(file("killed"))
            .capacities(Capacities::server())
            .listen("127.0.0.1:0".parse().unwrap())
            .open(false);
        let node = node.start().await.unwrap();
        let status = node.report().await.unwrap();
        let took = begin.elapsed();
        let known = |table: &&tom_core::storage::TableUsage| table.len == records;
        assert!(status.tables.iter().any(|table| known(&table)));
        println!("start  {} ms with {records} records", took.as_millis());
        assert!(took < Duration::from_secs(1), "the bound is one second");
        node.shutdown().await;
    });

    let (mut store, _, woken) = open(&file("short"));
    let end = unix() + SOON;
    fill(&mut store, &woken, records, end - GRACE);
    assert!(unix() < end, "this machine is too slow for this bench");
    while unix() <= end {
        std::thread::sleep(Duration::from_millis(100));
    }
    let before = cpu();
    drop(store);
    let purge = (cpu() - before) / f64::from(records);
    println!("purge  {purge:.1} us of CPU time a record");
    assert_eq!(open(&file("short")).1, 0);
    std::fs::remove_dir_all(&dir).unwrap();
}
