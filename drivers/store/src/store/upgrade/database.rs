//! Reads a redb database of its file format 3, as `docs/design.md` in that crate describes it.
//!
//! redb itself would repair a file before reading it, and for that takes an eighth of a router's binary.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};

use twox_hash::XxHash3_128;

use super::super::record::take;
use super::super::refusal::{damage, is_damage};

#[cfg(test)]
mod tests;

const FORMAT: u8 = 3;
const HEADER: usize = 64;
const SLOT: usize = 128;
/// The flag that says that the primary slot is whole, and that the other one must not be used.
const TWO_PHASE_COMMIT: u8 = 4;
const LEAF: u8 = 1;
const BRANCH: u8 = 2;
/// The kind of a table that has one value for a key.
const PLAIN_TABLE: u8 = 3;

pub(super) type Row = (Vec<u8>, Vec<u8>);

/// A page's number and its checksum.
type Pointer = (u64, u128);

/// A B+tree. A width is `None` if it varies.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Table {
    root: Option<Pointer>,
    key_width: Option<usize>,
    value_width: Option<usize>,
}

#[derive(Debug)]
pub(super) struct Database {
    file: File,
    page_size: u64,
    /// In pages: a region's header, and all of it.
    region: (u64, u64),
    tables: Vec<(Vec<u8>, Table)>,
}

fn field<const N: usize>(bytes: &[u8], at: usize) -> Option<[u8; N]> {
    take(&mut bytes.get(at..)?)
}

fn size(bytes: &[u8], at: usize) -> Option<usize> {
    field(bytes, at).map(|size| u32::from_le_bytes(size) as usize)
}

fn pointer(bytes: &[u8], number_at: usize, checksum_at: usize) -> Option<Pointer> {
    Some((
        u64::from_le_bytes(field(bytes, number_at)?),
        u128::from_le_bytes(field(bytes, checksum_at)?),
    ))
}

impl Table {
    /// The table of tables of a commit, and that commit's number.
    fn of_slot(slot: &[u8]) -> Option<(u64, Self)> {
        let (fields, checksum) = slot.split_last_chunk()?;
        let root = pointer(fields, 8, 16).filter(|_| fields[1] != 0);
        (XxHash3_128::oneshot(fields) == u128::from_le_bytes(*checksum)).then_some((
            u64::from_le_bytes(field(fields, 104)?),
            Self {
                root,
                ..Self::default()
            },
        ))
    }

    fn of_definition(bytes: &[u8]) -> Option<Self> {
        (bytes.len() >= 52 && bytes[0] == PLAIN_TABLE).then(|| Self {
            root: pointer(bytes, 10, 18).filter(|_| bytes[9] != 0),
            key_width: size(bytes, 43).filter(|_| bytes[42] != 0),
            value_width: size(bytes, 48).filter(|_| bytes[47] != 0),
        })
    }

    /// A leaf's rows or a branch's children. `None`: the page is damaged.
    fn parse(&self, page: &[u8], checksum: u128) -> Option<(Vec<Row>, Vec<Pointer>)> {
        let (is_leaf, count) = (
            *page.first()? == LEAF,
            usize::from(u16::from_le_bytes(field(page, 2)?)),
        );
        (is_leaf || page[0] == BRANCH).then_some(())?;
        // Where the ends of the keys and of the values are listed, if their widths vary.
        let key_ends = if is_leaf { 4 } else { 8 + 24 * (count + 1) };
        let value_ends = key_ends + self.key_width.map_or(4 * count, |_| 0);
        let mut end = value_ends
            + if is_leaf {
                self.value_width.map_or(4 * count, |_| 0)
            } else {
                0
            };
        let mut column = |width: Option<usize>, ends: usize| {
            let cell = |row: usize| {
                let start = end;
                end = width.map_or_else(
                    || size(page, ends + 4 * row),
                    |width| start.checked_add(width),
                )?;
                page.get(start..end).map(<[u8]>::to_vec)
            };
            (0..count).map(cell).collect::<Option<Vec<_>>>()
        };
        let keys = column(self.key_width, key_ends)?;
        let contents = if is_leaf {
            (
                keys.into_iter()
                    .zip(column(self.value_width, value_ends)?)
                    .collect(),
                Vec::new(),
            )
        } else {
            let child = |at: usize| pointer(page, 8 + 16 * (count + 1) + 8 * at, 8 + 16 * at);
            (Vec::new(), (0..=count).map(child).collect::<Option<_>>()?)
        };
        (XxHash3_128::oneshot(page.get(..end)?) == checksum).then_some(contents)
    }
}

