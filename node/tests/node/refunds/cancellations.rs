//! Cancellations, disputes, failed refunds, invoices and used tickets, as buyers and staff see them.

use std::time::Duration;

use marquee_http::credentials::guest_tokens;
use marquee_ledger::Refusal;
use marquee_ledger::box_office::OfficeCommand;
use marquee_ledger::box_office::member::ClerkPermissions;
use marquee_ledger::box_office::till::{
    DeviceJob, Operation, RequestedSeats, Sale, Tender, TillCommand, TillTransaction,
};
use marquee_ledger::command::{BestAvailable, CancellingParty, Secret, Selection};
use marquee_ledger::orders::eligibility::Prohibition;
use marquee_ledger::orders::order::Buyer;
use marquee_services::box_office::{read_ledger, submit_action};
use marquee_services::sales::SalesError;
use marquee_state::accounts::Role;
use marquee_state::catalog::{Action, ActionRequest, Actor, CreatedEntity, Outcome};
use serde_json::{Value, json};

use crate::back_office::{organizer_browser, signed_in_browser};
use crate::fixtures::sales_fixture::{
    BUYER, HoldTerms, ORGANIZER, STRANGER, SalesFixture, default_offer, event_facts,
};
use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::test_node::TestResponse;
use crate::holds::unpaid_seat_limits::SellingFixture;
use crate::payments::gateway_changes::{change_at_gateway, run_reconciliation};
use crate::web::pages::{Browser, body_text};

/// An order of two tickets at $45 each. Online orders have a refund policy of 50 %.
struct Booking<'s> {
    show: &'s SalesFixture,
    /// The order as it was when it was placed.
    placed: Value,
    id: String,
    token: String,
}

impl<'s> Booking<'s> {
    fn new(show: &'s SalesFixture, placed: Value) -> Self {
        let id = placed["id"].as_str().unwrap().to_owned();
        let order = show.house.app.selling.order_with_receipt(id.parse().unwrap()).unwrap().unwrap().order;
        Self { show, placed, id, token: guest_tokens::encode(order.secret) }
    }

    async fn buy_online(show: &'s SalesFixture, seats: [usize; 2], card: &str) -> Self {
        Self::new(show, show.book(&show.hold(&seats).await, card).await.json())
    }

    /// The till must be [open](open_till).
    async fn buy_at_till(show: &'s SalesFixture, tender: &str) -> Self {
        let selection = json!({"best_available": {"quantity": 2}});
        let sale = json!({"performance_id": show.performance, "selection": selection, "name": "Ada"});
        let till_transaction = json!({"sale": sale, "tender": tender, "note": "Example School"});
        let path = format!("/v1/tills/{}/trades", show.performance.office().till(1));
        Self::new(
            show,
            expect_ok(&as_organizer(show, "POST", &path, till_transaction).await)["booking"].take(),
        )
    }

    async fn post_as_buyer(&self, rest: &str, body: Value) -> TestResponse {
        self.show
            .post(&format!("/v1/bookings/{}/{rest}", self.id), &[("x-order-token", &self.token)], &body)
            .await
    }

    async fn post_as_organizer(&self, rest: &str, body: Value) -> TestResponse {
        as_organizer(self.show, "POST", &format!("/v1/bookings/{}/{rest}", self.id), body).await
    }

    async fn read_as_buyer(&self) -> Value {
        expect_ok(
            &self.show.get(&format!("/v1/bookings/{}", self.id), &[("x-order-token", &self.token)]).await,
        )
    }

    /// Opens the booking page, or a page below it, as the buyer.
    async fn page(&self, rest: &str) -> String {
        let mut browser = Browser::new(&self.show.house);
        browser.get(&format!("/bookings/{}?key={}", self.id, self.token)).await;
        body_text(&browser.get(&format!("/bookings/{}{rest}", self.id)).await).to_owned()
    }

