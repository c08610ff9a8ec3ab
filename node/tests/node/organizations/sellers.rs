//! A purchase has one seller, in the ledger and wherever buyers see it.

use marquee_config::Settings;
use marquee_ledger::{AccountId, EventId, OrganizationId};
use marquee_state::accounts::Role;
use marquee_state::catalog::{Action, ActionRequest, Actor};
use serde_json::json;

use crate::fixtures::sales_fixture::{self, HoldTerms, ORGANIZER, STRANGER, SalesFixture};
use crate::messaging::transactional_email::{first_link, start_with_mail_settings, wait_for_email};
use crate::web::pages::{Browser, body_text};

#[tokio::test]
async fn creating_a_performance_records_the_owner_of_its_event() {
    let show = SalesFixture::open().await;
    let app = &show.house.app;
    let hall = app.replica.catalog_cache().read().performance(show.performance).unwrap().hall;
    // An operator schedules a guest's event. It is in another group, so only the command names its owner.
    let event = EventId::from_parts(1, 0, 99);
    let by = Actor { account: AccountId(9), operator: true };
    let terms = HoldTerms { hold_ms: 600_000, ticket_limit: 0 };
    let offer = sales_fixture::default_offer(&terms, app.now_ms() + 30 * 86_400_000);
    let action = Action::CreatePerformance { key: None, event, event_owner: Some(STRANGER), hall, offer };
    app.replica.submit_catalog(None, ActionRequest { by, action }).await.unwrap().unwrap();
    let [host, guest] = [ORGANIZER, STRANGER].map(|owner| Some(OrganizationId::from_owner(owner)));
    for (event, expected) in [(show.event, (host, None)), (event, (guest, host))] {
        let snapshot = app.replica.snapshot().unwrap();
        let seller = snapshot.ledger().unwrap().event_seller(hall.partition(), event).unwrap();
        assert_eq!((seller.organization, seller.host), expected);
    }
    show.close().await;
}

#[tokio::test]
async fn checkout_booking_email_and_document_name_the_organization() {
    const SELLER: &str = "Riverside Theater LLC";
    let mut settings = Settings::default();
    settings.cluster.seller.name = "Example Tickets Ltd".to_owned();
    let (show, catcher) = start_with_mail_settings(settings).await;
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let headers = [("authorization", &*bearer)];
    let organization = format!("/v1/organizations/{}", OrganizationId::from_owner(ORGANIZER));
    let saved = show.send("PATCH", &organization, &headers, &json!({"legal_name": SELLER})).await;
    assert!(saved.status.is_success(), "{saved:?}");

    let booking = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    assert_eq!(booking["seller"], SELLER);
    let documents = format!("/v1/bookings/{}/documents", booking["id"].as_str().unwrap());
    assert_eq!(show.post(&documents, &headers, &json!({})).await.json()["items"][0]["seller"], SELLER);
    let email = wait_for_email(&catcher, "ada@example.com", "Your tickets: Harbour Lights").await;
    assert!(email.contains(&format!("Seller: {SELLER}")), "{email}");

    let mut browser = Browser::new(&show.house);
    let page = browser.get(&first_link(&email)).await;
    let page = if page.status == 303 { browser.follow(&page).await } else { page };
    assert!(body_text(&page).contains(&format!("Seller<br>{SELLER}")), "{}", body_text(&page));
    let path = format!("/performances/{}", show.performance);
    let map = browser.get(&path).await;
    let held = browser.submit(&map, &format!("{path}/hold"), &[("quantity", "2")]).await;
    let checkout = browser.follow(&held).await;
    assert!(body_text(&checkout).contains(&format!("Sold by {SELLER}")), "{}", body_text(&checkout));
    show.close().await;
}
