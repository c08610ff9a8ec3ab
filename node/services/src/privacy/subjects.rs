//! Decides which records belong to the list of a guest, an account, a purchase or a ticket. A seller's list is in
//! `customers/actions/personal_data.rs`.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use marquee_cluster::queries::indexed::Selection;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::customers::contact::{ContactField, ContactInput};
use marquee_ledger::customers::{CustomerAction, CustomerCommand, CustomerRef, is_same_text};
use marquee_ledger::orders::history::OrderAction;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{AccountId, FatalError, Order, OrderId};
use marquee_state::accounts::{Account, EmailAddress, shard_of};
use marquee_state::messages::{WaitlistMember, has_email};
use serde::{Deserialize, Serialize};

use super::inventory::{EmailRecords, PersonalData, ReceivedTicket, StoredCustomer, StoredRenewal};
use super::search::Search;
use crate::NodeServices;
use crate::customers::queries::email_records::EmailCustomer;
use crate::messaging::queries::GuestOrdersQuery;
use crate::orders::account_lists::OrderFilter;
use crate::packages::queries::SubscriberQuery;
use crate::sales::SalesService;

/// The number of orders that are read at a time.
const ORDER_BATCH_SIZE: usize = 100;

/// The origin of a request for the data under an e-mail address.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum MailboxRequest {
    /// Support has identified the person, so it also covers the customers who once had the e-mail address.
    Support,
    /// A guest has opened the e-mailed link.
    Link,
    /// An account that had confirmed the e-mail address made the request at this time, in Unix milliseconds. Later
    /// records are not covered.
    Account(AccountId, u64),
}

/// Limits a deleted account to the guest data under its own name, if too many names use its e-mail address.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct NameLimit {
    /// The account's name. Empty if it is unknown.
    pub(super) name: String,
    /// Whether any search has found too many names. A later one covers fewer venues, so it may find fewer names.
    pub(super) is_exceeded: bool,
}

impl SalesService {
    /// Lists the data of the guest who has an e-mail address, at the selected venues.
    ///
    /// # Errors
    /// If the group of the e-mail address or of an account does not respond.
    #[compile_once]
    pub(crate) async fn find_guest_data(
        &self,
        email: &EmailAddress,
        selection: Selection,
        request: MailboxRequest,
    ) -> Result<PersonalData, Failure> {
        let mut search = Search::new(self, selection);
        search.add_mailbox(email, request).await?;
        Ok(search.finish().await)
    }

    /// Lists the guest data that a deleted account has left at the selected venues, and records in `limit` whether it has
    /// too many names.
    ///
    /// # Errors
    /// See [`find_guest_data`](Self::find_guest_data).
    #[compile_once]
    pub(super) async fn find_remaining_data(
        &self,
        email: &EmailAddress,
        selection: Selection,
        request: MailboxRequest,
        limit: &mut NameLimit,
    ) -> Result<PersonalData, Failure> {
        let mut search = Search::new(self, selection);
        search.add_mailbox(email, request).await?;
        limit.is_exceeded |= search.data.has_too_many_names(email);
        if limit.is_exceeded
            && let Some(account) = request.account()
        {
            remove_other_names(&mut search.data, account, &limit.name);
        }
        // Erasing the whole mailbox would also delete the conversations and e-mails from after the request.
        search.data.email_records = None;
        Ok(search.finish().await)
    }

