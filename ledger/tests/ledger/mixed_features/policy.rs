//! The seller's rules from feature level 15 on: what each command does to the charges.

use std::collections::BTreeMap;
use std::mem::{Discriminant, discriminant};

use marquee_ledger::command::{Cancellation, CancellingParty};
use marquee_ledger::exchanges::Replacement;
use marquee_ledger::orders::history::Actor;
use marquee_ledger::orders::order::{GatewayRefundState, RefundStatus, TicketStatus};
use marquee_ledger::payments::debts::DebtAction;
use marquee_ledger::pricing::{LineKind, LineRefund};
use marquee_ledger::refunds::command::RefundCommand;
use marquee_ledger::{Command, Order, OrderId};

use super::books::{Books, LineBooks, OpenBalances, OrderBooks};
use super::oracle::Invariant;
use super::prices::ticket_lines;
use super::rounding::{apportion, round_shares};
use super::steps::abandoned_exchanges::AbandonedRefunds;
use super::steps::corrections::refunds_only_line;
use super::world::World;
use crate::fixture::PERFORMANCE;

/// 100 % in the unit of a policy's refund share.
const BASIS_POINTS: i64 = 10_000;

/// The effect on money that a command asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Intent {
    Refused,
    /// Sells and exchanges at the agreed price, and returns all that is open of a canceled line.
    Ordinary,
    BuyerCancels(OrderId),
    CancelsWithRefund(i64),
    /// Lowers the price of an order or of one ticket, by an amount or as far as the payments reach.
    Reduces(OrderId, Option<usize>, Option<i64>),
    /// Refunds an amount of the order's line with this index, or all of it.
    RefundsLine(OrderId, usize, Option<i64>),
    Gateway(GatewayRefundState),
    /// The gateway has paid a refund that the ledger had offset.
    PaysDroppedRefund,
    ForfeitsRefund,
    WritesOff(OrderId),
    Recovers,
    /// Records a lost repayment of a chargeback again.
    Repays(i64),
    /// The caller compares the result with the discarded history.
    Adopts,
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ChainHistory {
    /// The reductions that staff granted, also in the gateway's dashboard, and those that recoveries booked. The latter
    /// must be [agreed](Agreed) or [abandoned](AbandonedRefunds).
    pub(super) reduced: i64,
    pub(super) recovered: Agreed,
    /// The fees retained since the last rollback. A lost refund had returned that money before.
    pub(super) later_fees: i64,
    pub(super) abandoned: AbandonedRefunds,
}

/// The amounts that a chain's seller gave up or kept. A recovery may book no others.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Agreed {
    pub(super) reductions: i64,
    pub(super) fees: i64,
}

/// One command's changes to a chain.
#[derive(Debug, Default)]
pub(super) struct Step {
    /// The reversed lines, as they were before.
    pub(super) ended: Vec<LineBooks>,
    /// The part of them that the seller keeps.
    pub(super) retained: i64,
    /// The open amount of the newly sold lines, and how far it is below their value.
    pub(super) sold: i64,
    pub(super) discount: i64,
    /// The change to the lines that stay sold, and to those that stay reversed.
    pub(super) on_sold: i64,
    pub(super) on_reversed: i64,
    /// The unassigned refunds that the lines which stay sold had before.
    unassigned: i64,
    pub(super) money: i64,
    pub(super) balances: OpenBalances,
}

impl ChainHistory {
    /// Returns the part of the fees since the rollback that a recovery gives back.
    pub(super) fn returned_fees(&self, step: &Step) -> i64 {
        (-step.on_reversed).clamp(0, self.later_fees)
    }

    /// Adds a recovery's net reductions, except the refunds of `abandoned` exchanges.
    fn count_recovered_reductions(&mut self, step: &Step, abandoned: i64, exchange: Option<&Replacement>) {
        let reversed = match exchange {
            // An exchange that refunds less than its quote has reversed that much of the old tickets' reductions.
            Some(quote) => quote.refund - (step.returned() - step.sold),
            // A lost refund of the full price moves the canceled lines' share of a dashboard refund to the other lines.
            None => step
                .ended
                .iter()
                .map(|line| line.unassigned + line.carried)
                .sum::<i64>()
                .min(step.lowered() - abandoned),
        };
        self.recovered.reductions -= reversed.min(self.recovered.reductions).max(0);
        let returned_fees = self.returned_fees(step);
        self.later_fees -= returned_fees;
        self.recovered.reductions += step.lowered() + step.balances.bad_debt - returned_fees - abandoned;
    }
}

