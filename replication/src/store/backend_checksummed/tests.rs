//! Tests that the checksummed backend behaves like plain storage, and repairs or rejects corrupt pages.

use std::path::Path;
use std::sync::{Arc, mpsc};
use std::time::Duration;

use proptest::collection::vec;
use proptest::prelude::*;
use redb::{Database, ReadableDatabase, ReadableTable, TableDefinition};

use super::*;
use crate::testing::{PowerSupply, SimulatedDisk};

const KEYS_TABLE: TableDefinition<'_, u64, u64> = TableDefinition::new("keys");

fn new_disk(content: Vec<u8>) -> SimulatedDisk {
    SimulatedDisk::new(content, &PowerSupply::default())
}

#[derive(Clone, Debug)]
enum StorageOperation {
    Write { offset: u64, data: Vec<u8> },
    Pages(u64),
    Read { offset: u64, length: usize },
    Reopen,
}

/// Generates offsets in the in-place pages and around the end of the first page group.
fn arbitrary_offset() -> impl Strategy<Value = u64> {
    let page = prop_oneof![0..4_u64, PAGES_PER_GROUP..PAGES_PER_GROUP + 5];
    (page, prop_oneof![Just(0), 0..PAGE_BYTES_U64]).prop_map(|(page, within)| page * PAGE_BYTES_U64 + within)
}

