//! The buyer's page for a whole purchase, and the purchase's row in "My bookings".

use marquee_http::credentials::guest_tokens;
use marquee_ledger::{BookingNumber, Order, OrderId};
use marquee_services::orders::account_lists::OrderFilter;
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::back_office::organizer_browser;
use crate::checkout::baskets::{add_play, hold, purchase};
use crate::checkout::page::assert_shows;
use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::gift_cards::sales::pdf_text;
use crate::web::pages::{Browser, assert_page, body_text, field_value};

/// Two seats in the series "Fridays", which Ada bought as a guest: Hamlet, Medea and Faust, in this sequence.
pub(crate) struct Subscription<'s> {
    show: &'s SalesFixture,
    pub(crate) orders: Vec<Order>,
}

impl<'s> Subscription<'s> {
    pub(crate) async fn buy(show: &'s SalesFixture) -> Self {
        let mut performances = Vec::new();
        for (title, day) in [("Hamlet", 1), ("Medea", 2), ("Faust", 3)] {
            let path = Box::pin(add_play(show, title, day, json!({}))).await;
            performances.push(path.trim_start_matches("/performances/").to_owned());
        }
        let prices = json!([{"category": "best", "concession": "adult", "amount": 9_000}]);
        let series = json!({"name": "Fridays", "performance_ids": performances, "prices": prices});
        let package = as_seller(show, "/v1/packages", &series).await;
        let seats = json!({"best_available": {"quantity": 2}});
        let choice = json!({"performances": [{"performance_id": performances[0], "selection": seats}]});
        let held =
            show.post(&format!("/v1/packages/{}/holds", text(&package["id"])), &[], &choice).await.json();
        let holds = held["holds"].as_array().unwrap().iter();
        let holds: Vec<Value> =
            holds.map(|hold| json!({"hold_id": hold["id"], "hold_token": hold["token"]})).collect();
        let mut orders = buy(show, &holds, &[]).await;
        show.house.app.selling.sort_by_start(&mut orders);
        Self { show, orders }
    }

    pub(crate) async fn cancel_performance(&self, position: usize) {
        let path = format!("/v1/performances/{}/cancellation", self.orders[position].performance);
        as_seller(self.show, &path, &json!({"reason": "Storm"})).await;
    }

