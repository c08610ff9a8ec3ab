//! Apple Wallet and Google Wallet settings.

use std::time::Duration;

use serde::Deserialize;

use crate::PublicUrl;
use crate::error::{ValidationRule, rule};
use crate::payments::is_loopback_host;
use crate::secret::SecretSource;

/// Mobile wallet settings. Only configured wallets are offered.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Wallets {
    /// Apple Wallet.
    pub apple: Option<AppleWallet>,
    /// Google Wallet.
    pub google: Option<GoogleWallet>,
    /// The wallets that other nodes offer. Set this on a box office node that has no wallet signing keys, so
    /// that its pages still show the buttons for adding a ticket to a wallet.
    pub elsewhere: Vec<WalletKind>,
    /// How often each wallet pass is checked for changes to its ticket. Each check reads the order. Default:
    /// 10 min.
    #[serde(with = "crate::duration")]
    pub recheck: Duration,
}

/// Signing and update settings for Apple Wallet passes.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AppleWallet {
    /// The Pass Type ID certificate, followed by the intermediate certificate that issued it, in PEM format.
    pub certificates: SecretSource,
    /// The RSA key of the Pass Type ID certificate, in unencrypted PEM format.
    pub key: SecretSource,
    /// The cluster URL that phones use to fetch pass updates. It is embedded in every pass.
    pub service_url: PublicUrl,
    /// Overrides the URL of Apple's push service.
    pub push_url: Option<PublicUrl>,
    /// CA certificate for the push service, in PEM format. Replaces the public CAs.
    pub push_authority: Option<SecretSource>,
}

/// The issuer account for Google Wallet passes.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct GoogleWallet {
    /// The numeric issuer id.
    pub issuer: String,
    /// The JSON key of a service account authorized for the issuer.
    pub service_account: SecretSource,
    /// Overrides the URL of the Google Wallet API.
    pub url: Option<PublicUrl>,
}

/// A mobile wallet provider.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WalletKind {
    /// Apple Wallet.
    Apple,
    /// Google Wallet.
    Google,
}

impl Default for Wallets {
    fn default() -> Self {
        Self { apple: None, google: None, elsewhere: Vec::new(), recheck: Duration::from_secs(600) }
    }
}

impl Wallets {
    pub(crate) fn validation_rules(&self) -> [ValidationRule; 5] {
        let apple = self.apple.as_ref();
        let google = self.google.as_ref();
        let recheck = Duration::from_secs(1)..=Duration::from_secs(24 * 3_600);
        let is_safe = |url: &PublicUrl| url.as_str().strip_prefix("http://").is_none_or(is_loopback_host);
        let is_number = |text: &str| !text.is_empty() && text.bytes().all(|digit| digit.is_ascii_digit());
        [
            rule("cluster.wallets.recheck", recheck.contains(&self.recheck), "must be from 1s to 24h"),
            rule(
                "cluster.wallets.apple.service_url",
                apple.is_none_or(|apple| apple.service_url.is_https()),
                "must begin with https://; phones reject the passes otherwise",
            ),
            rule(
                "cluster.wallets.apple.push_url",
                apple.and_then(|apple| apple.push_url.as_ref()).is_none_or(PublicUrl::is_https),
                "must begin with https://",
            ),
            rule(
                "cluster.wallets.google.issuer",
                google.is_none_or(|google| is_number(&google.issuer)),
                "must be the numeric issuer id, not the merchant id",
            ),
            rule(
                "cluster.wallets.google.url",
                google.and_then(|google| google.url.as_ref()).is_none_or(is_safe),
                "must begin with https:// unless it is on this machine",
            ),
        ]
    }
}
