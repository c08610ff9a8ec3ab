//! Snapshot queries for box offices. They fail only on a storage error or a corrupt record.

use std::collections::BTreeSet;

use super::allotment::{Allotment, AllotmentGrant, AllottedSeat, Branch, Consignment, SalesLogEntry};
use super::member::Member;
use super::till::{DeviceJob, DoorNote, Receipt, ReceiptAnnotations, Reservation, Till};
use crate::door::{AdmissionRules, Denial, TicketAttendance, Visitors};
use crate::holds::hold::Hold;
use crate::ids::{
    AccountId, AllotmentId, GROUP_PARTITION_FLAG, HoldId, OfficeId, OrderId, PerformanceId, TicketId, TillId,
};
use crate::money::Transaction;
use crate::orders::order::{Order, OrderStatus, TicketStatus};
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::{
    AllottedSeatList, BranchOrder, HostedBranch, MemberCreator, OfficeRecord, OfficeRows, OpenAllotment,
    ReportedOrder, SalesLogRecord, UnconfirmedSale, group_scope, sales_log_key,
};
use crate::store::snapshot::OfficeTable;

impl Reader<'_> {
    /// Returns the office member with this number.
    pub fn member(&self, office: OfficeId, number: u64) -> Result<Option<Member>, FatalError> {
        self.read_office_record(office.0, number.into())
    }

    /// Returns all members of an office, oldest first.
    pub fn members(&self, office: OfficeId) -> Result<Vec<Member>, FatalError> {
        self.read_office_records(office.0, |_number, member| member)
    }

    /// Returns the account or API key that enrolled a member, with the version of the organization that authorized
    /// it, or `None` if they were not recorded.
    pub fn member_creator(
        &self,
        office: OfficeId,
        number: u64,
    ) -> Result<Option<(AccountId, u64)>, FatalError> {
        Ok(self
            .read_office_record(office.0, number.into())?
            .map(|MemberCreator { account, team_version }| (account, team_version)))
    }

    /// Returns a till's state, or the default if it was never opened.
    pub fn till(&self, till: TillId) -> Result<Till, FatalError> {
        Ok(self.read_office_record(till.office().0, till.number().into())?.unwrap_or_default())
    }

    /// Returns all tills of an office that were ever opened.
    pub fn tills(&self, office: OfficeId) -> Result<Vec<(TillId, Till)>, FatalError> {
        self.read_office_records(office.0, |number, till| (office.till(number as u8), till))
    }

    /// Returns a till receipt with its card approval and fiscal signature.
    pub fn till_receipt(
        &self,
        till: TillId,
        number: u64,
    ) -> Result<Option<(Receipt, ReceiptAnnotations)>, FatalError> {
        let Some(receipt) = self.read_office_record(till.0, number.into())? else { return Ok(None) };
        Ok(Some((receipt, self.read_office_record(till.0, number.into())?.unwrap_or_default())))
    }

    /// Returns up to `limit` of a till's receipt numbers in descending order, starting at `last`. The numbers are
    /// consecutive, except where a [rollback](crate::recovery::rollback) started a new series.
    pub fn receipt_numbers(&self, till: TillId, last: u64, limit: usize) -> Result<Vec<u64>, FatalError> {
        let items =
            self.with_office_table(|rows| rows.items_down_from::<Receipt>(till.0, last.into(), limit))?;
        Ok(items.into_iter().map(|number| number as u64).collect())
    }

    /// Returns up to `limit` pending signing and print jobs of a till, with their receipt numbers, starting
    /// at receipt `first`.
    pub fn pending_device_jobs(
        &self,
        till: TillId,
        first: u64,
        limit: usize,
    ) -> Result<Vec<(u64, DeviceJob)>, FatalError> {
        let jobs = self.with_office_table(|rows| rows.some(till.0, first.into(), limit))?;
        Ok(jobs.into_iter().map(|(number, job)| (number as u64, job)).collect())
    }

    /// Returns a performance's open reservations with their holds.
    pub fn reservations(
        &self,
        performance: PerformanceId,
    ) -> Result<Vec<(HoldId, Reservation, Hold)>, FatalError> {
        let mut open = Vec::new();
        for (id, reservation) in
            self.read_office_records(performance.0, |id, reservation| (HoldId(id), reservation))?
        {
            let reservation = self.with_customers_phone(performance, id, reservation)?;
            open.extend(self.hold(id)?.map(|hold| (id, reservation, hold)));
        }
        Ok(open)
    }

    /// Returns whether a till sold the order, and still waits for the card.
    pub fn is_unconfirmed_sale(&self, order: &Order) -> Result<bool, FatalError> {
        Ok(order.is_paid_at_counter()
            && self
                .read_office_record::<UnconfirmedSale>(order.performance.office().0, order.id.0)?
                .is_some())
    }

    /// Returns the orders of an office whose card payment a till has yet to confirm.
    pub fn unconfirmed_sales(&self, office: OfficeId) -> Result<Vec<OrderId>, FatalError> {
        self.read_office_records(office.0, |order, UnconfirmedSale| OrderId(order))
    }

    /// Returns an order's note for door staff.
    pub fn door_note(&self, order: &Order) -> Result<DoorNote, FatalError> {
        if !self.has_office_records::<DoorNote>(order.performance.0)? {
            return Ok(DoorNote::default());
        }
        Ok(self.read_office_record(order.performance.0, order.id.0)?.unwrap_or_default())
    }

    /// Returns the door rules in effect for a performance, or the venue's default rules for `None`.
    pub fn door_rules(
        &self,
        office: OfficeId,
        performance: Option<PerformanceId>,
    ) -> Result<AdmissionRules, FatalError> {
        let stored = match performance {
            Some(performance) => self.with_office_table(|rows| rows.rules(performance))?,
            None => self.read_office_record(office.0, 0)?,
        };
        Ok(stored.unwrap_or_else(AdmissionRules::unconfigured))
    }

    /// Returns a ticket's entry and exit history.
    pub fn attendance(
        &self,
        performance: PerformanceId,
        ticket: TicketId,
    ) -> Result<TicketAttendance, FatalError> {
        Ok(self.read_office_record(performance.0, ticket.0)?.unwrap_or_default())
    }

    /// Returns the history of every used ticket of a performance, sorted by ticket id.
    pub fn attendances(
        &self,
        performance: PerformanceId,
    ) -> Result<Vec<(TicketId, TicketAttendance)>, FatalError> {
        let mut scanned = self.scanned_tickets(performance)?;
        scanned.retain(|(_ticket, attendance)| attendance.is_used());
        Ok(scanned)
    }

    /// Like [`attendances`](Self::attendances), but includes the tickets whose scans were all undone.
    pub fn scanned_tickets(
        &self,
        performance: PerformanceId,
    ) -> Result<Vec<(TicketId, TicketAttendance)>, FatalError> {
        self.read_office_records(performance.0, |ticket, attendance| (TicketId(ticket), attendance))
    }

    /// Returns a performance's attendance counts.
    pub fn visitors(&self, performance: PerformanceId) -> Result<Visitors, FatalError> {
        Ok(self.read_office_record(performance.0, 0)?.unwrap_or_default())
    }

    /// Returns the used tickets that have an entry with an objection, sorted by ticket id. Reads every used ticket.
    ///
    /// The door admits a branch's unreported sales. If the allotment then closes, the venue can sell their seats again.
    /// Those entries have the objection [`Denial::Unknown`] here, for as long as the ledger lacks the order.
    pub fn scan_conflicts(
        &self,
        performance: PerformanceId,
    ) -> Result<Vec<(TicketId, TicketAttendance)>, FatalError> {
        let mut used = self.attendances(performance)?;
        let unreported = self.unreported_tickets(performance)?;
        for (_ticket, attendance) in used.iter_mut().filter(|(ticket, _scans)| unreported.contains(ticket)) {
            for entry in attendance.passages.iter_mut().filter(|passage| !passage.is_exit) {
                entry.objection = entry.objection.or(Some(Denial::Unknown));
            }
        }
        used.retain(|(_ticket, scans)| scans.passages.iter().any(|passage| passage.objection.is_some()));
        Ok(used)
    }

    /// Like [`visitors`](Self::visitors), but also counts the objections that
    /// [`scan_conflicts`](Self::scan_conflicts) adds. Reads only the allotments and their unreported tickets.
    pub fn visitors_with_conflicts(&self, performance: PerformanceId) -> Result<Visitors, FatalError> {
        let mut count = self.visitors(performance)?;
        for ticket in self.unreported_tickets(performance)? {
            let passages = self.attendance(performance, ticket)?.passages;
            let added = passages.iter().filter(|passage| !passage.is_exit && passage.objection.is_none());
            count.objections += added.count() as u32;
        }
        Ok(count)
    }

    /// Returns the scanned tickets that have an id of a closed allotment and no order.
    fn unreported_tickets(&self, performance: PerformanceId) -> Result<BTreeSet<TicketId>, FatalError> {
        self.with_office_table(|rows| {
            let mut tickets = BTreeSet::new();
            for allotment in rows.allotments(performance)?.iter().filter(|allotment| !allotment.is_open()) {
                let start = allotment.id.order(0).0;
                let end = allotment.id.order(allotment.seats).0;
                // A branch issues and reports its order ids in ascending order.
                let reported = rows.items_down_from::<ReportedOrder>(performance.0, end - 1, 1)?;
                let first = reported.first().map_or(start, |last| start.max(*last | 0xff));
                for item in rows.items_between::<TicketAttendance>(performance.0, first, end)? {
                    // An order that was adopted after a takeover exists without a report.
                    if self.order(TicketId(item).order())?.is_none() {
                        tickets.insert(TicketId(item));
                    }
                }
            }
            Ok(tickets)
        })
    }

    /// Returns a venue's branches. Call it on the ledger that sells the venue.
    pub fn branches(&self, venue: u32) -> Result<Vec<(OfficeId, Branch)>, FatalError> {
        self.read_office_records(OfficeId::for_venue(venue).0, |id, branch| (OfficeId(id), branch))
    }

    /// Returns the ids and names of the branches that this ledger hosts. `group` is the number of the
    /// ledger's group.
    pub fn hosted_branches(&self, group: u32) -> Result<Vec<(OfficeId, String)>, FatalError> {
        self.read_office_records(group_scope(GROUP_PARTITION_FLAG | group), |id, HostedBranch(name)| {
            (OfficeId(id), name)
        })
    }

    /// Returns the venue's record of an allotment.
    pub fn allotment(&self, id: AllotmentId) -> Result<Option<Allotment>, FatalError> {
        self.read_office_record(OfficeId::for_venue(id.partition()).0, id.0)
    }

    /// Returns the branch that sold and reported an order, if one did.
    pub fn reporting_branch(
        &self,
        performance: PerformanceId,
        order: OrderId,
    ) -> Result<Option<OfficeId>, FatalError> {
        let Some(ReportedOrder(id)) = self.read_office_record(performance.0, order.0)? else {
            return Ok(None);
        };
        Ok(self.allotment(id)?.map(|allotment| allotment.branch))
    }

    /// Returns the time of a venue's first transaction, in Unix milliseconds. Every later posting is part of one.
    pub fn first_transaction_ms(&self, venue: u32) -> Result<Option<u64>, FatalError> {
        let rows =
            self.with_office_table(|rows| rows.some::<Transaction>(OfficeId::for_venue(venue).0, 0, 1))?;
        Ok(rows.first().map(|(_number, transaction)| transaction.at_ms))
    }

    /// Returns whether a venue has any allotment, including closed ones.
    pub fn has_allotments(&self, venue: u32) -> Result<bool, FatalError> {
        self.with_office_table(|rows| {
            Ok(!rows.some::<Allotment>(OfficeId::for_venue(venue).0, 0, 1)?.is_empty())
        })
    }

    /// Returns all allotments of a performance, including closed ones.
    pub fn allotments(&self, performance: PerformanceId) -> Result<Vec<Allotment>, FatalError> {
        self.with_office_table(|rows| rows.allotments(performance))
    }

    /// Returns the allotments that are still open at a venue's own office, or not yet settled at a branch.
    pub fn open_allotments(&self, office: OfficeId) -> Result<Vec<(AllotmentId, PerformanceId)>, FatalError> {
        self.read_office_records(office.0, |id, OpenAllotment(performance)| (AllotmentId(id), performance))
    }

    /// Returns the data to send to an allotment's branch, or `None` unless the allotment is open.
    pub fn allotment_grant(&self, id: AllotmentId) -> Result<Option<AllotmentGrant>, FatalError> {
        let Some(allotment) = self.allotment(id)?.filter(Allotment::is_open) else { return Ok(None) };
        let Some(sold) = self.performance(allotment.performance)? else { return Ok(None) };
        let lots = self.allotted_seats(allotment.performance.office(), id)?;
        let seq = (self.migration_state(id.partition())?.epoch, sold.seq);
        let codes = self.branch_codes(id.partition(), sold.terms.event)?;
        let terms = self.branch_terms(allotment.performance, &sold.terms)?;
        Ok(Some(AllotmentGrant { allotment, terms, seq, lots, codes }))
    }

    /// Returns an allotment's seats. A venue's own office has all of them until the allotment is reclaimed; a
    /// branch has those it can still sell.
    pub fn allotted_seats(&self, office: OfficeId, id: AllotmentId) -> Result<Vec<AllottedSeat>, FatalError> {
        Ok(self.read_office_record::<AllottedSeatList>(office.0, id.0)?.unwrap_or_default().0)
    }

    /// Returns whether a branch has stopped selling an allotment that it accepted. Selling out does not count
    /// as stopping.
    pub fn has_stopped_selling(&self, branch: OfficeId, id: AllotmentId) -> Result<bool, FatalError> {
        Ok(self.read_office_record::<AllottedSeatList>(branch.0, id.0)?.is_none())
    }

    /// Returns the branch's records of all its allotments, including settled ones.
    pub fn consignments(&self, branch: OfficeId) -> Result<Vec<Consignment>, FatalError> {
        self.read_office_records(branch.0, |_id, consignment: Consignment| consignment)
    }

    /// Returns the branch's record of an allotment.
    pub fn consignment(&self, branch: OfficeId, id: AllotmentId) -> Result<Option<Consignment>, FatalError> {
        self.read_office_record(branch.0, id.0)
    }

    /// Returns up to `limit` entries of a branch's sales log for an allotment, starting at entry number
    /// `first`.
    pub fn sales_log_entries(
        &self,
        branch: OfficeId,
        id: AllotmentId,
        first: u32,
        limit: u32,
    ) -> Result<Vec<SalesLogEntry>, FatalError> {
        let mut entries = Vec::new();
        for number in first..first.saturating_add(limit) {
            let Some(SalesLogRecord { order, is_void }) =
                self.read_office_record(branch.0, sales_log_key(id, number))?
            else {
                break;
            };
            let sold: Option<BranchOrder> = self.read_office_record(branch.0, order.0)?;
            let sold = sold.ok_or_else(|| FatalError::contradiction(format!("{branch} has lost {order}")))?;
            entries.push(match (is_void, sold.voided_by) {
                (true, Some(actor)) => SalesLogEntry::VoidedBy(order, actor),
                (true, None) => SalesLogEntry::Voided(order),
                (false, _) => SalesLogEntry::Sold(Box::new(sold.sale)),
            });
        }
        Ok(entries)
    }

    /// Returns the sales from an allotment for which the venue must await a card payment at the branch.
    pub fn open_card_sales(
        &self,
        branch: OfficeId,
        consignment: &Consignment,
    ) -> Result<Vec<OrderId>, FatalError> {
        if consignment.orders == 0 || consignment.is_relinquished {
            return Ok(Vec::new());
        }
        let unpaid = self.tills(branch)?.into_iter().flat_map(|(_id, till)| till.unpaid);
        let own =
            unpaid.filter(|due| due.amount > 0 && consignment.id.has_order(due.order, consignment.orders));
        Ok(own.map(|due| due.order).collect())
    }

    /// Returns how many entries of a branch's sales log to report now. The newest sale waits for its card payment if the
    /// venue would e-mail its tickets. It never delays a later entry, whose tickets the door must know.
    pub fn reportable_entries(&self, branch: OfficeId, consignment: &Consignment) -> Result<u32, FatalError> {
        let Some(last) = consignment.entries.checked_sub(1) else { return Ok(0) };
        if let Some(SalesLogEntry::Sold(sale)) =
            self.sales_log_entries(branch, consignment.id, last, 1)?.pop()
            && !consignment.is_relinquished
            && !sale.buyer.email.is_empty()
            && self
                .tills(branch)?
                .iter()
                .flat_map(|(_id, till)| &till.unpaid)
                .any(|unpaid| unpaid.order == sale.order && unpaid.amount > 0)
        {
            return Ok(last);
        }
        Ok(consignment.entries)
    }

    /// Returns an order as an office sees it. A venue's own office sees all of the venue's orders; a branch
    /// sees only its local record of its own sales.
    pub fn office_order(&self, office: OfficeId, id: OrderId) -> Result<Option<Order>, FatalError> {
        if office.is_venue_office() {
            return if id.partition() == office.venue() { self.order(id) } else { Ok(None) };
        }
        let Some(sold) = self.read_office_record::<BranchOrder>(office.0, id.0)? else { return Ok(None) };
        let Some(consignment) = self.consignment(office, sold.allotment)? else { return Ok(None) };
        let mut order = sold.sale.to_order(consignment.performance, &consignment.terms);
        if sold.is_void {
            order.status = OrderStatus::Cancelled;
            order.tickets.iter_mut().for_each(|ticket| ticket.status = TicketStatus::Cancelled);
        }
        Ok(Some(order))
    }

    pub(crate) fn with_office_table<T: Default>(
        &self,
        read: impl FnOnce(&OfficeTable) -> Result<T, FatalError>,
    ) -> Result<T, FatalError> {
        self.open_office_table()?.map_or_else(|| Ok(T::default()), read)
    }

    pub(crate) fn read_office_record<T: OfficeRecord>(
        &self,
        scope: u128,
        item: u128,
    ) -> Result<Option<T>, FatalError> {
        self.with_office_table(|rows| rows.one(scope, item))
    }

    fn read_office_records<T: OfficeRecord, U>(
        &self,
        scope: u128,
        convert: impl Fn(u128, T) -> U,
    ) -> Result<Vec<U>, FatalError> {
        let rows = self.with_office_table(|rows| rows.all(scope))?;
        Ok(rows.into_iter().map(|(item, row)| convert(item, row)).collect())
    }
}