impl Intent {
    pub(super) fn of(command: &Command, books: &Books) -> Self {
        if let Command::SettleRefund { order, refund, result: Ok(()) } = command
            && books.orders.get(order).is_some_and(|books| {
                books.order.refunds[usize::from(refund.0)].status == RefundStatus::Dropped
            })
        {
            Self::PaysDroppedRefund
        } else if let Command::Cancel(Cancellation { order, ground: CancellingParty::Buyer, .. }) = command {
            Self::BuyerCancels(*order)
        } else if let Command::RefundOrder { order, amount, .. } = command {
            Self::Reduces(*order, None, *amount)
        } else if let Command::NoteAtGateway { act, .. } = command {
            Self::Gateway(*act)
        } else if let Command::SettleDebt(settlement) = command {
            match settlement.action {
                DebtAction::WriteOff(_) => Self::ForfeitsRefund,
                DebtAction::WriteOffInvoice => Self::WritesOff(settlement.order),
                DebtAction::Retry(_) | DebtAction::PaidOtherwise(_) | DebtAction::InvoicePaid(_) => {
                    Self::Ordinary
                }
            }
        } else if matches!(command, Command::RecoverRefunds { .. } | Command::RecoverPayment(_)) {
            Self::Recovers
        } else {
            Self::Ordinary
        }
    }

    pub(super) fn of_refund_or_recovery(command: &Command) -> Self {
        if let Command::Refund(command) = command {
            match **command {
                RefundCommand::Cancel { refund, .. } => Self::CancelsWithRefund(refund),
                RefundCommand::Reduce { order, ref tickets, amount, .. } => {
                    Self::Reduces(order, tickets[0].index().map(usize::from), amount)
                }
                RefundCommand::Lines { order, ref lines, amount, .. } => {
                    Self::RefundsLine(order, lines[0].into(), amount)
                }
                RefundCommand::Remaining { .. } => {
                    panic!("only the model of baskets cancels whole purchases")
                }
            }
        } else if matches!(command, Command::Recovery(_)) {
            Self::Recovers
        } else if matches!(command, Command::Discarded(_)) {
            Self::Adopts
        } else {
            Self::Ordinary
        }
    }
}

impl Step {
    fn add(&mut self, before: &OrderBooks, after: &OrderBooks) {
        for (old, new) in before.lines.iter().zip(&after.lines) {
            let change = new.open.gross() - old.open.gross();
            match (old.is_sold, new.is_sold) {
                (true, true) => {
                    self.on_sold += change;
                    self.unassigned += old.unassigned;
                }
                (false, false) => self.on_reversed += change,
                (false, true) => {
                    self.sold += new.open.gross();
                    self.discount += old.value - new.open.gross();
                }
                (true, false) => {
                    self.ended.push(LineBooks { reversed: new.reversed, ..*old });
                    self.retained += new.open.gross();
                }
            }
        }
        self.money += after.money.values().sum::<i64>() - before.money.values().sum::<i64>();
        self.balances.charged_back += after.balances.charged_back - before.balances.charged_back;
        self.balances.owed += after.balances.owed - before.balances.owed;
        self.balances.bad_debt += after.balances.bad_debt - before.balances.bad_debt;
        self.balances.forfeited += after.balances.forfeited - before.balances.forfeited;
    }

    pub(super) fn reversed(&self) -> i64 {
        self.ended.iter().map(|line| line.open.gross()).sum()
    }

    /// Returns what the buyer gets for the reversed lines.
    fn returned(&self) -> i64 {
        self.reversed() - self.retained - self.on_sold
    }

    /// Returns the new reductions. Those of replaced lines may move to the new lines.
    pub(super) fn lowered(&self) -> i64 {
        let inherited: i64 = self.ended.iter().map(|line| (line.price - line.open).gross()).sum();
        (self.discount - inherited).max(0)
            - self.on_sold
            - self.on_reversed.min(0)
            - self.balances.forfeited.min(0)
    }

    const fn lowers_only(&self) -> bool {
        self.ended.is_empty() && self.sold == 0 && self.on_sold <= 0 && self.on_reversed <= 0
    }
}

