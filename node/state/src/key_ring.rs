//! The signing keys of one kind, from the key directory and from the cluster directory.
//!
//! The numbered files in `keys/` hold the secrets that this node may sign with. The cluster directory adds the
//! public keys that rotations created, and overrules the files once a key expires or is retired. A file without a
//! record, such as the first key or one that an operator added, is valid on this node.
//!
//! A rotation's secret is first *staged*, in a file that is named after its public key and never signs. It is copied
//! to a numbered file only after its activation. Readers of the key directory that lack the cluster directory, such
//! as the command line or a node that has just joined, therefore never sign with a key that verifiers do not know.

use std::sync::Arc;

use arc_swap::ArcSwap;
use bytes::Bytes;
use data_encoding::HEXLOWER;
use ed25519_dalek::{SigningKey, VerifyingKey};
use parking_lot::Mutex;

use crate::directory::{DirectoryView, KeyKind, SharedDirectoryView, SigningKeyRecord};
use crate::keys::{KeyError, KeyFolder, PublicKeys, SecretKey, random_bytes};

/// A private key with its number.
pub type NumberedKey = (u32, SigningKey);

/// The signing keys of one kind. Clones share the keys that are installed later.
#[derive(Clone)]
pub struct KeyRing {
    kind: KeyKind,
    /// `None` on a node that only verifies.
    folder: Option<KeyFolder>,
    /// The numbered keys in ascending order. Never empty.
    signers: Arc<ArcSwap<Vec<Arc<NumberedKey>>>>,
    /// A cache of the staged keys.
    staged: Arc<Mutex<Vec<SigningKey>>>,
    /// The public keys that a confined box office received from the cluster.
    received: PublicKeys,
    views: Arc<SharedDirectoryView>,
}

impl KeyRing {
    /// Loads the numbered keys of a kind, generating the first one if needed.
    ///
    /// # Errors
    /// Fails if the keys cannot be read or created.
    pub fn open(folder: &KeyFolder, kind: KeyKind) -> Result<Self, KeyError> {
        Ok(Self::new(kind, Some(folder.clone()), read_signers(folder, kind)?))
    }

    /// Creates a ring without secrets. It signs with a random key that no node accepts.
    #[must_use]
    pub fn verify_only(kind: KeyKind) -> Self {
        Self::new(kind, None, vec![Arc::new((0, SigningKey::from_bytes(&random_bytes())))])
    }

    fn new(kind: KeyKind, folder: Option<KeyFolder>, signers: Vec<Arc<NumberedKey>>) -> Self {
        let signers = Arc::new(ArcSwap::from_pointee(signers));
        Self {
            kind,
            folder,
            signers,
            staged: Arc::default(),
            received: PublicKeys::new(),
            views: Arc::default(),
        }
    }

    /// Makes the ring follow the cluster directory.
    #[must_use]
    pub fn with_directory(self, views: Arc<SharedDirectoryView>) -> Self {
        Self { views, ..self }
    }

    /// Adds public keys whose secrets this node does not have.
    #[must_use]
    pub fn with_public_keys(mut self, keys: &PublicKeys) -> Self {
        self.received.extend(keys);
        self
    }

    /// Returns what the keys sign.
    #[must_use]
    pub const fn kind(&self) -> KeyKind {
        self.kind
    }

    /// Returns the key that signs an object created at `created_ms`: the newest key that was active then and still
    /// is, or else the oldest active key. A rotation therefore does not change an object's signature.
    #[must_use]
    pub fn signer(&self, created_ms: u64) -> Arc<NumberedKey> {
        let view = self.views.current();
        let signers = self.signers.load();
        let mut chosen = None;
        for signer in signers.iter().rev() {
            if let Some(since_ms) = self.active_since_ms(&view, signer) {
                chosen = Some(signer);
                if since_ms <= created_ms {
                    break;
                }
            }
        }
        // No key is active while this node is still fetching the secret of the latest rotation.
        Arc::clone(chosen.unwrap_or(&signers[signers.len() - 1]))
    }

    fn active_since_ms(&self, view: &DirectoryView, (number, key): &NumberedKey) -> Option<u64> {
        let Some(record) = view.signing_key(self.kind, *number) else { return Some(0) };
        record.activated_ms.filter(|_since_ms| record.is_active() && record.public_key == public_key_of(key))
    }

    /// Returns the numbered private keys in ascending order, including retired ones.
    #[must_use]
    pub fn signers(&self) -> Arc<Vec<Arc<NumberedKey>>> {
        self.signers.load_full()
    }

    /// Returns the public key with this number, if its signatures are accepted at `now_ms`.
    #[must_use]
    pub fn public_key(&self, number: u32, now_ms: u64) -> Option<[u8; 32]> {
        if self.has_expired(number, now_ms) { None } else { self.known_key(number) }
    }

