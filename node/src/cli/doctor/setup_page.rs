//! Runs the checks of e-mail, payments and the archive inside a node, for the operator's setup forms.

use std::path::Path;
use std::time::Duration;

use marquee_config::Settings;
use marquee_server::backup::probe_archive;
use marquee_services::operations::setup::checks::{CheckFinding, CheckStatus, SetupCheck};

use super::report::{Finding, Status};
use super::{Target, request, request_within, services};
use crate::cli::format_error_chain;
use crate::cli::mail::{self, CheckResult};

/// Time limit for a test e-mail or the archive's probe, each of which takes several round trips.
const EXCHANGE_TIMEOUT: Duration = Duration::from_secs(15);
/// The phrases of the command line that refer to the configuration file or to the command, and their replacements.
const FORM_WORDING: &[(&str, &str)] = &[
    ("cluster.mail.servers[0]", "the SMTP server"),
    ("cluster.mail.servers", "fallback SMTP server "),
    ("set from and servers in [cluster.mail]", "fill in the form below"),
    ("correct the url; see mail.md", "correct the URL"),
    ("set cluster.mail.dkim, unless your mail server signs", "your mail provider must sign them"),
    ("the key in cluster.mail.dkim", "the DKIM key"),
    ("correct cluster.payments.url", "choose another gateway"),
    ("cluster.payments.url and cluster.payments.api_key", "the secret key and the API URL"),
    ("set cluster.payments.api_key and cluster.payments.publishable_key to keys", "enter two keys"),
    ("configure Stripe or gateway = \"none\" in [cluster.payments]", "choose Stripe or no gateway"),
    ("the settings in [cluster.mail]", "the form below"),
    ("the settings in [cluster.payments]", "the form below"),
    ("run this command again", "reload this page"),
];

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
        SetupCheck::Archive => check_archive(&target),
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

fn check_archive(target: &Target) -> Vec<Finding> {
    let archive = &target.settings.cluster.archive;
    let findings = services::check_archive(target);
    if archive.location.is_none() || findings.iter().any(|finding| finding.status == Status::Failed) {
        return findings;
    }
    let probe = Box::pin(probe_archive(archive, archive.session_token.as_ref(), None));
    let probed = request_within(EXCHANGE_TIMEOUT, probe);
    vec![match probed.and_then(|result| result.map_err(|error| format_error_chain(&error))) {
        Ok(()) => Finding::ok("wrote, read and deleted a test object in the archive"),
        Err(reason) => Finding::failed(reason, "check the archive's location, endpoint and credentials"),
    }]
}

/// The text of a result that did not pass includes its fix.
fn from_mail_check(result: &CheckResult, otherwise: Status) -> Finding {
    let status = if result.right { Status::Ok } else { otherwise };
    Finding { status, detail: format!("{}: {}", result.what, result.words), fix: None }
}

fn for_page(finding: Finding) -> CheckFinding {
    let status = match finding.status {
        Status::Ok => CheckStatus::Passed,
        Status::Skipped => CheckStatus::Skipped,
        Status::Warning => CheckStatus::Warning,
        Status::Failed => CheckStatus::Failed,
    };
    CheckFinding { status, detail: reword(finding.detail), fix: finding.fix.map(reword) }
}

fn reword(text: String) -> String {
    FORM_WORDING.iter().fold(text, |text, (phrase, replacement)| text.replace(*phrase, replacement))
}
