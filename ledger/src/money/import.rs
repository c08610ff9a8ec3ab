//! Comparing a purchase with its version from another history, such as a box office's after a takeover.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    Amount, Balances, Charge, ChargeKind, Initiator, Item, Line, Movement, OrderAccount, OrderReference,
    Payment, Purchase, Tender, Transaction, TransactionCause,
};
use crate::accounting::TaxClass;
use crate::orders::order::{Order, TicketStatus};

/// Maximum of an imported amount in minor units, so that the sums over a purchase cannot overflow.
const AMOUNT_MAX: i64 = 10_000_000_000_000_000;

impl Purchase {
    /// Returns whether the record has exactly these orders, and agrees with their lines, tickets and postings.
    pub(crate) fn is_consistent_with(&self, orders: &[Order]) -> bool {
        let mut seen = BTreeSet::new();
        let is_valid = |payment: &Payment| {
            self.account(payment.order).is_some()
                && (-AMOUNT_MAX..=AMOUNT_MAX).contains(&payment.held)
                && (0..=AMOUNT_MAX).contains(&payment.due)
                && seen.insert((payment.order, payment.tender))
        };
        let derived = Self::from_orders(self.seller, orders);
        let held = |purchase: &Self, order: &Order| -> i64 {
            purchase.payments_of(order).map(|payment| payment.held).sum()
        };
        self.accounts.len() == orders.len()
            && self.payments.iter().all(is_valid)
            && self.has_consistent_cards()
            && self.accounts.iter().all(|account| (-AMOUNT_MAX..=AMOUNT_MAX).contains(&account.cash_rounding))
            && orders.iter().zip(&derived.accounts).all(|(order, expected)| {
                self.accounts[0].order == order.purchase_id()
                    && held(self, order) == held(&derived, order)
                    && self.amount_due(order) + order.paid_by_cards() == derived.amount_due(order)
                    && self.account(order.id).is_some_and(|account| account.agrees_with(order, expected))
            })
    }

    /// Returns the transaction that leads to this record's version of `order` from the `stored` one, if there is one.
    pub(crate) fn difference(
        &self,
        order: &Order,
        stored: Option<(&Self, &Order)>,
        at_ms: u64,
    ) -> Transaction {
        let unsold = OrderAccount::unsold(order);
        let before = stored.and_then(|(purchase, _order)| purchase.account(order.id)).unwrap_or(&unsold);
        let after = self.account(order.id).unwrap_or(&unsold);
        let change =
            |amount: fn(&Order) -> i64| amount(order) - stored.map_or(0, |(_purchase, old)| amount(old));

        let rounding =
            change(|order| order.posted_till_payments().iter().map(|payment| payment.rounding).sum())
                + after.cash_rounding
                - before.cash_rounding;
        let mut moved = BTreeMap::from([(Tender::Cash, 0)]);
        for payment in self.payments_of(order) {
            *moved.entry(payment.tender).or_default() += payment.held;
        }
        for payment in stored.into_iter().flat_map(|(purchase, old)| purchase.payments_of(old)) {
            *moved.entry(payment.tender).or_default() -= payment.held;
        }
        let movements = moved.into_iter().map(|(tender, amount)| Movement {
            reference: order.payment_reference(tender).unwrap_or_default().to_owned(),
            rounding: if tender == Tender::Cash { rounding } else { 0 },
            ..Movement::new(tender, amount)
        });

        let was_sold = stored.is_some_and(|(_purchase, old)| old.was_booked());
        let charges = after.charges_since(before, order.was_booked() && !was_sold);
        let has = |kind| charges.iter().any(|charge| charge.kind == kind);
        let is_replaced =
            stored.is_some_and(|(_purchase, old)| old.successors().len() < order.successors().len());
        let cause = if is_replaced || (has(ChargeKind::Sale) && order.replacement().is_some()) {
            TransactionCause::Exchange
        } else if has(ChargeKind::Sale) {
            TransactionCause::Sale
        } else if has(ChargeKind::Reversal) {
            TransactionCause::Cancellation
        } else {
            TransactionCause::Import
        };
        let mut transaction = Transaction {
            charges,
            movements: movements.filter(|movement| movement.amount != 0 || movement.rounding != 0).collect(),
            platform_fee: change(Order::withheld_platform_fee),
            balances: Balances {
                receivable: after.receivable - before.receivable,
                charged_back: after.charged_back - before.charged_back,
                owed: change(Order::owed),
                shared: 0,
            },
            ..self.system_transaction(order, cause, at_ms)
        };
        transaction.balances.shared =
            transaction.charged() - transaction.moved() - transaction.balances.total();
        transaction
    }

