//! Order lists and searches return what a scan of all orders would.

use std::cmp::Reverse;

use marquee_cluster::queries::indexed::Selection;
use marquee_config::Settings;
use marquee_ledger::orders::eligibility::Channel;
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::{EventId, Order, OrderId, OrganizationId};
use marquee_services::box_office::read_ledger;
use marquee_services::orders::queries::order_list::OrderFilter;
use marquee_state::catalog::Change;
use marquee_state::catalog::entity::Performance;
use marquee_state::sales_index::{KeyRange, View};
use serde_json::{Value, json};

use super::{OfficeClient, expect_str, set_up_box_office, till_path};
use crate::back_office::organizer_browser;
use crate::fixtures::sales_fixture::{ORGANIZER, STRANGER, SalesFixture};
use crate::web::pages::body_text;

const NAMES: [&str; 8] = [
    "Jörg Müller",
    "Joerg Mueller",
    "Anna Meyer-Schmidt",
    "Anna Schmidt",
    "Ana de la Cruz",
    "王小明",
    "John Johnson",
    "Joe Delacruz",
];

/// Queries, with the positions in [`NAMES`] of the people that they find.
const QUERIES: [(&str, &[usize]); 15] = [
    ("", &[0, 1, 2, 3, 4, 5, 6, 7]),
    ("guest", &[0, 1, 2, 3, 4, 5, 6, 7]),
    ("MUELLER", &[0, 1]),
    ("Müller, Jörg", &[0, 1]),
    ("J. Muller", &[0, 1]),
    ("Anna Schmidt", &[2, 3]),
    ("schmidt meyer anna", &[2]),
    ("meyerschmidt", &[2]),
    ("de la Cruz", &[4, 7]),
    ("小明", &[5]),
    ("John", &[6]),
    ("Joe", &[1, 7]),
    ("Guest3@example.org", &[3]),
    ("Nobody", &[]),
    ("?", &[]),
];

struct Random(u64);

impl Random {
    const fn below(&mut self, end: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % end
    }

    /// Returns one of `values` in a quarter of the calls.
    fn sometimes<T: Copy>(&mut self, values: &[T]) -> Option<T> {
        values.get(self.below(4 * values.len())).copied()
    }
}

fn person(number: usize) -> Value {
    json!({"name": NAMES[number], "email": format!("guest{number}@example.org")})
}

fn own_sales(show: &SalesFixture) -> Selection {
    Selection::new(Some(OrganizationId::from_owner(ORGANIZER)), [show.performance.partition()])
}

async fn list_all(
    show: &SalesFixture,
    selection: &Selection,
    filter: &OrderFilter,
    limit: usize,
) -> Vec<OrderId> {
    let mut ids = Vec::new();
    let mut cursor = None;
    loop {
        let page = show.house.app.selling.list_orders(selection, filter, cursor, limit).await;
        assert!(page.gaps.is_empty());
        ids.extend(page.orders.iter().map(|order| order.id));
        cursor = page.next;
        if cursor.is_none() {
            return ids;
        }
        assert_eq!(page.orders.len(), limit, "{filter:?}");
    }
}

/// Sells online and at the till, and cancels or transfers some tickets. Returns the orders, newest first.
async fn sell_at_random(show: &SalesFixture, clerk: &OfficeClient, random: &mut Random) -> Vec<Order> {
    let mut ids = Vec::<OrderId>::new();
    for number in 0..48 {
        let performance = [show.performance, show.other_performance][random.below(2)];
        let map = show.get(&format!("/v1/performances/{performance}/seats"), &[]).await.json();
        let areas = json!([{"area": map["areas"][0]["id"], "quantity": 1}]);
        let mut sale = person(number % NAMES.len());
        sale["performance_id"] = json!(performance);
        if random.below(4) == 0 {
            sale["selection"] = json!({"areas": areas});
            let till_transaction = clerk
                .post(&till_path(performance.office(), "/trades"), json!({"sale": sale, "tender": "cash"}))
                .await;
            ids.push(expect_str(&till_transaction["booking"]["id"]).parse().unwrap());
            continue;
        }
        sale["areas"] = areas;
        sale["payment"] = json!({"method": "card_ok"});
        let booking = show
            .post(&format!("/v1/events/{}/bookings", show.event), &[("prefer", "wait=30")], &sale)
            .await
            .json();
        let id = expect_str(&booking["id"]);
        let ticket = expect_str(&booking["tickets"][0]["id"]);
        ids.push(id.parse().unwrap());
        let (path, body) = match random.below(4) {
            0 => (format!("/v1/bookings/{id}/cancellation"), json!({"tickets": [ticket]})),
            1 => (format!("/v1/tickets/{ticket}/transfer"), person((number + 1) % NAMES.len())),
            _ => continue,
        };
        let response = show.post(&path, &[("x-order-token", expect_str(&booking["token"]))], &body).await;
        assert!(response.status.is_success(), "{response:?}");
    }
    let mut orders = read_ledger(&show.house.app.replica, |ledger| ledger.orders(&ids)).unwrap();
    orders.sort_by_key(|order| Reverse((order.placed_at_ms, order.id)));
    orders
}

