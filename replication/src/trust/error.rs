//! Certificate and key errors.

use crate::identity::NodeId;

/// An error creating, parsing or installing an authority or a node identity.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum TrustError {
    /// The cluster name is not valid in a certificate.
    #[error(
        "{0:?} cannot be a cluster's name: use 1 to 40 small letters, digits and hyphens, beginning with a letter"
    )]
    ClusterName(String),
    /// The PEM text lacks a required part.
    #[error("the text holds no {0}; it may be cut off, or another file")]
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
    #[error("the certificate names no node of a cluster")]
    Nameless,
    /// The identity belongs to another node or cluster.
    #[error("this is the identity of {found} of another node or cluster; {expected} keeps its own")]
    Foreign {
        /// The node whose identity is installed.
        expected: NodeId,
        /// The node whose identity was offered.
        found: NodeId,
    },
    /// A certificate could not be issued.
    #[error("the certificate could not be made")]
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
