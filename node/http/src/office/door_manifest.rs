//! Data that scanners download to work offline, and attendance reports for the venue.

use std::collections::BTreeMap;

use axum::extract::State;
use data_encoding::BASE64URL_NOPAD;
use marquee_ledger::command::PricedSeat;
use marquee_ledger::office::door::{Denial, GatePassage, ScanProperty, UndoneScan};
use marquee_ledger::order::TicketStatus;
use marquee_ledger::packages::SeriesTicket;
use marquee_ledger::terms::PerformanceStatus;
use marquee_ledger::{PerformanceId, Refusal, TicketId};
use marquee_services::office::{door, office_level, read_ledger};
use marquee_services::selling::codes::TicketClaims;
use marquee_texts::Texts;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::checkins::{AttendanceBody, ScannedTicket, TicketHolderInfo, denial_name};
use super::door_barcodes::DoorBarcodes;
use super::fields::RequestLanguage;
use super::staff::{StaffCredentials, StaffPermission};
use crate::api::timestamps::format_timestamp;
use crate::extract::{Id, PagedList, Pagination, Query};
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::selling::selection::SeatResolver;
use crate::{App, Problem, routes};

/// Number of orders read per batch.
const ORDER_BATCH_SIZE: usize = 500;
/// Number of days for which an offline scanner can apply a rule that counts entries per day.
const MANIFEST_DAYS: usize = 32;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::DOOR, routes!(read_door_manifest))
        .api_route(&routes::DOOR_NAMES, routes!(list_encrypted_holders))
        .api_route(&routes::DOOR_COUNT, routes!(read_attendance))
        .api_route(&routes::DOOR_OBJECTIONS, routes!(list_scan_conflicts))
}

/// Everything a scanner needs to validate a performance's tickets offline. It contains no names.
#[derive(Debug, Serialize, ToSchema)]
struct DoorManifest {
    /// The ledger's time in Unix milliseconds. A scanner uses this instead of its own clock.
    now_ms: u64,
    /// Whether the performance is cancelled, in which case nobody is admitted.
    is_cancelled: bool,
    /// Ed25519 public keys in base64url, by the key number in ticket codes.
    keys: BTreeMap<String, String>,
    /// Denial rules of the gate, in order. The first rule whose `fact` is known and in range denies entry.
    bars: Vec<DenialRule>,
    /// Tickets with revoked codes. Check these before `bars`.
    revoked: Vec<RevokedTicket>,
    /// Bookings that a restore or takeover may have lost, and allotments closed since. Refuse their codes as `unknown`.
    lost: Vec<LostBookings>,
    /// Tickets that have already been used to enter.
    used: Vec<UsedTicket>,
    /// Tickets with undone scans. A ticket that is listed here but not in `used` is unused again.
    undone: Vec<UndoneScans>,
    /// The starts of today and the following days, in Unix milliseconds, for rules that count per day.
    day_starts_ms: Vec<u64>,
    /// Omitted if no order was ever imported for the performance.
    #[serde(skip_serializing_if = "Option::is_none")]
    old_barcodes: Option<DoorBarcodes>,
    /// Omitted if no fixed series was sold for the performance.
    #[serde(skip_serializing_if = "Option::is_none")]
    series_barcodes: Option<DoorBarcodes>,
}

/// A rule that denies entry when a value is within a range.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = DoorBar)]
struct DenialRule {
    /// The value to test: `time` (Unix milliseconds), `category`, `entries`, `entries_less_exits`,
    /// `day_entries` or `day_entries_less_exits`.
    fact: &'static str,
    /// Start of the range, inclusive.
    from: u64,
    /// End of the range, inclusive.
    to: u64,
    /// `used`, or the reason for the refusal.
    reason: &'static str,
}

/// A ticket with revoked codes.
#[derive(Debug, Serialize, ToSchema)]
struct RevokedTicket {
    #[schema(value_type = String)]
    id: TicketId,
    /// The ticket's codes with a serial number below this are revoked. If null, all its codes are.
    below_serial: Option<u32>,
    reason: &'static str,
}

