//! A box office and its performances: the data that a till or scanner loads first.

use axum::extract::State;
use marquee_cluster::replica::Failure;
use marquee_ledger::office::till::{LATE_SALE_WINDOW_MS, Till};
use marquee_ledger::pricing::{PriceList, QuantityLimits, SaleKind, SalesRules};
use marquee_ledger::terms::PerformanceStatus;
use marquee_ledger::{Currency, OfficeId, PerformanceId, TillId, VenueId};
use marquee_services::office::clerk_offices::find_clerk_venues;
use marquee_services::office::{door, office_level, read_ledger, staff};
use marquee_state::catalog::entity::Performance;
use marquee_state::partition::Partition;
use serde::Serialize;
use utoipa::ToSchema;

use super::fields::{MINUTE_MS, MINUTES_MAX, RequestLanguage};
use super::staff::{OfficePathId, StaffCredentials, StaffPermission};
use crate::api::references::VenueReference;
use crate::api::timestamps::format_timestamp;
use crate::catalog::halls::run_blocking;
use crate::extract::{Caller, Id, PagedList, Pagination};
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::{App, Problem, routes};

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::OFFICES, routes!(list_offices))
        .api_route(&routes::OFFICE, routes!(read_office))
        .api_route(&routes::OFFICE_PERFORMANCES, routes!(list_office_performances))
}

/// A venue's own box office.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ListedOffice)]
struct OfficeSummary {
    #[schema(value_type = String)]
    id: OfficeId,
    venue: VenueReference,
}

/// A box office as shown to its staff.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Office)]
struct OfficeBody {
    #[schema(value_type = String)]
    id: OfficeId,
    venue: VenueReference,
    /// Name of the branch, if the box office is one.
    branch: Option<String>,
    /// The caller's name.
    you: String,
    /// `manager`, `clerk`, `scanner` or `reseller`.
    duty: &'static str,
    /// A scanner's gate.
    gate: Option<String>,
    /// Whether the caller may search attendees by name.
    may_search: bool,
    /// The caller's permissions at a till. A manager has all of them; a scanner or reseller has none.
    permissions: Vec<&'static str>,
    /// The ledger's time in Unix milliseconds.
    now_ms: u64,
    /// Every till that was ever opened, plus the next unused one.
    tills: Vec<TillSummary>,
}

/// A till of a box office.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ListedTill)]
struct TillSummary {
    #[schema(value_type = String)]
    id: TillId,
    /// Till number, starting at 1.
    number: u8,
    /// Whether the till has an open session.
    is_open: bool,
    /// Number of the till's last receipt; 0 if it was never opened.
    receipts: u64,
}

/// A performance as shown at a till.
#[derive(Debug, Serialize, ToSchema)]
struct OfficePerformance {
    #[schema(value_type = String)]
    id: PerformanceId,
    /// Title of the event.
    title: String,
    /// The hall's name.
    hall: String,
    starts_at: String,
    /// Null if the event has no duration.
    ends_at: Option<String>,
    /// The time after which the door rejects tickets. Omitted if admission closes after the performance's end, as by default.
    #[serde(skip_serializing_if = "Option::is_none")]
    admission_closes_at: Option<String>,
    /// Whether the performance is cancelled.
    is_cancelled: bool,
    #[schema(value_type = String)]
    currency: Currency,
    /// Number of decimal digits of the currency.
    currency_digits: u32,
    /// The prices, starting with the default concession. They include ticket types that are hidden online.
    prices: Vec<OfficePrice>,
    /// Products that a till can sell with tickets.
    add_ons: Vec<OfficeAddOn>,
    /// The cause that donations go to; null if the performance accepts none.
    donation: Option<String>,
    /// False if a payment link could not be paid, because there is no gateway and no bank transfer.
    accepts_payment_link: bool,
    /// Whether the hall has wheelchair spaces or companion seats. Omitted if false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    has_accessible_seats: bool,
    /// Whether the performance has numbered seats.
    has_seats: bool,
    /// The number of tickets that the venue's tills can still sell. Omitted at a branch, which sells its own stock.
    #[serde(skip_serializing_if = "Option::is_none")]
    free: Option<u32>,
}

