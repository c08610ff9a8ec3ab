//! Staff rename, merge, move, erase and download a customer, and give them a new e-mail address.

use marquee_ledger::OrganizationId;
use marquee_views::box_office::links::renewal_path;
use serde_json::{Value, json};

use super::contacts::sell;
use crate::accounts::email_verification::confirm_email;
use crate::back_office::organizer_browser;
use crate::box_office::{OfficeClient, expect_str, open_till};
use crate::checkout::page::assert_shows;
use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::messaging::transactional_email::{first_link, start_with_mail, wait_for_email};
use crate::organizations::teams::wait_for_audit_entries;
use crate::packages::pages::{IMPORTING, Season, pay, post, wait_until};
use crate::privacy::erasure::{tables_with, wait_until_erased};
use crate::web::pages::{Browser, body_text, field_value};

const CONFIRMATION: &str = "Confirm your e-mail address";

fn organization(rest: &str) -> String {
    format!("organizations/{}/{rest}", OrganizationId::from_owner(ORGANIZER))
}

async fn api_key(seller: &OfficeClient, role: &str, venues: &[&Value]) -> OfficeClient {
    let form = json!({"name": "CRM", "role": role, "venues": (!venues.is_empty()).then_some(venues)});
    seller.with_key(&seller.post(&organization("api-keys"), form).await)
}

/// Creates another venue of the seller, and returns its performance.
pub(super) async fn open_annex(seller: &OfficeClient) -> Value {
    let facts = json!({
        "kind": "theater", "name": "Annex", "city": "London", "country": "GB",
        "point": {"lat": 51.5, "lon": -0.1}, "time_zone": "UTC",
    });
    // The first venue gets the same number as that of the fixture.
    seller.post("venues", facts.clone()).await;
    let venue = seller.post("venues", facts).await;
    let seat_map = json!({
        "price_categories": [{"key": "stalls", "name": "Stalls", "color": "#b23a48"}],
        "sections": [{
            "key": "stalls", "name": "Stalls", "price_category": "stalls",
            "blocks": [{"rows": "1-2", "seats": 9, "at": [0, 8]}],
        }],
    });
    let halls = format!("venues/{}/halls", expect_str(&venue["id"]));
    let hall = seller.post(&halls, json!({"name": "Studio", "seat_map": seat_map})).await;
    let event = seller.post("events", json!({"title": "Endgame", "kind": "theatre"})).await;
    let performance = json!({
        "event_id": event["id"], "hall_id": hall["id"], "starts_at": "2099-06-10T19:30", "currency": "USD",
        "prices": [{"category": "stalls", "amount": 2_000}], "ticket_limit": 20,
    });
    seller.post("performances", performance).await
}

pub(super) async fn buy(show: &SalesFixture, performance: &Value, name: &str, email: &str) -> Value {
    let body = json!({
        "performance_id": performance["id"], "best_available": {"quantity": 1}, "payment": {"method": "card_ok"},
        "email": email, "name": name,
    });
    let path = format!("/v1/events/{}/bookings", expect_str(&performance["event"]["id"]));
    let booked = show.post(&path, &[("prefer", "wait=30")], &body).await;
    assert_eq!(booked.status, 201, "{booked:?}");
    booked.json()
}

fn customer_path(booking: &Value) -> String {
    format!("bookings/{}/customer", expect_str(&booking["id"]))
}

fn action_path(booking: &Value, action: &str) -> String {
    format!("customers/{}/{action}", expect_str(&booking["id"]))
}

async fn enter_code(guest: &OfficeClient, link: &str, code: &str) -> TestResponse {
    let form = json!({"token": link.rsplit('/').next(), "code": code});
    guest.send("POST", "customer-email-confirmations", form).await
}

fn other_code(code: &str) -> &'static str {
    if code == "000000" { "000001" } else { "000000" }
}

