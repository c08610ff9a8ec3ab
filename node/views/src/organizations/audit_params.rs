//! The query parameters of an audit log search.

use jiff::Timestamp;
use jiff::civil::Date;
use marquee_ledger::AccountId;
use marquee_services::organizations::api_keys::parse_id;
use marquee_services::problem::{Problem, kinds};
use marquee_state::audit::AuditFilter;
use serde::Deserialize;

const DAY_MS: i64 = 86_400_000;

/// The filters in a query string. An empty value is no filter.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub struct AuditParams {
    /// The id of the acting account or API key.
    pub actor: Option<String>,
    /// Text that the action contains, such as `members` or `.export`.
    pub action: Option<String>,
    /// An id, or other text that the target or the detail contains.
    pub target: Option<String>,
    /// The start of the period: a day in UTC, or an RFC 3339 timestamp.
    pub from: Option<String>,
    /// The last day of the period in UTC, or its exclusive end as an RFC 3339 timestamp.
    pub to: Option<String>,
}

impl AuditParams {
    /// Parses the filters. An actor that is not an id matches no entry.
    ///
    /// # Errors
    /// `invalid-query` if the period is malformed.
    pub fn to_filter(&self) -> Result<AuditFilter, Problem> {
        let [actor, action, target, from, to] =
            [&self.actor, &self.action, &self.target, &self.from, &self.to]
                .map(|value| value.as_deref().map(str::trim).filter(|text| !text.is_empty()));
        Ok(AuditFilter {
            actor: actor.map(|id| parse_id(id).or_else(|| id.parse().ok()).unwrap_or(AccountId(0))),
            action: action.unwrap_or_default().to_lowercase(),
            target: target.unwrap_or_default().to_owned(),
            from_ms: from.map(|text| parse_time("from", text, 0)).transpose()?.unwrap_or_default(),
            until_ms: to.map(|text| parse_time("to", text, DAY_MS)).transpose()?,
        })
    }
}

/// Parses a timestamp, or a day to whose start it adds `day_offset_ms`.
fn parse_time(name: &str, text: &str, day_offset_ms: i64) -> Result<u64, Problem> {
    let millis = text.parse::<Timestamp>().map(Timestamp::as_millisecond).or_else(|_not_a_timestamp| {
        // The last valid day is beyond the range of `Timestamp`.
        let start = text.parse::<Date>().map(|day| day.duration_since(Date::constant(1970, 1, 1)));
        start.map(|start| start.as_secs() * 1_000 + day_offset_ms)
    });
    millis.map(|millis| u64::try_from(millis).unwrap_or_default()).map_err(|_not_a_day| {
        Problem::new(kinds::INVALID_QUERY)
            .detail(format!("{name}: must be a day such as 2030-12-31, or a timestamp"))
    })
}
