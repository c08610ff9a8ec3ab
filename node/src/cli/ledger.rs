//! `marquee ledger verify`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::process::ExitCode;

use data_encoding::HEXLOWER;
use marquee_config::Settings;
use marquee_ledger::audit::{self, MAX_REPORTED_VIOLATIONS, Progress, Report};
use marquee_ledger::plural::counted;
use marquee_replication::{GroupId, inspect_state};
use marquee_server::node::store_options;
use redb::{ReadTransaction, ReadableTableMetadata, TableHandle};
use serde::Serialize;

use super::{CliError, output};

/// Exit status if the ledger has violations.
const VIOLATIONS_EXIT_CODE: u8 = 3;
const RECOVERY_ADVICE: &str = "Keep this directory unchanged. Join the node to its cluster again with an empty data directory, or \
     restore a backup if it is standalone.";

/// JSON report for one group.
#[derive(Serialize)]
struct GroupAuditOutput<'r> {
    whole: bool,
    entries: u64,
    answers: u64,
    performances: u64,
    holds: u64,
    orders: u64,
    tickets_valid: u64,
    tasks: u64,
    chain: Option<ChainHeadOutput>,
    violations_count: u64,
    violations: &'r [String],
}

/// JSON report for all groups.
#[derive(Serialize)]
struct VerifyOutput<'r> {
    whole: bool,
    tickets_valid: u64,
    violations_count: u64,
    groups: BTreeMap<String, GroupAuditOutput<'r>>,
}

#[derive(Serialize)]
struct ChainHeadOutput {
    index: u64,
    hash: String,
}

pub(super) fn verify(settings: &Settings, json: bool) -> Result<ExitCode, CliError> {
    let inspection = inspect_state(&store_options(settings)?)?;
    let state = inspection.begin_read()?;
    read_every_page(&state)?;
    let mut reports = BTreeMap::new();
    for group in list_groups(&state)? {
        let bar = output::progress(0, "");
        let report = audit::audit(&state, &group.table_prefix(), &mut |Progress { table, done, total }| {
            bar.set_message(format!("{group} {table}"));
            bar.set_length(total);
            bar.set_position(done);
        })?;
        bar.finish_and_clear();
        reports.insert(group, report);
    }
    if reports.is_empty() {
        return Err(CliError::new("the node has no data yet: it has never been started"));
    }
    let violations_count: u64 = reports.values().map(|report| report.violations_count).sum();
    if json {
        output::json(&VerifyOutput {
            whole: violations_count == 0,
            tickets_valid: reports.values().map(|report| report.tickets_valid).sum(),
            violations_count,
            groups: reports
                .iter()
                .map(|(group, report)| (group.to_string(), to_audit_output(report)))
                .collect(),
        });
    } else {
        for (group, report) in &reports {
            // A standalone node has only one group, so omit its name.
            let name = if reports.len() == 1 { String::new() } else { format!("Group {group}: ") };
            output::text(&format!("{name}{}", format_report(report)));
        }
    }
    Ok(if violations_count == 0 { ExitCode::SUCCESS } else { ExitCode::from(VIOLATIONS_EXIT_CODE) })
}

/// Reads every database page to verify its checksum. This also covers the catalog, accounts and other tables
/// that the ledger audit does not read.
fn read_every_page(state: &ReadTransaction) -> Result<(), CliError> {
    for table in state.list_tables()? {
        let name = table.name().to_owned();
        state.open_untyped_table(table)?.stats().map_err(|error| {
            CliError::new(format!("cannot read the table {name}: {error}. {RECOVERY_ADVICE}"))
        })?;
    }
    Ok(())
}

/// Returns the groups in the state, derived from its table names.
pub(super) fn list_groups(state: &ReadTransaction) -> Result<BTreeSet<GroupId>, CliError> {
    let mut groups = BTreeSet::new();
    for table in state.list_tables()? {
        let group =
            table.name().split_once('/').and_then(|(group, _table)| group.strip_prefix('g')?.parse().ok());
        groups.extend(group.map(GroupId));
    }
    Ok(groups)
}

fn to_audit_output(report: &Report) -> GroupAuditOutput<'_> {
    GroupAuditOutput {
        whole: report.is_clean(),
        entries: report.entries,
        answers: report.answers,
        performances: report.performances,
        holds: report.holds,
        orders: report.orders,
        tickets_valid: report.tickets_valid,
        tasks: report.tasks,
        chain: report
            .head
            .map(|head| ChainHeadOutput { index: head.index, hash: HEXLOWER.encode(&head.hash) }),
        violations_count: report.violations_count,
        violations: &report.violations,
    }
}

fn format_report(report: &Report) -> String {
    let Report { entries, answers, performances, holds, orders, tickets_valid, tasks, .. } = report;
    let mut text = String::new();
    // Writing to a string does not fail.
    _ = writeln!(
        text,
        "{} with {}; {}, {},",
        counted(entries, "entry", "entries"),
        counted(answers, "response", "responses"),
        counted(performances, "performance", "performances"),
        counted(holds, "hold", "holds")
    );
    _ = writeln!(
        text,
        "{} with {}, {} in the outbox.",
        counted(orders, "order", "orders"),
        counted(tickets_valid, "valid ticket", "valid tickets"),
        counted(tasks, "task", "tasks")
    );
    if let Some(head) = report.head {
        _ = writeln!(text, "Chain: entry {} {}", head.index, HEXLOWER.encode(&head.hash));
    }
    for violation in &report.violations {
        _ = writeln!(text, "WRONG: {violation}");
    }
    if report.violations_count > MAX_REPORTED_VIOLATIONS as u64 {
        _ = writeln!(text, "… and {} more", report.violations_count - MAX_REPORTED_VIOLATIONS as u64);
    }
    let verdict = match report.violations_count {
        0 => {
            "The ledger is consistent: every seat has at most one owner, and all amounts balance.".to_owned()
        }
        count => format!(
            "The ledger is NOT consistent: {}. {RECOVERY_ADVICE}",
            counted(count, "violation", "violations")
        ),
    };
    _ = writeln!(text, "{verdict}");
    text
}
