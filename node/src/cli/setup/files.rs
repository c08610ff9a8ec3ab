//! Creates a new node's files with safe permissions, and removes them again if the setup fails.

use std::fs::{self, DirBuilder, File, Permissions};
use std::io;
use std::os::unix::fs::{DirBuilderExt, MetadataExt, PermissionsExt, lchown};
use std::path::{Component, Path, PathBuf};

use data_encoding::HEXLOWER;
use marquee_cluster::membership::join_key::KEY_DIRECTORY;
use marquee_config::Encryption;
use marquee_replication::StorageKey;
use marquee_server::generated_files::{NODE_ENTRIES, NodeUser, write_new};
use marquee_state::keys::random_bytes;
use serde::Serialize;
use zeroize::Zeroizing;

use crate::cli::CliError;

/// The absolute paths of a node's files.
#[derive(Serialize)]
pub(super) struct NodePaths {
    pub(super) config: PathBuf,
    pub(super) data_dir: PathBuf,
    pub(super) key_file: PathBuf,
    /// The directory for the secrets and legal pages that `join` receives.
    #[serde(skip)]
    pub(super) cluster_files: PathBuf,
}

impl NodePaths {
    /// Fails if the configuration file or a node's data exists.
    pub(super) fn require_unused(&self) -> Result<(), CliError> {
        let data = NODE_ENTRIES.map(|name| self.data_dir.join(name));
        match std::iter::once(&self.config).chain(&data).find(|path| path.symlink_metadata().is_ok()) {
            Some(path) => Err(CliError::usage(format!(
                "{} already exists, so nothing was changed; a new node needs a new --config and an unused --data-dir",
                path.display()
            ))),
            None => Ok(()),
        }
    }
}

/// The files of a setup in progress. Dropping it before [`commit`](Self::commit) removes them.
pub(super) struct NewFiles<'p> {
    paths: &'p NodePaths,
    /// Created files, and created directories with their contents.
    created: Vec<PathBuf>,
    /// Created parent directories, outermost first.
    parents: Vec<PathBuf>,
    /// The locked data directory. The lock keeps a second setup from removing this one's files.
    data_dir: Option<File>,
    /// The entries of the data directory that are not this setup's. `None` until they are known.
    foreign: Option<Vec<PathBuf>>,
    is_committed: bool,
}

impl<'p> NewFiles<'p> {
    /// Creates the directories, and the storage key unless it exists.
    pub(super) fn prepare(paths: &'p NodePaths) -> Result<Self, CliError> {
        let mut files = Self {
            paths,
            created: Vec::new(),
            parents: Vec::new(),
            data_dir: None,
            foreign: None,
            is_committed: false,
        };
        files.create_directory(&paths.data_dir, 0o700)?;
        let directory = File::open(&paths.data_dir).map_err(failed(&paths.data_dir))?;
        if matches!(directory.try_lock(), Err(fs::TryLockError::WouldBlock)) {
            return Err(CliError::new(format!("another command is setting up {}", paths.data_dir.display())));
        }
        files.data_dir = Some(directory);
        paths.require_unused()?;
        for directory in [&paths.config, &paths.key_file].into_iter().filter_map(|file| file.parent()) {
            files.create_directory(directory, 0o755)?;
        }
        files.foreign = Some(list(&paths.data_dir).map_err(failed(&paths.data_dir))?);
        if paths.key_file.exists() {
            // Reject an unusable key before a join token is spent.
            let key = Encryption::KeyFile(paths.key_file.clone()).read_key()?;
            key.map(|key| StorageKey::new(*key.bytes())).transpose()?;
        } else {
            generate_storage_key(&paths.key_file, &paths.data_dir).map_err(failed(&paths.key_file))?;
            files.created.push(paths.key_file.clone());
        }
        Ok(files)
    }

    pub(super) fn create_cluster_files_dir(&mut self) -> Result<(), CliError> {
        let directory = &self.paths.cluster_files;
        DirBuilder::new().mode(0o700).create(directory).map_err(failed(directory))?;
        self.created.push(directory.clone());
        Ok(())
    }

    pub(super) fn write_cluster_files(&self, files: &[(String, Vec<u8>)]) -> Result<(), CliError> {
        for (name, content) in files {
            if !Path::new(name).components().all(|part| matches!(part, Component::Normal(_))) {
                return Err(CliError::new(format!("the member sent a file with the invalid name {name:?}")));
            }
            let file = self.paths.cluster_files.join(name);
            let directory = file.parent().unwrap_or(&self.paths.cluster_files);
            DirBuilder::new().recursive(true).mode(0o700).create(directory).map_err(failed(directory))?;
            write_new(&file, content, 0o600, None).map_err(failed(&file))?;
        }
        Ok(())
    }

