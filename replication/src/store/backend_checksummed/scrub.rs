//! The scrub reads the page groups in turn, repairs corruption and corrects their parity.
//!
//! A group is first verified without a lock, so a sound group delays no writer. A mismatch can come from a
//! concurrent write. The group is then read again, and repaired, under the lock that writers take.

use std::io;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak, mpsc};
use std::time::Duration;

use redb::StorageBackend;
use redb::backends::FileBackend;

use super::{
    ChecksummedBackend, PAGE_BYTES, ScrubResult, group_count, logical_page, matches_checksum, page_offset,
};
use crate::store::locks::delegate_locks;
use crate::store::parity::{self, Parity};

/// With [`GROUPS_PER_STEP`] groups of 2 MiB, this gives 2 MiB per second.
pub(in crate::store) const SCRUB_INTERVAL: Duration = Duration::from_secs(4);
const GROUPS_PER_STEP: u64 = 4;
/// Groups with missing or outdated parity are scrubbed this many times as fast.
const REBUILD_FACTOR: u64 = 4;

/// A file that the database shares with the scrub.
#[derive(Debug)]
pub(in crate::store) struct SharedBackend {
    pub(in crate::store) inner: Arc<ChecksummedBackend<FileBackend>>,
}

/// Scrubs the file once per `interval`, until it is dropped or the sender of `stop` is. Blocks.
pub(in crate::store) fn run_scrub<B: StorageBackend>(
    file: &Weak<ChecksummedBackend<B>>,
    stop: &mpsc::Receiver<()>,
    interval: Duration,
) {
    while stop.recv_timeout(interval) == Err(mpsc::RecvTimeoutError::Timeout) {
        let Some(file) = file.upgrade() else { return };
        file.scrub_step();
    }
}

impl<B: StorageBackend> ChecksummedBackend<B> {
    /// Scrubs the groups that are due in one [`SCRUB_INTERVAL`], and returns their number.
    pub(in crate::store) fn scrub_step(&self) -> u64 {
        let Some(parity) = &self.parity else { return 0 };
        // A crash can leave parity beyond the end of the file. After an error, the next step tries again.
        let covered = parity.covered.lock();
        if !covered.is_stopped {
            let _ = parity.truncate(self.groups());
        }
        drop(covered);
        let mut scrubbed = 0;
        let mut cost = 0;
        while scrubbed < self.groups() && cost < GROUPS_PER_STEP * REBUILD_FACTOR {
            let Some(group) = parity.covered.lock().next_group_to_scrub(self.groups()) else { break };
            let has_rebuilt = self.scrub_group(parity, group).unwrap_or_else(|error| {
                parity.covered.lock().disable(&error);
                false
            });
            scrubbed += 1;
            cost += if has_rebuilt { 1 } else { REBUILD_FACTOR };
        }
        scrubbed
    }

    /// Returns whether the scrub has yet to verify some parity, which can reveal data that has left the file.
    pub(in crate::store) fn has_unverified_parity(&self) -> bool {
        let Some(parity) = self.parity.as_ref().filter(|parity| parity.is_stored()) else { return false };
        let covered = parity.covered.lock();
        !covered.is_stopped && self.groups().checked_sub(1).is_some_and(|last| !covered.is_covered(last))
    }

    fn groups(&self) -> u64 {
        group_count(self.length.load(Ordering::Acquire))
    }

    /// Returns whether the group's parity was outdated.
    fn scrub_group(&self, parity: &Parity, group: u64) -> io::Result<bool> {
        let is_sound = self.is_group_sound(parity, group).unwrap_or(false);
        let mut covered = parity.covered.lock();
        if covered.is_stopped || group >= self.groups() {
            return Ok(false);
        }
        let has_rebuilt = !is_sound && self.rebuild_group(parity, group, covered.is_covered(group))?;
        covered.mark_covered(group);
        Ok(has_rebuilt)
    }

    fn is_group_sound(&self, parity: &Parity, group: u64) -> io::Result<bool> {
        // The lock keeps the checksums of a group that is being truncated out of the cache.
        let covered = parity.covered.lock();
        let mut pages = vec![0; self.pages_in_group(group) * PAGE_BYTES];
        if pages.is_empty() {
            return Ok(false);
        }
        let sums = self.load_checksums(&mut self.table.lock(), group)?.to_vec();
        drop(covered);
        self.inner.read(page_offset(group, 0), &mut pages)?;
        let mut numbered = pages.chunks_exact(PAGE_BYTES).zip(logical_page(group, 0)..).zip(sums);
        Ok(numbered.all(|((page, number), sum)| matches_checksum(page, number, sum))
            && (!parity.is_stored() || parity.read(group)? == parity::compute_parity(&pages)))
    }

    /// Repairs a group and its parity, and returns whether the parity was outdated. The caller holds the lock.
    pub(super) fn rebuild_group(&self, parity: &Parity, group: u64, is_covered: bool) -> io::Result<bool> {
        let ScrubResult { pages, mended, damaged } = self.repair_group(parity, group)?;
        if mended > 0 && is_covered {
            tracing::warn!(group, pages = mended, "repaired damaged pages");
        } else if mended > 0 {
            tracing::info!(group, pages = mended, "repaired pages that were corrupt or torn by a crash");
        }
        if !parity.is_stored() {
            return Ok(false);
        }
        let stored = parity.read(group)?;
        let mut computed = parity::compute_parity(&pages);
        if is_covered {
            // Keep the old parity pages that cover damaged data pages. If one of two damaged pages with the
            // same parity page becomes readable again, the other can then be reconstructed.
            for lane in damaged.into_iter().map(parity::lane_range) {
                computed[lane.clone()].copy_from_slice(&stored[lane]);
            }
        }
        if stored != computed {
            parity.write(group, &computed)?;
        }
        Ok(stored != computed)
    }
}

impl StorageBackend for SharedBackend {
    fn len(&self) -> io::Result<u64> {
        self.inner.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        self.inner.read(offset, out)
    }

    fn set_len(&self, length: u64) -> io::Result<()> {
        self.inner.set_len(length)
    }

    fn sync_data(&self) -> io::Result<()> {
        self.inner.sync_data()
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        self.inner.write(offset, data)
    }

    fn close(&self) -> io::Result<()> {
        self.inner.close()
    }

    delegate_locks!();
}
