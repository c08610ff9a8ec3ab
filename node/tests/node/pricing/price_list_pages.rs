//! The pages for price lists and inherited terms.

use std::sync::Arc;

use marquee_ledger::OrganizationId;
use marquee_state::catalog::terms::{PartialTerms, TermsLayer, TermsScope};
use marquee_state::organizations::{Command, Edit};

use super::sales_rule_pages::{between, submit};
use crate::back_office::{element_text, expect_redirect, invalid_fields, organizer_browser};
use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::web::pages::{Browser, body_text};

const LISTS: &str = "/organizer/price-lists";
const UPDATES: &str = "/organizer/price-lists/updates";
const NEW_LIST: &str = "/organizer/price-lists/new";

async fn edit(browser: &mut Browser<'_>, path: &str, entered: &[(&str, &str)]) -> TestResponse {
    let form = Box::pin(browser.get(path)).await;
    submit(browser, &form, path, entered).await
}

/// Expects a preview, confirms it, and returns it.
async fn edit_and_confirm(browser: &mut Browser<'_>, path: &str, entered: &[(&str, &str)]) -> TestResponse {
    let preview = edit(browser, path, entered).await;
    assert_eq!(preview.status, 200, "{}", body_text(&preview));
    expect_redirect(&submit(browser, &preview, path, &[]).await);
    preview
}

/// Creates a list with a price of $10 and attaches the performance. Returns the list's id.
async fn attach_to_new_list(fixture: &SalesFixture, browser: &mut Browser<'_>) -> String {
    let types = [("concessions[]", "Adult"), ("concessions[]", "Child")];
    let table = edit(browser, NEW_LIST, &[types[0], types[1], ("table", "yes")]).await;
    let entered = [("name", "Standard"), ("automatic", "true"), ("price-0", "10"), ("price-1", "6")];
    expect_redirect(&submit(browser, &table, NEW_LIST, &entered).await);
    edit_and_confirm(browser, &rules_path(fixture), &[("reset", "true")]).await;
    between(body_text(&browser.get(LISTS).await), "new?copy=", "\"").unwrap().to_owned()
}

fn rules_path(fixture: &SalesFixture) -> String {
    format!("/organizer/performances/{}/rules", fixture.performance)
}

fn terms(fixture: &SalesFixture) -> PartialTerms {
    let catalog = fixture.house.app.replica.catalog_cache().read();
    catalog.current_terms(catalog.performance(fixture.performance).unwrap())
}

#[tokio::test]
async fn list_is_created_changed_duplicated_and_deleted() {
    let fixture = Box::pin(SalesFixture::open()).await;
    let mut browser = organizer_browser(&fixture.house);
    let rejected = edit(&mut browser, NEW_LIST, &[("price-0", "ten")]).await;
    assert_eq!(invalid_fields(&rejected), ["name", "price-0"]);
    let id = Box::pin(attach_to_new_list(&fixture, &mut browser)).await;
    assert_eq!(terms(&fixture).price("best", "child"), Some(600));

    let hold = fixture.hold(&[0]).await;
    let path = format!("{LISTS}/{id}");
    let preview = edit(&mut browser, &path, &[("price-0", "12")]).await;
    assert_eq!(element_text(&preview, "affected-count"), "1 performance will change.");
    assert!(element_text(&preview, "terms-change").ends_with("Adult: $10.00 → $12.00"));
    let preview = submit(&mut browser, &preview, &path, &[("price-0", "13")]).await;
    assert_eq!(terms(&fixture).price("best", "adult"), Some(1_000), "another price needs another preview");
    expect_redirect(&submit(&mut browser, &preview, &path, &[]).await);
    assert_eq!(terms(&fixture).price("best", "adult"), Some(1_300));
    assert_eq!(fixture.book(&hold, "card_ok").await.json()["total"]["amount"], 1_000);

    let copy = format!("{NEW_LIST}?copy={id}");
    let warned = edit(&mut browser, &copy, &[("price-0", "8"), ("automatic", "true")]).await;
    assert!(warned.status == 422 && body_text(&warned).contains("never applies automatically"));
    let digest = between(body_text(&warned), "name=\"confirmed_warnings\" value=\"", "\"").unwrap();
    expect_redirect(&submit(&mut browser, &warned, &copy, &[("confirmed_warnings", digest)]).await);
    expect_redirect(&edit(&mut browser, &format!("{path}/deletion"), &[]).await);
    assert_eq!(["adult", "child"].map(|key| terms(&fixture).price("best", key)), [Some(800), Some(600)]);
    assert_eq!(browser.get(&path).await.status, 404);
    fixture.close().await;
}

