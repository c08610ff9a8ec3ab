//! A node's durable copy of the settings, and the edits in its configuration file.

use std::collections::BTreeMap;
use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use bytes::Bytes;
use marquee_config::{FailoverMode, InvalidSetting, Settings, SettingsSource, SharedSettings};
use marquee_state::directory;
use marquee_state::keys::SecretKey;
use marquee_state::secret_files::SecretFiles;
use serde::{Deserialize, Serialize};

use super::SettingsError;
use super::record::{RECORD_NAME, Revision, Stamp, digest, effective_digest, record_part};
use crate::membership::identity::{ClusterMembership, MembershipFileError};
use crate::rpc::{decode_message, encode_message};

const COPY_FILE: &str = "cluster/settings.bin";
/// Holds the legal pages and the Apple Pay file.
const FILES_DIRECTORY: &str = "cluster/files";

/// Access to the copy of the replicated settings in a data directory. The storage key encrypts it.
#[derive(Debug)]
pub struct SettingsFile {
    data_dir: PathBuf,
    files: SecretFiles,
}

impl SettingsFile {
    /// Creates the accessor without reading anything.
    #[must_use]
    pub fn new(data_dir: &Path, files: &SecretFiles) -> Self {
        Self { data_dir: data_dir.to_owned(), files: files.clone() }
    }

    /// Returns whether the node with this data directory uses replicated settings.
    #[must_use]
    pub fn exists(data_dir: &Path) -> bool {
        data_dir.join(COPY_FILE).exists()
    }

    /// Makes the node replace the cluster's settings with those of its configuration file at its next start.
    ///
    /// # Errors
    /// If the copy cannot be written.
    pub fn start_from_configuration(&self) -> Result<(), MembershipFileError> {
        self.start_with(SharedSettings::for_new_cluster())
    }

    /// Like [`Self::start_from_configuration`], for a cluster without sellers. They will need connected accounts unless
    /// the file turns that off, even if it replaces the file of `marquee init`, as in a container.
    ///
    /// # Errors
    /// If the copy cannot be written.
    pub fn start_new_cluster(&self) -> Result<(), MembershipFileError> {
        let mut values = SharedSettings::for_new_cluster();
        values
            .assign("cluster.organizations.require_connected_account", "true")
            .map_err(|error| self.error(&error))?;
        self.start_with(values)
    }

    fn start_with(&self, values: SharedSettings) -> Result<(), MembershipFileError> {
        let revision = Revision { values, ..Revision::default() };
        self.write(&LocalCopy { revision, baseline: Some(BTreeMap::new()), accepts_edits: true })
    }

    /// Creates the copy from a restored directory, so that the settings outlast a replacement of `request_secret`.
    ///
    /// # Errors
    /// If the directory cannot be read or the copy cannot be written.
    pub fn restore(
        &self,
        directory: &directory::Snapshot<'_>,
        request_secret: &SecretKey,
    ) -> Result<(), MembershipFileError> {
        let record = directory.named_record(RECORD_NAME).map_err(|error| self.error(&error))?;
        let decode = |part: Bytes| Revision::decode(Stamp::of(&record), &part, Some(request_secret));
        // The running node reports a record that it cannot decrypt.
        let Some(revision) = record_part(&record, true).and_then(decode) else { return Ok(()) };
        self.write(&LocalCopy { revision, baseline: None, accepts_edits: true })
    }

    /// Returns the settings to start with: `configured`, with the replicated `[cluster.…]` settings if there are any.
    /// On a cluster's only node, they include the edits in `source`.
    ///
    /// # Errors
    /// If the copy is unreadable, or the result is invalid.
    pub fn apply_to(
        &self,
        configured: Settings,
        source: Option<&SettingsSource>,
    ) -> Result<Settings, SettingsError> {
        let Some(copy) = self.read()?.filter(LocalCopy::is_published) else { return Ok(configured) };
        let values = match source.filter(|_source| copy.accepts_edits) {
            Some(source) => {
                let file = FileSettings::read(source.shared());
                copy.apply_edits(&file, &file.values)
            }
            None => copy.revision.values,
        };
        Ok(resolve_for_node(&values, &configured, &self.data_dir)?)
    }

