//! A season ticket as one product: its debt, the payment of its refunds, and its documents.

use marquee_config::Retention;
use marquee_ledger::BookingNumber;
use marquee_services::privacy::retention::{ReceiptCursors, apply_retention};
use serde_json::{Value, json};

use super::changes::{erase, pay_invoices};
use super::purchase::Purchase;
use super::reading::{assert_has, assert_lacks, dollars, expect_page, page_text, press, texts};
use super::sales::Season;
use super::seat_move::free_seats;
use super::table::{Kind, Payment};
use super::theater::Theater;
use crate::box_office::till_path;
use crate::gift_cards::sales::pdf_text;

async fn sell(theater: &Theater, kind: Kind, payment: Payment) -> Purchase {
    let season = Box::pin(Season::schedule(theater, kind)).await;
    Box::pin(season.sell(theater, payment)).await
}

async fn act(theater: &Theater, purchase: &Purchase, item: usize, action: &str, body: Value) -> Value {
    theater.seller.post(&format!("bookings/{}/{action}", purchase.items[item].order), body).await
}

/// Sells on invoice, and refunds all dates after the payment.
async fn owe_refunds(theater: &Theater, kind: Kind) -> Purchase {
    let mut purchase = sell(theater, kind, Payment::Invoice).await;
    pay_invoices(theater, &mut purchase).await;
    act(theater, &purchase, 0, "purchase-cancellation", json!({"reason": "Moved away"})).await;
    theater.new_emails().await;
    purchase
}

#[tokio::test]
async fn every_date_shows_and_lowers_the_one_debt() {
    let theater = Box::pin(Theater::open()).await;
    let purchase = sell(&theater, Kind::Series, Payment::Invoice).await;
    let first = &purchase.items[0];
    let last = &purchase.items[2];
    for item in &purchase.items {
        let invoice =
            theater.seller.get(&format!("bookings/{}/documents", item.order)).await["items"][0].take();
        assert_eq!(invoice["payment_reference"], BookingNumber::from(first.order).to_string());
        assert_eq!(invoice["amount_due"]["amount"], item.price);
    }

    let mut due = purchase.total();
    for canceled in [1, 0] {
        act(&theater, &purchase, canceled, "cancellation", json!({"reason": "Ill"})).await;
        due -= purchase.items[canceled].price;
        let email = theater.one_email(&purchase.buyer().email).await;
        assert_has(&email.text, &[&dollars(due)]);
        assert_lacks(&email.text, &["Nothing is left to pay"]);
    }
    let number = BookingNumber::from(last.order);
    let orders = expect_page(&mut theater.staff_browser(), &format!("/organizer/orders?q={number}")).await;
    assert_has(&page_text(&orders), &["Unpaid invoice"]);
    let found = theater
        .clerk
        .get(&format!("offices/{}/bookings?q={number}&all_performances=true", theater.office))
        .await;
    assert_eq!(found["items"][0]["invoice_due"], due, "{found}");

    let payment = json!({"booking_id": last.order, "amount": 100, "tender": "cash"});
    theater.clerk.post(&till_path(theater.office, "/settlements"), payment).await;
    assert_eq!(first.booking(&theater).await["amount_due"]["amount"], due - 100);
    act(&theater, &purchase, 2, "invoice-write-off", json!({"reason": "Insolvent"})).await;
    assert_eq!(first.booking(&theater).await["amount_due"]["amount"], 0);
    theater.audit_ledger();
    Box::pin(theater.close()).await;
}

#[tokio::test]
async fn moved_seats_show_and_lower_the_debt_of_a_reversed_payment() {
    let theater = Box::pin(Theater::open()).await;
    let mut purchase = sell(&theater, Kind::Series, Payment::Invoice).await;
    pay_invoices(&theater, &mut purchase).await;
    let free = free_seats(&theater, &purchase).await;
    act(&theater, &purchase, 0, "seat-move", json!({"seats": [free[0]["id"], free[1]["id"]]})).await;
    let first = purchase.items[0].clone();
    for item in &mut purchase.items {
        item.order = theater.order(item.order).successors()[0].order;
    }
    act(&theater, &purchase, 1, "payment-reversals", json!({"reason": "Wrong invoice"})).await;
    theater.new_emails().await;

    act(&theater, &purchase, 1, "cancellation", json!({"reason": "Ill"})).await;
    let due = purchase.total() - purchase.items[1].price;
    assert_has(&theater.one_email(&purchase.buyer().email).await.text, &[&dollars(due)]);
    let last = purchase.items[2].order;
    let number = BookingNumber::from(last);
    let orders = expect_page(&mut theater.staff_browser(), &format!("/organizer/orders?q={number}")).await;
    assert_has(&page_text(&orders), &["Unpaid invoice"]);
    let found = theater
        .clerk
        .get(&format!("offices/{}/bookings?q={number}&all_performances=true", theater.office))
        .await;
    assert_eq!(found["items"][0]["invoice_due"], due, "{found}");
    assert_eq!(found["items"][0]["due_at_till"], due, "{found}");

    let payment = json!({"booking_id": last, "amount": 100, "tender": "cash"});
    theater.clerk.post(&till_path(theater.office, "/settlements"), payment).await;
    act(&theater, &purchase, 2, "invoice-payments", json!({"amount": 100, "reason": "Statement 2"})).await;
    assert_eq!(first.booking(&theater).await["amount_due"]["amount"], due - 200);
    act(&theater, &purchase, 2, "invoice-write-off", json!({"reason": "Insolvent"})).await;
    assert_eq!(first.booking(&theater).await["amount_due"]["amount"], 0);
    theater.audit_ledger();
    Box::pin(theater.close()).await;
}

