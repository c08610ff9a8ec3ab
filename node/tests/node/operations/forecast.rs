//! The demand forecast, from its signals to the plan, the metric and the recorded outcome.

use axum::Router;
use marquee_config::Settings;
use marquee_http::pipeline::group_servers::{GroupServer, GroupServers};
use marquee_ledger::Request;
use marquee_server::workers::forecast::ForecastWorker;
use marquee_services::waitlist::notifications::join_waitlist;
use marquee_state::accounts::Role;
use marquee_state::catalog::entity::Schedule;
use marquee_state::catalog::{Action, ActionRequest, Actor};
use marquee_state::messages::WaitlistMember;
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::{HoldTerms, ORGANIZER, STRANGER, SalesFixture};
use crate::fixtures::test_cluster::with_timeout;
use crate::operations::workers::fetch_metrics;

const MINUTE_MS: u64 = 60_000;

#[tokio::test]
async fn signals_lead_to_a_plan_a_metric_and_a_recorded_outcome() {
    let mut settings = Settings::default();
    // One node serves 180 visitors.
    settings.cluster.planning.requests_per_core = 100;
    settings.cluster.planning.cores_per_node = 1;
    let show = SalesFixture::open_with(HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, settings).await;
    let app = &show.house.app;
    let replica = &show.house.app.replica;
    let opens_at_ms = app.now_ms() + 30 * MINUTE_MS;
    let schedule = Schedule {
        on_sale_from_ms: opens_at_ms,
        ..app.selling.performance(show.performance).unwrap().schedule
    };
    let action = Action::Reschedule { performance: show.performance, version: None, schedule };
    let by = Actor { account: ORGANIZER, operator: false };
    replica.submit_catalog(None, ActionRequest { by, action }).await.unwrap().unwrap();

    let ann = show.sign_up("ann@example.com", "Ann").await;
    let follow = format!("/v1/accounts/me/follows/event/{}", show.event);
    assert_eq!(show.send("PUT", &follow, &[("authorization", &ann)], &Value::Null).await.status, 204);
    for email in ["bob@example.com", "eve@example.com"] {
        let guest = WaitlistMember::Guest(email.parse().unwrap());
        join_waitlist(replica, show.performance, guest, "en").await.unwrap().unwrap();
    }
    // Views are dropped until a background worker has created the performance's sales totals.
    let add_views = async |performance, views: u32| loop {
        let command = marquee_ledger::Command::CountViews { performance, views };
        replica.submit_ledger(Request { key: None, command }).await.unwrap();
        let totals = replica.snapshot().unwrap().ledger().unwrap().sales_totals(performance).unwrap();
        if totals.is_some_and(|totals| totals.views() > 0) {
            break;
        }
    };
    with_timeout("counted views", add_views(show.other_performance, 4_000)).await;

    let operator = show.bearer(STRANGER, &[Role::Operator]);
    let plan = async || show.get("/v1/cluster/on-sales", &[("authorization", &operator)]).await.json();
    let first = plan().await;
    let [sale] = &first["on_sales"].as_array().unwrap()[..] else { panic!("{first}") };
    let counts = ["seats", "followers", "reminders", "views"].map(|name| &sale[name]);
    assert_eq!(json!(counts), json!([110, 1, 2, 4_000]));
    assert_eq!(json!([sale["expected"]["visitors"], sale["expected"]["limit"]]), json!([206, "seats"]));
    assert_eq!(sale["high"]["nodes_needed"], 6);

    // Each round uses a fresh worker, like a new leader.
    let front = GroupServer { app: app.clone(), router: Router::new() };
    let round = async |now_ms: u64| {
        ForecastWorker::default().run_round(&front, &GroupServers::default(), now_ms).await.unwrap();
        replica.context().rooms.is_armed(show.performance, now_ms)
    };
    assert!(!round(app.now_ms()).await, "the room is armed only shortly before the sale");
    assert!(fetch_metrics(app).await.contains("marquee_nodes_wanted{region=\"local\"} 6\n"));
    assert!(round(opens_at_ms - MINUTE_MS).await);
    with_timeout("counted views", add_views(show.performance, 3_000)).await;
    assert!(!round(opens_at_ms + 16 * MINUTE_MS).await);

    let history = replica.snapshot().unwrap().ledger().unwrap().past_on_sales(&[], 10).unwrap();
    let history: Vec<_> = history.iter().map(|record| (record.reminders, record.visitors)).collect();
    assert_eq!(history, [(Some(2), Some(3_000))]);
    let second = plan().await;
    assert_eq!(second["outcomes"], 1);
    assert!(second["on_sales"][0]["expected"]["visitors"].as_u64().unwrap() > 400, "{second}");
    show.close().await;
}