impl World {
    /// Checks a command's effect on one chain. `earlier` has the previous books of the orders that changed.
    pub(super) fn check_policy(
        &mut self,
        first: OrderId,
        earlier: &BTreeMap<OrderId, OrderBooks>,
        intent: Intent,
    ) {
        use marquee_ledger::orders::order::GatewayRefundState::{DisputeLost, DisputeWon, Refunded};
        let after: Vec<OrderBooks> = self.books.chain(first).cloned().collect();
        let before: Vec<&OrderBooks> =
            after.iter().map(|books| earlier.get(&books.order.id).unwrap_or(books)).collect();
        let link = before.iter().zip(&after).find_map(|(old, new)| {
            Some((new.order.id, new.order.successors().get(old.order.successors().len())?.order))
        });
        let exchange = link.map(|(_replaced, new)| new);
        let mut step = Step::default();
        for (old, new) in before.iter().zip(&after) {
            step.add(old, new);
        }
        let mut history = self.books.chains.get(&first).copied().unwrap_or_default();
        let lowered = step.lowered();
        let lost_extras = self.recovery.submitted.cancellations.extras.clone();
        let fees = step.retained + step.on_reversed.max(0);
        let (holds, invariant) = match (intent, exchange) {
            (Intent::Adopts, _) => return self.adopt_code_uses(&after),
            (Intent::Recovers, _) => {
                let abandoned = self.check_recovery(&before, &after, &step, exchange, &mut history);
                let quote = exchange.and_then(|new| self.books.orders[&new].order.replacement());
                history.count_recovered_reductions(&step, abandoned, quote);
                history.recovered.fees += fees;
                (self.is_recovery_agreed(first, history.recovered), Invariant::RecoveryInventsNothing)
            }
            (Intent::Repays(amount), _) => {
                (self.is_exact_repayment(&before, &step, amount, &mut history), Invariant::BuyerLosesNothing)
            }
            (_, Some(new)) => (
                self.is_fair_exchange(new, &step) && !spends_chargeback(&before, &after, new),
                Invariant::ExchangeIsFair,
            ),
            (Intent::Reduces(order, ticket, amount), _) => {
                let books = &earlier[&order];
                let open = ticket.map_or(books.open() + books.balances.forfeited, |ticket| {
                    books.ticket_amounts(ticket)[1]
                });
                let payers = before
                    .iter()
                    .filter(|payer| payer.order.id == order || (payer.was_booked() && books.was_booked()));
                let funds = payers.map(|payer| payer.money.values().sum::<i64>() - payer.balances.owed);
                let is_exact =
                    [lowered; 2] == [step.balances.owed, amount.unwrap_or_else(|| open.min(funds.sum()))];
                (step.lowers_only() && is_exact, Invariant::RefundFollowsPolicy)
            }
            (Intent::RefundsLine(order, line, amount), _) => {
                (refunds_only_line(&before, &after, (order, line), amount), Invariant::RefundFollowsPolicy)
            }
            (Intent::Gateway(Refunded), _) => {
                (step.lowers_only() && step.balances.owed <= 0, Invariant::RefundFollowsPolicy)
            }
            (Intent::PaysDroppedRefund, _) => {
                let debts: i64 = before.iter().map(|books| books.debts()).sum();
                (
                    step.lowers_only() && step.balances.owed == -debts.min(-step.money),
                    Invariant::RefundFollowsPolicy,
                )
            }
            (Intent::Gateway(DisputeLost), _) => {
                (self.is_plain_chargeback(&before, &after, &step), Invariant::LostDisputeCreatesNoRefund)
            }
            (Intent::Gateway(DisputeWon), _) if step.money > 0 => {
                self.reached.insert(if step.sold > 0 { "LateWinRestored" } else { "LateWinRefunded" });
                (undoes_chargeback(&before, &after, &step), Invariant::LateWinUndoesChargeback)
            }
            _ => (self.follows_policy(&before, &after, &step, intent), Invariant::RefundFollowsPolicy),
        };
        self.log_step(first, &step);
        self.require(holds, invariant, &(first, intent, &step, history));
        let keeps_extras = match link {
            Some(link) => self.leaves_no_add_on(&before, &after, link.0),
            None if matches!(intent, Intent::RefundsLine(..)) => true,
            None => keeps_extras(&before, &after, &lost_extras),
        };
        self.require(keeps_extras, Invariant::RefundFollowsPolicy, &(first, &step));

        self.check_bad_debt(&before, &after, &step, intent);
        let may_keep = intent == Intent::ForfeitsRefund || step.balances.forfeited <= 0;
        self.require(may_keep, Invariant::BuyerLosesNothing, &(first, &step));

        if !matches!(intent, Intent::Recovers | Intent::Repays(_)) {
            let agreed = self.agreed.entry(first).or_default();
            agreed.reductions += lowered.max(0);
            agreed.fees += fees;
            history.later_fees += fees;
        }
        history.reduced += match exchange.and_then(|new| self.books.orders[&new].order.replacement()) {
            // A rebooked exchange brings the reductions of its history along.
            Some(quote) => step.discount + (step.reversed() - quote.credit - quote.refund - quote.fee).max(0),
            None if matches!(
                intent,
                Intent::Reduces(..)
                    | Intent::RefundsLine(..)
                    | Intent::Gateway(Refunded)
                    | Intent::Recovers
                    | Intent::PaysDroppedRefund
            ) =>
            {
                lowered.max(0)
            }
            None => 0,
        };
        if let Some(new) = after.iter().map(|books| &books.order).find(|order| Some(order.id) == exchange)
            && self.has_older_prices(new)
        {
            self.inherit_reductions(&earlier[&new.replacement().unwrap().order], new.id);
        }
        self.record_cancellations(&before, &after, intent, exchange);
        self.check_lowest_price(first, history.reduced);
        self.reached.extend((after.len() > 2 && self.is_buyers_only).then_some("BuyerExchangedTwice"));
        self.books.chains.insert(first, history);
    }

