//! The tables of the webhooks part.
//!
//! | table | key | value |
//! |---|---|---|
//! | `webhooks_endpoints` | shard, account id, endpoint id | [`Endpoint`] |
//! | `webhooks_deliveries` | endpoint id, delivery id | [`Delivery`] |
//! | `webhooks_waiting` | endpoint id, due time, delivery id | account id; the delivery queue |
//! | `webhooks_log` | endpoint id, creation time, delivery id | none; each endpoint's delivery log |
//! | `webhooks_ages` | creation time, endpoint id, delivery id | none; indexes all deliveries by age, for expiry |
//!
//! All table names are prefixed with the group's namespace. Values are checksummed records. The tables are
//! created with the first endpoint. A group below feature level 6 therefore has none, so older nodes can
//! still install its snapshots.

use std::collections::BTreeSet;

use marquee_ledger::record::{decode, encode};
use marquee_ledger::{AccountId, Broken, TableVisitor};
use redb::{ReadTransaction, ReadableTable, Table, TableDefinition, TableHandle, WriteTransaction};

use super::entity::{Delivery, DeliveryId, Endpoint, EndpointId, Standing, State};
use crate::tables::read_table;

type Records = &'static [u8];
/// The key of the endpoint table: shard, account id, endpoint id.
type Owned = (u32, u128, u128);
/// The key of the delivery table: endpoint id, delivery id.
type Name = (u128, u128);
/// The key of the delivery queue and of the delivery log: endpoint id, time, delivery id.
type Due = (u128, u64, u128);
/// The key of the age index: creation time, endpoint id, delivery id.
type Age = (u64, u128, u128);

/// A cursor in an endpoint's delivery log: a delivery's creation time and id.
pub type Place = (u64, DeliveryId);

/// The table names for one group.
#[derive(Debug, Clone)]
pub(super) struct Names {
    endpoints: String,
    deliveries: String,
    waiting: String,
    log: String,
    ages: String,
}

impl Names {
    pub(super) fn new(namespace: &str) -> Self {
        let name = |table: &str| format!("{namespace}/webhooks_{table}");
        Self {
            endpoints: name("endpoints"),
            deliveries: name("deliveries"),
            waiting: name("waiting"),
            log: name("log"),
            ages: name("ages"),
        }
    }

    pub(super) fn visit<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error> {
        visitor.table::<Owned, Records>(TableDefinition::new(&self.endpoints))?;
        visitor.table::<Name, Records>(TableDefinition::new(&self.deliveries))?;
        visitor.table::<Due, u128>(TableDefinition::new(&self.waiting))?;
        visitor.table::<Due, ()>(TableDefinition::new(&self.log))?;
        visitor.table::<Age, ()>(TableDefinition::new(&self.ages))
    }

    /// Returns whether the tables have been created.
    pub(super) fn are_in(&self, state: &WriteTransaction) -> Result<bool, Broken> {
        Ok(state.list_tables()?.any(|table| table.name() == self.endpoints))
    }
}

/// The tables, open for writing.
pub(super) struct Tables<'t> {
    endpoints: Table<'t, Owned, Records>,
    deliveries: Table<'t, Name, Records>,
    waiting: Table<'t, Due, u128>,
    log: Table<'t, Due, ()>,
    ages: Table<'t, Age, ()>,
}

impl<'t> Tables<'t> {
    /// Opens the tables, creating missing ones.
    pub(super) fn open(state: &'t WriteTransaction, names: &Names) -> Result<Self, Broken> {
        Ok(Self {
            endpoints: state.open_table(TableDefinition::new(&names.endpoints))?,
            deliveries: state.open_table(TableDefinition::new(&names.deliveries))?,
            waiting: state.open_table(TableDefinition::new(&names.waiting))?,
            log: state.open_table(TableDefinition::new(&names.log))?,
            ages: state.open_table(TableDefinition::new(&names.ages))?,
        })
    }

    pub(super) fn endpoints(&self, account: AccountId) -> Result<Vec<Endpoint>, Broken> {
        endpoints_of(&self.endpoints, account)
    }

    pub(super) fn endpoint(&self, account: AccountId, id: EndpointId) -> Result<Option<Endpoint>, Broken> {
        self.endpoints.get(owned(account, id))?.map(|record| decode(record.value())).transpose()
    }

    pub(super) fn put_endpoint(&mut self, endpoint: &Endpoint) -> Result<(), Broken> {
        self.endpoints.insert(owned(endpoint.account, endpoint.id), encode(endpoint).as_slice())?;
        Ok(())
    }

