//! `marquee payments …`: lists pending payments and debts, settles debts, reconciles the ledger with the gateway,
//! and registers wallet domains.

use std::collections::BTreeSet;
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, Subcommand};
use marquee_api::payments::debts::{LegacyFaultBody, OpenChargebackBody, UnpaidRefundBody};
use marquee_api::payments::gateway::{
    DiscrepancyBody, LISTED_PAYMENTS_MAX, PaymentListBody, PendingPaymentsBody, ReconciliationBody,
    WalletDomainBody,
};
use marquee_api::recovery::discarded::OPEN_CHANGES;
use marquee_api::recovery::lost_payments::LostPaymentBody;
use marquee_api::recovery::paused_sales::SalesPausesBody;
use marquee_ledger::OrderId;
use marquee_ledger::payments::debts::UNCONFIRMED_REFUND;
use marquee_ledger::plural::counted;
use marquee_server::workers::health_monitor::STUCK_AFTER_MINUTES;
use marquee_services::operations::status_types::ClusterStatusBody;
use serde::Serialize;
use serde_json::json;

use super::cluster::ConnectionArgs;
use super::cluster::client::OperatorClient;
use super::cluster::paused_sales::{fetch_pauses, format_pauses};
use super::cluster::recovery_steps::{FIRST_STEP, fetch_cluster, format_steps};
use super::cluster::table::Table;
use super::deadline::Deadline;
use super::discarded::DiscardedReport;
use super::lost_payments::{Recovery, RecoveryArgs, format_lost_payments};
use super::payment_rehearsal::{RehearsalArgs, rehearse};
use super::{CliError, build_runtime, output};

/// The period that a reconciliation compares by default.
pub(super) const DEFAULT_DAYS: u32 = 7;
/// The longest period that a reconciliation can compare.
pub(super) const DAYS_MAX: u32 = 30;
/// The kind of difference that a later reconciliation repeats only while sales are paused.
const TICKETS_UNKNOWN: &str = "tickets_unknown";

