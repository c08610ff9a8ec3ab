//! Adopting an order that the venue's previous group sold after a forced takeover.

use std::collections::BTreeSet;

use crate::apply::state_updates::{FREE_SEAT, booked_by, without_prices};
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::catalog::terms::PerformanceStatus;
use crate::change::OutboxTask;
use crate::command::{Outcome, PricedSeat};
use crate::exchanges::ExchangeRefusal;
use crate::money::Purchase;
use crate::operations::migration::OrderImport;
use crate::orders::order::{Order, OrderStatus};
use crate::orders::rows::OrderRows;
use crate::recovery::rules::purchase_import::check_imported_record;
use crate::recovery::rules::seat_check::SeatCheck;
use crate::refusal::Refusal;
use crate::store::rows::{OfficeRows, ReportedOrder};
use crate::store::tables;
use crate::store::tables::order_key;

impl LedgerEntry<'_> {
    /// Imports an order and books its seats. An order that already exists here is left unchanged, unless a
    /// branch's sales report created it.
    pub(super) fn adopt_order(
        &mut self,
        venue: u32,
        adoption: &OrderImport,
        record: Option<&Purchase>,
        rows: Option<&OrderRows>,
    ) -> CommandResult {
        let order = &adoption.order;
        if order.id.partition() != venue || order.performance.partition() != venue {
            return Err(Refusal::Invalid("the order is another venue's".to_owned()).into());
        }
        if let Some(known) = tables::read_order(&*self.tables.orders, order.id)? {
            let reported = self.tables.offices.one::<ReportedOrder>(known.performance.0, known.id.0)?;
            return if reported.is_some() {
                self.adopt_reported_order(known, order)
            } else {
                Ok(Outcome::Done)
            };
        }
        // A checkout with cards stores its purchase even for a single order.
        let is_alone = order.is_in_basket() && record.is_some_and(|record| record.accounts.len() == 1);
        if order.has_other_orders() && !is_alone {
            return Err(ExchangeRefusal::NotImportable.into());
        }
        let mut check = SeatCheck::default();
        self.check_adoptable(&mut check, adoption, rows)?;
        check_imported_record(record, std::slice::from_ref(order))?;
        // All checks passed; no rejection past this point.
        self.free_checked_seats(check)?;
        self.steps.import_purchase(self, record, std::slice::from_ref(order))?;
        self.insert_adopted_order(order.clone())
    }

    /// Stores an order that has passed [`check_adoptable`](Self::check_adoptable), and books its seats.
    pub(super) fn insert_adopted_order(&mut self, mut order: Order) -> CommandResult {
        self.release_claimed_seats(&order)?;
        let places = valid_seats(&order);
        if !places.is_empty() {
            let to = booked_by(order.id);
            self.inventory_mut(order.performance)?.transition_seats(
                without_prices(&places),
                FREE_SEAT,
                to,
            )?;
            self.add_live_tickets(order.performance, &order.customers, places.len())?;
        }
        if order.was_booked() {
            self.consume_code(order.performance, order.pricing.as_deref())?;
        }
        let holders = order.tickets.iter().filter_map(|ticket| ticket.transferred.as_ref()?.holder.account);
        let accounts: BTreeSet<_> = order.buyer.account.into_iter().chain(holders).collect();
        for account in accounts {
            self.add_task(OutboxTask::IndexOrder { account, order: order.id })?;
        }
        self.count_order_hold(&order)?;
        self.tables.performance_orders.insert(&order_key(order.performance, order.id), ())?;
        self.save_order(&mut order)?;
        Ok(Outcome::Done)
    }

    /// Rejects the adoption if the order has a pending payment or refund, or if its seats cannot be booked
    /// here.
    pub(super) fn check_adoptable(
        &mut self,
        check: &mut SeatCheck,
        adoption: &OrderImport,
        rows: Option<&OrderRows>,
    ) -> Result<(), ApplyError> {
        let OrderImport { order, layout_version, .. } = adoption;
        let inventory = self.inventory(order.performance)?;
        let is_void = order.valid_tickets().next().is_none();
        if order.has_pending_gateway_work() || (order.status == OrderStatus::Booked) == is_void {
            return Err(unsettled_order_refusal(order).into());
        }
        if is_void {
            return if order.occupies_seats() { Err(unsettled_order_refusal(order).into()) } else { Ok(()) };
        }
        match inventory.offer.status {
            PerformanceStatus::Cancelled => return Err(Refusal::PerformanceCancelled.into()),
            PerformanceStatus::Scheduled => {}
        }
        if inventory.offer.terms.layout_version != *layout_version {
            let words = "the hall has another seat map than when the order was placed";
            return Err(Refusal::Invalid(words.to_owned()).into());
        }
        let refusal = self.check_adopted_seats(check, order, valid_seats(order), rows)?;
        refusal.map_or(Ok(()), |refusal| Err(refusal.into()))
    }
}

pub(super) fn valid_seats(order: &Order) -> Vec<PricedSeat> {
    order.valid_tickets().map(|(_index, ticket)| ticket.place).collect()
}

fn unsettled_order_refusal(order: &Order) -> Refusal {
    Refusal::Invalid(format!("{} is not settled where it was sold", order.id))
}
