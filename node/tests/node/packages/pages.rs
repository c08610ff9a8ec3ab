//! Season tickets in the shop and the organizer pages, without JavaScript.

use http_body_util::Full;
use jiff::{SignedDuration, Timestamp};
use marquee_ledger::OrganizationId;
use marquee_ledger::change::OrderNotice;
use marquee_services::box_office::read_ledger;
use marquee_services::messaging::email_delivery::emails_for_order;
use marquee_services::packages::queries::PackagesQuery;
use marquee_state::accounts::Role;
use marquee_state::messages::MessageSubject;
use marquee_state::partition::Partition;
use serde_json::{Value, json};

use crate::accounts::email_verification::confirm_email;
use crate::back_office::{organizer_browser, signed_in_browser};
use crate::box_office::{open_till, till_path};
use crate::checkout::baskets::{add, add_play, hold, purchase};
use crate::checkout::page::{add_performance, assert_shows};
use crate::fixtures::host_fixture::give_host;
use crate::fixtures::sales_fixture::{ORGANIZER, PASSWORD, STRANGER, SalesFixture};
use crate::fixtures::test_node::{TestResponse, build_request};
use crate::gift_cards::sales;
use crate::messaging::transactional_email::{first_link, start_with_mail, wait_for_email};
use crate::web::pages::{Browser, body_text, field_value};

const NEW: &str = "/organizer/packages/new";
const SERIES: [(&str, &str); 3] = [("name", "Fridays"), ("kind", "series"), ("price.best.adult", "72")];
pub(crate) const IMPORTING: [(&str, &str); 2] = [("renewal", "import"), ("renew_until", "2099-11-01T12:00")];
pub(crate) const SUBSCRIBERS: &str = "Name;E-mail;Row;Seat\nAda King;ada@example.com;A;1\nAda\u{a0}King;;A;2.0\nBo;bo@example.com;B;1\nCy;;B;2\n";

/// Two plays at $45 a seat, as the ids of each event and its performance.
pub(crate) struct Season<'s> {
    show: &'s SalesFixture,
    pub(crate) plays: Vec<(String, String)>,
}

impl<'s> Season<'s> {
    pub(crate) async fn new(show: &'s SalesFixture, fields: Value) -> Self {
        let mut plays = Vec::new();
        for (title, day) in [("Hamlet", 1), ("Medea", 2)] {
            let path = Box::pin(add_play(show, title, day, fields.clone())).await;
            let id = path.trim_start_matches("/performances/");
            let event = show.house.app.selling.performance(id.parse().unwrap()).unwrap().event;
            plays.push((event.to_string(), id.to_owned()));
        }
        Self { show, plays }
    }

    /// Submits the seller's form with both plays. `fields` take precedence over those of [`SERIES`].
    async fn save(&self, path: &str, fields: &[(&str, &str)]) -> TestResponse {
        let mut form = fields.to_vec();
        form.extend(SERIES);
        form.extend(self.plays.iter().map(|(event, id)| (event.as_str(), id.as_str())));
        post(&mut organizer_browser(&self.show.house), path, &form).await
    }

    /// Creates the package, and returns its path in the shop.
    pub(crate) async fn create(&self, fields: &[(&str, &str)]) -> String {
        assert_shows(&self.save(NEW, fields).await, 303, &[]);
        let list = organizer_browser(&self.show.house).get("/organizer/packages").await;
        link_starting(&list, "/packages/")
    }

    pub(crate) async fn import(&self, package: &str, query: &str, file: &str) -> Value {
        let request = build_request("POST", &format!("/v1{package}/subscriber-imports?{query}"))
            .header("authorization", self.show.bearer(ORGANIZER, &[Role::Organizer]));
        self.show.house.send(request.body(Full::from(file.to_owned())).unwrap()).await.json()
    }

    /// Returns the first letter of each seat's status at the second play.
    async fn seats(&self) -> String {
        let map = self.show.get(&format!("/v1/performances/{}/seats", self.plays[1].1), &[]).await.json();
        map["seats"].as_array().unwrap().iter().map(|seat| &seat["status"].as_str().unwrap()[..1]).collect()
    }
}

fn link_starting(page: &TestResponse, start: &str) -> String {
    let mut links = body_text(page).split('"');
    links
        .find(|link| link.starts_with(start))
        .unwrap_or_else(|| panic!("{}", body_text(page)))
        .replace("&#38;", "&")
}

