//! The tables of the wallets component.
//!
//! The tables are created with the first command. A group below feature level 7 therefore has none, so older nodes
//! can still install its snapshots.

use std::ops::Bound;

use marquee_ledger::store::record::{decode, encode};
use marquee_ledger::{FatalError, PerformanceId, TicketId};
use redb::{ReadTransaction, ReadableTable};

use super::entity::{Device, Registration, RegistrationKey};
use crate::tables::{RecordBytes, tables};

type PerformanceIndexKey = (u128, &'static str, &'static str);
type DeviceIndexKey = (&'static str, &'static str);

tables! {
    TableNames, Tables;

    /// Performance id, pass id, device (empty for Google) → [`Registration`].
    registrations: "wallets_registrations", PerformanceIndexKey => RecordBytes;
    /// Apple device, pass id → the registration's revision.
    devices: "wallets_devices", DeviceIndexKey => u64;
}

impl Tables<'_> {
    pub(super) fn get(&self, key: &RegistrationKey) -> Result<Option<Registration>, FatalError> {
        let (performance, pass, device) = key_columns(key);
        self.registrations
            .get((performance, &*pass, device))?
            .map(|record| decode(record.value()))
            .transpose()
    }

    /// Counts the Apple devices registered for the key's pass.
    pub(super) fn count_apple_devices(&self, key: &RegistrationKey) -> Result<usize, FatalError> {
        let (performance, pass, _device) = key_columns(key);
        let next = format!("{pass}\0");
        let mut rows = self.registrations.range((performance, &*pass, "\0")..(performance, &*next, ""))?;
        Ok(rows.try_fold(0, |count, row| row.map(|_row| count + 1))?)
    }

    pub(super) fn put(&mut self, registration: &Registration) -> Result<(), FatalError> {
        let (performance, pass, device) = key_columns(&registration.key);
        self.registrations.insert((performance, &*pass, device), encode(registration).as_slice())?;
        if registration.key.device != Device::Google {
            self.devices.insert((device, &*pass), registration.revision)?;
        }
        Ok(())
    }

    pub(super) fn remove(&mut self, key: &RegistrationKey) -> Result<(), FatalError> {
        let (performance, pass, device) = key_columns(key);
        self.registrations.remove((performance, &*pass, device))?;
        self.devices.remove((device, &*pass))?;
        Ok(())
    }
}

/// A read-only view of the registrations as of one commit. Reads fail only on a storage error.
pub struct Snapshot<'s> {
    state: &'s ReadTransaction,
    names: TableNames,
}

impl<'s> Snapshot<'s> {
    /// Creates a view of the registrations in the group with this namespace.
    #[must_use]
    pub fn new(state: &'s ReadTransaction, namespace: &str) -> Self {
        Self { state, names: TableNames::new(namespace) }
    }

    /// Returns the performances that have registrations, using one lookup per performance.
    pub fn performances(&self) -> Result<Vec<PerformanceId>, FatalError> {
        let mut found = Vec::new();
        let Some(table) = self.names.registrations.read(self.state)? else {
            return Ok(found);
        };
        let mut before = u128::MAX;
        while let Some(row) = table.range(..(before, "", ""))?.next_back() {
            before = row?.0.value().0;
            found.push(PerformanceId(before));
        }
        Ok(found)
    }

    /// Returns up to `limit` registrations for a performance, starting after `after`.
    pub fn performance_registrations(
        &self,
        id: PerformanceId,
        after: Option<&RegistrationKey>,
        limit: usize,
    ) -> Result<Vec<Registration>, FatalError> {
        let Some(table) = self.names.registrations.read(self.state)? else {
            return Ok(Vec::new());
        };
        let (_performance, pass, device) = after.map(key_columns).unwrap_or_default();
        let from = (id.0, &*pass, device);
        let to = (id.0.saturating_add(1), "", "");
        let rows = table.range((Bound::Excluded(from), Bound::Excluded(to)))?;
        rows.take(limit).map(|row| decode(row?.1.value())).collect()
    }

    /// Returns the registrations of all passes for a ticket, including those of its earlier holders.
    pub fn ticket_registrations(
        &self,
        performance: PerformanceId,
        ticket: TicketId,
    ) -> Result<Vec<Registration>, FatalError> {
        let Some(table) = self.names.registrations.read(self.state)? else {
            return Ok(Vec::new());
        };
        // In a pass id, a hyphen follows the ticket. A period is the next character.
        let first = format!("{ticket}-");
        let end = format!("{ticket}.");
        let rows = table.range((performance.0, &*first, "")..(performance.0, &*end, ""))?;
        rows.map(|row| decode(row?.1.value())).collect()
    }

    /// Returns the id and revision of each pass on an Apple device.
    pub fn passes_on_device(&self, device: &str) -> Result<Vec<(String, u64)>, FatalError> {
        let Some(table) = self.names.devices.read(self.state)? else {
            return Ok(Vec::new());
        };
        let next = format!("{device}\0");
        let rows = table.range((device, "")..(&*next, ""))?;
        rows.map(|row| Ok(row.map(|(key, revision)| (key.value().1.to_owned(), revision.value()))?)).collect()
    }
}

fn key_columns(key: &RegistrationKey) -> (u128, String, &str) {
    let device = match &key.device {
        Device::Apple(library) => library.as_str(),
        Device::Google => "",
    };
    (key.performance.0, key.pass.to_string(), device)
}
