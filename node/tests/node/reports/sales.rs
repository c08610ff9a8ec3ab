//! Sales figures, order search and refunds on the organizer pages, at every node.

use std::time::{Duration, Instant};

use http_body_util::Full;
use marquee_http::App;
use marquee_ledger::orders::order::OrderStatus;
use marquee_replication::GroupId;
use serde_json::json;

use crate::back_office::{element_text, expect_redirect, organizer_browser, override_fields, poll_page};
use crate::fixtures::sales_fixture::SalesFixture;
use crate::fixtures::test_node::{build_request, send};
use crate::fixtures::three_nodes::ThreeNodeCluster;
use crate::web::pages::{Browser, assert_page, body_text};

#[tokio::test]
async fn organizer_sees_sales_finds_orders_and_refunds_after_review() {
    let show = SalesFixture::open().await;
    let mut browser = organizer_browser(&show.house);
    let live = format!("/organizer/performances/{}", show.performance);
    let before = browser.get(&live).await;
    assert_page(&before, 200, "Harbour Lights");
    assert_eq!(
        (element_text(&before, "revenue"), element_text(&before, "free")),
        ("$0.00".to_owned(), "110".to_owned())
    );

    // Two seats for Ada, one for Ben, and one on hold.
    let ada = show.book(&show.hold(&[0, 1]).await, "card_ok").await.json();
    let ben = show.hold(&[7]).await;
    let ben = json!({
        "hold_id": ben["id"], "hold_token": ben["token"], "payment": {"method": "card_ok"},
        "email": "ben@example.org", "name": "Ben <b>Brown</b> 🎟",
    });
    let ben = show.post("/v1/bookings", &[("prefer", "wait=30")], &ben).await.json();
    show.hold(&[9]).await;
    let page = poll_page(&mut browser, &live, |page| element_text(page, "tickets-sold") == "3").await;
    assert_eq!(element_text(&page, "revenue"), "$135.00");
    assert_eq!(
        (element_text(&page, "held"), element_text(&page, "free")),
        ("1".to_owned(), "106".to_owned())
    );
    assert_eq!(element_text(&page, "admitted"), "0");
    assert_eq!(element_text(&page, "not-admitted"), "3");
    let best: Vec<_> = body_text(&page).split("data-testid=\"category\"").collect();
    assert!(
        best[1].contains("BEST") && best[1].contains(">3</td>") && best[1].contains(">$135.00</td>"),
        "{}",
        best[1]
    );
    let event = format!("/organizer/events/{}", show.event);
    let event = poll_page(&mut browser, &event, |page| element_text(page, "tickets-sold") == "3").await;
    assert_eq!(element_text(&event, "revenue"), "$135.00");
    let list =
        poll_page(&mut browser, "/organizer/events", |page| body_text(page).contains("3 tickets")).await;
    assert_eq!(element_text(&list, "revenue"), "$135.00");

    // Search by seat, name, e-mail address and id, in both the performance's list and the event's.
    let orders = format!("{live}/orders");
    let ada = ada["id"].as_str().unwrap().to_owned();
    let ben = ben["id"].as_str().unwrap().to_owned();
    let found = async |browser: &mut Browser<'_>, path: &str, q: &str| {
        let q: String = form_urlencoded::byte_serialize(q.as_bytes()).collect();
        let page = browser.get(&format!("{path}?q={q}")).await;
        assert_eq!(page.status, 200, "{}", body_text(&page));
        let ids = body_text(&page).split("data-testid=\"order\" data-id=\"").skip(1);
        ids.map(|rest| rest.split('"').next().unwrap().to_owned()).collect::<Vec<_>>()
    };
    let of_event = format!("/organizer/events/{}/orders", show.event);
    for path in [&orders, &of_event] {
        assert_eq!(found(&mut browser, path, "").await, [ada.clone(), ben.clone()]);
        assert_eq!(found(&mut browser, path, "ben@example").await, std::slice::from_ref(&ben));
        assert_eq!(found(&mut browser, path, "brown").await, std::slice::from_ref(&ben));
        assert_eq!(found(&mut browser, path, "ADA").await, std::slice::from_ref(&ada));
        assert_eq!(found(&mut browser, path, "B3").await, std::slice::from_ref(&ben));
        assert_eq!(found(&mut browser, path, "stalls row A seat 2").await, std::slice::from_ref(&ada));
        assert!(found(&mut browser, path, "nobody").await.is_empty());
        let by_number = browser.get(&format!("{path}?q={ada}")).await;
        assert_eq!(expect_redirect(&by_number), format!("/organizer/orders/{ada}"));
    }
    let listed = browser.get(&orders).await;
    assert!(body_text(&listed).contains("Ben &#60;b&#62;Brown&#60;/b&#62; 🎟"), "{}", body_text(&listed));

    // The order page shows the booking link, in case the guest has lost it.
    let at = format!("/organizer/orders/{ada}");
    let order = browser.get(&at).await;
    assert_page(
        &order,
        200,
        "Harbour Lights <span class=\"tag good\" data-testid=\"order-status\" data-status=\"booked\">Booked</span>",
    );
    let link =
        body_text(&order).split_once("id=\"booking-link\" value=\"").unwrap().1.split('"').next().unwrap();
    let link = link.split_once("/bookings/").unwrap().1;
    let guest = Browser::new(&show.house).get(&format!("/bookings/{link}")).await;
    assert_eq!(expect_redirect(&guest), format!("/bookings/{ada}"));
    assert!(body_text(&order).contains("$90.00 was paid."));

    // Refund an amount. An excessive amount is a field error, the total is shown for review, and a double
    // submission refunds once.
    let refund = format!("{at}/refund");
    let much = browser.get(&format!("{refund}?review=yes&what=amount&amount=90.01&reason=Late")).await;
    assert_eq!(much.status, 422);
    assert!(body_text(&much).contains("Up to $90.00 can be refunded."), "{}", body_text(&much));
    for (amount, words) in
        [("-1", "Enter 0 or more"), ("1.0012", "at most 2 decimal places"), ("", "Enter an amount")]
    {
        let wrong =
            browser.get(&format!("{refund}?review=yes&what=amount&amount={amount}&reason=Late")).await;
        assert!(wrong.status == 422 && body_text(&wrong).contains(words), "{amount}: {}", body_text(&wrong));
    }
    let reason = "x".repeat(501);
    let too_long = browser.get(&format!("{refund}?review=yes&what=amount&amount=10&reason={reason}")).await;
    assert!(too_long.status == 422 && body_text(&too_long).contains("fault-reason"));
    let review = browser.get(&format!("{refund}?review=yes&what=amount&amount=10&reason=Late+start")).await;
    assert_eq!(element_text(&review, "refund-total"), "$10.00");
    let goodwill = [
        ("what", "amount"),
        ("tickets", ""),
        ("amount", "10"),
        ("reason", "Late start"),
        ("expected", "1000"),
    ];
    let done = browser.submit(&review, &refund, &goodwill).await;
    assert_eq!(expect_redirect(&done), at);
    expect_redirect(&browser.submit(&review, &refund, &goodwill).await);
    let order = poll_page(&mut browser, &at, |page| {
        body_text(page).contains("data-testid=\"refund\" data-status=\"settled\"")
    })
    .await;
    assert_eq!(body_text(&order).matches("data-testid=\"refund\"").count(), 1);
    assert!(
        body_text(&order).contains("A refund of $10.00 was granted.")
            && body_text(&order).contains("Late start")
    );

    // Refund one ticket. The refund goes ahead only if its amount matches the reviewed one.
    let choose = browser.get(&refund).await;
    let ticket = body_text(&choose)
        .split_once("name=\"ticket\" value=\"")
        .unwrap()
        .1
        .split('"')
        .next()
        .unwrap()
        .to_owned();
    let review = browser.get(&format!("{refund}?review=yes&what=tickets&ticket={ticket}&reason=Ill")).await;
    assert_eq!(element_text(&review, "refund-total"), "$40.00");
    let one = [
        ("what", "tickets"),
        ("tickets", ticket.as_str()),
        ("amount", ""),
        ("reason", "Ill"),
        ("expected", "4400"),
    ];
    let shown_again = browser.submit(&review, &refund, &one).await;
    assert_eq!(
        (shown_again.status.as_u16(), element_text(&shown_again, "refund-total")),
        (409, "$40.00".to_owned())
    );
    let right = override_fields(&one, &[("expected", "4000")]);
    expect_redirect(&browser.submit(&review, &refund, &right).await);
    // The earlier goodwill refund lowered both tickets by $5.
    let review = browser.get(&format!("{refund}?review=yes&what=all&reason=Called+off")).await;
    assert_eq!(element_text(&review, "refund-total"), "$40.00");
    let page = poll_page(&mut browser, &live, |page| element_text(page, "refunded") == "$50.00").await;
    assert_eq!(
        (element_text(&page, "revenue"), element_text(&page, "tickets-sold")),
        ("$85.00".to_owned(), "2".to_owned())
    );
    show.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn every_node_shows_sales_made_at_another() {
    let trio = ThreeNodeCluster::open().await;
    let on_sale = trio.put_on_sale_in(3, 2).await;
    let wish = json!({"seats": [on_sale.seats[12]]});
    let hold = trio.send(1, "POST", &format!("/v1/performances/{}/holds", on_sale.performance), &wish).await;
    let hold = hold.json();
    let body = json!({
        "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"},
        "email": "ada@example.com", "name": "Ada Adams",
    });
    let order = trio.send(2, "POST", "/v1/bookings", &body).await.json();
    let order = order["id"].as_str().unwrap();
    // The response can precede the payment, and the index of a new venue is built in the background.
    let is_searchable = |app: &App| {
        let state = app.replica.context().replica(GroupId(3)).unwrap().snapshot().unwrap();
        let stored = state.ledger().unwrap().order(order.parse().unwrap()).unwrap();
        stored.is_some_and(|stored| stored.status == OrderStatus::Booked)
            && state.sales_index().unwrap().covers(&[on_sale.venue.partition()]).unwrap()
    };
    trio.wait_until("the order is booked and indexed", is_searchable).await;
    let event = {
        let catalog = trio.town.app(1).replica.catalog_cache().read();
        catalog.performance(on_sale.performance).unwrap().event
    };
    for node in 1..=3 {
        let page = async |path: &str| {
            let cookie = format!("marquee_access={}", trio.town.operator_token());
            let request = build_request("GET", path).header("cookie", cookie).header("accept", "text/html");
            let answer = send(trio.town.address(node), request.body(Full::default()).unwrap()).await;
            assert_eq!(answer.status, 200, "{path} at {node}: {}", body_text(&answer));
            answer
        };
        for of in [format!("performances/{}", on_sale.performance), format!("events/{event}")] {
            let orders = page(&format!("/organizer/{of}/orders?q=ada+row+2")).await;
            assert!(
                body_text(&orders).contains(&format!("data-id=\"{order}\"")),
                "{of}: {}",
                body_text(&orders)
            );
        }
        let found = page(&format!("/organizer/orders/{order}")).await;
        assert_eq!(element_text(&found, "buyer"), "Ada Adams");
        let deadline = Instant::now() + Duration::from_secs(60);
        for path in
            [format!("/organizer/performances/{}", on_sale.performance), format!("/organizer/events/{event}")]
        {
            loop {
                let counted = page(&path).await;
                let is_counted = !body_text(&counted).contains("data-testid=\"counting\"");
                if is_counted && element_text(&counted, "tickets-sold") == "1" {
                    assert_eq!(element_text(&counted, "revenue"), "$45.00");
                    break;
                }
                assert!(Instant::now() < deadline, "{path} at {node}: {}", body_text(&counted));
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        }
    }
    trio.close().await;
}
