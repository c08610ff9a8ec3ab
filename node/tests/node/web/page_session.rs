//! Browser sessions: stable guest identities, CSRF tokens and token refresh.

use std::net::SocketAddr;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::State;
use axum::http::{HeaderMap, HeaderValue, Request, header};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use http_body_util::BodyExt;
use marquee_config::Settings;
use marquee_http::App;
use marquee_http::credentials::page_session::session_middleware;
use marquee_http::credentials::{cookies, csrf};
use marquee_http::extract::PageCaller;
use marquee_server::node::Node;
use marquee_services::accounts::NewAccount;
use marquee_services::problem::Problem;
use marquee_state::accounts::{Password, UserAgent};
use tempfile::TempDir;
use tower::ServiceExt;

/// A node with test routes that show the caller and a CSRF token, check that token, and sign out.
struct SessionFixture {
    node: Node,
    pages: Router,
    _folder: TempDir,
}

async fn show_caller(State(app): State<App>, caller: PageCaller) -> String {
    let who = caller.claims().map_or("guest".to_owned(), |signed| signed.account.to_string());
    format!("{who} {}", csrf::token(&app, &caller))
}

async fn check_csrf_token(
    State(app): State<App>,
    caller: PageCaller,
    headers: HeaderMap,
) -> Result<(), Problem> {
    csrf::check_header(&app, &caller, &headers)
}

async fn sign_out(State(app): State<App>, caller: PageCaller) -> Result<Response, Problem> {
    let by = caller.caller().account()?;
    app.accounts().end_session(by, by.session).await?;
    let mut response = ().into_response();
    for cookie in cookies::sign_out_cookies(&app).into_iter().flatten() {
        response.headers_mut().append(header::SET_COOKIE, cookie);
    }
    Ok(response)
}

impl SessionFixture {
    async fn open(access_token_lifetime: Duration) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let mut settings = Settings::default();
        settings.storage.data_dir = folder.path().to_owned();
        settings.cluster.accounts.access_token_lifetime = access_token_lifetime;
        let node = Node::open(settings, SocketAddr::from(([127, 0, 0, 1], 1))).await.unwrap();
        let app = node.app().clone();
        let layer = axum::middleware::from_fn_with_state(app.clone(), session_middleware);
        let pages = Router::new()
            .route("/show", get(show_caller))
            .route("/take", post(check_csrf_token))
            .route("/leave", post(sign_out))
            .layer(layer)
            .with_state(app);
        Self { node, pages, _folder: folder }
    }

    /// Signs a user up and in, and returns the browser's cookies.
    async fn sign_in(&self, email: &str) -> Vec<String> {
        let app = self.node.app();
        let email = email.parse().unwrap();
        let password = Password::new("correct horse");
        let account = NewAccount { email, name: "Ann".parse().unwrap(), zip: None, password };
        let email = account.email.clone();
        let password = account.password.clone();
        app.accounts().sign_up(None, account).await.unwrap();
        let signed_in =
            app.accounts().sign_in(None, [7; 32], &[email], password, UserAgent::default()).await.unwrap();
        cookie_pairs(cookies::sign_in_cookies(app, &signed_in).into_iter().flatten())
    }

    /// Sends a request and returns the status, the body and the cookies that were set.
    async fn send(
        &self,
        method: &str,
        path: &str,
        sent: &[String],
        token: &str,
    ) -> (u16, String, Vec<String>) {
        let request = Request::builder().method(method).uri(path);
        let request = request.header(header::COOKIE, sent.join("; ")).header(csrf::HEADER, token);
        let response = self.pages.clone().oneshot(request.body(Body::empty()).unwrap()).await.unwrap();
        let set = cookie_pairs(response.headers().get_all(header::SET_COOKIE).iter().cloned());
        let status = response.status().as_u16();
        let body = response.into_body().collect().await.unwrap().to_bytes();
        (status, String::from_utf8(body.to_vec()).unwrap(), set)
    }
}

/// Returns the `name=value` of each `Set-Cookie` header, asserting that it is `HttpOnly` and `SameSite=Lax`.
fn cookie_pairs(headers: impl Iterator<Item = HeaderValue>) -> Vec<String> {
    let pair = |header: HeaderValue| {
        let text = header.to_str().unwrap().to_owned();
        assert!(text.contains("; HttpOnly; SameSite=Lax; Max-Age="), "{text}");
        text.split(';').next().unwrap().to_owned()
    };
    headers.map(pair).collect()
}

fn split_at_space(text: &str) -> (&str, &str) {
    text.split_once(' ').unwrap()
}

#[tokio::test]
async fn guest_identity_is_stable_and_forms_need_its_csrf_token() {
    let pages = SessionFixture::open(Duration::from_secs(900)).await;
    let (status, text, guest) = pages.send("GET", "/show", &[], "").await;
    let (who, token) = split_at_space(&text);
    assert_eq!((status, who, guest.len()), (200, "guest", 1));
    let (_, again, set) = pages.send("GET", "/show", &guest, "").await;
    assert!(set.is_empty());
    assert_ne!(split_at_space(&again).1, token, "the token is masked differently each time");
    for token in [token, split_at_space(&again).1] {
        assert_eq!(pages.send("POST", "/take", &guest, token).await.0, 200);
    }
    let (_, _, other) = pages.send("GET", "/show", &[], "").await;
    for (sent, token) in [(&other, token), (&Vec::new(), token), (&guest, ""), (&guest, "AAAA")] {
        assert_eq!(pages.send("POST", "/take", sent, token).await.0, 403);
    }
    let ann = pages.sign_in("ann@example.com").await;
    assert_eq!(
        pages.send("POST", "/take", &ann, token).await.0,
        403,
        "a guest's token is invalid after signing in"
    );
    pages.node.close().await.unwrap();
}

#[tokio::test]
async fn session_is_refreshed_when_its_access_token_expires() {
    // Every access token expires immediately.
    let pages = SessionFixture::open(Duration::ZERO).await;
    let ann = pages.sign_in("ann@example.com").await;
    let (_, text, next) = pages.send("GET", "/show", &ann, "").await;
    let (who, token) = split_at_space(&text);
    assert!(who.starts_with("acc_"));
    assert_eq!(next.len(), 2, "both tokens are replaced: {next:?}");
    assert_ne!(next[1], ann[1]);
    let (_, text, same) = pages.send("GET", "/show", &ann, "").await;
    assert_eq!(
        (split_at_space(&text).0, &same[1]),
        (who, &next[1]),
        "a concurrent tab gets the same refresh token"
    );
    let (status, _, last) = pages.send("POST", "/take", &next, token).await;
    assert_eq!(status, 200, "CSRF tokens survive a refresh");

    let (status, text, gone) = pages.send("POST", "/leave", &last, "").await;
    assert_eq!(
        (status, gone),
        (200, vec!["marquee_access=".to_owned(), "marquee_refresh=".to_owned()]),
        "{text}"
    );
    let (_, text, set) = pages.send("GET", "/show", &last, "").await;
    assert_eq!(split_at_space(&text).0, "guest");
    assert!(set.contains(&"marquee_refresh=".to_owned()), "invalid cookies are cleared: {set:?}");
    pages.node.close().await.unwrap();
}
