//! What an outbox costs in two maintained stores: `stores DIR`.
//!
//! Each commit adds records of 300 bytes and removes as many older ones. The keys ascend, and nothing is encrypted,
//! which suits both best. `cargo bench -p tom --bench store` does the same with ToM's log.

use std::ops::Range;
use std::path::Path;

use beside_peers::cpu;

const RECORD: [u8; 300] = [7; 300];

fn written() -> f64 {
    let io = std::fs::read_to_string("/proc/self/io").unwrap();
    io.lines()
        .find_map(|line| line.strip_prefix("write_bytes: "))
        .unwrap()
        .parse()
        .unwrap()
}

/// `commit` adds these keys, and removes those so many before.
fn measure(name: &str, mut commit: impl FnMut(Range<u64>, u64)) {
    let mut next = 1_000;
    for (batch, commits) in [(1, 1_000), (64, 1_000)] {
        let (begin, before) = (cpu(), written());
        for _ in 0..commits {
            commit(next..next + batch, batch);
            next += batch;
        }
        let count = (batch * commits) as f64;
        println!(
            "{name}, {batch} to a commit: {:.1} us, {:.0} B",
            (cpu() - begin) * 1e6 / count,
            (written() - before) / count
        );
    }
}

fn main() {
    let dir = std::env::args().nth(1).unwrap();
    let database = redb::Database::create(Path::new(&dir).join("redb")).unwrap();
    measure("redb", |keys, back| {
        let write = database.begin_write().unwrap();
        let mut table = write
            .open_table(redb::TableDefinition::<u64, &[u8]>::new("outbox"))
            .unwrap();
        for key in keys {
            table.insert(key, &RECORD[..]).unwrap();
            table.remove(key - back).unwrap();
        }
        drop(table);
        write.commit().unwrap();
    });
    let database = fjall::Database::builder(Path::new(&dir).join("fjall"))
        .open()
        .unwrap();
    let table = database
        .keyspace("outbox", fjall::KeyspaceCreateOptions::default)
        .unwrap();
    measure("fjall", |keys, back| {
        let mut batch = database
            .batch()
            .durability(Some(fjall::PersistMode::SyncData));
        for key in keys {
            batch.insert(&table, key.to_be_bytes(), RECORD);
            batch.remove(&table, (key - back).to_be_bytes());
        }
        batch.commit().unwrap();
    });
}
