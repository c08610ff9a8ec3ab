//! While the sales index is incomplete, pages, the API and the cluster status report that, and exports fail.
//! Erasures scan the orders that the index lacks.

use std::sync::Arc;
use std::time::Duration;

use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::reports::sales_totals::UtcOffsets;
use marquee_ledger::{Command, EventId, OrganizationId, PerformanceId};
use marquee_services::imports::imported_buyers::find_imported_orders;
use marquee_state::accounts::{EmailAddress, Role};
use marquee_state::catalog::{Change, Performance};
use serde_json::json;

use crate::accounts::email_verification::confirm_email;
use crate::accounts::sessions::apply_ledger_command;
use crate::back_office::organizer_browser;
use crate::fixtures::sales_fixture::{ORGANIZER, PASSWORD, SalesFixture};
use crate::fixtures::test_cluster::with_timeout;
use crate::imports::orders::{order_of, upload};
use crate::messaging::transactional_email::start_with_mail;
use crate::operations::status::wait_for_status;
use crate::web::pages::body_text;

/// Opens a performance of an event that the catalog lacks. Its sales totals cannot be indexed without a seller, so the
/// venue's index stays incomplete until the performance is withdrawn.
async fn open_performance_without_seller(show: &SalesFixture) -> PerformanceId {
    let performance = PerformanceId::from_parts(3, show.performance.partition(), 3);
    let terms = show.house.app.selling.ledger_performance(show.performance).unwrap().unwrap().terms;
    let terms = Terms { event: EventId::from_parts(3, 1, 3), occupancy: None, ..terms };
    apply_ledger_command(&show.house, Command::OpenPerformance { performance, terms }).await;
    let count = Command::CountTurnover { performance, clock: UtcOffsets::default(), limit: 1 };
    apply_ledger_command(&show.house, count).await;
    performance
}

async fn assert_results(show: &SalesFixture, is_indexing: bool) {
    let index = show.house.app.replica.snapshot().unwrap().sales_index().unwrap();
    assert_eq!(index.is_complete().unwrap(), !is_indexing);
    drop(index);

    let mut browser = organizer_browser(&show.house);
    let event = format!("/organizer/events/{}", show.event);
    let performance = format!("/organizer/performances/{}", show.performance);
    for path in [
        "/organizer",
        "/organizer/orders",
        "/organizer/customers",
        "/organizer/analytics",
        "/organizer/events",
        event.as_str(),
    ] {
        let page = browser.get(path).await;
        assert_eq!(page.status, 200, "{path}");
        assert_eq!(body_text(&page).contains("data-testid=\"result-indexing\""), is_indexing, "{path}");
    }
    let order_exports =
        ["/organizer", event.as_str(), performance.as_str()].map(|root| format!("{root}/orders.csv"));
    for path in order_exports.iter().map(String::as_str).chain(["/organizer/customers.csv"]) {
        let export = browser.get(path).await;
        assert_eq!(export.status.as_u16(), if is_indexing { 503 } else { 200 }, "{path}");
        assert_eq!(body_text(&export).contains("ada@example.com"), !is_indexing, "{path}");
    }

    let token = show.bearer(ORGANIZER, &[Role::Organizer]);
    let orders = format!("/v1/organizations/{}/orders", OrganizationId::from_owner(ORGANIZER));
    for (path, field) in [("/v1/customers", "incomplete"), (orders.as_str(), "is_partial")] {
        let list = show.get(path, &[("authorization", token.as_str())]).await.json();
        assert_eq!(list[field], is_indexing, "{list}");
        assert_eq!(list["items"].as_array().unwrap().len(), 1, "{list}");
    }
}

#[tokio::test]
async fn results_are_marked_and_exports_fail_until_the_sales_index_is_complete() {
    let show = Box::pin(SalesFixture::open()).await;
    show.book(&show.hold(&[0]).await, "card_ok").await;
    let performance = Box::pin(open_performance_without_seller(&show)).await;
    Box::pin(assert_results(&show, true)).await;
    wait_for_status("the indexing notice", &show.house.app, &|status| {
        status.notices.iter().any(|notice| notice.code == "sales-indexing")
    })
    .await;

    apply_ledger_command(&show.house, Command::WithdrawPerformance { performance }).await;
    Box::pin(assert_results(&show, false)).await;
    show.close().await;
}

#[tokio::test]
async fn deleting_an_account_erases_an_imported_order_that_the_index_lacks() {
    let (mut show, catcher) = Box::pin(start_with_mail()).await;
    let ada = show.sign_up("ada@example.com", "Ada").await;
    confirm_email(&show, &catcher, "ada@example.com").await;
    // The catalog lists the performance as planned, under a known event. Its orders keep the ledger's unknown event.
    let id = Box::pin(open_performance_without_seller(&show)).await;
    let mut planned = Performance::clone(&show.house.app.selling.performance(show.performance).unwrap());
    planned.id = id;
    planned.schedule.on_sale_from_ms = planned.schedule.on_sale_until_ms;
    show.house.app.replica.catalog_cache().publish([Change::Performance(Arc::new(planned))]);
    show.performance = id;
    let import =
        upload(&show, "", "order,seat,price,status,email,barcode\n7,A1,45,paid,ada@example.com,001\n").await;
    assert_eq!(import["tickets"]["imported"], 1, "{import}");
    assert_eq!(order_of(&show, "001").buyer.email, "ada@example.com");
    let email: EmailAddress = "ada@example.com".parse().unwrap();
    let (indexed, gaps) = find_imported_orders(&show.house.app.replica, &email, true).await;
    assert!(indexed.is_empty() && gaps.is_indexing, "{indexed:?}, {gaps:?}");

    let headers = [("authorization", ada.as_str())];
    let proof = json!({"current_password": PASSWORD});
    assert_eq!(show.send("DELETE", "/v1/accounts/me", &headers, &proof).await.status, 204);
    let erased = async {
        while !order_of(&show, "001").buyer.email.is_empty() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    with_timeout("the order is erased", erased).await;
    show.close().await;
}
