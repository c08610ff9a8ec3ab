//! Polls each gateway account for refunds and disputes whose webhooks did not arrive.
//!
//! A missed event goes through the webhook's handler. Unlike reconciliation, polling recovers nothing that a rollback
//! lost, and leaves a paused venue to the operator. An account's cursor advances only once all of its events are
//! recorded, so an event that has to wait is read again.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use jiff::Timestamp;
use marquee_cluster::load::WorkClass;
use marquee_cluster::recovery::paused_sales::is_venue_paused;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_config::{GatewayKind, Payments};
use marquee_ledger::OrderId;
use marquee_payments::{EventKind, GatewayError, GatewayEvent};
use marquee_state::directory::DIRECTORY_GROUP;
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep, timeout};

use super::external_reversals::{changes_debts, to_dispute_state};
use super::gateway_jobs::{CALL_INTERVAL, Checkpoint};
use super::merchants::Merchant;
use super::reconciliation::is_event_recorded;
use crate::NodeServices;
use crate::operations::{Condition, ConditionKind};
use crate::outbox::Outbox;

const ROUND_INTERVAL: Duration = Duration::from_secs(2);
/// Further accounts wait for the next round, and the most overdue go first.
const ACCOUNTS_PER_ROUND: usize = 16;
const POLL_INTERVAL: Duration = Duration::from_secs(3_600);
/// Each incomplete poll in a row adds this much to the delay before the next one.
const RETRY_STEP: Duration = Duration::from_secs(60);
/// The number of incomplete polls in a row that the status reports. They take 45 minutes.
const FAILURES_REPORTED: u32 = 10;
/// Bounds the wait for a group without a leader, which the webhook's handler would retry forever.
const EVENT_TIMEOUT: Duration = Duration::from_secs(60);
/// Polls overlap, because the clocks differ and the gateway may list an event late.
const OVERLAP_MS: u64 = 15 * 60_000;
/// How long the status reports a missed event.
const NOTICE_MS: u64 = 86_400_000;

/// The stored progress of one account. Times are in Unix milliseconds.
#[derive(Default, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct Cursor {
    /// The ledger has all earlier events. At 0, the next poll reads all that the gateway retains.
    since_ms: u64,
    /// The last time that a poll recorded an event.
    missed_ms: Option<u64>,
}

/// The leader's timer and findings for one account.
struct AccountState {
    due: Instant,
    failures: u32,
    missed_ms: Option<u64>,
    /// See [`PollResult::unfinished`].
    unfinished: BTreeSet<String>,
}

impl AccountState {
    const fn new(due: Instant) -> Self {
        Self { due, failures: 0, missed_ms: None, unfinished: BTreeSet::new() }
    }

    fn schedule(&mut self, is_complete: bool, now: Instant) {
        self.failures = if is_complete { 0 } else { self.failures + 1 };
        let delay = if is_complete { POLL_INTERVAL } else { POLL_INTERVAL.min(RETRY_STEP * self.failures) };
        self.due = now + delay;
    }

    fn has_missed_webhooks(&self, now_ms: u64) -> bool {
        self.missed_ms.is_some_and(|at_ms| now_ms < at_ms + NOTICE_MS)
    }

    const fn is_unread(&self) -> bool {
        self.failures >= FAILURES_REPORTED
    }
}

/// The connected accounts that sellers no longer use. Their payments can still be disputed for months.
#[derive(Default)]
struct FormerAccounts {
    ids: Vec<String>,
    listed_at: Option<Instant>,
}

impl FormerAccounts {
    async fn refresh(&mut self, node: &dyn NodeServices) {
        if self.listed_at.is_some_and(|at| at.elapsed() < POLL_INTERVAL) {
            return;
        }
        self.listed_at = Some(Instant::now());
        let gateway = node.selling().gateway_name();
        match node.outbox().unlinked_accounts(gateway).await {
            Ok(accounts) => self.ids = accounts.into_keys().collect(),
            // Without connected accounts, the API key needs no permission to list them.
            Err(_) if node.outbox().payout_accounts(gateway).is_empty() => {}
            Err(error) => {
                tracing::warn!(%error, "failed to list former accounts for their gateway events; will retry")
            }
        }
    }
}

/// The states by connected account, with `None` for the operator's.
type Accounts = BTreeMap<Option<String>, AccountState>;

/// The result of reading one account's events.
#[derive(Debug, Default)]
pub(crate) struct PollResult {
    has_events: bool,
    pub(crate) has_missed: bool,
    pub(crate) is_incomplete: bool,
    /// The ids of the events whose handler failed in this or an earlier poll. It runs again even if the ledger has the
    /// event, because the seller's e-mail may be missing.
    unfinished: BTreeSet<String>,
}

