//! The part of `marquee payments reconcile` that lists, adopts and dismisses the changes that a restore discarded.

use std::collections::{BTreeMap, BTreeSet};

use clap::Args;
use marquee_api::recovery::discarded::{ChangeResolutionBody, DiscardedChangeBody, DiscardedChangesBody};
use marquee_ledger::recovery::discarded::{DiscardedRefusal, PARTNERS_MAX};
use marquee_ledger::{BookingNumber, OrderId};
use serde::Serialize;
use serde_json::json;

use super::CliError;
use super::cluster::client::OperatorClient;
use super::cluster::recovery_steps::decision_word;
use super::cluster::table::Table;
use super::cluster::takeover::fetch_titles;

const RESOLUTION_PATH: &str = "/v1/payments/discarded/resolution";

/// The operator's decision on discarded changes.
#[derive(Debug, Args)]
pub(super) struct DiscardedArgs {
    /// Like --keep, but only from the archive.
    #[arg(long, conflicts_with = "plan")]
    pub(super) adopt: bool,
    /// Drop each change that a restore discarded, and e-mail the buyer. With --keep, drop only those that cannot be kept.
    #[arg(long, conflicts_with = "plan")]
    pub(super) dismiss: bool,
    /// Keep or dismiss only this change. Can be repeated. Without --order, it also limits --refund.
    #[arg(long = "change", value_name = "ID")]
    pub(super) changes: Vec<String>,
    /// Whether to adopt a purchase without the orders whose seats are taken, and refund those.
    #[arg(skip)]
    pub(super) refunds_taken_seats: bool,
}

/// The discarded changes, with the results of this run.
#[derive(Default, Serialize)]
pub(super) struct DiscardedReport {
    resolved: Vec<ListedChange>,
    open: Vec<ListedChange>,
    unreachable_groups: BTreeSet<String>,
    /// The orders of the changes that `--change` names, or `None` without that option.
    #[serde(skip)]
    selected_orders: Option<Vec<OrderId>>,
    /// The titles and dates of the performances, by id.
    #[serde(skip)]
    titles: BTreeMap<String, String>,
}

#[derive(Serialize)]
struct ListedChange {
    #[serde(flatten)]
    change: DiscardedChangeBody,
    #[serde(flatten)]
    resolution: Option<ChangeResolutionBody>,
}

impl ListedChange {
    /// Returns whether the adoption was just rejected because a seat is taken.
    fn is_blocked(&self) -> bool {
        let reason = Some(DiscardedRefusal::SeatUnavailable.to_string());
        self.resolution.as_ref().is_some_and(|result| result.reason == reason)
    }
}

impl DiscardedArgs {
    /// Rejects options that would decide on more changes than the operator may expect.
    pub(super) fn check(&self, names_orders: bool) -> Result<(), CliError> {
        if (self.adopt || self.dismiss) && names_orders && self.changes.is_empty() {
            return Err(CliError::usage(
                "--order does not limit --adopt and --dismiss; use --change".to_owned(),
            ));
        }
        Ok(())
    }

    fn selects(&self, change: &DiscardedChangeBody) -> bool {
        self.changes.is_empty() || self.changes.contains(&change.id)
    }
}

impl DiscardedReport {
    /// Lists the unexplained changes, and resolves none.
    pub(super) async fn list_open(client: &mut OperatorClient) -> Result<Self, CliError> {
        let mut report = Self::default();
        report.fetch(client).await?;
        report.open.retain(|open| !open.change.differences.is_empty());
        Ok(report)
    }

    pub(super) const fn has_open_changes(&self) -> bool {
        !self.open.is_empty()
    }

    pub(super) fn selects(&self, order: OrderId) -> bool {
        self.selected_orders.as_ref().is_none_or(|orders| orders.contains(&order))
    }

    /// Lists the changes and adopts the purchases. This precedes the comparison with the gateway, which has fewer details.
    pub(super) async fn begin(client: &mut OperatorClient, args: &DiscardedArgs) -> Result<Self, CliError> {
        let mut report = Self::default();
        report.fetch(client).await?;
        if let Some(id) = args.changes.iter().find(|id| report.open.iter().all(|open| open.change.id != **id))
        {
            return Err(CliError::usage(format!(
                "--change: {id} is not listed; list the changes with --plan"
            )));
        }
        if !args.changes.is_empty() {
            let selected = report.open.iter().filter(|open| args.selects(&open.change));
            report.selected_orders =
                Some(selected.flat_map(|open| &open.change.order_ids).copied().collect());
        }
        report.adopt_purchases(client, args).await?;
        Ok(report)
    }

