//! What can be asked about registrations.

use marquee_schema::Stored;
use serde::Deserialize;

use super::entity::RegistrationKey;

/// On how many of Apple's devices one pass is updated; a further one is refused.
pub const DEVICES_MAX: usize = 10;

/// Every command may be repeated. Registrations that are not there are passed over.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Command {
    /// A device has a pass, or has it anew.
    #[stored(since = 7, fields = 2)]
    Register {
        /// Which, and where.
        key: RegistrationKey,
        /// Replaces the one before.
        push_token: String,
    },
    /// These get no more updates.
    #[stored(since = 7)]
    Unregister(Vec<RegistrationKey>),
    /// These passes have these fingerprints, and are owed an update.
    #[stored(since = 7)]
    Revise(Vec<(RegistrationKey, u64)>),
    /// The updates to these fingerprints were taken. What was registered or revised meanwhile stays owed.
    #[stored(since = 7)]
    Settle(Vec<(RegistrationKey, u64)>),
}

/// What came of a command that was not refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum Outcome {
    /// The registration was not there before.
    #[stored(since = 7)]
    Created,
    /// Anything else.
    #[stored(since = 7)]
    Noted,
}

/// Why a command was not carried out. A refusal touches nothing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// Trying again helps once another device has let the pass go.
    #[error("a pass is updated on at most {DEVICES_MAX} devices")]
    #[stored(since = 7)]
    TooManyDevices,
}
