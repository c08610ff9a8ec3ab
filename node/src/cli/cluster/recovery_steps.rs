//! The steps that remain after a restore, forced recovery or promotion. They follow from the cluster's present state.
//!
//! Box offices, the archive and the gateway come first, because they return a sale with its ticket codes. A sale that was
//! entered again takes the seats of its original, whose tickets would then never admit. Refunds come last, because entering
//! a lost return can free the seats of a lost payment.

use std::collections::BTreeSet;

use jiff::Timestamp;
use marquee_api::recovery::paused_sales::SalesPausesBody;
use marquee_ledger::VenueId;
use marquee_services::operations::status_types::{ClusterStatusBody, GroupStatusBody};

use super::client::OperatorClient;
use super::show::ALL_VENUES_LIMIT;
use crate::cli::CliError;
use crate::cli::payments::{DAYS_MAX, DEFAULT_DAYS, ReconciliationResult};

/// The advice of a command that cannot determine the steps itself, for example because the node is stopped.
pub(in crate::cli) const FIRST_STEP: &str = "Run `marquee payments reconcile --plan`, which lists the lost sales that can \
    be kept, and prints the remaining steps. Do not enter any sale again before it tells you to.\n";

pub(in crate::cli) const REENROLLMENT_STEP: &str = "Stop the box office and re-enroll it with its data: run \
    `marquee cluster token --box-office`, and on the box office the `cluster join` command that it prints.";

const REENTRY_STEP: &str = "Enter at a till any sale that is still missing, and give the buyer the new tickets. Marquee \
    cannot tell whether there are any, so compare with receipts and the bank statement. After a restore with an archive, only \
    its last seconds can be missing. Otherwise, look for till sales and returns, free bookings, bank transfer orders, and \
    orders paid wholly by gift card or pass, and repeat lost imports and changes to gift cards.";

/// Fetches the status that [`format_steps`] needs.
pub(in crate::cli) async fn fetch_cluster(
    client: &mut OperatorClient,
) -> Result<ClusterStatusBody, CliError> {
    client.fetch_status(ALL_VENUES_LIMIT).await
}

/// Formats the numbered steps. Returns an empty string if none remain.
pub(in crate::cli) fn format_steps(
    result: &ReconciliationResult,
    pauses: &SalesPausesBody,
    cluster: &ClusterStatusBody,
) -> String {
    let OfficeSteps { venues: at_offices, first: mut steps, last } = OfficeSteps::new(cluster);
    if let Some(finding) = cluster.findings.iter().find(|finding| finding.code == "restore-unconfirmed") {
        steps.insert(0, format!("{} {}", finding.words, finding.action));
    }
    let is_paused = !pauses.venues.is_empty();
    let days = days_since_loss(pauses, Timestamp::now()).unwrap_or(0).max(result.days).min(DAYS_MAX);
    let period = if days == DEFAULT_DAYS { String::new() } else { format!(" --days {days}") };
    let reconcile = format!("marquee payments reconcile{period}");
    let orders = result.lost_payments.iter().map(|payment| payment.order_id);
    let orders: Vec<_> = orders.filter(|order| !at_offices.contains(&order.partition())).collect();
    let mut selection = String::new();
    if orders.len() < result.lost_payments.len() {
        selection.extend(orders.iter().map(|order| format!(" --order {order}")));
    }
    let archive_steps = result.discarded.next_steps(&reconcile);
    if !archive_steps.is_empty() {
        steps.extend(archive_steps);
    } else if is_paused && !orders.is_empty() && result.recoveries.is_empty() {
        steps.push(format!(
            "Check the payments without an order. Then run `{reconcile} --keep{selection}`, which books them again."
        ));
    } else if is_paused && (days > result.days || result.needs_another_run()) {
        steps.push(format!("Run `{reconcile}`, which books lost refunds and lists lost payments."));
    }
    // Number 0 stands for the promo codes of events, and has no till.
    let missing = pauses.venues.iter().filter(|pause| pause.venue != 0 && !at_offices.contains(&pause.venue));
    let missing: Vec<_> =
        missing.map(|pause| format!("{} {:?}", pause.venue, pause.name.replace('`', "'"))).collect();
    if !missing.is_empty() {
        steps.push(format!("{REENTRY_STEP} Venues: {}.", missing.join(", ")));
    }
    if !orders.is_empty() {
        steps.push(format!(
            "Check the payments that still lack an order. Then run `{reconcile} --keep --refund{selection}`, which \
             refunds those that cannot be kept."
        ));
    }
    if is_paused {
        steps.push("Run `marquee cluster reopen-sales`.".to_owned());
    }
    steps.extend(last);
    number_steps(&steps)
}

