//! Deposits, payments and fees, which tie the books to a bank statement.

use std::collections::BTreeMap;
use std::time::Duration;

use marquee_config::Settings;
use marquee_ledger::{OfficeId, OrganizationId};
use marquee_services::accounting::queries::statements::{StatementSelection, StatementsQuery};
use marquee_services::payments::gateway_jobs::run_gateway_jobs;
use marquee_state::accounts::Role;
use marquee_state::partition::Partition;
use serde_json::{Value, json};

use super::{OfficeClient, best_seats_sale, expect_str, set_up_box_office, till_path};
use crate::back_office::{organizer_browser, signed_in_browser};
use crate::fixtures::sales_fixture::{ORGANIZER, STRANGER, SalesFixture};
use crate::fixtures::test_cluster::with_timeout;
use crate::organizations::shared_venue::share_venue;
use crate::payments::payouts::call_gateway;
use crate::web::pages::body_text;

const ENTRIES: &str = "accounting/statement-entries";
const REVERSALS: &str = "accounting/statement-reversals";
const ALL_DAYS: &str = "from=2020-01-01&to=2999-01-01";

fn venue_id(show: &SalesFixture) -> String {
    show.house.app.selling.performance(show.performance).unwrap().venue.to_string()
}

/// Returns an entry whose reference is its kind.
fn entry(venue: &str, kind: &str, amount: i64) -> Value {
    json!({"venue_id": venue, "kind": kind, "amount": amount, "currency": "USD", "value_date": "2024-02-29", "reference": kind})
}

fn with(mut body: Value, field: &str, value: impl Into<Value>) -> Value {
    body[field] = value.into();
    body
}

/// Returns the balances that are not zero, by account.
async fn balances(client: &OfficeClient) -> Value {
    let report = client.get(&format!("accounting/settlement?{ALL_DAYS}")).await;
    let rows = report["accounts"].as_array().unwrap().iter().filter(|row| row["balance"] != 0);
    json!(rows.map(|row| (expect_str(&row["account"]), &row["balance"])).collect::<BTreeMap<_, _>>())
}

async fn wait_for_balance(client: &OfficeClient, account: &str) {
    let wait = async {
        while balances(client).await[account].is_null() {
            tokio::time::sleep(Duration::from_millis(400)).await;
        }
    };
    with_timeout(account, wait).await;
}

/// Sells two tickets on the seller's own gateway account, which keeps 1.60 of each, and imports the payout.
async fn sell_online_and_pay_out(show: &SalesFixture, seller: &OfficeClient) {
    let gateway = show.gateway_address();
    let payouts = format!("organizations/{}/payouts", OrganizationId::from_owner(ORGANIZER));
    seller.post(&format!("{payouts}/onboarding"), Value::Null).await;
    let control = format!("/control/accounts/{}", expect_str(&seller.get(&payouts).await["account"]));
    call_gateway(gateway, "POST", &control, None, &json!({"status": "ready"})).await;
    assert_eq!(seller.get(&payouts).await["status"], "ready");
    call_gateway(gateway, "POST", "/control/fees", None, &json!({"charge_minor": 160, "dispute_minor": 0}))
        .await;
    for seat in 0..2 {
        show.book(&show.hold(&[seat]).await, "card_ok").await;
    }
    call_gateway(gateway, "POST", &format!("{control}/payouts"), None, &json!({"currency": "USD"})).await;
    seller.post(&format!("{payouts}/import"), json!({})).await;
    let app = show.house.app.clone();
    let worker = tokio::spawn(async move { run_gateway_jobs(&app).await });
    wait_for_balance(seller, "bank").await;
    wait_for_balance(seller, "gateway_fees").await;
    worker.abort();
    assert!(worker.await.unwrap_err().is_cancelled());
}