    async fn dispute(&self, status: &str) {
        change_at_gateway(self.show, &self.placed, "dispute", &json!({ "status": status })).await;
        run_reconciliation(self.show, "").await;
    }

    /// Waits until the refunds have these statuses, and returns the order as the buyer sees it.
    async fn wait_for_refunds(&self, statuses: &[&str]) -> Value {
        let wait = async {
            loop {
                let order = self.read_as_buyer().await;
                if column(&order["refunds"], "status") == statuses {
                    return order;
                }
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        };
        with_timeout(&format!("refunds that are {statuses:?}"), wait).await
    }
}

async fn as_organizer(show: &SalesFixture, method: &str, path: &str, body: Value) -> TestResponse {
    show.send(method, path, &[("authorization", &show.bearer(ORGANIZER, &[Role::Organizer]))], &body).await
}

fn expect_ok(response: &TestResponse) -> Value {
    assert!(response.status.is_success(), "{response:?}");
    if response.body.is_empty() { Value::Null } else { response.json() }
}

/// Returns a text field of each item of an array.
fn column<'v>(items: &'v Value, field: &str) -> Vec<&'v str> {
    items.as_array().unwrap().iter().map(|item| item[field].as_str().unwrap()).collect()
}

async fn open_till(show: &SalesFixture) {
    let path = format!("/v1/tills/{}/opening", show.performance.office().till(1));
    expect_ok(&as_organizer(show, "POST", &path, json!({"currency": "USD", "float": 0})).await);
}

fn venue_path(show: &SalesFixture, list: &str) -> String {
    format!("/v1/venues/{}/{list}", show.house.app.selling.performance(show.performance).unwrap().venue)
}

async fn venue_list(show: &SalesFixture, list: &str) -> Value {
    expect_ok(&as_organizer(show, "GET", &venue_path(show, list), Value::Null).await)
}

#[tokio::test]
async fn counter_tickets_cannot_be_cancelled_online() {
    let show = SalesFixture::open().await;
    open_till(&show).await;
    let booking = Booking::buy_at_till(&show, "cash").await;
    booking.post_as_buyer("cancellation", json!({})).await.assert_problem(409, "sold-at-counter");
    let order = booking.read_as_buyer().await;
    assert_eq!(column(&order["tickets"], "status"), ["valid", "valid"]);
    assert_eq!(order["cancellable_tickets"], json!([]));
    assert!(!booking.page("").await.contains("cancel-link"));
    assert!(booking.page("/cancel?review=all").await.contains("Please return them at the box office"));
    show.close().await;
}

#[tokio::test]
async fn only_the_seller_cancels_counter_tickets() {
    let shop = SellingFixture::open().await;
    let best = BestAvailable { concessions: vec![0], section: None, category: None, accessible: false };
    let sale = Sale {
        performance: shop.performance,
        places: RequestedSeats::Free(Selection::BestAvailable(best)),
        buyer: Buyer::default(),
        secret: Secret(1),
        seller: String::new(),
        options: None,
        has_marketing_consent: false,
    };
    let till_transaction = TillTransaction {
        sale: Some(sale),
        back: None,
        tender: Tender::Cash { given: None },
        expected: None,
    };
    let office = shop.performance.office();
    for operation in
        [Operation::Open("USD".parse().unwrap(), 0), Operation::Transact(Box::new(till_transaction))]
    {
        let job = DeviceJob::default();
        let permissions = ClerkPermissions::default();
        let ring = TillCommand::Ring { clerk: "Kim".to_owned(), operation, job, permissions };
        submit_action(&shop.replica, None, office, OfficeCommand::Till(1, ring)).await.unwrap();
    }
    let receipt =
        read_ledger(&shop.replica, |ledger| ledger.till_receipt(office.till(1), 2)).unwrap().unwrap();
    let order = receipt.0.ticket_order_id().unwrap();
    let cancel = |party| shop.selling.cancel_tickets(None, order, Vec::new(), party, String::new(), None);
    let refused = cancel(CancellingParty::Buyer).await;
    assert!(matches!(refused, Err(SalesError::Refused(Refusal::Prohibited(Prohibition::SoldAtCounter)))));
    cancel(CancellingParty::Seller).await.unwrap();
}