    /// Lists an account's data, and if it has confirmed its e-mail address also that of the guest. It does not wait for
    /// the `offline` venues.
    ///
    /// # Errors
    /// See [`find_guest_data`](Self::find_guest_data).
    #[compile_once]
    pub(crate) async fn find_account_data(
        &self,
        account: &Account,
        offline: BTreeSet<u32>,
    ) -> Result<PersonalData, Failure> {
        let id = account.id;
        let mut search = Search::new(self, self.seller_selection(None));
        search.skip_venues(offline);
        let mut before = None;
        loop {
            let page = self.list_account_orders(id, OrderFilter::Any, before, ORDER_BATCH_SIZE).await?;
            for order in page.orders.into_iter().map(|stored| stored.order) {
                search
                    .data
                    .received_tickets
                    .extend(ReceivedTicket::all_in(&order, |who| who.account == Some(id)));
                search.data.orders.extend((order.buyer.account == Some(id)).then_some(order));
            }
            search.skip_venues(page.unavailable.iter().map(|order| order.partition()));
            search.data.gaps.orders.extend(page.unavailable);
            before = page.next;
            if before.is_none() {
                break;
            }
        }
        if account.address.is_proved {
            search.add_mailbox(&account.email, MailboxRequest::Account(id, self.0.replica.now_ms())).await?;
            if search.data.has_too_many_names(&account.email) {
                remove_other_names(&mut search.data, id, account.name.as_str());
            }
            search.data.orders.sort_by_key(|order| Reverse(order.id));
        } else {
            search.data.donations = search.find_donors(&account.email).await;
            search.data.donations.retain(|donor| donor.person.account == Some(id));
        }
        search.add_conversations(&account.email, Some(id)).await;
        search.add_notified_entries(vec![WaitlistMember::Account(id)]).await;
        Ok(search.finish().await)
    }
}

/// Keeps only the account's records and the guest records under its name.
fn remove_other_names(data: &mut PersonalData, account: AccountId, own_name: &str) {
    let has_name = |name: &str| !name.is_empty() && is_same_text(name, own_name);
    let is_own = |who: &Buyer| who.account == Some(account) || has_name(&who.name);
    data.orders.retain(|order| is_own(&order.buyer));
    data.received_tickets.retain(|ticket| is_own(&ticket.person));
    data.donations.retain(|donor| is_own(&donor.person));
    data.renewals.retain(|stored| stored.details.as_ref().is_some_and(|(_package, row)| is_own(&row.buyer)));
    data.reservations.retain(|held| has_name(&held.name));
    data.customers.retain(|stored| has_name(&stored.customer.name));
    data.conversations.retain(|thread| has_name(&thread.conversation.requester.name));
    data.waitlist_entries.retain(|(_performance, entry)| entry.account() == Some(account));
    data.email_records = None;
}

/// Lists the data that the link of a booking covers: its purchase, the declined attempts to pay for it, and the
/// conversations about these. Anybody can buy under another person's e-mail address, so it covers nothing else.
///
/// # Errors
/// If storage fails.
#[compile_once]
pub(crate) async fn find_purchase_data(
    node: &dyn NodeServices,
    order: Order,
) -> Result<PersonalData, Failure> {
    let buyer = order.buyer.clone();
    let orders = read_purchase(&node.replica().snapshot()?.ledger()?, order)?;
    let ids = orders.iter().map(|order| order.id).collect();
    Ok(complete_for_link(node, PersonalData { orders, ..PersonalData::default() }, &buyer, ids).await)
}

/// Lists the data that the link of a received ticket covers.
#[compile_once]
pub(crate) async fn find_ticket_data(node: &dyn NodeServices, ticket: ReceivedTicket) -> PersonalData {
    let person = ticket.person.clone();
    let ids = vec![ticket.order.id];
    let data = PersonalData { received_tickets: vec![ticket], ..PersonalData::default() };
    complete_for_link(node, data, &person, ids).await
}

/// Adds a guest's conversations about `orders`, and the wallet passes.
async fn complete_for_link(
    node: &dyn NodeServices,
    mut data: PersonalData,
    guest: &Buyer,
    orders: Vec<OrderId>,
) -> PersonalData {
    // A confined box office may neither read nor delete them.
    if node.is_confined_box_office() {
        data.gaps.has_others = true;
        return data;
    }
    let mut search = Search { data, ..Search::new(node.selling(), Selection::default()) };
    if let Ok(email) = guest.email.parse::<EmailAddress>() {
        search.add_conversations(&email, None).await;
    }
    search
        .data
        .conversations
        .retain(|thread| thread.conversation.order.is_some_and(|id| orders.contains(&id)));
    search.finish().await
}

