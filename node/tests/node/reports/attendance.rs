//! Attendance in the sales report, and the scans of a postponed performance.

use jiff::{SignedDuration, Timestamp};
use marquee_state::catalog::program_day;
use serde_json::{Value, json};

use crate::back_office::{element_text, expect_redirect, organizer_browser};
use crate::box_office::{expect_str, open_till};
use crate::fixtures::sales_fixture::SalesFixture;
use crate::messaging::holder_notifications::postpone_performance;
use crate::messaging::transactional_email::{start_with_mail, wait_for_email};
use crate::web::pages::{body_text, field_value};

#[tokio::test]
async fn no_shows_are_the_unused_valid_tickets_after_the_end() {
    let show = SalesFixture::open().await;
    let (_office, organizer, clerk) = open_till(&show).await;
    let order = show.book(&show.hold(&[0, 1, 2, 3]).await, "card_ok").await.json();
    for ticket in &order["tickets"].as_array().unwrap()[..2] {
        assert_eq!(clerk.scan(json!({"code": ticket["code"]})).await, "admitted");
    }
    let returned = json!({"tickets": [order["tickets"][0]["id"]]});
    organizer.post(&format!("bookings/{}/cancellation", expect_str(&order["id"])), returned).await;
    let figures = async |filter: String| {
        let report = organizer.get(&format!("analytics/attendance?{filter}")).await;
        let rows = report["performances"].as_array().unwrap().iter();
        Value::from_iter(rows.map(|row| json!([row["tickets"], row["admitted"], row["no_shows"]])))
    };
    assert_eq!(figures(format!("performance={}", show.performance)).await, json!([[3, 2, null]]));

    for (id, hours) in [(show.performance, 3), (show.other_performance, 4)] {
        let starts_at = Timestamp::from_second(Timestamp::now().as_second() / 60 * 60).unwrap()
            - SignedDuration::from_hours(hours);
        organizer.post(&format!("performances/{id}/reschedule"), json!({"starts_at": starts_at})).await;
    }
    assert_eq!(figures(format!("event={}", show.event)).await, json!([[3, 2, 2], [0, 0, null]]));
    assert_eq!(figures("to=2001-01-01".to_owned()).await, json!([]));
    let mut browser = organizer_browser(&show.house);
    let page = browser.get("/organizer/analytics").await;
    assert_eq!([element_text(&page, "admitted"), element_text(&page, "no-shows")], ["2", "2"]);
    let download = browser.get("/organizer/analytics.csv?per=attendance").await;
    assert!(body_text(&download).contains("Harbour Lights,3,2,2"), "{}", body_text(&download));
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn scans_of_an_earlier_date_are_undone_only_on_request() {
    let (show, catcher) = start_with_mail().await;
    let (_office, organizer, clerk) = open_till(&show).await;
    let order = show.book(&show.hold(&[0, 1]).await, "card_ok").await.json();
    let scan =
        |index: usize, is_exit: bool| json!({"code": order["tickets"][index]["code"], "is_exit": is_exit});
    for is_exit in [false, true, false] {
        clerk.scan(scan(0, is_exit)).await;
    }
    postpone_performance(&show).await;
    let email = wait_for_email(&catcher, "ada@example.com", "New time: Harbour Lights").await;
    assert!(email.contains("counts as used") && !email.contains("Your tickets stay valid"), "{email}");
    assert!(email.contains("For unused tickets:"), "{email}");
    assert_eq!(clerk.scan(scan(0, false)).await, "used");

    let mut browser = organizer_browser(&show.house);
    let here = format!("/organizer/performances/{}", show.performance);
    let at = format!("{here}/reschedule");
    let review = browser.get(&format!("{at}?review=yes&starts_at=2099-06-01T20:00")).await;
    assert!(body_text(&review).contains("1 ticket was scanned"), "{}", body_text(&review));
    assert!(body_text(&review).contains("data-testid=\"undo-scans\" checked"), "it moves to another day");
    let details = show.house.app.selling.performance_details(show.performance).unwrap();
    let day = program_day::at(&details.zone, details.performance.schedule.starts_at_ms);
    let delay = browser.get(&format!("{at}?review=yes&starts_at={day}T12:00&doors_at={day}T11:00")).await;
    assert!(body_text(&delay).contains("data-testid=\"undo-scans\">"), "{}", body_text(&delay));
    let before_ms = field_value(&review, "undo_scans");
    let confirm =
        |version| [("starts_at", "2099-06-01T20:00"), ("version", version), ("undo_scans", &*before_ms)];
    assert_eq!(browser.submit(&review, &at, &confirm("1")).await.status, 412);
    assert_eq!(clerk.scan(scan(0, false)).await, "used", "a rejected rescheduling keeps the scans");
    let review = browser.get(&format!("{at}?review=yes&starts_at=2099-06-01T20:00")).await;
    let version = field_value(&review, "version");
    expect_redirect(&browser.submit(&review, &at, &confirm(&version)).await);
    assert!(!body_text(&browser.get(&here).await).contains("earlier-scans"));

    // An offline scanner reports late.
    clerk.scan(json!({"code": order["tickets"][1]["code"], "at": "2001-01-01T00:00:00Z"})).await;
    let page = browser.get(&here).await;
    let before_ms = field_value(&page, "before_ms");
    let undo = [("before_ms", before_ms.as_str())];
    expect_redirect(&browser.submit(&page, &format!("{here}/scan-undo"), &undo).await);
    for index in [0, 1] {
        assert_eq!(clerk.scan(scan(index, false)).await, "admitted");
    }
    let undo = format!("performances/{}/door/undo", show.performance);
    let kept = organizer.post(&undo, json!({"before": "2002-01-01T00:00:00Z"})).await;
    assert_eq!(kept, json!({"undone": 0, "kept": 0}), "later scans still count");
    show.close().await;
}
