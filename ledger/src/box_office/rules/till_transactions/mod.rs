//! Sales, returns and exchanges at a till. Both halves of an exchange are validated before either is applied.

mod basket_items;
mod basket_links;
mod basket_returns;
mod basket_sales;
mod baskets;
mod deferred;
mod exchanges;
mod gift_card_exchanges;

use marquee_schema::Level;

use super::branches::ConsignmentStock;
use super::tills::{Clerk, check_currency, check_drawer_balance};
use super::{check_same_venue, invalid_refusal};
use crate::apply::state_updates::{FREE_SEAT, booked_by, held_by, without_prices};
use crate::apply::{ApplyError, LedgerEntry};
use crate::box_office::OfficeRefusal;
use crate::box_office::allotment::{Consignment, CounterSale};
use crate::box_office::counter_pricing::PricedSale;
use crate::box_office::member::{ClerkPermission, ClerkPermissions};
use crate::box_office::payments::PaymentTotals;
use crate::box_office::pending_exchange::PendingExchange;
use crate::box_office::till::{
    MAX_PENDING_CARD_PAYMENTS, PendingCardPayment, ReceiptEvent, ReceiptLines, RequestedSeats, Return, Sale,
    Session, Tender, Till, TillTransaction,
};
use crate::box_office::till_exchange::PricedReturn;
use crate::catalog::terms::{PRICE_MAX, Terms};
use crate::change::OrderNotice;
use crate::command::{PricedSeat, Selection};
use crate::gift_cards::CardSplit;
use crate::holds::hold::Hold;
use crate::holds::rules::seat_selection;
use crate::ids::{HoldId, OfficeId, OrderId, PerformanceId, TillId};
use crate::money::currency::Currency;
use crate::orders::eligibility::{Action, Party};
use crate::orders::history::Actor;
use crate::orders::order::Order;
use crate::orders::purchase::TillPayment;
use crate::orders::rules::history::Cause;
use crate::refunds::rules::cancellations::resolve_ticket_indices;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::{BranchOrder, OfficeRows, ReturnedUnpaidSale, UnconfirmedSale};
use crate::store::tables::order_key;

/// A validated sale.
struct CheckedSale<'s> {
    sale: &'s Sale,
    priced: PricedSale,
    payments: Vec<TillPayment>,
    currency: Currency,
    source: SeatSource,
    /// The parts of the price that gift cards pay.
    cards: CardSplit,
}

/// Source of the seats in a sale.
enum SeatSource {
    Free,
    /// A reservation, with the name it was made under.
    Reserved(HoldId, Box<Hold>, String),
    Allotted(Box<ConsignmentStock>),
}

/// A validated return.
pub(crate) struct CheckedReturn {
    priced: PricedReturn,
    currency: Currency,
    undo: ReturnTarget,
    frees_used_seats: bool,
}

/// The tickets, branch order or pending exchange that a return cancels.
enum ReturnTarget {
    Exchange(Box<PendingExchange>),
    Tickets(Box<Order>, Vec<usize>),
    Allotted(Box<(Consignment, BranchOrder)>),
}

