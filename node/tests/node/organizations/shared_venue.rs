//! The terms between a venue's host and a guest organization.

use std::sync::Arc;

use marquee_cluster::replica::Replica;
use marquee_config::Settings;
use marquee_http::App;
use marquee_ledger::{EventId, OrganizationId, PerformanceId};
use marquee_state::accounts::{Role, Roles, SessionId};
use marquee_state::catalog::{self, Action, ActionRequest, Actor};
use marquee_state::levels;
use marquee_state::machine::RegisteredCommand;
use marquee_state::organizations::{Command, Edit, Resource, VenueShare, share_terms};
use serde_json::{Value, json};

use crate::back_office::signed_in_browser;
use crate::box_office::branches::operator_client;
use crate::box_office::{OfficeClient, best_seats_sale, expect_str, set_up_box_office, till_path};
use crate::fixtures::sales_fixture::{ORGANIZER, STRANGER, SalesFixture, venue_facts};
use crate::organizations::teams::call_ok;
use crate::recovery::venue_takeover::{BOX_OFFICE_NODE, BoxOfficeCluster};

pub(crate) struct Share {
    pub(crate) guest: OfficeClient,
    venue: String,
    /// The host's path for the share.
    path: String,
    /// The request that scheduled the guest's performance.
    form: Value,
}

/// Shares the venue, and makes the guest's first performance the fixture's.
pub(crate) async fn share_venue(show: &mut SalesFixture, host: &OfficeClient) -> Share {
    let guest = OfficeClient { at: host.at, bearer: show.bearer(STRANGER, &[Role::Organizer]) };
    let [host_id, guest_id] = [ORGANIZER, STRANGER].map(OrganizationId::from_owner);
    let event = guest.post("events", json!({"title": "Hamlet", "kind": "theatre"})).await;
    let hosted = host.get(&format!("performances/{}", show.performance)).await;
    let venue = expect_str(&hosted["venue"]["id"]).to_owned();
    let shares = format!("organizations/{host_id}/shares");
    host.post(&shares, json!({"venue_id": venue, "organization_id": guest_id})).await;
    let form = json!({
        "event_id": event["id"], "hall_id": hosted["hall"]["id"], "starts_at": "2099-06-10T19:30",
        "currency": "USD", "concessions": ["adult"],
        "prices": [{"category": "best", "amount": 4_500}, {"category": "floor", "amount": 1_500}],
    });
    show.performance = expect_str(&guest.post("performances", form.clone()).await["id"]).parse().unwrap();
    Share { guest, path: format!("{shares}/{venue}/{guest_id}"), venue, form }
}

#[tokio::test]
async fn the_hosts_till_needs_consent_for_comps_and_for_orders_that_it_did_not_sell() {
    let (mut show, office, host, clerk) = set_up_box_office(Settings::default()).await;
    let Share { guest, venue, path, .. } = share_venue(&mut show, &host).await;
    let till_transactions = till_path(office, "/trades");
    let sale = best_seats_sale(show.performance, 1);
    let refund =
        |order: &Value| json!({"return": {"booking_id": order["id"], "reason": "Ill"}, "tender": "cash"});
    let online = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let exchange =
        json!({"return": refund(&online)["return"], "sale": sale, "is_exchange": true, "tender": "cash"});
    let comp = json!({"sale": sale, "tender": "free", "note": "Press"});
    for till_transaction in [refund(&online), exchange.clone(), comp.clone()] {
        host.send("POST", &till_transactions, till_transaction)
            .await
            .assert_problem(403, "guest-consent-required");
    }
    clerk.post(&till_transactions, refund(&clerk.sell(office, show.performance, 1).await)).await;

    let guest_id = OrganizationId::from_owner(STRANGER).to_string();
    let consent = format!("organizations/{guest_id}/till-consents/{venue}");
    let refunds_only = json!({"refunds": true, "comps": false});
    host.send("PUT", &consent, refunds_only.clone()).await.assert_problem(403, "forbidden");
    guest.send_ok("PUT", &consent, refunds_only).await;
    clerk.send("POST", &till_transactions, comp.clone()).await.assert_problem(403, "guest-consent-required");
    let exchanged = clerk.send_with_key(Some("once"), "POST", &till_transactions, exchange.clone()).await;
    assert_eq!(exchanged.status, 201, "{exchanged:?}");

    // The guest decides even after the share has ended.
    host.send_ok("DELETE", &path, Value::Null).await;
    let mut browser = signed_in_browser(&show.house, STRANGER, &[Role::Organizer]);
    let page = browser.get("/organizer/settings").await;
    let id = guest_id.as_str();
    let form = [
        ("organization", id),
        ("organization_id", id),
        ("venue_id", venue.as_str()),
        ("do", "consent"),
        ("comps", "yes"),
    ];
    assert_eq!(browser.submit(&page, "/organizer/settings/shares", &form).await.status, 303);
    let listed = guest.get(&format!("organizations/{id}/shares")).await;
    assert_eq!(listed["items"][0]["till_consent"], json!({"refunds": false, "comps": true}));
    clerk.post(&till_transactions, comp).await;
    assert_eq!(clerk.send_with_key(Some("once"), "POST", &till_transactions, exchange).await.status, 201);
    clerk
        .send("POST", &till_transactions, refund(&exchanged.json()["booking"]))
        .await
        .assert_problem(403, "guest-consent-required");
    show.close().await;
}