/// Payment commands.
#[derive(Debug, Subcommand)]
pub(super) enum PaymentsCommand {
    /// List payments and refunds that are pending at the gateway, and refunds that are still owed.
    #[command(
        after_help = "Examples:\n  marquee payments list --stuck --email ops@example.com\n  marquee payments list --order ord_01kc0000000000000000000000 --email ops@example.com"
    )]
    List {
        /// List only failed refunds and items that are an hour old or more. Exits with 1 if any is pending or failed.
        #[arg(long)]
        stuck: bool,
        /// Show the gateway's response to each call for this order.
        #[arg(long, value_name = "ORDER", conflicts_with = "stuck")]
        order: Option<OrderId>,
        #[command(flatten)]
        asking: ConnectionArgs,
    },
    /// Send a failed refund to the gateway again.
    #[command(
        after_help = "Examples:\n  marquee payments retry ord_01kc0000000000000000000000 0 --email ops@example.com"
    )]
    Retry {
        #[command(flatten)]
        debt: DebtArgs,
    },
    /// Send all failed refunds to the gateway again, up to 50,000 per run.
    ///
    /// Skips the refunds that may already have been paid. Exits with 1 if a refund or a group is skipped.
    #[command(after_help = "Examples:\n  marquee payments retry-all --email ops@example.com")]
    RetryAll {
        #[command(flatten)]
        connection: ConnectionArgs,
    },
    /// Record that an owed refund was paid another way, such as by bank transfer.
    #[command(
        after_help = "Examples:\n  marquee payments mark-paid ord_01kc0000000000000000000000 0 --reason \"Transfer 4711\" --email ops@example.com"
    )]
    MarkPaid {
        /// How the buyer was paid. Shown in the order's history.
        #[arg(long)]
        reason: String,
        #[command(flatten)]
        debt: DebtArgs,
    },
    /// Record that an owed refund will never be paid.
    #[command(
        after_help = "Examples:\n  marquee payments write-off ord_01kc0000000000000000000000 0 --reason \"Buyer unreachable\" --email ops@example.com"
    )]
    WriteOff {
        /// Why the refund is not paid. Shown in the order's history.
        #[arg(long)]
        reason: String,
        #[command(flatten)]
        debt: DebtArgs,
    },
    /// Compare the gateway's records with the ledger, and add what the ledger is missing.
    ///
    /// Also lists the orders of any age that earlier releases left wrong. Exits with 1 if a difference or an order
    /// needs manual action. After a restore, recovery or promotion, lists what was lost and prints the next steps.
    /// Paused online sales stay paused until you run `marquee cluster reopen-sales`.
    #[command(
        after_help = "Examples:\n  marquee payments reconcile --plan --email ops@example.com\n  marquee payments reconcile --days 30 --email ops@example.com\n  marquee payments reconcile --keep --refund --email ops@example.com"
    )]
    Reconcile {
        /// Number of past days to compare, from 1 to 30.
        #[arg(long, default_value_t = DEFAULT_DAYS, value_parser = clap::value_parser!(u32).range(1..=i64::from(DAYS_MAX)))]
        days: u32,
        /// Show the differences without changing anything.
        #[arg(long)]
        plan: bool,
        #[command(flatten)]
        recovery: RecoveryArgs,
        #[command(flatten)]
        asking: ConnectionArgs,
    },
    /// Test a Stripe account's setup with a test key: permissions, onboarding, payments and webhooks.
    ///
    /// Calls Stripe directly, and refuses a live key. Explains each failed step, and then exits with 1.
    #[command(
        after_help = "Examples:\n  marquee payments rehearse --key-file stripe-test.key --country DE\n  marquee payments rehearse --key-file stripe-test.key --country US --no-connect"
    )]
    Rehearse(RehearsalArgs),
    /// Register the shop's domains with the gateway to enable Apple Pay and Google Pay.
    #[command(
        after_help = "Examples:\n  marquee payments domains --email ops@example.com\n  marquee payments domains tickets.example.com --email ops@example.com"
    )]
    Domains {
        /// Domains to register. Default: the HTTPS hosts of the shop and of all nodes.
        #[arg(value_name = "DOMAIN")]
        domains: Vec<String>,
        #[command(flatten)]
        asking: ConnectionArgs,
    },
}

/// Identifies an owed refund.
#[derive(Debug, Args)]
pub(super) struct DebtArgs {
    /// The order's id.
    order: OrderId,
    /// The refund's number, as shown by `marquee payments list`.
    refund: u16,
    #[command(flatten)]
    asking: ConnectionArgs,
}

pub(super) fn run(command: PaymentsCommand) -> Result<ExitCode, CliError> {
    build_runtime()?.block_on(async {
        match command {
            PaymentsCommand::List { order: Some(order), asking, .. } => {
                print_gateway_calls(&asking, order).await
            }
            PaymentsCommand::List { stuck, asking, .. } => list_pending(&asking, stuck).await,
            PaymentsCommand::Retry { debt } => settle_debt(&debt, "retry", None, "queued again").await,
            PaymentsCommand::RetryAll { connection } => retry_all(&connection).await,
            PaymentsCommand::MarkPaid { reason, debt } => {
                settle_debt(&debt, "paid_otherwise", Some(&reason), "marked as paid").await
            }
            PaymentsCommand::WriteOff { reason, debt } => {
                settle_debt(&debt, "write_off", Some(&reason), "written off").await
            }
            PaymentsCommand::Reconcile { days, plan, mut recovery, asking } => {
                recovery.expand_keep();
                reconcile(&asking, days, plan, &recovery).await
            }
            PaymentsCommand::Rehearse(arguments) => rehearse(arguments).await,
            PaymentsCommand::Domains { domains, asking } => register_domains(&asking, domains).await,
        }
    })
}