/// A range of bookings that do not exist, although their codes can have valid signatures. It refers to the counter in
/// a ticket id: the 40 bits before the id's last byte.
#[derive(Debug, Serialize, ToSchema)]
struct LostBookings {
    /// First counter of the range, inclusive.
    from: u64,
    /// Last counter of the range, inclusive.
    to: u64,
}

/// A ticket that has been used to enter.
#[derive(Debug, Serialize, ToSchema)]
struct UsedTicket {
    #[schema(value_type = String)]
    id: TicketId,
    entries: u32,
    exits: u32,
    first_at: String,
    first_gate: String,
    /// Today's share of the entries. Omitted if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    day: Option<DayUse>,
}

/// The use of a ticket on one day.
#[derive(Debug, Serialize, ToSchema)]
struct DayUse {
    /// Start of the day, in Unix milliseconds.
    starts_ms: u64,
    /// Number of entries on that day.
    entries: u32,
    /// Number of those entries that no exit has followed.
    entries_less_exits: u32,
}

/// The numbers of a ticket's scans that were undone. They never decrease, and `used` does not include them.
#[derive(Debug, Serialize, ToSchema)]
struct UndoneScans {
    #[schema(value_type = String)]
    id: TicketId,
    /// Number of undone entries.
    entries: usize,
    /// Number of undone exits.
    exits: usize,
}

/// A ticket holder's details, encrypted so that only the ticket's code can decrypt them.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = SealedBearer)]
struct EncryptedTicketHolder {
    /// Lookup tag: the first 16 bytes of the SHA-256 of `tag:` and the code, in base64url.
    tag: String,
    /// A 12-byte nonce followed by the AES-256-GCM ciphertext, in base64url.
    /// The plaintext is JSON with `name`, `place`, `kind`, `category`, `note` and any `answers` and `add_ons`.
    /// The key is the SHA-256 of `key:` and the code.
    sealed: String,
}

/// Attendance counts and the number of tickets sold.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = DoorTally)]
struct AttendanceTotals {
    #[serde(flatten)]
    count: AttendanceBody,
    /// Number of valid tickets.
    sold: u32,
}

/// A ticket that an offline scanner admitted although it was invalid, or an admitted ticket of a lost branch sale.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = DoorObjection)]
struct ScanConflict {
    ticket: Option<ScannedTicket>,
    /// The ticket's entries and exits, in chronological order.
    passages: Vec<GateScan>,
}

/// An entry or exit at a gate.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = DoorPassage)]
struct GateScan {
    at: String,
    gate: String,
    is_exit: bool,
    /// `used`, or the reason why the ledger would have refused it.
    objection: Option<&'static str>,
    /// The staff member who undid the scan. Omitted if the scan counts.
    #[serde(skip_serializing_if = "Option::is_none")]
    undone_by: Option<String>,
}

impl GateScan {
    fn new(passage: &GatePassage, undone: Option<&UndoneScan>) -> Self {
        Self {
            at: format_timestamp(passage.at_ms),
            gate: passage.gate.clone(),
            is_exit: passage.is_exit,
            objection: passage.objection.map(denial_name),
            undone_by: undone.map(|undone| undone.by.clone()),
        }
    }
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct ManifestQuery {
    /// The gate whose rules to return. A scanner always gets those of its assigned gate.
    gate: Option<String>,
    /// List only the tickets whose scans changed since this time, in Unix milliseconds.
    since_ms: Option<u64>,
    /// The `old_barcodes.version` that the scanner already has.
    barcodes_version: Option<String>,
    /// The `series_barcodes.version` that the scanner already has.
    series_version: Option<String>,
}

/// Get the manifest for offline scanning
#[utoipa::path(
    get, operation_id = "door_manifest", path = routes::DOOR.path, tag = "box office",
    params(("id" = String, Path, description = "The performance's id"), ManifestQuery),
    responses((status = 200, description = "Keys, rules, revocations and used tickets", body = DoorManifest)),
)]
async fn read_door_manifest(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    who: StaffCredentials,
    RequestLanguage(texts): RequestLanguage,
    Query(query): Query<ManifestQuery>,
) -> Result<axum::Json<DoorManifest>, Problem> {
    let gate =
        who.authorize(&app, id.office(), StaffPermission::Scanning)?.resolve_gate(query.gate.as_deref())?;
    run_blocking_read(move || build_manifest(&app, id, &gate, &query, texts)).await
}

