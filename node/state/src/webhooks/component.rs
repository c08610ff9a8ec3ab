//! The webhooks component of the state machine. All writes to its tables happen here.

use std::collections::BTreeSet;

use marquee_ledger::{AccountId, FatalError, TableVisitor};
use marquee_schema::Level;
use redb::WriteTransaction;

use super::command::{
    AttemptResult, Change, Command, DELIVERY_BATCH_MAX, ENDPOINTS_MAX, Outcome, REMOVAL_BATCH_MAX,
    RESPONSE_BYTES_MAX, RETAINED_ATTEMPTS_MAX, RETAINED_DELIVERIES_MAX, Refusal, ReplayProgress,
    URL_BYTES_MAX,
};
use super::entity::{
    Delivery, DeliveryId, DeliveryStatus, Endpoint, EndpointId, EndpointStatus, WebhookEvent,
    WebhookEventType,
};
use super::tables::{DeliveryCursor, TableNames, Tables};
use crate::apply_error::{self, PartRefusal, split_refusal};
use crate::component::{Component, EntryContext};
use crate::machine::PublicChange;
use crate::partition::Partition;

const DAY_MS: u64 = 24 * 60 * 60 * 1_000;
/// The retention period of a delivery, in milliseconds.
const RETENTION_MS: u64 = 30 * DAY_MS;
/// How long a replaced secret is still used for signing, in milliseconds.
const SECRET_OVERLAP_MS: u64 = DAY_MS;
/// A command that queues deliveries deletes up to this many expired ones, plus one for each payload that it
/// carries.
const SWEEP_BATCH_MIN: usize = 8;

/// The webhooks of one group.
pub struct Webhooks {
    names: TableNames,
}

impl Webhooks {
    /// Creates the component with its tables under `namespace`.
    #[must_use]
    pub fn new(namespace: &str) -> Self {
        Self { names: TableNames::new(namespace) }
    }

    /// Returns the shards that contain endpoints.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn shards(&self, state: &WriteTransaction) -> Result<BTreeSet<u32>, FatalError> {
        if self.names.endpoints.exists(state)? {
            Tables::open(state, &self.names, Level::FIRST)?.shards()
        } else {
            Ok(BTreeSet::new())
        }
    }
}

impl Component for Webhooks {
    type Command = Command;
    type Outcome = Outcome;
    type Refusal = Refusal;
    type Change = Change;

    /// Does nothing, because the tables are created on first use; see `tables`.
    fn open(&mut self, _state: &WriteTransaction, _all: &mut Vec<Change>) -> Result<(), FatalError> {
        Ok(())
    }

    fn visit_tables<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error> {
        self.names.visit_tables(visitor)
    }

    fn apply(
        &mut self,
        entry: &mut EntryContext<'_>,
        command: &Command,
        changes: &mut Vec<Change>,
    ) -> Result<Result<Outcome, Refusal>, FatalError> {
        let tables = Tables::open(entry.state, &self.names, entry.level)?;
        let mut step = ApplyContext { tables, now_ms: entry.at.now_ms, changes };
        split_refusal(step.apply_command(command))
    }

    fn partition(command: &Command) -> Partition {
        Partition::Shard(command.shard())
    }

    fn publish(&mut self, _change: Change, _now_ms: u64) -> Option<PublicChange> {
        None
    }

    fn may_repeat(_command: &Command) -> bool {
        true
    }
}

type ApplyError = apply_error::ApplyError<Refusal>;

impl PartRefusal for Refusal {}

struct ApplyContext<'s> {
    tables: Tables<'s>,
    now_ms: u64,
    changes: &'s mut Vec<Change>,
}

