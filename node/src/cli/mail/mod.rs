//! `marquee mail …`: generates the DKIM key and checks e-mail delivery.

mod dns_checks;

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Subcommand;
use marquee_config::{Dkim, Mail, PublicUrl, SecretSource, Settings};
use marquee_mail::{Email, KeyKind, Mailer, Signer, new_key};
use marquee_server::generated_files::{NodeUser, write_new};
use marquee_server::node::build_email_sender;
use serde::Serialize;

use super::cluster::table::Table;
use super::{CliError, build_runtime, load_file_settings, load_settings, output};

const PRODUCT_NAME: &str = "Marquee";

/// E-mail commands.
#[derive(Debug, Subcommand)]
pub(super) enum MailCommand {
    /// Generate the configured DKIM key if it does not exist, and print its DNS record.
    #[command(after_help = "Example:\n  marquee mail key --config node.toml")]
    Key {
        /// The configuration file. The key's location comes from cluster.mail.dkim.
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// Generate an Ed25519 key instead of RSA. It is shorter, but some large mail providers do not verify
        /// it.
        #[arg(long)]
        ed25519: bool,
    },
    /// Check the DNS records of the sender's domain and the connection to each SMTP server.
    ///
    /// No e-mail is sent unless --to is given. Exits with 3 if a check fails.
    #[command(
        after_help = "Examples:\n  marquee mail check --config node.toml\n  marquee mail check --config node.toml --to me@example.com"
    )]
    Check {
        /// The configuration file.
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// Send a test e-mail to this recipient.
        #[arg(long, value_name = "ADDRESS")]
        to: Option<String>,
        /// DNS server to query instead of the system resolver, such as 127.0.0.1:5353.
        #[arg(long, value_name = "ADDRESS", value_parser = super::parse_listen_address)]
        dns: Option<SocketAddr>,
        /// Print the results as JSON.
        #[arg(long)]
        json: bool,
    },
}

/// The result of one check.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(super) struct CheckResult {
    /// The name of the check.
    pub(super) what: String,
    /// Whether it passed.
    pub(super) right: bool,
    /// Details, or instructions for fixing the problem.
    pub(super) words: String,
}

impl CheckResult {
    fn new(what: &str, right: bool, words: impl Into<String>) -> Self {
        Self { what: what.to_owned(), right, words: words.into() }
    }
}

pub(super) fn run(command: MailCommand) -> Result<ExitCode, CliError> {
    match command {
        MailCommand::Key { config, ed25519 } => {
            let settings = load_file_settings(&config)?;
            let owner = NodeUser::of(&settings.storage.data_dir);
            let written = settings.cluster.mail;
            let current = load_settings(&config)?.cluster.mail;
            // A new key must exist before it can become a cluster setting.
            let selector = |mail: &Mail| mail.dkim.as_ref().map(|dkim| dkim.selector.clone());
            let is_new = written.dkim.is_some() && selector(&written) != selector(&current);
            ensure_dkim_key(if is_new { &written } else { &current }, ed25519, owner)
        }
        MailCommand::Check { config, to, dns, json } => {
            let settings = load_settings(&config)?;
            let mail = &settings.cluster.mail;
            let public_url = settings.http.public_url.as_ref();
            if mail.is_withheld() {
                let advice = "a full node sends this box office's e-mail; run the check there";
                return Err(CliError::usage(advice.to_owned()));
            }
            let findings = build_runtime()?.block_on(check(mail, public_url, to, dns))?;
            if json {
                output::json(&findings);
            } else {
                output::text(&format_results(&findings));
            }
            let is_right = findings.iter().all(|finding| finding.right);
            Ok(if is_right { ExitCode::SUCCESS } else { ExitCode::from(3) })
        }
    }
}

fn format_results(findings: &[CheckResult]) -> String {
    let mut table = Table::new(&["check", "", "details"]);
    for CheckResult { what, right, words } in findings {
        let right = if *right { "ok" } else { "to do" };
        table.add_row([what.clone(), right.to_owned(), words.clone()]);
    }
    table.render()
}

fn ensure_dkim_key(mail: &Mail, ed25519: bool, owner: Option<NodeUser>) -> Result<ExitCode, CliError> {
    let dkim = mail.dkim.as_ref().ok_or_else(|| {
        CliError::usage(
            "no DKIM key is configured; add dkim = { selector = \"marquee\", key = { file = \"/etc/marquee/dkim.pem\" } } \
             under [cluster.mail]"
                .to_owned(),
        )
    })?;
    if let SecretSource::File(file) = &dkim.key
        && !file.exists()
    {
        let kind = if ed25519 { KeyKind::Ed25519 } else { KeyKind::Rsa };
        write_key(file, kind, owner)?;
        output::notice(&format!(
            "Generated {}. In a cluster, save the [cluster.mail] section as mail.toml, and run `marquee cluster settings set --from-file mail.toml`.",
            file.display()
        ));
    }
    let signer = load_dkim_signer(mail, dkim)?;
    output::text(&format!("{}\n", format_dkim_record(&signer)));
    Ok(ExitCode::SUCCESS)
}

