//! The amounts that a recovery must book, from feature level 15 on.
//!
//! The model records the cancellations of a chain whenever the ledger requests a refund. A recovery must
//! repeat exactly these. The rest of a lost refund pays debts first, then lowers prices, and only then is a bad debt.

use std::collections::BTreeMap;
use std::mem::{Discriminant, discriminant};

use marquee_ledger::exchange::Replacement;
use marquee_ledger::lost_payments::{GatewayRefund, PurchaseHistory, RecoveryCommand};
use marquee_ledger::order::TicketStatus;
use marquee_ledger::pricing::LineKind;
use marquee_ledger::{Command, ExtendedCommand, OrderId};

use super::books::OrderBooks;
use super::gateway::{ItemKind, Stage};
use super::oracle::Invariant;
use super::policy::{Step, ended_tickets};
use super::world::World;

#[derive(Clone, Debug, Default)]
pub(super) struct Cancellations {
    /// The canceled tickets of each order, and the fees for them.
    orders: BTreeMap<OrderId, (Vec<usize>, i64)>,
    /// The kinds of extras whose lines are all canceled.
    pub(super) extras: Vec<Discriminant<LineKind>>,
}

/// The content of a recovery command, according to the model.
#[derive(Debug, Default)]
pub(super) struct LostRefunds {
    payer: Option<OrderId>,
    /// The sum of the paid refunds that the ledger lacks.
    amount: i64,
    pub(super) cancellations: Cancellations,
    /// Whether the operator refunds the remaining tickets of a lost order.
    cancels_rest: bool,
    /// Whether the history has an exchange that the operator gave up, and whose old tickets are valid.
    lacks_exchange: bool,
    /// Whether a refund has failed or never reached the gateway.
    has_gap: bool,
}

impl World {
    /// Returns the cancellations in an order's chain. Exchanges and chargebacks are recovered separately.
    pub(super) fn cancellations(&self, order: OrderId) -> Cancellations {
        let first = self.books.orders.get(&order).map(|books| books.order.purchase_id());
        let describe = |OrderBooks { order, fees, .. }: &OrderBooks| {
            let tickets = order.tickets.iter().enumerate().filter(|(index, ticket)| {
                ticket.status == TicketStatus::Cancelled
                    && !ticket.is_charged_back
                    && order.exchanged_for(*index).is_none()
            });
            (order.id, (tickets.map(|(index, _ticket)| index).collect(), *fees))
        };
        let chain = || first.into_iter().flat_map(|first| self.books.chain(first));
        let (mut extras, mut kept) = (Vec::new(), Vec::new());
        for (ordered, line) in chain().flat_map(|books| books.order.lines().iter().zip(&books.lines)) {
            let kinds = if line.ticket.is_some() || line.is_sold || line.is_charged_back {
                &mut kept
            } else {
                &mut extras
            };
            kinds.push(discriminant(&ordered.kind));
        }
        extras.retain(|kind| !kept.contains(kind));
        Cancellations { orders: chain().map(describe).collect(), extras }
    }

    pub(super) fn lost_refunds_in(&self, command: &Command) -> LostRefunds {
        if let Command::RecoverRefunds { order, refunds, .. } = command {
            self.lost_refunds(*order, refunds)
        } else if let Command::RecoverPayment(lost) = command {
            LostRefunds { cancels_rest: !lost.rebooks, ..self.lost_refunds(lost.order, &lost.refunds) }
        } else {
            LostRefunds::default()
        }
    }

    pub(super) fn lost_refunds_in_extended(&self, command: &ExtendedCommand) -> LostRefunds {
        if let ExtendedCommand::Recovery(command) = command
            && let RecoveryCommand::Refunds { order, refunds, history, .. } = &**command
        {
            let booked = |id| self.books.orders.get(&id).filter(|books| books.was_booked());
            let missing = history.orders.iter().filter(|lost| booked(lost.id).is_none());
            let mut replaced = missing.filter_map(|lost| booked(lost.exchange.as_ref()?.replacement.order));
            LostRefunds {
                lacks_exchange: replaced.any(|old| old.order.valid_tickets().next().is_some()),
                cancellations: self.cancellations_in(history),
                ..self.lost_refunds(*order, refunds)
            }
        } else {
            LostRefunds::default()
        }
    }

