//! A backup directory. `state.sealed` holds the encrypted data; `backup.json` describes it and is written
//! last.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, BufReader, BufWriter, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use bytes::{Buf, BytesMut};
use data_encoding::{HEXLOWER, HEXLOWER_PERMISSIVE};
use marquee_formats::timestamps::format_timestamp;
use marquee_state::backup::encryption::{DecryptError, DecryptingReader, EncryptingWriter};
use marquee_state::backup::{
    BackupCoverage, BackupPreamble, BackupRecord, BackupSummary, GroupAudits, RecordSequence, SequenceError,
    decode_record,
};
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use crate::generated_files::write_new;

const STATE_FILE: &str = "state.sealed";
const MANIFEST_FILE: &str = "backup.json";

/// Error returned when a backup cannot be written or read.
#[derive(Debug, thiserror::Error)]
pub enum FolderError {
    /// A file operation failed.
    #[error("{}: {source}", path.display())]
    Io {
        /// The affected file or directory.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// The target directory is not empty.
    #[error("{} is not empty; use a new directory for each backup", .0.display())]
    Taken(PathBuf),
    /// The backup does not exist or was interrupted.
    #[error("{} is not a complete backup: backup.json is missing", .0.display())]
    Missing(PathBuf),
    /// A file is corrupt or cannot be decrypted.
    #[error("{}: {why}", path.display())]
    Damaged {
        /// The affected file.
        path: PathBuf,
        /// Description of the problem.
        why: String,
    },
    /// The backup was made by a newer version.
    #[error("{} was made by a later version ({version}); restore it with that version", path.display())]
    Later {
        /// The backup file.
        path: PathBuf,
        /// The version that made it.
        version: String,
    },
    /// The key file is malformed.
    #[error("{} is not a backup key: it must contain 64 hexadecimal digits", .0.display())]
    NoKey(PathBuf),
    /// The node reported an error during the backup.
    #[error("the node failed to copy its state: {0}")]
    Failed(String),
}

fn io_error_at(path: &Path) -> impl FnOnce(io::Error) -> FolderError {
    let path = path.to_owned();
    move |source| FolderError::Io { path, source }
}

/// A backup encryption key.
pub struct KeyFile {
    /// Path of the key file.
    pub path: PathBuf,
    secret: Zeroizing<[u8; 32]>,
}

impl KeyFile {
    pub(super) fn secret(&self) -> &[u8; 32] {
        &self.secret
    }

    /// Returns the key's path: `said` if given, otherwise `FOLDER.key` next to the backup directory.
    #[must_use]
    pub fn path_for(folder: &Path, said: Option<PathBuf>) -> PathBuf {
        said.unwrap_or_else(|| {
            let mut name = folder.file_name().unwrap_or_default().to_owned();
            name.push(".key");
            folder.with_file_name(name)
        })
    }

    /// Reads a key file.
    ///
    /// # Errors
    /// If it is unreadable or malformed.
    pub fn read(path: PathBuf) -> Result<Self, FolderError> {
        let text = Zeroizing::new(fs::read_to_string(&path).map_err(io_error_at(&path))?);
        Self::parse(path, &text)
    }

    pub(super) fn parse(path: PathBuf, text: &str) -> Result<Self, FolderError> {
        let bytes = HEXLOWER_PERMISSIVE.decode(text.trim().as_bytes()).map(Zeroizing::new);
        match bytes.ok().and_then(|bytes| bytes.as_slice().try_into().ok()) {
            Some(secret) => Ok(Self { path, secret: Zeroizing::new(secret) }),
            None => Err(FolderError::NoKey(path)),
        }
    }