impl LedgerEntry<'_> {
    /// Applies a trade and returns the amount and event for its receipt.
    pub(super) fn apply_till_transaction(
        &mut self,
        id: TillId,
        till: &mut Till,
        session: &Session,
        till_transaction: &TillTransaction,
        clerk: &Clerk,
    ) -> Result<(i64, ReceiptEvent), ApplyError> {
        let office = id.office();
        let tender = &till_transaction.tender;
        if matches!(tender, Tender::Split { .. })
            && till_transaction.sale.is_some()
            && till_transaction.back.is_some()
        {
            return Err(invalid_refusal(
                "an exchange cannot be split; return the tickets and sell the new ones separately",
            ));
        }
        let increment = session.cash_increment;
        let sale = till_transaction
            .sale
            .as_ref()
            .map(|sale| self.check_sale(office, sale, tender, increment))
            .transpose()?;
        if let Some(CheckedSale { source: SeatSource::Reserved(reservation, hold, _name), .. }) = &sale {
            if hold.is_package() {
                return Err(invalid_refusal("sell a reserved season ticket as a basket"));
            }
            self.check_whole_links([(*reservation, &**hold)].into_iter())?;
        }
        if sale.is_some() && matches!(tender, Tender::Free { .. }) {
            clerk.permissions.require(ClerkPermission::Comp)?;
        }
        let back = till_transaction
            .back
            .as_ref()
            .map(|back| self.check_return(id, till, session, back))
            .transpose()?;
        if let Some(back) = &back {
            self.check_return_rules(id, session, back, sale.is_some(), clerk.permissions)?;
        }
        let (due, card_due) = validate_tender(till, session, till_transaction, sale.as_ref(), back.as_ref())?;
        if card_due > 0 && back.as_ref().is_some_and(|back| !back.priced.cards.is_empty()) {
            // The receipt would list a refund to the gift card that a declined payment prevents.
            return Err(invalid_refusal("return the tickets that a gift card or pass paid for separately"));
        }
        // All checks passed; no rejection past this point.
        let reason = till_transaction.back.as_ref().map(|back| back.reason.clone()).unwrap_or_default();
        let (sale, back) = match (sale, back) {
            (Some(sale), Some(back)) if card_due > 0 && self.steps.waits_for_card(self, till, &back) => {
                let sold = Some(self.defer_transaction(id, till, sale, &back, &clerk.actor)?);
                let returned = Some(back.priced.lines);
                return Ok((
                    due,
                    ReceiptEvent::Transacted { sold, returned, reason, tender: tender.clone() },
                ));
            }
            immediate => immediate,
        };
        let cause = Cause { reason: &reason, actor: clerk.actor.clone() };
        let receipt = till.receipts + 1;
        let returned =
            back.map(|back| self.apply_return(id, till, receipt, back, increment, &cause)).transpose()?;
        let sold = sale.map(|sale| self.apply_sale(id, till, sale, tender, &clerk.actor)).transpose()?;
        if uses_card(tender)
            && let Some(lines) = sold.as_ref().or(returned.as_ref())
        {
            let due = PendingCardPayment { receipt, order: lines.order, amount: card_due };
            self.open_card_payment(id, till, due, returned.as_ref().map(|lines| lines.order))?;
        }
        for lines in sold.iter().chain(&returned) {
            self.announce_confirmed_sale(id, till, lines.order)?;
        }
        Ok((due, ReceiptEvent::Transacted { sold, returned, reason, tender: tender.clone() }))
    }

    /// Adds an amount for the terminal. If the `returned` order's card payment was never confirmed, it is not refunded.
    fn open_card_payment(
        &mut self,
        id: TillId,
        till: &mut Till,
        mut due: PendingCardPayment,
        returned: Option<OrderId>,
    ) -> Result<(), FatalError> {
        for undone in till.unpaid.extract_if(.., |unpaid| unpaid.amount > 0 && returned == Some(unpaid.order))
        {
            due.amount += undone.amount;
            let late = PendingCardPayment { amount: -undone.amount, ..undone };
            self.tables.offices.put_record(id.0, undone.receipt.into(), &ReturnedUnpaidSale(late))?;
        }
        if due.amount != 0 {
            till.unpaid.push(due);
        }
        Ok(())
    }

    fn check_sale<'s>(
        &mut self,
        office: OfficeId,
        sale: &'s Sale,
        tender: &Tender,
        cash_increment: i64,
    ) -> Result<CheckedSale<'s>, ApplyError> {
        check_same_venue(office, sale.performance.partition(), Refusal::UnknownPerformance)?;
        let now_ms = self.at.now_ms;
        let places_max = self.limits.max_seats_per_hold();
        let level = self.level();
        let options = sale.options.as_deref();
        let kind = tender.sale_kind(options)?;
        let (priced, currency, source) = match (&sale.places, office.is_venue_office()) {
            (RequestedSeats::Free(selection), true) => {
                let inventory = self.scheduled_inventory(sale.performance)?;
                check_counter_sale_window(&inventory.offer.terms, now_ms, level)?;
                let places = seat_selection::select_seats(inventory, selection, places_max)?;
                let currency = inventory.offer.terms.currency;
                (
                    self.price_at_venue(sale.performance, places, kind, options, None)?,
                    currency,
                    SeatSource::Free,
                )
            }
            (RequestedSeats::Reserved(id) | RequestedSeats::Changed(id, _), true) => {
                let (hold, reservation) = self.load_reservation(office, *id)?;
                if hold.performance != sale.performance {
                    return Err(Refusal::UnknownHold.into());
                }
                let currency = self.scheduled_inventory(sale.performance)?.offer.terms.currency;
                let priced = if let RequestedSeats::Changed(_, selection) = &sale.places {
                    let places = self.select_instead_of(&hold, selection)?;
                    self.price_at_venue(sale.performance, places, kind, options, Some((*id, &hold)))?
                } else {
                    self.price_reserved(*id, &hold, kind, options)?
                };
                (priced, currency, SeatSource::Reserved(*id, Box::new(hold), reservation.name))
            }
            (_, false) => {
                let (pick, places) = self.select_allotted_seats(office, sale)?;
                check_counter_sale_window(&pick.consignment.terms, now_ms, level)?;
                let priced = self.price_at_branch(&pick.consignment, places, kind, options)?;
                (priced, pick.consignment.terms.currency, SeatSource::Allotted(Box::new(pick)))
            }
        };
        let payments = tender.sale_payments(priced.total(), cash_increment)?;
        Ok(CheckedSale { sale, priced, payments, currency, source, cards: CardSplit::default() })
    }

    /// Returns the seats that replace those of a reservation.
    fn select_instead_of(
        &mut self,
        hold: &Hold,
        selection: &Selection,
    ) -> Result<Vec<PricedSeat>, ApplyError> {
        if hold.is_package() {
            return Err(invalid_refusal(
                "a reserved season ticket cannot be changed; release it and sell a new one",
            ));
        }
        let now_ms = self.at.now_ms;
        let places_max = self.limits.max_seats_per_hold();
        let level = self.level();
        let inventory = self.scheduled_inventory(hold.performance)?;
        check_counter_sale_window(&inventory.offer.terms, now_ms, level)?;
        Ok(seat_selection::reselect_seats(inventory, selection, &hold.places, places_max)?)
    }

    fn apply_sale(
        &mut self,
        id: TillId,
        till: &Till,
        checked: CheckedSale<'_>,
        tender: &Tender,
        clerk: &Actor,
    ) -> Result<ReceiptLines, FatalError> {
        let CheckedSale { sale, priced, payments, source, .. } = checked;
        let performance = sale.performance;
        let reference = format!("{}/{}", id.number(), till.receipts + 1);
        let (order, reference) = match &source {
            SeatSource::Allotted(pick) => (pick.next_order_id(), format!("{} {reference}", pick.channel)),
            SeatSource::Free | SeatSource::Reserved(..) => (OrderId(self.next_id(performance)), reference),
        };
        let lines = ReceiptLines::for_sale(order, performance, &priced, &payments);
        let made = CounterSale {
            payments,
            ..self.build_counter_sale(order, sale, priced, tender.method(), reference, clerk)
        };
        if let SeatSource::Allotted(pick) = source {
            self.record_branch_sale(id.office(), *pick, made, Some((id.number(), till.sessions)))?;
            return Ok(lines);
        }
        let mut order = self.seat_counter_order(performance, made, source)?;
        if uses_card(tender) {
            self.steps.mark_unconfirmed(self, id, order.id)?;
        }
        let notice = self.book_sale(&mut order, false)?;
        self.save_counter_order(&mut order, notice)?;
        Ok(lines)
    }

    /// Builds an order of the venue's own office, and takes its seats and the uses of its promo code.
    fn seat_counter_order(
        &mut self,
        performance: PerformanceId,
        mut made: CounterSale,
        source: SeatSource,
    ) -> Result<Order, FatalError> {
        let order = made.order;
        let is_hold_counted = matches!(source, SeatSource::Reserved(..)) && !self.separates_counter_sales();
        let mut link = None;
        let (from, hold) = match source {
            SeatSource::Free | SeatSource::Allotted(_) => (FREE_SEAT, HoldId(order.0)),
            SeatSource::Reserved(id, hold, name) => {
                link = self.load_payment_link(id, &hold)?;
                self.inherit_hold_contact(performance, id, order)?;
                self.end_canceled_link_holds(id, &hold)?;
                self.remove_hold(id, &hold)?;
                self.complete_collector(order, &mut made.buyer, name)?;
                if without_prices(&hold.places).eq(without_prices(&made.places)) {
                    (held_by(id), id)
                } else {
                    let reserved = without_prices(&hold.places);
                    self.inventory_mut(performance)?.transition_seats(reserved, held_by(id), FREE_SEAT)?;
                    (FREE_SEAT, id)
                }
            }
        };
        let inventory = self.inventory_mut(performance)?;
        inventory.transition_seats(without_prices(&made.places), from, booked_by(order))?;
        let mut order = Order { hold, ..made.to_order(performance, &inventory.offer.terms) };
        let by_phone = link.and_then(|link| link.consent_of(&order.buyer));
        order.choice.marketing = order.choice.marketing.or(by_phone);
        if !is_hold_counted {
            self.count_order_hold(&order)?;
        }
        self.consume_code(performance, order.pricing.as_deref())?;
        Ok(order)
    }

    pub(crate) fn mark_unconfirmed(&mut self, till: TillId, order: OrderId) -> Result<(), FatalError> {
        self.tables.offices.put_record(till.office().0, order.0, &UnconfirmedSale)
    }

    pub(super) fn build_counter_sale(
        &self,
        order: OrderId,
        sale: &Sale,
        priced: PricedSale,
        method: &str,
        reference: String,
        sold_by: &Actor,
    ) -> CounterSale {
        let Sale { buyer, secret, seller, .. } = sale;
        CounterSale {
            order,
            at_ms: self.at.now_ms,
            places: priced.places,
            buyer: buyer.clone(),
            secret: *secret,
            method: method.to_owned(),
            seller: seller.clone(),
            reference,
            sold_by: self.stored_actor(sold_by),
            pricing: priced.pricing,
            payments: Vec::new(),
            has_marketing_consent: sale.has_marketing_consent,
        }
    }

    /// Stores and indexes a new box office order, and enqueues its notification.
    pub(super) fn save_counter_order(
        &mut self,
        order: &mut Order,
        notice: OrderNotice,
    ) -> Result<(), FatalError> {
        self.announce_counter_order(order, notice)?;
        self.save_order(order)
    }

    fn announce_counter_order(&mut self, order: &Order, notice: OrderNotice) -> Result<(), FatalError> {
        self.tables.performance_orders.insert(&order_key(order.performance, order.id), ())?;
        if !self.is_unconfirmed_sale(order)? {
            self.drop_party_of_buyer(order)?;
        }
        self.notify_buyer(order, notice)
    }

    fn check_return(
        &mut self,
        id: TillId,
        till: &Till,
        session: &Session,
        back: &Return,
    ) -> Result<CheckedReturn, ApplyError> {
        let office = id.office();
        let cash_increment = session.cash_increment;
        check_same_venue(office, back.order.partition(), Refusal::UnknownOrder)?;
        if !office.is_venue_office() {
            let (consignment, sold) =
                self.check_void(office, back.order, Some((id.number(), till.sessions)))?;
            if back.tickets.is_some() {
                return Err(OfficeRefusal::OtherOffice.into());
            }
            let order = sold.sale.to_order(consignment.performance, &consignment.terms);
            let priced = PricedReturn::at_branch(&order, &order.valid_ticket_indices(), cash_increment);
            let undo = ReturnTarget::Allotted(Box::new((consignment, sold)));
            return Ok(CheckedReturn { priced, currency: order.currency, undo, frees_used_seats: false });
        }
        self.check_pending_card_payment(id, back.order)?;
        if let Some(pending) = self.tables.offices.one::<PendingExchange>(office.0, back.order.0)? {
            let count = pending.sale.places.len();
            if let Some(tickets) = &back.tickets
                && (tickets.len() != count
                    || !(0..=u8::MAX).take(count).all(|index| tickets.contains(&back.order.ticket(index))))
            {
                return Err(Refusal::UnknownTicket.into());
            }
            let priced = pending.price_void();
            let undo = ReturnTarget::Exchange(Box::new(pending));
            return Ok(CheckedReturn { priced, currency: session.currency, undo, frees_used_seats: false });
        }
        let order = self.load_order(back.order)?;
        if (order.is_basket_member() || till.unpaid.iter().all(|unpaid| unpaid.order != order.id))
            && self.steps.awaits_card_elsewhere(self, &order)?
        {
            // The card is at a branch or pays for a whole basket, and may never be charged.
            return Err(OfficeRefusal::CardsOpen.into());
        }
        let chosen = match back.tickets.as_deref() {
            Some([]) => Vec::new(),
            tickets => resolve_ticket_indices(&order, tickets.unwrap_or_default())?,
        };
        let mut priced = PricedReturn::new(&order, self.refund_source(&order)?, &chosen, cash_increment)?;
        if chosen.is_empty() && priced.lines.amount == 0 {
            return Err(Refusal::NotBooked.into());
        }
        // The cast is safe: an order has at most 200 tickets.
        priced.lines.used = self.used_among(&order, &chosen)?.len() as u16;
        let currency = order.currency;
        let undo = ReturnTarget::Tickets(Box::new(order), chosen);
        Ok(CheckedReturn { priced, currency, undo, frees_used_seats: back.frees_used_seats })
    }

    /// Checks the rules for a return. Returning a sale of the till's current session is a void.
    fn check_return_rules(
        &self,
        till: TillId,
        session: &Session,
        back: &CheckedReturn,
        is_exchange: bool,
        permissions: ClerkPermissions,
    ) -> Result<(), ApplyError> {
        let clerk = Party::Clerk(permissions);
        match &back.undo {
            ReturnTarget::Exchange(_) => Ok(permissions.require(ClerkPermission::Void)?),
            ReturnTarget::Allotted(both) => self.check_branch_rules(&both.0, &both.1, Action::Void, clerk),
            ReturnTarget::Tickets(order, chosen) if chosen.is_empty() => Ok(order.permits_refund(clerk)?),
            ReturnTarget::Tickets(order, chosen) => {
                let action = match (is_sold_in_session(order, till, session), is_exchange) {
                    (true, _) => Action::Void,
                    (false, true) => Action::Exchange,
                    (false, false) => Action::Cancel,
                };
                self.check_rules(order, action, clerk, chosen)
            }
        }
    }

    /// Rejects a return while another till has an unconfirmed card payment for the order.
    fn check_pending_card_payment(&self, here: TillId, order: OrderId) -> Result<(), ApplyError> {
        let tills = self.tables.offices.all::<Till>(here.office().0)?;
        let mut others = tills.iter().filter(|(number, _till)| *number != u128::from(here.number()));
        match others.find(|(_number, till)| till.unpaid.iter().any(|unpaid| unpaid.order == order)) {
            Some((number, _till)) => Err(invalid_refusal(format!(
                "its card payment is open at till {number}: confirm or void it there"
            ))),
            None => Ok(()),
        }
    }

    fn apply_return(
        &mut self,
        id: TillId,
        till: &mut Till,
        receipt: u64,
        back: CheckedReturn,
        cash_increment: i64,
        cause: &Cause<'_>,
    ) -> Result<ReceiptLines, FatalError> {
        let office = id.office();
        match back.undo {
            ReturnTarget::Exchange(pending) => self.void_pending_exchange(office, till, &pending)?,
            ReturnTarget::Tickets(mut order, chosen) => {
                self.refund_at_till(&mut order, &chosen, back.frees_used_seats, cash_increment, cause)?
            }
            ReturnTarget::Allotted(both) => self.void_branch_sale(office, both.0, both.1, &cause.actor)?,
        }
        self.pay_out_shares(&back.priced.payers, cash_increment, &cause.actor)?;
        self.store_returned_tax(id, receipt, &back.priced)?;
        Ok(back.priced.lines)
    }
}

