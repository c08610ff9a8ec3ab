//! Web pages: landmarks, content security policy, forms, and the purchase flow without JavaScript.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use axum::http::header;
use axum::http::request::Builder;
use data_encoding::BASE64;
use http_body_util::Full;
use marquee_state::accounts::Role;
use marquee_state::catalog::entity::EventDetails;
use marquee_state::catalog::{Action, ActionRequest, Actor, CreatedEntity, EventKind, Outcome};
use serde_json::json;
use sha2::{Digest, Sha256};

use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_node::{TestNode, TestResponse, build_request, send};
use crate::operations::administration::create_and_sign_in;
use crate::organizations::storefronts::path_of_event;
use crate::web::repeated_forms;

/// A minimal browser without JavaScript that stores cookies and submits forms.
pub(crate) struct Browser<'h> {
    address: &'h SocketAddr,
    host: &'h str,
    pub(crate) cookies: BTreeMap<String, String>,
    /// Value of the `X-Forwarded-For` header.
    forwarded_for: Option<&'static str>,
}

impl<'h> Browser<'h> {
    pub(crate) fn new(house: &'h TestNode) -> Self {
        Self::on_host(&house.address, "localhost")
    }

    /// Creates a browser for which the name `host` resolves to `address`.
    pub(crate) fn on_host(address: &'h SocketAddr, host: &'h str) -> Self {
        Self { address, host, cookies: BTreeMap::new(), forwarded_for: None }
    }

    /// Creates a browser that appears to come from `address` through a proxy.
    pub(crate) fn behind_proxy(house: &'h TestNode, address: &'static str) -> Self {
        Self { forwarded_for: Some(address), ..Self::new(house) }
    }

    pub(crate) async fn get(&mut self, path: &str) -> TestResponse {
        self.send_request(build_request("GET", path).header("sec-fetch-site", "same-origin"), path, "").await
    }

    /// Submits a form with the CSRF token and request id found on `page`, as a page of the node does. An accepted form
    /// is then sent again as if the response had been lost; see [`repeated_forms`].
    pub(crate) async fn submit(
        &mut self,
        page: &TestResponse,
        path: &str,
        fields: &[(&str, &str)],
    ) -> TestResponse {
        let mut unanswered = Self { cookies: self.cookies.clone(), ..*self };
        let first = self.submit_once(page, path, fields).await;
        // A guest without a cookie has no identity that a second request could share.
        let has_identity =
            ["marquee_guest", "marquee_access"].iter().any(|name| unanswered.cookies.contains_key(*name));
        if has_identity && repeated_forms::must_replay(path, &first) {
            let second = unanswered.submit_once(page, path, fields).await;
            repeated_forms::assert_same_outcome(path, &first, &second);
        }
        first
    }

    /// Like [`submit`](Self::submit), for a test that counts requests, or for the delete button of a larger form.
    pub(crate) async fn submit_once(
        &mut self,
        page: &TestResponse,
        path: &str,
        fields: &[(&str, &str)],
    ) -> TestResponse {
        let mut body = form_urlencoded::Serializer::new(String::new());
        body.append_pair("csrf", &field_value(page, "csrf"));
        let request = request_id(page, path);
        if !request.is_empty() {
            body.append_pair("request", request);
        }
        body.extend_pairs(fields);
        self.send_request(
            build_request("POST", path).header("sec-fetch-site", "same-origin"),
            path,
            &body.finish(),
        )
        .await
    }

    /// Sends a request with neither `Origin` nor `Sec-Fetch-Site`.
    pub(crate) async fn send(&mut self, method: &str, path: &str, body: &str) -> TestResponse {
        self.send_request(build_request(method, path), path, body).await
    }

