//! Suggests a seller's customers at one venue while a clerk types.
//!
//! The search stops at [`SUGGESTIONS_MAX`] people, so a common name does not cost more as the history grows.

use marquee_cluster::queries::indexed::Selection;
use marquee_cluster::replica::{Failure, Snapshot};
use marquee_ledger::customers::contact::ContactDetails;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::{CustomerRef, is_same_text};
use marquee_ledger::orders::order::TicketStatus;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{CustomerId, OrderId, OrganizationId, PackageId, RenewalId};
use marquee_state::sales_index::views::names::{NameEntry, NameList};
use marquee_state::sales_index::views::orders::split_recency;
use marquee_state::sales_index::views::terms::{Person, Posting};
use marquee_state::sales_index::{KeyRange, SalesIndex, Scope};

use crate::customers::queries::people::PersonQuery;
use crate::orders::search::name_cost::{NameScorer, UNMATCHED};
use crate::orders::search::name_search::NameSearch;
use crate::orders::search::similar_names::{Subject, rank_names};

/// The most people that one search returns.
pub const SUGGESTIONS_MAX: usize = 10;
/// The postings of one term, newest first, and those of one prefix among customers or subscribers. Only a longer search
/// text finds the people behind them.
const POSTINGS_MAX: usize = 300;
/// The postings of a term that must fail to match before the scan skips it. Fewer are cheaper to read than to skip.
const MISMATCHES_MAX: usize = 4;

/// A person who has bought at the venue, subscribes there or has a reservation with details.
#[derive(Debug)]
pub struct Suggestion {
    /// The customer, or a record of a person who has no customer yet.
    pub customer: CustomerRef,
    /// May be empty.
    pub name: String,
    /// In lowercase. May be empty.
    pub email: String,
    /// The newest details at the venue.
    pub contact: ContactDetails,
    /// Whether the name only resembles the search.
    pub is_similar: bool,
}

/// Returns the people whose phone number, name or e-mail address matches `text`, and then similar names. It blocks.
///
/// # Errors
/// If reading the state fails.
pub(crate) fn suggest_customers(
    state: &Snapshot,
    seller: OrganizationId,
    venue: u32,
    text: &str,
) -> Result<Vec<Suggestion>, Failure> {
    let index = state.sales_index()?;
    let scope = Scope::new(venue, seller);
    let mut list = Suggestions {
        state,
        index: &index,
        ledger: state.ledger()?,
        selection: Selection::new(Some(seller), [venue]),
        scope,
        found: Vec::new(),
        seen: Vec::new(),
    };
    for (_seller, id) in index.customers_by_phone(&[venue], text)? {
        list.add(CustomerRef::Id(id), false)?;
    }
    for (package, id) in index.subscribers_by_phone(&[venue], text)? {
        list.add(CustomerRef::Record(CustomerRecord::Renewal(package, id)), false)?;
    }
    for id in index.orders_by_phone(&[venue], text)? {
        list.add(CustomerRef::Record(CustomerRecord::Order(id)), false)?;
    }
    let mut scorer = NameScorer::new(text);
    let search = &scorer.exact;
    for names in [NameList::Customers(scope), NameList::Subscribers(venue)] {
        for phrase in &search.phrases {
            for entry in index.names(names, phrase, POSTINGS_MAX)? {
                if !list.is_full() && search.suggests(&entry.person) {
                    list.add(reference(names, &entry), false)?;
                }
            }
        }
    }
    for phrase in &search.phrases {
        list.add_buyers(search, phrase, &[])?;
    }
    for word in &search.words {
        list.add_buyers(search, word, &search.words)?;
    }
    if !list.is_full() && !scorer.words.is_empty() {
        list.add_similar(&mut scorer)?;
    }
    Ok(list.found)
}

struct Suggestions<'s> {
    state: &'s Snapshot,
    index: &'s SalesIndex,
    ledger: Reader<'s>,
    selection: Selection,
    scope: Scope,
    found: Vec<Suggestion>,
    /// The buyers whose orders have led to a suggestion.
    seen: Vec<Person>,
}

