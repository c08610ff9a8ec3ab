//! Certificate and key errors.

use crate::identity::NodeId;

/// An error creating, parsing or installing an authority or a node identity.
#[derive(Debug, thiserror::Error)]
pub enum TrustError {
    /// The cluster name is not valid in a certificate.
    #[error(
        "{0:?} is not a valid cluster name: use 1 to 40 lowercase letters, digits and hyphens, starting \
         with a letter"
    )]
    ClusterName(String),
    /// The PEM text lacks a required part.
    #[error("the PEM text contains no {0}; it may be truncated or from the wrong file")]
    Missing(&'static str),
    /// A certificate or key is malformed.
    #[error("the {what} cannot be read: {reason}")]
    Damaged {
        /// The part that is malformed.
        what: &'static str,
        /// The parser's error message.
        reason: String,
    },
    /// The certificate does not name a node of the cluster.
    #[error("the certificate does not name a cluster node")]
    Nameless,
    /// The identity belongs to another node or cluster.
    #[error(
        "the identity of {found} belongs to another node or cluster; {expected} keeps its current identity"
    )]
    Foreign {
        /// The node whose identity is installed.
        expected: NodeId,
        /// The node whose identity was offered.
        found: NodeId,
    },
    /// A certificate could not be issued.
    #[error("failed to issue the certificate")]
    Issue(#[source] rcgen::Error),
    /// The key or the certificate cannot be used for TLS.
    #[error("the certificate cannot be used")]
    Tls(#[from] rustls::Error),
    /// The authority's certificate cannot be used as a trust anchor.
    #[error("the authority's certificate cannot be used: {0}")]
    Verifier(#[from] rustls::client::VerifierBuilderError),
    /// The renewed identity could not be saved.
    #[error("the renewed identity could not be written")]
    Keep(#[source] std::io::Error),
    /// The issued credentials could not be saved.
    #[error("{0}")]
    Unwritten(String),
}
