//! Holds: seats reserved for a limited time while a buyer checks out.

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::IntoResponse;
use marquee_ledger::checkout::{HoldOptions, Repricing};
use marquee_ledger::command::{HoldRequest, PlacedHold, PricedSeat, SeatOrArea, Secret};
use marquee_ledger::pricing::PricingRefusal;
use marquee_ledger::{Currency, Hold, HoldId, Money, OrderId, PerformanceId};
use marquee_services::RequestContext;
use marquee_services::selling::use_cases;
use serde::{Deserialize, Deserializer, Serialize};
use utoipa::ToSchema;

use crate::api::created::created_response;
use crate::api::references::MoneyBody;
use crate::api::timestamps::format_timestamp;
use crate::extract::{Id, IdempotencyKey, Json};
use crate::problem::Problem;
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::selling::checkout_input::{AddOnChoice, merge_options};
use crate::selling::exchanges::ExchangeBody;
use crate::selling::lines::{OrderLineBody, PriceBreakdown, TaxTotalBody};
use crate::selling::queue::pass_from;
use crate::selling::selection::{
    AreaTicketsRequest, BestAvailableRequest, SeatRequest, SeatRequestSchema, SeatResolver, SeatSelectionBody,
};
use crate::{App, routes, selling::guest_tokens};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::PERFORMANCE_HOLDS, routes!(create_hold))
        .api_route(&routes::HOLD, routes!(read_hold))
        .api_route(&routes::HOLD_PATCH, routes!(change_hold))
        .api_route(&routes::HOLD_DELETE, routes!(release_hold))
        .api_route(&routes::HOLD_EXTENSION, routes!(extend_hold))
}

/// The seats to hold, and the choices that change their price. Specify exactly one of `seats`, `best_available` and
/// `areas`.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct HoldForm {
    /// Specific seats, all or none.
    #[schema(value_type = Option<Vec<SeatRequestSchema>>)]
    seats: Option<Vec<SeatRequest>>,
    /// The best available adjacent seats.
    best_available: Option<BestAvailableRequest>,
    /// General-admission tickets.
    areas: Option<Vec<AreaTicketsRequest>>,
    /// A promo or presale code, in any letter case.
    promo_code: Option<String>,
    /// Add-ons that the performance offers.
    add_ons: Option<Vec<AddOnChoice>>,
    /// A donation in minor units, if the performance accepts donations.
    donation: Option<i64>,
}

/// Changes to a hold. Omitted fields keep their values.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct HoldPatch {
    /// One concession key for each entry of the hold's `seats` or `areas`, in the same order.
    concessions: Option<Vec<String>>,
    /// A promo or presale code, in any letter case. Null or an empty string removes the code.
    #[serde(default, deserialize_with = "null_as_empty")]
    promo_code: Option<String>,
    /// Replaces all add-ons. Null or an empty list removes them.
    #[serde(default, deserialize_with = "null_as_empty")]
    add_ons: Option<Vec<AddOnChoice>>,
    /// The donation in minor units. Null or 0 removes it.
    #[serde(default, deserialize_with = "null_as_empty")]
    donation: Option<i64>,
}

/// A hold.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Hold)]
pub(crate) struct HoldBody<'a> {
    /// Unique id of the hold.
    #[schema(value_type = String, example = "hld_01kc0000000000000000000000")]
    id: HoldId,
    /// Access token for the hold. Store it for later requests.
    token: String,
    /// The performance.
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    /// The held numbered seats.
    seats: Vec<HeldSeatBody<'a>>,
    /// The held general-admission tickets, one entry each.
    areas: Vec<HeldAreaBody<'a>>,
    /// Expiry time.
    expires_at: String,
    /// The amount that the buyer will pay.
    total: MoneyBody,
    /// The total without tax. Null if the tax is not recorded.
    net: Option<MoneyBody>,
    /// The tax in the total. Null if the tax is not recorded.
    tax: Option<MoneyBody>,
    /// The sums of the lines by tax rate.
    tax_totals: Vec<TaxTotalBody>,
    /// The promo code that was applied.
    promo_code: Option<String>,
    /// The items that sum to the total. Empty if the tax is not recorded.
    lines: Vec<OrderLineBody>,
    /// The order placed for this hold, while its payment is pending.
    #[schema(value_type = Option<String>)]
    order_id: Option<OrderId>,
    /// The tickets that these seats replace, and the difference. Present only for an exchange.
    #[serde(skip_serializing_if = "Option::is_none")]
    exchange: Option<ExchangeBody>,
}

/// A held seat.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = HeldSeat)]
struct HeldSeatBody<'a> {
    /// The seat.
    id: String,
    /// The section's name.
    section: &'a str,
    /// The row.
    row: &'a str,
    /// The seat's number.
    number: &'a str,
    /// `wheelchair` for a wheelchair space, or `companion` for a companion seat. Otherwise omitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    seat_kind: Option<&'static str>,
    /// The price category's key.
    price_category: &'a str,
    /// The concession's key.
    concession: &'a str,
    /// Price of the seat.
    price: MoneyBody,
}

