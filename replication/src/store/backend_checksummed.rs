//! Page checksums, as a storage layer below the database and its encryption.
//!
//! The database does not verify what it reads. Record checksums detect a corrupt value, but not a corrupt key
//! or branch page, which could make a booked seat look available. This layer therefore checksums every page.
//! A single-bit error is corrected, on disk as well. A page with more damage is reconstructed from its
//! [parity](super::parity) if the file has any, and is otherwise never returned.
//!
//! ```text
//! file      header page | page 0 in sectors | page 1 in sectors | group | group | ...
//! header    "MARQUEE-SUM" | version, three times | zeros
//! group     512 checksums, little endian | 512 pages
//! sector    checksum | 504 bytes
//! ```
//!
//! * A page referenced by a durable commit is not overwritten until a later commit is durable. A power
//!   failure can therefore leave a page and its checksum mismatched only if the page is unreferenced.
//! * The exception is the database's first page (the second, with encryption), which is overwritten in place.
//!   Both pages are therefore stored as sectors, which a disk writes atomically, each with an embedded
//!   checksum.
//! * A page that was never written has checksum 0 and reads as zeros.
//! * A file that predates page checksums has a different header, and is read and written unchanged.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::io;
use std::ops::Range;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use parking_lot::Mutex;
use redb::StorageBackend;
use twox_hash::XxHash3_64;

use super::locks::delegate_locks;
use super::parity::{self, Parity};
use super::refusal::FileRefusal;
use super::rotten::RotFound;

pub(super) const PAGE: usize = 4096;
const PAGE_U64: u64 = PAGE as u64;
const SUM: usize = 8;
const MAGIC: &[u8; 11] = b"MARQUEE-SUM";
const VERSION: u8 = 1;
/// The number of copies of the version byte, so that a bit flip cannot change the version.
const VERSIONS: usize = 3;

/// The number of pages that are overwritten in place. Each occupies `IN_PLACE_SPAN` file pages.
const IN_PLACE: u64 = 2;
const IN_PLACE_SPAN: u64 = 2;
const SECTOR: usize = 512;
const SECTOR_CONTENT: usize = SECTOR - SUM;
const SECTORS: usize = PAGE.div_ceil(SECTOR_CONTENT);

/// The number of data pages in a page group, excluding its checksum page.
const GROUP: u64 = (PAGE / SUM) as u64;
/// The offset of the first page group, in pages.
const GROUPS_BEGIN: u64 = 1 + IN_PLACE * IN_PLACE_SPAN;

/// The maximum number of page groups whose checksums are cached, not counting checksums that still have to be
/// written. A full cache takes 16 MiB and covers 8 GiB of pages.
const GROUPS_KEPT: usize = 4096;

/// The maximum number of damaged pages in a page group for which the slow search for a single-bit error is
/// run. More damaged pages than this usually result from a crash, not from bit flips.
const SEARCHED_MAX: usize = 8;
/// The OS error for an unreadable sector (`EIO`).
const UNREADABLE: i32 = 5;

type Sums = Box<[u64; PAGE / SUM]>;

/// Returns whether this is the header of a file written by [`ChecksummedBackend`], tolerating one flipped
/// bit.
pub(crate) fn is_checksummed(beginning: &[u8]) -> bool {
    let apart = beginning.iter().zip(MAGIC).map(|(found, known)| (found ^ known).count_ones());
    beginning.len() >= MAGIC.len() && apart.sum::<u32>() <= 1
}

/// A storage backend that wraps another and checksums each of its pages.
pub(crate) struct ChecksummedBackend<B> {
    inner: B,
    /// Whether the file has checksums. Determined on first use, when the database holds the file lock.
    has_sums: OnceLock<bool>,
    /// The logical length in bytes, excluding checksums.
    length: AtomicU64,
    table: Mutex<Table>,
    /// Held during the read-modify-write of a partial page.
    part_of_page: Mutex<()>,
    parity: Option<Parity>,
    rot: RotFound,
}

/// The cached checksums of recently used page groups.
#[derive(Default)]
struct Table {
    groups: BTreeMap<u64, Sums>,
    /// The groups whose checksums have not been written yet.
    unwritten: BTreeSet<u64>,
}

/// The result of reading and repairing a whole page group.
struct Scrubbed {
    pages: Vec<u8>,
    /// The number of damaged pages that were repaired.
    mended: usize,
    /// The pages that could not be repaired. A crash leaves such pages in unreferenced parts of the file.
    damaged: Vec<usize>,
}

