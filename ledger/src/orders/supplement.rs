//! The fields of an order that the exhaustive [`Order`](crate::Order) lacks.
//!
//! Checkout, erasure, exchange and adoption each destructure the record here, so a new field does not compile until all
//! four handle it.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::customers::contact::ContactDetails;
use crate::customers::identity::CustomerRows;
use crate::customers::marketing::EndedConsent;
use crate::ids::{CustomerId, OrderId};
use crate::packages::{MovedSeats, PackageSale};
use crate::refunds::remaining_dates::PurchaseCancellation;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::tickets::attendees::Attendees;

/// An order's further fields. An order for which all have their default values has no row.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 3)]
pub struct OrderSupplement {
    /// For a phone order, the name of the clerk who sent its payment link.
    pub taken_by: Option<String>,
    /// The set that the tickets were sold in.
    pub package: Option<PackageSale>,
    /// The message that the buyer of gift cards or passes wrote for their recipient.
    pub card_message: String,
    /// On a purchase's first order, the latest cancellation of all its remaining dates.
    #[stored(since = 21)]
    #[serde(default)]
    pub cancellation: Option<PurchaseCancellation>,
    /// On a set's first order, whether staff ended the subscription. Its past tickets then earn no renewal.
    #[stored(since = 21)]
    #[serde(default)]
    pub is_subscription_ended: bool,
    /// The details that staff or an import entered for the buyer. A checkout cannot set them. An order with a
    /// `customer` stores none, and [`Reader::order_supplement`] fills in theirs unless the order has another payer.
    #[stored(since = 21)]
    #[serde(default)]
    pub contact: ContactDetails,
    /// On a series' first order, the seats to which staff have moved the subscriber.
    #[stored(since = 21)]
    #[serde(default)]
    pub(crate) moved_seats: Option<MovedSeats>,
    /// The names on the tickets. They belong to single tickets, so checkout, erasure, exchange and adoption each have
    /// their own step for them.
    #[stored(since = 22)]
    #[serde(default)]
    pub attendees: Attendees,
    /// The customer that the order is linked to, whoever paid. A checkout cannot set it.
    #[stored(since = 22)]
    #[serde(default)]
    pub customer: Option<CustomerId>,
    /// The times at which the order's marketing choice left an e-mail address, oldest first.
    #[stored(since = 22)]
    #[serde(default)]
    pub ended_consents: Vec<EndedConsent>,
    /// The details of a buyer who has paid for the subscriber in `customer`, and has no customer of their own. A
    /// checkout cannot set them.
    #[stored(since = 23)]
    #[serde(default)]
    pub payer_contact: ContactDetails,
    /// For an order that pays a renewal, whether it was handed over or its corrected buyer is the subscriber. The person
    /// in the renewal then gets no copies of notices. `None` until the buyer changes at
    /// [`RENEWAL_PAYERS`](crate::levels::RENEWAL_PAYERS) or later.
    #[stored(since = 23)]
    #[serde(default)]
    pub(crate) is_subscriber_detached: Option<bool>,
}

impl OrderSupplement {
    /// The default, for constant functions.
    pub(crate) const EMPTY: Self = Self {
        taken_by: None,
        package: None,
        card_message: String::new(),
        cancellation: None,
        is_subscription_ended: false,
        contact: ContactDetails::EMPTY,
        payer_contact: ContactDetails::EMPTY,
        is_subscriber_detached: None,
        moved_seats: None,
        attendees: Attendees::NONE,
        customer: None,
        ended_consents: Vec::new(),
    };

    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Adds a checkout's `input` to the fields that the ledger has set for the new order.
    pub(crate) fn with_input(self, input: Self) -> Self {
        let Self {
            taken_by,
            package: _,
            card_message,
            cancellation: _,
            is_subscription_ended: _,
            contact: _,
            payer_contact: _,
            is_subscriber_detached: _,
            moved_seats: _,
            attendees: _,
            customer: _,
            ended_consents: _,
        } = input;
        Self {
            taken_by: self.taken_by.or(taken_by),
            card_message: if self.card_message.is_empty() { card_message } else { self.card_message },
            ..self
        }
    }

    /// Removes personal data. `clear` empties a text that mentions an erased person. If its second argument is `true`,
    /// the text describes the buyer, and is also emptied whenever the buyer is erased.
    pub(crate) fn erase(&mut self, clear: impl Fn(&mut String, bool) -> bool, erases_buyer: bool) {
        let Self {
            taken_by,
            package: _,
            card_message,
            cancellation: _,
            is_subscription_ended: _,
            contact,
            payer_contact,
            is_subscriber_detached: _,
            moved_seats: _,
            attendees: _,
            customer,
            ended_consents,
        } = self;
        clear(card_message, true);
        clear(&mut contact.note.text, true);
        clear(&mut payer_contact.note.text, true);
        if erases_buyer {
            *contact = ContactDetails::default();
            *payer_contact = ContactDetails::default();
            *customer = None;
            ended_consents.iter_mut().for_each(|ended| ended.email.clear());
        }
        if let Some(name) = taken_by {
            clear(name, false);
        }
    }

    /// Returns the fields that the new order of an exchange inherits.
    pub(crate) fn for_exchange(self) -> Self {
        let Self {
            taken_by,
            package,
            card_message: _,
            cancellation: _,
            is_subscription_ended: _,
            contact,
            payer_contact,
            is_subscriber_detached,
            moved_seats: _,
            attendees: _,
            customer,
            ended_consents: _,
        } = self;
        Self {
            taken_by,
            package,
            contact,
            payer_contact,
            is_subscriber_detached,
            customer,
            ..Self::default()
        }
    }

    /// Returns the fields that another history adopts. That history may have erased the buyer, so they must not
    /// include the buyer's personal data.
    pub(crate) fn for_adoption(self) -> Self {
        let Self {
            taken_by,
            package,
            card_message: _,
            cancellation: _,
            is_subscription_ended,
            contact: _,
            payer_contact: _,
            is_subscriber_detached,
            moved_seats,
            attendees: _,
            customer: _,
            ended_consents: _,
        } = self;
        Self {
            taken_by,
            package,
            is_subscription_ended,
            is_subscriber_detached,
            moved_seats,
            ..Self::default()
        }
    }
}

impl Reader<'_> {
    /// Returns an order's further fields, or their defaults.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn order_supplement(&self, id: OrderId) -> Result<OrderSupplement, FatalError> {
        let mut supplement = self.stored_supplement(id)?;
        if let Some(customer) = supplement.customer
            && let Some(customer) = self.customer(customer)?
            && self.stored_order(id)?.is_none_or(|order| customer.owns(&order.buyer))
        {
            supplement.contact = customer.contact;
        }
        Ok(supplement)
    }
}