#[tokio::test]
async fn a_new_email_address_gets_nothing_until_its_owner_enters_the_code() {
    let (show, catcher) = Box::pin(start_with_mail()).await;
    let (_office, seller, _clerk) = open_till(&show).await;
    let here = seller.get(&format!("performances/{}", show.performance)).await;
    let annex = open_annex(&seller).await;
    let first = buy(&show, &here, "Tess Quill", "old@example.com").await;
    let second = buy(&show, &annex, "Tess Quill", "old@example.com").await;
    let relative = buy(&show, &here, "Max Quill", "old@example.com").await;
    let path = customer_path(&first);
    let booking = format!("bookings/{}", expect_str(&first["id"]));
    let barcode = seller.get(&booking).await["tickets"][0]["code"].take();
    let guest = seller.anonymous();

    let typo = seller.send_ok("PATCH", &path, json!({"email": "typo@example.com", "note": "Aisle"})).await;
    let code = expect_str(&typo["pending_email"]["code"]);
    assert_eq!(typo["customer_email"], "old@example.com");
    let reader = api_key(&seller, "read_only", &[]).await;
    assert_eq!(reader.get(&path).await["pending_email"]["code"], Value::Null);
    let email = wait_for_email(&catcher, "typo@example.com", CONFIRMATION).await;
    let link = first_link(&email);
    let page = Browser::new(&show.house).get(&link).await;
    for text in [email.as_str(), body_text(&page)] {
        assert!(!["Quill", "old@", "Aisle", code].iter().any(|secret| text.contains(secret)), "{text}");
    }
    enter_code(&guest, &link, "12").await.assert_problem(422, "invalid");
    for left in (1..5).rev() {
        let wrong = enter_code(&guest, &link, other_code(code)).await;
        assert_eq!(wrong.assert_problem(422, "invalid")["attempts_left"], left);
    }
    for attempt in [other_code(code), code] {
        enter_code(&guest, &link, attempt).await.assert_problem(410, "email-change-ended");
    }

    assert_eq!(seller.get(&path).await["pending_email"], Value::Null);

    let mut staff = organizer_browser(&show.house);
    let form = format!("/organizer/{}", action_path(&first, "email"));
    let page = staff.get(&form).await;
    let [first_id, second_id, relative_id] =
        [&first, &second, &relative].map(|order| expect_str(&order["id"]));
    let [first_box, second_box] = [first_id, second_id].map(|id| format!("value=\"{id}\" checked"));
    assert_shows(&page, 200, &[&first_box, &second_box, &format!("value=\"{relative_id}\">")]);
    assert_shows(&staff.submit(&page, &form, &[("email", "new")]).await, 422, &["Enter an e-mail address"]);
    let fields = [("email", "new@example.com"), ("bookings", first_id), ("bookings", second_id)];
    let sent = post(&mut staff, &form, &fields).await;
    let code = seller.get(&path).await["pending_email"]["code"].take();
    assert_shows(&staff.follow(&sent).await, 200, &[expect_str(&code), "new@example.com"]);
    let link = first_link(&wait_for_email(&catcher, "new@example.com", CONFIRMATION).await);
    let mut owner = Browser::new(&show.house);
    let wrong = post(&mut owner, &link, &[("code", other_code(expect_str(&code)))]).await;
    assert_shows(&wrong, 422, &["4 attempts left"]);
    assert_shows(&post(&mut owner, &link, &[("code", expect_str(&code))]).await, 200, &["is confirmed"]);

    for (order, email) in [(&first, "new"), (&second, "new"), (&relative, "old")] {
        assert_eq!(seller.get(&customer_path(order)).await["email"], format!("{email}@example.com"));
    }
    let changed = seller.get(&customer_path(&second)).await;
    assert_eq!((&changed["contact"]["note"], &changed["pending_email"]), (&json!("Aisle"), &Value::Null));
    let read = show.get(&format!("/v1/{booking}"), &[("x-order-token", expect_str(&first["token"]))]).await;
    assert_eq!(read.json()["tickets"][0]["code"], barcode);

    post(&mut owner, "/find-bookings", &[("email", "new@example.com")]).await;
    let found = wait_for_email(&catcher, "new@example.com", "Your bookings").await;
    assert!(found.contains(first_id) && found.contains(second_id) && !found.contains(relative_id), "{found}");
    let bearer = show.sign_up("new@example.com", "Tess Quill").await;
    confirm_email(&show, &catcher, "new@example.com").await;
    let account = OfficeClient { at: seller.at, bearer };
    account.poll_until("accounts/me/bookings", "/items/1/status", json!("booked")).await;
    let cancellation = format!("performances/{}/cancellation", expect_str(&annex["id"]));
    seller.post(&cancellation, json!({"reason": "Flooded stage"})).await;
    let recipients = |word: &str| -> Vec<String> {
        catcher
            .messages()
            .into_iter()
            .filter(|mail| mail.text.contains(word))
            .flat_map(|mail| mail.to)
            .collect()
    };
    wait_until(async || !recipients("Flooded stage").is_empty()).await;
    assert_eq!(recipients("Flooded stage"), ["new@example.com"]);
    assert_eq!(catcher.messages().iter().filter(|mail| mail.to == ["typo@example.com"]).count(), 1);
    show.close().await;
}

