//! The use cases of a performance's own [capacity and withheld tickets](marquee_ledger::catalog::capacity).

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::future::{join_all, try_join_all};
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_formats::timestamps::format_local_time;
use marquee_ledger::catalog::capacity::{AreaChange, CAPACITY_MAX, CapacityChange, CapacityRefusal};
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::plural::counted;
use marquee_ledger::store::tables::AreaCount;
use marquee_ledger::{Command, PerformanceId, Refusal, RequestKey};
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::seat_map::StandingArea;
use marquee_state::organizations::{Capability, Permission, Resource};
use marquee_state::partition::Partition;

use crate::catalog::step_keys::derive_key;
use crate::reports::figures::MAX_PERFORMANCES_PER_QUERY;
use crate::reports::queries::sales::{Inventory, InventoryQuery};
use crate::{Problem, RequestContext, kinds};

/// Maximum number of performances in one change. A larger one is rejected.
pub const PERFORMANCES_MAX: usize = 10_000;
/// Maximum number of commands in flight. The Raft leader paces and batches them.
const IN_FLIGHT_MAX: usize = 128;
/// Maximum number of performances that a rejection names.
const NAMED_MAX: usize = 5;

/// New numbers for a general admission area. `None` keeps each performance's current number.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AreaEdit {
    key: Option<String>,
    capacity: Option<u32>,
    withheld: Option<u32>,
}

/// An authorized change that every performance can take, as of its check.
pub struct CapacityPlan {
    /// The number of performances that have an edited area.
    count: usize,
    /// The changes of those whose numbers differ.
    changes: Vec<(Arc<Performance>, CapacityChange)>,
    edits: Vec<AreaEdit>,
}

impl AreaEdit {
    /// Describes the area with this key. Without a key, the hall must have only one area.
    #[must_use]
    pub const fn new(key: Option<String>, capacity: Option<u32>, withheld: Option<u32>) -> Self {
        Self { key, capacity, withheld }
    }

    /// Returns the name by which errors refer to a field of the nth edit of a request.
    #[must_use]
    pub fn field_name(field: &str, nth: usize) -> String {
        if nth == 0 { field.to_owned() } else { format!("{field}-{nth}") }
    }

    fn find_area(&self, areas: &[StandingArea]) -> Result<Option<u16>, Problem> {
        if self.key.is_none() && areas.len() > 1 {
            return Err(Problem::invalid("/area", "is required, because the hall has several areas"));
        }
        let is_wanted = |area: &StandingArea| self.key.as_ref().is_none_or(|key| *key == area.key);
        Ok(areas.iter().position(is_wanted).and_then(|index| u16::try_from(index).ok()))
    }
}

/// Checks and applies a change, and returns the number of performances that now have the new numbers.
///
/// # Errors
/// See [`CapacityPlan::check`] and [`CapacityPlan::apply`].
#[compile_once]
pub async fn change_capacity(
    context: &RequestContext,
    key: Option<RequestKey>,
    performances: &[Arc<Performance>],
    edits: Vec<AreaEdit>,
) -> Result<usize, Problem> {
    CapacityPlan::check(context, performances, edits).await?.apply(context, key).await
}

/// Returns those of the performances that are scheduled, and that the caller may edit.
#[must_use]
pub fn editable_performances(
    context: &RequestContext,
    mut all: Vec<Arc<Performance>>,
) -> Vec<Arc<Performance>> {
    all.retain(|performance| {
        performance.status == PerformanceStatus::Scheduled
            && context.is_allowed(Permission::EditCatalog, Resource::Performance(performance.id))
    });
    all
}

/// Returns a performance's areas with their current counts, without checking any permission.
///
/// # Errors
/// If the venue's leader does not respond.
#[compile_once]
pub async fn read_areas(
    context: &RequestContext,
    performance: &Performance,
) -> Result<Vec<(StandingArea, AreaCount)>, Failure> {
    let map = context.selling().seat_map(performance)?;
    if map.map.areas.is_empty() {
        return Ok(Vec::new());
    }
    let inventories = fetch_inventories(context.replica(), &[performance.id]).await?;
    let counts = inventories.values().flat_map(Inventory::area_counts).copied();
    Ok(map.map.areas.iter().cloned().zip(counts).collect())
}

