//! The cluster status reports the problems that customers experience, on every node, until they end.

use std::fs::File;
use std::process::ExitCode;
use std::time::{Duration, SystemTime};

use marquee_http::App;
use marquee_http::monitor::record_backup;
use marquee_ledger::AccountId;
use marquee_payments::sandbox::DEFAULT_API_KEY;
use marquee_replication::{GroupId, NodeId};
use marquee_services::operations::status_types::{ClusterStatusBody, HealthFinding};
use marquee_services::operations::{Condition, ConditionKind, collect_cluster_status};
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::back_office::signed_in_browser;
use crate::fixtures::sales_fixture::{ORGANIZER, STRANGER, SalesFixture};
use crate::fixtures::test_cluster::{TestCluster, with_timeout};
use crate::fixtures::test_node::{build_request, send};
use crate::fixtures::three_nodes::ThreeNodeCluster;
use crate::operations::administration::create_and_sign_in;
use crate::payments::gateway_changes::{change_at_gateway, run_reconciliation};
use crate::recovery::venue_takeover::BoxOfficeCluster;
use crate::web::pages::{Browser, body_text};

pub(crate) async fn wait_for_status(
    what: &str,
    app: &App,
    is_expected: &dyn Fn(&ClusterStatusBody) -> bool,
) -> ClusterStatusBody {
    let polling = async {
        loop {
            let status = Box::pin(collect_cluster_status(app, 0)).await;
            if is_expected(&status) {
                return status;
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    with_timeout(what, polling).await
}

fn find<'s>(status: &'s ClusterStatusBody, code: &str) -> Option<&'s HealthFinding> {
    status.findings.iter().chain(&status.notices).find(|finding| finding.code == code)
}

/// Makes the gateway respond to its next `calls` calls with status 503.
async fn fail_gateway_calls(show: &SalesFixture, calls: u32) {
    let request = build_request("POST", "/control/faults");
    let request = request.header("authorization", format!("Bearer {DEFAULT_API_KEY}"));
    let request = request.body(json!({"unavailable_next": calls}).to_string().into()).unwrap();
    assert_eq!(send(show.gateway_address(), request).await.status, 204);
}

async fn has_dispute_notice(show: &SalesFixture, account: AccountId) -> bool {
    let dashboard = signed_in_browser(&show.house, account, &[Role::Organizer]).get("/organizer").await;
    body_text(&dashboard).contains("data-testid=\"dispute-notice\"")
}

#[tokio::test]
async fn a_gateway_outage_and_a_dispute_are_reported_until_they_end() {
    let show = SalesFixture::open().await;
    let app = &show.house.app;
    let order = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    change_at_gateway(&show, &order, "dispute", &json!({"status": "open"})).await;
    run_reconciliation(&show, "").await;
    let status = wait_for_status("a dispute", app, &|status| find(status, "disputes-open").is_some()).await;
    let dispute = &status.notices[0];
    assert!(status.healthy && dispute.words.contains(order["id"].as_str().unwrap()), "{status:?}");
    assert_eq!(dispute.venue_name.as_deref(), Some("Fox Theater"));
    // The order has no open balance.
    assert!(has_dispute_notice(&show, ORGANIZER).await && !has_dispute_notice(&show, STRANGER).await);

    fail_gateway_calls(&show, u32::MAX).await;
    let hold = show.hold(&[1]).await;
    let booking = json!({
        "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"},
        "email": "ada@example.com", "name": "Ada",
    });
    assert!(show.post("/v1/bookings", &[], &booking).await.status.is_success());
    let status = wait_for_status("an outage", app, &|status| !status.healthy).await;
    let outage = &status.findings[0];
    assert_eq!((outage.code.as_str(), outage.severity.as_str()), ("gateway-down", "critical"));
    assert!(outage.since.is_some() && outage.action.contains("API key"), "{outage:?}");

    let mut browser = Browser::new(&show.house);
    let operator = create_and_sign_in(&show.house, "ops@example.org", Some(Role::Operator)).await;
    browser.cookies.insert("marquee_access".to_owned(), operator);
    let page = browser.get("/operator").await;
    for expected in ["data-healthy=\"false\"", "data-code=\"gateway-down\"", "data-code=\"disputes-open\""] {
        assert!(body_text(&page).contains(expected), "{page:?}");
    }

    fail_gateway_calls(&show, 0).await;
    wait_for_status("the end of the outage", app, &|status| status.healthy).await;
    change_at_gateway(&show, &order, "dispute", &json!({"status": "won"})).await;
    run_reconciliation(&show, "").await;
    wait_for_status("the end of the dispute", app, &|status| status.notices.is_empty()).await;
    assert!(!has_dispute_notice(&show, ORGANIZER).await);
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn conditions_and_backups_reach_other_nodes_by_gossip() {
    let town = TestCluster::open(2, 1).await;
    let asked = town.app(1);
    let affected = town.app(2);
    // The monitor must not see the marker before it is backdated.
    let data_dir = &affected.settings.storage.data_dir;
    let marker = File::create(data_dir.join("last-backup.new")).unwrap();
    marker.set_modified(SystemTime::now() - Duration::from_hours(72)).unwrap();
    std::fs::rename(data_dir.join("last-backup.new"), data_dir.join("last-backup")).unwrap();
    wait_for_status("an old backup", asked, &|status| find(status, "backup-old").is_some()).await;

    record_backup(data_dir).unwrap();
    let has_low_disk = |status: &ClusterStatusBody| {
        // The node's own monitor withdraws the condition in each round.
        affected.health.publish(
            affected,
            vec![Condition::new(ConditionKind::DiskLow, 1_000).with_amount(7)],
            None,
        );
        find(status, "disk-low").is_some()
    };
    let status = wait_for_status("a full disk", asked, &has_low_disk).await;
    let disk = find(&status, "disk-low").unwrap();
    assert_eq!((disk.node.as_deref(), disk.since.as_deref()), (Some("n2"), Some("1970-01-01T00:00:01Z")));
    assert!(!status.healthy && disk.words.contains("7 MiB"), "{status:?}");

    let is_cleared =
        |status: &ClusterStatusBody| find(status, "disk-low").or(find(status, "backup-old")).is_none();
    wait_for_status("the end of both problems", asked, &is_cleared).await;
    town.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_group_without_the_archive_or_email_of_another_node_is_reported() {
    let cluster = TestCluster::open(2, 1).await;
    let app = cluster.app(1);
    for (key, code) in [("has-archive", "archive-missing"), ("has-email", "email-missing")] {
        let is_reported = |status: &ClusterStatusBody| {
            // The node's own monitor withdraws the claim in each round.
            app.net.as_ref().unwrap().gossip_authenticated(key, "true");
            find(status, code).is_some()
        };
        let status = wait_for_status(code, app, &is_reported).await;
        let gap = find(&status, code).unwrap();
        assert_eq!(
            (status.healthy, gap.node.as_deref(), gap.group.as_deref()),
            (false, Some("n2"), Some("g2"))
        );
        wait_for_status("the end of the gap", app, &|status| find(status, code).is_none()).await;
    }
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_voter_that_a_quorum_needs_cannot_be_removed() {
    // The directory stays on node 1 alone, so it could record any removal.
    let mut cluster = TestCluster::open(3, 1).await;
    let replicas = json!({"nodes": ["n2", "n3"]});
    assert_eq!(cluster.send(1, "PUT", "/v1/cluster/groups/g2/replicas", &replicas).await.status, 200);
    let replicas = json!({"nodes": ["n1"]});
    assert_eq!(cluster.send(1, "PUT", "/v1/cluster/groups/g3/replicas", &replicas).await.status, 200);
    for (group, leader, voters) in [(2, 2, &[2, 3][..]), (3, 1, &[1])] {
        let has_voters = |app: &App| {
            let members =
                app.replica.context().replica(GroupId(group)).map(|replica| replica.group().members());
            members.is_some_and(|members| members.voters == voters.iter().copied().map(NodeId).collect())
        };
        cluster.wait_until("the voters have changed", leader, has_voters).await;
    }
    let removal = "/v1/cluster/nodes/n3/removal?force=true";
    cluster.send(1, "POST", removal, &Value::Null).await.assert_problem(409, "needed-for-quorum");

    // The directory drops the stopped node, but the group cannot follow without it.
    cluster.stop(3).await;
    let is_stopped = |status: &ClusterStatusBody| find(status, "no-quorum").is_some();
    let status = wait_for_status("the lost quorum", cluster.app(1), &is_stopped).await;
    assert_eq!(status.groups[1].home, None);
    let replicas = json!({"nodes": ["n2"]});
    assert_eq!(cluster.send(1, "PUT", "/v1/cluster/groups/g2/replicas", &replicas).await.status, 200);
    assert!(is_stopped(&Box::pin(collect_cluster_status(cluster.app(1), 0)).await));
    let refused = cluster.send(1, "POST", removal, &Value::Null).await;
    refused.assert_problem(409, "needed-for-quorum");
    assert_eq!(refused.json()["groups"], json!(["g2"]));

    cluster.start(3).await;
    let is_dropped = |app: &App| app.replica.group().members().voters.len() == 1;
    cluster.wait_until("the group drops the voter", 2, is_dropped).await;
    wait_for_status("the recovery", cluster.app(1), &|status| status.groups[1].replicas.len() == 1).await;
    cluster.stop(3).await;
    assert_eq!(cluster.send(1, "POST", removal, &Value::Null).await.status, 200);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn drain_returns_once_other_nodes_lead_the_groups() {
    let trio = ThreeNodeCluster::open().await;
    let on_sale = trio.put_on_sale(1).await;
    let cluster = BoxOfficeCluster { trio, on_sale };
    cluster.trio.town.wait_for_leader(2, 2).await;
    for node in ["node-2", "n2"] {
        assert_eq!(cluster.run_cli(1, &["drain", node]).await, ExitCode::SUCCESS);
        let status = Box::pin(collect_cluster_status(cluster.trio.town.app(1), 0)).await;
        assert!(status.groups.iter().all(|group| group.home.as_deref() != Some("n2")), "{status:?}");
    }
    cluster.trio.close().await;
}
