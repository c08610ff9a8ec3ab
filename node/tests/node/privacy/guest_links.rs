//! The reach of an erasure: a booking's link ends at its purchase, a seller's at the customer, and the e-mailed link
//! covers the mailbox.

use marquee_mail::MailCatcher;
use marquee_services::privacy::mailbox_link::link_token;
use marquee_state::accounts::Role;
use marquee_views::privacy::guest::link_path;
use serde_json::{Value, json};

use super::erasure::{tables_with, wait_until_erased};
use crate::box_office::{expect_str, open_till};
use crate::checkout::page::assert_shows;
use crate::fixtures::sales_fixture::{STRANGER, SalesFixture};
use crate::imports::orders::upload;
use crate::messaging::transactional_email::{first_link, start_with_mail, wait_for_email};
use crate::web::pages::{Browser, body_text};

const FAMILY: &str = "family@example.com";

/// Requests the link to a guest's data, and returns its path.
pub(super) async fn open_data_link(guest: &mut Browser<'_>, catcher: &MailCatcher, email: &str) -> String {
    let form = guest.get("/personal-data").await;
    assert_shows(&guest.submit(&form, "/personal-data", &[("email", email)]).await, 200, &["mail-sent"]);
    first_link(&wait_for_email(catcher, email, "Your personal data").await)
}

/// Returns the path of a valid link, without an e-mail.
pub(crate) fn data_link(show: &SalesFixture, email: &str) -> String {
    let app = &show.house.app;
    link_path(&link_token(&app.request_secret, &email.parse().unwrap(), app.now_ms() + 3_600_000).unwrap())
}

/// Transfers the first ticket of a guest's order.
pub(crate) async fn accept_ticket(show: &SalesFixture, order: &Value, name: &str, email: &str) {
    let ticket = format!("/v1/tickets/{}", expect_str(&order["tickets"][0]["id"]));
    let mut holder = json!({"email": email, "name": name});
    let buyer = [("x-order-token", expect_str(&order["token"]))];
    holder["token"] =
        show.post(&format!("{ticket}/transfer"), &buyer, &holder).await.json()["offer"]["token"].clone();
    assert!(show.post(&format!("{ticket}/acceptance"), &[], &holder).await.status.is_success());
}

/// Starts a guest's conversation about an order, and returns its id.
pub(super) async fn ask_support(show: &SalesFixture, order: &Value, name: &str, email: &str) -> String {
    let question = json!({
        "subject": "marksubject", "message": "markmessage", "order_id": order["id"], "email": email, "name": name,
    });
    let asked = show.post("/v1/support", &[("x-order-token", expect_str(&order["token"]))], &question).await;
    assert_eq!(asked.status, 201, "{asked:?}");
    expect_str(&asked.json()["id"]).to_owned()
}

async fn pay(show: &SalesFixture, hold: &Value, method: &str, name: &str, email: &str) -> Value {
    let body = json!({
        "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": method}, "email": email, "name": name,
    });
    show.post("/v1/bookings", &[("prefer", "wait=30")], &body).await.json()
}

async fn buy(show: &SalesFixture, seat: usize, name: &str, email: &str) -> Value {
    pay(show, &show.hold(&[seat]).await, "card_ok", name, email).await
}