/// Looks up a performance. A gift card or pass has no door.
fn resolve_dated(app: &App, id: PerformanceId) -> Result<SeatResolver, Problem> {
    let shop = SeatResolver::for_published_or_draft(app, id)?;
    if shop.performance.is_undated() { Err(Refusal::UnknownPerformance.into()) } else { Ok(shop) }
}

fn build_manifest(
    app: &App,
    id: PerformanceId,
    gate: &str,
    query: &ManifestQuery,
    texts: Texts,
) -> Result<DoorManifest, Problem> {
    let (shop, now_ms) = (resolve_dated(app, id)?, app.replica.now_ms());
    let (rules, revoked, series, old_barcodes, lost, mut scanned) = read_ledger(&app.replica, |ledger| {
        let orders = summarize_orders(ledger, id, office_level(&app.replica, id.office()))?;
        let read_barcodes = || DoorBarcodes::read(ledger, &shop, query.barcodes_version.as_deref(), texts);
        Ok((
            ledger.door_rules(id.office(), Some(id))?,
            orders.revoked,
            orders.series,
            orders.has_imports.then(read_barcodes).transpose()?,
            ledger.lost_counters(id)?,
            ledger.scanned_tickets(id)?,
        ))
    })?;
    let categories: Vec<String> =
        shop.map.map.categories.iter().map(|category| category.key.clone()).collect();
    let schedule = shop.performance.schedule;
    let closing_ms = schedule.default_closing_ms(office_level(&app.replica, id.office()));
    let bars = rules
        .for_performance(schedule.starts_at_ms, closing_ms)
        .deny_conditions(gate, schedule.starts_at_ms, &categories)
        .into_iter()
        .map(|bar| {
            let fact = match bar.fact {
                ScanProperty::Time => "time",
                ScanProperty::Category => "category",
                ScanProperty::Entries => "entries",
                ScanProperty::EntriesLessExits => "entries_less_exits",
                ScanProperty::DayEntries => "day_entries",
                ScanProperty::DayEntriesLessExits => "day_entries_less_exits",
            };
            DenialRule { fact, from: bar.from, to: bar.to, reason: denial_name(bar.denial) }
        });
    let day_starts_ms = door::day_starts_ms(&door::venue_time_zone(&app.replica, id), now_ms, MANIFEST_DAYS);
    let today_ms = day_starts_ms.first().copied().unwrap_or(0);
    scanned.retain(|(_id, scans)| scans.changed_at_ms >= query.since_ms.unwrap_or(0));
    let used = scanned.iter().filter_map(|(id, scans)| {
        let (first, today) = (scans.first_entry()?, scans.on_day(today_ms, u64::MAX));
        Some(UsedTicket {
            id: *id,
            entries: scans.entries,
            exits: scans.exits,
            first_at: format_timestamp(first.at_ms),
            first_gate: first.gate.clone(),
            day: (today.entries > 0).then_some(DayUse {
                starts_ms: today_ms,
                entries: today.entries,
                entries_less_exits: today.inside,
            }),
        })
    });
    let undone = scanned.iter().filter(|(_id, scans)| !scans.undone.is_empty()).map(|(id, scans)| {
        let exits = scans.undone.iter().filter(|undone| undone.passage.is_exit).count();
        UndoneScans { id: *id, entries: scans.undone.len() - exits, exits }
    });
    Ok(DoorManifest {
        now_ms,
        is_cancelled: shop.performance.status == PerformanceStatus::Cancelled,
        keys: app
            .selling
            .ticket_keys()
            .public_keys_for_venue(id.partition())
            .into_iter()
            .map(|(number, key)| (number.to_string(), BASE64URL_NOPAD.encode(&key)))
            .collect(),
        bars: bars.collect(),
        revoked,
        lost: lost.iter().map(|range| LostBookings { from: *range.start(), to: *range.end() }).collect(),
        used: used.collect(),
        undone: undone.collect(),
        day_starts_ms,
        old_barcodes,
        series_barcodes: (!series.is_empty())
            .then(|| DoorBarcodes::for_series(&series, &shop, query.series_version.as_deref(), texts)),
    })
}

