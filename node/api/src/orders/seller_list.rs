//! The list of an organization's orders.

use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{Pagination, Query, encode_cursor};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::{BookingNumber, Order};
use marquee_services::orders::seller_list::{IMPORT_CHANNEL, OrderListParams, SellerOrders, channel_name};
use marquee_services::orders::view::OrderView;
use marquee_services::problem::Problem;
use marquee_views::references::MoneyBody;
use serde::Serialize;
use utoipa::ToSchema;

use crate::organizations::OrganizationRequest;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::ORGANIZATION_ORDERS, api_handler!(list_organization_orders))
}

/// An order in a seller's list. `GET /v1/bookings/{id}` returns its tickets and payments.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = SellerOrder)]
struct SellerOrderBody {
    /// Unique id of the order.
    id: String,
    /// The booking number on the tickets.
    number: String,
    /// The time of sale.
    placed_at: String,
    /// `awaiting_payment`, `lapsed`, `booked`, `declined`, `unfulfilled`, `cancelled` or `exchanged`.
    status: &'static str,
    /// `online`, `box_office`, `reseller` or `import`.
    channel: &'static str,
    /// The id of the event.
    event_id: String,
    /// The id of the performance.
    performance_id: String,
    /// The buyer's name. Empty if it is unknown or erased.
    name: String,
    /// The buyer's e-mail address. Empty if it is unknown or erased.
    email: String,
    /// The number of tickets that are not canceled, or the original number if all are.
    ticket_count: usize,
    /// The original total.
    total: MoneyBody,
    /// The amount that was or is being refunded.
    refunded: MoneyBody,
}

impl SellerOrderBody {
    fn new(order: &Order) -> Self {
        let view = OrderView::new(order);
        Self {
            id: order.id.to_string(),
            number: BookingNumber::from(order.id).to_string(),
            placed_at: format_timestamp(order.placed_at_ms),
            status: view.status,
            channel: if order.is_imported() { IMPORT_CHANNEL } else { channel_name(order.channel()) },
            event_id: order.event.to_string(),
            performance_id: order.performance.to_string(),
            name: order.buyer.name.clone(),
            email: order.buyer.email.clone(),
            ticket_count: view.ticket_count,
            total: MoneyBody::new(order.total, order.currency),
            refunded: MoneyBody::new(view.refunded, order.currency),
        }
    }
}

/// A page of a seller's orders.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = SellerOrderList)]
struct SellerOrderListBody {
    /// The orders of this page.
    items: Vec<SellerOrderBody>,
    /// The `cursor` of the next page; null on the last page.
    next: Option<String>,
    /// Whether orders may be missing, because a venue did not respond or older sales are still being indexed.
    is_partial: bool,
}

/// List an organization's orders
///
/// Returns the newest orders first; a search by name puts the closest matches first. It needs the permission to view
/// orders. A member or API key that is limited to venues gets only the orders there. Orders for gift cards and passes are left
/// out. A page can be short or empty and still have `next`.
#[utoipa::path(
    get, path = routes::ORGANIZATION_ORDERS.path, tag = "organizing",
    params(("id" = String, Path, description = "The organization"), OrderListParams, Pagination),
    responses((status = 200, description = "A page of orders", body = SellerOrderListBody)),
)]
async fn list_organization_orders(
    request: OrganizationRequest,
    Query(params): Query<OrderListParams>,
    pagination: Pagination,
) -> Result<axum::Json<SellerOrderListBody>, Problem> {
    let cursor = pagination.decode_cursor()?;
    let orders = SellerOrders::select(request.context, Some(request.record.id), &params)?;
    let page = orders.page(cursor, pagination.limit).await;
    Ok(axum::Json(SellerOrderListBody {
        items: page
            .orders
            .iter()
            .filter(|order| order.kind().is_admission())
            .map(SellerOrderBody::new)
            .collect(),
        next: page.next.and_then(encode_cursor),
        is_partial: !page.gaps.is_empty(),
    }))
}
