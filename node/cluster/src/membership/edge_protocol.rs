//! How an edge node exchanges its credential for a certificate.
//!
//! The edge node generates a key and sends it to a full node, with the credential's secret, as a join request.
//! The full node checks the secret against its copy of the directory and returns a short-lived certificate,
//! with which the edge node connects. Neither side stores anything.

use std::io;
use std::net::SocketAddr;
use std::str::FromStr;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use marquee_compile_once::compile_once;
use marquee_replication::transport::{EdgeAdmission, EdgeUplink, send_join_request};
use marquee_replication::trust::{
    ClusterAuthority, EdgeKey, Fingerprint, JoinSecret, JoinToken, TokenError, Validity,
};
use marquee_state::directory::{DirectoryView, EdgeCredentialRecord, TokenHash};
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use crate::rpc;

/// Lifetime of an edge node's certificate.
pub const CERTIFICATE_LIFETIME: Duration = Duration::from_secs(3_600);
/// Timeout for the certificate request, and for the connection that follows.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const CREDENTIAL_PREFIX: &str = "mqe1";
const JOIN_TOKEN_PREFIX: &str = "mqt1";

/// A reusable secret that admits edge nodes. It has the form of a join token with the prefix `mqe1`. The
/// directory stores its hash apart from those of join tokens, so neither can be used as the other.
#[derive(Debug, Clone)]
pub struct EdgeCredential(JoinToken);

/// Error returned when a text is not an edge credential.
#[derive(Debug, Clone, Copy, thiserror::Error)]
#[error(
    "the edge credential is incomplete or mistyped; create one with `marquee cluster edge-credential create NAME`"
)]
pub struct InvalidEdgeCredential;

impl EdgeCredential {
    /// Generates a credential for the cluster with this certificate authority.
    ///
    /// # Errors
    /// If the operating system provides no randomness.
    pub fn generate(authority: Fingerprint) -> Result<Self, TokenError> {
        JoinToken::generate(authority).map(Self)
    }

    /// Returns the hash that the directory stores.
    #[must_use]
    pub fn hash(&self) -> TokenHash {
        self.0.secret_hash()
    }

    /// Returns the text form, including the secret.
    #[must_use]
    pub fn expose(&self) -> String {
        self.0.to_string().replacen(JOIN_TOKEN_PREFIX, CREDENTIAL_PREFIX, 1)
    }

    /// Gets a certificate from the full node at `address`, and connects to that node with it.
    ///
    /// # Errors
    /// If the node is unreachable or rejects the credential.
    #[compile_once]
    pub async fn connect(&self, address: SocketAddr) -> io::Result<(EdgeUplink, EdgeAdmission)> {
        let authority = self.0.fingerprint();
        let key = EdgeKey::generate().map_err(io::Error::other)?;
        let request = CertificateRequest { edge_secret: self.0.secret().clone(), edge_key: key.public_key() };
        let response =
            send_join_request(address, authority, rpc::encode_message(&request), CONNECT_TIMEOUT).await;
        let certificate = rpc::decode_message::<Result<Bytes, String>>(&response.map_err(io::Error::other)?)
            .ok_or_else(|| io::Error::other("the node does not support edge nodes; upgrade it"))?
            .map_err(io::Error::other)?;
        let connecting = EdgeUplink::connect(address, authority, certificate.to_vec(), &key);
        tokio::time::timeout(CONNECT_TIMEOUT, connecting).await?
    }
}

impl FromStr for EdgeCredential {
    type Err = InvalidEdgeCredential;

    fn from_str(text: &str) -> Result<Self, InvalidEdgeCredential> {
        let body = text.trim().strip_prefix(CREDENTIAL_PREFIX).ok_or(InvalidEdgeCredential)?;
        let token = Zeroizing::new([JOIN_TOKEN_PREFIX, body].concat());
        token.parse::<JoinToken>().map(Self).map_err(|_mistyped| InvalidEdgeCredential)
    }
}

/// The field names distinguish this from the other requests on a join stream.
#[derive(Serialize, Deserialize)]
pub(crate) struct CertificateRequest {
    edge_secret: JoinSecret,
    edge_key: [u8; 32],
}

impl CertificateRequest {
    /// Returns the certificate in DER, or the reason for the rejection.
    pub(crate) fn answer(&self, authority: &ClusterAuthority, view: &DirectoryView) -> Result<Bytes, String> {
        let hash = self.edge_secret.hash();
        let id = EdgeCredentialRecord::id_for(&hash);
        if view.valid_edge_credential(id).is_none_or(|record| record.hash != hash) {
            return Err("the edge credential is unknown or was revoked".to_owned());
        }
        let validity = Validity::starting_at(SystemTime::now(), CERTIFICATE_LIFETIME);
        authority.issue_edge(id, self.edge_key, validity).map(Bytes::from).map_err(|error| error.to_string())
    }
}
