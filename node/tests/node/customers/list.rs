//! The customer list and marketing consent.

use std::time::Duration;

use futures_util::future::join_all;
use http_body_util::Full;
use marquee_cluster::queries::indexed::Selection;
use marquee_cluster::replica::Replica;
use marquee_ledger::OrganizationId;
use marquee_services::customers::queries::customer_list::CustomerScan;
use marquee_services::customers::queries::customers::{CustomerOrdersQuery, customer_orders};
use marquee_state::accounts::{Role, Roles, SessionId};
use serde_json::{Value, json};

use crate::back_office::signed_in_browser;
use crate::fixtures::sales_fixture::{ORGANIZER, STRANGER, SalesFixture};
use crate::fixtures::test_node::{build_request, send, with_json_body};
use crate::fixtures::three_nodes::{PerformanceOnSale, ThreeNodeCluster};
use crate::web::pages::{Browser, body_text};

async fn buy(show: &SalesFixture, email: &str, seat: usize, consent: bool) -> Value {
    let hold = show.hold(&[seat]).await;
    let body = json!({
        "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"},
        "email": email, "name": "Kim", "marketing_consent": consent,
    });
    show.post("/v1/bookings", &[("prefer", "wait=30")], &body).await.json()
}

async fn act_as_buyer(show: &SalesFixture, order: &Value, action: &str) {
    let path = format!("/v1/bookings/{}/{action}", order["id"].as_str().unwrap());
    let response =
        show.post(&path, &[("x-order-token", order["token"].as_str().unwrap())], &Value::Null).await;
    assert_eq!(response.status, 200, "{}", body_text(&response));
}

async fn list(show: &SalesFixture, query: &str) -> Value {
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    show.get(&format!("/v1/customers?{query}"), &[("authorization", &organizer)]).await.json()
}

#[tokio::test]
async fn customers_are_listed_with_their_latest_explicit_choice() {
    let show = SalesFixture::open().await;
    let first = buy(&show, "ada@example.com", 0, true).await;
    assert_eq!(first["marketing_consent"]["granted"], true);
    let second = buy(&show, "Ada@example.com", 1, false).await;
    let other = buy(&show, "bob@example.com", 2, false).await;

    let consenting = list(&show, "marketing_consent=true").await;
    assert_eq!(
        (consenting["items"].as_array().unwrap().len(), &consenting["incomplete"]),
        (1, &json!(false))
    );
    let ada = &consenting["items"][0];
    assert_eq!((&ada["email"], &ada["orders"]), (&json!("ada@example.com"), &json!(2)));
    let total = |order: &Value| order["total"]["amount"].as_i64().unwrap();
    assert_eq!(ada["net_spend"][0]["amount"], total(&first) + total(&second));
    let page = list(&show, "limit=1").await;
    assert_eq!(page["items"][0]["email"], "bob@example.com");
    let rest = list(&show, &format!("cursor={}", page["next"].as_str().unwrap())).await;
    assert_eq!(rest["items"], consenting["items"]);
    for query in ["q=ada", "q=ada&prefix=true", "q=xampl+ada"] {
        assert_eq!(list(&show, query).await["items"], consenting["items"], "{query}");
    }
    assert_eq!(list(&show, "q=xampl&limit=1").await, page);
    assert_eq!(list(&show, "q=xampl&prefix=true").await["items"], json!([]));
    let stranger = show.bearer(STRANGER, &[Role::Organizer]);
    assert_eq!(show.get("/v1/customers", &[("authorization", &stranger)]).await.json()["items"], json!([]));

    // The withdrawal outlasts the order through which it was made.
    act_as_buyer(&show, &second, "consent-withdrawal").await;
    act_as_buyer(&show, &second, "erasure").await;
    act_as_buyer(&show, &other, "erasure").await;
    let left = list(&show, "").await;
    assert_eq!(left["items"].as_array().unwrap().len(), 1);
    assert_eq!(left["items"][0]["marketing_consent"], false);

    let again = buy(&show, "ada@example.com", 3, true).await;
    let order = format!("/organizer/orders/{}", again["id"].as_str().unwrap());
    let mut staff = signed_in_browser(&show.house, ORGANIZER, &[Role::Organizer]);
    assert!(body_text(&staff.get("/organizer/customers").await).contains(&format!("{order}/customer")));
    let export = "/organizer/customers.csv?consent=yes";
    assert!(body_text(&staff.get(export).await).contains("ada@example.com,Kim,2,2,"));
    let history = staff.get(&format!("{order}/customer")).await;
    assert_eq!(body_text(&history).matches("data-testid=\"purchase\"").count(), 2);
    let withdrawal = format!("/organizer/customers/{}/consent-withdrawal", again["id"].as_str().unwrap());
    staff.submit(&history, &withdrawal, &[]).await;
    assert!(!body_text(&staff.get(export).await).contains("ada@example.com"));

    let last = buy(&show, "ada@example.com", 4, true).await;
    assert!(body_text(&staff.get(export).await).contains("ada@example.com"));
    let mut buyer = Browser::new(&show.house);
    let booking = format!("/bookings/{}", last["id"].as_str().unwrap());
    buyer.get(&format!("{booking}?key={}", last["token"].as_str().unwrap())).await;
    let page = buyer.get(&booking).await;
    buyer.submit(&page, &format!("{booking}/consent-withdrawal"), &[]).await;
    assert!(!body_text(&staff.get(export).await).contains("ada@example.com"));
}