    /// Gives the purchase to Bo.
    pub(crate) async fn change_buyer(&self, position: usize) {
        let mut staff = organizer_browser(&self.show.house);
        let path = format!("/organizer/orders/{}/buyer", self.orders[position].id);
        let [name, email, kind, reason] =
            [("name", "Bo"), ("email", "bo@example.com"), ("kind", "handover"), ("reason", "Gift")];
        let form = staff.get(&path).await;
        let review = Box::pin(staff.submit(&form, &path, &[name, email, kind, reason])).await;
        let seen = field_value(&review, "seen");
        let done =
            Box::pin(staff.submit(&review, &path, &[name, email, kind, reason, ("seen", &seen)])).await;
        assert_shows(&done, 303, &[]);
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is not a string"))
}

fn read_order(show: &SalesFixture, booking: &Value) -> Order {
    show.house.app.selling.order_with_receipt(text(&booking["id"]).parse().unwrap()).unwrap().unwrap().order
}

async fn as_seller(show: &SalesFixture, path: &str, body: &Value) -> Value {
    let seller = show.bearer(ORGANIZER, &[Role::Organizer]);
    let response = Box::pin(show.post(path, &[("authorization", &seller)], body)).await;
    assert!(response.status.is_success(), "{response:?}");
    response.json()
}

async fn buy(show: &SalesFixture, holds: &[Value], headers: &[(&str, &str)]) -> Vec<Order> {
    let body = purchase(&holds.iter().collect::<Vec<_>>(), "card_ok");
    let headers = [headers, &[("prefer", "wait=30")][..]].concat();
    let bought = Box::pin(show.post("/v1/purchases", &headers, &body)).await;
    assert_eq!(bought.status, 201, "{bought:?}");
    bought.json()["bookings"].as_array().unwrap().iter().map(|booking| read_order(show, booking)).collect()
}

/// Exchanges all tickets of an order for other seats at its performance.
async fn exchange(show: &SalesFixture, order: &Order) -> Order {
    let form = json!({"selection": {"best_available": {"quantity": order.tickets.len()}}});
    let hold = as_seller(show, &format!("/v1/bookings/{}/exchanges", order.id), &form).await;
    let checkout = json!({"hold_id": hold["id"], "hold_token": hold["token"]});
    read_order(show, &show.post("/v1/bookings", &[], &checkout).await.json())
}

/// Opens the guest link of an order.
pub(crate) async fn open_link(browser: &mut Browser<'_>, order: &Order) -> TestResponse {
    let link = format!("/bookings/{}?key={}", order.id, guest_tokens::encode(order.secret));
    let opened = Box::pin(browser.get(&link)).await;
    let page = Box::pin(browser.follow(&opened)).await;
    // A real browser sends this cookie only below the order's path.
    browser.cookies.remove("marquee_order");
    page
}

fn listed_orders(page: &TestResponse) -> Vec<OrderId> {
    let items = body_text(page).split("data-order=\"").skip(1);
    items.map(|item| item.split('"').next().unwrap().parse().unwrap()).collect()
}

fn count(page: &TestResponse, test_id: &str) -> usize {
    body_text(page).matches(&format!("data-testid=\"{test_id}\"")).count()
}

#[tokio::test]
async fn a_link_opens_the_items_that_its_token_entitles_to() {
    let show = Box::pin(SalesFixture::open()).await;
    let subscription = Box::pin(Subscription::buy(&show)).await;
    let [hamlet, medea, faust] = &subscription.orders[..] else { panic!("three orders") };
    subscription.cancel_performance(0).await;
    let moved = Box::pin(exchange(&show, faust)).await;

    let mut ada = Browser::new(&show.house);
    let page = open_link(&mut ada, hamlet).await;
    assert_page(&page, 200, "Fridays");
    assert_shows(&page, 200, &["data-testid=\"order-status\" data-status=\"booked\""]);
    assert_eq!(listed_orders(&page), [medea.id, moved.id, hamlet.id, faust.id]);
    assert_eq!([count(&page, "qr"), count(&page, "series-code"), count(&page, "money")], [4, 2, 1]);
    assert_shows(&page, 200, &["in this booking, except: Faust", "Only for Medea"]);
    let pdf = pdf_text(&ada.get(&format!("/bookings/{}/tickets.pdf", hamlet.id)).await);
    assert!(pdf.contains("Medea") && pdf.contains("Faust"), "{pdf}");
    let numbers = [moved.purchase_id(), moved.id].map(|id| BookingNumber::from(id).to_string());
    assert_shows(&page, 200, &[&format!("data-testid=\"booking-number\">{}<", numbers[0])]);
    assert!(pdf.contains(&numbers[0]) && !pdf.contains(&numbers[1]), "{pdf}");

    // The exchange has another path and another token.
    let transfer = format!("/bookings/{}/tickets/1/transfer", moved.id);
    let offered =
        Box::pin(ada.submit(&page, &transfer, &[("name", "Cy"), ("email", "cy@example.com")])).await;
    let page = ada.follow(&offered).await;
    assert_eq!([listed_orders(&page).len(), count(&page, "qr"), count(&page, "offer")], [4, 3, 1]);
    let list = ada.get("/bookings").await;
    assert_shows(&list, 200, &["Fridays", "2 performances · 4 tickets", "Dec 2, 2099"]);
    assert_eq!([count(&list, "booking-card"), count(&list, "past-bookings")], [1, 0]);

    let mut other = Browser::new(&show.house);
    let page = open_link(&mut other, &moved).await;
    assert_eq!(listed_orders(&page), [moved.id]);
    assert_eq!([count(&page, "qr"), count(&page, "partial-purchase")], [1, 1]);
    assert!(!body_text(&page).contains(&guest_tokens::encode(hamlet.secret)));
    assert_eq!(other.get(&format!("/bookings/{}", medea.id)).await.status, 404);

    let mut member = Browser::new(&show.house);
    let secret = show.house.app.selling.member_link_token(medea, ORGANIZER).unwrap();
    let page = open_link(&mut member, &Order { secret, ..medea.clone() }).await;
    assert_eq!(listed_orders(&page), [medea.id, hamlet.id, faust.id]);
    assert!(!body_text(&page).contains(&guest_tokens::encode(medea.secret)));
    assert_eq!(count(&member.get("/bookings").await, "booking-card"), 0);

    subscription.change_buyer(1).await;
    assert_eq!(ada.get(&format!("/bookings/{}", medea.id)).await.status, 404);
    show.close().await;
}

#[tokio::test]
async fn an_accounts_purchase_is_whole_and_on_one_page_of_its_list() {
    let show = Box::pin(SalesFixture::open()).await;
    let bearer = show.sign_up("ada@example.com", "Ada").await;
    let mut holds = Vec::new();
    for performance in [show.performance, show.other_performance, show.performance] {
        holds.push(hold(&show, &format!("/performances/{performance}")).await);
    }
    let basket = buy(&show, &holds[..2], &[("authorization", &bearer)]).await;
    let single = buy(&show, &holds[2..], &[("authorization", &bearer)]).await;
    Box::pin(exchange(&show, &basket[1])).await;

    let selling = &show.house.app.selling;
    let account = single[0].buyer.account.unwrap();
    let mut pages = Vec::new();
    let mut before = None;
    for _page in 0..4 {
        let mut page = selling.list_account_orders(account, OrderFilter::Any, before, 1).await.unwrap();
        let purchases = selling.account_purchases(&mut page, account, before).await.unwrap();
        pages.push(purchases.iter().map(|orders| (orders[0].id, orders.len())).collect::<Vec<_>>());
        before = page.next;
    }
    assert_eq!(pages, [vec![(basket[0].id, 3)], vec![(single[0].id, 1)], vec![], vec![]]);
    show.close().await;
}
