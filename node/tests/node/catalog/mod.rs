//! Tests of editing, publishing and browsing the catalog.

mod accessibility;
mod browsing;
mod bulk_edit;
mod calendar;
mod capacity;
mod corrected_times;
pub(crate) mod editing;
mod feed_cache;
pub(crate) mod images;
mod performance_forms;
mod publishing;
mod seat_words;
mod standing_events;
mod syndication;
mod timed_entry;
mod timetable;
mod venues_and_events;
pub(crate) mod visitor_notes;
