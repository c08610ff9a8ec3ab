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

pub(super) mod scrub;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::io;
use std::ops::Range;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use redb::StorageBackend;
use twox_hash::XxHash3_64;

use super::corruption::CorruptionFlag;
use super::file_mismatch::FileMismatch;
use super::locks::delegate_locks;
use super::parity::{self, Parity};

pub(super) const PAGE_BYTES: usize = 4096;
const PAGE_BYTES_U64: u64 = PAGE_BYTES as u64;
const CHECKSUM_BYTES: usize = 8;
const MAGIC: &[u8; 11] = b"MARQUEE-SUM";
const FORMAT_VERSION: u8 = 1;
/// The number of copies of the version byte, so that a bit flip cannot change the version.
const VERSION_COPIES: usize = 3;

/// The number of pages that are overwritten in place. Each occupies `IN_PLACE_SPAN_PAGES` file pages.
const IN_PLACE_PAGES: u64 = 2;
const IN_PLACE_SPAN_PAGES: u64 = 2;
const SECTOR_BYTES: usize = 512;
const SECTOR_PAYLOAD_BYTES: usize = SECTOR_BYTES - CHECKSUM_BYTES;
const SECTORS_PER_PAGE: usize = PAGE_BYTES.div_ceil(SECTOR_PAYLOAD_BYTES);

/// The number of data pages in a page group, excluding its checksum page.
const PAGES_PER_GROUP: u64 = (PAGE_BYTES / CHECKSUM_BYTES) as u64;
/// The offset of the first page group, in pages.
const FIRST_GROUP_PAGE: u64 = 1 + IN_PLACE_PAGES * IN_PLACE_SPAN_PAGES;

/// The maximum number of page groups whose checksums are cached, not counting checksums that still have to be
/// written. A full cache takes 16 MiB and covers 8 GiB of pages.
const CACHED_GROUPS_MAX: usize = 4096;

/// The maximum number of damaged pages in a page group for which the slow search for a single-bit error is
/// run. More damaged pages than this usually result from a crash, not from bit flips.
const BIT_SEARCH_PAGES_MAX: usize = 8;
/// The OS error for an unreadable sector (`EIO`).
const EIO_ERRNO: i32 = 5;

type GroupChecksums = Box<[u64; PAGE_BYTES / CHECKSUM_BYTES]>;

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
    table: Mutex<ChecksumCache>,
    /// Held during the read-modify-write of a partial page.
    part_of_page: Mutex<()>,
    /// Fingerprints of the damaged pages that have more than one flipped bit. A crash leaves such pages among the
    /// free ones, and the scrub must not repeat the slow search at each visit.
    searched: Mutex<BTreeSet<u64>>,
    parity: Option<Parity>,
    rot: CorruptionFlag,
}

/// The cached checksums of recently used page groups.
#[derive(Default)]
struct ChecksumCache {
    groups: BTreeMap<u64, GroupChecksums>,
    /// The groups whose checksums have not been written yet.
    unwritten: BTreeSet<u64>,
}

/// The result of reading and repairing a whole page group.
struct ScrubResult {
    pages: Vec<u8>,
    /// The number of damaged pages that were repaired.
    mended: usize,
    /// The pages that could not be repaired. A crash leaves such pages in unreferenced parts of the file.
    damaged: Vec<usize>,
}

