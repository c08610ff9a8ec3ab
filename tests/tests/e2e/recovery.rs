//! Recovery by group, and box offices that survive a recovery or a restore.

use std::fs;
use std::path::Path;

use marquee_simulations::fleet::{Executable, Fleet, poll_until};
use marquee_simulations::load::session::Session;
use marquee_simulations::venue_setup::LoadTestVenue;
use serde_json::{Value, json};

use crate::backup::{purchase, run_json, start_cluster};
use crate::process::{binary_path, create_temp_dir};

/// Runs `marquee cluster` with the first member's configuration.
async fn cluster(fleet: &Fleet, words: &[&str]) -> (Option<i32>, Value) {
    let config = fleet.settings(1);
    run_json(&[&["cluster"][..], words, &["--config", config.as_str()][..]].concat()).await
}

/// Waits until a resource is readable and meets `condition`.
async fn wait_for(session: &mut Session, path: &str, condition: impl Fn(&Value) -> bool) -> Value {
    let read = async || session.call::<Value>("GET", path, None).await.ok().filter(&condition);
    poll_until(path, read).await.unwrap()
}

/// A venue with one performance.
struct Show {
    venue: String,
    performance: String,
}

impl Show {
    async fn create(fleet: &Fleet, name: &str, home: u8) -> Self {
        let mut organizer = fleet.organizer(1).await.unwrap();
        let mut venue = LoadTestVenue::build(&mut organizer, name).await.unwrap();
        let hall = venue.add_hall(&mut organizer, 100).await.unwrap();
        let performance = venue.add_performances(&mut organizer, &hall, 1).await.unwrap().remove(0);
        let show = Self { venue: venue.venue().to_owned(), performance };
        show.move_to(fleet, home).await;
        show
    }

    async fn move_to(&self, fleet: &Fleet, home: u8) {
        let is_moved = async || {
            cluster(fleet, &["move", &self.venue, "--to", &format!("n{home}")]).await;
            (fleet.group_of(1, &self.venue).await.ok()? == format!("g{home}")).then_some(())
        };
        poll_until("the venue's move", is_moved).await.unwrap();
    }

    /// Opens a branch on a member, and allots one seat to it.
    async fn open_branch(&self, fleet: &Fleet, member: u8, seat: usize) -> String {
        let mut operator = fleet.operator(1).await.unwrap();
        let form = json!({"name": format!("Counter {member}-{seat}"), "node": format!("node-{member}")});
        let branch: Value =
            operator.call("POST", &format!("/v1/venues/{}/branches", self.venue), Some(&form)).await.unwrap();
        let branch = branch["id"].as_str().unwrap();
        let path = format!("/v1/performances/{}", self.performance);
        let seats = wait_for(&mut operator, &format!("{path}/seats"), |_any| true).await;
        let form = json!({"branch_id": branch, "seats": [seats["seats"][seat]["id"]]});
        operator.call::<Value>("POST", &format!("{path}/allotments"), Some(&form)).await.unwrap();
        let mut organizer = fleet.organizer(member).await.unwrap();
        wait_for(&mut organizer, &format!("/v1/offices/{branch}/stock"), |stock| {
            stock["items"][0]["free"] == 1
        })
        .await;
        branch.to_owned()
    }

    async fn open_till(&self, fleet: &Fleet, member: u8) -> Till {
        self.open_till_at(fleet, member, &self.venue).await
    }

    async fn open_till_at(&self, fleet: &Fleet, member: u8, office: &str) -> Till {
        let mut session = fleet.organizer(member).await.unwrap();
        let seats = format!("/v1/performances/{}/seats", self.performance);
        let seats = wait_for(&mut session, &seats, |_any| true).await;
        let office = wait_for(&mut session, &format!("/v1/offices/{office}"), |_any| true).await;
        let path = format!("/v1/tills/{}", office["tills"][0]["id"].as_str().unwrap());
        let float = json!({"currency": "USD", "float": 0});
        session.call::<Value>("POST", &format!("{path}/opening"), Some(&float)).await.unwrap();
        Till { session, path, performance: self.performance.clone(), seats }
    }
}

