//! The top-level configuration and its loader.

use std::collections::BTreeMap;
use std::path::Path;

use serde::Deserialize;

use crate::error::{ConfigError, LoadError, TomlDocument, ValidationRule, rule};
use crate::quotas::VisitorQuotas;
use crate::tills::{self, TillDevices};
use crate::{
    Accounts, ArchiveSettings, CatalogQuotas, CredentialLifetimes, Dns, FailoverMode, Http, Limits, Logging,
    Mail, Node, NodeNetwork, OrganizationSettings, Payments, Planning, PublicUrl, Region, RegionName,
    RelaySettings, Repair, Replication, Retention, SalesDefaults, Seller, Shop, Site, Storage, Wallets,
    Webhooks, regions,
};

/// The complete configuration of a node.
#[derive(Debug, Clone, Default, PartialEq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Settings {
    /// This node's name and location.
    pub node: Node,
    /// HTTP listener and proxies.
    pub http: Http,
    /// Traffic between nodes. `None` for a standalone node.
    pub network: Option<NodeNetwork>,
    /// The built-in DNS server.
    pub dns: Dns,
    /// Data directory, encryption and cache.
    pub storage: Storage,
    /// Size limits, rate limits and timeouts.
    pub limits: Limits,
    /// Log level and format.
    pub logging: Logging,
    /// Devices of the tills whose home node is this node.
    pub tills: Vec<TillDevices>,
    /// Settings that must be identical on every node of a cluster.
    pub cluster: Cluster,
}

/// Settings that must be identical on every node of a cluster.
#[derive(Debug, Clone, Default, PartialEq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Cluster {
    /// Default sales terms.
    pub selling: SalesDefaults,
    /// Quotas on each organizer's catalog data.
    pub catalog: CatalogQuotas,
    /// Authentication of customers and organizers.
    pub accounts: Accounts,
    /// Sign-up of organizations, and the operator's fee.
    pub organizations: OrganizationSettings,
    /// The payment gateway.
    pub payments: Payments,
    /// E-mail delivery.
    pub mail: Mail,
    /// SMS and push delivery.
    pub relay: RelaySettings,
    /// Quotas on the e-mails, SMS and free bookings that visitors can cause.
    pub visitor_quotas: VisitorQuotas,
    /// Webhook delivery to organizers' endpoints.
    pub webhooks: Webhooks,
    /// Apple Wallet and Google Wallet passes.
    pub wallets: Wallets,
    /// The seller's identity and legal pages.
    pub seller: Seller,
    /// Retention periods for personal data.
    pub retention: Retention,
    /// Replica count and WAN mode.
    pub replication: Replication,
    /// Capacity figures for planning on-sales.
    pub planning: Planning,
    /// Continuous backup.
    pub archive: ArchiveSettings,
    /// Regions, by name.
    pub regions: BTreeMap<RegionName, Region>,
    /// Lifetimes of node certificates and join tokens.
    pub trust: CredentialLifetimes,
    /// Automatic replacement of replicas.
    pub repair: Repair,
    /// The shop's host names.
    pub shop: Shop,
    /// The site's brand.
    pub site: Site,
}

impl Settings {
    /// Reads and validates the file at `path`.
    ///
    /// # Errors
    /// `LoadError` if the file is unreadable, empty or invalid. Only the first error is reported.
    pub fn load(path: &Path) -> Result<Self, LoadError> {
        let file = path.display().to_string();
        match std::fs::read_to_string(path) {
            // Reject an empty file: with all defaults, the node would silently use the sandbox gateway and an
            // empty data directory.
            Ok(text) if text.trim().is_empty() => Err(LoadError::Empty { file }),
            Ok(text) => Ok(Self::parse(&text, &file)?),
            Err(source) => Err(LoadError::Unreadable { file, source }),
        }
    }

    /// Parses and validates `text`. `file` is the file name used in errors.
    ///
    /// # Errors
    /// The first `ConfigError`.
    pub fn parse(text: &str, file: &str) -> Result<Self, ConfigError> {
        let document = TomlDocument::new(text, file)?;
        let settings = document.parse_settings()?;
        let broken = settings.validation_rules().find(|rule| !rule.holds);
        broken.map_or(Ok(settings), |broken| Err(document.error_for_rule(&broken)))
    }

    /// Returns the rules that types cannot enforce: ranges, and dependencies between settings.
    fn validation_rules(&self) -> impl Iterator<Item = ValidationRule> {
        let cluster = &self.cluster;
        self.http
            .validation_rules()
            .into_iter()
            .chain(self.network.iter().flat_map(NodeNetwork::validation_rules))
            .chain(self.dns.validation_rules())
            .chain(self.storage.validation_rules())
            .chain(self.limits.validation_rules())
            .chain(self.logging.validation_rules())
            .chain(tills::validation_rules(&self.tills))
            .chain(cluster.selling.validation_rules())
            .chain(cluster.accounts.validation_rules())
            .chain(cluster.organizations.validation_rules())
            .chain(cluster.payments.validation_rules())
            .chain(cluster.mail.validation_rules())
            .chain(cluster.relay.validation_rules(&cluster.mail))
            .chain(cluster.webhooks.validation_rules())
            .chain(cluster.wallets.validation_rules())
            .chain(cluster.seller.validation_rules())
            .chain(cluster.retention.validation_rules())
            .chain(cluster.replication.validation_rules())
            .chain(cluster.planning.validation_rules())
            .chain(cluster.archive.validation_rules())
            .chain(regions::validation_rules(&cluster.regions, &self.node.region))
            .chain(cluster.trust.validation_rules())
            .chain([cookie_domain_rule(self)])
            .chain(crate::shop::validation_rules(self))
            .chain(crate::site::validation_rules(&cluster.site))
            .chain(cluster.repair.validation_rules())
    }
}

