//! `marquee cluster assign`, `unassign` and `assignments`.

use std::process::ExitCode;

use marquee_api::box_office::assignments::{AssignmentBody, AssignmentsBody};
use serde_json::{Value, json};

use super::show::{ClusterStatus, CommandOutput};
use super::table::Table;
use super::{ConnectionArgs, encode_path_segment, with_client};
use crate::cli::CliError;

const PATH: &str = "/v1/cluster/assignments";

pub(super) fn list(connection: &ConnectionArgs) -> Result<ExitCode, CliError> {
    send_and_list(connection, "GET", PATH, None, "")
}

pub(super) fn assign(
    connection: &ConnectionArgs,
    venue: Option<&str>,
    to: &str,
    staff_url: Option<&str>,
) -> Result<ExitCode, CliError> {
    let form = json!({"venue": venue, "to": to, "staff_url": staff_url});
    let confirmation = if venue.is_some() {
        "Assigned. The venue moves to its box office when a till opens, three hours before a performance, or when a \
         manager opens it.\n"
    } else {
        "The staff URL is set.\n"
    };
    send_and_list(connection, "POST", PATH, Some(&form), confirmation)
}

pub(super) fn unassign(connection: &ConnectionArgs, venue: &str) -> Result<ExitCode, CliError> {
    send_and_list(connection, "DELETE", &format!("{PATH}/{}", encode_path_segment(venue)), None, "")
}

fn send_and_list(
    connection: &ConnectionArgs,
    method: &str,
    path: &str,
    body: Option<&Value>,
    confirmation: &str,
) -> Result<ExitCode, CliError> {
    with_client(connection, async |client| {
        let assignments: AssignmentsBody = client.request_json(method, path, body).await?;
        // The change has been made, so a missing status only leaves the links unknown.
        let cluster = client.fetch_status(0).await.unwrap_or_default();
        let mut output = render(&assignments, &cluster);
        output.words.insert_str(0, confirmation);
        Ok(output.print(connection.json))
    })
}

/// Renders the assignments, each with the state of its box office's link to the cluster.
fn render(assignments: &AssignmentsBody, cluster: &ClusterStatus) -> CommandOutput {
    let mut value = json!(assignments);
    let mut table = Table::new(&["venue", "name", "box office", "state", "link", "till"]);
    for (index, item) in assignments.items.iter().enumerate() {
        let is_connected = is_connected(item, cluster);
        value["items"][index]["is_connected"] = json!(is_connected);
        table.add_row([
            item.venue.to_string(),
            item.venue_name.clone(),
            item.node.clone(),
            if item.is_suspended { format!("{}, suspended", item.state) } else { item.state.clone() },
            is_connected.map_or("unknown", |is_up| if is_up { "connected" } else { "DOWN" }).to_owned(),
            item.till_url.clone().unwrap_or_default(),
        ]);
    }
    let mut words = table.render();
    if assignments.items.is_empty() {
        words.push_str("No venue is assigned to a box office.\n");
    }
    let outages = cluster.findings.iter().filter(|finding| finding.code == "box-office-offline");
    let warnings = assignments.warnings.iter().map(|warning| &warning.words);
    for warning in warnings.chain(outages.map(|outage| &outage.words)) {
        words.push_str(&format!("! {warning}\n"));
    }
    CommandOutput { words, value, is_well: true }
}

/// Returns `None` if the status does not list the box office.
fn is_connected(item: &AssignmentBody, cluster: &ClusterStatus) -> Option<bool> {
    let node = cluster.nodes.iter().find(|node| node.name == item.node)?;
    Some(!cluster.is_down(&node.id))
}

#[cfg(test)]
mod tests {
    use serde_json::from_value;

    use super::*;

    #[test]
    fn an_open_box_office_shows_that_its_link_is_down() {
        let item = |name, node| json!({"venue": 7, "venue_name": name, "node": node, "state": "open"});
        let assignments =
            json!({"items": [item("Fox", "foyer"), item("Roxy", "kiosk"), item("Rex", "gone")]});
        let cluster = json!({
            "nodes": [{"id": "n2", "name": "foyer", "liveness": "down"}, {"id": "n3", "name": "kiosk", "liveness": "alive"}],
            "findings": [{"code": "box-office-offline", "words": "Fox does not sell online."}],
        });
        let output = render(&from_value(assignments).unwrap(), &from_value(cluster).unwrap());
        assert_eq!(
            output.words,
            "VENUE  NAME  BOX OFFICE  STATE  LINK       TILL\n\
             7      Fox   foyer       open   DOWN\n\
             7      Roxy  kiosk       open   connected\n\
             7      Rex   gone        open   unknown\n\
             ! Fox does not sell online.\n"
        );
        assert_eq!(output.value["items"][0]["is_connected"], false);
    }
}