    /// Records what the seller gives up by ending tickets: the condition of their group, and their uses of a code.
    fn record_cancellations(
        &mut self,
        before: &[&OrderBooks],
        after: &[OrderBooks],
        intent: Intent,
        exchange: Option<OrderId>,
    ) {
        let ended = ended_tickets(before, after);
        let quote = exchange.and_then(|new| self.books.orders[&new].order.replacement());

        let keeps_condition = quote.map_or(matches!(intent, Intent::BuyerCancels(_)), |quote| {
            quote.by == Actor::Buyer && intent != Intent::Recovers
        });
        if !ended.is_empty() && !keeps_condition {
            self.waive_group_condition(after[0].order.id);
        }
        if let Some(new) = exchange {
            self.inherit_waiver(new);
        } else if matches!(intent, Intent::Ordinary | Intent::CancelsWithRefund(_)) {
            ended.into_iter().for_each(|(order, ticket)| self.return_code_use(order, ticket));
        }
    }

    fn check_bad_debt(&mut self, before: &[&OrderBooks], after: &[OrderBooks], step: &Step, intent: Intent) {
        let first = after[0].order.id;
        let lost = step.balances.bad_debt;
        let holds = if let Intent::WritesOff(order) = intent {
            // A bank transfer that is not charged yet is sold now, and its payments are no longer owed back.
            let unpaid = before.iter().find(|books| books.order.id == order).unwrap().balances;
            lost == unpaid.receivable + unpaid.charged_back + step.sold + step.balances.owed
        } else if intent == Intent::Gateway(GatewayRefundState::Refunded) {
            let refundable = before.iter().zip(after).map(|(old, new)| {
                old.open() + old.debts() + if old.money == new.money { 0 } else { old.balances.forfeited }
            });
            lost == (-step.money - refundable.sum::<i64>()).max(0)
        } else if lost > 0 {
            // The books balance, so the amount is right if nothing else could have covered the payout.
            let booked = || after.iter().filter(|books| books.was_booked());
            let is_voided =
                self.purchases.iter().any(|purchase| purchase.id == first && purchase.is_voided_at_branch);
            self.reached.extend(is_voided.then_some("PaidOutTwice"));
            let has_cause = if matches!(intent, Intent::Recovers | Intent::PaysDroppedRefund) {
                after.iter().all(|books| books.open() == 0 && books.debts() == 0)
            } else {
                is_voided && step.balances.charged_back <= 0 && booked().all(|books| books.debts() == 0)
            };
            has_cause && lost <= -step.money
        } else {
            // A credit settles an order's invoice and chargeback, then its bad debt, and only then becomes a refund.
            let is_refunded = step.balances.owed > 0 && !step.ended.is_empty();
            before.iter().zip(after).filter(|(_old, new)| new.was_booked()).all(|(old, new)| {
                let OpenBalances { receivable, charged_back, bad_debt, .. } = new.balances;
                // A recovery credits the failed refunds first. Its lost refunds may then add a chargeback balance.
                let failed = if intent == Intent::Recovers { failed_gateway_refunds(old, new) } else { 0 };
                let settled = (failed - old.balances.receivable - old.balances.charged_back).max(0);
                (bad_debt == (old.balances.bad_debt - settled).max(0) || receivable + charged_back == 0)
                    && (!is_refunded || receivable + charged_back + bad_debt == 0)
            })
        };
        self.require(holds, Invariant::SellerLosesNothing, &(first, intent, step));
    }

