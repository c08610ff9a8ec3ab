//! Reads and writes the secret files of a data directory, and encrypts them if the node has a storage key.
//!
//! ```text
//! magic (16) | random nonce (12) | content under AES-256-GCM, bound to the file name | tag (16) | BLAKE3 (32)
//! ```
//!
//! The checksum covers all preceding bytes. It repairs a single flipped bit, and distinguishes corruption from
//! a wrong key. A file without the magic is a plain file, and is returned as it is.

use std::fmt;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{FileExt, MetadataExt, OpenOptionsExt, fchown};
use std::path::{Path, PathBuf};

use marquee_config::{Encryption, Storage};
use marquee_replication::{StorageKey, StoreOptions, check_storage_key};
use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use zeroize::Zeroizing;

use crate::keys::{KeyError, random_bytes};

const MAGIC: &[u8; 16] = b"MARQUEE-SECRET1\n";
const KEY_DERIVATION_CONTEXT: &str = "marquee 2026 secret files";
/// Larger files are not repaired, because the search takes quadratic time.
const REPAIR_BYTES_MAX: usize = 16 << 10;
/// The directories that hold secrets, each with the extensions of its secret files.
const SECRET_DIRECTORIES: [(&str, &[&str]); 5] = [
    ("keys", &["key"]),
    ("joining", &["key"]),
    ("cluster", &["pem", "bin"]),
    ("acme", &["pem", "json"]),
    ("local", &["record"]),
];
const DRAFT_EXTENSION: &str = "draft";

/// Access to a node's secret files. The default has no storage key: it reads and writes only plain files.
#[derive(Clone, Default)]
pub struct SecretFiles(FileKey);

#[derive(Clone, Default)]
enum FileKey {
    #[default]
    None,
    Derived(Zeroizing<[u8; 32]>),
    /// The configured storage key cannot be used, for this reason.
    Unusable(String),
}

impl SecretFiles {
    /// Uses a storage key that is known to belong to the data directory.
    #[must_use]
    pub fn new(key: Option<&StorageKey>) -> Self {
        Self(key.map_or(FileKey::None, |key| FileKey::Derived(key.derive(KEY_DERIVATION_CONTEXT))))
    }

    /// Uses a key that is derived from another secret, for the purpose that `context` names.
    #[must_use]
    pub fn derived(context: &str, secret: &[u8; 32]) -> Self {
        Self(FileKey::Derived(Zeroizing::new(blake3::derive_key(context, secret))))
    }

    /// Encrypts a value that is stored elsewhere than in a file. Returns `None` without a key.
    #[must_use]
    pub fn encrypt_value(&self, value: &[u8]) -> Option<Vec<u8>> {
        encrypt(&self.cipher().ok()??, Path::new(""), value).ok()
    }

    /// Reverses [`encrypt_value`](Self::encrypt_value). Returns `None` if the key differs or the value was altered.
    #[must_use]
    pub fn decrypt_value(&self, encrypted: &[u8]) -> Option<Vec<u8>> {
        let mut stored = Zeroizing::new(encrypted.to_vec());
        Some(decrypt(&self.cipher().ok()??, Path::new(""), &mut stored)?.to_vec())
    }

    /// Uses the configured storage key. If it is unavailable or does not match the databases, plain files can
    /// still be read, and every other operation fails with the reason.
    #[must_use]
    pub fn from_settings(storage: &Storage) -> Self {
        match read_matching_key(storage) {
            Ok(key) => Self::new(key.as_ref()),
            Err(error) => Self(FileKey::Unusable(match error.source() {
                Some(cause) if !error.to_string().ends_with(&cause.to_string()) => {
                    format!("{error}: {cause}")
                }
                Some(_) | None => error.to_string(),
            })),
        }
    }

    /// Returns `false` if the configured storage key is unavailable or does not match the databases.
    #[must_use]
    pub const fn is_usable(&self) -> bool {
        !matches!(self.0, FileKey::Unusable(_))
    }

    /// Writes plain files if the storage key is unusable. The node encrypts them when it starts.
    #[must_use]
    pub fn or_plain(self) -> Self {
        if self.is_usable() { self } else { Self::default() }
    }

