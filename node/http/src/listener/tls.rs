//! TLS for the listener, with the certificate chain and key loaded from PEM files or obtained through ACME.
//!
//! Certificates expire within weeks, and renewal tools replace the files. The files are therefore rechecked
//! as connections arrive, and a changed certificate is served without a restart.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use jiff::Timestamp;
use marquee_config::Acme;
use parking_lot::{Mutex, RwLock};
use rustls::ServerConfig;
use rustls::client::verify_server_name;
use rustls::crypto::ring;
use rustls::pki_types::pem::{Error as PemError, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::{ClientHello, ParsedCertificate, ResolvesServerCert};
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
    let served = Arc::<PublicCertificate>::default();
    served.watch_files(certificates, key)?;
    Ok(Arc::new(server_config_with_resolver(served)?))
}

/// Like [`server_config`], but `resolver` chooses the certificate for each handshake.
///
/// # Errors
/// If the cryptography provider lacks TLS 1.2 and 1.3.
pub fn server_config_with_resolver(resolver: Arc<dyn ResolvesServerCert>) -> Result<ServerConfig, TlsError> {
    let mut config = ServerConfig::builder_with_provider(Arc::new(ring::default_provider()))
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_cert_resolver(resolver);
    config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    Ok(config)
}

/// A certificate chain with its private key.
#[derive(Debug, Clone)]
pub struct Certificate {
    key: Arc<CertifiedKey>,
    validity: Option<Range<Timestamp>>,
}

impl Certificate {
    /// Reads the chain and the key from PEM files. Both may be in the same file.
    ///
    /// # Errors
    /// If a file cannot be read or the key does not match the certificate.
    pub fn read(certificates: &Path, key: &Path) -> Result<Self, TlsError> {
        let files = PemPaths { certificates: certificates.into(), key: key.into() };
        files.parse_certificate(&files.read()?)
    }

    /// Parses PEM text that has both the chain and the key. `file` is the file name used in errors.
    ///
    /// # Errors
    /// If either is missing or the key does not match the certificate.
    pub fn from_pem(pem: &[u8], file: &Path) -> Result<Self, TlsError> {
        let files = PemPaths { certificates: file.into(), key: file.into() };
        let pem = Zeroizing::new(pem.to_vec());
        files.parse_certificate(&PemContents { certificates: pem.clone(), key: pem })
    }

    /// Returns the period in which clients accept the certificate, or `None` if its dates cannot be parsed.
    #[must_use]
    pub fn validity(&self) -> Option<Range<Timestamp>> {
        self.validity.clone()
    }

    pub(crate) fn is_valid_now(&self) -> bool {
        self.validity.as_ref().is_some_and(|validity| validity.contains(&Timestamp::now()))
    }

    /// Returns whether the certificate is issued for `host`, a domain name or an IP address.
    #[must_use]
    pub fn covers(&self, host: &str) -> bool {
        let parsed = self.key.end_entity_cert().and_then(ParsedCertificate::try_from);
        match (parsed, ServerName::try_from(host)) {
            (Ok(parsed), Ok(name)) => verify_server_name(&parsed, &name).is_ok(),
            (Err(_), _) | (_, Err(_)) => false,
        }
    }
}

/// The certificate that the HTTPS listener serves. It is empty if the node does not terminate TLS, and until
/// ACME has issued the first certificate.
#[derive(Debug, Default)]
pub struct PublicCertificate {
    served: RwLock<Option<Certificate>>,
    /// The cluster's certificate for the shop's hosts.
    shared: RwLock<Option<Certificate>>,
    /// The certificates of storefronts, by host name.
    sellers: RwLock<BTreeMap<String, Certificate>>,
    watched: Mutex<Option<WatchedFiles>>,
}

#[derive(Debug)]
struct WatchedFiles {
    paths: PemPaths,
    checked_at: Instant,
    /// Hash of the contents or error last found, so that each change is logged once.
    seen: blake3::Hash,
}

impl PublicCertificate {
    /// Returns the expiry time of the certificate being served. Cheap enough to call for every request.
    #[must_use]
    pub fn expires_at(&self) -> Option<Timestamp> {
        Some(self.current()?.validity?.end)
    }

    /// Returns the node's own certificate, or the shared one if it has no other.
    #[must_use]
    pub fn current(&self) -> Option<Certificate> {
        // Other handshakes do not wait while one of them checks the files.
        if let Some(mut watched) = self.watched.try_lock()
            && let Some(files) = watched.as_mut()
            && files.checked_at.elapsed() >= RELOAD_CHECK_INTERVAL
        {
            files.checked_at = Instant::now();
            self.reload_if_changed(files);
        }
        let own = self.served.read().clone();
        own.or_else(|| self.shared.read().clone())
    }

    /// Returns the certificate for a client that requests `host`. If both certificates are valid for it, that is the
    /// newer one. If neither covers it, the node's own is preferred.
    #[must_use]
    pub fn for_host(&self, host: &str) -> Option<Certificate> {
        if let Some(certificate) = self.sellers.read().get(host) {
            return Some(certificate.clone());
        }
        let own = self.current()?;
        let Some(shared) = self.shared.read().clone() else { return Some(own) };
        let rank = |certificate: &Certificate| {
            let covers = certificate.covers(host);
            let valid_from = certificate.validity().filter(|_validity| covers).map(|validity| validity.start);
            (covers, certificate.is_valid_now(), valid_from)
        };
        Some(if rank(&shared) > rank(&own) { shared } else { own })
    }

    /// Serves `certificate` to new connections that request one of its names.
    pub fn replace_shared(&self, certificate: Certificate) {
        *self.shared.write() = Some(certificate);
    }

