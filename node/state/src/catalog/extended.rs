//! The catalog's commands and results from feature level 17 on; see `docs/compatibility.md`.

use std::sync::Arc;

use marquee_ledger::card_products::CardProduct;
use marquee_ledger::{AccountId, EventId, PerformanceId, VenueId};
use marquee_schema::Stored;
use serde::Deserialize;

use super::command::{Actor, Command, Outcome, Refusal};
use super::part::Catalog;
use super::publication::PreviewKey;
use super::terms::{ListChoice, RecordExtension, TermsLayer, TicketPolicy};
use crate::part::Part as _;
use crate::partition::Partition;

/// A command that the exhaustive [`Command`] lacks.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum ExtendedCommand {
    /// Replaces or deletes an event's terms. Its performances are updated by separate commands.
    #[stored(since = 17, fields = 4)]
    SetEventTerms {
        /// The caller.
        by: Actor,
        /// The event to change.
        event: EventId,
        /// The expected version of the terms; 0 if the event has none.
        version: u64,
        /// The new terms.
        layer: Option<Arc<TermsLayer>>,
    },
    /// Creates or updates a performance, and replaces its extension.
    #[stored(since = 17, fields = 2)]
    WithTerms {
        /// A `CreatePerformance` or `UpdatePerformance` with resolved terms. Other actions ignore the extension.
        command: Box<Command>,
        /// The performance's inheritance and quantity limits.
        extension: Box<RecordExtension>,
    },
    /// Applies the next batch of a [`VenueUpdate`](super::VenueUpdate). The outcome is `Updated` while work remains,
    /// and `Deleted` once the venue has no unfinished update.
    #[stored(since = 17, fields = 1)]
    ContinueVenueUpdate {
        /// The venue that was changed.
        venue: VenueId,
    },
    /// Creates or replaces a gift card or pass product. `DeletePerformance` deletes one that has no orders.
    #[stored(since = 20, fields = 4)]
    SaveCardProduct {
        /// The caller.
        by: Actor,
        /// The venue that sells and accepts the cards.
        venue: VenueId,
        /// The product to replace.
        id: Option<PerformanceId>,
        /// The new definition.
        product: Arc<CardProduct>,
    },
    /// Creates a draft with the id of an event that a rollback has lost. It is rejected if the event exists.
    #[stored(since = 20, fields = 3)]
    CreatePlaceholderEvent {
        /// The lost event.
        event: EventId,
        /// The seller of its performances.
        owner: AccountId,
        /// The secret of the draft's preview link.
        preview: PreviewKey,
    },
    /// Creates events or updates one, and replaces their notes for visitors.
    #[stored(since = 21, fields = 2)]
    WithVisitorNotes {
        /// The command that creates or updates the events. Other actions ignore the notes.
        command: Box<Command>,
        /// A note for each event, in the command's order. An empty one removes the note.
        notes: Vec<String>,
    },
    /// Like [`WithVisitorNotes`](Self::WithVisitorNotes), and replaces the events' ticket policies too.
    #[stored(since = 22, fields = 3)]
    WithTicketPolicies {
        /// The command that creates or updates the events.
        command: Box<Command>,
        /// A note for each event, or none to keep the stored notes.
        notes: Vec<String>,
        /// A policy for each event, in the command's order.
        policies: Vec<TicketPolicy>,
    },
}

impl ExtendedCommand {
    pub(crate) fn partition(&self) -> Partition {
        match self {
            Self::SetEventTerms { .. } | Self::CreatePlaceholderEvent { .. } => Partition::Venue(0),
            Self::WithTerms { command, .. }
            | Self::WithVisitorNotes { command, .. }
            | Self::WithTicketPolicies { command, .. } => Catalog::partition(command),
            Self::SaveCardProduct { venue, .. } | Self::ContinueVenueUpdate { venue } => {
                Partition::Venue(venue.partition())
            }
        }
    }

    pub(crate) const fn is_idempotent(&self) -> bool {
        match self {
            Self::SetEventTerms { .. }
            | Self::SaveCardProduct { .. }
            | Self::WithTerms { .. }
            | Self::WithTicketPolicies { .. }
            | Self::WithVisitorNotes { .. } => false,
            Self::ContinueVenueUpdate { .. } | Self::CreatePlaceholderEvent { .. } => true,
        }
    }

    /// Below level 17, a performance gets the resolved terms as its own, unless it would lose a limit, a note or a chosen list.
    /// Below level 21, no event has a note to remove.
    pub(crate) fn fallback(&self) -> Option<Command> {
        if let Self::WithVisitorNotes { command, notes } = self {
            return notes.iter().all(String::is_empty).then(|| Command::clone(command));
        }
        let Self::WithTerms { command, extension } = self else { return None };
        let choice = extension.inheritance.as_ref().map(|inheritance| inheritance.price_list);
        (extension.limits.is_empty()
            && extension.donation_note.is_empty()
            && !matches!(choice, Some(ListChoice::List(_))))
        .then(|| Command::clone(command))
    }
}

/// The result of a successful [`ExtendedCommand`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum ExtendedOutcome {
    /// An outcome that a [`Command`] can have, too.
    #[stored(since = 17)]
    Base(Outcome),
}

/// The reason why an [`ExtendedCommand`] was refused. A refused command changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum ExtendedRefusal {
    /// A refusal that a [`Command`] can get, too.
    #[error(transparent)]
    #[stored(since = 17)]
    Base(Refusal),
}

marquee_schema::extends!(ExtendedOutcome: Outcome, ExtendedRefusal: Refusal);

/// The result of an [`ExtendedCommand`].
pub type ExtendedResult = Result<ExtendedOutcome, ExtendedRefusal>;
