//! The manifest that a scanner downloads to validate a performance's tickets offline.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::State;
use data_encoding::BASE64URL_NOPAD;
use marquee_cluster::replica::{Failure, Snapshot};
use marquee_ledger::office::door::{ScanProperty, TicketAttendance};
use marquee_ledger::read::Reader;
use marquee_ledger::terms::PerformanceStatus;
use marquee_ledger::{PerformanceId, Refusal, TicketId};
use marquee_services::office::{door, office_level};
use marquee_state::sales_index::SalesIndex;
use marquee_texts::Texts;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::checkins::denial_name;
use super::door_barcodes::DoorBarcodes;
use super::door_summary::{LostBookings, OrderSummary, RevokedTicket, version_of};
use super::fields::RequestLanguage;
use super::staff::{StaffCredentials, StaffPermission};
use crate::api::timestamps::format_timestamp;
use crate::extract::{Id, Query};
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::selling::selection::SeatResolver;
use crate::{App, Problem, routes};

/// Number of days for which an offline scanner can apply a rule that counts entries per day.
const MANIFEST_DAYS: usize = 32;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::DOOR, routes!(read_door_manifest))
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
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    who: StaffCredentials,
    RequestLanguage(texts): RequestLanguage,
    Query(query): Query<ManifestQuery>,
) -> Result<axum::Json<DoorManifest>, Problem> {
    let gate =
        who.authorize(&app, id.office(), StaffPermission::Scanning)?.resolve_gate(query.gate.as_deref())?;
    run_blocking_read(move || {
        let state = DoorState::read(&app)?;
        let door = Door::open(&app, &state, id, texts)?;
        let known = KnownVersions {
            old_barcodes: query.barcodes_version.as_deref(),
            series_barcodes: query.series_version.as_deref(),
        };
        Ok(DoorManifest {
            now_ms: state.now_ms,
            lists: door.lists(&gate, known)?.complete(),
            scans: door.scans(query.since_ms.unwrap_or(0))?,
        })
    })
    .await
}

/// The ledger as of one moment, so that a response's versions match its content.
pub(super) struct DoorState {
    pub(super) now_ms: u64,
    snapshot: Snapshot,
}

impl DoorState {
    pub(super) fn read(app: &App) -> Result<Self, Problem> {
        Ok(Self { now_ms: app.replica.now_ms(), snapshot: app.replica.snapshot()? })
    }
}

/// Reads the lists of one performance.
pub(super) struct Door<'d> {
    pub(super) app: &'d App,
    pub(super) shop: SeatResolver,
    pub(super) texts: Texts,
    pub(super) ledger: Reader<'d>,
    pub(super) index: SalesIndex,
    /// The epoch of the venue's latest restore or takeover, or 0.
    pub(super) rollback_epoch: u64,
    now_ms: u64,
}

/// The versions of the barcode lists that a scanner has.
#[derive(Clone, Copy)]
pub(super) struct KnownVersions<'v> {
    pub(super) old_barcodes: Option<&'v str>,
    pub(super) series_barcodes: Option<&'v str>,
}

/// [`DoorLists`] without the revocations and lost bookings, which are copied only if the scanner needs them.
pub(super) struct PreparedLists {
    lists: DoorLists,
    summary: Arc<OrderSummary>,
}

impl PreparedLists {
    /// Returns the versions of the whole, of the old barcodes and of the series barcodes. Those of missing lists are empty.
    pub(super) fn versions(&self) -> [String; 3] {
        let DoorLists {
            is_cancelled,
            keys,
            bars,
            revoked: _,
            lost: _,
            day_starts_ms,
            old_barcodes,
            series_barcodes,
        } = &self.lists;
        let [old, series] = [old_barcodes, series_barcodes]
            .map(|list| list.as_ref().map(|list| list.version.clone()).unwrap_or_default());
        let whole =
            version_of(&(is_cancelled, keys, bars, day_starts_ms, &self.summary.version, &old, &series));
        [whole, old, series]
    }

    pub(super) fn complete(self) -> DoorLists {
        DoorLists { revoked: self.summary.revoked.clone(), lost: self.summary.lost.clone(), ..self.lists }
    }
}

impl DoorLists {
    /// Returns the number of entries in the lists that grow with the tickets sold.
    pub(super) fn entry_count(&self) -> usize {
        let barcodes = self.old_barcodes.iter().chain(&self.series_barcodes);
        self.revoked.len() + barcodes.map(DoorBarcodes::entry_count).sum::<usize>()
    }
}

impl DoorScans {
    pub(super) const fn entry_count(&self) -> usize {
        self.used.len() + self.undone.len()
    }
}

