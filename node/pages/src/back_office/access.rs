//! Authorization for the organizer pages, with the same rules as the API.

use std::ops::Deref;
use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use marquee_http::App;
use marquee_http::routing::AccessRule;
use marquee_ledger::{AccountId, EventId, OrderId, OrganizationId, PerformanceId, VenueId};
use marquee_services::catalog::CatalogWriter;
use marquee_services::context::access::is_allowed;
use marquee_services::orders::lifecycle::OrderWithReceipt;
use marquee_services::orders::permissions::OrderRole;
use marquee_services::problem::Problem;
use marquee_services::sales::{PerformanceDetails, has_seats};
use marquee_state::accounts::Role;
use marquee_state::catalog::entity::{Event, Performance, Venue};
use marquee_state::organizations::{Authority, Grant, Permission, Resource};
use marquee_texts::FormattedTime;

use super::localizer::Localizer;
use super::view_models::Breadcrumb;
use crate::site::page_context::{NavItem, PageContext, PageLayout};

/// An authorized request to the organizer pages. Handlers take it as an extractor, and use it as their [`PageContext`].
pub(crate) struct OrganizerContext {
    pub(crate) page_context: PageContext,
    pub(crate) localizer: Localizer,
    pub(crate) writer: CatalogWriter,
    /// The caller's authorization for the route and the resource in its path.
    pub(crate) grant: Grant,
    /// The route's permission.
    permission: Permission,
    /// Whether the caller acts as a support agent, with access to all orders.
    is_support_agent: bool,
}

impl FromRequestParts<App> for OrganizerContext {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        Self::authorize(PageContext::from_request_parts(parts, app).await?)
    }
}

impl Deref for OrganizerContext {
    type Target = PageContext;

    fn deref(&self) -> &PageContext {
        &self.page_context
    }
}

impl OrganizerContext {
    /// Takes the authorization from the route's guard. A route for support staff requires their role instead.
    ///
    /// # Errors
    /// `forbidden` if the route is for neither an organization's members nor support staff.
    pub(crate) fn authorize(page_context: PageContext) -> Result<Self, Problem> {
        if page_context.route.is_some_and(|route| route.who == AccessRule::Support) {
            return Self::for_support_agent(page_context);
        }
        let access = page_context.access.as_deref().cloned();
        let (grant, permission) = access.ok_or_else(|| Problem::forbidden("this page is for organizers"))?;
        let writer = CatalogWriter::for_grant(&page_context.app.replica, &grant);
        let localizer = Localizer::new(&page_context);
        Ok(Self { page_context, localizer, writer, grant, permission, is_support_agent: false })
    }

    fn for_support_agent(page_context: PageContext) -> Result<Self, Problem> {
        let account = page_context.caller.caller().require(Role::Support)?.account;
        // Support agents own nothing in the catalog.
        let writer = CatalogWriter::new(page_context.app.replica.clone(), account, false);
        let grant = Grant {
            account,
            organization: OrganizationId::from_owner(account),
            authority: Authority::Support,
        };
        let permission = Permission::ViewOrders;
        Ok(Self {
            localizer: Localizer::new(&page_context),
            page_context,
            writer,
            grant,
            permission,
            is_support_agent: true,
        })
    }

    /// Returns whether the caller acts as a support agent, with access to all orders.
    pub(crate) const fn is_support_agent(&self) -> bool {
        self.is_support_agent
    }

    /// Returns the path of an order's page.
    pub(crate) fn order_path(&self, id: OrderId) -> String {
        format!("{}/orders/{id}", if self.is_support_agent { "/support" } else { "/organizer" })
    }

    /// Returns the breadcrumbs of an order page.
    pub(crate) fn order_breadcrumbs(
        &self,
        details: &PerformanceDetails,
        when: &FormattedTime,
    ) -> Vec<Breadcrumb> {
        if self.is_support_agent || details.is_undated() {
            return self.purchase_breadcrumbs();
        }
        let mut trail = Breadcrumb::performance_trail(&self.localizer, details, when);
        let here = format!("/organizer/performances/{}", details.performance.id);
        trail.push(Breadcrumb::new(format!("{here}/orders"), self.localizer.t("org-orders")));
        trail
    }

    /// Returns the breadcrumbs of an order page that belongs to no single performance.
    pub(crate) fn purchase_breadcrumbs(&self) -> Vec<Breadcrumb> {
        if self.is_support_agent {
            return vec![Breadcrumb::new("/support", self.localizer.t("support-desk"))];
        }
        let orders = Breadcrumb::new("/organizer/orders", self.localizer.t("org-orders"));
        vec![Breadcrumb::dashboard(&self.localizer), orders]
    }

