//! Campaigns from the landing URL to the sales report, and the widget's prices.

use std::time::Duration;

use axum::http::{HeaderMap, header};
use marquee_http::extract::campaigns::visitor_campaign;
use marquee_ledger::reports::campaigns::Campaign;
use marquee_ledger::{Command, OrganizationId, Request};
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::back_office::organizer_browser;
use crate::checkout::page::{add_performance, assert_shows};
use crate::fixtures::host_fixture::give_host;
use crate::fixtures::sales_fixture::{ORGANIZER, STRANGER, SalesFixture};
use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::test_node::TestResponse;
use crate::organizations::branding::open_branded_sale;
use crate::organizations::storefronts::path_of_event;
use crate::waitlist::hold_all_seats;
use crate::web::pages::{Browser, body_text};

/// Opens `landing_url` in a new browser, and buys two seats for $90.00.
async fn buy_after_landing(show: &SalesFixture, landing_url: &str) {
    buy_on_host(show, "localhost", landing_url).await;
}

async fn buy_on_host(show: &SalesFixture, host: &str, landing_url: &str) {
    let mut browser = Browser::on_host(&show.house.address, host);
    let seats = format!("/performances/{}", show.performance);
    assert_eq!(browser.get(landing_url).await.status, 200);
    let page = browser.get(&seats).await;
    let held = browser.submit_once(&page, &format!("{seats}/hold"), &[("quantity", "2")]).await;
    let page = browser.follow(&held).await;
    // A seller's host encrypts its cookies with a new nonce each time, so a repeat could not be compared.
    let buyer = [("method", "card_ok"), ("email", "ada@example.com"), ("name", "Ada")];
    let paid = browser.submit_once(&page, held.header("location"), &buyer).await;
    let order = paid.header("location").strip_prefix("/bookings/").unwrap().parse().unwrap();
    show.house.app.selling.await_payment(order, Duration::from_secs(30)).await.unwrap();
}

/// Buys one seat for $45.00.
async fn buy_by_api(show: &SalesFixture, campaign: &Value) -> TestResponse {
    let body = json!({
        "performance_id": show.performance, "best_available": {"quantity": 1}, "payment": {"method": "card_ok"},
        "email": "ada@example.com", "campaign": campaign,
    });
    show.post(&format!("/v1/events/{}/bookings", show.event), &[("prefer", "wait=30")], &body).await
}