#[tokio::test]
async fn an_erasure_keeps_the_debtor_until_the_payment() {
    let theater = Box::pin(Theater::open()).await;
    let mut purchase = sell(&theater, Kind::ChosenSet, Payment::Invoice).await;
    assert!(erase(&theater, &mut purchase, 1).await.is_ok());
    let has_buyer = |item: usize| !theater.order(purchase.items[item].order).buyer.email.is_empty();
    assert_eq!([0, 1, 2].map(has_buyer), [true, false, false]);
    act(&theater, &purchase, 2, "invoice-payments", json!({"reason": "Statement 1"})).await;
    let replica = &theater.show.house.app.replica;
    let mut cursors = ReceiptCursors::new();
    apply_retention(replica, Retention::default(), replica.now_ms(), &mut cursors).await.unwrap();
    assert!(!has_buyer(0));
    Box::pin(theater.close()).await;
}

#[tokio::test]
async fn refunds_that_are_paid_together_have_one_email() {
    let theater = Box::pin(Theater::open()).await;
    let expect_email = async |purchase: &Purchase| {
        let email = theater.one_email(&purchase.buyer().email).await;
        assert_has(&email.text, &[&dollars(purchase.total())]);
        purchase.items.iter().for_each(|item| assert_has(&email.text, &[item.title]));
    };

    let series = owe_refunds(&theater, Kind::Series).await;
    let mut staff = theater.staff_browser();
    let order = series.items[1].staff_path();
    let label = format!("Mark all as paid ({})", dollars(series.total()));
    assert_eq!(page_text(&expect_page(&mut staff, &order).await).matches(&label).count(), 1);
    let path = format!("{order}/settlement?paid=all");
    let form = expect_page(&mut staff, &path).await;
    assert_eq!(texts(&form, "balance-amount"), [dollars(series.total())]);
    let reason = [("reason", "Transfer 8")];
    assert_eq!(staff.submit(&form, &format!("{path}&amount=1"), &reason).await.status, 409);
    let form = expect_page(&mut staff, &path).await;
    let done = staff.submit(&form, &format!("{path}&amount={}", series.total()), &reason).await;
    assert_eq!(done.status, 303);
    expect_email(&series).await;

    let outings = owe_refunds(&theater, Kind::Basket).await;
    let paid = json!({"reason": "Transfer 9"});
    act(&theater, &outings, 0, "refund-payments", paid.clone()).await;
    let again = format!("bookings/{}/refund-payments", outings.items[1].order);
    theater.seller.send("POST", &again, paid).await.assert_problem(409, "no-debt");
    expect_email(&outings).await;

    let at_till = owe_refunds(&theater, Kind::Series).await;
    let payout = json!({"booking_id": at_till.items[1].order, "amount": -at_till.total(), "tender": "card"});
    theater.seller.post(&till_path(theater.office, "/settlements"), payout).await;
    expect_email(&at_till).await;
    theater.audit_ledger();
    Box::pin(theater.close()).await;
}

#[tokio::test]
async fn a_subscriber_gets_all_receipts_in_one_file() {
    let theater = Box::pin(Theater::open()).await;
    let purchase = sell(&theater, Kind::Series, Payment::Online).await;
    let first = purchase.items[0].order;
    let path = format!("/bookings/{first}/documents.pdf");
    let mut buyer = theater.guest_browser();
    let page = expect_page(&mut buyer, &purchase.link).await;
    assert_eq!(buyer.get(&path).await.status, 404);
    assert!(press(&mut buyer, &page, "get-document").await.is_ok());

    let whole = [("whole_purchase", "yes")];
    assert_eq!(buyer.submit(&page, &format!("/bookings/{first}/documents"), &whole).await.status, 303);
    act(&theater, &purchase, 2, "documents", json!({"whole_purchase": true})).await;
    act(&theater, &purchase, 1, "cancellation", json!({"reason": "Ill"})).await;
    let page = expect_page(&mut buyer, &purchase.link).await;
    assert_eq!((texts(&page, "document").len(), texts(&page, "all-documents").len()), (4, 1));

    let from_last = format!("bookings/{}/documents.pdf", purchase.items[2].order);
    for pdf in [
        buyer.get(&path).await,
        theater.staff_browser().get(&path).await,
        theater.seller.send("GET", &from_last, Value::Null).await,
    ] {
        let text = pdf_text(&pdf);
        assert_has(&text, &["Hamlet", "Medea", "Faust", "Credit note"]);
    }
    assert_eq!(theater.guest_browser().get(&path).await.status, 404);
    Box::pin(theater.close()).await;
}
