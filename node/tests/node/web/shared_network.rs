//! Visitors, staff and devices behind one IP address.

use marquee_config::RateLimit;
use marquee_state::accounts::Role;
use marquee_state::catalog::{Action, CreatedEntity};
use marquee_state::organizations::MemberRole;
use serde_json::json;

use crate::box_office::credentials::join;
use crate::checkout::visitor_quotas::behind_proxy;
use crate::fixtures::sales_fixture::{
    BUYER, HoldTerms, ORGANIZER, PASSWORD, STRANGER, SalesFixture, create_in_catalog, default_offer,
};
use crate::messaging::transactional_email::start_with_mail_settings;

const WIFI: (&str, &str) = ("x-forwarded-for", "203.0.113.9");
const TERMS: HoldTerms = HoldTerms { hold_ms: 600_000, ticket_limit: 0 };
const BURST: u32 = 5;

/// Repeats a request until it is rate limited.
async fn exhaust(show: &SalesFixture, path: &str, headers: &[(&str, &str)]) {
    for _request in 0..2 * BURST {
        if show.get(path, headers).await.status == 429 {
            return;
        }
    }
    panic!("{path} has no rate limit");
}

#[tokio::test]
async fn tills_and_doors_work_while_visitors_are_limited() {
    let mut settings = behind_proxy();
    settings.limits.per_address = RateLimit { per_minute: 1, burst: BURST };
    let show = SalesFixture::open_with(TERMS, settings).await;
    let id = show.performance.office();
    let office = format!("/v1/offices/{id}");
    let owner = show.bearer(ORGANIZER, &[Role::Organizer]);
    let owner = [WIFI, ("authorization", owner.as_str())];

    exhaust(&show, "/v1/events", &[WIFI]).await;
    show.get("/v1/events", &[WIFI, ("accept", "text/html")]).await.assert_problem(429, "rate-limited");
    let customer = show.bearer(BUYER, &[]);
    show.get("/v1/events", &[WIFI, ("authorization", customer.as_str())])
        .await
        .assert_problem(429, "rate-limited");
    let sheet = "/assets/current/site.css";
    for path in ["/", "/performances/any"] {
        let page = show.get(path, &[WIFI, ("accept", "text/html"), ("accept-language", "de")]).await;
        assert_eq!(page.status, 429);
        assert!(
            page.header("content-type").starts_with("text/html") && !page.header("retry-after").is_empty()
        );
        let html = String::from_utf8_lossy(&page.body);
        assert!(html.contains("Zu viele Versuche") && html.contains(sheet), "{html}");
    }
    assert!(show.get(sheet, &[WIFI]).await.header("content-type").starts_with("text/css"));

    for path in ["/door", "/door-worker.js", "/till", "/sign-in", "/session"] {
        assert!(show.get(path, &[WIFI]).await.status.is_success(), "{path}");
    }
    let clerk = json!({"name": "Kim", "duty": "clerk", "password": PASSWORD});
    assert!(show.post(&format!("{office}/members"), &owner, &clerk).await.status.is_success());
    let shift = json!({"name": "Kim", "password": PASSWORD});
    let shift = show.post(&format!("{office}/shifts"), &[WIFI], &shift).await.json();
    let key = format!("Bearer {}", shift["key"].as_str().unwrap());
    let till = [WIFI, ("authorization", key.as_str())];

    let guess = format!("Bearer mqk.{id}.1.abc");
    exhaust(&show, &office, &[WIFI, ("authorization", guess.as_str())]).await;
    for _request in 0..2 * BURST {
        assert_eq!(show.get(&office, &till).await.status, 200);
    }
    assert_eq!(show.get(&show.performance_path("seats"), &till).await.status, 200);
    assert_eq!(show.get(&office, &owner).await.status, 200);
    show.close().await;
}

#[tokio::test]
async fn till_renews_its_session_and_loads_seats_while_visitors_cannot() {
    let mut settings = behind_proxy();
    settings.limits.per_address = RateLimit { per_minute: 1, burst: BURST };
    let show = SalesFixture::open_with(TERMS, settings).await;
    let till = [WIFI, ("referer", "https://tickets.example.com/till?lang=de")];
    for path in ["/session".to_owned(), show.performance_path("seats")] {
        exhaust(&show, &path, &[WIFI]).await;
        assert!(show.get(&path, &till).await.status.is_success(), "{path}");
    }
    // The performance is unknown, so that the response ends.
    let stream = "/v1/performances/unknown/seats/stream";
    assert_eq!(show.get(stream, &[WIFI]).await.status, 429);
    assert_ne!(show.get(stream, &till).await.status, 429);
    show.get("/v1/events", &till).await.assert_problem(429, "rate-limited");
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_the_sellers_team_books_free_seats_beyond_the_quota() {
    let (show, _catcher) = start_with_mail_settings(behind_proxy()).await;
    let app = &show.house.app;
    let mut offer = default_offer(&TERMS, app.now_ms() + 7 * 86_400_000);
    offer.prices.iter_mut().for_each(|price| price.amount = 0);
    let hall = app.selling.performance(show.performance).unwrap().hall;
    let action = Action::CreatePerformance { key: None, event: show.event, event_owner: None, hall, offer };
    let CreatedEntity::Performance(id) = create_in_catalog(&show.house, action).await else { panic!() };
    let map = show.get(&format!("/v1/performances/{id}/seats"), &[]).await.json();
    let bookings = format!("/v1/events/{}/bookings", show.event);
    let order = |email: &str, quantity: u32| {
        json!({
            "performance_id": id.to_string(), "areas": [{"area": map["areas"][0]["id"], "quantity": quantity}],
            "payment": {"method": "card_ok"}, "email": email,
        })
    };
    // Guests can book 55 of the 110 seats.
    assert_eq!(show.post(&bookings, &[WIFI], &order("guest@example.com", 50)).await.status, 201);

    let token = show.sign_up("lee@example.com", "Lee").await;
    let lee = [WIFI, ("authorization", token.as_str())];
    let member = show.get("/v1/accounts/me", &lee).await.json()["id"].as_str().unwrap().parse().unwrap();
    for (seller, status) in [(STRANGER, 429), (ORGANIZER, 201)] {
        join(app, seller, member, MemberRole::Owner).await;
        assert_eq!(show.post(&bookings, &lee, &order("lee@example.com", 6)).await.status, status);
    }
    show.close().await;
}

#[tokio::test]
async fn only_the_sellers_team_holds_seats_beyond_the_unpaid_limit() {
    let mut settings = behind_proxy();
    settings.cluster.selling.places_per_address = 10;
    let show = SalesFixture::open_with(TERMS, settings).await;
    let map = show.get(&show.performance_path("seats"), &[]).await.json();
    let holds = show.performance_path("holds");
    let seats = json!({"areas": [{"area": map["areas"][0]["id"], "quantity": 10}]});
    assert_eq!(show.post(&holds, &[WIFI], &seats).await.status, 201);

    let token = show.sign_up("lee@example.com", "Lee").await;
    let lee = [WIFI, ("authorization", token.as_str())];
    let member = show.get("/v1/accounts/me", &lee).await.json()["id"].as_str().unwrap().parse().unwrap();
    join(&show.house.app, STRANGER, member, MemberRole::Owner).await;
    show.post(&holds, &lee, &seats).await.assert_problem(429, "too-much-unpaid");
    join(&show.house.app, ORGANIZER, member, MemberRole::Owner).await;
    assert_eq!(show.post(&holds, &lee, &seats).await.status, 201);
    show.close().await;
}