/// A product that is sold with tickets.
#[derive(Debug, Serialize, ToSchema)]
struct OfficeAddOn {
    /// Identifies the add-on in a sale.
    key: String,
    /// The name that customers see.
    name: String,
    /// Price of one unit in minor units, including tax.
    amount: i64,
    /// Maximum quantity per sale.
    max_per_order: u16,
    /// Units left in stock. Absent if the add-on is not limited.
    #[serde(skip_serializing_if = "Option::is_none")]
    remaining: Option<u32>,
}

/// The price of a ticket type.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct OfficePrice {
    /// The price category's key.
    pub(super) price_category: String,
    /// The concession's key.
    pub(super) concession: String,
    /// Localized name of the concession.
    pub(super) concession_name: String,
    /// Current price of one ticket at a till in minor units, including tax and per-ticket fees.
    pub(super) amount: i64,
}

/// List your box offices
///
/// Includes the box offices of your venues. Also includes those where your account is a clerk. A confined box
/// office node knows only its own clerks.
#[utoipa::path(
    get, operation_id = "offices", path = routes::OFFICES.path, tag = "box office",
    params(Pagination),
    responses((status = 200, description = "The box offices, sorted by venue creation time", body = PagedList<OfficeSummary>)),
)]
async fn list_offices(
    State(app): State<App>,
    caller: Caller,
    page: Pagination,
) -> Result<axum::Json<PagedList<OfficeSummary>>, Problem> {
    let (claims, after) = (caller.account()?, page.decode_cursor::<VenueId>()?);
    let mut venues: Vec<_> = app
        .replica
        .catalog_cache()
        .read()
        .venues_all()
        .filter(|venue| Some(venue.id) > after)
        .cloned()
        .collect();
    venues.sort_by_key(|venue| venue.id);
    let mut numbers: Vec<u32> = venues.iter().map(|venue| venue.id.partition()).collect();
    if app.is_confined_box_office() {
        numbers.retain(|venue| app.replica.replica_for(Partition::Venue(*venue)).is_some());
    }
    let clerk_venues = find_clerk_venues(&app.replica, claims, numbers).await;
    let (mut items, mut unavailable, mut last) = (Vec::new(), Vec::new(), None);
    for venue in venues {
        let number = venue.id.partition();
        let id = OfficeId::for_venue(number);
        if clerk_venues.found.contains(&number) || staff::is_office_manager(&app.replica, claims, &venue) {
            items.push(OfficeSummary { id, venue: VenueReference::new(&venue) });
        } else if clerk_venues.unavailable.contains(&number) {
            unavailable.push(id.to_string());
        }
        if items.len() == page.limit {
            last = Some(venue.id);
            break;
        }
    }
    Ok(axum::Json(PagedList { unavailable, ..PagedList::new(items, last) }))
}

