//! [Exchanges](crate::exchanges) at a till, which settle only the difference.

use super::{
    CheckedReturn, CheckedSale, ReturnTarget, SeatSource, check_counter_sale_window, validate_tender,
};
use crate::apply::state_updates::{FREE_SEAT, booked_by, held_by, without_prices};
use crate::apply::{ApplyError, LedgerEntry};
use crate::box_office::OfficeRefusal;
use crate::box_office::allotment::CounterSale;
use crate::box_office::pending_exchange::PendingExchange;
use crate::box_office::rules::tills::Clerk;
use crate::box_office::rules::{RESERVATION_HOLDER, check_same_venue, invalid_refusal};
use crate::box_office::till::{
    PendingCardPayment, ReceiptEvent, ReceiptLines, RequestedSeats, Session, Till, TillTransaction,
};
use crate::box_office::till_exchange::{PricedExchange, TillExchangeTerms};
use crate::box_office::till_tax::TaxShares;
use crate::catalog::terms::PerformanceStatus;
use crate::change::SeatStatus;
use crate::command::{HoldRequest, Selection};
use crate::exchanges::{ExchangeRefusal, Replacement};
use crate::gift_cards::{CardPayment, CardSplit, ReservedCards};
use crate::holds::hold::Hold;
use crate::holds::inventory::SeatOwner;
use crate::holds::rules::lifecycle::ValidatedHold;
use crate::holds::rules::seat_selection;
use crate::ids::{HoldId, OfficeId, OrderId, PerformanceId, TillId};
use crate::money::currency::PostingAccount::{Exchange, Gateway, Sales};
use crate::orders::eligibility::Party;
use crate::orders::order::{Buyer, Order, PaymentStatus};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::store::tables;

/// An exchange that has passed all checks except those of its tender.
pub(super) struct CheckedExchange<'t> {
    pub(super) selling: CheckedSale<'t>,
    pub(super) returning: CheckedReturn,
    pub(super) replacement: Replacement,
}

