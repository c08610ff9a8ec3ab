//! A customer's phone number, postal address and staff note at the till and in the back office.

use marquee_ledger::OrganizationId;
use marquee_ledger::customers::contact::ContactDetails;
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::accounts::email_verification::confirm_email;
use crate::back_office::organizer_browser;
use crate::box_office::{OfficeClient, best_seats_sale, expect_str, open_till, till_path};
use crate::checkout::page::assert_shows;
use crate::fixtures::sales_fixture::{ORGANIZER, STRANGER, SalesFixture};
use crate::imports::orders::upload;
use crate::messaging::transactional_email::start_with_mail;
use crate::organizations::teams::wait_for_audit_entries;
use crate::packages::pages::{IMPORTING, SUBSCRIBERS, Season, post};
use crate::web::pages::body_text;

/// Sells one seat for cash, with further fields of the sale. Returns the booking's id.
pub(super) async fn sell(show: &SalesFixture, clerk: &OfficeClient, fields: Value) -> String {
    let mut sale = best_seats_sale(show.performance, 1);
    sale.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    let till_transactions = till_path(show.performance.office(), "/trades");
    let receipt = clerk.post(&till_transactions, json!({"sale": sale, "tender": "cash"})).await;
    expect_str(&receipt["booking"]["id"]).to_owned()
}

async fn known_customers(show: &SalesFixture, clerk: &OfficeClient, words: &str) -> Vec<Value> {
    let found = clerk.get(&format!("offices/{}/customers?q={words}", show.performance.office())).await;
    found["items"].as_array().unwrap().clone()
}

#[tokio::test]
async fn the_newest_entry_of_each_field_wins_and_only_staff_see_it() {
    let (show, catcher) = Box::pin(start_with_mail()).await;
    let (_office, seller, clerk) = open_till(&show).await;
    let contact = json!({"phone": "312 555 0100", "address": "1 Quay\nChicago", "note": "<b>Aisle</b>"});
    let first = sell(&show, &clerk, json!({"email": "zoe@example.com", "contact": contact})).await;
    sell(&show, &clerk, json!({"email": "Zoe@example.com", "contact": {"phone": "312 555 0199"}})).await;
    let body = json!({
        "performance_id": show.performance, "best_available": {"quantity": 1}, "payment": {"method": "card_ok"},
        "email": "zoe@example.com", "name": "Zoë Müller",
    });
    let event = show.house.app.selling.performance(show.performance).unwrap().event;
    let online =
        show.post(&format!("/v1/events/{event}/bookings"), &[("prefer", "wait=30")], &body).await.json();
    let id = expect_str(&online["id"]);

    let newest = json!({"phone": "312 555 0199", "address": "1 Quay\nChicago", "note": "<b>Aisle</b>"});
    for (words, is_similar) in [("zoe@example.com", false), ("3125550199", false), ("Zoe+Muler", true)] {
        let found = known_customers(&show, &clerk, words).await;
        assert_eq!(found.len(), 1, "{words}: {found:?}");
        assert_eq!((&found[0]["contact"], &found[0]["is_similar"]), (&newest, &json!(is_similar)), "{words}");
    }
    let mut staff = organizer_browser(&show.house);
    assert_shows(
        &staff.get(&format!("/organizer/orders/{id}")).await,
        200,
        &["312 555 0199", "1 Quay", "Aisle&#60;"],
    );

    let page = format!("/organizer/orders/{id}/customer");
    let too_long = "9".repeat(51);
    assert_shows(
        &post(&mut staff, &page, &[("phone", &too_long)]).await,
        422,
        &[&too_long, "at most 50 characters"],
    );
    assert_shows(&post(&mut staff, &page, &[("phone", "=1+1"), ("address", "")]).await, 303, &[]);
    let corrected = json!({"phone": "=1+1", "address": "", "note": "<b>Aisle</b>"});
    assert_eq!(seller.get(&format!("bookings/{first}/customer")).await["contact"], corrected);
    assert!(known_customers(&show, &clerk, "3125550100").await.is_empty());
    assert!(body_text(&staff.get("/organizer/customers.csv").await).contains(",'=1+1,,<b>Aisle</b>"));
    wait_for_audit_entries(&show).await;
    let log = staff.get("/organizer/audit.csv").await;
    assert!(body_text(&log).contains("bookings.customer.submit") && !body_text(&log).contains("1+1"));

    let token = [("x-order-token", expect_str(&online["token"]))];
    assert!(!body_text(&show.get(&format!("/v1/bookings/{id}"), &token).await).contains("Aisle"));
    assert!(show.get(&format!("/v1/bookings/{id}/customer"), &token).await.status.is_client_error());
    let account = show.sign_up("zoe@example.com", "Zoë").await;
    let headers = [("authorization", account.as_str())];
    assert!(!body_text(&show.get("/v1/accounts/me/export", &headers).await).contains("Aisle"));
    confirm_email(&show, &catcher, "zoe@example.com").await;
    assert!(!body_text(&show.get("/v1/accounts/me/export", &headers).await).contains("Aisle"));
    let renaming = [headers[0], ("if-match", "*")];
    let renamed = show.send("PATCH", "/v1/accounts/me", &renaming, &json!({"name": "zoë müller"})).await;
    assert_eq!(renamed.status, 200, "{renamed:?}");
    let export = show.get("/v1/accounts/me/export", &headers).await.json();
    assert_eq!(export["customer_details"], json!([corrected]));
    sell(
        &show,
        &clerk,
        json!({"name": "Max Müller", "email": "zoe@example.com", "contact": {"note": "Son"}}),
    )
    .await;
    assert_eq!(show.get("/v1/accounts/me/export", &headers).await.json()["customer_details"], json!([]));
    show.close().await;
}

