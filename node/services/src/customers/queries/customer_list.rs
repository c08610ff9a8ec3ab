//! Lists customers by their last purchase, newest first.
//!
//! A customer can have orders in several groups, so each batch takes two steps. First, each group returns *candidates*:
//! the next purchases that are their buyers' latest in that group. Then all groups return these buyers' sums. A customer
//! is listed in the batch that spans their latest purchase of all.

use std::collections::BTreeSet;

use marquee_cluster::queries::indexed::{Gaps, IndexQuery, Selection};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_compile_once::compile_once;
use marquee_ledger::customers::contact::ContactDetails;
use marquee_ledger::{FatalError, OrderId};
use marquee_state::sales_index::SalesIndex;
use marquee_state::sales_index::views::customers::is_purchase;
use marquee_state::sales_index::views::orders::{OrderList, Recency, split_recency};
use marquee_state::sales_index::views::terms::Person;
use serde::{Deserialize, Serialize};

use crate::customers::queries::audiences::{Audience, AudienceMatchesQuery, AudienceMembersQuery};
use crate::customers::queries::customers::{
    Customer, CustomerCursor, CustomerReader, cursor_position, customer_totals,
};
use crate::customers::queries::listed_details::{ListedDetails, listed_details};
use crate::orders::search::keywords::Keywords;
use crate::orders::search::name_search::NameSearch;

/// The most candidates that a group returns at once.
const GROUP_CANDIDATES_MAX: usize = 500;
/// The most candidates of all groups in one batch.
const BATCH_CANDIDATES_MAX: usize = 2_000;
/// How many orders a group examines for each candidate that it may return.
const ORDERS_PER_CANDIDATE: usize = 4;
/// Consent is *rare* if a batch lists at most one in this many of its candidates.
const RARE_CONSENT_RATIO: usize = 8;
/// A page that is not full after this many batches is returned as it is, with a cursor.
const PAGE_BATCHES_MAX: usize = 20;
/// The same for a substring search. API clients may rely on its first page covering 200,000 orders.
const SUBSTRING_PAGE_BATCHES_MAX: usize = 110;

/// One page of the list.
#[derive(Debug)]
pub struct CustomerListPage {
    /// Sorted by last purchase, newest first.
    pub customers: Vec<Customer>,
    /// Set if more customers may follow. A page is short, or even empty, if a filter has rejected thousands for it.
    pub next: Option<CustomerCursor>,
    /// The sales that the list and the totals do not cover.
    pub gaps: Gaps,
}

/// Reads the list in batches of bounded size.
pub struct CustomerScan {
    replica: Replica,
    selection: Selection,
    /// The query of the next batch.
    query: CandidatesQuery,
    consent: Option<bool>,
    audience: Audience,
    batches: usize,
    /// The number of the batch that follows the first one in which consent was rare.
    consents_batch: Option<usize>,
    is_finished: bool,
    gaps: Gaps,
}

/// Fetches a group's next candidates.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct CandidatesQuery {
    words: String,
    matches_substrings: bool,
    after: Option<CustomerCursor>,
    limit: usize,
    as_of_ms: u64,
    /// Requests all customers with consent instead. If they exceed the limit, the group stops without returning any.
    selects_consents: bool,
}

/// The result of a [`CandidatesQuery`].
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Candidates {
    /// The orders with their lowercase e-mail addresses.
    orders: Vec<(CustomerCursor, String)>,
    /// The last order that was examined, unless no other follows.
    stopped_at: Option<CustomerCursor>,
}

impl CustomerScan {
    /// `words` match the name on the last purchase and the e-mail address. `consent` keeps only the customers with, or
    /// without, marketing consent.
    #[must_use]
    pub fn new(replica: Replica, selection: Selection, words: &str, consent: Option<bool>) -> Self {
        let query = CandidatesQuery {
            words: words.trim().to_owned(),
            matches_substrings: false,
            after: None,
            limit: GROUP_CANDIDATES_MAX,
            as_of_ms: replica.now_ms().max(replica.last_command_ms()),
            selects_consents: false,
        };
        Self {
            replica,
            selection,
            query,
            consent,
            audience: Audience::default(),
            batches: 0,
            consents_batch: None,
            is_finished: false,
            gaps: Gaps::default(),
        }
    }

    /// Lets the words match anywhere in a name or e-mail address. No index has these matches, so all orders are examined.
    #[must_use]
    pub fn matching_substrings(mut self) -> Self {
        self.query.matches_substrings = !Keywords::new(&self.query.words).is_empty();
        self
    }

    /// Keeps only the customers of an audience. Its ticket filter requires feature level 22.
    #[must_use]
    pub fn within(self, audience: Audience) -> Self {
        Self { audience, ..self }
    }

