//! Compares the rows that routes, commands and workers read in two cinema chains, one with ten times the history.
//!
//! The counters are process-wide, so the test runs itself in a child process for each chain.

mod coverage;
mod requests;
mod totals;
mod workers;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use jiff::Timestamp;
use marquee_cluster::replica::Replica;
use marquee_ledger::OrganizationId;
use marquee_ledger::store::rows_read::{CATALOG_CACHE_SCOPE, RowCounter, WORKER_SCOPE};
use marquee_state::directory;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::process::Command;

use super::read_sections;
use super::scenario::Scenario;
use crate::fixtures::host_fixture::give_host;
use crate::fixtures::sales_fixture::ORGANIZER;
use crate::fixtures::test_node::wait_until_ready;
use crate::tickets::wallets::providers::MockProviders;

const TABLE: &str = "rows.txt";
const TEST_NAME: &str = "decisions::rows::rows_read_grow_only_with_the_result";
/// Holds `WEEKS:REPORT-FILE` in a child process.
const CHILD_VARIABLE: &str = "MARQUEE_ROWS_CHILD";
const SMALL_WEEKS: u32 = 3;
const VENUES: u32 = 2;
/// Allows for a window of 30 days, which the small chain does not fill.
const TOLERANCE_PERCENT: u64 = 150;
/// Allows for differences in batching, and for tasks that outlast the previous request.
const TOLERANCE_ROWS: u64 = 40;

#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
struct Cost {
    rows: u64,
    /// A response's bytes, the number of commands or catalog changes applied, or the seconds for which a worker ran.
    size: u64,
}

impl Cost {
    fn outgrows(self, small: Self) -> bool {
        let proportional = small.rows * self.size.max(small.size).max(1) / small.size.max(1);
        self.rows > proportional * TOLERANCE_PERCENT / 100 + TOLERANCE_ROWS
    }
}

#[derive(Default, Serialize, Deserialize)]
struct Report {
    costs: BTreeMap<String, Cost>,
    failures: Vec<String>,
}

impl Report {
    fn cost(&self, name: &str) -> Cost {
        self.costs.get(name).copied().unwrap_or_default()
    }
}

#[tokio::test]
async fn rows_read_grow_only_with_the_result() {
    if let Ok(arguments) = std::env::var(CHILD_VARIABLE) {
        let (weeks, file) = arguments.split_once(':').unwrap();
        let report = Box::pin(measure_chain(weeks)).await;
        std::fs::write(file, serde_json::to_vec(&report).unwrap()).unwrap();
        return;
    }
    let (small, large) = measure_both_chains().await;
    let mut failures = large.failures.clone();
    let only_small = small.failures.iter().filter(|failure| !large.failures.contains(failure));
    failures.extend(only_small.map(|failure| format!("small chain: {failure}")));
    for (name, cost) in &large.costs {
        let base = small.cost(name);
        let line =
            format!("rows {} -> {}, size {} -> {}: {name}", base.rows, cost.rows, base.size, cost.size);
        if cost.outgrows(base) {
            failures.push(line);
        }
    }
    // An export would be an offender if its file did not grow.
    let [base, export] = [&small, &large].map(|report| report.cost("Owner GET /organizer/orders.csv"));
    let without_growth = Cost { size: base.size, ..export };
    if !without_growth.outgrows(base) {
        failures.push(format!("the export's growth was not detected: {base:?} -> {export:?}"));
    }
    for name in [
        "worker consistency-check",
        "worker health-monitor",
        "command Ledger SettlePayment",
        "catalog-cache venue",
        "catalog-cache hall",
    ] {
        if large.cost(name).rows == 0 {
            failures.push(format!("no rows were attributed to {name}"));
        }
    }
    failures.extend(coverage::check(&small, &large));
    assert!(failures.is_empty(), "{} failures:\n{}", failures.len(), failures.join("\n"));
}

/// Both chains must be generated and measured on one UTC day. A measurement that spans midnight is therefore
/// discarded, whatever its result.
async fn measure_both_chains() -> (Report, Report) {
    loop {
        let date = days_ago(0);
        let small = tokio::spawn(run_child(SMALL_WEEKS));
        let large = tokio::spawn(run_child(10 * SMALL_WEEKS));
        let (small, large) = tokio::join!(small, large);
        if days_ago(0) == date {
            return (small.unwrap(), large.unwrap());
        }
    }
}

async fn run_child(weeks: u32) -> Report {
    let file = tempfile::NamedTempFile::new().unwrap();
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["--exact", TEST_NAME]).env(CHILD_VARIABLE, format!("{weeks}:{}", file.path().display()));
    run_to_success(&mut command).await;
    serde_json::from_slice(&std::fs::read(file.path()).unwrap()).unwrap()
}

/// Returns the standard output.
async fn run_to_success(command: &mut Command) -> String {
    let output = command.kill_on_drop(true).output().await.unwrap();
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(output.status.success(), "{command:?}\n{text}{}", String::from_utf8_lossy(&output.stderr));
    text
}

