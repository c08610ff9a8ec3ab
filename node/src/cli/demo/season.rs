//! The concert hall's season tickets: a fixed series and a choose-your-own package. Repeating the setup adds nothing.

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_ledger::VenueId;
use marquee_ledger::packages::{PackageDefinition, PackageKind, PackagePrice};
use marquee_services::selling::packages;
use marquee_services::{Problem, RequestContext};
use marquee_state::catalog::entity::Performance;

const SERIES_DATES: usize = 4;
const CHOSEN_EVENTS: u8 = 3;
/// The price per concert in cents, by category. Students pay half.
const PRICES: [(&str, i64); 4] =
    [("floor-front", 10_800), ("floor", 7_800), ("first-balcony", 6_000), ("second-balcony", 3_200)];

pub(super) async fn add(context: &RequestContext, venue: VenueId) -> Result<(), Problem> {
    let existing = packages::managed_packages(context, venue.partition()).await?.len();
    for definition in definitions(context, venue).into_iter().skip(existing) {
        packages::save_package(context, None, None, definition).await?;
    }
    Ok(())
}

fn definitions(context: &RequestContext, venue: VenueId) -> [PackageDefinition; 2] {
    let all: Vec<Arc<Performance>> =
        context.replica().catalog_cache().read().venue_schedule(venue, 0..u64::MAX).cloned().collect();
    let mut events = BTreeSet::new();
    let last_nights = all.iter().rev().filter(|performance| events.insert(performance.event));
    let dates = last_nights.take(SERIES_DATES).map(|performance| performance.id).collect();
    let mut series = PackageDefinition::new(
        "Masterworks Series".to_owned(),
        PackageKind::Series,
        dates,
        prices(SERIES_DATES as i64),
    );
    "Four concerts in your own seat, and the first claim to it next season."
        .clone_into(&mut series.description);
    let kind = PackageKind::Choice { min_events: CHOSEN_EVENTS };
    let dates = all.iter().map(|performance| performance.id).collect();
    [series, PackageDefinition::new("Pick Three".to_owned(), kind, dates, prices(CHOSEN_EVENTS.into()))]
}

fn prices(concerts: i64) -> Vec<PackagePrice> {
    let mut prices = Vec::new();
    for (category, amount) in PRICES {
        prices.push(PackagePrice::new(category.to_owned(), "adult".to_owned(), amount * concerts));
        prices.push(PackagePrice::new(category.to_owned(), "student".to_owned(), amount * concerts / 2));
    }
    prices
}
