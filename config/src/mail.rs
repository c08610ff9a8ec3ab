//! E-mail delivery settings.

use std::time::Duration;

use serde::Deserialize;

use crate::error::{ValidationRule, rule};
use crate::payments::is_loopback_host;
use crate::secret::SecretSource;

/// E-mail sender and SMTP settings.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Mail {
    /// The sender: `Marquee <tickets@example.com>`.
    pub from: String,
    /// SMTP servers, tried in order. If the list is empty, no e-mail is sent.
    pub servers: Vec<MailServer>,
    /// Timeout for sending one e-mail to a server. Default: 30 s.
    #[serde(with = "crate::duration")]
    pub timeout: Duration,
    /// Maximum concurrent deliveries per server. Default: 8.
    pub connections: u32,
    /// DKIM signing key. If unset, the SMTP server must sign e-mails.
    pub dkim: Option<Dkim>,
    /// Mailbox for bounces, such as `bounces@example.com`. Each e-mail gets its own return path, with a `+`
    /// and its id before the `@`. If unset, bounces go to the sender and are not tracked.
    pub returns: Option<String>,
    /// Password that authenticates bounce reports sent to `/v1/webhooks/mail`.
    pub webhook_secret: Option<SecretSource>,
    /// How long a problem must last before the operators are e-mailed. Zero turns these e-mails off. Default: 5 min.
    #[serde(with = "crate::duration")]
    pub alert_after: Duration,
}

/// DKIM signing settings (RFC 6376).
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Dkim {
    /// The DKIM selector. The public key is published in DNS at `SELECTOR._domainkey.` followed by the
    /// sender's domain.
    pub selector: String,
    /// The RSA or Ed25519 private key, in PEM format.
    pub key: SecretSource,
}

/// An SMTP server.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MailServer {
    /// Server URL: `smtps://smtp.example.com`, or `smtp://smtp.example.com?tls=required` for STARTTLS.
    /// A path, as in `smtps://smtp.example.com/shop.example.com`, sets the `EHLO` name.
    pub url: String,
    /// User name for SMTP authentication.
    #[serde(default)]
    pub user: Option<String>,
    /// Password for SMTP authentication.
    #[serde(default)]
    pub password: Option<SecretSource>,
    /// Maximum e-mails per second. Default: unlimited.
    #[serde(default)]
    pub per_second: Option<u32>,
}

/// Maximum length of the bounce mailbox's local part. The part before the `@` may have 64 characters, and 41
/// of them are needed for the `+` and the e-mail's id.
const BOUNCE_LOCAL_PART_MAX: usize = 23;

impl Default for Mail {
    fn default() -> Self {
        Self {
            from: String::new(),
            servers: Vec::new(),
            timeout: Duration::from_secs(30),
            connections: 16,
            dkim: None,
            returns: None,
            webhook_secret: None,
            alert_after: Duration::from_secs(300),
        }
    }
}

impl Mail {
    /// Stands for the cluster's SMTP servers on a confined box office. The domain is reserved and never resolves.
    pub const WITHHELD_SERVER_URL: &str = "smtps://full-node.invalid";

    /// An SPF record with a placeholder for the mail provider's servers.
    pub const SPF_RECORD: &str = "v=spf1 include:YOUR-MAIL-SERVERS -all";

    /// Returns a DMARC record that only requests reports.
    #[must_use]
    pub fn dmarc_record(domain: &str) -> String {
        format!("v=DMARC1; p=none; rua=mailto:postmaster@{domain}")
    }

    /// Returns the lowercase domain of an e-mail address, which may include a display name.
    #[must_use]
    pub fn domain_of(mailbox: &str) -> Option<String> {
        let (_name, domain) = mailbox.trim_end_matches('>').rsplit_once('@')?;
        Some(domain.trim().to_ascii_lowercase()).filter(|domain| !domain.is_empty())
    }

    /// Returns whether e-mail is enabled, meaning that at least one server is configured.
    #[must_use]
    pub const fn is_enabled(&self) -> bool {
        !self.servers.is_empty()
    }

    /// Returns whether the servers only stand for those of the full nodes, as on a confined box office.
    #[must_use]
    pub fn is_withheld(&self) -> bool {
        self.servers.iter().any(|server| server.url == Self::WITHHELD_SERVER_URL)
    }

