//! `/packages/{id}`: a package's performances and prices. Also the cards that lead there.

use std::collections::BTreeSet;
use std::sync::Arc;

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use futures_util::future::join_all;
use marquee_cluster::availability::PublicAvailability;
use marquee_http::extract::Id;
use marquee_ledger::catalog::terms::Price;
use marquee_ledger::packages::OfferPrice;
use marquee_ledger::{EventId, PackageId, PerformanceId, VenueId};
use marquee_services::organizations::storefronts::Shop;
use marquee_services::packages;
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_state::catalog::entity::Performance;
use marquee_texts::Texts;
use marquee_views::catalog::display_text::format_venue;
use marquee_views::catalog::start_text::format_start;
use marquee_views::packages::offer::{ShopPackage, highest_order_fees};
use marquee_views::packages::pass_wording::pass_key;

use super::seats::query_values;
use super::{describe_kind, describe_saving, min_events, sale_notice};
use crate::catalog::images::ImageView;
use crate::catalog::sale_state::sold_out_label;
use crate::packages::load_shop_package;
use crate::payments::options::{describe_options, package_options};
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{PageContext, PageLayout};

/// A storefront shows the packages of this many venues. Each venue's timetable shows its own.
pub(crate) const VENUES_MAX: usize = 20;

/// The data of `site/cards.html`.
pub(crate) struct PackageCard {
    pub(crate) href: String,
    pub(crate) name: String,
    pub(crate) summary: String,
    pub(crate) venue: String,
    pub(crate) prices: String,
    pub(crate) order_fees: Option<String>,
    pub(crate) saving: Option<String>,
    pub(crate) sale_notice: Option<String>,
    is_pass: bool,
}

#[derive(Template)]
#[template(path = "packages/overview.html")]
struct PackagePage {
    frame: PageLayout,
    card: PackageCard,
    description: String,
    problem: Option<ProblemView>,
    is_fixed: bool,
    events: Vec<EventDates>,
    prices: Vec<PriceRow>,
    price_note: String,
    payment_notice: Option<String>,
}

struct EventDates {
    id: EventId,
    title: String,
    href: String,
    poster: ImageView,
    dates: Vec<DateOption>,
}

struct DateOption {
    id: PerformanceId,
    when: String,
    is_chosen: bool,
    sold_out_label: Option<String>,
    /// Whether a seat can be bought, if only a wheelchair space.
    has_tickets: bool,
}

struct PriceRow {
    category: String,
    ticket_type: String,
    amount: String,
    saving: Option<String>,
}

impl PackageCard {
    /// Returns the key of a text about this package.
    fn text_key(&self, key: &'static str) -> &'static str {
        pass_key(key, self.is_pass)
    }

    /// Returns the key of the heading above these cards.
    pub(crate) fn heading_key(cards: &[Self]) -> &'static str {
        pass_key("season-tickets", cards.iter().all(|card| card.is_pass))
    }

    /// Returns the cards of a shop's packages at these venues, optionally only of those that still include an event.
    pub(crate) async fn list(
        page_context: &PageContext,
        shop: &Shop,
        venues: &[VenueId],
        event: Option<EventId>,
    ) -> Vec<Self> {
        let app = &page_context.app;
        let mut queries = Vec::new();
        for venue in venues.iter().take(VENUES_MAX) {
            if !app.is_box_office_only(venue.partition()) {
                queries.push(packages::listed_packages(app, venue.partition(), event));
            }
        }
        let answers = join_all(queries).await;
        answers
            .into_iter()
            .flatten()
            .filter_map(|offer| ShopPackage::new(app, offer))
            .filter(|package| shop.includes(&package.dates[0].event))
            .filter(|package| event.is_none_or(|id| package.dates.iter().any(|date| date.event.id == id)))
            .map(|package| Self::new(page_context, &package))
            .collect()
    }

    fn new(page_context: &PageContext, package: &ShopPackage) -> Self {
        let texts = page_context.texts();
        let offer = &package.offer;
        Self {
            href: package.path(),
            name: package.name(),
            summary: describe_kind(texts, offer, package.is_pass),
            is_pass: package.is_pass,
            venue: format_venue(&package.dates[0]),
            prices: texts.price_range(offer.prices.iter().map(|price| price.amount), offer.package.currency),
            order_fees: highest_order_fees(texts, &package.dates),
            saving: describe_saving(texts, offer),
            sale_notice: sale_notice(page_context, offer)
                .or_else(|| is_sold_out(page_context, package).then(|| texts.t("sold-out").into_owned())),
        }
    }
}