/// A held general-admission ticket.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = HeldArea)]
struct HeldAreaBody<'a> {
    /// The area.
    area: String,
    /// The area's name.
    name: &'a str,
    /// The concession's key.
    concession: &'a str,
    /// Price of the ticket.
    price: MoneyBody,
}

/// The result of extending a hold.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = HoldExtension)]
struct HoldExtensionBody {
    /// The new expiry time.
    expires_at: String,
}

/// Hold seats
///
/// Reserves seats or general-admission tickets for a few minutes, all or none. Use the returned token, or the
/// account that placed the hold, to book, extend or release it. One IP address can hold only part of a hall
/// without paying.
#[utoipa::path(
    post, operation_id = "hold", path = routes::PERFORMANCE_HOLDS.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The performance"),
        ("x-queue-pass" = Option<String>, Header, description = "The pass, if the performance has a waiting room"),
    ),
    request_body = HoldForm,
    responses((status = 201, description = "The seats are held", body = HoldBody<'_>)),
)]
async fn create_hold(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    context: RequestContext,
    headers: HeaderMap,
    idempotency: IdempotencyKey,
    Json(body): Json<HoldForm>,
) -> Result<impl IntoResponse, Problem> {
    let resolver = SeatResolver::for_published(&app, id)?;
    let secret = guest_tokens::new_secret(&idempotency);
    let HoldForm { seats, best_available, areas, promo_code, add_ons, donation } = body;
    let request = HoldRequest {
        performance: id,
        holder: context.hold_owner(secret),
        selection: resolver.resolve_selection(&SeatSelectionBody { seats, best_available, areas })?,
        secret,
        options: merge_options(HoldOptions::default(), promo_code.as_deref(), add_ons, donation)?.boxed(),
    };
    let pass = pass_from(&app, &headers, id).map(str::to_owned);
    // The headers would keep the request's read buffer allocated until the commit.
    drop(headers);
    let held = use_cases::place_hold(&context, idempotency.key(), request, pass.as_deref()).await?;
    created_response(format!("/v1/holds/{}", held.hold), &resolver.render_new_hold(&held, secret))
}

/// Get a hold
///
/// Requires the hold's token in the `X-Hold-Token` header, or the account that placed the hold.
#[utoipa::path(
    operation_id = "read_hold",
    get, path = routes::HOLD.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The hold"),
        ("x-hold-token" = Option<String>, Header, description = "The hold's token"),
    ),
    responses((status = 200, description = "The hold", body = HoldBody<'_>)),
)]
async fn read_hold(
    State(app): State<App>,
    Id(id): Id<HoldId>,
    context: RequestContext,
    headers: HeaderMap,
) -> Result<impl IntoResponse, Problem> {
    let token = guest_tokens::from_header(&headers, guest_tokens::X_HOLD_TOKEN);
    let hold = use_cases::load_hold(&context, id, token)?;
    let resolver = SeatResolver::for_published_or_draft(&app, hold.performance)?;
    Ok(axum::Json(resolver.render_hold(id, hold)).into_response())
}

/// Change a hold
///
/// Changes the ticket types, promo code, add-ons or donation, and prices the hold under the current terms. The hold
/// keeps its seats, its expiry time and its early-bird tier. A rejected change leaves it as it was. Requires the hold's
/// token in the `X-Hold-Token` header, or the account that placed the hold.
#[utoipa::path(
    patch, operation_id = "change_hold", path = routes::HOLD_PATCH.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The hold"),
        ("x-hold-token" = Option<String>, Header, description = "The hold's token"),
    ),
    request_body = HoldPatch,
    responses((status = 200, description = "The changed hold", body = HoldBody<'_>)),
)]
async fn change_hold(
    State(app): State<App>,
    Id(id): Id<HoldId>,
    context: RequestContext,
    idempotency: IdempotencyKey,
    headers: HeaderMap,
    Json(body): Json<HoldPatch>,
) -> Result<impl IntoResponse, Problem> {
    let token = guest_tokens::from_header(&headers, guest_tokens::X_HOLD_TOKEN);
    let hold = use_cases::load_hold(&context, id, token)?;
    let resolver = SeatResolver::for_published_or_draft(&app, hold.performance)?;
    let concessions =
        body.concessions.map(|keys| resolver.resolve_seat_concessions(&keys, hold.places.len()));
    let repricing = Repricing {
        hold: id,
        secret: hold.secret,
        concessions: concessions.transpose()?,
        options: merge_options(hold.options(), body.promo_code.as_deref(), body.add_ons, body.donation)?,
    };
    let held = app.selling.reprice_hold(idempotency.key(), repricing).await?;
    Ok(axum::Json(resolver.render_new_hold(&held, hold.secret)).into_response())
}

