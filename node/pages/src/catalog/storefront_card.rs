//! The marketplace's links to its sellers' storefronts.

use std::collections::BTreeSet;

use marquee_http::App;
use marquee_ledger::OrganizationId;
use marquee_services::organizations::storefronts::Shop;
use marquee_state::catalog::query::ListedEvent;
use marquee_views::checkout::links::card_shop_path;

use crate::catalog::images::ImageView;

const STOREFRONTS_MAX: usize = 6;
const POSTERS_MAX: usize = 3;

pub(crate) struct StorefrontCard {
    pub(crate) name: String,
    pub(crate) href: String,
    pub(crate) timetable: Option<String>,
    pub(crate) card_shop: Option<String>,
    pub(crate) posters: Vec<ImageView>,
}

impl StorefrontCard {
    /// Lists the sellers of `events` that have a public profile. The caller must not hold the catalog's lock.
    pub(crate) fn list(app: &App, events: &[ListedEvent]) -> Vec<Self> {
        let mut seen = BTreeSet::new();
        let owners = events.iter().map(|listed| listed.event.stamp.owner).filter(|owner| seen.insert(*owner));
        let cards = owners.map(OrganizationId::from_owner).filter_map(|seller| {
            let name = app.selling.brand(seller)?.name().to_owned();
            let shop = Shop::of_seller(&app.replica, seller);
            let card_venues = app.replica.catalog_cache().read().card_venues(seller);
            let own = events.iter().filter(|listed| shop.includes(&listed.event));
            Some(Self {
                name,
                href: shop.path("/"),
                timetable: shop.timetable_path(),
                card_shop: card_venues.first().copied().map(card_shop_path),
                posters: own.take(POSTERS_MAX).map(|listed| ImageView::poster(&listed.event)).collect(),
            })
        });
        cards.take(STOREFRONTS_MAX).collect()
    }
}
