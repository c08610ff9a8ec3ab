//! Catalog commands and their results.

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_ledger::box_office::OfficeCommand;
use marquee_ledger::catalog::capacity::{AreaChange, CapacityChange};
use marquee_ledger::catalog::terms::RefundPolicy;
use marquee_ledger::door::{AdmissionRules, DoorCommand};
use marquee_ledger::gift_cards::products::CardProduct;
use marquee_ledger::{AccountId, Currency, EventId, HallId, PerformanceId, VenueId};
use marquee_replication::Level;
use marquee_schema::Stored;
use serde::Deserialize;

use super::entity::{
    Aid, Event, EventDetails, Format, Hall, HoldTimeouts, Performance, Schedule, Venue, VenueDetails,
};
use super::images::{IMAGES_MAX, ImageEdit, ImageOwner};
use super::migration::CatalogMigrationStep;
use super::publication::{PROMOTED_EVENTS_MAX, PreviewKey, PublicationAction};
use super::rules::RuleChange;
use super::seat_map::SeatMap;
use super::terms::{RecordSupplement, TermsLayer, TicketPolicy};
use crate::quoted::QuotedText;
use crate::reviews::RatingSummary;

/// A change to the catalog.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[expect(clippy::large_enum_variant, reason = "most commands are actions")]
pub enum Command {
    /// Applies an action.
    #[stored(since = 0)]
    Act(ActionRequest),
    /// Replaces or deletes an event's terms. Its performances are updated by separate commands.
    #[stored(since = 17, fields = 4, prefixed)]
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
    /// Creates or updates a performance, and replaces its supplement.
    #[stored(since = 17, fields = 2, prefixed)]
    WithTerms {
        /// A `CreatePerformance` or `UpdatePerformance` with resolved terms. Other actions ignore the supplement.
        command: Box<ActionRequest>,
        /// The performance's inheritance and quantity limits.
        #[serde(rename = "extension")]
        supplement: Box<RecordSupplement>,
    },
    /// Applies the next batch of a `VenueUpdate`. The outcome is `Updated` while work remains,
    /// and `Deleted` once the venue has no unfinished update.
    #[stored(since = 17, fields = 1, prefixed)]
    ContinueVenueUpdate {
        /// The venue that was changed.
        venue: VenueId,
    },
    /// Creates or replaces a gift card or pass product. `DeletePerformance` deletes one that has no orders.
    #[stored(since = 20, fields = 4, prefixed)]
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
    #[stored(since = 20, fields = 3, prefixed)]
    CreatePlaceholderEvent {
        /// The lost event.
        event: EventId,
        /// The seller of its performances.
        owner: AccountId,
        /// The secret of the draft's preview link.
        preview: PreviewKey,
    },
    /// Creates events or updates one, and replaces their notes for visitors.
    #[stored(since = 21, fields = 2, prefixed)]
    WithVisitorNotes {
        /// The command that creates or updates the events. Other actions ignore the notes.
        command: Box<ActionRequest>,
        /// A note for each event, in the command's order. An empty one removes the note.
        notes: Vec<String>,
    },
    /// Like [`WithVisitorNotes`](Self::WithVisitorNotes), and replaces the events' ticket policies too.
    #[stored(since = 22, fields = 3, prefixed)]
    WithTicketPolicies {
        /// The command that creates or updates the events.
        command: Box<ActionRequest>,
        /// A note for each event, or none to keep the stored notes.
        notes: Vec<String>,
        /// A policy for each event, in the command's order.
        policies: Vec<TicketPolicy>,
    },
    /// Creates a performance like [`WithTerms`](Self::WithTerms), together with its capacity and admission rules.
    #[stored(since = 23, fields = 3, prefixed)]
    WithSetup {
        /// A `CreatePerformance` with resolved terms. Other actions ignore the supplement and the setup.
        command: Box<ActionRequest>,
        /// The performance's inheritance and quantity limits.
        supplement: Box<RecordSupplement>,
        /// If the ledger rejects it, no performance is created.
        setup: Box<PerformanceSetup>,
    },
}

/// The settings of a performance that only the ledger stores. The default keeps those of the hall and the venue.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 23, fields = 3)]
pub struct PerformanceSetup {
    /// The seat map version to which the area indices refer.
    pub seat_map_version: u32,
    /// The areas with their own capacity or withheld tickets.
    pub areas: Vec<AreaChange>,
    /// The performance's own admission rules.
    pub admission: Option<AdmissionRules>,
}