enum EventOutcome {
    /// The ledger has the event, or would have ignored its webhook too.
    Unchanged,
    Recorded,
    /// The webhook's handler asked for a retry.
    Failed,
    VenuePaused,
}

/// Polls every account when this node becomes the directory's leader, and then hourly. Pauses during a rush.
#[compile_once]
pub async fn run_event_polling(node: &dyn NodeServices) {
    let context = node.replica().context();
    let mut accounts = Accounts::new();
    let mut former = FormerAccounts::default();
    loop {
        let is_responsible = context.replica(DIRECTORY_GROUP).is_some_and(|directory| directory.is_leader());
        if !is_responsible || !context.has_gateway() || !is_configured(&node.settings().cluster.payments) {
            accounts.clear();
        } else if !context.load.is_shedding(WorkClass::Background) && !context.rush.is_rush(Instant::now()) {
            former.refresh(node).await;
            poll_due_accounts(node, &former.ids, &mut accounts).await;
        }
        report(node, &accounts);
        sleep(ROUND_INTERVAL).await;
    }
}

/// The default settings name a sandbox that need not be running, for example if all tickets are free.
fn is_configured(payments: &Payments) -> bool {
    payments.gateway != GatewayKind::Sandbox || payments.url.is_some()
}

async fn poll_due_accounts(node: &dyn NodeServices, former: &[String], accounts: &mut Accounts) {
    let gateway = node.selling().gateway_name();
    let now = Instant::now();
    let mut current = BTreeSet::from([None]);
    current.extend(former.iter().cloned().map(Some));
    for (_seller, payout) in node.outbox().payout_accounts(gateway) {
        if payout.is_ready {
            current.insert(Some(payout.account));
        }
    }
    accounts.retain(|account, _state| current.contains(account));
    for account in current {
        accounts.entry(account).or_insert_with(|| AccountState::new(now));
    }
    let mut due: Vec<_> = accounts.iter_mut().filter(|(_account, state)| state.due <= now).collect();
    due.sort_by_key(|(_account, state)| state.due);
    due.truncate(ACCOUNTS_PER_ROUND);
    for (account, state) in due {
        let merchant = Merchant { gateway, account: account.as_deref() };
        let is_complete = node.outbox().poll_account(merchant, state).await.unwrap_or_else(|failure| {
            tracing::warn!(?account, %failure, "failed to read or store the cursor of gateway events; will retry");
            false
        });
        state.schedule(is_complete, Instant::now());
    }
}

fn report(node: &dyn NodeServices, accounts: &Accounts) {
    let now_ms = node.replica().clock_ms();
    let mut missed = Vec::new();
    let mut unread = Vec::new();
    for (account, state) in accounts {
        let subject = account.as_deref().unwrap_or("operator");
        let condition = |kind| Condition::new(kind, now_ms).with_subject(subject);
        if state.has_missed_webhooks(now_ms) {
            missed.push(condition(ConditionKind::WebhooksMissed));
        }
        if state.is_unread() {
            unread.push(condition(ConditionKind::GatewayEventsUnread));
        }
    }
    node.health().report(ConditionKind::WebhooksMissed, missed);
    node.health().report(ConditionKind::GatewayEventsUnread, unread);
}

impl Outbox {
    /// Returns whether the ledger now has all of the account's events.
    async fn poll_account(&self, merchant: Merchant<'_>, state: &mut AccountState) -> Result<bool, Failure> {
        let replica = &self.0.replica;
        let name = format!("gateway-events/{}/{}", merchant.gateway, merchant.account.unwrap_or("operator"));
        let mut cursor = Checkpoint::<Cursor>::load(replica, name).await?;
        let before = cursor.value;
        let started_ms = replica.clock_ms();
        // A cursor in the future comes from a wrong clock, and would hide events.
        let since_ms = if before.since_ms > started_ms { 0 } else { before.since_ms };
        let since = Timestamp::from_millisecond(since_ms as i64).unwrap_or(Timestamp::UNIX_EPOCH);
        let mut result =
            PollResult { unfinished: std::mem::take(&mut state.unfinished), ..PollResult::default() };
        // A seller who has revoked the operator's access is reported by the payment checks.
        if let Err(error) = self.record_missed_events(merchant, since, &mut result).await
            && !error.is_account_unavailable()
        {
            tracing::warn!(account = ?merchant.account, %error, "failed to list gateway events; will retry");
            result.is_incomplete = true;
        }
        if result.has_missed {
            cursor.value.missed_ms = Some(started_ms);
        }
        // An idle account costs no log entry.
        if result.has_events && !result.is_incomplete {
            cursor.value.since_ms = started_ms.saturating_sub(OVERLAP_MS);
        }
        if result.is_incomplete {
            state.unfinished = result.unfinished;
        }
        state.missed_ms = cursor.value.missed_ms;
        if cursor.value != before {
            cursor.save(replica).await?;
        }
        Ok(!result.is_incomplete)
    }