#[tokio::test]
async fn a_subscriber_without_an_order_gets_a_new_name_and_a_first_email_address() {
    let (show, catcher) = Box::pin(start_with_mail()).await;
    let (_office, seller, _clerk) = open_till(&show).await;
    let season = Season::new(&show, json!({})).await;
    let package = season.create(&IMPORTING).await;
    season.import(&package, "", "Name;Row;Seat\nCy Yung;B;2\n").await;
    let renewals = format!("{}/renewals", &package[1..]);
    let path = format!("{renewals}/{}/customer", expect_str(&seller.get(&renewals).await["items"][0]["id"]));

    for invalid in [json!({"name": " "}), json!({"name": "Cy Young", "email": "cy"})] {
        seller.send("PATCH", &path, invalid).await.assert_problem(422, "invalid");
    }
    assert_eq!(seller.get(&path).await["name"], "Cy Yung");
    seller.send_ok("PATCH", &path, json!({"name": "Cy Young", "email": "typo@example.com"})).await;
    let link = first_link(&wait_for_email(&catcher, "typo@example.com", CONFIRMATION).await);
    let discarded = seller.send_ok("PATCH", &path, json!({"cancel_pending_email": true})).await;
    assert_eq!((&discarded["name"], &discarded["pending_email"]), (&json!("Cy Young"), &Value::Null));
    assert_eq!(Browser::new(&show.house).get(&link).await.status, 410);

    let pending = seller.send_ok("PATCH", &path, json!({"email": "cy@example.com"})).await;
    assert_eq!(pending["email"], "");
    let link = first_link(&wait_for_email(&catcher, "cy@example.com", CONFIRMATION).await);
    let confirmed =
        enter_code(&seller.anonymous(), &link, expect_str(&pending["pending_email"]["code"])).await;
    assert_eq!(confirmed.status, 204, "{confirmed:?}");
    assert_eq!(seller.get(&renewals).await["items"][0]["email"], "cy@example.com");
    seller.send_ok("PATCH", &path, json!({"phone": "312 555 0100", "note": "Aisle"})).await;
    seller.get("consent-withdrawals?since=").await;
    wait_for_audit_entries(&show).await;
    let log = seller.get(&organization("audit-log")).await.to_string();
    for text in
        ["renewal=", "changed name", "discarded the pending", "changed phone, note", "withdrawals.view"]
    {
        assert!(log.contains(text), "{text}: {log}");
    }
    show.close().await;
}

