//! The accounting journal, its periods, and the settlement report against the sandbox gateway.

use std::time::Duration;

use marquee_cluster::queries::ReadQuery;
use marquee_ledger::accounting::JournalSelection;
use marquee_ledger::accounting::statement::{StatementCommand, StatementItem, StatementItemKind};
use marquee_ledger::command::{HoldRequest, Holder, PaymentChoice, PaymentResult, Secret, Selection};
use marquee_ledger::money::Initiator;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::{Command, Money, OrganizationId, Outcome};
use marquee_services::accounting::queries::books::{BooksQuery, BooksReport};
use marquee_services::accounting::queries::journal::JournalFilter;
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::accounts::sessions::apply_ledger_command;
use crate::back_office::{organizer_browser, signed_in_browser};
use crate::fixtures::sales_fixture::{ORGANIZER, STRANGER, SalesFixture};
use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::test_node::TestResponse;
use crate::payments::gateway_changes::{change_at_gateway, run_reconciliation};
use crate::web::pages::body_text;

const ALL_DAYS: &str = "from=2020-01-01&to=2999-01-01";

async fn request(show: &SalesFixture, method: &str, path: &str, body: Value) -> TestResponse {
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    show.send(method, &format!("/v1/{path}"), &[("authorization", &bearer)], &body).await
}

async fn request_ok(show: &SalesFixture, method: &str, path: &str, body: Value) -> Value {
    let response = request(show, method, path, body).await;
    assert!(response.status.is_success(), "{method} {path}: {response:?}");
    response.json()
}

/// Buys one ticket for $45.
async fn buy(show: &SalesFixture, seat: usize, card: &str) -> Value {
    show.book(&show.hold(&[seat]).await, card).await.json()
}