    /// Reads a plain or encrypted file. Repairs a single flipped bit in an encrypted one.
    ///
    /// # Errors
    /// If the file is unreadable, corrupt or encrypted with another key. The error's kind is
    /// [`NotFound`](io::ErrorKind::NotFound) only if the file does not exist.
    pub fn read(&self, path: &Path) -> io::Result<Zeroizing<Vec<u8>>> {
        let mut stored = Zeroizing::new(fs::read(path)?);
        if !is_encrypted(&stored) {
            return Ok(stored);
        }
        let cipher = self.cipher()?.ok_or_else(|| {
            io::Error::new(
                io::ErrorKind::InvalidData,
                "the file is encrypted; set storage.encryption to its storage key",
            )
        })?;
        if !has_valid_checksum(&stored) {
            repair(path, &mut stored)?;
        }
        let content = decrypt(&cipher, path, &mut stored).ok_or_else(|| {
            io::Error::new(
                io::ErrorKind::InvalidData,
                "the storage key does not match this file, or the file was renamed; provide the key that it \
                 was written with. If `marquee keys rotate storage` was interrupted, run it again",
            )
        })?;
        Ok(Zeroizing::new(content.to_vec()))
    }

    /// Replaces a file atomically and durably. Only its owner can access it.
    ///
    /// # Errors
    /// If the file cannot be written, or the configured storage key is unusable.
    pub fn write(&self, path: &Path, content: &[u8]) -> io::Result<()> {
        match self.cipher()? {
            Some(cipher) => write_atomically(path, &encrypt(&cipher, path, content)?),
            None => write_atomically(path, content),
        }
    }

    /// Stores the repaired content of a file. A plain file is written in place, which needs no access to its
    /// directory.
    pub(crate) fn write_repaired(&self, path: &Path, content: &[u8]) -> io::Result<()> {
        if is_encrypted(&Zeroizing::new(fs::read(path)?)) {
            self.write(path, content)
        } else {
            overwrite(path, content)
        }
    }

    /// Checks that [`convert_all`](Self::convert_all) can read every secret file.
    ///
    /// # Errors
    /// For the first file that is readable neither with this key nor with the key of `previous`.
    pub fn check_all(&self, data_dir: &Path, previous: &Self) -> Result<(), KeyError> {
        for path in list_secret_files(data_dir)?.into_iter().filter(|path| !is_draft(path)) {
            let read = self.read(&path).or_else(|_other_key| previous.read(&path));
            read.map_err(|source| KeyError::Io { path, source })?;
        }
        Ok(())
    }

    /// Encrypts the secret files that are plain or encrypted with the key of `previous`. The caller must have
    /// locked the store. An interrupted call can be repeated.
    ///
    /// A plain file stays plain, with a warning, if it is a symbolic link or cannot be replaced: such keys are
    /// managed outside the node, as on a read-only mount.
    ///
    /// # Errors
    /// If a file cannot be read, or an encrypted one cannot be replaced.
    pub fn convert_all(&self, data_dir: &Path, previous: &Self) -> Result<(), KeyError> {
        if matches!(self.0, FileKey::None) {
            return Ok(());
        }
        for path in list_secret_files(data_dir)? {
            self.convert(&path, previous).map_err(|source| KeyError::Io { path, source })?;
        }
        Ok(())
    }

    fn convert(&self, path: &Path, previous: &Self) -> io::Result<()> {
        if is_draft(path) {
            // An interrupted write left it, possibly unencrypted. It may be gone already, or read-only.
            let _ = fs::remove_file(path);
            return Ok(());
        }
        let stored = Zeroizing::new(fs::read(path)?);
        if is_encrypted(&stored) {
            return match self.read(path) {
                Ok(_converted) => Ok(()),
                Err(_other_key) => self.write(path, &previous.read(path)?),
            };
        }
        if path.is_symlink() {
            tracing::warn!(file = %path.display(), "a key file is a symbolic link and stays unencrypted");
        } else if let Err(error) = self.write(path, &stored) {
            tracing::warn!(file = %path.display(), %error, "failed to encrypt a key file; will retry on the next start");
        }
        Ok(())
    }

    fn cipher(&self) -> io::Result<Option<LessSafeKey>> {
        match &self.0 {
            FileKey::None => Ok(None),
            FileKey::Derived(key) => {
                let key = UnboundKey::new(&AES_256_GCM, key.as_slice());
                key.map(|key| Some(LessSafeKey::new(key)))
                    .map_err(|_length| io::ErrorKind::InvalidInput.into())
            }
            FileKey::Unusable(reason) => Err(io::Error::other(reason.clone())),
        }
    }
}

impl fmt::Debug for SecretFiles {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SecretFiles(..)")
    }
}

