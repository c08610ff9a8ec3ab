//! Routes for a branch (an outlet or reseller) to list, sell and return its allotted seats. They work while
//! the venue's leader is unreachable.

use axum::extract::State;
use axum::http::StatusCode;
use marquee_http::extract::{Id, IdempotencyKey, Json, PagedList, Query};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::{AllotmentId, OrderId, PerformanceId};
use marquee_services::RequestContext;
use marquee_services::box_office::allotments;
use marquee_services::box_office::allotments::UnsoldSeats;
use marquee_services::problem::Problem;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::bookings::OfficeBooking;
use super::fields::RequestLanguage;
use super::staff::OfficePathId;
use super::tills::SaleForm;
use crate::constraints::constraints;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::BRANCH_STOCK, api_handler!(list_stock))
        .api_route(&routes::BRANCH_RELINQUISHMENTS, api_handler!(return_allotment))
        .api_route(&routes::BRANCH_SALES, api_handler!(sell_as_reseller))
        .api_route(&routes::BRANCH_VOIDS, api_handler!(void_reseller_sale))
}

/// The unsold seats of an allotment.
#[derive(Debug, Serialize, ToSchema)]
struct BranchStock {
    #[schema(value_type = String)]
    allotment_id: AllotmentId,
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    /// Number of unsold seats.
    free: usize,
    /// The seats, best rows first. Listed only if `performance_id` was given.
    seats: Vec<StockSeat>,
}

/// A seat that a branch can sell.
#[derive(Debug, Serialize, ToSchema)]
struct StockSeat {
    id: String,
    section: String,
    row: String,
    /// The table number, if the seat is at a table.
    table: Option<String>,
    number: String,
    /// The price category's key.
    price_category: String,
    /// Whether the seat is adjacent to the previous one in this list.
    is_beside: bool,
    restricted_view: bool,
    /// `wheelchair` for a wheelchair space, or `companion` for a companion seat. Otherwise omitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    seat_kind: Option<&'static str>,
    /// Proportional to the squared distance from the hall's focal point; null without one. Lower is better.
    remoteness: Option<u32>,
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct StockQuery {
    /// Only this performance's stock, with its seats listed.
    #[param(value_type = Option<String>)]
    performance_id: Option<PerformanceId>,
}

/// The allotment to return.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = RelinquishmentForm)]
struct ReturnAllotmentForm {
    #[schema(value_type = String)]
    allotment_id: AllotmentId,
}

constraints!(ReturnAllotmentForm { allotment_id: prefixed_id(AllotmentId::PREFIX) });

/// The reseller sale to void.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = VoidForm)]
struct VoidSaleForm {
    #[schema(value_type = String)]
    booking_id: OrderId,
}

constraints!(VoidSaleForm { booking_id: prefixed_id(OrderId::PREFIX) });

/// List a branch's unsold seats
#[utoipa::path(
    get, operation_id = "list_branch_stock", path = routes::BRANCH_STOCK.path, tag = "box office",
    params(("id" = String, Path, description = "The box office's id, or a venue's id for its own box office"), StockQuery),
    responses((status = 200, description = "Stock by allotment. One sale can use seats of only one allotment", body = PagedList<BranchStock>)),
)]
async fn list_stock(
    Id(OfficePathId(branch)): Id<OfficePathId>,
    context: RequestContext,
    Query(of): Query<StockQuery>,
) -> Result<axum::Json<PagedList<BranchStock>>, Problem> {
    let (stock, seating) = allotments::list_stock(&context, branch, of.performance_id)?;
    let mut items = Vec::new();
    for UnsoldSeats { allotment: allotment_id, performance: performance_id, seats: lots } in stock {
        let seats = lots.iter().enumerate().filter_map(|(nth, lot)| {
            let map = &seating.as_ref()?.map;
            let label = map.seat(lot.seat)?;
            Some(StockSeat {
                id: map.id_prefix().seat_id(lot.seat).to_string(),
                section: label.section.to_owned(),
                row: label.row.to_owned(),
                table: label.table.map(str::to_owned),
                restricted_view: label.flags.is_restricted(),
                seat_kind: label.kind_name(),
                remoteness: map.map.squared_focal_distance(lot.seat as usize),
                number: label.number.to_owned(),
                price_category: map.category(lot.category).to_owned(),
                is_beside: !lot.apart && nth > 0 && lots[nth - 1].seat + 1 == lot.seat,
            })
        });
        items.push(BranchStock { allotment_id, performance_id, free: lots.len(), seats: seats.collect() });
    }
    Ok(axum::Json(PagedList::new(items, None::<()>)))
}

/// Return an allotment
///
/// The branch stops selling the seats permanently. The venue sells them again once it has been notified and
/// the branch's pending card payments are settled or voided.
#[utoipa::path(
    post, operation_id = "return_allotment", path = routes::BRANCH_RELINQUISHMENTS.path, tag = "box office", request_body = ReturnAllotmentForm,
    params(("id" = String, Path, description = "The box office's id, or a venue's id for its own box office")),
    responses((status = 204, description = "The allotment was released")),
)]
async fn return_allotment(
    Id(OfficePathId(branch)): Id<OfficePathId>,
    context: RequestContext,
    Json(form): Json<ReturnAllotmentForm>,
) -> Result<StatusCode, Problem> {
    allotments::give_back(&context, branch, form.allotment_id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Sell as a reseller
///
/// The reseller collects the payment and owes the venue the ticket prices. Send an `Idempotency-Key`.
#[utoipa::path(
    post, operation_id = "sell_as_reseller", path = routes::BRANCH_SALES.path, tag = "box office", request_body = SaleForm,
    params(("id" = String, Path, description = "The box office's id, or a venue's id for its own box office")),
    responses((status = 201, description = "The booking, with its codes", body = OfficeBooking)),
)]
async fn sell_as_reseller(
    State(app): State<App>,
    Id(OfficePathId(branch)): Id<OfficePathId>,
    context: RequestContext,
    RequestLanguage(texts): RequestLanguage,
    key: IdempotencyKey,
    Json(form): Json<SaleForm>,
) -> Result<(StatusCode, axum::Json<OfficeBooking>), Problem> {
    let order = allotments::resell(&context, key.key(), branch, form.to_sale(&app, &key, texts)).await?;
    Ok((StatusCode::CREATED, axum::Json(OfficeBooking::new(&app, order, texts)?)))
}

/// Void a reseller's sale
///
/// Possible until the allotment is returned. The seats go back to the venue.
#[utoipa::path(
    post, operation_id = "void_resale", path = routes::BRANCH_VOIDS.path, tag = "box office", request_body = VoidSaleForm,
    params(("id" = String, Path, description = "The box office's id, or a venue's id for its own box office")),
    responses((status = 204, description = "Voided; the tickets are cancelled once the venue is notified")),
)]
async fn void_reseller_sale(
    Id(OfficePathId(branch)): Id<OfficePathId>,
    context: RequestContext,
    key: IdempotencyKey,
    Json(form): Json<VoidSaleForm>,
) -> Result<StatusCode, Problem> {
    allotments::void_resale(&context, key.key(), branch, form.booking_id).await?;
    Ok(StatusCode::NO_CONTENT)
}