/// The result of verifying bytes against their checksum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Compared {
    Sound,
    /// A single-bit error was corrected.
    Mended,
    /// The bytes are correct, but one bit of their checksum is flipped.
    SumRotted,
    Damaged,
}

impl<B> fmt::Debug for ChecksummedBackend<B> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ChecksummedBackend")
    }
}

impl<B: StorageBackend> ChecksummedBackend<B> {
    pub(crate) fn new(inner: B) -> Self {
        Self {
            inner,
            has_sums: OnceLock::new(),
            length: AtomicU64::new(0),
            table: Mutex::default(),
            part_of_page: Mutex::new(()),
            parity: None,
            rot: RotFound::default(),
        }
    }

    /// Uses this parity to repair damaged pages, and keeps it up to date.
    pub(super) fn with_parity(self, parity: Option<Parity>) -> Self {
        Self { parity, ..self }
    }

    /// Sets the flag to raise when a read fails because of a corrupt page.
    pub(super) fn telling(self, rot: RotFound) -> Self {
        Self { rot, ..self }
    }

    fn has_sums(&self) -> io::Result<bool> {
        if let Some(has_sums) = self.has_sums.get() {
            return Ok(*has_sums);
        }
        let has_sums = self.check_or_write_header()?;
        if has_sums {
            self.length.store(length_without_sums(self.inner.len()?), Ordering::Release);
        }
        Ok(*self.has_sums.get_or_init(|| has_sums))
    }

    fn check_or_write_header(&self) -> io::Result<bool> {
        let length = self.inner.len()?;
        let mut header = [0; MAGIC.len() + VERSIONS];
        if length >= header.len() as u64 {
            self.inner.read(0, &mut header)?;
        }
        if is_checksummed(&header) {
            let versions = &header[MAGIC.len()..];
            let same = versions.iter().filter(|version| **version == VERSION).count();
            if 2 * same > VERSIONS {
                return Ok(true);
            }
            return Err(FileRefusal::LaterVersion(versions[0]).into());
        }
        // An all-zero header in a short file means that the file is new, or its creation was interrupted.
        if length > PAGE_U64 || header != [0; MAGIC.len() + VERSIONS] {
            return Ok(false);
        }
        let mut page = vec![0; PAGE];
        page[..MAGIC.len()].copy_from_slice(MAGIC);
        page[MAGIC.len()..][..VERSIONS].fill(VERSION);
        self.inner.set_len(PAGE_U64)?;
        self.inner.write(0, &page)?;
        self.inner.sync_data()?;
        Ok(true)
    }

