//! Corrects a venue's time zone, and keeps the local times of its upcoming performances.

use std::collections::BTreeMap;

use jiff::tz::TimeZone;
use marquee_compile_once::compile_once;
use marquee_ledger::RequestKey;
use marquee_state::catalog::command::{Action, Outcome};
use marquee_state::catalog::entity::{Schedule, Venue, VenueDetails};
use marquee_state::catalog::terms::RecordSupplement;

use super::planner::Clock;
use super::{CatalogWriter, WriteError};

impl CatalogWriter {
    /// Replaces a venue's details. If its time zone changes, its upcoming performances move to the same local times in
    /// the new zone. This is not a rescheduling, so buyers get no right to a refund.
    ///
    /// # Errors
    /// See [`write`](Self::write).
    #[compile_once]
    pub async fn update_venue_keeping_local_times(
        &self,
        key: Option<RequestKey>,
        venue: &Venue,
        version: Option<u64>,
        facts: VenueDetails,
    ) -> Result<Outcome, WriteError> {
        let offsets = self.local_time_offsets(venue, &facts.time_zone);
        if offsets.iter().all(|(_from_ms, offset_ms)| *offset_ms == 0) {
            return self.write(key, Action::UpdateVenue { venue: venue.id, version, facts }).await;
        }
        // The offsets are only right for the time zone of this version.
        let version = version.or(Some(venue.stamp.version));
        let action = Action::UpdateVenue { venue: venue.id, version, facts };
        self.write_with_terms(key, action, RecordSupplement::for_time_shift(offsets)).await
    }

    /// Returns the argument of [`RecordSupplement::for_time_shift`]. A time that has passed in both zones stays.
    fn local_time_offsets(&self, venue: &Venue, new_zone: &str) -> Vec<(u64, i64)> {
        // Even in the same zone, a local time that occurs twice would resolve to the first.
        if venue.facts.time_zone.eq_ignore_ascii_case(new_zone) {
            return Vec::new();
        }
        let clock = |name: &str| TimeZone::get(name).ok().map(|zone| Clock { zone });
        let Some((before, after)) = clock(&venue.facts.time_zone).zip(clock(new_zone)) else {
            return Vec::new();
        };
        let now_ms = self.replica.now_ms();
        let catalog = self.replica.catalog_cache().read();
        let mut offsets = BTreeMap::new();
        for performance in catalog.unfinished_at_venue(venue.id, now_ms).filter(|known| !known.is_undated()) {
            let Schedule { starts_at_ms, on_sale_from_ms, on_sale_until_ms, .. } = performance.schedule;
            for old_ms in [starts_at_ms, on_sale_from_ms, on_sale_until_ms] {
                let new_ms = before.same_local_time_ms(old_ms, &after);
                let is_upcoming = old_ms.max(new_ms) > now_ms;
                offsets.insert(old_ms, if is_upcoming { new_ms as i64 - old_ms as i64 } else { 0 });
            }
        }
        let mut offsets = Vec::from_iter(offsets);
        offsets.dedup_by_key(|(_from_ms, offset_ms)| *offset_ms);
        offsets
    }
}