async fn has_conversation(show: &SalesFixture, id: &str) -> bool {
    let support = show.bearer(STRANGER, &[Role::Support]);
    show.get(&format!("/v1/support/{id}"), &[("authorization", &support)]).await.status == 200
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_bookings_link_erases_only_its_purchase_with_its_attempts_and_conversations() {
    let (show, _catcher) = start_with_mail().await;
    let owners_hold = show.hold(&[0]).await;
    let hold = show.hold(&[1]).await;
    pay(&show, &owners_hold, "card_declined", "Kim ownerattempt", FAMILY).await;
    pay(&show, &hold, "card_declined", "Kim strangerattempt", FAMILY).await;
    let owners = pay(&show, &owners_hold, "card_ok", "Kim ownerorder", FAMILY).await;
    let order = pay(&show, &hold, "card_ok", "Kim strangerorder", FAMILY).await;
    let kept = ask_support(&show, &owners, "Kim ownerorder", FAMILY).await;
    let erased = ask_support(&show, &order, "Kim strangerorder", FAMILY).await;
    assert!(!tables_with(&show, "strangerattempt").is_empty());

    let path = format!("/v1/bookings/{}/erasure", expect_str(&order["id"]));
    let result =
        show.post(&path, &[("x-order-token", expect_str(&order["token"]))], &Value::Null).await.json();
    assert_eq!((&result["status"], &result["has_more"]), (&json!("erased"), &Value::Null));
    wait_until_erased(&show, &["strangerattempt", "strangerorder"]).await;
    assert!(has_conversation(&show, &kept).await && !has_conversation(&show, &erased).await);
    assert!(!tables_with(&show, "ownerattempt").is_empty() && !tables_with(&show, "ownerorder").is_empty());
    let file =
        format!("order,barcode,seat,price,status,name,email\n1,001,B1,9,paid,Kim strangerorder,{FAMILY}\n");
    assert_eq!(upload(&show, "dry_run=true", &file).await["erased_lines"], json!([]));
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_seller_erases_no_record_of_a_relative() {
    let (show, _catcher) = start_with_mail().await;
    let (_office, seller, _clerk) = open_till(&show).await;
    buy(&show, 0, "Kim sonname", FAMILY).await;
    let mothers = buy(&show, 1, "Kim mothername", FAMILY).await;
    let fays = buy(&show, 2, "Fay", "fay@example.com").await;
    accept_ticket(&show, &fays, "Kim daughtername", FAMILY).await;
    accept_ticket(&show, &buy(&show, 3, "Fay", "fay@example.com").await, "Kim mothername", FAMILY).await;
    // The son's name outranks the mother's order.
    let kept = ask_support(&show, &mothers, "Kim sonname", FAMILY).await;
    let erased = ask_support(&show, &mothers, "Kim mothername", FAMILY).await;

    let details = format!("bookings/{}/customer", expect_str(&mothers["id"]));
    seller.send_ok("PATCH", &details, json!({"note": "Aisle"})).await;
    let export =
        Browser::new(&show.house).get(&format!("{}/export.json", data_link(&show, FAMILY))).await.json();
    assert_eq!(export["customer_details"], json!([]), "{export}");

    let customer = format!("customers/{}", expect_str(&mothers["id"]));
    let download = seller.get(&format!("{customer}/export")).await.to_string();
    assert!(!download.contains("sonname") && !download.contains("daughtername"), "{download}");
    let review = seller.get(&format!("{customer}/erasure")).await;
    assert_eq!(review["shared_names"], json!(["Kim daughtername", "Kim sonname"]));
    assert_eq!(review["conversations"], json!([erased]));
    seller.post(&format!("{customer}/erasure"), json!({"version": review["version"]})).await;
    wait_until_erased(&show, &["mothername"]).await;
    assert!(has_conversation(&show, &kept).await && !tables_with(&show, "daughtername").is_empty());

    // Nobody shares Fay's e-mail address, so another name is her nickname.
    let nicknamed = ask_support(&show, &fays, "Fifi", "fay@example.com").await;
    let review = seller.get(&format!("customers/{}/erasure", expect_str(&fays["id"]))).await;
    assert_eq!(review["conversations"], json!([nicknamed]));
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_link_names_the_effects_on_a_merged_customer() {
    let (show, _catcher) = start_with_mail().await;
    let (_office, seller, _clerk) = open_till(&show).await;
    let home = buy(&show, 0, "Kim", FAMILY).await;
    let work = buy(&show, 1, "Kim", "work@example.com").await;
    seller
        .post(&format!("customers/{}/merge", expect_str(&home["id"])), json!({"customer": work["id"]}))
        .await;
    let mut guest = Browser::new(&show.house);
    assert_shows(
        &guest.get(&data_link(&show, FAMILY)).await,
        200,
        &["Other bookings in these customer records"],
    );

    let link = data_link(&show, "work@example.com");
    let review = guest.get(&link).await;
    assert_shows(&review, 200, &["kept-other-email", "Hashes of your name"]);
    let result = guest.submit(&review, &link, &[]).await;
    assert_shows(
        &result,
        200,
        &["with the exceptions on this page", "kept-other-email", "Hashes of your name"],
    );
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_link_goes_only_to_a_known_mailbox_and_expires() {
    let (show, catcher) = start_with_mail().await;
    buy(&show, 0, "Kim", FAMILY).await;
    let mut guest = Browser::new(&show.house);
    let form = guest.get("/personal-data").await;
    assert_shows(
        &guest.submit(&form, "/personal-data", &[("email", "nobody@example.com")]).await,
        200,
        &["mail-sent"],
    );
    let link = open_data_link(&mut guest, &catcher, FAMILY).await;
    assert_shows(&guest.get(&link).await, 200, &[FAMILY, "Download my data", "your link stay valid"]);
    assert!(catcher.messages().iter().all(|email| email.to != ["nobody@example.com"]));

    let app = &show.house.app;
    let expired =
        link_path(&link_token(&app.request_secret, &FAMILY.parse().unwrap(), app.now_ms()).unwrap());
    for path in [format!("{expired}/export.json"), expired, format!("{link}AAAA")] {
        let page = guest.get(&path).await;
        assert_shows(&page, 404, &["Ask for a new link"]);
        assert!(!body_text(&page).contains(FAMILY));
    }
    show.close().await;
}
