//! Routes for packages, their holds and renewals, and for moving a subscriber to other seats.

pub(crate) mod bodies;
pub(crate) mod seat_move;

use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::{Id, IdempotencyKey, Json, PagedList, Pagination};
use marquee_http::routing::Routes;
use marquee_http::waiting_room::passes::pass_from;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::packages::MAX_FIXED_PACKAGE_DATES;
use marquee_ledger::{PackageId, PerformanceId, VenueId};
use marquee_services::catalog::hall::SeatIdPrefix;
use marquee_services::packages::PackageHoldInput;
use marquee_services::problem::Problem;
use marquee_services::{RequestContext, packages};
use marquee_views::holds::body::HoldBody;
use marquee_views::holds::selection::{SeatResolver, SeatSelectionBody};
use marquee_views::packages::renewal_body::RenewalBody;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use self::bodies::{PackageBody, PackageForm};
use crate::constraints::constraints;
use crate::created::created_response;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::VENUE_PACKAGES, api_handler!(list_packages))
        .api_route(&routes::PACKAGES_POST, api_handler!(create_package))
        .api_route(&routes::PACKAGE, api_handler!(read_package))
        .api_route(&routes::PACKAGE_PUT, api_handler!(replace_package))
        .api_route(&routes::PACKAGE_DELETE, api_handler!(delete_package))
        .api_route(&routes::PACKAGE_HOLDS, api_handler!(hold_package))
        .api_route(&routes::PACKAGE_RENEWALS, api_handler!(list_renewals))
        .api_route(&routes::PACKAGE_RENEWAL_DELETE, api_handler!(delete_renewal))
        .api_route(&routes::PACKAGE_INVITATIONS, api_handler!(invite_subscribers))
}

/// The seats to hold in a package.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct PackageHoldForm {
    /// One entry per chosen performance. A series takes one entry, whose seats are held at all remaining performances.
    performances: Vec<PackageSeats>,
    /// Waiting room passes by performance id, if one `X-Queue-Pass` header does not cover all performances.
    #[serde(default)]
    #[schema(value_type = Object)]
    queue_passes: std::collections::BTreeMap<PerformanceId, String>,
}

constraints!(PackageHoldForm { performances: item_count(1..=MAX_FIXED_PACKAGE_DATES) });

/// The seats at one performance of a package.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct PackageSeats {
    /// A remaining performance of the package.
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    /// The seats and their concessions.
    selection: SeatSelectionBody,
}

constraints!(PackageSeats { performance_id: prefixed_id(PerformanceId::PREFIX) });

/// The holds of a complete set.
#[derive(Debug, Serialize, ToSchema)]
struct PackageHolds<'a> {
    /// One hold per performance. Send all of them to `POST /v1/purchases`.
    holds: Vec<HoldBody<'a>>,
}

/// List a venue's packages
///
/// The seller's staff also get packages that are unpublished or no longer on sale.
#[utoipa::path(
    get, operation_id = "list_packages", path = routes::VENUE_PACKAGES.path, tag = "selling",
    params(("id" = String, Path, description = "The venue")),
    responses((status = 200, description = "The packages", body = PagedList<PackageBody>)),
)]
async fn list_packages(
    Id(venue): Id<VenueId>,
    context: RequestContext,
) -> Result<axum::Json<PagedList<PackageBody>>, Problem> {
    if context.replica().catalog_cache().read().venue(venue).is_none() {
        return Err(Problem::not_found("venue"));
    }
    let mut offers = packages::public_packages(context.node(), venue.partition(), None).await?;
    if context.claims.is_some() {
        offers.extend(packages::managed_packages(&context, venue.partition()).await?);
        offers.sort_by_key(|offer| offer.package.id);
        offers.dedup_by_key(|offer| offer.package.id);
    }
    Ok(axum::Json(PagedList::new(offers.into_iter().map(PackageBody::from).collect(), None::<()>)))
}

/// Create a package
///
/// Each performance of a series gets a share of the price in proportion to its single price.
#[utoipa::path(
    post, operation_id = "create_package", path = routes::PACKAGES_POST.path, tag = "organizing", request_body = PackageForm,
    responses((status = 201, description = "The new package", body = PackageBody)),
)]
async fn create_package(
    context: RequestContext,
    key: IdempotencyKey,
    Json(form): Json<PackageForm>,
) -> Result<Response, Problem> {
    let id = packages::save_package(&context, key.key(), None, form.into()).await?;
    let body = PackageBody::from(packages::managed_package(&context, id).await?);
    created_response(format!("/v1/packages/{id}"), &body)
}

/// Get a package
#[utoipa::path(
    get, operation_id = "read_package", path = routes::PACKAGE.path, tag = "selling",
    params(("id" = String, Path, description = "The package")),
    responses((status = 200, description = "The package", body = PackageBody)),
)]
async fn read_package(
    Id(id): Id<PackageId>,
    context: RequestContext,
) -> Result<axum::Json<PackageBody>, Problem> {
    let offer = match packages::public_package(context.node(), id).await {
        Ok(offer) => offer,
        Err(hidden) => packages::managed_package(&context, id).await.map_err(|_denied| hidden)?,
    };
    Ok(axum::Json(offer.into()))
}

/// Replace a package
///
/// Sold and held tickets keep their prices. A renewal deadline in the past releases the remaining seats.
#[utoipa::path(
    put, operation_id = "replace_package", path = routes::PACKAGE_PUT.path, tag = "organizing", request_body = PackageForm,
    params(("id" = String, Path, description = "The package")),
    responses((status = 200, description = "The changed package", body = PackageBody)),
)]
async fn replace_package(
    Id(id): Id<PackageId>,
    context: RequestContext,
    key: IdempotencyKey,
    Json(form): Json<PackageForm>,
) -> Result<axum::Json<PackageBody>, Problem> {
    packages::save_package(&context, key.key(), Some(id), form.into()).await?;
    Ok(axum::Json(packages::managed_package(&context, id).await?.into()))
}

