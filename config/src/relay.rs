//! SMS and push delivery settings.

use std::time::Duration;

use serde::Deserialize;

use crate::error::{ValidationRule, rule};
use crate::mail::Mail;
use crate::payments::is_loopback_host;
use crate::secret::SecretSource;

/// The relay: a service run by the operator that receives SMS and push messages as signed webhooks and
/// forwards them to a provider.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct RelaySettings {
    /// The relay's URL. If unset, neither SMS nor push is offered.
    pub url: Option<String>,
    /// Webhook signing secret: `whsec_` followed by at least 24 bytes in base64.
    pub secret: Option<SecretSource>,
    /// Phone number prefixes that may receive SMS, such as `+49`. This guards against fraud with premium-rate
    /// numbers. If the list is empty, SMS is not offered.
    pub sms: Vec<String>,
    /// Whether to offer push notifications. The relay must know each account's devices.
    pub push: bool,
    /// Timeout for a request to the relay. Default: 10 s.
    #[serde(with = "crate::duration")]
    pub timeout: Duration,
}

impl Default for RelaySettings {
    fn default() -> Self {
        Self { url: None, secret: None, sms: Vec::new(), push: false, timeout: Duration::from_secs(10) }
    }
}

impl RelaySettings {
    /// Returns whether SMS may be sent to `number`, which must not contain spaces.
    #[must_use]
    pub fn allows_sms_to(&self, number: &str) -> bool {
        self.sms.iter().any(|prefix| number.starts_with(prefix))
    }

    pub(crate) fn validation_rules(&self, mail: &Mail) -> [ValidationRule; 7] {
        let timeout = Duration::from_millis(100)..=Duration::from_secs(60);
        let is_named = self.url.is_some();
        let has_channel = self.push || !self.sms.is_empty();
        let is_safe = |url: &str| {
            let plain = url.strip_prefix("http://").and_then(|rest| rest.split(['/', '?']).next());
            url.starts_with("https://") || plain.is_some_and(is_loopback_host)
        };
        let is_prefix = |prefix: &String| {
            prefix.strip_prefix('+').is_some_and(|digits| digits.bytes().all(|digit| digit.is_ascii_digit()))
        };
        let url = "cluster.relay.url";
        [
            rule(url, is_named || !has_channel, "is required when sms or push is set"),
            rule(
                url,
                self.url.as_deref().is_none_or(is_safe),
                "must begin with https:// unless it is on this machine",
            ),
            rule(url, !is_named || has_channel, "also requires sms = [\"+1\", …] or push = true"),
            rule(url, !is_named || self.secret.is_some(), "also requires a secret"),
            rule(
                url,
                !is_named || mail.is_enabled(),
                "requires cluster.mail.servers, because SMS and push messages are sent along with e-mails",
            ),
            rule(
                "cluster.relay.sms",
                self.sms.iter().all(is_prefix),
                "must be phone number prefixes, such as \"+49\"",
            ),
            rule("cluster.relay.timeout", timeout.contains(&self.timeout), "must be from 100ms to 60s"),
        ]
    }
}

#[cfg(test)]
mod tests {
    use crate::Settings;

    #[test]
    fn incomplete_relay_settings_are_rejected() {
        let whole = "[cluster.mail]\nfrom = 'a@b.example'\nservers = [{ url = 'smtps://b.example' }]\n\
                     [cluster.relay]\nurl = 'https://r.example/in'\nsecret = { env = 'S' }\nsms = ['+49']";
        let relay = Settings::parse(whole, "x").unwrap().cluster.relay;
        assert!(relay.allows_sms_to("+491713920012") && !relay.allows_sms_to("+12025550143"));
        for (right, wrong, expected) in [
            ("\nurl", "\n#", "is required when"),
            ("https:", "http:", "https://"),
            ("secret", "#", "a secret"),
            ("sms", "#", "push = true"),
            ("servers", "#", "cluster.mail.servers"),
            ("+49", "DE", "phone number prefixes"),
        ] {
            let mistake = Settings::parse(&whole.replace(right, wrong), "x").unwrap_err();
            assert!(mistake.detail.contains(expected), "{mistake}");
        }
    }
}
