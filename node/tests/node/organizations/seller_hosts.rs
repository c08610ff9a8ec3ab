//! The routes, cookies and sessions of a seller's own host name.

use std::time::Duration;

use http_body_util::Full;
use marquee_cluster::box_office::admission::admit_request;
use marquee_cluster::rpc::{HttpRequest, RpcRequest};
use marquee_http::routing::{AccessRule, RouteFlag};
use marquee_http::{App, routes};
use marquee_ledger::{AccountId, OrganizationId, PerformanceId};
use marquee_replication::{GroupId, NodeId};
use marquee_services::organizations::host_names::{host_of_seller, url_of_seller};
use marquee_state::accounts::Role;
use marquee_state::levels;
use serde_json::json;

use crate::fixtures::host_fixture::{give_host, remove_host};
use crate::fixtures::sales_fixture::{ORGANIZER, PASSWORD, STRANGER, SalesFixture};
use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::test_node::{TestResponse, build_request};
use crate::fixtures::three_nodes::ThreeNodeCluster;
use crate::operations::administration::create_and_sign_in;
use crate::operations::slow_commits::stall;
use crate::web::pages::{Browser, body_text, field_value};

/// The host of the fixtures' seller.
const OWN_HOST: &str = "own.test";
/// The host of a seller without events.
pub(crate) const OTHER_HOST: &str = "other.test";

async fn give_hosts(app: &App) {
    give_host(app, OrganizationId::from_owner(ORGANIZER), OWN_HOST).await;
    give_host(app, OrganizationId::from_owner(STRANGER), OTHER_HOST).await;
}

pub(crate) async fn give_hosts_in_cluster(cluster: &ThreeNodeCluster) {
    cluster.wait_until("hosts are supported", |app| app.replica.feature_level() >= levels::STOREFRONTS).await;
    give_hosts(cluster.town.app(1)).await;
    for id in [ORGANIZER, STRANGER].map(OrganizationId::from_owner) {
        cluster.wait_until("the host is known", |app| host_of_seller(&app.replica, id).is_some()).await;
    }
}

pub(crate) fn seller_url(app: &App, owner: AccountId) -> String {
    url_of_seller(&app.replica, OrganizationId::from_owner(owner), &app.shop_url()).unwrap()
}

async fn open_fixture() -> SalesFixture {
    let fixture = Box::pin(SalesFixture::without_webhooks()).await;
    give_hosts(&fixture.house.app).await;
    fixture
}

/// Submits a form of the page at `path`, and returns the target of the redirect.
async fn submit(browser: &mut Browser<'_>, path: &str, action: &str, fields: &[(&str, &str)]) -> String {
    let page = browser.get(path).await;
    assert_eq!(page.status, 200, "{path}: {}", body_text(&page));
    let response = browser.submit_once(&page, action, fields).await;
    assert_eq!(response.status, 303, "{action}: {}", body_text(&response));
    response.header("location").to_owned()
}

/// Returns the path of the checkout.
async fn hold(browser: &mut Browser<'_>, performance: PerformanceId) -> String {
    let seats = format!("/performances/{performance}");
    submit(browser, &seats, &format!("{seats}/hold"), &[("quantity", "1"), ("where", "")]).await
}

/// Returns the path of the booking, once it has a ticket.
async fn pay(browser: &mut Browser<'_>, checkout: &str) -> String {
    let buyer = [("method", "card_ok"), ("email", "ada@example.com"), ("name", "Ada")];
    let booking = submit(browser, checkout, checkout, &buyer).await;
    wait_for(browser, &booking, |page| body_text(page).contains("data-testid=\"qr\"")).await;
    booking
}

async fn wait_for(browser: &mut Browser<'_>, path: &str, is_ready: fn(&TestResponse) -> bool) {
    let polling = async {
        while !is_ready(&browser.get(path).await) {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    with_timeout(path, polling).await;
}

fn platform_browser<'f>(fixture: &'f SalesFixture, token: &str) -> Browser<'f> {
    let mut browser = Browser::new(&fixture.house);
    browser.cookies.insert("marquee_access".to_owned(), token.replace("Bearer ", ""));
    browser
}

