//! The cancellations that a chain has when the ledger requests a charge or refund.

use std::collections::BTreeMap;
use std::mem::{Discriminant, discriminant};

use marquee_ledger::OrderId;
use marquee_ledger::money::{ChargeKind, Item, Transaction, TransactionCause};
use marquee_ledger::orders::order::TicketStatus;
use marquee_ledger::pricing::LineKind;

use super::abandoned_exchanges::ExchangeFunds;
use crate::mixed_features::books::OrderBooks;
use crate::mixed_features::policy::{Intent, ended_tickets};
use crate::mixed_features::world::World;

#[derive(Clone, Debug, Default)]
pub(crate) struct Cancellations {
    /// The canceled tickets of each order, and the fees for them.
    pub(crate) orders: BTreeMap<OrderId, (Vec<usize>, i64)>,
    /// The kinds of extras whose lines are all canceled.
    pub(crate) extras: Vec<Discriminant<LineKind>>,
    pub(crate) funds: ExchangeFunds,
}

impl Cancellations {
    /// Leaves out exchanges and chargebacks, which are recovered separately.
    fn of(chain: &[OrderBooks]) -> Self {
        let describe = |OrderBooks { order, fees, .. }: &OrderBooks| {
            let tickets = order.tickets.iter().enumerate().filter(|(index, ticket)| {
                ticket.status == TicketStatus::Cancelled
                    && !ticket.is_charged_back
                    && order.exchanged_for(*index).is_none()
            });
            (order.id, (tickets.map(|(index, _ticket)| index).collect(), *fees))
        };
        let mut extras = Vec::new();
        let mut kept = Vec::new();
        for OrderBooks { order, lines, .. } in chain {
            // A win restores all of an order's charged-back lines or none.
            let mut tickets = lines.iter().filter(|line| line.is_charged_back).filter_map(|line| line.ticket);
            let is_restorable = tickets.all(|ticket| order.tickets[ticket].is_charged_back);
            for (ordered, line) in order.lines().iter().zip(lines) {
                let is_kept =
                    line.ticket.is_some() || line.is_sold || (line.is_charged_back && is_restorable);
                (if is_kept { &mut kept } else { &mut extras }).push(discriminant(&ordered.kind));
            }
        }
        // Once every ticket is canceled, a refund names only the tickets.
        let has_ticket = chain.iter().any(|books| {
            books.order.valid_tickets().next().is_some()
                || books.lines.iter().any(|line| line.is_ticket && line.is_charged_back)
        });
        extras.retain(|kind| has_ticket && !kept.contains(kind));
        Self { orders: chain.iter().map(describe).collect(), extras, funds: ExchangeFunds::of(chain) }
    }

    /// A ticket stays canceled if any discarded history has refunded it.
    pub(crate) fn with_tickets_of(mut self, earlier: &Self) -> Self {
        for (id, (tickets, fees)) in &mut self.orders {
            if let Some((canceled, kept)) = earlier.orders.get(id)
                && canceled.iter().any(|ticket| !tickets.contains(ticket))
            {
                tickets.extend(canceled);
                *fees = (*fees).max(*kept);
            }
        }
        self
    }
}

impl World {
    /// Returns the cancellations in an order's chain.
    pub(crate) fn cancellations(&self, order: OrderId) -> Cancellations {
        let first = self.books.orders.get(&order).map(|books| books.order.purchase_id());
        Cancellations::of(&Vec::from_iter(
            first.into_iter().flat_map(|first| self.books.chain(first)).cloned(),
        ))
    }

    /// A canceled performance's orders are refunded one by one, by ascending id. If one command covers several orders of
    /// a chain, this records the cancellations at each refund that precedes the last order's.
    pub(crate) fn track_batch_cancellations(
        &mut self,
        first: OrderId,
        earlier: &BTreeMap<OrderId, OrderBooks>,
        transactions: &[Transaction],
    ) {
        let after = Vec::from_iter(self.books.chain(first).cloned());
        let before = Vec::from_iter(after.iter().map(|books| earlier.get(&books.order.id).unwrap_or(books)));
        let Some((last, _ticket)) = ended_tickets(&before, &after).into_iter().max() else { return };
        let mut chain = Vec::from_iter(before.into_iter().cloned());
        let mut next_refunds = Vec::from_iter(chain.iter().map(|books| books.order.refunds.len()));
        let mut refunds = Vec::new();
        let mut canceled = None;
        let mut shared = 0;
        for transaction in
            transactions.iter().filter(|transaction| transaction.cause == TransactionCause::Cancellation)
        {
            let id = transaction.order.unwrap().id;
            let Some(index) = chain.iter().position(|books| books.order.id == id) else { continue };
            chain[index].add(transaction, Intent::Ordinary, None);
            if transaction.balances.owed > 0 {
                refunds.push((id, next_refunds[index]));
                next_refunds[index] += 1;
            }
            let ends_ticket = transaction.charges.iter().any(|charge| {
                matches!((charge.kind, charge.line), (ChargeKind::Reversal, Some((_, Item::Ticket))))
            });
            canceled = ends_ticket.then_some(id).or(canceled);
            // A cancellation is complete when the money that it moves between the orders balances.
            shared += transaction.balances.shared;
            if let Some(canceled) = canceled.take_if(|canceled| shared == 0 && *canceled < last) {
                for (books, new) in
                    chain.iter_mut().zip(&after).filter(|(_books, new)| new.order.id <= canceled)
                {
                    books.order.clone_from(&new.order);
                }
                self.books
                    .batch_cancellations
                    .extend(refunds.drain(..).map(|refund| (refund, Cancellations::of(&chain))));
            }
        }
    }
}
