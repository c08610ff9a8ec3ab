//! `marquee cluster drill`.

use std::collections::BTreeMap;
use std::process::ExitCode;

use marquee_api::operations::status_types::TakeoverDrillBody;
use marquee_services::operations::status_types::ClusterStatusBody;
use serde::Serialize;

use super::client::OperatorClient;
use super::takeover::conflicts_table;
use super::{encode_path_segment, show};
use crate::cli::{CliError, output};

/// JSON output for one venue's drill.
#[derive(Serialize)]
struct DrillOutput {
    venue: String,
    #[serde(flatten)]
    drill: TakeoverDrillBody,
}

/// Simulates the loss of a box office for one venue, for one node's venues, or for all box offices.
pub(super) async fn simulate_box_office_loss(
    client: &mut OperatorClient,
    of: Option<&str>,
    json: bool,
) -> Result<ExitCode, CliError> {
    let venues = select_venues(&client.fetch_status(show::ALL_VENUES_LIMIT).await?, of);
    if venues.is_empty() {
        return Err(CliError::new("nothing to simulate: no matching box office has a venue".to_owned()));
    }
    let mut all = Vec::new();
    for (called, venue) in venues {
        let asked = client
            .request_json("POST", &format!("/v1/cluster/venues/{}/drill", encode_path_segment(&called)), None)
            .await;
        // If the drill is rejected, a real takeover would be too. Record that as a failure and continue with
        // the other venues.
        let drill = asked.unwrap_or_else(|failed| TakeoverDrillBody {
            failures: vec![failed.words],
            ..TakeoverDrillBody::default()
        });
        if !json {
            output::text(&format_drill(&venue, &drill));
        }
        all.push(DrillOutput { venue, drill });
    }
    if json {
        output::json(&all);
    } else {
        output::text("Nothing was changed in the cluster.\n");
    }
    Ok(if all.iter().all(|output| output.drill.failures.is_empty()) {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

/// Returns the selected venues, each as its URL identifier and its display name.
fn select_venues(cluster: &ClusterStatusBody, of: Option<&str>) -> Vec<(String, String)> {
    let node =
        of.and_then(|called| cluster.nodes.iter().find(|node| node.id == called || node.name == called));
    if let (Some(venue), None) = (of, node) {
        return vec![(venue.to_owned(), venue.to_owned())];
    }
    let groups = cluster
        .groups
        .iter()
        .filter(|group| group.kind == "solo" && node.is_none_or(|node| node.id == group.preferred));
    let venues = groups.flat_map(|group| cluster.venues.iter().filter(|venue| venue.group == group.id));
    venues.map(|venue| (venue.id.clone(), venue.name.clone())).collect()
}

fn format_drill(venue: &str, drill: &TakeoverDrillBody) -> String {
    let TakeoverDrillBody { plan, entries_behind, orders, tickets, takeover_ms, conflicts, failures } = drill;
    let mut words = format!(
        "If the box office of {venue} were lost, `marquee cluster promote --accept-loss` would do this:\n"
    );
    words.extend(plan.steps.iter().map(|step| format!("  {}\n", step.words)));
    words.extend(plan.warnings.iter().map(|warning| format!("! {}\n", warning.words)));
    if !failures.is_empty() {
        words.extend(failures.iter().map(|failure| format!("FAILED: {failure}\n")));
        return words + "\n";
    }
    let behind = entries_behind
        .map_or_else(|| "unknown (it is unreachable)".to_owned(), |entries| entries.to_string());
    words.push_str(&format!(
        "Simulated the takeover in {takeover_ms} ms. Orders: {orders}. Valid tickets: {tickets}. Entries \
         behind the box office: {behind}.\n"
    ));
    if conflicts.is_empty() {
        words.push_str("Nothing is on sale there, so no conflict was simulated.\n");
    } else {
        words.push_str(
            "Both sides sold to test buyers. `marquee cluster conflicts` would list these for --keep or \
         --refund:\n",
        );
        words.push_str(&conflicts_table(conflicts, &BTreeMap::new()));
    }
    words + "Passed: both ledgers are consistent, and no seat is sold twice.\n\n"
}
