//! Reads a till's amounts, tenders and tax from the [plans](fn@crate::money::plan) that its return or exchange will
//! commit.

use super::payments::SPLIT_METHOD;
use super::till::{INVOICE_METHOD, ReceiptLines};
use super::till_exchange::PricedReturn;
use super::till_tax::TaxShares;
use crate::command::CancellingParty;
use crate::ids::{CardId, OrderId};
use crate::legacy::Steps;
use crate::money::quote::Payout;
use crate::money::{ChangeContext, ChargeKind, Plan, PurchaseChange, PurchaseState, Tender, plan};
use crate::orders::order::{Order, RefundId, RefundStatus};
use crate::orders::purchase::{TillMethod, TillPayment};
use crate::pricing::Percent;
use crate::refusal::Refusal;

/// A refund that was owed before the return that pays it out.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct EarlierRefund {
    pub(crate) order: OrderId,
    pub(crate) id: RefundId,
    /// Minor units.
    pub(crate) amount: i64,
    /// Its share of everything that the purchase has given back. It applies if the refund's own tax was not stored.
    pub(crate) average_tax: TaxShares,
}

impl PricedReturn {
    /// Plans the return of `tickets`, and the payout of everything that tills owe for the purchase. With `credit`,
    /// the tickets' money goes to that card. Also returns the purchase afterward.
    pub(crate) fn plan_return(
        order: &Order,
        mut state: PurchaseState,
        tickets: &[usize],
        increment: i64,
        steps: Steps,
        credit: Option<CardId>,
    ) -> Result<(Self, PurchaseState), Refusal> {
        // A receipt cannot combine a credit to a reseller with cash or a card.
        let is_on_account = order.payout() == Payout::BoxOffice && !is_in_till(order);
        let is_payer = |payer: &&Order| if is_on_account { payer.id == order.id } else { is_in_till(payer) };
        let payers: Vec<OrderId> = state.orders.iter().filter(is_payer).map(|payer| payer.id).collect();
        let lines = ReceiptLines::for_tickets(order, tickets);
        let mut back =
            Self { earlier_refunds: earlier_refunds(&state, &payers), ..Self::without_payout(lines) };
        back.tax = Some(TaxShares::default());
        if !tickets.is_empty() {
            let change = PurchaseChange::Cancel { tickets, party: CancellingParty::Seller, refund: None };
            let context = ChangeContext { credit, ..ChangeContext::for_quote(steps, 0) };
            let cancellation = plan(state, order.id, change, context)?;
            back.lines.amount = cancellation.quote.credited;
            back.read_charges(&cancellation, &payers);
            state = cancellation.state;
        }
        let credited = back.lines.amount;
        for payer in payers {
            if state.orders.iter().any(|known| known.id == payer && unpaid_refunds(known).next().is_some()) {
                state = back.plan_payout(state, payer, None, increment, steps)?;
            }
        }
        // A receipt has one tender, so the credit would leave the drawer too.
        if credited > 0
            && back.lines.amount > credited
            && (state.has_separate_invoices() || state.orders.iter().any(Order::has_reversed_payment))
        {
            let words = "cancel these tickets in the back office, because they lower an unpaid invoice and also need a payout";
            return Err(Refusal::Invalid(words.to_owned()));
        }
        back.payers.retain(|(payer, _amount)| *payer != order.id);
        let is_own_split = back.payers.is_empty() && order.choice.method == SPLIT_METHOD;
        let method = if is_own_split { SPLIT_METHOD } else { back.payout_method().unwrap_or(INVOICE_METHOD) };
        back.method = (back.lines.amount > 0).then(|| method.to_owned());
        if method != SPLIT_METHOD && back.lines.payments.iter().all(|payout| payout.rounding == 0) {
            back.lines.payments.clear();
        }
        Ok((back, state))
    }

    /// Plans the sale of `new`, which replaces the returned tickets, and the payout of the difference.
    pub(super) fn plan_exchange(
        &mut self,
        mut state: PurchaseState,
        new: Order,
        imported_rate: Option<Percent>,
        increment: i64,
        steps: Steps,
    ) -> Result<(), Refusal> {
        let payers: Vec<OrderId> =
            state.orders.iter().filter(|payer| is_in_till(payer)).map(|payer| payer.id).collect();
        let id = new.id;
        state.orders.push(new);
        let context = ChangeContext { imported_rate, ..ChangeContext::for_quote(steps, 0) };
        let exchange = plan(state, id, PurchaseChange::Sale, context)?;
        self.read_charges(&exchange, &payers);
        state = exchange.state;
        for refund in exchange.refunds.iter().filter(|refund| payers.contains(&refund.order)) {
            state = self.plan_payout(state, refund.order, Some(refund.id), increment, steps)?;
        }
        self.method = self.payout_method().map(str::to_owned);
        Ok(())
    }