    async fn send_request(&mut self, request: Builder, path: &str, body: &str) -> TestResponse {
        // Booking, conversation and ticket cookies are scoped to their paths.
        let cookies = self.cookies.iter().filter(|(name, _)| match name.as_str() {
            "marquee_order" => {
                ["/bookings/", "/conversations/", "/checkout/"].iter().any(|root| path.starts_with(root))
            }
            "marquee_bookings" | "marquee_buyer" => path.starts_with("/bookings"),
            "marquee_ticket" => path.starts_with("/tickets/"),
            _ours => true,
        });
        let cookies: Vec<_> = cookies.map(|(name, value)| format!("{name}={value}")).collect();
        let mut request = request
            .header("accept", "text/html")
            .header("user-agent", "Mozilla/5.0 (X11; Linux x86_64; rv:130.0) Gecko/20100101 Firefox/130.0")
            .header("cookie", cookies.join("; "))
            .header("content-type", "application/x-www-form-urlencoded");
        if let Some(address) = self.forwarded_for {
            request = request.header("x-forwarded-for", address);
        }
        request.headers_mut().unwrap().insert(header::HOST, self.host.parse().unwrap());
        let answer = send(*self.address, request.body(Full::from(body.to_owned())).unwrap()).await;
        for cookie in answer.headers.get_all(header::SET_COOKIE) {
            let (name, rest) = cookie.to_str().unwrap().split_once('=').unwrap();
            let value = rest.split(';').next().unwrap();
            self.cookies.insert(name.to_owned(), value.to_owned());
        }
        answer
    }

    /// Follows a 303 redirect.
    pub(crate) async fn follow(&mut self, answer: &TestResponse) -> TestResponse {
        assert_eq!(answer.status, 303, "{}", body_text(answer));
        let to = answer.header("location").to_owned();
        self.get(&to).await
    }
}

pub(crate) fn body_text(answer: &TestResponse) -> &str {
    std::str::from_utf8(&answer.body).unwrap()
}

/// Returns the value of the first form field with this name, or an empty string.
pub(crate) fn field_value(page: &TestResponse, name: &str) -> String {
    let mark = format!("name=\"{name}\" value=\"");
    let rest = body_text(page).split_once(mark.as_str()).map_or("", |(_before, rest)| rest);
    rest.split('"').next().unwrap().to_owned()
}

/// Returns the `request` field of the forms that post to `path`, or of any form if the page has no such form.
fn request_id<'p>(page: &'p TestResponse, path: &str) -> &'p str {
    let action = format!(" action=\"{path}\"");
    let has_form = body_text(page).contains(&action);
    let mut forms = body_text(page).split("</form>").filter(|form| !has_form || form.contains(&action));
    forms
        .find_map(|form| form.split_once("name=\"request\" value=\"")?.1.split('"').next())
        .unwrap_or_default()
}

/// Asserts the status, the heading, and the headers and markup that every page must have.
#[track_caller]
pub(crate) fn assert_page(answer: &TestResponse, status: u16, heading: &str) {
    let page = body_text(answer);
    assert_eq!(answer.status, status, "{page}");
    assert!(answer.header("content-type").starts_with("text/html"), "{answer:?}");
    assert!(answer.header("content-security-policy").starts_with("default-src 'self'"));
    // Pages with an `ETag` are revalidated. Personal pages and errors have none and are never cached.
    match answer.header("cache-control") {
        "no-store" => assert_eq!(answer.header("etag"), ""),
        "private, no-cache" => assert_ne!(answer.header("etag"), ""),
        shared => {
            assert!(shared.starts_with("public, max-age=0, "), "{shared}");
            assert!(
                answer.header("set-cookie").is_empty() && field_value(answer, "csrf").is_empty(),
                "{answer:?}"
            );
        }
    }
    assert!(page.starts_with("<!doctype html>\n<html lang=\"en\" dir=\"ltr\">"), "{page}");
    assert!(page.contains(" · Marquee</title>"), "{page}");
    assert_eq!(page.matches("<h1").count(), 1, "{page}");
    assert!(page.contains(&format!("<h1>{heading}</h1>")), "{heading}: {page}");
    for landmark in ["<header", "<nav aria-label=\"Main\"", "<main id=\"main\"", "href=\"#main\""] {
        assert!(page.contains(landmark), "{landmark}: {page}");
    }
    assert_ne!(page.contains("<footer"), page.contains("id=\"sidebar\""), "a footer or a sidebar: {page}");
    // The policy forbids inline code, except for style sheets whose hashes it lists.
    for inline in [" style=", " onclick=", "<script>", "javascript:"] {
        assert!(!page.contains(inline), "{inline}: {page}");
    }
    let sheets = page.split("<style>").skip(1).map(|rest| rest.split("</style>").next().unwrap());
    let sources = sheets.map(|sheet| format!("'sha256-{}'", BASE64.encode(&Sha256::digest(sheet))));
    let unknown = sources.filter(|source| !answer.header("content-security-policy").contains(source));
    assert_eq!(unknown.count(), 0, "{page}");
}