    /// Adds a chain's changes to the last command in the trace.
    fn log_step(&mut self, first: OrderId, step: &Step) {
        let Step { retained, sold, on_sold, on_reversed, money, balances: OpenBalances { owed, .. }, .. } =
            step;
        let command = self.log.pop().unwrap();
        let reversed = step.reversed();
        let other = on_sold + on_reversed;
        let changes = format!(
            "{first:?}: sold {sold}, reversed {reversed}, retained {retained}, other {other}, money {money}, owed {owed}"
        );
        self.log.push(Box::new((command, changes)));
    }

    /// Returns whether a rescheduling entitles the buyer to everything. An exchange keeps that right, unless it was made
    /// below feature level 15.
    pub(super) fn has_full_refund(&self, order: &Order) -> bool {
        let Some(moved) = self.terms.occupancy.and_then(|occupancy| occupancy.moved) else { return false };
        let replaced = order.replacement().filter(|_replacement| order.placed_at_ms >= self.upgraded_at_ms);
        order.performance == PERFORMANCE
            && self.ledger.now_ms < moved.whole_until_ms
            && (order.placed_at_ms < moved.bought_before_ms
                || replaced.is_some_and(|old| self.has_full_refund(&self.books.orders[&old.order].order)))
    }

    /// Returns whether a command that cancels any number of tickets retains, withholds and releases the right amounts.
    fn follows_policy(
        &mut self,
        before: &[&OrderBooks],
        after: &[OrderBooks],
        step: &Step,
        intent: Intent,
    ) -> bool {
        let unit = self.terms.currency.price_step();
        let ended = ended_tickets(before, after);
        let chosen = if let Intent::CancelsWithRefund(amount) = intent { Some(amount) } else { None };
        let assigned = step.unassigned.min(step.reversed() - chosen.unwrap_or(0));
        if (step.discount, step.on_sold) != (0, assigned) {
            return false;
        } else if chosen.is_some() || ended.is_empty() {
            return step.on_reversed == 0 && step.returned() == chosen.unwrap_or(step.reversed());
        }
        let buyers_order =
            after.iter().map(|books| &books.order).find(|order| intent == Intent::BuyerCancels(order.id));
        let policy = buyers_order.filter(|order| !self.has_full_refund(order));
        let fees = policy.map_or_else(|| vec![0; step.ended.len()], |order| policy_fees(order, &step.ended));

        let group = group_of(after, ended[0].0);
        let discount: i64 = group
            .iter()
            .flat_map(|books| {
                books.order.valid_tickets().map(|(index, _ticket)| books.tickets[index].group_discount)
            })
            .sum();
        let earlier: Vec<_> = before
            .iter()
            .filter(|old| group.iter().any(|books| books.order.id == old.order.id))
            .flat_map(|books| &books.lines)
            .filter(|line| line.withheld > 0)
            .collect();
        let (withheld, released) = if discount == 0 {
            (vec![0; fees.len()], earlier.iter().map(|line| line.withheld.min(line.open.gross())).sum())
        } else if buyers_order.is_some() {
            // Percentage fees share the discount, so they are withheld too.
            let refunds = step
                .ended
                .iter()
                .zip(&fees)
                .map(|(line, fee)| line.ticket.map_or(0, |_ticket| line.reversed - fee));
            let ticket_fees: i64 = step
                .ended
                .iter()
                .zip(refunds.clone())
                .filter(|(line, _refund)| !line.is_ticket)
                .map(|(_line, refund)| refund)
                .sum();
            let due = discount + ticket_fees - earlier.iter().map(|line| line.withheld).sum::<i64>();
            self.reached.insert("GroupDiscountWithheld");
            (apportion(due, &Vec::from_iter(refunds), unit), 0)
        } else {
            (free_ticket_shares(before[0], &after[0], &step.ended), 0)
        };
        let mut shares = withheld.iter();
        for (old, new) in before.iter().zip(after) {
            let is_released = discount == 0 && group.iter().any(|books| books.order.id == new.order.id);
            for (old, line) in
                old.lines.iter().zip(&mut self.books.orders.get_mut(&new.order.id).unwrap().lines)
            {
                if old.is_sold && !line.is_sold {
                    line.withheld = *shares.next().unwrap();
                } else if is_released {
                    line.withheld = 0;
                }
            }
        }
        step.retained == fees.iter().chain(&withheld).sum::<i64>() && released + step.on_reversed == 0
    }