/// Opens a page, and submits its form to the same URL.
pub(crate) async fn post(browser: &mut Browser<'_>, path: &str, fields: &[(&str, &str)]) -> TestResponse {
    let page = Box::pin(browser.get(path)).await;
    assert_shows(&page, 200, &[]);
    Box::pin(browser.submit(&page, path, fields)).await
}

/// Pays at the checkout to which `held` redirects, which must show `parts`. Returns the booking page.
pub(crate) async fn pay(browser: &mut Browser<'_>, held: &TestResponse, parts: &[&str]) -> TestResponse {
    let page = Box::pin(browser.follow(held)).await;
    assert_shows(&page, 200, parts);
    let checkout = held.header("location").split('?').next().unwrap();
    let holds = field_value(&page, "holds");
    let total = field_value(&page, "expected_total");
    let form = [
        ("holds", holds.as_str()),
        ("expected_total", total.as_str()),
        ("method", "card_ok"),
        ("email", "ada@example.com"),
        ("name", "Ada"),
    ];
    let paid = Box::pin(browser.submit_once(&page, checkout, &form)).await;
    Box::pin(browser.follow(&paid)).await
}

#[tokio::test]
async fn a_series_sells_before_single_tickets_with_one_code_per_seat() {
    let (show, catcher) = start_with_mail().await;
    let season = Season::new(&show, json!({"on_sale_from": "2099-10-01T10:00"})).await;
    let rejected = season.save(NEW, &[("price.best.adult", "lots"), ("renewal", "import")]).await;
    assert_shows(&rejected, 422, &["fault-price.best.adult", "Enter a time in the future", "Fridays"]);
    let package = season.create(&[]).await;
    let room = format!("/v1/performances/{}/waiting-room", season.plays[1].1);
    let seller = show.bearer(ORGANIZER, &[Role::Organizer]);
    assert_eq!(
        show.send("PUT", &room, &[("authorization", seller.as_str())], &json!({"require_account": false}))
            .await
            .status,
        200
    );

    give_host(&show.house.app, OrganizationId::from_owner(ORGANIZER), "own.test").await;
    give_host(&show.house.app, OrganizationId::from_owner(STRANGER), "other.test").await;
    assert_eq!(Browser::on_host(&show.house.address, "other.test").get(&package).await.status, 404);
    let mut guest = Browser::on_host(&show.house.address, "own.test");
    assert_shows(&guest.get("/").await, 200, &[package.as_str(), "Save up to 20%"]);
    for (event, is_included) in [(season.plays[0].0.clone(), true), (show.event.to_string(), false)] {
        let page = guest.get(&format!("/events/{event}")).await;
        assert_shows(&page, 200, &[]);
        assert!(page.header("cache-control").starts_with("public"));
        assert_eq!(body_text(&page).contains(&package), is_included);
    }
    let overview = guest.get(&package).await;
    assert_shows(&overview, 200, &["Hamlet", "Medea", "Save $18.00"]);
    assert!(overview.header("cache-control").starts_with("public"));
    guest.get("/session").await;
    let held = post(&mut guest, &format!("{package}/seats"), &[("quantity", "2")]).await;
    let booking = pay(&mut guest, &held, &["$144.00", "Season tickets are non-refundable"]).await;
    assert_shows(&booking, 200, &["series-code", "exchange-link"]);
    assert!(!body_text(&booking).contains("cancel-link"));

    wait_for_email(&catcher, "ada@example.com", "Your season ticket: Fridays").await;
    assert_eq!(catcher.messages()[0].html.matches("src=\"data:image/png;base64,").count(), 2);

    // The next series has no price for the subscriber's seats.
    let previous = ("renewal", package.trim_start_matches("/packages/"));
    let next = [previous, IMPORTING[1], ("price.best.adult", ""), ("price.floor.adult", "24")];
    assert_shows(&season.save(NEW, &next).await, 422, &["“BEST” had a price last season"]);
    show.close().await;
}

