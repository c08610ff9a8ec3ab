//! E-mails the organizer when a dispute is opened and again when it is decided.
//!
//! The gateway redelivers its webhook until this succeeds. The message id is derived from the dispute, so
//! each e-mail is sent once.

use std::sync::atomic::Ordering;

use marquee_cluster::replica::Failure;
use marquee_ledger::orders::order::GatewayRefundState;
use marquee_ledger::{AccountId, Order, OrderId, OrganizationId};
use marquee_state::messages::{MessageDraft, MessageId, MessageSubject};
use marquee_state::organizations::{Permission, is_notified_about};

use crate::messaging::queueing::{account_contact, queue_messages};
use crate::organizations::recipients;
use crate::outbox::Outbox;

impl Outbox {
    /// Queues a dispute e-mail to the order's organizer. Returns `false` if this must be retried.
    pub(super) async fn notify_organizer(&self, order: OrderId, name: &str, act: GatewayRefundState) -> bool {
        // A lost dispute can still be won, so each outcome has its own message id. Earlier releases used stage 1
        // for either outcome; reusing it would drop the e-mail about a reversed chargeback as a duplicate.
        let stage = match act {
            GatewayRefundState::Disputed => 0,
            GatewayRefundState::DisputeLost => 2,
            GatewayRefundState::DisputeWon => 3,
            GatewayRefundState::Refunded | GatewayRefundState::RefundFailed => return true,
        };
        if !self.0.writes.load(Ordering::Relaxed) {
            return true;
        }
        match self.queue_dispute_email(order, name, act, stage).await {
            Ok(()) => true,
            Err(failure) => {
                tracing::warn!(%order, %failure, "failed to queue a dispute e-mail to the organizer");
                false
            }
        }
    }

    async fn queue_dispute_email(
        &self,
        id: OrderId,
        name: &str,
        act: GatewayRefundState,
        stage: u8,
    ) -> Result<(), Failure> {
        let replica = &self.0.replica;
        let Some(order) = self.fetch_order(id).await? else { return Ok(()) };
        let owner = replica.catalog_cache().read().event(order.event).map(|event| event.stamp.owner);
        let Some(owner) = owner else { return Ok(()) };
        let cause = [b"dispute".as_slice(), &id.0.to_be_bytes(), name.as_bytes(), &[stage]];
        let mut drafts = Vec::new();
        for member in self.members_to_alert(owner, &order) {
            let Some((to, language)) = account_contact(&self.0.replica, member).await? else { continue };
            drafts.push(MessageDraft {
                id: MessageId::from_cause(&to, &cause),
                to,
                account: Some(member),
                language,
                about: MessageSubject::Dispute { order: id, name: name.to_owned(), act },
                performance: Some(order.performance),
            });
        }
        queue_messages(replica, drafts).await
    }

    /// Returns the members of the order's organization who handle its disputes and failed refunds.
    pub(crate) fn members_to_alert(&self, owner: AccountId, order: &Order) -> Vec<AccountId> {
        let organization = OrganizationId::from_owner(owner);
        let venue = order.performance.partition();
        let mut members = recipients(&self.0.replica, organization, Permission::SettleBalances);
        let catalog = self.0.replica.catalog_cache().read();
        members.retain(|member| is_notified_about(&catalog, organization, *member, Some(venue)));
        members
    }
}
