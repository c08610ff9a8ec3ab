//! Finds the changes that a restore discards, and lists the stored ones.

use std::collections::{BTreeMap, BTreeSet};

use super::{ChangeId, ChangeSummary, Difference, DiscardedChange, DiscardedOrder, OrderDigest, merge_scans};
use crate::box_office::till::DoorNote;
use crate::catalog::terms::PerformanceStatus;
use crate::door::TicketAttendance;
use crate::ids::{OrderId, PerformanceId, TicketId};
use crate::money::currency::Money;
use crate::orders::order::{Buyer, Order};
use crate::privacy::erasure::DeferredErasures;
use crate::recovery::rollback::office_partitions;
use crate::recovery::unmerged::UnmergedRecord;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::{OfficeRows, group_scope};
use crate::store::tables;

impl Reader<'_> {
    /// Returns this ledger's changes that `restored` lacks: the cancellation of the performance, and the purchases whose
    /// first order is for it.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn changes_missing_from(
        &self,
        restored: &Reader<'_>,
        performance: PerformanceId,
    ) -> Result<Vec<DiscardedChange>, FatalError> {
        let mut changes = Vec::new();
        for first in self.performance_orders(performance, None, usize::MAX)? {
            if first.purchase_id() != first.id {
                continue;
            }
            let mut orders = Vec::new();
            for order in self.purchase(first.id)?.into_iter().flat_map(|purchase| purchase.orders) {
                orders.extend(self.discarded_order(restored, order.id)?);
            }
            let mut change = DiscardedChange { orders, ..DiscardedChange::empty(first.id.into()) };
            if !restored.missing_parts(&change)?.is_empty() {
                change.purchase = self.purchase_state(first.id)?.map(|state| state.purchase);
                changes.push(change);
            }
        }
        let cancellation = self.performance(performance)?.and_then(|found| found.cancelled_because);
        let change = DiscardedChange { cancellation, ..DiscardedChange::empty(performance.into()) };
        if !restored.missing_parts(&change)?.is_empty() {
            changes.push(change);
        }
        Ok(changes)
    }

    /// Returns up to `limit` discarded changes of the venues that this group sells, in order of id, starting at `first`.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn discarded_changes(
        &self,
        first: Option<ChangeId>,
        limit: usize,
    ) -> Result<Vec<ChangeSummary>, FatalError> {
        let Some(rows) = self.open_office_table()? else { return Ok(Vec::new()) };
        let first = first.unwrap_or(ChangeId { venue: 0, item: 0 });
        let mut summaries = Vec::new();
        for venue in office_partitions(rows)?.split_off(&first.venue) {
            if !self.migration_state(venue)?.is_selling() {
                continue;
            }
            let item = if venue == first.venue { first.item } else { 0 };
            for (_item, change) in
                rows.some::<DiscardedChange>(group_scope(venue), item, limit - summaries.len())?
            {
                summaries.push(self.summarize_change(&change)?);
            }
        }
        Ok(summaries)
    }

    /// Returns whether an order for the performance belongs to an unexplained change.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn has_discarded_orders(&self, performance: PerformanceId) -> Result<bool, FatalError> {
        self.has_unexplained_order(performance.partition(), |order| order.performance == performance)
    }

    /// Returns whether the order belongs to an unexplained change.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn is_discarded_order(&self, id: OrderId) -> Result<bool, FatalError> {
        self.has_unexplained_order(id.partition(), |order| order.id == id)
    }

    fn has_unexplained_order(
        &self,
        venue: u32,
        selects: impl Fn(&Order) -> bool,
    ) -> Result<bool, FatalError> {
        let scope = group_scope(venue);
        for (_item, change) in self.with_office_table(|rows| rows.all::<DiscardedChange>(scope))? {
            if change.orders.iter().any(|discarded| selects(&discarded.order))
                && !self.missing_parts(&change)?.is_empty()
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn discarded_order(
        &self,
        restored: &Reader<'_>,
        id: OrderId,
    ) -> Result<Option<DiscardedOrder>, FatalError> {
        // `Reader::order` would add the deadlines of a rescheduling that the restored state may lack.
        let Some(order) = tables::read_order(self.orders_table()?, id)? else { return Ok(None) };
        let performance = order.performance;
        let note = self.note_or_default(&order)?;
        let erasures = self.read_office_record::<DeferredErasures>(performance.office().0, id.0)?;
        Ok(Some(DiscardedOrder {
            base: OrderDigest::of(restored.order(id)?.as_ref()),
            layout_version: self
                .performance_record(performance)?
                .map_or(0, |offer| offer.terms.layout_version),
            hold: if order.awaits_transfer() { self.hold(order.hold)? } else { None },
            scans: self.ticket_scans(&order)?,
            note: (note != restored.note_or_default(&order)?).then_some(note),
            erasures: erasures.unwrap_or_default().0,
            rows: self.order_rows(id)?,
            order,
        }))
    }

    pub(crate) fn ticket_scans(
        &self,
        order: &Order,
    ) -> Result<Vec<(TicketId, TicketAttendance)>, FatalError> {
        let mut scans = Vec::new();
        for ticket in (0..u8::MAX).take(order.tickets.len()).map(|index| order.id.ticket(index)) {
            let attendance = self.read_office_record::<TicketAttendance>(order.performance.0, ticket.0)?;
            scans.extend(attendance.map(|attendance| (ticket, attendance)));
        }
        Ok(scans)
    }

    pub(crate) fn note_or_default(&self, order: &Order) -> Result<DoorNote, FatalError> {
        Ok(self.read_office_record::<DoorNote>(order.performance.0, order.id.0)?.unwrap_or_default())
    }

    fn missing_parts(&self, change: &DiscardedChange) -> Result<BTreeSet<Difference>, FatalError> {
        if *change == DiscardedChange::unreadable_log(change.id.venue) {
            return Ok(BTreeSet::from([Difference::UnreadableLog]));
        }
        let mut differences = BTreeSet::new();
        if change.cancellation.is_some() {
            let offer = self.performance_record(PerformanceId(change.id.item))?;
            let is_scheduled = offer.is_some_and(|offer| offer.status == PerformanceStatus::Scheduled);
            differences.extend(is_scheduled.then_some(Difference::CanceledPerformance));
            return Ok(differences);
        }
        if let Some(record) = &change.record {
            let difference = match record {
                UnmergedRecord::Card(..) => Difference::Card,
                UnmergedRecord::Subscribers(..) => Difference::SubscriberContact,
                UnmergedRecord::Customer(..) => Difference::Customer,
            };
            differences.extend(self.compare_record(record)?.map(|_details| difference));
            return Ok(differences);
        }
        let mut is_superseded = true;
        for discarded in &change.orders {
            let order = &discarded.order;
            let stored = self.order(order.id)?;
            is_superseded &= stored.as_ref().is_some_and(|stored| discarded.is_superseded_by(stored));
            differences.extend(discarded.differences(stored.as_ref()));
            if let Some(stored) = &stored
                && self.lacks_details(order.id, &discarded.rows)?
                && stored.buyer.is_customer(&order.buyer.email)
            {
                differences.insert(Difference::Contact);
            }
            if stored.as_ref().is_some_and(|stored| stored.buyer.is_customer(&order.buyer.email))
                && discarded.rows.attendees.changed_at_ms > self.attendees(order.id)?.changed_at_ms
            {
                differences.insert(Difference::Contact);
            }
            for (ticket, scans) in &discarded.scans {
                let known: TicketAttendance =
                    self.read_office_record(order.performance.0, ticket.0)?.unwrap_or_default();
                differences.extend((merge_scans(&known, scans) != known).then_some(Difference::Scan));
            }
            if let Some(note) = &discarded.note
                && note.is_blocked != self.note_or_default(order)?.is_blocked
            {
                differences.insert(Difference::Scan);
            }
        }
        Ok(if is_superseded { BTreeSet::new() } else { differences })
    }

    fn summarize_change(&self, change: &DiscardedChange) -> Result<ChangeSummary, FatalError> {
        let orders = || change.orders.iter().map(|discarded| &discarded.order);
        let mut tickets_now = 0;
        let mut recipients = BTreeMap::new();
        for discarded in &change.orders {
            let order = &discarded.order;
            let stored = self.order(order.id)?;
            tickets_now += stored.as_ref().map_or(0, |stored| stored.valid_tickets().count() as u64);
            if discarded.erasures.is_empty() && !discarded.differences(stored.as_ref()).is_empty() {
                for person in affected_people(order, stored.as_ref()) {
                    recipients.insert(person.email.to_lowercase(), (order.id, person.clone()));
                }
            }
        }
        let accounts: BTreeSet<_> =
            orders().flat_map(Order::people).filter_map(|person| person.account).collect();
        let latest = orders().next_back();
        let record_difference =
            change.record.as_ref().map(|record| self.compare_record(record)).transpose()?.flatten();
        Ok(ChangeSummary {
            id: change.id,
            performance: latest.map_or(PerformanceId(change.id.item), |order| order.performance),
            cancellation: change.cancellation.clone(),
            orders: orders().map(|order| order.id).collect(),
            differences: Vec::from_iter(self.missing_parts(change)?),
            tickets_now,
            tickets_discarded: orders().map(|order| order.valid_tickets().count() as u64).sum(),
            paid: latest.map(|order| Money {
                amount: orders().map(|order| order.net_revenue() - order.receivable()).sum(),
                currency: order.currency,
            }),
            accounts: Vec::from_iter(accounts),
            recipients: recipients.into_values().collect(),
            last_index: orders().map(|order| order.changed_at_index).max().unwrap_or(0),
            record: change.record.clone(),
            record_difference,
        })
    }
}

/// Returns the buyer and the recipients of the tickets that differ in `stored`, if they have an e-mail address.
fn affected_people<'o>(order: &'o Order, stored: Option<&Order>) -> Vec<&'o Buyer> {
    let mut people = vec![&order.buyer];
    for (index, ticket) in order.tickets.iter().enumerate() {
        if stored.and_then(|stored| stored.tickets.get(index)) != Some(ticket) {
            people.extend(
                ticket.transferred.iter().map(|transferred| &transferred.holder).chain(&ticket.offered),
            );
        }
    }
    people.retain(|person| !person.email.is_empty());
    people
}