/// Returns the orders of a purchase that have the buyer of `order`, with their unpaid attempts, newest first.
fn read_purchase(ledger: &Reader<'_>, order: Order) -> Result<Vec<Order>, FatalError> {
    let mut orders = ledger.orders_erased_with(&order)?;
    // The dates that a series gained are purchases of their own, but belong to the subscription.
    for added in ledger.added_date_orders(&order)? {
        if added.buyer.account == order.buyer.account
            && added.buyer.email.eq_ignore_ascii_case(&order.buyer.email)
        {
            orders.extend(ledger.orders_erased_with(&added)?);
            orders.push(added);
        }
    }
    orders.push(order);
    let mut attempts = Vec::new();
    for order in orders.iter().filter(|order| !order.is_imported()) {
        attempts.extend(earlier_attempts(ledger, order)?);
    }
    orders.extend(attempts);
    orders.sort_unstable_by_key(|order| Reverse(order.id));
    orders.dedup_by_key(|order| order.id);
    Ok(orders)
}

/// Returns the unpaid guest orders for the hold of `order`. Their ids lie between those of the hold and of the order.
fn earlier_attempts(ledger: &Reader<'_>, order: &Order) -> Result<Vec<Order>, FatalError> {
    let mut attempts = Vec::new();
    let mut after = Some(OrderId(order.hold.0));
    while after.is_some_and(|id| id < order.id) {
        let page = ledger.performance_orders(order.performance, after, ORDER_BATCH_SIZE)?;
        after = page.last().map(|last| last.id);
        let is_attempt = |other: &Order| {
            other.hold == order.hold && other.buyer.account.is_none() && other.is_unpaid_attempt()
        };
        attempts.extend(page.into_iter().filter(is_attempt));
    }
    Ok(attempts)
}

impl MailboxRequest {
    const fn account(self) -> Option<AccountId> {
        match self {
            Self::Support | Self::Link => None,
            Self::Account(account, _at_ms) => Some(account),
        }
    }

    /// Returns the time of the newest record that is covered, in Unix milliseconds.
    const fn until_ms(self) -> u64 {
        match self {
            Self::Support | Self::Link => u64::MAX,
            Self::Account(_account, at_ms) => at_ms,
        }
    }

    /// Returns whether a record of this account, or with `None` of a guest, is covered.
    fn covers_owner(self, account: Option<AccountId>) -> bool {
        account.is_none() || account == self.account()
    }

    /// Returns whether the order existed at the time of the request, and has had no `change` of a person since.
    fn covers_order(self, order: &Order, is_change: impl Fn(OrderAction) -> bool) -> bool {
        // An imported order has its original time of sale, and the id of a branch's order has the allotment's time.
        order.id.millis().max(order.placed_at_ms) <= self.until_ms()
            && !order.remarks().any(|(at_ms, remark)| at_ms > self.until_ms() && is_change(remark.action))
    }
}

