//! Correcting an order's buyer, or handing the order over to another person.
//!
//! The tickets may have been e-mailed to a stranger, so the change replaces the order's secret and the ticket
//! codes. The orders of a basket share one link, so they change together.

use super::history::Cause;
use crate::apply::{CommandResult, LedgerEntry};
use crate::change::{OrderNotice, OutboxTask};
use crate::checkout::rules::orders::check_buyer;
use crate::command::{BuyerChange, Outcome};
use crate::customers::identity::is_same_text;
use crate::money::Initiator;
use crate::orders::buyer_change::BuyerChangeKind;
use crate::orders::history::{Actor, MAX_BUYER_CHANGES, OrderAction};
use crate::orders::order::{Buyer, Order, OrderStatus, TicketStatus};
use crate::privacy::erasure::DeferredErasure;
use crate::privacy::rules::erased_tables::Erased;
use crate::refusal::Refusal;
use crate::store::error::FatalError;

impl LedgerEntry<'_> {
    pub(crate) fn correct_buyer(&mut self, change: &BuyerChange) -> CommandResult {
        self.load_order(change.order)?.check_buyer_correction(self.at.now_ms)?;
        self.change_buyer(change)
    }

    pub(crate) fn change_buyer(&mut self, change: &BuyerChange) -> CommandResult {
        self.upgrade_counts(self.load_order(change.order)?.performance)?;
        let order = self.load_order(change.order)?;
        if order.status != OrderStatus::Booked {
            return Err(Refusal::NotBooked.into());
        }
        check_buyer(&change.buyer)?;
        if self.has_after_sales_rules() && order.former_secrets().count() >= MAX_BUYER_CHANGES {
            return Err(Refusal::HistoryFull.into());
        }
        let former = order.buyer.clone();
        let mut orders = self.other_orders(&order)?;
        orders.retain(|other| order.changes_buyer_of(other));
        orders.push(order);
        // A buyer can neither free their own limit this way, nor exceed that of another person.
        let is_limited = self.counts_people() && change.by.is_none();
        for order in orders.iter().filter(|order| is_limited && !order.customers.is_empty()) {
            let same = orders.iter().filter(|other| other.performance == order.performance);
            let tickets = same.flat_map(Order::valid_tickets).count();
            self.check_buyer_limit(order.performance, &change.buyer, &order.customers, tickets)?;
        }
        // All checks passed; no rejection past this point.
        // Anybody can order under another person's name and e-mail address, so only staff change a customer.
        let staff_kind = change.kind.filter(|_kind| change.by.is_some());
        if let Some(BuyerChangeKind::Correction { has_other_purchases }) = staff_kind {
            self.add_corrected_email(change.order, &change.buyer.email, has_other_purchases)?;
        }
        let in_packages: Vec<_> =
            orders.iter().filter(|order| order.kind().is_in_package()).map(|order| order.id).collect();
        for order in orders {
            self.replace_buyer(order, change, is_limited)?;
        }
        in_packages.into_iter().try_for_each(|order| self.update_next_renewals(order))?;
        if staff_kind == Some(BuyerChangeKind::CORRECTION) {
            self.remove_mistyped_buyer(change.order, &former)?;
        }
        Ok(Outcome::Done)
    }

    fn replace_buyer(
        &mut self,
        mut order: Order,
        change: &BuyerChange,
        is_limited: bool,
    ) -> Result<(), FatalError> {
        let BuyerChange { buyer, secret, reason, by, .. } = change;
        let effects = change.effects(&order.buyer);
        self.record_payer_change(&order, effects.deletes_contact)?;
        if change.kind == Some(BuyerChangeKind::Handover) {
            self.keep_donor(&order, buyer)?;
        }
        if self.counts_people() && (effects.deletes_details || !order.buyer.is_identified()) {
            self.keep_erasure_of_buyer(&order)?;
        }
        let keeps_erasure = matches!(change.kind, Some(BuyerChangeKind::Correction { .. }))
            && order.buyer.is_identified()
            && self.is_erasure_requested(&order)?;
        self.move_ticket_counts(&mut order, buyer, is_limited)?;
        if let Some(account) = buyer.account.filter(|_account| buyer.account != order.buyer.account) {
            self.add_task(OutboxTask::IndexOrder { account, order: order.id })?;
        }
        let action = OrderAction::BuyerChanged { former: order.secret };
        self.add_remark(&mut order, action, &Cause::account(reason, *by, Actor::Buyer));
        if keeps_erasure {
            // The stored request counts the changes of buyer, so it no longer selects this one.
            let request = DeferredErasure { account: None, scope: order.buyer_erasure_scope() };
            self.set_deferred(&order, request, true)?;
        }
        order.secret = *secret;
        if effects.deletes_consent {
            self.remove_marketing_choice(&mut order)?;
        } else if !order.buyer.email.is_empty() && !order.buyer.email.eq_ignore_ascii_case(&buyer.email) {
            self.record_ended_consent(&order, &order.buyer.email)?;
        }
        if effects.deletes_contact {
            self.clear_contact(order.id)?;
        }
        let is_own = |index: usize| order.tickets.get(index).is_some_and(|own| own.transferred.is_none());
        if effects.deletes_names {
            self.remove_names(&order, &|index, _name| is_own(index))?;
        } else if change.kind.is_some() && !buyer.name.is_empty() && buyer.name != order.buyer.name {
            let is_buyers = |index: usize, name: &str| is_own(index) && is_same_text(name, &order.buyer.name);
            self.replace_names(&order, &is_buyers, &buyer.name)?;
        }
        if effects.replaces_card_codes {
            self.rotate_card_codes(&order, by.map_or(Initiator::Buyer, Initiator::Account))?;
        }
        if effects.deletes_details {
            order.details = None;
            self.mark_former_buyers_documents(order.id)?;
        }
        order.buyer = buyer.clone();
        self.note_erased(Erased::Buyer);
        let epoch = self.rollback_epoch(order.id.partition());
        let own = order.tickets.iter_mut().filter(|ticket| ticket.transferred.is_none());
        for ticket in own.filter(|ticket| ticket.status == TicketStatus::Valid) {
            ticket.offered = None;
            ticket.replace_code(epoch);
        }
        if order.status == OrderStatus::Booked {
            self.notify_buyer(&order, OrderNotice::Booked)?;
        }
        self.save_order(&mut order)
    }

    /// Moves the order's live tickets from the previous buyer's ticket limit to the new buyer's. With
    /// `keeps_previous`, they count for both. The caller must save the order.
    fn move_ticket_counts(
        &mut self,
        order: &mut Order,
        buyer: &Buyer,
        keeps_previous: bool,
    ) -> Result<(), FatalError> {
        // The order is not counted toward any ticket limit.
        if order.customers.is_empty() {
            return Ok(());
        }
        let before = [order.buyer.exact_keys(), self.customer_keys(&order.buyer)].concat();
        let after = self.customer_keys(buyer);
        let (gone, mut kept): (Vec<_>, Vec<_>) = order
            .customers
            .iter()
            .copied()
            .partition(|key| !keeps_previous && before.contains(key) && !after.contains(key));
        let come: Vec<_> = after.into_iter().filter(|key| !kept.contains(key)).collect();
        let live = order.valid_tickets().count();
        self.subtract_live_tickets(order.performance, &gone, live)?;
        self.add_live_tickets(order.performance, &come, live)?;
        kept.extend(come);
        order.customers = kept;
        Ok(())
    }
}
