//! Looks up the outcome of an earlier request by its idempotency key.

use futures_util::future::BoxFuture;
use marquee_cluster::replica::Failure;
use marquee_ledger::command::Secret;
use marquee_ledger::{
    Command, ExtendedCommand, ExtendedOutcome, HoldId, OrderId, Outcome, Request, RequestKey,
};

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
            let command = Command::ReleaseHold { hold: HoldId::from_parts(0, venue, 0), secret: Secret(0) };
            Ok(self.0.replica.submit_ledger(Request { key, command }).await?.result.ok())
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
        let outcome = if !self.has_baskets() {
            self.recorded_outcome(venue, key).await?.map(ExtendedOutcome::Base)
        } else if self.may_be_recorded(venue, key).await {
            // Only an extended command can return an extended outcome.
            let holds = vec![(HoldId::from_parts(0, venue, 0), Secret(0))];
            let command = ExtendedCommand::JoinHolds { holds, extend: false };
            self.0.replica.submit_extended(key, command).await?.result.ok()
        } else {
            None
        };
        Ok(match outcome {
            Some(ExtendedOutcome::Base(Outcome::Ordered { order, .. })) => Some(order),
            Some(ExtendedOutcome::BasketOrdered(placed)) => Some(placed.first_order),
            Some(_) | None => None,
        })
    }

    async fn may_be_recorded(&self, venue: u32, key: Option<RequestKey>) -> bool {
        let Some(key) = key.filter(|_key| self.leads_venue(venue)) else { return false };
        !self.0.replica.group().inspect(|machine| machine.is_key_unused(venue, key)).await
    }
}
