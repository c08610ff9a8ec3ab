//! What a scanner takes along so that it can go on alone, and what the house reads of its doors.

use std::collections::BTreeMap;

use axum::extract::State;
use data_encoding::BASE64URL_NOPAD;
use marquee_ledger::office::door::{Denial, Fact, Passage};
use marquee_ledger::order::TicketStatus;
use marquee_ledger::terms::PerformanceStatus;
use marquee_ledger::{PerformanceId, Refusal, TicketId};
use marquee_services::office::{door, read};
use marquee_services::selling::codes::TicketClaims;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::checkins::{CountBody, ScannedTicket, TicketBearer, reason_word};
use super::fields::Spoken;
use super::staff::{Staff, Work};
use crate::extract::{Id, List, Page, Query};
use crate::instant::instant;
use crate::routing::Routes;
use crate::selection::Shop;
use crate::{App, Problem, routes};

/// How many orders are read at a time.
const ORDERS: usize = 500;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api(&routes::DOOR, routes!(door_manifest))
        .api(&routes::DOOR_NAMES, routes!(door_names))
        .api(&routes::DOOR_COUNT, routes!(door_count))
        .api(&routes::DOOR_OBJECTIONS, routes!(door_objections))
}

/// All that a scanner needs to decide a performance's codes by itself. It names nobody.
#[derive(Debug, Serialize, ToSchema)]
struct DoorManifest {
    /// The ledger's time, in milliseconds since 1970: a scanner goes by this, not by its own clock.
    now_ms: u64,
    /// Whether the performance was called off, so that nobody comes in.
    is_cancelled: bool,
    /// Ed25519 keys in base64url, by the number that codes name.
    keys: BTreeMap<String, String>,
    /// The rules of the gate. The first bar whose fact is known, and lies in its range, refuses an entry.
    bars: Vec<DoorBar>,
    /// Tickets of which not every signed code admits. They are looked at before the bars.
    revoked: Vec<RevokedTicket>,
    /// Tickets with which somebody came in.
    used: Vec<UsedTicket>,
}

/// A range of a fact that refuses.
#[derive(Debug, Serialize, ToSchema)]
struct DoorBar {
    /// `time` in milliseconds since 1970, `category`, `entries` or `entries_less_exits`.
    fact: &'static str,
    /// The first value that refuses.
    from: u64,
    /// The last one.
    to: u64,
    /// `used`, or the reason of a refusal.
    reason: &'static str,
}

/// A ticket of which not every signed code admits.
#[derive(Debug, Serialize, ToSchema)]
struct RevokedTicket {
    #[schema(value_type = String)]
    id: TicketId,
    /// Only codes with a lower serial are refused; all if there is none.
    below_serial: Option<u32>,
    reason: &'static str,
}

/// A ticket with which somebody came in.
#[derive(Debug, Serialize, ToSchema)]
struct UsedTicket {
    #[schema(value_type = String)]
    id: TicketId,
    entries: u32,
    exits: u32,
    first_at: String,
    first_gate: String,
}

/// Who comes with a code, readable only with that code.
#[derive(Debug, Serialize, ToSchema)]
struct SealedBearer {
    /// The first 16 bytes of SHA-256 of `tag:` and the code, in base64url.
    tag: String,
    /// A nonce of 12 bytes, and AES-256-GCM of JSON with `name`, `place`, `kind`, `category` and `note` under SHA-256 of `key:` and the code;
    /// in base64url.
    sealed: String,
}

/// How many came, and how many may.
#[derive(Debug, Serialize, ToSchema)]
struct DoorTally {
    #[serde(flatten)]
    count: CountBody,
    /// Valid tickets.
    sold: u32,
}

/// A ticket with which a scanner let somebody in whom the ledger would have refused.
#[derive(Debug, Serialize, ToSchema)]
struct DoorObjection {
    ticket: Option<ScannedTicket>,
    /// By their time.
    passages: Vec<DoorPassage>,
}

