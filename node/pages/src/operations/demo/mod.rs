//! `/demo`: the things to try in `marquee demo`, with their logins.
//!
//! The page shows passwords. It therefore depends on the command that started the process, and on no setting or stored
//! data that could reach another installation.

pub(crate) mod outage;

use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use askama::Template;
use axum::http::header;
use axum::response::Response;
use marquee_http::extract::Query;
use marquee_ledger::{OfficeId, OrganizationId, PackageId, PerformanceId, VenueId};
use marquee_services::door::admission_period;
use marquee_services::door::order_status::find_unused_tickets;
use marquee_services::organizations::storefronts::{event_path, storefront_path};
use marquee_services::packages::public_packages;
use marquee_services::problem::{Problem, kinds};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::Venue;
use marquee_state::partition::Partition;
use serde::Deserialize;

use self::outage::{BoxOffice, redirect_to_full_node};
use crate::orders::booking::render_qr_svg;
use crate::site::page_context::{NavItem, PageContext, PageLayout, ok_within_timeout, redirect_to};

/// The password of all demo accounts.
pub const PASSWORD: &str = "marquee-demo";
/// The customer's login.
pub const CUSTOMER_EMAIL: &str = "demo@marquee.example";
/// The login that owns the catalog.
pub const ORGANIZER_EMAIL: &str = "organizer@marquee.example";
/// The login of the cinema's clerk.
pub const CLERK_EMAIL: &str = "boxoffice@marquee.example";
/// The name with which the clerk signs in at the box office, also while it is offline.
pub const CLERK_NAME: &str = "Bo Office";
/// The operator's login.
pub const OPERATOR_EMAIL: &str = "operator@marquee.example";
/// The login that owns the museum.
pub const MUSEUM_EMAIL: &str = "museum@marquee.example";
/// The login that owns the club.
pub const CLUB_EMAIL: &str = "club@marquee.example";
/// The catalog key of the venue with timed entry.
pub const MUSEUM_KEY: &str = "tidewater";
/// The catalog key of the venue with a guest list.
pub const CLUB_KEY: &str = "boiler-house";
/// The catalog key of the venue with the till, the door and the cards.
pub const CINEMA_KEY: &str = "grand-lake";
/// The catalog key of the venue with season tickets.
pub const CONCERT_HALL_KEY: &str = "symphony-hall";
/// The catalog key of the event that accepts [`PROMO_CODE`].
pub const EVENT_KEY: &str = "planets";
/// Takes 20% off.
pub const PROMO_CODE: &str = "JUPITER";
/// A gift card that the cinema accepts.
pub const GIFT_CARD_CODE: &str = "MARQ-CARD-5555-5555";
/// The name of the guest whose tickets the page offers for scanning.
pub const TICKET_HOLDER: &str = "Robin Reed";

const DAY_MS: u64 = 86_400_000;

static TOUR: OnceLock<Tour> = OnceLock::new();

/// Serves `/demo` from this process. `restart_command` starts this node again, and is `None` if it is the only one.
pub fn enable_tour(mail_url: String, restart_command: Option<String>) {
    TOUR.get_or_init(|| Tour { mail_url, restart_command, status_command: None, outage_file: None });
}

/// Like [`enable_tour`], for a node of a cluster. `status_command` prints the cluster's status. The page creates
/// `outage_file` to disconnect the box office, and deletes it to reconnect it.
pub fn enable_cluster_tour(
    mail_url: String,
    restart_command: String,
    status_command: String,
    outage_file: PathBuf,
) {
    TOUR.get_or_init(|| Tour {
        mail_url,
        restart_command: Some(restart_command),
        status_command: Some(status_command),
        outage_file: Some(outage_file),
    });
}

/// Returns the file whose existence disconnects the box office, or `None` if this process is not part of a demo cluster.
#[must_use]
pub fn outage_file() -> Option<&'static Path> {
    TOUR.get()?.outage_file.as_deref()
}

/// Returns whether this process serves `/demo`.
pub(crate) fn is_enabled() -> bool {
    TOUR.get().is_some()
}

/// Finds a venue of the demo's catalog.
#[must_use]
pub fn venue_by_key<'c>(catalog: &'c CatalogIndex, key: &str) -> Option<&'c Venue> {
    catalog.venues_all().find(|venue| venue.stamp.key.as_deref() == Some(key)).map(|venue| &**venue)
}

pub(crate) struct Tour {
    mail_url: String,
    restart_command: Option<String>,
    status_command: Option<String>,
    outage_file: Option<PathBuf>,
}

#[derive(Deserialize)]
pub(crate) struct TourQuery {
    /// Redirects to this page of the cinema. The sign-in form itself cannot redirect to the box office's origin.
    open: Option<StaffPage>,
}

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "lowercase")]
enum StaffPage {
    Till,
    Door,
}

/// A step's link is `None` if its data is missing, as with `--empty`.
#[derive(Template)]
#[template(path = "operations/demo.html")]
struct TourPage {
    frame: PageLayout,
    tour: &'static Tour,
    pid: u32,
    /// The name of a full node that is down. Stopping another one would lose the quorum.
    stopped_node: Option<String>,
    storefront: Option<String>,
    event: Option<String>,
    series: Option<PackageId>,
    cinema: Option<VenueId>,
    museum: Option<NextPerformance>,
    club: Option<NextPerformance>,
    box_office: Option<BoxOffice>,
    /// The QR code of an unused ticket for today, as SVG and as text.
    ticket: Option<(String, String)>,
}