    /// Returns the model's cancellations from the time at which the ledger sent a history.
    fn cancellations_in(&self, history: &PurchaseHistory) -> Cancellations {
        let mut sent = self.recovery_histories.iter();
        let (_history, all) =
            sent.find(|(sent, _all)| history.orders.iter().all(|order| sent.orders.contains(order))).unwrap();
        let mut listed = all.clone();
        listed.orders.retain(|id, _canceled| history.order(*id).is_some());
        listed
    }

    fn lost_refunds(&self, payer: OrderId, refunds: &[GatewayRefund]) -> LostRefunds {
        let mut lost = LostRefunds { payer: Some(payer), ..LostRefunds::default() };
        let known = self.books.orders.get(&payer).map(|books| &books.order);
        for refund in
            refunds.iter().filter(|refund| known.is_none_or(|order| !order.has_gateway_entry(&refund.name)))
        {
            let item = &self.gateway[refund.name.parse::<usize>().unwrap()];
            lost.has_gap |= refund.has_failed
                || refund.key.is_some_and(|(number, _epoch)| usize::from(number.0) >= refunds.len());
            if item.stage == Stage::Paid && !matches!(item.kind, ItemKind::Refund(_)) {
                lost.amount += item.amount;
                lost.cancellations.extras.extend(&item.metadata.cancellations.extras);
                if let Some((tickets, fees)) = item.metadata.cancellations.orders.get(&payer) {
                    let entry = lost.cancellations.orders.entry(payer).or_default();
                    entry.0.extend(tickets);
                    // Without its history, a refund names replaced tickets like canceled ones.
                    let orders = item.metadata.history.iter().flat_map(|history| &history.orders);
                    let quotes = orders
                        .filter_map(|order| Some(&order.exchange.as_ref()?.replacement))
                        .filter(|quote| quote.order == payer);
                    entry.0.extend(quotes.clone().flat_map(Replacement::indices));
                    entry.1 = entry.1.max(fees + quotes.map(|quote| quote.fee).sum::<i64>());
                }
            }
        }
        lost
    }

    /// Returns what the lost history can have refunded for chargebacks that still stand in the ledger. That part of a
    /// lost refund may become a chargeback balance. `names_tickets` is whether it also refunded their tickets.
    fn refund_for_wins(&self, chain: &[&OrderBooks], names_tickets: bool) -> i64 {
        let disputes = self.gateway.iter().filter(|item| {
            self.purchases[item.purchase].first_order == chain[0].order.id
                && (item.kind, item.delivered) == (ItemKind::Dispute, Some(Stage::Paid))
                && (names_tickets || item.stage == Stage::Reversed)
        });
        let lines =
            chain.iter().flat_map(|books| &books.lines).filter(|line| names_tickets && line.is_charged_back);
        let booked: i64 = chain.iter().map(|books| books.balances.charged_back).sum();
        (disputes.map(|item| item.amount).chain(lines.map(|line| line.open.gross())).sum::<i64>() - booked)
            .max(0)
    }

