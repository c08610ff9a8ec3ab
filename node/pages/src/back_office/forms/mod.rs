//! Declaring, rendering, parsing and validating the forms of the organizer pages.

pub(crate) mod edits;
pub(crate) mod form;
pub(crate) mod form_json;
pub(crate) mod form_state;
mod input_preview;
pub(crate) mod validation_messages;
