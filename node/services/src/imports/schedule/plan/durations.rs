//! The effect of an imported duration on the event's stored performances.

use std::collections::BTreeSet;

use marquee_formats::import::builder::format_local_time;
use marquee_ledger::PerformanceId;
use marquee_state::catalog::command::Action;
use marquee_state::quoted::QuotedText;

use super::{ImportError, Plan, PlannedAction, WriteTarget};
use crate::catalog::CatalogWriter;

impl Plan<'_> {
    /// Describes the performances that keep their end, because an imported duration would make them overlap.
    pub(crate) fn describe_duration_overlaps(&self, writer: &CatalogWriter) -> Vec<String> {
        let moved: BTreeSet<PerformanceId> = self
            .performances
            .iter()
            .filter(|planned| self.action_for_performance(planned) == PlannedAction::Update)
            .filter(|planned| planned.stored_start_ms != Some(planned.schedule.starts_at_ms))
            .filter_map(|planned| planned.standing.id())
            .collect();
        let mut notes = Vec::new();
        for nth in 0..self.events.len() {
            let Some(Action::UpdateEvent { event, facts, .. }) = self.event_update(writer.replica(), nth)
            else {
                continue;
            };
            for overlap in writer.duration_overlaps(event, &facts) {
                if moved.contains(&overlap.performance.id) || moved.contains(&overlap.next.id) {
                    continue;
                }
                let zone = writer.replica().catalog_cache().read().time_zone(overlap.performance.venue);
                notes.push(format!(
                    "{} at {} in {} keeps its current end, because it would overlap the hall's next performance",
                    QuotedText(&facts.title),
                    format_local_time(overlap.performance.schedule.starts_at_ms, &zone),
                    QuotedText(&overlap.location),
                ));
            }
        }
        notes
    }

    /// Applies the durations again after the performances are written. A moved performance may have made room, and an
    /// interrupted import may have updated only the event.
    pub(super) async fn complete_durations(&self, writer: &CatalogWriter) -> Result<(), ImportError> {
        for (nth, standing) in self.events.iter().enumerate() {
            let Some(id) = standing.id().filter(|_id| self.update) else { continue };
            let target = WriteTarget("event", &self.checked.events[nth].key);
            writer.complete_duration(id).await.map_err(|error| target.import_error(error))?;
        }
        Ok(())
    }
}
