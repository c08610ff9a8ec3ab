//! XOR parity for reconstructing corrupt pages.
//!
//! A checksum can correct one flipped bit. A page with more damage, or one that the disk cannot read, is
//! reconstructed by XOR from its parity page and the other data pages that share that parity page (a *lane*).
//! The parity is stored in a separate file:
//!
//! ```text
//! file     8 pages for each group of 512
//! page n   page n of the group ⊕ page n + 8 ⊕ page n + 16 ⊕ ...
//! ```
//!
//! Each page group can therefore lose eight adjacent pages at once.
//!
//! * A reconstructed page is used only if it matches the page's checksum. Parity that is stale or belongs to
//!   another file is useless but harmless, so the file is not synced and can be deleted.
//! * Every page write also updates the parity. A crash can still leave it outdated, so after a restart a group is
//!   [covered](ParityCoverage) only once the scrub has verified it.

use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::Path;

use parking_lot::Mutex;

use super::backend_checksummed::PAGE_BYTES;
use super::open_path;

/// The number of parity pages per group.
const PARITY_PAGES_PER_GROUP: usize = 8;
const PARITY_BYTES_PER_GROUP: u64 = (PARITY_PAGES_PER_GROUP * PAGE_BYTES) as u64;

/// The parity of a file's pages.
pub(super) struct Parity {
    /// The parity file, or `None` if parity is disabled because peers have copies of the state. Even then,
    /// page groups are scrubbed in turn and single-bit errors are repaired.
    file: Option<File>,
    /// Held while pages are written or repaired, to keep pages, checksums and parity consistent.
    pub(super) covered: Mutex<ParityCoverage>,
}

/// Tracks the page groups whose parity is up to date.
#[derive(Debug, Default)]
pub(super) struct ParityCoverage {
    /// All page groups with a lower number have up-to-date parity.
    upto: u64,
    /// The next page group to scrub in rotation, once all have up-to-date parity.
    next: u64,
    /// Set if the file is closed or the parity cannot be written. Ends the scrub and the updates of the parity.
    pub(super) is_stopped: bool,
}

impl ParityCoverage {
    pub(super) fn is_covered(&self, group: u64) -> bool {
        group < self.upto
    }

    /// Marks the parity of this page group and all later ones as out of date.
    pub(super) fn invalidate_from(&mut self, group: u64) {
        self.upto = self.upto.min(group);
    }

    /// Returns the next group to scrub, out of `groups` in total. Groups that are not covered come first.
    pub(super) fn next_group_to_scrub(&mut self, groups: u64) -> Option<u64> {
        if self.is_stopped || groups == 0 {
            return None;
        }
        if self.upto < groups {
            return Some(self.upto);
        }
        let group = if self.next < groups { self.next } else { 0 };
        self.next = group + 1;
        Some(group)
    }

    /// Marks a group as scrubbed, unless an earlier one was invalidated in the meantime.
    pub(super) fn mark_covered(&mut self, group: u64) {
        self.upto += u64::from(group == self.upto);
    }

    pub(super) fn disable(&mut self, error: &io::Error) {
        tracing::warn!(%error, "failed to check state.redb for corruption or to update state.parity; both are disabled until \
         the next start");
        self.upto = 0;
        self.is_stopped = true;
    }
}

impl Parity {
    pub(super) fn open(path: &Path) -> io::Result<Self> {
        Ok(Self { file: Some(open_path(path)?), covered: Mutex::default() })
    }

    /// Returns an instance that only scrubs and stores no parity.
    pub(super) fn scrub_only() -> Self {
        Self {
            file: None,
            covered: Mutex::new(ParityCoverage { upto: u64::MAX, ..ParityCoverage::default() }),
        }
    }

    pub(super) const fn is_stored(&self) -> bool {
        self.file.is_some()
    }

    fn file(&self) -> io::Result<&File> {
        self.file.as_ref().ok_or_else(|| io::ErrorKind::NotFound.into())
    }

