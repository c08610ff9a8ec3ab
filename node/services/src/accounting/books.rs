//! A seller's books: its entries in the accounting journals of all venues where it sells.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use futures_util::future::join_all;
use jiff::tz::TimeZone;
use marquee_cluster::queries::RemoteQuery;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::accounting::{AccountingPeriod, JournalSelection, PeriodClosing, SellerClosing};
use marquee_ledger::{AccountId, Command, OrganizationId, Refusal, RequestKey, VenueId};
use marquee_state::organizations::Grant;
use marquee_state::partition::Partition;

use crate::accounting::queries::book_sums::BookSums;
use crate::accounting::queries::books::{BookEntry, BooksPage, BooksQuery, BooksReport, GuestPeriodsQuery};
use crate::accounting::queries::journal::{
    JournalFilter, JournalPage, JournalQuery, JournalTotals, JournalTotalsQuery, PAGE_SIZE_MAX, PeriodsQuery,
};
use crate::sales::{SalesError, unexpected_outcome};

/// The time that a venue's home node has to answer one query.
pub(crate) const QUERY_TIMEOUT: Duration = Duration::from_secs(5);
pub(crate) const MAX_CONCURRENT_VENUES: usize = 16;
/// The limits of one search for [late entries](Books::late_entries): the journal pages read, and the entries found.
const LATE_PAGES_MAX: usize = 100;
const LATE_ENTRIES_MAX: usize = 500;

/// A position in `Books::journal_page`: a venue, and the number of the last entry that was read there.
pub type JournalCursor = (VenueId, u64);

/// The journal entries that a member of an organization has selected.
pub struct Books {
    pub(crate) replica: Replica,
    pub(crate) seller: OrganizationId,
    /// The selected venues, ordered by id.
    pub venues: Vec<VenueBooks>,
}

/// The selected part of one venue's journal.
#[derive(Debug, Clone)]
pub struct VenueBooks {
    /// The venue's id.
    pub id: VenueId,
    /// The venue's current name.
    pub name: String,
    /// The venue's time zone, or the one that the selected period was closed in.
    pub zone: TimeZone,
    /// Whether the seller owns the venue. Otherwise it is a guest there.
    pub is_own: bool,
    /// The selected time, in Unix milliseconds.
    pub time: Range<u64>,
    /// The selected period, if any. Its entry numbers decide instead of the time.
    pub period: Option<AccountingPeriod>,
}

impl Books {
    /// Selects all entries at the organization's own venues and at those where it has performances, within the
    /// caller's venue limit.
    #[must_use]
    pub fn new(replica: &Replica, grant: &Grant) -> Self {
        let ids = selling_venues(replica, grant.organization).into_iter();
        let permitted = ids.filter(|id| grant.covers(grant.organization.owner(), Some(id.partition())));
        Self::at_venues(replica, grant.organization, permitted)
    }

    /// Like [`new`](Self::new), without a venue limit.
    #[must_use]
    pub fn of_seller(replica: &Replica, seller: OrganizationId) -> Self {
        Self::at_venues(replica, seller, selling_venues(replica, seller).into_iter())
    }

    /// Selects every venue, for an operator.
    pub(crate) fn of_all_venues(replica: &Replica, operator: OrganizationId) -> Self {
        let ids: BTreeSet<VenueId> =
            replica.catalog_cache().read().venues_all().map(|venue| venue.id).collect();
        Self::at_venues(replica, operator, ids.into_iter())
    }

    fn at_venues(replica: &Replica, seller: OrganizationId, ids: impl Iterator<Item = VenueId>) -> Self {
        let catalog = replica.catalog_cache().read();
        let venues = ids.filter_map(|id| catalog.venue(id)).map(|venue| VenueBooks {
            id: venue.id,
            name: venue.facts.name.clone(),
            zone: catalog.time_zone(venue.id),
            is_own: venue.stamp.owner == seller.owner(),
            time: 0..u64::MAX,
            period: None,
        });
        let venues: Vec<VenueBooks> = venues.collect();
        Self { replica: replica.clone(), seller, venues }
    }

