//! The check of the key's permissions. `all_requests` compares their table with the adapter's requests.

use serde_json::json;

use super::*;
use crate::stripe::permissions::{Access, Need, PERMISSIONS};

/// The simulated Stripe account.
#[derive(Clone, Copy)]
struct Platform {
    has_seller: bool,
    /// The method, the end of the URL, and whether the request is on a connected account.
    denied: Option<(&'static str, &'static str, bool)>,
}

async fn respond_as(State(platform): State<Platform>, request: Request) -> Response {
    let (head, body) = request.into_parts();
    let body = axum::body::to_bytes(body, 1 << 20).await.unwrap();
    let url = head.uri.to_string();
    let is_connected = head.headers.contains_key("stripe-account");
    let error = |status: StatusCode, code: &str| {
        let error = json!({"error": {"type": "invalid_request_error", "code": code, "message": "Refused."}});
        (status, error.to_string()).into_response()
    };
    if platform.denied.is_some_and(|(method, end, on_connected)| {
        head.method == method && url.ends_with(end) && on_connected == is_connected
    }) {
        return error(StatusCode::FORBIDDEN, "more_permissions_required");
    }
    if head.method == Method::GET {
        let seller = json!({"id": "acct_1", "metadata": {"organization": "org_1"}});
        let data = Vec::from_iter(platform.has_seller.then_some(seller));
        return json!({"data": data, "has_more": false}).to_string().into_response();
    }
    let request = format!("{url} {}", str::from_utf8(&body).unwrap());
    let is_invalid =
        request.contains("_marquee_check") || request == "/v1/payment_method_domains domain_name=";
    assert!(is_invalid, "this request could change something: {request}");
    if request.contains("acct_marquee_check") {
        return error(StatusCode::FORBIDDEN, "account_invalid");
    }
    error(StatusCode::NOT_FOUND, "resource_missing")
}

async fn check(platform: Platform, has_connect_secret: bool) -> KeyCheck {
    check_with_secret(platform, WEBHOOK_SECRET, has_connect_secret).await
}

async fn check_with_secret(platform: Platform, webhook_secret: &str, has_connect_secret: bool) -> KeyCheck {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let options = StripeOptions {
        base_url: format!("http://{}", listener.local_addr().unwrap()),
        ..StripeOptions::new(Secret::new("rk_live_1"), Secret::new(webhook_secret))
    };
    let app = Router::new().fallback(respond_as).with_state(platform);
    let server = tokio::spawn(async move { axum::serve(listener, app).await.unwrap() }).abort_handle();
    let mut stripe = Stripe::new(&options).unwrap();
    if has_connect_secret {
        stripe = stripe.with_connect_webhook_secret(Secret::new("whsec_connect"));
    }
    let mock = MockStripe { stripe, server };
    mock.stripe.check_key().await.unwrap()
}

fn names(check: &KeyCheck) -> Vec<&str> {
    check.missing.iter().map(|permission| permission.name.as_str()).collect()
}

#[tokio::test]
async fn a_denied_request_names_its_permission() {
    for (denied, expected) in [
        (None, None),
        (Some(("GET", "/v1/account", false)), Some("read access to Basic Business Contact Information")),
        (Some(("POST", "/v1/checkout/sessions", false)), Some("write access to Checkout Sessions")),
        (Some(("GET", "/v1/disputes?limit=1", false)), Some("read access to Disputes")),
        (Some(("POST", "/v1/refunds", false)), Some("write access to Charges and Refunds")),
        (Some(("POST", "/v1/accounts", false)), Some("write access to Accounts")),
        (Some(("POST", "/cancel", true)), Some("write access to Payment Intents on connected accounts")),
        (
            Some(("GET", "data.source", true)),
            Some("read access to Balance Transaction Sources on connected accounts"),
        ),
        (Some(("GET", "/v1/webhook_endpoints?limit=1", false)), None),
    ] {
        let check = check(Platform { has_seller: true, denied }, false).await;
        assert_eq!(names(&check), Vec::from_iter(expected));
        assert!(!check.needs_connected_account);
    }
}

#[tokio::test]
async fn permissions_for_connect_count_only_once_it_is_set_up() {
    let platform = Platform { has_seller: false, denied: Some(("POST", "/v2/core/accounts", false)) };
    let without = check(platform, false).await;
    assert!(without.missing.is_empty() && !without.needs_connected_account, "{without:?}");
    let with = check(platform, true).await;
    assert_eq!(names(&with), ["write access to Accounts v2"]);
    assert!(with.missing[0].is_only_for_accounts_v2 && with.needs_connected_account);
}

#[tokio::test]
async fn endpoints_need_write_access_only_without_a_webhook_secret() {
    let platform = Platform { has_seller: false, denied: Some(("POST", "/v1/webhook_endpoints", false)) };
    assert!(check(platform, false).await.missing.is_empty());
    assert_eq!(names(&check_with_secret(platform, "", false).await), ["write access to Webhook Endpoints"]);
}

#[test]
fn the_manual_lists_exactly_these_permissions() {
    let cell = |need: Need| match need {
        Need::Never => "No",
        Need::Always => "Yes",
        Need::Connect => "With Connect",
        Need::AccountsV2 => "With Connect on a new platform",
        Need::Endpoints => "Without `webhook_secret`",
        Need::Rehearsal => "For the rehearsal",
    };
    let mut table =
        "| Resource | Access | Your account | Connected accounts |\n|---|---|---|---|\n".to_owned();
    for permission in &PERMISSIONS {
        let access = if permission.access == Access::Write { "Write" } else { "Read" };
        let own = cell(permission.on_own_account);
        let connected = cell(permission.on_connected_accounts);
        table.push_str(&format!("| {} | {access} | {own} | {connected} |\n", permission.resource));
    }
    let manual = include_str!("../../../../../docs/payments.md");
    assert!(manual.contains(&format!("{table}\n")), "docs/payments.md must have this table:\n{table}");
}