/// Reads the counts of performances from their venues' leaders, without checking any permission. The result omits
/// unknown performances.
///
/// # Errors
/// If a leader does not respond.
#[compile_once]
pub async fn fetch_inventories(
    replica: &Replica,
    ids: &[PerformanceId],
) -> Result<BTreeMap<PerformanceId, Inventory>, Failure> {
    let mut ids = ids.to_vec();
    ids.sort_by_key(|id| id.partition());
    let mut queries = Vec::new();
    for of_venue in ids.chunk_by(|one, other| one.partition() == other.partition()) {
        for batch in of_venue.chunks(MAX_PERFORMANCES_PER_QUERY) {
            let venue = Partition::Venue(batch[0].partition());
            queries.push(replica.context().query_owner(
                replica.id(),
                venue,
                InventoryQuery::new(batch.to_vec()),
            ));
        }
    }
    let answers = try_join_all(queries).await?;
    let all = ids.into_iter().zip(answers.into_iter().flatten());
    Ok(all.filter_map(|(id, inventory)| Some((id, inventory?))).collect())
}

/// Reads the area counts of those performances whose venue has no replica on this node, without checking any
/// permission. The result omits the venues that do not respond, so that an export works during an outage.
#[compile_once]
pub async fn fetch_remote_area_counts(
    replica: &Replica,
    performances: &[Arc<Performance>],
) -> BTreeMap<PerformanceId, Vec<AreaCount>> {
    let mut by_venue: BTreeMap<u32, Vec<PerformanceId>> = BTreeMap::new();
    for performance in performances {
        let hall = replica.catalog_cache().read().hall(performance.hall).cloned();
        let summary = hall.as_ref().and_then(|hall| hall.map_summary(performance.seat_map_version));
        if summary.is_some_and(|summary| summary.standing > 0) {
            by_venue.entry(performance.id.partition()).or_default().push(performance.id);
        }
    }
    by_venue.retain(|venue, _ids| replica.replica_for(Partition::Venue(*venue)).is_none());
    let mut reads = Vec::new();
    for ids in by_venue.values() {
        reads.push(fetch_inventories(replica, ids));
    }
    let results = join_all(reads).await;
    let mut counts = BTreeMap::new();
    for (venue, result) in by_venue.keys().zip(results) {
        match result {
            Ok(inventories) => {
                for (id, inventory) in inventories {
                    counts.insert(id, inventory.area_counts().to_vec());
                }
            }
            Err(error) => {
                tracing::warn!(venue, %error, "failed to read a venue's capacities; exporting without them")
            }
        }
    }
    counts
}

impl CapacityPlan {
    /// Checks a change of all `performances` against their sales, and writes nothing. It skips those that have none of
    /// the edited areas.
    ///
    /// # Errors
    /// If the caller may not make the change, or a performance cannot take it. The error then names the fullest ones.
    #[compile_once]
    pub async fn check(
        context: &RequestContext,
        performances: &[Arc<Performance>],
        edits: Vec<AreaEdit>,
    ) -> Result<Self, Problem> {
        if performances.len() > PERFORMANCES_MAX {
            let detail = format!(
                "{} exceed the limit of {PERFORMANCES_MAX}",
                counted(performances.len(), "performance", "performances")
            );
            return Err(Problem::invalid("", &detail));
        }
        let mut wanted = Vec::new();
        for performance in performances {
            let change = resolve_edits(context, performance, &edits)?;
            if !change.areas.is_empty() {
                wanted.push((Arc::clone(performance), change));
            }
        }
        if wanted.is_empty() && !performances.is_empty() {
            return Err(Problem::invalid("/area", "must be a general admission area of the performances"));
        }
        let replica = context.replica();
        let ids: Vec<PerformanceId> = wanted.iter().map(|(performance, _change)| performance.id).collect();
        let inventories = fetch_inventories(replica, &ids).await?;
        let mut plan = Self { count: wanted.len(), changes: Vec::new(), edits };
        let mut refused = Vec::new();
        for (performance, change) in wanted {
            let inventory =
                inventories.get(&performance.id).ok_or_else(|| Problem::not_found("performance"))?;
            let counts = inventory.area_counts();
            match change.apply_to(counts) {
                Ok(changed) if changed == counts => {}
                Ok(_changed) => plan.changes.push((performance, change)),
                Err(refusal) => refused.push((Reverse(taken_tickets(counts)), performance, refusal)),
            }
        }
        if refused.is_empty() {
            return Ok(plan);
        }
        refused.sort_by_key(|(taken, performance, _refusal)| (*taken, performance.schedule.starts_at_ms));
        let mut problem = Problem::new(kinds::INVALID);
        for (_taken, performance, refusal) in refused.iter().take(NAMED_MAX) {
            problem = plan.add_refusal(problem, context, performance, *refusal)?;
        }
        Err(problem)
    }

