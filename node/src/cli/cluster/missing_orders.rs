//! `marquee cluster missing`: lists a node's sales that the cluster lacks.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::path::Path;
use std::process::ExitCode;

use marquee_http::api::timestamps::format_timestamp;
use marquee_ledger::Order;
use marquee_ledger::order::OrderStatus;
use marquee_ledger::read::Reader;
use marquee_replication::{applied_index, inspect_log, inspect_state};
use serde::{Deserialize, Serialize};

use super::client::OperatorClient;
use crate::cli::ledger::list_groups;
use crate::cli::{CliError, load_settings, output};
use crate::node::store_options;

/// Number of consecutive orders found in the cluster that ends the scan, which runs from newest to oldest.
/// Older orders need no check, because the node's log and the cluster's are identical up to the point where
/// they diverged.
const MATCHES_BEFORE_STOP: usize = 200;
/// Number of recent log entries scanned for orders in the first round. The number doubles in each further
/// round.
const INITIAL_SCAN_ENTRIES: u64 = 10_000;

/// An order that is booked on the node but not in the cluster.
#[derive(Debug, Serialize)]
struct MissingOrder {
    order: String,
    placed_at: String,
    email: String,
    tickets: usize,
    /// In minor units of the currency.
    total: i64,
    currency: String,
    /// The order's status in the cluster, or null if it does not exist there.
    there: Option<String>,
}

#[derive(Deserialize)]
struct OrderStatusResponse {
    status: String,
}

/// Compares a stopped node's sales with the cluster, queried through another node. Exits with 1 if any are
/// missing.
pub(super) async fn list_missing_orders(
    client: &mut OperatorClient,
    config: &Path,
    json: bool,
) -> Result<ExitCode, CliError> {
    let options = store_options(&load_settings(config)?)?;
    let (log, state) = (inspect_log(&options)?, inspect_state(&options)?);
    let state = state.begin_read()?;
    let (mut missing, mut unseen) = (Vec::new(), 0);
    for group in list_groups(&state)? {
        let applied = applied_index(&state, group)?;
        unseen += log.read_group(group)?.entries.iter().filter(|entry| entry.at.index > applied).count();
        find_missing_orders(client, &Reader::open(&state, &group.table_prefix())?, &mut missing).await?;
    }
    if json {
        output::json(&missing);
    } else {
        output::text(&format_missing_orders(&missing));
    }
    if unseen > 0 {
        output::error(&format!(
            "the node crashed, and its last {unseen} log entries were never applied and were not \
             checked; see the payment gateway's records for payments from that time"
        ));
    }
    Ok(if missing.is_empty() && unseen == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

async fn find_missing_orders(
    client: &mut OperatorClient,
    ledger: &Reader<'_>,
    missing: &mut Vec<MissingOrder>,
) -> Result<(), CliError> {
    let last = ledger.chain_head()?.map_or(0, |head| head.index);
    let (mut asked, mut entries) = (BTreeMap::new(), INITIAL_SCAN_ENTRIES);
    loop {
        let since = last.saturating_sub(entries);
        let mut orders = ledger.orders_since(since)?;
        orders.retain(|order| order.status == OrderStatus::Booked);
        orders.sort_by_key(|order| std::cmp::Reverse(order.changed_at_index));
        let mut known_in_a_row = 0;
        for order in &orders {
            if let Entry::Vacant(place) = asked.entry(order.id) {
                let known: Option<OrderStatusResponse> =
                    client.get_optional(&format!("/v1/bookings/{}", order.id)).await?;
                place.insert(known.map(|known| known.status));
            }
            let there = asked.get(&order.id).cloned().flatten();
            // A cancelled order is not missing: the cluster may have cancelled it after the logs diverged.
            let is_known = there.as_deref().is_some_and(|there| matches!(there, "booked" | "cancelled"));
            known_in_a_row = if is_known { known_in_a_row + 1 } else { 0 };
            if known_in_a_row >= MATCHES_BEFORE_STOP {
                break;
            }
        }
        if since == 0 || known_in_a_row >= MATCHES_BEFORE_STOP {
            let unknown = orders.iter().filter_map(|order| Some((order, asked.get(&order.id)?)));
            let unknown =
                unknown.filter(|(_order, there)| !matches!(there.as_deref(), Some("booked" | "cancelled")));
            missing.extend(unknown.map(|(order, there)| to_missing_order(order, there.clone())));
            return Ok(());
        }
        entries *= 2;
    }
}

fn to_missing_order(order: &Order, there: Option<String>) -> MissingOrder {
    MissingOrder {
        order: order.id.to_string(),
        placed_at: format_timestamp(order.placed_at_ms),
        email: order.buyer.email.clone(),
        tickets: order.tickets.len(),
        total: order.total,
        currency: order.currency.to_string(),
        there,
    }
}

fn format_missing_orders(missing: &[MissingOrder]) -> String {
    if missing.is_empty() {
        return "The cluster has every order that this node sold.\n".to_owned();
    }
    let line = |missing: &MissingOrder| {
        let MissingOrder { order, placed_at, email, tickets, there, .. } = missing;
        let there = there.as_deref().unwrap_or("unknown");
        format!("{order}  {placed_at}  {tickets} tickets  {email:?}  in the cluster: {there}\n")
    };
    let lines: String = missing.iter().map(line).collect();
    format!("{lines}{} orders were sold only by this node; resolve them with their buyers.\n", missing.len())
}
