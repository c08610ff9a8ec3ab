//! Lists a plan's effects on existing performances, and holds back unconfirmed changes to those with sales.

use std::collections::BTreeSet;

use marquee_cluster::replica::Failure;
use marquee_formats::import::builder::{ImportContext, format_local_time};
use marquee_ledger::PerformanceId;
use marquee_ledger::catalog::terms::PerformanceStatus;

use super::{CatalogComparison, PerformancePreview, Plan, PlannedAction, PlannedPerformance};
use crate::imports::schedule::importer::Confirmation;
use crate::sales::SalesService;

/// The action planned for one object of the file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlannedChange {
    /// `venue`, `hall`, `event` or `performance`.
    pub kind: &'static str,
    /// The owner's key for the object.
    pub key: String,
    /// The planned action.
    pub action: PlannedAction,
    /// Details, if the object is a performance.
    pub performance: Option<PerformanceChange>,
}

/// A performance in the file, and its counterpart in the catalog.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PerformanceChange {
    /// The performance as the file describes it.
    pub preview: PerformancePreview,
    /// The id of the existing performance.
    pub id: Option<PerformanceId>,
    /// The existing performance's local start time, if the file has another.
    pub previous_starts_at: Option<String>,
    /// The existing performance's currency code and prices, if the file has others.
    pub previous_prices: Option<(String, Vec<String>)>,
    /// Whether the performance differs from the file and has sold or held seats, or this node cannot tell.
    pub has_sales: bool,
    /// Whether it stays unchanged, even in an update, until the user confirms the change.
    pub needs_confirmation: bool,
}

/// An upcoming performance that is on sale but that the file does not schedule.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MissingPerformance {
    /// The id of the performance.
    pub id: PerformanceId,
    /// The event's title.
    pub title: String,
    /// The hall's name.
    pub hall: String,
    /// Start time, local to the venue.
    pub starts_at: String,
}

impl Plan<'_> {
    /// Leaves performances with sales unchanged unless their change is confirmed.
    pub(crate) fn protect_sales(
        &mut self,
        sales: &SalesService,
        confirmed: &Confirmation,
    ) -> Result<(), Failure> {
        let differs =
            |planned: &PlannedPerformance| matches!(planned.standing, CatalogComparison::Differs(_));
        let ids: Vec<PerformanceId> = self
            .performances
            .iter()
            .filter(|planned| differs(planned))
            .filter_map(PlannedPerformance::id)
            .collect();
        let counts = sales.seat_counts(&ids)?;
        let changed = self.performances.iter_mut().filter(|planned| differs(planned));
        for ((planned, id), counts) in changed.zip(ids).zip(counts) {
            let is_confirmed = match confirmed {
                Confirmation::Only(ids) => ids.contains(&id),
                Confirmation::Identified => !self.checked.inferred_moves.contains(&id),
                Confirmation::All => true,
            };
            planned.has_sales = counts.is_none_or(|counts| counts.booked > 0 || counts.held > 0);
            planned.needs_confirmation = planned.has_sales && !is_confirmed;
        }
        Ok(())
    }

    /// Describes the planned events and performances and the stored ones that they replace. The text changes
    /// when either does, but not with the time of day or the user's confirmations.
    #[must_use]
    pub fn fingerprint(&self) -> String {
        let events = self.checked.events.iter().zip(&self.events);
        let events = events.map(|(event, standing)| format!("{:?}", (&event.key, &event.facts, standing)));
        let performances = self.checked.performances.iter().zip(&self.performances);
        let performances =
            performances.zip(self.performance_previews()).map(|((checked, planned), preview)| {
                let stored = (planned.standing, planned.stored_version, planned.has_sales);
                format!("{:?}", (preview, self.checked.halls[checked.hall].known, &checked.terms, stored))
            });
        events.chain(performances).chain(self.fields().map(|fields| format!("{fields:?}"))).collect()
    }

    pub(crate) fn changes(&self) -> Vec<PlannedChange> {
        let planned = self.checked.performances.iter().zip(&self.performances);
        let mut performances =
            planned.zip(self.performance_previews()).map(|((checked, planned), preview)| {
                let zone = &self.zones[self.checked.halls[checked.hall].venue];
                let previous_ms =
                    planned.stored_start_ms.filter(|at_ms| *at_ms != planned.schedule.starts_at_ms);
                PerformanceChange {
                    preview,
                    id: planned.id(),
                    previous_starts_at: previous_ms.map(|at_ms| format_local_time(at_ms, zone)),
                    previous_prices: planned.previous_prices.clone(),
                    has_sales: planned.has_sales,
                    needs_confirmation: planned.needs_confirmation,
                }
            });
        let changes = self.steps().map(|(kind, key, action)| {
            let performance = if kind == "performance" { performances.next() } else { None };
            PlannedChange { kind, key: key.to_owned(), action, performance }
        });
        changes.collect()
    }

    /// Returns the owner's other upcoming performances of the events and halls that the file refers to. Those
    /// without a key were never imported, and are omitted.
    pub(crate) fn missing_performances(&self, context: ImportContext<'_>) -> Vec<MissingPerformance> {
        let in_file: BTreeSet<PerformanceId> =
            self.performances.iter().filter_map(PlannedPerformance::id).collect();
        let catalog = context.replica.catalog().read();
        let mut missing = Vec::new();
        for event in &self.checked.events {
            let Some(id) = event.known else { continue };
            for stored in catalog.upcoming_for_event(id, context.now_ms) {
                if stored.status == PerformanceStatus::Scheduled
                    && stored.schedule.starts_at_ms > context.now_ms
                    && stored.stamp.owner == context.owner
                    && stored.stamp.key.is_some()
                    && !in_file.contains(&stored.id)
                    && let Some(hall) = self.checked.halls.iter().find(|hall| hall.known == Some(stored.hall))
                {
                    let zone = &self.checked.venues[hall.venue].zone;
                    missing.push(MissingPerformance {
                        id: stored.id,
                        title: event.facts.title.clone(),
                        hall: hall.name.clone(),
                        starts_at: format_local_time(stored.schedule.starts_at_ms, zone),
                    });
                }
            }
        }
        missing
    }

    pub(super) fn action_for_performance(&self, planned: &PlannedPerformance) -> PlannedAction {
        if planned.needs_confirmation { PlannedAction::Leave } else { self.action_for(planned.standing) }
    }
}

impl PlannedPerformance {
    const fn id(&self) -> Option<PerformanceId> {
        self.standing.id()
    }
}
