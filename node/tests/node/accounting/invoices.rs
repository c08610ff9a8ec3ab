//! Receipts, invoices and credit notes through the API and the pages.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use marquee_http::credentials::guest_tokens;
use marquee_ledger::{OrganizationId, PerformanceId};
use marquee_state::accounts::Role;
use marquee_state::catalog::entity::VenueDetails;
use marquee_state::catalog::{Action, CreatedEntity};
use serde_json::{Value, json};

use crate::back_office::signed_in_browser;
use crate::fixtures::sales_fixture::{
    HoldTerms, ORGANIZER, STRANGER, SalesFixture, create_in_catalog, default_offer, default_seat_map,
    venue_facts,
};
use crate::web::pages::body_text;

fn column(list: &Value, field: &str) -> Value {
    list["items"].as_array().unwrap().iter().map(|item| item[field].clone()).collect()
}

fn venue_path(show: &SalesFixture) -> String {
    let venue = show.house.app.selling.performance(show.performance).unwrap().venue;
    format!("/venues/{venue}/documents")
}

/// The performance is half a year away, so its UTC offset usually differs from today's.
async fn create_performance_in_berlin(show: &SalesFixture) -> PerformanceId {
    let country = "DE".to_owned();
    let time_zone = "Europe/Berlin".to_owned();
    let facts = VenueDetails { country, time_zone, ..venue_facts("Volksbühne") };
    let action = Action::CreateVenue { number: None, key: None, facts };
    let CreatedEntity::Venue(venue) = create_in_catalog(&show.house, action).await else { panic!() };
    let seat_map = Box::new(default_seat_map());
    let action = Action::CreateHall { venue, key: None, name: "Main".to_owned(), seat_map };
    let CreatedEntity::Hall(hall) = create_in_catalog(&show.house, action).await else { panic!() };
    let terms = HoldTerms { hold_ms: 600_000, ticket_limit: 0 };
    let offer = default_offer(&terms, show.house.app.now_ms() + 180 * 86_400_000);
    let action = Action::CreatePerformance { key: None, event: show.event, event_owner: None, hall, offer };
    let CreatedEntity::Performance(id) = create_in_catalog(&show.house, action).await else { panic!() };
    id
}

#[tokio::test]
async fn a_new_german_seller_gets_the_content_check_and_local_dates() {
    let mut show = Box::pin(SalesFixture::open()).await;
    show.performance = Box::pin(create_performance_in_berlin(&show)).await;
    let order = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let id = order["id"].as_str().unwrap();
    let path = format!("/v1/bookings/{id}/documents");
    let form = json!({"billing_address": "Acme\n1 Main St"});
    let buyer = [("x-order-token", order["token"].as_str().unwrap())];
    show.post(&path, &buyer, &form).await.assert_problem(409, "invoice-incomplete");

    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let organizer = [("authorization", organizer.as_str())];
    let organization = format!("/v1/organizations/{}", OrganizationId::from_owner(ORGANIZER));
    let settings = json!({"taxes": [{"exemption": "Article 132"}]});
    assert_eq!(
        show.send("PUT", &format!("{organization}/invoicing"), &organizer, &settings).await.status,
        200
    );
    let profile = json!({"legal_name": "Riverside GmbH", "street_address": "Mühlweg 4", "tax_number": "DE1"});
    assert_eq!(show.send("PATCH", &organization, &organizer, &profile).await.status, 200);
    assert_eq!(column(&show.post(&path, &buyer, &form).await.json(), "kind"), json!(["invoice"]));

    let invoice = show.house.app.selling.unconfirmed_documents(id.parse().unwrap()).unwrap().remove(0);
    let details = show.house.app.selling.document_details(invoice.number).unwrap().unwrap();
    let berlin = TimeZone::get("Europe/Berlin").unwrap();
    for (at_ms, offset_s) in [
        (invoice.issued_at_ms, invoice.heading.utc_offset_s),
        (invoice.supplied_at_ms, invoice.heading.supply_utc_offset_s),
        details.paid_at.unwrap(),
    ] {
        let at = Timestamp::from_millisecond(i64::try_from(at_ms).unwrap()).unwrap();
        assert_eq!(offset_s, berlin.to_offset(at).seconds(), "{at}");
    }
    show.close().await;
}