impl Search<'_> {
    #[compile_once]
    async fn add_mailbox(&mut self, email: &EmailAddress, request: MailboxRequest) -> Result<(), Failure> {
        self.add_guest_orders(email, request).await?;
        for donor in self.find_donors(email).await {
            if request.covers_owner(donor.person.account) && donor.order.millis() <= request.until_ms() {
                self.data.donations.push(donor);
            }
        }

        let query = SubscriberQuery::new(email.clone());
        let (groups, gaps) = self.replica().query_index(&self.selection, query).await;
        self.skip_venues(gaps.unreachable);
        for (package, renewal) in groups.into_iter().flatten() {
            if request.covers_owner(renewal.buyer.account)
                && renewal.previous_order.is_none_or(|order| order.millis() <= request.until_ms())
            {
                let stored =
                    StoredRenewal { package: package.id, id: renewal.id, details: Some((package, renewal)) };
                self.data.renewals.push(stored);
            }
        }

        for found in self.find_customers(email).await {
            // A former mailbox may have a new owner.
            if request == MailboxRequest::Support || is_same_text(&found.customer.email, email.as_str()) {
                self.add_customer(found, request).await?;
            } else {
                self.data.kept_customers.has_other_email = true;
            }
        }

        self.add_venue_records(email).await;
        self.add_conversations(email, None).await;
        self.add_notified_entries(vec![WaitlistMember::Guest(email.clone())]).await;
        let PersonalData { reservations, customers, conversations, waitlist_entries, .. } = &mut self.data;
        // A payment link can go to a relative of the reservation's customer.
        let is_listed = |id| customers.iter().any(|stored| stored.customer.id == id);
        reservations
            .retain(|held| held.id.millis() <= request.until_ms() && held.customer.is_none_or(is_listed));
        conversations.retain(|thread| thread.conversation.id.millis() <= request.until_ms());
        waitlist_entries.retain(|(_performance, entry)| request.covers_owner(entry.account()));
        Ok(())
    }

    /// Orders are found through the e-mails about them, and through the sales index, because an import sends none.
    async fn add_guest_orders(
        &mut self,
        email: &EmailAddress,
        request: MailboxRequest,
    ) -> Result<(), Failure> {
        let query = GuestOrdersQuery { of: email.clone(), limit: usize::MAX };
        let emailed = BTreeSet::from_iter(self.replica().query_shard(shard_of(email), query).await?);
        let is_guest = |who: &Buyer| who.account.is_none() && has_email(who, email);
        let mut former_orders = Vec::new();
        for order in self.find_orders(email, "", emailed.iter().copied().collect()).await {
            if emailed.contains(&order.id) && !order.people().any(|who| has_email(who, email)) {
                former_orders.push(order.id);
            }
            for ticket in ReceivedTicket::all_in(&order, is_guest) {
                let changes =
                    [OrderAction::TransferOffered(ticket.index), OrderAction::TransferAccepted(ticket.index)];
                if request.covers_order(&order, |action| changes.contains(&action)) {
                    self.data.received_tickets.push(ticket);
                }
            }
            if is_guest(&order.buyer)
                && request.covers_order(&order, |action| matches!(action, OrderAction::BuyerChanged { .. }))
            {
                self.data.orders.push(order);
            }
        }
        self.data.email_records = Some(EmailRecords { to: email.clone(), former_orders });
        Ok(())
    }

    /// A customer who has another account, or has bought again since the request, loses only the earlier details.
    async fn add_customer(&mut self, found: EmailCustomer, request: MailboxRequest) -> Result<(), Failure> {
        let EmailCustomer { customer, orders: mut other_orders, accounts, newest_ms } = found;
        let replica = self.replica();
        let mut remains = newest_ms > request.until_ms();
        for account in accounts {
            // The orders of a deleted account keep its id until its erasure reaches them.
            if !remains && Some(account) != request.account() {
                remains = replica.context().account(replica.id(), account).await?.is_some();
            }
        }
        self.data.kept_customers.is_in_use |= remains;
        let erasure = if remains {
            other_orders.clear();
            let clear = |field: &ContactField| (field.entered_at_ms <= request.until_ms()).then_some("");
            let contact = &customer.contact;
            let input =
                ContactInput::new(clear(&contact.phone), clear(&contact.address), clear(&contact.note));
            let correct = |input| {
                CustomerCommand::new(
                    customer.seller,
                    CustomerRef::Id(customer.id),
                    CustomerAction::Correct(input),
                )
            };
            Some(input).filter(|input| !input.is_empty()).map(correct)
        } else {
            let listed: BTreeSet<OrderId> = self.data.orders.iter().map(|order| order.id).collect();
            other_orders.retain(|order| !listed.contains(&order.id));
            Some(CustomerCommand::erasure(&customer, 0))
        };
        self.data.customers.push(StoredCustomer { customer, other_orders, erasure });
        Ok(())
    }
}
