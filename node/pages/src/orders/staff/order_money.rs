//! The money of a purchase on the seller's order page: open balances, payments and refunds.

use std::collections::BTreeMap;

use marquee_ledger::money::owed_refunds;
use marquee_ledger::orders::eligibility::DisputeState;
use marquee_ledger::orders::order::{GatewayRefundState, PaymentStatus, RefundStatus};
use marquee_ledger::{AccountId, Order};
use marquee_services::orders::view::{OrderView, refund_status_name};
use marquee_services::problem::{Problem, hashed_text};
use marquee_state::organizations::Permission;
use marquee_texts::FormattedTime;
use marquee_views::gift_cards::wording::with_card_part;
use marquee_views::orders::purchase_details::{ItemState, PurchaseDetails, PurchaseItem};
use marquee_views::orders::purchase_summary::{PurchaseSummary, till_payment_key};

use super::order_history::OrderHistory;
use super::order_items::payment_scope;
use crate::back_office::access::OrganizerContext;
use crate::back_office::localizer::Localizer;
use crate::back_office::view_models::Badge;
use crate::orders::booking::purchase_refunds;
use crate::payments::settlement::{OpenBalance, open_balances, reversal_path};

pub(super) struct MoneySection {
    /// Each with the item that it is for, or an empty text if it is for the whole purchase.
    pub(super) balances: Vec<(String, OpenBalance)>,
    pub(crate) summary: PurchaseSummary,
    pub(crate) payments: Vec<PaymentRow>,
    pub(crate) refunds: Vec<RefundRow>,
}

/// The payment of a checkout, an invoice or an exchange.
pub(super) struct PaymentRow {
    /// See [`payment_scope`].
    pub(crate) scope: String,
    pub(crate) description: String,
    /// The message key of the label, and the gateway's or the till's reference.
    pub(crate) reference: Option<(&'static str, String)>,
    /// The operator's fee and its refunded part, for an order on a connected account.
    pub(super) platform_fee: Option<(String, String)>,
    /// Link to the form that takes back a recorded payment, if there is one.
    pub(super) reversal_href: Option<String>,
}

pub(super) struct RefundRow {
    /// Names the item that the refund is for, if the purchase has several.
    pub(crate) item: Option<String>,
    pub(crate) amount: String,
    pub(crate) reason: String,
    pub(crate) at: FormattedTime,
    pub(crate) status: Badge,
    pub(super) failure: String,
    /// The actor who caused the refund; empty if that was not recorded.
    pub(crate) by: String,
}

impl MoneySection {
    /// `names` has the accounts that granted refunds.
    pub(crate) fn new(
        organizer: &OrganizerContext,
        purchase: &PurchaseDetails,
        names: &BTreeMap<AccountId, String>,
    ) -> Result<Self, Problem> {
        let app = &organizer.app;
        let localizer = &organizer.localizer;
        let mut items: Vec<&PurchaseItem> = purchase.items.iter().collect();
        items.sort_by_key(|item| item.order.id);
        let orders = purchase.orders();
        let owed = owed_refunds(&orders);
        let mut balances = Vec::new();
        let mut payments = Vec::new();
        for item in items {
            let order = &item.order;
            let view = app.selling.purchase_view(order)?;
            let scope = payment_scope(purchase, item);
            for balance in open_balances(organizer, &view) {
                // A shared payment holds the refunds of all its items.
                let refund =
                    owed.iter().find(|refund| refund.payer == order.id && Some(refund.id) == balance.refund);
                let refunded = refund.and_then(|refund| purchase.item(refund.order));
                let refunded =
                    refunded.filter(|item| purchase.items.len() > 1 && item.state != ItemState::Failed);
                balances.push((refunded.map_or_else(|| scope.clone(), PurchaseItem::label), balance));
            }
            let is_reversible =
                view.reversible_payment() > 0 && organizer.grant.has(Permission::SettleBalances);
            if order.payer_id() == order.id || purchase.item(order.payer_id()).is_none() {
                let money = |amount| localizer.format_money(amount, order.currency);
                let reference = order.intent.clone().filter(|intent| !intent.is_empty());
                let fee = OrderView::new(order).platform_fee;
                payments.push(PaymentRow {
                    scope,
                    description: with_card_part(localizer.texts(), order, describe_payment(localizer, order)),
                    reference: reference.map(|reference| (reference_label(order), reference)),
                    platform_fee: fee.map(|fee| (money(fee), money(order.refunded_platform_fee()))),
                    reversal_href: is_reversible.then(|| reversal_path(organizer, order.id)),
                });
            }
        }
        let refunds = purchase_refunds(&orders, purchase).into_iter().map(|(payer, refund, item)| {
            let (status, failure) = refund_badge(localizer, payer, &refund.status);
            RefundRow {
                item,
                amount: localizer.format_money(refund.amount, payer.currency),
                reason: hashed_text::display(&refund.reason),
                at: localizer.format_time(refund.requested_at_ms, &purchase.leading_item().performance.zone),
                status,
                failure,
                by: OrderHistory::of(localizer, payer, names).actor(refund.actor.as_ref(), refund.by),
            }
        });
        Ok(Self {
            balances,
            summary: purchase.money(app, localizer.texts())?,
            payments,
            refunds: refunds.collect(),
        })
    }
}

/// Returns a refund's badge, and the gateway's error message or id.
fn refund_badge(localizer: &Localizer, order: &Order, status: &RefundStatus) -> (Badge, String) {
    let mut detail = String::new();
    let (words, kind) = match status {
        RefundStatus::Requested if order.is_refunded_by_transfer() => ("org-refund-owed", "warn"),
        RefundStatus::Requested if order.is_paid_at_counter() => ("counter-owed", "warn"),
        RefundStatus::Requested => ("org-refund-requested", "warn"),
        RefundStatus::Settled => ("org-refund-settled", "good"),
        RefundStatus::Held => ("org-refund-held", "warn"),
        RefundStatus::Retried => ("org-refund-retried", ""),
        RefundStatus::Dropped => ("org-refund-dropped", ""),
        RefundStatus::PaidOtherwise => ("org-refund-paid-otherwise", "good"),
        RefundStatus::WrittenOff => ("org-refund-written-off", ""),
        RefundStatus::Failed { message } | RefundStatus::Unpaid { message } => {
            detail = hashed_text::display(message);
            ("org-refund-failed", "bad")
        }
        RefundStatus::AtGateway { name, act } => {
            detail.clone_from(name);
            match act {
                GatewayRefundState::Refunded => ("org-refund-at-gateway", "good"),
                GatewayRefundState::RefundFailed => ("org-refund-failed", "bad"),
                GatewayRefundState::Disputed => ("dispute-open", "warn"),
                GatewayRefundState::DisputeWon => ("dispute-won", "good"),
                GatewayRefundState::DisputeLost => ("dispute-lost", "bad"),
            }
        }
    };
    (Badge { key: refund_status_name(status), name: localizer.t(words), kind }, detail)
}

fn reference_label(order: &Order) -> &'static str {
    if order.is_imported() {
        "org-imported-reference"
    } else if order.is_paid_at_counter() {
        "counter-reference"
    } else {
        "org-gateway"
    }
}

