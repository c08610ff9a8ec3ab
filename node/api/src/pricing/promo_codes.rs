//! Promo and presale codes: the organizer's routes, and the lookup for buyers.

use axum::extract::{Path, State};
use axum::http::{StatusCode, header};
use axum::response::IntoResponse;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{ClientIp, Id, IdempotencyKey, Json, Pagination, Query, encode_cursor};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::pricing::promo_codes::{CodeChange, CodeUsage, PromoCode};
use marquee_ledger::{EventId, PerformanceId, VenueId};
use marquee_services::RequestContext;
use marquee_services::catalog::hall::SeatIdPrefix;
use marquee_services::pricing::promo_management;
use marquee_services::pricing::promo_management::{PercentInput, PromoCodeForm, PromoCodePatch, WaivedFees};
use marquee_services::problem::{Problem, kinds};
use marquee_views::pricing::reductions::reduction_fields;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::constraints::constraints;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::EVENT_PROMO_CODES, api_handler!(list_codes))
        .api_route(&routes::EVENT_PROMO_CODES_POST, api_handler!(post_codes))
        .api_route(&routes::EVENT_PROMO_CODE_PATCH, api_handler!(patch_code))
        .api_route(&routes::EVENT_PROMO_CODE_DELETE, api_handler!(delete_code))
        .api_route(&routes::PERFORMANCE_PROMO_CODE, api_handler!(look_up_code))
}

constraints!(PromoCodePatch { currency: currency_code(), venue_id: prefixed_id(VenueId::PREFIX) });
constraints!(PercentInput = percentage("20"));

/// A promo code with its counters. Amounts are in minor units of `currency`.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = PromoCode)]
struct PromoCodeBody {
    /// The code in upper case.
    code: String,
    /// The share taken off each ticket.
    #[schema(example = "12.5")]
    percent_off: Option<String>,
    /// The amount taken off each ticket.
    amount_off: Option<i64>,
    /// The price that replaces any higher ticket price.
    set_price: Option<i64>,
    /// ISO 4217 code; null if the code has neither an amount nor a budget.
    currency: Option<String>,
    /// Maximum number of tickets.
    max_uses: Option<u32>,
    /// Maximum sum of the discounts.
    budget: Option<i64>,
    /// Start of the period in which the code is valid.
    valid_from: Option<String>,
    /// End of the period in which the code is valid.
    valid_until: Option<String>,
    /// The only venue at which the code applies.
    venue_id: Option<String>,
    /// Keys of the covered ticket types; empty for all public ones.
    concessions: Vec<String>,
    /// The time from which the code can buy before the public sale.
    presale_from: Option<String>,
    /// The reason of the kills whose seats the code can buy.
    kill_reason: Option<String>,
    /// Whether covered tickets pay fees.
    fees: WaivedFees,
    /// Whether buyers can use the code.
    active: bool,
    /// Number of booked tickets that benefited from the code, except those that the seller canceled.
    uses: u32,
    /// Number of tickets in open holds. They also count toward `max_uses`.
    held: u32,
    /// The discount on booked and held tickets; null without a `budget`.
    budget_used: Option<i64>,
    /// Number of uses beyond `max_uses`, after the limit was lowered or lost orders were restored.
    uses_overrun: u32,
    /// The discount beyond `budget`.
    budget_overrun: i64,
    /// All codes that the request created. Only the response to a creation has it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    codes: Vec<String>,
}

/// A page of an event's promo codes.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = PromoCodeList)]
struct PromoCodeListBody {
    /// The codes in alphabetical order.
    items: Vec<PromoCodeBody>,
    /// The `cursor` of the next page; null on the last page.
    next: Option<String>,
    /// Ids of venues that did not respond. Their limited codes and their uses are missing.
    unreachable_venues: Vec<String>,
}

/// The effect of a promo code on a performance. Amounts are in minor units of the performance's currency.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = PromoCodeAccess)]
struct CodeAccessBody {
    /// The code in upper case.
    code: String,
    /// The share taken off each covered ticket.
    percent_off: Option<String>,
    /// The amount taken off each covered ticket.
    amount_off: Option<i64>,
    /// The price that replaces any higher price of a covered ticket.
    set_price: Option<i64>,
    /// Whether covered tickets pay fees.
    fees: WaivedFees,
    /// Keys of the covered ticket types.
    concessions: Vec<String>,
    /// Keys of the hidden ticket types that the code unlocks.
    unlocked_concessions: Vec<String>,
    /// Start of the presale; null unless the code can buy before the public sale.
    presale_from: Option<String>,
    /// Ids of the seats that are off sale, except with this code.
    held_back_seats: Vec<String>,
}