    /// Lists the extras that end with the tickets, and sets the tax of the credit and of the new refunds from `payers`.
    fn read_charges(&mut self, plan: &Plan, payers: &[OrderId]) {
        self.lines.lines.retain(|line| line.ticket().is_some());
        for transaction in &plan.transactions {
            let id = transaction.order.map(|order| order.id);
            let order = plan.state.orders.iter().find(|order| Some(order.id) == id);
            let reversals = transaction.charges.iter().filter(|charge| charge.kind == ChargeKind::Reversal);
            let lines = reversals.filter_map(|charge| order?.lines().get(usize::from(charge.line?.0)));
            self.lines.lines.extend(lines.filter(|line| line.ticket().is_none()).cloned());
        }
        let refunds = plan.refunds.iter().filter(|refund| payers.contains(&refund.order));
        let amount = self.lines.amount + refunds.map(|refund| refund.amount).sum::<i64>();
        self.cards = plan.card_refunds.iter().map(|refund| (refund.card, -refund.amount)).collect();
        let to_cards: i64 = plan.card_refunds.iter().map(|refund| refund.amount).sum();
        self.tax = Some(TaxShares::released_by(&plan.transactions).take(amount + to_cards));
    }

    /// Adds a payout's movements, and returns the purchase after it.
    fn plan_payout(
        &mut self,
        state: PurchaseState,
        payer: OrderId,
        refund: Option<RefundId>,
        cash_increment: i64,
        steps: Steps,
    ) -> Result<PurchaseState, Refusal> {
        let payout = plan_at_till(state, payer, PurchaseChange::PayOut { refund, cash_increment }, steps)?;
        let mut paid = 0;
        for movement in payout.transactions.iter().flat_map(|transaction| &transaction.movements) {
            let amount = movement.amount;
            let rounding = movement.rounding;
            paid -= amount;
            self.lines.payments.extend(till_method(movement.tender).map(|method| TillPayment {
                method,
                amount,
                rounding,
            }));
        }
        self.lines.amount += paid;
        self.payers.push((payer, paid));
        Ok(payout.state)
    }
}

/// No amount at a till depends on the clerk or the time, because the refund policy does not apply.
fn plan_at_till(
    state: PurchaseState,
    order: OrderId,
    change: PurchaseChange<'_>,
    steps: Steps,
) -> Result<Plan, Refusal> {
    plan(state, order, change, ChangeContext::for_quote(steps, 0))
}

fn earlier_refunds(state: &PurchaseState, payers: &[OrderId]) -> Vec<EarlierRefund> {
    let lines = state.purchase.accounts.iter().flat_map(|account| &account.lines);
    let mut released: TaxShares = lines.map(|line| (line.rate, line.price - line.open())).collect();
    let mut refunds = Vec::new();
    for payer in state.orders.iter().filter(|order| payers.contains(&order.id)) {
        for (id, amount) in unpaid_refunds(payer) {
            refunds.push(EarlierRefund { order: payer.id, id, amount, average_tax: released.take(amount) });
        }
    }
    refunds
}

fn unpaid_refunds(order: &Order) -> impl Iterator<Item = (RefundId, i64)> {
    let refunds = (0..=u16::MAX).zip(&order.refunds);
    refunds
        .filter(|(_index, refund)| refund.status == RefundStatus::Requested)
        .map(|(index, refund)| (RefundId(index), refund.amount))
}

/// Returns whether the order was paid at a till in cash or by card.
fn is_in_till(order: &Order) -> bool {
    order.payout() == Payout::BoxOffice && till_method(order.tender()).is_some()
}

fn till_method(tender: Tender) -> Option<TillMethod> {
    let methods = [(Tender::Cash, TillMethod::Cash), (Tender::Terminal, TillMethod::Card)];
    methods.into_iter().find_map(|(listed, method)| (listed == tender).then_some(method))
}
