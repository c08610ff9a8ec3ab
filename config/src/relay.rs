//! Who delivers SMS and push messages.

use std::time::Duration;

use serde::Deserialize;

use crate::mail::Mail;
use crate::mistake::{Rule, rule};
use crate::payments::is_local;
use crate::secret::SecretSource;

/// A program of the operator's that takes short messages as signed webhooks, and hands them to a provider.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Relay {
    /// Its address. Without one, people are offered neither SMS nor push.
    pub url: Option<String>,
    /// What signs for it: `whsec_`, and base64 of at least 24 bytes.
    pub secret: Option<SecretSource>,
    /// How the numbers begin that get SMS, such as `+49`. Without any, SMS is not offered: strangers earn by messages to dear numbers.
    pub sms: Vec<String>,
    /// Whether it knows accounts' devices, so that push is offered.
    pub push: bool,
    /// How long it may take to answer: 10 s by default.
    #[serde(with = "crate::duration")]
    pub timeout: Duration,
}

impl Default for Relay {
    fn default() -> Self {
        Self { url: None, secret: None, sms: Vec::new(), push: false, timeout: Duration::from_secs(10) }
    }
}

impl Relay {
    /// Whether SMS goes to a number, which is written without blanks.
    #[must_use]
    pub fn reaches(&self, number: &str) -> bool {
        self.sms.iter().any(|prefix| number.starts_with(prefix))
    }

    pub(crate) fn rules(&self, mail: &Mail) -> [Rule; 7] {
        let timeout = Duration::from_millis(100)..=Duration::from_secs(60);
        let (is_named, has_channel) = (self.url.is_some(), self.push || !self.sms.is_empty());
        let is_safe = |url: &str| {
            let plain = url.strip_prefix("http://").and_then(|rest| rest.split(['/', '?']).next());
            url.starts_with("https://") || plain.is_some_and(is_local)
        };
        let is_prefix = |prefix: &String| {
            prefix.strip_prefix('+').is_some_and(|digits| digits.bytes().all(|digit| digit.is_ascii_digit()))
        };
        let url = "cluster.relay.url";
        [
            rule(url, is_named || !has_channel, "must say who delivers sms and push"),
            rule(
                url,
                self.url.as_deref().is_none_or(is_safe),
                "must begin with https:// unless it is on this machine",
            ),
            rule(url, !is_named || has_channel, "needs sms = [\"+1\", …] or push = true beside it"),
            rule(url, !is_named || self.secret.is_some(), "needs a secret beside it"),
            rule(
                url,
                !is_named || mail.is_sent(),
                "needs cluster.mail.servers: short messages go with e-mails",
            ),
            rule(
                "cluster.relay.sms",
                self.sms.iter().all(is_prefix),
                "must be beginnings of numbers, such as \"+49\"",
            ),
            rule("cluster.relay.timeout", timeout.contains(&self.timeout), "must be from 100ms to 60s"),
        ]
    }
}

#[cfg(test)]
mod tests {
    use crate::Settings;

    #[test]
    fn a_relay_is_named_whole_or_not_at_all() {
        let whole = "[cluster.mail]\nfrom = 'a@b.example'\nservers = [{ url = 'smtps://b.example' }]\n\
                     [cluster.relay]\nurl = 'https://r.example/in'\nsecret = { env = 'S' }\nsms = ['+49']";
        let relay = Settings::parse(whole, "x").unwrap().cluster.relay;
        assert!(relay.reaches("+491713920012") && !relay.reaches("+12025550143"));
        for (right, wrong, told) in [
            ("\nurl", "\n#", "who delivers"),
            ("https:", "http:", "https://"),
            ("secret", "#", "a secret"),
            ("sms", "#", "push = true"),
            ("servers", "#", "cluster.mail.servers"),
            ("+49", "DE", "beginnings of numbers"),
        ] {
            let mistake = Settings::parse(&whole.replace(right, wrong), "x").unwrap_err();
            assert!(mistake.detail.contains(told), "{mistake}");
        }
    }
}
