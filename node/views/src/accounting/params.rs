//! The query parameters that select a seller's books.

use serde::Deserialize;

/// Selects one venue.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub struct VenueChoice {
    /// Defaults to all venues that the organization owns or has performances at.
    pub venue_id: Option<String>,
}

/// Selects a closed period.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub struct PeriodChoice {
    /// The `last_entry` of a closed period, which replaces `from` and `to`. With several venues, it needs `venue_id`.
    pub period: Option<String>,
}

/// Requests the comparison with the gateway.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub struct GatewayChoice {
    /// Whether to read the gateway's own totals, which can take many seconds. Defaults to false.
    pub gateway: Option<bool>,
}

/// Requests a comparison in the background.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub struct BackgroundChoice {
    /// With `gateway=true`: starts a job at once, which replaces a stored result. Omit it when you poll the job.
    pub background: Option<bool>,
}
