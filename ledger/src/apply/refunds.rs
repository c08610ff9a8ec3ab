//! Ticket cancellations and refunds.
//!
//! **Postings** (debits are positive, and each row sums to zero). The amounts of a cancellation are those of its
//! [`RefundQuote`](crate::quote::RefundQuote).
//!
//! | event | Gateway | Receivable | Sales | Fees | Goodwill | Owed |
//! |---|---|---|---|---|---|---|
//! | payment captured, seats booked | +total | | −total | | | |
//! | sale on invoice | | +total | −total | | | |
//! | payment captured, seats unavailable | +amount | | | | | −amount |
//! | tickets cancelled | | −credited | +price | −fee | −already returned | −amount |
//! | goodwill refund requested | | | | | +amount | −amount |
//! | refund settled | −amount | | | | | +amount |
//! | settled refund failed | +amount | | | | | −amount |
//!
//! A failed refund stays owed; see `debts`. Below feature level 9, it moved from Owed to Goodwill instead.

use redb::ReadableTable;

use super::history::Cause;
use super::performances::killed_by;
use super::state_updates::{FREE_SEAT, booked_by};
use super::{CommandResult, LedgerEntry};
use crate::change::{OrderNotice, OutboxTask, TicketNotice};
use crate::command::{Cancellation, CancellingParty, Outcome, SeatOrArea};
use crate::error::FatalError;
use crate::history::{Actor, OrderAction};
use crate::ids::{OrderId, PerformanceId, TicketId};
use crate::money::{Money, PostingAccount};
use crate::office::rows::{OfficeRows, UsedReturn};
use crate::order::{Order, OrderStatus, Posting, Refund, RefundId, RefundStatus, TicketStatus};
use crate::pricing::PricingRefusal;
use crate::quote::{Payout, RefundQuote, refund_quote};
use crate::refusal::Refusal;
use crate::rules::{Action, Party};
use crate::tables::{KillRecord, PairKey, order_key, split_pair};
use crate::{levels, record, tables};

/// Maximum number of refunds per order, beyond which manual refunds and retries are rejected.
pub(super) const REFUNDS_MAX: usize = 1_000;

/// Reason of the kill that keeps the seats of returned, used tickets off sale.
const OCCUPIED_SEAT_REASON: &str = "Ticket returned after entry";

