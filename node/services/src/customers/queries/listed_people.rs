//! Builds the rows of a [customer list](super::customer_list) that lists people.
//!
//! A row has the totals of the page that it links to. Several pages can show an order under a shared e-mail address,
//! but the order has one *owner*, and counts only for that person's last purchase and filters:
//!
//! 1. the customer that it belongs to at its venue; or else
//! 2. a customer at another venue who has its e-mail address and name; or else
//! 3. the one person who stands for the remaining orders of its e-mail address. Under a placeholder that many names
//!    share, each name is a person.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use marquee_cluster::queries::indexed::{Gaps, Selection};
use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::customers::contact::ContactDetails;
use marquee_ledger::customers::marketing::MarketingChoice;
use marquee_ledger::customers::{CustomerRef, is_same_text};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::{CustomerId, OrderId};

use super::audiences::{TicketFilter, TicketMatches};
use super::candidates::CandidatesQuery;
use super::customer_lookup::CustomerMatch;
use super::customers::{Customer, CustomerCursor, customer_totals};
use super::people::PersonQuery;
use super::person_sales::{
    NamedCustomersQuery, PersonCandidate, PersonKey, PersonSales, PersonSalesQuery, Relation, Sale,
};

/// The fields that only a person's row has.
#[derive(Debug, Clone)]
pub struct ListedPerson {
    /// The order that names their page. `None` if they have only paid for other customers, and so have no page.
    pub page: Option<OrderId>,
    /// Their newest details. Empty if the row has the name of a relative who shares their e-mail address.
    pub contact: ContactDetails,
    /// Their lowercase e-mail addresses with the latest choice on each. The current one comes first.
    emails: Vec<(String, Option<MarketingChoice>)>,
    customer: Option<CustomerId>,
    /// The last purchase among the orders that match the search.
    position: CustomerCursor,
}

/// Reads one batch. It waits for an unreachable venue only once.
pub(super) struct PeopleReader {
    replica: Replica,
    selection: Selection,
    gaps: Gaps,
}

/// A lowercase e-mail address and a name.
type NamedEmail = (String, String);

impl Customer {
    /// Returns whether any of the row's e-mail addresses has marketing consent.
    #[must_use]
    pub fn has_any_consent(&self) -> bool {
        let mut emails = self.person.iter().flat_map(|person| &person.emails);
        self.has_consent() || emails.any(|(_email, choice)| choice.is_some_and(|choice| choice.is_granted))
    }

    /// Returns a copy of a person's row for each of their e-mail addresses, with its consent.
    pub fn per_email(&self) -> impl Iterator<Item = Self> {
        let emails = self.person.iter().flat_map(|person| &person.emails);
        emails.map(|(email, choice)| Self { email: email.clone(), marketing: *choice, ..self.clone() })
    }

    /// Returns whether the row is the person that a lookup has found. Without an e-mail address, a name does not suffice.
    pub(crate) fn is_match(&self, found: &CustomerMatch) -> bool {
        let customer = self.person.as_ref().and_then(|person| person.customer);
        customer.map(CustomerRef::Id) == Some(found.customer)
            || (!found.email.is_empty() && self.email == found.email && is_same_text(&self.name, &found.name))
    }

    /// Returns the row's position in the list.
    pub(super) fn position(&self) -> Option<CustomerCursor> {
        self.person.as_ref().map(|person| person.position).or(self.last_purchase)
    }
}

impl PeopleReader {
    pub(super) fn new(replica: Replica, selection: Selection) -> Self {
        Self { replica, selection, gaps: Gaps::default() }
    }

