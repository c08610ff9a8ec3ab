//! Setting tax, fees and the other sales rules on the organizer pages.

use marquee_ledger::PerformanceId;
use marquee_ledger::pricing::Percent;

use crate::back_office::{element_text, expect_redirect, invalid_fields, organizer_browser, override_fields};
use crate::fixtures::sales_fixture::SalesFixture;
use crate::fixtures::test_node::TestResponse;
use crate::web::pages::{Browser, body_text};

/// Submits the form that posts to `path` as a browser would, with the `entered` values replacing those on the page.
pub(crate) async fn submit(
    browser: &mut Browser<'_>,
    page: &TestResponse,
    path: &str,
    entered: &[(&str, &str)],
) -> TestResponse {
    let main = between(body_text(page), "<main", "</main>").unwrap();
    let form = between(main, &format!("action=\"{path}\""), "</form>").unwrap_or_else(|| panic!("{main}"));
    Box::pin(browser.submit(page, path, &override_fields(&form_fields(form), entered))).await
}

/// Returns the values of a form's markup, except those that [`Browser::submit`] adds.
pub(crate) fn form_fields(form: &str) -> Vec<(&str, &str)> {
    let mut fields = Vec::new();
    let mut select = "";
    for element in form.split('<') {
        let (tag, text) = element.split_once('>').unwrap_or_default();
        let name = between(tag, " name=\"", "\"").unwrap_or_default();
        let value = between(tag, " value=\"", "\"");
        let is_choice = tag.contains("\"checkbox\"") || tag.contains("\"radio\"");
        match tag.split(' ').next().unwrap() {
            "input" if !is_choice => fields.push((name, value.unwrap_or_default())),
            "input" if tag.ends_with(" checked") => fields.push((name, value.unwrap_or("on"))),
            "textarea" => fields.push((name, text)),
            "select" => select = name,
            "option" if tag.ends_with(" selected") => fields.push((select, value.unwrap_or_default())),
            _other => {}
        }
    }
    fields.retain(|(name, _value)| !["csrf", "request"].contains(name));
    fields
}

pub(crate) fn between<'t>(text: &'t str, start: &str, end: &str) -> Option<&'t str> {
    Some(text.split_once(start)?.1.split_once(end)?.0)
}

