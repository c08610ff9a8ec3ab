//! One record for each customer of a seller at a venue. Requires feature level 22.
//!
//! The [`Customer`] is the only row that has a person's phone number, postal address and note. Orders, renewals and
//! reservations store its id, and keep their own name and e-mail address, which decide delivery and access.
//! **Belonging to a customer grants no access to tickets.**
//!
//! Entering details, importing a subscriber or a [`CustomerCommand`] creates a customer, and the removal of its last
//! link deletes it. A plain online purchase reads and writes none of these rows. [`Reader::customer_of`] decides whom a
//! record belongs to.
//!
//! Records from below feature level 22 have *copies* of their [details](crate::customers::contact). Linking such a
//! record moves its copy to the customer. An event whose seller is not recorded yet still gets copies.
//!
//! [`Reader::customer_of`]: crate::store::read::Reader::customer_of

mod command;
pub mod contact;
pub mod contact_records;
pub(crate) mod identity;
pub mod marketing;
mod payers;
mod queries;
pub(crate) mod rows;
pub(crate) mod rules;

use marquee_schema::Stored;
use serde::Deserialize;

pub use self::command::{
    AccountEmailChange, CustomerAction, CustomerCommand, CustomerField, CustomerOutcome, CustomerRef,
    CustomerRefusal, EmailRequest,
};
pub use self::identity::{RecordPerson, fold_text, is_same_text};
pub(crate) use self::queries::sole_users_of;
use crate::command::Secret;
use crate::customers::contact::{ContactDetails, ContactInput};
use crate::ids::{CustomerId, ImportId, OrderId, OrganizationId};
use crate::imports::MAX_TEXT_BYTES;
use crate::orders::order::Buyer;

/// Maximum number of records in one command. A longer list is rejected.
pub const MAX_LISTED_RECORDS: usize = 100;
/// Maximum number of customers that can be merged into one, and of a customer's other e-mail addresses.
pub const MAX_MERGED: usize = 100;
/// An e-mail address under more names than this is a placeholder or an agency's, and no longer suggests that its users
/// belong together. It also bounds the namesakes without an e-mail address that an import compares.
pub const MAX_SHARING: usize = 10;
/// The number of codes that can be tried for a pending e-mail address.
pub(crate) const EMAIL_CODE_ATTEMPTS: u8 = 5;
/// How long a pending e-mail address can be confirmed, in milliseconds: one week.
pub const EMAIL_CODE_MS: u64 = 7 * 24 * 3_600_000;

/// A person as one seller knows them at one venue.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 22, fields = 12)]
pub struct Customer {
    /// Unique id of the customer. Its owner field is the venue's number.
    pub id: CustomerId,
    /// The only organization that may see the customer.
    pub seller: OrganizationId,
    /// May be empty.
    pub name: String,
    /// The current e-mail address. May be empty.
    pub email: String,
    /// Earlier e-mail addresses that records still have, and those of merged customers.
    pub other_emails: Vec<String>,
    /// See [`Buyer::language`].
    pub language: String,
    /// The phone number, postal address and note.
    pub contact: ContactDetails,
    /// The ids that now lead to this customer.
    pub merged: Vec<CustomerId>,
    pub(crate) pending_email: Option<PendingEmail>,
    /// The import that created a customer without an e-mail address. Its later rows can join them.
    pub(crate) import: Option<ImportId>,
    /// Unix milliseconds, or 0 if the name was never changed.
    pub(crate) renamed_at_ms: u64,
    /// Unix milliseconds, or 0 if the e-mail address was never changed.
    pub(crate) email_changed_at_ms: u64,
}

/// An e-mail address that staff have entered. It is not used until its owner enters the code.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 22, fields = 4)]
pub struct PendingEmail {
    /// The e-mail address and its secrets.
    pub request: EmailRequest,
    /// Unix milliseconds.
    pub expires_at_ms: u64,
    /// At least 1, because the last wrong code deletes the request.
    pub attempts_left: u8,
    /// The orders that get the e-mail address, each with the rest of its purchase.
    pub orders: Vec<OrderId>,
}

