//! The public list of performances.

use jiff::civil::date;
use marquee_ledger::{OrganizationId, PerformanceId};

use super::{Fixture, HOUR_MS, NOW_MS, OWNER, STRANGER, oakland_fixture, offer_in_hours};
use crate::catalog::command::{Action, CreatedEntity};
use crate::catalog::entity::EventKind;
use crate::catalog::query::{PerformanceFilter, TimeBound};

/// Reads the whole list in pages of one performance.
fn list(fixture: &Fixture, filter: PerformanceFilter, now_ms: u64) -> Vec<PerformanceId> {
    let mut ids = Vec::new();
    let mut after = None;
    loop {
        let page = fixture.copy.read().listed_performances(filter, after, now_ms, 1);
        ids.extend(page.items.iter().map(|performance| performance.id));
        after = page.next;
        if after.is_none() {
            return ids;
        }
    }
}

#[test]
fn filters_combine_and_dates_are_local_to_each_venue() {
    let (mut fixture, oakland, oakland_hall, concert, noon) = oakland_fixture();
    let tokyo = fixture.create_venue("Toho", "Tokyo", "100-0006", (35.7, 139.8), "Asia/Tokyo");
    let tokyo_hall = fixture.create_hall(tokyo);
    let film = fixture.create_event(EventKind::Movie, "Metropolis");
    // December 2 starts 15 hours from now in Tokyo, and 32 hours from now in Oakland.
    let tokyo_midnight = fixture.create_performance(film, tokyo_hall, 15);
    let oakland_night = fixture.create_performance(film, oakland_hall, 31);
    let oakland_next_night = fixture.create_performance(concert, oakland_hall, 55);

    let all = PerformanceFilter::default();
    let day = Some(TimeBound::Day(date(2026, 12, 2)));
    let owner = Some(OrganizationId::from_owner(OWNER.account));
    let stranger = Some(OrganizationId::from_owner(STRANGER.account));
    let everything = vec![tokyo_midnight, noon, oakland_night, oakland_next_night];
    for (filter, expected) in [
        (all, everything.clone()),
        (PerformanceFilter { to: Some(TimeBound::Day(date(9999, 12, 30))), ..all }, everything.clone()),
        (PerformanceFilter { seller: owner, ..all }, everything),
        (PerformanceFilter { seller: stranger, venue: Some(oakland), ..all }, vec![]),
        (PerformanceFilter { venue: Some(tokyo), ..all }, vec![tokyo_midnight]),
        (PerformanceFilter { event: Some(film), ..all }, vec![tokyo_midnight, oakland_night]),
        (PerformanceFilter { event: Some(film), venue: Some(oakland), ..all }, vec![oakland_night]),
        (PerformanceFilter { from: day, to: day, ..all }, vec![tokyo_midnight, oakland_next_night]),
        (PerformanceFilter { venue: Some(oakland), to: day, from: day, ..all }, vec![oakland_next_night]),
        (PerformanceFilter { from: day, to: Some(TimeBound::Instant(0)), ..all }, vec![]),
    ] {
        assert_eq!(list(&fixture, filter, NOW_MS), expected, "{filter:?}");
    }
}

#[test]
fn a_started_performance_is_listed_while_it_is_on_sale() {
    let (mut fixture, _venue, hall, event, first) = oakland_fixture();
    let mut offer = offer_in_hours(24);
    offer.schedule.on_sale_until_ms += HOUR_MS;
    let action = Action::CreatePerformance { key: None, event, event_owner: None, hall, offer };
    let CreatedEntity::Performance(late_sale) = fixture.create(action) else { panic!("not a performance") };
    let last = fixture.create_performance(event, hall, 48);

    let all = PerformanceFilter::default();
    assert_eq!(list(&fixture, all, NOW_MS + 24 * HOUR_MS + 1), [late_sale, last]);
    let later_ms = NOW_MS + 26 * HOUR_MS;
    assert_eq!(list(&fixture, all, later_ms), [last]);
    let with_past = PerformanceFilter { from: Some(TimeBound::Instant(NOW_MS)), ..all };
    assert_eq!(list(&fixture, with_past, later_ms), [first, late_sale, last]);
}