/// Buys a seat as a guest. The e-mail address begins with the first name.
async fn buy_at(
    trio: &ThreeNodeCluster,
    on_sale: &mut PerformanceOnSale,
    name: &str,
    consent: bool,
) -> Value {
    let event = trio.town.app(1).selling.performance(on_sale.performance).unwrap().event;
    let body = json!({
        "performance_id": on_sale.performance, "seats": [on_sale.seats.remove(0)], "payment": {"method": "card_ok"},
        "email": format!("{}@example.com", name.split(' ').next().unwrap()), "name": name, "marketing_consent": consent,
    });
    let request = build_request("POST", &format!("/v1/events/{event}/bookings")).header("prefer", "wait=30");
    let response = send(trio.town.address(1), with_json_body(request, &body.to_string())).await;
    assert_eq!(response.status, 201, "{response:?}");
    response.json()
}

/// Follows the cursors, and returns each customer's name and number of orders.
async fn walk(
    replica: &Replica,
    selection: &Selection,
    words: &str,
    consent: Option<bool>,
    limit: usize,
) -> String {
    let mut rows = Vec::new();
    let mut after = None;
    loop {
        let page =
            CustomerScan::new(replica.clone(), selection.clone(), words, consent).page(after, limit).await;
        assert!(page.gaps.is_empty() && (page.next.is_none() || page.customers.len() == limit), "{page:?}");
        rows.extend(page.customers.iter().map(|customer| format!("{} {}", customer.name, customer.orders)));
        after = page.next;
        if after.is_none() {
            return rows.join(", ");
        }
    }
}

#[tokio::test]
async fn pages_of_a_common_name_skip_no_customer() {
    let show = SalesFixture::open().await;
    let map = show.get(&format!("/v1/performances/{}/seats", show.performance), &[]).await.json();
    let path = format!("/v1/events/{}/bookings", show.event);
    for number in 0..16 {
        // Two search terms alternate in the list.
        let name = if number % 7 == 0 { "Smithson" } else { "Smith" };
        let body = json!({
            "performance_id": show.performance, "areas": [{"area": map["areas"][0]["id"], "quantity": 1}],
            "payment": {"method": "card_ok"},
            "email": format!("guest{number}@example.com"), "name": format!("Guest{number} {name}"),
        });
        assert_eq!(show.post(&path, &[("prefer", "wait=30")], &body).await.status, 201);
    }
    let replica = &show.house.app.replica;
    let all = Selection::new(None, [show.performance.partition()]);
    let listed = walk(replica, &all, "smith", None, 1).await;
    assert_eq!(listed.split(", ").count(), 16);
    assert_eq!(listed, walk(replica, &all, "", None, 50).await);
    show.close().await;
}