#[tokio::test]
async fn a_months_bank_account_equals_the_statement() {
    let (show, office, seller, clerk) = set_up_box_office(Settings::default()).await;
    let venue = venue_id(&show);
    Box::pin(sell_online_and_pay_out(&show, &seller)).await;

    let branch = json!({"name": "Shop", "limit": 4, "rule": {"share": {"percent": 100, "rows": "B"}}});
    let branch = seller.post(&format!("venues/{venue}/branches"), branch).await;
    let branch: OfficeId = expect_str(&branch["id"]).parse().unwrap();
    let reseller = seller.set_up_device(branch, json!({"name": "Shop", "duty": "reseller"})).await;
    let stock = format!("offices/{branch}/stock?performance_id={}", show.performance);
    reseller.poll_until(&stock, "/items/0/free", json!(4)).await;
    reseller.post(&format!("offices/{branch}/sales"), best_seats_sale(show.performance, 2)).await;
    wait_for_balance(&seller, "resellers").await;
    for (kind, amount) in [("reseller_payment", 8_100), ("reseller_commission", 900)] {
        seller.post(ENTRIES, with(entry(&venue, kind, amount), "reseller", "Shop")).await;
    }

    let sale = json!({"sale": best_seats_sale(show.performance, 1), "tender": "invoice", "note": "School"});
    let invoiced = clerk.post(&till_path(office, "/trades"), sale).await;
    let transfer = format!("bookings/{}/invoice-payments", expect_str(&invoiced["booking"]["id"]));
    seller.post(&transfer, json!({"reason": "Statement 4"})).await;

    // The drawer is 5.00 short, and the float stays in the safe.
    clerk.sell(office, show.performance, 1).await;
    clerk.post(&till_path(office, "/closing"), json!({"counted": 14_000})).await;
    seller.post(ENTRIES, entry(&venue, "cash_deposit", 4_000)).await;

    let statement: [i64; 4] = [8_680, 8_100, 4_500, 4_000];
    let of_orders = seller.get(&format!("accounting/journal?{ALL_DAYS}")).await;
    let of_orders = of_orders["items"].as_array().unwrap();
    assert!(!of_orders.is_empty() && of_orders.iter().all(|entry| entry["booking_id"] != ""));
    for (format, has_fees) in [("basic", false), ("detailed", true)] {
        let path = format!("/organizer/accounting/journal.csv?{ALL_DAYS}&format={format}");
        let export = organizer_browser(&show.house).get(&path).await;
        assert_eq!(body_text(&export).contains("gateway_fees"), has_fees);
    }
    let journal = seller.get(&format!("accounting/journal?{ALL_DAYS}&all_entries=true")).await;
    let entries = journal["items"].as_array().unwrap();
    let lines = entries.iter().flat_map(|entry| entry["lines"].as_array().unwrap());
    let bank = lines.filter(|line| line["account"] == "bank").map(|line| line["amount"].as_i64().unwrap());
    assert_eq!(bank.collect::<Vec<_>>(), statement);
    assert_eq!(entries.last().unwrap()["value_date"], "2024-02-29");
    let expected = json!({"bank": 25_280, "tickets": -27_000, "gateway_fees": 320, "commissions": 900, "drawer_differences": 500});
    assert_eq!(balances(&seller).await, expected);

    let list = format!("{ENTRIES}?to=2024-02-29&limit=2");
    let first = seller.get(&list).await;
    assert_eq!(first["items"][0]["amounts"][0]["reseller"], "Shop");
    let second = seller.get(&format!("{list}&cursor={}", expect_str(&first["next"]))).await;
    assert_eq!((&second["items"][0]["reference"], &second["next"]), (&json!("cash_deposit"), &Value::Null));
    show.close().await;
}

