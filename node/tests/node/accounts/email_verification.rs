//! E-mail address verification and its effects on accounts.

use std::time::Duration;

use marquee_mail::MailCatcher;
use marquee_services::accounts::signed_links::{AccountLink, LinkAction};
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::{PASSWORD, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::messaging::transactional_email::{first_link, start_with_mail, wait_for_email};
use crate::web::pages::{Browser, body_text, field_value};

const VERIFY_PATH: &str = "/account/address/proof";
const ACCOUNT_PATH: &str = "/v1/accounts/me";

/// Returns a browser signed in with this e-mail address.
pub(crate) async fn sign_in_browser<'s>(show: &'s SalesFixture, email: &str) -> Browser<'s> {
    let mut browser = Browser::new(&show.house);
    let form = browser.get("/sign-in").await;
    let came = browser.submit(&form, "/sign-in", &[("email", email), ("password", PASSWORD)]).await;
    assert_eq!(came.status, 303, "{}", body_text(&came));
    browser
}

/// Opens a verification link and submits the confirmation, regardless of what the page shows.
pub(crate) async fn verify_email(browser: &mut Browser<'_>, path: &str) -> TestResponse {
    browser.get(path).await;
    let asked = browser.get("/account").await;
    let token = path.split_once("token=").unwrap().1;
    browser.submit(&asked, VERIFY_PATH, &[("token", token)]).await
}

/// Confirms the e-mail address of a new account.
pub(crate) async fn confirm_email(show: &SalesFixture, catcher: &MailCatcher, email: &str) {
    let link = first_link(&wait_for_email(catcher, email, "Confirm your address").await);
    assert_eq!(verify_email(&mut sign_in_browser(show, email).await, &link).await.status, 303);
}

async fn get_account(show: &SalesFixture, bearer: &str) -> Value {
    show.get(ACCOUNT_PATH, &[("authorization", bearer)]).await.json()
}

fn count_emails(catcher: &MailCatcher, subject: &str) -> usize {
    catcher.messages().iter().filter(|email| email.subject == subject).count()
}

#[tokio::test]
async fn verification_link_works_once_and_only_for_its_account() {
    let (show, catcher) = start_with_mail().await;
    let ann = show.sign_up("ann@example.com", "Ann Archer").await;
    show.sign_up("bob@example.com", "Bob").await;
    assert_eq!(get_account(&show, &ann).await["email_proved"], false);
    let path = first_link(&wait_for_email(&catcher, "ann@example.com", "Confirm your address").await);

    let asks_to_sign_in = Browser::new(&show.house).get(&path).await;
    assert!(asks_to_sign_in.header("location").starts_with("/sign-in?then=%2Faccount%2Faddress%2Fproof"));
    let mut bob = sign_in_browser(&show, "bob@example.com").await;
    let refused = verify_email(&mut bob, &path).await;
    assert_eq!(refused.status, 403);
    assert!(body_text(&refused).contains("data-code=\"link-of-another\""), "{}", body_text(&refused));

    let mut browser = sign_in_browser(&show, "ann@example.com").await;
    let page = browser.get("/account").await;
    assert!(body_text(&page).contains("data-proved=\"false\""), "{}", body_text(&page));
    let long_ago = show.house.app.now_ms() - 7 * 24 * 3_600_000;
    let id = get_account(&show, &ann).await["id"].as_str().unwrap().parse().unwrap();
    let late = AccountLink::new(id, LinkAction::ProveAddress, &"ann@example.com".parse().unwrap(), long_ago);
    let late = format!("{VERIFY_PATH}?token={}", late.token(&show.house.app.request_secret));
    assert_eq!(verify_email(&mut browser, &late).await.status, 410);
    assert_eq!(get_account(&show, &ann).await["email_proved"], false, "rejected links verify nothing");

    let proved = verify_email(&mut browser, &path).await;
    let page = browser.follow(&proved).await;
    assert!(body_text(&page).contains("data-proved=\"true\""), "{}", body_text(&page));
    assert_eq!(get_account(&show, &ann).await["email_proved"], true);
    let again = verify_email(&mut browser, &path).await;
    assert_eq!(again.status, 410);
    assert!(body_text(&again).contains("data-code=\"link-over\""), "{}", body_text(&again));
    show.close().await;
}

