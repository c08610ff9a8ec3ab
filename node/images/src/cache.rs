//! A size-limited disk cache with least-recently-used eviction.

use std::io;
use std::time::SystemTime;

use parking_lot::Mutex;

use crate::FileStore;

/// Disk usage of a file is rounded up to a multiple of this.
const BLOCK_BYTES: u64 = 4_096;

/// A folder with a size limit. I/O errors are logged and treated as cache misses.
pub struct DiskCache {
    folder: FileStore,
    bytes_max: u64,
    /// Upper bound of the disk usage. `None` until the folder has been listed.
    bytes: Mutex<Option<u64>>,
}

impl DiskCache {
    /// Opens a cache, keeping the folder's existing files.
    #[must_use]
    pub const fn new(folder: FileStore, bytes_max: u64) -> Self {
        Self { folder, bytes_max, bytes: Mutex::new(None) }
    }

    /// Reads a file and marks it as recently used.
    pub fn read(&self, name: &str) -> Option<Vec<u8>> {
        let read = self.folder.touch(name, SystemTime::now()).and_then(|()| self.folder.read(name));
        read.inspect_err(
            |error| tracing::warn!(%error, "failed to read from the image cache; treating it as a miss"),
        )
        .ok()?
    }

    /// Writes a file without syncing it. A file torn by a crash fails its checksum.
    pub fn write(&self, name: &str, content: &[u8]) {
        let placed = self.folder.write_atomically(name, content, |file| file.set_modified(SystemTime::now()));
        if let Err(error) = placed.and_then(|()| self.track_and_evict(content.len() as u64 + BLOCK_BYTES)) {
            tracing::warn!(%error, "failed to write to the image cache; continuing without caching");
        }
    }

    /// Adds `added` bytes to the tracked disk usage. If the usage exceeds the limit, evicts files down to
    /// three quarters of the limit, so that the folder rarely has to be listed.
    fn track_and_evict(&self, added: u64) -> io::Result<()> {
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