struct Till {
    session: Session,
    path: String,
    performance: String,
    seats: Value,
}

impl Till {
    /// Sells a seat for cash, and returns the order's id.
    async fn sell(&mut self, seat: usize) -> String {
        self.book(seat).await["id"].as_str().unwrap().to_owned()
    }

    async fn book(&mut self, seat: usize) -> Value {
        let selection = json!({"seats": [self.seats["seats"][seat]["id"]]});
        let form =
            json!({"sale": {"performance_id": self.performance, "selection": selection}, "tender": "cash"});
        let receipt: Value =
            self.session.call("POST", &format!("{}/trades", self.path), Some(&form)).await.unwrap();
        receipt["booking"].clone()
    }
}

async fn wait_until_booked(fleet: &Fleet, orders: &[String]) {
    let mut operator = fleet.operator(1).await.unwrap();
    for order in orders {
        wait_for(&mut operator, &format!("/v1/bookings/{order}"), |order| order["status"] == "booked").await;
    }
}

async fn start_with_box_office(folder: &Path, full_nodes: u8) -> Fleet {
    let program = Executable { file: binary_path(), before: Vec::new() };
    let mut fleet = Fleet::start(program, full_nodes, folder).await.unwrap();
    fleet.join_box_office(full_nodes + 1).await.unwrap();
    fleet
}

async fn set_voters(fleet: &Fleet, group: &str, nodes: [&str; 3]) {
    let words = [&["replicas", group][..], &nodes[..]].concat();
    let is_accepted = async || (cluster(fleet, &words).await.0 == Some(0)).then_some(());
    poll_until("the new replicas", is_accepted).await.unwrap();
    let is_done = |status: &Value| {
        let found = status["groups"].as_array().unwrap().iter().find(|known| known["id"] == group);
        found.and_then(|found| found["replicas"].as_array()).is_some_and(|replicas| {
            let votes = |node: &&str| {
                replicas.iter().any(|replica| replica["node"] == *node && replica["role"] == "voter")
            };
            replicas.len() == 3 && nodes.iter().all(votes)
        })
    };
    wait_for(&mut fleet.operator(1).await.unwrap(), "/v1/cluster", is_done).await;
}

#[tokio::test]
async fn named_nodes_are_banned_and_only_groups_without_a_quorum_are_repaired() {
    let folder = create_temp_dir();
    let (mut fleet, stranded) = start_cluster(folder.path()).await;
    let order = purchase(&mut fleet.organizer(1).await.unwrap(), &stranded).await;
    fleet.join(4).await.unwrap();
    set_voters(&fleet, "g2", ["n2", "n3", "n4"]).await;
    set_voters(&fleet, "g4", ["n4", "n1", "n2"]).await;
    let healthy = Show::create(&fleet, "healthy", 4).await;
    // Once node 1 has deleted its copy of g2, only node 4 can supply that group.
    let is_deleted = async || {
        fs::read_to_string(folder.path().join("1.log")).ok()?.contains("deleted a replica").then_some(())
    };
    poll_until("the deletion of the dropped replica", is_deleted).await.unwrap();
    fleet.kill(2).unwrap();
    fleet.kill(3).unwrap();

    for (lost, reason) in [
        (&["n2"][..], "n3 does not respond"),
        (&["n2", "n3", "n4"][..], "n4 responds"),
        (&["n9"][..], "no node"),
    ] {
        let (status, error) =
            cluster(&fleet, &[&["recover", "--accept-loss", "--lost"][..], lost].concat()).await;
        assert!(status == Some(1) && error.to_string().contains(reason), "{error}");
    }
    let recover = ["recover", "--lost", "n2", "node-3", "--accept-loss"];
    for (words, expected) in [(&recover[..4], 1), (&recover[..], 0)] {
        let (status, plan) = cluster(&fleet, words).await;
        assert_eq!((status, &plan["groups"]), (Some(expected), &json!(["g1", "g2", "g3"])), "{plan}");
        assert_eq!([&plan["sources"][0]["node"], &plan["sources"][1]["node"]], [&json!("n1"), &json!("n4")]);
    }
    let (status, again) = cluster(&fleet, &recover).await;
    assert_eq!((status, &again["groups"]), (Some(0), &json!([])), "{again}");
    assert_eq!(again["report"]["paused"]["venues"].as_array().map(Vec::len), Some(1), "{again}");

    let mut buyer = fleet.organizer(4).await.unwrap();
    purchase(&mut buyer, &healthy.performance).await;
    wait_until_booked(&fleet, &[order]).await;
    assert_eq!(cluster(&fleet, &["reopen-sales"]).await.0, Some(0));
    purchase(&mut buyer, &stranded).await;
    fleet.start_member(2).unwrap();
    assert!(fleet.wait_for_failure(2).await.unwrap().contains("no longer in the cluster"));
    fleet.stop_all().await.unwrap();
    assert_eq!(fleet.verify(4).unwrap()["whole"], true);
}

