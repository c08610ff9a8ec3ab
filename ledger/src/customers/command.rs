//! The commands that change customers, and their results.

use marquee_schema::Stored;
use serde::Deserialize;

use super::Customer;
use crate::command::Secret;
use crate::customers::contact::ContactInput;
use crate::customers::contact_records::CustomerRecord;
use crate::ids::{AccountId, CustomerId, OrderId, OrganizationId};

/// Arguments of [`Command::Customer`](crate::Command::Customer).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 22, fields = 4)]
pub struct CustomerCommand {
    /// The organization that acts. Another seller's customer is rejected.
    pub seller: OrganizationId,
    /// The customer, which also selects the venue.
    pub customer: CustomerRef,
    /// The change.
    pub action: CustomerAction,
    /// Records to link first, because the ledger cannot search by e-mail address. Those without the customer's e-mail
    /// address and name are skipped. A change of the e-mail address applies to the listed orders, whatever their name.
    pub records: Vec<CustomerRecord>,
}

/// Names the customer of a command.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum CustomerRef {
    /// A customer, or one that was merged into it.
    #[stored(since = 22)]
    Id(CustomerId),
    /// The record's customer, or else the one with its e-mail address and name, which is created if necessary.
    #[stored(since = 22)]
    Record(CustomerRecord),
}

/// A change to a customer. The work is proportional to the number of its records.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum CustomerAction {
    /// Only creates the customer and links its records, for example before a sale or a merge.
    #[stored(since = 22)]
    Link,
    /// Replaces the details that the input has.
    #[stored(since = 22)]
    Correct(ContactInput),
    /// Replaces the name, also in the own records that have the old name or none. Ticket codes and links stay valid.
    #[stored(since = 22)]
    Rename(String),
    /// Stores a [pending](super::PendingEmail) e-mail address in place of any earlier one.
    #[stored(since = 22)]
    RequestEmail(EmailRequest),
    /// Deletes the pending e-mail address, if any.
    #[stored(since = 22)]
    CancelEmail,
    /// Applies the pending e-mail address like [`SetEmail`](Self::SetEmail), or counts a wrong code.
    #[stored(since = 22, fields = 2)]
    ConfirmEmail {
        /// See [`EmailRequest::link`]. A wrong one uses no attempt.
        link: Secret,
        /// See [`EmailRequest::code`].
        code: String,
    },
    /// Gives an e-mail address to the customer, their own renewals and the listed own orders, except for those of an
    /// account. It needs no code, so submit it only for an e-mail address that was confirmed at another venue.
    #[stored(since = 22, fields = 2)]
    SetEmail {
        /// The new e-mail address.
        email: String,
        /// The language for the records that have none.
        language: String,
    },
    /// Adds an e-mail address by which the customer is recognized, for a merge across venues. No record changes.
    #[stored(since = 22)]
    AddEmail(String),
    /// Takes over the records and e-mail addresses of another customer. From feature level 23, buyers and
    /// attendees with the rejected name get the chosen one. Nothing is sent.
    #[stored(since = 22, fields = 2)]
    Merge {
        /// The customer that ends.
        other: CustomerId,
        /// The fields in which its values win. They also fill the empty fields. To keep both values, correct the
        /// customer first.
        takes: Vec<CustomerField>,
    },
    /// Moves a record to this customer, with the same person's records of its purchase and subscription.
    #[stored(since = 22)]
    Move(CustomerRecord),
    /// Deletes the customer with their renewals and reservations, anonymizes their own linked orders, and unlinks the
    /// rest. The id stays erased in every history, so it need not exist. See [`CustomerCommand::erasure`].
    #[stored(since = 22, fields = 2)]
    Erase {
        /// See [`Customer::merged`]. A restore may lose the merges.
        merged: Vec<CustomerId>,
        /// See [`Erasure::invoices_before_ms`](crate::privacy::erasure::Erasure::invoices_before_ms).
        invoices_before_ms: u64,
        /// The records that staff have reviewed. The command is rejected if the customer has any other record, or an id
        /// that the command does not list. `None` checks neither.
        #[stored(since = 23)]
        #[serde(default)]
        reviewed: Option<Vec<CustomerRecord>>,
    },
    /// Gives the customer's name to the buyers and attendees of their records that have this one, which a merge at
    /// another venue has rejected.
    #[stored(since = 23)]
    ReplaceName(String),
    /// Deletes the reservation that the command names, if it is still open. Its customer keeps their other records.
    #[stored(since = 23)]
    EraseReservation,
}

/// A field that staff choose in a merge.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum CustomerField {
    /// The name.
    #[stored(since = 22)]
    Name,
    /// The current e-mail address.
    #[stored(since = 22)]
    Email,
    /// The phone number.
    #[stored(since = 22)]
    Phone,
    /// The postal address.
    #[stored(since = 22)]
    Address,
    /// The staff note.
    #[stored(since = 22)]
    Note,
}

