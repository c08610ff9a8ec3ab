//! Writes the files that commands generate. If root runs a command, the node's user gets them.

use std::ffi::{OsStr, OsString};
use std::fs::{self, File, OpenOptions, Permissions};
use std::io::{self, Write};
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, PermissionsExt, fchown};
use std::path::Path;

use rustix::fs::{AtFlags, CWD, Dir, FileType, Mode, OFlags, chownat, openat, statat};
use rustix::io::Errno;
use rustix::process::{Gid, Uid, geteuid};

/// Entries that show that a directory has a node's data.
pub const NODE_ENTRIES: [&str; 4] = ["log.redb", "state.redb", "keys", "cluster"];

/// The user and group that a node runs as.
#[derive(Debug, Clone, Copy)]
pub struct NodeUser {
    user: u32,
    group: u32,
}

impl NodeUser {
    /// Returns the owner of the node's data if root is running this command for another user.
    pub fn of(data_dir: &Path) -> Option<Self> {
        // A mounted volume may belong to root, and only its contents to the node.
        let candidates = [data_dir.metadata(), data_dir.join("log.redb").metadata()];
        let found = candidates.into_iter().flatten().find(|found| found.uid() != 0)?;
        geteuid().is_root().then(|| Self { user: found.uid(), group: found.gid() })
    }

    /// Whether this user owns the directory that contains `path`.
    pub fn owns_parent_of(self, path: &Path) -> bool {
        parent_of(path).metadata().is_ok_and(|parent| parent.uid() == self.user)
    }

    /// Whether `directory` exists, and its mode lets this user or its group create files in it.
    pub(crate) fn can_write(self, directory: &Path) -> bool {
        directory.metadata().is_ok_and(|found| {
            let shift = if found.uid() == self.user {
                6
            } else if found.gid() == self.group {
                3
            } else {
                0
            };
            found.is_dir() && (found.mode() >> shift) & 0o3 == 0o3
        })
    }

    /// Gives this user everything at or below `path` that belongs to root. Does not follow symbolic links.
    pub fn take_over(self, path: &Path) -> io::Result<()> {
        Ok(self.take_over_entry(CWD, path.as_os_str())?)
    }

    /// Works on descriptors, because the user could replace a directory with a link to any other meanwhile.
    fn take_over_entry(self, parent: BorrowedFd<'_>, name: &OsStr) -> Result<(), Errno> {
        let found = statat(parent, name, AtFlags::SYMLINK_NOFOLLOW)?;
        if found.st_uid == 0 {
            let user = Uid::from_raw(self.user);
            chownat(parent, name, Some(user), Some(Gid::from_raw(self.group)), AtFlags::SYMLINK_NOFOLLOW)?;
        }
        if FileType::from_raw_mode(found.st_mode) != FileType::Directory {
            return Ok(());
        }
        let directory = openat(parent, name, OFlags::DIRECTORY | OFlags::NOFOLLOW, Mode::empty())?;
        self.take_over_contents(directory.as_fd(), &[])
    }

    fn take_over_contents(self, directory: BorrowedFd<'_>, except: &[OsString]) -> Result<(), Errno> {
        for entry in Dir::read_from(directory)? {
            let entry = entry?;
            let name = OsStr::from_bytes(entry.file_name().to_bytes());
            if name != "." && name != ".." && !except.iter().any(|other| other == name) {
                match self.take_over_entry(directory, name) {
                    // A running node deletes files.
                    Ok(()) | Err(Errno::NOENT) => {}
                    Err(error) => return Err(error),
                }
            }
        }
        Ok(())
    }
}

/// Another user's data directory, in which root is about to run a command.
pub struct Handover {
    user: NodeUser,
    directory: File,
    /// Entries that root put there for itself, such as a configuration file.
    foreign: Vec<OsString>,
}

impl Handover {
    /// Notes the entries that stay root's. Returns `None` if no handover is needed, or the directory cannot be read.
    pub fn begin(data_dir: &Path) -> Option<Self> {
        let user = NodeUser::of(data_dir)?;
        let entries = fs::read_dir(data_dir).ok()?.flatten();
        let foreign = entries
            .filter(|entry| entry.metadata().is_ok_and(|found| found.uid() == 0))
            .map(|entry| entry.file_name())
            .filter(|name| !NODE_ENTRIES.iter().any(|own| name == own));
        Some(Self { user, directory: File::open(data_dir).ok()?, foreign: foreign.collect() })
    }

    /// Gives the node's user the files that the command has left, unless the directory has no node.
    pub fn finish(self) -> io::Result<()> {
        if NODE_ENTRIES.iter().any(|name| statat(&self.directory, *name, AtFlags::empty()).is_ok()) {
            self.user.take_over_contents(self.directory.as_fd(), &self.foreign)?;
        }
        Ok(())
    }
}

/// Durably writes a file that must not exist yet, for `owner` or else the current user. A failed write leaves no
/// file.
pub fn write_new(path: &Path, content: &[u8], mode: u32, owner: Option<NodeUser>) -> io::Result<()> {
    let mut file = OpenOptions::new().write(true).create_new(true).mode(mode).open(path)?;
    file.set_permissions(Permissions::from_mode(mode))
        .and_then(|()| owner.map_or(Ok(()), |owner| fchown(&file, Some(owner.user), Some(owner.group))))
        .and_then(|()| file.write_all(content))
        .and_then(|()| file.sync_all())
        .and_then(|()| File::open(parent_of(path))?.sync_all())
        .inspect_err(|_error| _ = fs::remove_file(path))
}

fn parent_of(path: &Path) -> &Path {
    path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}
