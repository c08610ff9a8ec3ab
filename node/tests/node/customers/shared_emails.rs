//! An e-mail address that many people share.

use marquee_ledger::customers::MAX_SHARING;
use serde_json::json;

use super::actions::{buy, open_annex};
use crate::box_office::{expect_str, open_till};
use crate::checkout::page::assert_shows;
use crate::fixtures::sales_fixture::SalesFixture;
use crate::privacy::guest_links::{accept_ticket, data_link};
use crate::web::pages::Browser;

#[tokio::test]
async fn each_name_is_a_separate_customer_once_too_many_share_the_email_address() {
    let show = SalesFixture::without_webhooks().await;
    let (_office, seller, _clerk) = open_till(&show).await;
    let annex = open_annex(&seller).await;
    let book = async |number: usize| {
        let booking = buy(&show, &annex, &format!("Guest {number}"), "hotel@example.com").await;
        expect_str(&booking["id"]).to_owned()
    };
    let first = book(0).await;
    seller.send_ok("PATCH", &format!("bookings/{first}/customer"), json!({"note": "Aisle"})).await;
    let second = book(1).await;
    for number in 1..MAX_SHARING {
        book(number).await;
    }
    let path = format!("bookings/{second}/customer");
    assert_eq!(seller.get(&path).await["customer_name"], "Guest 0");
    let link = data_link(&show, "hotel@example.com");
    let mut agency = Browser::new(&show.house);
    let form = agency.get(&link).await;
    assert_shows(&form, 200, &["erasure-form"]);

    book(MAX_SHARING).await;
    assert_eq!(seller.get(&path).await["customer_name"], "Guest 1");
    assert_shows(&agency.submit(&form, &link, &[]).await, 403, &["write to our support"]);
    for path in [format!("{link}/export.json"), link] {
        assert_shows(&agency.get(&path).await, 403, &["write to our support"]);
    }

    for name in ["Guest 0", "Kim Other"] {
        accept_ticket(&show, &buy(&show, &annex, "Fay", "fay@example.com").await, name, "hotel@example.com")
            .await;
    }
    let download = seller.get(&format!("customers/{first}/export")).await;
    assert_eq!(download["tickets"].as_array().unwrap().len(), 1, "{download}");
    for (booking, count) in [(first, 1), (second, 2)] {
        let review = seller.get(&format!("customers/{booking}/erasure")).await;
        assert_eq!(review["bookings"].as_array().unwrap().len(), count);
        assert_eq!(review["other_names"], json!([]));
        assert!(!review.to_string().contains("Kim Other"), "{review}");
    }
    show.close().await;
}
