//! Planning, watching, rescheduling and canceling performances.

pub(super) mod add_ons;
pub(super) mod announcement_page;
pub(super) mod calendar;
pub(super) mod cancellation;
pub(super) mod comps;
pub(super) mod earlier_scans;
pub(super) mod guest_list;
pub(super) mod hall_selection;
pub(super) mod live_sales;
pub(super) mod performance_form;
pub(super) mod performance_series;
pub(super) mod rescheduling;
mod reservations;
mod series_preview;
pub(super) mod waiting_room;
pub(super) mod waitlist;
