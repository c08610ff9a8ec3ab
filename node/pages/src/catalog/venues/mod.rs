//! Venues with their halls and box offices.

pub(crate) mod halls;
pub(crate) mod venue_pages;
