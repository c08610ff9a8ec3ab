//! A folder of integrity-checked files: a read returns the complete, correct content or nothing.
//!
//! ```text
//! plain       content | BLAKE3 of name and content (32)
//! encrypted   content under AES-256-GCM, bound to the name | tag (16) | random nonce (12)
//! ```

use std::fs::{self, DirBuilder, File};
use std::io::{self, Write};
use std::os::unix::fs::DirBuilderExt;
use std::path::PathBuf;
use std::time::SystemTime;

use parking_lot::Mutex;
use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::rand::{SecureRandom, SystemRandom};

/// Files stored by name. Names must come from the node, never from clients.
pub struct FileStore {
    path: PathBuf,
    key: Option<LessSafeKey>,
    /// Held during renames and removals, so that a file that was just rewritten is not removed as stale.
    naming: Mutex<()>,
}

/// A file in a folder, or a partial one left by a crash.
#[derive(Debug, Clone)]
pub struct StoredFile {
    /// File name, without the folder's path.
    pub name: String,
    /// Size on disk.
    pub bytes: u64,
    /// Time of the last write or touch.
    pub touched: SystemTime,
}

impl FileStore {
    /// Opens a folder, which is created on the first write. With a key, files are encrypted.
    #[must_use]
    pub fn new(path: PathBuf, key: Option<&[u8; 32]>) -> Self {
        // This fails only for a key of the wrong length.
        let key = key.map(|key| UnboundKey::new(&AES_256_GCM, key).expect("the key has 256 bits"));
        Self { path, key: key.map(LessSafeKey::new), naming: Mutex::default() }
    }

    /// Writes a file durably.
    pub fn write(&self, name: &str, content: &[u8]) -> io::Result<()> {
        self.write_atomically(name, content, File::sync_all)?;
        // Also sync the parent, because the folder itself may be new.
        let mut folders = self.path.ancestors().take(2).filter(|folder| !folder.as_os_str().is_empty());
        folders.try_for_each(|folder| File::open(folder)?.sync_all())
    }

    /// Reads a file, or returns `None` if it is missing. A corrupt file is removed and reported as missing.
    pub fn read(&self, name: &str) -> io::Result<Option<Vec<u8>>> {
        let path = self.path.join(name);
        let asked = SystemTime::now();
        let Some(stored) = none_if_not_found(fs::read(&path))? else { return Ok(None) };
        let content = self.decrypt_or_verify(name, stored);
        if content.is_none() {
            tracing::warn!(file = %path.display(), "removing a corrupt image file");
            self.remove_untouched(name, asked)?;
        }
        Ok(content)
    }

    /// Lists all files in arbitrary order.
    pub fn list(&self) -> io::Result<Vec<StoredFile>> {
        let mut all = Vec::new();
        for entry in none_if_not_found(fs::read_dir(&self.path))?.into_iter().flatten() {
            let entry = entry?;
            if let Some(about) = none_if_not_found(entry.metadata())?.filter(fs::Metadata::is_file)
                && let Ok(name) = entry.file_name().into_string()
            {
                all.push(StoredFile { name, bytes: about.len(), touched: about.modified()? });
            }
        }
        Ok(all)
    }

    /// Encrypts the files that were written without a key, and removes those that are corrupt. Files that are
    /// already encrypted stay as they are, so an interrupted call can be repeated.
    pub fn encrypt_plain_files(&self) -> io::Result<()> {
        self.reencrypt_files(&Self::new(self.path.clone(), None))
    }

    /// Like [`encrypt_plain_files`](Self::encrypt_plain_files), for the files that `old` wrote to the same folder.
    pub fn reencrypt_files(&self, old: &Self) -> io::Result<()> {
        for StoredFile { name, .. } in self.list()? {
            let is_encrypted = self.decrypt_or_verify(&name, fs::read(self.path.join(&name))?).is_some();
            if !is_encrypted && let Some(content) = old.read(&name)? {
                self.write(&name, &content)?;
            }
        }
        Ok(())
    }

