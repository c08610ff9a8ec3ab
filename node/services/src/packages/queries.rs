//! Reads season ticket packages and their renewals.

use std::collections::BTreeSet;

use marquee_cluster::queries::ReadQuery;
use marquee_cluster::queries::indexed::{IndexQuery, Selection};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::packages::{Package, PackageOffer, Renewal};
use marquee_ledger::{Currency, EventId, OrderId, PackageId, PerformanceId, RenewalId};
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::has_email;
use marquee_state::sales_index::views::campaigns::CampaignSubject;
use marquee_state::sales_index::{SalesIndex, View};
use serde::{Deserialize, Serialize};

use crate::reports::queries::sales_statistics::DayRange;

/// Fetches packages with their current prices, whether or not they are public.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PackagesQuery {
    venue: u32,
    id: Option<PackageId>,
    event: Option<EventId>,
    #[serde(default)]
    only_upcoming: bool,
}

/// Fetches renewals in ascending order of id.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RenewalsQuery {
    package: PackageId,
    id: Option<RenewalId>,
    after: Option<RenewalId>,
    limit: usize,
}

/// Finds the renewals of an e-mail address, with their packages. It reads all renewals of the selected venues.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SubscriberQuery(EmailAddress);

/// Fetches the order, ticket index and series barcode of each ticket to which such a barcode admits.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SubscriptionBarcodesQuery(Vec<OrderId>);

/// Fetches each venue's [`season_sales`](SalesIndex::season_sales).
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct SeasonSalesQuery(CampaignSubject, DayRange);

impl SeasonSalesQuery {
    /// Selects the sales and refunds of a period.
    #[must_use]
    pub const fn new(subject: CampaignSubject, period: DayRange) -> Self {
        Self(subject, period)
    }
}

impl SubscriptionBarcodesQuery {
    /// Selects orders of one group.
    #[must_use]
    pub const fn new(orders: Vec<OrderId>) -> Self {
        Self(orders)
    }
}

impl SubscriberQuery {
    /// Selects a subscriber.
    #[must_use]
    pub const fn new(email: EmailAddress) -> Self {
        Self(email)
    }
}

impl PackagesQuery {
    /// Selects a venue's packages that include an event, or all for `None`.
    #[must_use]
    pub const fn venue(venue: u32, event: Option<EventId>) -> Self {
        Self { venue, id: None, event, only_upcoming: false }
    }

    /// Allows the result to omit packages whose performances have all started.
    #[must_use]
    pub const fn upcoming(self) -> Self {
        Self { only_upcoming: true, ..self }
    }

    /// Selects one package.
    #[must_use]
    pub const fn one(id: PackageId) -> Self {
        Self { venue: id.partition(), id: Some(id), event: None, only_upcoming: false }
    }
}

impl RenewalsQuery {
    /// Maximum number of renewals in one response.
    pub const LIMIT: usize = 500;

    /// Selects one renewal.
    #[must_use]
    pub const fn one(package: PackageId, id: RenewalId) -> Self {
        Self { package, id: Some(id), after: None, limit: 1 }
    }

    /// Selects the renewals that follow the cursor `after`.
    #[must_use]
    pub const fn page(package: PackageId, after: Option<RenewalId>, limit: usize) -> Self {
        Self { package, id: None, after, limit }
    }
}

remote_query!(Packages(PackagesQuery));

impl ReadQuery for PackagesQuery {
    type Answer = Vec<PackageOffer>;

    fn sold(&self) -> Vec<u32> {
        vec![self.venue]
    }

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut packages = match self.id {
            Some(id) => Vec::from_iter(ledger.package(id)?),
            None => ledger.packages(self.venue)?,
        };
        if self.only_upcoming && !packages.is_empty() {
            let catalog = replica.catalog_cache().read();
            let venue = catalog.venue_by_number(self.venue).into_iter();
            let schedule =
                venue.flat_map(|venue| catalog.venue_schedule(venue.id, replica.now_ms()..u64::MAX));
            let upcoming: BTreeSet<PerformanceId> = schedule.map(|date| date.id).collect();
            packages.retain(|package| package.definition.performances.iter().any(|id| upcoming.contains(id)));
        }
        if let Some(event) = self.event {
            let catalog = replica.catalog_cache().read();
            let is_of_event = |id: &PerformanceId| {
                catalog.performance_or_draft(*id).is_some_and(|date| date.event == event)
            };
            packages.retain(|package| package.definition.performances.iter().any(is_of_event));
        }
        let offers = packages
            .into_iter()
            .map(|package| ledger.package_offer_at_level(replica.feature_level(), package, replica.now_ms()));
        Ok(offers.collect::<Result<Vec<_>, _>>()?)
    }
}

remote_query!(Renewals(RenewalsQuery));

impl ReadQuery for RenewalsQuery {
    type Answer = Vec<Renewal>;

    fn sold(&self) -> Vec<u32> {
        vec![self.package.partition()]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        Ok(match self.id {
            Some(id) => Vec::from_iter(ledger.renewal(self.package, id)?),
            None => ledger.renewals(self.package, self.after, self.limit.min(Self::LIMIT))?,
        })
    }
}

remote_query!(Subscriber(Indexed<SubscriberQuery>));

impl IndexQuery for SubscriberQuery {
    type Answer = Vec<(Package, Renewal)>;

    fn read(
        self,
        selection: &Selection,
        _index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut found = Vec::new();
        for venue in &selection.venues {
            for package in ledger.packages(*venue)? {
                let mut page = ledger.renewals(package.id, None, RenewalsQuery::LIMIT)?;
                while let Some(last) = page.last().map(|renewal| renewal.id) {
                    page.retain(|renewal| has_email(&renewal.buyer, &self.0));
                    found.extend(page.into_iter().map(|renewal| (package.clone(), renewal)));
                    page = ledger.renewals(package.id, Some(last), RenewalsQuery::LIMIT)?;
                }
            }
        }
        Ok(found)
    }

    fn is_trusted(answer: &Self::Answer, venues: &[u32]) -> bool {
        answer.iter().all(|(package, _renewal)| venues.contains(&package.id.partition()))
    }
}

remote_query!(SeriesBarcodes(SubscriptionBarcodesQuery));

impl ReadQuery for SubscriptionBarcodesQuery {
    type Answer = Vec<(OrderId, u8, String)>;

    fn sold(&self) -> Vec<u32> {
        marquee_cluster::queries::distinct_venues(self.0.iter().map(|order| order.partition()))
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut barcodes = Vec::new();
        for id in self.0 {
            let Some(order) = ledger.order(id)? else { continue };
            for index in (0..=u8::MAX).take(order.tickets.len()) {
                barcodes
                    .extend(ledger.subscription_barcode(&order, index)?.map(|barcode| (id, index, barcode)));
            }
        }
        Ok(barcodes)
    }
}

remote_query!(SeasonSales(Indexed<SeasonSalesQuery>));

impl IndexQuery for SeasonSalesQuery {
    type Answer = Vec<(u32, Vec<(u64, Currency, i64)>)>;

    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        _state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let Self(subject, period) = self;
        let mut venues = Vec::new();
        for scope in index.scopes(View::SeasonSales, &selection.venues, selection.seller)? {
            venues.push((scope.venue, index.season_sales(scope, subject, period.from..=period.until)?));
        }
        Ok(venues)
    }
}
