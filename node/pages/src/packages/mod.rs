//! Packages and renewals for buyers, with the organizer pages in `staff`. Every path of a buyer ends with the holds
//! of a complete set, which the ordinary checkout sells.

pub(crate) mod overview;
pub(crate) mod renewal;
pub(crate) mod seats;
pub(crate) mod staff;

use marquee_ledger::packages::{PackageKind, PackageOffer};
use marquee_ledger::{Order, PackageId};
use marquee_services::packages;
use marquee_services::problem::Problem;
use marquee_texts::Texts;
use marquee_views::orders::performance_text::describe_performance;
use marquee_views::packages::offer::ShopPackage;
use marquee_views::packages::pass_wording::pass_key;

use crate::payments::options::package_options;
use crate::site::page_context::PageContext;

/// Loads a package that the request's host sells.
async fn load_shop_package(page_context: &PageContext, id: PackageId) -> Result<ShopPackage, Problem> {
    let offer = packages::public_package(&page_context.app, id).await?;
    ShopPackage::new(&page_context.app, offer)
        .filter(|package| page_context.root_shop().includes(&package.dates[0].event))
        .ok_or_else(|| Problem::not_found("package"))
}

/// Returns the separate bookings that the subscription of `order` has for added dates, each with its performance.
pub(crate) fn added_date_bookings(
    page_context: &PageContext,
    order: &Order,
) -> Result<Vec<(Order, String)>, Problem> {
    let app = &page_context.app;
    if !order.is_package() {
        return Ok(Vec::new());
    }
    let orders = app.selling.added_date_orders(order)?;
    let described = orders.into_iter().filter_map(|added| {
        let details = app.selling.performance_details_or_draft(added.performance)?;
        Some((added, describe_performance(page_context.texts(), &details, app.now_ms())))
    });
    Ok(described.collect())
}

/// Returns the number of events that the price of a choose-your-own package covers, or `None` for a series.
pub(crate) fn min_events(offer: &PackageOffer) -> Option<usize> {
    let PackageKind::Choice { min_events } = offer.package.definition.kind else { return None };
    Some(min_events.into())
}

/// Describes what a buyer gets, such as `The same seats at 4 performances`.
pub(crate) fn describe_kind(texts: Texts, offer: &PackageOffer, is_pass: bool) -> String {
    match min_events(offer) {
        Some(count) => texts.count("season-choice-summary", count),
        None => texts.count(pass_key("season-series-summary", is_pass), offer.dates.len()),
    }
}

/// States the largest saving over single tickets, rounded down to a whole percent.
pub(crate) fn describe_saving(texts: Texts, offer: &PackageOffer) -> Option<String> {
    let percents = offer
        .prices
        .iter()
        .filter_map(|price| ((price.singles - price.amount) * 100).checked_div(price.singles));
    let percent = u16::try_from(percents.max()?).ok().filter(|percent| *percent > 0)?;
    Some(texts.with("season-save-up-to", "share", texts.percentage(percent * 100)))
}

/// Returns why the public cannot buy a package, or `None` if it can.
pub(crate) fn sale_notice(page_context: &PageContext, offer: &PackageOffer) -> Option<String> {
    let selling = &page_context.app.selling;
    let texts = page_context.texts();
    let now_ms = page_context.app.now_ms();
    let definition = &offer.package.definition;
    let key = match offer.dates.iter().find_map(|id| selling.performance_details(*id)) {
        _any if now_ms >= definition.on_sale_until_ms => "sale-is-over",
        Some(_first) if offer.prices.is_empty() && offer.package.is_fixed() => "sale-is-stopped",
        _any if offer.prices.is_empty() => "sale-is-over",
        None => "draft-label",
        Some(first) if selling.is_online_sale_stopped(first.performance.id) => "sale-is-stopped",
        Some(first) if now_ms < definition.on_sale_from_ms => {
            let opening = texts.format_time(definition.on_sale_from_ms, &first.zone, now_ms);
            return Some(texts.with("on-sale-from", "when", opening.text));
        }
        Some(_first) if offer.package.is_preparing() => "problem-not-on-sale-yet",
        Some(_first) if package_options(page_context, offer).is_some_and(|options| !options.can_pay()) => {
            "box-office-only"
        }
        Some(_first) => return None,
    };
    Some(texts.t(key).into_owned())
}
