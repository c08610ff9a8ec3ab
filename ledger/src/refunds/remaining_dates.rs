//! Canceling all remaining dates of a purchase with
//! [`RefundCommand::Remaining`](super::command::RefundCommand::Remaining).

use marquee_schema::{Level, Stored};
use serde::Deserialize;

use crate::change::OrderNotice;
use crate::command::CancellingParty;
use crate::ids::{OrderId, TicketId};
use crate::legacy::Steps;
use crate::money::amount::add_to;
use crate::money::{ChangeContext, PurchaseChange, PurchaseState, RefundPreview, plan};
use crate::orders::eligibility::{Action, Party};
use crate::orders::kind::OrderKind;
use crate::orders::order::{Order, RefundId};
use crate::store::error::FatalError;
use crate::store::read::Reader;

/// The contents of the buyer's one e-mail about the cancellation. Webhooks need a notice for each order, so the ledger
/// still queues those, and this record identifies the one that becomes the e-mail.
///
/// It omits the orders that have another buyer by now, who gets the usual e-mails.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 21, fields = 6)]
pub struct PurchaseCancellation {
    /// The canceled tickets.
    pub tickets: Vec<TicketId>,
    /// The refunds of money and to cards, each with the order whose payment it draws on.
    pub refunds: Vec<(OrderId, RefundId)>,
    /// The amount taken off unpaid invoices, in minor units.
    pub credited: i64,
    /// Whether a subscription to a series ended.
    pub ends_subscription: bool,
    /// The notice that becomes the e-mail.
    pub(crate) notice: (OrderId, OrderNotice),
    /// The log index that the notices' tasks have.
    pub(crate) index: u64,
}

/// The expected result of canceling all remaining dates.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RemainingRefund {
    /// The orders that lose tickets, oldest first.
    pub dates: Vec<RemainingDate>,
    /// The sums over all dates.
    pub total: RefundPreview,
}

/// One order's part of a [`RemainingRefund`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RemainingDate {
    /// The order that has the tickets.
    pub order: OrderId,
    /// The indices of the tickets that are canceled.
    pub tickets: Vec<usize>,
    /// The amount that is refunded or taken off an invoice, in minor units.
    pub amount: i64,
}

impl PurchaseCancellation {
    /// Returns whether the e-mail for this notice describes the whole cancellation.
    #[must_use]
    pub fn is_announced_by(&self, order: OrderId, notice: OrderNotice) -> bool {
        self.notice == (order, notice)
    }

    /// Returns whether the notice of a task with this log `index` needs no e-mail of its own.
    #[must_use]
    pub fn replaces(&self, order: OrderId, notice: OrderNotice, index: u64) -> bool {
        if let OrderNotice::Refunded { refund } = notice {
            return self.refunds.contains(&(order, refund));
        }
        matches!(notice, OrderNotice::Cancelled { .. })
            && index == self.index
            && !self.is_announced_by(order, notice)
            && self.tickets.iter().any(|ticket| ticket.order() == order)
    }
}

impl PurchaseState {
    /// Returns the indices of the order's valid, unused tickets, unless its performance has started. A sold gift card
    /// or pass has none.
    pub(crate) fn remaining_tickets(&self, order: &Order, starts_at_ms: u64, now_ms: u64) -> Vec<usize> {
        match order.kind() {
            OrderKind::Tickets | OrderKind::SeasonTicket if now_ms < starts_at_ms => {}
            OrderKind::Tickets | OrderKind::SeasonTicket | OrderKind::GiftCardSale => return Vec::new(),
        }
        let mut tickets = order.valid_ticket_indices();
        tickets.retain(|index| {
            // The cast is safe: an order has at most 200 tickets.
            !self.used.contains(&order.id.ticket(*index as u8))
                && order.permits(Action::Cancel, Party::Seller, *index, false).is_ok()
        });
        tickets
    }
}

impl Reader<'_> {
    /// Previews the cancellation of the remaining dates of an order's purchase, in a group at feature level `level`.
    /// Returns `None` if no date remains.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn preview_remaining_refund(
        &self,
        id: OrderId,
        level: Level,
        now_ms: u64,
    ) -> Result<Option<RemainingRefund>, FatalError> {
        let Some(mut state) = self.purchase_state(id)? else { return Ok(None) };
        let context = ChangeContext::for_quote(Steps::at(level), now_ms);
        let mut dates = Vec::new();
        let mut total: Option<RefundPreview> = None;
        for index in 0..state.orders.len() {
            let order = &state.orders[index];
            let Some(performance) = self.performance_record(order.performance)? else { continue };
            let tickets = state.remaining_tickets(order, performance.terms.starts_at_ms, now_ms);
            if tickets.is_empty() {
                continue;
            }
            let order = order.id;
            let change =
                PurchaseChange::Cancel { tickets: &tickets, party: CancellingParty::Seller, refund: None };
            let planned = plan(state, order, change, context)
                .map_err(|refusal| FatalError::contradiction(format!("{order}: {refusal}")))?;
            let preview = RefundPreview::from_plan(&planned, 0);
            dates.push(RemainingDate {
                order,
                tickets,
                amount: preview.quote.amount + preview.quote.credited,
            });
            match &mut total {
                Some(total) => total.add(preview),
                None => total = Some(preview),
            }
            state = planned.state;
        }
        Ok(total.map(|total| RemainingRefund { dates, total }))
    }
}

impl RefundPreview {
    /// Adds the amounts of a later cancellation. The refunds to one card become one.
    fn add(&mut self, later: Self) {
        self.quote.price += later.quote.price;
        self.quote.fee += later.quote.fee;
        self.quote.credited += later.quote.credited;
        self.quote.already_returned += later.quote.already_returned;
        self.quote.amount += later.quote.amount;
        for (payout, amount) in later.payouts {
            add_to(&mut self.payouts, payout, amount);
        }
        for refund in later.cards {
            if let Some(earlier) = self.cards.iter_mut().find(|earlier| earlier.card == refund.card) {
                earlier.amount += refund.amount;
                earlier.visits += refund.visits;
            } else {
                self.cards.push(refund);
            }
        }
    }
}