/// A new e-mail address, with the two secrets that confirm it.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 22, fields = 4)]
pub struct EmailRequest {
    /// The caller checks its syntax.
    pub email: String,
    /// The language for the records that have none, as a BCP 47 tag.
    pub language: String,
    /// The secret of the link that is sent to the e-mail address.
    pub link: Secret,
    /// The random code that staff give to the customer. It must never be e-mailed.
    pub code: String,
}

/// Arguments of [`Command::ChangeAccountEmail`](crate::Command::ChangeAccountEmail).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 22, fields = 6)]
pub struct AccountEmailChange {
    /// The venue's number.
    pub venue: u32,
    /// The account that has confirmed or reverted a change.
    pub account: AccountId,
    /// The e-mail address to replace.
    pub old_email: String,
    /// The account's current e-mail address.
    pub new_email: String,
    /// Whether the account had confirmed the old e-mail address. A seller's only customer with that e-mail address then
    /// follows with their renewals, and so do listed renewals without a customer.
    pub was_confirmed: bool,
    /// The account's orders at the venue, and renewals that have the old e-mail address. Stale entries are skipped.
    pub records: Vec<CustomerRecord>,
}

/// The result of a command about customers. It is journaled, so it has no personal data.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum CustomerOutcome {
    /// The customer after the change.
    #[stored(since = 22)]
    Saved(CustomerId),
    /// These orders now have the new e-mail address.
    #[stored(since = 22)]
    EmailChanged(Vec<OrderId>),
    /// The code was wrong, and this many attempts remain.
    #[stored(since = 22)]
    WrongCode(u8),
    /// The customer no longer exists.
    #[stored(since = 22)]
    Erased,
}

/// The reason why a command about customers was refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum CustomerRefusal {
    /// Also returned for a record that names nobody, or whose buyer asked for erasure.
    #[error("the customer does not exist or was erased")]
    #[stored(since = 22)]
    Unknown,
    /// Customers are never shared between sellers.
    #[error("the customer belongs to another seller")]
    #[stored(since = 22)]
    OtherSeller,
    /// Each venue has its own customers.
    #[error("the customer or record belongs to another venue")]
    #[stored(since = 22)]
    OtherVenue,
    /// Both ids of a merge lead to one customer.
    #[error("a customer cannot be merged with itself")]
    #[stored(since = 22)]
    SameCustomer,
    /// See [`MAX_LISTED_RECORDS`](super::MAX_LISTED_RECORDS) and [`MAX_MERGED`](super::MAX_MERGED).
    #[error("at most 100 records can be listed, and 100 customers merged into one")]
    #[stored(since = 22)]
    TooMany,
    /// A name, e-mail address or code is empty, too long or not one line.
    #[error("a name, e-mail address or code must be one line of 1 to 512 bytes")]
    #[stored(since = 22)]
    InvalidText,
    /// The request has expired, was replaced or has no attempt left, or the link is wrong.
    #[error("no e-mail address is waiting for this confirmation")]
    #[stored(since = 22)]
    NoPendingEmail,
    /// The customer was merged, or has gained a record, since the erasure was reviewed.
    #[error("the customer's records have changed; review the erasure again")]
    #[stored(since = 23)]
    ChangedSinceReview,
}

impl CustomerCommand {
    /// Creates a command that lists no records.
    #[must_use]
    pub const fn new(seller: OrganizationId, customer: CustomerRef, action: CustomerAction) -> Self {
        Self { seller, customer, action, records: Vec::new() }
    }

    /// Creates the command that erases a customer.
    #[must_use]
    pub fn erasure(customer: &Customer, invoices_before_ms: u64) -> Self {
        let merged = customer.merged.clone();
        let action = CustomerAction::Erase { merged, invoices_before_ms, reviewed: None };
        Self::new(customer.seller, CustomerRef::Id(customer.id), action)
    }

    /// Replaces the records that an erasure is checked against. Other commands stay unchanged.
    #[must_use]
    pub fn with_review(mut self, records: Option<Vec<CustomerRecord>>) -> Self {
        if let CustomerAction::Erase { reviewed, .. } = &mut self.action {
            *reviewed = records;
        }
        self
    }

    /// Returns the venue's number.
    #[must_use]
    pub const fn venue(&self) -> u32 {
        match self.customer {
            CustomerRef::Id(id) => id.partition(),
            CustomerRef::Record(record) => record.partition(),
        }
    }
}

impl EmailRequest {
    /// Creates a request.
    #[must_use]
    pub const fn new(email: String, language: String, link: Secret, code: String) -> Self {
        Self { email, language, link, code }
    }
}

impl AccountEmailChange {
    /// Creates a change from an unconfirmed e-mail address that lists no records.
    #[must_use]
    pub const fn new(venue: u32, account: AccountId, old_email: String, new_email: String) -> Self {
        Self { venue, account, old_email, new_email, was_confirmed: false, records: Vec::new() }
    }
}