#[tokio::test]
async fn a_buyer_gets_a_receipt_then_an_invoice_and_a_credit_note() {
    let show = SalesFixture::open().await;
    let order = show.book(&show.hold(&[0, 1]).await, "card_ok").await.json();
    let booking = format!("/v1/bookings/{}", order["id"].as_str().unwrap());
    let path = format!("{booking}/documents");
    let buyer = [("x-order-token", order["token"].as_str().unwrap())];
    assert_eq!(show.get(&path, &buyer).await.json()["items"], json!([]));
    assert_eq!(show.post(&path, &[], &json!({})).await.status, 404);
    show.post(&path, &buyer, &json!({"billing_address": "x".repeat(501)}))
        .await
        .assert_problem(422, "invalid");

    let receipt = show.post(&path, &buyer, &json!({})).await.json();
    assert_eq!(receipt["items"][0]["total"], order["total"]);
    assert_eq!(show.post(&path, &buyer, &json!({})).await.json(), receipt);
    show.post(&path, &buyer, &json!({"billing_address": "Acme\n1 Main St"})).await;
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let organizer = [("authorization", organizer.as_str())];
    show.post(&format!("{booking}/refunds"), &organizer, &json!({"amount": 100, "reason": "Draft"})).await;
    let all = show.get(&path, &buyer).await.json();
    assert_eq!(column(&all, "kind"), json!(["receipt", "credit_note", "invoice", "credit_note"]));
    let last = &all["items"][3];
    assert_eq!((&last["total"]["amount"], &last["refers_to"]), (&json!(-100), &all["items"][2]["number"]));
    let pdf = last["pdf_path"].as_str().unwrap();
    assert!(show.get(pdf, &buyer).await.body.starts_with(b"%PDF-"));
    assert_eq!(show.get(pdf, &[]).await.status, 404);

    let list = format!("/v1{}", venue_path(&show));
    let page = show.get(&format!("{list}?limit=3"), &organizer).await.json();
    let rest =
        show.get(&format!("{list}?cursor={}", page["next"].as_str().unwrap()), &organizer).await.json();
    assert_eq!(rest["items"], json!([last]));
    let stranger = show.bearer(STRANGER, &[Role::Organizer]);
    show.get(&list, &[("authorization", stranger.as_str())]).await.assert_problem(403, "forbidden");

    let change = json!({"email": "eve@example.com", "handover": true, "reason": "Someone else attends"});
    assert_eq!(show.send("PATCH", &booking, &organizer, &change).await.status, 200);
    let changed = show.house.app.selling.order_with_receipt(order["id"].as_str().unwrap().parse().unwrap());
    let token = guest_tokens::encode(changed.unwrap().unwrap().order.secret);
    let new_buyer = [("x-order-token", token.as_str())];
    assert_eq!(column(&show.get(&path, &new_buyer).await.json(), "recipient"), json!(["", ""]));
    assert_eq!(show.get(pdf, &new_buyer).await.status, 404);
    assert_eq!(show.get(&path, &organizer).await.json(), all);
    show.close().await;
}

#[tokio::test]
async fn an_organizer_issues_lists_and_exports_an_invoice() {
    let show = SalesFixture::open().await;
    let order = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let id = order["id"].as_str().unwrap();
    let order_page = format!("/organizer/orders/{id}");
    let mut staff = signed_in_browser(&show.house, ORGANIZER, &[Role::Organizer]);
    let page = staff.get(&order_page).await;
    assert!(!body_text(&page).contains("document.pdf"));
    let fields = [("billing_address", "=Acme <b>\r\n1 Main St"), ("back", order_page.as_str())];
    assert_eq!(staff.submit(&page, &format!("/bookings/{id}/documents"), &fields).await.status, 303);

    let invoice = Box::pin(show.house.app.selling.issue_document(id.parse().unwrap(), None)).await.unwrap();
    let pdf = format!("/bookings/{id}/documents/{}/document.pdf", invoice.number);
    assert!(staff.get(&pdf).await.body.starts_with(b"%PDF-"));
    let list = format!("/organizer{}", venue_path(&show));
    for path in [&order_page, &list] {
        let page = staff.get(path).await;
        assert!(body_text(&page).contains(&pdf) && !body_text(&page).contains("Acme <b>"), "{path}");
    }
    let csv = staff.get(&format!("{list}.csv?year={}", invoice.number.year)).await;
    assert!(body_text(&csv).contains("\"'=Acme <b>, 1 Main St\""), "{}", body_text(&csv));
    assert_eq!(body_text(&staff.get(&format!("{list}.csv?year=2001")).await).lines().count(), 1);
    assert!(staff.get(&format!("{list}.xlsx")).await.body.starts_with(b"PK"));
    show.close().await;
}
