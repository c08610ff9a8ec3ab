//! The secret keys in a data directory. They are generated on first start and readable only by the node's
//! user.
//!
//! Each secret is 32 random bytes, stored as hexadecimal text in its own file under `keys/`. Signing keys
//! that can be rotated while their signatures are still in use are numbered: `access-1.key`. The key with the
//! highest number signs, and all of them verify. Remove a file once nothing it signed is needed.
//!
//! A corrupted digit would yield a different key, which would sign tickets that no door accepts. Each key
//! therefore has a checksum file (`access-1.sum`), which is used to repair a single flipped bit. A
//! well-formed key that differs by more is assumed to have been replaced on purpose, and gets a new checksum.
//!
//! With a storage key, [`SecretFiles`] encrypts the key files.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use bytes::Bytes;
use data_encoding::HEXLOWER;
use ed25519_dalek::SigningKey;
use zeroize::Zeroizing;

use crate::secret_files::SecretFiles;

const SECRET_BYTES: usize = 32;

/// A secret key, zeroed on drop.
pub type SecretKey = Zeroizing<[u8; SECRET_BYTES]>;

/// An error loading or storing a key.
#[derive(Debug, thiserror::Error)]
pub enum KeyError {
    /// A file system operation failed.
    #[error("cannot use the key file {}: {source}", path.display())]
    Io {
        /// The affected file or directory.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// The file exists but does not contain a valid key.
    #[error("{} is not a valid key: it must contain 64 hexadecimal digits; restore it from a backup", path.display())]
    Malformed {
        /// The key file.
        path: PathBuf,
    },
    /// The node has run before, but the key that signed its tickets is missing.
    #[error(
        "{} has no ticket key, but this node has run before: restore the directory from a backup. If the keys are lost, \
         create a new key with `umask 077; openssl rand -hex 32 > {}`; door scanners will then reject all tickets sold so far",
        path.display(),
        path.join("ticket-2.key").display()
    )]
    Lost {
        /// The key directory.
        path: PathBuf,
    },
    /// The operating system's random number generator failed.
    #[error("the operating system's random number generator failed: {0}")]
    Randomness(getrandom::Error),
}

/// The directory that holds a node's secret keys.
#[derive(Debug, Clone)]
pub struct KeyFolder {
    path: PathBuf,
    files: SecretFiles,
}

impl KeyFolder {
    /// Opens `keys/` in a data directory, creating it if needed.
    ///
    /// # Errors
    /// Fails if the directory cannot be created.
    pub fn open(data_dir: &Path) -> Result<Self, KeyError> {
        Self::open_named(data_dir, "keys")
    }

    /// Opens the named subdirectory of a data directory, creating it if needed. Used for secrets that are not
    /// shared with other nodes.
    ///
    /// # Errors
    /// Fails if the directory cannot be created.
    pub fn open_named(data_dir: &Path, name: &str) -> Result<Self, KeyError> {
        let path = data_dir.join(name);
        fs::DirBuilder::new()
            .recursive(true)
            .mode(0o700)
            .create(&path)
            .map_err(|source| KeyError::Io { path: path.clone(), source })?;
        Ok(Self { path, files: SecretFiles::default() })
    }

    /// Reads and writes the keys through `files`. Without this, encrypted keys cannot be read and new keys are
    /// not encrypted.
    #[must_use]
    pub fn with_files(self, files: &SecretFiles) -> Self {
        Self { files: files.clone(), ..self }
    }

    /// Checks that at least one numbered key with this name exists.
    ///
    /// # Errors
    /// [`KeyError::Lost`] if there is none.
    pub fn require_key(&self, name: &str) -> Result<(), KeyError> {
        if self.key_numbers(name)?.is_empty() {
            Err(KeyError::Lost { path: self.path.clone() })
        } else {
            Ok(())
        }
    }

    /// Returns the secret with this name, generating it if it is missing.
    ///
    /// # Errors
    /// Fails if the file cannot be read, created or parsed.
    pub fn secret(&self, name: &str) -> Result<SecretKey, KeyError> {
        self.read_or_generate(&format!("{name}.key"))
    }

    /// Returns the numbered secrets with this name in ascending order. Generates number 1 if there is none.
    ///
    /// # Errors
    /// Fails if a file cannot be read, created or parsed.
    pub fn numbered_secrets(&self, name: &str) -> Result<Vec<(u32, SecretKey)>, KeyError> {
        let mut numbers = self.key_numbers(name)?;
        if numbers.is_empty() {
            numbers.push(1);
        }
        numbers
            .into_iter()
            .map(|number| Ok((number, self.read_or_generate(&format!("{name}-{number}.key"))?)))
            .collect()
    }

    /// Returns the public keys of the numbered signing keys with this name.
    ///
    /// # Errors
    /// Same as [`numbered_secrets`](Self::numbered_secrets).
    pub fn public_keys(&self, name: &str) -> Result<PublicKeys, KeyError> {
        let public = |secret: &SecretKey| SigningKey::from_bytes(secret).verifying_key().to_bytes();
        Ok(self.numbered_secrets(name)?.iter().map(|(number, secret)| (*number, public(secret))).collect())
    }