struct OrderSummary {
    revoked: Vec<RevokedTicket>,
    has_imports: bool,
    series: Vec<(SeriesTicket, PricedSeat)>,
}

fn summarize_orders(
    ledger: &marquee_ledger::read::Reader<'_>,
    id: PerformanceId,
    level: marquee_ledger::Level,
) -> Result<OrderSummary, marquee_ledger::FatalError> {
    let (mut revoked, mut has_imports, mut after) = (Vec::new(), false, None);
    let mut series = Vec::new();
    loop {
        let orders = ledger.performance_orders(id, after, ORDER_BATCH_SIZE)?;
        let Some(last) = orders.last() else { return Ok(OrderSummary { revoked, has_imports, series }) };
        after = Some(last.id);
        for order in &orders {
            has_imports |= order.is_imported();
            series.extend(
                ledger
                    .series_tickets(order)?
                    .into_iter()
                    .zip(order.tickets.iter().map(|ticket| ticket.place)),
            );
            let is_unpaid =
                level >= marquee_ledger::levels::CARD_CONFIRMATION && ledger.is_unconfirmed_sale(order)?;
            let blocked = (is_unpaid || ledger.door_note(order)?.is_blocked).then_some(Denial::Blocked);
            // Unpaid tickets never had a code.
            for (index, ticket) in
                (0..).zip(&order.tickets).filter(|(_index, ticket)| ticket.status != TicketStatus::Pending)
            {
                let for_all = order
                    .denial_reason(index, ticket.serial)
                    .filter(|denial| *denial != Denial::GivenAway)
                    .or(blocked);
                if for_all.is_some() || ticket.serial > 0 {
                    let below_serial = for_all.is_none().then_some(ticket.serial);
                    revoked.push(RevokedTicket {
                        id: order.id.ticket(index),
                        below_serial,
                        reason: denial_name(for_all.unwrap_or(Denial::GivenAway)),
                    });
                }
            }
        }
    }
}

/// Get encrypted ticket holder names for offline scanning
///
/// `limit` counts bookings. Some codes may be missing, for example after a performance was rescheduled twice.
/// They still admit, but without a name.
#[utoipa::path(
    get, operation_id = "door_names", path = routes::DOOR_NAMES.path, tag = "box office",
    params(("id" = String, Path, description = "The performance's id"), Pagination),
    responses((status = 200, description = "Encrypted entries, in booking order", body = PagedList<EncryptedTicketHolder>)),
)]
async fn list_encrypted_holders(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    who: StaffCredentials,
    RequestLanguage(texts): RequestLanguage,
    page: Pagination,
) -> Result<axum::Json<PagedList<EncryptedTicketHolder>>, Problem> {
    who.authorize(&app, id.office(), StaffPermission::Scanning)?;
    run_blocking_read(move || {
        let (shop, after) = (resolve_dated(&app, id)?, page.decode_cursor()?);
        let orders = read_ledger(&app.replica, |ledger| ledger.performance_orders(id, after, page.limit))?;
        let starts = [Some(shop.performance.schedule.starts_at_ms), shop.performance.moved_from_ms];
        let mut items = Vec::new();
        for order in &orders {
            let note = read_ledger(&app.replica, |ledger| ledger.door_note(order))?;
            let extras = app.selling.sold_extras(order)?;
            for (index, ticket) in order.valid_tickets() {
                // The cast is safe, because an order has at most 200 tickets.
                let index = index as u8;
                let content =
                    serde_json::to_vec(&TicketHolderInfo::new(&shop, order, index, &note, &extras, texts))
                        .map_err(|error| Problem::internal(&error))?;
                let claims = |starts_at_ms| TicketClaims {
                    ticket: order.id.ticket(index),
                    performance: id,
                    serial: ticket.serial,
                    starts_at_ms,
                };
                let codes = starts
                    .into_iter()
                    .flatten()
                    .flat_map(|start| app.selling.ticket_keys().all_possible_codes(&claims(start)));
                items.extend(
                    codes
                        .filter_map(|code| door::encrypt_for_ticket(&code, content.clone()))
                        .map(|(tag, sealed)| EncryptedTicketHolder { tag, sealed }),
                );
            }
        }
        Ok(PagedList::new(
            items,
            orders.last().filter(|_last| orders.len() == page.limit).map(|last| last.id),
        ))
    })
    .await
}

