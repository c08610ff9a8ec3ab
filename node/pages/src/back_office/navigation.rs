//! The organization that a member acts for, and the organization switcher.

use axum::http::header;
use axum::response::Response;
use marquee_http::credentials::cookies;
use marquee_http::extract::ORGANIZATION_COOKIE;
use marquee_ledger::OrganizationId;
use marquee_services::context::access::authorize;
use marquee_services::organizations::storefronts::Shop;
use marquee_services::problem::Problem;
use marquee_services::sales::has_seats;
use marquee_services::support::AgentScope;
use marquee_services::webhooks::use_cases::allowed_destinations;
use marquee_state::organizations::{Authority, Grant, OrganizationStatus, Permission, Resource};
use serde::Deserialize;

use crate::site::page_context::{NavItem, PageContext, PostedForm, redirect_to};

const DASHBOARD: &str = "/organizer";
const COOKIE_SECONDS: u64 = 365 * 24 * 60 * 60;

/// The acting organization, and the member's permissions in it.
#[derive(Clone)]
pub(crate) struct OrganizerNavigation {
    grant: Grant,
    status: OrganizationStatus,
    pub(crate) name: String,
    /// The id and name of each of the member's other organizations.
    pub(crate) others: Vec<(String, String)>,
    /// The path of the storefront, once it is public.
    pub(super) storefront: Option<String>,
    pub(super) has_webhooks: bool,
    pub(super) has_all_venues: bool,
    /// Whether the organization has performances, and none of their venues has seats. Its packages are then passes.
    pub(super) sells_passes: bool,
    /// Whether the member may use the card search. Unlike [`permits`](Self::permits), it considers frozen refunds.
    pub(crate) searches_cards: bool,
}

impl OrganizerNavigation {
    /// Returns `None` unless the visitor acts for an organization on this page.
    pub(crate) fn for_page(page_context: &PageContext, here: NavItem) -> Option<Self> {
        if let Some(access) = &page_context.access {
            return Some(Self::new(page_context, &access.0));
        }
        let claims = page_context.caller.claims().filter(|_claims| matches!(here, NavItem::Support))?;
        let replica = &page_context.app.replica;
        let AgentScope::Own(owner) = AgentScope::for_selection(replica, claims, page_context.organization)?
        else {
            return None;
        };
        let resource = Resource::AnyVenueOf(OrganizationId::from_owner(owner));
        let grant = authorize(replica, claims, Permission::View, resource).ok()?;
        Some(Self::new(page_context, &grant))
    }

    fn new(page_context: &PageContext, grant: &Grant) -> Self {
        let app = &page_context.app;
        let ids =
            page_context.caller.claims().map(|claims| app.organizations().ids_of(claims)).unwrap_or_default();
        let catalog = app.replica.catalog_cache().read();
        let name_of = |id: OrganizationId| match catalog.organizations().get(id) {
            Some(record) => record.profile.name.clone(),
            None if id.owner() == grant.account => {
                page_context.texts().t("dashboard-own-organization").into_owned()
            }
            None => id.to_string(),
        };
        let mut halls =
            catalog.venues_played_by(grant.organization).flat_map(|venue| catalog.halls_of(venue)).peekable();
        let sells_passes =
            halls.peek().is_some() && halls.all(|hall| !has_seats(hall, hall.latest_map_version()));
        let others = ids.into_iter().filter(|id| *id != grant.organization);
        Self {
            grant: grant.clone(),
            status: catalog.organizations().status(grant.organization),
            name: name_of(grant.organization),
            others: others.map(|id| (id.to_string(), name_of(id))).collect(),
            storefront: catalog
                .has_storefront(grant.organization)
                .then(|| Shop::of_seller(&app.replica, grant.organization).path("/")),
            sells_passes,
            has_webhooks: allowed_destinations(app.settings().cluster.webhooks.receivers).is_some(),
            searches_cards: grant.has(Permission::Refund)
                && catalog.allows(Permission::Refund.capability(), Resource::AnyVenueOf(grant.organization)),
            has_all_venues: !matches!(&grant.authority, Authority::Member(membership) if !membership.venues.is_empty()),
        }
    }

    /// Returns the first letter of the organization's name.
    pub(crate) fn initial(&self) -> String {
        self.name.chars().take(1).collect()
    }

    /// Returns whether to offer pages that need a permission. Each page still authorizes its own request.
    pub(crate) fn permits(&self, permission: Permission) -> bool {
        let Authority::Member(membership) = &self.grant.authority else { return self.grant.has(permission) };
        self.grant.has(permission)
            && self.status.allows(permission.capability())
            && (membership.venues.is_empty() || !permission.is_organization_wide())
    }
}

#[derive(Deserialize)]
pub(super) struct SwitchForm {
    organization: String,
}

/// Selects the organization that this browser acts for.
pub(super) async fn switch_organization(
    page_context: PageContext,
    posted: PostedForm<SwitchForm>,
) -> Result<Response, Problem> {
    let id: OrganizationId =
        posted.form.organization.parse().map_err(|_not_an_id| {
            Problem::invalid("/organization", "choose one of the organizations shown")
        })?;
    // Selecting an organization that denies access would also make the switcher unreachable.
    page_context.app.authorize(page_context.caller.caller(), Permission::View, Resource::AnyVenueOf(id))?;
    Ok(redirect_to_dashboard_of(&page_context, id))
}

/// Redirects to the dashboard, and selects the organization in this browser.
pub(crate) fn redirect_to_dashboard_of(page_context: &PageContext, id: OrganizationId) -> Response {
    let cookie =
        cookies::set_cookie_header(&page_context.app, ORGANIZATION_COOKIE, &id.to_string(), COOKIE_SECONDS);
    let mut response = redirect_to(DASHBOARD);
    response.headers_mut().extend(cookie.map(|cookie| (header::SET_COOKIE, cookie)));
    response
}
