//! Resolves and checks new performances before any of them is written.

use std::collections::BTreeSet;
use std::sync::Arc;

use jiff::civil::Date;
use marquee_ledger::plural::counted;
use marquee_ledger::pricing::TierEnd;
use marquee_ledger::{EventId, HallId, PerformanceId};
use marquee_state::catalog::command::PerformanceOffer;
use marquee_state::catalog::entity::{Event, Format, Performance, Schedule};
use marquee_state::catalog::rules::RuleChange;
use marquee_state::catalog::terms::{ListChoice, ResolvedTerms, TermsRequest};
use marquee_state::catalog::validation::FieldFaults;

use super::{Planner, Slot, add_days};
use crate::catalog::scheduling::{HALL_IN_USE, SlotChecker, SlotStatus, find_existing};
use crate::{Problem, kinds};

/// The maximum number of performances in one change: a week of 40 halls with seven shows a day.
const PERFORMANCES_MAX: usize = 2_000;
pub(super) const NO_PRICE: &str = "no price list or other terms set the prices for this hall and time";

/// A performance that could be created.
pub struct Proposal {
    /// The event to perform.
    pub event: Arc<Event>,
    /// The hall and start.
    pub slot: Slot,
    /// The terms that it would be sold on.
    pub terms: ResolvedTerms,
    /// A validation message if it cannot be created.
    pub obstacle: Option<String>,
    pub(super) schedule: Schedule,
    /// `None` if the terms are invalid, or the performance already exists.
    pub(super) offer: Option<PerformanceOffer>,
    /// The source of a copy, or the performance that it replaces in another hall.
    pub(super) original: Option<Arc<Performance>>,
}

impl Planner {
    /// Proposes a performance of an event in each slot.
    ///
    /// # Errors
    /// If the caller may not schedule the event or a hall, or there are too many slots.
    pub fn propose(
        &self,
        event: EventId,
        slots: &[Slot],
        formats: &BTreeSet<Format>,
        list: ListChoice,
    ) -> Result<Vec<Proposal>, Problem> {
        check_count(slots.len())?;
        let ends_before_ms = self.context.settings().cluster.selling.sale_ends_before.as_millis() as u64;
        let mut proposals = Vec::new();
        for &slot in slots {
            let hall = self.hall(slot.hall)?;
            let starts_at_ms = self.clock.instant_ms(slot.day, slot.minute);
            let request = TermsRequest::new(&self.catalog(), event, hall.id, starts_at_ms);
            let mut request = request.ok_or_else(unknown_event)?.or_last_performance().with_list(list);
            request.formats.clone_from(formats);
            let on_sale_until_ms = starts_at_ms.saturating_sub(ends_before_ms);
            let schedule = Schedule { starts_at_ms, on_sale_until_ms, ..Schedule::PLACEHOLDER };
            proposals.push(self.check(event, slot, schedule, &request)?);
        }
        self.mark_overlaps(&mut proposals);
        Ok(proposals)
    }

    /// Proposes copies of the seller's performances on `days` days from `source`, at the same local times from
    /// `target` on. Performances of the `omitted` events are left out.
    ///
    /// # Errors
    /// If the caller may not schedule, or these days have no performance or too many.
    pub fn propose_copies(
        &self,
        source: Date,
        days: i64,
        target: Date,
        omitted: &BTreeSet<EventId>,
    ) -> Result<Vec<Proposal>, Problem> {
        let days_later = target.duration_since(source).as_hours() / 24;
        // Copies would otherwise be copied again when the request is repeated.
        if days_later.abs() < days {
            return Err(Problem::invalid("/target", "must not overlap the days that are copied"));
        }
        let mut originals = self.own_performances(source, days);
        originals.retain(|original| !omitted.contains(&original.event));
        if originals.is_empty() {
            return Err(Problem::invalid("/source", "has no performance to copy"));
        }
        check_count(originals.len())?;
        let mut proposals = Vec::new();
        for original in &originals {
            proposals.push(Proposal {
                original: Some(Arc::clone(original)),
                ..self.propose_repeat(original, days_later)?
            });
        }
        self.mark_overlaps(&mut proposals);
        Ok(proposals)
    }

    /// Proposes a copy whose start and own deadlines are `days` calendar days later, at the same local times.
    fn propose_repeat(&self, original: &Performance, days: i64) -> Result<Proposal, Problem> {
        let before = original.schedule;
        let day = self.clock.day(before.starts_at_ms);
        let slot = Slot::new(original.hall, add_days(day, days), self.clock.minute(day, before.starts_at_ms));
        let starts_at_ms = self.clock.instant_ms(slot.day, slot.minute);
        let shift = |at_ms: u64| {
            let shifted_ms = self.clock.add_days_ms(at_ms, days);
            // A time that the clocks skip resolves to a later one, which must not pass the start.
            if at_ms <= before.starts_at_ms { shifted_ms.min(starts_at_ms) } else { shifted_ms }
        };
        let schedule = Schedule {
            starts_at_ms,
            doors_at_ms: before.doors_at_ms.map(shift),
            on_sale_until_ms: shift(before.on_sale_until_ms),
            ..before
        };
        let catalog = self.catalog();
        let hall = self.hall(slot.hall)?;
        let mut request = TermsRequest::for_performance(&catalog, original).ok_or_else(unknown_event)?;
        let own = &mut request.inheritance;
        for rule in own.overrides.rules.iter_mut().chain(&mut own.copied.rules) {
            let RuleChange::Tiers(tiers) = rule else { continue };
            for tier in tiers.iter_mut().filter(|tier| tier.ends != TierEnd::NEVER) {
                if let TierEnd::At(at_ms) = tier.ends {
                    tier.ends = TierEnd::At(shift(at_ms));
                }
            }
        }
        self.check(original.event, slot, schedule, &request.at(starts_at_ms).in_hall(&catalog, &hall, None))
    }

