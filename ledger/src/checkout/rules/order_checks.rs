//! The checks that every new online order passes, alone or in a basket.

use crate::apply::{ApplyError, LedgerEntry};
use crate::catalog::terms::PerformanceStatus;
use crate::checkout::input::{Checkout, OrderDetails};
use crate::command::PaymentChoice;
use crate::holds::hold::{CustomerKey, Hold};
use crate::ids::PerformanceId;
use crate::orders::order::Buyer;
use crate::pricing::Pricing;
use crate::refusal::Refusal;

/// The tickets that will become one order.
pub(super) struct ProposedOrder<'o> {
    pub(crate) performance: PerformanceId,
    pub(crate) pricing: Option<&'o Pricing>,
    pub(crate) tickets: usize,
    /// The customers whose ticket limit the tickets already count toward.
    pub(crate) customers: &'o [CustomerKey],
    pub(super) has_ticket_limit: bool,
    /// The basket's earlier holds for the same performance, which count as if they were already ordered.
    pub(super) earlier: &'o [&'o Hold],
    /// The total to check against `form`. `None` in a basket, whose amounts are checked together.
    pub(crate) total: Option<i64>,
    /// The amount of the checkout's one payment.
    pub(crate) due: i64,
    pub(super) form: Option<&'o Checkout>,
}

/// The results of the checks that the order stores.
pub(super) struct CheckedOrder {
    pub(super) more_customers: Vec<CustomerKey>,
    pub(crate) details: Option<Box<OrderDetails>>,
}

impl LedgerEntry<'_> {
    /// Rejects an order for a performance that is canceled or over, and prepares the check of its ticket limit.
    pub(super) fn check_orderable(&mut self, performance: PerformanceId) -> Result<(), ApplyError> {
        let now_ms = self.at.now_ms;
        let offer = &self.inventory(performance)?.offer;
        match offer.status {
            PerformanceStatus::Cancelled => return Err(Refusal::PerformanceCancelled.into()),
            PerformanceStatus::Scheduled => {}
        }
        if offer.terms.has_ended(now_ms) {
            return Err(Refusal::SaleOver.into());
        }
        Ok(self.upgrade_counts(performance)?)
    }

    /// Checks the ticket limit, the bank transfer and the checkout form.
    pub(super) fn check_order(
        &mut self,
        order: &ProposedOrder<'_>,
        buyer: &Buyer,
        payment: &PaymentChoice,
    ) -> Result<CheckedOrder, ApplyError> {
        let more_customers =
            if order.has_ticket_limit { self.check_order_limit(order, buyer)? } else { Vec::new() };
        let tickets = order.tickets + order.earlier.iter().map(|hold| hold.places.len()).sum::<usize>();
        self.check_transfer(order.performance, (tickets, order.due), buyer, payment)?;
        let details = self.check_form(order.performance, order.pricing, order.total, order.form)?;
        Ok(CheckedOrder { more_customers, details })
    }

    /// Returns the further customers whose ticket limit the order counts toward.
    fn check_order_limit(
        &mut self,
        order: &ProposedOrder<'_>,
        buyer: &Buyer,
    ) -> Result<Vec<CustomerKey>, ApplyError> {
        let performance = order.performance;
        let more_customers = self.check_buyer_limit(performance, buyer, order.customers, order.tickets)?;
        if order.earlier.is_empty() {
            return Ok(more_customers);
        }
        let limit = self.inventory(performance)?.offer.terms.ticket_limit;
        for customer in &more_customers {
            let own = if order.customers.contains(customer) { 0 } else { order.tickets };
            let uncounted = order.earlier.iter().filter(|hold| !hold.customers.contains(customer));
            let earlier: usize = uncounted.map(|hold| hold.places.len()).sum();
            let claimed = self.claims_against(performance, *customer, buyer)?;
            self.check_ticket_limit(performance, limit, *customer, claimed + earlier + own)?;
        }
        Ok(more_customers)
    }
}
