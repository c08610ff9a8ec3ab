//! The key pair that authenticates a joining node.
//!
//! A join response contains all of the cluster's keys, and it may get lost. To let the cluster resend it to
//! the same node and no other, the node generates a key pair first and keeps it in its data directory until
//! it has joined. The request contains the public key and a signature bound to one cluster and one token.
//!
//! A confined box office keeps this key permanently: its certificates are issued for it, and it signs renewal
//! requests with it.

use std::path::Path;

use bytes::Bytes;
use ed25519_dalek::{Signature, Signer, SigningKey, VerifyingKey};
use marquee_replication::trust::{Fingerprint, JoinToken, NodeIdentity, TrustError};
use marquee_state::directory::{JoiningNodeKey, TokenHash};
use marquee_state::keys::{KeyError, KeyFolder};
use marquee_state::secret_files::SecretFiles;
use serde::{Deserialize, Serialize};

/// Domain separation prefix, so that no other signature is valid as a join proof.
const SIGNATURE_DOMAIN: &[u8] = b"marquee newcomer v1\0";
/// Subdirectory for the key, separate from the cluster's shared keys.
pub const KEY_DIRECTORY: &str = "joining";

/// A node that has not joined yet.
pub struct JoinKey {
    folder: KeyFolder,
    key: SigningKey,
}

/// A signature proving possession of the private key for `key`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct JoinProof {
    key: JoiningNodeKey,
    signature: Bytes,
}

impl JoinKey {
    /// Loads the join key from a data directory, generating it on first use.
    ///
    /// # Errors
    /// If the key cannot be read or created.
    pub fn open(data_dir: &Path) -> Result<Self, KeyError> {
        Self::open_with(data_dir, &SecretFiles::default())
    }

    /// Like [`open`](Self::open), for a data directory that may be encrypted.
    ///
    /// # Errors
    /// If the key cannot be read or created.
    pub fn open_with(data_dir: &Path, files: &SecretFiles) -> Result<Self, KeyError> {
        let folder = KeyFolder::open_named(data_dir, KEY_DIRECTORY)?.with_files(files);
        let secret = folder.secret("newcomer")?;
        Ok(Self { folder, key: SigningKey::from_bytes(&secret) })
    }

    /// Signs a proof for `token`.
    #[must_use]
    pub fn sign_token(&self, token: &JoinToken) -> JoinProof {
        self.sign(token.fingerprint(), &token.secret_hash())
    }

    /// Builds the node's identity from the certificates that a member issued for this key.
    pub(crate) fn identity(&self, certificates: &str) -> Result<NodeIdentity, TrustError> {
        NodeIdentity::from_issued(certificates, self.key.as_bytes())
    }

    /// Signs a proof for the message with this hash.
    pub(crate) fn sign(&self, cluster: Fingerprint, hash: &[u8; 32]) -> JoinProof {
        let key = self.key.verifying_key().to_bytes();
        let signature = self.key.sign(&signing_payload(cluster, hash, &key));
        JoinProof { key, signature: Bytes::copy_from_slice(&signature.to_bytes()) }
    }

    /// Deletes the key, which a full node does not need after joining.
    ///
    /// # Errors
    /// If it cannot be deleted.
    pub fn delete(self) -> Result<(), KeyError> {
        self.folder.remove()
    }
}

impl JoinProof {
    /// Returns the public key if the signature is valid for this cluster and token.
    #[must_use]
    pub fn verify(&self, cluster: Fingerprint, token: &TokenHash) -> Option<JoiningNodeKey> {
        let key = VerifyingKey::from_bytes(&self.key).ok()?;
        let signature = Signature::from_slice(&self.signature).ok()?;
        key.verify_strict(&signing_payload(cluster, token, &self.key), &signature).ok().map(|()| self.key)
    }
}

fn signing_payload(cluster: Fingerprint, token: &TokenHash, key: &JoiningNodeKey) -> Vec<u8> {
    [SIGNATURE_DOMAIN, &cluster.0, token, key].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn proof_is_bound_to_one_cluster_and_token() {
        let folder = tempfile::tempdir().unwrap();
        let cluster = Fingerprint([1; 32]);
        let other = Fingerprint([2; 32]);
        let [token, second] = [cluster, cluster].map(|of| JoinToken::generate(of).unwrap());
        let proof = JoinKey::open(folder.path()).unwrap().sign_token(&token);
        let key = proof.verify(cluster, &token.secret_hash());
        assert!(key.is_some());
        assert_eq!(proof.verify(other, &token.secret_hash()), None);
        assert_eq!(proof.verify(cluster, &second.secret_hash()), None);
        let stolen = JoinProof { key: [3; 32], ..proof };
        assert_eq!(stolen.verify(cluster, &token.secret_hash()), None);

        // A retry uses the same key. After deletion, a new one is generated.
        let again = JoinKey::open(folder.path()).unwrap();
        assert_eq!(again.sign_token(&token).verify(cluster, &token.secret_hash()), key);
        again.delete().unwrap();
        let anew = JoinKey::open(folder.path()).unwrap().sign_token(&token);
        assert_ne!(anew.verify(cluster, &token.secret_hash()), key);
    }
}
