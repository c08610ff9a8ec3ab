//! The amounts that a recovery must book, from feature level 15 on.
//!
//! The model records the cancellations of a chain whenever the ledger requests a refund. A recovery must
//! repeat exactly these. The rest of a lost refund pays debts first, including those written off since the rollback,
//! then lowers prices, and only then is a bad debt.

use std::mem::discriminant;

use marquee_ledger::exchanges::Replacement;
use marquee_ledger::orders::order::{GatewayRefundState, RefundStatus, TicketStatus};
use marquee_ledger::pricing::OrderLine;
use marquee_ledger::recovery::lost_payments::{GatewayRefund, PurchaseHistory, RecoveryCommand};
use marquee_ledger::{Command, Order, OrderId};

use super::books::OrderBooks;
use super::oracle::Invariant;
use super::policy::{ChainHistory, Step, ended_tickets};
use super::steps::cancellations::Cancellations;
use super::steps::gateway::{ItemKind, Stage};
use super::world::World;

/// The content of a recovery command, according to the model.
#[derive(Debug, Default)]
pub(super) struct LostRefunds {
    payer: Option<OrderId>,
    /// The sum of the paid refunds that the ledger lacks.
    amount: i64,
    /// The part of `amount` that was requested with or after an exchange that the ledger lacks.
    after_missing_exchange: i64,
    pub(super) cancellations: Cancellations,
    /// The payer's canceled tickets and its fees at each lost refund.
    stages: Vec<(Vec<u8>, i64)>,
    /// Whether the operator refunds the remaining tickets of a lost order.
    cancels_rest: bool,
    /// Whether the history has an exchange that the operator gave up, and whose old tickets are valid.
    lacks_exchange: bool,
    /// Whether a refund has failed or never reached the gateway.
    has_gap: bool,
    /// The sum of the known refunds whose failure the command reports.
    failed: i64,
    /// The sum of the held refunds that the discarded history paid.
    paid_held: i64,
    /// The queued refunds that have not reached the gateway: the payer's first, then from the newest payment.
    unsent: Vec<i64>,
    /// The sum of the lost disputes that the ledger knows.
    chargebacks: i64,
    /// Whether the operator has given up an exchange that preceded the refunds.
    abandons_exchange: bool,
}

impl LostRefunds {
    fn names(&self, order: OrderId, ticket: usize) -> bool {
        self.cancellations.orders.get(&order).is_some_and(|(tickets, _fees)| tickets.contains(&ticket))
    }

    /// Returns the price of a lost order's lines that the discarded history canceled.
    fn named_price(&self, books: &OrderBooks) -> i64 {
        let is_named = |ticket| self.names(books.order.id, ticket);
        let named = books.order.lines().iter().filter(|line| {
            line.ticket().map_or_else(
                || {
                    (0..books.tickets.len()).all(is_named)
                        || self.cancellations.extras.contains(&discriminant(&line.kind))
                },
                is_named,
            )
        });
        named.map(OrderLine::amount).sum()
    }

