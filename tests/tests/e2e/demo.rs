//! The start-up of `marquee demo`: its ports and its first output.

use std::fs;
use std::net::TcpListener;
use std::path::Path;
use std::process::Command;

use marquee_launcher::Process;
use serde_json::{Value, json};

use crate::client::Client;
use crate::process::{binary_path, create_temp_dir, decode_utf8, marquee, poll_until, run};

/// Starts a demo, and returns it with its first node's URL.
fn start(marquee: Command, data: &Path, flags: &str) -> (Process, String) {
    let (demo, ready) = start_with_output(marquee, data, flags);
    (demo, ready["nodes"][0]["http"].as_str().unwrap().to_owned())
}

fn start_with_output(mut marquee: Command, data: &Path, flags: &str) -> (Process, Value) {
    marquee.args(["demo", "--json", "--data"]).arg(data).args(flags.split_whitespace());
    let mut demo = Process::spawn("the demo", &mut marquee, Some(&data.with_extension("log"))).unwrap();
    let ready: Value = demo.read_line().unwrap().parse().unwrap();
    (demo, ready)
}

#[tokio::test]
async fn three_nodes_start_encrypted_and_are_healthy_after_a_restart_on_other_ports() {
    let folder = create_temp_dir();
    let data = folder.path().join("data");
    let (demo, _url) = start(marquee(), &data, "--empty --listen 127.0.0.1:0");
    assert!(!fs::read_to_string(data.with_extension("log")).unwrap().contains("not encrypted"));
    let second = run(&["demo", "--listen", "127.0.0.1:0", "--data", data.to_str().unwrap()]).await;
    assert!(decode_utf8(&second.stderr).contains("is already running"), "{second:?}");
    demo.terminate().unwrap();

    let (demo, url) = start(marquee(), &data, "--empty --listen 127.0.0.1:0");
    let operator = Client::new(&url).sign_in("operator@marquee.example", "marquee-demo").await;
    poll_until("a status without findings", async || {
        let status = operator.get("/v1/cluster").await.body;
        (status["healthy"] == true && status["findings"] == json!([])).then_some(())
    })
    .await;
    demo.terminate().unwrap();
}

/// `DEMO_STARTS` sets the number of starts, and `DEMO_FLAGS` replaces `--empty`.
#[test]
fn every_first_start_of_the_demo_succeeds() {
    let flags = std::env::var("DEMO_FLAGS").unwrap_or_else(|_unset| "--empty".to_owned());
    for _start in 0..std::env::var("DEMO_STARTS").map_or(10, |count| count.parse().unwrap()) {
        let folder = create_temp_dir();
        let (demo, _url) =
            start(marquee(), &folder.path().join("data"), &format!("{flags} --listen 127.0.0.1:0"));
        demo.terminate().unwrap();
    }
}

#[tokio::test]
async fn a_given_port_that_is_taken_fails_before_any_data_is_written() {
    let folder = create_temp_dir();
    let data = folder.path().join("data");
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = taken.local_addr().unwrap().to_string();
    for mode in ["--single", "--empty"] {
        let output = run(&["demo", mode, "--listen", &address, "--data", data.to_str().unwrap()]).await;
        let error = decode_utf8(&output.stderr);
        assert!(error.contains("in use") && error.contains("choose another --listen"), "{error}");
        assert!(!output.status.success() && !data.exists());
    }
}

#[test]
#[ignore = "needs root and network namespaces"]
fn a_second_demo_finds_free_ports() {
    let folder = create_temp_dir();
    let mut isolated = Command::new("unshare");
    isolated.args(["--net", "sh", "-c", "ip link set lo up && exec \"$@\"", "sh"]).arg(binary_path());
    let (first, first_url) = start(isolated, &folder.path().join("first"), "--single --empty");
    let mut beside = Command::new("nsenter");
    beside.args(["--net", "--target", &first.pid().to_string()]).arg(binary_path());
    let (_second, second_url) = start(beside, &folder.path().join("second"), "--single --empty");
    assert_eq!([first_url, second_url], ["http://127.0.0.1:8080", "http://127.0.0.1:8090"]);
}