#[tokio::test]
async fn a_guests_till_sale_is_revenue_only_in_its_own_books() {
    let (mut show, office, host, clerk) = set_up_box_office(Settings::default()).await;
    let closing = format!(
        "venues/{}/accounting-periods",
        show.house.app.selling.performance(show.performance).unwrap().venue
    );
    let stranger = OfficeClient { at: host.at, bearer: show.bearer(STRANGER, &[Role::Organizer]) };
    stranger.send("POST", &closing, json!({})).await.assert_problem(403, "forbidden");
    let Share { guest, .. } = share_venue(&mut show, &host).await;
    clerk.sell(office, show.performance, 1).await;
    // The first entry is the host's float.
    let host_accounts = json!([["cash", 14_500], ["cash_in_transit", -10_000], ["due_to_guests", -4_500]]);
    let guest_lines = json!([["tickets", -4_500], ["due_from_host", 4_500]]);
    for (client, sale, lines, accounts) in [
        (&host, 1_usize, json!([["cash", 4_500], ["due_to_guests", -4_500]]), host_accounts),
        (&guest, 0, guest_lines.clone(), guest_lines),
    ] {
        let pairs = |rows: &Value, amount: &str| -> Value {
            rows.as_array().unwrap().iter().map(|row| json!([row["account"], row[amount]])).collect()
        };
        assert_eq!(client.get("accounting/periods").await["items"], json!([]));
        assert_eq!(client.post(&closing, json!({})).await["last_entry"], 2);
        let journal = client.get("accounting/journal?period=2&all_entries=true").await;
        assert_eq!(pairs(&journal["items"][sale]["lines"], "amount"), lines);
        assert_eq!(journal["items"][sale]["seller_id"], json!(OrganizationId::from_owner(STRANGER)));
        assert_eq!(
            pairs(&client.get("accounting/settlement?period=2").await["accounts"], "balance"),
            accounts
        );
        assert_eq!(client.get("accounting/balances").await["owed"][0]["owed"], 4_500);
    }
    show.close().await;
}

