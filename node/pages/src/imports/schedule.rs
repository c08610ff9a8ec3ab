//! `/organizer/import`: imports performances from a file. The page's script calls `POST /v1/imports`.

use std::collections::BTreeSet;

use askama::Template;
use axum::response::Response;
use jiff::tz::TimeZone;
use marquee_formats::import::UPLOAD_BYTES_MAX;
use marquee_formats::import::builder::format_local_time;
use marquee_http::extract::Query;
use marquee_services::problem::Problem;
use serde::Deserialize;

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::FieldOption;
use crate::catalog::performances::hall_selection::SelectedHall;
use crate::site::page_context::{NavItem, PageLayout};

const DAY_MS: u64 = 86_400_000;
/// The number of newest events that the form offers even without an upcoming performance.
const NEWEST_EVENTS: usize = 50;

/// Query parameter that preselects an event.
#[derive(Debug, Deserialize)]
pub(crate) struct EventQuery {
    #[serde(default)]
    event: String,
}

#[derive(Template)]
#[template(path = "imports/import.html")]
struct ImportPage {
    frame: PageLayout,
    events: Vec<FieldOption>,
    /// Id of the preselected event, or empty.
    chosen: String,
    halls: Vec<FieldOption>,
    limits: String,
    bytes_max: usize,
    /// A percent-encoded CSV file with upcoming dates.
    sample: String,
}

pub(crate) async fn show_import(
    organizer: OrganizerContext,
    Query(query): Query<EventQuery>,
) -> Result<Response, Problem> {
    let mut events: Vec<FieldOption> = {
        let catalog = organizer.app.replica.catalog_cache().read();
        let scope = organizer.grant.event_scope();
        let mut seen = BTreeSet::new();
        let own = catalog
            .current_events(scope, organizer.localizer.now_ms())
            .chain(catalog.events_in(scope, None).rev().take(NEWEST_EVENTS))
            .chain(query.event.parse().ok().and_then(|id| catalog.event_or_draft(id)))
            .filter(|event| organizer.can_access(event.stamp.owner) && seen.insert(event.id));
        own.map(|event| FieldOption::new(event.id.to_string(), event.facts.title.clone())).collect()
    };
    events.sort_by(|a, b| a.label.cmp(&b.label));
    let row = |days: u64| {
        let at = format_local_time(organizer.localizer.now_ms() + days * DAY_MS, &TimeZone::UTC);
        format!("{},19:30,USD,45.00%0A", at.split('T').next().unwrap_or_default())
    };
    organizer.render(&ImportPage {
        frame: organizer.layout(NavItem::Organize),
        events,
        chosen: query.event,
        halls: SelectedHall::dropdown_options(&organizer),
        limits: organizer.localizer.with("import-limits", "limit", &(UPLOAD_BYTES_MAX >> 20).to_string()),
        bytes_max: UPLOAD_BYTES_MAX,
        sample: format!("date,time,currency,prices%0A{}{}", row(60), row(61)),
    })
}