impl PerformanceSetup {
    /// Describes the numbers of some areas, without admission rules.
    #[must_use]
    pub const fn for_areas(seat_map_version: u32, areas: Vec<AreaChange>) -> Self {
        Self { seat_map_version, areas, admission: None }
    }

    /// Returns whether it changes nothing.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.areas.is_empty() && self.admission.is_none()
    }

    /// Returns the ledger commands that give a performance these settings.
    #[must_use]
    pub fn to_commands(&self, id: PerformanceId) -> Vec<marquee_ledger::Command> {
        let mut commands = Vec::new();
        if !self.areas.is_empty() {
            let change = CapacityChange::new(id, self.seat_map_version, self.areas.clone());
            commands.push(marquee_ledger::Command::SetCapacity(Box::new(change)));
        }
        if let Some(rules) = &self.admission {
            let command = OfficeCommand::Door(DoorCommand::SetRules(Some(id), rules.clone()));
            commands.push(marquee_ledger::Command::Office(id.office(), Box::new(command)));
        }
        commands
    }
}

impl Command {
    /// Returns the action that the command applies, if any.
    #[must_use]
    pub fn request(&self) -> Option<&ActionRequest> {
        match self {
            Self::Act(request) => Some(request),
            Self::WithTerms { command, .. }
            | Self::WithSetup { command, .. }
            | Self::WithVisitorNotes { command, .. }
            | Self::WithTicketPolicies { command, .. } => Some(command),
            Self::SetEventTerms { .. }
            | Self::ContinueVenueUpdate { .. }
            | Self::SaveCardProduct { .. }
            | Self::CreatePlaceholderEvent { .. } => None,
        }
    }
}

/// A catalog action and its caller.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct ActionRequest {
    /// The caller.
    pub by: Actor,
    /// The requested action.
    pub action: Action,
}

/// The caller of a command.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct Actor {
    /// The caller's account, which owns any entities it creates.
    pub account: AccountId,
    /// Whether the caller is an operator, who may modify other accounts' entities.
    pub operator: bool,
}

