//! Buying for several performances with one payment, by API and in the shop without JavaScript.

use std::collections::BTreeMap;

use marquee_config::Settings;
use marquee_ledger::{BookingNumber, HoldId};
use marquee_payments::IntentId;
use marquee_services::accounts::signed_links::{AccountLink, LinkAction};
use marquee_services::messaging::email_delivery::emails_for_order;
use marquee_state::accounts::Role;
use marquee_state::catalog::{Action, CreatedEntity};
use marquee_state::messages::MessageStatus;
use serde_json::{Value, json};

use crate::accounts::email_verification::{sign_in_browser, verify_email};
use crate::back_office::organizer_browser;
use crate::catalog::editing::CatalogClient;
use crate::checkout::page::{add_performance, assert_shows, submit};
use crate::fixtures::sales_fixture::{HoldTerms, ORGANIZER, SalesFixture, create_in_catalog, event_facts};
use crate::fixtures::test_node::TestResponse;
use crate::messaging::transactional_email::{first_link, start_with_mail, wait_for_email};
use crate::payments::gateway_changes::change_at_gateway;
use crate::pricing::promo_codes::manage;
use crate::web::pages::{Browser, body_text, field_value};

/// Adds an event with one performance on a day of December 2099, and returns the path of its seat page.
pub(crate) async fn add_play(show: &SalesFixture, title: &str, day: u8, mut fields: Value) -> String {
    let mut facts = event_facts();
    title.clone_into(&mut facts.title);
    let created =
        Box::pin(create_in_catalog(&show.house, Action::CreateEvents { events: vec![(None, facts)] })).await;
    let CreatedEntity::Event(event) = created else { panic!("no event was created") };
    fields["event_id"] = json!(event.to_string());
    fields["starts_at"] = json!(format!("2099-12-{day:02}T19:30"));
    add_performance(show, &fields).await
}

fn order_fee(amount: i64) -> Value {
    json!({"fees": [{"name": "Handling", "per": "order", "amount": amount}]})
}

/// Holds one seat as a guest, and returns its entry for `holds`.
pub(crate) async fn hold(show: &SalesFixture, seats: &str) -> Value {
    let held =
        show.post(&format!("/v1{seats}/holds"), &[], &json!({"best_available": {"quantity": 1}})).await;
    assert_eq!(held.status, 201, "{held:?}");
    json!({"hold_id": held.json()["id"], "hold_token": held.json()["token"]})
}

pub(crate) fn purchase(holds: &[&Value], method: &str) -> Value {
    json!({"holds": holds, "payment": {"method": method}, "email": "ada@example.com", "name": "Ada"})
}

/// Adds a selection to the basket. Returns the hold, and the response to opening its checkout.
pub(crate) async fn add(
    browser: &mut Browser<'_>,
    seats: &str,
    selection: (&str, &str),
) -> (HoldId, TestResponse) {
    let page = Box::pin(browser.get(seats)).await;
    let held = Box::pin(browser.submit(&page, &format!("{seats}/hold"), &[selection])).await;
    let checkout = Box::pin(browser.follow(&held)).await;
    (held.header("location").trim_start_matches("/checkout/").parse().unwrap(), checkout)
}

const ONE_SEAT: (&str, &str) = ("quantity", "1");

fn count(page: &TestResponse, test_id: &str) -> usize {
    body_text(page).matches(&format!("data-testid=\"{test_id}\"")).count()
}