    /// Carries out the remaining decisions, and closes the changes that are explained by now. Performances come last,
    /// and only once the ledger `has_gateway_refunds`, because canceling one refunds its orders.
    pub(super) async fn finish(
        &mut self,
        client: &mut OperatorClient,
        args: &DiscardedArgs,
        has_gateway_refunds: bool,
    ) -> Result<(), CliError> {
        if self.open.is_empty() {
            return Ok(());
        }
        self.fetch(client).await?;
        self.adopt_purchases(client, args).await?;
        let is_dismissed = |change: &DiscardedChangeBody| {
            // A cancellation that waits for its bookings or for the gateway can still be adopted later.
            let waits = args.adopt && change.order_ids.is_empty();
            change.differences.is_empty() || (args.dismiss && args.selects(change) && !waits)
        };
        self.resolve(client, "dismiss", is_dismissed).await?;
        if args.adopt && has_gateway_refunds {
            self.resolve(client, "adopt", |change| change.order_ids.is_empty() && args.selects(change))
                .await?;
        }
        Ok(())
    }

    pub(super) fn is_settled(&self) -> bool {
        self.unreachable_groups.is_empty() && self.open.iter().all(|open| open.change.differences.is_empty())
    }

    /// Returns the steps that resolve the open changes. `reconcile` is the command without a decision.
    pub(super) fn next_steps(&self, reconcile: &str) -> Vec<String> {
        let open = self.open.iter().filter(|open| !open.change.differences.is_empty());
        // Only changes to orders and performances can be adopted.
        let (mut manual, adoptable): (Vec<_>, Vec<_>) =
            open.partition(|open| open.change.performance_id.is_empty());
        let mut steps = Vec::new();
        if adoptable.iter().any(|open| open.resolution.is_none()) {
            steps.push(format!(
                "Check the changes that the restore discarded. Then run `{reconcile} --keep`, which returns them from \
                 the archive. If you restored in order to undo a change, first run it with --dismiss --refund --change and \
                 the id, instead of --keep."
            ));
        } else if adoptable.iter().any(|open| !open.change.order_ids.is_empty()) {
            steps.push(format!(
                "Some purchases were not kept. Free their seats if you can. Then run `{reconcile} --keep --refund \
                 --dismiss`, which refunds the orders whose seats are taken. If it dismisses a purchase, you owe its \
                 buyer all that was paid outside the gateway."
            ));
        } else {
            manual.extend(adoptable);
        }
        if !manual.is_empty() {
            let changes: String = manual.iter().map(|open| format!(" --change {}", open.change.id)).collect();
            steps.push(format!(
                "Some discarded changes cannot be kept, such as those to gift cards. Have the sellers repeat them now: \
                 until then, a blocked or replaced code works again, and its replacement does not. Replacing it again makes a \
                 further code, which the holder needs. Then run `{reconcile} --dismiss{changes}`."
            ));
        }
        steps
    }

    pub(super) fn format(&self) -> String {
        let mut text = String::new();
        if !self.resolved.is_empty() {
            text.push_str(&format!(
                "\nResults for changes that the restore discarded:\n{}",
                format_table(&self.resolved, &self.titles)
            ));
        }
        if self.resolved.iter().any(|listed| listed.change.paid.is_some()) {
            text.push_str("A till's expected amount does not include the cash of kept sales, so its drawer may hold more.\n");
        }
        if !self.open.is_empty() {
            text.push_str(&format!(
                "\nChanges that the restore discarded:\n{}",
                format_table(&self.open, &self.titles)
            ));
        }
        for group in &self.unreachable_groups {
            text.push_str(&format!(
                "{group} did not report whether a restore has discarded changes. Try again.\n"
            ));
        }
        text
    }

    async fn fetch(&mut self, client: &mut OperatorClient) -> Result<(), CliError> {
        self.open.clear();
        self.unreachable_groups.clear();
        let mut next = Some(String::new());
        while let Some(query) = next {
            let page: DiscardedChangesBody =
                client.request_json("GET", &format!("/v1/payments/discarded{query}"), None).await?;
            self.open.extend(page.items.into_iter().map(|change| ListedChange { change, resolution: None }));
            self.unreachable_groups.extend(page.unreachable_groups);
            next = page.next_cursor.map(|cursor| format!("?cursor={cursor}"));
        }
        let mut ids: BTreeSet<String> =
            self.open.iter().map(|open| open.change.performance_id.clone()).collect();
        ids.retain(|id| !id.is_empty() && !self.titles.contains_key(id));
        self.titles.extend(fetch_titles(client, ids).await);
        Ok(())
    }

