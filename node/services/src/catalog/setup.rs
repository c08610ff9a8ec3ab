//! Creates a performance together with its [`PerformanceSetup`], so that it is never on sale without it.

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::catalog::capacity::AreaChange;
use marquee_ledger::{PerformanceId, RequestKey};
use marquee_state::catalog::command::{Action, ActionRequest, Command, Outcome, PerformanceSetup, Refusal};
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::terms::RecordSupplement;
use marquee_state::organizations::{Permission, Resource};

use super::capacity::read_areas;
use super::scheduling::NewPerformance;
use super::step_keys::derive_key;
use super::{ActionSupplement, CatalogWriter, WriteError};
use crate::RequestContext;

impl CatalogWriter {
    /// Like [`write_with_terms`](Self::write_with_terms), for a `CreatePerformance`. The caller must have authorized
    /// `setup`.
    #[compile_once]
    pub(crate) async fn create_with_setup(
        &self,
        key: Option<RequestKey>,
        action: Action,
        supplement: RecordSupplement,
        setup: PerformanceSetup,
    ) -> Result<Outcome, WriteError> {
        let terms = Box::new(supplement);
        let supplement = if setup.is_empty() {
            ActionSupplement::Terms(terms)
        } else {
            ActionSupplement::Setup(terms, Box::new(setup))
        };
        self.execute(key, action, Some(supplement)).await
    }

    /// Gives an existing performance of this writer's organization the settings in `setup`.
    #[compile_once]
    pub(crate) async fn change_setup(
        &self,
        id: PerformanceId,
        setup: &PerformanceSetup,
    ) -> Result<(), WriteError> {
        // Unlike the catalog, the ledger checks no owner.
        let owner = Resource::Performance(id).organization(&self.replica.catalog_cache().read());
        let is_within_limit = self.grant.as_ref().is_none_or(|grant| {
            grant.is_within_venue_limit(&self.replica.catalog_cache().read(), Resource::Performance(id))
        });
        if !is_within_limit || (owner != Some(self.organization()) && !self.by.operator) {
            return Err(Refusal::NotYours.into());
        }
        Ok(self.submit_setup(None, id, setup).await??)
    }

    /// Submits the creation, and waits for the performance to reach this node's catalog copy.
    #[compile_once]
    pub(super) async fn submit_with_setup(
        &self,
        key: Option<RequestKey>,
        command: ActionRequest,
        supplement: Box<RecordSupplement>,
        setup: Box<PerformanceSetup>,
    ) -> Result<Result<Outcome, Refusal>, Failure> {
        let combined = Command::WithSetup {
            command: Box::new(command.clone()),
            supplement: supplement.clone(),
            setup: setup.clone(),
        };
        let answer = match self.replica.submit(key, combined).await {
            Err(Failure::TooNew { .. }) => None,
            result => Some(result?),
        };
        if let Some(answer) = answer {
            if let Ok(outcome) = &answer {
                self.replica.context().await_catalog_update(outcome).await;
            }
            return Ok(answer);
        }
        // Until the upgrade to feature level 23 is complete, the setup needs its own commands.
        let answer = self.submit_with_terms(key, command, supplement).await?;
        let Some(id) = answer.as_ref().ok().and_then(created_performance) else { return Ok(answer) };
        Ok(self.submit_setup(key, id, &setup).await?.and(answer))
    }

    async fn submit_setup(
        &self,
        key: Option<RequestKey>,
        id: PerformanceId,
        setup: &PerformanceSetup,
    ) -> Result<Result<(), Refusal>, Failure> {
        for (nth, command) in (0_u128..).zip(setup.to_commands(id)) {
            if let Err(refusal) = self.replica.submit(derive_key(key, [id.0, nth, 3]), command).await?.result
            {
                return Ok(Err(Refusal::Sale(refusal)));
            }
        }
        Ok(Ok(()))
    }
}

/// Returns the setup that gives `new` the own capacities of `model`, and its withheld tickets, including those that
/// comps have taken.
#[compile_once]
pub(super) async fn copy_capacity(
    context: &RequestContext,
    model: &Performance,
    new: &NewPerformance,
) -> Result<PerformanceSetup, Failure> {
    let counts = read_areas(context, model).await?;
    let replica = context.replica();
    let hall = replica.catalog_cache().read().hall(new.hall).cloned();
    let Some(hall) = hall.filter(|_hall| !counts.is_empty()) else { return Ok(PerformanceSetup::default()) };
    let version = new.offer.seat_map_version.unwrap_or_else(|| hall.latest_map_version());
    let Some(map) = replica.seat_map(hall.id, version)? else { return Ok(PerformanceSetup::default()) };
    // A guest in a shared hall must not admit more people than the host does.
    let owns_hall = context.is_allowed(Permission::EditCatalog, Resource::Hall(hall.id));
    let mut areas = Vec::new();
    for (index, target) in (0..=u16::MAX).zip(&map.areas) {
        let Some((_area, count)) = counts.iter().find(|(area, _count)| area.key == target.key) else {
            continue;
        };
        let is_kept = count.is_overridden && (owns_hall || count.capacity <= target.capacity);
        let capacity = is_kept.then_some(count.capacity);
        let withheld = count.withheld_with_comps().min(capacity.unwrap_or(target.capacity));
        if is_kept || withheld > 0 {
            areas.push(AreaChange::new(index, capacity, Some(withheld)));
        }
    }
    Ok(PerformanceSetup::for_areas(version, areas))
}

pub(super) fn created_performance(outcome: &Outcome) -> Option<PerformanceId> {
    if let Outcome::Created(entities) = outcome { entities.first()?.performance() } else { None }
}
