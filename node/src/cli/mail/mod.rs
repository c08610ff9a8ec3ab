//! `marquee mail …`: generates the DKIM key and checks e-mail delivery.

mod records;

use std::fs::OpenOptions;
use std::io::Write as _;
use std::net::SocketAddr;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Subcommand;
use marquee_config::{Dkim, Mail, SecretSource};
use marquee_mail::{KeyKind, Letter, Post, Signer, new_key};
use serde::Serialize;

use super::cluster::table::Table;
use super::{Failed, load, output, runtime};
use crate::node::post;

/// E-mail commands.
#[derive(Debug, Subcommand)]
pub(super) enum Command {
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
        #[arg(long, value_name = "ADDRESS", value_parser = super::address)]
        dns: Option<SocketAddr>,
        /// Print the results as JSON.
        #[arg(long)]
        json: bool,
    },
}

/// The result of one check.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
struct Finding {
    /// The name of the check.
    what: String,
    /// Whether it passed.
    right: bool,
    /// Details, or instructions for fixing the problem.
    words: String,
}

impl Finding {
    fn new(what: &str, right: bool, words: impl Into<String>) -> Self {
        Self { what: what.to_owned(), right, words: words.into() }
    }
}

pub(super) fn run(command: Command) -> Result<ExitCode, Failed> {
    match command {
        Command::Key { config, ed25519 } => key(&load(&config)?.cluster.mail, ed25519),
        Command::Check { config, to, dns, json } => {
            let mail = load(&config)?.cluster.mail;
            let findings = runtime()?.block_on(check(&mail, to, dns))?;
            if json {
                output::json(&findings);
            } else {
                output::text(&table(&findings));
            }
            let is_right = findings.iter().all(|finding| finding.right);
            Ok(if is_right { ExitCode::SUCCESS } else { ExitCode::from(3) })
        }
    }
}

fn table(findings: &[Finding]) -> String {
    let mut table = Table::new(&["check", "", "details"]);
    for Finding { what, right, words } in findings {
        let right = if *right { "ok" } else { "to do" };
        table.row([what.clone(), right.to_owned(), words.clone()]);
    }
    table.text()
}

fn key(mail: &Mail, ed25519: bool) -> Result<ExitCode, Failed> {
    let dkim = mail.dkim.as_ref().ok_or_else(|| {
        Failed::usage(
            "no DKIM key is configured; add dkim = { selector = \"marquee\", key = { file = \"/etc/marquee/dkim.pem\" } } \
             under [cluster.mail]"
                .to_owned(),
        )
    })?;
    if let SecretSource::File(file) = &dkim.key
        && !file.exists()
    {
        let kind = if ed25519 { KeyKind::Ed25519 } else { KeyKind::Rsa };
        write_key(file, kind)?;
        output::notice(&format!("Generated {}. Copy it to the other nodes of the cluster.", file.display()));
    }
    let signer = signer(mail, dkim)?;
    output::text(&format!("{}\n", record(&signer)));
    Ok(ExitCode::SUCCESS)
}

/// Writes a new key to a file readable only by its owner. Fails if the file exists.
fn write_key(file: &Path, kind: KeyKind) -> Result<(), Failed> {
    let key = new_key(kind)?;
    let cannot = |error: std::io::Error| Failed::new(format!("cannot write {}: {error}", file.display()));
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(file).map_err(cannot)?;
    file.write_all(key.as_bytes()).and_then(|()| file.sync_all()).map_err(cannot)
}

/// Formats the DKIM record for a zone file, splitting it because each TXT string is limited to 255
/// characters.
fn record(signer: &Signer) -> String {
    let record = signer.record();
    let parts: Vec<&str> =
        (0..record.len()).step_by(250).map(|at| &record[at..record.len().min(at + 250)]).collect();
    format!("{}. IN TXT ( \"{}\" )", signer.record_name(), parts.join("\" \""))
}

fn signer(mail: &Mail, dkim: &Dkim) -> Result<Signer, Failed> {
    let secret = dkim.key.read().map_err(|error| Failed::usage(super::words(&error)))?;
    Signer::new(&domain_of(&mail.from)?, &dkim.selector, secret.expose())
        .map_err(|error| Failed::usage(format!("the key in cluster.mail.dkim {error}")))
}

/// Returns the domain of an e-mail address, which may include a display name.
fn domain_of(mailbox: &str) -> Result<String, Failed> {
    let domain = mailbox
        .trim_end_matches('>')
        .rsplit_once('@')
        .map(|(_name, domain)| domain.trim().to_ascii_lowercase());
    domain.filter(|domain| !domain.is_empty()).ok_or_else(|| {
        Failed::usage(
            "no sender is configured; add from = \"Marquee <tickets@example.com>\" under [cluster.mail]"
                .to_owned(),
        )
    })
}

async fn check(mail: &Mail, to: Option<String>, dns: Option<SocketAddr>) -> Result<Vec<Finding>, Failed> {
    let from = domain_of(&mail.from)?;
    let back = mail.returns.as_deref().map_or_else(|| Ok(from.clone()), domain_of)?;
    let signer = mail.dkim.as_ref().map(|dkim| signer(mail, dkim)).transpose()?;
    let post = post(mail).map_err(|error| Failed::usage(super::words(&error)))?;
    let records = records::Records::new(dns)?;
    let mut findings =
        vec![records.spf(&back).await, records.dkim(signer.as_ref()).await, records.dmarc(&from).await];
    if mail.returns.is_some() {
        findings.push(records.mx(&back).await);
    }
    let Some(post) = post else {
        findings.push(Finding::new("server", false, "no SMTP server is configured, so no e-mail is sent"));
        return Ok(findings);
    };
    for (server, said) in post.check().await {
        findings.push(match said {
            Ok(()) => Finding::new(&server, true, "accepted the connection"),
            Err(because) => Finding::new(&server, false, because),
        });
    }
    if let Some(to) = to {
        // Use a real bounce address, because some servers reject unknown senders.
        let returns_to = mail.returns.as_ref().map(|returns| returns.replacen('@', "+check@", 1));
        findings.push(send(&post, to, returns_to).await);
    }
    Ok(findings)
}

async fn send(post: &Post, to: String, returns_to: Option<String>) -> Finding {
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
    let text = "This e-mail was sent by `marquee mail check`. Its headers show whether SPF, DKIM and DMARC \
         passed.\n";
    let letter = Letter {
        to: to.clone(),
        id: format!("check.{}", now.as_nanos()),
        subject: "Test e-mail from Marquee".to_owned(),
        text: text.to_owned(),
        html: format!("<p>{text}</p>"),
        returns_to,
        ..Letter::default()
    };
    match post.send(&letter).await {
        Ok(()) => Finding::new(&to, true, "test e-mail sent; check its headers for spf, dkim and dmarc"),
        Err(unsent) => Finding::new(&to, false, unsent.to_string()),
    }
}

#[cfg(test)]
mod tests;
