//! Keeps a scanner up to date on all its performances with one request, which returns only what has changed.
//!
//! Every version is a hash of content. It therefore stays valid after a restart, a failover or a venue move, and a
//! restore cannot repeat it for other content.

use std::collections::BTreeSet;

use marquee_http::catalog::hall_body::run_blocking;
use marquee_http::extract::{Id, PagedList, Pagination, Query};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::{OrderId, PerformanceId};
use marquee_services::RequestContext;
use marquee_services::door::attendance;
use marquee_services::door::lists::{KnownVersions, ValidationLists};
use marquee_services::door::names::{NameBatch, names_version};
use marquee_services::door::snapshot::{Door, DoorSnapshot};
use marquee_services::problem::{Problem, kinds};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::attendance::AttendanceTotals;
use super::manifest::{DoorLists, DoorScans};
use super::names::{DoorGuest, EncryptedTicketHolder};
use crate::box_office::fields::RequestLanguage;
use crate::box_office::staff::OfficePathId;

/// Maximum number of performances in a request.
const PERFORMANCES_MAX: usize = 200;
/// A page ends with the manifest that brings it to this many tickets.
const MANIFEST_ENTRIES_PER_PAGE: usize = 10_000;
/// A page ends with the batch that brings it to this many encrypted names, which is about 150 kB.
const NAMES_PER_PAGE: usize = 1_000;
/// The number of bookings in a batch of names. Changing it changes all versions.
const BATCH_BOOKINGS: usize = 200;
/// A page ends after this many full batches, changed or not, so that other doors do not wait for long.
const FULL_BATCHES_PER_PAGE: usize = 25;
/// A scan gets its time before it is committed, so one that a response lacks may be older than that response.
const SCAN_OVERLAP_MS: u64 = 60_000;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::OFFICE_DOOR_COUNTS, api_handler!(list_counts))
        .api_route(&routes::OFFICE_DOOR_MANIFESTS, api_handler!(list_manifest_updates))
        .api_route(&routes::OFFICE_DOOR_NAMES, api_handler!(list_name_batches))
}

/// The attendance of one performance.
#[derive(Debug, Serialize, ToSchema)]
struct PerformanceAttendance {
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    #[serde(flatten)]
    totals: AttendanceTotals,
}

/// The changes to a performance's manifest.
#[derive(Debug, Serialize, ToSchema)]
struct DoorManifestUpdate {
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    /// Send this with the next request, once you have stored the update.
    sync_token: String,
    /// The ledger's time in Unix milliseconds. A scanner uses this instead of its own clock.
    now_ms: u64,
    /// Changes when the names may have changed. Null if that is unknown, because the node is rebuilding its index.
    names_version: Option<String>,
    /// Omitted if unchanged.
    #[serde(skip_serializing_if = "Option::is_none")]
    lists: Option<DoorLists>,
    #[serde(flatten)]
    scans: DoorScans,
}

