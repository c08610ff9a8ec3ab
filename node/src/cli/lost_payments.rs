//! The part of `marquee payments reconcile` that lists, rebooks and refunds payments whose orders were lost.

use clap::Args;
use marquee_api::recovery::lost_payments::{LostPaymentBody, PaymentRecoveryBody};
use marquee_ledger::OrderId;
use serde::Serialize;
use serde_json::json;

use super::CliError;
use super::cluster::client::OperatorClient;
use super::cluster::recovery_steps::decision_word;
use super::cluster::table::Table;
use super::discarded::{DiscardedArgs, DiscardedReport};

/// The operator's decision on lost payments.
#[derive(Debug, Args)]
pub(super) struct RecoveryArgs {
    /// Keep the lost sales, with the same ticket codes, and e-mail the buyers: first from the archive, then from the
    /// gateway's records.
    #[arg(long, conflicts_with = "plan")]
    keep: bool,
    /// Like --keep, but only from the gateway's records.
    #[arg(long, conflicts_with = "plan")]
    rebook: bool,
    /// Refund each lost payment and e-mail the buyer. With --keep, refund only those that cannot be kept.
    #[arg(long, conflicts_with = "plan")]
    refund: bool,
    /// Keep or refund only the payment of this order. Can be repeated.
    #[arg(long = "order", value_name = "ORDER")]
    pub(super) orders: Vec<OrderId>,
    #[command(flatten)]
    pub(super) discarded: DiscardedArgs,
}

/// A lost payment with the result of the operator's decision.
#[derive(Serialize)]
pub(super) struct Recovery {
    #[serde(flatten)]
    payment: LostPaymentBody,
    #[serde(flatten)]
    result: PaymentRecoveryBody,
}

impl Recovery {
    /// Returns whether the refund waits for a decision on a discarded change.
    pub(super) fn is_deferred(&self) -> bool {
        self.result.outcome == "not_refunded"
    }
}

impl RecoveryArgs {
    /// Turns `--keep` into the options for its two sources. `--order` names payments, so it selects no discarded change.
    pub(super) fn expand_keep(&mut self) {
        self.rebook |= self.keep;
        self.discarded.refunds_taken_seats = self.keep && self.refund;
        self.discarded.adopt |= self.keep && (self.orders.is_empty() || !self.discarded.changes.is_empty());
    }

    pub(super) fn applies_to(&self, payment: &LostPaymentBody, discarded: &DiscardedReport) -> bool {
        let order = payment.order_id;
        let is_selected =
            if self.orders.is_empty() { discarded.selects(order) } else { self.orders.contains(&order) };
        (self.rebook || self.refund) && is_selected
    }

    /// Rebooks or refunds the payments. A failure becomes the outcome `failed`, so that the other payments proceed.
    pub(super) async fn apply(
        &self,
        client: &mut OperatorClient,
        mut payments: Vec<LostPaymentBody>,
    ) -> Vec<Recovery> {
        let mut recoveries = Vec::new();
        let mut action = if self.rebook { "rebook" } else { "refund" };
        while !payments.is_empty() {
            let count = payments.len();
            let mut rejected = Vec::new();
            for payment in payments {
                let result = submit(client, &payment, action).await.unwrap_or_else(|error| {
                    PaymentRecoveryBody { outcome: "failed".to_owned(), reason: Some(error.words) }
                });
                let list = if result.outcome == "not_rebooked" { &mut rejected } else { &mut recoveries };
                list.push(Recovery { payment, result });
            }
            // A rebooked exchange can free the seats of another payment, so refunds wait for a round without progress.
            if rejected.len() == count {
                if !self.refund || action == "refund" {
                    recoveries.append(&mut rejected);
                }
                action = "refund";
            }
            payments = rejected.into_iter().map(|recovery| recovery.payment).collect();
        }
        recoveries.sort_by_key(|recovery| recovery.payment.order_id);
        recoveries
    }
}

async fn submit(
    client: &mut OperatorClient,
    payment: &LostPaymentBody,
    action: &str,
) -> Result<PaymentRecoveryBody, CliError> {
    let form = json!({"intent": payment.intent, "action": action, "account": payment.account});
    client.request_json("POST", "/v1/payments/recovery", Some(&form)).await
}

/// Formats the payments that this run decided on, followed by those that are still lost.
pub(super) fn format_lost_payments(recoveries: &[Recovery], lost: &[LostPaymentBody]) -> String {
    let mut text = String::new();
    if !recoveries.is_empty() {
        let rows = recoveries.iter().map(|Recovery { payment, result }| {
            let state = match (result.outcome.as_str(), &result.reason) {
                ("refunded_at_gateway", None) => "refunded without an e-mail: contact the buyer".to_owned(),
                (outcome, Some(reason)) => format!("{}: {reason}", decision_word(outcome)),
                (outcome, None) => decision_word(outcome),
            };
            (payment, state)
        });
        text.push_str(&format!("\nResults for payments without an order:\n{}", format_table(rows)));
    }
    if !lost.is_empty() {
        let table = format_table(lost.iter().map(|payment| (payment, String::new())));
        text.push_str(&format!("\nPayments without an order:\n{table}"));
    }
    text
}

fn format_table<'p>(rows: impl Iterator<Item = (&'p LostPaymentBody, String)>) -> String {
    let mut table =
        Table::new(&["order", "payment", "paid#", "refunded#", "buyer", "performance", "seats", ""]);
    for (payment, state) in rows {
        table.add_row([
            payment.order_id.to_string(),
            payment.intent.clone(),
            payment.amount.to_string(),
            payment.refunded.to_string(),
            payment.buyer.clone().unwrap_or_else(|| "unknown".to_owned()),
            payment.performance_id.clone().unwrap_or_default(),
            payment.seats.join("; "),
            state,
        ]);
    }
    table.render()
}
