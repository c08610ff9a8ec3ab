//! Access control for the organizer pages.

use marquee_state::accounts::Role;
use serde_json::json;

use crate::back_office::{organizer_browser, signed_in_browser};
use crate::fixtures::sales_fixture::{STRANGER, SalesFixture};
use crate::operations::administration::create_and_sign_in;
use crate::web::pages::{Browser, assert_page, body_text};

#[tokio::test]
async fn organizers_can_access_only_their_own_pages() {
    let show = SalesFixture::open().await;
    let event = show.event;
    let performance = show.performance;
    let booked = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let order = booked["id"].as_str().unwrap();
    let catalog = show.get(&format!("/v1/performances/{performance}"), &[]).await.json();
    let venue = catalog["venue"]["id"].as_str().unwrap();
    let own = [
        format!("/organizer/venues/{venue}"),
        format!("/organizer/venues/{venue}/balances"),
        format!("/organizer/venues/{venue}/reports"),
        format!("/organizer/venues/{venue}/reports.csv"),
        format!("/organizer/venues/{venue}/reports/distributor.csv"),
        format!("/organizer/venues/{venue}/balances?performance={performance}"),
        format!("/organizer/events/{event}"),
        format!("/organizer/events/{event}/edit"),
        format!("/organizer/events/{event}/orders"),
        format!("/organizer/events/{event}/series"),
        format!("/organizer/events/{event}/bulk-edit?upcoming=yes"),
        format!("/organizer/events/{event}/orders.csv"),
        format!("/organizer/events/{event}/performances.csv"),
        format!("/organizer/performances/{performance}/orders.csv"),
        format!("/organizer/events/{event}/performances/new"),
        format!("/organizer/performances/{performance}"),
        format!("/organizer/performances/{performance}/edit"),
        format!("/organizer/performances/{performance}/rules"),
        format!("/organizer/performances/{performance}/orders"),
        format!("/organizer/performances/{performance}/cancellation"),
        format!("/organizer/performances/{performance}/reschedule"),
        format!("/organizer/orders/{order}"),
        format!("/organizer/orders/{order}/refund"),
    ];
    let general = ["/organizer", "/organizer/venues", "/organizer/venues/new", "/organizer/events/new"];
    let all = general.map(str::to_owned).into_iter().chain(own.clone());
    let customer = create_and_sign_in(&show.house, "customer@example.org", None).await;
    for path in all {
        let guest = Browser::new(&show.house).get(&path).await;
        assert_eq!(guest.status, 303, "{path}");
        assert!(guest.header("location").starts_with("/sign-in?then=%2Forganizer"), "{path}");
        let mut browser = Browser::new(&show.house);
        browser.cookies.insert("marquee_access".to_owned(), customer.clone());
        let denied = browser.get(&path).await;
        if path == "/organizer" {
            assert_eq!(denied.header("location"), "/sell");
        } else {
            assert_page(&denied, 403, "You do not have permission to do this");
        }
        let page = organizer_browser(&show.house).get(&path).await;
        assert_eq!(page.status, 200, "{path}: {}", body_text(&page));
        assert!(path.ends_with(".csv") || body_text(&page).contains("data-testid=\"organize-link\""));
        let operator = signed_in_browser(&show.house, STRANGER, &[Role::Operator]).get(&path).await;
        assert_eq!(operator.status, 200, "{path}: operators see everything");
    }
    for path in own {
        let mut stranger = signed_in_browser(&show.house, STRANGER, &[Role::Organizer]);
        assert_page(&stranger.get(&path).await, 403, "You do not have permission to do this");
        // A valid CSRF token from the stranger's own form does not grant access.
        let form = stranger.get("/organizer/venues/new").await;
        let sent = stranger.submit(&form, &path, &[("reason", "mine"), ("hall", "hal_1")]).await;
        assert!([403, 404, 405].contains(&sent.status.as_u16()), "{path}: {}", body_text(&sent));
    }
    let performance = show.get(&format!("/v1/performances/{performance}"), &[]).await.json();
    assert_eq!((&performance["status"], &performance["version"]), (&json!("scheduled"), &json!(1)));
    show.close().await;
}

#[tokio::test]
async fn dashboard_shows_sales_and_switches_only_to_own_organizations() {
    let show = SalesFixture::open().await;
    show.book(&show.hold(&[0]).await, "card_ok").await;
    let mut browser = organizer_browser(&show.house);
    let shows_sale = |text: &str| {
        let week =
            text.split("data-testid=\"sales-week\"").nth(1).and_then(|rest| rest.split("</div>").next());
        week.is_some_and(|week| week.to_lowercase().contains("one ticket") || week.contains("1 ticket"))
    };
    let page =
        crate::back_office::poll_page(&mut browser, "/organizer", |page| shows_sale(body_text(page))).await;
    assert!(body_text(&page).contains("aria-current=\"true\" data-testid=\"dashboard-link\""));

    let own = marquee_ledger::OrganizationId::from_owner(STRANGER).to_string();
    let fields = [("organization", own.as_str())];
    assert_eq!(browser.submit(&page, "/organizer/switch", &fields).await.status, 403);
    let mut stranger = signed_in_browser(&show.house, STRANGER, &[Role::Organizer]);
    let form = stranger.get("/organizer").await;
    assert_eq!(stranger.submit(&form, "/organizer/switch", &fields).await.status, 303);
    assert_eq!(stranger.cookies.get("organization"), Some(&own));
    show.close().await;
}
