//! Decides which records belong to a seller's list of one customer. The list ends at that seller and the caller's venues.
//!
//! Relatives can share an e-mail address. A ticket or conversation is the customer's if it has their name. One without a
//! name, and a waitlist entry, is theirs only if the seller knows nobody else under the e-mail address, or if it is a
//! conversation about their own order. Such a conversation may even have another name, such as a nickname, if the e-mail
//! address is not shared or the order's account started it.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use marquee_compile_once::compile_once;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::{CustomerCommand, fold_text};
use marquee_ledger::{AccountId, Order, OrderId, PerformanceId};
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::{WaitlistMember, has_email};
use marquee_state::support::Conversation;

use crate::customers::contacts::CustomerProfile;
use crate::packages::find_package;
use crate::privacy::inventory::{
    PersonalData, ReceivedTicket, StoredCustomer, StoredRenewal, StoredReservation,
};
use crate::privacy::search::Search;
use crate::{Problem, RequestContext, kinds};

/// The records under the customer's e-mail addresses that may be a relative's, so that the list leaves them out.
#[derive(Debug, Clone, Default)]
pub struct SharedRecords {
    /// The other names on received tickets and conversations.
    pub names: BTreeSet<String>,
    /// The number of tickets, conversations and waitlist entries that have no name.
    pub unnamed: usize,
}

/// A search for one customer.
struct CustomerSearch<'a> {
    search: Search<'a>,
    customer: &'a CustomerProfile,
    /// The customer's name and those on their own orders, folded.
    names: BTreeSet<String>,
    shared: SharedRecords,
}

/// Lists a customer's data. Their records must exclude those under other names.
///
/// # Errors
/// `result-incomplete` if a group does not respond.
#[compile_once]
pub(super) async fn find_customer_data(
    context: &RequestContext,
    customer: &CustomerProfile,
) -> Result<(PersonalData, SharedRecords), Problem> {
    let selling = context.selling();
    let names = customer.own_orders().map(|order| &order.buyer.name).chain([&customer.name]);
    let mut found = CustomerSearch {
        search: Search::new(selling, selling.customer_selection(&customer.grant)),
        customer,
        names: names.map(|name| fold_text(name)).filter(|name| !name.is_empty()).collect(),
        shared: SharedRecords::default(),
    };
    found.add_ledger_records().await?;
    let mut emails: BTreeSet<String> = customer.other_emails().into_iter().collect();
    emails.insert(customer.email.to_lowercase());
    for email in emails {
        if let Ok(email) = email.parse::<EmailAddress>() {
            found.add_mailbox(&email).await;
        }
    }
    found.add_accounts().await;
    let data = found.search.finish().await;
    if !data.gaps.is_empty() {
        return Err(Problem::new(kinds::RESULT_INCOMPLETE));
    }
    Ok((data, found.shared))
}

