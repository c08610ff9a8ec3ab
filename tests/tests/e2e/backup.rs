//! Disaster recovery: backups, loss of quorum, outdated copies and disk corruption.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use hyper::Method;
use marquee_replication::{Store, StoreOptions};
use marquee_simulations::fleet::{Executable, Fleet, poll_until as fleet_until};
use marquee_simulations::load::session::Session;
use marquee_simulations::venue_setup::LoadTestVenue as Playhouse;
use serde_json::{Value, json};

use crate::client::Client;
use crate::process::{DemoProcess, binary_path, create_temp_dir, decode_utf8, run};
use crate::venue::{TestVenue, order_body};

async fn buy(guest: &Client, stage: &TestVenue, quantity: u32) -> Value {
    let hold = stage.hold(guest, quantity).await;
    let booked = guest.post("/v1/bookings", &order_body(&hold, "card_ok")).await.expect_status(201);
    assert_eq!(booked["status"], "booked", "{booked}");
    booked
}

async fn get_order_status(guest: &Client, order: &Value) -> u16 {
    let id = order["id"].as_str().unwrap();
    let token = order["token"].as_str().unwrap();
    let path = format!("/v1/bookings/{id}");
    guest.send(Method::GET, &path, &[("x-order-token", token)], None).await.status
}

async fn restore(from: &Path, data: &Path, more: &[&str]) -> (bool, String) {
    let from = from.to_str().unwrap();
    let data = data.to_str().unwrap();
    let ran =
        run(&[&["restore", "--replace-cluster", "--from", from, "--data", data][..], more].concat()).await;
    (ran.status.success(), decode_utf8(&ran.stdout) + &decode_utf8(&ran.stderr))
}

/// Runs a command with `--json`, and returns its exit status and output.
pub(crate) async fn run_json(arguments: &[&str]) -> (Option<i32>, Value) {
    let ran = run(&[arguments, &["--json"][..]].concat()).await;
    (
        ran.status.code(),
        serde_json::from_slice(&ran.stdout).unwrap_or_else(|_none| json!(decode_utf8(&ran.stderr))),
    )
}

async fn verify(from: &Path, temp_dir: &Path) -> (Option<i32>, Value) {
    run_json(&[
        "backup",
        "verify",
        "--from",
        from.to_str().unwrap(),
        "--temp-dir",
        temp_dir.to_str().unwrap(),
    ])
    .await
}

#[tokio::test]
async fn backup_of_a_running_node_can_be_restored() {
    let folder = create_temp_dir();
    let data = folder.path().join("data");
    let copy = folder.path().join("monday");
    let demo = DemoProcess::start(&data).await;
    let stage = TestVenue::open(&demo.signed_in("organizer").await).await;
    let before = buy(&demo.guest(), &stage, 3).await;
    let back_up = ["backup", "--data", data.to_str().unwrap(), "--json", "--to", copy.to_str().unwrap()];
    let made = run(&back_up).await;
    assert!(made.status.success(), "{}", decode_utf8(&made.stderr));
    let reported: Value = serde_json::from_slice(&made.stdout).unwrap();
    assert_eq!(
        (&reported["groups"]["g1"]["tickets_valid"], &reported["key_made"]),
        (&json!(3), &json!(true)),
        "{reported}"
    );
    let after = buy(&demo.guest(), &stage, 2).await;
    let again = run(&back_up).await;
    assert!(decode_utf8(&again.stderr).contains("is not empty"), "a backup must not overwrite another");
    demo.stop().await;
    let sealed = fs::read(copy.join("state.sealed")).unwrap();
    assert!(!sealed.windows(8).any(|window| window == b"Rehearsa"), "the backup must be encrypted");

    let (restored, words) = restore(&copy, &data, &[]).await;
    assert!(!restored && words.contains("already contains a node's data"), "{words}");
    let new = folder.path().join("new");
    let (restored, words) =
        restore(&copy, &new, &["--key", data.with_extension("log").to_str().unwrap()]).await;
    assert!(!restored && words.contains("is not a backup key"), "{words}");
    let (restored, words) = restore(&copy, &new, &[]).await;
    assert!(restored && words.contains("3 valid tickets"), "{words}");
    let demo = DemoProcess::start(&new).await;
    let guest = demo.guest();
    assert_eq!((get_order_status(&guest, &before).await, get_order_status(&guest, &after).await), (200, 404));
    assert_eq!(stage.count_seats(&guest, "booked").await, 3);
    let holds = format!("/v1/performances/{}/holds", stage.performance);
    guest.post(&holds, &json!({"best_available": {"quantity": 1}})).await.expect_problem(409, "sales-paused");
    let operator = demo.signed_in("operator").await;
    let status = operator.get("/v1/cluster").await.expect_status(200);
    assert!(status["findings"].to_string().contains("sales-paused"), "{status}");
    operator.post("/v1/cluster/sales/reopening", &json!({})).await.expect_status(200);
    assert_ne!(buy(&guest, &stage, 2).await["number"], after["number"]);
    demo.stop().await;
    let verified = run(&["ledger", "verify", "--data", new.to_str().unwrap()]).await;
    assert!(verified.status.success(), "{}", decode_utf8(&verified.stdout));
}