#[tokio::test]
async fn staff_transfer_one_date_and_refund_the_remaining_ones_with_one_email() {
    let (show, catcher) = start_with_mail().await;
    let season = Season::new(&show, json!({})).await;
    let package = season.create(&[]).await;
    let mut guest = Browser::new(&show.house);
    guest.get("/session").await;
    let held = post(&mut guest, &format!("{package}/seats"), &[("quantity", "2")]).await;
    pay(&mut guest, &held, &["$144.00"]).await;
    wait_for_email(&catcher, "ada@example.com", "Your season ticket: Fridays").await;
    let mut seller = organizer_browser(&show.house);
    let list = seller.get(&format!("/organizer/performances/{}/orders", season.plays[1].1)).await;
    let order = link_starting(&list, "/organizer/orders/ord_");

    let change = [("name", "Ada"), ("email", "ada@example.org"), ("reason", "Typo")];
    let review = post(&mut seller, &format!("{order}/buyer"), &change).await;
    assert_eq!(body_text(&review).matches("buyer-affected").count(), 2);

    let path = format!("{order}/transfer");
    let ticket = link_starting(&seller.get(&path).await, "tkt_");
    let recipient = [("name", "Bo"), ("email", "bo@example.com")];
    assert_shows(&post(&mut seller, &path, &recipient).await, 422, &["data-field=\"ticket\""]);
    let offer = [recipient[0], recipient[1], ("ticket", ticket.as_str())];
    let offered = post(&mut seller, &path, &offer).await;
    assert_shows(&seller.follow(&offered).await, 200, &["Offered to Bo", "transfer-link"]);
    wait_for_email(&catcher, "bo@example.com", "A ticket for you: Medea").await;
    let mut agent = signed_in_browser(&show.house, STRANGER, &[Role::Support]);
    let withdrawn =
        post(&mut agent, &path.replace("/organizer", "/support"), &[("withdraw", ticket.as_str())]).await;
    let page = agent.follow(&withdrawn).await;
    assert_shows(&page, 200, &["The ticket has a new code"]);
    assert!(!body_text(&page).contains("transfer-pending"));

    let path = format!("{order}/refund");
    assert_shows(&seller.get(&path).await, 200, &["This date", "2 upcoming performances"]);
    let review = seller.get(&format!("{path}?what=remaining&credit=yes&review=yes")).await;
    assert_shows(&review, 200, &["Hamlet", "Medea", "$144.00", "The subscription to Fridays ends"]);
    let confirm = |expected| [("what", "remaining"), ("credit", "yes"), ("expected", expected)];
    assert_eq!(seller.submit(&review, &path, &confirm("7200")).await.status, 409);
    assert_eq!(seller.submit(&review, &path, &confirm("14400")).await.status, 303);
    assert_eq!(season.seats().await, "ffffffffff");
    assert_shows(&seller.get(&format!("{order}/transfer")).await, 200, &["no valid ticket to transfer"]);

    let id = order.rsplit('/').next().unwrap().parse().unwrap();
    let replica = &show.house.app.replica;
    wait_until(async || read_ledger(replica, |ledger| ledger.tasks(0, 1)).unwrap().is_empty()).await;
    let mut queued = 0;
    for order in read_ledger(replica, |ledger| ledger.purchase(id)).unwrap().unwrap().orders {
        for email in emails_for_order(replica, &order).await {
            let MessageSubject::Order { notice, .. } = email.draft.about else { continue };
            queued +=
                usize::from(matches!(notice, OrderNotice::Cancelled { .. } | OrderNotice::Refunded { .. }));
        }
    }
    assert_eq!(queued, 1);
    show.close().await;
}

#[tokio::test]
async fn a_second_choice_of_a_series_can_replace_the_whole_first_one() {
    let show = Box::pin(SalesFixture::open()).await;
    let season = Season::new(&show, json!({})).await;
    let seats = format!("{}/seats", season.create(&[]).await);
    let mut guest = Browser::new(&show.house);
    guest.get("/session").await;
    let held = post(&mut guest, &seats, &[("quantity", "2")]).await;
    assert!(!body_text(&guest.follow(&held).await).contains("repeated-choice"));
    let held = post(&mut guest, &seats, &[("quantity", "1")]).await;
    let page = guest.follow(&held).await;
    assert_shows(&page, 200, &["Already in your basket: Fridays", "before ($144.00)", "new choice ($72.00)"]);
    let release = format!("{}/release", held.header("location").split('?').next().unwrap());
    let replaced = guest.submit_once(&page, &release, &[("replace", &field_value(&page, "replace"))]).await;
    assert_eq!(field_value(&guest.follow(&replaced).await, "expected_total"), "7200");
    show.close().await;
}