    /// Serves `certificate` to new connections that request a seller's host name, or withdraws it.
    pub fn set_for_seller(&self, host: &str, certificate: Option<Certificate>) {
        match certificate {
            Some(certificate) => self.sellers.write().insert(host.to_owned(), certificate),
            None => self.sellers.write().remove(host),
        };
    }

    /// Serves `certificate` to new connections.
    pub fn replace(&self, certificate: Certificate) {
        *self.served.write() = Some(certificate);
    }

    /// Serves the certificate in the given PEM files, and reloads it when they change.
    ///
    /// # Errors
    /// If a file cannot be read or the key does not match the certificate.
    pub fn watch_files(&self, certificates: &Path, key: &Path) -> Result<(), TlsError> {
        let paths = PemPaths { certificates: certificates.into(), key: key.into() };
        let contents = paths.read()?;
        self.replace(paths.parse_certificate(&contents)?);
        *self.watched.lock() =
            Some(WatchedFiles { paths, checked_at: Instant::now(), seen: contents.hash() });
        Ok(())
    }

    /// Reloads the certificate if the files have changed and are valid.
    fn reload_if_changed(&self, files: &mut WatchedFiles) {
        let found = files.paths.read();
        let seen = match &found {
            Ok(contents) => contents.hash(),
            Err(wrong) => blake3::hash(wrong.to_string().as_bytes()),
        };
        if seen == files.seen {
            return;
        }
        files.seen = seen;
        match found.and_then(|contents| files.paths.parse_certificate(&contents)) {
            Ok(certificate) => {
                self.replace(certificate);
                tracing::info!(file = %files.paths.certificates.display(), "reloaded the HTTPS certificate");
            }
            Err(error) => {
                tracing::warn!(%error, "failed to load the changed HTTPS certificate; still serving the previous one");
            }
        }
    }
}

impl ResolvesServerCert for PublicCertificate {
    fn resolve(&self, client: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        self.for_host(client.server_name().unwrap_or_default()).map(|certificate| certificate.key)
    }
}

/// Returns the file that holds the certificate chain and key obtained through ACME. Each ACME server has its own
/// subdirectory, so a node that switches servers does not keep the old certificate or account.
#[must_use]
pub fn acme_certificate_file(data_dir: &Path, acme: &Acme) -> PathBuf {
    let server = blake3::hash(acme.directory.as_bytes()).to_hex();
    data_dir.join("acme").join(&server.as_str()[..16]).join("certificate.pem")
}

/// Returns the period in which clients accept a DER certificate, or `None` if it cannot be parsed.
#[must_use]
pub fn parse_validity(certificate: &[u8]) -> Option<Range<Timestamp>> {
    let (_rest, parsed) = x509_parser::parse_x509_certificate(certificate).ok()?;
    let start = Timestamp::from_second(parsed.validity().not_before.timestamp()).ok()?;
    // A certificate that never expires ends on 9999-12-31, which is just beyond the range of `Timestamp`.
    Some(start..Timestamp::from_second(parsed.validity().not_after.timestamp()).unwrap_or(Timestamp::MAX))
}

/// Paths of the certificate chain and its key.
#[derive(Debug)]
struct PemPaths {
    certificates: PathBuf,
    key: PathBuf,
}

/// The contents of both files.
struct PemContents {
    certificates: Zeroizing<Vec<u8>>,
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
        Ok(PemContents { certificates: Zeroizing::new(certificates), key: Zeroizing::new(key) })
    }

    fn parse_certificate(&self, contents: &PemContents) -> Result<Certificate, TlsError> {
        let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&contents.certificates).collect();
        let chain =
            chain.and_then(|chain| if chain.is_empty() { Err(PemError::NoItemsFound) } else { Ok(chain) });
        let chain = chain.map_err(|source| self.certificate_error(source))?;
        let key = PrivateKeyDer::from_pem_slice(&contents.key).map_err(|source| self.key_error(source))?;
        let validity = parse_validity(&chain[0]);
        Ok(Certificate {
            key: Arc::new(CertifiedKey::from_der(chain, key, &ring::default_provider())?),
            validity,
        })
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
    fn the_served_certificate_reports_its_expiry_and_names() {
        let mut params = rcgen::CertificateParams::new(["tickets.example.com".to_owned()]).unwrap();
        params.not_after = rcgen::date_time_ymd(2031, 5, 6);
        let key = rcgen::KeyPair::generate().unwrap();
        let pem = format!("{}{}", key.serialize_pem(), params.self_signed(&key).unwrap().pem());
        let certificate = Certificate::from_pem(pem.as_bytes(), Path::new("both.pem")).unwrap();
        assert!(certificate.covers("tickets.example.com") && !certificate.covers("example.com"));
        let served = PublicCertificate::default();
        assert_eq!(served.expires_at(), None);
        served.replace(certificate);
        assert_eq!(served.expires_at().unwrap().to_string(), "2031-05-06T00:00:00Z");
    }

    #[test]
    fn a_renewed_certificate_is_served_and_a_broken_one_is_not() {
        let folder = tempfile::tempdir().unwrap();
        let certificate = folder.path().join("cert.pem");
        let key = folder.path().join("key.pem");
        let write = |pair: &(String, String)| {
            std::fs::write(&certificate, &pair.0).unwrap();
            std::fs::write(&key, &pair.1).unwrap();
        };
        let first = self_signed_pem();
        let second = self_signed_pem();
        write(&first);
        let renewed = PublicCertificate::default();
        renewed.watch_files(&certificate, &key).unwrap();
        let serves = |pair: &(String, String)| {
            renewed.reload_if_changed(renewed.watched.lock().as_mut().unwrap());
            let served = renewed.current().unwrap().key;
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