/// The result of verifying bytes against their checksum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ChecksumResult {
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
            searched: Mutex::default(),
            parity: None,
            rot: CorruptionFlag::default(),
        }
    }

    /// Uses this parity to repair damaged pages, and keeps it up to date.
    pub(super) fn with_parity(self, parity: Option<Parity>) -> Self {
        Self { parity, ..self }
    }

    /// Sets the flag to raise when a read fails because of a corrupt page.
    pub(super) fn with_corruption_flag(self, rot: CorruptionFlag) -> Self {
        Self { rot, ..self }
    }

    fn has_checksums(&self) -> io::Result<bool> {
        if let Some(has_sums) = self.has_sums.get() {
            return Ok(*has_sums);
        }
        let has_sums = self.check_or_write_header()?;
        if has_sums {
            self.length.store(logical_length(self.inner.len()?), Ordering::Release);
        }
        Ok(*self.has_sums.get_or_init(|| has_sums))
    }

    fn check_or_write_header(&self) -> io::Result<bool> {
        let length = self.inner.len()?;
        let mut header = [0; MAGIC.len() + VERSION_COPIES];
        if length >= header.len() as u64 {
            self.inner.read(0, &mut header)?;
        }
        if is_checksummed(&header) {
            let versions = &header[MAGIC.len()..];
            let same = versions.iter().filter(|version| **version == FORMAT_VERSION).count();
            if 2 * same > VERSION_COPIES {
                return Ok(true);
            }
            return Err(FileMismatch::LaterVersion(versions[0]).into());
        }
        // An all-zero header in a short file means that the file is new, or its creation was interrupted.
        if length > PAGE_BYTES_U64 || header != [0; MAGIC.len() + VERSION_COPIES] {
            return Ok(false);
        }
        let mut page = vec![0; PAGE_BYTES];
        page[..MAGIC.len()].copy_from_slice(MAGIC);
        page[MAGIC.len()..][..VERSION_COPIES].fill(FORMAT_VERSION);
        self.inner.set_len(PAGE_BYTES_U64)?;
        self.inner.write(0, &page)?;
        self.inner.sync_data()?;
        Ok(true)
    }

    fn check_bounds(&self, offset: u64, length: usize) -> io::Result<()> {
        if offset + length as u64 > self.length.load(Ordering::Acquire) {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        Ok(())
    }

    /// Reads consecutive whole pages.
    fn read_pages(&self, first: u64, out: &mut [u8]) -> io::Result<()> {
        let mut rest = out;
        for run in split_into_runs(first, rest.len()) {
            let (pages, behind) = rest.split_at_mut(run.size_bytes());
            rest = behind;
            match run {
                PageRun::InPlace(page) => self.read_in_place_page(page, pages)?,
                PageRun::Grouped { group, pages: numbers } => self.read_group_pages(group, numbers, pages)?,
            }
        }
        Ok(())
    }

    fn read_group_pages(&self, group: u64, numbers: Range<u64>, out: &mut [u8]) -> io::Result<()> {
        let is_readable = match self.inner.read(page_offset(group, numbers.start), out) {
            Err(error) if error.raw_os_error() == Some(EIO_ERRNO) => false,
            read => read.map(|()| true)?,
        };
        let sums = self.load_checksums(&mut self.table.lock(), group)?[to_usize_range(&numbers)].to_vec();
        for ((page, sum), number) in out.chunks_exact_mut(PAGE_BYTES).zip(sums).zip(numbers) {
            let logical = logical_page(group, number);
            let compared = if is_readable || self.inner.read(page_offset(group, number), page).is_ok() {
                verify_and_repair(page, logical, sum)
            } else {
                ChecksumResult::Damaged
            };
            match compared {
                ChecksumResult::Sound => {}
                ChecksumResult::Mended => self.write_repaired_page(page_offset(group, number), page, logical),
                ChecksumResult::SumRotted => {
                    tracing::warn!(page = logical, "repaired a flipped bit in a page checksum");
                    self.set_checksums(group, number, [page_checksum(page, logical)])?;
                }
                ChecksumResult::Damaged => match self.reconstruct_page(group, number, sum)? {
                    Some(computed) => page.copy_from_slice(&computed),
                    None => return Err(self.report_corrupt_page(logical)),
                },
            }
        }
        Ok(())
    }

    /// Reconstructs a damaged page from parity.
    fn reconstruct_page(&self, group: u64, number: u64, sum: u64) -> io::Result<Option<Vec<u8>>> {
        let Some(parity) = &self.parity else { return Ok(None) };
        let covered = parity.covered.lock();
        let ScrubResult { pages, .. } = self.repair_group(parity, group)?;
        drop(covered);
        let page = pages.chunks_exact(PAGE_BYTES).nth(number as usize);
        let page = page.filter(|page| matches_checksum(page, logical_page(group, number), sum));
        if page.is_some() {
            tracing::warn!(page = logical_page(group, number), "repaired a damaged page");
        }
        Ok(page.map(<[u8]>::to_vec))
    }

    /// Repairs as many pages of the file as possible, and returns the number that remain damaged.
    ///
    /// Reading page by page would repeat the repair of a whole group for each of its damaged pages.
    pub(super) fn repair_all(&self) -> io::Result<u64> {
        if !self.has_checksums()? {
            return Ok(0);
        }
        let count_unreadable = |error: io::Error| {
            if error.kind() == io::ErrorKind::InvalidData { Ok(1) } else { Err(error) }
        };
        let no_parity = Parity::scrub_only();
        let parity = self.parity.as_ref().unwrap_or(&no_parity);
        let _covered = parity.covered.lock();
        let pages = self.length.load(Ordering::Acquire) / PAGE_BYTES_U64;
        let mut damaged = 0;
        for page in 0..pages.min(IN_PLACE_PAGES) {
            let read = self.read_in_place_page(page, &mut [0; PAGE_BYTES]);
            damaged += read.map(|()| 0).or_else(count_unreadable)?;
        }
        for group in 0..pages.saturating_sub(IN_PLACE_PAGES).div_ceil(PAGES_PER_GROUP) {
            let repaired = self.repair_group(parity, group);
            damaged += repaired.map(|result| result.damaged.len() as u64).or_else(count_unreadable)?;
        }
        Ok(damaged)
    }

    fn pages_in_group(&self, group: u64) -> usize {
        let end = self.length.load(Ordering::Acquire) / PAGE_BYTES_U64;
        end.saturating_sub(logical_page(group, 0)).min(PAGES_PER_GROUP) as usize
    }

    /// Reads a page group and repairs as many of its damaged pages as possible.
    fn repair_group(&self, parity: &Parity, group: u64) -> io::Result<ScrubResult> {
        let count = self.pages_in_group(group);
        let mut pages = vec![0; count * PAGE_BYTES];
        if self.inner.read(page_offset(group, 0), &mut pages).is_err() {
            for (page, number) in pages.chunks_exact_mut(PAGE_BYTES).zip(0..) {
                match self.inner.read(page_offset(group, number), page) {
                    Err(error) if error.raw_os_error() == Some(EIO_ERRNO) => page.fill(0),
                    read => read?,
                }
            }
        }
        let sums = self.load_checksums(&mut self.table.lock(), group)?.to_vec();
        let is_damaged = |number: usize, page: &[u8]| {
            !matches_checksum(page, logical_page(group, number as u64), sums[number])
        };
        let mut damaged: Vec<usize> = (0..count).collect();
        damaged.retain(|number| is_damaged(*number, &pages[number * PAGE_BYTES..][..PAGE_BYTES]));
        let found = damaged.len();
        if found <= BIT_SEARCH_PAGES_MAX {
            damaged.retain(|number| {
                let page = &mut pages[number * PAGE_BYTES..][..PAGE_BYTES];
                let logical = logical_page(group, *number as u64);
                let sum = page_checksum(page, logical);
                let fingerprint = sum.rotate_left(1) ^ sums[*number];
                if self.searched.lock().contains(&fingerprint) {
                    return true;
                }
                let compared = verify_and_repair(page, logical, sums[*number]);
                match compared {
                    ChecksumResult::Sound => {}
                    ChecksumResult::Mended => {
                        self.write_repaired_page(page_offset(group, *number as u64), page, logical)
                    }
                    // After an error, the checksum is corrected again on the next read.
                    ChecksumResult::SumRotted => _ = self.set_checksums(group, *number as u64, [sum]),
                    ChecksumResult::Damaged => _ = self.searched.lock().insert(fingerprint),
                }
                compared == ChecksumResult::Damaged
            });
        }
        if damaged.is_empty() || !parity.is_stored() {
            return Ok(ScrubResult { pages, mended: found - damaged.len(), damaged });
        }
        let parity = parity.read(group)?;
        damaged.retain(|number| {
            let computed = parity::reconstruct_page(&pages, *number, &parity);
            if is_damaged(*number, &computed) {
                return true;
            }
            pages[number * PAGE_BYTES..][..PAGE_BYTES].copy_from_slice(&computed);
            // If the write fails, the page is reconstructed again on the next read.
            let _ = self.inner.write(page_offset(group, *number as u64), &computed);
            false
        });
        Ok(ScrubResult { pages, mended: found - damaged.len(), damaged })
    }

    fn report_corrupt_page(&self, page: u64) -> io::Error {
        self.rot.set();
        io::Error::new(
            io::ErrorKind::InvalidData,
            format!("page {page} is damaged: its checksum does not match"),
        )
    }

    /// Reads bytes that are needed to return `page` but are not protected by parity: its checksum page or its
    /// in-place sectors. An unreadable sector counts as corruption of that page.
    fn read_without_parity(&self, page: u64, begin: u64, out: &mut [u8]) -> io::Result<()> {
        match self.inner.read(begin, out) {
            Err(error) if error.raw_os_error() == Some(EIO_ERRNO) => Err(self.report_corrupt_page(page)),
            read => read,
        }
    }

    fn read_in_place_page(&self, page: u64, out: &mut [u8]) -> io::Result<()> {
        let begin = in_place_offset(page);
        let mut sectors = [0; SECTORS_PER_PAGE * SECTOR_BYTES];
        self.read_without_parity(page, begin, &mut sectors)?;
        let mut has_rotted = false;
        for (sector, content) in
            sectors.chunks_exact_mut(SECTOR_BYTES).zip(out.chunks_mut(SECTOR_PAYLOAD_BYTES))
        {
            let (sum, bytes) = sector.split_at_mut(CHECKSUM_BYTES);
            match verify_and_repair(bytes, page, read_checksum(sum)) {
                ChecksumResult::Sound => {}
                ChecksumResult::Mended | ChecksumResult::SumRotted => {
                    sum.copy_from_slice(&page_checksum(bytes, page).to_le_bytes());
                    has_rotted = true;
                }
                ChecksumResult::Damaged => return Err(self.report_corrupt_page(page)),
            }
            content.copy_from_slice(&bytes[..content.len()]);
        }
        if has_rotted {
            self.write_repaired_page(begin, &sectors, page);
        }
        Ok(())
    }

    /// Writes a corrected page back. If that fails, the bit is corrected again on the next read.
    fn write_repaired_page(&self, begin: u64, bytes: &[u8], page: u64) {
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
        for run in split_into_runs(first, data.len()) {
            let (pages, behind) = rest.split_at(run.size_bytes());
            rest = behind;
            match run {
                PageRun::InPlace(page) => {
                    self.inner.write(in_place_offset(page), &encode_sectors(page, pages))?
                }
                PageRun::Grouped { group, pages: numbers } => {
                    self.write_group_pages(group, numbers.start, pages)?
                }
            }
        }
        Ok(())
    }

    fn write_group_pages(&self, group: u64, first: u64, pages: &[u8]) -> io::Result<()> {
        let write = || {
            self.inner.write(page_offset(group, first), pages)?;
            let numbered = pages.chunks_exact(PAGE_BYTES).zip(logical_page(group, first)..);
            self.set_checksums(group, first, numbered.map(|(page, number)| page_checksum(page, number)))
        };
        let Some(parity) = &self.parity else { return write() };
        let mut covered = parity.covered.lock();
        if !parity.is_stored() || covered.is_stopped {
            return write();
        }
        let mut before = vec![0; pages.len()];
        let is_known = self.inner.read(page_offset(group, first), &mut before).is_ok();
        write()?;
        if !is_known {
            covered.invalidate_from(group);
        } else if let Err(error) = parity.update(group, first, &before, pages) {
            covered.disable(&error);
        }
        Ok(())
    }

    fn set_checksums(&self, group: u64, first: u64, sums: impl IntoIterator<Item = u64>) -> io::Result<()> {
        let mut table = self.table.lock();
        let known = self.load_checksums(&mut table, group)?;
        for (known, sum) in known.iter_mut().skip(first as usize).zip(sums) {
            *known = sum;
        }
        table.unwritten.insert(group);
        Ok(())
    }

    /// Returns a page group's checksums, loading them on first use.
    fn load_checksums<'t>(
        &self,
        table: &'t mut ChecksumCache,
        group: u64,
    ) -> io::Result<&'t mut GroupChecksums> {
        let ChecksumCache { groups, unwritten } = table;
        if !groups.contains_key(&group) {
            if groups.len() >= CACHED_GROUPS_MAX {
                groups.retain(|group, _sums| unwritten.contains(group));
            }
            let mut page = [0; PAGE_BYTES];
            self.read_without_parity(logical_page(group, 0), checksums_offset(group), &mut page)?;
            let mut sums = Box::new([0; PAGE_BYTES / CHECKSUM_BYTES]);
            for (sum, bytes) in sums.iter_mut().zip(page.chunks_exact(CHECKSUM_BYTES)) {
                *sum = read_checksum(bytes);
            }
            groups.insert(group, sums);
        }
        groups.get_mut(&group).ok_or_else(|| io::ErrorKind::NotFound.into())
    }

    fn flush_checksums(&self) -> io::Result<()> {
        let mut table = self.table.lock();
        let ChecksumCache { groups, unwritten } = &mut *table;
        while let Some(group) = unwritten.first().copied() {
            if let Some(sums) = groups.get(&group) {
                let page: Vec<u8> = sums.iter().flat_map(|sum| sum.to_le_bytes()).collect();
                self.inner.write(checksums_offset(group), &page)?;
            }
            unwritten.remove(&group);
        }
        Ok(())
    }

    /// Discards the checksums of pages beyond the new end when the file shrinks.
    fn truncate_checksums(&self, pages: u64) -> io::Result<()> {
        let grouped = pages.saturating_sub(IN_PLACE_PAGES);
        let last = grouped / PAGES_PER_GROUP;
        let left = grouped % PAGES_PER_GROUP;
        if left > 0 {
            self.set_checksums(last, left, (left..PAGES_PER_GROUP).map(|_page| 0))?;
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
        if self.has_checksums()? { Ok(self.length.load(Ordering::Acquire)) } else { self.inner.len() }
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        if !self.has_checksums()? {
            return self.inner.read(offset, out);
        }
        self.check_bounds(offset, out.len())?;
        if is_page_aligned(offset, out.len()) {
            return self.read_pages(offset / PAGE_BYTES_U64, out);
        }
        let (begin, mut pages) = page_aligned_buffer(offset, out.len());
        self.read_pages(offset / PAGE_BYTES_U64, &mut pages)?;
        out.copy_from_slice(&pages[begin..][..out.len()]);
        Ok(())
    }

    fn set_len(&self, length: u64) -> io::Result<()> {
        if !self.has_checksums()? {
            return self.inner.set_len(length);
        }
        if !length.is_multiple_of(PAGE_BYTES_U64) {
            return Err(io::Error::new(
                io::ErrorKind::InvalidInput,
                "the database length must be a multiple of the page size",
            ));
        }
        let pages = length / PAGE_BYTES_U64;
        // Prevent page repairs while the file is being truncated.
        let mut covered = self.parity.as_ref().map(|parity| parity.covered.lock());
        let before = self.length.load(Ordering::Acquire);
        if length < before {
            self.truncate_checksums(pages)?;
        }
        self.inner.set_len(physical_page_count(pages) * PAGE_BYTES_U64)?;
        self.length.store(length, Ordering::Release);
        if let (Some(parity), Some(covered)) = (&self.parity, &mut covered)
            && parity.is_stored()
        {
            // New pages are blank, and so is their parity. A shortened group needs its parity recomputed.
            let kept = group_count(length.min(before));
            let mut result = parity.truncate(kept);
            if length < before && kept > 0 && !covered.is_stopped {
                result = result.and_then(|()| self.rebuild_group(parity, kept - 1, false).map(drop));
            }
            if let Err(error) = result {
                covered.disable(&error);
            }
        }
        Ok(())
    }

    fn sync_data(&self) -> io::Result<()> {
        self.flush_checksums()?;
        self.inner.sync_data()
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        if !self.has_checksums()? {
            return self.inner.write(offset, data);
        }
        self.check_bounds(offset, data.len())?;
        let first = offset / PAGE_BYTES_U64;
        if is_page_aligned(offset, data.len()) {
            return self.write_pages(first, data);
        }
        let _guard = self.part_of_page.lock();
        let (begin, mut pages) = page_aligned_buffer(offset, data.len());
        self.read_pages(first, &mut pages)?;
        pages[begin..][..data.len()].copy_from_slice(data);
        self.write_pages(first, &pages)
    }

    fn close(&self) -> io::Result<()> {
        // Closing releases the file's lock, after which the scrub must not write.
        if let Some(parity) = &self.parity {
            parity.covered.lock().is_stopped = true;
        }
        let written = self.flush_checksums();
        self.inner.close()?;
        written
    }

    delegate_locks!();
}

