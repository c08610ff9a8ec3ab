//! The seller's rules from feature level 15 on: what each command may do to the charges, and the least that a buyer
//! pays after any sequence of their own actions.

use std::collections::BTreeMap;

use marquee_ledger::command::{Cancellation, CancellingParty};
use marquee_ledger::commerce::RefundCommand;
use marquee_ledger::debts::DebtAction;
use marquee_ledger::history::Actor;
use marquee_ledger::order::{GatewayRefundState, OrderStatus, TicketStatus};
use marquee_ledger::pricing::{LineKind, LineRefund, OrderLine, TierEnd};
use marquee_ledger::{Command, ExtendedCommand, Order, OrderId};

use super::books::{LineBooks, OpenBalances, OrderBooks};
use super::checkout::{CODE_DISCOUNT, TIER_DISCOUNT};
use super::oracle::Invariant;
use super::world::World;

/// 100 % in millionths.
const WHOLE: i64 = 1_000_000;

/// The effect on money that a command asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Intent {
    Refused,
    /// Sells and exchanges at the agreed price, and returns all that is open of a canceled line.
    Ordinary,
    BuyerCancels(OrderId),
    CancelsWithRefund(i64),
    Reduces(Option<i64>),
    Gateway(GatewayRefundState),
    ForfeitsRefund,
    WritesOff(OrderId),
    Recovers,
    /// The caller compares the result with the discarded history.
    Adopts,
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ChainHistory {
    /// How far staff, a bank, a rescheduling or older rules have lowered the least that the buyer pays.
    granted: Shortfall,
    /// Refunds that name no ticket, and so count against the next one that is canceled.
    pub(super) unassigned: i64,
    /// The discount that the rest of a group lost. It comes back with the group's last ticket.
    withheld: i64,
    /// The part of `withheld` that other refunds may have returned, or that a chosen refund or a chargeback settled.
    withheld_settled: i64,
    recovered: Agreed,
}

/// How far a chain's charges are below the published terms. Negative if they are above.
#[derive(Clone, Copy, Debug, Default)]
struct Shortfall {
    /// Compared with the best offer for the valid tickets.
    price: i64,
    /// Compared with the fee for canceling the first order.
    fee: i64,
}

/// The amounts that a chain's seller gave up or kept. A recovery may book no others.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Agreed {
    pub(super) reductions: i64,
    pub(super) fees: i64,
    has_ended_extras: bool,
}

/// One command's changes to a chain.
#[derive(Debug, Default)]
struct Step {
    /// The reversed lines, as they were before.
    ended: Vec<LineBooks>,
    /// The part of them that the seller keeps.
    retained: i64,
    /// The open amount of the newly sold lines, and how far it is below their value.
    sold: i64,
    discount: i64,
    /// The change to the lines that stay sold, and to those that stay reversed.
    on_sold: i64,
    on_reversed: i64,
    money: i64,
    balances: OpenBalances,
}

