//! The current identity of a running node.

use std::fmt;
use std::sync::Arc;
use std::time::SystemTime;

use arc_swap::ArcSwap;
use rustls::SignatureScheme;
use rustls::client::ResolvesClientCert;
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;

use super::Fingerprint;
use super::credentials::NodeIdentity;
use super::error::TrustError;
use crate::identity::NodeId;

/// Holds a node's identity and allows replacing it at runtime. New handshakes use the new identity; existing
/// connections are unaffected.
pub struct IdentityStore {
    node: NodeId,
    authority: Fingerprint,
    current: ArcSwap<ActiveIdentity>,
}

struct ActiveIdentity {
    identity: NodeIdentity,
    certified: Arc<CertifiedKey>,
}

impl ActiveIdentity {
    fn new(identity: NodeIdentity) -> Result<Arc<Self>, TrustError> {
        let certified = identity.certified_key()?;
        Ok(Arc::new(Self { identity, certified }))
    }
}

impl IdentityStore {
    /// Creates a store with this identity.
    ///
    /// # Errors
    /// Fails if the key does not match the certificate.
    pub fn new(identity: NodeIdentity) -> Result<Arc<Self>, TrustError> {
        let node = identity.node();
        let authority = identity.fingerprint();
        let current = ArcSwap::new(ActiveIdentity::new(identity)?);
        Ok(Arc::new(Self { node, authority, current }))
    }

    /// Returns the node id.
    #[must_use]
    pub const fn node(&self) -> NodeId {
        self.node
    }

    /// Returns the fingerprint of the cluster's authority.
    #[must_use]
    pub const fn fingerprint(&self) -> Fingerprint {
        self.authority
    }

    /// Returns the current identity.
    #[must_use]
    pub fn identity(&self) -> NodeIdentity {
        self.current.load().identity.clone()
    }

    /// Returns when the current certificate expires.
    #[must_use]
    pub fn expires_at(&self) -> SystemTime {
        self.current.load().identity.validity().until
    }

    /// Installs a new identity for the same node.
    ///
    /// # Errors
    /// Fails, and changes nothing, if the identity belongs to another node or authority.
    pub fn replace(&self, identity: NodeIdentity) -> Result<(), TrustError> {
        if identity.node() != self.node || identity.fingerprint() != self.authority {
            return Err(TrustError::Foreign { expected: self.node, found: identity.node() });
        }
        self.current.store(ActiveIdentity::new(identity)?);
        Ok(())
    }

    /// Returns when the current certificate should be renewed: after two thirds of its lifetime.
    #[must_use]
    pub(crate) fn renewal_due_at(&self) -> SystemTime {
        let validity = self.current.load().identity.validity();
        validity.until - validity.lifetime() / 3
    }

    /// Returns the name that another node's certificate must have.
    pub(crate) fn node_dns_name(&self, node: NodeId) -> String {
        self.current.load().identity.cluster_name().node_dns_name(node)
    }

    fn certified_key(&self) -> Arc<CertifiedKey> {
        Arc::clone(&self.current.load().certified)
    }
}

impl ResolvesServerCert for IdentityStore {
    fn resolve(&self, _client_hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(self.certified_key())
    }
}

impl ResolvesClientCert for IdentityStore {
    fn resolve(&self, _root_hints: &[&[u8]], _schemes: &[SignatureScheme]) -> Option<Arc<CertifiedKey>> {
        Some(self.certified_key())
    }

    fn has_certs(&self) -> bool {
        true
    }
}

impl fmt::Debug for IdentityStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "IdentityStore({})", self.node)
    }
}
