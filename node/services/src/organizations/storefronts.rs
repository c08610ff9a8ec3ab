//! The URLs of storefronts and their events. [`CatalogIndex::seller_by_slug`] and [`CatalogIndex::event_by_slug`]
//! resolve them.

use marquee_cluster::replica::Replica;
use marquee_ledger::{OrganizationId, PerformanceId, VenueId};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::Event;

use super::host_names::url_of_seller;
use crate::organizations::branding::single_seller;
use crate::{Problem, SellerHost, kinds};

/// The marketplace or one storefront. It decides which events a public page shows, and where its links lead.
#[derive(Debug, Clone, Default)]
pub struct Shop {
    seller: Option<OrganizationId>,
    /// The [`storefront_path`]. Empty for the marketplace.
    prefix: String,
    /// Whether a storefront replaces the marketplace at `/`.
    is_at_root: bool,
}

impl Shop {
    /// Returns the shop at `/`: the storefront of the host's owner or of the single seller, or else the marketplace.
    #[must_use]
    pub fn at_root(replica: &Replica, host: Option<&SellerHost>) -> Self {
        match host.map(|host| host.organization).or_else(|| single_seller(replica)) {
            Some(seller) => Self { is_at_root: true, ..Self::of_seller(replica, seller) },
            None => Self::default(),
        }
    }

    /// Returns a seller's storefront on the platform's hosts.
    #[must_use]
    pub fn of_seller(replica: &Replica, seller: OrganizationId) -> Self {
        let prefix = storefront_path(&replica.catalog_cache().read(), seller);
        Self { seller: Some(seller), prefix, is_at_root: single_seller(replica) == Some(seller) }
    }

    /// Narrows this shop to the storefront with a current or former slug.
    ///
    /// # Errors
    /// `not-found` if there is none, or if this shop is another seller's.
    pub fn storefront(self, replica: &Replica, slug: &str) -> Result<Self, Problem> {
        let seller = replica.catalog_cache().read().seller_by_slug(slug);
        match seller {
            Some(seller) if self.seller.is_none() => Ok(Self::of_seller(replica, seller)),
            Some(seller) if self.seller == Some(seller) => Ok(self),
            Some(_) | None => Err(Problem::new(kinds::NOT_FOUND)),
        }
    }

    /// Returns `None` for the marketplace.
    #[must_use]
    pub const fn seller(&self) -> Option<OrganizationId> {
        self.seller
    }

    /// Returns whether the event's seller sells here. The event may still be hidden.
    #[must_use]
    pub fn includes(&self, event: &Event) -> bool {
        self.seller.is_none_or(|seller| event.stamp.owner == seller.owner())
    }

    /// Returns this shop's path for `/`, `/search`, `/feed.atom` or `/calendar.ics`.
    #[must_use]
    pub fn path(&self, page: &str) -> String {
        if self.seller.is_none() || self.is_at_root {
            page.to_owned()
        } else {
            format!("{}{}", self.prefix, page.trim_end_matches('/'))
        }
    }

    /// Returns the path of an event that this shop [includes](Self::includes).
    #[must_use]
    pub fn event_path(&self, catalog: &CatalogIndex, event: &Event) -> String {
        if self.seller.is_some() { event_path(catalog, event) } else { format!("/events/{}", event.id) }
    }

    /// Returns the path of a storefront's timetable. The marketplace has none.
    #[must_use]
    pub fn timetable_path(&self) -> Option<String> {
        self.seller.map(|_seller| format!("{}/timetable", self.prefix))
    }

    /// Returns the path of a venue's page, which may have a query.
    #[must_use]
    pub fn venue_path(&self, venue: VenueId) -> String {
        self.timetable_path().map_or_else(|| format!("/venues/{venue}"), |path| format!("{path}?at={venue}"))
    }

    /// Returns the URL to index and share for one of this shop's paths. It is on the seller's own host, if there is one.
    #[must_use]
    pub fn canonical_url(&self, replica: &Replica, base_url: &str, path: &str) -> String {
        let Some(own_url) = self.seller.and_then(|seller| url_of_seller(replica, seller, base_url)) else {
            return format!("{base_url}{path}");
        };
        let at_root = ["/", "/search"].into_iter().find(|page| self.path(page) == path);
        format!("{own_url}{}", at_root.unwrap_or(path))
    }
}

/// Returns the [canonical URL](Shop::canonical_url) of an event, which is in its seller's storefront.
#[must_use]
pub fn event_url(replica: &Replica, base_url: &str, event: &Event) -> String {
    let own_url = url_of_seller(replica, OrganizationId::from_owner(event.stamp.owner), base_url);
    let path = event_path(&replica.catalog_cache().read(), event);
    format!("{}{path}", own_url.as_deref().unwrap_or(base_url))
}

/// Returns the URL of the page that sells one of `event`'s performances. It is on the seller's own host, if there is one.
#[must_use]
pub fn performance_url(replica: &Replica, base_url: &str, event: &Event, id: PerformanceId) -> String {
    let own_url = url_of_seller(replica, OrganizationId::from_owner(event.stamp.owner), base_url);
    format!("{}/performances/{id}", own_url.as_deref().unwrap_or(base_url))
}

/// Returns the URL path of a seller's program, such as `/s/riverside-players`. The page exists if
/// [`CatalogIndex::has_storefront`], at any feature level.
#[must_use]
pub fn storefront_path(catalog: &CatalogIndex, seller: OrganizationId) -> String {
    format!("/s/{}", encode_slug(&catalog.storefront_slug(seller)))
}

/// Returns the URL path of an event in its seller's storefront, such as `/s/riverside-players/our-town-7kxqmb`.
#[must_use]
pub fn event_path(catalog: &CatalogIndex, event: &Event) -> String {
    let storefront = storefront_path(catalog, OrganizationId::from_owner(event.stamp.owner));
    format!("{storefront}/{}", encode_slug(&catalog.event_slug(event)))
}

/// Percent-encodes a slug. Its ASCII characters are all safe in a URL.
fn encode_slug(slug: &str) -> String {
    let mut encoded = String::with_capacity(slug.len());
    for byte in slug.bytes() {
        if byte.is_ascii() {
            encoded.push(char::from(byte));
        } else {
            encoded.push_str(&format!("%{byte:02X}"));
        }
    }
    encoded
}
