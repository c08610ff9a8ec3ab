//! Adds page checksums to a file created by an older version.
//!
//! The database first verifies the whole file with its own checksums, so that existing corruption does not
//! get valid page checksums. The checksummed copy replaces the old file once it is durable. If verifying or
//! copying fails, the old file is used unchanged.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::Path;

use redb::StorageBackend;

use super::backend_checksummed::{ChecksummedBackend, PAGE_BYTES, is_checksummed};
use super::error::StoreError;
use super::{DatabaseFile, StoreOptions, open_file, open_path, open_without_checksums, sync_folder};

/// The size of each copied chunk, in bytes.
const COPY_CHUNK_BYTES: usize = 256 * PAGE_BYTES;

/// Adds page checksums if the file has none. The caller must have exclusive access to the file.
pub(super) fn add_checksums(options: &StoreOptions, volume: DatabaseFile) -> Result<(), StoreError> {
    let file = options.file_path(volume);
    if !lacks_checksums(&file).map_err(|source| StoreError::Io { file: file.clone(), source })? {
        return Ok(());
    }
    let mut database = open_without_checksums(open_file(options, volume)?, options, volume)?;
    tracing::info!(%volume, "adding page checksums to the file; this may take a minute");
    if let Err(error) = database.check_integrity() {
        tracing::error!(%volume, %error, "part of the file is damaged; join this node to its cluster again, or restore a backup if it is \
         a standalone node");
        return Ok(());
    }
    drop(database);

    let copy = file.with_extension("redb.new");
    let copied = copy_with_checksums(&file, &copy).and_then(|()| fs::rename(&copy, &file));
    if let Err(error) = copied {
        tracing::warn!(%volume, %error, "failed to add page checksums to the file; will retry on the next start");
        // The copy may not exist.
        let _ = fs::remove_file(&copy);
        return Ok(());
    }
    sync_folder(&options.data_dir)
}

/// Returns whether the file is a database without page checksums.
fn lacks_checksums(file: &Path) -> io::Result<bool> {
    let mut beginning = Vec::new();
    match File::open(file) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(false),
        opened => opened?.take(16).read_to_end(&mut beginning)?,
    };
    Ok(beginning.iter().any(|byte| *byte != 0) && !is_checksummed(&beginning))
}

fn copy_with_checksums(file: &Path, copy: &Path) -> io::Result<()> {
    let mut old = File::open(file)?;
    let new = open_path(copy)?;
    // Discard any partial copy from an interrupted attempt.
    new.set_len(0)?;
    new.set_permissions(old.metadata()?.permissions())?;
    let new = ChecksummedBackend::new(redb::backends::FileBackend::new(new).map_err(io::Error::other)?);
    let length = old.metadata()?.len();
    new.set_len(length)?;
    let mut piece = vec![0; COPY_CHUNK_BYTES];
    let mut offset = 0;
    while offset < length {
        let bytes = piece.len().min(usize::try_from(length - offset).unwrap_or(COPY_CHUNK_BYTES));
        old.read_exact(&mut piece[..bytes])?;
        // Skip all-zero pages to keep the file sparse.
        for (page, place) in piece[..bytes].chunks(PAGE_BYTES).zip((offset..).step_by(PAGE_BYTES)) {
            if page.iter().any(|byte| *byte != 0) {
                new.write(place, page)?;
            }
        }
        offset += bytes as u64;
    }
    new.sync_data()?;
    new.close()
}

#[cfg(test)]
mod tests {
    use std::fs::Permissions;
    use std::os::unix::fs::PermissionsExt;

    use redb::{ReadableDatabase, TableDefinition};

    use super::*;
    use crate::store::{StorageKey, open_database};

    const TABLE: TableDefinition<'_, u64, u64> = TableDefinition::new("table");

    #[test]
    fn older_file_gets_checksums_and_keeps_its_data() {
        let key = StorageKey::new(std::array::from_fn(|place| place as u8)).unwrap();
        for key in [None, Some(key)] {
            let folder = tempfile::tempdir().unwrap();
            let options = StoreOptions { key, ..StoreOptions::new(folder.path()) };
            let file = options.file_path(DatabaseFile::State);
            let old = open_without_checksums(
                open_file(&options, DatabaseFile::State).unwrap(),
                &options,
                DatabaseFile::State,
            )
            .unwrap();
            let write = old.begin_write().unwrap();
            for number in 0..10_000 {
                write.open_table(TABLE).unwrap().insert(number, !number).unwrap();
            }
            write.commit().unwrap();
            drop(old);
            assert!(lacks_checksums(&file).unwrap());
            fs::set_permissions(&file, Permissions::from_mode(0o640)).unwrap();
            // A partial copy from an earlier attempt.
            fs::write(file.with_extension("redb.new"), [1; 100]).unwrap();

            for _start in 0..2 {
                add_checksums(&options, DatabaseFile::State).unwrap();
                assert!(is_checksummed(&fs::read(&file).unwrap()));
                assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o640);
                let new = open_file(&options, DatabaseFile::State).unwrap();
                let new = open_database(new, &options, DatabaseFile::State).unwrap();
                let table = new.begin_read().unwrap().open_table(TABLE).unwrap();
                for number in 0..10_000 {
                    assert_eq!(table.get(number).unwrap().unwrap().value(), !number);
                }
            }
            assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
        }
    }

    #[test]
    fn corrupt_file_gets_no_checksums() {
        let folder = tempfile::tempdir().unwrap();
        let options = StoreOptions::new(folder.path());
        let old = open_without_checksums(
            open_file(&options, DatabaseFile::State).unwrap(),
            &options,
            DatabaseFile::State,
        )
        .unwrap();
        let write = old.begin_write().unwrap();
        write.open_table(TABLE).unwrap().insert(0x1122_3344_5566_7788, 1).unwrap();
        write.commit().unwrap();
        drop(old);
        let file = options.file_path(DatabaseFile::State);
        let mut bytes = fs::read(&file).unwrap();
        let key = 0x1122_3344_5566_7788_u64.to_le_bytes();
        let places: Vec<usize> =
            (0..bytes.len() - 8).filter(|place| bytes[*place..*place + 8] == key).collect();
        for place in places {
            bytes[place] ^= 1;
        }
        fs::write(&file, bytes).unwrap();
        add_checksums(&options, DatabaseFile::State).unwrap();
        assert!(lacks_checksums(&file).unwrap());
    }
}