impl Database {
    /// Finds the last commit that is whole. An older file format is `Unsupported`.
    pub(super) fn open(mut file: File) -> io::Result<Self> {
        let mut head = [0; HEADER + 2 * SLOT];
        file.rewind()?;
        file.read_exact(&mut head)?;
        let (flags, (slots, _)) = (head[9], head[HEADER..].as_chunks::<SLOT>());
        if slots.iter().all(|slot| slot[0] < FORMAT) {
            return Err(io::ErrorKind::Unsupported.into());
        }
        let [page_size, header, data] = [12, 16, 20].map(|at| size(&head, at).unwrap_or(0) as u64);
        let mut database = Self {
            file,
            page_size,
            region: (header, header + data),
            tables: Vec::new(),
        };
        let primary = usize::from(flags & 1);
        let usable = if flags & TWO_PHASE_COMMIT == 0 {
            slots
        } else {
            &slots[primary..=primary]
        };
        let mut commits: Vec<_> = usable
            .iter()
            .filter_map(|slot| Table::of_slot(slot))
            .collect();
        commits.sort_by_key(|(number, _)| *number);
        while let Some((_, tables)) = commits.pop() {
            match database.verified(tables) {
                Ok(tables) => {
                    database.tables = tables;
                    return Ok(database);
                }
                Err(error) if is_damage(&error) => {}
                Err(error) => return Err(error),
            }
        }
        Err(damage("its last commit does not match its checksums"))
    }

    fn verified(&self, tables: Table) -> io::Result<Vec<(Vec<u8>, Table)>> {
        let mut all = Vec::new();
        for row in self.rows(tables) {
            let (name, definition) = row?;
            if let Some(table) = Table::of_definition(&definition) {
                self.rows(table).try_for_each(|row| row.map(drop))?;
                all.push((name, table));
            }
        }
        Ok(all)
    }

    pub(super) fn table(&self, name: &str) -> Option<Table> {
        let found = self
            .tables
            .iter()
            .find(|(known, _)| known == name.as_bytes());
        found.map(|(_, table)| *table)
    }

    fn page(&self, number: u64) -> io::Result<Vec<u8>> {
        let (order, region) = (number >> 59, number >> 20 & 0xf_ffff);
        let index = number & 0xf_ffff >> order;
        let first = 1 + region * self.region.1 + self.region.0 + (index << order);
        let (start, len) = (
            first.saturating_mul(self.page_size),
            self.page_size << order,
        );
        if start.saturating_add(len) > self.file.metadata()?.len() {
            return Err(damage("a page lies beyond its end"));
        }
        let (mut file, mut page) = (&self.file, Vec::new());
        file.seek(SeekFrom::Start(start))?;
        file.take(len).read_to_end(&mut page)?;
        Ok(page)
    }

    /// In the order of their keys. It holds one page at a time.
    pub(super) fn rows(&self, table: Table) -> impl Iterator<Item = io::Result<Row>> {
        let (mut ahead, mut rows) = (Vec::from_iter(table.root), Vec::new().into_iter());
        std::iter::from_fn(move || {
            loop {
                if let Some(row) = rows.next() {
                    return Some(Ok(row));
                }
                let (number, checksum) = ahead.pop()?;
                let parse = |page: Vec<u8>| {
                    table
                        .parse(&page, checksum)
                        .ok_or_else(|| damage("a page does not match its checksum"))
                };
                match self.page(number).and_then(parse) {
                    Ok((leaf, children)) => {
                        rows = leaf.into_iter();
                        ahead.extend(children.into_iter().rev());
                    }
                    Err(error) => return Some(Err(error)),
                }
            }
        })
    }
}
