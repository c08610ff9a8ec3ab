//! Offering and buying gift cards and passes.

use std::process::Command;
use std::time::Duration;

use marquee_config::Retention;
use marquee_ledger::{OrganizationId, VenueId};
use marquee_services::privacy::retention::{ReceiptCursors, apply_retention};
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::back_office::{expect_redirect, organizer_browser};
use crate::fixtures::host_fixture::give_host;
use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::messaging::transactional_email::{start_with_mail, wait_for_email};
use crate::web::pages::{Browser, assert_page, body_text};
use crate::webhooks;
use crate::webhooks::MockEndpoint;

const MESSAGE: &str = "For <b>Zoe</b>";

fn venue_of(show: &SalesFixture) -> VenueId {
    show.house.app.selling.performance(show.performance).unwrap().venue
}

pub(crate) fn gift_card() -> Value {
    json!({"name": "Gift card", "currency": "USD", "gift_card": {"min_amount": 1000, "max_amount": 20_000}})
}

async fn as_seller(show: &SalesFixture, method: &str, path: &str, body: &Value) -> TestResponse {
    show.send(method, path, &[("authorization", &show.bearer(ORGANIZER, &[Role::Organizer]))], body).await
}

/// Returns the new product's id.
pub(crate) async fn offer(show: &SalesFixture, product: &Value) -> String {
    let created =
        as_seller(show, "POST", &format!("/v1/venues/{}/card-products", venue_of(show)), product).await;
    assert_eq!(created.status, 201, "{created:?}");
    created.json()["id"].as_str().unwrap().to_owned()
}

async fn hold(show: &SalesFixture, product: &str) -> TestResponse {
    show.post(
        &format!("/v1/card-products/{product}/holds"),
        &[],
        &json!({"amount": 3000, "message": MESSAGE}),
    )
    .await
}

pub(crate) fn pdf_text(response: &TestResponse) -> String {
    assert_eq!(response.header("content-type"), "application/pdf", "{response:?}");
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), &response.body).unwrap();
    String::from_utf8(Command::new("pdftotext").arg(file.path()).arg("-").output().unwrap().stdout).unwrap()
}

/// An undated performance starts in the year 9000, and its id leads to no page.
fn assert_no_show(text: &str, product: &str) {
    for invented in [", 9000", "9000-0", format!("/performances/{product}").as_str()] {
        assert!(!text.contains(invented), "{invented} in {text}");
    }
}

