//! Changing several performances at once.

use marquee_state::accounts::Role;
use serde_json::json;

use crate::back_office::{element_text, invalid_fields, organizer_browser};
use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::web::pages::{Browser, body_text};

/// Submits a page's hidden fields together with `entered`.
async fn submit(
    browser: &mut Browser<'_>,
    page: &TestResponse,
    path: &str,
    entered: &[(&str, &str)],
) -> TestResponse {
    let main = body_text(page).split_once("<main").unwrap().1.split_once("</main>").unwrap().0;
    let hidden = main.split("<input type=\"hidden\" name=\"").skip(1).map(|rest| {
        let (name, rest) = rest.split_once("\" value=\"").unwrap();
        (name, rest.split('"').next().unwrap())
    });
    let mut fields: Vec<_> = hidden.filter(|(name, _)| !["csrf", "request"].contains(name)).collect();
    fields.extend_from_slice(entered);
    browser.submit(page, path, &fields).await
}

#[tokio::test]
async fn changes_are_previewed_applied_once_and_skip_edited_performances() {
    let show = SalesFixture::open().await;
    let mut browser = organizer_browser(&show.house);
    let first = show.performance;
    let second = show.other_performance;
    let path = format!("/organizer/events/{}/bulk-edit", show.event);
    let upcoming = |change: &str| format!("{path}?upcoming=yes&change={change}");
    let outcomes = |page: &TestResponse| {
        [first, second].map(|id| {
            let mark = format!("data-id=\"{id}\" data-outcome=\"");
            let rest = body_text(page).split_once(&mark).unwrap_or_else(|| panic!("{}", body_text(page))).1;
            rest.split('"').next().unwrap().to_owned()
        })
    };
    let stored = || show.house.app.selling.performance_details(first).unwrap().performance;
    let confirm = [("confirm", "yes")];
    let before = stored();
    assert_eq!(browser.get(&path).await.status, 422, "nothing is selected");

    let form = browser.get(&upcoming("prices")).await;
    let invalid = submit(&mut browser, &form, &path, &[("price-0-0", "much")]).await;
    assert_eq!(invalid_fields(&invalid), ["price-0-0"]);
    let prices = submit(&mut browser, &form, &path, &[("price-0-0", "50")]).await;
    assert!(body_text(&prices).contains("$45.00 → $50.00"), "{}", body_text(&prices));
    assert_eq!(stored(), before, "a preview changes nothing");

    // The second performance is edited between the preview of the prices and its confirmation.
    let form = browser.get(&format!("{path}?change=policy&p={second}")).await;
    let policy = submit(&mut browser, &form, &path, &[("fee_percent", "10")]).await;
    submit(&mut browser, &policy, &path, &confirm).await;
    let edited = show.house.app.selling.performance_details(second).unwrap().performance;
    assert_eq!(edited.sale.refund.share_basis_points, 9_000);
    for _repetition in 0..2 {
        assert_eq!(outcomes(&submit(&mut browser, &prices, &path, &confirm).await), ["done", "skipped"]);
    }
    let mut expected = (*before.sale).clone();
    expected.prices.iter_mut().find(|price| price.amount == 4_500).unwrap().amount = 5_000;
    assert_eq!(*stored().sale, expected);
    assert_eq!(stored().stamp.version, before.stamp.version + 1);

    // Kills are copied from the second performance's hall, unless a seat is sold.
    show.book(&show.hold(&[0]).await, "card_ok").await;
    let source = second.to_string();
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let seats = show.get(&format!("/v1/performances/{second}/seats"), &[]).await.json();
    for (seat, planned, applied) in [(1, "planned", "done"), (0, "skipped", "skipped")] {
        let kill = json!({"seats": [seats["seats"][seat]["id"]], "reason": "Press"});
        let kills = format!("/v1/performances/{second}/kills");
        assert_eq!(show.post(&kills, &[("authorization", bearer.as_str())], &kill).await.status, 204);
        let form = browser.get(&upcoming("kills")).await;
        let preview =
            submit(&mut browser, &form, &path, &[("source", source.as_str()), ("reason", "Press")]).await;
        assert_eq!(outcomes(&preview), [planned, "skipped"]);
        for _repetition in 0..2 {
            assert_eq!(
                outcomes(&submit(&mut browser, &preview, &path, &confirm).await),
                [applied, "skipped"]
            );
        }
    }
    let kills = show.get(&show.performance_path("kills"), &[("authorization", bearer.as_str())]).await.json();
    assert_eq!(kills["items"][0]["seats"], json!([show.seat_id(1).await]));

    let form = browser.get(&upcoming("cancel")).await;
    let preview = submit(&mut browser, &form, &path, &[("reason", "Flood")]).await;
    assert_eq!(element_text(&preview, "bulk-refunds"), "Orders: 1 · Tickets: 1 · To be refunded: $50.00");
    for _repetition in 0..2 {
        assert_eq!(outcomes(&submit(&mut browser, &preview, &path, &confirm).await), ["done", "done"]);
    }
    assert_eq!(stored().cancelled_because, "Flood");
    show.close().await;
}
