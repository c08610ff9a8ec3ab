//! Stores the supplements of events and performances; see [`terms`](crate::catalog::terms).

use std::sync::Arc;

use marquee_ledger::{EventId, PerformanceId};

use super::{ApplyContext, ApplyError};
use crate::catalog::command::{Action, CreatedEntity, Outcome, PerformanceOffer, PerformanceSetup, Refusal};
use crate::catalog::terms::{RecordSupplement, TermsLayer, TicketPolicy};

/// The most former causes whose notes a performance keeps.
const FORMER_CAUSES_MAX: usize = 20;

impl ApplyContext<'_, '_> {
    pub(super) fn set_event_terms(
        &mut self,
        id: EventId,
        expected: u64,
        layer: Option<&TermsLayer>,
    ) -> Result<Outcome, ApplyError> {
        let mut event = self.event(id)?;
        self.check_owner(event.stamp.owner)?;
        let mut supplement = self.tables.events.supplement(id.0)?.unwrap_or_default();
        let version = supplement.layer.as_ref().map_or(0, |layer| layer.version);
        if version != expected {
            return Err(Refusal::Stale { version }.into());
        }
        // No refusals past this point.
        self.save_event(&mut event)?;
        let version = event.stamp.version;
        supplement.layer = layer.map(|layer| Arc::new(TermsLayer { version, ..layer.clone() }));
        self.tables.events.put_supplement(id.0, &supplement)?;
        Ok(Outcome::Updated { version })
    }

    /// Creates or updates events, and replaces the notes and policies that are listed for them.
    pub(super) fn apply_to_events(
        &mut self,
        action: &Action,
        notes: &[String],
        policies: &[TicketPolicy],
    ) -> Result<Outcome, ApplyError> {
        let outcome = self.apply(action)?;
        // No refusals past this point.
        let events = if let Action::UpdateEvent { event, .. } = action {
            vec![*event]
        } else if let Outcome::Created(created) = &outcome {
            created.iter().copied().filter_map(CreatedEntity::event).collect()
        } else {
            Vec::new()
        };
        for (nth, id) in events.into_iter().enumerate().take(notes.len().max(policies.len())) {
            let mut supplement = self.tables.events.supplement(id.0)?.unwrap_or_default();
            if let Some(note) = notes.get(nth) {
                supplement.visitor_note = (!note.is_empty()).then(|| note.clone());
            }
            if let Some(policy) = policies.get(nth) {
                supplement.ticket_policy = *policy;
            }
            self.tables.events.put_supplement(id.0, &supplement)?;
        }
        Ok(outcome)
    }

    pub(super) fn apply_with_terms(
        &mut self,
        action: &Action,
        supplement: &RecordSupplement,
    ) -> Result<Outcome, ApplyError> {
        if let Action::UpdateVenue { venue, version, facts } = action {
            let time_shift = supplement.venue_update.as_ref().and_then(|update| update.time_shift.as_ref());
            return self.update_venue(*venue, *version, facts, time_shift);
        }
        let Action::UpdatePerformance { performance, version, offer } = action else {
            let outcome = self.apply(action)?;
            if let Outcome::Created(created) = &outcome
                && let [CreatedEntity::Performance(id)] = created.as_slice()
            {
                self.put_supplement(*id, supplement, None)?;
            }
            return Ok(outcome);
        };
        let cause = self.cause(*performance)?;
        let mut result = self.update_performance(*performance, *version, offer);
        let inherits_types =
            supplement.inheritance.as_ref().is_some_and(|own| own.overrides.concessions.is_none());
        if inherits_types
            && matches!(result, Err(ApplyError::Refused(Refusal::Sale(_))))
            && let Some(offer) = offer.keeping_concessions(&self.performance(*performance)?.sale.concessions)
        {
            result = self.update_performance(*performance, *version, &offer);
        }
        let outcome = result?;
        self.put_supplement(*performance, supplement, cause)?;
        Ok(outcome)
    }

    pub(super) fn apply_with_setup(
        &mut self,
        action: &Action,
        supplement: &RecordSupplement,
        setup: &PerformanceSetup,
    ) -> Result<Outcome, ApplyError> {
        let Action::CreatePerformance { key, event, event_owner, hall, offer } = action else {
            return self.apply(action);
        };
        let id = self.create_performance(key.as_deref(), *event, *event_owner, *hall, offer, setup)?;
        self.put_supplement(id, supplement, None)?;
        Ok(Outcome::Created(vec![CreatedEntity::Performance(id)]))
    }

    /// Applies an update from a caller that knows nothing about inheritance.
    pub(super) fn update_and_override(
        &mut self,
        id: PerformanceId,
        version: Option<u64>,
        offer: &PerformanceOffer,
    ) -> Result<Outcome, ApplyError> {
        let Some(supplement) = self.tables.performances.supplement(id.0)? else {
            return self.update_performance(id, version, offer);
        };
        let before = self.performance(id)?;
        let hall = self.hall(before.hall)?;
        let cause = self.cause(id)?;
        let outcome = self.update_performance(id, version, offer)?;
        self.put_supplement(id, &supplement.after_update(&before, &hall, offer, &supplement.limits), cause)?;
        Ok(outcome)
    }

    /// Returns the name of the cause that a performance collects donations for.
    fn cause(&self, id: PerformanceId) -> Result<Option<String>, ApplyError> {
        Ok(self.performance(id)?.sale.rules().donation.as_ref().map(|donation| donation.name.clone()))
    }

    /// `old_cause` is the performance's cause before the update.
    fn put_supplement(
        &mut self,
        id: PerformanceId,
        supplement: &RecordSupplement,
        old_cause: Option<String>,
    ) -> Result<(), ApplyError> {
        let before = self.tables.performances.supplement(id.0)?.unwrap_or_default();
        if !before.limits.is_empty() || !supplement.limits.is_empty() {
            self.sales.limit_quantities(id, &supplement.limits)?;
        }
        let mut sold_out_tiers = before.sold_out_tiers;
        sold_out_tiers.retain(|name| supplement.limits.tier(name).is_some());
        let mut former_causes = before.former_causes;
        if self.keeps_causes
            && let Some(old_cause) = old_cause
            && self.cause(id)?.as_ref() != Some(&old_cause)
        {
            former_causes.retain(|(cause, _note)| *cause != old_cause);
            if !before.donation_note.is_empty() {
                former_causes.push((old_cause, before.donation_note));
            }
            if former_causes.len() > FORMER_CAUSES_MAX {
                former_causes.remove(0);
            }
        }
        let supplement = RecordSupplement { sold_out_tiers, former_causes, ..supplement.clone() };
        Ok(self.tables.performances.put_supplement(id.0, &supplement)?)
    }
}