/// Starts in `shop`, confirms in `platform`, and returns the path with the code.
async fn request_code(app: &App, shop: &mut Browser<'_>, platform: &mut Browser<'_>, then: &str) -> String {
    let start = shop.get("/sign-in").await;
    let onward = platform.get(start.header("location").strip_prefix(&app.shop_url()).unwrap()).await;
    let page = platform.follow(&onward).await;
    let action = onward.header("location").split('?').next().unwrap();
    let browser = field_value(&page, "browser");
    let back = platform.submit_once(&page, action, &[("browser", browser.as_str()), ("then", then)]).await;
    let location = back.header("location");
    let (origin, path) = location.split_at(location.find("/sign-in/return").unwrap());
    assert!(page.header("content-security-policy").contains(&format!("form-action {origin} ")));
    path.to_owned()
}

async fn sign_in<'f>(fixture: &'f SalesFixture, host: &'f str, platform: &mut Browser<'_>) -> Browser<'f> {
    let mut shop = Browser::on_host(&fixture.house.address, host);
    let path = request_code(&fixture.house.app, &mut shop, platform, "/bookings").await;
    assert_eq!(shop.get(&path).await.header("location"), "/bookings");
    assert!(is_signed_in(&mut shop).await);
    shop
}

async fn is_signed_in(browser: &mut Browser<'_>) -> bool {
    body_text(&browser.get("/bookings").await).contains("data-testid=\"sign-out\"")
}

#[tokio::test]
async fn every_route_is_refused_or_limited_to_the_seller() {
    let fixture = open_fixture().await;
    let app = &fixture.house.app;
    let token = create_and_sign_in(&fixture.house, "ada@example.com", Some(Role::Operator)).await;
    let mut platform = platform_browser(&fixture, &token);
    let paid = hold(&mut platform, fixture.performance).await;
    let booking = pay(&mut platform, &paid).await;
    let order: marquee_ledger::OrderId = booking.replace("/bookings/", "").parse().unwrap();
    let checkout = hold(&mut platform, fixture.performance).await;
    let mut shop = sign_in(&fixture, OTHER_HOST, &mut platform).await;
    for route in routes::ALL {
        let id = match route.path.split("/{id}").next().unwrap().rsplit('/').next().unwrap() {
            "bookings" => order.to_string(),
            "tickets" => order.ticket(0).to_string(),
            "checkout" => checkout.replace("/checkout/", ""),
            "events" => fixture.event.to_string(),
            "venues" => app.selling.performance(fixture.performance).unwrap().venue.to_string(),
            "sellers" => OrganizationId::from_owner(ORGANIZER).to_string(),
            _others => fixture.performance.to_string(),
        };
        let slug = app.replica.catalog_cache().read().storefront_slug(OrganizationId::from_owner(ORGANIZER));
        let path = route.path.replace("{id}", &id).replace("{slug}", &slug).replace(['{', '}', '*'], "");
        let response = shop.send(route.method.as_str(), &path, "").await;
        if route.has(RouteFlag::SellerHost) {
            assert!(matches!(route.who, AccessRule::Anyone | AccessRule::Holder), "{route:?}");
            let names_object = route.path.contains("{id}") || route.path.contains("{slug}");
            assert!(response.status == 404 || !names_object, "{path}: {response:?}");
            let body = String::from_utf8_lossy(&response.body);
            assert!(!body.contains("type=\"password\""), "{path}");
            assert!(names_object || !body.contains(&booking), "{path}");
        } else if route.method.is_safe() && !route.is_api() {
            assert_eq!(response.header("location"), format!("{}{path}", app.shop_url()));
        } else {
            response.assert_problem(404, "not-found");
        }
    }
    assert!(is_signed_in(&mut shop).await);
    fixture.close().await;
}

#[tokio::test]
async fn a_guest_pays_for_a_basket() {
    let fixture = open_fixture().await;
    let mut shop = Browser::on_host(&fixture.house.address, OWN_HOST);
    for performance in [fixture.performance, fixture.other_performance] {
        let checkout = hold(&mut shop, performance).await;
        assert_eq!(shop.get(&checkout).await.status, 200);
    }
    let basket = shop.get("/basket").await;
    let page = shop.follow(&basket).await;
    let holds = field_value(&page, "holds");
    let form =
        [("holds", holds.as_str()), ("method", "card_ok"), ("email", "ada@example.com"), ("name", "Ada")];
    let paid = shop.submit_once(&page, basket.header("location"), &form).await;
    assert_eq!(body_text(&shop.follow(&paid).await).matches("data-testid=\"purchase-date\"").count(), 2);
    fixture.close().await;
}

