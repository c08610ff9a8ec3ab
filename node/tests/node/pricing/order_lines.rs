//! Options, repricing, order lines and checkout answers in the API, on the order page and in the exports.

use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::command::CancellingParty;
use marquee_ledger::pricing::{
    AddOn, Donation, Fee, FeeScope, LineRefund, Percent, Question, SalesRules, Tax, TaxRounding,
};
use marquee_ledger::{Command, OrderId, PerformanceId, Request};
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::back_office::{expect_redirect, organizer_browser, signed_in_browser};
use crate::checkout::page::{add_performance, assert_shows};
use crate::fixtures::sales_fixture::{ORGANIZER, STRANGER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::organizations::teams::wait_for_audit_entries;
use crate::web::pages::{body_text, field_value};

/// Sets the ledger's rules: tax on top, an order fee of 2.00, a program for 5.00, donations and a required question.
pub(crate) async fn set_rules(show: &SalesFixture, tax_percent: &str) {
    set_rules_with_fee(show, tax_percent, FeeScope::Order).await;
}

pub(crate) async fn set_rules_with_fee(show: &SalesFixture, tax_percent: &str, scope: FeeScope) {
    let rules = SalesRules {
        tax: Some(Tax {
            rate: tax_percent.parse().unwrap(),
            is_included: false,
            rounding: TaxRounding::Line,
        }),
        fees: vec![Fee {
            name: "Handling".to_owned(),
            scope,
            fixed: 200,
            percent: Percent(0),
            is_grossed_up: false,
            tax_rate: None,
            refund: LineRefund::Retained,
            is_online_only: false,
        }],
        add_ons: vec![AddOn {
            key: "program".to_owned(),
            name: "Program".to_owned(),
            amount: 500,
            tax_rate: None,
            max_per_order: 2,
        }],
        donation: Some(Donation { name: "New roof".to_owned(), suggested: Vec::new() }),
        questions: vec![Question {
            key: "diet".to_owned(),
            label: "Your diet".to_owned(),
            choices: Vec::new(),
            is_required: true,
            is_shown_at_door: false,
        }],
        ..SalesRules::default()
    };
    let app = &show.house.app;
    let performance = show.performance;
    let terms = Terms {
        rules: Some(rules.into()),
        ..app.selling.ledger_performance(performance).unwrap().unwrap().terms
    };
    let command = Command::AmendPerformance { performance, terms, keeps_kinds: true };
    app.replica.submit_ledger(Request { key: None, command }).await.unwrap().result.unwrap();
}

async fn patch(show: &SalesFixture, hold: &Value, changes: Value) -> TestResponse {
    let path = format!("/v1/holds/{}", hold["id"].as_str().unwrap());
    show.send("PATCH", &path, &[("x-hold-token", hold["token"].as_str().unwrap())], &changes).await
}

/// Buys two seats and two programs under the [rules](set_rules).
async fn buy_with_programs(show: &SalesFixture, first_seat: usize) -> Value {
    let seats = [show.seat_id(first_seat).await, show.seat_id(first_seat + 1).await];
    let purchase = json!({
        "performance_id": show.performance, "seats": seats, "add_ons": [{"key": "program", "quantity": 2}],
        "email": "ada@example.com", "payment": {"method": "card_ok"}, "answers": {"diet": "Pescatarian"},
    });
    let path = format!("/v1/events/{}/bookings", show.event);
    let order = show.post(&path, &[("prefer", "wait=30")], &purchase).await.json();
    assert_eq!(order["status"], "booked", "{order}");
    order
}

/// Returns the net amount, the tax and the total of a hold or order.
fn sums(body: &Value) -> [i64; 3] {
    ["net", "tax", "total"].map(|field| body[field]["amount"].as_i64().unwrap_or_else(|| panic!("{body}")))
}

#[tokio::test]
async fn hold_changes_in_place_and_omitted_fields_keep_their_values() {
    let show = SalesFixture::open().await;
    set_rules(&show, "10").await;
    let hold = show.hold(&[0, 1]).await;
    assert_eq!(sums(&hold), [9_200, 920, 10_120]);
    let options = json!({"add_ons": [{"key": "program", "quantity": 2}], "donation": 300});
    assert_eq!(sums(&patch(&show, &hold, options).await.json()), [10_500, 1_020, 11_520]);
    for (changes, code) in [
        (json!({"concessions": ["child"]}), "ticket-type-count"),
        (json!({"concessions": ["child", "pet"]}), "unknown-price"),
        (json!({"add_ons": [{"key": "parking", "quantity": 1}]}), "unknown-add-on"),
        (json!({"add_ons": [{"key": "program", "quantity": 3}]}), "too-many-add-ons"),
        (json!({"donation": -1}), "invalid-donation"),
    ] {
        patch(&show, &hold, changes).await.assert_problem(422, code);
    }
    let stranger = json!({"id": hold["id"], "token": "AAAAAAAAAAAAAAAAAAAAAA"});
    patch(&show, &stranger, json!({})).await.assert_problem(410, "hold-lapsed");

    let changed = patch(&show, &hold, json!({"concessions": ["adult", "child"]})).await.json();
    assert_eq!((sums(&changed), &changed["expires_at"]), ([8_000, 770, 8_770], &hold["expires_at"]));
    assert_eq!(sums(&patch(&show, &hold, json!({"donation": null})).await.json()), [7_700, 770, 8_470]);
    assert_eq!(show.seat_statuses().await.0, "hhffffffff");

    set_rules(&show, "20").await;
    show.book(&hold, "card_ok").await.assert_problem(409, "tax-changed");
    assert_eq!(sums(&patch(&show, &hold, json!({})).await.json()), [7_700, 1_540, 9_240]);
    show.book(&hold, "card_ok").await.assert_problem(422, "invalid-answer");
    show.close().await;
}

#[tokio::test]
async fn lines_and_answers_reach_the_booking_the_order_page_and_the_export() {
    let show = SalesFixture::open().await;
    set_rules(&show, "10").await;
    let mut purchase = json!({
        "performance_id": show.performance, "seats": [show.seat_id(0).await], "donation": 300,
        "email": "ada@example.com", "payment": {"method": "card_ok"}, "expected_total": 4_500,
        "answers": {"diet": "<b>Vegan"}, "billing_address": "Ada Ltd\n1 Main St",
    });
    let path = format!("/v1/events/{}/bookings", show.event);
    let wait = [("prefer", "wait=30")];
    let rejected = show.post(&path, &wait, &purchase).await;
    assert_eq!(rejected.assert_problem(409, "total-changed")["total"]["amount"], 5_470);
    purchase["expected_total"] = json!(5_470);
    let order = show.post(&path, &wait, &purchase).await.json();
    assert_eq!((&order["status"], sums(&order)), (&json!("booked"), [5_000, 470, 5_470]));
    let kinds: Vec<_> = order["lines"].as_array().unwrap().iter().map(|line| line["kind"].clone()).collect();
    assert_eq!(kinds, ["ticket", "order_fee", "donation"]);
    assert_eq!(order["tax_totals"][1]["rate_percent"], "10");
    assert_eq!(order["answers"], json!([{"key": "diet", "label": "Your diet", "answer": "<b>Vegan"}]));
    assert_eq!(order["refund_if_cancelled_now"]["amount"], 2_475 + 300, "half the ticket, and the donation");

    let mut browser = organizer_browser(&show.house);
    let page = browser.get(&format!("/organizer/orders/{}", order["id"].as_str().unwrap())).await;
    for text in ["Handling", "New roof", "$4.70", "Your diet", "Vegan", "1 Main St"] {
        assert!(body_text(&page).contains(text), "{text}");
    }
    assert!(!body_text(&page).contains("<b>Vegan"));
    let export = format!("/organizer/events/{}/orders.csv", show.event);
    let details = "diet: <b>Vegan,\"Ada Ltd\n1 Main St\"";
    let tenders = format!("54.70{}", ",0.00".repeat(7));
    for (query, end) in [
        (
            "",
            format!(",45.00,4.50,0.00,0.00,,{details},5.20,,{tenders},,<b>Vegan,0.00,,,,,,,0.00,0.00,,,\r\n"),
        ),
        (
            "?per=order",
            format!(
                ",50.00,4.70,0.00,2.20,,{details},0.00,3.00,,{tenders},,<b>Vegan,0.00,,,,,,,0.00,0.00,\r\n"
            ),
        ),
    ] {
        let table = browser.get(&format!("{export}{query}")).await;
        assert!(body_text(&table).ends_with(&end), "{}", body_text(&table));
    }
    show.close().await;
}

#[tokio::test]
async fn staff_correct_an_answer_and_the_history_has_no_value() {
    let show = Box::pin(SalesFixture::open()).await;
    set_rules(&show, "10").await;
    let order = Box::pin(buy_with_programs(&show, 0)).await;
    let id = order["id"].as_str().unwrap();
    let agent = signed_in_browser(&show.house, STRANGER, &[Role::Support]);
    for (root, mut staff, diet) in
        [("organizer", organizer_browser(&show.house), "Kosher"), ("support", agent, "Halal")]
    {
        let path = format!("/{root}/orders/{id}/answers");
        let form = staff.get(&path).await;
        let rejected = staff.submit(&form, &path, &[("answer.diet", ""), ("reason", "Call")]).await;
        assert_shows(&rejected, 422, &["data-field=\"answer.diet\""]);
        let saved = staff.submit(&rejected, &path, &[("answer.diet", diet), ("reason", "Call")]).await;
        let page = staff.get(&expect_redirect(&saved)).await;
        assert_shows(&page, 200, &[diet, "were corrected: Your diet", "answers-change"]);
        assert!(!body_text(&page).contains("Pescatarian"));
    }

    let path = format!("/v1/bookings/{id}");
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let headers = [("authorization", bearer.as_str())];
    let mixed = json!({"answers": {"diet": "Vegan"}, "name": "Eve", "reason": "Call"});
    show.send("PATCH", &path, &headers, &mixed).await.assert_problem(422, "invalid");
    let change = json!({"answers": {"diet": "Vegan"}, "reason": "Call"});
    let changed = show.send("PATCH", &path, &headers, &change).await.json();
    assert_eq!(changed["answers"][0]["answer"], "Vegan");
    let history = changed["history"].as_array().unwrap();
    assert_eq!(history.iter().filter(|entry| entry["questions"] == json!(["diet"])).count(), 3);
    wait_for_audit_entries(&show).await;
    let log = organizer_browser(&show.house).get("/organizer/audit.csv").await;
    assert_shows(&log, 200, &["answers: diet"]);
    let records = format!("{} {}", changed["history"], body_text(&log));
    assert!(
        ["Pescatarian", "Kosher", "Halal", "Vegan"].iter().all(|diet| !records.contains(*diet)),
        "{records}"
    );
    show.close().await;
}

#[tokio::test]
async fn exports_name_add_ons_and_keep_a_column_for_a_replaced_question() {
    let show = Box::pin(SalesFixture::open()).await;
    set_rules(&show, "10").await;
    Box::pin(buy_with_programs(&show, 0)).await;
    Box::pin(add_performance(&show, &json!({"questions": [{"key": "meal", "label": "Meal"}]}))).await;
    let mut browser = organizer_browser(&show.house);
    let last = "utm_source,utm_medium,utm_campaign,utm_term,utm_content,old_order_number";
    for (root, columns, cells) in [
        (format!("/organizer/events/{}", show.event), "answer_meal,answer_diet", ",Pescatarian"),
        (format!("/organizer/performances/{}", show.performance), "answer_diet", "Pescatarian"),
        ("/organizer".to_owned(), "answer_diet", "Pescatarian"),
    ] {
        let table = browser.get(&format!("{root}/orders.csv")).await;
        let lines: Vec<&str> = body_text(&table).lines().collect();
        assert!(
            lines[0].ends_with(&format!(
                ",order_add_on_items,{columns},order_paid_elsewhere,{last},order_paid_gift_card,order_basket_share,package,seat_kind,attendee_name"
            )),
            "{lines:?}"
        );
        assert!(lines[1].ends_with(&format!(",2 × Program,{cells},0.00,,,,,,,0.00,0.00,,,")), "{lines:?}");
        assert!(lines[2].ends_with(&format!(",,{cells},,,,,,,,,,,,")), "{lines:?}");
    }
    let earlier = browser.get("/organizer/orders.csv?per=order&to=2020-01-01").await;
    assert!(
        body_text(&earlier).ends_with(&format!(
            ",add_on_items,paid_elsewhere,{last},paid_gift_card,basket_share,package\r\n"
        )),
        "{}",
        body_text(&earlier)
    );
    show.close().await;
}

/// Checks the programs of the performance, of the other performance and of the event.
async fn assert_programs(show: &SalesFixture, expected: [u32; 3]) {
    let [first, second] = [show.performance, show.other_performance].map(|id| format!("performances/{id}"));
    for (path, units) in [first, second, format!("events/{}", show.event)].into_iter().zip(expected) {
        let page = Box::pin(organizer_browser(&show.house).get(&format!("/organizer/{path}"))).await;
        let cell = body_text(&page).split("data-testid=\"add-on-sold\">").nth(1).unwrap_or("0<");
        assert!(cell.starts_with(&format!("{units}<")), "{path} must have {units}: {cell}");
    }
}

/// Exchanges the first ticket of an order. Returns the new order.
async fn exchange_ticket(show: &SalesFixture, order: OrderId, target: PerformanceId) -> OrderId {
    let mut staff = organizer_browser(&show.house);
    let path = format!("/organizer/orders/{order}/exchange");
    let form = staff.get(&path).await;
    let target = target.to_string();
    let held =
        staff.submit(&form, &path, &[("ticket", "0"), ("waive", "yes"), ("performance", &target)]).await;
    let review = staff.follow(&held).await;
    let done = staff.submit(&review, &path, &[("hold", &field_value(&review, "hold"))]).await;
    expect_redirect(&done).rsplit('/').next().unwrap().parse().unwrap()
}

async fn cancel_ticket(show: &SalesFixture, order: OrderId, index: u8) {
    let tickets = vec![order.ticket(index)];
    let ground = CancellingParty::Seller;
    let command = Command::CancelTickets { order, tickets, ground, reason: String::new(), by: None };
    show.house.app.replica.submit_ledger(Request { key: None, command }).await.unwrap().result.unwrap();
}

#[tokio::test]
async fn add_on_counts_follow_cancellations_and_exchanges() {
    let show = Box::pin(SalesFixture::open()).await;
    set_rules(&show, "10").await;
    // The programs move only if the other performance offers them.
    let terms_of = |id| show.house.app.selling.ledger_performance(id).unwrap().unwrap().terms;
    let performance = show.other_performance;
    let terms = Terms { rules: terms_of(show.performance).rules, ..terms_of(performance) };
    let command = Command::AmendPerformance { performance, terms, keeps_kinds: true };
    show.house.app.replica.submit_ledger(Request { key: None, command }).await.unwrap().result.unwrap();
    let id_of = |order: Value| order["id"].as_str().unwrap().parse::<OrderId>().unwrap();
    let moved = id_of(Box::pin(buy_with_programs(&show, 0)).await);
    let split = id_of(Box::pin(buy_with_programs(&show, 2)).await);
    cancel_ticket(&show, moved, 1).await;
    assert_programs(&show, [4, 0, 4]).await;
    let moved = Box::pin(exchange_ticket(&show, moved, show.other_performance)).await;
    assert_programs(&show, [2, 2, 4]).await;
    cancel_ticket(&show, moved, 0).await;

    // The reseated ticket keeps the programs of its first order sold.
    let reseated = Box::pin(exchange_ticket(&show, split, show.performance)).await;
    cancel_ticket(&show, split, 1).await;
    assert_programs(&show, [2, 0, 2]).await;
    cancel_ticket(&show, reseated, 0).await;
    assert_programs(&show, [0, 0, 0]).await;
    show.close().await;
}