fn read_matching_key(storage: &Storage) -> Result<Option<StorageKey>, Box<dyn std::error::Error>> {
    if let Encryption::KeyFile(file) = &storage.encryption
        && file.metadata().is_ok_and(|found| !found.is_file())
    {
        // Reading a pipe would block, or take the key from the node.
        return Err(format!("the storage key {} is not a regular file", file.display()).into());
    }
    let key = storage.encryption.read_key()?.map(|key| StorageKey::new(*key.bytes())).transpose()?;
    let options = StoreOptions { key, ..StoreOptions::new(&storage.data_dir) };
    check_storage_key(&options)?;
    Ok(options.key)
}

/// Tolerates one wrong byte in the magic, so that a flipped bit there can be repaired.
fn is_encrypted(stored: &[u8]) -> bool {
    MAGIC.iter().zip(stored).filter(|(wanted, found)| wanted == found).count() >= MAGIC.len() - 1
}

fn has_valid_checksum(stored: &[u8]) -> bool {
    stored.split_last_chunk::<32>().is_some_and(|(body, checksum)| blake3::hash(body) == *checksum)
}

fn repair(path: &Path, stored: &mut [u8]) -> io::Result<()> {
    let bits = if stored.len() <= REPAIR_BYTES_MAX { stored.len() * 8 } else { 0 };
    for bit in 0..bits {
        stored[bit / 8] ^= 1 << (bit % 8);
        if has_valid_checksum(stored) {
            // If this fails, the next read repeats the repair.
            let _ = overwrite(path, stored);
            tracing::warn!(file = %path.display(), "repaired a flipped bit in a key file");
            return Ok(());
        }
        stored[bit / 8] ^= 1 << (bit % 8);
    }
    Err(io::Error::new(io::ErrorKind::InvalidData, "the encrypted file is corrupt and cannot be repaired"))
}

fn encrypt(cipher: &LessSafeKey, path: &Path, content: &[u8]) -> io::Result<Vec<u8>> {
    let nonce = random_bytes::<NONCE_LEN>();
    let mut body = Zeroizing::new(content.to_vec());
    let tag = cipher
        .seal_in_place_separate_tag(Nonce::assume_unique_for_key(nonce), associated_data(path), &mut body)
        .map_err(|_unspecified| io::Error::other("failed to encrypt the file"))?;
    let parts: [&[u8]; 4] = [MAGIC, &nonce, &body, tag.as_ref()];
    let mut stored = parts.concat();
    let checksum = blake3::hash(&stored);
    stored.extend_from_slice(checksum.as_bytes());
    Ok(stored)
}

fn decrypt<'s>(cipher: &LessSafeKey, path: &Path, stored: &'s mut [u8]) -> Option<&'s mut [u8]> {
    let (body, _checksum) = stored.get_mut(MAGIC.len()..)?.split_last_chunk_mut::<32>()?;
    let (nonce, encrypted) = body.split_first_chunk_mut::<NONCE_LEN>()?;
    cipher.open_in_place(Nonce::assume_unique_for_key(*nonce), associated_data(path), encrypted).ok()
}

/// Uses only the file name, so that the data directory can be moved.
fn associated_data(path: &Path) -> Aad<&[u8]> {
    Aad::from(path.file_name().unwrap_or_default().as_encoded_bytes())
}

/// Writes a temporary file and renames it, so that a power failure cannot leave a partial file.
fn write_atomically(path: &Path, content: &[u8]) -> io::Result<()> {
    let draft = path.with_extension(DRAFT_EXTENSION);
    let mut file = OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(&draft)?;
    if let Ok(replaced) = fs::metadata(path) {
        // A command that root runs must not take the file from the node's user. For other users, this fails.
        let _ = fchown(&file, Some(replaced.uid()), Some(replaced.gid()));
    }
    file.write_all(content)?;
    file.sync_all()?;
    fs::rename(&draft, path)?;
    path.parent().map_or(Ok(()), |directory| File::open(directory)?.sync_all())
}

fn overwrite(path: &Path, content: &[u8]) -> io::Result<()> {
    OpenOptions::new().write(true).open(path)?.write_all_at(content, 0)
}

fn is_draft(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == DRAFT_EXTENSION)
}

/// Lists the secret files of a data directory, and the temporary files of interrupted writes.
fn list_secret_files(data_dir: &Path) -> Result<Vec<PathBuf>, KeyError> {
    let mut files = Vec::new();
    for (name, extensions) in SECRET_DIRECTORIES {
        let path = data_dir.join(name);
        if path.is_dir() {
            collect_files(&path, extensions, &mut files).map_err(|source| KeyError::Io { path, source })?;
        }
    }
    Ok(files)
}