    fn check_end(&self, offset: u64, length: usize) -> io::Result<()> {
        if offset + length as u64 > self.length.load(Ordering::Acquire) {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        Ok(())
    }

    /// Reads consecutive whole pages.
    fn read_pages(&self, first: u64, out: &mut [u8]) -> io::Result<()> {
        let mut rest = out;
        for run in runs(first, rest.len()) {
            let (pages, behind) = rest.split_at_mut(run.bytes());
            rest = behind;
            match run {
                Run::InPlace(page) => self.read_in_place(page, pages)?,
                Run::Grouped { group, pages: numbers } => self.read_grouped(group, numbers, pages)?,
            }
        }
        Ok(())
    }

    fn read_grouped(&self, group: u64, numbers: Range<u64>, out: &mut [u8]) -> io::Result<()> {
        let is_readable = match self.inner.read(place(group, numbers.start), out) {
            Err(error) if error.raw_os_error() == Some(UNREADABLE) => false,
            read => read.map(|()| true)?,
        };
        let sums = self.group(&mut self.table.lock(), group)?[within(&numbers)].to_vec();
        for ((page, sum), number) in out.chunks_exact_mut(PAGE).zip(sums).zip(numbers) {
            let logical = logical(group, number);
            let compared = if is_readable || self.inner.read(place(group, number), page).is_ok() {
                compare(page, logical, sum)
            } else {
                Compared::Damaged
            };
            match compared {
                Compared::Sound => {}
                Compared::Mended => self.rewrite(place(group, number), page, logical),
                Compared::SumRotted => {
                    tracing::warn!(page = logical, "repaired a flipped bit in a page checksum");
                    self.set_sums(group, number, [sum_of(page, logical)])?;
                }
                Compared::Damaged => match self.computed(group, number, sum)? {
                    Some(computed) => page.copy_from_slice(&computed),
                    None => return Err(self.refuse(logical)),
                },
            }
        }
        Ok(())
    }

    /// Reconstructs a damaged page from parity.
    fn computed(&self, group: u64, number: u64, sum: u64) -> io::Result<Option<Vec<u8>>> {
        let Some(parity) = &self.parity else { return Ok(None) };
        let covered = parity.covered.lock();
        let Scrubbed { pages, .. } = self.mend_group(parity, group)?;
        drop(covered);
        let page = pages.chunks_exact(PAGE).nth(number as usize);
        let page = page.filter(|page| fits(page, logical(group, number), sum));
        if page.is_some() {
            tracing::warn!(page = logical(group, number), "repaired a damaged page");
        }
        Ok(page.map(<[u8]>::to_vec))
    }

    /// Reads a page group and repairs as many of its damaged pages as possible.
    fn mend_group(&self, parity: &Parity, group: u64) -> io::Result<Scrubbed> {
        let end = self.length.load(Ordering::Acquire) / PAGE_U64;
        let count = end.saturating_sub(logical(group, 0)).min(GROUP) as usize;
        let mut pages = vec![0; count * PAGE];
        if self.inner.read(place(group, 0), &mut pages).is_err() {
            for (page, number) in pages.chunks_exact_mut(PAGE).zip(0..) {
                match self.inner.read(place(group, number), page) {
                    Err(error) if error.raw_os_error() == Some(UNREADABLE) => page.fill(0),
                    read => read?,
                }
            }
        }
        let sums = self.group(&mut self.table.lock(), group)?.to_vec();
        let is_damaged =
            |number: usize, page: &[u8]| !fits(page, logical(group, number as u64), sums[number]);
        let mut damaged: Vec<usize> = (0..count).collect();
        damaged.retain(|number| is_damaged(*number, &pages[number * PAGE..][..PAGE]));
        let found = damaged.len();
        if found <= SEARCHED_MAX {
            damaged.retain(|number| {
                let (page, logical) = (&mut pages[number * PAGE..][..PAGE], logical(group, *number as u64));
                let compared = compare(page, logical, sums[*number]);
                if compared == Compared::Mended {
                    self.rewrite(place(group, *number as u64), page, logical);
                }
                compared == Compared::Damaged
            });
        }
        if damaged.is_empty() || !parity.is_kept() {
            return Ok(Scrubbed { pages, mended: found - damaged.len(), damaged });
        }
        let parity = parity.read(group)?;
        damaged.retain(|number| {
            let computed = parity::computed(&pages, *number, &parity);
            if is_damaged(*number, &computed) {
                return true;
            }
            pages[number * PAGE..][..PAGE].copy_from_slice(&computed);
            // If the write fails, the page is reconstructed again on the next read.
            let _ = self.inner.write(place(group, *number as u64), &computed);
            false
        });
        Ok(Scrubbed { pages, mended: found - damaged.len(), damaged })
    }

    /// Scrubs the next page groups: reads them, repairs corruption, and updates their parity.
    fn cover(&self) {
        let Some(parity) = &self.parity else { return };
        let pages = (self.length.load(Ordering::Acquire) / PAGE_U64).saturating_sub(IN_PLACE);
        let mut covered = parity.covered.lock();
        for group in covered.due(pages.div_ceil(GROUP), Instant::now()) {
            match self.cover_group(parity, group, covered.has(group)) {
                Ok(0) => {}
                Ok(pages) if covered.has(group) => {
                    tracing::warn!(group, pages, "repaired damaged pages");
                }
                Ok(pages) => {
                    tracing::info!(group, pages, "repaired pages that were corrupt or torn by a crash");
                }
                Err(error) => return covered.give_up(&error),
            }
            covered.add(group);
        }
    }

    fn cover_group(&self, parity: &Parity, group: u64, is_covered: bool) -> io::Result<usize> {
        let Scrubbed { pages, mended, damaged } = self.mend_group(parity, group)?;
        if !parity.is_kept() {
            return Ok(mended);
        }
        let (known, mut sum) = (parity.read(group)?, parity::of(&pages));
        if is_covered {
            // Keep the old parity pages that cover damaged data pages. If one of two damaged pages with the
            // same parity page becomes readable again, the other can then be reconstructed.
            for lane in damaged.into_iter().map(parity::lane_of) {
                sum[lane.clone()].copy_from_slice(&known[lane]);
            }
        }
        if known != sum {
            parity.write(group, &sum)?;
        }
        Ok(mended)
    }

    fn refuse(&self, page: u64) -> io::Error {
        self.rot.note();
        io::Error::new(
            io::ErrorKind::InvalidData,
            format!("page {page} is damaged: its checksum does not match"),
        )
    }

    /// Reads bytes that are needed to return `page` but are not protected by parity: its checksum page or its
    /// in-place sectors. An unreadable sector counts as corruption of that page.
    fn read_for(&self, page: u64, begin: u64, out: &mut [u8]) -> io::Result<()> {
        match self.inner.read(begin, out) {
            Err(error) if error.raw_os_error() == Some(UNREADABLE) => Err(self.refuse(page)),
            read => read,
        }
    }

    fn read_in_place(&self, page: u64, out: &mut [u8]) -> io::Result<()> {
        let begin = place_in_place(page);
        let mut sectors = [0; SECTORS * SECTOR];
        self.read_for(page, begin, &mut sectors)?;
        let mut has_rotted = false;
        for (sector, content) in sectors.chunks_exact_mut(SECTOR).zip(out.chunks_mut(SECTOR_CONTENT)) {
            let (sum, bytes) = sector.split_at_mut(SUM);
            match compare(bytes, page, read_sum(sum)) {
                Compared::Sound => {}
                Compared::Mended | Compared::SumRotted => {
                    sum.copy_from_slice(&sum_of(bytes, page).to_le_bytes());
                    has_rotted = true;
                }
                Compared::Damaged => return Err(self.refuse(page)),
            }
            content.copy_from_slice(&bytes[..content.len()]);
        }
        if has_rotted {
            self.rewrite(begin, &sectors, page);
        }
        Ok(())
    }

    /// Writes a corrected page back. If that fails, the bit is corrected again on the next read.
    fn rewrite(&self, begin: u64, bytes: &[u8], page: u64) {
        tracing::trace!(target: "probe", bit_flip_repaired = true);
        match self.inner.write(begin, bytes) {
            Ok(()) => tracing::warn!(page, "repaired a flipped bit in a page"),
            Err(error) => {
                tracing::warn!(page, %error, "failed to write back a page after correcting a flipped bit; it will be corrected again \
                 on the next read")
            }
        }
    }

    fn write_pages(&self, first: u64, data: &[u8]) -> io::Result<()> {
        let mut rest = data;
        for run in runs(first, data.len()) {
            let (pages, behind) = rest.split_at(run.bytes());
            rest = behind;
            match run {
                Run::InPlace(page) => self.inner.write(place_in_place(page), &in_sectors(page, pages))?,
                Run::Grouped { group, pages: numbers } => self.write_grouped(group, numbers.start, pages)?,
            }
        }
        Ok(())
    }

    fn write_grouped(&self, group: u64, first: u64, pages: &[u8]) -> io::Result<()> {
        let write = || {
            self.inner.write(place(group, first), pages)?;
            let numbered = pages.chunks_exact(PAGE).zip(logical(group, first)..);
            self.set_sums(group, first, numbered.map(|(page, number)| sum_of(page, number)))
        };
        let Some(parity) = &self.parity else { return write() };
        let mut covered = parity.covered.lock();
        if !parity.is_kept() || !covered.has(group) {
            return write();
        }
        let mut before = vec![0; pages.len()];
        let is_known = self.inner.read(place(group, first), &mut before).is_ok();
        write()?;
        if !is_known {
            covered.end_before(group);
        } else if let Err(error) = parity.change(group, first, &before, pages) {
            covered.give_up(&error);
        }
        Ok(())
    }

    fn set_sums(&self, group: u64, first: u64, sums: impl IntoIterator<Item = u64>) -> io::Result<()> {
        let mut table = self.table.lock();
        let known = self.group(&mut table, group)?;
        for (known, sum) in known.iter_mut().skip(first as usize).zip(sums) {
            *known = sum;
        }
        table.unwritten.insert(group);
        Ok(())
    }

    /// Returns a page group's checksums, loading them on first use.
    fn group<'t>(&self, table: &'t mut Table, group: u64) -> io::Result<&'t mut Sums> {
        let Table { groups, unwritten } = table;
        if !groups.contains_key(&group) {
            if groups.len() >= GROUPS_KEPT {
                groups.retain(|group, _sums| unwritten.contains(group));
            }
            let mut page = [0; PAGE];
            self.read_for(logical(group, 0), place_of_sums(group), &mut page)?;
            let mut sums = Box::new([0; PAGE / SUM]);
            for (sum, bytes) in sums.iter_mut().zip(page.chunks_exact(SUM)) {
                *sum = read_sum(bytes);
            }
            groups.insert(group, sums);
        }
        groups.get_mut(&group).ok_or_else(|| io::ErrorKind::NotFound.into())
    }

    fn write_sums(&self) -> io::Result<()> {
        let mut table = self.table.lock();
        let Table { groups, unwritten } = &mut *table;
        while let Some(group) = unwritten.first().copied() {
            if let Some(sums) = groups.get(&group) {
                let page: Vec<u8> = sums.iter().flat_map(|sum| sum.to_le_bytes()).collect();
                self.inner.write(place_of_sums(group), &page)?;
            }
            unwritten.remove(&group);
        }
        Ok(())
    }

    /// Discards the checksums of pages beyond the new end when the file shrinks.
    fn forget_behind(&self, pages: u64) -> io::Result<()> {
        let grouped = pages.saturating_sub(IN_PLACE);
        let (last, left) = (grouped / GROUP, grouped % GROUP);
        if left > 0 {
            self.set_sums(last, left, (left..GROUP).map(|_page| 0))?;
        }
        let mut table = self.table.lock();
        let end = if left > 0 { last + 1 } else { last };
        table.groups.split_off(&end);
        table.unwritten.split_off(&end);
        Ok(())
    }
}