    /// Returns up to `limit` of the seller's closed periods at a venue that end with `last_entry` or earlier, newest first.
    ///
    /// # Errors
    /// If the venue's home node does not respond.
    pub async fn periods(
        &self,
        venue: VenueId,
        last_entry: u64,
        limit: usize,
    ) -> Result<Vec<AccountingPeriod>, Failure> {
        let is_guest = self.venues.iter().any(|listed| listed.id == venue && !listed.is_own);
        let query = PeriodsQuery { venue: venue.partition(), last_entry, limit };
        let answer = read_periods(&self.replica, query, is_guest.then_some(self.seller));
        tokio::time::timeout(QUERY_TIMEOUT, answer).await.map_err(|_elapsed| Failure::Overloaded)?
    }

    /// Returns the next entries of one venue and the following cursor, or `None` if no venue is left. At its own
    /// venues, the seller also gets the entries of guests whose money its offices took.
    ///
    /// # Errors
    /// If the venue's home node does not respond.
    #[compile_once]
    pub async fn entries(
        &self,
        cursor: Option<JournalCursor>,
        limit: usize,
    ) -> Result<Option<(&VenueBooks, BooksPage, Option<JournalCursor>)>, Failure> {
        let Some((venue, after)) = self.venue_at(cursor) else { return Ok(None) };
        let page = self.read_page(venue, after, BooksReport::Entries(limit)).await?;
        let next = self.next_cursor(venue, page.next);
        Ok(Some((venue, page, next)))
    }

    /// Returns the entries that were recorded after the selected time but have a value date in it, each with its venue.
    /// Also returns whether the search reached the end of every journal.
    #[compile_once]
    pub async fn late_entries(&self) -> (Vec<(&VenueBooks, BookEntry)>, bool) {
        let mut found = Vec::new();
        let mut pages_left = LATE_PAGES_MAX;
        for venue in &self.venues {
            let later = VenueBooks { time: venue.time.end..u64::MAX, period: None, ..venue.clone() };
            let mut cursor = Some(0);
            while let Some(after) = cursor {
                let Ok(page) = self.read_page(&later, after, BooksReport::Entries(PAGE_SIZE_MAX)).await
                else {
                    return (found, false);
                };
                for entry in page.entries {
                    if venue.time.contains(&entry.row.value_at_ms()) {
                        found.push((venue, entry));
                    }
                }
                cursor = page.next;
                pages_left -= 1;
                if pages_left == 0 || found.len() > LATE_ENTRIES_MAX {
                    found.truncate(LATE_ENTRIES_MAX);
                    return (found, false);
                }
            }
        }
        (found, true)
    }

    /// Sums the selected entries by day, account and tax rate, and by payment method. Also returns the venues that are
    /// missing because they did not respond.
    #[compile_once]
    pub async fn sums(&self) -> (BookSums, Vec<(VenueBooks, Failure)>) {
        let mut sums = BookSums::default();
        let mut unreachable = Vec::new();
        let report =
            |venue: &VenueBooks| BooksReport::Sums(venue.zone.iana_name().unwrap_or("UTC").to_owned());
        for (venue, result) in self.read_venues(&report).await {
            match result {
                Ok(page) => sums.merge(page.sums),
                Err(failure) => unreachable.push((venue.clone(), failure)),
            }
        }
        (sums, unreachable)
    }

    /// Like [`entries`](Self::entries), for the rows that convert to entries.
    ///
    /// # Errors
    /// If the venue's home node does not respond.
    #[compile_once]
    pub(crate) async fn journal_page(
        &self,
        cursor: Option<JournalCursor>,
        limit: usize,
    ) -> Result<Option<(&VenueBooks, JournalPage, Option<JournalCursor>)>, Failure> {
        let Some((venue, after)) = self.venue_at(cursor) else { return Ok(None) };
        let page = self.query(venue.id, JournalQuery(self.filter_with_guests(venue, after), limit)).await?;
        let next = self.next_cursor(venue, page.next);
        Ok(Some((venue, page, next)))
    }

