//! Full-text search over the catalog, for queries such as "jazz near 60601 this weekend".
//!
//! An [`Index`](index::Index) holds [`Document`](document::Document)s, on disk or in memory. An event has one
//! document per venue, so text, location and date are matched within a single document. Results are grouped
//! by event. The caller applies catalog changes through a [`Writer`](writer::Writer). An
//! [`IndexRebuild`](writer::IndexRebuild) builds a replacement while the current index keeps serving. A
//! corrupt index is replaced by an empty one, which the caller must refill.
//!
//! A [`Query`](query::Query) has text and filters. These steps produce its [`Results`](query::Results):
//!
//! 1. [`text`] splits the input into words and quoted phrases. Any text within the length limit is valid.
//! 2. `constraints` extracts locations, dates, times of day, audiences, accessibility features and prices, unless
//!    they are part of a name ("Midnight in Paris").
//! 3. `plan` searches all fields for each word and its synonyms. If nothing matches, it tries spelling
//!    corrections and prefixes, and finally requires only some of the words.
//! 4. `collector` checks each match against the exact filters. It multiplies the text score
//!    by factors for popularity, start time and distance, and keeps the best document of each event.
//! 5. `search` selects a page of results and highlights the matching words.
//!
//! [`suggest`] provides autocompletion, and [`feed`] selects candidates for recommendations. These modules
//! work without an index:
//!
//! - [`fold`] normalizes text, so that `"Montréal"`, `"montreal"` and `"MONTRÉAL"` are equal.
//! - [`matching`] tests whether a document contains all words of a query.
//! - [`places`] geocodes postal codes and cities, and computes distances.
//! - [`questions`] ranks help articles for a question.
//!
//! **Architecture invariant:** this crate knows nothing about nodes, groups or catalog entities. The caller
//! builds the documents and stores its indexing position in each commit's `catalog` bytes.
//!
//! **Architecture invariant:** user input is never parsed as a query language. It is only split into words,
//! so there are no syntax errors.

pub mod fold;
pub mod matching;
pub mod places;
pub mod questions;

mod age_rating;
mod analysis;
mod any_of;
mod audience;
mod general_words;
mod synonyms;
mod time_of_day;

pub mod document;
mod fingerprint;
mod schema;

mod columns;
pub mod index;
pub mod writer;

mod constraints;
pub mod query;
pub mod text;

mod bare_city;
mod collector;
mod compounds;
mod cursor;
mod expand;
mod facets;
mod interpret;
mod misspelled_conditions;
mod named_kinds;
mod names;
mod namesakes;
mod plan;
mod price_order;
mod query_words;
mod scope;
mod search;
mod snippet;
mod venue_days;
mod venue_locations;

pub mod feed;
pub mod suggest;

pub use collector::AvailabilityCheck;
pub use price_order::{PriceLookup, PricedResult};
pub use tantivy::TantivyError;