impl<B: StorageBackend> StorageBackend for ChecksummedBackend<B> {
    fn len(&self) -> io::Result<u64> {
        if self.has_sums()? { Ok(self.length.load(Ordering::Acquire)) } else { self.inner.len() }
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        if !self.has_sums()? {
            return self.inner.read(offset, out);
        }
        self.check_end(offset, out.len())?;
        if is_whole(offset, out.len()) {
            return self.read_pages(offset / PAGE_U64, out);
        }
        let (begin, mut pages) = around(offset, out.len());
        self.read_pages(offset / PAGE_U64, &mut pages)?;
        out.copy_from_slice(&pages[begin..][..out.len()]);
        Ok(())
    }

    fn set_len(&self, length: u64) -> io::Result<()> {
        if !self.has_sums()? {
            return self.inner.set_len(length);
        }
        if !length.is_multiple_of(PAGE_U64) {
            return Err(io::Error::new(
                io::ErrorKind::InvalidInput,
                "the database length must be a multiple of the page size",
            ));
        }
        let pages = length / PAGE_U64;
        // Prevent page repairs while the file is being truncated.
        let mut covered = self.parity.as_ref().map(|parity| parity.covered.lock());
        if length < self.length.load(Ordering::Acquire) {
            if let Some(covered) = &mut covered {
                covered.end_before(pages.saturating_sub(IN_PLACE) / GROUP);
            }
            self.forget_behind(pages)?;
        }
        self.inner.set_len(pages_with_sums(pages) * PAGE_U64)?;
        self.length.store(length, Ordering::Release);
        Ok(())
    }