#[tokio::test]
async fn every_page_has_its_landmarks_and_its_policy() {
    let show = SalesFixture::open().await;
    let mut browser = Browser::new(&show.house);
    assert_page(&browser.get("/").await, 200, "What’s on");
    assert_page(&browser.get("/?kind=concert&place=Oakland&date=2026-01-01").await, 200, "What’s on");
    let title = event_title(&show).await;
    assert_page(&browser.get(&format!("/events/{}", show.event)).await, 200, &title);
    assert_page(&browser.get(&format!("/performances/{}", show.performance)).await, 200, &title);
    assert_page(&browser.get("/bookings").await, 200, "My bookings");
    assert_page(&browser.get("/sign-in").await, 200, "Sign in");
    assert_page(&browser.get("/sign-up").await, 200, "Create an account");
    assert_page(&browser.get("/help").await, 200, "Help");
    assert_page(&browser.get("/nowhere").await, 404, "Page not found");
    assert_page(&browser.get("/events/evt_1").await, 404, "This is no longer listed");
    assert_page(
        &browser.get("/checkout/hld_01kc0000000000000000000000").await,
        410,
        "Your reservation has expired",
    );
    assert_page(
        &browser.get("/bookings/ord_01kc0000000000000000000000").await,
        404,
        "We cannot show you this booking",
    );
    let account = browser.get("/account").await;
    assert_eq!((account.status.as_u16(), account.header("location")), (303, "/sign-in?then=%2Faccount"));
    show.close().await;
}