#[tokio::test]
async fn a_choice_is_held_only_after_its_last_step() {
    let show = Box::pin(SalesFixture::open()).await;
    let season = Season::new(&show, json!({})).await;
    let too_many = season.save(NEW, &[("kind", "choice"), ("min_events", "3")]).await;
    assert_shows(&too_many, 422, &["at least that many events"]);
    let mistake = format!("/organizer{}", season.create(&[]).await);
    let mut seller = organizer_browser(&show.house);
    let filtered = seller.get(&format!("{NEW}?event={}", season.plays[1].0)).await;
    assert_shows(&filtered, 200, &["Filter by event", season.plays[1].1.as_str()]);
    assert!(!body_text(&filtered).contains(&season.plays[0].1));
    let form = seller.get(&mistake).await;
    assert_shows(&seller.submit_once(&form, &format!("{mistake}/deletion"), &[]).await, 303, &[]);
    let package = season.create(&[("kind", "choice"), ("min_events", "2")]).await;

    let mut guest = Browser::new(&show.house);
    let one_date = format!("{package}/seats?date={}", season.plays[1].1);
    assert_shows(&guest.get(&one_date).await, 200, &["Choose a date for 2 to 20 events", " selected>"]);
    let seats = json!({"seats": [show.seat_id(0).await, show.seat_id(1).await]});
    let picked = seats.to_string();
    let first = post(
        &mut guest,
        &format!("{one_date}&date={}", season.plays[0].1),
        &[("selection", picked.as_str())],
    )
    .await;
    let second = first.header("location");
    let uneven = post(&mut guest, second, &[("quantity", "1")]).await;
    assert!(body_text(&uneven).contains("package-incomplete") && body_text(&uneven).contains("2 × Adult"));
    assert_eq!(season.seats().await, "ffffffffff");
    show.post(&format!("/v1/performances/{}/holds", season.plays[1].1), &[], &seats).await;
    let lost = post(&mut guest, second, &[("quantity", "2")]).await;
    assert_shows(&lost, 409, &["<h1>Medea</h1>", "Performance 2 of 2"]);
    let again = link_starting(&lost, &format!("{package}/seats?"));
    let held = post(&mut guest, &again, &[("quantity", "2")]).await;
    let booking = pay(&mut guest, &held, &["$144.00"]).await;
    assert_shows(&booking, 200, &["data-status=\"booked\""]);
    assert!(!body_text(&booking).contains("series-code"));
    show.close().await;
}

#[tokio::test]
async fn an_import_keeps_whole_subscribers_once_and_within_the_allowance() {
    let show = Box::pin(SalesFixture::open()).await;
    let season = Season::new(&show, json!({})).await;
    let package = season.create(&IMPORTING).await;
    let errors = format!("{SUBSCRIBERS}Bo;bo@example.com;Z;9\nDi;;A;1\n");
    let preview = season.import(&package, "dry_run=true", &errors).await;
    assert_eq!(preview["counts"], json!({"new": 2, "imported": 0, "skipped": 0}));
    assert_eq!(preview["errors"][1]["detail"], "line 2 has the same seat");
    assert_eq!(season.import(&package, "", &errors).await["error_count"], 2);
    assert_eq!(season.seats().await, "ffffffffff");
    season.import(&package, "skip_errors=true", &errors).await;
    assert_eq!(season.seats().await, "kkffffkfff");
    assert_eq!(season.import(&package, "", SUBSCRIBERS).await["counts"]["imported"], 3);
    assert_eq!(season.import(&package, "", "Name,Row,Seat\nDi,A,1").await["errors"][0]["pointer"], "seat");

    let controls = format!("/v1/organizations/{}/controls", OrganizationId::from_owner(ORGANIZER));
    let operator = show.bearer(STRANGER, &[Role::Operator]);
    show.send("PUT", &controls, &[("authorization", operator.as_str())], &json!({"imported_emails_max": 2}))
        .await;
    let third = season.import(&package, "", "E-mail,Row,Seat\ndi@example.com,A,5").await;
    assert_eq!(third["errors"][0]["pointer"], "email");
    assert_eq!(season.seats().await, "kkfffkkfff");
    show.close().await;
}

