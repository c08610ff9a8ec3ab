//! Passes, and where they are.

use std::fmt;

use marquee_ledger::{PerformanceId, TicketId};
use marquee_schema::Stored;
use serde::Deserialize;

/// A ticket in one person's hands, written `tkt_…-0-en`. The next holder's pass is another one.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 3)]
pub struct PassId {
    /// The ticket.
    pub ticket: TicketId,
    /// The ticket's serial when the pass was given out.
    pub serial: u32,
    /// The language that the pass keeps through its updates, as a BCP 47 tag.
    pub language: String,
}

impl PassId {
    /// Reads what `Display` writes.
    #[must_use]
    pub fn read(text: &str) -> Option<Self> {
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

/// Who is told when a pass changes.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Device {
    /// A phone or watch, by the identifier of its library of passes, which is not empty.
    #[stored(since = 7)]
    Apple(String),
    /// Google, which knows the phones itself.
    #[stored(since = 7)]
    Google,
}

/// What tells registrations apart.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 3)]
pub struct RegistrationKey {
    /// The ticket's performance, by which updates find it.
    pub performance: PerformanceId,
    /// The pass.
    pub pass: PassId,
    /// Where the pass is.
    pub device: Device,
}

/// A pass on a device.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 5)]
pub struct Registration {
    /// Which pass, and where.
    pub key: RegistrationKey,
    /// The device's address at Apple's push service; empty for Google.
    pub push_token: String,
    /// Of what the pass showed at its last revision. None at first: it may have changed on its way to the device.
    pub fingerprint: Option<u64>,
    /// The index of the entry that registered or revised it last. Phones ask for what is beyond the last that they saw.
    pub revision: u64,
    /// Whether the provider has taken that revision.
    pub is_settled: bool,
}
