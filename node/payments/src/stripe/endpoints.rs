//! Creates, repairs and deletes a cluster's webhook endpoints: <https://docs.stripe.com/api/webhook_endpoints>.
//!
//! Stripe returns an endpoint's signing secret only when it creates the endpoint, and an update keeps the secret. The
//! metadata of an endpoint names the cluster that created it.

use axum::http::Method;
use form_urlencoded::Serializer;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{API_VERSION, PAGE_SIZE_MAX, REVERSAL_EVENTS, Stripe, error_for_status};
use crate::GatewayError;
use crate::gateway::validate_path_segment;

pub(super) const WEBHOOK_PATH: &str = "/v1/webhooks/stripe";
const INTENT_EVENTS: [&str; 5] = [
    "payment_intent.succeeded",
    "payment_intent.processing",
    "payment_intent.payment_failed",
    "payment_intent.canceled",
    "payment_intent.requires_action",
];
pub(super) const ACCOUNT_EVENTS: [&str; 2] = ["account.updated", "account.application.deauthorized"];

/// The accounts whose events an endpoint receives.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EndpointKind {
    /// The operator's account.
    Account,
    /// All connected accounts.
    Connect,
}

impl EndpointKind {
    fn events(self) -> Vec<&'static str> {
        let mut events = INTENT_EVENTS.to_vec();
        events.extend_from_slice(REVERSAL_EVENTS);
        if self == Self::Connect {
            events.extend(ACCOUNT_EVENTS);
        }
        events
    }
}

/// An endpoint as Stripe lists it.
#[derive(Debug, Deserialize)]
pub struct ListedEndpoint {
    /// Such as `we_…`.
    pub id: String,
    url: String,
    status: String,
    enabled_events: Vec<String>,
    #[serde(default)]
    metadata: Value,
}

impl ListedEndpoint {
    /// Returns whether Stripe sends all events of this kind of endpoint to one of the base URLs.
    #[must_use]
    pub fn delivers_to(&self, kind: EndpointKind, base_urls: &[String]) -> bool {
        let is_subscribed =
            |event: &str| self.enabled_events.iter().any(|enabled| enabled == event || enabled == "*");
        self.status == "enabled"
            && kind.events().into_iter().all(is_subscribed)
            && base_urls.iter().any(|base_url| self.url == format!("{base_url}{WEBHOOK_PATH}"))
    }
}

/// A new endpoint. It has no `Debug`, which would print the secret.
#[derive(Deserialize, Serialize)]
pub struct CreatedEndpoint {
    /// Such as `we_…`.
    pub id: String,
    /// The signing secret, `whsec_…`.
    pub secret: String,
}

#[derive(Deserialize)]
struct EndpointList {
    data: Vec<ListedEndpoint>,
    has_more: bool,
}

impl Stripe {
    /// Lists the endpoints that were created for `cluster`, in the mode of the API key.
    pub async fn list_endpoints(&self, cluster: &str) -> Result<Vec<ListedEndpoint>, GatewayError> {
        let mut endpoints = Vec::<ListedEndpoint>::new();
        loop {
            let query = Serializer::new(String::new())
                .append_pair("limit", PAGE_SIZE_MAX)
                .extend_pairs(endpoints.last().map(|last| ("starting_after", last.id.as_str())))
                .finish();
            let response = self.get(&format!("/v1/webhook_endpoints?{query}")).await?;
            let EndpointList { data, has_more } = error_for_status(&response)?.json()?;
            let is_last_page = !has_more || data.is_empty();
            endpoints.extend(data);
            if is_last_page {
                endpoints.retain(|endpoint| endpoint.metadata["marquee_cluster"].as_str() == Some(cluster));
                return Ok(endpoints);
            }
        }
    }

    /// Creates an endpoint for snapshot events in the adapter's API version. This is not idempotent: after an unknown
    /// outcome, the caller must delete the endpoint whose secret was lost.
    pub async fn create_endpoint(
        &self,
        cluster: &str,
        kind: EndpointKind,
        base_url: &str,
    ) -> Result<CreatedEndpoint, GatewayError> {
        let url = format!("{base_url}{WEBHOOK_PATH}");
        let version = API_VERSION;
        let mut form = vec![
            ("url", url.as_str()),
            ("api_version", version.to_str().unwrap_or_default()),
            ("connect", if kind == EndpointKind::Connect { "true" } else { "false" }),
            ("description", "Created and maintained by Marquee"),
            ("metadata[marquee_cluster]", cluster),
        ];
        form.extend(kind.events().into_iter().map(|event| ("enabled_events[]", event)));
        let response = self.post("/v1/webhook_endpoints", None, &form).await?;
        error_for_status(&response)?.json()
    }

    /// Enables an endpoint, and sets its URL and events.
    pub async fn repair_endpoint(
        &self,
        id: &str,
        kind: EndpointKind,
        base_url: &str,
    ) -> Result<(), GatewayError> {
        let path = format!("/v1/webhook_endpoints/{}", validate_path_segment(id)?);
        let url = format!("{base_url}{WEBHOOK_PATH}");
        let mut form = vec![("url", url.as_str()), ("disabled", "false")];
        form.extend(kind.events().into_iter().map(|event| ("enabled_events[]", event)));
        let response = self.post(&path, None, &form).await?;
        error_for_status(&response).map(|_response| ())
    }

    /// Deletes an endpoint. Stripe then stops retrying its deliveries.
    pub async fn delete_endpoint(&self, id: &str) -> Result<(), GatewayError> {
        let path = format!("/v1/webhook_endpoints/{}", validate_path_segment(id)?);
        let response = self.call(Method::DELETE, &path, None, String::new()).await?;
        error_for_status(&response).map(|_response| ())
    }
}
