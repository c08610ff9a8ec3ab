//! The bulk edit that gives performances their hall's latest seat map. As in a single edit, the ledger rejects a map
//! that would lose a sold or held seat.

use std::sync::Arc;

use marquee_services::sales::PerformanceDetails;
use marquee_state::catalog::command::PerformanceOffer;
use marquee_state::catalog::terms::ResolvedTerms;

use super::bulk_change::{NotChanged, price_categories};
use super::bulk_price_list::{describe_effect, resolve_offer, stored_terms};
use crate::back_office::access::OrganizerContext;

/// Returns a performance's terms with the latest seat map. Skips it if they are invalid, for example without a price.
pub(super) fn resolve(
    organizer: &OrganizerContext,
    details: &PerformanceDetails,
) -> Result<(PerformanceOffer, ResolvedTerms), NotChanged> {
    let (request, _current) = stored_terms(organizer, details)?;
    let request = request.in_hall(&organizer.app.replica.catalog_cache().read(), &details.hall, None);
    resolve_offer(organizer, details, &request)
}

/// Describes the effect on a performance. Returns no lines if it has the latest seat map.
pub(super) fn describe(
    organizer: &OrganizerContext,
    details: &PerformanceDetails,
) -> Result<Vec<String>, NotChanged> {
    let localizer = &organizer.localizer;
    let versions = [details.performance.seat_map_version, details.hall.latest_map_version()];
    if versions[0] == versions[1] {
        return Ok(Vec::new());
    }
    let (_request, current) = stored_terms(organizer, details)?;
    let (offer, resolved) = resolve(organizer, details)?;
    let [old, new] = versions.map(|version| {
        localizer.format_number(details.hall.map_summary(version).map_or(0, |map| map.capacity()))
    });
    let mut lines = vec![format!("{}: {old} → {new}", localizer.t("org-capacity"))];
    // Only the new version has the names of added categories.
    let mut changed = details.clone();
    Arc::make_mut(&mut changed.performance).seat_map_version = versions[1];
    lines.extend(describe_effect(localizer, &changed, &current, &resolved));
    for category in price_categories(&changed) {
        if offer.prices.iter().all(|price| price.category != category.key) {
            lines.push(localizer.with("bulk-seat-map-unpriced", "name", &category.name));
        }
    }
    Ok(lines)
}