/// A catalog action. If `version` is given and differs from the entity's, the action is refused with
/// [`Refusal::Stale`]. Without a `version`, it applies unconditionally.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Action {
    /// Creates a venue.
    #[stored(since = 0, fields = 3)]
    CreateVenue {
        /// The venue number assigned by the directory. If `None`, the catalog assigns one itself, which is
        /// only safe with a single group.
        number: Option<u32>,
        /// The owner's own identifier for the entity, used by imports.
        key: Option<String>,
        /// The descriptive fields.
        facts: VenueDetails,
    },
    /// Replaces a venue's descriptive fields.
    #[stored(since = 0, fields = 3)]
    UpdateVenue {
        /// The venue to update.
        venue: VenueId,
        /// The expected version.
        version: Option<u64>,
        /// The new descriptive fields.
        facts: VenueDetails,
    },
    /// Deletes a venue and its halls. Refused if it has performances.
    #[stored(since = 0, fields = 2)]
    DeleteVenue {
        /// The venue to delete.
        venue: VenueId,
        /// The expected version.
        version: Option<u64>,
    },
    /// Creates a hall.
    #[stored(since = 0, fields = 4)]
    CreateHall {
        /// The venue that contains the hall.
        venue: VenueId,
        /// The owner's own identifier for the entity, used by imports.
        key: Option<String>,
        /// The display name.
        name: String,
        /// The first version of the hall's seat map.
        seat_map: Box<SeatMap>,
    },
    /// Renames a hall.
    #[stored(since = 0, fields = 3)]
    RenameHall {
        /// The hall to rename.
        hall: HallId,
        /// The expected version.
        version: Option<u64>,
        /// The new name.
        name: String,
    },
    /// Adds a new version of a hall's seat map. Existing performances keep their version.
    #[stored(since = 0, fields = 3)]
    PutSeatMap {
        /// The hall to update.
        hall: HallId,
        /// The expected version of the hall.
        version: Option<u64>,
        /// The new seat map.
        seat_map: Box<SeatMap>,
    },
    /// Deletes a hall. Refused if it has performances.
    #[stored(since = 0, fields = 2)]
    DeleteHall {
        /// The hall to delete.
        hall: HallId,
        /// The expected version.
        version: Option<u64>,
    },
    /// Creates several events atomically.
    #[stored(since = 0, fields = 1)]
    CreateEvents {
        /// At most [`EVENT_BATCH_MAX`] events, each with an optional external key.
        events: Vec<(Option<String>, EventDetails)>,
    },
    /// Creates or publishes drafts, or promotes an event.
    #[stored(since = 8)]
    #[serde(rename = "Programme")]
    Publication(PublicationAction),
    /// Replaces an event's descriptive fields.
    #[stored(since = 0, fields = 3)]
    UpdateEvent {
        /// The event to update.
        event: EventId,
        /// The expected version.
        version: Option<u64>,
        /// The new descriptive fields.
        facts: EventDetails,
    },
    /// Deletes an event. Refused if it has performances.
    #[stored(since = 0, fields = 2)]
    DeleteEvent {
        /// The event to delete.
        event: EventId,
        /// The expected version.
        version: Option<u64>,
    },
    /// Creates a performance and puts it on sale. The caller must own both the event and the venue.
    #[stored(since = 0, fields = 5)]
    CreatePerformance {
        /// The owner's own identifier for the entity, used by imports.
        key: Option<String>,
        /// The event being performed.
        event: EventId,
        /// The event's owner. Needed if the event is in another group, where this catalog cannot look it up.
        event_owner: Option<AccountId>,
        /// The hall where it takes place.
        hall: HallId,
        /// The schedule and terms of sale.
        offer: PerformanceOffer,
    },
    /// Replaces a performance's schedule and terms of sale.
    #[stored(since = 0, fields = 3)]
    UpdatePerformance {
        /// The performance to update.
        performance: PerformanceId,
        /// The expected version.
        version: Option<u64>,
        /// The new schedule and terms of sale.
        offer: PerformanceOffer,
    },
    /// Changes a performance's schedule without changing its terms.
    #[stored(since = 0, fields = 3)]
    Reschedule {
        /// The performance to reschedule.
        performance: PerformanceId,
        /// The expected version.
        version: Option<u64>,
        /// The new schedule.
        schedule: Schedule,
    },
    /// Cancels a performance. All buyers are refunded.
    #[stored(since = 0, fields = 3)]
    CancelPerformance {
        /// The performance to cancel.
        performance: PerformanceId,
        /// The expected version.
        version: Option<u64>,
        /// The reason given to buyers.
        reason: String,
    },
    /// Deletes a performance that never had an order.
    #[stored(since = 0, fields = 2)]
    DeletePerformance {
        /// The performance to delete.
        performance: PerformanceId,
        /// The expected version.
        version: Option<u64>,
    },
    /// Applies one step of a venue migration to both the ledger and the catalog.
    #[stored(since = 0)]
    Transfer(Box<CatalogMigrationStep>),
    /// Edits the images of an event or venue.
    #[stored(since = 8, fields = 2)]
    #[serde(rename = "EditPictures")]
    EditImages {
        /// The event or venue.
        of: ImageOwner,
        /// The edit to apply.
        edit: ImageEdit,
    },
}

/// The maximum number of events in one command.
pub const EVENT_BATCH_MAX: usize = 500;

/// A performance's schedule and terms of sale, referring to categories and concessions by key.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 9)]
pub struct PerformanceOffer {
    /// The seat map version. Defaults to the latest for a new performance, and to the current one in an
    /// update.
    pub seat_map_version: Option<u32>,
    /// The start and sale times.
    pub schedule: Schedule,
    /// The currency of all prices.
    pub currency: Currency,
    /// Keys of the concessions; the first is the default.
    pub concessions: Vec<String>,
    /// The ticket prices. A category without a price is not sold.
    pub prices: Vec<OfferedPrice>,
    /// The buyer's cancellation deadline, and the fraction of the price that is refunded.
    pub refund: RefundPolicy,
    /// The maximum number of valid tickets per customer; 0 for no limit.
    pub ticket_limit: u16,
    /// The hold and payment timeouts.
    pub pace: HoldTimeouts,
    /// The accessibility services offered.
    #[serde(default)]
    pub accessibility: BTreeSet<Aid>,
    /// The presentation formats; `None` leaves them unchanged. Requires feature level 8.
    #[stored(since = 8)]
    #[serde(default)]
    pub formats: Option<BTreeSet<Format>>,
    /// The sales rules to replace. An update keeps all others.
    #[stored(since = 12)]
    #[serde(default)]
    pub rules: Vec<RuleChange>,
}

/// The ticket price for one category and concession.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct OfferedPrice {
    /// Key of the seat map's category.
    pub category: String,
    /// Key of the concession.
    pub concession: String,
    /// The price in minor currency units; never negative.
    pub amount: i64,
}

