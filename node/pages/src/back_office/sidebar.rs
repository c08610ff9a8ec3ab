//! The sidebar of the staff pages, and the breadcrumbs that follow from it.
//!
//! A page is listed if its route exists and admits the user. A section opens its first such page.

use askama::Template;
use axum::http::Method;
use marquee_http::routing::{AccessRule, find_route};
use marquee_views::packages::pass_wording::pass_key;

use super::view_models::Breadcrumb;
use crate::site::page_context::PageLayout;

const TODAY: &str = "/organizer";
const EVENTS: &str = "/organizer/events";
const BOX_OFFICE: &str = "/organizer/box-office";
const TERMS: &str = "/organizer/terms";
const WEBHOOKS: &str = "/organizer/webhooks";

struct Section {
    text_key: &'static str,
    /// An SVG path in a square of 24 units.
    icon: &'static str,
    pages: &'static [Page],
}

struct Page {
    path: &'static str,
    text_key: &'static str,
    test_id: &'static str,
}

const fn page(path: &'static str, text_key: &'static str, test_id: &'static str) -> Page {
    Page { path, text_key, test_id }
}

const HOME_ICON: &str = "M4 11l8-7 8 7v9h-5v-6H9v6H4z";
const PERSON_ICON: &str = "M8 8a4 4 0 1 0 8 0 4 4 0 1 0-8 0M4 21c0-8 16-8 16 0";
const CHART_ICON: &str = "M4 4v16h16M9 16v-4M14 16V7M19 16v-6";
const LIST_ICON: &str = "M5 3h14v18l-4-2-3 2-3-2-4 2zM9 8h6M9 12h6";
const SETTINGS_ICON: &str = "M4 7h9m4 0h3M4 17h3m4 0h9M13 4h4v6h-4zM7 14h4v6H7z";

const SUPPORT: Section = Section {
    text_key: "support-desk",
    icon: "M4 5h16v11H9l-5 4z",
    pages: &[page("/support", "support-desk", "support-link")],
};
const CLUSTER: Section = Section {
    text_key: "cluster",
    icon: "M4 4h16v6H4zM4 14h16v6H4zM8 7h1M8 17h1",
    pages: &[page("/operator/cluster", "cluster", "cluster-link")],
};
const SHOP: Section = Section {
    text_key: "staff-shop",
    icon: "M14 4h6v6M20 4l-9 9M18 14v6H4V6h6",
    pages: &[page("/", "staff-shop", "shop-link")],
};
const ACCOUNT: Section =
    Section { text_key: "account", icon: PERSON_ICON, pages: &[page("/account", "account", "account-link")] };

const ORGANIZER_SECTIONS: &[Section] = &[
    Section {
        text_key: "dashboard-today",
        icon: HOME_ICON,
        pages: &[page(TODAY, "dashboard-today", "dashboard-link")],
    },
    Section {
        text_key: "staff-events",
        icon: "M3 6h18v4a2 2 0 0 0 0 4v4H3v-4a2 2 0 0 0 0-4zM15 6v12",
        pages: &[
            page(EVENTS, "staff-all-events", "events-link"),
            page("/organizer/programme", "programme-title", "programme-link"),
            page("/organizer/price-lists", "staff-price-lists", "price-lists-link"),
            page("/organizer/packages", "season-tickets", "packages-link"),
            page("/organizer/venues", "org-venues", "venues-link"),
            page("/organizer/import", "dashboard-nav-import", "import-link"),
        ],
    },
    Section {
        text_key: "staff-calendar",
        icon: "M4 5h16v15H4zM4 10h16M8 3v4M16 3v4",
        pages: &[page("/organizer/calendar", "staff-calendar", "calendar-section")],
    },
    Section {
        text_key: "org-orders",
        icon: LIST_ICON,
        pages: &[
            page("/organizer/orders", "org-orders", "orders-section"),
            page("/organizer/gift-cards", "cards-title", "gift-cards-link"),
            page("/organizer/order-imports", "order-import-title", "order-imports-link"),
        ],
    },
    Section {
        text_key: "dashboard-nav-customers",
        icon: PERSON_ICON,
        pages: &[page("/organizer/customers", "dashboard-nav-customers", "customers-link")],
    },
    Section {
        text_key: "staff-box-office",
        icon: "M3 10l2-6h14l2 6zM5 10v10h14V10M9 20v-5h6v5",
        pages: &[page(BOX_OFFICE, "staff-box-office", "box-office-section")],
    },
    Section {
        text_key: "staff-reports",
        icon: CHART_ICON,
        pages: &[
            page("/organizer/analytics", "sales-title", "analytics-link"),
            page("/organizer/accounting", "accounting-title", "accounting-link"),
        ],
    },
    Section {
        text_key: "dashboard-nav-settings",
        icon: SETTINGS_ICON,
        pages: &[
            page("/organizer/settings", "staff-general", "settings-link"),
            page(TERMS, "rules-short", "nav-terms"),
            page("/organizer/storefront", "storefront-title", "nav-storefront"),
            page("/organizer/logo", "brand-logo", "nav-logo"),
            page("/organizer/host-name", "host-title", "nav-host-name"),
            page("/organizer/team", "dashboard-nav-team", "team-link"),
            page("/organizer/payouts", "dashboard-nav-payouts", "payouts-link"),
            page("/organizer/invoicing", "invoicing-settings", "nav-invoicing"),
            page("/organizer/api-keys", "dashboard-nav-api-keys", "api-keys-link"),
            page(WEBHOOKS, "webhooks-title", "webhooks-link"),
            page("/organizer/audit", "dashboard-nav-audit", "audit-link"),
            page("/organizer/setup", "staff-checklist", "nav-checklist"),
        ],
    },
];
const ORGANIZER_SHORTCUTS: &[Section] = &[SUPPORT, CLUSTER, SHOP, ACCOUNT];

