//! The catalog: venues with their halls and seat maps, events, and performances.
//!
//! The catalog describes what is for sale, and the ledger sells it. Both are components of one state machine, and
//! a performance exists in both: the catalog holds its public data (event, hall and times), and the ledger
//! holds its terms and seats. A log entry updates both or neither. The [component](Catalog) validates the command,
//! then calls the ledger, and only then writes its own tables. A ledger refusal (seats in use, existing
//! orders) becomes the catalog's refusal. No crash or refusal can therefore leave a performance in only one
//! of them.
//!
//! Only an entity's owner or an operator can modify it. Updates specify the version they expect, and fail if
//! there is a newer one. Lists and details are served from the [copy](CatalogCache), an in-memory index of all
//! entities except seat maps. Seat maps are large, so they are read from the tables on demand and cached in
//! encoded form.
//!
//! When a venue moves to another group, its entities move with it; see [`migration`].
//!
//! Reading order: [`entity`], [`seat_map`], [`command`], [`rules`], [`validation`], `component` with its `tables`,
//! [`cache`] with [`query`] and [`prices`].
//!
//! **Architecture invariant**: this module does not deal with JSON, status codes or seat availability.

pub mod best_seats;
pub mod cache;
pub mod command;
mod component;
pub mod entity;
pub mod example;
pub mod images;
mod locations;
pub mod migration;
pub mod presentation;
pub mod prices;
pub mod program_day;
pub mod publication;
pub mod query;
pub mod rules;
pub mod seat_map;
mod shared_terms;
mod source;
mod tables;
pub mod terms;
#[cfg(test)]
mod tests;
pub mod validation;
mod venue_update;

pub use cache::CatalogCache;
pub use command::{Action, ActionRequest, Actor, Change, Command, CreatedEntity, Outcome, Refusal};
pub use component::Catalog;
pub(crate) use component::LedgerAccess;
pub use entity::{Event, EventKind, Hall, Performance, Venue, VenueKind};
pub use seat_map::SeatMap;
pub use source::CatalogSource;
pub use tables::{EntityKind, Snapshot};
pub use venue_update::VENUE_UPDATE_BATCH_SIZE;
pub(crate) use venue_update::VenueUpdate;