impl CustomerSearch<'_> {
    async fn add_ledger_records(&mut self) -> Result<(), Problem> {
        let replica = self.search.replica();
        let customer = self.customer;
        let records = &customer.records;
        let data = &mut self.search.data;
        data.orders = customer.own_orders().cloned().collect();
        for record in &records.all {
            match *record {
                CustomerRecord::Order(_) => {}
                CustomerRecord::Renewal(package, id) => {
                    let open =
                        records.renewals.iter().find(|(_name, row)| row.package == package && row.id == id);
                    let mut details = None;
                    if let Some((_name, renewal)) =
                        open.filter(|_open| !records.paid_by_others.contains(record))
                    {
                        details = Some((find_package(replica, package).await?.package, renewal.clone()));
                    }
                    data.renewals.push(StoredRenewal { package, id, details });
                }
                CustomerRecord::Reservation(performance, id) => {
                    let linked = records
                        .customer_at(id.partition())
                        .filter(|_known| !records.unlinked.contains(record));
                    data.reservations.push(StoredReservation {
                        performance,
                        id,
                        name: customer.name.clone(),
                        seller: customer.grant.organization,
                        customer: linked.map(|known| known.id),
                    });
                }
            }
        }
        for known in &records.customers {
            let reviewed = records.all.iter().filter(|record| record.partition() == known.id.partition());
            let erasure =
                Some(CustomerCommand::erasure(known, 0).with_review(Some(reviewed.copied().collect())));
            data.customers.push(StoredCustomer {
                customer: known.clone(),
                other_orders: Vec::new(),
                erasure,
            });
        }
        Ok(())
    }

    /// Adds the declined attempts, received tickets, donations, conversations and waitlist entries of one e-mail address.
    async fn add_mailbox(&mut self, email: &EmailAddress) {
        let mut found = Search::new(self.search.selling, self.search.selection.clone());
        let is_placeholder = found.is_placeholder(email).await;
        let mut orders: Vec<Order> = Vec::new();
        let mut customers = Vec::new();
        if is_placeholder {
            for name in &self.names {
                orders.extend(found.find_orders(email, name, Vec::new()).await);
            }
            orders.sort_by_key(|order| Reverse(order.id));
            orders.dedup_by_key(|order| order.id);
        } else {
            orders = found.find_orders(email, "", Vec::new()).await;
            customers = found.find_customers(email).await;
        }
        orders.retain(|order| self.is_covered(order.performance));
        found.add_venue_records(email).await;
        found.add_conversations(email, None).await;
        found.add_notified_entries(vec![WaitlistMember::Guest(email.clone())]).await;
        let donors = found.find_donors(email).await;

        let seller = self.customer.grant.organization;
        let customers = customers.iter().map(|found| &found.customer).filter(|known| known.seller == seller);
        let people = orders.iter().flat_map(Order::people).filter(|who| has_email(who, email));
        let has_other_name = people
            .map(|who| &who.name)
            .chain(customers.map(|known| &known.name))
            .any(|name| !name.is_empty() && !self.has_name(name));
        let is_shared = is_placeholder || has_other_name;

        let mut listed: BTreeSet<OrderId> =
            self.customer.records.history.orders.iter().map(|order| order.id).collect();
        for order in orders {
            for ticket in ReceivedTicket::all_in(&order, |who| has_email(who, email)) {
                if self.claims(&ticket.person.name, is_shared) {
                    self.search.data.received_tickets.push(ticket);
                }
            }
            if order.is_unpaid_attempt()
                && has_email(&order.buyer, email)
                && self.has_name(&order.buyer.name)
                && listed.insert(order.id)
            {
                self.search.data.orders.push(order);
            }
        }
        for donor in donors {
            if self.claims(&donor.person.name, is_shared) {
                self.search.data.donations.push(donor);
            }
        }
        self.take_from(found.data, is_shared);
    }

    /// Adds the conversations and waitlist entries of the accounts that placed the customer's orders.
    async fn add_accounts(&mut self) {
        let mut found = Search::new(self.search.selling, self.search.selection.clone());
        let mut accounts: BTreeSet<AccountId> = BTreeSet::new();
        let orders: Vec<&Order> = self.customer.own_orders().collect();
        for Order { buyer, .. } in orders {
            if let Some(account) = buyer.account
                && let Ok(email) = buyer.email.parse::<EmailAddress>()
                && accounts.insert(account)
            {
                found.add_conversations(&email, Some(account)).await;
            }
        }
        found.add_notified_entries(accounts.into_iter().map(WaitlistMember::Account).collect()).await;
        self.take_from(found.data, self.customer.other_names().next().is_some());
    }

    /// Takes the gaps of another search, and those of its conversations and waitlist entries that are the customer's.
    fn take_from(&mut self, found: PersonalData, is_shared: bool) {
        self.search.skip_venues(found.gaps.venues);
        self.search.data.gaps.has_others |= found.gaps.has_others;
        for thread in found.conversations {
            let Conversation { order, requester, .. } = &thread.conversation;
            let own_order = self.search.data.orders.iter().find(|own| Some(own.id) == *order);
            let is_about_own_order = own_order.is_some();
            let is_from_buyer = own_order.is_some_and(|own| {
                !is_shared || (requester.account.is_some() && requester.account == own.buyer.account)
            });
            if self.can_read(&thread.conversation)
                && (is_from_buyer || self.claims(&requester.name, is_shared && !is_about_own_order))
            {
                self.search.data.conversations.push(thread);
            }
        }
        for (performance, entry) in found.waitlist_entries {
            if self.is_covered(performance) && self.claims("", is_shared) {
                self.search.data.waitlist_entries.push((performance, entry));
            }
        }
    }

    /// Returns whether a record under this name is the customer's. Otherwise it notes that the record stays.
    fn claims(&mut self, name: &str, is_shared: bool) -> bool {
        if name.is_empty() {
            self.shared.unnamed += usize::from(is_shared);
            return !is_shared;
        }
        let is_own = self.has_name(name);
        self.shared.names.extend((!is_own).then(|| name.to_owned()));
        is_own
    }

    fn has_name(&self, name: &str) -> bool {
        self.names.contains(&fold_text(name))
    }

    fn is_covered(&self, performance: PerformanceId) -> bool {
        self.search.selection.venues.contains(&performance.partition())
            && self.search.selling.performance_seller(performance) == Some(self.customer.grant.organization)
    }

    /// A seller handles the conversations about orders for their events.
    fn can_read(&self, conversation: &Conversation) -> bool {
        let catalog = self.search.replica().catalog_cache().read();
        let event = conversation.event.and_then(|event| catalog.event_or_draft(event));
        event.is_some_and(|event| event.stamp.owner == self.customer.grant.organization.owner())
            && conversation
                .order
                .is_some_and(|order| self.search.selection.venues.contains(&order.partition()))
    }
}
