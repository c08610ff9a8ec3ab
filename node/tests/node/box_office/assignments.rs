//! A venue that is assigned to a confined box office: its links, opening, closing, suspension and e-mails.

use std::process::ExitCode;
use std::time::Duration;

use marquee_ledger::{AccountId, OfficeId};
use marquee_mail::MailCatcher;
use marquee_replication::GroupId;
use marquee_state::catalog::Action;
use marquee_state::catalog::entity::Schedule;
use marquee_state::directory::{Change, Placement};
use marquee_state::organizations::MemberRole;
use serde_json::{Value, json};

use super::branches::operator_client;
use super::credentials::join;
use super::emails::enable_email;
use super::{OfficeClient, till_path};
use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::test_node::TestResponse;
use crate::fixtures::three_nodes::ThreeNodeCluster;
use crate::operations::live_settings::wait_until;
use crate::recovery::venue_takeover::BoxOfficeCluster;

const STAFF_URL: &str = "https://door.example.com";

/// Node 1 sells the venue, which is not assigned yet. Node 3 is the box office.
async fn open_cluster() -> BoxOfficeCluster {
    let trio = ThreeNodeCluster::with_confined().await;
    let on_sale = trio.put_on_sale(2).await;
    BoxOfficeCluster { trio, on_sale }
}

impl BoxOfficeCluster {
    fn manager(&self) -> OfficeClient {
        operator_client(&self.trio, 1)
    }

    fn office(&self) -> OfficeId {
        self.on_sale.performance.office()
    }

    fn node_path(&self) -> String {
        format!("venues/{}/box-office-node", self.on_sale.venue)
    }

    async fn assign(&self) {
        let venue = self.on_sale.venue.to_string();
        let words = ["assign", &venue, "--to", "node-3", "--staff-url", STAFF_URL];
        assert_eq!(self.run_cli(1, &words).await, ExitCode::SUCCESS);
    }

    async fn switch(&self, open: bool) -> TestResponse {
        self.manager().send("PUT", &self.node_path(), json!({"open": open})).await
    }

    async fn wait_for_state(&self, state: &str) {
        self.manager().poll_until(&self.node_path(), "/state", json!(state)).await;
    }

