//! Input forms for venues, events and offers, used in API requests and import documents.
//!
//! A form holds the raw input with defaults applied. Validation converts it to a catalog type such as
//! `EventFacts` or `VenueFacts`, and reports errors per field. Unknown fields are rejected.

pub mod amount;
pub mod event;
pub mod series;
pub mod shape;
pub mod terms;
pub mod venue;
mod written;

pub use event::EventForm;
pub use series::SeriesForm;
pub use terms::{TermsForm, TimesForm};
pub use venue::VenueForm;