    /// Repeats while it makes progress, because one adoption can free the seats of another.
    async fn adopt_purchases(
        &mut self,
        client: &mut OperatorClient,
        args: &DiscardedArgs,
    ) -> Result<(), CliError> {
        let mut remaining = usize::MAX;
        while args.adopt && self.open.len() < remaining {
            remaining = self.open.len();
            self.resolve(client, "adopt", |change| !change.order_ids.is_empty() && args.selects(change))
                .await?;
            if self.open.len() == remaining {
                self.adopt_swap(client).await?;
            }
        }
        if args.refunds_taken_seats {
            let blocked = self.open.iter().filter(|listed| listed.is_blocked());
            let blocked: BTreeSet<String> = blocked.map(|listed| listed.change.id.clone()).collect();
            let earlier = self.resolved.len();
            self.resolve(client, "adopt_available", |change| blocked.contains(&change.id)).await?;
            for resolution in
                self.resolved[earlier..].iter_mut().filter_map(|listed| listed.resolution.as_mut())
            {
                resolution.outcome = "refunded_where_seats_are_taken".to_owned();
            }
        }
        Ok(())
    }

    /// Adopts one set of purchases that took each other's seats, among those that were just rejected.
    async fn adopt_swap(&mut self, client: &mut OperatorClient) -> Result<(), CliError> {
        let venue_if_blocked = |listed: &ListedChange| {
            listed
                .change
                .order_ids
                .first()
                .filter(|_order| listed.is_blocked())
                .map(|order| order.partition())
        };
        for (index, listed) in self.open.iter().enumerate() {
            let Some(venue) = venue_if_blocked(listed) else { continue };
            let partners: Vec<&str> = self.open[index + 1..]
                .iter()
                .filter(|other| venue_if_blocked(other) == Some(venue))
                .map(|other| other.change.id.as_str())
                .take(PARTNERS_MAX)
                .collect();
            let form = json!({"change": listed.change.id, "action": "adopt", "together_with": partners});
            let resolution: ChangeResolutionBody =
                client.request_json("POST", RESOLUTION_PATH, Some(&form)).await?;
            if resolution.outcome != "not_adopted" {
                let change = self.open.remove(index).change;
                self.resolved.push(ListedChange { change, resolution: Some(resolution) });
                break;
            }
        }
        Ok(())
    }

    async fn resolve(
        &mut self,
        client: &mut OperatorClient,
        action: &str,
        is_selected: impl Fn(&DiscardedChangeBody) -> bool,
    ) -> Result<(), CliError> {
        for mut listed in std::mem::take(&mut self.open) {
            if is_selected(&listed.change) {
                let form = json!({"change": listed.change.id, "action": action});
                listed.resolution = Some(client.request_json("POST", RESOLUTION_PATH, Some(&form)).await?);
            }
            if listed.resolution.as_ref().is_some_and(|resolution| resolution.outcome != "not_adopted") {
                self.resolved.push(listed);
            } else {
                self.open.push(listed);
            }
        }
        Ok(())
    }
}

fn format_table(changes: &[ListedChange], titles: &BTreeMap<String, String>) -> String {
    let mut table =
        Table::new(&["change", "booking", "performance", "missing", "valid tickets", "paid#", ""]);
    for ListedChange { change, resolution } in changes {
        let tickets = format!("{} -> {}", change.tickets_now, change.tickets_discarded);
        let state = resolution.as_ref().map(|resolution| match &resolution.reason {
            Some(reason) => format!("not kept: {reason}"),
            None => decision_word(&resolution.outcome),
        });
        table.add_row([
            change.id.clone(),
            change.order_ids.first().map(|order| BookingNumber::from(*order).to_string()).unwrap_or_default(),
            titles.get(&change.performance_id).unwrap_or(&change.performance_id).clone(),
            change.differences.join(", ").replace('_', " "),
            if change.order_ids.is_empty() { String::new() } else { tickets },
            change.paid.as_ref().map(ToString::to_string).unwrap_or_default(),
            state.unwrap_or_default(),
        ]);
    }
    let mut text = table.render();
    for ListedChange { change, .. } in changes {
        if let Some(description) = &change.description {
            text.push_str(&format!("{}: {description}\n", change.id));
        }
    }
    text
}
