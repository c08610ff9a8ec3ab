//! The payment gateway. It records what happens to the money at once, and sends events that may arrive at any time.

use marquee_ledger::Command;
use marquee_ledger::orders::order::{GatewayRefundState, RefundId, RefundStatus};
use marquee_ledger::payments::debts::UNCONFIRMED_REFUND;
use marquee_ledger::recovery::lost_payments::PurchaseHistory;

use super::cancellations::Cancellations;
use crate::mixed_features::oracle::Identifier;
use crate::mixed_features::world::{Incident, Message, Method, World};

/// A refund or dispute at the gateway.
pub(crate) struct GatewayItem {
    pub(crate) purchase: usize,
    pub(crate) kind: ItemKind,
    pub(crate) amount: i64,
    pub(crate) stage: Stage,
    /// The latest stage of which an event has reached the ledger.
    pub(crate) delivered: Option<Stage>,
    pub(crate) metadata: RefundMetadata,
    /// Whether the ledger requested this refund while the payment was charged back.
    pub(crate) follows_chargeback: bool,
    /// Whether the restored ledger still holds this refund back, and will send it with the same key.
    pub(crate) is_held: bool,
    /// Whether the outbox has given up waiting for the result.
    pub(crate) has_timed_out: bool,
}

/// The data that the gateway stores with a refund. It is empty unless the ledger requested the refund.
#[derive(Clone, Default)]
pub(crate) struct RefundMetadata {
    /// The refund number and the rollback epoch in the idempotency key.
    pub(crate) key: Option<(RefundId, u64)>,
    pub(crate) void_tickets: Vec<u8>,
    pub(crate) fees: i64,
    pub(crate) history: Option<PurchaseHistory>,
    /// The model's own version of the other fields.
    pub(crate) cancellations: Cancellations,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ItemKind {
    /// A refund that the ledger requested.
    Refund(RefundId),
    /// A refund that the ledger requested in a history that a rollback discarded.
    LostRefund,
    DashboardRefund,
    Dispute,
}

/// The stages of an item in their order. An item may skip `Paid`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Stage {
    /// The refund request is unanswered, or the dispute is undecided.
    Open,
    /// The buyer has the money: the refund succeeded, or the seller lost the dispute.
    Paid,
    /// The seller has the money: the refund failed, or the seller won the dispute.
    Reversed,
}

impl World {
    /// Returns `false` for the retry of an unconfirmed refund, which only asks for the result of a checked request.
    pub(crate) fn queue_refund(&mut self, purchase: usize, amount: i64, metadata: RefundMetadata) -> bool {
        let (refund, epoch) = metadata.key.unwrap();
        let is_same = |item: &GatewayItem| {
            (item.is_held || item.has_timed_out)
                && (item.purchase, item.amount, item.metadata.key) == (purchase, amount, metadata.key)
        };
        if let Some(index) = self.gateway.iter().position(is_same) {
            // The gateway repeats its answer.
            let was_held = std::mem::take(&mut self.gateway[index].is_held);
            self.in_transit.push(Message::Gateway(index, self.gateway[index].stage));
            self.reached.insert(if was_held { "HeldRefundSentAgain" } else { "UnconfirmedRefundRetried" });
            return was_held;
        }
        self.check_unique(Identifier::RefundKey(self.purchases[purchase].id, refund, epoch));
        let item = self.add_item(purchase, ItemKind::Refund(refund), amount);
        self.gateway[item].metadata = metadata;
        self.gateway[item].follows_chargeback = self.has_delivered_dispute(purchase, Stage::Paid);
        true
    }

    /// Disputes a whole payment, a part of it, or slightly more, as after a currency conversion.
    pub(crate) fn open_dispute(&mut self) -> Option<()> {
        let purchase = self.pick_captured_purchase()?;
        let total = self.purchases[purchase].due();
        let amount = [total, total, total, total / 2, 300, total + 40][self.rng.usize(..6)];
        let amount = self.payable(amount).max(self.terms.currency.price_step());
        self.purchases[purchase].incidents.insert(Incident::Disputed);
        self.reached.extend((self.linked(purchase).len() > 1).then_some("ExchangeDisputed"));
        let item = self.add_item(purchase, ItemKind::Dispute, amount);
        self.send(Message::Gateway(item, Stage::Open), 60);
        Some(())
    }

