//! The tables of the organizations component.
//!
//! The tables are created with the first command. A group below feature level 11 therefore has none, so older nodes
//! can still install its snapshots.

use std::sync::Arc;

use marquee_ledger::store::record::{decode, encode};
use marquee_ledger::{AccountId, FatalError, OrganizationId};
use marquee_schema::Level;
use redb::{ReadTransaction, ReadableTable, WriteTransaction};

use super::command::Invitation;
use super::entity::{Organization, PayoutAccount};
use super::supplement::OrganizationSupplement;
use crate::machine::PublicSupplements;
use crate::tables::{RecordBytes, TableName, tables};

type PayoutKey = (&'static str, &'static str);

/// Set in the counter of every id issued here. Accounts count up from zero, so they never get the same id.
const COUNTER_FLAG: u64 = 1 << 39;

/// Returns whether an id comes from sign-up, and not from an organizer's account.
pub(super) const fn is_issued_here(id: OrganizationId) -> bool {
    id.0 & AccountId::from_parts(0, 0, COUNTER_FLAG).0 != 0
}

tables! {
    TableNames, Tables(Level);

    /// Organization id → [`Organization`].
    records: "organizations_records", u128 => RecordBytes;
    /// Organization id → its open [`Invitation`]s, oldest first.
    invitations: "organizations_invitations", u128 => RecordBytes;
    /// Account id, organization id. Indexes the teams.
    members: "organizations_members", (u128, u128) => ();
    /// Gateway, the gateway's account id → organization id.
    payout_accounts: "organizations_payout_accounts", PayoutKey => u128;
    /// Hash of a slug, which stays when the slug is erased → organization id.
    slugs: "organizations_slugs", u128 => u128, since STOREFRONTS;
    /// Host name → id of the organization that last proved ownership.
    hosts: "organizations_hosts", &'static str => u128, since STOREFRONTS;
    /// The number of ids issued.
    counter: "organizations_counter", () => u64;
    /// Organization id → [`OrganizationSupplement`], unless it is empty; a row without a record is a tombstone.
    supplements: "organizations_extensions", u128 => RecordBytes, since EXTENSIONS;
}

impl TableNames {
    /// Reads all records without creating a table.
    pub(super) fn load(&self, state: &WriteTransaction) -> Result<Vec<Arc<Organization>>, FatalError> {
        if !self.records.exists(state)? {
            return Ok(Vec::new());
        }
        decode_all(&self.records.open(state)?)
    }

    /// Reads the supplements of `records` without creating a table.
    pub(super) fn load_supplements(
        &self,
        state: &WriteTransaction,
        records: &[Arc<Organization>],
    ) -> Result<PublicSupplements, FatalError> {
        if !self.supplements.exists(state)? {
            return Ok(PublicSupplements::default());
        }
        read_supplements(&self.supplements.open(state)?, records)
    }
}

fn read_supplements(
    table: &impl ReadableTable<u128, RecordBytes>,
    records: &[Arc<Organization>],
) -> Result<PublicSupplements, FatalError> {
    let mut supplements = PublicSupplements::default();
    for record in records {
        if let Some(row) = table.get(record.id.0)? {
            supplements.set_organization(record, decode(row.value())?);
        }
    }
    Ok(supplements)
}

fn decode_all(records: &impl ReadableTable<u128, RecordBytes>) -> Result<Vec<Arc<Organization>>, FatalError> {
    records.iter()?.map(|row| decode::<Organization>(row?.1.value()).map(Arc::new)).collect()
}

