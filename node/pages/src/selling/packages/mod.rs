//! Season tickets for buyers. Every path ends with the holds of a complete set, which the ordinary checkout sells.

pub(crate) mod overview;
pub(crate) mod renewal;
pub(crate) mod seats;

use std::collections::BTreeSet;

use marquee_http::api::price_text::order_fee_notice;
use marquee_http::selling::pass_wording::{is_pass, pass_key};
use marquee_http::{App, Problem};
use marquee_ledger::packages::{PackageKind, PackageOffer};
use marquee_ledger::pricing::{FeeScope, SaleKind};
use marquee_ledger::{Order, PackageId};
use marquee_services::selling::{PerformanceDetails, packages};
use marquee_texts::Texts;

use super::payment_options::package_options;
use super::performance_text::describe_performance;
use crate::web::visit::PageContext;

/// A public package with its catalog data.
pub(crate) struct ShopPackage {
    pub(crate) offer: PackageOffer,
    /// The remaining performances, earliest first. Never empty.
    pub(crate) dates: Vec<PerformanceDetails>,
    pub(crate) is_pass: bool,
}

impl ShopPackage {
    /// Returns `None` if no performance remains.
    pub(crate) fn new(app: &App, offer: PackageOffer) -> Option<Self> {
        let dates: Vec<_> =
            offer.dates.iter().filter_map(|id| app.selling.performance_details(*id)).collect();
        let is_pass = is_pass(&app.selling, &offer.package);
        (!dates.is_empty()).then_some(Self { offer, dates, is_pass })
    }

    

    pub(crate) fn name(&self) -> String {
        self.offer.package.definition.name.clone()
    }

    fn path(&self) -> String {
        format!("/packages/{}", self.offer.package.id)
    }

    /// Returns the title and start of each performance.
    pub(crate) fn program(&self, texts: Texts) -> Vec<String> {
        self.dates.iter().map(|date| describe_performance(texts, date, 0)).collect()
    }
}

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

/// States the order fees of the performance with the highest fixed part, since a purchase pays only that part, and
/// those of the performances that charge another percentage.
pub(crate) fn highest_order_fees<'d>(
    texts: Texts,
    dates: impl IntoIterator<Item = &'d PerformanceDetails>,
) -> Option<String> {
    let mut notices = Vec::new();
    for date in dates {
        let fees = || date.performance.price_list().fees(FeeScope::Order, SaleKind::Online);
        let fixed: i64 = fees().map(|fee| fee.fixed).sum();
        let percent: u32 = fees().map(|fee| fee.percent.0).sum();
        notices.extend(order_fee_notice(texts, &date.performance).map(|notice| (fixed, percent, notice)));
    }
    notices.sort_unstable();
    let mut percents = BTreeSet::new();
    let mut shown = Vec::new();
    for (_fixed, percent, notice) in notices.into_iter().rev() {
        if percents.insert(percent) && (shown.is_empty() || percent > 0) {
            shown.push(notice);
        }
    }
    (!shown.is_empty()).then(|| shown.join("; "))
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
        Some(_first) if offer.prices.is_empty() && offer.package.is_series() => "sale-is-stopped",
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