async fn list_pending(asking: &ConnectionArgs, stuck: bool) -> Result<ExitCode, CliError> {
    let mut client = OperatorClient::new(asking)?;
    let minutes = if stuck { STUCK_AFTER_MINUTES } else { 0 };
    let output = client
        .request_json("GET", &format!("/v1/payments?minutes={minutes}&limit={LISTED_PAYMENTS_MAX}"), None)
        .await;
    client.sign_out().await;
    let list: PaymentListBody = output?;
    let output = &list.pending;
    if asking.json {
        output::json(&list);
    } else {
        let mut table = Table::new(&[
            "order",
            "",
            "amount#",
            "gateway",
            "payment",
            "since",
            "attempts#",
            "last response",
        ]);
        for open in &output.items {
            let amount = open.amount.to_string();
            let intent = open.intent.clone().unwrap_or_default();
            let last = open.last.as_ref();
            table.add_row([
                open.order_id.to_string(),
                open.kind.clone(),
                amount,
                open.gateway.clone(),
                intent,
                open.since.clone(),
                last.map(|last| last.tries.to_string()).unwrap_or_default(),
                last.map(|last| last.said.clone()).unwrap_or_default(),
            ]);
        }
        output::text(&if output.items.is_empty() {
            "No payments or refunds are pending.\n".to_owned()
        } else {
            table.render()
        });
        output::text(&client.options.complete(&format_debts(&output.debts)));
        output::text(&format_chargebacks(&list.chargebacks));
        if list.has_more {
            output::line(&format!(
                "Incomplete: only the first {LISTED_PAYMENTS_MAX} entries of each list are shown."
            ));
        }
        if !output.unheard.is_empty() {
            output::text(&format!(
                "These groups were skipped because they currently have no leader: {}\n",
                output.unheard.join(", ")
            ));
        }
    }
    // Held and manual debts wait for a bank or a buyer, so they are no reason to alert an operator.
    let needs_action = !output.items.is_empty() || output.debts.iter().any(is_failed);
    let is_fine = output.unheard.is_empty() && !(stuck && needs_action);
    Ok(if is_fine { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn format_chargebacks(chargebacks: &[OpenChargebackBody]) -> String {
    if chargebacks.is_empty() {
        return String::new();
    }
    let mut table = Table::new(&["order", "unpaid#", "remainder#"]);
    for open in chargebacks {
        table.add_row([open.order_id.to_string(), open.unpaid.to_string(), open.remainder.to_string()]);
    }
    format!("\nChargeback balances, which the seller settles on the order's page:\n{}", table.render())
}

fn is_failed(debt: &UnpaidRefundBody) -> bool {
    debt.kind == "failed"
}

fn format_debts(debts: &[UnpaidRefundBody]) -> String {
    if debts.is_empty() {
        return String::new();
    }
    let mut table = Table::new(&["order", "refund#", "amount#", "since", "state", "gateway's message"]);
    for debt in debts {
        table.add_row([
            debt.order_id.to_string(),
            debt.refund_id.to_string(),
            debt.amount.to_string(),
            debt.since.clone(),
            debt.kind.clone(),
            debt.failure.clone().unwrap_or_default(),
        ]);
    }
    let mut text = format!("\nRefunds that are still owed:\n{}", table.render());
    if debts.iter().any(is_failed) {
        text.push_str(
            "Settle each failed refund with `marquee payments retry ORDER REFUND --email EMAIL`, or likewise with `mark-paid` or `write-off`.\n",
        );
    }
    text
}

/// Submits the API's `action` for a debt. `outcome` describes its effect to the operator.
async fn settle_debt(
    DebtArgs { order, refund, asking }: &DebtArgs,
    action: &str,
    reason: Option<&str>,
    outcome: &str,
) -> Result<ExitCode, CliError> {
    let mut form = json!({ "action": action });
    if let Some(reason) = reason {
        form["reason"] = reason.into();
    }
    let mut client = personal_client(asking)?;
    let path = format!("/v1/bookings/{order}/refunds/{refund}/settlement");
    let sent = client.send_ignoring_body("POST", &path, &form).await;
    client.sign_out().await;
    sent?;
    match asking.json {
        true => output::json(&json!({"order_id": order, "refund_id": refund, "action": action})),
        false => output::line(&format!("Refund {refund} of {order} is {outcome}.")),
    }
    Ok(ExitCode::SUCCESS)
}

/// Creates a client that acts as a person, not as a node.
fn personal_client(connection: &ConnectionArgs) -> Result<OperatorClient, CliError> {
    if connection.config.is_some() {
        let message = "the order's history must name the person who settles a debt; use --email or \
                       --access-token instead of --config";
        return Err(CliError::usage(message.to_owned()));
    }
    OperatorClient::new(connection)
}

async fn retry_all(connection: &ConnectionArgs) -> Result<ExitCode, CliError> {
    let mut client = personal_client(connection)?;
    let result = retry_failed_refunds(&mut client).await;
    client.sign_out().await;
    let (queued, skipped) = result?;
    if connection.json {
        output::json(&json!({"queued": queued, "skipped": skipped}));
    } else {
        output::line(&format!(
            "Refunds queued again: {queued}. Check the results with `marquee payments list`."
        ));
        for reason in &skipped {
            output::line(&format!("Skipped {reason}"));
        }
    }
    Ok(if skipped.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Returns the number of queued refunds, and the reason for each skipped refund or group.
async fn retry_failed_refunds(client: &mut OperatorClient) -> Result<(usize, Vec<String>), CliError> {
    let list_path = format!("/v1/payments?minutes=0&limit={LISTED_PAYMENTS_MAX}");
    let pending: PendingPaymentsBody = client.request_json("GET", &list_path, None).await?;
    let mut skipped: Vec<_> =
        pending.unheard.iter().map(|group| format!("group {group}: it has no leader")).collect();
    if pending.debts.get(LISTED_PAYMENTS_MAX - 1).is_some_and(is_failed) {
        skipped
            .push(format!("the failed refunds after the first {LISTED_PAYMENTS_MAX}: run the command again"));
    }
    let form = json!({"action": "retry"});
    let mut queued = 0;
    for UnpaidRefundBody { order_id, refund_id, failure, .. } in pending.debts.into_iter().filter(is_failed) {
        let path = format!("/v1/bookings/{order_id}/refunds/{refund_id}/settlement");
        let obstacle = match failure {
            Some(failure) if failure.starts_with(UNCONFIRMED_REFUND) => Some(failure),
            Some(_) | None => {
                client.send_ignoring_body("POST", &path, &form).await.err().map(|error| error.words)
            }
        };
        match obstacle {
            Some(reason) => skipped.push(format!("refund {refund_id} of {order_id}: {reason}")),
            None => queued += 1,
        }
    }
    Ok((queued, skipped))
}

/// Prints the recorded gateway calls for an order.
async fn print_gateway_calls(asking: &ConnectionArgs, order: OrderId) -> Result<ExitCode, CliError> {
    let mut client = OperatorClient::new(asking)?;
    // The highest limit covers all refunds of an order, but the default does not.
    let path = format!("/v1/payments?order_id={order}&limit={LISTED_PAYMENTS_MAX}");
    let output = client.request_json("GET", &path, None).await;
    client.sign_out().await;
    let output: PendingPaymentsBody = output?;
    if asking.json {
        output::json(&output);
    } else {
        output::text(&format_gateway_calls(&output));
    }
    Ok(if output.unheard.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn format_gateway_calls(output: &PendingPaymentsBody) -> String {
    if !output.unheard.is_empty() {
        return "The order's home node is not responding. Try again.\n".to_owned();
    }
    let mut table = Table::new(&["", "since", "at", "attempts#", "response", "next attempt"]);
    for call in &output.calls {
        let about = call.refund.map_or_else(|| "payment".to_owned(), |refund| format!("refund {refund}"));
        let (asked, said) = match &call.event {
            Some(event) => ("", format!("{} (reported by the gateway: {event})", call.said)),
            None => (&*call.tries.to_string(), call.said.clone()),
        };
        let next = call.next_try.clone().unwrap_or_default();
        table.add_row([about, call.since.clone(), call.at.clone(), asked.to_owned(), said, next]);
    }
    let waits = match output.items.len() {
        0 => "Nothing is pending for this order.\n",
        _ => "A payment or refund is still pending and will be retried automatically.\n",
    };
    let calls = match output.calls.is_empty() {
        true => "No gateway call had to be retried.\n".to_owned(),
        false => table.render(),
    };
    format!("{calls}{waits}{}", format_debts(&output.debts))
}

async fn reconcile(
    asking: &ConnectionArgs,
    days: u32,
    plan: bool,
    recovery: &RecoveryArgs,
) -> Result<ExitCode, CliError> {
    let mut client = OperatorClient::new(asking)?;
    let output = reconcile_and_recover(&mut client, days, plan, recovery).await;
    client.sign_out().await;
    let compared = output?;
    match asking.json {
        true => output::json(&compared),
        false => output::text(&client.options.complete(&format_reconciliation(&compared, plan))),
    }
    let is_whole = compared.is_settled() && !compared.legacy_faults.iter().any(|fault| fault.needs_action);
    Ok(if is_whole { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// The combined result of all pages of a reconciliation.
#[derive(Default, Serialize)]
pub(crate) struct ReconciliationResult {
    events: usize,
    orders: usize,
    unread: usize,
    failed_accounts: BTreeSet<String>,
    unreadable: Vec<String>,
    differences: Vec<DiscrepancyBody>,
    legacy_faults: Vec<LegacyFaultBody>,
    pub(super) lost_payments: Vec<LostPaymentBody>,
    pub(super) recoveries: Vec<Recovery>,
    pub(super) discarded: DiscardedReport,
    /// `None` unless online sales were paused after a restore.
    covers_restore: Option<bool>,
    /// Always false. Scripts may still read this field of the JSON output.
    sales_reopened: bool,
    /// The venues that are still paused afterward; `None` if they were not listed.
    #[serde(skip_serializing_if = "Option::is_none")]
    paused: Option<SalesPausesBody>,
    /// The status afterward; `None` if it was not fetched.
    #[serde(skip)]
    cluster: Option<ClusterStatusBody>,
    /// The number of days compared.
    #[serde(skip)]
    pub(super) days: u32,
    #[serde(skip)]
    is_plan: bool,
}

impl ReconciliationResult {
    /// Returns whether everything was compared, and the ledger now matches the gateway.
    pub(super) fn is_settled(&self) -> bool {
        self.unread == 0
            && self.unreadable.is_empty()
            && self.covers_restore != Some(false)
            && self.discarded.is_settled()
            && self.differences.iter().all(|difference| difference.mended)
    }

    /// Returns whether a run without a decision could still compare or repair something.
    pub(super) fn needs_another_run(&self) -> bool {
        self.unread > 0 || (self.is_plan && self.differences.len() > self.lost_payments.len())
    }

    pub(super) fn set_discarded(&mut self, discarded: DiscardedReport) {
        // `discarded` is newer, and lists each change.
        self.unreadable.retain(|item| item != OPEN_CHANGES);
        self.discarded = discarded;
    }
}

/// Reconciles, and resolves the lost payments and discarded changes as the operator has decided.
async fn reconcile_and_recover(
    client: &mut OperatorClient,
    days: u32,
    plan: bool,
    recovery: &RecoveryArgs,
) -> Result<ReconciliationResult, CliError> {
    recovery.discarded.check(!recovery.orders.is_empty())?;
    let mut discarded = DiscardedReport::begin(client, &recovery.discarded).await?;
    let mut all = fetch_reconciliation(client, days, plan).await?;
    if !plan {
        all = recover_payments(client, days, recovery, &discarded, all).await?;
        discarded.finish(client, &recovery.discarded, all.unread == 0).await?;
        if recovery.discarded.dismiss && all.recoveries.iter().any(Recovery::is_deferred) {
            all = recover_payments(client, days, recovery, &discarded, all).await?;
        }
    }
    all.set_discarded(discarded);
    all.paused = fetch_pauses(client).await.ok();
    all.cluster = fetch_cluster(client).await.ok();
    Ok(all)
}

/// Rebooks or refunds the lost payments of `earlier`. Then reconciles again, which books their disputes.
async fn recover_payments(
    client: &mut OperatorClient,
    days: u32,
    recovery: &RecoveryArgs,
    discarded: &DiscardedReport,
    earlier: ReconciliationResult,
) -> Result<ReconciliationResult, CliError> {
    if !earlier.lost_payments.iter().any(|payment| recovery.applies_to(payment, discarded)) {
        return Ok(earlier);
    }
    let ReconciliationResult { mut lost_payments, mut differences, mut recoveries, .. } = earlier;
    lost_payments.retain(|payment| recovery.applies_to(payment, discarded));
    recoveries.retain(|attempt| !attempt.is_deferred());
    recoveries.extend(recovery.apply(client, lost_payments).await);
    let mut all = fetch_reconciliation(client, days, false).await?;
    differences.retain(|old| {
        let is_repeated = |new: &DiscrepancyBody| new.order_id == old.order_id && new.what == old.what;
        old.mended || (old.what == TICKETS_UNKNOWN && !all.differences.iter().any(is_repeated))
    });
    all.differences.append(&mut differences);
    all.recoveries = recoveries;
    Ok(all)
}

/// Runs a reconciliation page by page.
pub(super) async fn fetch_reconciliation(
    client: &mut OperatorClient,
    days: u32,
    plan: bool,
) -> Result<ReconciliationResult, CliError> {
    let mut all = ReconciliationResult { days, is_plan: plan, ..ReconciliationResult::default() };
    let mut after = String::new();
    let mut seen = BTreeSet::new();
    let advice = "Check the gateway's status page, then run the command again";
    let mut deadline = Deadline::new("the reconciliation", Duration::from_secs(600), advice);
    let mut cursors = BTreeSet::new();
    loop {
        let path = format!("/v1/payments/reconciliation?days={days}&plan={plan}{after}");
        let part: ReconciliationBody = client.request_json("POST", &path, None).await?;
        all.events += part.events;
        all.orders += part.orders;
        all.unread += part.unread;
        all.failed_accounts.extend(part.failed_accounts);
        all.unreadable.extend(part.unreadable);
        all.legacy_faults.extend(part.legacy_faults);
        all.lost_payments.extend(part.lost_payments);
        all.covers_restore = part.covers_restore;
        // A difference that stays is found in the events, and again when its order is looked up.
        let is_new =
            |found: &DiscrepancyBody| seen.insert((found.order_id, found.what.clone(), found.mended));
        all.differences.extend(part.differences.into_iter().filter(is_new));
        match part.next {
            Some(next) => after = format!("&after={next}"),
            None => break,
        }
        cursors.insert(after.clone());
        deadline.check(
            cursors.len() as u64,
            &format!(
                "{} and {} compared",
                counted(all.events, "event", "events"),
                counted(all.orders, "order", "orders")
            ),
        )?;
    }
    all.lost_payments.sort_by(|one, other| (one.order_id, &one.intent).cmp(&(other.order_id, &other.intent)));
    all.lost_payments.dedup_by(|one, other| one.intent == other.intent);
    Ok(all)
}

fn format_reconciliation(result: &ReconciliationResult, plan: bool) -> String {
    let period = if result.covers_restore == Some(false) {
        "The restored data is older than the period compared. Raise --days.\n"
    } else {
        ""
    };
    let lost = format_lost_payments(&result.recoveries, &result.lost_payments) + &result.discarded.format();
    let mut paused = result.paused.as_ref().map(format_pauses).unwrap_or_default();
    if let Some((pauses, cluster)) = result.paused.as_ref().zip(result.cluster.as_ref()) {
        paused.push_str(&format_steps(result, pauses, cluster));
    } else if !paused.is_empty() || result.covers_restore.is_some() {
        paused.push_str(&format!(
            "\nOnline sales are paused, but the cluster did not report its state. {FIRST_STEP}"
        ));
    }
    format!("{}{period}{lost}{paused}", format_differences(result, plan))
}

pub(super) fn format_differences(result: &ReconciliationResult, plan: bool) -> String {
    let ReconciliationResult { events, orders, unread, unreadable, differences, legacy_faults, .. } = result;
    let mut silent = match unread {
        0 => String::new(),
        _ => format!(
            "{} could not be compared: the gateway or an order's home node did \
             not respond. Try again.\n",
            counted(unread, "event or order", "events or orders")
        ),
    };
    for account in &result.failed_accounts {
        silent.push_str(&format!("Connected account not compared completely: {account}\n"));
    }
    for item in unreadable {
        silent.push_str(&format!("Not compared, review at the gateway: {item}\n"));
    }
    if !legacy_faults.is_empty() {
        let mut table = Table::new(&["order", "fault", "", "next step"]);
        for found in legacy_faults {
            let state = if found.repaired { "repaired" } else { "" };
            table.add_row([
                found.order_id.to_string(),
                found.fault.replace('_', " "),
                state.to_owned(),
                found.advice.clone(),
            ]);
        }
        silent.push_str(&format!("\nOrders that an earlier release left wrong:\n{}", table.render()));
    }
    if differences.is_empty() {
        let is_complete = *unread == 0 && unreadable.is_empty() && result.covers_restore != Some(false);
        if is_complete && *events == 0 && *orders == 0 {
            return format!("There are no gateway payments to compare.\n{silent}");
        }
        let summary =
            if is_complete { "The ledger matches the gateway" } else { "The comparison is incomplete" };
        let all = format!(
            "{summary}: {}, {}.\n",
            counted(events, "event", "events"),
            counted(orders, "paid order", "paid orders")
        );
        return all + &silent;
    }
    let mut table = Table::new(&["order", "payment", "difference", ""]);
    for difference in differences {
        let order = difference.order_id.to_string();
        let is_in_books =
            matches!(&*difference.what, "not_paid" | "other_amount" | "not_refunded" | "unexpected_refund");
        let is_lost =
            result.lost_payments.binary_search_by_key(&difference.order_id, |lost| lost.order_id).is_ok();
        let state = match (difference.mended, plan) {
            (true, _) => "repaired",
            (false, _) if difference.what == TICKETS_UNKNOWN => {
                "refund booked; ask the buyer which tickets it was for"
            }
            (false, _) if is_lost => "see below",
            (false, true) if !is_in_books => "missing from the ledger",
            (false, true | false) => "review at the gateway",
        };
        table.add_row([
            order,
            difference.intent.clone(),
            difference.what.replace('_', " "),
            state.to_owned(),
        ]);
    }
    let mut text = table.render();
    text.push_str(&silent);
    if plan {
        text.push_str("Nothing was changed. Run without --plan to repair the ledger.\n");
    }
    text
}

async fn register_domains(asking: &ConnectionArgs, domains: Vec<String>) -> Result<ExitCode, CliError> {
    let mut client = OperatorClient::new(asking)?;
    let form = if domains.is_empty() { json!({}) } else { json!({ "domains": domains }) };
    let output = client.request_json("POST", "/v1/payments/domains", Some(&form)).await;
    client.sign_out().await;
    let output: Vec<WalletDomainBody> = output?;
    if asking.json {
        output::json(&output);
    } else {
        let mut table = Table::new(&["domain", "wallet", ""]);
        for domain in &output {
            if let Some(refused) = &domain.refused {
                table.add_row([domain.domain.clone(), "none".to_owned(), refused.clone()]);
            }
            for wallet in &domain.wallets {
                let state = wallet.missing.clone().unwrap_or_else(|| "offered".to_owned());
                table.add_row([domain.domain.clone(), wallet.name.clone(), state]);
            }
        }
        let none = "No node in this cluster has an HTTPS public URL; specify the domains.\n";
        output::text(&if output.is_empty() { none.to_owned() } else { table.render() });
    }
    let is_taken = output.iter().all(|domain| domain.refused.is_none());
    Ok(if is_taken { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn differences_are_reported_with_advice() {
        let output = |differences, unread, plan| {
            format_reconciliation(
                &ReconciliationResult { events: 12, orders: 3, unread, differences, ..Default::default() },
                plan,
            )
        };
        assert_eq!(output(vec![], 0, false), "The ledger matches the gateway: 12 events, 3 paid orders.\n");
        assert!(output(vec![], 2, false).starts_with("The comparison is incomplete"));
        assert!(output(vec![], 2, false).contains("2 events or orders could not be compared"));
        let unreadable =
            ReconciliationResult { unreadable: vec!["evt_1: no amount".to_owned()], ..Default::default() };
        assert!(format_reconciliation(&unreadable, false).contains("at the gateway: evt_1: no amount"));
        let difference = |what: &str, mended| DiscrepancyBody {
            order_id: "ord_01kc0000000000000000000000".parse().unwrap(),
            intent: "pi_1".to_owned(),
            what: what.to_owned(),
            mended,
        };
        let planned = output(vec![difference("refund_failed", false)], 0, true);
        assert!(
            planned.contains("refund failed") && planned.contains("missing from the ledger"),
            "{planned}"
        );
        assert!(planned.contains("Run without --plan"), "{planned}");
        let planned = output(vec![difference("not_paid", false)], 0, true);
        assert!(planned.contains("review at the gateway"), "the ledger has this order: {planned}");
        let left = output(vec![difference("paid", true), difference("paid", false)], 0, false);
        assert!(left.contains("repaired") && left.contains("review at the gateway"), "{left}");
    }

    #[test]
    fn period_that_does_not_reach_the_restored_data_is_no_match() {
        for (covers_restore, summary) in
            [(true, "The ledger matches"), (false, "The comparison is incomplete")]
        {
            let result = ReconciliationResult {
                covers_restore: Some(covers_restore),
                orders: 1,
                ..Default::default()
            };
            assert_eq!(result.is_settled(), covers_restore);
            let text = format_reconciliation(&result, true);
            assert!(text.starts_with(summary), "{text}");
        }
    }

    #[test]
    fn no_step_is_guessed_without_the_cluster_status() {
        let venue =
            json!({"venue": 7, "name": "Globe", "lost_since": "2020-03-09T12:00:00Z", "restored": false});
        let list = json!({"venues": [venue], "unreachable_groups": []});
        for (covers_restore, list) in [(None, list), (Some(true), json!(null))] {
            let paused = serde_json::from_value(list).unwrap();
            let result = ReconciliationResult { covers_restore, paused, ..Default::default() };
            assert!(format_reconciliation(&result, false).ends_with(FIRST_STEP));
        }
    }

    #[test]
    fn legacy_faults_are_listed_although_the_gateway_matches() {
        let fault = LegacyFaultBody {
            order_id: OrderId(0),
            fault: "failed_refund".to_owned(),
            repaired: false,
            needs_action: true,
            advice: "Retry it.".to_owned(),
        };
        let result = ReconciliationResult { legacy_faults: vec![fault], ..Default::default() };
        let text = format_reconciliation(&result, false);
        assert!(text.contains("failed refund") && text.ends_with("Retry it.\n"), "{text}");
    }
}