/// Like [`share_venue`] for a box office node's venue. Returns the guest's client for node 1.
async fn share_office_venue(cluster: &mut BoxOfficeCluster, share: VenueShare) -> OfficeClient {
    let trio = &cluster.trio;
    let app = cluster.trio.town.app(1);
    let [host, guest] = [ORGANIZER, STRANGER].map(|account| {
        let now_ms = app.now_ms();
        let roles = Roles::default().with(Role::Organizer);
        let (token, _claims) = app.tokens.issue(account, SessionId::random(now_ms), roles, now_ms);
        OfficeClient { at: trio.town.address(1), bearer: format!("Bearer {token}") }
    });
    let event = guest.post("events", json!({"title": "Hamlet", "kind": "theatre"})).await;
    let event_id: EventId = expect_str(&event["id"]).parse().unwrap();
    let has_event =
        |app: &App| Resource::Event(event_id).organization(&app.replica.catalog_cache().read()).is_some();
    trio.wait_until("the event is known", has_event).await;
    let shares = format!("organizations/{}/shares", OrganizationId::from_owner(ORGANIZER));
    host.post(&shares, json!({"venue_id": share.venue.to_string(), "organization_id": share.guest})).await;
    let has_terms = |app: &App| !share_terms(&app.replica.catalog_cache().read(), share).allows_overlap;
    trio.wait_until("the share is known", has_terms).await;
    let hosted = host.get(&format!("performances/{}", cluster.on_sale.performance)).await;
    let form = json!({
        "event_id": event["id"], "hall_id": hosted["hall"]["id"], "starts_at": "2099-06-10T19:30",
        "currency": "USD", "prices": [{"category": "best", "amount": 4_500}],
    });
    let performance: PerformanceId =
        expect_str(&guest.post("performances", form).await["id"]).parse().unwrap();
    trio.wait_until("the performance is known", |app| app.selling.performance_details(performance).is_some())
        .await;
    cluster.on_sale.performance = performance;
    guest
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_offline_box_office_enforces_the_terms_after_a_restart() {
    let mut cluster = Box::pin(BoxOfficeCluster::open_confined()).await;
    let share = VenueShare { venue: cluster.on_sale.venue, guest: OrganizationId::from_owner(STRANGER) };
    let guest = share_office_venue(&mut cluster, share).await;
    let performance = cluster.on_sale.performance;
    let office = cluster.on_sale.performance.office();
    let online = cluster.buy(1, 0).await;
    let mut trio = cluster.trio;
    operator_client(&trio, 1).add_clerk(office).await;
    // This consent differs both from the default and from the rights of a share without terms.
    let consent = format!("organizations/{}/till-consents/{}", share.guest, share.venue);
    guest.send_ok("PUT", &consent, json!({"refunds": false, "comps": true})).await;
    let has_consent = |app: &App| share_terms(&app.replica.catalog_cache().read(), share).consent.comps;
    trio.wait_until("the consent is known", has_consent).await;

    for node in [1, 2, BOX_OFFICE_NODE] {
        trio.town.stop(node).await;
    }
    trio.town.start(BOX_OFFICE_NODE).await;
    let clerk = operator_client(&trio, BOX_OFFICE_NODE).begin_shift(office).await;
    let till_transactions = till_path(office, "/trades");
    let sale = best_seats_sale(performance, 1);
    let refund = |order: &str| json!({"return": {"booking_id": order, "reason": "Ill"}, "tender": "cash"});
    let exchange =
        json!({"return": refund(&online.id)["return"], "sale": sale, "is_exchange": true, "tender": "cash"});
    for till_transaction in [refund(&online.id), exchange] {
        clerk
            .send("POST", &till_transactions, till_transaction)
            .await
            .assert_problem(403, "guest-consent-required");
    }
    clerk.post(&till_transactions, json!({"sale": sale, "tender": "free", "note": "Press"})).await;
    let sold = clerk.sell(office, performance, 1).await;
    clerk.post(&till_transactions, refund(expect_str(&sold["id"]))).await;
    trio.close().await;
}

#[tokio::test]
async fn only_the_host_allows_an_overlap() {
    let (mut show, _office, host, _clerk) = set_up_box_office(Settings::default()).await;
    let Share { guest, path, mut form, .. } = share_venue(&mut show, &host).await;
    form["shares_hall"] = json!(true);
    guest.send("POST", "performances", form.clone()).await.assert_problem(422, "invalid");
    guest.send("PUT", &path, json!({"allows_overlap": true})).await.assert_problem(403, "forbidden");
    host.send_ok("PUT", &path, json!({"allows_overlap": true})).await;
    let second = guest.post("performances", form.clone()).await;
    host.send_ok("PUT", &path, json!({"allows_overlap": false})).await;

    let put = async |path: String, version: &str, body: Value| {
        show.send("PUT", &path, &[("authorization", guest.bearer.as_str()), ("if-match", version)], &body)
            .await
    };
    let move_to = async |start: &str, version: &str, shares_hall: bool| {
        let mut form = form.clone();
        form["starts_at"] = json!(start);
        form["shares_hall"] = json!(shares_hall);
        put(format!("/v1/performances/{}", expect_str(&second["id"])), version, form).await
    };
    move_to("2099-06-10T19:45", "\"1\"", true).await.assert_problem(409, "hall-taken");
    let moved = move_to("2099-06-10T14:00", "\"1\"", true).await;
    assert_eq!(moved.status, 200);
    let longer = json!({"title": "Hamlet", "kind": "theatre", "duration_min": 400});
    assert_eq!(
        put(format!("/v1/events/{}", expect_str(&form["event_id"])), "\"1\"", longer).await.status,
        200
    );
    let saved = move_to("2099-06-10T14:00", "\"2\"", false).await;
    assert_eq!(saved.status, 200, "{saved:?}");
    assert_eq!(saved.json()["ends_at"], moved.json()["ends_at"], "the guest gets no more of the hall's time");
    host.send_ok("DELETE", &path, Value::Null).await;
    move_to("2099-06-20T14:00", "\"3\"", false).await.assert_problem(422, "invalid");
    show.close().await;
}

#[tokio::test]
async fn a_share_from_before_terms_existed_has_all_rights() {
    for (level, has_rights) in [(levels::ORDER_LINES, true), (levels::EXTENSIONS, false)] {
        let (replica, _store) = Replica::in_memory_at_first_level(Arc::new(|| 1_800_000_000_000)).await;
        let raise = levels::raise_level_command(replica.initial_limits()).encode();
        replica.group().raise_level(level, raise).await.unwrap();
        let action = Action::CreateVenue { number: None, key: None, facts: venue_facts("Fox Theater") };
        let create = catalog::Command::Act(ActionRequest {
            by: Actor { account: ORGANIZER, operator: false },
            action,
        });
        replica.propose_locally(create.with_key(None).encode()).await.unwrap();
        let venue = replica.catalog_cache().read().venues_all().next().unwrap().id;

        let share = VenueShare { venue, guest: OrganizationId::from_owner(STRANGER) };
        let organization = OrganizationId::from_owner(ORGANIZER);
        let edit = Box::new(Edit::Share(share));
        let command = Command::Change { organization, implicit_name: Some("Fox".to_owned()), by: None, edit };
        let answer = replica.propose_locally(command.with_key(None).encode()).await.unwrap();
        Command::answer(answer).unwrap().unwrap();
        replica.raise_feature_level().await.unwrap();
        let terms = share_terms(&replica.catalog_cache().read(), share);
        assert_eq!([terms.allows_overlap, terms.consent.refunds, terms.consent.comps], [has_rights; 3]);
    }
}

#[tokio::test]
async fn a_till_returns_only_counter_sales_while_the_sellers_refunds_are_frozen() {
    let (show, office, _host, clerk) = set_up_box_office(Settings::default()).await;
    let till_transactions = till_path(office, "/trades");
    let operator = show.bearer(STRANGER, &[Role::Operator]);
    let refund =
        |order: &Value| json!({"return": {"booking_id": order["id"], "reason": "Ill"}, "tender": "cash"});
    let online = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let controls = format!("organizations/{}/controls", OrganizationId::from_owner(ORGANIZER));
    call_ok(&show, &operator, "PUT", &controls, json!({"refunds_frozen": true})).await;
    clerk.send("POST", &till_transactions, refund(&online)).await.assert_problem(409, "sales-suspended");
    clerk.post(&till_transactions, refund(&clerk.sell(office, show.performance, 1).await)).await;
    call_ok(&show, &operator, "PUT", &controls, json!({})).await;
    clerk.post(&till_transactions, refund(&online)).await;
    show.close().await;
}
