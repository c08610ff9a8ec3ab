//! Catalog documents: the native JSON import format used by `marquee import` and `marquee demo`.
//!
//! A document has a version and up to four lists. A catalog may be split across the files of a folder.
//! Objects refer to each other by key, across files.
//!
//! ```json
//! {
//!   "marquee_catalog": 1,
//!   "venues": [{"key": "fox", "kind": "theater", "name": "Fox Theater", "city": "Oakland", "country": "US",
//!               "time_zone": "America/Los_Angeles",
//!               "halls": [{"key": "fox-hall", "name": "Main hall", "seat_map": {"price_categories": [], "sections": []}}]}],
//!   "offers": [{"key": "play", "currency": "USD", "prices": [{"category": "stalls", "amount": 4500}]}],
//!   "events": [{"key": "twelfth-night", "kind": "theatre", "title": "Twelfth Night"}],
//!   "performances": [{"event": "twelfth-night", "hall": "fox-hall", "offer": "play",
//!                     "starts": ["2026-12-05T19:30", "+12d 19:30", "+1w sat 20:00"],
//!                     "daily": {"from_day": 1, "days": 7, "times": ["14:00", "19:30"]}}]
//! }
//! ```
//!
//! Venues, events and offers use the API's [`forms`](crate::forms), and seat maps use its
//! [`drawing`](crate::drawing)s. Times are local to the venue. A start is a date and time, `+12d 19:30` (12
//! days after the import), or `+1w sat 20:00` (one week after the first Saturday that follows the import).
//! `doors_minutes` and `on_sale_days` set how long before each start the doors open and the sale begins.
//!
//! Third-party formats (see [this crate](crate)) enter through the [`builder`] and are then processed like
//! documents.
//!
//! An import has four steps, and only the last one writes:
//!
//! 1. [`source`] reads the files.
//! 2. [`check()`] reports all errors with file, line and column ([`diagnostic`]).
//! 3. `Plan::new` compares the result with the catalog.
//! 4. `Plan::execute` creates the missing objects.
//!
//! [`ImportInput`] performs the first two steps for any format, and the `Importer` in
//! `marquee_services::imports::schedule` the last two.
//!
//! Objects are identified by their owner's keys, so imports are idempotent. An existing object that differs
//! is left unchanged unless an update is requested, which changes only the fields that the file states.
//! A performance has the key `event/hall/start`. One with a
//! relative start is not moved while it is in the future. Once it has started, the next import creates a new
//! one.

pub mod builder;
pub mod check;
pub mod diagnostic;
mod document;
mod encoding;
pub mod fields;
pub mod images;
mod input;
mod locate;
pub mod patch;
mod records;
pub mod source;
mod start_time;
mod upload;

pub use check::{CheckedImport, check};
pub use diagnostic::Diagnostic;
pub use encoding::{Encoding, EncodingHints};
pub use fields::ImportField;
pub use input::ImportInput;
pub use locate::pointer_line_column;
pub use source::SourceFile;
pub(crate) use source::{SourceError, VALUE_BYTES_MAX};
pub use upload::UPLOAD_BYTES_MAX;
pub(crate) use upload::scale_limit;
