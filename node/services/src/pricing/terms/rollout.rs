//! Brings performances up to date with their layers.
//!
//! No progress is stored. A performance is outdated if resolving it gives other terms than it has, so any node can
//! show and resume an interrupted change. Each update is one paced command that expects the performance's version.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::future::try_join_all;
use futures_util::stream::FuturesUnordered;
use marquee_compile_once::compile_once;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{HallId, OrganizationId, PerformanceId};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::command::{Action, PerformanceOffer, Refusal};
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::terms::{PartialTerms, ResolvedTerms, Resolver, TermsRequest, TermsScope};
use marquee_state::catalog::validation::FieldFaults;
use marquee_state::organizations::{Grant, Permission};
use tokio::time::{Instant, timeout_at};

use super::layers::{authorize_scope, check_change, covers};
use super::{LayerChange, exceptions};
use crate::catalog::{CatalogWriter, WriteError};
use crate::{Problem, RequestContext};

/// The number of commands or queries in flight, and of performances that are resolved without yielding.
const BATCH_SIZE: usize = 128;
/// How long one request updates performances, so that it responds before its deadline.
const UPDATE_TIME_MAX: Duration = Duration::from_secs(5);

/// The effect of a change. The counts cover all unfinished performances at the caller's venues.
#[derive(Debug, Default)]
pub struct TermsReport {
    /// The layer's version after a saved change; otherwise 0.
    pub version: u64,
    /// The number of performances that this request has updated.
    pub updated: usize,
    /// The number that have yet to get their new terms. A worker updates them.
    pub pending: usize,
    /// The number whose new terms are invalid. They keep selling on their current terms.
    pub blocked: usize,
    /// One page of the pending and blocked performances, in creation order.
    pub performances: Vec<AffectedPerformance>,
    /// The cursor of the next page.
    pub next: Option<PerformanceId>,
}

/// A performance whose terms differ from the inherited ones.
#[derive(Debug)]
pub struct AffectedPerformance {
    /// The performance with its current terms.
    pub performance: Arc<Performance>,
    /// The current values of the fields that differ.
    pub before: PartialTerms,
    /// Their new values.
    pub after: PartialTerms,
    /// The reason why the performance is blocked.
    pub problem: Option<Problem>,
}

/// Selects the performances that a report lists.
#[derive(Debug, Clone, Copy)]
pub struct ReportPage {
    /// The previous page's [`TermsReport::next`].
    pub after: Option<PerformanceId>,
    /// The maximum number of performances.
    pub limit: usize,
    /// Whether to omit the pending performances.
    pub only_blocked: bool,
}

impl Default for ReportPage {
    fn default() -> Self {
        Self { after: None, limit: 50, only_blocked: false }
    }
}

/// Reports the performances that lack their inherited terms. The scope of a price list is the whole organization.
///
/// # Errors
/// If the caller may not view the scope, or a venue's group does not respond.
#[compile_once]
pub async fn outdated_performances(
    context: &RequestContext,
    organization: OrganizationId,
    scope: TermsScope,
    page: ReportPage,
) -> Result<TermsReport, Problem> {
    let grant = authorize_scope(context, Permission::View, organization, scope)?;
    let mut rollout = Rollout::plan(context, &grant, scope, None).await;
    rollout.check_sales().await?;
    Ok(rollout.report(page))
}

/// Updates the [outdated performances](outdated_performances) for a few seconds, without waiting for the worker.
///
/// # Errors
/// If the caller may not edit the scope.
#[compile_once]
pub async fn update_outdated(
    context: &RequestContext,
    organization: OrganizationId,
    scope: TermsScope,
) -> Result<TermsReport, Problem> {
    let grant = authorize_scope(context, Permission::EditCatalog, organization, scope)?;
    let mut rollout = Rollout::plan(context, &grant, scope, None).await;
    rollout.apply().await;
    Ok(rollout.report(ReportPage::default()))
}

/// Returns the updates of performances that a change would cause, optionally with those of its
/// [exceptions](super::preview_exceptions). There are none if the change would be rejected.
#[compile_once]
pub async fn planned_updates(
    context: &RequestContext,
    change: &LayerChange,
    includes_exceptions: bool,
) -> Vec<Action> {
    let Ok((grant, _current)) = check_change(context, change) else { return Vec::new() };
    let mut actions = Vec::new();
    for goal in [Some(Goal::Inherit), includes_exceptions.then_some(Goal::Include(change.scope))]
        .into_iter()
        .flatten()
    {
        let rollout = Rollout::plan_for(goal, context, &grant, change.scope, Some(change)).await;
        for (nth, id) in rollout.outdated.keys().enumerate() {
            if let Some(offer) = rollout.find_update(*id).and_then(|update| update.offer().ok()) {
                actions.push(Action::UpdatePerformance { performance: *id, version: None, offer });
            }
            if nth.is_multiple_of(BATCH_SIZE) {
                tokio::task::yield_now().await;
            }
        }
    }
    actions
}

