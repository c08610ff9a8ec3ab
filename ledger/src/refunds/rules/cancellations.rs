//! Ticket cancellations and refunds.

use redb::ReadableTable;

use crate::apply::state_updates::{FREE_SEAT, booked_by};
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::catalog::rules::setup::killed_by;
use crate::change::{OrderNotice, OutboxTask, TicketNotice};
use crate::command::{Cancellation, CancellingParty, Outcome, SeatOrArea};
use crate::ids::{OrderId, PerformanceId, TicketId};
use crate::levels;
use crate::money::commit::SeatRelease;
use crate::money::currency::{Money, PostingAccount};
use crate::money::{Item, Plan, PurchaseChange};
use crate::orders::eligibility::{Action, Party, Prohibition};
use crate::orders::history::{Actor, OrderAction};
use crate::orders::order::{Order, OrderStatus, RefundId, RefundStatus, TicketStatus};
use crate::orders::rules::history::Cause;
use crate::pricing::PricingRefusal;
use crate::refunds::command::RefundCommand;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::{OfficeRows, UsedReturn};
use crate::store::tables::{KillRecord, PairKey, order_key, split_pair};
use crate::store::{record, tables};

/// Reason of the kill that keeps the seats of returned, used tickets off sale.
pub(crate) const OCCUPIED_SEAT_REASON: &str = "Ticket returned after entry";

/// The money that a change returns to the buyer.
pub(crate) struct Refunded {
    /// The refund from the order's own payment, if there is one.
    pub(crate) refund: Option<RefundId>,
    /// The sum over all payments of the purchase.
    pub(crate) amount: i64,
}

impl Refunded {
    fn by(plan: &Plan, order: &Order) -> Self {
        Self { refund: plan.refund_of(order.id), amount: plan.quote.amount }
    }
}

