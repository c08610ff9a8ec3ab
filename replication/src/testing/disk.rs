//! A simulated disk with power failures and corruption.
//!
//! On a power failure, each unsynced sector is either persisted or lost, so writes can be torn. Corruption
//! silently flips bits in synced data.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use parking_lot::Mutex;
use redb::StorageBackend;

use super::rng::SeededRng;

/// The unit of atomic writes, in bytes.
const SECTOR_BYTES: usize = 512;
/// The unit of corruption, in bytes: one database page.
const PAGE_BYTES: usize = 4_096;

/// The power supply shared by a node's disks.
#[derive(Clone, Debug, Default)]
pub struct PowerSupply(Arc<Mutex<PowerState>>);

#[derive(Debug, Default)]
struct PowerState {
    operations: u64,
    cut_at: Option<u64>,
    is_off: bool,
}

impl PowerSupply {
    /// Creates a supply that fails during the given write, sync or resize operation, counted from 0.
    #[must_use]
    pub fn cut_at(operation: u64) -> Self {
        let power = Self::default();
        power.cut_after(operation);
        power
    }

    /// Returns the number of write, sync and resize operations so far.
    #[must_use]
    pub fn operation_count(&self) -> u64 {
        self.0.lock().operations
    }

    /// Turns the power off. All further disk operations fail.
    pub fn cut(&self) {
        self.0.lock().is_off = true;
    }

    /// Schedules a power failure during a later write, sync or resize, after `operations` more have
    /// succeeded.
    pub fn cut_after(&self, operations: u64) {
        let mut supply = self.0.lock();
        supply.cut_at = Some(supply.operations + operations);
    }

    /// Returns whether the power is off.
    #[must_use]
    pub fn is_off(&self) -> bool {
        self.0.lock().is_off
    }

    fn ensure_on(&self) -> io::Result<()> {
        if self.0.lock().is_off { Err(power_off_error()) } else { Ok(()) }
    }

    /// Counts an operation. Returns `false` if the power fails during it, or an error if it was already off.
    fn count_operation(&self) -> io::Result<bool> {
        let mut supply = self.0.lock();
        if supply.is_off {
            return Err(power_off_error());
        }
        supply.is_off = supply.cut_at == Some(supply.operations);
        supply.operations += 1;
        Ok(!supply.is_off)
    }
}

fn power_off_error() -> io::Error {
    io::Error::other("the power is off")
}

#[derive(Debug)]
enum UnsyncedOperation {
    Write { offset: usize, data: Vec<u8> },
    Length(usize),
}

impl UnsyncedOperation {
    /// Returns the pages that this operation writes.
    fn pages(&self) -> std::ops::Range<usize> {
        match self {
            Self::Write { offset, data } => offset / PAGE_BYTES..(offset + data.len()).div_ceil(PAGE_BYTES),
            Self::Length(_) => 0..0,
        }
    }
}

#[derive(Debug, Default)]
struct DiskState {
    /// The durable contents.
    synced: Vec<u8>,
    /// The contents that a reader sees.
    seen: Vec<u8>,
    unsynced: Vec<UnsyncedOperation>,
    /// The pages written by the most recent sync.
    latest: BTreeSet<usize>,
}

/// A simulated disk. Clones are handles to the same disk.
#[derive(Clone, Debug)]
pub struct SimulatedDisk {
    platter: Arc<Mutex<DiskState>>,
    power: PowerSupply,
}

impl SimulatedDisk {
    /// Creates a disk with this content and power supply.
    #[must_use]
    pub fn new(content: Vec<u8>, power: &PowerSupply) -> Self {
        let platter = DiskState { seen: content.clone(), synced: content, ..DiskState::default() };
        Self { platter: Arc::new(Mutex::new(platter)), power: power.clone() }
    }

    /// Returns the current contents, including unsynced writes.
    #[must_use]
    pub fn content(&self) -> Vec<u8> {
        self.platter.lock().seen.clone()
    }

    /// Returns the pages written by the most recent sync, excluding the file's first page.
    #[must_use]
    pub fn last_synced_pages(&self) -> BTreeSet<usize> {
        self.platter.lock().latest.clone()
    }

