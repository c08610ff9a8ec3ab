//! The name and links of a [`Shop`]. Storefronts have no pages of their own: the marketplace's handlers serve them.

use marquee_http::App;
use marquee_services::organizations::branding::Branding;
use marquee_services::organizations::storefronts::{Shop, event_url};
use marquee_state::catalog::entity::Event;

use crate::site::page_context::PageContext;

impl PageContext {
    /// Returns the shop at `/` on the request's host.
    pub(crate) fn root_shop(&self) -> Shop {
        Shop::at_root(&self.app.replica, self.seller_host())
    }

    /// Returns the URL under which an event is indexed and shared.
    pub(crate) fn event_url(&self, event: &Event) -> String {
        event_url(&self.app.replica, &self.absolute_url(""), event)
    }
}

/// Returns the name for the title of a shop's feeds.
pub(crate) fn shop_name(app: &App, shop: &Shop) -> String {
    match shop.seller() {
        Some(seller) => Branding::for_seller(&app.selling, seller).name,
        None => Branding::for_site(&app.selling).name,
    }
}
