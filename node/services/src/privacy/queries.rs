//! The queries for a person's records that no order leads to, and for the data that an erasure leaves in orders.

use marquee_cluster::queries::ReadQuery;
use marquee_cluster::queries::indexed::{IndexQuery, Selection};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::holds::hold::CustomerKey;
use marquee_ledger::privacy::erasure::RetainedData;
use marquee_ledger::waitlist::PartyEntry;
use marquee_ledger::{AccountId, Order, OrderId, PerformanceId, TicketId};
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::waitlist::waitlist_shard;
use marquee_state::messages::{WaitlistEntry, WaitlistMember, has_email};
use marquee_state::partition::Partition;
use marquee_state::sales_index::SalesIndex;
use marquee_state::support::Requester;
use marquee_state::wallets::RegistrationKey;
use serde::{Deserialize, Serialize};

use super::inventory::StoredReservation;
use crate::customers::queries::customers::CustomerReader;
use crate::support::queries::ConversationThread;

/// Fetches all sellers' reservations and waiting parties that have an e-mail address.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct VenueRecordsQuery(EmailAddress);

/// One group's result of a [`VenueRecordsQuery`].
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct VenueRecords {
    pub(crate) reservations: Vec<StoredReservation>,
    pub(crate) parties: Vec<(PerformanceId, PartyEntry)>,
}

impl VenueRecordsQuery {
    pub(crate) const fn new(email: EmailAddress) -> Self {
        Self(email)
    }
}

remote_query!(VenueRecordsOfEmail(Indexed<VenueRecordsQuery>));

impl IndexQuery for VenueRecordsQuery {
    type Answer = VenueRecords;

    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<VenueRecords, Failure> {
        let ledger = state.ledger()?;
        let mut found = VenueRecords::default();
        for id in index.reserved_holds(&selection.venues)? {
            let Some(performance) = ledger.hold(id)?.map(|hold| hold.performance) else { continue };
            if let Some(person) = ledger.record_person(CustomerRecord::Reservation(performance, id))?
                && let Some(seller) = person.seller
                && has_email(&person.buyer, &self.0)
            {
                let name = person.buyer.name;
                found.reservations.push(StoredReservation {
                    performance,
                    id,
                    name,
                    seller,
                    customer: person.customer,
                });
            }
        }
        let key = CustomerKey::from_email(self.0.as_str());
        for (performance, _list) in ledger.waitlists()? {
            if selection.venues.contains(&performance.partition()) {
                found.parties.extend(ledger.party_entry(performance, key)?.map(|entry| (performance, entry)));
            }
        }
        Ok(found)
    }

    fn is_trusted(answer: &VenueRecords, venues: &[u32]) -> bool {
        let reservations =
            answer.reservations.iter().flat_map(|held| [held.id.partition(), held.performance.partition()]);
        let parties = answer.parties.iter().map(|(performance, _entry)| performance.partition());
        reservations.chain(parties).all(|venue| venues.contains(&venue))
    }
}

/// Returns whether more than [`MAX_SHARING`](marquee_ledger::customers::MAX_SHARING) names use an e-mail address in a
/// group.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PlaceholderQuery(EmailAddress);

impl PlaceholderQuery {
    pub(crate) const fn new(email: EmailAddress) -> Self {
        Self(email)
    }
}

remote_query!(IsPlaceholderEmail(Indexed<PlaceholderQuery>));

impl IndexQuery for PlaceholderQuery {
    type Answer = bool;

    fn read(self, selection: &Selection, index: &SalesIndex, state: &Snapshot) -> Result<bool, Failure> {
        let reader = CustomerReader::new(selection, index, state)?;
        for venue in &selection.venues {
            if reader.ledger.customers_sharing(*venue, self.0.as_str())?.is_none() {
                return Ok(true);
            }
        }
        Ok(reader.has_too_many_names(selection, self.0.as_str())?)
    }
}

/// Fetches all conversations of an account or a guest, with their messages.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RequesterThreadsQuery(Requester);

impl RequesterThreadsQuery {
    pub(crate) const fn new(requester: Requester) -> Self {
        Self(requester)
    }
}

remote_query!(RequesterThreads(RequesterThreadsQuery));

impl ReadQuery for RequesterThreadsQuery {
    type Answer = Vec<ConversationThread>;

    const READS_MANY: bool = true;

