//! Lists customers by their last purchase, newest first. A row is an e-mail address, or a [person](super::listed_people).
//!
//! A customer can have orders in several groups, so each batch takes two steps. First, each group returns
//! [*candidates*](super::candidates): the next purchases that may be their buyers' latest. Then all groups return these
//! buyers' totals. A customer is listed in the batch that spans their latest purchase of all.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::Range;

use marquee_cluster::queries::indexed::{Gaps, Selection};
use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::{OrderId, levels};

use super::audiences::{Audience, AudienceMatchesQuery, AudienceMembersQuery, TicketFilter, TicketMatches};
use super::candidates::{Candidates, CandidatesQuery, PeopleCandidatesQuery, Search};
use super::customers::{Customer, CustomerCursor, customer_totals};
use super::listed_details::{ListedDetails, listed_details};
use super::listed_people::PeopleReader;
use super::person_sales::PersonCandidate;
use crate::orders::search::keywords::Keywords;

/// The most candidates that a group returns at once.
const GROUP_CANDIDATES_MAX: usize = 500;
/// The most candidates of all groups in one batch.
const BATCH_CANDIDATES_MAX: usize = 2_000;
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
    lists_people: bool,
    /// The e-mail addresses that a mailing list has returned so far.
    mailed: BTreeSet<String>,
    batches: usize,
    /// The number of the batch that follows the first one in which consent was rare.
    consents_batch: Option<usize>,
    is_finished: bool,
    gaps: Gaps,
}

/// The rows for one batch of candidates. Some may belong to another batch.
struct Batch {
    rows: Vec<Customer>,
    candidate_count: usize,
    /// The position at which the batch ends, unless it is the last.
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
            lists_people: false,
            mailed: BTreeSet::new(),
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

    /// Lists people instead of e-mail addresses. The words then match the buyer of any of their orders. It has no effect
    /// until a rolling upgrade has finished, because older leaders lack the queries.
    #[must_use]
    pub fn of_people(self) -> Self {
        Self { lists_people: self.replica.feature_level() >= levels::LISTED_PEOPLE, ..self }
    }

    /// Returns whether the rows are people.
    #[must_use]
    pub const fn lists_people(&self) -> bool {
        self.lists_people
    }

    /// Keeps only the customers of an audience. Its ticket filter requires feature level 22.
    #[must_use]
    pub fn within(self, audience: Audience) -> Self {
        Self { audience, ..self }
    }