    /// Reads a group's parity. Parity that was never written reads as zeros.
    pub(super) fn read(&self, group: u64) -> io::Result<Vec<u8>> {
        let mut parity = vec![0; PARITY_PAGES_PER_GROUP * PAGE_BYTES];
        self.read_at(&mut parity, group * PARITY_BYTES_PER_GROUP)?;
        Ok(parity)
    }

    pub(super) fn write(&self, group: u64, parity: &[u8]) -> io::Result<()> {
        self.file()?.write_all_at(parity, group * PARITY_BYTES_PER_GROUP)
    }

    /// Discards the parity of all page groups but the first `groups`, which can still reveal deleted data.
    pub(super) fn truncate(&self, groups: u64) -> io::Result<()> {
        let length = groups * PARITY_BYTES_PER_GROUP;
        match &self.file {
            Some(file) if file.metadata()?.len() > length => file.set_len(length),
            Some(_) | None => Ok(()),
        }
    }

    /// Updates a page group's parity after its pages, starting at `first`, changed from `before` to `after`.
    /// Outdated parity stays outdated.
    pub(super) fn update(&self, group: u64, first: u64, before: &[u8], after: &[u8]) -> io::Result<()> {
        let mut parity = [0; PAGE_BYTES];
        for (number, (before, after)) in
            (first as usize..).zip(before.chunks_exact(PAGE_BYTES).zip(after.chunks_exact(PAGE_BYTES)))
        {
            let place =
                group * PARITY_BYTES_PER_GROUP + (number % PARITY_PAGES_PER_GROUP * PAGE_BYTES) as u64;
            self.read_at(&mut parity, place)?;
            xor_into(&mut parity, before);
            xor_into(&mut parity, after);
            self.file()?.write_all_at(&parity, place)?;
        }
        Ok(())
    }

    fn read_at(&self, mut out: &mut [u8], mut place: u64) -> io::Result<()> {
        while !out.is_empty() {
            match self.file()?.read_at(out, place) {
                Ok(0) => {
                    out.fill(0);
                    return Ok(());
                }
                Ok(read) => {
                    out = &mut out[read..];
                    place += read as u64;
                }
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }
}

/// Computes the parity of a group's pages.
pub(super) fn compute_parity(pages: &[u8]) -> Vec<u8> {
    let mut parity = vec![0; PARITY_PAGES_PER_GROUP * PAGE_BYTES];
    for pages in pages.chunks(PARITY_PAGES_PER_GROUP * PAGE_BYTES) {
        xor_into(&mut parity[..pages.len()], pages);
    }
    parity
}

/// Returns the byte range, within a page group's parity, of the parity page that covers this data page.
pub(super) const fn lane_range(number: usize) -> Range<usize> {
    number % PARITY_PAGES_PER_GROUP * PAGE_BYTES..(number % PARITY_PAGES_PER_GROUP + 1) * PAGE_BYTES
}

/// Reconstructs a page. The result is correct if its parity page and the other data pages covered by that
/// parity page are intact.
pub(super) fn reconstruct_page(pages: &[u8], number: usize, parity: &[u8]) -> Vec<u8> {
    let lane = number % PARITY_PAGES_PER_GROUP;
    let mut page = parity[lane_range(number)].to_vec();
    for (other, bytes) in
        pages.chunks_exact(PAGE_BYTES).enumerate().skip(lane).step_by(PARITY_PAGES_PER_GROUP)
    {
        if other != number {
            xor_into(&mut page, bytes);
        }
    }
    page
}

fn xor_into(to: &mut [u8], bytes: &[u8]) {
    for (to, byte) in to.iter_mut().zip(bytes) {
        *to ^= byte;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scrubbing_covers_all_groups_and_then_cycles() {
        let mut covered = ParityCoverage::default();
        assert_eq!(covered.next_group_to_scrub(0), None);
        let mut read = Vec::new();
        for _step in 0..9 {
            let group = covered.next_group_to_scrub(6).unwrap();
            covered.mark_covered(group);
            read.push(group);
        }
        assert_eq!(read, [0, 1, 2, 3, 4, 5, 0, 1, 2]);
        covered.invalidate_from(4);
        assert!(covered.is_covered(3) && !covered.is_covered(4));
        assert_eq!(covered.next_group_to_scrub(6), Some(4));
    }
}
