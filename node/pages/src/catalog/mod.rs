//! Events, performances, venues and performers: the public pages and feeds, and the organizer pages that edit them.

pub(crate) mod billboard;
pub(crate) mod capacity;
pub(crate) mod day_picker;
pub(crate) mod embed;
pub(crate) mod event;
pub(crate) mod event_card;
pub(crate) mod events;
pub(crate) mod feeds;
pub(crate) mod home;
pub(crate) mod images;
pub(crate) mod performances;
pub(crate) mod performer;
pub(crate) mod preview;
pub(crate) mod reviews;
pub(crate) mod sale_state;
pub(crate) mod storefront;
mod storefront_card;
pub(crate) mod timetable;
pub(crate) mod venue;
pub(crate) mod venues;
pub(crate) mod visitor_location;