#[tokio::test]
async fn cookies_and_tokens_work_only_on_the_host_that_issued_them() {
    let fixture = open_fixture().await;
    let address = &fixture.house.address;
    let mut platform = platform_browser(&fixture, &fixture.sign_up("ada@example.com", "Ada").await);
    let mut guest = Browser::on_host(address, OWN_HOST);
    let paid = hold(&mut guest, fixture.performance).await;
    let booking = pay(&mut guest, &paid).await;
    let checkout = hold(&mut guest, fixture.performance).await;
    let mut buyer = sign_in(&fixture, OWN_HOST, &mut platform).await;
    for (host, is_valid) in
        [(OWN_HOST, true), ("OWN.test.:1", true), (OTHER_HOST, false), ("localhost", false)]
    {
        let mut copy = Browser::on_host(address, host);
        copy.cookies = guest.cookies.clone();
        for path in [&checkout, &booking] {
            assert_eq!(copy.get(path).await.status == 200, is_valid, "{host}{path}");
        }
        copy.cookies = buyer.cookies.clone();
        assert_eq!(is_signed_in(&mut copy).await, is_valid, "{host}");
    }
    guest.cookies = platform.cookies.clone();
    assert!(!is_signed_in(&mut guest).await);
    let page = buyer.get("/bookings").await;
    assert_eq!(platform.submit_once(&page, "/sign-out", &[]).await.status, 403);

    let origin = seller_url(&fixture.house.app, ORGANIZER);
    let request = build_request("POST", "/language").header("origin", origin).body(Full::from("lang=de"));
    assert_eq!(fixture.house.send(request.unwrap()).await.status, 403);
    let claimed = format!("{} http://{OWN_HOST}", OrganizationId::from_owner(ORGANIZER));
    assert_eq!(fixture.get("/sign-in", &[("marquee-seller-host", claimed.as_str())]).await.status, 200);
    fixture.close().await;
}

#[tokio::test]
async fn a_booking_link_reaches_no_other_booking_of_its_buyer() {
    let fixture = open_fixture().await;
    let mut shop = Browser::on_host(&fixture.house.address, OWN_HOST);
    let mut platform = Browser::new(&fixture.house);
    let checkout = hold(&mut shop, fixture.performance).await;
    let own = pay(&mut shop, &checkout).await;
    let checkout = hold(&mut platform, fixture.performance).await;
    let other = pay(&mut platform, &checkout).await;
    let page = shop.get(&own).await;
    let key = body_text(&page).split_once("?key=").unwrap().1.split(['"', '<']).next().unwrap();
    for (booking, status) in [(&own, 200), (&other, 404)] {
        assert_eq!(fixture.get(&format!("/v1{booking}"), &[("x-order-token", key)]).await.status, status);
    }

    let mut seller = Browser::new(&fixture.house);
    seller.get(&format!("{own}?key={key}")).await;
    assert!(!body_text(&seller.get("/bookings").await).contains(&other));
    let erasure = format!("{own}/erasure");
    let review = seller.get(&erasure).await;
    let stored = || {
        fixture
            .house
            .app
            .selling
            .order_with_receipt(other.replace("/bookings/", "").parse().unwrap())
            .unwrap()
            .unwrap()
            .order
    };
    let before = stored();
    assert_eq!(seller.submit_once(&review, &erasure, &[]).await.status, 200);
    assert_eq!(stored(), before);
    fixture.close().await;
}

