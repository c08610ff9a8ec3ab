//! Import of events and performances from an uploaded file.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicUsize, Ordering};

use axum::extract::State;
use marquee_cluster::blocking::run_in_place;
use marquee_config::Settings;
use marquee_formats::file_format::{ImportFormat, ImportParams};
use marquee_formats::import::{
    CheckedImport, Diagnostic, Encoding, EncodingHints, ImportField, ImportInput, UPLOAD_BYTES_MAX,
};
use marquee_formats::jsonld::parse_terms;
use marquee_http::catalog::hall_body::run_blocking;
use marquee_http::extract::{Access, IdempotencyKey, Query, RawBody};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::PerformanceId;
use marquee_services::RequestContext;
use marquee_services::catalog::CatalogWriter;
use marquee_services::imports::schedule::importer::{
    Confirmation, ImportFailure, ImportOptions, ImportOutcome, Importer,
};
use marquee_services::imports::schedule::plan::{Plan, PlannedAction, PlannedChange, Progress};
use marquee_services::problem::{Problem, kinds};
use marquee_state::organizations::Grant;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::IMPORTS, api_handler!(import_file))
}

/// Options of an import.
#[derive(Debug, Clone, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct ImportQuery {
    /// `csv`, `xlsx`, `ics` or `jsonld`. Detected from the content by default.
    format: Option<String>,
    /// Character encoding of the file, such as `windows-1250`. Detected by default.
    encoding: Option<String>,
    /// Key or id of the event, for a calendar or for a table that names no event.
    event: Option<String>,
    /// Key or id of the hall, for a file that names no hall.
    hall: Option<String>,
    /// ISO 4217 code for prices that have no currency.
    currency: Option<String>,
    /// Prices of new performances for which the file has none, such as `stalls=45; stalls/child=20`. Requires `currency`.
    prices: Option<String>,
    /// Update existing events and performances. Only the fields that the file states change.
    #[serde(default)]
    update: bool,
    /// Create new events as drafts.
    #[serde(default)]
    draft: bool,
    /// Return the changes without writing anything.
    #[serde(default)]
    dry_run: bool,
    /// The `preview` token of a dry run. The import fails with 412 if it would differ from that dry run.
    preview: Option<String>,
    /// Comma-separated ids of the performances with sales that may change, or `all`.
    confirm: Option<String>,
}

/// The changes that an import made, or would make in a dry run.
#[derive(Debug, Serialize, ToSchema)]
struct ImportResult {
    /// Whether this was a dry run.
    dry_run: bool,
    /// Token to send as `preview` in order to apply exactly these changes.
    preview: String,
    /// Every performance in the file, and every event that is new or differs from the file.
    changes: Vec<ImportChange>,
    /// Performances from earlier imports that stay on sale although the file does not schedule them.
    missing: Vec<ImportMissing>,
    /// Guesses, skipped input and images that were left out.
    notes: Vec<ImportRemark>,
}

/// An event or performance in an imported file.
#[derive(Debug, Serialize, ToSchema)]
struct ImportChange {
    /// `event` or `performance`.
    kind: String,
    /// The key that identifies it in later imports.
    key: String,
    /// `create`, `update`, `leave` (differs from the file, but is not changed) or `none` (matches the file).
    action: String,
    /// Title of the event.
    title: String,
    /// Every field that differs from the file. For a new performance, its terms and their sources.
    fields: Vec<ImportField>,
    /// Details of a performance.
    #[serde(skip_serializing_if = "Option::is_none")]
    performance: Option<ImportPerformance>,
}

