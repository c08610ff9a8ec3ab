//! Payment gateway settings. Card data goes directly to the gateway and never reaches a node.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use serde::Deserialize;

use crate::error::{ValidationRule, rule};
use crate::http::PublicUrl;
use crate::secret::SecretSource;

/// The name of [`GatewayKind::None`]. Online orders then store it as their gateway.
pub const NO_GATEWAY: &str = "none";

/// Payment gateway settings. All nodes must use the same gateway account, because one node may refund an
/// order that another charged.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Payments {
    /// The gateway to use. Default: the sandbox.
    pub gateway: GatewayKind,
    /// The gateway's API URL. Default: `http://127.0.0.1:8081` for the sandbox, or Stripe's own URL.
    pub url: Option<PublicUrl>,
    /// The sandbox URL for browsers, if it differs from `url`.
    pub public_url: Option<PublicUrl>,
    /// The gateway's secret API key.
    pub api_key: Option<SecretSource>,
    /// Stripe publishable key (`pk_…`), which enables the payment form embedded in the checkout. If unset,
    /// buyers pay on a page hosted by Stripe.
    pub publishable_key: Option<String>,
    /// Path of the Apple Pay domain verification file supplied by the gateway.
    pub apple_pay_file: Option<PathBuf>,
    /// The secret that the gateway signs its webhooks with. If unset for Stripe, the cluster creates its own endpoints.
    pub webhook_secret: Option<SecretSource>,
    /// The signing secret of Stripe's webhook endpoint for connected accounts.
    pub connect_webhook_secret: Option<SecretSource>,
    /// On a confined box office: whether a full node makes all gateway calls, so that this node needs no secrets.
    pub via_full_node: bool,
    /// Timeout for a gateway call, after which the call is retried. Default: 10 s.
    #[serde(with = "crate::duration")]
    pub timeout: Duration,
    /// Maximum concurrent gateway calls. Default: 256.
    pub calls_in_flight: u32,
}

/// The supported payment gateways.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum GatewayKind {
    /// The built-in test gateway. It accepts test cards and moves no money.
    Sandbox,
    /// Stripe.
    Stripe,
    /// No gateway. The other payment settings then do not apply.
    None,
}

impl Default for Payments {
    fn default() -> Self {
        Self {
            gateway: GatewayKind::Sandbox,
            url: None,
            public_url: None,
            api_key: None,
            publishable_key: None,
            apple_pay_file: None,
            webhook_secret: None,
            connect_webhook_secret: None,
            via_full_node: false,
            timeout: Duration::from_secs(10),
            calls_in_flight: 256,
        }
    }
}

impl Payments {
    /// Returns whether the gateway is turned off. Sales at tills are then real.
    #[must_use]
    pub fn is_off(&self) -> bool {
        self.gateway == GatewayKind::None
    }

    /// Returns whether the cluster creates its own webhook endpoints at Stripe, and this node needs their secrets.
    #[must_use]
    pub fn creates_webhook_endpoints(&self) -> bool {
        self.gateway == GatewayKind::Stripe && self.webhook_secret.is_none() && !self.via_full_node
    }

    /// Returns whether payments certainly move no money: the gateway is the sandbox, or Stripe with a test key. Reads
    /// the API key. A confined box office has none, so its publishable key decides.
    #[must_use]
    pub fn is_test_mode(&self) -> bool {
        match (self.gateway, &self.api_key) {
            (GatewayKind::Sandbox, _) => true,
            (GatewayKind::None, _) => false,
            (GatewayKind::Stripe, Some(source)) => {
                source.read().is_ok_and(|key| Self::is_test_api_key(key.expose()))
            }
            (GatewayKind::Stripe, None) => self.has_test_publishable_key(),
        }
    }

    /// Returns whether a Stripe API key certainly moves no money. Every other key counts as live.
    #[must_use]
    pub fn is_test_api_key(key: &str) -> bool {
        key.starts_with("sk_test_") || key.starts_with("rk_test_")
    }

    /// Returns whether the publishable key is for Stripe's test mode.
    #[must_use]
    pub fn has_test_publishable_key(&self) -> bool {
        self.publishable_key.as_ref().is_some_and(|key| key.starts_with("pk_test_"))
    }

