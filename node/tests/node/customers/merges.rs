//! The details and names that result from a merge.

use serde_json::{Value, json};

use super::actions::{buy, open_annex};
use super::contacts::sell;
use crate::back_office::organizer_browser;
use crate::box_office::{expect_str, open_till};
use crate::checkout::page::assert_shows;
use crate::fixtures::sales_fixture::SalesFixture;

#[tokio::test]
async fn phone_numbers_overflow_into_the_note_and_overlong_notes_stop_the_merge() {
    let show = SalesFixture::without_webhooks().await;
    let (_office, seller, clerk) = open_till(&show).await;
    let phones = "312 555 0100, 312 555 0101, 312 555 0102";
    let contact = json!({"phone": phones, "note": "a".repeat(600)});
    let ann = sell(&show, &clerk, json!({"name": "Ann Lee", "contact": contact})).await;
    let contact = json!({"phone": "312 555 0199", "note": "b".repeat(600)});
    let anne = sell(&show, &clerk, json!({"name": "Anne Lee", "contact": contact})).await;
    let merge = format!("customers/{ann}/merge");
    let path = format!("bookings/{anne}/customer");

    let review = organizer_browser(&show.house).get(&format!("/organizer/{merge}?customer={anne}")).await;
    assert_shows(&review, 200, &["the two notes are too long"]);
    seller.send("POST", &merge, json!({"customer": anne})).await.assert_problem(409, "customer-conflict");
    assert_eq!(seller.get(&path).await["contact"]["note"], contact["note"]);

    seller.send_ok("PATCH", &path, json!({"note": "Donor"})).await;
    seller.post(&merge, json!({"customer": anne})).await;
    let merged = seller.get(&path).await["contact"].take();
    assert_eq!(merged["phone"], phones);
    assert_eq!(merged["note"], format!("{}\nDonor\n312 555 0199", "a".repeat(600)));
    show.close().await;
}

#[tokio::test]
async fn online_orders_lose_the_rejected_name_at_every_venue_and_under_both_email_addresses() {
    let show = SalesFixture::without_webhooks().await;
    let (_office, seller, _clerk) = open_till(&show).await;
    let here = seller.get(&format!("performances/{}", show.performance)).await;
    let annex = open_annex(&seller).await;
    let right = buy(&show, &here, "Ada Abbott", "ada@example.com").await;
    let wrong = buy(&show, &here, "Ada Abbot", "work@example.com").await;
    let elsewhere = buy(&show, &annex, "Ada Abbot", "work@example.com").await;
    let stray = buy(&show, &annex, "Ada Abbot", "ada@example.com").await;
    let son = buy(&show, &here, "Max Abbott", "ada@example.com").await;

    let merge = format!("customers/{}/merge", expect_str(&right["id"]));
    seller.post(&merge, json!({"customer": wrong["id"]})).await;
    let name_on = async |booking: &Value| {
        seller.get(&format!("bookings/{}/customer", expect_str(&booking["id"]))).await["name"].take()
    };
    for booking in [&right, &wrong, &elsewhere, &stray] {
        assert_eq!(name_on(booking).await, "Ada Abbott");
    }
    assert_eq!(name_on(&son).await, "Max Abbott");
    show.close().await;
}

#[tokio::test]
async fn an_erasure_review_names_a_duplicate_until_it_is_merged() {
    let show = SalesFixture::without_webhooks().await;
    let (_office, seller, clerk) = open_till(&show).await;
    let ann = sell(&show, &clerk, json!({"name": "Ann Lee", "contact": {"phone": "312 555 0100"}})).await;
    for (name, phone) in
        [("Ann Lee", "312-555-0100"), ("Ann Lee", "312 555 0199"), ("Bo Lee", "312 555 0100")]
    {
        sell(&show, &clerk, json!({"name": name, "contact": {"phone": phone}})).await;
    }
    let erasure = format!("customers/{ann}/erasure");
    let review = seller.get(&erasure).await;
    assert_eq!(review["duplicates"].as_array().unwrap().len(), 1, "{review}");
    let duplicate = expect_str(&review["duplicates"][0]);
    let link = format!("merge?customer={duplicate}");
    let page = organizer_browser(&show.house).get(&format!("/organizer/{erasure}")).await;
    assert_shows(&page, 200, &["has the same phone number or postal address", link.as_str()]);

    seller.post(&format!("customers/{ann}/merge"), json!({"customer": duplicate})).await;
    assert_eq!(seller.get(&erasure).await["duplicates"], json!([]));
    show.close().await;
}
