//! Sets how early and how late the tickets of many performances admit.

use futures_util::future::try_join_all;
use marquee_cluster::replica::Replica;
use marquee_ledger::door::AdmissionRules;
use marquee_ledger::{OfficeId, PerformanceId};
use marquee_state::catalog::validation::FieldFaults;
use marquee_state::partition::Partition;

use super::scanning;
use crate::Problem;
use crate::box_office::staff;
use crate::door::queries::DoorRulesQuery;

/// The longest time between the start and either end of a window, in minutes.
pub const WINDOW_MINUTES_MAX: u32 = 24 * 60;
/// Maximum number of commands in flight.
const IN_FLIGHT_MAX: usize = 128;
const MINUTE_MS: u64 = 60_000;

/// The period around a performance's start in which its tickets admit. An end that is `None` stays as it is.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct AdmissionWindow {
    /// Minutes before the start at which admission opens.
    pub opens_minutes_before: Option<u32>,
    /// Minutes after the start at which admission closes.
    pub closes_minutes_after: Option<u32>,
}

impl AdmissionWindow {
    /// Returns the window, and adds an error for each end that is out of range.
    pub fn new(
        opens_minutes_before: Option<u32>,
        closes_minutes_after: Option<u32>,
        faults: &mut FieldFaults,
    ) -> Self {
        for (pointer, minutes) in
            [("/opens_minutes_before", opens_minutes_before), ("/closes_minutes_after", closes_minutes_after)]
        {
            if minutes > Some(WINDOW_MINUTES_MAX) {
                faults.add(pointer, format!("must be between 0 and {WINDOW_MINUTES_MAX} minutes"));
            }
        }
        Self { opens_minutes_before, closes_minutes_after }
    }

    /// Returns whether the window changes nothing.
    #[must_use]
    pub const fn is_empty(self) -> bool {
        self.opens_minutes_before.is_none() && self.closes_minutes_after.is_none()
    }

    /// Returns the admission rules of a new performance at a venue: the venue's, with this window. Without a window, it
    /// needs no rules of its own.
    pub(crate) async fn rules_for_new(
        self,
        replica: &Replica,
        venue: u32,
    ) -> Result<Option<AdmissionRules>, Problem> {
        if self.is_empty() {
            return Ok(None);
        }
        let query = DoorRulesQuery::new(vec![venue_rules_id(venue)]);
        let mut rules = replica.query_nearest(Partition::Venue(venue), query).await?;
        Ok(rules.pop().map(|rules| self.overlay(rules)))
    }

    /// Gives performances of one venue this window. They keep their other rules, such as gates and re-entry.
    pub(crate) async fn apply(
        self,
        replica: &Replica,
        performances: &[PerformanceId],
    ) -> Result<(), Problem> {
        let Some(first) = performances.first().filter(|_first| !self.is_empty()) else { return Ok(()) };
        let query = DoorRulesQuery::new(performances.to_vec());
        let current = replica.query_nearest(Partition::Venue(first.partition()), query).await?;
        let mut changes = Vec::new();
        for (id, rules) in performances.iter().zip(current) {
            let changed = self.overlay(rules.clone());
            if changed != rules {
                changes.push((*id, changed));
            }
        }
        store(replica, &changes).await
    }

    fn overlay(self, mut rules: AdmissionRules) -> AdmissionRules {
        if let Some(minutes) = self.opens_minutes_before {
            rules.opens_ms_before = Some(u64::from(minutes) * MINUTE_MS);
        }
        if let Some(minutes) = self.closes_minutes_after {
            rules.closes_ms_after = u64::from(minutes) * MINUTE_MS;
            rules.has_default_closing = false;
        }
        rules
    }
}

/// Returns the admission rules of a copy of `original`: the venue's, with the original's window. A copy with the
/// venue's window needs no rules of its own.
pub(crate) async fn rules_for_copy(
    replica: &Replica,
    original: PerformanceId,
) -> Result<Option<AdmissionRules>, Problem> {
    let venue = original.partition();
    let query = DoorRulesQuery::new(vec![venue_rules_id(venue), original]);
    let rules = replica.query_nearest(Partition::Venue(venue), query).await?;
    let [of_venue, own] = rules.as_slice() else { return Err(Problem::unexpected(&rules)) };
    let copied = with_window_of(of_venue, own);
    Ok((copied != *of_venue).then_some(copied))
}

/// Returns an id that no performance has, for which a [`DoorRulesQuery`] therefore returns the venue's rules.
fn venue_rules_id(venue: u32) -> PerformanceId {
    PerformanceId::from_parts(0, venue, 0)
}

/// Passes a venue's `new` rules on to its unfinished performances whose rules differ from the venue's only in the
/// window. They keep their window. Call it before storing the venue's rules, so that a retry finds the remaining ones.
pub(super) async fn update_slots(
    replica: &Replica,
    office: OfficeId,
    new: &AdmissionRules,
) -> Result<(), Problem> {
    let Some(venue) = staff::office_venue(replica, office) else { return Ok(()) };
    let now_ms = replica.now_ms();
    let performances: Vec<PerformanceId> = {
        let catalog = replica.catalog_cache().read();
        let ids = catalog.unfinished_at_venue(venue.id, now_ms).map(|performance| performance.id);
        ids.filter(|id| id.office() == office).collect()
    };
    let old = scanning::rules(replica, office, None)?;
    let mut changes = Vec::new();
    for id in performances {
        let own = scanning::rules(replica, office, Some(id))?;
        let changed = with_window_of(new, &own);
        if own != old && own == with_window_of(&old, &own) && own != changed {
            changes.push((id, changed));
        }
    }
    store(replica, &changes).await
}

fn with_window_of(rules: &AdmissionRules, window: &AdmissionRules) -> AdmissionRules {
    AdmissionRules {
        opens_ms_before: window.opens_ms_before,
        closes_ms_after: window.closes_ms_after,
        has_default_closing: window.has_default_closing,
        ..rules.clone()
    }
}

async fn store(replica: &Replica, changes: &[(PerformanceId, AdmissionRules)]) -> Result<(), Problem> {
    for batch in changes.chunks(IN_FLIGHT_MAX) {
        let mut writes = Vec::new();
        for (id, rules) in batch {
            writes.push(scanning::set_rules(replica, id.office(), Some(*id), rules.clone()));
        }
        try_join_all(writes).await?;
    }
    Ok(())
}