    /// Like [`sums`](Self::sums), for the rows of the seller's own events that convert to entries.
    #[compile_once]
    pub async fn totals(&self) -> (JournalTotals, Vec<(VenueBooks, Failure)>) {
        let mut totals = JournalTotals::default();
        let mut unreachable = Vec::new();
        for venues in self.venues.chunks(MAX_CONCURRENT_VENUES) {
            let reads: Vec<_> = venues.iter().map(|venue| self.venue_totals(venue)).collect();
            let results = join_all(reads).await;
            for (venue, result) in venues.iter().zip(results) {
                match result {
                    Ok(sums) => totals.merge(sums),
                    Err(failure) => {
                        tracing::warn!(venue = %venue.id, %failure, "failed to read a journal; the settlement report omits the venue");
                        unreachable.push((venue.clone(), failure));
                    }
                }
            }
        }
        (totals, unreachable)
    }

    pub(crate) fn filter(&self, venue: &VenueBooks, after: u64) -> JournalFilter {
        let selection = match &venue.period {
            Some(period) => JournalSelection::Numbers(period.first_entry..=period.last_entry),
            None => JournalSelection::Time(venue.time.clone()),
        };
        let seller = self.seller;
        JournalFilter { venue: venue.id, seller, includes_guests_counter_sales: false, selection, after }
    }

    /// Runs a query on a venue's home node.
    pub(crate) async fn query<Q>(&self, venue: VenueId, query: Q) -> Result<Q::Answer, Failure>
    where
        Q: RemoteQuery + Clone,
    {
        let answer = self.replica.context().query_venue(self.replica.id(), venue.partition(), &query);
        tokio::time::timeout(QUERY_TIMEOUT, Box::pin(answer)).await.map_err(|_elapsed| Failure::Overloaded)?
    }

    /// Reads all pages of a report from each venue.
    #[compile_once]
    pub(crate) async fn read_venues(
        &self,
        report: &(dyn Fn(&VenueBooks) -> BooksReport + Sync),
    ) -> Vec<(&VenueBooks, Result<BooksPage, Failure>)> {
        let mut results = Vec::new();
        for venues in self.venues.chunks(MAX_CONCURRENT_VENUES) {
            let reads: Vec<_> = venues.iter().map(|venue| self.read_venue(venue, report(venue))).collect();
            let pages = join_all(reads).await;
            for (venue, result) in venues.iter().zip(pages) {
                if let Err(failure) = &result {
                    tracing::warn!(venue = %venue.id, %failure, "failed to read a journal; the report omits the venue");
                }
                results.push((venue, result));
            }
        }
        results
    }

    pub(crate) async fn read_venue(
        &self,
        venue: &VenueBooks,
        report: BooksReport,
    ) -> Result<BooksPage, Failure> {
        let mut pages = self.read_page(venue, 0, report.clone()).await?;
        while let Some(after) = pages.next {
            let following = self.read_page(venue, after, report.clone()).await?;
            pages.append(following);
        }
        Ok(pages)
    }

    #[compile_once]
    async fn read_page(
        &self,
        venue: &VenueBooks,
        after: u64,
        report: BooksReport,
    ) -> Result<BooksPage, Failure> {
        let query = BooksQuery::new(self.filter_with_guests(venue, after), report);
        let partition = Partition::Venue(venue.id.partition());
        let answer = self.replica.context().query_owner(self.replica.id(), partition, query);
        tokio::time::timeout(QUERY_TIMEOUT, answer).await.map_err(|_elapsed| Failure::Overloaded)?
    }

    fn filter_with_guests(&self, venue: &VenueBooks, after: u64) -> JournalFilter {
        JournalFilter { includes_guests_counter_sales: venue.is_own, ..self.filter(venue, after) }
    }

    /// Returns the venue at which reading continues, and the last entry that was read there.
    pub(crate) fn venue_at(&self, cursor: Option<JournalCursor>) -> Option<(&VenueBooks, u64)> {
        let venue = self.venues.iter().find(|venue| cursor.is_none_or(|(id, _after)| venue.id >= id))?;
        Some((venue, cursor.filter(|(id, _after)| *id == venue.id).map_or(0, |(_id, after)| after)))
    }

    pub(crate) fn next_cursor(&self, venue: &VenueBooks, next: Option<u64>) -> Option<JournalCursor> {
        match next {
            Some(after) => Some((venue.id, after)),
            None => self
                .venues
                .iter()
                .find(|following| following.id > venue.id)
                .map(|following| (following.id, 0)),
        }
    }

