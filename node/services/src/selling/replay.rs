//! Looks up the outcome of an earlier request by its idempotency key.

use futures_util::future::BoxFuture;
use marquee_cluster::replica::Failure;
use marquee_ledger::command::Secret;
use marquee_ledger::{Command, HoldId, Outcome, Request, RequestKey};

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
            let replica = &self.0.replica;
            let Some(key) = key.filter(|_key| self.leads_venue(venue)) else { return Ok(None) };
            if replica.group().inspect(|machine| machine.is_key_unused(venue, key)).await {
                return Ok(None);
            }
            // The ledger answers a known key without looking at the command. This one names no real hold.
            let command = Command::ReleaseHold { hold: HoldId::from_parts(0, venue, 0), secret: Secret(0) };
            Ok(replica.submit_ledger(Request { key: Some(key), command }).await?.result.ok())
        })
    }
}
