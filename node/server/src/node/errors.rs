//! The errors of opening a node and of serving requests.

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;

use marquee_cluster::membership::identity::MembershipFileError;
use marquee_cluster::membership::net::NetError;
use marquee_config::SecretError;
use marquee_http::listener::tls::TlsError;
use marquee_mail::MailerConfigError;
use marquee_outbound::trust::CaFileError;
use marquee_payments::InvalidOptions;
use marquee_replication::{NodeId, StoreError, StoreFailure, WeakKeyError};
use marquee_search::index::IndexError;
use marquee_state::accounts::passwords::HashingFailed;
use marquee_state::keys::KeyError;
use marquee_webhooks::RelayConfigError;

use crate::backup::ArchiveError;
use crate::dns;
use crate::groups::BuildError;

/// Error returned when a node fails to open.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// The keys in the data directory are unusable.
    #[error(transparent)]
    Keys(#[from] KeyError),
    /// Password hashing fails with the configured cost.
    #[error("invalid settings in cluster.accounts.password")]
    Passwords(#[from] HashingFailed),
    /// The storage key cannot be loaded.
    #[error(transparent)]
    StorageKey(#[from] marquee_config::KeyError),
    /// The storage key is too weak.
    #[error(transparent)]
    WeakKey(#[from] WeakKeyError),
    /// The storage failed to open.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The node's own group failed to open.
    #[error(transparent)]
    Build(#[from] BuildError),
    /// The cluster membership files are unusable.
    #[error(transparent)]
    Belonging(#[from] MembershipFileError),
    /// Cluster networking failed to start.
    #[error(transparent)]
    Net(#[from] NetError),
    /// The configuration has a `[network]` section, but the data directory belongs to no cluster.
    #[error(
        "the configuration has a [network] section, but {} belongs to no cluster; create one with \
         `marquee cluster init --name NAME`, or join one with `marquee cluster join ADDRESS --token TOKEN`",
        folder.display()
    )]
    NotJoined {
        /// The data directory.
        folder: PathBuf,
    },
    /// The data directory belongs to a cluster, but the configuration has no `[network]` section.
    #[error("{} belongs to a cluster, but the configuration has no [network] section; add one so that peers can \
     reach this node", folder.display())]
    NoNetwork {
        /// The data directory.
        folder: PathBuf,
    },
    /// The search index is unusable.
    #[error(transparent)]
    Index(#[from] IndexError),
    /// A configured secret cannot be read.
    #[error(transparent)]
    Secret(#[from] SecretError),
    /// The extra CA certificates are unusable.
    #[error("invalid setting node.extra_ca_file")]
    ExtraCa(#[from] CaFileError),
    /// The e-mail settings are invalid.
    #[error("invalid settings in cluster.mail")]
    Mail(#[from] MailerConfigError),
    /// The relay settings are invalid.
    #[error("invalid settings in cluster.relay")]
    Relay(#[from] RelayConfigError),
    /// The wallet settings are invalid.
    #[error("invalid settings in cluster.wallets")]
    Wallets(#[from] marquee_wallets::SetupError),
    /// The payment gateway settings are invalid.
    #[error("invalid settings in cluster.payments")]
    Gateway(#[from] InvalidOptions),
}

/// The reason a node failed to start serving, or stopped.
#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    /// The TLS certificate is unusable.
    #[error(transparent)]
    Tls(#[from] TlsError),
    /// The OpenAPI document cannot be serialized.
    #[error("cannot generate the OpenAPI document")]
    Documentation(#[from] serde_json::Error),
    /// The archive's settings or secrets are unusable.
    #[error("invalid settings in cluster.archive")]
    Archive(#[from] ArchiveError),
    /// The DNS zone is invalid.
    #[error(transparent)]
    Zone(#[from] dns::ZoneError),
    /// The DNS port cannot be bound.
    #[error(transparent)]
    Dns(#[from] dns::BindError),
    /// The monitoring port cannot be bound.
    #[error("http.monitor: cannot listen on {address}")]
    Monitor {
        /// The configured listen address.
        address: SocketAddr,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// The other nodes permanently reject this one.
    #[error(transparent)]
    Barred(MembershipFileError),
    /// The same node is already running elsewhere.
    #[error(
        "{by} rejected this node: it is already running from another copy of its data directory. Stop \
         one of the two permanently"
    )]
    Twin {
        /// The peer that detected the duplicate.
        by: NodeId,
    },
    /// The storage failed while the node was serving.
    #[error("stopping because of a storage failure; acknowledged writes are safe")]
    Storage(#[from] StoreFailure),
}
