//! The one list of the data that is stored about a person.
//!
//! The download and the erasure destructure [`PersonalData`] without `..`, so a new field does not compile until both
//! handle it. `node/tests/node/privacy/tables.txt` assigns every table and kind of ledger row to a field.

use std::collections::BTreeSet;

use marquee_ledger::accounting::donors::Donor;
use marquee_ledger::customers::contact::ContactDetails;
use marquee_ledger::customers::{Customer, CustomerAction, CustomerCommand, MAX_SHARING, fold_text};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::packages::{Package, Renewal};
use marquee_ledger::privacy::erasure::ErasureScope;
use marquee_ledger::waitlist::PartyEntry;
use marquee_ledger::{
    AccountId, CustomerId, HoldId, Order, OrderId, OrganizationId, PackageId, PerformanceId, RenewalId,
};
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::{WaitlistEntry, WaitlistMember, has_email};
use marquee_state::wallets::RegistrationKey;
use serde::{Deserialize, Serialize};

use super::erased_people::ErasedPerson;
use crate::sales::SalesService;
use crate::support::queries::ConversationThread;

/// The records of one person that a request covers. They contain secrets, which must not be rendered.
#[derive(Default)]
pub struct PersonalData {
    /// The orders that the person placed, including declined attempts, newest first. Each has its marketing consent.
    pub orders: Vec<Order>,
    /// The tickets that others transferred or offered to the person.
    pub received_tickets: Vec<ReceivedTicket>,
    /// The donations of orders that the person has handed over.
    pub donations: Vec<Donor>,
    /// Season ticket renewals.
    pub renewals: Vec<StoredRenewal>,
    /// Open reservations.
    pub reservations: Vec<StoredReservation>,
    /// The sellers' records with the phone number, postal address and note.
    pub customers: Vec<StoredCustomer>,
    /// Support conversations, newest first.
    pub conversations: Vec<ConversationThread>,
    /// Entries on waitlists, each with its performance.
    pub waitlist_entries: Vec<(PerformanceId, WaitingPerson)>,
    /// The devices on which wallet passes are updated.
    pub wallet_passes: Vec<RegistrationKey>,
    /// Set if the request covers a whole mailbox.
    pub email_records: Option<EmailRecords>,
    /// The reasons why sellers' records of the person outlast an erasure.
    pub kept_customers: KeptCustomers,
    /// The places that could not be searched.
    pub gaps: SearchGaps,
}

/// A ticket of another buyer's order.
pub struct ReceivedTicket {
    /// The order. Its buyer is not the person.
    pub order: Order,
    /// The ticket's index in the order.
    pub index: u8,
    /// The holder, or the recipient of the offer.
    pub person: Buyer,
    /// The scope that erases `person`.
    pub scope: ErasureScope,
}

/// A season ticket renewal.
pub struct StoredRenewal {
    /// The series.
    pub package: PackageId,
    /// The renewal.
    pub id: RenewalId,
    /// `None` if a download omits the renewal, because its booking has replaced it or another person has paid.
    pub details: Option<(Package, Renewal)>,
}

/// An open reservation.
#[derive(Debug, Serialize, Deserialize)]
pub struct StoredReservation {
    /// The performance.
    pub performance: PerformanceId,
    /// The reservation's hold.
    pub id: HoldId,
    /// The name under which it is picked up.
    pub name: String,
    pub(crate) seller: OrganizationId,
    /// The linked customer, whose erasure also deletes the reservation.
    pub(crate) customer: Option<CustomerId>,
}

/// A seller's record of the person at one venue.
pub struct StoredCustomer {
    pub(crate) customer: Customer,
    /// The customer's own orders that lack the e-mail address of the request. A mailbox does not prove the right to
    /// read them.
    pub(crate) other_orders: Vec<Order>,
    /// The command that erases the customer, or only the details of one who must remain. `None` if there are none.
    pub(crate) erasure: Option<CustomerCommand>,
}

/// The reasons why an erasure leaves a customer record that has the e-mail address of the request.
#[derive(Debug, Clone, Copy, Default)]
pub struct KeptCustomers {
    /// A customer's current e-mail address is another one, so the record stays unchanged.
    pub has_other_email: bool,
    /// A customer has another account or a later purchase, so the record loses only its contact details.
    pub is_in_use: bool,
}

/// An entry on either kind of waitlist.
pub enum WaitingPerson {
    /// The party is offered seats.
    Party(PartyEntry),
    /// The person is notified of free seats.
    Notified(WaitlistEntry),
}

/// The records of e-mails that no erasure of an order deletes.
pub struct EmailRecords {
    pub(crate) to: EmailAddress,
    /// The orders whose buyer or ticket holder once had the e-mail address.
    pub(crate) former_orders: Vec<OrderId>,
}

/// The parts of the cluster that a search had to skip. The default is none.
#[derive(Debug, Clone, Default)]
pub struct SearchGaps {
    /// The numbers of the venues that did not respond.
    pub venues: BTreeSet<u32>,
    /// The account's orders at those venues.
    pub orders: Vec<OrderId>,
    /// Whether conversations, waitlists or wallet passes could not be read.
    pub has_others: bool,
}