#[tokio::test]
async fn a_customer_without_an_email_address_keeps_the_details_of_their_reservation() {
    let show = SalesFixture::without_webhooks().await;
    let (office, seller, clerk) = open_till(&show).await;
    let reservation = json!({
        "selection": {"best_available": {"quantity": 1}}, "name": "Zoë Müller", "phone": "312 555 0100",
        "contact": {"note": "Calls after five"},
    });
    let reserved = clerk.post(&format!("performances/{}/reservations", show.performance), reservation).await;
    let till_transactions = till_path(office, "/trades");
    let sale = json!({"performance_id": show.performance, "reservation_id": reserved["id"]});
    let receipt = clerk
        .post(&till_transactions, json!({"sale": sale, "tender": "invoice", "note": "Quay School"}))
        .await;
    let id = expect_str(&receipt["booking"]["id"]);
    let namesake = sell(&show, &clerk, json!({})).await;

    let page = organizer_browser(&show.house).get(&format!("/organizer/orders/{id}/customer")).await;
    assert_shows(&page, 200, &["312 555 0100", "Calls after five", "Still to pay"]);
    assert_eq!(body_text(&page).matches("data-testid=\"purchase\"").count(), 1);
    assert_eq!(seller.get(&format!("bookings/{namesake}/customer")).await["contact"]["phone"], "");
    assert_eq!(known_customers(&show, &clerk, "muller").await.len(), 2);

    let mut nameless = best_seats_sale(show.performance, 1);
    nameless["name"] = json!("");
    nameless["contact"] = json!({"phone": "1"});
    assert_eq!(
        clerk.send("POST", &till_transactions, json!({"sale": nameless, "tender": "cash"})).await.status,
        422
    );
    show.close().await;
}

#[tokio::test]
async fn an_imported_subscriber_has_a_page_before_their_first_order() {
    let show = SalesFixture::without_webhooks().await;
    let (_office, seller, clerk) = open_till(&show).await;
    let season = Season::new(&show, json!({})).await;
    let package = season.create(&IMPORTING).await;
    season.import(&package, "", SUBSCRIBERS).await;
    let renewals = seller.get(&format!("{}/renewals", &package[1..])).await;
    let mut staff = organizer_browser(&show.house);
    for (name, phone) in [("Bo", "312 555 0100"), ("Cy", "312 555 0199")] {
        let renewal = renewals["items"].as_array().unwrap().iter().find(|renewal| renewal["name"] == name);
        let page = format!("/organizer{package}/renewals/{}/customer", expect_str(&renewal.unwrap()["id"]));
        assert_shows(&post(&mut staff, &page, &[("phone", phone)]).await, 303, &[]);
        assert_shows(&staff.get(&page).await, 200, &[phone, "Fridays", "Not yet renewed"]);
        assert_eq!(known_customers(&show, &clerk, &phone.replace(' ', "")).await[0]["name"], name);
    }
    let later = sell(&show, &clerk, json!({"email": "bo@example.com"})).await;
    assert_eq!(seller.get(&format!("bookings/{later}/customer")).await["contact"]["phone"], "312 555 0100");
    show.close().await;
}