    /// Stores the settings that a joining node has received.
    pub(crate) fn create(&self, revision: Revision) -> Result<(), MembershipFileError> {
        self.write(&LocalCopy { revision, baseline: None, accepts_edits: false })
    }

    pub(super) fn read(&self) -> Result<Option<LocalCopy>, MembershipFileError> {
        let stored = match self.files.read(&self.data_dir.join(COPY_FILE)) {
            Ok(stored) => stored,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(self.error(&error)),
        };
        let intact = stored.split_last_chunk::<32>().filter(|(body, sum)| blake3::hash(body) == **sum);
        let copy = intact.and_then(|(body, _sum)| decode_message::<LocalCopy>(&Bytes::copy_from_slice(body)));
        copy.map(Some).ok_or_else(|| self.error(&"it is corrupt; delete it, and the node fetches it again"))
    }

    pub(super) fn write(&self, copy: &LocalCopy) -> Result<(), MembershipFileError> {
        let path = self.data_dir.join(FILES_DIRECTORY);
        write_public_files(&path, &copy.revision.values)
            .map_err(|source| MembershipFileError::Io { path, source })?;
        let body = encode_message(copy);
        let stored = [&body[..], &blake3::hash(&body).as_bytes()[..]].concat();
        self.files.write(&self.data_dir.join(COPY_FILE), &stored).map_err(|error| self.error(&error))
    }

    /// Returns an error that names the copy's path.
    #[must_use]
    pub fn error(&self, reason: &dyn std::fmt::Display) -> MembershipFileError {
        MembershipFileError::Io {
            path: self.data_dir.join(COPY_FILE),
            source: io::Error::other(reason.to_string()),
        }
    }
}

