//! Parties on a waitlist are offered freed seats by e-mail.

use marquee_config::Settings;
use marquee_mail::MailCatcher;
use marquee_services::accounts::signed_links::{AccountLink, LinkAction};
use marquee_services::waitlist::offers::process_waitlists;
use marquee_state::accounts::Role;
use marquee_state::catalog::entity::EventDetails;
use marquee_state::catalog::seat_map::SeatFlags;
use marquee_state::catalog::{Action, ActionRequest, Actor, CreatedEntity};
use serde_json::{Value, json};

use crate::accounts::email_verification::{sign_in_browser, verify_email};
use crate::back_office::{element_text, organizer_browser};
use crate::fixtures::sales_fixture::{self, HoldTerms, ORGANIZER, SalesFixture, create_in_catalog};
use crate::messaging::transactional_email::{
    first_link, start_with_mail, start_with_mail_settings, wait_for_email,
};
use crate::payments::without_gateway::turn_gateway_off;
use crate::web::pages::{Browser, assert_page, body_text, field_value};

pub(super) async fn set_offers(show: &SalesFixture, waitlist_offers: bool) {
    let facts = EventDetails { waitlist_offers, ..sales_fixture::event_facts() };
    let action = Action::UpdateEvent { event: show.event, version: None, facts };
    let command = ActionRequest { by: Actor { account: ORGANIZER, operator: false }, action };
    show.house.app.replica.submit_catalog(None, command).await.unwrap().unwrap();
    let applied = async {
        while show.house.app.selling.takes_waiting_parties(show.performance) != waitlist_offers {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(std::time::Duration::from_secs(30), applied).await.unwrap();
}

/// Opts in and holds every place. Returns the hold of the numbered seats.
async fn sell_out(show: &SalesFixture) -> Value {
    set_offers(show, true).await;
    hold_all_seats(show).await
}

pub(crate) async fn hold_all_seats(show: &SalesFixture) -> Value {
    let map = show.seat_map().await;
    let floor = json!({"areas": [{"area": map["areas"][0]["id"], "quantity": 10}]});
    for _nth in 0..map["areas"][0]["free"].as_u64().unwrap() / 10 {
        assert_eq!(show.post(&show.performance_path("holds"), &[], &floor).await.status, 201);
    }
    show.hold(&(0..10).collect::<Vec<_>>()).await
}

/// Confirms a guest's request through the e-mailed link. Returns the entry's token.
pub(super) async fn confirm(show: &SalesFixture, catcher: &MailCatcher, email: &str) -> String {
    let link = first_link(
        &wait_for_email(catcher, email, "Confirm your place on the waiting list: Harbour Lights").await,
    );
    let mut browser = Browser::new(&show.house);
    let page = browser.get(&link).await;
    let path = link.split('?').next().unwrap();
    let token = field_value(&page, "token");
    let joined = browser.submit(&page, path, &[("token", &token)]).await;
    let entry = browser.follow(&joined).await;
    assert_page(&entry, 200, "You are on the waiting list");
    field_value(&entry, "token")
}

async fn join(show: &SalesFixture, catcher: &MailCatcher, email: &str, mut party: Value) -> String {
    party["email"] = json!(email);
    assert_eq!(show.post(&show.performance_path("waitlist"), &[], &party).await.status, 202);
    confirm(show, catcher, email).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn party_of_four_buys_the_seats_that_another_party_declined() {
    let (show, catcher) = start_with_mail().await;
    let seats = Box::pin(sell_out(&show)).await;
    let ann =
        Box::pin(join(&show, &catcher, "ann@example.com", json!({"quantity": 10, "may_sit_apart": true})))
            .await;
    let mut browser = Browser::new(&show.house);
    let page = format!("/performances/{}", show.performance);
    browser.get("/session").await;
    let form = browser.get(&page).await;
    assert!(body_text(&form).contains("name=\"may_sit_apart\""), "{}", body_text(&form));
    let fields = [("quantity", "4"), ("price_category", ""), ("email", "bob@example.com")];
    let asked = browser.submit(&form, &format!("{page}/waitlist"), &fields).await;
    assert_page(&browser.follow(&asked).await, 200, "Check your inbox");
    Box::pin(confirm(&show, &catcher, "bob@example.com")).await;

    let hold = format!("/v1/holds/{}", seats["id"].as_str().unwrap());
    let token = [("x-hold-token", seats["token"].as_str().unwrap())];
    assert_eq!(show.send("DELETE", &hold, &token, &Value::Null).await.status, 204);
    let entry = show.performance_path("waitlist/entry");
    assert!(show.get(&entry, &[("x-waitlist-token", &ann)]).await.json()["offer"]["hold_id"].is_string());
    let list = Box::pin(organizer_browser(&show.house).get(&format!("/organizer{page}/waitlist"))).await;
    let rows: Vec<&str> = body_text(&list).split("data-testid=\"party\"").skip(1).collect();
    assert!(rows[0].contains("ann@example.com") && rows[0].contains("Tickets held until"), "{rows:?}");
    assert!(rows[1].contains("bob@example.com") && rows[1].contains(">Waiting</td>"), "{rows:?}");
    let decline = format!("/waitlist/{}", show.performance);
    let offer = browser.get(&format!("{decline}?token={ann}")).await;
    assert_page(&offer, 200, "Tickets are held for you");
    assert_eq!(browser.submit(&offer, &decline, &[("token", &ann)]).await.status, 303);
    show.get(&entry, &[("x-waitlist-token", &ann)]).await.assert_problem(410, "waitlist-entry-ended");

    Box::pin(process_waitlists(&show.house.app.replica, true)).await.unwrap();
    let email = wait_for_email(&catcher, "bob@example.com", "Tickets are held for you: Harbour Lights").await;
    assert_eq!(email.matches(", seat ").count(), 4, "{email}");
    let mut phone = Browser::new(&show.house);
    let accepted = phone.get(&first_link(&email)).await;
    let checkout = phone.follow(&accepted).await;
    assert_page(&checkout, 200, "Checkout");
    let buyer = [("method", "card_declined"), ("email", "bob@example.com"), ("name", "Bob Baker")];
    Box::pin(phone.submit(&checkout, accepted.header("location"), &buyer)).await;
    let checkout = phone.follow(&accepted).await;
    assert_eq!(field_value(&checkout, "email"), "bob@example.com");

    // Somebody else who has the link and the order's id does not see the details.
    let mut friend = Browser::new(&show.house);
    friend.cookies.insert("marquee_paid".to_owned(), phone.cookies["marquee_paid"].clone());
    let forwarded = friend.get(&first_link(&email)).await;
    let page = friend.follow(&forwarded).await;
    assert_page(&page, 200, "Checkout");
    assert_eq!(field_value(&page, "email"), "");

    let buyer = [("method", "card_ok"), ("email", "bob@example.com"), ("name", "Bob Baker")];
    let paid = phone.submit(&checkout, accepted.header("location"), &buyer).await;
    assert_eq!(body_text(&phone.follow(&paid).await).matches("data-testid=\"qr\"").count(), 4);
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_account_sees_its_entry_and_is_warned_before_it_gives_up_its_offer() {
    let (show, catcher) = start_with_mail().await;
    let seats = Box::pin(sell_out(&show)).await;
    Box::pin(verified_account(&show, "kim@example.com")).await;
    let mut kim = Box::pin(sign_in_browser(&show, "kim@example.com")).await;
    let page = format!("/performances/{}", show.performance);
    let join_path = format!("{page}/waitlist");
    let form = kim.get(&page).await;
    let joined = kim.submit(&form, &join_path, &[("quantity", "2")]).await;
    let entry_path = joined.header("location");
    assert!(element_text(&kim.follow(&joined).await, "waitlist-warning").contains("you lose your place"));

    let older_tab = kim.submit_once(&form, &join_path, &[("quantity", "3")]).await;
    assert!(body_text(&kim.follow(&older_tab).await).contains("2 tickets, together"));
    show.post(&show.performance_path("waitlist"), &[], &json!({"quantity": 3, "email": "kim@example.com"}))
        .await;
    let subject = "Confirm your place on the waiting list: Harbour Lights";
    let confirmation =
        kim.get(&first_link(&wait_for_email(&catcher, "kim@example.com", subject).await)).await;
    assert!(element_text(&confirmation, "waitlist-warning").contains("you move to the end of the list"));
    for path in [page.as_str(), "/bookings"] {
        let shown = kim.get(path).await;
        assert!(body_text(&shown).contains(entry_path), "{path}: {}", body_text(&shown));
        assert!(!body_text(&shown).contains("data-testid=\"waitlist-join\""), "{path}");
    }

    let hold = format!("/v1/holds/{}", seats["id"].as_str().unwrap());
    show.send("DELETE", &hold, &[("x-hold-token", seats["token"].as_str().unwrap())], &Value::Null).await;
    assert!(body_text(&kim.get("/bookings").await).contains("Held for you"));
    let accepted = kim.get(&entry_path.replace('?', "/acceptance?")).await;
    let checkout = kim.follow(&accepted).await;
    assert!(body_text(&checkout).contains("you lose your place on the list"), "{}", body_text(&checkout));
    assert!(!body_text(&checkout).contains("data-testid=\"release\""));
    let offer = field_value(&checkout, "remove");
    let declined =
        kim.submit_once(&checkout, &format!("/checkout/{offer}/release"), &[("remove", &offer)]).await;
    assert_page(&kim.follow(&declined).await, 200, "You have left the waiting list");
    assert!(!body_text(&kim.get("/bookings").await).contains("data-testid=\"waitlist-entries\""));
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn erasing_a_customer_deletes_their_entry() {
    let (show, catcher) = start_with_mail().await;
    let purchase = json!({
        "performance_id": show.performance, "areas": [{"area": show.seat_map().await["areas"][0]["id"], "quantity": 10}],
        "payment": {"method": "card_ok"}, "email": "ann@example.com", "name": "Ann",
    });
    let path = format!("/v1/events/{}/bookings", show.event);
    let booking = show.post(&path, &[("prefer", "wait=30")], &purchase).await.json();
    Box::pin(sell_out(&show)).await;
    let ann = Box::pin(join(&show, &catcher, "ann@example.com", json!({"quantity": 2}))).await;
    let bob = Box::pin(join(&show, &catcher, "bob@example.com", json!({"quantity": 2}))).await;

    let mut staff = organizer_browser(&show.house);
    let form = format!("/organizer/customers/{}/erasure", booking["id"].as_str().unwrap());
    let review = Box::pin(staff.get(&form)).await;
    assert_page(&staff.submit(&review, &form, &[]).await, 200, "Customer erased");
    let entry = show.performance_path("waitlist/entry");
    assert_eq!(show.get(&entry, &[("x-waitlist-token", &ann)]).await.status, 410);
    assert_eq!(show.get(&entry, &[("x-waitlist-token", &bob)]).await.status, 200);
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn erasure_and_opting_out_delete_entries() {
    let (show, catcher) = start_with_mail().await;
    let path = show.performance_path("waitlist");
    let entry = show.performance_path("waitlist/entry");
    let party = json!({"quantity": 2, "email": "ann@example.com"});
    show.post(&path, &[], &party).await.assert_problem(409, "waitlist-closed");
    Box::pin(set_offers(&show, true)).await;
    show.post(&path, &[], &party).await.assert_problem(409, "not-sold-out");
    Box::pin(hold_all_seats(&show)).await;
    show.post(&path, &[], &json!({"quantity": 11, "email": "ann@example.com"}))
        .await
        .assert_problem(422, "invalid");
    let ann = Box::pin(join(&show, &catcher, "ann@example.com", party)).await;
    let bob = Box::pin(join(&show, &catcher, "bob@example.com", json!({"quantity": 2}))).await;

    Box::pin(show.house.app.selling.erase_guest(&"ann@example.com".parse().unwrap())).await.unwrap();
    assert_eq!(show.get(&entry, &[("x-waitlist-token", &ann)]).await.status, 410);
    assert_eq!(show.get(&entry, &[("x-waitlist-token", &bob)]).await.status, 200);
    Box::pin(set_offers(&show, false)).await;
    Box::pin(process_waitlists(&show.house.app.replica, true)).await.unwrap();
    assert_eq!(show.get(&entry, &[("x-waitlist-token", &bob)]).await.status, 410);
    show.close().await;
}

/// Returns the `Authorization` header of a new account whose e-mail address is confirmed.
async fn verified_account(show: &SalesFixture, email: &str) -> String {
    let bearer = show.sign_up(email, "Kim").await;
    Box::pin(prove_email(show, &bearer, email, email)).await;
    bearer
}

async fn change_email(show: &SalesFixture, bearer: &str, current: &str, email: &str) {
    let headers = [("authorization", bearer), ("if-match", "*")];
    let change = json!({"email": email, "current_password": sales_fixture::PASSWORD});
    assert_eq!(show.send("PATCH", "/v1/accounts/me", &headers, &change).await.status, 200);
    Box::pin(prove_email(show, bearer, current, email)).await;
    assert_eq!(show.get("/v1/accounts/me", &headers[..1]).await.json()["email"], email);
}

/// Confirms `email` for the account that signs in as `current`.
async fn prove_email(show: &SalesFixture, bearer: &str, current: &str, email: &str) {
    let app = &show.house.app;
    let account = show.get("/v1/accounts/me", &[("authorization", bearer)]).await.json();
    let id = account["id"].as_str().unwrap().parse().unwrap();
    let link = AccountLink::new(id, LinkAction::ProveAddress, &email.parse().unwrap(), app.now_ms());
    let proof = format!("/account/address/proof?token={}", link.token(&app.request_secret));
    let mut browser = Box::pin(sign_in_browser(show, current)).await;
    assert_eq!(Box::pin(verify_email(&mut browser, &proof)).await.status, 303);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn parties_bypass_neither_the_unpaid_seat_limit_nor_the_waiting_room() {
    const NETWORK: (&str, &str) = ("x-forwarded-for", "203.0.113.9");
    let mut settings = Settings::default();
    settings.http.trusted_proxies = vec!["127.0.0.0/8".parse().unwrap()];
    settings.cluster.selling.places_per_address = 10;
    let (show, _catcher) = start_with_mail_settings(settings).await;
    Box::pin(sell_out(&show)).await;
    let ann = Box::pin(verified_account(&show, "ann@example.com")).await;
    let alias = Box::pin(verified_account(&show, "ann+2@example.com")).await;
    let bob = Box::pin(verified_account(&show, "bob@example.com")).await;
    let [list, entry, holds, room, queue] = ["waitlist", "waitlist/entry", "holds", "waiting-room", "queue"]
        .map(|path| show.performance_path(path));
    let join = async |bearer: &str, quantity: u32| {
        show.post(&list, &[NETWORK, ("authorization", bearer)], &json!({"quantity": quantity})).await
    };

    for quantity in [6, 5] {
        assert_eq!(join(&ann, quantity).await.status, 201, "a changed party counts once");
    }
    let joined = join(&ann, 8).await.json();
    assert_eq!(join(&ann, 8).await.json()["token"], joined["token"], "a repeated request counts once");
    join(&alias, 2).await.assert_problem(409, "waitlist-duplicate");
    join(&bob, 3).await.assert_problem(429, "too-much-unpaid");
    let seats = json!({"best_available": {"quantity": 3}});
    show.post(&holds, &[NETWORK], &seats).await.assert_problem(429, "too-much-unpaid");
    let token = [("x-waitlist-token", joined["token"].as_str().unwrap())];
    assert_eq!(show.send("DELETE", &entry, &token, &Value::Null).await.status, 204);
    assert_eq!(join(&bob, 9).await.status, 201);

    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    assert_eq!(show.send("PUT", &room, &[("authorization", &organizer)], &json!({})).await.status, 200);
    let enter = async |bearer: &str| show.post(&queue, &[("authorization", bearer)], &json!({})).await.json();
    let place = enter(&ann).await;
    assert_eq!(place["status"], "waiting");
    assert_eq!(enter(&alias).await["token"], place["token"], "a mailbox has one place");
    Box::pin(change_email(&show, &alias, "ann+2@example.com", "kim@example.org")).await;
    assert_eq!(enter(&alias).await["token"], place["token"], "an account has one place");
    let counted = async {
        while show.get(&queue, &[]).await.json()["waiting"] == 0 {
            tokio::time::sleep(std::time::Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(std::time::Duration::from_secs(30), counted).await.unwrap();
    join(&ann, 1).await.assert_problem(409, "waitlist-queue-first");
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn page_and_api_ask_for_a_wheelchair_space() {
    let (mut show, catcher) = start_with_mail().await;
    Box::pin(set_offers(&show, true)).await;
    let party = json!({"quantity": 2, "accessible": true, "email": "ann@example.com"});
    show.post(&show.performance_path("waitlist"), &[], &party).await.assert_problem(422, "invalid");

    let mut seat_map = Box::new(sales_fixture::default_seat_map());
    [seat_map.seats.flags[0], seat_map.seats.flags[5]] = [SeatFlags(SeatFlags::ACCESSIBLE); 2];
    let venue = show.house.app.selling.performance(show.performance).unwrap().venue;
    let action = Action::CreateHall { venue, key: None, name: "Annex".to_owned(), seat_map };
    let CreatedEntity::Hall(hall) = create_in_catalog(&show.house, action).await else { panic!() };
    let offer = sales_fixture::default_offer(
        &HoldTerms { hold_ms: 600_000, ticket_limit: 0 },
        show.house.app.now_ms(),
    );
    let action = Action::CreatePerformance { key: None, event: show.event, event_owner: None, hall, offer };
    let CreatedEntity::Performance(id) = create_in_catalog(&show.house, action).await else { panic!() };
    show.performance = id;
    let seats = Box::pin(sell_out(&show)).await;

    let ann = Box::pin(join(&show, &catcher, "ann@example.com", party)).await;
    let mut browser = Browser::new(&show.house);
    let page = format!("/performances/{id}");
    browser.get("/session").await;
    let form = browser.get(&page).await;
    let fields = [("quantity", "1"), ("accessible", "yes"), ("email", "bob@example.com")];
    browser.submit(&form, &format!("{page}/waitlist"), &fields).await;
    Box::pin(confirm(&show, &catcher, "bob@example.com")).await;
    let hold = format!("/v1/holds/{}", seats["id"].as_str().unwrap());
    show.send("DELETE", &hold, &[("x-hold-token", seats["token"].as_str().unwrap())], &Value::Null).await;

    let entry =
        show.get(&show.performance_path("waitlist/entry"), &[("x-waitlist-token", &ann)]).await.json();
    assert_eq!((&entry["accessible"], &entry["price_category"]), (&json!(true), &Value::Null));
    let statuses = show.house.app.selling.seat_statuses(id).await.unwrap().unwrap().statuses;
    let held = (0..10).filter(|seat| statuses[*seat] == marquee_ledger::change::SeatStatus::Held);
    assert_eq!(Vec::from_iter(held), [0, 1, 5]);
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn list_closes_when_no_offer_could_be_paid() {
    let (show, catcher) = start_with_mail().await;
    Box::pin(sell_out(&show)).await;
    Box::pin(join(&show, &catcher, "ann@example.com", json!({"quantity": 1}))).await;
    turn_gateway_off(&show).await;
    assert!(!show.house.app.selling.takes_waiting_parties(show.performance));
    let replica = &show.house.app.replica;
    process_waitlists(replica, true).await.unwrap();
    assert!(
        replica.snapshot().unwrap().ledger().unwrap().party_entries(show.performance).unwrap().is_empty()
    );
    show.close().await;
}