/// Get a performance's attendance
#[utoipa::path(
    get, operation_id = "door_count", path = routes::DOOR_COUNT.path, tag = "box office",
    params(("id" = String, Path, description = "The performance's id")),
    responses((status = 200, description = "Totals across all gates", body = AttendanceTotals)),
)]
async fn read_attendance(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    who: StaffCredentials,
) -> Result<axum::Json<AttendanceTotals>, Problem> {
    who.authorize(&app, id.office(), StaffPermission::Scanning)?;
    let (count, sold) = read_ledger(&app.replica, |ledger| {
        Ok((ledger.visitors_with_conflicts(id)?, ledger.performance(id)?))
    })?;
    let sold = sold.ok_or(Refusal::UnknownPerformance)?;
    Ok(axum::Json(AttendanceTotals {
        count: count.into(),
        sold: sold.seats.booked + sold.areas.iter().map(|area| area.booked).sum::<u32>(),
    }))
}

/// List scan conflicts
///
/// Lists duplicate and cancelled tickets that a scanner admitted while it was offline. Also lists, as `unknown`, the
/// admitted tickets of a branch's sales that are still unreported after the venue took the allotment back.
#[utoipa::path(
    get, operation_id = "door_objections", path = routes::DOOR_OBJECTIONS.path, tag = "box office",
    params(("id" = String, Path, description = "The performance's id")),
    responses((status = 200, description = "The conflicts, each with all of the ticket's scans", body = PagedList<ScanConflict>)),
)]
async fn list_scan_conflicts(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    who: StaffCredentials,
    RequestLanguage(texts): RequestLanguage,
) -> Result<axum::Json<PagedList<ScanConflict>>, Problem> {
    who.authorize(&app, id.office(), StaffPermission::Searching)?;
    run_blocking_read(move || {
        let mut items = Vec::new();
        for (ticket, used) in read_ledger(&app.replica, |ledger| ledger.scan_conflicts(id))? {
            items.push(ScanConflict {
                ticket: ScannedTicket::load(&app, ticket, id, texts)?,
                passages: used
                    .scans()
                    .into_iter()
                    .map(|(scan, undone)| GateScan::new(scan, undone))
                    .collect(),
            });
        }
        Ok(PagedList::new(items, None::<()>))
    })
    .await
}

/// Runs a read of a whole performance on the blocking pool, one at a time, so that it does not delay scans.
async fn run_blocking_read<T: Send + 'static>(
    reading: impl FnOnce() -> Result<T, Problem> + Send + 'static,
) -> Result<axum::Json<T>, Problem> {
    static TURN: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());
    let turn = TURN.lock().await;
    let done = tokio::task::spawn_blocking(move || (reading(), turn).0).await;
    done.map_err(|panicked| Problem::internal(&panicked))?.map(axum::Json)
}