/// A run of pages that is contiguous in the file.
enum PageRun {
    InPlace(u64),
    /// Page numbers relative to the group.
    Grouped {
        group: u64,
        pages: Range<u64>,
    },
}

impl PageRun {
    fn size_bytes(&self) -> usize {
        match self {
            Self::InPlace(_) => PAGE_BYTES,
            Self::Grouped { pages, .. } => to_usize_range(pages).len() * PAGE_BYTES,
        }
    }
}

/// Splits consecutive logical pages into runs that are contiguous in the file.
fn split_into_runs(first: u64, bytes: usize) -> impl Iterator<Item = PageRun> {
    let end = first + (bytes / PAGE_BYTES) as u64;
    let mut next = first;
    std::iter::from_fn(move || {
        if next == end {
            return None;
        }
        let Some(grouped) = next.checked_sub(IN_PLACE_PAGES) else {
            next += 1;
            return Some(PageRun::InPlace(next - 1));
        };
        let group = grouped / PAGES_PER_GROUP;
        let begin = grouped % PAGES_PER_GROUP;
        let count = (end - next).min(PAGES_PER_GROUP - begin);
        next += count;
        Some(PageRun::Grouped { group, pages: begin..begin + count })
    })
}

fn to_usize_range(pages: &Range<u64>) -> Range<usize> {
    pages.start as usize..pages.end as usize
}

