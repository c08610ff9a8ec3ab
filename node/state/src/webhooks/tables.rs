//! The tables of the webhooks component.
//!
//! The tables are created with the first endpoint. A group below feature level 6 therefore has none, so older nodes
//! can still install its snapshots.

use std::collections::BTreeSet;

use marquee_ledger::store::record::{decode, encode};
use marquee_ledger::{AccountId, FatalError};
use marquee_schema::Level;
use redb::{ReadTransaction, ReadableTable};

use super::entity::{
    Delivery, DeliveryId, DeliveryStatus, Endpoint, EndpointId, EndpointStatus, EndpointSupplement,
};
use crate::shards::ShardStates;
use crate::tables::{RecordBytes, tables};

/// The key of the endpoint table: shard, account id, endpoint id.
type EndpointKey = (u32, u128, u128);
/// The key of the delivery table: endpoint id, delivery id.
type DeliveryKey = (u128, u128);
/// The key of the delivery queue and of the delivery log: endpoint id, time, delivery id.
type EndpointTimeKey = (u128, u64, u128);
/// The key of the age index: creation time, endpoint id, delivery id.
type AgeIndexKey = (u64, u128, u128);

/// A cursor in an endpoint's delivery log: a delivery's creation time and id.
pub type DeliveryCursor = (u64, DeliveryId);

tables! {
    TableNames, Tables(Level);

    /// Shard, account id, endpoint id → [`Endpoint`].
    endpoints: "webhooks_endpoints", EndpointKey => RecordBytes;
    /// Endpoint id, delivery id → [`Delivery`].
    deliveries: "webhooks_deliveries", DeliveryKey => RecordBytes;
    /// Endpoint id, due time, delivery id → account id; the delivery queue.
    waiting: "webhooks_waiting", EndpointTimeKey => u128;
    /// Endpoint id, creation time, delivery id. Each endpoint's delivery log.
    log: "webhooks_log", EndpointTimeKey => ();
    /// Creation time, endpoint id, delivery id. Indexes all deliveries by age, for expiry.
    ages: "webhooks_ages", AgeIndexKey => ();
    /// Shard, account id, endpoint id → [`EndpointSupplement`].
    supplements: "webhooks_extensions", EndpointKey => RecordBytes, since EXTENSIONS;
}

