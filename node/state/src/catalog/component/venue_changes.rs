//! Passes a venue's new tax, street address or time zone on to its performances, one batch per command.

use marquee_ledger::change::VenueChange;
use marquee_ledger::{PerformanceId, VenueId};

use super::{ApplyContext, ApplyError};
use crate::catalog::VenueUpdate;
use crate::catalog::command::{Outcome, Refusal};
use crate::catalog::entity::{Performance, Venue, VenueDetails};
use crate::catalog::terms::RecordSupplement;
use crate::catalog::venue_update::TimeShift;

impl ApplyContext<'_, '_> {
    /// Replaces the details, and updates the first batch of performances. `venue` must have its new version. The
    /// caller must store it.
    pub(super) fn change_venue_details(
        &mut self,
        venue: &mut Venue,
        after: &VenueDetails,
        time_shift: Option<&TimeShift>,
    ) -> Result<(), ApplyError> {
        let mut update = self.unfinished_update(venue.id)?;
        if let Some(shift) = time_shift {
            // The offsets assume that all performances are in the stored time zone.
            if update.time_shift.is_some() {
                return Err(Refusal::Stale { version: venue.stamp.version.saturating_sub(1) }.into());
            }
            let offsets = shift.offsets.clone();
            update.time_shift =
                Some(TimeShift { offsets, changed_ms: self.now_ms, from: Some(PerformanceId(0)) });
        }
        if self.announces_venue_changes
            && let Some(mut change) = detect_change(&venue.facts, after, venue.stamp.version)
        {
            if let Some(unsent) = update.notice {
                change.street_address |= unsent.street_address;
                change.time_zone |= unsent.time_zone;
            }
            update.notice = Some(change);
            update.notice_from = Some(PerformanceId(0));
            venue.relocated_ms = Some(self.now_ms);
        }
        let previous_tax = venue.facts.tax();
        venue.facts = after.with_tax_resolved(previous_tax);
        if venue.facts.tax() != previous_tax {
            update.tax_from = Some(PerformanceId(0));
        }
        self.update_next_batch(venue, update).map(drop)
    }

    pub(super) fn continue_venue_update(&mut self, id: VenueId) -> Result<Outcome, ApplyError> {
        let venue = self.venue(id)?;
        let update = self.unfinished_update(id)?;
        let has_more = self.update_next_batch(&venue, update)?;
        Ok(if has_more { Outcome::Updated { version: venue.stamp.version } } else { Outcome::Deleted })
    }

    fn unfinished_update(&self, venue: VenueId) -> Result<VenueUpdate, ApplyError> {
        let supplement = self.tables.venues.supplement(venue.0)?.unwrap_or_default();
        Ok(*supplement.venue_update.unwrap_or_default())
    }

    /// Stores the remaining work, and returns whether there is any.
    fn update_next_batch(&mut self, venue: &Venue, mut update: VenueUpdate) -> Result<bool, ApplyError> {
        if let Some(mut shift) = update.time_shift.take() {
            let at_ms = shift.earliest_end_ms();
            for performance in self.performances_current_at(venue.id, at_ms, &mut shift.from)? {
                self.shift_performance(performance, &shift)?;
            }
            update.time_shift = shift.from.is_some().then_some(shift);
        }
        // The notices contain tickets, which must show the final times.
        if let Some(change) = update.notice
            && update.time_shift.is_none()
        {
            let mut batch = self.current_performances(venue.id, &mut update.notice_from)?;
            batch.retain(|performance| self.now_ms < performance.schedule.occupied_until_ms());
            self.apply_to_ledger(marquee_ledger::Command::AnnounceVenueChange {
                venue: venue.id,
                performances: batch.iter().map(|performance| performance.id).collect(),
                change,
            })?;
            update.notice = update.notice_from.and(update.notice);
        }
        self.pass_on_tax(venue, &mut update.tax_from)?;
        let has_more = update != VenueUpdate::default();
        let supplement = RecordSupplement {
            venue_update: has_more.then(|| Box::new(update)),
            ..RecordSupplement::default()
        };
        self.tables.venues.put_supplement(venue.id.0, &supplement)?;
        Ok(has_more)
    }

    /// Moves a performance without announcing a rescheduling.
    fn shift_performance(
        &mut self,
        mut performance: Performance,
        shift: &TimeShift,
    ) -> Result<(), ApplyError> {
        let schedule = shift.apply(performance.schedule);
        if performance.stamp.created_ms > shift.changed_ms || schedule == performance.schedule {
            return Ok(());
        }
        performance.schedule = schedule;
        let announces = std::mem::replace(&mut self.announces, false);
        let result = self.amend_despite_overlap(performance);
        self.announces = announces;
        result.map(drop)
    }

    /// The new time may overlap a performance that has yet to move. The ledger lets one that shares its hall move there,
    /// and checks no overlap while the start stays the same.
    fn amend_despite_overlap(&mut self, performance: Performance) -> Result<Outcome, ApplyError> {
        let result = self.amend_performance(performance.clone());
        if !matches!(
            result,
            Err(ApplyError::Refused(Refusal::Sale(marquee_ledger::Refusal::HallTaken { .. })))
        ) {
            return result;
        }
        let schedule = performance.schedule;
        let mut sharing = performance;
        if let Some(occupancy) = &mut sharing.schedule.occupancy {
            occupancy.is_shared = true;
        }
        let id = sharing.id;
        self.amend_performance(sharing)?;
        let moved = self.performance(id)?;
        self.amend_performance(Performance { schedule, ..moved })
    }
}

/// Returns the change that ticket holders must be notified of, if any. Only ASCII case is ignored, because
/// Unicode case tables depend on the binary.
fn detect_change(before: &VenueDetails, after: &VenueDetails, version: u64) -> Option<VenueChange> {
    let differs = |field: fn(&VenueDetails) -> &String| !field(before).eq_ignore_ascii_case(field(after));
    // Filling in or clearing a region, postal code or country does not move the venue.
    let is_replaced = |field: fn(&VenueDetails) -> &String| {
        differs(field) && !field(before).is_empty() && !field(after).is_empty()
    };
    let street_address = differs(|facts| &facts.address)
        || differs(|facts| &facts.city)
        || is_replaced(|facts| &facts.region)
        || is_replaced(|facts| &facts.zip)
        || is_replaced(|facts| &facts.country);
    let time_zone = differs(|facts| &facts.time_zone);
    (street_address || time_zone).then_some(VenueChange { version, street_address, time_zone })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_street_address_and_time_zone_are_announced() {
        let before =
            VenueDetails { city: "Oakland".to_owned(), zip: "94612".to_owned(), ..VenueDetails::default() };
        let changed = |edit: fn(&mut VenueDetails)| {
            let mut after = before.clone();
            edit(&mut after);
            detect_change(&before, &after, 2).map(|change| (change.street_address, change.time_zone))
        };
        assert_eq!(changed(|facts| facts.name.push_str("Fox Theater")), None);
        assert_eq!(changed(|facts| facts.city.make_ascii_uppercase()), None);
        assert_eq!(changed(|facts| facts.region.push_str("CA")), None);
        assert_eq!(changed(|facts| facts.zip.clear()), None);
        assert_eq!(changed(|facts| facts.zip.replace_range(3.., "07")), Some((true, false)));
        assert_eq!(changed(|facts| facts.address.push_str("1 Main Street")), Some((true, false)));
        assert_eq!(changed(|facts| facts.city.push_str(" Park")), Some((true, false)));
        assert_eq!(changed(|facts| facts.time_zone.push_str("Europe/Berlin")), Some((false, true)));
    }
}
