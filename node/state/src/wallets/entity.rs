//! Wallet passes and their device registrations.

use std::fmt;

use marquee_ledger::{PerformanceId, TicketId};
use marquee_schema::Stored;
use serde::Deserialize;

/// Marks the `serial` of a series pass. No ticket is transferred often enough to reach it.
const SUBSCRIPTION_FLAG: u32 = 1 << 31;

/// Identifies one holder's pass for a ticket, written as `tkt_…-0-en`. After a transfer, the new holder gets
/// a different pass.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 3)]
pub struct PassId {
    /// The ticket.
    pub ticket: TicketId,
    /// The ticket's serial number when the pass was issued. See [`Self::for_subscription`] for a series pass.
    pub serial: u32,
    /// The language of the pass and all its updates, as a BCP 47 tag.
    pub language: String,
}

impl PassId {
    /// Returns the id of the pass for a seat in a series, given the seat's first ticket. The serial is a digest of the
    /// barcode, so the pass survives the transfer of one ticket, and becomes void when the buyer changes.
    #[must_use]
    pub fn for_subscription(ticket: TicketId, barcode: &str, language: &str) -> Self {
        let [a, b, c, d, ..] = blake3::derive_key("marquee 2027 series pass", barcode.as_bytes());
        Self {
            ticket,
            serial: SUBSCRIPTION_FLAG | u32::from_be_bytes([a, b, c, d]),
            language: language.to_owned(),
        }
    }

    /// Returns whether the pass admits to a whole series.
    #[must_use]
    pub const fn is_for_subscription(&self) -> bool {
        self.serial & SUBSCRIPTION_FLAG != 0
    }

    /// Parses the `Display` format.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let (ticket, rest) = text.split_once('-')?;
        let (serial, language) = rest.split_once('-')?;
        Some(Self {
            ticket: ticket.parse().ok()?,
            serial: serial.parse().ok()?,
            language: language.to_owned(),
        })
    }
}

impl fmt::Display for PassId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}-{}", self.ticket, self.serial, self.language)
    }
}

/// The target that is notified when a pass changes.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Device {
    /// An Apple phone or watch, identified by its non-empty device library identifier.
    #[stored(since = 7)]
    Apple(String),
    /// Google Wallet, which tracks the devices itself.
    #[stored(since = 7)]
    Google,
}

/// The unique key of a registration.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 3)]
pub struct RegistrationKey {
    /// The ticket's performance, used to find the passes to update.
    pub performance: PerformanceId,
    /// The pass.
    pub pass: PassId,
    /// The device that holds the pass.
    pub device: Device,
}

/// A pass on a device.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 5)]
pub struct Registration {
    /// The pass and device.
    pub key: RegistrationKey,
    /// The device's token for Apple's push service; empty for Google.
    pub push_token: String,
    /// The fingerprint of the pass's content at its last revision. Initially `None`, because the content may
    /// have changed since the device downloaded it.
    pub fingerprint: Option<u64>,
    /// The log index of the last registration or revision. Phones request the passes newer than the last
    /// revision they saw.
    pub revision: u64,
    /// Whether Apple or Google has accepted the update for the current revision.
    pub is_settled: bool,
}