fn arbitrary_operation() -> impl Strategy<Value = StorageOperation> {
    let data = prop_oneof![
        vec(any::<u8>(), 0..600),
        (1..4_usize, any::<u8>()).prop_map(|(pages, byte)| vec![byte; pages * PAGE_BYTES])
    ];
    prop_oneof![
        4 => (arbitrary_offset(), data).prop_map(|(offset, data)| StorageOperation::Write { offset, data }),
        2 => prop_oneof![0..5_u64, PAGES_PER_GROUP..PAGES_PER_GROUP + 6].prop_map(StorageOperation::Pages),
        3 => (arbitrary_offset(), 0..3 * PAGE_BYTES).prop_map(|(offset, length)| StorageOperation::Read { offset, length }),
        1 => Just(StorageOperation::Reopen),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn it_behaves_like_plain_storage(acts in vec(arbitrary_operation(), 1..40)) {
        let folder = tempfile::tempdir().unwrap();
        let disk = new_disk(Vec::new());
        let mut storage = open_with_parity(disk.clone(), folder.path());
        let mut plain: Vec<u8> = Vec::new();
        for act in acts {
            match act {
                StorageOperation::Write { offset, data } => {
                    let place = offset as usize..offset as usize + data.len();
                    let written = storage.write(offset, &data);
                    prop_assert_eq!(written.is_ok(), place.end <= plain.len());
                    if written.is_ok() {
                        plain[place].copy_from_slice(&data);
                    }
                }
                StorageOperation::Pages(pages) => {
                    storage.set_len(pages * PAGE_BYTES_U64).unwrap();
                    plain.resize(pages as usize * PAGE_BYTES, 0);
                }
                StorageOperation::Read { offset, length } => {
                    let mut out = vec![1; length];
                    let read = storage.read(offset, &mut out);
                    let expected = plain.get(offset as usize..offset as usize + length);
                    prop_assert_eq!(read.is_ok().then_some(out.as_slice()), expected);
                }
                StorageOperation::Reopen => {
                    storage.sync_data().unwrap();
                    storage = open_with_parity(disk.clone(), folder.path());
                }
            }
            prop_assert_eq!(storage.len().unwrap(), plain.len() as u64);
        }
        // Without any scrub, parity covers all groups, even those that were truncated and grew again.
        storage.sync_data().unwrap();
        let pages = plain.len() / PAGE_BYTES;
        if pages > IN_PLACE_PAGES as usize {
            let number = pages as u64 - 1 - IN_PLACE_PAGES;
            disk.write(page_offset(number / PAGES_PER_GROUP, number % PAGES_PER_GROUP), &[0xA5; PAGE_BYTES]).unwrap();
            let mut out = vec![1; PAGE_BYTES];
            storage.read((pages as u64 - 1) * PAGE_BYTES_U64, &mut out).unwrap();
            prop_assert!(out == plain[(pages - 1) * PAGE_BYTES..]);
        }
    }
}

#[test]
fn length_conversion_round_trips() {
    for pages in (0..5)
        .chain(PAGES_PER_GROUP - 2..PAGES_PER_GROUP + 5)
        .chain(2 * PAGES_PER_GROUP..2 * PAGES_PER_GROUP + 5)
    {
        assert_eq!(
            logical_length(physical_page_count(pages) * PAGE_BYTES_U64),
            pages * PAGE_BYTES_U64,
            "{pages}"
        );
    }
}

/// Returns a checksummed file of a few distinct pages, and its logical contents.
fn sample_file() -> (Vec<u8>, Vec<u8>) {
    let disk = new_disk(Vec::new());
    let storage = ChecksummedBackend::new(disk.clone());
    let pages: Vec<u8> = (0..4 * PAGE_BYTES).map(|place| (place / 7) as u8).collect();
    storage.set_len(pages.len() as u64).unwrap();
    storage.write(0, &pages).unwrap();
    storage.sync_data().unwrap();
    (disk.content(), pages)
}

fn read_contents(disk: &SimulatedDisk, length: usize) -> io::Result<Vec<u8>> {
    let mut out = vec![0; length];
    ChecksummedBackend::new(disk.clone()).read(0, &mut out).map(|()| out)
}

#[test]
fn any_flipped_bit_is_repaired_on_disk() {
    let (file, pages) = sample_file();
    let sectors = |page| (in_place_offset(page), SECTORS_PER_PAGE * SECTOR_BYTES);
    let header = (0, MAGIC.len() + VERSION_COPIES);
    let sums = (checksums_offset(0), 2 * CHECKSUM_BYTES);
    let used = [
        header,
        sectors(0),
        sectors(1),
        sums,
        (page_offset(0, 0), PAGE_BYTES),
        (page_offset(0, 1), PAGE_BYTES),
    ];
    for (begin, length) in used {
        // Testing every byte would be too slow.
        for place in (begin as usize..begin as usize + length).step_by((length / 20).clamp(1, 42)) {
            let mut rotten = file.clone();
            rotten[place] ^= 1 << (place % 8);
            let disk = new_disk(rotten);
            let storage = ChecksummedBackend::new(disk.clone());
            let mut out = vec![0; pages.len()];
            storage.read(0, &mut out).unwrap();
            assert!(out == pages, "byte {place}");
            storage.sync_data().unwrap();
            // A flipped bit in the header is tolerated but not repaired.
            assert!(disk.content() == file || begin == 0, "byte {place}");
        }
    }
}

#[test]
fn multi_bit_corruption_is_never_returned() {
    let (file, _pages) = sample_file();
    for begin in
        [in_place_offset(0), in_place_offset(1), page_offset(0, 0), page_offset(0, 1), checksums_offset(0)]
    {
        let mut rotten = file.clone();
        for place in [9, 10] {
            rotten[begin as usize + place] ^= 1;
        }
        let refusal = read_contents(&new_disk(rotten), 4 * PAGE_BYTES).unwrap_err().to_string();
        assert!(refusal.contains("is damaged"), "{begin}: {refusal}");
    }
    // A misdirected write.
    let mut misled = file;
    let from = page_offset(0, 0) as usize;
    let to = page_offset(0, 1) as usize;
    misled.copy_within(from..from + PAGE_BYTES, to);
    assert!(read_contents(&new_disk(misled), 4 * PAGE_BYTES).is_err());
}

/// A disk with an unreadable byte range.
#[derive(Debug)]
struct BadSectorDisk(SimulatedDisk, Range<u64>);

impl StorageBackend for BadSectorDisk {
    fn len(&self) -> io::Result<u64> {
        self.0.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        if offset < self.1.end && offset + out.len() as u64 > self.1.start {
            return Err(io::Error::from_raw_os_error(EIO_ERRNO));
        }
        self.0.read(offset, out)
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.0.set_len(len)
    }

    fn sync_data(&self) -> io::Result<()> {
        self.0.sync_data()
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        self.0.write(offset, data)
    }
}

/// Opens a checksummed backend on this disk, with its parity file in `folder`.
fn open_with_parity<B: StorageBackend>(disk: B, folder: &Path) -> ChecksummedBackend<B> {
    ChecksummedBackend::new(disk).with_parity(Some(Parity::open(&folder.join("parity")).unwrap()))
}

/// Writes random pages across several restarts.
fn sample_file_with_parity(folder: &Path) -> (Vec<u8>, Vec<u8>) {
    let disk = new_disk(Vec::new());
    let pages = 2 * PAGES_PER_GROUP + 40;
    let mut plain = vec![0; pages as usize * PAGE_BYTES];
    let mut dice = fastrand::Rng::with_seed(3);
    for _life in 0..3 {
        let storage = open_with_parity(disk.clone(), folder);
        storage.set_len(pages * PAGE_BYTES_U64).unwrap();
        for _sync in 0..3 {
            for _write in 0..100 {
                let first = dice.u64(..pages - 3);
                let mut data = vec![0; dice.usize(1..4) * PAGE_BYTES];
                dice.fill(&mut data);
                storage.write(first * PAGE_BYTES_U64, &data).unwrap();
                plain[first as usize * PAGE_BYTES..][..data.len()].copy_from_slice(&data);
            }
            storage.sync_data().unwrap();
        }
    }
    (disk.content(), plain)
}

#[test]
fn adjacent_lost_pages_are_rebuilt_from_parity() {
    let folder = tempfile::tempdir().unwrap();
    let (file, plain) = sample_file_with_parity(folder.path());
    for (group, page) in [(0, 0), (0, 77), (0, PAGES_PER_GROUP - 8), (1, 300), (2, 30)] {
        let lost = page_offset(group, page)..page_offset(group, page + 8);
        let mut rotten = file.clone();
        rotten[lost.start as usize..lost.end as usize].fill(0xA5);
        let disk = new_disk(rotten);
        let mut out = vec![0; plain.len()];
        open_with_parity(disk.clone(), folder.path()).read(0, &mut out).unwrap();
        assert!(out == plain, "page {page} of group {group}");
        assert!(disk.content() == file, "the pages should be repaired on disk too");

        let scratched = BadSectorDisk(new_disk(file.clone()), lost);
        out.fill(0);
        open_with_parity(scratched, folder.path()).read(0, &mut out).unwrap();
        assert!(out == plain, "page {page} of group {group} cannot be read");
    }
}

#[test]
fn scrubbing_repairs_corruption_in_unread_pages() {
    let folder = tempfile::tempdir().unwrap();
    let (file, _plain) = sample_file_with_parity(folder.path());
    let mut rotten = file.clone();
    rotten[page_offset(1, 4) as usize..][..100].fill(0xA5);
    let disk = new_disk(rotten);
    let storage = open_with_parity(disk.clone(), folder.path());
    assert!(storage.len().unwrap() > 0);
    storage.scrub_step();
    assert!(disk.content() == file);
}

#[test]
fn scrub_is_faster_only_while_parity_is_outdated() {
    let folder = tempfile::tempdir().unwrap();
    let disk = new_disk(Vec::new());
    let storage = ChecksummedBackend::new(disk.clone());
    storage.set_len(logical_page(6, 0) * PAGE_BYTES_U64).unwrap();
    for group in 0..6 {
        storage.write(logical_page(group, 0) * PAGE_BYTES_U64, &[1; PAGE_BYTES]).unwrap();
    }
    storage.sync_data().unwrap();
    for groups in [[6, 4], [4, 4]] {
        let storage = open_with_parity(disk.clone(), folder.path());
        assert!(storage.len().unwrap() > 0 && storage.has_unverified_parity());
        assert_eq!([storage.scrub_step(), storage.scrub_step()], groups);
        assert!(!storage.has_unverified_parity());
        storage.close().unwrap();
        assert_eq!(storage.scrub_step(), 0);
    }
}

#[test]
fn scrub_thread_keeps_concurrent_writes_and_repairs_an_idle_file() {
    let folder = tempfile::tempdir().unwrap();
    let disk = new_disk(Vec::new());
    let storage = Arc::new(open_with_parity(disk.clone(), folder.path()));
    storage.set_len(20 * PAGE_BYTES_U64).unwrap();
    let (stop, stopped) = mpsc::channel();
    let file = Arc::downgrade(&storage);
    let thread = std::thread::spawn(move || scrub::run_scrub(&file, &stopped, Duration::from_micros(50)));
    let offset = logical_page(0, 3) * PAGE_BYTES_U64;
    let mut page = [0; PAGE_BYTES];
    for byte in 0..=u8::MAX {
        storage.write(offset, &[byte; PAGE_BYTES]).unwrap();
        storage.set_len((10 + u64::from(byte % 7)) * PAGE_BYTES_U64).unwrap();
        disk.read(page_offset(0, 3), &mut page).unwrap();
        assert!(page == [byte; PAGE_BYTES]);
    }
    disk.write(page_offset(0, 3), &[0xA5; 100]).unwrap();
    let is_repaired = (0..6_000).any(|_attempt| {
        std::thread::sleep(Duration::from_millis(10));
        disk.read(page_offset(0, 3), &mut page).unwrap();
        page == [u8::MAX; PAGE_BYTES]
    });
    assert!(is_repaired);
    drop(stop);
    thread.join().unwrap();
}

#[test]
fn page_that_parity_cannot_rebuild_is_rejected() {
    let folder = tempfile::tempdir().unwrap();
    let (file, _plain) = sample_file_with_parity(folder.path());
    for spoiled in [page_offset(0, 5), page_offset(0, 13)] {
        let mut rotten = file.clone();
        // Corrupt two pages in the same parity lane.
        for page in [5, 13] {
            rotten[page_offset(0, page) as usize..][..100].fill(0xA5);
        }
        let rot = CorruptionFlag::default();
        let storage = open_with_parity(new_disk(rotten), folder.path()).with_corruption_flag(rot.clone());
        let mut out = [0; PAGE_BYTES];
        let page = (spoiled - page_offset(0, 0)) / PAGE_BYTES_U64 + IN_PLACE_PAGES;
        storage.read((page - 1) * PAGE_BYTES_U64, &mut out).unwrap();
        assert!(!rot.is_set());
        storage.read(page * PAGE_BYTES_U64, &mut out).unwrap_err();
        assert!(rot.is_set());
    }
}

#[test]
fn file_without_checksums_is_passed_through() {
    let old = new_disk(Vec::new());
    drop(Database::builder().create_with_backend(old.clone()).unwrap());
    let database = Database::builder().create_with_backend(ChecksummedBackend::new(old.clone())).unwrap();
    let write = database.begin_write().unwrap();
    write.open_table(KEYS_TABLE).unwrap().insert(1, 2).unwrap();
    write.commit().unwrap();
    drop(database);
    let database = Database::builder().create_with_backend(old).unwrap();
    let table = database.begin_read().unwrap().open_table(KEYS_TABLE).unwrap();
    assert_eq!(table.get(1).unwrap().map(|value| value.value()), Some(2));
}

#[test]
fn database_reads_stay_correct_after_bit_flips() {
    let disk = new_disk(Vec::new());
    let open =
        |disk: &SimulatedDisk| Database::builder().create_with_backend(ChecksummedBackend::new(disk.clone()));
    let database = open(&disk).unwrap();
    let write = database.begin_write().unwrap();
    let mut table = write.open_table(KEYS_TABLE).unwrap();
    for key in 0..2_000 {
        table.insert(key, !key).unwrap();
    }
    drop(table);
    write.commit().unwrap();
    drop(database);
    let file = disk.content();

    // Corrupt keys wherever they occur, in leaf and branch pages.
    let mut met = 0;
    for key in (0..2_000_u64).step_by(97) {
        let bytes = key.to_le_bytes();
        let places = (PAGE_BYTES..file.len() - 8).filter(|place| file[*place..*place + 8] == bytes);
        for place in places.take(3) {
            let mut rotten = file.clone();
            rotten[place] ^= 4;
            let database = open(&new_disk(rotten)).unwrap();
            let read = database.begin_read().unwrap();
            let table = read.open_table(KEYS_TABLE).unwrap();
            assert_eq!(table.get(key).unwrap().map(|value| value.value()), Some(!key));
            assert_eq!(table.iter().unwrap().count(), 2_000);
            met += 1;
        }
    }
    assert!(met > 20, "{met}");
}

#[test]
fn scrubbing_repairs_a_flipped_bit_without_parity() {
    let (file, _plain) = sample_file_with_parity(tempfile::tempdir().unwrap().path());
    let mut rotten = file.clone();
    let written = (page_offset(0, 0) as usize..).find(|at| file[*at] != 0).unwrap();
    rotten[written] ^= 8;
    let disk = new_disk(rotten);
    let storage = ChecksummedBackend::new(disk.clone()).with_parity(Some(Parity::scrub_only()));
    assert!(storage.len().unwrap() > 0);
    storage.scrub_step();
    assert!(disk.content() == file);
}

#[test]
fn parity_rebuilds_one_of_two_damaged_pages_once_the_other_recovers() {
    let folder = tempfile::tempdir().unwrap();
    let (file, plain) = sample_file_with_parity(folder.path());
    let disk = new_disk(file.clone());
    let storage = open_with_parity(disk.clone(), folder.path());
    assert!(storage.len().unwrap() > 0);
    storage.scrub_step();
    disk.write(page_offset(0, 5), &[0xA5; 100]).unwrap();
    disk.write(page_offset(0, 13), &[0x3C; 100]).unwrap();
    storage.scrub_step();
    disk.write(page_offset(0, 5), &file[page_offset(0, 5) as usize..][..100]).unwrap();
    let mut out = vec![0; plain.len()];
    storage.read(0, &mut out).unwrap();
    assert!(out == plain);
}

#[test]
fn unreadable_checksums_count_as_corruption() {
    let (file, plain) = sample_file_with_parity(tempfile::tempdir().unwrap().path());
    for lost in [in_place_offset(0), checksums_offset(1)] {
        let rot = CorruptionFlag::default();
        let storage = ChecksummedBackend::new(BadSectorDisk(new_disk(file.clone()), lost..lost + 1))
            .with_corruption_flag(rot.clone());
        storage.read(0, &mut vec![0; plain.len()]).unwrap_err();
        assert!(rot.is_set(), "byte {lost}");
    }
}
