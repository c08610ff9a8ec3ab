//! Checks the ledgers against the responses that customers received and the payments at the gateway.
//!
//! * At each response: no booking number or receipt number was issued before.
//! * After a rollback: every sale and return from before the backup is still there.
//! * At the end: each buyer has paid exactly for the valid tickets, no ticket was voided in place of a returned
//!   one, no seat has two tickets, and no refund key was used for two refunds. The journal has the same money as the
//!   gateway and the till.

use std::collections::{BTreeMap, BTreeSet};

use marquee_ledger::box_office::till::COUNTER_GATEWAY;
use marquee_ledger::money::Tender;
use marquee_ledger::money::currency::PostingAccount;
use marquee_ledger::orders::order::{OrderStatus, TicketStatus};
use marquee_ledger::{Order, OrderId};

use super::PRICE;
use crate::cluster::auditor::Auditor;
use crate::cluster::gateway::SimulatedGateway;
use crate::cluster::journal::VenueJournal;
use crate::cluster::trace::now_ms;

/// The responses that customers received, in lost histories too.
pub(super) struct CustomerRecords {
    auditor: Auditor,
    identifiers: BTreeSet<String>,
    /// The simulated time at which each order was first seen as booked.
    bookings: BTreeMap<OrderId, u64>,
    /// The tickets that buyers asked to return, by order and index, each with the time of its confirmation.
    returns: BTreeMap<(OrderId, usize), Option<u64>>,
}

impl CustomerRecords {
    pub(super) const fn new(auditor: Auditor) -> Self {
        Self { auditor, identifiers: BTreeSet::new(), bookings: BTreeMap::new(), returns: BTreeMap::new() }
    }

    pub(super) fn record_identifier(&mut self, identifier: String) {
        if let Some(earlier) = self.identifiers.replace(identifier) {
            self.auditor.record_violation(format!("{earlier} was issued twice"));
        }
    }

    pub(super) fn record_booking(&mut self, order: OrderId) {
        self.bookings.entry(order).or_insert_with(now_ms);
    }

    pub(super) fn record_return_request(&mut self, order: OrderId, indexes: &[u8]) {
        self.returns.extend(indexes.iter().map(|index| ((order, usize::from(*index)), None)));
    }

    pub(super) fn record_return(&mut self, order: OrderId, indexes: &[u8]) {
        self.returns.extend(indexes.iter().map(|index| ((order, usize::from(*index)), Some(now_ms()))));
    }

    /// Checks that a rollback has lost nothing that was acknowledged before `cutoff_ms`. Returns the number of
    /// later bookings that are missing.
    pub(super) fn check_survivors(&self, orders: &BTreeMap<OrderId, Order>, cutoff_ms: u64) -> usize {
        let is_paid = |order: &Order| matches!(order.status, OrderStatus::Booked | OrderStatus::Cancelled);
        let mut lost = 0;
        for (id, at_ms) in self.bookings.iter().filter(|(id, _at_ms)| !orders.get(*id).is_some_and(is_paid)) {
            lost += 1;
            if *at_ms < cutoff_ms {
                self.auditor.record_violation(format!(
                    "{id} was booked at {at_ms} but is lost after a rollback to {cutoff_ms}"
                ));
            }
        }
        for ((id, index), at_ms) in &self.returns {
            let is_valid = |order: &Order| order.valid_tickets().any(|(valid, _ticket)| valid == *index);
            if at_ms.is_some_and(|at_ms| at_ms < cutoff_ms) && orders.get(id).is_some_and(is_valid) {
                self.auditor.record_violation(format!(
                    "ticket {index} of {id} was returned but is valid after a rollback to {cutoff_ms}"
                ));
            }
        }
        lost
    }

    /// Runs the final checks, once reconciliation has finished and the outboxes are empty.
    pub(super) fn check_holdings(&self, orders: &BTreeMap<OrderId, Order>, gateway: &SimulatedGateway) {
        let mut wrong = Vec::new();
        let mut payments = gateway.totals_by_order();
        let mut seats = BTreeMap::new();
        // For each purchase, the value of its tickets and the money that the seller keeps.
        let mut purchases = BTreeMap::<OrderId, (i64, i64)>::new();
        for (id, order) in orders {
            let mut value: i64 = 0;
            for (_index, ticket) in order.valid_tickets() {
                value += ticket.place.price;
                if let Some(other) = seats.insert((order.performance, ticket.place.place), id) {
                    wrong.push(format!("{other} and {id} have tickets for the same seat"));
                }
            }
            let paid = payments.remove(&id.to_string()).unwrap_or_default();
            // A lost refund that never reached the gateway is recovered as a debt.
            let owed = -order.balance(PostingAccount::Owed);
            if order.choice.gateway != COUNTER_GATEWAY {
                let sums = purchases.entry(order.purchase_id()).or_default();
                *sums = (sums.0 + value, sums.1 + paid.captured - paid.refunded - owed);
            }
            for (index, ticket) in order.tickets.iter().enumerate() {
                if value > 0
                    && ticket.status != TicketStatus::Valid
                    && order.exchanged_for(index).is_none()
                    && !self.returns.contains_key(&(*id, index))
                {
                    wrong.push(format!("ticket {index} of {id} is void, but its buyer did not return it"));
                }
            }
        }
        for (id, (value, kept)) in purchases {
            if kept != value {
                wrong.push(format!("{id} has valid tickets worth {value}, but the gateway has {kept}"));
            }
        }
        for (id, paid) in payments.iter().filter(|(_id, paid)| paid.captured != paid.refunded) {
            wrong.push(format!("{id} is in no ledger, but the gateway has {paid:?}"));
        }
        wrong.into_iter().for_each(|what| self.auditor.record_violation(what));
    }

    /// Compares the movements of a venue's orders with the gateway's records. The till takes cash and refunds nothing.
    pub(super) fn check_journal<'o>(
        &self,
        journal: &VenueJournal,
        orders: impl Iterator<Item = &'o Order>,
        gateway: &SimulatedGateway,
    ) {
        let payments = gateway.totals_by_order();
        for order in orders {
            let paid = payments.get(&order.id.to_string()).copied().unwrap_or_default();
            let cash = if order.is_paid_at_counter() { PRICE } else { 0 };
            let actual = [(Tender::Gateway, paid.captured - paid.refunded), (Tender::Cash, cash)];
            if let Some(flaw) = journal.check_movements(Some(order.id), &actual) {
                self.auditor.record_violation(flaw);
            }
        }
    }

    /// Checks that the gateway received no idempotency key for two different refunds.
    pub(super) fn check_refund_keys(&self, gateway: &SimulatedGateway) {
        for key in gateway.reused_keys() {
            self.auditor.record_violation(format!("refund key {key} was issued twice"));
        }
    }
}
