//! Staff find a purchase as one row, and open it as a whole.

use marquee_config::Settings;
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::{OfficeId, Order, OrderId};
use marquee_services::customers::queries::customers::{CustomerOrdersQuery, customer_orders};
use marquee_services::orders::queries::order_list::OrderFilter;
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use super::{OfficeClient, expect_str, set_up_box_office, till_path};
use crate::back_office::organizer_browser;
use crate::checkout::page::assert_shows;
use crate::fixtures::sales_fixture::SalesFixture;
use crate::packages::till::{season, subscribe};
use crate::support::conversations::staff_browser;
use crate::web::pages::body_text;

/// Two season tickets of Ada, each for two dates. The older one has its first date canceled and its second one exchanged.
struct Subscriptions {
    show: SalesFixture,
    office: OfficeId,
    clerk: OfficeClient,
    /// The canceled booking, the exchanged one and its replacement.
    older: [Value; 3],
    newer: Value,
}

async fn set_up() -> Subscriptions {
    let (show, office, organizer, clerk) = Box::pin(set_up_box_office(Settings::default())).await;
    let (dates, series) = season(&show, &organizer, 2098).await;
    let package = organizer.post("packages", series).await;
    let mut older = subscribe(&organizer.anonymous(), &package).await;
    let newer = subscribe(&organizer.anonymous(), &package).await;
    let till_transactions = till_path(office, "/trades");
    let returned = |booking: &Value| json!({"booking_id": booking["id"], "reason": "Travel"});
    organizer.post(&format!("bookings/{}/cancellation", expect_str(&older[0]["id"])), json!({})).await;
    let sale = json!({"performance_id": dates[1], "selection": {"best_available": {"quantity": 1}}});
    let exchange =
        json!({"is_exchange": true, "sale": sale, "return": returned(&older[1]), "tender": "cash"});
    let replacement = organizer.post(&till_transactions, exchange).await["booking"].take();
    Subscriptions { show, office, clerk, older: [older[0].take(), older[1].take(), replacement], newer }
}

fn id_of(booking: &Value) -> OrderId {
    expect_str(&booking["id"]).parse().unwrap()
}

#[tokio::test]
async fn each_purchase_is_on_one_page_of_every_search() {
    let Subscriptions { show, office, clerk, older, newer } = Box::pin(set_up()).await;
    let selling = &show.house.app.selling;
    let selection = selling.seller_selection(None);
    let both = [id_of(&newer[0]), id_of(&older[0])];
    let own_number = marquee_ledger::BookingNumber::from(id_of(&older[2])).to_string();
    for (words, status, expected) in [
        ("", None, &both[..]),
        ("ada", None, &both[..]),
        ("ada@example.com", None, &both[..]),
        ("", Some(OrderStatus::Booked), &[both[1], both[0]][..]),
        ("ada", Some(OrderStatus::Cancelled), &both[1..]),
        (own_number.as_str(), None, &both[1..]),
    ] {
        let mut filter = OrderFilter::matching(words);
        filter.status = status;
        filter.is_per_purchase = true;
        let mut found = Vec::new();
        let mut cursor = None;
        for _row in expected {
            let page = selling.list_orders(&selection, &filter, cursor, 1).await;
            found.extend(page.orders.iter().map(Order::purchase_id));
            cursor = page.next;
        }
        assert_eq!((found.as_slice(), cursor), (expected, None), "{filter:?}");
    }

    let mut after = None;
    for expected in both {
        let query = CustomerOrdersQuery::purchases("ada@example.com", after, 1).per_purchase();
        let (page, _gaps) = customer_orders(&show.house.app.replica, &selection, query).await;
        assert_eq!(page.orders[0].id, expected);
        after = page.next;
    }
    assert_eq!(after, None);

    // The till lists a purchase at its next date with valid tickets.
    let search = format!("offices/{office}/bookings?q=ada&all_performances=true");
    assert_eq!(clerk.get(&search).await["items"].as_array().unwrap().len(), 5);
    let first = clerk.get(&format!("{search}&per_purchase=true&limit=1")).await;
    assert_eq!(first["items"][0]["id"], newer[0]["id"]);
    let rest = clerk.get(&format!("{search}&per_purchase=true&cursor={}", expect_str(&first["next"]))).await;
    assert_eq!(rest["items"].as_array().unwrap().len(), 1);
    assert_eq!(rest["items"][0]["id"], older[2]["id"]);
    let purchase = &rest["items"][0]["purchase_details"];
    assert_eq!(purchase["title"], "Fridays");
    assert_eq!(purchase["number"], older[0]["number"]);
    let items = purchase["items"].as_array().unwrap();
    let states: Vec<&str> = items.iter().map(|item| expect_str(&item["state_text"])).collect();
    assert_eq!(states, ["Booked", "Canceled", "Exchanged"]);
    // The replacement's tickets show the purchase's number, by which the door of their performance finds them.
    assert_eq!(older[2]["number"], older[0]["number"]);
    let [number, date] = ["number", "performance_id"].map(|field| expect_str(&older[2][field]));
    let at_door = clerk.get(&format!("offices/{office}/bookings?q={number}&performance_id={date}")).await;
    let found: Vec<OrderId> = at_door["items"].as_array().unwrap().iter().map(id_of).collect();
    assert!(found.contains(&id_of(&older[2])) && found.last() == Some(&id_of(&older[0])), "{at_door}");
    let misheard = clerk.get(&format!("offices/{office}/bookings?q=adda&all_performances=true")).await;
    let similar: Vec<&Value> =
        misheard["similar"].as_array().unwrap().iter().map(|found| &found["id"]).collect();
    assert!(similar.contains(&&older[2]["id"]), "{misheard}");
    show.close().await;
}

#[tokio::test]
async fn every_booking_opens_the_whole_purchase() {
    let Subscriptions { show, older, .. } = Box::pin(set_up()).await;
    let [canceled, exchanged, current] = older.each_ref().map(id_of);
    let mut seller = organizer_browser(&show.house);
    let mut agent = staff_browser(&show, &[Role::Support]);
    let customer = format!("/organizer/orders/{exchanged}/customer");
    for path in ["/organizer/orders", "/organizer/search?q=ada", &customer, "/support?q=ada"] {
        let browser = if path.starts_with("/support") { &mut agent } else { &mut seller };
        let page = browser.get(path).await;
        // A customer's page has one list of season tickets and one of purchases.
        for list in body_text(&page).split("data-testid=\"purchases\"") {
            assert_eq!(list.matches("Fridays").count(), 2, "{path}: {list}");
        }
        assert_shows(&page, 200, &["Season ticket · 2 dates · 1 canceled", &format!("/orders/{current}\"")]);
    }
    for (root, browser) in [("/organizer", &mut seller), ("/support", &mut agent)] {
        for id in [canceled, exchanged, current] {
            let page = browser.get(&format!("{root}/orders/{id}")).await;
            let text = body_text(&page);
            let items = text.split("data-testid=\"purchase-item\" data-id=\"").skip(1);
            let listed: Vec<OrderId> =
                items.map(|rest| rest.split('"').next().unwrap().parse().unwrap()).collect();
            assert_eq!(listed, [current, canceled, exchanged]);
            let links =
                [format!("{root}/orders/{current}/refund\""), format!("{root}/orders/{current}/transfer\"")];
            assert_shows(
                &page,
                200,
                &["order-status\" data-status=\"booked", "refund?what=remaining", &links[0], &links[1]],
            );
            assert_eq!(text.matches("data-testid=\"transfer-link\"").count(), 1);
            assert!(!text.contains("Buyer can cancel"), "{text}");
        }
    }
    show.close().await;
}
