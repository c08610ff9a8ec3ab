//! The codes and subscribers that `marquee export seller` writes for each kind of purchase.

use marquee_http::credentials::guest_tokens;
use serde_json::json;

use super::changes;
use super::purchase::Ticket;
use super::sales::{Season, old_barcode};
use super::table::Kind;
use super::theater::Theater;
use crate::fixtures::sales_fixture::ORGANIZER;
use crate::reports::seller_export::pdf_codes::{shows_code, ticket_pdf};
use crate::reports::seller_export::{Backup, name_seller};

#[tokio::test]
async fn every_exported_code_admits_its_ticket_and_the_first_is_on_the_pdf() {
    let theater = Box::pin(Theater::open()).await;
    name_seller(&theater.show, ORGANIZER, "Riverside Ltd").await;
    let mut purchases = Vec::new();
    for kind in [Kind::Series, Kind::Imported, Kind::BasketWithCard, Kind::Single] {
        let season = Box::pin(Season::schedule(&theater, kind)).await;
        purchases.push(Box::pin(season.sell(&theater, kind.row().payments[0])).await);
    }
    let [series, imported, basket, single] = &mut purchases[..] else { panic!("four kinds were sold") };
    let before_rescheduling = single.items[0].tickets[1].code.clone().unwrap();
    assert!(Box::pin(changes::transfer_by_buyer(&theater, series, 0)).await.is_ok());
    assert!(Box::pin(changes::transfer_by_staff(&theater, imported, 0)).await.is_ok());
    assert!(Box::pin(changes::correct_buyer(&theater, basket, 0)).await.is_ok());
    assert!(Box::pin(changes::refund_item(&theater, basket, 1)).await.is_ok());
    assert!(Box::pin(changes::move_performance(&theater, single, 0)).await.is_ok());
    let between_reschedulings = single.items[0].tickets[1].code.clone().unwrap();
    let path = format!("performances/{}/reschedule", single.items[0].performance);
    theater.seller.post(&path, json!({"starts_at": format!("{}T19:30", theater.next_day())})).await;
    let offered = series.items[2].tickets[0].id;
    let offer = json!({"name": "Grace", "email": "grace@example.com"});
    let token = guest_tokens::encode(theater.order(offered.order()).secret);
    let path = format!("/v1/tickets/{offered}/transfer");
    assert!(theater.show.post(&path, &[("x-order-token", &token)], &offer).await.status.is_success());

    let node = &theater.show.house;
    let backup = Backup::of(&node.app).await;
    let export = backup.export(ORGANIZER).await;
    let rows = export.table("tickets.csv");
    let items = [&*series, &*imported, &*basket, &*single].into_iter().flat_map(|purchase| &purchase.items);
    let items: Vec<_> = items.filter(|item| item.day.is_some()).collect();
    assert_eq!(rows.len(), 2 * items.len());
    let row_of = |ticket: &Ticket| rows.iter().find(|row| row["ticket_id"] == ticket.id.to_string()).unwrap();
    for item in items {
        for ticket in &item.tickets {
            let row = row_of(ticket);
            let columns = ["barcode", "series_barcode", "old_barcode", "other_barcodes"];
            let codes: Vec<&str> =
                columns.iter().flat_map(|column| row[*column].split_whitespace()).collect();
            assert_eq!(row["status"] == "valid", ticket.is_valid, "{row:?}");
            assert_eq!(row["checked_in"] != "no", ticket.is_used, "{row:?}");
            if !ticket.is_valid || ticket.id == offered {
                assert!(codes.is_empty(), "{row:?}");
                continue;
            }
            assert_eq!(row["series_barcode"], ticket.series_code.clone().unwrap_or_default());
            assert!(ticket.holder.as_ref().is_none_or(|holder| *holder == row["email"]), "{row:?}");
            let pdf = ticket_pdf(&node.app, node.address, ticket.id).await;
            assert!(shows_code(&pdf, codes[0]) && !shows_code(&pdf, &before_rescheduling), "{row:?}");
            // All codes of a ticket share its one admission.
            for (position, code) in codes.iter().enumerate() {
                let expected = if position == 0 && !ticket.is_used { "admitted" } else { "used" };
                assert_eq!(theater.scan(code, &item.performance).await, expected, "{code} of {row:?}");
            }
        }
    }
    assert_eq!(
        row_of(&single.items[0].tickets[1])["other_barcodes"],
        format!("{between_reschedulings} {before_rescheduling}")
    );
    let first = &row_of(&series.items[0].tickets[1])["purchase_number"];
    assert_eq!(row_of(&series.items[1].tickets[1])["purchase_number"], *first);
    assert_ne!(row_of(&series.items[1].tickets[1])["order"], *first);
    assert_eq!(row_of(&imported.items[0].tickets[1])["old_barcode"], old_barcode(imported.buyer(), 1));

    let subscribers = export.table("subscribers.csv");
    let listed = subscribers
        .iter()
        .map(|row| ["series", "status", "email", "row", "seat"].map(|name| row[name].as_str()));
    let expected =
        [("Fridays", "paid"), ("Next season", "reserved")].into_iter().flat_map(|(name, status)| {
            let email = series.buyer().email.as_str();
            series.items[1]
                .tickets
                .iter()
                .map(move |ticket| [name, status, email, ticket.row.as_str(), ticket.seat.as_str()])
        });
    assert_eq!(listed.collect::<Vec<_>>(), expected.collect::<Vec<_>>());
    Box::pin(theater.close()).await;
}
