//! Public pages: the node's cache, the headers for CDNs, and forms without a CSRF token.

use http_body_util::Full;
use marquee_cluster::load::WorkClass;
use marquee_state::catalog::Action;
use serde_json::json;

use crate::fixtures::sales_fixture::{SalesFixture, create_in_catalog, event_facts};
use crate::fixtures::test_node::build_request;
use crate::operations::administration::create_and_sign_in;
use crate::web::pages::{Browser, body_text, field_value};

#[tokio::test]
async fn guests_share_a_page_until_the_catalog_changes() {
    let show = SalesFixture::open().await;
    // Overload extends the lifetime of entries, so the test does not depend on timing.
    show.house.app.replica.context().load.shed_up_to(Some(WorkClass::Browsing));
    let path = format!("/performances/{}", show.performance);
    // Each rendering has a new random `request` value.
    let (first, second) = tokio::join!(show.get(&path, &[]), show.get(&path, &[]));
    assert_ne!(field_value(&first, "request"), "");
    assert_eq!(first.body, second.body);
    assert_eq!(first.header("cache-control"), "public, max-age=0, must-revalidate");
    assert_eq!(first.header("vary"), "accept-encoding, accept-language, cookie");
    assert_eq!([first.header("set-cookie"), first.header("ratelimit")], ["", ""]);
    assert!(body_text(&first).contains("<meta name=\"csrf-token\" content=\"\">"));
    assert!(body_text(&first).contains("name=\"csrf\" value=\"\""));

    let tracked = show.get(&path, &[("cookie", "_ga=1; city=München")]).await;
    assert_eq!(tracked.header("cache-control"), first.header("cache-control"));
    let returning = [("cookie", "marquee_guest=x; marquee_lang=en"), ("sec-fetch-site", "none")];
    let returning = show.get(&path, &returning).await;
    assert_eq!((&returning.body, returning.header("cache-control")), (&first.body, "private, no-cache"));
    let in_browser = show.get(&path, &[("accept-encoding", "gzip, deflate, br, zstd")]).await;
    assert_eq!(in_browser.header("content-encoding"), "zstd");
    assert_eq!(zstd::decode_all(&in_browser.body[..]).unwrap(), first.body.to_vec());
    let compressed = show.get(&path, &[("accept-encoding", "gzip")]).await;
    assert_eq!(
        [compressed.header("content-encoding"), compressed.header("etag")],
        ["gzip", first.header("etag")]
    );
    assert!(body_text(&show.get(&path, &[("accept-language", "de")]).await).contains("<html lang=\"de\""));

    create_in_catalog(&show.house, Action::CreateEvents { events: vec![(None, event_facts())] }).await;
    assert_ne!(show.get(&path, &[]).await.body, first.body);

    show.house.app.replica.context().load.shed_up_to(None);
    let session =
        format!("marquee_access={}", create_and_sign_in(&show.house, "ann@example.com", None).await);
    let personal = show.get(&path, &[("cookie", &format!("city=München; {session}"))]).await;
    assert_eq!(personal.header("cache-control"), "private, no-cache");
    assert!(body_text(&personal).contains("data-testid=\"account-link\""));
    show.close().await;
}

#[tokio::test]
async fn form_without_a_token_is_judged_by_its_origin() {
    let show = SalesFixture::open().await;
    let session =
        format!("marquee_access={}", create_and_sign_in(&show.house, "ann@example.com", None).await);
    for (cookie, site, origin, status) in [
        ("", "", "", 303),
        ("marquee_guest=x", "", "", 303),
        (session.as_str(), "", "", 403),
        (session.as_str(), "same-origin", "", 303),
        (session.as_str(), "", "http://localhost", 303),
        (session.as_str(), "same-site", "http://blog.localhost", 403),
        ("", "cross-site", "https://other.example", 403),
        ("", "", "http://localhost:81", 403),
        ("", "", "null", 403),
    ] {
        let mut request =
            build_request("POST", "/language").header("content-type", "application/x-www-form-urlencoded");
        for (name, value) in [("cookie", cookie), ("sec-fetch-site", site), ("origin", origin)] {
            if !value.is_empty() {
                request = request.header(name, value);
            }
        }
        let answer = show.house.send(request.body(Full::from("lang=de".to_owned())).unwrap()).await;
        assert_eq!(answer.status.as_u16(), status, "{cookie:?} {site:?} {origin:?}");
    }
    show.close().await;
}