/// Converts a page number within a group to a logical page number.
fn logical_page(group: u64, page: u64) -> u64 {
    IN_PLACE_PAGES + group * PAGES_PER_GROUP + page
}

/// Returns the number of page groups in a database of `length` bytes.
fn group_count(length: u64) -> u64 {
    (length / PAGE_BYTES_U64).saturating_sub(IN_PLACE_PAGES).div_ceil(PAGES_PER_GROUP)
}

fn in_place_offset(page: u64) -> u64 {
    (1 + page * IN_PLACE_SPAN_PAGES) * PAGE_BYTES_U64
}

fn checksums_offset(group: u64) -> u64 {
    (FIRST_GROUP_PAGE + group * (1 + PAGES_PER_GROUP)) * PAGE_BYTES_U64
}

fn page_offset(group: u64, page: u64) -> u64 {
    checksums_offset(group) + (1 + page) * PAGE_BYTES_U64
}

/// Returns the file length, in pages, for a database of `pages` pages.
fn physical_page_count(pages: u64) -> u64 {
    match pages.checked_sub(IN_PLACE_PAGES) {
        None => 1 + pages * IN_PLACE_SPAN_PAGES,
        Some(grouped) => FIRST_GROUP_PAGE + grouped + grouped.div_ceil(PAGES_PER_GROUP),
    }
}