    /// Reads all pages since `since`. After an error, `result` still shows whether an event was recorded.
    pub(crate) async fn record_missed_events(
        &self,
        merchant: Merchant<'_>,
        since: Timestamp,
        result: &mut PollResult,
    ) -> Result<(), GatewayError> {
        let client = self.require_client(merchant)?;
        let mut waiting_venues = BTreeSet::new();
        let mut has_events = false;
        let mut after = None;
        loop {
            let page = client.reversal_events(since, after).await?;
            sleep(CALL_INTERVAL).await;
            for event in &page.unreadable {
                tracing::error!(account = ?merchant.account, %event, "skipping an unreadable gateway event; check it at the gateway");
            }
            for event in page.events {
                has_events |= !matches!(event.kind, EventKind::Intent(_));
                if !depends_on_webhook(&event.kind) {
                    continue;
                }
                sleep(CALL_INTERVAL).await;
                let order = match self.order_of_event(merchant, &event).await {
                    Ok(None) => continue,
                    Ok(Some(order)) if !waiting_venues.contains(&order.partition()) => order,
                    Ok(Some(_)) | Err(_) => {
                        result.is_incomplete = true;
                        continue;
                    }
                };
                let is_retry = result.unfinished.contains(event.id.as_str());
                let recording = Box::pin(self.record_if_missed(merchant, order, &event, is_retry));
                match timeout(EVENT_TIMEOUT, recording).await {
                    Ok(Ok(EventOutcome::Unchanged)) => {}
                    Ok(Ok(EventOutcome::Recorded)) => {
                        result.unfinished.remove(event.id.as_str());
                        result.has_missed = true;
                    }
                    Ok(Ok(EventOutcome::Failed)) => {
                        result.unfinished.insert(event.id.to_string());
                        result.is_incomplete = true;
                    }
                    Ok(Ok(EventOutcome::VenuePaused) | Err(_)) | Err(_) => {
                        tracing::info!(%order, "gateway events are waiting for a paused or offline venue; will retry");
                        waiting_venues.insert(order.partition());
                        result.is_incomplete = true;
                    }
                }
            }
            after = page.next;
            if after.is_none() {
                result.has_events = has_events;
                return Ok(());
            }
        }
    }

    async fn record_if_missed(
        &self,
        merchant: Merchant<'_>,
        id: OrderId,
        event: &GatewayEvent,
        is_retry: bool,
    ) -> Result<EventOutcome, Failure> {
        if is_venue_paused(&self.0.replica, id.partition()).await? {
            return Ok(EventOutcome::VenuePaused);
        }
        if self.fetch_order(id).await?.is_none_or(|order| !is_retry && is_event_recorded(&order, event)) {
            return Ok(EventOutcome::Unchanged);
        }
        if !self.handle_gateway_event(merchant, event.clone()).await {
            return Ok(EventOutcome::Failed);
        }
        if self.fetch_order(id).await?.is_some_and(|order| is_event_recorded(&order, event)) {
            tracing::warn!(order = %id, event = %event.id, "recorded a gateway event whose webhook had not arrived; check the webhook endpoint");
            return Ok(EventOutcome::Recorded);
        }
        Ok(EventOutcome::Unchanged)
    }
}

/// Outbox tasks poll payments and Marquee's own refunds, but only until these succeed.
fn depends_on_webhook(kind: &EventKind) -> bool {
    match kind {
        EventKind::Intent(_) => false,
        EventKind::Refund(refund) => changes_debts(refund),
        EventKind::Dispute(dispute) => to_dispute_state(dispute.status).is_some(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_configured_gateway_is_polled() {
        assert!(!is_configured(&Payments::default()));
        assert!(is_configured(&Payments { gateway: GatewayKind::Stripe, ..Payments::default() }));
    }

    #[test]
    fn failing_polls_are_reported_after_45_minutes_until_one_succeeds() {
        let start = Instant::now();
        let mut state = AccountState::new(start);
        while state.due <= start + Duration::from_secs(45 * 60) {
            assert!(!state.is_unread());
            state.schedule(false, state.due);
        }
        assert!(state.is_unread());
        state.schedule(true, state.due);
        assert!(!state.is_unread());
    }

    #[test]
    fn a_missed_webhook_is_reported_for_a_day() {
        let state = AccountState { missed_ms: Some(1), ..AccountState::new(Instant::now()) };
        assert!(state.has_missed_webhooks(86_400_000));
        assert!(!state.has_missed_webhooks(86_400_001));
    }
}
