//! The guest list, from the pasted lines to the door.

use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::back_office::{element_text, expect_redirect, invalid_fields, organizer_browser};
use crate::box_office::{expect_str, open_till};
use crate::fixtures::sales_fixture::{STRANGER, SalesFixture};
use crate::messaging::holder_notifications::postpone_performance;
use crate::messaging::transactional_email::{start_with_mail, wait_for_email};
use crate::web::pages::body_text;

#[tokio::test]
async fn pasted_guests_are_previewed_added_once_and_removed() {
    let show = SalesFixture::open().await;
    let (office, organizer, clerk) = open_till(&show).await;
    let mut browser = organizer_browser(&show.house);
    let here = format!("/organizer/performances/{}", show.performance);
    let at = format!("{here}/guests");
    let api = format!("performances/{}/guests", show.performance);
    let page = browser.get(&at).await;
    for (lines, status) in [("Ana +1\nBen x0", 422), ("Ana +1\nBen, 9", 409)] {
        let rejected = browser.submit(&page, &at, &[("guests", lines), ("confirm", "yes")]).await;
        assert_eq!(rejected.status, status, "{}", body_text(&rejected));
        assert_eq!(invalid_fields(&rejected).len(), usize::from(status == 422));
    }
    let table = "\tName\tPlus ones\tTable\n1\tAna\t1\t12\n2\tCy & Di";
    let undecided = browser.submit(&page, &at, &[("guests", table), ("confirm", "yes")]).await;
    assert_eq!(undecided.status, 422, "{}", body_text(&undecided));
    assert!(body_text(&undecided).contains("2 new guests · 3 tickets"), "{}", body_text(&undecided));
    assert_eq!(element_text(&undecided, "guest-doubtful"), "Check this line");
    assert_eq!(element_text(&undecided, "guest-doubt"), "This may be several guests.");
    assert!(element_text(&undecided, "guest-unread").ends_with("Table: 12"));
    assert!(element_text(&undecided, "guests-ignored").ends_with("Table"));
    let checked = organizer.post(&api, json!({"text": table, "dry_run": true})).await;
    assert_eq!([&checked["doubtful_lines"], &checked["ignored"]], [&json!([3]), &json!(["Table"])]);

    let lines = ("guests", "<b>Zoë</b> & co +1\r\n\r\n3 x Ben\r\nben\r\nBand:");
    let preview = browser.submit_once(&page, &at, &[lines]).await;
    assert!(body_text(&preview).contains("3 new guests · 6 tickets"), "{}", body_text(&preview));
    assert!(!body_text(&preview).contains("<b>Zoë"));
    assert_eq!(organizer.get(&api).await["items"], json!([]), "nothing is booked yet");
    let decided = [lines, ("line-1", "add"), ("line-5", "skip"), ("confirm", "yes")];
    let added = browser.submit(&preview, &at, &decided).await;
    assert_eq!(expect_redirect(&added), format!("{at}?added=2"));
    let changed = browser.submit_once(&page, &at, &[("guests", "Ben, 4")]).await;
    assert!(body_text(&changed).contains("Already on the list with 3 tickets"), "{}", body_text(&changed));
    let similar = browser.submit_once(&page, &at, &[("guests", "bén")]).await;
    assert_eq!(element_text(&similar, "guest-similar"), "Possible duplicate of Ben");
    let again = organizer.post(&api, json!({"guests": [{"name": "BEN"}, {"name": "Cy"}]})).await;
    assert_eq!(again["booking_ids"].as_array().unwrap().len(), 1);

    // Only staff who may search get the guest list for offline use.
    let names = format!("offices/{office}/door/names?performances={}", show.performance);
    let ben = clerk.get(&names).await["items"][0]["guests"][1].take();
    let scanner = organizer.set_up_device(office, json!({"name": "Phone", "duty": "scanner"})).await;
    assert_eq!(scanner.get(&names).await["items"][0]["guests"], Value::Null);
    assert_eq!(clerk.scan(json!({"ticket_id": ben["tickets"][0]["id"]})).await, "admitted");

    let page = browser.get(&at).await;
    assert_eq!(element_text(&page, "guests-arrived"), "Arrived: 1 of 6");
    assert!(body_text(&page).contains("Removing a guest cancels their unused tickets"));
    let booking = organizer.get(&api).await["items"][1]["booking_id"].take();
    let removal = [("booking", expect_str(&booking))];
    expect_redirect(&browser.submit(&page, &format!("{here}/guest-removal"), &removal).await);
    let ben = organizer.get(&api).await["items"][1].take();
    assert_eq!([&ben["name"], &ben["tickets"], &ben["arrived"]], [&json!("Ben"), &json!(1), &json!(1)]);

    let order = format!("/organizer/orders/{}", expect_str(&booking));
    for path in [format!("{order}/customer"), order, format!("{here}/orders"), format!("{here}/orders.csv")] {
        let page = browser.get(&path).await;
        assert!(page.status == 200 && body_text(&page).contains("Ben"), "{path}: {}", body_text(&page));
    }

    let support = show.bearer(STRANGER, &[Role::Support]);
    let request = json!({"attendee_name": "BEN", "attendee_bookings": [booking]});
    let erased = show.post("/v1/guest-erasures", &[("authorization", &support)], &request).await.json();
    assert_eq!(erased["orders"], json!([{"order_id": booking, "status": "erased", "reason": null}]));
    assert!(!organizer.get(&api).await.to_string().contains("\"Ben\""));
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_guests_with_an_email_address_get_mail_and_it_claims_no_discount() {
    let (show, catcher) = start_with_mail().await;
    let (_office, organizer, _clerk) = open_till(&show).await;
    let performance = format!("performances/{}", show.performance);
    let api = format!("{performance}/guests");
    let flood: Vec<_> =
        (0..200).map(|nth| json!({"name": format!("Guest {nth}"), "email": "ana@example.com"})).collect();
    organizer.send("POST", &api, json!({"guests": flood})).await.assert_problem(429, "message-quota");

    organizer.post(&api, json!({"text": "Ben\nAna, 2, ana@example.com"})).await;
    let tickets = wait_for_email(&catcher, "ana@example.com", "Your tickets: Harbour Lights").await;
    assert!(!tickets.contains("Discount") && !tickets.contains("$45"), "{tickets}");
    postpone_performance(&show).await;
    wait_for_email(&catcher, "ana@example.com", "New time: Harbour Lights").await;
    let mut browser = organizer_browser(&show.house);
    let preview = browser.get(&format!("/organizer/{performance}/cancellation")).await;
    assert!(body_text(&preview).contains("One order has no e-mail address"), "{}", body_text(&preview));
    assert_eq!(element_text(&preview, "unreachable-guest"), "Ben");
    let bulk_path = format!("/organizer/events/{}/bulk-edit", show.event);
    let id = show.performance.to_string();
    let fields = [("change", "cancel"), ("p", id.as_str()), ("reason", "Storm")];
    let bulk = Box::pin(browser.submit_once(&preview, &bulk_path, &fields)).await;
    assert!(body_text(&bulk).contains("contact them yourself.</p><p>Ben</p>"), "{}", body_text(&bulk));
    organizer.post(&format!("{performance}/cancellation"), json!({"reason": "Storm"})).await;
    wait_for_email(&catcher, "ana@example.com", "Performance canceled: Harbour Lights").await;
    assert_eq!(catcher.messages().len(), 3);
    let list = browser.get(&format!("/organizer/{performance}/guests")).await;
    assert_eq!(body_text(&list).matches("data-testid=\"guest\"").count(), 2, "{}", body_text(&list));
    assert!(element_text(&list, "guests-canceled").contains("were not notified"));
    show.close().await;
}
