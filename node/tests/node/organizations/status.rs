//! An organization's capabilities in each status, and the operator's takedowns, freezes and quotas.

use std::time::Duration;

use http_body_util::Full;
use marquee_config::{ByteSize, Settings, SignUpMode};
use marquee_ledger::OrganizationId;
use marquee_services::catalog::CatalogWriter;
use marquee_services::catalog::publishing::publish_due;
use marquee_services::organizations::applications::end_abandoned;
use marquee_state::accounts::Role;
use marquee_state::catalog::command::Action;
use marquee_state::catalog::publication::PublicationAction;
use marquee_state::organizations::{Command, Edit, PayoutAccount, VenueShare, share_terms};
use serde_json::{Value, json};

use crate::accounts::email_verification::{sign_in_browser, verify_email};
use crate::back_office::signed_in_browser;
use crate::catalog::images::generate_gif;
use crate::fixtures::sales_fixture::{HoldTerms, ORGANIZER, PASSWORD, STRANGER, SalesFixture};
use crate::fixtures::test_node::{TestResponse, build_request};
use crate::messaging::transactional_email::{first_link, start_with_mail, wait_for_email};
use crate::organizations::storefronts::path_of_event;
use crate::organizations::teams::{call, call_ok};
use crate::web::pages::{Browser, body_text};

const DAY_MS: u64 = 24 * 3_600_000;

/// A member of an organization. Paths are relative to `/v1/`, and `~` stands for the organization's path.
pub(crate) struct Seller<'s> {
    show: &'s SalesFixture,
    bearer: String,
    pub(crate) id: OrganizationId,
}

impl<'s> Seller<'s> {
    pub(crate) fn of_fixture(show: &'s SalesFixture) -> Self {
        Self {
            show,
            bearer: show.bearer(ORGANIZER, &[Role::Organizer]),
            id: OrganizationId::from_owner(ORGANIZER),
        }
    }

    pub(crate) async fn apply(show: &'s SalesFixture) -> Self {
        let bearer = show.sign_up("ann@example.com", "Ann").await;
        let created = call_ok(show, &bearer, "POST", "organizations", json!({"name": "Riverside"})).await;
        Self { show, bearer, id: id_of(&created).parse().unwrap() }
    }

    pub(crate) fn operator(&self) -> Self {
        Self { bearer: self.show.bearer(STRANGER, &[Role::Operator]), ..*self }
    }

    pub(crate) async fn call(&self, method: &str, path: &str, body: Value) -> TestResponse {
        let path = format!("/v1/{}", path.replace('~', &format!("organizations/{}", self.id)));
        self.show.send(method, &path, &[("authorization", &self.bearer), ("if-match", "*")], &body).await
    }

    pub(crate) async fn ok(&self, method: &str, path: &str, body: Value) -> Value {
        let response = self.call(method, path, body).await;
        assert!(response.status.is_success(), "{method} {path}: {response:?}");
        if response.body.is_empty() { Value::Null } else { response.json() }
    }

    async fn assert_restricted(&self, restriction: &str, method: &str, path: &str, body: Value) {
        let response = self.call(method, path, body).await;
        assert_eq!(response.status, 403, "{method} {path}: {response:?}");
        assert_eq!(response.json()["restriction"], restriction, "{method} {path}");
    }

    pub(crate) async fn set_status(&self, status: &str) {
        self.operator().ok("PUT", "~/status", json!({"status": status})).await;
    }

    /// Returns the ids of a new venue and its hall.
    pub(crate) async fn add_venue(&self) -> (String, String) {
        let venue = id_of(&self.ok("POST", "venues", venue_form()).await);
        let hall = self.add_hall(&venue).await;
        (venue, hall)
    }

    async fn add_hall(&self, venue: &str) -> String {
        let seat_map = json!({
            "price_categories": [{"key": "stalls", "name": "Stalls", "color": "#b23a48"}],
            "sections": [{"key": "stalls", "name": "Stalls", "price_category": "stalls",
                "blocks": [{"rows": "1-2", "seats": 10, "at": [0, 8]}]}],
        });
        let hall = json!({"name": "Main", "seat_map": seat_map});
        id_of(&self.ok("POST", &format!("venues/{venue}/halls"), hall).await)
    }