/// Waits until the confirmation of a booking has been sent or skipped.
async fn await_confirmation(show: &SalesFixture, booking: &Value) {
    let app = &show.house.app;
    let id = booking["id"].as_str().unwrap().parse().unwrap();
    let order = app.selling.order_with_receipt(id).unwrap().unwrap().order;
    let settled = async {
        while emails_for_order(&app.replica, &order)
            .await
            .iter()
            .all(|email| matches!(email.state, MessageStatus::Waiting { .. }))
        {
            tokio::time::sleep(std::time::Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(std::time::Duration::from_secs(30), settled).await.unwrap();
}

#[tokio::test]
async fn the_api_books_all_holds_or_none_with_one_fee_and_one_email() {
    let (show, catcher) = start_with_mail().await;
    let hamlet = hold(&show, &add_play(&show, "Hamlet", 1, order_fee(200)).await).await;
    let medea = hold(&show, &add_play(&show, "Medea", 2, order_fee(300)).await).await;
    let abroad = Box::pin(CatalogClient::organizer(&show.house, 1).create_fixture()).await;
    let abroad = hold(&show, &format!("/performances/{}", abroad.performance)).await;
    let stolen = json!({"hold_id": medea["hold_id"], "hold_token": hamlet["hold_token"]});
    for (holds, code, cause) in [
        (vec![], "basket-limit", &Value::Null),
        (vec![&hamlet; 21], "basket-limit", &Value::Null),
        (vec![&hamlet, &hamlet], "invalid", &hamlet["hold_id"]),
        (vec![&hamlet, &abroad], "paid-separately", &abroad["hold_id"]),
        (vec![&hamlet, &stolen], "hold-lapsed", &medea["hold_id"]),
    ] {
        let problem = show.post("/v1/purchases", &[], &purchase(&holds, "card_ok")).await.json();
        assert_eq!((problem["code"].as_str(), &problem["hold_id"]), (Some(code), cause));
    }

    let headers = [("prefer", "wait=30"), ("idempotency-key", "6f1d2c9e-4b7a-4e15-9c3d-8a5b0e7f2d41")];
    let body = purchase(&[&hamlet, &medea], "card_ok");
    let bought = show.post("/v1/purchases", &headers, &body).await.json();
    assert_eq!(bought["total"]["amount"], 9_300, "{bought}");
    assert_eq!(show.post("/v1/purchases", &headers, &body).await.json()["id"], bought["id"]);
    show.post("/v1/purchases", &[], &body).await.assert_problem(409, "hold-ordered");
    for index in 0..2 {
        assert_eq!(bought["bookings"][index]["status"], "booked");
        Box::pin(await_confirmation(&show, &bought["bookings"][index])).await;
    }

    let email = wait_for_email(&catcher, "ada@example.com", "Your tickets: Hamlet and 1 more").await;
    assert!(email.contains("Medea") && email.contains("Total: $93.00"), "{email}");
    assert_eq!(catcher.messages().len(), 1);
    let files: Vec<_> = catcher.messages()[0].attachments.iter().map(|file| file.name.clone()).collect();
    assert_eq!(files, ["tickets.pdf", "calendar.ics"]);
    let mut browser = Browser::new(&show.house);
    let opened = browser.get(&first_link(&email)).await;
    assert_shows(
        &browser.follow(&opened).await,
        200,
        &[bought["bookings"][1]["id"].as_str().unwrap(), "$93.00"],
    );
    let calendar = browser.get(&format!("{}/calendar.ics", opened.header("location"))).await;
    assert_eq!(body_text(&calendar).matches("BEGIN:VEVENT").count(), 2);
    assert_eq!(count(&browser.get("/bookings").await, "booking-card"), 1);

    // An exchanged date has a new token, but stays in the purchase's PDF.
    let path = format!("/v1/bookings/{}/exchanges", bought["bookings"][1]["id"].as_str().unwrap());
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let form = json!({"selection": {"best_available": {"quantity": 1}}});
    let held = show.post(&path, &[("authorization", &bearer)], &form).await.json();
    let exchanged =
        show.post("/v1/bookings", &[], &json!({"hold_id": held["id"], "hold_token": held["token"]})).await;
    assert_eq!(exchanged.json()["status"], "booked", "{exchanged:?}");
    let pdf = browser.get(&format!("{}/tickets.pdf", opened.header("location"))).await;
    assert!(String::from_utf8_lossy(&pdf.body).contains("/Count 2"), "the PDF has a page for each play");

    let export = organizer_browser(&show.house).get("/organizer/orders.csv?per=order").await;
    let mut shares = Vec::new();
    for row in csv::Reader::from_reader(&export.body[..]).deserialize::<BTreeMap<String, String>>() {
        let row = row.unwrap();
        shares.push(format!("{} {}", row["basket_share"], row["exchange_credit"]));
    }
    shares.sort();
    assert_eq!(shares, ["-48.00 0.00", "0.00 48.00", "48.00 -48.00"]);
    show.close().await;
}

#[tokio::test]
async fn a_guest_types_a_code_and_an_answer_once_and_retries_a_declined_card() {
    let show = Box::pin(SalesFixture::open()).await;
    let rules = json!({
        "add_ons": [{"key": "program", "name": "Program", "amount": 500, "max_per_order": 2}],
        "donation": {"name": "New roof", "suggested_amounts": [200]},
        "questions": [{"key": "diet", "label": "Your diet", "required": true}],
    });
    assert_eq!(manage(&show, "POST", "", json!({"code": "FANS", "percent_off": 20})).await.status, 201);
    let mut browser = Browser::new(&show.house);
    let (hamlet, _page) =
        add(&mut browser, &add_play(&show, "Hamlet", 1, rules.clone()).await, ONE_SEAT).await;
    let (second, page) = add(&mut browser, &add_performance(&show, &rules).await, ONE_SEAT).await;
    let changes = format!("/checkout/{second}/changes");
    assert_shows(
        &submit(&mut browser, &page, &changes, &[("code", "WRONG")]).await,
        422,
        &["code-fault", "$90.00"],
    );
    let add_on = format!("{hamlet}.add_on.program");
    let fields = [("code", "fans"), ("donation", "200"), (add_on.as_str(), "1")];
    assert_shows(&submit(&mut browser, &page, &changes, &fields).await, 200, &["applies to 1 of", "$88.00"]);
    let (third, page) = add(&mut browser, &format!("/performances/{}", show.performance), ONE_SEAT).await;
    assert_shows(&page, 200, &["applies to 2 of", "$124.00"]);
    assert_eq!(body_text(&page).matches("Your diet</label>").count(), 1);

    let checkout = format!("/checkout/{third}");
    let holds = field_value(&page, "holds");
    let page = submit(&mut browser, &page, &checkout, &[("holds", &holds)]).await;
    assert_shows(&page, 422, &["id=\"answer-fault\""]);
    let answer = format!("{hamlet}.answer.diet");
    let fields = [
        ("holds", holds.as_str()),
        (answer.as_str(), "Vegan"),
        ("method", "card_declined"),
        ("email", "ada@example.com"),
        ("name", "Ada"),
        ("billing_address", "1 Quay Street"),
        ("marketing_consent", "yes"),
    ];
    let declined = Box::pin(browser.submit(&page, &checkout, &fields)).await;
    assert_shows(&browser.follow(&declined).await, 200, &["data-status=\"declined\"", &checkout]);
    let basket = browser.get("/basket").await;
    let page = browser.follow(&basket).await;
    assert_eq!(count(&page, "basket-line"), 3);
    assert_eq!(["email", "name"].map(|name| field_value(&page, name)), ["ada@example.com", "Ada"]);
    let consent = "name=\"marketing_consent\" value=\"yes\" checked";
    assert_shows(&page, 200, &["value=\"Vegan\"", ">1 Quay Street</textarea>", consent]);
    let paid = submit(&mut browser, &page, &checkout, &fields[..2]).await;
    let booking = browser.follow(&paid).await;
    assert_shows(&booking, 200, &["data-status=\"booked\"", "$124.00"]);
    assert_eq!(count(&booking, "purchase-date"), 3);
    assert_shows(&browser.get("/basket").await, 200, &["Your basket is empty"]);
    show.close().await;
}

#[tokio::test]
async fn losing_or_removing_a_line_and_visiting_another_venue_keep_the_rest() {
    let show = Box::pin(SalesFixture::open()).await;
    let mut browser = Browser::new(&show.house);
    let (hamlet, _page) = add(&mut browser, &add_play(&show, "Hamlet", 1, json!({})).await, ONE_SEAT).await;
    let abroad = Box::pin(CatalogClient::organizer(&show.house, 1).create_fixture()).await;
    let (abroad, page) = add(&mut browser, &format!("/performances/{}", abroad.performance), ONE_SEAT).await;
    assert_shows(&page, 200, &["paid separately", &format!("/checkout/{hamlet}")]);
    assert_eq!(count(&page, "basket-line"), 1);
    assert_shows(&browser.get("/basket").await, 200, &[&hamlet.to_string(), &abroad.to_string()]);

    let medea = add_play(&show, "Medea", 2, json!({})).await;
    add(&mut browser, &medea, ONE_SEAT).await;
    let (faust, page) = add(&mut browser, &add_play(&show, "Faust", 3, json!({})).await, ONE_SEAT).await;
    let removed = browser
        .submit_once(&page, &format!("/checkout/{faust}/release"), &[("remove", &faust.to_string())])
        .await;
    let page = browser.follow(&removed).await;
    assert_eq!((count(&page, "basket-line"), count(&page, "basket-lost")), (2, 0));
    assert!(show.house.app.selling.find_hold(faust).unwrap().is_none());

    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let canceled = show
        .post(&format!("/v1{medea}/cancellation"), &[("authorization", &bearer)], &json!({"reason": "Storm"}))
        .await;
    assert_eq!(canceled.status, 200, "{canceled:?}");
    let checkout = removed.header("location");
    let page = submit(&mut browser, &page, checkout, &[("holds", &field_value(&page, "holds"))]).await;
    assert_shows(&page, 409, &["No longer in your basket", "Medea", "value=\"ada@example.com\""]);
    let paid = submit(&mut browser, &page, checkout, &[("holds", &field_value(&page, "holds"))]).await;
    assert_shows(&browser.follow(&paid).await, 200, &["Hamlet", "$45.00"]);
    assert_eq!(browser.get("/basket").await.header("location"), format!("/checkout/{abroad}"));
    show.close().await;
}

#[tokio::test]
async fn choosing_a_performance_again_asks_whether_to_add_or_replace() {
    let show = Box::pin(SalesFixture::open()).await;
    let seats = format!("/performances/{}", show.performance);
    let mut browser = Browser::new(&show.house);
    let (first, _page) = add(&mut browser, &seats, ("quantity", "2")).await;
    let (hamlet, page) = add(&mut browser, &add_play(&show, "Hamlet", 1, json!({})).await, ONE_SEAT).await;
    assert_eq!(count(&page, "repeated-choice"), 0);

    let (second, page) = add(&mut browser, &seats, ONE_SEAT).await;
    let unanswered = "required data-testid=\"keep-all\">";
    assert_shows(&page, 200, &["before (2 tickets, $90.00)", "everything (3 tickets, $135.00)", unanswered]);
    let answer = format!("keep_all.{second}");
    let changes = format!("/checkout/{second}/changes");
    let page = submit(&mut browser, &page, &changes, &[(answer.as_str(), "yes")]).await;
    assert_shows(&page, 200, &["data-testid=\"keep-all\" checked>"]);

    let (third, page) = add(&mut browser, &seats, ("tickets.0.adult", "3")).await;
    assert_eq!(count(&page, "repeated-choice"), 1);
    assert_shows(&page, 200, &["before (3 tickets, $135.00)", "new choice (3 tickets", unanswered]);
    let release = format!("/checkout/{third}/release");
    let replaced = browser.submit_once(&page, &release, &[("replace", &third.to_string())]).await;
    let page = browser.follow(&replaced).await;
    assert_eq!((count(&page, "basket-line"), count(&page, "repeated-choice")), (2, 0));
    let is_held = |hold| show.house.app.selling.find_hold(hold).unwrap().is_some();
    assert_eq!([first, second, third, hamlet].map(is_held), [false, false, true, true]);
    show.close().await;
}

#[tokio::test]
async fn a_basket_takes_neither_a_strangers_hold_nor_too_many_tickets() {
    let show = Box::pin(SalesFixture::open()).await;
    let mut browser = Browser::new(&show.house);
    let hamlet = add_play(&show, "Hamlet", 1, json!({})).await;
    for performance in [show.performance, show.other_performance] {
        for selection in [("tickets.0.adult", "50"), ("tickets.0.adult", "49")] {
            assert_eq!(
                add(&mut browser, &format!("/performances/{performance}"), selection).await.1.status,
                200
            );
        }
    }
    let (surplus, full) = add(&mut browser, &hamlet, ("quantity", "3")).await;
    assert_shows(&browser.follow(&full).await, 200, &["Your basket is full"]);
    assert!(show.house.app.selling.find_hold(surplus).unwrap().is_none());
    let (strangers, _page) = add(&mut Browser::new(&show.house), &hamlet, ONE_SEAT).await;
    let page = browser.get(&format!("{}&with={strangers}", full.header("location"))).await;
    assert_eq!(count(&page, "basket-line"), 4);
    show.close().await;
}

#[tokio::test]
async fn free_seats_count_toward_their_quota_beside_paid_ones() {
    let mut settings = Settings::default();
    settings.http.trusted_proxies = vec!["127.0.0.0/8".parse().unwrap()];
    settings.cluster.visitor_quotas.free_seats_per_network = Some(2);
    let show =
        Box::pin(SalesFixture::open_with(HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, settings)).await;
    let prices = json!({"prices": [{"category": "best", "amount": 0}, {"category": "floor", "amount": 0}]});
    let talk = add_play(&show, "Talk", 1, prices).await;
    let free = [hold(&show, &talk).await, hold(&show, &talk).await];
    let paid = hold(&show, &format!("/performances/{}", show.performance)).await;
    let headers = [("x-forwarded-for", "203.0.113.9")];
    let body = purchase(&[&paid, &free[0], &free[1]], "card_ok");
    assert_eq!(show.post("/v1/purchases", &headers, &body).await.status, 201);
    let body = purchase(&[&hold(&show, &talk).await], "card_ok");
    assert_eq!(show.post("/v1/purchases", &headers, &body).await.json()["code"], "free-seat-limit");
    show.close().await;
}

#[tokio::test]
async fn joined_holds_count_as_one_toward_an_accounts_limit() {
    let show = Box::pin(SalesFixture::without_webhooks()).await;
    let bearer = show.sign_up("ann@example.com", "Ann").await;
    let ann = [("authorization", bearer.as_str())];
    let path = show.performance_path("holds");
    let seat = json!({"best_available": {"quantity": 1}});
    let mut holds = Vec::new();
    for _ in 0..5 {
        holds.push(json!({"hold_id": show.post(&path, &ann, &seat).await.json()["id"]}));
    }
    assert_eq!(show.post(&path, &ann, &seat).await.json()["code"], "too-many-holds");
    assert_eq!(show.post("/v1/baskets", &ann, &json!({"holds": holds})).await.status, 204);
    assert_eq!(show.post(&path, &ann, &seat).await.status, 201);
    show.close().await;
}

#[tokio::test]
async fn one_bank_transfer_is_requested_and_withdrawn_for_the_whole_basket() {
    let (show, catcher) = start_with_mail().await;
    let app = &show.house.app;
    let bearer = show.sign_up("ada@example.com", "Ada").await;
    let account = show.get("/v1/accounts/me", &[("authorization", &bearer)]).await.json();
    let id = account["id"].as_str().unwrap().parse().unwrap();
    let link =
        AccountLink::new(id, LinkAction::ProveAddress, &"ada@example.com".parse().unwrap(), app.now_ms());
    let mut browser = Box::pin(sign_in_browser(&show, "ada@example.com")).await;
    let proof = format!("/account/address/proof?token={}", link.token(&app.request_secret));
    assert_eq!(Box::pin(verify_email(&mut browser, &proof)).await.status, 303);

    let rules = json!({"pay_later": {"days": 7, "max_tickets": 4, "instructions": "IBAN DE00"}});
    let hamlet = add_play(&show, "Hamlet", 1, rules.clone()).await;
    add(&mut browser, &hamlet, ONE_SEAT).await;
    let seats = add_play(&show, "Medea", 2, rules).await;
    let (medea, page) = add(&mut browser, &seats, ONE_SEAT).await;
    assert_eq!(count(&page, "pay-later"), 1);
    let holds = field_value(&page, "holds");
    let ordered = submit(
        &mut browser,
        &page,
        &format!("/checkout/{medea}"),
        &[("holds", &holds), ("pay_later", "yes")],
    )
    .await;
    assert_shows(
        &browser.follow(&ordered).await,
        200,
        &["IBAN DE00", "Medea", "$90.00", "withdraws everything"],
    );
    let email =
        wait_for_email(&catcher, "ada@example.com", "Please pay by bank transfer: Hamlet and 1 more").await;
    assert!(email.contains("$90.00") && email.contains("Medea"), "{email}");

    let member = app.selling.find_hold(medea).unwrap().unwrap().order.unwrap();
    let path = format!("/v1/bookings/{member}/cancellation");
    let ada = [("authorization", bearer.as_str())];
    show.post(&path, &ada, &json!({})).await.assert_problem(409, "unpaid-basket");
    assert!(app.selling.find_hold(medea).unwrap().is_some());
    assert_eq!(show.post(&path, &ada, &json!({"whole_basket": true})).await.json()["status"], "declined");
    assert_shows(&browser.follow(&ordered).await, 200, &["data-status=\"declined\""]);

    // Canceling the later performance ends a second transfer.
    add(&mut browser, &hamlet, ONE_SEAT).await;
    let (medea, page) = add(&mut browser, &seats, ONE_SEAT).await;
    let holds = field_value(&page, "holds");
    submit(&mut browser, &page, &format!("/checkout/{medea}"), &[("holds", &holds), ("pay_later", "yes")])
        .await;
    let mut seller = organizer_browser(&show.house);
    let action = format!("/organizer{seats}/cancellation");
    let preview = seller.get(&action).await;
    assert_shows(&preview, 200, &["1 unpaid purchase by bank transfer includes other performances"]);
    let version = field_value(&preview, "version");
    seller.submit(&preview, &action, &[("version", &version), ("reason", "Illness")]).await;
    let explained = async {
        loop {
            if let Some(email) = catcher.messages().into_iter().find(|email| email.text.contains("Illness")) {
                break email.text;
            }
            tokio::time::sleep(std::time::Duration::from_millis(10)).await;
        }
    };
    let email = tokio::time::timeout(std::time::Duration::from_secs(30), explained).await.unwrap();
    assert!(email.contains("Performance canceled") && email.contains("order those again"), "{email}");
    show.close().await;
}

#[tokio::test]
async fn the_payment_of_a_basket_names_the_buyer_to_notify_of_a_direct_refund() {
    let (show, catcher) = start_with_mail().await;
    let app = &show.house.app;
    let hamlet = hold(&show, &add_play(&show, "Hamlet", 1, json!({})).await).await;
    let medea = hold(&show, &add_play(&show, "Medea", 2, json!({})).await).await;
    let body = purchase(&[&hamlet, &medea], "card_ok");
    let bought = show.post("/v1/purchases", &[("prefer", "wait=30")], &body).await.json();
    let id = bought["id"].as_str().unwrap().parse().unwrap();
    let order = app.selling.order_with_receipt(id).unwrap().unwrap().order;
    let intent = IntentId::new(order.intent.as_deref().unwrap());
    let announce =
        || Box::pin(app.outbox.announce_direct_refund(app.selling.gateway_name(), None, intent.clone()));
    assert!(!announce().await.unwrap(), "the payment is not refunded yet");
    change_at_gateway(&show, &bought, "refund", &json!({"amount_minor": 9_000})).await;
    assert!(announce().await.unwrap());
    let subject = format!("Your booking {} was lost and is being refunded", BookingNumber::from(order.id));
    let email = wait_for_email(&catcher, "ada@example.com", &subject).await;
    assert!(email.contains("$90.00") && email.contains("Hamlet"), "{email}");
    show.close().await;
}
