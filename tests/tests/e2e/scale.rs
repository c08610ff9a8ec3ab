//! `marquee cluster scale`, against a mock node whose demand the test sets.

use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use marquee_launcher::Process;
use serde_json::{Value, json};

use crate::process::{create_temp_dir, decode_utf8, marquee, poll_until, run};

/// While the wanted number has this value, the mock node responds with 503.
const UNAVAILABLE: u64 = 0;

/// Serves a cluster whose region `west` has one full node and one box office. Returns the node's URL.
fn start_mock_node(wanted: Arc<AtomicU64>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for mut stream in listener.incoming().map_while(Result::ok) {
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            let head: String = lines.take_while(|line| !line.is_empty()).collect();
            let wanted = wanted.load(Ordering::Relaxed);
            let body = if head.starts_with("GET /v1/cluster/on-sales ") {
                json!({"on_sales": [], "outcomes": 0, "nodes_wanted": {"east": 9, "west": wanted}})
            } else {
                let nodes = [("n1", "east"), ("n2", "west"), ("n3", "west")];
                let nodes = nodes.map(|(id, region)| json!({"id": id, "region": region}));
                json!({"nodes": nodes, "groups": [{"id": "g3", "kind": "solo"}]})
            };
            let status = if wanted == UNAVAILABLE { 503 } else { 200 };
            _ = write!(stream, "HTTP/1.1 {status} Mock\r\nconnection: close\r\n\r\n{body}");
        }
    });
    url
}

fn start_scaling(node: &str, flags: &str, program: &[&str], log: &Path) -> Process {
    let mut command = marquee();
    command.args(["cluster", "scale", "west", "--max=3", "--interval=1", "--json", "--node", node]);
    command.args(flags.split_whitespace()).arg("--").args(program).env("MARQUEE_ACCESS_TOKEN", "secret");
    Process::spawn("the scaling command", &mut command, Some(log)).unwrap()
}

fn next_run(scaling: &mut Process) -> Value {
    let report: Value = scaling.read_line().unwrap().parse().unwrap();
    json!([report["needed"], report["count"], report["error"]])
}

#[tokio::test]
async fn the_program_runs_on_each_change_within_the_maximum_and_again_after_a_failure() {
    let folder = create_temp_dir();
    let [log, runs, fail_once] = ["scale.log", "runs", "fail-once"].map(|name| folder.path().join(name));
    let wanted = Arc::new(AtomicU64::new(1));
    let node = start_mock_node(Arc::clone(&wanted));
    let script = r#"cd "$0"; echo "$1$MARQUEE_ACCESS_TOKEN" | tee -a runs; ! rm fail-once"#;
    let program = ["sh", "-c", script, folder.path().to_str().unwrap(), "$HOME;{count}"];
    let mut scaling = start_scaling(&node, "", &program, &log);
    assert_eq!(next_run(&mut scaling), json!([0, 0, null]));

    fs::write(fail_once, "").unwrap();
    wanted.store(3, Ordering::Relaxed);
    assert_eq!(next_run(&mut scaling), json!([2, 2, "exit status: 1"]));
    assert_eq!(next_run(&mut scaling), json!([2, 2, null]));
    wanted.store(50, Ordering::Relaxed);
    assert_eq!(next_run(&mut scaling), json!([49, 3, null]));

    for (value, notice) in [(UNAVAILABLE, "stays at 3"), (60, "available again")] {
        wanted.store(value, Ordering::Relaxed);
        poll_until(notice, async || scaling.log_tail().contains(notice).then_some(())).await;
    }
    wanted.store(1, Ordering::Relaxed);
    assert_eq!(next_run(&mut scaling), json!([0, 0, null]));
    scaling.terminate().unwrap();
    assert_eq!(fs::read_to_string(runs).unwrap(), "$HOME;0\n$HOME;2\n$HOME;2\n$HOME;3\n$HOME;0\n");
}

#[test]
fn a_program_that_hangs_is_killed() {
    let folder = create_temp_dir();
    let node = start_mock_node(Arc::new(AtomicU64::new(3)));
    // Without a placeholder, the number is the last argument.
    let program = ["sh", "-c", r#"test "$0" = 2 && exec sleep 600"#];
    let mut scaling = start_scaling(&node, "--timeout=1", &program, &folder.path().join("scale.log"));
    assert_eq!(next_run(&mut scaling), json!([2, 2, "killed after 1 s"]));
    scaling.terminate().unwrap();
}

#[tokio::test]
async fn an_unknown_region_or_program_is_a_usage_error() {
    let node = start_mock_node(Arc::new(AtomicU64::new(1)));
    for (region, program, words) in
        [("north", "true", "choose one of east, west"), ("west", "/missing", "cannot run \"/missing\"")]
    {
        let output =
            run(&["cluster", "scale", region, "--max=1", "--access-token=x", "--node", &node, "--", program])
                .await;
        assert!(output.status.code() == Some(2) && decode_utf8(&output.stderr).contains(words), "{output:?}");
    }
}