    /// Returns one row for each of the candidates' people who matches the search and the filter.
    #[compile_once]
    pub(super) async fn rows(
        mut self,
        candidates: Vec<PersonCandidate>,
        scan: CandidatesQuery,
        filter: TicketFilter,
    ) -> (Vec<Customer>, Gaps) {
        if candidates.is_empty() {
            return (Vec::new(), self.gaps);
        }
        let people = self.distinct_people(candidates).await;
        let mut found = self.read_sales(PersonSalesQuery { people: people.clone(), scan, filter }).await;
        let sales = found.iter().flat_map(|person| &person.sales);
        let other_names =
            sales.filter(|sale| sale.relation == Relation::OtherName).map(Sale::buyer).collect();
        let owners = self.named_customers(other_names).await;
        let mut seen = BTreeSet::new();
        let mut rows = Vec::new();
        for (person, found) in people.iter().zip(&mut found) {
            found.sales.sort_by_key(|sale| (sale.is_exchange, Reverse(sale.totals.last_purchase)));
            // One person can be several candidates: with a customer record at each venue, or with several names.
            rows.extend(build_row(person, found, &owners, filter).filter(|row| {
                seen.insert(row.person.as_ref().map(|person| (person.position, person.page.is_some())))
            }));
        }
        self.add_consents(&mut rows).await;
        (rows, self.gaps)
    }

    /// Replaces the candidates whom another venue knows as a customer, and then removes repetitions.
    async fn distinct_people(&mut self, candidates: Vec<PersonCandidate>) -> Vec<PersonCandidate> {
        let named = |query: &PersonQuery| (query.buyer().email.to_lowercase(), query.buyer().name.clone());
        let unknown = candidates.iter().filter(|person| person.query.customer().is_none());
        let buyers = unknown.map(|person| named(&person.query)).collect();
        let customers = self.named_customers(buyers).await;
        let mut people = BTreeMap::<PersonKey, PersonCandidate>::new();
        for mut person in candidates {
            if person.query.customer().is_none()
                && let Some(query) = customers.get(&named(&person.query))
                && let Some(id) = query.customer()
            {
                person.key = PersonKey::Customer(id);
                person.query = query.clone();
            }
            let is_payer = person.is_payer;
            people.entry(person.key.clone()).or_insert(person).is_payer |= is_payer;
        }
        people.into_values().collect()
    }

    /// Returns the customers that have the buyers' e-mail addresses and names, at any venue.
    async fn named_customers(&mut self, buyers: BTreeSet<NamedEmail>) -> BTreeMap<NamedEmail, PersonQuery> {
        let mut customers = BTreeMap::new();
        if buyers.is_empty() {
            return customers;
        }
        let query = buyers.iter().cloned().map(|(email, name)| Buyer { email, name, ..Buyer::default() });
        let query = NamedCustomersQuery(query.collect());
        let (groups, gaps) = self.replica.query_index(&self.selection, query).await;
        self.add_gaps(gaps);
        for group in groups {
            customers
                .extend(buyers.iter().zip(group).filter_map(|(buyer, found)| Some((buyer.clone(), found?))));
        }
        customers
    }

    async fn read_sales(&mut self, query: PersonSalesQuery) -> Vec<PersonSales> {
        let mut all = vec![PersonSales::default(); query.people.len()];
        let (groups, gaps) = self.replica.query_index(&self.selection, query).await;
        self.add_gaps(gaps);
        for group in groups {
            all.iter_mut().zip(group).for_each(|(person, part)| person.merge(part));
        }
        all
    }

    async fn add_consents(&mut self, rows: &mut [Customer]) {
        let people = rows.iter().flat_map(|row| &row.person);
        let emails = people.flat_map(|person| &person.emails).map(|(email, _choice)| email.clone()).collect();
        let (totals, gaps) = customer_totals(&self.replica, &self.selection, emails, u64::MAX).await;
        self.add_gaps(gaps);
        let choices: BTreeMap<String, MarketingChoice> =
            totals.into_iter().filter_map(|totals| Some((totals.email, totals.marketing?))).collect();
        for row in rows {
            row.marketing = choices.get(&row.email).copied();
            for (email, choice) in row.person.iter_mut().flat_map(|person| &mut person.emails) {
                *choice = choices.get(email).copied();
            }
        }
    }

    fn add_gaps(&mut self, gaps: Gaps) {
        self.selection.venues.retain(|venue| !gaps.unreachable.contains(venue));
        self.gaps.merge(gaps);
    }
}

impl Sale {
    fn buyer(&self) -> NamedEmail {
        (self.totals.email.clone(), self.totals.name.clone())
    }

    fn order(&self) -> Option<OrderId> {
        self.totals.last_purchase.map(|(_at_ms, order)| order)
    }
}

