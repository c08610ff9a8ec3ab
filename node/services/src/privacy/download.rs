//! Reads the details that a download shows with the records of a [`PersonalData`].

use std::collections::{BTreeMap, BTreeSet};

use marquee_cluster::queries::indexed::{Gaps, Selection};
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::customers::contact::ContactDetails;
use marquee_ledger::customers::fold_text;
use marquee_ledger::privacy::erasure::RetainedData;
use marquee_ledger::{Order, OrderId, OrganizationId};
use marquee_state::accounts::EmailAddress;
use marquee_state::support::Author;

use super::inventory::PersonalData;
use crate::accounts::detail_queries::account_details;
use crate::customers::queries::customer_lookup::{BuyerData, BuyerDataQuery};
use crate::orders::account_lists::GROUP_TIMEOUT;
use crate::orders::remote_records::RemoteRecords;
use crate::sales::SalesService;
use crate::support::booking_reference::hide_lookup;

/// The content of a download.
pub struct Download {
    /// The records, without the internal notes of conversations.
    pub data: PersonalData,
    /// The documents and door notes of the person's own orders.
    pub buyer: BuyerData,
    /// The orders of the person's donations. They have another buyer now, so only the donation may be rendered.
    pub donation_orders: Vec<Order>,
    /// The records of the orders that this node does not store.
    pub remote: RemoteRecords,
}

impl Download {
    #[compile_once]
    pub(crate) async fn load(replica: &Replica, mut data: PersonalData) -> Result<Self, Failure> {
        for thread in &mut data.conversations {
            hide_lookup(&mut thread.conversation);
            thread.lines.retain(|line| !matches!(line.by, Author::Note(_)));
        }
        let (buyer, gaps) =
            read_buyer_data(replica, data.orders.iter().map(|order| order.id).collect()).await;
        data.gaps.venues.extend(gaps.unreachable);
        let donated: Vec<OrderId> = data.donations.iter().map(|donor| donor.order).collect();
        let read = replica.context().reachable_orders(replica.id(), &donated, GROUP_TIMEOUT).await;
        data.gaps.venues.extend(read.unavailable.iter().map(|id| id.partition()));
        let donation_orders: Vec<Order> = read.orders.into_iter().map(|(order, _receipt)| order).collect();
        let orders = data.orders.iter().chain(data.received_tickets.iter().map(|ticket| &ticket.order));
        let ids: BTreeSet<OrderId> = orders.map(|order| order.id).collect();
        let remote = RemoteRecords::fetch(replica, &Vec::from_iter(ids)).await?;
        Ok(Self { data, buyer, donation_orders, remote })
    }

    /// Returns the contact details that the owner of a mailbox may see, and removes all others from the renewals. See
    /// [`account_details`] for the rule. A guest has no `name`, so that of a seller who knows only one
    /// stands in for it.
    #[compile_once]
    pub(crate) async fn release_details(
        &mut self,
        selling: &SalesService,
        email: &EmailAddress,
        name: Option<&str>,
    ) -> Vec<ContactDetails> {
        let names = name.map_or_else(|| self.names_at_sellers(selling), |name| vec![(None, name.to_owned())]);
        let mut selection = selling.seller_selection(None);
        selection.venues.retain(|venue| !self.data.gaps.venues.contains(venue));
        let mut details = Vec::new();
        for (seller, name) in names {
            selection.seller = seller;
            let (records, gaps) =
                account_details(&selling.0.replica, &selection, email.to_string(), name).await;
            self.data.gaps.has_others |= gaps.is_indexing;
            self.data.gaps.venues.extend(gaps.unreachable);
            for (_record, contact) in records.entries {
                if !contact.is_blank() && !details.contains(&contact) {
                    details.push(contact);
                }
            }
        }
        for (_package, renewal) in self.data.renewals.iter_mut().filter_map(|stored| stored.details.as_mut())
        {
            // A relative's renewal can have the same e-mail address.
            if !details.contains(&renewal.contact) {
                renewal.contact = ContactDetails::default();
            }
        }
        details
    }

    /// Returns the sellers who know at most one name under the e-mail address, each with that name.
    fn names_at_sellers(&self, selling: &SalesService) -> Vec<(Option<OrganizationId>, String)> {
        let mut records: Vec<(Option<OrganizationId>, &String)> = Vec::new();
        for order in &self.data.orders {
            records.push((selling.performance_seller(order.performance), &order.buyer.name));
        }
        let renewals = self.data.renewals.iter().filter_map(|stored| stored.details.as_ref());
        records.extend(renewals.map(|(package, renewal)| (Some(package.seller), &renewal.buyer.name)));
        let customers = self.data.customers.iter().map(|stored| &stored.customer);
        records.extend(customers.map(|customer| (Some(customer.seller), &customer.name)));
        let mut sellers: BTreeMap<Option<OrganizationId>, BTreeSet<String>> = BTreeMap::new();
        for (seller, name) in records {
            sellers.entry(seller).or_default().extend((!name.is_empty()).then(|| fold_text(name)));
        }
        sellers.retain(|seller, names| seller.is_some() && names.len() <= 1);
        sellers
            .into_iter()
            .map(|(seller, mut names)| (seller, names.pop_first().unwrap_or_default()))
            .collect()
    }
}

/// Returns the data that erasing a list would leave in its orders for now.
pub(crate) async fn read_retained(replica: &Replica, data: &PersonalData) -> (RetainedData, Gaps) {
    let ids = data.erased_orders().map(|order| order.id).collect();
    let (buyer, gaps) = read_buyer_data(replica, ids).await;
    (buyer.retained, gaps)
}

#[compile_once]
async fn read_buyer_data(replica: &Replica, orders: Vec<OrderId>) -> (BuyerData, Gaps) {
    let selection = Selection::new(None, orders.iter().map(|id| id.partition()));
    let (groups, gaps) = replica.query_index(&selection, BuyerDataQuery::new(orders, replica.now_ms())).await;
    let mut buyer = BuyerData::default();
    groups.into_iter().for_each(|group| buyer.merge(group));
    (buyer, gaps)
}
