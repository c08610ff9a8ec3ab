//! The operator's decisions about an organization, and the e-mails that notify its owners.

use std::sync::Arc;

use futures_util::future::join_all;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::{AccountId, OrganizationId};
use marquee_state::accounts::Claims;
use marquee_state::messages::{MessageDraft, MessageId, MessageSubject};
use marquee_state::organizations::{Edit, MemberRole, Organization, OrganizationStatus};

use super::{Error, OrganizationService};
use crate::messaging::notice_retries::queue_notice;
use crate::messaging::queueing::{account_contact, queue_messages};

impl OrganizationService<'_> {
    /// Approves, declines, suspends or reinstates an organization. If the status changes and `sends_email` is set,
    /// the owners are notified. A failure to notify them is retried, and the decision stands.
    ///
    /// # Errors
    /// See [`Error`].
    #[compile_once]
    pub async fn set_status(
        &self,
        by: &Claims,
        id: OrganizationId,
        status: OrganizationStatus,
        sends_email: bool,
    ) -> Result<Arc<Organization>, Error> {
        let before = self.replica.catalog_cache().read().organizations().status(id);
        let record = Box::pin(self.change(None, Some(by), id, Edit::Status(status))).await?;
        if sends_email && before != status {
            notify_owners(self.replica, &record).await;
        }
        Ok(record)
    }
}

#[compile_once]
pub(super) async fn notify_owners(replica: &Replica, record: &Organization) {
    let mut sends = Vec::new();
    for member in record.members.iter().filter(|member| member.membership.role == MemberRole::Owner) {
        let owner = member.account;
        let record = record.clone();
        sends.push(queue_notice(replica.clone(), owner, "organization status", move |replica| async move {
            // A late retry must not contradict the e-mail about a newer decision.
            if is_superseded(&replica, &record) {
                return Ok(());
            }
            notify(&replica, &record, record.version, owner).await
        }));
    }
    join_all(sends).await;
}

fn is_superseded(replica: &Replica, record: &Organization) -> bool {
    let catalog = replica.catalog_cache().read();
    let current = catalog.organizations().get(record.id);
    current.is_some_and(|current| current.version > record.version && current.status != record.status)
}

/// E-mails an organization's status to an account, once for each `version`.
pub(super) async fn notify(
    replica: &Replica,
    record: &Organization,
    version: u64,
    account: AccountId,
) -> Result<(), Failure> {
    let Some((to, language)) = account_contact(replica, account).await? else { return Ok(()) };
    let organization = record.id.0.to_be_bytes();
    let version = version.to_be_bytes();
    let id = MessageId::from_cause(&to, &[b"organization decision", &organization, &version]);
    let about = MessageSubject::OrganizationDecision { organization: record.id, status: record.status };
    let draft = MessageDraft { id, to, account: Some(account), language, about, performance: None };
    queue_messages(replica, vec![draft]).await
}