/// Backs up a stopped node and returns the backup's path.
async fn back_up_stopped(folder: &Path) -> PathBuf {
    let data = folder.join("data");
    let copy = folder.join("copy");
    DemoProcess::start(&data).await.stop().await;
    let made = run(&["backup", "--data", data.to_str().unwrap(), "--to", copy.to_str().unwrap()]).await;
    assert!(made.status.success(), "{}", decode_utf8(&made.stderr));
    copy
}

#[tokio::test]
async fn a_damaged_backup_restores_nothing() {
    let folder = create_temp_dir();
    let copy = back_up_stopped(folder.path()).await;
    let file = copy.join("state.sealed");
    let new = folder.path().join("new");
    let whole = fs::read(&file).unwrap();
    let mut damaged = whole.clone();
    damaged[whole.len() / 2] ^= 1;
    for wrong in [&damaged, &whole[..whole.len() - 1]] {
        fs::write(&file, wrong).unwrap();
        let (restored, words) = restore(&copy, &new, &[]).await;
        assert!(!restored && words.contains("state.sealed"), "{words}");
        assert_eq!(fs::read_dir(&new).unwrap().count(), 0, "a failed restore leaves no files");
        assert_eq!(verify(&copy, &new).await.0, Some(1));
    }
    fs::write(&file, &whole).unwrap();

    let other = create_temp_dir();
    let foreign = back_up_stopped(other.path()).await;
    let key = foreign.with_extension("key");
    for (more, expected) in [
        (["--key", key.to_str().unwrap()], "the key is wrong"),
        (["--from", foreign.to_str().unwrap()], "different clusters"),
    ] {
        let (restored, words) = restore(&copy, &new, &more).await;
        assert!(!restored && words.contains(expected), "{words}");
    }
    assert_eq!(verify(&copy, &new).await.0, Some(0));
    assert_eq!(fs::read_dir(&new).unwrap().count(), 0, "neither a rejected restore nor verify leaves files");
    assert!(restore(&copy, &new, &[]).await.0);
}

#[tokio::test]
async fn interrupted_restore_can_be_repeated_and_a_damaged_directory_is_untouched() {
    let folder = create_temp_dir();
    let copy = back_up_stopped(folder.path()).await;
    let new = folder.path().join("new");
    // Simulate a restore that was interrupted partway.
    fs::create_dir_all(new.join("restoring")).unwrap();
    fs::write(new.join("log.redb"), "of the first try").unwrap();
    fs::write(new.join("restoring/state.redb"), "of the first try").unwrap();
    let (restored, words) = restore(&copy, &new, &[]).await;
    assert!(restored, "{words}");
    DemoProcess::start(&new).await.stop().await;

    // A real data directory that has lost a file must not be overwritten.
    fs::remove_file(new.join("state.redb")).unwrap();
    let log = fs::read(new.join("log.redb")).unwrap();
    let (restored, words) = restore(&copy, &new, &[]).await;
    assert!(!restored && words.contains("already contains a node's data"), "{words}");
    assert_eq!(fs::read(new.join("log.redb")).unwrap(), log);
}

