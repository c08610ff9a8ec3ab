//! Receipts, invoices and credit notes through the API and the pages.

use marquee_http::selling::guest_tokens;
use marquee_node::accounts::Role;
use serde_json::{Value, json};

use crate::organizer::signed_in_browser;
use crate::pages::body_text;
use crate::sales_fixture::{ORGANIZER, STRANGER, SalesFixture};

fn column(list: &Value, field: &str) -> Value {
    list["items"].as_array().unwrap().iter().map(|item| item[field].clone()).collect()
}

fn venue_path(show: &SalesFixture) -> String {
    let venue = show.house.app.selling.performance(show.performance).unwrap().venue;
    format!("/venues/{venue}/documents")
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

    let change = json!({"email": "eve@example.com", "reason": "Someone else attends"});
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
