//! Notifications for ticket holders, including transfer recipients, and buyers' responses to a reschedule.

use marquee_mail::MailCatcher;
use marquee_services::messaging::email_delivery::EmailComposer as _;
use marquee_state::accounts::Role;
use marquee_state::messages::{Message, MessageDraft, MessageId, MessageStatus, MessageSubject};
use marquee_views::messaging::emails::MessageComposer;
use serde_json::{Value, json};

use crate::back_office::signed_in_browser;
use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::messaging::notifications::buy_seat;
use crate::messaging::transactional_email::{first_link, start_with_mail, wait_for_email};
use crate::web::pages::{Browser, assert_page, body_text, field_value};

/// Postpones the performance by a day.
pub(crate) async fn postpone_performance(show: &SalesFixture) {
    let by = show.bearer(ORGANIZER, &[Role::Organizer]);
    let performance = format!("/v1/performances/{}", show.performance);
    let known = show.get(&performance, &[]).await.json();
    let starts_at: jiff::Timestamp = known["starts_at"].as_str().unwrap().parse().unwrap();
    let later = (starts_at + jiff::SignedDuration::from_hours(24)).to_string();
    let form = json!({ "starts_at": later });
    let moved = show.post(&format!("{performance}/reschedule"), &[("authorization", &by)], &form).await;
    assert_eq!(moved.status, 200, "{moved:?}");
}

fn attachment_names(catcher: &MailCatcher, to: &str, subject: &str) -> Vec<String> {
    let all = catcher.messages();
    let found = all.iter().find(|email| email.to == [to] && email.subject == subject).unwrap();
    found.attachments.iter().map(|file| file.name.clone()).collect()
}

