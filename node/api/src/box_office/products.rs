//! A till's lookups of packages, renewals and cards. They read only this node's data, so they work offline.

use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{Json, PagedList, Pagination, Query};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::gift_cards::CardState;
use marquee_ledger::gift_cards::products::CardProductKind;
use marquee_ledger::ids::CardId;
use marquee_ledger::packages::{PackageKind, PackageOffer, Renewal};
use marquee_ledger::{Currency, PackageId, PerformanceId, RenewalId};
use marquee_services::box_office::staff_access::NAME_CHARS_MAX;
use marquee_services::box_office::tills::products;
use marquee_services::box_office::tills::products::OpenRenewal;
use marquee_services::problem::Problem;
use marquee_texts::Texts;
use marquee_views::catalog::display_text::format_seat_with_kind;
use marquee_views::customers::bodies::ContactBody;
use marquee_views::customers::consent::sender_name;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::offices::OfficePrice;
use super::tills::TillContext;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::TILL_PRODUCTS, api_handler!(list_till_products))
        .api_route(&routes::TILL_RENEWALS, api_handler!(find_till_renewals))
        .api_route(&routes::TILL_BALANCE_CHECKS, api_handler!(check_balance_at_till))
}

/// The products that a till sells besides single tickets.
#[derive(Debug, Serialize, ToSchema)]
struct TillProducts {
    /// The packages that are on sale or can be renewed.
    packages: Vec<TillPackage>,
    /// The gift cards and passes that are on sale.
    cards: Vec<TillCardProduct>,
}

/// A series or a choose-your-own package.
#[derive(Debug, Serialize, ToSchema)]
struct TillPackage {
    #[schema(value_type = String)]
    id: PackageId,
    name: String,
    /// The number of events to choose; null for a series.
    min_events: Option<u8>,
    /// Whether subscribers can renew now.
    has_renewals: bool,
    /// The remaining performances, earliest first.
    #[schema(value_type = Vec<String>)]
    performance_ids: Vec<PerformanceId>,
    /// The website's price for a seat in the series, or for one chosen event. A quote has the till's exact price.
    prices: Vec<OfficePrice>,
}

/// A gift card or pass. Amounts are in minor units.
#[derive(Debug, Serialize, ToSchema)]
struct TillCardProduct {
    #[schema(value_type = String)]
    id: PerformanceId,
    name: String,
    /// The name of the organization that a customer's marketing consent is for.
    seller_name: String,
    #[schema(value_type = String)]
    currency: Currency,
    /// The lowest amount.
    min: i64,
    /// The highest amount. For a pass, it equals `min`.
    max: i64,
    /// Amounts to suggest.
    suggested: Vec<i64>,
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct RenewalSearch {
    /// The package to renew.
    #[param(value_type = String)]
    package_id: PackageId,
    /// Words from the subscriber's name or e-mail address. Only the first 100 characters count.
    q: Option<String>,
}

/// A subscriber who has not renewed yet.
#[derive(Debug, Serialize, ToSchema)]
struct TillRenewal {
    #[schema(value_type = String)]
    id: RenewalId,
    /// The subscriber's name, or else their e-mail address.
    name: String,
    /// The subscriber's e-mail address; may be empty.
    email: String,
    /// The subscriber's newest contact details at the venue. For a clerk, `address` and `note` are empty without `q`.
    contact: ContactBody,
    /// Last season's seats.
    seats: Vec<TillRenewalSeat>,
}

/// An open renewal that a search for bookings has found.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct OfficeSubscriber {
    #[serde(flatten)]
    renewal: TillRenewal,
    /// The series to renew.
    #[schema(value_type = String)]
    package_id: PackageId,
    package_name: String,
    /// Whether the name only resembles the search.
    is_similar: bool,
    /// False if a payment link could not be paid, because there is no gateway and no bank transfer.
    accepts_payment_link: bool,
}

/// A subscriber's seat or standing ticket.
#[derive(Debug, Serialize, ToSchema)]
struct TillRenewalSeat {
    /// The id of the seat or area.
    id: String,
    /// The seat's label, which marks a wheelchair space or companion seat.
    place: String,
    /// `wheelchair` for a wheelchair space, or `companion` for a companion seat. Otherwise omitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    seat_kind: Option<&'static str>,
    /// The concession's key.
    concession: String,
}

/// The gift card or pass to check.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct TillBalanceForm {
    /// The scanned or typed code. A till needs no PIN.
    code: String,
}

/// A gift card or pass that can pay.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct TillBalance {
    #[schema(value_type = String)]
    id: CardId,
    /// The last characters of the code.
    suffix: String,
    #[schema(value_type = String)]
    currency: Currency,
    /// The available amount in minor units.
    balance: i64,
    /// The visits that a pass has left; null for other cards.
    visits: Option<i64>,
    /// Null if the card does not expire.
    expires_at: Option<String>,
}