#[tokio::test]
async fn a_refund_waits_for_the_outcome_of_a_dispute() {
    let show = SalesFixture::open().await;
    for (outcome, statuses) in [("won", ["dispute_won", "settled"]), ("lost", ["dispute_lost", "dropped"])] {
        let booking = Booking::buy_online(&show, [0, 1], "card_ok").await;
        booking.dispute("open").await;
        let page = booking.page("").await;
        assert!(page.contains("Suspended") && !page.contains("data-testid=\"give\""), "{page}");
        let transfer = format!("/v1/tickets/{}/transfer", column(&booking.placed["tickets"], "id")[0]);
        let to = json!({"email": "gus@example.com", "name": "Gus"});
        let offered = show.post(&transfer, &[("x-order-token", &booking.token)], &to).await;
        offered.assert_problem(409, "payment-disputed");

        let cancelled = expect_ok(&booking.post_as_buyer("cancellation", json!({})).await);
        assert_eq!(column(&cancelled["refunds"], "status"), ["disputed", "held"]);
        assert!(booking.page("").await.contains("your refund of $45.00 waits"));
        let paid = json!({"action": "paid_otherwise", "reason": "Cash"});
        booking.post_as_organizer("refunds/1/settlement", paid).await.assert_problem(409, "payment-disputed");

        booking.dispute(outcome).await;
        let order = booking.wait_for_refunds(&statuses).await;
        assert_eq!(order["refunds"][0]["amount"]["amount"], 9_000);
        assert_eq!(order["amount_owed"], Value::Null);
    }
    show.close().await;
}

#[tokio::test]
async fn a_reversed_chargeback_reissues_the_tickets_or_refunds_them() {
    let show = SalesFixture::open().await;
    let reissued = Booking::buy_online(&show, [0, 1], "card_ok").await;
    let resold = Booking::buy_online(&show, [2, 3], "card_ok").await;
    for booking in [&reissued, &resold] {
        booking.dispute("lost").await;
        assert_eq!(column(&booking.read_as_buyer().await["tickets"], "status"), ["cancelled", "cancelled"]);
        assert!(booking.page("").await.contains("Your bank has reversed this payment"));
    }
    assert_eq!(show.book(&show.hold(&[2]).await, "card_ok").await.json()["status"], "booked");

    reissued.dispute("won").await;
    let order = reissued.read_as_buyer().await;
    assert_eq!(column(&order["tickets"], "status"), ["valid", "valid"]);
    assert_ne!(column(&order["tickets"], "code")[0], column(&reissued.placed["tickets"], "code")[0]);

    resold.dispute("won").await;
    let order = resold.wait_for_refunds(&["dispute_won", "settled"]).await;
    assert_eq!(order["status"], "cancelled");
    assert_eq!(order["refunds"][1]["amount"]["amount"], 9_000);
    show.close().await;
}

