//! The brand, sender name and reply address of an e-mail.
//!
//! A reply quotes the e-mail, so if it goes to a seller, the body must contain no token that is valid beyond that seller.

use marquee_http::App;
use marquee_ledger::Order;
use marquee_services::organizations::branding::{Branding, Color};
use marquee_services::organizations::storefronts::storefront_path;
use marquee_services::sales::PerformanceDetails;
use marquee_texts::Texts;

use super::labels::labeled_below;
use crate::catalog::display_text::{format_legal_seller, test_sale_notice};

const DEFAULT_COLOR: Color = Color([0x9c, 0x1c, 0x3c]);

pub(crate) struct EmailBranding {
    pub(crate) brand: Branding,
    /// The platform's URL. Links never use a seller's host name, which the seller may give up.
    pub(crate) origin: String,
    /// The legal seller's name and details. Empty in a platform e-mail.
    pub(crate) legal_seller: String,
    /// Label and URL of each link below the legal seller.
    pub(crate) links: Vec<(String, String)>,
    /// The warning above an e-mail about a test sale.
    pub(crate) test_notice: Option<String>,
}

impl EmailBranding {
    /// Returns the branding of a platform e-mail. It may contain credentials, so replies go to the operator's `From`
    /// address even on a single seller's site.
    pub(crate) fn for_site(app: &App) -> Self {
        let mut brand = Branding::for_site(&app.selling);
        brand.reply_to = None;
        Self {
            brand,
            origin: app.shop_url(),
            legal_seller: String::new(),
            links: Vec::new(),
            test_notice: None,
        }
    }

    /// Returns the branding of an e-mail about a performance, or about one of its orders.
    pub(crate) fn for_seller(
        app: &App,
        texts: Texts,
        details: &PerformanceDetails,
        order: Option<&Order>,
    ) -> Self {
        let mut brand = Branding::for_event(&app.selling, &details.event);
        // A server without SMTPUTF8 may reject the tickets because of such a header.
        brand.reply_to = brand.reply_to.take().filter(|email| email.is_ascii());
        let origin = app.shop_url();
        let seller = app.selling.legal_seller(details, order);
        let link = |key: &str, path: &str| (texts.t(key).into_owned(), format!("{origin}{path}"));
        let storefront = brand.seller.map(|id| storefront_path(&app.replica.catalog_cache().read(), id));
        let mut links = Vec::from_iter(storefront.map(|path| link("email-storefront", &path)));
        links.push(link("terms", &seller.terms_path));
        let test_notice = order.and_then(|order| test_sale_notice(app, texts, order));
        Self { brand, origin, legal_seller: format_legal_seller(texts, &seller), links, test_notice }
    }

    /// Returns the color of the line below the name, which may have any contrast.
    pub(super) fn line_color(&self) -> Color {
        self.brand.color.unwrap_or(DEFAULT_COLOR)
    }

    pub(super) fn button_color(&self) -> Color {
        self.brand.dark_color().map_or(DEFAULT_COLOR, Color)
    }

    pub(super) fn plain_text(&self, texts: Texts) -> String {
        let mut lines = vec![self.legal_seller.clone()];
        lines.extend(self.links.iter().map(|(label, url)| labeled_below(texts, label, url)));
        lines.join("\n")
    }
}