/// Returns a person's row without consent, or `None` if they do not match. The sales must be sorted newest first, with
/// the exchanges last. `owners` has the customers of the other names among them.
fn build_row(
    person: &PersonCandidate,
    found: &PersonSales,
    owners: &BTreeMap<NamedEmail, PersonQuery>,
    filter: TicketFilter,
) -> Option<Customer> {
    let owns_other_names =
        matches!(person.key, PersonKey::Buyer { has_copy: false, .. }) && !found.has_placeholder;
    let is_owned = |sale: &&Sale| match sale.relation {
        Relation::Own | Relation::PaidByOther => true,
        Relation::OtherName => owns_other_names && !owners.contains_key(&sale.buyer()),
        Relation::PaidForOther | Relation::OtherCustomer => false,
    };
    let mut owned: Vec<&Sale> = found.sales.iter().filter(is_owned).collect();
    let (paid_for_others, mut counted): (Vec<&Sale>, Vec<&Sale>) =
        found.sales.iter().partition(|sale| sale.relation == Relation::PaidForOther);
    counted.retain(|sale| sale.relation != Relation::PaidByOther);
    // A person who has only paid for others has no page, but their e-mail address can have consent.
    let has_page = !owned.is_empty();
    if !has_page {
        owned.clone_from(&paid_for_others);
        counted = paid_for_others;
    }
    let last = &owned.first()?.totals;
    let matching = owned.iter().find(|sale| sale.matches_search)?;
    if !meets_filter(&owned, filter, |_sale| true) {
        return None;
    }

    let mut row = Customer::default();
    counted.iter().for_each(|sale| row.merge(sale.totals.clone()));
    row.last_purchase = last.last_purchase;
    row.last_performance = last.last_performance;
    let customer =
        person.query.customer().filter(|_id| meets_filter(&owned, filter, |sale| !sale.has_other_name));
    let page = if let Some(id) = customer {
        row.name.clone_from(&person.query.buyer().name);
        row.email = person.query.buyer().email.to_lowercase();
        let is_at_venue = |order: OrderId| order.partition() == id.partition();
        *owned.iter().find(|sale| sale.order().is_some_and(is_at_venue)).unwrap_or(matching)
    } else {
        // A relative without a customer record has no row of their own, so this one gets the name on the selected tickets.
        let named = find_selected_sale(&owned, filter).unwrap_or(*matching);
        row.name.clone_from(&named.totals.name);
        row.email.clone_from(&named.totals.email);
        named
    };

    let own = owned.iter().filter(|sale| sale.relation == Relation::Own).map(|sale| &sale.totals.email);
    let is_relative = customer.is_none() && page.has_other_name;
    let others: BTreeSet<&String> =
        own.chain(&found.emails).filter(|email| !is_relative && **email != row.email).collect();
    let emails = std::iter::once(&row.email).chain(others).filter(|email| !email.is_empty());
    row.person = Some(Box::new(ListedPerson {
        page: page.order().filter(|_order| has_page),
        emails: emails.map(|email| (email.clone(), None)).collect(),
        customer,
        position: matching.totals.last_purchase?,
        contact: if is_relative { ContactDetails::default() } else { found.contact.clone() },
    }));
    Some(row)
}

/// Returns whether the included sales together meet all conditions of the filter.
fn meets_filter(sales: &[&Sale], filter: TicketFilter, is_included: impl Fn(&Sale) -> bool) -> bool {
    let tickets = sales.iter().filter(|sale| is_included(sale)).map(|sale| sale.tickets);
    tickets.fold(filter.unset(), TicketMatches::union).is_complete()
}

/// Returns the first sale that meets a condition of the filter, preferably of a buyer who meets all of them.
fn find_selected_sale<'s>(sales: &[&'s Sale], filter: TicketFilter) -> Option<&'s Sale> {
    let mut selected = sales.iter().copied().filter(|sale| sale.tickets.event || sale.tickets.season_ticket);
    let complete = selected.clone().find(|sale| {
        meets_filter(sales, filter, |other| is_same_text(&other.totals.name, &sale.totals.name))
    });
    complete.or_else(|| selected.next())
}