#[test]
fn the_first_link_is_the_page_of_things_to_try() {
    let folder = create_temp_dir();
    let mut command = marquee();
    command.args(["demo", "--single", "--empty", "--listen", "127.0.0.1:0", "--data"]).arg(folder.path());
    let mut demo = Process::spawn("the demo", &mut command, None).unwrap();
    let link =
        std::iter::repeat_with(|| demo.read_line().unwrap()).find(|line| line.contains("http://")).unwrap();
    assert!(link.ends_with("/demo\n"), "{link}");
    demo.terminate().unwrap();
}

#[tokio::test]
async fn a_restart_of_three_nodes_adds_the_missing_sample_data() {
    let folder = create_temp_dir();
    let data = folder.path().join("data");
    start(marquee(), &data, "--empty --listen 127.0.0.1:0").0.terminate().unwrap();
    let (demo, ready) = start_with_output(marquee(), &data, "--no-history --listen 127.0.0.1:0");
    assert_eq!(ready["box_offices"], json!([]), "existing data gets no box office");
    let guest = Client::new(ready["nodes"][0]["http"].as_str().unwrap());
    poll_until("a movie tonight", async || {
        guest.get("/v1/search?q=movies+tonight").await.body["items"].get(0).map(drop)
    })
    .await;
    demo.terminate().unwrap();
}

#[tokio::test]
async fn the_cinema_stays_at_its_box_office_after_a_restart_on_another_port() {
    let folder = create_temp_dir();
    let data = folder.path().join("data");
    let (demo, ready) = start_with_output(marquee(), &data, "--no-history --listen 127.0.0.1:0");
    demo.terminate().unwrap();
    let first_url = ready["box_offices"][0]["http"].as_str().unwrap();
    let _taken = TcpListener::bind(first_url.trim_start_matches("http://")).unwrap();

    let (demo, ready) = start_with_output(marquee(), &data, "--no-history --listen 127.0.0.1:0");
    let guest = Client::new(ready["nodes"][0]["http"].as_str().unwrap());
    let operator = guest.sign_in("operator@marquee.example", "marquee-demo").await;
    let cinema = &operator.get("/v1/cluster/assignments").await.body["items"][0];
    assert_eq!([&cinema["venue_name"], &cinema["state"]], ["Grand Lake Theatre", "open"]);
    let till = format!("{}/till", ready["box_offices"][0]["http"].as_str().unwrap());
    assert!(cinema["till_url"].as_str().unwrap().starts_with(&till), "{cinema}");
    assert!(!demo.log_tail().contains("incomplete"), "{}", demo.log_tail());
    demo.terminate().unwrap();
}

#[tokio::test]
async fn the_demos_rush_starts_and_stops_an_edge_node() {
    let folder = create_temp_dir();
    let data = folder.path().join("data");
    let (demo, _url) = start(marquee(), &data, "--empty --rush --listen 127.0.0.1:0");
    let log = || fs::read_to_string(data.with_extension("log")).unwrap();
    let edge = poll_until("the edge node", async || {
        Some(log().split_once("started an edge node in us-east: ")?.1.split_once("/ (")?.0.to_owned())
    })
    .await;
    let guest = Client::new(&edge);
    let events = async || guest.get("/v1/events").await.body["items"].get(0).cloned();
    let event = poll_until("the event, through the edge node", events).await;
    // The queue drains at a fixed rate, which takes too long for a single timeout.
    let queue = format!("/v1/performances/{}/queue", event["next_performance"]["id"].as_str().unwrap());
    poll_until("the draw", async || guest.get(&queue).await.body["seed"].is_string().then_some(())).await;
    poll_until("the queue to shrink", async || log().contains("stopped the edge node").then_some(())).await;
    assert!(TcpListener::bind(edge.trim_start_matches("http://")).is_ok(), "the edge node has exited");
    demo.terminate().unwrap();
}
