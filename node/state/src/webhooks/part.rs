//! The webhooks part of the state machine. All writes to its tables happen here.

use std::collections::BTreeSet;

use marquee_ledger::{AccountId, Broken, TableVisitor};
use marquee_schema::{Level, Stored as _};
use redb::WriteTransaction;

use super::command::{
    AT_ONCE_MAX, ATTEMPTS_KEPT, Change, Command, ENDPOINTS_MAX, KEPT_MAX, Outcome, Refusal, Replayed,
    SAID_BYTES_MAX, Settled, URL_BYTES_MAX,
};
use super::entity::{Delivery, DeliveryId, Endpoint, EndpointId, Happening, Standing, State};
use super::tables::{Names, Place, Tables};
use crate::machine::Public;
use crate::part::{Entry, Part};
use crate::partition::Partition;

const DAY_MS: u64 = 24 * 60 * 60 * 1_000;
/// The retention period of a delivery, in milliseconds.
const KEPT_MS: u64 = 30 * DAY_MS;
/// How long a replaced secret is still used for signing, in milliseconds.
const FORMER_MS: u64 = DAY_MS;
/// A command that queues deliveries deletes up to this many expired ones, plus one for each payload that it
/// carries.
const SWEPT_MIN: usize = 8;

/// The webhooks of one group.
pub struct Webhooks {
    names: Names,
}

impl Webhooks {
    /// Creates the part with its tables under `namespace`.
    #[must_use]
    pub fn new(namespace: &str) -> Self {
        Self { names: Names::new(namespace) }
    }

    /// Returns the shards that contain endpoints.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn shards(&self, state: &WriteTransaction) -> Result<BTreeSet<u32>, Broken> {
        if self.names.are_in(state)? {
            Tables::open(state, &self.names)?.shards()
        } else {
            Ok(BTreeSet::new())
        }
    }
}

impl Part for Webhooks {
    type Command = Command;
    type Outcome = Outcome;
    type Refusal = Refusal;
    type Change = Change;

    /// Does nothing, because the tables are created on first use; see `tables`.
    fn open(&mut self, _state: &WriteTransaction, _all: &mut Vec<Change>) -> Result<(), Broken> {
        Ok(())
    }

    fn visit_tables<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error> {
        self.names.visit(visitor)
    }

    fn apply(
        &mut self,
        entry: &mut Entry<'_>,
        command: &Command,
        changes: &mut Vec<Change>,
    ) -> Result<Result<Outcome, Refusal>, Broken> {
        let tables = Tables::open(entry.state, &self.names)?;
        let mut step = Step { tables, now_ms: entry.at.now_ms, changes };
        match step.decide(command) {
            Ok(outcome) => Ok(Ok(outcome)),
            Err(Stop::Refused(refusal)) => Ok(Err(refusal)),
            Err(Stop::Broken(broken)) => Err(broken),
        }
    }

    fn partition(command: &Command) -> Partition {
        Partition::Shard(command.shard())
    }

    fn level(command: &Command) -> Level {
        command.required_level()
    }

    fn tell(&mut self, _change: Change, _now_ms: u64) -> Option<Public> {
        None
    }

    fn may_repeat(_command: &Command) -> bool {
        true
    }
}

/// The reason why a command was aborted.
enum Stop {
    Refused(Refusal),
    Broken(Broken),
}

impl From<Refusal> for Stop {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(refusal)
    }
}

impl<E: Into<Broken>> From<E> for Stop {
    fn from(error: E) -> Self {
        Self::Broken(error.into())
    }
}

struct Step<'s> {
    tables: Tables<'s>,
    now_ms: u64,
    changes: &'s mut Vec<Change>,
}

