//! Sales, returns and exchanges at a till. Both halves of an exchange are validated before either is applied.

use super::branches::Pick;
use super::tills::check_drawer;
use super::{check_venue, invalid};
use crate::apply::effects::{FREE, booked, held, places_of};
use crate::apply::refunds::{Why, chosen_tickets};
use crate::apply::{LedgerEntry, Stop, selection};
use crate::broken::Broken;
use crate::change::Notice;
use crate::command::{CancelGround, PricedPlace};
use crate::hold::Hold;
use crate::ids::{HoldId, OfficeId, OrderId, TillId};
use crate::money::{Account, Currency};
use crate::office::OfficeRefusal;
use crate::office::allotment::{Consignment, CounterSale};
use crate::office::rows::{BranchOrder, OfficeRows, Undone};
use crate::office::till::{
    Event, Lines, Return, SELLS_MS_AFTER_START, Sale, Session, Tender, Till, Trade, UNPAID_MAX, Unpaid,
    Wanted,
};
use crate::order::{Deed, Order, RefundStatus};
use crate::refusal::Refusal;
use crate::tables::order_key;
use crate::terms::{PRICE_MAX, Terms};

/// A validated sale.
struct CheckedSale<'s> {
    sale: &'s Sale,
    places: Vec<PricedPlace>,
    currency: Currency,
    source: Source,
}

/// Source of the seats in a sale.
enum Source {
    Free,
    /// A reservation, with the name it was made under.
    Reserved(HoldId, Hold, String),
    Allotted(Box<Pick>),
}

/// A validated return.
struct CheckedReturn {
    lines: Lines,
    currency: Currency,
    method: String,
    undo: Undo,
}

/// The tickets or branch order that a return cancels.
enum Undo {
    Tickets(Box<Order>, Vec<usize>),
    Allotted(Box<(Consignment, BranchOrder)>),
}