#[tokio::test]
async fn subscribers_are_invited_and_reminded_until_they_renew_or_decline() {
    let (show, catcher) = start_with_mail().await;
    let season = Season::new(&show, json!({})).await;
    let package = season.create(&IMPORTING).await;
    season.import(&package, "", SUBSCRIBERS).await;
    let mut seller = organizer_browser(&show.house);
    let renewals = format!("/organizer{package}/renewals");
    assert_shows(&post(&mut seller, &renewals, &[("step", "invite")]).await, 303, &[]);

    let invitation = wait_for_email(&catcher, "ada@example.com", "Renew your seats: Fridays").await;
    assert!(invitation.contains("row A, seat 2 · Adult, $72.00"), "{invitation}");
    assert!(invitation.contains("Hello Ada King,") && invitation.contains("Total: $144.00"), "{invitation}");
    let link = first_link(&invitation);
    let mut ada = Browser::new(&show.house);
    let guessed = format!("{}.{}", link.split_once('.').unwrap().0, "A".repeat(22));
    assert_eq!(ada.get(&guessed).await.status, 404);
    let held = post(&mut ada, &link, &[("seat-0", "adult"), ("seat-1", "")]).await;
    pay(&mut ada, &held, &["$72.00", "value=\"ada@example.com\""]).await;
    assert_shows(&ada.get(&link).await, 200, &["You have renewed"]);
    assert_eq!(season.seats().await, "bffffkkfff");

    // In any time zone, this local time is one to three days away.
    let soon = (Timestamp::now() + SignedDuration::from_hours(48)).strftime("%Y-%m-%dT12:00").to_string();
    season.save(&format!("/organizer{package}"), &[IMPORTING[0], ("renew_until", soon.as_str())]).await;
    let reminder = wait_for_email(&catcher, "bo@example.com", "Last days to renew: Fridays").await;
    let bo = field_value(&seller.get(&format!("{renewals}?q=bo")).await, "renewal");
    post(&mut seller, &renewals, &[("step", "resend"), ("renewal", bo.as_str())]).await;
    wait_until(async || {
        catcher.messages().iter().filter(|email| email.to == ["bo@example.com"]).count() == 3
    })
    .await;
    post(&mut Browser::new(&show.house), &first_link(&reminder), &[("decline", "yes")]).await;
    let counts = ["count-open\">1<", "count-renewed\">1<", "count-released\">1<"];
    assert_shows(&seller.get(&renewals).await, 200, &counts);
    post(&mut seller, &renewals, &[("step", "end")]).await;
    wait_until(async || season.seats().await == "bfffffffff").await;
    assert_eq!(catcher.messages().iter().filter(|email| email.subject.starts_with("Last days")).count(), 1);
    show.close().await;
}

#[tokio::test]
async fn a_renewal_without_a_price_is_a_conflict_and_is_invited_once_it_has_one() {
    let (show, catcher) = start_with_mail().await;
    let season = Season::new(&show, json!({})).await;
    let both = [IMPORTING[0], IMPORTING[1], ("price.floor.adult", "24")];
    let package = season.create(&both).await;
    let file = "Name;E-mail;Row;Seat;Area\nAda;ada@example.com;A;1;\nDi;di@example.com;;;Floor\n";
    assert_eq!(season.import(&package, "", file).await["error_count"], 0);
    let form = format!("/organizer{package}");
    assert_shows(&season.save(&form, &[both[0], both[1], both[2], ("price.best.adult", "")]).await, 303, &[]);

    let mut seller = organizer_browser(&show.house);
    let renewals = format!("{form}/renewals");
    post(&mut seller, &renewals, &[("step", "invite")]).await;
    wait_until(async || {
        body_text(&organizer_browser(&show.house).get(&renewals).await).contains(">Invited<")
    })
    .await;
    let conflicts = seller.get(&format!("{renewals}?status=conflict")).await;
    assert_shows(
        &conflicts,
        200,
        &["count-conflict\">1<", "has no price in this series", "no invitation is sent"],
    );
    assert!(!body_text(&conflicts).contains(">Invited<"));
    let ada = field_value(&conflicts, "renewal");
    assert_eq!(
        post(&mut seller, &renewals, &[("step", "resend"), ("renewal", ada.as_str())]).await.status,
        422
    );

    assert_shows(&season.save(&form, &both).await, 303, &[]);
    let invitation = wait_for_email(&catcher, "ada@example.com", "Renew your seats: Fridays").await;
    assert!(invitation.contains("row A, seat 1 · Adult, $72.00"), "{invitation}");
    show.close().await;
}