/// List a till's packages, gift cards and passes
#[utoipa::path(
    get, path = routes::TILL_PRODUCTS.path, tag = "box office",
    params(("id" = String, Path, description = "The till's id")),
    responses((status = 200, description = "The products", body = TillProducts)),
)]
async fn list_till_products(at: TillContext) -> Result<axum::Json<TillProducts>, Problem> {
    let on_sale = products::list_products(&at.clerk)?;
    let mut packages = Vec::new();
    for (PackageOffer { package, dates, prices, .. }, has_renewals) in on_sale.packages {
        let min_events = if let PackageKind::Choice { min_events } = package.definition.kind {
            Some(min_events)
        } else {
            None
        };
        let prices = prices.into_iter().map(|price| OfficePrice {
            price_category: price.category,
            concession_name: at.texts.word("concession", &price.ticket_type),
            concession: price.ticket_type,
            amount: price.amount / i64::from(min_events.unwrap_or(1)),
        });
        let name = package.definition.name;
        packages.push(TillPackage {
            id: package.id,
            name,
            min_events,
            has_renewals,
            performance_ids: dates,
            prices: prices.collect(),
        });
    }
    let mut cards = Vec::new();
    for (id, product) in on_sale.cards {
        let price = product.price(None).unwrap_or(0);
        let (min, max, suggested) = if let CardProductKind::GiftCard { suggested, min, max } = &product.kind {
            (*min, *max, suggested.clone())
        } else {
            (price, price, Vec::new())
        };
        cards.push(TillCardProduct {
            id,
            name: product.name.clone(),
            seller_name: sender_name(&at.app.selling, at.texts, id, &product.name),
            currency: product.currency,
            min,
            max,
            suggested,
        });
    }
    Ok(axum::Json(TillProducts { packages, cards }))
}

/// Find subscribers to renew at a till
#[utoipa::path(
    get, path = routes::TILL_RENEWALS.path, tag = "box office",
    params(("id" = String, Path, description = "The till's id"), RenewalSearch, Pagination),
    responses((status = 200, description = "The matching open renewals", body = PagedList<TillRenewal>)),
)]
async fn find_till_renewals(
    at: TillContext,
    Query(RenewalSearch { package_id, q }): Query<RenewalSearch>,
    page: Pagination,
) -> Result<axum::Json<PagedList<TillRenewal>>, Problem> {
    let words = q.unwrap_or_default().chars().take(NAME_CHARS_MAX).collect();
    let found =
        products::find_renewals(&at.clerk, package_id, words, page.decode_cursor(), page.limit).await?;
    let next = found.last().map(|last| last.renewal.id).filter(|_id| found.len() == page.limit);
    let items = found.into_iter().map(|renewal| TillRenewal::new(at.texts, renewal));
    Ok(axum::Json(PagedList::new(items.collect(), next)))
}

impl TillRenewal {
    fn new(texts: Texts, OpenRenewal { renewal, map, contact, .. }: OpenRenewal) -> Self {
        let seat = |(place, concession): (SeatOrArea, String)| {
            let id = match place {
                SeatOrArea::Seat(seat) => map.id_prefix().seat_id(seat),
                SeatOrArea::Area(area) => map.id_prefix().area_id(area),
            };
            TillRenewalSeat {
                id: id.to_string(),
                place: format_seat_with_kind(texts, &map, place),
                seat_kind: map.seat_kind(place),
                concession,
            }
        };
        let Renewal { id, buyer, seats, .. } = renewal;
        Self {
            id,
            contact: contact.into(),
            name: if buyer.name.is_empty() { buyer.email.clone() } else { buyer.name },
            email: buyer.email,
            seats: seats.into_iter().map(seat).collect(),
        }
    }
}

impl OfficeSubscriber {
    pub(crate) fn new(app: &App, texts: Texts, found: OpenRenewal, is_similar: bool) -> Self {
        Self {
            accepts_payment_link: app.selling.accepts_payment_link(&found.package.definition.performances),
            package_id: found.package.id,
            package_name: found.package.definition.name.clone(),
            renewal: TillRenewal::new(texts, found),
            is_similar,
        }
    }
}

/// Check a gift card or pass at a till
///
/// A card that cannot pay gets the same error as in a sale.
#[utoipa::path(
    post, path = routes::TILL_BALANCE_CHECKS.path, tag = "box office", request_body = TillBalanceForm,
    params(("id" = String, Path, description = "The till's id")),
    responses((status = 200, description = "The balance", body = TillBalance)),
)]
async fn check_balance_at_till(
    at: TillContext,
    Json(form): Json<TillBalanceForm>,
) -> Result<axum::Json<TillBalance>, Problem> {
    Ok(axum::Json(products::check_balance(&at.clerk, &form.code)?.into()))
}

impl From<CardState> for TillBalance {
    fn from(state: CardState) -> Self {
        Self {
            id: state.card.id,
            suffix: state.card.suffix().to_owned(),
            currency: state.card.currency,
            balance: state.available,
            visits: state.visits_left(),
            expires_at: state.card.expires_at_ms.map(format_timestamp),
        }
    }
}