impl LedgerEntry<'_> {
    /// Applies an exchange and returns the amount and event for its receipt.
    pub(crate) fn apply_till_exchange(
        &mut self,
        id: TillId,
        till: &mut Till,
        session: &Session,
        till_transaction: &TillTransaction,
        clerk: &Clerk,
    ) -> Result<(i64, ReceiptEvent), ApplyError> {
        let checked = self.check_till_exchange(id, session, till_transaction, clerk)?;
        self.settle_till_exchange(id, till, session, till_transaction, clerk, checked)
    }

    pub(super) fn check_till_exchange<'t>(
        &mut self,
        id: TillId,
        session: &Session,
        till_transaction: &'t TillTransaction,
        clerk: &Clerk,
    ) -> Result<CheckedExchange<'t>, ApplyError> {
        let (Some(sale), Some(back)) = (&till_transaction.sale, &till_transaction.back) else {
            return Err(invalid_refusal("an exchange needs a sale and a return"));
        };
        if !id.office().is_venue_office() {
            return Err(OfficeRefusal::OtherOffice.into());
        }
        let (RequestedSeats::Free(selection), None) = (&sale.places, &sale.options) else {
            return Err(ExchangeRefusal::FixedPrice.into());
        };
        check_same_venue(id.office(), back.order.partition(), Refusal::UnknownOrder)?;
        if back.tickets.as_ref().is_some_and(Vec::is_empty) {
            return Err(Refusal::EmptySelection.into());
        }
        let performance = sale.performance;
        let tender = &till_transaction.tender;
        let cash_increment = session.cash_increment;
        let old = self.load_order(back.order)?;
        let tickets = back.tickets.as_deref().unwrap_or_default();
        let source = self.check_exchange(old, tickets, Party::Clerk(clerk.permissions), performance)?;
        let pending = self.tables.offices.all::<PendingExchange>(id.office().0)?;
        if pending.iter().any(|(_order, pending)| pending.replacement.order == back.order) {
            return Err(ExchangeRefusal::CardPaymentOpen.into());
        }
        let refund_source = self.refund_source(&source.order)?;
        let now_ms = self.at.now_ms;
        let level = self.level();
        let max_seats = self.limits.max_seats_per_hold();
        let available = &self.available_quantities(performance, source.replaced())?;
        let inventory = self.scheduled_inventory(performance)?;
        let terms = &inventory.offer.terms;
        check_counter_sale_window(terms, now_ms, level)?;
        let seats = seat_selection::select_seats(inventory, selection, max_seats)?;
        let exchange = TillExchangeTerms {
            performance,
            terms,
            available,
            tender,
            cash_increment,
            by: clerk.actor.clone(),
            now_ms,
        };
        let PricedExchange { sale: priced, payments, back: taken, replacement } =
            PricedExchange::new(&source, refund_source, seats, exchange)?;
        let currency = source.order.currency;
        let chosen = source.indices();
        let selling = CheckedSale {
            sale,
            priced,
            payments,
            currency,
            source: SeatSource::Free,
            cards: CardSplit::default(),
        };
        let returning = CheckedReturn {
            priced: taken,
            currency,
            undo: ReturnTarget::Tickets(Box::new(source.order), chosen),
            frees_used_seats: back.frees_used_seats,
        };
        Ok(CheckedExchange { selling, returning, replacement })
    }

    /// Checks the tender, and then books the exchange or lets it wait for the terminal.
    pub(super) fn settle_till_exchange(
        &mut self,
        id: TillId,
        till: &mut Till,
        session: &Session,
        till_transaction: &TillTransaction,
        clerk: &Clerk,
        checked: CheckedExchange<'_>,
    ) -> Result<(i64, ReceiptEvent), ApplyError> {
        let CheckedExchange { selling, returning, replacement } = checked;
        let (due, card_due) =
            validate_tender(till, session, till_transaction, Some(&selling), Some(&returning))?;
        // All checks passed; no rejection past this point.
        let CheckedSale { sale, priced, payments, cards, .. } = selling;
        let performance = sale.performance;
        let tender = till_transaction.tender.clone();
        let order = OrderId(self.next_id(performance));
        let receipt = till.receipts + 1;
        let mut sold = ReceiptLines::for_sale(order, performance, &priced, &payments);
        sold.amount -= cards.paid_for(0);
        let cards: Vec<CardPayment> = cards.parts.iter().map(|part| part.to_payment(order)).collect();
        let reference = format!("{}/{receipt}", id.number());
        let made = CounterSale {
            payments,
            buyer: Buyer::default(),
            ..self.build_counter_sale(order, sale, priced, tender.method(), reference, &clerk.actor)
        };
        let CheckedReturn { priced: returned, frees_used_seats, .. } = returning;
        self.store_returned_tax(id, receipt, &returned)?;
        if self.steps.defers_exchange(self, card_due) {
            let hold = self.hold_until_confirmed(&made, performance, Some(&replacement))?;
            let mut tax = TaxShares::of_lines(&sold.lines);
            tax.subtract(&returned.tax.unwrap_or_default());
            let pending = PendingExchange {
                sale: made,
                performance,
                hold,
                replacement,
                frees_used_seats,
                tax,
                is_paid: false,
                is_independent: false,
                cards,
            };
            self.tables.offices.put_record(id.office().0, order.0, &pending)?;
        } else {
            self.book_till_exchange(&made, performance, FREE_SEAT, replacement, cards, frees_used_seats)?;
            self.pay_out_shares(&returned.payers, session.cash_increment, &clerk.actor)?;
            self.end_add_ons_at_till(order)?;
        }
        if card_due != 0 {
            till.unpaid.push(PendingCardPayment { receipt, order, amount: card_due });
        }
        let reason = till_transaction.back.as_ref().map(|back| back.reason.clone()).unwrap_or_default();
        Ok((
            due,
            ReceiptEvent::Transacted { sold: Some(sold), returned: Some(returned.lines), reason, tender },
        ))
    }

    /// Returns whether the old tickets stay valid until the card payment of the difference is confirmed.
    pub(crate) const fn defers_exchange(&self, card_due: i64) -> bool {
        card_due > 0
    }

    /// Swaps the tickets of the exchange that waits for the card payment of `order`, if there is one. Returns `false`
    /// if that is no longer possible, so that the clerk must void the exchange.
    pub(crate) fn complete_pending_exchange(
        &mut self,
        till: TillId,
        receipt: u64,
        order: OrderId,
    ) -> Result<bool, FatalError> {
        let office = till.office();
        let Some(pending) = self.tables.offices.one::<PendingExchange>(office.0, order.0)? else {
            return Ok(true);
        };
        let Some(hold) = self.recheck_pending_exchange(till, receipt, &pending)? else {
            self.tables.offices.put_record(
                office.0,
                order.0,
                &PendingExchange { is_paid: true, ..pending },
            )?;
            return Ok(false);
        };
        self.tables.offices.delete_record::<PendingExchange>(office.0, order.0)?;
        self.remove_hold(pending.hold, &hold)?;
        if pending.is_independent {
            return self.book_deferred_transaction(till, receipt, pending).and(Ok(true));
        }
        let PendingExchange { sale, performance, hold, replacement, frees_used_seats, cards, .. } = pending;
        let sale = CounterSale { at_ms: self.at.now_ms, ..sale };
        self.book_till_exchange(&sale, performance, held_by(hold), replacement, cards, frees_used_seats)?;
        self.end_add_ons_at_till(sale.order)?;
        Ok(true)
    }

    /// Ends the add-ons that the exchange `id` has stranded. Their refund is not on the receipt, so call it after the
    /// receipt's payouts.
    fn end_add_ons_at_till(&mut self, id: OrderId) -> Result<(), FatalError> {
        let mut order = self.load_linked_order(id)?;
        if self.steps.end_stranded_add_ons(self, &mut order)? {
            self.save_order(&mut order)?;
        }
        Ok(())
    }

    pub(super) fn void_pending_exchange(
        &mut self,
        office: OfficeId,
        till: &mut Till,
        pending: &PendingExchange,
    ) -> Result<(), FatalError> {
        if let Some(hold) = self.pending_exchange_hold(pending)? {
            self.free_hold(pending.hold, &hold)?;
        }
        if pending.is_paid {
            // Otherwise the void would offset the payment instead of refunding it.
            till.unpaid.retain(|unpaid| unpaid.order != pending.sale.order);
        }
        // The order that would have had these details is never created.
        self.clear_contact(pending.sale.order)?;
        self.tables.offices.delete_record::<PendingExchange>(office.0, pending.sale.order.0)
    }

    /// Holds the seats of `sale` for as long as a till can sell them.
    pub(super) fn hold_until_confirmed(
        &mut self,
        sale: &CounterSale,
        performance: PerformanceId,
        replacement: Option<&Replacement>,
    ) -> Result<HoldId, FatalError> {
        let level = self.level();
        let terms = &self.inventory_mut(performance)?.offer.terms;
        let granted = ValidatedHold {
            places: sale.places.clone(),
            customers: Vec::new(),
            ticket_limit: 0,
            currency: terms.currency,
            expires_at_ms: terms.default_closing_ms(level),
            // Reserves the budget of a code that carries over.
            pricing: sale.pricing.clone(),
        };
        // The seats are already selected.
        let selection = Selection::Seats(Vec::new());
        let secret = sale.secret;
        let request =
            HoldRequest { performance, holder: RESERVATION_HOLDER, selection, secret, options: None };
        let (id, hold) = self.make_hold(&request, granted)?;
        if replacement.is_some() {
            self.reserve_stock(id, &hold, replacement)?;
        }
        self.save_hold(id, &hold)?;
        Ok(id)
    }

    fn pending_exchange_hold(&self, pending: &PendingExchange) -> Result<Option<Hold>, FatalError> {
        Ok(tables::read_hold(&*self.tables.holds, pending.hold.0)?.filter(|hold| hold.order.is_none()))
    }

    /// Returns the exchange's hold, if its seats can be sold and the old tickets are as they were when it was priced.
    fn recheck_pending_exchange(
        &mut self,
        till: TillId,
        receipt: u64,
        pending: &PendingExchange,
    ) -> Result<Option<Hold>, FatalError> {
        let Some(hold) = self.pending_exchange_hold(pending)? else { return Ok(None) };
        let offer = &self.inventory_mut(pending.performance)?.offer;
        let mut order = pending.sale.to_order(pending.performance, &offer.terms);
        order.purchase_part().replaces = Some(pending.replacement.clone());
        let is_possible = offer.status == PerformanceStatus::Scheduled
            // A takeover's conflict list can adopt the order from the node that completed the exchange.
            && tables::read_order(&*self.tables.orders, order.id)?.is_none()
            && self.can_debit_cards(&pending.cards)?
            && match pending.is_independent {
                true => self.reprice_deferred_return(till, receipt, pending)?.is_some(),
                false => self.exchange_obstacle(&order, false)?.is_none()
                    && self.steps.has_receipt_tax(self, pending, order)?,
            };
        Ok(is_possible.then_some(hold))
    }

    /// Returns whether booking `new` would journal the tax that its receipt shows. The receipt may be signed already.
    pub(crate) fn has_receipt_tax(&self, pending: &PendingExchange, new: Order) -> Result<bool, FatalError> {
        let old = self.load_linked_order(pending.replacement.order)?;
        let state = self.load_purchase(&old)?;
        let imported_rate = self.imported_rate(&old)?;
        Ok(pending.current_tax(state, new, imported_rate, self.steps).is_some_and(|tax| tax == pending.tax))
    }

    /// Books the new order for the old order's buyer, and swaps the tickets.
    fn book_till_exchange(
        &mut self,
        made: &CounterSale,
        performance: PerformanceId,
        from: (SeatStatus, SeatOwner),
        replacement: Replacement,
        cards: Vec<CardPayment>,
        frees_used_seats: bool,
    ) -> Result<(), FatalError> {
        let Order { buyer, details, customers, .. } = self.load_linked_order(replacement.order)?;
        let inventory = self.inventory_mut(performance)?;
        inventory.transition_seats(without_prices(&made.places), from, booked_by(made.order))?;
        let terms = &inventory.offer.terms;
        // The till enforces no ticket limit, but an exchange must not make room for more online purchases.
        let customers = if terms.ticket_limit == 0 { Vec::new() } else { customers };
        let mut order = Order { buyer, details, customers, ..made.to_order(performance, terms) };
        let total = order.total;
        let credit = replacement.credit;
        if let Some(sale) = order.postings.iter_mut().find(|posting| !posting.lines.is_empty()) {
            sale.lines = vec![(Gateway, total - credit), (Exchange, credit), (Sales, -total)];
            sale.lines.retain(|line| line.1 != 0);
        }
        if total == credit + cards.iter().map(|part| part.amount).sum::<i64>() {
            order.payment = PaymentStatus::Free;
        }
        self.join_purchase(&mut order, replacement)?;
        if !cards.is_empty() {
            self.tables.offices.put_record(performance.office().0, order.id.0, &ReservedCards(cards))?;
        }
        self.add_live_tickets(performance, &order.customers, order.tickets.len())?;
        self.count_order_hold(&order)?;
        self.consume_code(performance, order.pricing.as_deref())?;
        let notice = self.book_sale(&mut order, frees_used_seats)?;
        self.save_counter_order(&mut order, notice)
    }
}