    fn key_numbers(&self, name: &str) -> Result<Vec<u32>, KeyError> {
        let io_error = |source| KeyError::Io { path: self.path.clone(), source };
        let mut numbers = Vec::new();
        for entry in fs::read_dir(&self.path).map_err(io_error)? {
            let file_name = entry.map_err(io_error)?.file_name();
            let number: Option<u32> = file_name.to_str().and_then(|text| {
                text.strip_prefix(name)?.strip_prefix('-')?.strip_suffix(".key")?.parse().ok()
            });
            numbers.extend(number);
        }
        numbers.sort_unstable();
        Ok(numbers)
    }

    /// Returns the file name and contents of every secret, to send to a node that joins the cluster.
    ///
    /// # Errors
    /// Fails if they cannot be read.
    pub fn export_secrets(&self) -> Result<Vec<(String, Bytes)>, KeyError> {
        let io_error = |source| KeyError::Io { path: self.path.clone(), source };
        let mut shared = Vec::new();
        for entry in fs::read_dir(&self.path).map_err(io_error)? {
            let file_name = entry.map_err(io_error)?.file_name();
            let Some(name) = file_name.to_str().filter(|name| name.ends_with(".key")) else { continue };
            let secret = self.read_or_generate(name)?;
            shared.push((name.to_owned(), Bytes::copy_from_slice(&*secret)));
        }
        Ok(shared)
    }

    /// Stores the cluster's secrets. Overwrites keys with the same name, which is safe because a joining node
    /// has not signed anything yet.
    ///
    /// # Errors
    /// Fails if a name or secret is invalid, or a file cannot be written.
    pub fn import_secrets(&self, shared: &[(String, Bytes)]) -> Result<(), KeyError> {
        for (name, bytes) in shared {
            let is_name = name.strip_suffix(".key").is_some_and(|stem| {
                !stem.is_empty() && stem.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
            });
            let path = self.path.join(name);
            let mut secret = SecretKey::default();
            if !is_name || bytes.len() != SECRET_BYTES {
                return Err(KeyError::Malformed { path });
            }
            secret.copy_from_slice(bytes);
            self.write_key_file(&path, &secret).map_err(|source| KeyError::Io { path, source })?;
        }
        Ok(())
    }

    /// Removes the directory and its contents.
    ///
    /// # Errors
    /// Fails if it cannot be removed.
    pub fn remove(self) -> Result<(), KeyError> {
        fs::remove_dir_all(&self.path).map_err(|source| KeyError::Io { path: self.path, source })
    }

    fn read_or_generate(&self, file_name: &str) -> Result<SecretKey, KeyError> {
        let path = self.path.join(file_name);
        match self.files.read(&path) {
            Ok(mut text) => {
                verify_and_repair(&self.files, &path, &mut text).ok_or(KeyError::Malformed { path })
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                let mut secret = SecretKey::default();
                getrandom::fill(&mut *secret).map_err(KeyError::Randomness)?;
                self.write_key_file(&path, &secret).map_err(|source| KeyError::Io { path, source })?;
                Ok(secret)
            }
            Err(source) => Err(KeyError::Io { path, source }),
        }
    }

    fn write_key_file(&self, path: &Path, secret: &SecretKey) -> io::Result<()> {
        let mut text = Zeroizing::new([b'\n'; 2 * SECRET_BYTES + 1]);
        HEXLOWER.encode_mut(&**secret, &mut text[..2 * SECRET_BYTES]);
        self.files.write(path, text.as_slice())?;
        write_checksum(path, secret);
        Ok(())
    }
}

/// Parses a key file and verifies it against its checksum, repairing a single flipped bit.
fn verify_and_repair(files: &SecretFiles, path: &Path, text: &mut [u8]) -> Option<SecretKey> {
    let known = fs::read(path.with_extension("sum")).unwrap_or_default();
    let known_in = |text: &[u8]| parse_hex_key(text).filter(|secret| key_checksum(secret)[..] == known);
    if let Some(secret) = known_in(text) {
        return Some(secret);
    }
    // Try every bit of the digits and the line ending.
    for bit in 0..text.len().min(2 * SECRET_BYTES + 2) * 8 {
        text[bit / 8] ^= 1 << (bit % 8);
        if let Some(secret) = known_in(text) {
            // If this fails, the next read repeats the repair.
            let _ = files.write_repaired(path, text);
            tracing::warn!(file = %path.display(), "repaired a flipped bit in a key file");
            return Some(secret);
        }
        text[bit / 8] ^= 1 << (bit % 8);
    }
    let secret = parse_hex_key(text)?;
    if !known.is_empty() {
        tracing::warn!(file = %path.display(), "a key does not match its checksum and is used as is; unless you replaced it, compare it with a backup");
    }
    write_checksum(path, &secret);
    Some(secret)
}

fn write_checksum(key: &Path, secret: &SecretKey) {
    // Ignore errors: the keys may be mounted read-only, and they work without a checksum.
    let _ = fs::write(key.with_extension("sum"), key_checksum(secret));
}

