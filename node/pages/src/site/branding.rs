//! Chooses the brand of a page from its subject, and the storefront that its links lead to.

use marquee_ledger::{Order, OrderId, OrganizationId, TicketId};
use marquee_services::organizations::branding::{Branding, single_seller};
use marquee_services::organizations::storefronts::{Shop, event_path};
use marquee_services::sales::PerformanceDetails;
use marquee_state::catalog::entity::Event;
use marquee_views::checkout::links::card_shop_path;

use super::brand_assets;
use super::page_context::{NavItem, PageContext, PageLayout};

/// The URL paths that the header of a seller's pages leads to.
#[derive(Clone)]
pub(crate) struct StorefrontLinks {
    home: String,
    search: String,
}

impl StorefrontLinks {
    fn new(shop: &Shop) -> Self {
        Self { home: shop.path("/"), search: shop.path("/search") }
    }
}

impl PageContext {
    /// Builds the layout data for a page that is not about one seller.
    pub(crate) fn layout(&self, here: NavItem) -> PageLayout {
        if let Some(seller) = self.exclusive_seller() {
            return self.seller_layout(here, seller);
        }
        let frame = self.branded_layout(here, Branding::for_operator(&self.app.replica));
        frame.with_legal_notice("site-operator", &self.app.settings().cluster.seller.name)
    }

    /// Builds the layout data for a page with a seller's brand, whose header leads to the seller's storefront. A seller
    /// without a public profile gets the marketplace's header.
    pub(crate) fn seller_layout(&self, here: NavItem, seller: OrganizationId) -> PageLayout {
        let exclusive = self.exclusive_seller();
        let mut frame =
            self.branded_layout(here, Branding::for_seller(&self.app.selling, exclusive.unwrap_or(seller)));
        let card_venues = self.app.replica.catalog_cache().read().card_venues(exclusive.unwrap_or(seller));
        frame.card_shop = card_venues.first().copied().map(card_shop_path);
        frame.storefront = match exclusive {
            Some(_seller) => Some(StorefrontLinks::new(&self.root_shop())),
            None => frame
                .branding
                .seller
                .map(|seller| StorefrontLinks::new(&Shop::of_seller(&self.app.replica, seller))),
        };
        frame
    }

    /// Builds the layout with a shop's brand. `path` is the page's current path; the request may have a former slug.
    pub(crate) fn shop_layout(&self, here: NavItem, shop: &Shop, path: &str) -> PageLayout {
        let mut layout =
            shop.seller().map_or_else(|| self.layout(here), |seller| self.seller_layout(here, seller));
        layout.storefront = shop.seller().map(|_seller| StorefrontLinks::new(shop));
        layout.address = shop.canonical_url(&self.app.replica, &self.absolute_url(""), path);
        layout
    }

    /// Like [`Self::seller_layout`], for the owner of an event.
    pub(crate) fn event_layout(&self, here: NavItem, event: &Event) -> PageLayout {
        self.seller_layout(here, OrganizationId::from_owner(event.stamp.owner))
    }

    /// Like [`Self::event_layout`], with the legal seller of a new order in the footer.
    pub(crate) fn performance_layout(&self, details: &PerformanceDetails) -> PageLayout {
        let seller = self.app.selling.legal_seller(details, None);
        self.event_layout(NavItem::Events, &details.event).with_legal_notice("seller", &seller.name)
    }

    /// Like [`Self::event_layout`], with an order's legal seller in the footer.
    pub(crate) fn order_layout(&self, order: &Order) -> PageLayout {
        let Some(details) = self.app.selling.performance_details_or_draft(order.performance) else {
            return self.layout(NavItem::Bookings);
        };
        let seller = self.app.selling.legal_seller(&details, Some(order));
        self.event_layout(NavItem::Bookings, &details.event).with_legal_notice("seller", &seller.name)
    }