impl Suggestions<'_> {
    const fn is_full(&self) -> bool {
        self.found.len() == SUGGESTIONS_MAX
    }

    /// Adds the matching people under the terms that start with `prefix` and contain all `words`. A name has such a term
    /// from its first matching word on.
    fn add_buyers(&mut self, search: &NameSearch, prefix: &[u8], words: &[Vec<u8>]) -> Result<(), Failure> {
        let index = self.index;
        let scopes = [self.scope];
        let mut rows = index.scan_terms(&scopes, &KeyRange::prefixed(prefix))?;
        let mut term = Vec::new();
        let mut postings = 0;
        let mut mismatches = 0;
        while !self.is_full()
            && let Some(row) = rows.next().transpose()?
        {
            let current = row.key().split(|byte| *byte == 0).next().unwrap_or_default();
            if current != term.as_slice() {
                term = current.to_vec();
                postings = 0;
                mismatches = 0;
            }
            postings += 1;
            if words.iter().all(|word| has_word(&term, word)) {
                let Posting { order, person, .. } = Posting::decode(&row)?;
                let id = split_recency(&order).1;
                if self.is_new(id, &person)? {
                    if search.suggests(&person) {
                        self.add_buyer(id, person, false)?;
                    } else {
                        mismatches += 1;
                    }
                }
            } else {
                mismatches += 1;
            }
            if postings == POSTINGS_MAX || mismatches == MISMATCHES_MAX {
                let next_term = [&term[..], &[1]].concat();
                rows = index.scan_terms(&scopes, &KeyRange::prefixed(prefix).starting_at(&next_term))?;
            }
        }
        Ok(())
    }

    fn add_similar(&mut self, scorer: &mut NameScorer) -> Result<(), Failure> {
        let mut candidates = Vec::new();
        let subject = |_parent: u128| Ok(Some(Subject { title: String::new(), remoteness: 0 }));
        let scope = self.scope;
        for names in [NameList::Customers(scope), NameList::Subscribers(scope.venue), NameList::Orders(scope)]
        {
            let ranked = rank_names(self.index, &[names], scorer, &subject)?;
            candidates.extend(ranked.into_iter().map(|candidate| (names, candidate)));
        }
        candidates.sort_by_key(|(_names, candidate)| candidate.cost);
        let mut best_cost = (!self.found.is_empty()).then_some(0);
        for (names, candidate) in candidates {
            // A name that leaves a word unexplained is suggested only for lack of a better one.
            if self.is_full() || best_cost.is_some_and(|best| candidate.cost >= best + UNMATCHED) {
                break;
            }
            let is_similar = candidate.cost > 0;
            let id = OrderId(candidate.entry.id);
            if !matches!(names, NameList::Orders(_)) {
                self.add(reference(names, &candidate.entry), is_similar)?;
            } else if self.is_new(id, &candidate.entry.person)? {
                self.add_buyer(id, candidate.entry.person, is_similar)?;
            }
            best_cost = best_cost.or((!self.found.is_empty()).then_some(candidate.cost));
        }
        Ok(())
    }

    /// Namesakes without an e-mail address differ only in their details. Those with a customer are posted separately.
    fn is_new(&self, order: OrderId, person: &Person) -> Result<bool, Failure> {
        Ok(!self.seen.contains(person)
            || (person.email.is_empty() && self.ledger.has_copy_of_details(order)?))
    }

    /// An order is also posted under its attendees and ticket holders, who are not suggested.
    fn add_buyer(&mut self, id: OrderId, person: Person, is_similar: bool) -> Result<(), Failure> {
        let Some(order) = self.ledger.order(id)? else { return Ok(()) };
        let is_sold = order.awaits_transfer()
            || order.tickets.iter().all(|ticket| ticket.status != TicketStatus::Pending);
        if is_sold
            && Person::new(&order.buyer.name, &order.buyer.email) == person
            && self.add(CustomerRef::Record(CustomerRecord::Order(id)), is_similar)?
        {
            self.seen.push(person);
        }
        Ok(())
    }

    /// Returns whether the person is now listed.
    fn add(&mut self, reference: CustomerRef, is_similar: bool) -> Result<bool, Failure> {
        if self.is_full() {
            return Ok(false);
        }
        let Some(query) = PersonQuery::of_pick(&self.ledger, reference)? else { return Ok(false) };
        if !self.is_of_seller(reference)? {
            return Ok(false);
        }
        let customer = query.customer().map_or(reference, CustomerRef::Id);
        if self.found.iter().any(|known| known.customer == customer) {
            return Ok(true);
        }
        let contact = query.read_details(&self.selection, self.index, self.state)?.contact();
        let name = query.buyer().name.clone();
        let email = query.buyer().email.to_lowercase();
        // Without a customer, rows that look the same would fill a sale in the same way.
        let is_repeated = query.customer().is_none()
            && self.found.iter().any(|known| {
                known.email == email
                    && (name.is_empty() || is_same_text(&known.name, &name))
                    && (!email.is_empty() || known.contact.texts() == contact.texts())
            });
        if !is_repeated {
            self.found.push(Suggestion { customer, name, email, contact, is_similar });
        }
        Ok(true)
    }

    fn is_of_seller(&self, reference: CustomerRef) -> Result<bool, Failure> {
        let seller = if let CustomerRef::Id(id) = reference {
            self.ledger.customer(id)?.map(|customer| customer.seller)
        } else if let CustomerRef::Record(CustomerRecord::Renewal(package, _id)) = reference {
            self.ledger.package(package)?.map(|package| package.seller)
        } else if let CustomerRef::Record(CustomerRecord::Order(id)) = reference
            && let Some(order) = self.ledger.order(id)?
        {
            self.index.scope_of(order.performance)?.map(|scope| scope.seller)
        } else {
            None
        };
        Ok(seller == self.selection.seller)
    }
}

fn reference(names: NameList, entry: &NameEntry) -> CustomerRef {
    if matches!(names, NameList::Customers(_)) {
        CustomerRef::Id(CustomerId(entry.id))
    } else {
        CustomerRef::Record(CustomerRecord::Renewal(PackageId(entry.parent), RenewalId(entry.id)))
    }
}

/// Joining a name's words drops an initial `e` behind `a`, `o` or `u`, as in an umlaut.
fn has_word(term: &[u8], word: &[u8]) -> bool {
    let word = word.strip_prefix(b"e").unwrap_or(word);
    word.is_empty() || term.windows(word.len()).any(|part| part == word)
}
