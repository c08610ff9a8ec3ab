//! Planning, watching, rescheduling and canceling performances.

pub(super) mod add_ons;
pub(crate) mod calendar;
pub(crate) mod hall_selection;
pub(crate) mod live_sales;
pub(crate) mod performance_form;
pub(crate) mod recurrence;
mod recurrence_preview;
pub(crate) mod rescheduling;