impl Intent {
    pub(super) fn of(command: &Command) -> Self {
        if let Command::Cancel(Cancellation { order, ground: CancellingParty::Buyer, .. }) = command {
            Self::BuyerCancels(*order)
        } else if let Command::RefundOrder { amount, .. } = command {
            Self::Reduces(*amount)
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

    pub(super) fn of_extended(command: &ExtendedCommand) -> Self {
        if let ExtendedCommand::Refund(command) = command {
            match **command {
                RefundCommand::Cancel { refund, .. } => Self::CancelsWithRefund(refund),
                RefundCommand::Reduce { amount, .. } => Self::Reduces(amount),
                _ => panic!("the model lacks {command:?}"),
            }
        } else if matches!(command, ExtendedCommand::Recovery(_)) {
            Self::Recovers
        } else if matches!(command, ExtendedCommand::Discarded(_)) {
            Self::Adopts
        } else {
            Self::Ordinary
        }
    }
}

impl ChainHistory {
    /// Returns whether the withheld discount is back once the group has no ticket left.
    fn releases_discount(&mut self, chain: &[OrderBooks], step: &Step, intent: Intent) -> bool {
        let (cancels, has_group) =
            (matches!(intent, Intent::BuyerCancels(_) | Intent::Ordinary), chain.iter().any(is_group));
        let settled = match (cancels, has_group) {
            (true, true) => step.on_sold.max(0),
            (true, false) => 0,
            (false, true) => -step.on_reversed.min(0),
            (false, false) => self.withheld,
        };
        self.withheld_settled = (self.withheld_settled + settled).min(self.withheld);
        has_group || self.withheld == self.withheld_settled
    }
}

impl Step {
    fn add(&mut self, before: &OrderBooks, after: &OrderBooks) {
        for (old, new) in before.lines.iter().zip(&after.lines) {
            let change = new.open.gross() - old.open.gross();
            match (old.is_sold, new.is_sold) {
                (true, true) => self.on_sold += change,
                (false, false) => self.on_reversed += change,
                (false, true) => {
                    self.sold += new.open.gross();
                    self.discount += old.value - new.open.gross();
                }
                (true, false) => {
                    self.ended.push(*old);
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

    fn reversed(&self) -> i64 {
        self.ended.iter().map(|line| line.open.gross()).sum()
    }

    /// Returns what the buyer gets for the reversed lines.
    fn returned(&self) -> i64 {
        self.reversed() - self.retained - self.on_sold
    }

    /// Returns the new reductions. Those of replaced lines may move to the new lines.
    fn lowered(&self) -> i64 {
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
        use GatewayRefundState::{DisputeLost, DisputeWon, Refunded};
        let after: Vec<OrderBooks> = self.books.chain(first).cloned().collect();
        let before: Vec<&OrderBooks> =
            after.iter().map(|books| earlier.get(&books.order.id).unwrap_or(books)).collect();
        let (mut step, mut exchange) = (Step::default(), None);
        for (old, new) in before.iter().zip(&after) {
            step.add(old, new);
            let successor = new.order.successors().get(old.order.successors().len());
            exchange = exchange.or(successor.map(|successor| successor.order));
        }
        let mut history = self.books.chains.get(&first).copied().unwrap_or_default();
        let is_cancellation = step.discount == 0
            && (0..=history.unassigned.min(step.reversed())).contains(&step.on_sold)
            && (0..=history.withheld).contains(&-step.on_reversed);
        let lowered = step.lowered();
        let fees = step.retained + step.on_reversed.max(0);
        let (holds, invariant) = match (intent, exchange) {
            (Intent::Adopts, _) => return,
            (Intent::Recovers, _) => {
                let agreed = self.recovery_limits(first);
                history.recovered.reductions += lowered + step.balances.bad_debt;
                history.recovered.fees += fees;
                history.unassigned += lowered.max(0);
                let Agreed { reductions, fees, .. } = history.recovered;
                (reductions <= agreed.reductions && fees <= agreed.fees, Invariant::RecoveryInventsNothing)
            }
            (_, Some(new)) => (self.is_fair_exchange(new, &step), Invariant::ExchangeIsFair),
            (Intent::BuyerCancels(order), _) => (
                is_cancellation && self.follows_policy(order, &after, &step, &mut history),
                Invariant::RefundFollowsPolicy,
            ),
            (Intent::CancelsWithRefund(amount), _) => {
                (is_cancellation && step.returned() == amount, Invariant::RefundFollowsPolicy)
            }
            (Intent::Reduces(amount), _) => {
                let is_exact = [lowered; 2] == [step.balances.owed, amount.unwrap_or(lowered)];
                (step.lowers_only() && is_exact, Invariant::RefundFollowsPolicy)
            }
            (Intent::Gateway(Refunded), _) => {
                history.unassigned += lowered;
                (step.lowers_only() && step.balances.owed <= 0, Invariant::RefundFollowsPolicy)
            }
            (Intent::Gateway(DisputeLost), _) => {
                (self.is_plain_chargeback(&before, &after, &step), Invariant::LostDisputeCreatesNoRefund)
            }
            (Intent::Gateway(DisputeWon), _) if step.money > 0 => {
                self.reached.insert(if step.sold > 0 { "LateWinRestored" } else { "LateWinRefunded" });
                (undoes_chargeback(&before, &after, &step), Invariant::LateWinUndoesChargeback)
            }
            _ => {
                history.withheld += step.retained + step.on_reversed;
                // A withheld discount comes back, so it does not offset the fee that the seller waives.
                history.granted.fee += step.retained + step.on_reversed;
                (
                    is_cancellation && step.retained <= self.free_ticket_value(first),
                    Invariant::RefundFollowsPolicy,
                )
            }
        };
        self.log_step(first, &step);
        self.require(holds, invariant, &(first, intent, &step, history));
        let has_ticket = after.iter().any(|books| books.order.valid_tickets().next().is_some());
        let ends_extras = exchange.is_none() && step.ended.iter().any(|line| line.ticket.is_none());
        let repeats_history = intent == Intent::Recovers && self.recovery_limits(first).has_ended_extras;
        let keeps_extras = !has_ticket || !ends_extras || repeats_history;
        self.require(keeps_extras, Invariant::RefundFollowsPolicy, &(first, &step));

        self.check_bad_debt(&before, &after, &step, intent);
        let may_keep = intent == Intent::ForfeitsRefund || step.balances.forfeited <= 0;
        self.require(may_keep, Invariant::BuyerLosesNothing, &(first, &step));

        if intent != Intent::Recovers {
            let agreed = self.agreed.entry(first).or_default();
            agreed.reductions += lowered.max(0);
            agreed.has_ended_extras |= ends_extras && intent != Intent::Gateway(DisputeLost);
            agreed.fees += fees;
        }
        let is_released = history.releases_discount(&after, &step, intent);
        self.require(is_released, Invariant::RefundFollowsPolicy, &(first, &step, history));
        // A recovery can sell and cancel an order in one step, which changes no line's status.
        if step.sold > 0 || !step.ended.is_empty() || lowered > 0 || intent == Intent::Recovers {
            let (old, new) = (self.shortfall(&before), self.shortfall(&Vec::from_iter(&after)));
            let (waives_price, waives_fee) = self.waived_terms(intent, exchange, &step);
            let is_reduction = matches!(intent, Intent::Reduces(_) | Intent::Gateway(_) | Intent::Recovers);
            let reduced = if is_reduction { lowered.max(0) } else { 0 };
            let grant = |granted: i64, is_waived, old: i64, new: i64| {
                if is_waived { (granted + reduced.max(new - old)).max(new) } else { granted + reduced }
            };
            history.granted = Shortfall {
                price: grant(history.granted.price, waives_price, old.price, new.price),
                fee: grant(history.granted.fee, waives_fee, old.fee, new.fee),
            };
            self.check_lowest_price(&after, new, history.granted);
        }
        self.books.chains.insert(first, history);
    }

    /// Records what the older rules have granted to a chain at the upgrade.
    pub(super) fn open_chain(&mut self, first: OrderId) {
        let chain: Vec<_> = self.books.chain(first).collect();
        if matches!(chain[0].order.status, OrderStatus::Booked | OrderStatus::Cancelled) {
            let Shortfall { price, fee } = self.shortfall(&chain);
            let history = self.books.chains.entry(first).or_default();
            history.granted =
                Shortfall { price: price.max(history.unassigned), fee: fee.max(history.unassigned) };
        }
    }

    /// Returns whether a step may leave a discount that is no longer earned, and whether it may waive a cancellation fee.
    fn waived_terms(&self, intent: Intent, exchange: Option<OrderId>, step: &Step) -> (bool, bool) {
        let order = |id: OrderId| &self.books.orders[&id].order;
        match (intent, exchange.map(order)) {
            (Intent::Recovers | Intent::Gateway(GatewayRefundState::DisputeWon), _) => (true, true),
            (_, Some(new)) => {
                let quote = new.replacement().unwrap();
                let is_waived = quote.by != Actor::Buyer || self.has_older_prices(new);
                (is_waived, is_waived || self.has_full_refund(order(quote.order)))
            }
            (Intent::BuyerCancels(id), None) => (false, self.has_full_refund(order(id))),
            _ => (!step.ended.is_empty(), !step.ended.is_empty()),
        }
    }

    fn has_older_prices(&self, order: &Order) -> bool {
        order.pricing.as_ref().is_none_or(|pricing| pricing.priced_at_ms < self.upgraded_at_ms)
    }

    fn check_bad_debt(&mut self, before: &[&OrderBooks], after: &[OrderBooks], step: &Step, intent: Intent) {
        let (first, lost) = (after[0].order.id, step.balances.bad_debt);
        let holds = if let Intent::WritesOff(order) = intent {
            // A bank transfer that is not charged yet is sold now, and its payments are no longer owed back.
            let unpaid = before.iter().find(|books| books.order.id == order).unwrap().balances;
            lost == unpaid.receivable + unpaid.charged_back + step.sold + step.balances.owed
        } else if intent == Intent::Gateway(GatewayRefundState::Refunded) {
            let refundable = before.iter().zip(after).map(|(old, new)| {
                let debts: i64 = old.order.debts().iter().map(|debt| debt.amount).sum();
                old.open() + debts + if old.money == new.money { 0 } else { old.balances.forfeited }
            });
            lost == (-step.money - refundable.sum::<i64>()).max(0)
        } else if intent == Intent::Recovers {
            // `recovery_limits` bounds it together with the reductions.
            return;
        } else {
            let is_voided =
                self.purchases.iter().any(|purchase| purchase.id == first && purchase.is_voided_at_branch);
            self.reached.extend((lost > 0).then_some("PaidOutTwice"));
            lost <= if is_voided { -step.money.min(0) } else { 0 }
        };
        self.require(holds, Invariant::SellerLosesNothing, &(first, intent, step));
    }

    /// Adds a chain's changes to the last command in the trace.
    fn log_step(&mut self, first: OrderId, step: &Step) {
        let Step { retained, sold, on_sold, on_reversed, money, balances: OpenBalances { owed, .. }, .. } =
            step;
        let (command, reversed, other) = (self.log.pop().unwrap(), step.reversed(), on_sold + on_reversed);
        let changes = format!(
            "{first:?}: sold {sold}, reversed {reversed}, retained {retained}, other {other}, money {money}, owed {owed}"
        );
        self.log.push(Box::new((command, changes)));
    }

    /// Returns what the published policy refunds of an amount, before rounding to the currency's step.
    fn policy_refund(&self, line: &LineBooks, amount: i64) -> i64 {
        let half = if line.halves_up { 5_000 } else { 0 };
        match line.refund {
            LineRefund::ByPolicy => {
                (amount * i64::from(self.terms.refund.share_basis_points) + half) / 10_000
            }
            LineRefund::Refunded => amount,
            LineRefund::Retained => 0,
        }
    }

    /// Returns whether a rescheduling entitles the buyer to everything. An exchange keeps that right, unless it was made
    /// below feature level 15.
    fn has_full_refund(&self, order: &Order) -> bool {
        let Some(moved) = self.terms.occupancy.and_then(|occupancy| occupancy.moved) else { return false };
        let replaced = order.replacement().filter(|_replacement| order.placed_at_ms >= self.upgraded_at_ms);
        self.ledger.now_ms < moved.whole_until_ms
            && (order.placed_at_ms < moved.bought_before_ms
                || replaced.is_some_and(|old| self.has_full_refund(&self.books.orders[&old.order].order)))
    }

    /// Returns the list price of a group's valid free tickets. Only the older rules did not spread such a discount, so
    /// its share is withheld when the tickets that earned it are returned.
    fn free_ticket_value(&self, first: OrderId) -> i64 {
        let order = &self.books.orders[&first].order;
        let is_valid = |line: &OrderLine| {
            line.ticket().is_some_and(|index| order.tickets[index].status == TicketStatus::Valid)
        };
        let free =
            order.lines().iter().filter(|line| line.name == "Group" && line.amount() == 0 && is_valid(line));
        free.map(|line| line.list_price).sum()
    }

    fn follows_policy(
        &mut self,
        order: OrderId,
        chain: &[OrderBooks],
        step: &Step,
        history: &mut ChainHistory,
    ) -> bool {
        let order = &self.books.orders[&order].order;
        let (is_full, unit) = (self.has_full_refund(order), self.terms.currency.price_step());
        let granted: i64 = step.ended.iter().map(|line| self.policy_refund(line, line.open.gross())).sum();
        let granted =
            if is_full { step.reversed() } else { ((granted + unit - 1) / unit * unit).min(step.reversed()) };
        let (breaks_group, missing) = (chain.iter().any(is_group), granted - step.returned());
        history.withheld += step.on_reversed + if breaks_group { missing } else { 0 };
        self.reached.extend((breaks_group && missing > 0).then_some("GroupDiscountWithheld"));
        missing >= 0 && (breaks_group || missing <= step.on_sold)
    }

    fn is_fair_exchange(&mut self, new: OrderId, step: &Step) -> bool {
        let order = &self.books.orders[&new].order;
        let quote = order.replacement().unwrap();
        let old = &self.books.orders[&quote.order].order;
        if self.has_older_prices(order) {
            // The buyer agreed to a price that ignores reductions, which stay with the tickets.
            self.reached.insert("ExchangeAcrossUpgrade");
            return step.retained <= quote.fee && step.discount == (quote.credit - step.reversed()).max(0);
        }
        let kinds = |order: &Order, tickets: Vec<usize>| {
            let places = tickets.into_iter().map(|index| order.tickets[index].place);
            let mut kinds: Vec<_> = places.map(|seat| (seat.category, seat.concession)).collect();
            kinds.sort_unstable();
            kinds
        };
        let is_reseating = kinds(old, quote.indices()) == kinds(order, order.valid_ticket_indices());
        let refundable: i64 = step.ended.iter().map(|line| self.policy_refund(line, line.open.gross())).sum();
        let fee_max = step.reversed() - refundable + self.terms.currency.price_step() - 1;
        self.reached.extend(is_reseating.then_some("Reseated"));
        [step.on_sold, step.on_reversed, step.discount] == [0; 3]
            && (step.retained, step.reversed()) == (quote.fee, quote.credit + quote.refund + quote.fee)
            && step.retained <= if quote.by == Actor::Buyer { fee_max } else { 0 }
            && (!is_reseating || (step.sold, step.retained) == (step.reversed(), 0))
    }

    /// Refunds that no gateway is working on stay owed less the chargeback, and used tickets stay valid.
    fn is_plain_chargeback(&mut self, before: &[&OrderBooks], after: &[OrderBooks], step: &Step) -> bool {
        let debts: i64 = before.iter().flat_map(|books| books.order.debts()).map(|debt| debt.amount).sum();
        let cancels_used =
            self.admissions.iter().filter(|one| one.is_reported && !one.is_undone).any(|one| {
                before.iter().zip(after).any(|(old, new)| {
                    old.order.id == one.scan.ticket.order()
                        && old.order.tickets[one.ticket].status != new.order.tickets[one.ticket].status
                })
            });
        self.reached.extend((step.retained > 0).then_some("PartialChargeback"));
        self.reached.extend((step.balances.owed < 0).then_some("ChargebackPaidRefund"));
        step.balances.owed == -debts.min(-step.money)
            && step.returned() <= step.balances.owed - step.money
            && [step.on_sold, step.on_reversed, step.sold] == [0; 3]
            && !cancels_used
    }

    /// Apart from the amounts granted, the seller has at least the best offer for the valid tickets, and at least the fee
    /// for canceling the first order. Each rounding may favor the buyer by one unit.
    fn check_lowest_price(&mut self, chain: &[OrderBooks], shortfall: Shortfall, granted: Shortfall) {
        let original = &chain[0].order;
        let rounding = 2 * self.terms.currency.price_step() * original.tickets.len() as i64;
        let (is_comp, details) = (original.total == 0, (original.id, shortfall, granted));
        self.reached.extend((chain.len() > 2 && granted.fee == 0).then_some("BuyerExchangedTwice"));
        self.require(
            is_comp || shortfall.price <= granted.price + rounding,
            Invariant::BuyerPaysOfferedPrice,
            &details,
        );
        self.require(shortfall.fee <= granted.fee + rounding, Invariant::RefundFollowsPolicy, &details);
    }

    fn shortfall(&self, chain: &[&OrderBooks]) -> Shortfall {
        let (original, rules) = (chain[0], self.terms.rules());
        let pricing = original.order.pricing.as_ref();
        let priced_at_ms = pricing.map_or(original.order.placed_at_ms, |pricing| pricing.priced_at_ms);
        let is_early =
            rules.tiers.iter().any(|tier| matches!(tier.ends, TierEnd::At(end_ms) if priced_at_ms < end_ms));
        // The books from before a step list the tickets of a new order as valid, but not yet as sold.
        let is_unsold = |line: &&LineBooks| !line.is_sold && line.price.gross() > 0;
        let tickets = chain.iter().flat_map(|books| {
            books.order.valid_tickets().filter(move |(index, _ticket)| {
                books.lines.iter().filter(is_unsold).all(|line| line.ticket != Some(*index))
            })
        });
        let mut prices: Vec<i64> = tickets
            .map(|(_index, ticket)| {
                let kind = (ticket.place.category, ticket.place.concession);
                let price = self.terms.prices.iter().find(|price| (price.category, price.concession) == kind);
                price.unwrap().amount - if is_early { TIER_DISCOUNT } else { 0 }
            })
            .collect();
        prices.sort_unstable();

        let group_saving = |prices: &[i64]| -> i64 {
            let Some(group) = rules.group_discounts.first() else { return 0 };
            let (size, percent) = (usize::from(group.min_tickets), i64::from(group.percent.0));
            let all: i64 = prices.iter().sum();
            match (group.allows_partial_returns && original.order.tickets.len() >= size, group.cheapest) {
                (false, _) if prices.len() < size => 0,
                (_, 0) => all * percent,
                (true, _) => all * percent / size as i64,
                (false, _) => prices[prices.len() - size] * percent,
            }
        };
        let uses = pricing.and_then(|pricing| pricing.code.as_ref()).map_or(0, |code| code.tickets as usize);
        let savings = (0..1_u32 << prices.len()).filter(|set| set.count_ones() as usize <= uses).map(|set| {
            let others: Vec<i64> =
                (0..prices.len()).filter(|index| set >> index & 1 == 0).map(|index| prices[index]).collect();
            (prices.iter().sum::<i64>() - others.iter().sum::<i64>()) * i64::from(CODE_DISCOUNT.0)
                + group_saving(&others)
        });
        let added_tax = chain.iter().map(|books| {
            let tax = books.order.pricing.as_ref().and_then(|pricing| pricing.tax);
            tax.filter(|tax| !tax.is_included).map_or(0, |tax| i64::from(tax.rate.0))
        });
        let offered = (prices.iter().sum::<i64>() - savings.max().unwrap() / WHOLE)
            * (WHOLE + added_tax.min().unwrap())
            / WHOLE;

        let lines = || chain.iter().flat_map(|books| &books.lines);
        let ordered = chain.iter().flat_map(|books| books.lines.iter().zip(books.order.lines()));
        let extras =
            ordered.filter(|(line, ordered)| line.is_sold && !matches!(ordered.kind, LineKind::Ticket(_)));
        let paid = lines().map(|line| line.open.gross()).sum::<i64>()
            - extras.map(|(line, _ordered)| line.open.gross()).sum::<i64>();
        let fee_of = |line: &LineBooks, amount| amount - self.policy_refund(line, amount);
        // An order that never got its tickets has no cancellation fee.
        let was_booked = matches!(original.order.status, OrderStatus::Booked | OrderStatus::Cancelled);
        let charged = original.lines.iter().filter(|line| was_booked || line.is_sold);
        let fee: i64 = charged.map(|line| fee_of(line, line.price.gross())).sum();
        let kept: i64 = lines()
            .map(|line| if line.is_sold { fee_of(line, line.open.gross()) } else { line.open.gross() })
            .sum();
        // The older rules did not spread a group's discount, so it may stay with a single ticket.
        let older = chain.iter().filter(|books| self.has_older_prices(&books.order));
        let grouped = older.flat_map(|books| books.order.lines()).filter(|line| line.name == "Group");
        let unspread: i64 = grouped.map(|line| line.discount).sum();
        Shortfall { price: (offered - unspread).max(0) - paid, fee: fee - kept }
    }
}

/// Returns whether the order has a valid ticket of a group that forbids partial returns.
fn is_group(books: &OrderBooks) -> bool {
    books.order.valid_tickets().next().is_some()
        && books.order.pricing.as_ref().is_some_and(|pricing| pricing.forbids_partial_returns)
}

/// The money first pays the chargeback balance. Each ticket that a chargeback canceled is then valid at its earlier value,
/// or else keeps its charges while another chargeback stands, and costs nothing once none does.
fn undoes_chargeback(before: &[&OrderBooks], after: &[OrderBooks], step: &Step) -> bool {
    let is_settled = |(old, new): (&&OrderBooks, &OrderBooks)| {
        let is_lost = |ticket: usize| {
            old.order.tickets[ticket].is_charged_back
                && new.order.tickets[ticket].status != TicketStatus::Valid
        };
        new.lines.iter().all(|line| line.open.gross() == 0 || !line.ticket.is_some_and(is_lost))
    };
    let has_other = after.iter().any(|books| books.order.is_charged_back());
    let unpaid: i64 = before.iter().map(|books| books.balances.charged_back).sum();
    step.ended.is_empty()
        && step.balances.charged_back == -unpaid.min(step.money - step.on_reversed)
        && [step.on_sold, step.discount] == [0; 2]
        && if has_other { step.on_reversed == 0 } else { before.iter().zip(after).all(is_settled) }
}