impl LedgerEntry<'_> {
    /// Applies a trade and returns the amount and event for its receipt.
    pub(super) fn trade(
        &mut self,
        id: TillId,
        till: &mut Till,
        session: &Session,
        trade: &Trade,
    ) -> Result<(i64, Event), Stop> {
        let (office, tender) = (id.office(), &trade.tender);
        let sale = trade.sale.as_ref().map(|sale| self.check_sale(office, sale, tender)).transpose()?;
        let back = trade.back.as_ref().map(|back| self.check_return(id, till, back)).transpose()?;
        let due = check_money(till, session, trade, sale.as_ref(), back.as_ref())?;
        // All checks passed; no rejection past this point.
        let reason = trade.back.as_ref().map(|back| back.reason.clone()).unwrap_or_default();
        let returned = back.map(|back| self.take_back(office, back, &reason)).transpose()?;
        let sold = sale.map(|sale| self.sell(id, till, sale, tender)).transpose()?;
        if *tender == Tender::Card
            && let Some(lines) = sold.as_ref().or(returned.as_ref())
        {
            // If the returned order's card payment was never confirmed, do not refund it to the card.
            let is_undone = |unpaid: &mut Unpaid| {
                unpaid.amount > 0 && returned.as_ref().is_some_and(|lines| lines.order == unpaid.order)
            };
            let (mut amount, receipt) = (due, till.receipts + 1);
            for undone in till.unpaid.extract_if(.., is_undone) {
                amount += undone.amount;
                let late = Unpaid { amount: -undone.amount, ..undone };
                self.tables.offices.keep(id.0, undone.receipt.into(), &Undone(late))?;
            }
            if amount != 0 {
                till.unpaid.push(Unpaid { receipt, order: lines.order, amount });
            }
        }
        Ok((due, Event::Traded { sold, returned, reason, tender: tender.clone() }))
    }

    fn check_sale<'s>(
        &mut self,
        office: OfficeId,
        sale: &'s Sale,
        tender: &Tender,
    ) -> Result<CheckedSale<'s>, Stop> {
        check_venue(office, sale.performance.partition(), Refusal::UnknownPerformance)?;
        let (now_ms, places_max) = (self.at.now_ms, self.limits.places_max());
        let (mut places, currency, source) = match (&sale.places, office.is_own()) {
            (Wanted::Free(selection), true) => {
                let inventory = self.scheduled(sale.performance)?;
                check_counter_sale(&inventory.offer.terms, now_ms)?;
                (
                    selection::choose(inventory, selection, places_max)?,
                    inventory.offer.terms.currency,
                    Source::Free,
                )
            }
            (Wanted::Reserved(id), true) => {
                let (hold, reservation) = self.reservation(office, *id)?;
                if hold.performance != sale.performance {
                    return Err(Refusal::UnknownHold.into());
                }
                let currency = self.scheduled(sale.performance)?.offer.terms.currency;
                (hold.places.clone(), currency, Source::Reserved(*id, hold, reservation.name))
            }
            (_, false) => {
                let (pick, places) = self.pick(office, sale)?;
                check_counter_sale(&pick.consignment.terms, now_ms)?;
                (places, pick.consignment.terms.currency, Source::Allotted(Box::new(pick)))
            }
        };
        if let Tender::Free { .. } = tender {
            places.iter_mut().for_each(|place| place.price = 0);
        }
        Ok(CheckedSale { sale, places, currency, source })
    }

    fn sell(
        &mut self,
        id: TillId,
        till: &Till,
        checked: CheckedSale<'_>,
        tender: &Tender,
    ) -> Result<Lines, Broken> {
        let CheckedSale { sale, places, source, .. } = checked;
        let performance = sale.performance;
        let reference = format!("{}/{}", id.number(), till.receipts + 1);
        let (order, reference) = match &source {
            Source::Allotted(pick) => (pick.order(), format!("{} {reference}", pick.channel)),
            Source::Free | Source::Reserved(..) => (OrderId(self.next_id(performance)), reference),
        };
        let mut made = self.counter_sale(order, sale, places.clone(), tender.method(), reference);
        let lines = Lines { order, performance, places, amount: made.total() };
        let (from, hold) = match source {
            Source::Allotted(pick) => {
                self.sell_pick(id.office(), *pick, made, Some((id.number(), till.sessions)))?;
                return Ok(lines);
            }
            Source::Free => {
                self.count_hold(performance, HoldId(order.0))?;
                (FREE, HoldId(order.0))
            }
            Source::Reserved(id, hold, name) => {
                self.remove_hold(id, &hold)?;
                if made.buyer.name.is_empty() {
                    made.buyer.name = name;
                }
                (held(id), id)
            }
        };
        let inventory = self.inventory_mut(performance)?;
        inventory.pass(places_of(&made.places), from, booked(order))?;
        let mut order = Order { hold, ..made.to_order(performance, &inventory.offer.terms) };
        self.list_order(&mut order, Notice::Booked)?;
        Ok(lines)
    }

    pub(super) fn counter_sale(
        &self,
        order: OrderId,
        sale: &Sale,
        places: Vec<PricedPlace>,
        method: &str,
        reference: String,
    ) -> CounterSale {
        let Sale { buyer, secret, seller, .. } = sale;
        CounterSale {
            order,
            at_ms: self.at.now_ms,
            places,
            buyer: buyer.clone(),
            secret: *secret,
            method: method.to_owned(),
            seller: seller.clone(),
            reference,
        }
    }

    /// Stores and indexes a new box office order, and enqueues its notification.
    pub(super) fn list_order(&mut self, order: &mut Order, notice: Notice) -> Result<(), Broken> {
        self.tables.performance_orders.insert(&order_key(order.performance, order.id), ())?;
        self.notify(order, notice)?;
        self.save_order(order)
    }

    fn check_return(&self, id: TillId, till: &Till, back: &Return) -> Result<CheckedReturn, Stop> {
        let office = id.office();
        check_venue(office, back.order.partition(), Refusal::UnknownOrder)?;
        if !office.is_own() {
            let (consignment, sold) =
                self.check_void(office, back.order, Some((id.number(), till.sessions)))?;
            if back.tickets.is_some() {
                return Err(OfficeRefusal::OtherOffice.into());
            }
            let lines = Lines {
                order: back.order,
                performance: consignment.performance,
                places: sold.sale.places.clone(),
                amount: sold.sale.total(),
            };
            let (currency, method) = (consignment.terms.currency, sold.sale.method.clone());
            return Ok(CheckedReturn {
                lines,
                currency,
                method,
                undo: Undo::Allotted(Box::new((consignment, sold))),
            });
        }
        self.check_paid_elsewhere(id, back.order)?;
        let order = self.order(back.order)?;
        let chosen = match back.tickets.as_deref() {
            Some([]) => Vec::new(),
            tickets => chosen_tickets(&order, tickets.unwrap_or_default())?,
        };
        let places: Vec<PricedPlace> = chosen.iter().map(|index| order.tickets[*index].place).collect();
        let amount = order.back_at_counter(places.iter().map(|place| place.price).sum());
        if chosen.is_empty() && amount == 0 {
            return Err(Refusal::NotBooked.into());
        }
        let lines = Lines { order: order.id, performance: order.performance, places, amount };
        let (currency, method) = (order.currency, order.choice.method.clone());
        Ok(CheckedReturn { lines, currency, method, undo: Undo::Tickets(Box::new(order), chosen) })
    }

    /// Rejects a return while another till has an unconfirmed card payment for the order.
    fn check_paid_elsewhere(&self, here: TillId, order: OrderId) -> Result<(), Stop> {
        let tills = self.tables.offices.all::<Till>(here.office().0)?;
        let mut others = tills.iter().filter(|(number, _till)| *number != u128::from(here.number()));
        match others.find(|(_number, till)| till.unpaid.iter().any(|unpaid| unpaid.order == order)) {
            Some((number, _till)) => {
                Err(invalid(format!("its card payment is open at till {number}: confirm or void it there")))
            }
            None => Ok(()),
        }
    }

    fn take_back(&mut self, office: OfficeId, back: CheckedReturn, reason: &str) -> Result<Lines, Broken> {
        match back.undo {
            Undo::Tickets(mut order, chosen) => self.pay_out(&mut order, &chosen, reason)?,
            Undo::Allotted(both) => self.void(office, both.0, both.1)?,
        }
        Ok(back.lines)
    }

    /// Cancels `tickets`, which must be valid, and records that the box office paid out everything it owed
    /// for the order.
    pub(super) fn pay_out(
        &mut self,
        order: &mut Order,
        tickets: &[usize],
        reason: &str,
    ) -> Result<(), Broken> {
        if !tickets.is_empty() {
            let why = Why { reason, by: None };
            let (refund, _amount) = self.cancel(order, tickets, CancelGround::Seller, &why)?;
            if refund.is_none() {
                // The cast is safe: an order has at most 200 tickets.
                self.remark(order, Deed::Cancelled { tickets: tickets.len() as u16 }, &why);
            }
            self.notify(order, Notice::Cancelled { refund })?;
        }
        if order.is_paid_at_counter() {
            let owed = order.back_at_counter(0);
            let open = order.refunds.iter_mut().filter(|refund| refund.status == RefundStatus::Requested);
            open.for_each(|refund| refund.status = RefundStatus::Settled);
            self.post(order, &[(Account::Gateway, -owed), (Account::Owed, owed)]);
        }
        self.save_order(order)
    }
}