#[derive(Debug, Deserialize)]
struct VenueFilter {
    venue_id: Option<VenueId>,
}

/// List an event's promo codes
#[utoipa::path(
    get, operation_id = "list_promo_codes", path = routes::EVENT_PROMO_CODES.path, tag = "organizing",
    params(("id" = String, Path, description = "The event"), Pagination),
    responses((status = 200, description = "The codes with their uses", body = PromoCodeListBody)),
)]
async fn list_codes(
    context: RequestContext,
    Id(event): Id<EventId>,
    page: Pagination,
) -> Result<axum::Json<PromoCodeListBody>, Problem> {
    let after = page.decode_cursor::<(String, Option<VenueId>)>()?;
    let first = after.as_ref().map_or("", |(text, _venue)| text.as_str());
    // The two extra texts are the cursor's own and the first of the next page.
    let mut list = promo_management::list_code_page(&context, event, first, "", page.limit + 2).await?;
    if let Some((text, venue)) = &after {
        list.codes.retain(|(code, _usage)| (&code.code, code.venue) > (text, *venue));
    }
    let has_more = list.codes.len() > page.limit;
    list.codes.truncate(page.limit);
    let last = list.codes.last().filter(|_last| has_more);
    let next = last.and_then(|(code, _usage)| encode_cursor((&code.code, code.venue)));
    Ok(axum::Json(PromoCodeListBody {
        items: list.codes.into_iter().map(|(code, usage)| PromoCodeBody::new(code, usage)).collect(),
        next,
        unreachable_venues: list.unreachable.iter().map(ToString::to_string).collect(),
    }))
}

/// Create promo codes
///
/// Creates one code, or `count` random ones. A code with `max_uses` or a `budget` belongs to one venue. Other codes
/// apply wherever the event plays, including at branches.
#[utoipa::path(
    post, operation_id = "create_promo_codes", path = routes::EVENT_PROMO_CODES_POST.path, tag = "organizing",
    params(("id" = String, Path, description = "The event")),
    request_body = PromoCodeForm,
    responses((status = 201, description = "The first code, with all created ones in `codes`", body = PromoCodeBody)),
)]
async fn post_codes(
    context: RequestContext,
    Id(event): Id<EventId>,
    key: IdempotencyKey,
    Json(form): Json<PromoCodeForm>,
) -> Result<(StatusCode, axum::Json<PromoCodeBody>), Problem> {
    let secret = key.derive_secret("promo codes");
    let (first, codes) = promo_management::create_codes(&context, event, form, (key.key(), secret)).await?;
    Ok((
        StatusCode::CREATED,
        axum::Json(PromoCodeBody { codes, ..PromoCodeBody::new(first, CodeUsage::default()) }),
    ))
}