/// A venue's next performance that has not started.
struct NextPerformance {
    id: PerformanceId,
    /// The event's page in its seller's storefront.
    event_path: String,
}

impl NextPerformance {
    fn find(page_context: &PageContext, venue_key: &str) -> Option<Self> {
        let catalog = page_context.app.replica.catalog_cache().read();
        let venue = venue_by_key(&catalog, venue_key)?;
        let next = catalog.upcoming_at_venue(venue.id, page_context.app.now_ms()).next()?;
        Some(Self { id: next.id, event_path: event_path(&catalog, catalog.event(next.event)?) })
    }
}

impl Tour {
    /// Returns `None` outside the demo, and on a seller's host, which has no staff pages.
    pub(crate) fn for_page(page_context: &PageContext) -> Option<&'static Self> {
        TOUR.get().filter(|_tour| page_context.app.is_test_mode() && page_context.seller_host().is_none())
    }
}

pub(crate) async fn show_tour(
    page_context: PageContext,
    Query(query): Query<TourQuery>,
) -> Result<Response, Problem> {
    let tour = Tour::for_page(&page_context).ok_or_else(|| Problem::new(kinds::NOT_FOUND))?;
    let app = &page_context.app;
    if app.is_box_office() {
        return redirect_to_full_node(app).await;
    }
    let [cinema, concert_hall] = [CINEMA_KEY, CONCERT_HALL_KEY]
        .map(|key| venue_by_key(&app.replica.catalog_cache().read(), key).map(|venue| venue.id));
    let staff_url = cinema.and_then(|id| app.staff_url(OfficeId::for_venue(id.partition())));
    if let Some((page, cinema)) = query.open.zip(cinema) {
        let origin = staff_url.unwrap_or_default();
        let office = OfficeId::for_venue(cinema.partition());
        return Ok(redirect_to(&match page {
            StaffPage::Till => format!("{origin}/till?office={office}"),
            StaffPage::Door => format!("{origin}/door?office={office}&start"),
        }));
    }
    let mut page = TourPage {
        frame: page_context.layout(NavItem::Elsewhere),
        tour,
        pid: std::process::id(),
        stopped_node: app.net.as_ref().and_then(|net| {
            let view = app.replica.context().views.current();
            let mut full_nodes = view.members().filter(|node| !view.is_box_office(node.id));
            full_nodes.find(|node| !net.is_alive(node.id)).map(|node| node.facts.name.clone())
        }),
        storefront: None,
        event: None,
        series: None,
        cinema,
        museum: NextPerformance::find(&page_context, MUSEUM_KEY),
        club: NextPerformance::find(&page_context, CLUB_KEY),
        box_office: cinema.and_then(|id| BoxOffice::find(app, id)),
        ticket: cinema
            .and_then(|id| unused_ticket_code(&page_context, id))
            .map(|code| (render_qr_svg(&code), code)),
    };
    if let Some(venue) = concert_hall {
        let context = page_context.context();
        let offers = ok_within_timeout(public_packages(context.node(), venue.partition(), None)).await;
        page.series =
            offers.iter().flatten().find(|offer| offer.package.is_fixed()).map(|offer| offer.package.id);
    }
    {
        let catalog = app.replica.catalog_cache().read();
        let event = catalog.events_all().find(|event| event.stamp.key.as_deref() == Some(EVENT_KEY));
        page.event = event.map(|event| event_path(&catalog, event));
        page.storefront =
            event.map(|event| storefront_path(&catalog, OrganizationId::from_owner(event.stamp.owner)));
    }
    let mut response = page_context.render(&page)?;
    let policy = staff_url.and_then(|origin| app.siblings.redirecting_form_csp(&app.geo, &origin));
    response.headers_mut().extend(policy.map(|policy| (header::CONTENT_SECURITY_POLICY, policy)));
    Ok(response)
}

/// Finds a ticket of [`TICKET_HOLDER`] that the door admits now. Every full node of the demo stores every venue.
fn unused_ticket_code(page_context: &PageContext, cinema: VenueId) -> Option<String> {
    let app = &page_context.app;
    let replica = app.replica.replica_for(Partition::Venue(cinema.partition()))?;
    let now_ms = app.now_ms();
    let mut screenings: Vec<_> = {
        let catalog = app.replica.catalog_cache().read();
        let unfinished = catalog.unfinished_at_venue(cinema, now_ms);
        unfinished
            .take_while(|screening| screening.schedule.starts_at_ms < now_ms + DAY_MS)
            .cloned()
            .collect()
    };
    screenings.retain(|screening| {
        now_ms < screening.schedule.default_closing_ms(replica.group().level())
            && admission_period::read(&replica, screening.id).is_ok_and(|period| period.contains(&now_ms))
    });
    // The door asks before it admits a later screening.
    screenings.sort_by_key(|screening| screening.schedule.starts_at_ms.abs_diff(now_ms));
    screenings.iter().find_map(|screening| {
        let (order, unused) = find_unused_tickets(&replica, screening.id, TICKET_HOLDER).ok()??;
        let mut credentials = page_context.credentials();
        credentials.token = Some(order.secret);
        unused.into_iter().find_map(|index| app.selling.ticket_code(&order, index, screening, &credentials))
    })
}