    /// Returns whether the directory has retired the key with this number, or it has expired at `now_ms`.
    pub(crate) fn has_expired(&self, number: u32, now_ms: u64) -> bool {
        self.views.signing_key(self.kind, number).is_some_and(|record| !record.is_accepted(now_ms))
    }

    /// Parses a public key. If this node has its secret, this avoids decompressing the curve point again.
    #[must_use]
    pub fn verifying_key(&self, public_key: &[u8; 32]) -> Option<VerifyingKey> {
        let signers = self.signers.load();
        let own =
            signers.iter().map(|signer| signer.1.verifying_key()).find(|key| key.as_bytes() == public_key);
        own.or_else(|| VerifyingKey::from_bytes(public_key).ok())
    }

    /// Returns the public key with this number, even if it has expired or was retired.
    pub(crate) fn known_key(&self, number: u32) -> Option<[u8; 32]> {
        match self.views.signing_key(self.kind, number) {
            Some(record) => Some(record.public_key),
            None => self.received.get(&number).copied().or_else(|| self.installed_key(number)),
        }
    }

    /// Returns the public keys whose signatures are accepted at `now_ms`, including pending ones.
    #[must_use]
    pub fn public_keys(&self, now_ms: u64) -> PublicKeys {
        let view = self.views.current();
        let signers = self.signers();
        let recorded = view.signing_keys(self.kind).map(|record| record.number);
        let numbers =
            recorded.chain(self.received.keys().copied()).chain(signers.iter().map(|signer| signer.0));
        numbers.filter_map(|number| Some((number, self.public_key(number, now_ms)?))).collect()
    }

    /// Returns the public key of the numbered key file with this number.
    #[must_use]
    pub fn installed_key(&self, number: u32) -> Option<[u8; 32]> {
        let signers = self.signers.load();
        let signer = signers.iter().find(|signer| signer.0 == number)?;
        self.folder.is_some().then(|| public_key_of(&signer.1))
    }

    /// Stores a secret durably, without signing with it. Returns its public key. Blocks on the disk.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn stage(&self, secret: &SecretKey) -> Result<[u8; 32], KeyError> {
        let key = SigningKey::from_bytes(secret);
        let public_key = public_key_of(&key);
        self.write(staged_file_name(&public_key), secret)?;
        self.staged.lock().push(key);
        Ok(public_key)
    }

    /// Returns the secret of a public key, if this node has it. May block on the disk.
    ///
    /// # Errors
    /// Fails if the key directory cannot be read.
    pub fn secret(&self, public_key: &[u8; 32]) -> Result<Option<SecretKey>, KeyError> {
        let secret_of =
            |key: &SigningKey| (public_key_of(key) == *public_key).then(|| SecretKey::new(key.to_bytes()));
        let Some(folder) = &self.folder else { return Ok(None) };
        let installed = self.signers().iter().find_map(|signer| secret_of(&signer.1));
        if let Some(secret) = installed.or_else(|| self.staged.lock().iter().find_map(secret_of)) {
            return Ok(Some(secret));
        }
        let name = staged_file_name(public_key);
        let files = folder.export_secrets()?;
        let bytes = files.iter().find(|file| file.0 == name).and_then(|file| file.1.first_chunk::<32>());
        let Some(key) = bytes.map(SigningKey::from_bytes) else { return Ok(None) };
        let secret = secret_of(&key);
        if secret.is_some() {
            self.staged.lock().push(key);
        }
        Ok(secret)
    }

    /// Writes the numbered file of an activated key and starts signing with it. An existing file with that number
    /// is never replaced. Blocks on the disk.
    ///
    /// # Errors
    /// Fails if the key directory cannot be read or written.
    pub fn install(&self, record: &SigningKeyRecord, secret: &SecretKey) -> Result<(), KeyError> {
        let Some(folder) = &self.folder else { return Ok(()) };
        let number = record.number;
        let key = match read_signers(folder, self.kind)?.into_iter().find(|signer| signer.0 == number) {
            Some(existing) => existing,
            None => {
                self.write(format!("{}-{number}.key", file_prefix(self.kind)), secret)?;
                Arc::new((number, SigningKey::from_bytes(secret)))
            }
        };
        // Other files that were added since startup stay unused, because other nodes may not have them yet.
        let mut signers = Vec::clone(&self.signers());
        signers.retain(|signer| signer.0 != number);
        signers.push(key);
        signers.sort_by_key(|signer| signer.0);
        self.signers.store(Arc::new(signers));
        Ok(())
    }

    fn write(&self, file_name: String, secret: &SecretKey) -> Result<(), KeyError> {
        let Some(folder) = &self.folder else { return Ok(()) };
        folder.import_secrets(&[(file_name, Bytes::copy_from_slice(&**secret))])
    }
}