/// The way in which a [`Rollout`] changes performances.
#[derive(Clone, Copy)]
pub(super) enum Goal {
    /// Gives them their inherited terms.
    Inherit,
    /// See [`exceptions::include`](crate::pricing::terms::exceptions::include).
    Include(TermsScope),
    /// Applies [`exceptions::simplify`](crate::pricing::terms::exceptions::simplify) in one hall, or in all.
    Simplify(Option<HallId>),
}

/// The outdated performances of one request, or of one round of the worker.
pub(super) struct Rollout {
    writer: CatalogWriter,
    goal: Goal,
    /// The change to assume, until it is stored.
    proposal: Option<LayerChange>,
    /// The performances that are left, each with the reason why it is blocked.
    outdated: BTreeMap<PerformanceId, Option<Problem>>,
    /// Those whose change is possible only without sales.
    need_no_sales: Vec<PerformanceId>,
    updated: usize,
}

struct Update {
    performance: Arc<Performance>,
    current: PartialTerms,
    resolved: ResolvedTerms,
}

impl Update {
    fn offer(&self) -> Result<PerformanceOffer, WriteError> {
        let mut faults = FieldFaults::default();
        let offer = self.resolved.to_offer(self.performance.schedule, &mut faults);
        offer.ok_or_else(|| WriteError::Invalid(faults.finish().err().unwrap_or_default()))
    }
}

impl Rollout {
    pub(super) async fn plan(
        context: &RequestContext,
        grant: &Grant,
        scope: TermsScope,
        proposal: Option<&LayerChange>,
    ) -> Self {
        Self::plan_for(Goal::Inherit, context, grant, scope, proposal).await
    }

    pub(super) async fn plan_for(
        goal: Goal,
        context: &RequestContext,
        grant: &Grant,
        scope: TermsScope,
        proposal: Option<&LayerChange>,
    ) -> Self {
        let mut rollout = Self::new(CatalogWriter::for_grant(context.replica(), grant), proposal, &[]).await;
        rollout.goal = goal;
        rollout.add_candidates(&find_candidates(context, grant, scope, goal)).await;
        rollout
    }

    pub(super) async fn new(
        writer: CatalogWriter,
        proposal: Option<&LayerChange>,
        candidates: &[PerformanceId],
    ) -> Self {
        let mut rollout = Self {
            writer,
            goal: Goal::Inherit,
            proposal: proposal.cloned(),
            outdated: BTreeMap::new(),
            need_no_sales: Vec::new(),
            updated: 0,
        };
        rollout.add_candidates(candidates).await;
        rollout
    }

    async fn add_candidates(&mut self, candidates: &[PerformanceId]) {
        for batch in candidates.chunks(BATCH_SIZE) {
            for id in batch {
                self.add_if_outdated(*id);
            }
            tokio::task::yield_now().await;
        }
    }

    fn add_if_outdated(&mut self, id: PerformanceId) {
        let Some(update) = self.find_update(id) else { return };
        let offer = update.offer();
        let sale = &update.performance.sale;
        if let Ok(offer) = &offer
            && (offer.currency != sale.currency || offer.keeping_concessions(&sale.concessions).is_none())
        {
            self.need_no_sales.push(id);
        }
        self.outdated.insert(id, offer.err().map(Problem::from));
    }

    /// Returns `None` if the performance is up to date, or has nothing to do with the proposed price list.
    fn find_update(&self, id: PerformanceId) -> Option<Update> {
        let replica = self.writer.replica();
        let catalog = replica.catalog_cache().read();
        let settings = replica.context().settings();
        let performance = Arc::clone(catalog.performance_or_draft(id)?);
        let request = TermsRequest::for_performance(&catalog, &performance)?;
        let mut resolver = Resolver::new(&catalog, &settings.cluster.selling);
        if let Some(change) = &self.proposal {
            let previous_list = resolver.price_list(&request);
            resolver = resolver.assuming(change.scope, change.layer.as_deref());
            if let TermsScope::List(list) = change.scope
                && previous_list != Some(list)
                && resolver.price_list(&request) != Some(list)
            {
                return None;
            }
        }
        let current = catalog.current_terms(&performance);
        let resolved = match self.goal {
            Goal::Inherit => Some(resolver.resolve(&request)).filter(|terms| terms.differs_from(&current)),
            Goal::Include(scope) => exceptions::include(&catalog, &resolver, &performance, scope),
            Goal::Simplify(Some(hall)) if hall != performance.hall => None,
            Goal::Simplify(_) => exceptions::simplify(&resolver, &request),
        }?;
        Some(Update { performance, current, resolved })
    }

    /// Predicts the ledger's refusals for a preview.
    pub(super) async fn check_sales(&mut self) -> Result<(), Problem> {
        for batch in self.need_no_sales.chunks(BATCH_SIZE) {
            let mut checks = Vec::new();
            for id in batch {
                checks.push(self.writer.has_orders(*id));
            }
            let answers = try_join_all(checks).await?;
            for (id, has_orders) in batch.iter().zip(answers) {
                let detail = "a performance with sales keeps its currency and its default ticket type";
                self.outdated.insert(*id, has_orders.then(|| Problem::invalid("/prices", detail)));
            }
            tokio::task::yield_now().await;
        }
        Ok(())
    }

