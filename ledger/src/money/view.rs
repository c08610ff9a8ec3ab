//! Quotes and open amounts for pages, e-mails and the API. This is the one place where readers choose between a
//! [plan](fn@crate::money::plan) and the [quote](refund_quote) of lower feature levels.

use marquee_schema::Level;

use super::amount::add_to;
use super::plan::quote_change;
use super::{
    ChangeContext, ChargeKind, Item, OrderAccount, Plan, Purchase, PurchaseChange, PurchaseState, Seller,
    plan,
};
use crate::command::CancellingParty;
use crate::gift_cards::CardRefund;
use crate::holds::hold::Hold;
use crate::legacy::Steps;
use crate::legacy::quotes::refund_quote;
use crate::levels;
use crate::money::quote::{Payout, RefundQuote};
use crate::orders::eligibility::Party;
use crate::orders::order::{Order, TicketStatus};
use crate::pricing::{LineRefund, OrderLine};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::read::Reader;

/// An order within its purchase. Amounts are in minor units, and tickets are indices in the order.
#[derive(Debug)]
pub struct PurchaseView<'o> {
    order: &'o Order,
    /// `None` without plans, and if the order alone describes the purchase.
    state: Option<PurchaseState>,
    uses_plans: bool,
    level: Level,
}

/// The expected result of a cancellation or refund.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RefundPreview {
    /// The totals.
    pub quote: RefundQuote,
    /// The sum for each way in which the refund reaches the buyer.
    pub payouts: Vec<(Payout, i64)>,
    /// The names and amounts of the nonrefundable lines in the quote's `fee`.
    pub retained: Vec<(String, i64)>,
    /// The part of the quote's `fee` that repays the group discount of the remaining tickets.
    pub withheld_discount: i64,
    /// The parts of the quote's `amount` that go to cards. They are not among the `payouts`.
    pub cards: Vec<CardRefund>,
}

impl<'o> PurchaseView<'o> {
    /// Calls `read` only if the order has changed since its sale. `level` is the feature level of the order's group.
    ///
    /// # Errors
    /// If `read` fails.
    pub fn new<E>(
        order: &'o Order,
        level: Level,
        read: impl FnOnce() -> Result<Option<PurchaseState>, E>,
    ) -> Result<Self, E> {
        let uses_plans = level >= levels::TRANSACTIONS;
        if !uses_plans || is_unchanged(order) {
            return Ok(Self { order, state: None, uses_plans, level });
        }
        let state = read()?.filter(|state| describes(state, order));
        Ok(Self { order, uses_plans: state.is_some(), state, level })
    }