/// Starts a three-node cluster with a performance on sale.
pub(crate) async fn start_cluster(folder: &Path) -> (Fleet, String) {
    let program = Executable { file: binary_path(), before: Vec::new() };
    let fleet = Fleet::start(program, 3, folder).await.unwrap();
    let mut organizer = fleet.organizer(1).await.unwrap();
    let mut stage = Playhouse::build(&mut organizer, "lost").await.unwrap();
    let hall = stage.add_hall(&mut organizer, 100).await.unwrap();
    let performances = stage.add_performances(&mut organizer, &hall, 1).await.unwrap();
    (fleet, performances[0].clone())
}

async fn hold(guest: &mut Session, performance: &str) -> Option<Value> {
    let body = json!({"best_available": {"quantity": 1}});
    guest.call("POST", &format!("/v1/performances/{performance}/holds"), Some(&body)).await.ok()
}

/// Buys a seat and returns the order id.
pub(crate) async fn purchase(guest: &mut Session, performance: &str) -> String {
    let held = fleet_until("a hold", async || hold(guest, performance).await).await.unwrap();
    let booked: Value =
        guest.call("POST", "/v1/bookings", Some(&order_body(&held, "card_ok"))).await.unwrap();
    let id = booked["id"].as_str().unwrap().to_owned();
    // On a busy machine, the response may arrive before the payment completes.
    let is_booked = async || {
        let order: Value = guest.call("GET", &format!("/v1/bookings/{id}"), None).await.ok()?;
        (order["status"] == "booked").then_some(())
    };
    fleet_until("a payment", is_booked).await.unwrap();
    id
}

#[tokio::test]
async fn reconciliation_recovers_lost_sales_and_refunds_and_leaves_sales_paused() {
    let folder = create_temp_dir();
    let (mut fleet, performance) = start_cluster(folder.path()).await;
    let mut buyer = fleet.organizer(1).await.unwrap();
    let canceled = purchase(&mut buyer, &performance).await;
    let settings = fleet.settings(1);
    let copy = folder.path().join("copy").display().to_string();
    let (status, made) = run_json(&["backup", "--config", &settings, "--to", &copy]).await;
    assert_eq!(status, Some(0), "{made}");
    let read = async |buyer: &mut Session, id: &str| -> Option<Value> {
        buyer.call("GET", &format!("/v1/bookings/{id}"), None).await.ok()
    };
    let cancellation = format!("/v1/bookings/{canceled}/cancellation");
    let _canceled: Value = buyer.call("POST", &cancellation, Some(&json!({}))).await.unwrap();
    let is_refunded =
        async || (read(&mut buyer, &canceled).await?["refunds"][0]["status"] != "requested").then_some(());
    fleet_until("a refund", is_refunded).await.unwrap();
    // This purchase gets the seat that the cancellation freed.
    let lost = purchase(&mut buyer, &performance).await;
    let before = read(&mut buyer, &lost).await.unwrap();

    (1..=3).for_each(|member| fleet.kill(member).unwrap());
    fs::remove_dir_all(fleet.data_dir(1)).unwrap();
    fleet
        .run(1, &["restore", "--replace-cluster", "--from", &copy, "--config", &settings], "")
        .await
        .unwrap();
    fleet.restart(1).await.unwrap();
    let node = format!("http://{}", fleet.address(1));
    let reconcile = ["payments", "reconcile", "--node", &node, "--config", &settings];
    let compare = async || Some(run_json(&reconcile).await).filter(|(_status, result)| result["unread"] == 0);
    let (status, listed) = fleet_until("a reconciliation", compare).await.unwrap();
    assert_eq!((status, &listed["lost_payments"][0]["order_id"]), (Some(1), &json!(lost)), "{listed}");
    assert!(listed["lost_payments"][0]["seats"][0].is_string(), "{listed}");
    let mut buyer = fleet.organizer(1).await.unwrap();
    assert_eq!(read(&mut buyer, &canceled).await.unwrap()["status"], "cancelled");
    assert_eq!(hold(&mut buyer, &performance).await, None);

    let (status, rebooked) = run_json(&[&reconcile[..], &["--rebook"][..]].concat()).await;
    assert_eq!((status, &rebooked["sales_reopened"]), (Some(0), &json!(false)), "{rebooked}");
    assert_eq!(read(&mut buyer, &lost).await.unwrap()["tickets"], before["tickets"]);
    assert_eq!(hold(&mut buyer, &performance).await, None, "lost till sales may still be missing");
    let (status, reopened) = run_json(&["cluster", "reopen-sales", "--config", &settings]).await;
    assert_eq!(status, Some(0), "{reopened}");
    purchase(&mut buyer, &performance).await;
    fleet.stop_all().await.unwrap();
    assert_eq!(fleet.verify(1).unwrap()["whole"], true);
}

