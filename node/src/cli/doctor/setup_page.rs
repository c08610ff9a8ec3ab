//! Runs the checks of e-mail, payments and the archive inside a node, for the operator's setup forms.

use std::path::Path;
use std::time::Duration;

use marquee_config::Settings;
use marquee_server::backup::probe_archive;
use marquee_services::operations::setup::archive::BucketFault;
use marquee_services::operations::setup::checks::{CheckFinding, CheckStatus, SetupCheck};

use super::report::{Finding, Status};
use super::{Target, request, request_within, services};
use crate::cli::format_error_chain;
use crate::cli::mail::{self, CheckResult};

/// Time limit for a test e-mail or the archive's probe, each of which takes several round trips.
const EXCHANGE_TIMEOUT: Duration = Duration::from_secs(15);

/// Runs a check for the setup forms. Blocks.
#[must_use]
pub fn run_setup_check(check: SetupCheck, settings: Settings) -> Vec<CheckFinding> {
    let target = Target::new(Path::new(""), settings);
    // The node runs in its unit's sandbox, so its own attempt to write is the better test.
    target.unit.get_or_init(|| None);
    let findings = match check {
        SetupCheck::Email => check_email(&target),
        SetupCheck::SmtpServers => services::check_mail(&target),
        SetupCheck::TestEmail(to) => vec![send_test_email(&target.settings, to)],
        SetupCheck::Payments => {
            // The gateway's check uses the node's report, but does not request it.
            target.process();
            services::check_gateway(&target)
        }
        SetupCheck::Archive => return check_archive(&target),
    };
    findings.into_iter().map(for_page).collect()
}

fn check_email(target: &Target) -> Vec<Finding> {
    let settings = &target.settings;
    let mut findings = services::check_mail(target);
    let resolver = settings.node.dns_resolver;
    // Port 0 disables the lookups.
    if !settings.cluster.mail.is_enabled() || resolver.is_some_and(|resolver| resolver.port() == 0) {
        return findings;
    }
    // Drop the reference to the command that checks the records.
    findings.retain(|finding| finding.status != Status::Skipped);
    let checked = request(Box::pin(mail::check_records(&settings.cluster.mail, resolver)));
    match checked.and_then(|results| results.map_err(|error| error.words)) {
        Ok(results) => findings.extend(results.iter().map(|result| from_mail_check(result, Status::Warning))),
        Err(reason) => {
            findings
                .push(Finding::warning(format!("DNS records: {reason}"), "check this server's DNS resolver"));
        }
    }
    findings
}

fn send_test_email(settings: &Settings, to: String) -> Finding {
    let sent = request_within(EXCHANGE_TIMEOUT, Box::pin(mail::send_test(settings, to)));
    match sent.and_then(|result| result.map_err(|error| error.words)) {
        Ok(result) => from_mail_check(&result, Status::Failed),
        Err(reason) => Finding::failed(reason, "check the SMTP server's URL, user and password"),
    }
}

fn check_archive(target: &Target) -> Vec<CheckFinding> {
    let archive = &target.settings.cluster.archive;
    let findings = services::check_archive(target);
    if archive.location.is_none() || findings.iter().any(|finding| finding.status == Status::Failed) {
        return findings.into_iter().map(for_page).collect();
    }
    let failed = |reason: String, bucket_fault: Option<BucketFault>| {
        let finding = Finding::failed(reason, "check the archive's location, endpoint and credentials");
        CheckFinding { bucket_fault, ..for_page(finding) }
    };
    let probe = Box::pin(probe_archive(archive, archive.session_token.as_ref(), None));
    vec![match request_within(EXCHANGE_TIMEOUT, probe) {
        Ok(Ok(())) => for_page(Finding::ok("wrote, read and deleted a test object in the archive")),
        Ok(Err(error)) => failed(format_error_chain(&error), error.bucket_fault()),
        Err(timeout) => failed(timeout, archive.bucket().map(|_bucket| BucketFault::Unreachable)),
    }]
}

/// The text of a result that did not pass includes its fix.
fn from_mail_check(result: &CheckResult, otherwise: Status) -> Finding {
    let mut finding = Finding::ok(format!("{}: {}", result.what, result.words));
    if !result.right {
        finding.status = otherwise;
    }
    finding
}

fn for_page(finding: Finding) -> CheckFinding {
    let status = match finding.status {
        Status::Ok => CheckStatus::Passed,
        Status::Skipped => CheckStatus::Skipped,
        Status::Warning => CheckStatus::Warning,
        Status::Failed => CheckStatus::Failed,
    };
    CheckFinding { status, detail: finding.detail, fix: finding.fix, bucket_fault: None }
}
