//! Rejects holds as sold out or not on sale yet without a log entry, so that the losers of a rush cost no disk write
//! and do not displace the winners' idempotency keys.
//!
//! While seats are plentiful, a request only compares two counts. Otherwise the leader asks the ledger for a
//! [preview](HoldPreview). Before it rejects the request, it confirms its leadership, waits for all earlier proposals
//! and asks again. The ledger then knows the idempotency key of any earlier attempt, including one that a previous
//! leader accepted. In every case of doubt, the command goes through the log. Concurrent requests share one
//! confirmation of leadership.

use std::collections::HashSet;

use futures_util::FutureExt as _;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::{Command, HoldPreview, Outcome, PerformanceId, Refusal, Request, RequestKey};
use marquee_state::partition::Partition;
use parking_lot::Mutex;

use crate::sales::{SalesError, SalesService};

/// The maximum number of expired holds that a request releases before it is decided.
const EXPIRY_BATCH_SIZE: u32 = 1_000;

/// The state that concurrent previews share.
#[derive(Default)]
pub(crate) struct Previews {
    /// The idempotency keys of the requests that were previewed and have no response yet.
    keys: Mutex<HashSet<u128>>,
    /// Held while expired holds are released, so that one command serves all waiting requests.
    expiry: tokio::sync::Mutex<()>,
}

/// Keeps an idempotency key in [`Previews::keys`] until it is dropped.
struct KeyClaim<'a> {
    previews: &'a Previews,
    id: u128,
}

impl SalesService {
    /// Submits a command that creates a hold, unless the ledger would certainly reject it.
    pub(super) async fn submit_hold(
        &self,
        key: Option<RequestKey>,
        command: Command,
    ) -> Result<Outcome, SalesError> {
        if self.needs_preview(&command).unwrap_or(false) {
            return self.submit_after_preview(Request { key, command }).boxed().await;
        }
        self.submit(key, command).await
    }

    /// Returns whether no earlier request with `key` has taken effect or still can, so that a request for seats of
    /// `performance` may be rejected without a log entry. Returns `false` in case of doubt, so that result must not
    /// admit a request.
    #[compile_once]
    pub async fn is_key_unused(&self, performance: PerformanceId, key: RequestKey) -> bool {
        self.is_new_request(performance.partition(), key).await.unwrap_or(false)
    }

    /// Returns `false` if the ledger has a response for `key`, and a transient failure if that is not known yet.
    #[compile_once]
    pub(crate) async fn is_new_request(&self, venue: u32, key: RequestKey) -> Result<bool, Failure> {
        // An earlier attempt that is still being previewed may yet reach the log.
        let is_being_previewed = self.0.previews.keys.lock().contains(&key.id);
        let is_unused = self.0.replica.is_key_unused(venue, key).await?;
        if is_unused && is_being_previewed { Err(Failure::Overloaded) } else { Ok(is_unused) }
    }

    pub(crate) fn leads_venue(&self, venue: u32) -> bool {
        let replica = &self.0.replica;
        replica.is_leader()
            && replica.context().owning_group(Partition::Venue(venue), replica.id()) == replica.id()
    }

    fn needs_preview(&self, command: &Command) -> Result<bool, Failure> {
        let replica = &self.0.replica;
        Ok(replica.snapshot()?.ledger()?.may_refuse_hold(command, replica.now_ms())?
            && command.partition().is_some_and(|venue| self.leads_venue(venue)))
    }

    async fn submit_after_preview(&self, request: Request) -> Result<Outcome, SalesError> {
        let claim = request.key.and_then(|key| self.0.previews.claim(key.id));
        // An earlier attempt that is still being previewed may yet reach the log, so its retry must go there too.
        let is_concurrent_retry = request.key.is_some() && claim.is_none();
        if !is_concurrent_retry && let Some(refusal) = self.certain_refusal(&request).await {
            return Err(refusal.into());
        }
        self.submit(request.key, request.command).await
    }

    async fn certain_refusal(&self, request: &Request) -> Option<Refusal> {
        let arrived_ms = self.0.replica.now_ms();
        match self.preview_hold(request, arrived_ms).await {
            HoldPreview::Undecided => return None,
            HoldPreview::Refused(_) => {}
            HoldPreview::AwaitsExpiry => {
                let _turn = self.0.previews.expiry.lock().await;
                if self.preview_hold(request, arrived_ms).await == HoldPreview::AwaitsExpiry {
                    self.submit(None, Command::ExpireHolds { limit: EXPIRY_BATCH_SIZE }).await.ok()?;
                }
            }
        }
        self.0.replica.group().proposal_barrier().await.ok()?;
        match self.preview_hold(request, arrived_ms).await {
            HoldPreview::Refused(refusal) => Some(refusal),
            HoldPreview::AwaitsExpiry | HoldPreview::Undecided => None,
        }
    }

    async fn preview_hold(&self, request: &Request, arrived_ms: u64) -> HoldPreview {
        self.0.replica.group().inspect(|machine| machine.preview_hold(request, arrived_ms)).await
    }
}

impl Previews {
    /// Returns `None` if another request has claimed the key.
    fn claim(&self, id: u128) -> Option<KeyClaim<'_>> {
        let is_new = self.keys.lock().insert(id);
        if is_new { Some(KeyClaim { previews: self, id }) } else { None }
    }
}

impl Drop for KeyClaim<'_> {
    fn drop(&mut self) {
        self.previews.keys.lock().remove(&self.id);
    }
}