/// The sections of operators and support agents.
const PLATFORM_SECTIONS: &[Section] = &[
    CLUSTER,
    Section {
        text_key: "operator-organizations",
        icon: "M5 21V3h14v18zM9 7h6M9 11h6M12 16v5",
        pages: &[page("/operator/organizations", "operator-organizations", "nav-organizations")],
    },
    SUPPORT,
    Section {
        text_key: "lookup-title",
        icon: PERSON_ICON,
        pages: &[page("/support/accounts", "lookup-title", "nav-accounts")],
    },
    Section {
        text_key: "accounting-seller-balances",
        icon: CHART_ICON,
        pages: &[page("/operator/seller-balances", "accounting-seller-balances", "nav-balances")],
    },
    Section {
        text_key: "dashboard-nav-audit",
        icon: LIST_ICON,
        pages: &[page("/operator/audit", "dashboard-nav-audit", "audit-link")],
    },
    Section {
        text_key: "site-brand",
        icon: SHOP.icon,
        pages: &[page("/operator/site", "site-brand", "nav-site")],
    },
    Section {
        text_key: "staff-checklist",
        icon: SETTINGS_ICON,
        pages: &[page("/cluster/setup", "staff-checklist", "nav-checklist")],
    },
];
const PLATFORM_SHORTCUTS: &[Section] = &[
    Section {
        text_key: "dashboard-nav",
        icon: HOME_ICON,
        pages: &[page(TODAY, "dashboard-nav", "organize-link")],
    },
    SHOP,
    ACCOUNT,
];

#[derive(Template)]
#[template(path = "back_office/layout/sidebar.html")]
pub(crate) struct Sidebar<'a> {
    frame: &'a PageLayout,
    /// The sections, and the shortcuts at the bottom.
    lists: [Vec<SectionLink>; 2],
}

struct SectionLink {
    section: &'static Section,
    href: String,
    target: &'static Page,
    is_current: bool,
    /// Empty unless the section is current and has several pages.
    subpages: Vec<PageLink>,
}

struct PageLink {
    target: &'static Page,
    is_current: bool,
}

impl PageLayout {
    /// Returns whether the page has the sidebar instead of the shop's header and footer.
    pub(crate) fn is_staff(&self) -> bool {
        matches!(self.here, "organize" | "support" | "cluster")
    }

    /// Translates a text about all of the organization's packages, which may be passes.
    pub(crate) fn package_text(&self, key: &str) -> String {
        let sells_passes = self.navigation.as_ref().is_some_and(|own| own.sells_passes);
        self.texts().t(pass_key(key, sells_passes)).into_owned()
    }