    /// Returns the reductions, the changes to the chargeback balance and the bad debt, and the reversed later write-offs.
    /// The canceled lines have `released` a part of the refunds. With `is_difference`, the refund returned the payment
    /// for tickets that are valid.
    fn expected_balances(
        &self,
        before: &[&OrderBooks],
        after: &[OrderBooks],
        released: i64,
        is_difference: bool,
    ) -> [i64; 4] {
        let sum = |amount: fn(&OrderBooks) -> i64| before.iter().map(|books| amount(books)).sum::<i64>();
        let mut payer_first = Vec::from_iter(before.iter().rev());
        payer_first.sort_by_key(|books| Some(books.order.id) != self.payer);
        let mut unpaid = Vec::from_iter(
            payer_first.iter().flat_map(|books| [books.balances.charged_back, books.balances.bad_debt]),
        );
        let settle = |unpaid: &mut [i64], credit: i64| {
            unpaid.iter_mut().fold(credit, |rest, open| {
                let part = rest.min(*open);
                *open -= part;
                rest - part
            })
        };
        let mut debts = sum(OrderBooks::debts) + self.failed - self.paid_held;
        let mut reduced = 0;
        if self.failed > 0 {
            debts = settle(&mut unpaid, debts);
        }
        let unsent: i64 = self.unsent.iter().sum();
        let mut undone = 0;
        if is_difference {
            unpaid[0] += (self.amount - unsent).max(0);
            settle(&mut unpaid, debts);
        } else if released > self.amount {
            settle(&mut unpaid, released - self.amount);
        } else {
            undone = (self.amount - released - debts).clamp(0, sum(|books| books.later_write_offs));
            debts += undone;
            // The rest of a partly replaced refund pays open balances before it is queued again.
            let mut queued = self.unsent.clone();
            let replaced = (self.amount - released - debts).max(0);
            settle(&mut queued, replaced);
            let remainders = queued.iter().zip(&self.unsent).filter(|(left, whole)| left < whole);
            settle(&mut unpaid, remainders.map(|(left, _whole)| *left).sum::<i64>());
            let mut rest = (self.amount - released - debts - unsent).max(0);
            let for_win = (self.refund_for_wins(before) - unpaid.iter().sum::<i64>()).clamp(0, rest);
            rest -= for_win;
            let open = if self.cancels_rest || before[0].order.tickets[0].status == TicketStatus::Pending {
                i64::from(after[0].was_booked()) * after[0].order.total
            } else {
                sum(OrderBooks::open)
            };
            let earlier_write_offs = payer_first[0].balances.forfeited - payer_first[0].later_write_offs;
            reduced = rest.min(open - released + earlier_write_offs);
            unpaid[0] += for_win;
            unpaid[1] += rest - reduced;
        }
        let [charged_back, bad_debt] = [0, 1].map(|kind| unpaid.iter().skip(kind).step_by(2).sum::<i64>());
        [
            reduced,
            charged_back - sum(|books| books.balances.charged_back),
            bad_debt - sum(|books| books.balances.bad_debt),
            undone,
        ]
    }

    /// Returns what winning the standing chargebacks gives the buyer. Their tickets are reissued, unless a refund names one.
    fn refund_for_wins(&self, chain: &[&OrderBooks]) -> i64 {
        let lines = || {
            chain.iter().flat_map(|books| {
                books.lines.iter().filter(|line| line.is_charged_back).map(|line| (books.order.id, line))
            })
        };
        let is_refunded =
            lines().any(|(order, line)| line.ticket.is_some_and(|ticket| self.names(order, ticket)));
        self.chargebacks
            + lines()
                .map(|(_order, line)| if is_refunded { line.open.gross() } else { -line.taken })
                .sum::<i64>()
    }
}

impl World {
    pub(super) fn lost_refunds_in(&self, command: &Command) -> LostRefunds {
        if let Command::RecoverRefunds { order, refunds, .. } = command {
            self.lost_refunds(*order, refunds)
        } else if let Command::RecoverPayment(lost) = command {
            LostRefunds { cancels_rest: !lost.rebooks, ..self.lost_refunds(lost.order, &lost.refunds) }
        } else {
            LostRefunds::default()
        }
    }

