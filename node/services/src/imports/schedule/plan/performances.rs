//! Plans the creation or update of one performance.

use std::sync::Arc;

use marquee_formats::calendar::local_time;
use marquee_formats::import::check::CheckedPerformance;
use marquee_formats::import::fields::{ImportField, performance_fields};
use marquee_formats::import::patch::PatchTarget;
use marquee_formats::import::patch::capacity::PatchedCapacity;
use marquee_ledger::OrganizationId;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_state::catalog::entity::{Performance, Schedule};
use marquee_state::catalog::terms::TermsRequest;

use super::preview::format_prices;
use super::{CatalogLookup, Plan, PlannedPerformance, to_comparison};

/// A hall counts as occupied if another performance starts within this interval before or after.
const HALL_OCCUPIED_WINDOW_MS: u64 = 2 * 60 * MINUTE_MS;
const MINUTE_MS: u64 = 60 * 1_000;
const DAY_MS: u64 = 24 * 60 * MINUTE_MS;

impl CatalogLookup<'_> {
    /// `plan` must already have its venues, halls and events.
    pub(super) fn plan_performance(
        &self,
        plan: &Plan<'_>,
        performance: &CheckedPerformance,
    ) -> PlannedPerformance {
        let hall = &plan.checked.halls[performance.hall];
        let zone = &plan.zones[hall.venue];
        let (key, stored, schedule) = self.identify(plan, performance);
        let stored = stored.as_deref();
        let catalog = self.replica.catalog_cache().read();
        let request = stored.and_then(|stored| TermsRequest::for_performance(&catalog, stored));
        let request = request.unwrap_or_else(|| {
            let event = plan.events[performance.event].id();
            let owner =
                event.and_then(|id| catalog.event_or_draft(id)).map_or(self.owner, |event| event.stamp.owner);
            let seller = OrganizationId::from_owner(owner);
            let categories = hall.map.categories.clone();
            let mut request = TermsRequest::unsaved(seller, categories, zone.clone(), schedule.starts_at_ms);
            request.event = event;
            request.venue = plan.venues[hall.venue].id();
            request.hall = plan.halls[performance.hall].id();
            request.country = Some(plan.checked.venues[hall.venue].facts.country.clone());
            request
        });
        let target = PatchTarget { catalog: &catalog, selling: self.selling, stored, request };
        let patched = performance.terms.apply(&target, schedule);
        let capacity = performance.terms.capacity.apply(
            self.replica,
            OrganizationId::from_owner(self.owner),
            hall,
            stored,
        );
        let (patched, capacity) = match capacity {
            Ok(capacity) => (patched, capacity),
            Err(fault) => (Err(vec![fault]), PatchedCapacity::default()),
        };
        let valid = patched.as_ref().ok();
        let mut fields = valid.map(|patched| performance_fields(&target, patched)).unwrap_or_default();
        fields.extend(capacity.fields);
        let supplement = valid.and_then(|patched| Some(Arc::new(patched.resolved.as_ref()?.supplement())));
        let is_repriced = fields.iter().any(|field| field.name.starts_with("prices/"));
        let previous_prices = stored.filter(|_stored| is_repriced).map(|stored| {
            let prices = target.offered_prices(&catalog.current_terms(stored));
            let currency = stored.sale.currency;
            (currency.code().to_owned(), format_prices(&prices, currency))
        });
        let standing = to_comparison(stored.map(|stored| (stored.id, valid.is_some() && fields.is_empty())));
        // The performances of a run usually have equal terms, and then share their memory.
        let (fields, supplement) = match plan.performances.last() {
            Some(last) if last.fields[..] == fields[..] && last.supplement == supplement => {
                (Arc::clone(&last.fields), last.supplement.clone())
            }
            Some(_) | None => (Arc::<[ImportField]>::from(fields), supplement),
        };
        PlannedPerformance {
            standing,
            key,
            schedule,
            offer: patched.map(|patched| patched.offer),
            supplement,
            setup: capacity.setup,
            fields,
            stored_start_ms: stored.map(|stored| stored.schedule.starts_at_ms),
            stored_version: stored.map(|stored| stored.stamp.version),
            previous_prices,
            has_sales: false,
            needs_confirmation: false,
        }
    }

    /// Returns a performance's key, its counterpart in the catalog, and its schedule after the import.
    fn identify(
        &self,
        plan: &Plan<'_>,
        performance: &CheckedPerformance,
    ) -> (String, Option<Arc<Performance>>, Schedule) {
        let hall = &plan.checked.halls[performance.hall];
        let zone = &plan.zones[hall.venue];
        let today = local_time(self.now_ms, zone).date();
        // The start is known to be valid in the zone that the file implies.
        let starts_at_ms = performance
            .start
            .to_unix_ms(today, zone)
            .or_else(|_skipped| performance.start.to_unix_ms(today, &plan.checked.venues[hall.venue].zone))
            .unwrap_or(self.now_ms);
        let mut key = performance.key.clone();
        let mut stored = performance
            .known
            .and_then(|id| self.performance_by_id(id))
            .or_else(|| self.performance_by_key(&key));
        if performance.start.is_relative() {
            if stored.as_ref().is_some_and(|stored| stored.schedule.starts_at_ms <= self.now_ms) {
                key = format!("{key}@{today}");
                stored = self
                    .performance_by_key(&key)
                    .or_else(|| stored.filter(|_past| self.is_hall_taken(&hall.key, starts_at_ms)));
            }
            if let Some(schedule) = stored.as_ref().map(|stored| stored.schedule) {
                return (key, stored, schedule);
            }
        } else if stored.is_none()
            && hall.known.is_none()
            && let Some(event) = plan.events[performance.event].id()
        {
            // A catalog document is validated without the catalog, so it is matched by its start only here.
            let catalog = self.replica.catalog_cache().read();
            stored = catalog
                .event_schedule(event, starts_at_ms..starts_at_ms + 1)
                .find(|other| {
                    Some(other.hall) == plan.halls[performance.hall].id()
                        && other.status == PerformanceStatus::Scheduled
                })
                .cloned();
        }
        let schedule =
            self.patch_schedule(performance, starts_at_ms, stored.as_ref().map(|stored| stored.schedule));
        (key, stored, schedule)
    }

    /// Unless the file states them, the door time and the end of the sale move with the start.
    fn patch_schedule(
        &self,
        performance: &CheckedPerformance,
        starts_at_ms: u64,
        stored: Option<Schedule>,
    ) -> Schedule {
        // Files are less precise than stored times, so a stored time that rounds to the stated one is kept.
        let is_same_second = |first: u64, second: u64| first / 1_000 == second / 1_000;
        let previous_ms = stored.map_or(starts_at_ms, |stored| stored.starts_at_ms);
        let starts_at_ms = if is_same_second(previous_ms, starts_at_ms) { previous_ms } else { starts_at_ms };
        let before = |ms: u64| starts_at_ms.saturating_sub(ms);
        let moved = |at_ms: u64| at_ms.saturating_add(starts_at_ms).saturating_sub(previous_ms);
        let default_until = || before(u64::try_from(self.selling.sale_ends_before.as_millis()).unwrap_or(0));
        let until = stored.map_or_else(default_until, |stored| moved(stored.on_sale_until_ms)).max(1);
        let stated = performance
            .on_sale_from_ms
            .or_else(|| performance.on_sale_days.map(|days| before(u64::from(days) * DAY_MS)));
        // An outdated export must not hide a performance that has been published since.
        let states_planned = performance
            .on_sale_from_ms
            .is_some_and(|from| from == Schedule::NO_SALE_START || is_same_second(from, until));
        let kept = stored.filter(|stored| {
            states_planned || stated.is_none_or(|from| is_same_second(from, stored.on_sale_from_ms))
        });
        let from = kept.map(|kept| kept.on_sale_from_ms).or(stated).unwrap_or(self.now_ms);
        let doors_minutes = performance.doors_minutes.map(u64::from);
        let kept_doors = stored
            .and_then(|stored| stored.doors_at_ms)
            .map(moved)
            .filter(|doors_ms| doors_minutes.is_none_or(|minutes| minutes == before(*doors_ms) / MINUTE_MS));
        Schedule {
            starts_at_ms,
            doors_at_ms: kept_doors.or_else(|| doors_minutes.map(|minutes| before(minutes * MINUTE_MS))),
            // The sale must begin before it ends, even for a past performance.
            on_sale_from_ms: if kept.map_or(states_planned, |kept| kept.is_planned()) {
                until
            } else {
                from.min(until - 1)
            },
            on_sale_until_ms: until,
            occupancy: None,
        }
    }

    /// Returns whether another performance occupies the hall around that time.
    fn is_hall_taken(&self, hall: &str, starts_at_ms: u64) -> bool {
        let Some(hall) = self.hall_by_key(hall) else { return false };
        let window =
            (starts_at_ms.saturating_sub(HALL_OCCUPIED_WINDOW_MS), starts_at_ms + HALL_OCCUPIED_WINDOW_MS);
        self.replica.catalog_cache().read().is_hall_taken(&hall, window.0, window.1)
    }
}