    async fn venue_totals(&self, venue: &VenueBooks) -> Result<JournalTotals, Failure> {
        let mut totals = JournalTotals::default();
        let mut cursor = Some(0);
        while let Some(after) = cursor {
            let (sums, next) = self.query(venue.id, JournalTotalsQuery(self.filter(venue, after))).await?;
            totals.merge(sums);
            cursor = next;
        }
        Ok(totals)
    }
}

/// Closes the owner's period on the venue's home node. It ends with the last entry from before `until_ms`, or with `last_entry` if
/// that is earlier. The caller must have been authorized.
///
/// # Errors
/// If `until_ms` is in the future, the open period has no such entry, or the group does not respond.
#[compile_once]
pub async fn close_period(
    replica: &Replica,
    key: Option<RequestKey>,
    venue: VenueId,
    until_ms: Option<u64>,
    last_entry: Option<u64>,
    by: AccountId,
) -> Result<AccountingPeriod, SalesError> {
    close_seller_period(replica, key, venue, None, until_ms, last_entry, by).await
}

/// Like [`close_period`], for a guest or else for the owner. A guest needs feature level 15.
#[compile_once]
pub(crate) async fn close_seller_period(
    replica: &Replica,
    key: Option<RequestKey>,
    venue: VenueId,
    guest: Option<OrganizationId>,
    until_ms: Option<u64>,
    last_entry: Option<u64>,
    by: AccountId,
) -> Result<AccountingPeriod, SalesError> {
    if until_ms.is_some_and(|until_ms| until_ms > replica.now_ms()) {
        return Err(Refusal::NothingToClose.into());
    }
    let time_zone = replica.catalog_cache().read().time_zone(venue).iana_name().unwrap_or("UTC").to_owned();
    let reader = replica.clone();
    let prepare = move || -> Result<SellerClosing, Failure> {
        let snapshot = reader.snapshot()?;
        let ledger = snapshot.ledger()?;
        let found =
            ledger.last_journal_entry_before(venue.partition(), until_ms.unwrap_or(u64::MAX))?.unwrap_or(0);
        let (last_entry, until_ms) = match (last_entry, until_ms) {
            (Some(number), None) => (number, 0),
            (Some(number), Some(_until_ms)) if number < found => (number, 0),
            (Some(_) | None, until_ms) => (found, until_ms.unwrap_or(0)),
        };
        let period = PeriodClosing { venue, last_entry, until_ms, time_zone, by };
        let index = snapshot.sales_index()?;
        let list_later = |from_ms: u64| index.performances_open_from(venue.partition(), from_ms);
        Ok(ledger.prepare_closing_with(period, guest, list_later)?)
    };
    let closing = tokio::task::spawn_blocking(prepare).await.map_err(|_stopped| Failure::Stopping)??;
    // A repeated request may have found a later entry than the original one.
    let query = PeriodsQuery { venue: venue.partition(), last_entry: closing.period.last_entry, limit: 1 };
    let command = Command::CloseSellerPeriod(Box::new(closing));
    let outcome = replica.submit(key, command).await?.result?;
    read_periods(replica, query, guest).await?.pop().ok_or_else(|| unexpected_outcome(&outcome))
}

/// Returns the venues that an organization owns or has performances at.
pub(crate) fn selling_venues(replica: &Replica, organization: OrganizationId) -> BTreeSet<VenueId> {
    let catalog = replica.catalog_cache().read();
    let owned = catalog.organization_venues(organization).map(|venue| venue.id);
    catalog.venues_played_by(organization).chain(owned).collect()
}

#[compile_once]
async fn read_periods(
    replica: &Replica,
    query: PeriodsQuery,
    guest: Option<OrganizationId>,
) -> Result<Vec<AccountingPeriod>, Failure> {
    if let Some(guest) = guest {
        let own = GuestPeriodsQuery::new(query.clone(), guest);
        return replica.context().query_owner(replica.id(), Partition::Venue(query.venue), own).await;
    }
    replica.context().query_venue(replica.id(), query.venue, &query).await
}