/// The encrypted names of up to 200 bookings.
#[derive(Debug, Serialize, ToSchema)]
struct DoorNameBatch {
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    /// Identifies the content. Send it with the next request.
    version: String,
    /// Omitted if the request listed this version.
    #[serde(skip_serializing_if = "Option::is_none")]
    names: Option<Vec<EncryptedTicketHolder>>,
    /// The bookings that are on the guest list or have attendees. Returned with `names`, to staff who may search, if there
    /// are any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    guests: Vec<DoorGuest>,
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct CountsQuery {
    /// Up to 200 performance ids, separated by commas.
    performances: String,
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct ManifestsQuery {
    /// Up to 200 performance ids, separated by commas. Follow each with a dot and its last `sync_token`, if you have one.
    performances: String,
    /// The gate whose rules to return. A scanner always gets those of its assigned gate.
    gate: Option<String>,
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct NamesQuery {
    /// Up to 200 performance ids, separated by commas. Follow each with the versions of the batches that you have, each
    /// after a dot.
    performances: String,
}

/// The content of a `sync_token`.
#[derive(Default)]
struct SyncToken<'t> {
    now_ms: u64,
    rollback_epoch: u64,
    lists: &'t str,
    old_barcodes: &'t str,
    subscription_barcodes: &'t str,
}

impl<'t> SyncToken<'t> {
    fn parse(text: &'t str) -> Option<Self> {
        let mut parts = text.split('.');
        Some(Self {
            now_ms: parts.next()?.parse().ok()?,
            rollback_epoch: parts.next()?.parse().ok()?,
            lists: parts.next()?,
            old_barcodes: parts.next()?,
            subscription_barcodes: parts.next()?,
        })
    }

    fn encode(&self) -> String {
        let Self { now_ms, rollback_epoch, lists, old_barcodes, subscription_barcodes } = self;
        format!("{now_ms}.{rollback_epoch}.{lists}.{old_barcodes}.{subscription_barcodes}")
    }
}

/// Get the attendance of several performances
///
/// Performances that the venue does not have are left out.
#[utoipa::path(
    get, operation_id = "office_door_counts", path = routes::OFFICE_DOOR_COUNTS.path, tag = "box office",
    params(("id" = String, Path, description = "The box office's or venue's id"), CountsQuery),
    responses((status = 200, description = "Totals across all gates", body = PagedList<PerformanceAttendance>)),
)]
async fn list_counts(
    Id(OfficePathId(office)): Id<OfficePathId>,
    context: RequestContext,
    Query(query): Query<CountsQuery>,
) -> Result<axum::Json<PagedList<PerformanceAttendance>>, Problem> {
    let requested = parse_performance_ids("performances", &query.performances);
    let counts = attendance::list_attendance(&context, office, requested)?.into_iter();
    let items = counts
        .map(|(performance_id, totals)| PerformanceAttendance { performance_id, totals: totals.into() });
    Ok(axum::Json(PagedList::new(items.collect(), None::<()>)))
}

/// Get the changes to several manifests
///
/// Without a valid `sync_token`, an update has the whole manifest. Otherwise, `used` and `undone` list the tickets whose
/// scans have changed, and may repeat recent ones. Performances that the venue does not have are left out.
#[utoipa::path(
    get, operation_id = "office_door_manifests", path = routes::OFFICE_DOOR_MANIFESTS.path, tag = "box office",
    params(("id" = String, Path, description = "The box office's or venue's id"), ManifestsQuery, Pagination),
    responses((status = 200, description = "One update per performance, in request order", body = PagedList<DoorManifestUpdate>)),
)]
async fn list_manifest_updates(
    Id(OfficePathId(office)): Id<OfficePathId>,
    context: RequestContext,
    RequestLanguage(texts): RequestLanguage,
    Query(query): Query<ManifestsQuery>,
    page: Pagination,
) -> Result<axum::Json<PagedList<DoorManifestUpdate>>, Problem> {
    let snapshot = DoorSnapshot::take(context, office, query.gate.as_deref()).await?;
    run_blocking(move || {
        let requested = parse_performances("performances", &query.performances)?.into_iter().enumerate();
        let requested = requested.skip(page.decode_cursor()?.unwrap_or(0));
        let mut items = Vec::new();
        let mut entries = 0;
        for (position, (id, token)) in requested.filter(|(_position, (id, _token))| snapshot.has_door(*id)) {
            if items.len() == page.limit || entries >= MANIFEST_ENTRIES_PER_PAGE {
                return Ok(PagedList::new(items, Some(position)));
            }
            let door = snapshot.door(id, texts)?;
            let update =
                manifest_update(&door, &SyncToken::parse(token).unwrap_or_default(), snapshot.now_ms)?;
            entries += update.scans.entry_count() + update.lists.as_ref().map_or(0, DoorLists::entry_count);
            items.push(update);
        }
        Ok(PagedList::new(items, None::<()>))
    })
    .await
    .map(axum::Json)
}

fn manifest_update(
    door: &Door<'_>,
    known: &SyncToken<'_>,
    now_ms: u64,
) -> Result<DoorManifestUpdate, Problem> {
    let barcodes = KnownVersions {
        old_barcodes: Some(known.old_barcodes),
        subscription_barcodes: Some(known.subscription_barcodes),
    };
    let current = ValidationLists::read(door, barcodes)?;
    let [lists, old_barcodes, subscription_barcodes] = &current.versions();
    let rollback_epoch = door.rollback_epoch;
    // A box office that was replaced by a takeover knows nothing of its successor's scans.
    let is_same_history = known.rollback_epoch == rollback_epoch;
    let since_ms = if is_same_history { known.now_ms.saturating_sub(SCAN_OVERLAP_MS) } else { 0 };
    Ok(DoorManifestUpdate {
        performance_id: door.seating.performance.id,
        sync_token: SyncToken { now_ms, rollback_epoch, lists, old_barcodes, subscription_barcodes }.encode(),
        now_ms,
        names_version: names_version(door)?,
        lists: (known.lists != lists.as_str()).then(|| DoorLists::new(door, current)),
        scans: DoorScans::new(door, &door.attendances(since_ms)?),
    })
}