    /// Returns the contents after a power failure, in which none, all, or a random subset of the unsynced
    /// sectors survive.
    #[must_use]
    pub fn content_after_crash(&self, dice: &mut SeededRng) -> Vec<u8> {
        let platter = self.platter.lock();
        let mut content = platter.synced.clone();
        let keep_of_4 = match dice.next_below(4) {
            0 => 0,
            1 => 4,
            _ => 1 + dice.next_below(3),
        };
        for operation in &platter.unsynced {
            match operation {
                UnsyncedOperation::Length(length) => {
                    if dice.next_below(4) < keep_of_4 {
                        content.resize(*length, 0);
                    }
                }
                UnsyncedOperation::Write { offset, data } => {
                    apply_torn_write(&mut content, *offset, data, keep_of_4, dice)
                }
            }
        }
        content
    }
}

fn apply_torn_write(content: &mut [u8], offset: usize, data: &[u8], keep_of_4: u64, dice: &mut SeededRng) {
    let mut begin = 0;
    while begin < data.len() {
        let to_sector_end = SECTOR_BYTES - (offset + begin) % SECTOR_BYTES;
        let end = data.len().min(begin + to_sector_end);
        let place = offset + begin..offset + end;
        if place.end <= content.len() && dice.next_below(4) < keep_of_4 {
            content[place].copy_from_slice(&data[begin..end]);
        }
        begin = end;
    }
}

/// Flips bits in up to `pages` random pages, skipping the `spared` ones. Returns the number of pages
/// corrupted.
pub fn corrupt_pages(content: &mut [u8], pages: u64, spared: &BTreeSet<usize>, dice: &mut SeededRng) -> u64 {
    // Skip the first page: it is the file header, and its corruption would be obvious.
    let count = (content.len() / PAGE_BYTES) as u64;
    if count < 2 {
        return 0;
    }
    let mut spoiled = 0;
    for _page in 0..pages {
        let page = dice.between(1, count - 1) as usize;
        let is_spared = spared.contains(&page);
        for _bit in 0..dice.between(1, 8) {
            let byte = page * PAGE_BYTES + dice.next_below(PAGE_BYTES as u64) as usize;
            let bit = 1 << dice.next_below(8);
            content[byte] ^= if is_spared { 0 } else { bit };
        }
        spoiled += u64::from(!is_spared);
    }
    spoiled
}

impl StorageBackend for SimulatedDisk {
    fn len(&self) -> io::Result<u64> {
        self.power.ensure_on()?;
        Ok(self.platter.lock().seen.len() as u64)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        self.power.ensure_on()?;
        let platter = self.platter.lock();
        let begin = offset_to_usize(offset)?;
        let bytes = platter.seen.get(begin..begin + out.len());
        out.copy_from_slice(bytes.ok_or(io::ErrorKind::UnexpectedEof)?);
        Ok(())
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        let mut platter = self.platter.lock();
        let survives = self.power.count_operation()?;
        let length = offset_to_usize(len)?;
        platter.unsynced.push(UnsyncedOperation::Length(length));
        platter.seen.resize(length, 0);
        if survives { Ok(()) } else { Err(power_off_error()) }
    }

    fn sync_data(&self) -> io::Result<()> {
        let mut platter = self.platter.lock();
        if !self.power.count_operation()? {
            return Err(power_off_error());
        }
        let DiskState { synced, unsynced, latest, .. } = &mut *platter;
        let pages = unsynced.iter().flat_map(UnsyncedOperation::pages).filter(|page| *page > 0);
        let pages: BTreeSet<usize> = pages.collect();
        // Ignore syncs of only the first page, which just mark the file as open or closed.
        if !pages.is_empty() {
            *latest = pages;
        }
        for operation in unsynced.drain(..) {
            match operation {
                UnsyncedOperation::Length(length) => synced.resize(length, 0),
                UnsyncedOperation::Write { offset, data } => {
                    synced[offset..offset + data.len()].copy_from_slice(&data)
                }
            }
        }
        Ok(())
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        let mut platter = self.platter.lock();
        let survives = self.power.count_operation()?;
        let offset = offset_to_usize(offset)?;
        let end = offset + data.len();
        if platter.seen.len() < end {
            platter.seen.resize(end, 0);
            platter.unsynced.push(UnsyncedOperation::Length(end));
        }
        platter.seen[offset..end].copy_from_slice(data);
        platter.unsynced.push(UnsyncedOperation::Write { offset, data: data.to_vec() });
        if survives { Ok(()) } else { Err(power_off_error()) }
    }
}

