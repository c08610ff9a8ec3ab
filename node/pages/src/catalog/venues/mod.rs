//! The organizer pages for venues and their halls.

pub(crate) mod halls;
pub(crate) mod venue_pages;
