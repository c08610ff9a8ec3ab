//! Recovery from an interrupted file creation.
//!
//! When the database creates a file, it writes the magic number last. A power failure or kill before that
//! leaves a file that is neither empty nor a database, and that the database refuses to open. Such a file
//! holds no acknowledged data. It is recognized by its missing magic number and all-zero body, and is
//! recreated.

use std::fmt;
use std::io;
use std::sync::OnceLock;

use redb::StorageBackend;

use super::backend_encrypted::is_encrypted;
use super::file_mismatch::FileMismatch;
use super::locks::delegate_locks;

/// The page size. The database header fits in one page.
const PAGE_BYTES: usize = 4096;
/// The length of the magic number, in bytes.
const MAGIC_LENGTH: usize = 9;
/// A new file is a few megabytes long. A file longer than this must hold data.
const NEW_FILE_BYTES_MAX: u64 = 64 << 20;

/// A storage backend that truncates a partially created file before the database reads it.
pub(crate) struct CreationRecoveryBackend<B> {
    inner: B,
    /// Set on the first call to `len`, when the database holds the file lock.
    looked: OnceLock<()>,
}

impl<B> fmt::Debug for CreationRecoveryBackend<B> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("CreatedBackend")
    }
}

impl<B: StorageBackend> CreationRecoveryBackend<B> {
    pub(crate) fn new(inner: B) -> Self {
        Self { inner, looked: OnceLock::new() }
    }

    fn truncate_if_incomplete(&self) -> io::Result<()> {
        let length = self.inner.len()?;
        if length == 0 {
            return Ok(());
        }
        // 16 bytes cover the magic number of both plain and encrypted files. A shorter file cannot be a
        // database.
        let mut beginning = [0; 16];
        if length >= beginning.len() as u64 {
            self.inner.read(0, &mut beginning)?;
        }
        if is_encrypted(&beginning) {
            return Err(FileMismatch::KeyNeeded.into());
        }
        let unmarked = beginning[..MAGIC_LENGTH] == [0; MAGIC_LENGTH];
        if unmarked && length <= NEW_FILE_BYTES_MAX && self.is_zero_after_header(length)? {
            tracing::warn!(
                "the creation of a database file was interrupted; it holds no data and will be recreated"
            );
            self.inner.set_len(0)?;
        }
        Ok(())
    }

    fn is_zero_after_header(&self, length: u64) -> io::Result<bool> {
        let mut page = [0; PAGE_BYTES];
        let mut offset = PAGE_BYTES as u64;
        while offset < length {
            let left = usize::try_from(length - offset).unwrap_or(PAGE_BYTES).min(PAGE_BYTES);
            self.inner.read(offset, &mut page[..left])?;
            if page[..left].iter().any(|byte| *byte != 0) {
                return Ok(false);
            }
            offset += left as u64;
        }
        Ok(true)
    }
}

impl<B: StorageBackend> StorageBackend for CreationRecoveryBackend<B> {
    fn len(&self) -> io::Result<u64> {
        if self.looked.get().is_none() {
            self.truncate_if_incomplete()?;
            let _ = self.looked.set(());
        }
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