fn logical_length(file: u64) -> u64 {
    let file = file / PAGE_BYTES_U64;
    let pages = match file.checked_sub(FIRST_GROUP_PAGE) {
        None => file.saturating_sub(1) / IN_PLACE_SPAN_PAGES,
        Some(grouped) => IN_PLACE_PAGES + grouped - grouped.div_ceil(1 + PAGES_PER_GROUP),
    };
    pages * PAGE_BYTES_U64
}

fn is_page_aligned(offset: u64, length: usize) -> bool {
    offset.is_multiple_of(PAGE_BYTES_U64) && length.is_multiple_of(PAGE_BYTES)
}

/// Returns the offset of a byte range within its first page, and a buffer for the whole pages that it spans.
fn page_aligned_buffer(offset: u64, length: usize) -> (usize, Vec<u8>) {
    let begin = (offset % PAGE_BYTES_U64) as usize;
    (begin, vec![0; (begin + length).next_multiple_of(PAGE_BYTES)])
}

fn encode_sectors(page: u64, content: &[u8]) -> Vec<u8> {
    let mut sectors = vec![0; SECTORS_PER_PAGE * SECTOR_BYTES];
    for (sector, content) in sectors.chunks_exact_mut(SECTOR_BYTES).zip(content.chunks(SECTOR_PAYLOAD_BYTES))
    {
        let (sum, bytes) = sector.split_at_mut(CHECKSUM_BYTES);
        bytes[..content.len()].copy_from_slice(content);
        sum.copy_from_slice(&page_checksum(bytes, page).to_le_bytes());
    }
    sectors
}