#[tokio::test]
async fn a_picked_regular_without_an_email_address_stays_one_customer() {
    let show = SalesFixture::without_webhooks().await;
    let (office, seller, clerk) = open_till(&show).await;
    let till_transactions = till_path(office, "/trades");
    let first = sell(&show, &clerk, json!({})).await;
    // The first pick names the order, and creates the customer.
    let picked = known_customers(&show, &clerk, "mu").await[0]["customer"].clone();
    let tickets = [best_seats_sale(show.performance, 1)];
    let sale = json!({"tickets": tickets, "customer": picked, "contact": {"phone": "312 555 0100"}});
    let basket = json!({"basket": {"sale": sale}, "tender": "cash"});
    let sold = clerk.send_with_key(Some("basket"), "POST", &till_transactions, basket.clone()).await;
    let repeated = clerk.send_with_key(Some("basket"), "POST", &till_transactions, basket).await;
    assert_eq!((sold.status.as_u16(), &sold.json()["number"]), (201, &repeated.json()["number"]));

    let picked = known_customers(&show, &clerk, "3125550100").await[0]["customer"].clone();
    let reservation = json!({
        "selection": {"best_available": {"quantity": 1}}, "name": "Zoë Müller", "customer": picked,
        "contact": {"note": "Aisle"},
    });
    let reserved = clerk.post(&format!("performances/{}/reservations", show.performance), reservation).await;
    assert_eq!(reserved["phone"], "312 555 0100");
    let collection = json!({"performance_id": show.performance, "reservation_id": reserved["id"]});
    clerk.post(&till_transactions, json!({"sale": collection, "tender": "cash"})).await;

    let known = known_customers(&show, &clerk, "muller").await;
    assert_eq!((known.len(), &known[0]["customer"]), (1, &picked));
    assert_eq!(seller.get(&format!("bookings/{first}/customer")).await["contact"]["note"], "Aisle");
    let found = clerk.get(&format!("offices/{office}/bookings?all_performances=true&q=3125550100")).await;
    assert_eq!(found["items"].as_array().unwrap().len(), 3);

    let mut unknown = best_seats_sale(show.performance, 1);
    unknown["customer"] = json!("Zoë");
    clerk
        .send("POST", &till_transactions, json!({"sale": unknown, "tender": "cash"}))
        .await
        .assert_problem(422, "invalid");
    show.close().await;
}

#[tokio::test]
async fn people_who_share_an_email_address_keep_their_own_details() {
    let show = SalesFixture::without_webhooks().await;
    let (_office, seller, clerk) = open_till(&show).await;
    let mut bookings = Vec::new();
    for name in ["Ada King", "Bo King"] {
        let fields = json!({"name": name, "email": "kings@example.com", "contact": {"note": name}});
        bookings.push(sell(&show, &clerk, fields).await);
    }
    sell(&show, &clerk, json!({"name": "Cy King", "email": "kings@example.com"})).await;
    let path = format!("bookings/{}/customer", bookings[1]);
    assert_eq!(seller.send("PATCH", &path, json!({"note": "Corrected"})).await.status, 200);
    for words in ["king", "kings@example.com"] {
        let known = known_customers(&show, &clerk, words).await;
        let mut notes: Vec<_> = known
            .iter()
            .map(|found| (expect_str(&found["name"]), expect_str(&found["contact"]["note"])))
            .collect();
        notes.sort_unstable();
        assert_eq!(notes, [("Ada King", "Ada King"), ("Bo King", "Corrected"), ("Cy King", "")], "{words}");
    }
    show.close().await;
}

