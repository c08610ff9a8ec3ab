//! A customer's phone number, postal address and staff note. Requires feature level 21.
//!
//! They are stored with a [customer](crate::customers). Below feature level 22, orders, renewals and reservations have
//! copies, which a reader [merges](ContactDetails::merge). Only staff and imports set them.

use marquee_schema::Stored;
use serde::Deserialize;

/// Maximum length of a phone number, in characters.
pub const MAX_PHONE_CHARS: usize = 50;
/// Maximum length of a postal address, in characters.
pub const MAX_ADDRESS_CHARS: usize = 300;
/// Maximum length of a staff note, in characters.
pub const MAX_NOTE_CHARS: usize = 1_000;

/// Details as staff enter them. `None` keeps the known value, and an empty text clears it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 21, fields = 3)]
pub struct ContactInput {
    /// One line, in any notation.
    pub phone: Option<String>,
    /// The postal address, which may have several lines.
    pub address: Option<String>,
    /// A note that buyers never see.
    pub note: Option<String>,
}

/// The stored details. Each field has its own time, so that a new phone number does not hide an older postal address.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 21, fields = 3)]
pub struct ContactDetails {
    /// See [`ContactInput::phone`].
    pub phone: ContactField,
    /// See [`ContactInput::address`].
    pub address: ContactField,
    /// See [`ContactInput::note`].
    pub note: ContactField,
}

/// One of the [`ContactDetails`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 21, fields = 2)]
pub struct ContactField {
    /// Empty if the field was cleared or never set.
    pub text: String,
    /// Time of entry in Unix milliseconds, or 0 if the field was never set.
    pub entered_at_ms: u64,
}

/// The reason why contact details cannot be stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum InvalidContact {
    /// See [`MAX_PHONE_CHARS`].
    #[error("a phone number must be one line of at most 50 characters")]
    #[stored(since = 21)]
    Phone,
    /// See [`MAX_ADDRESS_CHARS`].
    #[error("a postal address must be plain text of at most 300 characters")]
    #[stored(since = 21)]
    Address,
    /// See [`MAX_NOTE_CHARS`].
    #[error("a staff note must be plain text of at most 1000 characters")]
    #[stored(since = 21)]
    Note,
    /// Nobody could find or erase the details.
    #[error("contact details need a customer with a name or an e-mail address")]
    #[stored(since = 21)]
    NoCustomer,
}

impl ContactInput {
    /// Trims the texts, and converts a form's line breaks.
    #[must_use]
    pub fn new(phone: Option<&str>, address: Option<&str>, note: Option<&str>) -> Self {
        let [phone, address, note] =
            [phone, address, note].map(|text| text.map(|text| text.trim().replace("\r\n", "\n")));
        Self { phone, address, note }
    }

    /// Like [`new`](Self::new), for a source in which an empty text means "unknown", such as a file.
    #[must_use]
    pub fn filled(phone: &str, address: &str, note: &str) -> Self {
        let [phone, address, note] =
            [phone, address, note].map(|text| Some(text).filter(|text| !text.trim().is_empty()));
        Self::new(phone, address, note)
    }

    /// Returns whether the input changes nothing.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Checks the lengths and characters.
    ///
    /// # Errors
    /// Names the first invalid field.
    pub fn check(&self) -> Result<(), InvalidContact> {
        let fields = [
            (&self.phone, MAX_PHONE_CHARS, "", InvalidContact::Phone),
            (&self.address, MAX_ADDRESS_CHARS, "\n\t", InvalidContact::Address),
            (&self.note, MAX_NOTE_CHARS, "\n\t", InvalidContact::Note),
        ];
        for (text, max_chars, allowed, error) in fields {
            let text = text.as_deref().unwrap_or_default();
            if text.chars().count() > max_chars
                || text.chars().any(|c| c.is_control() && !allowed.contains(c))
            {
                return Err(error);
            }
        }
        Ok(())
    }
}

impl ContactDetails {
    /// The default, for constant functions.
    pub(crate) const EMPTY: Self =
        Self { phone: ContactField::UNSET, address: ContactField::UNSET, note: ContactField::UNSET };

    /// Returns whether there is no text to show.
    #[must_use]
    pub fn is_blank(&self) -> bool {
        self.texts().iter().all(|text| text.is_empty())
    }

    /// Returns the phone number, the postal address and the note.
    #[must_use]
    pub fn texts(&self) -> [&str; 3] {
        [&self.phone.text, &self.address.text, &self.note.text]
    }

    /// Keeps the newer entry of each field. At equal times, `other` wins.
    pub fn merge(&mut self, other: &Self) {
        for (own, other) in self.fields_mut().into_iter().zip([&other.phone, &other.address, &other.note]) {
            if other.entered_at_ms >= own.entered_at_ms {
                own.clone_from(other);
            }
        }
    }

    /// Returns the details with the newer entries of `other`, or `None` if that has none.
    pub(crate) fn updated_by(&self, other: &Self) -> Option<Self> {
        let mut updated = other.clone();
        updated.merge(self);
        (updated != *self).then_some(updated)
    }

    /// Returns the time of the latest entry in Unix milliseconds, or `None` if there is none.
    pub(crate) fn last_entered_ms(&self) -> Option<u64> {
        let times = [&self.phone, &self.address, &self.note].map(|field| field.entered_at_ms);
        times.into_iter().max().filter(|at_ms| *at_ms > 0)
    }

    /// Replaces the fields that `input` has.
    pub(crate) fn enter(&mut self, input: &ContactInput, at_ms: u64) {
        for (field, text) in self.fields_mut().into_iter().zip([&input.phone, &input.address, &input.note]) {
            if let Some(text) = text {
                *field = ContactField { text: text.clone(), entered_at_ms: at_ms.max(1) };
            }
        }
    }

    const fn fields_mut(&mut self) -> [&mut ContactField; 3] {
        let Self { phone, address, note } = self;
        [phone, address, note]
    }
}

impl ContactField {
    const UNSET: Self = Self { text: String::new(), entered_at_ms: 0 };
}