/// Writes a new key to a file readable only by its owner. Fails if the file exists.
fn write_key(file: &Path, kind: KeyKind, owner: Option<NodeUser>) -> Result<(), CliError> {
    write_new(file, new_key(kind)?.as_bytes(), 0o600, owner)
        .map_err(|error| CliError::new(format!("cannot write {}: {error}", file.display())))
}

/// Formats the DKIM record for a zone file, splitting it because each TXT string is limited to 255
/// characters.
fn format_dkim_record(signer: &Signer) -> String {
    let record = signer.record();
    let parts: Vec<&str> =
        (0..record.len()).step_by(250).map(|at| &record[at..record.len().min(at + 250)]).collect();
    format!("{}. IN TXT ( \"{}\" )", signer.record_name(), parts.join("\" \""))
}

fn load_dkim_signer(mail: &Mail, dkim: &Dkim) -> Result<Signer, CliError> {
    let secret = dkim.key.read().map_err(|error| CliError::usage(super::format_error_chain(&error)))?;
    Signer::new(&domain_of(&mail.from)?, &dkim.selector, secret.expose())
        .map_err(|error| CliError::usage(format!("the key in cluster.mail.dkim {error}")))
}

/// Returns the domain of an e-mail address, which may include a display name.
fn domain_of(mailbox: &str) -> Result<String, CliError> {
    Mail::domain_of(mailbox).ok_or_else(|| {
        CliError::usage(
            "no sender is configured; add from = \"Marquee <tickets@example.com>\" under [cluster.mail]"
                .to_owned(),
        )
    })
}

/// Checks the DNS records of the sender's domain.
pub(super) async fn check_records(
    mail: &Mail,
    dns: Option<SocketAddr>,
) -> Result<Vec<CheckResult>, CliError> {
    let from = domain_of(&mail.from)?;
    let back = mail.returns.as_deref().map_or_else(|| Ok(from.clone()), domain_of)?;
    let signer = mail.dkim.as_ref().map(|dkim| load_dkim_signer(mail, dkim)).transpose()?;
    let records = dns_checks::RecordChecker::new(dns)?;
    let mut findings = vec![
        records.check_spf(&back).await,
        records.check_dkim(signer.as_ref()).await,
        records.check_dmarc(&from).await,
    ];
    if mail.returns.is_some() {
        findings.push(records.check_mx(&back).await);
    }
    Ok(findings)
}

async fn check(
    mail: &Mail,
    public_url: Option<&PublicUrl>,
    to: Option<String>,
    dns: Option<SocketAddr>,
) -> Result<Vec<CheckResult>, CliError> {
    let mut findings = check_records(mail, dns).await?;
    let post = build_email_sender(mail, public_url)
        .map_err(|error| CliError::usage(super::format_error_chain(&error)))?;
    let Some(post) = post else {
        findings.push(CheckResult::new(
            "server",
            false,
            "no SMTP server is configured, so no e-mail is sent",
        ));
        return Ok(findings);
    };
    for (server, said) in post.check_servers().await {
        findings.push(match said {
            Ok(()) => CheckResult::new(&server, true, "accepted the connection"),
            Err(because) => CheckResult::new(&server, false, because),
        });
    }
    if let Some(to) = to {
        findings.push(send_test_email(&post, mail, PRODUCT_NAME, to).await);
    }
    Ok(findings)
}

/// Sends a test e-mail without checking anything else.
pub(super) async fn send_test(settings: &Settings, to: String) -> Result<CheckResult, CliError> {
    let mail = &settings.cluster.mail;
    let mailer = build_email_sender(mail, settings.http.public_url.as_ref())?;
    let mailer = mailer.ok_or_else(|| CliError::new("no SMTP server is configured"))?;
    let site = settings.cluster.site.name.trim();
    Ok(send_test_email(&mailer, mail, if site.is_empty() { PRODUCT_NAME } else { site }, to).await)
}

async fn send_test_email(post: &Mailer, mail: &Mail, site: &str, to: String) -> CheckResult {
    // Use a real bounce address, because some servers reject unknown senders.
    let returns_to = mail.returns.as_ref().map(|returns| returns.replacen('@', "+check@", 1));
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
    let text = "An operator requested this test. Its headers show whether SPF, DKIM and DMARC passed.\n";
    let email = Email {
        to: to.clone(),
        id: format!("check.{}", now.as_nanos()),
        subject: format!("Test e-mail from {site}"),
        text: text.to_owned(),
        html: format!("<p>{text}</p>"),
        returns_to,
        ..Email::default()
    };
    match post.send(&email).await {
        Ok(()) => CheckResult::new(&to, true, "test e-mail sent; check its headers for spf, dkim and dmarc"),
        Err(unsent) => CheckResult::new(&to, false, unsent.to_string()),
    }
}

#[cfg(test)]
mod tests;