#[tokio::test]
async fn last_of_three_nodes_is_recovered_and_the_lost_nodes_stay_out() {
    let folder = create_temp_dir();
    let (mut fleet, performance) = start_cluster(folder.path()).await;
    let known = purchase(&mut fleet.organizer(1).await.unwrap(), &performance).await;
    fleet.stop(1).await.unwrap();
    let alone = purchase(&mut fleet.organizer(2).await.unwrap(), &performance).await;
    fleet.stop(2).await.unwrap();
    fleet.kill(3).unwrap();
    let settings = fleet.settings(1);
    let recover = ["cluster", "recover", "--config", settings.as_str(), "--accept-loss"];
    let reported = fleet.run(1, &recover[..4], "").await.unwrap_err();
    assert!(format!("{reported:?}").contains("Nothing was changed"), "{reported:?}");
    fleet.run(1, &recover, "").await.unwrap();
    assert!(fleet.run(1, &recover, "").await.is_err(), "a second recovery is rejected");
    fleet.restart(1).await.unwrap();
    let is_reported = async || {
        let log = fs::read_to_string(folder.path().join("1.log")).ok()?;
        (log.contains("Reconciliation report") && log.contains("paused at these venues")).then_some(())
    };
    fleet_until("the reconciliation report", is_reported).await.unwrap();
    let (status, reopened) = run_json(&["cluster", "reopen-sales", "--config", &settings]).await;
    assert_eq!(status, Some(0), "{reopened}");
    let mut guest = fleet.organizer(1).await.unwrap();
    purchase(&mut guest, &performance).await;
    let lost = fleet.settings(2);
    let node = format!("http://{}", fleet.address(1));
    let missing = ["cluster", "missing", "--config", &lost, "--node", &node];
    let listed = format!("{:?}", fleet.run(2, &missing, "").await.unwrap_err());
    assert!(listed.contains(&alone) && !listed.contains(&known), "{listed}");
    for lost in [2, 3] {
        fleet.start_member(lost).unwrap();
        let words = fleet.wait_for_failure(lost).await.unwrap();
        assert!(words.contains("this node is no longer in the cluster"), "{words}");
    }
    fleet.stop_all().await.unwrap();
    assert_eq!(fleet.verify(1).unwrap()["whole"], true);
}