#[tokio::test]
async fn imported_subscribers_can_export_and_erase_their_data() {
    let (show, catcher) = start_with_mail().await;
    let season = Season::new(&show, json!({})).await;
    let package = season.create(&IMPORTING).await;
    season.import(&package, "", SUBSCRIBERS).await;
    let ada = show.sign_up("ada@example.com", "Ada").await;
    let headers = [("authorization", ada.as_str())];
    assert_eq!(show.get("/v1/accounts/me/export", &headers).await.json()["renewals"], json!([]));
    confirm_email(&show, &catcher, "ada@example.com").await;
    let export = show.get("/v1/accounts/me/export", &headers).await.json();
    assert_eq!(export["renewals"].as_array().unwrap().len(), 1);
    assert_eq!(export["renewals"][0]["name"], "Ada King");

    let wrong = json!({"current_password": "not the password"});
    assert!(show.send("DELETE", "/v1/accounts/me", &headers, &wrong).await.status.is_client_error());
    let support = show.bearer(STRANGER, &[Role::Support]);
    show.post(
        "/v1/guest-erasures",
        &[("authorization", support.as_str())],
        &json!({"email": "Bo@example.com"}),
    )
    .await;
    assert_eq!(season.seats().await, "kkffffkfff");
    let proof = json!({"current_password": PASSWORD});
    assert_eq!(show.send("DELETE", "/v1/accounts/me", &headers, &proof).await.status, 204);
    wait_until(async || season.seats().await == "ffffffkfff").await;
    let list = organizer_browser(&show.house).get(&format!("/organizer{package}/renewals")).await;
    assert_shows(&list, 200, &["count-open\">1<", "count-released\">0<"]);
    assert_eq!(season.import(&package, "", SUBSCRIBERS).await["erased_lines"], json!([2, 4]));
    assert_eq!(season.seats().await, "ffffffkfff");
    show.close().await;
}

#[tokio::test]
async fn staff_replace_a_canceled_date_and_sell_it_to_a_subscriber() {
    let (show, catcher) = start_with_mail().await;
    let mut season = Season::new(&show, json!({})).await;
    let package = season.create(&[]).await;
    let mut guest = Browser::new(&show.house);
    guest.get("/session").await;
    let held = post(&mut guest, &format!("{package}/seats"), &[("quantity", "1")]).await;
    pay(&mut guest, &held, &["$72.00"]).await;
    let (office, api, clerk) = open_till(&show).await;
    let cancellation = format!("performances/{}/cancellation", season.plays[1].1);
    assert!(api.send("POST", &cancellation, json!({"reason": "Storm"})).await.status.is_success());
    let mut seller = organizer_browser(&show.house);
    let form = format!("/organizer{package}");
    assert_shows(&seller.get(&form).await, 200, &["· Canceled", "Buyers pay now: $36.00"]);
    assert_shows(&seller.get("/organizer/packages").await, 200, &["$36.00", "subscribers-link\">1<"]);

    let added = Box::pin(add_play(&show, "Faust", 3, json!({}))).await.replace("/performances/", "");
    let event = show.house.app.selling.performance(added.parse().unwrap()).unwrap().event;
    season.plays[1] = (event.to_string(), added.clone());
    let review = season.save(&form, &[]).await;
    assert_shows(&review, 422, &["will pay $72.00 instead of $36.00", "single tickets cost $90.00"]);
    assert!(!season.seats().await.contains('k'));
    let saved =
        season.save(&form, &[("confirmed_warnings", &field_value(&review, "confirmed_warnings"))]).await;
    let page = seller.follow(&saved).await;
    assert_shows(&page, 200, &["1 subscriber has no ticket yet", "Seats kept"]);
    let download = seller.get(&format!("{form}/subscribers.csv?status=no-ticket")).await;
    assert_shows(&download, 200, &["Ada,ada@example.com,,,,subscribed,", "row A", "Faust"]);

    let list = format!("{form}/renewals");
    let subscription = field_value(&page, "subscription");
    let reserve = [("step", "reserve"), ("subscription", subscription.as_str()), ("date", added.as_str())];
    assert_shows(&post(&mut seller, &list, &reserve).await, 303, &[]);
    assert_shows(&post(&mut seller, &list, &reserve).await, 409, &["No seats are kept"]);
    let replica = &show.house.app.replica;
    let reservations = read_ledger(replica, |ledger| ledger.reservations(added.parse().unwrap())).unwrap();
    let tickets = json!([{"performance_id": added, "reservation_id": reservations[0].0}]);
    let till_transaction = json!({"tender": "cash", "basket": {"sale": {"tickets": tickets}}});
    clerk.post(&till_path(office, "/trades"), till_transaction).await;
    wait_until(async || catcher.messages().iter().any(|email| email.text.contains("Faust"))).await;
    assert_shows(&seller.get(&list).await, 200, &["Has tickets", "count-all\">1<"]);
    let booking = guest.get(&format!("/bookings/{subscription}")).await;
    assert_shows(&booking, 200, &["Faust", "This date was added to your series"]);
    let order = format!("/organizer/orders/{subscription}");
    let review = seller.get(&format!("{order}/refund?what=remaining&review=yes")).await;
    assert_shows(&review, 200, &["The tickets for Faust", "stay valid"]);
    let change =
        [("name", "Bo"), ("email", "bo@example.com"), ("kind", "handover"), ("reason", "Handed over")];
    assert_shows(
        &post(&mut seller, &format!("{order}/buyer"), &change).await,
        200,
        &["Also change the tickets for Faust"],
    );

    let single = hold(&show, &format!("/performances/{added}")).await;
    show.post("/v1/purchases", &[("prefer", "wait=30")], &purchase(&[&single], "card_ok")).await;
    let split = ["net-seasons\">$72.00<", "net-singles\">$45.00<"];
    wait_until(async || {
        let report = organizer_browser(&show.house).get("/organizer/analytics").await;
        split.iter().all(|part| body_text(&report).contains(part))
    })
    .await;
    assert_shows(
        &seller.get("/organizer/analytics.csv").await,
        200,
        &["Of which season tickets", ",72.00,45.00\r\n"],
    );
    let mut exported_subscriber = async || {
        let orders = seller.get(&format!("/organizer/performances/{added}/orders.csv?per=order")).await;
        let rows: Vec<&str> = body_text(&orders).lines().filter(|line| line.ends_with(",Fridays")).collect();
        assert_eq!(rows.len(), 1);
        rows[0].contains("ada@example.com")
    };
    assert!(exported_subscriber().await);
    post(&mut guest, &format!("/bookings/{subscription}/erasure"), &[]).await;
    assert!(!exported_subscriber().await);
    show.close().await;
}