    /// Returns the order.
    #[must_use]
    pub const fn order(&self) -> &'o Order {
        self.order
    }

    /// Returns all orders of the purchase, oldest first.
    #[must_use]
    pub fn orders(&self) -> &[Order] {
        self.state.as_ref().map_or(std::slice::from_ref(self.order), |state| state.orders.as_slice())
    }

    /// Returns the purchase, if it had to be read.
    #[must_use]
    pub const fn state(&self) -> Option<&PurchaseState> {
        self.state.as_ref()
    }

    /// Returns the order's account, if the purchase had to be read.
    #[must_use]
    pub fn account(&self) -> Option<&OrderAccount> {
        self.state.as_ref()?.purchase.account(self.order.id)
    }

    /// Returns whether staff can submit a [`RefundCommand`](crate::refunds::command::RefundCommand).
    #[must_use]
    pub const fn allows_choices(&self) -> bool {
        self.uses_plans
    }

    /// Previews a [cancellation](PurchaseChange::Cancel), without checking whether `party` may make it.
    ///
    /// # Errors
    /// If a ticket is unknown, or `refund` is impossible.
    pub fn preview_cancellation(
        &self,
        tickets: &[usize],
        party: CancellingParty,
        refund: Option<i64>,
        now_ms: u64,
    ) -> Result<RefundPreview, Refusal> {
        if self.uses_plans {
            return self.preview(PurchaseChange::Cancel { tickets, party, refund }, now_ms);
        }
        let mut preview = RefundPreview::from_quote(refund_quote(self.order, tickets, party, now_ms));
        let mut kept = preview.quote.fee;
        for line in self.order.lines_reversed_by(tickets).filter(|line| line.refund == LineRefund::Retained) {
            let amount = line.amount().min(kept);
            kept -= amount;
            add_to(&mut preview.retained, line.name.clone(), amount);
        }
        Ok(preview)
    }

    /// Returns the amount that canceling `tickets` refunds.
    #[must_use]
    pub fn cancellation_refund(&self, tickets: &[usize], party: CancellingParty, now_ms: u64) -> i64 {
        if tickets.is_empty() {
            0
        } else if self.uses_plans {
            let change = PurchaseChange::Cancel { tickets, party, refund: None };
            quote_change(
                self.to_state(),
                self.order.id,
                change,
                ChangeContext::for_quote(Steps::at(self.level), now_ms),
            )
            .map_or(0, |quote| quote.amount)
        } else {
            refund_quote(self.order, tickets, party, now_ms).amount
        }
    }

    /// Previews a [refund](PurchaseChange::Reduce) by the seller that cancels no ticket.
    ///
    /// # Errors
    /// If the order is not paid, a ticket is unknown, or `amount` is impossible.
    pub fn preview_refund(&self, amount: Option<i64>, tickets: &[usize]) -> Result<RefundPreview, Refusal> {
        self.order.permits_refund(Party::Seller)?;
        if self.uses_plans {
            return self.preview(PurchaseChange::Reduce { amount, tickets }, 0);
        }
        let max = self.order.refundable().max(0);
        let amount = amount.unwrap_or(max);
        let payout = self.order.payout();
        if amount > max {
            return Err(Refusal::RefundTooHigh { max });
        }
        let quote = RefundQuote { price: amount, fee: 0, credited: 0, already_returned: 0, amount, payout };
        Ok(RefundPreview::from_quote(quote))
    }

    /// Returns the most that the seller can refund for `tickets`, or without any for the whole order.
    #[must_use]
    pub fn max_refund(&self, tickets: &[usize]) -> i64 {
        self.preview_refund(None, tickets).map_or(0, |preview| preview.quote.amount)
    }

    /// Previews a [refund of lines](PurchaseChange::RefundLines).
    ///
    /// # Errors
    /// If the order is neither paid nor invoiced, a line is unknown, or `amount` is impossible.
    pub fn preview_line_refund(&self, amount: Option<i64>, lines: &[u16]) -> Result<RefundPreview, Refusal> {
        self.order.permits_line_refund()?;
        self.preview(PurchaseChange::RefundLines { amount, lines }, 0)
    }

    /// Returns the index and open amount of each fee, add-on and donation that staff can refund by itself.
    #[must_use]
    pub fn refundable_extras(&self) -> Vec<(u16, i64)> {
        if !self.allows_corrections() || self.order.permits_line_refund().is_err() {
            return Vec::new();
        }
        let account = self.account().cloned().unwrap_or_else(|| OrderAccount::from_order(self.order));
        (0..=u16::MAX)
            .zip(account.lines)
            .filter(|(_index, line)| {
                !matches!(line.item, Item::Ticket | Item::StoredValue) && line.open().gross() > 0
            })
            .map(|(index, line)| (index, line.open().gross()))
            .collect()
    }

    /// Returns whether the line at `index` is an extra that has ended although the order has valid tickets.
    #[must_use]
    pub fn is_line_refunded(&self, index: usize) -> bool {
        let line = self.account().and_then(|account| account.lines.get(index));
        line.is_some_and(|line| line.ticket.is_none() && !line.is_sold)
            && self.order.valid_tickets().next().is_some()
    }

    /// Returns the most that a [`PaymentReversal`](super::PaymentReversal) can take back.
    #[must_use]
    pub fn reversible_payment(&self) -> i64 {
        let state = self.state().filter(|_state| self.allows_corrections());
        state.map_or(0, |state| state.reversible_payment(self.order, Steps::at(self.level)))
    }

    /// Returns the most that a [`TillSettlement`](super::TillSettlement) can take for an invoice or bank transfer.
    #[must_use]
    pub fn due_at_till(&self) -> i64 {
        if self.allows_corrections() { self.payer().open_amount() } else { 0 }
    }

    /// Returns the amount that a [`TillSettlement`](super::TillSettlement) pays out.
    #[must_use]
    pub fn owed_at_till(&self) -> i64 {
        if self.allows_corrections() { self.payer().owed_at_till() } else { 0 }
    }

    /// Returns the name and open amount of each add-on that ends if `hold` replaces tickets of this order.
    #[must_use]
    pub fn add_ons_ended_by(&self, hold: &Hold) -> Vec<(String, i64)> {
        let state = self.to_state();
        let index = state.orders.iter().position(|order| order.id == self.order.id);
        let (Some(index), Some(replacement), Some(pricing)) = (index, &hold.exchange, &hold.pricing) else {
            return Vec::new();
        };
        let lines =
            Steps::at(self.level).exchanged_lines(&state, index, &replacement.indices(), hold.performance);
        let describe = |id| {
            Some((state.missing_add_on(id, &pricing.lines)?.name.clone(), state.line(id).open().gross()))
        };
        lines.into_iter().filter_map(describe).collect()
    }

    fn payer(&self) -> &Order {
        self.orders().iter().find(|order| order.id == self.order.payer_id()).unwrap_or(self.order)
    }

    fn allows_corrections(&self) -> bool {
        self.uses_plans && self.level >= levels::PURCHASE_CORRECTIONS
    }

    fn to_state(&self) -> PurchaseState {
        self.state.clone().unwrap_or_else(|| {
            let orders = vec![self.order.clone()];
            let purchase = Purchase::from_orders(Seller::default(), &orders);
            PurchaseState { purchase, orders, ..PurchaseState::empty(Seller::default()) }
        })
    }

    fn preview(&self, change: PurchaseChange<'_>, now_ms: u64) -> Result<RefundPreview, Refusal> {
        let state = self.to_state();
        let before = withheld(&state);
        let planned =
            plan(state, self.order.id, change, ChangeContext::for_quote(Steps::at(self.level), now_ms))?;
        Ok(RefundPreview::from_plan(&planned, (withheld(&planned.state) - before).max(0)))
    }
}

