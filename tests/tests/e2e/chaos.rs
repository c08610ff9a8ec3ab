//! `marquee cluster drill chaos` at its smallest size. `tests/run full` runs every kind of fault.

use std::path::Path;

use marquee_launcher::Process;
use rustix::process::{Pid, Signal, test_kill_process};
use serde_json::Value;

use crate::process::{create_temp_dir, decode_utf8, marquee, poll_until, run};

fn entry_count(directory: &Path) -> usize {
    std::fs::read_dir(directory).unwrap().count()
}

#[tokio::test]
async fn chaos_drill_restarts_the_leader_without_a_failed_request() {
    let folder = create_temp_dir();
    // Other tests keep the machine busy, which must not cause load shedding or elections.
    let command = "cluster drill chaos --json --duration 1 --faults restart --set limits.load_shedding=false \
                   --set cluster.replication.election_timeout='1s' --temp-dir";
    let arguments: Vec<&str> = command.split(' ').chain(folder.path().to_str()).collect();
    let output = run(&arguments).await;
    let printed = decode_utf8(&output.stdout);
    assert!(output.status.success(), "{printed}{}", decode_utf8(&output.stderr));
    let report: Value = serde_json::from_str(&printed).unwrap();
    let fault = &report["faults"][0];
    let audit = &report["audit"];
    assert!(fault["kind"] == "restart" && fault["leader"] == true && fault["buyer_errors"] == 0, "{report}");
    assert!(fault["reads"]["requests"].as_u64() > Some(0) && fault["holds"]["requests"].as_u64() > Some(0));
    assert!(report["elections"].as_u64() >= Some(2), "leadership moved away and back: {report}");
    assert!(audit["orders"].as_u64() > Some(0) && audit["payments"] == audit["orders"], "{report}");
    assert_eq!(audit["ledgers_verified"], 3);
    assert_eq!(entry_count(folder.path()), 0, "the drill deletes its data");
}

/// Returns the id of a running node whose configuration is in `directory`.
fn find_node_process(directory: &Path) -> Option<Pid> {
    std::fs::read_dir("/proc").unwrap().flatten().find_map(|entry| {
        let command = std::fs::read_to_string(entry.path().join("cmdline")).ok()?;
        let is_node = command.contains("--stop-with-input") && command.contains(directory.to_str()?);
        Pid::from_raw(entry.file_name().to_str()?.parse().ok()?).filter(|_pid| is_node)
    })
}

#[tokio::test]
async fn interrupted_chaos_drill_removes_its_nodes_and_data() {
    let folder = create_temp_dir();
    let mut command = marquee();
    command.args(["cluster", "drill", "chaos", "--temp-dir"]).arg(folder.path());
    let logs = create_temp_dir();
    let mut drill = Process::spawn("the drill", &mut command, Some(&logs.path().join("drill.log"))).unwrap();
    let node = poll_until("the drill's first node", async || find_node_process(folder.path())).await;
    drill.signal(Signal::INT).unwrap();
    assert_eq!(drill.wait_for_exit().await.unwrap().code(), Some(1));
    assert!(test_kill_process(node).is_err(), "the node is still running");
    assert_eq!(entry_count(folder.path()), 0);
}
