//! Donations on documents and in downloads, ticket revenue by event, and the preview of a cancellation.

use marquee_http::credentials::guest_tokens;
use marquee_ledger::change::OrderNotice;
use marquee_ledger::orders::order::RefundId;
use marquee_services::refunds::shared_extras::is_last_cancellation;
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::back_office::{organizer_browser, poll_page};
use crate::box_office::{open_till, till_path};
use crate::checkout::page::{add_performance, assert_shows};
use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::gift_cards::sales::pdf_text;
use crate::messaging::transactional_email::{start_with_mail, wait_for_email};
use crate::packages::pages::wait_until;
use crate::pricing::sales_rule_pages::submit;
use crate::privacy::guest_links::data_link;
use crate::web::pages::{Browser, body_text};

const NOTE: &str = "No goods <or> services were provided.";

/// Adds a performance with seats for $45.00, of which $7.50 is tax, a fee of $4.00 and a donation. Returns its id.
pub(crate) async fn add_benefit(show: &SalesFixture, day: u8) -> String {
    let fields = json!({
        "starts_at": format!("2099-12-{day:02}T19:30"), "tax": {"rate_percent": "20"},
        "fees": [{"name": "Handling", "per": "order", "amount": 400}],
        "donation": {"name": "New roof"}, "donation_note": NOTE,
    });
    add_performance(show, &fields).await.trim_start_matches("/performances/").to_owned()
}

async fn as_seller(show: &SalesFixture, method: &str, path: &str, body: Value) -> TestResponse {
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let headers = [("authorization", bearer.as_str()), ("if-match", "*")];
    Box::pin(show.send(method, &format!("/v1{path}"), &headers, &body)).await
}

async fn hold(show: &SalesFixture, performance: &str, donation: i64) -> Value {
    let path = format!("/v1/performances/{performance}");
    let seat = show.get(&format!("{path}/seats"), &[]).await.json()["seats"][0]["id"].take();
    show.post(&format!("{path}/holds"), &[], &json!({"seats": [seat], "donation": donation})).await.json()
}

/// Returns the cells of some columns, joined by spaces, for each row of a download.
async fn download(show: &SalesFixture, path: &str, columns: &[&str]) -> Vec<String> {
    let file = organizer_browser(&show.house).get(path).await;
    assert_eq!(file.status, 200, "{}", body_text(&file));
    let mut reader = csv::Reader::from_reader(body_text(&file).trim_start_matches('\u{feff}').as_bytes());
    let names = reader.headers().unwrap().clone();
    let positions = columns.iter().map(|column| names.iter().position(|name| name == *column).unwrap());
    let positions: Vec<usize> = positions.collect();
    let cells = |row: csv::StringRecord| positions.iter().map(|at| &row[*at]).collect::<Vec<_>>().join(" ");
    reader.records().map(|row| cells(row.unwrap())).collect()
}