#[tokio::test]
async fn only_the_host_records_and_reverses_its_payment_to_a_guest() {
    let (mut show, office, host, clerk) = set_up_box_office(Settings::default()).await;
    let venue = venue_id(&show);
    let guest_id = OrganizationId::from_owner(STRANGER).to_string();
    let payment = with(entry(&venue, "host_payment", 4_000), "guest_id", guest_id.as_str());
    assert_eq!(host.send("POST", ENTRIES, payment.clone()).await.status, 422);
    let guest = share_venue(&mut show, &host).await.guest;
    clerk.sell(office, show.performance, 1).await;
    let page = organizer_browser(&show.house).get("/organizer/accounting/balances").await;
    assert!(body_text(&page).contains(&format!("guest_id={guest_id}")));
    for body in [payment.clone(), entry(&venue, "cash_deposit", 1), entry(&venue, "operator_payment", 1)] {
        guest.send("POST", ENTRIES, body).await.assert_problem(403, "forbidden");
    }
    for _attempt in 0..2 {
        host.post(ENTRIES, payment.clone()).await;
    }
    assert_eq!(balances(&guest).await, json!({"bank": 4_000, "due_from_host": 500, "tickets": -4_500}));
    assert_eq!(balances(&host).await["bank"], -4_000);

    // The host neither sees nor reverses the guest's other entries.
    guest.post(ENTRIES, entry(&venue, "gateway_fee", 30)).await;
    for (client, count) in [(&host, 1), (&guest, 2)] {
        assert_eq!(
            client.get(&format!("{ENTRIES}?{ALL_DAYS}")).await["items"].as_array().unwrap().len(),
            count
        );
    }
    let reversal = |reference: &str| json!({"venue_id": venue, "guest_id": guest_id, "reference": reference});
    host.send("POST", REVERSALS, reversal("gateway_fee")).await.assert_problem(404, "not-found");
    guest.send("POST", REVERSALS, reversal("host_payment")).await.assert_problem(404, "not-found");
    // The guest can use the same reference, and the host still reverses only its own entry.
    guest.post(ENTRIES, with(entry(&venue, "gateway_fee", 30), "reference", "host_payment")).await;
    host.post(REVERSALS, reversal("host_payment")).await;
    host.send("POST", ENTRIES, payment).await.assert_problem(409, "reference-in-use");
    assert_eq!(guest.get("accounting/balances").await["owed"][0]["owed"], 4_500);
    show.close().await;
}

#[tokio::test]
async fn the_pages_record_and_reverse_entries() {
    let show = Box::pin(SalesFixture::open()).await;
    let seller = OfficeClient { at: show.house.address, bearer: show.bearer(ORGANIZER, &[Role::Organizer]) };
    let venue = venue_id(&show);
    let id = OrganizationId::from_owner(ORGANIZER).to_string();
    show.book(&show.hold(&[0]).await, "card_ok").await;
    let fields = |kind: &'static str, amount: &'static str| {
        vec![
            ("organization", id.as_str()),
            ("venue_id", venue.as_str()),
            ("kind", kind),
            ("reference", kind),
            ("amount", amount),
            ("currency", "usd"),
            ("value_date", "2024-02-29"),
        ]
    };
    let mut operator = signed_in_browser(&show.house, STRANGER, &[Role::Operator]);
    let link = format!("/operator/seller-payments?organization={id}");
    assert!(body_text(&operator.get("/operator/seller-balances").await).contains(&link));
    assert_eq!(operator.get("/operator/seller-payments").await.status, 303);
    for (kind, amount) in
        [("operator_payment", "43.40"), ("operator_deduction", "1.60"), ("operator_opening_balance", "7")]
    {
        let page = operator.get(&link).await;
        assert_eq!(
            operator.submit(&page, "/operator/seller-payments", &fields(kind, amount)).await.status,
            303
        );
    }
    assert_eq!(seller.get("accounting/balances").await["owed"][0]["owed"], 700);
    seller
        .send("POST", ENTRIES, entry(&venue, "operator_opening_balance", 1))
        .await
        .assert_problem(403, "forbidden");

    let mut browser = organizer_browser(&show.house);
    let path = "/organizer/accounting/statement-entries";
    let page = browser.get(path).await;
    assert_eq!(browser.submit(&page, path, &fields("terminal_fee", "-2")).await.status, 303);
    assert_eq!(balances(&seller).await["terminal"], 200);
    let page = browser.get(&format!("{path}?{ALL_DAYS}")).await;
    assert_eq!(body_text(&page).matches("\"reverse-entry\"").count(), 1);
    for (kind, status) in [("operator_payment", 403), ("terminal_fee", 303)] {
        let reversal = [fields(kind, ""), vec![("do", "reverse")]].concat();
        assert_eq!(browser.submit(&page, path, &reversal).await.status.as_u16(), status);
    }

    for (field, value) in [
        ("amount", json!(0)),
        ("amount", json!(i64::MIN)),
        ("currency", json!("UDS")),
        ("value_date", json!("9999-12-31")),
        ("reference", json!(" ")),
        ("kind", json!("conversion")),
        ("reseller", json!("Shop")),
    ] {
        let rejected =
            seller.send("POST", ENTRIES, with(entry(&venue, "cash_deposit", 1), field, value)).await;
        assert_eq!(rejected.json()["errors"][0]["pointer"], format!("/{field}"));
    }
    assert_eq!(balances(&seller).await, json!({"bank": 4_340, "gateway_fees": 160, "tickets": -4_500}));
    show.close().await;
}