    /// Reads a key file, or generates it if it does not exist. Also returns whether it was generated.
    ///
    /// # Errors
    /// If it is malformed, or cannot be read or written.
    pub fn read_or_generate(path: PathBuf) -> Result<(Self, bool), FolderError> {
        if path.exists() {
            return Ok((Self::read(path)?, false));
        }
        let secret = Zeroizing::new(marquee_state::keys::random_bytes::<32>());
        let mut text = Zeroizing::new(HEXLOWER.encode(&*secret));
        text.push('\n');
        let explain = |error: io::Error| {
            let is_missing = error.kind() == io::ErrorKind::NotFound;
            if is_missing {
                let directory = path.parent().unwrap_or(&path).display();
                io::Error::new(
                    error.kind(),
                    format!("the directory {directory} does not exist; create it first"),
                )
            } else {
                error
            }
        };
        write_new(&path, text.as_bytes(), 0o600, None).map_err(explain).map_err(io_error_at(&path))?;
        Ok((Self { path, secret }, true))
    }
}

/// The contents of `backup.json`, a summary for operators and scripts. The data itself is in the encrypted
/// file.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BackupManifest {
    /// Format version of the encrypted file.
    pub format: u16,
    /// Creation time.
    pub made_at: String,
    /// The software version that made the backup.
    pub version: String,
    /// The node's id.
    pub node: String,
    /// The cluster's name, or `None` for a standalone node.
    pub cluster: Option<String>,
    /// Summary of each group.
    pub groups: BTreeMap<String, GroupSummary>,
    /// Size of the encrypted file.
    pub bytes: u64,
    /// The groups whose copy no leader confirmed as current.
    #[serde(default)]
    pub stale: BTreeMap<String, StaleCopy>,
    /// The cluster's groups that the backup lacks.
    #[serde(default)]
    pub missing: Vec<String>,
    /// Descriptions of the venues and account shards that were not where the directory placed them.
    #[serde(default)]
    pub problems: Vec<String>,
    /// Number of images that no node could supply.
    #[serde(default)]
    pub images_missing: u64,
}

/// A group's copy that may lack changes made before the backup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StaleCopy {
    /// Time of the copy's last log entry.
    pub last_entry_at: String,
    /// Age of that entry when the backup was made.
    pub age_seconds: u64,
}

impl StaleCopy {
    pub(super) fn new(last_entry_ms: u64, made_ms: u64) -> Self {
        let age_seconds = made_ms.saturating_sub(last_entry_ms) / 1_000;
        Self { last_entry_at: format_timestamp(last_entry_ms), age_seconds }
    }
}

/// Summary of one group in a backup.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct GroupSummary {
    /// Index of the last log entry included.
    pub entry: u64,
    /// Number of rows in the group's tables.
    pub rows: u64,
    /// Number of orders.
    pub orders: u64,
    /// Number of valid tickets.
    pub tickets_valid: u64,
    /// Number of ledger violations that already existed at backup time.
    pub violations: u64,
}

/// Writes a backup.
pub struct BackupWriter {
    folder: PathBuf,
    file: PathBuf,
    sealer: EncryptingWriter<BufWriter<File>>,
    rest: BytesMut,
}

impl BackupWriter {
    /// Creates the backup directory and starts the encrypted file.
    ///
    /// # Errors
    /// If the directory is not empty or cannot be written.
    pub fn begin(folder: &Path, key: &KeyFile) -> Result<Self, FolderError> {
        if fs::read_dir(folder).is_ok_and(|mut entries| entries.next().is_some()) {
            return Err(FolderError::Taken(folder.to_owned()));
        }
        DirBuilder::new().recursive(true).mode(0o700).create(folder).map_err(io_error_at(folder))?;
        let file = folder.join(STATE_FILE);
        let out = OpenOptions::new()
            .write(true)
            .create_new(true)
            .mode(0o600)
            .open(&file)
            .map_err(io_error_at(&file))?;
        let sealer = EncryptingWriter::new(BufWriter::with_capacity(1 << 20, out), &key.secret)
            .map_err(io_error_at(&file))?;
        Ok(Self { folder: folder.to_owned(), file, sealer, rest: BytesMut::new() })
    }

    /// Encrypts and writes the next chunk of the node's stream of length-prefixed backup records. `bytes` may
    /// end in the middle of a record.
    ///
    /// # Errors
    /// If writing fails.
    pub fn write_chunk(&mut self, bytes: &[u8]) -> Result<(), FolderError> {
        self.rest.extend_from_slice(bytes);
        while self.rest.len() >= 4 {
            let length = self.rest.as_ref().get_u32_le() as usize;
            if self.rest.len() - 4 < length {
                return Ok(());
            }
            self.rest.advance(4);
            let piece = self.rest.split_to(length);
            self.sealer.write_frame(piece.to_vec()).map_err(io_error_at(&self.file))?;
        }
        Ok(())
    }

