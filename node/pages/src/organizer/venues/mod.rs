//! Venues with their halls and box offices.

pub(super) mod box_office;
pub(super) mod halls;
pub(super) mod venue_pages;