/// Somebody went through a gate.
#[derive(Debug, Serialize, ToSchema)]
struct DoorPassage {
    at: String,
    gate: String,
    is_exit: bool,
    /// `used`, or the reason for which it would have been refused.
    objection: Option<&'static str>,
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct ManifestFor {
    /// The gate whose rules are wanted. A scanner gets those of its own.
    gate: Option<String>,
    /// Only tickets that were used since then, in milliseconds since 1970.
    since_ms: Option<u64>,
}

/// Read what a scanner needs to go on alone
#[utoipa::path(
    get, path = routes::DOOR.path, tag = "box office",
    params(("id" = String, Path, description = "The performance's id"), ManifestFor),
    responses((status = 200, description = "Keys, rules, revocations and used tickets", body = DoorManifest)),
)]
async fn door_manifest(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    who: Staff,
    Query(query): Query<ManifestFor>,
) -> Result<axum::Json<DoorManifest>, Problem> {
    let gate = who.at(&app, id.office(), Work::Scanning)?.gate(query.gate.as_deref())?;
    aside(move || manifest(&app, id, &gate, query.since_ms.unwrap_or(0))).await
}

fn manifest(app: &App, id: PerformanceId, gate: &str, since_ms: u64) -> Result<DoorManifest, Problem> {
    let (shop, now_ms) = (Shop::of_sold(app, id)?, app.replica.now_ms());
    let (rules, revoked, used) = read(&app.replica, |ledger| {
        Ok((ledger.door_rules(id.office(), Some(id))?, revoked(ledger, id)?, ledger.attendances(id)?))
    })?;
    let categories: Vec<String> =
        shop.map.map.categories.iter().map(|category| category.key.clone()).collect();
    let bars = rules.bars(gate, shop.performance.schedule.starts_at_ms, &categories).into_iter().map(|bar| {
        let fact = match bar.fact {
            Fact::Time => "time",
            Fact::Category => "category",
            Fact::Entries => "entries",
            Fact::EntriesLessExits => "entries_less_exits",
        };
        DoorBar { fact, from: bar.from, to: bar.to, reason: reason_word(bar.denial) }
    });
    let used =
        used.into_iter().filter(|(_id, used)| used.changed_at_ms >= since_ms).filter_map(|(id, used)| {
            let first = used
                .passages
                .into_iter()
                .filter(|passage| !passage.is_exit)
                .min_by_key(|passage| passage.at_ms)?;
            Some(UsedTicket {
                id,
                entries: used.entries,
                exits: used.exits,
                first_at: instant(first.at_ms),
                first_gate: first.gate,
            })
        });
    Ok(DoorManifest {
        now_ms,
        is_cancelled: shop.performance.status == PerformanceStatus::Cancelled,
        keys: app
            .selling
            .keys()
            .public_of(id.partition())
            .into_iter()
            .map(|(number, key)| (number.to_string(), BASE64URL_NOPAD.encode(&key)))
            .collect(),
        bars: bars.collect(),
        revoked,
        used: used.collect(),
    })
}

fn revoked(
    ledger: &marquee_ledger::read::Reader<'_>,
    id: PerformanceId,
) -> Result<Vec<RevokedTicket>, marquee_ledger::Broken> {
    let (mut revoked, mut after) = (Vec::new(), None);
    loop {
        let orders = ledger.orders_of(id, after, ORDERS)?;
        let Some(last) = orders.last() else { return Ok(revoked) };
        after = Some(last.id);
        for order in &orders {
            let blocked = ledger.note(order)?.is_blocked.then_some(Denial::Blocked);
            // What was never paid has no code.
            for (index, ticket) in
                (0..).zip(&order.tickets).filter(|(_index, ticket)| ticket.status != TicketStatus::Pending)
            {
                let for_all = order
                    .denial(index, ticket.serial)
                    .filter(|denial| *denial != Denial::GivenAway)
                    .or(blocked);
                if for_all.is_some() || ticket.serial > 0 {
                    let below_serial = for_all.is_none().then_some(ticket.serial);
                    revoked.push(RevokedTicket {
                        id: order.id.ticket(index),
                        below_serial,
                        reason: reason_word(for_all.unwrap_or(Denial::GivenAway)),
                    });
                }
            }
        }
    }
}

