//! `/organizer/audit` and `/operator/audit`: searching and exporting an audit log.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use futures_util::stream::{self, StreamExt};
use jiff::tz::TimeZone;
use marquee_http::extract::{Pagination, Query, encode_cursor};
use marquee_ledger::OrganizationId;
use marquee_services::RequestContext;
use marquee_services::organizations::audit_log;
use marquee_services::organizations::audit_log::AuditRow;
use marquee_services::organizations::audit_queries::AuditQuery;
use marquee_services::problem::Problem;
use marquee_state::audit::PLATFORM_LOG;
use marquee_texts::FormattedTime;
use marquee_views::organizations::audit_params::AuditParams;

use crate::back_office::localizer::Localizer;
use crate::back_office::spreadsheet::{Cell, Format, Row, Spreadsheet};
use crate::site::page_context::{NavItem, PageContext, PageLayout};

const ENTRIES_PER_PAGE: usize = 50;
const EXPORT_BATCH_SIZE: usize = 250;
const TABLE: Spreadsheet = Spreadsheet {
    name: "audit-log",
    columns: &[
        "at",
        "actor",
        "actor_name",
        "capacity",
        "organization_id",
        "action",
        "target",
        "request_id",
        "detail",
        "reported_by",
    ],
};

#[derive(Template)]
#[template(path = "organizations/audit_log.html")]
struct AuditLogPage {
    frame: PageLayout,
    is_platform: bool,
    here: &'static str,
    fields: Vec<FilterField>,
    /// The query string of the filters, without the cursor.
    filters: String,
    /// Whether the search stopped before it had filled the page.
    is_unfinished: bool,
    rows: Vec<EntryView>,
    next: Option<String>,
}

struct FilterField {
    name: &'static str,
    /// The input's `type`.
    kind: &'static str,
    label: String,
    value: String,
}

struct EntryView {
    at: FormattedTime,
    capacity: String,
    entry: AuditRow,
}

/// Returns the acting organization on a route for members, and otherwise the platform's log.
fn selected_log(page_context: &PageContext) -> OrganizationId {
    page_context.access.as_deref().map_or(PLATFORM_LOG, |(grant, _permission)| grant.organization)
}

/// Shows the search form and one page of entries.
pub(crate) async fn show_audit_log(
    page_context: PageContext,
    Query(params): Query<AuditParams>,
    page: Pagination,
) -> Result<Response, Problem> {
    let log = selected_log(&page_context);
    let query = AuditQuery {
        log,
        filter: params.to_filter()?,
        before: page.decode_cursor()?,
        limit: ENTRIES_PER_PAGE,
    };
    let (entries, next) = audit_log::search(&page_context.context(), query).await?;
    let localizer = Localizer::new(&page_context);
    let is_platform = log == PLATFORM_LOG;
    let fields = [
        ("action", "search", "audit-action", params.action),
        ("target", "search", "audit-target", params.target),
        ("actor", "search", "audit-actor-id", params.actor),
        ("from", "date", "audit-from", params.from),
        ("to", "date", "audit-to", params.to),
    ]
    .map(|(name, kind, label, value)| FilterField {
        name,
        kind,
        label: localizer.t(label),
        value: value.unwrap_or_default(),
    });
    let filters = form_urlencoded::Serializer::new(String::new())
        .extend_pairs(fields.iter().map(|field| (field.name, field.value.as_str())))
        .finish();
    let to_view = |entry: AuditRow| EntryView {
        at: localizer.format_time(entry.at_ms, &TimeZone::UTC),
        capacity: localizer.texts().word("audit-capacity", entry.capacity),
        entry,
    };
    page_context.render(&AuditLogPage {
        frame: page_context.layout(NavItem::Organize),
        is_platform,
        here: if is_platform { "/operator/audit" } else { "/organizer/audit" },
        fields: fields.into(),
        filters,
        is_unfinished: next.is_some() && entries.len() < ENTRIES_PER_PAGE,
        rows: entries.into_iter().map(to_view).collect(),
        next: next.and_then(encode_cursor),
    })
}

/// Downloads all matching entries.
pub(crate) async fn export_audit_log(
    page_context: PageContext,
    uri: Uri,
    Query(params): Query<AuditParams>,
) -> Result<Response, Problem> {
    let log = selected_log(&page_context);
    let filter = params.to_filter()?;
    let query = AuditQuery { log, filter, before: None, limit: EXPORT_BATCH_SIZE };
    let batches = stream::try_unfold(Some((page_context.context(), query)), next_batch);
    TABLE.start(Format::from_uri(&uri), batches.boxed()).await
}

type ExportProgress = Option<(RequestContext, AuditQuery)>;

async fn next_batch(progress: ExportProgress) -> Result<Option<(Vec<Row>, ExportProgress)>, Problem> {
    let Some((context, query)) = progress else { return Ok(None) };
    let (entries, before) = audit_log::search(&context, query.clone()).await?;
    let progress = before.is_some().then_some((context, AuditQuery { before, ..query }));
    Ok(Some((entries.into_iter().map(to_cells).collect(), progress)))
}

fn to_cells(entry: AuditRow) -> Row {
    vec![
        Cell::Timestamp(entry.at_ms, TimeZone::UTC),
        Cell::Text(entry.actor),
        Cell::Text(entry.actor_name.unwrap_or_default()),
        Cell::text(entry.capacity),
        Cell::Text(entry.organization_id.unwrap_or_default()),
        Cell::Text(entry.action),
        Cell::Text(entry.target),
        Cell::Text(entry.request_id),
        Cell::Text(entry.detail),
        Cell::Text(entry.reported_by.unwrap_or_default()),
    ]
}