#[tokio::test]
async fn a_code_gives_only_its_browser_a_session_without_staff_rights() {
    let fixture = open_fixture().await;
    let token = create_and_sign_in(&fixture.house, "ada@example.com", Some(Role::Operator)).await;
    let mut platform = platform_browser(&fixture, &token);
    let mut shop = Browser::on_host(&fixture.house.address, OWN_HOST);
    let checkout = hold(&mut shop, fixture.performance).await;
    let path = request_code(&fixture.house.app, &mut shop, &mut platform, "//elsewhere.test").await;
    for host in [OWN_HOST, OTHER_HOST] {
        assert_eq!(Browser::on_host(&fixture.house.address, host).get(&path).await.status, 410);
    }
    assert_eq!(shop.get(&path).await.header("location"), "/");
    assert_eq!(shop.get(&path).await.status, 410, "a code works once");
    let stalled = stall(&fixture.house.app.replica).await;
    assert_eq!(shop.get(&path).await.status, 410, "also while its uses cannot be counted");
    drop(stalled);
    let own = pay(&mut shop, &checkout).await;
    assert!(body_text(&platform.get("/bookings").await).contains("/bookings/ord_"));
    assert!(body_text(&shop.get("/bookings").await).contains(&own));
    let mut other_shop = sign_in(&fixture, OTHER_HOST, &mut platform).await;
    assert!(!body_text(&other_shop.get("/bookings").await).contains(&own));

    let mut guest = Browser::new(&fixture.house);
    let checkout = hold(&mut guest, fixture.performance).await;
    let foreign = pay(&mut guest, &checkout).await;
    assert_eq!(platform.get(&foreign).await.status, 200);
    assert_eq!(shop.get(&foreign).await.status, 404);
    fixture.close().await;
}

