//! Moves that an offline box office interrupts, as their source or after it has applied the cutover.

use std::process::ExitCode;
use std::time::Duration;

use marquee_cluster::migration::pending_cancellations;
use marquee_http::App;
use marquee_ledger::command::{HoldRequest, Holder, PaymentChoice, PaymentResult, Secret, Selection};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::{Command, OrderId, Outcome, Request};
use marquee_replication::{GroupId, NodeId};
use marquee_state::{directory, machine};
use serde_json::{Value, json};

use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::three_nodes::ThreeNodeCluster;
use crate::recovery::venue_takeover::{BOX_OFFICE_NODE, BoxOfficeCluster};

const OFFICE_GROUP: GroupId = GroupId(BOX_OFFICE_NODE);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_source_takes_a_venue_back_and_merges_the_box_offices_sale() {
    Box::pin(assert_takeover_keeps_all_sales(false)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_standby_that_has_the_cutover_supplies_the_takeover() {
    Box::pin(assert_takeover_keeps_all_sales(true)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cancellation_waits_for_an_offline_source_and_reverses_a_handover() {
    let trio = ThreeNodeCluster::with_unreplicated_box_office().await;
    let on_sale = trio.put_on_sale_in(BOX_OFFICE_NODE, 1).await;
    let venue = on_sale.venue.partition();
    let mut cluster = BoxOfficeCluster { trio, on_sale };
    let order = cluster.buy(1, 0).await;
    let placement = |app: &App| app.replica.context().views.current().placements()[&venue];
    let is_back_at = |epoch| {
        move |app: &App| {
            placement(app)
                == directory::Placement { epoch, ..directory::Placement::initial(venue, OFFICE_GROUP) }
        }
    };

    // The destination stays down, so that the cancellation comes before any handover.
    cluster.trio.town.stop(2).await;
    cluster.trio.town.stop(BOX_OFFICE_NODE).await;
    cluster.trio.wait_until("the box office is offline", |app| app.is_box_office_only(venue)).await;
    cluster.trio.begin_move(&cluster.on_sale, 1, 2).await;
    cluster.trio.wait_until("the move is known", |app| placement(app).moving_to.is_some()).await;
    let path = format!("/v1/cluster/venues/{venue}/move");
    let repeated = cluster.send_as_operator(1, "POST", &path, &json!({"to": "g2"})).await.json();
    assert_eq!(repeated["warnings"].as_array().unwrap().last().unwrap()["kind"], "source-offline");
    let progress = cluster.send_as_operator(1, "GET", &path, &Value::Null).await.json();
    assert_eq!(progress["halted"], "the box office of g3 is offline");
    let number = venue.to_string();
    let cancel = ["move", number.as_str(), "--to", "g3"];
    assert_eq!(cluster.run_cli(1, &[&cancel[..], &["--plan"][..]].concat()).await, ExitCode::SUCCESS);
    assert_pending(&cluster, false).await;
    assert_eq!(cluster.run_cli(1, &cancel).await, ExitCode::SUCCESS);
    assert_pending(&cluster, true).await;
    cluster.trio.begin_move(&cluster.on_sale, 1, 2).await;
    assert_pending(&cluster, false).await;
    assert_eq!(cluster.run_cli(1, &cancel).await, ExitCode::SUCCESS);
    cluster.trio.town.start(BOX_OFFICE_NODE).await;
    cluster.trio.wait_until("the move is canceled", is_back_at(1)).await;
    assert_pending(&cluster, false).await;

    // This cancellation reaches the source after the handover.
    cluster.trio.town.start(2).await;
    let before = placement(cluster.trio.town.app(1));
    cluster.trio.move_venue(&cluster.on_sale, 2).await;
    pending_cancellations::request(&cluster.trio.town.app(1).replica, before).await.unwrap();
    cluster.trio.wait_until("the venue has moved back", is_back_at(3)).await;
    assert_pending(&cluster, false).await;
    assert_eq!(cluster.get_order(1, &order).await["status"], "booked");
    cluster.buy(1, 1).await;
    cluster.trio.close().await;
}

/// Asserts whether the move's progress and the cluster status report a pending cancellation, which replaces the
/// notice about the waiting move.
async fn assert_pending(cluster: &BoxOfficeCluster, is_pending: bool) {
    let path = format!("/v1/cluster/venues/{}/move", cluster.on_sale.venue);
    let progress = cluster.send_as_operator(1, "GET", &path, &Value::Null).await.json();
    assert_eq!(progress["cancellation_waits_for"], json!(is_pending.then_some("g3")), "{progress}");
    let status = cluster.send_as_operator(1, "GET", "/v1/cluster", &Value::Null).await.json();
    let has = |code: &str| status["notices"].as_array().unwrap().iter().any(|notice| notice["code"] == code);
    assert_eq!(has("move-cancel-pending"), is_pending, "{status}");
    let is_halted = progress["halted"] == "the box office of g3 is offline";
    assert_eq!(has("move-waiting"), is_halted && !is_pending, "{status}");
}

async fn assert_takeover_keeps_all_sales(has_standby: bool) {
    let trio = ThreeNodeCluster::with_unreplicated_box_office().await;
    if has_standby {
        let replicas = vec![NodeId(BOX_OFFICE_NODE), NodeId(2)];
        let command = directory::Command::SetReplicas { group: OFFICE_GROUP, replicas };
        trio.town.app(1).replica.submit_directory(None, command).await.unwrap().unwrap();
        trio.town.wait_until("the standby replicates", 2, |app| office_index(app) > 0).await;
    }
    let on_sale = trio.put_on_sale_in(2, 1).await;
    let venue = on_sale.venue.partition();
    let mut cluster = BoxOfficeCluster { trio, on_sale };
    let early = cluster.buy(1, 0).await;
    let late = Box::pin(interrupt_after_cutover(&mut cluster, has_standby)).await;

    cluster.wait_for_finding(1, "venue-frozen").await;
    let path = format!("/v1/cluster/venues/{venue}/move");
    let refused = cluster.send_as_operator(1, "POST", &path, &json!({"to": "g2"})).await;
    refused.assert_problem(409, "loss-not-accepted");
    let exit_code = cluster.run_cli(1, &["move", &venue.to_string(), "--to", "g2", "--accept-loss"]).await;
    assert_eq!(exit_code, ExitCode::SUCCESS);
    let findings = cluster.finding_codes(1).await;
    assert!(findings.iter().all(|code| code != "venue-missing"), "{findings:?}");
    assert!(cluster.trio.town.app(2).replica.sells_venue(venue).unwrap());
    cluster.reopen_sales().await;
    let path = format!("/v1/bookings/{late}");
    let booking = cluster.send_as_operator(1, "GET", &path, &Value::Null).await;
    assert_eq!(booking.status == 200, has_standby, "{booking:?}");
    cluster.buy(1, 2).await;

    cluster.trio.town.start(BOX_OFFICE_NODE).await;
    let is_booked = async {
        while cluster.send_as_operator(1, "GET", &path, &Value::Null).await.json()["status"] != "booked" {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    with_timeout("the box office's sale is booked", is_booked).await;
    let is_closed = |app: &App| {
        let placement = app.replica.context().views.current().placements()[&venue];
        placement.epoch == 2 && placement.seizure.is_none()
    };
    cluster.trio.wait_until("the takeover is closed", is_closed).await;
    assert_eq!(cluster.get_order(1, &early).await["status"], "booked");
    for seat in 0..3 {
        cluster.hold(BOX_OFFICE_NODE, seat).await.assert_problem(409, "seats-taken");
    }
    let audits = cluster.trio.audit_ledgers().await;
    let tickets: Vec<_> = audits.iter().map(|(_group, report)| report.tickets_valid).collect();
    assert_eq!(tickets, [0, 3, 0]);
    cluster.trio.close().await;
}

/// Moves the venue while the directory on node 1 is down, so that the move cannot be recorded. Returns an order that
/// the box office takes before it stops.
async fn interrupt_after_cutover(cluster: &mut BoxOfficeCluster, has_standby: bool) -> OrderId {
    let venue = cluster.on_sale.venue.partition();
    cluster.trio.town.stop(BOX_OFFICE_NODE).await;
    cluster.trio.begin_move(&cluster.on_sale, 1, BOX_OFFICE_NODE).await;
    let is_moving =
        |app: &App| app.replica.context().views.current().placements()[&venue].moving_to.is_some();
    cluster.trio.wait_until("the move is known", is_moving).await;
    cluster.trio.town.stop(1).await;
    cluster.trio.town.start(BOX_OFFICE_NODE).await;
    let owns_venue = |app: &App| {
        let state = app.replica.snapshot().unwrap().ledger().unwrap().migration_state(venue).unwrap();
        state.ownership_epoch() == Some(1)
    };
    cluster.trio.town.wait_until("the box office has the cutover", BOX_OFFICE_NODE, owns_venue).await;
    let order = sell_in_office_ledger(cluster, "card_ok", "pi_offline").await;
    let town = &mut cluster.trio.town;
    if has_standby {
        let has_order = |app: &App| {
            let snapshot = app.replica.context().replica(OFFICE_GROUP).unwrap().snapshot().unwrap();
            snapshot.ledger().unwrap().order(order).unwrap().is_some()
        };
        town.wait_until("the standby has the sale", 2, has_order).await;
    }
    town.stop(2).await;
    town.stop(BOX_OFFICE_NODE).await;
    town.start(1).await;
    town.start(2).await;
    order
}

/// Sells the second seat. A request or a gateway result would follow the directory to the frozen source.
pub(super) async fn sell_in_office_ledger(cluster: &BoxOfficeCluster, card: &str, intent: &str) -> OrderId {
    let hold = HoldRequest {
        performance: cluster.on_sale.performance,
        holder: Holder::Guest(1),
        selection: Selection::Seats(vec![(1, 0)]),
        secret: Secret(1),
        options: None,
    };
    let buyer = Buyer { email: "ann@example.org".to_owned(), ..Buyer::default() };
    let payment = PaymentChoice {
        gateway: "sandbox".to_owned(),
        method: card.to_owned(),
        return_url: String::new(),
        seller: String::new(),
        connected: None,
        marketing: None,
        checkout: None,
    };
    let office = cluster.trio.town.app(BOX_OFFICE_NODE);
    let outcome = apply_locally(office, Command::Buy { hold, buyer, payment }).await;
    let Outcome::Ordered { order, .. } = outcome else { panic!("{outcome:?}") };
    let stored = office.replica.snapshot().unwrap().ledger().unwrap().order(order).unwrap().unwrap();
    let result = PaymentResult::Captured { intent: intent.to_owned(), amount: stored.total };
    apply_locally(office, Command::SettlePayment { order, result }).await;
    order
}

async fn apply_locally(app: &App, command: Command) -> Outcome {
    let command = machine::Command::Ledger(Request { key: None, command }).encode();
    let answer = app.replica.propose_locally(command).await.unwrap();
    let machine::Answer::Ledger(answer) = answer else { panic!("{answer:?}") };
    answer.result.unwrap()
}

fn office_index(app: &App) -> u64 {
    app.replica.context().replica(OFFICE_GROUP).map_or(0, |replica| replica.status().applied_index)
}