#[tokio::test]
async fn a_seller_offers_a_card_and_a_guest_buys_it_without_javascript() {
    let (show, catcher) = start_with_mail().await;
    let venue = venue_of(&show);
    let mut seller = organizer_browser(&show.house);
    let path = format!("/organizer/venues/{venue}/card-products");
    let form = seller.get(&path).await;
    let fields = [
        ("name", "Gift card"),
        ("currency", "USD"),
        ("min_amount", "10"),
        ("max_amount", "200"),
        ("on_sale", "true"),
    ];
    expect_redirect(&seller.submit(&form, &path, &fields).await);
    let listed = show.get(&format!("/v1/venues/{venue}/card-products"), &[]).await.json();
    let [product] = listed["items"].as_array().unwrap().as_slice() else { panic!("{listed}") };
    let product = product["id"].as_str().unwrap();

    let mut guest = Browser::new(&show.house);
    let path = format!("/venues/{venue}/gift-cards");
    assert!(body_text(&guest.get(&format!("/venues/{venue}")).await).contains(&path));
    let shop = guest.get(&path).await;
    let choice =
        |amount| [("product", product), ("other_amount", amount), ("quantity", "1"), ("message", MESSAGE)];
    let rejected = guest.submit(&shop, &path, &choice("9.99")).await;
    assert_page(&rejected, 422, "Gift cards");
    assert!(body_text(&rejected).contains("Enter an amount") && body_text(&rejected).contains("Zoe"));
    let held = guest.submit(&rejected, &path, &choice("37.50")).await;
    let checkout = guest.follow(&held).await;
    let buyer = [("email", "eve@example.com"), ("name", "Eve"), ("method", "card_ok")];
    let paid = guest.submit(&checkout, held.header("location"), &buyer).await;
    let email = wait_for_email(&catcher, "eve@example.com", "Your order: Gift card").await;
    let files: Vec<_> =
        catcher.messages().into_iter().flat_map(|sent| sent.attachments).map(|file| file.name).collect();
    assert_eq!(files, ["gift-cards.pdf"]);
    assert_no_show(&email, product);

    let booking = guest.follow(&paid).await;
    assert_page(&booking, 200, "Your order");
    assert!(!body_text(&booking).contains(MESSAGE), "the message is escaped");
    let code = body_text(&booking).split("sold-card-code\">").nth(1).unwrap().split('<').next().unwrap();
    let path = paid.header("location").split('?').next().unwrap();
    let pdf = pdf_text(&guest.get(&format!("{path}/gift-cards.pdf")).await);
    for expected in [code, MESSAGE, "$37.50", "Valid only at", "Does not expire"] {
        assert!(pdf.contains(expected), "{expected} is not in {pdf}");
    }
    for file in ["tickets.pdf", "calendar.ics"] {
        assert_eq!(guest.get(&format!("{path}/{file}")).await.status, 404, "{file}");
    }
    let staff_path = path.replace("/bookings", "/organizer/orders");
    let order = seller.get(&staff_path).await;
    assert!(!body_text(&order).contains("?key="));
    let card = body_text(&order).split('"').find(|href| href.starts_with("/organizer/gift-cards/")).unwrap();
    let pages = [
        checkout,
        booking,
        guest.get("/bookings").await,
        seller.get(card).await,
        order,
        seller.get(&format!("{staff_path}/refund")).await,
        seller.get("/organizer/orders").await,
        seller.get("/organizer/orders.csv").await,
    ];
    for page in &pages {
        assert!(page.status == 200 && body_text(page).contains("37.50"), "{page:?}");
        assert_no_show(body_text(page), product);
    }
    show.close().await;
}

#[tokio::test]
async fn a_sellers_own_host_sells_cards_and_is_printed_on_them() {
    let show = SalesFixture::open().await;
    let product = offer(&show, &gift_card()).await;
    give_host(&show.house.app, OrganizationId::from_owner(ORGANIZER), "own.test").await;
    let mut guest = Browser::on_host(&show.house.address, "own.test");
    let path = format!("/venues/{}/gift-cards", venue_of(&show));
    assert!(body_text(&guest.get("/").await).contains(&path));
    let shop = guest.get(&path).await;
    let choice = [("product", product.as_str()), ("other_amount", "20"), ("quantity", "1")];
    let held = guest.submit_once(&shop, &path, &choice).await;
    let checkout = guest.follow(&held).await;
    let buyer = [("email", "eve@example.com"), ("name", "Eve"), ("method", "card_ok")];
    let paid = guest.submit_once(&checkout, held.header("location"), &buyer).await;
    let booking = paid.header("location").split('?').next().unwrap();
    assert!(pdf_text(&guest.get(&format!("{booking}/gift-cards.pdf")).await).contains("own.test"));
    show.close().await;
}

#[tokio::test]
async fn released_routes_and_webhooks_leave_card_sales_out() {
    let (show, bearer) = webhooks::start_node().await;
    let mut endpoint = MockEndpoint::start(Vec::new()).await;
    let registered = webhooks::add_endpoint(&show, &bearer, &endpoint.url).await;
    let get = async |path: String| as_seller(&show, "GET", &path, &Value::Null).await;
    let product = offer(&show, &gift_card()).await;
    let card = show.book(&hold(&show, &product).await.json(), "card_ok").await.json();
    assert_eq!(card["card_product_id"], product);
    assert_eq!(card["tickets"][0]["code"], Value::Null);
    assert_no_show(&card.to_string(), &product);
    let tickets = show.book(&show.hold(&[0]).await, "card_ok").await.json();

    endpoint.next_delivery().await;
    let log =
        get(format!("/v1/webhook-endpoints/{}/deliveries", registered["id"].as_str().unwrap())).await.json();
    assert_eq!(log["items"].as_array().unwrap().len(), 1, "{log}");
    let orders =
        get(format!("/v1/organizations/{}/orders", OrganizationId::from_owner(ORGANIZER))).await.json();
    let ids: Vec<_> = orders["items"].as_array().unwrap().iter().map(|order| &order["id"]).collect();
    assert_eq!(ids, [&tickets["id"]]);
    for list in ["/v1/events", "/v1/drafts"] {
        assert!(!body_text(&get(list.to_owned()).await).contains("Gift card"), "{list}");
    }
    for path in [
        format!("/v1/performances/{product}"),
        format!("/v1/performances/{product}/seats"),
        format!("/v1/performances/{product}/door"),
        format!("/v1/performances/{product}/terms"),
        format!("/v1/events/{}", card["event_id"].as_str().unwrap()),
        format!("/v1/tickets/{}", card["tickets"][0]["id"].as_str().unwrap()),
    ] {
        assert_eq!(get(path.clone()).await.status, 404, "{path}");
    }
    show.close().await;
}

