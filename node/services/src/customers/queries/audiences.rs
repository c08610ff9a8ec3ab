//! Selects customers by their tickets and their last purchase.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use marquee_cluster::queries::indexed::{IndexQuery, Selection};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Snapshot};
use marquee_ledger::packages::Package;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{EventId, FatalError, Order, PackageId};
use marquee_state::sales_index::SalesIndex;
use marquee_state::sales_index::views::customers::is_purchase;
use marquee_state::sales_index::views::orders::{OrderList, split_recency};
use serde::{Deserialize, Serialize};

use super::customers::{CustomerCursor, CustomerReader};

/// The most orders of an event, or subscriptions, that a group reads to name an audience at once.
const MEMBER_RECORDS_MAX: usize = 2_000;

/// The conditions that a customer must all meet. The default selects everybody.
#[derive(Debug, Clone, Default)]
pub struct Audience {
    /// The tickets that the customer must have bought.
    pub tickets: TicketFilter,
    /// The period of the last purchase for each venue, in Unix milliseconds. Empty if any time matches.
    pub last_purchase_ms: BTreeMap<u32, Range<u64>>,
}

/// Each condition needs a valid ticket, in any of the customer's orders.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TicketFilter {
    /// A ticket for this event, also as part of a season ticket.
    pub event: Option<EventId>,
    /// A ticket that is part of a season ticket.
    pub season_ticket: Option<SeasonTicket>,
}

/// The season tickets that a filter accepts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum SeasonTicket {
    /// Those of any package and season.
    Any,
    /// Those of one package.
    Of(PackageId),
}

/// Fetches lowercase e-mail addresses that include all who meet one of the filter's conditions, or `None` if there are
/// too many.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct AudienceMembersQuery(pub(crate) TicketFilter);

/// Fetches the conditions that are not set, or that each lowercase e-mail address meets in one group, in the same sequence.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AudienceMatchesQuery {
    pub(crate) filter: TicketFilter,
    pub(crate) emails: Vec<String>,
}

/// Some of the conditions of a [`TicketFilter`].
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct TicketMatches {
    pub(crate) event: bool,
    pub(crate) season_ticket: bool,
}

/// Fetches the ids and names of the seller's packages.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct PackageNamesQuery;

impl Audience {
    /// Returns the span of all venues' periods.
    pub(crate) fn span_ms(&self) -> Option<Range<u64>> {
        let periods = self.last_purchase_ms.values().cloned();
        periods.reduce(|span, period| span.start.min(period.start)..span.end.max(period.end))
    }

    pub(crate) fn includes_last_purchase(&self, (at_ms, order): CustomerCursor) -> bool {
        self.last_purchase_ms.get(&order.partition()).is_none_or(|period| period.contains(&at_ms))
    }
}

impl TicketFilter {
    /// Returns whether it has no condition.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.event.is_none() && self.season_ticket.is_none()
    }

    /// Returns orders that include all that meet one of the conditions, or `None` if there are too many.
    pub(super) fn member_orders(
        self,
        reader: &CustomerReader<'_>,
        selection: &Selection,
    ) -> Result<Option<Vec<Order>>, FatalError> {
        let mut ids = Vec::new();
        if let Some(event) = self.event {
            let lists = [OrderList::Event(event)];
            let positions = reader.index.newest_orders(
                &reader.scopes,
                &lists,
                &(0..u64::MAX),
                None,
                MEMBER_RECORDS_MAX + 1,
            )?;
            ids.extend(positions.iter().map(|position| split_recency(position).1));
        } else if let Some(wanted) = self.season_ticket {
            for package in seller_packages(&reader.ledger, selection)? {
                if wanted.includes(package.id) && ids.len() <= MEMBER_RECORDS_MAX {
                    ids.extend(reader.ledger.subscription_ids(&package)?);
                }
            }
        }
        if ids.len() > MEMBER_RECORDS_MAX {
            return Ok(None);
        }
        let mut orders = Vec::new();
        for id in ids {
            if self.event.is_some() {
                orders.extend(reader.ledger.order(id)?);
            } else {
                orders.extend(reader.ledger.purchase(id)?.into_iter().flat_map(|purchase| purchase.orders));
            }
        }
        Ok(Some(orders))
    }

    /// Returns the conditions that are set and that an order meets. The tickets of an exchange count.
    pub(super) fn met_by(self, ledger: &Reader<'_>, order: &Order) -> Result<TicketMatches, FatalError> {
        let is_valid = is_purchase(order, u64::MAX) && order.valid_tickets().next().is_some();
        let season_ticket = self.season_ticket.filter(|_wanted| is_valid);
        Ok(TicketMatches {
            event: is_valid && self.event == Some(order.event),
            season_ticket: season_ticket.map_or(Ok(false), |wanted| wanted.matches(ledger, order))?,
        })
    }

    /// Returns the conditions that are not set, which everybody meets.
    pub(super) const fn unset(self) -> TicketMatches {
        TicketMatches { event: self.event.is_none(), season_ticket: self.season_ticket.is_none() }
    }
}

