//! Ticket cancellations and refunds.
//!
//! **Postings** (debits are positive, and each row sums to zero):
//!
//! | event | Gateway | Sales | Fees | Goodwill | Owed |
//! |---|---|---|---|---|---|
//! | payment captured, seats booked | +total | −total | | | |
//! | payment captured, seats unavailable | +amount | | | | −amount |
//! | tickets cancelled | | +price | −(price − due) | −(due − back) | −back |
//! | goodwill refund requested | | | | +amount | −amount |
//! | refund settled | −amount | | | | +amount |
//! | refund failed | | | | −amount | +amount |
//! | settled refund reversed | +amount | | | −amount | |
//! | failed refund later succeeded | −amount | | | +amount | |
//!
//! `due` is the part of the price that the refund policy or the seller grants. `back` is `due` capped at the
//! order's remaining refundable amount, which earlier goodwill refunds reduce. A buyer is therefore never
//! refunded more than they paid.

use redb::ReadableTable;

use super::state_updates::{FREE_SEAT, booked_by, without_prices};
use super::{CommandResult, LedgerEntry};
use crate::change::{OrderNotice, OutboxTask, TicketNotice};
use crate::command::{CancellingParty, Outcome, PricedSeat};
use crate::error::FatalError;
use crate::ids::{AccountId, OrderId, PerformanceId, TicketId};
use crate::money::{Money, PostingAccount};
use crate::order::{
    AuditRemark, Order, OrderAction, OrderStatus, PaymentStatus, Posting, Refund, RefundId, RefundStatus,
    TicketStatus,
};
use crate::refusal::Refusal;
use crate::tables::{PairKey, order_key, split_pair};
use crate::{record, tables};

/// Maximum number of refunds per order, beyond which manual refunds are rejected.
const REFUNDS_MAX: usize = 1_000;

/// Reason and actor of a refund or cancellation.
pub(super) struct RefundReason<'r> {
    /// Free-text reason.
    pub(super) reason: &'r str,
    /// The acting account, if it was a user other than the buyer.
    pub(super) by: Option<AccountId>,
}

