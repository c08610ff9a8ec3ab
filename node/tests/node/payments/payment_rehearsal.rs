//! `marquee payments rehearse` against a mock of a new Stripe platform.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use axum::Router;
use axum::http::{HeaderMap, StatusCode, Uri};
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::process::Command;

use crate::fixtures::test_cluster::with_timeout;

/// A mistake in the setup of the Stripe account.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fault {
    ConnectDisabled,
    FormIncomplete,
    NoConnectEndpoint,
    MissingEvents,
    WrongConnectSecret,
    FeeUnsupported,
    NoDisputePermission,
    NoRefundPermission,
    NoDecline,
    NoRedirect,
}

struct Run {
    exit_code: Option<i32>,
    output: String,
    requests: usize,
}

fn respond(fault: Option<Fault>, path: &str, headers: &HeaderMap, body: &str) -> (StatusCode, Value) {
    let has = |other: Fault| fault == Some(other);
    let is_seller = headers.contains_key("stripe-account");
    let error = |message: &str| json!({"error": {"type": "invalid_request_error", "message": message}});
    let list = |data: Value| json!({"data": data, "has_more": false});
    let object = |id: &str, status: &str| {
        json!({
            "id": id, "status": status, "amount": 1_000, "amount_total": 1_000, "currency": "eur", "created": 1,
            "payment_intent": "pi_1", "url": "https://checkout.example/", "metadata": {"order": "rehearsal"},
        })
    };
    if path.starts_with("/v2/") {
        assert_eq!(headers["content-type"], "application/json");
        assert_eq!(headers["stripe-version"], "2026-12-16.endive");
    }
    let response = match path {
        "/v1/disputes" if !is_seller && has(Fault::NoDisputePermission) => {
            return (StatusCode::FORBIDDEN, error("The key lacks rak_dispute_read."));
        }
        "/v1/accounts" | "/v1/account_links" => error("Use Accounts v2."),
        "/v2/core/accounts" if has(Fault::ConnectDisabled) => error("Sign up for Connect."),
        "/v2/core/accounts" if body.contains(r#""country":"pt""#) => json!({"id": "acct_1"}),
        "/v2/core/account_links" if body.contains("acct_1") => json!({"url": "https://connect.example/1"}),
        "/v1/accounts/acct_1" => {
            json!({"id": "acct_1", "details_submitted": true, "charges_enabled": !has(Fault::FormIncomplete)})
        }
        "/v1/payment_intents"
            if has(Fault::FeeUnsupported) && body.contains("application_fee_amount=100") =>
        {
            error("Stripe doesn't currently support application fees in PT.")
        }
        "/v1/test_helpers/confirmation_tokens" if body.contains("threeDSecure") => json!({"id": "ctoken_2"}),
        "/v1/test_helpers/confirmation_tokens"
            if body.contains("chargeDeclined") && (is_seller || !has(Fault::NoDecline)) =>
        {
            json!({"id": "ctoken_3"})
        }
        "/v1/payment_intents" if body.contains("confirmation_token=ctoken_3") => {
            let intent = object("pi_3", "requires_payment_method");
            let error = json!({"type": "card_error", "code": "card_declined", "payment_intent": intent});
            return (StatusCode::PAYMENT_REQUIRED, json!({"error": error}));
        }
        "/v1/test_helpers/confirmation_tokens" => json!({"id": "ctoken_1"}),
        "/v1/payment_intents" if body.contains("confirmation_token=ctoken_1") => object("pi_1", "succeeded"),
        "/v1/payment_intents" if body.contains("confirmation_token=ctoken_2") => {
            let mut intent = object("pi_2", "requires_action");
            if !(is_seller && has(Fault::NoRedirect)) {
                intent["next_action"] = json!({"redirect_to_url": {"url": "https://bank.example/"}});
            }
            intent
        }
        "/v1/payment_intents/pi_2/cancel" => object("pi_2", "canceled"),
        "/v1/refunds" if is_seller && has(Fault::NoRefundPermission) => {
            return (StatusCode::FORBIDDEN, error("The key lacks rak_charge_write."));
        }
        "/v1/refunds" => object("re_1", "succeeded"),
        "/v1/checkout/sessions" => object("cs_1", "open"),
        "/v1/checkout/sessions/cs_1/expire" => object("cs_1", "expired"),
        "/v1/webhook_endpoints" if !is_seller => {
            let url = "https://shop.example/v1/webhooks/stripe";
            let events = if has(Fault::MissingEvents) { "payment_intent.succeeded" } else { "*" };
            let status = if has(Fault::NoConnectEndpoint) { "disabled" } else { "enabled" };
            list(json!([
                {"url": url, "status": "enabled", "enabled_events": [events], "application": null},
                {"url": url, "status": status, "enabled_events": ["*"], "application": "ca_1"},
            ]))
        }
        "/v1/events" => list(json!([{
            "id": "evt_1", "type": "payment_intent.succeeded", "data": {"object": object("pi_1", "succeeded")},
            "pending_webhooks": u8::from(is_seller && has(Fault::WrongConnectSecret)),
        }])),
        _ => error("Unexpected request."),
    };
    (if response["error"].is_null() { StatusCode::OK } else { StatusCode::BAD_REQUEST }, response)
}

async fn rehearse(key: &str, fault: Option<Fault>, options: &[&str]) -> Run {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let requests = Arc::new(AtomicUsize::new(0));
    let counter = Arc::clone(&requests);
    let mock: Router = Router::new().fallback(move |uri: Uri, headers: HeaderMap, body: String| {
        counter.fetch_add(1, Ordering::Relaxed);
        let (status, response) = respond(fault, uri.path(), &headers, &body);
        std::future::ready((status, response.to_string()))
    });
    let server = tokio::spawn(async move { axum::serve(listener, mock).await.unwrap() });
    let key_file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(key_file.path(), format!("{key}\n")).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_marquee"));
    command.args(["payments", "rehearse", "--url", &url, "--country", "PT", "--wait", "0"]).args(options);
    command.arg("--key-file").arg(key_file.path()).kill_on_drop(true);
    let output = with_timeout("the command's exit", command.output()).await.unwrap();
    server.abort();
    Run {
        exit_code: output.status.code(),
        output: String::from_utf8([output.stdout, output.stderr].concat()).unwrap(),
        requests: requests.load(Ordering::Relaxed),
    }
}

#[tokio::test]
async fn every_step_passes_on_a_new_platform() {
    let cases = [(vec![], 16), (vec!["--account", "acct_1"], 15), (vec!["--no-connect"], 7)];
    for (options, steps) in cases {
        let Run { exit_code, output, .. } = rehearse("rk_test_1", None, &options).await;
        let passed = output.lines().filter(|line| line.starts_with("ok ")).count();
        assert_eq!((exit_code, passed), (Some(0), steps), "{output}");
    }
}

#[tokio::test]
async fn only_a_test_key_is_sent() {
    for key in ["sk_live_1", "rk_live_1", "sk_org_1", "pk_test_1"] {
        let Run { exit_code, output, requests } = rehearse(key, None, &[]).await;
        assert_eq!((exit_code, requests), (Some(2), 0));
        assert!(output.contains("needs a test key") && !output.contains(key), "{output}");
    }
}

#[tokio::test]
async fn each_fault_fails_its_step_with_a_cause_and_a_remedy() {
    for (fault, step, texts) in [
        (Fault::ConnectDisabled, "onboarding", ["Sign up for Connect", "platform setup"]),
        (Fault::FormIncomplete, "onboarding", ["no charges yet", "--account acct_1"]),
        (Fault::NoConnectEndpoint, "seller webhook", ["on connected accounts", "Create a test webhook"]),
        (Fault::MissingEvents, "webhook", ["refund.failed", "Subscribe"]),
        (Fault::WrongConnectSecret, "seller webhook", ["evt_1", "connect_webhook_secret"]),
        (Fault::FeeUnsupported, "seller charge", ["fees in PT", "Set the fee"]),
        (Fault::NoDisputePermission, "permissions", ["rak_dispute_read", "read access to Disputes"]),
        (Fault::NoRefundPermission, "seller refund", ["rak_charge_write", "separate permissions"]),
        (Fault::NoDecline, "decline", ["did not decline pi_1", "request log"]),
        (Fault::NoRedirect, "seller 3-D Secure", ["no redirect", "hosted page"]),
    ] {
        let Run { exit_code, output, .. } = rehearse("sk_test_1", Some(fault), &["--json"]).await;
        let steps = output.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
        let mut failed: Vec<_> = steps.filter(|step| step["passed"].as_bool() == Some(false)).collect();
        if fault == Fault::NoRefundPermission {
            assert_eq!(failed.remove(0)["name"], "seller permissions");
        }
        assert_eq!((exit_code, failed.len()), (Some(1), 1), "{fault:?}: {output}");
        assert_eq!(failed[0]["name"], step);
        assert!(texts.iter().all(|text| failed[0]["detail"].as_str().unwrap().contains(text)), "{output}");
    }
}