    fn is_fair_exchange(&mut self, new: OrderId, step: &Step) -> bool {
        let order = &self.books.orders[&new].order;
        let quote = order.replacement().unwrap();
        let old = &self.books.orders[&quote.order].order;
        if self.has_older_prices(order) {
            // The buyer agreed to a price that ignores reductions, which stay with the tickets.
            self.reached.insert("ExchangeAcrossUpgrade");
            return step.retained == quote.fee.min(step.reversed() - quote.credit).max(0)
                && [step.on_sold, step.on_reversed, step.discount]
                    == [0, 0, (quote.credit - step.reversed()).max(0)];
        }
        let kinds = |order: &Order, tickets: Vec<usize>| {
            let places = tickets.into_iter().map(|index| order.tickets[index].place);
            let mut kinds: Vec<_> = places.map(|seat| (seat.category, seat.concession)).collect();
            kinds.sort_unstable();
            kinds
        };
        let is_same_performance = old.performance == order.performance;
        let is_reseating =
            is_same_performance && kinds(old, quote.indices()) == kinds(order, order.valid_ticket_indices());
        let lacks_add_on = self.terms_of(order.performance).rules().add_ons.is_empty();
        let (ended, replaced): (Vec<LineBooks>, Vec<LineBooks>) =
            step.ended.iter().copied().partition(|line| line.is_add_on && lacks_add_on);
        let surplus = (replaced.iter().map(|line| line.open.gross()).sum::<i64>() - step.sold).max(0);
        let unit = self.terms.currency.price_step();
        let mut fee = 0;
        let mut is_covered = true;
        if quote.by == Actor::Buyer && !self.quotes[&new].has_full_refund {
            // Canceling the new tickets must leave the seller what canceling the old ones would have.
            let lines = &self.books.orders[&new].lines;
            let avoided =
                |parts| cancellation_fee(old, &replaced, parts) - cancellation_fee(old, lines, parts);
            fee = surplus - (surplus - avoided(1)).clamp(0, surplus) / unit * unit;
            // The fee cannot exceed the surplus. If the new lines only round in the buyer's favor, it must cover the
            // unrounded amount.
            is_covered = fee >= avoided(1) || fee * BASIS_POINTS >= avoided(BASIS_POINTS);
            self.reached.extend((fee < avoided(1)).then_some("ExchangeRoundedForBuyer"));
            fee += cancellation_fee(old, &ended, 1) / unit * unit;
        }
        self.reached.extend((!is_same_performance).then_some("ExchangeAcrossPerformances"));
        self.reached.extend((!ended.is_empty()).then_some("AddOnNotOffered"));
        self.reached.extend(is_reseating.then_some("Reseated"));
        [step.on_sold, step.on_reversed, step.discount] == [0; 3]
            && (step.retained, step.reversed()) == (quote.fee, quote.credit + quote.refund + quote.fee)
            && step.retained == fee
            && is_covered
            && (!is_reseating || (step.sold, step.retained) == (step.reversed(), 0))
    }

    /// An exchange reverses the add-ons of the performance that it leaves without a valid ticket. Outside the replaced
    /// order, it reverses nothing else.
    fn leaves_no_add_on(&self, before: &[&OrderBooks], after: &[OrderBooks], replaced: OrderId) -> bool {
        let performance = self.books.orders[&replaced].order.performance;
        let is_left = after.iter().all(|books| {
            books.order.performance != performance || books.order.valid_tickets().next().is_none()
        });
        before.iter().zip(after).all(|(old, new)| {
            let mut sold = new.lines.iter().enumerate().filter(|(index, _line)| old.lines[*index].is_sold);
            sold.all(|(index, line)| {
                if is_left && line.is_add_on && new.order.performance == performance {
                    !self.is_line_sold(new.order.id, index)
                } else {
                    line.is_sold || new.order.id == replaced
                }
            })
        })
    }

