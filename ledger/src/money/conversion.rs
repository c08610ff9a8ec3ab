//! Derives a purchase from its orders. That converts a purchase from before feature level 15, and saves storing one
//! that has not changed since its sale.
//!
//! The result is part of the replicated state, so a change to it needs a feature level.

use super::amount::{round_to_steps, spread};
use super::{
    Amount, Charge, ChargeKind, Item, Line, Movement, OrderAccount, Payment, Purchase, Seller, Tender,
};
use crate::accounting::{JournalAccount, TaxClass};
use crate::money::currency::PostingAccount::{Bank, Chargebacks, Fees, Gateway, Goodwill, Sales};
use crate::orders::history::Actor;
use crate::orders::kind::OrderKind;
use crate::orders::order::{Order, OrderStatus, RefundStatus, TicketStatus};
use crate::orders::purchase::{TillMethod, TillPayment};
use crate::pricing::{LineKind, TaxTotal};

impl Purchase {
    /// Derives the purchase of these orders, of which the first identifies it.
    #[must_use]
    pub fn from_orders(seller: Seller, orders: &[Order]) -> Self {
        let accounts = orders.iter().map(OrderAccount::from_order).collect();
        let mut purchase = Self::new(seller, accounts, Vec::new());
        for order in orders {
            for payment in order.posted_till_payments() {
                purchase.add_movement(order, &payment.into());
            }
            for &(account, amount) in order.postings.iter().flat_map(|posting| &posting.lines) {
                if account == Bank {
                    purchase.add_movement(order, &Movement::new(Tender::Bank, amount));
                } else if account == Gateway && order.till_payments().is_empty() {
                    purchase.add_movement(order, &Movement::new(order.tender(), amount));
                }
            }
        }
        purchase
    }

    pub(super) fn add_movement(&mut self, order: &Order, movement: &Movement) {
        let order = order.id;
        let tender = movement.tender;
        match self.payments.iter_mut().find(|payment| payment.order == order && payment.tender == tender) {
            Some(payment) => payment.held += movement.amount,
            None => self.payments.push(Payment { order, tender, held: movement.amount, due: 0 }),
        }
    }
}

impl OrderAccount {
    /// Returns the account of an order that has no charge yet.
    pub(crate) fn unsold(order: &Order) -> Self {
        let line = |item, ticket, rate, price| Line {
            item,
            ticket,
            rate,
            price,
            is_sold: false,
            retained: Amount::ZERO,
            reduced: Amount::ZERO,
            unassigned: 0,
            charged_back: None,
            inherited: 0,
            withheld: 0,
            is_shared: false,
            refunded_separately: 0,
        };
        let mut lines = Vec::with_capacity(order.lines().len());
        for ordered in order.lines() {
            let (item, ticket) = match ordered.kind {
                LineKind::Ticket(index) => match order.kind() {
                    OrderKind::Tickets | OrderKind::SeasonTicket => (Item::Ticket, Some(index)),
                    OrderKind::GiftCardSale => (Item::StoredValue, Some(index)),
                },
                LineKind::TicketFee(index) => (Item::TicketFee, Some(index)),
                LineKind::OrderFee => (Item::OrderFee, None),
                LineKind::AddOn { .. } => (Item::AddOn, None),
                LineKind::Donation => (Item::Donation, None),
            };
            let rate = ordered.tax_rate.map_or(TaxClass::None, TaxClass::Rate);
            lines.push(line(item, ticket, rate, Amount::new(ordered.net, ordered.tax)));
        }
        if order.pricing.is_none() {
            for (index, ticket) in (0..=u8::MAX).zip(&order.tickets) {
                lines.push(line(
                    Item::Ticket,
                    Some(index),
                    TaxClass::NotRecorded,
                    Amount::new(ticket.place.price, 0),
                ));
            }
        }
        Self {
            order: order.id,
            lines,
            receivable: 0,
            charged_back: 0,
            bad_debt: 0,
            forfeited: 0,
            keeps_remainder: false,
            cash_rounding: 0,
        }
    }

    /// Derives the account from the order's postings. Its lines sum to the order's documents at each tax rate.
    #[must_use]
    pub fn from_order(order: &Order) -> Self {
        let mut account = Self::unsold(order);
        account.receivable = order.receivable();
        account.charged_back = order.balance(Chargebacks);
        let has_ticket = order.valid_tickets().next().is_some();
        let is_charged_back = order.tickets.iter().any(|ticket| ticket.is_charged_back);
        for line in &mut account.lines {
            let ticket = line.ticket.and_then(|index| order.tickets.get(usize::from(index)));
            line.is_sold = ticket.map_or(has_ticket, |ticket| ticket.status == TicketStatus::Valid);
            if !line.is_sold && ticket.map_or(is_charged_back, |ticket| ticket.is_charged_back) {
                line.charged_back = Some(line.price.gross());
            }
        }
        let retained = order.retained_by_rate(-order.balance(Fees));
        for part in &retained {
            // A fee on a charged-back line would be refunded if the dispute is won later.
            let is_canceled = |line: &Line| !line.is_sold && line.charged_back.is_none();
            let canceled =
                account.lines.iter().filter(|line| is_canceled(line) && line.rate == tax_class(order, part));
            let room: Amount = canceled.map(|line| line.price).sum();
            let fits = part.net <= room.net && part.tax <= room.tax;
            let reversed = |line: &Line| {
                if line.is_sold || (fits && !is_canceled(line)) { Amount::ZERO } else { line.price }
            };
            account.assign(order, part, reversed, |line| &mut line.retained);
        }
        // Postings have one account for reductions and write-offs.
        let written_off = order.refunds.iter().filter(|refund| refund.status == RefundStatus::WrittenOff);
        account.bad_debt = order.written_off_invoice();
        account.forfeited = written_off.map(|refund| refund.amount).sum();
        let reduced = order.balance(Goodwill) - account.bad_debt + account.forfeited;
        for part in &order.goodwill_by_rate(reduced.min(account.open().gross()).max(0), &retained) {
            account.assign(order, part, Line::open, |line| &mut line.reduced);
        }
        account.round_open_amounts(order.currency.price_step());
        let excess = account.charged() + order.balance(Sales) + order.balance(Fees) + order.balance(Goodwill);
        account.bad_debt += excess.max(0);
        account.forfeited += (-excess).max(0);
        account
    }