    fn sync_data(&self) -> io::Result<()> {
        self.write_sums()?;
        self.inner.sync_data()?;
        self.cover();
        Ok(())
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        if !self.has_sums()? {
            return self.inner.write(offset, data);
        }
        self.check_end(offset, data.len())?;
        let first = offset / PAGE_U64;
        if is_whole(offset, data.len()) {
            return self.write_pages(first, data);
        }
        let _guard = self.part_of_page.lock();
        let (begin, mut pages) = around(offset, data.len());
        self.read_pages(first, &mut pages)?;
        pages[begin..][..data.len()].copy_from_slice(data);
        self.write_pages(first, &pages)
    }

    fn close(&self) -> io::Result<()> {
        let written = self.write_sums();
        self.inner.close()?;
        written
    }

    delegate_locks!();
}

/// A run of pages that is contiguous in the file.
enum Run {
    InPlace(u64),
    /// Page numbers relative to the group.
    Grouped {
        group: u64,
        pages: Range<u64>,
    },
}

impl Run {
    fn bytes(&self) -> usize {
        match self {
            Self::InPlace(_) => PAGE,
            Self::Grouped { pages, .. } => within(pages).len() * PAGE,
        }
    }
}

/// Splits consecutive logical pages into runs that are contiguous in the file.
fn runs(first: u64, bytes: usize) -> impl Iterator<Item = Run> {
    let end = first + (bytes / PAGE) as u64;
    let mut next = first;
    std::iter::from_fn(move || {
        if next == end {
            return None;
        }
        let Some(grouped) = next.checked_sub(IN_PLACE) else {
            next += 1;
            return Some(Run::InPlace(next - 1));
        };
        let (group, begin) = (grouped / GROUP, grouped % GROUP);
        let count = (end - next).min(GROUP - begin);
        next += count;
        Some(Run::Grouped { group, pages: begin..begin + count })
    })
}