    /// Returns up to `limit` customers behind the cursor `after`.
    #[compile_once]
    pub async fn page(&mut self, after: Option<CustomerCursor>, limit: usize) -> CustomerListPage {
        self.query.after = after;
        self.query.as_of_ms = u64::MAX;
        // The surplus usually replaces the candidates who have bought again in another group.
        let mut customers = Vec::<Customer>::new();
        let mut count = limit + limit / 4 + 1;
        let batches_max =
            if self.query.matches_substrings { SUBSTRING_PAGE_BATCHES_MAX } else { PAGE_BATCHES_MAX };
        while customers.len() <= limit && !self.is_finished && self.batches < batches_max {
            customers.extend(self.read_batch(count).await);
            count = BATCH_CANDIDATES_MAX.min(2 * count);
        }
        let mut next = self.query.after;
        if customers.len() > limit {
            customers.truncate(limit);
            next = customers.last().and_then(|last| last.last_purchase);
        }
        CustomerListPage { customers, next, gaps: self.gaps.clone() }
    }

    /// Returns the next customers, possibly none, or `None` at the end. Purchases since the scan was created are left
    /// out, because they would move their buyers to a part of the list that has been read.
    pub async fn next_batch(&mut self) -> Option<Vec<Customer>> {
        if self.is_finished { None } else { Some(self.read_batch(BATCH_CANDIDATES_MAX).await) }
    }

    /// Returns the newest contact details of each customer.
    #[compile_once]
    pub async fn contacts(&mut self, customers: &[Customer]) -> Vec<ContactDetails> {
        self.details(customers).await.into_iter().map(|details| details.contact).collect()
    }

    /// Returns the details of each customer's last buyer.
    #[compile_once]
    pub async fn details(&mut self, customers: &[Customer]) -> Vec<ListedDetails> {
        let (found, gaps) = listed_details(&self.replica, &self.selection, customers).await;
        self.add_gaps(gaps);
        found
    }

    /// Returns the sales that the batches so far do not cover.
    #[must_use]
    pub const fn gaps(&self) -> &Gaps {
        &self.gaps
    }

    #[compile_once]
    async fn read_batch(&mut self, count: usize) -> Vec<Customer> {
        let span_ms = self.audience.span_ms();
        if let Some(span_ms) = &span_ms {
            let end = (span_ms.end, OrderId(0));
            self.query.after = Some(self.query.after.map_or(end, |after| after.min(end)));
        }
        let (emails, stopped_at) = self.next_emails(count).await;
        let candidate_count = emails.len();
        let emails = self.with_tickets(emails).await;
        let (totals, gaps) =
            customer_totals(&self.replica, &self.selection, emails, self.query.as_of_ms).await;
        self.add_gaps(gaps);
        let search = Search::new(&self.query);
        let mut customers = Vec::<Customer>::new();
        for customer in totals {
            let last = customer.last_purchase;
            let is_in_batch = last.is_some_and(|last| self.audience.includes_last_purchase(last))
                && last >= stopped_at
                && (self.query.after.is_none() || last < self.query.after);
            if is_in_batch
                && self.consent.is_none_or(|wanted| wanted == customer.has_consent())
                && search.matches(&customer.name, &customer.email)
            {
                let index = customers.partition_point(|other| other.last_purchase > last);
                customers.insert(index, customer);
            }
        }
        let start_ms = span_ms.map_or(0, |span_ms| span_ms.start);
        self.query.after = stopped_at.filter(|(at_ms, _order)| *at_ms >= start_ms);
        self.is_finished = self.query.after.is_none();
        self.batches += 1;
        if self.consent == Some(true) && customers.len() * RARE_CONSENT_RATIO <= candidate_count {
            self.consents_batch = self.consents_batch.or(Some(self.batches));
        }
        customers
    }

    /// Returns the e-mail addresses of the next batch, and the position at which it ends unless it is the last.
    async fn next_emails(&mut self, count: usize) -> (Vec<String>, Option<CustomerCursor>) {
        // The index names a small audience at once, however long ago its members bought.
        if self.batches == 0 && !self.audience.tickets.is_empty() {
            let query = AudienceMembersQuery(self.audience.tickets);
            let (groups, gaps) = self.replica.query_index(&self.selection, query).await;
            self.add_gaps(gaps);
            if let Some(groups) = groups.into_iter().collect::<Option<Vec<_>>>() {
                let members: BTreeSet<String> = groups.into_iter().flatten().collect();
                if members.len() <= BATCH_CANDIDATES_MAX {
                    return (members.into_iter().collect(), None);
                }
            }
        }
        let Candidates { orders, stopped_at } = self.next_candidates(count).await;
        (orders.into_iter().map(|(_position, email)| email).collect(), stopped_at)
    }

