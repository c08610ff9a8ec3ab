//! The presentation of an event's seller on checkout, e-mails and tickets.
//!
//! It follows the organization's current profile. For the seller of record, see [`SalesService::legal_seller`].

use std::sync::Arc;

use marquee_ledger::OrganizationId;
use marquee_state::catalog::presentation::{CatalogImage, ImageHash};
use marquee_state::organizations::{Capability, Organization, OrganizationProfile};

use crate::organizations::branding::{Color, Palette};
use crate::payments::payouts::{merchant_name, ready_account};
use crate::sales::SalesService;

/// The largest width and height at which a logo is displayed, in CSS pixels.
const LOGO_BOX: (u32, u32) = (160, 48);

/// The public profile of an organization.
pub struct Brand(Arc<Organization>);

/// A logo, scaled for display.
#[derive(Debug, Clone)]
pub struct Logo {
    /// The URL path of a JPEG. Its background is opaque, so a dark logo stays visible on a dark page.
    pub path: String,
    /// The displayed width, in CSS pixels.
    pub width: u32,
    /// The displayed height, in CSS pixels.
    pub height: u32,
}

impl SalesService {
    /// Returns an approved organization's public profile. A name alone is public only after a sign-up or with a
    /// connected account, because an organizer's own organization is named after the person by default.
    #[must_use]
    pub fn brand(&self, id: OrganizationId) -> Option<Brand> {
        let catalog = self.0.replica.catalog_cache().read();
        let brand = Brand(catalog.organizations().get(id).cloned()?);
        let has_profile = brand.0.public_name().is_some()
            || !brand.profile().legal_name.is_empty()
            || ready_account(&brand.0, self.gateway_name()).is_some();
        // Below feature level 13, an application without members became suspended.
        let is_unused = brand.0.members.is_empty() && catalog.usage(id.owner()).events == 0;
        let is_public = has_profile
            && brand.0.status.allows(Capability::BePublic)
            && !is_unused
            && !brand.name().is_empty();
        is_public.then_some(brand)
    }
}

impl Brand {
    /// Returns all details. They are the organizer's input, and must be escaped.
    #[must_use]
    pub fn profile(&self) -> &OrganizationProfile {
        &self.0.profile
    }

    /// Returns the display name, or else the legal name.
    #[must_use]
    pub fn name(&self) -> &str {
        let profile = self.profile();
        if profile.name.is_empty() { &profile.legal_name } else { &profile.name }
    }

    /// Returns the legal name, or else the display name.
    #[must_use]
    pub fn legal_name(&self) -> String {
        merchant_name(&self.0)
    }

    /// Returns the URL path of the page with the legal details and terms.
    #[must_use]
    pub fn path(&self) -> String {
        format!("/sellers/{}", self.0.id)
    }

    /// Returns the logo, scaled for display.
    #[must_use]
    pub fn logo(&self) -> Option<Logo> {
        self.profile().logo.as_ref().map(Logo::new)
    }

    /// Returns the color as `#rrggbb`. It can have any contrast, so it is only for decoration.
    #[must_use]
    pub fn accent(&self) -> Option<String> {
        self.profile().color.map(|color| format!("#{color:06x}"))
    }

    /// Returns the color as red, green and blue, darkened if necessary for text on white or behind white text.
    #[must_use]
    pub fn dark_color(&self) -> Option<[u8; 3]> {
        self.profile().color.map(|color| Palette::new(Color::from_u32(color)).light.accent.0)
    }
}

impl Logo {
    /// Scales an image down to the size of a logo.
    #[must_use]
    pub fn new(image: &CatalogImage) -> Self {
        Self::scaled(image.hash, image.width, image.height)
    }

    /// Returns the image and the width in pixels that `path` serves.
    pub(crate) fn rendition(&self) -> Option<(ImageHash, u32)> {
        let (hash, width) = self.path.strip_prefix("/pictures/")?.strip_suffix(".jpg")?.split_once('/')?;
        Some((hash.parse().ok()?, width.parse().ok()?))
    }

    pub(crate) fn scaled(hash: ImageHash, width: u32, height: u32) -> Self {
        let full_width = width.max(1);
        let full_height = height.max(1);
        let width = full_width.min(LOGO_BOX.0).min(full_width * LOGO_BOX.1 / full_height).max(1);
        let height = (full_height * width / full_width).clamp(1, LOGO_BOX.1);
        // High-density screens need twice the displayed width.
        let served = if width > 80 && full_width > 160 { 320 } else { 160 };
        Self { path: format!("/pictures/{hash}/{served}.jpg"), width, height }
    }
}
