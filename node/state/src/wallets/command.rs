//! Wallet commands and their results.

use marquee_schema::Stored;
use serde::Deserialize;

use super::entity::RegistrationKey;

/// The maximum number of Apple devices that can register for one pass.
pub const DEVICES_MAX: usize = 10;

/// A wallet command. All are idempotent, and skip registrations that do not exist.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Command {
    /// Registers a pass on a device, or renews the registration.
    #[stored(since = 7, fields = 2)]
    Register {
        /// The pass and device.
        key: RegistrationKey,
        /// The device's push token, which replaces any previous one.
        push_token: String,
    },
    /// Deletes registrations, which stops their updates.
    #[stored(since = 7)]
    Unregister(Vec<RegistrationKey>),
    /// Records a fingerprint (hash) of each pass's current content. A pass whose fingerprint changed needs an
    /// update.
    #[stored(since = 7)]
    Revise(Vec<(RegistrationKey, u64)>),
    /// Records that Apple or Google accepted the updates for the passes with these content fingerprints. A
    /// pass that was re-registered or revised in the meantime still needs one.
    #[stored(since = 7)]
    Settle(Vec<(RegistrationKey, u64)>),
}

/// The result of a successful command.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum Outcome {
    /// A new registration was created.
    #[stored(since = 7)]
    Created,
    /// The command was applied without creating a registration.
    #[stored(since = 7)]
    Noted,
}

/// The reason why a command was refused. A refused command changes nothing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// The pass has reached its device limit. Retry after another device unregisters.
    #[error("a pass is updated on at most {DEVICES_MAX} devices")]
    #[stored(since = 7)]
    TooManyDevices,
}