/// Returns the path of the first link after `words` in an e-mail.
fn link_after(email: &str, words: &str) -> String {
    let (_before, rest) = email.split_once(words).unwrap_or_else(|| panic!("{words}: {email}"));
    first_link(rest)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn transfer_recipient_is_emailed_about_their_own_ticket_only() {
    let (show, catcher) = start_with_mail().await;
    let order = show.book(&show.hold(&[0, 1, 2]).await, "card_ok").await.json();
    let ada = [("x-order-token", order["token"].as_str().unwrap())];
    let ticket = order["tickets"][0]["id"].as_str().unwrap();
    let to = json!({"email": "gus@example.com", "name": "Gus"});
    let offered = show.post(&format!("/v1/tickets/{ticket}/transfer"), &ada, &to).await;
    assert_eq!(offered.status, 200, "{offered:?}");

    // One e-mail carries the transfer link and the next carries the ticket, so closing the tab loses nothing.
    let offered = wait_for_email(&catcher, "gus@example.com", "A ticket for you: Harbour Lights").await;
    assert!(offered.contains("Ada has sent you a ticket"), "{offered}");
    let mut gus = Browser::new(&show.house);
    let through = gus.get(&first_link(&offered)).await;
    let asked = gus.follow(&through).await;
    let person = [("name", "Gus"), ("email", "gus@example.com")];
    let accepted = gus.submit(&asked, &format!("/tickets/{ticket}/acceptance"), &person).await;
    assert_eq!(accepted.status, 303, "{}", body_text(&accepted));
    let own = wait_for_email(&catcher, "gus@example.com", "Your ticket: Harbour Lights").await;
    assert_eq!(
        attachment_names(&catcher, "gus@example.com", "Your ticket: Harbour Lights"),
        ["tickets.pdf", "calendar.ics"]
    );
    let mut elsewhere = Browser::new(&show.house);
    let through = elsewhere.get(&first_link(&own)).await;
    let page = elsewhere.follow(&through).await;
    assert!(body_text(&page).contains("data-testid=\"qr\""), "{}", body_text(&page));
    let form = elsewhere.get("/find-bookings").await;
    elsewhere.submit(&form, "/find-bookings", &[("email", "gus@example.com")]).await;
    let found = wait_for_email(&catcher, "gus@example.com", "Your bookings").await;
    assert_eq!(first_link(&found), first_link(&own));

    postpone_performance(&show).await;
    let moved = wait_for_email(&catcher, "gus@example.com", "New time: Harbour Lights").await;
    assert!(moved.contains("It was originally scheduled for"), "{moved}");
    assert_eq!(
        attachment_names(&catcher, "gus@example.com", "New time: Harbour Lights"),
        ["tickets.pdf", "calendar.ics"]
    );
    let page = gus.get(&format!("/tickets/{ticket}")).await;
    assert!(body_text(&page).contains("This performance was rescheduled"), "{}", body_text(&page));

    // The buyer cannot cancel the transferred ticket, but the organizer can.
    let mut buyer = Browser::new(&show.house);
    let booking = format!("/bookings/{}", order["id"].as_str().unwrap());
    buyer.get(&format!("{booking}?key={}", ada[0].1)).await;
    let choose = buyer.get(&format!("{booking}/cancel")).await;
    assert!(!body_text(&choose).contains(&format!("value=\"{ticket}\"")), "{}", body_text(&choose));
    assert_eq!(body_text(&choose).matches(" checked>").count(), 2);
    assert!(body_text(&choose).contains("ask its holder to transfer it back"));
    let named = json!({ "tickets": [ticket] });
    let cancellation = format!("/v1{booking}/cancellation");
    show.post(&cancellation, &ada, &named).await.assert_problem(409, "ticket-transferred");
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let cancelled = show.post(&cancellation, &[("authorization", &organizer)], &named).await;
    assert_eq!(cancelled.status, 200, "{cancelled:?}");
    let lost = wait_for_email(&catcher, "gus@example.com", "Tickets canceled: Harbour Lights").await;
    assert!(lost.contains("It is no longer valid"), "{lost}");

    let all = catcher.messages();
    let his: Vec<_> = all.iter().filter(|email| email.to == ["gus@example.com"]).collect();
    assert_eq!(his.len(), 5, "{his:?}");
    for email in his {
        let notified = format!("{} {}", email.text, email.subject);
        for others in [order["number"].as_str().unwrap(), "$", "/bookings/", "seat 2", "seat 3"] {
            assert!(!notified.contains(others), "{others}: {notified}");
        }
    }
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn buyer_confirms_or_gets_a_full_refund_after_a_reschedule() {
    let (show, catcher) = start_with_mail().await;
    let order = show.book(&show.hold(&[0, 1]).await, "card_ok").await.json();
    let booking = format!("/bookings/{}", order["id"].as_str().unwrap());
    postpone_performance(&show).await;
    let moved = wait_for_email(&catcher, "ada@example.com", "New time: Harbour Lights").await;
    let mut organizer = signed_in_browser(&show.house, ORGANIZER, &[Role::Organizer]);
    let live = format!("/organizer/performances/{}", show.performance);

    // Opening the link does not confirm yet, because e-mail clients prefetch links.
    let mut ada = Browser::new(&show.house);
    let through = ada.get(&link_after(&moved, "Keep my tickets:")).await;
    let page = ada.follow(&through).await;
    assert!(body_text(&page).contains("data-testid=\"will-come\""), "{}", body_text(&page));
    assert!(body_text(&organizer.get(&live).await).contains("No buyers have confirmed yet."));
    let said = ada.submit(&page, &format!("{booking}/coming"), &[]).await;
    assert_eq!(said.header("location"), format!("{booking}#moved"));
    let page = ada.get(&booking).await;
    assert!(
        body_text(&page).contains("Thank you for confirming.") && !body_text(&page).contains("will-come")
    );
    assert!(body_text(&organizer.get(&live).await).contains("Buyers have confirmed 2 tickets."));
    let stranger = Browser::new(&show.house).submit(&page, &format!("{booking}/coming"), &[]).await;
    assert_ne!(stranger.header("location"), format!("{booking}#moved"));

    let mut other = Browser::new(&show.house);
    let through = other.get(&link_after(&moved, "Get a refund:")).await;
    assert_eq!(through.header("location"), format!("{booking}/cancel?review=all"));
    let review = other.follow(&through).await;
    assert_page(&review, 200, "Cancel tickets");
    assert!(body_text(&review).contains("Do you want to cancel 2 tickets?"), "{}", body_text(&review));
    let tickets = field_value(&review, "tickets");
    let cancelled = other.submit(&review, &format!("{booking}/cancel"), &[("tickets", &tickets)]).await;
    assert_page(&other.follow(&cancelled).await, 200, "Canceled booking");
    assert!(body_text(&organizer.get(&live).await).contains("No buyers have confirmed yet."));
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn declined_buyer_is_emailed_unless_they_paid_for_the_same_seats() {
    let (show, catcher) = start_with_mail().await;
    let hold = show.hold(&[0]).await;
    let declined = show.book(&hold, "card_declined").await.json();
    assert_eq!(declined["status"], "declined", "{declined}");
    let composer = MessageComposer(show.house.app.clone());
    let now_ms = show.house.app.now_ms();
    let message = |order: &Value, written_ms: u64| {
        let to = "ada@example.com".parse().unwrap();
        let order = order["id"].as_str().unwrap().parse().unwrap();
        let about = MessageSubject::Order { order, notice: marquee_ledger::change::OrderNotice::Declined };
        let id = MessageId::from_cause(&to, &[b"x"]);
        let draft =
            MessageDraft { id, to, account: None, language: "en".to_owned(), about, performance: None };
        let state = MessageStatus::Waiting { next_ms: 0, because: String::new() };
        Message { draft, written_ms, failures: 0, state }
    };
    composer
        .compose(&message(&declined, now_ms))
        .await
        .expect_err("the e-mail waits in case the buyer pays another way");
    let earlier = message(&declined, now_ms - 60_000);
    let notified = composer.compose(&earlier).await.unwrap().unwrap();
    assert_eq!(notified.subject, "Payment failed: Harbour Lights");
    assert!(notified.text.contains("The card was declined. Check"), "{}", notified.text);
    assert!(notified.text.contains(&format!("/performances/{}", show.performance)), "{}", notified.text);

    // Buying other seats does not suppress the e-mail. Buying the same seats does.
    show.book(&show.hold(&[1]).await, "card_ok").await;
    wait_for_email(&catcher, "ada@example.com", "Your tickets: Harbour Lights").await;
    assert!(composer.compose(&earlier).await.unwrap().is_some());
    let paid = show.book(&hold, "card_ok").await.json();
    assert_eq!(paid["status"], "booked", "{paid}");
    let known = async {
        while composer.compose(&earlier).await.unwrap().is_some() {
            tokio::time::sleep(std::time::Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(std::time::Duration::from_secs(30), known).await.unwrap();
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn transfer_recipient_is_emailed_after_the_buyer_is_anonymized() {
    let (show, catcher) = start_with_mail().await;
    let ann = show.sign_up("ann@example.com", "Ann Archer").await;
    let order = buy_seat(&show, &ann, 0).await;
    let path = format!("/v1/tickets/{}", order["tickets"][0]["id"].as_str().unwrap());
    let mut gus = json!({"email": "gus@example.com", "name": "Gus"});
    let offered = show.post(&format!("{path}/transfer"), &[("authorization", &ann)], &gus).await.json();
    gus["token"] = offered["offer"]["token"].clone();
    assert!(show.post(&format!("{path}/acceptance"), &[], &gus).await.status.is_success());
    let id = order["id"].as_str().unwrap().parse().unwrap();
    let buyer = || show.house.app.selling.order_with_receipt(id).unwrap().unwrap().order.buyer;
    let command =
        marquee_ledger::Command::Anonymise { orders: vec![id], account: buyer().account, erasure: None };
    show.house
        .app
        .replica
        .submit_ledger(marquee_ledger::Request { key: None, command })
        .await
        .unwrap()
        .result
        .unwrap();
    assert_eq!(buyer().email, "");
    postpone_performance(&show).await;
    wait_for_email(&catcher, "gus@example.com", "New time: Harbour Lights").await;
    show.close().await;
}