#[tokio::test]
async fn rules_are_previewed_saved_and_copied_to_upcoming_performances() {
    let show = Box::pin(SalesFixture::open()).await;
    let mut browser = organizer_browser(&show.house);
    let rules = |id: PerformanceId| {
        show.house.app.selling.performance_details(id).unwrap().performance.rules().clone()
    };
    let path = format!("/organizer/performances/{}/rules", show.performance);
    let form = browser.get(&path).await;

    let invalid = [
        ("tax-rate_percent", "8.87501"),
        ("fees-0-amount", "-1"),
        ("tiers-0-name", "Early bird"),
        ("tiers-0-percent_off", "10"),
        ("pay_later-days", "7"),
        ("pay_later-instructions", "IBAN 123"),
    ];
    let rejected = submit(&mut browser, &form, &path, &invalid).await;
    assert_eq!(rejected.status, 422);
    let expected =
        ["tax-rate_percent", "fees-0-name", "fees-0-amount", "tiers-0-until", "pay_later-max_tickets"];
    assert_eq!(invalid_fields(&rejected), expected);
    assert!(body_text(&rejected).contains("value=\"Early bird\""));

    let entered = [
        ("tax-rate_percent", "7,5 %"),
        ("fees-0-name", "Ticket fee"),
        ("fees-0-amount", "3.20"),
        ("fees-0-options", "online_only"),
        ("tiers-0-name", "Early bird"),
        ("tiers-0-until", "2020-01-01T12:00"),
        ("tiers-0-amount_off", "5"),
        ("group_discounts-0-name", "Groups"),
        ("group_discounts-0-min_tickets", "8"),
        ("group_discounts-0-percent_off", "15"),
        ("add_ons-0-name", "Parking pass"),
        ("add_ons-0-amount", "12"),
        ("donation-name", "New roof"),
        ("donation-note", "Thank you."),
        ("donation-suggested_amounts", "5\r\n10,50"),
        ("questions-0-label", "Meal"),
        ("questions-0-choices", "Fish\r\nVegan"),
        ("pay_later-days", "7"),
        ("pay_later-max_tickets", "20"),
        ("pay_later-instructions", "IBAN 123"),
        ("allows_exchange", "yes"),
        ("preview", "yes"),
    ];
    let preview = submit(&mut browser, &form, &path, &entered).await;
    assert!(element_text(&preview, "buyer-price").ends_with("Adult $45.00 → $48.20"));
    assert!(rules(show.performance).fees.is_empty(), "a preview saves nothing");
    let second_fee = [("fees-1-name", "Service fee"), ("fees-1-per", "order"), ("fees-1-amount", "2")];
    let warned = submit(&mut browser, &preview, &path, &second_fee).await;
    assert!(warned.status == 422 && body_text(&warned).contains("“Early bird” has already ended"));
    let digest = between(body_text(&warned), "name=\"confirmed_warnings\" value=\"", "\"").unwrap();
    let next =
        expect_redirect(&submit(&mut browser, &warned, &path, &[("confirmed_warnings", digest)]).await);
    let mut saved = rules(show.performance);
    assert_eq!(saved.tax.unwrap().rate, Percent(75_000));
    assert_eq!(saved.add_ons[0].key, "parking-pass");
    assert_eq!(saved.donation.as_ref().unwrap().suggested, [500, 1_050]);
    assert_eq!(saved.questions[0].choices, ["Fish", "Vegan"]);
    assert!(saved.fees[0].is_online_only && saved.allows_exchange && saved.pay_later.is_some());

    // Clearing a name removes that row and keeps everything else.
    let form = browser.get(&next).await;
    let next =
        expect_redirect(&submit(&mut browser, &form, &path, &[("fees-0-name", ""), ("copy", "yes")]).await);
    saved.fees.remove(0);
    assert_eq!(rules(show.performance), saved);
    assert!(body_text(&browser.get(&path).await).contains(">Thank you.</textarea>"));

    // The bulk edit copies only the rule that changed.
    let form = browser.get(&next).await;
    let path = format!("/organizer/events/{}/bulk-edit", show.event);
    let preview = submit(&mut browser, &form, &path, &[]).await;
    submit(&mut browser, &preview, &path, &[("confirm", "yes")]).await;
    let copied = rules(show.other_performance);
    assert_eq!((copied.fees, copied.tax), (saved.fees, None));
    show.close().await;
}

#[tokio::test]
async fn venue_tax_and_hidden_ticket_types_are_set_on_their_forms() {
    let show = Box::pin(SalesFixture::open()).await;
    let mut browser = organizer_browser(&show.house);
    let stored = || show.house.app.selling.performance_details(show.performance).unwrap().performance;

    let path = format!("/organizer/venues/{}", stored().venue);
    let form = browser.get(&path).await;
    let rejected = submit(&mut browser, &form, &path, &[("tax-rate_percent", "101")]).await;
    assert_eq!(invalid_fields(&rejected), ["tax-rate_percent"]);
    let warned = submit(&mut browser, &form, &path, &[("tax-rate_percent", "0.19")]).await;
    assert!(warned.status == 422 && body_text(&warned).contains("0.19% is unusual"));
    expect_redirect(
        &submit(&mut browser, &form, &path, &[("tax-rate_percent", "10"), ("tax-included", "false")]).await,
    );
    let form = browser.get(&format!("/organizer/performances/{}/rules", show.performance)).await;
    assert!(element_text(&form, "buyer-price").ends_with("Adult $45.00 → $49.50"));
    let form = browser.get(&path).await;
    expect_redirect(&submit(&mut browser, &form, &path, &[("tax-rate_percent", "")]).await);
    assert_eq!(stored().rules().tax, None);

    let path = format!("/organizer/performances/{}/edit", show.performance);
    for entered in [("needs_code", "child"), ("ticket_limit", "4")] {
        let form = browser.get(&path).await;
        expect_redirect(&submit(&mut browser, &form, &path, &[entered, ("on_sale_from", "")]).await);
        assert_eq!(stored().rules().hidden_concessions, [1]);
    }
    let form = browser.get(&path).await;
    let renamed = [("concessions[]", "Adult"), ("concessions[]", "Member"), ("table", "yes")];
    let table = submit(&mut browser, &form, &path, &renamed).await;
    expect_redirect(&submit(&mut browser, &table, &path, &[("on_sale_from", "")]).await);
    assert_eq!(stored().sale.concessions, ["adult", "Member"]);
    assert_eq!(stored().rules().hidden_concessions, [1], "a renamed ticket type still needs a code");
    show.close().await;
}
