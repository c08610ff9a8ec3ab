//! The SMTP server, the DKIM key, the sender's DNS records and the test e-mail.

use marquee_config::{Mail, MailServer, Settings};
use marquee_mail::{KeyKind, Signer, new_key};
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use super::checks::{self, CheckFinding, CheckStatus, SetupCheck};
use super::{SettingsChange, missing_secret, require_text};
use crate::{Problem, RequestContext, kinds};

const DKIM_SELECTOR: &str = "marquee";

/// The input of the e-mail form. It describes the first SMTP server.
pub struct EmailInput {
    /// The sender, such as `Tickets <tickets@example.com>`.
    pub from: String,
    /// The server's URL, without credentials.
    pub url: String,
    /// Empty if the server needs no authentication.
    pub user: String,
    /// Empty to keep the stored password.
    pub password: String,
    /// Whether the server adds the DKIM signature, so that Marquee needs no key.
    pub is_signed_by_server: bool,
}

/// A TXT record that the sender's domain needs.
pub struct DnsRecord {
    /// The standard that defines it, such as `SPF`.
    pub purpose: &'static str,
    /// The fully qualified name, without a final dot.
    pub name: String,
    /// The text. That of SPF has a placeholder for the mail provider's servers.
    pub value: String,
}

/// Returns a server's URL without the user and password that a configuration file may have put in it.
#[must_use]
pub fn public_url(server: &MailServer) -> String {
    match server.url.split_once("://").zip(server.url.rsplit_once('@')) {
        Some(((scheme, _rest), (_credentials, host))) => format!("{scheme}://{host}"),
        None => server.url.clone(),
    }
}

/// Builds the change, and generates a DKIM key if one is needed. Further SMTP servers stay.
///
/// # Errors
/// If a value is missing. The password is missing unless the URL and the user are unchanged.
pub async fn change(current: &Mail, input: EmailInput) -> Result<SettingsChange, Problem> {
    require_text("/from", &input.from)?;
    let mut servers = vec![first_server(current.servers.first(), &input)?];
    for server in current.servers.iter().skip(1) {
        servers.push(stored_server(server)?);
    }
    let mut change = SettingsChange::sensitive();
    change.set_text("cluster.mail.from", &quote_sender_name(&input.from));
    change.set("cluster.mail.servers", Value::Array(servers));
    if input.is_signed_by_server {
        change.unset("cluster.mail.dkim");
    } else if current.dkim.is_none() {
        let generated = tokio::task::spawn_blocking(|| new_key(KeyKind::Rsa)).await;
        let key = generated
            .map_err(|error| Problem::internal(&error))?
            .map_err(|error| Problem::internal(&error))?;
        change.set_text("cluster.mail.dkim.selector", DKIM_SELECTOR);
        change.set_secret("cluster.mail.dkim.key", &key);
    }
    Ok(change)
}

/// Quotes a display name that has special characters, such as a comma (RFC 5322, section 3.2.3).
fn quote_sender_name(sender: &str) -> String {
    let Some((name, rest)) = sender.rsplit_once('<') else { return sender.to_owned() };
    let name = name.trim();
    let is_quoted = name.starts_with('"') && name.ends_with('"');
    if is_quoted || !name.contains(|letter: char| "()<>[]:;@\\,.\"".contains(letter)) {
        return sender.to_owned();
    }
    format!("\"{}\" <{rest}", name.replace('\\', "\\\\").replace('"', "\\\""))
}

fn first_server(stored: Option<&MailServer>, input: &EmailInput) -> Result<Value, Problem> {
    require_text("/url", &input.url)?;
    if input.url.contains('@') {
        return Err(Problem::invalid("/url", "must not contain the user or password"));
    }
    let is_unchanged = |server: &&MailServer| {
        public_url(server) == input.url && server.user.as_deref().unwrap_or_default() == input.user
    };
    if input.password.is_empty() {
        if let Some(server) = stored.filter(is_unchanged) {
            return stored_server(server);
        }
        if !input.user.is_empty() {
            return Err(missing_secret("/password", stored.is_some_and(|server| server.password.is_some())));
        }
    } else {
        require_text("/user", &input.user)?;
    }
    let credentials = (!input.user.is_empty()).then_some((input.user.as_str(), input.password.as_str()));
    Ok(server_value(&input.url, credentials, stored.and_then(|server| server.per_second)))
}

fn stored_server(server: &MailServer) -> Result<Value, Problem> {
    let password = server.password.as_ref().map(|source| source.read()).transpose();
    let password = password.map_err(|error| Problem::internal(&error))?;
    let credentials = server.user.as_deref().zip(password.as_ref().map(|password| password.expose()));
    Ok(server_value(&server.url, credentials, server.per_second))
}

fn server_value(url: &str, credentials: Option<(&str, &str)>, per_second: Option<u32>) -> Value {
    let mut server = json!({"url": url});
    if let Some((user, password)) = credentials {
        server["user"] = json!(user);
        server["password"] = json!({"text": password});
    }
    if let Some(per_second) = per_second {
        server["per_second"] = json!(per_second);
    }
    server
}

/// Returns the records to publish. Empty while e-mail is off.
#[must_use]
pub fn dns_records(mail: &Mail) -> Vec<DnsRecord> {
    let Some(domain) = Mail::domain_of(&mail.from).filter(|_domain| mail.is_enabled()) else {
        return Vec::new();
    };
    let envelope_domain = mail.returns.as_deref().and_then(Mail::domain_of).unwrap_or_else(|| domain.clone());
    let mut records =
        vec![DnsRecord { purpose: "SPF", name: envelope_domain, value: Mail::SPF_RECORD.to_owned() }];
    // The check reports a key that is unusable.
    let signer = mail
        .dkim
        .as_ref()
        .and_then(|dkim| Signer::new(&domain, &dkim.selector, dkim.key.read().ok()?.expose()).ok());
    if let Some(signer) = signer {
        records.push(DnsRecord { purpose: "DKIM", name: signer.record_name(), value: signer.record() });
    }
    records.push(DnsRecord {
        purpose: "DMARC",
        name: format!("_dmarc.{domain}"),
        value: Mail::dmarc_record(&domain),
    });
    records
}

/// Connects to the SMTP servers, and returns the first failure.
///
/// # Errors
/// See [`checks::run`].
pub async fn server_failure(context: &RequestContext) -> Result<Option<String>, Problem> {
    let settings = Settings::clone(&context.settings());
    if !settings.cluster.mail.is_enabled() {
        return Ok(None);
    }
    let findings = checks::run(context, SetupCheck::SmtpServers, settings).await?;
    Ok(findings
        .into_iter()
        .find(|finding| finding.status == CheckStatus::Failed)
        .map(|failure| failure.detail))
}

/// Sends a test e-mail, and returns the server's response as a finding.
///
/// # Errors
/// If the caller is not an operator, e-mail is off, or `to` is not an e-mail address.
pub async fn send_test(context: &RequestContext, to: String) -> Result<Vec<CheckFinding>, Problem> {
    context.require(Role::Operator)?;
    let settings = Settings::clone(&context.settings());
    if !settings.cluster.mail.is_enabled() {
        return Err(Problem::new(kinds::CLUSTER_REFUSES).detail("No SMTP server is configured."));
    }
    if Mail::domain_of(&to).is_none() {
        return Err(Problem::invalid("/to", "must be an e-mail address, such as name@example.com"));
    }
    checks::run(context, SetupCheck::TestEmail(to), settings).await
}
