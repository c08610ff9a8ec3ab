//! The catalog: editing, importing, browsing and searching it.

mod bulk_edit;
mod calendar;
mod capacity;
pub(crate) mod images;
mod performance_forms;
mod publishing;
mod seat_words;
mod standing_events;
mod timed_entry;
mod venues_and_events;
mod accessibility;
mod browsing;
pub(crate) mod editing;
mod feed_cache;
mod syndication;
mod timetable;
pub(crate) mod visitor_notes;