    /// Deletes an endpoint and all its deliveries.
    pub(super) fn remove_endpoint(&mut self, endpoint: &Endpoint) -> Result<(), Broken> {
        let id = endpoint.id.0;
        for row in self.log.range((id, 0, 0)..=(id, u64::MAX, u128::MAX))? {
            let (_endpoint, told_ms, delivery) = row?.0.value();
            self.ages.remove((told_ms, id, delivery))?;
        }
        self.log.retain_in((id, 0, 0)..=(id, u64::MAX, u128::MAX), |_key, ()| false)?;
        self.waiting.retain_in((id, 0, 0)..=(id, u64::MAX, u128::MAX), |_key, _account| false)?;
        self.deliveries.retain_in((id, 0)..=(id, u128::MAX), |_key, _record| false)?;
        self.endpoints.remove(owned(endpoint.account, endpoint.id))?;
        Ok(())
    }

    pub(super) fn delivery(&self, endpoint: EndpointId, id: DeliveryId) -> Result<Option<Delivery>, Broken> {
        self.deliveries.get((endpoint.0, id.0))?.map(|record| decode(record.value())).transpose()
    }

    /// Stores a delivery. `before` is the currently stored version, if any.
    pub(super) fn put(&mut self, delivery: &Delivery, before: Option<&Delivery>) -> Result<(), Broken> {
        let (endpoint, id) = (delivery.endpoint.0, delivery.id.0);
        match before {
            Some(before) => self.stop_waiting(before)?,
            None => {
                self.log.insert((endpoint, delivery.told_ms, id), ())?;
                self.ages.insert((delivery.told_ms, endpoint, id), ())?;
            }
        }
        if let State::Waiting(next_ms) = delivery.state {
            self.waiting.insert((endpoint, next_ms, id), delivery.account.0)?;
        }
        self.deliveries.insert((endpoint, id), encode(delivery).as_slice())?;
        Ok(())
    }

    fn stop_waiting(&mut self, delivery: &Delivery) -> Result<(), Broken> {
        if let State::Waiting(next_ms) = delivery.state {
            self.waiting.remove((delivery.endpoint.0, next_ms, delivery.id.0))?;
        }
        Ok(())
    }

    fn remove(&mut self, delivery: &Delivery) -> Result<(), Broken> {
        let (endpoint, id) = (delivery.endpoint.0, delivery.id.0);
        self.stop_waiting(delivery)?;
        self.log.remove((endpoint, delivery.told_ms, id))?;
        self.ages.remove((delivery.told_ms, endpoint, id))?;
        self.deliveries.remove((endpoint, id))?;
        Ok(())
    }

    /// Deletes up to `max` of the oldest deliveries created before `before_ms`.
    pub(super) fn sweep(&mut self, before_ms: u64, max: usize) -> Result<(), Broken> {
        let mut old = Vec::new();
        for row in self.ages.range(..(before_ms, 0, 0))?.take(max) {
            let (_told_ms, endpoint, id) = row?.0.value();
            old.extend(self.delivery(EndpointId(endpoint), DeliveryId(id))?);
        }
        for delivery in old {
            self.remove(&delivery)?;
            if let Some(mut endpoint) = self.endpoint(delivery.account, delivery.endpoint)? {
                endpoint.kept = endpoint.kept.saturating_sub(1);
                self.put_endpoint(&endpoint)?;
            }
        }
        Ok(())
    }

    /// Deletes up to `count` of an endpoint's oldest deliveries, and returns how many were deleted.
    pub(super) fn remove_oldest(&mut self, endpoint: EndpointId, count: u32) -> Result<u32, Broken> {
        let oldest = self.after(endpoint, (0, DeliveryId(0)), count as usize)?;
        oldest.iter().try_for_each(|delivery| self.remove(delivery))?;
        // The length is at most `count`, so the cast is safe.
        Ok(oldest.len() as u32)
    }

    /// Returns up to `limit` of an endpoint's deliveries after a cursor, oldest first.
    pub(super) fn after(
        &self,
        endpoint: EndpointId,
        (told_ms, id): Place,
        limit: usize,
    ) -> Result<Vec<Delivery>, Broken> {
        let all = (endpoint.0, told_ms, id.0)..=(endpoint.0, u64::MAX, u128::MAX);
        let mut found = Vec::new();
        for row in self.log.range(all)? {
            let (_endpoint, at_ms, known) = row?.0.value();
            if (at_ms, known) == (told_ms, id.0) {
                continue;
            }
            if found.len() == limit {
                break;
            }
            found.extend(self.delivery(endpoint, DeliveryId(known))?);
        }
        Ok(found)
    }

    /// Returns the shards that contain an endpoint.
    pub(super) fn shards(&self) -> Result<BTreeSet<u32>, Broken> {
        let mut shards = BTreeSet::new();
        let mut next = Some(0);
        while let Some(from) = next {
            let found = self.endpoints.range((from, 0, 0)..)?.next().transpose()?.map(|row| row.0.value().0);
            shards.extend(found);
            next = found.and_then(|shard| shard.checked_add(1));
        }
        Ok(shards)
    }
}

