//! A plan under construction. Orders are named by their index in the purchase.
//!
//! Every charge and movement passes through this file, so a purchase's totals always equal its transactions.

use super::{ChangeContext, Effect, Plan, PlannedRefund};
use crate::accounting::TaxClass;
use crate::change::OrderNotice;
use crate::gift_cards::CardRefund;
use crate::money::quote::RefundQuote;
use crate::money::{
    Amount, Balances, Charge, ChargeKind, Line, Movement, OrderAccount, OrderReference, PurchaseState,
    Tender, Transaction, TransactionCause,
};
use crate::orders::history::{Actor, AuditRemark, OrderAction};
use crate::orders::order::{Order, PaymentStatus, Posting};

/// The index of an order, and of one of its lines.
pub(crate) type LineId = (usize, usize);

pub(crate) struct Draft<'c> {
    pub(super) state: PurchaseState,
    pub(super) context: ChangeContext<'c>,
    pub(super) quote: RefundQuote,
    pub(super) refunds: Vec<PlannedRefund>,
    pub(super) card_refunds: Vec<CardRefund>,
    pub(super) changes: Vec<OrderChange>,
    pub(super) requeues_refund: bool,
    effects: Vec<(usize, Effect)>,
}

/// The plan's changes to one order.
#[derive(Default)]
pub(super) struct OrderChange {
    /// The part of the price that replaced tickets or a basket's first order pay. It is negative for their order.
    pub(super) exchange_credit: i64,
    /// The money with which a till settled a balance. Postings have it under `Bank`, like every manual settlement.
    pub(super) settled_at_till: i64,
    charges: Vec<Charge>,
    movements: Vec<Movement>,
    remarks: Vec<AuditRemark>,
    correction: Vec<Charge>,
    is_edited: bool,
    was_blocked: bool,
    balances_before: Balances,
    platform_fee_before: i64,
}

impl<'c> Draft<'c> {
    pub(super) fn new(mut state: PurchaseState, subject: usize, context: ChangeContext<'c>) -> Self {
        let accounts = &mut state.purchase.accounts;
        let mut changes = Vec::with_capacity(state.orders.len());
        for (index, order) in state.orders.iter_mut().enumerate() {
            let mut correction = Vec::new();
            if index == accounts.len() {
                accounts.push(OrderAccount::unsold(order));
                // An office's order arrives with a posting for its sale.
                order.postings.retain(|posting| posting.remark.is_some());
            } else if !state.is_stored {
                correction = accounts[index].correction(order);
            }
            changes.push(OrderChange {
                correction,
                was_blocked: order.is_blocked(),
                balances_before: balances(order, &accounts[index]),
                platform_fee_before: order.withheld_platform_fee(),
                ..OrderChange::default()
            });
        }
        let payout = state.orders[subject].payout();
        let quote = RefundQuote { price: 0, fee: 0, credited: 0, already_returned: 0, amount: 0, payout };
        Self {
            state,
            context,
            quote,
            refunds: Vec::new(),
            card_refunds: Vec::new(),
            changes,
            requeues_refund: false,
            effects: Vec::new(),
        }
    }

    pub(super) fn convert(&mut self) {
        for change in &mut self.changes {
            change.is_edited = !change.correction.is_empty();
        }
    }

    pub(super) fn order(&self, order: usize) -> &Order {
        &self.state.orders[order]
    }

    pub(super) fn order_mut(&mut self, order: usize) -> &mut Order {
        self.changes[order].is_edited = true;
        &mut self.state.orders[order]
    }

    /// Returns all orders: `first`, and then the others from the newest to the oldest.
    pub(super) fn orders_from(&self, first: usize) -> impl Iterator<Item = usize> + use<> {
        std::iter::once(first).chain((0..self.changes.len()).rev().filter(move |order| *order != first))
    }

    pub(super) fn account(&mut self, order: usize) -> &mut OrderAccount {
        &mut self.state.purchase.accounts[order]
    }

    pub(super) fn line(&self, id: LineId) -> &Line {
        self.state.line(id)
    }

    pub(super) fn line_mut(&mut self, (order, line): LineId) -> &mut Line {
        &mut self.account(order).lines[line]
    }

