//! `marquee mail …`: makes the key that letters are signed with, and says what keeps them from arriving.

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

/// What to do about mail.
#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// Makes the key of the settings, if it is not there, and prints the DNS record by which receivers know it.
    #[command(after_help = "Example:\n  marquee mail key --config node.toml")]
    Key {
        /// The settings; cluster.mail.dkim says where the key belongs.
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// Makes an Ed25519 key instead of RSA: shorter, but some large receivers do not check it.
        #[arg(long)]
        ed25519: bool,
    },
    /// Checks the DNS records of the sender's domain, and whether the mail servers let us in.
    ///
    /// Nothing is sent unless --to is given. Exits with 3 if something has to be done.
    #[command(
        after_help = "Examples:\n  marquee mail check --config node.toml\n  marquee mail check --config node.toml --to me@example.com"
    )]
    Check {
        /// The settings.
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// Sends a letter to this address.
        #[arg(long, value_name = "ADDRESS")]
        to: Option<String>,
        /// The DNS server to ask, such as 127.0.0.1:5353, instead of this machine's.
        #[arg(long, value_name = "ADDRESS", value_parser = super::address)]
        dns: Option<SocketAddr>,
        /// Prints what was found as JSON.
        #[arg(long)]
        json: bool,
    },
}

/// What one check found.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
struct Finding {
    /// What was looked at.
    what: String,
    /// Whether it is as it should be.
    right: bool,
    /// What there is, or what to do.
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
    let mut table = Table::new(&["what", "", "found"]);
    for Finding { what, right, words } in findings {
        let right = if *right { "right" } else { "to do" };
        table.row([what.clone(), right.to_owned(), words.clone()]);
    }
    table.text()
}

fn key(mail: &Mail, ed25519: bool) -> Result<ExitCode, Failed> {
    let dkim = mail.dkim.as_ref().ok_or_else(|| {
        Failed::usage(
            "the settings name no key: write dkim = { selector = \"marquee\", key = { file = \"/etc/marquee/dkim.pem\" } } \
             under [cluster.mail]"
                .to_owned(),
        )
    })?;
    if let SecretSource::File(file) = &dkim.key
        && !file.exists()
    {
        let kind = if ed25519 { KeyKind::Ed25519 } else { KeyKind::Rsa };
        write_key(file, kind)?;
        output::notice(&format!("{} is made. Copy it to the other nodes of the cluster.", file.display()));
    }
    let signer = signer(mail, dkim)?;
    output::text(&format!("{}\n", record(&signer)));
    Ok(ExitCode::SUCCESS)
}

/// A file that only its owner reads, and that was not there.
fn write_key(file: &Path, kind: KeyKind) -> Result<(), Failed> {
    let key = new_key(kind)?;
    let cannot = |error: std::io::Error| Failed::new(format!("cannot write {}: {error}", file.display()));
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(file).map_err(cannot)?;
    file.write_all(key.as_bytes()).and_then(|()| file.sync_all()).map_err(cannot)
}

/// The record as it stands in a zone file: a text of more than 255 characters is written in several parts.
fn record(signer: &Signer) -> String {
    let record = signer.record();
    let parts: Vec<&str> =
        (0..record.len()).step_by(250).map(|at| &record[at..record.len().min(at + 250)]).collect();
    format!("{}. IN TXT ( \"{}\" )", signer.record_name(), parts.join("\" \""))
}

fn signer(mail: &Mail, dkim: &Dkim) -> Result<Signer, Failed> {
    let secret = dkim.key.read().map_err(|error| Failed::usage(super::words(&error)))?;
    Signer::new(&domain_of(&mail.from)?, &dkim.selector, secret.expose())
        .map_err(|error| Failed::usage(format!("the key of cluster.mail.dkim {error}")))
}

/// The domain of an address, or of a name with an address.
fn domain_of(mailbox: &str) -> Result<String, Failed> {
    let domain = mailbox
        .trim_end_matches('>')
        .rsplit_once('@')
        .map(|(_name, domain)| domain.trim().to_ascii_lowercase());
    domain.filter(|domain| !domain.is_empty()).ok_or_else(|| {
        Failed::usage(
            "the settings name no sender: write from = \"Marquee <tickets@example.com>\" under [cluster.mail]".to_owned(),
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
        findings.push(Finding::new(
            "server",
            false,
            "the settings name no mail server: nobody is written to",
        ));
        return Ok(findings);
    };
    for (server, said) in post.check().await {
        findings.push(match said {
            Ok(()) => Finding::new(&server, true, "lets us in"),
            Err(because) => Finding::new(&server, false, because),
        });
    }
    if let Some(to) = to {
        // Some servers refuse senders that they do not know.
        let returns_to = mail.returns.as_ref().map(|returns| returns.replacen('@', "+check@", 1));
        findings.push(send(&post, to, returns_to).await);
    }
    Ok(findings)
}

async fn send(post: &Post, to: String, returns_to: Option<String>) -> Finding {
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
    let text =
        "This letter was sent by `marquee mail check`. Its head says whether SPF, DKIM and DMARC passed.\n";
    let letter = Letter {
        to: to.clone(),
        id: format!("check.{}", now.as_nanos()),
        subject: "Mail from Marquee arrives".to_owned(),
        text: text.to_owned(),
        html: format!("<p>{text}</p>"),
        returns_to,
        ..Letter::default()
    };
    match post.send(&letter).await {
        Ok(()) => Finding::new(&to, true, "a letter is on its way: look at its head for spf, dkim and dmarc"),
        Err(unsent) => Finding::new(&to, false, unsent.to_string()),
    }
}

#[cfg(test)]
mod tests;