    /// Moves less than one step between lines, so that each can be refunded by itself.
    fn round_open_amounts(&mut self, step: i64) {
        if step == 1 {
            return;
        }
        let (mut amounts, prices): (Vec<_>, Vec<_>) =
            self.lines.iter().map(|line| (line.open().gross(), line.price.gross())).unzip();
        round_to_steps(&mut amounts, &prices, step);
        for (line, gross) in
            self.lines.iter_mut().zip(amounts).filter(|(line, gross)| line.open().gross() != *gross)
        {
            let open = line.price.part(gross);
            (line.retained, line.reduced) =
                if line.is_sold { (Amount::ZERO, line.price - open) } else { (open, Amount::ZERO) };
        }
    }

    /// Spreads `part` over the lines of its rate, up to each line's `limit`.
    fn assign(
        &mut self,
        order: &Order,
        part: &TaxTotal,
        limit: impl Fn(&Line) -> Amount,
        field: impl Fn(&mut Line) -> &mut Amount,
    ) {
        let lines: Vec<_> =
            self.lines.iter_mut().filter(|line| line.rate == tax_class(order, part)).collect();
        let (nets, taxes): (Vec<_>, Vec<_>) =
            lines.iter().map(|line| (limit(line).net, limit(line).tax)).unzip();
        for ((line, net), tax) in lines.into_iter().zip(spread(part.net, &nets)).zip(spread(part.tax, &taxes))
        {
            *field(line) += Amount::new(net, tax);
        }
    }

    /// Returns the charges that turn the order's [position](Order::position) into this account, which was derived from
    /// it. They sum to zero. Most orders need none, but the position counts a write-off as a taxed reduction.
    pub(crate) fn correction(&self, order: &Order) -> Vec<Charge> {
        let mut charges: Vec<Charge> = Vec::new();
        let mut add = |kind, rate, amount| match charges
            .iter_mut()
            .find(|known| (known.kind, known.rate) == (kind, rate))
        {
            Some(known) => known.amount += amount,
            None => charges.push(Charge { kind, line: None, rate, amount }),
        };
        let retained = order.retained_by_rate(-order.balance(Fees));
        for part in order.goodwill_by_rate(order.balance(Goodwill), &retained) {
            add(ChargeKind::Reduction, tax_class(order, &part), Amount::new(part.net, part.tax));
        }
        for part in retained {
            add(ChargeKind::Retained, tax_class(order, &part), -Amount::new(part.net, part.tax));
        }
        for line in &self.lines {
            add(ChargeKind::Reduction, line.rate, -line.reduced);
            add(ChargeKind::Retained, line.rate, line.retained);
        }
        add(ChargeKind::BadDebt, TaxClass::None, Amount::new(-self.bad_debt, 0));
        add(ChargeKind::ForfeitedRefund, TaxClass::None, Amount::new(self.forfeited, 0));
        charges.retain(|charge| charge.amount != Amount::ZERO);
        charges
    }
}

impl Order {
    /// Returns whether the order got its tickets, even if they are canceled by now.
    pub(crate) const fn was_booked(&self) -> bool {
        matches!(self.status, OrderStatus::Booked | OrderStatus::Cancelled)
    }

    /// Returns the till payments that are booked. A restored sale lists its payments before that.
    pub(super) fn posted_till_payments(&self) -> &[TillPayment] {
        if self.capture_posting().is_some() { self.till_payments() } else { &[] }
    }

    /// Returns the [reference](Movement::reference) of the order's movements through `tender`.
    pub(super) fn payment_reference(&self, tender: Tender) -> Option<&str> {
        if matches!(tender, Tender::Gateway | Tender::Elsewhere) {
            self.intent.as_deref()
        } else if let (Tender::Reseller, Some(Actor::Reseller(name))) = (tender, self.sold_by()) {
            Some(name.as_str())
        } else {
            None
        }
    }

    /// Returns the tender with which the order was paid at its sale. For a split payment, that is cash.
    pub(crate) fn tender(&self) -> Tender {
        if self.is_imported() {
            return Tender::Elsewhere;
        }
        let tenders = [
            (JournalAccount::Cash, Tender::Cash),
            (JournalAccount::Terminal, Tender::Terminal),
            (JournalAccount::Resellers, Tender::Reseller),
            (JournalAccount::Receivable, Tender::Invoice),
        ];
        let account = self.payment_account();
        tenders.into_iter().find(|known| known.0 == account).map_or(Tender::Gateway, |known| known.1)
    }
}

impl From<&TillPayment> for Movement {
    fn from(payment: &TillPayment) -> Self {
        let tender = match payment.method {
            TillMethod::Cash => Tender::Cash,
            TillMethod::Card => Tender::Terminal,
        };
        Self { rounding: payment.rounding, ..Self::new(tender, payment.amount) }
    }
}

fn tax_class(order: &Order, part: &TaxTotal) -> TaxClass {
    let untaxed = if order.pricing.is_some() { TaxClass::None } else { TaxClass::NotRecorded };
    part.rate.map_or(untaxed, TaxClass::Rate)
}
