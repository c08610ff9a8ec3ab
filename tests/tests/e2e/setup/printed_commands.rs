//! Recoveries that use only the commands that Marquee prints.

use std::fs;
use std::process::{Output, Stdio};

use marquee_launcher::Process;
use marquee_mail::mock_smtp::MockSmtpServer;
use serde_json::{Value, json};

use super::go_live::{ORGANIZER, initialize};
use super::{NewNode, OPERATOR, PASSWORD, expect_failure, expect_success};
use crate::client::Client;
use crate::process::{binary_path, create_temp_dir, decode_utf8, poll_until, serve};
use crate::venue::{TestVenue, order_body};

const NO_GATEWAY: &str = "[cluster.payments]\ngateway = 'none'\n";

/// Returns the first command in backticks that starts with `marquee {start}`.
fn find_command(text: &str, start: &str) -> Option<String> {
    text.split('`').find(|part| part.starts_with(&format!("marquee {start}"))).map(str::to_owned)
}

fn all_text(output: &Output) -> String {
    decode_utf8(&output.stdout) + &decode_utf8(&output.stderr)
}

impl NewNode {
    /// Runs a line in a shell on this node's machine, without credentials.
    async fn enter(&self, line: &str) -> Output {
        let mut shell = tokio::process::Command::new("/bin/sh");
        shell.args(["-c", line]).env_clear().env("MARQUEE_DEFAULT_CONFIG", self.config());
        shell.env("PATH", binary_path().parent().unwrap()).current_dir(&self.root);
        shell.stdin(Stdio::null()).kill_on_drop(true).output().await.unwrap()
    }

    /// Waits until the status prints a command, and returns it.
    async fn advice(&self, start: &str) -> String {
        let find = async || find_command(&all_text(&self.enter("marquee cluster status").await), start);
        poll_until(&format!("the advice `marquee {start}`"), find).await
    }

    async fn add_box_office(&self, office: &Self) -> Process {
        let token: Value = poll_until("a join token", async || {
            serde_json::from_slice(&self.run(&["cluster", "token", "--box-office", "--json"]).await.stdout)
                .ok()
        })
        .await;
        let join = ["join", token["address"].as_str().unwrap(), "--token", token["token"].as_str().unwrap()];
        expect_success(&office.set_up(&join).await);
        serve(&office.config(), &office.url).await
    }
}

#[tokio::test]
async fn a_lost_box_office_is_replaced() {
    let folder = create_temp_dir();
    let [node, old, new] = ["node", "old", "new"].map(|name| NewNode::new(folder.path(), name));
    let written = initialize(&node).await;
    fs::write(node.config(), format!("{written}{NO_GATEWAY}")).unwrap();
    let _node = serve(&node.config(), &node.url).await;
    let guest = Client::new(&node.url);
    let operator = guest.sign_in(OPERATOR, PASSWORD).await;
    let organizer = guest.sign_in(ORGANIZER, PASSWORD).await;
    let venue = TestVenue::open(&organizer).await;
    let office = node.add_box_office(&old).await;
    let assign = format!("marquee cluster assign 'Small House' --to old --staff-url {}", old.url);
    poll_until("the assignment", async || node.enter(&assign).await.status.success().then_some(())).await;
    let state = format!("/v1/venues/{}/box-office-node", venue.venue);
    poll_until("the opening", async || {
        let response = organizer.send(hyper::Method::PUT, &state, &[], Some(&json!({"open": true}))).await;
        (response.body["state"] == "open").then_some(())
    })
    .await;
    office.kill();
    node.advice("cluster promote").await;

    for query in ["", "?force=true"] {
        let refused = operator.post(&format!("/v1/cluster/nodes/old/removal{query}"), &json!({})).await;
        refused.expect_problem(409, "loss-not-accepted");
        assert!(refused.body["detail"].as_str().unwrap().contains("Small House"), "{}", refused.body);
    }
    expect_failure(&node.enter("marquee cluster remove old --force").await, "--accept-loss");
    let refused = node.enter("marquee cluster remove old --yes").await;
    expect_failure(&refused, "would be lost");
    expect_success(&node.enter(&find_command(&all_text(&refused), "cluster remove").unwrap()).await);

    let plan = node.enter(&node.advice("payments reconcile").await).await;
    expect_success(&node.enter(&find_command(&all_text(&plan), "cluster reopen-sales").unwrap()).await);
    venue.hold(&guest, 1).await;

    let _office = node.add_box_office(&new).await;
    let resume = node.advice("cluster assign 1 --to n3").await;
    expect_success(&node.enter(&resume.replace("URL", &new.url)).await);

    expect_success(&node.enter("marquee cluster drain new").await);
    expect_success(&node.enter(&node.advice("cluster rejoin").await).await);
}