/// Validates the currency and tender of a trade. Returns the amount due from the customer, which is negative
/// for a payout.
fn check_money(
    till: &Till,
    session: &Session,
    trade: &Trade,
    sale: Option<&CheckedSale<'_>>,
    back: Option<&CheckedReturn>,
) -> Result<i64, Stop> {
    if sale.is_none() && back.is_none() {
        return Err(Refusal::EmptySelection.into());
    }
    let mut currencies = sale.map(|sale| sale.currency).into_iter().chain(back.map(|back| back.currency));
    if let Some(other) = currencies.find(|currency| *currency != session.currency) {
        return Err(invalid(format!("this till counts {}: open another one for {other}", session.currency)));
    }
    if let Some(back) = back.filter(|back| back.lines.amount > 0 && back.method != trade.tender.method()) {
        return Err(OfficeRefusal::OtherTender { method: back.method.clone() }.into());
    }
    let price: i64 = sale.iter().flat_map(|sale| &sale.places).map(|place| place.price).sum();
    let due = price - back.map_or(0, |back| back.lines.amount);
    if trade.expected.is_some_and(|expected| expected != due) {
        return Err(OfficeRefusal::OtherAmount { due }.into());
    }
    let undoes =
        |unpaid: &Unpaid| unpaid.amount > 0 && back.is_some_and(|back| back.lines.order == unpaid.order);
    let leaves_some = back.is_some_and(|back| matches!(&back.undo, Undo::Tickets(order, chosen) if chosen.len() < order.valid_tickets().count()));
    if sale.is_some() && leaves_some && till.unpaid.iter().any(undoes) {
        // Otherwise, one unconfirmed card payment would cover two orders.
        return Err(OfficeRefusal::CardsOpen.into());
    }
    match trade.tender {
        Tender::Cash { given: Some(given) } if !(due.max(0)..=PRICE_MAX).contains(&given) => {
            Err(OfficeRefusal::OtherAmount { due })
        }
        Tender::Cash { .. } => check_drawer(session, due),
        Tender::Card if till.unpaid.len() >= UNPAID_MAX && !till.unpaid.iter().any(undoes) => {
            Err(OfficeRefusal::CardsOpen)
        }
        Tender::Card | Tender::Invoice { .. } | Tender::Free { .. } => Ok(()),
    }?;
    Ok(due)
}

/// Rejects a till sale outside the box office sales window.
pub(super) const fn check_counter_sale(terms: &Terms, now_ms: u64) -> Result<(), Refusal> {
    if now_ms < terms.on_sale_from_ms {
        return Err(Refusal::NotOnSaleYet { from_ms: terms.on_sale_from_ms });
    }
    if now_ms > terms.starts_at_ms.saturating_add(SELLS_MS_AFTER_START) {
        return Err(Refusal::SaleOver);
    }
    Ok(())
}
