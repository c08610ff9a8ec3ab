//! Sellers whose venues are in several groups.

use marquee_ledger::{AccountId, OrganizationId};
use marquee_state::accounts::{Role, Roles, SessionId};
use serde_json::{Value, json};

use super::Backup;
use super::pdf_codes::{shows_code, ticket_pdf};
use crate::box_office::expect_str;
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
    buy(&cluster, &Box::pin(cluster.put_on_sale_in(2, 1)).await, 0).await;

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
    cluster.town.stop(3).await;
    let error = Backup::of(cluster.town.app(1)).await.failure(SELLER, "out", &[]).await;
    assert!(
        error.contains(&format!("venue {} is in g3, which is missing", on_sale.venue.partition())),
        "{error}"
    );
    cluster.close().await;
}
