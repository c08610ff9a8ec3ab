//! Declaring, rendering, parsing and validating the forms of the organizer pages.

pub(super) mod form;
pub(super) mod form_json;
pub(super) mod form_state;
mod input_preview;
pub(super) mod validation_messages;
