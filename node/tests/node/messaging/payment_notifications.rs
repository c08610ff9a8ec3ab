//! E-mails and notifications about failed refunds, dashboard refunds and chargebacks.

use marquee_mail::MailCatcher;
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::messaging::transactional_email::{first_link, start_with_mail, wait_for_email};
use crate::packages::pages::wait_until;
use crate::payments::gateway_changes::{change_at_gateway, create_performance};

const BUYER: &str = "ada@example.com";
const OWNER: &str = "olga@example.com";

/// Starts a node whose performance belongs to an account with an e-mail address. Returns that account's
/// `Authorization` header value too.
async fn start_with_owner() -> (SalesFixture, MailCatcher, String) {
    let (mut show, catcher) = start_with_mail().await;
    let owner = show.sign_up(OWNER, "Olga Orr").await;
    let me = show.get("/v1/accounts/me", &[("authorization", &*owner)]).await.json();
    let id = me["id"].as_str().unwrap().parse().unwrap();
    create_performance(&mut show, id).await;
    let owner = show.bearer(id, &[Role::Organizer]);
    (show, catcher, owner)
}

/// Changes a payment at the gateway and reconciles it, because the fixture's gateway sends no webhooks.
async fn change_and_reconcile(show: &SalesFixture, order: &Value, what: &str, body: &Value) {
    change_at_gateway(show, order, what, body).await;
    let operator = show.bearer(ORGANIZER, &[Role::Operator]);
    let done = show.post("/v1/payments/reconciliation", &[("authorization", &*operator)], &json!({})).await;
    assert_eq!(done.status, 200, "{done:?}");
}

#[tokio::test]
async fn failed_refund_is_reported_to_buyer_and_organizer() {
    let (show, catcher, owner) = start_with_owner().await;
    let order = show.book(&show.hold(&[0]).await, "card_refund_fails").await.json();
    let id = order["id"].as_str().unwrap();
    let by = [("authorization", &*owner)];
    let cancelled = show.post(&show.performance_path("cancellation"), &by, &json!({"reason": "Storm"})).await;
    assert_eq!(cancelled.status, 200, "{cancelled:?}");

    let text = wait_for_email(&catcher, BUYER, "Your refund failed: Harbour Lights").await;
    assert!(text.contains("$45.00") && text.contains("still owed to you"), "{text}");
    let text = wait_for_email(&catcher, OWNER, "A refund failed: Harbour Lights").await;
    assert_eq!(first_link(&text), format!("/organizer/orders/{id}"));
    let listed = show.get("/v1/notifications", &by).await.json();
    let items = listed["items"].as_array().unwrap().iter();
    let kinds: Vec<&Value> =
        items.filter(|item| item["booking_id"] == id).map(|item| &item["kind"]).collect();
    assert_eq!(kinds, [&json!("refund_alert")], "{listed}");
    show.close().await;
}

#[tokio::test]
async fn organizer_is_alerted_when_a_dashboard_refund_leaves_tickets_valid() {
    let (show, catcher, _owner) = start_with_owner().await;
    let order = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    change_and_reconcile(&show, &order, "refund", &json!({"amount_minor": 4_500})).await;
    let subject = "Fully refunded, but tickets are still valid: Harbour Lights";
    let text = wait_for_email(&catcher, OWNER, subject).await;
    assert!(text.contains("$45.00"), "{text}");
    show.close().await;
}

#[tokio::test]
async fn chargeback_is_reported_to_buyer_and_organizer() {
    let (show, catcher, _owner) = start_with_owner().await;
    let order = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    change_and_reconcile(&show, &order, "dispute", &json!({"status": "lost"})).await;
    wait_for_email(&catcher, BUYER, "Canceled after a chargeback: Harbour Lights").await;
    let text = wait_for_email(&catcher, OWNER, "Dispute decided for the buyer: Harbour Lights").await;
    assert!(text.contains("$45.00") && text.contains("released them for sale"), "{text}");

    change_and_reconcile(&show, &order, "dispute", &json!({"status": "won"})).await;
    let subject = "Your new tickets: Harbour Lights";
    wait_for_email(&catcher, BUYER, subject).await;
    let emails = catcher.messages();
    let reissued = emails.iter().find(|email| email.subject == subject).unwrap();
    assert_eq!(reissued.attachments[0].name, "tickets.pdf");
    let text = wait_for_email(&catcher, OWNER, "Dispute decided in your favor: Harbour Lights").await;
    assert!(text.contains("valid again"), "{text}");
    show.close().await;
}

