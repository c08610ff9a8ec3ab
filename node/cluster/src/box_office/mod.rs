//! Box office nodes: their assignments, their credentials, and the requests that they may send.

pub mod admission;
pub mod assignments;
pub(crate) mod budgets;
pub mod certificates;
pub mod confinement;
pub mod erased_people;
pub mod reenrollment;
pub mod venue_secrets;