#[tokio::test]
async fn box_office_stays_in_a_cluster_that_one_node_recovers() {
    let folder = create_temp_dir();
    let mut fleet = start_with_box_office(folder.path(), 3).await;
    let show = Show::create(&fleet, "office", 4).await;
    let mut till = show.open_till(&fleet, 4).await;
    fleet.stop(1).await.unwrap();
    fleet.kill(2).unwrap();
    fleet.kill(3).unwrap();
    let offline = till.sell(0).await;
    let (status, result) = cluster(&fleet, &["recover", "--accept-loss"]).await;
    assert_eq!((status, &result["lost"]), (Some(0), &json!(["n2", "n3"])), "{result}");
    fleet.restart(1).await.unwrap();
    wait_until_booked(&fleet, &[offline, till.sell(1).await]).await;
    fleet.stop_all().await.unwrap();
}

#[tokio::test]
async fn box_office_reenrolls_after_a_restore_and_only_clashes_wait_for_the_operator() {
    let folder = create_temp_dir();
    let mut fleet = start_with_box_office(folder.path(), 1).await;
    let kept = Show::create(&fleet, "kept", 2).await;
    let moved = Show::create(&fleet, "moved", 2).await;
    assert_eq!(cluster(&fleet, &["edge-credential", "create", "edge"]).await.0, Some(0));
    let config = fleet.settings(1);
    let backup = folder.path().join("backup").display().to_string();
    let (status, made) = run_json(&["backup", "--config", &config, "--to", &backup]).await;
    assert_eq!(status, Some(0), "{made}");
    let mut till = kept.open_till(&fleet, 2).await;
    let mut other_till = moved.open_till(&fleet, 2).await;
    fleet.kill(1).unwrap();
    let mut orders = vec![till.sell(0).await, other_till.sell(0).await];
    fleet.stop(2).await.unwrap();

    fs::remove_dir_all(fleet.data_dir(1)).unwrap();
    fleet
        .run(1, &["restore", "--replace-cluster", "--from", &backup, "--config", &config], "")
        .await
        .unwrap();
    fleet.restart(1).await.unwrap();
    moved.move_to(&fleet, 1).await;
    let (_status, list) = cluster(&fleet, &["edge-credential", "list"]).await;
    assert!(list["credentials"][0]["revoked_at"].is_string(), "{list}");
    let mut restored_till = kept.open_till(&fleet, 1).await;
    let clash = restored_till.sell(0).await;
    orders.push(restored_till.sell(5).await);

    let office = fleet.settings(2);
    let url = format!("http://{}", fleet.address(1));
    let login = ["--email", "operator@fleet.example", "--password", "correct horse battery"];
    let missing = ["cluster", "missing", "--config", &office, "--node", &url];
    let (status, listed) = run_json(&[&missing[..], &login[..]].concat()).await;
    assert_eq!((status, listed.as_array().map(Vec::len)), (Some(1), Some(2)), "{listed}");

    // A full node's token is rejected, and the box office still sells. After the kill, that sale needs its log.
    let refused = format!("{:?}", fleet.join(2).await.unwrap_err());
    assert!(refused.contains("the cluster rejected the request"), "{refused}");
    fleet.restart(2).await.unwrap();
    wait_for(&mut till.session, &format!("/v1/offices/{}", kept.venue), |_any| true).await;
    orders.push(till.sell(1).await);
    fleet.kill(2).unwrap();

    fleet.join_box_office(2).await.unwrap();
    wait_until_booked(&fleet, &orders).await;
    assert_eq!(fleet.group_of(1, &kept.venue).await.unwrap(), "g3");
    assert_eq!(fleet.group_of(1, &moved.venue).await.unwrap(), "g1");
    let is_only_the_clash_open = |list: &Value| {
        let conflicts = list["conflicts"].as_array().into_iter().flatten();
        let open: Vec<_> = conflicts.filter(|conflict| conflict["end"].is_null()).collect();
        open.len() == 1 && open[0]["order"] == clash && open[0]["objection"].is_string()
    };
    let conflicts = format!("/v1/cluster/venues/{}/conflicts", kept.venue);
    wait_for(&mut fleet.operator(1).await.unwrap(), &conflicts, is_only_the_clash_open).await;
    // The till session that was opened after the backup continues.
    till.session = fleet.organizer(2).await.unwrap();
    wait_for(&mut till.session, &format!("/v1/offices/{}", kept.venue), |_any| true).await;
    till.sell(2).await;
    fleet.stop_all().await.unwrap();
    for member in [1, 2] {
        assert_eq!(fleet.verify(member).unwrap()["whole"], true);
    }
}

