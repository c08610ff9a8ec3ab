//! Sellers whose venues are in several groups.

use std::sync::Arc;

use marquee_formats::csv_table;
use marquee_http::App;
use marquee_ledger::{AccountId, OrganizationId};
use marquee_services::catalog::capacity::fetch_remote_area_counts;
use marquee_state::accounts::{Role, Roles, SessionId};
use marquee_state::catalog::{Action, Performance};
use serde_json::{Value, json};

use super::Backup;
use super::pdf_codes::{shows_code, ticket_pdf};
use crate::box_office::expect_str;
use crate::fixtures::sales_fixture::{HoldTerms, default_offer, default_seat_map};
use crate::fixtures::test_node::{build_request, send, with_json_body};
use crate::fixtures::three_nodes::{PerformanceOnSale, ThreeNodeCluster};

/// The owner of the fixture's venues.
const SELLER: AccountId = AccountId(1);

async fn name_seller(cluster: &ThreeNodeCluster, owner: AccountId) {
    let path = format!("/v1/organizations/{}", OrganizationId::from_owner(owner));
    let app = cluster.town.app(1);
    let roles = Roles::default().with(Role::Organizer);
    let (token, _claims) = app.tokens.issue(owner, SessionId::random(app.now_ms()), roles, app.now_ms());
    let request = build_request("PATCH", &path).header("authorization", format!("Bearer {token}"));
    let saved =
        send(cluster.town.address(1), with_json_body(request, r#"{"legal_name": "Riverside Ltd"}"#)).await;
    assert!(saved.status.is_success(), "{saved:?}");
}

/// Adds a performance at the same venue, in a hall whose area `floor` holds 100.
async fn add_with_area(cluster: &ThreeNodeCluster, on_sale: &PerformanceOnSale) -> Arc<Performance> {
    let app = cluster.town.app(1);
    let event = app.replica.catalog_cache().read().performance(on_sale.performance).unwrap().event;
    let seat_map = Box::new(default_seat_map());
    let hall = Action::CreateHall { venue: on_sale.venue, key: None, name: "Club".to_owned(), seat_map };
    let hall = cluster.town.create_in_catalog(1, hall).await.hall().unwrap();
    let offer = default_offer(&HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, app.now_ms());
    let create = Action::CreatePerformance { key: None, event, event_owner: Some(SELLER), hall, offer };
    let id = cluster.town.create_in_catalog(1, create).await.performance().unwrap();
    cluster.wait_until("the hall is known", |app: &App| app.selling.performance_details(id).is_some()).await;
    app.replica.catalog_cache().read().performance(id).cloned().unwrap()
}

/// Returns a performance's row in its event's `performances.csv`.
async fn download_row(app: &App, performance: &Arc<Performance>) -> String {
    let performances = std::slice::from_ref(performance);
    let remote = fetch_remote_area_counts(&app.replica, performances).await;
    csv_table::format_rows(&app.replica, performances, &remote).unwrap().trim_end().to_owned()
}

/// Buys a seat as a guest, and returns the ticket's code.
async fn buy(cluster: &ThreeNodeCluster, on_sale: &PerformanceOnSale, seat: usize) -> String {
    let post = async |path: &str, body: Value| {
        let request = build_request("POST", path).header("prefer", "wait=30");
        let response = send(cluster.town.address(1), with_json_body(request, &body.to_string())).await;
        assert_eq!(response.status, 201, "{response:?}");
        response.json()
    };
    let path = format!("/v1/performances/{}/holds", on_sale.performance);
    let hold = post(&path, json!({"seats": [on_sale.seats[seat]]})).await;
    let body = json!({
        "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"}, "email": "ada@example.com",
    });
    expect_str(&post("/v1/bookings", body).await["tickets"][0]["code"]).to_owned()
}

#[tokio::test]
async fn a_venue_that_moved_to_a_box_office_is_exported_once_and_only_while_that_is_online() {
    let mut cluster = Box::pin(ThreeNodeCluster::with_confined()).await;
    let bystander = AccountId(2);
    name_seller(&cluster, SELLER).await;
    name_seller(&cluster, bystander).await;
    let moved = Box::pin(cluster.put_on_sale(1)).await;
    let earlier_code = buy(&cluster, &moved, 0).await;
    Box::pin(cluster.move_venue(&moved, 3)).await;
    buy(&cluster, &moved, 1).await;
    let other = Box::pin(cluster.put_on_sale_in(2, 1)).await;
    buy(&cluster, &other, 0).await;

    let backup = Backup::of(cluster.town.app(1)).await;
    let export = backup.export(SELLER).await;
    let tickets = export.table("tickets.csv");
    assert_eq!((tickets.len(), export.table("customers.csv").len()), (3, 1));
    for ticket in &tickets {
        let pdf =
            ticket_pdf(cluster.town.app(1), cluster.town.address(1), ticket["ticket_id"].parse().unwrap())
                .await;
        assert!(shows_code(&pdf, &ticket["barcode"]), "{ticket:?}");
    }
    assert!(tickets.iter().any(|ticket| ticket["other_barcodes"] == earlier_code), "{tickets:?}");
    let performances = export.table("performances.csv");
    let filled =
        performances.iter().filter(|row| row["capacity"] == "floor=100" && row["withheld"] == "floor=0");
    assert_eq!(filled.count(), 2, "{performances:?}");

    cluster.town.stop(3).await;
    let backup = Backup::of(cluster.town.app(1)).await;
    let error = backup.failure(SELLER, "out", &[]).await;
    let venue = format!("venue {} (\"Move Theater\") is in g3, whose copy is stale", moved.venue.partition());
    assert!(error.contains(&venue), "{error}");
    assert!(backup.export(bystander).await.table("orders.csv").is_empty());
    cluster.close().await;
}

#[tokio::test]
async fn a_missing_group_fails_the_export_and_names_its_venue() {
    let mut cluster = Box::pin(ThreeNodeCluster::unreplicated()).await;
    let on_sale = Box::pin(cluster.put_on_sale_in(3, 1)).await;
    let with_area = Box::pin(add_with_area(&cluster, &on_sale)).await;
    let row = download_row(cluster.town.app(1), &with_area).await;
    assert!(row.ends_with(",floor=100,floor=0"), "{row}");
    cluster.town.stop(3).await;
    // Unlike the seller export, an event's download continues without the venue's numbers.
    assert_eq!(download_row(cluster.town.app(1), &with_area).await, row.replace(",floor=100,floor=0", ",,"));
    let error = Backup::of(cluster.town.app(1)).await.failure(SELLER, "out", &[]).await;
    assert!(
        error.contains(&format!("venue {} is in g3, which is missing", on_sale.venue.partition())),
        "{error}"
    );
    cluster.close().await;
}
