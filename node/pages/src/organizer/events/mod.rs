//! Events: editing, importing and publishing them, and changing many performances at once.

pub(super) mod bulk_change;
pub(super) mod bulk_edit;
mod bulk_kinds;
mod bulk_price_list;
pub(super) mod event;
pub(super) mod event_form;
pub(super) mod event_list;
pub(super) mod images;
pub(super) mod import;
pub(super) mod performance_table;
pub(super) mod publishing;
pub(super) mod scheduled_emails;
pub(super) mod standing_event;
mod ticket_policy;