impl LedgerEntry<'_> {
    /// Cancels tickets and requests the resulting refund. If `is_kept` is set and nothing is refunded, stores
    /// the reason as a remark on the order, as feature level 9 always does.
    pub(super) fn cancel_tickets(&mut self, request: &Cancellation, is_kept: bool) -> CommandResult {
        let Cancellation { order, tickets, ground, reason, by, frees_used_seats } = request;
        let mut order = self.load_order(*order)?;
        if order.awaits_transfer() && tickets.is_empty() {
            let otherwise =
                if matches!(ground, CancellingParty::Buyer) { Actor::Buyer } else { Actor::System };
            return self.withdraw_transfer(order, &Cause::account(reason, *by, otherwise));
        }
        if order.status != OrderStatus::Booked {
            return Err(Refusal::NotBooked.into());
        }
        let mut chosen = resolve_ticket_indices(&order, tickets)?;
        let now_ms = self.at.now_ms;
        let current = order.clone().with_current_deadlines(&self.inventory(order.performance)?.offer.terms);
        let cause = match ground {
            CancellingParty::Seller => {
                self.check_rules(&order, Action::Cancel, Party::Seller, &chosen)?;
                Cause::account(reason, *by, Actor::System)
            }
            CancellingParty::Buyer => {
                let is_own = |index: &usize| order.tickets[*index].gift.is_none();
                if self.has_after_sales_rules() && tickets.is_empty() && chosen.iter().any(is_own) {
                    chosen.retain(is_own);
                }
                current.check_cancellation_deadline(now_ms)?;
                self.check_rules(&order, Action::Cancel, Party::Buyer, &chosen)?;
                if !order.allows_return_of(&chosen) {
                    return Err(PricingRefusal::PartialGroupReturn.into());
                }
                Cause::account(reason, *by, Actor::Buyer)
            }
        };
        self.check_refunds_open(&order)?;
        // All checks passed; no rejection past this point.
        let quote = refund_quote(&current, &chosen, *ground, now_ms);
        let occupied = self.record_used_returns(&mut order, &chosen, *frees_used_seats, &cause)?;
        self.revoke_tickets(&mut order, &chosen, &occupied)?;
        let refund = self.book_cancellation(&mut order, &quote, &cause)?;
        if refund.is_none() && (is_kept || self.has_after_sales_rules()) {
            self.add_cancellation_remark(&mut order, &chosen, &cause);
        }
        self.notify_buyer(&order, OrderNotice::Cancelled { refund })?;
        self.save_order(&mut order)?;
        Ok(Outcome::Refunding { refund, amount: Money { amount: quote.amount, currency: order.currency } })
    }

    pub(super) fn announce_rescheduling(
        &mut self,
        performance: PerformanceId,
        from_ms: u64,
    ) -> CommandResult {
        self.inventory(performance)?;
        // All checks passed; no rejection past this point.
        if self.has_orders(performance)? {
            let index = self.notification_index(performance.partition());
            self.add_task(OutboxTask::Announce { performance, from_ms, index })?;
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
            if order.valid_tickets().next().is_some() {
                self.mark_cancelled_with_performance(&mut order);
                let refund = self.cancel_order(&mut order, &called_off.reason)?;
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
        cause: &Cause<'_>,
    ) -> CommandResult {
        let mut order = self.load_order(id)?;
        order.permits_refund(Party::Seller)?;
        self.check_refunds_open(&order)?;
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
        let refund = self.request_refund(&mut order, amount, cause)?;
        if let Some(refund) = refund {
            self.notify_buyer(&order, OrderNotice::Refunded { refund })?;
        }
        self.save_order(&mut order)?;
        Ok(Outcome::Refunding { refund, amount: Money { amount, currency: order.currency } })
    }

    /// Records the gateway's result for a refund. From feature level 9 on, a failure is final: the gateway never
    /// revives a failed refund, so a success reported after it is stale.
    pub(super) fn settle_refund(
        &mut self,
        id: OrderId,
        refund: RefundId,
        result: &Result<(), String>,
    ) -> CommandResult {
        use PostingAccount::{Gateway, Goodwill, Owed};
        use RefundStatus::{
            AtGateway, Dropped, Failed, Held, PaidOtherwise, Requested, Retried, Settled, Unpaid, WrittenOff,
        };
        let mut order = self.load_order(id)?;
        let known = order.refunds.get_mut(usize::from(refund.0)).ok_or(Refusal::UnknownRefund)?;
        // All checks passed; no rejection past this point.
        let (amount, stays_owed) = (known.amount, self.has_after_sales_rules());
        let failed_account = if stays_owed { Owed } else { Goodwill };
        let lines = match (&known.status, result) {
            (Requested, Ok(())) => vec![(Gateway, -amount), (Owed, amount)],
            (Requested, Err(_)) if stays_owed => Vec::new(),
            (Requested, Err(_)) => vec![(Goodwill, -amount), (Owed, amount)],
            (Settled, Err(_)) => vec![(Gateway, amount), (failed_account, -amount)],
            (Failed { .. }, Ok(())) if !stays_owed => vec![(Gateway, -amount), (Goodwill, amount)],
            (Settled, Ok(()))
            | (
                Failed { .. }
                | AtGateway { .. }
                | Held
                | Unpaid { .. }
                | Retried
                | Dropped
                | PaidOtherwise
                | WrittenOff,
                Ok(()) | Err(_),
            ) => return Ok(Outcome::Done),
        };
        known.status = match result {
            Ok(()) => Settled,
            Err(message) if stays_owed => Unpaid { message: message.clone() },
            Err(message) => Failed { message: message.clone() },
        };
        let task = known.task.take();
        self.remove_task(task)?;
        self.add_posting(&mut order, &lines);
        if let (Err(message), true) = (result, stays_owed) {
            self.handle_failed_refund(&mut order, refund, message)?;
        }
        self.save_order(&mut order)?;
        Ok(Outcome::Done)
    }

    /// Cancels and fully refunds all of the order's tickets that Marquee may cancel by itself, and frees their seats.
    /// The caller must save the order.
    pub(super) fn cancel_order(
        &mut self,
        order: &mut Order,
        reason: &str,
    ) -> Result<Option<RefundId>, FatalError> {
        let is_allowed = |index: &usize| order.permits(Action::Cancel, Party::System, *index, false).is_ok();
        let tickets: Vec<usize> = (0..order.tickets.len()).filter(is_allowed).collect();
        let quote = refund_quote(order, &tickets, CancellingParty::Seller, self.at.now_ms);
        let cause = Cause::system(reason);
        self.revoke_tickets(order, &tickets, &[])?;
        let refund = self.book_cancellation(order, &quote, &cause)?;
        if refund.is_none() && self.has_after_sales_rules() {
            self.add_cancellation_remark(order, &tickets, &cause);
        }
        Ok(refund)
    }

    /// Lists the order for the organizer if any of `tickets` was used for entry. Returns the tickets whose seats
    /// must stay off sale, because somebody may be sitting there.
    pub(super) fn record_used_returns(
        &mut self,
        order: &mut Order,
        tickets: &[usize],
        are_seats_freed: bool,
        cause: &Cause<'_>,
    ) -> Result<Vec<usize>, FatalError> {
        let used = self.used_among(order, tickets)?;
        if !used.is_empty() {
            // The cast is safe: an order has at most 200 tickets.
            let deed = OrderAction::UsedTicketsReturned { tickets: used.len() as u16, are_seats_freed };
            self.add_remark(order, deed, cause);
            self.tables.offices.put_record(order.performance.office().0, order.id.0, &UsedReturn)?;
        }
        Ok(if are_seats_freed { Vec::new() } else { used })
    }

    /// Returns those of `tickets` that were used for entry. Below feature level 9, a return ignores that.
    pub(super) fn used_among(&self, order: &Order, tickets: &[usize]) -> Result<Vec<usize>, FatalError> {
        if !self.has_after_sales_rules() {
            return Ok(Vec::new());
        }
        let mut used = self.tables.offices.used_tickets(order)?;
        used.retain(|index| tickets.contains(index));
        Ok(used)
    }

    /// Cancels `tickets`, which must be valid, and notifies their holders. Their seats go back on sale, except
    /// that the numbered seats of `occupied` are killed. The caller must book the money and save the order.
    pub(super) fn revoke_tickets(
        &mut self,
        order: &mut Order,
        tickets: &[usize],
        occupied: &[usize],
    ) -> Result<(), FatalError> {
        self.subtract_confirmations(order, tickets)?;
        let (mut freed, mut seats) = (Vec::new(), Vec::new());
        for index in tickets {
            order.tickets[*index].status = TicketStatus::Cancelled;
            match order.tickets[*index].place.place {
                SeatOrArea::Seat(seat) if occupied.contains(index) => seats.push(seat),
                place @ (SeatOrArea::Seat(_) | SeatOrArea::Area(_)) => freed.push(place),
            }
            if order.tickets[*index].gift.is_some() {
                self.notify_holder(order.id, *index, TicketNotice::Cancelled)?;
            }
        }
        let (performance, booked) = (order.performance, booked_by(order.id));
        self.inventory_mut(performance)?.transition_seats(freed, booked, FREE_SEAT)?;
        if !seats.is_empty() {
            seats.sort_unstable();
            let id = self.next_id(performance);
            let places = seats.iter().copied().map(SeatOrArea::Seat);
            self.inventory_mut(performance)?.transition_seats(places, booked, killed_by(id))?;
            let reason = OCCUPIED_SEAT_REASON.to_owned();
            self.save_kill(id, &KillRecord { performance, reason, at_ms: self.at.now_ms, seats })?;
        }
        self.subtract_live_tickets(performance, &order.customers, tickets.len())?;
        if order.valid_tickets().next().is_none() {
            order.status = OrderStatus::Cancelled;
        }
        Ok(())
    }

    /// Posts a cancellation and requests its refund, if it has one. The caller must save the order.
    pub(super) fn book_cancellation(
        &mut self,
        order: &mut Order,
        quote: &RefundQuote,
        cause: &Cause<'_>,
    ) -> Result<Option<RefundId>, FatalError> {
        self.add_posting(
            order,
            &[
                (PostingAccount::Sales, quote.price),
                (PostingAccount::Fees, -quote.fee),
                (PostingAccount::Goodwill, -quote.already_returned),
                (PostingAccount::Receivable, -quote.credited),
                (PostingAccount::Owed, -quote.amount),
            ],
        );
        order.update_invoice_status(self.at.now_ms);
        self.request_refund(order, quote.amount, cause)
    }

    /// Records who canceled tickets for which there is no refund that would name them.
    pub(super) fn add_cancellation_remark(&self, order: &mut Order, tickets: &[usize], cause: &Cause<'_>) {
        // The cast is safe: an order has at most 200 tickets.
        self.add_remark(order, OrderAction::Cancelled { tickets: tickets.len() as u16 }, cause);
    }

    /// Adds a refund whose amount is already posted as owed, and sends it if its [`Payout`] allows. Returns `None`
    /// for an amount of zero, or if other payments of the purchase refund all of it. The caller must save the order.
    pub(super) fn request_refund(
        &mut self,
        order: &mut Order,
        amount: i64,
        cause: &Cause<'_>,
    ) -> Result<Option<RefundId>, FatalError> {
        let amount = self.draw_on_purchase(order, amount, cause, true)?;
        if amount == 0 {
            return Ok(None);
        }
        let id = self.push_refund(order, amount, RefundStatus::Requested, cause);
        match order.payout() {
            Payout::AfterDispute if self.has_after_sales_rules() => {
                order.refunds[usize::from(id.0)].status = RefundStatus::Held;
            }
            Payout::Gateway | Payout::AfterDispute => self.send_refund(order, id)?,
            Payout::BoxOffice | Payout::BankTransfer => {}
        }
        Ok(Some(id))
    }

    /// Appends an entry to the order's refunds.
    pub(super) fn push_refund(
        &self,
        order: &mut Order,
        amount: i64,
        status: RefundStatus,
        cause: &Cause<'_>,
    ) -> RefundId {
        order.refunds.push(Refund {
            amount,
            reason: cause.reason.to_owned(),
            requested_at_ms: self.at.now_ms,
            status,
            task: None,
            by: cause.actor.account(),
            actor: self.stored_actor(&cause.actor),
            epoch: self.rollback_epoch(order.id.partition()),
        });
        // The cast is safe: manual refunds, tickets and gateway entries are limited, and each causes few entries.
        RefundId((order.refunds.len() - 1) as u16)
    }

    /// Enqueues the task that sends a refund to the gateway.
    pub(super) fn send_refund(&mut self, order: &mut Order, id: RefundId) -> Result<(), FatalError> {
        // A ticket that a chargeback canceled may be reissued, so it does not count.
        let void_tickets: Option<Vec<u8>> = (self.level >= levels::ROLLBACK_EPOCHS).then(|| {
            let void = (0..=u8::MAX).zip(&order.tickets).filter(|(_index, ticket)| {
                ticket.status == TicketStatus::Cancelled && !ticket.is_charged_back
            });
            void.map(|(index, _ticket)| index).collect()
        });
        let fees = if void_tickets.is_some() { -order.balance(PostingAccount::Fees) } else { 0 };
        let refund = &mut order.refunds[usize::from(id.0)];
        refund.status = RefundStatus::Requested;
        refund.task = Some(self.add_task(OutboxTask::Refund {
            order: order.id,
            refund: id,
            amount: Money { amount: refund.amount, currency: order.currency },
            gateway: order.choice.gateway.clone(),
            intent: order.intent.clone().unwrap_or_default(),
            epoch: refund.epoch,
            void_tickets,
            fees,
            connected: order.choice.connected.clone(),
        })?);
        Ok(())
    }

    /// Appends a posting, omitting lines of zero.
    pub(super) fn add_posting(&self, order: &mut Order, lines: &[(PostingAccount, i64)]) {
        debug_assert_eq!(lines.iter().map(|line| line.1).sum::<i64>(), 0);
        let lines: Vec<_> = lines.iter().copied().filter(|line| line.1 != 0).collect();
        if !lines.is_empty() {
            order.postings.push(Posting { at_ms: self.at.now_ms, lines, remark: None });
        }
    }
}

/// Returns the sorted indices of the tickets to cancel. An empty list selects all valid tickets.
pub(super) fn resolve_ticket_indices(order: &Order, tickets: &[TicketId]) -> Result<Vec<usize>, Refusal> {
    if tickets.is_empty() {
        return Ok(order.valid_ticket_indices());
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
