//! Checkout and booking pages that a follower serves after a form's redirect.

use std::collections::BTreeMap;

use http_body_util::Full;
use marquee_replication::GroupId;

use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::test_node::{TestResponse, build_request, send};
use crate::fixtures::three_nodes::ThreeNodeCluster;
use crate::web::pages::{body_text, field_value};

const FOLLOWER: u64 = 2;
const MARKER_COOKIE: &str = "marquee_written";

pub(crate) type CookieJar = BTreeMap<String, String>;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn follower_serves_the_page_after_a_redirect_once_and_only_to_its_owner() {
    let trio = ThreeNodeCluster::open().await;
    let path = format!("/performances/{}", trio.put_on_sale(1).await.performance);
    let mut jar = CookieJar::new();
    let seats = browse(&trio, FOLLOWER, &mut jar, &path, None).await;
    let form = format!("csrf={}&quantity=1", field_value(&seats, "csrf"));
    let held = browse(&trio, FOLLOWER, &mut jar, &format!("{path}/hold"), Some(form)).await;
    let checkout = follow_locally(&trio, &mut jar, &held).await;

    let form =
        format!("csrf={}&email=ada%40example.org&name=Ada&method=card_ok", field_value(&checkout, "csrf"));
    let paid = browse(&trio, FOLLOWER, &mut jar, held.header("location"), Some(form)).await;
    let mut stranger = CookieJar::from([(MARKER_COOKIE.to_owned(), jar[MARKER_COOKIE].clone())]);
    follow_locally(&trio, &mut jar, &paid).await;
    assert_eq!(browse(&trio, FOLLOWER, &mut stranger, paid.header("location"), None).await.status, 404);

    let reloaded = browse(&trio, FOLLOWER, &mut jar, paid.header("location"), None).await;
    assert_eq!((reloaded.status.as_u16(), reloaded.header("server-timing")), (200, ""));
    trio.close().await;
}

/// Follows a redirect once the follower has caught up, and asserts that the follower served the page.
async fn follow_locally(
    trio: &ThreeNodeCluster,
    jar: &mut CookieJar,
    redirect: &TestResponse,
) -> TestResponse {
    assert_eq!(redirect.status, 303, "{}", body_text(redirect));
    let replica = |node| trio.town.app(node).replica.context().replica(GroupId(1)).unwrap();
    let index = replica(1).status().log_index;
    let mut applied = replica(FOLLOWER).group().watch_applied_index();
    with_timeout("the follower to catch up", applied.wait_for(|applied| *applied >= index)).await.unwrap();
    let page = browse(trio, FOLLOWER, jar, redirect.header("location"), None).await;
    assert_eq!(page.status, 200, "{}", body_text(&page));
    assert!(page.header("server-timing").starts_with("replica"), "{:?}", page.headers);
    page
}

/// Requests a page from a node, or posts a form to it.
pub(crate) async fn browse(
    trio: &ThreeNodeCluster,
    node: u64,
    jar: &mut CookieJar,
    path: &str,
    form: Option<String>,
) -> TestResponse {
    let cookies: Vec<_> = jar.iter().map(|(name, value)| format!("{name}={value}")).collect();
    let request = build_request(if form.is_some() { "POST" } else { "GET" }, path)
        .header("cookie", cookies.join("; "))
        .header("sec-fetch-site", "same-origin")
        .header("content-type", "application/x-www-form-urlencoded");
    let request = request.body(Full::from(form.unwrap_or_default())).unwrap();
    let response = send(trio.town.address(node), request).await;
    for cookie in response.headers.get_all("set-cookie") {
        let (name, value) = cookie.to_str().unwrap().split(';').next().unwrap().split_once('=').unwrap();
        jar.insert(name.to_owned(), value.to_owned());
    }
    response
}
