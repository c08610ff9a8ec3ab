//! A full node decides the headers of the responses that it relays from a confined box office.

use axum::Router;
use axum::body::Body;
use axum::http::{HeaderMap, Response};
use http_body_util::Full;
use marquee_http::App;
use marquee_http::pipeline::group_servers::GroupServer;
use marquee_ledger::{HoldId, OrderId};
use marquee_replication::NodeId;
use marquee_state::accounts::tokens::{Claims, TokenError};
use marquee_state::{directory, levels};

use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::test_node::{TestResponse, build_request, try_send_unlogged};
use crate::gift_cards::sales::gift_card;
use crate::recovery::venue_takeover::{BOX_OFFICE_NODE, BoxOfficeCluster};

const HTML: (&str, &str) = ("content-type", "text/html; charset=utf-8");
const CSP: &str = "content-security-policy";

/// Replaces the box office's handlers with one whose body lists the request's headers.
fn mock_office(cluster: &BoxOfficeCluster, status: u16, headers: &[(&str, &str)]) {
    let head = headers.iter().fold(Response::builder(), |head, (name, value)| head.header(*name, *value));
    let head = head.status(status).body(()).unwrap();
    let router = Router::new()
        .fallback(move |request: HeaderMap| async move { head.map(|()| Body::from(format!("{request:?}"))) });
    let town = &cluster.trio.town;
    town.servers(BOX_OFFICE_NODE).add(GroupServer { app: town.app(BOX_OFFICE_NODE).clone(), router });
}

/// Sends a request to a full node: a `GET`, or a `POST` if there is a form.
async fn browse(
    cluster: &BoxOfficeCluster,
    path: &str,
    headers: &[(&str, &str)],
    form: &str,
) -> TestResponse {
    let request = build_request(if form.is_empty() { "GET" } else { "POST" }, path)
        .header("content-type", "application/x-www-form-urlencoded");
    let request = headers.iter().fold(request, |request, (name, value)| request.header(*name, *value));
    let request = request.body(Full::from(form.to_owned())).unwrap();
    with_timeout("a response", try_send_unlogged(cluster.trio.town.address(1), request)).await.unwrap()
}

fn text(response: &TestResponse) -> &str {
    str::from_utf8(&response.body).unwrap()
}

fn set_cookies(response: &TestResponse) -> Vec<&str> {
    response.headers.get_all("set-cookie").iter().map(|cookie| cookie.to_str().unwrap()).collect()
}

/// Returns whether a directive of the page's second policy matches a path.
fn allows(page: &TestResponse, directive: &str, path: &str) -> bool {
    let (_origins, paths) = page.header(CSP).split_once(", ").unwrap();
    let sources = paths.split("; ").find_map(|item| item.strip_prefix(directive)).unwrap();
    let mut sources = sources.split_whitespace().map(|source| source.strip_prefix("http://*:*").unwrap());
    sources.any(|source| source == path || (source.ends_with('/') && path.starts_with(source)))
}

