//! The store: an index of the records in the log.

use core::ops::Range;

use embedded_storage_async::nor_flash::NorFlash;
use heapless::Vec;
use tom_core::api::{Record, RecordKey};
use tom_core::entropy::{Drbg, Seed};
use tom_core::time::UnixTime;

use crate::entry::{HEAD, Head, PAGE_HEAD};
use crate::error::Error;
use crate::log::Log;
use crate::medium::{Medium, sum};

/// The key of the entry whose version counts the boots. No record has that kind.
const BOOTS: [u8; 17] = *b"\xFEtom boot counter";

/// A record in the log. The rest of it is read when it is needed.
#[derive(Clone, Copy, Debug)]
struct Slot {
    /// The offset of its entry.
    at: u32,
    kind: u8,
    /// Part of its key's checksum, which avoids most reads.
    mark: [u8; 3],
}

impl Slot {
    fn new(at: u32, key: &[u8; 17]) -> Self {
        let ([kind, ..], [_, mark @ ..]) = (*key, sum(key).to_le_bytes());
        Self { at, kind, mark }
    }
}

/// A store for up to `RECORDS` records on the flash `F`.
#[derive(Debug)]
pub struct Store<F, const RECORDS: usize> {
    log: Log<F>,
    /// By kind, and in the order in which they were first put.
    slots: Vec<Slot, RECORDS>,
    /// The place of the next new record.
    next: u32,
    /// Wall time, in seconds since 1970; 0: not known.
    now: u32,
    /// The index matches the flash: no call has failed or been cancelled.
    sure: bool,
}

/// A record that was read back, or the key of one that is damaged and lost.
pub type Loaded<'b> = Result<Record<'b>, RecordKey>;

/// A cursor for [`Store::load_next`].
#[derive(Clone, Copy, Debug)]
pub struct Kept {
    kind: u8,
    place: u32,
    /// Records inserted at or after this position are skipped.
    end: u32,
}

impl<F: NorFlash, const RECORDS: usize> Store<F, RECORDS> {
    /// The longest record that fits, in bytes.
    pub const LONGEST: usize = {
        let word = Medium::<F>::WORD;
        let heads = PAGE_HEAD.next_multiple_of(word) + 2 * HEAD.next_multiple_of(word);
        let longest = Medium::<F>::PAGE as usize - heads;
        if longest > u16::MAX as usize {
            u16::MAX as usize
        } else {
            longest
        }
    };