    async fn notice_codes(&self) -> Vec<Value> {
        let status = self.manager().get("cluster").await;
        status["notices"].as_array().unwrap().iter().map(|notice| notice["code"].clone()).collect()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_till_opens_the_box_office_and_only_a_manager_closes_it() {
    let mut cluster = open_cluster().await;
    let office = cluster.office();
    let manager = cluster.manager();
    cluster.switch(true).await.assert_problem(409, "venue-unassigned");
    let venue = cluster.on_sale.venue.to_string();
    for (form, pointer) in [
        (json!({"to": "node-2", "venue": venue, "staff_url": STAFF_URL}), "/to"),
        (json!({"to": "node-3", "venue": venue}), "/staff_url"),
        (json!({"to": "node-3", "venue": venue, "staff_url": "javascript:alert(1)"}), "/staff_url"),
        (json!({"to": "node-3", "staff_url": cluster.trio.town.app(2).public_url}), "/staff_url"),
    ] {
        let rejected = manager.send("POST", "cluster/assignments", form).await;
        assert_eq!(rejected.json()["errors"][0]["pointer"], pointer, "{rejected:?}");
    }
    cluster.assign().await;

    // Links lead to the box office even while it is closed.
    let scanner =
        manager.post(&format!("offices/{office}/members"), json!({"name": "North", "duty": "scanner"})).await;
    assert!(
        scanner["setup"]["url"].as_str().unwrap().starts_with(&format!("{STAFF_URL}/door#")),
        "{scanner}"
    );
    let at_venue = operator_client(&cluster.trio, 3).anonymous();
    at_venue.poll_until("local-offices", "/items/0/id", json!(office)).await;
    assert_eq!(manager.get("local-offices").await["items"], json!([]));
    assert_eq!(manager.get(&cluster.node_path()).await["state"], "closed");

    manager.add_clerk(office).await;
    let clerk = at_venue.begin_shift(office).await;
    cluster.wait_for_state("open").await;
    clerk.poll_until(&till_path(office, ""), "/offline_node", json!("n3")).await;
    clerk.sell(office, cluster.on_sale.performance, 1).await;
    cluster.switch(false).await.assert_problem(409, "tills-still-open");
    clerk.post(&till_path(office, "/closing"), json!({"counted": 0})).await;

    cluster.trio.town.stop(3).await;
    cluster.switch(false).await.assert_problem(409, "box-office-offline");
    cluster.wait_for_finding(1, "box-office-offline").await;
    cluster.trio.town.start(3).await;
    manager.poll_until(&cluster.node_path(), "/is_connected", json!(true)).await;
    cluster.trio.town.wait_for_leader(3, 3).await;
    for _repeated in 0..2 {
        assert_eq!(cluster.switch(false).await.status, 200);
    }
    cluster.wait_for_state("closed").await;
    manager.poll_until(&cluster.node_path(), "/last_switch/is_opening", json!(false)).await;
    manager.poll_until(&cluster.node_path(), "/may_switch_off", json!(true)).await;
    assert_eq!(manager.get(&till_path(office, "")).await["offline_node"], Value::Null);

    // With the computer off, the shop sells and the cluster is healthy.
    cluster.trio.town.stop(3).await;
    cluster.buy(2, 7).await;
    with_timeout("the notice", async {
        while !cluster.notice_codes().await.contains(&json!("box-office-off")) {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    })
    .await;
    assert_eq!(cluster.finding_codes(1).await, [""; 0]);
    assert_eq!(manager.get("payments").await["unheard"], json!([]));

    // The box office knows its venues after a start without the cluster.
    cluster.trio.town.stop(1).await;
    cluster.trio.town.stop(2).await;
    cluster.trio.town.start(3).await;
    let offices = operator_client(&cluster.trio, 3).anonymous().get("local-offices").await;
    assert_eq!(offices["items"][0]["id"], json!(office));
    cluster.trio.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_performance_opens_the_box_office_once_and_an_operator_can_suspend_that() {
    let cluster = open_cluster().await;
    let manager = cluster.manager();
    let venue = cluster.on_sale.venue.to_string();
    cluster.assign().await;
    let starts_at_ms = (cluster.trio.town.app(1).now_ms() / 60_000 + 120) * 60_000;
    let schedule = Schedule { starts_at_ms, on_sale_until_ms: starts_at_ms, ..Schedule::PLACEHOLDER };
    let reschedule = Action::Reschedule { performance: cluster.on_sale.performance, version: None, schedule };
    cluster.trio.town.apply_catalog_action(1, reschedule).await;
    cluster.wait_for_state("open").await;
    assert_eq!(cluster.switch(false).await.status, 200);
    // The worker has seen the closed venue once it records the closing.
    manager.poll_until(&cluster.node_path(), "/last_switch/is_opening", json!(false)).await;
    assert_eq!(manager.get(&cluster.node_path()).await["state"], "closed");

    assert_eq!(cluster.switch(true).await.status, 200);
    cluster.wait_for_state("open").await;
    manager.add_clerk(cluster.office()).await;
    manager.begin_shift(cluster.office()).await;
    assert_eq!(cluster.run_cli(1, &["move", &venue, "--to", "node-2"]).await, ExitCode::SUCCESS);
    let node = manager.get(&cluster.node_path()).await;
    assert_eq!([&node["assignment"], &node["staff_url"]], [&json!("suspended"), &Value::Null]);
    assert!(cluster.notice_codes().await.contains(&json!("assignment-suspended")));
    cluster.switch(true).await.assert_problem(409, "venue-unassigned");

    // The till is still open, so the resumed assignment opens the box office. It then returns the venue to its new group.
    cluster.assign().await;
    cluster.wait_for_state("open").await;
    manager.post(&till_path(cluster.office(), "/closing"), json!({"counted": 0})).await;
    assert_eq!(cluster.switch(false).await.status, 200);
    cluster.wait_for_state("closed").await;
    assert_eq!(manager.get(&format!("cluster/venues/{venue}/move")).await["group"], "g2");

    assert_eq!(cluster.run_cli(1, &["unassign", &venue]).await, ExitCode::SUCCESS);
    assert_eq!(manager.get("cluster/assignments").await["items"], json!([]));
    cluster.trio.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_forwarded_request_waits_until_the_box_office_knows_that_it_is_open() {
    let cluster = open_cluster().await;
    let manager = cluster.manager();
    let venue = cluster.on_sale.venue.partition();
    let views = &cluster.trio.town.app(3).replica.context().views;
    cluster.assign().await;
    manager.add_clerk(cluster.office()).await;
    manager.begin_shift(cluster.office()).await;
    cluster.wait_for_state("open").await;
    wait_until("the box office's directory", || views.current().group_of_venue(venue) == GroupId(3)).await;
    let placement = views.current().placements()[&venue];
    views.apply_changes(&[Change::Placement(Placement { group: GroupId(1), ..placement })]);
    assert_eq!(views.current().group_of_venue(venue), GroupId(1));

    let path = till_path(cluster.office(), "/closing");
    tokio::join!(manager.post(&path, json!({"counted": 0})), async {
        tokio::time::sleep(Duration::from_millis(500)).await;
        views.apply_changes(&[Change::Placement(placement)]);
    });
    cluster.trio.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn owners_and_operators_are_emailed_about_an_overdue_opening_and_an_outage() {
    let mut cluster = open_cluster().await;
    let catcher = enable_email(&mut cluster).await;
    let app = cluster.trio.town.app(1);
    let operator = app.tokens.unverified_account(cluster.trio.town.operator_token()).unwrap();
    join(app, AccountId(1), operator, MemberRole::Owner).await;
    for node in [1, 2] {
        let context = cluster.trio.town.app(node).replica.context();
        context.change_settings(|settings| {
            settings.cluster.mail.alert_after = Duration::from_millis(500);
        });
    }
    cluster.assign().await;
    cluster.trio.town.stop(3).await;
    assert_eq!(cluster.switch(true).await.json()["state"], "waiting");
    wait_for_emails(&catcher, "The box office has not opened", "Problem", "should be open").await;
    cluster.trio.town.start(3).await;
    wait_for_emails(&catcher, "The box office is no longer overdue", "Resolved", "should be open").await;

    cluster.trio.town.stop(3).await;
    wait_for_emails(&catcher, "online sales have stopped", "Problem", "is open but not responding").await;
    cluster.trio.town.start(3).await;
    wait_for_emails(&catcher, "outage has ended", "Resolved", "is open but not responding").await;
    let about_office = headlines(&catcher).into_iter().filter(|headline| headline.contains("box office"));
    assert_eq!(about_office.count(), 8);
    cluster.trio.close().await;
}

/// Waits for the owner's e-mail, and for the operator's with this label and problem.
async fn wait_for_emails(catcher: &MailCatcher, to_owner: &str, label: &str, problem: &str) {
    wait_until(to_owner, || {
        let headlines = headlines(catcher);
        headlines.iter().any(|headline| headline.ends_with(to_owner))
            && headlines.iter().any(|headline| headline.starts_with(label) && headline.contains(problem))
    })
    .await;
}

/// Returns the subjects of the e-mails, but for an alert the first sentence of each announcement. An alert combines those
/// that are due together, and its subject names only one.
fn headlines(catcher: &MailCatcher) -> Vec<String> {
    let announcement = |paragraph: &str| {
        let (lead, words) = paragraph.split_once('\n')?;
        let labels = [("Problem since", "Problem"), ("This problem ended", "Resolved")];
        let (_start, label) = labels.into_iter().find(|(start, _label)| lead.starts_with(start))?;
        Some(format!("{label}: {}", words.split(". ").next()?))
    };
    let mut headlines = Vec::new();
    for email in catcher.messages() {
        let announced: Vec<_> = email.text.replace('\r', "").split("\n\n").filter_map(announcement).collect();
        headlines.extend(if announced.is_empty() { vec![email.subject] } else { announced });
    }
    headlines
}