/// Read the names behind a performance's codes, sealed
///
/// `limit` counts bookings. A code may be missing, such as one of a date that was moved twice: it admits without a name.
#[utoipa::path(
    get, path = routes::DOOR_NAMES.path, tag = "box office",
    params(("id" = String, Path, description = "The performance's id"), Page),
    responses((status = 200, description = "In the order of the bookings", body = List<SealedBearer>)),
)]
async fn door_names(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    who: Staff,
    Spoken(texts): Spoken,
    page: Page,
) -> Result<axum::Json<List<SealedBearer>>, Problem> {
    who.at(&app, id.office(), Work::Scanning)?;
    aside(move || {
        let (shop, after) = (Shop::of_sold(&app, id)?, page.position()?);
        let orders = read(&app.replica, |ledger| ledger.orders_of(id, after, page.limit))?;
        let starts = [Some(shop.performance.schedule.starts_at_ms), shop.performance.moved_from_ms];
        let mut items = Vec::new();
        for order in &orders {
            let note = read(&app.replica, |ledger| ledger.note(order))?;
            for (index, ticket) in order.valid_tickets() {
                // An order has at most 200 tickets.
                let index = index as u8;
                let content = serde_json::to_vec(&TicketBearer::new(&shop, order, index, &note, texts))
                    .map_err(|error| Problem::internal(&error))?;
                let claims = |starts_at_ms| TicketClaims {
                    ticket: order.id.ticket(index),
                    performance: id,
                    serial: ticket.serial,
                    starts_at_ms,
                };
                let codes =
                    starts.into_iter().flatten().flat_map(|start| app.selling.keys().codes(&claims(start)));
                items.extend(
                    codes
                        .filter_map(|code| door::seal(&code, content.clone()))
                        .map(|(tag, sealed)| SealedBearer { tag, sealed }),
                );
            }
        }
        Ok(List::new(items, orders.last().filter(|_last| orders.len() == page.limit).map(|last| last.id)))
    })
    .await
}

/// Count a performance's visitors
#[utoipa::path(
    get, path = routes::DOOR_COUNT.path, tag = "box office",
    params(("id" = String, Path, description = "The performance's id")),
    responses((status = 200, description = "Over all gates", body = DoorTally)),
)]
async fn door_count(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    who: Staff,
) -> Result<axum::Json<DoorTally>, Problem> {
    who.at(&app, id.office(), Work::Scanning)?;
    let (count, sold) = read(&app.replica, |ledger| Ok((ledger.visitors(id)?, ledger.performance(id)?)))?;
    let sold = sold.ok_or(Refusal::UnknownPerformance)?;
    Ok(axum::Json(DoorTally {
        count: count.into(),
        sold: sold.seats.booked + sold.areas.iter().map(|area| area.booked).sum::<u32>(),
    }))
}

/// List who came in wrongly
///
/// Duplicates, and cancelled tickets, that a scanner let in while it was cut off.
#[utoipa::path(
    get, path = routes::DOOR_OBJECTIONS.path, tag = "box office",
    params(("id" = String, Path, description = "The performance's id")),
    responses((status = 200, description = "Each with all its times and gates", body = List<DoorObjection>)),
)]
async fn door_objections(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    who: Staff,
    Spoken(texts): Spoken,
) -> Result<axum::Json<List<DoorObjection>>, Problem> {
    who.at(&app, id.office(), Work::Searching)?;
    aside(move || {
        let told = |passage: Passage| DoorPassage {
            at: instant(passage.at_ms),
            gate: passage.gate,
            is_exit: passage.is_exit,
            objection: passage.objection.map(reason_word),
        };
        let mut items = Vec::new();
        for (ticket, mut used) in read(&app.replica, |ledger| ledger.attendances(id))? {
            if used.passages.iter().any(|passage| passage.objection.is_some()) {
                used.passages.sort_by_key(|passage| passage.at_ms);
                items.push(DoorObjection {
                    ticket: ScannedTicket::of(&app, ticket, id, texts)?,
                    passages: used.passages.into_iter().map(told).collect(),
                });
            }
        }
        Ok(List::new(items, None::<()>))
    })
    .await
}

/// Reads a whole performance: one at a time, and not on the threads that answer scans.
async fn aside<T: Send + 'static>(
    reading: impl FnOnce() -> Result<T, Problem> + Send + 'static,
) -> Result<axum::Json<T>, Problem> {
    static TURN: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());
    let turn = TURN.lock().await;
    let done = tokio::task::spawn_blocking(move || (reading(), turn).0).await;
    done.map_err(|panicked| Problem::internal(&panicked))?.map(axum::Json)
}
