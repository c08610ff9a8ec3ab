//! The e-mails and notifications about a purchase of several dates.

use marquee_mail::MailCatcher;
use marquee_services::messaging::queueing::queue_messages;
use marquee_state::accounts::Role;
use marquee_state::messages::{HeldTickets, MessageDraft, MessageId, MessageSubject};
use serde_json::{Value, json};

use crate::back_office::organizer_browser;
use crate::catalog::visitor_notes::put_event;
use crate::checkout::baskets::{add_play, hold, purchase};
use crate::checkout::page::assert_shows;
use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::messaging::transactional_email::{first_link, start_with_mail, wait_for_email};
use crate::packages::pages::wait_until;
use crate::payments::gateway_changes::{change_at_gateway, run_reconciliation};
use crate::web::pages::{Browser, field_value};

const BUYER: &str = "ada@example.com";
const CONFIRMATION: &str = "Your season ticket: Fridays";
const PLAYS: [&str; 4] = ["Hamlet", "Medea", "Proof", "Tosca"];

/// Sells one seat of a series of [`PLAYS`] for $120, and returns its bookings. `notes` are those of the first plays.
async fn subscribe(show: &SalesFixture, headers: &[(&str, &str)], notes: &[&str]) -> Vec<Value> {
    let mut dates = Vec::new();
    for (day, title) in (1..).zip(PLAYS) {
        let path = Box::pin(add_play(show, title, day, json!({}))).await;
        dates.push(path.trim_start_matches("/performances/").to_owned());
    }
    for (date, note) in dates.iter().zip(notes) {
        let event = show.house.app.selling.performance(date.parse().unwrap()).unwrap().event;
        assert_eq!(put_event(show, &event.to_string(), json!({"visitor_note": note})).await.status, 200);
    }
    let prices = json!([{"category": "best", "concession": "adult", "amount": 12_000}]);
    let package = as_seller(
        show,
        "/v1/packages",
        json!({"name": "Fridays", "performance_ids": dates, "prices": prices}),
    )
    .await;
    let seats = json!({"performances": [{"performance_id": dates[0], "selection": {"best_available": {"quantity": 1}}}]});
    let held = show.post(&format!("/v1/packages/{}/holds", id(&package)), headers, &seats).await.json();
    let holds = held["holds"].as_array().unwrap().iter();
    let holds: Vec<Value> =
        holds.map(|hold| json!({"hold_id": hold["id"], "hold_token": hold["token"]})).collect();
    let body = purchase(&holds.iter().collect::<Vec<_>>(), "card_ok");
    let headers = [headers, &[("prefer", "wait=30")]].concat();
    show.post("/v1/purchases", &headers, &body).await.json()["bookings"].as_array().unwrap().clone()
}

async fn as_seller(show: &SalesFixture, path: &str, body: Value) -> Value {
    let response =
        Box::pin(show.post(path, &[("authorization", &show.bearer(ORGANIZER, &[Role::Organizer]))], &body))
            .await;
    assert!(response.status.is_success(), "{response:?}");
    response.json()
}

fn id(record: &Value) -> &str {
    record["id"].as_str().unwrap()
}

/// Returns the QR codes in the body of the e-mail with this subject.
fn codes(catcher: &MailCatcher, subject: &str) -> Vec<String> {
    let email = catcher.messages().into_iter().find(|email| email.subject == subject).unwrap();
    let images = email.html.split("src=\"data:image/png;base64,").skip(1);
    images.map(|image| image.split('"').next().unwrap().to_owned()).collect()
}

#[track_caller]
fn assert_counts(email: &str, expected: &[(&str, usize)]) {
    for (part, count) in expected {
        assert_eq!(email.matches(part).count(), *count, "{part}: {email}");
    }
}

#[tokio::test]
async fn a_series_states_its_seats_and_notes_once_and_a_reminder_has_its_code() {
    let (show, catcher) = start_with_mail().await;
    let bookings = Box::pin(subscribe(&show, &[], &["Side door", "No <bags>\nNo coats", "Side door"])).await;
    let confirmation = wait_for_email(&catcher, BUYER, CONFIRMATION).await;
    assert_counts(
        &confirmation,
        &[("row A", 1), ("Side door", 1), ("Note for visitors (Hamlet; Proof)", 1), ("No coats", 1)],
    );
    assert!(confirmation.contains("Medea\nNote for visitors:\nNo <bags>\nNo coats\n\n"), "{confirmation}");
    assert!(!catcher.messages()[0].html.contains("<bags>"));

    let medea = &bookings[1];
    let to = BUYER.parse().unwrap();
    let reminder = MessageDraft {
        id: MessageId::from_cause(&to, &[b"reminder"]),
        to,
        account: None,
        language: "en".to_owned(),
        about: MessageSubject::Reminder(HeldTickets { order: id(medea).parse().unwrap(), transferred: None }),
        performance: Some(medea["performance_id"].as_str().unwrap().parse().unwrap()),
    };
    queue_messages(&show.house.app.replica, vec![reminder]).await.unwrap();
    let reminder = wait_for_email(&catcher, BUYER, "Reminder: Medea").await;
    assert_counts(&reminder, &[("No coats", 1), ("Side door", 0), ("row A", 1)]);
    assert_eq!(codes(&catcher, CONFIRMATION).len(), 1);
    assert_eq!(codes(&catcher, "Reminder: Medea"), codes(&catcher, CONFIRMATION));
    show.close().await;
}

