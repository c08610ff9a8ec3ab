//! `/organizer/performances/{id}/waitlist`: the parties that wait for seats or have an offer, and the notification list.

use std::time::Duration;

use askama::Template;
use axum::response::Response;
use futures_util::future::join_all;
use marquee_http::extract::{Id, Pagination, encode_cursor};
use marquee_ledger::PerformanceId;
use marquee_ledger::waitlist::{ListedParty, PartyCursor};
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_services::waitlist::queries::NotificationListQuery;
use marquee_state::messages::WaitlistMember;
use marquee_state::messages::waitlist::waitlist_shard;
use marquee_state::partition::Partition;

use crate::back_office::access::OrganizerContext;
use crate::back_office::view_models::Breadcrumb;
use crate::site::page_context::{NavItem, PageLayout};

const PAGE_SIZE: usize = 50;
/// The time after which the page is shown without the notification list.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Template)]
#[template(path = "waitlist/staff/waitlist.html")]
struct WaitlistPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    /// The number of parties without an offer, on all pages.
    waiting: String,
    makes_offers: bool,
    rows: Vec<PartyRow>,
    next: Option<String>,
    /// `None` if this node cannot read the list.
    notified: Option<NotificationList>,
}

struct NotificationList {
    /// Each person's e-mail address, and the time at which they joined.
    people: Vec<(String, String)>,
    next: Option<String>,
}

/// The last party and the last position in the notification list that earlier pages showed.
type Cursor = (Option<PartyCursor>, u64);

struct PartyRow {
    email: String,
    size: u8,
    /// The price category and the seating needs.
    seats: String,
    offer: Option<String>,
}

pub(crate) async fn show_waitlist(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
    pagination: Pagination,
) -> Result<Response, Problem> {
    let details = organizer.load_performance(id)?;
    let app = &organizer.app;
    let localizer = &organizer.localizer;
    let (after, after_position) = pagination.decode_cursor::<Cursor>()?.unwrap_or_default();
    let lookup = Box::pin(load_notification_list(&organizer, &details, after_position));
    let notified = tokio::time::timeout(LOOKUP_TIMEOUT, lookup).await.ok().flatten();
    let (waiting, mut parties) = app.selling.list_parties(id, after, PAGE_SIZE + 1, localizer.now_ms())?;
    let next = if parties.len() > PAGE_SIZE {
        page_path(id, (Some(parties[PAGE_SIZE - 1].cursor), 0))
    } else {
        None
    };
    parties.truncate(PAGE_SIZE);
    let hall = app.selling.seat_map(&details.performance)?;
    let category_name = |key: &str| {
        let category = hall.map.categories.iter().find(|category| category.key == key);
        category.map_or_else(|| key.to_owned(), |category| category.name.clone())
    };
    let row = |ListedParty { party, email, offered_until_ms, .. }: ListedParty| {
        let mut seats =
            vec![party.price_category().map_or_else(|| localizer.t("waitlist-any-category"), category_name)];
        seats.extend(party.needs_wheelchair_space().then(|| localizer.t("wheelchair-space")));
        seats.extend(party.may_sit_apart.then(|| localizer.t("org-waitlist-apart")));
        let offer = offered_until_ms.map(|until_ms| {
            localizer.with(
                "org-waitlist-offered",
                "until",
                &localizer.format_time(until_ms, &details.zone).text,
            )
        });
        PartyRow { email, size: party.size, seats: seats.join(" · "), offer }
    };
    let start = localizer.format_time(details.performance.schedule.starts_at_ms, &details.zone);
    organizer.render(&WaitlistPage {
        frame: organizer.layout(NavItem::Organize),
        trail: Breadcrumb::performance_trail(localizer, &details, &start),
        heading: localizer.t("org-waitlist"),
        waiting: localizer.format_number(waiting.into()),
        makes_offers: details.event.facts.waitlist_offers,
        rows: parties.into_iter().map(row).collect(),
        next,
        notified,
    })
}

async fn load_notification_list(
    organizer: &OrganizerContext,
    details: &PerformanceDetails,
    after: u64,
) -> Option<NotificationList> {
    let replica = &organizer.app.replica;
    let id = details.performance.id;
    if organizer.app.is_confined_box_office() {
        return None;
    }
    let shard = Partition::Shard(waitlist_shard(id));
    let query = NotificationListQuery::new(id, after, PAGE_SIZE + 1);
    let mut entries = replica.context().query_owner(replica.id(), shard, query).await.ok()?;
    let next = if entries.len() > PAGE_SIZE { page_path(id, (None, entries[PAGE_SIZE - 1].0)) } else { None };
    entries.truncate(PAGE_SIZE);
    let lookups = entries.into_iter().map(|(_position, entry)| async move {
        let email = match entry.who {
            WaitlistMember::Guest(email) => Some(email),
            WaitlistMember::Account(account) => {
                replica.context().account(replica.id(), account).await.ok()?.map(|account| account.email)
            }
        };
        Some((email, entry.since_ms))
    });
    let mut people = Vec::new();
    for person in join_all(lookups).await {
        // A deleted account has no e-mail address.
        if let (Some(email), since_ms) = person? {
            people.push((
                email.as_str().to_owned(),
                organizer.localizer.format_time(since_ms, &details.zone).text,
            ));
        }
    }
    Some(NotificationList { people, next })
}

fn page_path(id: PerformanceId, after: Cursor) -> Option<String> {
    encode_cursor(after).map(|cursor| format!("/organizer/performances/{id}/waitlist?cursor={cursor}"))
}