impl TicketMatches {
    pub(super) const fn union(self, other: Self) -> Self {
        Self { event: self.event || other.event, season_ticket: self.season_ticket || other.season_ticket }
    }

    pub(super) const fn is_complete(self) -> bool {
        self.event && self.season_ticket
    }
}

impl SeasonTicket {
    fn includes(self, package: PackageId) -> bool {
        self == Self::Any || self == Self::Of(package)
    }

    /// A date that a series gained is no season ticket by itself.
    fn matches(self, ledger: &Reader<'_>, order: &Order) -> Result<bool, FatalError> {
        if !order.kind().is_in_package() {
            return Ok(false);
        }
        let sale = ledger.order_supplement(order.id)?.package;
        Ok(sale.is_some_and(|sale| sale.added_to.is_none() && self.includes(sale.package)))
    }
}

remote_query!(AudienceMembers(Indexed<AudienceMembersQuery>));

impl IndexQuery for AudienceMembersQuery {
    type Answer = Option<BTreeSet<String>>;

    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let reader = CustomerReader::new(selection, index, state)?;
        let Some(orders) = self.0.member_orders(&reader, selection)? else { return Ok(None) };
        let emails = orders.iter().map(|order| order.buyer.email.to_lowercase());
        Ok(Some(emails.filter(|email| !email.is_empty()).collect()))
    }
}

remote_query!(AudienceMatches(Indexed<AudienceMatchesQuery>));

impl IndexQuery for AudienceMatchesQuery {
    type Answer = Vec<TicketMatches>;

    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let reader = CustomerReader::new(selection, index, state)?;
        let mut all = Vec::new();
        for email in &self.emails {
            let mut found = self.filter.unset();
            reader.for_each_order(email, None, &mut |order| {
                found = found.union(self.filter.met_by(&reader.ledger, &order)?);
                Ok(!found.is_complete())
            })?;
            all.push(found);
        }
        Ok(all)
    }
}

remote_query!(PackageNames(Indexed<PackageNamesQuery>));

impl IndexQuery for PackageNamesQuery {
    type Answer = Vec<(PackageId, String)>;

    fn read(
        self,
        selection: &Selection,
        _index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let packages = seller_packages(&state.ledger()?, selection)?;
        Ok(packages.into_iter().map(|package| (package.id, package.definition.name)).collect())
    }

    fn is_trusted(answer: &Self::Answer, venues: &[u32]) -> bool {
        answer.iter().all(|(id, _name)| venues.contains(&id.partition()))
    }
}

fn seller_packages(ledger: &Reader<'_>, selection: &Selection) -> Result<Vec<Package>, FatalError> {
    let mut packages = Vec::new();
    for venue in &selection.venues {
        packages.extend(ledger.packages(*venue)?);
    }
    packages.retain(|package| selection.seller.is_none_or(|seller| seller == package.seller));
    Ok(packages)
}
