//! Checks of the payment gateway and the SMTP servers, through the clients that the node uses, and of the archive.

use std::path::Path;

use marquee_cluster::membership::identity::ClusterMembership;
use marquee_config::{GatewayKind, Mail, MailServer, Payments, Settings};
use marquee_mail::MailerConfigError;
use marquee_payments::stripe::KeyCheck;
use marquee_payments::{GatewayError, PaymentGateway};
use marquee_server::node::{OpenError, build_email_sender, build_gateways, build_stripe};
use rustix::fs::{Access, access};

use super::files::nearest_existing;
use super::report::Finding;
use super::{Target, request, unreachable_status};
use crate::cli::format_error_chain;

/// Tests the API key with requests that change nothing.
pub(super) fn check_gateway(target: &Target) -> Vec<Finding> {
    // Only a running node knows that it inherits the setting.
    if target.settings.cluster.payments.is_off()
        || target.running_if_responsive().is_some_and(|node| node.has_no_gateway)
    {
        return vec![Finding::ok("turned off, so the shop takes no card payments")];
    }
    let payments = &target.settings.cluster.payments;
    let is_unset = payments.gateway == GatewayKind::Sandbox && payments.url.is_none();
    if payments.via_full_node || (is_unset && is_confined(target)) {
        return Vec::new();
    }
    let unreachable = |detail: String| {
        let fix = match payments.gateway {
            GatewayKind::Sandbox | GatewayKind::None => {
                "start the sandbox with `marquee gateway`, or correct the gateway's settings"
            }
            GatewayKind::Stripe => "check DNS, outgoing HTTPS in the firewall, and Stripe's status page",
        };
        Finding::problem(unreachable_status(&target.settings), detail, fix).with_keys("cluster.payments")
    };
    let mut findings = match request(Box::pin(check_api_key(payments))) {
        Ok(Ok(findings)) => findings,
        Ok(Err(error @ (GatewayError::Unauthorized { .. } | GatewayError::Refused { .. }))) => {
            vec![
                Finding::failed(error.to_string(), "check the gateway's URL and API key")
                    .with_keys("cluster.payments.url, cluster.payments.api_key"),
            ]
        }
        Ok(Err(error @ GatewayError::Busy { .. })) => {
            vec![Finding::warning(error.to_string(), "check again in a minute")]
        }
        Ok(Err(GatewayError::Unknown { reason } | GatewayError::Unreachable { reason })) | Err(reason) => {
            vec![unreachable(format!("cannot reach the gateway: {reason}"))]
        }
    };
    if payments.has_mixed_key_modes() {
        findings.push(
            Finding::failed(
                "one Stripe key is live and the other is a test key, so payments in the card form fail",
                "use two keys of the same mode",
            )
            .with_keys("cluster.payments.api_key, cluster.payments.publishable_key"),
        );
    }
    if payments.gateway == GatewayKind::Sandbox {
        let detail = "the sandbox gateway accepts test cards and moves no money";
        let fix = "for real sales, choose Stripe or no gateway";
        findings.push(
            Finding::warning(detail, fix).with_keys("cluster.payments.gateway = \"stripe\" or \"none\""),
        );
    }
    findings
}

async fn check_api_key(payments: &Payments) -> Result<Vec<Finding>, GatewayError> {
    let unusable = |error: OpenError| Ok(vec![explain_setup_error(&error, "cluster.payments")]);
    match payments.gateway {
        GatewayKind::Sandbox | GatewayKind::None => match build_gateways(payments) {
            Ok(None) => Ok(Vec::new()),
            Ok(Some((_by_name, gateway))) => {
                gateway.events(jiff::Timestamp::now(), None).await?;
                Ok(vec![Finding::ok("sandbox accepted the API key")])
            }
            Err(error) => unusable(error),
        },
        GatewayKind::Stripe => match build_stripe(payments) {
            Ok(stripe) => Ok(describe_permissions(&stripe.check_key().await?)),
            Err(error) => unusable(error),
        },
    }
}

fn describe_permissions(check: &KeyCheck) -> Vec<Finding> {
    let mut findings = Vec::new();
    for permission in &check.missing {
        let detail = format!("the API key lacks {}", permission.name);
        let fix = format!("edit the key in Stripe's dashboard. Stripe responded: {}", permission.message);
        findings.push(if permission.is_only_for_accounts_v2 {
            Finding::warning(format!("{detail}, which a new platform needs to onboard sellers"), fix)
        } else {
            Finding::failed(detail, fix)
        });
    }
    if findings.is_empty() {
        findings.push(Finding::ok("stripe accepted the API key and denied none of the required permissions"));
    }
    if check.needs_connected_account {
        let detail = "permissions on connected accounts: check again once a seller has an account";
        findings.push(Finding::skipped(detail));
    }
    findings
}

/// Checks that the node can write to the directory of its continuous backup. A bucket is not contacted.
pub(super) fn check_archive(target: &Target) -> Vec<Finding> {
    let archive = &target.settings.cluster.archive;
    let Some(location) = &archive.location else { return Vec::new() };
    if archive.bucket().is_some() || is_confined(target) {
        return Vec::new();
    }
    let directory = Path::new(location);
    // The final `.` fails unless the path is a directory.
    let existing = nearest_existing(directory).join(".");
    vec![if let Err(error) = access(existing.as_path(), Access::WRITE_OK | Access::EXEC_OK) {
        let fix = "mount the storage, and make this a directory that the node's user can write";
        Finding::failed(format!("cannot write to {location}: {error}"), fix)
    } else if directory.is_absolute() && target.unit().is_some_and(|unit| !unit.can_write(directory)) {
        let fix = format!("run `systemctl edit marquee`, and add ReadWritePaths=-{location} to [Service]");
        Finding::warning(format!("{location} is not among the writable paths of marquee.service"), fix)
    } else {
        Finding::ok(format!("{location} is writable"))
    }]
}

