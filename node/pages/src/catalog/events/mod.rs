//! Events: editing, importing and publishing them, and changing many performances at once.

pub(crate) mod bulk_change;
pub(crate) mod bulk_edit;
mod bulk_kinds;
mod bulk_price_list;
mod bulk_seat_map;
pub(crate) mod event;
pub(crate) mod event_form;
pub(crate) mod event_list;
pub(crate) mod images;
pub(super) mod performance_table;
pub(crate) mod publishing;
pub(crate) mod standing_event;
mod ticket_policy;