#[tokio::test]
async fn a_sold_product_can_go_off_sale_but_not_be_deleted() {
    let show = SalesFixture::open().await;
    let [sold, unsold] = [offer(&show, &gift_card()).await, offer(&show, &gift_card()).await];
    let order = show.book(&hold(&show, &sold).await.json(), "card_ok").await.json();
    let path = format!("/v1/card-products/{sold}");
    as_seller(&show, "DELETE", &path, &Value::Null).await.assert_problem(409, "card-product-sold");
    assert_eq!(
        as_seller(&show, "DELETE", &format!("/v1/card-products/{unsold}"), &Value::Null).await.status,
        204
    );
    let mut changed = gift_card();
    changed["on_sale"] = json!(false);
    assert_eq!(as_seller(&show, "PUT", &path, &changed).await.status, 200);
    changed["currency"] = json!("EUR");
    as_seller(&show, "PUT", &path, &changed).await.assert_problem(422, "invalid");

    assert_eq!(hold(&show, &sold).await.status, 409);
    let listed = show.get(&format!("/v1/venues/{}/card-products", venue_of(&show)), &[]).await.json();
    assert_eq!(listed["items"], json!([]));
    let path = format!("/v1/bookings/{}/gift-cards.pdf", order["id"].as_str().unwrap());
    assert!(
        pdf_text(&show.get(&path, &[("x-order-token", order["token"].as_str().unwrap())]).await)
            .contains("$30")
    );
    show.close().await;
}

#[tokio::test]
async fn a_venue_that_has_issued_a_card_cannot_be_deleted() {
    let show = SalesFixture::open().await;
    let venue =
        json!({"name": "Annex", "kind": "cinema", "city": "Phoenix", "zip": "85004", "country": "US"});
    let venue = as_seller(&show, "POST", "/v1/venues", &venue).await.json();
    let card = json!({"venue_id": venue["id"], "currency": "USD", "amount": 2500, "reason": "Raffle"});
    assert_eq!(as_seller(&show, "POST", "/v1/gift-cards", &card).await.status, 201);
    let path = format!("/v1/venues/{}", venue["id"].as_str().unwrap());
    as_seller(&show, "DELETE", &path, &Value::Null).await.assert_problem(409, "has-performances");
    show.close().await;
}

#[tokio::test]
async fn the_retention_period_of_a_card_sale_starts_with_its_order() {
    let show = SalesFixture::open().await;
    let product = offer(&show, &gift_card()).await;
    let order = show.book(&hold(&show, &product).await.json(), "card_ok").await.json();
    let id = order["id"].as_str().unwrap().parse().unwrap();
    let replica = &show.house.app.replica;
    let periods = Retention { orders: Duration::from_secs(365 * 86_400), ..Retention::default() };
    for (days, name, message) in [(364, "Ada", MESSAGE), (366, "", "")] {
        let now_ms = replica.now_ms() + days * 86_400_000;
        apply_retention(replica, periods, now_ms, &mut ReceiptCursors::new()).await.unwrap();
        let state = replica.snapshot().unwrap();
        let ledger = state.ledger().unwrap();
        assert_eq!(ledger.order(id).unwrap().unwrap().buyer.name, name);
        assert_eq!(ledger.order_supplement(id).unwrap().card_message, message);
    }
    show.close().await;
}
