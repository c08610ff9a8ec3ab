//! Notifies ticket holders when a venue's street address or time zone changes.

use marquee_ledger::change::VenueChange;
use marquee_ledger::{PerformanceId, VenueId};

use super::{ApplyContext, ApplyError};
use crate::catalog::entity::{Venue, VenueDetails};

impl ApplyContext<'_, '_> {
    /// Queues the notifications if `after` changes the street address or time zone. `venue` must have its new
    /// version and its old details. The caller must store it.
    pub(super) fn announce_venue_change(
        &mut self,
        venue: &mut Venue,
        after: &VenueDetails,
    ) -> Result<(), ApplyError> {
        let Some(change) = detect_change(&venue.facts, after, venue.stamp.version) else { return Ok(()) };
        venue.relocated_ms = Some(self.now_ms);
        let performances = self.unfinished_performances(venue.id)?;
        self.apply_to_ledger(marquee_ledger::Command::AnnounceVenueChange {
            venue: venue.id,
            performances,
            change,
        })
    }

    /// Returns the venue's scheduled performances that have not ended.
    fn unfinished_performances(&self, venue: VenueId) -> Result<Vec<PerformanceId>, ApplyError> {
        let mut performances = self.current_performances(venue)?;
        performances.retain(|performance| self.now_ms < performance.schedule.occupied_until_ms());
        Ok(performances.iter().map(|performance| performance.id).collect())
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
