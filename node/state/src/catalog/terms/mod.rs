//! Price lists and inherited terms.
//!
//! | Layer, lowest first | Stored with |
//! |---|---|
//! | Defaults | The cluster's settings |
//! | Organization, then venue | The seller's organization, so a guest never gets the host's terms |
//! | Copied from the event's last performance | The performance |
//! | Event | The event |
//! | Price list | The seller's organization |
//! | Overrides | The performance |
//!
//! The layers are in different groups, so the [`Resolver`] runs on the catalog copy, and a command carries its result.
//! A performance always stores complete terms. Selling never reads a layer.

mod abroad;
mod field;
pub(super) mod layers;
mod partial;
mod request;
mod resolved;
mod resolver;
mod supplement;
mod ticket_policy;

pub use abroad::country_currency;
pub use field::TermsField;
pub use layers::{ListChoice, ListConditions, TermsLayer, TermsRefusal, TermsScope, check_layer_change};
pub use partial::{PartialTerms, TermsPrice};
pub use request::TermsRequest;
pub use resolved::{ResolvedTerms, TermsSource};
pub use resolver::Resolver;
pub use supplement::{Inheritance, RecordSupplement};
pub use ticket_policy::{NAME_DEADLINE_HOURS_MAX, TicketPolicy};