#[tokio::test]
async fn the_page_reaches_every_entry_of_one_day() {
    let show = Box::pin(SalesFixture::open()).await;
    let seller = OfficeClient { at: show.house.address, bearer: show.bearer(ORGANIZER, &[Role::Organizer]) };
    let deposit = entry(&venue_id(&show), "cash_deposit", 100);
    for number in 0..52 {
        seller.post(ENTRIES, with(deposit.clone(), "reference", format!("slip-{number:02}"))).await;
    }
    let mut browser = organizer_browser(&show.house);
    let first = browser.get(&format!("/organizer/{ENTRIES}?{ALL_DAYS}")).await;
    let link = body_text(&first).split_once("\" rel=\"next\"").unwrap().0.rsplit('"').next().unwrap();
    let second = browser.get(&link.replace("&#38;", "&")).await;
    let counts = [&first, &second].map(|page| body_text(page).matches("\"statement-entry\"").count());
    assert_eq!(counts, [50, 2]);
    assert!(["slip-00", "slip-01"].into_iter().all(|reference| body_text(&second).contains(reference)));
    assert!(!body_text(&second).contains("rel=\"next\""));
    show.close().await;
}

#[tokio::test]
async fn a_page_reads_only_its_own_value_dates() {
    let show = Box::pin(SalesFixture::open()).await;
    let seller = OfficeClient { at: show.house.address, bearer: show.bearer(ORGANIZER, &[Role::Organizer]) };
    let deposit = entry(&venue_id(&show), "cash_deposit", 100);
    let mut expected = Vec::new();
    for number in 0..15 {
        let reference = json!(format!("slip-{number:02}"));
        let dated = with(deposit.clone(), "value_date", format!("2024-02-1{}", number / 3));
        seller.post(ENTRIES, with(dated, "reference", reference.clone())).await;
        expected.insert(0, reference);
    }
    let venue = show.performance.partition();
    let organization = OrganizationId::from_owner(ORGANIZER);
    let query = StatementsQuery::new(venue, organization, StatementSelection::Latest(0..u64::MAX, 4));
    let latest =
        Box::pin(show.house.app.replica.query_nearest(Partition::Venue(venue), query)).await.unwrap();
    assert_eq!(latest.entries.len(), 6);

    let mut listed = Vec::new();
    let mut cursor = Some(String::new());
    while let Some(parameter) = cursor {
        let page = seller.get(&format!("{ENTRIES}?{ALL_DAYS}&limit=2{parameter}")).await;
        listed.extend(page["items"].as_array().unwrap().iter().map(|item| item["reference"].clone()));
        cursor = page["next"].as_str().map(|next| format!("&cursor={next}"));
    }
    assert_eq!(listed, expected);
    show.close().await;
}
