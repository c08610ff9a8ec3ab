//! Authorization for the organizer pages, with the same rules as the API.

use std::sync::Arc;

use marquee_http::Problem;
use marquee_http::organizing;
use marquee_ledger::{AccountId, EventId, OrderId, PerformanceId, VenueId};
use marquee_services::catalog::Writer;
use marquee_services::selling::Showing;
use marquee_services::selling::orders::Proved;
use marquee_services::selling::rights::Standing;
use marquee_state::accounts::Role;
use marquee_state::catalog::entity::{Event, Venue};
use marquee_texts::When;

use super::super::visit::{Frame, Here, Visit};
use super::say::Say;
use super::shown::Crumb;

/// An authorized request to the organizer pages.
pub(super) struct Desk {
    pub(super) visit: Visit,
    pub(super) say: Say,
    pub(super) writer: Writer,
    /// Whether the caller acts as a support agent, with access to all orders.
    pub(super) helps: bool,
}

impl Desk {
    /// Requires the organizer or operator role.
    ///
    /// # Errors
    /// `unauthenticated` for guests, who are redirected to sign in; `forbidden` for other accounts.
    pub(super) fn open(visit: Visit) -> Result<Self, Problem> {
        let writer = organizing::writer(&visit.app, visit.caller.caller())?;
        let say = Say::new(&visit);
        Ok(Self { visit, say, writer, helps: false })
    }

    /// Authorizes a request to an order page. Under `/support`, it requires the support role instead.
    ///
    /// # Errors
    /// See [`open`](Self::open).
    pub(super) fn of_orders(visit: Visit) -> Result<Self, Problem> {
        if !visit.is_below("/support") {
            return Self::open(visit);
        }
        let account = visit.caller.caller().require(Role::Support)?.account;
        // Support agents own nothing in the catalog.
        let writer = Writer::new(visit.app.replica.clone(), account, false);
        Ok(Self { say: Say::new(&visit), visit, writer, helps: true })
    }

    /// Returns whether the caller acts as a support agent, with access to all orders.
    pub(super) const fn helps(&self) -> bool {
        self.helps
    }

    /// Returns the path of an order's page.
    pub(super) fn order_page(&self, id: OrderId) -> String {
        format!("{}/orders/{id}", if self.helps { "/support" } else { "/organizer" })
    }

    /// Returns the breadcrumbs of an order page.
    pub(super) fn trail(&self, showing: &Showing, when: &When) -> Vec<Crumb> {
        if self.helps {
            return vec![Crumb::new("/support", self.say.t("support-desk"))];
        }
        let mut trail = Crumb::to_performance(&self.say, showing, when);
        let here = format!("/organizer/performances/{}", showing.performance.id);
        trail.push(Crumb::new(format!("{here}/orders"), self.say.t("org-orders")));
        trail
    }

    /// Returns the layout data of an order page, with the support or organizer navigation item selected.
    pub(super) fn frame(&self) -> Frame {
        self.visit.frame(if self.helps { Here::Support } else { Here::Organize })
    }

    /// Returns whether the caller may see objects that belong to `owner`. Operators see all.
    pub(super) fn is_shown(&self, owner: AccountId) -> bool {
        let by = self.writer.by();
        by.operator || by.account == owner
    }

    fn check(&self, owner: AccountId) -> Result<(), Problem> {
        if self.is_shown(owner) {
            return Ok(());
        }
        tracing::info!(account = %self.writer.by().account, %owner, "access denied: the page belongs to another organizer");
        Err(Problem::forbidden("this belongs to another organizer"))
    }

    /// Loads a venue, checking ownership.
    pub(super) fn venue(&self, id: VenueId) -> Result<Arc<Venue>, Problem> {
        let venue = self.visit.app.replica.catalog_copy().read().venue(id).cloned();
        let venue = venue.ok_or_else(|| Problem::not_found("venue"))?;
        self.check(venue.stamp.owner)?;
        Ok(venue)
    }

    /// Loads an event or draft, checking ownership.
    pub(super) fn event(&self, id: EventId) -> Result<Arc<Event>, Problem> {
        let event = self.visit.app.replica.catalog_copy().read().event_or_draft(id).cloned();
        let event = event.ok_or_else(|| Problem::not_found("event"))?;
        self.check(event.stamp.owner)?;
        Ok(event)
    }

    /// Loads a performance, checking ownership of its event.
    pub(super) fn showing(&self, id: PerformanceId) -> Result<Showing, Problem> {
        let showing =
            self.visit.app.selling.showing_or_draft(id).ok_or_else(|| Problem::not_found("performance"))?;
        self.check(showing.event.stamp.owner)?;
        Ok(showing)
    }

    /// Loads an order for one of the caller's events. Support agents may load any order except their own.
    pub(super) fn order(&self, id: OrderId) -> Result<(Proved, Showing), Problem> {
        let unknown = || Problem::not_found("order");
        let proved = self.visit.app.selling.proved(id)?.ok_or_else(unknown)?;
        let showing = self.visit.app.selling.showing(proved.order.performance).ok_or_else(unknown)?;
        if !self.helps {
            self.check(showing.event.stamp.owner)?;
        }
        // An organizer may also be the buyer. On these pages they act as the seller.
        let standing = self.visit.app.selling.standing(&proved.order, &self.visit.asker());
        match standing {
            // Support agents must not refund or change orders that they bought themselves.
            Some(Standing::Buyer) if self.helps => Err(Problem::forbidden("you bought this yourself")),
            Some(Standing::Seller | Standing::Buyer) => Ok((proved, showing)),
            Some(Standing::Support) if self.helps => Ok((proved, showing)),
            Some(Standing::Support) | None => Err(unknown()),
        }
    }

    /// Returns whether the caller sees the data of all organizers.
    pub(super) fn sees_all(&self) -> bool {
        self.visit.caller.signed().is_some_and(|signed| signed.roles.contains(Role::Operator))
    }
}