#[tokio::test]
async fn only_staff_choose_the_amount_and_the_tickets_of_a_refund() {
    let show = SalesFixture::open().await;
    let booking = Booking::buy_online(&show, [0, 1], "card_ok").await;
    let tickets = column(&booking.placed["tickets"], "id");
    let cancel = |amount: i64| json!({"tickets": [tickets[0]], "refund_amount": amount});
    booking.post_as_buyer("cancellation", cancel(4_500)).await.assert_problem(403, "forbidden");
    booking.post_as_organizer("cancellation", cancel(4_501)).await.assert_problem(422, "refund-too-high");
    let refund = json!({"tickets": [tickets[1]], "amount": 500, "reason": "Pillar"});
    expect_ok(&booking.post_as_organizer("refunds", refund).await);
    let order = expect_ok(&booking.post_as_organizer("cancellation", cancel(0)).await);
    let lines = &order["purchase"]["bookings"][0]["lines"];
    assert_eq!((&lines[0]["active"], &lines[0]["open_amount"]["amount"]), (&json!(false), &json!(4_500)));
    assert_eq!(order["refund_if_cancelled_now"]["amount"], 2_000);

    let mut browser = organizer_browser(&show.house);
    let path = format!("/organizer/orders/{}/refund", booking.id);
    let review = browser.get(&format!("{path}?review=yes&what=all&refund_amount=10")).await;
    assert!(body_text(&review).contains("The seller keeps $30.00."), "{}", body_text(&review));
    browser.submit(&review, &path, &[("what", "all"), ("refund_amount", "10"), ("expected", "1000")]).await;
    let order = booking.wait_for_refunds(&["settled", "settled"]).await;
    let tender = &order["purchase"]["tenders"][0];
    assert_eq!((&tender["tender"], &tender["amount"]["amount"]), (&json!("gateway"), &json!(7_500)));
    show.close().await;
}

#[tokio::test]
async fn the_remainder_of_a_partial_chargeback_is_listed_until_staff_decide() {
    let show = SalesFixture::open().await;
    let booking = Booking::buy_online(&show, [0, 1], "card_ok").await;
    change_at_gateway(&show, &booking.placed, "dispute", &json!({"status": "lost", "amount_minor": 1_000}))
        .await;
    run_reconciliation(&show, "").await;
    assert_eq!(column(&booking.read_as_buyer().await["tickets"], "status"), ["cancelled", "valid"]);
    assert!(booking.page("").await.contains("The others stay valid."));
    let listed = venue_list(&show, "open-balances").await;
    assert_eq!(listed["items"][0]["chargeback"]["remainder"]["amount"], 3_500);
    let page = organizer_browser(&show.house).get(&format!("/organizer/orders/{}", booking.id)).await;
    for expected in ["The bank charged back $10.00.", "what=remainder", "Keep the amount"] {
        assert!(body_text(&page).contains(expected), "{expected}: {}", body_text(&page));
    }
    expect_ok(&booking.post_as_organizer("invoice-write-off", json!({"reason": "Final sale"})).await);
    assert_eq!(venue_list(&show, "open-balances").await["items"], json!([]));
    show.close().await;
}

#[tokio::test]
async fn an_operator_retries_all_failed_refunds() {
    let show = SalesFixture::open().await;
    let first = Booking::buy_online(&show, [0, 1], "card_refund_fails").await;
    let second = Booking::buy_online(&show, [2, 3], "card_refund_fails").await;
    for booking in [&first, &second] {
        expect_ok(&booking.post_as_organizer("cancellation", json!({"reason": "Storm"})).await);
        booking.wait_for_refunds(&["failed"]).await;
    }
    let operator = show.bearer(STRANGER, &[Role::Operator]);
    let mut command = tokio::process::Command::new(env!("CARGO_BIN_EXE_marquee"));
    command.args(["payments", "retry-all", "--node", &format!("http://{}", show.house.address)]);
    command.args(["--access-token", operator.trim_start_matches("Bearer ")]).kill_on_drop(true);
    let output = command.output().await.unwrap();
    assert!(output.status.success(), "{output:?}");
    for booking in [&first, &second] {
        booking.wait_for_refunds(&["retried", "failed"]).await;
    }
    show.close().await;
}