#[tokio::test]
async fn a_donation_has_its_note_and_counts_once_after_an_exchange_and_a_refund() {
    let (show, catcher) = Box::pin(start_with_mail()).await;
    let first = add_benefit(&show, 5).await;
    let second = add_benefit(&show, 6).await;
    let order = show.book(&hold(&show, &first, 30_000).await, "card_ok").await.json();
    let booking = format!("/bookings/{}", order["id"].as_str().unwrap());
    let email = wait_for_email(&catcher, "ada@example.com", "Your tickets: Harbour Lights").await;
    assert!(email.contains(&format!("Donation: New roof\n{NOTE}")), "{email}");
    let documents = as_seller(&show, "POST", &format!("{booking}/documents"), json!({})).await.json();
    let pdf = documents["items"][0]["pdf_path"].as_str().unwrap().trim_start_matches("/v1");
    let receipt = pdf_text(&as_seller(&show, "GET", pdf, Value::Null).await);
    assert!(receipt.contains("Donation: New roof") && receipt.contains(NOTE), "{receipt}");

    let exchange = json!({"performance_id": second, "selection": {"best_available": {"quantity": 1}}});
    let held = as_seller(&show, "POST", &format!("{booking}/exchanges"), exchange).await.json();
    let exchanged = show.book(&held, "card_ok").await.json();
    assert_eq!(exchanged["total"]["amount"], 4_900);
    let refund = json!({"lines": [2], "amount": 5_000, "reason": "Typing error"});
    let refunded = as_seller(&show, "POST", &format!("{booking}/refunds"), refund).await;
    assert!(refunded.status.is_success(), "{refunded:?}");

    let columns = ["donor", "cause", "amount", "booked_amount"];
    let rows = download(&show, "/organizer/accounting/donations.csv?from=2020-01-01", &columns).await;
    assert_eq!(rows, ["Ada New roof 300.00 300.00", "Ada New roof -50.00 0.00"]);
    let list = "/accounting/donations?from=2020-01-01&limit=1";
    let page = as_seller(&show, "GET", list, Value::Null).await.json();
    let next = format!("{list}&cursor={}", page["next"].as_str().unwrap());
    let following = as_seller(&show, "GET", &next, Value::Null).await.json();
    assert_eq!([&page["items"][0]["amount"], &following["items"][0]["amount"]], [30_000, -5_000]);
    let orders = format!("/organizer/events/{}/orders.csv?per=order", show.event);
    assert_eq!(download(&show, &orders, &["donation"]).await, ["250.00", "0.00"]);

    let revenue = "/accounting/ticket-revenue?from=2020-01-01";
    assert_eq!(as_seller(&show, "GET", revenue, Value::Null).await.json()["events"][0]["net_revenue"], 3_750);
    let page = organizer_browser(&show.house).get(&format!("/organizer{revenue}")).await;
    assert_shows(&page, 200, &["Harbour Lights", "$37.50"]);
    let file = "/organizer/accounting/ticket-revenue.csv?from=2020-01-01";
    assert_eq!(download(&show, file, &["event", "net_revenue"]).await, ["Harbour Lights 37.50"]);
    let earlier = format!("{file}&to=2020-12-31");
    assert!(download(&show, &earlier, &["event"]).await.is_empty());

    let last = format!("/bookings/{}", exchanged["id"].as_str().unwrap());
    let review = organizer_browser(&show.house).get(&format!("{last}/cancel?review=all")).await;
    let amounts = [">$45.00<", "Handling", ">$4.00<", "Donation: New roof", ">$250.00<", ">$299.00<"];
    assert_shows(&review, 200, &amounts);
    assert_eq!(as_seller(&show, "POST", &format!("{last}/cancellation"), json!({})).await.status, 200);
    let email = wait_for_email(&catcher, "ada@example.com", "Tickets canceled: Harbour Lights").await;
    assert!(email.contains("Your donation (New roof) is refunded too: $250.00"), "{email}");
    show.close().await;
}

#[tokio::test]
async fn a_handover_lists_what_it_deletes_and_the_donor_stays_until_their_erasure() {
    let show = Box::pin(SalesFixture::open()).await;
    let held = hold(&show, &add_benefit(&show, 5).await, 30_000).await;
    let purchase = json!({
        "holds": [{"hold_id": held["id"], "hold_token": held["token"]}], "payment": {"method": "card_ok"},
        "name": "Ada", "email": "ada@exmaple.com", "billing_address": "Ada Ltd",
    });
    assert_eq!(show.post("/v1/purchases", &[("prefer", "wait=30")], &purchase).await.status, 201);
    let listed = as_seller(&show, "GET", "/accounting/donations?from=2020-01-01", Value::Null).await.json();
    let id = listed["items"][0]["booking_id"].as_str().unwrap();
    let booking = format!("/bookings/{id}");
    let donors = async || {
        download(&show, "/organizer/accounting/donations.csv?from=2020-01-01", &["donor", "donor_email"])
            .await
    };
    let corrected =
        as_seller(&show, "PATCH", &booking, json!({"email": "ada@example.com", "reason": "Typo"})).await;
    assert_shows(&corrected, 200, &["Ada Ltd"]);

    let mut staff = organizer_browser(&show.house);
    let path = format!("/organizer/orders/{id}/buyer");
    let form = staff.get(&path).await;
    let fields = [("name", "Bo"), ("email", "bo@example.com"), ("kind", "handover"), ("reason", "Gift")];
    let review = staff.submit(&form, &path, &fields).await;
    assert_shows(
        &review,
        200,
        &["buyer-loses\">The billing address", "buyer-donor", "Hand over and send tickets"],
    );
    assert!(!body_text(&review).contains("The phone number"));
    let back = [fields.as_slice(), &[("edit", "yes")]].concat();
    let typed = ["buyer-form", "value=\"bo@example.com\"", "value=\"handover\" checked", "value=\"Gift\""];
    assert_shows(&staff.submit(&review, &path, &back).await, 200, &typed);

    let handover = json!({"name": "Bo", "email": "bo@example.com", "reason": "Gift"});
    let handed = as_seller(&show, "PATCH", &booking, handover).await;
    assert_eq!(handed.status, 200);
    assert!(!body_text(&handed).contains("Ada Ltd"));
    assert_eq!(donors().await, ["Ada ada@example.com"]);
    for step in ["cancel", "cancel?review=all"] {
        let page = staff.get(&format!("{booking}/{step}")).await;
        assert_shows(&page, 200, &["the payment method that paid for the booking"]);
    }

    let mut guest = Browser::new(&show.house);
    let link = data_link(&show, "ada@example.com");
    let page = guest.get(&link).await;
    assert_shows(&page, 200, &["Payment records are kept"]);
    assert!(!body_text(&page).contains("stay valid") && !body_text(&page).contains("go on sale"));
    let export = guest.get(&format!("{link}/export.json")).await.json();
    assert_eq!(export["donations"][0]["amount"], json!({"amount": 30_000, "currency": "USD"}));
    assert!(export["donations"][0]["donated_at"].is_string());
    assert!(!export.to_string().contains("bo@example.com"), "{export}");

    let selling = &show.house.app.selling;
    let order = || selling.order_with_receipt(id.parse().unwrap()).unwrap().unwrap().order;
    let token = guest_tokens::encode(order().secret);
    let own_name = json!({"billing_address": "Bo"});
    let claimed =
        show.post(&format!("/v1{booking}/documents"), &[("x-order-token", &token)], &own_name).await;
    claimed.assert_problem(403, "forbidden");

    let erasure = selling.erase_guest(&"ada@example.com".parse().unwrap()).await.unwrap();
    assert_eq!(erasure.erased, [order().id].into());
    assert_eq!(donors().await, [" "]);
    assert_eq!(order().buyer.name, "Bo");
    show.close().await;
}