    /// Returns up to `limit` customers behind the cursor `after`. It adds one more if the last two share their position:
    /// a customer and the person who paid for them.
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
            next = customers[..limit].last().and_then(Customer::position);
            customers.retain(|customer| customer.position() >= next);
        }
        CustomerListPage { customers, next, gaps: self.gaps.clone() }
    }

    /// Returns the next customers, possibly none, or `None` at the end. Purchases since the scan was created are left
    /// out, because they would move their buyers to a part of the list that has been read.
    ///
    /// A scan of the customers with consent is a mailing list: it has one row for each e-mail address that has consent.
    /// In any other scan, a person without a current e-mail address has the first one with consent.
    pub async fn next_batch(&mut self) -> Option<Vec<Customer>> {
        if self.is_finished {
            return None;
        }
        let mut rows = self.read_batch(BATCH_CANDIDATES_MAX).await;
        if self.lists_people && self.consent == Some(true) {
            rows = rows.iter().flat_map(Customer::per_email).collect();
            rows.retain(|row| row.has_consent() && self.mailed.insert(row.email.clone()));
        }
        for row in rows.iter_mut().filter(|row| row.email.is_empty()) {
            let consenting = row.per_email().find(Customer::has_consent);
            if let Some(consenting) = consenting {
                *row = consenting;
            }
        }
        Some(rows)
    }

    /// Returns the details of each row's person, or of the last buyer with its e-mail address.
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
        let span_ms = self.span_ms();
        if let Some(span_ms) = &span_ms {
            let end = (span_ms.end, OrderId(0));
            self.query.after = Some(self.query.after.map_or(end, |after| after.min(end)));
        }
        let Batch { rows: mut customers, candidate_count, stopped_at } =
            if self.lists_people { self.read_people(count).await } else { self.read_emails(count).await };
        customers.retain(|customer| {
            let position = customer.position();
            customer.last_purchase.is_some_and(|last| self.audience.includes_last_purchase(last))
                && position >= stopped_at
                && (self.query.after.is_none() || position < self.query.after)
                && self.consent.is_none_or(|wanted| wanted == customer.has_any_consent())
        });
        customers.sort_by_key(|customer| Reverse(customer.position()));
        let start_ms = span_ms.map_or(0, |span_ms| span_ms.start);
        self.query.after = stopped_at.filter(|(at_ms, _order)| *at_ms >= start_ms);
        self.is_finished = self.query.after.is_none();
        self.batches += 1;
        if self.consent == Some(true) && customers.len() * RARE_CONSENT_RATIO <= candidate_count {
            self.consents_batch = self.consents_batch.or(Some(self.batches));
        }
        customers
    }

    /// Returns the period in which all rows have their position. A search lists a person at the order that matches it.
    fn span_ms(&self) -> Option<Range<u64>> {
        self.audience.span_ms().filter(|_span| !self.lists_people || self.query.words.is_empty())
    }

    async fn read_people(&mut self, count: usize) -> Batch {
        let Candidates { orders, stopped_at } = self.next_people(count).await;
        let candidate_count = orders.len();
        let candidates = orders.into_iter().flat_map(|(_position, people)| people).collect();
        let reader = PeopleReader::new(self.replica.clone(), self.selection.clone());
        let (rows, gaps) = reader.rows(candidates, self.query.clone(), self.audience.tickets).await;
        self.add_gaps(gaps);
        Batch { rows, candidate_count, stopped_at }
    }

    /// The index names a small audience at once, and also all remaining people if consent is rare.
    async fn next_people(&mut self, count: usize) -> Candidates<Vec<PersonCandidate>> {
        let members = Some(self.audience.tickets).filter(|tickets| self.batches == 0 && !tickets.is_empty());
        self.query.selects_consents = self.consents_batch == Some(self.batches);
        if members.is_some() || self.query.selects_consents {
            let all = self.fetch_people(members, BATCH_CANDIDATES_MAX).await;
            if all.stopped_at.is_none() {
                return all;
            }
        }
        self.query.selects_consents = false;
        self.fetch_people(None, count).await
    }

    async fn fetch_people(
        &mut self,
        members: Option<TicketFilter>,
        count: usize,
    ) -> Candidates<Vec<PersonCandidate>> {
        self.query.limit = count.min(GROUP_CANDIDATES_MAX);
        let query = PeopleCandidatesQuery { query: self.query.clone(), members };
        let (groups, gaps) = self.replica.query_index(&self.selection, query).await;
        self.add_gaps(gaps);
        Candidates::merge(groups, count)
    }

    async fn read_emails(&mut self, count: usize) -> Batch {
        let (emails, stopped_at) = self.next_emails(count).await;
        let candidate_count = emails.len();
        let emails = self.with_tickets(emails).await;
        let (mut rows, gaps) =
            customer_totals(&self.replica, &self.selection, emails, self.query.as_of_ms).await;
        self.add_gaps(gaps);
        let search = Search::new(&self.query);
        rows.retain(|row| search.matches(&row.name, &row.email));
        Batch { rows, candidate_count, stopped_at }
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
            let matches = groups.iter().filter_map(|group| group.get(index).copied());
            if matches.reduce(TicketMatches::union).is_some_and(TicketMatches::is_complete) {
                kept.push(email);
            }
        }
        kept
    }

    async fn next_candidates(&mut self, count: usize) -> Candidates<String> {
        // If consent is rare, the index names all remaining customers at once.
        if self.consents_batch == Some(self.batches) {
            let consents = self.fetch_candidates(true, BATCH_CANDIDATES_MAX).await;
            if consents.stopped_at.is_none() {
                return consents;
            }
        }
        self.fetch_candidates(false, count).await
    }

    async fn fetch_candidates(&mut self, selects_consents: bool, count: usize) -> Candidates<String> {
        self.query.selects_consents = selects_consents;
        self.query.limit = count.min(GROUP_CANDIDATES_MAX);
        let (groups, gaps) = self.replica.query_index(&self.selection, self.query.clone()).await;
        self.add_gaps(gaps);
        Candidates::merge(groups, count)
    }

    /// Also drops the unreachable venues, so that the scan waits for each only once.
    fn add_gaps(&mut self, gaps: Gaps) {
        self.selection.venues.retain(|venue| !gaps.unreachable.contains(venue));
        self.gaps.merge(gaps);
    }
}