fn offset_to_usize(offset: u64) -> io::Result<usize> {
    usize::try_from(offset).map_err(|_too_far| io::ErrorKind::InvalidInput.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(disk: &SimulatedDisk, length: usize) -> Vec<u8> {
        let mut out = vec![0; length];
        disk.read(0, &mut out).unwrap();
        out
    }

    #[test]
    fn synced_writes_survive_and_unsynced_ones_may_be_torn() {
        let power = PowerSupply::default();
        let disk = SimulatedDisk::new(Vec::new(), &power);
        disk.write(0, &[1; 2_048]).unwrap();
        disk.sync_data().unwrap();
        disk.write(0, &[2; 2_048]).unwrap();
        assert_eq!(read(&disk, 2_048), vec![2; 2_048]);
        power.cut();
        assert!(disk.sync_data().is_err());
        let mut torn = 0;
        for seed in 0..100 {
            let left = disk.content_after_crash(&mut SeededRng::new(seed));
            let sectors: Vec<u8> = left.chunks(SECTOR_BYTES).map(|sector| sector[0]).collect();
            assert!(left.chunks(SECTOR_BYTES).all(|sector| sector.iter().all(|byte| *byte == sector[0])));
            assert!(sectors.iter().all(|byte| [1, 2].contains(byte)));
            torn += usize::from(sectors.contains(&1) && sectors.contains(&2));
        }
        assert!((20..90).contains(&torn), "{torn} of 100 are torn");
    }

    #[test]
    fn power_fails_during_the_scheduled_operation() {
        let power = PowerSupply::default();
        let disk = SimulatedDisk::new(Vec::new(), &power);
        power.cut_after(1);
        disk.write(0, &[1; 8]).unwrap();
        assert!(disk.write(8, &[1; 8]).is_err());
        assert!(power.is_off() && disk.len().is_err());
    }

    #[test]
    fn corruption_skips_the_first_page() {
        let mut content = vec![0; 3 * PAGE_BYTES];
        assert_eq!(corrupt_pages(&mut content, 2, &BTreeSet::new(), &mut SeededRng::new(5)), 2);
        assert!(content[..PAGE_BYTES].iter().all(|byte| *byte == 0));
        assert!(content[PAGE_BYTES..].iter().any(|byte| *byte != 0));
    }

    #[test]
    fn corruption_can_spare_the_last_synced_pages() {
        let disk = SimulatedDisk::new(vec![0; 4 * PAGE_BYTES], &PowerSupply::default());
        disk.write(PAGE_BYTES as u64, &[0; PAGE_BYTES]).unwrap();
        disk.sync_data().unwrap();
        disk.write(2 * PAGE_BYTES as u64, &[0; PAGE_BYTES + 1]).unwrap();
        assert_eq!(disk.last_synced_pages(), BTreeSet::from([1]), "the second write is not synced yet");
        disk.sync_data().unwrap();
        disk.write(0, &[0; 8]).unwrap();
        disk.sync_data().unwrap();
        assert_eq!(disk.last_synced_pages(), BTreeSet::from([2, 3]));
        let mut content = vec![0; 4 * PAGE_BYTES];
        assert!((1..100).contains(&corrupt_pages(
            &mut content,
            100,
            &disk.last_synced_pages(),
            &mut SeededRng::new(5)
        )));
        assert!(content[PAGE_BYTES..2 * PAGE_BYTES].iter().any(|byte| *byte != 0));
        assert!(content[2 * PAGE_BYTES..].iter().all(|byte| *byte == 0));
    }
}
