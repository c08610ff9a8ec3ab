//! Import of the gift cards and passes that another system sold.

use std::collections::BTreeMap;

use marquee_formats::amount::format_decimal;
use marquee_formats::card_file;
use marquee_formats::order_file::OrderFile;
use marquee_ledger::VenueId;
use marquee_services::RequestContext;
use marquee_services::selling::gift_cards::VenueCards;
use marquee_services::statements::parse_currency;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::order_imports::{OrderImportAmount, work_deadline};
use crate::catalog::halls::run_blocking;
use crate::catalog::imports::invalid_parameter;
use crate::extract::{Access, Id, IdempotencyKey, Query, RawBody};
use crate::problem::{FieldError, Problem};
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::{App, routes};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::GIFT_CARD_IMPORTS, routes!(import_cards))
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct CardImportQuery {
    /// ISO 4217 code of all amounts.
    currency: String,
    /// A JSON object of column names by field. Omitted fields are detected.
    columns: Option<String>,
    /// Imports the valid rows of a file that has errors.
    #[serde(default)]
    skip_errors: bool,
    /// Only previews the import.
    #[serde(default)]
    dry_run: bool,
}

/// The result of previewing or importing a file of cards or subscribers.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct SheetImportResult {
    /// Whether nothing remains to be imported.
    complete: bool,
    /// The file's column names.
    header: Vec<String>,
    /// The column of each field; empty if it has none.
    columns: BTreeMap<String, String>,
    /// The number of cards or subscribers that are `new` or `imported`, and of void or used-up rows that are `skipped`.
    counts: BTreeMap<String, usize>,
    /// The sum of the valid cards' balances. Empty for subscribers.
    amounts: Vec<OrderImportAmount>,
    /// The number of rows with an error.
    error_count: usize,
    /// The first errors.
    errors: Vec<FieldError>,
    /// Guesses and warnings.
    notes: Vec<FieldError>,
}

/// Import gift cards and passes
///
/// Takes a CSV or `.xlsx` file with one row per card. Repeat the request until it is `complete`. A code that the venue
/// has ever had is left alone, so importing again never refills a card.
#[utoipa::path(
    post, operation_id = "import_gift_cards", path = routes::GIFT_CARD_IMPORTS.path, tag = "organizing",
    params(("id" = String, Path, description = "The venue"), CardImportQuery),
    request_body(description = "The file", content(("application/octet-stream"))),
    responses((status = 200, description = "The totals and errors", body = SheetImportResult)),
)]
async fn import_cards(
    context: RequestContext,
    Access(grant): Access,
    Id(id): Id<VenueId>,
    _key: IdempotencyKey,
    Query(query): Query<CardImportQuery>,
    RawBody(bytes): RawBody,
) -> Result<axum::Json<SheetImportResult>, Problem> {
    let deadline = (!query.dry_run).then(|| work_deadline(&context));
    let target = VenueCards::new(&context, grant.organization, id)?;
    let currency = parse_currency(&query.currency.to_uppercase())?;
    let columns: BTreeMap<String, String> = serde_json::from_str(query.columns.as_deref().unwrap_or("{}"))
        .map_err(|error| invalid_parameter("columns", &error.to_string()))?;
    let zone = context.replica().catalog_cache().read().time_zone(id);
    let country = context.replica().catalog_cache().read().venue(id).map(|venue| venue.facts.country.clone());
    let (cards, mut file) = run_blocking(move || {
        card_file::read(&bytes, &columns, currency, &zone, &country.unwrap_or_default())
            .map_err(|detail| Problem::invalid("", &detail))
    })
    .await?;
    if file.report.error_count > 0 && !query.dry_run && !query.skip_errors {
        return Err(file.report.into_problem());
    }
    let new = target.import(&context, &cards, deadline).await?;
    file.report.tickets.new = new;
    file.report.tickets.imported = cards.len() - new;
    let total = cards.iter().fold(0, |sum: i64, card| sum.saturating_add(card.terms.amount));
    let amount =
        OrderImportAmount { currency: currency.to_string(), decimal: format_decimal(total, currency) };
    Ok(axum::Json(SheetImportResult::new(file, vec![amount])))
}

impl SheetImportResult {
    pub(super) fn new(file: OrderFile, amounts: Vec<OrderImportAmount>) -> Self {
        let rows = file.report.tickets;
        let counts = [("new", rows.new), ("imported", rows.imported), ("skipped", rows.skipped)];
        Self {
            complete: rows.new == 0,
            header: file.header,
            columns: file.columns,
            counts: counts.into_iter().map(|(name, count)| (name.to_owned(), count)).collect(),
            amounts,
            error_count: file.report.error_count,
            errors: file.report.errors(),
            notes: file.notes,
        }
    }
}
