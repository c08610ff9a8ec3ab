//! Import and export of events and their performances as schema.org JSON-LD.
//!
//! Each performance is exported as an `Event` (`ScreeningEvent` for a movie, `TheaterEvent` for a play, …)
//! with its location and offers. A rescheduled performance has the status `EventRescheduled` and its previous
//! start. A cancelled one has `EventCancelled`.
//!
//! The import accepts a single event, a list, a `@graph`, or a web page with embedded JSON-LD:
//!
//! - Entries with the same `identifier` (or else `@id` or `url`) are performances of one event.
//! - Each performance needs an existing hall: the one that the caller specifies, else the `identifier` of the
//!   `location`, else the only hall of the venue with the location's name.
//! - Prices come from the offers. Either each offer has a price category's key as its `category`
//!   (`stalls/child` for a non-default concession), or one price applies to all seats. If the offers cannot
//!   be mapped to categories, the caller's prices are used.
//! - An entry with a `previousStartDate` reschedules the performance that had that start.
//! - An `eventSchedule` yields one performance per date, and takes precedence over `startDate`.
//! - An entry with neither creates an event without performances. If its identifier is already in
//!   the catalog, it refers to that event.
//! - In files exported by Marquee, `@id` identifies the performance.

mod event_details;
mod html;
pub(crate) mod read;
mod schedule;
mod screening;
mod write;

#[cfg(test)]
mod tests;

pub(crate) use html::is_html_page;
pub(crate) use read::{JsonLdParams, read_into};
pub use read::{parse_terms, read};
pub use write::{DetailLevel, TicketsLeft, build_graph, build_graph_with_availability};