#[tokio::test]
async fn a_box_office_with_an_allotment_is_removed_only_if_the_loss_is_accepted() {
    let folder = create_temp_dir();
    let mut fleet = start_with_box_office(folder.path(), 1).await;
    Show::create(&fleet, "central", 1).await.open_branch(&fleet, 2, 0).await;
    fleet.kill(2).unwrap();
    let (status, error) = cluster(&fleet, &["remove", "n2", "--force"]).await;
    assert!(status == Some(1) && error.to_string().contains("n2 has an allotment of venue"), "{error}");
    let (status, result) = cluster(&fleet, &["remove", "n2", "--force", "--accept-loss"]).await;
    assert_eq!(status, Some(0), "{result}");
    fleet.stop(1).await.unwrap();
}

/// Re-enrolls a box office with the token that its first, rejected attempt asks for.
async fn reenroll_with_confirmation(fleet: &Fleet, member: u8) -> (Option<i32>, Value) {
    let config = fleet.settings(member);
    let join = async |made: Value| {
        let address = made["address"].as_str().unwrap();
        let token = made["token"].as_str().unwrap();
        run_json(&["cluster", "join", address, "--token", token, "--config", &config]).await
    };
    let (status, error) = join(cluster(fleet, &["token", "--box-office"]).await.1).await;
    assert_eq!(status, Some(1), "{error}");
    let error = error.to_string();
    let (_reason, rest) = error.split_once("marquee cluster token --box-office --venues ").expect(&error);
    let venues = rest.split(' ').next().unwrap();
    join(cluster(fleet, &["token", "--box-office", "--venues", venues]).await.1).await
}

