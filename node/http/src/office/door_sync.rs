//! Keeps a scanner up to date on all its performances with one request, which returns only what has changed.
//!
//! Every version is a hash of content. It therefore stays valid after a restart, a failover or a venue move, and a
//! restore cannot repeat it for other content.

use std::collections::BTreeSet;

use axum::extract::State;
use marquee_ledger::{OfficeId, OrderId, PerformanceId};
use marquee_services::office::read_ledger;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::door_attendance::AttendanceTotals;
use super::door_manifest::{Door, DoorLists, DoorScans, DoorState, KnownVersions, run_blocking_read};
use super::door_names::{DoorGuest, EncryptedTicketHolder, NameBatch, names_version};
use super::fields::RequestLanguage;
use super::staff::{OfficePathId, StaffCredentials, StaffPermission};
use crate::extract::{Id, PagedList, Pagination, Query};
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::{App, Problem, kinds, routes};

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

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::OFFICE_DOOR_COUNTS, routes!(list_counts))
        .api_route(&routes::OFFICE_DOOR_MANIFESTS, routes!(list_manifest_updates))
        .api_route(&routes::OFFICE_DOOR_NAMES, routes!(list_name_batches))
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
    series_barcodes: &'t str,
}

impl<'t> SyncToken<'t> {
    fn parse(text: &'t str) -> Option<Self> {
        let mut parts = text.split('.');
        Some(Self {
            now_ms: parts.next()?.parse().ok()?,
            rollback_epoch: parts.next()?.parse().ok()?,
            lists: parts.next()?,
            old_barcodes: parts.next()?,
            series_barcodes: parts.next()?,
        })
    }

    fn encode(&self) -> String {
        let Self { now_ms, rollback_epoch, lists, old_barcodes, series_barcodes } = self;
        format!("{now_ms}.{rollback_epoch}.{lists}.{old_barcodes}.{series_barcodes}")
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
    State(app): State<App>,
    Id(OfficePathId(office)): Id<OfficePathId>,
    who: StaffCredentials,
    Query(query): Query<CountsQuery>,
) -> Result<axum::Json<PagedList<PerformanceAttendance>>, Problem> {
    who.authorize(&app, office, StaffPermission::Scanning)?;
    let requested = parse_performances("performances", &query.performances)?;
    let items = read_ledger(&app.replica, |ledger| {
        let mut items = Vec::new();
        for (performance_id, _known) in
            requested.into_iter().filter(|(id, _known)| has_door(&app, office, *id))
        {
            let totals = AttendanceTotals::read(ledger, performance_id)?;
            items.extend(totals.map(|totals| PerformanceAttendance { performance_id, totals }));
        }
        Ok(items)
    })?;
    Ok(axum::Json(PagedList::new(items, None::<()>)))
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
    State(app): State<App>,
    Id(OfficePathId(office)): Id<OfficePathId>,
    who: StaffCredentials,
    RequestLanguage(texts): RequestLanguage,
    Query(query): Query<ManifestsQuery>,
    page: Pagination,
) -> Result<axum::Json<PagedList<DoorManifestUpdate>>, Problem> {
    let gate = who.authorize(&app, office, StaffPermission::Scanning)?.resolve_gate(query.gate.as_deref())?;
    run_blocking_read(move || {
        let requested = parse_performances("performances", &query.performances)?.into_iter().enumerate();
        let requested = requested.skip(page.decode_cursor()?.unwrap_or(0));
        let state = DoorState::read(&app)?;
        let mut items = Vec::new();
        let mut entries = 0;
        for (position, (id, token)) in
            requested.filter(|(_position, (id, _token))| has_door(&app, office, *id))
        {
            if items.len() == page.limit || entries >= MANIFEST_ENTRIES_PER_PAGE {
                return Ok(PagedList::new(items, Some(position)));
            }
            let door = Door::open(&app, &state, id, texts)?;
            let update =
                manifest_update(&door, &gate, &SyncToken::parse(token).unwrap_or_default(), state.now_ms)?;
            entries += update.scans.entry_count() + update.lists.as_ref().map_or(0, DoorLists::entry_count);
            items.push(update);
        }
        Ok(PagedList::new(items, None::<()>))
    })
    .await
}

fn manifest_update(
    door: &Door<'_>,
    gate: &str,
    known: &SyncToken<'_>,
    now_ms: u64,
) -> Result<DoorManifestUpdate, Problem> {
    let barcodes = KnownVersions {
        old_barcodes: Some(known.old_barcodes),
        series_barcodes: Some(known.series_barcodes),
    };
    let prepared = door.lists(gate, barcodes)?;
    let [lists, old_barcodes, series_barcodes] = &prepared.versions();
    let rollback_epoch = door.rollback_epoch;
    // A box office that was replaced by a takeover knows nothing of its successor's scans.
    let is_same_history = known.rollback_epoch == rollback_epoch;
    let since_ms = if is_same_history { known.now_ms.saturating_sub(SCAN_OVERLAP_MS) } else { 0 };
    Ok(DoorManifestUpdate {
        performance_id: door.id(),
        sync_token: SyncToken { now_ms, rollback_epoch, lists, old_barcodes, series_barcodes }.encode(),
        now_ms,
        names_version: names_version(door)?,
        lists: (known.lists != lists.as_str()).then(|| prepared.complete()),
        scans: door.scans(since_ms)?,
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
    State(app): State<App>,
    Id(OfficePathId(office)): Id<OfficePathId>,
    who: StaffCredentials,
    RequestLanguage(texts): RequestLanguage,
    Query(query): Query<NamesQuery>,
    page: Pagination,
) -> Result<axum::Json<PagedList<DoorNameBatch>>, Problem> {
    let may_search = who.authorize(&app, office, StaffPermission::Scanning)?.may_search();
    run_blocking_read(move || {
        let (first, resume_after): (usize, Option<OrderId>) = page.decode_cursor()?.unwrap_or_default();
        let requested =
            parse_performances("performances", &query.performances)?.into_iter().enumerate().skip(first);
        let state = DoorState::read(&app)?;
        let mut items = Vec::new();
        let mut name_count = 0;
        let mut full_batches = 0;
        for (position, (id, known)) in
            requested.filter(|(_position, (id, _known))| has_door(&app, office, *id))
        {
            let door = Door::open(&app, &state, id, texts)?;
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
                    let names = (!is_known).then(|| batch.encrypt(&door)).transpose()?;
                    name_count += names.as_ref().map_or(0, Vec::len);
                    let guests = if may_search && !is_known { batch.guests(&door) } else { Vec::new() };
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
}

/// Splits a query parameter into performance ids, each with the text after its first dot.
pub(super) fn parse_performances<'t>(
    parameter: &str,
    text: &'t str,
) -> Result<Vec<(PerformanceId, &'t str)>, Problem> {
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

/// A scanner can still list a performance that was deleted, which must not fail the request for the others.
fn has_door(app: &App, office: OfficeId, id: PerformanceId) -> bool {
    let catalog = app.replica.catalog_cache().read();
    id.office() == office
        && catalog.performance_or_draft(id).is_some_and(|performance| !performance.is_undated())
}
