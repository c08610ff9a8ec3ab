//! The download of the recovery file, and whether the last download is still current.
//!
//! The file opens every backup of the cluster. It is therefore released only after the e-mails to the operators are queued.

use marquee_cluster::blocking::run_in_place;
use marquee_cluster::context::NodeContext;
use marquee_cluster::queries::accounts::OperatorEmailsQuery;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_config::{RecoveryFile, RecoveryFileError};
use marquee_ledger::AccountId;
use marquee_state::accounts::{EmailAddress, Password, Role};
use marquee_state::directory::DIRECTORY_GROUP;
use marquee_state::messages::{Command, DirectEmail, DirectSubject};
use marquee_state::sandbox::RECOVERY_FILE_RECORD;
use serde::{Deserialize, Serialize};
use tokio::time::timeout;

use super::alerts::QUERY_TIMEOUT;
use super::operator_accounts::find_operators;
use super::{Condition, ConditionKind};
use crate::accounts::use_cases::reauthenticate;
use crate::messaging::queueing::account_contact;
use crate::{NodeServices, Problem, RequestContext, kinds};

/// Whether the operators have a recovery file that can restore this cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RecoveryFileStatus {
    /// There is no archive to restore from.
    NoArchive,
    /// This node cannot create the file, for this reason.
    Unavailable(String),
    /// Nobody has downloaded the file.
    NotDownloaded,
    /// The content has changed since the download at this time, in Unix milliseconds.
    Outdated(u64),
    /// The download at this time, in Unix milliseconds, has the current content.
    Current(u64),
}

/// The directory's record of the last download. Both hashes cover the archive's key, so they reveal no weaker secret.
#[derive(Serialize, Deserialize)]
struct LastDownload {
    at_ms: u64,
    /// The name of the node whose configuration the file has.
    node: String,
    cluster_hash: [u8; 32],
    node_hash: [u8; 32],
}

impl LastDownload {
    fn new(node: &NodeContext, file: &RecoveryFile, at_ms: u64) -> Self {
        let mut hasher = blake3::Hasher::new();
        let cluster_hash = *hasher.update(file.canonical_cluster_part().as_bytes()).finalize().as_bytes();
        Self {
            at_ms,
            node: node.settings().node.name.as_str().to_owned(),
            cluster_hash,
            node_hash: *hasher.update(file.canonical_node_part().as_bytes()).finalize().as_bytes(),
        }
    }

    /// The file of any one node restores the cluster, so another node compares only the shared part.
    fn matches(&self, current: &Self) -> bool {
        self.cluster_hash == current.cluster_hash
            && (self.node != current.node || self.node_hash == current.node_hash)
    }
}

/// Compares the last download with the file that this node would create now.
///
/// # Errors
/// If the caller is not an operator, or the directory does not respond.
#[compile_once]
pub async fn read_status(context: &RequestContext) -> Result<RecoveryFileStatus, Problem> {
    context.require(Role::Operator)?;
    let node = context.replica().context();
    let file = match collect(node) {
        Ok(file) => file,
        Err(CollectError::File(RecoveryFileError::NoArchive)) => return Ok(RecoveryFileStatus::NoArchive),
        Err(error) => return Ok(RecoveryFileStatus::Unavailable(error.to_string())),
    };
    let current = LastDownload::new(node, &file, context.now_ms());
    let record = node.named_record(RECOVERY_FILE_RECORD).await?;
    Ok(match serde_json::from_slice::<LastDownload>(&record.value).ok() {
        None => RecoveryFileStatus::NotDownloaded,
        Some(last) if last.matches(&current) => RecoveryFileStatus::Current(last.at_ms),
        Some(last) => RecoveryFileStatus::Outdated(last.at_ms),
    })
}

/// Reports a downloaded file whose cluster settings have changed, because it may no longer open the current archive. An
/// older configuration of the node loses no data. Only the directory's leader reports, so that the warning appears once.
pub(super) async fn report_outdated(services: &dyn NodeServices) {
    let node = services.replica().context();
    let now_ms = services.replica().clock_ms();
    let mut is_outdated = false;
    if node.home_client.is_leader(DIRECTORY_GROUP) {
        // Without a response, the last report stands.
        let Ok(Ok(record)) = timeout(QUERY_TIMEOUT, node.named_record(RECOVERY_FILE_RECORD)).await else {
            return;
        };
        if let Ok(last) = serde_json::from_slice::<LastDownload>(&record.value)
            && let Ok(file) = collect(node)
        {
            is_outdated = last.cluster_hash != LastDownload::new(node, &file, now_ms).cluster_hash;
        }
    }
    let kind = ConditionKind::RecoveryFileOutdated;
    services.health().report(kind, Vec::from_iter(is_outdated.then(|| Condition::new(kind, now_ms))));
}

/// Returns the text of this node's recovery file, and e-mails every operator.
///
/// # Errors
/// If the caller is not an operator or has no second factor, the password or the code is wrong, the file cannot be
/// created, or a group with accounts does not respond.
#[compile_once]
pub async fn download(context: &RequestContext, password: Password) -> Result<String, Problem> {
    let account = context.require(Role::Operator)?.account;
    let replica = context.replica();
    let node = replica.context();
    let file = collect(node).map_err(|error| {
        Problem::new(kinds::CLUSTER_REFUSES).detail(format!("Cannot create the recovery file: {error}."))
    })?;
    let text = file.render().map_err(|error| Problem::internal(&error))?;
    reauthenticate(context, password).await?;

    let now_ms = context.now_ms();
    if node.settings().cluster.mail.is_enabled() {
        notify_operators(replica, account, now_ms).await?;
    }
    let last = serde_json::to_vec(&LastDownload::new(node, &file, now_ms));
    let last = last.map_err(|error| Problem::internal(&error))?;
    let version = node.named_record(RECOVERY_FILE_RECORD).await?.version;
    // A conflict means that another download was recorded at the same moment.
    replica.put_named_record(RECOVERY_FILE_RECORD, version, last.into()).await?;
    tracing::info!(%account, "operator downloaded the recovery file");
    Ok(text)
}

#[derive(Debug, thiserror::Error)]
enum CollectError {
    #[error("this node was not started from a regular configuration file")]
    NoConfiguration,
    #[error(transparent)]
    File(#[from] RecoveryFileError),
}

fn collect(node: &NodeContext) -> Result<RecoveryFile, CollectError> {
    if node.settings().cluster.archive.location.is_none() {
        return Err(RecoveryFileError::NoArchive.into());
    }
    let source = node.settings_source().ok_or(CollectError::NoConfiguration)?;
    let replicated = node.settings_store().filter(|store| store.version() > 0).map(|store| store.values());
    Ok(run_in_place(|| RecoveryFile::collect(source, replicated.as_ref()))?)
}

async fn notify_operators(replica: &Replica, by: AccountId, at_ms: u64) -> Result<(), Failure> {
    let node = replica.context();
    let emails = find_operators(node, OperatorEmailsQuery).await?;
    let cause = format!("recovery file {by} {at_ms}");
    for email in emails {
        let Ok(email) = email.parse::<EmailAddress>() else { continue };
        let Some(operator) = node.account_by_email(replica.id(), &email).await? else { continue };
        let Some((to, language)) = account_contact(replica, operator.id).await? else { continue };
        let about = DirectSubject::RecoveryFileDownloaded(by, at_ms);
        let draft = DirectEmail::new(to, &language, about, &[cause.as_bytes()]);
        replica.submit(None, Command::Queue(Box::new(draft))).await.map(drop)?;
    }
    Ok(())
}
