//! The contact details that imports give to customers.

use marquee_ledger::Command;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::{Customer, CustomerAction, CustomerCommand, CustomerRef};
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::SalesFixture;
use crate::imports::orders::{order_of, upload};
use crate::packages::pages::{IMPORTING, Season};

fn customer_of(show: &SalesFixture, barcode: &str) -> Customer {
    let record = CustomerRecord::Order(order_of(show, barcode).id);
    let snapshot = show.house.app.replica.snapshot().unwrap();
    let ledger = snapshot.ledger().unwrap();
    ledger.customer_of(&ledger.record_person(record).unwrap().unwrap()).unwrap().unwrap()
}

fn note_positions(result: &Value) -> Value {
    result["notes"].as_array().unwrap().iter().map(|note| json!([note["line"], note["pointer"]])).collect()
}

#[tokio::test]
async fn orders_add_to_a_customers_details_and_report_what_they_drop() {
    let show = SalesFixture::open().await;
    let header = "order,barcode,seat,price,status,order date,name,email,phone,address,city,state,zip,note";
    let file = format!(
        "{header}\n1,001,A1,,paid,2020-01-20,Ada,ada@example.com,555 0100,1 Old Rd,,,,Aisle\n\
         2,002,A2,9,paid,2020-02-20,Ada,ada@example.com,555 0101,9 Elm St,Troy,NY,12180,Donor\n\
         2,003,A3,9,paid,2020-02-20,Guest,,555 0777,,,,,\n\
         3,004,A4,9,paid,2020-01-20,Jo,,555 0200,,,,,Walker\n4,005,A5,9,paid,2020-01-20,Jo,,555-0200,,,,,Check\n\
         5,006,B2,9,paid,2020-01-20,Jo,,555 0300,,,,,Cash\n"
    );
    let preview = upload(&show, "dry_run=true", &file).await;
    assert_eq!(note_positions(&preview), json!([[2, "price"], [4, "phone"], [2, "address"]]), "{preview}");
    assert_eq!(upload(&show, "", &file).await["tickets"]["imported"], 6);
    let address = "9 Elm St\nTroy, NY 12180";
    assert_eq!(customer_of(&show, "001").contact.texts(), ["555 0101, 555 0100", address, "Donor\nAisle"]);
    assert_eq!(customer_of(&show, "004").id, customer_of(&show, "005").id);
    assert_eq!(customer_of(&show, "004").contact.texts(), ["555 0200", "", "Walker\nCheck"]);
    assert_eq!(customer_of(&show, "006").contact.texts(), ["555 0300", "", "Cash"]);

    let later = format!("{file}6,007,B1,9,paid,2020-03-20,Ada,ada@example.com,,44 Lake Rd,,,,Late\n");
    let import = upload(&show, "", &later).await;
    assert_eq!(note_positions(&import), json!([[2, "price"], [4, "phone"], [8, "address"]]));
    let expected = ["555 0101, 555 0100", address, "Donor\nAisle\nLate"];
    assert_eq!(customer_of(&show, "007").contact.texts(), expected);
    show.close().await;
}

#[tokio::test]
async fn a_renamed_subscriber_is_recognized_under_either_name() {
    let show = Box::pin(SalesFixture::open()).await;
    let season = Season::new(&show, json!({})).await;
    let package = season.create(&IMPORTING).await;
    let file = |name: &str| format!("Name,E-mail,Row,Seat\n{name},ada@example.com,A,1\n");
    season.import(&package, "", &file("Ada Kign")).await;
    let replica = &show.house.app.replica;
    let venue = show.performance.partition();
    let customer = replica.snapshot().unwrap().ledger().unwrap().customers(venue, None, 1).unwrap().remove(0);
    let rename = CustomerAction::Rename("Ada King".to_owned());
    let command = CustomerCommand::new(customer.seller, CustomerRef::Id(customer.id), rename);
    let command = Command::Customer(Box::new(command));
    replica.submit(None, command).await.unwrap().result.unwrap();
    for (name, imported) in [("Ada Kign", 1), ("Ada King", 1), ("Bo", 0)] {
        let preview = season.import(&package, "dry_run=true", &file(name)).await;
        assert_eq!(preview["counts"]["imported"], imported, "{preview}");
        assert_eq!(preview["error_count"], 1 - imported, "{preview}");
    }
    show.close().await;
}