#[tokio::test]
async fn a_change_names_its_date_and_a_resend_has_the_current_tickets() {
    let (show, catcher) = start_with_mail().await;
    let bookings = Box::pin(subscribe(&show, &[], &[])).await;
    let path = |date: usize, action: &str| format!("/v1/bookings/{}/{action}", id(&bookings[date]));
    let link = first_link(&wait_for_email(&catcher, BUYER, CONFIRMATION).await);

    as_seller(&show, &path(2, "refunds"), json!({"amount": 500, "reason": "Late start"})).await;
    let refund = wait_for_email(&catcher, BUYER, "Your refund: Proof").await;
    assert_counts(&refund, &[("$5.00", 1), ("Hamlet", 0), ("stay valid", 0)]);

    let seat = json!({"selection": {"seats": [show.seat_id(6).await]}});
    let held = as_seller(&show, &path(1, "exchanges"), seat).await;
    show.post("/v1/bookings", &[], &json!({"hold_id": held["id"], "hold_token": held["token"]})).await;
    let exchange = wait_for_email(&catcher, BUYER, "Your tickets were exchanged: Medea").await;
    assert_counts(&exchange, &[("replace your tickets for Medea", 1), ("other 3 dates stay valid", 1)]);

    as_seller(&show, &path(0, "cancellation"), json!({})).await;
    let cancellation = wait_for_email(&catcher, BUYER, "Tickets canceled: Hamlet").await;
    assert_counts(&cancellation, &[("$30.00", 1), ("other 3 dates stay valid", 1)]);

    let ticket = format!("/v1/tickets/{}", id(&bookings[3]["tickets"][0]));
    let buyer = [("x-order-token", link.split_once("?key=").unwrap().1)];
    let mut friend = json!({"email": "gus@example.com", "name": "Gus"});
    let mut offered = show.post(&format!("{ticket}/transfer"), &buyer, &friend).await.json();
    friend["token"] = offered["offer"]["token"].take();
    assert_eq!(show.post(&format!("{ticket}/acceptance"), &[], &friend).await.status, 200);

    let mut guest = Browser::new(&show.house);
    let opened = guest.get(&link).await;
    let page = guest.follow(&opened).await;
    assert_shows(
        &guest.submit(&page, &format!("/bookings/{}/letters", id(&bookings[0])), &[]).await,
        303,
        &[],
    );
    let resent = || {
        let mut emails = catcher.messages().into_iter();
        emails.find(|email| email.subject == CONFIRMATION && !email.text.contains("Hamlet"))
    };
    wait_until(async || resent().is_some()).await;
    let resent = resent().unwrap();
    assert_counts(
        &resent.text,
        &[("Medea", 1), ("Proof", 1), ("(transferred)", 1), ("row B", 1), ("Total", 0)],
    );
    assert_eq!(resent.html.matches("src=\"data:image/png").count(), 2, "the series and the exchanged date");
    assert!(resent.html.contains("except"), "the series code does not admit to the exchanged date");

    let to = BUYER.parse().unwrap();
    let lookup = MessageDraft {
        id: MessageId::from_cause(&to, &[b"lookup"]),
        to,
        account: None,
        language: "en".to_owned(),
        about: MessageSubject::Bookings,
        performance: None,
    };
    queue_messages(&show.house.app.replica, vec![lookup]).await.unwrap();
    assert_counts(&wait_for_email(&catcher, BUYER, "Your bookings").await, &[("Fridays, ", 1), ("?key=", 1)]);
    show.close().await;
}

