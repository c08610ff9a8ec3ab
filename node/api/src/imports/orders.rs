//! Import of tickets that another system sold.

use std::collections::BTreeMap;

use axum::Extension;
use marquee_formats::amount::format_decimal;
use marquee_formats::import::Encoding;
use marquee_http::catalog::hall_body::run_blocking;
use marquee_http::extract::{Access, Id, IdempotencyKey, PagedList, Pagination, Query, RawBody};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::Currency;
use marquee_ledger::ids::ImportId;
use marquee_services::RequestContext;
use marquee_services::imports::order_file::{ImportSample, ImportValue, ReadOptions, UnusedColumn};
use marquee_services::imports::orders::{
    ImportOptions, ImportProgress, OrderImportCounts, OrderImportSummary, UnlistedTickets,
};
use marquee_services::imports::{order_file, orders};
use marquee_services::problem::{FieldError, Problem};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;
use utoipa::ToSchema;

use super::unfinished::UnfinishedImports;
use crate::imports::schedule::invalid_parameter;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::ORDER_IMPORTS, api_handler!(list_order_imports))
        .api_route(&routes::ORDER_IMPORTS_POST, api_handler!(import_orders))
        .api_route(&routes::ORDER_IMPORT_UNDO, api_handler!(undo_order_import))
        .with_extension(UnfinishedImports::default())
}

/// Options of an import of sold tickets.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct OrderImportQuery {
    /// Name in the list of imports, of up to 100 characters.
    name: Option<String>,
    /// Id or key of the performance, if the whole file is for one.
    performance: Option<String>,
    /// JSON object that maps fields to column names, such as `{"barcode":"Code"}`. An empty name leaves a field
    /// unmapped, and omitted fields are detected. The response's `columns` lists all fields.
    columns: Option<String>,
    /// JSON object that maps the response's `values` to targets, by kind and value, such as
    /// `{"status":{"pending":"import"},"product":{"T-shirt":""}}`. An empty target leaves the rows out, and omitted
    /// values keep their preselected targets.
    values: Option<String>,
    /// Character encoding of the file, such as `windows-1250`. Detected by default.
    encoding: Option<String>,
    /// Names in the ticket type column whose rows are left out, separated by semicolons, such as `T-shirt;Parking`.
    skip_types: Option<String>,
    /// Treat every row as paid. Applies only to a file without a status column.
    #[serde(default)]
    all_paid: bool,
    /// Import the other rows if some have errors.
    #[serde(default)]
    skip_errors: bool,
    /// E-mail the new tickets to their buyers, for up to 10,000 orders per day and 20 per recipient and day.
    #[serde(default)]
    send_email: bool,
    /// For a client in which a person checks the preview. Returns a `sample`, and lists as undecided `values` what
    /// would otherwise be guessed or rejected. Expands quantities and seat ranges.
    #[serde(default)]
    interactive: bool,
    /// Return the totals and errors without writing anything.
    #[serde(default)]
    dry_run: bool,
}

/// The preview or the progress of an import of sold tickets.
#[derive(Debug, Serialize, ToSchema)]
struct OrderImportResult {
    /// Id of the import, if this request changed anything.
    #[serde(skip_serializing_if = "Option::is_none")]
    id: Option<String>,
    /// Whether no changes remain. If it is false, send the file again to continue.
    complete: bool,
    /// `pretix` or `Eventbrite`, if the file is recognized as its export.
    #[serde(skip_serializing_if = "Option::is_none")]
    source: Option<String>,
    /// The file's column names.
    header: Vec<String>,
    /// The column name of every field; empty if it has no column.
    columns: BTreeMap<String, String>,
    /// Each distinct performance, status and product, with its target.
    values: Vec<ImportValue>,
    /// Rows that are errors because one of their values has no target. `errors` lists only the first 100.
    undecided_rows: usize,
    /// The columns that have values, but are not imported.
    unused_columns: Vec<UnusedColumn>,
    /// The first valid rows as they will be imported. Empty without `interactive`.
    sample: Vec<ImportSample>,
    /// Earlier tickets that the file no longer lists. A request that continues an import may omit them.
    #[serde(skip_serializing_if = "Option::is_none")]
    unlisted: Option<UnlistedTickets>,
    /// New orders that lose their e-mail address, because the organization's allowance is used up.
    over_allowance: usize,
    /// The lines of the orders whose buyer was erased on request. They are imported without personal data.
    erased_lines: Vec<usize>,
    /// The rows without errors.
    tickets: OrderImportCounts,
    /// The prices of the valid tickets, by currency.
    amounts: Vec<OrderImportAmount>,
    /// Orders that this request imported without their e-mail, because the recipient's daily limit was reached.
    not_emailed: usize,
    /// Number of errors in the whole file.
    error_count: usize,
    /// The first 1,000 errors. The pointer is a field name.
    errors: Vec<FieldError>,
    /// Guesses and defaults that were applied. Notes without a line repeat `unused_columns`, `unlisted`,
    /// `over_allowance` and `erased_lines`.
    notes: Vec<FieldError>,
}