/// A change to a customer that is not adopted from another history, so that staff must repeat it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum CustomerChange {
    /// The name was corrected.
    #[stored(since = 22)]
    Name,
    /// The e-mail address was replaced.
    #[stored(since = 22)]
    Email,
    /// The customer was merged into this one.
    #[stored(since = 22)]
    Merged(CustomerId),
    /// The customer was erased.
    #[stored(since = 22)]
    Erased,
}

impl Customer {
    /// Returns the current e-mail address, if any, and then the others.
    pub fn emails(&self) -> impl Iterator<Item = &str> {
        let all = std::iter::once(&self.email).chain(&self.other_emails);
        all.map(String::as_str).filter(|email| !email.is_empty())
    }

    /// Returns whether a record of this customer is their *own*: its buyer has their name, one of their e-mail
    /// addresses, or no e-mail address. Any other record has another payer.
    #[must_use]
    pub fn owns(&self, buyer: &Buyer) -> bool {
        buyer.email.is_empty()
            || self.has_email(&buyer.email)
            || (!self.name.is_empty() && self.has_name(&buyer.name))
    }

    /// Returns the e-mail address that can still be confirmed at `now_ms`.
    #[must_use]
    pub fn pending_email(&self, now_ms: u64) -> Option<&PendingEmail> {
        self.pending_email.as_ref().filter(|pending| now_ms < pending.expires_at_ms)
    }

    /// Like [`pending_email`](Self::pending_email), for the holder of the e-mailed link.
    #[must_use]
    pub fn pending_email_for(&self, link: Secret, now_ms: u64) -> Option<&PendingEmail> {
        self.pending_email(now_ms).filter(|pending| pending.request.link == link)
    }

    pub(crate) fn new(id: CustomerId, seller: OrganizationId, buyer: &Buyer) -> Self {
        Self {
            id,
            seller,
            name: buyer.name.clone(),
            email: buyer.email.clone(),
            other_emails: Vec::new(),
            language: buyer.language.clone(),
            contact: ContactDetails::default(),
            merged: Vec::new(),
            pending_email: None,
            import: None,
            renamed_at_ms: 0,
            email_changed_at_ms: 0,
        }
    }

    pub(crate) fn has_name(&self, name: &str) -> bool {
        is_same_text(&self.name, name)
    }

    pub(crate) fn has_email(&self, email: &str) -> bool {
        self.emails().any(|own| is_same_text(own, email))
    }

    /// Fills in the fields that a sale leaves empty, unless it names another person.
    pub(crate) fn complete(&self, buyer: &mut Buyer) {
        if buyer.name.is_empty() {
            buyer.name.clone_from(&self.name);
        }
        if buyer.email.is_empty() && self.has_name(&buyer.name) {
            buyer.email.clone_from(&self.email);
            if buyer.language.is_empty() {
                buyer.language.clone_from(&self.language);
            }
        }
    }

    /// Returns `payer` if that is the customer, and otherwise the customer as a buyer without an account.
    pub(crate) fn as_buyer(&self, payer: Buyer) -> Buyer {
        if self.owns(&payer) {
            return payer;
        }
        let mut buyer = Buyer::default();
        self.complete(&mut buyer);
        buyer
    }

    /// Replaces the list of other e-mail addresses with the distinct ones of `emails`, up to [`MAX_MERGED`].
    pub(crate) fn set_other_emails(&mut self, emails: Vec<String>) {
        self.other_emails.clear();
        for email in emails {
            if !email.is_empty() && !self.has_email(&email) && self.other_emails.len() < MAX_MERGED {
                self.other_emails.push(email);
            }
        }
    }

    /// Returns the time of the creation or of the latest entry of details, in Unix milliseconds.
    pub(crate) fn last_entered_ms(&self) -> u64 {
        self.contact.last_entered_ms().unwrap_or(0).max(self.id.millis())
    }

    /// Checks the sizes of a customer that comes from another history.
    pub(crate) fn is_valid(&self) -> bool {
        let [phone, address, note] = self.contact.texts();
        ContactInput::filled(phone, address, note).check().is_ok()
            && self.other_emails.len().max(self.merged.len()) <= MAX_MERGED
            && self.emails().chain([&*self.name, &*self.language]).all(|text| text.len() <= MAX_TEXT_BYTES)
    }
}

impl CustomerChange {
    /// Returns the name in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Name => "name",
            Self::Email => "email",
            Self::Merged(_) => "merged",
            Self::Erased => "erased",
        }
    }
}