    /// Keeps the join key after a failure, so that the cluster recognizes this node when it retries.
    pub(super) fn keep_join_key(&mut self) {
        // The join key is encrypted with the storage key.
        self.created.retain(|path| *path != self.paths.key_file);
        if let Some(foreign) = &mut self.foreign {
            foreign.push(self.paths.data_dir.join(KEY_DIRECTORY));
        }
    }

    /// Writes the configuration file and keeps all files. As root, first gives them to the data directory's owner.
    pub(super) fn commit(&mut self, configuration: &str) -> Result<(), CliError> {
        let NodePaths { config, data_dir, .. } = self.paths;
        let group = data_dir.metadata().map_err(failed(data_dir))?.gid();
        if let Some(user) = NodeUser::of(data_dir) {
            // The join key may be from an earlier attempt. A confined box office keeps using it.
            let join_key = data_dir.join(KEY_DIRECTORY);
            for path in self.own_entries().into_iter().chain(join_key.exists().then_some(join_key)) {
                user.take_over(&path).map_err(failed(&path))?;
            }
        }
        write_new(config, configuration.as_bytes(), 0o640, None).map_err(failed(config))?;
        self.created.push(config.clone());
        if rustix::process::geteuid().is_root() {
            // The node's user can read its configuration, but not change it.
            lchown(config, None, Some(group)).map_err(failed(config))?;
        }
        self.is_committed = true;
        Ok(())
    }

    /// Creates a directory with `mode`, unless it exists, and its missing parents.
    fn create_directory(&mut self, directory: &Path, mode: u32) -> Result<(), CliError> {
        if directory.is_dir() {
            return Ok(());
        }
        if let Some(parent) = directory.parent() {
            self.create_directory(parent, 0o755)?;
        }
        DirBuilder::new().mode(mode).create(directory).map_err(failed(directory))?;
        self.parents.push(directory.to_owned());
        // The node's user must be able to enter it, whatever the umask is.
        fs::set_permissions(directory, Permissions::from_mode(mode)).map_err(failed(directory))
    }

    fn own_entries(&self) -> Vec<PathBuf> {
        let mut entries = self.created.clone();
        if let Some(foreign) = &self.foreign {
            let present = list(&self.paths.data_dir).unwrap_or_default();
            entries.extend(present.into_iter().filter(|path| !foreign.contains(path)));
        }
        entries
    }
}

impl Drop for NewFiles<'_> {
    fn drop(&mut self) {
        if self.is_committed {
            return;
        }
        // Ignore errors: the failure that stopped the setup is the one to report.
        for path in self.own_entries() {
            let _ = fs::remove_file(&path).or_else(|_directory| fs::remove_dir_all(&path));
        }
        for directory in self.parents.iter().rev() {
            let _ = fs::remove_dir(directory);
        }
        drop(self.data_dir.take());
    }
}

/// Writes a new random storage key that only the user of the node in `data_dir` can read.
pub(in crate::cli) fn generate_storage_key(file: &Path, data_dir: &Path) -> io::Result<()> {
    let key = Zeroizing::new(random_bytes::<{ StorageKey::LENGTH }>());
    let mut text = Zeroizing::new(HEXLOWER.encode(&*key));
    text.push('\n');
    write_new(file, text.as_bytes(), 0o600, NodeUser::of(data_dir))
}

fn list(directory: &Path) -> io::Result<Vec<PathBuf>> {
    fs::read_dir(directory)?.map(|entry| entry.map(|entry| entry.path())).collect()
}

fn failed(path: &Path) -> impl FnOnce(io::Error) -> CliError {
    move |error| CliError::new(format!("cannot create {}: {error}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn join_key_survives_further_failed_attempts() {
        let folder = tempfile::tempdir().unwrap();
        let paths = NodePaths {
            config: folder.path().join("node.toml"),
            data_dir: folder.path().join("data"),
            key_file: folder.path().join("storage.key"),
            cluster_files: folder.path().join("node.files"),
        };
        let join_key = paths.data_dir.join(KEY_DIRECTORY);
        let mut first = NewFiles::prepare(&paths).unwrap();
        fs::create_dir(&join_key).unwrap();
        first.keep_join_key();
        drop(first);
        drop(NewFiles::prepare(&paths).unwrap());
        assert!(join_key.exists() && paths.key_file.exists());
    }
}