impl LedgerEntry<'_> {
    pub(crate) fn apply_refund_command(&mut self, command: &RefundCommand) -> CommandResult {
        match command {
            RefundCommand::Cancel { cancellation, refund } => match cancellation.ground {
                CancellingParty::Seller => self.cancel_tickets(cancellation, true, Some(*refund)),
                CancellingParty::Buyer => Err(Refusal::from(Prohibition::WrongParty).into()),
            },
            RefundCommand::Reduce { order, tickets, amount, reason, by } => {
                let index = |id: &TicketId| id.index().filter(|_index| id.order() == *order).map(usize::from);
                let indices =
                    tickets.iter().map(index).collect::<Option<Vec<_>>>().ok_or(Refusal::UnknownTicket)?;
                self.refund_order(*order, *amount, &indices, &Cause::account(reason, *by, Actor::System))
            }
            RefundCommand::Lines { order, lines, amount, reason, by } => {
                let mut order = self.load_order(*order)?;
                order.permits_line_refund()?;
                self.check_refunds_open(&order)?;
                let change = PurchaseChange::RefundLines { amount: *amount, lines };
                let cause = Cause::account(reason, *by, Actor::System);
                let Refunded { refund, amount } =
                    self.commit_refund(&mut order, change, SeatRelease::All, &cause)?;
                self.save_order(&mut order)?;
                Ok(Outcome::Refunding { refund, amount: Money { amount, currency: order.currency } })
            }
            RefundCommand::Remaining { order, reason, by } => {
                self.cancel_remaining_dates(*order, &Cause::account(reason, *by, Actor::System))
            }
        }
    }

    /// Cancels tickets and requests the resulting refund. If `is_kept` is set and nothing is refunded, stores
    /// the reason as a remark on the order, as feature level 9 always does.
    pub(crate) fn cancel_tickets(
        &mut self,
        request: &Cancellation,
        is_kept: bool,
        chosen_refund: Option<i64>,
    ) -> CommandResult {
        let Cancellation { order, tickets, ground, reason, by, frees_used_seats } = request;
        let mut order = self.load_order(*order)?;
        if order.awaits_transfer() && tickets.is_empty() && chosen_refund.is_none() {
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
                let is_own = |index: &usize| order.tickets[*index].transferred.is_none();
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
        order.whole_until_ms = current.whole_until_ms;
        let seats = SeatRelease::Checked { frees_used: *frees_used_seats };
        let Refunded { refund, amount } = if chosen_refund.is_some() {
            let change = PurchaseChange::Cancel { tickets: &chosen, party: *ground, refund: chosen_refund };
            self.commit_refund(&mut order, change, seats, &cause)?
        } else {
            self.book_cancellation(&mut order, &chosen, *ground, seats, &cause)?
        };
        // No rejection past this point.
        if refund.is_none() && (is_kept || self.has_after_sales_rules()) {
            self.add_cancellation_remark(&mut order, &chosen, &cause);
        }
        self.notify_buyer(&order, OrderNotice::Cancelled { refund })?;
        self.save_order(&mut order)?;
        Ok(Outcome::Refunding { refund, amount: Money { amount, currency: order.currency } })
    }

    pub(crate) fn announce_rescheduling(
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

    pub(crate) fn cancel_orders(&mut self, performance: PerformanceId, limit: u32) -> CommandResult {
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
            } else {
                self.steps.refund_stranded_add_ons(self, &mut order, &called_off.reason)?;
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

    /// Refunds the add-ons of an order without valid tickets if its purchase has no other ticket for the canceled
    /// performance. They stayed for the ticket of a linked order, which a rebooked or older exchange moved away.
    pub(crate) fn refund_stranded_add_ons(
        &mut self,
        order: &mut Order,
        reason: &str,
    ) -> Result<(), FatalError> {
        if order.status != OrderStatus::Cancelled || !order.has_other_orders() {
            return Ok(());
        }
        let has_add_on =
            self.order_account(order)?.lines.iter().any(|line| line.is_sold && line.item == Item::AddOn);
        let stays =
            |other: &Order| other.performance == order.performance && other.valid_tickets().next().is_some();
        if !has_add_on || self.other_orders(order)?.iter().any(stays) {
            return Ok(());
        }
        let cause = Cause::system(reason);
        let refunded =
            self.commit_cancellation(order, &[], CancellingParty::Seller, SeatRelease::All, &cause)?;
        if let Some(refund) = refunded.refund {
            self.notify_buyer(order, OrderNotice::Refunded { refund })?;
        }
        self.save_order(order)
    }

    pub(crate) fn refund_order(
        &mut self,
        id: OrderId,
        amount: Option<i64>,
        tickets: &[usize],
        cause: &Cause<'_>,
    ) -> CommandResult {
        let mut order = self.load_order(id)?;
        order.permits_refund(Party::Seller)?;
        self.check_refunds_open(&order)?;
        let Refunded { refund, amount } = if tickets.is_empty() {
            self.book_reduction(&mut order, amount, cause)?
        } else {
            self.commit_refund(
                &mut order,
                PurchaseChange::Reduce { amount, tickets },
                SeatRelease::All,
                cause,
            )?
        };
        self.save_order(&mut order)?;
        Ok(Outcome::Refunding { refund, amount: Money { amount, currency: order.currency } })
    }

    pub(crate) fn commit_reduction(
        &mut self,
        order: &mut Order,
        amount: Option<i64>,
        cause: &Cause<'_>,
    ) -> Result<Refunded, ApplyError> {
        self.commit_refund(order, PurchaseChange::Reduce { amount, tickets: &[] }, SeatRelease::All, cause)
    }

    /// Commits a change whose amount the plan may reject. The caller must save the order.
    fn commit_refund(
        &mut self,
        order: &mut Order,
        change: PurchaseChange<'_>,
        seats: SeatRelease,
        cause: &Cause<'_>,
    ) -> Result<Refunded, ApplyError> {
        let plan = self.plan(order, change, cause)?;
        self.check_card_refund(order, &plan)?;
        // All checks passed; no rejection past this point.
        let refunded = Refunded::by(&plan, order);
        self.commit(order, plan, seats, cause)?;
        Ok(refunded)
    }

    pub(crate) fn commit_refund_result(
        &mut self,
        id: OrderId,
        refund: RefundId,
        result: &Result<(), String>,
    ) -> CommandResult {
        let change = PurchaseChange::RefundResult(refund, result);
        self.change_purchase(&mut self.load_order(id)?, change, &Cause::by(Actor::Gateway))?;
        Ok(Outcome::Done)
    }

    /// Cancels and fully refunds all of the order's tickets that Marquee may cancel by itself, and frees their seats.
    /// The caller must save the order.
    pub(crate) fn cancel_order(
        &mut self,
        order: &mut Order,
        reason: &str,
    ) -> Result<Option<RefundId>, FatalError> {
        let is_allowed = |index: &usize| order.permits(Action::Cancel, Party::System, *index, false).is_ok();
        let tickets: Vec<usize> = (0..order.tickets.len()).filter(is_allowed).collect();
        let cause = Cause::system(reason);
        let refund = self
            .book_cancellation(order, &tickets, CancellingParty::Seller, SeatRelease::All, &cause)?
            .refund;
        if refund.is_none() && self.has_after_sales_rules() {
            self.add_cancellation_remark(order, &tickets, &cause);
        }
        Ok(refund)
    }

    /// Lists the order for the organizer if any of `tickets` was used for entry. Returns the tickets whose seats
    /// must stay off sale, because somebody may be sitting there.
    pub(crate) fn record_used_returns(
        &mut self,
        order: &mut Order,
        tickets: &[usize],
        are_seats_freed: bool,
        cause: &Cause<'_>,
    ) -> Result<Vec<usize>, FatalError> {
        let used = self.used_among(order, tickets)?;
        if !used.is_empty() {
            // The cast is safe: an order has at most 200 tickets.
            let action = OrderAction::UsedTicketsReturned { tickets: used.len() as u16, are_seats_freed };
            self.add_remark(order, action, cause);
            self.tables.offices.put_record(order.performance.office().0, order.id.0, &UsedReturn)?;
        }
        Ok(if are_seats_freed { Vec::new() } else { used })
    }

    /// Returns those of `tickets` that were used for entry. Below feature level 9, a return ignores that.
    pub(crate) fn used_among(&self, order: &Order, tickets: &[usize]) -> Result<Vec<usize>, FatalError> {
        if !self.has_after_sales_rules() {
            return Ok(Vec::new());
        }
        let mut used = self.tables.offices.used_tickets(order)?;
        used.retain(|index| tickets.contains(index));
        Ok(used)
    }

    /// Cancels `tickets`, which must be valid, and notifies their holders. Their seats go back on sale, except
    /// that the numbered seats of `occupied` are killed, and that comps return the withheld tickets that they took. The
    /// caller must book the money and save the order.
    pub(crate) fn revoke_tickets(
        &mut self,
        order: &mut Order,
        tickets: &[usize],
        occupied: &[usize],
    ) -> Result<(), FatalError> {
        self.subtract_confirmations(order, tickets)?;
        let mut freed = Vec::new();
        let mut seats = Vec::new();
        for index in tickets {
            order.tickets[*index].status = TicketStatus::Cancelled;
            match order.tickets[*index].place.place {
                SeatOrArea::Seat(seat) if occupied.contains(index) => seats.push(seat),
                place @ (SeatOrArea::Seat(_) | SeatOrArea::Area(_)) => freed.push(place),
            }
            if order.tickets[*index].transferred.is_some() {
                self.notify_holder(order.id, *index, TicketNotice::Cancelled)?;
            }
        }
        let performance = order.performance;
        let booked = booked_by(order.id);
        let inventory = self.inventory_mut(performance)?;
        inventory.transition_seats(freed.iter().copied(), booked, FREE_SEAT)?;
        for place in freed {
            if let SeatOrArea::Area(area) = place
                && order.is_comp()
            {
                inventory.area_mut(area).return_comps(1);
            }
        }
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

    pub(crate) fn commit_cancellation(
        &mut self,
        order: &mut Order,
        tickets: &[usize],
        party: CancellingParty,
        seats: SeatRelease,
        cause: &Cause<'_>,
    ) -> Result<Refunded, FatalError> {
        let plan =
            self.plan_checked(order, PurchaseChange::Cancel { tickets, party, refund: None }, cause)?;
        let refunded = Refunded::by(&plan, order);
        self.commit(order, plan, seats, cause)?;
        Ok(refunded)
    }

    /// Cancels `tickets`, which must be valid. The caller must book the money and save the order.
    pub(crate) fn release_tickets(
        &mut self,
        order: &mut Order,
        tickets: &[usize],
        seats: SeatRelease,
        cause: &Cause<'_>,
    ) -> Result<(), FatalError> {
        let occupied = match seats {
            SeatRelease::All => Vec::new(),
            SeatRelease::Checked { frees_used } => {
                self.record_used_returns(order, tickets, frees_used, cause)?
            }
            SeatRelease::NeverBooked => {
                order.status = OrderStatus::Cancelled;
                tickets.iter().for_each(|index| order.tickets[*index].status = TicketStatus::Cancelled);
                return Ok(());
            }
        };
        self.revoke_tickets(order, tickets, &occupied)
    }

    /// Records who canceled tickets for which there is no refund that would name them.
    pub(crate) fn add_cancellation_remark(&self, order: &mut Order, tickets: &[usize], cause: &Cause<'_>) {
        // The cast is safe: an order has at most 200 tickets.
        self.add_remark(order, OrderAction::Cancelled { tickets: tickets.len() as u16 }, cause);
    }

    /// Enqueues the task that sends a refund to the gateway.
    pub(crate) fn send_refund(&mut self, order: &mut Order, id: RefundId) -> Result<(), FatalError> {
        let extras = self.steps.ended_extras(self, std::slice::from_ref(order))?;
        // A ticket that a chargeback canceled may be reissued, so it does not count.
        let void_tickets: Option<Vec<u8>> = (self.level >= levels::ROLLBACK_EPOCHS).then(|| {
            let void = (0..=u8::MAX).zip(&order.tickets).filter(|(_index, ticket)| {
                ticket.status == TicketStatus::Cancelled && !ticket.is_charged_back
            });
            void.map(|(index, _ticket)| index).chain(extras).collect()
        });
        let fees = if void_tickets.is_some() {
            -order.balance(PostingAccount::Fees) - self.retained_by_chargebacks(order)?
        } else {
            0
        };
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
}

/// Returns the sorted indices of the tickets to cancel. An empty list selects all valid tickets.
pub(crate) fn resolve_ticket_indices(order: &Order, tickets: &[TicketId]) -> Result<Vec<usize>, Refusal> {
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
