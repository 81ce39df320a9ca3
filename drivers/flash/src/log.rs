//! The log: a ring of pages filled with consecutive entries.

use core::iter::repeat;
use core::ops::Range;

use embedded_storage_async::nor_flash::NorFlash;

use crate::entry::{HEAD, Head, PAGE_HEAD, PageHead};
use crate::error::Error;
use crate::medium::{CHUNK, Medium, TORN, blank, sum};

/// The result of reading a header.
enum Found {
    Blank,
    /// An incomplete or damaged header.
    Scrap,
    Entry(Head),
}

/// A log over a region of the flash.
#[derive(Debug)]
pub(crate) struct Log<F> {
    medium: Medium<F>,
    /// The number of the oldest page that belongs to it.
    pub(crate) oldest: u32,
    /// The number of the page that is written to.
    pub(crate) newest: u32,
    /// Which page of the region that is.
    at: u32,
    /// Where its entries end, from the start of the page.
    end: u32,
    /// The page ends with an interrupted write, so nothing may be appended.
    closed: bool,
}

#[expect(
    clippy::arithmetic_side_effects,
    reason = "places lie within the region, whose end is a u32; `find` checks the numbers it reads"
)]
impl<F: NorFlash> Log<F> {
    /// Where the entries of a page begin.
    const fn start(&self) -> u32 {
        self.medium.room(PAGE_HEAD)
    }

    /// The size of an entry without its record.
    pub(crate) const fn entry_len(&self) -> u32 {
        self.medium.room(HEAD)
    }

    /// The room for entries in a page.
    pub(crate) const fn room(&self) -> u32 {
        self.medium.page - self.start()
    }

    /// A log that has yet to look at its region: see [`Log::find`].
    pub(crate) const fn new(medium: Medium<F>) -> Self {
        Self {
            medium,
            oldest: 0,
            newest: 0,
            at: 0,
            end: 0,
            closed: true,
        }
    }

    pub(crate) const fn flash(&mut self) -> &mut F {
        &mut self.medium.flash
    }

    /// The size of this entry.
    pub(crate) const fn span(&self, head: &Head) -> u32 {
        self.entry_len() + self.medium.room(head.len as usize)
    }

    /// The room left in the newest page.
    pub(crate) const fn left(&self) -> u32 {
        if self.closed {
            0
        } else {
            self.medium.page - self.end
        }
    }

    /// Whether a page can be begun without giving up the oldest: one stays spare.
    pub(crate) const fn can_grow(&self) -> bool {
        self.newest - self.oldest + 2 < self.medium.pages
    }

    /// Where this page of the log lies.
    pub(crate) const fn page(&self, number: u32) -> Range<u32> {
        let behind = self.newest - number;
        let start = (self.at + self.medium.pages - behind) % self.medium.pages * self.medium.page;
        start..start + self.medium.page
    }

    /// Finds the log in the region. One that is blank becomes a log.
    pub(crate) async fn find(&mut self) -> Result<(), Error<F::Error>> {
        self.medium.unread = None;
        let found = self.find_pages().await;
        if found.is_err() {
            // Nothing is said about the store where the flash itself cannot be read.
            self.medium.fault().await?;
        }
        found
    }

    async fn find_pages(&mut self) -> Result<(), Error<F::Error>> {
        let Some(head) = self.newest().await else {
            return self.found().await;
        };
        let more = head.number.checked_sub(head.oldest);
        if more.is_none_or(|more| more >= self.medium.pages - 1) {
            return Err(Error::Damaged);
        }
        self.oldest = head.oldest;
        for number in self.oldest..self.newest {
            let page = self.page(number).start;
            if self.page_head(page).await.map(|head| head.number) != Some(number) {
                return Err(Error::Damaged);
            }
        }
        self.find_end().await
    }

    /// Resets the log. One write invalidates all old data, which is then erased.
    pub(crate) async fn anew(&mut self) -> Result<(), Error<F::Error>> {
        self.newest().await;
        self.oldest = self.newest;
        let page = self.spare();
        self.medium.erase(page).await?;
        self.begin(0, self.newest + 1).await?;
        for page in 0..self.medium.pages {
            if page != self.at {
                self.medium.erase(page * self.medium.page).await?;
            }
        }
        Ok(())
    }

    /// Looks for the newest page there is.
    async fn newest(&mut self) -> Option<PageHead> {
        let mut newest: Option<PageHead> = None;
        for page in 0..self.medium.pages {
            let head = self.page_head(page * self.medium.page).await;
            if let Some(head) = head
                && newest.is_none_or(|newest| newest.number < head.number)
            {
                newest = Some(head);
                (self.newest, self.at) = (head.number, page);
            }
        }
        newest
    }

    /// Creates a log in a region that is blank except for interrupted first headers.
    async fn found(&mut self) -> Result<(), Error<F::Error>> {
        let mut free = None;
        for page in 0..self.medium.pages {
            let start = page * self.medium.page;
            let mut head = [0; CHUNK];
            let (head, _) = head.split_at_mut(self.start() as usize);
            self.medium.read(start, head).await;
            let first = PageHead::FIRST.to_bytes().into_iter();
            // Writing only clears bits: all that the whole head has are there, or cannot be read.
            let mut whole = head.iter().zip(first.chain(repeat(0xFF)));
            let cut_off = whole.all(|(is, whole)| is & whole == whole || *is == TORN);
            let rest = start + self.start()..start + self.medium.page;
            if !cut_off || !self.medium.is_blank(rest).await {
                return Err(Error::Foreign);
            }
            if blank(head) {
                free.get_or_insert(page);
            }
        }
        // Erasing may leave anything when it is cut off: only if no page is left without it.
        let page = free.unwrap_or(0);
        if free.is_none() {
            self.medium.erase(0).await?;
        }
        (self.newest, self.at, self.end) = (0, page + self.medium.pages - 1, 0);
        self.begin(0, PageHead::FIRST.oldest).await
    }

