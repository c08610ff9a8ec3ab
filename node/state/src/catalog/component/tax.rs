//! Passes a venue's tax on to the performances that have none of their own.

use std::sync::Arc;

use marquee_ledger::pricing::{SalesRules, Tax};
use marquee_ledger::{PerformanceId, VenueId};

use super::{ApplyContext, ApplyError};
use crate::catalog::command::Refusal;
use crate::catalog::entity::{Performance, Venue, VenueDetails};

/// Rejects a tax that the ledger would reject in the terms of a performance.
pub(super) fn check_venue_tax(facts: &VenueDetails) -> Result<(), Refusal> {
    SalesRules { tax: facts.tax(), ..SalesRules::default() }.check(1).map_err(Refusal::Sale)
}

impl ApplyContext<'_, '_> {
    pub(super) fn venue_tax(&self, id: VenueId) -> Result<Option<Tax>, ApplyError> {
        Ok(self.tables.venues.get::<Venue>(id.0)?.and_then(|venue| venue.facts.tax()))
    }

    /// Amends a batch of inheriting performances that have not ended or are still on sale. The ledger cannot refuse,
    /// because the tax has passed [`check_venue_tax`] and the rest of the terms stays the same.
    pub(super) fn pass_on_tax(
        &mut self,
        venue: &Venue,
        cursor: &mut Option<PerformanceId>,
    ) -> Result<(), ApplyError> {
        for mut performance in self.current_performances(venue.id, cursor)? {
            if inherit_tax(&mut performance, venue.facts.tax()) {
                self.amend_performance(performance)?;
            }
        }
        Ok(())
    }
}

/// Gives a performance its venue's tax, unless it has its own. Returns whether that changed its terms.
pub(super) fn inherit_tax(performance: &mut Performance, venue_tax: Option<Tax>) -> bool {
    let is_outdated = !performance.sale.has_own_tax && performance.rules().tax != venue_tax;
    if is_outdated {
        Arc::make_mut(&mut performance.sale).change_rules(std::iter::empty(), venue_tax);
    }
    is_outdated
}