/// The result of a successful command.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Outcome {
    /// The created entities, in request order.
    #[stored(since = 0)]
    Created(Vec<CreatedEntity>),
    /// The entity was updated.
    #[stored(since = 0, fields = 1)]
    Updated {
        /// The entity's current version.
        version: u64,
    },
    /// The entity was deleted.
    #[stored(since = 0)]
    Deleted,
    /// A migration step was applied, with this result from the ledger.
    #[stored(since = 0)]
    Transferred(marquee_ledger::Outcome),
}

/// The id of a newly created entity. Every entity starts at version 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum CreatedEntity {
    /// A venue.
    #[stored(since = 0)]
    Venue(VenueId),
    /// A hall.
    #[stored(since = 0)]
    Hall(HallId),
    /// An event.
    #[stored(since = 0)]
    Event(EventId),
    /// A performance.
    #[stored(since = 0)]
    Performance(PerformanceId),
}

/// The reason why a command was refused. A refused command changes neither the catalog nor the ledger.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// No such venue.
    #[error("there is no such venue")]
    #[stored(since = 0)]
    UnknownVenue,
    /// No such hall.
    #[error("there is no such hall")]
    #[stored(since = 0)]
    UnknownHall,
    /// The hall has no such version of its seat map.
    #[error("the hall has no version {version} of its seat map")]
    #[stored(since = 0, fields = 1)]
    UnknownSeatMap {
        /// The requested version.
        version: u32,
    },
    /// No such event.
    #[error("there is no such event")]
    #[stored(since = 0)]
    UnknownEvent,
    /// No such performance.
    #[error("there is no such performance")]
    #[stored(since = 0)]
    UnknownPerformance,
    /// The caller does not own the entity.
    #[error("this resource belongs to another organizer")]
    #[stored(since = 0)]
    NotYours,
    /// The entity was modified concurrently. Reload it and retry.
    #[error("the current version is {version}")]
    #[stored(since = 0, fields = 1)]
    Stale {
        /// The entity's current version.
        version: u64,
    },
    /// The entity cannot be deleted because performances refer to it.
    #[error("it has performances")]
    #[stored(since = 0)]
    HasPerformances,
    /// The caller already has an entity of this kind with the same external key.
    #[error("the key {} is taken", QuotedText(.key))]
    #[stored(since = 0, fields = 2)]
    KeyTaken {
        /// The duplicate key.
        key: String,
        /// The entity that has the key.
        by: CreatedEntity,
    },
    /// The owner has reached the limit of promoted events. End a promotion and retry.
    #[error("an organizer promotes at most {} events at a time", PROMOTED_EVENTS_MAX)]
    #[stored(since = 8)]
    TooManyPromoted,
    /// A price for a category that the seat map does not have.
    #[error("the seat map has no price category {}", QuotedText(.category))]
    #[stored(since = 0, fields = 2)]
    UnknownCategory {
        /// The category's key.
        category: String,
        /// The index of the price in the offer.
        price: u32,
    },
    /// A price for a concession that the offer does not list.
    #[error("the offer has no concession {}", QuotedText(.concession))]
    #[stored(since = 0, fields = 2)]
    UnknownConcession {
        /// The concession's key.
        concession: String,
        /// The index of the price in the offer.
        price: u32,
    },
    /// The input is invalid, for example an inconsistent seat map or too many seat map versions. The message
    /// gives the details.
    #[error("{0}")]
    #[stored(since = 0)]
    Invalid(String),
    /// The ledger refused the change.
    #[error(transparent)]
    #[stored(since = 0)]
    Sale(marquee_ledger::Refusal),
    /// The event or venue has no image with this hash.
    #[error("there is no such image")]
    #[stored(since = 8)]
    #[serde(rename = "UnknownPicture")]
    UnknownImage,
    /// The event or venue has reached its limit of images. Remove one and retry.
    #[error("an event or a venue can have at most {IMAGES_MAX} images")]
    #[stored(since = 8)]
    #[serde(rename = "TooManyPictures")]
    TooManyImages,
}

impl Refusal {
    /// Returns the refusal's stable numeric code. Ledger codes are offset by 1,000.
    #[must_use]
    pub const fn code(&self) -> u16 {
        match self {
            Self::UnknownVenue => 1,
            Self::UnknownHall => 2,
            Self::UnknownSeatMap { .. } => 3,
            Self::UnknownEvent => 4,
            Self::UnknownPerformance => 5,
            Self::UnknownImage => 6,
            Self::NotYours => 10,
            Self::Stale { .. } => 11,
            Self::HasPerformances => 12,
            Self::KeyTaken { .. } => 13,
            Self::TooManyPromoted => 14,
            Self::UnknownCategory { .. } => 20,
            Self::UnknownConcession { .. } => 21,
            Self::Invalid(_) => 22,
            Self::TooManyImages => 23,
            Self::Sale(refusal) => 1_000 + refusal.code(),
        }
    }
}

