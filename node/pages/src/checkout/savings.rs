//! The season ticket that would make a basket's single tickets cheaper.

use std::collections::{BTreeMap, BTreeSet};

use marquee_ledger::{Hold, OrderKind, PackageId};
use marquee_services::packages::listed_packages;
use marquee_services::problem::Problem;

use super::basket::Basket;
use crate::packages::sale_notice;
use crate::site::page_context::PageContext;

pub(super) struct PackageSaving {
    pub(crate) package: PackageId,
    pub(crate) words: String,
}

/// Returns the package on sale that saves the most. Only those that include the basket's events are priced.
pub(super) async fn find_saving(
    page_context: &PageContext,
    basket: &Basket,
) -> Result<Option<PackageSaving>, Problem> {
    let lines = || basket.lines.iter().filter(|line| line.kind == OrderKind::Tickets);
    let holds: Vec<&Hold> = lines().map(|line| &line.hold).collect();
    if basket.is_standalone || holds.len() < 2 {
        return Ok(None);
    }
    let app = &page_context.app;
    let office = holds[0].performance.office();
    let events: BTreeSet<_> = lines().map(|line| line.details.event.id).collect();
    let mut offers = BTreeMap::new();
    for event in events {
        for offer in listed_packages(app, office.venue(), Some(event)).await {
            offers.insert(offer.package.id, offer);
        }
    }
    let mut savings = Vec::new();
    for offer in offers.values().filter(|offer| sale_notice(page_context, offer).is_none()) {
        let saving = app.selling.package_saving(&offer.package, &holds)?;
        savings.extend(saving.map(|amount| (amount, &offer.package)));
    }
    let texts = page_context.texts();
    Ok(savings.into_iter().max_by_key(|(amount, _package)| *amount).map(|(amount, package)| {
        let amount = texts.money(amount, package.currency);
        let words =
            texts.with2("basket-package-saving", "name", package.definition.name.as_str(), "amount", amount);
        PackageSaving { package: package.id, words }
    }))
}