#[tokio::test]
async fn a_note_is_kept_by_clients_that_omit_it_and_ends_with_its_donation() {
    let show = Box::pin(SalesFixture::open()).await;
    let performance = add_benefit(&show, 5).await;
    let booking = show.book(&hold(&show, &performance, 500).await, "card_ok").await.json();
    let selling = &show.house.app.selling;
    let donor =
        selling.order_with_receipt(booking["id"].as_str().unwrap().parse().unwrap()).unwrap().unwrap().order;
    let path = format!("/performances/{performance}");
    let prices = json!([{"category": "best", "amount": 4_500}, {"category": "floor", "amount": 1_500}]);
    let hall = show.house.app.selling.performance(show.performance).unwrap().hall;
    for (changes, status, note) in [
        (json!({}), 200, Some(NOTE)),
        (json!({"donation": {"name": "Stage"}}), 200, Some(NOTE)),
        (json!({"donation_note": "Alone"}), 422, Some(NOTE)),
        (json!({"donation": {"name": "Stage"}, "donation_note": "x".repeat(1_001)}), 422, Some(NOTE)),
        (json!({"donation": {"name": "Stage"}, "donation_note": "Thanks"}), 200, Some("Thanks")),
        (json!({"donation": null}), 200, None),
    ] {
        let mut body = json!({
            "event_id": show.event, "hall_id": hall, "starts_at": "2099-12-05T19:30", "currency": "USD", "prices": prices,
        });
        body.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
        assert_eq!(as_seller(&show, "PUT", &path, body).await.status, status, "{changes}");
        let stored = as_seller(&show, "GET", &path, Value::Null).await.json();
        assert_eq!(stored["donation_note"].as_str(), note, "{changes}");
        assert_eq!(selling.donation_note(&donor), NOTE, "the earlier donation after {changes}");
    }
    show.close().await;
}

