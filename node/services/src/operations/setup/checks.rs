//! Runs the checks of `marquee doctor` for the setup forms. The command line has their code, and installs it when it
//! starts a node.

use marquee_config::Settings;
use marquee_state::accounts::Role;

use super::archive::BucketFault;
use crate::{Problem, RequestContext};

/// Runs a check against these settings. It blocks, and enforces its own timeouts.
pub type SetupChecker = fn(SetupCheck, Settings) -> Vec<CheckFinding>;

/// A check that contacts a provider.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SetupCheck {
    /// Connects to each SMTP server, and looks up the sender's DNS records.
    Email,
    /// Only connects and authenticates to each SMTP server.
    SmtpServers,
    /// Sends a test e-mail to this e-mail address.
    TestEmail(String),
    /// Tests the gateway's API key.
    Payments,
    /// Writes, reads and deletes an object in the archive.
    Archive,
}

/// The outcome of a [`CheckFinding`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CheckStatus {
    /// The feature works.
    Passed,
    /// The check does not apply yet.
    Skipped,
    /// The feature can work, but is at risk.
    Warning,
    /// The feature cannot work.
    Failed,
}

/// One result of a check, in English, as the command line prints it. It quotes no secret.
#[derive(Debug, Clone)]
pub struct CheckFinding {
    /// Whether the operator must act.
    pub status: CheckStatus,
    /// The observation.
    pub detail: String,
    /// Instructions for the operator, unless `detail` includes them.
    pub fix: Option<String>,
    /// The cause of a failed check of a bucket, if it is a common one.
    pub bucket_fault: Option<BucketFault>,
}

/// Runs a check. A node without a [`SetupChecker`] has no findings.
///
/// # Errors
/// If the caller is not an operator, or the check panics.
pub async fn run(
    context: &RequestContext,
    check: SetupCheck,
    settings: Settings,
) -> Result<Vec<CheckFinding>, Problem> {
    context.require(Role::Operator)?;
    let Some(checker) = context.health().setup_checker.get().copied() else { return Ok(Vec::new()) };
    tokio::task::spawn_blocking(move || checker(check, settings))
        .await
        .map_err(|error| Problem::internal(&error))
}