fn collect_files(directory: &Path, extensions: &[&str], files: &mut Vec<PathBuf>) -> io::Result<()> {
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let path = entry.path();
        let extension = path.extension().and_then(|extension| extension.to_str()).unwrap_or_default();
        if entry.file_type()?.is_dir() {
            collect_files(&path, extensions, files)?;
        } else if is_draft(&path) || extensions.contains(&extension) {
            files.push(path);
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::keys::KeyFolder;

    fn files_with_key(first: u8) -> SecretFiles {
        let key = StorageKey::new(std::array::from_fn(|index| first + index as u8)).unwrap();
        SecretFiles::new(Some(&key))
    }

    #[test]
    fn any_flipped_bit_is_repaired_and_more_damage_is_an_error() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("node.pem");
        let files = files_with_key(1);
        files.write(&path, b"secret").unwrap();
        let whole = fs::read(&path).unwrap();
        assert!(!whole.windows(6).any(|window| window == b"secret"));
        for byte in 0..whole.len() {
            let mut corrupt = whole.clone();
            corrupt[byte] ^= 1 << (byte % 8);
            fs::write(&path, corrupt).unwrap();
            assert_eq!(*files.read(&path).unwrap(), b"secret", "byte {byte}");
            assert_eq!(fs::read(&path).unwrap(), whole, "the file is repaired on disk too");
        }
        for length in [MAGIC.len(), whole.len() - 1] {
            fs::write(&path, &whole[..length]).unwrap();
            assert!(files.read(&path).unwrap_err().to_string().contains("corrupt"));
        }
    }

    #[test]
    fn wrong_or_missing_storage_key_never_replaces_a_key() {
        let dir = tempfile::tempdir().unwrap();
        let open = |files: &SecretFiles| KeyFolder::open(dir.path()).unwrap().with_files(files);
        let secret = open(&files_with_key(1)).secret("requests").unwrap();
        let unavailable = SecretFiles::from_settings(&Storage {
            data_dir: dir.path().to_owned(),
            encryption: Encryption::KeyFile(dir.path().join("absent")),
            ..Storage::default()
        });
        for (files, message) in [
            (&files_with_key(2), "does not match"),
            (&SecretFiles::default(), "set storage.encryption"),
            (&unavailable, "cannot read the storage key"),
        ] {
            let error = open(files).secret("requests").unwrap_err().to_string();
            assert!(error.contains(message), "{error}");
        }
        assert_eq!(open(&files_with_key(1)).secret("requests").unwrap(), secret);

        assert!(open(&unavailable).secret("plain").is_err(), "no key is generated");
        assert!(open(&unavailable.clone().or_plain()).secret("requests").is_err());
        let plain = open(&unavailable.clone().or_plain()).secret("plain").unwrap();
        assert_eq!(open(&unavailable).secret("plain").unwrap(), plain);
    }

    #[test]
    fn plain_files_and_files_of_the_previous_key_are_converted() {
        let dir = tempfile::tempdir().unwrap();
        let plain = SecretFiles::default();
        let old = files_with_key(1);
        let new = files_with_key(2);
        let write = |name: &str, files: &SecretFiles| {
            let path = dir.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            files.write(&path, b"secret").unwrap();
            path
        };
        let secrets = [
            write("keys/ticket-1.key", &old),
            write("joining/newcomer.key", &plain),
            write("cluster/authority.pem", &new),
            write("acme/server/account.json", &old),
        ];
        let public = write("cluster/cluster.json", &plain);
        let draft = write("cluster/node.draft", &plain);

        assert!(new.check_all(dir.path(), &plain).is_err());
        new.check_all(dir.path(), &old).unwrap();
        new.convert_all(dir.path(), &old).unwrap();
        for path in secrets {
            assert_eq!(*new.read(&path).unwrap(), b"secret");
            assert!(old.read(&path).is_err(), "{}", path.display());
        }
        assert_eq!(fs::read(public).unwrap(), b"secret");
        assert!(!draft.exists());
    }

    #[test]
    fn bit_that_flipped_before_the_conversion_is_repaired_in_the_encrypted_file() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("keys/requests.key");
        let files = files_with_key(1);
        let folder = KeyFolder::open(dir.path()).unwrap();
        let secret = folder.secret("requests").unwrap();
        let whole = fs::read(&path).unwrap();
        overwrite(&path, &[whole[0] ^ 1]).unwrap();
        files.convert_all(dir.path(), &files).unwrap();
        assert_eq!(folder.with_files(&files).secret("requests").unwrap(), secret);
        assert!(is_encrypted(&fs::read(&path).unwrap()));
        assert_eq!(*files.read(&path).unwrap(), whole);
    }
}
