//! The cluster creates and maintains its own webhook endpoints at a mock of Stripe.

use std::sync::Arc;

use axum::Router;
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use jiff::Timestamp;
use marquee_config::{GatewayKind, Secret, SecretSource, Settings};
use marquee_http::App;
use marquee_ledger::OrganizationId;
use marquee_server::workers::stripe_endpoints::EndpointWorker;
use marquee_services::NodeServices;
use marquee_state::organizations::{Edit, PayoutAccount};
use marquee_state::sandbox::WEBHOOK_ENDPOINTS_RECORD;
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::net::TcpListener;

use crate::fixtures::host_fixture::give_host;
use crate::fixtures::sales_fixture::ORGANIZER;
use crate::fixtures::test_node::TestNode;
use crate::operations::live_settings::wait_until;

const PING: &str = r#"{"type":"v2.core.event_destination.ping"}"#;
/// The signatures of [`PING`] at the Unix epoch, with the secrets that the mock issues.
const ACCOUNT_SIGNATURE: &str = "t=0,v1=6960998d92a0a2edd5cd6b7307a9a72031537ddee2a67bdb67df4574ea41a6c9";
const CONNECT_SIGNATURE: &str = "t=0,v1=8e9759250b6c6cff2d49c65ce0b25a0efcd4d2db1dc75188e93d3d8577afc026";

struct MockStripe {
    endpoints: Vec<Value>,
    writes: usize,
    denies_writes: bool,
}

impl MockStripe {
    fn respond(&mut self, method: &Method, path: &str, body: &str) -> (StatusCode, Value) {
        if *method == Method::GET {
            return (StatusCode::OK, json!({"data": self.endpoints, "has_more": false}));
        }
        if self.denies_writes {
            let error =
                json!({"type": "invalid_request_error", "message": "The key lacks rak_webhook_write."});
            return (StatusCode::FORBIDDEN, json!({"error": error}));
        }
        self.writes += 1;
        let form: Vec<(String, String)> = form_urlencoded::parse(body.as_bytes()).into_owned().collect();
        let values = |name: &str| -> Vec<String> {
            form.iter().filter(|(key, _value)| key == name).map(|(_key, value)| value.clone()).collect()
        };
        let id = path.strip_prefix("/v1/webhook_endpoints/");
        if *method == Method::DELETE {
            self.endpoints.retain(|endpoint| endpoint["id"].as_str() != id);
            return (StatusCode::OK, json!({}));
        }
        let new_id = format!("we_{}", self.writes);
        if id.is_none() {
            let metadata = json!({"marquee_cluster": values("metadata[marquee_cluster]")[0]});
            self.endpoints.push(json!({"id": new_id, "status": "enabled", "metadata": metadata}));
        }
        let id = id.unwrap_or(new_id.as_str());
        let endpoint = self.endpoints.iter_mut().find(|endpoint| endpoint["id"] == id).unwrap();
        endpoint["url"] = json!(values("url")[0]);
        endpoint["enabled_events"] = json!(values("enabled_events[]"));
        if values("disabled") == ["false"] {
            endpoint["status"] = json!("enabled");
        }
        let secret = if values("connect") == ["true"] { "whsec_connect" } else { "whsec_account" };
        (StatusCode::OK, json!({"id": id, "secret": secret}))
    }

    fn ids(&self) -> Vec<String> {
        self.endpoints.iter().map(|endpoint| endpoint["id"].as_str().unwrap().to_owned()).collect()
    }
}

fn secret(text: &str) -> Option<SecretSource> {
    Some(SecretSource::Text(Secret::new(text.to_owned())))
}

fn accepts(app: &App, signature: &str) -> bool {
    let mut headers = HeaderMap::new();
    headers.insert("stripe-signature", signature.parse().unwrap());
    let providers = app.outbox.providers();
    providers.gateways["stripe"].webhook_delivery(&headers, PING.as_bytes(), Timestamp::UNIX_EPOCH).is_ok()
}

fn has_warning(app: &App) -> bool {
    NodeServices::health(app).condition_counts().get("webhook-setup-failed") == Some(&1)
}

async fn check_as_new_leader(app: &App) {
    EndpointWorker::default().run_round(app).await;
}

