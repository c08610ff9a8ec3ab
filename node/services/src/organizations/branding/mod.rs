//! The name, logo and color under which buyers see the site or a seller. All lookups read this node's memory.
//!
//! For the party to the buyer's contract, see [`SalesService::legal_seller`].

mod palette;
pub mod site;
mod standalone;

use marquee_cluster::replica::Replica;
use marquee_ledger::{OrganizationId, PerformanceId};
use marquee_state::catalog::entity::Event;
use marquee_state::catalog::presentation::ImageHash;

pub use self::palette::{Accents, Color, Palette};
use crate::organizations::seller_branding::Logo;
use crate::sales::SalesService;

/// The site's name until the operator sets one.
const DEFAULT_SITE_NAME: &str = "Marquee";

/// The brand of a page, e-mail or ticket. Its texts are user input, and must be escaped.
#[derive(Debug, Clone)]
pub struct Branding {
    /// The organization whose brand this is. `None` for the operator's brand.
    pub seller: Option<OrganizationId>,
    /// The display name, which is never empty.
    pub name: String,
    /// The logo, scaled for display.
    pub logo: Option<Logo>,
    /// The color as entered. It can have any contrast, so text and buttons use [`Self::palette`].
    pub color: Option<Color>,
    /// The e-mail address for buyers' replies.
    pub reply_to: Option<String>,
}

impl Branding {
    /// Returns the brand of everything that is not about one seller: the single seller's, or else the operator's.
    #[must_use]
    pub fn for_site(selling: &SalesService) -> Self {
        match single_seller(selling.replica()) {
            Some(seller) => Self::for_seller(selling, seller),
            None => Self::for_operator(selling.replica()),
        }
    }

    /// Returns a seller's brand, or the operator's if the seller has no [public profile](SalesService::brand).
    /// A seller inherits the site's color and reply address, and the single seller also its logo.
    #[must_use]
    pub fn for_seller(selling: &SalesService, seller: OrganizationId) -> Self {
        let site = Self::for_operator(selling.replica());
        let Some(brand) = selling.brand(seller) else { return site };
        let site_logo = site.logo.filter(|_logo| single_seller(selling.replica()) == Some(seller));
        Self {
            seller: Some(seller),
            name: brand.name().to_owned(),
            logo: brand.logo().or(site_logo),
            color: brand.profile().color.map(Color::from_u32).or(site.color),
            reply_to: non_empty(&brand.profile().contact_email).or(site.reply_to),
        }
    }

    /// Returns the brand of the organization that owns an event.
    #[must_use]
    pub fn for_event(selling: &SalesService, event: &Event) -> Self {
        Self::for_seller(selling, OrganizationId::from_owner(event.stamp.owner))
    }

    /// Returns the brand of a performance's event, or the site's if the performance is unknown.
    #[must_use]
    pub fn for_performance(selling: &SalesService, performance: PerformanceId) -> Self {
        match selling.performance_details_or_draft(performance) {
            Some(details) => Self::for_event(selling, &details.event),
            None => Self::for_site(selling),
        }
    }

    /// Returns the brand in `[cluster.site]`, even if there is a single seller.
    #[must_use]
    pub fn for_operator(replica: &Replica) -> Self {
        let site = replica.context().settings();
        Self {
            seller: None,
            name: non_empty(site.cluster.site.name.trim()).unwrap_or_else(|| DEFAULT_SITE_NAME.to_owned()),
            logo: site
                .cluster
                .site
                .logo
                .map(|logo| Logo::scaled(ImageHash(logo.hash), logo.width, logo.height)),
            color: Color::parse(&site.cluster.site.color),
            reply_to: non_empty(&replica.context().settings().cluster.seller.email),
        }
    }

    /// Returns the name, unless it is the default one.
    #[must_use]
    pub fn custom_name(&self) -> Option<&str> {
        Some(self.name.as_str()).filter(|name| *name != DEFAULT_SITE_NAME)
    }

    /// Returns the color as red, green and blue, darkened if necessary for text on white or behind white text.
    #[must_use]
    pub fn dark_color(&self) -> Option<[u8; 3]> {
        self.palette().map(|palette| palette.light.accent.0)
    }

    /// Returns the name of a downloaded file, which starts with the product's name only under the default brand.
    #[must_use]
    pub fn file_name(&self, name: &str) -> String {
        if self.custom_name().is_some() { name.to_owned() } else { format!("marquee-{name}") }
    }

    /// Computes the readable accent colors. `None` means the default colors.
    #[must_use]
    pub fn palette(&self) -> Option<Palette> {
        self.color.map(Palette::new)
    }
}

/// Returns the organization in `cluster.site.single_seller`, if it exists.
#[must_use]
pub fn single_seller(replica: &Replica) -> Option<OrganizationId> {
    let seller: OrganizationId = replica.context().settings().cluster.site.single_seller.parse().ok()?;
    replica.catalog_cache().read().has_seller(seller).then_some(seller)
}

fn non_empty(text: &str) -> Option<String> {
    (!text.is_empty()).then(|| text.to_owned())
}