pub(in crate::cli) fn number_steps(steps: &[String]) -> String {
    let lines: String = (1..).zip(steps).map(|(number, step)| format!("  {number}. {step}\n")).collect();
    if lines.is_empty() { lines } else { format!("\nNext steps:\n{lines}") }
}

/// Words a decision or outcome of the API with one of the three decisions: keep, refund and dismiss.
pub(in crate::cli) fn decision_word(name: &str) -> String {
    match name {
        "adopted" | "rebooked" => "kept".to_owned(),
        "not_adopted" | "not_rebooked" => "not kept".to_owned(),
        "explained" => "already back".to_owned(),
        "leave" => "dismiss".to_owned(),
        "left" => "dismissed".to_owned(),
        _ => name.replace('_', " "),
    }
}

/// Returns the number of days that reach back to the oldest loss, or `None` if no venue is paused.
pub(super) fn days_since_loss(pauses: &SalesPausesBody, now: Timestamp) -> Option<u32> {
    let oldest = pauses.venues.iter().filter_map(|pause| pause.lost_since.parse::<Timestamp>().ok()).min()?;
    Some(u32::try_from(now.duration_since(oldest).as_hours() / 24).unwrap_or(0) + 1)
}

/// The steps for the venues whose missing sales are at a box office.
#[derive(Default)]
struct OfficeSteps {
    venues: BTreeSet<u32>,
    /// The steps that precede all others.
    first: Vec<String>,
    /// The steps that follow the reopening.
    last: Vec<String>,
}

impl OfficeSteps {
    fn new(cluster: &ClusterStatusBody) -> Self {
        let mut steps = Self::default();
        for group in cluster.groups.iter().filter(|group| group.kind == "solo") {
            // The status lacks removed nodes, from which nothing is merged.
            if cluster.nodes.iter().any(|node| node.id == group.preferred) {
                steps.add_takeovers(cluster, group);
            }
            if is_restored_office(group) && group.paused_venues > 0 {
                steps.add_reenrollment(cluster, group);
            }
        }
        steps
    }

    fn add_takeovers(&mut self, cluster: &ClusterStatusBody, group: &GroupStatusBody) {
        let node = &group.preferred;
        for takeover in cluster.takeovers.iter().filter(|takeover| takeover.from == group.id) {
            let venue = takeover.venue;
            self.venues.insert(venue);
            let review = format!("`marquee cluster conflicts {venue}`");
            if takeover.state == "listed" || is_restored_office(group) {
                self.first.push(format!("Resolve the conflicts of venue {venue} with {review}."));
                continue;
            }
            self.first.push(format!(
                "The box office {node} has the latest sales of venue {venue}, and they are merged when it reconnects. \
                 Do not enter or refund them. Stop its tills if you can, or both sides can sell the same seat. Only if \
                 it is permanently lost, run `marquee cluster remove {node} --accept-loss`, and follow those steps instead."
            ));
            self.last.push(format!(
                "Once {node} has reconnected, run {review}. When that is done, \
                 `marquee cluster move {venue} --to {node}` returns the venue."
            ));
        }
    }

    fn add_reenrollment(&mut self, cluster: &ClusterStatusBody, group: &GroupStatusBody) {
        let venues = cluster.venues.iter().filter(|venue| venue.group == group.id);
        let venues = venues.filter_map(|venue| venue.id.parse::<VenueId>().ok()).map(VenueId::partition);
        let venues: Vec<_> =
            venues.filter(|venue| self.venues.insert(*venue)).map(|venue| venue.to_string()).collect();
        if !venues.is_empty() {
            let venues = venues.join(" ");
            let node = &group.preferred;
            self.first.push(format!(
                "A box office has all sales of its venues (numbers: {venues}). {REENROLLMENT_STEP} Only if it is permanently \
                 lost, run `marquee cluster move {venues} --to {node}`, and then `marquee payments reconcile --plan`."
            ));
        }
    }
}

