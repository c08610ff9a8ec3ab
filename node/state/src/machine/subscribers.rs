//! Subscribers that are notified of committed changes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use marquee_ledger::{EventId, OrganizationId, PerformanceId};
use marquee_replication::GroupId;

use crate::accounts::{self, Revocations};
use crate::catalog::terms::RecordSupplement;
use crate::organizations::{Organization, OrganizationSupplement};
use crate::{catalog, directory};

/// Receives notifications of commits. Called on the commit thread, so it must not block.
pub trait CommitListener: Send + Sync {
    /// Called with the committed ledger changes, in order.
    fn ledger_changed(&self, changes: &[marquee_ledger::Change]);

    /// Called when new messages are waiting to be sent.
    fn messages_written(&self) {}

    /// Called when new e-mails for support conversations are due.
    fn conversations_answered(&self) {}

    /// Called when webhook deliveries are queued, or can be attempted again.
    fn webhooks_waiting(&self) {}
}

/// Receives the public data that is shared with every node. Called on the commit thread, so it must not
/// block.
pub trait ChangePublisher: Send + Sync {
    /// Called with a group's complete public data when the group is opened, or when its state is replaced by
    /// another replica's snapshot.
    fn opened(&self, group: GroupId, opened: PublicSnapshot, supplements: &PublicSupplements);

    /// Called with committed changes in order, each with the sequence number of the log entry that caused it.
    fn committed(&self, group: GroupId, changes: Vec<(u64, PublicChange)>, supplements: &PublicSupplements);

    /// Returns a performance's event, if any group has published it. Only the local sales index may depend on this.
    fn event_of(&self, _performance: PerformanceId) -> Option<EventId> {
        None
    }

    /// Like [`event_of`](Self::event_of), for the organization that owns an event.
    fn owner_of(&self, _event: EventId) -> Option<OrganizationId> {
        None
    }
}

/// The separately stored rows of the records in a list of [`PublicChange`]s.
#[derive(Debug, Clone, Default)]
pub struct PublicSupplements {
    /// By id and version, because a list can have several versions of an organization.
    organizations: BTreeMap<(OrganizationId, u64), Arc<OrganizationSupplement>>,
    /// The supplements of events and performances, also by id and version.
    records: BTreeMap<(u128, u64), Arc<RecordSupplement>>,
}

impl PublicSupplements {
    /// Sets the supplement of the event or performance that `change` stores.
    pub fn set_record(&mut self, change: &catalog::Change, supplement: RecordSupplement) {
        let Some(key) = change.extensible_record() else { return };
        // A whole catalog passes through here at startup, and most neighbors are equal.
        let equal = self
            .records
            .range(..key)
            .next_back()
            .map(|(_key, previous)| Arc::clone(previous))
            .filter(|previous| **previous == supplement);
        self.records.insert(key, equal.unwrap_or_else(|| Arc::new(supplement)));
    }

    /// Like [`set_record`](Self::set_record), for a caller that shares equal supplements itself.
    pub(crate) fn set_shared_record(&mut self, change: &catalog::Change, supplement: Arc<RecordSupplement>) {
        if let Some(key) = change.extensible_record() {
            self.records.insert(key, supplement);
        }
    }

    /// Returns the supplement of the event or performance that `change` stores.
    #[must_use]
    pub fn record(&self, change: &catalog::Change) -> Option<&Arc<RecordSupplement>> {
        self.records.get(&change.extensible_record()?)
    }

    pub(super) fn with_records_of(self, other: Self) -> Self {
        Self { records: other.records, ..self }
    }

    /// Sets the supplement of this version of an organization.
    pub fn set_organization(&mut self, record: &Organization, supplement: OrganizationSupplement) {
        self.organizations.insert((record.id, record.version), Arc::new(supplement));
    }

    /// Returns the supplement of the organization that `change` stores, unless it is empty.
    #[must_use]
    pub fn organization(&self, change: &catalog::Change) -> Option<&Arc<OrganizationSupplement>> {
        let catalog::Change::Organization(record) = change else { return None };
        self.organizations.get(&(record.id, record.version)).filter(|supplement| !supplement.is_empty())
    }
}

/// The complete public data of a group's state.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct PublicSnapshot {
    /// The index of the last applied log entry.
    pub index: u64,
    /// The [sequence number](catalog::Catalog::change_stamp_offset) of the last applied entry's change events.
    pub stamp: u64,
    /// The public records.
    pub all: Vec<PublicChange>,
    /// Venues that have moved out or have not fully moved in. Subscribers must keep these venues' records
    /// although `all` omits them, because another group publishes them.
    pub away: BTreeSet<u32>,
}

/// A change that is shared with every node.
#[derive(Debug, Clone, PartialEq)]
pub enum PublicChange {
    /// A catalog change.
    Catalog(catalog::Change),
    /// A directory change.
    Directory(directory::Change),
    /// A session ended, and some of its access tokens may not have expired yet.
    SessionEnded {
        /// The ended session.
        session: accounts::SessionId,
        /// The time until which its access tokens must be rejected, in Unix milliseconds.
        until_ms: u64,
    },
    /// A session's access tokens have outdated roles.
    SessionRoles(accounts::revocations::SessionRoles),
}

/// The subscribers to a state machine's commits.
pub struct Subscribers {
    /// Records ended sessions.
    pub revocations: Arc<Revocations>,
    /// Notified of ledger changes and of queued work.
    pub listeners: Vec<Arc<dyn CommitListener>>,
    /// Receives the public data.
    pub publisher: Arc<dyn ChangePublisher>,
}

impl Subscribers {
    /// Returns an audience with no subscribers.
    #[must_use]
    pub fn empty() -> Self {
        Self { revocations: Arc::default(), listeners: Vec::new(), publisher: Arc::new(NoopPublisher) }
    }
}

struct NoopPublisher;

impl ChangePublisher for NoopPublisher {
    fn opened(&self, _group: GroupId, _opened: PublicSnapshot, _supplements: &PublicSupplements) {}
    fn committed(
        &self,
        _group: GroupId,
        _changes: Vec<(u64, PublicChange)>,
        _supplements: &PublicSupplements,
    ) {
    }
}