fn describe_payment(localizer: &Localizer, order: &Order) -> String {
    match &order.payment {
        _ if order.awaits_transfer() => localizer.t("bank-transfer-awaited"),
        _ if order.has_missed_transfer() => localizer.t("bank-transfer-ended"),
        _ if order.is_undone_import() => localizer.t("org-payment-import-undone"),
        _ if order.is_imported() => localizer.t("org-payment-imported"),
        _ if order.is_comp() => localizer.t("comps-title"),
        PaymentStatus::Captured { .. } if order.is_on_invoice() => localizer.t("org-payment-invoice-paid"),
        PaymentStatus::Captured { .. } if order.is_paid_at_counter() => localizer.t(till_payment_key(order)),
        PaymentStatus::Invoiced => localizer.with(
            "org-payment-invoiced",
            "amount",
            &localizer.format_money(order.receivable(), order.currency),
        ),
        PaymentStatus::Free if order.replacement().is_some() => localizer.t("exchange-paid-by-credit"),
        PaymentStatus::Free if order.total > 0 => localizer.t("invoicing-tender-gift-card"),
        PaymentStatus::Free => localizer.t("org-payment-free"),
        PaymentStatus::Pending => localizer.t("org-payment-pending"),
        PaymentStatus::ActionRequired { .. } => localizer.t("org-payment-action"),
        PaymentStatus::Captured { .. } => match order.dispute_state() {
            DisputeState::Undisputed if order.is_charged_back() => {
                localizer.t("org-payment-partly-charged-back")
            }
            DisputeState::Undisputed => localizer.t("org-payment-captured"),
            DisputeState::Open => localizer.t("org-payment-disputed"),
            DisputeState::Lost => localizer.t("dispute-lost"),
        },
        PaymentStatus::Declined { code, message } => {
            localizer.with2("org-payment-declined", "message", message, "code", code)
        }
    }
}