impl Tables<'_> {
    pub(super) fn endpoints(&self, account: AccountId) -> Result<Vec<Endpoint>, FatalError> {
        read_endpoints(&self.endpoints, account)
    }

    pub(super) fn endpoint(
        &self,
        account: AccountId,
        id: EndpointId,
    ) -> Result<Option<Endpoint>, FatalError> {
        self.endpoints.get(endpoint_key(account, id))?.map(|record| decode(record.value())).transpose()
    }

    pub(super) fn put_endpoint(&mut self, endpoint: &Endpoint) -> Result<(), FatalError> {
        self.endpoints.insert(endpoint_key(endpoint.account, endpoint.id), encode(endpoint).as_slice())?;
        Ok(())
    }

    pub(super) fn supplement(
        &self,
        account: AccountId,
        id: EndpointId,
    ) -> Result<EndpointSupplement, FatalError> {
        let row = self
            .supplements
            .as_ref()
            .map(|table| table.get(endpoint_key(account, id)))
            .transpose()?
            .flatten();
        Ok(row.map(|row| decode(row.value())).transpose()?.unwrap_or_default())
    }

    pub(super) fn put_supplement(
        &mut self,
        account: AccountId,
        id: EndpointId,
        supplement: &EndpointSupplement,
    ) -> Result<(), FatalError> {
        if let Some(table) = &mut self.supplements {
            table.insert(endpoint_key(account, id), encode(supplement).as_slice())?;
        }
        Ok(())
    }

    /// Deletes an endpoint and all its deliveries.
    pub(super) fn remove_endpoint(&mut self, endpoint: &Endpoint) -> Result<(), FatalError> {
        let id = endpoint.id.0;
        for row in self.log.range((id, 0, 0)..=(id, u64::MAX, u128::MAX))? {
            let (_endpoint, queued_ms, delivery) = row?.0.value();
            self.ages.remove((queued_ms, id, delivery))?;
        }
        self.log.retain_in((id, 0, 0)..=(id, u64::MAX, u128::MAX), |_key, ()| false)?;
        self.waiting.retain_in((id, 0, 0)..=(id, u64::MAX, u128::MAX), |_key, _account| false)?;
        self.deliveries.retain_in((id, 0)..=(id, u128::MAX), |_key, _record| false)?;
        self.endpoints.remove(endpoint_key(endpoint.account, endpoint.id))?;
        if let Some(table) = &mut self.supplements {
            table.remove(endpoint_key(endpoint.account, endpoint.id))?;
        }
        Ok(())
    }

    pub(super) fn delivery(
        &self,
        endpoint: EndpointId,
        id: DeliveryId,
    ) -> Result<Option<Delivery>, FatalError> {
        self.deliveries.get((endpoint.0, id.0))?.map(|record| decode(record.value())).transpose()
    }

    /// Stores a delivery. `before` is the currently stored version, if any.
    pub(super) fn put_delivery(
        &mut self,
        delivery: &Delivery,
        before: Option<&Delivery>,
    ) -> Result<(), FatalError> {
        let endpoint = delivery.endpoint.0;
        let id = delivery.id.0;
        match before {
            Some(before) => self.dequeue_delivery(before)?,
            None => {
                self.log.insert((endpoint, delivery.queued_ms, id), ())?;
                self.ages.insert((delivery.queued_ms, endpoint, id), ())?;
            }
        }
        if let DeliveryStatus::Waiting(next_ms) = delivery.state {
            self.waiting.insert((endpoint, next_ms, id), delivery.account.0)?;
        }
        self.deliveries.insert((endpoint, id), encode(delivery).as_slice())?;
        Ok(())
    }

    fn dequeue_delivery(&mut self, delivery: &Delivery) -> Result<(), FatalError> {
        if let DeliveryStatus::Waiting(next_ms) = delivery.state {
            self.waiting.remove((delivery.endpoint.0, next_ms, delivery.id.0))?;
        }
        Ok(())
    }

    fn remove_delivery(&mut self, delivery: &Delivery) -> Result<(), FatalError> {
        let endpoint = delivery.endpoint.0;
        let id = delivery.id.0;
        self.dequeue_delivery(delivery)?;
        self.log.remove((endpoint, delivery.queued_ms, id))?;
        self.ages.remove((delivery.queued_ms, endpoint, id))?;
        self.deliveries.remove((endpoint, id))?;
        Ok(())
    }

    /// Deletes up to `max` of the oldest deliveries created before `before_ms`.
    pub(super) fn sweep_expired(&mut self, before_ms: u64, max: usize) -> Result<(), FatalError> {
        let mut old = Vec::new();
        for row in self.ages.range(..(before_ms, 0, 0))?.take(max) {
            let (_queued_ms, endpoint, id) = row?.0.value();
            old.extend(self.delivery(EndpointId(endpoint), DeliveryId(id))?);
        }
        for delivery in old {
            self.remove_delivery(&delivery)?;
            if let Some(mut endpoint) = self.endpoint(delivery.account, delivery.endpoint)? {
                endpoint.kept = endpoint.kept.saturating_sub(1);
                self.put_endpoint(&endpoint)?;
            }
        }
        Ok(())
    }

    /// Deletes up to `count` of an endpoint's oldest deliveries, and returns how many were deleted.
    pub(super) fn remove_oldest(&mut self, endpoint: EndpointId, count: u32) -> Result<u32, FatalError> {
        let oldest = self.deliveries_after(endpoint, (0, DeliveryId(0)), count as usize)?;
        oldest.iter().try_for_each(|delivery| self.remove_delivery(delivery))?;
        // The length is at most `count`, so the cast is safe.
        Ok(oldest.len() as u32)
    }

    /// Returns up to `limit` of an endpoint's deliveries after a cursor, oldest first.
    pub(super) fn deliveries_after(
        &self,
        endpoint: EndpointId,
        (queued_ms, id): DeliveryCursor,
        limit: usize,
    ) -> Result<Vec<Delivery>, FatalError> {
        let all = (endpoint.0, queued_ms, id.0)..=(endpoint.0, u64::MAX, u128::MAX);
        let mut found = Vec::new();
        for row in self.log.range(all)? {
            let (_endpoint, at_ms, known) = row?.0.value();
            if (at_ms, known) == (queued_ms, id.0) {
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
    pub(super) fn shards(&self) -> Result<BTreeSet<u32>, FatalError> {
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

const fn endpoint_key(account: AccountId, id: EndpointId) -> EndpointKey {
    (account.partition(), account.0, id.0)
}

/// Returns an account's endpoints, oldest first.
fn read_endpoints(
    table: &impl ReadableTable<EndpointKey, RecordBytes>,
    account: AccountId,
) -> Result<Vec<Endpoint>, FatalError> {
    let all = endpoint_key(account, EndpointId(0))..=endpoint_key(account, EndpointId(u128::MAX));
    let endpoints: Result<Vec<Endpoint>, FatalError> =
        table.range(all)?.map(|row| decode(row?.1.value())).collect();
    let mut endpoints = endpoints?;
    endpoints.sort_by_key(|endpoint| endpoint.added_ms);
    Ok(endpoints)
}

/// A read-only view of the tables as of one commit.
pub struct Snapshot<'t> {
    state: &'t ReadTransaction,
    names: TableNames,
    namespace: String,
}

impl<'t> Snapshot<'t> {
    /// Creates a view of the webhooks in the group with this namespace.
    #[must_use]
    pub fn new(state: &'t ReadTransaction, namespace: &str) -> Self {
        Self { state, names: TableNames::new(namespace), namespace: namespace.to_owned() }
    }

    /// Returns an account's endpoints, oldest first.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn endpoints(&self, account: AccountId) -> Result<Vec<Endpoint>, FatalError> {
        let table = self.names.endpoints.read(self.state)?;
        table.map_or_else(|| Ok(Vec::new()), |table| read_endpoints(&table, account))
    }

    /// Looks up an endpoint by account and id.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn endpoint(&self, account: AccountId, id: EndpointId) -> Result<Option<Endpoint>, FatalError> {
        let Some(table) = self.names.endpoints.read(self.state)? else {
            return Ok(None);
        };
        table.get(endpoint_key(account, id))?.map(|record| decode(record.value())).transpose()
    }

    /// Returns an endpoint's supplement, which is empty if none is stored.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn supplement(&self, account: AccountId, id: EndpointId) -> Result<EndpointSupplement, FatalError> {
        let Some(table) = self.names.supplements.read(self.state)? else {
            return Ok(EndpointSupplement::default());
        };
        Ok(table
            .get(endpoint_key(account, id))?
            .map(|row| decode(row.value()))
            .transpose()?
            .unwrap_or_default())
    }

    /// Returns the enabled endpoints that have pending deliveries, each with its earliest due time.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn endpoints_with_pending(&self) -> Result<Vec<(Endpoint, u64)>, FatalError> {
        let Some(waiting) = self.names.waiting.read(self.state)? else {
            return Ok(Vec::new());
        };
        let shards = ShardStates::read(self.state, &self.namespace)?;
        let mut found = Vec::new();
        let mut next = Some(0);
        while let Some(from) = next {
            let Some(row) = waiting.range((from, 0, 0)..)?.next().transpose()? else { break };
            let (id, next_ms, _delivery) = row.0.value();
            let endpoint = self.endpoint(AccountId(row.1.value()), EndpointId(id))?;
            found.extend(
                endpoint
                    .filter(|endpoint| endpoint.standing == EndpointStatus::On)
                    .filter(|endpoint| !shards.is_paused(endpoint.account.partition()))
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
    pub fn due_deliveries(
        &self,
        endpoint: EndpointId,
        now_ms: u64,
        limit: usize,
    ) -> Result<(Vec<Delivery>, Option<u64>), FatalError> {
        let Some(waiting) = self.names.waiting.read(self.state)? else {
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
    pub fn delivery(&self, endpoint: EndpointId, id: DeliveryId) -> Result<Option<Delivery>, FatalError> {
        let Some(table) = self.names.deliveries.read(self.state)? else {
            return Ok(None);
        };
        table.get((endpoint.0, id.0))?.map(|record| decode(record.value())).transpose()
    }

    /// Returns up to `limit` of an endpoint's deliveries before the cursor `before`, newest first.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn delivery_log(
        &self,
        endpoint: EndpointId,
        before: Option<DeliveryCursor>,
        limit: usize,
    ) -> Result<Vec<Delivery>, FatalError> {
        let Some(log) = self.names.log.read(self.state)? else {
            return Ok(Vec::new());
        };
        let (queued_ms, id) = before.unwrap_or((u64::MAX, DeliveryId(u128::MAX)));
        let mut found = Vec::new();
        for row in log.range((endpoint.0, 0, 0)..(endpoint.0, queued_ms, id.0))?.rev().take(limit) {
            found.extend(self.delivery(endpoint, DeliveryId(row?.0.value().2))?);
        }
        Ok(found)
    }
}
