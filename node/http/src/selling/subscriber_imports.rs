//! Import of a series' subscribers from a spreadsheet.

use std::collections::BTreeMap;

use marquee_formats::order_file::subscribers;
use marquee_ledger::PackageId;
use marquee_services::RequestContext;
use marquee_services::selling::order_imports::{ImportOptions, import_subscriber_file};
use marquee_services::selling::packages;
use serde::Deserialize;

use super::card_imports::SheetImportResult;
use crate::catalog::halls::run_blocking;
use crate::catalog::imports::invalid_parameter;
use crate::extract::{Id, IdempotencyKey, Query, RawBody};
use crate::problem::Problem;
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::{App, kinds, routes};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::SUBSCRIBER_IMPORTS, routes!(import_subscribers))
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct SubscriberImportQuery {
    /// A JSON object of column names by field. Omitted fields are detected.
    columns: Option<String>,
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
    let columns: BTreeMap<String, String> = serde_json::from_str(query.columns.as_deref().unwrap_or("{}"))
        .map_err(|error| invalid_parameter("columns", &error.to_string()))?;
    let (found, mut file) = run_blocking(move || {
        subscribers::read(&bytes, &columns, &hall.map, &offer.package.definition.prices)
            .map_err(|detail| Problem::invalid("", &detail))
    })
    .await?;
    let mut options = ImportOptions::default();
    options.is_dry_run = query.dry_run;
    options.skips_errors = query.skip_errors;
    file.report = import_subscriber_file(&context, id, found, file.report, options).await?;
    Ok(axum::Json(SheetImportResult::new(file, Vec::new())))
}
