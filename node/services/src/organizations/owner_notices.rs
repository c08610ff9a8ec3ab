//! Notices about security and payments to an organization's owners.
//!
//! A notice is stored as an `OrganizationDecision` without an
//! account, and the last byte of its id holds the kind. A box office's notice names its venue in the partition of the
//! message's performance.
//!
//! That list of kinds is closed. A new notice is a [`DirectSubject`], and is sent with `notify_owners`.

use futures_util::future::join_all;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::{AccountId, OrganizationId, PerformanceId};
use marquee_state::messages::{
    Command, DirectEmail, DirectSubject, MessageDraft, MessageId, MessageSubject, NewNotification,
    NotificationContent,
};
use marquee_state::organizations::{OrganizationStatus, Permission};

use super::recipients;
use crate::NodeServices;
use crate::messaging::notice_retries::queue_notice;
use crate::messaging::queueing::{account_contact, queue_messages, store_notifications};

const KIND_MASK: u128 = 0xff;
/// An in-app notification is rendered without its id. One about this organization, which does not exist, stands for
/// [`OwnerNotice::PaymentsBlocked`] if its status is `Suspended`, and otherwise for [`OwnerNotice::PaymentsRejected`].
pub(crate) const PAYMENTS_BLOCKED_MARKER: OrganizationId = OrganizationId(u128::MAX);

/// A change that every owner must know about. The numbers are stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OwnerNotice {
    /// An API key was created.
    ApiKeyCreated = 1,
    /// The payout account was opened for setup or disconnected.
    PayoutChanged = 2,
    /// A member who may have created or seen credentials was removed or demoted.
    AccessReduced = 3,
    /// A clerk or reseller was added to a box office.
    OfficeMemberAdded = 4,
    /// The gateway rejects the organization's online payments.
    PaymentsBlocked = 5,
    /// The gateway keeps rejecting charges, although the account passes its checks.
    PaymentsRejected = 6,
    /// The account to which buyers transfer money was entered, changed or removed.
    BankAccountChanged = 7,
    /// The TXT record of the storefront's host name is gone, and the grace period has begun.
    HostRecordMissing = 8,
}

impl OwnerNotice {
    /// Returns the notice that a message stands for, with its organization.
    #[must_use]
    pub fn from_draft(draft: &MessageDraft) -> Option<(Self, OrganizationId)> {
        let (MessageSubject::OrganizationDecision { organization, status: OrganizationStatus::Active }, None) =
            (&draft.about, draft.account)
        else {
            return None;
        };
        let mut kinds = [
            Self::ApiKeyCreated,
            Self::PayoutChanged,
            Self::AccessReduced,
            Self::OfficeMemberAdded,
            Self::PaymentsBlocked,
            Self::PaymentsRejected,
            Self::BankAccountChanged,
            Self::HostRecordMissing,
        ]
        .into_iter();
        Some((kinds.find(|kind| *kind as u128 == draft.id.0 & KIND_MASK)?, *organization))
    }