#[tokio::test]
async fn a_failed_refund_is_owed_until_staff_settle_it() {
    let show = SalesFixture::open().await;
    let paid = Booking::buy_online(&show, [0, 1], "card_refund_fails").await;
    let written_off = Booking::buy_online(&show, [2, 3], "card_refund_fails").await;
    for booking in [&paid, &written_off] {
        expect_ok(&booking.post_as_organizer("cancellation", json!({"reason": "Sightline"})).await);
    }
    for booking in [&paid, &written_off] {
        assert_eq!(booking.wait_for_refunds(&["failed"]).await["amount_owed"]["amount"], 9_000);
    }
    assert!(paid.page("").await.contains("You are still owed $90.00."));
    let first = venue_list(&show, "open-balances?limit=1").await;
    assert_eq!(column(&first["items"][0]["debts"], "kind"), ["failed"]);
    let second =
        venue_list(&show, &format!("open-balances?cursor={}", first["next"].as_str().unwrap())).await;
    assert_eq!(column(&first["items"], "booking_id"), [paid.id.as_str()]);
    assert_eq!(column(&second["items"], "booking_id"), [written_off.id.as_str()]);

    let retry = json!({"action": "retry"});
    let stranger = show.bearer(STRANGER, &[Role::Organizer]);
    let stranger = [("authorization", stranger.as_str())];
    let path = format!("/v1/bookings/{}/refunds/0/settlement", paid.id);
    show.post(&path, &stranger, &retry).await.assert_problem(404, "unknown-order");
    show.get(&venue_path(&show, "open-balances"), &stranger).await.assert_problem(403, "forbidden");
    expect_ok(&paid.post_as_organizer("refunds/0/settlement", retry.clone()).await);
    let order = paid.wait_for_refunds(&["retried", "failed"]).await;
    assert_eq!(column(&order["refunds"], "reason"), ["Sightline", "Sightline"]);
    paid.post_as_organizer("refunds/0/settlement", retry).await.assert_problem(409, "no-debt");

    for (booking, refund, action, status) in
        [(&paid, 1_usize, "paid_otherwise", "paid_otherwise"), (&written_off, 0, "write_off", "written_off")]
    {
        let path = format!("refunds/{refund}/settlement");
        booking.post_as_organizer(&path, json!({ "action": action })).await.assert_problem(422, "invalid");
        let settlement = json!({"action": action, "reason": "Internal note"});
        let order = expect_ok(&booking.post_as_organizer(&path, settlement).await);
        assert_eq!(order["refunds"][refund]["status"], status);
        let last = order["history"].as_array().unwrap().last().unwrap();
        assert_eq!(last["reason"], "Internal note");
        assert_eq!(last["actor"], json!({"kind": "account", "account_id": ORGANIZER}));
        assert!(!booking.read_as_buyer().await.to_string().contains("Internal note"));
        assert!(!booking.page("").await.contains("Internal note"));
    }
    assert_eq!(venue_list(&show, "open-balances").await["items"], json!([]));
    show.close().await;
}

#[tokio::test]
async fn an_organizer_manages_their_own_order_but_a_support_agent_does_not() {
    let show = SalesFixture::open().await;
    // The agent's account must exist. Otherwise it counts as deleted, and its order is anonymized.
    let session = show.sign_up("agent@example.com", "Agent").await;
    let agent = expect_ok(&show.get("/v1/accounts/me", &[("authorization", &session)]).await);
    let agent = agent["id"].as_str().unwrap().parse().unwrap();
    for (seat, account, role, expected) in [
        (0, ORGANIZER, Role::Organizer, "no-debt"),
        (1, agent, Role::Support, "forbidden"),
        (2, agent, Role::Operator, "no-debt"),
    ] {
        let bearer = show.bearer(account, &[role]);
        let headers = [("authorization", bearer.as_str())];
        let purchase = json!({
            "performance_id": show.performance, "seats": [show.seat_id(seat).await],
            "payment": {"method": "card_ok"}, "email": "ada@example.com",
        });
        let order =
            expect_ok(&show.post(&format!("/v1/events/{}/bookings", show.event), &headers, &purchase).await);
        // `no-debt` comes from the ledger, so that request was authorized.
        let path = format!("/v1/bookings/{}/invoice-write-off", order["id"].as_str().unwrap());
        assert_eq!(show.post(&path, &headers, &json!({"reason": "Mine"})).await.json()["code"], expected);

        let id = order["id"].as_str().unwrap();
        let status = if role == Role::Support { 403 } else { 200 };
        let waiver =
            json!({"selection": {"seats": [show.seat_id(seat + 3).await]}, "waive_difference": true});
        let held = show.post(&format!("/v1/bookings/{id}/exchanges"), &headers, &waiver).await;
        assert_eq!(held.status, if role == Role::Support { 403 } else { 201 }, "{held:?}");
        let area = if role == Role::Support { "support" } else { "organizer" };
        let mut browser = signed_in_browser(&show.house, account, &[role]);
        for (page, method, rest, body) in [
            ("refund", "POST", "/refunds", json!({"amount": 100, "reason": "Mine"})),
            ("buyer", "PATCH", "", json!({"email": "grace@example.com", "reason": "Mine"})),
            ("refund", "POST", "/cancellation", json!({"free_used_seats": true})),
        ] {
            assert_eq!(browser.get(&format!("/{area}/orders/{id}/{page}")).await.status, status, "{page}");
            let response = show.send(method, &format!("/v1/bookings/{id}{rest}"), &headers, &body).await;
            assert_eq!(response.status, status, "{response:?}");
        }
    }
    show.close().await;
}