    /// Writes the change, and returns the number of performances that now have the new numbers.
    ///
    /// # Errors
    /// If a leader does not respond, or a sale since the check prevents a change. Other performances may then have
    /// changed, and repeating the request completes it.
    #[compile_once]
    pub async fn apply(&self, context: &RequestContext, key: Option<RequestKey>) -> Result<usize, Problem> {
        for batch in self.changes.chunks(IN_FLIGHT_MAX) {
            let mut writes = Vec::new();
            for (performance, change) in batch {
                let command = Command::SetCapacity(Box::new(change.clone()));
                writes.push(context.replica().submit(derive_key(key, [performance.id.0, 0, 2]), command));
            }
            for ((performance, _change), answer) in batch.iter().zip(join_all(writes).await) {
                match answer?.result {
                    Ok(_done) => {}
                    Err(Refusal::Capacity(refusal)) => {
                        return Err(self.add_refusal(
                            Problem::new(kinds::INVALID),
                            context,
                            performance,
                            refusal,
                        )?);
                    }
                    Err(other) => return Err(other.into()),
                }
            }
        }
        Ok(self.count)
    }

    /// Adds a field error that names the performance and its number.
    fn add_refusal(
        &self,
        problem: Problem,
        context: &RequestContext,
        performance: &Performance,
        refusal: CapacityRefusal,
    ) -> Result<Problem, Problem> {
        let zone = context.replica().catalog_cache().read().time_zone(performance.venue);
        let start = format_local_time(performance.schedule.starts_at_ms, &zone).replace('T', " ");
        let minute = start.get(.."2027-03-18 19:30".len()).unwrap_or(&start);
        let when = format!("{minute} ({})", zone.iana_name().unwrap_or("UTC"));
        #[allow(clippy::wildcard_enum_match_arm, reason = "the enum is not exhaustive")]
        let (field, area, detail) = match refusal {
            CapacityRefusal::BelowTaken { area, taken } => (
                "capacity",
                area,
                format!("must be at least {taken}, the number of sold and held tickets for {when}"),
            ),
            CapacityRefusal::TooManyWithheld { area, max } => {
                ("withheld", area, format!("must not exceed the {max} tickets that would be left for {when}"))
            }
            // `resolve_edits` has checked the other rules, so the seat map has changed since.
            _ => return Err(Problem::new(kinds::PRECONDITION_FAILED)),
        };
        let map = context.selling().seat_map(performance)?;
        let is_cause =
            |edit: &AreaEdit| edit.find_area(&map.map.areas).is_ok_and(|found| found == Some(area));
        let nth = self.edits.iter().position(is_cause).unwrap_or(0);
        Ok(problem.with_field_error(format!("/{}", AreaEdit::field_name(field, nth)), detail))
    }
}

/// Authorizes the edits for one performance, and finds their areas in its seat map.
fn resolve_edits(
    context: &RequestContext,
    performance: &Performance,
    edits: &[AreaEdit],
) -> Result<CapacityChange, Problem> {
    let grant = context.authorize(Permission::EditCatalog, Resource::Performance(performance.id))?;
    context.require_capability(Capability::SetUp, grant.organization)?;
    if performance.status != PerformanceStatus::Scheduled {
        return Err(Refusal::PerformanceCancelled.into());
    }
    let map = context.selling().seat_map(performance)?;
    let mut areas = Vec::new();
    for (nth, edit) in edits.iter().enumerate() {
        let Some(area) = edit.find_area(&map.map.areas)? else { continue };
        // A guest in a shared hall must not admit more people than the host does.
        let owns_hall = context.is_allowed(Permission::EditCatalog, Resource::Hall(performance.hall));
        let max = if owns_hall { CAPACITY_MAX } else { map.map.areas[usize::from(area)].capacity };
        if edit.capacity.is_some_and(|capacity| !(1..=max).contains(&capacity)) {
            let pointer = format!("/{}", AreaEdit::field_name("capacity", nth));
            return Err(Problem::invalid(&pointer, &format!("must be between 1 and {max}")));
        }
        areas.push(AreaChange::new(area, edit.capacity, edit.withheld));
    }
    Ok(CapacityChange::new(performance.id, performance.seat_map_version, areas))
}

fn taken_tickets(counts: &[AreaCount]) -> u32 {
    counts.iter().map(|count| count.taken()).sum()
}
