//! The terms between a venue's host and a guest organization.

use marquee_config::Settings;
use marquee_ledger::OrganizationId;
use marquee_node::accounts::Role;
use marquee_state::levels;
use marquee_state::organizations::{Command, Edit, Organizations, VenueShare, share_terms};
use serde_json::{Value, json};

use super::{OfficeClient, best_seats_sale, expect_str, set_up_box_office, till_path};
use crate::organizations::call_ok;
use crate::organizer::signed_in_browser;
use crate::sales_fixture::{ORGANIZER, STRANGER, SalesFixture};
use crate::unpaid_seat_limits::SellingFixture;

struct Share {
    guest: OfficeClient,
    venue: String,
    /// The host's path for the share.
    path: String,
    /// The request that scheduled the guest's performance.
    form: Value,
}

/// Shares the venue, and makes the guest's first performance the fixture's.
async fn share_venue(show: &mut SalesFixture, host: &OfficeClient) -> Share {
    let guest = OfficeClient { at: host.at, bearer: show.bearer(STRANGER, &[Role::Organizer]) };
    let [host_id, guest_id] = [ORGANIZER, STRANGER].map(OrganizationId::from_owner);
    let event = guest.post("events", json!({"title": "Hamlet", "kind": "theatre"})).await;
    let hosted = host.get(&format!("performances/{}", show.performance)).await;
    let (venue, shares) =
        (expect_str(&hosted["venue"]["id"]).to_owned(), format!("organizations/{host_id}/shares"));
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
    let (trades, sale) = (till_path(office, "/trades"), best_seats_sale(show.performance, 1));
    let refund =
        |order: &Value| json!({"return": {"booking_id": order["id"], "reason": "Ill"}, "tender": "cash"});
    let online = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let exchange =
        json!({"return": refund(&online)["return"], "sale": sale, "is_exchange": true, "tender": "cash"});
    let comp = json!({"sale": sale, "tender": "free", "note": "Press"});
    for trade in [refund(&online), exchange.clone(), comp.clone()] {
        host.send("POST", &trades, trade).await.assert_problem(403, "guest-consent-required");
    }
    clerk.post(&trades, refund(&clerk.sell(office, show.performance, 1).await)).await;

    let guest_id = OrganizationId::from_owner(STRANGER).to_string();
    let consent = format!("organizations/{guest_id}/till-consents/{venue}");
    let refunds_only = json!({"refunds": true, "comps": false});
    host.send("PUT", &consent, refunds_only.clone()).await.assert_problem(403, "forbidden");
    guest.send_ok("PUT", &consent, refunds_only).await;
    clerk.send("POST", &trades, comp.clone()).await.assert_problem(403, "guest-consent-required");
    let exchanged = clerk.send_with_key(Some("once"), "POST", &trades, exchange.clone()).await;
    assert_eq!(exchanged.status, 201, "{exchanged:?}");

    // The guest decides even after the share has ended.
    host.send_ok("DELETE", &path, Value::Null).await;
    let mut browser = signed_in_browser(&show.house, STRANGER, &[Role::Organizer]);
    let (page, id) = (browser.get("/organizer/settings").await, guest_id.as_str());
    let form = [
        ("organization", id),
        ("organization_id", id),
        ("venue_id", venue.as_str()),
        ("do", "consent"),
        ("comps", "yes"),
    ];
    assert_eq!(browser.submit(&page, "/organizer/settings", &form).await.status, 303);
    let listed = guest.get(&format!("organizations/{id}/shares")).await;
    assert_eq!(listed["items"][0]["till_consent"], json!({"refunds": false, "comps": true}));
    clerk.post(&trades, comp).await;
    assert_eq!(clerk.send_with_key(Some("once"), "POST", &trades, exchange).await.status, 201);
    clerk
        .send("POST", &trades, refund(&exchanged.json()["booking"]))
        .await
        .assert_problem(403, "guest-consent-required");
    show.close().await;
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
    assert_eq!(move_to("2099-06-10T14:00", "\"1\"", true).await.status, 200);
    let longer = json!({"title": "Hamlet", "kind": "theatre", "duration_min": 400});
    assert_eq!(
        put(format!("/v1/events/{}", expect_str(&form["event_id"])), "\"1\"", longer).await.status,
        200
    );
    move_to("2099-06-10T14:00", "\"2\"", false).await.assert_problem(422, "invalid");
    host.send_ok("DELETE", &path, Value::Null).await;
    move_to("2099-06-20T14:00", "\"2\"", false).await.assert_problem(422, "invalid");
    show.close().await;
}

#[tokio::test]
async fn a_share_from_before_terms_existed_has_all_rights() {
    for (level, has_rights) in [(levels::ORDER_LINES, true), (levels::EXTENSIONS, false)] {
        let fixture = SellingFixture::at_level(level).await;
        let catalog = fixture.replica.catalog_cache();
        let venue = catalog.read().venues_all().next().cloned().unwrap();
        let share = VenueShare { venue: venue.id, guest: OrganizationId::from_owner(STRANGER) };
        let (organization, edit) =
            (OrganizationId::from_owner(venue.stamp.owner), Box::new(Edit::Share(share)));
        let command = Command::Change { organization, implicit_name: Some("Fox".to_owned()), by: None, edit };
        fixture.replica.submit::<Organizations>(None, command).await.unwrap().unwrap();
        let terms = share_terms(&catalog.read(), share);
        assert_eq!([terms.allows_overlap, terms.consent.refunds, terms.consent.comps], [has_rights; 3]);
    }
}

#[tokio::test]
async fn a_till_returns_only_counter_sales_while_the_sellers_refunds_are_frozen() {
    let (show, office, _host, clerk) = set_up_box_office(Settings::default()).await;
    let (trades, operator) = (till_path(office, "/trades"), show.bearer(STRANGER, &[Role::Operator]));
    let refund =
        |order: &Value| json!({"return": {"booking_id": order["id"], "reason": "Ill"}, "tender": "cash"});
    let online = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let controls = format!("organizations/{}/controls", OrganizationId::from_owner(ORGANIZER));
    call_ok(&show, &operator, "PUT", &controls, json!({"refunds_frozen": true})).await;
    clerk.send("POST", &trades, refund(&online)).await.assert_problem(409, "sales-suspended");
    clerk.post(&trades, refund(&clerk.sell(office, show.performance, 1).await)).await;
    call_ok(&show, &operator, "PUT", &controls, json!({})).await;
    clerk.post(&trades, refund(&online)).await;
    show.close().await;
}