impl Step<'_> {
    fn decide(&mut self, command: &Command) -> Result<Outcome, Stop> {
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
                    standing: Standing::On,
                    kept: 0,
                };
                self.add(endpoint)
            }
            Command::Change { url: Some(url), .. } if url.len() > URL_BYTES_MAX => {
                Err(Refusal::TooMuch.into())
            }
            Command::Change { account, id, url, kinds, is_on } => {
                let mut endpoint = self.endpoint(*account, *id)?;
                endpoint.url = url.clone().unwrap_or(endpoint.url);
                endpoint.kinds = kinds.unwrap_or(endpoint.kinds);
                match is_on {
                    Some(true) => endpoint.standing = Standing::On,
                    Some(false) => endpoint.standing = Standing::Off,
                    None => {}
                }
                self.changes.push(Change::Waiting);
                self.put(endpoint)
            }
            Command::Roll { account, id, secret } => {
                let mut endpoint = self.endpoint(*account, *id)?;
                if endpoint.secret != *secret {
                    endpoint.former = Some((endpoint.secret, self.now_ms + FORMER_MS));
                    endpoint.secret = *secret;
                }
                self.put(endpoint)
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
            Command::Tell { told, .. } if told.len() > AT_ONCE_MAX => Err(Refusal::TooMuch.into()),
            Command::Settle { results, .. } if results.len() > AT_ONCE_MAX => Err(Refusal::TooMuch.into()),
            Command::Tell { account, told } => {
                self.tables.sweep(self.now_ms.saturating_sub(KEPT_MS), told.len() + SWEPT_MIN)?;
                for endpoint in self.tables.endpoints(*account)? {
                    let kinds = endpoint.kinds;
                    let wanted = told.iter().filter(|(_id, happening)| kinds.has(happening.kind));
                    self.tell(endpoint, wanted)?;
                }
                Ok(Outcome::Noted)
            }
            Command::Try { account, id, told } => {
                let endpoint = self.endpoint(*account, *id)?;
                self.tell(endpoint, std::iter::once(told))?;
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
                results.iter().try_for_each(|result| self.settle(result))?;
                Ok(Outcome::Noted)
            }
        }
    }

    fn endpoint(&self, account: AccountId, id: EndpointId) -> Result<Endpoint, Stop> {
        self.tables.endpoint(account, id)?.ok_or_else(|| Refusal::UnknownEndpoint.into())
    }

    fn put(&mut self, endpoint: Endpoint) -> Result<Outcome, Stop> {
        self.tables.put_endpoint(&endpoint)?;
        Ok(Outcome::Endpoint(Box::new(endpoint)))
    }

    fn add(&mut self, endpoint: Endpoint) -> Result<Outcome, Stop> {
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
        self.put(endpoint)
    }

    /// Queues deliveries for an endpoint, skipping those that already exist.
    fn tell<'h>(
        &mut self,
        mut endpoint: Endpoint,
        told: impl Iterator<Item = &'h (DeliveryId, Happening)>,
    ) -> Result<(), Broken> {
        let (now_ms, before) = (self.now_ms, endpoint.kept);
        for (id, happening) in told {
            if self.tables.delivery(endpoint.id, *id)?.is_some() {
                continue;
            }
            let delivery = Delivery {
                id: *id,
                endpoint: endpoint.id,
                account: endpoint.account,
                happening: *happening,
                told_ms: now_ms,
                tried_ms: now_ms,
                failures: 0,
                attempts: Vec::new(),
                state: State::Waiting(now_ms),
            };
            self.tables.put(&delivery, None)?;
            endpoint.kept += 1;
        }
        if endpoint.kept == before {
            return Ok(());
        }
        let excess = endpoint.kept.saturating_sub(KEPT_MAX);
        if excess > 0 {
            endpoint.kept -= self.tables.remove_oldest(endpoint.id, excess)?;
        }
        self.changes.push(Change::Waiting);
        self.tables.put_endpoint(&endpoint)
    }

    fn replay(&mut self, before: &Delivery) -> Result<(), Broken> {
        let (tried_ms, state) = (self.now_ms, State::Waiting(self.now_ms));
        let again = Delivery { tried_ms, failures: 0, state, ..before.clone() };
        self.changes.push(Change::Waiting);
        self.tables.put(&again, Some(before))
    }

    fn replay_after(&mut self, account: AccountId, id: EndpointId, after: Place) -> Result<Outcome, Stop> {
        self.endpoint(account, id)?;
        let some = self.tables.after(id, after, AT_ONCE_MAX)?;
        some.iter().try_for_each(|delivery| self.replay(delivery))?;
        let last = some.last().filter(|_last| some.len() == AT_ONCE_MAX);
        let next = last.map(|last| (last.told_ms, last.id));
        // The length is at most `AT_ONCE_MAX`, so the cast is safe.
        Ok(Outcome::Replayed(Replayed { count: some.len() as u32, next }))
    }

    fn settle(&mut self, result: &Settled) -> Result<(), Broken> {
        if result.is_gone
            && let Some(endpoint) = self.tables.endpoint(result.account, result.endpoint)?
            && endpoint.standing == Standing::On
        {
            let standing = Standing::Gone(self.now_ms);
            self.tables.put_endpoint(&Endpoint { standing, ..endpoint })?;
        }
        let Some(before) = self.tables.delivery(result.endpoint, result.delivery)? else { return Ok(()) };
        // Ignore duplicate results, and results of attempts made before a replay.
        let is_known = before.attempts.iter().any(|attempt| attempt.at_ms == result.attempt.at_ms);
        if is_known || before.tried_ms != result.tried_ms || !matches!(before.state, State::Waiting(_)) {
            return Ok(());
        }
        let mut after = before.clone();
        let said = &result.attempt.said;
        let mut attempt = result.attempt.clone();
        attempt.said = said[..said.floor_char_boundary(SAID_BYTES_MAX)].to_owned();
        after.attempts.push(attempt);
        let forgotten = after.attempts.len().saturating_sub(ATTEMPTS_KEPT);
        after.attempts.drain(..forgotten);
        after.state = result.state;
        if result.state != State::Delivered {
            after.failures = after.failures.saturating_add(1);
        }
        self.tables.put(&after, Some(&before))
    }
}
