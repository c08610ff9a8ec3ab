//! The first step of a batch of the [customer list](super::customer_list): the orders whose buyers it may list.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use marquee_cluster::queries::indexed::{IndexQuery, Selection};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Snapshot};
use marquee_ledger::customers::is_same_text;
use marquee_ledger::{FatalError, Order, OrderId};
use marquee_state::sales_index::SalesIndex;
use marquee_state::sales_index::views::customers::is_purchase;
use marquee_state::sales_index::views::orders::{OrderList, split_recency};
use marquee_state::sales_index::views::terms::Person;
use serde::{Deserialize, Serialize};

use super::audiences::TicketFilter;
use super::customers::{CustomerCursor, CustomerReader, cursor_position};
use super::person_sales::{PersonCandidate, PersonKey};
use crate::orders::search::keywords::Keywords;
use crate::orders::search::name_search::NameSearch;

/// How many orders a group examines for each candidate that it may return.
const ORDERS_PER_CANDIDATE: usize = 4;

/// Fetches a group's next candidates, as lowercase e-mail addresses.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct CandidatesQuery {
    pub(super) words: String,
    pub(super) matches_substrings: bool,
    pub(super) after: Option<CustomerCursor>,
    pub(super) limit: usize,
    pub(super) as_of_ms: u64,
    /// Requests all customers with consent instead. If they exceed the limit, the group stops without returning any.
    pub(super) selects_consents: bool,
}

/// Like [`CandidatesQuery`], but fetches the people of each order.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PeopleCandidatesQuery {
    pub(super) query: CandidatesQuery,
    /// Requests everybody who may match this filter instead. If they are too many, the group stops without returning any.
    pub(super) members: Option<TicketFilter>,
}

/// The result of a [`CandidatesQuery`] or [`PeopleCandidatesQuery`].
#[derive(Debug, Serialize, Deserialize)]
pub struct Candidates<T> {
    /// The orders with their buyers.
    pub(super) orders: Vec<(CustomerCursor, T)>,
    /// The last order that was examined, unless no other follows.
    pub(super) stopped_at: Option<CustomerCursor>,
}

/// The last purchase of an e-mail address, and its people.
struct LastBuyer {
    order: OrderId,
    name: String,
    keys: Vec<PersonKey>,
}

impl<T> Candidates<T> {
    /// Returns up to `count` candidates, from the span that every group has examined.
    pub(super) fn merge(groups: Vec<Self>, count: usize) -> Self {
        let mut stopped_at = groups.iter().filter_map(|group| group.stopped_at).max();
        let mut orders = Vec::<(CustomerCursor, T)>::new();
        for order in groups.into_iter().flat_map(|group| group.orders) {
            if Some(order.0) >= stopped_at {
                let index = orders.partition_point(|other| other.0 > order.0);
                orders.insert(index, order);
            }
            if orders.len() > count {
                orders.pop();
                stopped_at = orders.last().map(|last| last.0);
            }
        }
        Self { orders, stopped_at }
    }

    fn is_within(&self, venues: &[u32]) -> bool {
        self.orders.iter().all(|((_at_ms, order), _buyer)| venues.contains(&order.partition()))
    }
}

remote_query!(CustomerCandidates(Indexed<CandidatesQuery>));

impl IndexQuery for CandidatesQuery {
    type Answer = Candidates<String>;

    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let reader = CustomerReader::new(selection, index, state)?;
        if self.selects_consents {
            return Ok(self.read_consents(&reader)?);
        }
        let mut last_purchases = BTreeMap::<String, Option<OrderId>>::new();
        Ok(self.read_purchases(&reader, &mut |order| {
            let email = order.buyer.email.to_lowercase();
            if !last_purchases.contains_key(&email) {
                let last = reader.last_purchase(&email, self.as_of_ms, &mut |_unbooked| ())?;
                last_purchases.insert(email.clone(), last.map(|last| last.id));
            }
            Ok((last_purchases[&email] == Some(order.id)).then_some(email))
        })?)
    }

    fn is_trusted(answer: &Self::Answer, venues: &[u32]) -> bool {
        answer.is_within(venues)
    }
}

remote_query!(PeopleCandidates(Indexed<PeopleCandidatesQuery>));

impl IndexQuery for PeopleCandidatesQuery {
    type Answer = Candidates<Vec<PersonCandidate>>;

    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let reader = CustomerReader::new(selection, index, state)?;
        let orders = match self.members {
            Some(filter) => filter.member_orders(&reader, selection)?,
            None if self.query.selects_consents => self.query.orders_of_consents(&reader)?,
            None => {
                let mut last_buyers = BTreeMap::new();
                return Ok(self.query.read_purchases(&reader, &mut |order| {
                    self.people_to_list(&reader, selection, order, &mut last_buyers)
                })?);
            }
        };
        let Some(orders) = orders else {
            return Ok(Candidates { orders: Vec::new(), stopped_at: Some((u64::MAX, OrderId(0))) });
        };
        let mut seen = BTreeSet::new();
        let mut candidates = Vec::new();
        for order in orders {
            let people = PersonCandidate::of_order(&reader, selection, &order)?;
            if seen.insert(PersonCandidate::keys(&people)) {
                candidates.push(((order.placed_at_ms, order.id), people));
            }
        }
        Ok(Candidates { orders: candidates, stopped_at: None })
    }

    fn is_trusted(answer: &Self::Answer, venues: &[u32]) -> bool {
        answer.is_within(venues)
    }
}