    /// Returns the layout data of an order page, with the support or organizer navigation item selected.
    pub(crate) fn order_page_layout(&self) -> PageLayout {
        self.layout(if self.is_support_agent { NavItem::Support } else { NavItem::Organize })
    }

    /// Returns whether the caller may see objects that belong to `owner`. Operators see all.
    pub(crate) fn can_access(&self, owner: AccountId) -> bool {
        self.grant.covers(owner, None)
    }

    /// Returns whether the caller has a permission for a resource, which may be another organization's.
    pub(crate) fn is_allowed(&self, permission: Permission, resource: Resource) -> bool {
        let replica = &self.app.replica;
        self.caller.claims().is_some_and(|claims| is_allowed(replica, claims, permission, resource))
    }

    fn check_permission(&self, resource: Resource) -> Result<(), Problem> {
        self.app.authorize(self.caller.caller(), self.permission, resource).map(drop)
    }

    /// Loads a venue, checking the route's permission.
    pub(crate) fn load_venue(&self, id: VenueId) -> Result<Arc<Venue>, Problem> {
        let venue = self.app.replica.catalog_cache().read().venue(id).cloned();
        let venue = venue.ok_or_else(|| Problem::not_found("venue"))?;
        self.check_permission(Resource::Venue(id))?;
        Ok(venue)
    }

    /// Loads an event or draft, checking the route's permission.
    pub(crate) fn load_event(&self, id: EventId) -> Result<Arc<Event>, Problem> {
        let event = self.app.replica.catalog_cache().read().event_or_draft(id).cloned();
        let event = event.ok_or_else(|| Problem::not_found("event"))?;
        self.check_permission(Resource::Event(id))?;
        Ok(event)
    }

    /// Loads a performance, checking the route's permission.
    pub(crate) fn load_performance(&self, id: PerformanceId) -> Result<PerformanceDetails, Problem> {
        let details = self
            .app
            .selling
            .performance_details_or_draft(id)
            .ok_or_else(|| Problem::not_found("performance"))?;
        self.check_permission(Resource::Performance(id))?;
        Ok(details)
    }

    /// Loads an order for one of the caller's events. Support agents may load any order except their own.
    pub(crate) fn load_order(&self, id: OrderId) -> Result<(OrderWithReceipt, PerformanceDetails), Problem> {
        let unknown = || Problem::not_found("order");
        let stored = self.app.selling.order_with_receipt(id)?.ok_or_else(unknown)?;
        let details =
            self.app.selling.performance_details_or_draft(stored.order.performance).ok_or_else(unknown)?;
        if !self.is_support_agent {
            self.check_permission(Resource::sale(&stored.order))?;
        }
        // An organizer may also be the buyer. On these pages they act as the seller.
        let role = self.app.selling.order_role(&stored.order, &self.credentials());
        match role {
            // Support agents must not refund or change orders that they bought themselves.
            Some(OrderRole::Buyer) if self.is_support_agent => {
                Err(Problem::forbidden("you bought this yourself"))
            }
            Some(OrderRole::Seller | OrderRole::Buyer) => Ok((stored, details)),
            Some(OrderRole::Support) if self.is_support_agent => Ok((stored, details)),
            Some(OrderRole::Support) | None => Err(unknown()),
        }
    }

    /// Returns whether the caller sees the data of all organizers.
    pub(crate) fn is_operator(&self) -> bool {
        self.caller.claims().is_some_and(|signed| signed.roles.contains(Role::Operator))
    }

    /// Returns whether to offer seat tools for an event: it has a performance with seats, or none yet.
    pub(crate) fn event_has_seats(&self, id: EventId) -> bool {
        let catalog = self.app.replica.catalog_cache().read();
        let is_seated = |performance: &Arc<Performance>| {
            catalog.hall(performance.hall).is_some_and(|hall| has_seats(hall, performance.seat_map_version))
        };
        catalog.performance_count(id) == 0 || catalog.performances_of(id).any(is_seated)
    }

    /// Returns whether to offer seat tools for a venue: it has a hall with seats, or none yet.
    pub(crate) fn venue_has_seats(&self, id: VenueId) -> bool {
        let catalog = self.app.replica.catalog_cache().read();
        let mut halls = catalog.halls_of(id).peekable();
        halls.peek().is_none() || halls.any(|hall| has_seats(hall, hall.latest_map_version()))
    }
}