/// Returns the chain's truth. The generator runs as a program, because its crate depends on this one.
async fn generate_chain(data: &Path, weeks: &str) -> Value {
    let generator = Path::new(env!("CARGO_BIN_EXE_marquee")).with_file_name("simulate");
    assert!(generator.is_file(), "{} is missing: run `cargo test --workspace --no-run`", generator.display());
    let options = format!(
        "--chain --weeks {weeks} --venues {VENUES} --halls 1 --upcoming-weeks 1 --orders-per-performance 6"
    );
    let mut command = Command::new(generator);
    command.arg("capacity").args(options.split(' ')).arg("--data").arg(data);
    run_to_success(&mut command).await.parse().unwrap()
}

async fn measure_chain(weeks: &str) -> Report {
    let data = tempfile::tempdir().unwrap();
    let truth = generate_chain(data.path(), weeks).await;
    let wallets = MockProviders::start("1h").await;
    let definitions = read_sections(TABLE, "resource");
    let mut scenario = Box::pin(Scenario::start(data, "active", definitions, &wallets.toml)).await;
    define_resources(&mut scenario, &truth);
    let app = scenario.node().app.clone();
    let node = Arc::clone(&scenario.node().node);
    // The fixture reserves no number for its venue.
    let reservation = directory::Command::PlaceVenue { group: app.replica.id() };
    app.replica.submit_directory(None, reservation).await.unwrap().unwrap();
    let mut report = Report::default();
    let measuring = Box::pin(async {
        wait_until_ready(&app).await;
        report.failures = Box::pin(totals::compare(&mut scenario, &truth)).await;
        scenario.run_once("Setup").await;
        for sample in truth["chain"]["samples"].as_array().unwrap() {
            scenario.define("Sample", sample.clone());
            Box::pin(scenario.run_once("daily-history")).await;
        }
        let before = command_and_catalog_costs(&app.replica);
        report.costs = Box::pin(workers::measure(&mut scenario)).await;
        Box::pin(define_pass_and_host(&mut scenario, &wallets)).await;
        Box::pin(requests::measure(&mut scenario, &mut report)).await;
        for (name, after) in command_and_catalog_costs(&app.replica) {
            let before = before.get(&name).copied().unwrap_or_default();
            report
                .costs
                .insert(name, Cost { rows: after.rows - before.rows, size: after.size - before.size });
        }
        // A request may have registered a worker after the workers were measured.
        for name in workers::rows_by_worker().into_keys() {
            report.costs.entry(name).or_default();
        }
        app.stopping.cancel();
    });
    // Some workers run only during `Node::serve`, which a test node does not call.
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (served, ()) = tokio::join!(node.serve(listener), measuring);
    served.unwrap();
    drop((node, app));
    scenario.close().await;
    report
}

fn define_resources(scenario: &mut Scenario, truth: &Value) {
    let samples = truth["chain"]["samples"].as_array().unwrap();
    scenario.define("Chain", truth.clone());
    scenario.define("Oldest", json!(samples.first()));
    scenario.define("Newest", json!(samples.last()));
    scenario.define(
        "Week",
        json!({"first": days_ago(6), "middle": days_ago(3), "yesterday": days_ago(1), "last": days_ago(0)}),
    );
    for (name, seller) in [("Owner", "chain"), ("GuestSeller", "guest")] {
        let [account, email] =
            ["account", "email"].map(|field| truth[seller]["owner"][field].as_str().unwrap());
        let caller = scenario.caller(account.parse().unwrap(), email, None);
        scenario.define(name, caller);
    }
}

/// Defines the resources that no request of a table can create.
async fn define_pass_and_host(scenario: &mut Scenario, wallets: &MockProviders) {
    let pass = scenario.call("Buyer", "GET /v1/tickets/<Booking.tickets.0.id>/ticket.pkpass").await.unwrap();
    scenario.define("Pass", wallets.verify_pass(&pass.response));
    let seller = OrganizationId::from_owner(ORGANIZER);
    let name = "tickets.fox.test";
    give_host(&scenario.node().app, seller, name).await;
    scenario.define("Host", json!({"seller": seller.to_string(), "name": name}));
}

/// Returns a date in UTC, which is the chain's time zone.
fn days_ago(days: i64) -> String {
    let mut text = Timestamp::from_second(Timestamp::now().as_second() - days * 86_400).unwrap().to_string();
    text.truncate("YYYY-MM-DD".len());
    text
}

fn command_and_catalog_costs(replica: &Replica) -> BTreeMap<String, Cost> {
    // Reading the catalog applies the changes that are still queued.
    drop(replica.catalog_cache().read());
    let mut costs = BTreeMap::new();
    for counter in RowCounter::all().into_iter().filter(|counter| counter.scope != WORKER_SCOPE) {
        let cost = Cost { rows: counter.rows(), size: counter.runs() };
        let prefix = if counter.scope == CATALOG_CACHE_SCOPE { "" } else { "command " };
        costs.insert(format!("{prefix}{} {}", counter.scope, counter.name), cost);
    }
    costs
}
