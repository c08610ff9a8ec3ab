//! The download and the erasure of personal data, and its retention period.
//!
//! A request first finds the person's [`PersonalData`](inventory::PersonalData). The download and the erasure both walk
//! that list.

pub mod download;
pub mod erased_people;
pub mod erasure;
pub mod inventory;
pub mod mailbox_link;
pub(crate) mod pending_erasures;
pub mod queries;
pub mod retention;
pub(crate) mod search;
pub(crate) mod subjects;
pub mod use_cases;
