//! A guest returns to the checkout, after a lost response or a declined payment.

use marquee_replication::GroupId;

use crate::accounts::email_verification::sign_in_browser;
use crate::checkout::redirect_reads::{CookieJar, browse};
use crate::fixtures::sales_fixture::SalesFixture;
use crate::fixtures::three_nodes::ThreeNodeCluster;
use crate::web::pages::{Browser, body_text, field_value};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_node_replays_the_checkout_form_after_a_failover() {
    let mut cluster = ThreeNodeCluster::open().await;
    let hold = format!("/performances/{}/hold", cluster.put_on_sale(1).await.performance);
    let mut jar = CookieJar::new();
    let held = browse(&cluster, 1, &mut jar, &hold, Some("quantity=1".to_owned())).await;
    let checkout = held.header("location");
    // The idempotency key must suffice, without the cookies that this page sets.
    let page = browse(&cluster, 1, &mut jar.clone(), checkout, None).await;
    let form =
        format!("request={}&email=ada%40example.org&name=Ada&method=card_ok", field_value(&page, "request"));
    let first = browse(&cluster, 1, &mut jar.clone(), checkout, Some(form.clone())).await;
    assert_eq!(first.status, 303, "{}", body_text(&first));

    cluster.town.stop(1).await;
    // A request waits only a few seconds for a leader, and an election on a busy machine can take longer.
    let is_leader = |node: u64| cluster.town.app(node).replica.context().home_client.is_leader(GroupId(1));
    cluster.town.wait_until("the group has a new leader", 2, |_app| is_leader(2) || is_leader(3)).await;
    for node in [2, 3] {
        let mut jar = jar.clone();
        let again = browse(&cluster, node, &mut jar, checkout, Some(form.clone())).await;
        assert_eq!(again.header("location"), first.header("location"), "{}", body_text(&again));
        assert_eq!(browse(&cluster, node, &mut jar, again.header("location"), None).await.status, 200);
        let stranger = browse(&cluster, node, &mut CookieJar::new(), checkout, Some(form.clone())).await;
        assert_eq!(stranger.status, 410);
    }
    cluster.close().await;
}

#[tokio::test]
async fn a_declined_attempt_is_not_listed_and_points_to_the_later_order() {
    let show = SalesFixture::open().await;
    show.sign_up("ada@example.org", "Ada").await;
    let mut browser = Box::pin(sign_in_browser(&show, "ada@example.org")).await;
    let path = format!("/performances/{}", show.performance);
    let seats = browser.get(&path).await;
    let held = browser.submit(&seats, &format!("{path}/hold"), &[("quantity", "1")]).await;
    let mut orders = Vec::new();
    for method in ["card_declined", "card_ok"] {
        let page = browser.follow(&held).await;
        let ordered = browser.submit_once(&page, held.header("location"), &[("method", method)]).await;
        orders.push(ordered.header("location").trim_start_matches("/bookings/").to_owned());
    }
    let [declined, paid] = orders.as_slice() else { panic!("{orders:?}") };

    // An account's orders are indexed in the background.
    let indexed = async { while !body_text(&browser.get("/bookings").await).contains(paid.as_str()) {} };
    tokio::time::timeout(std::time::Duration::from_secs(30), indexed).await.unwrap();
    for list in ["/bookings", "/conversations/new"] {
        let page = browser.get(list).await;
        let text = body_text(&page);
        assert!(text.contains(paid.as_str()) && !text.contains(declined.as_str()), "{list}: {text}");
    }
    let page = browser.get(&format!("/bookings/{declined}")).await;
    assert!(body_text(&page).contains("were ordered again afterward"), "{}", body_text(&page));
    show.close().await;
}

#[tokio::test]
async fn only_the_browser_that_missed_the_response_gets_the_booking() {
    let show = SalesFixture::open().await;
    // With a further payment step, the hold outlives the form.
    for method in ["card_ok", "card_two_step"] {
        let mut browser = Browser::new(&show.house);
        let path = format!("/performances/{}", show.performance);
        let seats = browser.get(&path).await;
        let held = browser.submit(&seats, &format!("{path}/hold"), &[("quantity", "1")]).await;
        let checkout = held.header("location");
        let page = browser.follow(&held).await;
        let before = browser.cookies.clone();
        let fields = [("method", method), ("email", "ada@example.org"), ("name", "Ada")];
        let first = browser.submit(&page, checkout, &fields).await;
        let after = browser.cookies.clone();

        browser.cookies = before.clone();
        assert_eq!(browser.get(checkout).await.header("location"), first.header("location"));
        assert_eq!(browser.cookies, after, "reopening the checkout");
        // A payment form makes a new token for each click.
        browser.cookies = before.clone();
        browser.submit(&page, checkout, &[("method", "card_declined")]).await;
        assert_eq!(browser.cookies, after, "submitting other values");

        browser.cookies.remove("marquee_order");
        browser.get(checkout).await;
        browser.submit(&page, checkout, &fields).await;
        assert!(!browser.cookies.contains_key("marquee_order"), "a forgotten booking stays forgotten");

        browser.cookies = before;
        browser.cookies.insert("marquee_guest".to_owned(), "stranger".to_owned());
        assert_eq!(browser.get(checkout).await.status, 410);
        browser.cookies.insert("marquee_paid".to_owned(), after["marquee_paid"].clone());
        browser.get(checkout).await;
        assert!(!browser.cookies.contains_key("marquee_order"), "the order's id grants nothing");
    }
    show.close().await;
}

#[tokio::test]
async fn declined_guests_details_are_filled_in_only_for_the_same_browser() {
    let show = SalesFixture::open().await;
    let path = format!("/performances/{}", show.performance);
    let mut previous_order = None;
    for email in ["ada@example.org", "bob@example.org"] {
        let mut browser = Browser::new(&show.house);
        browser.cookies.extend(previous_order);
        let seats = browser.get(&path).await;
        let held = browser.submit(&seats, &format!("{path}/hold"), &[("quantity", "1")]).await;
        let checkout = held.header("location");
        let page = browser.follow(&held).await;
        assert_eq!(field_value(&page, "email"), "");
        browser
            .submit(&page, checkout, &[("method", "card_declined"), ("email", email), ("name", "Guest")])
            .await;
        let retry = browser.get(checkout).await;
        assert_eq!(["email", "name"].map(|name| field_value(&retry, name)), [email, "Guest"]);
        previous_order = browser.cookies.remove_entry("marquee_paid");
    }
    show.close().await;
}
