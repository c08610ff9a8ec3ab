use std::collections::BTreeSet;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use marquee_ledger::catalog::terms::{PerformanceStatus, RefundPolicy};
use marquee_ledger::{AccountId, EventId, HallId, OrganizationId, VenueId};

use super::*;
use crate::catalog::command::Change;
use crate::catalog::entity::{
    EntityMetadata, Event, EventDetails, Format, HoldTimeouts, Schedule, TermsOfSale,
};
use crate::catalog::presentation::EventPresentation;
use crate::catalog::tables::EntityKind;
use crate::machine::PublicSupplements;

const OWNER: AccountId = AccountId(1);
const COUNT: u64 = 5 * BLOCK_LEN as u64;
/// Performances start in the 20 weeks before this time.
const END_MS: u64 = 120 * WEEK_MS;
const LATER_MS: u64 = END_MS + 3 * WEEK_MS;

fn random(seed: u64, purpose: &str, bound: u64) -> u64 {
    BuildHasherDefault::<DefaultHasher>::new().hash_one((seed, purpose)) % bound
}

fn venue_id(number: u64) -> VenueId {
    VenueId::from_parts(1, number as u32 % 3 + 1, 1)
}

fn event_id(number: u64) -> EventId {
    EventId::from_parts(1, 0, number % 4)
}

fn performance_id(number: u64) -> PerformanceId {
    PerformanceId::from_parts(number + 2, venue_id(number).partition(), number)
}

fn stamp(key: Option<String>) -> EntityMetadata {
    EntityMetadata { version: 1, created_ms: 1, updated_ms: 1, owner: OWNER, key }
}

fn store_event(cache: &CatalogCache, number: u64) {
    let facts = EventDetails::default();
    let showcase = EventPresentation::default();
    cache.publish([Change::Event(Arc::new(Event {
        id: event_id(number),
        stamp: stamp(None),
        facts,
        showcase,
    }))]);
}

fn store_performance(cache: &CatalogCache, number: u64, seed: u64) {
    let starts_at_ms = END_MS - random(seed, "start", 140) * DAY_MS;
    let change = Change::Performance(Arc::new(Performance {
        id: performance_id(number),
        stamp: stamp(Some(number.to_string())),
        event: event_id(number),
        venue: venue_id(number),
        hall: HallId(1),
        seat_map_version: 1,
        schedule: Schedule {
            starts_at_ms,
            on_sale_from_ms: starts_at_ms - WEEK_MS,
            on_sale_until_ms: starts_at_ms + random(seed, "late sale", 3) * DAY_MS,
            ..Schedule::PLACEHOLDER
        },
        sale: Arc::new(TermsOfSale {
            currency: "USD".parse().unwrap(),
            concessions: vec!["adult".to_owned()],
            prices: Vec::new(),
            refund: RefundPolicy { until_ms_before: 0, share_basis_points: 10_000, halves_up: false },
            ticket_limit: random(seed, "limit", 3) as u16,
            pace: HoldTimeouts { hold_ms: 1, extension_ms: 2, payment_ms: 3 },
            rules: None,
            has_own_tax: false,
        }),
        status: PerformanceStatus::Scheduled,
        cancelled_because: String::new(),
        moved_from_ms: None,
        earlier_starts_ms: Vec::new(),
        accessibility: BTreeSet::new(),
        formats: Format::ALL.iter().copied().take(random(seed, "formats", 3) as usize).collect(),
    }));
    let mut supplements = PublicSupplements::default();
    let sold_out_tiers = vec!["Early".to_owned(); random(seed, "tiers", 3) as usize];
    if !sold_out_tiers.is_empty() {
        supplements.set_record(&change, RecordSupplement { sold_out_tiers, ..RecordSupplement::default() });
    }
    cache.publish_with_supplements([change], &supplements);
}

fn filled_cache() -> CatalogCache {
    let cache = CatalogCache::default();
    (0..4).for_each(|number| store_event(&cache, number));
    (0..COUNT).for_each(|number| store_performance(&cache, number, number));
    cache
}