    pub(super) fn check_recovery(
        &mut self,
        before: &[&OrderBooks],
        after: &[OrderBooks],
        step: &Step,
        exchange: Option<OrderId>,
    ) {
        let first = after[0].order.id;
        if let Some(quote) = exchange.and_then(|new| self.books.orders[&new].order.replacement()) {
            let surplus = step.reversed() - quote.credit;
            let holds = [step.retained, step.discount, step.on_sold, step.on_reversed]
                == [quote.fee.min(surplus).max(0), (-surplus).max(0), 0, 0];
            return self.require(holds, Invariant::RecoveryRepeatsHistory, &(first, step));
        }
        let mut lost = std::mem::take(&mut self.recovery.submitted);
        if lost.cancels_rest && !lost.has_gap {
            // If the refunds do not cover the named tickets, those were exchanged, and the operator refunds them now.
            lost.cancellations.orders.retain(|_order, (tickets, fees)| {
                let is_named = |ticket| tickets.contains(&ticket);
                let named = after[0].lines.iter().filter(|line| {
                    line.ticket.map_or_else(|| (0..after[0].tickets.len()).all(is_named), is_named)
                });
                lost.amount + *fees >= named.map(|line| line.price.gross()).sum()
            });
        }
        if lost.lacks_exchange && after.iter().flat_map(|books| books.money.values()).all(|held| *held <= 0) {
            // The buyer has all money back, and keeps no ticket.
            lost.cancellations.orders = before
                .iter()
                .map(|books| (books.order.id, (books.order.valid_ticket_indices(), books.fees)))
                .collect();
        }
        // A ticket may have been exchanged since the rollback.
        let is_named = |ticket: &(OrderId, usize)| {
            let mut lineage = std::iter::successors(Some(*ticket), |(order, ticket)| {
                let books = after.iter().find(|books| books.order.id == *order)?;
                Some((books.order.replacement()?.order, books.tickets[*ticket].origin))
            });
            lineage.any(|(order, ticket)| {
                lost.cancellations
                    .orders
                    .get(&order)
                    .is_some_and(|(tickets, _fees)| tickets.contains(&ticket))
            })
        };
        let ended = ended_tickets(before, after);
        let is_rejected_exchange = after
            .iter()
            .any(|books| Some(books.order.id) == lost.payer && self.has_refunded_difference(&books.order));
        let keeps_named = after.iter().any(|books| {
            books.order.valid_tickets().any(|(index, _ticket)| is_named(&(books.order.id, index)))
        });
        let has_tickets =
            (!keeps_named || is_rejected_exchange) && (lost.cancels_rest || ended.iter().all(is_named));

        let (mut lost_fee, mut fee, mut reversed) = (0, 0, 0);
        for (old, new) in before.iter().zip(after) {
            lost_fee +=
                lost.cancellations.orders.get(&old.order.id).map_or(0, |(_tickets, fees)| fees - old.fees);
            fee += new.fees - old.fees;
            let lines = old
                .lines
                .iter()
                .zip(&new.lines)
                .filter(|(old, new)| !new.is_sold && (old.is_sold || old.reversed != new.reversed));
            reversed += lines.map(|(_old, line)| line.reversed).sum::<i64>();
        }
        let has_fee = fee == lost_fee.clamp(0, reversed);

        // The books balance, so the amounts are right if each of them starts only where the previous one ends.
        let has_debt = after.iter().any(|books| books.debts() > 0);
        let reduced: i64 = before.iter().zip(after).map(|(old, new)| new.reduced - old.reduced).sum();
        let repays_chargeback = after.iter().any(|books| {
            let mut tickets = books.order.tickets.iter().enumerate();
            tickets.any(|(index, ticket)| ticket.is_charged_back && is_named(&(books.order.id, index)))
        });
        // Booked before the chargeback, the refund would have paid these debts, and left the same balance.
        let paid_twice = self.books.chains.get(&first).map_or(0, |history| history.offset_debts);
        let unpaid_max = if is_rejected_exchange {
            lost.amount
        } else {
            self.refund_for_wins(before, repays_chargeback).max(paid_twice)
        };
        let is_in_order = (reduced == 0 || (reduced > 0 && !has_debt))
            && step.balances.charged_back <= unpaid_max.min(lost.amount);
        let checks = [has_tickets, has_fee, is_in_order];
        self.require(
            checks == [true; 3],
            Invariant::RecoveryRepeatsHistory,
            &(first, checks, &lost, fee, reduced, step),
        );
        if lost.cancels_rest {
            ended
                .into_iter()
                .filter(|ticket| !is_named(ticket))
                .for_each(|(order, ticket)| self.return_code_use(order, ticket));
        }
    }
}
