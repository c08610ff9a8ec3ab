//! A venue's changes reach its performances in batches.

use marquee_ledger::Command as LedgerCommand;

use super::*;
use crate::catalog::Command;
use crate::catalog::terms::RecordSupplement;
use crate::levels;

fn busy_venue(level: Level) -> (Fixture, VenueId, Vec<PerformanceId>) {
    let (mut fixture, venue, hall, event, first) = oakland_fixture();
    let mut performances = vec![first];
    performances.extend((1..70).map(|day| fixture.create_performance(event, hall, day * 24)));
    fixture.level = level;
    fixture.ledger.commands.clear();
    (fixture, venue, performances)
}

fn change_venue(fixture: &mut Fixture, venue: VenueId, rate: &str) -> Tax {
    let tax = Tax { rate: rate.parse().unwrap(), is_included: true, rounding: TaxRounding::default() };
    let before = fixture.copy.read().venue(venue).unwrap().facts.clone();
    let facts = VenueDetails { address: "9 Pier Road".to_owned(), tax: Some(TaxSetting::Set(tax)), ..before };
    fixture.apply_command(OWNER, Action::UpdateVenue { venue, version: None, facts }).unwrap();
    tax
}

fn count_taxed(fixture: &Fixture, tax: Tax) -> usize {
    let catalog = fixture.copy.read();
    catalog.schedule(0..u64::MAX).filter(|performance| performance.rules().tax == Some(tax)).count()
}

fn notified(fixture: &Fixture) -> Vec<PerformanceId> {
    let mut all = Vec::new();
    for command in &fixture.ledger.commands {
        if let LedgerCommand::AnnounceVenueChange { performances, .. } = command {
            all.extend_from_slice(performances);
        }
    }
    all
}

fn updating_venues(fixture: &Fixture) -> Vec<VenueId> {
    Snapshot::new(&fixture.state.begin_read().unwrap(), "g1").updating_venues().unwrap()
}

#[test]
fn batches_survive_a_restart_and_a_second_tax_change() {
    let (mut fixture, venue, performances) = busy_venue(levels::PRICE_LISTS);
    let tax = change_venue(&mut fixture, venue, "7");
    assert_eq!((count_taxed(&fixture, tax), notified(&fixture).len()), (20, 20));
    let write = fixture.state.begin_write().unwrap();
    fixture.part = Catalog::new("g1");
    fixture.part.open(&write, &mut Vec::new()).unwrap();
    write.commit().unwrap();
    assert_eq!(updating_venues(&fixture), [venue]);

    let tax = change_venue(&mut fixture, venue, "19");
    for expected in [40, 60, 70, 70] {
        let outcome = fixture.submit(&Command::ContinueVenueUpdate { venue });
        assert_eq!((count_taxed(&fixture, tax), outcome == Outcome::Deleted), (expected, expected == 70));
    }
    assert_eq!(notified(&fixture), performances);
    assert!(updating_venues(&fixture).is_empty());
}

#[test]
fn a_performance_that_ended_only_in_the_wrong_time_zone_moves() {
    let (mut fixture, venue, hall, event, _first) = oakland_fixture();
    let [past, tonight] = [10, 3].map(|hours_ago| {
        let mut offer = offer_in_hours(0);
        offer.schedule.starts_at_ms = NOW_MS - hours_ago * HOUR_MS;
        offer.schedule.on_sale_until_ms = offer.schedule.starts_at_ms;
        let create = Action::CreatePerformance { key: None, event, event_owner: None, hall, offer };
        fixture.create(create).performance().unwrap()
    });
    let before = fixture.copy.read().venue(venue).unwrap().facts.clone();
    let facts = VenueDetails { time_zone: "Etc/GMT+12".to_owned(), ..before };
    let action = Action::UpdateVenue { venue, version: None, facts };
    let command = Box::new(ActionRequest { by: OWNER, action });
    let offsets = vec![(NOW_MS - 3 * HOUR_MS, 4 * HOUR_MS as i64)];
    let supplement = Box::new(RecordSupplement::for_time_shift(offsets));
    fixture.submit(&Command::WithTerms { command, supplement });
    let starts = [past, tonight].map(|id| fixture.copy.read().performance(id).unwrap().schedule.starts_at_ms);
    assert_eq!(starts, [NOW_MS - 10 * HOUR_MS, NOW_MS + HOUR_MS]);
}

#[test]
fn earlier_feature_levels_update_all_performances_at_once() {
    let (mut fixture, venue, performances) = busy_venue(levels::BOUNDED_WORK);
    let tax = change_venue(&mut fixture, venue, "7");
    assert_eq!((count_taxed(&fixture, tax), notified(&fixture)), (70, performances));
    assert!(updating_venues(&fixture).is_empty());
}