    pub(crate) fn refund_in_dashboard(&mut self) -> Option<()> {
        let purchase = self.pick_captured_purchase()?;
        let left = Some(self.purchases[purchase].collected).filter(|left| *left > 0)?;
        let amount = if self.chance(50) { left } else { left.min(400) };
        let item = self.add_item(purchase, ItemKind::DashboardRefund, amount);
        self.set_stage(item, Stage::Paid);
        Some(())
    }

    /// Refunds the rest of a payment whose order the ledger cannot store.
    pub(crate) fn refund_without_ledger(&mut self, purchase: usize) {
        let item = self.add_item(purchase, ItemKind::DashboardRefund, self.unrefunded(purchase));
        self.set_stage(item, Stage::Paid);
    }

    pub(crate) fn unrefunded(&self, purchase: usize) -> i64 {
        self.purchases[purchase].due()
            - self.sum_items(purchase, |item| item.kind != ItemKind::Dispute && item.stage == Stage::Paid)
    }

    /// Answers a refund request, decides a dispute, or reverses a refund or chargeback.
    pub(crate) fn advance_gateway(&mut self) -> Option<()> {
        let stage = if self.chance(80) { Stage::Open } else { Stage::Paid };
        let item =
            self.pick((0..self.gateway.len()).filter(|item| self.gateway[*item].stage == stage).collect())?;
        self.advance_item(item);
        Some(())
    }

    /// Gives up on a refund whose result is in transit.
    pub(crate) fn time_out_refund(&mut self) -> Option<()> {
        let is_in_transit = |item: &GatewayItem| {
            matches!(item.kind, ItemKind::Refund(_))
                && item.stage != Stage::Open
                && item.delivered.is_none()
                && !item.is_held
        };
        let item = self.gateway.iter_mut().find(|item| is_in_transit(item))?;
        item.has_timed_out = true;
        let order = self.purchases[item.purchase].id;
        let refund = item.metadata.key?.0;
        self.apply(Command::SettleRefund { order, refund, result: Err(UNCONFIRMED_REFUND.to_owned()) })
            .map(drop)
    }

    /// Lets the gateway answer a refund request. If the result is delayed, staff get to the debt first.
    pub(crate) fn retry_unconfirmed_refund(&mut self) -> Option<()> {
        self.answer_refund_request();
        self.time_out_refund()?;
        self.settle_debt()
    }

    /// Decides all open disputes.
    pub(crate) fn decide_disputes(&mut self) {
        for index in 0..self.gateway.len() {
            if (self.gateway[index].kind, self.gateway[index].stage) == (ItemKind::Dispute, Stage::Open) {
                self.advance_item(index);
            }
        }
    }

    pub(crate) fn win_dispute_late(&mut self) -> Option<()> {
        let is_lost = |item: &GatewayItem| {
            item.kind == ItemKind::Dispute && item.stage == Stage::Paid && item.delivered == Some(Stage::Paid)
        };
        self.advance_item(self.gateway.iter().position(is_lost)?);
        Some(())
    }

    pub(crate) fn answer_refund_request(&mut self) -> Option<()> {
        let is_request = |item: &GatewayItem| item.stage == Stage::Open && item.kind != ItemKind::Dispute;
        self.advance_item(self.gateway.iter().position(is_request)?);
        Some(())
    }