    /// Returns the notice's name in translation keys.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::ApiKeyCreated => "api-key",
            Self::PayoutChanged => "payouts",
            Self::AccessReduced => "access",
            Self::OfficeMemberAdded => "office-member",
            Self::PaymentsBlocked => "payments-blocked",
            Self::PaymentsRejected => "payments-rejected",
            Self::BankAccountChanged => "bank-account",
            Self::HostRecordMissing => "host-record",
        }
    }

    /// Returns the translation key and the path of the link to the page on which an owner can act.
    #[must_use]
    pub const fn link(self) -> (&'static str, &'static str) {
        match self {
            Self::PaymentsBlocked => ("payments-blocked-details", "/organizer/setup"),
            Self::PaymentsRejected => ("payments-rejected-details", "/organizer/payouts"),
            Self::BankAccountChanged => ("bank-transfer-edit-iban", "/organizer/invoicing"),
            Self::HostRecordMissing => ("host-check", "/organizer/host-name"),
            Self::ApiKeyCreated | Self::PayoutChanged | Self::AccessReduced | Self::OfficeMemberAdded => {
                ("credentials-review", "/organizer/team?credentials#credentials")
            }
        }
    }

    /// E-mails each owner once per `cause`. A failure is retried in the background, and the change stands.
    #[compile_once]
    pub(crate) async fn send(self, node: &dyn NodeServices, organization: OrganizationId, cause: &[u8]) {
        let replica = node.replica();
        if !node.settings().cluster.mail.is_enabled() {
            return;
        }
        let mut sends = Vec::new();
        for owner in recipients(replica, organization, Permission::ManageTeam) {
            let cause = cause.to_vec();
            sends.push(queue_notice(replica.clone(), owner, self.name(), move |replica| async move {
                self.queue(&replica, organization, owner, &cause, None).await
            }));
        }
        join_all(sends).await;
    }

    /// Queues the e-mail to one owner. `venue` is set if a box office is the sender.
    pub(crate) async fn queue(
        self,
        replica: &Replica,
        organization: OrganizationId,
        owner: AccountId,
        cause: &[u8],
        venue: Option<u32>,
    ) -> Result<(), Failure> {
        let Some((to, language)) = account_contact(replica, owner).await? else { return Ok(()) };
        let hash = MessageId::from_cause(&to, &[b"owner notice", &organization.0.to_be_bytes(), cause]);
        let id = MessageId((hash.0 & !KIND_MASK) | self as u128);
        let about = MessageSubject::OrganizationDecision { organization, status: OrganizationStatus::Active };
        let performance = venue.map(|venue| PerformanceId::from_parts(0, venue, 0));
        queue_messages(replica, vec![MessageDraft { id, to, account: None, language, about, performance }])
            .await
    }
}

/// E-mails each owner once per `cause`. A failure is retried in the background, as is a notice during an upgrade.
#[compile_once]
pub(crate) async fn notify_owners(
    node: &dyn NodeServices,
    organization: OrganizationId,
    about: DirectSubject,
    cause: &str,
) {
    if !node.settings().cluster.mail.is_enabled() {
        return;
    }
    let mut sends = Vec::new();
    for owner in recipients(node.replica(), organization, Permission::ManageTeam) {
        let about = about.clone();
        let cause = format!("owner notice {organization} {cause}");
        let attempt = move |replica: Replica| async move {
            let Some((to, language)) = account_contact(&replica, owner).await? else { return Ok(()) };
            let draft = DirectEmail::new(to, &language, about, &[cause.as_bytes()]);
            replica.submit(None, Command::Queue(Box::new(draft))).await.map(drop)
        };
        sends.push(queue_notice(node.replica().clone(), owner, "owner notice", attempt));
    }
    join_all(sends).await;
}

/// Sends each owner one e-mail and one in-app notification per `cause`, such as the start of a block.
pub(super) async fn notify_payment_problem(
    node: &dyn NodeServices,
    notice: OwnerNotice,
    organization: OrganizationId,
    cause: u64,
) {
    let status = if notice == OwnerNotice::PaymentsBlocked {
        OrganizationStatus::Suspended
    } else {
        OrganizationStatus::Active
    };
    notice.send(node, organization, &cause.to_be_bytes()).await;
    let id = MessageId(organization.0 ^ u128::from(cause));
    for account in recipients(node.replica(), organization, Permission::ManageTeam) {
        let notify = move |replica: Replica| async move {
            let organization = PAYMENTS_BLOCKED_MARKER;
            let about = MessageSubject::OrganizationDecision { organization, status };
            let noted = NotificationContent { about, performance: None };
            store_notifications(&replica, account.partition(), vec![NewNotification { account, id, noted }])
                .await
        };
        queue_notice(node.replica().clone(), account, notice.name(), notify).await;
    }
}