impl ApplyContext<'_> {
    fn apply_command(&mut self, command: &Command) -> Result<Outcome, ApplyError> {
        match command {
            Command::Add { account, id, url, kinds, secret } => {
                let endpoint = Endpoint {
                    id: *id,
                    account: *account,
                    url: url.clone(),
                    kinds: *kinds,
                    secret: *secret,
                    former: None,
                    added_ms: self.now_ms,
                    standing: EndpointStatus::On,
                    kept: 0,
                };
                self.add_endpoint(endpoint)
            }
            Command::Change { url: Some(url), .. } if url.len() > URL_BYTES_MAX => {
                Err(Refusal::TooMuch.into())
            }
            Command::Change { account, id, url, kinds, is_on } => {
                let mut endpoint = self.endpoint(*account, *id)?;
                endpoint.url = url.clone().unwrap_or(endpoint.url);
                endpoint.kinds = kinds.unwrap_or(endpoint.kinds);
                match is_on {
                    Some(true) => endpoint.standing = EndpointStatus::On,
                    Some(false) => endpoint.standing = EndpointStatus::Off,
                    None => {}
                }
                self.changes.push(Change::Waiting);
                self.save_endpoint(endpoint)
            }
            Command::Roll { account, id, secret } => {
                let mut endpoint = self.endpoint(*account, *id)?;
                if endpoint.secret != *secret {
                    endpoint.former = Some((endpoint.secret, self.now_ms + SECRET_OVERLAP_MS));
                    endpoint.secret = *secret;
                }
                self.save_endpoint(endpoint)
            }
            Command::Remove { account, id } => {
                if let Some(endpoint) = self.tables.endpoint(*account, *id)? {
                    self.tables.remove_endpoint(&endpoint)?;
                }
                Ok(Outcome::Noted)
            }
            Command::Forget { account } => {
                for endpoint in self.tables.endpoints(*account)? {
                    self.tables.remove_endpoint(&endpoint)?;
                }
                Ok(Outcome::Noted)
            }
            Command::Notify { deliveries, .. } if deliveries.len() > DELIVERY_BATCH_MAX => {
                Err(Refusal::TooMuch.into())
            }
            Command::Settle { results, .. } if results.len() > DELIVERY_BATCH_MAX => {
                Err(Refusal::TooMuch.into())
            }
            Command::Notify { account, deliveries } => {
                self.tables.sweep_expired(
                    self.now_ms.saturating_sub(RETENTION_MS),
                    deliveries.len() + SWEEP_BATCH_MIN,
                )?;
                for endpoint in self.tables.endpoints(*account)? {
                    let kinds = endpoint.kinds;
                    let wanted =
                        deliveries.iter().filter(|(id, event)| kinds.has(WebhookEventType::of(*id, event)));
                    self.queue_deliveries(endpoint, wanted)?;
                }
                Ok(Outcome::Noted)
            }
            Command::Try { account, id, deliveries } => {
                let endpoint = self.endpoint(*account, *id)?;
                self.queue_deliveries(endpoint, std::iter::once(deliveries))?;
                Ok(Outcome::Noted)
            }
            Command::Replay { account, id, delivery } => {
                self.endpoint(*account, *id)?;
                let delivery = self.tables.delivery(*id, *delivery)?.ok_or(Refusal::UnknownDelivery)?;
                self.replay(&delivery)?;
                Ok(Outcome::Noted)
            }
            Command::ReplayAfter { account, id, after } => self.replay_after(*account, *id, *after),
            Command::Settle { results, .. } => {
                results.iter().try_for_each(|result| self.record_attempt(result))?;
                Ok(Outcome::Noted)
            }
            Command::WithCreator { command, creator } => {
                let (Command::Add { account, id, .. }
                | Command::Change { account, id, .. }
                | Command::Roll { account, id, .. }) = **command
                else {
                    return Err(Refusal::UnexpectedCreator.into());
                };
                let before = self.tables.endpoint(account, id)?;
                let outcome = self.apply_command(command)?;
                let after = self.endpoint(account, id)?;
                let mut supplement = self.tables.supplement(account, id)?;
                match before {
                    None => supplement.creator = Some(*creator),
                    Some(before) if before.url != after.url => supplement.url_changed_by = Some(*creator),
                    Some(before) if before.secret != after.secret => supplement.rotated_by = Some(*creator),
                    Some(_unchanged) => {}
                }
                self.tables.put_supplement(account, id, &supplement)?;
                Ok(outcome)
            }
            Command::PrepareRemoval { account, id } => {
                let mut endpoint = self.endpoint(*account, *id)?;
                endpoint.standing = EndpointStatus::Off;
                endpoint.kept =
                    endpoint.kept.saturating_sub(self.tables.remove_oldest(*id, REMOVAL_BATCH_MAX)?);
                self.save_endpoint(endpoint)
            }
        }
    }

    fn endpoint(&self, account: AccountId, id: EndpointId) -> Result<Endpoint, ApplyError> {
        self.tables.endpoint(account, id)?.ok_or_else(|| Refusal::UnknownEndpoint.into())
    }

    fn save_endpoint(&mut self, endpoint: Endpoint) -> Result<Outcome, ApplyError> {
        self.tables.put_endpoint(&endpoint)?;
        Ok(Outcome::Endpoint(Box::new(endpoint)))
    }

    fn add_endpoint(&mut self, endpoint: Endpoint) -> Result<Outcome, ApplyError> {
        let known = self.tables.endpoints(endpoint.account)?;
        let count = known.len();
        if let Some(known) = known.into_iter().find(|known| known.id == endpoint.id) {
            return Ok(Outcome::Endpoint(Box::new(known)));
        }
        if endpoint.url.len() > URL_BYTES_MAX {
            return Err(Refusal::TooMuch.into());
        }
        if count >= ENDPOINTS_MAX {
            return Err(Refusal::TooManyEndpoints.into());
        }
        self.save_endpoint(endpoint)
    }

    /// Queues deliveries for an endpoint, skipping those that already exist.
    fn queue_deliveries<'h>(
        &mut self,
        mut endpoint: Endpoint,
        deliveries: impl Iterator<Item = &'h (DeliveryId, WebhookEvent)>,
    ) -> Result<(), FatalError> {
        let now_ms = self.now_ms;
        let before = endpoint.kept;
        for (id, happening) in deliveries {
            if self.tables.delivery(endpoint.id, *id)?.is_some() {
                continue;
            }
            let delivery = Delivery {
                id: *id,
                endpoint: endpoint.id,
                account: endpoint.account,
                happening: *happening,
                queued_ms: now_ms,
                tried_ms: now_ms,
                failures: 0,
                attempts: Vec::new(),
                state: DeliveryStatus::Waiting(now_ms),
            };
            self.tables.put_delivery(&delivery, None)?;
            endpoint.kept += 1;
        }
        if endpoint.kept == before {
            return Ok(());
        }
        let excess = endpoint.kept.saturating_sub(RETAINED_DELIVERIES_MAX);
        if excess > 0 {
            endpoint.kept -= self.tables.remove_oldest(endpoint.id, excess)?;
        }
        self.changes.push(Change::Waiting);
        self.tables.put_endpoint(&endpoint)
    }

    fn replay(&mut self, before: &Delivery) -> Result<(), FatalError> {
        let tried_ms = self.now_ms;
        let state = DeliveryStatus::Waiting(self.now_ms);
        let again = Delivery { tried_ms, failures: 0, state, ..before.clone() };
        self.changes.push(Change::Waiting);
        self.tables.put_delivery(&again, Some(before))
    }

    fn replay_after(
        &mut self,
        account: AccountId,
        id: EndpointId,
        after: DeliveryCursor,
    ) -> Result<Outcome, ApplyError> {
        self.endpoint(account, id)?;
        let some = self.tables.deliveries_after(id, after, DELIVERY_BATCH_MAX)?;
        some.iter().try_for_each(|delivery| self.replay(delivery))?;
        let last = some.last().filter(|_last| some.len() == DELIVERY_BATCH_MAX);
        let next = last.map(|last| (last.queued_ms, last.id));
        // The length is at most `DELIVERY_BATCH_MAX`, so the cast is safe.
        Ok(Outcome::Replayed(ReplayProgress { count: some.len() as u32, next }))
    }

    fn record_attempt(&mut self, result: &AttemptResult) -> Result<(), FatalError> {
        if result.is_gone
            && let Some(endpoint) = self.tables.endpoint(result.account, result.endpoint)?
            && endpoint.standing == EndpointStatus::On
        {
            let standing = EndpointStatus::Gone(self.now_ms);
            self.tables.put_endpoint(&Endpoint { standing, ..endpoint })?;
        }
        let Some(before) = self.tables.delivery(result.endpoint, result.delivery)? else { return Ok(()) };
        // Ignore duplicate results, and results of attempts made before a replay.
        let is_known = before.attempts.iter().any(|attempt| attempt.at_ms == result.attempt.at_ms);
        if is_known
            || before.tried_ms != result.tried_ms
            || !matches!(before.state, DeliveryStatus::Waiting(_))
        {
            return Ok(());
        }
        let mut after = before.clone();
        let said = &result.attempt.said;
        let mut attempt = result.attempt.clone();
        attempt.said = said[..said.floor_char_boundary(RESPONSE_BYTES_MAX)].to_owned();
        after.attempts.push(attempt);
        let forgotten = after.attempts.len().saturating_sub(RETAINED_ATTEMPTS_MAX);
        after.attempts.drain(..forgotten);
        after.state = result.state;
        if result.state != DeliveryStatus::Delivered {
            after.failures = after.failures.saturating_add(1);
        }
        self.tables.put_delivery(&after, Some(&before))
    }
}
