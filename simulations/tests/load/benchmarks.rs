//! Runs every benchmark of `simulate` at its smallest size and checks its audit, never its timing.
//!
//! The ignored tests need privileges. `tests/run` includes them where it can, and otherwise reports them as skipped.

use std::process::Command;

use marquee_simulations::fleet::{Executable, office};
use marquee_simulations::node::SUBCOMMAND;
use marquee_simulations::test_directory::TestDirectory;
use parking_lot::Mutex;
use serde_json::{Value, json};

pub(crate) const SIMULATE: &str = env!("CARGO_BIN_EXE_simulate");

/// Held while a cluster of real processes runs. Several at once would starve each other and lose their leaders.
static CLUSTER_LOCK: Mutex<()> = Mutex::new(());

struct ProgramOutput {
    stdout: String,
    stderr: String,
    _directory: TestDirectory,
}

impl ProgramOutput {
    /// Parses each line of standard output as a JSON report.
    fn reports(&self) -> Vec<Value> {
        self.stdout.lines().map(|line| line.parse().unwrap()).collect()
    }
}

/// Runs a subcommand, which exits with a failure status if its audit fails.
fn run(subcommand: &str, arguments: &str) -> ProgramOutput {
    let directory = TestDirectory::create().unwrap();
    let mut command = Command::new(SIMULATE);
    command.arg(subcommand).args(arguments.split_whitespace());
    // These subcommands write their nodes' logs in or beside the data directory.
    if ["boxoffice", "failover", "onsale"].contains(&subcommand) {
        command.arg("--data").arg(directory.path().join("data"));
    }
    let output = command.output().unwrap();
    let [stdout, stderr] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
    assert!(output.status.success(), "{subcommand} {arguments}: {}\n{stdout}{stderr}", output.status);
    ProgramOutput { stdout, stderr, _directory: directory }
}

/// The value of `field` in each element of a list.
fn field_values(list: &Value, field: &str) -> Value {
    list.as_array().unwrap().iter().map(|row| row[field].clone()).collect()
}

#[test]
fn every_subcommand_has_a_test() {
    let tests = [include_str!("benchmarks.rs"), include_str!("clusters.rs")].concat();
    let help = run("--help", "").stdout;
    let (_usage, list) = help.split_once("\nCommands:\n").unwrap();
    // Further lines of a description are indented more deeply.
    let entries = list.lines().take_while(|line| !line.is_empty()).filter(|line| !line.starts_with("   "));
    for name in entries.filter_map(|line| line.split_whitespace().next()).filter(|name| *name != "help") {
        let is_run = ["run", ".arg"].iter().any(|call| tests.contains(&format!("{call}(\"{name}\"")));
        assert!(is_run, "no test runs `simulate {name}`");
    }
}

#[test]
fn onsale_runs_its_default_scenarios() {
    let sizes = "--buyers 20 --seats 50 --performances 2 --holds 30 --rush-seats 5 --connections 4";
    let report = &run("onsale", &format!("{sizes} --json")).reports()[0];
    assert_eq!(field_values(&report["scenarios"], "name"), json!(["purchases", "holds", "half", "rush"]));
    assert_eq!(field_values(&report["scenarios"], "succeeded"), json!([20, 30, 20, 5]), "{report}");
}

#[test]
fn every_buyer_of_a_surge_gets_seats_or_learns_that_none_are_left() {
    let _turn = CLUSTER_LOCK.lock();
    // More buyers than the default of `limits.purchases_in_flight`.
    let flags = "--scenario rush --buyers 2500 --rush-seats 50 --json";
    let rush = &run("onsale", flags).reports()[0]["scenarios"][0];
    let refused = |code: &str| rush["refusals"][code].as_u64().unwrap_or(0);
    assert_eq!(rush["succeeded"], 50, "{rush}");
    assert_eq!(refused("sold-out") + refused("none-side-by-side"), 2_450, "{rush}");
}

#[test]
fn capacity_finds_every_ticket_after_reopening() {
    let printed = run("capacity", "--tickets 10 --holds 10 --json");
    assert_eq!(printed.reports()[0]["tickets"], 10);
    assert!(printed.stderr.contains("audit passed: 10 tickets"), "{}", printed.stderr);
}