#[tokio::test]
async fn a_restored_node_sends_nothing_until_it_is_confirmed() {
    let folder = create_temp_dir();
    let node = NewNode::new(folder.path(), "node");
    let smtp = MockSmtpServer::start(0).await;
    let written = initialize(&node).await;
    let mail =
        format!("[cluster.mail]\nfrom = 'tickets@example.org'\nservers = [{{ url = '{}' }}]\n", smtp.url);
    fs::write(node.config(), format!("{written}{NO_GATEWAY}{mail}")).unwrap();
    let running = serve(&node.config(), &node.url).await;
    let guest = Client::new(&node.url);
    let venue = TestVenue::open_with_price(&guest.sign_in(ORGANIZER, PASSWORD).await, 0).await;

    let log = || fs::read_to_string(node.config().with_extension("log")).unwrap();
    poll_until("the warning", async || log().contains("No backup has been recorded").then_some(())).await;
    let doctor = node.enter("marquee doctor").await;
    assert_eq!(doctor.status.code(), Some(3), "{}", all_text(&doctor));
    let back_up = find_command(&all_text(&doctor), "backup").unwrap();
    expect_success(
        &node.enter(&back_up.replace("KEY_FILE", "monday.key").replace("NEW_DIRECTORY", "monday")).await,
    );
    assert!(all_text(&node.enter("marquee doctor").await).contains("the last backup is recent"));
    running.kill();

    fs::remove_dir_all(node.root.join("data")).unwrap();
    let archive = node.root.join("archive");
    let key = node.root.join("etc/archive.key");
    fs::copy(node.root.join("etc/storage.key"), &key).unwrap();
    fs::write(&key, "ab".repeat(32)).unwrap();
    fs::create_dir(&archive).unwrap();
    let archiving = format!("[cluster.archive]\nlocation = {archive:?}\nkey_file = {key:?}\n");
    fs::write(node.config(), format!("{written}{NO_GATEWAY}{mail}{archiving}")).unwrap();
    let is_archive_empty = || fs::read_dir(&archive).unwrap().next().is_none();
    let backup = node.root.join("monday").display().to_string();
    let steps = expect_success(&node.run(&["restore", "--from", &backup, "--settings-from-file"]).await);
    expect_success(&node.enter(&find_command(&steps, "ledger verify").unwrap()).await);
    smtp.accept_next(usize::MAX);
    let _running = serve(&node.config(), &node.url).await;
    let guest = Client::new(&node.url);
    let newcomer = json!({"email": "new@example.org", "password": PASSWORD, "name": "New"});
    guest.post("/v1/accounts", &newcomer).await.expect_status(201);

    let confirm = node.advice("restore confirm").await;
    let status: Value =
        serde_json::from_slice(&node.enter("marquee cluster status --json").await.stdout).unwrap();
    assert!(status["findings"].to_string().contains("restore-unconfirmed"), "{status}");
    for command in ["cluster token", "cluster reopen-sales", "payments reconcile"] {
        expect_failure(&node.enter(&format!("marquee {command}")).await, &confirm);
    }
    let plan = all_text(&node.enter(&find_command(&steps, "payments reconcile").unwrap()).await);
    assert!(smtp.taken.lock().is_empty(), "a rehearsal has sent an e-mail");
    assert!(is_archive_empty(), "a rehearsal has written to the archive");

    expect_success(&node.enter(&confirm).await);
    poll_until("the queued e-mail", async || (!smtp.taken.lock().is_empty()).then_some(())).await;
    poll_until("the archive", async || (!is_archive_empty()).then_some(())).await;
    expect_success(&node.enter(&find_command(&plan, "cluster reopen-sales").expect(&plan)).await);
    guest.post("/v1/bookings", &order_body(&venue.hold(&guest, 1).await, "hosted")).await.expect_status(201);
}
