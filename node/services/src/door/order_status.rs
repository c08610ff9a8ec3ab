//! The door's records of an order: used tickets, scans and blocks.
//!
//! They are read from this node's replica of the venue's group. Requests about one order run on that group's
//! leader, so they see the current records. Lists and wallet passes may be built on a node without such a replica,
//! so they use [`remote_records`](crate::orders::remote_records).

use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::box_office::till::DoorNote;
use marquee_ledger::door::{TicketAttendance, Visitors};
use marquee_ledger::orders::answers::AnswerChange;
use marquee_ledger::orders::eligibility::{Action, Party, Prohibition};
use marquee_ledger::{Order, PerformanceId, TicketId};
use marquee_state::partition::Partition;

use crate::orders::queries::order_records::read_attendances;
use crate::reports::queries::revenue::for_each_order;
use crate::sales::SalesService;

/// The part of the door's records that the order's customers may know.
#[derive(Debug, Clone, Default)]
pub struct DoorStatus {
    /// Indices of the tickets that were used for entry.
    pub used: Vec<usize>,
    /// Whether staff denied entry to the order's tickets with a door note.
    pub is_blocked_by_staff: bool,
}

/// The records of an order that only staff see.
pub struct StaffRecords {
    /// The note that the door shows for the order's tickets.
    pub door_note: DoorNote,
    /// The entries and exits, with one item per ticket.
    pub attendance: Vec<TicketAttendance>,
    /// The corrections of the answers, oldest first.
    pub answer_changes: Vec<AnswerChange>,
}

impl DoorStatus {
    /// Returns whether the ticket at `index` was used for entry.
    #[must_use]
    pub fn is_used(&self, index: usize) -> bool {
        self.used.contains(&index)
    }

    /// Returns whether the ticket at `index` is neither canceled nor unpaid, but a dispute or staff deny it entry.
    #[must_use]
    pub fn is_blocked(&self, order: &Order, index: usize) -> bool {
        match order.permits(Action::Admit, Party::Scanner, index, false) {
            Err(Prohibition::Disputed) => true,
            Ok(()) | Err(Prohibition::TicketOffered) => self.is_blocked_by_staff,
            Err(_invalid) => false,
        }
    }
}

impl SalesService {
    /// Returns which of an order's tickets were used, and whether staff blocked them.
    ///
    /// # Errors
    /// If storage fails.
    pub fn door_status(&self, order: &Order) -> Result<DoorStatus, Failure> {
        let Some(snapshot) = self.door_snapshot(order)? else { return Ok(DoorStatus::default()) };
        let ledger = snapshot.ledger()?;
        let used = ledger.used_tickets(order)?;
        let note = ledger.door_note(order)?;
        Ok(DoorStatus { used, is_blocked_by_staff: note.is_blocked })
    }

    /// Returns the entries and exits of each of an order's tickets.
    ///
    /// # Errors
    /// If storage fails.
    pub fn ticket_attendances(&self, order: &Order) -> Result<Vec<(TicketId, TicketAttendance)>, Failure> {
        let Some(snapshot) = self.door_snapshot(order)? else { return Ok(Vec::new()) };
        let ledger = snapshot.ledger()?;
        read_attendances(&ledger, order)
    }

    /// Reads an order's records from one snapshot of this group. The caller checks permissions.
    pub fn staff_records(&self, order: &Order) -> Result<StaffRecords, Failure> {
        let snapshot = self.0.replica.snapshot()?;
        let ledger = snapshot.ledger()?;
        Ok(StaffRecords {
            attendance: read_attendances(&ledger, order)?.into_iter().map(|(_ticket, scans)| scans).collect(),
            door_note: ledger.door_note(order)?,
            answer_changes: ledger.answer_changes(order.id)?,
        })
    }

    /// Returns a performance's admission counts from this group.
    pub fn visitors(&self, id: PerformanceId) -> Result<Visitors, Failure> {
        Ok(self.0.replica.snapshot()?.ledger()?.visitors(id)?)
    }

    pub(crate) fn door_snapshot(&self, order: &Order) -> Result<Option<Snapshot>, Failure> {
        let own = &self.0.replica;
        let Some(replica) = own.replica_for(Partition::Venue(order.id.partition())) else { return Ok(None) };
        if replica.id() == own.id() {
            return own.snapshot().map(Some);
        }
        // Another group's replica may be starting or stopping, which must not fail the request.
        Ok(replica.snapshot().ok())
    }
}

/// Returns a buyer's newest order for a performance, with the indices of its unused tickets. It reads all orders of the
/// performance, so it suits only the demo.
pub fn find_unused_tickets(
    replica: &Replica,
    performance: PerformanceId,
    buyer_name: &str,
) -> Result<Option<(Order, Vec<u8>)>, Failure> {
    let snapshot = replica.snapshot()?;
    let ledger = snapshot.ledger()?;
    let mut newest = None;
    for_each_order(&ledger, performance, |order| {
        if order.buyer.name == buyer_name {
            newest = Some(order.clone());
        }
    })?;
    let Some(order) = newest else { return Ok(None) };
    let attendances = read_attendances(&ledger, &order)?;
    let unused = attendances.iter().filter(|(_ticket, scans)| !scans.is_used());
    Ok(Some((order, unused.filter_map(|(ticket, _scans)| ticket.index()).collect())))
}
