//! Scans, clerks, debts and invoices on the organizer's order pages.

use marquee_config::Settings;
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use super::{best_seats_sale, expect_str, set_up_box_office, till_path};
use crate::back_office::{expect_redirect, organizer_browser, poll_page, signed_in_browser};
use crate::fixtures::sales_fixture::{STRANGER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::organizations::shared_venue::share_venue;
use crate::payments::gateway_changes::{change_at_gateway, run_reconciliation};
use crate::web::pages::{body_text, field_value};

/// Asserts that the page contains these texts in this order.
#[track_caller]
fn assert_shows(page: &TestResponse, texts: &[&str]) {
    let mut rest = body_text(page);
    for text in texts {
        rest = rest.split_once(*text).unwrap_or_else(|| panic!("{text:?} is missing: {}", body_text(page))).1;
    }
}

fn order_path(booking: &Value) -> String {
    format!("/organizer/orders/{}", expect_str(&booking["id"]))
}

fn balances_path(show: &SalesFixture) -> String {
    let showing = show.house.app.selling.performance_details(show.performance).unwrap();
    format!("/organizer/venues/{}/balances", showing.venue.id)
}

#[tokio::test]
async fn history_names_clerks_and_scans_and_a_scan_can_be_undone() {
    let (show, office, _organizer, clerk) = set_up_box_office(Settings::default()).await;
    let booking = clerk.sell(office, show.performance, 2).await;
    let path = order_path(&booking);
    assert_eq!(clerk.scan(json!({"code": booking["tickets"][0]["code"], "gate": "North"})).await, "admitted");
    let mut browser = organizer_browser(&show.house);
    let page = browser.get(&path).await;
    assert_shows(&page, &["data-status=\"used\"", "data-status=\"valid\""]);
    assert_shows(
        &page,
        &["The order was placed.", "Kim (till 1, receipt ", "Scanned in", "Gate: North · Kim"],
    );
    let export = format!("/organizer/events/{}/orders.csv", show.event);
    assert_shows(&browser.get(&export).await, &[",attendance", ",admitted,", ",not_admitted"]);

    let ticket = field_value(&page, "ticket");
    let scan = field_value(&page, "scan");
    let undo = format!("{path}/scan-undo");
    let fields = [("ticket", ticket.as_str()), ("scan", scan.as_str())];
    let mut stranger = signed_in_browser(&show.house, STRANGER, &[Role::Organizer]);
    let own_form = stranger.get("/organizer/venues/new").await;
    assert_eq!(stranger.submit(&own_form, &undo, &fields).await.status, 403);
    for _attempt in 0..2 {
        assert_eq!(expect_redirect(&browser.submit(&page, &undo, &fields).await), path);
    }
    let page = browser.get(&path).await;
    assert_shows(&page, &["Kim · Undone", "Scan undone"]);
    assert!(!body_text(&page).contains("data-status=\"used\""));
    assert!(!body_text(&browser.get(&export).await).contains(",admitted,"));

    let note = json!({"note": "Reported stolen", "is_blocked": true});
    clerk.send_ok("PUT", &format!("bookings/{}/note", expect_str(&booking["id"])), note).await;
    let texts = ["data-status=\"blocked\"", "Entry is blocked.", "Reported stolen · Kim (box office)"];
    assert_shows(&browser.get(&path).await, &texts);
    show.close().await;
}

#[tokio::test]
async fn refunding_a_used_ticket_warns_and_frees_its_seat_only_on_request() {
    let (show, _office, _organizer, clerk) = set_up_box_office(Settings::default()).await;
    let mut browser = organizer_browser(&show.house);
    for (seat, frees_seat) in [(0, false), (1, true)] {
        let booking = show.book(&show.hold(&[seat]).await, "card_ok").await.json();
        assert_eq!(clerk.scan(json!({"code": booking["tickets"][0]["code"]})).await, "admitted");
        let refund = format!("{}/refund", order_path(&booking));
        let review = browser.get(&format!("{refund}?review=yes&what=all&reason=Ill")).await;
        assert_shows(&review, &["already used for entry", "name=\"frees_used_seats\""]);
        let mut fields = vec![("what", "all"), ("reason", "Ill"), ("expected", "4500")];
        fields.extend(frees_seat.then_some(("frees_used_seats", "yes")));
        expect_redirect(&browser.submit(&review, &refund, &fields).await);
    }
    let live = browser.get(&format!("/organizer/performances/{}", show.performance)).await;
    assert_shows(&live, &["data-testid=\"free\">109<"]);
    assert_shows(&browser.get(&balances_path(&show)).await, &["stayed off sale", "went back on sale"]);
    show.close().await;
}

#[tokio::test]
async fn a_guests_unpaid_invoice_alerts_the_guest_and_not_its_host() {
    let (mut show, office, host, clerk) = set_up_box_office(Settings::default()).await;
    share_venue(&mut show, &host).await;
    let sale = json!({"sale": best_seats_sale(show.performance, 1), "tender": "invoice", "note": "School"});
    let order = order_path(&clerk.post(&till_path(office, "/trades"), sale).await["booking"]);
    let balances = format!("{}?performance={}", balances_path(&show), show.performance);
    let mut guest = signed_in_browser(&show.house, STRANGER, &[Role::Organizer]);
    assert_shows(&guest.get("/organizer").await, &["balances-notice", &balances]);
    assert_shows(&guest.get(&balances).await, &["Unpaid invoice", &order]);
    assert!(!body_text(&organizer_browser(&show.house).get("/organizer").await).contains("balances-notice"));
    show.close().await;
}

#[tokio::test]
async fn invoice_is_listed_until_it_is_paid_or_written_off() {
    let (show, office, _organizer, clerk) = set_up_box_office(Settings::default()).await;
    let sale = json!({"sale": best_seats_sale(show.performance, 1), "tender": "invoice", "note": "School"});
    let path = order_path(&clerk.post(&till_path(office, "/trades"), sale).await["booking"]);
    let mut browser = organizer_browser(&show.house);
    assert_shows(&browser.get(&balances_path(&show)).await, &["Unpaid invoice", &path]);
    poll_page(&mut browser, "/organizer", |page| body_text(page).contains("balances-notice")).await;

    let pay = format!("{path}/settlement?paid=invoice");
    let form = browser.get(&pay).await;
    for fields in [[("amount", "10"), ("reason", " ")], [("amount", "-1"), ("reason", "Transfer 7")]] {
        assert_eq!(browser.submit(&form, &pay, &fields).await.status, 422);
    }
    for _attempt in 0..2 {
        expect_redirect(&browser.submit(&form, &pay, &[("amount", "10"), ("reason", "Transfer 7")]).await);
    }
    let write_off = format!("{path}/settlement?write_off=invoice");
    let form = browser.get(&write_off).await;
    expect_redirect(&browser.submit(&form, &write_off, &[("reason", "Sponsored")]).await);

    let page = browser.get(&path).await;
    assert_shows(
        &page,
        &["was invoiced", "A payment of $10.00", "Transfer 7", "was written off", "Sponsored"],
    );
    assert_eq!(body_text(&page).matches("A payment of").count(), 1);
    assert_eq!(expect_redirect(&browser.get(&write_off).await), path);
    assert_shows(&browser.get(&balances_path(&show)).await, &["no-balances"]);
    assert!(!body_text(&browser.get("/organizer").await).contains("balances-notice"));
    show.close().await;
}

#[tokio::test]
async fn cancelled_performance_is_not_done_until_its_failed_refund_is_settled() {
    let show = SalesFixture::open().await;
    let path = order_path(&show.book(&show.hold(&[0]).await, "card_refund_fails").await.json());
    let mut browser = organizer_browser(&show.house);
    let live = format!("/organizer/performances/{}", show.performance);
    let cancellation = format!("{live}/cancellation");
    let form = browser.get(&cancellation).await;
    let version = field_value(&form, "version");
    expect_redirect(
        &browser.submit(&form, &cancellation, &[("version", &version), ("reason", "Storm")]).await,
    );
    let page =
        poll_page(&mut browser, &live, |page| body_text(page).contains("One refund was declined")).await;
    let list = format!("{}?performance={}", balances_path(&show), show.performance);
    assert_shows(&page, &["data-done=\"false\"", "Refunds not yet paid: 1.", &list]);

    let retry = format!("{path}/settlement?retry=0");
    assert_shows(&browser.get(&list).await, &["data-kind=\"failed\"", &retry]);
    let form = browser.get(&retry).await;
    expect_redirect(&browser.submit(&form, &retry, &[]).await);
    // The retry fails too, so support pays the buyer another way.
    poll_page(&mut browser, &list, |page| body_text(page).contains("settlement?paid=1")).await;
    let mut agent = signed_in_browser(&show.house, STRANGER, &[Role::Support]);
    let paid = format!("{}/settlement?paid=1", path.replace("/organizer/", "/support/"));
    let form = agent.get(&paid).await;
    expect_redirect(&agent.submit(&form, &paid, &[("reason", "Transfer 8")]).await);

    let texts =
        ["data-status=\"retried\"", "data-status=\"paid_otherwise\"", "Marquee (automatic)", "Transfer 8"];
    assert_shows(&browser.get(&path).await, &texts);
    poll_page(&mut browser, &live, |page| body_text(page).contains("data-done=\"true\"")).await;
    show.close().await;
}

#[tokio::test]
async fn refund_of_a_disputed_order_is_shown_as_waiting() {
    let show = SalesFixture::open().await;
    let booking = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    change_at_gateway(&show, &booking, "dispute", &json!({"status": "open"})).await;
    run_reconciliation(&show, "").await;
    let mut browser = organizer_browser(&show.house);
    let path = order_path(&booking);
    assert_shows(&browser.get(&path).await, &["data-status=\"blocked\"", "The buyer disputed $45.00"]);
    let refund = format!("{path}/refund");
    let review = browser.get(&format!("{refund}?review=yes&what=all&reason=Ill")).await;
    assert_shows(&review, &["this refund waits for the bank"]);
    let fields = [("what", "all"), ("reason", "Ill"), ("expected", "4500")];
    expect_redirect(&browser.submit(&review, &refund, &fields).await);
    let page = browser.get(&path).await;
    assert_shows(&page, &["data-kind=\"held\"", "data-status=\"held\""]);
    assert!(!body_text(&page).contains("/settlement"));
    show.close().await;
}
