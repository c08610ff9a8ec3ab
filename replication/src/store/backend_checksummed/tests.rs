//! Tests that the checksummed backend behaves like plain storage, and repairs or rejects corrupt pages.

use std::path::Path;

use proptest::collection::vec;
use proptest::prelude::*;
use redb::{Database, ReadableDatabase, ReadableTable, TableDefinition};

use super::*;
use crate::testing::{Disk, Power};

const KEYS: TableDefinition<'_, u64, u64> = TableDefinition::new("keys");

fn disk(content: Vec<u8>) -> Disk {
    Disk::new(content, &Power::default())
}

#[derive(Clone, Debug)]
enum Act {
    Write { offset: u64, data: Vec<u8> },
    Pages(u64),
    Read { offset: u64, length: usize },
    Reopen,
}

/// Generates offsets in the in-place pages and around the end of the first page group.
fn anywhere() -> impl Strategy<Value = u64> {
    let page = prop_oneof![0..4_u64, GROUP..GROUP + 5];
    (page, prop_oneof![Just(0), 0..PAGE_U64]).prop_map(|(page, within)| page * PAGE_U64 + within)
}

fn act() -> impl Strategy<Value = Act> {
    let data = prop_oneof![
        vec(any::<u8>(), 0..600),
        (1..4_usize, any::<u8>()).prop_map(|(pages, byte)| vec![byte; pages * PAGE])
    ];
    prop_oneof![
        4 => (anywhere(), data).prop_map(|(offset, data)| Act::Write { offset, data }),
        2 => prop_oneof![0..5_u64, GROUP..GROUP + 6].prop_map(Act::Pages),
        3 => (anywhere(), 0..3 * PAGE).prop_map(|(offset, length)| Act::Read { offset, length }),
        1 => Just(Act::Reopen),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn it_behaves_like_plain_storage(acts in vec(act(), 1..40)) {
        let folder = tempfile::tempdir().unwrap();
        let disk = disk(Vec::new());
        let mut storage = with_parity(disk.clone(), folder.path());
        let mut plain: Vec<u8> = Vec::new();
        for act in acts {
            match act {
                Act::Write { offset, data } => {
                    let place = offset as usize..offset as usize + data.len();
                    let written = storage.write(offset, &data);
                    prop_assert_eq!(written.is_ok(), place.end <= plain.len());
                    if written.is_ok() {
                        plain[place].copy_from_slice(&data);
                    }
                }
                Act::Pages(pages) => {
                    storage.set_len(pages * PAGE_U64).unwrap();
                    plain.resize(pages as usize * PAGE, 0);
                }
                Act::Read { offset, length } => {
                    let mut out = vec![1; length];
                    let read = storage.read(offset, &mut out);
                    let expected = plain.get(offset as usize..offset as usize + length);
                    prop_assert_eq!(read.is_ok().then_some(out.as_slice()), expected);
                }
                Act::Reopen => {
                    storage.sync_data().unwrap();
                    storage = with_parity(disk.clone(), folder.path());
                }
            }
            prop_assert_eq!(storage.len().unwrap(), plain.len() as u64);
        }
        // After this sync, parity covers all groups, even those that were truncated and grew again.
        storage.sync_data().unwrap();
        let pages = plain.len() / PAGE;
        if pages > IN_PLACE as usize {
            let number = pages as u64 - 1 - IN_PLACE;
            disk.write(place(number / GROUP, number % GROUP), &[0xA5; PAGE]).unwrap();
            let mut out = vec![1; PAGE];
            storage.read((pages as u64 - 1) * PAGE_U64, &mut out).unwrap();
            prop_assert!(out == plain[(pages - 1) * PAGE..]);
        }
    }
}

#[test]
fn length_conversion_round_trips() {
    for pages in (0..5).chain(GROUP - 2..GROUP + 5).chain(2 * GROUP..2 * GROUP + 5) {
        assert_eq!(length_without_sums(pages_with_sums(pages) * PAGE_U64), pages * PAGE_U64, "{pages}");
    }
}

/// Returns a checksummed file of a few distinct pages, and its logical contents.
fn written() -> (Vec<u8>, Vec<u8>) {
    let disk = disk(Vec::new());
    let storage = ChecksummedBackend::new(disk.clone());
    let pages: Vec<u8> = (0..4 * PAGE).map(|place| (place / 7) as u8).collect();
    storage.set_len(pages.len() as u64).unwrap();
    storage.write(0, &pages).unwrap();
    storage.sync_data().unwrap();
    (disk.content(), pages)
}

fn read(disk: &Disk, length: usize) -> io::Result<Vec<u8>> {
    let mut out = vec![0; length];
    ChecksummedBackend::new(disk.clone()).read(0, &mut out).map(|()| out)
}

#[test]
fn any_flipped_bit_is_repaired_on_disk() {
    let (file, pages) = written();
    let sectors = |page| (place_in_place(page), SECTORS * SECTOR);
    let header = (0, MAGIC.len() + VERSIONS);
    let sums = (place_of_sums(0), 2 * SUM);
    let used = [header, sectors(0), sectors(1), sums, (place(0, 0), PAGE), (place(0, 1), PAGE)];
    for (begin, length) in used {
        // Testing every byte would be too slow.
        for place in (begin as usize..begin as usize + length).step_by((length / 20).clamp(1, 42)) {
            let mut rotten = file.clone();
            rotten[place] ^= 1 << (place % 8);
            let disk = disk(rotten);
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
    let (file, _pages) = written();
    for begin in [place_in_place(0), place_in_place(1), place(0, 0), place(0, 1), place_of_sums(0)] {
        let mut rotten = file.clone();
        for place in [9, 10] {
            rotten[begin as usize + place] ^= 1;
        }
        let refusal = read(&disk(rotten), 4 * PAGE).unwrap_err().to_string();
        assert!(refusal.contains("is damaged"), "{begin}: {refusal}");
    }
    // A misdirected write.
    let mut misled = file;
    let (from, to) = (place(0, 0) as usize, place(0, 1) as usize);
    misled.copy_within(from..from + PAGE, to);
    assert!(read(&disk(misled), 4 * PAGE).is_err());
}

/// A disk with an unreadable byte range.
#[derive(Debug)]
struct Scratched(Disk, Range<u64>);

impl StorageBackend for Scratched {
    fn len(&self) -> io::Result<u64> {
        self.0.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        if offset < self.1.end && offset + out.len() as u64 > self.1.start {
            return Err(io::Error::from_raw_os_error(UNREADABLE));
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
fn with_parity<B: StorageBackend>(disk: B, folder: &Path) -> ChecksummedBackend<B> {
    ChecksummedBackend::new(disk).with_parity(Some(Parity::open(&folder.join("parity")).unwrap()))
}

/// Writes random pages across several restarts, some before parity covers their groups.
fn written_with_parity(folder: &Path) -> (Vec<u8>, Vec<u8>) {
    let disk = disk(Vec::new());
    let pages = 2 * GROUP + 40;
    let mut plain = vec![0; pages as usize * PAGE];
    let mut dice = fastrand::Rng::with_seed(3);
    for _life in 0..3 {
        let storage = with_parity(disk.clone(), folder);
        storage.set_len(pages * PAGE_U64).unwrap();
        for _sync in 0..3 {
            for _write in 0..100 {
                let first = dice.u64(..pages - 3);
                let mut data = vec![0; dice.usize(1..4) * PAGE];
                dice.fill(&mut data);
                storage.write(first * PAGE_U64, &data).unwrap();
                plain[first as usize * PAGE..][..data.len()].copy_from_slice(&data);
            }
            storage.sync_data().unwrap();
        }
    }
    (disk.content(), plain)
}

#[test]
fn adjacent_lost_pages_are_rebuilt_from_parity() {
    let folder = tempfile::tempdir().unwrap();
    let (file, plain) = written_with_parity(folder.path());
    for (group, page) in [(0, 0), (0, 77), (0, GROUP - 8), (1, 300), (2, 30)] {
        let lost = place(group, page)..place(group, page + 8);
        let mut rotten = file.clone();
        rotten[lost.start as usize..lost.end as usize].fill(0xA5);
        let disk = disk(rotten);
        let mut out = vec![0; plain.len()];
        with_parity(disk.clone(), folder.path()).read(0, &mut out).unwrap();
        assert!(out == plain, "page {page} of group {group}");
        assert!(disk.content() == file, "the pages should be repaired on disk too");

        let scratched = Scratched(self::disk(file.clone()), lost);
        out.fill(0);
        with_parity(scratched, folder.path()).read(0, &mut out).unwrap();
        assert!(out == plain, "page {page} of group {group} cannot be read");
    }
}

#[test]
fn scrubbing_repairs_corruption_in_unread_pages() {
    let folder = tempfile::tempdir().unwrap();
    let (file, _plain) = written_with_parity(folder.path());
    let mut rotten = file.clone();
    rotten[place(1, 4) as usize..][..100].fill(0xA5);
    let disk = disk(rotten);
    let storage = with_parity(disk.clone(), folder.path());
    assert!(storage.len().unwrap() > 0);
    storage.sync_data().unwrap();
    assert!(disk.content() == file);
}

#[test]
fn page_that_parity_cannot_rebuild_is_rejected() {
    let folder = tempfile::tempdir().unwrap();
    let (file, _plain) = written_with_parity(folder.path());
    for spoiled in [place(0, 5), place(0, 13)] {
        let mut rotten = file.clone();
        // Corrupt two pages in the same parity lane.
        for page in [5, 13] {
            rotten[place(0, page) as usize..][..100].fill(0xA5);
        }
        let rot = RotFound::default();
        let storage = with_parity(disk(rotten), folder.path()).telling(rot.clone());
        let mut out = [0; PAGE];
        let page = (spoiled - place(0, 0)) / PAGE_U64 + IN_PLACE;
        storage.read((page - 1) * PAGE_U64, &mut out).unwrap();
        assert!(!rot.is_noted());
        storage.read(page * PAGE_U64, &mut out).unwrap_err();
        assert!(rot.is_noted());
    }
}

#[test]
fn file_without_checksums_is_passed_through() {
    let old = disk(Vec::new());
    drop(Database::builder().create_with_backend(old.clone()).unwrap());
    let database = Database::builder().create_with_backend(ChecksummedBackend::new(old.clone())).unwrap();
    let write = database.begin_write().unwrap();
    write.open_table(KEYS).unwrap().insert(1, 2).unwrap();
    write.commit().unwrap();
    drop(database);
    let database = Database::builder().create_with_backend(old).unwrap();
    let table = database.begin_read().unwrap().open_table(KEYS).unwrap();
    assert_eq!(table.get(1).unwrap().map(|value| value.value()), Some(2));
}

#[test]
fn database_reads_stay_correct_after_bit_flips() {
    let disk = disk(Vec::new());
    let open = |disk: &Disk| Database::builder().create_with_backend(ChecksummedBackend::new(disk.clone()));
    let database = open(&disk).unwrap();
    let write = database.begin_write().unwrap();
    let mut table = write.open_table(KEYS).unwrap();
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
        let places = (PAGE..file.len() - 8).filter(|place| file[*place..*place + 8] == bytes);
        for place in places.take(3) {
            let mut rotten = file.clone();
            rotten[place] ^= 4;
            let database = open(&self::disk(rotten)).unwrap();
            let read = database.begin_read().unwrap();
            let table = read.open_table(KEYS).unwrap();
            assert_eq!(table.get(key).unwrap().map(|value| value.value()), Some(!key));
            assert_eq!(table.iter().unwrap().count(), 2_000);
            met += 1;
        }
    }
    assert!(met > 20, "{met}");
}

#[test]
fn scrubbing_repairs_a_flipped_bit_without_parity() {
    let (file, _plain) = written_with_parity(tempfile::tempdir().unwrap().path());
    let mut rotten = file.clone();
    let written = (place(0, 0) as usize..).find(|at| file[*at] != 0).unwrap();
    rotten[written] ^= 8;
    let disk = disk(rotten);
    let storage = ChecksummedBackend::new(disk.clone()).with_parity(Some(Parity::unkept()));
    assert!(storage.len().unwrap() > 0);
    storage.sync_data().unwrap();
    assert!(disk.content() == file);
}

#[test]
fn parity_rebuilds_one_of_two_damaged_pages_once_the_other_recovers() {
    let folder = tempfile::tempdir().unwrap();
    let (file, plain) = written_with_parity(folder.path());
    let disk = disk(file.clone());
    let storage = with_parity(disk.clone(), folder.path());
    assert!(storage.len().unwrap() > 0);
    storage.sync_data().unwrap();
    disk.write(place(0, 5), &[0xA5; 100]).unwrap();
    disk.write(place(0, 13), &[0x3C; 100]).unwrap();
    storage.sync_data().unwrap();
    disk.write(place(0, 5), &file[place(0, 5) as usize..][..100]).unwrap();
    let mut out = vec![0; plain.len()];
    storage.read(0, &mut out).unwrap();
    assert!(out == plain);
}

#[test]
fn unreadable_checksums_count_as_corruption() {
    let (file, plain) = written_with_parity(tempfile::tempdir().unwrap().path());
    for lost in [place_in_place(0), place_of_sums(1)] {
        let rot = RotFound::default();
        let storage =
            ChecksummedBackend::new(Scratched(disk(file.clone()), lost..lost + 1)).telling(rot.clone());
        storage.read(0, &mut vec![0; plain.len()]).unwrap_err();
        assert!(rot.is_noted(), "byte {lost}");
    }
}
