//! Door rules: admission times, re-entry and gate restrictions.

use axum::http::StatusCode;
use marquee_http::extract::{Id, Json, Query};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::PerformanceId;
use marquee_ledger::box_office::till::LATE_SALE_WINDOW_MS;
use marquee_ledger::door::AdmissionRules;
use marquee_services::RequestContext;
use marquee_services::box_office::office_overview::MINUTES_MAX;
use marquee_services::box_office::staff_access::NAME_CHARS_MAX;
use marquee_services::door::scanning;
use marquee_services::problem::Problem;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::box_office::fields::{MINUTE_MS, minutes_to_ms, validate_required_line};
use crate::box_office::staff::OfficePathId;
use crate::constraints::constraints;

/// Maximum number of gate rules, and of price categories per gate.
const GATES_MAX: usize = 256;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::DOOR_RULES, api_handler!(read_door_rules))
        .api_route(&routes::DOOR_RULES_PUT, api_handler!(put_door_rules))
}

/// The admission rules of a venue.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
struct DoorRules {
    /// Minutes before the start at which admission opens. Omit it to admit at any earlier time.
    opens_minutes_before: Option<u32>,
    /// Minutes after the start at which admission closes. Omit it to close two hours after the performance's
    /// end, or 24 hours after its start if the end is unknown.
    #[schema(value_type = u32)]
    closes_minutes_after: Option<u32>,
    /// Whether admission closes by the performance's end. `closes_minutes_after` is then 1440, the fallback for
    /// an unknown end. A request with any other `closes_minutes_after` turns this off.
    closes_after_end: bool,
    /// Number of entries allowed per ticket.
    entries: u16,
    /// Whether `entries` applies to each day. A day begins at 06:00 in the venue's time zone.
    is_per_day: bool,
    /// Whether a scanned exit allows another entry.
    has_reentry: bool,
    /// Gates that admit only certain price categories. Other gates admit all categories.
    gates: Vec<GateRule>,
}

constraints!(DoorRules {
    opens_minutes_before: at_most(MINUTES_MAX),
    closes_minutes_after: at_most(MINUTES_MAX),
    entries: number_range(1..=u16::MAX),
    gates: max_items(GATES_MAX)
});

/// A gate that admits only certain price categories.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct GateRule {
    name: String,
    /// Keys of the admitted price categories.
    price_categories: Vec<String>,
}

constraints!(GateRule { name: non_blank_line(NAME_CHARS_MAX), price_categories: max_items(GATES_MAX) });

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct DoorRulesQuery {
    /// The performance whose rules to use. Omit it for the venue's default rules.
    #[param(value_type = Option<String>)]
    performance_id: Option<PerformanceId>,
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct DoorRulesUpdateQuery {
    /// Whether the venue's new rules also reach its unfinished performances whose own rules differ only in the admission
    /// window. They keep their window. Ignored with `performance_id`.
    update_performances: Option<bool>,
}

impl Default for DoorRules {
    fn default() -> Self {
        let rules = Self::from(AdmissionRules::default());
        Self { closes_minutes_after: None, ..rules }
    }
}

impl DoorRules {
    fn into_rules(self) -> Result<AdmissionRules, Problem> {
        if self.gates.len() > GATES_MAX
            || self.gates.iter().any(|gate| gate.price_categories.len() > GATES_MAX)
        {
            return Err(Problem::invalid(
                "/gates",
                &format!("at most {GATES_MAX} gates, and the same number of price categories per gate"),
            ));
        }
        let gates = self.gates.into_iter().enumerate().map(|(nth, gate)| {
            validate_required_line(&gate.name, &format!("/gates/{nth}/name"), NAME_CHARS_MAX)
                .map(|name| (name, gate.price_categories))
        });
        let closes_ms_after = self
            .closes_minutes_after
            .map(|minutes| minutes_to_ms(minutes, "/closes_minutes_after"))
            .transpose()?;
        // A client may send back the rules that it has read, with or without a change to the minutes.
        let follows_end = closes_ms_after.is_none_or(|ms| self.closes_after_end && ms == LATE_SALE_WINDOW_MS);
        Ok(AdmissionRules {
            opens_ms_before: self
                .opens_minutes_before
                .map(|minutes| minutes_to_ms(minutes, "/opens_minutes_before"))
                .transpose()?,
            closes_ms_after: closes_ms_after.unwrap_or(LATE_SALE_WINDOW_MS),
            entries: self.entries,
            has_reentry: self.has_reentry,
            gates: gates.collect::<Result<_, _>>()?,
            has_default_closing: follows_end,
            is_per_day: self.is_per_day,
        })
    }
}

impl From<AdmissionRules> for DoorRules {
    fn from(rules: AdmissionRules) -> Self {
        Self {
            opens_minutes_before: rules.opens_ms_before.map(|ms| (ms / MINUTE_MS) as u32),
            closes_minutes_after: Some((rules.closes_ms_after / MINUTE_MS) as u32),
            closes_after_end: rules.has_default_closing,
            is_per_day: rules.is_per_day,
            entries: rules.entries,
            has_reentry: rules.has_reentry,
            gates: rules
                .gates
                .into_iter()
                .map(|(name, price_categories)| GateRule { name, price_categories })
                .collect(),
        }
    }
}

/// Get the door rules
#[utoipa::path(
    get, operation_id = "door_rules", path = routes::DOOR_RULES.path, tag = "box office",
    params(("id" = String, Path, description = "The box office's id, or a venue's id for its own box office"), DoorRulesQuery),
    responses((status = 200, description = "The rules in effect", body = DoorRules)),
)]
async fn read_door_rules(
    Id(OfficePathId(id)): Id<OfficePathId>,
    context: RequestContext,
    Query(of): Query<DoorRulesQuery>,
) -> Result<axum::Json<DoorRules>, Problem> {
    Ok(axum::Json(scanning::read_rules(&context, id, of.performance_id)?.into()))
}

/// Set the door rules
#[utoipa::path(
    put, path = routes::DOOR_RULES_PUT.path, tag = "box office", request_body = DoorRules,
    params(("id" = String, Path, description = "The box office's id, or a venue's id for its own box office"), DoorRulesQuery, DoorRulesUpdateQuery),
    responses((status = 204, description = "The rules apply from the next scan")),
)]
async fn put_door_rules(
    Id(OfficePathId(id)): Id<OfficePathId>,
    context: RequestContext,
    Query(of): Query<DoorRulesQuery>,
    Query(update): Query<DoorRulesUpdateQuery>,
    Json(form): Json<DoorRules>,
) -> Result<StatusCode, Problem> {
    let updates_performances = update.update_performances == Some(true);
    scanning::change_rules(&context, id, of.performance_id, form.into_rules(), updates_performances).await?;
    Ok(StatusCode::NO_CONTENT)
}
