//! The JSON form of a webhook endpoint.

use marquee_formats::timestamps::format_timestamp;
use marquee_services::organizations::credentials::CredentialCreator;
use marquee_services::webhooks::use_cases::AttributedEndpoint;
use marquee_state::webhooks::{Endpoint, EndpointStatus, WebhookEventType};
use marquee_webhooks::format_secret;
use serde::Serialize;
use utoipa::ToSchema;

/// A webhook endpoint.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = WebhookEndpoint)]
pub struct EndpointBody {
    /// Unique id of the endpoint.
    #[schema(example = "whe_0197f3a0b2c44d5e8f90a1b2c3d4e5f6")]
    pub id: String,
    /// URL of the endpoint.
    pub url: String,
    /// Event types sent to the endpoint.
    pub kinds: Vec<&'static str>,
    /// `on`, `off`, or `gone` if the endpoint responded with 410.
    pub status: &'static str,
    /// Creation time.
    added_at: String,
    /// The creator; null if unknown.
    created_by: Option<CredentialCreator>,
    /// The signing secret. Returned only when it is created or rotated.
    #[serde(skip_serializing_if = "Option::is_none")]
    secret: Option<String>,
}

impl From<Endpoint> for EndpointBody {
    fn from(endpoint: Endpoint) -> Self {
        Self {
            id: endpoint.id.to_string(),
            kinds: endpoint.kinds.iter().map(WebhookEventType::as_str).collect(),
            status: match endpoint.standing {
                EndpointStatus::On => "on",
                EndpointStatus::Off => "off",
                EndpointStatus::Gone(_) => "gone",
            },
            added_at: format_timestamp(endpoint.added_ms),
            url: endpoint.url,
            created_by: None,
            secret: None,
        }
    }
}

impl From<AttributedEndpoint> for EndpointBody {
    fn from((endpoint, created_by): AttributedEndpoint) -> Self {
        Self { created_by, ..endpoint.into() }
    }
}

impl EndpointBody {
    /// Describes an endpoint including its signing secret, which the other conversions omit.
    pub fn with_secret((endpoint, created_by): AttributedEndpoint) -> Self {
        let secret = Some(format_secret(&endpoint.secret.0));
        Self { secret, created_by, ..endpoint.into() }
    }
}
