//! Two reports from the [books](crate::accounting::books): the list of donations, and net ticket revenue by event.

use std::collections::BTreeMap;

use futures_util::future::join_all;
use jiff::civil::Date;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::accounting::TicketRevenue;
use marquee_ledger::{Currency, EventId, OrganizationId};
use marquee_state::organizations::{Permission, Resource};
use marquee_state::partition::Partition;

use crate::accounting::books::{Books, JournalCursor, MAX_CONCURRENT_VENUES, QUERY_TIMEOUT, VenueBooks};
use crate::accounting::queries::journal_items::{DonationEntry, DonationsQuery, TicketRevenueQuery};
use crate::accounting::settlement::{open_books, select_period};
use crate::reports::params::ReportPeriod;
use crate::{Problem, RequestContext};

/// The donations that a caller has selected, and may see with their donors.
pub struct Donations(Books);

/// Some donations of one venue. A page can be short or empty without being the last.
pub struct DonationPage {
    /// The venue whose journal has the entries.
    pub venue: VenueBooks,
    /// The entries, by number.
    pub entries: Vec<DonationEntry>,
    /// The cursor of the next page, if there is one.
    pub next: Option<JournalCursor>,
}

/// Net ticket revenue by event.
#[derive(Debug)]
pub struct TicketRevenueReport {
    /// The first day.
    pub from: Date,
    /// The last day.
    pub to: Date,
    /// The events whose tickets were sold or refunded, by title.
    pub events: Vec<EventTicketRevenue>,
    /// The venues that did not respond. All figures omit them.
    pub unreachable: Vec<(VenueBooks, Failure)>,
}

/// The ticket revenue of one event in one currency.
#[derive(Debug)]
pub struct EventTicketRevenue {
    /// The event's id.
    pub event: EventId,
    /// The event's current title, or its id if the catalog lacks it.
    pub title: String,
    /// Currency of the amounts.
    pub currency: Currency,
    /// The sums over all selected venues.
    pub revenue: TicketRevenue,
}

type RevenueByEvent = BTreeMap<(EventId, Currency), TicketRevenue>;

impl Donations {
    /// Selects all of a seller's donations. It checks no permission, so no route may call it.
    #[must_use]
    pub fn of_seller(replica: &Replica, seller: OrganizationId) -> Self {
        Self(Books::of_seller(replica, seller))
    }

    /// Selects an organization's donations at one venue or at all. A closed `period` replaces the days.
    ///
    /// # Errors
    /// If the caller may not view both sales and orders, or a parameter is invalid.
    #[compile_once]
    pub async fn select(
        context: &RequestContext,
        organization: OrganizationId,
        venue_id: &Option<String>,
        period: &Option<String>,
        days: &ReportPeriod,
    ) -> Result<Self, Problem> {
        context.authorize(Permission::ViewOrders, Resource::AnyVenueOf(organization))?;
        let mut books = open_books(context, organization, venue_id)?;
        select_period(&mut books, period, days).await?;
        Ok(Self(books))
    }

    /// Returns up to `limit` entries, or `None` if no venue is left.
    ///
    /// # Errors
    /// If the venue's home node does not respond.
    #[compile_once]
    pub async fn page(
        &self,
        cursor: Option<JournalCursor>,
        limit: usize,
    ) -> Result<Option<DonationPage>, Failure> {
        let books = &self.0;
        let Some((venue, after)) = books.venue_at(cursor) else { return Ok(None) };
        let query = DonationsQuery::new(books.filter(venue, after), limit);
        let partition = Partition::Venue(venue.id.partition());
        let answer = books.replica.context().query_owner(books.replica.id(), partition, query);
        let (entries, next) =
            tokio::time::timeout(QUERY_TIMEOUT, answer).await.map_err(|_elapsed| Failure::Overloaded)??;
        Ok(Some(DonationPage { venue: venue.clone(), entries, next: books.next_cursor(venue, next) }))
    }
}

impl TicketRevenueReport {
    /// Reads an organization's report for one venue or for all. A closed `period` replaces the days.
    ///
    /// # Errors
    /// If the caller may not view sales, or a parameter is invalid.
    #[compile_once]
    pub async fn load(
        context: &RequestContext,
        organization: OrganizationId,
        venue_id: &Option<String>,
        period: &Option<String>,
        days: &ReportPeriod,
    ) -> Result<Self, Problem> {
        let mut books = open_books(context, organization, venue_id)?;
        let (from, to) = select_period(&mut books, period, days).await?;
        let mut sums = RevenueByEvent::new();
        let mut unreachable = Vec::new();
        for venues in books.venues.chunks(MAX_CONCURRENT_VENUES) {
            let reads: Vec<_> = venues.iter().map(|venue| read_ticket_revenue(&books, venue)).collect();
            for (venue, result) in venues.iter().zip(join_all(reads).await) {
                match result {
                    Ok(found) => add_revenue(&mut sums, found),
                    Err(failure) => {
                        tracing::warn!(venue = %venue.id, %failure, "failed to read a journal; the ticket revenue report omits the venue");
                        unreachable.push((venue.clone(), failure));
                    }
                }
            }
        }
        let catalog = books.replica.catalog_cache().read();
        let mut events = Vec::new();
        for ((event, currency), revenue) in sums {
            let title = catalog
                .event_or_draft(event)
                .map_or_else(|| event.to_string(), |known| known.facts.title.clone());
            events.push(EventTicketRevenue { event, title, currency, revenue });
        }
        events.sort_by_cached_key(|event| event.title.to_lowercase());
        Ok(Self { from, to, events, unreachable })
    }

    /// Returns the sum of all events in each currency.
    #[must_use]
    pub fn totals(&self) -> BTreeMap<Currency, TicketRevenue> {
        let mut totals = BTreeMap::<Currency, TicketRevenue>::new();
        for event in &self.events {
            *totals.entry(event.currency).or_default() += event.revenue;
        }
        totals
    }
}

async fn read_ticket_revenue(books: &Books, venue: &VenueBooks) -> Result<RevenueByEvent, Failure> {
    let mut sums = RevenueByEvent::new();
    let mut cursor = Some(0);
    while let Some(after) = cursor {
        let query = TicketRevenueQuery::new(books.filter(venue, after));
        let partition = Partition::Venue(venue.id.partition());
        let answer = books.replica.context().query_owner(books.replica.id(), partition, query);
        let (found, next) =
            tokio::time::timeout(QUERY_TIMEOUT, answer).await.map_err(|_elapsed| Failure::Overloaded)??;
        add_revenue(&mut sums, found);
        cursor = next;
    }
    Ok(sums)
}

fn add_revenue(sums: &mut RevenueByEvent, more: RevenueByEvent) {
    for (key, revenue) in more {
        *sums.entry(key).or_default() += revenue;
    }
}