impl Action {
    /// Returns the venue number that determines which group handles the action. It is 0 if the action
    /// concerns no venue, and `None` if the action stays in the group that receives it.
    #[must_use]
    pub fn partition(&self) -> Option<u32> {
        Some(match self {
            Self::CreateVenue { number: Some(number), .. } => *number,
            Self::CreateVenue { number: None, .. } => return None,
            Self::UpdateVenue { venue, .. } | Self::DeleteVenue { venue, .. } => venue.partition(),
            Self::EditImages { of, .. } => of.partition(),
            Self::CreateHall { venue, .. } => venue.partition(),
            Self::RenameHall { hall, .. }
            | Self::PutSeatMap { hall, .. }
            | Self::DeleteHall { hall, .. }
            | Self::CreatePerformance { hall, .. } => hall.partition(),
            // Events belong to no venue.
            Self::CreateEvents { .. }
            | Self::Publication(_)
            | Self::UpdateEvent { .. }
            | Self::DeleteEvent { .. } => 0,
            Self::UpdatePerformance { performance, .. }
            | Self::Reschedule { performance, .. }
            | Self::CancelPerformance { performance, .. }
            | Self::DeletePerformance { performance, .. } => performance.partition(),
            // The source and destination groups each get their own steps.
            Self::Transfer(_) => return None,
        })
    }

    /// The feature level that a group needs for this action.
    #[must_use]
    pub fn level(&self) -> Level {
        self.required_level()
    }
}

impl Refusal {
    /// Returns whether the refusal is temporary. A temporary refusal is not stored under the idempotency key,
    /// so a retry can succeed.
    #[must_use]
    pub const fn is_transient(&self) -> bool {
        matches!(self, Self::Sale(refusal) if refusal.is_transient())
    }
}

/// A change event for the in-memory catalog.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Change {
    /// A venue was created or updated.
    Venue(Arc<Venue>),
    /// A venue was deleted.
    VenueGone(VenueId),
    /// A hall was created or updated.
    Hall(Arc<Hall>),
    /// A hall was deleted.
    HallGone(HallId),
    /// A seat map version was added. Versions are immutable.
    SeatMap(HallId, u32, Arc<SeatMap>),
    /// A seat map version was deleted.
    SeatMapGone(HallId, u32),
    /// An event was created or updated.
    Event(Arc<Event>),
    /// An event was deleted.
    EventGone(EventId),
    /// A performance was created or updated.
    Performance(Arc<Performance>),
    /// A performance was deleted.
    PerformanceGone(PerformanceId),
    /// An event's review summary changed.
    Rating(EventId, RatingSummary),
    /// An organization was created or updated.
    Organization(Arc<crate::organizations::Organization>),
    /// An organization no longer exists, because an earlier state was restored.
    OrganizationGone(marquee_ledger::OrganizationId),
}

impl Change {
    /// Returns the id and version of the stored record if it can have a
    /// [`RecordSupplement`].
    #[must_use]
    pub fn extensible_record(&self) -> Option<(u128, u64)> {
        if let Self::Event(event) = self {
            return Some((event.id.0, event.stamp.version));
        }
        let Self::Performance(performance) = self else { return None };
        Some((performance.id.0, performance.stamp.version))
    }
}

impl CreatedEntity {
    /// Returns the id if this is a venue.
    #[must_use]
    pub const fn venue(self) -> Option<VenueId> {
        match self {
            Self::Venue(id) => Some(id),
            Self::Hall(_) | Self::Event(_) | Self::Performance(_) => None,
        }
    }

    /// Returns the id if this is a hall.
    #[must_use]
    pub const fn hall(self) -> Option<HallId> {
        match self {
            Self::Hall(id) => Some(id),
            Self::Venue(_) | Self::Event(_) | Self::Performance(_) => None,
        }
    }

    /// Returns the id if this is an event.
    #[must_use]
    pub const fn event(self) -> Option<EventId> {
        match self {
            Self::Event(id) => Some(id),
            Self::Venue(_) | Self::Hall(_) | Self::Performance(_) => None,
        }
    }

    /// Returns the id if this is a performance.
    #[must_use]
    pub const fn performance(self) -> Option<PerformanceId> {
        match self {
            Self::Performance(id) => Some(id),
            Self::Venue(_) | Self::Hall(_) | Self::Event(_) => None,
        }
    }
}