impl PeopleCandidatesQuery {
    /// Returns the people of an order, unless the last purchase of its e-mail address lists them.
    fn people_to_list(
        &self,
        reader: &CustomerReader<'_>,
        selection: &Selection,
        order: &Order,
        last_buyers: &mut BTreeMap<String, Option<LastBuyer>>,
    ) -> Result<Option<Vec<PersonCandidate>>, FatalError> {
        let people = PersonCandidate::of_order(reader, selection, order)?;
        let keys = PersonCandidate::keys(&people);
        let last = match last_buyers.entry(order.buyer.email.to_lowercase()) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => {
                match reader.last_purchase(new.key(), self.query.as_of_ms, &mut |_unbooked| ())? {
                    Some(last) if last.id == order.id => new.insert(Some(LastBuyer::new(last, keys.clone()))),
                    Some(last) => {
                        let keys =
                            PersonCandidate::keys(&PersonCandidate::of_order(reader, selection, &last)?);
                        new.insert(Some(LastBuyer::new(last, keys)))
                    }
                    None => new.insert(None),
                }
            }
        };
        let is_listed = last.as_ref().is_some_and(|last| {
            last.order != order.id && is_same_text(&last.name, &order.buyer.name) && last.keys == keys
        });
        Ok((!is_listed && !people.is_empty()).then_some(people))
    }
}

impl LastBuyer {
    fn new(order: Order, keys: Vec<PersonKey>) -> Self {
        Self { order: order.id, name: order.buyer.name, keys }
    }
}

impl CandidatesQuery {
    fn read_consents(&self, reader: &CustomerReader<'_>) -> Result<Candidates<String>, FatalError> {
        let customers = reader.index.customers_with_consent(&reader.scopes, self.limit + 1)?;
        if let Some((position, _email)) = customers.get(self.limit) {
            return Ok(Candidates { orders: Vec::new(), stopped_at: Some(split_recency(position)) });
        }
        let orders = customers.into_iter().map(|(position, email)| (split_recency(&position), email));
        Ok(Candidates { orders: orders.collect(), stopped_at: None })
    }

    /// Returns the orders of the e-mail addresses that have consent, or `None` if there are too many.
    fn orders_of_consents(&self, reader: &CustomerReader<'_>) -> Result<Option<Vec<Order>>, FatalError> {
        let consents = self.read_consents(reader)?;
        let orders_max = self.limit * ORDERS_PER_CANDIDATE;
        let mut orders = Vec::new();
        for email in BTreeSet::from_iter(consents.orders.into_iter().map(|(_position, email)| email)) {
            reader.for_each_order(&email, None, &mut |order| {
                orders.push(order);
                Ok(orders.len() <= orders_max)
            })?;
        }
        Ok((consents.stopped_at.is_none() && orders.len() <= orders_max).then_some(orders))
    }

    /// Passes the next booked orders that match the search to `buyer_of`, which returns `None` to skip one.
    fn read_purchases<T>(
        &self,
        reader: &CustomerReader<'_>,
        buyer_of: &mut dyn FnMut(&Order) -> Result<Option<T>, FatalError>,
    ) -> Result<Candidates<T>, FatalError> {
        let search = Search::new(self);
        let mut after = cursor_position(self.after);
        let mut orders = Vec::new();
        // A search for terms is too expensive to repeat.
        let steps = if matches!(search, Search::Terms(_)) { 1 } else { ORDERS_PER_CANDIDATE };
        let count = self.limit * ORDERS_PER_CANDIDATE / steps;
        for _step in 0..steps {
            let positions = match &search {
                Search::Terms(terms) => terms.newest_matches(reader.index, &reader.scopes, &after, count)?,
                Search::All | Search::Domain(_) | Search::Substrings(_) => reader.index.newest_orders(
                    &reader.scopes,
                    OrderList::ALL_ORDERS,
                    &(0..u64::MAX),
                    Some(after),
                    count,
                )?,
            };
            for position in positions.iter().map(split_recency) {
                let Some(order) = reader.ledger.order(position.1)? else { continue };
                if is_purchase(&order, self.as_of_ms)
                    && search.matches(&order.buyer.name, &order.buyer.email.to_lowercase())
                {
                    orders.extend(buyer_of(&order)?.map(|buyer| (position, buyer)));
                }
                if orders.len() == self.limit {
                    return Ok(Candidates { orders, stopped_at: Some(position) });
                }
            }
            match positions.last() {
                Some(last) if positions.len() == count => after = *last,
                Some(_) | None => return Ok(Candidates { orders, stopped_at: None }),
            }
        }
        Ok(Candidates { orders, stopped_at: Some(split_recency(&after)) })
    }
}

pub(super) enum Search {
    All,
    Terms(NameSearch),
    /// A text such as `@example.com`, in lowercase. No term starts with a domain, so all orders are examined.
    Domain(String),
    Substrings(Keywords),
}

impl Search {
    pub(super) fn new(query: &CandidatesQuery) -> Self {
        let words = query.words.as_str();
        let keywords = Keywords::new(&query.words);
        if keywords.is_empty() {
            Self::All
        } else if query.matches_substrings {
            Self::Substrings(keywords)
        } else if words.starts_with('@') {
            Self::Domain(words.to_lowercase())
        } else {
            Self::Terms(NameSearch::new(words))
        }
    }

    pub(super) fn matches(&self, name: &str, email: &str) -> bool {
        match self {
            Self::All => true,
            Self::Terms(terms) => terms.check(&Person::new(name, email)).is_some(),
            Self::Domain(domain) => email.contains(domain.as_str()),
            Self::Substrings(keywords) => keywords.matches_people(String::new(), &[Person::new(name, email)]),
        }
    }
}
