//! Venue changes and canceled performances reach ticket holders, waitlists, reservations and calendars.

use std::collections::BTreeSet;

use marquee_services::messaging::announcements::count_recipients;
use marquee_services::waitlist::notifications::{join_waitlist, notify_due_waitlists};
use marquee_state::accounts::Role;
use marquee_state::catalog::entity::{EventDetails, VenueDetails};
use marquee_state::catalog::{Action, ActionRequest, Actor};
use marquee_state::messages::WaitlistMember;
use serde_json::{Value, json};

use crate::back_office::signed_in_browser;
use crate::fixtures::sales_fixture::{self, ORGANIZER, SalesFixture};
use crate::messaging::holder_notifications::postpone_performance;
use crate::messaging::transactional_email::{start_with_mail, wait_for_email};
use crate::web::pages::body_text;

const PHONE: &str = "+1 510 555 0100";

async fn apply(show: &SalesFixture, action: Action) {
    let by = Actor { account: ORGANIZER, operator: true };
    show.house.app.replica.submit_catalog(None, ActionRequest { by, action }).await.unwrap().unwrap();
}

async fn reserve(show: &SalesFixture, seat: usize) -> Value {
    let by = show.bearer(ORGANIZER, &[Role::Organizer]);
    let form = json!({"selection": {"seats": [show.seat_id(seat).await]}, "name": "Eve", "phone": PHONE});
    let made = show.post(&show.performance_path("reservations"), &[("authorization", &by)], &form).await;
    assert_eq!(made.status, 201, "{made:?}");
    made.json()
}

async fn reservations(show: &SalesFixture) -> Value {
    let by = show.bearer(ORGANIZER, &[Role::Organizer]);
    let venue = show.house.app.selling.performance(show.performance).unwrap().venue;
    let path = format!("/v1/offices/{venue}/bookings?performance_id={}", show.performance);
    show.get(&path, &[("authorization", &by)]).await.json()["reservations"].clone()
}

fn calendar_sequence(show: &SalesFixture) -> u32 {
    let showing = show.house.app.selling.performance_details(show.performance).unwrap();
    let catalog = show.house.app.replica.catalog_cache().read();
    let entry =
        marquee_formats::calendar::to_calendar_entry(&catalog, &showing.event, &showing.performance, "");
    let mut calendar = marquee_formats::calendar::new_calendar("");
    calendar.push(entry);
    let text = calendar.to_string();
    text.lines().find_map(|line| line.strip_prefix("SEQUENCE:")).unwrap().parse().unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn venue_change_reaches_buyers_reservations_and_calendars() {
    let (show, catcher) = start_with_mail().await;
    show.book(&show.hold(&[0]).await, "card_ok").await;
    assert_eq!(reserve(&show, 1).await["call_reason"], Value::Null);
    let sequence = calendar_sequence(&show);

    let venue = show.house.app.selling.performance(show.performance).unwrap().venue;
    let facts = VenueDetails {
        address: "9 Pier Road".to_owned(),
        time_zone: "America/Denver".to_owned(),
        ..sales_fixture::venue_facts("Fox Theater")
    };
    apply(&show, Action::UpdateVenue { venue, version: None, facts }).await;
    let email = wait_for_email(&catcher, "ada@example.com", "Venue details changed: Harbour Lights").await;
    assert!(email.contains("9 Pier Road") && email.contains("time zone has changed"), "{email}");
    assert_eq!(reservations(&show).await[0]["call_reason"], "relocated");
    assert_eq!(calendar_sequence(&show), sequence + 1);

    postpone_performance(&show).await;
    assert_eq!(reservations(&show).await[0]["call_reason"], "rescheduled");
    let sequence = calendar_sequence(&show);
    let facts = EventDetails { duration_min: Some(45), ..sales_fixture::event_facts() };
    apply(&show, Action::UpdateEvent { event: show.event, version: None, facts }).await;
    assert_eq!(calendar_sequence(&show), sequence + 1);
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn customers_of_a_cancelled_performance_stay_reachable() {
    let (show, catcher) = start_with_mail().await;
    let replica = &show.house.app.replica;
    let by = show.bearer(ORGANIZER, &[Role::Organizer]);
    let by = [("authorization", by.as_str())];
    show.book(&show.hold(&[0]).await, "card_ok").await;
    let reservation = reserve(&show, 1).await;
    let link = format!("/v1/reservations/{}/payment-link", reservation["id"].as_str().unwrap());
    assert_eq!(show.post(&link, &by, &json!({"email": "eve@example.com"})).await.json()["is_queued"], true);
    let bob = WaitlistMember::Guest("bob@example.com".parse().unwrap());
    join_waitlist(replica, show.performance, bob, "en").await.unwrap().unwrap();

    let reason = "Storm".to_owned();
    apply(&show, Action::CancelPerformance { performance: show.performance, version: None, reason }).await;
    let subject = "Performance canceled: Harbour Lights";
    wait_for_email(&catcher, "ada@example.com", subject).await;
    let notice = wait_for_email(&catcher, "eve@example.com", subject).await;
    assert!(notice.contains("Storm") && notice.contains("had reserved tickets"), "{notice}");
    notify_due_waitlists(replica, &mut BTreeSet::new()).await.unwrap();
    assert!(wait_for_email(&catcher, "bob@example.com", subject).await.contains("Storm"));
    assert_eq!(replica.snapshot().unwrap().messages().waitlist_entries(show.performance, 0, 9).unwrap(), []);

    assert_eq!(count_recipients(replica, &[show.performance]).await.unwrap(), 1);
    let form = json!({"text": "We play again in May.", "reply_to": "stage@example.com"});
    show.post(&show.performance_path("announcements"), &by, &form).await;
    let email = wait_for_email(&catcher, "ada@example.com", "About your visit: Harbour Lights").await;
    assert!(email.contains("We play again in May.") && email.contains("you had tickets"), "{email}");

    let listed = reservations(&show).await;
    assert_eq!((&listed[0]["phone"], &listed[0]["call_reason"]), (&json!(PHONE), &json!("cancelled")));
    let mut organizer = signed_in_browser(&show.house, ORGANIZER, &[Role::Organizer]);
    let page = organizer.get(&format!("/organizer/performances/{}", show.performance)).await;
    assert!(body_text(&page).contains("510 555 0100"), "{}", body_text(&page));
    let path = format!("/v1/reservations/{}", reservation["id"].as_str().unwrap());
    assert_eq!(show.send("DELETE", &path, &by, &Value::Null).await.status, 204);
    assert_eq!(reservations(&show).await, json!([]));
    show.close().await;
}