#[tokio::test]
async fn the_cluster_maintains_only_its_own_endpoints() {
    let foreign = |id: &str, metadata: Value| {
        let url = "https://a.test/v1/webhooks/stripe";
        json!({"id": id, "url": url, "status": "enabled", "enabled_events": ["*"], "metadata": metadata})
    };
    let others = vec![foreign("we_manual", json!({})), foreign("we_other", json!({"marquee_cluster": "1"}))];
    let stripe =
        Arc::new(Mutex::new(MockStripe { endpoints: others.clone(), writes: 0, denies_writes: true }));
    let shared = Arc::clone(&stripe);
    let mock: Router = Router::new().fallback(move |method: Method, uri: Uri, body: String| {
        let (status, response) = if uri.path().starts_with("/v1/webhook_endpoints") {
            shared.lock().respond(&method, uri.path(), &body)
        } else {
            (StatusCode::SERVICE_UNAVAILABLE, Value::Null)
        };
        std::future::ready((status, response.to_string()))
    });
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let mut settings = Settings::default();
    let payments = &mut settings.cluster.payments;
    payments.gateway = GatewayKind::Stripe;
    payments.url = Some(format!("http://{}", listener.local_addr().unwrap()).try_into().unwrap());
    payments.api_key = secret("rk_test_example");
    let server = tokio::spawn(async move { axum::serve(listener, mock).await.unwrap() });
    let node = TestNode::start_with(settings, None, |_app, router| router).await;
    let app = &node.app;
    let context = app.replica.context();
    assert_eq!(context.named_record(WEBHOOK_ENDPOINTS_RECORD).await.unwrap().version, 0);

    check_as_new_leader(app).await;
    assert!(has_warning(app) && !accepts(app, ACCOUNT_SIGNATURE));

    // Two nodes both believe that they lead. The next check deletes the endpoint of the one that lost.
    stripe.lock().denies_writes = false;
    tokio::join!(check_as_new_leader(app), check_as_new_leader(app));
    let mut worker = EndpointWorker::default();
    worker.run_round(app).await;
    let ids = stripe.lock().ids();
    assert!(ids.len() == 3 && !has_warning(app), "{ids:?}");
    wait_until("the account's secret is in effect", || accepts(app, ACCOUNT_SIGNATURE)).await;
    assert!(!accepts(app, CONNECT_SIGNATURE));
    let record = context.named_record(WEBHOOK_ENDPOINTS_RECORD).await.unwrap();
    assert!(!String::from_utf8_lossy(&record.value).contains("whsec_"));
    let writes = stripe.lock().writes;
    check_as_new_leader(app).await;
    assert_eq!(stripe.lock().writes, writes);

    // A restored node has another URL, and lacks the secret of an endpoint that is newer than its backup.
    let mut newer = stripe.lock().endpoints[2].clone();
    newer["id"] = json!("we_newer");
    stripe.lock().endpoints.push(newer);
    stripe.lock().endpoints[2]["status"] = json!("disabled");
    context.set_restore_unconfirmed(true);
    context.change_settings(|settings| {
        settings.cluster.shop.hosts = vec!["a.test".to_owned().try_into().unwrap()]
    });
    check_as_new_leader(app).await;
    assert_eq!(stripe.lock().writes, writes, "a rehearsal must change nothing");
    context.set_restore_unconfirmed(false);
    worker.run_round(app).await;
    assert_eq!(stripe.lock().ids(), ids);
    let own = stripe.lock().endpoints[2].clone();
    assert!(own["url"] == "https://a.test/v1/webhooks/stripe" && own["status"] == "enabled", "{own}");

    // The first seller starts onboarding, and somebody has deleted the account's endpoint.
    stripe.lock().endpoints.truncate(2);
    let payout =
        PayoutAccount { gateway: "stripe".to_owned(), account: "acct_1".to_owned(), is_ready: false };
    let seller = OrganizationId::from_owner(ORGANIZER);
    give_host(app, seller, "tickets.seller.test").await;
    app.organizations().change(None, None, seller, Edit::PayoutAccount(Some(payout))).await.unwrap();
    wait_until("the catalog has the account", || {
        app.replica.catalog_cache().read().organizations().all().any(|record| record.payout_account.is_some())
    })
    .await;
    worker.run_round(app).await;
    wait_until("the secret for Connect is in effect", || accepts(app, CONNECT_SIGNATURE)).await;
    let endpoints = stripe.lock().endpoints.clone();
    assert!(endpoints.len() == 4 && endpoints.starts_with(&others), "{endpoints:?}");
    assert!(endpoints[3]["enabled_events"].as_array().unwrap().contains(&json!("account.updated")));

    let mut live = context.settings().cluster.payments.clone();
    live.api_key = secret("rk_live_example");
    context.created_webhook_secrets().complete(&mut live);
    assert_eq!((live.webhook_secret, live.connect_webhook_secret), (None, None));

    // A configured secret turns all of this off.
    stripe.lock().endpoints.clear();
    context.change_settings(|settings| settings.cluster.payments.webhook_secret = secret("whsec_manual"));
    worker.run_round(app).await;
    wait_until("the configured secret is in effect", || !accepts(app, ACCOUNT_SIGNATURE)).await;
    assert!(stripe.lock().endpoints.is_empty());
    node.close().await;
    server.abort();
}