fn key_checksum(secret: &SecretKey) -> [u8; 32] {
    blake3::derive_key("marquee 2026 checksum of a key file", &**secret)
}

fn parse_hex_key(text: &[u8]) -> Option<SecretKey> {
    let bytes = Zeroizing::new(HEXLOWER.decode(str::from_utf8(text).ok()?.trim().as_bytes()).ok()?);
    let mut secret = SecretKey::default();
    (bytes.len() == SECRET_BYTES).then(|| secret.copy_from_slice(&bytes))?;
    Some(secret)
}

/// Derives the private key that a confined box office uses to sign tickets. Full nodes can derive it too. It
/// reveals nothing about the cluster's key.
#[must_use]
pub fn office_ticket_key(of_cluster: &[u8; SECRET_BYTES], salt: &[u8; 32]) -> SecretKey {
    let root = Zeroizing::new(blake3::derive_key("marquee 2026 ticket keys of box offices", of_cluster));
    SecretKey::new(blake3::keyed_hash(&root, salt).into())
}

/// Derives the key for form tokens. Confined box offices share it with all nodes, because one node may render
/// a form that is submitted to another.
#[must_use]
pub fn form_key(of_requests: &SecretKey) -> SecretKey {
    SecretKey::new(blake3::derive_key("marquee 2026 form tokens", &**of_requests))
}

/// Ed25519 public keys by key number.
pub type PublicKeys = BTreeMap<u32, [u8; 32]>;

/// Returns random bytes from the operating system.
///
/// # Panics
/// Panics if the operating system's generator fails, because a node must never fall back to predictable
/// secrets.
#[must_use]
pub fn random_bytes<const BYTES: usize>() -> [u8; BYTES] {
    let mut bytes = [0; BYTES];
    // On supported systems, getrandom(2) cannot fail once the kernel's generator is initialized.
    getrandom::fill(&mut bytes).expect("the operating system's random number generator works");
    bytes
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn key_is_generated_once_with_private_permissions() {
        let dir = tempfile::tempdir().unwrap();
        let made = KeyFolder::open(dir.path()).unwrap().secret("requests").unwrap();
        let read = KeyFolder::open(dir.path()).unwrap().secret("requests").unwrap();
        assert_eq!(made, read);
        let mode = fs::metadata(dir.path().join("keys/requests.key")).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
    }

    #[test]
    fn numbered_keys_are_sorted_numerically() {
        let dir = tempfile::tempdir().unwrap();
        let folder = KeyFolder::open(dir.path()).unwrap();
        let first = folder.numbered_secrets("access").unwrap();
        fs::write(dir.path().join("keys/access-10.key"), "00".repeat(32)).unwrap();
        fs::write(dir.path().join("keys/access-9.key"), "11".repeat(32)).unwrap();
        let all = folder.numbered_secrets("access").unwrap();
        assert_eq!(all.iter().map(|key| key.0).collect::<Vec<_>>(), [1, 9, 10]);
        assert_eq!(all[0], first[0]);
    }

    #[test]
    fn missing_key_is_an_error_until_replaced() {
        let dir = tempfile::tempdir().unwrap();
        let folder = KeyFolder::open(dir.path()).unwrap();
        folder.secret("requests").unwrap();
        let lost = folder.require_key("ticket").unwrap_err().to_string();
        assert!(lost.contains("keys/ticket-2.key"), "{lost}");
        fs::write(dir.path().join("keys/ticket-2.key"), "11".repeat(32) + "\n").unwrap();
        folder.require_key("ticket").unwrap();
        assert_eq!(folder.numbered_secrets("ticket").unwrap()[0].0, 2);
    }

    #[test]
    fn flipped_bit_is_repaired_and_replaced_key_is_accepted() {
        let dir = tempfile::tempdir().unwrap();
        let folder = KeyFolder::open(dir.path()).unwrap();
        let made = folder.secret("requests").unwrap();
        for file in ["keys/requests.key", "keys/requests.sum"].map(|name| dir.path().join(name)) {
            let whole = fs::read(&file).unwrap();
            for bit in 0..whole.len() * 8 {
                let mut rotten = whole.clone();
                rotten[bit / 8] ^= 1 << (bit % 8);
                fs::write(&file, rotten).unwrap();
                assert_eq!(folder.secret("requests").unwrap(), made, "bit {bit} of {}", file.display());
            }
            assert_eq!(fs::read(&file).unwrap(), whole, "the file is repaired on disk too");
        }
        fs::write(dir.path().join("keys/requests.key"), "11".repeat(32)).unwrap();
        assert_eq!(*folder.secret("requests").unwrap(), [0x11; SECRET_BYTES]);
    }

    #[test]
    fn malformed_key_is_not_overwritten() {
        let dir = tempfile::tempdir().unwrap();
        let folder = KeyFolder::open(dir.path()).unwrap();
        fs::write(dir.path().join("keys/requests.key"), "short").unwrap();
        assert!(matches!(folder.secret("requests"), Err(KeyError::Malformed { .. })));
    }
}