impl LedgerEntry<'_> {
    /// Cancels tickets and requests the resulting refund. If `is_kept` is set and nothing is refunded, stores
    /// the reason as a remark on the order.
    pub(super) fn cancel_tickets(
        &mut self,
        id: OrderId,
        tickets: &[TicketId],
        ground: CancellingParty,
        why: &RefundReason<'_>,
        is_kept: bool,
    ) -> CommandResult {
        let mut order = self.load_order(id)?;
        if order.status != OrderStatus::Booked {
            return Err(Refusal::NotBooked.into());
        }
        let chosen = resolve_ticket_indices(&order, tickets)?;
        let now_ms = self.at.now_ms;
        let ground = match ground {
            CancellingParty::Seller => CancellingParty::Seller,
            CancellingParty::Buyer => {
                let terms = &self.inventory(order.performance)?.offer.terms;
                let whole_until_ms = terms.full_refund_deadline_ms(order.placed_at_ms);
                let until_ms = order.cancel_until_ms.max(terms.cancel_until_ms(order.refund_policy));
                let until_ms = until_ms.max(whole_until_ms);
                if now_ms >= until_ms {
                    return Err(Refusal::TooLateToCancel { until_ms }.into());
                }
                self.check_tickets_unused(&order, &chosen)?;
                // The seller rescheduled the performance, so refund in full.
                if now_ms < whole_until_ms { CancellingParty::Seller } else { CancellingParty::Buyer }
            }
        };
        // All checks passed; no rejection past this point.
        let (refund, amount) = self.cancel_and_refund(&mut order, &chosen, ground, why)?;
        if is_kept && refund.is_none() {
            // The cast is safe: an order has at most 200 tickets.
            self.add_remark(&mut order, OrderAction::Cancelled { tickets: chosen.len() as u16 }, why);
        }
        self.notify_buyer(&order, OrderNotice::Cancelled { refund })?;
        self.save_order(&mut order)?;
        Ok(Outcome::Refunding { refund, amount: Money { amount, currency: order.currency } })
    }

    pub(super) fn announce_rescheduling(
        &mut self,
        performance: PerformanceId,
        from_ms: u64,
    ) -> CommandResult {
        self.inventory(performance)?;
        // All checks passed; no rejection past this point.
        if self.has_orders(performance)? {
            self.add_task(OutboxTask::Announce { performance, from_ms, index: self.at.index })?;
        }
        Ok(Outcome::Done)
    }

    pub(super) fn cancel_orders(&mut self, performance: PerformanceId, limit: u32) -> CommandResult {
        let mut offer = self.inventory(performance)?.offer.clone();
        let Some(mut called_off) = offer.called_off.take() else {
            return Err(Refusal::Invalid("the performance was not cancelled".to_owned()).into());
        };
        // All checks passed; no rejection past this point.
        let after = order_key(performance, OrderId(called_off.through.0.saturating_add(1)));
        let end = order_key(performance, OrderId(u128::MAX));
        let rows = self.tables.performance_orders.range::<&PairKey>(&after..=&end)?.take(limit as usize);
        let ids: Result<Vec<OrderId>, FatalError> =
            rows.map(|row| Ok(OrderId(split_pair(row?.0.value()).1))).collect();
        let ids = ids?;
        for id in &ids {
            let mut order = tables::read_order(&*self.tables.orders, *id)?
                .ok_or_else(|| FatalError::contradiction(format!("{performance} has no order {id}")))?;
            let chosen: Vec<usize> = order.valid_tickets().map(|(index, _ticket)| index).collect();
            if !chosen.is_empty() {
                let why = RefundReason { reason: &called_off.reason, by: None };
                let (refund, _amount) =
                    self.cancel_and_refund(&mut order, &chosen, CancellingParty::Seller, &why)?;
                self.notify_buyer(&order, OrderNotice::Cancelled { refund })?;
                self.save_order(&mut order)?;
            }
        }
        called_off.through = ids.last().copied().unwrap_or(called_off.through);
        let count = ids.len() as u32;
        if count < limit {
            self.remove_task(called_off.task.take())?;
        }
        offer.called_off = Some(called_off);
        self.tables.offers.insert(&tables::id_key(performance.0), record::encode(&offer).as_slice())?;
        self.inventory_mut(performance)?.set_performance(offer);
        Ok(Outcome::Treated { count })
    }

    pub(super) fn refund_order(
        &mut self,
        id: OrderId,
        amount: Option<i64>,
        why: &RefundReason<'_>,
    ) -> CommandResult {
        let mut order = self.load_order(id)?;
        if !matches!(order.payment, PaymentStatus::Captured { .. }) {
            return Err(Refusal::NotBooked.into());
        }
        let max = order.refundable();
        let amount = amount.unwrap_or(max);
        if amount > max || max <= 0 {
            return Err(Refusal::RefundTooHigh { max: max.max(0) }.into());
        }
        if amount <= 0 {
            return Err(Refusal::Invalid("the amount of a refund is positive".to_owned()).into());
        }
        if order.refunds.len() >= REFUNDS_MAX {
            return Err(Refusal::Invalid(format!("an order has at most {REFUNDS_MAX} refunds")).into());
        }
        // All checks passed; no rejection past this point.
        self.add_posting(&mut order, &[(PostingAccount::Goodwill, amount), (PostingAccount::Owed, -amount)]);
        let refund = self.request_refund(&mut order, amount, why)?;
        if let Some(refund) = refund {
            self.notify_buyer(&order, OrderNotice::Refunded { refund })?;
        }
        self.save_order(&mut order)?;
        Ok(Outcome::Refunding { refund, amount: Money { amount, currency: order.currency } })
    }

    pub(super) fn settle_refund(
        &mut self,
        id: OrderId,
        refund: RefundId,
        result: &Result<(), String>,
    ) -> CommandResult {
        let mut order = self.load_order(id)?;
        let known = order.refunds.get_mut(usize::from(refund.0)).ok_or(Refusal::UnknownRefund)?;
        // All checks passed; no rejection past this point.
        let amount = known.amount;
        let lines = match (&known.status, result) {
            (RefundStatus::Requested, Ok(())) => {
                [(PostingAccount::Gateway, -amount), (PostingAccount::Owed, amount)]
            }
            (RefundStatus::Requested, Err(_)) => {
                [(PostingAccount::Goodwill, -amount), (PostingAccount::Owed, amount)]
            }
            (RefundStatus::Settled, Err(_)) => {
                [(PostingAccount::Gateway, amount), (PostingAccount::Goodwill, -amount)]
            }
            (RefundStatus::Failed { .. }, Ok(())) => {
                [(PostingAccount::Gateway, -amount), (PostingAccount::Goodwill, amount)]
            }
            (RefundStatus::Settled, Ok(()))
            | (RefundStatus::Failed { .. }, Err(_))
            | (RefundStatus::AtGateway { .. }, Ok(()) | Err(_)) => return Ok(Outcome::Done),
        };
        known.status = match result {
            Ok(()) => RefundStatus::Settled,
            Err(message) => RefundStatus::Failed { message: message.clone() },
        };
        let task = known.task.take();
        self.remove_task(task)?;
        self.add_posting(&mut order, &lines);
        self.save_order(&mut order)?;
        Ok(Outcome::Done)
    }

    /// Cancels `tickets`, which must be valid, and requests the refund. Returns the refund's id and amount.
    /// The caller must save the order.
    pub(super) fn cancel_and_refund(
        &mut self,
        order: &mut Order,
        tickets: &[usize],
        ground: CancellingParty,
        why: &RefundReason<'_>,
    ) -> Result<(Option<RefundId>, i64), FatalError> {
        let mut places: Vec<PricedSeat> = Vec::with_capacity(tickets.len());
        self.subtract_confirmations(order, tickets)?;
        for index in tickets {
            order.tickets[*index].status = TicketStatus::Cancelled;
            places.push(order.tickets[*index].place);
            if order.tickets[*index].gift.is_some() {
                self.notify_holder(order.id, *index, TicketNotice::Cancelled)?;
            }
        }
        self.inventory_mut(order.performance)?.transition_seats(
            without_prices(&places),
            booked_by(order.id),
            FREE_SEAT,
        )?;
        self.subtract_live_tickets(order.performance, &order.customers, tickets.len())?;
        if order.valid_tickets().next().is_none() {
            order.status = OrderStatus::Cancelled;
        }
        let price: i64 = places.iter().map(|place| place.price).sum();
        let due = match ground {
            CancellingParty::Seller => price,
            CancellingParty::Buyer => {
                places.iter().map(|place| order.refund_policy.refunded_amount(place.price)).sum()
            }
        };
        let back = due.min(order.refundable()).max(0);
        self.add_posting(
            order,
            &[
                (PostingAccount::Sales, price),
                (PostingAccount::Fees, due - price),
                (PostingAccount::Goodwill, back - due),
                (PostingAccount::Owed, -back),
            ],
        );
        Ok((self.request_refund(order, back, why)?, back))
    }

    /// Adds a refund and enqueues its gateway task, unless a till must pay it out. Returns `None` for an
    /// amount of zero. The caller must save the order.
    pub(super) fn request_refund(
        &mut self,
        order: &mut Order,
        amount: i64,
        why: &RefundReason<'_>,
    ) -> Result<Option<RefundId>, FatalError> {
        if amount == 0 {
            return Ok(None);
        }
        // The cast is safe: an order has about `REFUNDS_MAX` refunds at most, plus one per ticket.
        let id = RefundId(order.refunds.len() as u16);
        let task = OutboxTask::Refund {
            order: order.id,
            refund: id,
            amount: Money { amount, currency: order.currency },
            gateway: order.choice.gateway.clone(),
            intent: order.intent.clone().unwrap_or_default(),
        };
        let task = (!order.is_paid_at_counter()).then(|| self.add_task(task)).transpose()?;
        order.refunds.push(Refund {
            amount,
            reason: why.reason.to_owned(),
            requested_at_ms: self.at.now_ms,
            status: RefundStatus::Requested,
            task,
            by: why.by,
        });
        Ok(Some(id))
    }

    /// Appends a posting, omitting lines of zero.
    pub(super) fn add_posting(&self, order: &mut Order, lines: &[(PostingAccount, i64)]) {
        debug_assert_eq!(lines.iter().map(|line| line.1).sum::<i64>(), 0);
        let lines: Vec<_> = lines.iter().copied().filter(|line| line.1 != 0).collect();
        if !lines.is_empty() {
            order.postings.push(Posting { at_ms: self.at.now_ms, lines, remark: None });
        }
    }

    /// Appends an audit remark. The caller must save the order.
    pub(super) fn add_remark(&self, order: &mut Order, deed: OrderAction, why: &RefundReason<'_>) {
        let remark = AuditRemark { deed, reason: why.reason.to_owned(), by: why.by };
        order.postings.push(Posting { at_ms: self.at.now_ms, lines: Vec::new(), remark: Some(remark) });
    }
}

/// Returns the sorted indices of the tickets to cancel. An empty list selects all valid tickets.
pub(super) fn resolve_ticket_indices(order: &Order, tickets: &[TicketId]) -> Result<Vec<usize>, Refusal> {
    if tickets.is_empty() {
        return Ok(order.valid_tickets().map(|(index, _ticket)| index).collect());
    }
    let mut chosen = Vec::with_capacity(tickets.len());
    for id in tickets {
        let index = id.index().filter(|_index| id.order() == order.id).ok_or(Refusal::UnknownTicket)?;
        let ticket = order.tickets.get(usize::from(index)).ok_or(Refusal::UnknownTicket)?;
        if ticket.status != TicketStatus::Valid {
            return Err(Refusal::UnknownTicket);
        }
        chosen.push(usize::from(index));
    }
    chosen.sort_unstable();
    chosen.dedup();
    Ok(chosen)
}
