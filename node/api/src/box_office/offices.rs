//! A box office and its performances: the data that a till or scanner loads first.

use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{Id, PagedList, Pagination};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::box_office::till::Till;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::pricing::{PriceList, SaleKind};
use marquee_ledger::{Currency, OfficeId, PerformanceId, TillId};
use marquee_services::RequestContext;
use marquee_services::box_office::office_overview::{OfferedPerformance, OfficeOverview};
use marquee_services::box_office::{clerk_offices, office_overview};
use marquee_services::problem::Problem;
use marquee_views::catalog::display_text::title_with_formats;
use marquee_views::customers::consent::sender_name;
use marquee_views::references::VenueReference;
use serde::Serialize;
use utoipa::ToSchema;

use super::fields::RequestLanguage;
use super::staff::OfficePathId;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::OFFICES, api_handler!(list_offices))
        .api_route(&routes::OFFICE, api_handler!(read_office))
        .api_route(&routes::OFFICE_PERFORMANCES, api_handler!(list_office_performances))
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
    #[serde(rename = "duty")]
    role: &'static str,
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
    /// The name of the organization that a customer's marketing consent is for.
    seller_name: String,
    /// The hall's name.
    hall: String,
    starts_at: String,
    /// Null if the event has no duration.
    ends_at: Option<String>,
    /// The time after which the door rejects tickets. Omitted if admission closes after the performance's end, as by default.
    #[serde(skip_serializing_if = "Option::is_none")]
    admission_closes_at: Option<String>,
    /// Start of the period in which a scanner that names no performances accepts the tickets. The door rules also apply.
    admits_from: String,
    /// End of that period, exclusive.
    admits_until: String,
    /// The time at which a scanner must delete the performance's names: the default closing time, or a later last entry.
    names_expire_at: String,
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
    get, operation_id = "list_offices", path = routes::OFFICES.path, tag = "box office",
    params(Pagination),
    responses((status = 200, description = "The box offices, sorted by venue creation time", body = PagedList<OfficeSummary>)),
)]
async fn list_offices(
    context: RequestContext,
    page: Pagination,
) -> Result<axum::Json<PagedList<OfficeSummary>>, Problem> {
    let found = clerk_offices::list_offices(&context, page.decode_cursor(), page.limit).await?;
    let items = found.venues.iter().map(|venue| OfficeSummary {
        id: OfficeId::for_venue(venue.id.partition()),
        venue: VenueReference::new(venue),
    });
    let unavailable = found.unavailable.iter().map(ToString::to_string).collect();
    Ok(axum::Json(PagedList { unavailable, ..PagedList::new(items.collect(), found.next) }))
}

/// Get a box office
#[utoipa::path(
    get, operation_id = "read_office", path = routes::OFFICE.path, tag = "box office",
    params(("id" = String, Path, description = "The box office's id, or a venue's id for its own box office")),
    responses((status = 200, description = "The box office and your role there", body = OfficeBody)),
)]
async fn read_office(
    Id(OfficePathId(id)): Id<OfficePathId>,
    context: RequestContext,
) -> Result<axum::Json<OfficeBody>, Problem> {
    let OfficeOverview { staff, venue, branch, tills } = office_overview::read_office(&context, id)?;
    let listed = |(id, till): (TillId, Till)| TillSummary {
        id,
        number: id.number(),
        is_open: till.session.is_some(),
        receipts: till.receipts,
    };
    let permissions = super::members::permission_names(staff.role.as_ref(), staff.permissions);
    let (role, gate, may_search) = staff.role.map_or(("manager", None, true), super::members::describe_role);
    Ok(axum::Json(OfficeBody {
        id,
        venue: VenueReference::new(&venue),
        branch,
        you: staff.name,
        role,
        gate,
        may_search,
        permissions,
        now_ms: context.replica().now_ms(),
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
    Id(OfficePathId(id)): Id<OfficePathId>,
    context: RequestContext,
    RequestLanguage(texts): RequestLanguage,
    page: Pagination,
) -> Result<axum::Json<PagedList<OfficePerformance>>, Problem> {
    let (offered, next) =
        office_overview::list_performances(&context, id, page.decode_cursor(), page.limit).await?;
    let mut items = Vec::with_capacity(offered.len());
    for OfferedPerformance { details, map, rules, remaining, admission, period, free } in offered {
        let performance = &details.performance;
        let list = PriceList { rules: &rules, ..performance.price_list() };
        let sale = &performance.sale;
        let now_ms = context.replica().now_ms();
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
        let closes_at_ms = performance.schedule.starts_at_ms.saturating_add(admission.closes_ms_after);
        items.push(OfficePerformance {
            id: performance.id,
            title: title_with_formats(texts, &details),
            seller_name: sender_name(context.selling(), texts, performance.id, &details.event.facts.title),
            hall: details.hall.name.clone(),
            starts_at: format_timestamp(performance.schedule.starts_at_ms),
            ends_at: performance.schedule.known_end_ms().map(format_timestamp),
            admission_closes_at: (!admission.has_default_closing).then(|| format_timestamp(closes_at_ms)),
            admits_from: format_timestamp(period.start),
            admits_until: format_timestamp(period.end),
            names_expire_at: format_timestamp(closes_at_ms.max(performance.schedule.ticket_expiry_ms())),
            is_cancelled: performance.status == PerformanceStatus::Cancelled,
            currency: sale.currency,
            currency_digits: marquee_texts::currency::decimal_places(sale.currency.code()),
            prices: prices.collect(),
            add_ons: add_ons.collect(),
            donation: list.rules.donation.as_ref().map(|donation| donation.name.clone()),
            accepts_payment_link: context.selling().accepts_payment_link(&[performance.id]),
            has_accessible_seats: map.accessible_seats().next().is_some(),
            has_seats: details.has_seats(),
            free,
        });
    }
    Ok(axum::Json(PagedList::new(items, next)))
}