/// The content of a [`SettingsFile`].
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct LocalCopy {
    pub(super) revision: Revision,
    /// The configuration file without its unapplied edits. `None` before the first start.
    pub(super) baseline: Option<BTreeMap<String, FileDigest>>,
    /// Whether edits are applied at the next start, because this is the cluster's only node.
    pub(super) accepts_edits: bool,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct FileDigest {
    /// The digest of the value as it is written, with paths.
    written: Option<String>,
    /// The digest with the content of its secrets and files, or `None` if one is unreadable.
    content: Option<String>,
}

/// The cluster settings of a configuration file.
pub(super) struct FileSettings {
    pub(super) values: SharedSettings,
    pub(super) digests: BTreeMap<String, FileDigest>,
}

impl FileSettings {
    pub(super) fn read(mut values: SharedSettings) -> Self {
        let written = values.clone();
        // The operator may delete a secret's file once the cluster has its content.
        let _unreadable = values.embed_files();
        let digests = written.keys().map(|key| {
            let content = digest(&values, key).filter(|_digest| values.is_embedded(key));
            (key.to_owned(), FileDigest { written: digest(&written, key), content })
        });
        let digests = digests.collect();
        Self { values, digests }
    }
}

impl LocalCopy {
    pub(super) const fn is_published(&self) -> bool {
        self.revision.stamp.version > 0
    }

    /// Returns the keys that were added, changed or removed in the file and now differ from the cluster's.
    pub(super) fn edited_keys(&self, file: &FileSettings) -> Vec<String> {
        let Revision { values, history, .. } = &self.revision;
        let mut edited = Vec::new();
        for (key, FileDigest { written, content }) in &file.digests {
            let is_unchanged = match (&self.baseline, content) {
                (Some(baseline), Some(_)) => baseline.get(key).is_some_and(|known| known.content == *content),
                (Some(baseline), None) => baseline.get(key).is_some_and(|known| known.written == *written),
                (None, Some(content)) => history.contains(&(key.clone(), content.clone())),
                (None, None) => history.iter().any(|(known, _digest)| known == key),
            };
            if !is_unchanged && effective_digest(&file.values, key) != effective_digest(values, key) {
                edited.push(key.clone());
            }
        }
        // A file without any cluster setting leaves them all to the cluster.
        for (key, known) in self.baseline.iter().flatten().filter(|_entry| !file.digests.is_empty()) {
            let is_removed = !file.digests.contains_key(key);
            if is_removed && known.content.is_some() && known.content == effective_digest(values, key) {
                edited.push(key.clone());
            }
        }
        edited
    }

    /// Returns the cluster's values without the keys that were removed from the file, and with the edited ones
    /// that `usable` has.
    pub(super) fn apply_edits(&self, file: &FileSettings, usable: &SharedSettings) -> SharedSettings {
        let (changed, removed): (Vec<String>, Vec<String>) =
            self.edited_keys(file).into_iter().partition(|key| file.digests.contains_key(key));
        self.revision
            .values
            .merged(&usable.select(|key| changed.iter().any(|edited| edited == key)), &removed)
    }

    /// Records the file as seen, except for the edits that the cluster lacks. Returns their keys.
    pub(super) fn advance_baseline(&mut self, file: &FileSettings) -> Vec<String> {
        let edited = self.edited_keys(file);
        let mut baseline = file.digests.clone();
        baseline.retain(|key, _digest| !edited.contains(key));
        let is_unreadable =
            |key: &String| file.digests.get(key).is_some_and(|digest| digest.content.is_none());
        let previous = self.baseline.take().into_iter().flatten();
        baseline.extend(previous.filter(|(key, _digest)| edited.contains(key) || is_unreadable(key)));
        self.baseline = Some(baseline);
        edited
    }
}

/// Replaces each changed file atomically, because requests read them at any time, and deletes obsolete pages.
fn write_public_files(directory: &Path, values: &SharedSettings) -> io::Result<()> {
    let pages = directory.join("cluster.seller.pages");
    DirBuilder::new().recursive(true).mode(0o700).create(&pages)?;
    let files: BTreeMap<PathBuf, &str> =
        values.files().into_iter().map(|(name, text)| (directory.join(name), text)).collect();
    for (path, text) in &files {
        if !fs::read(path).is_ok_and(|stored| stored == text.as_bytes()) {
            SecretFiles::default().write(path, text.as_bytes())?;
        }
    }
    for entry in fs::read_dir(pages)? {
        let path = entry?.path();
        if !files.contains_key(&path) {
            fs::remove_file(path)?;
        }
    }
    Ok(())
}

/// Returns `node` with these cluster settings. A confined box office counts as one even if its file lacks `node.group`.
pub(super) fn resolve_for_node(
    values: &SharedSettings,
    node: &Settings,
    data_dir: &Path,
) -> Result<Settings, InvalidSetting> {
    let mut effective = node.clone();
    if ClusterMembership::is_confined_directory(data_dir).unwrap_or(false) {
        effective.node.group = FailoverMode::Solo;
    }
    let resolved = values.resolve(&effective, &data_dir.join(FILES_DIRECTORY))?;
    Ok(Settings { node: node.node.clone(), ..resolved })
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOLD: &str = "cluster.selling.hold";

    fn file(lines: &str) -> FileSettings {
        FileSettings::read(SharedSettings::parse_file(&format!("[cluster.selling]\n{lines}"), "x").unwrap())
    }

    #[test]
    fn edited_file_differs_from_an_outdated_one() {
        let original = file("hold = '7m'\nticket_limit = 4");
        let mut revision =
            Revision { values: file("hold = '8m'\nticket_limit = 4").values, ..Revision::default() };
        revision.add_to_history(&original.values);
        let mut copy = LocalCopy { revision, baseline: None, accepts_edits: false };
        assert_eq!(copy.edited_keys(&file("hold = '9m'")), [HOLD]);
        assert!(copy.advance_baseline(&original).is_empty());

        for unedited in
            ["hold = '420s'\nticket_limit = 4", "hold = '8m'\nticket_limit = 4", "ticket_limit = 4", ""]
        {
            assert!(copy.edited_keys(&file(unedited)).is_empty(), "{unedited}");
        }
        let edited = file("hold = '10m'");
        for _restart in 0..2 {
            assert_eq!(copy.advance_baseline(&edited), [HOLD, "cluster.selling.ticket_limit"]);
        }
        copy.revision.values = copy.apply_edits(&edited, &edited.values);
        assert_eq!(copy.revision.values, edited.values);
        assert!(copy.advance_baseline(&edited).is_empty());
    }
}