#[tokio::test]
async fn only_edited_values_become_overrides_and_they_can_be_reset() {
    let fixture = Box::pin(SalesFixture::open()).await;
    let mut browser = organizer_browser(&fixture.house);
    let path = rules_path(&fixture);
    Box::pin(attach_to_new_list(&fixture, &mut browser)).await;
    let fee = || terms(&fixture).sales_rules(None).fees[0].fixed;
    edit_and_confirm(
        &mut browser,
        "/organizer/terms",
        &[("fees-0-name", "Booking"), ("fees-0-amount", "1.50")],
    )
    .await;
    let venue = fixture.house.app.selling.performance_details(fixture.performance).unwrap().venue.id;
    edit_and_confirm(&mut browser, &format!("/organizer/venues/{venue}/terms"), &[("ticket_limit", "4")])
        .await;
    let event_path = format!("/organizer/events/{}/terms", fixture.event);
    edit_and_confirm(&mut browser, &event_path, &[("allows_exchange", "yes")]).await;
    let page = browser.get(&path).await;
    for note in [
        "Buyer pays $11.50 · Price list “Standard”",
        "From the organization",
        "From the venue: 4",
        "From the event",
    ] {
        assert!(body_text(&page).contains(note), "{note}");
    }

    expect_redirect(&edit(&mut browser, &path, &[("price-0-best", "20"), ("price-1-best", "-")]).await);
    let preview = edit_and_confirm(&mut browser, "/organizer/terms", &[("fees-0-amount", "2.50")]).await;
    assert_eq!(element_text(&preview, "terms-change"), "Fees, Booking: Fixed amount 1.50 → 2.50");
    assert_eq!(["adult", "child"].map(|key| terms(&fixture).price("best", key)), [Some(2_000), None]);
    assert_eq!(fee(), 250);
    expect_redirect(&edit(&mut browser, &path, &[("fees-0-amount", "3")]).await);
    expect_redirect(&edit(&mut browser, "/organizer/terms", &[("fees-0-amount", "1")]).await);
    assert_eq!(fee(), 300);
    expect_redirect(&edit(&mut browser, &path, &[("own-fees", ""), ("price-0-best", "")]).await);
    assert_eq!((fee(), terms(&fixture).price("best", "adult")), (100, Some(1_000)));
    fixture.close().await;
}

#[tokio::test]
async fn interrupted_change_is_shown_and_resumed() {
    let fixture = Box::pin(SalesFixture::open()).await;
    let mut browser = organizer_browser(&fixture.house);
    Box::pin(attach_to_new_list(&fixture, &mut browser)).await;
    // Otherwise the terms worker can finish the change before the page shows it.
    Box::pin(fixture.house.app.replica.context().workers.drain_groups()).await;
    let mut layer = TermsLayer::default();
    layer.terms.ticket_limit = Some(3);
    let stored = Edit::Terms { scope: TermsScope::Organization, version: 0, layer: Some(Arc::new(layer)) };
    let organization = OrganizationId::from_owner(ORGANIZER);
    let command = Command::Change { organization, implicit_name: None, by: None, edit: Box::new(stored) };
    fixture.house.app.replica.submit(None, command).await.unwrap().unwrap();

    assert_eq!(
        element_text(&browser.get(UPDATES).await, "affected-count"),
        "1 performance is being updated in the background. This finishes by itself."
    );
    expect_redirect(&edit(&mut browser, UPDATES, &[]).await);
    assert_eq!(terms(&fixture).ticket_limit, Some(3));
    assert_eq!(
        element_text(&browser.get(UPDATES).await, "affected-count"),
        "All performances are up to date."
    );
    fixture.close().await;
}

#[tokio::test]
async fn quantities_are_set_counted_and_copied() {
    let fixture = Box::pin(SalesFixture::open()).await;
    let mut browser = organizer_browser(&fixture.house);
    let path = rules_path(&fixture);
    let entered = [
        ("tiers-0-name", "First"),
        ("tiers-0-quantity", "1"),
        ("tiers-0-price", "10"),
        ("add_ons-0-name", "Parking"),
        ("add_ons-0-amount", "7"),
        ("add_ons-0-stock", "30"),
        ("copy", "yes"),
    ];
    let next = expect_redirect(&edit(&mut browser, &path, &entered).await);
    assert!(
        element_text(&browser.get(&path).await, "buyer-price").ends_with("→ $10.00 (First, then $45.00)")
    );
    let form = browser.get(&next).await;
    let bulk_path = format!("/organizer/events/{}/bulk-edit", fixture.event);
    let preview = submit(&mut browser, &form, &bulk_path, &[]).await;
    submit(&mut browser, &preview, &bulk_path, &[("confirm", "yes")]).await;
    let copied =
        fixture.house.app.replica.catalog_cache().read().quantity_limits(fixture.other_performance).clone();
    assert_eq!((copied.tier("First"), copied.add_on("parking")), (Some(1), Some(30)));

    fixture.book(&fixture.hold(&[0]).await, "card_ok").await;
    let page = browser.get(&path).await;
    assert_eq!(element_text(&page, "stock-count"), "First: 1 sold, 0 held, 0 remaining");
    assert!(element_text(&page, "buyer-price").ends_with("→ $45.00"));
    fixture.close().await;
}