fn read_checksum(bytes: &[u8]) -> u64 {
    bytes.first_chunk().map_or(0, |sum| u64::from_le_bytes(*sum))
}

/// Computes a page's checksum. The page number is the seed, so a misdirected write is detected too.
fn page_checksum(bytes: &[u8], page: u64) -> u64 {
    XxHash3_64::oneshot_with_seed(page, bytes)
}

fn matches_checksum(bytes: &[u8], page: u64, sum: u64) -> bool {
    sum == 0 && [0; PAGE_BYTES].starts_with(bytes) || page_checksum(bytes, page) == sum
}

/// Verifies bytes against their checksum, correcting a single-bit error.
fn verify_and_repair(bytes: &mut [u8], page: u64, sum: u64) -> ChecksumResult {
    let found = page_checksum(bytes, page);
    let is_unwritten = bytes.iter().all(|byte| *byte == 0);
    if found == sum || is_unwritten && sum == 0 {
        return ChecksumResult::Sound;
    }
    if (found ^ sum).count_ones() == 1 || is_unwritten && sum.count_ones() == 1 {
        return ChecksumResult::SumRotted;
    }
    for bit in 0..bytes.len() * 8 {
        bytes[bit / 8] ^= 1 << (bit % 8);
        if page_checksum(bytes, page) == sum {
            return ChecksumResult::Mended;
        }
        bytes[bit / 8] ^= 1 << (bit % 8);
    }
    ChecksumResult::Damaged
}

#[cfg(test)]
mod tests;
