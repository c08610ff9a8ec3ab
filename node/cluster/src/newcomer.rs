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
use marquee_state::directory::{NewcomerKey, TokenHash};
use marquee_state::keys::{KeyError, KeyFolder};
use serde::{Deserialize, Serialize};

/// Domain separation prefix, so that no other signature is valid as a join proof.
const DOMAIN: &[u8] = b"marquee newcomer v1\0";
/// Subdirectory for the key, separate from the cluster's shared keys.
const FOLDER: &str = "joining";

/// A node that has not joined yet.
pub struct Newcomer {
    folder: KeyFolder,
    key: SigningKey,
}

/// A signature proving possession of the private key for `key`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Proof {
    key: NewcomerKey,
    signature: Bytes,
}

impl Newcomer {
    /// Loads the join key from a data directory, generating it on first use.
    ///
    /// # Errors
    /// If the key cannot be read or created.
    pub fn open(data_dir: &Path) -> Result<Self, KeyError> {
        let folder = KeyFolder::named(data_dir, FOLDER)?;
        let secret = folder.secret("newcomer")?;
        Ok(Self { folder, key: SigningKey::from_bytes(&secret) })
    }

    /// Signs a proof for `token`.
    #[must_use]
    pub fn prove(&self, token: &JoinToken) -> Proof {
        self.sign(token.fingerprint(), &token.secret_hash())
    }

    /// Builds the node's identity from the certificates that a member issued for this key.
    pub(crate) fn identity(&self, certificates: &str) -> Result<NodeIdentity, TrustError> {
        NodeIdentity::from_issued(certificates, self.key.as_bytes())
    }

    /// Signs a proof for the message with this hash.
    pub(crate) fn sign(&self, cluster: Fingerprint, hash: &[u8; 32]) -> Proof {
        let key = self.key.verifying_key().to_bytes();
        let signature = self.key.sign(&message(cluster, hash, &key));
        Proof { key, signature: Bytes::copy_from_slice(&signature.to_bytes()) }
    }

    /// Deletes the key, which a full node does not need after joining.
    ///
    /// # Errors
    /// If it cannot be deleted.
    pub fn forget(self) -> Result<(), KeyError> {
        self.folder.remove()
    }
}

impl Proof {
    /// Returns the public key if the signature is valid for this cluster and token.
    #[must_use]
    pub fn check(&self, cluster: Fingerprint, token: &TokenHash) -> Option<NewcomerKey> {
        let key = VerifyingKey::from_bytes(&self.key).ok()?;
        let signature = Signature::from_slice(&self.signature).ok()?;
        key.verify_strict(&message(cluster, token, &self.key), &signature).ok().map(|()| self.key)
    }
}

fn message(cluster: Fingerprint, token: &TokenHash, key: &NewcomerKey) -> Vec<u8> {
    [DOMAIN, &cluster.0, token, key].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn proof_is_bound_to_one_cluster_and_token() {
        let folder = tempfile::tempdir().unwrap();
        let (cluster, other) = (Fingerprint([1; 32]), Fingerprint([2; 32]));
        let [token, second] = [cluster, cluster].map(|of| JoinToken::generate(of).unwrap());
        let proof = Newcomer::open(folder.path()).unwrap().prove(&token);
        let key = proof.check(cluster, &token.secret_hash());
        assert!(key.is_some());
        assert_eq!(proof.check(other, &token.secret_hash()), None);
        assert_eq!(proof.check(cluster, &second.secret_hash()), None);
        let stolen = Proof { key: [3; 32], ..proof };
        assert_eq!(stolen.check(cluster, &token.secret_hash()), None);

        // A retry uses the same key. After deletion, a new one is generated.
        let again = Newcomer::open(folder.path()).unwrap();
        assert_eq!(again.prove(&token).check(cluster, &token.secret_hash()), key);
        again.forget().unwrap();
        let anew = Newcomer::open(folder.path()).unwrap().prove(&token);
        assert_ne!(anew.check(cluster, &token.secret_hash()), key);
    }
}