/// Get the changes to the encrypted names of several performances
///
/// Lists every batch of each performance, so delete the batches that are no longer listed. Some codes may be missing,
/// for example after a performance was rescheduled twice. They still admit, but without a name.
#[utoipa::path(
    get, operation_id = "office_door_names", path = routes::OFFICE_DOOR_NAMES.path, tag = "box office",
    params(("id" = String, Path, description = "The box office's or venue's id"), NamesQuery, Pagination),
    responses((status = 200, description = "The batches, in request order and then in booking order", body = PagedList<DoorNameBatch>)),
)]
async fn list_name_batches(
    Id(OfficePathId(office)): Id<OfficePathId>,
    context: RequestContext,
    RequestLanguage(texts): RequestLanguage,
    Query(query): Query<NamesQuery>,
    page: Pagination,
) -> Result<axum::Json<PagedList<DoorNameBatch>>, Problem> {
    let snapshot = DoorSnapshot::take(context, office, None).await?;
    run_blocking(move || {
        let (first, resume_after): (usize, Option<OrderId>) = page.decode_cursor()?.unwrap_or_default();
        let requested =
            parse_performances("performances", &query.performances)?.into_iter().enumerate().skip(first);
        let mut items = Vec::new();
        let mut name_count = 0;
        let mut full_batches = 0;
        for (position, (id, known)) in requested.filter(|(_position, (id, _known))| snapshot.has_door(*id)) {
            let door = snapshot.door(id, texts)?;
            let mut after = resume_after.filter(|_order| position == first);
            loop {
                if items.len() == page.limit
                    || name_count >= NAMES_PER_PAGE
                    || full_batches == FULL_BATCHES_PER_PAGE
                {
                    return Ok(PagedList::new(items, Some((position, after))));
                }
                let batch = NameBatch::read(&door, after, BATCH_BOOKINGS)?;
                if !batch.is_empty() {
                    let version = batch.version(&door);
                    let is_known = known.split('.').any(|known| known == version);
                    let names =
                        (!is_known).then(|| EncryptedTicketHolder::list(&door, &batch)).transpose()?;
                    name_count += names.as_ref().map_or(0, Vec::len);
                    let guests = if is_known { Vec::new() } else { DoorGuest::list(&door, &batch) };
                    items.push(DoorNameBatch { performance_id: id, version, names, guests });
                }
                after = batch.next;
                if after.is_none() {
                    break;
                }
                full_batches += 1;
            }
        }
        Ok(PagedList::new(items, None::<()>))
    })
    .await
    .map(axum::Json)
}

/// Splits a query parameter into performance ids, each with the text after its first dot.
fn parse_performances<'t>(parameter: &str, text: &'t str) -> Result<Vec<(PerformanceId, &'t str)>, Problem> {
    let invalid = |reason: &str| Problem::new(kinds::INVALID_QUERY).detail(format!("{parameter}: {reason}"));
    let mut ids = BTreeSet::new();
    let mut requested = Vec::new();
    for entry in text.split(',') {
        if requested.len() == PERFORMANCES_MAX {
            return Err(invalid(&format!("at most {PERFORMANCES_MAX} are allowed")));
        }
        let (id, known) = entry.split_once('.').unwrap_or((entry, ""));
        let id: PerformanceId =
            id.parse().map_err(|_garbage| invalid("each entry must start with a performance id"))?;
        if !ids.insert(id) {
            return Err(invalid(&format!("{id} is listed twice")));
        }
        requested.push((id, known));
    }
    Ok(requested)
}

/// Like [`parse_performances`], and returns only the ids.
pub(crate) fn parse_performance_ids(parameter: &str, text: &str) -> Result<Vec<PerformanceId>, Problem> {
    Ok(parse_performances(parameter, text)?.into_iter().map(|(id, _known)| id).collect())
}
