//! The provider-independent content of a pass.

use jiff::ZonedDateTime;
use ring::digest::{SHA256, digest};
use serde::Serialize;

/// A snapshot of a ticket. Its only personal name is the [attendee's](Self::attendee).
#[derive(Clone, Serialize)]
pub struct Pass {
    /// Stable id across updates, made of ASCII alphanumerics, `_` and `-`.
    pub id: String,
    /// Language of the texts, as a BCP 47 tag.
    pub language: String,
    /// The performance.
    pub occasion: PassPerformance,
    /// Content of the QR code scanned at the door. A pass without one is void.
    pub code: Option<String>,
    /// States that the ticket is valid, or why it is not.
    pub status: PassField,
    /// The section, or the general admission area.
    pub section: Option<PassField>,
    /// The row. `None` for general admission.
    pub row: Option<PassField>,
    /// The seat. `None` for general admission.
    pub seat: Option<PassField>,
    /// The attendee's name, which precedes the notes. `None` is left out of the fingerprint.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub attendee: Option<PassField>,
    /// Fields on the back of the pass.
    pub notes: Vec<PassField>,
    /// Label of the start time.
    pub start_label: String,
    /// Label of the venue.
    pub venue_label: String,
    /// Notification shown when the start changes, with `%@` as the placeholder for the time.
    pub moved: String,
}

/// Performance data shared by all of its passes, in every language.
#[derive(Clone, Serialize)]
pub struct PassPerformance {
    /// The performance's id.
    pub id: String,
    /// Name of the seller.
    pub seller: String,
    /// The background as red, green and blue, dark enough for white text. `None` means the default, and is left out of
    /// the fingerprint.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub color: Option<[u8; 3]>,
    /// The event's title.
    pub title: String,
    /// Hall and venue.
    pub venue: String,
    /// The venue's postal address.
    pub address: String,
    /// Start time, in the venue's time zone.
    pub starts_at: ZonedDateTime,
    /// Door opening time, in the venue's time zone.
    pub doors_at: Option<ZonedDateTime>,
    /// Time at which wallets archive the passes.
    pub expires_at: ZonedDateTime,
}

impl PassPerformance {
    pub(crate) fn background(&self) -> [u8; 3] {
        self.color.unwrap_or([0x9c, 0x1c, 0x3c])
    }
}

/// A labeled value.
#[derive(Clone, Serialize)]
pub struct PassField {
    /// Such as "Row".
    pub label: String,
    /// Such as "M".
    pub value: String,
}

impl Pass {
    /// Returns a hash that changes with any content of the pass, without revealing the code.
    #[must_use]
    pub fn fingerprint(&self) -> u64 {
        // Serializing strings and times cannot fail.
        let hash = digest(&SHA256, &serde_json::to_vec(self).unwrap_or_default());
        hash.as_ref().first_chunk().copied().map_or(0, u64::from_be_bytes)
    }
}

/// Formats a local time with its UTC offset, as both wallets expect.
pub(crate) fn format_local_time(at: &ZonedDateTime) -> String {
    at.strftime("%Y-%m-%dT%H:%M:%S%:z").to_string()
}
