//! A relative pays a subscriber's renewal.

use serde_json::json;

use super::actions::renew_for;
use crate::box_office::{expect_str, open_till};
use crate::messaging::transactional_email::{start_with_mail, wait_for_email};
use crate::packages::pages::{IMPORTING, Season};

#[tokio::test]
async fn the_subscriber_gets_copies_of_the_notices_without_access_to_the_booking() {
    let (show, catcher) = Box::pin(start_with_mail()).await;
    let (_office, seller, _clerk) = open_till(&show).await;
    let season = Season::new(&show, json!({})).await;
    let package = season.create(&IMPORTING).await;
    season.import(&package, "", "Name;E-mail;Row;Seat\nJo Smith;jo@example.com;B;1\n").await;
    let renewals = seller.get(&format!("{}/renewals", &package[1..])).await;
    Box::pin(renew_for(&show, &package, expect_str(&renewals["items"][0]["id"]))).await;

    let [hamlet, medea] = [0, 1].map(|play| format!("performances/{}", season.plays[play].1));
    seller.post(&format!("{hamlet}/reschedule"), json!({"starts_at": "2099-12-05T19:30"})).await;
    seller.post(&format!("{medea}/cancellation"), json!({"reason": "Flooded stage"})).await;
    for subject in ["New time: Hamlet", "Tickets canceled: Medea"] {
        let copy = wait_for_email(&catcher, "jo@example.com", subject).await;
        assert!(copy.contains("Another person paid"), "{copy}");
        assert!(
            !["/bookings/", "/tickets/", "key=", "Ada", "$"].iter().any(|text| copy.contains(text)),
            "{copy}"
        );
    }
    assert!(wait_for_email(&catcher, "ada@example.com", "New time: Hamlet").await.contains("/bookings/"));
    show.close().await;
}