/// A performance as an imported file describes it. Times are local to the venue.
#[derive(Debug, Serialize, ToSchema)]
struct ImportPerformance {
    /// Id of the performance, if it existed before the import.
    #[serde(skip_serializing_if = "Option::is_none")]
    id: Option<String>,
    /// Name of the hall.
    hall: String,
    /// Start time, such as `2027-05-07T19:30`.
    starts_at: String,
    /// Start time before the import, if it differs.
    #[serde(skip_serializing_if = "Option::is_none")]
    previous_starts_at: Option<String>,
    /// Time at which the doors open.
    #[serde(skip_serializing_if = "Option::is_none")]
    doors_at: Option<String>,
    /// Start of the sale, if the file specifies it.
    #[serde(skip_serializing_if = "Option::is_none")]
    on_sale_from: Option<String>,
    /// IANA name of the venue's time zone.
    time_zone: String,
    /// ISO 4217 code of the prices.
    currency: String,
    /// Prices in the format `stalls/adult=45.00`.
    prices: Vec<String>,
    /// Currency before the import, if it or the prices differ.
    #[serde(skip_serializing_if = "Option::is_none")]
    previous_currency: Option<String>,
    /// Prices before the import, if they or the currency differ.
    #[serde(skip_serializing_if = "Option::is_none")]
    previous_prices: Option<Vec<String>>,
    /// Whether the update skips it because it has sold or held seats and is not listed in `confirm`.
    needs_confirmation: bool,
}

/// An upcoming performance that an imported file does not schedule.
#[derive(Debug, Serialize, ToSchema)]
struct ImportMissing {
    /// Id of the performance.
    id: String,
    /// Title of the event.
    title: String,
    /// Name of the hall.
    hall: String,
    /// Start time, local to the venue.
    starts_at: String,
}

/// A note about an imported file.
#[derive(Debug, Serialize, ToSchema)]
struct ImportRemark {
    /// Line or row number, starting at 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    line: Option<usize>,
    /// Column name, calendar property or JSON pointer. May be empty.
    pointer: String,
    /// Text of the note.
    detail: String,
}

/// Import events and performances from a file
///
/// Send a CSV, `.xlsx`, iCalendar or JSON-LD file of up to 4 MiB and 1,000 performances as the body. If it has
/// errors, nothing is imported, and each error is reported with its line and field. If a write fails, the
/// problem's `applied` lists the keys written so far. Importing a file again creates no duplicates.
#[utoipa::path(
    post, operation_id = "import_file", path = routes::IMPORTS.path, tag = "organizing",
    params(ImportQuery),
    request_body(description = "The file", content(("application/octet-stream"))),
    responses((status = 200, description = "The changes", body = ImportResult)),
)]
async fn import_file(
    State(app): State<App>,
    Access(grant): Access,
    context: RequestContext,
    // The keys of the imported objects already prevent duplicates.
    _key: IdempotencyKey,
    Query(query): Query<ImportQuery>,
    RawBody(file): RawBody,
) -> Result<axum::Json<ImportResult>, Problem> {
    if file.len() > UPLOAD_BYTES_MAX {
        return Err(Problem::new(kinds::BODY_TOO_LARGE)
            .detail(format!("the limit is {UPLOAD_BYTES_MAX} bytes: split the file"))
            .with_extension("max", UPLOAD_BYTES_MAX));
    }
    let options = query.options()?;
    let writer = CatalogWriter::for_grant(&app.replica, &grant);
    let (checked, mut hasher) = {
        let app = app.clone();
        let query = query.clone();
        run_blocking(move || {
            let mut hasher = Box::new(blake3::Hasher::new());
            hasher.update(&file).update(&[u8::from(query.update), u8::from(query.draft)]);
            Ok((check_file(&app, &grant, &query, &file)?, hasher))
        })
        .await?
    };
    let settings = app.settings();
    let planned = run_in_place(|| importer(&app, &writer, &settings).plan(&checked, &options));
    let (plan, outcome) = planned.map_err(|failure| match failure {
        ImportFailure::Published(detail) => invalid_parameter("draft", &detail),
        ImportFailure::Read(failure) => Problem::from(failure),
        ImportFailure::Write(failure) => Problem::from(*failure.error),
    })?;
    let fingerprint = run_in_place(|| plan.fingerprint());
    let preview = hasher.update(fingerprint.as_bytes()).finalize().to_hex().to_string();
    if query.preview.as_ref().is_some_and(|expected| *expected != preview) {
        return Err(Problem::new(kinds::PRECONDITION_FAILED)
            .detail("the changes differ from the preview, so nothing was imported: repeat the dry run"));
    }
    if !options.dry_run {
        let applied = Box::pin(apply(&app, &writer, &plan, &outcome.changes)).await;
        marquee_cluster::audit_notes::note_change(None, format!("complete={}", applied.is_ok()));
        applied?;
    }
    let mut warnings = outcome.duration_overlaps.clone();
    let mut result = ImportResult::new(outcome, &plan, &checked, &options, preview);
    if options.dry_run {
        warnings.extend(writer.package_warnings(context.texts(), plan.performance_updates()).await);
    }
    result.notes.extend(warnings.into_iter().map(|detail| ImportRemark {
        line: None,
        pointer: String::new(),
        detail,
    }));
    Ok(axum::Json(result))
}