    pub(crate) async fn schedule(&self, event: &str, hall: &str, day: u8, child_price: i64) -> String {
        let form = json!({
            "event_id": event, "hall_id": hall, "starts_at": format!("2099-06-{day}T19:30"), "currency": "USD",
            "concessions": ["adult", "child"],
            "prices": [
                {"category": "stalls", "concession": "adult", "amount": 4_500},
                {"category": "stalls", "concession": "child", "amount": child_price},
            ],
        });
        id_of(&self.ok("POST", "performances", form).await)
    }
}

pub(crate) fn id_of(object: &Value) -> String {
    object["id"].as_str().unwrap().to_owned()
}

fn event_form(description_chars: usize) -> Value {
    json!({"kind": "theatre", "title": "Hamlet", "description": "x".repeat(description_chars)})
}

fn venue_form() -> Value {
    json!({"kind": "theater", "name": "Quayside", "address": "1 Quay Street", "city": "London", "country": "GB",
        "zip": "W1A 1AA", "time_zone": "UTC"})
}

fn invitation(number: u8) -> Value {
    json!({"email": format!("guest{number}@example.com"), "role": "read_only"})
}

async fn is_listed(show: &SalesFixture, path: &str, id: &str) -> bool {
    let response = show.house.get(path).await;
    assert_eq!(response.status, 200, "{path}");
    body_text(&response).contains(id)
}

