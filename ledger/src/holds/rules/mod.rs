//! Placing, resizing, extending and releasing holds, within the ticket limit.

pub(crate) mod hold_preview;
pub(crate) mod hold_resizing;
pub(crate) mod lifecycle;
pub(crate) mod seat_selection;
pub(crate) mod ticket_limits;