#[tokio::test]
async fn staff_give_an_added_date_to_all_subscribers_once() {
    let show = Box::pin(SalesFixture::open()).await;
    let mut season = Season::new(&show, json!({})).await;
    let package = season.create(&[]).await;
    let (office, _api, clerk) = open_till(&show).await;
    let dates =
        json!([{"performance_id": season.plays[0].1, "selection": {"best_available": {"quantity": 1}}}]);
    let sale =
        json!({"packages": [{"package_id": package.trim_start_matches("/packages/"), "dates": dates}]});
    let mut named = sale.clone();
    named["email"] = json!("ada@example.com");
    named["contact"] = json!({"phone": "312.555.0177"});
    for sale in [&sale, &sale, &named] {
        clerk.post(&till_path(office, "/trades"), json!({"tender": "cash", "basket": {"sale": sale}})).await;
    }
    let added = Box::pin(add_play(&show, "Faust", 3, json!({}))).await.replace("/performances/", "");
    let event = show.house.app.selling.performance(added.parse().unwrap()).unwrap().event;
    season.plays.insert(1, (event.to_string(), added.clone()));
    let form = format!("/organizer{package}");
    let digest = field_value(&season.save(&form, &[]).await, "confirmed_warnings");
    season.save(&form, &[("confirmed_warnings", &digest)]).await;
    assert_eq!(season.seats().await.matches('k').count(), 3);
    let single = hold(&show, &format!("/performances/{added}")).await;
    show.post("/v1/purchases", &[("prefer", "wait=30")], &purchase(&[&single], "card_ok")).await;
    let mut seller = organizer_browser(&show.house);
    let found = seller.get(&format!("{form}/renewals?q=555+0177")).await;
    assert_shows(&found, 200, &["count-no-ticket\">2<", "Already has other tickets for Faust"]);
    assert_eq!(body_text(&found).matches("data-testid=\"renewal\"").count(), 1);
    let given =
        post(&mut seller, &format!("{form}/renewals"), &[("step", "give-all"), ("date", &added)]).await;
    assert_shows(&seller.follow(&given).await, 200, &["No name", "Has tickets"]);
    let seats = season.seats().await;
    assert_eq!(['b', 'k'].map(|status| seats.matches(status).count()), [3, 1]);

    // Staff see each added date together with its subscription.
    let orders = seller.get("/organizer/orders").await;
    let outlines = ["Season ticket · 3 dates", "Season ticket · 2 dates", "Season ticket"];
    assert_eq!(outlines.map(|outline| body_text(&orders).matches(outline).count()), [2, 1, 3]);
    let found = clerk.get(&format!("offices/{office}/bookings?performance_id={added}")).await;
    let mut purchases = found["items"].as_array().unwrap().iter().map(|booking| &booking["purchase_details"]);
    let subscription = purchases.find(|purchase| purchase["outline"] == outlines[0]).unwrap();
    let page = seller.get(&format!("/organizer/orders/{}", subscription["id"].as_str().unwrap())).await;
    assert_shows(&page, 200, &["data-testid=\"added-date\"", "Faust"]);
    show.close().await;
}

