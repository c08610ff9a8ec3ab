//! `/organizer/box-office` lists the venues.
//! `/organizer/venues/{id}/office` has a venue's till and door staff, branches and allotments.
//!
//! The scripts (`assets/office/`) make changes through the API. They also load the branches and the live figures, so
//! an offline branch does not block the page.

use askama::Template;
use axum::response::Response;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::App;
use marquee_http::extract::{Id, Pagination, Query};
use marquee_ledger::box_office::member::{Member, OfficeRole};
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::door::AdmissionRules;
use marquee_ledger::{OfficeId, PerformanceId, VenueId};
use marquee_services::box_office::members;
use marquee_services::box_office::office_overview::current_performances;
use marquee_services::door::scanning;
use marquee_services::organizations::credentials::{Creators, CredentialCreator};
use marquee_services::problem::Problem;
use marquee_views::catalog::display_text::{distinct_hall_name, title_with_formats};
use serde::Deserialize;

use crate::back_office::access::OrganizerContext;
use crate::back_office::localizer::Localizer;
use crate::back_office::overview::search::SearchQuery;
use crate::catalog::venues::venue_pages::format_street_address;
use crate::site::page_context::{NavItem, PageLayout};

const PAGE_SIZE: usize = 50;
const MINUTE_MS: u64 = 60_000;

#[derive(Template)]
#[template(path = "box_office/box_offices.html")]
struct BoxOfficesPage {
    frame: PageLayout,
    words: String,
    rows: Vec<OfficeRow>,
    next: Option<String>,
}

/// The links to a venue's tills and doors.
pub(crate) struct StaffLinks {
    pub(crate) office: OfficeId,
    /// The URL of the venue's box office node, or empty if the links stay in the shop.
    pub(crate) base_url: String,
    pub(crate) sells_offline: bool,
    /// Whether the box office node owns the venue and is unreachable, which stops online sales.
    pub(crate) is_disconnected: bool,
}

impl StaffLinks {
    pub(crate) fn new(app: &App, venue: VenueId) -> Self {
        let office = OfficeId::for_venue(venue.partition());
        Self {
            office,
            base_url: app.staff_url(office).unwrap_or_default(),
            sells_offline: app.offline_node(office).is_some(),
            is_disconnected: app.is_box_office_only(venue.partition()),
        }
    }

    /// Returns the URL that a clerk can type. The box office then offers its venues.
    fn short_till_url(&self) -> String {
        format!("{}/till", self.base_url)
    }
}

struct OfficeRow {
    links: StaffLinks,
    venue: VenueId,
    name: String,
    street_address: String,
}

#[derive(Template)]
#[template(path = "box_office/office.html")]
struct BoxOfficePage {
    frame: PageLayout,
    links: StaffLinks,
    /// Whether the venue has a box office node, even if a suspended assignment leaves its links in the shop.
    has_node: bool,
    /// Branches sell only allotted seats.
    has_seats: bool,
    venue_id: VenueId,
    venue: String,
    time_zone: String,
    now_ms: u64,
    clerks: Vec<MemberRow>,
    scanners: Vec<MemberRow>,
    venue_rules: Vec<(String, String)>,
    performance_rules: Option<Vec<(String, String)>>,
    performances: Vec<PerformanceOption>,
}

struct MemberRow {
    number: u64,
    name: String,
    details: String,
    is_clerk: bool,
    is_invited: bool,
}

struct PerformanceOption {
    id: PerformanceId,
    label: String,
    starts_at: String,
    ends_at: Option<String>,
    is_cancelled: bool,
    has_seats: bool,
    has_accessible_seats: bool,
}

#[derive(Deserialize)]
pub(crate) struct BoxOfficeQuery {
    /// Shows this performance's door rules in place of the performance list. Scripts set it to refresh a section.
    performance_id: Option<PerformanceId>,
}

/// Lists the member's venues, with links to the till and door of each.
pub(crate) async fn list_box_offices(
    organizer: OrganizerContext,
    Query(query): Query<SearchQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
    let skip = page.decode_cursor::<usize>()?.unwrap_or(0);
    let filter = query.filter();
    let mut rows: Vec<OfficeRow> = {
        let catalog = organizer.app.replica.catalog_cache().read();
        let rows = organizer.grant.venues(&catalog).map(|venue| OfficeRow {
            links: StaffLinks::new(&organizer.app, venue.id),
            venue: venue.id,
            name: venue.facts.name.clone(),
            street_address: format_street_address(&venue.facts),
        });
        let rows = rows.filter(|row| filter.matches(&format!("{} {}", row.name, row.street_address)));
        rows.skip(skip).take(PAGE_SIZE + 1).collect()
    };
    let next = (rows.len() > PAGE_SIZE).then(|| query.page_link("/organizer/box-office", skip + PAGE_SIZE));
    rows.truncate(PAGE_SIZE);
    let frame = organizer.layout(NavItem::Organize);
    organizer.render(&BoxOfficesPage { frame, words: query.text(), rows, next })
}