async fn event_title(show: &SalesFixture) -> String {
    let event = show.house.get(&format!("/v1/events/{}", show.event)).await.json();
    event["title"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn cached_page_is_not_resent_to_the_same_visitor() {
    let show = SalesFixture::open().await;
    let mut browser = Browser::new(&show.house);
    let path = format!("/events/{}", show.event);
    let first = browser.get(&path).await;
    let again = |cookies: &BTreeMap<String, String>| {
        let cookies: Vec<_> = cookies.iter().map(|(name, value)| format!("{name}={value}")).collect();
        let request = build_request("GET", &path)
            .header("accept", "text/html")
            .header("cookie", cookies.join("; "))
            .header("if-none-match", first.header("etag"));
        show.house.send(request.body(Full::from(String::new())).unwrap())
    };
    let same = again(&browser.cookies).await;
    assert_eq!((same.status.as_u16(), same.body.len()), (304, 0));
    // A policy in the 304 response would replace that of the cached page.
    assert_eq!(same.header("content-security-policy"), "");
    let german = BTreeMap::from([("marquee_lang".to_owned(), "de".to_owned())]);
    assert_eq!(again(&german).await.status, 200);

    let page = body_text(&first);
    assert!(
        page.contains(&format!("{}\">", path_of_event(&show, show.event))),
        "the page has a canonical URL: {page}"
    );
    for named in ["rel=\"canonical\"", "name=\"description\"", "property=\"og:image\""] {
        assert_eq!(page.matches(named).count(), 1, "{named}: {page}");
    }
    // Personal pages are neither cached nor indexed.
    let own = browser.get("/bookings").await;
    assert_eq!((own.header("cache-control"), own.header("etag")), ("no-store", ""));
    assert!(body_text(&own).contains("content=\"noindex\"") && !body_text(&own).contains("canonical"));
}

#[tokio::test]
async fn api_clients_get_problem_documents_instead_of_error_pages() {
    let house = TestNode::start().await;
    house.get("/nowhere").await.assert_problem(404, "not-found");
    let request =
        build_request("GET", "/v1/nowhere").header("accept", "text/html").body(Full::default()).unwrap();
    house.send(request).await.assert_problem(404, "not-found");
    house.close().await;
}

#[tokio::test]
async fn invalid_filter_is_reported_next_to_the_form() {
    let house = TestNode::start().await;
    let mut browser = Browser::new(&house);
    for (query, words) in [
        ("place=Xyzzyville", "We don’t know this place"),
        ("place=00000", "We don’t know this place"),
        ("date=tomorrow", "Write the date as"),
        ("kind=circus", "Choose a category"),
    ] {
        let page = browser.get(&format!("/?{query}")).await;
        assert_page(&page, 200, "What’s on");
        assert!(body_text(&page).contains(words), "{query}: {}", body_text(&page));
    }
    house.close().await;
}

#[tokio::test]
async fn user_input_is_html_escaped() {
    let house = TestNode::start().await;
    let evil = "<script>alert(1)</script>\"'&";
    let facts = EventDetails {
        kind: EventKind::Concert,
        title: evil.to_owned(),
        description: evil.to_owned(),
        host: evil.to_owned(),
        performers: vec![evil.to_owned()],
        language: "en".to_owned(),
        age_rating: evil.to_owned(),
        subtitle_languages: vec![evil.to_owned()],
        ..EventDetails::default()
    };
    let command = ActionRequest {
        by: Actor { account: ORGANIZER, operator: false },
        action: Action::CreateEvents { events: vec![(None, facts)] },
    };
    let Outcome::Created(made) = house.app.replica.submit_catalog(None, command).await.unwrap().unwrap()
    else {
        panic!()
    };
    let [CreatedEntity::Event(event)] = made[..] else { panic!() };
    let mut browser = Browser::new(&house);
    for path in
        ["/".to_owned(), format!("/events/{event}"), format!("/?place={}", "%22%3E%3Cscript%3Ealert(1)")]
    {
        let page = browser.get(&path).await;
        assert_eq!(page.status, 200);
        assert!(!body_text(&page).contains("<script>alert"), "{path}: {}", body_text(&page));
    }
    assert!(
        body_text(&browser.get("/").await).contains("&#60;script&#62;alert(1)"),
        "the input is shown as text"
    );
    house.close().await;
}

#[tokio::test]
async fn forms_without_a_valid_csrf_token_are_rejected() {
    let show = SalesFixture::open().await;
    let mut browser = Browser::new(&show.house);
    let page = browser.get("/sign-in").await;
    let hold = format!("/performances/{}/hold", show.performance);
    for path in ["/sign-in", "/sign-up", "/sign-out", "/account", "/account/password", "/account/deletion"] {
        for body in ["quantity=1", "quantity=1&csrf=", "quantity=1&csrf=AAAA"] {
            let refused = browser.send("POST", path, body).await;
            assert_page(&refused, 403, "This form has expired");
        }
    }
    // Another browser's token is invalid.
    let mut other = Browser::new(&show.house);
    other.get("/sign-in").await;
    let stolen = other.submit(&page, &hold, &[("quantity", "1")]).await;
    assert_page(&stolen, 403, "This form has expired");
    assert!(show.seat_statuses().await.0.bytes().all(|status| status == b'f'), "nothing is held");
    show.close().await;
}

#[tokio::test]
async fn a_guest_buys_and_cancels_without_a_script() {
    let show = SalesFixture::open().await;
    let mut browser = Browser::new(&show.house);
    let seats = browser.get(&format!("/performances/{}", show.performance)).await;
    let hold = format!("/performances/{}/hold", show.performance);
    let held = browser.submit(&seats, &hold, &[("quantity", "2"), ("where", "")]).await;
    let again = browser.submit(&seats, &hold, &[("quantity", "2"), ("where", "")]).await;
    assert_eq!(held.header("location"), again.header("location"), "a form submitted twice creates one hold");
    let checkout = browser.follow(&held).await;
    assert_page(&checkout, 200, "Checkout");
    let address = held.header("location").to_owned();

    // Another browser cannot see it.
    assert_page(&Browser::new(&show.house).get(&address).await, 410, "Your reservation has expired");

    let nobody =
        browser.submit(&checkout, &address, &[("method", "card_ok"), ("email", "x"), ("name", "Paul")]).await;
    assert_page(&nobody, 422, "Checkout");
    assert!(body_text(&nobody).contains("value=\"Paul\""), "the form keeps its input");
    let unknown = [("method", "card gold"), ("email", "paul@example.org"), ("name", "Paul")];
    let unknown = browser.submit(&checkout, &address, &unknown).await;
    assert!(body_text(&unknown).contains("data-code=\"payment-method-unknown\""));

    let person = [("method", "card_ok"), ("email", "paul@example.org"), ("name", "Paul Plain")];
    let paid = browser.submit(&nobody, &address, &person).await;
    let booking_at = paid.header("location").to_owned();
    let booking = browser.follow(&paid).await;
    assert_page(&booking, 200, "Your tickets");
    assert_eq!(body_text(&booking).matches("data-testid=\"qr\"").count(), 2);
    for path in [booking_at.as_str(), "/bookings/ord_01kc0000000000000000000000"] {
        let hidden = Browser::new(&show.house).get(path).await;
        assert_page(&hidden, 404, "We cannot show you this booking");
        let link =
            format!("href=\"/sign-in?then={}\" data-testid=\"error-sign-in\"", path.replace('/', "%2F"));
        assert!(body_text(&hidden).contains(&link), "{}", body_text(&hidden));
    }

    // The booking link works in another browser and redirects to a URL without the token.
    let link = body_text(&booking).split_once(&format!("{booking_at}?key=")).unwrap().1;
    let link = format!("{booking_at}?key={}", link.split('"').next().unwrap());
    let mut elsewhere = Browser::new(&show.house);
    let through = elsewhere.get(&link).await;
    assert_eq!(through.header("location"), booking_at);
    assert_page(&elsewhere.follow(&through).await, 200, "Your tickets");

    let choose = browser.get(&format!("{booking_at}/cancel")).await;
    assert_page(&choose, 200, "Cancel tickets");
    let ticket = value_after(&choose, "name=\"ticket\" value=\"");
    let review = browser.get(&format!("{booking_at}/cancel?review=yes&ticket={ticket}")).await;
    assert_page(&review, 200, "Cancel tickets");
    assert!(
        body_text(&review).contains("data-testid=\"refund-total\""),
        "the refund is shown before confirming"
    );
    let cancelled = browser.submit(&review, &format!("{booking_at}/cancel"), &[("tickets", &ticket)]).await;
    let after = browser.follow(&cancelled).await;
    assert_eq!(body_text(&after).matches("data-status=\"cancelled\"").count(), 1, "{}", body_text(&after));
    assert!(body_text(&after).contains("data-testid=\"refund\""));
    assert!(body_text(&after).contains("Your cancellation is confirmed."));
    let none = browser.submit(&review, &format!("{booking_at}/cancel"), &[("tickets", "")]).await;
    assert_page(&none, 422, "No tickets selected");
    show.close().await;
}

fn value_after(page: &TestResponse, mark: &str) -> String {
    body_text(page).split_once(mark).unwrap().1.split('"').next().unwrap().to_owned()
}

#[tokio::test]
async fn account_is_created_edited_and_deleted_through_pages() {
    let show = SalesFixture::open().await;
    let mut browser = Browser::new(&show.house);
    let form = browser.get("/sign-up?then=/account").await;
    let person = [("name", "Ada Adams"), ("email", "ada@example.org"), ("zip", ""), ("then", "/account")];
    let short = browser.submit(&form, "/sign-up", &[&person[..], &[("password", "short")]].concat()).await;
    assert_page(&short, 422, "Create an account");
    assert!(
        body_text(&short).contains("value=\"Ada Adams\"") && !body_text(&short).contains("value=\"short\"")
    );
    let made =
        browser.submit(&form, "/sign-up", &[&person[..], &[("password", "a quiet evening")]].concat()).await;
    let account = browser.follow(&made).await;
    assert_page(&account, 200, "Account");
    assert!(
        body_text(&account).contains("ada@example.org")
            && body_text(&account).contains("value=\"Ada Adams\"")
    );

    let version = field_value(&account, "version");
    let facts = [("version", version.as_str()), ("name", "Ada King"), ("zip", "94612")];
    let saved = browser.submit(&account, "/account", &facts).await;
    let account = browser.follow(&saved).await;
    assert!(
        body_text(&account).contains("value=\"Ada King\"") && body_text(&account).contains("value=\"94612\"")
    );
    let stale = browser.submit(&account, "/account", &facts).await;
    assert_page(&stale, 412, "Account");

    let bookings = browser.get("/bookings").await;
    assert!(body_text(&bookings).contains("No bookings yet"));

    let mut others = [Browser::new(&show.house), Browser::new(&show.house)];
    for other in &mut others {
        let form = other.get("/sign-in").await;
        let proof = [("email", "ada@example.org"), ("password", "a quiet evening"), ("then", "/account")];
        other.submit(&form, "/sign-in", &proof).await;
    }
    let stays = |page: &TestResponse| body_text(page).matches("data-testid=\"session\"").count();
    let account = browser.get("/account").await;
    assert_eq!((stays(&account), body_text(&account).matches("This device").count()), (3, 1));
    let session = field_value(&account, "session");
    let one_less = browser.submit(&account, "/account/sessions", &[("session", &session)]).await;
    let account = browser.follow(&one_less).await;
    assert_eq!(stays(&account), 2);
    browser.submit(&account, "/account/sessions", &[("session", "")]).await;
    assert_eq!(stays(&browser.get("/account").await), 1);
    for other in &mut others {
        assert_eq!(other.get("/account").await.status, 303, "the other browser is signed out");
    }

    let account = browser.get("/account").await;
    let out = browser.submit(&account, "/sign-out", &[]).await;
    let home = browser.follow(&out).await;
    assert!(body_text(&home).contains("data-testid=\"sign-in-link\""));

    let form = browser.get("/sign-in").await;
    let wrong =
        [("email", "ada@example.org"), ("password", "another evening"), ("then", "https://evil.example")];
    let wrong = browser.submit(&form, "/sign-in", &wrong).await;
    assert_page(&wrong, 403, "Sign in");
    assert!(body_text(&wrong).contains("data-code=\"credentials-wrong\""));
    let right =
        [("email", "ada@example.org"), ("password", "a quiet evening"), ("then", "https://evil.example")];
    let right = browser.submit(&form, "/sign-in", &right).await;
    assert_eq!(right.header("location"), "/", "only local redirect targets are allowed");

    let account = browser.get("/account").await;
    let kept = browser.submit(&account, "/account/deletion", &[("current_password", "wrong evening")]).await;
    assert_page(&kept, 403, "Account");
    let gone =
        browser.submit(&account, "/account/deletion", &[("current_password", "a quiet evening")]).await;
    assert_page(&browser.follow(&gone).await, 200, "Your account has been deleted");
    assert_eq!(browser.get("/account").await.status, 303);
    show.close().await;
}

#[tokio::test]
async fn the_cluster_is_shown_to_operators_only() {
    let show = SalesFixture::open().await;
    let mut browser = Browser::new(&show.house);
    let guest = browser.get("/operator/cluster").await;
    assert_eq!(
        (guest.status.as_u16(), guest.header("location")),
        (303, "/sign-in?then=%2Foperator%2Fcluster")
    );
    let support = create_and_sign_in(&show.house, "support@example.org", Some(Role::Support)).await;
    browser.cookies.insert("marquee_access".to_owned(), support);
    assert_page(&browser.get("/operator/cluster").await, 403, "You do not have permission to do this");
    assert!(!body_text(&browser.get("/").await).contains("data-testid=\"cluster-link\""));

    let operator = create_and_sign_in(&show.house, "ops@example.org", Some(Role::Operator)).await;
    browser.cookies.insert("marquee_access".to_owned(), operator);
    let page = browser.get("/operator/cluster").await;
    assert_page(&page, 200, "Cluster");
    let page = body_text(&page);
    assert!(
        page.contains("data-testid=\"cluster-link\"") && page.contains("data-healthy=\"true\""),
        "{page}"
    );
    assert!(page.contains("data-node=\"n1\"") && page.contains("data-group=\"g1\""), "{page}");
    assert!(page.contains("<li title=\"Oakland\">Fox Theater</li>"), "{page}");
    assert!(!page.contains("data-testid=\"stale\""), "a standalone node's view is never stale: {page}");
    show.close().await;
}

#[tokio::test]
async fn api_writes_with_cookies_need_the_csrf_token() {
    let show = SalesFixture::open().await;
    let mut browser = Browser::new(&show.house);
    let form = browser.get("/sign-up").await;
    let person = [
        ("name", "Ada"),
        ("email", "ada@example.org"),
        ("password", "a quiet evening"),
        ("then", "/bookings"),
    ];
    let made = browser.submit(&form, "/sign-up", &person).await;
    let page = browser.follow(&made).await;
    let cookies: Vec<_> = browser.cookies.iter().map(|(name, value)| format!("{name}={value}")).collect();
    let cookies = cookies.join("; ");
    let me = show.get("/v1/accounts/me", &[("cookie", &cookies)]).await;
    assert_eq!(me.json()["email"], "ada@example.org");

    let wish = json!({"best_available": {"quantity": 1}});
    let holds = show.performance_path("holds");
    show.post(&holds, &[("cookie", &cookies)], &wish).await.assert_problem(403, "csrf-token-wrong");
    let forged = [("cookie", cookies.as_str()), ("x-csrf-token", "AAAA")];
    show.post(&holds, &forged, &wish).await.assert_problem(403, "csrf-token-wrong");
    let token = field_value(&page, "csrf");
    let held = show.post(&holds, &[("cookie", &cookies), ("x-csrf-token", &token)], &wish).await;
    assert_eq!(held.status, 201, "{held:?}");
    let checkout = browser.get(&format!("/checkout/{}", held.json()["id"].as_str().unwrap())).await;
    assert_page(&checkout, 200, "Checkout");
    assert!(body_text(&checkout).contains("ada@example.org"), "checkout uses the signed-in account");
    show.close().await;
}

#[tokio::test]
async fn assets_are_immutable_and_small() {
    let show = SalesFixture::open().await;
    let mut browser = Browser::new(&show.house);
    let address = format!("/performances/{}", show.performance);
    let page = browser.get(&address).await;
    let base = value_after(&page, "rel=\"icon\" href=\"").replace("/icon.svg", "");
    let names = [
        "api.js",
        "elements.js",
        "words.js",
        "seat-map/basket.js",
        "seat-map/chart.js",
        "seat-map/documents.js",
        "seat-map/geometry.js",
        "seat-map/hall.js",
        "seat-map/page.js",
        "seat-map/picture.js",
        "seat-map/seat-list.js",
        "seat-map/view.js",
        "icon.svg",
    ];
    let compressed = async |address: &str, codings| {
        let request = build_request("GET", address).header("accept-encoding", codings);
        let answer = show.house.send(request.body(Full::default()).unwrap()).await;
        assert_eq!(answer.status, 200, "{address}");
        answer
    };
    let mut weight = compressed(&address, "gzip").await.body.len();
    for name in names {
        let asset = compressed(&format!("{base}/{name}"), "gzip, br").await;
        assert_eq!(asset.header("content-encoding"), "br");
        assert_eq!(asset.header("vary"), "accept-encoding");
        assert_eq!(asset.header("cache-control"), "public, max-age=31536000, immutable");
        assert!(!asset.header("etag").is_empty());
        weight += asset.body.len();
    }
    assert!(weight < 60_000, "the seat page weighs {weight} bytes");
    let other = show.house.get("/assets/0000000000000000/api.js").await;
    assert_eq!((other.status.as_u16(), other.header("cache-control")), (200, "no-cache"));
    assert_eq!(compressed(&format!("{base}/api.js"), "gzip").await.header("content-encoding"), "gzip");
    show.house.get(&format!("{base}/nothing.js")).await.assert_problem(404, "not-found");
    show.close().await;
}

#[tokio::test]
async fn password_guesses_from_a_signed_in_browser_are_rate_limited() {
    let house = TestNode::start().await;
    let mut browser = Browser::new(&house);
    let form = browser.get("/sign-up").await;
    let person = [("name", "Ada"), ("email", "ada@example.com"), ("password", "a quiet evening")];
    assert_eq!(browser.submit(&form, "/sign-up", &person).await.status, 303);
    let account = browser.get("/account").await;
    let version = field_value(&account, "version");
    let mut answers = Vec::new();
    for guess in 0..12 {
        let guess = format!("a loud evening {guess}");
        let fields = [
            ("version", version.as_str()),
            ("current_password", guess.as_str()),
            ("password", "mine from now on"),
        ];
        answers.push(browser.submit(&account, "/account/password", &fields).await.status.as_u16());
    }
    assert_eq!((answers[0], answers[11]), (403, 429), "{answers:?}");
    let fields = [("current_password", "a quiet evening")];
    assert_eq!(browser.submit(&account, "/account/deletion", &fields).await.status, 429);
    house.close().await;
}