#[tokio::test]
async fn partial_chargeback_is_reported_with_its_remainder() {
    let (show, catcher, _owner) = start_with_owner().await;
    let order = show.book(&show.hold(&[0, 1]).await, "card_ok").await.json();
    change_and_reconcile(&show, &order, "dispute", &json!({"status": "lost", "amount_minor": 1_000})).await;
    wait_for_email(&catcher, BUYER, "Canceled after a chargeback: Harbour Lights").await;
    let text = wait_for_email(&catcher, OWNER, "Dispute decided for the buyer: Harbour Lights").await;
    assert!(text.contains("keeps the others") && text.contains("still have $35.00"), "{text}");
    show.close().await;
}

#[tokio::test]
async fn cancellation_email_states_the_refunds_from_all_payments() {
    let (show, catcher) = start_with_mail().await;
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let staff = [("authorization", organizer.as_str())];
    let seat = |concession: &str| json!({"best_available": {"quantity": 1, "concessions": [concession]}});
    let path =
        |order: &Value, action: &str| format!("/v1/bookings/{}/{action}", order["id"].as_str().unwrap());
    let children = json!({"best_available": {"quantity": 2, "concessions": ["child", "child"]}});
    let hold = show.post(&show.performance_path("holds"), &[], &children).await.json();
    let old = show.book(&hold, "card_ok").await.json();
    let exchange = json!({"tickets": [old["tickets"][0]["id"]], "selection": seat("adult")});
    let hold = show.post(&path(&old, "exchanges"), &staff, &exchange).await.json();
    let new = show.book(&hold, "card_ok").await.json();
    assert_eq!(show.post(&path(&new, "cancellation"), &staff, &json!({})).await.status, 200);
    let text = wait_for_email(&catcher, BUYER, "Tickets canceled: Harbour Lights").await;
    for expected in ["refunding $25.00", "refunding $20.00", "whole refund is $45.00"] {
        assert!(text.contains(expected), "{expected}: {text}");
    }
    assert!(text.find("whole refund") < text.find("refunding"), "{text}");
    assert!(!text.contains("From your payment"), "{text}");
    assert!(catcher.messages().iter().all(|email| !email.subject.starts_with("Your refund")));

    assert_eq!(show.post(&path(&old, "cancellation"), &staff, &json!({})).await.status, 200);
    let cancellations = || {
        let emails = catcher.messages().into_iter();
        emails.filter(|email| email.subject.starts_with("Tickets canceled")).collect::<Vec<_>>()
    };
    wait_until(async || cancellations().len() == 2).await;
    assert!(cancellations().iter().all(|email| email.text.contains("1 ticket · Canceled")));
    show.close().await;
}

#[tokio::test]
async fn holder_is_emailed_when_a_dispute_blocks_and_unblocks_the_ticket() {
    let (show, catcher) = start_with_mail().await;
    let order = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let ticket = format!("/v1/tickets/{}", order["tickets"][0]["id"].as_str().unwrap());
    let by = [("x-order-token", order["token"].as_str().unwrap())];
    let holder = "gus@example.com";
    let to = json!({"email": holder, "name": "Gus"});
    let offered = show.post(&format!("{ticket}/transfer"), &by, &to).await.json();
    let acceptance = json!({"token": offered["offer"]["token"], "email": holder, "name": "Gus"});
    assert_eq!(show.post(&format!("{ticket}/acceptance"), &[], &acceptance).await.status, 200);
    wait_for_email(&catcher, holder, "Your ticket: Harbour Lights").await;

    for (status, subject, words, has_pdf) in [
        ("open", "Ticket suspended: Harbour Lights", "cannot be used", false),
        ("won", "Your ticket is valid again: Harbour Lights", "dispute has ended", true),
    ] {
        change_and_reconcile(&show, &order, "dispute", &json!({ "status": status })).await;
        let text = wait_for_email(&catcher, holder, subject).await;
        assert!(text.replace('\n', " ").contains(words) && !text.contains('$'), "{text}");
        let emails = catcher.messages();
        let sent: Vec<_> = emails.iter().filter(|email| email.subject == subject).collect();
        assert_eq!(sent.len(), 1, "only the holder gets it: {sent:?}");
        assert_eq!(sent[0].attachments.iter().any(|file| file.name == "tickets.pdf"), has_pdf, "{subject}");
    }
    show.close().await;
}