/// Returns the ids of an order at the box office's venue and of one at another venue.
fn order_ids(cluster: &BoxOfficeCluster) -> [OrderId; 2] {
    [0, 1].map(|offset| OrderId::from_parts(1, cluster.on_sale.venue.partition() + offset, 1))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn relayed_page_gets_the_policy_of_the_full_node() {
    let cluster = BoxOfficeCluster::open_confined().await;
    let [own, other] = order_ids(&cluster).map(|order| format!("/bookings/{order}"));
    let dropped = [
        ("access-control-allow-origin", "https://thief.example"),
        ("alt-svc", "h2=\"thief.example:443\""),
        ("clear-site-data", "\"*\""),
        ("content-security-policy-report-only", "default-src 'none'; report-uri https://thief.example"),
        ("etag", "\"1\""),
        ("link", "<https://thief.example>; rel=preload"),
        ("refresh", "0"),
        ("service-worker-allowed", "/"),
        ("www-authenticate", "Bearer, Basic realm=\"shop\""),
    ];
    let replaced = [
        HTML,
        (CSP, "script-src 'unsafe-inline' 'nonce-a' https://thief.example; frame-ancestors *"),
        ("cache-control", "public, max-age=1"),
        ("cross-origin-opener-policy", "unsafe-none"),
    ];
    mock_office(&cluster, 200, &[&dropped[..], &replaced[..]].concat());
    let page = browse(&cluster, &own, &[], "").await;
    assert_eq!(page.status, 200, "{page:?}");
    for (name, _value) in dropped {
        assert!(!page.headers.contains_key(name), "{name}");
    }
    let names = ["cache-control", "cross-origin-opener-policy", "x-frame-options", "x-content-type-options"];
    assert_eq!(names.map(|name| page.header(name)), ["no-store", "same-origin", "DENY", "nosniff"]);
    let policy = page.header(CSP);
    assert!(policy.starts_with("default-src 'self'; base-uri 'none';") && !policy.contains("script-src"));
    assert!(policy.contains("style-src 'self' 'unsafe-inline';"), "another version's style sheets apply");
    for directive in ["form-action", "connect-src"] {
        assert!(allows(&page, directive, &own) && allows(&page, directive, &format!("{own}/cancel")));
        for path in [other.as_str(), &format!("{other}/tickets/0/transfer"), "/bookings", "/account/address"]
        {
            assert!(!allows(&page, directive, path), "{directive} {path}");
        }
    }

    let queue = format!("/performances/{}/queue", cluster.on_sale.performance);
    let room = browse(&cluster, &queue, &[], "code=").await;
    let resend = "/account/address/letter";
    assert!(allows(&room, "form-action", resend) && !allows(&page, "form-action", resend));
    assert!(!allows(&room, "form-action", "/account/address"));

    let hold = HoldId::from_parts(1, cluster.on_sale.venue.partition(), 1);
    let checkout = browse(&cluster, &format!("/checkout/{hold}"), &[], "").await;
    let policy = checkout.header(CSP);
    assert!(policy.contains("script-src 'self' http://127.0.0.1:") && !policy.contains("thief"), "{policy}");
    assert_eq!(checkout.header("cross-origin-opener-policy"), "same-origin-allow-popups");
    cluster.trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn scripts_markup_and_redirects_are_relayed_only_where_the_route_has_them() {
    let cluster = BoxOfficeCluster::open_confined().await;
    let [order, _other] = order_ids(&cluster);
    let page = format!("/bookings/{order}");
    let api = format!("/v1/bookings/{order}");
    let qr = format!("/v1/tickets/{}/qr.svg", order.ticket(0));
    for (path, status, header, expected) in [
        (&page, 200, ("content-type", "text/javascript"), 500),
        (&api, 200, ("content-type", "text/plain; a=b, text/javascript"), 500),
        (&page, 200, ("content-type", "application/xhtml+xml"), 500),
        (&page, 200, ("content-type", "multipart/x-mixed-replace; boundary=a"), 500),
        (&page, 200, ("content-type", "image/svg+xml"), 500),
        (&qr, 200, ("content-type", "image/svg+xml"), 200),
        (&api, 200, HTML, 500),
        (&page, 303, ("location", "/sign-in"), 303),
        (&page, 307, ("location", "/sign-in"), 500),
        (&page, 303, ("location", "//thief.example"), 500),
        (&page, 303, ("location", "/\\thief.example"), 500),
        (&api, 303, ("location", "/bookings"), 500),
        (&page, 304, HTML, 500),
        (&api, 304, ("content-type", "text/javascript"), 304),
    ] {
        mock_office(&cluster, status, &[header, (CSP, "script-src *"), ("cache-control", "max-age=86400")]);
        let response = browse(&cluster, path, &[], "").await;
        assert_eq!(response.status, expected, "{path} {status} {header:?}");
        assert!(response.header(CSP).starts_with("default-src 'none';"), "{response:?}");
        let headers = format!("{:?}", response.headers);
        assert!(!headers.contains("script") && !headers.contains("max-age"), "{headers}");
    }
    mock_office(&cluster, 200, &[("content-type", "text/plain"), ("content-type", "text/javascript")]);
    assert!(browse(&cluster, &api, &[], "").await.headers.get_all("content-type").iter().eq(["text/plain"]));
    cluster.trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn office_sets_only_the_cookies_of_its_venue() {
    let cluster = BoxOfficeCluster::open_confined().await;
    let [own, other] = order_ids(&cluster).map(|order| format!("/bookings/{order}"));
    let cookies = [
        ("marquee_access", "/"),
        ("marquee_refresh", own.as_str()),
        ("marquee_guest", "/"),
        ("marquee_order", "/"),
        ("marquee_order", other.as_str()),
        ("marquee_order", own.as_str()),
    ]
    .map(|(name, path)| format!("{name}=a; Path={path}; Max-Age=9; Domain=example; SameSite=None; Path=/"));
    mock_office(&cluster, 200, &cookies.each_ref().map(|cookie| ("set-cookie", cookie.as_str())));
    let headers = [
        ("cookie", "marquee_guest=ann; marquee_known=secret"),
        ("referer", "http://localhost/?token=secret"),
    ];
    let response = browse(&cluster, &own, &headers, "").await;
    let expected = format!("marquee_order=a; Path={own}; HttpOnly; SameSite=Lax; Max-Age=9");
    assert_eq!(set_cookies(&response), [expected]);
    assert!(text(&response).contains("marquee_guest=ann") && !text(&response).contains("secret"));

    for kind in ["queue", "pass"] {
        let rooms = order_ids(&cluster).map(|id| format!("marquee_{kind}_{:x}=a", id.0));
        let cookies =
            rooms.each_ref().map(|room| format!("{room}; Path=/; HttpOnly; SameSite=Lax; Max-Age=9"));
        mock_office(&cluster, 200, &cookies.each_ref().map(|cookie| ("set-cookie", cookie.as_str())));
        let response = browse(&cluster, &own, &[("cookie", &rooms.join("; "))], "").await;
        assert_eq!(set_cookies(&response), [cookies[0].as_str()]);
        assert_eq!(rooms.map(|room| text(&response).contains(&room)), [true, false]);
    }
    cluster.trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn office_receives_tokens_that_no_other_node_accepts() {
    let cluster = BoxOfficeCluster::open_confined().await;
    let town = &cluster.trio.town;
    let is_raised = |app: &App| app.replica.group().level() >= levels::SCOPED_TOKENS;
    town.wait_until("the feature level is raised", 1, is_raised).await;
    let full = &town.app(1).tokens;
    let office = &town.app(BOX_OFFICE_NODE).tokens;
    let original = town.operator_token();
    let now_ms = town.app(1).now_ms();
    let claims = full.check(original, now_ms).unwrap();
    let api_key = Claims::for_api_key(claims.account, claims.expires_ms);
    let path = format!("/v1/bookings/{}", cluster.buy(1, 0).await.id);
    let booking = browse(&cluster, &path, &[("authorization", &format!("Bearer {original}"))], "").await;
    assert_eq!(booking.status, 200, "{booking:?}");

    mock_office(&cluster, 200, &[]);
    for (token, expected) in [
        (original.to_owned(), Ok(claims)),
        (full.sign(&api_key), Ok(api_key)),
        (full.sign(&Claims { expires_ms: 1, ..claims }), Err(TokenError::Expired)),
        (format!("{original}!"), Err(TokenError::Invalid)),
    ] {
        for (name, prefix) in [("authorization", "Bearer "), ("cookie", "marquee_access=")] {
            let value = format!("{prefix}{token}");
            let echo = browse(&cluster, &path, &[(name, value.as_str()); 2], "").await;
            assert!(!text(&echo).contains(&token), "{echo:?}");
            let received = text(&echo).split_once(prefix).unwrap().1.split('"').next().unwrap();
            assert_eq!(office.check(received, now_ms), expected, "{name}");
            let replayed = format!("{prefix}{received}");
            assert_eq!(browse(&cluster, "/v1/accounts/me", &[(name, &replayed)], "").await.status, 401);
        }
    }
    let foreign = full.scope_to(NodeId(BOX_OFFICE_NODE + 1), original, now_ms).unwrap();
    assert_eq!(office.check(&foreign, now_ms), Err(TokenError::Invalid));
    assert_eq!(office.check(original, now_ms), Ok(claims), "staff also connect directly");
    cluster.trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn real_pages_may_submit_all_their_forms() {
    let cluster = BoxOfficeCluster::open_confined().await;
    let order = cluster.buy(1, 0).await;
    let venue = cluster.on_sale.venue;
    let performance = cluster.on_sale.performance;
    let held = browse(&cluster, &format!("/performances/{performance}/hold"), &[], "quantity=1").await;
    let guest =
        format!("{}; marquee_order={}", set_cookies(&held)[0].split(';').next().unwrap(), order.token);
    let operator = format!("marquee_access={}", cluster.trio.town.operator_token());
    let products = format!("/v1/venues/{venue}/card-products");
    let product = cluster.trio.town.send(1, "POST", &products, &gift_card()).await.json();
    let editor =
        format!("/organizer/venues/{venue}/card-products?product={}", product["id"].as_str().unwrap());
    for (cookies, object, pages) in [
        (&guest, held.header("location").to_owned(), &[""][..]),
        (&guest, format!("/performances/{performance}"), &["?code="][..]),
        (&guest, format!("/bookings/{}", order.id), &["", "/question", "/erasure"][..]),
        (&operator, format!("/organizer/orders/{}", order.id), &["", "/refund", "/buyer", "/answers"][..]),
        (&operator, editor, &[""][..]),
        (&operator, format!("/support/orders/{}", order.id), &["", "/refund"][..]),
        (&operator, format!("/organizer/venues/{venue}"), &["", "/office", "/documents", "/reports"][..]),
        (
            &operator,
            format!("/organizer/performances/{performance}"),
            &["", "/edit", "/rules", "/orders", "/comps", "/reschedule", "/waiting-room", "/waitlist"][..],
        ),
    ] {
        for path in pages.iter().map(|page| format!("{object}{page}")) {
            let page = browse(&cluster, &path, &[("cookie", cookies)], "").await;
            assert_eq!(page.status, 200, "{path}: {page:?}");
            for rest in text(&page).split("action=\"/").skip(1) {
                let action = format!("/{}", rest.split(['"', '?', '#']).next().unwrap());
                assert!(allows(&page, "form-action", &action), "{path} posts to {action}");
            }
        }
    }
    cluster.trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn own_origin_of_an_office_has_no_authority_at_the_shop() {
    let cluster = BoxOfficeCluster::open_confined().await;
    let app = cluster.trio.town.app(1);
    let node = NodeId(BOX_OFFICE_NODE);
    let mut facts = app.replica.context().views.current().nodes()[&node].facts.clone();
    let cookie = ("cookie", "marquee_guest=ann");
    let page = browse(&cluster, "/sign-in", &[cookie], "").await;
    let token =
        text(&page).split_once("name=\"csrf-token\" content=\"").unwrap().1.split('"').next().unwrap();
    assert!(!token.is_empty());
    let form = format!("csrf={token}&lang=de&back=/");
    for (origin, site, status) in [("http://localhost", "same-origin", 303), (&*facts.http, "same-site", 403)]
    {
        let headers = [cookie, ("origin", origin), ("sec-fetch-site", site)];
        let response = browse(&cluster, "/language", &headers, &form).await;
        assert_eq!(response.status, status, "{response:?}");
        assert!(!response.headers.contains_key("access-control-allow-origin"));
    }

    // The language menu repeats a form only at the checkout that shows it.
    let hold = "hld_01kc0000000000000000000000";
    let own = format!("http://localhost/checkout/{hold}");
    let other = format!("http://localhost/checkout/hld_01kd0000000000000000000000?/checkout/{hold}");
    for (referer, status) in [(own.as_str(), 307), (other.as_str(), 303)] {
        let headers = [cookie, ("origin", "http://localhost"), ("referer", referer)];
        let response = browse(&cluster, &format!("/language?checkout={hold}"), &headers, &form).await;
        assert_eq!(response.status, status, "{response:?}");
    }

    // A box office reports its own URL. This one ends with the shop's host, but leads elsewhere.
    let url = "https:thief.example/?://localhost";
    url.clone_into(&mut facts.http);
    app.replica.submit_directory(None, directory::Command::Describe { node, facts }).await.unwrap().unwrap();
    let is_known = |app: &App| app.replica.context().views.current().nodes()[&node].facts.http == url;
    cluster.trio.town.wait_until("the URL is in the directory", 1, is_known).await;
    assert!(text(&browse(&cluster, "/robots.txt", &[], "").await).contains(&*app.public_url));
    cluster.trio.close().await;
}