    /// Builds the layout data for a page that has not loaded its subject, such as an error page, or a sign-in
    /// page that continues at `path`.
    pub(crate) fn layout_for_path(&self, here: NavItem, path: &str) -> PageLayout {
        match self.seller_of_path(path) {
            Some(seller) => self.seller_layout(here, seller),
            None => self.layout(here),
        }
    }

    /// Returns the URL path of an event's page, in the storefront if the seller's pages lead there.
    pub(crate) fn event_href(&self, event: &Event) -> String {
        let seller = OrganizationId::from_owner(event.stamp.owner);
        if self.exclusive_seller().is_some() || self.app.selling.brand(seller).is_some() {
            event_path(&self.app.replica.catalog_cache().read(), event)
        } else {
            format!("/events/{}", event.id)
        }
    }

    /// Returns the seller whose storefront replaces the marketplace for this request.
    fn exclusive_seller(&self) -> Option<OrganizationId> {
        self.seller_host().map(|host| host.organization).or_else(|| single_seller(&self.app.replica))
    }

    /// Finds only subjects that the visitor may see. A brand would otherwise reveal that an order or draft exists.
    fn seller_of_path(&self, path: &str) -> Option<OrganizationId> {
        let selling = &self.app.selling;
        let load_order =
            |id: OrderId| selling.order_with_receipt(id).ok().flatten().map(|stored| stored.order);
        let mut segments = path.split(['/', '?']).skip(1);
        let performance = match (segments.next()?, segments.next()?) {
            ("s", slug) => return self.app.replica.catalog_cache().read().seller_by_slug(slug),
            ("performances" | "waitlist", id) => id.parse().ok()?,
            // The checkout's cookie is not sent to the sign-in page, so the link names the performance.
            ("checkout", _hold) => {
                self.held.or_else(|| segments.next()?.strip_prefix("performance=")?.parse().ok())?
            }
            ("bookings", id) => {
                let order = load_order(id.parse().ok()?)?;
                selling.order_role(&order, &self.credentials()).map(|_role| order.performance)?
            }
            ("tickets", id) => {
                let id: TicketId = id.parse().ok()?;
                let order = load_order(id.order())?;
                let index = id.index().filter(|index| usize::from(*index) < order.tickets.len())?;
                selling.ticket_role(&order, index, &self.credentials()).map(|_role| order.performance)?
            }
            _other => return None,
        };
        Some(OrganizationId::from_owner(selling.performance_details(performance)?.event.stamp.owner))
    }
}

impl PageLayout {
    pub(crate) fn is_marketplace(&self) -> bool {
        self.storefront.is_none()
    }

    pub(crate) fn home_path(&self) -> &str {
        self.storefront.as_ref().map_or("/", |links| links.home.as_str())
    }

    pub(crate) fn search_path(&self) -> &str {
        self.storefront.as_ref().map_or("/search", |links| links.search.as_str())
    }

    /// Returns whether the logo is wide enough to contain the name, which the header then leaves out.
    pub(crate) fn has_wordmark(&self) -> bool {
        self.branding.logo.as_ref().is_some_and(|logo| logo.width >= 2 * logo.height)
    }

    /// Returns the URL path of the logo if it suits a browser tab, or else of a ticket in the brand's color.
    pub(crate) fn icon_path(&self) -> String {
        match (&self.branding.logo, self.branding.color) {
            (Some(logo), _) if !self.has_wordmark() => logo.path.clone(),
            (_, Some(color)) => brand_assets::path(color, "svg"),
            (_, None) => format!("{}/icon.svg", self.assets),
        }
    }

    pub(crate) fn palette_path(&self) -> Option<String> {
        self.branding.color.map(|color| brand_assets::path(color, "css"))
    }

    fn with_legal_notice(mut self, label_key: &str, name: &str) -> Self {
        if !name.is_empty() {
            self.legal_notice = self.with2("labeled-value", "label", self.t(label_key), "value", name);
        }
        self
    }
}
