//! The subscriber's copies of the notices about a renewal that another person has paid.
//!
//! A copy is a direct e-mail, so it is not listed with the order and never leads to its links.

use futures_util::future::join_all;
use marquee_cluster::queries::ReadQuery;
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::change::OrderNotice;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::{Order, OrderId, levels};
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::{Command, DirectEmail, DirectSubject};
use serde::{Deserialize, Serialize};

use crate::messaging::queueing::{SHARD_TIMEOUT, submit_message_command, with_timeout};

/// Fetches the subscriber for whom another person has paid an order.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct PaidSubscriberQuery(pub OrderId);

remote_query!(PaidSubscriber(PaidSubscriberQuery));

impl ReadQuery for PaidSubscriberQuery {
    type Answer = Option<Buyer>;

    fn sold(&self) -> Vec<u32> {
        vec![self.0.partition()]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.ledger()?.subscriber_paid_for(self.0)?)
    }
}

/// Queues a copy of the notice for each of `orders` that has such a subscriber. `index` is that of the log entry that
/// caused the notice, so a repetition sends nothing.
pub(crate) async fn copy_to_subscribers(
    replica: &Replica,
    orders: &[Order],
    notice: OrderNotice,
    index: u64,
) -> Result<(), Failure> {
    let results = join_all(draft_copies(replica, orders, notice, index)?.into_iter().map(|draft| {
        with_timeout(SHARD_TIMEOUT, submit_message_command(replica, Command::Queue(Box::new(draft))))
    }));
    results.await.into_iter().collect()
}

fn draft_copies(
    replica: &Replica,
    orders: &[Order],
    notice: OrderNotice,
    index: u64,
) -> Result<Vec<DirectEmail>, Failure> {
    let is_copied = matches!(
        notice,
        OrderNotice::Cancelled { .. } | OrderNotice::Moved { .. } | OrderNotice::VenueChanged(_)
    );
    let mut drafts = Vec::new();
    if !is_copied || replica.feature_level() < levels::RENEWAL_PAYERS || !replica.context().queues_email() {
        return Ok(drafts);
    }
    let state = replica.snapshot()?;
    let ledger = state.ledger()?;
    for order in orders.iter().filter(|order| order.kind().is_in_package()) {
        let Some(subscriber) = ledger.subscriber_paid_for(order.id)? else { continue };
        let Ok(to) = subscriber.email.parse::<EmailAddress>() else { continue };
        let language =
            if subscriber.language.is_empty() { &order.buyer.language } else { &subscriber.language };
        let about = DirectSubject::SubscriberNotice(order.id, notice, replica.now_ms());
        // One log entry can change both the time and the venue.
        let kind = [u8::from(notice.venue_change().is_some())];
        let cause: [&[u8]; 4] = [b"subscriber", &order.id.0.to_be_bytes(), &index.to_be_bytes(), &kind];
        drafts.push(DirectEmail::new(to, language, about, &cause));
    }
    Ok(drafts)
}