#[tokio::test]
async fn staff_merge_two_customers_and_move_a_booking() {
    let show = SalesFixture::without_webhooks().await;
    let (_office, seller, clerk) = open_till(&show).await;
    let customer = async |id: &str| seller.get(&format!("bookings/{id}/customer")).await;
    let contact = json!({"phone": "312 555 0100", "note": "Aisle"});
    let ann =
        sell(&show, &clerk, json!({"name": "Ann Lee", "email": "ann@example.com", "contact": contact})).await;
    let contact = json!({"phone": "312 555 0199", "address": "1 Quay", "note": "Donor"});
    let anne = sell(&show, &clerk, json!({"name": "Anne Lee", "contact": contact})).await;
    let bo = sell(&show, &clerk, json!({"name": "Bo Lee", "email": "ann@example.com"})).await;

    let mut staff = organizer_browser(&show.house);
    let form = format!("/organizer/customers/{bo}/move");
    assert_eq!(customer(&bo).await["customer_name"], "Ann Lee");
    // Without a review, the caller would erase Ann instead of Bo.
    seller.send("POST", &format!("customers/{bo}/erasure"), json!({})).await.assert_problem(422, "invalid");
    assert_shows(&post(&mut staff, &form, &[]).await, 303, &[]);
    assert_eq!(customer(&bo).await["contact"]["note"], "");

    let form = format!("/organizer/customers/{ann}/merge");
    let found = staff.get(&format!("{form}?q=lee")).await;
    assert_shows(&found, 200, &["Anne Lee", "312 555 0199 · 1 Quay"]);
    assert_eq!(body_text(&found).matches("customer-match").count(), 2);
    let review = staff.get(&format!("{form}?customer={anne}")).await;
    let other = field_value(&review, "customer");
    assert_shows(&staff.submit(&review, &form, &[("customer", &other), ("phone", "other")]).await, 303, &[]);
    let merged = customer(&anne).await;
    assert_eq!(
        merged["contact"],
        json!({"phone": "312 555 0199, 312 555 0100", "address": "1 Quay", "note": "Aisle\nDonor"})
    );
    assert_eq!((&merged["name"], &merged["customer_name"]), (&json!("Ann Lee"), &json!("Ann Lee")));
    let again = seller.send("POST", &format!("customers/{ann}/merge"), json!({"customer": anne})).await;
    again.assert_problem(409, "customer-conflict");

    seller.post(&format!("customers/{anne}/move"), json!({"customer": bo})).await;
    assert_eq!(customer(&anne).await["customer_name"], "Bo Lee");
    assert_eq!(customer(&ann).await["contact"], merged["contact"]);
    wait_for_audit_entries(&show).await;
    let log = seller.get(&organization("audit-log")).await.to_string();
    let count = |action: &str| log.matches(action).count();
    assert_eq!((count("customers.merge"), count("customers.move"), count("Lee")), (1, 2, 0), "{log}");
    show.close().await;
}

#[tokio::test]
async fn a_relative_who_shares_the_email_address_is_not_renamed_downloaded_or_erased() {
    let show = SalesFixture::without_webhooks().await;
    let (_office, seller, clerk) = open_till(&show).await;
    let here = seller.get(&format!("performances/{}", show.performance)).await;
    let sale = json!({"name": "Ann Lee", "email": "lee@example.com", "contact": {"note": "Aisle"}});
    let ann = json!({"id": sell(&show, &clerk, sale).await});
    let first = buy(&show, &here, "Bo Lee", "lee@example.com").await;
    let second = buy(&show, &here, "Bo Lee", "lee@example.com").await;
    let cy = buy(&show, &here, "Cy Lee", "lee@example.com").await;

    seller.send_ok("PATCH", &customer_path(&first), json!({"name": "Bob Lee"})).await;
    for (booking, name) in [(&first, "Bob Lee"), (&second, "Bob Lee"), (&ann, "Ann Lee")] {
        assert_eq!(seller.get(&customer_path(booking)).await["name"], name);
    }
    assert_eq!(seller.get(&customer_path(&cy)).await["customer_name"], "Ann Lee");
    assert_eq!(seller.get(&action_path(&ann, "export")).await["bookings"].as_array().unwrap().len(), 1);
    assert_eq!(seller.get(&action_path(&ann, "erasure")).await["other_names"], json!(["Cy Lee"]));
    seller.post(&action_path(&ann, "erasure"), json!({})).await;
    assert_eq!(seller.get(&customer_path(&cy)).await["name"], "Cy Lee");
    show.close().await;
}

#[tokio::test]
async fn actions_cover_the_callers_venues() {
    let show = SalesFixture::without_webhooks().await;
    let (_office, seller, clerk) = open_till(&show).await;
    let annex = open_annex(&seller).await;
    let contact = json!({"note": "Aisle"});
    let ann = json!({"id": sell(&show, &clerk, json!({"name": "Ann Lee", "contact": contact})).await});
    let anne = buy(&show, &annex, "Anne Li", "anne@example.com").await;
    let limited = api_key(&seller, "manager", &[&annex["venue"]["id"]]).await;

    let with = |booking: &Value| json!({"customer": booking["id"]});
    limited.send("POST", &action_path(&anne, "merge"), with(&ann)).await.assert_problem(422, "invalid");
    let moved = seller.send("POST", &action_path(&ann, "move"), with(&anne)).await;
    moved.assert_problem(409, "customer-conflict");
    seller.post(&action_path(&ann, "merge"), with(&anne)).await;
    seller.send_ok("PATCH", &customer_path(&anne), json!({"name": "Ann Leigh"})).await;
    for booking in [&ann, &anne] {
        let data = seller.get(&action_path(booking, "export")).await;
        assert_eq!((&data["email"], &data["contact"]["note"]), (&json!("anne@example.com"), &json!("Aisle")));
        let names: Vec<&Value> =
            data["bookings"].as_array().unwrap().iter().map(|own| &own["name"]).collect();
        assert_eq!(names, ["Ann Leigh"; 2]);
    }

    let review = limited.get(&action_path(&anne, "erasure")).await;
    assert_eq!(
        (review["bookings"].as_array().unwrap().len(), &review["limited_to_venues"]),
        (1, &json!(true))
    );
    let stale =
        seller.send("POST", &action_path(&anne, "erasure"), json!({"version": review["version"]})).await;
    stale.assert_problem(412, "precondition-failed");
    limited.post(&action_path(&anne, "erasure"), json!({"version": review["version"]})).await;
    seller.send("POST", &action_path(&anne, "erasure"), json!({})).await.assert_problem(404, "unknown-order");
    assert_eq!(seller.get(&customer_path(&ann)).await["name"], "Ann Leigh");
    show.close().await;
}

