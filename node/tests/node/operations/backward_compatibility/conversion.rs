//! Purchases that were recorded at feature level 12 keep their balances and identifiers when a command converts them.

use std::net::SocketAddr;
use std::time::Duration;

use marquee_ledger::audit::audit;
use marquee_ledger::money::PurchaseState;
use marquee_ledger::money::currency::PostingAccount;
use marquee_ledger::money::currency::PostingAccount::{
    Bank, Chargebacks, Fees, Gateway, Goodwill, Owed, Receivable, Sales,
};
use marquee_ledger::orders::order::{GatewayRefundState, Refund, RefundStatus};
use marquee_ledger::payments::debts::{DebtAction, DebtSettlement};
use marquee_ledger::store::read::Reader;
use marquee_ledger::{AccountId, Command, Ledger, LogPosition, Options, Order, OrderId, Request, levels};
use marquee_state::directory::DIRECTORY_GROUP;
use redb::{ReadTransaction, ReadableDatabase};
use serde_json::Value;

use super::{Recording, RecoveredNode, assert_json_contains, get, replay_log, sign_in};
use crate::fixtures::test_cluster::with_timeout;
use crate::web::pages::body_text;

/// Returns all purchases, oldest first.
fn audited_purchases(state: &ReadTransaction) -> Vec<PurchaseState> {
    let namespace = DIRECTORY_GROUP.table_prefix();
    let report = audit(state, &namespace, &mut |_progress| {}).unwrap();
    assert!(report.is_clean(), "{:#?}", report.violations);
    let ledger = Reader::open(state, &namespace).unwrap();
    let orders = ledger.orders_after(OrderId(0), usize::MAX).unwrap();
    let first_orders = orders.into_iter().filter(|order| order.purchase_id() == order.id);
    first_orders.map(|order| ledger.purchase_state(order.id).unwrap().unwrap()).collect()
}

fn posted(state: &PurchaseState, accounts: &[PostingAccount]) -> i64 {
    state.orders.iter().flat_map(|order| accounts.iter().map(move |account| order.balance(*account))).sum()
}

fn held(state: &PurchaseState) -> i64 {
    state.purchase.payments.iter().map(|payment| payment.held).sum()
}

fn pay_invoice(order: &Order, amount: i64) -> Command {
    let action = DebtAction::InvoicePaid(Some(amount));
    let reason = "Statement".to_owned();
    Command::SettleDebt(DebtSettlement { order: order.id, action, reason, by: AccountId(1) })
}

fn gateway_update(order: &Order, name: &str, amount: i64, act: GatewayRefundState) -> Command {
    let intent = order.intent.clone().unwrap();
    let name = name.to_owned();
    Command::NoteAtGateway { order: order.id, intent, name, amount, act }
}

/// If the purchase has a dispute or an unpaid bank transfer, returns the command that brings its money, and the amount.
fn outstanding_money(state: &PurchaseState) -> Option<(Command, i64)> {
    state.orders.iter().find_map(|order| {
        if order.awaits_transfer() {
            return Some((pay_invoice(order, order.total), order.total));
        }
        let dispute = order.refunds.iter().find(|refund| refund.status.is_dispute())?;
        let RefundStatus::AtGateway { name, act } = &dispute.status else { return None };
        let returned = if *act == GatewayRefundState::DisputeLost { dispute.amount } else { 0 };
        Some((gateway_update(order, name, dispute.amount, GatewayRefundState::DisputeWon), returned))
    })
}

/// Returns a command over one cent that needs no call to the gateway, and the money that it brings.
fn smallest_change(order: &Order) -> (Command, i64) {
    if order.is_on_invoice() {
        (pay_invoice(order, 1), 1)
    } else if order.choice.gateway == "sandbox" {
        (gateway_update(order, "re_dashboard", 1, GatewayRefundState::Refunded), -1)
    } else {
        (
            Command::RefundOrder {
                order: order.id,
                amount: Some(1),
                reason: "Late start".to_owned(),
                by: None,
            },
            0,
        )
    }
}

/// Compares a converted purchase with the recorded postings. The converting command brought `received` minor units.
fn assert_converted(before: &PurchaseState, after: &PurchaseState, received: i64) {
    let id = before.orders[0].id;
    assert!(!before.is_stored && after.is_stored, "{id}");
    assert_eq!(held(after), posted(before, &[Gateway, Bank]) + received, "{id}");
    for state in [before, after] {
        assert_eq!(state.purchase.balance(), posted(state, &[Receivable, Owed, Chargebacks]), "{id}");
    }
    assert_eq!(after.orders.len(), before.orders.len(), "{id}");
    for (old, new) in before.orders.iter().zip(&after.orders) {
        assert_eq!((new.id, new.total, &new.pricing), (old.id, old.total, &old.pricing));
        assert!(old.intent.is_none() || new.intent == old.intent, "{id}");
        // A refund's idempotency key at the gateway consists of the order's id, its index and its epoch.
        let identify = |refund: &Refund| (refund.requested_at_ms, refund.epoch);
        let kept = new.refunds[..old.refunds.len()].iter().map(identify);
        assert!(kept.eq(old.refunds.iter().map(identify)), "{id}");
        for (index, ticket) in old.valid_tickets() {
            assert_eq!(&new.tickets[index], ticket, "{id}");
        }
    }
}