#[tokio::test]
async fn client_that_copies_the_empty_token_of_a_public_page_can_buy() {
    let show = SalesFixture::open().await;
    let mut client = Browser::new(&show.house);
    let hold = format!("/performances/{}/hold", show.performance);
    let held = client.send("POST", &hold, "csrf=&quantity=1").await;
    let form = "csrf=&email=ada%40example.org&name=Ada&method=card_ok";
    let paid = client.send("POST", held.header("location"), form).await;
    assert!(paid.header("location").starts_with("/bookings/"), "{paid:?}");

    let holds = show.performance_path("holds");
    let wish = json!({"best_available": {"quantity": 1}});
    for cookie in ["", "marquee_guest=x"] {
        let held = show.post(&holds, &[("cookie", cookie), ("x-csrf-token", "")], &wish).await;
        assert_eq!(held.status, 201, "{held:?}");
    }

    // The cookie of a browser still needs a token or an origin.
    let mut browser = Browser::new(&show.house);
    let held = browser.submit(&held, &hold, &[("quantity", "1")]).await;
    assert_eq!(browser.send("POST", held.header("location"), form).await.status, 403);
    show.close().await;
}

#[tokio::test]
async fn script_with_a_guest_cookie_gets_a_token_on_public_pages() {
    let show = SalesFixture::open().await;
    let mut script = Browser::new(&show.house);
    let path = format!("/performances/{}", show.performance);
    script.send("GET", "/sign-in", "").await;
    let page = script.send("GET", &path, "").await;
    assert_eq!(page.header("cache-control"), "private, no-cache");
    let token = field_value(&page, "csrf");
    let held = script.send("POST", &format!("{path}/hold"), &format!("csrf={token}&quantity=1")).await;
    let form = format!("csrf={token}&email=ada%40example.org&name=Ada&method=card_ok");
    let paid = script.send("POST", held.header("location"), &form).await;
    assert!(paid.header("location").starts_with("/bookings/"), "{paid:?}");
    show.close().await;
}

#[tokio::test]
async fn cached_hold_form_works_again_after_a_release() {
    let show = SalesFixture::open().await;
    let mut browser = Browser::new(&show.house);
    let path = format!("/performances/{}", show.performance);
    let page = browser.get(&path).await;
    let hold = format!("{path}/hold");
    for quantity in ["2", "2", "1"] {
        let held = browser.submit(&page, &hold, &[("quantity", quantity)]).await;
        let checkout = browser.follow(&held).await;
        assert_eq!(checkout.status, 200);
        let released = browser.submit(&checkout, &format!("{}/release", held.header("location")), &[]).await;
        assert_eq!(released.status, 303);
    }
    show.close().await;
}

#[tokio::test]
async fn double_submit_of_a_first_visit_without_javascript_makes_one_hold() {
    let show = SalesFixture::open().await;
    let mut first = Browser::new(&show.house);
    let mut second = Browser::new(&show.house);
    let path = format!("/performances/{}", show.performance);
    let page = first.get(&path).await;
    let hold = format!("{path}/hold");
    let image = body_text(&page).split_once("</p><img src=\"").unwrap().1.split('"').next().unwrap();
    first.get(image).await;
    // The second click comes before the first response.
    second.cookies.clone_from(&first.cookies);
    let held = first.submit(&page, &hold, &[("quantity", "2")]).await;
    let again = second.submit(&page, &hold, &[("quantity", "2")]).await;
    assert_eq!((again.status.as_u16(), again.header("location")), (303, held.header("location")));
    show.close().await;
}