    /// Updates performances from the stored layers, so that the later of two concurrent changes wins.
    pub(super) async fn apply(&mut self) {
        self.proposal = None;
        for (id, result) in self.update_until(Instant::now() + UPDATE_TIME_MAX).await {
            match result {
                Ok(()) => {
                    self.outdated.remove(&id);
                    self.updated += 1;
                }
                Err(error @ (WriteError::Failed(_) | WriteError::Refused(Refusal::Stale { .. }))) => {
                    tracing::debug!(%id, %error, "failed to update a performance's terms; it stays pending");
                }
                Err(error) => _ = self.outdated.insert(id, Some(error.into())),
            }
        }
    }

    async fn update_until(&self, deadline: Instant) -> Vec<(PerformanceId, Result<(), WriteError>)> {
        let mut waiting: Vec<PerformanceId> = self.outdated.keys().rev().copied().collect();
        let mut running = FuturesUnordered::new();
        let mut results = Vec::new();
        loop {
            while running.len() < BATCH_SIZE && Instant::now() < deadline {
                let Some(id) = waiting.pop() else { break };
                running.push(async move { (id, self.update(id).await) });
            }
            let Ok(Some(result)) = timeout_at(deadline, running.next()).await else { return results };
            results.push(result);
            // A blocked performance fails without waiting for anything.
            tokio::task::yield_now().await;
        }
    }

    async fn update(&self, id: PerformanceId) -> Result<(), WriteError> {
        let Some(update) = self.find_update(id) else { return Ok(()) };
        let version = Some(update.performance.stamp.version);
        let action = Action::UpdatePerformance { performance: id, version, offer: update.offer()? };
        let result = self.writer.write_with_terms(None, action, update.resolved.supplement()).await.map(drop);
        // A request and the worker can make the same update at the same time.
        if matches!(result, Err(WriteError::Refused(Refusal::Stale { .. }))) {
            let has_changed = |catalog: &CatalogIndex| {
                catalog.performance_or_draft(id).map(|known| known.stamp.version) != version
            };
            self.writer.replica().context().await_catalog(&has_changed).await;
            if self.find_update(id).is_none() {
                return Ok(());
            }
        }
        result
    }

    /// Returns a report without the list of performances.
    pub(super) fn counts(&self) -> TermsReport {
        let blocked = self.outdated.values().flatten().count();
        TermsReport {
            updated: self.updated,
            pending: self.outdated.len() - blocked,
            blocked,
            ..TermsReport::default()
        }
    }

    pub(super) fn report(mut self, page: ReportPage) -> TermsReport {
        let mut report = self.counts();
        for (id, problem) in std::mem::take(&mut self.outdated) {
            if Some(id) <= page.after || (page.only_blocked && problem.is_none()) {
                continue;
            }
            if report.performances.len() == page.limit {
                report.next = report.performances.last().map(|last| last.performance.id);
                break;
            }
            if let Some(Update { performance, current, resolved }) = self.find_update(id) {
                let before = current.changes_from(&resolved.terms);
                let after = resolved.terms.changes_from(&current);
                report.performances.push(AffectedPerformance { performance, before, after, problem });
            }
        }
        report
    }
}

fn find_candidates(
    context: &RequestContext,
    grant: &Grant,
    scope: TermsScope,
    goal: Goal,
) -> Vec<PerformanceId> {
    let now_ms = context.now_ms();
    let catalog = context.replica().catalog_cache().read();
    let unfinished: Vec<_> = if let TermsScope::Event(event) = scope {
        catalog.unfinished_event_schedule(event, now_ms).collect()
    } else if let TermsScope::Venue(venue) = scope {
        catalog.unfinished_at_venue(venue, now_ms).collect()
    } else {
        catalog.unfinished_organization_schedule(grant.organization, now_ms).collect()
    };
    // An event's prices can also be given to performances that inherit nothing.
    let takes_all = matches!(goal, Goal::Include(TermsScope::Event(_)));
    let candidates = unfinished.into_iter().filter(|performance| {
        (follows_layers(&catalog, performance, now_ms) || (takes_all && can_still_sell(performance, now_ms)))
            && covers(grant, performance.venue)
            && catalog
                .event_or_draft(performance.event)
                .is_some_and(|event| event.stamp.owner == grant.organization.owner())
    });
    candidates.map(|performance| performance.id).collect()
}

/// Returns whether a change of a layer still applies to the performance.
pub(super) fn follows_layers(catalog: &CatalogIndex, performance: &Performance, now_ms: u64) -> bool {
    can_still_sell(performance, now_ms)
        && catalog.performance_supplement(performance.id).inheritance.is_some()
}

fn can_still_sell(performance: &Performance, now_ms: u64) -> bool {
    performance.status == PerformanceStatus::Scheduled
        && performance.schedule.starts_at_ms.max(performance.schedule.sold_until_ms()) > now_ms
}