#[tokio::test]
async fn backup_fetches_a_group_that_left_its_node_and_names_it_when_unreachable() {
    let folder = create_temp_dir();
    let (mut fleet, performance) = start_cluster(folder.path()).await;
    let node = format!("http://{}", fleet.address(1));
    let settings = fleet.settings(1);
    let cluster = async |words: &[&str]| {
        run_json(
            &[&["cluster"][..], words, &["--node", node.as_str(), "--config", settings.as_str()][..]]
                .concat(),
        )
        .await
    };
    let path = format!("/v1/performances/{performance}");
    let details: Value = fleet.organizer(1).await.unwrap().call("GET", &path, None).await.unwrap();
    let venue = details["venue"]["id"].as_str().unwrap().to_owned();
    let is_moved = async || {
        cluster(&["move", venue.as_str(), "--to", "n2"]).await;
        (fleet.group_of(1, &venue).await.ok()? == "g2").then_some(())
    };
    fleet_until("the venue's move", is_moved).await.unwrap();
    // A fourth node keeps the rebalancer from returning the replica to the first.
    fleet.join(4).await.unwrap();
    let (status, plan) = cluster(&["replicas", "g2", "n2", "n3", "n4"]).await;
    assert_eq!(status, Some(0), "{plan}");
    let is_deleted = async || {
        let log = fs::read_to_string(folder.path().join("1.log")).ok()?;
        log.contains("deleted a replica").then_some(())
    };
    fleet_until("the deletion of the dropped replica", is_deleted).await.unwrap();
    purchase(&mut fleet.organizer(2).await.unwrap(), &performance).await;

    let [whole, partial] = ["whole", "partial"].map(|name| folder.path().join(name));
    let (status, made) = run_json(&["backup", "--config", &settings, "--to", whole.to_str().unwrap()]).await;
    assert_eq!((status, &made["groups"]["g2"]["tickets_valid"]), (Some(0), &json!(1)), "{made}");
    let (status, verified) = verify(&whole, folder.path()).await;
    assert_eq!((status, &verified["tickets_valid"]), (Some(0), &json!(1)), "{verified}");

    for member in [2, 3, 4] {
        fleet.kill(member).unwrap();
    }
    let (status, made) =
        run_json(&["backup", "--config", &settings, "--to", partial.to_str().unwrap()]).await;
    assert_eq!((status, &made["missing"][0]), (Some(4), &json!("g2")), "{made}");
    assert!(made["stale"]["g1"]["age_seconds"].is_u64(), "{made}");
    assert_eq!(verify(&partial, folder.path()).await.0, Some(4));
    fleet.kill(1).unwrap();
}

fn copy_recursively(from: &Path, to: &Path) {
    let copied = Command::new("cp").arg("-a").args([from, to]).status().unwrap();
    assert!(copied.success());
}

#[tokio::test]
async fn node_started_from_an_older_copy_is_rejected() {
    let folder = create_temp_dir();
    let (mut fleet, performance) = start_cluster(folder.path()).await;
    let data = fleet.data_dir(2);
    let backup = folder.path().join("backup");
    fleet.stop(2).await.unwrap();
    copy_recursively(&data, &backup);
    fleet.restart(2).await.unwrap();
    fleet.wait_until_replicated(3).await.unwrap();
    // A copy that runs alongside the original, as if on another machine, is rejected too.
    fleet.pause(2).unwrap();
    copy_recursively(&data, &fleet.data_dir(4));
    fleet.resume(2).unwrap();
    fleet.wait_until_replicated(3).await.unwrap();
    fleet.write_selling_settings(4, "").unwrap();
    fleet.start_member(4).unwrap();
    let words = fleet.wait_for_failure(4).await.unwrap();
    assert!(words.contains("from another copy"), "{words}");
    fleet.kill(2).unwrap();
    fs::remove_dir_all(&data).unwrap();
    copy_recursively(&backup, &data);
    for _start in 0..2 {
        fleet.start_member(2).unwrap();
        let words = fleet.wait_for_failure(2).await.unwrap();
        assert!(words.contains("this data directory is stale"), "{words}");
    }
    let mut guest = fleet.organizer(1).await.unwrap();
    fleet_until("a hold at the remaining nodes", async || hold(&mut guest, &performance).await)
        .await
        .unwrap();
    fleet.stop_all().await.unwrap();
}