#[tokio::test]
async fn box_offices_bring_the_sales_of_venues_and_branches_that_the_backup_does_not_give_them() {
    let folder = create_temp_dir();
    let mut fleet = start_with_box_office(folder.path(), 1).await;
    let moved = Show::create(&fleet, "moved", 1).await;
    let late = Show::create(&fleet, "late", 1).await;
    let central = Show::create(&fleet, "central", 1).await;
    let old_branch = central.open_branch(&fleet, 2, 0).await;
    let config = fleet.settings(1);
    let backup = folder.path().join("backup").display().to_string();
    let (status, made) = run_json(&["backup", "--config", &config, "--to", &backup]).await;
    assert_eq!(status, Some(0), "{made}");

    fleet.join_box_office(3).await.unwrap();
    moved.move_to(&fleet, 2).await;
    late.move_to(&fleet, 3).await;
    let unknown = Show::create(&fleet, "unknown", 2).await;
    let left_out = unknown.open_till(&fleet, 2).await.sell(0).await;
    let mut bookings = vec![
        moved.open_till(&fleet, 2).await.book(0).await,
        late.open_till(&fleet, 3).await.book(0).await,
        central.open_till_at(&fleet, 2, &old_branch).await.book(0).await,
    ];
    for (show, seat) in [(&late, 1), (&central, 1), (&central, 2)] {
        let branch = show.open_branch(&fleet, 3, seat).await;
        bookings.push(show.open_till_at(&fleet, 3, &branch).await.book(seat).await);
    }
    let clash = bookings.pop().unwrap();
    fleet.stop_all().await.unwrap();

    fs::remove_dir_all(fleet.data_dir(1)).unwrap();
    fleet
        .run(1, &["restore", "--replace-cluster", "--from", &backup, "--config", &config], "")
        .await
        .unwrap();
    fleet.restart(1).await.unwrap();
    let mut operator = fleet.operator(1).await.unwrap();
    let allotments = format!("/v1/performances/{}/allotments", central.performance);
    // The restored copy of the branch returns the allotment without its sale.
    wait_for(&mut operator, &allotments, |list| list["items"][0]["status"] == "reclaimed").await;
    central.open_till(&fleet, 1).await.sell(2).await;
    let mut orders = vec![moved.open_till(&fleet, 1).await.sell(5).await];
    orders.extend(bookings.iter().map(|booking| booking["id"].as_str().unwrap().to_owned()));

    // The first box office takes the id that the tickets of the second one name.
    let (status, first) = reenroll_with_confirmation(&fleet, 2).await;
    assert_eq!((status, &first["node"]), (Some(3), &json!("n3")), "{first}");
    let (status, second) = reenroll_with_confirmation(&fleet, 3).await;
    assert_eq!(status, Some(0), "{second}");
    for member in [2, 3] {
        fleet.restart(member).await.unwrap();
    }
    wait_until_booked(&fleet, &orders).await;
    let has_clash = |item: &Value| item["clashes"] == json!([clash["id"]]);
    wait_for(&mut operator, &allotments, |list| list["items"].as_array().unwrap().iter().any(has_clash))
        .await;
    for booking in &bookings {
        let scan =
            json!({"code": booking["tickets"][0]["code"], "performance_ids": [booking["performance_id"]]});
        let verdict: Value = operator.call("POST", "/v1/checkins", Some(&scan)).await.unwrap();
        assert!(verdict["result"] == "admitted" || verdict["reason"] == "too_early", "{verdict}");
    }

    let old_files = fleet.data_dir(2).join(first["former_data"].as_str().unwrap()).display().to_string();
    let office = fleet.settings(2);
    let url = format!("http://{}", fleet.address(1));
    let login = ["--email", "operator@fleet.example", "--password", "correct horse battery"];
    let export =
        ["cluster", "missing", "--all", "--config", &office, "--data-dir", &old_files, "--node", &url];
    let (_status, listed) = run_json(&[&export[..], &login[..]].concat()).await;
    assert!(listed[0]["order"] == left_out && listed[1].is_null(), "{listed}");
    fleet.stop_all().await.unwrap();
    for member in [1, 2, 3] {
        assert_eq!(fleet.verify(member).unwrap()["whole"], true);
    }
}
