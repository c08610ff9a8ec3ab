//! What can be asked of the webhooks, and what they answer.

use marquee_ledger::AccountId;
use marquee_schema::Stored;
use serde::Deserialize;

use super::entity::{Attempt, DeliveryId, Endpoint, EndpointId, Happening, Kinds, Secret, State};
use super::tables::Place;

/// How many endpoints an account has at the most.
pub const ENDPOINTS_MAX: usize = 10;
/// The longest address, in bytes.
pub const URL_BYTES_MAX: usize = 500;
/// The most things that one command tells, settles or has sent again.
pub const AT_ONCE_MAX: usize = 1_000;
/// How many deliveries are kept for an endpoint: the oldest go first.
pub const KEPT_MAX: u32 = 50_000;
/// How many attempts a delivery remembers.
pub const ATTEMPTS_KEPT: usize = 8;
/// How much is kept of what an answer says, in bytes.
pub const SAID_BYTES_MAX: usize = 300;

/// What is asked. All of it may be repeated.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Command {
    /// Adds an endpoint. One that is known stays as it is.
    #[stored(since = 6, fields = 5)]
    Add {
        /// Whose.
        account: AccountId,
        /// Its id, made by who adds it.
        id: EndpointId,
        /// Where it is: at most [`URL_BYTES_MAX`].
        url: String,
        /// What it hears of.
        kinds: Kinds,
        /// What signs for it.
        secret: Secret,
    },
    /// Changes an endpoint.
    #[stored(since = 6, fields = 5)]
    Change {
        /// Whose.
        account: AccountId,
        /// Which.
        id: EndpointId,
        /// Where it is from then on.
        url: Option<String>,
        /// What it hears of from then on.
        kinds: Option<Kinds>,
        /// Whether anything is sent there.
        is_on: Option<bool>,
    },
    /// Gives an endpoint another secret. That of before signs as well for a day.
    #[stored(since = 6, fields = 3)]
    Roll {
        /// Whose.
        account: AccountId,
        /// Which.
        id: EndpointId,
        /// What signs for it from then on.
        secret: Secret,
    },
    /// Removes an endpoint with its deliveries.
    #[stored(since = 6, fields = 2)]
    Remove {
        /// Whose.
        account: AccountId,
        /// Which.
        id: EndpointId,
    },
    /// Removes all endpoints of an account.
    #[stored(since = 6, fields = 1)]
    Forget {
        /// Which account.
        account: AccountId,
    },
    /// Tells an account's endpoints what happened. What was told before stays as it is.
    #[stored(since = 6, fields = 2)]
    Tell {
        /// Which account.
        account: AccountId,
        /// At most [`AT_ONCE_MAX`].
        told: Vec<(DeliveryId, Happening)>,
    },
    /// Tells one endpoint something that is not for the others.
    #[stored(since = 6, fields = 3)]
    Try {
        /// Whose.
        account: AccountId,
        /// Which.
        id: EndpointId,
        /// What.
        told: (DeliveryId, Happening),
    },
    /// Has a delivery sent again.
    #[stored(since = 6, fields = 3)]
    Replay {
        /// Whose.
        account: AccountId,
        /// To which endpoint.
        id: EndpointId,
        /// Which.
        delivery: DeliveryId,
    },
    /// Has sent again what was told after a place in the log, some at a time.
    #[stored(since = 6, fields = 3)]
    ReplayAfter {
        /// Whose.
        account: AccountId,
        /// To which endpoint.
        id: EndpointId,
        /// The place.
        after: Place,
    },
    /// Notes what came of attempts.
    #[stored(since = 6, fields = 2)]
    Settle {
        /// Of which shard.
        shard: u32,
        /// At most [`AT_ONCE_MAX`].
        results: Vec<Settled>,
    },
}

/// What came of an attempt.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 7)]
pub struct Settled {
    /// Whose endpoint it was.
    pub account: AccountId,
    /// Which.
    pub endpoint: EndpointId,
    /// What was to be delivered.
    pub delivery: DeliveryId,
    /// Since when it was tried: it may have been asked for again meanwhile.
    pub tried_ms: u64,
    /// The attempt.
    pub attempt: Attempt,
    /// Where the delivery stands after it.
    pub state: State,
    /// Whether the endpoint says that it is gone.
    pub is_gone: bool,
}

impl Command {
    /// The shard that it is for.
    #[must_use]
    pub const fn shard(&self) -> u32 {
        match self {
            Self::Add { account, .. }
            | Self::Change { account, .. }
            | Self::Roll { account, .. }
            | Self::Remove { account, .. }
            | Self::Forget { account }
            | Self::Tell { account, .. }
            | Self::Try { account, .. }
            | Self::Replay { account, .. }
            | Self::ReplayAfter { account, .. } => account.partition(),
            Self::Settle { shard, .. } => *shard,
        }
    }
}

/// What came of a command that was not refused.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Outcome {
    /// An endpoint as it stands.
    #[stored(since = 6)]
    Endpoint(Box<Endpoint>),
    /// Deliveries are sent again.
    #[stored(since = 6)]
    Replayed(Replayed),
    /// It is noted.
    #[stored(since = 6)]
    Noted,
}

/// Deliveries that are sent again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 2)]
pub struct Replayed {
    /// How many.
    pub count: u32,
    /// The place of the last one, if there may be more.
    pub next: Option<Place>,
}

/// Why a command was not carried out. Nothing was changed.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// There is no endpoint with this id.
    #[error("there is no such endpoint")]
    #[stored(since = 6)]
    UnknownEndpoint,
    /// There is no delivery with this id, or not any more.
    #[error("there is no such delivery; they are kept for 30 days")]
    #[stored(since = 6)]
    UnknownDelivery,
    /// The account has as many as it may.
    #[error("at most {ENDPOINTS_MAX} endpoints")]
    #[stored(since = 6)]
    TooManyEndpoints,
    /// Longer than it may be, or more than one command may name.
    #[error("an address has at most {URL_BYTES_MAX} bytes, and a command names at most {AT_ONCE_MAX} things")]
    #[stored(since = 6)]
    TooMuch,
}

/// What changed, for who sends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Change {
    /// Something waits that did not, or may be sent from now on.
    Waiting,
}
