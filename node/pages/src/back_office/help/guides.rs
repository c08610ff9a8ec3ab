//! The page of the manual that explains each page of the back office.

use marquee_http::routes;

use super::manual;
use crate::site::page_context::PageLayout;

/// Route paths and their guides. A route without a line gets the guide of its nearest ancestor.
const GUIDES: &[(&str, &str)] = &[
    ("/organizer", "organizer"),
    ("/organizer/account-mapping", "accounting-exports"),
    ("/organizer/accounting", "guides/month-end"),
    ("/organizer/accounting/balances", "accounting#balances"),
    ("/organizer/accounting/statement-entries", "accounting#fees-and-payouts"),
    ("/organizer/accounting/summary", "accounting-exports"),
    ("/organizer/accounting/ticket-revenue", "accounting#ticket-revenue-by-event"),
    ("/organizer/analytics", "sales"),
    ("/organizer/api-keys", "organizations#api-keys"),
    ("/organizer/audit", "organizations#audit-log"),
    ("/organizer/box-office", "guides/show-day"),
    ("/organizer/calendar", "guides/cinema-week"),
    ("/organizer/customers", "organizer#customers-and-marketing-consent"),
    ("/organizer/customers/{id}/email", "customers#change-an-e-mail-address"),
    ("/organizer/customers/{id}/erasure", "customers#erase-a-customer"),
    ("/organizer/customers/{id}/merge", "customers#merge-two-customers"),
    ("/organizer/customers/{id}/move", "customers#move-a-booking-to-another-customer"),
    ("/organizer/drafts", "programme#drafts"),
    ("/organizer/events", "guides/first-event"),
    ("/organizer/events/new-standing", "guides/club"),
    ("/organizer/events/{id}/bulk-edit", "organizer#edit-several-performances"),
    ("/organizer/events/{id}/messages", "messages#scheduled-messages"),
    ("/organizer/events/{id}/orders", "organizer#find-an-order-and-resend-its-tickets"),
    ("/organizer/events/{id}/pictures", "pictures"),
    ("/organizer/events/{id}/promo-codes", "promo-codes"),
    ("/organizer/events/{id}/terms", "prices"),
    ("/organizer/gift-cards", "guides/gift-cards"),
    ("/organizer/halls", "organizer#2-draw-a-hall"),
    ("/organizer/halls/{id}/capacity", "organizer#general-admission-and-capacity"),
    ("/organizer/host-name", "storefront#custom-domain"),
    ("/organizer/import", "importing"),
    ("/organizer/invoicing", "invoices"),
    ("/organizer/logo", "storefront#brand-logo-and-color"),
    ("/organizer/order-imports", "importing#sold-tickets"),
    ("/organizer/orders", "organizer#find-an-order-and-resend-its-tickets"),
    ("/organizer/orders/{id}/attendees", "support#names-on-tickets"),
    ("/organizer/orders/{id}/customer", "customers"),
    ("/organizer/orders/{id}/exchange", "exchanges"),
    ("/organizer/packages", "guides/season-tickets"),
    ("/organizer/packages/{id}/renewals/{renewal}/customer", "customers"),
    ("/organizer/payouts", "payouts"),
    ("/organizer/performances", "organizer#4-schedule-performances"),
    ("/organizer/performances/{id}/announcements", "messages#announcements-to-ticket-holders"),
    ("/organizer/performances/{id}/cancellation", "guides/refunds#cancel-a-performance"),
    ("/organizer/performances/{id}/capacity", "organizer#general-admission-and-capacity"),
    ("/organizer/performances/{id}/comps", "organizer#free-and-complimentary-tickets"),
    ("/organizer/performances/{id}/guests", "guides/club#add-the-guest-list"),
    ("/organizer/performances/{id}/kills", "organizer#block-seats"),
    ("/organizer/performances/{id}/orders", "organizer#find-an-order-and-resend-its-tickets"),
    ("/organizer/performances/{id}/reschedule", "organizer#reschedule-or-cancel-a-performance"),
    ("/organizer/performances/{id}/rules", "prices"),
    ("/organizer/performances/{id}/waiting-room", "onsale"),
    ("/organizer/performances/{id}/waitlist", "waitlist"),
    ("/organizer/price-lists", "prices"),
    ("/organizer/programme", "programme"),
    ("/organizer/settings", "organizations#settings-and-two-factor-authentication"),
    ("/organizer/setup", "guides/first-event"),
    ("/organizer/storefront", "storefront"),
    ("/organizer/team", "organizations#team-members-and-invitations"),
    ("/organizer/terms", "prices"),
    ("/organizer/venues", "organizer#1-create-a-venue"),
    ("/organizer/venues/{id}/balances", "refunds"),
    ("/organizer/venues/{id}/card-products", "guides/gift-cards"),
    ("/organizer/venues/{id}/documents", "invoices"),
    ("/organizer/venues/{id}/gift-cards", "guides/gift-cards"),
    ("/organizer/venues/{id}/halls", "organizer#2-draw-a-hall"),
    ("/organizer/venues/{id}/office", "box-office"),
    ("/organizer/venues/{id}/pictures", "pictures"),
    ("/organizer/venues/{id}/reports", "sales#box-office-reports"),
    ("/organizer/venues/{id}/terms", "prices"),
    ("/organizer/webhooks", "webhooks"),
    ("/support", "support"),
];
/// These lines take precedence if none of the organization's venues has seats.
const GUIDES_WITHOUT_SEATS: &[(&str, &str)] = &[
    ("/organizer/events", "guides/club"),
    ("/organizer/events/{id}/series", "guides/museum"),
    ("/organizer/packages", "guides/festival#create-the-pass"),
];

impl PageLayout {
    /// Returns whether this page is part of the manual.
    pub(crate) fn is_manual(&self) -> bool {
        is_within(self.route_path, routes::ORGANIZER_HELP.path)
    }

    /// Returns the URL of this page's guide. The manual's own pages lead to its table of contents.
    pub(crate) fn guide_url(&self) -> String {
        let has_no_seats = self.navigation.as_ref().is_some_and(|own| own.sells_passes);
        let overrides = if has_no_seats { GUIDES_WITHOUT_SEATS } else { &[] };
        // Of two lines for one path, `max_by_key` returns the later.
        let guides = GUIDES.iter().chain(overrides).filter(|(path, _guide)| is_within(self.route_path, path));
        match guides.max_by_key(|(path, _guide)| path.len()) {
            Some((_path, guide)) if !self.is_manual() => manual::url(guide),
            _ => routes::ORGANIZER_HELP.path.to_owned(),
        }
    }
}

fn is_within(path: &str, ancestor: &str) -> bool {
    path.strip_prefix(ancestor).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_line_has_a_route_and_an_existing_guide() {
        for (path, guide) in GUIDES.iter().chain(GUIDES_WITHOUT_SEATS) {
            assert!(routes::ALL.iter().any(|route| is_within(route.path, path)), "{path} has no route");
            let (name, anchor) = guide.split_once('#').unwrap_or((guide, ""));
            let html = manual::find_page(name).unwrap_or_else(|| panic!("{name} is not served")).render();
            assert!(
                anchor.is_empty() || html.contains(&format!(" id=\"{anchor}\"")),
                "{guide} has no heading"
            );
        }
    }
}
