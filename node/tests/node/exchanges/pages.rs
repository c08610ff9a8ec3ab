//! Exchanges through the pages, without JavaScript.

use marquee_http::credentials::guest_tokens::encode;
use marquee_state::accounts::Role;
use serde_json::json;

use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::web::pages::{Browser, assert_page, body_text, field_value};

#[tokio::test]
async fn a_guest_pays_the_difference_through_the_link_that_an_organizer_creates() {
    let show = Box::pin(SalesFixture::open()).await;
    let child = json!({"best_available": {"quantity": 1, "concessions": ["child"]}});
    let hold = show.post(&show.performance_path("holds"), &[], &child).await.json();
    let old = show.book(&hold, "card_ok").await.json();
    let id = old["id"].as_str().unwrap();
    let token = old["token"].as_str().unwrap();

    let mut staff = Browser::new(&show.house);
    let access = show.bearer(ORGANIZER, &[Role::Organizer]).replace("Bearer ", "");
    staff.cookies.insert("marquee_access".to_owned(), access);
    let path = format!("/organizer/orders/{id}/exchange");
    let performance = show.other_performance.to_string();
    let form = staff.get(&path).await;
    assert_page(&form, 200, "Exchange tickets");
    assert!(!body_text(&form).contains("required checked"), "a date is preselected");
    assert_eq!(staff.submit(&form, &path, &[("performance", &performance)]).await.status, 422);
    let choices = [("ticket", "0"), ("performance", performance.as_str()), ("map", "yes")];
    let chosen = staff.submit(&form, &path, &choices).await;
    let seats = staff.follow(&chosen).await;
    assert!(body_text(&seats).contains("Choose one new seat"), "{}", body_text(&seats));
    let held =
        staff.submit(&seats, chosen.header("location"), &[("where", ""), ("concession", "adult")]).await;
    let review = staff.follow(&held).await;
    assert!(body_text(&review).contains("The buyer pays $25.00"), "{}", body_text(&review));
    let hold = field_value(&review, "hold");
    assert!(body_text(&review).contains("data-testid=\"extend\""));
    let link = field_value(&review, "payment_link");
    let link = &link[link.find("/checkout/").unwrap()..];
    let mut guest = Browser::new(&show.house);
    let opened = guest.get(link).await;
    let checkout = guest.follow(&opened).await;
    assert!(body_text(&checkout).contains(">Add 24 hours</button>"), "{}", body_text(&checkout));
    let extended = staff.submit(&review, &path, &[("hold", &hold), ("extend", "yes")]).await;
    let review = staff.follow(&extended).await;
    assert!(!body_text(&review).contains("data-testid=\"extend\""));
    let checkout_path = link.split('?').next().unwrap();

    // The hold's owner is derived from the order id, which must not grant access.
    let mut stranger = Browser::new(&show.house);
    let holder = marquee_ledger::command::Secret(id.parse::<marquee_ledger::OrderId>().unwrap().0);
    stranger.cookies.insert("marquee_offer".to_owned(), encode(holder));
    assert_eq!(stranger.get(checkout_path).await.status, 410);

    let opened = guest.get(link).await;
    let checkout = guest.follow(&opened).await;
    assert!(body_text(&checkout).contains("You pay $25.00"), "{}", body_text(&checkout));
    assert!(!body_text(&checkout).contains("name=\"email\""));
    let paid = guest.submit(&checkout, checkout_path, &[("method", "card_ok")]).await;
    assert_page(&guest.follow(&paid).await, 200, "Your tickets have been exchanged");

    let opened = guest.get(&format!("/bookings/{id}?key={token}")).await;
    let replaced = guest.follow(&opened).await;
    assert_page(&replaced, 200, "Your tickets");
    assert!(body_text(&replaced).contains("data-state=\"exchanged\""));
    assert!(body_text(&replaced).contains("These tickets replace your tickets for"));
    assert!(body_text(&replaced).contains("Paid with exchanged tickets: "));
    assert!(body_text(&replaced).contains("data-testid=\"money-change\">$25.00<"));
    assert!(!body_text(&replaced).contains("Other adjustments"));
    // The exchange's own link does not open the first order, but its payment box accounts for it.
    let selling = &show.house.app.selling;
    let first = selling.order_with_receipt(id.parse().unwrap()).unwrap().unwrap().order;
    let new = selling
        .purchase(&first)
        .unwrap()
        .unwrap()
        .orders
        .into_iter()
        .find(|order| order.id != first.id)
        .unwrap();
    let mut linked = Browser::new(&show.house);
    let opened = linked.get(&format!("/bookings/{}?key={}", new.id, encode(new.secret))).await;
    let page = linked.follow(&opened).await;
    assert_page(&page, 200, "Your tickets");
    assert!(body_text(&page).contains("Original order") && !body_text(&page).contains("Other adjustments"));
    let order = staff.get(&format!("/organizer/orders/{id}")).await;
    assert!(body_text(&order).contains("data-status=\"exchanged\""));
    assert!(!body_text(&order).contains("data-status=\"cancelled\""));
    show.close().await;
}
