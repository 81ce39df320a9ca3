//! redb writes, and is the oracle.

use std::collections::BTreeMap;
use std::fs;

use redb::TableDefinition;

use super::*;
use crate::store::testing::Place;

const FIXED: TableDefinition<'_, [u8; 32], &[u8]> = TableDefinition::new("fixed");
const VARYING: TableDefinition<'_, &[u8], u64> = TableDefinition::new("varying");

type Contents = [BTreeMap<Vec<u8>, Vec<u8>>; 2];

/// Inserts, replaces and removes rows. Some values take several pages.
fn commit(
    database: &redb::Database,
    all: &mut Contents,
    numbers: std::ops::Range<u64>,
    two_phases: bool,
) {
    let mut write = database.begin_write().unwrap();
    write.set_two_phase_commit(two_phases);
    {
        let (mut fixed, mut varying) = (
            write.open_table(FIXED).unwrap(),
            write.open_table(VARYING).unwrap(),
        );
        for number in numbers {
            let key: [u8; 32] = (number * 7_919 % 5_003)
                .to_le_bytes()
                .repeat(4)
                .try_into()
                .unwrap();
            let short = &key[..2 + usize::from(key[0] % 30)];
            let value = vec![
                number as u8;
                if number % 97 == 1 {
                    9_000
                } else {
                    number as usize % 300
                }
            ];
            if number % 5 == 4 {
                fixed.remove(key).unwrap();
                all[0].remove(&key[..]);
            } else {
                fixed.insert(key, &value[..]).unwrap();
                all[0].insert(key.into(), value);
            }
            varying.insert(short, number).unwrap();
            all[1].insert(short.into(), number.to_le_bytes().into());
        }
    }
    write.commit().unwrap();
}

fn read(place: &Place, bytes: &[u8]) -> io::Result<Contents> {
    let path = place.path().with_extension("copy");
    fs::write(&path, bytes)?;
    let database = Database::open(File::open(path)?)?;
    let rows = |name| {
        database
            .rows(database.table(name).unwrap_or_default())
            .collect::<io::Result<_>>()
    };
    Ok([rows("fixed")?, rows("varying")?])
}

// Elsewhere a database that is open cannot be copied.
#[cfg(unix)]
#[test]
fn it_reads_what_redb_has_written_whether_that_was_killed_or_closed() {
    for two_phases in [true, false] {
        let (place, mut all) = (Place::new("oracle"), Contents::default());
        let database = redb::Database::create(place.path()).unwrap();
        for numbers in [0..0, 0..3, 3..4_000, 4_000..12_000] {
            commit(&database, &mut all, numbers, two_phases);
            assert!(read(&place, &fs::read(place.path()).unwrap()).unwrap() == all);
        }
        drop(database);
        assert!(read(&place, &fs::read(place.path()).unwrap()).unwrap() == all);
    }
}

#[cfg(unix)]
#[test]
fn a_torn_commit_of_one_phase_gives_way_to_the_one_before() {
    let (place, mut all) = (Place::new("torn"), Contents::default());
    let database = redb::Database::create(place.path()).unwrap();
    commit(&database, &mut all, 0..100, false);
    let mut torn = fs::read(place.path()).unwrap();
    commit(&database, &mut all.clone(), 100..110, false);
    torn[..HEADER + 2 * SLOT]
        .copy_from_slice(&fs::read(place.path()).unwrap()[..HEADER + 2 * SLOT]);
    assert_eq!(read(&place, &torn).unwrap(), all);
}

#[test]
fn a_damaged_database_is_refused_or_whole() {
    let (place, mut all) = (Place::new("damaged-database"), Contents::default());
    commit(
        &redb::Database::create(place.path()).unwrap(),
        &mut all,
        0..200,
        true,
    );
    let good = fs::read(place.path()).unwrap();
    let used = (0..good.len()).filter(|at| good[*at] != 0).step_by(101);
    let mut refused = 0;
    for at in (0..HEADER + 2 * SLOT).step_by(3).chain(used) {
        let mut bad = good.clone();
        bad[at] ^= 0x90;
        match read(&place, &bad) {
            Ok(read) => assert!(read == all, "{at}"),
            Err(_) => refused += 1,
        }
    }
    assert!(refused > 100, "{refused}");
    assert!(read(&place, &good[..5_000]).is_err());
}
