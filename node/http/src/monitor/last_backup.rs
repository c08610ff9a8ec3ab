//! The time of the last backup, stored as the modification time of an empty file in the data directory.
//!
//! `marquee backup` is a separate process, and only it knows whether the backup was written and verified.

use std::path::Path;
use std::time::SystemTime;
use std::{fs, io};

const MARKER_FILE: &str = "last-backup";

/// Records that a complete backup has just been made.
///
/// # Errors
/// If the data directory is not writable.
pub fn record_backup(data_dir: &Path) -> io::Result<()> {
    let path = data_dir.join(MARKER_FILE);
    // A backup job that ran as another user may own the old file. If removing it fails, so does creating it.
    _ = fs::remove_file(&path);
    fs::File::create_new(path).map(drop)
}

/// Deletes the record of the last backup, so that the node reports none.
///
/// # Errors
/// If the data directory is not writable.
pub fn forget_backups(data_dir: &Path) -> io::Result<()> {
    match fs::remove_file(data_dir.join(MARKER_FILE)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

/// Returns when [`record_backup`] was last called for this data directory.
#[must_use]
pub fn last_backup_time(data_dir: &Path) -> Option<SystemTime> {
    fs::metadata(data_dir.join(MARKER_FILE)).ok()?.modified().ok()
}