/// An amount in an import.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct OrderImportAmount {
    /// ISO 4217 code.
    currency: String,
    /// The sum as a decimal number, such as `1234.50`.
    decimal: String,
}

/// Import sold tickets from a file
///
/// Send a CSV or `.xlsx` file with one row per ticket and up to 150,000 rows. The body's default limit is 16 MiB; a
/// gzip file may expand to 40 MiB. If a row has an error, nothing is imported unless `skip_errors` is set. Until
/// `complete` is true, repeat the request with `skip_errors`, so that a seat that is sold meanwhile appears in `errors`
/// and does not stop the import. Importing a row again creates no duplicate and sends no e-mail.
#[utoipa::path(
    post, operation_id = "import_orders", path = routes::ORDER_IMPORTS_POST.path, tag = "organizing",
    params(OrderImportQuery),
    request_body(description = "The file", content(("application/octet-stream"))),
    responses((status = 200, description = "The totals and errors", body = OrderImportResult)),
)]
async fn import_orders(
    context: RequestContext,
    Access(grant): Access,
    Extension(unfinished): Extension<UnfinishedImports>,
    // The ledger recognizes rows that it has imported.
    _key: IdempotencyKey,
    Query(query): Query<OrderImportQuery>,
    RawBody(bytes): RawBody,
) -> Result<axum::Json<OrderImportResult>, Problem> {
    let deadline = work_deadline(&context);
    let seller = grant.organization;
    let replica = context.replica().clone();
    let read_options = query.read_options()?;
    let options = query.import_options();
    let request = format!("{grant:?} {read_options:?}");
    let upload = bytes.clone();
    let is_dry_run = query.dry_run;
    let key =
        run_blocking(move || Ok(blake3::Hasher::new().update(request.as_bytes()).update(&upload).finalize()))
            .await?;
    // A preview must see the performances that were created meanwhile.
    let cached = unfinished.take(key).filter(|_file| !is_dry_run);
    let is_reusable = match &cached {
        Some(file) => orders::can_reuse(&context, seller, &file.orders, &options).await?,
        None => false,
    };
    let mut file = run_blocking(move || {
        let cached = cached.filter(|_file| is_reusable);
        let file = cached.map_or_else(|| order_file::read(&bytes, &read_options, &replica, &grant), Ok);
        file.map_err(|detail| Problem::invalid("", &detail))
    })
    .await?;
    let progress =
        orders::import_orders(&context, seller, &mut file.orders, file.report.clone(), options, deadline)
            .await?;
    let notes =
        file.notes.iter().chain(progress.report.notes()).cloned().chain(warnings(&progress)).collect();
    let report = progress.report;
    let amounts = report.amounts.iter().map(|(currency, amount)| OrderImportAmount::new(*amount, *currency));
    let result = OrderImportResult {
        id: progress.id.map(|id| id.to_string()),
        complete: progress.is_complete,
        source: file.source.map(str::to_owned),
        header: file.header.clone(),
        columns: file.columns.clone(),
        values: file.values.clone(),
        undecided_rows: file.undecided_rows,
        unused_columns: file.unused_columns.clone(),
        sample: report.without_erased_people(file.sample.clone()),
        unlisted: progress.unlisted,
        over_allowance: progress.over_allowance,
        erased_lines: report.erased_lines.iter().copied().collect(),
        tickets: report.tickets,
        amounts: amounts.collect(),
        not_emailed: progress.not_emailed,
        error_count: report.error_count,
        errors: report.errors(),
        notes,
    };
    if !is_dry_run && !result.complete {
        unfinished.insert(key, file);
    }
    Ok(axum::Json(result))
}