    /// Returns whether one of Stripe's keys is for test mode and the other is live, so that every payment in the card
    /// form fails. Reads the API key.
    #[must_use]
    pub fn has_mixed_key_modes(&self) -> bool {
        if self.gateway != GatewayKind::Stripe || self.publishable_key.is_none() {
            return false;
        }
        let api_key = self.api_key.as_ref().and_then(|source| source.read().ok());
        api_key.is_some_and(|key| Self::is_test_api_key(key.expose()) != self.has_test_publishable_key())
    }

    pub(crate) fn validation_rules(&self) -> [ValidationRule; 5] {
        let timeout = Duration::from_millis(100)..=Duration::from_secs(120);
        let is_stripe = self.gateway == GatewayKind::Stripe;
        let is_here = |url: &PublicUrl| is_loopback_host(url.as_str().trim_start_matches("http://"));
        let in_the_clear = self.url.as_ref().is_some_and(|url| !url.is_https() && !is_here(url));
        [
            rule(
                "cluster.payments.gateway",
                !is_stripe || self.api_key.is_some() || self.via_full_node,
                "the stripe gateway needs api_key",
            ),
            rule(
                "cluster.payments.publishable_key",
                self.publishable_key.as_ref().is_none_or(|key| key.starts_with("pk_")),
                "must begin with pk_, because this key is sent to every buyer's browser",
            ),
            rule(
                "cluster.payments.url",
                !in_the_clear,
                "must begin with https:// unless it is on this machine",
            ),
            rule("cluster.payments.timeout", timeout.contains(&self.timeout), "must be from 100ms to 2m"),
            rule("cluster.payments.calls_in_flight", self.calls_in_flight > 0, "must be at least 1"),
        ]
    }
}

/// Returns whether a host, with an optional port, is a loopback host.
pub(crate) fn is_loopback_host(authority: &str) -> bool {
    let address =
        authority.parse::<SocketAddr>().map(|address| address.ip()).or_else(|_no_port| authority.parse());
    address.is_ok_and(|address: IpAddr| address.is_loopback())
        || ["localhost", "[::1]"].iter().any(|name| {
            authority.strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest.starts_with(':'))
        })
}

#[cfg(test)]
mod tests {
    use crate::Settings;

    #[test]
    fn only_known_test_keys_count_as_test_mode() {
        let mut payments = super::Payments::default();
        assert!(payments.is_test_mode());
        payments.gateway = super::GatewayKind::Stripe;
        for (key, is_test) in
            [("sk_test_1", true), ("rk_test_1", true), ("rk_live_1", false), ("sk_org_1", false)]
        {
            payments.api_key = Some(crate::SecretSource::Text(crate::Secret::new(key.to_owned())));
            assert_eq!(payments.is_test_mode(), is_test, "{key}");
            for (publishable, is_mixed) in
                [(None, false), (Some("pk_test_1"), !is_test), (Some("pk_live_1"), is_test)]
            {
                payments.publishable_key = publishable.map(str::to_owned);
                assert_eq!(payments.has_mixed_key_modes(), is_mixed, "{key} {publishable:?}");
            }
        }
    }

    #[test]
    fn the_gateway_can_be_turned_off() {
        let parse = |name: &str| Settings::parse(&format!("cluster.payments.gateway = {name:?}"), "x");
        assert!(parse("none").unwrap().cluster.payments.is_off());
        assert!(!parse("sandbox").unwrap().cluster.payments.is_off());
        assert_eq!(
            parse("off").unwrap_err().to_string(),
            "x:1:28: cluster.payments.gateway: unknown variant `off`, expected one of `sandbox`, `stripe`, `none`"
        );
    }

    #[test]
    fn secret_key_is_rejected_as_publishable_key() {
        let parse = |key: &str| Settings::parse(&format!("cluster.payments.publishable_key = {key:?}"), "x");
        assert!(parse("pk_test_1").is_ok());
        assert_eq!(parse("sk_live_1").unwrap_err().key, "cluster.payments.publishable_key");
    }

    #[test]
    fn remote_gateway_requires_https() {
        let parse = |url: &str| Settings::parse(&format!("cluster.payments.url = {url:?}"), "x");
        for url in ["http://127.0.0.1:8081", "http://localhost", "http://[::1]:1", "https://api.stripe.com"] {
            assert!(parse(url).is_ok(), "{url} should be accepted");
        }
        for url in ["http://api.stripe.com", "http://127.0.0.1.example.com"] {
            assert_eq!(parse(url).unwrap_err().key, "cluster.payments.url");
        }
    }
}
