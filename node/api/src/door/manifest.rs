//! The manifest that a scanner downloads to validate a performance's tickets offline.

use std::collections::BTreeMap;

use marquee_formats::timestamps::format_timestamp;
use marquee_http::catalog::hall_body::run_blocking;
use marquee_http::extract::{Id, Query};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::door::TicketAttendance;
use marquee_ledger::{PerformanceId, TicketId};
use marquee_services::RequestContext;
use marquee_services::door::lists::{KnownVersions, ValidationLists, property_name};
use marquee_services::door::scanning::denial_name;
use marquee_services::door::snapshot::{Door, DoorSnapshot};
use marquee_services::problem::Problem;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::barcodes::DoorBarcodes;
use crate::box_office::fields::RequestLanguage;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::DOOR, api_handler!(read_door_manifest))
}

/// Everything a scanner needs to validate a performance's tickets offline. It contains no names.
#[derive(Debug, Serialize, ToSchema)]
struct DoorManifest {
    /// The ledger's time in Unix milliseconds. A scanner uses this instead of its own clock.
    now_ms: u64,
    #[serde(flatten)]
    #[schema(inline)]
    lists: DoorLists,
    #[serde(flatten)]
    #[schema(inline)]
    scans: DoorScans,
}

/// The tickets of a performance that were scanned.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct DoorScans {
    /// Tickets that have already been used to enter.
    used: Vec<UsedTicket>,
    /// Tickets with undone scans. A ticket that is listed here but not in `used` is unused again.
    undone: Vec<UndoneScans>,
}

/// The keys, rules, revocations and barcodes of a performance.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct DoorLists {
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
    /// The starts of today and the following days, in Unix milliseconds, for rules that count per day.
    day_starts_ms: Vec<u64>,
    /// Omitted if no order was ever imported for the performance.
    #[serde(skip_serializing_if = "Option::is_none")]
    old_barcodes: Option<DoorBarcodes>,
    /// Omitted if no fixed series was sold for the performance.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[serde(rename = "series_barcodes")]
    subscription_barcodes: Option<DoorBarcodes>,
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
    Id(id): Id<PerformanceId>,
    context: RequestContext,
    RequestLanguage(texts): RequestLanguage,
    Query(query): Query<ManifestQuery>,
) -> Result<axum::Json<DoorManifest>, Problem> {
    let snapshot = DoorSnapshot::take(context, id.office(), query.gate.as_deref()).await?;
    run_blocking(move || {
        let door = snapshot.door(id, texts)?;
        let known = KnownVersions {
            old_barcodes: query.barcodes_version.as_deref(),
            subscription_barcodes: query.series_version.as_deref(),
        };
        Ok(axum::Json(DoorManifest {
            now_ms: snapshot.now_ms,
            lists: DoorLists::new(&door, ValidationLists::read(&door, known)?),
            scans: DoorScans::new(&door, &door.attendances(query.since_ms.unwrap_or(0))?),
        }))
    })
    .await
}

impl DoorLists {
    pub(crate) fn new(door: &Door<'_>, lists: ValidationLists) -> Self {
        let revoked = lists.revoked().iter().map(|revoked| RevokedTicket {
            id: revoked.ticket,
            below_serial: revoked.below_serial,
            reason: revoked.reason,
        });
        let bars = lists.conditions.iter().map(|rule| DenialRule {
            fact: property_name(rule.fact),
            from: rule.from,
            to: rule.to,
            reason: denial_name(rule.denial),
        });
        Self {
            revoked: revoked.collect(),
            lost: lists.lost().iter().map(|&(from, to)| LostBookings { from, to }).collect(),
            bars: bars.collect(),
            is_cancelled: lists.is_cancelled,
            keys: lists.keys,
            day_starts_ms: lists.day_starts_ms,
            old_barcodes: lists.old_barcodes.map(|list| DoorBarcodes::new(door, list)),
            subscription_barcodes: lists.subscription_barcodes.map(|list| DoorBarcodes::new(door, list)),
        }
    }

    /// Returns the number of entries in the lists that grow with the tickets sold.
    pub(super) fn entry_count(&self) -> usize {
        let barcodes = self.old_barcodes.iter().chain(&self.subscription_barcodes);
        self.revoked.len() + barcodes.map(DoorBarcodes::entry_count).sum::<usize>()
    }
}

impl DoorScans {
    pub(crate) fn new(door: &Door<'_>, scanned: &[(TicketId, TicketAttendance)]) -> Self {
        let today_ms = door.day_starts_ms(1).first().copied().unwrap_or(0);
        let used = scanned.iter().filter_map(|(id, scans)| {
            let first = scans.first_entry()?;
            let today = scans.on_day(today_ms, u64::MAX);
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
        Self { used: used.collect(), undone: undone.collect() }
    }

    pub(super) const fn entry_count(&self) -> usize {
        self.used.len() + self.undone.len()
    }
}