/// A person whose name, phone number, postal address and note contain `marker`.
struct Person {
    marker: &'static str,
    /// Names them in `/customers/{id}`.
    reference: String,
    page: String,
}

impl Person {
    fn of_booking(marker: &'static str, id: String) -> Self {
        Self { marker, page: format!("/organizer/orders/{id}/customer"), reference: id }
    }
}

fn details(marker: &str) -> Value {
    json!({"phone": format!("{marker}phone"), "address": format!("{marker}street"), "note": format!("{marker}note")})
}

/// Adds a family with one e-mail address, namesakes without one, and subscribers of whom one has another payer.
async fn add_people<'s>(
    show: &'s SalesFixture,
    seller: &OfficeClient,
    clerk: &OfficeClient,
) -> (Vec<Person>, Season<'s>, String) {
    let mut people = Vec::new();
    for (marker, name, email) in [
        ("mother", "Kim mothername", Some("family@example.com")),
        ("daughter", "Kim daughtername", Some("family@example.com")),
        ("regular", "Kim Namesake", None),
        ("double", "Kim Namesake", None),
    ] {
        let sale = json!({"name": name, "email": email, "contact": details(marker)});
        people.push(Person::of_booking(marker, sell(show, clerk, sale).await));
    }
    let here = seller.get(&format!("performances/{}", show.performance)).await;
    buy(show, &here, "Kim daughtername", "family@example.com").await;
    let known = clerk.get(&format!("offices/{}/customers?q=namesake", show.performance.office())).await;
    for found in known["items"].as_array().unwrap() {
        sell(show, clerk, json!({"name": null, "customer": found["customer"]})).await;
        let seat = json!({"best_available": {"quantity": 1}});
        let reservation = json!({"selection": seat, "name": "Kim Namesake", "customer": found["customer"]});
        clerk.post(&format!("performances/{}/reservations", show.performance), reservation).await;
    }

    let season = Season::new(show, json!({})).await;
    let package = season.create(&IMPORTING).await;
    let row =
        |marker: &str, seat| format!("Kim {marker}name;B;{seat};{marker}phone;{marker}street;{marker}note\n");
    let file = format!("Name;Row;Seat;Phone;Address;Note\n{}{}", row("uncle", 1), row("waiting", 2));
    season.import(&package, "", &file).await;
    let renewals = seller.get(&format!("{}/renewals", &package[1..])).await;
    let id_of = |name: &str| {
        let renewal = renewals["items"].as_array().unwrap().iter().find(|renewal| renewal["name"] == name);
        expect_str(&renewal.unwrap()["id"]).to_owned()
    };
    let waiting = id_of("Kim waitingname");
    people.push(Person {
        marker: "waiting",
        reference: format!("{}.{waiting}", package.trim_start_matches("/packages/")),
        page: format!("/organizer{package}/renewals/{waiting}/customer"),
    });
    let paid = renew_for(show, &package, &id_of("Kim unclename")).await;
    let renewals = seller.get(&format!("{}/renewals", &package[1..])).await;
    let booked =
        renewals["items"].as_array().unwrap().iter().find_map(|renewal| renewal["booking_id"].as_str());
    people.push(Person::of_booking("uncle", booked.unwrap_or_else(|| panic!("{paid:?}")).to_owned()));
    (people, season, package)
}

