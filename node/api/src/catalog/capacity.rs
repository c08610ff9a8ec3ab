//! The capacity and the withheld tickets of general admission areas, for one performance or many.

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_http::extract::{Id, IdempotencyKey, Json};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::catalog::capacity::CAPACITY_MAX;
use marquee_ledger::{EventId, HallId, PerformanceId};
use marquee_services::RequestContext;
use marquee_services::catalog::capacity;
use marquee_services::catalog::capacity::AreaEdit;
use marquee_services::problem::Problem;
use marquee_state::catalog::entity::Performance;
use marquee_state::organizations::{Permission, Resource};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::constraints::constraints;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::PERFORMANCE_CAPACITY, api_handler!(read_capacity))
        .api_route(&routes::PERFORMANCE_CAPACITY_PATCH, api_handler!(change_capacity))
        .api_route(&routes::EVENT_CAPACITY_PATCH, api_handler!(change_event_capacity))
}

/// New numbers for a general admission area. An omitted number stays as it is.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct CapacityForm {
    /// The area's key. Optional if the hall has only one area.
    #[schema(example = "floor")]
    area: Option<String>,
    /// The number of people that the area admits, including those with comps.
    #[schema(example = 600)]
    capacity: Option<u32>,
    /// The number of unsold tickets to keep off sale for comps.
    #[schema(example = 20)]
    withheld: Option<u32>,
}

constraints!(CapacityForm {
    capacity: number_range(1..=CAPACITY_MAX),
    withheld: number_range(0..=CAPACITY_MAX)
});

/// New numbers for a general admission area at many performances. An omitted number stays as it is.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct EventCapacityForm {
    /// The performances. Defaults to all upcoming ones that the caller may edit.
    #[schema(value_type = Option<Vec<String>>)]
    performance_ids: Option<BTreeSet<PerformanceId>>,
    /// Limits the change to the performances in this hall.
    #[schema(value_type = Option<String>)]
    hall_id: Option<HallId>,
    /// The area's key. Optional if each hall has at most one area. Performances without the area are skipped.
    #[schema(example = "floor")]
    area: Option<String>,
    /// The number of people that the area admits, including those with comps.
    #[schema(example = 60)]
    capacity: Option<u32>,
    /// The number of unsold tickets to keep off sale for comps.
    #[schema(example = 2)]
    withheld: Option<u32>,
}

constraints!(EventCapacityForm {
    capacity: number_range(1..=CAPACITY_MAX),
    withheld: number_range(0..=CAPACITY_MAX),
    hall_id: prefixed_id(HallId::PREFIX),
    performance_ids: array_of(0..=capacity::PERFORMANCES_MAX, prefixed_id(PerformanceId::PREFIX))
});

/// The general admission areas of a performance.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = PerformanceCapacity)]
struct CapacityBody {
    /// The areas, in the order of the seat map.
    areas: Vec<AreaCapacity>,
}

/// The tickets of one area. `sold`, `held`, `withheld` and `free` add up to `capacity`.
#[derive(Debug, Serialize, ToSchema)]
struct AreaCapacity {
    /// The area's key in the seat map.
    key: String,
    /// The area's name.
    name: String,
    /// The capacity at this performance.
    capacity: u32,
    /// The capacity in the performance's version of the seat map.
    default_capacity: u32,
    /// Sold tickets and comps.
    sold: u32,
    /// Tickets in holds and reservations.
    held: u32,
    /// Tickets that only comps can take.
    withheld: u32,
    /// Tickets that are for sale.
    free: u32,
}

/// The result of a change to many performances.
#[derive(Debug, Serialize, ToSchema)]
struct EventCapacityResult {
    /// The number of performances that now have the requested numbers.
    performances: usize,
}