    pub(crate) fn deliver_gateway_event(&mut self, index: usize, stage: Stage) {
        let GatewayItem { purchase, kind, delivered, .. } = self.gateway[index];
        if !self.purchases[purchase].is_captured() {
            // A rollback has lost the payment. The reconciliation replays the event.
            return;
        }
        if let (true, ItemKind::Refund(refund)) = (self.gateway[index].is_held, kind) {
            if self.purchases[purchase].order.as_ref().unwrap().refunds[usize::from(refund.0)].status
                == RefundStatus::Held
                && self.gateway[index].stage != Stage::Paid
            {
                return;
            }
            self.gateway[index].is_held = false;
        }
        if kind == ItemKind::LostRefund && (delivered.is_none() || stage == Stage::Paid) {
            return self.recover_refunds(purchase);
        }
        let basis = self.dispute_basis(purchase);
        let item = &mut self.gateway[index];
        item.delivered = item.delivered.max(Some(stage));
        let order = self.purchases[item.purchase].id;
        let amount = item.amount;
        let note = |act| Command::NoteAtGateway {
            order,
            intent: format!("pi-{order}"),
            name: index.to_string(),
            amount,
            act,
        };
        let command = match (item.kind, stage) {
            (ItemKind::Refund(refund), _) => {
                let result = if stage == Stage::Paid { Ok(()) } else { Err("declined".to_owned()) };
                Command::SettleRefund { order, refund, result }
            }
            (ItemKind::DashboardRefund | ItemKind::LostRefund, Stage::Open | Stage::Paid) => {
                note(GatewayRefundState::Refunded)
            }
            (ItemKind::DashboardRefund | ItemKind::LostRefund, Stage::Reversed) => {
                note(GatewayRefundState::RefundFailed)
            }
            (ItemKind::Dispute, Stage::Open) => note(GatewayRefundState::Disputed),
            (ItemKind::Dispute, Stage::Paid) => note(GatewayRefundState::DisputeLost),
            (ItemKind::Dispute, Stage::Reversed) => note(GatewayRefundState::DisputeWon),
        };
        self.apply(command).unwrap();
        if !self.has_transactions() && delivered < Some(stage) {
            let is_known = matches!(kind, ItemKind::Refund(_)) || delivered.is_some();
            if kind == ItemKind::Dispute && stage != Stage::Open {
                self.offset_older_chargeback(purchase, basis, 0);
            } else if stage == Stage::Reversed && is_known {
                self.offset_older_chargeback(purchase, basis, amount);
            }
        }
    }

    pub(crate) fn pick_captured_purchase(&mut self) -> Option<usize> {
        self.pick_purchase(|purchase| purchase.method == Method::Web && purchase.is_captured())
    }

    fn add_item(&mut self, purchase: usize, kind: ItemKind, amount: i64) -> usize {
        let metadata = RefundMetadata::default();
        self.gateway.push(GatewayItem {
            purchase,
            kind,
            amount,
            stage: Stage::Open,
            delivered: None,
            metadata,
            follows_chargeback: false,
            is_held: false,
            has_timed_out: false,
        });
        self.gateway.len() - 1
    }

    /// Like some real gateways, this one pays refunds of a disputed payment as long as the money is there.
    fn advance_item(&mut self, index: usize) {
        let GatewayItem { purchase, kind, amount, stage, .. } = self.gateway[index];
        if matches!(kind, ItemKind::Refund(_)) && stage == Stage::Open && !self.clear_refund(index) {
            return;
        }
        let is_possible = kind == ItemKind::Dispute || amount <= self.purchases[purchase].collected;
        let is_paid = stage == Stage::Open && is_possible && self.chance(65);
        self.set_stage(index, if is_paid { Stage::Paid } else { Stage::Reversed });
    }

    fn set_stage(&mut self, index: usize, stage: Stage) {
        let item = &mut self.gateway[index];
        let purchase = &mut self.purchases[item.purchase];
        purchase.collected +=
            item.amount * (i64::from(item.stage == Stage::Paid) - i64::from(stage == Stage::Paid));
        item.stage = stage;
        if stage == Stage::Reversed && item.kind != ItemKind::Dispute {
            purchase.incidents.insert(Incident::RefundFailed);
        }
        self.send(Message::Gateway(index, stage), if self.reaches_transactions { 70 } else { 45 });
    }
}