/// Get a box office
#[utoipa::path(
    get, operation_id = "office", path = routes::OFFICE.path, tag = "box office",
    params(("id" = String, Path, description = "The box office's id, or a venue's id for its own box office")),
    responses((status = 200, description = "The box office and your role there", body = OfficeBody)),
)]
async fn read_office(
    State(app): State<App>,
    Id(OfficePathId(id)): Id<OfficePathId>,
    who: StaffCredentials,
) -> Result<axum::Json<OfficeBody>, Problem> {
    let worker = who.authorize(&app, id, StaffPermission::Look)?;
    let (mut tills, branches) = read_ledger(&app.replica, |ledger| {
        Ok((ledger.tills(id)?, ledger.hosted_branches(id.group().unwrap_or(0))?))
    })?;
    let branch = branches.into_iter().find_map(|(branch, name)| (branch == id).then_some(name));
    if branch.is_none() && !id.is_venue_office() {
        return Err(Problem::not_found("office"));
    }
    let next = (1..=u8::MAX)
        .map(|number| id.till(number))
        .find(|next| tills.iter().all(|(known, _till)| known != next));
    tills.extend(next.map(|next| (next, Till::default())));
    let listed = |(id, till): (TillId, Till)| TillSummary {
        id,
        number: id.number(),
        is_open: till.session.is_some(),
        receipts: till.receipts,
    };
    let permissions = super::members::permission_names(worker.duty.as_ref(), worker.permissions);
    let (duty, gate, may_search) = worker.duty.map_or(("manager", None, true), super::members::describe_role);
    Ok(axum::Json(OfficeBody {
        id,
        venue: VenueReference::new(&*super::staff::office_venue(&app, id)?),
        branch,
        you: worker.name,
        duty,
        gate,
        may_search,
        permissions,
        now_ms: app.replica.now_ms(),
        tills: tills.into_iter().map(listed).collect(),
    }))
}

/// List a box office's performances
///
/// Lists the venue's performances that are still open at the till or the door, or started at most 24 hours ago.
#[utoipa::path(
    get, operation_id = "office_performances", path = routes::OFFICE_PERFORMANCES.path, tag = "box office",
    params(("id" = String, Path, description = "The box office's id, or a venue's id for its own box office"), Pagination),
    responses((status = 200, description = "The performances, sorted by start time", body = PagedList<OfficePerformance>)),
)]
async fn list_office_performances(
    State(app): State<App>,
    Id(OfficePathId(id)): Id<OfficePathId>,
    who: StaffCredentials,
    RequestLanguage(texts): RequestLanguage,
    page: Pagination,
) -> Result<axum::Json<PagedList<OfficePerformance>>, Problem> {
    who.authorize(&app, id, StaffPermission::Look)?;
    let (reader, after, limit) = (app.clone(), page.decode_cursor()?, page.limit);
    let dates = run_blocking(move || current_performances(&reader, id, after, limit)).await?;
    let mut items = Vec::with_capacity(dates.len());
    for showing in dates.iter().filter_map(|date| app.selling.performance_details(date.1)) {
        let (performance, map) = (&showing.performance, app.selling.seat_map(&showing.performance)?);
        let (rules, remaining) = offered_at(&app, id, performance)?;
        let list = PriceList { rules: &rules, ..performance.price_list() };
        let (sale, now_ms) = (&performance.sale, app.replica.now_ms());
        let add_ons = list.rules.add_ons.iter().map(|add_on| OfficeAddOn {
            key: add_on.key.clone(),
            name: add_on.name.clone(),
            amount: list.add_on_price(add_on),
            max_per_order: add_on.max_per_order,
            remaining: remaining.add_on(&add_on.key),
        });
        let prices = (0..=u8::MAX).zip(&sale.concessions).flat_map(|(index, key)| {
            sale.prices.iter().filter(move |price| price.concession == index).map(|price| OfficePrice {
                price_category: map.category(price.category).to_owned(),
                concession: key.clone(),
                concession_name: texts.word("concession", key),
                amount: list.ticket_price(price.amount, now_ms, SaleKind::Counter),
            })
        });
        let admission = door::rules(&app.replica, id, Some(performance.id))?;
        let closes_at_ms = performance.schedule.starts_at_ms.saturating_add(admission.closes_ms_after);
        items.push(OfficePerformance {
            id: performance.id,
            title: crate::api::display_text::title_with_formats(texts, &showing),
            hall: showing.hall.name.clone(),
            starts_at: format_timestamp(performance.schedule.starts_at_ms),
            ends_at: performance.schedule.known_end_ms().map(format_timestamp),
            admission_closes_at: (!admission.has_default_closing).then(|| format_timestamp(closes_at_ms)),
            is_cancelled: performance.status == PerformanceStatus::Cancelled,
            currency: sale.currency,
            currency_digits: marquee_texts::currency::decimal_places(sale.currency.code()),
            prices: prices.collect(),
            add_ons: add_ons.collect(),
            donation: list.rules.donation.as_ref().map(|donation| donation.name.clone()),
            accepts_payment_link: app.selling.accepts_payment_link(&[performance.id]),
            has_accessible_seats: map.accessible_seats().next().is_some(),
            has_seats: showing.has_seats(),
            free: if id.is_venue_office() { free_tickets(&app, performance) } else { None },
        });
    }
    Ok(axum::Json(PagedList::new(items, dates.last().filter(|_last| dates.len() == page.limit))))
}