impl<'d> Door<'d> {
    /// Looks up a performance. A gift card or pass has no door.
    pub(super) fn open(
        app: &'d App,
        state: &'d DoorState,
        id: PerformanceId,
        texts: Texts,
    ) -> Result<Self, Problem> {
        let shop = SeatResolver::for_published_or_draft(app, id)?;
        if shop.performance.is_undated() {
            return Err(Refusal::UnknownPerformance.into());
        }
        let ledger = state.snapshot.ledger()?;
        let rollbacks = ledger.rollbacks(id.partition()).map_err(Failure::from)?;
        let rollback_epoch = rollbacks.last().map_or(0, |rollback| rollback.epoch);
        Ok(Self {
            app,
            shop,
            texts,
            ledger,
            index: state.snapshot.sales_index()?,
            rollback_epoch,
            now_ms: state.now_ms,
        })
    }

    pub(super) fn id(&self) -> PerformanceId {
        self.shop.performance.id
    }

    /// Returns a version of the inputs from which seats and ticket types are worded. A rollback can reuse the number
    /// of a seat map's version, and another release can have other texts.
    pub(super) fn labels_version(&self) -> String {
        let map = &self.shop.map;
        version_of(&(
            env!("CARGO_PKG_VERSION"),
            self.texts.tag(),
            (map.hall, map.version, self.rollback_epoch),
            &self.shop.performance.sale.concessions,
        ))
    }

    pub(super) fn lists(&self, gate: &str, known: KnownVersions<'_>) -> Result<PreparedLists, Failure> {
        let summary = OrderSummary::cached(self)?;
        let keys = self.app.selling.ticket_keys().public_keys_for_venue(self.id().partition());
        let lists = DoorLists {
            is_cancelled: self.shop.performance.status == PerformanceStatus::Cancelled,
            keys: keys
                .iter()
                .map(|(number, key)| (number.to_string(), BASE64URL_NOPAD.encode(key)))
                .collect(),
            bars: self.denial_rules(gate)?,
            revoked: Vec::new(),
            lost: Vec::new(),
            day_starts_ms: self.day_starts_ms(MANIFEST_DAYS),
            old_barcodes: DoorBarcodes::of_imports(self, &summary, known.old_barcodes)?,
            series_barcodes: DoorBarcodes::of_series(self, &summary, known.series_barcodes)?,
        };
        Ok(PreparedLists { lists, summary })
    }

    /// Returns the tickets whose scans changed at or after `since_ms`.
    pub(super) fn scans(&self, since_ms: u64) -> Result<DoorScans, Failure> {
        let scanned = self.attendances(since_ms)?;
        let today_ms = self.day_starts_ms(1).first().copied().unwrap_or(0);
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
        Ok(DoorScans { used: used.collect(), undone: undone.collect() })
    }

    fn attendances(&self, since_ms: u64) -> Result<Vec<(TicketId, TicketAttendance)>, Failure> {
        if since_ms > 0
            && let Some(tickets) = self.index.tickets_scanned_since(self.id(), since_ms)?
        {
            return tickets
                .into_iter()
                .map(|ticket| Ok((ticket, self.ledger.attendance(self.id(), ticket)?)))
                .collect();
        }
        let mut scanned = self.ledger.scanned_tickets(self.id())?;
        scanned.retain(|(_id, scans)| scans.changed_at_ms >= since_ms);
        Ok(scanned)
    }

    fn denial_rules(&self, gate: &str) -> Result<Vec<DenialRule>, Failure> {
        let office = self.id().office();
        let categories: Vec<String> =
            self.shop.map.map.categories.iter().map(|category| category.key.clone()).collect();
        let schedule = self.shop.performance.schedule;
        let closing_ms = schedule.default_closing_ms(office_level(&self.app.replica, office));
        let rules = self
            .ledger
            .door_rules(office, Some(self.id()))?
            .for_performance(schedule.starts_at_ms, closing_ms);
        let bars = rules.deny_conditions(gate, schedule.starts_at_ms, &categories).into_iter().map(|bar| {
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
        Ok(bars.collect())
    }

    fn day_starts_ms(&self, count: usize) -> Vec<u64> {
        door::day_starts_ms(&door::venue_time_zone(&self.app.replica, self.id()), self.now_ms, count)
    }
}

/// Runs a read of a whole performance on the blocking pool, one at a time, so that it does not delay scans.
pub(super) async fn run_blocking_read<T: Send + 'static>(
    reading: impl FnOnce() -> Result<T, Problem> + Send + 'static,
) -> Result<axum::Json<T>, Problem> {
    static TURN: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());
    let turn = TURN.lock().await;
    let done = tokio::task::spawn_blocking(move || (reading(), turn).0).await;
    done.map_err(|panicked| Problem::internal(&panicked))?.map(axum::Json)
}
