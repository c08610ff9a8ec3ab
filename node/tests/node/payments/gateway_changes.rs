//! Changes that originate at the payment gateway, and reconciliation after lost webhooks.

use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use marquee_config::Settings;
use marquee_ledger::command::PaymentResult;
use marquee_ledger::{AccountId, OrderId, Request};
use marquee_outbound::{Secret, StandardWebhook};
use marquee_payments::sandbox::{DEFAULT_API_KEY, DEFAULT_WEBHOOK_SECRET};
use marquee_services::payments::queries::debts::count_failed_refunds;
use marquee_state::accounts::Role;
use marquee_state::catalog::{Action, ActionRequest, Actor, CreatedEntity, Outcome};
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::{self, HoldTerms, ORGANIZER, SalesFixture};
use crate::fixtures::test_node::{build_request, send};
use crate::messaging::transactional_email;
use crate::web::pages::{Browser, body_text};

/// Changes an order's payment directly at the gateway, as a customer or bank would.
pub(crate) async fn change_at_gateway(show: &SalesFixture, order: &Value, what: &str, body: &Value) {
    let id = order["id"].as_str().unwrap().parse().unwrap();
    let paid = show.house.app.selling.order_with_receipt(id).unwrap().unwrap().order;
    let request = build_request("POST", &format!("/control/intents/{}/{what}", paid.intent.unwrap()));
    let request = request.header("authorization", format!("Bearer {DEFAULT_API_KEY}"));
    let request = request.body(body.to_string().into()).unwrap();
    let done = send(show.gateway_address(), request).await;
    assert_eq!(done.status, 200, "{done:?}");
}

#[tokio::test]
async fn reconciliation_repairs_what_lost_webhooks_missed() {
    let show = SalesFixture::open().await;
    let ops = show.bearer(ORGANIZER, &[Role::Operator]);
    let asks = [("authorization", &*ops)];
    let refunded = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let disputed = show.book(&show.hold(&[1]).await, "card_ok").await.json();
    change_at_gateway(&show, &refunded, "refund", &json!({"amount_minor": 700})).await;
    change_at_gateway(&show, &disputed, "dispute", &json!({"status": "open"})).await;

    let compare = async |query: &str| {
        let reported = show.post(&format!("/v1/payments/reconciliation?{query}"), &asks, &json!({})).await;
        assert_eq!(reported.status, 200, "{reported:?}");
        let reported = reported.json();
        let differences = reported["differences"].as_array().unwrap().iter();
        let differences = differences.map(|found| (found["what"].clone(), found["mended"].clone()));
        differences.collect::<Vec<_>>()
    };
    let both = |mended: bool| vec![(json!("refunded"), json!(mended)), (json!("disputed"), json!(mended))];
    let mut planned = compare("plan=true").await;
    planned.sort_by_key(|(what, _)| what == "disputed");
    assert_eq!(planned, both(false));
    let mut mended = compare("days=1").await;
    mended.sort_by_key(|(what, _)| what == "disputed");
    assert_eq!(mended, both(true));
    assert_eq!(compare("").await, [], "the ledger now matches the gateway");

    let read = async |order: &Value| {
        let path = format!("/v1/bookings/{}", order["id"].as_str().unwrap());
        show.get(&path, &[("x-order-token", order["token"].as_str().unwrap())]).await.json()
    };
    let refunded = read(&refunded).await;
    assert_eq!(
        (&refunded["refunds"][0]["amount"]["amount"], &refunded["refunds"][0]["status"]),
        (&json!(700), &json!("settled"))
    );
    assert!(refunded["tickets"][0]["code"].is_string(), "{refunded}");
    assert_eq!(read(&disputed).await["tickets"][0]["code"], Value::Null, "a disputed ticket has no code");
    change_at_gateway(&show, &disputed, "dispute", &json!({"status": "won"})).await;
    assert_eq!(compare("").await.len(), 1);
    assert!(read(&disputed).await["tickets"][0]["code"].is_string());

    let customer = show.bearer(ORGANIZER, &[]);
    let refused = show.get("/v1/payments", &[("authorization", &*customer)]).await;
    assert_eq!(refused.status, 403);
    show.close().await;
}