    /// Sells a line, or reverses its whole price.
    pub(super) fn set_sold(&mut self, id: LineId, is_sold: bool) {
        let price = self.line(id).price;
        let (kind, amount) = if is_sold { (ChargeKind::Sale, price) } else { (ChargeKind::Reversal, -price) };
        self.line_mut(id).is_sold = is_sold;
        self.charge_line(id, kind, amount);
    }

    pub(super) fn add_retained(&mut self, id: LineId, amount: Amount) {
        if amount != Amount::ZERO {
            self.line_mut(id).retained += amount;
            self.charge_line(id, ChargeKind::Retained, amount);
        }
    }

    pub(super) fn add_reduction(&mut self, id: LineId, amount: Amount) {
        if amount != Amount::ZERO {
            let line = self.line_mut(id);
            line.reduced += amount;
            line.unassigned = line.unassigned.min(line.reduced.gross());
            self.charge_line(id, ChargeKind::Reduction, -amount);
        }
    }

    pub(super) fn add_bad_debt(&mut self, order: usize, amount: i64) {
        self.account(order).bad_debt += amount;
        self.charge_order(order, ChargeKind::BadDebt, -amount);
    }

    pub(super) fn add_forfeited(&mut self, order: usize, amount: i64) {
        self.account(order).forfeited += amount;
        self.charge_order(order, ChargeKind::ForfeitedRefund, amount);
    }

    pub(super) fn move_money(&mut self, order: usize, mut movement: Movement) {
        if movement.amount == 0 {
            return;
        }
        let payer = &self.state.orders[order];
        if let Some(reference) = payer.payment_reference(movement.tender) {
            reference.clone_into(&mut movement.reference);
        }
        self.state.purchase.add_movement(payer, &movement);
        self.changes[order].movements.push(movement);
    }

    pub(super) fn add_effect(&mut self, order: usize, effect: Effect) {
        self.changes[order].is_edited = true;
        self.effects.push((order, effect));
    }

    pub(super) fn notify(&mut self, order: usize, notice: OrderNotice) {
        self.add_effect(order, Effect::Notify(notice));
    }

    pub(super) fn add_remark(&mut self, order: usize, action: OrderAction, reason: &str) {
        let actor = self.context.actor;
        let remark = AuditRemark {
            action,
            reason: reason.to_owned(),
            by: actor.account(),
            actor: Some(actor.clone()),
        };
        self.changes[order].is_edited = true;
        self.changes[order].remarks.push(remark);
    }

    pub(super) fn finish(self, cause: TransactionCause) -> Plan {
        let Self { mut state, context, quote, refunds, card_refunds, changes, requeues_refund, effects } =
            self;
        let has_separate_invoices = state.has_separate_invoices();
        let at_ms = context.now_ms;
        let purchase = &state.purchase;
        let mut transactions = Vec::new();
        let mut credits = Vec::new();
        let mut changed = Vec::new();
        for (index, (order, change)) in state.orders.iter_mut().zip(changes).enumerate() {
            let blank = |cause, actor: &Actor| Transaction {
                order: Some(OrderReference::new(order, purchase)),
                ..Transaction::new(at_ms, purchase.seller, cause, actor.into(), order.currency)
            };
            if !change.correction.is_empty() {
                let charges = change.correction;
                transactions
                    .push(Transaction { charges, ..blank(TransactionCause::Correction, &Actor::System) });
            }
            let before = change.balances_before;
            let after = balances(order, &purchase.accounts[index]);
            let balances = Balances {
                receivable: after.receivable - before.receivable,
                charged_back: after.charged_back - before.charged_back,
                owed: after.owed - before.owed,
                shared: 0,
            };
            let charges = change.charges;
            let movements = change.movements;
            let mut transaction = Transaction { charges, movements, balances, ..blank(cause, context.actor) };
            transaction.balances.shared = transaction.charged() - transaction.moved() - balances.total();
            transaction.reverse_imported_tax(order, context.imported_rate);
            context.steps.mark_imported(&mut transaction, order);

            add_postings(order, &transaction, change.exchange_credit, change.settled_at_till);
            let remarks = change.remarks.into_iter();
            order.postings.extend(remarks.map(|remark| Posting {
                at_ms,
                lines: Vec::new(),
                remark: Some(remark),
            }));
            order.update_invoice_status(at_ms);
            if has_separate_invoices && order.payment == PaymentStatus::Invoiced && order.is_paid_by_excess()
            {
                order.payment = PaymentStatus::Captured { at_ms };
            }
            transaction.platform_fee = order.withheld_platform_fee() - change.platform_fee_before;
            let has_content = !transaction.charges.is_empty() || transaction.has_amounts();
            changed.extend((has_content || change.is_edited).then_some((index, change.was_blocked)));
            if has_content && transaction.balances.shared != change.exchange_credit {
                credits.push((transactions.len(), change.exchange_credit));
            }
            transactions.extend(has_content.then_some(transaction));
        }
        for (position, exchange_credit) in credits {
            let mut transaction = transactions[position].clone();
            context.steps.trace_shared_return(&mut transaction, exchange_credit, &transactions);
            transactions[position] = transaction;
        }
        share_payment_status(&mut state.orders, &mut changed);
        debug_assert_eq!(transactions.iter().map(|transaction| transaction.balances.shared).sum::<i64>(), 0);
        // After a sale alone, the purchase can be derived from its order, unless the tickets are still pending.
        state.is_stored |= cause != TransactionCause::Sale || state.orders[0].is_paid_by_transfer();
        state.is_stored |= state.purchase.has_cards();
        Plan { state, transactions, refunds, card_refunds, quote, changed, effects, requeues_refund }
    }