    /// Refunds that no gateway is working on stay owed less the chargeback, and used tickets stay valid.
    fn is_plain_chargeback(&mut self, before: &[&OrderBooks], after: &[OrderBooks], step: &Step) -> bool {
        let debts: i64 = before.iter().map(|books| books.debts()).sum();
        let Some((old, payer)) = before.iter().zip(after).find(|(old, new)| old.money != new.money) else {
            return step.lowers_only() && step.lowered() == 0 && step.balances == OpenBalances::default();
        };
        // A refund that the gateway is working on will fail, and then covers its part.
        let uncovered =
            (-step.money - debts - (payer.balances.owed - old.balances.charged_back).max(0)).max(0);
        let is_used = |order: OrderId, ticket: usize| {
            self.admissions
                .iter()
                .any(|one| one.is_reported && !one.is_undone && one.scan.ticket == order.ticket(ticket as u8))
        };
        let mut paid_for = after
            .iter()
            .filter(|books| predecessors(after, books.order.id).any(|old| old.order.id == payer.order.id));
        let leaves_unused = paid_for
            .any(|books| books.order.valid_tickets().any(|(index, _ticket)| !is_used(books.order.id, index)));
        let cancels_used =
            ended_tickets(before, after).into_iter().any(|(order, ticket)| is_used(order, ticket));
        self.reached.extend((step.retained > 0).then_some("PartialChargeback"));
        self.reached.extend((step.balances.owed < 0).then_some("ChargebackPaidRefund"));
        step.balances.owed == -debts.min(-step.money)
            && step.returned() == if leaves_unused { uncovered } else { uncovered.min(step.reversed()) }
            && (uncovered > 0 || step.ended.is_empty())
            && [step.on_sold, step.on_reversed, step.sold] == [0; 3]
            && !cancels_used
    }
}

/// Returns what an order's policy refunds of an amount, before rounding to the currency's step.
pub(super) fn policy_refund(order: &Order, rule: LineRefund, amount: i64) -> i64 {
    let half = if order.refund_policy.halves_up { 5_000 } else { 0 };
    match rule {
        LineRefund::ByPolicy => (amount * i64::from(order.refund_policy.share_basis_points) + half) / 10_000,
        LineRefund::Refunded => amount,
        LineRefund::Retained => 0,
    }
}

/// Returns what an order's policy keeps of the lines, with each line rounded to 1/`parts` of a minor unit and in that
/// unit. With [`BASIS_POINTS`] parts, nothing is rounded.
fn cancellation_fee(order: &Order, lines: &[LineBooks], parts: i64) -> i64 {
    let amounts = lines.iter().map(|line| (line.refund, line.open.gross() * parts));
    amounts.map(|(rule, amount)| amount - policy_refund(order, rule, amount)).sum()
}

/// Returns what the policy keeps of each line. The whole refund is rounded up to the currency's step.
fn policy_fees(order: &Order, lines: &[LineBooks]) -> Vec<i64> {
    let fees = Vec::from_iter(
        lines.iter().map(|line| line.reversed - policy_refund(order, line.refund, line.reversed)),
    );
    let step = order.currency.price_step();
    let sum = fees.iter().sum::<i64>();
    let lowered =
        Vec::from_iter(fees.iter().zip(apportion(sum % step, &fees, 1)).map(|(fee, part)| fee - part));
    round_shares(&lowered, step, sum / step).into_iter().map(|steps| steps * step).collect()
}

/// Returns the tickets that a command canceled or replaced, including those that it also booked.
pub(super) fn ended_tickets(before: &[&OrderBooks], after: &[OrderBooks]) -> Vec<(OrderId, usize)> {
    let is_void =
        |books: &OrderBooks, index: usize| books.order.tickets[index].status == TicketStatus::Cancelled;
    let mut tickets = Vec::new();
    for (old, new) in before.iter().zip(after).filter(|(_old, new)| new.was_booked()) {
        let ended = (0..new.tickets.len()).filter(|index| !is_void(old, *index) && is_void(new, *index));
        tickets.extend(ended.map(|index| (new.order.id, index)));
    }
    tickets
}

/// Returns an order, followed by those that it replaced directly or indirectly.
fn predecessors(chain: &[OrderBooks], order: OrderId) -> impl Iterator<Item = &OrderBooks> {
    let find = move |id| chain.iter().find(|books| books.order.id == id);
    std::iter::successors(find(order), move |books| find(books.order.replacement()?.order))
}

