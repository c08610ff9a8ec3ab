//! Input forms for venues, events and offers, used in API requests and import documents.
//!
//! A form holds the raw input with defaults applied. Validation converts it to a catalog type such as
//! `EventDetails` or `VenueDetails`, and reports errors per field. Unknown fields are rejected.

pub mod amount;
pub mod currency;
pub mod deserialize;
pub mod event;
pub mod layer_start;
pub mod limited_rules;
mod macros;
pub(crate) mod partial_terms;
pub mod recurrence;
pub mod rules;
pub mod share_terms;
pub mod terms;
pub mod venue;
pub mod warnings;

pub use event::EventForm;
pub use partial_terms::{PartialTermsForm, TermsPriceForm};
pub use recurrence::RecurrenceForm;
pub use rules::RulesForm;
pub use terms::{TermsForm, TimesForm};
pub use venue::VenueForm;
