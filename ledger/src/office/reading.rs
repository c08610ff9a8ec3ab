//! Snapshot queries for box offices. They fail only on a storage error or a corrupt record.

use redb::{ReadOnlyTable, TableError};

use super::allotment::{Allotment, Branch, Consignment, Entry, Grant, Lot};
use super::door::{Attendance, Rules, Visitors};
use super::member::Member;
use super::rows::{BranchOrder, Founded, Kept, Logged, Lots, OfficeRows, Open, entry_item, group_scope};
use super::till::{Endorsements, Job, Note, Receipt, Reservation, Till};
use crate::broken::Broken;
use crate::hold::Hold;
use crate::ids::{AllotmentId, GROUP_PARTITIONS, HoldId, OfficeId, OrderId, PerformanceId, TicketId, TillId};
use crate::order::{Order, OrderStatus, TicketStatus};
use crate::read::Reader;
use crate::tables::PairKey;

impl Reader<'_> {
    /// Returns the office member with this number.
    pub fn member(&self, office: OfficeId, number: u64) -> Result<Option<Member>, Broken> {
        self.one(office.0, number.into())
    }

    /// Returns all members of an office, oldest first.
    pub fn members(&self, office: OfficeId) -> Result<Vec<Member>, Broken> {
        self.all(office.0, |_number, member| member)
    }

    /// Returns a till's state, or the default if it was never opened.
    pub fn till(&self, till: TillId) -> Result<Till, Broken> {
        Ok(self.one(till.office().0, till.number().into())?.unwrap_or_default())
    }

    /// Returns all tills of an office that were ever opened.
    pub fn tills(&self, office: OfficeId) -> Result<Vec<(TillId, Till)>, Broken> {
        self.all(office.0, |number, till| (office.till(number as u8), till))
    }

    /// Returns a till receipt with its card approval and fiscal signature.
    pub fn till_receipt(&self, till: TillId, number: u64) -> Result<Option<(Receipt, Endorsements)>, Broken> {
        let Some(receipt) = self.one(till.0, number.into())? else { return Ok(None) };
        Ok(Some((receipt, self.one(till.0, number.into())?.unwrap_or_default())))
    }

    /// Returns up to `limit` pending signing and print jobs of a till, with their receipt numbers, starting
    /// at receipt `first`.
    pub fn jobs(&self, till: TillId, first: u64, limit: usize) -> Result<Vec<(u64, Job)>, Broken> {
        let jobs = self.of_offices(|rows| rows.some(till.0, first.into(), limit))?;
        Ok(jobs.into_iter().map(|(number, job)| (number as u64, job)).collect())
    }

    /// Returns a performance's open reservations with their holds.
    pub fn reservations(
        &self,
        performance: PerformanceId,
    ) -> Result<Vec<(HoldId, Reservation, Hold)>, Broken> {
        let mut open = Vec::new();
        for (id, reservation) in self.all(performance.0, |id, reservation| (HoldId(id), reservation))? {
            open.extend(self.hold(id)?.map(|hold| (id, reservation, hold)));
        }
        Ok(open)
    }

    /// Returns an order's note for door staff.
    pub fn note(&self, order: &Order) -> Result<Note, Broken> {
        Ok(self.one(order.performance.0, order.id.0)?.unwrap_or_default())
    }

    /// Returns the door rules in effect for a performance, or the venue's default rules for `None`.
    pub fn door_rules(&self, office: OfficeId, performance: Option<PerformanceId>) -> Result<Rules, Broken> {
        match performance {
            Some(performance) => self.of_offices(|rows| rows.rules(performance)),
            None => Ok(self.one(office.0, 0)?.unwrap_or_default()),
        }
    }

    /// Returns a ticket's entry and exit history.
    pub fn attendance(&self, performance: PerformanceId, ticket: TicketId) -> Result<Attendance, Broken> {
        Ok(self.one(performance.0, ticket.0)?.unwrap_or_default())
    }

    /// Returns the history of every used ticket of a performance, sorted by ticket id.
    pub fn attendances(&self, performance: PerformanceId) -> Result<Vec<(TicketId, Attendance)>, Broken> {
        self.all(performance.0, |ticket, attendance| (TicketId(ticket), attendance))
    }

    /// Returns a performance's attendance counts.
    pub fn visitors(&self, performance: PerformanceId) -> Result<Visitors, Broken> {
        Ok(self.one(performance.0, 0)?.unwrap_or_default())
    }

    /// Returns a venue's branches. Call it on the ledger that sells the venue.
    pub fn branches(&self, venue: u32) -> Result<Vec<(OfficeId, Branch)>, Broken> {
        self.all(OfficeId::own(venue).0, |id, branch| (OfficeId(id), branch))
    }

    /// Returns the ids and names of the branches that this ledger hosts. `group` is the number of the
    /// ledger's group.
    pub fn branches_here(&self, group: u32) -> Result<Vec<(OfficeId, String)>, Broken> {
        self.all(group_scope(GROUP_PARTITIONS | group), |id, Founded(name)| (OfficeId(id), name))
    }

    /// Returns the venue's record of an allotment.
    pub fn allotment(&self, id: AllotmentId) -> Result<Option<Allotment>, Broken> {
        self.one(OfficeId::own(id.partition()).0, id.0)
    }

    /// Returns all allotments of a performance, including closed ones.
    pub fn allotments(&self, performance: PerformanceId) -> Result<Vec<Allotment>, Broken> {
        self.of_offices(|rows| rows.allotments(performance))
    }

    /// Returns the allotments that are still open at a venue's own office, or not yet settled at a branch.
    pub fn open_allotments(&self, office: OfficeId) -> Result<Vec<(AllotmentId, PerformanceId)>, Broken> {
        self.all(office.0, |id, Open(performance)| (AllotmentId(id), performance))
    }

    /// Returns the data to send to an allotment's branch, or `None` unless the allotment is open.
    pub fn grant(&self, id: AllotmentId) -> Result<Option<Grant>, Broken> {
        let Some(allotment) = self.allotment(id)?.filter(Allotment::is_open) else { return Ok(None) };
        let Some(sold) = self.performance(allotment.performance)? else { return Ok(None) };
        let lots = self.lots(allotment.performance.office(), id)?;
        let seq = (self.standing(id.partition())?.epoch, sold.seq);
        Ok(Some(Grant { allotment, terms: sold.terms, seq, lots }))
    }

    /// Returns an allotment's seats. A venue's own office has all of them until the allotment is reclaimed; a
    /// branch has those it can still sell.
    pub fn lots(&self, office: OfficeId, id: AllotmentId) -> Result<Vec<Lot>, Broken> {
        Ok(self.one::<Lots>(office.0, id.0)?.unwrap_or_default().0)
    }

    /// Returns whether a branch has stopped selling an allotment that it accepted. Selling out does not count
    /// as stopping.
    pub fn has_stopped_selling(&self, branch: OfficeId, id: AllotmentId) -> Result<bool, Broken> {
        Ok(self.one::<Lots>(branch.0, id.0)?.is_none())
    }

    /// Returns the branch's record of an allotment.
    pub fn consignment(&self, branch: OfficeId, id: AllotmentId) -> Result<Option<Consignment>, Broken> {
        self.one(branch.0, id.0)
    }

    /// Returns up to `limit` entries of a branch's sales log for an allotment, starting at entry number
    /// `first`.
    pub fn entries(
        &self,
        branch: OfficeId,
        id: AllotmentId,
        first: u32,
        limit: u32,
    ) -> Result<Vec<Entry>, Broken> {
        let mut entries = Vec::new();
        for number in first..first.saturating_add(limit) {
            let Some(Logged { order, is_void }) = self.one(branch.0, entry_item(id, number))? else { break };
            let sold: Option<BranchOrder> = self.one(branch.0, order.0)?;
            let sold = sold.ok_or_else(|| Broken::contradiction(format!("{branch} has lost {order}")))?;
            entries.push(if is_void { Entry::Voided(order) } else { Entry::Sold(Box::new(sold.sale)) });
        }
        Ok(entries)
    }

    /// Returns an order as an office sees it. A venue's own office sees all of the venue's orders; a branch
    /// sees only its local record of its own sales.
    pub fn order_at(&self, office: OfficeId, id: OrderId) -> Result<Option<Order>, Broken> {
        if office.is_own() {
            return if id.partition() == office.venue() { self.order(id) } else { Ok(None) };
        }
        let Some(sold) = self.one::<BranchOrder>(office.0, id.0)? else { return Ok(None) };
        let Some(consignment) = self.consignment(office, sold.allotment)? else { return Ok(None) };
        let mut order = sold.sale.to_order(consignment.performance, &consignment.terms);
        if sold.is_void {
            order.status = OrderStatus::Cancelled;
            order.tickets.iter_mut().for_each(|ticket| ticket.status = TicketStatus::Cancelled);
        }
        Ok(Some(order))
    }

    /// Opens the office table. Returns `None` if the database predates that table.
    pub(crate) fn offices(&self) -> Result<Option<Rows>, Broken> {
        match self.state.open_table(self.names.offices()) {
            Err(TableError::TableDoesNotExist(_)) => Ok(None),
            table => Ok(Some(table?)),
        }
    }

    fn of_offices<T: Default>(&self, read: impl FnOnce(&Rows) -> Result<T, Broken>) -> Result<T, Broken> {
        self.offices()?.map_or_else(|| Ok(T::default()), |rows| read(&rows))
    }

    fn one<T: Kept>(&self, scope: u128, item: u128) -> Result<Option<T>, Broken> {
        self.of_offices(|rows| rows.one(scope, item))
    }

    fn all<T: Kept, U>(&self, scope: u128, told: impl Fn(u128, T) -> U) -> Result<Vec<U>, Broken> {
        let rows = self.of_offices(|rows| rows.all(scope))?;
        Ok(rows.into_iter().map(|(item, row)| told(item, row)).collect())
    }
}

type Rows = ReadOnlyTable<&'static PairKey, &'static [u8]>;
