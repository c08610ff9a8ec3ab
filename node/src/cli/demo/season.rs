//! The concert hall's season tickets: a fixed series and a choose-your-own package. They are added again once their dates have passed.

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_ledger::VenueId;
use marquee_ledger::packages::{PackageDefinition, PackageKind, PackagePrice, RenewalTerms};
use marquee_services::{Problem, RequestContext, packages};
use marquee_state::catalog::entity::Performance;

pub(super) const SERIES_NAME: &str = "Masterworks Series";
const HOUR_MS: u64 = 3_600_000;
const RENEWAL_PERIOD_MS: u64 = 14 * 24 * HOUR_MS;
const SERIES_DATES: usize = 4;
const CHOSEN_EVENTS: u8 = 3;
/// The price per concert in cents, by category. Students pay half.
const PRICES: [(&str, i64); 4] =
    [("floor-front", 10_800), ("floor", 7_800), ("first-balcony", 6_000), ("second-balcony", 3_200)];

pub(super) async fn add(context: &RequestContext, venue: VenueId) -> Result<(), Problem> {
    let offers = packages::managed_packages(context, venue.partition()).await?;
    let existing = offers.iter().filter(|offer| !offer.dates.is_empty()).count();
    for definition in definitions(context, venue).into_iter().skip(existing) {
        packages::save_package(context, None, None, definition).await?;
    }
    Ok(())
}

fn definitions(context: &RequestContext, venue: VenueId) -> [PackageDefinition; 2] {
    let all: Vec<Arc<Performance>> = context
        .replica()
        .catalog_cache()
        .read()
        .venue_schedule(venue, context.now_ms()..u64::MAX)
        .cloned()
        .collect();
    let mut events = BTreeSet::new();
    let last_nights = all.iter().rev().filter(|performance| events.insert(performance.event));
    let dates = last_nights.take(SERIES_DATES).map(|performance| performance.id).collect();
    let mut series = PackageDefinition::new(
        SERIES_NAME.to_owned(),
        PackageKind::Fixed,
        dates,
        prices(SERIES_DATES as i64),
    );
    "Four concerts in your own seat, and the first claim to it next season."
        .clone_into(&mut series.description);
    series.renewal =
        Some(RenewalTerms::new(None, (context.now_ms() + RENEWAL_PERIOD_MS).next_multiple_of(HOUR_MS)));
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