/// Release a hold
///
/// The seats become available immediately. Requires the hold's token in the `X-Hold-Token` header, or the
/// account that placed the hold.
#[utoipa::path(
    delete, operation_id = "release", path = routes::HOLD_DELETE.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The hold"),
        ("x-hold-token" = Option<String>, Header, description = "The hold's token"),
    ),
    responses((status = 204, description = "The hold was released")),
)]
async fn release_hold(
    Id(id): Id<HoldId>,
    context: RequestContext,
    idempotency: IdempotencyKey,
    headers: HeaderMap,
) -> Result<StatusCode, Problem> {
    let token = guest_tokens::from_header(&headers, guest_tokens::X_HOLD_TOKEN);
    use_cases::release_hold(&context, idempotency.key(), id, token).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Extend a hold
///
/// A hold can be extended once, and only before it is booked. Requires the hold's token in the `X-Hold-Token`
/// header, or the account that placed the hold. If staff started an exchange, its hold is extended by up to
/// 24 hours.
#[utoipa::path(
    post, operation_id = "extend", path = routes::HOLD_EXTENSION.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The hold"),
        ("x-hold-token" = Option<String>, Header, description = "The hold's token"),
    ),
    responses((status = 200, description = "The hold was extended", body = HoldExtensionBody)),
)]
async fn extend_hold(
    Id(id): Id<HoldId>,
    context: RequestContext,
    idempotency: IdempotencyKey,
    headers: HeaderMap,
) -> Result<axum::Json<HoldExtensionBody>, Problem> {
    let token = guest_tokens::from_header(&headers, guest_tokens::X_HOLD_TOKEN);
    let expires_at_ms = use_cases::extend_hold(&context, idempotency.key(), id, token).await?;
    Ok(axum::Json(HoldExtensionBody { expires_at: format_timestamp(expires_at_ms) }))
}

/// Deserializes null as the empty value, so that it differs from an omitted field.
fn null_as_empty<'de, D: Deserializer<'de>, T: Deserialize<'de> + Default>(
    deserializer: D,
) -> Result<Option<T>, D::Error> {
    Ok(Some(Option::<T>::deserialize(deserializer)?.unwrap_or_default()))
}

impl SeatResolver {
    fn resolve_seat_concessions(&self, keys: &[String], seats: usize) -> Result<Vec<u8>, Problem> {
        if keys.len() != seats {
            // The cast is safe: a hold has at most 200 seats.
            return Err(PricingRefusal::TicketTypeCount(seats as u32).into());
        }
        let keys = keys.iter().enumerate();
        keys.map(|(at, key)| self.resolve_concession(Some(key), || format!("/concessions/{at}"))).collect()
    }

    pub(crate) fn render_new_hold(&self, held: &PlacedHold, secret: Secret) -> HoldBody<'_> {
        let (seats, areas) = self.render_held_seats(&held.places, held.total.currency);
        let PriceBreakdown { net, tax, tax_totals, promo_code, lines } =
            PriceBreakdown::new(held.pricing.as_deref(), held.total.currency);
        HoldBody {
            id: held.hold,
            token: guest_tokens::encode(secret),
            performance_id: self.performance.id,
            seats,
            areas,
            expires_at: format_timestamp(held.expires_at_ms),
            total: MoneyBody::new(held.total.amount, held.total.currency),
            net,
            tax,
            tax_totals,
            promo_code,
            lines,
            order_id: None,
            exchange: held
                .exchange
                .as_deref()
                .map(|old| ExchangeBody::new(old, held.total.amount, held.total.currency)),
        }
    }

    fn render_hold(&self, id: HoldId, hold: Hold) -> HoldBody<'_> {
        let total = Money { amount: hold.total(), currency: self.performance.sale.currency };
        let Hold { places, expires_at_ms, pricing, exchange, .. } = hold;
        let held = PlacedHold { hold: id, places, total, expires_at_ms, pricing, exchange };
        HoldBody { order_id: hold.order, ..self.render_new_hold(&held, hold.secret) }
    }

    fn render_held_seats(
        &self,
        places: &[PricedSeat],
        currency: Currency,
    ) -> (Vec<HeldSeatBody<'_>>, Vec<HeldAreaBody<'_>>) {
        let (mut seats, mut areas) = (Vec::with_capacity(places.len()), Vec::new());
        let tag = self.map.id_prefix();
        for priced in places {
            let price = MoneyBody::new(priced.price, currency);
            let concession = self.concession_key(priced.concession);
            match priced.place {
                SeatOrArea::Seat(index) => {
                    let label = self.map.seat(index);
                    seats.push(HeldSeatBody {
                        id: tag.seat_id(index).to_string(),
                        section: label.map_or("", |label| label.section),
                        row: label.map_or("", |label| label.row),
                        number: label.map_or("", |label| label.number),
                        seat_kind: label.and_then(|label| label.kind_name()),
                        price_category: self.map.category(priced.category),
                        concession,
                        price,
                    });
                }
                SeatOrArea::Area(index) => areas.push(HeldAreaBody {
                    area: tag.area_id(index).to_string(),
                    name: self.map.area(index).map_or("", |(area, _section)| &area.name),
                    concession,
                    price,
                }),
            }
        }
        (seats, areas)
    }

    fn concession_key(&self, index: u8) -> &str {
        self.performance.sale.concessions.get(usize::from(index)).map_or("", String::as_str)
    }
}