#[tokio::test]
async fn the_page_and_the_api_reject_a_long_reason_for_a_buyer_change() {
    let show = SalesFixture::open().await;
    let id = Booking::buy_online(&show, [0, 1], "card_ok").await.id;
    let reason = "x".repeat(501);
    let response =
        as_organizer(&show, "PATCH", &format!("/v1/bookings/{id}"), json!({"reason": reason})).await;
    response.assert_problem(422, "invalid");
    let mut browser = organizer_browser(&show.house);
    let path = format!("/organizer/orders/{id}/buyer");
    let form = browser.get(&path).await;
    let page = browser.submit(&form, &path, &[("email", "ada@example.com"), ("reason", &reason)]).await;
    assert_eq!(page.status, 422);
    assert!(body_text(&page).contains("Enter a single line of at most 500 characters."));
    show.close().await;
}

#[tokio::test]
async fn an_invoice_is_due_until_it_is_paid_or_written_off() {
    let show = SalesFixture::open().await;
    open_till(&show).await;
    let booking = Booking::buy_at_till(&show, "invoice").await;
    let order = booking.read_as_buyer().await;
    assert_eq!(order["payment"]["status"], "invoiced");
    assert_eq!(order["amount_due"]["amount"], 9_000);
    assert!(booking.page("").await.contains("$90.00 is still due."));
    booking
        .post_as_organizer("refunds", json!({"reason": "Sorry"}))
        .await
        .assert_problem(409, "invoice-unpaid");

    let one = json!({"tickets": [order["tickets"][0]["id"]]});
    let order = expect_ok(&booking.post_as_organizer("cancellation", one).await);
    assert_eq!(order["refunds"], json!([]));
    let part = json!({"amount": 500, "reason": "Deposit"});
    expect_ok(&booking.post_as_organizer("invoice-payments", part).await);
    assert_eq!(venue_list(&show, "open-balances").await["items"][0]["amount_due"]["amount"], 4_000);
    let order = expect_ok(&booking.post_as_organizer("invoice-payments", json!({"reason": "Rest"})).await);
    assert_eq!(order["payment"]["status"], "captured");
    assert_eq!(order["history"][0]["actor"]["till_id"], json!(show.performance.office().till(1)));
    assert_eq!(order["history"][0]["actor"]["account_id"], json!(ORGANIZER));

    let unpaid = Booking::buy_at_till(&show, "invoice").await;
    let order =
        expect_ok(&unpaid.post_as_organizer("invoice-write-off", json!({"reason": "Insolvent"})).await);
    assert_eq!(column(&order["tickets"], "status"), ["valid", "valid"]);
    assert_eq!(venue_list(&show, "open-balances").await["items"], json!([]));
    show.close().await;
}