/// Returns whether an exchange gives credit for tickets whose money a chargeback has taken back.
fn spends_chargeback(before: &[&OrderBooks], after: &[OrderBooks], new: OrderId) -> bool {
    predecessors(after, new).any(|payer| {
        before.iter().any(|books| books.order.id == payer.order.id && books.balances.charged_back > 0)
    })
}

/// Returns the orders over which exchanges have spread an order's group, if that forbids partial returns.
pub(super) fn group_of(chain: &[OrderBooks], order: OrderId) -> Vec<&OrderBooks> {
    let is_group = |books: &&OrderBooks| {
        books.order.pricing.as_ref().is_some_and(|pricing| pricing.forbids_partial_returns)
    };
    let first = |id| predecessors(chain, id).take_while(is_group).last().map(|books| books.order.id);
    chain.iter().filter(|books| first(order).is_some() && first(books.order.id) == first(order)).collect()
}

/// Returns the canceled tickets' share of a group's free tickets that stay valid. Only the older rules did not spread
/// such a discount.
fn free_ticket_shares(before: &OrderBooks, after: &OrderBooks, ended: &[LineBooks]) -> Vec<i64> {
    let lines = ticket_lines(&after.order);
    let free = after
        .order
        .valid_tickets()
        .filter(|(index, _ticket)| lines.get(*index).is_some_and(|line| line.amount() == 0));
    let free: i64 = free.map(|(index, _ticket)| after.tickets[index].group_discount).sum();
    let total: i64 = lines.iter().map(|line| line.list_price).sum();
    let step = after.order.currency.price_step();
    let is_own = before.order.tickets != after.order.tickets;
    ended
        .iter()
        .map(
            |line| {
                if is_own && line.is_ticket { line.reversed * free / total.max(1) / step * step } else { 0 }
            },
        )
        .collect()
}

/// An add-on ends only with the last ticket of its performance, and an order fee or donation with that of the purchase.
/// A recovery also ends the `lost` kinds, which had ended by this rule when its refunds were requested.
fn keeps_extras(before: &[&OrderBooks], after: &[OrderBooks], lost: &[Discriminant<LineKind>]) -> bool {
    before.iter().zip(after).all(|(old, new)| {
        let mut ended = new.order.lines().iter().enumerate().filter(|(index, line)| {
            line.ticket().is_none() && old.lines[*index].is_sold && !new.lines[*index].is_sold
        });
        ended.all(|(_index, line)| {
            let mut valid = after.iter().filter(|books| books.order.valid_tickets().next().is_some());
            lost.contains(&discriminant(&line.kind))
                || valid.all(|books| {
                    matches!(line.kind, LineKind::AddOn { .. })
                        && books.order.performance != new.order.performance
                })
        })
    })
}

/// The money first pays the chargeback balance. Each ticket that a chargeback canceled is then valid at its earlier value,
/// or else keeps its charges while another chargeback stands, and costs nothing once none does.
fn undoes_chargeback(before: &[&OrderBooks], after: &[OrderBooks], step: &Step) -> bool {
    let is_settled = |(old, new): (&&OrderBooks, &OrderBooks)| {
        let is_lost = |ticket: usize| {
            old.order.tickets[ticket].is_charged_back
                && new.order.tickets[ticket].status != TicketStatus::Valid
        };
        new.lines
            .iter()
            .all(|line| line.open.gross() == 0 || !(line.is_charged_back || line.ticket.is_some_and(is_lost)))
    };
    let has_other = after.iter().any(|books| books.order.is_charged_back());
    let unpaid: i64 = before.iter().map(|books| books.balances.charged_back).sum();
    step.ended.is_empty()
        && step.balances.charged_back == -unpaid.min(step.money - step.on_reversed)
        && [step.on_sold, step.discount] == [0; 2]
        && if has_other { step.on_reversed == 0 } else { before.iter().zip(after).all(is_settled) }
}

/// Returns the money that came back because refunds which the gateway had reported as paid have failed.
fn failed_gateway_refunds(old: &OrderBooks, new: &OrderBooks) -> i64 {
    let entries = old.order.refunds.iter().zip(&new.order.refunds);
    let failed = entries.filter(|(before, after)| {
        matches!(before.status, RefundStatus::AtGateway { act: GatewayRefundState::Refunded, .. })
            && matches!(after.status, RefundStatus::AtGateway { act: GatewayRefundState::RefundFailed, .. })
    });
    failed.map(|(before, _after)| before.amount).sum()
}