/// Returns whether a restore gave this box office's group to another node. A node's own group has the node's number.
fn is_restored_office(group: &GroupStatusBody) -> bool {
    group.id.strip_prefix('g') != group.preferred.strip_prefix('n')
}

#[cfg(test)]
mod tests {
    use marquee_ledger::OrderId;
    use serde_json::{Value, json};

    use super::*;

    fn pauses(since: &str) -> SalesPausesBody {
        let venues = [0, 7, 8]
            .map(|venue| json!({"venue": venue, "name": "", "lost_since": since, "restored": false}));
        serde_json::from_value(json!({"venues": venues, "unreachable_groups": []})).unwrap()
    }

    fn order_at(venue: u128) -> OrderId {
        OrderId(venue << 48)
    }

    /// Returns the steps for the paused venues 7 and 8, which have one lost payment each.
    fn steps(cluster: Value) -> String {
        let mut result = ReconciliationResult::default();
        result.days = DEFAULT_DAYS;
        for venue in [7, 8] {
            let money = json!({"amount": 100, "currency": "USD"});
            let payment = json!({
                "order_id": order_at(venue), "intent": "pi_1", "amount": money, "refunded": money, "seats": [],
            });
            result.lost_payments.push(serde_json::from_value(payment).unwrap());
        }
        format_steps(
            &result,
            &pauses(&Timestamp::now().to_string()),
            &serde_json::from_value(cluster).unwrap(),
        )
    }

    fn assert_in_order(text: &str, parts: &[&str]) {
        let mut rest = text;
        for part in parts {
            rest = rest.split_once(part).unwrap_or_else(|| panic!("{part:?} is missing or early: {text}")).1;
        }
    }

    #[test]
    fn sales_that_a_box_office_can_return_are_neither_entered_nor_refunded() {
        let promoted = |nodes: Value, state: &str| {
            steps(json!({
                "nodes": nodes,
                "groups": [{"id": "g3", "kind": "solo", "preferred": "n3"}],
                "takeovers": [{"venue": 7, "from": "g3", "state": state}],
            }))
        };
        let refund = format!("reconcile --keep --refund --order {}`", order_at(8));
        let offline = promoted(json!([{"id": "n3"}]), "unheard");
        assert_in_order(
            &offline,
            &["1. The box office n3", "Venues: 8 ", &refund, "reopen-sales", "conflicts 7"],
        );
        let returned = promoted(json!([{"id": "n3"}]), "listed");
        assert_in_order(&returned, &["conflicts 7", "Venues: 8 ", &refund, "reopen-sales"]);
        let removed = promoted(json!([]), "unheard");
        assert_in_order(
            &removed,
            &["--keep`", "2. Enter", r#"Venues: 7 "", 8 "#, "--keep --refund`", "reopen-sales"],
        );
    }

    #[test]
    fn restored_box_office_is_re_enrolled_first() {
        let text = steps(json!({
            "nodes": [{"id": "n1"}],
            "groups": [{"id": "g3", "kind": "solo", "preferred": "n1", "paused_venues": 1}],
            "venues": [{"id": VenueId(7 << 48).to_string(), "group": "g3"}],
        }));
        assert_in_order(&text, &["token --box-office", "move 7 --to n1", "Venues: 8 ", "reopen-sales"]);
    }

    #[test]
    fn comparison_reaches_back_to_the_oldest_loss() {
        let pauses = pauses("2020-03-01T12:00:00Z");
        for (now, days) in [("2020-03-10T13:00:00Z", 10), ("2020-01-01T00:00:00Z", 1)] {
            assert_eq!(days_since_loss(&pauses, now.parse().unwrap()), Some(days));
        }
        let text = format_steps(&ReconciliationResult::default(), &pauses, &ClusterStatusBody::default());
        assert_in_order(&text, &["1. Run `marquee payments reconcile --days 30`", "2. Enter", "3. Run"]);
    }
}