#[tokio::test]
async fn filtered_pages_equal_a_scan_of_all_orders() {
    let (show, _office, _organizer, clerk) = set_up_box_office(Settings::default()).await;
    let mut random = Random(7);
    let orders = sell_at_random(&show, &clerk, &mut random).await;
    let times: Vec<u64> = orders.iter().map(|order| order.placed_at_ms).collect();
    for (words, people) in QUERIES {
        let mut filter = OrderFilter::matching(words);
        for _round in 0..if words.is_empty() { 80 } else { 10 } {
            let is_match = |order: &&Order| {
                order.people().any(|person| people.iter().any(|number| NAMES[*number] == person.name))
                    && filter.event.is_none_or(|event| event == order.event)
                    && filter.performance.is_none_or(|performance| performance == order.performance)
                    && filter.status.is_none_or(|status| status == order.status)
                    && filter.channel.is_none_or(|channel| channel == order.channel())
                    && filter.from_ms.is_none_or(|from_ms| from_ms <= order.placed_at_ms)
                    && filter.until_ms.is_none_or(|until_ms| order.placed_at_ms < until_ms)
            };
            let mut expected: Vec<OrderId> = orders.iter().filter(is_match).map(|order| order.id).collect();
            let mut listed = list_all(&show, &own_sales(&show), &filter, 1 + random.below(6)).await;
            if !words.is_empty() {
                expected.sort_unstable();
                listed.sort_unstable();
            }
            assert_eq!(listed, expected, "{filter:?}");

            filter.event = random.sometimes(&[show.event, show.event, EventId(1)]);
            filter.performance = random.sometimes(&[show.performance, show.other_performance]);
            filter.status = random.sometimes(&[
                OrderStatus::Booked,
                OrderStatus::Cancelled,
                OrderStatus::AwaitingPayment,
            ]);
            filter.channel = random.sometimes(&[Channel::Online, Channel::Counter, Channel::Reseller]);
            filter.from_ms = random.sometimes(&times);
            filter.until_ms = random.sometimes(&times);
        }
    }

    // The support desk links to the bookings beyond its first page.
    let mut browser = organizer_browser(&show.house);
    let first = browser.get("/support?q=guest").await;
    let (before, _after) = body_text(&first).split_once("\" data-testid=\"next-orders\"").unwrap();
    let second = browser.get(&before.rsplit('"').next().unwrap().replace("&#38;", "&")).await;
    let pages = [body_text(&first), body_text(&second)].concat();
    for order in &orders {
        assert_eq!(pages.matches(&format!("/organizer/orders/{}", order.id)).count(), 1, "{}", order.id);
    }
    show.close().await;
}

#[tokio::test]
async fn only_the_seller_finds_an_order_by_the_text_of_a_bank_statement() {
    let (show, office, _organizer, clerk) = set_up_box_office(Settings::default()).await;
    let hold = show.hold(&[0]).await;
    let form = json!({
        "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"},
        "email": "ada@example.com", "name": "Ada", "billing_address": "Example School\nMain Street 1",
    });
    let booking = show.post("/v1/bookings", &[("prefer", "wait=30")], &form).await.json();
    let id: OrderId = expect_str(&booking["id"]).parse().unwrap();
    let invoice = Box::pin(show.house.app.selling.issue_document(id, None)).await.unwrap().number.to_string();
    let number = expect_str(&booking["number"]);
    let strangers_sales = Selection::new(Some(OrganizationId::from_owner(STRANGER)), [office.venue()]);
    for text in [
        number.replace('-', ""),
        format!("Tickets {number} invoice {invoice}"),
        invoice.replace('-', " "),
        "example school".to_owned(),
    ] {
        let filter = OrderFilter::matching(&text);
        assert_eq!(list_all(&show, &own_sales(&show), &filter, 1).await, [id], "{text}");
        assert!(list_all(&show, &strangers_sales, &filter, 1).await.is_empty(), "{text}");
        let path = format!("offices/{office}/bookings?all_performances=true&q={}", text.replace(' ', "+"));
        assert_eq!(clerk.get(&path).await["items"][0]["id"], booking["id"], "{text}");
    }
    show.close().await;
}

