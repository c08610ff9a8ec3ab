//! The webhooks part's commands and results from feature level 13 on; see `docs/compatibility.md`.

use marquee_ledger::AccountId;
use marquee_schema::Stored;
use serde::Deserialize;

use super::command::{Command, Outcome, Refusal};
use super::entity::EndpointId;
use crate::partition::Partition;

/// A command that the exhaustive [`Command`] lacks.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum ExtendedCommand {
    /// Records who adds an endpoint, changes its URL or rotates its secret.
    #[stored(since = 13, fields = 2)]
    WithCreator {
        /// A [`Command::Add`], [`Command::Change`] or [`Command::Roll`].
        command: Box<Command>,
        /// The acting account or API key.
        creator: AccountId,
    },
    /// Disables an endpoint and deletes its oldest deliveries, up to
    /// [`REMOVAL_BATCH_MAX`](super::command::REMOVAL_BATCH_MAX), so that removing it takes little work.
    #[stored(since = 16, fields = 2)]
    PrepareRemoval {
        /// The endpoint's owner.
        account: AccountId,
        /// The endpoint that is about to be removed.
        id: EndpointId,
    },
}

impl ExtendedCommand {
    pub(crate) fn partition(&self) -> Partition {
        match self {
            Self::WithCreator { command, .. } => Partition::Shard(command.shard()),
            Self::PrepareRemoval { account, .. } => Partition::Shard(account.partition()),
        }
    }

    pub(crate) const fn is_idempotent(&self) -> bool {
        match self {
            Self::WithCreator { .. } | Self::PrepareRemoval { .. } => true,
        }
    }

    /// Returns the command to submit instead if the group's feature level is too low for this one.
    pub(crate) fn fallback(&self) -> Option<Command> {
        match self {
            Self::WithCreator { command, .. } => Some(Command::clone(command)),
            Self::PrepareRemoval { .. } => None,
        }
    }
}

/// The result of a successful [`ExtendedCommand`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum ExtendedOutcome {
    /// An outcome that a [`Command`] can have, too.
    #[stored(since = 13)]
    Base(Outcome),
}

/// The reason why an [`ExtendedCommand`] was refused. A refused command changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum ExtendedRefusal {
    /// A refusal that a [`Command`] can get, too.
    #[error(transparent)]
    #[stored(since = 13)]
    Base(Refusal),
    /// A creator was given for a command that creates nothing.
    #[error("only a new endpoint can have a creator")]
    #[stored(since = 13)]
    UnexpectedCreator,
}

marquee_schema::extends!(ExtendedOutcome: Outcome, ExtendedRefusal: Refusal);

/// The result of an [`ExtendedCommand`].
pub type ExtendedResult = Result<ExtendedOutcome, ExtendedRefusal>;

/// More fields of an [`Endpoint`](super::Endpoint).
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 13, fields = 1)]
pub struct EndpointExtension {
    /// The account or API key that added the endpoint, or `None` if it is unknown.
    pub creator: Option<AccountId>,
    /// The account or API key that last changed the URL.
    #[stored(since = 13)]
    #[serde(default)]
    pub url_changed_by: Option<AccountId>,
    /// The account or API key that last rotated the secret, and so has seen it.
    #[stored(since = 13)]
    #[serde(default)]
    pub rotated_by: Option<AccountId>,
}