/// Returns whether the node is a confined box office, which uses the providers of full nodes.
fn is_confined(target: &Target) -> bool {
    ClusterMembership::is_confined_directory(&target.settings.storage.data_dir).unwrap_or(false)
}

/// Connects and authenticates to each SMTP server, as `marquee mail check` does.
pub(super) fn check_mail(target: &Target) -> Vec<Finding> {
    let settings = &target.settings;
    if is_confined(target) {
        return Vec::new();
    }
    if !settings.cluster.mail.is_enabled() {
        let detail = "no SMTP server is configured, so buyers get no e-mail";
        return vec![
            Finding::warning(detail, "set a sender and an SMTP server")
                .with_keys("cluster.mail.from, cluster.mail.servers"),
        ];
    }
    // Check the servers concurrently, so that a silent one does not use up the others' time.
    let mut findings: Vec<Finding> = std::thread::scope(|scope| {
        let mut threads = Vec::new();
        for (nth, server) in settings.cluster.mail.servers.iter().enumerate() {
            let key = format!("cluster.mail.servers[{nth}]");
            threads.push(scope.spawn(move || check_smtp_server(settings, server).with_keys(key)));
        }
        let panicked = || Finding::failed("the SMTP check crashed", "run `marquee mail check`");
        threads.into_iter().map(|thread| thread.join().unwrap_or_else(|_panic| panicked())).collect()
    });
    findings.push(Finding::skipped("SPF, DKIM and DMARC records: check them with `marquee mail check`"));
    findings
}

/// Returns the host and port of a server's URL, which may be invalid and may contain a password.
fn smtp_host(url: &str) -> &str {
    let rest = url.rsplit_once('@').or_else(|| url.split_once("://")).map_or(url, |(_before, rest)| rest);
    rest.split(['/', '?']).next().unwrap_or(rest)
}

fn check_smtp_server(settings: &Settings, server: &MailServer) -> Finding {
    let host = smtp_host(&server.url);
    let unusable = |reason: &str| {
        let fix = "check the server's URL, user and password, and that the firewall allows its port";
        Finding::problem(unreachable_status(settings), format!("{host}: {reason}"), fix)
    };
    let mail = Mail { servers: vec![server.clone()], ..settings.cluster.mail.clone() };
    let checked = request(Box::pin(async {
        let mailer = match build_email_sender(&mail, settings.http.public_url.as_ref()) {
            Ok(Some(mailer)) => mailer,
            Ok(None) => return Finding::skipped("e-mail is disabled"),
            Err(OpenError::Mail(MailerConfigError::Server { source, .. })) => {
                return Finding::failed(format!("{host}: invalid URL: {source}"), "correct the URL");
            }
            Err(error) => return explain_setup_error(&error, "cluster.mail"),
        };
        match mailer.check_servers().await.into_iter().find_map(|(_name, result)| result.err()) {
            Some(reason) => unusable(&reason),
            None => Finding::ok(format!("{host} accepted the connection")),
        }
    }));
    checked.unwrap_or_else(|reason| unusable(&reason))
}

fn explain_setup_error(error: &OpenError, section: &str) -> Finding {
    // The files check reports unreadable secrets.
    if matches!(error, OpenError::Secret(_)) {
        return Finding::skipped(format!("a secret in {section} is unavailable"));
    }
    Finding::failed(format_error_chain(error), "correct the settings").with_keys(section)
}

#[cfg(test)]
mod tests {

    use marquee_server::diagnostics::Diagnostics;

    use super::*;
    use crate::cli::doctor::Process;
    use crate::cli::doctor::report::Status;

    #[test]
    fn the_archive_needs_a_writable_directory() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("file"), "").unwrap();
        let status = |name: &str| {
            let mut settings = Settings::default();
            settings.cluster.archive.location = Some(folder.path().join(name).display().to_string());
            let target = Target::new(Path::new("node.toml"), settings);
            check_archive(&target)[0].status
        };
        assert_eq!([status("new"), status("file/archive")], [Status::Ok, Status::Failed]);
    }

    #[test]
    fn a_node_that_inherits_no_gateway_gets_no_warning_about_test_cards() {
        let target = Target::new(Path::new("node.toml"), Settings::default());
        let node = Diagnostics { has_no_gateway: true, ..Diagnostics::default() };
        assert!(target.process.set(Process::Running(node)).is_ok());
        let statuses: Vec<Status> = check_gateway(&target).iter().map(|finding| finding.status).collect();
        assert_eq!(statuses, [Status::Ok]);
    }

    #[test]
    fn an_invalid_smtp_url_is_reported_without_its_password() {
        let mut settings = Settings::default();
        settings.cluster.mail.from = "tickets@example.com".to_owned();
        let server =
            MailServer { url: "smtps://user:hunter2@127.0.0.1:port".to_owned(), ..MailServer::default() };
        let detail = check_smtp_server(&settings, &server).detail;
        assert!(detail.starts_with("127.0.0.1:port: invalid URL") && !detail.contains("hunter2"), "{detail}");
    }
}