#[tokio::test]
async fn password_reset_verifies_the_email_address() {
    let (show, catcher) = start_with_mail().await;
    show.sign_up("ann@example.com", "A stranger").await;
    let mut ann = Browser::new(&show.house);
    let form = ann.get("/forgotten-password").await;
    ann.submit(&form, "/forgotten-password", &[("email", "ann@example.com")]).await;
    let path = first_link(&wait_for_email(&catcher, "ann@example.com", "Choose a new password").await);
    let form = ann.get(&path).await;
    let token = path.split_once("token=").unwrap().1;
    let chosen = ann.submit(&form, "/new-password", &[("token", token), ("password", "a new staple")]).await;
    assert!(body_text(&ann.follow(&chosen).await).contains("data-proved=\"true\""));
    show.close().await;
}

#[tokio::test]
async fn guest_bookings_join_the_account_that_verifies_the_email() {
    let (show, catcher) = start_with_mail().await;
    let first = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    wait_for_email(&catcher, "ada@example.com", "Your tickets: Harbour Lights").await;
    let ada = show.sign_up("Ada@example.com", "Ada").await;
    let asks = [("authorization", &*ada)];
    let listed = async || {
        let bookings = show.get("/v1/accounts/me/bookings", &asks).await.json();
        let ids = bookings["items"].as_array().unwrap().iter().map(|booking| booking["id"].clone());
        ids.collect::<Vec<_>>()
    };
    let path = format!("/v1/bookings/{}", first["id"].as_str().unwrap());
    assert!(listed().await.is_empty(), "an unverified account gets no bookings");
    show.get(&path, &asks).await.assert_problem(404, "unknown-order");

    let proof = first_link(&wait_for_email(&catcher, "Ada@example.com", "Confirm your address").await);
    let mut browser = sign_in_browser(&show, "ada@example.com").await;
    assert_eq!(verify_email(&mut browser, &proof).await.status, 303);
    assert_eq!(listed().await, [first["id"].clone()]);
    let page = browser.get("/bookings").await;
    assert!(body_text(&page).contains(first["id"].as_str().unwrap()), "{}", body_text(&page));

    // A later guest booking is linked to the account when its confirmation e-mail is queued.
    let second = show.book(&show.hold(&[1]).await, "card_ok").await.json();
    let both = async {
        while listed().await != [second["id"].clone(), first["id"].clone()] {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(30), both).await.expect("the second booking joins the account");

    let token = [("x-order-token", first["token"].as_str().unwrap())];
    assert_eq!(show.get(&path, &token).await.status, 200, "the guest's token still works");
    let cancelled = show.post(&format!("{path}/cancellation"), &asks, &json!({})).await;
    assert_eq!(cancelled.json()["status"], "cancelled", "{cancelled:?}");
    show.close().await;
}

#[tokio::test]
async fn email_change_is_confirmed_at_the_new_address_and_reverted_from_the_old() {
    let (show, catcher) = start_with_mail().await;
    let thief = show.sign_up("ann@example.com", "Ann Archer").await;
    confirm_email(&show, &catcher, "ann@example.com").await;
    let asks = [("authorization", &*thief), ("if-match", "*")];
    let change = json!({"email": "eve@example.org", "current_password": PASSWORD});
    let asked = show.send("PATCH", ACCOUNT_PATH, &asks, &change).await;
    assert_eq!(asked.status, 200, "{asked:?}");
    assert_eq!(
        (&asked.json()["email"], &asked.json()["next_email"]),
        (&json!("ann@example.com"), &json!("eve@example.org"))
    );
    let warned = first_link(
        &wait_for_email(&catcher, "ann@example.com", "Your e-mail address is being changed").await,
    );
    let proof = first_link(&wait_for_email(&catcher, "eve@example.org", "Confirm your address").await);
    let mut browser = sign_in_browser(&show, "ann@example.com").await;
    assert!(body_text(&browser.get("/account").await).contains("eve@example.org"));
    assert_eq!(verify_email(&mut browser, &proof).await.status, 303);
    let changed = get_account(&show, &thief).await;
    assert_eq!((&changed["email"], &changed["next_email"]), (&json!("eve@example.org"), &Value::Null));
    let squatter = json!({"email": "ann@example.com", "password": PASSWORD, "name": "Eve"});
    show.post("/v1/accounts", &[], &squatter).await.assert_problem(409, "email-taken");

    let mut ann = Browser::new(&show.house);
    let form = ann.get(&warned).await;
    let kept = [("token", warned.split_once("token=").unwrap().1), ("password", "a staple of horses")];
    let back = ann.submit(&form, "/keep-address", &kept).await;
    let page = ann.follow(&back).await;
    assert!(body_text(&page).contains("ann@example.com") && !body_text(&page).contains("eve@example.org"));
    show.get(ACCOUNT_PATH, &asks[..1]).await.assert_problem(401, "session-ended");
    wait_for_email(&catcher, "ann@example.com", "Your password was changed").await;
    let mut late = Browser::new(&show.house);
    let form = late.get(&warned).await;
    let again = late.submit(&form, "/keep-address", &kept).await;
    assert_eq!(again.status, 410, "{}", body_text(&again));
    show.close().await;
}

#[tokio::test]
async fn account_page_changes_the_email_and_resends_verification() {
    let (show, catcher) = start_with_mail().await;
    show.sign_up("ann@example.com", "Ann Archer").await;
    wait_for_email(&catcher, "ann@example.com", "Confirm your address").await;
    let mut ann = sign_in_browser(&show, "ann@example.com").await;
    let page = ann.get("/account").await;
    let sent = ann.submit(&page, "/account/address/letter", &[]).await;
    assert!(body_text(&ann.follow(&sent).await).contains("We sent you an e-mail with a link."));
    let version = field_value(&page, "version");
    let wrong = [("version", &*version), ("email", "ann@example.org"), ("current_password", "a wrong one")];
    let refused = ann.submit(&page, "/account/address", &wrong).await;
    assert!(body_text(&refused).contains("data-code=\"password-wrong\""), "{}", body_text(&refused));
    let right = [wrong[0], wrong[1], ("current_password", PASSWORD)];
    let asked = ann.submit(&page, "/account/address", &right).await;
    assert!(body_text(&ann.follow(&asked).await).contains("It will change to ann@example.org"));
    wait_for_email(&catcher, "ann@example.org", "Confirm your address").await;
    assert_eq!(count_emails(&catcher, "Confirm your address"), 2, "a resend within minutes is deduplicated");
    show.close().await;
}

#[tokio::test]
async fn sign_in_alert_is_sent_once_per_device_and_not_after_sign_up() {
    const SUBJECT: &str = "New sign-in to your account";
    let (show, catcher) = start_with_mail().await;
    let mut first = Browser::new(&show.house);
    let form = first.get("/sign-up").await;
    let facts = [("email", "ann@example.com"), ("name", "Ann"), ("password", PASSWORD)];
    assert_eq!(first.submit(&form, "/sign-up", &facts).await.status, 303);

    let mut second = sign_in_browser(&show, "ann@example.com").await;
    let email = wait_for_email(&catcher, "ann@example.com", SUBJECT).await;
    assert!(email.contains("Firefox, Linux") && email.contains("UTC"), "{email}");
    assert!(email.contains("/account#sessions") && email.contains("/forgotten-password"), "{email}");
    for browser in [&mut first, &mut second] {
        let page = browser.get("/account").await;
        browser.submit(&page, "/sign-out", &[]).await;
        let form = browser.get("/sign-in").await;
        let again = [("email", "ann@example.com"), ("password", PASSWORD)];
        assert_eq!(browser.submit(&form, "/sign-in", &again).await.status, 303);
    }
    // API clients have no cookies, so they are recognized by user agent.
    let session = json!({"email": "ann@example.com", "password": PASSWORD});
    for name in ["box-office/3", "box-office/3", "scanner/1"] {
        assert_eq!(show.post("/v1/sessions", &[("user-agent", name)], &session).await.status, 201);
    }
    let last = async {
        while !catcher.messages().iter().any(|email| email.text.contains("scanner")) {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(30), last).await.unwrap();
    assert_eq!(count_emails(&catcher, SUBJECT), 3, "{:?}", catcher.messages());
    show.close().await;
}

#[tokio::test]
async fn unconfirmed_email_address_is_free_as_soon_as_the_account_leaves_it() {
    let (show, catcher) = start_with_mail().await;
    let stranger = show.sign_up("ann@example.com", "Eve").await;
    let change = json!({"email": "eve@example.org", "current_password": PASSWORD});
    show.send("PATCH", ACCOUNT_PATH, &[("authorization", &stranger), ("if-match", "*")], &change).await;
    let link = first_link(&wait_for_email(&catcher, "eve@example.org", "Confirm your address").await);
    assert_eq!(verify_email(&mut sign_in_browser(&show, "ann@example.com").await, &link).await.status, 303);
    let ann = show.sign_up("ann@example.com", "Ann").await;
    assert_eq!(get_account(&show, &ann).await["name"], "Ann");
    show.close().await;
}