#[tokio::test]
async fn a_session_ends_with_the_password_the_host_or_a_sign_out() {
    let fixture = open_fixture().await;
    let app = &fixture.house.app;
    let seller = OrganizationId::from_owner(ORGANIZER);
    let bearer = fixture.sign_up("ada@example.com", "Ada").await;
    let mut platform = platform_browser(&fixture, &bearer);

    let mut shop = sign_in(&fixture, OWN_HOST, &mut platform).await;
    let change = json!({"password": "battery staple", "current_password": PASSWORD});
    let headers = [("authorization", bearer.as_str()), ("if-match", "*")];
    assert_eq!(fixture.send("PATCH", "/v1/accounts/me", &headers, &change).await.status, 200);
    assert!(!is_signed_in(&mut shop).await);

    let mut shop = sign_in(&fixture, OWN_HOST, &mut platform).await;
    remove_host(app, seller).await;
    assert_eq!(shop.get("/sign-in").await.header("location"), format!("{}/sign-in", app.shop_url()));
    give_host(app, seller, OWN_HOST).await;
    assert!(!is_signed_in(&mut shop).await);

    let mut shop = sign_in(&fixture, OWN_HOST, &mut platform).await;
    let copied = shop.cookies.clone();
    let page = shop.get("/bookings").await;
    assert!(page.header("content-security-policy").contains(&format!("form-action {}/", app.shop_url())));
    let offer = submit(&mut shop, "/bookings", "/sign-out", &[]).await;
    assert!(!is_signed_in(&mut shop).await && is_signed_in(&mut platform).await);
    submit(&mut platform, offer.strip_prefix(&app.shop_url()).unwrap(), "/sign-out", &[]).await;
    shop.cookies = copied;
    assert!(!is_signed_in(&mut shop).await && !is_signed_in(&mut platform).await);
    fixture.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_guest_waits_buys_exchanges_and_cancels_through_another_node() {
    let cluster = ThreeNodeCluster::open().await;
    let on_sale = cluster.put_on_sale_in(2, 1).await;
    give_hosts_in_cluster(&cluster).await;
    let app = cluster.town.app(3);
    let address = cluster.town.address(3);
    let target = app.selling.performance(on_sale.performance).unwrap();
    let body = json!({
        "event_id": target.event.to_string(), "hall_id": target.hall.to_string(), "starts_at": "2099-12-05T19:30",
        "currency": "USD", "prices": [{"category": "best", "amount": 1_000}], "allows_exchange": true,
    });
    let created = cluster.send(1, "POST", "/v1/performances", &body).await;
    assert_eq!(created.status, 201, "{created:?}");
    let first: PerformanceId = created.json()["id"].as_str().unwrap().parse().unwrap();
    cluster
        .wait_until("the performance is known", |app| app.selling.performance_details(first).is_some())
        .await;
    let for_guests = json!({"require_account": false});
    let room = cluster.send(1, "PUT", &format!("/v1/performances/{first}/waiting-room"), &for_guests).await;
    assert_eq!(room.status, 200, "{room:?}");

    let mut guest = Browser::on_host(&address, OWN_HOST);
    let queue = format!("/performances/{first}/queue");
    wait_for(&mut guest, &queue, |page| page.status == 200).await;
    submit(&mut guest, &queue, &queue, &[]).await;
    wait_for(&mut guest, &queue, |page| page.status == 303).await;
    for part in ["seats", "seats/status", "seats/geometry"] {
        assert_eq!(guest.get(&format!("/v1/performances/{first}/{part}")).await.status, 200, "{part}");
    }
    let checkout = hold(&mut guest, first).await;
    let booking = pay(&mut guest, &checkout).await;
    let id = booking.replace("/bookings/", "").parse().unwrap();
    let orders = app.replica.context().orders(app.replica.id(), &[id]).await.unwrap();
    assert_eq!(orders[0].0.choice.return_url, format!("{}/bookings/", seller_url(app, ORGANIZER)));
    assert_eq!(guest.get(&format!("{booking}?back=yes")).await.status, 200);

    let exchange = format!("{booking}/exchange?performance={}&ticket=0&map=yes", target.id);
    let checkout = submit(&mut guest, &exchange, &exchange, &[("where", ""), ("concession", "adult")]).await;
    let booking = pay(&mut guest, &checkout).await;
    let cancel = format!("{booking}/cancel");
    let ticket = field_value(&guest.get(&cancel).await, "ticket");
    let review = format!("{cancel}?review=yes&ticket={ticket}");
    let canceled = submit(&mut guest, &review, &cancel, &[("tickets", ticket.as_str())]).await;
    assert!(body_text(&guest.get(&canceled).await).contains("data-status=\"cancelled\""));
    cluster.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_confined_box_office_sells_on_a_sellers_host_only_through_a_full_node() {
    let cluster = ThreeNodeCluster::with_confined().await;
    let on_sale = cluster.put_on_sale_in(3, 1).await;
    give_hosts_in_cluster(&cluster).await;
    let app = cluster.town.app(1);
    let [full, office] = [1, 3].map(|node| cluster.town.address(node));
    let mut shop = Browser::on_host(&full, OWN_HOST);
    let checkout = hold(&mut shop, on_sale.performance).await;
    pay(&mut shop, &checkout).await;

    let mut platform = Browser::on_host(&full, "localhost");
    platform.cookies.insert("marquee_access".to_owned(), cluster.town.operator_token().to_owned());
    let path = request_code(app, &mut shop, &mut platform, "/bookings").await;
    assert_eq!(shop.get(&path).await.header("location"), "/bookings");
    let checkout = hold(&mut shop, on_sale.performance).await;
    let booking = pay(&mut shop, &checkout).await;
    let page = shop.get(&booking).await;
    assert!(body_text(&page).contains("data-testid=\"sign-out\""));
    let redirect = format!("form-action {}/continue/", app.shop_url());
    assert_eq!(
        page.header("content-security-policy").matches(&redirect).count(),
        2,
        "signing out needs both policies"
    );

    let storefront = format!("/s/{}", OrganizationId::from_owner(ORGANIZER));
    assert_eq!(Browser::on_host(&office, "localhost").get(&storefront).await.status, 200);
    let direct = Browser::on_host(&office, OWN_HOST).get(&storefront).await;
    assert_eq!(direct.header("location"), format!("{}{storefront}", cluster.town.app(3).shop_url()));

    let forwarded = RpcRequest::Http(HttpRequest {
        method: "GET".to_owned(),
        target: "/bookings".to_owned(),
        headers: vec![("Marquee-Seller-Host".to_owned(), OTHER_HOST.into())],
        body: bytes::Bytes::new(),
        client: office.ip(),
    });
    let view = app.replica.context().views.current();
    let admitted = admit_request(&view, app.replica.catalog_cache(), NodeId(3), GroupId(1), forwarded);
    assert!(matches!(admitted, Some(RpcRequest::Http(request)) if request.headers.is_empty()));
    cluster.close().await;
}