    pub(crate) fn validation_rules(&self) -> impl Iterator<Item = ValidationRule> {
        let timeout = Duration::from_secs(1)..=Duration::from_secs(300);
        let servers = self.servers.iter().enumerate().flat_map(|(nth, server)| {
            let has_both = server.user.is_some() == server.password.is_some();
            [
                rule(
                    format!("cluster.mail.servers[{nth}]"),
                    server.is_encrypted_or_local(),
                    "url must begin with smtps://, or end with ?tls=required, unless the server is on this machine",
                ),
                rule(
                    format!("cluster.mail.servers[{nth}]"),
                    has_both,
                    "user and password must be set together",
                ),
                rule(
                    format!("cluster.mail.servers[{nth}]"),
                    server.per_second.is_none_or(|emails| (1..=10_000).contains(&emails)),
                    "per_second must be from 1 to 10000",
                ),
            ]
        });
        let returns = self.returns.as_deref().is_none_or(is_bounce_mailbox);
        let selector = self.dkim.as_ref().is_none_or(|dkim| is_domain(&dkim.selector));
        [
            rule(
                "cluster.mail.from",
                !self.is_enabled() || self.from.contains('@'),
                "must specify the sender, such as \"Marquee <tickets@example.com>\"",
            ),
            rule("cluster.mail.timeout", timeout.contains(&self.timeout), "must be from 1s to 5m"),
            rule("cluster.mail.connections", (1..=100).contains(&self.connections), "must be from 1 to 100"),
            rule(
                "cluster.mail.returns",
                returns,
                "must be an e-mail address such as \"bounces@example.com\", without a + and with at most \
                 23 characters before the @",
            ),
            rule("cluster.mail.dkim", selector, "selector must consist of letters, digits and hyphens"),
        ]
        .into_iter()
        .chain(servers)
    }
}

impl MailServer {
    /// Returns whether the connection is encrypted or stays on this machine.
    fn is_encrypted_or_local(&self) -> bool {
        match self.url.split_once("://") {
            Some(("smtps", _server)) => true,
            Some(("smtp", server)) => {
                let (authority, rest) = server.split_once(['/', '?']).unwrap_or((server, ""));
                rest.ends_with("tls=required") || is_loopback_host(authority)
            }
            Some(_) | None => false,
        }
    }
}

/// Returns whether `address` can receive bounces: short and simple enough for any mail server.
fn is_bounce_mailbox(address: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'-' | b'_');
    address.split_once('@').is_some_and(|(name, domain)| {
        (1..=BOUNCE_LOCAL_PART_MAX).contains(&name.len()) && name.bytes().all(is_plain) && is_domain(domain)
    })
}

fn is_domain(name: &str) -> bool {
    let is_label = |label: &str| {
        let is_known = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
        (1..=63).contains(&label.len()) && label.bytes().all(is_known)
    };
    name.len() <= 253 && name.split('.').all(is_label)
}

#[cfg(test)]
mod tests {
    use crate::Settings;

    #[test]
    fn bounce_mailbox_dkim_selector_and_rate_are_validated() {
        let parse = |more: &str| {
            Settings::parse(&format!("[cluster.mail]\n{more}"), "x").map(drop).map_err(|mistake| mistake.key)
        };
        assert_eq!(parse("returns = \"bounces@example.com\""), Ok(()));
        for wrong in ["bounces", "a+b@example.com", "a b@example.com", "a@b@c.example", "a@", &"a".repeat(70)]
        {
            let wrong = format!("returns = \"{wrong}\"");
            assert_eq!(parse(&wrong), Err("cluster.mail.returns".to_owned()), "{wrong}");
        }
        let dkim =
            |selector: &str| parse(&format!("dkim = {{ selector = {selector:?}, key = {{ env = \"K\" }} }}"));
        assert_eq!(dkim("s1"), Ok(()));
        assert_eq!(dkim("s 1; x"), Err("cluster.mail.dkim".to_owned()));
        let server = "servers = [{ url = \"smtps://a.example\", per_second = 0 }]\nfrom = \"a@b.example\"";
        assert_eq!(parse(server), Err("cluster.mail.servers[0]".to_owned()));
    }

    #[test]
    fn remote_smtp_servers_require_tls() {
        let parse = |url: &str, more: &str| {
            let text =
                format!("[cluster.mail]\nfrom = \"a@b.example\"\nservers = [{{ url = {url:?}{more} }}]");
            Settings::parse(&text, "x").map(drop).map_err(|mistake| mistake.key)
        };
        for url in [
            "smtps://smtp.example.com",
            "smtp://smtp.example.com:587?tls=required",
            "smtp://127.0.0.1:2525",
            "smtp://localhost",
        ] {
            assert_eq!(parse(url, ""), Ok(()), "{url}");
        }
        let wrong = Err("cluster.mail.servers[0]".to_owned());
        for url in ["smtp://smtp.example.com", "smtp.example.com", "https://smtp.example.com", ""] {
            assert_eq!(parse(url, ""), wrong, "{url}");
        }
        assert_eq!(parse("smtps://smtp.example.com", ", user = \"x\""), wrong);
        let nobody = Settings::parse("[cluster.mail]\nservers = [{ url = \"smtps://a.example\" }]", "x");
        assert_eq!(nobody.unwrap_err().key, "cluster.mail.from");
    }
}
