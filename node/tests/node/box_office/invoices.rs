//! The invoice of a till's sale.

use std::time::Duration;

use marquee_config::Settings;
use marquee_ledger::OrganizationId;
use serde_json::{Value, json};

use super::{best_seats_sale, expect_str, set_up_box_office, till_path};
use crate::back_office::organizer_browser;
use crate::fixtures::sales_fixture::ORGANIZER;
use crate::web::pages::body_text;

#[tokio::test]
async fn a_till_invoice_waits_for_the_profile_and_can_be_reissued() {
    let (show, office, organizer, clerk) = set_up_box_office(Settings::default()).await;
    let organization = format!("organizations/{}", OrganizationId::from_owner(ORGANIZER));
    let invoicing = format!("{organization}/invoicing");
    let uneven =
        json!({"taxes": [{"rate_percent": "7", "components": [{"name": "GST", "rate_percent": "5"}]}]});
    organizer.send("PUT", &invoicing, uneven).await.assert_problem(422, "invalid");
    let settings = json!({
        "checks_content": true, "taxes": [{"exemption": "Article 132"}],
        "bank": {"holder": "Riverside", "iban": "de89370400440532013000"},
    });
    assert_eq!(organizer.send("PUT", &invoicing, settings).await.status, 200);
    let sale = json!({"sale": best_seats_sale(show.performance, 1), "tender": "invoice", "note": "School, 1 Main St"});
    clerk.post(&till_path(office, "/trades"), sale).await;

    let venue = show.house.app.selling.performance_details(show.performance).unwrap().venue.id;
    let waiting_path = format!("venues/{venue}/waiting-invoices");
    let waiting = organizer.get(&waiting_path).await["items"][0].clone();
    assert!(waiting["missing"].as_array().unwrap().contains(&json!("seller_tax_number")));
    let mut browser = organizer_browser(&show.house);
    assert!(body_text(&browser.get("/organizer").await).contains("cannot be issued"));
    let list = browser.get(&format!("/organizer/venues/{venue}/documents")).await;
    assert!(body_text(&list).contains("tax number of the seller"));
    assert_eq!(browser.submit(&list, &format!("/organizer/{waiting_path}"), &[]).await.status, 303);
    let documents = format!("bookings/{}/documents", expect_str(&waiting["booking_id"]));
    organizer
        .send("POST", &documents, json!({"billing_address": "School"}))
        .await
        .assert_problem(409, "invoice-incomplete");

    let profile =
        json!({"legal_name": "Riverside Ltd", "street_address": "Mill Lane 4", "tax_number": "DE1"});
    organizer.send("PATCH", &organization, profile).await;
    let issued = async {
        while organizer.get(&waiting_path).await["items"] != json!([]) {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(30), issued).await.expect("the invoice is still waiting");
    assert_eq!(organizer.send("POST", &waiting_path, Value::Null).await.status, 204);
    assert_eq!(organizer.get(&waiting_path).await["items"], json!([]));
    let invoice = organizer.get(&documents).await["items"][0].clone();
    assert_eq!(invoice["recipient"], "School, 1 Main St");
    assert_eq!(invoice["bank_details"], "Riverside\nIBAN DE89 3704 0044 0532 0130 00");
    assert!(invoice["due_at"].is_string());

    organizer.send("PATCH", &organization, json!({"legal_name": "Riverside plc"})).await;
    let reissued =
        organizer.send("POST", &documents, json!({"reissue": true})).await.json()["items"][2].clone();
    assert_eq!((&reissued["seller"], &reissued["due_at"]), (&json!("Riverside plc"), &invoice["due_at"]));

    let page = browser.get("/organizer/invoicing").await;
    assert!(body_text(&page).contains("Article 132"));
    let id = OrganizationId::from_owner(ORGANIZER).to_string();
    let fields = [("organization", id.as_str()), ("taxes-1-rate_percent", "5,5"), ("taxes-1-name", "TVA")];
    assert_eq!(browser.submit(&page, "/organizer/invoicing", &fields).await.status, 303);
    let saved = organizer.get(&invoicing).await;
    assert_eq!(saved["taxes"].as_array().unwrap().last().unwrap()["rate_percent"], "5.5");
    show.close().await;
}