    pub(super) fn propose_copy(&self, original: &Performance, slot: Slot) -> Result<Proposal, Problem> {
        let catalog = self.catalog();
        let hall = self.hall(slot.hall)?;
        let schedule = self.shifted(original.schedule, slot);
        let request = TermsRequest::for_performance(&catalog, original).ok_or_else(unknown_event)?;
        self.check(
            original.event,
            slot,
            schedule,
            &request.at(schedule.starts_at_ms).in_hall(&catalog, &hall, None),
        )
    }

    /// Moves the start, and with it the opening of the doors and the end of the sale.
    #[must_use]
    pub fn shifted(&self, before: Schedule, slot: Slot) -> Schedule {
        let starts_at_ms = self.clock.instant_ms(slot.day, slot.minute);
        let shift = |at_ms: u64| at_ms.saturating_add(starts_at_ms).saturating_sub(before.starts_at_ms);
        let after = Schedule {
            starts_at_ms,
            doors_at_ms: before.doors_at_ms.map(shift),
            on_sale_until_ms: shift(before.on_sale_until_ms),
            ..before
        };
        if before.is_planned() { after.into_planned() } else { after }
    }

    /// Returns why an event cannot start in a slot. The performance that is `moved` does not occupy its hall.
    pub(super) fn obstacle(
        &self,
        event: EventId,
        slot: Slot,
        schedule: Schedule,
        moved: Option<PerformanceId>,
    ) -> Option<&'static str> {
        let catalog = self.catalog();
        let from_ms = schedule.starts_at_ms;
        if from_ms <= self.context.now_ms() {
            return Some("must be in the future");
        }
        if self.clock.minute(slot.day, from_ms) != slot.minute {
            return Some("does not exist, because the clocks go forward");
        }
        let until_ms = from_ms + catalog.event_or_draft(event)?.facts.length_ms();
        let conflict = catalog.find_hall_conflict(catalog.hall(slot.hall)?, moved, from_ms, until_ms);
        (conflict.is_some() && !schedule.shares_hall()).then_some(HALL_IN_USE)
    }

    /// Returns the performance of an event that starts in a hall at this instant.
    pub(super) fn existing(
        &self,
        event: EventId,
        hall: HallId,
        starts_at_ms: u64,
    ) -> Option<Arc<Performance>> {
        find_existing(&self.catalog(), event, hall, starts_at_ms).cloned()
    }

    fn check(
        &self,
        event: EventId,
        slot: Slot,
        schedule: Schedule,
        request: &TermsRequest,
    ) -> Result<Proposal, Problem> {
        let event = self.catalog().event_or_draft(event).cloned();
        let event =
            event.filter(|event| event.stamp.owner == self.seller().owner()).ok_or_else(unknown_event)?;
        let terms = self.writer()?.resolve_terms(request);
        let schedule = schedule.into_planned();
        let mut faults = FieldFaults::default();
        let mut offer = None;
        if self.existing(event.id, slot.hall, schedule.starts_at_ms).is_none() {
            let unpriced = terms.terms.prices.is_empty().then_some(NO_PRICE);
            match self.obstacle(event.id, slot, schedule, None).or(unpriced) {
                Some(obstacle) => faults.add("", obstacle),
                None => offer = terms.to_offer(schedule, &mut faults),
            }
        }
        let obstacle = faults.finish().err().into_iter().flatten().next().map(|fault| fault.detail);
        Ok(Proposal { event, slot, terms, obstacle, schedule, offer, original: None })
    }

    /// Marks each proposal that overlaps an earlier one.
    fn mark_overlaps(&self, proposals: &mut [Proposal]) {
        let catalog = self.catalog();
        let mut checker = SlotChecker::new(&catalog);
        for proposal in proposals.iter_mut().filter(|proposal| proposal.offer.is_some()) {
            if checker.claim(proposal.event.id, proposal.slot.hall, proposal.schedule)
                == SlotStatus::HallInUse
            {
                proposal.obstacle = Some(HALL_IN_USE.to_owned());
            }
        }
    }
}

fn check_count(count: usize) -> Result<(), Problem> {
    if count > PERFORMANCES_MAX {
        return Err(Problem::invalid(
            "",
            &format!(
                "{} the limit of {PERFORMANCES_MAX}",
                counted(count, "performance exceeds", "performances exceed")
            ),
        ));
    }
    Ok(())
}

fn unknown_event() -> Problem {
    Problem::new(kinds::UNKNOWN_EVENT)
}