impl RefundPreview {
    fn from_quote(quote: RefundQuote) -> Self {
        let mut payouts = Vec::new();
        add_to(&mut payouts, quote.payout, quote.amount);
        Self { quote, payouts, retained: Vec::new(), withheld_discount: 0, cards: Vec::new() }
    }

    pub(crate) fn from_plan(plan: &Plan, withheld_discount: i64) -> Self {
        let mut payouts = Vec::new();
        let mut retained = Vec::new();
        for refund in &plan.refunds {
            add_to(&mut payouts, refund.payout, refund.amount);
        }
        for transaction in &plan.transactions {
            let id = transaction.order.as_ref().map(|order| order.id);
            let Some(order) = plan.state.orders.iter().find(|order| Some(order.id) == id) else { continue };
            for charge in transaction.charges.iter().filter(|charge| charge.kind == ChargeKind::Retained) {
                let line = charge.line.and_then(|(index, _item)| order.lines().get(usize::from(index)));
                if let Some(line) = line.filter(|line| line.refund == LineRefund::Retained) {
                    add_to(&mut retained, line.name.clone(), charge.amount.gross());
                }
            }
        }
        Self { quote: plan.quote, payouts, retained, withheld_discount, cards: plan.card_refunds.clone() }
    }
}

impl Reader<'_> {
    /// Returns the extras that come with the order's valid tickets: its own that were not refunded, and the
    /// [inherited](Self::inherited_extras) ones.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn sold_extras(&self, order: &Order) -> Result<Vec<OrderLine>, FatalError> {
        let mut extras = Vec::new();
        if order.valid_tickets().next().is_some() {
            let account = order.has_detached_extras().then(|| self.order_account(order)).transpose()?;
            for (index, line) in order.lines().iter().enumerate() {
                let booked = account.as_ref().and_then(|account| account.lines.get(index));
                if line.ticket().is_none() && booked.is_none_or(|booked| booked.is_sold) {
                    extras.push(line.clone());
                }
            }
            extras.extend(self.inherited_extras(order)?);
        }
        Ok(extras)
    }

    /// Returns the add-ons and donations that outlive the tickets of their own order, and are shown with this one. Each
    /// goes to the oldest order of the purchase whose tickets keep it sold.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn inherited_extras(&self, order: &Order) -> Result<Vec<OrderLine>, FatalError> {
        let mut extras = Vec::new();
        let state = if order.has_other_orders() { self.purchase_state(order.id)? } else { None };
        let Some(state) = state else { return Ok(extras) };
        let has_ticket = |order: &Order| order.valid_tickets().next().is_some();
        for (ended, account) in state.orders.iter().zip(&state.purchase.accounts) {
            for (ordered, line) in ended.lines().iter().zip(&account.lines) {
                if !line.is_sold || !matches!(line.item, Item::AddOn | Item::Donation) || has_ticket(ended) {
                    continue;
                }
                let heir = state.orders.iter().find(|heir| {
                    has_ticket(heir) && (line.item == Item::Donation || heir.performance == ended.performance)
                });
                if heir.is_some_and(|heir| heir.id == order.id) {
                    extras.push(ordered.clone());
                }
            }
        }
        Ok(extras)
    }
}

/// Returns whether `state` includes `order` and has valid indices. It may come from a box office.
fn describes(state: &PurchaseState, order: &Order) -> bool {
    let accounts = &state.purchase.accounts;
    accounts.len() == state.orders.len()
        && state.purchase.account(order.id).is_some()
        && state.orders.iter().zip(accounts).all(|(member, account)| {
            member.id == account.order
                && member.id.partition() == order.id.partition()
                && account
                    .lines
                    .iter()
                    .filter_map(|line| line.ticket)
                    .all(|index| usize::from(index) < member.tickets.len())
        })
}

/// Returns whether the order is its purchase's only one, and has no transaction but its sale.
fn is_unchanged(order: &Order) -> bool {
    order.purchase.is_none()
        && order.refunds.is_empty()
        && !order.is_paid_by_transfer()
        && order.postings.iter().filter(|posting| posting.remark.is_none()).count() <= 1
        && order.tickets.iter().all(|ticket| ticket.status != TicketStatus::Cancelled)
}

fn withheld(state: &PurchaseState) -> i64 {
    state.purchase.accounts.iter().flat_map(|account| &account.lines).map(|line| line.withheld).sum()
}
