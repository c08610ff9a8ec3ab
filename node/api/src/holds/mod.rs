//! Routes for holds, which reserve seats while a buyer checks out, for seat maps, and for taking seats off sale.

pub(crate) mod kills;
pub mod seats;

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::IntoResponse;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::{Id, IdempotencyKey, Json};
use marquee_http::routing::Routes;
use marquee_http::waiting_room::passes::pass_from;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::checkout::input::{HoldOptions, Repricing};
use marquee_ledger::command::HoldRequest;
use marquee_ledger::ids::TICKETS_PER_ORDER_MAX;
use marquee_ledger::pricing::{MAX_RULES, MAX_TEXT_CHARS};
use marquee_ledger::{HoldId, PerformanceId};
use marquee_services::RequestContext;
use marquee_services::holds::use_cases;
use marquee_services::holds::use_cases::{load_hold, place_hold};
use marquee_services::problem::Problem;
use marquee_views::checkout::input::{AddOnChoice, ENTERED_CODE_CHARS_MAX, merge_options};
use marquee_views::holds::body::HoldBody;
use marquee_views::holds::selection::{
    AreaTicketsRequest, BestAvailableRequest, SeatRequest, SeatRequestSchema, SeatResolver, SeatSelectionBody,
};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use crate::constraints::constraints;
use crate::created::created_response;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::PERFORMANCE_HOLDS, api_handler!(create_hold))
        .api_route(&routes::HOLD, api_handler!(read_hold))
        .api_route(&routes::HOLD_PATCH, api_handler!(change_hold))
        .api_route(&routes::HOLD_DELETE, api_handler!(release_hold))
        .api_route(&routes::HOLD_EXTENSION, api_handler!(extend_hold))
}

constraints!(SeatSelectionBody = json!({"minProperties": 1, "maxProperties": 1}));
constraints!(SeatSelectionBody {
    seats: item_count(1..=TICKETS_PER_ORDER_MAX),
    areas: item_count(1..=TICKETS_PER_ORDER_MAX)
});

constraints!(AddOnChoice { key: max_length(MAX_TEXT_CHARS), quantity: at_most(u16::MAX) });

constraints!(BestAvailableRequest {
    quantity: number_range(1..=TICKETS_PER_ORDER_MAX),
    concessions: item_count(1..=TICKETS_PER_ORDER_MAX)
});

constraints!(AreaTicketsRequest { quantity: number_range(1..=TICKETS_PER_ORDER_MAX) });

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

constraints!(HoldForm {
    seats: item_count(1..=TICKETS_PER_ORDER_MAX),
    areas: item_count(1..=TICKETS_PER_ORDER_MAX),
    promo_code: optional_line(ENTERED_CODE_CHARS_MAX),
    add_ons: max_items(MAX_RULES),
    donation: at_least(0)
});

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

constraints!(HoldPatch {
    promo_code: optional_line(ENTERED_CODE_CHARS_MAX),
    add_ons: max_items(MAX_RULES),
    donation: at_least(0)
});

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
    post, operation_id = "create_hold", path = routes::PERFORMANCE_HOLDS.path, tag = "selling",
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
    let held = place_hold(&context, idempotency.key(), request, pass.as_deref()).await?;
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
    let hold = load_hold(&context, id, token)?;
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
    let hold = load_hold(&context, id, token)?;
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
    delete, operation_id = "release_hold", path = routes::HOLD_DELETE.path, tag = "selling",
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
    post, operation_id = "extend_hold", path = routes::HOLD_EXTENSION.path, tag = "selling",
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
