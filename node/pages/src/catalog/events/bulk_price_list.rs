//! The bulk edit that chooses a price list and resets overrides, and the preview lines that need resolved terms.

use std::collections::BTreeSet;

use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_state::catalog::command::PerformanceOffer;
use marquee_state::catalog::terms::{
    ListChoice, PartialTerms, ResolvedTerms, TermsField, TermsRequest, TermsSource,
};
use marquee_state::catalog::validation::FieldFaults;

use super::bulk_change::NotChanged;
use crate::back_office::access::OrganizerContext;
use crate::back_office::localizer::Localizer;
use crate::pricing::terms_editor::performance_groups::{describe_buyer_prices, describe_list, source_label};
use crate::pricing::terms_editor::performance_input::new_warnings;
use crate::pricing::terms_report::describe_changes;

/// The price list for the selected performances.
pub(super) struct ListChange {
    pub(crate) choice: ListChoice,
    /// Whether their overrides stay in effect.
    pub(super) keeps_overrides: bool,
}

impl ListChange {
    /// Returns a performance's new terms. Skips it if they are invalid, for example without a price.
    pub(crate) fn resolve(
        &self,
        organizer: &OrganizerContext,
        details: &PerformanceDetails,
    ) -> Result<(PerformanceOffer, ResolvedTerms), NotChanged> {
        let (request, _current) = stored_terms(organizer, details)?;
        let own = request.inheritance.overrides.clone();
        let mut request = request.with_list(self.choice);
        if self.keeps_overrides {
            request.inheritance.overrides = own;
        } else {
            request = request.without_overrides();
        }
        resolve_offer(organizer, details, &request)
    }

    /// Describes the effect on a performance. Returns no lines if there is none.
    pub(crate) fn describe(
        &self,
        organizer: &OrganizerContext,
        details: &PerformanceDetails,
    ) -> Result<Vec<String>, NotChanged> {
        let localizer = &organizer.localizer;
        let (request, current) = stored_terms(organizer, details)?;
        let before = organizer.writer.resolve_terms(&request);
        let after = self.resolve(organizer, details)?.1;
        if before.supplement() == after.supplement() && !after.differs_from(&current) {
            return Ok(Vec::new());
        }
        let mut lines = vec![describe_list(localizer, &after)];
        lines.extend(describe_effect(localizer, details, &current, &after));
        Ok(lines)
    }
}

/// Returns the offer and the terms of a request. Skips the performance if they are invalid.
pub(super) fn resolve_offer(
    organizer: &OrganizerContext,
    details: &PerformanceDetails,
    request: &TermsRequest,
) -> Result<(PerformanceOffer, ResolvedTerms), NotChanged> {
    let resolved = organizer.writer.resolve_terms(request);
    let mut faults = FieldFaults::default();
    let Some(offer) = resolved.to_offer(details.performance.schedule, &mut faults) else {
        let faults = faults.finish().err().unwrap_or_default();
        let reasons: Vec<_> =
            faults.iter().map(|fault| organizer.localizer.translate_error(&fault.detail)).collect();
        return Err(NotChanged::Skipped(reasons.join(" ")));
    };
    Ok((offer, resolved))
}

/// Describes the effect of new overrides, and names the sources that they replace.
pub(super) fn describe_overrides(
    organizer: &OrganizerContext,
    details: &PerformanceDetails,
    overrides: &PartialTerms,
) -> Result<Vec<String>, NotChanged> {
    let localizer = &organizer.localizer;
    let (request, current) = stored_terms(organizer, details)?;
    let mut resolved = organizer.writer.resolve_terms(&request);
    resolved.terms.clone_from(&current);
    resolved.terms.overlay(overrides);
    let changed = resolved.terms.changes_from(&current).fields();
    let mut sources: BTreeSet<_> = changed
        .iter()
        .filter(|field| **field != TermsField::Currency)
        .map(|field| resolved.source(*field))
        .collect();
    sources.remove(&TermsSource::Own);
    let mut lines = describe_effect(localizer, details, &current, &resolved);
    for source in sources {
        lines.push(localizer.with(
            "form-bulk-overrides",
            "source",
            &source_label(localizer, &resolved, source),
        ));
    }
    Ok(lines)
}

/// Lists the changed values, the buyer's prices if they change, and any warnings.
pub(super) fn describe_effect(
    localizer: &Localizer,
    details: &PerformanceDetails,
    current: &PartialTerms,
    after: &ResolvedTerms,
) -> Vec<String> {
    let replaced = current.changes_from(&after.terms);
    let mut lines = describe_changes(localizer, details, &replaced, &after.terms.changes_from(current));
    let mut before = after.clone();
    before.terms.clone_from(current);
    let [old, new] = [&before, after].map(|terms| describe_buyer_prices(localizer, terms));
    if old != new {
        lines.push(format!("{old} → {new}"));
    }
    lines.extend(new_warnings(localizer, &after.terms, current, details.performance.schedule));
    lines
}

pub(super) fn stored_terms(
    organizer: &OrganizerContext,
    details: &PerformanceDetails,
) -> Result<(TermsRequest, PartialTerms), NotChanged> {
    let catalog = organizer.app.replica.catalog_cache().read();
    let request = TermsRequest::for_performance(&catalog, &details.performance);
    let request = request.ok_or_else(|| NotChanged::Failed(Problem::not_found("performance")))?;
    Ok((request, catalog.current_terms(&details.performance)))
}