#[test]
fn capacity_measures_a_node_with_past_performances() {
    let printed = run("capacity", "--past --tickets 305 --starts 1 --settle-ms 50 --json");
    let report = &printed.reports()[0];
    assert_eq!(report["performances"], 2);
    assert!(report["anonymous_mb"].as_f64().unwrap() > 1.0, "{report}");
}

#[test]
fn consensus_finds_every_command_on_every_replica() {
    let stderr = run("consensus", "--callers 1 --seconds 1 --stadiums 1").stderr;
    assert_eq!(stderr.matches("audit passed").count(), 2, "{stderr}");
    assert!(!stderr.contains("audit passed: 0 "), "{stderr}");
}

#[test]
fn scale_delivers_every_change_to_every_node() {
    let stdout = run("scale", "--nodes 3").stdout;
    assert!(stdout.contains("\n| 3 | "), "{stdout}");
    assert!(stdout.contains("| Connections per node (modeled), maximum | 2 |"), "{stdout}");
    assert!(!stdout.contains("B/s | 0 |\n| Raft"), "no clock was compared: {stdout}");
}

#[test]
fn search_finds_results_in_the_index_and_over_http() {
    let sizes = "--events 10 --performances 50 --questions 10";
    let stdout = run("search", sizes).stdout;
    assert!(stdout.contains("| feed candidates | "), "{stdout}");
    let stdout = run("search", &format!("{sizes} --http 10 --seconds 1")).stdout;
    assert!(stdout.contains(" ms | 0 |"), "{stdout}");
}

/// Injects each of two faults once while API clients and browsers purchase through the other nodes.
fn run_failover(faults: &str) {
    let _turn = CLUSTER_LOCK.lock();
    let arguments = format!("--faults {faults} --rounds 1 --others 1 --buyers 1 --browsers 2 --quick --json");
    let printed = run("failover", &arguments);
    assert_eq!(
        field_values(&printed.reports()[0]["outages"], "fault"),
        json!(Vec::from_iter(faults.split(',')))
    );
    assert!(printed.stderr.contains("browsers reached their booking page"), "{}", printed.stderr);
}

#[test]
fn failover_loses_nothing_when_the_leader_is_killed_or_paused() {
    run_failover("kill,pause");
}

#[test]
#[ignore = "needs root and network namespaces"]
fn failover_loses_nothing_when_the_leader_is_partitioned() {
    run_failover("cut,deaf");
}

/// Tests the part of `simulate boxoffice` that does not need root.
#[test]
fn a_box_office_joins_a_cluster_of_real_processes() {
    let _turn = CLUSTER_LOCK.lock();
    let folder = TestDirectory::create().unwrap();
    let program = Executable { file: SIMULATE.into(), before: vec![SUBCOMMAND.into()] };
    let run = async { office::verify(office::start(program, folder.path()).await?).await };
    tokio::runtime::Runtime::new().unwrap().block_on(run).unwrap();
}

#[test]
#[ignore = "needs root and network namespaces"]
fn boxoffice_sells_and_scans_through_a_partition() {
    let _turn = CLUSTER_LOCK.lock();
    let printed = run("boxoffice", "cut --sales 50 --scans 30 --seconds 0 --json");
    let reports = Value::from(printed.reports());
    assert_eq!(field_values(&reports, "sold_by_venue"), json!([25, 25]));
    assert_eq!(field_values(&reports, "sold_by_branch"), json!([25, 25]));
    assert_eq!(field_values(&reports, "duplicates_listed"), json!([1, 1]));
}

#[test]
#[ignore = "needs root, network namespaces and libfaketime"]
fn boxoffice_sells_after_restarts_with_a_wrong_clock() {
    let _turn = CLUSTER_LOCK.lock();
    let report = &run("boxoffice", "machine --seats 50 --json").reports()[0];
    assert_eq!(report["restarts"].as_array().unwrap().len(), 5, "wrong clocks were left out: {report}");
}