const fn owned(account: AccountId, id: EndpointId) -> Owned {
    (account.partition(), account.0, id.0)
}

/// Returns an account's endpoints, oldest first.
fn endpoints_of(
    table: &impl ReadableTable<Owned, Records>,
    account: AccountId,
) -> Result<Vec<Endpoint>, Broken> {
    let all = owned(account, EndpointId(0))..=owned(account, EndpointId(u128::MAX));
    let endpoints: Result<Vec<Endpoint>, Broken> =
        table.range(all)?.map(|row| decode(row?.1.value())).collect();
    let mut endpoints = endpoints?;
    endpoints.sort_by_key(|endpoint| endpoint.added_ms);
    Ok(endpoints)
}

/// A read-only view of the tables as of one commit.
pub struct Snapshot<'t> {
    state: &'t ReadTransaction,
    names: Names,
}

impl<'t> Snapshot<'t> {
    /// Creates a view of the webhooks in the group with this namespace.
    #[must_use]
    pub fn new(state: &'t ReadTransaction, namespace: &str) -> Self {
        Self { state, names: Names::new(namespace) }
    }

    /// Returns an account's endpoints, oldest first.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn endpoints(&self, account: AccountId) -> Result<Vec<Endpoint>, Broken> {
        let table = read_table::<Owned, Records>(self.state, &self.names.endpoints)?;
        table.map_or_else(|| Ok(Vec::new()), |table| endpoints_of(&table, account))
    }

    /// Looks up an endpoint by account and id.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn endpoint(&self, account: AccountId, id: EndpointId) -> Result<Option<Endpoint>, Broken> {
        let Some(table) = read_table::<Owned, Records>(self.state, &self.names.endpoints)? else {
            return Ok(None);
        };
        table.get(owned(account, id))?.map(|record| decode(record.value())).transpose()
    }

    /// Returns the enabled endpoints that have pending deliveries, each with its earliest due time.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn waiting(&self) -> Result<Vec<(Endpoint, u64)>, Broken> {
        let Some(waiting) = read_table::<Due, u128>(self.state, &self.names.waiting)? else {
            return Ok(Vec::new());
        };
        let (mut found, mut next) = (Vec::new(), Some(0));
        while let Some(from) = next {
            let Some(row) = waiting.range((from, 0, 0)..)?.next().transpose()? else { break };
            let (id, next_ms, _delivery) = row.0.value();
            let endpoint = self.endpoint(AccountId(row.1.value()), EndpointId(id))?;
            found.extend(
                endpoint
                    .filter(|endpoint| endpoint.standing == Standing::On)
                    .map(|endpoint| (endpoint, next_ms)),
            );
            next = id.checked_add(1);
        }
        Ok(found)
    }

    /// Returns up to `limit` of an endpoint's deliveries due at `now_ms`, and the due time of the next
    /// remaining one.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn due(
        &self,
        endpoint: EndpointId,
        now_ms: u64,
        limit: usize,
    ) -> Result<(Vec<Delivery>, Option<u64>), Broken> {
        let Some(waiting) = read_table::<Due, u128>(self.state, &self.names.waiting)? else {
            return Ok((Vec::new(), None));
        };
        let mut due = Vec::new();
        for row in waiting.range((endpoint.0, 0, 0)..=(endpoint.0, u64::MAX, u128::MAX))? {
            let (_endpoint, next_ms, id) = row?.0.value();
            if next_ms > now_ms || due.len() == limit {
                return Ok((due, Some(next_ms)));
            }
            due.extend(self.delivery(endpoint, DeliveryId(id))?);
        }
        Ok((due, None))
    }

    /// Looks up a delivery by endpoint and id.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn delivery(&self, endpoint: EndpointId, id: DeliveryId) -> Result<Option<Delivery>, Broken> {
        let Some(table) = read_table::<Name, Records>(self.state, &self.names.deliveries)? else {
            return Ok(None);
        };
        table.get((endpoint.0, id.0))?.map(|record| decode(record.value())).transpose()
    }

    /// Returns up to `limit` of an endpoint's deliveries before the cursor `before`, newest first.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn log(
        &self,
        endpoint: EndpointId,
        before: Option<Place>,
        limit: usize,
    ) -> Result<Vec<Delivery>, Broken> {
        let Some(log) = read_table::<Due, ()>(self.state, &self.names.log)? else { return Ok(Vec::new()) };
        let (told_ms, id) = before.unwrap_or((u64::MAX, DeliveryId(u128::MAX)));
        let mut found = Vec::new();
        for row in log.range((endpoint.0, 0, 0)..(endpoint.0, told_ms, id.0))?.rev().take(limit) {
            found.extend(self.delivery(endpoint, DeliveryId(row?.0.value().2))?);
        }
        Ok(found)
    }
}