/// List imports of sold tickets
///
/// Returns the newest first. A member who is limited to venues sees only their part of each import.
#[utoipa::path(
    get, operation_id = "list_order_imports", path = routes::ORDER_IMPORTS.path, tag = "organizing",
    params(Pagination),
    responses((status = 200, description = "A page of imports", body = PagedList<OrderImportSummary>)),
)]
async fn list_order_imports(
    context: RequestContext,
    Access(grant): Access,
    page: Pagination,
) -> Result<axum::Json<PagedList<OrderImportSummary>>, Problem> {
    let before = page.decode_cursor::<ImportId>()?;
    let mut items = orders::list_imports(&context, grant.organization, before, page.limit + 1).await?;
    let last = (items.len() > page.limit).then(|| items[page.limit - 1].id);
    items.truncate(page.limit);
    Ok(axum::Json(PagedList::new(items, last)))
}

/// Undo an import of sold tickets
///
/// Cancels the import's tickets without refunds or e-mails, and frees their seats. Fails with 409 if a ticket has been
/// used or changed since; the problem's `orders` has examples. Repeat the request until `status` is `undone`.
#[utoipa::path(
    post, operation_id = "undo_order_import", path = routes::ORDER_IMPORT_UNDO.path, tag = "organizing",
    params(("id" = String, Path, description = "Id of the import")),
    responses((status = 200, description = "The import", body = OrderImportSummary)),
)]
async fn undo_order_import(
    context: RequestContext,
    Access(grant): Access,
    // An order is undone only once.
    _key: IdempotencyKey,
    Id(id): Id<ImportId>,
) -> Result<axum::Json<OrderImportSummary>, Problem> {
    orders::undo_import(&context, grant.organization, id, work_deadline(&context)).await.map(axum::Json)
}

/// Words the findings that a client would miss if it showed only errors and notes.
fn warnings(progress: &ImportProgress) -> Vec<FieldError> {
    counted_notes(&[
        (
            "order",
            progress.unlisted.as_ref().map_or(0, |unlisted| unlisted.count),
            "earlier tickets that the file no longer lists still admit: undo their import, then import this file",
        ),
        (
            "email",
            progress.over_allowance,
            "orders beyond your allowance are imported without an e-mail address: ask the operator to raise it",
        ),
        (
            "name",
            progress.report.erased_lines.len(),
            "the rows of erased people are imported without personal data",
        ),
    ])
}

/// Returns a note for each field, count and text whose count is not 0.
pub(crate) fn counted_notes(findings: &[(&str, usize, &str)]) -> Vec<FieldError> {
    let found = findings.iter().filter(|(_field, count, _text)| *count > 0);
    let notes = found.map(|&(field, count, text)| FieldError {
        pointer: field.to_owned(),
        detail: format!("{text} ({count} affected)"),
        line: None,
    });
    notes.collect()
}

/// The upload may already have taken half of the request's time.
pub(crate) fn work_deadline(context: &RequestContext) -> Instant {
    Instant::now() + context.settings().limits.request_timeout / 3
}

/// Parses the parameters that all spreadsheet imports have.
pub(crate) fn sheet_options(
    columns: Option<&str>,
    values: Option<&str>,
    is_interactive: bool,
) -> Result<ReadOptions, Problem> {
    let options = ReadOptions {
        columns: serde_json::from_str(columns.unwrap_or("{}"))
            .map_err(|error| invalid_parameter("columns", &error.to_string()))?,
        values: serde_json::from_str(values.unwrap_or("{}"))
            .map_err(|error| invalid_parameter("values", &error.to_string()))?,
        is_interactive,
        ..ReadOptions::default()
    };
    Ok(options)
}

impl OrderImportAmount {
    pub(crate) fn new(amount: i64, currency: Currency) -> Self {
        Self { currency: currency.code().to_owned(), decimal: format_decimal(amount, currency) }
    }
}

impl OrderImportQuery {
    fn read_options(&self) -> Result<ReadOptions, Problem> {
        let encoding = self.encoding.as_deref().map(str::parse::<Encoding>).transpose();
        let mut options = sheet_options(self.columns.as_deref(), self.values.as_deref(), self.interactive)?;
        options.encoding = encoding.map_err(|error| invalid_parameter("encoding", &error.to_string()))?;
        options.performance = self.performance.clone().filter(|reference| !reference.is_empty());
        options.skipped_types =
            self.skip_types.iter().flat_map(|names| names.split(';')).map(str::to_owned).collect();
        options.is_all_paid = self.all_paid;
        Ok(options)
    }

    fn import_options(&self) -> ImportOptions {
        ImportOptions {
            name: self.name.clone().unwrap_or_default(),
            is_dry_run: self.dry_run,
            skips_errors: self.skip_errors,
            sends_email: self.send_email,
        }
    }
}