    /// Keeps the e-mail addresses that meet each condition of the ticket filter in some group.
    async fn with_tickets(&mut self, emails: Vec<String>) -> Vec<String> {
        if self.audience.tickets.is_empty() || emails.is_empty() {
            return emails;
        }
        let query = AudienceMatchesQuery { filter: self.audience.tickets, emails: emails.clone() };
        let (groups, gaps) = self.replica.query_index(&self.selection, query).await;
        self.add_gaps(gaps);
        let mut kept = Vec::new();
        for (index, email) in emails.into_iter().enumerate() {
            let matches = || groups.iter().filter_map(|group| group.get(index));
            if matches().any(|found| found.event) && matches().any(|found| found.season_ticket) {
                kept.push(email);
            }
        }
        kept
    }

    async fn next_candidates(&mut self, count: usize) -> Candidates {
        // If consent is rare, the index names all remaining customers at once.
        if self.consents_batch == Some(self.batches) {
            let consents = self.fetch_candidates(true, BATCH_CANDIDATES_MAX).await;
            if consents.stopped_at.is_none() {
                return consents;
            }
        }
        self.fetch_candidates(false, count).await
    }

    /// Returns up to `count` candidates, from the span that every group has examined.
    async fn fetch_candidates(&mut self, selects_consents: bool, count: usize) -> Candidates {
        self.query.selects_consents = selects_consents;
        self.query.limit = count.min(GROUP_CANDIDATES_MAX);
        let (groups, gaps) = self.replica.query_index(&self.selection, self.query.clone()).await;
        self.add_gaps(gaps);
        let mut stopped_at = groups.iter().filter_map(|group| group.stopped_at).max();
        let mut orders = Vec::<(CustomerCursor, String)>::new();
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
        Candidates { orders, stopped_at }
    }

    /// Also drops the unreachable venues, so that the scan waits for each only once.
    fn add_gaps(&mut self, gaps: Gaps) {
        self.selection.venues.retain(|venue| !gaps.unreachable.contains(venue));
        self.gaps.merge(gaps);
    }
}

remote_query!(CustomerCandidates(Indexed<CandidatesQuery>));

impl IndexQuery for CandidatesQuery {
    type Answer = Candidates;

    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Candidates, Failure> {
        let reader = CustomerReader::new(selection, index, state)?;
        let after = cursor_position(self.after);
        Ok(match self.selects_consents {
            true => self.read_consents(&reader)?,
            false => self.read_purchases(&reader, &after)?,
        })
    }

    fn is_trusted(answer: &Self::Answer, venues: &[u32]) -> bool {
        answer.orders.iter().all(|((_at_ms, order), _email)| venues.contains(&order.partition()))
    }
}

impl CandidatesQuery {
    fn read_consents(&self, reader: &CustomerReader<'_>) -> Result<Candidates, FatalError> {
        let customers = reader.index.customers_with_consent(&reader.scopes, self.limit + 1)?;
        if let Some((position, _email)) = customers.get(self.limit) {
            return Ok(Candidates { orders: Vec::new(), stopped_at: Some(split_recency(position)) });
        }
        let orders = customers.into_iter().map(|(position, email)| (split_recency(&position), email));
        Ok(Candidates { orders: orders.collect(), stopped_at: None })
    }

    fn read_purchases(&self, reader: &CustomerReader<'_>, after: &Recency) -> Result<Candidates, FatalError> {
        let search = Search::new(self);
        let mut after = *after;
        let mut orders = Vec::new();
        let mut examined = BTreeSet::<String>::new();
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
                let email = order.buyer.email.to_lowercase();
                let mut latest = None;
                if email.is_empty()
                    || !is_purchase(&order, self.as_of_ms)
                    || !search.matches(&order.buyer.name, &email)
                    || !examined.insert(email.clone())
                {
                    continue;
                }
                reader.for_each_order(&email, None, &mut |other| {
                    latest = is_purchase(&other, self.as_of_ms).then_some(other.id);
                    Ok(latest.is_none())
                })?;
                if latest == Some(order.id) {
                    orders.push((position, email));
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

enum Search {
    All,
    Terms(NameSearch),
    /// A text such as `@example.com`, in lowercase. No term starts with a domain, so all orders are examined.
    Domain(String),
    Substrings(Keywords),
}

impl Search {
    fn new(query: &CandidatesQuery) -> Self {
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

    fn matches(&self, name: &str, email: &str) -> bool {
        match self {
            Self::All => true,
            Self::Terms(terms) => terms.check(&Person::new(name, email)).is_some(),
            Self::Domain(domain) => email.contains(domain.as_str()),
            Self::Substrings(keywords) => keywords.matches_people(String::new(), &[Person::new(name, email)]),
        }
    }
}
