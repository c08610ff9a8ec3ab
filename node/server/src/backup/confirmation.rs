//! The marker that keeps a restored node from changing anything outside itself.
//!
//! A restore may be a rehearsal beside the real cluster, with the same gateway, SMTP servers and archive. The marker is a
//! file in the data directory, which exists until the operator confirms that the node replaces that cluster.

use std::fs::{self, File};
use std::io;
use std::path::Path;

pub(super) const MARKER_FILE: &str = "restore-unconfirmed";

pub(super) fn write_marker(data_dir: &Path) -> io::Result<()> {
    File::create(data_dir.join(MARKER_FILE))?.sync_all()
}

/// Returns whether the data directory has the marker. If that cannot be determined, it counts as having one.
pub fn is_restore_unconfirmed(data_dir: &Path) -> bool {
    data_dir.join(MARKER_FILE).try_exists().unwrap_or(true)
}

/// Deletes the marker, if there is one. A running node does not notice that by itself.
///
/// # Errors
/// If the data directory is not writable.
pub fn confirm_restore(data_dir: &Path) -> io::Result<()> {
    match fs::remove_file(data_dir.join(MARKER_FILE)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result.and_then(|()| File::open(data_dir)?.sync_all()),
    }
}