    /// Finds the end of the newest page's entries. Only the last write can have been interrupted; any other
    /// invalid data is damage.
    async fn find_end(&mut self) -> Result<(), Error<F::Error>> {
        let page = self.page(self.newest);
        let mut at = page.start + self.start();
        self.closed = true;
        while at + self.entry_len() <= page.end {
            let behind = match self.entry(at).await {
                Found::Blank => {
                    self.closed = false;
                    break;
                }
                Found::Scrap if self.medium.is_blank(at + self.entry_len()..page.end).await => {
                    break;
                }
                Found::Scrap => return Err(Error::Damaged),
                Found::Entry(head) => {
                    let behind = at + self.span(&head);
                    if !self.is_whole(at, &head).await
                        && self.medium.is_blank(behind..page.end).await
                    {
                        break;
                    }
                    behind
                }
            };
            at = behind;
        }
        self.end = at - page.start;
        Ok(())
    }

    async fn page_head(&mut self, page: u32) -> Option<PageHead> {
        let mut bytes = [0; PAGE_HEAD];
        self.medium.read(page, &mut bytes).await;
        PageHead::from_bytes(&bytes)
    }

    async fn entry(&mut self, at: u32) -> Found {
        let mut bytes = [0; HEAD];
        self.medium.read(at, &mut bytes).await;
        let rest = self.medium.page - at % self.medium.page;
        match Head::from_bytes(&bytes) {
            Some(head) if self.span(&head) <= rest => Found::Entry(head),
            None if blank(&bytes) => Found::Blank,
            _ => Found::Scrap,
        }
    }

    /// Reads the entry header at this offset.
    pub(crate) async fn head(&mut self, at: u32) -> Result<Head, Error<F::Error>> {
        match self.entry(at).await {
            Found::Entry(head) => Ok(head),
            Found::Blank | Found::Scrap => Err(Error::Damaged),
        }
    }

    /// Whether the entry's record is as it was written.
    async fn is_whole(&mut self, at: u32, head: &Head) -> bool {
        self.medium.sum(at + self.entry_len(), head.len).await == head.body
    }

    /// Reads an entry's record into a buffer of its length; false: it is damaged.
    pub(crate) async fn body(&mut self, at: u32, head: &Head, into: &mut [u8]) -> bool {
        self.medium.read(at + self.entry_len(), into).await;
        sum(into) == head.body
    }

    /// Where the entries of a page are.
    pub(crate) async fn entries(&mut self, number: u32) -> Result<Range<u32>, Error<F::Error>> {
        let page = self.page(number);
        let end = if number == self.newest {
            self.end
        } else {
            let next = self.page(number + 1).start;
            let next = self.page_head(next).await.ok_or(Error::Damaged)?;
            next.before.min(self.medium.page)
        };
        Ok(page.start + self.start()..page.start + end)
    }

    /// Appends an entry and returns its offset. The caller has made room.
    pub(crate) async fn append(
        &mut self,
        head: &Head,
        body: &[u8],
    ) -> Result<u32, Error<F::Error>> {
        let at = self.page(self.newest).start + self.end;
        self.medium.write(at, &head.to_bytes()).await?;
        self.medium.write(at + self.entry_len(), body).await?;
        self.end += self.span(head);
        Ok(at)
    }

    /// Begins a page behind the newest one.
    pub(crate) async fn grow(&mut self) -> Result<(), Error<F::Error>> {
        let page = self.spare();
        self.medium.erase(page).await?;
        self.begin(0, self.oldest).await
    }

    /// Copies the live entries of the oldest page to a new page, and releases the oldest.
    pub(crate) async fn turn(
        &mut self,
        counts: impl Fn(u32, &Head) -> bool,
    ) -> Result<(), Error<F::Error>> {
        let page = self.spare();
        self.medium.erase(page).await?;
        let entries = self.entries(self.oldest).await?;
        let (mut at, mut copied) = (entries.start, 0);
        while at < entries.end {
            let head = self.head(at).await?;
            let span = self.span(&head);
            if counts(at, &head) {
                self.medium
                    .copy(at, page + self.start() + copied, span)
                    .await?;
                copied += span;
            }
            at += span;
        }
        self.begin(copied, self.oldest + 1).await
    }

    /// The page behind the newest: it never belongs to the log.
    const fn spare(&self) -> u32 {
        (self.at + 1) % self.medium.pages * self.medium.page
    }

    /// Makes the spare page the newest one by writing its head.
    async fn begin(&mut self, copied: u32, oldest: u32) -> Result<(), Error<F::Error>> {
        let page = self.spare();
        let head = PageHead {
            number: self.newest + 1,
            oldest,
            before: self.end,
        };
        self.medium.write(page, &head.to_bytes()).await?;
        self.at = page / self.medium.page;
        (self.newest, self.oldest) = (head.number, oldest);
        (self.end, self.closed) = (self.start() + copied, false);
        Ok(())
    }
}