/// Update a promo code
///
/// Activates or deactivates the code, or changes its limits, dates and fees. Open holds keep their prices.
#[utoipa::path(
    patch, operation_id = "update_promo_code", path = routes::EVENT_PROMO_CODE_PATCH.path, tag = "organizing",
    params(
        ("id" = String, Path, description = "The event"),
        ("code" = String, Path, description = "The code, in any letter case"),
        ("venue_id" = Option<String>, Query, description = "Selects one of several limited codes with the same text"),
    ),
    request_body = PromoCodePatch,
    responses((status = 204, description = "The code was changed")),
)]
async fn patch_code(
    context: RequestContext,
    Path((event, code)): Path<(String, String)>,
    Query(filter): Query<VenueFilter>,
    Json(patch): Json<PromoCodePatch>,
) -> Result<StatusCode, Problem> {
    let event = event.parse::<EventId>().map_err(|_invalid| Problem::not_found("event"))?;
    promo_management::edit_code(&context, event, (code.as_str(), filter.venue_id), patch).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Delete a promo code
///
/// Open holds keep their prices. A code that is created again with the same text continues with its earlier uses.
#[utoipa::path(
    delete, operation_id = "delete_promo_code", path = routes::EVENT_PROMO_CODE_DELETE.path, tag = "organizing",
    params(
        ("id" = String, Path, description = "The event"),
        ("code" = String, Path, description = "The code, in any letter case"),
        ("venue_id" = Option<String>, Query, description = "Selects one of several limited codes with the same text"),
    ),
    responses((status = 204, description = "The code was deleted")),
)]
async fn delete_code(
    context: RequestContext,
    Path((event, code)): Path<(String, String)>,
    Query(filter): Query<VenueFilter>,
) -> Result<StatusCode, Problem> {
    let event = event.parse::<EventId>().map_err(|_invalid| Problem::not_found("event"))?;
    promo_management::change_code(&context, event, (code.as_str(), filter.venue_id), CodeChange::Delete)
        .await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Look up a promo code
///
/// Returns the discount and the access that a hold would get with the code. Wrong codes are rate-limited.
#[utoipa::path(
    get, operation_id = "look_up_promo_code", path = routes::PERFORMANCE_PROMO_CODE.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The performance"),
        ("code" = String, Path, description = "The code, in any letter case"),
    ),
    responses((status = 200, description = "The code is valid", body = CodeAccessBody)),
)]
async fn look_up_code(
    State(app): State<App>,
    Path((id, code)): Path<(String, String)>,
    ClientIp(ip): ClientIp,
    context: Result<RequestContext, Problem>,
) -> Result<impl IntoResponse, Problem> {
    let context = match context {
        // The lookup is public, so an invalid or expired token counts as none.
        Err(problem) if problem.status() == StatusCode::UNAUTHORIZED => {
            RequestContext::new(app.clone(), None).with_ip(ip)
        }
        other => other?,
    };
    let performance = id.parse::<PerformanceId>().ok().and_then(|id| app.selling.performance(id));
    let performance = performance.ok_or_else(|| Problem::new(kinds::UNKNOWN_PERFORMANCE))?;
    context.check_website_sells(performance.id)?;
    let access = app.selling.look_up_code(context.network, performance.id, &code)?;
    let keys = |indices: &[u8]| -> Vec<String> {
        indices
            .iter()
            .filter_map(|index| performance.sale.concessions.get(usize::from(*index)))
            .cloned()
            .collect()
    };
    let prefix = SeatIdPrefix::new(performance.hall, performance.seat_map_version);
    let (percent_off, amount_off, set_price) = reduction_fields(access.discount.reduction);
    let body = CodeAccessBody {
        concessions: keys(access.discount.concessions.as_deref().unwrap_or_default()),
        unlocked_concessions: keys(&access.unlocked_concessions),
        fees: WaivedFees::new(access.discount.waives_fees),
        code: access.discount.code,
        percent_off,
        amount_off,
        set_price,
        presale_from: access.presale_from_ms.map(format_timestamp),
        held_back_seats: access
            .held_back_seats
            .iter()
            .map(|seat| prefix.seat_id(*seat).to_string())
            .collect(),
    };
    Ok(([(header::CACHE_CONTROL, "private, no-store")], axum::Json(body)))
}

impl PromoCodeBody {
    fn new(code: PromoCode, usage: CodeUsage) -> Self {
        let (percent_off, amount_off, set_price) = reduction_fields(code.reduction);
        let (uses_overrun, budget_overrun) = code.overrun(usage);
        Self {
            code: code.code,
            percent_off,
            amount_off,
            set_price,
            currency: code.currency.map(|currency| currency.to_string()),
            max_uses: code.max_uses,
            budget: code.budget,
            valid_from: code.valid_from_ms.map(format_timestamp),
            valid_until: code.valid_until_ms.map(format_timestamp),
            venue_id: code.venue.map(|venue| venue.to_string()),
            concessions: code.concessions,
            presale_from: code.presale_from_ms.map(format_timestamp),
            kill_reason: code.kill_reason,
            fees: WaivedFees::new(code.waives_fees),
            active: code.is_active,
            uses: usage.used,
            held: usage.held,
            budget_used: code.budget.map(|_budget| usage.discount()),
            uses_overrun,
            budget_overrun,
            codes: Vec::new(),
        }
    }
}
