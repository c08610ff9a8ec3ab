//! The effect of a [`PaymentBlock`] on sales. Every node reads the blocks from its catalog copy.

use std::collections::BTreeMap;
use std::sync::Arc;

use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{OrganizationId, PerformanceId};
use marquee_state::catalog::Performance;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::organizations::PaymentBlock;

use crate::organizations::suspension::is_suspended;

/// A seller's highest ticket price in each currency, in minor units.
pub(crate) type TopPrices = BTreeMap<String, i64>;

/// Returns whether a performance has paid tickets, and the gateway rejects their payments.
#[must_use]
pub fn is_payment_blocked(catalog: &CatalogIndex, id: PerformanceId) -> bool {
    if !has_payment_blocks(catalog) {
        return false;
    }
    let block = seller_id(catalog, id).and_then(|seller| catalog.organizations().payment_block(seller));
    if let Some(product) = catalog.card_product(id) {
        return block.is_some_and(|block| block.covers(product.currency.code()));
    }
    block.zip(catalog.performance(id)).is_some_and(|(block, performance)| {
        let sale = &performance.sale;
        block.covers(sale.currency.code()) && sale.prices.iter().any(|price| price.amount > 0)
    })
}

/// Returns the sellers with tickets on offer that buyers cannot pay for.
#[must_use]
pub fn blocked_sellers(catalog: &CatalogIndex, now_ms: u64) -> Vec<(OrganizationId, &PaymentBlock)> {
    if !has_payment_blocks(catalog) {
        return Vec::new();
    }
    let organizations = catalog.organizations();
    let mut performances = catalog
        .owners()
        .map(OrganizationId::from_owner)
        .filter(|seller| organizations.payment_block(*seller).is_some())
        .flat_map(|seller| catalog.unfinished_organization_schedule(seller, now_ms));
    let sellers = top_prices(catalog, now_ms, &mut performances);
    let affected = sellers.into_iter().filter_map(|(seller, prices)| {
        let block = organizations.payment_block(seller)?;
        prices.keys().any(|currency| block.covers(currency)).then_some((seller, block))
    });
    affected.collect()
}

/// Returns whether a block leaves no way to book online: neither a free ticket nor a bank transfer.
pub(crate) fn is_sale_blocked(catalog: &CatalogIndex, id: PerformanceId, now_ms: u64) -> bool {
    is_payment_blocked(catalog, id)
        && catalog.performance_or_draft(id).is_some_and(|performance| {
            let rules = performance.rules();
            let starts_at_ms = performance.schedule.starts_at_ms;
            rules.pay_later.as_ref().and_then(|terms| terms.due_at_ms(now_ms, starts_at_ms)).is_none()
                && performance.sale.prices.iter().all(|price| price.amount > 0)
        })
}

pub(crate) fn has_payment_blocks(catalog: &CatalogIndex) -> bool {
    catalog.organizations().payment_blocks().next().is_some()
}

pub(crate) fn seller_id(catalog: &CatalogIndex, performance: PerformanceId) -> Option<OrganizationId> {
    let event = catalog.event_or_draft(catalog.performance_or_draft(performance)?.event)?;
    Some(OrganizationId::from_owner(event.stamp.owner))
}

/// Returns each seller's prices for those of `performances` that are published, paid and still on sale.
pub(super) fn top_prices(
    catalog: &CatalogIndex,
    now_ms: u64,
    performances: &mut dyn Iterator<Item = &Arc<Performance>>,
) -> BTreeMap<OrganizationId, TopPrices> {
    let mut sellers = BTreeMap::<OrganizationId, TopPrices>::new();
    for performance in performances {
        if performance.status == PerformanceStatus::Scheduled
            && now_ms < performance.schedule.sold_until_ms()
            && let Some(event) = catalog.event(performance.event)
            && !is_suspended(catalog, performance.id)
            && let Some(price @ 1..) = performance.sale.prices.iter().map(|price| price.amount).max()
        {
            let prices = sellers.entry(OrganizationId::from_owner(event.stamp.owner)).or_default();
            let top = prices.entry(performance.sale.currency.to_string()).or_default();
            *top = price.max(*top);
        }
    }
    sellers
}