/// Search follows the catalog with the next commit of its index.
async fn wait_for_search(show: &SalesFixture, words: &str, id: &str, is_expected: bool) {
    let found = async {
        while is_listed(show, &format!("/v1/search?q={words}"), id).await != is_expected {
            tokio::time::sleep(Duration::from_millis(250)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(30), found).await.unwrap();
}

#[tokio::test]
async fn an_applicant_prepares_within_a_quota_and_nothing_is_public_before_approval() {
    let show = SalesFixture::without_webhooks().await;
    let seller = Seller::apply(&show).await;
    let (venue, hall) = seller.add_venue().await;
    let draft = seller.ok("POST", "drafts", event_form(0)).await;
    seller.schedule(&id_of(&draft), &hall, 10, 0).await;
    let upload = build_request("PUT", &format!("/v1/organizations/{}/logo", seller.id));
    let upload = upload.header("authorization", &seller.bearer).body(Full::from(generate_gif(200, 100)));
    let logo = show.house.send(upload.unwrap()).await.json()["logo_url"].as_str().unwrap().to_owned();
    for path in [logo.clone(), format!("/v1/halls/{hall}/seat-map")] {
        let own = show.get(&path, &[("authorization", &seller.bearer)]).await;
        assert_eq!((own.status.as_u16(), own.header("cache-control")), (200, "private, no-store"), "{path}");
    }
    let encoded = format!("events/{}", id_of(&draft).replace('_', "%5F"));
    assert_eq!(seller.ok("GET", &encoded, Value::Null).await["id"], draft["id"]);
    let guest = OrganizationId::from_owner(ORGANIZER);
    for (path, body) in [
        ("events", event_form(0)),
        ("drafts/publication", json!({"events": [draft["id"]]})),
        ("drafts/publication", json!({"events": [draft["id"]], "at": "2099-01-01T00:00:00Z"})),
        ("~/payouts/onboarding", json!({})),
        ("~/shares", json!({"venue_id": venue, "organization_id": guest})),
    ] {
        seller.assert_restricted("pending", "POST", path, body).await;
    }
    for number in 0..5 {
        seller.ok("POST", "~/invitations", invitation(number)).await;
    }
    seller.call("POST", "~/invitations", invitation(5)).await.assert_problem(429, "message-quota");
    seller.add_venue().await;
    seller.add_venue().await;
    seller.call("POST", "venues", venue_form()).await.assert_problem(409, "quota-exceeded");

    let paths = [
        logo,
        draft["draft"]["preview_path"].as_str().unwrap().to_owned(),
        format!("/sellers/{}", seller.id),
        format!("/venues/{venue}"),
        format!("/embed/venues/{venue}"),
        format!("/v1/venues/{venue}"),
        format!("/v1/venues/{}", venue.replace('_', "%5F")),
        format!("/v1/halls/{hall}/seat-map"),
    ];
    for (decision, expected) in [(None, 404), (Some("declined"), 404), (Some("active"), 200)] {
        if let Some(status) = decision {
            seller.set_status(status).await;
        }
        for path in &paths {
            assert_eq!(show.house.get(path).await.status, expected, "{path} after {decision:?}");
        }
        assert_eq!(is_listed(&show, "/v1/venues", &venue).await, expected == 200);
    }
    wait_for_search(&show, "quayside", &venue, true).await;
    assert_eq!(
        seller.ok("GET", "~/invitations", Value::Null).await["items"],
        json!([]),
        "declining revoked them"
    );
    seller.add_venue().await;
    show.close().await;
}

#[tokio::test]
async fn applying_needs_a_confirmed_email_address_and_notifies_the_operators() {
    let (show, catcher) = start_with_mail().await;
    let ann = show.sign_up("ann@example.com", "Ann").await;
    let link = first_link(&wait_for_email(&catcher, "ann@example.com", "Confirm your address").await);
    let opal = show.sign_up("opal@example.com", "Opal").await;
    let roles =
        format!("accounts/{}/roles", id_of(&call_ok(&show, &opal, "GET", "accounts/me", Value::Null).await));
    Seller::of_fixture(&show).operator().ok("PUT", &roles, json!({"roles": ["operator"]})).await;
    let form = json!({"name": "Riverside"});
    call(&show, &ann, "POST", "organizations", form.clone()).await.assert_problem(409, "address-unproved");
    verify_email(&mut sign_in_browser(&show, "ann@example.com").await, &link).await;
    let id = id_of(&call_ok(&show, &ann, "POST", "organizations", form).await);
    let email = wait_for_email(&catcher, "opal@example.com", "A new organization has applied to sell").await;
    assert_eq!(first_link(&email), format!("/operator/organizations?q={id}"));
    show.close().await;
}

#[tokio::test]
async fn an_abandoned_application_is_declined_and_then_deleted_with_its_catalog() {
    let show = SalesFixture::without_webhooks().await;
    let seller = Seller::apply(&show).await;
    let replica = &show.house.app.replica;
    let draft = id_of(&seller.ok("POST", "drafts", event_form(0)).await);
    seller.schedule(&draft, &seller.add_venue().await.1, 10, 0).await;
    Seller::of_fixture(&show).set_status("suspended").await;
    for (idle_days, expected) in
        [(89, Some("pending")), (91, Some("declined")), (29, Some("declined")), (31, None)]
    {
        end_abandoned(replica, replica.now_ms() + idle_days * DAY_MS, false).await.unwrap();
        let listed = seller.ok("GET", "organizations", Value::Null).await;
        assert_eq!(listed["items"][0]["status"].as_str(), expected, "after {idle_days} days");
    }
    assert_eq!(replica.catalog_cache().read().owners().collect::<Vec<_>>(), [ORGANIZER]);
    assert_eq!(replica.catalog_cache().read().stored_bytes(seller.id.owner()), 0);
    show.close().await;
}

#[tokio::test]
async fn a_venue_that_outlasts_its_deleted_application_is_hidden_until_the_next_cleanup() {
    let show = SalesFixture::without_webhooks().await;
    let seller = Seller::apply(&show).await;
    let (venue, _hall) = seller.add_venue().await;
    seller.set_status("declined").await;
    let deletion = Command::DeleteApplication(seller.id);
    show.house.app.replica.submit(None, deletion).await.unwrap().unwrap();
    assert_eq!(seller.operator().call("PUT", "~/status", json!({"status": "active"})).await.status, 404);
    assert_eq!(show.house.get(&format!("/venues/{venue}")).await.status, 404);
    assert!(!is_listed(&show, "/v1/venues", &venue).await);
    let replica = &show.house.app.replica;
    assert_eq!(replica.catalog_cache().read().owners().count(), 2);
    end_abandoned(replica, replica.now_ms() + 31 * DAY_MS, false).await.unwrap();
    assert_eq!(replica.catalog_cache().read().owners().collect::<Vec<_>>(), [ORGANIZER]);
    show.close().await;
}

#[tokio::test]
async fn a_missing_record_neither_deletes_a_venue_nor_lifts_its_share_terms() {
    let show = SalesFixture::without_webhooks().await;
    let seller = Seller::apply(&show).await;
    let replica = &show.house.app.replica;
    seller.add_venue().await;
    let lost = OrganizationId(seller.id.0 + 1);
    let venue_of = |id: OrganizationId| {
        let catalog = replica.catalog_cache().read();
        let venue = catalog.venues_all().find(|venue| venue.stamp.owner == id.owner());
        venue.map(|venue| (venue.id, venue.facts.clone()))
    };
    let action = Action::CreateVenue { number: None, key: None, facts: venue_of(seller.id).unwrap().1 };
    CatalogWriter::new(replica.clone(), lost.owner(), true).write(None, action).await.unwrap();
    end_abandoned(replica, replica.now_ms() + 31 * DAY_MS, false).await.unwrap();
    let share = VenueShare { venue: venue_of(lost).unwrap().0, guest: seller.id };
    let terms = share_terms(&replica.catalog_cache().read(), share);
    assert!(!terms.allows_overlap && !terms.consent.refunds && !terms.consent.comps);
    show.close().await;
}

#[tokio::test]
async fn members_edit_the_halls_and_performances_that_an_operator_added() {
    let show = SalesFixture::without_webhooks().await;
    let seller = Seller::apply(&show).await;
    let outsider = Seller::of_fixture(&show);
    seller.set_status("active").await;
    let event = id_of(&seller.ok("POST", "events", event_form(0)).await);
    let venue = id_of(&seller.ok("POST", "venues", venue_form()).await);
    let hall = seller.operator().add_hall(&venue).await;
    let added = seller.operator().schedule(&event, &hall, 10, 0).await;
    let own = seller.schedule(&event, &hall, 11, 0).await;
    for (method, path, body) in [
        ("POST", format!("performances/{added}/reschedule"), json!({"starts_at": "2099-06-12T19:30:00Z"})),
        ("DELETE", format!("performances/{added}"), Value::Null),
        ("DELETE", format!("performances/{own}"), Value::Null),
        ("DELETE", format!("halls/{hall}"), Value::Null),
    ] {
        assert_eq!(outsider.call(method, &path, body.clone()).await.status, 403, "{method} {path}");
        seller.ok(method, &path, body).await;
    }
    show.close().await;
}

#[tokio::test]
async fn deleting_the_applicants_account_declines_the_application() {
    let show = SalesFixture::without_webhooks().await;
    let seller = Seller::apply(&show).await;
    let (venue, hall) = seller.add_venue().await;
    seller.schedule(&id_of(&seller.ok("POST", "drafts", event_form(0)).await), &hall, 10, 0).await;
    seller.ok("DELETE", "accounts/me", json!({"current_password": PASSWORD})).await;
    assert_eq!(seller.operator().ok("GET", "~", Value::Null).await["status"], "declined");
    assert_eq!(show.house.get(&format!("/venues/{venue}")).await.status, 404);
    show.close().await;
}

#[tokio::test]
async fn open_sign_up_is_no_way_around_a_suspension() {
    let mut settings = Settings::default();
    settings.cluster.organizations.sign_up = SignUpMode::Open;
    let show = SalesFixture::open_with(HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, settings).await;
    let seller = Seller::of_fixture(&show);
    for (status, expected) in [("active", "active"), ("suspended", "pending")] {
        seller.set_status(status).await;
        assert_eq!(seller.ok("POST", "organizations", json!({"name": "Again"})).await["status"], expected);
    }
    show.close().await;
}

#[tokio::test]
async fn a_suspended_seller_leaves_the_listings_and_reaches_nobody() {
    let (show, _catcher) = start_with_mail().await;
    let seller = Seller::of_fixture(&show);
    let event = show.event.to_string();
    let replica = &show.house.app.replica;
    let order = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let messages = format!("events/{event}/messages");
    let message = json!({"text": "Welcome", "reply_to": "ann@example.com", "days": -1, "time": "10:00"});
    let scheduled = format!("{messages}/{}", id_of(&seller.ok("POST", &messages, message.clone()).await));
    seller.set_status("suspended").await;
    seller.assert_restricted("suspended", "PUT", &scheduled, message).await;
    seller.ok("GET", &format!("performances/{}/announcements", show.performance), Value::Null).await;
    seller.ok("DELETE", &scheduled, Value::Null).await;
    assert_eq!(seller.ok("GET", &messages, Value::Null).await["items"], json!([]));
    let draft = id_of(&seller.ok("POST", "drafts", event_form(0)).await);
    let announcement = json!({"text": "Pay again", "reply_to": "ann@example.com"});
    for (method, path, body) in [
        ("POST", "events", event_form(0)),
        ("PUT", &format!("events/{event}"), event_form(5)),
        ("PUT", &format!("events/{event}/promotion"), Value::Null),
        ("POST", "drafts/publication", json!({"events": [draft]})),
        ("POST", "venues", venue_form()),
        ("POST", &format!("performances/{}/announcements", show.performance), announcement),
        ("PATCH", "~", json!({"terms": "Pay again"})),
        ("POST", "~/invitations", invitation(0)),
        ("POST", "~/api-keys", json!({"name": "CRM", "role": "read_only"})),
        ("POST", "~/payouts/onboarding", json!({})),
    ] {
        seller.assert_restricted("suspended", method, path, body).await;
    }
    let mut browser = signed_in_browser(&show.house, ORGANIZER, &[Role::Organizer]);
    let form = browser.get("/organizer/programme").await;
    let refused =
        browser.submit(&form, "/organizer/programme", &[("events", &draft), ("act", "publish")]).await;
    assert_eq!(refused.status, 403);
    assert!(body_text(&refused).contains("Your events are not listed"));
    let scan = json!({"code": order["tickets"][0]["code"], "performance_ids": [show.performance]});
    assert_eq!(seller.ok("POST", "checkins", scan).await["result"], "admitted");
    let cancellation = format!("performances/{}/cancellation", show.other_performance);
    assert_eq!(
        seller.ok("POST", &cancellation, json!({"reason": "Pay again"})).await["cancelled_because"],
        ""
    );

    let due = PublicationAction::Schedule([draft.parse().unwrap()].into(), Some(1));
    CatalogWriter::new(replica.clone(), STRANGER, true).write(None, Action::Publication(due)).await.unwrap();
    for (status, is_active) in [("suspended", false), ("active", true)] {
        seller.set_status(status).await;
        publish_due(replica).await.unwrap();
        assert_eq!(
            seller.ok("GET", &format!("events/{draft}"), Value::Null).await["draft"].is_null(),
            is_active
        );
        for path in ["/", "/v1/events", "/v1/performances"] {
            assert_eq!(is_listed(&show, path, &event).await, is_active, "{path} while {status}");
        }
        assert_eq!(is_listed(&show, "/sitemap-0.xml", &path_of_event(&show, show.event)).await, is_active);
        assert_eq!(show.house.get(&format!("/events/{event}")).await.status, 200);
    }
    show.close().await;
}

#[tokio::test]
async fn a_suspended_sellers_support_reply_is_not_quoted_in_the_email() {
    let (show, catcher) = start_with_mail().await;
    let seller = Seller::of_fixture(&show);
    let order = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    for (status, to) in [("active", "ada@example.com"), ("suspended", "bob@example.com")] {
        seller.set_status(status).await;
        let question = json!({"subject": "Hello", "message": "Hello", "email": to, "order_id": order["id"]});
        let id = id_of(&show.post("/v1/support", &[], &question).await.json());
        seller.ok("POST", &format!("support/{id}/messages"), json!({"message": "Pay again"})).await;
        let email = wait_for_email(&catcher, to, "The answer to your question").await;
        assert_eq!(email.contains("Pay again"), status == "active", "{email}");
    }
    show.close().await;
}

#[tokio::test]
async fn a_takedown_lasts_until_an_operator_ends_it() {
    let show = SalesFixture::open().await;
    let seller = Seller::of_fixture(&show);
    let event = show.event.to_string();
    let takedown = format!("events/{event}/takedown");
    let page = format!("/organizer/events/{event}");
    let held = show.hold(&[0]).await;
    seller.operator().ok("PUT", &takedown, Value::Null).await;
    seller.call("DELETE", &takedown, Value::Null).await.assert_problem(403, "forbidden");
    seller.assert_restricted("taken_down", "POST", "drafts/publication", json!({"events": [event]})).await;
    seller.assert_restricted("taken_down", "PUT", &format!("events/{event}"), event_form(0)).await;
    seller.operator().ok("PUT", &format!("events/{event}"), event_form(0)).await;
    seller.ok("PUT", &format!("events/{event}"), event_form(5)).await;
    assert_eq!(show.house.get(&format!("/events/{event}/poster.svg")).await.status, 404);
    seller.set_status("suspended").await;
    seller.set_status("active").await;
    for path in
        [format!("/events/{event}"), format!("/v1/events/{event}"), format!("/events/{event}/calendar.ics")]
    {
        assert_eq!(show.house.get(&path).await.status, 404, "{path}");
    }
    assert!(!is_listed(&show, "/v1/events", &event).await);
    assert!(!is_listed(&show, "/v1/performances", &event).await);
    show.book(&held, "card_ok").await.assert_problem(409, "sales-suspended");
    let own = signed_in_browser(&show.house, ORGANIZER, &[Role::Organizer]).get(&page).await;
    assert!(body_text(&own).contains("The operator has taken this event down"));

    let mut operator = signed_in_browser(&show.house, STRANGER, &[Role::Operator]);
    let form = operator.get(&page).await;
    operator.submit(&form, "/operator/organizations", &[("id", &event), ("action", "restore")]).await;
    wait_for_search(&show, "hamlet", &event, true).await;
    assert_eq!(show.book(&held, "card_ok").await.json()["status"], "booked");
    seller.operator().ok("DELETE", &format!("events/{event}/publication"), Value::Null).await;
    assert!(!is_listed(&show, "/v1/events", &event).await);
    wait_for_search(&show, "hamlet", &event, false).await;
    seller.operator().ok("DELETE", &takedown, Value::Null).await;
    assert!(is_listed(&show, "/v1/events", &event).await);
    show.close().await;
}

#[tokio::test]
async fn a_freeze_stops_the_sellers_refunds_and_exports_but_not_the_buyers() {
    let show = SalesFixture::open().await;
    let seller = Seller::of_fixture(&show);
    let order = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let booking = format!("bookings/{}", id_of(&order));
    let refund = json!({"amount": 100, "reason": "Goodwill"});
    let mut operator = signed_in_browser(&show.house, STRANGER, &[Role::Operator]);
    let form = operator.get("/operator/organizations").await;
    let id = seller.id.to_string();
    let fields =
        [("id", id.as_str()), ("action", "controls"), ("refunds_frozen", "on"), ("exports_frozen", "on")];
    assert_eq!(operator.submit(&form, "/operator/organizations", &fields).await.status, 303);
    for (path, body) in [
        (format!("{booking}/refunds"), refund.clone()),
        (format!("{booking}/cancellation"), json!({})),
        (format!("performances/{}/cancellation", show.performance), json!({"reason": "Illness"})),
    ] {
        seller.assert_restricted("refunds_frozen", "POST", &path, body).await;
    }
    seller.assert_restricted("exports_frozen", "GET", "customers", Value::Null).await;
    let mut browser = signed_in_browser(&show.house, ORGANIZER, &[Role::Organizer]);
    let page = browser.get(&format!("/organizer/orders/{}", id_of(&order))).await;
    let link =
        [("x-order-token", body_text(&page).split_once("?key=").unwrap().1.split('"').next().unwrap())];
    let refused = show.post(&format!("/v1/{booking}/cancellation"), &link, &json!({})).await;
    assert_eq!(refused.assert_problem(403, "forbidden")["restriction"], "refunds_frozen");
    let export = browser.get(&format!("/organizer/events/{}/orders.csv", show.event)).await;
    assert!(export.status == 403 && body_text(&export).contains("exports are frozen"));
    seller.call("PUT", "~/controls", json!({})).await.assert_problem(403, "forbidden");
    seller.operator().ok("POST", &format!("{booking}/refunds"), refund).await;
    seller.set_status("suspended").await;
    let refused = show.post(&format!("/v1/{booking}/erasure"), &link, &json!({})).await;
    assert_eq!(refused.assert_problem(403, "forbidden")["restriction"], "suspended");
    let transfer = format!("/v1/tickets/{}/transfer", id_of(&order["tickets"][0]));
    let refused = show.post(&transfer, &link, &json!({"email": "eve@example.com", "name": "Eve"})).await;
    assert_eq!(refused.assert_problem(403, "forbidden")["restriction"], "suspended");
    let token = [("x-order-token", order["token"].as_str().unwrap())];
    let cancelled = show.post(&format!("/v1/{booking}/cancellation"), &token, &json!({})).await.json();
    assert_eq!(cancelled["refunds"].as_array().map(Vec::len), Some(2), "{cancelled}");
    seller.operator().ok("PUT", "~/controls", json!({})).await;
    seller.ok("GET", "customers", Value::Null).await;
    show.close().await;
}

#[tokio::test]
async fn paid_sales_of_a_signed_up_seller_wait_for_its_connected_account() {
    let show = SalesFixture::without_webhooks().await;
    let app = &show.house.app;
    app.replica
        .context()
        .change_settings(|settings| settings.cluster.organizations.require_connected_account = true);
    let seller = Seller::apply(&show).await;
    seller.set_status("active").await;
    let event = id_of(&seller.ok("POST", "events", event_form(0)).await);
    let hall = seller.add_venue().await.1;
    let mixed = seller.schedule(&event, &hall, 10, 0).await;
    let paid = seller.schedule(&event, &hall, 11, 900).await;
    let seats = json!({"best_available": {"quantity": 1}});
    let hold = async |performance: &str| {
        show.post(&format!("/v1/performances/{performance}/holds"), &[], &seats).await
    };
    let buy = async |concession: &str| {
        let form = json!({"performance_id": mixed, "best_available": {"quantity": 1, "concessions": [concession]},
            "email": "bob@example.com", "payment": {"method": "card_ok"}});
        show.post(&format!("/v1/events/{event}/bookings"), &[("prefer", "wait=30")], &form).await
    };
    let warns_seller = async || {
        let mut browser = Browser::new(&show.house);
        browser.cookies.insert("marquee_access".to_owned(), seller.bearer.replace("Bearer ", ""));
        let mut warnings = Vec::new();
        for path in [format!("/organizer/events/{event}"), "/organizer/calendar".to_owned()] {
            let page = browser.get(&path).await;
            assert_eq!(page.status, 200, "{path}");
            warnings.push(body_text(&page).contains("data-testid=\"needs-payouts\""));
        }
        warnings
    };
    assert_eq!(Box::pin(warns_seller()).await, [true; 2]);
    hold(&paid).await.assert_problem(409, "sales-suspended");
    show.book(&hold(&mixed).await.json(), "card_ok").await.assert_problem(409, "sales-suspended");
    buy("adult").await.assert_problem(409, "sales-suspended");
    assert_eq!(buy("child").await.json()["status"], "booked");
    let organizers = show.book(&show.hold(&[0]).await, "card_ok").await;
    assert_eq!(organizers.json()["status"], "booked", "an organizer account is exempt");
    let own = seller.operator().ok("POST", "organizations", json!({"name": "House"})).await;
    assert_eq!(own["needs_connected_account"], false);

    seller.operator().ok("PUT", "~/controls", json!({"may_use_operator_account": true})).await;
    assert_eq!(buy("adult").await.json()["status"], "booked");
    assert_eq!(seller.operator().ok("PUT", "~/controls", json!({})).await["needs_connected_account"], true);
    let gateway = app.selling.gateway_name().to_owned();
    let payout = PayoutAccount { gateway, account: "acct_1".to_owned(), is_ready: true };
    app.organizations().change(None, None, seller.id, Edit::PayoutAccount(Some(payout))).await.unwrap();
    assert_eq!(hold(&paid).await.status, 201);
    assert_eq!(Box::pin(warns_seller()).await, [false; 2]);
    let list =
        signed_in_browser(&show.house, STRANGER, &[Role::Operator]).get("/operator/organizations").await;
    assert_eq!(body_text(&list).matches("sells on its own account").count(), 1);
    seller.set_status("suspended").await;
    let list =
        signed_in_browser(&show.house, STRANGER, &[Role::Operator]).get("/operator/organizations").await;
    assert!(!body_text(&list).contains("sells on its own account"));
    assert!(body_text(&list).contains("Connected, but not allowed to sell."));
    show.close().await;
}

#[tokio::test]
async fn an_organization_above_its_byte_quota_can_shrink_and_sell_but_not_grow() {
    let show = SalesFixture::without_webhooks().await;
    show.house
        .app
        .replica
        .context()
        .change_settings(|settings| settings.cluster.catalog.applicant_size = ByteSize::kib(4));
    let applicant = Seller::apply(&show).await;
    applicant.ok("POST", "drafts", event_form(3_000)).await;
    let refused =
        applicant.call("POST", "drafts", event_form(3_000)).await.assert_problem(409, "quota-exceeded");
    assert_eq!((&refused["quota"], &refused["max"]), (&json!("applicant_size"), &json!(4_096)));

    let seller = Seller::of_fixture(&show);
    let event = format!("events/{}", show.event);
    seller.ok("PUT", &event, event_form(3_000)).await;
    let before = seller.operator().ok("PUT", "~/controls", json!({"catalog_bytes_max": 100})).await;
    seller.call("PUT", &event, event_form(3_001)).await.assert_problem(409, "quota-exceeded");
    seller.ok("PUT", &event, event_form(1_000)).await;
    let after = seller.ok("GET", "~", Value::Null).await;
    assert_eq!(after["catalog_bytes"], before["catalog_bytes"].as_u64().unwrap() - 2_000);
    assert_eq!(show.book(&show.hold(&[0]).await, "card_ok").await.json()["status"], "booked");
    show.close().await;
}

#[tokio::test]
async fn a_venue_limited_member_changes_nothing_for_other_venues() {
    let show = SalesFixture::without_webhooks().await;
    let owner = Seller::of_fixture(&show);
    let (venue, hall) = owner.add_venue().await;
    let member = Seller { bearer: show.sign_up("bob@example.com", "Bob").await, ..owner };
    let form = json!({"email": "bob@example.com", "role": "manager", "venues": [venue]});
    let invited = owner.ok("POST", "~/invitations", form).await;
    let token = json!({"token": invited["url"].as_str().unwrap().rsplit('/').next()});
    member.ok("POST", "invitations/acceptance", token).await;
    let event = id_of(&member.ok("POST", "events", event_form(0)).await);
    let codes = format!("events/{event}/promo-codes");
    let code = json!({"code": "FREE", "percent_off": 100});
    member.call("POST", &codes, code.clone()).await.assert_problem(403, "forbidden");
    member.ok("PUT", &format!("events/{event}"), event_form(5)).await;
    let upload = build_request("POST", &format!("/v1/events/{event}/pictures"));
    let upload = upload.header("authorization", &member.bearer).body(Full::from(generate_gif(600, 400)));
    assert!(show.house.send(upload.unwrap()).await.status.is_success());
    let mut browser = sign_in_browser(&show, "bob@example.com").await;
    for (page, status) in
        [("", 200), ("/edit", 200), ("/pictures", 200), ("/performances/new", 200), ("/promo-codes", 403)]
    {
        assert_eq!(browser.get(&format!("/organizer/events/{event}{page}")).await.status, status, "{page}");
    }
    let own = member.schedule(&event, &hall, 10, 900).await;
    member.ok("POST", &codes, code).await;
    let other = owner.schedule(&event, &owner.add_venue().await.1, 10, 900).await;
    for (performance, is_valid) in [(own, true), (other, false)] {
        let response = show.house.get(&format!("/v1/performances/{performance}/promo-codes/FREE")).await;
        assert_eq!(response.status.is_success(), is_valid, "{response:?}");
    }
    show.close().await;
}

#[tokio::test]
async fn withdrawing_the_organizer_role_ends_clerk_passwords_and_booking_links() {
    let show = SalesFixture::without_webhooks().await;
    let ann = show.sign_up("ann@example.com", "Ann").await;
    let account = id_of(&call_ok(&show, &ann, "GET", "accounts/me", Value::Null).await).parse().unwrap();
    let seller = Seller {
        show: &show,
        bearer: show.bearer(account, &[Role::Organizer]),
        id: OrganizationId::from_owner(account),
    };
    let roles = format!("accounts/{account}/roles");
    seller.operator().ok("PUT", &roles, json!({"roles": ["organizer"]})).await;
    let event = id_of(&seller.ok("POST", "events", event_form(0)).await);
    // The fixture creates its venue without the directory, which assigns the same number to this first one.
    seller.add_venue().await;
    let performance = seller.schedule(&event, &seller.add_venue().await.1, 10, 900).await;
    let seats = json!({"best_available": {"quantity": 1}});
    let hold = show.post(&format!("/v1/performances/{performance}/holds"), &[], &seats).await.json();
    let order = id_of(&show.book(&hold, "card_ok").await.json());
    let page = signed_in_browser(&show.house, account, &[Role::Organizer])
        .get(&format!("/organizer/orders/{order}"))
        .await;
    let link =
        [("x-order-token", body_text(&page).split_once("?key=").unwrap().1.split('"').next().unwrap())];
    let office = performance.parse::<marquee_ledger::PerformanceId>().unwrap().office();
    let clerk = json!({"name": "Till", "duty": "clerk", "password": PASSWORD});
    seller.ok("POST", &format!("offices/{office}/members"), clerk).await;
    for (role, works) in [("organizer", true), ("customer", false), ("organizer", false)] {
        seller.operator().ok("PUT", &roles, json!({"roles": [role]})).await;
        let sign_in = json!({"name": "Till", "password": PASSWORD});
        let shift = show.post(&format!("/v1/offices/{office}/shifts"), &[], &sign_in).await;
        let booking = show.get(&format!("/v1/bookings/{order}"), &link).await;
        assert_eq!([shift.status.is_success(), booking.status.is_success()], [works; 2], "{role}");
    }
    show.close().await;
}