#[tokio::test]
async fn open_balances_omit_orders_of_another_organizers_event() {
    let mut show = SalesFixture::open().await;
    let app = show.house.app.clone();
    let create = async |action| {
        let by = Actor { account: STRANGER, operator: true };
        match app.replica.submit_catalog(None, ActionRequest { by, action }).await.unwrap() {
            Ok(Outcome::Created(created)) => created[0],
            other => panic!("{other:?}"),
        }
    };
    let events = vec![(None, event_facts())];
    let CreatedEntity::Event(event) = create(Action::CreateEvents { events }).await else { panic!() };
    let hall = app.selling.performance(show.performance).unwrap().hall;
    let offer = default_offer(&HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, app.now_ms() + 86_400_000);
    let action = Action::CreatePerformance { key: None, event, event_owner: None, hall, offer };
    let CreatedEntity::Performance(performance) = create(action).await else { panic!() };
    drop(app);

    open_till(&show).await;
    let own = Booking::buy_at_till(&show, "invoice").await.id;
    show.performance = performance;
    Booking::buy_at_till(&show, "invoice").await;
    assert_eq!(column(&venue_list(&show, "open-balances").await["items"], "booking_id"), [own.as_str()]);
    let agent = show.bearer(BUYER, &[Role::Support]);
    let all = show.get(&venue_path(&show, "open-balances"), &[("authorization", agent.as_str())]).await;
    assert_eq!(column(&expect_ok(&all)["items"], "booking_id").len(), 2);
    show.close().await;
}

#[tokio::test]
async fn only_staff_return_used_tickets_and_see_the_door_records() {
    let show = SalesFixture::open().await;
    let kept_off_sale = Booking::buy_online(&show, [0, 1], "card_ok").await;
    let freed = Booking::buy_online(&show, [2, 3], "card_ok").await;
    for booking in [&kept_off_sale, &freed] {
        let code = &booking.placed["tickets"][0]["code"];
        let scan = json!({"code": code, "gate": "North", "performance_ids": [show.performance]});
        assert_eq!(expect_ok(&as_organizer(&show, "POST", "/v1/checkins", scan).await)["result"], "admitted");
    }
    let order = freed.read_as_buyer().await;
    assert_eq!(order["cancellable_tickets"], json!([order["tickets"][1]["id"]]));
    assert_eq!(order["refund_if_cancelled_now"]["amount"], 2_250);
    assert!(freed.page("/cancel").await.contains("This ticket was scanned at the door"));
    let free_seats = json!({"free_used_seats": true});
    freed.post_as_buyer("cancellation", free_seats.clone()).await.assert_problem(403, "forbidden");

    let note = json!({"note": "Internal note", "is_blocked": true});
    expect_ok(&as_organizer(&show, "PUT", &format!("/v1/bookings/{}/note", freed.id), note).await);
    let order = freed.read_as_buyer().await;
    let page = freed.page("").await;
    assert_eq!(column(&order["tickets"], "status"), ["blocked", "blocked"]);
    assert_eq!((&order["history"], &order["tickets"][0]["used"]), (&Value::Null, &Value::Null));
    assert!(page.contains("The venue has suspended") && !page.contains("Internal note"), "{page}");

    let order = expect_ok(&freed.post_as_organizer("cancellation", free_seats).await);
    assert_eq!((&order["tickets"][0]["used"], &order["tickets"][1]["used"]), (&json!(true), &json!(false)));
    let history = column(&order["history"], "what");
    for what in ["placed", "entered", "door_note_changed", "used_tickets_returned", "refund"] {
        assert!(history.contains(&what), "{what} is missing from {history:?}");
    }
    assert_eq!(order["remarks"], Value::Null);
    expect_ok(&kept_off_sale.post_as_organizer("cancellation", json!({})).await);
    let listed = venue_list(&show, "used-returns").await;
    let seats_freed = |index: usize| listed["items"][index]["returns"][0]["seats_freed"].as_bool();
    assert_eq!([seats_freed(0), seats_freed(1)], [Some(false), Some(true)]);
    show.close().await;
}
