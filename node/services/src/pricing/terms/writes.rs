//! Writes performances together with their inheritance and quantity limits.

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::RequestKey;
use marquee_ledger::pricing::QuantityLimits;
use marquee_state::catalog::ActionRequest;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::command::{Action, Command, Outcome, Refusal};
use marquee_state::catalog::terms::{PartialTerms, RecordSupplement, ResolvedTerms, Resolver, TermsRequest};
use marquee_state::catalog::validation::FieldFaults;

use crate::catalog::{ActionSupplement, CatalogWriter, WriteError};

impl CatalogWriter {
    /// Resolves terms with this node's catalog copy and settings.
    #[must_use]
    pub fn resolve_terms(&self, request: &TermsRequest) -> ResolvedTerms {
        let catalog = self.replica.catalog_cache().read();
        let settings = self.replica.context().settings();
        Resolver::new(&catalog, &settings.cluster.selling).resolve(request)
    }

    /// Creates or updates a performance with [resolved terms](ResolvedTerms::supplement).
    ///
    /// # Errors
    /// See [`write`](Self::write).
    #[compile_once]
    pub async fn write_with_terms(
        &self,
        key: Option<RequestKey>,
        action: Action,
        supplement: RecordSupplement,
    ) -> Result<Outcome, WriteError> {
        self.execute(key, action, Some(ActionSupplement::Terms(Box::new(supplement)))).await
    }

    /// Like [`write`](Self::write). `stated` has the quantities and the donation's note for the rules in the action's
    /// offer.
    ///
    /// # Errors
    /// See [`write`](Self::write).
    #[compile_once]
    pub async fn write_with_rules(
        &self,
        key: Option<RequestKey>,
        mut action: Action,
        stated: &PartialTerms,
    ) -> Result<Outcome, WriteError> {
        let supplement =
            self.derive_supplement(&mut action, Some(&stated.limits), Some(&stated.donation_note))?;
        self.execute(key, action, supplement.map(ActionSupplement::Terms)).await
    }

    /// Like [`write_with_rules`](Self::write_with_rules), but keeps the donation's note.
    ///
    /// # Errors
    /// See [`write`](Self::write).
    #[compile_once]
    pub(crate) async fn write_with_limits(
        &self,
        key: Option<RequestKey>,
        mut action: Action,
        limits: &QuantityLimits,
    ) -> Result<Outcome, WriteError> {
        let supplement = self.derive_supplement(&mut action, Some(limits), None)?;
        self.execute(key, action, supplement.map(ActionSupplement::Terms)).await
    }

    /// Returns the supplement for an action that changes a performance's limits, note or price list. For a new list,
    /// the action gets that list's terms. All other actions need no supplement.
    pub(crate) fn derive_supplement(
        &self,
        action: &mut Action,
        limits: Option<&QuantityLimits>,
        donation_note: Option<&str>,
    ) -> Result<Option<Box<RecordSupplement>>, WriteError> {
        let (id, version, schedule, offer) =
            if let Action::UpdatePerformance { performance, version, offer } = &*action {
                (*performance, *version, offer.schedule, Some(offer))
            } else if let Action::Reschedule { performance, version, schedule } = &*action {
                (*performance, *version, *schedule, None)
            } else {
                let mut supplement = RecordSupplement {
                    limits: limits.cloned().unwrap_or_default(),
                    ..RecordSupplement::default()
                };
                donation_note.unwrap_or_default().clone_into(&mut supplement.donation_note);
                return Ok((!supplement.is_empty()).then(|| Box::new(supplement)));
            };
        let catalog = self.replica.catalog_cache().read();
        let settings = self.replica.context().settings();
        let stored = catalog.performance_supplement(id);
        if stored.is_empty()
            && limits.is_none_or(QuantityLimits::is_empty)
            && donation_note.is_none_or(str::is_empty)
        {
            return Ok(None);
        }
        // Resolving drops unknown prices, so the caller's own offer is checked first.
        self.authorize(action)?;
        self.validate(&mut action.clone())?;
        let performance = catalog.performance_or_draft(id).ok_or(Refusal::UnknownPerformance)?;
        let hall = catalog.hall(performance.hall).ok_or(Refusal::UnknownHall)?;
        let before = TermsRequest::for_performance(&catalog, performance).ok_or(Refusal::UnknownEvent)?;
        let mut request = before.clone().at(schedule.starts_at_ms);
        let mut supplement = stored.clone();
        if let Some(offer) = offer {
            let map_version = offer.seat_map_version.unwrap_or(performance.seat_map_version);
            offer.check_keys(hall, map_version)?;
            let mut stated = PartialTerms::default();
            stated.limits.clone_from(limits.unwrap_or(&stored.limits));
            donation_note.unwrap_or(&stored.donation_note).clone_into(&mut stated.donation_note);
            supplement = stored.after_stated_update(performance, hall, offer, &stated);
            request = request.in_hall(&catalog, hall, Some(map_version));
            request.formats.clone_from(offer.formats.as_ref().unwrap_or(&performance.formats));
            request.accessibility.clone_from(&offer.accessibility);
            request.inheritance = supplement.inheritance.clone().unwrap_or_default();
        }
        let resolver = Resolver::new(&catalog, &settings.cluster.selling);
        let offer = if resolver.price_list(&request) == resolver.price_list(&before) {
            let is_changed =
                supplement.limits != stored.limits || supplement.donation_note != stored.donation_note;
            offer.filter(|_offer| is_changed).cloned()
        } else {
            let resolved = resolver.resolve(&request);
            let mut faults = FieldFaults::default();
            let offer = resolved.to_offer(schedule, &mut faults);
            faults.finish().map_err(WriteError::Invalid)?;
            supplement = resolved.supplement();
            offer
        };
        let Some(offer) = offer else { return Ok(None) };
        // The supplement is based on this node's copy, and must not undo a later change.
        if version.is_some_and(|version| version > performance.stamp.version) {
            return Err(Refusal::Stale { version: performance.stamp.version }.into());
        }
        let version = version.or(Some(performance.stamp.version));
        *action = Action::UpdatePerformance { performance: id, version, offer };
        Ok(Some(Box::new(supplement)))
    }

    /// Submits a performance's command, and waits for the result to reach this node's catalog copy.
    #[compile_once]
    pub(crate) async fn submit_with_terms(
        &self,
        key: Option<RequestKey>,
        command: ActionRequest,
        supplement: Box<RecordSupplement>,
    ) -> Result<Result<Outcome, Refusal>, Failure> {
        let updated = if let Action::UpdatePerformance { performance, .. } = &command.action {
            Some(*performance)
        } else {
            None
        };
        let answer =
            self.replica.submit(key, Command::WithTerms { command: Box::new(command), supplement }).await?;
        if let (Some(id), Ok(Outcome::Updated { version })) = (updated, &answer) {
            let is_current = |catalog: &CatalogIndex| {
                catalog.performance_or_draft(id).is_none_or(|known| known.stamp.version >= *version)
            };
            self.replica.context().await_catalog(&is_current).await;
        } else if let Ok(outcome) = &answer {
            self.replica.context().await_catalog_update(outcome).await;
        }
        Ok(answer)
    }
}
