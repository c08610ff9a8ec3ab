//! Routes for venues, halls, events, performances, images and reviews.

pub(crate) mod capacity;
mod drawing_constraints;
pub(crate) mod event_request;
pub(crate) mod events;
pub(crate) mod halls;
pub(crate) mod images;
pub(crate) mod organizer_access;
pub(crate) mod performance_list;
pub(crate) mod performances;
pub mod publishing;
pub(crate) mod repetitions;
pub mod reviews;
pub(crate) mod seating_plans;
pub(crate) mod venues;
