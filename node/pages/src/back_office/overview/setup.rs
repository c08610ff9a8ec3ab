//! `/organizer/setup`: the checklist that leads a new organization to its first sale.

use askama::Template;
use axum::response::Response;
use marquee_config::SignUpMode;
use marquee_ledger::{EventId, VenueId};
use marquee_services::organizations::record_or_implicit;
use marquee_services::organizations::storefronts::event_path;
use marquee_services::problem::Problem;
use marquee_state::organizations::{Capability, Organization, Permission, Resource, Restriction};

use crate::back_office::access::OrganizerContext;
use crate::site::error_pages::ProblemText;
use crate::site::page_context::{NavItem, PageLayout};

#[derive(Template)]
#[template(path = "back_office/setup.html")]
struct SetupPage {
    frame: PageLayout,
    name: String,
    restrictions: Vec<ProblemText>,
    is_complete: bool,
    steps: Vec<SetupStep>,
}

struct SetupStep {
    /// Identifies the step in tests.
    name: &'static str,
    /// Message key of the heading.
    title: &'static str,
    /// Message key of the description.
    text: &'static str,
    is_done: bool,
    is_optional: bool,
    /// The URL and label key of the page for this step. `None` if the caller cannot take the step now.
    link: Option<(String, &'static str)>,
}

/// The parts of the catalog that an organization has created.
struct CatalogProgress {
    venue: Option<VenueId>,
    /// Whether there is a hall to schedule in, which may be a shared one.
    has_hall: bool,
    /// The event that is closest to being on sale.
    event: Option<EventId>,
    has_performance: bool,
    is_published: bool,
}

/// Returns whether the organization has published an event with a performance. Operators need no setup.
///
/// Reads the catalog, so the caller must not hold its lock.
pub(super) fn is_complete(organizer: &OrganizerContext) -> bool {
    organizer.is_operator() || CatalogProgress::read(organizer).is_published
}

/// Returns whether the organization's paid tickets are off sale until it connects a payout account.
pub(crate) fn needs_payouts(organizer: &OrganizerContext) -> bool {
    let app = &organizer.app;
    let id = organizer.grant.organization;
    app.selling.needs_connected_account(id)
        && app.replica.catalog_cache().read().allows(Capability::ConnectPayouts, Resource::Organization(id))
}

/// Explains everything that restricts the organization as a whole.
pub(super) fn restrictions(organizer: &OrganizerContext) -> Vec<ProblemText> {
    let app = &organizer.app;
    let id = organizer.grant.organization;
    let needs_payouts = needs_payouts(organizer);
    let catalog = app.replica.catalog_cache().read();
    let mut names: Vec<_> = [Capability::Sell, Capability::Refund, Capability::Export]
        .into_iter()
        .filter_map(|capability| catalog.restriction(capability, Resource::Organization(id)))
        .map(Restriction::name)
        .collect();
    names.dedup();
    if needs_payouts {
        names.push("not-connected");
    } else if let Some(block) = catalog.organizations().payment_block(id) {
        names.push(if block.account.is_some() { block.reason.name() } else { "operator-account-blocked" });
    }
    names.into_iter().map(|name| ProblemText::for_restriction(organizer.texts(), name)).collect()
}

/// Shows the checklist.
pub(crate) async fn show_checklist(organizer: OrganizerContext) -> Result<Response, Problem> {
    let record =
        record_or_implicit(&organizer.app.replica.catalog_cache().read(), organizer.grant.organization);
    let restrictions = restrictions(&organizer);
    organizer.render(&SetupPage {
        frame: organizer.layout(NavItem::Organize),
        name: record.profile.name.clone(),
        is_complete: restrictions.is_empty() && CatalogProgress::read(&organizer).is_published,
        restrictions,
        steps: build_steps(&organizer, &record),
    })
}

fn build_steps(organizer: &OrganizerContext, record: &Organization) -> Vec<SetupStep> {
    let CatalogProgress { venue, has_hall, event, has_performance, is_published } =
        CatalogProgress::read(organizer);
    let is_approved = record.status.is_approved();
    let may_edit = record.status.allows(Capability::Prepare) && organizer.grant.has(Permission::EditCatalog);
    let link = |href: String, label: &'static str| may_edit.then_some((href, label));
    let step = |name, [title, text]: [&'static str; 2], is_done, link| SetupStep {
        name,
        title,
        text,
        is_done,
        is_optional: false,
        link,
    };

    let mut steps = vec![step("organization", ["setup-organization", "setup-organization-text"], true, None)];
    let is_open = organizer.app.settings().cluster.organizations.sign_up == SignUpMode::Open;
    // An organizer's own organization never applied.
    if !is_approved || (!is_open && record.is_signed_up()) {
        steps.push(step("approval", ["setup-approval", "sell-approval"], is_approved, None));
    }
    let has_payouts = record.payout_account.as_ref().is_some_and(|account| account.is_ready);
    let payouts = (organizer.grant.has(Permission::ManagePayouts)
        && record.status.allows(Capability::ConnectPayouts))
    .then(|| ("/organizer/payouts".to_owned(), "setup-payouts-link"));
    let new_venue = link("/organizer/venues/new".to_owned(), "org-venue-new");
    let new_hall = venue.and_then(|id| link(format!("/organizer/venues/{id}/halls/new"), "org-hall-new"));
    let new_event = link("/organizer/drafts".to_owned(), "org-event-new");
    let new_performance = event
        .filter(|_event| has_hall)
        .and_then(|id| link(format!("/organizer/events/{id}/performances/new"), "org-performance-new"));
    let publication = event
        .filter(|_event| has_performance && record.status.allows(Capability::Publish))
        .and_then(|id| link(format!("/organizer/programme?events={id}"), "setup-publish"));
    let needs_payouts = organizer.app.selling.needs_connected_account(record.id);
    let payouts_text = if needs_payouts { "decision-text-not-connected" } else { "setup-payouts-text" };
    if organizer.app.replica.context().has_gateway() {
        steps.push(SetupStep {
            is_optional: !needs_payouts,
            ..step("payouts", ["setup-payouts", payouts_text], has_payouts, payouts)
        });
    }
    steps.extend([
        step("venue", ["org-step-venue", "org-step-venue-words"], venue.is_some() || has_hall, new_venue),
        SetupStep {
            is_optional: true,
            ..step("hall", ["org-step-hall", "org-step-hall-words"], has_hall, new_hall)
        },
        step("event", ["org-step-event", "org-step-event-words"], event.is_some(), new_event),
        step("dates", ["org-step-dates", "org-step-dates-words"], has_performance, new_performance),
        step("publish", ["setup-publish", "setup-publish-text"], is_published, publication),
    ]);
    steps.extend(finishing_steps(organizer, record, venue, event.filter(|_event| is_published)));
    steps
}

/// Returns the optional steps after publishing. Only the logo can be marked as done; the others remain as links.
fn finishing_steps(
    organizer: &OrganizerContext,
    record: &Organization,
    venue: Option<VenueId>,
    published: Option<EventId>,
) -> [SetupStep; 4] {
    let step =
        |name, [title, text, label]: [&'static str; 3], permission: Permission, href: Option<String>| {
            let is_allowed = organizer.grant.has(permission) && record.status.allows(permission.capability());
            let link = href.filter(|_href| is_allowed).map(|href| (href, label));
            SetupStep { name, title, text, is_done: false, is_optional: true, link }
        };
    let logo = Some("/organizer/logo".to_owned());
    let widget = published.and(venue).map(|id| format!("/organizer/venues/{id}#embed-title"));
    let shop = published.and_then(|id| {
        let catalog = organizer.app.replica.catalog_cache().read();
        catalog.event(id).map(|event| event_path(&catalog, event))
    });
    let door = venue.map(|id| format!("/organizer/venues/{id}/office"));
    [
        SetupStep {
            is_done: record.profile.logo.is_some(),
            ..step(
                "logo",
                ["setup-logo", "setup-logo-text", "setup-logo-link"],
                Permission::EditProfile,
                logo,
            )
        },
        step(
            "widget",
            ["setup-widget", "setup-widget-text", "setup-widget-link"],
            Permission::EditCatalog,
            widget,
        ),
        step(
            "purchase",
            ["setup-purchase", "setup-purchase-text", "setup-purchase-link"],
            Permission::View,
            shop,
        ),
        step("door", ["setup-door", "setup-door-text", "setup-door-link"], Permission::ManageBoxOffice, door),
    ]
}

impl CatalogProgress {
    fn read(organizer: &OrganizerContext) -> Self {
        let catalog = organizer.app.replica.catalog_cache().read();
        let venue = organizer.grant.venues(&catalog).next().map(|venue| venue.id);
        let has_hall = catalog.halls().any(|hall| organizer.grant.may_schedule_in(&catalog, hall.id));
        let mut furthest = None;
        for event in catalog.events_in(organizer.grant.event_scope(), None).rev() {
            if organizer.can_access(event.stamp.owner) {
                let has_performance = catalog.performances_of(event.id).next().is_some();
                furthest = Some((has_performance, !event.is_draft(), event.id)).max(furthest);
            }
            if matches!(furthest, Some((true, true, _))) {
                break;
            }
        }
        Self {
            venue,
            has_hall,
            event: furthest.map(|(_has_performance, _is_public, id)| id),
            has_performance: matches!(furthest, Some((true, _, _))),
            is_published: matches!(furthest, Some((true, true, _))),
        }
    }
}