    /// Syncs the file, reads it back to verify it, and writes `backup.json`. The backup is valid only after
    /// this succeeds.
    ///
    /// # Errors
    /// If writing fails or the backup is incomplete.
    pub fn finish(self, key: &KeyFile) -> Result<(BackupManifest, GroupAudits), FolderError> {
        let Self { folder, file, sealer, .. } = self;
        let out = sealer.finish().and_then(|out| out.into_inner().map_err(|error| error.into_error()));
        let bytes = out.and_then(|out| {
            out.sync_all()?;
            Ok(out.metadata()?.len())
        });
        let bytes = bytes.map_err(io_error_at(&file))?;
        let contents = read_records(&folder, key, &mut |_piece| Ok::<(), FolderError>(()))?;
        let BackupSummary { beginning, entries, found, coverage } = contents;
        let BackupCoverage { stale, problems, images_missing } = coverage.unwrap_or_default();
        let stale =
            stale.iter().map(|(group, at_ms)| (group.to_string(), StaleCopy::new(*at_ms, beginning.made_ms)));
        let missing: BTreeSet<_> =
            beginning.groups.iter().filter(|group| !found.contains_key(*group)).collect();
        let stale = stale.collect();
        let missing = missing.iter().map(ToString::to_string).collect();
        let groups = found.iter().map(|(group, found)| {
            let described = GroupSummary {
                entry: entries.get(group).copied().unwrap_or_default(),
                rows: found.rows,
                orders: found.orders,
                tickets_valid: found.tickets,
                violations: found.violations,
            };
            (group.to_string(), described)
        });
        let description = BackupManifest {
            format: beginning.format,
            made_at: format_timestamp(beginning.made_ms),
            version: beginning.version,
            node: beginning.node.to_string(),
            cluster: beginning.cluster,
            groups: groups.collect(),
            bytes,
            stale,
            missing,
            problems,
            images_missing,
        };
        let path = folder.join(MANIFEST_FILE);
        let write = || {
            let mut out = File::create_new(&path)?;
            serde_json::to_writer_pretty(&mut out, &description)?;
            writeln!(out)?;
            out.sync_all()?;
            File::open(&folder)?.sync_all()
        };
        write().map_err(io_error_at(&path))?;
        Ok((description, found))
    }

    /// Deletes the partial backup.
    pub fn abort(self) {
        // Ignore errors: without `backup.json`, leftovers are not mistaken for a backup.
        let _ = fs::remove_file(&self.file);
        let _ = fs::remove_dir(&self.folder);
    }
}

/// Reads `backup.json`.
///
/// # Errors
/// If it is missing or malformed.
pub fn read_manifest(folder: &Path) -> Result<BackupManifest, FolderError> {
    let path = folder.join(MANIFEST_FILE);
    let text = match fs::read_to_string(&path) {
        Ok(text) => text,
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            return Err(FolderError::Missing(folder.to_owned()));
        }
        Err(error) => return Err(io_error_at(&path)(error)),
    };
    serde_json::from_str(&text).map_err(|error| FolderError::Damaged { path, why: error.to_string() })
}

/// Decrypts only the backup's header.
pub(super) fn read_preamble(folder: &Path, key: &KeyFile) -> Result<BackupPreamble, FolderError> {
    enum Stop {
        Found(Box<BackupPreamble>),
        Failed(FolderError),
    }
    impl From<FolderError> for Stop {
        fn from(error: FolderError) -> Self {
            Self::Failed(error)
        }
    }
    let read = read_records(folder, key, &mut |record| {
        if let BackupRecord::Beginning(preamble) = record {
            Err(Stop::Found(Box::new(preamble.clone())))
        } else {
            Ok(())
        }
    });
    match read {
        Ok(contents) => Ok(contents.beginning),
        Err(Stop::Found(preamble)) => Ok(*preamble),
        Err(Stop::Failed(error)) => Err(error),
    }
}

/// Decrypts the whole backup file and calls `show` for each record.
///
/// # Errors
/// If the file is corrupt or incomplete, or `show` fails.
pub fn read_records<E: From<FolderError>>(
    folder: &Path,
    key: &KeyFile,
    show: &mut dyn FnMut(&BackupRecord) -> Result<(), E>,
) -> Result<BackupSummary, E> {
    let path = folder.join(STATE_FILE);
    let damaged = |why: String| FolderError::Damaged { path: path.clone(), why };
    let sealed = |error: DecryptError| match error {
        DecryptError::Io(source) => FolderError::Io { path: path.clone(), source },
        other @ (DecryptError::Foreign
        | DecryptError::WrongKey
        | DecryptError::Damaged(_)
        | DecryptError::Short(_)) => damaged(format!("{other} (key: {})", key.path.display())),
    };
    let file = File::open(&path).map_err(io_error_at(&path))?;
    let mut opener =
        DecryptingReader::new(BufReader::with_capacity(1 << 20, file), &key.secret).map_err(sealed)?;
    let rejected = |error: SequenceError| match error {
        SequenceError::Failed(why) => FolderError::Failed(why),
        SequenceError::Later(version) => FolderError::Later { path: path.clone(), version },
        SequenceError::OutOfOrder => damaged("the records are out of order".to_owned()),
        SequenceError::Incomplete => {
            damaged("the end marker is missing: the node stopped during the backup".to_owned())
        }
    };
    let mut sequence = RecordSequence::default();
    while let Some(frame) = opener.next_frame().map_err(sealed)? {
        let record = decode_record(&frame).map_err(damaged)?;
        sequence.add(&record).map_err(rejected)?;
        show(&record)?;
    }
    Ok(sequence.finish().map_err(rejected)?)
}

