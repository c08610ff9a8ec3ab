//! The ticket limit: which [people](crate::holds::person) an order counts for, and whether they may have its tickets.
//!
//! Tickets count for everyone who took part in their purchase, until they are canceled. No command of a buyer
//! removes a person from that list while the performance is on sale.
//!
//! Anyone can enter any e-mail address at checkout, so an order that awaits the gateway only *claims* its tickets for
//! the mailbox. Claims limit guests but not signed-in buyers, and are checked again when their payment arrives.
//! That check ignores seats that are held to replace other tickets, and any lowering of the limit since the order.

use redb::ReadableTable;

use crate::apply::{ApplyError, LedgerEntry};
use crate::command::Holder;
use crate::holds::hold::{CustomerKey, Hold};
use crate::holds::person::{CountedByMailbox, FormerLimit};
use crate::ids::{OrderId, PerformanceId};
use crate::levels;
use crate::orders::order::{Buyer, Order, TicketStatus};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::store::tables::{PairKey, id_key, order_key, split_pair};
use crate::store::{record, tables};
use crate::waitlist::PartyEntry;

impl LedgerEntry<'_> {
    pub(crate) fn counts_people(&self) -> bool {
        self.level >= levels::PEOPLE
    }

    /// Returns the keys that a buyer's new tickets count toward. The account's comes first.
    pub(crate) fn customer_keys(&self, buyer: &Buyer) -> Vec<CustomerKey> {
        if self.counts_people() { buyer.person_keys() } else { buyer.exact_keys() }
    }

    /// Rejects the request if `tickets` more would exceed the customer's limit. A limit of 0 means unlimited.
    /// Claims do not count.
    pub(crate) fn check_ticket_limit(
        &self,
        performance: PerformanceId,
        limit: u16,
        customer: CustomerKey,
        tickets: usize,
    ) -> Result<(), ApplyError> {
        if limit > 0 && self.count_without_claims(performance, customer)? + tickets > usize::from(limit) {
            return Err(Refusal::TicketLimit { limit }.into());
        }
        Ok(())
    }

    fn count_without_claims(
        &self,
        performance: PerformanceId,
        customer: CustomerKey,
    ) -> Result<usize, FatalError> {
        let live = self.live_ticket_count(performance, customer)?;
        let claimed = if live == 0 { 0 } else { self.live_ticket_count(performance, customer.claim_key())? };
        Ok(live.saturating_sub(claimed) as usize)
    }

    /// Returns the number of tickets claimed for `customer` that limit this buyer.
    pub(crate) fn claims_against(
        &self,
        performance: PerformanceId,
        customer: CustomerKey,
        buyer: &Buyer,
    ) -> Result<usize, FatalError> {
        if buyer.account.is_some() {
            return Ok(0);
        }
        Ok(self.live_ticket_count(performance, customer.claim_key())? as usize)
    }

    /// Marks a new unpaid order as a claim, unless its hold already counts for the mailbox. The caller must save it.
    pub(crate) fn add_claim(&mut self, order: &mut Order, hold: &Hold) -> Result<(), FatalError> {
        if !self.counts_people() || hold.exchange.is_some() {
            return Ok(());
        }
        let mailbox = CustomerKey::from_mailbox(&order.buyer.email);
        if order.customers.contains(&mailbox) && !hold.customers.contains(&mailbox) {
            order.customers.push(mailbox.claim_key());
            self.add_live_tickets(order.performance, &[mailbox.claim_key()], order.tickets.len())?;
        }
        Ok(())
    }

    /// Makes the tickets of a newly booked order count in full. The caller must save it.
    pub(crate) fn settle_counts(&mut self, order: &mut Order) -> Result<(), FatalError> {
        let pending = pending_keys(order);
        order.customers.retain(|key| !pending.contains(key));
        self.subtract_live_tickets(order.performance, &pending, order.tickets.len())
    }

    /// Records the limit under which the existing orders were placed, if the new one is lower.
    pub(crate) fn record_limit_change(
        &mut self,
        performance: PerformanceId,
        old: u16,
        new: u16,
    ) -> Result<(), FatalError> {
        if self.counts_people() && new > 0 && (old == 0 || new < old) {
            let id = self.next_id(performance);
            self.tables.offices.put_record(performance.0, id, &FormerLimit(old))?;
        }
        Ok(())
    }

    /// Returns whether an order, `claimed` tickets and the customer's other tickets together exceed every limit that
    /// the performance has had since the order was placed.
    fn exceeds_limit_at_payment(
        &mut self,
        order: &Order,
        customer: CustomerKey,
        claimed: usize,
    ) -> Result<bool, ApplyError> {
        let performance = order.performance;
        let limit = self.inventory(performance)?.offer.terms.ticket_limit;
        let counted = self.count_without_claims(performance, customer)?;
        let reseating =
            if counted == 0 { 0 } else { self.live_ticket_count(performance, customer.reseating_key())? };
        let total = counted.saturating_sub(reseating as usize) + claimed + order.tickets.len();
        let exceeds = |limit: u16| limit > 0 && total > usize::from(limit);
        if !exceeds(limit) {
            return Ok(false);
        }
        let former = self.tables.offices.some::<FormerLimit>(performance.0, order.id.0, usize::MAX)?;
        Ok(former.into_iter().all(|(_id, FormerLimit(limit))| exceeds(limit)))
    }

    /// Returns whether the mailbox's other tickets leave no room for the claim of an order that awaits payment.
    pub(crate) fn is_claim_displaced(&mut self, order: &Order) -> Result<bool, ApplyError> {
        let Some(mailbox) = claimed_mailbox(order).filter(|_key| order.occupies_seats()) else {
            return Ok(false);
        };
        self.exceeds_limit_at_payment(order, mailbox, 0)
    }

    /// Returns the buyer's keys that are not in `counted`, or none if there is no limit. Rejects the request if one of
    /// them may not have `tickets` more.
    pub(crate) fn check_buyer_limit(
        &mut self,
        performance: PerformanceId,
        buyer: &Buyer,
        counted: &[CustomerKey],
        tickets: usize,
    ) -> Result<Vec<CustomerKey>, ApplyError> {
        let terms = &self.inventory(performance)?.offer.terms;
        let limit = terms.ticket_limit;
        let has_occupancy = terms.occupancy.is_some();
        if limit == 0 {
            return Ok(Vec::new());
        }
        // From feature level 2 to 12, a signed-in buyer is checked by account only.
        let account = buyer.account.filter(|_account| has_occupancy && !self.counts_people());
        let only = account.map(|account| CustomerKey::from_holder(Holder::Account(account)));
        let uncounted = key_difference(&self.customer_keys(buyer), counted);
        for customer in uncounted.iter().filter(|key| only.is_none_or(|only| only == **key)) {
            let claimed = self.claims_against(performance, *customer, buyer)?;
            self.check_ticket_limit(performance, limit, *customer, claimed + tickets)?;
        }
        Ok(uncounted)
    }

    /// Returns whether booking an expired or declined order would exceed the limit, because its buyer has bought
    /// other tickets since. `hold` is the order's hold, if it still exists.
    pub(crate) fn exceeds_limit_by_now(
        &mut self,
        order: &Order,
        hold: Option<&Hold>,
    ) -> Result<bool, ApplyError> {
        if !self.counts_people() || order.occupies_seats() {
            return Ok(false);
        }
        let mut counted = self.reseated_order(order)?.map(|old| old.customers).unwrap_or_default();
        counted.extend(hold.iter().flat_map(|hold| &hold.customers));
        counted.extend(pending_keys(order));
        for customer in key_difference(&order.customers, &counted) {
            let claimed = self.claims_against(order.performance, customer, &order.buyer)?;
            if self.exceeds_limit_at_payment(order, customer, claimed)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns the order whose tickets `order` replaces, if both are for the same performance.
    pub(crate) fn reseated_order(&self, order: &Order) -> Result<Option<Order>, FatalError> {
        let old = order.replacement().map(|replacement| self.load_linked_order(replacement.order));
        Ok(old.transpose()?.filter(|old| old.performance == order.performance))
    }

    /// Makes a counted order count for its current buyer too. Returns whether the caller must save it.
    pub(crate) fn count_for_buyer(&mut self, order: &mut Order) -> Result<bool, FatalError> {
        if order.customers.is_empty() {
            return Ok(false);
        }
        let uncounted = key_difference(&self.customer_keys(&order.buyer), &order.customers);
        self.add_live_tickets(order.performance, &uncounted, counted_tickets(order))?;
        order.customers.extend(&uncounted);
        Ok(!uncounted.is_empty())
    }

    /// Calls [`count_by_mailbox`](Self::count_by_mailbox) if the performance has a limit or waiting parties.
    pub(crate) fn upgrade_counts(&mut self, performance: PerformanceId) -> Result<(), FatalError> {
        if self.counts_people()
            && let Some(inventory) = self.memory.inventory(&self.tables, performance, self.at.index)?
            && (inventory.offer.terms.ticket_limit > 0 || inventory.waitlist.waiting > 0)
        {
            self.count_by_mailbox(performance)?;
        }
        Ok(())
    }

    /// Counts a performance's orders and waiting parties from below feature level 13 by mailbox, once. It rewrites
    /// orders, so call it before loading one. It only completes indexes, so a rejection may follow it.
    pub(crate) fn count_by_mailbox(&mut self, performance: PerformanceId) -> Result<(), FatalError> {
        if self.tables.offices.one::<CountedByMailbox>(performance.0, 0)?.is_some() {
            return Ok(());
        }
        let first = order_key(performance, OrderId(0));
        let last = order_key(performance, OrderId(u128::MAX));
        let mut ids = Vec::new();
        // Without a limit, the first party to join would read every order of a sold-out hall for nothing.
        let inventory = self.memory.inventory(&self.tables, performance, self.at.index)?;
        if inventory.is_some_and(|inventory| inventory.offer.terms.ticket_limit > 0) {
            for row in self.tables.performance_orders.range::<&PairKey>(&first..=&last)? {
                ids.push(OrderId(split_pair(row?.0.value()).1));
            }
        }
        for id in ids {
            let Some(mut order) = tables::read_order(&*self.tables.orders, id)? else { continue };
            if self.count_for_buyer(&mut order)? {
                self.tables.orders.insert(&id_key(id.0), &record::encode(&order))?;
            }
        }
        for (_key, entry) in self.tables.offices.all::<PartyEntry>(performance.0)? {
            self.index_party(performance, &entry)?;
        }
        self.tables.offices.put_record(performance.0, 0, &CountedByMailbox)
    }
}

/// Returns the mailbox for which an order claims tickets. This also works after the buyer was erased.
fn claimed_mailbox(order: &Order) -> Option<CustomerKey> {
    order.customers.iter().copied().find(|key| order.customers.contains(&key.claim_key()))
}

/// Returns the claim and reseating keys of an order. It has them only until it is booked.
fn pending_keys(order: &Order) -> Vec<CustomerKey> {
    let keys = order.customers.iter().flat_map(|key| [key.claim_key(), key.reseating_key()]);
    keys.filter(|key| order.customers.contains(key)).collect()
}

/// Returns the number of tickets that an order adds to the count of each of its customers.
pub(crate) fn counted_tickets(order: &Order) -> usize {
    let live = order.tickets.iter().filter(|ticket| ticket.status != TicketStatus::Cancelled);
    if order.occupies_seats() { live.count() } else { 0 }
}

/// Returns the keys in `customers` that are not in `others`.
pub(crate) fn key_difference(customers: &[CustomerKey], others: &[CustomerKey]) -> Vec<CustomerKey> {
    customers.iter().copied().filter(|key| !others.contains(key)).collect()
}
