//! `marquee cluster missing`: lists a node's sales that the cluster lacks.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::path::Path;
use std::process::ExitCode;

use marquee_formats::timestamps::format_timestamp;
use marquee_ledger::Order;
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::plural::counted;
use marquee_ledger::store::read::Reader;
use marquee_replication::{GroupId, applied_index, inspect_log, inspect_state};
use marquee_server::node::store_options;
use serde::{Deserialize, Serialize};

use super::client::OperatorClient;
use crate::cli::ledger::list_groups;
use crate::cli::{CliError, load_settings, output};

/// Number of consecutive orders found in the cluster that ends the scan, which runs from newest to oldest.
/// Older orders are very likely in the cluster too, because the node's log and the cluster's are identical up
/// to the point where they diverged.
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

/// The parts of the node's history that the comparison left out.
#[derive(Debug, Default, Clone, Copy)]
struct Unexamined {
    /// Log entries that the node never applied.
    entries: usize,
    /// Whether the scan ended before it reached the oldest order.
    older_orders: bool,
}

#[derive(Deserialize)]
struct OrderStatusResponse {
    status: String,
}

/// Compares a stopped node's sales with the cluster, queried through another node. Exits with 1 if any are
/// missing, or if log entries could not be checked. With `all`, the scan continues to the oldest order.
pub(super) async fn list_missing_orders(
    client: &mut OperatorClient,
    config: &Path,
    data_dir: Option<&Path>,
    all: bool,
    json: bool,
) -> Result<ExitCode, CliError> {
    let mut options = store_options(&load_settings(config)?)?;
    if let Some(data_dir) = data_dir {
        options.data_dir = data_dir.to_path_buf();
    }
    let log = inspect_log(&options)?;
    let state = inspect_state(&options)?;
    let state = state.begin_read()?;
    let mut missing = Vec::new();
    let mut unexamined = Unexamined::default();
    let stop_after = if all { usize::MAX } else { MATCHES_BEFORE_STOP };
    for group in list_groups(&state)? {
        let applied = applied_index(&state, group)?;
        unexamined.entries +=
            log.read_group(group)?.entries.iter().filter(|entry| entry.at.index > applied).count();
        let ledger = Reader::open(&state, &group.table_prefix())?;
        unexamined.older_orders |=
            !find_missing_orders(client, &ledger, group, stop_after, &mut missing).await?;
    }
    if json {
        output::json(&missing);
    } else {
        output::text(&format_missing_orders(&missing, unexamined));
    }
    let unseen = unexamined.entries;
    if unseen > 0 {
        output::error(&format!(
            "the node crashed, and its last {unseen} log entries were never applied and were not \
             checked; see the payment gateway's records for payments from that time"
        ));
    }
    Ok(if missing.is_empty() && unseen == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Scans from the newest order until the cluster has `stop_after` consecutive ones. Returns whether every order
/// was checked.
async fn find_missing_orders(
    client: &mut OperatorClient,
    ledger: &Reader<'_>,
    group: GroupId,
    stop_after: usize,
    missing: &mut Vec<MissingOrder>,
) -> Result<bool, CliError> {
    let last = ledger.chain_head()?.map_or(0, |head| head.index);
    let mut asked = BTreeMap::new();
    let mut entries = INITIAL_SCAN_ENTRIES;
    loop {
        let since = last.saturating_sub(entries);
        let mut orders = ledger.orders_since(since)?;
        if since == 0 {
            orders.extend(branch_orders(ledger, group)?);
        }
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
            if known_in_a_row >= stop_after {
                break;
            }
        }
        if since == 0 || known_in_a_row >= stop_after {
            let unknown = orders.iter().filter_map(|order| Some((order, asked.get(&order.id)?)));
            let unknown =
                unknown.filter(|(_order, there)| !matches!(there.as_deref(), Some("booked" | "cancelled")));
            missing.extend(unknown.map(|(order, there)| to_missing_order(order, there.clone())));
            return Ok(since == 0 && orders.iter().all(|order| asked.contains_key(&order.id)));
        }
        entries *= 2;
    }
}

/// Returns the sales of the group's branches, except those that are also orders of its own venues.
fn branch_orders(ledger: &Reader<'_>, group: GroupId) -> Result<Vec<Order>, CliError> {
    let mut orders = Vec::new();
    for (branch, _name) in ledger.hosted_branches(group.0 as u32)? {
        for consignment in ledger.consignments(branch)? {
            for id in (0..consignment.orders).map(|nth| consignment.id.order(nth)) {
                if ledger.order(id)?.is_none() {
                    orders.extend(ledger.office_order(branch, id)?);
                }
            }
        }
    }
    Ok(orders)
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

fn format_missing_orders(missing: &[MissingOrder], unexamined: Unexamined) -> String {
    let hint = if unexamined.older_orders {
        "Older orders were not checked; add --all to check them.\n"
    } else {
        ""
    };
    if missing.is_empty() {
        return if unexamined.entries == 0 && !unexamined.older_orders {
            "The cluster has every order that this node sold.\n".to_owned()
        } else {
            format!("The cluster has the orders that were checked, but the check is incomplete.\n{hint}")
        };
    }
    let line = |missing: &MissingOrder| {
        let MissingOrder { order, placed_at, email, tickets, there, .. } = missing;
        let there = there.as_deref().unwrap_or("unknown");
        format!(
            "{order}  {placed_at}  {}  {email:?}  in the cluster: {there}\n",
            counted(tickets, "ticket", "tickets")
        )
    };
    let lines: String = missing.iter().map(line).collect();
    format!(
        "{lines}{} sold only by this node; resolve them with their buyers.\n{hint}",
        counted(missing.len(), "order was", "orders were")
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn completeness_is_claimed_only_if_nothing_was_left_out() {
        for (entries, older_orders, is_complete) in [(0, false, true), (19, false, false), (0, true, false)] {
            let text = format_missing_orders(&[], Unexamined { entries, older_orders });
            assert_eq!(text.contains("every order"), is_complete, "{text}");
            assert_eq!(text.contains("--all"), older_orders, "{text}");
        }
    }
}
