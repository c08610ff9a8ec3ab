//! Looks up the outcome of an earlier request by its idempotency key.

use futures_util::future::BoxFuture;
use marquee_cluster::replica::Failure;
use marquee_ledger::command::Secret;
use marquee_ledger::{Command, HoldId, OrderId, Outcome, RequestKey};

use super::SalesService;

impl SalesService {
    /// Returns the outcome of the request with this key, if the ledger of `venue` has accepted one. This serves
    /// callers that cannot rebuild the command, because its first application changed the state that it is built from.
    ///
    /// Call it on the venue's leader, *after* reading that state: a request whose effects were read is always found.
    ///
    /// # Errors
    /// If the ledger does not respond.
    pub fn recorded_outcome(
        &self,
        venue: u32,
        key: Option<RequestKey>,
    ) -> BoxFuture<'_, Result<Option<Outcome>, Failure>> {
        Box::pin(async move {
            if !self.may_be_recorded(venue, key).await {
                return Ok(None);
            }
            // The ledger answers a known key without looking at the command. This one names no real hold.
            let command = Command::JoinHolds {
                holds: vec![(HoldId::from_parts(0, venue, 0), Secret(0))],
                extend: false,
            };
            Ok(self.0.replica.submit(key, command).await?.result.ok())
        })
    }

    /// Like [`recorded_outcome`](Self::recorded_outcome), for a checkout. Returns the order that carries the payment.
    ///
    /// # Errors
    /// If the ledger does not respond.
    pub async fn recorded_order(
        &self,
        venue: u32,
        key: Option<RequestKey>,
    ) -> Result<Option<OrderId>, Failure> {
        Ok(match self.recorded_outcome(venue, key).await? {
            Some(Outcome::Ordered { order, .. }) => Some(order),
            Some(Outcome::BasketOrdered(placed)) => Some(placed.first_order),
            Some(_) | None => None,
        })
    }

    async fn may_be_recorded(&self, venue: u32, key: Option<RequestKey>) -> bool {
        let Some(key) = key.filter(|_key| self.leads_venue(venue)) else { return false };
        !self.0.replica.group().inspect(|machine| machine.is_key_unused(venue, key)).await
    }
}