#[tokio::test]
async fn only_the_seller_finds_a_reservation() {
    let (show, office, _organizer, clerk) = set_up_box_office(Settings::default()).await;
    let form = json!({"selection": {"best_available": {"quantity": 1}}, "name": "Jo Muller"});
    clerk.post(&format!("performances/{}/reservations", show.performance), form).await;
    let mut browser = organizer_browser(&show.house);
    for (performance, is_listed) in [(show.performance, true), (show.other_performance, false)] {
        let page = browser.get(&format!("/organizer/performances/{performance}/orders?q=muller")).await;
        assert_eq!(body_text(&page).contains("Jo Muller"), is_listed);
    }
    let strangers_sales = Selection::new(Some(OrganizationId::from_owner(STRANGER)), [office.venue()]);
    let filter = OrderFilter::matching("muller");
    assert!(show.house.app.selling.find_reservations(&strangers_sales, &filter).await.is_empty());
    show.close().await;
}

#[tokio::test]
async fn a_name_or_seat_is_found_a_year_after_the_performance() {
    let (show, office, _organizer, clerk) = set_up_box_office(Settings::default()).await;
    let booking = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let replica = &show.house.app.replica;
    let mut past = Performance::clone(replica.catalog_cache().read().performance(show.performance).unwrap());
    past.schedule.starts_at_ms = replica.now_ms() - 365 * 86_400_000;
    past.schedule.on_sale_until_ms = past.schedule.starts_at_ms;
    past.schedule.occupancy = None;
    replica.catalog_cache().publish([Change::Performance(past.into())]);
    assert_eq!(show.house.app.selling.search_orders("Ada", Some(ORGANIZER)).await.orders.len(), 1);
    for text in ["ada", "A1", ""] {
        let found = clerk.get(&format!("offices/{office}/bookings?all_performances=true&q={text}")).await;
        assert_eq!(found["items"][0]["id"], expect_str(&booking["id"]), "{text}");
    }
    show.close().await;
}

#[tokio::test]
async fn an_erased_order_leaves_no_term() {
    let show = SalesFixture::open().await;
    let count_terms = || {
        let index = show.house.app.replica.snapshot().unwrap().sales_index().unwrap();
        let scopes = index.scopes(View::Orders, &[show.performance.partition()], None).unwrap();
        index.scan_terms(&scopes, &KeyRange::default()).unwrap().count()
    };
    show.book(&show.hold(&[0]).await, "card_ok").await;
    assert_eq!(count_terms(), 2);
    let email = "ADA@example.com".parse().unwrap();
    let erasure = Box::pin(show.house.app.selling.erase_guest(&email)).await.unwrap();
    assert_eq!((erasure.erased.len(), count_terms()), (1, 0));
    show.close().await;
}

#[tokio::test]
async fn an_order_is_found_by_its_hold_after_a_quick_or_slow_checkout() {
    let show = SalesFixture::open().await;
    for (seat, checkout_ms) in [(0, 0), (1, 1_100)] {
        let hold = show.hold(&[seat]).await;
        tokio::time::sleep(std::time::Duration::from_millis(checkout_ms)).await;
        let booking = show.book(&hold, "card_ok").await.json();
        let state = show.house.app.replica.snapshot().unwrap();
        let index = state.sales_index().unwrap();
        let ledger = state.ledger().unwrap();
        assert!(index.is_complete().unwrap());
        let order = index.order_of_hold(&ledger, expect_str(&hold["id"]).parse().unwrap()).unwrap().unwrap();
        assert_eq!(json!(order.id), booking["id"]);
    }
    show.close().await;
}