#[tokio::test]
async fn a_baskets_fee_and_donation_are_previewed_and_refunded_with_its_last_performance() {
    let (show, catcher) = Box::pin(start_with_mail()).await;
    let performances = [add_benefit(&show, 5).await, add_benefit(&show, 6).await];
    let holds = [hold(&show, &performances[0], 10_000).await, hold(&show, &performances[1], 0).await];
    let holds = holds.map(|hold| json!({"hold_id": hold["id"], "hold_token": hold["token"]}));
    let purchase = json!({"holds": holds, "email": "ada@example.com", "payment": {"method": "card_ok"}});
    let placed = show.post("/v1/purchases", &[("prefer", "wait=30")], &purchase).await;
    assert_eq!(placed.status, 201);

    let mut browser = organizer_browser(&show.house);
    let bulk = format!("/organizer/events/{}/bulk-edit", show.event);
    let form = browser.get(&format!("{bulk}?change=cancel&upcoming=yes")).await;
    let both = submit(&mut browser, &form, &bulk, &[("reason", "Storm")]).await;
    assert_shows(&both, 200, &["$45.00", "$149.00", "$194.00"]);

    let selling = &show.house.app.selling;
    for (id, previewed, refunded, net, tickets) in [
        (&performances[0], "$45.00", 4_500, "$149.00", "1 ticket"),
        (&performances[1], "$149.00", 19_400, "$0.00", "0 tickets"),
    ] {
        let path = format!("/performances/{id}/cancellation");
        assert_shows(&browser.get(&format!("/organizer{path}")).await, 200, &[previewed]);
        assert_eq!(as_seller(&show, "POST", &path, json!({"reason": "Storm"})).await.status, 200);
        wait_until(async || {
            let report = as_seller(&show, "GET", "/accounting/settlement?from=2020-01-01", Value::Null).await;
            report.json()["payments"][0]["refunded"] == refunded
        })
        .await;
        let revenue = selling.uncached_revenue(id.parse().unwrap()).await.unwrap();
        assert!(revenue.money.values().all(|sums| sums.net == 0), "{revenue:?}");
        let balances = as_seller(&show, "GET", "/accounting/balances", Value::Null).await;
        assert!(!body_text(&balances).contains(id.as_str()), "{balances:?}");
        let week = format!("data-testid=\"sales-week\">{net}</dd>");
        let dashboard = poll_page(&mut browser, "/organizer", |page| body_text(page).contains(&week)).await;
        assert_shows(&dashboard, 200, &[&format!("{week}<dd class=\"soft\">{tickets}<")]);
    }
    let live = format!("/organizer/performances/{}", performances[1]);
    let page =
        poll_page(&mut browser, &live, |page| body_text(page).contains("data-testid=\"refunded\">$45.00<"))
            .await;
    assert_shows(&page, 200, &["data-testid=\"refunded-elsewhere\">$104.00<", "Valid tickets"]);

    let emails = || {
        let sent =
            catcher.messages().into_iter().filter(|email| email.subject.starts_with("Performance canceled"));
        sent.map(|email| email.text).collect::<Vec<_>>()
    };
    wait_until(async || emails().len() == 2).await;
    let announcing: Vec<String> =
        emails().into_iter().filter(|text| text.contains("Your donation")).collect();
    assert_eq!(announcing.len(), 1, "{announcing:?}");
    assert!(announcing[0].contains("$149.00") && announcing[0].contains("too: $100.00"), "{announcing:?}");

    // The same e-mail announces the donation's refund if both are composed only now.
    let first = selling
        .order_with_receipt(placed.json()["id"].as_str().unwrap().parse().unwrap())
        .unwrap()
        .unwrap()
        .order;
    let orders = selling.checkout_orders(&first).unwrap();
    let notices = orders.iter().zip([Some(RefundId(0)), None]);
    let announces = notices
        .map(|(order, refund)| is_last_cancellation(order, OrderNotice::Cancelled { refund }, &orders));
    assert_eq!(announces.collect::<Vec<_>>(), [false, true]);
    show.close().await;
}

#[tokio::test]
async fn open_balances_download_with_the_sign_of_their_debtor() {
    let show = Box::pin(SalesFixture::open()).await;
    let (office, _seller, clerk) = Box::pin(open_till(&show)).await;
    let selection = json!({"best_available": {"quantity": 1}});
    let sale = json!({"performance_id": show.performance, "selection": selection, "name": "Ada"});
    let till_transaction = json!({"sale": sale, "tender": "invoice", "note": "Example School"});
    let order = clerk.post(&till_path(office, "/trades"), till_transaction).await["booking"].take();
    let venue = show.house.app.selling.performance(show.performance).unwrap().venue;
    let file = format!("/organizer/venues/{venue}/balances.csv");
    let columns = ["buyer", "event_title", "kind", "amount"];
    assert_eq!(download(&show, &file, &columns).await, ["Ada Harbour Lights invoice 45.00"]);
    let other = format!("{file}?performance={}", show.other_performance);
    assert!(download(&show, &other, &columns).await.is_empty());

    let payments = format!("/bookings/{}/invoice-payments", order["id"].as_str().unwrap());
    let paid = as_seller(&show, "POST", &payments, json!({"amount": 5_000, "reason": "Statement 7"})).await;
    assert_eq!(paid.status, 200, "{paid:?}");
    assert_eq!(download(&show, &file, &columns).await, ["Ada Harbour Lights manual -5.00"]);

    let sale =
        json!({"performance_id": add_benefit(&show, 5).await, "selection": selection, "donation": 500});
    let receipt = clerk.post(&till_path(office, "/trades"), json!({"sale": sale, "tender": "cash"})).await;
    let slip = till_path(office, &format!("/receipts/{}/print.pdf", receipt["number"]));
    assert!(pdf_text(&clerk.send("GET", &slip, Value::Null).await).contains("No goods"));
    show.close().await;
}
