//! Point-in-time reads of a group's state.

use std::sync::{Arc, Weak};

use marquee_ledger::LedgerSnapshot;
use marquee_ledger::store::command_log;
use marquee_ledger::store::read::Reader;
use marquee_state::machine::{self, PublicChange, parts_journal_name};
use marquee_state::sales_index::SalesIndex;
use marquee_state::shards::ShardStates;
use marquee_state::{
    accounts, audit, catalog, directory, messages, organizations, reviews, support, wallets, webhooks,
};
use redb::ReadTransaction;

use super::Failure;

/// A consistent, read-only view of a group's state.
pub struct Snapshot(pub(super) Arc<LedgerSnapshot>);

/// Identifies a [`Snapshot`] without keeping it open. Snapshots with equal ids have the same content.
pub struct SnapshotId(Weak<LedgerSnapshot>);

impl PartialEq for SnapshotId {
    fn eq(&self, other: &Self) -> bool {
        self.0.ptr_eq(&other.0)
    }
}

impl Snapshot {
    /// Returns an id with which a cache can recognize this snapshot later.
    pub fn id(&self) -> SnapshotId {
        SnapshotId(Arc::downgrade(&self.0))
    }

    /// Returns the read transaction, for tables that have no reader of their own here.
    pub fn transaction(&self) -> &ReadTransaction {
        self.0.transaction()
    }

    /// Returns a reader for the ledger.
    ///
    /// # Errors
    /// If reading the state fails.
    pub fn ledger(&self) -> Result<Reader<'_>, Failure> {
        Ok(self.0.reader()?)
    }

    /// Returns the sales index, which agrees with the [ledger](Self::ledger).
    ///
    /// # Errors
    /// If reading the state fails.
    pub fn sales_index(&self) -> Result<SalesIndex, Failure> {
        Ok(SalesIndex::open(self.transaction(), self.0.namespace())?)
    }

    /// Returns a reader for a ledger whose tables were saved under other names, as happens after a
    /// divergence.
    ///
    /// # Errors
    /// If reading the state fails.
    pub(crate) fn ledger_renamed(&self, name: impl Fn(&str) -> String) -> Result<Reader<'_>, Failure> {
        Ok(Reader::open_renamed(self.transaction(), self.0.namespace(), name)?)
    }

    /// Returns the index of the last entry that changed a state part other than the ledger.
    ///
    /// # Errors
    /// If reading the state fails.
    pub fn index(&self) -> Result<u64, Failure> {
        let head = command_log::head(self.transaction(), &parts_journal_name(self.0.namespace()))?;
        Ok(head.map_or(0, |head| head.index))
    }

    /// Returns all public data in the state, as change events.
    ///
    /// # Errors
    /// If reading the state fails.
    pub(crate) fn public_changes(&self) -> Result<Vec<PublicChange>, Failure> {
        Ok(machine::news(self.transaction(), self.0.namespace())?)
    }

    /// Returns the catalog's tables, for data that the in-memory catalog lacks.
    #[must_use]
    pub fn catalog(&self) -> catalog::Snapshot<'_> {
        catalog::Snapshot::new(self.transaction(), self.0.namespace())
    }

    /// Returns the transaction and the table name of the journal of the non-ledger parts.
    #[must_use]
    pub fn parts_journal(&self) -> (&ReadTransaction, String) {
        (self.transaction(), parts_journal_name(self.0.namespace()))
    }

    /// Returns a reader for accounts.
    #[must_use]
    pub fn accounts(&self) -> accounts::Snapshot<'_> {
        accounts::Snapshot::new(self.transaction(), self.0.namespace())
    }

    /// Returns the states of the account shards that are moving or have moved.
    ///
    /// # Errors
    /// If reading the state fails.
    pub fn shards(&self) -> Result<ShardStates, Failure> {
        Ok(ShardStates::read(self.transaction(), self.0.namespace())?)
    }

    /// Returns a reader for the audit logs.
    #[must_use]
    pub fn audit(&self) -> audit::Snapshot<'_> {
        audit::Snapshot::new(self.transaction(), self.0.namespace())
    }

    /// Returns a reader for reviews.
    #[must_use]
    pub fn reviews(&self) -> reviews::Snapshot<'_> {
        reviews::Snapshot::new(self.transaction(), self.0.namespace())
    }

    /// Returns a reader for messages.
    #[must_use]
    pub fn messages(&self) -> messages::Snapshot<'_> {
        messages::Snapshot::new(self.transaction(), self.0.namespace())
    }

    /// Returns a reader for organizations, for data that the in-memory catalog lacks.
    #[must_use]
    pub fn organizations(&self) -> organizations::Snapshot<'_> {
        organizations::Snapshot::new(self.transaction(), self.0.namespace())
    }

    /// Returns a reader for support conversations.
    #[must_use]
    pub fn support(&self) -> support::Snapshot<'_> {
        support::Snapshot::new(self.transaction(), self.0.namespace())
    }

    /// Returns a reader for wallet passes.
    #[must_use]
    pub fn wallets(&self) -> wallets::Snapshot<'_> {
        wallets::Snapshot::new(self.transaction(), self.0.namespace())
    }

    /// Returns a reader for webhooks.
    #[must_use]
    pub fn webhooks(&self) -> webhooks::Snapshot<'_> {
        webhooks::Snapshot::new(self.transaction(), self.0.namespace())
    }

    /// Returns a reader for the directory.
    #[must_use]
    pub fn directory(&self) -> directory::Snapshot<'_> {
        directory::Snapshot::new(self.transaction(), self.0.namespace())
    }
}