/// Delete a package that has no subscribers
#[utoipa::path(
    delete, operation_id = "delete_package", path = routes::PACKAGE_DELETE.path, tag = "organizing",
    params(("id" = String, Path, description = "The package")),
    responses((status = 204, description = "The package is deleted")),
)]
async fn delete_package(
    Id(id): Id<PackageId>,
    context: RequestContext,
    key: IdempotencyKey,
) -> Result<StatusCode, Problem> {
    packages::delete_package(&context, key.key(), id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Hold a package's seats
///
/// Holds a complete set or nothing. For a series, `best_available` finds seats that are free at all performances.
#[utoipa::path(
    post, operation_id = "hold_package", path = routes::PACKAGE_HOLDS.path, tag = "selling", request_body = PackageHoldForm,
    params(
        ("id" = String, Path, description = "The package"),
        ("x-queue-pass" = Option<String>, Header, description = "The pass, if the performances have a waiting room"),
    ),
    responses((status = 201, description = "The seats are held", body = PackageHolds<'_>)),
)]
async fn hold_package(
    State(app): State<App>,
    Id(id): Id<PackageId>,
    context: RequestContext,
    headers: HeaderMap,
    key: IdempotencyKey,
    Json(mut form): Json<PackageHoldForm>,
) -> Result<Response, Problem> {
    let offer = packages::public_package(context.node(), id).await?;
    let mut input = PackageHoldInput::default();
    for PackageSeats { performance_id, selection } in &form.performances {
        if !offer.package.definition.performances.contains(performance_id) {
            return Err(Problem::invalid("/performances", "choose only performances of the package"));
        }
        let resolver = SeatResolver::for_published(&app, *performance_id)?;
        input.dates.push((*performance_id, resolver.resolve_selection(selection)?));
    }
    for date in offer.dates {
        let pass =
            form.queue_passes.remove(&date).or_else(|| pass_from(&app, &headers, date).map(str::to_owned));
        input.passes.extend(pass.map(|pass| (date, pass)));
    }
    let secret = guest_tokens::new_secret(&key);
    let held = packages::hold_package(&context, key.key(), secret, id, input).await?;
    let resolvers = held.iter().map(|(date, _hold)| SeatResolver::for_published(&app, *date));
    let resolvers = resolvers.collect::<Result<Vec<_>, Problem>>()?;
    let holds =
        resolvers.iter().zip(&held).map(|(resolver, (_date, hold))| resolver.render_new_hold(hold, secret));
    Ok((StatusCode::CREATED, axum::Json(PackageHolds { holds: holds.collect() })).into_response())
}

/// List a package's renewals
#[utoipa::path(
    get, operation_id = "list_renewals", path = routes::PACKAGE_RENEWALS.path, tag = "organizing",
    params(("id" = String, Path, description = "The package"), Pagination),
    responses((status = 200, description = "A page of renewals", body = PagedList<RenewalBody>)),
)]
async fn list_renewals(
    Id(id): Id<PackageId>,
    context: RequestContext,
    page: Pagination,
) -> Result<axum::Json<PagedList<RenewalBody>>, Problem> {
    let offer = packages::managed_package(&context, id).await?;
    let renewals = packages::renewal_page(&context, id, page.decode_cursor()?, page.limit + 1).await?;
    let last = (renewals.len() > page.limit).then(|| renewals[page.limit - 1].id);
    let mut dates = offer.dates.iter().chain(&offer.package.definition.performances);
    let date = dates.find_map(|date| context.selling().performance_or_draft(*date));
    let prefix = date.map(|date| SeatIdPrefix::new(date.hall, date.seat_map_version));
    let prices = packages::RenewalPrices::load(context.selling(), &offer)?;
    let items = renewals
        .into_iter()
        .take(page.limit)
        .map(|renewal| RenewalBody::with_prices(renewal, prefix, &prices));
    Ok(axum::Json(PagedList::new(items.collect(), last)))
}

/// Delete a renewal
///
/// Erases the subscriber's entry and puts the kept seats on sale. Bookings are not affected.
#[utoipa::path(
    delete, operation_id = "delete_renewal", path = routes::PACKAGE_RENEWAL_DELETE.path, tag = "organizing",
    params(("id" = String, Path, description = "The package"), ("renewal" = String, Path, description = "The renewal")),
    responses((status = 204, description = "The renewal no longer exists")),
)]
async fn delete_renewal(
    Path((id, renewal)): Path<(String, String)>,
    context: RequestContext,
) -> Result<StatusCode, Problem> {
    let (Ok(id), Ok(renewal)) = (id.parse(), renewal.parse()) else {
        return Err(Problem::not_found("renewal"));
    };
    packages::erase_renewal(&context, id, renewal).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// E-mail the renewal links
///
/// Each subscriber gets one invitation and one reminder, also if the request is repeated.
#[utoipa::path(
    post, operation_id = "invite_subscribers", path = routes::PACKAGE_INVITATIONS.path, tag = "organizing",
    params(("id" = String, Path, description = "The package")),
    responses((status = 204, description = "The e-mails will be sent")),
)]
async fn invite_subscribers(Id(id): Id<PackageId>, context: RequestContext) -> Result<StatusCode, Problem> {
    packages::invite_subscribers(&context, id).await?;
    Ok(StatusCode::NO_CONTENT)
}