#[tokio::test]
async fn correcting_the_buyer_covers_the_ticked_exchanges() {
    let (show, catcher) = start_with_mail().await;
    let bookings = Box::pin(subscribe(&show, &[], &[])).await;
    let seat = json!({"selection": {"seats": [show.seat_id(6).await]}});
    let held = as_seller(&show, &format!("/v1/bookings/{}/exchanges", id(&bookings[2])), seat).await;
    let checkout = json!({"hold_id": held["id"], "hold_token": held["token"]});
    let exchanged = show.post("/v1/bookings", &[], &checkout).await.json();
    let old_link = first_link(&wait_for_email(&catcher, BUYER, CONFIRMATION).await);
    as_seller(&show, &format!("/v1/bookings/{}/cancellation", id(&bookings[0])), json!({})).await;

    let mut staff = organizer_browser(&show.house);
    let ended = staff.get(&format!("/organizer/orders/{}/buyer", id(&bookings[0]))).await;
    let path = ended.header("location");
    let form = staff.follow(&ended).await;
    let mut fields =
        vec![("name", "Bo"), ("email", "bo@example.com"), ("kind", "correction"), ("reason", "Typo")];
    let review = Box::pin(staff.submit_once(&form, path, &fields)).await;
    let seen = field_value(&review, "seen");
    assert_shows(&review, 200, &["Also change the tickets for Proof", id(&exchanged)]);
    fields.extend([("seen", seen.as_str()), ("also", id(&exchanged))]);
    assert_shows(&Box::pin(staff.submit_once(&review, path, &fields)).await, 303, &[]);

    let complete = || {
        let mut emails = catcher.messages().into_iter().filter(|email| email.to == ["bo@example.com"]);
        emails.find(|email| PLAYS[1..].iter().all(|title| email.text.contains(title)))
    };
    wait_until(async || complete().is_some()).await;
    let mut bo = Browser::new(&show.house);
    let opened = bo.get(&first_link(&complete().unwrap().text.replace('\r', ""))).await;
    assert_shows(&bo.follow(&opened).await, 200, &[id(&exchanged)]);
    let old_token = [("x-order-token", old_link.split_once("?key=").unwrap().1)];
    assert_eq!(show.get(&format!("/v1/bookings/{}", id(&bookings[1])), &old_token).await.status, 404);
    show.close().await;
}

#[tokio::test]
async fn canceling_the_remaining_dates_is_one_email_with_one_credit_code() {
    let (show, catcher) = start_with_mail().await;
    let ada = show.sign_up(BUYER, "Ada").await;
    let headers = [("authorization", ada.as_str())];
    let bookings = Box::pin(subscribe(&show, &headers, &[])).await;
    let path = |action: &str| format!("/v1/bookings/{}/{action}", id(&bookings[2]));
    let latest_title =
        async || show.get("/v1/notifications", &headers).await.json()["items"][0]["title"].take();
    wait_for_email(&catcher, BUYER, CONFIRMATION).await;
    as_seller(&show, &path("refunds"), json!({"amount": 500, "reason": "Late start"})).await;
    wait_for_email(&catcher, BUYER, "Your refund: Proof").await;
    wait_until(async || latest_title().await == "Your refund: Proof").await;

    let before = catcher.messages().len();
    as_seller(&show, &path("purchase-cancellation"), json!({"as_credit": true})).await;
    let email = wait_for_email(&catcher, BUYER, "Tickets canceled: Fridays").await;
    assert_counts(&email, &PLAYS.map(|title| (title, 1)));
    assert_counts(
        &email,
        &[("$115.00 in credit", 1), ("Use the code", 1), ("has ended", 1), ("stay valid", 0)],
    );
    let is_named = |title: Value| title.as_str().unwrap().starts_with("Tickets canceled: booking ");
    wait_until(async || is_named(latest_title().await)).await;
    wait_for_empty_queue(&show).await;
    assert_eq!(catcher.messages().len(), before + 1);
    show.close().await;
}

#[tokio::test]
async fn the_chargeback_of_a_basket_is_one_email() {
    let (show, catcher) = start_with_mail().await;
    let hamlet = hold(&show, &add_play(&show, "Hamlet", 1, json!({})).await).await;
    let medea = hold(&show, &add_play(&show, "Medea", 2, json!({})).await).await;
    let bought = show
        .post("/v1/purchases", &[("prefer", "wait=30")], &purchase(&[&hamlet, &medea], "card_ok"))
        .await
        .json();
    wait_for_email(&catcher, BUYER, "Your tickets: Hamlet and 1 more").await;
    change_at_gateway(&show, &bought, "dispute", &json!({"status": "lost"})).await;
    run_reconciliation(&show, "").await;
    let email = wait_for_email(&catcher, BUYER, "Canceled after a chargeback: Hamlet and 1 more").await;
    assert_counts(&email, &[("Medea", 1)]);
    wait_for_empty_queue(&show).await;
    assert_eq!(catcher.messages().iter().filter(|email| email.to == [BUYER]).count(), 2);
    show.close().await;
}

/// Waits until every notice has become a message, and every message was sent or skipped.
async fn wait_for_empty_queue(show: &SalesFixture) {
    wait_until(async || {
        let state = show.house.app.replica.snapshot().unwrap();
        let has_tasks = !state.ledger().unwrap().tasks(0, 1).unwrap().is_empty();
        !has_tasks && state.messages().due_emails(u64::MAX, 1).unwrap().0.is_empty()
    })
    .await;
}
