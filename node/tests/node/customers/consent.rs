//! The consent of each of a customer's e-mail addresses, and the effects of a new one.

use marquee_ledger::OrganizationId;
use marquee_mail::MailCatcher;
use marquee_services::messaging::email_preferences::{fetch_opt_outs, resubscribe_link, unsubscribe};
use marquee_state::messages::{MailboxId, OptOuts, Topic};
use serde_json::{Value, json};

use super::audiences::{all_items, buy, download};
use super::contacts::sell;
use crate::back_office::organizer_browser;
use crate::box_office::{OfficeClient, best_seats_sale, expect_str, open_till, till_path};
use crate::checkout::page::assert_shows;
use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::messaging::transactional_email::{first_link, start_with_mail, wait_for_email};
use crate::packages::pages::post;
use crate::web::pages::{Browser, body_text};

/// Sends an announcement, and follows the link in it that stops this seller's announcements.
pub(crate) async fn stop_announcements(
    show: &SalesFixture,
    catcher: &MailCatcher,
    seller: &OfficeClient,
    email: &str,
) {
    wait_for_email(catcher, email, "Your tickets: Harbour Lights").await;
    let form = json!({"text": "Use gate B.", "reply_to": "stage@example.com"});
    let path = format!("performances/{}/announcements", show.performance);
    assert_eq!(seller.send_with_key(Some("gate"), "POST", &path, form).await.status, 202);
    let text = wait_for_email(catcher, email, "About your visit: Harbour Lights").await;
    let link = text[text.find("/letters/").unwrap()..].trim();
    assert_eq!(Browser::new(&show.house).send("POST", link, "").await.status, 200);
}

/// Returns the topics that an e-mail address has stopped for the fixture's seller.
pub(crate) async fn stopped_topics(show: &SalesFixture, email: &str) -> Vec<Topic> {
    let replica = &show.house.app.replica;
    let link = resubscribe_link(replica, &email.parse().unwrap(), OrganizationId::from_owner(ORGANIZER));
    let Some(link) = link.unwrap() else { return Vec::new() };
    let stopped = fetch_opt_outs(replica, link.at, None).await.unwrap();
    Topic::ALL.into_iter().filter(|topic| stopped.has(*topic)).collect()
}

fn customer_path(booking: &Value) -> String {
    format!("bookings/{}/customer", expect_str(&booking["id"]))
}

/// Returns the customer's e-mail addresses that have consent, after checking that the audience has exactly those.
async fn consenting(seller: &OfficeClient, booking: &Value) -> Vec<String> {
    let emails = |items: &[Value]| {
        let granted = items.iter().filter(|item| item["marketing_consent"] == true);
        let mut emails: Vec<String> = granted.map(|item| expect_str(&item["email"]).to_owned()).collect();
        emails.sort();
        emails
    };
    let shown = emails(seller.get(&customer_path(booking)).await["consents"].as_array().unwrap());
    assert_eq!(shown, emails(&all_items(seller, "customers?marketing_consent=true").await));
    shown
}

/// Enters and confirms an e-mail address, and returns the page that the customer then sees.
async fn change_email(
    show: &SalesFixture,
    catcher: &MailCatcher,
    seller: &OfficeClient,
    booking: &Value,
    email: &str,
) -> TestResponse {
    let changed = seller.send_ok("PATCH", &customer_path(booking), json!({"email": email})).await;
    let link = first_link(&wait_for_email(catcher, email, "Confirm your e-mail address").await);
    let code = expect_str(&changed["pending_email"]["code"]);
    post(&mut Browser::new(&show.house), &link, &[("code", code)]).await
}

#[tokio::test]
async fn one_withdrawal_covers_all_email_addresses_of_a_merged_customer() {
    let show = SalesFixture::without_webhooks().await;
    let (office, seller, clerk) = open_till(&show).await;
    let home = buy(&show, show.performance, json!({"email": "home@example.com", "name": "Ada"})).await;
    let mut sale = best_seats_sale(show.performance, 1);
    sale["name"] = json!("Ada");
    sale["email"] = json!("Work@example.com");
    sale["marketing_consent"] = json!(true);
    let sales = till_path(show.performance.office(), "/trades");
    let work = clerk.post(&sales, json!({"sale": sale, "tender": "cash"})).await["booking"].take();
    let listed = clerk.get(&format!("offices/{office}/performances")).await;
    assert_ne!(expect_str(&listed["items"][0]["seller_name"]), "");
    let id = expect_str(&home["id"]);
    seller.post(&format!("customers/{id}/merge"), json!({"customer": work["id"]})).await;
    assert_eq!(consenting(&seller, &home).await, ["work@example.com"]);

    let mut staff = organizer_browser(&show.house);
    let page = staff.get(&format!("/organizer/orders/{id}/customer")).await;
    assert_shows(&page, 200, &["data-status=\"none\"", "data-status=\"granted\""]);
    let done = staff.submit(&page, &format!("/organizer/customers/{id}/consent-withdrawal"), &[]).await;
    assert_eq!(done.status, 303);
    let page = staff.get(&format!("/organizer/orders/{id}/customer")).await;
    assert_eq!(body_text(&page).matches("data-status=\"withdrawn\"").count(), 2);
    assert!(!body_text(&page).contains("withdraw-consent"));
    assert!(consenting(&seller, &home).await.is_empty());

    for email in ["home@example.com", "work@example.com"] {
        buy(&show, show.performance, json!({"email": email, "name": "Ada", "marketing_consent": true})).await;
    }
    assert_eq!(consenting(&seller, &home).await.len(), 2);
    seller.post(&format!("customers/{id}/consent-withdrawal"), Value::Null).await;
    assert!(consenting(&seller, &work).await.is_empty());
    assert_eq!(all_items(&seller, "consent-withdrawals?since=").await.len(), 2);
    show.close().await;
}