    #[expect(
        clippy::cast_possible_truncation,
        reason = "the page's length has checked it"
    )]
    const ERASE_LEN: u32 = {
        assert!(Medium::<F>::PAGE > 0);
        F::ERASE_SIZE as u32
    };

    /// Opens the store in a byte range of the flash. Formats the region if it is blank.
    pub async fn open(flash: F, region: Range<u32>) -> Result<Self, Error<F::Error>> {
        Self::open_sized(flash, region, 0, Self::ERASE_LEN).await
    }

    /// Like [`Self::open`], for a chip whose sizes are known only when the program runs. They are multiples of the
    /// driver's, and must stay the same for as long as the store does. `write_len` is a power of two up to 64.
    pub async fn open_sized(
        flash: F,
        region: Range<u32>,
        write_len: u32,
        erase_len: u32,
    ) -> Result<Self, Error<F::Error>> {
        let mut store = Self::over(flash, region, write_len, erase_len)?;
        store.look().await?;
        Ok(store)
    }

    /// Creates an empty store and discards the region's contents. This is atomic unless the region was
    /// damaged; in that case, call it again after an interruption.
    pub async fn anew(flash: F, region: Range<u32>) -> Result<Self, Error<F::Error>> {
        let mut store = Self::over(flash, region, 0, Self::ERASE_LEN)?;
        store.log.anew().await?;
        store.sure = true;
        Ok(store)
    }

    fn over(
        flash: F,
        region: Range<u32>,
        write_len: u32,
        erase_len: u32,
    ) -> Result<Self, Error<F::Error>> {
        let medium = Medium::new(flash, region, write_len, erase_len);
        Ok(Self {
            log: Log::new(medium.ok_or(Error::Region)?),
            slots: Vec::new(),
            next: 0,
            now: 0,
            sure: false,
        })
    }

    /// Sets wall time. Expired records are not read back, and their space is reused.
    pub fn clock(&mut self, now: UnixTime) {
        self.now = seconds(now);
    }

    /// The flash driver. Writing to the store's region through it damages the store.
    pub const fn flash(&mut self) -> &mut F {
        self.log.flash()
    }

    /// How many records there are.
    #[must_use]
    pub fn len(&self) -> usize {
        self.slots.len()
    }

    /// Whether there are no records.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.slots.is_empty()
    }

    /// Makes a record durable, replacing any other version of it.
    pub async fn save(&mut self, record: &Record<'_>) -> Result<(), Error<F::Error>> {
        let end = record.end().map_or(0, seconds);
        self.write(record.key.to_bytes(), record.version, end, record.bytes)
            .await
    }

    /// Counts this boot, and mixes its number into `seed`. A generator that gives the same bytes at each start then
    /// repeats no key, though the result is no more secret than `seed`. Spec ENT-6.
    ///
    /// The counter takes the room of one record, and starts over with [`Self::anew`]. After an error, start no node.
    pub async fn count_boot(&mut self, seed: &Seed) -> Result<Seed, Error<F::Error>> {
        let last = self.version(&BOOTS).await?.unwrap_or(0);
        let boot = last.checked_add(1).ok_or(Error::Full)?;
        // Twice, since damage to the last entry brings back the one before it.
        for _ in 0..2 {
            self.write(BOOTS, boot, 0, &[]).await?;
        }
        let mut number = [0; 32];
        number[..4].copy_from_slice(&boot.to_le_bytes());
        let mut stream = Drbg::new(seed, "boot");
        stream.reseed(&Seed::new(number));
        Ok(stream.seed())
    }

    /// The version of a record, if there is one with this key.
    pub async fn version_of(&mut self, key: RecordKey) -> Result<Option<u32>, Error<F::Error>> {
        self.version(&key.to_bytes()).await
    }

    async fn version(&mut self, key: &[u8; 17]) -> Result<Option<u32>, Error<F::Error>> {
        self.look().await?;
        let known = self.find(key).await?;
        match known.and_then(|idx| self.slots.get(idx)) {
            Some(slot) => Ok(Some(self.log.head(slot.at).await?.version)),
            None => Ok(None),
        }
    }

    async fn write(
        &mut self,
        key: [u8; 17],
        version: u32,
        end: u32,
        bytes: &[u8],
    ) -> Result<(), Error<F::Error>> {
        let heads = self.log.entry_len().saturating_mul(2);
        let max = self.log.room().saturating_sub(heads).min(u16::MAX.into()) as usize;
        let len = u16::try_from(bytes.len()).ok();
        let len = len.filter(|len| usize::from(*len) <= max);
        let len = len.ok_or(Error::TooLong { max })?;
        self.look().await?;
        let known = self.find(&key).await?;
        if known.is_none() && self.slots.is_full() {
            self.forget_ended().await?;
        }
        let place = match known.and_then(|idx| self.slots.get(idx)) {
            Some(slot) => self.log.head(slot.at).await?.place,
            None => self.next,
        };
        let head = Head {
            forgets: false,
            key,
            len,
            version,
            end,
            place,
            body: sum(bytes),
        };
        // Forgetting always has to find room.
        let room = self.log.span(&head).saturating_add(self.log.entry_len());
        self.make_room(room).await?;
        self.add(&head, bytes).await
    }

    /// Removes a record if it exists. After an error, retry before saving anything else. Spec DRV-18.
    pub async fn remove(&mut self, key: RecordKey) -> Result<(), Error<F::Error>> {
        self.look().await?;
        let key = key.to_bytes();
        if self.find(&key).await?.is_none() {
            return Ok(());
        }
        self.make_room(self.log.entry_len()).await?;
        self.add(&Head::forget(key), &[]).await
    }

    /// Returns a cursor over the current records.
    #[must_use]
    pub const fn kept(&self) -> Kept {
        Kept {
            kind: 0,
            place: 0,
            end: self.next,
        }
    }

    /// Reads the next record, by kind and then in insertion order. You may save and remove records between
    /// calls. Spec DRV-16.
    pub async fn load_next<'b>(
        &mut self,
        kept: &mut Kept,
        buf: &'b mut [u8],
    ) -> Result<Option<Loaded<'b>>, Error<F::Error>> {
        self.look().await?;
        loop {
            let idx = self.rank(kept.kind, kept.place).await?;
            let Some(slot) = self.slots.get(idx).copied() else {
                return Ok(None);
            };
            let head = self.log.head(slot.at).await?;
            let old = head.place < kept.end && !ended(&head, self.now);
            // Kinds that this version does not know stay for the one that does.
            let key = RecordKey::from_bytes(head.key).filter(|_| old);
            let need = usize::from(head.len);
            if key.is_some() && buf.len() < need {
                return Err(Error::ShortBuffer { need });
            }
            (kept.kind, kept.place) = (slot.kind, head.place.saturating_add(1));
            let Some(key) = key else { continue };
            let (bytes, _) = buf.split_at_mut(need);
            if !self.log.body(slot.at, &head, bytes).await {
                return Ok(Some(Err(key)));
            }
            return Ok(Some(Ok(Record {
                key,
                version: head.version,
                bytes,
            })));
        }
    }

    /// Rebuilds the index if it may be stale.
    async fn look(&mut self) -> Result<(), Error<F::Error>> {
        if self.sure {
            return Ok(());
        }
        self.slots.clear();
        self.log.find().await?;
        for number in self.log.oldest..=self.log.newest {
            self.learn_page(number).await?;
        }
        self.sure = true;
        Ok(())
    }

    async fn learn_page(&mut self, number: u32) -> Result<(), Error<F::Error>> {
        let mut entries = self.log.entries(number).await?;
        while !entries.is_empty() {
            let head = self.log.head(entries.start).await?;
            self.learn(entries.start, &head).await?;
            entries.start = entries.start.saturating_add(self.log.span(&head));
        }
        Ok(())
    }

    /// Applies an entry to the index.
    async fn learn(&mut self, at: u32, head: &Head) -> Result<(), Error<F::Error>> {
        let slot = Slot::new(at, &head.key);
        match self.find(&head.key).await? {
            Some(idx) if head.forgets => drop(self.slots.remove(idx)),
            Some(idx) => {
                if let Some(known) = self.slots.get_mut(idx) {
                    *known = slot;
                }
            }
            None if head.forgets => {}
            None => {
                let idx = self.rank(slot.kind, head.place).await?;
                self.slots.insert(idx, slot).map_err(|_| Error::TooMany)?;
            }
        }
        if !head.forgets {
            self.next = self.next.max(head.place.saturating_add(1));
        }
        Ok(())
    }

    /// Finds a record's slot.
    async fn find(&mut self, key: &[u8; 17]) -> Result<Option<usize>, Error<F::Error>> {
        let Slot { kind, mark, .. } = Slot::new(0, key);
        for idx in 0..self.slots.len() {
            if let Some(slot) = self.slots.get(idx).copied()
                && (slot.kind, slot.mark) == (kind, mark)
                && self.log.head(slot.at).await?.key == *key
            {
                return Ok(Some(idx));
            }
        }
        Ok(None)
    }

    /// Counts the records before this position.
    async fn rank(&mut self, kind: u8, place: u32) -> Result<usize, Error<F::Error>> {
        let mut range = 0..self.slots.len();
        while !range.is_empty() {
            let middle = range.start.midpoint(range.end);
            let Some(slot) = self.slots.get(middle).copied() else {
                break;
            };
            let before = slot.kind < kind
                || slot.kind == kind && self.log.head(slot.at).await?.place < place;
            if before {
                range.start = middle.saturating_add(1);
            } else {
                range.end = middle;
            }
        }
        Ok(range.start)
    }

    async fn add(&mut self, head: &Head, body: &[u8]) -> Result<(), Error<F::Error>> {
        self.sure = false;
        let at = self.log.append(head, body).await?;
        self.learn(at, head).await?;
        self.sure = true;
        Ok(())
    }

    /// Frees `room` bytes in the newest page.
    async fn make_room(&mut self, room: u32) -> Result<(), Error<F::Error>> {
        if self.log.left() >= room {
            return Ok(());
        }
        if self.log.can_grow() {
            self.sure = false;
            self.log.grow().await?;
            self.sure = true;
            return Ok(());
        }
        // Nothing is copied in vain: which page has the room once what counts no more is gone?
        let mut last = self.log.oldest;
        while self.counting(last).await?.saturating_add(room) > self.log.room() {
            if last == self.log.newest {
                return Err(Error::Full);
            }
            last = last.saturating_add(1);
        }
        while self.log.oldest <= last {
            self.turn().await?;
        }
        Ok(())
    }

    /// The size of the live entries in this page.
    async fn counting(&mut self, number: u32) -> Result<u32, Error<F::Error>> {
        let (page, mut sum) = (self.log.page(number), 0_u32);
        for idx in 0..self.slots.len() {
            if let Some(slot) = self.slots.get(idx).copied()
                && page.contains(&slot.at)
            {
                let head = self.log.head(slot.at).await?;
                if !ended(&head, self.now) {
                    sum = sum.saturating_add(self.log.span(&head));
                }
            }
        }
        Ok(sum)
    }

    /// Gives up the oldest page.
    async fn turn(&mut self) -> Result<(), Error<F::Error>> {
        self.sure = false;
        let (old, now) = (self.log.page(self.log.oldest), self.now);
        let slots = &self.slots;
        let counts = |at, head: &Head| !ended(head, now) && slots.iter().any(|slot| slot.at == at);
        self.log.turn(counts).await?;
        self.learn_page(self.log.newest).await?;
        self.slots.retain(|slot| !old.contains(&slot.at));
        self.sure = true;
        Ok(())
    }

    /// Frees a slot by removing an expired record.
    async fn forget_ended(&mut self) -> Result<(), Error<F::Error>> {
        for idx in 0..self.slots.len() {
            if let Some(slot) = self.slots.get(idx).copied() {
                let head = self.log.head(slot.at).await?;
                if ended(&head, self.now) {
                    self.make_room(self.log.entry_len()).await?;
                    return self.add(&Head::forget(head.key), &[]).await;
                }
            }
        }
        Err(Error::Full)
    }
}

fn ended(head: &Head, now: u32) -> bool {
    head.end > 0 && head.end < now
}

fn seconds(time: UnixTime) -> u32 {
    u32::try_from(time.as_secs()).unwrap_or(u32::MAX)
}