/// Images are left out, because downloading them would not fit in the request timeout.
fn importer<'a>(app: &'a App, writer: &'a CatalogWriter, settings: &'a Settings) -> Importer<'a> {
    Importer { writer, sales: &app.selling, selling: &settings.cluster.selling, images: None }
}

fn check_file(app: &App, grant: &Grant, query: &ImportQuery, file: &[u8]) -> Result<CheckedImport, Problem> {
    let format = query.format.as_deref().map(str::parse::<ImportFormat>).transpose();
    let format = format.map_err(|_unknown| invalid_parameter("format", "use csv, xlsx, ics or jsonld"))?;
    let encoding = query.encoding.as_deref().map(str::parse::<Encoding>).transpose();
    let encoding = encoding.map_err(|error| invalid_parameter("encoding", &error.to_string()))?;
    let params = query.params()?;
    let country = app.replica.catalog_cache().read().seller_country(grant.organization);
    let hints = EncodingHints { chosen: encoding, country: &country };
    let input = ImportInput::from_upload("the file", file, format, hints)
        .map_err(|error| Problem::invalid("", &error.to_string()))?;
    let writer = CatalogWriter::for_grant(&app.replica, grant);
    let settings = app.settings();
    input.check_upload(&params, importer(app, &writer, &settings).context(), grant).map_err(|errors| {
        let notes: Vec<ImportRemark> = input.decoding_notes().map(|note| ImportRemark::from(&note)).collect();
        errors
            .into_iter()
            .fold(Problem::new(kinds::INVALID).with_extension("notes", json!(notes)), |problem, error| {
                problem.with_field_error_at(error.line.max(1), error.pointer, error.detail)
            })
    })
}

/// Executes the plan. It gives up before the request times out, so that it can report its progress.
async fn apply(
    app: &App,
    writer: &CatalogWriter,
    plan: &Plan<'_>,
    changes: &[PlannedChange],
) -> Result<(), Problem> {
    let done = AtomicUsize::new(0);
    let record = |progress: Progress| done.store(progress.done, Ordering::Relaxed);
    let timeout = app.settings.limits.request_timeout / 4;
    let problem = match tokio::time::timeout(timeout, plan.execute(writer, &record)).await {
        Ok(Ok(_report)) => return Ok(()),
        Ok(Err(failure)) => {
            let detail = format!("the import stopped at {failure}");
            Problem::from(*failure.error).detail(detail)
        }
        Err(_elapsed) => Problem::new(kinds::OVERLOADED).detail("the import did not finish in time"),
    };
    // Progress follows the order of `changes`, except among the events.
    let done = done.load(Ordering::Relaxed);
    let done = if changes.get(done).is_some_and(|next| next.kind == "event") { 0 } else { done };
    let applied = changes.iter().take(done);
    let applied =
        applied.filter(|change| matches!(change.action, PlannedAction::Create | PlannedAction::Update));
    let applied: Vec<String> = applied.map(|change| change.key.clone()).collect();
    Err(problem.with_extension("applied", applied))
}

pub(crate) fn invalid_parameter(name: &str, detail: &str) -> Problem {
    Problem::new(kinds::INVALID_QUERY).detail(format!("{name}: {detail}"))
}

