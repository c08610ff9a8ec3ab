//! Holds, the inventory of seats that they draw on, and the choice of the best available seats.

pub(crate) mod best_available;
pub mod category_counts;
pub mod hold;
pub(crate) mod inventory;
pub mod limits;
pub mod person;
pub(crate) mod rules;
