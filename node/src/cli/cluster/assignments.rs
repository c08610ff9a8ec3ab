//! `marquee cluster assign`, `unassign` and `assignments`.

use std::process::ExitCode;

use marquee_http::cluster::assignments::AssignmentsBody;
use serde_json::json;

use super::table::Table;
use super::{ConnectionArgs, encode_path_segment, request_and_print};
use crate::cli::{CliError, output};

const PATH: &str = "/v1/cluster/assignments";

pub(super) fn list(connection: &ConnectionArgs) -> Result<ExitCode, CliError> {
    request_and_print(connection, "GET", PATH, None, print_assignments)
}

pub(super) fn assign(
    connection: &ConnectionArgs,
    venue: Option<&str>,
    to: &str,
    staff_url: Option<&str>,
) -> Result<ExitCode, CliError> {
    let form = json!({"venue": venue, "to": to, "staff_url": staff_url});
    request_and_print(connection, "POST", PATH, Some(&form), |assignments| {
        output::line(if venue.is_some() {
            "Assigned. The venue moves to its box office when a till opens, three hours before a performance, or when a \
             manager opens it."
        } else {
            "The staff URL is set."
        });
        print_assignments(assignments);
    })
}

pub(super) fn unassign(connection: &ConnectionArgs, venue: &str) -> Result<ExitCode, CliError> {
    let path = format!("{PATH}/{}", encode_path_segment(venue));
    request_and_print(connection, "DELETE", &path, None, print_assignments)
}

fn print_assignments(assignments: AssignmentsBody) {
    if assignments.items.is_empty() {
        output::line("No venue is assigned to a box office.");
    } else {
        let mut table = Table::new(&["venue", "name", "box office", "state", "till"]);
        for item in assignments.items {
            let state = if item.is_suspended { format!("{}, suspended", item.state) } else { item.state };
            table.add_row([
                item.venue.to_string(),
                item.venue_name,
                item.node,
                state,
                item.till_url.unwrap_or_default(),
            ]);
        }
        output::text(&table.render());
    }
    for warning in assignments.warnings {
        output::line(&format!("! {}", warning.words));
    }
}
