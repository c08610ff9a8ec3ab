//! `marquee cluster repair`: list the decisions of self-repair, and pause or resume it.

use std::process::ExitCode;

use clap::ValueEnum;
use marquee_services::operations::RepairBody;
use serde_json::json;

use super::table::Table;
use super::{ConnectionArgs, request_and_print};
use crate::cli::{CliError, output};

const REPAIR_PATH: &str = "/v1/cluster/repair";

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(in crate::cli) enum RepairAction {
    List,
    Pause,
    Resume,
}

pub(super) fn run(action: RepairAction, connection: &ConnectionArgs) -> Result<ExitCode, CliError> {
    if action == RepairAction::List {
        return request_and_print(connection, "GET", REPAIR_PATH, None, print_report);
    }
    let form = json!({"paused": action == RepairAction::Pause});
    request_and_print(connection, "PUT", REPAIR_PATH, Some(&form), |repair: RepairBody| {
        output::line(&repair.summary);
    })
}

fn print_report(repair: RepairBody) {
    output::line(&repair.summary);
    let mut table = Table::new(&["time", "code", "description"]);
    for entry in repair.waiting.into_iter().chain(repair.decisions) {
        table.add_row([entry.at.unwrap_or_else(|| "waiting".to_owned()), entry.code, entry.description]);
    }
    output::text(&table.render());
}