    fn charge_line(&mut self, id: LineId, kind: ChargeKind, amount: Amount) {
        let Line { item, rate, .. } = *self.line(id);
        // The cast is safe: the size limit of an order allows about 3,000 lines.
        self.changes[id.0].charges.push(Charge { kind, line: Some((id.1 as u16, item)), rate, amount });
    }

    fn charge_order(&mut self, order: usize, kind: ChargeKind, amount: i64) {
        if amount != 0 {
            let amount = Amount::new(amount, 0);
            self.changes[order].charges.push(Charge { kind, line: None, rate: TaxClass::None, amount });
        }
    }
}

/// Copies the payment status of a basket's first order to the members that it pays for, and adds those that change
/// to `changed`.
fn share_payment_status(orders: &mut [Order], changed: &mut Vec<(usize, bool)>) {
    let Some((first, others)) = orders.split_first_mut() else { return };
    for (index, order) in (1..).zip(others) {
        if order.other_payer().is_some() && order.payment != first.payment {
            order.payment.clone_from(&first.payment);
            if changed.iter().all(|change| change.0 != index) {
                changed.push((index, order.is_blocked()));
            }
        }
    }
}

fn balances(order: &Order, account: &OrderAccount) -> Balances {
    Balances {
        receivable: account.receivable,
        charged_back: account.charged_back,
        owed: order.owed(),
        shared: 0,
    }
}

/// Adds a transaction to [`Order::postings`], which older programs read.
fn add_postings(order: &mut Order, transaction: &Transaction, exchange_credit: i64, settled_at_till: i64) {
    use crate::money::currency::PostingAccount::{
        Bank, Chargebacks, Exchange, Fees, Gateway, Goodwill, Owed, Receivable, Sales,
    };
    let charged = |kinds: &[ChargeKind]| -> i64 {
        let charges = transaction.charges.iter().filter(|charge| kinds.contains(&charge.kind));
        charges.map(|charge| charge.amount.gross()).sum()
    };
    let sales = charged(&[ChargeKind::Sale, ChargeKind::Reversal]);
    let fees = charged(&[ChargeKind::Retained]);
    let by_bank = transaction
        .movements
        .iter()
        .filter(|movement| matches!(movement.tender, Tender::Bank | Tender::StoredValue));
    let bank = by_bank.map(|movement| movement.amount).sum::<i64>() + settled_at_till;
    let Balances { receivable, charged_back, owed, shared } = transaction.balances;
    // Beside a sale or reversal, the `Exchange` account has only the credit. Other shared money gets its own posting.
    let drawn = if sales == 0 { 0 } else { shared - exchange_credit };
    let own = [
        (Gateway, transaction.moved() - bank),
        (Bank, bank),
        (Receivable, receivable),
        (Chargebacks, charged_back),
        (Exchange, shared - drawn),
        (Sales, -sales),
        (Fees, -fees),
        (Goodwill, sales + fees - transaction.charged()),
        (Owed, drawn - owed),
    ];
    order.add_posting(transaction.at_ms, &own);
    order.add_posting(transaction.at_ms, &[(Owed, -drawn), (Exchange, drawn)]);
}