#[tokio::test]
async fn reconciliation_is_incomplete_unless_it_reaches_back_to_the_loss() {
    let show = SalesFixture::open().await;
    let lost_since_ms = show.house.app.now_ms() - 10 * 86_400_000;
    let pause = marquee_ledger::Command::PauseSales { venue: show.performance.partition(), lost_since_ms };
    show.house.app.replica.submit(None, pause).await.unwrap().result.unwrap();

    let operator = show.bearer(ORGANIZER, &[Role::Operator]);
    for (days, is_incomplete) in [(7, true), (11, false)] {
        let mut after = String::new();
        let last = loop {
            let path = format!("/v1/payments/reconciliation?plan=true&days={days}{after}");
            let batch = show.post(&path, &[("authorization", &*operator)], &json!({})).await.json();
            let Some(next) = batch["next"].as_str() else { break batch };
            after = format!("&after={next}");
        };
        assert_eq!(last["unread"], 0, "{last}");
        let item = last["unreadable"][0].as_str();
        assert_eq!(
            item.map(|item| item.starts_with("earlier payments")),
            is_incomplete.then_some(true),
            "{last}"
        );
    }
    show.close().await;
}

#[tokio::test]
async fn pending_payments_are_listed_for_operators() {
    let show = SalesFixture::open().await;
    let ops = show.bearer(ORGANIZER, &[Role::Operator]);
    let list = async |query: &str| {
        let listed = show.get(&format!("/v1/payments{query}"), &[("authorization", &*ops)]).await;
        assert_eq!(listed.status, 200, "{listed:?}");
        listed.json()
    };
    assert_eq!(list("").await, json!({"items": [], "unheard": []}));
    let waits = show.book(&show.hold(&[0]).await, "hosted").await.json();
    let url = waits["payment"]["url"].as_str().unwrap();
    assert!(url.contains("/pay/"), "the gateway's page: {url}");
    let listed = list("").await;
    assert_eq!(
        (&listed["items"][0]["order_id"], &listed["items"][0]["kind"]),
        (&waits["id"], &json!("payment"))
    );
    assert_eq!(list("?minutes=60").await["items"], json!([]));
    show.close().await;
}

/// Runs reconciliation through all its pages. Returns each difference and whether it was repaired.
pub(crate) async fn run_reconciliation(show: &SalesFixture, query: &str) -> Vec<(String, bool)> {
    let ops = show.bearer(ORGANIZER, &[Role::Operator]);
    let mut found = Vec::new();
    let mut after = String::new();
    loop {
        let path = format!("/v1/payments/reconciliation?{query}{after}");
        let reported = show.post(&path, &[("authorization", &*ops)], &json!({})).await;
        assert_eq!(reported.status, 200, "{reported:?}");
        let reported = reported.json();
        assert_eq!(reported["unread"], 0, "{reported}");
        let differences = reported["differences"].as_array().unwrap().iter();
        found.extend(
            differences
                .map(|one| (one["what"].as_str().unwrap().to_owned(), one["mended"].as_bool().unwrap())),
        );
        let Some(next) = reported["next"].as_str() else { return found };
        after = format!("&after={next}");
    }
}

#[tokio::test]
async fn orders_paid_in_the_ledger_but_not_at_the_gateway_are_listed() {
    let show = SalesFixture::open().await;
    let paid = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let other = show.book(&show.hold(&[1]).await, "hosted").await.json();
    let third = show.book(&show.hold(&[2, 3]).await, "hosted").await.json();
    assert_eq!(run_reconciliation(&show, "").await, []);

    let id = |order: &Value| -> OrderId { order["id"].as_str().unwrap().parse().unwrap() };
    let intent = show.house.app.selling.order_with_receipt(id(&paid)).unwrap().unwrap().order.intent.unwrap();
    // Record two wrong captures: one names a payment that does not exist, the other a smaller order's
    // payment.
    for (order, intent) in [(&other, "pi_none".to_owned()), (&third, intent)] {
        let amount = order["total"]["amount"].as_i64().unwrap();
        let result = PaymentResult::Captured { intent, amount };
        let command = marquee_ledger::Command::SettlePayment { order: id(order), result };
        show.house.app.replica.submit_ledger(Request { key: None, command }).await.unwrap().result.unwrap();
    }
    let listed = [("not_paid".to_owned(), false), ("other_amount".to_owned(), false)];
    assert_eq!(run_reconciliation(&show, "days=1").await, listed);
    show.close().await;
}