/// Returns whether `till` sold the order in its current session.
fn is_sold_in_session(order: &Order, till: TillId, session: &Session) -> bool {
    matches!(
        order.sold_by(),
        Some(Actor::Clerk { receipt: Some((at, number)), .. }) if *at == till && *number > session.first_receipt
    )
}

/// Validates the currency and tender of a trade. Returns the amount due from the customer and its card part,
/// which are negative for a payout.
fn validate_tender(
    till: &Till,
    session: &Session,
    till_transaction: &TillTransaction,
    sale: Option<&CheckedSale<'_>>,
    back: Option<&CheckedReturn>,
) -> Result<(i64, i64), ApplyError> {
    if sale.is_none() && back.is_none() {
        return Err(Refusal::EmptySelection.into());
    }
    let mut currencies = sale.map(|sale| sale.currency).into_iter().chain(back.map(|back| back.currency));
    currencies.try_for_each(|currency| check_currency(session, currency))?;
    if let Some(method) = back.and_then(|back| back.priced.method.as_ref())
        && method != till_transaction.tender.method()
    {
        return Err(OfficeRefusal::OtherTender { method: method.clone() }.into());
    }
    let price = sale.map_or(0, |sale| sale.priced.total() - sale.cards.paid_for(0));
    let due = price - back.map_or(0, |back| back.priced.lines.amount);
    if till_transaction.expected.is_some_and(|expected| expected != due) {
        return Err(OfficeRefusal::OtherAmount { due }.into());
    }
    let undoes = |unpaid: &PendingCardPayment| {
        unpaid.amount > 0 && back.is_some_and(|back| back.priced.lines.order == unpaid.order)
    };
    let leaves_some = back.is_some_and(|back| matches!(&back.undo, ReturnTarget::Tickets(order, chosen) if chosen.len() < order.valid_tickets().count()));
    if sale.is_some() && leaves_some && till.unpaid.iter().any(undoes) {
        // Otherwise, one unconfirmed card payment would cover two orders.
        return Err(OfficeRefusal::CardsOpen.into());
    }
    let payments = sale
        .iter()
        .flat_map(|sale| &sale.payments)
        .chain(back.iter().flat_map(|back| &back.priced.lines.payments));
    let totals = till_transaction.tender.totals(due, payments);
    if let Tender::Cash { given } | Tender::Split { given, .. } = till_transaction.tender {
        check_cash(session, totals, given, due)?;
    }
    if uses_card(&till_transaction.tender)
        && till.unpaid.len() >= MAX_PENDING_CARD_PAYMENTS
        && !till.unpaid.iter().any(undoes)
    {
        return Err(OfficeRefusal::CardsOpen.into());
    }
    Ok((due, totals.card))
}

/// Checks that the customer's cash covers a payment, and the drawer a payout.
fn check_cash(
    session: &Session,
    totals: PaymentTotals,
    given: Option<i64>,
    due: i64,
) -> Result<(), OfficeRefusal> {
    let cash = totals.cash + totals.rounding;
    if given.is_some_and(|given| !(cash.max(0)..=PRICE_MAX).contains(&given)) {
        return Err(OfficeRefusal::OtherAmount { due });
    }
    check_drawer_balance(session, cash)
}

const fn uses_card(tender: &Tender) -> bool {
    matches!(tender, Tender::Card | Tender::Split { .. })
}

/// Rejects a till sale outside the box office sales window.
pub(super) const fn check_counter_sale_window(
    terms: &Terms,
    now_ms: u64,
    level: Level,
) -> Result<(), Refusal> {
    if now_ms < terms.on_sale_from_ms {
        return Err(Refusal::NotOnSaleYet { from_ms: terms.on_sale_from_ms });
    }
    if now_ms > terms.default_closing_ms(level) {
        return Err(Refusal::SaleOver);
    }
    Ok(())
}