/// Returns the status codes of the customer list, its two exports, and the two exports of the Orders tab.
async fn export_statuses(trio: &ThreeNodeCluster) -> Vec<u16> {
    let app = trio.town.app(1);
    let roles = Roles::default().with(Role::Organizer);
    let (token, _claims) = app.tokens.issue(ORGANIZER, SessionId::random(app.now_ms()), roles, app.now_ms());
    let requests =
        ["customers", "customers.csv", "customers.xlsx", "orders.csv", "orders.xlsx"].map(|file| {
            let request = build_request("GET", &format!("/organizer/{file}"))
                .header("cookie", format!("marquee_access={token}"));
            send(trio.town.address(1), request.body(Full::default()).unwrap())
        });
    join_all(requests).await.iter().map(|response| response.status.as_u16()).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn customers_of_several_groups_are_listed_once_with_all_their_orders() {
    let mut trio = ThreeNodeCluster::unreplicated().await;
    let mut venues = Vec::<PerformanceOnSale>::new();
    let mut orders = Vec::<Value>::new();
    for group in [1, 1, 3] {
        venues.push(trio.put_on_sale_in(group, 1).await);
    }
    // The e-mail addresses of Bob and B.ob have the same search term.
    for (venue, name, consent) in [
        (2, "Ada Byron", true),
        (0, "Bob King", true),
        (1, "ADA Byron", false),
        (0, "Ada King", false),
        (0, "B.ob Ray", false),
        (1, "Cy Ray", false),
        (2, "Di King", false),
        (2, "Cy Ray", false),
    ] {
        orders.push(buy_at(&trio, &mut venues[venue], name, consent).await);
    }
    let replica = trio.town.app(1).replica.clone();
    let seller = Some(OrganizationId::from_owner(ORGANIZER));
    let numbers: Vec<u32> = venues.iter().map(|on_sale| on_sale.venue.partition()).collect();
    let [all, second, remote] =
        [0_usize..3, 1..2, 2..3].map(|range| Selection::new(seller, numbers[range].iter().copied()));
    let everybody = "Cy Ray 2, Di King 1, B.ob Ray 1, Ada King 3, Bob King 1";
    for (selection, words, consent, expected) in [
        (&all, "", None, everybody),
        (&all, "@Example.com", None, everybody),
        (&all, "@example.org", None, ""),
        (&all, "", Some(true), "Ada King 3, Bob King 1"),
        (&all, "", Some(false), "Cy Ray 2, Di King 1, B.ob Ray 1"),
        (&all, "kin", None, "Di King 1, Ada King 3, Bob King 1"),
        (&all, "king", Some(false), "Di King 1"),
        (&all, "ada@example.com", None, "Ada King 3"),
        (&all, "byron", None, ""),
        (&second, "", None, "Cy Ray 1, ADA Byron 1"),
        (&second, "bob@example.com", None, ""),
        (&remote, "", Some(true), "Ada Byron 1"),
    ] {
        for limit in [1, 2, 50] {
            let listed = walk(&replica, selection, words, consent, limit).await;
            assert_eq!(listed, expected, "{words:?} with consent {consent:?} in pages of {limit}");
        }
    }

    let mut after = None;
    for expected in [3_usize, 2, 0] {
        let query = CustomerOrdersQuery::purchases("Ada@example.com", after, 1);
        let (page, _gaps) = customer_orders(&replica, &all, query).await;
        assert_eq!((page.orders.len(), &json!(page.orders[0].id)), (1, &orders[expected]["id"]));
        after = page.next;
    }
    assert_eq!(after, None);

    // A withdrawal reaches the order in the other group.
    let path = format!("/v1/bookings/{}/consent-withdrawal", orders[3]["id"].as_str().unwrap());
    let request = build_request("POST", &path).header("x-order-token", orders[3]["token"].as_str().unwrap());
    assert_eq!(send(trio.town.address(1), request.body(Full::default()).unwrap()).await.status, 200);
    assert_eq!(walk(&replica, &remote, "", Some(true), 50).await, "");

    // A purchase during an export does not move its buyer.
    let mut export = CustomerScan::new(replica.clone(), all.clone(), "", None);
    tokio::time::sleep(Duration::from_millis(2)).await;
    buy_at(&trio, &mut venues[0], "Bob King", false).await;
    let last = export.next_batch().await.unwrap().pop().unwrap();
    assert_eq!((last.name.as_str(), last.orders), ("Bob King", 1));
    assert!(export.next_batch().await.is_none());
    drop(export);

    assert_eq!(export_statuses(&trio).await, [200; 5]);
    trio.town.stop(3).await;
    assert_eq!(export_statuses(&trio).await, [200, 503, 503, 503, 503]);
    let page = CustomerScan::new(replica, all, "", None).page(None, 50).await;
    assert_eq!((page.customers.len(), Vec::from_iter(page.gaps.unreachable)), (4, vec![numbers[2]]));
    trio.close().await;
}
