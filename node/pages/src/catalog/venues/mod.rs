//! The organizer pages for venues and their halls.

pub(crate) mod halls;
pub(crate) mod outdated_maps;
pub(crate) mod venue_pages;