/// Compares the tickets with their codes, the documents and the closed period with the release's responses.
async fn assert_permanent_records(address: SocketAddr, token: &str, recorded: &Value) {
    for order in recorded["orders"].as_array().unwrap() {
        let path = format!("/v1/bookings/{}", order["id"].as_str().unwrap());
        let current = get(address, token, &path).await.json();
        for member in ["number", "status", "total", "lines", "tickets"] {
            assert_json_contains(&format!("{path}/{member}"), &order[member], &current[member]);
        }
    }
    for (path, documents) in recorded["documents"].as_object().unwrap() {
        let current = get(address, token, path).await.json();
        for (index, document) in documents["items"].as_array().unwrap().iter().enumerate() {
            assert_json_contains(path, document, &current["items"][index]);
        }
    }
    let period = &recorded["closed_period"];
    let export = get(address, token, period["path"].as_str().unwrap()).await;
    assert_eq!(body_text(&export), period["export"].as_str().unwrap());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn conversion_keeps_balances_tickets_documents_and_the_closed_period() {
    let recording = Recording::unpack(&Recording::directory().join("13"), "money");
    let node = RecoveredNode::open(&recording, "n1").await;
    let replica = &node.app().replica;
    let purchases = || audited_purchases(replica.snapshot().unwrap().parts_journal().0);
    let sellers_are_recorded = async {
        while purchases()[0].purchase.seller.organization.is_none() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    with_timeout("the sellers of existing performances", sellers_are_recorded).await;
    let token = sign_in(node.address).await;
    assert_permanent_records(node.address, &token, &recording.expected).await;
    let mut converted = 0;
    for (index, before) in purchases().iter().enumerate() {
        // The node expires the recorded bank transfer, because its due date has passed. The next test covers it.
        if outstanding_money(before).is_some() || before.orders[0].is_unpaid_transfer() {
            continue;
        }
        let (command, received) = smallest_change(&before.orders[0]);
        replica.submit_ledger(Request { key: None, command }).await.unwrap().result.unwrap();
        let after = purchases().swap_remove(index);
        assert_converted(before, &after, received);
        assert_eq!(after.purchase.seller, before.purchase.seller);
        let accounts = [Gateway, Bank, Sales, Fees, Goodwill, Owed, Receivable, Chargebacks];
        let changes = accounts.map(|account| (posted(&after, &[account]) - posted(before, &[account])).abs());
        assert_eq!(changes.iter().sum::<i64>(), 2, "one cent moves between two accounts: {after:#?}");
        converted += 1;
    }
    assert_eq!(converted, 14);
    assert_permanent_records(node.address, &token, &recording.expected).await;
    node.close().await;
}

/// Runs without a node, which would expire the bank transfer and send refunds to the gateway.
#[test]
fn recorded_disputes_are_won_and_a_bank_transfer_is_paid_after_the_upgrade() {
    let recording = Recording::unpack(&Recording::directory().join("13"), "money");
    let log = recording.read_log("stopped", "n1", DIRECTORY_GROUP);
    let database = replay_log(&recording.name, &recording.settings("n1"), DIRECTORY_GROUP, &log);
    let last = log.entries.last().unwrap().at;
    let mut at = LogPosition { index: last.index, now_ms: last.now_ms };
    let purchases = || audited_purchases(&database.begin_read().unwrap());
    for (index, before) in purchases().iter().enumerate() {
        let Some((command, received)) = outstanding_money(before) else { continue };
        let state = database.begin_write().unwrap();
        let mut ledger = Ledger::new(&DIRECTORY_GROUP.table_prefix(), Options::default());
        ledger.open(&state).unwrap();
        at.index += 1;
        let mut entry = ledger.begin_at_level(&state, at, levels::TRANSACTIONS).unwrap();
        entry.apply(&Request { key: None, command }).unwrap().result.unwrap();
        entry.finish(&mut Vec::new()).unwrap();
        state.commit().unwrap();
        let after = purchases().swap_remove(index);
        assert_converted(before, &after, received);
        assert_eq!(posted(&after, &[Receivable, Chargebacks]), 0, "the buyer owes nothing: {after:#?}");
    }
    assert_eq!(at.index - last.index, 4, "three disputes and a bank transfer");
}