/// Counts hidden ticket types and wheelchair spaces too, because a till sells them.
fn free_tickets(app: &App, performance: &Performance) -> Option<u32> {
    let hidden = &performance.rules().hidden_concessions;
    let available = app.replica.availability_with_code(performance, hidden, app.replica.now_ms());
    Some(available.left()?.saturating_add(available.wheelchair_spaces()))
}

/// Returns the rules by which an office sells now, and the remaining quantities.
fn offered_at(
    app: &App,
    office: OfficeId,
    performance: &Performance,
) -> Result<(SalesRules, QuantityLimits), Failure> {
    let limits = app.replica.catalog_cache().read().quantity_limits(performance.id).clone();
    if limits.is_empty() || !office.is_venue_office() {
        return Ok((limits.branch_rules(performance.rules()), QuantityLimits::default()));
    }
    let stock = read_ledger(&app.replica, |ledger| ledger.stock(performance.id))?;
    let (mut rules, remaining) = (performance.rules().clone(), stock.unwrap_or_default().remaining());
    rules.tiers.retain(|tier| remaining.tier(&tier.name) != Some(0));
    Ok((rules, remaining))
}

/// Returns the starts and ids of up to `limit` performances that an office lists, following `after`. It can
/// read the door rules of a year of past performances, so call it on a blocking thread. The caller authorizes the request.
pub fn current_performances(
    app: &App,
    office: OfficeId,
    after: Option<(u64, PerformanceId)>,
    limit: usize,
) -> Result<Vec<(u64, PerformanceId)>, Problem> {
    let (now_ms, level) = (app.replica.now_ms(), office_level(&app.replica, office));
    let venue = super::staff::office_venue(app, office)?.id;
    let longest_ms =
        app.replica.snapshot()?.sales_index()?.longest_admission_ms(office.venue()).map_err(Failure::from)?;
    // Until the index is built, assume the longest rule that can be set.
    let longest_ms = longest_ms.unwrap_or(u64::from(MINUTES_MAX) * MINUTE_MS);
    // The unfinished performances already include those of the day before.
    let since_ms = now_ms.saturating_sub(longest_ms.saturating_sub(LATE_SALE_WINDOW_MS));
    let candidates: Vec<_> = {
        let catalog = app.replica.catalog_cache().read();
        catalog
            .unfinished_at_venue(venue, since_ms)
            .filter(|performance| Some((performance.schedule.starts_at_ms, performance.id)) > after)
            .filter(|performance| catalog.is_published(performance))
            .map(|performance| (performance.id, performance.schedule))
            .collect()
    };
    Ok(read_ledger(&app.replica, |ledger| {
        let mut listed = Vec::new();
        for (id, schedule) in &candidates {
            let starts_at_ms = schedule.starts_at_ms;
            // A closed performance stays for a day, so that staff can review its attendance and conflicts.
            let listed_until_ms = schedule.default_closing_ms(level).max(starts_at_ms + LATE_SALE_WINDOW_MS);
            if now_ms <= listed_until_ms
                || now_ms
                    <= starts_at_ms.saturating_add(ledger.door_rules(office, Some(*id))?.closes_ms_after)
            {
                listed.push((starts_at_ms, *id));
            }
            if listed.len() == limit {
                break;
            }
        }
        Ok(listed)
    })?)
}