/// Pays a subscriber's renewal as `ada@example.com`.
pub(super) async fn renew_for(show: &SalesFixture, package: &str, renewal: &str) -> TestResponse {
    let id = package.trim_start_matches("/packages/").parse().unwrap();
    let state = show.house.app.replica.snapshot().unwrap();
    let stored = state.ledger().unwrap().renewal(id, renewal.parse().unwrap()).unwrap().unwrap();
    drop(state);
    let link = renewal_path(&stored);
    let mut relative = Browser::new(&show.house);
    let held = post(&mut relative, &link, &[("seat-0", "adult")]).await;
    pay(&mut relative, &held, &[]).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_persons_details_are_only_on_their_page_and_download_until_they_are_erased() {
    let show = SalesFixture::without_webhooks().await;
    let (_office, seller, clerk) = open_till(&show).await;
    let (mut people, season, package) = Box::pin(add_people(&show, &seller, &clerk)).await;
    let mut staff = organizer_browser(&show.house);
    for (name, rows, matches) in
        [("mothername", 1, 0), ("daughtername", 1, 0), ("namesake", 2, 0), ("waitingname", 0, 1)]
    {
        let found = staff.get(&format!("/organizer/customers?q={name}")).await;
        let links = body_text(&found).matches("customer-match\"><span class=\"breakable\"><a ").count();
        let listed = body_text(&found).matches("data-testid=\"customer\"").count();
        assert_eq!((listed, links), (rows, matches), "{name}");
    }
    let listed = seller.get("people").await;
    let row =
        |name: &str| listed["items"].as_array().unwrap().iter().find(|row| row["name"] == name).unwrap();
    assert_eq!((&row("Kim unclename")["orders"], &row("Ada")["booking_id"]), (&json!(0), &Value::Null));
    while let Some(erased) = people.last() {
        for person in &people {
            let page = staff.get(&person.page).await;
            let reservations = body_text(&page).matches("data-testid=\"reservation\"").count();
            assert_eq!(reservations, usize::from(["regular", "double"].contains(&person.marker)));
            let download = staff.get(&format!("/organizer/customers/{}/export.json", person.reference)).await;
            assert!(!body_text(&download).contains("ada@example.com"), "the payer is not the customer");
            for (other, field) in
                people.iter().flat_map(|other| ["phone", "street", "note"].map(|field| (other, field)))
            {
                let text = format!("{}{field}", other.marker);
                let is_shown = [&page, &download].map(|response| body_text(response).contains(&text));
                assert_eq!(is_shown, [other.marker == person.marker; 2], "{text} for {}", person.marker);
            }
        }
        let texts = ["phone", "street", "note", "name"].map(|field| format!("{}{field}", erased.marker));
        assert!(!tables_with(&show, &texts[2]).is_empty());
        let form = format!("/organizer/customers/{}/erasure", erased.reference);
        let review = staff.get(&form).await;
        let expected = match erased.marker {
            "uncle" => "Paid by Ada",
            "waiting" => "1 seat that is kept",
            "mother" => "1 upcoming ticket stays valid",
            "daughter" => "2 upcoming tickets stay valid",
            _namesake => "The reservation will be canceled",
        };
        assert_shows(&review, 200, &[expected]);
        let version = field_value(&review, "version");
        assert_shows(
            &staff.submit(&review, &form, &[("version", &version)]).await,
            200,
            &["Customer erased"],
        );
        wait_until_erased(&show, &texts.each_ref().map(String::as_str)).await;
        if erased.marker != "uncle" {
            assert_shows(&staff.get(&erased.page).await, 404, &["Customer not found"]);
        }
        people.pop();
    }
    wait_until_erased(&show, &["namesake", "family@example.com"]).await;
    assert_eq!(seller.get("customers").await["items"][0]["email"], "ada@example.com");
    let preview = season.import(&package, "dry_run=true", "Name;Row;Seat\nKim unclename;B;1\n").await;
    assert_eq!(preview["counts"]["new"], 0, "{preview}");
    assert!(expect_str(&preview["errors"][0]["detail"]).contains("already renewed"), "{preview}");
    wait_for_audit_entries(&show).await;
    let log = seller.get(&organization("audit-log?limit=100")).await.to_string();
    assert_eq!((log.matches("customers.erasure").count(), log.matches("data.export").count()), (6, 21));
    show.close().await;
}