/// Returns the number of all blocks, and of the decoded ones.
fn block_counts(cache: &CatalogCache) -> (usize, usize) {
    let index = cache.read();
    let blocks = &index.performances.blocks;
    (blocks.len(), blocks.values().filter(|block| block.decoded.get().is_some()).count())
}

fn lists(index: &CatalogIndex, seed: u64) -> [Vec<&Arc<Performance>>; 7] {
    let at_ms = END_MS - random(seed, "time", 20 * WEEK_MS);
    [
        index.performances_created_since(0).collect(),
        index.organization_schedule(OrganizationId::from_owner(OWNER), 0..at_ms).rev().collect(),
        index.run_schedule(event_id(seed), venue_id(seed), 0..u64::MAX).collect(),
        index.listed_showtimes(event_id(seed), at_ms).collect(),
        index.listed_at_venue(venue_id(seed), at_ms).collect(),
        index.unfinished_schedule(at_ms).collect(),
        index.going_on_sale(0, at_ms).collect(),
    ]
}

#[test]
fn compaction_changes_no_answer_across_edits_and_deletions() {
    let plain = filled_cache();
    let compacted = filled_cache();
    for round in 0..12 {
        for _sweep in 0..=round % 2 {
            compacted.compact(END_MS - 8 * WEEK_MS + round * WEEK_MS);
        }
        assert!(block_counts(&compacted).0 > 0);
        for cache in [&plain, &compacted] {
            for seed in round * 50..(round + 1) * 50 {
                let number = random(seed, "target", COUNT);
                match random(seed, "action", 5) {
                    0 => cache.publish([Change::PerformanceGone(performance_id(number))]),
                    1 => store_event(cache, number),
                    _ => store_performance(cache, number, seed),
                }
            }
        }
        assert_eq!(compacted.drain_dirty(), plain.drain_dirty());
        let expected = plain.read();
        let actual = compacted.read();
        assert_eq!(lists(&actual, round), lists(&expected, round));
        let totals = |index: &CatalogIndex| {
            (
                index.generation(),
                index.usage(OWNER),
                index.stored_bytes(OWNER),
                index.past_usage(OWNER, END_MS),
            )
        };
        assert_eq!(totals(&actual), totals(&expected));
        for number in 0..COUNT {
            let id = performance_id(number);
            assert_eq!(actual.performance_supplement(id), expected.performance_supplement(id));
            let by_key = actual.id_by_external_key(OWNER, EntityKind::Performance, &number.to_string());
            assert_eq!(by_key, expected.performance(id).map(|known| known.id.0));
        }
    }
}

#[test]
fn block_is_decoded_only_while_it_is_read_and_is_freed_with_its_last_performance() {
    let cache = filled_cache();
    cache.compact(END_MS - 20 * WEEK_MS);
    assert_eq!(block_counts(&cache), (0, 0), "upcoming performances are not compressed");
    cache.compact(LATER_MS);
    assert!(cache.read().supplements.is_empty());

    store_event(&cache, 0);
    store_performance(&cache, COUNT, 0);
    assert_eq!(cache.read().performance_ids(None).count() as u64, COUNT + 1);
    assert_eq!(cache.read().performance_ids_at(venue_id(0)).count() as u64, (COUNT + 1) / 3);
    assert_eq!(block_counts(&cache), (5, 0));

    assert!(cache.read().performance(performance_id(7)).is_some());
    for decoded in [1, 0] {
        cache.compact(LATER_MS);
        assert_eq!(block_counts(&cache), (5, decoded));
    }
    cache.publish((0..COUNT).map(performance_id).map(Change::PerformanceGone));
    assert_eq!(block_counts(&cache), (0, 0));
}

#[test]
fn deletion_during_compression_is_not_undone() {
    let cache = filled_cache();
    let id = performance_id(0);
    let records = [cache.read().plain_record(id).unwrap()];
    cache.publish([Change::PerformanceGone(id)]);
    drop(cache.read());
    cache.index.write().store_block(&records, Block::new(&records));
    assert_eq!(cache.read().performance(id), None);
}
