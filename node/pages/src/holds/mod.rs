//! Choosing seats or quantities.

pub(crate) mod seat_selection;
pub(crate) mod ticket_form;
