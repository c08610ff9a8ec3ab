//! A node's TLS credentials.

use std::fmt;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use data_encoding::BASE64;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer};
use rustls::sign::CertifiedKey;
use zeroize::Zeroizing;

use super::Fingerprint;
use super::authority::Validity;
use super::certificate_names::{ClusterName, NodeCertificate, read_cluster_name};
use super::error::TrustError;
use super::tls;
use crate::identity::{NodeId, NodeStart};

/// The PKCS #8 prefix that precedes the 32 bytes of a private Ed25519 key (RFC 8410, section 7).
const PKCS8_PREFIX: [u8; 16] = [0x30, 0x2e, 2, 1, 0, 0x30, 5, 6, 3, 0x2b, 0x65, 0x70, 4, 0x22, 4, 0x20];

/// A node's certificate and private key, and its authority's certificate.
#[derive(Clone)]
pub struct NodeIdentity {
    node: NodeId,
    cluster: ClusterName,
    validity: Validity,
    start: Option<NodeStart>,
    certificate: CertificateDer<'static>,
    authority: CertificateDer<'static>,
    /// The private key, in PKCS #8.
    key: Zeroizing<Vec<u8>>,
}

impl NodeIdentity {
    pub(super) fn new(
        certificate: CertificateDer<'static>,
        authority: CertificateDer<'static>,
        key: Zeroizing<Vec<u8>>,
    ) -> Result<Self, TrustError> {
        let said = NodeCertificate::read(&certificate)?;
        if said.cluster != read_cluster_name(&authority)? {
            return Err(TrustError::Nameless);
        }
        let at = |seconds| SystemTime::UNIX_EPOCH + Duration::from_secs(seconds);
        let validity = Validity { from: at(said.from_s), until: at(said.until_s) };
        let node = said.node;
        let cluster = said.cluster;
        let start = said.start;
        Ok(Self { node, cluster, validity, start, certificate, authority, key })
    }

    /// Parses the output of [`to_pem`](Self::to_pem).
    ///
    /// # Errors
    /// Fails if a part is missing or malformed, or if the parts do not match. An expired certificate is
    /// accepted, so that the node still knows its id and can renew it.
    pub fn from_pem(pem: &str) -> Result<Self, TrustError> {
        let mut certificates = CertificateDer::pem_slice_iter(pem.as_bytes());
        let mut next = |what| match certificates.next() {
            Some(Ok(certificate)) => Ok(certificate),
            Some(Err(error)) => Err(TrustError::Damaged { what, reason: error.to_string() }),
            None => Err(TrustError::Missing(what)),
        };
        let certificate = next("node's certificate")?;
        let authority = next("authority's certificate")?;
        let key = PrivatePkcs8KeyDer::from_pem_slice(pem.as_bytes())
            .map_err(|_not_there| TrustError::Missing("node's private key"))?;
        let key = Zeroizing::new(key.secret_pkcs8_der().to_vec());
        let identity = Self::new(certificate, authority, key)?;
        identity.check_signature()?;
        Ok(identity)
    }

    /// Combines the output of [`issue_confined`](super::ClusterAuthority::issue_confined) with the private
    /// Ed25519 key.
    ///
    /// # Errors
    /// Same as [`from_pem`](Self::from_pem).
    pub fn from_issued(certificates: &str, key: &[u8; 32]) -> Result<Self, TrustError> {
        let key = private_key_pem(&Zeroizing::new([&PKCS8_PREFIX[..], key].concat()));
        Self::from_pem(&Zeroizing::new([certificates, key.as_str()].concat()))
    }

    /// Returns both certificates and the node's private key as PEM. **Anyone who has this text can
    /// impersonate the node.**
    #[must_use]
    pub fn to_pem(&self) -> Zeroizing<String> {
        let certificate = certificate_pem(&self.certificate);
        let authority = certificate_pem(&self.authority);
        Zeroizing::new(format!("{certificate}{authority}{}", *private_key_pem(&self.key)))
    }

    /// Returns the node id.
    #[must_use]
    pub const fn node(&self) -> NodeId {
        self.node
    }

    /// Returns the cluster name.
    #[must_use]
    pub fn cluster(&self) -> &str {
        self.cluster.as_str()
    }

    /// Returns the certificate's validity period.
    #[must_use]
    pub const fn validity(&self) -> Validity {
        self.validity
    }

    /// Returns the fingerprint of the issuing authority.
    #[must_use]
    pub fn fingerprint(&self) -> Fingerprint {
        Fingerprint::from_certificate(&self.authority)
    }

    /// Returns the certificate chain and key in the form that rustls uses.
    ///
    /// # Errors
    /// Fails if the key is malformed or does not match the certificate.
    pub(crate) fn certified_key(&self) -> Result<Arc<CertifiedKey>, TrustError> {
        let key = PrivateKeyDer::Pkcs8(PrivatePkcs8KeyDer::from(&self.key[..]));
        let key = rustls::crypto::ring::sign::any_supported_type(&key)?;
        let certified = CertifiedKey::new(vec![self.certificate.clone(), self.authority.clone()], key);
        certified.keys_match()?;
        Ok(Arc::new(certified))
    }

    pub(super) fn private_key(&self) -> &[u8] {
        &self.key
    }

    /// Returns the restart counter and nonce of the process that the certificate was issued for, if it has
    /// them.
    #[must_use]
    pub const fn start(&self) -> Option<NodeStart> {
        self.start
    }

    pub(crate) const fn authority_certificate(&self) -> &CertificateDer<'static> {
        &self.authority
    }

    pub(super) const fn cluster_name(&self) -> &ClusterName {
        &self.cluster
    }

    /// Derives a key for `purpose` from this node's private key.
    pub(crate) fn derived_key(&self, purpose: &str) -> Zeroizing<[u8; 32]> {
        Zeroizing::new(blake3::derive_key(purpose, &self.key))
    }

    /// Verifies that the authority signed the certificate and that the key matches it.
    pub(super) fn check_signature(&self) -> Result<(), TrustError> {
        self.certified_key()?;
        let instant = self.validity.from + Duration::from_secs(1);
        Ok(tls::check_chain(&self.certificate, &self.authority, instant)?)
    }
}

impl fmt::Debug for NodeIdentity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "NodeIdentity({} of {})", self.node, self.cluster.as_str())
    }
}

pub(super) fn certificate_pem(certificate: &CertificateDer<'_>) -> String {
    let mut pem = String::new();
    write_pem(&mut pem, "CERTIFICATE", certificate);
    pem
}

pub(super) fn private_key_pem(key: &[u8]) -> Zeroizing<String> {
    // Reserve enough capacity to avoid reallocation, which would leave key material in freed memory.
    let mut pem = Zeroizing::new(String::with_capacity(1_024));
    write_pem(&mut pem, "PRIVATE KEY", key);
    pem
}

/// Appends a PEM block (RFC 7468).
fn write_pem(pem: &mut String, label: &str, der: &[u8]) {
    let armour = |pem: &mut String, edge: &str| {
        for part in ["-----", edge, " ", label, "-----\n"] {
            pem.push_str(part);
        }
    };
    armour(pem, "BEGIN");
    for line in der.chunks(48) {
        BASE64.encode_append(line, pem);
        pem.push('\n');
    }
    armour(pem, "END");
}
