//! The snapshot from which a scanner's offline data is read.

use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_compile_once::compile_once;
use marquee_ledger::door::TicketAttendance;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{OfficeId, PerformanceId, Refusal, TicketId};
use marquee_state::sales_index::SalesIndex;
use marquee_texts::Texts;
use tokio::sync::{Mutex, MutexGuard};

use super::scanning;
use super::summary::version_of;
use crate::box_office::seating::Seating;
use crate::box_office::staff_access::{StaffPermission, authorize};
use crate::{NodeServices, Problem, RequestContext};

/// The ledger as of one moment, so that a response's versions match its content. It exists only for staff who may scan.
///
/// Its reads cover whole performances, so run them on a blocking thread. A node has one snapshot at a time, so that they
/// do not delay scans.
pub struct DoorSnapshot {
    /// The ledger's time in Unix milliseconds.
    pub now_ms: u64,
    context: RequestContext,
    office: OfficeId,
    gate: String,
    may_search: bool,
    snapshot: Snapshot,
    _turn: MutexGuard<'static, ()>,
}

/// One performance in a [`DoorSnapshot`].
pub struct Door<'d> {
    /// The performance and its seat map.
    pub seating: Seating,
    /// The language in which the caller words seats and ticket types. It is part of the versions.
    pub texts: Texts,
    /// The epoch of the venue's latest restore or takeover, or 0.
    pub rollback_epoch: u64,
    pub(crate) node: &'d dyn NodeServices,
    pub(crate) ledger: Reader<'d>,
    pub(super) index: SalesIndex,
    pub(super) gate: &'d str,
    pub(super) may_search: bool,
    now_ms: u64,
}

impl DoorSnapshot {
    /// Authorizes the caller, and waits for the previous snapshot to be dropped. A scanner always gets the rules of its
    /// assigned gate, and other staff those of `gate`.
    #[compile_once]
    pub async fn take(
        context: RequestContext,
        office: OfficeId,
        gate: Option<&str>,
    ) -> Result<Self, Problem> {
        let staff = authorize(&context, office, StaffPermission::Scanning)?;
        let gate = staff.resolve_gate(gate)?;
        let turn = take_turn().await;
        let now_ms = context.replica().now_ms();
        let snapshot = context.replica().snapshot()?;
        Ok(Self { now_ms, context, office, gate, may_search: staff.may_search(), snapshot, _turn: turn })
    }

    /// Returns whether [`door`](Self::door) finds a performance.
    #[must_use]
    pub fn has_door(&self, id: PerformanceId) -> bool {
        has_door(self.context.replica(), self.office, id)
    }

    /// Looks up a performance of the box office. A gift card or pass has no door.
    pub fn door(&self, id: PerformanceId, texts: Texts) -> Result<Door<'_>, Problem> {
        let node = self.context.node();
        let seating = Seating::published_or_draft(node, id)?;
        if id.office() != self.office || seating.performance.is_undated() {
            return Err(Refusal::UnknownPerformance.into());
        }
        let ledger = self.snapshot.ledger()?;
        let rollbacks = ledger.rollbacks(id.partition()).map_err(Failure::from)?;
        Ok(Door {
            seating,
            texts,
            rollback_epoch: rollbacks.last().map_or(0, |rollback| rollback.epoch),
            node,
            ledger,
            index: self.snapshot.sales_index()?,
            gate: &self.gate,
            may_search: self.may_search,
            now_ms: self.now_ms,
        })
    }
}

impl Door<'_> {
    /// Returns the tickets whose scans changed at or after `since_ms`.
    pub fn attendances(&self, since_ms: u64) -> Result<Vec<(TicketId, TicketAttendance)>, Failure> {
        if since_ms > 0
            && let Some(tickets) = self.index.tickets_scanned_since(self.id(), since_ms)?
        {
            return tickets
                .into_iter()
                .map(|ticket| Ok((ticket, self.ledger.attendance(self.id(), ticket)?)))
                .collect();
        }
        let mut scanned = self.ledger.scanned_tickets(self.id())?;
        scanned.retain(|(_id, scans)| scans.changed_at_ms >= since_ms);
        Ok(scanned)
    }

    /// Returns the starts of today and the following days at the venue, in Unix milliseconds.
    #[must_use]
    pub fn day_starts_ms(&self, count: usize) -> Vec<u64> {
        scanning::day_starts_ms(
            &scanning::venue_time_zone(self.node.replica(), self.id()),
            self.now_ms,
            count,
        )
    }

    pub(crate) fn id(&self) -> PerformanceId {
        self.seating.performance.id
    }

    /// Returns a version of the inputs from which seats and ticket types are worded. A rollback can reuse the number
    /// of a seat map's version, and another release can have other texts.
    pub(super) fn labels_version(&self) -> String {
        let map = &self.seating.map;
        version_of(&(
            env!("CARGO_PKG_VERSION"),
            self.texts.tag(),
            (map.hall, map.version, self.rollback_epoch),
            &self.seating.performance.sale.concessions,
        ))
    }
}

/// Waits until no other read of a whole performance runs.
pub(super) async fn take_turn() -> MutexGuard<'static, ()> {
    static TURN: Mutex<()> = Mutex::const_new(());
    TURN.lock().await
}

/// A scanner can still list a performance that was deleted, which must not fail the request for the others.
pub(super) fn has_door(replica: &Replica, office: OfficeId, id: PerformanceId) -> bool {
    let catalog = replica.catalog_cache().read();
    id.office() == office
        && catalog.performance_or_draft(id).is_some_and(|performance| !performance.is_undated())
}
