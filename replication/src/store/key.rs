//! The key for encryption at rest.

use std::fmt;

use zeroize::Zeroizing;

/// The two AES-256 keys of XTS, 64 bytes in total. Zeroized on drop and never printed.
#[derive(Clone)]
pub struct StorageKey(Zeroizing<[u8; Self::LENGTH]>);

impl StorageKey {
    /// The length of a key, in bytes.
    pub const LENGTH: usize = 64;

    /// Creates a key from these bytes. XTS requires the two halves to differ.
    ///
    /// # Errors
    /// [`WeakKeyError`] if the halves are equal.
    pub fn new(bytes: [u8; Self::LENGTH]) -> Result<Self, WeakKeyError> {
        let bytes = Zeroizing::new(bytes);
        if bytes[..32] == bytes[32..] {
            return Err(WeakKeyError);
        }
        Ok(Self(bytes))
    }

    /// Derives a key for files outside the store. It reveals nothing about this key or about keys derived for
    /// other purposes.
    #[must_use]
    pub fn derive(&self, purpose: &str) -> Zeroizing<[u8; 32]> {
        Zeroizing::new(blake3::derive_key(purpose, &*self.0))
    }

    pub(crate) fn halves(&self) -> (&[u8], &[u8]) {
        self.0.split_at(Self::LENGTH / 2)
    }
}

impl fmt::Debug for StorageKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("StorageKey(..)")
    }
}

/// The two halves of a key are equal, which weakens XTS.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the two halves of the storage key are equal; generate a key of 64 random bytes")]
pub struct WeakKeyError;