fn read_signers(folder: &KeyFolder, kind: KeyKind) -> Result<Vec<Arc<NumberedKey>>, KeyError> {
    let secrets = folder.numbered_secrets(file_prefix(kind))?;
    Ok(secrets.iter().map(|(number, secret)| Arc::new((*number, SigningKey::from_bytes(secret)))).collect())
}

const fn file_prefix(kind: KeyKind) -> &'static str {
    match kind {
        KeyKind::Token => "access",
        KeyKind::Ticket => "ticket",
    }
}

fn staged_file_name(public_key: &[u8; 32]) -> String {
    format!("staged-{}.key", HEXLOWER.encode(&public_key[..16]))
}

/// Returns the bytes of a private key's public key.
#[must_use]
pub fn public_key_of(key: &SigningKey) -> [u8; 32] {
    key.verifying_key().to_bytes()
}

#[cfg(test)]
mod tests {
    use marquee_replication::StorageKey;

    use super::*;
    use crate::directory::Change;
    use crate::secret_files::SecretFiles;

    const KIND: KeyKind = KeyKind::Ticket;

    fn pending(number: u32, public_key: [u8; 32]) -> SigningKeyRecord {
        SigningKeyRecord { kind: KIND, number, public_key, due_ms: 0, activated_ms: None, expires_ms: None }
    }

    #[test]
    fn key_verifies_once_recorded_and_signs_once_installed() {
        let dir = tempfile::tempdir().unwrap();
        let views = Arc::<SharedDirectoryView>::default();
        let folder = KeyFolder::open(dir.path()).unwrap();
        let open = || KeyRing::open(&folder, KIND).unwrap().with_directory(Arc::clone(&views));
        let secret = SecretKey::new([7; 32]);
        let public_key = open().stage(&secret).unwrap();
        let ring = open();
        assert_eq!(ring.secret(&public_key).unwrap(), Some(secret.clone()));
        assert_eq!(ring.secret(&[1; 32]).unwrap(), None);
        assert_eq!((ring.public_key(2, 0), ring.signer(u64::MAX).0), (None, 1));

        views.apply_changes(&[Change::SigningKey(pending(2, public_key))]);
        assert_eq!((ring.public_key(2, 0), ring.signer(u64::MAX).0), (Some(public_key), 1));

        let active = SigningKeyRecord { activated_ms: Some(500), ..pending(2, public_key) };
        views.apply_changes(&[Change::SigningKey(active)]);
        ring.install(&active, &secret).unwrap();
        for ring in [&ring, &open()] {
            assert_eq!((ring.signer(499).0, ring.signer(500).0), (1, 2));
        }

        let first = pending(1, ring.installed_key(1).unwrap());
        views.apply_changes(&[Change::SigningKey(SigningKeyRecord { expires_ms: Some(900), ..first })]);
        assert_eq!((ring.public_keys(899).len(), ring.public_keys(900).len()), (2, 1));
        assert_eq!(ring.signer(499).0, 2);
    }

    #[test]
    fn staged_key_is_encrypted_and_survives_a_storage_key_rotation() {
        let dir = tempfile::tempdir().unwrap();
        let [old, new] = [1_u8, 2].map(|byte| {
            let mut bytes = [byte; 64];
            bytes[0] = 0;
            SecretFiles::new(Some(&StorageKey::new(bytes).unwrap()))
        });
        let open = |files: &SecretFiles| {
            KeyRing::open(&KeyFolder::open(dir.path()).unwrap().with_files(files), KIND).unwrap()
        };
        let secret = SecretKey::new([7; 32]);
        let public_key = open(&old).stage(&secret).unwrap();
        let path = dir.path().join("keys").join(staged_file_name(&public_key));
        assert!(old.read(&path).is_ok() && SecretFiles::default().read(&path).is_err());

        new.convert_all(dir.path(), &old).unwrap();
        assert!(old.read(&path).is_err());
        assert_eq!(open(&new).secret(&public_key).unwrap(), Some(secret));
    }

    #[test]
    fn manual_key_with_the_same_number_is_neither_replaced_nor_used() {
        let dir = tempfile::tempdir().unwrap();
        let views = Arc::<SharedDirectoryView>::default();
        let folder = KeyFolder::open(dir.path()).unwrap();
        let ring = KeyRing::open(&folder, KIND).unwrap().with_directory(Arc::clone(&views));
        let manual = folder.secret("ticket-2").unwrap();
        let secret = SecretKey::new([7; 32]);
        let active = SigningKeyRecord { activated_ms: Some(5), ..pending(2, ring.stage(&secret).unwrap()) };
        views.apply_changes(&[Change::SigningKey(active)]);
        ring.install(&active, &secret).unwrap();
        assert_eq!(folder.secret("ticket-2").unwrap(), manual);
        assert_eq!((ring.signer(u64::MAX).0, ring.public_key(2, 0)), (1, Some(active.public_key)));
    }
}
