//! The seat map editor, and the page that takes a performance's seats off sale.
//!
//! The page contains only the toolbar and an empty canvas. Its scripts (`assets/editor/`) load the hall
//! through the API and save it with the version they loaded, so concurrent edits are never silently
//! overwritten.

use std::collections::BTreeSet;

use askama::Template;
use axum::response::Response;
use marquee_http::extract::Id;
use marquee_ledger::{HallId, PerformanceId, VenueId};
use marquee_services::problem::Problem;
use marquee_state::catalog::VenueKind;
use marquee_state::organizations::{Resource, is_hall_shared_with};
use marquee_texts::FormattedTime;
use serde_json::{Value, json};

use super::outdated_maps::OutdatedMaps;
use crate::back_office::access::OrganizerContext;
use crate::site::page_context::{NavItem, PageLayout};

#[derive(Template)]
#[template(path = "catalog/staff/hall.html")]
struct HallEditorPage {
    frame: PageLayout,
    /// Empty for a new hall.
    hall_id: String,
    venue_id: String,
    venue: String,
    name: String,
    stage_shape: &'static str,
    /// See [`seller_categories`].
    seller_categories: String,
    outdated: OutdatedMaps,
}

#[derive(Template)]
#[template(path = "catalog/staff/kills.html")]
struct SeatKillsPage {
    frame: PageLayout,
    performance_id: String,
    title: String,
    when: FormattedTime,
    hall: String,
}

const fn default_stage_shape(kind: VenueKind) -> &'static str {
    if matches!(kind, VenueKind::Cinema) { "screen" } else { "stage" }
}

/// Returns the price categories of the halls that the venue's owner can use, as JSON. The editor chooses the keys of new
/// categories from them. Each key has the last name that it had in its hall, even if it was removed since.
fn seller_categories(organizer: &OrganizerContext, venue: VenueId) -> String {
    let catalog = organizer.app.replica.catalog_cache().read();
    let seller = Resource::Venue(venue).organization(&catalog);
    let mut categories = BTreeSet::new();
    for hall in catalog.halls() {
        let is_shared = seller.is_some_and(|seller| is_hall_shared_with(&catalog, hall.id, seller));
        if !is_shared && Resource::Hall(hall.id).organization(&catalog) != seller {
            continue;
        }
        let mut keys = BTreeSet::new();
        for category in hall.maps.iter().rev().flat_map(|map| &map.categories) {
            if keys.insert(&category.key) {
                categories.insert((&category.key, &category.name));
            }
        }
    }
    let list: Value = categories.into_iter().map(|(key, name)| json!({"key": key, "name": name})).collect();
    list.to_string()
}

/// Shows the editor for a new hall in a venue.
pub(crate) async fn show_new_hall(
    organizer: OrganizerContext,
    Id(id): Id<VenueId>,
) -> Result<Response, Problem> {
    let venue = organizer.load_venue(id)?;
    organizer.render(&HallEditorPage {
        frame: organizer.layout(NavItem::Organize),
        hall_id: String::new(),
        venue_id: id.to_string(),
        venue: venue.facts.name.clone(),
        name: String::new(),
        stage_shape: default_stage_shape(venue.facts.kind),
        seller_categories: seller_categories(&organizer, id),
        outdated: OutdatedMaps::default(),
    })
}

/// Shows the editor for an existing hall.
pub(crate) async fn show_hall_editor(
    organizer: OrganizerContext,
    Id(id): Id<HallId>,
) -> Result<Response, Problem> {
    let hall = organizer.app.replica.catalog_cache().read().hall(id).cloned();
    let hall = hall.ok_or_else(|| Problem::not_found("hall"))?;
    // A hall belongs to the owner of its venue.
    let venue = organizer.load_venue(hall.venue)?;
    organizer.render(&HallEditorPage {
        frame: organizer.layout(NavItem::Organize),
        hall_id: id.to_string(),
        venue_id: hall.venue.to_string(),
        venue: venue.facts.name.clone(),
        name: hall.name.clone(),
        stage_shape: default_stage_shape(venue.facts.kind),
        seller_categories: seller_categories(&organizer, hall.venue),
        outdated: OutdatedMaps::of_hall(&organizer, &hall),
    })
}

/// Shows the page for taking a performance's seats off sale and releasing them.
pub(crate) async fn show_seat_kills(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
) -> Result<Response, Problem> {
    let details = organizer.load_performance(id)?;
    let frame = organizer.layout(NavItem::Organize);
    let now_ms = organizer.app.now_ms();
    organizer.render(&SeatKillsPage {
        performance_id: id.to_string(),
        title: details.event.facts.title.clone(),
        when: frame.texts().format_time(details.performance.schedule.starts_at_ms, &details.zone, now_ms),
        hall: details.hall.name.clone(),
        frame,
    })
}
