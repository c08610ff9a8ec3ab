//! Applies the process's [trusted CAs](marquee_outbound::trust) to SMTP connections.

use lettre::transport::smtp::client::{Certificate, Tls, TlsParameters};
use lettre::transport::smtp::{AsyncSmtpTransportBuilder, Error};
use lettre::{AsyncSmtpTransport, Tokio1Executor};
use marquee_outbound::trust;
use url::Url;

/// Starts a transport for a server URL. `lettre` on its own trusts only Mozilla's roots, so the TLS parameters
/// that it derives from the URL are replaced.
pub(crate) fn transport_builder(url: &str) -> Result<AsyncSmtpTransportBuilder, Error> {
    let builder = AsyncSmtpTransport::<Tokio1Executor>::from_url(url)?;
    // `lettre` has already rejected invalid URLs and unknown TLS modes.
    let Ok(url) = Url::parse(url) else { return Ok(builder) };
    let starttls = url.query_pairs().find(|(key, _value)| key == "tls").map(|(_key, value)| value);
    let mode: fn(TlsParameters) -> Tls = match (url.scheme(), starttls.as_deref()) {
        ("smtps", _) => Tls::Wrapper,
        (_, Some("opportunistic")) => Tls::Opportunistic,
        (_, Some(_required)) => Tls::Required,
        (_, None) => return Ok(builder),
    };
    let mut parameters = TlsParameters::builder(url.host_str().unwrap_or_default().to_owned());
    for certificate in trust::local_certificates() {
        parameters = parameters.add_root_certificate(Certificate::from_der(certificate.to_vec())?);
    }
    Ok(builder.tls(mode(parameters.build()?)))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use tokio::net::TcpListener;
    use tokio_rustls::TlsAcceptor;
    use tokio_rustls::rustls::pki_types::PrivatePkcs8KeyDer;
    use tokio_rustls::rustls::{ServerConfig, crypto};

    use super::*;

    /// Returns whether an SMTP client completes the handshake with `acceptor`.
    async fn completes_handshake(acceptor: &TlsAcceptor) -> bool {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("smtps://{}", listener.local_addr().unwrap());
        let transport = transport_builder(&url).unwrap().build::<Tokio1Executor>();
        let accept = async { acceptor.accept(listener.accept().await.unwrap().0).await.is_ok() };
        tokio::join!(accept, transport.test_connection()).0
    }

    #[tokio::test]
    async fn a_private_certificate_is_accepted_only_after_its_ca_file_is_added() {
        let issued = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
        let key = PrivatePkcs8KeyDer::from(issued.signing_key.serialize_der());
        let config = ServerConfig::builder_with_provider(Arc::new(crypto::ring::default_provider()))
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(vec![issued.cert.der().clone()], key.into())
            .unwrap();
        let acceptor = TlsAcceptor::from(Arc::new(config));
        assert!(!completes_handshake(&acceptor).await);

        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), issued.cert.pem()).unwrap();
        trust::add_ca_file(file.path()).unwrap();
        assert!(completes_handshake(&acceptor).await);
    }
}
