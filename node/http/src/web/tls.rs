//! TLS for the listener, with the certificate chain and key loaded from PEM files.
//!
//! Certificates expire within weeks, and renewal tools replace the files. The files are therefore rechecked
//! as connections arrive, and a changed certificate is served without a restart.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::{Mutex, RwLock};
use rustls::ServerConfig;
use rustls::crypto::ring;
use rustls::pki_types::pem::{Error as PemError, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use zeroize::Zeroizing;

/// Minimum interval between checks of the files. Reading them for every connection would be too expensive.
const RELOAD_CHECK_INTERVAL: Duration = Duration::from_secs(10);

/// A certificate or key that cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    /// The file cannot be read, or does not contain the expected PEM data.
    #[error("cannot read {} from {}: {source}", what, path.display())]
    Pem {
        /// The expected content: a certificate or a private key.
        what: &'static str,
        /// Path of the file.
        path: PathBuf,
        /// The underlying error.
        source: PemError,
    },
    /// The key does not match the certificate, or its type is not supported.
    #[error("the certificate and the key cannot be used together: {0}")]
    Mismatch(#[from] rustls::Error),
}

/// Builds a TLS 1.2 and 1.3 configuration that prefers HTTP/2 to HTTP/1.1. If the files change, the new
/// certificate is served within seconds. If the new files are unusable, a warning is logged and the previous
/// certificate stays in use.
///
/// # Errors
/// If a file cannot be read or the key does not match the certificate.
pub fn server_config(certificates: &Path, key: &Path) -> Result<Arc<ServerConfig>, TlsError> {
    let mut config = ServerConfig::builder_with_provider(Arc::new(ring::default_provider()))
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_cert_resolver(Arc::new(ReloadingCertResolver::open(certificates, key)?));
    config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    Ok(Arc::new(config))
}

/// A certificate resolver that reloads the certificate and key from their files.
#[derive(Debug)]
struct ReloadingCertResolver {
    files: PemPaths,
    served: RwLock<Arc<CertifiedKey>>,
    looked: Mutex<LastReloadCheck>,
}

/// The time of the last check, and a hash of the contents or error found, so that each change is logged once.
#[derive(Debug)]
struct LastReloadCheck {
    at: Instant,
    seen: blake3::Hash,
}

impl ReloadingCertResolver {
    fn open(certificates: &Path, key: &Path) -> Result<Self, TlsError> {
        let files = PemPaths { certificates: certificates.into(), key: key.into() };
        let contents = files.read()?;
        let served = RwLock::new(Arc::new(files.parse_certified_key(&contents)?));
        let looked = Mutex::new(LastReloadCheck { at: Instant::now(), seen: contents.hash() });
        Ok(Self { files, served, looked })
    }

    /// Reloads the certificate if the files have changed and are valid.
    fn reload_if_changed(&self, looked: &mut LastReloadCheck) {
        let found = self.files.read();
        let seen = match &found {
            Ok(contents) => contents.hash(),
            Err(wrong) => blake3::hash(wrong.to_string().as_bytes()),
        };
        if seen == looked.seen {
            return;
        }
        looked.seen = seen;
        match found.and_then(|contents| self.files.parse_certified_key(&contents)) {
            Ok(pair) => {
                *self.served.write() = Arc::new(pair);
                tracing::info!(file = %self.files.certificates.display(), "reloaded the HTTPS certificate");
            }
            Err(error) => {
                tracing::warn!(%error, "failed to load the changed HTTPS certificate; still serving the previous one");
            }
        }
    }
}

impl ResolvesServerCert for ReloadingCertResolver {
    fn resolve(&self, _client: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        // Other handshakes do not wait while one of them checks the files.
        if let Some(mut looked) = self.looked.try_lock()
            && looked.at.elapsed() >= RELOAD_CHECK_INTERVAL
        {
            looked.at = Instant::now();
            self.reload_if_changed(&mut looked);
        }
        Some(Arc::clone(&self.served.read()))
    }
}

/// Paths of the certificate chain and its key.
#[derive(Debug)]
struct PemPaths {
    certificates: PathBuf,
    key: PathBuf,
}

/// The contents of both files.
struct PemContents {
    certificates: Vec<u8>,
    key: Zeroizing<Vec<u8>>,
}

impl PemContents {
    fn hash(&self) -> blake3::Hash {
        let mut hasher = blake3::Hasher::new();
        hasher.update(&(self.certificates.len() as u64).to_le_bytes());
        hasher.update(&self.certificates).update(&self.key).finalize()
    }
}

impl PemPaths {
    fn read(&self) -> Result<PemContents, TlsError> {
        let certificates =
            std::fs::read(&self.certificates).map_err(|error| self.certificate_error(PemError::Io(error)))?;
        let key = std::fs::read(&self.key).map_err(|error| self.key_error(PemError::Io(error)))?;
        Ok(PemContents { certificates, key: Zeroizing::new(key) })
    }

    fn parse_certified_key(&self, contents: &PemContents) -> Result<CertifiedKey, TlsError> {
        let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&contents.certificates).collect();
        let chain =
            chain.and_then(|chain| if chain.is_empty() { Err(PemError::NoItemsFound) } else { Ok(chain) });
        let chain = chain.map_err(|source| self.certificate_error(source))?;
        let key = PrivateKeyDer::from_pem_slice(&contents.key).map_err(|source| self.key_error(source))?;
        Ok(CertifiedKey::from_der(chain, key, &ring::default_provider())?)
    }

    fn certificate_error(&self, source: PemError) -> TlsError {
        TlsError::Pem { what: "a certificate", path: self.certificates.clone(), source }
    }

    fn key_error(&self, source: PemError) -> TlsError {
        TlsError::Pem { what: "a private key", path: self.key.clone(), source }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Generates a certificate and its key, as PEM.
    fn self_signed_pem() -> (String, String) {
        let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
        (made.cert.pem(), made.signing_key.serialize_pem())
    }

    #[test]
    fn a_renewed_certificate_is_served_and_a_broken_one_is_not() {
        let folder = tempfile::tempdir().unwrap();
        let (certificate, key) = (folder.path().join("cert.pem"), folder.path().join("key.pem"));
        let write = |pair: &(String, String)| {
            std::fs::write(&certificate, &pair.0).unwrap();
            std::fs::write(&key, &pair.1).unwrap();
        };
        let (first, second) = (self_signed_pem(), self_signed_pem());
        write(&first);
        let renewed = ReloadingCertResolver::open(&certificate, &key).unwrap();
        let serves = |pair: &(String, String)| {
            renewed.reload_if_changed(&mut renewed.looked.lock());
            let served = Arc::clone(&renewed.served.read());
            served.cert[0] == CertificateDer::from_pem_slice(pair.0.as_bytes()).unwrap()
        };
        assert!(serves(&first));
        for half_written in [
            (second.0.clone(), first.1.clone()),
            (second.0[..second.0.len() / 2].to_owned(), second.1.clone()),
            (second.0.clone(), String::new()),
        ] {
            write(&half_written);
            assert!(serves(&first), "{half_written:?}");
        }
        std::fs::remove_file(&key).unwrap();
        assert!(serves(&first), "the key is missing for a moment");
        write(&second);
        assert!(serves(&second));
    }
}
