//! Tests that the encrypted backend behaves like plain storage and leaks no plaintext.

use std::sync::Arc;

use proptest::collection::vec;
use proptest::prelude::*;
use redb::backends::InMemoryBackend;

use super::*;

/// In-memory storage that can be reopened by successive backends.
#[derive(Clone, Debug)]
struct MemoryFile(Arc<InMemoryBackend>);

impl MemoryFile {
    fn new() -> Self {
        Self(Arc::new(InMemoryBackend::new()))
    }

    fn bytes(&self) -> Vec<u8> {
        let mut bytes = vec![0; usize::try_from(self.0.len().unwrap()).unwrap()];
        self.0.read(0, &mut bytes).unwrap();
        bytes
    }
}

impl StorageBackend for MemoryFile {
    fn len(&self) -> io::Result<u64> {
        self.0.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        self.0.read(offset, out)
    }

    fn set_len(&self, length: u64) -> io::Result<()> {
        self.0.set_len(length)
    }

    fn sync_data(&self) -> io::Result<()> {
        self.0.sync_data()
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        self.0.write(offset, data)
    }
}

fn test_key(first: u8) -> StorageKey {
    StorageKey::new(std::array::from_fn(|place| first.wrapping_add(place as u8))).unwrap()
}

fn open_backend(file: &MemoryFile) -> EncryptedBackend<MemoryFile> {
    EncryptedBackend::new(file.clone(), &test_key(0), DatabaseFile::State)
}

#[derive(Clone, Debug)]
enum StorageOperation {
    Write { offset: u64, data: Vec<u8> },
    Length(u64),
    Read { offset: u64, length: usize },
    Reopen,
}

/// Generates offsets and lengths within a few sectors, often on a sector boundary.
fn arbitrary_offset() -> impl Strategy<Value = u64> {
    prop_oneof![0..5 * SECTOR_BYTES_U64, (0_u64..6).prop_map(|sector| sector * SECTOR_BYTES_U64)]
}

fn arbitrary_operation() -> impl Strategy<Value = StorageOperation> {
    let data = prop_oneof![
        vec(any::<u8>(), 0..600),
        (1_usize..3, any::<u8>()).prop_map(|(sectors, byte)| vec![byte; sectors * SECTOR_BYTES]),
        Just(vec![0; SECTOR_BYTES]),
    ];
    prop_oneof![
        4 => (arbitrary_offset(), data).prop_map(|(offset, data)| StorageOperation::Write { offset, data }),
        2 => arbitrary_offset().prop_map(StorageOperation::Length),
        3 => (arbitrary_offset(), arbitrary_offset()).prop_map(|(offset, length)| StorageOperation::Read { offset, length: length as usize }),
        1 => Just(StorageOperation::Reopen),
    ]
}

proptest! {
    #[test]
    fn encrypted_backend_behaves_like_plain_storage(acts in vec(arbitrary_operation(), 1..40)) {
        let file = MemoryFile::new();
        let mut backend = open_backend(&file);
        let mut plain: Vec<u8> = Vec::new();
        for act in acts {
            match act {
                StorageOperation::Write { offset, data } => {
                    let place = offset as usize..offset as usize + data.len();
                    if place.end <= plain.len() {
                        backend.write(offset, &data).unwrap();
                        plain[place].copy_from_slice(&data);
                    }
                }
                StorageOperation::Length(length) => {
                    backend.set_len(length).unwrap();
                    plain.resize(length as usize, 0);
                }
                StorageOperation::Read { offset, length } => {
                    let mut read = vec![1; length];
                    let result = backend.read(offset, &mut read);
                    match plain.get(offset as usize..offset as usize + length) {
                        Some(expected) => {
                            result.unwrap();
                            prop_assert_eq!(&read[..], expected);
                        }
                        None => prop_assert!(result.is_err()),
                    }
                }
                StorageOperation::Reopen => backend = open_backend(&file),
            }
            prop_assert_eq!(backend.len().unwrap(), plain.len() as u64);
        }
        let mut all = vec![0; plain.len()];
        open_backend(&file).read(0, &mut all).unwrap();
        prop_assert_eq!(all, plain);
    }

    #[test]
    fn torn_sector_decrypts_to_old_and_new_plaintext(
        old in any::<[u8; 32]>(), new in any::<[u8; 32]>(), survived in any::<u8>(),
    ) {
        const PIECE: usize = SECTOR_BYTES / 8;
        let whole = |pattern: [u8; 32]| pattern.repeat(SECTOR_BYTES / 32);
        let file = MemoryFile::new();
        let backend = open_backend(&file);
        backend.set_len(SECTOR_BYTES_U64).unwrap();
        backend.write(0, &whole(old)).unwrap();
        let before = file.bytes();
        backend.write(0, &whole(new)).unwrap();
        let mut torn = file.bytes();
        let mut expected = whole(new);
        for piece in (0..8).filter(|piece| survived & (1 << piece) == 0) {
            let place = piece * PIECE..(piece + 1) * PIECE;
            torn[SECTOR_BYTES..][place.clone()].copy_from_slice(&before[SECTOR_BYTES..][place.clone()]);
            expected[place.clone()].copy_from_slice(&whole(old)[place]);
        }
        file.write(0, &torn).unwrap();
        let mut read = vec![0; SECTOR_BYTES];
        open_backend(&file).read(0, &mut read).unwrap();
        prop_assert_eq!(read, expected);
    }
}

