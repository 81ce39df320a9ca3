//! How pair keys plug into the node. They have records, but no frames and no timers: a message's own timer causes
//! each question.

use super::{Pair, Store, Tables, record};
use crate::api::{Record, RecordKey, RecordKind};
use crate::concern::{Concern, Inputs, Lend};
use crate::context::{BAD, Context, Step};
use crate::egress::LocalJob;
use crate::entropy::Drbg;
use crate::timer::Deadlines;

impl Tables<'_> {
    fn of_record(&mut self, key: RecordKey) -> Option<&mut Pair> {
        if key.kind != RecordKind::Pair {
            return None;
        }
        let pair = self.pairs.by_key_mut(&key.id);
        pair.filter(|pair| pair.version > 0)
    }
}

impl Concern for Tables<'_> {
    fn deadlines(&mut self, _: &mut Deadlines) {}

    fn streams(&mut self, visit: &mut impl FnMut(&mut Drbg)) {
        visit(&mut self.state.rng);
    }

    fn has_ageing(&mut self) -> bool {
        self.state.has_unstored || !self.exchanges.is_empty()
    }

    /// Also offers the records again that storage has refused. Spec DRV-15.
    fn housekeeping(&mut self, cx: &mut Context<'_>) {
        self.end_old_exchanges(cx.now);
        if !core::mem::take(&mut self.state.has_unstored) {
            return;
        }
        for (_, pair) in self.pairs.iter().filter(|(_, pair)| pair.is_unstored) {
            self.state.has_unstored = true;
            if cx.out.has_room() {
                cx.out
                    .push_local(LocalJob::Persist(record::key_of(&pair.peer)));
            }
        }
    }

    fn write_record(&mut self, key: RecordKey, buf: &mut [u8]) -> Option<(u32, usize)> {
        let pair = self.of_record(key)?;
        Some((pair.version, record::write(pair, buf).ok()?))
    }
}

impl<'a, H: Lend<'a, Self>> Inputs<H> for Store {
    /// A node that runs without hybrid encryption leaves the record alone, so that its pin is there again later.
    fn restored(host: &mut H, record: Record<'_>) -> Option<Step> {
        (record.key.kind == RecordKind::Pair).then(|| {
            let pair = record::read(record.bytes, record.version).ok_or(BAD)?;
            if let (Some(store), _) = host.lend() {
                store.view().pairs.insert(pair).map_err(|_| BAD)?;
            }
            Ok(None)
        })
    }

    fn persisted(host: &mut H, key: RecordKey, version: u32) {
        let Some(mut tables) = host.lend().0.map(Self::view) else {
            return;
        };
        if let Some(pair) = tables.of_record(key) {
            pair.is_unstored &= pair.version != version;
        }
    }
}