#[tokio::test]
async fn reconciliation_books_a_dispute_that_is_won_after_it_was_lost() {
    let show = SalesFixture::open().await;
    let order = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let id: OrderId = order["id"].as_str().unwrap().parse().unwrap();
    for (status, is_charged_back) in [("lost", true), ("won", false)] {
        change_at_gateway(&show, &order, "dispute", &json!({ "status": status })).await;
        assert_eq!(run_reconciliation(&show, "").await, [("disputed".to_owned(), true)]);
        let stored = show.house.app.selling.order_with_receipt(id).unwrap().unwrap().order;
        assert_eq!(stored.is_charged_back(), is_charged_back);
        assert_eq!(run_reconciliation(&show, "").await, []);
    }
    show.close().await;
}

#[tokio::test]
async fn failed_refund_is_listed_and_counted_at_once() {
    let show = SalesFixture::open().await;
    let ops = show.bearer(ORGANIZER, &[Role::Operator]);
    let headers = [("authorization", &*ops)];
    let order = show.book(&show.hold(&[0]).await, "card_refund_fails").await.json();
    let path = format!("/v1/bookings/{}/refunds", order["id"].as_str().unwrap());
    let requested = show.post(&path, &headers, &json!({"reason": "Bad view"})).await;
    assert!(requested.json()["code"].is_null(), "{requested:?}");
    let listed = async {
        loop {
            let listed = show.get("/v1/payments?minutes=60", &headers).await.json();
            if !listed["debts"].is_null() {
                return listed;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    let listed = tokio::time::timeout(Duration::from_secs(30), listed).await.unwrap();
    let debt = &listed["debts"][0];
    assert_eq!((&debt["order_id"], &debt["kind"]), (&order["id"], &json!("failed")));
    assert_eq!(debt["amount"], order["total"]);
    assert_eq!(count_failed_refunds(&show.house.app.replica).unwrap(), 1);
    let full_page = show.get("/v1/payments?minutes=60&limit=1", &headers).await.json();
    assert_eq!(full_page["debts"], listed["debts"]);
    assert!(full_page["has_more"].is_null(), "{full_page}");
    assert_eq!(show.get("/v1/payments?limit=0", &headers).await.json()["code"], "invalid-query");
    assert_eq!(show.get("/v1/payments?cursor=AAAA", &headers).await.json()["code"], "invalid-cursor");

    let second = show.book(&show.hold(&[1]).await, "card_refund_fails").await.json();
    let path = format!("/v1/bookings/{}/refunds", second["id"].as_str().unwrap());
    show.post(&path, &headers, &json!({"reason": "Bad view"})).await;
    let second_failure = async {
        while count_failed_refunds(&show.house.app.replica).unwrap() < 2 {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(30), second_failure).await.unwrap();
    let first_page = show.get("/v1/payments?minutes=60&limit=1", &headers).await.json();
    assert_eq!(first_page["debts"], listed["debts"]);
    let path = format!("/v1/payments?minutes=60&limit=1&cursor={}", first_page["next"].as_str().unwrap());
    let last_page = show.get(&path, &headers).await.json();
    assert_eq!(last_page["debts"][0]["order_id"], second["id"]);
    assert!(last_page["next"].is_null(), "{last_page}");
    show.close().await;
}

/// Points `show` at a new performance owned by `owner`.
pub(crate) async fn create_performance(show: &mut SalesFixture, owner: AccountId) {
    let replica = show.house.app.replica.clone();
    let create = async |action: Action| {
        let by = Actor { account: owner, operator: false };
        match replica.submit_catalog(None, ActionRequest { by, action }).await.unwrap() {
            Ok(Outcome::Created(created)) => created[0],
            other => panic!("{other:?}"),
        }
    };
    let facts = sales_fixture::venue_facts("Roxie");
    let venue = create(Action::CreateVenue { number: None, key: None, facts }).await;
    let CreatedEntity::Venue(venue) = venue else { panic!("{venue:?}") };
    let name = "Main".to_owned();
    let seat_map = Box::new(sales_fixture::default_seat_map());
    let hall = create(Action::CreateHall { venue, key: None, name, seat_map }).await;
    let CreatedEntity::Hall(hall) = hall else { panic!("{hall:?}") };
    let event = create(Action::CreateEvents { events: vec![(None, sales_fixture::event_facts())] }).await;
    let CreatedEntity::Event(event) = event else { panic!("{event:?}") };
    let offer = sales_fixture::default_offer(
        &HoldTerms { hold_ms: 600_000, ticket_limit: 0 },
        show.house.app.now_ms(),
    );
    let action = Action::CreatePerformance { key: None, event, event_owner: None, hall, offer };
    let performance = create(action).await;
    let CreatedEntity::Performance(performance) = performance else { panic!("{performance:?}") };
    show.performance = performance;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn organizer_is_notified_of_disputes_in_their_language() {
    let (mut show, catcher) = transactional_email::start_with_mail().await;
    let olga = show.sign_up("olga@example.com", "Olga Orr").await;
    let me = show.get("/v1/accounts/me", &[("authorization", &*olga)]).await.json();
    create_performance(&mut show, me["id"].as_str().unwrap().parse().unwrap()).await;
    // The organizer's language is taken from their own booking.
    let by = [("authorization", &*olga), ("accept-language", "de"), ("prefer", "wait=30")];
    let held = show
        .post(&show.performance_path("holds"), &by, &json!({"seats": [show.seat_id(0).await]}))
        .await
        .json();
    let body = json!({"hold_id": held["id"], "hold_token": held["token"], "payment": {"method": "card_ok"}});
    assert_eq!(show.post("/v1/bookings", &by, &body).await.json()["status"], "booked");
    transactional_email::wait_for_email(&catcher, "olga@example.com", "Ihre Tickets: Harbour Lights").await;

    let order = show.book(&show.hold(&[1]).await, "card_ok").await.json();
    for (status, subject) in
        [("open", "Zahlung strittig: Harbour Lights"), ("won", "Für Sie entschieden: Harbour Lights")]
    {
        change_at_gateway(&show, &order, "dispute", &json!({ "status": status })).await;
        assert_eq!(run_reconciliation(&show, "").await, [("disputed".to_owned(), true)]);
        let reported = transactional_email::wait_for_email(&catcher, "olga@example.com", subject).await;
        assert!(reported.contains("45,00") && reported.contains("/organizer/orders/ord_"), "{reported}");
        assert_eq!(run_reconciliation(&show, "").await, []);
    }
    let reported = show.get("/v1/notifications", &[("authorization", &*olga)]).await.json();
    let disputes =
        reported["items"].as_array().unwrap().iter().filter(|reported| reported["kind"] == "dispute");
    let disputes: Vec<_> = disputes.map(|reported| (&reported["booking_id"], &reported["title"])).collect();
    assert_eq!(disputes.len(), 2, "{reported}");
    assert_eq!(disputes[0], (&order["id"], &json!("Dispute decided in your favor: Harbour Lights")));
    show.close().await;
}

#[tokio::test]
async fn gateway_calls_are_recorded_for_operators() {
    let show = SalesFixture::open().await;
    let faults = json!({"answer_lost_next": 2});
    let request =
        build_request("POST", "/control/faults").header("authorization", format!("Bearer {DEFAULT_API_KEY}"));
    let request = request.header("content-type", "application/json");
    let done = send(show.gateway_address(), request.body(faults.to_string().into()).unwrap()).await;
    assert_eq!(done.status, 204, "{done:?}");
    let booked = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    assert_eq!(booked["status"], "booked", "{booked}");

    let ops = show.bearer(ORGANIZER, &[Role::Operator]);
    let path = format!("/v1/payments?order_id={}", booked["id"].as_str().unwrap());
    let is_kept = async {
        loop {
            let reported = show.get(&path, &[("authorization", &*ops)]).await.json();
            if !reported["calls"].is_null() {
                return reported;
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    let reported = tokio::time::timeout(Duration::from_secs(30), is_kept).await.unwrap();
    let call = &reported["calls"][0];
    assert_eq!(
        (&call["tries"], &call["said"], &call["next_try"]),
        (&json!(3), &json!("succeeded"), &Value::Null)
    );
    assert_eq!(reported["items"], json!([]));
    let support = show.bearer(ORGANIZER, &[Role::Support]);
    assert_eq!(show.get(&path, &[("authorization", &*support)]).await.status, 403);
    show.close().await;
}

#[tokio::test]
async fn forged_or_stale_webhooks_are_rejected_and_valid_ones_checked_at_the_gateway() {
    let show = SalesFixture::open().await;
    let waits = show.book(&show.hold(&[0]).await, "hosted").await.json();
    let order = || {
        show.house
            .app
            .selling
            .order_with_receipt(waits["id"].as_str().unwrap().parse().unwrap())
            .unwrap()
            .unwrap()
            .order
    };
    let before = order();
    let now = Timestamp::now();
    let intent = json!({
        "id": before.intent, "order": waits["id"], "amount_minor": before.total, "currency": "USD",
        "captured_minor": before.total, "refunded_minor": 0, "status": "succeeded",
    });
    let event = json!({"id": "evt_1", "created_ms": now.as_millisecond(), "type": "intent.updated", "object": intent});
    let body = json!({"type": "events", "timestamp": now, "data": [event]});
    let deliver = async |secret: &str, signed: &Value, at: Timestamp| {
        let headers =
            StandardWebhook::new(&Secret::new(secret)).unwrap().sign("1", signed.to_string().as_bytes(), at);
        let headers: Vec<_> =
            headers.iter().map(|(name, value)| (name.as_str(), value.to_str().unwrap())).collect();
        show.post("/v1/webhooks/sandbox", &headers, &body).await
    };
    for refused in [
        show.post("/v1/webhooks/sandbox", &[], &body).await,
        deliver(&format!("whsec_{}", "A".repeat(32)), &body, now).await,
        deliver(DEFAULT_WEBHOOK_SECRET, &json!({}), now).await,
        deliver(DEFAULT_WEBHOOK_SECRET, &body, now - SignedDuration::from_mins(6)).await,
    ] {
        assert_eq!(refused.json()["code"], "webhook-not-believed", "{refused:?}");
    }
    let unreadable = json!({"data": "none"});
    let signer = StandardWebhook::new(&Secret::new(DEFAULT_WEBHOOK_SECRET)).unwrap();
    let headers = signer.sign("1", unreadable.to_string().as_bytes(), now);
    let headers: Vec<_> =
        headers.iter().map(|(name, value)| (name.as_str(), value.to_str().unwrap())).collect();
    show.post("/v1/webhooks/sandbox", &headers, &unreadable).await.assert_problem(400, "webhook-unreadable");
    for _again in 0..2 {
        assert_eq!(deliver(DEFAULT_WEBHOOK_SECRET, &body, now).await.status, 204);
        assert_eq!((order().valid_tickets().count(), order().postings.len()), (0, 0));
    }
    show.close().await;
}

#[tokio::test]
async fn seller_is_shown_on_pages_and_stored_with_the_order() {
    let folder = tempfile::tempdir().unwrap();
    let mut settings = Settings::default();
    for page in ["terms", "privacy", "imprint"] {
        std::fs::write(folder.path().join(format!("{page}.md")), format!("Our own {page}.")).unwrap();
    }
    settings.cluster.seller.name = "Example Tickets Ltd".to_owned();
    settings.cluster.seller.pages = Some(folder.path().to_owned());
    let show = SalesFixture::open_with(HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, settings).await;
    for page in ["terms", "privacy", "imprint"] {
        let shown = Browser::new(&show.house).get(&format!("/{page}")).await;
        let (main, footer) = body_text(&shown).split_once("<footer").unwrap();
        assert!(
            main.contains(&format!("Our own {page}.")) && footer.contains("Example Tickets Ltd"),
            "{main}{footer}"
        );
    }
    let id =
        show.book(&show.hold(&[0]).await, "card_ok").await.json()["id"].as_str().unwrap().parse().unwrap();
    assert_eq!(
        show.house.app.selling.order_with_receipt(id).unwrap().unwrap().order.choice.seller,
        "Example Tickets Ltd"
    );
    show.close().await;
}

#[tokio::test]
async fn a_return_in_another_browser_leads_to_the_tickets_without_email() {
    let show = Box::pin(SalesFixture::open()).await;
    let order = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let path = format!("/bookings/{}", order["id"].as_str().unwrap());
    assert_eq!(show.get(&path, &[]).await.status, 404);
    let page = show.get(&format!("{path}?back=yes"), &[]).await;
    assert_eq!(page.status, 200);
    let text = String::from_utf8_lossy(&page.body);
    assert!(!text.contains("We will e-mail your tickets"), "{text}");
    assert!(text.contains(&format!("<strong>{}</strong>", order["number"].as_str().unwrap())), "{text}");
    assert!(text.contains(&format!(r#"class="button" href="/sign-in?then={path}""#)), "{text}");
    assert!(!text.contains(order["tickets"][0]["code"].as_str().unwrap()));
    show.close().await;
}
