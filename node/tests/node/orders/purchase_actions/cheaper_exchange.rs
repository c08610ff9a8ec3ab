//! How the difference of a cheaper exchange returns, for each way of paying.

use serde_json::json;

use super::changes::pay_invoices;
use super::reading::{assert_has, assert_lacks, expect_page, page_text, texts};
use super::sales::{Season, best_seats};
use super::table::{Kind, Payment};
use super::theater::{PLAYS, Theater};
use crate::box_office::expect_str;

#[tokio::test]
async fn the_review_and_one_email_say_how_the_money_returns() {
    let theater = Box::pin(Theater::open()).await;
    for (kind, payment, in_review, in_email) in [
        (Kind::Single, Payment::Online, "$50.00 goes to the payment", "refunding $50.00 to your original"),
        (Kind::Basket, Payment::Online, "$30.00 goes to the payment", "refunding $30.00 to your original"),
        (Kind::Single, Payment::Cash, "collect $50.00 at the box office", "owed $50.00. Please collect it"),
        (Kind::Single, Payment::Invoice, "pays $50.00 by bank transfer", "your bank details"),
        (Kind::Imported, Payment::Elsewhere, "pays $50.00 by bank transfer", "your bank details"),
        (Kind::Single, Payment::GiftCard, "$50.00 goes back to gift card", "$50.00 goes back to gift card"),
    ] {
        let season = Box::pin(Season::schedule(&theater, kind)).await;
        let mut purchase = Box::pin(season.sell(&theater, payment)).await;
        if payment == Payment::Invoice {
            pay_invoices(&theater, &mut purchase).await;
        }
        // The last item of a basket has no payment of its own.
        let old = purchase.items.last().unwrap();
        let cheaper = theater.schedule_at_price_of(old.title, PLAYS[purchase.items.len()].title).await;
        let request = json!({"performance_id": cheaper.id, "selection": best_seats()});
        let hold = theater.seller.post(&format!("bookings/{}/exchanges", old.order), request).await;
        let checkout = format!("/checkout/{}?key={}", expect_str(&hold["id"]), expect_str(&hold["token"]));
        let review = expect_page(&mut theater.guest_browser(), &checkout).await;
        assert_has(&texts(&review, "exchange-payout").concat(), &[in_review]);

        let order = json!({"hold_id": hold["id"], "hold_token": hold["token"]});
        theater.seller.anonymous().post("bookings", order).await;
        let email = theater.one_email(&purchase.buyer().email).await;
        assert_has(&email.text.replace('\n', " "), &[in_email]);
        assert_lacks(&email.text, &["nothing more to pay", "whole refund", "invoice is reduced"]);
        let booking = expect_page(&mut theater.guest_browser(), &purchase.link).await;
        assert_has(&page_text(&booking), &["Price difference of an exchange"]);
    }
    Box::pin(theater.close()).await;
}