#[tokio::test]
async fn node_with_corrupt_state_recovers_from_its_peers() {
    let folder = create_temp_dir();
    let (mut fleet, performance) = start_cluster(folder.path()).await;
    // Write more entries than the logs retain.
    let mut guest = fleet.organizer(1).await.unwrap();
    for _purchase in 0..90 {
        purchase(&mut guest, &performance).await;
    }
    fleet.stop(2).await.unwrap();
    let state = fleet.data_dir(2).join("state.redb");
    let mut bytes = fs::read(&state).unwrap();
    // Spare the first pages, which are needed to open the file.
    for page in bytes.chunks_exact_mut(4096).skip(6).filter(|page| page.iter().any(|byte| *byte != 0)) {
        page[100..200].fill(0x55);
    }
    fs::write(&state, bytes).unwrap();
    fleet.start_member(2).unwrap();
    let words = fleet.wait_for_failure(2).await.unwrap();
    assert!(words.contains("state.redb.damaged"), "{words}");
    // If no peer responds at startup, the node is left with an empty state. It must not be able to force a
    // recovery that excludes the others.
    let empty = folder.path().join("empty");
    Store::open(StoreOptions::new(&empty)).unwrap().close().await.unwrap();
    copy_recursively(&empty.join("state.redb"), &state);
    let refused =
        fleet.run(2, &["cluster", "recover", "--config", &fleet.settings(2), "--accept-loss"], "").await;
    assert!(format!("{refused:?}").contains("recover from another node"), "{refused:?}");
    fleet.restart(2).await.unwrap();
    fleet.wait_until_replicated(3).await.unwrap();
    // A node responds before it has opened the other nodes' groups, whose leaders still report its old position.
    let is_fetching = async || {
        let log = fs::read_to_string(folder.path().join("2.log")).ok()?;
        log.contains("fetching it from the leader").then_some(())
    };
    fleet_until("the node to fetch its state from the leader", is_fetching).await.unwrap();
    // With node 3 stopped, this purchase needs the repaired node's vote.
    fleet.stop(3).await.unwrap();
    purchase(&mut fleet.organizer(2).await.unwrap(), &performance).await;
    fleet.stop_all().await.unwrap();
}

/// Corrupts the given pages in each group of 512 pages of a `state.redb`.
fn corrupt_pages(state: &Path, pages: std::ops::Range<usize>) {
    let mut bytes = fs::read(state).unwrap();
    // The file starts with five header pages, and each group starts with a checksum page.
    for group in bytes.chunks_exact_mut(4096).skip(5).collect::<Vec<_>>().chunks_mut(513) {
        for page in group.iter_mut().skip(1 + pages.start).take(pages.len()) {
            page[100..200].fill(0x55);
        }
    }
    fs::write(state, bytes).unwrap();
}

fn has_corrupt_pages(state: &Path) -> bool {
    fs::read(state).unwrap().chunks_exact(4096).any(|page| page[100..200] == [0x55; 100])
}

#[tokio::test]
async fn standalone_node_repairs_corruption_or_reports_that_it_cannot() {
    let folder = create_temp_dir();
    let program = Executable { file: binary_path(), before: Vec::new() };
    let mut fleet = Fleet::start(program, 1, folder.path()).await.unwrap();
    let mut organizer = fleet.organizer(1).await.unwrap();
    let mut stage = Playhouse::build(&mut organizer, "alone").await.unwrap();
    let hall = stage.add_hall(&mut organizer, 100).await.unwrap();
    let performance = stage.add_performances(&mut organizer, &hall, 1).await.unwrap().remove(0);
    for _purchase in 0..20 {
        purchase(&mut organizer, &performance).await;
    }
    let state = fleet.data_dir(1).join("state.redb");
    for pages in [0..8, 8..16, 30..38] {
        fleet.stop(1).await.unwrap();
        corrupt_pages(&state, pages);
        fleet.restart(1).await.unwrap();
        purchase(&mut fleet.organizer(1).await.unwrap(), &performance).await;
        // Only the scrub repairs a page that nothing reads. Until then, the next round could destroy the rest of its parity.
        fleet_until("the scrub", async || (!has_corrupt_pages(&state)).then_some(())).await.unwrap();
    }
    fleet.stop(1).await.unwrap();
    let verified = fleet.verify(1).unwrap();
    assert_eq!(verified["whole"], true, "{verified}");

    corrupt_pages(&state, 0..200);
    fleet.start_member(1).unwrap();
    let words = fleet.wait_for_failure(1).await.unwrap();
    assert!(words.contains("restore a backup"), "{words}");
}

/// A node responds long before it is ready, and a load balancer would send it no buyer until then.
async fn wait_for_readiness(fleet: &Fleet, member: u8, status: u16) {
    let monitor = Client::new(&format!("http://{}", fleet.monitor_address(member)));
    let has_status = async || (monitor.get("/readyz").await.status == status).then_some(());
    fleet_until(&format!("status {status} from /readyz"), has_status).await.unwrap();
}