    pub(crate) fn sidebar(&self) -> Sidebar<'_> {
        let lists = if self.navigation.is_some() {
            [ORGANIZER_SECTIONS, ORGANIZER_SHORTCUTS]
        } else {
            [PLATFORM_SECTIONS, PLATFORM_SHORTCUTS]
        };
        Sidebar { frame: self, lists: lists.map(|sections| self.section_links(sections)) }
    }

    /// Returns whether a route has exactly this path and admits the user.
    pub(crate) fn offers(&self, path: &str) -> bool {
        let route = find_route(&Method::GET, path).map(|found| found.route);
        let Some(route) = route.filter(|route| route.path == path) else { return false };
        match path {
            "/support" => self.support,
            TERMS if self.navigation.as_ref().is_some_and(|own| !own.has_all_venues) => false,
            WEBHOOKS if self.navigation.as_ref().is_some_and(|own| !own.has_webhooks) => false,
            _ if route.permission.is_some() => self.organizer && self.may_open(path),
            _ if route.who == AccessRule::Operator => self.operator,
            _ if route.who == AccessRule::Support => self.is_platform_staff,
            _ => true,
        }
    }

    /// Replaces the trail's root by the sidebar page that it belongs to. The sidebar's own pages have no trail.
    pub(crate) fn breadcrumbs(&self, trail: &[Breadcrumb]) -> Vec<Breadcrumb> {
        let mut crumbs: Vec<Breadcrumb> = trail.iter().filter(|crumb| crumb.href != TODAY).cloned().collect();
        let first = crumbs.first().map_or(self.route_path, |crumb| crumb.href.as_str());
        let root = containing_page(first).filter(|root| root.path != first);
        if let Some(root) = root {
            crumbs.insert(0, Breadcrumb::new(root.path, self.package_text(root.text_key)));
        }
        crumbs
    }

    fn section_links(&self, sections: &'static [Section]) -> Vec<SectionLink> {
        let current = containing_page(self.route_path).map(|page| page.path);
        let mut links = Vec::new();
        for section in sections {
            let offered = section.pages.iter().filter(|page| self.offers(page.path));
            let mut subpages: Vec<PageLink> =
                offered.map(|target| PageLink { target, is_current: Some(target.path) == current }).collect();
            let Some(target) = subpages.first().map(|first| first.target) else { continue };
            let is_current = subpages.iter().any(|link| link.is_current);
            if !is_current || subpages.len() == 1 {
                subpages.clear();
            }
            let own_shop = self.navigation.as_ref().filter(|_own| section.text_key == SHOP.text_key);
            let href = own_shop.and_then(|own| own.storefront.as_deref()).unwrap_or(target.path).to_owned();
            links.push(SectionLink { section, href, target, is_current, subpages });
        }
        links
    }
}

/// Returns the sidebar page under which a path or route pattern belongs.
fn containing_page(path: &str) -> Option<&'static Page> {
    let segments: Vec<&str> = path.split('/').skip(1).collect();
    let path = match segments.as_slice() {
        ["organizer", "performances" | "drafts", ..] => EVENTS,
        ["organizer", "halls", ..] => "/organizer/venues",
        ["organizer", "venues", _, "office" | "reports" | "balances" | "documents", ..] => BOX_OFFICE,
        ["organizer", "venues", _, "gift-cards", ..] => "/organizer/gift-cards",
        ["organizer", "orders", _, "customer"] => "/organizer/customers",
        ["organizer", "account-mapping"] => "/organizer/accounting",
        ["operator"] => "/operator/cluster",
        ["operator", "seller-payments"] => "/operator/seller-balances",
        _ => path,
    };
    let pages = ORGANIZER_SECTIONS.iter().chain(PLATFORM_SECTIONS).flat_map(|section| section.pages);
    let ancestors = pages.filter(|page| {
        path.strip_prefix(page.path)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with('/') && page.path != TODAY)
    });
    ancestors.max_by_key(|page| page.path.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_belong_to_their_sidebar_page() {
        for (path, expected) in [
            ("/organizer", Some(TODAY)),
            ("/organizer/performances/{id}/orders", Some(EVENTS)),
            ("/organizer/orders/ord_1", Some("/organizer/orders")),
            ("/organizer/halls/{id}", Some("/organizer/venues")),
            ("/organizer/venues/{id}/office", Some(BOX_OFFICE)),
            ("/organizer/accounting/balances", Some("/organizer/accounting")),
            ("/organizer/account-mapping", Some("/organizer/accounting")),
            ("/support/accounts", Some("/support/accounts")),
            ("/operator", Some("/operator/cluster")),
            ("/operator/seller-payments", Some("/operator/seller-balances")),
            ("/organizer/teams", None),
        ] {
            assert_eq!(containing_page(path).map(|page| page.path), expected, "{path}");
        }
    }
}
