//! Imports leave out the people who were erased on request.

use bytes::Bytes;
use marquee_cluster::box_office::erased_people::fetch_list;
use marquee_ledger::OrganizationId;
use marquee_ledger::orders::order::Buyer;
use marquee_services::privacy::erased_people::{ErasedPerson, remember_erased_people};
use serde_json::json;

use crate::box_office::open_till;
use crate::customers::audiences::buy;
use crate::fixtures::sales_fixture::{ORGANIZER, STRANGER, SalesFixture};
use crate::imports::orders::{order_of, upload};
use crate::packages::pages::{IMPORTING, SUBSCRIBERS, Season};

fn ada(seller: OrganizationId) -> ErasedPerson {
    ErasedPerson {
        seller,
        name: "Ada King".to_owned(),
        email: "Ada@example.com".to_owned(),
        phone: "020 7946 0001, 555 0100".to_owned(),
        address: "9 Elm St\nTroy".to_owned(),
    }
}

async fn remember(show: &SalesFixture, person: ErasedPerson) {
    Box::pin(remember_erased_people(&show.house.app.replica, vec![person])).await.unwrap();
}

#[tokio::test]
async fn tickets_lose_a_buyer_whose_name_and_one_detail_match() {
    let show = Box::pin(SalesFixture::open()).await;
    let file = "order,barcode,seat,price,status,name,email,phone,address,note,consent\n\
        1,001,A1,9,paid,\"KING, Ada\",ada@example.com,,,Aisle,yes\n\
        2,002,A2,9,paid,Mrs Ada King,,+44 20 7946 0001,,,\n\
        3,003,A3,9,paid,Ada King,old@example.com,,\"9 Elm St., Troy\",,\n\
        4,004,A4,9,paid,,ada@example.com,,,,\n\
        5,005,A5,9,paid,Ada King,,,,,\n\
        6,006,B1,9,paid,Cy King,ada@example.com,555 0100,\"9 Elm St, Troy\",,\n\
        7,007,B2,9,paid,Ada King,other@example.com,555 0199,,,\n";
    remember(&show, ada(OrganizationId::from_owner(STRANGER))).await;
    assert_eq!(upload(&show, "dry_run=true", file).await["erased_lines"], json!([]));

    remember(&show, ada(OrganizationId::from_owner(ORGANIZER))).await;
    let preview = upload(&show, "dry_run=true&interactive=true", file).await;
    assert_eq!(preview["erased_lines"], json!([2, 3, 4, 5]), "{preview}");
    assert_eq!(preview["sample"][0]["line"], 6);
    let result = upload(&show, "", file).await;
    assert_eq!(result["erased_lines"], preview["erased_lines"]);
    assert_eq!(result["tickets"]["imported"], 7);
    for barcode in ["001", "002", "003", "004"] {
        let order = order_of(&show, barcode);
        assert_eq!(order.buyer, Buyer::default());
        assert!(order.choice.marketing.is_none(), "{order:?}");
    }
    let kept = ["005", "006", "007"].map(|barcode| order_of(&show, barcode).buyer.name);
    assert_eq!(kept, ["Ada King", "Cy King", "Ada King"]);

    // The attendees go with an erased buyer, and stay in other orders unless they only repeat the buyer.
    let file = "order,barcode,seat,price,status,name,email,attendee\n\
        8,008,B3,9,paid,Ada King,ada@example.com,Al King\n\
        9,009,B4,9,paid,Bo Roth,bo@example.com,Di Roth\n\
        10,010,B5,9,paid,Bo Roth,bo@example.com,Bo Roth\n";
    upload(&show, "", file).await;
    // An erased person does not return as the attendee of another buyer.
    let file = "order,barcode,seat,price,status,billing_name,name,email\n\
        11,011,,9,paid,Acme,Ada King,ada@example.com\n\
        12,012,,9,paid,Acme,Di Roth,di@example.com\n\
        12,013,,9,paid,Acme,Ada King,ada@example.com\n";
    upload(&show, "", file).await;
    let attendee = |barcode| {
        let id = order_of(&show, barcode).id;
        let attendees = show.house.app.replica.snapshot().unwrap().ledger().unwrap().attendees(id).unwrap();
        Vec::from_iter(attendees.named().map(|(_index, name)| name)).join(", ")
    };
    assert_eq!(["008", "009", "010", "011", "013"].map(attendee), ["", "Di Roth", "", "", "Di Roth"]);
    show.close().await;
}

#[tokio::test]
async fn an_erased_subscriber_is_skipped_until_they_buy_again() {
    let show = Box::pin(SalesFixture::open()).await;
    let season = Season::new(&show, json!({})).await;
    let package = season.create(&IMPORTING).await;
    remember(&show, ada(OrganizationId::from_owner(ORGANIZER))).await;
    for (query, new, imported) in [("dry_run=true", 2, 0), ("", 0, 2), ("dry_run=true", 0, 2)] {
        let result = season.import(&package, query, SUBSCRIBERS).await;
        assert_eq!(result["counts"], json!({"new": new, "imported": imported, "skipped": 1}), "{result}");
        assert_eq!(result["erased_lines"], json!([2]));
    }
    for (name, email, imported, erased_lines) in [
        ("Cy King", "ada@example.com", 2, json!([2])),
        ("Ada King", "namesake@example.com", 2, json!([2])),
        ("Ada King", "ada@example.com", 3, json!([])),
    ] {
        buy(&show, show.performance, json!({"name": name, "email": email})).await;
        let result = season.import(&package, "", SUBSCRIBERS).await;
        assert_eq!(result["counts"]["imported"], imported, "{result}");
        assert_eq!(result["erased_lines"], erased_lines);
    }
    show.close().await;
}

#[tokio::test]
async fn a_booking_that_outlasted_the_erasure_is_no_return() {
    let show = Box::pin(SalesFixture::without_webhooks()).await;
    let replica = &show.house.app.replica;
    let seller = OrganizationId::from_owner(ORGANIZER);
    let season = Season::new(&show, json!({})).await;
    let package = season.create(&IMPORTING).await;
    buy(&show, show.performance, json!({"name": "Ada King", "email": "ada@example.com"})).await;
    remember(&show, ada(seller)).await;
    // Date the erasure to the day after the booking.
    for mut record in Box::pin(fetch_list(replica, seller)).await.unwrap().records {
        record.day += 1;
        assert!(replica.put_named_record(&record.name(), 0, Bytes::new()).await.unwrap());
    }
    let result = season.import(&package, "dry_run=true", SUBSCRIBERS).await;
    assert_eq!(result["erased_lines"], json!([2]), "{result}");
    show.close().await;
}

#[tokio::test]
async fn erasing_a_customer_keeps_them_out_of_imports() {
    let show = Box::pin(SalesFixture::without_webhooks()).await;
    let (_office, seller, _clerk) = open_till(&show).await;
    let header = "order,barcode,seat,price,status,name,phone";
    upload(&show, "", &format!("{header}\n1,001,A1,9,paid,Ada King,555 0100\n")).await;
    seller.post(&format!("customers/{}/erasure", order_of(&show, "001").id), json!({})).await;
    let result = upload(&show, "", &format!("{header}\n2,002,A2,9,paid,Ada King,555-0100\n")).await;
    assert_eq!(result["erased_lines"], json!([2]), "{result}");
    show.close().await;
}