#[tokio::test]
async fn both_downloads_have_the_consent_of_a_customer_without_a_confirmed_email_address() {
    let show = SalesFixture::without_webhooks().await;
    let (office, _seller, clerk) = open_till(&show).await;
    sell(&show, &clerk, json!({"name": "Noel Ray", "contact": {"phone": "312 555 0100"}})).await;
    let found = clerk.get(&format!("offices/{office}/customers?q=noel")).await;
    let picked = found["items"][0]["customer"].clone();
    let email = "noel@example.com";
    let sale = json!({"customer": picked, "name": "Noel Ray", "email": email, "marketing_consent": true});
    sell(&show, &clerk, sale).await;
    for path in ["/organizer/customers.csv", "/organizer/customers.csv?consent=yes"] {
        let rows = download(&show, path).await;
        let listed = Vec::from_iter(rows.iter().map(|row| [&row["email"], &row["marketing_consent"]]));
        assert_eq!(listed, [[email, "yes"]], "{path}");
    }
    show.close().await;
}

#[tokio::test]
async fn a_confirmed_email_address_gets_the_opt_outs_only_for_that_seller() {
    let (show, catcher) = Box::pin(start_with_mail()).await;
    let (_office, seller, _clerk) = open_till(&show).await;
    let replica = &show.house.app.replica;
    let mailbox = |email: &str| MailboxId::from_email(&email.parse().unwrap());
    let booking = buy(&show, show.performance, json!({"email": "old@example.com", "name": "Ada"})).await;
    stop_announcements(&show, &catcher, &seller, "old@example.com").await;
    unsubscribe(replica, mailbox("old@example.com"), Topic::Reminders).await.unwrap();

    seller.send_ok("PATCH", &customer_path(&booking), json!({"email": "typo@example.com"})).await;
    let page = Box::pin(change_email(&show, &catcher, &seller, &booking, "new@example.com")).await;
    assert_shows(&page, 200, &["now go to this address"]);
    assert_eq!(stopped_topics(&show, "new@example.com").await, [Topic::Reminders, Topic::Announcements]);
    assert_eq!(fetch_opt_outs(replica, mailbox("new@example.com"), None).await.unwrap(), OptOuts::default());
    assert!(stopped_topics(&show, "typo@example.com").await.is_empty());
    show.close().await;
}

#[tokio::test]
async fn a_new_email_address_is_refused_if_an_account_has_all_bookings() {
    let (show, catcher) = Box::pin(start_with_mail()).await;
    let (_office, seller, _clerk) = open_till(&show).await;
    let bearer = show.sign_up("ada@example.com", "Ada").await;
    let event = show.house.app.selling.performance(show.performance).unwrap().event;
    let order = json!({
        "performance_id": show.performance, "best_available": {"quantity": 1}, "payment": {"method": "card_ok"},
        "marketing_consent": true,
    });
    let headers = [("authorization", bearer.as_str()), ("prefer", "wait=30")];
    let own = show.post(&format!("/v1/events/{event}/bookings"), &headers, &order).await.json();

    let refused = seller.send("PATCH", &customer_path(&own), json!({"email": "new@example.com"})).await;
    assert!(refused.assert_problem(422, "invalid").to_string().contains("an account's bookings"));
    let form = format!("/organizer/customers/{}/email", expect_str(&own["id"]));
    let page = post(&mut organizer_browser(&show.house), &form, &[("email", "new@example.com")]).await;
    assert_shows(&page, 422, &["Ask the customer to change it in their account"]);
    assert_eq!(seller.get(&customer_path(&own)).await["pending_email"], Value::Null);

    // A booking without the account can follow, and the confirmation does not claim more.
    let guest = buy(&show, show.performance, json!({"email": "ada@example.com", "name": "Ada"})).await;
    let page = Box::pin(change_email(&show, &catcher, &seller, &guest, "new@example.com")).await;
    assert_shows(&page, 200, &["keep their previous one"]);
    assert!(!body_text(&page).contains("now go to this address"));
    assert_eq!(seller.get(&customer_path(&own)).await["consents"][0]["email"], "new@example.com");
    assert_eq!(consenting(&seller, &guest).await, ["ada@example.com"]);
    show.close().await;
}
