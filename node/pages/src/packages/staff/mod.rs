//! `/organizer/packages`: the list of packages, with their forms, subscribers, renewals and seat moves.

pub(crate) mod form;
mod impact;
pub(crate) mod renewals;
pub(crate) mod seat_move;
pub(crate) mod subscribers;

use std::collections::BTreeSet;
use std::sync::Arc;

use askama::Template;
use axum::response::Response;
use futures_util::future::join_all;
use marquee_ledger::PackageId;
use marquee_ledger::packages::PackageOffer;
use marquee_services::packages;
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_state::catalog::entity::Venue;
use marquee_views::packages::pass_wording::is_pass;

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::FieldOption;
use crate::packages::{describe_kind, describe_saving, sale_notice};
use crate::site::page_context::{NavItem, PageLayout, ok_within_timeout};

const LIST_PATH: &str = "/organizer/packages";

#[derive(Template)]
#[template(path = "packages/list.html")]
struct PackageListPage {
    frame: PageLayout,
    venues: Vec<FieldOption>,
    /// The names of the venues that did not respond.
    unavailable: Vec<String>,
    rows: Vec<PackageRow>,
}

struct PackageRow {
    id: PackageId,
    name: String,
    summary: String,
    prices: String,
    saving: Option<String>,
    sale_notice: Option<String>,
    sold: String,
}

pub(crate) async fn list_packages(organizer: OrganizerContext) -> Result<Response, Problem> {
    let context = organizer.context();
    let venues = played_venues(&organizer);
    let mut queries = Vec::new();
    for venue in &venues {
        queries.push(ok_within_timeout(packages::managed_packages(&context, venue.id.partition())));
    }
    let answers = join_all(queries).await;
    let mut page = PackageListPage {
        frame: organizer.layout(NavItem::Organize),
        venues: Vec::new(),
        unavailable: Vec::new(),
        rows: Vec::new(),
    };
    for (venue, answer) in venues.iter().zip(answers) {
        page.venues.push(FieldOption::new(venue.id.to_string(), &venue.facts.name));
        page.unavailable.extend(answer.is_none().then(|| venue.facts.name.clone()));
        let own =
            answer.iter().flatten().filter(|offer| offer.package.seller == organizer.grant.organization);
        page.rows.extend(own.rev().map(|offer| package_row(&organizer, venue, offer)));
    }
    organizer.render(&page)
}

/// Returns the member's venues at which the organization has performances.
fn played_venues(organizer: &OrganizerContext) -> Vec<Arc<Venue>> {
    let seller = organizer.grant.organization;
    let catalog = organizer.app.replica.catalog_cache().read();
    let covered = catalog
        .venues_played_by(seller)
        .filter(|id| organizer.grant.covers(seller.owner(), Some(id.partition())));
    covered.filter_map(|id| catalog.venue(id).cloned()).collect()
}

/// Returns the package's next performance, or else any of its past ones.
fn sample_performance(organizer: &OrganizerContext, offer: &PackageOffer) -> Option<PerformanceDetails> {
    let mut ids = offer.dates.iter().chain(&offer.package.definition.performances);
    ids.find_map(|id| organizer.app.selling.performance_details_or_draft(*id))
}

/// Returns why the remaining performances of a series cannot be sold together, if they cannot.
fn describe_obstacle(organizer: &OrganizerContext, offer: &PackageOffer) -> Option<String> {
    let localizer = &organizer.localizer;
    let is_open = offer.package.is_fixed() && localizer.now_ms() < offer.package.definition.on_sale_until_ms;
    if !is_open || offer.dates.is_empty() || !offer.prices.is_empty() {
        return None;
    }
    let dates = offer.dates.iter().filter_map(|id| organizer.app.selling.performance_or_draft(*id));
    let maps: BTreeSet<_> = dates.map(|date| (date.hall, date.seat_map_version)).collect();
    Some(localizer.t(if maps.len() > 1 { "package-unsellable-maps" } else { "package-unsellable-prices" }))
}

fn package_row(organizer: &OrganizerContext, venue: &Venue, offer: &PackageOffer) -> PackageRow {
    let texts = organizer.localizer.texts();
    let definition = &offer.package.definition;
    let mut summary = vec![venue.facts.name.clone()];
    let is_pass = is_pass(&organizer.app.selling, &offer.package);
    summary.extend((!offer.dates.is_empty()).then(|| describe_kind(texts, offer, is_pass)));
    PackageRow {
        id: offer.package.id,
        name: definition.name.clone(),
        summary: summary.join(" · "),
        prices: texts.price_range(offer.prices.iter().map(|price| price.amount), offer.package.currency),
        saving: describe_saving(texts, offer),
        sale_notice: describe_obstacle(organizer, offer)
            .or_else(|| sale_notice(&organizer.page_context, offer)),
        sold: texts.number(offer.package.subscriptions.into()),
    }
}
