//! Joining and leaving waitlists, and offering freed seats.

pub(crate) mod entries;
mod party_seating;