fn within(pages: &Range<u64>) -> Range<usize> {
    pages.start as usize..pages.end as usize
}

/// Converts a page number within a group to a logical page number.
fn logical(group: u64, page: u64) -> u64 {
    IN_PLACE + group * GROUP + page
}

fn place_in_place(page: u64) -> u64 {
    (1 + page * IN_PLACE_SPAN) * PAGE_U64
}

fn place_of_sums(group: u64) -> u64 {
    (GROUPS_BEGIN + group * (1 + GROUP)) * PAGE_U64
}

fn place(group: u64, page: u64) -> u64 {
    place_of_sums(group) + (1 + page) * PAGE_U64
}

/// Returns the file length, in pages, for a database of `pages` pages.
fn pages_with_sums(pages: u64) -> u64 {
    match pages.checked_sub(IN_PLACE) {
        None => 1 + pages * IN_PLACE_SPAN,
        Some(grouped) => GROUPS_BEGIN + grouped + grouped.div_ceil(GROUP),
    }
}

fn length_without_sums(file: u64) -> u64 {
    let file = file / PAGE_U64;
    let pages = match file.checked_sub(GROUPS_BEGIN) {
        None => file.saturating_sub(1) / IN_PLACE_SPAN,
        Some(grouped) => IN_PLACE + grouped - grouped.div_ceil(1 + GROUP),
    };
    pages * PAGE_U64
}

fn is_whole(offset: u64, length: usize) -> bool {
    offset.is_multiple_of(PAGE_U64) && length.is_multiple_of(PAGE)
}

/// Returns the offset of a byte range within its first page, and a buffer for the whole pages that it spans.
fn around(offset: u64, length: usize) -> (usize, Vec<u8>) {
    let begin = (offset % PAGE_U64) as usize;
    (begin, vec![0; (begin + length).next_multiple_of(PAGE)])
}

fn in_sectors(page: u64, content: &[u8]) -> Vec<u8> {
    let mut sectors = vec![0; SECTORS * SECTOR];
    for (sector, content) in sectors.chunks_exact_mut(SECTOR).zip(content.chunks(SECTOR_CONTENT)) {
        let (sum, bytes) = sector.split_at_mut(SUM);
        bytes[..content.len()].copy_from_slice(content);
        sum.copy_from_slice(&sum_of(bytes, page).to_le_bytes());
    }
    sectors
}

fn read_sum(bytes: &[u8]) -> u64 {
    bytes.first_chunk().map_or(0, |sum| u64::from_le_bytes(*sum))
}

/// Computes a page's checksum. The page number is the seed, so a misdirected write is detected too.
fn sum_of(bytes: &[u8], page: u64) -> u64 {
    XxHash3_64::oneshot_with_seed(page, bytes)
}

fn fits(bytes: &[u8], page: u64, sum: u64) -> bool {
    sum == 0 && [0; PAGE].starts_with(bytes) || sum_of(bytes, page) == sum
}

/// Verifies bytes against their checksum, correcting a single-bit error.
fn compare(bytes: &mut [u8], page: u64, sum: u64) -> Compared {
    let found = sum_of(bytes, page);
    let is_unwritten = bytes.iter().all(|byte| *byte == 0);
    if found == sum || is_unwritten && sum == 0 {
        return Compared::Sound;
    }
    if (found ^ sum).count_ones() == 1 || is_unwritten && sum.count_ones() == 1 {
        return Compared::SumRotted;
    }
    for bit in 0..bytes.len() * 8 {
        bytes[bit / 8] ^= 1 << (bit % 8);
        if sum_of(bytes, page) == sum {
            return Compared::Mended;
        }
        bytes[bit / 8] ^= 1 << (bit % 8);
    }
    Compared::Damaged
}

#[cfg(test)]
mod tests;
