//! Keys and certificates of edge nodes.
//!
//! An edge certificate names a credential instead of a node: `00c0ffee00c0ffee.edge.box-office.marquee`. Every
//! version requires a node's name before it treats a peer as a member, so a version without edge nodes fails
//! the handshake. The certificate is valid for client authentication only.

use std::time::{Duration, SystemTime};

use rcgen::{KeyPair, PKCS_ED25519, PublicKeyData};
use rustls::pki_types::CertificateDer;
use x509_parser::extensions::GeneralName;
use x509_parser::prelude::{FromDer, X509Certificate};
use zeroize::{Zeroize, Zeroizing};

use super::error::TrustError;

/// An edge node's Ed25519 key pair. It exists only in memory.
pub struct EdgeKey {
    public: [u8; 32],
    /// The private key, in PKCS #8.
    pub(super) private: Zeroizing<Vec<u8>>,
}

impl EdgeKey {
    /// Generates a key pair.
    ///
    /// # Errors
    /// Fails if the operating system provides no randomness.
    pub fn generate() -> Result<Self, TrustError> {
        let mut key = KeyPair::generate_for(&PKCS_ED25519).map_err(TrustError::Issue)?;
        let public = <[u8; 32]>::try_from(key.der_bytes());
        let private = Zeroizing::new(key.serialize_der());
        key.zeroize();
        Ok(Self { public: public.map_err(|_length| TrustError::Missing("edge node's public key"))?, private })
    }

    /// Returns the key that [`issue_edge`](super::ClusterAuthority::issue_edge) certifies.
    #[must_use]
    pub const fn public_key(&self) -> [u8; 32] {
        self.public
    }
}

/// The fields of an edge node's certificate.
#[derive(Clone, Copy, Debug)]
pub(crate) struct EdgeCertificate {
    pub(crate) credential: u64,
    pub(crate) expires_at: SystemTime,
}

impl EdgeCertificate {
    pub(super) fn dns_name(credential: u64, cluster: &str) -> String {
        format!("{credential:016x}.edge.{cluster}.marquee")
    }

    /// Parses an edge certificate. Returns `None` for any other certificate. Does not verify the signature.
    pub(crate) fn read(certificate: &CertificateDer<'_>) -> Option<Self> {
        let (_rest, certificate) = X509Certificate::from_der(certificate).ok()?;
        let names = certificate.subject_alternative_name().ok()??;
        let [GeneralName::DNSName(name)] = names.value.general_names[..] else { return None };
        let labels: Vec<&str> = name.split('.').collect();
        let [credential, "edge", _cluster, "marquee"] = labels[..] else { return None };
        let until_s = u64::try_from(certificate.validity().not_after.timestamp()).ok()?;
        Some(Self {
            credential: u64::from_str_radix(credential, 16).ok()?,
            expires_at: SystemTime::UNIX_EPOCH + Duration::from_secs(until_s),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::identity::NodeId;
    use crate::trust::{ClusterAuthority, Validity, tls};

    #[test]
    fn an_edge_certificate_is_neither_a_member_nor_a_server() {
        let now = SystemTime::now();
        // A node of this cluster has "edge" in its name, too.
        let authority = ClusterAuthority::create("edge", now).unwrap();
        let validity = Validity::starting_at(now, Duration::from_secs(60));
        let key = EdgeKey::generate().unwrap().public_key();
        let edge = CertificateDer::from(authority.issue_edge(7, key, validity).unwrap());
        assert_eq!(EdgeCertificate::read(&edge).unwrap().credential, 7);
        // Versions without edge nodes accept a client only if this succeeds.
        assert!(tls::node_from_certificate(&edge).is_err());

        let node = authority.issue(NodeId(7), validity).unwrap();
        let member = node.certified_key().unwrap().cert[0].clone();
        assert!(EdgeCertificate::read(&member).is_none());
        assert!(tls::check_chain(&member, node.authority_certificate(), now).is_ok());
        assert!(tls::check_chain(&edge, node.authority_certificate(), now).is_err());
    }
}
