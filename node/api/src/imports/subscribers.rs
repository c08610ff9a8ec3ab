//! Import of a series' subscribers from a spreadsheet.

use marquee_http::catalog::hall_body::run_blocking;
use marquee_http::extract::{Id, IdempotencyKey, Query, RawBody};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::PackageId;
use marquee_services::imports::order_file::subscribers;
use marquee_services::imports::orders::{ImportOptions, import_subscriber_file};
use marquee_services::problem::{Problem, kinds};
use marquee_services::{RequestContext, packages};
use serde::Deserialize;

use super::orders::{counted_notes, sheet_options};
use crate::gift_cards::imports::SheetImportResult;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::SUBSCRIBER_IMPORTS, api_handler!(import_subscribers))
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct SubscriberImportQuery {
    /// A JSON object of column names by field. Omitted fields are detected.
    columns: Option<String>,
    /// A JSON object that maps the response's `values` to targets, by kind and value, as for sold tickets.
    values: Option<String>,
    /// For a client in which a person checks the preview. Returns a `sample`, and lists as undecided `values` what
    /// would otherwise be guessed or rejected. Expands quantities and seat ranges.
    #[serde(default)]
    interactive: bool,
    /// Imports the valid subscribers of a file that has errors.
    #[serde(default)]
    skip_errors: bool,
    /// Only previews the import.
    #[serde(default)]
    dry_run: bool,
}

/// Import subscribers
///
/// Takes a CSV or `.xlsx` file with one row per seat, and keeps those seats until the series' renewal deadline.
/// Importing a subscriber again creates no duplicate. A seat that is already sold becomes a conflict of its renewal.
/// People who were erased on request are skipped, and listed in `erased_lines`.
#[utoipa::path(
    post, operation_id = "import_subscribers", path = routes::SUBSCRIBER_IMPORTS.path, tag = "organizing",
    params(("id" = String, Path, description = "The series"), SubscriberImportQuery),
    request_body(description = "The file", content(("application/octet-stream"))),
    responses((status = 200, description = "The totals and errors", body = SheetImportResult)),
)]
async fn import_subscribers(
    context: RequestContext,
    Id(id): Id<PackageId>,
    _key: IdempotencyKey,
    Query(query): Query<SubscriberImportQuery>,
    RawBody(bytes): RawBody,
) -> Result<axum::Json<SheetImportResult>, Problem> {
    let offer = packages::managed_package(&context, id).await?;
    let first = offer.dates.first().and_then(|date| context.selling().performance_or_draft(*date));
    let first = first.ok_or_else(|| Problem::new(kinds::RENEWAL_CLOSED))?;
    let hall = context.selling().seat_map(&first)?;
    let mut choices = sheet_options(query.columns.as_deref(), query.values.as_deref(), query.interactive)?;
    let country =
        context.replica().catalog_cache().read().venue(first.venue).map(|venue| venue.facts.country.clone());
    choices.country = country.unwrap_or_default();
    let (found, mut file) = run_blocking(move || {
        let series = &offer.package.definition;
        subscribers::read_with_options(&bytes, &choices, &hall.map, &series.name, &series.prices)
            .map_err(|detail| Problem::invalid("", &detail))
    })
    .await?;
    let options = ImportOptions {
        is_dry_run: query.dry_run,
        skips_errors: query.skip_errors,
        ..ImportOptions::default()
    };
    file.report = import_subscriber_file(&context, id, found, file.report, options).await?;
    let erased = file.report.erased_lines.len();
    file.notes.extend(counted_notes(&[("name", erased, "erased people are not imported")]));
    Ok(axum::Json(SheetImportResult::new(file, Vec::new())))
}
