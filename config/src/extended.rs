//! The settings that the exhaustive [`Settings`](crate::Settings) lacks; see `docs/compatibility.md`.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use serde::{Deserialize, Deserializer, de};

use crate::{ByteSize, DomainName, Network, PeerName, SecretSource, SiteLogo};

/// The tables that have only extended settings.
pub(crate) const TABLES: &[&str] = &["cluster.repair", "cluster.shop", "cluster.site"];

/// The key that is an extended setting only if its value is not an IP address.
pub(crate) const ADVERTISE_KEY: &str = "network.advertise";

/// The key that is an extended setting only if its value is not a [`GatewayKind`](crate::GatewayKind).
pub(crate) const GATEWAY_KEY: &str = "cluster.payments.gateway";

/// The value of `cluster.payments.gateway` that turns the gateway off. Online orders then store it as their gateway.
pub const NO_GATEWAY: &str = "none";

macro_rules! extended_settings {
    ($($(#[$doc:meta])* $key:literal => $field:ident: $type:ty = $default:expr;)*) => {
        /// More settings, from any table of the configuration file.
        #[derive(Debug, Clone, PartialEq, Deserialize)]
        #[serde(default)]
        pub struct ExtendedSettings {
            $(
                #[doc = concat!("`", $key, "`.")]
                $(#[$doc])*
                #[serde(rename = $key)]
                pub $field: $type,
            )*
        }

        impl Default for ExtendedSettings {
            fn default() -> Self {
                Self { $($field: $default),* }
            }
        }

        impl ExtendedSettings {
            /// Returns this node's own settings with the `[cluster.…]` settings of `other`.
            pub(crate) fn with_cluster_of(&self, other: &Self) -> Self {
                let mut combined = self.clone();
                $(if $key.starts_with("cluster.") {
                    combined.$field.clone_from(&other.$field);
                })*
                combined
            }
        }

        /// The full dotted key of each extended setting.
        pub(crate) const KEYS: &[&str] = &[$($key),*];
    };
}

extended_settings! {
    /// The DNS resolver that checks sellers' host names. `None` means the system's.
    "node.dns_resolver" => dns_resolver: Option<SocketAddr> = None;
    /// The directory of Fluent files that add languages or replace built-in texts. It is read at startup.
    "node.languages" => languages: Option<PathBuf> = None;
    /// The load balancers whose connections must start with a PROXY protocol header.
    "http.proxy_protocol_from" => proxy_protocol_from: Vec<Network> = Vec::new();
    /// A city-level MMDB file, with which the DNS server locates clients outside the listed networks.
    "dns.geoip_database" => geoip_database: Option<PathBuf> = None;
    /// Set only if the value is a host name.
    "network.advertise" => advertised_name: Option<PeerName> = None;
    /// Read it through [`ShopNames`](crate::ShopNames), which also covers an empty list.
    "cluster.shop.hosts" => shop_hosts: Vec<DomainName> = Vec::new();
    /// The name that buyers see. Empty means the product's name.
    "cluster.site.name" => site_name: String = String::new();
    /// The brand color as `#rrggbb`, or empty.
    "cluster.site.color" => site_color: String = String::new();
    /// Nodes keep and serve the image while this setting refers to it.
    "cluster.site.logo" => site_logo: Option<SiteLogo> = None;
    /// The id of the organization whose storefront replaces the marketplace, or empty.
    "cluster.site.single_seller" => single_seller: String = String::new();
    /// The quota on the catalog of an organizer account's own organization. 0 means no limit.
    "cluster.catalog.size" => catalog_size: ByteSize = ByteSize::mib(1_024);
    /// The same quota for an approved organization that was created by sign-up.
    "cluster.catalog.signed_up_size" => signed_up_catalog_size: ByteSize = ByteSize::mib(32);
    /// The same quota before approval.
    "cluster.catalog.applicant_size" => applicant_catalog_size: ByteSize = ByteSize::kib(256);
    /// The allowance of imported orders with an e-mail address, for an organizer account. 0 means no limit.
    "cluster.catalog.imported_emails" => imported_emails: u64 = 500_000;
    /// The same allowance for an organization that was created by sign-up.
    "cluster.catalog.signed_up_imported_emails" => signed_up_imported_emails: u64 = 25_000;
    /// Whether an organization that was created by sign-up needs a connected account for paid online sales.
    "cluster.organizations.require_connected_account" => require_connected_account: bool = false;
    /// When the operator pays sellers without a connected account, in the operator's own words.
    "cluster.organizations.payout_schedule" => payout_schedule: String = String::new();
    /// Whether the value is [`NO_GATEWAY`]. [`Payments`](crate::Payments) then does not apply.
    #[serde(deserialize_with = "is_no_gateway")]
    "cluster.payments.gateway" => has_no_gateway: bool = false;
    /// The session token of temporary S3 credentials.
    "cluster.archive.session_token" => archive_session_token: Option<SecretSource> = None;
    /// How long a problem must last before the operators are e-mailed. Zero turns these e-mails off.
    #[serde(with = "crate::duration")]
    "cluster.mail.alert_after" => alert_after: Duration = Duration::from_secs(300);
    /// Whether the cluster replaces the replicas of dead nodes, and spreads data over new nodes.
    "cluster.repair.enabled" => repair_enabled: bool = false;
    /// How long a node must be unreachable before its replicas are replaced.
    #[serde(with = "crate::duration")]
    "cluster.repair.dead_after" => repair_dead_after: Duration = Duration::from_secs(300);
}

fn is_no_gateway<'de, D: Deserializer<'de>>(deserializer: D) -> Result<bool, D::Error> {
    match String::deserialize(deserializer)?.as_str() {
        NO_GATEWAY => Ok(true),
        other => Err(de::Error::unknown_variant(other, &["sandbox", "stripe", NO_GATEWAY])),
    }
}
