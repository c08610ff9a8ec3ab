//! Objects as files in a directory. Every function blocks.

use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, Read, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::Path;

/// Starts the name of a file that is still being written. Listings skip such names.
const PARTIAL_PREFIX: char = '.';

/// Writes a file atomically and durably, and creates its parent directories.
pub(super) fn write(path: &Path, content: &[u8]) -> io::Result<()> {
    let parent = path.parent().ok_or(io::ErrorKind::InvalidInput)?;
    let created = parent.ancestors().take_while(|directory| !directory.exists()).count();
    DirBuilder::new().recursive(true).mode(0o700).create(parent)?;
    let number = u64::from_le_bytes(marquee_state::keys::random_bytes());
    let partial = parent.join(format!("{PARTIAL_PREFIX}{number}"));
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&partial)?;
    let written = file.write_all(content).and_then(|()| file.sync_all());
    if let Err(error) = written.and_then(|()| fs::rename(&partial, path)) {
        // The original error is the one to report.
        let _ = fs::remove_file(&partial);
        return Err(error);
    }
    parent.ancestors().take(created + 1).try_for_each(|directory| File::open(directory)?.sync_all())
}

/// Reads up to `bytes_max` bytes of a file. Returns `None` if it does not exist.
pub(super) fn read(path: &Path, bytes_max: usize) -> io::Result<Option<Vec<u8>>> {
    let Some(file) = ignore_not_found(File::open(path))? else { return Ok(None) };
    let mut content = Vec::new();
    file.take(bytes_max as u64).read_to_end(&mut content)?;
    Ok(Some(content))
}

/// Returns the names of the files and of the subdirectories in `directory`, in arbitrary order.
pub(super) fn children(directory: &Path) -> io::Result<(Vec<String>, Vec<String>)> {
    let mut files = Vec::new();
    let mut directories = Vec::new();
    for entry in ignore_not_found(fs::read_dir(directory))?.into_iter().flatten() {
        let entry = entry?;
        let names = if entry.file_type()?.is_dir() { &mut directories } else { &mut files };
        names.extend(entry.file_name().into_string().ok().filter(|name| !name.starts_with(PARTIAL_PREFIX)));
    }
    Ok((files, directories))
}

/// Returns the relative paths of all files below `directory`, in arbitrary order.
pub(super) fn descendants(directory: &Path) -> io::Result<Vec<String>> {
    let (mut files, directories) = children(directory)?;
    for child in directories {
        files.extend(descendants(&directory.join(&child))?.iter().map(|name| format!("{child}/{name}")));
    }
    Ok(files)
}

/// Deletes a file if it exists, and the directories below `root` that become empty.
pub(super) fn delete(root: &Path, name: &str) -> io::Result<()> {
    let path = root.join(name);
    ignore_not_found(fs::remove_file(&path))?;
    // Stops at the first directory that is not empty.
    let _ = path.ancestors().skip(1).take_while(|parent| *parent != root).try_for_each(fs::remove_dir);
    Ok(())
}

fn ignore_not_found<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}