#[tokio::test]
async fn lost_cluster_reports_the_outage_and_is_restored_from_live_backups() {
    let folder = create_temp_dir();
    let (mut fleet, performance) = start_cluster(folder.path()).await;
    for member in 1..=3 {
        wait_for_readiness(&fleet, member, 200).await;
    }
    let mut buyer = fleet.organizer(1).await.unwrap();
    let known = purchase(&mut buyer, &performance).await;
    let copies = [1, 2].map(|member| folder.path().join(format!("copy-{member}")).display().to_string());
    for (member, copy) in (1..).zip(&copies) {
        let settings = fleet.settings(member);
        let back_up = ["backup", "--config", &settings, "--to", copy];
        let sale = async {
            for _purchase in 0..15 {
                purchase(&mut buyer, &performance).await;
            }
        };
        let (made, ()) = tokio::join!(run(&back_up), sale);
        assert!(made.status.success(), "{}", decode_utf8(&made.stderr));
    }

    let node = format!("http://{}", fleet.address(1));
    let settings = fleet.settings(1);
    wait_for_readiness(&fleet, 1, 200).await;
    fleet.kill(2).unwrap();
    fleet.kill(3).unwrap();
    wait_for_readiness(&fleet, 1, 503).await;
    // These accounts spread over all groups, including those whose leaders are down.
    let newcomers = (0..12).map(|nth| {
        let form =
            json!({"email": format!("new-{nth}@example.org"), "password": "correct horse", "name": "New"});
        let guest = Client::new(&node);
        async move { guest.post("/v1/accounts", &form).await.status }
    });
    let newcomers: tokio::task::JoinSet<_> = newcomers.collect();
    assert_eq!(hold(&mut buyer, &performance).await, None);
    assert_eq!(newcomers.join_all().await, [503; 12]);
    let status = run(&["cluster", "status", "--json", "--node", &node, "--config", &settings]).await;
    assert!(
        decode_utf8(&status.stdout).contains("\"healthy\":false"),
        "{}{}",
        decode_utf8(&status.stdout),
        decode_utf8(&status.stderr)
    );

    fleet.kill(1).unwrap();
    fs::remove_dir_all(fleet.data_dir(1)).unwrap();
    fleet
        .run(
            1,
            &[
                "restore",
                "--replace-cluster",
                "--from",
                &copies[0],
                "--from",
                &copies[1],
                "--config",
                &settings,
            ],
            "",
        )
        .await
        .unwrap();
    fleet.restart(1).await.unwrap();
    let reopen = ["cluster", "reopen-sales", "--node", &node, "--config", &settings];
    fleet_until("reopened sales", async || run(&reopen).await.status.success().then_some(())).await.unwrap();
    fleet.join(4).await.unwrap();
    wait_for_readiness(&fleet, 4, 200).await;
    let mut buyer = fleet.organizer(4).await.unwrap();
    purchase(&mut buyer, &performance).await;
    let order: Value = buyer.call("GET", &format!("/v1/bookings/{known}"), None).await.unwrap();
    assert_eq!(order["status"], "booked");
    fleet.stop_all().await.unwrap();
    assert_eq!(fleet.verify(1).unwrap()["whole"], true);
}

#[tokio::test]
async fn verify_reports_corruption_outside_the_ledger() {
    let folder = create_temp_dir();
    let data = folder.path().join("data");
    let demo = DemoProcess::start(&data).await;
    TestVenue::open(&demo.signed_in("organizer").await).await;
    demo.stop().await;
    fs::remove_file(data.join("state.parity")).unwrap();
    let mut state = fs::read(data.join("state.redb")).unwrap();
    for page in
        state.chunks_exact_mut(4096).filter(|page| page.windows(11).any(|bytes| bytes == b"Side Street"))
    {
        page[100..200].fill(0x55);
    }
    fs::write(data.join("state.redb"), state).unwrap();
    let verified = run(&["ledger", "verify", "--data", data.to_str().unwrap()]).await;
    assert!(
        !verified.status.success() && decode_utf8(&verified.stderr).contains("is damaged"),
        "{verified:?}"
    );
}