pub(crate) async fn show_package(
    page_context: PageContext,
    Id(id): Id<PackageId>,
    uri: Uri,
) -> Result<Response, Problem> {
    let package = load_shop_package(&page_context, id).await?;
    render(&page_context, &package, &uri, None)
}

/// Shows the page with the performances that the URL names, and the reason why they were rejected.
pub(super) fn render(
    page_context: &PageContext,
    package: &ShopPackage,
    uri: &Uri,
    problem: Option<ProblemView>,
) -> Result<Response, Problem> {
    let texts = page_context.texts();
    let offer = &package.offer;
    let definition = &offer.package.definition;
    page_context.render(&PackagePage {
        frame: page_context.performance_layout(&package.dates[0]),
        card: PackageCard::new(page_context, package),
        description: definition.description.clone(),
        problem,
        payment_notice: package_options(page_context, offer)
            .map(|options| describe_options(texts, options.has_bank_transfer, options.has_cards)),
        is_fixed: offer.package.is_fixed(),
        events: group_by_event(page_context, package, &query_values(uri, "date")),
        prices: offer.prices.iter().map(|price| price_row(texts, package, price)).collect(),
        price_note: match min_events(offer) {
            Some(count) => texts.count(pass_key("season-price-choice", package.is_pass), count),
            None if offer.dates.len() < definition.performances.len() => {
                texts.t(pass_key("season-price-remaining", package.is_pass)).into_owned()
            }
            None => texts.t(pass_key("season-price-series", package.is_pass)).into_owned(),
        },
    })
}

fn group_by_event(page_context: &PageContext, package: &ShopPackage, chosen: &[String]) -> Vec<EventDates> {
    let mut events: Vec<EventDates> = Vec::new();
    for date in &package.dates {
        let id = date.performance.id;
        let start_ms = date.performance.schedule.starts_at_ms;
        let availability = date_availability(page_context, package, date);
        let option = DateOption {
            id,
            when: format_start(page_context.texts(), start_ms, &date.zone, page_context.app.now_ms()).text,
            is_chosen: chosen.contains(&id.to_string()),
            sold_out_label: sold_out_label(page_context.texts(), &availability),
            has_tickets: availability.has_tickets(),
        };
        match events.iter_mut().find(|event| event.id == date.event.id) {
            Some(event) => event.dates.push(option),
            None => events.push(EventDates {
                id: date.event.id,
                title: date.event.facts.title.clone(),
                href: page_context.event_href(&date.event),
                poster: ImageView::poster(&date.event),
                dates: vec![option],
            }),
        }
    }
    events
}

/// Counts only the seats for which the package has a price. It needs no promo code for a hidden ticket type.
fn date_availability(
    page_context: &PageContext,
    package: &ShopPackage,
    date: &PerformanceDetails,
) -> PublicAvailability {
    let Performance { sale, seat_map_version, .. } = &*date.performance;
    let categories = date.hall.map_summary(*seat_map_version).map_or(&[][..], |map| &map.categories);
    let is_offered = |single: &Price| {
        let category = categories.get(usize::from(single.category)).map(|category| &category.key);
        let ticket_type = sale.concessions.get(usize::from(single.concession));
        let mut offered = package.offer.prices.iter();
        offered.any(|price| Some(&price.category) == category && Some(&price.ticket_type) == ticket_type)
    };
    let mut in_package = Performance::clone(&date.performance);
    Arc::make_mut(&mut in_package.sale).prices.retain(is_offered);
    let app = &page_context.app;
    app.replica.availability_with_code(&in_package, &sale.rules().hidden_concessions, app.now_ms())
}

/// Returns whether too few performances have tickets for a complete set.
fn is_sold_out(page_context: &PageContext, package: &ShopPackage) -> bool {
    let available =
        package.dates.iter().filter(|date| date_availability(page_context, package, date).has_tickets());
    match min_events(&package.offer) {
        Some(count) => available.map(|date| date.event.id).collect::<BTreeSet<_>>().len() < count,
        None => available.count() < package.dates.len(),
    }
}

fn price_row(texts: Texts, package: &ShopPackage, price: &OfferPrice) -> PriceRow {
    let money = |amount: i64| texts.money(amount, package.offer.package.currency);
    let mut categories =
        package.dates.iter().flat_map(|date| date.hall.categories(date.performance.seat_map_version));
    let category = categories.find(|category| category.key == price.category);
    PriceRow {
        category: category.map_or(&price.category, |category| &category.name).clone(),
        ticket_type: texts.word("concession", &price.ticket_type),
        amount: money(price.amount),
        saving: (price.singles > price.amount)
            .then(|| texts.with("season-save", "amount", money(price.singles - price.amount))),
    }
}