/// Requires the public URL to be within the cookie domain. Browsers reject the cookie otherwise. A box office is exempt,
/// because it should not see the shop's cookies.
pub(crate) fn cookie_domain_rule(settings: &Settings) -> ValidationRule {
    let domain = settings.cluster.accounts.cookie_domain.as_ref();
    let host = settings.http.public_url.as_ref().map(PublicUrl::host);
    rule(
        "cluster.accounts.cookie_domain",
        settings.node.group == FailoverMode::Solo
            || domain.is_none_or(|domain| host.is_some_and(|host| domain.contains_host(host))),
        "must be the domain of every node's http.public_url",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the error message for the invalid configuration `text`.
    fn error_message(text: &str) -> String {
        Settings::parse(text, "x.toml").expect_err("the configuration should be rejected").to_string()
    }

    #[test]
    fn empty_text_parses_to_valid_defaults() {
        assert_eq!(Settings::parse("", "x.toml").unwrap(), Settings::default());
    }

    #[test]
    fn error_reports_file_line_column_and_key() {
        let text = "[node]\nname = \"a\"\n\n[http]\nlisten = \"localhost\"\n";
        let found = Settings::parse(text, "config/x.toml").unwrap_err();
        assert_eq!(
            (found.file.as_str(), found.line, found.column, found.key.as_str()),
            ("config/x.toml", 5, 10, "http.listen")
        );
        assert_eq!(
            found.to_string(),
            "config/x.toml:5:10: http.listen: \"localhost\" is not an address; \
             write an IP address and a port, such as 0.0.0.0:8080"
        );
    }

    #[test]
    fn errors_describe_the_accepted_values() {
        let cases = [
            ("[http", "x.toml:1:6: invalid TOML (unclosed table, expected `]`); strings must be quoted"),
            (
                "[http]\nlisten = 0.0.0.0:80",
                "x.toml:2:13: http.listen: invalid TOML (invalid float, expected nothing); strings must \
                 be quoted",
            ),
            (
                "[http]\n[node]\nname = 'a",
                "x.toml:3:10: node.name: invalid TOML (invalid literal string, expected `'`); strings \
                 must be quoted",
            ),
            (
                "[htp]",
                "x.toml:1:2: htp: unknown setting; expected one of: node, http, network, dns, storage, \
                 limits, logging, tills, cluster",
            ),
            (
                "[cluster.accounts]\naccess_tokens = \"15m\"",
                "x.toml:2:1: cluster.accounts.access_tokens: unknown setting; expected one of: \
                 access_token_lifetime, refresh_token_lifetime, cookie_domain, staff_requires_second_factor, \
                 staff_session_max, password",
            ),
            (
                "logging.format = \"xml\"",
                "x.toml:1:18: logging.format: unknown variant `xml`, expected `text` or `json`",
            ),
            (
                "[http]\ntrusted_proxies = [\"10.0.0.0/8\", \"10.0.0.0/40\"]",
                "x.toml:2:34: http.trusted_proxies[1]: \"10.0.0.0/40\" is not a network; \
                 write an address and a prefix length, such as 10.0.0.0/8",
            ),
            ("[http]\ntls = { cert = \"a\" }", "x.toml:2:7: http.tls: missing field `key`"),
            (
                "[limits]\nbody = \"1 parsec\"",
                "x.toml:2:8: limits.body: \"1 parsec\" is not a size; write a whole number and a unit \
                 (B, KiB, MiB, GiB), such as 1MiB",
            ),
            (
                "[limits]\nrequest_timeout = 30",
                "x.toml:2:19: limits.request_timeout: invalid type: integer `30`, expected a duration: a whole \
                 number and a unit (ms, s, m, h, d), such as \"10m\"",
            ),
            (
                "[cluster]\n[cluster.selling]\nhold = \"5s\"",
                "x.toml:3:8: cluster.selling.hold: must be from 30s to 24h",
            ),
            (
                "[cluster.replication]\nreplicas = 4",
                "x.toml:2:12: cluster.replication.replicas: must be 1, 3, 5 or 7; an even number does \
                 not improve fault tolerance",
            ),
            (
                "[cluster.trust]\ntoken_lifetime = \"31d\"",
                "x.toml:2:18: cluster.trust.token_lifetime: must be from 1m to 30d",
            ),
            (
                "[cluster.payments]\ngateway = \"stripe\"",
                "x.toml:2:11: cluster.payments.gateway: the stripe gateway needs api_key",
            ),
        ];
        for (text, expected) in cases {
            assert_eq!(error_message(text), expected, "for {text:?}");
        }
    }

    #[test]
    fn missing_or_empty_file_is_reported_by_name() {
        let found = Settings::load(Path::new("/nowhere/x.toml")).unwrap_err().to_string();
        assert_eq!(found, "cannot read /nowhere/x.toml");
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("x.toml");
        std::fs::write(&file, "\n").unwrap();
        assert!(Settings::load(&file).unwrap_err().to_string().contains("x.toml is empty"));
        std::fs::write(&file, "# All as usual.\n").unwrap();
        assert_eq!(Settings::load(&file).unwrap(), Settings::default());
    }
}
