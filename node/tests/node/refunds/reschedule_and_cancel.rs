//! Rescheduling and cancelling performances, with a preview of the affected orders.

use crate::back_office::{element_text, expect_redirect, invalid_fields, organizer_browser, poll_page};
use crate::fixtures::sales_fixture::SalesFixture;
use crate::web::pages::{Browser, assert_page, body_text, field_value};

#[tokio::test]
async fn affected_orders_are_previewed_before_rescheduling_or_cancelling() {
    let show = SalesFixture::open().await;
    let mut browser = organizer_browser(&show.house);
    show.book(&show.hold(&[0, 1]).await, "card_ok").await;
    show.book(&show.hold(&[5]).await, "card_ok").await;
    show.hold(&[9]).await;
    let here = format!("/organizer/performances/{}", show.performance);
    let before = show.get(&format!("/v1/performances/{}", show.performance), &[]).await.json();

    // Once tickets are sold, the edit form no longer offers the start time.
    let edit = browser.get(&format!("{here}/edit")).await;
    assert!(
        !body_text(&edit).contains("name=\"starts_at\"")
            && body_text(&edit).contains("data-testid=\"reschedule-link\"")
    );

    let at = format!("{here}/reschedule");
    let ask = async |browser: &mut Browser<'_>, start: &str| {
        browser.get(&format!("{at}?review=yes&starts_at={start}&doors_at=&on_sale_until=")).await
    };
    for (start, words) in [
        ("2021-01-01T20%3A00", "is in the past"),
        ("2099-03-08T02%3A30", "the clocks go forward"),
        ("soon", "Enter a date and time"),
        ("", "Enter a date and time"),
    ] {
        let wrong = ask(&mut browser, start).await;
        assert!(wrong.status == 422 && body_text(&wrong).contains(words), "{start}: {}", body_text(&wrong));
        assert_eq!(invalid_fields(&wrong), ["starts_at"]);
    }
    let preview = ask(&mut browser, "2099-06-01T20%3A00").await;
    assert_eq!(
        (element_text(&preview, "affected-orders"), element_text(&preview, "affected-tickets")),
        ("2".to_owned(), "3".to_owned())
    );
    assert_eq!(
        element_text(&preview, "affected-money"),
        "$135.00",
        "buyers who cannot attend get a full refund"
    );
    let unchanged = show.get(&format!("/v1/performances/{}", show.performance), &[]).await.json();
    assert_eq!(unchanged["version"], before["version"], "a preview changes nothing");
    let confirm =
        [("starts_at", "2099-06-01T20:00"), ("doors_at", ""), ("on_sale_until", ""), ("version", "1")];
    let moved = browser.submit(&preview, &at, &confirm).await;
    assert_eq!(expect_redirect(&moved), format!("{here}?done=rescheduled"));
    let after = show.get(&format!("/v1/performances/{}", show.performance), &[]).await.json();
    assert_eq!(after["local_starts_at"], "2099-06-01T20:00:00");
    let same = ask(&mut browser, "2099-06-01T20%3A00").await;
    assert_page(&same, 422, "Reschedule");
    assert!(body_text(&same).contains("already has these times"), "{}", body_text(&same));
    let again = ask(&mut browser, "2099-06-02T20%3A00").await;
    let stale = browser.submit(&again, &at, &confirm).await;
    assert_page(&stale, 412, "Reschedule");

    let at = format!("{here}/cancellation");
    let preview = browser.get(&at).await;
    assert_page(&preview, 200, "Cancel this performance");
    assert_eq!(
        (element_text(&preview, "affected-orders"), element_text(&preview, "affected-tickets")),
        ("2".to_owned(), "3".to_owned())
    );
    assert_eq!(element_text(&preview, "affected-money"), "$135.00", "a full refund regardless of the policy");
    let version = field_value(&preview, "version");
    let silent = browser.submit(&preview, &at, &[("version", &version), ("reason", " ")]).await;
    assert_page(&silent, 422, "Cancel this performance");
    assert_eq!(invalid_fields(&silent), ["reason"]);
    let rejected = [("version", version.as_str()), ("reason", "The soprano <i>lost</i> her voice 😷.")];
    let off = browser.submit(&preview, &at, &rejected).await;
    assert_eq!(expect_redirect(&off), format!("{here}?done=cancelled"));
    assert_eq!(expect_redirect(&browser.submit(&preview, &at, &rejected).await), off.header("location"));
    let page = poll_page(&mut browser, &here, |page| {
        body_text(page).contains("data-testid=\"cancelled\" data-done=\"true\"")
    })
    .await;
    assert!(body_text(&page).contains("The soprano &#60;i&#62;lost&#60;/i&#62; her voice 😷."));
    assert_eq!(
        (element_text(&page, "refunded"), element_text(&page, "revenue")),
        ("$135.00".to_owned(), "$0.00".to_owned())
    );
    assert_eq!(
        expect_redirect(&browser.get(&at).await),
        here,
        "the form redirects once the performance is cancelled"
    );
    show.close().await;
}