/// Returns the report's only currency, once all sales are counted.
async fn sales_report(show: &SalesFixture, query: &str) -> Value {
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let counted = async {
        loop {
            let report =
                show.get(&format!("/v1/analytics?{query}"), &[("authorization", &bearer)]).await.json();
            if report["is_partial"] == false {
                return report["currencies"][0].clone();
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    with_timeout("the sales are counted", counted).await
}

#[tokio::test]
async fn a_landing_url_reaches_the_report_and_the_exports_as_text() {
    let show = Box::pin(SalesFixture::open()).await;
    let query =
        format!("utm_source=%3D1%2B1&utm_campaign=%3Cb%3EFr%C3%BChling%0A&utm_term={}", "x".repeat(300));
    Box::pin(buy_after_landing(&show, &format!("/events/{}?{query}", show.event))).await;
    Box::pin(buy_after_landing(&show, &format!("/events/{}", show.event))).await;
    let report = sales_report(&show, "").await;
    let expected = json!([{
        "utm_source": "=1+1", "utm_medium": "", "utm_campaign": "<b>Frühling", "orders": 1, "tickets": 2, "net": 9_000,
    }]);
    assert_eq!((&report["campaigns"], &report["net"]), (&expected, &json!(18_000)));

    let mut organizer = organizer_browser(&show.house);
    let page = organizer.get(&format!("/organizer/analytics?performance={}", show.performance)).await;
    assert_shows(&page, 200, &["Frühling", "Tickets sold, including canceled"]);
    assert!(!body_text(&page).contains("<b>Frühling"));
    let table = organizer.get("/organizer/analytics.csv?per=campaign").await;
    assert_shows(&table, 200, &["\r\n<b>Frühling,'=1+1,,USD,1,2,90.00\r\n"]);
    let orders = organizer.get("/organizer/orders.csv?per=order").await;
    assert_shows(&orders, 200, &[&format!(",'=1+1,,<b>Frühling,{},,,0.00,0.00,\r\n", "x".repeat(100))]);
    show.close().await;
}

#[tokio::test]
async fn another_sellers_campaign_is_not_credited() {
    let show = Box::pin(SalesFixture::open()).await;
    let rival = show.bearer(STRANGER, &[Role::Organizer]);
    let event = show
        .post("/v1/events", &[("authorization", &rival)], &json!({"kind": "concert", "title": "Rival"}))
        .await;
    let landing_url = format!("/events/{}?utm_source=rival", event.json()["id"].as_str().unwrap());
    Box::pin(buy_after_landing(&show, &landing_url)).await;
    assert_eq!(sales_report(&show, "").await["campaigns"], json!([]));
    Box::pin(buy_after_landing(&show, "/?utm_source=site")).await;
    assert_eq!(sales_report(&show, "").await["campaigns"][0]["utm_source"], "site");
    show.close().await;
}

#[tokio::test]
async fn campaigns_count_in_a_storefront_and_on_a_sellers_host() {
    let show = Box::pin(SalesFixture::open()).await;
    Box::pin(buy_after_landing(&show, &format!("{}?utm_source=poster", path_of_event(&show, show.event))))
        .await;
    assert_eq!(sales_report(&show, "").await["campaigns"][0]["orders"], 1);
    give_host(&show.house.app, OrganizationId::from_owner(ORGANIZER), "own.test").await;
    Box::pin(buy_on_host(&show, "own.test", "/?utm_source=poster")).await;
    assert_eq!(sales_report(&show, "").await["campaigns"][0]["orders"], 2);
    show.close().await;
}

#[tokio::test]
async fn a_cached_page_has_no_trace_of_a_campaign() {
    let show = Box::pin(SalesFixture::open()).await;
    let landing = show.get("/help?utm_source=newsletter&gclid=1", &[]).await;
    assert!(landing.header("set-cookie").contains("; Path=/checkout;"));
    assert_eq!(landing.header("cache-control"), "private, no-cache");
    for url in ["/help", "/help?fbclid=2"] {
        let page = show.get(url, &[]).await;
        assert_eq!((page.header("set-cookie"), body_text(&page)), ("", body_text(&landing)));
        assert!(page.header("cache-control").starts_with("public"));
    }
    show.close().await;
}

#[tokio::test]
async fn global_privacy_control_prevents_the_cookie_and_ignores_an_earlier_one() {
    let show = Box::pin(SalesFixture::open()).await;
    let landing = show.get("/help?utm_source=newsletter", &[]).await;
    let opted_out = show.get("/help?utm_source=newsletter", &[("sec-gpc", "1")]).await;
    assert_eq!((opted_out.header("set-cookie"), body_text(&opted_out)), ("", body_text(&landing)));
    assert_eq!(opted_out.header("cache-control"), "private, no-cache");

    let (cookie, attributes) = landing.header("set-cookie").split_once("; ").unwrap();
    assert_eq!(attributes, "Path=/checkout; HttpOnly; SameSite=Lax");
    let mut headers = HeaderMap::new();
    headers.insert(header::COOKIE, cookie.parse().unwrap());
    for (signal, is_counted) in [("0", true), ("1", false)] {
        headers.insert("sec-gpc", signal.parse().unwrap());
        assert_eq!(visitor_campaign(&show.house.app, &headers, show.performance).is_some(), is_counted);
    }
    show.close().await;
}

#[tokio::test]
async fn a_campaign_agrees_with_the_totals_after_an_exchange_a_refund_and_an_erasure() {
    let show = Box::pin(SalesFixture::open()).await;
    assert_eq!(buy_by_api(&show, &json!({"utm_source": "x".repeat(101)})).await.status, 422);
    let old = buy_by_api(&show, &json!({"utm_source": "app", "utm_content": "subscriber-17"})).await.json();
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let seller = [("authorization", bearer.as_str())];
    let selection = json!({"best_available": {"quantity": 1, "concessions": ["child"]}});
    let exchange = json!({"performance_id": show.other_performance, "selection": selection});
    let path = format!("/v1/bookings/{}/exchanges", old["id"].as_str().unwrap());
    let hold = show.post(&path, &seller, &exchange).await.json();
    let checkout =
        json!({"hold_id": hold["id"], "hold_token": hold["token"], "campaign": {"utm_source": "later"}});
    let new = show.post("/v1/bookings", &[], &checkout).await.json();
    let id = new["id"].as_str().unwrap();
    let refund = show
        .post(&format!("/v1/bookings/{id}/refunds"), &seller, &json!({"amount": 500, "reason": "Late"}))
        .await;
    assert!(refund.status.is_success(), "{refund:?}");

    let replica = &show.house.app.replica;
    let order = id.parse().unwrap();
    let stored = || replica.snapshot().unwrap().ledger().unwrap().order_campaign(order).unwrap();
    assert_eq!(stored(), Campaign::new(["app", "", "", "", "subscriber-17"]));
    let command = Command::Anonymise { orders: vec![order], account: None, erasure: None };
    replica.submit_ledger(Request { key: None, command }).await.unwrap().result.unwrap();
    assert_eq!(stored(), Campaign::new(["app", "", "", "", ""]));

    let expected = json!([{"utm_source": "app", "utm_medium": "", "utm_campaign": "", "orders": 1, "tickets": 1, "net": 1_500}]);
    for query in ["", "from=2020-01-01", &format!("event={}", show.event)] {
        let report = sales_report(&show, query).await;
        assert_eq!(report["campaigns"], expected, "{query}");
        assert_eq!((&report["tickets"], &report["net"]), (&json!(1), &json!(1_500)));
    }
    assert_eq!(sales_report(&show, "to=2020-01-01").await["campaigns"], json!([]));
    show.close().await;
}

#[tokio::test]
async fn the_widget_shows_prices_and_leads_to_the_storefront() {
    let show = Box::pin(SalesFixture::open()).await;
    add_performance(&show, &json!({"on_sale_from": "2099-01-05T10:00"})).await;
    let venue = show.house.app.selling.performance(show.performance).unwrap().venue;
    let page = show.get(&format!("/embed/venues/{venue}?utm_source=newsletter"), &[]).await;
    assert_shows(&page, 200, &["from $15", "showtime open", "showtime soon", "On sale ", "href=\"/s/"]);
    assert!(!body_text(&page).contains("Marquee") && !body_text(&page).contains("newsletter"));
    assert_eq!(page.header("set-cookie"), "");
    show.close().await;
}

#[tokio::test]
async fn the_widget_has_the_sellers_brand_and_marks_a_sold_out_performance() {
    let show = Box::pin(open_branded_sale()).await;
    give_host(&show.house.app, OrganizationId::from_owner(ORGANIZER), "own.test").await;
    Box::pin(hold_all_seats(&show)).await;
    let venue = show.house.app.selling.performance(show.performance).unwrap().venue;
    let page = show.get(&format!("/embed/venues/{venue}"), &[]).await;
    assert_shows(&page, 200, &["Riverside</span>", ",#ffff00)", "://own.test", "showtime full", "Sold out"]);
    show.close().await;
}