impl PersonalData {
    /// Returns whether the list has no record that a download shows.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        let Self {
            orders,
            received_tickets,
            donations,
            renewals,
            reservations,
            customers,
            conversations,
            waitlist_entries,
            wallet_passes,
            email_records: _,
            kept_customers: _,
            gaps: _,
        } = self;
        orders.is_empty()
            && received_tickets.is_empty()
            && donations.is_empty()
            && renewals.is_empty()
            && reservations.is_empty()
            && customers.is_empty()
            && conversations.is_empty()
            && waitlist_entries.is_empty()
            && wallet_passes.is_empty()
    }

    /// Returns each name and e-mail address under which a seller knows the person, with the details stored beside it.
    pub(crate) fn identities(&self, selling: &SalesService) -> Vec<ErasedPerson> {
        let no_details = ContactDetails::default();
        let buyers = self.erased_orders().map(|order| (order, &order.buyer));
        let holders = self.received_tickets.iter().map(|ticket| (&ticket.order, &ticket.person));
        let mut identities = Vec::new();
        for (order, person) in buyers.chain(holders) {
            let seller = selling.performance_seller(order.performance);
            identities.extend(seller.map(|seller| ErasedPerson::new(seller, person, &no_details)));
        }
        for Donor { seller, person, .. } in &self.donations {
            identities.extend(seller.map(|seller| ErasedPerson::new(seller, person, &no_details)));
        }
        for (package, renewal) in self.renewals.iter().filter_map(|stored| stored.details.as_ref()) {
            identities.push(ErasedPerson::new(package.seller, &renewal.buyer, &renewal.contact));
        }
        for stored in &self.customers {
            identities.extend(ErasedPerson::from_customer(&stored.customer));
        }
        identities
    }

    /// Returns whether an erasure covers a received ticket, or an order that is booked or awaits its payment.
    #[must_use]
    pub fn has_tickets(&self) -> bool {
        !self.received_tickets.is_empty() || self.erased_orders().any(Order::occupies_seats)
    }

    /// Returns the number of orders that an erasure covers although they lack the e-mail address of the request.
    #[must_use]
    pub fn other_order_count(&self) -> usize {
        self.customers.iter().map(|stored| stored.other_orders.len()).sum()
    }

    /// Returns whether more than [`MAX_SHARING`] names use an e-mail address, as with a placeholder or an agency's.
    pub(crate) fn has_too_many_names(&self, email: &EmailAddress) -> bool {
        let renewals = self.renewals.iter().filter_map(|stored| stored.details.as_ref());
        let mut people: Vec<&Buyer> = self.orders.iter().map(|order| &order.buyer).collect();
        people.extend(self.received_tickets.iter().map(|ticket| &ticket.person));
        people.extend(self.donations.iter().map(|donor| &donor.person));
        people.extend(renewals.map(|(_package, renewal)| &renewal.buyer));
        people.retain(|who| has_email(who, email));
        let mut names: BTreeSet<String> = people.iter().map(|who| fold_text(&who.name)).collect();
        names.extend(self.reservations.iter().map(|held| fold_text(&held.name)));
        names.extend(self.customers.iter().map(|stored| fold_text(&stored.customer.name)));
        names.len() > MAX_SHARING
    }

    /// Returns the orders whose buyer an erasure removes.
    pub(crate) fn erased_orders(&self) -> impl Iterator<Item = &Order> {
        self.orders.iter().chain(self.customers.iter().flat_map(|stored| &stored.other_orders))
    }
}

impl StoredCustomer {
    /// Returns whether an erasure deletes the whole record.
    pub(crate) fn is_erased(&self) -> bool {
        self.erasure.as_ref().is_some_and(|command| matches!(command.action, CustomerAction::Erase { .. }))
    }
}

impl ReceivedTicket {
    /// Returns the order's tickets whose holder, or the recipient of whose offer, `is_person` accepts.
    pub(crate) fn all_in(order: &Order, is_person: impl Fn(&Buyer) -> bool) -> Vec<Self> {
        let mut found = Vec::new();
        for (index, ticket) in (0..=u8::MAX).zip(&order.tickets) {
            let offer = ErasureScope::Recipient { ticket: index, serial: ticket.serial };
            let recipient = ticket.offered.as_ref().map(|person| (person, offer));
            let holder =
                ticket.transferred.as_ref().map(|to| (&to.holder, order.holder_erasure_scope(index)));
            for (person, scope) in recipient.into_iter().chain(holder) {
                if is_person(person) {
                    found.push(Self { order: order.clone(), index, person: person.clone(), scope });
                }
            }
        }
        found
    }

    /// Returns whether the person has not accepted the ticket.
    #[must_use]
    pub const fn is_offer(&self) -> bool {
        matches!(self.scope, ErasureScope::Recipient { .. })
    }
}

impl WaitingPerson {
    pub(crate) const fn account(&self) -> Option<AccountId> {
        match self {
            Self::Party(entry) => entry.contact.account,
            Self::Notified(WaitlistEntry { who: WaitlistMember::Account(account), .. }) => Some(*account),
            Self::Notified(WaitlistEntry { who: WaitlistMember::Guest(_), .. }) => None,
        }
    }
}

impl SearchGaps {
    /// Returns whether the search was complete.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.venues.is_empty() && self.orders.is_empty() && !self.has_others
    }
}