    /// Returns a transaction of `order` without any amount.
    pub(crate) fn system_transaction(
        &self,
        order: &Order,
        cause: TransactionCause,
        at_ms: u64,
    ) -> Transaction {
        Transaction {
            order: Some(OrderReference::new(order, self)),
            ..Transaction::new(at_ms, self.seller, cause, Initiator::System, order.currency)
        }
    }
}

impl OrderAccount {
    fn agrees_with(&self, order: &Order, derived: &Self) -> bool {
        let is_within = |part: Amount, whole: Amount| {
            (0..=whole.net).contains(&part.net) && (0..=whole.tax).contains(&part.tax)
        };
        let is_valid = |(line, ordered): (&Line, &Line)| {
            let is_pending = order.tickets.iter().any(|ticket| ticket.status == TicketStatus::Pending);
            (line.item, line.ticket, line.rate, line.price)
                == (ordered.item, ordered.ticket, ordered.rate, ordered.price)
                && (line.item != Item::Ticket || is_pending || line.is_sold == ordered.is_sold)
                && is_within(line.retained, line.price)
                && is_within(line.reduced, if line.is_sold { line.price } else { line.retained })
                && (0..=line.reduced.gross()).contains(&line.unassigned)
                && (0..=line.price.gross()).contains(&line.charged_back.unwrap_or(0))
        };
        self.lines.len() == derived.lines.len()
            && self.lines.iter().zip(&derived.lines).all(is_valid)
            && [self.bad_debt, self.forfeited].iter().all(|amount| (0..=AMOUNT_MAX).contains(amount))
            && (self.receivable, self.charged_back, self.charged())
                == (derived.receivable, derived.charged_back, derived.charged())
    }

    /// With `is_new_sale`, a line that is already reversed gets both its sale and its reversal.
    fn charges_since(&self, before: &Self, is_new_sale: bool) -> Vec<Charge> {
        let mut charges = Vec::new();
        for (index, (old, new)) in (0..=u16::MAX).zip(before.lines.iter().zip(&self.lines)) {
            let charge =
                |kind, amount| Charge { kind, line: Some((index, new.item)), rate: new.rate, amount };
            let sells = !old.is_sold && (new.is_sold || is_new_sale);
            if sells {
                charges.push(charge(ChargeKind::Sale, new.price));
            }
            if (old.is_sold || sells) && !new.is_sold {
                charges.push(charge(ChargeKind::Reversal, -new.price));
            }
            charges.push(charge(ChargeKind::Retained, new.retained - old.retained));
            charges.push(charge(ChargeKind::Reduction, old.reduced - new.reduced));
        }
        for (kind, amount) in [
            (ChargeKind::BadDebt, before.bad_debt - self.bad_debt),
            (ChargeKind::ForfeitedRefund, self.forfeited - before.forfeited),
        ] {
            charges.push(Charge { kind, line: None, rate: TaxClass::None, amount: Amount::new(amount, 0) });
        }
        charges.retain(|charge| {
            charge.amount != Amount::ZERO || matches!(charge.kind, ChargeKind::Sale | ChargeKind::Reversal)
        });
        charges
    }
}
