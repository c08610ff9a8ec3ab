//! E-mails the organizer when a dispute is opened and again when it is decided.
//!
//! The gateway redelivers its webhook until this succeeds. The message id is derived from the dispute, so
//! each e-mail is sent once.

use std::sync::atomic::Ordering;

use marquee_cluster::queries::messages::LanguageOf;
use marquee_cluster::replica::Failure;
use marquee_ledger::OrderId;
use marquee_ledger::order::GatewayAct;
use marquee_state::accounts::shard_of;
use marquee_state::levels;
use marquee_state::messages::{About, Draft, MessageId};
use marquee_state::partition::Partition;

use super::Outbox;
use crate::telling::{is_too_early, tell};

/// The language for a recipient who has never been e-mailed.
const USUAL_LANGUAGE: &str = "en";

impl Outbox {
    /// Enables dispute e-mails to organizers.
    pub fn write_to_organizers(&self) {
        self.0.writes.store(true, Ordering::Relaxed);
    }

    /// Queues a dispute e-mail to the order's organizer. Returns `false` if this must be retried.
    pub(super) async fn tell_organizer(&self, order: OrderId, name: &str, act: GatewayAct) -> bool {
        let is_decided = match act {
            GatewayAct::Disputed => false,
            GatewayAct::DisputeWon | GatewayAct::DisputeLost => true,
            GatewayAct::Refunded | GatewayAct::RefundFailed => return true,
        };
        let is_early = self.0.replica.group().level() < levels::DISPUTES;
        if is_early || !self.0.writes.load(Ordering::Relaxed) {
            return true;
        }
        match self.write_to_organizer(order, name, act, is_decided).await {
            Ok(()) => true,
            Err(failure) => {
                tracing::warn!(%order, %failure, "failed to queue a dispute e-mail to the organizer");
                // Do not retry if the organizer's group is at an older feature level. The dispute is still
                // visible in the ledger.
                is_too_early(&failure)
            }
        }
    }

    async fn write_to_organizer(
        &self,
        id: OrderId,
        name: &str,
        act: GatewayAct,
        is_decided: bool,
    ) -> Result<(), Failure> {
        let replica = &self.0.replica;
        let Some(order) = self.order_at_its_home(id).await? else { return Ok(()) };
        let owner = replica.catalog_copy().read().event(order.event).map(|event| event.stamp.owner);
        let Some(owner) = owner else { return Ok(()) };
        let Some(account) = replica.context().account(replica.id(), owner).await? else { return Ok(()) };
        let (to, shard) = (account.email.clone(), shard_of(&account.email));
        let group = replica.context().group(Partition::Shard(shard), replica.id());
        let language = replica.context().query(group, LanguageOf(to.clone())).await?;
        let cause = [b"dispute".as_slice(), &id.0.to_be_bytes(), name.as_bytes(), &[u8::from(is_decided)]];
        let draft = Draft {
            id: MessageId::of(&to, &cause),
            to,
            account: Some(owner),
            language: language.unwrap_or_else(|| USUAL_LANGUAGE.to_owned()),
            about: About::Dispute { order: id, name: name.to_owned(), act },
            performance: Some(order.performance),
        };
        tell(replica, vec![draft]).await
    }
}