#[cfg(test)]
mod tests {
    use bytes::{BufMut, Bytes};
    use marquee_state::backup::FORMAT_VERSION;

    use super::*;

    fn encode_frame(piece: &BackupRecord) -> Vec<u8> {
        let packed = zstd::bulk::compress(&rmp_serde::to_vec(piece).unwrap(), 1).unwrap();
        let mut framed = Vec::new();
        framed.put_u32_le(packed.len() as u32);
        framed.extend_from_slice(&packed);
        framed
    }

    fn header_with_format(format: u16) -> BackupRecord {
        BackupRecord::Beginning(BackupPreamble {
            format,
            version: "1".to_owned(),
            made_ms: 0,
            node: marquee_replication::NodeId(1),
            cluster: None,
            members: Vec::new(),
            groups: Vec::new(),
            keys: vec![("ticket-1.key".to_owned(), Bytes::from_static(&[3; 32]))],
        })
    }

    #[test]
    fn a_key_in_a_missing_directory_names_the_remedy() {
        let folder = tempfile::tempdir().unwrap();
        let error = KeyFile::read_or_generate(folder.path().join("missing/backup.key")).err().unwrap();
        assert!(error.to_string().contains("missing does not exist; create it first"), "{error}");
    }

    fn header_record() -> BackupRecord {
        header_with_format(FORMAT_VERSION)
    }

    #[test]
    fn backup_is_valid_only_when_complete() {
        let dir = tempfile::tempdir().unwrap();
        let folder = dir.path().join("monday");
        let path = KeyFile::path_for(&folder, None);
        assert_eq!(path, dir.path().join("monday.key"));
        let (key, made) = KeyFile::read_or_generate(path.clone()).unwrap();
        assert!(made && !KeyFile::read_or_generate(path).unwrap().1);

        for (pieces, whole) in
            [(vec![header_record()], false), (vec![header_record(), BackupRecord::End], true)]
        {
            let mut writer = BackupWriter::begin(&folder, &key).unwrap();
            for byte in pieces.iter().flat_map(encode_frame) {
                writer.write_chunk(&[byte]).unwrap();
            }
            let finished = writer.finish(&key);
            assert_eq!(finished.is_ok(), whole, "{finished:?}");
            assert_eq!(read_manifest(&folder).is_ok(), whole);
            if whole {
                assert!(matches!(BackupWriter::begin(&folder, &key), Err(FolderError::Taken(_))));
            } else {
                fs::remove_dir_all(&folder).unwrap();
            }
        }
    }

    #[test]
    fn misordered_newer_and_failed_backups_are_rejected() {
        for (pieces, words) in [
            (vec![BackupRecord::End], "out of order"),
            (vec![header_record(), header_record(), BackupRecord::End], "out of order"),
            (vec![header_record(), BackupRecord::Rows(Bytes::new()), BackupRecord::End], "out of order"),
            (vec![header_with_format(FORMAT_VERSION + 1), BackupRecord::End], "later version"),
            (vec![header_record(), BackupRecord::Failed("the disk is gone".to_owned())], "the disk is gone"),
        ] {
            let dir = tempfile::tempdir().unwrap();
            let folder = dir.path().join("backup");
            let (key, _made) = KeyFile::read_or_generate(dir.path().join("key")).unwrap();
            let mut writer = BackupWriter::begin(&folder, &key).unwrap();
            pieces.iter().for_each(|piece| writer.write_chunk(&encode_frame(piece)).unwrap());
            let refused = writer.finish(&key).unwrap_err().to_string();
            assert!(refused.contains(words), "{refused}");
        }
    }
}