#[tokio::test]
async fn a_guest_seller_gets_only_the_name_and_email_address_of_a_pick() {
    let mut show = SalesFixture::without_webhooks().await;
    let (_office, host, clerk) = open_till(&show).await;
    let contact = json!({"phone": "312 555 0100", "note": "Donor"});
    let own = sell(&show, &clerk, json!({"email": "zoe@example.com", "contact": contact})).await;
    let picked = known_customers(&show, &clerk, "muller").await[0]["customer"].clone();

    let guest = OfficeClient { at: clerk.at, bearer: show.sign_up("ann@example.com", "Ann").await };
    let operator = OfficeClient { at: clerk.at, bearer: show.bearer(STRANGER, &[Role::Operator]) };
    let organization = guest.post("organizations", json!({"name": "Touring"})).await["id"].clone();
    let status = format!("organizations/{}/status", expect_str(&organization));
    operator.send_ok("PUT", &status, json!({"status": "active"})).await;
    let hosted = host.get(&format!("performances/{}", show.performance)).await;
    let share = json!({"venue_id": hosted["venue"]["id"], "organization_id": organization});
    host.post(&format!("organizations/{}/shares", OrganizationId::from_owner(ORGANIZER)), share).await;
    let event = guest.post("events", json!({"title": "Hamlet", "kind": "theatre"})).await;
    let performance = json!({
        "event_id": event["id"], "hall_id": hosted["hall"]["id"], "starts_at": "2099-06-10T19:30",
        "currency": "USD", "concessions": ["adult"],
        "prices": [{"category": "best", "amount": 4_500}, {"category": "floor", "amount": 1_500}],
    });
    show.performance = expect_str(&guest.post("performances", performance).await["id"]).parse().unwrap();

    let fields = json!({"name": null, "customer": picked, "contact": {"note": "Major donor"}});
    let booking = sell(&show, &clerk, fields).await;
    let sold = guest.get(&format!("bookings/{booking}/customer")).await;
    assert_eq!((&sold["name"], &sold["email"]), (&json!("Zoë Müller"), &json!("zoe@example.com")));
    assert_eq!(sold["contact"], json!({"phone": "", "address": "", "note": ""}));
    assert_eq!(host.get(&format!("bookings/{own}/customer")).await["contact"]["note"], "Major donor");

    guest.send_ok("PATCH", &format!("bookings/{booking}/customer"), json!({"note": "Critic"})).await;
    let reservation =
        json!({"selection": {"best_available": {"quantity": 1}}, "name": "Zoë Müller", "customer": booking});
    let reserved = clerk.post(&format!("performances/{}/reservations", show.performance), reservation).await;
    assert_eq!(reserved["contact"]["note"], "", "a clerk does not see a guest's note");
    show.close().await;
}

#[tokio::test]
async fn a_clerk_reads_addresses_and_notes_only_in_searches_and_up_to_a_limit() {
    let show = SalesFixture::without_webhooks().await;
    let (office, manager, clerk) = open_till(&show).await;
    let contact = json!({"phone": "312 555 0100", "address": "1 Quay", "note": "Aisle"});
    let id = sell(&show, &clerk, json!({"contact": contact})).await;
    let reservation =
        json!({"selection": {"best_available": {"quantity": 1}}, "name": "Bo", "contact": contact});
    clerk.post(&format!("performances/{}/reservations", show.performance), reservation).await;
    let path = |query: &str| format!("offices/{office}/bookings?performance_id={}&{query}", show.performance);

    let phone_only = json!({"phone": "312 555 0100", "address": "", "note": ""});
    for query in ["", "q=-", "all_performances=true"] {
        let list = clerk.get(&path(query)).await;
        assert_eq!(
            [&list["items"][0]["contact"], &list["reservations"][0]["contact"]],
            [&phone_only; 2],
            "{query}"
        );
    }
    let opened = format!("q={id}");
    for (caller, query) in [(&clerk, "q=muller"), (&clerk, opened.as_str()), (&manager, "")] {
        assert_eq!(caller.get(&path(query)).await["items"][0]["contact"], contact, "{query}");
    }

    let count = |number: usize| {
        let mut other = ContactDetails::default();
        other.note.text = number.to_string();
        show.house.app.selling.count_detail_view(office.venue(), "Kim", &other)
    };
    // The details above have counted once, however often they were shown.
    assert_eq!((0..2_000).take_while(|number| count(*number).is_ok()).count(), 999);
    clerk.send("GET", &path("q=muller"), Value::Null).await.assert_problem(429, "rate-limited");
    clerk.get(&path("")).await;
    show.close().await;
}

#[tokio::test]
async fn suggestions_list_each_buyer_once_and_stop_at_ten() {
    let show = SalesFixture::without_webhooks().await;
    let (_office, _seller, clerk) = open_till(&show).await;
    let mut file = String::from("order,area,price,status,name,email\n1,Floor,15,paid,Anna Maria Evans,\n");
    for number in 2..=13 {
        file += &format!("{number},Floor,15,paid,Anna Evans,anna{}@example.com\n", number.max(5));
    }
    assert_eq!(upload(&show, "", &file).await["tickets"]["imported"], 13);
    let known = known_customers(&show, &clerk, "anna+evans").await;
    assert_eq!(
        (known.len(), &known[9]["name"], &known[9]["is_similar"]),
        (10, &json!("Anna Maria Evans"), &json!(false))
    );
    sell(&show, &clerk, json!({"name": "Anna Evans", "email": "another@example.com"})).await;
    assert_eq!(known_customers(&show, &clerk, "anna+evans").await.len(), 10);
    show.close().await;
}