    pub(super) fn lost_refunds_in_recovery(&self, command: &Command) -> LostRefunds {
        if let Command::Recovery(command) = command
            && let RecoveryCommand::Refunds { order, refunds, history, .. } = &**command
        {
            let booked = |id| self.books.orders.get(&id).filter(|books| books.was_booked());
            let missing = history.orders.iter().filter(|lost| booked(lost.id).is_none());
            let lost = self.lost_refunds(*order, refunds);
            // The history omits an exchange that was given up after an earlier rollback.
            let abandons_exchange = missing.clone().next().is_some() || lost.after_missing_exchange > 0;
            let mut replaced = missing.filter_map(|lost| booked(lost.exchange.as_ref()?.replacement.order));
            LostRefunds {
                lacks_exchange: replaced.any(|old| old.order.valid_tickets().next().is_some()),
                abandons_exchange,
                cancellations: self.cancellations_in(history),
                ..lost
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
        if let Some(order) = known {
            self.add_known_refunds(&mut lost, order, refunds);
        }
        for refund in
            refunds.iter().filter(|refund| known.is_none_or(|order| !order.has_gateway_entry(&refund.name)))
        {
            let item = &self.gateway[refund.name.parse::<usize>().unwrap()];
            lost.has_gap |= refund.has_failed
                || refund.key.is_some_and(|(number, _epoch)| usize::from(number.0) >= refunds.len());
            if item.stage == Stage::Paid && !matches!(item.kind, ItemKind::Refund(_)) {
                lost.amount += item.amount;
                lost.stages.extend(refund.void_tickets.clone().map(|tickets| (tickets, refund.fees)));
                if item.metadata.cancellations.funds.has_missing_exchange(&self.books) {
                    lost.after_missing_exchange += item.amount;
                }
                let orders = item.metadata.history.iter().flat_map(|history| &history.orders);
                lost.cancellations.extras.extend(&item.metadata.cancellations.extras);
                if let Some((tickets, fees)) = item.metadata.cancellations.orders.get(&payer) {
                    let entry = lost.cancellations.orders.entry(payer).or_default();
                    entry.0.extend(tickets);
                    // Without its history, a refund names replaced tickets like canceled ones.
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

    fn add_known_refunds(&self, lost: &mut LostRefunds, order: &Order, listed: &[GatewayRefund]) {
        for refund in listed {
            let own = refund
                .key
                .and_then(|(number, epoch)| order.requested_refund(number, epoch))
                .map(|own| &own.status);
            let booked =
                RefundStatus::AtGateway { name: refund.name.clone(), act: GatewayRefundState::Refunded };
            let counts_as_paid = matches!(own, Some(RefundStatus::Requested | RefundStatus::Settled))
                || order.refunds.iter().any(|entry| entry.status == booked);
            lost.failed += if refund.has_failed && counts_as_paid { refund.amount } else { 0 };
            lost.paid_held +=
                if !refund.has_failed && own == Some(&RefundStatus::Held) { refund.amount } else { 0 };
        }
        let epoch =
            self.ledger.read(|reader| reader.rollbacks(order.id.partition())).unwrap().pop().unwrap().epoch;
        let mut payers = self.linked(self.index_of(order.id));
        payers.reverse();
        payers.sort_by_key(|index| self.purchases[*index].id != order.id);
        for index in payers {
            lost.chargebacks += self.sum_items(index, |item| {
                (item.kind, item.delivered) == (ItemKind::Dispute, Some(Stage::Paid))
            });
            // The command does not list the refunds of other payments, so only those since the rollback are surely unsent.
            let is_listed = self.purchases[index].id == order.id;
            let unsent = self.gateway.iter().filter(|item| {
                (item.purchase, item.stage) == (index, Stage::Open)
                    && item.metadata.key.is_some_and(|key| is_listed || key.1 == epoch)
            });
            lost.unsent.extend(unsent.map(|item| item.amount));
        }
    }

    /// Checks the tickets, fees and balances of a recovery. Returns the part of its reductions and bad debt that
    /// [abandoned exchanges](super::steps::abandoned_exchanges) have caused.
    pub(super) fn check_recovery(
        &mut self,
        before: &[&OrderBooks],
        after: &[OrderBooks],
        step: &Step,
        exchange: Option<OrderId>,
        history: &mut ChainHistory,
    ) -> i64 {
        let first = after[0].order.id;
        if let Some(quote) = exchange.and_then(|new| self.books.orders[&new].order.replacement()) {
            let surplus = step.reversed() - quote.credit;
            let holds = [step.retained, step.discount, step.on_sold, step.on_reversed]
                == [quote.fee.min(surplus).max(0), (-surplus).max(0), 0, 0];
            // A reduction that is recovered first can leave too little for the fee. The next lost cancellation keeps the rest.
            let old = quote.order;
            let uncollected = quote.fee - step.retained;
            self.books.orders.get_mut(&old).unwrap().fees -= uncollected;
            self.require(holds, Invariant::RecoveryRepeatsHistory, &(first, step));
            return 0;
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
            for books in before {
                let (tickets, fees) = lost.cancellations.orders.entry(books.order.id).or_default();
                tickets.extend(books.order.valid_ticket_indices());
                *fees = books.fees;
            }
        }
        // A ticket may have been exchanged since the rollback.
        let is_named = |ticket: &(OrderId, usize)| {
            let mut lineage = std::iter::successors(Some(*ticket), |(order, ticket)| {
                let books = after.iter().find(|books| books.order.id == *order)?;
                Some((books.order.replacement()?.order, books.tickets[*ticket].origin))
            });
            lineage.any(|(order, ticket)| lost.names(order, ticket))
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

        let mut lost_fee = 0;
        let mut fee = 0;
        let mut lines = Vec::new();
        for (old, new) in before.iter().zip(after) {
            lost_fee +=
                lost.cancellations.orders.get(&old.order.id).map_or(0, |(_tickets, fees)| fees - old.fees);
            fee += new.fees - old.fees;
            let changed = old
                .lines
                .iter()
                .zip(&new.lines)
                .filter(|(old, new)| !new.is_sold && (old.is_sold || old.reversed != new.reversed));
            let is_payer = Some(old.order.id) == lost.payer;
            lines.extend(changed.map(|(_old, line)| (line.ticket.filter(|_ticket| is_payer), line.reversed)));
        }
        let reversed_except = |tickets: &[u8]| -> i64 {
            let others =
                lines.iter().filter(|line| line.0.is_none_or(|ticket| !tickets.contains(&(ticket as u8))));
            others.map(|line| line.1).sum()
        };
        // A ticket that was refunded without a fee cannot bear a later one.
        let limits = lost.stages.iter().map(|(tickets, fees)| fees + reversed_except(tickets));
        let reversed = reversed_except(&[]);
        let has_fee = fee == lost_fee.clamp(0, limits.fold(reversed, i64::min));

        let released = if lost.cancels_rest { lost.named_price(&after[0]) } else { reversed } - fee;
        let expected = lost.expected_balances(
            before,
            after,
            released,
            is_rejected_exchange && ended.is_empty() && keeps_named,
        );
        let reduced: i64 = before.iter().zip(after).map(|(old, new)| new.reduced - old.reduced).sum();
        let undone: i64 =
            before.iter().zip(after).map(|(old, new)| old.later_write_offs - new.later_write_offs).sum();
        let booked = [
            reduced - step.balances.forfeited - undone,
            step.balances.charged_back,
            step.balances.bad_debt,
            undone,
        ];
        let checks = [has_tickets, has_fee, booked == expected];
        self.require(
            checks == [true; 3],
            Invariant::RecoveryRepeatsHistory,
            &(first, checks, booked, expected, &lost, fee, step),
        );
        self.reached.extend(lost.abandons_exchange.then_some("LostExchangeGivenUp"));
        if lost.cancels_rest {
            ended
                .into_iter()
                .filter(|ticket| !is_named(ticket))
                .for_each(|(order, ticket)| self.return_code_use(order, ticket));
        }
        // `Step::lowered` includes these write-offs, but the seller had agreed to their refunds before.
        history.recovered.reductions -= expected[3];
        history.abandoned.submitted += if lost.abandons_exchange { lost.after_missing_exchange } else { 0 };
        let loss = expected[0] + expected[2] - history.returned_fees(step);
        let abandoned = self.book_abandoned_refunds(first, loss, &mut history.abandoned);
        self.reached.extend((abandoned > 0).then_some("AbandonedExchangeRefunded"));
        abandoned
    }
}