#[tokio::test]
async fn a_basket_names_the_package_that_is_on_sale_and_cheaper() {
    let show = Box::pin(SalesFixture::open()).await;
    let season = Season::new(&show, json!({})).await;
    season.create(&[]).await;
    let later = [("name", "Later"), ("price.best.adult", "10"), ("on_sale_from", "2099-01-01T10:00")];
    assert_shows(&season.save(NEW, &later).await, 303, &[]);
    let mut guest = Browser::new(&show.house);
    let mut add_seat = async |play: usize, quantity: &str| {
        add(&mut guest, &format!("/performances/{}", season.plays[play].1), ("quantity", quantity)).await.1
    };
    assert!(!body_text(&add_seat(0, "1").await).contains("package-saving"));
    assert_shows(&add_seat(1, "1").await, 200, &["“Fridays”", "would save you $18.00"]);
    // A series has the same seats on every date.
    assert!(!body_text(&add_seat(1, "2").await).contains("package-saving"));
    show.close().await;
}

pub(crate) async fn wait_until(condition: impl AsyncFn() -> bool) {
    let met = async {
        while !condition().await {
            tokio::time::sleep(std::time::Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(std::time::Duration::from_secs(30), met).await.unwrap();
}

#[tokio::test]
async fn the_search_finds_season_tickets_and_gift_cards() {
    let show = SalesFixture::open().await;
    Season::new(&show, json!({})).await.create(&[]).await;
    sales::offer(&show, &sales::gift_card()).await;
    let search = format!("/s/{}/search", OrganizationId::from_owner(ORGANIZER));
    for (words, expected) in [
        ("fridays", [true, false]),
        ("season+tickets", [true, false]),
        ("Abo+kaufen", [true, false]),
        ("gift+cards", [false, true]),
        ("tarjeta+de+regalo", [false, true]),
        ("hamlet+tickets", [false, false]),
    ] {
        let page = Browser::new(&show.house).get(&format!("{search}?q={words}")).await;
        assert_eq!(page.status, 200, "{page:?}");
        let has = |part: &str| body_text(&page).contains(&format!("data-testid=\"{part}\""));
        assert_eq!(["package-card", "gift-card-result"].map(has), expected, "{words}");
        assert!(!(expected.contains(&true) && has("no-results")), "{words}");
    }

    let venue =
        json!({"kind": "club", "name": "Cellar", "city": "Chicago", "country": "US", "time_zone": "UTC"});
    let other_seller = show.bearer(STRANGER, &[Role::Organizer]);
    assert_eq!(show.post("/v1/venues", &[("authorization", &other_seller)], &venue).await.status, 201);
    for (words, part) in [("season+tickets", "Fridays"), ("gift+cards+in+Chicago", "gift-card-result")] {
        let page = Browser::new(&show.house).get(&format!("/search?q={words}")).await;
        assert!(body_text(&page).contains(part), "the marketplace of two sellers lacks {part}");
    }
    show.close().await;
}

#[tokio::test]
async fn the_shop_reads_only_packages_with_an_upcoming_performance() {
    let show = SalesFixture::open().await;
    let seller = show.bearer(ORGANIZER, &[Role::Organizer]);
    let mut dates = Vec::new();
    for day in ["2020-12-01", "2020-12-02", "2099-12-01"] {
        let fields = json!({"starts_at": format!("{day}T19:30"), "on_sale_from": "2020-01-01T00:00:00Z"});
        dates.push(add_performance(&show, &fields).await.replace("/performances/", ""));
    }
    for (name, dates) in [("Past", &dates[..2]), ("Running", &dates[1..])] {
        let prices = json!([{"category": "best", "concession": "adult", "amount": 7_200}]);
        let series = json!({"name": name, "performance_ids": dates, "prices": prices});
        let created = show.post("/v1/packages", &[("authorization", &seller)], &series).await;
        assert_eq!(created.status, 201, "{created:?}");
    }
    let venue = show.performance.partition();
    let query = PackagesQuery::venue(venue, None).upcoming();
    let offers = show.house.app.replica.query_nearest(Partition::Venue(venue), query).await.unwrap();
    let names: Vec<&str> = offers.iter().map(|offer| offer.package.definition.name.as_str()).collect();
    assert_eq!(names, ["Running"]);
    show.close().await;
}