#[test]
fn equal_sectors_encrypt_differently_by_offset_and_volume() {
    let sector = vec![5; SECTOR_BYTES];
    let mut seen = std::collections::BTreeSet::new();
    for volume in [DatabaseFile::Log, DatabaseFile::State] {
        let file = MemoryFile::new();
        let backend = EncryptedBackend::new(file.clone(), &test_key(0), volume);
        backend.set_len(3 * SECTOR_BYTES_U64).unwrap();
        for number in 0..3 {
            backend.write(number * SECTOR_BYTES_U64, &sector).unwrap();
        }
        for block in file.bytes()[SECTOR_BYTES..].chunks_exact(BLOCK_BYTES) {
            assert!(seen.insert(block.to_vec()), "ciphertext blocks should be unique");
        }
    }
}

#[test]
fn header_detects_wrong_key_volume_and_version() {
    let refused = |backend: EncryptedBackend<MemoryFile>| {
        let error = backend.len().unwrap_err();
        *error.get_ref().unwrap().downcast_ref::<FileMismatch>().unwrap()
    };
    let file = MemoryFile::new();
    open_backend(&file).set_len(SECTOR_BYTES_U64).unwrap();
    assert_eq!(open_backend(&file).len().unwrap(), SECTOR_BYTES_U64);
    let other_key = EncryptedBackend::new(file.clone(), &test_key(1), DatabaseFile::State);
    assert_eq!(refused(other_key), FileMismatch::WrongKey);
    let other_volume = EncryptedBackend::new(file.clone(), &test_key(0), DatabaseFile::Log);
    assert_eq!(refused(other_volume), FileMismatch::WrongKey);
    file.write(MAGIC.len() as u64, &[FORMAT_VERSION + 1]).unwrap();
    assert_eq!(refused(open_backend(&file)), FileMismatch::LaterVersion(FORMAT_VERSION + 1));

    let plain = MemoryFile::new();
    plain.set_len(2 * SECTOR_BYTES_U64).unwrap();
    plain.write(0, b"redb\x1a\x0a\xa9\x0d\x0a").unwrap();
    assert_eq!(refused(open_backend(&plain)), FileMismatch::NotEncrypted);
}

#[test]
fn torn_header_is_rewritten() {
    for torn in [0, 1, 11, 12, 20, 4095] {
        let file = MemoryFile::new();
        open_backend(&file).set_len(0).unwrap();
        let mut header = file.bytes();
        header[torn..].fill(0);
        file.write(0, &header).unwrap();
        assert_eq!(open_backend(&file).len().unwrap(), 0);
        assert_eq!(open_backend(&file).len().unwrap(), 0);
    }
}

#[test]
fn the_plain_length_is_read_back_from_the_file_length() {
    for plain in (0..3 * SECTOR_BYTES_U64).chain([1 << 30, (1 << 30) + 1, (1 << 30) - 1]) {
        assert_eq!(plaintext_length(file_length(plain)), plain);
    }
}