    /// Sets a file's last-used time, if it exists.
    pub fn touch(&self, name: &str, at: SystemTime) -> io::Result<()> {
        none_if_not_found(File::open(self.path.join(name)))?.map_or(Ok(()), |file| file.set_modified(at))
    }

    /// Removes a file unless it was written or touched after `since`.
    pub fn remove_untouched(&self, name: &str, since: SystemTime) -> io::Result<()> {
        let path = self.path.join(name);
        let _naming = self.naming.lock();
        match none_if_not_found(fs::metadata(&path))? {
            Some(about) if about.modified()? <= since => fs::remove_file(path),
            Some(_) | None => Ok(()),
        }
    }

    /// Writes a temporary file, calls `finish` on it, and renames it to `name`.
    pub(crate) fn write_atomically(
        &self,
        name: &str,
        content: &[u8],
        finish: fn(&File) -> io::Result<()>,
    ) -> io::Result<()> {
        DirBuilder::new().recursive(true).mode(0o700).create(&self.path)?;
        let draft = self.path.join(format!("{:016x}.part", u64::from_le_bytes(random_bytes()?)));
        let placed = File::create_new(&draft).and_then(|mut file| {
            file.write_all(&self.encrypt_or_checksum(name, content)?)?;
            finish(&file)?;
            let _naming = self.naming.lock();
            fs::rename(&draft, self.path.join(name))
        });
        // Remove the temporary file, so that failed writes do not keep the disk full.
        placed.inspect_err(|_error| _ = fs::remove_file(&draft))
    }

    fn encrypt_or_checksum(&self, name: &str, content: &[u8]) -> io::Result<Vec<u8>> {
        let Some(key) = &self.key else { return Ok([content, checksum(name, content).as_bytes()].concat()) };
        let nonce = random_bytes::<NONCE_LEN>()?;
        let mut stored = content.to_vec();
        key.seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::from(name), &mut stored)
            .map_err(|_unspecified| io::Error::other("failed to encrypt the file"))?;
        stored.extend(nonce);
        Ok(stored)
    }

    fn decrypt_or_verify(&self, name: &str, mut stored: Vec<u8>) -> Option<Vec<u8>> {
        let length = match &self.key {
            Some(key) => {
                let (sealed, nonce) = stored.split_last_chunk_mut::<NONCE_LEN>()?;
                key.open_in_place(Nonce::assume_unique_for_key(*nonce), Aad::from(name), sealed).ok()?.len()
            }
            None => {
                let (content, written) = stored.split_last_chunk::<32>()?;
                (checksum(name, content) == *written).then_some(content.len())?
            }
        };
        stored.truncate(length);
        Some(stored)
    }
}

fn checksum(name: &str, content: &[u8]) -> blake3::Hash {
    blake3::Hasher::new().update(name.as_bytes()).update(b"/").update(content).finalize()
}

fn random_bytes<const BYTES: usize>() -> io::Result<[u8; BYTES]> {
    let mut bytes = [0; BYTES];
    SystemRandom::new()
        .fill(&mut bytes)
        .map_err(|_unspecified| io::Error::other("failed to get random bytes from the operating system"))?;
    Ok(bytes)
}

fn none_if_not_found<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        other => other.map(Some),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_are_encrypted_and_reencrypted_once() {
        let folder = tempfile::tempdir().unwrap();
        let open = |key| FileStore::new(folder.path().to_owned(), key);
        let plain = open(None);
        let encrypted = open(Some(&[7; 32]));
        plain.write("old", b"poster").unwrap();
        encrypted.write("new", b"photo").unwrap();
        encrypted.encrypt_plain_files().unwrap();
        assert!(!fs::read(folder.path().join("old")).unwrap().starts_with(b"poster"));
        assert_eq!(encrypted.read("old").unwrap().unwrap(), b"poster");
        assert_eq!(encrypted.read("new").unwrap().unwrap(), b"photo");

        let rotated = open(Some(&[8; 32]));
        for _attempt in 0..2 {
            rotated.reencrypt_files(&encrypted).unwrap();
            assert_eq!(rotated.read("old").unwrap().unwrap(), b"poster");
        }
    }
}