impl ImportQuery {
    fn params(&self) -> Result<ImportParams, Problem> {
        let terms = match (&self.currency, &self.prices) {
            (Some(currency), Some(prices)) => {
                Some(parse_terms(currency, prices).map_err(|detail| invalid_parameter("prices", &detail))?)
            }
            (None, Some(_)) => return Err(invalid_parameter("prices", "also specify their currency")),
            (_, None) => None,
        };
        let event = self.event.clone();
        let hall = self.hall.clone();
        let currency = self.currency.clone();
        Ok(ImportParams { venue: None, hall, event, currency, terms })
    }

    fn options(&self) -> Result<ImportOptions, Problem> {
        let confirmed = match self.confirm.as_deref().unwrap_or_default().trim() {
            "" => Confirmation::default(),
            "all" => Confirmation::All,
            list => {
                let ids: Option<BTreeSet<PerformanceId>> =
                    list.split(',').map(|id| id.trim().parse().ok()).collect();
                Confirmation::Only(
                    ids.ok_or_else(|| invalid_parameter("confirm", "list performance ids, or use all"))?,
                )
            }
        };
        Ok(ImportOptions { update: self.update, draft: self.draft, dry_run: self.dry_run, confirmed })
    }
}

impl ImportResult {
    fn new(
        outcome: ImportOutcome,
        plan: &Plan<'_>,
        checked: &CheckedImport,
        options: &ImportOptions,
        preview: String,
    ) -> Self {
        let changes = outcome.changes.into_iter().zip(plan.fields());
        let changes = changes.filter(|(change, _fields)| {
            change.performance.is_some() || change.action != PlannedAction::Nothing
        });
        let missing = outcome.missing.into_iter().map(|missing| ImportMissing {
            id: missing.id.to_string(),
            title: missing.title,
            hall: missing.hall,
            starts_at: missing.starts_at,
        });
        let images = outcome.images.failed.into_iter();
        let images = images.map(|detail| ImportRemark { line: None, pointer: String::new(), detail });
        Self {
            dry_run: options.dry_run,
            preview,
            changes: changes
                .map(|(change, fields)| ImportChange::new(change, fields, checked, options.update))
                .collect(),
            missing: missing.collect(),
            notes: outcome.notes.iter().map(ImportRemark::from).chain(images).collect(),
        }
    }
}

impl ImportChange {
    fn new(change: PlannedChange, fields: &[ImportField], checked: &CheckedImport, update: bool) -> Self {
        let action = match change.action {
            PlannedAction::Create => "create",
            PlannedAction::Update => "update",
            PlannedAction::Leave => "leave",
            PlannedAction::Nothing => "none",
        };
        let title = match &change.performance {
            Some(performance) => performance.preview.title.clone(),
            None => checked.event_title(&change.key).unwrap_or(&change.key).to_owned(),
        };
        let performance = change.performance.map(|performance| ImportPerformance {
            id: performance.id.map(|id| id.to_string()),
            hall: performance.preview.hall,
            starts_at: performance.preview.starts_at,
            previous_starts_at: performance.previous_starts_at,
            doors_at: performance.preview.doors_at,
            on_sale_from: performance.preview.on_sale_from,
            time_zone: performance.preview.time_zone,
            currency: performance.preview.currency,
            prices: performance.preview.prices,
            previous_currency: performance
                .previous_prices
                .as_ref()
                .map(|(currency, _prices)| currency.clone()),
            previous_prices: performance.previous_prices.map(|(_currency, prices)| prices),
            needs_confirmation: update && performance.needs_confirmation,
        });
        Self {
            kind: change.kind.to_owned(),
            key: change.key,
            action: action.to_owned(),
            title,
            fields: fields.to_vec(),
            performance,
        }
    }
}

impl From<&Diagnostic> for ImportRemark {
    fn from(note: &Diagnostic) -> Self {
        Self { line: Some(note.line.max(1)), pointer: note.pointer.clone(), detail: note.detail.clone() }
    }
}