/// Refunds an amount, and waits for the gateway's result.
async fn refund(show: &SalesFixture, order: &Value, amount: i64) {
    let path = format!("bookings/{}", order["id"].as_str().unwrap());
    request_ok(show, "POST", &format!("{path}/refunds"), json!({"amount": amount, "reason": "Sightline"}))
        .await;
    let id = order["id"].as_str().unwrap().parse().unwrap();
    let wait = async {
        while show.house.app.selling.order_with_receipt(id).unwrap().unwrap().order.refunds[0].task.is_some()
        {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    with_timeout("the refund's result", wait).await;
}

async fn settlement(show: &SalesFixture) -> Value {
    request_ok(show, "GET", &format!("accounting/settlement?{ALL_DAYS}&gateway=true"), Value::Null).await
}

#[tokio::test]
async fn settlement_agrees_with_the_gateway_to_the_cent() {
    let show = Box::pin(SalesFixture::open()).await;
    let kept = buy(&show, 0, "card_ok").await;
    Box::pin(refund(&show, &buy(&show, 1, "card_ok").await, 701)).await;
    Box::pin(refund(&show, &buy(&show, 2, "card_refund_fails").await, 1_000)).await;
    let disputed = buy(&show, 3, "card_ok").await;
    change_at_gateway(&show, &disputed, "dispute", &json!({"status": "lost"})).await;
    run_reconciliation(&show, "").await;

    let report = settlement(&show).await;
    let totals = json!([{"currency": "USD", "journal": 12_799, "gateway": 12_799, "difference": 0}]);
    assert_eq!((&report["gateway"]["totals"], &report["gateway"]["differences"]), (&totals, &json!([])));
    let sales = &report["sales"][0];
    assert_eq!((&sales["channel"], &sales["gross"]), (&json!("online"), &json!(11_799)));
    let owed = report["accounts"].as_array().unwrap().iter().find(|row| row["account"] == "refunds_owed");
    assert_eq!(owed.unwrap()["balance"], -1_000);

    // The fixture delivers no webhooks, so the ledger misses this refund.
    change_at_gateway(&show, &kept, "refund", &json!({"amount_minor": 99})).await;
    let report = settlement(&show).await;
    let difference = &report["gateway"]["differences"][0];
    assert_eq!((&difference["booking_id"], &difference["cause"]), (&kept["id"], &json!("mismatch")));
    assert_eq!(report["gateway"]["totals"][0]["difference"], 99);
    let page =
        organizer_browser(&show.house).get(&format!("/organizer/accounting?{ALL_DAYS}&gateway=true")).await;
    for expected in ["$127.99", "$0.99", kept["number"].as_str().unwrap()] {
        assert!(body_text(&page).contains(expected), "{expected}: {}", body_text(&page));
    }
    show.close().await;
}

#[tokio::test]
async fn comparison_leaves_out_payments_through_another_gateway() {
    let show = Box::pin(SalesFixture::open()).await;
    buy(&show, 1, "card_ok").await;
    let hold = HoldRequest {
        performance: show.performance,
        holder: Holder::Guest(9),
        selection: Selection::Seats(vec![(0, 0)]),
        secret: Secret(7),
        options: None,
    };
    let buyer = Buyer { email: "ann@example.com".to_owned(), ..Buyer::default() };
    let payment = PaymentChoice {
        gateway: "previous".to_owned(),
        method: "card".to_owned(),
        return_url: String::new(),
        seller: String::new(),
        connected: None,
        marketing: None,
        checkout: None,
    };
    let bought = apply_ledger_command(&show.house, Command::Buy { hold, buyer, payment }).await;
    let Outcome::Ordered { order, .. } = bought else { panic!("{bought:?}") };
    let result = PaymentResult::Captured { intent: "previous_1".to_owned(), amount: 4_500 };
    apply_ledger_command(&show.house, Command::SettlePayment { order, result }).await;
    let report = settlement(&show).await;
    assert_eq!(report["sales"][0]["gross"], 9_000);
    assert_eq!(report["gateway"]["totals"][0]["journal"], 4_500);
    show.close().await;
}

#[tokio::test]
async fn a_closed_period_never_changes() {
    let show = Box::pin(SalesFixture::open()).await;
    let venue = show.house.app.selling.performance(show.performance).unwrap().venue;
    let closing = format!("venues/{venue}/accounting-periods");
    let order = buy(&show, 0, "card_ok").await;
    for early_or_late in
        [json!({"through": "2020-01-31"}), json!({"through": "2999-01-31"}), json!({"last_entry": 2})]
    {
        request(&show, "POST", &closing, early_or_late).await.assert_problem(409, "nothing-to-close");
    }
    assert_eq!(request_ok(&show, "POST", &closing, json!({})).await["last_entry"], 1);
    request(&show, "POST", &closing, json!({})).await.assert_problem(409, "nothing-to-close");

    let mut browser = organizer_browser(&show.house);
    let export = format!("/organizer/accounting/journal.csv?venue_id={venue}&period=1");
    let before = body_text(&browser.get(&export).await).to_owned();
    assert!(before.contains(",gateway,none,45.00,0.00,USD\r\n") && before.lines().count() == 3, "{before}");
    Box::pin(refund(&show, &order, 500)).await;
    assert_eq!(body_text(&browser.get(&export).await), before);
    assert_eq!(browser.get(&export.replace(".csv", ".xlsx")).await.status, 200);

    let periods = request_ok(&show, "GET", "accounting/periods", Value::Null).await;
    assert_eq!(periods["items"][0]["first_entry"], 1);
    let journal = format!("accounting/journal?{ALL_DAYS}&limit=2");
    let first = request_ok(&show, "GET", &journal, Value::Null).await;
    let rest = format!("{journal}&cursor={}", first["next"].as_str().unwrap());
    let rest = request_ok(&show, "GET", &rest, Value::Null).await;
    assert_eq!((&rest["items"][0]["number"], &rest["next"]), (&json!(3), &Value::Null));

    let stranger = show.bearer(STRANGER, &[Role::Organizer]);
    let foreign = show.get(&format!("/v1/{journal}&venue_id={venue}"), &[("authorization", &stranger)]).await;
    assert_eq!(foreign.status, 404);
    show.close().await;
}

#[tokio::test]
async fn rescheduling_leaves_a_closed_periods_deferred_revenue_unchanged() {
    let show = Box::pin(SalesFixture::open()).await;
    let performance = show.house.app.selling.performance(show.performance).unwrap();
    let venue = performance.venue;
    let mut terms = performance.terms();
    buy(&show, 0, "card_ok").await;
    request_ok(&show, "POST", &format!("venues/{venue}/accounting-periods"), json!({})).await;
    let closed = format!("accounting/balances?venue_id={venue}&period=1");
    let before = request_ok(&show, "GET", &closed, Value::Null).await;
    assert_eq!(before["deferred_revenue"][0]["net"], 4_500);
    let day = before["deferred_revenue"][0]["performance_date"].as_str().unwrap();
    let on_the_day = format!("accounting/balances?as_of={day}");
    assert_eq!(request_ok(&show, "GET", &on_the_day, Value::Null).await["deferred_revenue"], json!([]));

    terms.starts_at_ms += 30 * 86_400_000;
    if let Some(occupancy) = &mut terms.occupancy {
        occupancy.until_ms += 30 * 86_400_000;
    }
    let postponement = Command::AmendPerformance { performance: show.performance, terms, keeps_kinds: false };
    apply_ledger_command(&show.house, postponement).await;
    assert_eq!(request_ok(&show, "GET", &on_the_day, Value::Null).await["deferred_revenue"][0]["net"], 4_500);
    assert_eq!(request_ok(&show, "GET", &closed, Value::Null).await, before);
    let export = format!("/organizer/accounting/journal.csv?venue_id={venue}&period=1&format=detailed");
    let export = organizer_browser(&show.house).get(&export).await;
    assert!(body_text(&export).contains(&format!(",sale,{day},")), "{}", body_text(&export));
    request(&show, "GET", "accounting/balances?as_of=soon", Value::Null)
        .await
        .assert_problem(400, "invalid-query");
    show.close().await;
}

#[tokio::test]
async fn an_unconnected_seller_and_the_operator_see_the_same_amount_owed() {
    let show = Box::pin(SalesFixture::open()).await;
    Box::pin(refund(&show, &buy(&show, 0, "card_ok").await, 500)).await;
    let replica = &show.house.app.replica;
    let seller = OrganizationId::from_owner(ORGANIZER);
    let money = Money { amount: 1_000, currency: "USD".parse().unwrap() };
    let items = vec![StatementItem::new(StatementItemKind::OperatorPayment, money)];
    let venue = show.performance.partition();
    let now_ms = replica.now_ms();
    let payment = StatementCommand::record(venue, seller, Initiator::System, "May".to_owned(), now_ms, items);
    replica.submit(None, Command::Statement(Box::new(payment))).await.unwrap().result.unwrap();

    let expected = json!([{
        "seller_id": seller, "owed_by": "operator", "currency": "USD", "collected": 4_000, "paid": 1_000, "owed": 3_000,
    }]);
    assert_eq!(request_ok(&show, "GET", "accounting/balances", Value::Null).await["owed"], expected);
    let operator = show.bearer(STRANGER, &[Role::Operator]);
    let all = show.get("/v1/payments/seller-balances", &[("authorization", &operator)]).await;
    assert_eq!(all.json()["owed"], expected);
    for (account, role, path) in [
        (ORGANIZER, Role::Organizer, "/organizer/accounting/balances"),
        (ORGANIZER, Role::Organizer, "/organizer/payouts"),
        (STRANGER, Role::Operator, "/operator/seller-balances"),
    ] {
        let page = signed_in_browser(&show.house, account, &[role]).get(path).await;
        assert!(body_text(&page).contains("$30.00"), "{path}: {}", body_text(&page));
    }
    let report = request_ok(&show, "GET", &format!("accounting/settlement?{ALL_DAYS}"), Value::Null).await;
    let payments = json!([{"currency": "USD", "payment_method": "gateway", "received": 4_500, "refunded": 500, "amount": 4_000}]);
    assert_eq!((&report["payments"], &report["accounts"][0]["balance"]), (&payments, &json!(3_000)));
    show.close().await;
}

#[tokio::test]
async fn the_index_gives_the_same_books_as_a_scan() {
    let show = Box::pin(SalesFixture::open()).await;
    Box::pin(refund(&show, &buy(&show, 0, "card_ok").await, 500)).await;
    let replica = &show.house.app.replica;
    let venue = show.house.app.selling.performance(show.performance).unwrap().venue;
    let [host, guest] = [ORGANIZER, STRANGER].map(OrganizationId::from_owner);
    let money = Money { amount: 1_000, currency: "USD".parse().unwrap() };
    let kinds = [StatementItemKind::HostPayment(host), StatementItemKind::OperatorOpeningBalance];
    for kind in kinds {
        let reference = kind.name().to_owned();
        let now_ms = replica.now_ms();
        let items = vec![StatementItem::new(kind, money)];
        let command =
            StatementCommand::record(venue.partition(), guest, Initiator::System, reference, now_ms, items);
        replica.submit(None, Command::Statement(Box::new(command))).await.unwrap().result.unwrap();
    }
    buy(&show, 1, "card_ok").await;

    assert!(replica.snapshot().unwrap().sales_index().unwrap().is_complete().unwrap());
    for seller in [host, guest] {
        let read = |selection: JournalSelection, report: BooksReport| {
            let filter = JournalFilter {
                venue,
                seller,
                includes_guests_counter_sales: seller == host,
                selection,
                after: 0,
            };
            BooksQuery::new(filter, report).read(replica, &replica.snapshot().unwrap()).unwrap()
        };
        // The index has no sums for a selection that starts at 1.
        let [indexed, scanned] = [0, 1].map(|start| {
            read(JournalSelection::Time(start..u64::MAX), BooksReport::Sums("Asia/Kathmandu".to_owned())).sums
        });
        assert!(!scanned.days.is_empty());
        assert_eq!(indexed, scanned);
        for report in [BooksReport::Balances, BooksReport::OperatorDebts] {
            let [indexed, scanned] =
                [0, 1].map(|first| read(JournalSelection::Numbers(first..=99), report.clone()).balances);
            assert_eq!(scanned.debts.len(), 2);
            assert_eq!(indexed, scanned);
        }
    }
    show.close().await;
}