/// Get a performance's capacity
///
/// Lists the general admission areas with their sold, held, withheld and free tickets.
#[utoipa::path(
    get, operation_id = "read_capacity", path = routes::PERFORMANCE_CAPACITY.path, tag = "organizing",
    params(("id" = String, Path, description = "The performance's id")),
    responses((status = 200, description = "The areas", body = CapacityBody)),
)]
async fn read_capacity(
    Id(id): Id<PerformanceId>,
    context: RequestContext,
) -> Result<axum::Json<CapacityBody>, Problem> {
    let performance = find_performance(&context, id)?;
    context.authorize(Permission::View, Resource::Performance(id))?;
    capacity_body(&context, &performance).await
}

/// Change a performance's capacity
///
/// Sets an area's capacity or withheld tickets for this performance only. The hall and the seat map version do not
/// change. Tickets that become free go to the waiting list first.
#[utoipa::path(
    patch, operation_id = "change_capacity", path = routes::PERFORMANCE_CAPACITY_PATCH.path, tag = "organizing",
    request_body = CapacityForm,
    params(("id" = String, Path, description = "The performance's id")),
    responses((status = 200, description = "The areas after the change", body = CapacityBody)),
)]
async fn change_capacity(
    Id(id): Id<PerformanceId>,
    context: RequestContext,
    key: IdempotencyKey,
    Json(form): Json<CapacityForm>,
) -> Result<axum::Json<CapacityBody>, Problem> {
    let performances = [find_performance(&context, id)?];
    let edit = AreaEdit::new(form.area, form.capacity, form.withheld);
    capacity::change_capacity(&context, key.key(), &performances, vec![edit]).await?;
    capacity_body(&context, &performances[0]).await
}

/// Change the capacity of many performances
///
/// Checks all performances, at most 10,000, before it changes any. If the request fails after that, repeat it.
#[utoipa::path(
    patch, operation_id = "change_event_capacity", path = routes::EVENT_CAPACITY_PATCH.path, tag = "organizing",
    request_body = EventCapacityForm,
    params(("id" = String, Path, description = "The event's id")),
    responses((status = 200, description = "All performances have the new numbers", body = EventCapacityResult)),
)]
async fn change_event_capacity(
    Id(event): Id<EventId>,
    context: RequestContext,
    key: IdempotencyKey,
    Json(form): Json<EventCapacityForm>,
) -> Result<axum::Json<EventCapacityResult>, Problem> {
    let mut performances = if let Some(ids) = form.performance_ids {
        let of_event = |id: PerformanceId| {
            let found = context.selling().performance_or_draft(id).filter(|found| found.event == event);
            found.ok_or_else(|| {
                Problem::invalid("/performance_ids", &format!("{id} is not a performance of the event"))
            })
        };
        ids.into_iter().map(of_event).collect::<Result<Vec<_>, _>>()?
    } else {
        let upcoming = context
            .replica()
            .catalog_cache()
            .read()
            .upcoming_for_event(event, context.now_ms())
            .cloned()
            .collect();
        capacity::editable_performances(&context, upcoming)
    };
    performances.retain(|performance| form.hall_id.is_none_or(|hall| hall == performance.hall));
    let edit = AreaEdit::new(form.area, form.capacity, form.withheld);
    let count = capacity::change_capacity(&context, key.key(), &performances, vec![edit]).await?;
    Ok(axum::Json(EventCapacityResult { performances: count }))
}

fn find_performance(context: &RequestContext, id: PerformanceId) -> Result<Arc<Performance>, Problem> {
    let found = context.selling().performance_or_draft(id).filter(|found| !found.is_undated());
    found.ok_or_else(|| Problem::not_found("performance"))
}

async fn capacity_body(
    context: &RequestContext,
    performance: &Performance,
) -> Result<axum::Json<CapacityBody>, Problem> {
    let areas =
        capacity::read_areas(context, performance).await?.into_iter().map(|(area, count)| AreaCapacity {
            key: area.key,
            name: area.name,
            capacity: count.capacity,
            default_capacity: area.capacity,
            sold: count.booked,
            held: count.held,
            withheld: count.withheld,
            free: count.free(),
        });
    Ok(axum::Json(CapacityBody { areas: areas.collect() }))
}
