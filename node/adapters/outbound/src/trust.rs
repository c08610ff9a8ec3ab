//! The certificate authorities (CAs) that all outgoing TLS clients of this process trust:
//!
//! - Mozilla's root certificates, which are compiled in.
//! - The system trust store, or `SSL_CERT_FILE` and `SSL_CERT_DIR` if either is set.
//! - The files passed to [`add_ca_file`].
//!
//! The system trust store is read once, at the first handshake or the first call of [`local_certificates`], so a
//! process that uses no TLS never reads it.
//!
//! Traffic between nodes does not use this module: it trusts only the cluster's own CA.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{WantsClientCert, verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{WebPkiSupportedAlgorithms, ring};
use rustls::pki_types::pem::{Error as PemError, PemObject};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{ClientConfig, ConfigBuilder, DigitallySignedStruct, RootCertStore, SignatureScheme};

static TRUST_STORE: Mutex<TrustStore> =
    Mutex::new(TrustStore { system: None, extra: Vec::new(), roots: None });

/// A file that contains no usable CA certificates.
#[derive(Debug, thiserror::Error)]
pub enum CaFileError {
    /// The file cannot be read, or contains no certificate in PEM format.
    #[error("cannot read CA certificates in PEM format from {}: {source}", path.display())]
    Pem {
        /// Path of the file.
        path: PathBuf,
        /// The underlying error.
        source: PemError,
    },
    /// A certificate in the file is malformed.
    #[error("{} contains an invalid CA certificate: {source}", path.display())]
    Certificate {
        /// Path of the file.
        path: PathBuf,
        /// The underlying error.
        source: rustls::Error,
    },
}

/// Trusts the certificates in a PEM file for the rest of the process's life. This also applies to existing
/// clients built with [`client_config_builder`].
///
/// # Errors
/// If the file is unreadable, has no certificate, or has a malformed one. None of its certificates is then trusted.
pub fn add_ca_file(path: &Path) -> Result<(), CaFileError> {
    let unreadable = |source| CaFileError::Pem { path: path.to_owned(), source };
    let certificates = CertificateDer::pem_file_iter(path).map_err(unreadable)?;
    let certificates = certificates.collect::<Result<Vec<_>, _>>().map_err(unreadable)?;
    if certificates.is_empty() {
        return Err(unreadable(PemError::NoItemsFound));
    }
    for certificate in &certificates {
        validate(certificate).map_err(|source| CaFileError::Certificate { path: path.to_owned(), source })?;
    }
    let mut store = TRUST_STORE.lock();
    for certificate in certificates {
        if !store.extra.contains(&certificate) {
            store.extra.push(certificate);
            store.roots = None;
        }
    }
    Ok(())
}

/// Starts a TLS 1.2 and 1.3 client configuration that verifies servers against the trusted CAs.
pub fn client_config_builder() -> ConfigBuilder<ClientConfig, WantsClientCert> {
    let provider = ring::default_provider();
    let verifier = Arc::new(LazyVerifier(provider.signature_verification_algorithms));
    ClientConfig::builder_with_provider(Arc::new(provider))
        .with_safe_default_protocol_versions()
        // The provider is compiled in, with TLS 1.2 and 1.3.
        .expect("ring supports the default protocol versions")
        .dangerous()
        .with_custom_certificate_verifier(verifier)
}

/// Returns the trusted certificates other than Mozilla's, for a library that builds its own TLS configuration.
#[must_use]
pub fn local_certificates() -> Vec<CertificateDer<'static>> {
    TRUST_STORE.lock().local_certificates()
}

struct TrustStore {
    /// `None` until first use.
    system: Option<Vec<CertificateDer<'static>>>,
    extra: Vec<CertificateDer<'static>>,
    /// Cache of all three sources.
    roots: Option<Arc<RootCertStore>>,
}

impl TrustStore {
    fn local_certificates(&mut self) -> Vec<CertificateDer<'static>> {
        self.system.get_or_insert_with(load_system_certificates).iter().chain(&self.extra).cloned().collect()
    }

    fn roots(&mut self) -> Arc<RootCertStore> {
        if let Some(roots) = &self.roots {
            return Arc::clone(roots);
        }
        let mut roots = RootCertStore { roots: webpki_roots::TLS_SERVER_ROOTS.to_vec() };
        roots.add_parsable_certificates(self.local_certificates());
        Arc::clone(self.roots.insert(Arc::new(roots)))
    }
}

fn load_system_certificates() -> Vec<CertificateDer<'static>> {
    let mut loaded = rustls_native_certs::load_native_certs();
    for error in &loaded.errors {
        tracing::warn!(%error, "failed to read part of the system trust store; continuing without that part");
    }
    // System stores often include old certificates that rustls cannot parse.
    loaded.certs.retain(|certificate| validate(certificate).is_ok());
    loaded.certs
}

fn validate(certificate: &CertificateDer<'_>) -> Result<(), rustls::Error> {
    RootCertStore::empty().add(certificate.clone())
}

/// Makes the same checks as the default verifier of rustls, but looks up the roots during the handshake.
#[derive(Debug)]
struct LazyVerifier(WebPkiSupportedAlgorithms);

impl ServerCertVerifier for LazyVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        let certificate = ParsedCertificate::try_from(end_entity)?;
        let roots = TRUST_STORE.lock().roots();
        verify_server_cert_signed_by_trust_anchor(&certificate, &roots, intermediates, now, self.0.all)?;
        verify_server_name(&certificate, server_name)?;
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        rustls::crypto::verify_tls12_signature(message, cert, dss, &self.0)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        rustls::crypto::verify_tls13_signature(message, cert, dss, &self.0)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_schemes()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_built_in_roots_are_trusted_without_a_system_store() {
        let mut store = TrustStore { system: Some(Vec::new()), extra: Vec::new(), roots: None };
        assert_eq!(store.roots().len(), webpki_roots::TLS_SERVER_ROOTS.len());
    }

    #[test]
    fn an_unusable_ca_file_is_reported_by_name() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("ca.pem");
        let error = || add_ca_file(&file).unwrap_err().to_string();
        assert!(error().contains("ca.pem"));
        std::fs::write(&file, "no certificate").unwrap();
        assert!(error().starts_with("cannot read CA certificates in PEM format"));
        std::fs::write(&file, "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n").unwrap();
        assert!(error().contains("ca.pem contains an invalid CA certificate"));
    }
}