    fn shards(&self) -> Vec<u32> {
        vec![self.0.shard()]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let support = state.support();
        let mut threads = Vec::new();
        for conversation in support.requester_conversations(&self.0)? {
            threads.push(ConversationThread {
                lines: support.conversation_messages(conversation.id)?,
                conversation,
            });
        }
        Ok(threads)
    }
}

/// Fetches people's entries on those of a group's waitlists that only notify.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct NotifiedEntriesQuery(Vec<WaitlistMember>);

impl NotifiedEntriesQuery {
    pub(crate) const fn new(members: Vec<WaitlistMember>) -> Self {
        Self(members)
    }
}

remote_query!(NotifiedEntries(NotifiedEntriesQuery));

impl ReadQuery for NotifiedEntriesQuery {
    type Answer = Vec<(PerformanceId, WaitlistEntry)>;

    const READS_MANY: bool = true;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let shards = state.shards()?;
        let mut entries = Vec::new();
        for member in &self.0 {
            entries.extend(state.messages().waitlist_entries_of(member)?);
        }
        entries.retain(|(performance, _entry)| shards.is_readable(waitlist_shard(*performance)));
        Ok(entries)
    }
}

/// Fetches the registrations of one person's wallet passes.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct WalletPassesQuery(Vec<(PerformanceId, TicketId, PassOwner)>);

/// Selects among the passes of a ticket, which can have had several holders.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
enum PassOwner {
    /// The buyer, who still holds the ticket.
    Buyer,
    /// The buyer, who has transferred the ticket. They keep their void pass and that of a series.
    Sender,
    /// The holder of the ticket with this serial.
    Holder(u32),
}

impl WalletPassesQuery {
    /// The group that owns the events stores all registrations.
    pub(crate) const OWNER: Partition = Partition::Venue(0);

    pub(crate) fn add_buyer(&mut self, order: &Order) {
        for (index, ticket) in (0..=u8::MAX).zip(&order.tickets) {
            let owner = if ticket.transferred.is_some() { PassOwner::Sender } else { PassOwner::Buyer };
            self.0.push((order.performance, order.id.ticket(index), owner));
        }
    }

    pub(crate) fn add_holder(&mut self, order: &Order, index: u8) {
        let owner = PassOwner::Holder(order.tickets[usize::from(index)].serial);
        self.0.push((order.performance, order.id.ticket(index), owner));
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

remote_query!(WalletPassesOfTickets(WalletPassesQuery));

impl ReadQuery for WalletPassesQuery {
    type Answer = Vec<RegistrationKey>;

    const READS_MANY: bool = true;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let wallets = state.wallets();
        let mut keys = Vec::new();
        for (performance, ticket, owner) in self.0 {
            let all = wallets.ticket_registrations(performance, ticket)?.into_iter().map(|known| known.key);
            keys.extend(all.filter(|key| match owner {
                PassOwner::Buyer => true,
                PassOwner::Sender => key.pass.serial == 0 || key.pass.is_for_subscription(),
                PassOwner::Holder(serial) => key.pass.serial == serial,
            }));
        }
        Ok(keys)
    }
}

/// Returns the data that stays if an account is erased from orders of one group.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RetainedDataQuery {
    account: AccountId,
    orders: Vec<OrderId>,
}

impl RetainedDataQuery {
    /// Creates the query. It ignores the orders that the account did not place.
    #[must_use]
    pub const fn new(account: AccountId, orders: Vec<OrderId>) -> Self {
        Self { account, orders }
    }
}

remote_query!(RetainedData(RetainedDataQuery));

impl ReadQuery for RetainedDataQuery {
    type Answer = RetainedData;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        self.orders.iter().map(|order| order.partition()).collect()
    }

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut orders = Vec::new();
        for id in self.orders {
            orders.extend(ledger.order(id)?.filter(|order| order.buyer.account == Some(self.account)));
        }
        retained_in(replica, state, &orders)
    }
}

/// Returns the data that stays if the buyers of these orders are erased now.
///
/// # Errors
/// If storage fails.
pub(crate) fn retained_in(
    replica: &Replica,
    state: &Snapshot,
    orders: &[Order],
) -> Result<RetainedData, Failure> {
    let ledger = state.ledger()?;
    let mut retained = RetainedData::default();
    for order in orders {
        retained = retained.union(ledger.retained_data(order, 0, replica.now_ms())?);
    }
    Ok(retained)
}