impl Tables<'_> {
    pub(super) fn get(&self, id: OrganizationId) -> Result<Option<Organization>, FatalError> {
        self.records.get(id.0)?.map(|record| decode(record.value())).transpose()
    }

    pub(super) fn supplement(&self, id: OrganizationId) -> Result<OrganizationSupplement, FatalError> {
        let row = self.supplements.as_ref().map(|table| table.get(id.0)).transpose()?.flatten();
        Ok(row.map(|row| decode(row.value())).transpose()?.unwrap_or_default())
    }

    pub(super) fn put_supplement(
        &mut self,
        id: OrganizationId,
        supplement: &OrganizationSupplement,
    ) -> Result<(), FatalError> {
        match &mut self.supplements {
            Some(table) if supplement.is_empty() => _ = table.remove(id.0)?,
            Some(table) => _ = table.insert(id.0, encode(supplement).as_slice())?,
            None => debug_assert!(supplement.is_empty(), "an extension was set below its feature level"),
        }
        Ok(())
    }

    /// Stores a record, and updates the indexes. `before` is the record that it replaces.
    pub(super) fn put(
        &mut self,
        before: Option<&Organization>,
        record: &Organization,
    ) -> Result<(), FatalError> {
        let id = record.id.0;
        for member in before.into_iter().flat_map(|before| &before.members) {
            self.members.remove((member.account.0, id))?;
        }
        for member in &record.members {
            self.members.insert((member.account.0, id), ())?;
        }
        if let Some(payout) = &record.payout_account {
            self.payout_accounts.insert((payout.gateway.as_str(), payout.account.as_str()), id)?;
        }
        self.records.insert(id, encode(record).as_slice())?;
        Ok(())
    }

    /// Deletes an organization and leaves a tombstone. Its gateway accounts stay reserved.
    pub(super) fn delete(&mut self, record: &Organization) -> Result<(), FatalError> {
        for member in &record.members {
            self.members.remove((member.account.0, record.id.0))?;
        }
        self.records.remove(record.id.0)?;
        self.put_invitations(record.id, &[])?;
        if let Some(table) = &mut self.supplements {
            table.insert(record.id.0, encode(&OrganizationSupplement::default()).as_slice())?;
        }
        Ok(())
    }

    pub(super) fn slug_owner(&self, slug: &str) -> Result<Option<OrganizationId>, FatalError> {
        let row = self.slugs.as_ref().map(|table| table.get(slug_key(slug))).transpose()?.flatten();
        Ok(row.map(|owner| OrganizationId(owner.value())))
    }

    pub(super) fn reserve_slugs(&mut self, id: OrganizationId, slugs: &[String]) -> Result<(), FatalError> {
        let Some(table) = &mut self.slugs else { return Ok(()) };
        for slug in slugs {
            table.insert(slug_key(slug), id.0)?;
        }
        Ok(())
    }

    pub(super) fn organizations_of(&self, account: AccountId) -> Result<Vec<OrganizationId>, FatalError> {
        let rows = self.members.range((account.0, 0)..=(account.0, u128::MAX))?;
        rows.map(|row| Ok(OrganizationId(row?.0.value().1))).collect()
    }

    pub(super) fn payout_owner(&self, payout: &PayoutAccount) -> Result<Option<OrganizationId>, FatalError> {
        let owner = self.payout_accounts.get((payout.gateway.as_str(), payout.account.as_str()))?;
        Ok(owner.map(|owner| OrganizationId(owner.value())))
    }

    /// Returns the previous owner, which may have given up the name since.
    pub(super) fn replace_host_owner(
        &mut self,
        name: &str,
        owner: OrganizationId,
    ) -> Result<Option<OrganizationId>, FatalError> {
        let Some(hosts) = &mut self.hosts else { return Ok(None) };
        Ok(hosts.insert(name, owner.0)?.map(|previous| OrganizationId(previous.value())))
    }

    pub(super) fn invitations(&self, id: OrganizationId, now_ms: u64) -> Result<Vec<Invitation>, FatalError> {
        open_invitations(&self.invitations, id, now_ms)
    }

    pub(super) fn put_invitations(
        &mut self,
        id: OrganizationId,
        open: &[Invitation],
    ) -> Result<(), FatalError> {
        if open.is_empty() {
            self.invitations.remove(id.0)?;
        } else {
            self.invitations.insert(id.0, encode(open).as_slice())?;
        }
        Ok(())
    }

    /// Deletes the expired invitations of all organizations, with their e-mail addresses.
    /// Returns whether there were any.
    pub(super) fn delete_expired_invitations(&mut self, now_ms: u64) -> Result<bool, FatalError> {
        let mut outdated = Vec::new();
        for row in self.invitations.iter()? {
            let (id, record) = row?;
            let stored: Vec<Invitation> = decode(record.value())?;
            if stored.iter().any(|invitation| invitation.expires_ms <= now_ms) {
                outdated.push(OrganizationId(id.value()));
            }
        }
        for &id in &outdated {
            let open = self.invitations(id, now_ms)?;
            self.put_invitations(id, &open)?;
        }
        Ok(!outdated.is_empty())
    }

    /// Returns an id for an organization or an API key that no account has.
    pub(super) fn next_id(&mut self, now_ms: u64, shard: u32) -> Result<AccountId, FatalError> {
        let count = self.counter.get(())?.map_or(0, |count| count.value()) + 1;
        self.counter.insert((), count)?;
        Ok(AccountId::from_parts(now_ms, shard, COUNTER_FLAG | count))
    }
}

fn slug_key(slug: &str) -> u128 {
    let hash = blake3::hash(slug.as_bytes());
    u128::from_be_bytes(std::array::from_fn(|index| hash.as_bytes()[index]))
}

fn open_invitations(
    table: &impl ReadableTable<u128, RecordBytes>,
    id: OrganizationId,
    now_ms: u64,
) -> Result<Vec<Invitation>, FatalError> {
    let Some(record) = table.get(id.0)? else { return Ok(Vec::new()) };
    let mut invitations: Vec<Invitation> = decode(record.value())?;
    invitations.retain(|invitation| invitation.expires_ms > now_ms);
    Ok(invitations)
}

/// A read-only view of the organizations as of one commit. Reads fail only on a storage error.
pub struct Snapshot<'s> {
    state: &'s ReadTransaction,
    names: TableNames,
}

impl<'s> Snapshot<'s> {
    /// Creates a view of the organizations in the group with this namespace.
    #[must_use]
    pub fn new(state: &'s ReadTransaction, namespace: &str) -> Self {
        Self { state, names: TableNames::new(namespace) }
    }

    /// Returns all records, oldest first.
    pub fn all(&self) -> Result<Vec<Arc<Organization>>, FatalError> {
        let table = self.names.records.read(self.state)?;
        table.map_or(Ok(Vec::new()), |table| decode_all(&table))
    }

    /// Returns the supplements of [`all`](Self::all) records.
    pub fn supplements(&self) -> Result<PublicSupplements, FatalError> {
        match self.names.supplements.read(self.state)? {
            Some(table) => read_supplements(&table, &self.all()?),
            None => Ok(PublicSupplements::default()),
        }
    }

    /// Returns whether an organization has a tombstone. A record that a restore lost has none.
    pub fn is_deleted(&self, id: OrganizationId) -> Result<bool, FatalError> {
        let has_row = |name: &TableName<u128, RecordBytes>| -> Result<bool, FatalError> {
            let Some(table) = name.read(self.state)? else { return Ok(false) };
            Ok(table.get(id.0)?.is_some())
        };
        Ok(has_row(&self.names.supplements)? && !has_row(&self.names.records)?)
    }

    /// Returns an organization's invitations that are open at `now_ms`, oldest first.
    pub fn invitations(&self, id: OrganizationId, now_ms: u64) -> Result<Vec<Invitation>, FatalError> {
        let table = self.names.invitations.read(self.state)?;
        table.map_or(Ok(Vec::new()), |table| open_invitations(&table, id, now_ms))
    }
}
