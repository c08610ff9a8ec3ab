//! Node configuration: one TOML file, read once at startup, parsed into types and validated as a whole.
//!
//! Every setting has a default suited to a small production node, so a file only needs the settings that
//! differ. The commented samples in this crate (`config/node.toml`, `config/demo.toml`) list every setting
//! and its default; a test keeps them accurate.
//!
//! There are two kinds of settings:
//!
//! - **Node** settings: [`Node`] (name and location), [`Http`], [`NodeNetwork`], [`Dns`], [`Storage`],
//!   [`Limits`], [`Logging`]. They may differ between nodes.
//! - **Cluster** settings, under `[cluster.…]`: [`SalesDefaults`], [`Accounts`], [`Payments`], [`Mail`], [`RelaySettings`],
//!   [`VisitorQuotas`], [`Wallets`], [`Webhooks`], [`Replication`], [`ArchiveSettings`], [`Region`]s, `CredentialLifetimes`. A cluster replicates them as [`SharedSettings`].
//!   A venue's home node can change, and a failover must not change the rules for customers.
//!
//! # Validation
//!
//! Unknown keys and out-of-range values are rejected. A `ConfigError` gives the file, line, column and key, and
//! describes the accepted values:
//!
//! ```text
//! config/node.toml:12:10: http.listen: "localhost" is not an address; write an IP address and a port, such as 0.0.0.0:8080
//! ```
//!
//! Values are parsed into types that cannot hold an invalid value ([`ListenAddress`], [`PublicUrl`],
//! [`Network`], `NodeName`). Durations are [`std::time::Duration`], written as `"10m"` or `"250ms"`. Sizes
//! are [`ByteSize`], written as `"1MiB"`. Secrets ([`Secret`]) never appear in logs: the file specifies where
//! to find each one ([`SecretSource`]), and the node reads it at startup.
//!
//! This crate does not read the clock, the network or the command line. There is no reload: changes to the
//! file take effect after a restart.

mod settings;
mod sharing;

mod accounts;
mod archive;
mod dns;
mod http;
mod limits;
mod logging;
mod mail;
mod network;
mod node;
mod organizations;
mod payments;
mod planning;
mod quotas;
mod redaction;
mod regions;
mod relay;
mod replication;
mod retention;
mod seller;
mod selling;
mod shop;
mod site;
mod storage;
mod tills;
mod wallets;
mod webhooks;

mod byte_size;
mod duration;
mod error;
mod location;
mod secret;

pub use accounts::{Accounts, PasswordCost};
pub use archive::{ArchiveKey, ArchiveSettings};
pub use byte_size::ByteSize;
pub use dns::{Dns, DomainName};
pub(crate) use error::ConfigError;
pub use http::{Acme, Http, ListenAddress, Network, NotAListenAddress, NotAPublicUrl, PublicUrl, Tls};
pub use limits::{Limits, RateLimit};
pub use location::Location;
pub use logging::{LogFormat, Logging};
pub use mail::{Dkim, Mail, MailServer};
pub use network::{Advertised, NodeNetwork, NotAPeerName, PeerName};
pub(crate) use node::RegionName;
pub use node::{FailoverMode, InvalidName, Node};
pub use organizations::{OrganizationSettings, SignUpMode};
pub use payments::{GatewayKind, NO_GATEWAY, Payments};
pub use planning::Planning;
pub use quotas::CatalogQuotas;
pub use quotas::VisitorQuotas;
pub use regions::Region;
pub use relay::RelaySettings;
pub(crate) use replication::CredentialLifetimes;
pub use replication::{Repair, Replication};
pub use retention::Retention;
pub use secret::{Secret, SecretError, SecretSource};
pub use seller::Seller;
pub use selling::SalesDefaults;
pub use settings::{Cluster, Settings};
pub use sharing::recovery::{RecoveredConfiguration, RecoveryFile, RecoveryFileError, RecoveryPaths};
pub use sharing::values::{InvalidSetting, SharedSettings};
pub use sharing::{ClusterSettingsExport, SettingsSource};
pub use shop::{Shop, ShopNames};
pub use site::{Site, SiteLogo};
pub use storage::{Encryption, KeyError, Storage, StorageKey};
pub use tills::{CashDrawer, TerminalKind, TillDevices};
pub use wallets::{AppleWallet, GoogleWallet, WalletKind, Wallets};
pub use webhooks::{AllowedEndpoints, Webhooks};
