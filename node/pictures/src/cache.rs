//! Files that can be had again, within a bound: those that were used longest ago go first.

use std::io;
use std::time::SystemTime;

use parking_lot::Mutex;

use crate::Folder;

/// What a file takes of a disk is a multiple of this.
const BLOCK_BYTES: u64 = 4_096;

/// A bounded folder. Its failures are logged, and are misses to its callers.
pub struct DiskCache {
    folder: Folder,
    bytes_max: u64,
    /// At least what the files take; none until the folder was listed.
    bytes: Mutex<Option<u64>>,
}

impl DiskCache {
    /// Goes on with what the folder has.
    #[must_use]
    pub const fn new(folder: Folder, bytes_max: u64) -> Self {
        Self { folder, bytes_max, bytes: Mutex::new(None) }
    }

    /// A file's content, which counts as a use of it.
    pub fn read(&self, name: &str) -> Option<Vec<u8>> {
        let read = self.folder.touch(name, SystemTime::now()).and_then(|()| self.folder.read(name));
        read.inspect_err(|error| tracing::warn!(%error, "the cache of pictures cannot be read")).ok()?
    }

    /// Does not wait for the disk: a file that a crash tears fails its checksum.
    pub fn write(&self, name: &str, content: &[u8]) {
        let placed = self.folder.place(name, content, |file| file.set_modified(SystemTime::now()));
        if let Err(error) = placed.and_then(|()| self.count(content.len() as u64 + BLOCK_BYTES)) {
            tracing::warn!(%error, "the cache of pictures cannot be written");
        }
    }

    /// Over the bound, a quarter is freed at once, so that the folder is seldom listed.
    fn count(&self, added: u64) -> io::Result<()> {
        let mut bytes = self.bytes.lock();
        *bytes = bytes.map(|bytes| bytes + added).filter(|bytes| *bytes <= self.bytes_max);
        if bytes.is_some() {
            return Ok(());
        }
        let mut files = self.folder.list()?;
        files.sort_by_key(|file| file.touched);
        let mut left: u64 = files.iter().map(|file| file.bytes.next_multiple_of(BLOCK_BYTES)).sum();
        for file in files {
            if left <= self.bytes_max / 4 * 3 {
                break;
            }
            self.folder.remove_untouched(&file.name, file.touched)?;
            left -= file.bytes.next_multiple_of(BLOCK_BYTES);
        }
        *bytes = Some(left);
        Ok(())
    }
}