/// Shows the box office of one of the organizer's venues.
pub(crate) async fn show_box_office(
    organizer: OrganizerContext,
    Id(id): Id<VenueId>,
    Query(query): Query<BoxOfficeQuery>,
) -> Result<Response, Problem> {
    let venue = organizer.load_venue(id)?;
    let office = OfficeId::for_venue(id.partition());
    let localizer = organizer.localizer;
    let replica = &organizer.app.replica;
    let performances = match query.performance_id {
        Some(performance) if performance.office() == office => Vec::new(),
        Some(_) => return Err(Problem::not_found("performance")),
        None => {
            let app = App::clone(&organizer.app);
            let task = tokio::task::spawn_blocking(move || performance_options(&app, localizer, office));
            task.await.map_err(|error| Problem::internal(&error))??
        }
    };
    let staff = members::list(&organizer.context(), office)?;
    let creator_ids = staff.iter().filter_map(|(_member, creator)| *creator).collect();
    let creators = Creators::load(replica, creator_ids).await;
    let (clerks, scanners): (Vec<_>, Vec<_>) = staff
        .into_iter()
        .filter_map(|(member, creator)| member_row(localizer, member, creators.get(creator)))
        .partition(|row| row.is_clerk);
    let load_rules = |performance: Option<PerformanceId>| {
        scanning::rules(replica, office, performance).map(|rules| rule_rows(localizer, &rules))
    };
    organizer.render(&BoxOfficePage {
        frame: organizer.layout(NavItem::Organize),
        links: StaffLinks::new(&organizer.app, id),
        has_node: replica
            .context()
            .assignments()
            .status(&replica.context().views.current(), id.partition())
            .is_some(),
        has_seats: organizer.venue_has_seats(id),
        venue_id: id,
        venue: venue.facts.name.clone(),
        time_zone: venue.facts.time_zone.clone(),
        now_ms: localizer.now_ms(),
        clerks,
        scanners,
        venue_rules: load_rules(None)?,
        performance_rules: query.performance_id.map(|id| load_rules(Some(id))).transpose()?,
        performances,
    })
}

fn performance_options(
    app: &App,
    localizer: Localizer,
    office: OfficeId,
) -> Result<Vec<PerformanceOption>, Problem> {
    let listed = current_performances(app, office, None, usize::MAX)?;
    let options = listed.into_iter().filter_map(|(starts_at_ms, id)| {
        let details = app.selling.performance_details(id)?;
        let title = title_with_formats(localizer.texts(), &details);
        let start = localizer.format_time(starts_at_ms, &details.zone);
        let mut label = format!("{title} · {}", start.without_zone());
        let hall = distinct_hall_name(&details);
        if !hall.is_empty() {
            label = format!("{label} · {hall}");
        }
        let is_cancelled = details.performance.status == PerformanceStatus::Cancelled;
        if is_cancelled {
            label = format!("{label} · {}", localizer.t("org-status-cancelled"));
        }
        Some(PerformanceOption {
            id,
            label,
            starts_at: format_timestamp(starts_at_ms),
            ends_at: details.performance.schedule.known_end_ms().map(format_timestamp),
            is_cancelled,
            has_seats: details.has_seats(),
            has_accessible_seats: details
                .hall
                .map_summary(details.performance.seat_map_version)
                .is_some_and(|map| map.accessible > 0),
        })
    });
    Ok(options.collect())
}

/// Returns `None` for a reseller, which the page lists only under a branch.
fn member_row(localizer: Localizer, member: Member, creator: Option<CredentialCreator>) -> Option<MemberRow> {
    let mut details = Vec::new();
    match &member.role {
        OfficeRole::Clerk { .. } => {
            for permission in member.permissions.iter() {
                details.push(localizer.texts().word("office-permission", permission.name()));
            }
        }
        OfficeRole::Scanner { gate, may_search } => {
            details.push(format!("{}: {gate}", localizer.t("office-gate")));
            details.extend(may_search.then(|| localizer.t("office-may-search")));
        }
        OfficeRole::Reseller => return None,
    }
    details.push(match creator {
        Some(creator) => localizer.with("office-created-by", "name", &creator.name.unwrap_or(creator.id)),
        None => localizer.t("office-creator-unknown"),
    });
    Some(MemberRow {
        number: member.number,
        details: details.join(" · "),
        is_clerk: matches!(member.role, OfficeRole::Clerk { .. }),
        is_invited: member.invitation.is_some(),
        name: member.name,
    })
}

/// Returns the label and value of each door rule.
fn rule_rows(localizer: Localizer, rules: &AdmissionRules) -> Vec<(String, String)> {
    let t = |key: &str| localizer.t(key);
    let minutes = |ms: u64| (ms / MINUTE_MS).to_string();
    let yes_or_no = |is_on: bool| t(if is_on { "office-yes" } else { "office-no" });
    let closes =
        if rules.has_default_closing { t("office-after-end") } else { minutes(rules.closes_ms_after) };
    let mut rows = vec![
        (t("office-opens"), rules.opens_ms_before.map_or_else(|| t("office-any-time"), minutes)),
        (t("office-closes"), closes),
        (t("office-entries"), rules.entries.to_string()),
        (t("office-per-day"), yes_or_no(rules.is_per_day)),
        (t("office-reentry"), yes_or_no(rules.has_reentry)),
    ];
    for (gate, categories) in &rules.gates {
        rows.push((format!("{}: {gate}", t("office-gate")), localizer.texts().list(categories.as_slice())));
    }
    rows
}
